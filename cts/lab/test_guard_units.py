#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The units and packages of muster-guard and muster-witness, on a machine that boots systemd.

The machine is a node whose lease needs the witness, which runs there on another port."""

import os
import shutil
import sys
import threading
import unittest

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, f"{HERE}/../../tools/lab"]
from lab import Lab, run_tests  # noqa: E402
from muster_lab import watchdog  # noqa: E402
from test_package import INSTALL, first_cluster, packages_get  # noqa: E402
from test_systemd import Machine  # noqa: E402

SERVICE = "pgrep -fx '/bin/sleep 54322'"
HOLDING = "muster-guard --status | tr '\\n' ' ' | grep -q 'wait: .*holding: yes'"
COROSYNC = first_cluster().replace("127.0.0.1", "192.0.2.1")
# Never started. Corosync gives the first node a quorum without them.
ABSENT_NODES = "".join(f"    node {{\n        name: absent{n}\n        nodeid: {n}\n"
                       f"        ring0_addr: 192.0.2.{n}\n    }}\n" for n in (2, 3))


class Units(unittest.TestCase):
    def boot(self):
        machine = self.machine = Machine()
        self.addCleanup(machine.end)
        machine.make()
        machine.write("etc/corosync/corosync.conf", COROSYNC)
        machine.write("etc/default/sbd", "SBD_WATCHDOG_DEV=/stand-in\n")
        machine.write("etc/default/muster-witness", 'OPTIONS="--port 5416"\n')
        machine.write("usr/sbin/policy-rc.d", "#!/bin/sh\nexit 0\n")
        os.chmod(machine.path("usr/sbin/policy-rc.d"), 0o755)
        for package in packages_get(type(self)):
            shutil.copy(package, machine.path(os.path.basename(package).split("_")[0] + ".deb"))
        server = self.enterContext(watchdog.listen(machine.path("stand-in")))
        self.device = watchdog.StandIn(server)
        threading.Thread(target=self.device.serve, daemon=True).start()
        if not machine.boot():
            self.skipTest(machine.excuse())

    def arm(self):
        run, wait = self.machine.run, self.machine.wait
        run("ip address add 192.0.2.1/32 dev lo && ip address add 192.0.2.9/32 dev lo")
        run("dpkg -i /muster-witness.deb && systemctl is-active muster-witness")
        run(f"{INSTALL} && corosync-keygen && systemctl start musterd")
        wait("muster status --format json | grep -q '\"quorate\": *true'", "a cluster of one")
        run("umask 022; muster fence witness-key >/etc/muster/witness/test.key")
        run("! runuser -u nobody cat /etc/muster/witness/test.key")
        run("muster configure property stonith-enabled=false")
        run("muster configure primitive any ocf:heartbeat:anything params binfile=/bin/sleep"
            " cmdline_options=54322 op monitor interval=600s")
        run("muster --force configure property stonith-enabled=true startup-fencing=false"
            " self-fencing=true self-fencing-outage=30s self-fencing-witness=192.0.2.9:5416")
        self.machine.write("etc/corosync/corosync.conf", COROSYNC.replace(
            "nodeid: 1\n", "nodeid: 1\n        quorum_votes: 2\n").replace(
            "nodelist {\n", "nodelist {\n" + ABSENT_NODES).replace(
            "quorum {\n", "quorum {\n    auto_tie_breaker: 1\n    wait_for_all: 0\n"))
        run("systemctl restart corosync")
        wait(f"{HOLDING} && {SERVICE}", "armed with a service")

    def assert_fed(self, what):
        due = self.device.due
        self.assertIsNotNone(due, what)
        Lab.wait(lambda: self.device.cause or self.device.due != due, f"a keepalive after {what}")
        self.machine.wait(f"{HOLDING} && muster wait --timeout 1", what)
        self.assertIsNone(self.device.cause, what)

    def main_pid(self, unit):
        return self.machine.run(f"systemctl show -p MainPID --value {unit}")

    def test_nothing_that_an_administrator_does_resets_the_node(self):
        self.boot()
        self.arm()
        run, wait = self.machine.run, self.machine.wait
        service, daemon, connection = run(SERVICE), self.main_pid("musterd"), self.device.client
        for command in ("systemctl restart muster-guard", "systemctl kill -s KILL muster-guard",
                        "systemctl reload muster-guard", "dpkg -i /muster-witness.deb"):
            run(command)
            self.assert_fed(command)
        self.assertEqual(self.main_pid("musterd"), daemon)
        guard = self.main_pid("muster-guard")
        for command in ("systemctl restart musterd", INSTALL):
            run(command)
            self.assert_fed(command)
        wait(f"test $(readlink /proc/{guard}/exe | wc -w) = 1", "the new program runs")
        self.assertEqual(run(SERVICE), service)
        self.assertIs(self.device.client, connection, "systemd has kept the watchdog open")

        run("systemctl restart corosync")
        wait(f"{HOLDING} && {SERVICE}", "the service is back")
        self.assertEqual(self.main_pid("muster-guard"), guard)

        for command in ("systemctl stop muster-guard", "dpkg --purge muster"):
            run("systemctl start musterd")
            wait(f"{HOLDING} && {SERVICE}", "the service is back")
            run(command)
            self.assertEqual(run(f"{SERVICE}; pgrep 'musterd|muster-guard'", check=False), "")
            self.assertEqual((self.device.due, self.device.cause), (None, None), command)
        run("systemctl is-active muster-witness && dpkg --purge muster-witness")
        self.assertEqual(run("pgrep muster; ls -d /etc/muster /var/lib/muster*", check=False), "")


if __name__ == "__main__":
    run_tests()
