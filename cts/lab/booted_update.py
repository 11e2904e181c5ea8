# SPDX-License-Identifier: GPL-2.0-or-later
"""Updates three booted machines that run the recipes for PostgreSQL and nginx, while clients
outside write and read."""

import itertools
import json
import subprocess
import sys
import time
import unittest
from typing import Any, Callable

import booted
import booted_site
import guide
from lab import HERE

DATABASE, SITE = "192.0.2.11", "192.0.2.10"
COMMAND = "--reboot -- sh -c 'patch-node && echo ran >>/root/updates'"
TIMELINE = "select substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)"
UPDATE_S = 900
NGINX, PGSQL = f"{guide.DOC}/recipes/nginx.md", f"{HERE}/pgsql.md"


def recipe(path: str) -> list[guide.Step]:
    with open(path, encoding="utf-8") as page:
        return [step for step in guide.steps(page.read())
                if step.command and not step.command.startswith("apt install")]


class Site(booted_site.Site):
    @classmethod
    def setUpClass(cls) -> None:
        cls.packages = []
        cls.template = booted.Machine()
        cls.addClassCleanup(cls.template.end)
        cls.bare_make(cls.template)
        if not booted.install_into(cls.template):
            raise unittest.SkipTest("musterd is not built")
        cls.template.write(booted.CONF[1:], booted.EXAMPLE)

    def setUp(self) -> None:
        super().setUp()
        self.event_setup("cluster")
        for path in NGINX, PGSQL:
            for step in itertools.takewhile(lambda one: one.host != "client", recipe(path)):
                self.step_run(step)
        self.sql("create table written (number int primary key)")
        self.client_start("sql_writer.py", "db", DATABASE)
        self.client_start("http_poll.py", "nginx", "20", f"site={SITE}:80/")

    def client_start(self, program: str, service: str, *arguments: str) -> None:
        open(f"{self.shared}/{service}", "wb").close()
        process = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "--", "nsenter", "-t", str(self.network.process.pid),
             "-n", sys.executable, f"{HERE}/{program}", f"{self.shared}/{service}", *arguments])
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

    def lines(self, service: str) -> list[list[str]]:
        with open(f"{self.shared}/{service}", encoding="ascii") as file:
            return [line.split() for line in file if line.endswith("\n")]

    def successes(self) -> dict[str, list[float]]:
        """For each service, the times at which its client was served."""
        return {"db": [float(line[1]) for line in self.lines("db")],
                "nginx": [float(line[2]) for line in self.lines("nginx") if line[3] != "-"]}

    def clients_wait(self) -> None:
        since = time.monotonic()
        while not all(times and times[-1] > since for times in self.successes().values()):
            self.assertLess(time.monotonic(), since + self.wait_s, "a client is not served")
            time.sleep(0.1)

    def sql(self, statement: str) -> str:
        return self.machines["node1"].run(
            f'PGPASSWORD=secret psql -XAtq -h {DATABASE} -U app -c "{statement}"')

    def ask(self, words: str) -> dict[str, Any]:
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

    def forecast(self) -> dict[str, Any]:
        return json.loads(self.machines["node1"].wait(
            f"muster --format json cluster update --dry-run {COMMAND}", "the dry run succeeds"))

    def update(self, on_progress: Callable[[dict[str, Any]], None] = lambda run: None) -> int:
        """Runs an update and checks its result. Returns the number of promotions."""
        self.clients_wait()
        timeline = int(self.sql(TIMELINE), 16)
        self.machines["node1"].run(f"muster cluster update --detach {COMMAND}")
        end = time.monotonic() + UPDATE_S
        rebooted = []
        run: dict[str, Any] = {}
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
