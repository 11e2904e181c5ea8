#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Usage: MUSTER_TREE=DIR cts/vm/mirror_repair.py [SCENARIO...]

Sets up and repairs a mirror on real DRBD, as muster-mirror(8) describes. The scenarios share one
pair of guests, and "setup" always runs. After each repair, both disks must have every file.
"""

import re
import sys
import time

sys.dont_write_bytecode = True
from cluster_pair import Node, Pair, log_directory, start_pair
from guest_image import WAIT_S

PROTECT = "muster protect shop --data /srv/shop --disk /dev/vdc --yes"
UNIT = "[Service]\nExecStart=/bin/sleep infinity\nWorkingDirectory=/srv/shop\n[Install]\nWantedBy=multi-user.target"
HELPER = "/usr/libexec/muster/setup-drbd"
# Kills the command at an action, which then runs or is lost.
KILLER = """#!/bin/bash
read -r task
if [[ $task = *\\"{action}\\"* ]]; then kill -9 $(</run/command.pid); {runs} || exit 1; fi
exec $0.real <<<$task
"""


def expect(text: str, pattern: str) -> None:
    assert re.search(pattern, text), f'expected "{pattern}" in:\n{text}'


def refuse(node: Node, command: str, pattern: str) -> None:
    status, output = node.exec(command)
    assert status == 1, f"{command}: exit status {status}:\n{output}"
    expect(output, pattern)


class Scenarios:
    """From "setup" to "unprotect", each scenario ends with two current copies and the service on node1."""

    def __init__(self, pair: Pair) -> None:
        self.pair = pair
        self.one, self.two = pair.nodes
        self.standby = "node2"
        self.files: set[str] = set()

    def install(self) -> None:
        for node in self.pair.nodes:
            node.run(f"mkdir -p /srv/shop && echo '{UNIT}' >/etc/systemd/system/shop.service && sync")
        self.one.run("muster configure op_defaults timeout=180s")  # An emulated systemd reloads slowly.
        self.one.run("systemctl enable --now shop")
        self.write(self.one, "original")

    def write(self, node: Node, name: str) -> None:
        node.run(f"echo {name} >/srv/shop/{name} && sync")
        self.files.add(name)

    def check_files(self, node: Node) -> None:
        found = set(node.wait("systemctl -q is-active shop && cat /srv/shop/*").split())
        assert found == self.files, f"{node.name} has {found} instead of {self.files}"

    def await_sync(self) -> None:
        end = time.monotonic() + WAIT_S
        while True:
            status = self.one.read_status()
            states = {one["replication"]["state"] for one in status.get("resources", []) if "replication" in one}
            if states == {"primary", "sync"} and status["cluster"]["idle"]:
                return
            assert time.monotonic() < end, self.one.exec("muster status")[1]
            time.sleep(3)

    def check_copies(self) -> None:
        for node, name in (self.two, self.standby), (self.one, "node1"):
            self.await_sync()
            self.one.run(f"muster --wait resource move shop {name}")
            self.check_files(node)
        self.one.run("muster --wait resource clear shop")
        assert not self.pair.fenced, "a running node was fenced"

    def follow_advice(self, node: Node, command: str, preview: str) -> None:
        node.wait(f"muster status | tr -s ' \n' ' ' | grep '{command}'")
        expect(node.run(f"{command} --dry-run"), preview)
        refuse(node, command, "cancelled")
        node.run(f"{command} --yes")

    def kill_at(self, command: str, action: str, runs: bool) -> None:
        script = KILLER.format(action=action, runs=str(runs).lower())
        self.one.run(f"mv {HELPER} {HELPER}.real && echo '{script}' >{HELPER} && chmod +x {HELPER}")
        status, output = self.one.exec(f"{command} & echo $! >/run/command.pid; wait $!")
        self.one.run(f"cp --remove-destination {HELPER}.real {HELPER} && sync")
        assert status == 137, output

    def reuse_disks(self) -> None:
        refuse(self.one, PROTECT, "wipefs --all /dev/vdc")
        for node in self.pair.nodes:
            node.run("! grep cs: /proc/drbd && wipefs --all /dev/vdc")

    def module(self) -> None:
        self.two.run("echo 'install drbd /bin/false' >/etc/modprobe.d/missing.conf")
        refuse(self.one, PROTECT, '"node2".*a kernel that has the module drbd')
        self.two.run("rm /etc/modprobe.d/missing.conf")
        assert not self.one.run("wipefs /dev/vdc")

    def port(self) -> None:
        self.pair.cut("mirror")
        refuse(self.one, PROTECT, "cannot connect to TCP port 7788 .* timed out.*firewall")
        self.pair.cut("none")
        assert not self.one.run("wipefs /dev/vdc")

    def undo(self) -> None:
        self.kill_at(PROTECT, "skip-sync", True)
        self.one.wait("grep ro:Primary /proc/drbd")
        self.one.run("muster unprotect shop --yes && ! muster configure show | grep shop")
        self.check_files(self.one)
        self.reuse_disks()

    def kill(self) -> None:
        for action in "create", "skip-sync":
            for runs in False, True:
                self.kill_at(PROTECT, action, runs)
                self.check_files(self.one)

    def setup(self) -> None:
        output = self.one.run(PROTECT)
        assert not re.search(r"secret=\W?[0-9a-f]{32}|down for|no longer tolerate", output), output
        expect(self.one.run(PROTECT), "nothing to change")
        self.check_copies()

    def secret(self) -> None:
        secret = re.findall(r'shared-secret "(\w+)"', self.one.run("cat /run/muster-drbd/shop.res"))[0]
        assert secret not in self.one.run("muster unprotect shop --dry-run")
        self.one.run(f"muster report -o /run/report.tar.gz && ! zgrep -ac {secret} /run/report.tar.gz")
        for node in self.pair.nodes:
            assert secret.encode() not in (self.pair.logs / f"{node.name}.log").read_bytes()

    def maintenance(self) -> None:
        """The primary stays under a volume that the cluster may not unmount."""
        self.one.run("muster --wait resource maintenance shop-service on && muster --wait --yes node standby node1")
        self.write(self.one, "maintenance")
        self.one.run("muster --wait resource maintenance shop-service off")
        self.check_files(self.two)
        self.one.run("muster --wait node online node1")
        self.check_copies()

    def disk(self) -> None:
        refuse(self.one, "muster mirror promote shop node2 --yes", "muster resource move")
        refuse(self.one, "muster mirror replace shop node1 --disk /dev/vdb --yes", "is the primary")
        refuse(self.one, "muster mirror replace shop node2 --disk /dev/vdb --yes", "too small")
        refuse(self.one, "muster mirror replace shop node2 --disk /dev/sdz --yes", "(?s)after a reboot.*No such file")
        for preview in "attach", "overwrite":
            self.two.set_disk_failed(True)
            self.write(self.one, preview)
            self.two.wait("grep -e ds:Diskless -e cs:Unconfigured /proc/drbd")
            refuse(self.one, "muster mirror replace shop node2 --yes", "not a readable")
            self.two.set_disk_failed(False)
            if preview == "overwrite":
                self.two.replace_disk()
                self.two.run("mkswap /dev/vdc")
                refuse(self.one, "muster mirror replace shop node2 --yes", r"signature \(swap\)")
                self.two.run("wipefs --all /dev/vdc")
            self.follow_advice(self.one, "muster mirror replace shop node2", f"node2: {preview} .*/dev/vdc")
            self.await_sync()
        self.check_copies()

    def split(self) -> None:
        """The stale node boots alone and is promoted, and then the other node returns."""
        self.pair.power(self.two, False)
        self.one.run("echo lost >/srv/shop/lost && sync")
        self.pair.power(self.one, False)
        self.pair.power(self.two, True)
        self.two.wait("muster cluster force-start --yes")
        self.follow_advice(self.two, "muster mirror promote shop node2", "only node1 has are lost")
        self.check_files(self.two)
        self.write(self.two, "alone")
        self.pair.power(self.one, True)
        refuse(self.two, "muster mirror discard shop node2 --yes", "cannot overwrite")
        self.follow_advice(self.two, "muster mirror discard shop node1", "only node1 has are lost")
        self.check_copies()

    def reinstall(self, name: str) -> None:
        started = self.one.run("systemctl show -p InvocationID shop")
        self.one.run(f"muster cluster remove {self.standby} --move --yes --force")
        self.two.wait("! test -e /etc/corosync/corosync.conf")
        self.two.run("rm -rf /srv/shop /etc/systemd/system/shop.service.d"
                     f" /var/lib/drbd/* && echo {name} >/etc/hostname && hostname {name}")
        self.two.replace_disk()
        self.standby = name
        self.write(self.one, name)
        join = re.findall(r"muster cluster join [\d.]+ [\w-]+", self.one.run("muster cluster add"))[0]
        self.two.run(f"{join} --no-self-fencing --yes")
        self.one.run(f"muster --wait resource param power set pcmk_host_list node1,{name}")
        self.one.run(f"muster mirror replace shop {name} --yes && muster protect --name shop --yes")
        self.two.run("test -e /etc/systemd/system/shop.service.d/muster-data.conf")
        assert started == self.one.run("systemctl show -p InvocationID shop"), "the service was restarted"
        self.check_copies()

    def node(self) -> None:
        self.reinstall("node2")

    def rename(self) -> None:
        self.reinstall("node3")

    def grow(self) -> None:
        self.one.grow_disk()
        expect(self.one.run("muster mirror grow shop --dry-run"), f'fills disk /dev/vdc of node "{self.standby}"')
        self.two.grow_disk()
        self.kill_at("muster mirror grow shop --yes", "finish-growth", False)
        self.one.run("muster mirror grow shop --yes && fallocate -l 700M /srv/shop/large && rm /srv/shop/large")
        self.check_copies()

    def unprotect(self) -> None:
        self.write(self.one, "last")
        self.one.run("muster unprotect shop --yes && ! mountpoint /srv/shop && ! muster configure show | grep shop")
        self.check_files(self.one)
        self.one.run("rm -rf /srv/shop.before-muster")
        self.reuse_disks()
        self.setup()


ORDER = ("module", "port", "undo", "kill", "setup", "secret", "maintenance", "disk", "split", "node", "rename",
         "grow", "unprotect")


def main() -> int:
    chosen = {"setup", *(sys.argv[1:] or ORDER)}
    if not chosen <= set(ORDER):
        print(f"{__doc__}\nScenarios: {' '.join(ORDER)}")
        return 0 if "--help" in chosen else 2
    with log_directory() as logs, start_pair(logs) as pair:
        scenarios = Scenarios(pair)
        scenarios.install()
        for name in sorted(chosen, key=ORDER.index):
            getattr(scenarios, name)()
            print(f"{name}: ok", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
