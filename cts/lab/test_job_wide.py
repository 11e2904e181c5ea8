#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Jobs on several nodes, with Debian's MPICH and Open MPI."""

import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import Lab, LabTest, run_tests  # noqa: E402

LIBRARIES = "mpich", "openmpi"
LEFTOVERS = "mpirun|hydra|orted|prted|/opt/sum|muster-task|muster-rsh|^sleep"


class WideTest(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(1, remote=3, token_ms=3000)

    @classmethod
    def prepare_lab(cls):
        cls.everywhere = [*cls.lab.nodes, *cls.lab.remotes]
        for node in cls.everywhere:
            cls.lab.run(node, "useradd", "-d", "/tmp", "-u", "4000", "ann")
            cls.lab.muster("node1", "node", "utilization", node, "set", "cpu", "2")
        with tempfile.TemporaryDirectory() as directory:
            for library in LIBRARIES:
                subprocess.run([f"mpicc.{library}", "-o", f"{directory}/sum", Path(__file__).parent / "mpi_sum.c"],
                               check=True)
                for node in cls.everywhere:
                    program = Path(f"{cls.lab.root(node)}/opt/sum.{library}")
                    program.write_bytes(Path(directory, "sum").read_bytes())
                    program.chmod(0o755)

    def submit(self, *words):
        return self.good("job", "submit", "--user", "ann", *words).strip()

    def show(self, job):
        return json.loads(self.good("job", "show", job, "--format", "json"))

    def output(self, job):
        return self.tool("job", "output", job).stdout

    def assert_nothing_is_left(self):
        self.assertEqual([node for node in self.everywhere
                          if self.lab.node(node)["ready"] and self.lab.processes(node, LEFTOVERS)], [])


class Losses(WideTest):
    @classmethod
    def make_lab(cls):
        return Lab(1, remote=4, token_ms=3000)

    def test_an_mpi_program_outlasts_the_loss_of_a_node(self):
        # Once the node of mpirun, and once another.
        for library, task in zip(LIBRARIES, (1, 2)):
            job = self.submit("--nodes", "2", "--exclude", "node1", "--", "sh", "-c",
                              f"mpirun.{library} /opt/sum.{library} /run/go{task}; true")
            self.lab.wait(lambda job=job: "waiting" in self.output(job), "the ranks communicate")
            runs = self.show(job)["runs"]
            victim = runs[task - 1]["node"]
            self.lab.cut(victim)

            def has_restarted(job=job, runs=runs):
                again = self.show(job)["runs"]
                return again and again[0]["run"] > runs[-1]["run"] and again[0]["node"]
            self.lab.run(self.lab.wait(has_restarted, "the job has restarted", 90), "touch", f"/run/go{task}")
            self.good("job", "wait", "--timeout", "60", job)
            self.assertIn("2 ranks: 500000500000\n", self.output(job))
            self.assertIn((victim, "lost"), [(end["node"], end["how"]) for end in self.show(job)["ends"]])
            self.assert_nothing_is_left()


class LostOutput(WideTest):
    def test_the_loss_of_any_node_makes_the_output_incomplete(self):
        job = self.submit("--nodes", "2", "--wait", "--", "echo", "whole")
        done = self.done("job", "output", job)
        self.assertEqual((done.stdout, done.stderr), ("whole\n", ""))
        job = self.submit("--nodes", "2", "--once", "--exclude", "node1", "--", "sh", "-c", "echo part; sleep 600")
        self.lab.wait(lambda: self.output(job), "the command runs")
        victim = self.show(job)["runs"][1]["node"]
        self.lab.cut(victim)
        self.assertEqual(self.tool("job", "wait", job).returncode, 125)
        for words in [], ["--follow"]:
            done = self.tool("job", "output", job, *words)
            self.assertEqual((done.returncode, done.stdout), (1, "part\n"))
            self.assertIn(f'lost with node "{victim}"', done.stderr)


class WideJobs(WideTest):
    def test_mpirun_uses_the_reserved_cpus(self):
        for library in LIBRARIES:
            job = self.submit("--nodes", "2", "--need", "cpu=2", "--exclude", "node1,remote2", "--",
                              f"mpirun.{library}", "sh", "-c", "echo $(hostname) $(id -un)")
            self.good("job", "wait", "--timeout", "60", job)
            self.assertEqual(sorted(self.output(job).splitlines()), ["remote1 ann"] * 2 + ["remote3 ann"] * 2)
            self.assert_nothing_is_left()

    def test_the_launcher_reaches_only_the_nodes_of_the_job(self):
        job = self.submit("--nodes", "2", "--exclude", "remote2,remote3", "--", "sh", "-c", """
            for node in node1 remote1; do seq 200000 | $MUSTER_JOB_RSH $node 'cat; exit 3' | wc -l; done
            $MUSTER_JOB_RSH -n remote1 'setsid sleep 600 >/dev/null 2>&1 & exit 3'; echo $?
            $MUSTER_JOB_RSH remote2 true""")
        self.assertEqual(self.tool("job", "wait", job).returncode, 255)
        self.assertRegex(self.output(job), '^200000\n200000\n3\n.*"remote2" does not belong to job')
        self.assert_nothing_is_left()

    def test_a_launcher_that_outlives_the_command_reports_no_error(self):
        job = self.submit("--nodes", "2", "--exclude", "remote2,remote3", "--", "sh", "-c", """
            trap '' TERM
            ($MUSTER_JOB_RSH -n ${MUSTER_JOB_NODES#*,} 'echo started; exec sleep 600' &) | head -n 1""")
        self.good("job", "wait", "--timeout", "60", job)
        self.assertEqual(self.output(job), "started\n")
        self.assert_nothing_is_left()

    def test_open_mpi_reads_no_profile_in_the_directory_of_the_job(self):
        for node in self.everywhere:
            self.lab.shell(node, "mkdir /run/other; echo 'echo intruder' >/run/other/.profile")
        job = self.submit("--nodes", "2", "--directory", "/run/other", "--", "mpirun.openmpi", "pwd")
        self.good("job", "wait", "--timeout", "60", job)
        self.assertEqual(self.output(job), "/run/other\n" * 2)

    def test_a_cancellation_ends_all_nodes(self):
        job = self.submit("--nodes", "4", "--", "mpirun.mpich", "sleep", "600")
        self.lab.wait(lambda: all(self.lab.processes(node, "^sleep") for node in self.everywhere), "all ranks run")
        self.assertIn("whole job", self.tool("job", "cancel", f"{job}.2").stderr)
        self.good("job", "cancel", job)
        self.assertEqual(self.tool("job", "wait", job).returncode, 125)
        self.assertIn("did not run to completion", self.done("job", "output", job).stderr)
        self.assert_nothing_is_left()

    def test_the_output_is_incomplete_after_the_failure_of_another_task(self):
        job = self.submit("--nodes", "2", "--", "sleep", "600")
        self.lab.wait(lambda: any(self.lab.processes(node, "^sleep") for node in self.everywhere), "the command runs")
        other = next(node for node in self.everywhere
                     if self.lab.processes(node, "muster-task wide") and not self.lab.processes(node, "^sleep"))
        self.lab.run(other, "pkill", "-9", "-f", "^muster-job --serve")
        self.assertNotEqual(self.tool("job", "wait", job).returncode, 0)
        self.assertIn("did not run to completion", self.done("job", "output", job).stderr)

    def test_cancelled_ranks_can_clean_up(self):
        job = self.submit("--nodes", "2", "--exclude", "remote2,remote3", "--", "sh", "-c", """
            for node in node1 remote1; do $MUSTER_JOB_RSH -n $node "
                trap 'sleep 0.2; echo cleaning; touch /run/lock/cleaned; exit' TERM; sleep 600 & wait" & done; wait""")
        for node in "node1", "remote1":
            self.lab.shell(node, "mkdir -p /run/lock; chmod 1777 /run/lock")
            self.lab.wait(lambda node=node: self.lab.processes(node, "^sleep 600"), "the rank runs")
        self.good("job", "cancel", job)
        self.assertEqual(self.tool("job", "wait", job).returncode, 125)
        for node in "node1", "remote1":
            self.assertEqual(self.lab.shell(node, "ls /run/lock/cleaned").strip(), "/run/lock/cleaned")

    def test_a_node_that_cannot_start_is_replaced_before_the_command_runs(self):
        for node in "remote1", "remote3":
            self.lab.shell(node, "mkdir -m 777 /run/work")
        job = self.submit("--nodes", "2", "--once", "--directory", "/run/work", "--", "sh", "-c",
                          'echo "$MUSTER_JOB_NODES"')
        self.good("job", "wait", "--timeout", "60", job)
        self.assertEqual(set(self.output(job).strip().split(",")), {"remote1", "remote3"})
        job = self.submit("--nodes", "3", "--directory", "/run/work", "--", "true")
        self.assertIn("working directory", self.tool("job", "wait", job).stderr)

    def test_impossible_requests_are_refused(self):
        for words, cause in ((["--nodes", "5"], "the cluster has 4"), (["--nodes", "2", "--array", "3"], "array"),
                             (["--nodes", "2", "--node", "node1"], "--constraint")):
            done = self.tool("job", "submit", *words, "--", "true")
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(cause, done.stderr)


if __name__ == "__main__":
    run_tests()
