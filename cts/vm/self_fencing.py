#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Self-fencing in QEMU guests, with real watchdogs, the real sbd, DRBD and GFS2.

MUSTER_TREE names an installation (make install DESTDIR=DIR). The scenarios are:

  boot       one guest boots, loads its watchdog driver and runs muster
  watchdogs  i6300esb, softdog and iTCO; the commands of sbd on Muster's disk and vice versa
  q35        a frozen guard under the iTCO, which fires at twice its timeout
  storage    two nodes with one SBD disk run DRBD and GFS2 through the loss of either
  disk       a failover of Pacemaker with an SBD disk, "cluster adopt", and one of Muster
  diskless   the same with three nodes and diskless sbd

Run it on an idle machine: a guest that stalls for 5 s is reset. A failover is timed
on the host, from the disconnection of a guest to the start of a service on another.
sbd is unpacked into the guests' image, and never runs on this machine."""

import argparse
import os
import re
import sys
import time
from collections.abc import Callable
from pathlib import Path

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, f"{HERE}/../lab"]
import booted
from guest_image import WAIT_S, Image, corosync_conf, prepare, run_on_host
from guests import Guest, boot

NAMES = ["n1", "n2", "n3"]
PACKAGES = ["sbd", "drbd-utils", "dlm-controld", "gfs2-utils"]
# No udev runs. The watchdog of n2 is softdog.
DEVICES = """[Unit]
DefaultDependencies=no
Before=sysinit.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -c 'if [ %H = n2 ]; then modprobe softdog; else modprobe i6300esb; fi'
ExecStart=/bin/sh -c 'mkdir /dev/misc; cd /dev/misc; ln -s ../dlm-control ../dlm-monitor ../dlm_plock .'
[Install]
WantedBy=sysinit.target
"""
AGENT = """#!/bin/sh
case $1 in
start) touch /run/marker; echo "marker: started" >/dev/console ;;
stop) rm -f /run/marker ;;
monitor) [ -e /run/marker ] || exit 7 ;;
meta-data) echo '<resource-agent name="marker"><version>1.1</version><parameters/><actions/>
    </resource-agent>' ;;
esac
"""
SERVICE = """primitive marker ocf:heartbeat:marker
rsc_defaults resource-stickiness=100
op_defaults timeout=300s
"""
# Without a delay two live nodes would poison each other. The service starts on n2.
DISK = """primitive sbd stonith:fence_sbd params devices=/dev/vda pcmk_delay_base="n1:60;n2:0"
location prefer-n2 marker 10: n2
property stonith-timeout=300s
"""
DRBD = """global { usage-count no; }
resource r0 {
    device /dev/drbd0; disk /dev/vdc; meta-disk internal;
    on n1 { address 192.0.2.1:7788; }
    on n2 { address 192.0.2.2:7788; }
}
"""
FORMAT = """set -e
drbdadm wait-connect r0
drbdadm new-current-uuid --clear-bitmap r0/0
drbdadm primary r0
mkfs.ext4 -qF /dev/drbd0
drbdadm secondary r0
mkfs.gfs2 -qO -p lock_dlm -t vm:shared -j 2 -J 8 /dev/vdb
"""
STORAGE = """primitive drbd ocf:linbit:drbd params drbd_resource=r0 \
op monitor interval=290s role=Promoted op monitor interval=310s role=Unpromoted
clone drbds drbd meta promotable=true notify=true
primitive data ocf:heartbeat:Filesystem params device=/dev/drbd0 directory=/mnt/drbd fstype=ext4
colocation data-on-primary inf: data drbds:Promoted
order primary-first Mandatory: drbds:promote data:start
primitive dlm ocf:pacemaker:controld op monitor interval=300s
primitive gfs2 ocf:heartbeat:Filesystem params device=/dev/vdb directory=/mnt/gfs2 fstype=gfs2
group shared dlm gfs2
clone shareds shared meta interleave=true
"""
# As in a guest of libvirt, the iTCO is the only watchdog. Emulation can stall musterd.
ONLY_ITCO = """set -e
sed -i 's/modprobe \\(softdog\\|i6300esb\\)/modprobe -a lpc_ich iTCO_wdt/g' \\
    /etc/systemd/system/test-devices.service
modprobe -r softdog i6300esb
modprobe -a lpc_ich iTCO_wdt
mkdir -p /etc/systemd/system/musterd.service.d
printf '[Service]\\nWatchdogSec=0\\nTimeoutStartSec=600\\n' \\
    >/etc/systemd/system/musterd.service.d/slow.conf
cat /sys/class/watchdog/watchdog0/identity
"""


def report(text: str) -> None:
    print(time.strftime("%T"), text, flush=True)


def require(is_true: object, text: str) -> None:
    if not is_true:
        raise AssertionError(text)


