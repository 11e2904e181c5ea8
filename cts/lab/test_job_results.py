#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Results and output of jobs outlast the job table, a restart and the absence of a node."""

import json
import os
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor, wait

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
import job_load  # noqa: E402
from lab import Lab, LabTest, run_tests  # noqa: E402

FLOOD = 2304  # More jobs and runs than the table holds.
DAEMON = r"(^|/)musterd( |$)"
# A connection may send 200 requests at full speed.
SUBMIT = """
import threading

def submit():
    muster = Muster(120)
    for _ in range(int(sys.argv[1]) // 16):
        muster.ask("job-submit", job={"command": ["true"]})

threads = [threading.Thread(target=submit) for _ in range(16)]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
"""


class Results(LabTest):
    """node3 is away while most jobs run; node1 restarts afterwards."""

    @classmethod
    def make_lab(cls):
        return Lab(3)

    @classmethod
    def prepare_lab(cls):
        lab = cls.lab
        lab.muster("node1", "configure", "property", "stonith-enabled=false")
        for node in lab.nodes:
            lab.shell(node, "groupadd -f muster-job; useradd -u 4712 -d /tmp -G muster-job bob")
            lab.muster("node1", "node", "utilization", node, "set", "cpu", "16")
        cls.retried = cls.finish("--", "test", "-e", "/run/mended")
        cls.stop("node3")
        lab.run("node2", "touch", "/run/mended")
        lab.muster("node1", "job", "retry", cls.retried)
        cls.failed = cls.finish("--env", "KEY=s3cret", "--", "sh", "-c", "echo full; exit 7")
        cls.array = cls.finish("--array", "0-58:2", "--", "sh", "-c",
                               "echo t$MUSTER_JOB_PART; [ $MUSTER_JOB_PART != 2 ] || exit 9")
        cls.own = cls.finish("--user", "bob", "--", "sh", "-c", "echo mine; exit 3")
        lab.run("node1", "python3", "-c", job_load.script(SUBMIT), str(FLOOD), timeout_s=300)
        lab.wait(lambda: "No jobs" in lab.muster("node1", "job", "list").stdout, "all finish",
                 timeout_s=300, pause_s=0.5)
        lab.start_daemon("node3")
        lab.wait_online(when="again")
        cls.stop("node1")
        lab.start_daemon("node1")
        lab.wait_online(when="again")

    @classmethod
    def stop(cls, node):
        cls.lab.stop_daemon(node)
        cls.lab.wait(lambda: not cls.lab.processes(node, DAEMON), "the daemon exits")

    @classmethod
    def finish(cls, *words):
        return cls.lab.muster("node1", "job", "submit", "--wait", "--node", "node2", *words,
                              check=False).stdout.strip()

    def json(self, *words, node="node1"):
        return json.loads(self.good("job", *words, "--format", "json", node=node))

    def as_bob(self, node, *words):
        return self.lab.run(node, "setpriv", "--reuid", "bob", "--regid", "bob", "--init-groups",
                            "muster", "job", *words, check=False)

    def follower(self, task):
        command, environment = self.lab.command_in(
            "node1", ["timeout", "120", "muster", "job", "output", task, "--follow"])
        process = subprocess.Popen(command, env=environment, stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE, text=True)
        self.addCleanup(process.communicate)
        self.addCleanup(self.tool, "job", "cancel", task)
        return process

    def test_the_table_has_dropped_the_jobs(self):
        table = json.loads(self.good("api", "jobs", "all=true"))["jobs"]
        self.assertGreater(table[0]["id"], int(self.own))
        self.assertIn("only its result is still kept",
                      self.tool("job", "retry", self.failed).stderr)

    def test_every_node_has_status_and_output(self):
        for node in self.lab.nodes:
            codes = [self.tool("job", "wait", job, node=node).returncode
                     for job in (self.failed, self.array, self.retried)]
            self.assertEqual(codes, [7, 9, 0], node)
            self.assertEqual(self.good("job", "output", self.failed, node=node), "full\n")
            self.assertEqual(self.good("job", "output", f"{self.array}.0", node=node), "t0\n")

    def test_show_names_the_task_that_failed(self):
        job = self.json("show", self.array, node="node3")
        self.assertEqual((job["exit_status"], job["failure"]["part"], job["unsuccessful"]),
                         (9, 2, [[2, 2]]))
        self.assertEqual(sorted(end["part"] for end in job["ends"]), list(range(0, 60, 2)))
        self.assertRegex(self.good("job", "show", self.array),
                         r"task 2 on node2 at \S+: failed with exit status 9")
        self.assertEqual(len(self.json("show", f"{self.array}.58")["ends"]), 1)
        self.assertIn("tasks 0 to 58 in steps of 2",
                      self.tool("job", "output", f"{self.array}.3").stderr)

    def test_list_has_every_job_once(self):
        for node in ("node1", "node3"):
            jobs = self.json("list", "--all", node=node)["jobs"]
            self.assertEqual([job["id"] for job in jobs], list(range(1, len(jobs) + 1)))
            self.assertGreater(len(jobs), FLOOD)
            self.assertEqual([job.get("failure", {}).get("code") for job in jobs[:4]],
                             [None, 7, 9, 3])

    def test_owner_sees_only_own_results(self):
        self.assertEqual(self.as_bob("node3", "wait", self.own).returncode, 3)
        self.assertEqual(self.as_bob("node3", "output", self.own).stdout, "mine\n")
        listed = json.loads(self.as_bob("node3", "list", "--all", "--format", "json").stdout)
        self.assertEqual([job["id"] for job in listed["jobs"]], [int(self.own)])
        for command in ("show", "wait", "output", "retry"):
            other = self.as_bob("node3", command, self.failed)
            self.assertEqual(other.stdout, "")
            self.assertIn("not found", other.stderr, command)

    def test_environment_is_not_archived(self):
        kept = self.lab.shell("node2", f"cat /var/lib/muster/results/0/{self.failed}")
        self.assertIn("KEY", kept)
        self.assertNotIn("s3cret", kept)

    def test_dependency_on_a_dropped_job(self):
        self.good("job", "submit", "--wait", "--after", self.retried, "--", "true")
        self.assertIn("did not succeed",
                      self.tool("job", "submit", "--after", self.failed, "--", "true").stderr)

    def test_missing_result_is_no_outcome(self):
        path = f"/var/lib/muster/results/0/{self.failed}"
        for node in ("node1", "node2"):
            self.lab.run(node, "mv", path, f"{path}.away")
            self.addCleanup(self.lab.run, node, "mv", f"{path}.away", path)
        done = self.tool("job", "wait", self.failed)
        self.assertEqual(done.returncode, 1)
        self.assertIn("no longer kept", done.stderr)

    def test_follow_waits_and_goes_through_retries(self):
        script = ("echo try$MUSTER_JOB_TRY; until [ -e /run/seen ]; do sleep 0.1; done;"
                  "[ $MUSTER_JOB_TRY = 3 ]")
        job = self.good("job", "submit", "--hold", "--retries", "2", "--node", "node2", "--",
                        "sh", "-c", script).strip()
        follower = self.follower(job)
        self.assertIn("timed out",
                      self.tool("job", "output", job, "--follow", "--timeout", "1").stderr)
        self.good("job", "release", job)
        self.assertEqual(follower.stdout.readline(), "try1\n")
        self.assertIn("still running", self.done("job", "output", job).stderr)
        self.assertIs(json.loads(self.good("job", "output", job, "--format", "json"))["complete"], False)
        self.lab.run("node2", "touch", "/run/seen")
        self.assertEqual(follower.stdout.read(), "try2\ntry3\n")
        self.assertEqual(follower.wait(60), 0)
        self.assertEqual(json.loads(self.good("job", "output", job, "--format", "json")),
                         {"output": "try3\n", "complete": True})
        failed = self.good("job", "submit", "--", "sh", "-c", "echo a; exit 3").strip()
        self.assertEqual(self.tool("job", "wait", failed).returncode, 3)
        done = self.done("job", "output", failed, "--format", "json")
        self.assertEqual((json.loads(done.stdout), done.stderr), ({"output": "a\n", "complete": True}, ""))

    def test_follow_goes_past_what_is_kept(self):
        job = self.good("job", "submit", "--node", "node2", "--", "sh", "-c",
                        "head -c 20000000 /dev/zero | tr '\\0' x; echo; echo alive;"
                        "touch /run/printed; sleep 600").strip()
        self.lab.wait(lambda: self.lab.files("node2", "/run/printed"), "it has printed")
        lines = iter(self.follower(job).stdout)
        head, gap, tail, last = (next(lines) for _ in range(4))
        self.assertEqual(last, "alive\n")
        self.assertEqual(gap, f"[muster: {20000002 - len(head) - len(tail)} bytes omitted]\n")
        done = self.tool("job", "output", job, node="node2")
        self.assertEqual((done.returncode, done.stdout[-6:]), (1, "alive\n"))
        self.assertIn("output is truncated", done.stderr)
        self.assertEqual([usage["node"] for usage in self.json("show", job)["usage"]], ["node2"])

    def test_request_for_output_ends_when_its_node_leaves(self):
        job = self.finish("--", "echo", "hello")
        (daemon,) = self.lab.processes("node2", DAEMON)
        os.kill(daemon, signal.SIGSTOP)
        with ThreadPoolExecutor() as pool:
            done = pool.submit(self.lab.muster, "node1", "api", "job-output", f"id={job}",
                               check=False)
            self.assertFalse(wait([done], timeout=1).done)
            os.kill(daemon, signal.SIGKILL)
        self.lab.wait_online(when="again")
        self.assertIn("which is offline", done.result().stdout + done.result().stderr)


if __name__ == "__main__":
    run_tests()
