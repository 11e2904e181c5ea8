# SPDX-License-Identifier: GPL-2.0-or-later
"""The cluster that faults are tried on: about twenty services, and who is active.

A service is a lock on a file that all nodes see, held by a process of its own (see
Lock): the kernel knows at any moment who is active, and a second start fails at once.
"""

import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from typing import Any

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, f"{HERE}/../lab")
from lab import Lab, LabError, arming, kernel  # noqa: E402, F401
from overload import WORKER  # noqa: E402

SINGLES = [f"s{number:02}" for number in range(1, 15)]
SLOW = {"s03": "0.7", "s04": "2", "s05": "4"}
GROUP = ["ga", "gb", "gc"]
AGENT = "ocf:chaos:Lock"
OPS = "op monitor interval=10s timeout=30s op start timeout=60s op stop timeout=15s"


def configuration(nodes: list[str], has_device: bool = True) -> str:
    """What the cluster is to run, as crm text."""
    # Two nodes that lose each other would both fence.
    delay = ' pcmk_delay_base="node1:3s"' if len(nodes) == 2 else ""
    device = (f"primitive power stonith:fence_lab params pcmk_host_list=\"{' '.join(nodes)}\""
              f"{delay} op monitor interval=60s timeout=60s")
    lines = [device if has_device else "",
             "property stonith-enabled=true no-quorum-policy=stop",
             "rsc_defaults resource-stickiness=100"]
    for name in SINGLES:
        slow = f"params delay={SLOW[name]}" if name in SLOW else ""
        lines.append(f"primitive {name} {AGENT} {slow} {OPS}")
    for before, name in zip([""] + GROUP, GROUP):
        after = f"params after={before}" if before else ""
        lines.append(f"primitive {name} {AGENT} {after} {OPS}")
    lines += [f"group g {' '.join(GROUP)}",
              f"primitive c {AGENT} params kind=clone {OPS}",
              "clone c-clone c meta interleave=true",
              f"primitive p {AGENT} params kind=promotable"
              " op monitor interval=11s timeout=30s role=Unpromoted"
              " op monitor interval=10s timeout=30s role=Promoted"
              " op start timeout=60s op stop timeout=15s"
              " op promote timeout=60s op demote timeout=15s",
              "clone p-clone p meta promotable=true",
              f"colocation near inf: {SINGLES[1]} {SINGLES[0]}",
              f"order first Mandatory: {SINGLES[0]} {SINGLES[1]}"]
    return "\n".join(lines) + "\n"


def combined_configuration(cluster: "Cluster") -> str:
    """What --combined adds. No service is slow, because each update moves many of them twice."""
    lines = [f"primitive {name} {AGENT} {OPS}" for name in SLOW]
    for remote, service in zip(cluster.remotes, reversed(SINGLES)):
        lines += [f"primitive {remote} ocf:pacemaker:remote params server={cluster.address(remote)}",
                  f"location {service}-home {service} 200: {remote}"]
    lines += ["location p-members p-clone resource-discovery=never rule -inf: #kind ne cluster",
              "property balance=auto balance-hold=3s balance-threshold=20%"]
    return "\n".join(lines) + "\n"


