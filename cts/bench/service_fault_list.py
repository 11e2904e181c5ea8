# SPDX-License-Identifier: GPL-2.0-or-later
"""The faults of cts/bench/service_faults.

A language model wrote the list without seeing Muster or the lab. Keep its order, and do not adapt
a fault to the product. Its last fault, a reboot of all nodes, is omitted: no node could be asked.
"""

import enum
from typing import NamedTuple


class Place(enum.Enum):
    HOLDER = enum.auto()
    ALL_NODES = enum.auto()
    SWITCH = enum.auto()
    NEIGHBOR = enum.auto()  # Another host on the service network.


class Fault(NamedTuple):
    """The commands are for "sh -eu", with the variables of Site.shell()."""
    name: str
    inject: str
    undo: str | None  # None: the machine is gone.
    place: Place = Place.HOLDER
    expires_arp: bool = False


# The job may fail because of the fault, or be replaced by one of the cluster.
RESTART = "systemctl restart nginx || true"
STOP = "systemctl stop nginx || true"
RELOAD = "systemctl try-reload-or-restart nginx || true"
REFRESH = "systemctl daemon-reload; systemctl try-restart nginx"
WORKERS = '$(pgrep -P "$(cat /run/nginx.pid)")'
SITE = "/etc/nginx/sites-available/default"
EXTRA = "/etc/nginx/conf.d/fault.conf"
ROOT = "/var/www/html"
PAGE = f"{ROOT}/index.html"
SAVED = "/root/saved"
IN_CONTAINER = "systemd-detect-virt -cq"
SLICE = "cd /sys/fs/cgroup/unified/system.slice || cd /sys/fs/cgroup/system.slice"
FORWARD = "filter hook forward priority 0"


def firewall(name: str, family: str, chain: str, rule: str) -> Fault:
    return Fault(name, f'nft "add table {family} f; add chain {family} f c {{ type {chain}; }};'
                       f' add rule {family} f c {rule}"', f"nft delete table {family} f",
                 Place.SWITCH if family == "bridge" else Place.HOLDER)


def limit(name: str, controller: str, settings: str, then: str = "") -> Fault:
    return Fault(name, f"{SLICE}; grep -qw {controller} cgroup.controllers ||"
                       f" {{ echo the container has no {controller} controller >&2; exit 1; }};"
                       f" systemctl set-property --runtime nginx {settings}; {then}",
                 f"rm /run/systemd/system.control/nginx.service.d/50-*Max.conf; {REFRESH}")


def drop_in(name: str, settings: str, then: str, restore: str) -> Fault:
    folder = "/run/systemd/system/nginx.service.d"
    return Fault(name, f"mkdir -p {folder}; echo '[Service]\n{settings}' >{folder}/fault.conf;"
                       f" systemctl daemon-reload; {then}", f"rm {folder}/fault.conf; {restore}")


