#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Jobs and schedules on a real cluster: each has one outcome, whatever happens to nodes
and daemons, and what makes no sense harms nobody.

Jobs leave their traces in a folder that all nodes share.

usage: test_jobs.py [--figures]   with --figures: how fast it is, which nothing asserts
"""

import collections
import glob
import json
import os
import shutil
import statistics
import sys
import tempfile
import time

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
import job_load  # noqa: E402
from lab import Lab, LabTest, kernel, run_tests  # noqa: E402

PARTS = 1000
CPUS = {"node1": 16, "node2": 8, "node3": 4}


class JobTest(LabTest):
    """Nodes of unequal size, and a folder that they share."""

    @classmethod
    def make_lab(cls):
        cls.folder = tempfile.mkdtemp(prefix="muster-jobs.")
        os.chmod(cls.folder, 0o1777)
        cls.addClassCleanup(shutil.rmtree, cls.folder, True)
        return Lab(3, "--share", cls.folder)

    @classmethod
    def prepare_lab(cls):
        cls.lab.run("node1", "muster", "configure", "load", "update", "-", text=(
            "primitive power stonith:fence_lab op monitor interval=60s\n"
            "property stonith-enabled=true\n"))
        for node, count in CPUS.items():
            cls.lab.muster("node1", "node", "utilization", node, "set", "cpu", str(count))
        cls.lab.wait_settled()

    def jobs(self, *words, node="node1"):
        return json.loads(self.good("job", *words, "--format", "json", node=node))

    def submit(self, *words, node="node1"):
        return self.good("job", "submit", *words, node=node).strip()

    def reason(self, number):
        return self.jobs("show", number)["reason"]

    def refused(self, text, *words):
        """Says what is wrong, in one line, and takes nothing."""
        done = self.tool(*words)
        self.assertNotEqual(done.returncode, 0, words)
        self.assertEqual(done.stdout, "")
        self.assertRegex(done.stderr, text)
        # Each valid time is first printed as it was understood.
        self.assertRegex(done.stderr, r"\A(--\S+ \S+ means .*\n)*.*\n\Z")


class BadInput(JobTest):
    """Each has a clear answer, and harms nobody else."""

    def test_what_cannot_run_says_so(self):
        command = self.submit("--", "nosuchcommand")
        self.assertEqual(self.tool("job", "wait", command).returncode, 127)
        self.assertIn("command not found", self.good("job", "output", command))
        self.refused("not found", "job", "submit", "--user", "nobodyatall", "--", "true")
        # One that only this node knows must not run elsewhere as somebody else.
        self.lab.run("node1", "useradd", "--home-dir", "/tmp", "-u", "4711", "ann")
        alone = self.submit("--user", "ann", "--node", "node2", "--", "true")
        self.assertEqual(self.tool("job", "wait", alone).returncode, 125)
        self.assertIn("user ann is not known on node2", self.good("job", "show", alone))
        self.assertNotIn("other nodes", self.good("job", "show", alone))
        # Each other node is tried, until one can run it.
        known = self.submit("--user", "ann", "--need", "cpu=4", "--", "id", "-un")
        self.assertEqual(self.tool("job", "wait", known).returncode, 0)
        self.assertEqual(self.good("job", "output", known), "ann\n")
        nowhere = self.submit("--folder", "/no/such/folder", "--", "true")
        self.assertEqual(self.tool("job", "wait", nowhere).returncode, 125)
        tried = [end["node"] for end in self.jobs("show", nowhere)["ends"]
                 if not end["final"]]
        self.assertEqual(sorted(tried), self.lab.nodes)
        self.assertRegex(self.good("events"), f"job {nowhere} .* could not start on node.*"
                         "/no/such/folder")

    def test_what_no_node_can_meet_waits_with_its_reason(self):
        number = self.submit("--need", "cpu=64", "--", "true")
        self.assertRegex(self.reason(number), r"needs cpu=64, but at most 16 is free \(on node1\)")
        self.good("job", "cancel", number)
        self.assertEqual(self.tool("job", "wait", number).returncode, 125)

    def test_words_that_make_no_sense_are_refused(self):
        self.refused("job not found", "job", "submit", "--after", "999999", "--", "true")
        self.refused("expected a job ID", "job", "submit", "--after", "itself", "--", "true")
        self.refused("expected 1-N", "job", "submit", "--array", "0", "--", "true")
        self.refused('must follow "--"', "job", "submit", "true")
        self.refused("create a schedule", "job", "submit", "--at", "0 2 * * *", "--", "true")
        self.refused("needs a value|is not set", "job", "submit", "--env", "NOT_SET",
                     "--", "true")
        self.refused("in the future", "job", "submit", "--at", "2001-01-01", "--",
                     "true")
        self.refused("4096", "job", "submit", "--", "echo", "x" * 5000)

    def test_mistyped_options_are_refused(self):
        for text, *words in (
                ("memory=4G", "--need", "memory=2X"), ("memory=4G", "--need", "memory=4294967296"),
                ("positive integer", "--need", "cpu=0.5"),
                ("takes one value", "--node", "node1", "--node", "node2"),
                ("one other range", "--array", "1,3"), ("one other range", "--array", "5-1"),
                ("a number from", "--priority", "5000000000"),
                ("--retries", "--retry-delay", "5"),
                ("never start", "--at", "2h", "--begin-by", "1h"),
                ("expected a time", "--at", "2099-02-30T00:00:00Z"),
                ("has not expanded", "--directory=~/x"),
                ("unknown placeholder", "--output", "%j%u"),
                ("NUL bytes", "--script", "/dev/zero"), ("is empty", "--script", "/dev/null")):
            self.refused(text, "job", "submit", *words, "--", "true")
        self.refused("single tasks can only", "job", "hold", "1.1")
        for text, *words in (('did you mean "node1"', "--node", "nod1"),
                             ("use --need memory=", "--need", "mem=5"),
                             ('queue "nigth" not found', "--queue", "nigth"),
                             ('resource "wbe" not found', "--with", "wbe"),
                             ("the largest node, has only", "--need", "memory=900T"),
                             ("node2 has only", "--need", "cpu=9999", "--node", "node2"),
                             ('capacity "gpu"', "--need", "gpu=1")):
            done = self.tool("job", "submit", "--dry-run", *words, "--", "true")
            self.assertEqual(done.returncode, 0)
            self.assertIn(text, done.stderr)
        done = self.tool("job", "submit", "--dry-run", "--need", "memory=1", "--", "true")
        self.assertEqual(done.stderr, "")
        done = self.tool("configure", "property", "--dry-run", "job-queue-n=atonce=1")
        self.assertRegex(done.stdout + done.stderr, 'limit "atonce" .* use at-once, per-node')

    def test_a_calendar_that_never_comes_is_refused(self):
        done = self.tool("configure", "primitive", "never", "ocf:muster:schedule", "params",
                         "when=0 2 30 2 *", "command=true")
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("never matches", done.stderr)

    def test_a_job_that_will_not_end_ends(self):
        endless = self.submit("--limit", "2", "--", "sh", "-c", "yes $(seq 100)")
        stubborn = self.submit("--limit", "1", "--", "sh", "-c",
                               "trap '' TERM; setsid sleep 1000 & while :; do sleep 1; done")
        self.assertEqual(self.tool("job", "wait", endless).returncode, 124)
        self.assertEqual(self.tool("job", "wait", stubborn).returncode, 124)
        output = self.tool("job", "output", endless)
        self.assertEqual(output.returncode, 1)
        self.assertIn("truncated", output.stderr)
        self.assertLess(len(output.stdout), 20 << 20)
        for node in self.lab.nodes:
            self.assertEqual(self.lab.processes(node, "sleep 1000"), {})

    def test_who_submits_in_a_loop_is_slowed_down_and_stopped(self):
        self.lab.run("node2", "useradd", "-u", "4712", "bob")
        self.lab.run("node2", "groupadd", "-f", "muster-job")
        self.lab.run("node2", "usermod", "-a", "-G", "muster-job", "bob")
        said = self.lab.shell("node2", "setpriv --reuid bob --regid bob --init-groups"
                              " sh -c 'for i in $(seq 30); do muster job submit --hold --"
                              " true; done; muster status; muster job list' 2>&1")
        self.assertIn("can only submit jobs and view their own jobs", said)
        self.assertEqual(len([line for line in said.splitlines() if line.isdigit()]), 30)
        for line in said.splitlines():
            if line.isdigit():
                self.good("job", "cancel", line)


class Options(JobTest):
    """What is asked for is done."""

    def test_with_a_resource(self):
        """It runs where that is, ends before that stops, and goes on where that goes."""
        self.define("db")
        home = self.resource("db")["nodes"][0]
        number = self.submit("--with", "db", "--", "sleep", "1000")

        def place():
            runs = self.jobs("show", number)["runs"]
            return runs[0]["node"] if runs else None

        self.lab.wait(lambda: place() == home, "it runs beside db")
        self.assertRegex(self.good("simulate", "node-down", home),
                         rf"jobs {number} \(sleep\): restarted where their resource")
        self.assertIn(f"jobs {number} (sleep)", self.good("audit"))
        self.good("node", "standby", home)
        self.lab.wait(lambda: place() not in (None, home), "it runs elsewhere")
        self.assertEqual(self.resource("db")["nodes"], [place()])
        self.good("resource", "stop", "db")
        self.settle()
        self.lab.wait(lambda: self.reason(number) == "db is not active", "it waits")
        for node in self.lab.nodes:
            self.assertEqual(self.lab.processes(node, "sleep 1000"), {})
        self.good("job", "cancel", number)
        self.good("node", "online", home)

    def test_a_preview_tells_what_then_happens(self):
        def preview(word, *words):
            return json.loads(self.good("job", word, "--dry-run", "--format", "json",
                                        *words))["jobs"]

        def places(job):
            return sorted(run["node"] for run in job["runs"])

        asked = ("submit", "--array", "9", "--need", "cpu=3", "--", "sleep", "1000")
        before = self.jobs("list", "--all")
        told, = preview(*asked)
        self.assertEqual(self.jobs("list", "--all"), before)
        self.assertEqual(len(told["runs"]), 16 // 3 + 8 // 3 + 4 // 3)
        self.assertRegex(told["reason"], "needs cpu=3, but at most")
        number = self.submit(*asked[1:])
        self.assertEqual(int(number), told["id"])
        self.lab.wait(lambda: places(self.jobs("show", number)) == places(told),
                      "it runs where the preview has said")
        self.assertEqual(preview("submit", "--priority", "9", "--need", "cpu=4", "--",
                                 "true")[0]["runs"], [])
        self.assertTrue(preview("hold", number)[0]["held"])
        self.assertFalse(self.jobs("show", number)["held"])
        cancelled, = preview("cancel", number)
        self.assertEqual((cancelled["state"], cancelled["parts"]["cancelled"]), ("ended", 9))
        self.good("job", "cancel", number)
        self.assertEqual(self.tool("job", "wait", number).returncode, 125)
        self.assertEqual(places(preview("retry", number)[0]), places(told))
        self.refused("has already finished", "job", "hold", number, "--dry-run")
        self.refused("job (999999 )?not found", "job", "cancel", "999999", "--dry-run")

    def test_a_script_runs_for_each_index_with_its_own_output(self):
        number = self.lab.shell(
            "node1", f"cd {self.folder} && printf '\\357\\273\\277#!/bin/sh\\n%s\\n'"
            " 'echo $MUSTER_JOB_PART $PWD $(printf $1 | od -An -tx1)' | muster job submit --wait"
            " --script - -n x --array 0-10:10 --need memory=0.25G --directory ."
            " --output %x.%a.out -- \"$(printf '\\351')\"").strip()
        for index in 0, 10:
            self.assertEqual(kernel.read_text(f"{self.folder}/x.{index}.out").split(),
                             [str(index), self.folder, "e9"])
        self.assertEqual(self.jobs("show", number)["needs"], {"memory": 256})

    def test_tasks_are_cancelled_and_retried_and_others_depend_on_that(self):
        array = self.submit("--hold", "--array", "0-4", "--", "true")
        cleanup = self.submit("--after-failure", array, "--", "true")
        needless = self.submit("--after-failure", cleanup, "--after-any", array, "--", "true")
        self.good("job", "cancel", f"{array}.0,3-4")
        self.refused("has the tasks 0-4", "job", "cancel", f"{array}.5")
        self.good("job", "release", array)
        self.good("job", "wait", cleanup)
        self.assertEqual(self.tool("job", "wait", needless).returncode, 125)
        self.good("job", "retry", f"{array}.3")
        self.assertEqual(self.tool("job", "wait", array).returncode, 125)
        parts = self.jobs("show", array)["parts"]
        self.assertEqual((parts["ok"], parts["cancelled"]), (3, 2))

    def test_an_environment_is_handed_on_and_shown_to_nobody(self):
        number = self.lab.shell(
            "node1", "PASSWORD='a b=c' muster job submit --env PASSWORD --env EMPTY= --env"
            " 'MORE=$x' -- sh -c 'echo \"$PASSWORD,$EMPTY,$MORE\"'").strip()
        self.assertEqual(self.tool("job", "wait", number).returncode, 0)
        self.assertEqual(self.good("job", "output", number), "a b=c,,$x\n")
        for words in (("show", number), ("list", "--all")):
            for form in ("text", "json"):
                self.assertNotIn("a b=c", self.good("job", *words, "--format", form))
        self.assertIn("PASSWORD", self.good("job", "show", number))


class TasksInAdvance(LabTest):
    """Nodes that declare no CPUs."""

    def test_tasks_that_turn_out_long_start_or_wait_again(self):
        self.good("configure", "property", "stonith-enabled=false")
        number = self.good(
            "job", "submit", "--array", "1-1200", "--", "sh", "-c",
            "echo $MUSTER_JOB_TASK >>/run/seen; [ $MUSTER_JOB_TASK -le 1000 ] ||"
            " until [ -e /run/open ]; do sleep 0.2; done").strip()

        def seen():
            return [task for node in self.lab.nodes for task in
                    self.lab.shell(node, "cat /run/seen", check=False).split()]

        def all_running_have_started():
            tasks = json.loads(self.good("job", "show", number, "--format", "json"))["parts"]
            long = len([task for task in seen() if int(task) > 1000])
            return long if long == tasks["running"] else 0

        long = self.lab.wait(all_running_have_started, "no task is held in advance", pause_s=0.5)
        cpus = len(os.sched_getaffinity(0))
        self.assertLessEqual(long, 3 * (cpus + max(4, cpus // 4)))
        for node in self.lab.nodes:
            self.lab.run(node, "touch", "/run/open")
        self.good("job", "wait", number)
        self.assertEqual(sorted(map(int, seen())), list(range(1, 1201)))


class RestartWithoutQuorum(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(4, token_ms=3000)

    def test_a_task_that_runs_at_most_once_is_stopped(self):
        lab = self.lab
        self.good("configure", "primitive", "power", "stonith:fence_lab")
        self.good("job", "submit", "--once", "--node", "node1", "--", "sleep", "4711")
        lab.wait(lambda: lab.processes("node1", "^sleep 4711"), "the task runs")
        lab.fence_mode("fail")
        lab.shell("node1", "kill -STOP $(cat /run/muster/musterd.pid)")
        lab.cut("node3")
        lab.cut("node4")
        lab.wait(lambda: not lab.members("node2"), "quorum is lost")
        self.assertTrue(lab.processes("node1", "^sleep 4711"))
        lab.shell("node1", "kill -KILL $(cat /run/muster/musterd.pid)")
        lab.wait(lambda: not lab.processes("node1", "^sleep 4711"), "the new daemon stops the task")
        self.assertTrue(lab.is_on("node1"))


class UncleanNode(JobTest):
    def test_a_task_on_an_unclean_node_is_shown_as_unknown(self):
        number = self.submit("--node", "node3", "--", "sleep", "4712")
        self.lab.wait(lambda: self.lab.processes("node3", "^sleep 4712"), "the task runs")
        self.assertIsNone(self.reason(number))
        self.lab.fence_mode("fail")
        self.lab.cut("node3")
        self.lab.wait(lambda: '"node3" is unknown' in self.good("job", "list"), "the list says so")


class Outcomes(JobTest):
    """Nodes die, and the work is done."""

    def test_each_part_of_an_array_has_one_result(self):
        number = self.submit(
            "--array", str(PARTS), "--", "sh", "-c",
            f"sleep 0.3; echo $MUSTER_JOB_NODE >>{self.folder}/part.$MUSTER_JOB_PART")
        self.lab.wait(lambda: len(os.listdir(self.folder)) > PARTS // 3, "a third is done")
        self.lab.cut("node2")
        self.assertEqual(self.tool("job", "wait", number, "--timeout", "300").returncode, 0)
        parts = self.jobs("show", number)["parts"]
        self.assertEqual((parts["ok"], parts["failed"], parts["lost"]), (PARTS, 0, 0))
        did = collections.Counter()
        for path in glob.glob(f"{self.folder}/part.*"):
            nodes = kernel.read_text(path).split()
            # Only who died between a result and its message has done it for nothing.
            self.assertIn(nodes[:-1], ([], ["node2"]), path)
            did[nodes[-1]] += 1
        self.assertEqual(sum(did.values()), PARTS)
        self.assertGreater(did["node1"], did["node3"])
        for node, count in sorted(did.items()):
            print(f"  {node}  {CPUS[node]:3} cpu  {count:4}  {'#' * (count // 10)}")
        self.lab.boot("node2")
        self.lab.wait_online()


ASK = """
import time

