#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A real systemd, booted in a container over a copy of this machine: units as
resources, and musterd as a service of its own unit file."""

import concurrent.futures
import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from booted import BUILD, WAIT_S, Machine, boot_cluster, install_into  # noqa: E402
from lab import SKIPPED, run_tests  # noqa: E402

KINDS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../lib/base/log_kind.def")


class Systemd(unittest.TestCase):
    """All tests share one container."""

    @classmethod
    def setUpClass(cls):
        cls.excuse = None
        cls.machine = Machine()
        cls.addClassCleanup(cls.machine.end)
        try:
            cls.machine.make()
        except (OSError, subprocess.SubprocessError) as error:
            cls.excuse = f"no overlay here: {error}"
            return
        runner = f"{BUILD}/cts/lab/exec_run"
        if os.access(runner, os.X_OK):
            shutil.copy(runner, cls.machine.path("usr/bin/exec_run"))
        cls.has_daemon = install_into(cls.machine)
        if not cls.machine.boot():
            cls.excuse = cls.machine.excuse()

    def setUp(self):
        if self.excuse:
            self.skipTest(self.excuse)

    def units(self, *steps):
        """What came of the steps, as {"unit op": (end, rc, text)}."""
        if not os.path.exists(self.machine.path("usr/bin/exec_run")):
            self.skipTest("exec_run is not built")
        text = self.machine.run("exec_run /run/exec-run " + " ".join(steps),
                                timeout=300)
        results = {}
        for line in text.splitlines():
            found = re.match(r"(\S+) (\S+) end (\d) rc (\d+) ms \d+ ?(.*)",
                             line)
            if found:
                unit, op_name, end, rc, reason = found.groups()
                results[f"{unit} {op_name}"] = (int(end), int(rc), reason)
        return results

    def test_unit_starts_and_stops(self):
        """start, monitor and stop mean what agents mean by them."""
        results = self.units("test-good:start", "test-slow:start")
        self.assertEqual(results["test-good start"][:2], (0, 0))
        self.assertEqual(results["test-slow start"][:2], (0, 0))
        results = self.units("test-good:monitor", "test-slow:monitor")
        self.assertEqual(results["test-good monitor"][:2], (0, 0))
        self.assertEqual(results["test-slow monitor"][:2], (0, 0))
        results = self.units("test-good:stop", "test-good:monitor",
                             "test-slow:stop", "test-slow:monitor")
        self.assertEqual(results["test-good stop"][:2], (0, 0))
        self.assertEqual(results["test-good monitor"][:2], (0, 7))
        self.assertEqual(results["test-slow monitor"][:2], (0, 7))

    def test_broken_and_missing_units_say_so(self):
        """A sentence with the next step, not a number."""
        results = self.units("test-fails:start", "test-lost:start",
                             "test-absent:monitor", "test-absent:stop")
        self.assertEqual(results["test-fails start"][:2], (0, 1))
        self.assertIn("journalctl -u test-fails.service",
                      results["test-fails start"][2])
        self.assertEqual(results["test-lost start"][:2], (0, 1))
        self.assertEqual(results["test-absent monitor"],
                         (2, 5, "there is no unit test-absent.service"))
        self.assertEqual(results["test-absent stop"][:2], (0, 0))

    def test_cluster_restarts_units_itself_and_at_once(self):
        """Restart=always would hide the failure: the drop-in takes it away."""
        self.machine.run("cd /etc/systemd/system && mkdir -p test-good.service.d && printf "
                         "'[Service]\\nRestart=always\\n' >test-good.service.d/override.conf")
        self.units("test-good:start")
        self.assertEqual(self.machine.run("systemctl show -P Restart test-good"), "no")
        steps = "test-good:monitor test-good:wait test-good:monitor"
        process = subprocess.Popen(
            ["nsenter", "-t", str(self.machine.init), "-a", "exec_run",
             "/run/exec-run", *steps.split()], stdout=subprocess.PIPE,
            text=True)
        try:
            for line in process.stdout:
                if line.startswith("test-good waiting"):
                    self.machine.run("systemctl kill -s KILL test-good")
                if line.startswith("test-good changed"):
                    break
            rest = process.stdout.read()
            self.assertEqual(process.wait(timeout=WAIT_S), 0)
        finally:
            process.kill()
            process.wait(timeout=WAIT_S)
            process.stdout.close()
        self.assertIn("test-good monitor end 0 rc 7", rest)

    @contextlib.contextmanager
    def holding(self, verb):
        """Blocks the start or the stop of test-gated; yields a pool for concurrent steps."""
        self.machine.run(f"touch /run/hold-{verb}")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            try:
                yield pool
            finally:
                self.machine.run(f"rm /run/hold-{verb}")

    def test_a_canceled_job_is_repeated(self):
        self.units("test-gated:stop")
        for verb, other, state in (("start", "stop", "active"), ("stop", "restart", "inactive")):
            with self.holding(verb) as pool:
                results = pool.submit(self.units, f"test-gated:{verb}")
                self.machine.wait(f"systemctl list-jobs test-gated.service | grep -w {verb}", verb)
                self.machine.run(f"systemctl --no-block {other} test-gated")
            self.assertEqual(results.result()[f"test-gated {verb}"], (0, 0, ""))
            self.assertEqual(self.machine.run("systemctl show -P ActiveState test-gated"), state)

    def test_a_restart_that_waits_for_another_unit_is_no_failure(self):
        self.units("test-gated:start", "test-after:start")
        with self.holding("start") as pool:
            self.machine.run("systemctl --no-block restart test-gated test-after")
            self.machine.wait("systemctl is-active test-after | grep -x inactive", "it waits")
            results = pool.submit(self.units, "test-after:monitor")
            concurrent.futures.wait([results], timeout=1)
        self.assertEqual(results.result()["test-after monitor"], (0, 0, ""))

    def test_a_default_timeout_follows_the_unit(self):
        self.units("test-gated:start")
        with self.holding("stop") as pool:
            results = pool.submit(self.units, "test-gated:open-stop")
            concurrent.futures.wait([results], timeout=5)
        self.assertEqual(results.result()["test-gated stop"], (0, 0, ""))

    def test_a_default_timeout_lasts_while_systemd_runs_the_stop(self):
        """By TimeoutStopSec alone, each stop would get at most 16 s."""
        units = {
            "unlimited": "TimeoutStopSec=infinity\nExecStop=/bin/sleep 17\n",
            "extends": "TimeoutStopSec=3\nNotifyAccess=all\nExecStop=/bin/sh -c "
                       "'systemd-notify EXTEND_TIMEOUT_USEC=60000000; sleep 17'\n",
            "stepwise": "TimeoutStopSec=3\n" + "ExecStop=/bin/sleep 1\nExecStopPost=/bin/sleep 1\n" * 9}
        for name, text in units.items():
            self.machine.write(f"etc/systemd/system/{name}.service",
                               f"[Service]\nExecStart=/bin/sleep 100000\n{text}")
        self.machine.run(f"systemctl daemon-reload && systemctl start {' '.join(units)}")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for name, results in zip(units, pool.map(self.units, (f"{one}:open-stop" for one in units))):
                self.assertEqual(results, {f"{name} stop": (0, 0, "")})

    def test_remaining_processes_get_the_timeout_of_the_unit(self):
        self.machine.run("systemd-run -u flushes -p KillMode=none sh -c "
                         "'trap : TERM; sleep 70005; until sleep 4; do :; done; touch /run/flushed'")
        self.machine.wait("pgrep -fx 'sleep 70005'", "it runs")
        self.assertEqual(self.units("flushes:open-stop")["flushes stop"], (0, 0, ""))
        self.machine.run("test -e /run/flushed")

    def test_a_probe_does_not_wait_for_the_start_job_of_another_client(self):
        self.units("test-after:stop", "test-gated:stop")
        with self.holding("start"):
            self.machine.run("systemctl --no-block start test-gated test-after")
            self.assertEqual(self.units("test-after:monitor")["test-after monitor"], (0, 7, ""))

    def test_a_unit_that_was_masked_or_deleted_while_running_stops(self):
        path = "/etc/systemd/system/test-gone.service"
        for change in (f"rm {path}", f"ln -sf /dev/null {path}"):
            self.machine.run(f"printf '[Service]\\nExecStart=/bin/sleep 100000\\n' >{path} && "
                             f"systemctl start test-gone && {change} && systemctl daemon-reload")
            self.assertEqual(self.units("test-gone:stop")["test-gone stop"], (0, 0, ""))
            self.assertEqual(self.machine.run("systemctl show -P MainPID test-gone"), "0")

    def test_podman_scopes_outlast_the_daemons(self):
        if not self.has_daemon:
            self.skipTest("musterd is not built")
        for scope in ("libpod-1f.scope", "libpod-conmon-1f.scope"):
            before = self.machine.run(f"systemd-run -q --wait --pipe systemd-run -q --scope "
                                      f"--unit {scope} systemctl show -P Before {scope}")
            self.assertLessEqual({"musterd.service", "muster-remoted.service"}, set(before.split()))

    def check_drop_in(self):
        """All users can read it, and it exempts the unit from needrestart."""
        run = self.machine.run
        self.assertEqual(run("cd /run/systemd/system/test-good.service.d; stat -c %a . *").split(),
                         ["755", "644"])
        rules = run("perl -le 'do $_ for </etc/needrestart/conf.d/muster*.conf>; "
                    "$rules = $nrconf{override_rc}; for $unit (@ARGV) { print $unit if "
                    "grep { $unit =~ /$_/ && !$rules->{$_} } keys %$rules }' "
                    "$(ls /lib/systemd/system) test-good.service test-lingers.service")
        self.assertEqual(set(rules.replace(".service", "").split())
                         - {"corosync-qdevice", "dlm", "lvmlockd"},
                         {"corosync", "musterd", "muster-guard", "muster-remoted",
                          "muster-witness", "test-good"})

    def check_unit_settings(self):
        """configure, verify and check read the unit's own settings."""
        run = self.machine.run
        short = "of 100 s is below the unit's TimeoutStopSec (3600 s)"
        create = "configure primitive lost systemd:test-lost " \
            "op monitor interval=600s meta target-role=Stopped"
        for command in (f"--dry-run {create}", create, "configure verify", "check"):
            said = run(f"muster {command} 2>&1", check=False)
            self.assertEqual(said.count("TimeoutStopSec ("), 1, said)
            self.assertIn(short, said)
        self.assertIn("/nowhere, is missing", said)
        self.assertEqual(said.count("is missing or not executable"), 1, said)

    def check_message_ids(self):
        """The journal selects messages by ID, and explains them from the catalog."""
        with open(KINDS, encoding="utf-8") as file:
            ids = dict(re.findall(r'^LOG_KIND\((\w+), "(\w+)"\)', file.read(), re.M))
        run = self.machine.run
        run("journalctl --update-catalog && journalctl --sync")
        self.assertLessEqual(set(ids.values()), set(run("journalctl --list-catalog").split()))
        for kind, message, explanation in (
                ("DAEMON_STARTED", r"musterd \S+ starting", "Cluster daemon started"),
                ("QUORUM_ACQUIRED", "quorum acquired", "Quorum acquired"),
                ("NODE_JOINED", 'node "solo" is active', "Node solo joined"),
                ("OPERATION_FAILED", 'monitor of resource "good" on node "solo" failed',
                 "muster resource cleanup good")):
            query = f"journalctl -q -u musterd MESSAGE_ID={ids[kind]}"
            self.assertRegex(run(f"{query} -o cat"), rf"\A({message}.*\n?)+\Z")
            self.assertIn(explanation, run(f"{query} -x"))

    def test_musterd_under_its_unit(self):
        """Services outlive the daemon, are taken over again, and are stopped
        before Corosync when the daemon is stopped."""
        if not self.has_daemon:
            self.skipTest("musterd is not built")
        run, wait = self.machine.run, self.machine.wait
        run("systemctl daemon-reload")
        run("systemctl start musterd", timeout=300)
        self.assertEqual(run("systemctl is-active corosync"), "active")
        wait("muster status --format json | grep -q '\"quorate\": *true'",
             "a cluster of one")
        run("muster configure property stonith-enabled=false")
        run("muster configure primitive good systemd:test-good "
            "op monitor interval=600s")
        run("muster configure primitive any ocf:heartbeat:anything "
            "params binfile=/bin/sleep cmdline_options=54321 "
            "op monitor interval=600s")
        wait("muster wait --timeout 1 && systemctl is-active test-good && "
             "pgrep -fx '/bin/sleep 54321'", "both run")
        first = run("systemctl show -p MainPID --value test-good")

        self.check_unit_settings()
        self.check_drop_in()

        # Long before the next monitor is due:
        run("systemctl kill -s KILL test-good")
        wait("systemctl is-active test-good && test "
             f"$(systemctl show -p MainPID --value test-good) != {first}",
             "the crashed unit runs again")

        # What the operator finds by the name of the resource.
        wait("journalctl -q -u musterd MUSTER_RESOURCE=good | grep good",
             "the journal has it")
        self.check_message_ids()

        main = run("systemctl show -p MainPID --value test-good")
        other = run("pgrep -fx '/bin/sleep 54321'")
        job = self.start_job_in_scope()
        daemon = run("systemctl show -p MainPID --value musterd")
        run(f"kill -KILL {daemon}")
        wait("systemctl is-active musterd && test "
             f"$(systemctl show -p MainPID --value musterd) != {daemon} && "
             "muster wait --timeout 1", "musterd is back")
        self.assertEqual(run("systemctl show -p MainPID --value test-good"),
                         main)
        self.assertEqual(run("pgrep -fx '/bin/sleep 54321'"), other)

        # As an upgrade of the package does it.
        run("systemctl restart musterd", timeout=300)
        wait("muster wait --timeout 1", "musterd has started again")
        self.assertEqual(run("systemctl show -p MainPID --value test-good"),
                         main)
        self.assertEqual(run("pgrep -fx '/bin/sleep 54321'"), other)
        self.check_job_has_survived(job)

        run("systemctl stop corosync", timeout=300)
        self.assertEqual(run("systemctl is-active test-good", check=False),
                         "inactive")
        self.assertEqual(run("pgrep -fx '/bin/sleep 54321'", check=False), "")
        self.assertEqual(run("systemctl is-failed musterd", check=False),
                         "inactive")

    def start_job_in_scope(self):
        run, wait = self.machine.run, self.machine.wait
        job = run("muster job submit -- sh -c 'cat /proc/self/cgroup >>/run/job.cgroup; "
                  "until [ -e /run/job.go ]; do sleep 0.1; done; exit 7'")
        scope = wait(f"grep -om1 'musterjobs.slice/muster-job-{job}-.*scope' /run/job.cgroup",
                     "the job runs in a scope").split("/")[1]
        self.assertEqual(run(f"systemctl is-active {scope}"), "active")
        self.assertEqual(run("systemctl show -p CPUWeight --value musterjobs.slice"), "10")
        self.assertEqual(run(f"systemctl show -p CPUWeight --value {scope}"), "100")
        self.assertNotEqual(run("systemctl show -p TasksMax --value musterjobs.slice"), "infinity")
        return job

    def check_job_has_survived(self, job):
        run, wait = self.machine.run, self.machine.wait
        run("touch /run/job.go")
        self.assertEqual(run(f"muster job wait {job} >/dev/null 2>&1; echo $?"), "7")
        self.assertEqual(run("sort /run/job.cgroup | uniq -d"), "", "it has started once")
        wait("! systemctl list-units --all 'muster-job-*' | grep scope", "the scope is gone")

    def test_the_guard_restarts_while_musterd_and_corosync_stop(self):
        if not self.has_daemon:
            self.skipTest("musterd is not built")
        run, wait = self.machine.run, self.machine.wait
        pid = "systemctl show -p MainPID --value muster-guard"
        self.addCleanup(run, "rm -rf /run/hold-stop /run/systemd/system/musterd.service.d;"
                        " systemctl daemon-reload")
        run("mkdir -p /run/systemd/system/musterd.service.d && { echo '[Service]';"
            " grep ExecStop /etc/systemd/system/test-gated.service; }"
            " >/run/systemd/system/musterd.service.d/hold.conf && systemctl daemon-reload")
        run("systemctl start musterd && touch /run/hold-stop", timeout=300)
        first = run(pid)
        run("systemctl stop --no-block corosync && systemctl kill -s KILL muster-guard")
        wait(f"test $({pid}) != {first} && muster-guard --status", "the guard is back")
        self.assertEqual(run("systemctl is-active musterd", check=False), "deactivating")
        run("rm /run/hold-stop && systemctl stop corosync && systemctl start musterd", timeout=300)
        run("systemctl stop muster-guard && ! systemctl is-active musterd muster-guard.target")

    def test_shutdown_of_the_machine_stops_services_first(self):
        """The cluster stops what it runs while Corosync and the network are
        there, and systemd stops none of it before."""
        if not self.has_daemon:
            self.skipTest("musterd is not built")
        machine = Machine()
        self.addCleanup(machine.end)
        machine.make()
        install_into(machine)
        note = "/bin/sh -c 'echo %s >>/var/log/order'"
        machine.write("etc/systemd/system/test-net.service",
                      "[Unit]\nBefore=network.target network-online.target\n"
                      "Wants=network.target\n[Service]\nType=oneshot\n"
                      "RemainAfterExit=yes\nExecStart=/bin/true\nExecStop="
                      + note % "network" + "\n")
        machine.write("etc/systemd/system/test-good.service",
                      "[Service]\nExecStart=/bin/sleep 100000\nExecStopPost="
                      + note % "unit" + "\n")
        machine.write("etc/systemd/system/corosync-qdevice.service",
                      "[Unit]\nAfter=corosync.service\n[Service]\nExecStart=/bin/sleep 100000\n")
        for unit in ("corosync", "corosync-qdevice", "musterd", "muster-guard"):
            machine.write(f"etc/systemd/system/{unit}.service.d/note.conf",
                          "[Service]\nExecStopPost=" + note % unit + "\n")
        # The network must also wait for a guard that is killed during its own stop.
        machine.write("etc/systemd/system/muster-guard.service.d/kill.conf",
                      "[Service]\nExecStop=-/bin/sh -c 'rm /run/kill && kill -KILL $$MAINPID'\n")
        machine.write("etc/systemd/system/test-gated.service.d/order.conf",
                      "[Unit]\nAfter=musterd.service\n")
        if not machine.boot():
            self.skipTest(machine.excuse())
        machine.run("systemctl start test-gated test-net corosync-qdevice musterd", timeout=300)
        machine.wait("muster status --format json | "
                     "grep -q '\"quorate\": *true'", "a cluster of one")
        machine.run("muster configure property stonith-enabled=false")
        machine.run("muster configure primitive good systemd:test-good "
                    "op monitor interval=600s")
        machine.wait("muster wait --timeout 1 && "
                     "systemctl is-active test-good", "it runs")
        # The node waits for this job, which leaves no line if systemd kills it first.
        machine.run("muster job submit -- sh -c 'touch /run/job.began; "
                    "until grep -q unit /var/log/order; do sleep 0.1; done; "
                    "echo job >>/var/log/order'")
        machine.wait("test -e /run/job.began", "the job runs")
        machine.run("touch /run/hold-stop && systemctl poweroff --no-block")
        machine.wait("systemctl is-active test-gated | grep deactivating", "the shutdown has begun")
        pid = "systemctl show -p MainPID --value muster-guard"
        first = machine.run(pid)
        machine.run("systemctl kill -s KILL muster-guard")
        machine.wait(f"test $({pid}) != {first} && systemctl is-active muster-guard",
                     "the guard is restarted during the shutdown")
        machine.run("touch /run/kill && rm /var/log/order /run/hold-stop")
        self.assertIsNotNone(machine.process.wait(timeout=300))
        with open(machine.path("var/log/order"), encoding="ascii") as file:
            self.assertRegex(" ".join(file.read().split()), "^unit job musterd corosync-qdevice "
                             "corosync (muster-guard ){2,}network$")


