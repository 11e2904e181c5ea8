#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Upgrades the Debian packages from release 0.4, as doc/operations/upgrade.md describes, on three
booted machines that serve nginx and PostgreSQL to outside clients.

The packages are built, unless MUSTER_OLD_PACKAGES and MUSTER_PACKAGES name their directories."""

import glob
import os
import shutil
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
LAB = f"{os.path.dirname(os.path.abspath(__file__))}/../lab"
sys.path.insert(0, LAB)
import booted  # noqa: E402
import booted_site  # noqa: E402
from booted_update import DATABASE, SITE, Site  # noqa: E402
from guide import Step  # noqa: E402
from lab import SKIPPED, run_tests  # noqa: E402

OLD_COMMIT = "016654030848a74aa0c70ae2c4ed858876628047"  # Release 0.4.
HEALTHY = "muster wait --timeout 20; muster status"
DAEMON = "systemctl show -p InvocationID musterd"
POSTMASTER = "head -3 /var/lib/postgresql/*/main/postmaster.pid"
SERVICES = f"systemctl show -p InvocationID nginx corosync && {POSTMASTER} && cat /run/address-changes"
CREATE = """su - postgres <<'END'
psql -c "create role app login superuser password 'secret'" -c "create database app owner app"
echo 'host app app 192.0.2.0/24 scram-sha-256' >>"$(psql -Atc 'show hba_file')"
END"""
# On a loaded machine, a slow response is not a failure.
POLL = "import http_poll; http_poll.TIMEOUT_S = 60; http_poll.main()"


class Upgrade(Site):
    wait_s = 300

    @classmethod
    def setUpClass(cls):
        old = os.environ.get("MUSTER_OLD_PACKAGES")
        if not old:
            old = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="muster-old."))
            archive = subprocess.check_output(["git", "-c", "safe.directory=*", "archive", OLD_COMMIT],
                                              cwd=f"{LAB}/../..")
            subprocess.run(["tar", "-xC", old], input=archive, check=True)
            subprocess.run([f"{old}/cts/deb", old], check=True)
        cls.packages = booted.packages_get(cls)
        cls.template = booted.Machine()
        cls.addClassCleanup(cls.template.end)
        cls.bare_make(cls.template)
        os.mkdir(cls.template.path("root/old"))
        for name in "muster", "muster-web", "muster-postgresql":
            package, = glob.glob(f"{old}/{name}_0.4*.deb")
            shutil.copy(package, cls.template.path("root/old"))

    def setUp(self):
        booted_site.Site.setUp(self)
        self.nodes = ["node1", "node2", "node3"]
        for name in self.nodes:
            self.machine(name).write("var/www/html/index.html", "served\n")
        self.on(None, "dpkg --force-unsafe-io -i old/*.deb && v=$(ls /etc/postgresql) &&"
                      " pg_dropcluster --stop $v main && pg_createcluster --start $v main -- --no-sync")
        self.cluster_create("--failover patient --no-self-fencing")
        self.on("node1", CREATE)
        self.on("node1", f"muster protect nginx --ip {SITE} --stateless --yes")
        self.on("node1", f"muster protect postgresql --ip {DATABASE} --yes")
        self.sql("create table written (number int primary key)")
        self.client_start("sql_writer.py", "db", DATABASE)
        open(f"{self.shared}/nginx", "wb").close()
        self.addCleanup(self.enterContext(subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "--", "nsenter", "-t", str(self.network.process.pid), "-n",
             sys.executable, "-Bc", POLL, f"{self.shared}/nginx", "100", f"site={SITE}:80/"], cwd=LAB)).kill)

    def on(self, host, command, **options):
        """Runs the command on every node if 'host' is None."""
        self.step_run(Step(0, command, host, **options))

    def each(self, command):
        return {name: machine.run(command) for name, machine in self.machines.items()}

    def check(self, stage):
        """Requires a healthy cluster that serves both clients and has every acknowledged row.
        Returns the numbers of HTTP requests and of writes that have failed so far."""
        self.on(None, HEALTHY, output=["cluster web ... healthy 3 of 3 nodes up..."], is_repeated=True)
        self.clients_wait()
        rows = {int(line[0]) for line in self.lines("db")}
        self.assertEqual(rows - set(map(int, self.sql("select number from written").split())), set(), stage)
        responses = [line[3] for line in self.lines("nginx")]
        failures = len(responses) - responses.count("served"), max(rows) - min(rows) + 1 - len(rows)
        print(f"{stage}: {len(responses)} requests, {len(rows)} rows, failures {failures}", flush=True)
        return failures

    def test_upgrade_drains_and_failover(self):
        self.on(None, "systemd-run -p Type=exec -p StandardOutput=file:/run/address-changes ip -4 monitor address")
        self.check("release 0.4")
        self.on("node1", "muster cluster backup /root/before-upgrade.tar")
        services = self.each(SERVICES)
        for name in reversed(self.nodes):
            daemon = self.machines[name].run(DAEMON)
            self.on(name, "apt install --reinstall ./muster_*.deb ./muster-web_*.deb")
            self.on(name, "apt install --reinstall ./muster-postgresql_*.deb")  # No dependency upgrades it.
            self.assertNotEqual(self.machines[name].run(DAEMON), daemon)
            self.on(name, "muster version", is_repeated=True)
            self.assertEqual(self.check(f"{name} upgraded"), (0, 0))
            self.assertEqual(self.each(SERVICES), services)
        self.on("node1", "muster verify", statuses=(0, 4))

        # "After the last node". This cluster has no WAL archive, remote nodes or ACLs.
        for name in reversed(self.nodes):  # The primary is last, so that it moves only once.
            server = self.machines[name].run(POSTMASTER)
            self.on("node1", f"muster node drain {name} && muster node online {name}")
            self.check(f"{name} drained")
            self.assertNotEqual(self.machines[name].run(POSTMASTER), server)
        self.on("node1", f"grep 'Deleted.*{DATABASE}' /run/address-changes")  # The monitor works.
        self.on("node1", "muster protect postgresql --mode quorum --yes")
        self.on("node1", f"PGPASSWORD=secret psql -XAt -h {DATABASE} -U app"
                         " -c 'select sync_state from pg_stat_replication'", output=["quorum"] * 2, is_repeated=True)
        self.check("quorum commit")
        self.assertNotRegex(self.machines["node1"].run("muster status"), "suspended|missing|lacks|differ")

        primary, = (name for name, text in self.each(f"ip address show to {DATABASE}").items() if text)
        self.event_crash(primary)
        survivor = next(name for name in self.nodes if name != primary)
        self.on(survivor, f"muster fence history | grep 'of {primary}: done'", is_repeated=True)
        self.clients_wait()
        self.event_boot(primary)
        self.check(f"{primary} killed")


if __name__ == "__main__":
    if not all(map(shutil.which, ("ipmi_sim", "systemd-nspawn", "pg_basebackup", "nginx"))):
        print("ipmi_sim, systemd-nspawn, PostgreSQL or nginx is not installed")
        sys.exit(SKIPPED)
    run_tests()
