#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A rolling upgrade from the previous release, under a database and jobs.

The old release is built from the git history, unless MUSTER_OLD_TREE names a
directory into which it was installed with "make install DESTDIR=...".
"""

import contextlib
import filecmp
import json
import atexit
import functools
import os
import shutil
import signal
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
import pgsql  # noqa: E402
from lab import COMMAND_S, SKIPPED, Lab, arming, run_tests  # noqa: E402
from postgresql import DATA, PRIMITIVE, Database  # noqa: E402

OLD_COMMIT = "016654030848a74aa0c70ae2c4ed858876628047"  # Release 0.4.
OLD_TREE = os.environ.get("MUSTER_OLD_TREE")
GIT = ["git", "-c", "safe.directory=*", "-C", f"{HERE}/../.."]
# The programs that run during the test: their installed paths, and the old make targets.
PROGRAMS = {"/usr/sbin/musterd": "daemon/musterd",
            "/usr/sbin/muster-guard": "daemon/muster-guard",
            "/usr/sbin/muster-remoted": "daemon/muster-remoted",
            "/usr/sbin/muster": "tools/muster/muster",
            "/usr/lib/ocf/resource.d/muster/postgresql": "agents/postgresql",
            "/usr/libexec/muster/muster-job": "daemon/muster-job",
            "/usr/libexec/muster/pcmk/crm_attribute": "tools/crm_attribute"}
# Runs in place of an agent, and records each call.
RECORDER = """#!/bin/sh
action=$1
[ "$1" != notify ] ||
    action=$OCF_RESKEY_CRM_meta_notify_type-$OCF_RESKEY_CRM_meta_notify_operation
