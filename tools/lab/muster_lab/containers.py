# SPDX-License-Identifier: GPL-2.0-or-later
"""What podman and docker need inside a node.

Each node has its own images, containers and, with docker, its own engine. None of them is
shared with the host.
"""

import os
import shutil

from muster_lab.kernel import MS_BIND, mount, write_text
from muster_lab.place import LabError

RUNTIMES = ("podman", "docker")
PROGRAMS = {"podman": "podman", "docker": "dockerd"}
# An overlay file system cannot be stacked on the node's own.
STORAGE = ("containers", "docker", "containerd")
# A node has no systemd and no journal, and may not raise its limits.
PODMAN_CONF = """[containers]
log_driver = "k8s-file"
default_ulimits = ["nofile=1024:1024", "nproc=4096:4096"]
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
runtime = "runc"
"""
# As docker.service, which the cluster manager's unit is ordered after.
DOCKER_WAIT = "for _ in $(seq 1200); do docker version && break; sleep 0.1; done >/dev/null 2>&1"


def check_installed(runtime: str) -> None:
    if not all(shutil.which(name, path="/usr/sbin:/usr/bin") for name in (PROGRAMS[runtime], "runc")):
        raise LabError(f'cannot obey --containers {runtime}: it is not installed;'
                       f' install {runtime}, runc and iptables')


def set_up(disk: str) -> None:
    """In a node whose disk is the directory 'disk'."""
    for name in STORAGE:
        for path in (f"{disk}/{name}", f"/var/lib/{name}"):
            os.makedirs(path, 0o700, exist_ok=True)
        mount(f"{disk}/{name}", f"/var/lib/{name}", None, MS_BIND)
    write_text("/etc/containers/containers.conf", PODMAN_CONF)
    # Agents might find a client there that does not match the engine.
    if os.path.lexists("/usr/local/bin/docker") and os.path.exists("/usr/bin/docker"):
        os.unlink("/usr/local/bin/docker")
