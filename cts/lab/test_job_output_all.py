#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""With --all, "job output" prints each task once and in order, and names whatever is missing."""

import os
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import Lab, LabTest, run_tests  # noqa: E402


class AllOutput(LabTest):
    @classmethod
    def make_lab(cls) -> Lab:
        return Lab(3)

    @classmethod
    def prepare_lab(cls) -> None:
        cls.lab.muster("node1", "configure", "property", "stonith-enabled=false")

    def submit(self, array: str, script: str, *options: str) -> str:
        return str(self.good("job", "submit", "--array", array, *options, "--", "sh", "-c",
                             f"n=$MUSTER_JOB_TASK; {script}").strip())

    def follow_output(self, job: str) -> "subprocess.Popen[str]":
        command, environment = self.lab.command_in(
            "node1", ["muster", "job", "output", "--all", "--follow", job])
        process = subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, text=True,
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.addCleanup(process.kill)
        return process

    def test_several_pages_in_order(self) -> None:
        job = self.submit("0-5000:2", "test $n = 4 || echo $n")
        self.good("job", "wait", job)  # The first runs are then only in the archives.
        done = self.done("job", "output", "--all", "--follow", job)
        self.assertEqual((done.stdout.split(), done.stderr),
                         ([str(n) for n in range(0, 5001, 2) if n != 4], ""))
        self.assertEqual(self.lab.shell("node1", f"(muster job output --all {job} | head -1) 2>&1"),
                         "0\n")
        self.assertIn("standard error", self.lab.shell("node1", f"muster job output --all {job} 2>&1 >/run/all"))
        self.assertIn("--all", self.done("job", "output", job).stderr)
        for words in ((f"{job}.2",), (job, "--format", "json")):
            self.assertEqual(self.tool("job", "output", "--all", *words).returncode, 2)

    def test_bytes_are_unchanged(self) -> None:
        script = r"printf '\0\377\033%s' $n; seq $((n * n * n * 10000))"
        job = self.submit("1-3", script)
        self.assertEqual(
            self.lab.shell("node1", f"muster job output --all --follow {job} | cksum"),
            self.lab.shell("node1", f"for n in 1 2 3; do {script}; done | cksum"))

    def test_only_the_final_run_and_failures_are_named(self) -> None:
        job = self.submit("1-3", "echo $n.$MUSTER_JOB_TRY; test $n -lt $((MUSTER_JOB_TRY + 1))",
                          "--retries", "1")
        done = self.tool("job", "output", "--all", "--follow", job)
        self.assertEqual((done.returncode, done.stdout), (1, "1.1\n2.2\n3.2\n"))
        self.assertRegex(done.stderr, rf"\A.*task {job}\.3: failed with exit status 1.*\n\Z")
        self.good("job", "hold", self.submit("1-2", "true", "--at", "1h"))
        self.good("job", "cancel", f"{int(job) + 1}.1")
        self.assertRegex(self.tool("job", "output", "--all", str(int(job) + 1)).stderr,
                         r"\.1: no output: cancelled.*\n.*\.2: not finished")

    def test_a_full_disk_cuts_no_output_silently(self) -> None:
        self.good("job", "wait", self.submit("1-1", "true", "--node", "node3"))
        for size in "4k", "256k":
            self.lab.shell("node3", f"mount -t tmpfs -o size={size} none /var/lib/muster/jobs")
            try:
                job = self.submit("1-1", "seq 100000", "--node", "node3")
                done = self.tool("job", "output", "--all", "--follow", job)
                self.assertEqual((done.returncode, done.stdout[:4]), (1, "1\n2\n"))
                self.assertIn(f"could store only {len(done.stdout)} bytes", done.stderr)
                self.assertIn("truncated", self.tool("job", "output", job).stderr)
                self.assertIn("No space left", self.good("job", "show", job))
            finally:
                self.lab.shell("node3", "umount -l /var/lib/muster/jobs")

    def test_unfinished_tasks(self) -> None:
        job = self.submit("1-3", "echo $n; until test $n = 1 -o -e /run/go; do sleep 0.1; done",
                          "--node", "node1")
        follower = self.follow_output(job)
        assert follower.stdout
        self.assertEqual(follower.stdout.readline(), "1\n")
        done = self.tool("job", "output", "--all", job)
        self.assertEqual((done.returncode, done.stdout), (1, "1\n"))
        self.assertIn(f"tasks {job}.2-3: not finished", done.stderr)
        self.assertIn("timed out",
                      self.tool("job", "output", "--all", "--follow", "--timeout", "1", job).stderr)
        self.assertEqual(self.lab.shell(
            "node1", f"(muster job output --all --follow {job} | head -1) 2>&1"), "1\n")
        self.lab.run("node1", "touch", "/run/go")
        self.assertEqual((follower.communicate(timeout=60), follower.returncode),
                         (("2\n3\n", ""), 0))

    def test_truncated_output_and_files_are_named(self) -> None:
        job = self.submit("1-1", "head -c 20000000 /dev/zero", "--node", "node1")
        done = self.lab.run("node1", "sh", "-c",
                            f"muster job output --all --follow {job} >/dev/null", check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn("output is truncated", done.stderr)
        done = self.tool("job", "output", "--all", self.submit("1-2", "true", "--output", "/run/o"))
        self.assertEqual(done.returncode, 1)
        self.assertIn('"/run/o"', done.stderr)

    def test_lost_output_is_recomputed(self) -> None:
        job = self.submit("1-300", "echo $n; echo $n >>/run/recomputed")
        self.good("job", "wait", job)
        failed = self.submit("1-2", "echo $n; false", "--node", "node3")
        self.tool("job", "wait", failed)
        once = self.submit("1-2", "true", "--once")
        self.assertIn("at most once", self.tool("job", "output", "--all", "--recompute", once).stderr)
        # What a power loss can leave of a file.
        self.lab.shell("node2", "find /var/lib/muster/jobs -type f -size +1024c -size -1030c | xargs truncate -s 0")
        self.assertIn('not found on node "node2"', self.tool("job", "output", "--all", job).stderr)
        self.lab.stop_daemon("node3")
        try:
            self.lab.wait(lambda: "node3" not in self.lab.online("node1"), "node3 is offline")
            self.assertIn(f"task {failed}.2: failed", self.tool("job", "output", "--all", "--recompute", failed).stderr)
            expected = "".join(f"{n}\n" for n in range(1, 301))
            done = self.done("job", "output", "--all", "--recompute", job)
            self.assertEqual(done.stdout, expected)
            self.assertIn('node "node2" has lost the output', done.stderr)
            self.assertIn('node "node3" is offline', done.stderr)
            self.assertEqual(self.good("job", "output", "--all", job), expected)
            runs = [n for node in self.lab.nodes for n in self.lab.shell(node, "cat /run/recomputed").split()]
            self.assertEqual({runs.count(n) for n in runs}, {1, 2})
        finally:
            self.lab.start_daemon("node3")
            self.lab.wait_online()

    def test_offline_node(self) -> None:
        job = self.submit("1-3", "echo $n", "--node", "node3")
        self.good("job", "wait", job)
        self.lab.stop_daemon("node3")
        self.lab.wait(lambda: "node3" not in self.lab.online("node1"), "node3 is offline")
        done = self.tool("job", "output", "--all", job)
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertRegex(done.stderr, rf'tasks {job}\.1-3: .*"node3", which is offline')
        follower = self.follow_output(job)
        assert follower.stderr
        self.assertIn('waiting for node "node3"', follower.stderr.readline())
        self.lab.start_daemon("node3")
        self.assertEqual((follower.communicate(timeout=60)[0], follower.returncode),
                         ("1\n2\n3\n", 0))
        self.lab.wait_online()


if __name__ == "__main__":
    run_tests()