echo "$(uname -n) $OCF_RESOURCE_INSTANCE $action $OCF_RESKEY_CRM_meta_interval" >>{log}
exec {agent} "$@"
"""
# After any restart of a daemon, the peers of a clone instance are notified of its start
# until the probe has found it running.
HARMLESS = {"monitor", "meta-data", "pre-start"}
# Records each run, and ends when the file "finish" exists.
JOB = 'echo "$1" >>"$0/runs"; until [ -e "$0/finish" ]; do sleep 0.2; done; echo "$1"'


def has_history():
    return shutil.which("git") and subprocess.run(
        [*GIT, "cat-file", "-e", OLD_COMMIT], stderr=subprocess.DEVNULL,
        check=False).returncode == 0


@functools.cache
def build_old():
    """Returns the directory of the build, which all classes share."""
    source = tempfile.mkdtemp(prefix="muster-old.")
    atexit.register(shutil.rmtree, source, True)
    archive = subprocess.run([*GIT, "archive", OLD_COMMIT], stdout=subprocess.PIPE, check=True)
    subprocess.run(["tar", "-xC", source], input=archive.stdout, check=True)
    for command in (["autoreconf", "-i"],
                    ["./configure", "--disable-dependency-tracking", "CFLAGS=-O0"],
                    ["make", f"-j{len(os.sched_getaffinity(0))}", *PROGRAMS.values()]):
        done = subprocess.run(command, cwd=source, capture_output=True, text=True,
                              timeout=3 * COMMAND_S, check=False)
        if done.returncode:
            raise RuntimeError(f"cannot build the old release: {command}: {done.stderr}")
    return source


class RollingUpgrade(pgsql.DatabaseTest):
    """The nodes have the new release installed, with the old programs on top."""

    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.mkdtemp(prefix="muster-upgrade.")
        os.chmod(cls.folder, 0o1777)
        cls.addClassCleanup(shutil.rmtree, cls.folder, True)
        for path, target in PROGRAMS.items():
            shutil.copy(OLD_TREE + path if OLD_TREE else f"{build_old()}/{target}", cls.folder)

    @classmethod
    def make_lab(cls):
        lab = Lab(3, "--share", cls.folder, "--no-daemon")
        lab.has_daemon = False
        return lab

    def start_old_release(self):
        for node in self.lab.nodes + self.lab.remotes:
            for path in PROGRAMS:
                self.lab.shell(node, f"mv {path} {path}.new &&"
                               f" cp {self.folder}/{os.path.basename(path)} {path}")
            self.lab.start_daemon(node)

    def prepare_lab(self):
        agents = "/usr/lib/ocf/resource.d/heartbeat"
        self.start_old_release()
        for agent in "pgsql", "IPaddr2":
            self.lab.install_agent(agent, RECORDER.format(
                log=f"{self.folder}/calls", agent=f"{agents}/{agent}"))
        self.make_database("node1")
        self.lab.wait_online()
        self.done("configure", "load", "update", "-",
                  text=pgsql.CONFIGURATION.replace("ocf:heartbeat:", "ocf:lab:"))
        for node in self.lab.nodes:
            self.done("node", "utilization", node, "set", "cpu", "8")  # Room for all jobs.

    def lines(self, name):
        with open(f"{self.folder}/{name}", "a+", encoding="ascii") as file:
            file.seek(0)
            return file.read().splitlines()

    def start_job(self, name, node, asked):
        number = self.good("job", "submit", "--node", node, "--",
                           "sh", "-c", JOB, self.folder, name, node=asked).strip()
        self.lab.wait(lambda: name in self.lines("runs"), f"job {name} runs")
        return number

    def restart(self, node):
        """The lab has no systemd. Its init restarts a daemon that was killed, which leaves
        the services running as "systemctl restart" does."""
        old = self.lab.cluster(node)["version"]
        for pid in self.lab.processes(node, r"^\S*musterd\b"):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        self.lab.wait(lambda: self.lab.cluster(node).get("version", old) != old,
                      f"{node} runs the other version")
        self.lab.wait_online(when=f"after the restart of {node}")
        self.settle(node)

    def upgrade(self, node):
        for path in PROGRAMS:
            self.lab.run(node, "mv", f"{path}.new", path)
        self.restart(node)
        seen = len(self.lines("calls"))
        self.lab.wait(lambda: any(call.startswith(f"{node} db monitor ") and call[-2:] != " 0"
                                  for call in self.lines("calls")[seen:]),
                      f"{node} monitors its database again")

    def check_downgrade(self):
        """The old release joins a cluster and takes over its jobs."""
        indexed = self.good("job", "submit", "--hold", "--array", "0-1", "--", "true").strip()
        plain = self.good("job", "submit", "--hold", "--begin-by", "1d", "--", "true").strip()
        self.good("cluster", "update", "--at", "1d", "--", "true")
        for node in self.lab.nodes:
            for path in PROGRAMS:
                self.lab.shell(node, f"rm {path} &&"
                               f" cp {self.folder}/{os.path.basename(path)} {path}")
            self.restart(node)
        for job in indexed, plain:
            self.good("job", "release", job)
            self.good("job", "wait", job)

    def test_no_service_is_touched_and_each_job_runs_once(self):
        client = self.begin_client()
        primary = self.wait_for_writes("at first")
        self.wait_for_replica(primary)
        jobs = {node: self.start_job(node, node, "node1") for node in self.lab.nodes}
        self.settle()
        seen = len(self.lines("calls"))
        first_write = self.acknowledged()[-1]

        # The primary goes second, so that it runs with each version in a mixed cluster.
        first, last = (node for node in self.lab.nodes if node != primary)
        for node, other in (first, last), (primary, last), (last, first):
            self.upgrade(node)
            self.assertEqual(self.wait_for_writes(f"after the upgrade of {node}"), primary)
            jobs[f"after-{node}"] = self.start_job(f"after-{node}", other, node)
            self.good("configure", "property", f"cluster-recheck-interval={len(jobs)}min",
                      node=other)

        self.lab.run("node1", "touch", f"{self.folder}/finish")
        for name, number in jobs.items():
            self.good("job", "wait", number)
            self.assertEqual(self.good("job", "output", number), f"{name}\n")
        self.assertCountEqual(self.lines("runs"), jobs)
        self.check_downgrade()
        self.assertEqual(self.wait_for_writes("after the downgrade"), primary)
        self.end_client(client)
        self.assert_nothing_lost(primary)
        writes = [number for number in self.acknowledged() if number >= first_write]
        self.assertEqual(len(writes), writes[-1] - first_write + 1, "a write was refused")
        self.assertEqual([call for call in self.lines("calls")[seen:]
                          if call.split()[2] not in HARMLESS], [])
        self.assertEqual(self.lab.events("power-asked"), [])


class ProtectedDatabase(RollingUpgrade):
    test_no_service_is_touched_and_each_job_runs_once = None

    def prepare_lab(self):
        self.start_old_release()

    def test_it_keeps_its_rows_its_copies_and_its_mode(self):
        database = self.enterContext(Database(self.lab))
        database.create()
        database.configure()
        database.start_client()
        database.wait_for_redundancy()
        for node in self.lab.nodes:
            database.as_postgres(node, "uname -n >$PGDATA/origin")
        # The first drain hands over to the old release, and the second to either.
        for node in self.lab.nodes:
            for path in PROGRAMS:
                self.lab.run(node, "mv", f"{path}.new", path)
            self.restart(node)
            self.good("node", "drain", node)
            database.wait_for_writes()
            self.good("node", "online", node, "--wait")
            primary = database.wait_for_redundancy()
        self.assertRegex(database.execute(primary, "show synchronous_standby_names")[0], "^FIRST 2")
        self.good("resource", "param", PRIMITIVE, "set", "mode", "quorum")
        self.lab.wait(lambda: "ANY 1" in str(database.query(primary, "show synchronous_standby_names")), "a quorum")
        database.wait_for_writes()
        database.verify()
        for node in self.lab.nodes:
            self.assertEqual(self.lab.shell(node, f"cat {DATA}/origin").strip(), node)


class UpdateAcrossReleases(RollingUpgrade):
    test_no_service_is_touched_and_each_job_runs_once = None

    def prepare_lab(self):
        self.start_old_release()
        self.lab.wait_online()

    def switch(self, node, is_new):
        for path in PROGRAMS:
            source = f"{path}.new" if is_new else f"{self.folder}/{os.path.basename(path)}"
            self.lab.shell(node, f"rm {path} && cp {source} {path}")
        self.restart(node)

    def test_a_live_drill_beside_the_old_release(self):
        self.good("configure", "load", "update", "-", "--wait", text=(
            "primitive power stonith:fence_lab\nrsc_defaults resource-stickiness=100\n"
            "primitive app ocf:heartbeat:Dummy op monitor interval=60s\nlocation home app 1: node2\n"))
        self.switch("node1", True)
        for subject in "app", "node2":
            self.lab.wait(lambda: self.status()["health"] == "healthy", "the cluster is healthy")
            self.good("drill", "--live", "--yes", subject, "--output", f"/run/{subject}.txt")
            self.assertEqual(self.resource("app")["nodes"], ["node2"])
        # The two releases record a script's value differently, unless the gate is closed.
        self.lab.run("node1", "/usr/libexec/muster/pcmk/crm_attribute", "-n", "rack", "-v", "7")
        self.settle("node2")
        self.assertEqual(self.good("api", "writers", node="node1"), self.good("api", "writers", node="node2"))

    def test_a_paused_update_continues(self):
        self.good("configure", "load", "update", "-", "--wait", text=(
            "primitive power stonith:fence_lab\nrsc_defaults resource-stickiness=100\n" +
            "".join(f"primitive on-{node} ocf:heartbeat:Dummy\nlocation at-{node} on-{node} 1: {node}\n"
                    for node in self.lab.nodes)))
        self.good("cluster", "update", "--detach", "--", "sh", "-c",
                  'uname -n >>"$0/runs"; until rm "$0/go"; do sleep 0.2; done', self.folder)
        for count, nodes, is_new in (1, self.lab.nodes, True), (2, ["node3"], False):
            self.lab.wait(lambda count=count: len(self.lines("runs")) == count, "the command runs")
            self.good("cluster", "update", "--pause")
            for node in nodes:
                self.switch(node, is_new)
            self.lab.run("node1", "touch", f"{self.folder}/go")
            self.good("cluster", "update", "--resume", "--detach")
        self.lab.wait(lambda: len(self.lines("runs")) == 3, "the last command runs")
        self.lab.run("node1", "touch", f"{self.folder}/go")
        self.good("cluster", "update", "--status", "--follow")
        self.assertCountEqual(self.lines("runs"), self.lab.nodes)
        for node in self.lab.nodes:
            self.assertEqual(self.resource(f"on-{node}")["nodes"], [node])
        self.good("node", "drain", "node2")
        self.assertEqual(self.lab.events("power-asked"), [])


class AllFeatures(RollingUpgrade):
    """Armed guards, armed remote nodes and a paused update."""

    test_no_service_is_touched_and_each_job_runs_once = None

    @classmethod
    def make_lab(cls):
        lab = Lab(3, "--share", cls.folder, "--no-daemon", "--watchdog", "--no-arm", "--no-connect",
                  remote=2, token_ms=3000)
        lab.has_daemon = False
        return lab

    def prepare_lab(self):
        self.start_old_release()
        self.lab.wait_online()
        for node in self.lab.nodes:
            self.lab.ask("restart-guard", node)
        arming.arm(self.lab.ask("status")["options"])
        self.lab.install_agent("Dummy", RECORDER.format(
            log=f"{self.folder}/calls", agent="/usr/lib/ocf/resource.d/heartbeat/Dummy"))
        self.good("configure", "load", "update", "-", "--wait", text="".join(
            f"primitive {node} ocf:pacemaker:remote params server={node}\n" for node in self.lab.remotes))
        self.lab.wait_remotes()
        self.good("configure", "load", "update", "-", "--wait", text="".join(
            f"primitive on-{node} ocf:lab:Dummy op monitor interval=2s meta resource-stickiness=100\n"
            f"location at-{node} on-{node} 1: {node}\n" for node in self.lab.nodes + self.lab.remotes))

    def wait_for_release(self, node, suffix):
        """Until the daemons of the node run the programs with this suffix, and all nodes are armed."""
        def runs(path):
            wanted = f"{self.lab.root(node)}{path}{suffix}"
            with contextlib.suppress(OSError):
                return any(filecmp.cmp(f"/proc/{pid}/exe", wanted, shallow=False)
                           for pid in self.lab.processes(node, rf"^\S*{os.path.basename(path)}\b"))
            return False
        for name in ["muster-remoted"] if node in self.lab.remotes else ["musterd", "muster-guard"]:
            self.lab.wait(lambda name=name: runs(f"/usr/sbin/{name}"), f"{node} runs {name}{suffix}")
        self.lab.wait_armed()
        self.lab.wait(lambda: [name for name, one in self.lab.nodes_told("node1").items() if one.get("armed")]
                      == self.lab.remotes, "the remote nodes are armed")

    def upgrade(self, node):
        for path in PROGRAMS:
            self.lab.shell(node, f"rm {path} && cp {path}.new {path}")
        if node in self.lab.remotes:
            for pid in self.lab.processes(node, r"^\S*muster-remoted\b"):
                os.kill(pid, signal.SIGKILL)
        else:
            self.lab.ask("restart-guard", node)
            self.restart(node)
        self.wait_for_release(node, ".new")
        self.lab.wait_remotes()
        seen = len(self.lines("calls"))
        self.lab.wait(lambda: f"{node} on-{node} monitor 2000" in self.lines("calls")[seen:],
                      f"{node} monitors its service again")
        self.settle()

    def progress(self):
        record = json.loads(self.good("cluster", "update", "--status", "--format", "json"))
        return record["state"], sorted(node["phase"] for node in record["nodes"])

    def test_no_service_is_touched_and_the_update_resumes(self):
        nodes = ["remote1", *self.lab.nodes, "remote2"]  # Each release connects to the other one.
        paused = ("paused", ["done"] + ["pending"] * 4)
        for node in nodes:
            self.wait_for_release(node, "")
        self.good("cluster", "update", "--detach", "--", "sh", "-c",
                  'uname -n >>"$0/runs"; until [ -e "$0/go" ]; do sleep 0.2; done', self.folder)
        self.lab.wait(lambda: self.lines("runs"), "the command runs")
        self.good("cluster", "update", "--pause")
        self.lab.run("node1", "touch", f"{self.folder}/go")
        self.lab.wait(lambda: self.progress() == paused, "the first node is done")
        self.settle()
        seen = len(self.lines("calls"))
        for node in nodes:
            self.upgrade(node)
            self.assertEqual(self.progress(), paused)
            if node == "node2":
                done = self.tool("cluster", "copy", "/etc/shells", "node2", "node3")
                self.assertEqual((done.returncode, done.stdout), (1, "node2: up to date\n"))
                self.assertIn('node "node3": the node runs release 0.4', done.stderr)
        self.assertEqual([call for call in self.lines("calls")[seen:] if call.split()[2] not in HARMLESS], [])
        self.good("cluster", "update", "--resume")
        self.assertCountEqual(self.lines("runs"), nodes)
        for node in nodes:
            self.assertEqual(self.resource(f"on-{node}")["nodes"], [node])
        self.assertEqual((self.lab.resets(), self.status()["fencing"]), ([], []))


if __name__ == "__main__":
    if not pgsql.PROGRAMS:
        print("PostgreSQL is not installed; cts/packages installs it where the"
              " distribution has it")
        sys.exit(SKIPPED)
    if not OLD_TREE and not has_history():
        print(f"the git history lacks the old release ({OLD_COMMIT}); fetch it, or set"
              " MUSTER_OLD_TREE to an installed tree")
        sys.exit(SKIPPED)
    run_tests()