class Cluster(Lab):
    """A lab whose nodes share a folder, and whose daemons have small disks."""

    def __init__(self, count: int, quorum_device: str | None = None,
                 has_watchdog: bool = False, remotes_count: int = 0) -> None:
        self.has_watchdog = has_watchdog
        self.has_witness = has_watchdog and count == 2
        self.quorum_device = quorum_device
        self.in_standby: set[str] = set()  # Nodes that the operator still has to put online.
        self.folder = tempfile.mkdtemp(prefix="muster-chaos.")
        device = [f"--quorum-device={quorum_device}"] if quorum_device else []
        if has_watchdog:
            device += ["--witness" if self.has_witness else "--watchdog", "--no-arm"]
        if remotes_count:  # A busy service overloads only a remote node.
            device += ["--no-connect", "--cpus", ",".join(["2"] * count + ["0.4"] * remotes_count)]
        super().__init__(count, "--share", self.folder, *device, remote=remotes_count or None)

    def __enter__(self) -> "Cluster":
        subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=755", "chaos", self.folder],
                       check=True)
        for name in ("locks", "hang", "state", "tasks"):
            os.makedirs(f"{self.folder}/{name}")
        for name in self.nodes:
            os.makedirs(self.state(name))
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=24m,mode=750",
                            f"chaos-{name}", self.state(name)], check=True)
        shutil.copy(f"{HERE}/Task", self.folder)
        kernel.write_text(f"{self.folder}/work.py", WORKER)
        super().__enter__()
        with open(f"{HERE}/Lock", encoding="ascii") as file:
            agent = file.read().replace("@SHARE@", self.folder)
        folder = "/usr/lib/ocf/resource.d/chaos"
        for name in self.nodes + self.remotes:
            self.run(name, "mkdir", "-p", folder, "/etc/muster")
            self.write(name, f"{folder}/Lock", agent)
            self.run(name, "chmod", "755", f"{folder}/Lock")
        for name in self.nodes:
            self.write(name, "/etc/muster/muster.conf", f"state_folder = {self.state(name)}\n")
            self.stop_daemon(name)
        for name in self.nodes:
            self.wait(lambda n=name: not self.pids(n, "musterd"), "the first daemon ends")
        for name in self.nodes:
            if self.has_watchdog:
                self.ask("restart-guard", name)
            self.start_daemon(name)
        if self.has_watchdog:
            self.wait_online()
            arming.arm(self.ask("status")["options"])
        return self

    def down(self) -> None:
        super().down()
        subprocess.run(["umount", "-R", "-l", self.folder], check=False,
                       stderr=subprocess.DEVNULL)
        with contextlib.suppress(OSError):
            os.rmdir(self.folder)

    def state(self, name: str) -> str:
        """Where the daemon of a node keeps what must last."""
        return f"{self.folder}/state/{name}"

    # -- looking

    def address(self, name: str) -> str:
        return str(self.node(name)["address"])

    def told(self, name: str) -> dict[str, Any]:
        """The status as the node's daemon gives it, in time; {} without one."""
        done = self.try_muster(name, "status", "--format", "json", timeout_s=30)
        try:
            return dict(json.loads(done.stdout))
        except ValueError:
            return {}

    def try_muster(self, name: str, *words: str, text: str | None = None,
                timeout_s: float = 60) -> subprocess.CompletedProcess[str]:
        """A command of muster; its result, whatever becomes of the node."""
        if not self.is_up(name):
            return subprocess.CompletedProcess(words, 255, "", "off")
        try:
            return self.run(name, "muster", *words, text=text, check=False,
                            timeout_s=timeout_s)
        except subprocess.TimeoutExpired:
            return subprocess.CompletedProcess(words, 254, "", "time is up")
        except LabError as error:  # It has lost power just now.
            return subprocess.CompletedProcess(words, 254, "", str(error))

    def boot(self, name: str) -> None:
        """Until it is up; others may be fencing it just then."""
        def is_booted() -> bool:
            try:
                super(Cluster, self).boot(name)
            except LabError:
                return False
            return True
        self.wait(is_booted, f"{name} boots")

    def put_online(self) -> None:
        """Try once to end each standby: the cluster might have no quorum yet."""
        self.in_standby = {node for node in self.in_standby if not any(
            self.try_muster(by, "node", "online", node).returncode == 0 for by in self.nodes)}

    def has_device_vote(self, name: str) -> bool:
        """Corosync on the node counts the vote of the quorum device for all nodes."""
        done = self.run(name, "corosync-quorumtool", "-s", check=False)
        return bool(done.stdout.count(" A,V,") == len(self.nodes))

    def is_device_connected(self) -> bool:
        """Corosync shows a vote for some seconds after the server has lost the connection."""
        if not self.is_up("qnetd"):
            return False
        done = self.run("qnetd", "corosync-qnetd-tool", "-l", check=False)
        return len(re.findall(r"Vote:.*\(ACK\)", done.stdout)) == len(self.nodes)

    def count_quorum_losses(self) -> dict[str, int]:
        return {name: self.log(name, "corosync/corosync.log").count("within the non-primary component")
                for name in self.nodes}

    def start_qdevice(self, name: str) -> None:
        """Start corosync-qdevice if the node has Corosync without it."""
        if self.is_up(name) and self.pids(name, "corosync") and \
                not self.pids(name, "corosync-qdevic"):
            with contextlib.suppress(LabError):
                self.shell(name, "setsid -f corosync-qdevice -f >>/var/log/qdevice.log 2>&1")

    def is_up(self, name: str) -> bool:
        """It has power, and its processes can be reached."""
        node = self.node(name)
        return bool(node["pid"] and node["ready"])

    def pids(self, name: str, comm: str | None) -> list[int]:
        """Processes of a node (those called 'comm', or all), as the machine numbers
        them."""
        namespace = self.node(name)["pid_namespace"]
        if not namespace:
            return []
        return [pid for pid in kernel.pids_in(namespace)
                if comm in (None, kernel.read_text(f"/proc/{pid}/comm").strip())]

    def kill(self, name: str, comm: str | None, number: int = signal.SIGKILL) -> list[int]:
        pids = self.pids(name, comm)
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)
        return pids

    def active(self) -> dict[str, tuple[str, int]]:
        """{lock: (node, pid)} of all that is active, as the kernel says."""
        names = {}
        for entry in os.scandir(f"{self.folder}/locks"):
            status = entry.stat()
            names[f"{os.major(status.st_dev):02x}:{os.minor(status.st_dev):02x}"
                  f":{status.st_ino}"] = entry.name
        spaces = {self.node(name)["pid_namespace"]: name for name in self.nodes + self.remotes}
        found = {}
        for line in kernel.read_text("/proc/locks").splitlines():
            words = line.split()
            if len(words) > 5 and words[1] == "FLOCK" and words[5] in names:
                space = kernel.pid_namespace(int(words[4]))
                if space:
                    found[names[words[5]]] = (spaces.get(space, "?"), int(words[4]))
        return found

    def wanted(self) -> dict[str, str | None]:
        """What must be active: {lock: its node, or None for any}."""
        wanted: dict[str, str | None] = dict.fromkeys(SINGLES + GROUP + ["p.promoted"])
        wanted.update({f"{name}@{node}": node for name in "cp" for node in self.nodes})
        wanted.update({f"c@{node}": node for node in self.remotes})
        return wanted