def run(guest: Guest, command: str, expected: str = "") -> str:
    status, output = guest.exec(command)
    require(status == 0 and re.search(expected, output), f"n{guest.node}: {command}: {output}")
    return str(output)


def wait(guest: Guest, command: str) -> None:
    run(guest, f"until {command}; do [ $SECONDS -lt {WAIT_S - 60} ] || exit 1; sleep 4; done")


def configure(guest: Guest, text: str, program: str = "muster") -> None:
    run(guest, f"{program} configure load update - <<'END' && sync\n{text}\nEND")


def install(image: Image) -> None:
    files = image.files
    booted.install_into(files)
    run_on_host("sh", "-c", 'tar -C "$1" --exclude=usr/lib/modules -c usr etc |'
                ' tar -C "$2" --keep-directory-symlink -x', "sh", image.unpacked, files.root)
    for path, text in {"etc/systemd/system/test-devices.service": DEVICES,
                       "usr/lib/ocf/resource.d/heartbeat/marker": AGENT,
                       "etc/corosync/authkey": os.urandom(128).hex(),
                       "usr/local/lib/controld": Path(HERE, "../../agents/ocf/controld").read_text(),
                       "etc/drbd.conf": DRBD}.items():
        files.write(path, text)
    os.chmod(files.path("usr/lib/ocf/resource.d/heartbeat/marker"), 0o755)
    for path in "mnt/drbd", "mnt/gfs2", "var/lib/drbd":
        os.makedirs(files.path(path), exist_ok=True)
    image.finish(NAMES, "basic.target")
    run_on_host("systemctl", "-q", f"--root={files.root}", "enable", "test-devices")


def start(guests: list[Guest], units: str, totem: str = "") -> None:
    for guest in guests:
        run(guest, f"echo '{corosync_conf(NAMES[:len(guests)], totem)}' >/etc/corosync/corosync.conf"
                   f" && SYSTEMCTL_SKIP_SYSV=1 systemctl enable {units} && sync"
                   f" && systemctl start --no-block {units.split()[0]}")


def start_pacemaker(guests: list[Guest], fencing: str) -> None:
    start(guests, "pacemaker sbd")
    wait_online(guests)
    configure(guests[0], SERVICE + fencing, "crm -F")
    run(guests[0], "crm_resource --wait")


def wait_online(guests: list[Guest]) -> None:
    names = " ".join(f"n{guest.node}" for guest in guests)
    wait(guests[0], f"crm_mon -1 2>&1 | grep -qF 'Online: [ {names} ]'")


def wait_armed(guests: list[Guest]) -> None:
    for guest in guests:
        wait(guest, "muster-guard --status 2>&1 | head -1 | grep -qw armed")
    run(guests[0], "muster wait --timeout 500")


def adopt(guests: list[Guest], options: str = "") -> None:
    boots = [guest.boots() for guest in guests]
    for guest in guests:
        output = run(guest, f"muster cluster adopt --yes {options} && sync")
    require("no resource was affected" in output, output)
    time.sleep(15)  # Longer than any watchdog here.
    for guest in guests:
        run(guest, "systemctl is-active sbd muster-guard; cat /sys/class/watchdog/watchdog0/state"
            if options else "systemctl is-active sbd muster-guard; :",
            r"^active\s+inactive\s+active$" if options else r"^inactive\s+active$")
    require(boots == [guest.boots() for guest in guests], "a guest was reset")
    report(f"cluster adopt {options}: no reset, no resource affected")


def find(guests: list[Guest], command: str) -> Guest:
    return next(guest for guest in guests if guest.exec(command)[0] == 0)


def lose(guests: list[Guest], victim: Guest, fault: Callable[[], object], name: str) -> None:
    """The victim, which runs the marker, stays paused after its reset; see revive()."""
    def count_starts() -> int:
        return sum(guest.console().count("marker: started") for guest in guests)

    for guest in guests:
        run(guest, "sync")
    starts, wait_reset, begun = count_starts(), victim.watch_reset(120), time.time()
    fault()
    reset = wait_reset()
    require(reset, f"{name}: n{victim.node} was not reset")
    require(count_starts() == starts, f"{name}: the service started before the reset")
    victim.qmp("stop")  # Its boot would slow the others down.
    while count_starts() == starts:
        require(time.time() < begun + WAIT_S, f"{name}: no failover")
        time.sleep(0.02)
    report(f"{name}: n{victim.node} reset after {reset - begun:.1f} s,"
           f" failover after {time.time() - begun:.1f} s")


def revive(victim: Guest) -> None:
    boots = victim.boots()
    victim.link("up")
    victim.qmp("cont")
    victim.wait_boot(boots + 1)


def isolate(guests: list[Guest], name: str) -> Guest:
    victim = find(guests, "test -e /run/marker")
    lose(guests, victim, lambda: victim.link("down"), name)
    return victim