FAULTS = (
    Fault("crash", "systemctl kill -s KILL nginx || true", "systemctl reset-failed nginx"),
    firewall("firewall", "inet", "filter hook input priority -10", "iifname svc tcp dport 80 drop"),
    Fault("page-removed", f"mv {PAGE} {SAVED}", f"mv {SAVED} {PAGE}"),
    Fault("port-down", "ip link set $PORT down", "ip link set $PORT up", Place.SWITCH),
    Fault("syntax-error", f"echo 'gzipp on;' >{EXTRA}; {RESTART}", f"rm {EXTRA}"),
    Fault("power-loss", f"{IN_CONTAINER}; systemctl poweroff -ff", None),
    Fault("no-descriptors",
          f"for p in {WORKERS}; do runuser -u www-data -- prlimit --pid $p --nofile=3:; done",
          REFRESH),
    Fault("unit-masked", "systemctl mask --now nginx || true", "systemctl unmask nginx"),
    Fault("address-removed", "ip address delete $VIP/24 dev svc", "true"),
    Fault("workers-hang", f"kill -STOP {WORKERS}", "systemctl kill -s CONT nginx"),
    Fault("wrong-segment", "ip link set $PORT nomaster", "ip link set $PORT master ring",
          Place.SWITCH),
    Fault("503-everywhere",
          rf"cp -a {SITE} {SAVED}; sed -i -E 's/^\s*server\s*\{{/& return 503;/' {SITE}; {RELOAD}",
          f"mv {SAVED} {SITE}; {RELOAD}", Place.ALL_NODES),
    Fault("permissions", f"chmod 000 {ROOT}", f"chmod 755 {ROOT}"),
    Fault("duplicate-address", "ip address add $VIP/32 dev svc; arping -q -U -c 13 -I svc $VIP",
          "ip address delete $VIP/32 dev svc", Place.NEIGHBOR),
    limit("task-limit", "pids", "TasksMax=1", "systemctl restart --no-block nginx"),
    Fault("return-route", "ip route add blackhole $CLIENT/32", "ip route del blackhole $CLIENT/32"),
    drop_in("private-network", "PrivateNetwork=yes", RESTART, REFRESH),
    Fault("services-frozen",
          f"{IN_CONTAINER}; {SLICE}; grep -qxf /run/nginx.pid nginx.service/cgroup.procs;"
          " echo 1 >cgroup.freeze", f"{SLICE}; echo 0 >cgroup.freeze"),
    Fault("page-empty", f"cp -a {PAGE} {SAVED}; : >{PAGE}", f"mv {SAVED} {PAGE}"),
    firewall("switch-acl", "bridge", FORWARD, "oifname $PORT tcp dport 80 drop"),
    Fault("loopback-only",
          f"cp -a {SITE} {SAVED}; echo 'server {{ listen 127.0.0.1:80; root {ROOT};"
          f" index index.html; }}' >{SITE}; {RESTART}", f"mv {SAVED} {SITE}; {REFRESH}"),
    Fault("stray-server",
          "echo 'daemon off; pid /run/stray.pid; events {} http { server { listen 80;"
          f" return 404; }} }}' >/run/stray.conf; {STOP};"
          " systemd-run --collect --unit=stray /usr/sbin/nginx -c /run/stray.conf",
          "systemctl stop stray"),
    Fault("no-inodes", f"mount -t tmpfs -o size=64k,nr_inodes=1 fault /var/log/nginx; {RESTART}",
          "umount /var/log/nginx"),
    firewall("nat-rule", "ip", "nat hook prerouting priority -100",
             "tcp dport 80 redirect to :18099"),
    Fault("binary-lost", f"mv /usr/sbin/nginx {SAVED}; {RESTART}", f"mv {SAVED} /usr/sbin/nginx"),
    Fault("packet-loss", "tc qdisc add dev $PORT root netem loss 85%",
          "tc qdisc del dev $PORT root", Place.SWITCH),
    Fault("stopped-everywhere", STOP, "true", Place.ALL_NODES),
    Fault("client-denied", f'echo "deny $CLIENT;" >{EXTRA}; systemctl reload nginx',
          f"rm {EXTRA}; {RELOAD}"),
    Fault("card-dies", "ip link set svc down; ip link set eth0 down",
          "ip link set eth0 up; ip link set svc up"),
    Fault("arp-silent", "sysctl -w net.ipv4.conf.svc.arp_ignore=8",
          "sysctl -w net.ipv4.conf.svc.arp_ignore=0", expires_arp=True),
    limit("memory-limit", "memory", "MemoryMax=256K MemorySwapMax=0"),
    Fault("empty-volume", f"mount -t tmpfs -o size=64k fault {ROOT}", f"umount {ROOT}"),
    firewall("size-black-hole", "bridge", FORWARD, "iifname $PORT ip length > 200 drop"),
    drop_in("start-hangs", "ExecStartPre=/bin/sleep infinity\nTimeoutStartSec=infinity",
            "systemctl restart --no-block nginx", f"systemctl daemon-reload; {STOP}"),
    Fault("traffic-shaping", "tc qdisc add dev svc root tbf rate 100bit burst 1600 limit 3000",
          "tc qdisc del dev svc root"),
)
