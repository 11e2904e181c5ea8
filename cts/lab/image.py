# SPDX-License-Identifier: GPL-2.0-or-later
"""Builds a container image for bundles from the files of a lab node, without a registry."""

import concurrent.futures
from typing import Any

NAME = "localhost/web"
PROGRAMS = """muster-remoted nginx sh bash awk basename cat cut date dirname env expr grep head id
    logger ls mkdir perl ps readlink rm sed sleep sort tail touch tr true tty uname wc which"""
BUILD = """set -e
programs=$(for name in $1; do which $name; done)
programs="$programs $(find /usr/libexec/muster/pcmk /usr/libexec/muster/muster-passwd ! -type d)"
mkdir -p /tmp/image; cd /tmp/image
mkdir -p usr/bin usr/sbin usr/lib usr/lib64 etc run tmp var/log/nginx var/lib/nginx var/www/html
ln -s usr/bin usr/sbin usr/lib usr/lib64 .; ln -s /run var/run
cp -L --parents $(echo $programs $(ldd $programs 2>/dev/null | grep -o '/[^ ]*\\.so[^ :]*') |
    tr ' ' '\\n' | grep -v '/pcmk/' | sort -u) .
cp -a --parents /usr/libexec/muster/pcmk /usr/lib/ocf/lib /etc/passwd /etc/group /etc/nginx .
cp -L --parents /usr/lib/ocf/resource.d/heartbeat/nginx /usr/lib/ocf/resource.d/heartbeat/Dummy \\
    /usr/lib/ocf/resource.d/heartbeat/Stateful .
rm -f etc/nginx/modules-enabled/*
sed -i 's|/var/log/nginx/|/var/log/|; s/^worker_processes.*//' etc/nginx/nginx.conf
tar -c . | $2 import --change 'ENV PATH=/usr/sbin:/usr/bin' - $3
"""


def build(lab: Any, runtime: str, nodes: list[str]) -> None:
    """The image has muster-remoted, nginx, and the agents nginx, Dummy and Stateful."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda name: lab.run(name, "sh", "-c", BUILD, "sh", PROGRAMS, runtime, NAME),
                      nodes))