def hang_guard(guests: list[Guest]) -> None:
    victim = find(guests, "test -e /run/marker")
    driver = run(victim, "cat /sys/class/watchdog/watchdog0/identity")
    lose(guests, victim, lambda: run(victim, "systemctl kill --kill-who=main -s STOP muster-guard"),
         f"Muster, hung guard, {driver}")
    revive(victim)
    wait_armed(guests)


def check_watchdog(guests: list[Guest], guest: Guest, result: str) -> None:
    other = next(one for one in guests if one is not guest)
    output = run(other, f"muster fence check --watchdog n{guest.node} --yes --format json; :",
                 f'"result": *"{result}"')
    report(f"watchdog test: {' '.join(output.split())}")


def check_watchdogs(guests: list[Guest]) -> None:
    for _ in guests:  # The service alternates between i6300esb and softdog.
        hang_guard(guests)
    empty = find(guests, "test ! -e /run/marker")
    check_watchdog(guests, empty, "passed")
    wait_armed(guests)
    restart = "systemctl stop musterd muster-guard && {} && systemctl start musterd"
    run(empty, "modprobe -a lpc_ich iTCO_wdt && mkdir -p /etc/muster && "
        + restart.format("echo 'watchdog = /dev/watchdog1' >/etc/muster/muster.conf"))
    wait_armed(guests)
    check_watchdog(guests, empty, "never")
    run(empty, restart.format("rm /etc/muster/muster.conf"))
    wait_armed(guests)


def set_normal_pace(guests: list[Guest]) -> None:
    conf = corosync_conf(NAMES[:len(guests)], "token: 1000\ntoken_coefficient: 200\n")
    for guest in guests:
        run(guest, f"echo '{conf}' >/etc/corosync/corosync.conf")
    run(guests[0], "corosync-cfgtool -R")
    configure(guests[0], "property self-fencing=true stonith-watchdog-timeout=0")
    for guest in guests:
        wait(guest, "grep -qx 3 /sys/class/watchdog/watchdog0/timeout")
    wait_armed(guests)


def diskless(guests: list[Guest]) -> None:
    start_pacemaker(guests, "property stonith-watchdog-timeout=10s stonith-timeout=300s\n"
                            "location not-n3 marker -inf: n3")
    revive(isolate(guests, "Pacemaker with diskless sbd"))
    wait_online(guests)
    for options in ("", "--back", ""):
        adopt(guests, options)
    revive(isolate(guests, "Muster with the imported timeouts"))
    wait_armed(guests)
    set_normal_pace(guests)
    for _ in range(2):
        revive(isolate(guests, "Muster at the normal pace"))
        wait_armed(guests)


def compare_formats(guest: Guest) -> None:
    """sbd on a disk that Muster has made, with both sector sizes."""
    for size in (512, 4096):
        loop = run(guest, f"modprobe loop && truncate -s 4M /var/{size}"
                          f" && losetup --show -f -b {size} /var/{size}")
        run(guest, f"muster fence disk create {loop}")
        uuid = run(guest, f"muster fence disk list {loop}").split()[8]
        run(guest, f"sbd -d {loop} dump", rf"(?s)2\.1.*{uuid}.*255.*: {size}\n")
        run(guest, f"sbd -d {loop} allocate other && sbd -d {loop} message other exit")
        run(guest, f"muster fence disk list {loop}", r"0 +other +none +exit from n1")
        run(guest, f"muster fence disk clear other {loop} && sbd -d {loop} list", r"0\tother\tclear")
    report("sbd dump, allocate, message and list work on Muster's disks")


def send_messages(guests: list[Guest]) -> None:
    """Muster on the disk that sbd has made."""
    victim = find(guests, "test -e /run/marker")
    other = next(guest for guest in guests if guest is not victim)
    run(other, "muster fence disk list", r"(?s)msgwait 10 s.*active.*active")
    run(other, f"sbd -d /dev/vda ping n{victim.node} && sbd -d /dev/vda list", r"n\d\tclear")
    lose(guests, victim, lambda: run(
        other, f"systemd-run -q sbd -d /dev/vda message n{victim.node} reset"), "sbd message reset")
    revive(victim)
    wait_armed(guests)


def start_storage(guests: list[Guest]) -> None:
    for guest in guests:
        # As the package muster-pacemaker-compat would, which replaces Pacemaker.
        run(guest, "ln -sf /usr/libexec/muster/pcmk/* /usr/sbin"
                   " && install /usr/local/lib/controld /usr/lib/ocf/resource.d/pacemaker")
        run(guest, "modprobe drbd && drbdadm create-md --force r0 && drbdadm up r0")
    run(guests[0], FORMAT)
    for guest in guests:
        run(guest, "drbdadm down r0")
    configure(guests[0], STORAGE + "colocation with-data inf: marker data")


