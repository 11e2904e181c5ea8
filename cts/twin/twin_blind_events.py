# SPDX-License-Identifier: GPL-2.0-or-later
"""Twenty kinds of events that were listed without knowledge of the product's code.

The conventions of twin_events.py apply. Do not adapt a row to the product."""

import time

from twin_events import CUT_OFF, RESTART, Kind, Place, backend, firewall
from twin_site import PLAIN, Node


def restart_plain_database(node: Node) -> None:
    if node.side.shape == PLAIN:
        node.run("systemctl try-restart 'postgresql@*'")


def flap_backend(node: Node) -> None:
    for status in (503, 200) * 5:
        node.side.clients.backend_status = status
        time.sleep(3)


def pause_repeatedly(node: Node) -> None:
    """A hypervisor does this while it consolidates snapshots."""
    for _ in range(8):
        node.set_paused(True)
        time.sleep(0.4)
        node.set_paused(False)
        time.sleep(1)


def fill_tmpfs(name: str, path: str) -> Kind:
    """Shrinks the container's file system first, so that little of the host's memory is used."""
    return Kind(name, f"findmnt -fbno SIZE {path} >/var/tmp/event.size;"
                      f" mount -o remount,size=$(($(findmnt -fbno USED {path}) + 4194304)) {path};"
                      f" ! head -c 32M /dev/zero >{path}/fill",
                f"rm -f {path}/fill; mount -o remount,size=$(cat /var/tmp/event.size) {path}")


def limit_open_files(count: int) -> str:
    """The workers' own user can change their soft limit without CAP_SYS_RESOURCE."""
    return ("for pid in $(pgrep -u www-data -x nginx); do setpriv --reuid=www-data --regid=www-data"
            f" --clear-groups prlimit --pid $pid --nofile={count}:; done")


DROP_IN = "/etc/systemd/system/$UNIT.service.d/typo.conf"
BACKGROUND = "systemd-run --quiet --collect --unit=event"
END_BACKGROUND = "systemctl stop event || ! systemctl -q is-active event"
# The slow service accepts 200 connections, and closes an idle one after 10 s.
LEAK = 'for i in {1..250}; do exec {fd}<>/dev/tcp/$ADDRESS/8000; done; sleep 60'

BLIND_KINDS = [
    # Habits.
    Kind("run-outside-unit", f"systemctl stop $UNIT; {BACKGROUND} /usr/sbin/nginx -g 'daemon off;'", END_BACKGROUND),
    Kind("start-limit", f"for i in $(seq 8); do {RESTART} || true; done", "true"),
    Kind("hostname-changed", "hostname web.example.org", 'hostname "$(cat /etc/hostname)"'),
    # Mistakes. A second ExecStart makes the unit invalid, but its processes keep running.
    Kind("unit-typo-everywhere",
         f"printf '[Service]\\nExecStart=/usr/sbin/nginx\\n' >{DROP_IN}; systemctl daemon-reload",
         f"rm {DROP_IN}; systemctl daemon-reload", Place.ALL),
    Kind("shm-cleaned", "find /dev/shm -xdev -mindepth 1 -ignore_readdir_race -delete", restart_plain_database),
    # The rules admit SSH, the services and the backend's replies, and omit the cluster.
    firewall("firewall-default-deny", "tcp dport { 22, 80, 8000 } accept; add rule inet f c tcp sport 8080 accept;"
             " add rule inet f c iifname eth0 drop")._replace(exemptions=CUT_OFF),
    # Upgrades. A change of the package's vendor removes one package before it installs the other.
    Kind("package-replaced", "systemctl stop $UNIT; mv /usr/sbin/nginx /usr/sbin/nginx.removed;"
         " mv /lib/systemd/system/nginx.service /var/tmp; systemctl daemon-reload",
         "mv /usr/sbin/nginx.removed /usr/sbin/nginx; mv /var/tmp/nginx.service /lib/systemd/system;"
         " systemctl daemon-reload"),
    # The backend.
    Kind("backend-flaps", flap_backend),
    Kind("backend-rate-limit", backend(429), backend(), hold_s=20),
    # The network.
    firewall("packet-loss", "iifname eth0 numgen random mod 100 < 5 drop")._replace(hold_s=30),
    firewall("mtu-black-hole", "iifname eth0 meta length > 1300 drop")._replace(place=Place.ALL, hold_s=30),
    Kind("link-throttled", "tc qdisc add dev eth0 root tbf rate 256kbit burst 4kb latency 300ms",
         "tc qdisc delete dev eth0 root", hold_s=20),
    # Pauses.
    Kind("pause-repeated", pause_repeatedly),
    Kind("stall-dbus", "systemctl kill --kill-whom=main -s STOP dbus", "systemctl kill -s CONT dbus", hold_s=30),
    Kind("stall-journald", "systemctl kill --kill-whom=main -s STOP systemd-journald;"
         " seq 5000 | timeout 3 logger -t event || true", "systemctl kill -s CONT systemd-journald", hold_s=20),
    # Disks and other resources. The disk has 4096 inodes.
    Kind("inodes-exhausted", "mkdir /disk/sessions; cd /disk/sessions; ! touch $(seq 5000) 2>/dev/null",
         "rm -rf /disk/sessions"),
    fill_tmpfs("run-full", "/run"),
    fill_tmpfs("shm-full", "/dev/shm"),
    Kind("descriptors-exhausted", limit_open_files(3), limit_open_files(1024)),
    Kind("connections-exhausted", f'{BACKGROUND} /bin/bash -c "{LEAK}"', END_BACKGROUND, unit="slow", hold_s=8),
]
