#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The units and packages of muster-guard and muster-witness, on two machines that boot systemd.

The service runs on the first. The second also has the witness, with its own address and port.
"""

import contextlib
import os
import shutil
import subprocess
import sys
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, f"{HERE}/../../tools/lab"]
from booted import UNITS, Machine, first_cluster, packages_get  # noqa: E402
from lab import Lab, run_tests  # noqa: E402
from muster_lab import watchdog  # noqa: E402

DPKG = "dpkg --force-confold --force-unsafe-io --no-triggers"
SERVICE = "pgrep -fx '/bin/sleep 54322'"
HOLDING = "muster-guard --status | tr '\\n' ' ' | grep -q 'wait: .*holding: yes'"
KILL = "systemctl kill -s KILL --kill-who=main muster-guard"
AWAITS_RESTART = "systemctl show -p SubState muster-guard | grep -q auto-restart"
DELAY_RESTART = ("mkdir /run/systemd/system/muster-guard.service.d && cd /run/systemd/system &&"
                 " printf '[Service]\\nRestartSec=1\\n' >muster-guard.service.d/delay.conf &&"
                 " systemctl daemon-reload")
COROSYNC = first_cluster().replace("127.0.0.1", "192.0.2.1").replace(
    "quorum {\n", "quorum {\n    two_node: 1\n").replace(
    "nodelist {\n", "nodelist {\n    node {\n        name: beta\n        nodeid: 2\n"
    "        ring0_addr: 192.0.2.2\n    }\n")


class Units(unittest.TestCase):
    def boot(self, packages, authkey):
        machine = Machine()
        self.addCleanup(machine.end)
        machine.make()
        machine.write("etc/corosync/corosync.conf", COROSYNC)
        machine.write("etc/corosync/authkey", authkey)
        machine.write("etc/default/sbd", "SBD_WATCHDOG_DEV=/stand-in\n")
        machine.write("etc/default/muster-witness", 'OPTIONS="--port 5416"\n')
        machine.write("etc/systemd/system/test-gated.service.d/order.conf",
                      "[Unit]\nAfter=musterd.service\nPartOf=musterd.service\n")
        machine.write("usr/sbin/policy-rc.d", "#!/bin/sh\nexit 0\n")
        os.chmod(machine.path("usr/sbin/policy-rc.d"), 0o755)
        for package in packages:
            shutil.copy(package, machine.path(os.path.basename(package).split("_")[0] + ".deb"))
        device = watchdog.StandIn(self.enterContext(watchdog.listen(machine.path("stand-in"))))

        def serve():
            with contextlib.suppress(OSError, ValueError):  # The test has closed the socket.
                device.cause = device.serve()

        threading.Thread(target=serve, daemon=True).start()
        if not machine.boot():
            self.skipTest(machine.excuse())
        return machine, device

    def setUp(self):
        packages, authkey = packages_get(type(self)), os.urandom(128).hex()
        self.machine, self.device = self.boot(packages, authkey)
        self.other, self.other_device = self.boot(packages, authkey)
        subprocess.run(["ip", "link", "add", "ring", "netns", str(self.machine.init), "type",
                        "veth", "peer", "name", "ring", "netns", str(self.other.init)], check=True)
        self.other.run(f"{DPKG} -i /muster-witness.deb && systemctl is-active muster-witness")
        self.other.run("ip address add 192.0.2.9/32 dev lo")
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda machine, number: machine.run(
                f"ip address add 192.0.2.{number}/24 dev ring && ip link set ring up && "
                f"{DPKG} -i /muster.deb && systemctl start musterd"),
                (self.machine, self.other), (1, 2)))

    def arm(self):
        run, wait = self.machine.run, self.machine.wait
        self.other.run("umask 022; muster fence witness-key >/etc/muster/witness/test.key &&"
                       " ! runuser -u nobody cat /etc/muster/witness/test.key")
        wait("muster configure property self-fencing=true self-fencing-outage=60s"
             " self-fencing-witness=192.0.2.9:5416", "the cluster has started")
        run("muster configure primitive any ocf:heartbeat:anything params binfile=/bin/sleep"
            " cmdline_options=54322 meta target-role=Stopped")
        run("muster configure location not-on-beta any -inf: beta && muster resource start any")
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
        try:
            self.arm()
            self.administer()
        except AssertionError:
            print(self.machine.run("muster-guard --status; muster status;"
                                   " journalctl -n 60 -u 'muster*'", check=False))
            raise

    def check_kill_during_stop(self, stop, kill):
        run, wait = self.machine.run, self.machine.wait
        connection = self.device.client
        run(f"touch /run/hold-stop && systemctl start test-gated && systemctl --no-block {stop}")
        wait("systemctl list-jobs musterd.service | grep -w stop", "the stop has begun")
        for _ in range(2):
            guard = self.main_pid("muster-guard")
            run(f"systemctl kill {kill} muster-guard")
            Lab.wait(lambda old=guard: self.device.cause or
                     self.main_pid("muster-guard") not in (old, "0"), "a new guard")
            self.assertIsNone(self.device.cause, (stop, kill))
            self.assert_fed(f"{stop}, kill {kill}")
        self.assertIs(self.device.client, connection, "systemd has kept the watchdog open")
        self.finish_stop()

    def check_stop_before_restart(self, units):
        run = self.machine.run
        run(f"touch /run/hold-stop && systemctl start test-gated && {DELAY_RESTART}")
        run(f"{KILL}; until {AWAITS_RESTART}; do :; done; systemctl stop --no-block {units}")
        self.machine.wait("systemctl list-jobs musterd.service | grep -w stop", "musterd stops")
        self.assert_fed(f"stop {units} before the restart")
        run("rm -r /run/systemd/system/muster-guard.service.d && systemctl daemon-reload")
        self.finish_stop()

    def check_exit_during_restart(self):
        run = self.machine.run
        run(DELAY_RESTART)
        run(f"{KILL}; until {AWAITS_RESTART}; do :; done; systemctl stop musterd")
        run("rm -r /run/systemd/system/muster-guard.service.d && systemctl daemon-reload")
        run("systemctl stop --no-block muster-guard")
        self.assert_stopped()

    def finish_stop(self):
        self.machine.run(f"{SERVICE} && rm /run/hold-stop")
        self.assert_stopped()

    def assert_stopped(self):
        run, wait = self.machine.run, self.machine.wait
        wait("systemctl is-active muster-guard | grep -x inactive", "the stop has finished")
        self.assertEqual(run(f"{SERVICE}; pgrep 'musterd|muster-guard'", check=False), "")
        self.assertEqual((self.device.due, self.device.cause), (None, None))
        run("systemctl start musterd")
        wait(f"{HOLDING} && {SERVICE}", "the service is back")

    def check_kills_during_stops(self):
        for kill in ("-s KILL --kill-who=main", "-s KILL", "-s TERM"):
            self.check_kill_during_stop("stop muster-guard", kill)
        # As with "systemctl isolate", the stop job of the guard waits for the others.
        self.check_kill_during_stop("stop musterd muster-guard.target muster-guard", "-s KILL")
        for units in ("muster-guard", "musterd muster-guard.target muster-guard"):
            self.check_stop_before_restart(units)
        self.check_exit_during_restart()

    def administer(self):
        run, wait = self.machine.run, self.machine.wait
        service, daemon, connection = run(SERVICE), self.main_pid("musterd"), self.device.client
        for command in ("systemctl restart muster-guard", "systemctl kill -s KILL muster-guard",
                        "systemctl reload muster-guard"):
            run(command)
            self.assert_fed(command)
        self.assertEqual(self.main_pid("musterd"), daemon)
        guard = self.main_pid("muster-guard")
        for command in ("systemctl restart musterd", f"{DPKG} -i /muster.deb"):
            run(command)
            self.assert_fed(command)
        wait(f"test $(readlink /proc/{guard}/exe | wc -w) = 1", "the new program runs")
        self.assertEqual(run(SERVICE), service)
        self.assertIs(self.device.client, connection, "systemd has kept the watchdog open")

        run("systemctl restart corosync")
        wait(f"{HOLDING} && {SERVICE}", "the service is back")
        self.assertEqual(self.main_pid("muster-guard"), guard)

        self.check_kills_during_stops()
        for command in ("systemctl stop muster-guard", f"{DPKG} --purge muster"):
            run("systemctl start musterd")
            wait(f"{HOLDING} && {SERVICE}", "the service is back")
            run(command)
            self.assertEqual(run(f"{SERVICE}; pgrep 'musterd|muster-guard'", check=False), "")
            self.assertEqual((self.device.due, self.device.cause), (None, None), command)
        self.other.run(f"{DPKG} --purge muster && systemctl is-active muster-witness &&"
                       f" {DPKG} --purge muster-witness")
        self.assertEqual(
            self.other.run("pgrep muster; ls -d /etc/muster /var/lib/muster*", check=False), "")
        self.assertEqual((self.other_device.due, self.other_device.cause), (None, None))


class Jobs(unittest.TestCase):
    """A restart of the guard cancels no job of the administrator. The daemons are stand-ins."""

    def setUp(self):
        self.machine = machine = Machine()
        self.addCleanup(machine.end)
        machine.make()
        for path in Path(HERE, "../../daemon/guard").glob("muster-guard*"):
            machine.write(f"etc/systemd/system/{path.name.removesuffix('.in')}",
                          path.read_text("utf-8").replace("@sbindir@", "/bin/sh "))
        machine.write("muster-guard", "trap '' HUP; while [ -e /run/hold-guard ]; do sleep 0.1;"
                      " done; rm /run/fail-guard && exit 1; systemd-notify --ready; exec sleep 100000")
        machine.write("etc/systemd/system/muster-guard.service.d/notify.conf",
                      "[Service]\nNotifyAccess=all\n")
        machine.write("etc/systemd/system/musterd.service", UNITS["test-gated"] + "[Unit]\nWants="
                      "muster-guard.service muster-guard.target muster-guard-shutdown.service\n")
        if not machine.boot():
            self.skipTest(machine.excuse())
        machine.run("systemctl start musterd && touch /run/hold-stop")

    def kill_during(self, command):
        run, wait = self.machine.run, self.machine.wait
        run(f"touch /run/hold-guard && systemctl --no-block {command}")
        wait("systemctl is-active musterd | grep -x deactivating", "musterd stops")
        run(KILL)
        wait("systemctl show -p SubState muster-guard | grep =start$", "a new guard")

    def test_a_shutdown_continues(self):
        self.kill_during("isolate poweroff.target")
        self.machine.wait("rm -f /run/hold-guard; systemctl is-active muster-guard", "the restart")
        self.machine.run("systemctl list-jobs | grep poweroff.target")
        self.machine.run("rm /run/hold-stop", check=False)
        Lab.wait(lambda: self.machine.process.poll() is not None, "the machine is off")

    def test_a_failed_start_after_a_canceled_restart_is_repeated(self):
        run, wait = self.machine.run, self.machine.wait
        run(f"touch /run/fail-guard && {DELAY_RESTART.replace('Sec=1', 'Sec=5')}")
        run(f"{KILL}; until {AWAITS_RESTART}; do :; done; systemctl stop --no-block muster-guard")
        wait("systemctl is-active musterd | grep -x deactivating", "musterd stops")
        run("! test -e /run/fail-guard && systemctl show -p MainPID muster-guard | grep '=[1-9]'")
        run("rm /run/hold-stop")
        wait("systemctl is-active muster-guard | grep -x inactive", "the stop has finished")

    def test_a_start_prevails_over_the_repeated_stop(self):
        run, wait = self.machine.run, self.machine.wait
        self.kill_during("stop muster-guard")
        run("systemctl start --no-block musterd && rm /run/hold-guard")
        wait("! systemctl list-units | grep 'Repeated stop'", "the repeated stop is refused")
        run("rm /run/hold-stop")
        wait("systemctl is-active musterd && systemctl is-active muster-guard", "both run")


if __name__ == "__main__":
    run_tests()