def lose_storage(guests: list[Guest]) -> None:
    for guest in guests:
        wait(guest, "grep -q /mnt/gfs2 /proc/mounts && grep -q UpToDate/UpToDate /proc/drbd")
    wait_armed(guests)
    primary = find(guests, "grep -q /mnt/drbd /proc/mounts")
    survivor = next(guest for guest in guests if guest is not primary)
    token = os.urandom(4).hex()
    run(primary, f"echo {token} | tee -a /mnt/drbd/log >>/mnt/gfs2/log")
    begun = time.time()
    lose(guests, primary, lambda: (primary.qmp("stop"), primary.qmp("system_reset")),
         "Muster with DRBD and GFS2, power loss")
    wait(survivor, f"grep -qs {token} /mnt/drbd/log")
    run(survivor, f"grep {token} /mnt/gfs2/log && echo more >>/mnt/gfs2/log && sync")
    report(f"n{survivor.node} has both file systems and their data"
           f" after {time.time() - begun:.1f} s")
    revive(primary)


def disk(guests: list[Guest]) -> None:
    run(guests[0], "sbd -d /dev/vda create")
    for guest in guests:
        run(guest, "echo SBD_DEVICE=/dev/vda >>/etc/default/sbd")
    start_pacemaker(guests, DISK)
    revive(isolate(guests, "Pacemaker with an SBD disk"))
    wait_online(guests)
    adopt(guests)
    run(guests[0], "muster resource move marker n2 --wait && muster resource clear marker")
    revive(isolate(guests, "Muster with the imported disk"))
    wait_armed(guests)
    adopt(guests, "--back")


def start_muster(guests: list[Guest], totem: str = "", settings: str = "") -> None:
    run(guests[0], "sbd -d /dev/vda create")
    start(guests, "musterd", totem)
    wait(guests[0], "muster status 2>&1 | grep -q n2")
    configure(guests[0], SERVICE + DISK + settings)
    wait_armed(guests)


def watchdogs(guests: list[Guest]) -> None:
    compare_formats(guests[0])
    start_muster(guests)
    revive(isolate(guests, "Muster, lease expiry"))
    wait_armed(guests)
    send_messages(guests)
    check_watchdogs(guests)


def storage(guests: list[Guest]) -> None:
    start_muster(guests)
    start_storage(guests)
    for _ in guests:
        lose_storage(guests)


def freeze(guests: list[Guest], name: str) -> Guest:
    """The service runs on, and only the watchdog can stop it."""
    victim = guests[1]
    run(victim, "test -e /run/marker || { muster resource move marker n2 --wait --timeout 500"
                " && muster resource clear marker; }")
    wait(victim, "test -e /run/marker")
    report(run(victim, "muster status; :"))
    lose(guests, victim, lambda: run(
        victim, "systemctl kill --kill-who=main -s STOP muster-guard musterd corosync"), name)
    return victim


def q35(guests: list[Guest]) -> None:
    for guest in guests:
        run(guest, ONLY_ITCO, "iTCO_wdt")
    start_muster(guests, "token: 15000\n", "property self-fencing-outage=30s pe-input-series-max=0")
    victim = freeze(guests, "frozen guard, untested iTCO")
    revive(victim)
    wait_armed(guests)
    wait(victim, "muster status | grep -q 'watchdog is untested'")
    check_watchdog(guests, victim, "late")
    wait_armed(guests)
    freeze(guests, "frozen guard, tested iTCO")


def check_boot(guests: list[Guest]) -> None:
    report(run(guests[0], "hostname && cat /sys/class/watchdog/watchdog0/identity /sys/block/vd[abc]/size"
                          " && muster --version", r"^n1\si6300ESB timer\s16384\s524288\s1048576\s"))


# With the number of guests.
SCENARIOS = {"boot": (check_boot, 1), "watchdogs": (watchdogs, 2), "storage": (storage, 2),
             "disk": (disk, 2), "diskless": (diskless, 3), "q35": (q35, 2)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("names", nargs="*", metavar="SCENARIO", help="default: all")
    names = parser.parse_args().names or list(SCENARIOS)
    if not set(names) <= set(SCENARIOS):
        parser.error("unknown scenario; expected " + ", ".join(SCENARIOS))
    if os.geteuid() != 0 or not os.environ.get("MUSTER_TREE"):
        parser.error('requires root and MUSTER_TREE; or run "sudo cts/soak --time 2h vm"')
    with prepare(PACKAGES) as image:
        install(image)
        for name in names:
            scenario, count = SCENARIOS[name]
            # Without this option, the iTCO of QEMU 7.2 never fires.
            options = ["-global", "ICH9-LPC.noreboot=off"] if name == "q35" else []
            with boot(image, count, options) as guests:
                scenario(guests)
    print(f"{len(names)} passed, 0 failed")


if __name__ == "__main__":
    main()