class ExclusiveUnits(unittest.TestCase):
    """A pair with a group as "muster protect" writes it. The tests run in order."""

    UNITS = {
        "app.socket": "[Socket]\nListenStream=7000\n",
        "admin.socket": "[Socket]\nListenStream=7001\nService=app.service\n",
        # It never accepts, so one client keeps activating it. Its worker ignores SIGTERM.
        "app.service": "[Unit]\nAfter=multi-user.target\n[Service]\nKillMode=process\n"
                       "ExecStartPre=/bin/sh -c 'echo start >>/run/starts'\n"
                       "TimeoutStopSec=1\nExecStart=/bin/sh -c "
                       "'env --ignore-signal=TERM sleep 70001 & exec sleep 70002'\n"
                       "[Install]\nWantedBy=test.target\n",
        "legacy.service": "[Service]\nType=forking\nRemainAfterExit=yes\nGuessMainPID=no\n"
                          "KillMode=none\nExecStart=/bin/sh -c 'sleep 70003 &'\n",
        "rules.service": "[Unit]\nAfter=musterd.service\n"
                         "[Service]\nType=forking\nRemainAfterExit=yes\nExecStart=/bin/true\n",
        "job.timer": "[Timer]\nOnActiveSec=1ms\nAccuracySec=1ms\n",
        "job.service": "[Unit]\nRefuseManualStop=yes\n"
                       "[Service]\nType=oneshot\nExecStart=/bin/sleep 70004\n",
    }
    PROCESSES = "pgrep -fx 'sleep 7000.|/bin/sleep 70004' || true"
    RESTART = "systemctl restart rules && systemctl show -P ActiveState rules"

    @classmethod
    def setUpClass(cls):
        files = {f"etc/systemd/system/{name}": text for name, text in cls.UNITS.items()}
        members = {"socket": "app.socket", "admin": "admin.socket", "app-service": "app",
                   "rules": "rules", "job": "job.timer", "legacy": "legacy"}
        files["root/app.crm"] = "".join(
            f"primitive {name} systemd:{unit} op monitor interval=2s\n"
            for name, unit in members.items()
        ) + f"group app {' '.join(members)} meta failure-backoff=10s\nlocation home app inf: node1\n"
        _, (cls.one, cls.two) = boot_cluster(2, cls.addClassCleanup, files)
        cls.one.run("muster configure property fencing-enabled=false && "
                    "muster configure load update /root/app.crm")

    def settle(self, machine):
        """Returns the processes of the group."""
        machine.wait(f"muster wait --timeout 5 && test $( ({self.PROCESSES}) | wc -l) = 4",
                     "the group runs")
        return machine.run(self.PROCESSES)

    def test_1_a_standby_skips_starts_except_in_maintenance(self):
        before = self.settle(self.one)
        self.two.wait("systemctl cat rules | grep ^Condition", "systemd has reloaded")
        self.two.run("systemctl restart app app.socket job.timer legacy")
        self.assertEqual(self.two.run("systemctl show -P ConditionResult app"), "no")
        self.assertEqual(self.two.run(self.PROCESSES), "")
        self.two.run("muster --wait resource maintenance app on")
        self.assertEqual(self.two.run(self.RESTART), "active")
        self.two.run("muster --wait resource maintenance app off")
        self.two.wait("! systemctl is-active rules", "the second instance is stopped")
        self.assertEqual(self.settle(self.one), before)

    def test_2_a_node_that_is_excluded_from_probes_is_no_standby(self):
        self.settle(self.one)
        listed = "test -e /etc/muster/units/rules.service"
        for ban in "-inf: node2", "rule -inf: #uname ne node1":
            self.two.write("root/ban.crm", f"location away app resource-discovery=never {ban}\n")
            self.two.run("muster --wait configure load update /root/ban.crm")
            self.two.wait(f"! {listed}", "the unit is released")
            self.two.run("muster --wait configure delete away")
            self.two.wait(listed, "the node is a standby again")

    def test_2_a_joining_node_stops_its_own_instance(self):
        before = self.settle(self.one)
        self.two.run("systemctl stop musterd")
        self.assertEqual(self.two.run(self.RESTART), "inactive")
        self.two.run("systemctl mask musterd && systemctl start app && systemctl is-active app && "
                     "systemctl unmask musterd")
        self.two.run("systemctl disable musterd && rm -r /etc/muster/units && "
                     "systemctl start app legacy job.timer && systemctl is-active app && "
                     "systemctl enable --now musterd")
        self.two.wait(f'test -z "$({self.PROCESSES})"', "the second instance is stopped")
        self.assertEqual(self.settle(self.one), before)

    def test_3_a_client_does_not_activate_a_stopped_service(self):
        self.settle(self.one)
        self.one.run("bash -c ': </dev/tcp/127.0.0.1/7000' && : >/run/starts && "
                     "muster --wait resource restart app-service")
        self.settle(self.one)
        self.addCleanup(self.one.run, "muster --wait node online node1")
        self.one.run("muster --wait node standby node1")
        self.settle(self.two)
        self.assertEqual(self.one.run(f"cat /run/starts; {self.PROCESSES}"), "start")
        self.assertNotIn(" app.service", self.one.run("systemctl list-jobs"))

    def test_3_a_stop_without_the_socket_gets_a_warning(self):
        stop = "muster resource stop --dry-run 2>&1"
        self.assertIn('stop group "app"', self.one.run(f"{stop} app-service"))
        self.assertNotIn("stop group", self.one.run(f"{stop} app; {stop} socket"))

    def test_3_an_idle_service_and_a_move_without_dbus_cause_no_failure(self):
        self.settle(self.one)
        self.one.run("kill $(systemctl show -P MainPID app)")
        self.one.wait("systemctl is-active app | grep -x inactive", "the service is idle")
        self.one.run("bash -c ': </dev/tcp/127.0.0.1/7000' && systemctl daemon-reexec && "
                     "systemctl stop --job-mode=ignore-dependencies dbus.socket dbus.service && "
                     "muster --wait node standby node1")
        self.settle(self.two)
        self.assertEqual(self.one.run(self.PROCESSES), "")
        self.one.run("muster --wait node online node1")
        self.settle(self.one)
        self.one.run("systemctl start dbus")
        self.assertEqual(self.one.run("journalctl -q -u musterd | grep 'of resource.*failed'",
                                      check=False), "")

    def test_3_dpkg_may_keep_a_unit_stopped(self):
        self.settle(self.one)
        self.one.write("root/upgrade.py", "import fcntl, os\n"
                       "lock = open('/var/lib/dpkg/lock-frontend', 'w')\nfcntl.lockf(lock, fcntl.LOCK_EX)\n"
                       "os.system('systemctl stop rules; sleep 8; systemctl is-active rules;"
                       " systemctl start rules')")
        self.assertEqual(self.one.run("python3 /root/upgrade.py"), "inactive")
        self.settle(self.one)
        self.assertNotIn("monitor found", self.one.run("muster status", check=False))

    def test_4_a_dead_daemon_of_an_active_unit_is_recovered(self):
        self.settle(self.one)
        pid = self.one.run("pgrep -fx 'sleep 70003'")
        self.one.run(f"kill -KILL {pid}")
        self.one.wait(f"pgrep -fx 'sleep 70003' | grep -vx {pid}", "the daemon runs again")

    def test_5_a_shutdown_has_no_cycle_and_a_boot_starts_nothing(self):
        self.settle(self.one)
        self.one.run("mkdir -p /var/log/journal && journalctl --flush && "
                     "systemctl enable app muster-web && systemctl start multi-user.target && "
                     "systemctl poweroff --no-block")
        self.one.process.wait(timeout=WAIT_S)
        self.settle(self.two)
        self.assertTrue(self.one.boot())
        self.assertNotIn("ordering cycle", self.one.run("journalctl -q -o cat _PID=1"))
        self.assertEqual(self.one.run(f"systemctl start app; {self.PROCESSES}"), "")

    def test_6_a_deleted_resource_is_released(self):
        self.two.run("muster --wait resource stop app && muster --wait configure delete rules")
        self.assertEqual(self.two.run(self.RESTART), "active")
        self.assertNotIn("rules", self.two.run("ls /etc/muster/units"))

    def test_7_destroy_returns_the_units_to_systemd(self):
        self.two.run("muster --wait resource start app && muster --wait resource maintenance app on")
        for machine in self.one, self.two:
            machine.run("muster cluster destroy --yes --force")
            machine.run("test ! -e /etc/muster/units && test ! -e /run/muster/units")
            self.assertNotIn("muster", machine.run("systemctl show -P DropInPaths app legacy"))
            machine.run("systemctl restart legacy && systemctl is-active legacy")


