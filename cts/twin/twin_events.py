# SPDX-License-Identifier: GPL-2.0-or-later
"""The kinds of events. To add one, add a row to KINDS; do not adapt a row to the product.

An action is a script for "sh -e" on each machine that the event hits, or a function of that Node.
Scripts have $UNIT and $ADDRESS of the service, the interface eth0, and /disk, which holds
the directories ON_DISK of twin_site.py. After the undo, an administrator starts
the units of the plain machine. The cluster gets no such help."""

import enum
import time
from typing import Callable, NamedTuple

from twin_judgment import Exemption, Rule
from twin_services import DATABASE, PG_VERSION
from twin_site import PAIR, TRIO, Node, wait_until

Action = str | Callable[[Node], object]


class Place(enum.Enum):
    ACTIVE = "the machine that runs the service"
    ALL = "every machine"
    # The plain machine has no counterpart to these, and is left undisturbed.
    STANDBY = "another node"
    MANAGER = "the cluster software on the node that runs the service"


class Kind(NamedTuple):
    name: str
    inject: Action
    undo: Action = ""
    place: Place = Place.ACTIVE
    unit: str = "nginx"
    hold_s: float = 12  # The time until the undo, if there is one. The status must agree within 10 s.
    exemptions: tuple[Exemption, ...] = ()
    is_power_cut: bool = False


CUT_OFF = (
    Exemption(Rule.RESET, (TRIO,), "a node that cannot renew its lease must be down before others take over"),
    Exemption(Rule.TWICE, (PAIR,), "a stateless pair cannot tell a silent peer from a dead one, and does not fence"))
RESUMED = Exemption(Rule.TWICE, (TRIO,), "a watchdog pauses with its machine, so the reset follows the resume")


def backend(status: int | None = 200, delay_s: float = 0) -> Action:
    def change(node: Node) -> None:
        node.side.clients.backend_status, node.side.clients.backend_delay_s = status, delay_s
    return change


def port(state: str) -> Action:
    return lambda node: node.set_port(state)


def connect_in_turn(node: Node) -> None:
    """The last port of each switch is late, so the event ends at the same time on both sides."""
    time.sleep(4 if node is node.side.nodes[-1] else 0)
    node.set_port("master ring up")


def reboot(node: Node) -> None:
    process = node.process
    node.run("systemctl --no-block start reboot.target --job-mode=replace-irreversibly", check=False)
    wait_until(lambda: process.poll() is not None, 30)


def firewall(name: str, rule: str) -> Kind:
    return Kind(name, "nft 'add table inet f; add chain inet f c { type filter hook input priority 0; };"
                      f" add rule inet f c {rule}'", "nft delete table inet f")


def pause(name: str, seconds: float, place: Place, exemptions: tuple[Exemption, ...] = ()) -> Kind:
    return Kind(name, lambda node: node.set_paused(True), lambda node: node.set_paused(False), place,
                hold_s=seconds, exemptions=exemptions)


def power_cut(name: str, seconds: float, place: Place) -> Kind:
    return Kind(name, lambda node: node.set_power(False), lambda node: node.set_power(True), place,
                hold_s=seconds, is_power_cut=True)


RESTART = "systemctl restart $UNIT"
KILL = "systemctl kill --kill-whom=main -s"
WORKERS = '$(pgrep -P "$(cat /run/nginx.pid)")'
EXTRA = "/etc/nginx/conf.d/event.conf"
TYPO = f"echo 'gzipp on;' >{EXTRA}"
# What dpkg does to a running service, without the seconds that it needs to read its database.
UPGRADE = ("cp -a /usr/sbin/nginx /usr/sbin/nginx.new; mv /usr/sbin/nginx.new /usr/sbin/nginx;"
           " /var/lib/dpkg/info/nginx.postinst configure 1.22")
NEW_MASTER = 'test "$(readlink /proc/$(cat /run/nginx.pid)/exe)" = /usr/sbin/nginx'
FILL = "fallocate -l 3G /disk/fill || true; ! head -c 64M /dev/zero >/disk/fill2"
CONNECT = port("master ring up")
# An earlier restart of D-Bus has disconnected networkd, on the plain machine too.
RECONFIGURE = ("networkctl reconfigure eth0 ||"
               " { systemctl restart systemd-networkd; sleep 1; networkctl reconfigure eth0; }")
PG_EXTRA = f"/etc/postgresql/{PG_VERSION}/main/conf.d/event.conf"
PG_RELOAD = f"pg_ctlcluster {PG_VERSION} main reload"
PG_RESTART = f"if systemctl -q is-active musterd; then muster resource restart postgresql; else {RESTART}; fi"