muster, folder, took, ran = Muster(), sys.argv[1], [], []
for i in range(50):
    path = f"{folder}/ran.{i}"
    began = time.time()
    muster.ask("job-submit", job={"command": ["/bin/sh", "-c", f"date +%s.%N >{path}.new;"
                                              f" mv {path}.new {path}"]})
    took.append(time.time() - began)
    while not os.path.exists(path):
        time.sleep(0.002)
    ran.append(float(open(path).read()) - began)
print(json.dumps([took, ran]))
"""


def figures():
    """How soon a job is acknowledged and runs, and how many end in a second."""
    folder = tempfile.mkdtemp(prefix="muster-jobs.")
    os.chmod(folder, 0o1777)
    with Lab(3, "--share", folder) as lab:
        lab.wait_online()
        lab.muster("node1", "configure", "property", "stonith-enabled=false")
        for node in lab.nodes:
            lab.muster("node1", "node", "utilization", node, "set", "cpu", "32")
        took, ran = json.loads(lab.run("node2", "python3", "-c", job_load.script(ASK),
                                          folder).stdout)
        print(f"acknowledged after {statistics.median(took) * 1000:.0f} ms, running after "
              f"{statistics.median(ran) * 1000:.0f} ms (medians of {len(took)})")
        for more, waiting in ((0, 0), (960, 960), (8880, 9840)):
            job_load.fill(lab, more)
            began = time.monotonic()
            lab.muster("node1", "job", "submit", "--wait", "--array", "1000", "--", "true")
            span = time.monotonic() - began
            print(f"{1000 / span:.0f} jobs a second end while {waiting} wait")
    shutil.rmtree(folder, True)


if __name__ == "__main__":
    if "--figures" in sys.argv:
        figures()
    else:
        run_tests()