class UnitWithSlowStop(unittest.TestCase):
    """The stop begins in setUpModule(), so that it overlaps the other tests."""

    machine = None

    @classmethod
    def begin(cls):
        machine = Machine()
        unittest.addModuleCleanup(machine.end)
        try:
            machine.make()
        except (OSError, subprocess.SubprocessError):
            return
        if not install_into(machine) or not machine.boot():
            return
        machine.run("systemctl start musterd", timeout=300)
        machine.wait("muster status --format json | grep -q '\"quorate\": *true'",
                     "a cluster of one")
        # Without the file the device reports "off", and its periodic check would warn.
        machine.run("printf on >/run/power && muster configure primitive power stonith:fence_dummy "
                    "params pcmk_host_list=solo status_file=/run/power")
        machine.run("muster configure primitive lingers systemd:test-lingers "
                    "op monitor interval=600s")
        machine.wait("muster wait --timeout 1 && systemctl is-active test-lingers", "it runs")
        machine.run("muster resource stop lingers")
        cls.machine = machine

    def test_a_unit_that_stops_slowly_is_not_fenced(self):
        """No stop timeout is configured; check warns once a short one is."""
        if not self.machine:
            self.skipTest("systemd does not boot here, or musterd is not built")
        run = self.machine.run
        self.machine.wait("test -e /run/stopped-cleanly", "the unit's stop command ends")
        run(f"muster wait --timeout {WAIT_S}")
        status = json.loads(run("muster status --format json", check=False))
        self.assertTrue(status["cluster"]["fencing_enabled"])
        self.assertEqual((status["fencing"], status["problems"]), ([], []))
        self.assertEqual([(one["state"], one["failed"]) for one in status["resources"]
                          if one["id"] == "lingers"], [("stopped", False)])
        self.assertNotIn("TimeoutStopSec", run("muster check", check=False))
        run("muster configure op_defaults timeout=20s")
        self.assertIn("of 20 s is below the unit's TimeoutStopSec (90 s)",
                      run("muster check", check=False))


def setUpModule():
    UnitWithSlowStop.begin()


if __name__ == "__main__":
    if not shutil.which("systemd-nspawn"):
        print("not installed: systemd-nspawn")
        sys.exit(SKIPPED)
    run_tests()