KINDS = [
    # Habits.
    Kind("restart", RESTART),
    Kind("restart-slow", RESTART, unit="slow"),
    Kind("restart-thrice", f"for i in 1 2 3; do {RESTART}; sleep 2; done"),
    Kind("restart-everywhere", RESTART, place=Place.ALL),
    Kind("stop-and-start", "systemctl stop $UNIT; sleep 3; systemctl start $UNIT"),
    Kind("reload", "systemctl reload $UNIT"),
    Kind("daemon-reload", "systemctl daemon-reload", place=Place.ALL),
    Kind("logrotate", "logrotate -f /etc/logrotate.d/nginx", place=Place.ALL),
    Kind("reboot", reboot),
    Kind("reboot-standby", reboot, place=Place.STANDBY),
    # Mistakes.
    Kind("stop", "systemctl stop $UNIT", "true"),
    Kind("mask", "systemctl mask --now $UNIT", "systemctl unmask $UNIT"),
    Kind("start-on-standby", "systemctl start $UNIT", place=Place.STANDBY),
    Kind("typo-reload", f"{TYPO}; ! systemctl reload $UNIT", f"rm {EXTRA}"),
    Kind("typo-restart", f"{TYPO}; ! {RESTART}", f"rm {EXTRA}"),
    Kind("typo-everywhere", f"{TYPO}; systemctl try-restart $UNIT || true", f"rm {EXTRA}", Place.ALL),
    Kind("deny-everywhere", f"echo 'deny all;' >{EXTRA}; systemctl try-reload-or-restart $UNIT",
         f"rm {EXTRA}; systemctl try-reload-or-restart $UNIT", Place.ALL),
    firewall("port-closed", "iifname eth0 tcp dport 80 drop"),
    # Upgrades.
    Kind("upgrade", f"{UPGRADE}; {NEW_MASTER}"),
    Kind("upgrade-standby", UPGRADE, place=Place.STANDBY),
    Kind("upgrade-slow", "systemctl daemon-reload; systemctl try-restart $UNIT", place=Place.ALL, unit="slow"),
    Kind("upgrade-systemd", "systemctl daemon-reexec; systemctl restart systemd-journald", place=Place.ALL),
    Kind("needrestart", "systemctl try-restart $UNIT $(systemctl -q is-active musterd && echo musterd)"),
    Kind("restart-dbus", "systemctl restart dbus"),
    Kind("restart-musterd", "systemctl restart muster-guard musterd", place=Place.MANAGER),
    Kind("restart-corosync", "systemctl restart corosync", place=Place.MANAGER),
    # Processes.
    Kind("crash", f"{KILL} KILL $UNIT"),
    Kind("crash-slow", f"{KILL} KILL $UNIT", unit="slow"),
    Kind("crash-workers", f"kill -KILL {WORKERS}"),
    Kind("crash-musterd", f"{KILL} KILL musterd", place=Place.MANAGER),
    Kind("hang-workers", f"kill -STOP {WORKERS}", "systemctl kill -s CONT $UNIT", hold_s=15),
    Kind("stall-slow", f"{KILL} STOP $UNIT", f"{KILL} CONT $UNIT", unit="slow", hold_s=5),
    Kind("stall-musterd", f"{KILL} STOP musterd", f"{KILL} CONT musterd", Place.MANAGER, hold_s=5),
    # The database.
    *(kind._replace(unit=DATABASE) for kind in (
        Kind("pg-reload", PG_RELOAD, place=Place.ALL),
        Kind("pg-restart", PG_RESTART),
        Kind("pg-typo-reload", f"echo work_men=1 >{PG_EXTRA}; {PG_RELOAD} || true", f"rm {PG_EXTRA}", Place.ALL),
        Kind("pg-typo-restart", f"echo shared_preload_libraries=typo >{PG_EXTRA}; ! {PG_RESTART}", f"rm {PG_EXTRA}"),
        Kind("pg-crash", "pkill -KILL --oldest -x postgres"),
        Kind("pg-crash-writer", "pkill -KILL -f '^postgres.*walwriter'"),
        Kind("pg-stall-standby", "pkill -STOP -x postgres", "pkill -CONT -x postgres || true", Place.STANDBY),
        Kind("pg-disk-hangs", "fsfreeze -f /disk", "fsfreeze -u /disk", hold_s=45),
        Kind("pg-connections", "for i in $(seq 40); do sleep 15 | psql -h $ADDRESS postgres app & done; wait"))),
    # The backend.
    Kind("backend-restart", backend(None), backend(), hold_s=3),
    Kind("backend-down", backend(None), backend(), hold_s=30),
    Kind("backend-errors", backend(500), backend()),
    Kind("backend-slow", backend(delay_s=2.5), backend(), hold_s=20),
    Kind("backend-hangs", backend(delay_s=20), backend()),
    firewall("backend-unreachable", "tcp sport 8080 drop"),
    # The network.
    Kind("networkd-restart", "systemctl restart systemd-networkd", place=Place.ALL),
    Kind("networkd-reconfigure", RECONFIGURE, unit="slow"),
    Kind("address-removed", "ip address delete $ADDRESS/24 dev eth0", RECONFIGURE, hold_s=3),
    Kind("link-flap", port("down"), CONNECT, hold_s=0.3),
    Kind("cable", port("down"), CONNECT, exemptions=CUT_OFF),
    Kind("cable-standby", port("down"), CONNECT, Place.STANDBY, exemptions=CUT_OFF),
    Kind("switch-stall", port("nomaster up"), CONNECT, Place.ALL, hold_s=0.5),
    Kind("switch-reboot", port("down"), connect_in_turn, Place.ALL, exemptions=CUT_OFF),
    # Pauses.
    pause("pause-short", 0.5, Place.ACTIVE),
    pause("pause-medium", 5, Place.ACTIVE, (*CUT_OFF, RESUMED)),
    pause("pause-long", 12, Place.ACTIVE, (*CUT_OFF, RESUMED)),
    pause("pause-standby", 5, Place.STANDBY, CUT_OFF),
    # Disks.
    Kind("disk-full", FILL, "rm /disk/fill*"),
    Kind("disk-full-everywhere", FILL, "rm /disk/fill*", Place.ALL),
    Kind("disk-slow", "for i in $(seq 10); do fsfreeze -f /disk; sleep 1; fsfreeze -u /disk; sleep 0.1; done"),
    Kind("disk-hangs", "fsfreeze -f /disk", "fsfreeze -u /disk"),
    Kind("disk-read-only", "mount -o remount,abort /disk; ! touch /disk/file", reboot),
    # Power.
    power_cut("power-cut", 20, Place.ACTIVE),
    power_cut("power-dip", 1, Place.ACTIVE),
    power_cut("power-cut-standby", 12, Place.STANDBY),
    power_cut("power-cut-everywhere", 3, Place.ALL),
]
