#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster update with reboots, on three booted machines that run the recipes for PostgreSQL and
nginx, while clients outside write and read. cts/bench/update measures the same cluster."""

import itertools
import json
import os
import shutil
import subprocess
import sys
import time
import unittest

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
import booted  # noqa: E402
import booted_site  # noqa: E402
import guide  # noqa: E402
from lab import SKIPPED, run_tests  # noqa: E402

DATABASE, SITE = "192.0.2.11", "192.0.2.10"
COMMAND = "--reboot -- sh -c 'patch-node && echo ran >>/root/updates'"
TIMELINE = "select substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)"
UPDATE_S = 900
NGINX, PGSQL = f"{guide.DOC}/recipes/nginx.md", f"{HERE}/pgsql.md"


def recipe(path):
    with open(path, encoding="utf-8") as page:
        return [step for step in guide.steps(page.read())
                if step.command and not step.command.startswith("apt install")]


class Site(booted_site.Site):
    @classmethod
    def setUpClass(cls):
        cls.packages = []
        cls.template = booted.Machine()
        cls.addClassCleanup(cls.template.end)
        cls.bare_make(cls.template)
        if not booted.install_into(cls.template):
            raise unittest.SkipTest("musterd is not built")
        cls.template.write(booted.CONF[1:], booted.EXAMPLE)

    def setUp(self):
        super().setUp()
        self.event_setup("cluster")
        for path in NGINX, PGSQL:
            for step in itertools.takewhile(lambda one: one.host != "client", recipe(path)):
                self.step_run(step)
        self.sql("create table written (number int primary key)")
        self.client_start("sql_writer.py", "db", DATABASE)
        self.client_start("http_poll.py", "nginx", "20", f"site={SITE}:80/")

    def client_start(self, program, service, *arguments):
        open(f"{self.shared}/{service}", "wb").close()
        process = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "--", "nsenter", "-t", str(self.network.process.pid),
             "-n", sys.executable, f"{HERE}/{program}", f"{self.shared}/{service}", *arguments])
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

    def lines(self, service):
        with open(f"{self.shared}/{service}", encoding="ascii") as file:
            return [line.split() for line in file if line.endswith("\n")]

    def successes(self):
        """For each service, the times at which its client was served."""
        return {"db": [float(line[1]) for line in self.lines("db")],
                "nginx": [float(line[2]) for line in self.lines("nginx") if line[3] != "-"]}

    def clients_wait(self):
        since = time.monotonic()
        while not all(times and times[-1] > since for times in self.successes().values()):
            self.assertLess(time.monotonic(), since + self.wait_s, "a client is not served")
            time.sleep(0.1)

    def sql(self, statement):
        return self.machines["node1"].run(
            f'PGPASSWORD=secret psql -XAtq -h {DATABASE} -U app -c "{statement}"')

    def ask(self, words):
        """The answer of the first machine that has one."""
        for machine in self.machines.values():
            if machine.process.poll() is None:
                try:
                    text = machine.run(f"timeout 5 muster --format json {words}", check=False, timeout=15)
                except subprocess.TimeoutExpired:
                    continue  # A shutdown sends SIGSTOP, and nsenter stops with its child for good.
                if text and "nodes" in json.loads(text):
                    return json.loads(text)
        return {}

    def forecast(self):
        return json.loads(self.machines["node1"].wait(
            f"muster --format json cluster update --dry-run {COMMAND}", "the dry run succeeds"))

    def update(self, on_progress=lambda run: None):
        """Runs an update and checks its result. Returns the number of promotions."""
        self.clients_wait()
        timeline = int(self.sql(TIMELINE), 16)
        self.machines["node1"].run(f"muster cluster update --detach {COMMAND}")
        end = time.monotonic() + UPDATE_S
        rebooted = []
        run = {}
        while run.get("state") != "done":
            time.sleep(0.3)
            for name, machine in self.machines.items():
                if machine.wants_reboot():
                    rebooted.append(name)
                    self.event_boot(name)
            run = self.ask("cluster update --status") or run
            if run.get("state") == "failed" or time.monotonic() > end:
                outputs = "".join(f"muster job output {one['job']};"
                                  for one in run.get("nodes", []) if one["failed"])
                self.fail(self.execute("node2", f"muster cluster update --status; {outputs}"
                                                " muster status")[1])
            on_progress(run)
        self.assertEqual(sorted(rebooted), self.nodes)
        for machine in self.machines.values():
            self.assertEqual(machine.run("cat /root/updates && rm /root/updates"), "ran")
        self.clients_wait()
        acknowledged = {line[0] for line in self.lines("db")}
        self.assertEqual(acknowledged - set(self.sql("select number from written").split()), set())
        return int(self.sql(TIMELINE), 16) - timeline


class Update(Site):
    def test_one_switchover_and_no_lost_write(self):
        forecast = self.forecast()
        self.assertEqual({one["resource"]: one["moves"] for one in forecast["services"]},
                         {"db": 1, "db-ip": 1, "ip": 2, "nginx": 2})
        self.assertEqual(self.update(), 1)
        servers = (line[3] for line in self.lines("nginx") if line[3] != "-")
        home, _, last = (name for name, _ in itertools.groupby(servers))
        self.assertEqual(last, home)
        nodes = sorted(self.ask("cluster update --status")["nodes"], key=lambda one: one["batch"])
        self.assertEqual([[one["name"]] for one in nodes],
                         [step["nodes"] for step in forecast["steps"]])


if __name__ == "__main__":
    if not all(map(shutil.which, ("ipmi_sim", "systemd-nspawn", "pg_basebackup", "nginx"))):
        print("ipmi_sim, systemd-nspawn, PostgreSQL or nginx is not installed")
        sys.exit(SKIPPED)
    run_tests()
