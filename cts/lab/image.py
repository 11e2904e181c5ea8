# SPDX-License-Identifier: GPL-2.0-or-later
"""Builds a container image for bundles from the files of a lab node, without a registry."""

import concurrent.futures
from typing import Any

NAME = "localhost/web"
PROGRAMS = """muster-remoted sh awk basename cat cut date dirname env expr grep head id ls mkdir
    readlink rm sed sleep sort tail touch tr true tty uname wc which """
BUILD = """set -e
programs=$(for name in $1; do which $name; done)
mkdir -p /tmp/image; cd /tmp/image
mkdir -p usr/bin usr/sbin usr/lib usr/lib64 etc run tmp var/log var/lib/nginx var/www/html
ln -s usr/bin usr/sbin usr/lib usr/lib64 .; ln -s /run var/run
cp -L --parents $programs $(ldd $programs 2>/dev/null | grep -o '/[^ ]*\\.so[^ :]*' | sort -u) .
cp -a --parents /usr/libexec/muster/pcmk /usr/lib/ocf/lib /etc/passwd /etc/group /etc/nginx .
for agent in nginx Dummy Stateful; do cp --parents /usr/lib/ocf/resource.d/heartbeat/$agent .; done
rm -f etc/nginx/modules-enabled/*
sed -i 's|/var/log/nginx/|/var/log/|; s/^worker_processes.*//' etc/nginx/nginx.conf
tar -c . | $2 import --change 'ENV PATH=/usr/sbin:/usr/bin' - $3
"""
# The programs that each kind of service adds. An import takes seconds for each 20 MB.
NGINX = "nginx perl ps"
STATEFUL = "/usr/libexec/muster/pcmk/crm_attribute"


def build(lab: Any, runtime: str, nodes: list[str], programs: str) -> None:
    """The image has muster-remoted, a shell with its tools, and 'programs' with their agents."""
    command = ("sh", "-c", BUILD, "sh", PROGRAMS + programs, runtime, NAME)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda name: lab.run(name, *command), nodes))
