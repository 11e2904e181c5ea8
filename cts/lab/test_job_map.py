#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Maps, and the choice of nodes, as a user sees them."""

import json
import os
import signal
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import Lab, LabTest, run_tests  # noqa: E402

NODE = 'echo "$MUSTER_JOB_NODE"'
# From task 100 on, a task prints part of its output and then waits for the gate.
GATED = 'printf %s "$1"; [ "$1" -lt 100 ] || until [ -e /run/go ]; do sleep 0.05; done; echo'


def numbers(count):
    return b"".join(b"%d\n" % (number + 1) for number in range(count))


class MapTest(LabTest):
    def start(self, *words, node="node1", data=b""):
        command, environment = self.lab.command_in(node, ["muster", "job", "map", *words])
        process = subprocess.Popen(command, env=environment, stdin=subprocess.PIPE,
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.addCleanup(process.kill)
        process.stdin.write(data)
        process.stdin.flush()
        return process

    def map(self, data, *words):
        process = self.start(*words)
        output, errors = process.communicate(data, timeout=120)
        return process.returncode, output, errors.decode(errors="replace")

    def jobs(self, *words):
        return json.loads(self.good("job", "list", *words, "--format", "json"))["jobs"]

    def last_outcome(self):
        self.lab.wait(lambda: not self.jobs(), "the job has ended")
        return self.jobs("--all")[-1]["outcome"]


class Maps(MapTest):
    @classmethod
    def make_lab(cls):
        return Lab(1, remote=2)

    @classmethod
    def prepare_lab(cls):
        cls.everywhere = [*cls.lab.nodes, *cls.lab.remotes]
        for node in cls.everywhere:
            cls.lab.run(node, "useradd", "-d", "/tmp", "-u", "4000", "ann")
            cls.lab.muster("node1", "node", "utilization", node, "set", "cpu", "2")

    def nodes_used(self, *words):
        status, output, errors = self.map(numbers(24), *words, "--", "sh", "-c", NODE)
        self.assertEqual(status, 0, errors)
        return set(output.decode().split())

    def test_outputs_come_in_input_order(self):
        self.assertEqual(self.map(numbers(6), "--", "sh", "-c", 'sleep 0.$((7 - $1)); echo "$1"', "sh", "{}"),
                         (0, numbers(6), ""))
        self.assertEqual(self.last_outcome(), "ok")

    def test_input_stays_data(self):
        data = b"two  words\n'a\" \\\n$(touch /run/hit) `id`\ncr\r\n\xff\xfe\n\n{} {#}\n-n\nno newline"
        self.assertEqual(self.map(data, "--", "printf", r"%s\n"), (0, data + b"\n", ""))
        self.assertEqual(self.map(b"a\nb\0d/c.txt\0", "--null", "--", "echo", "{#}:{/.}")[1], b"1:a\nb\n2:c\n")
        self.assertEqual(self.map(b"x\n", "--", "sh", "-c", "echo {}")[0], 2)

    def test_unusable_input_ends_the_output_with_a_message(self):
        for line, cause in (b"a\0b", "--null"), (b"x" * (128 << 10), "--pipe"):
            status, output, errors = self.map(b"1\n" + line + b"\n3\n", "--", "echo")
            self.assertEqual((status, output), (1, b"1\n"))
            self.assertRegex(errors, f"line 2 .*{cause}")

    def test_empty_input_submits_nothing(self):
        before = len(self.jobs("--all"))
        self.assertEqual(self.map(b"", "--", "echo"), (0, b"", ""))
        self.assertEqual(len(self.jobs("--all")), before)

    def test_errors_stay_separate_and_set_the_exit_status(self):
        status, output, errors = self.map(b"0\n3\n0\n4\n", "--", "sh", "-c", "echo o$1; echo e$1 >&2; exit $1",
                                          "sh", "{}")
        self.assertEqual((status, output), (3, b"o0\no3\no0\no4\n"))
        self.assertRegex(errors, r"(?s)^e0\ne3\n.*task 2 \(3\) failed.*e4\n.*2 of 4 tasks failed")
        self.assertEqual(self.last_outcome(), "failed")
        self.assertEqual(self.map(b"600\n", "--limit", "100ms", "--", "sleep")[0], 124)
        self.assertEqual(self.map(b"1\n", "--", "/opt/missing")[0], 127)

    def test_blocks_consist_of_whole_lines(self):
        data = numbers(300000)
        self.assertEqual(self.map(data, "--pipe", "--block", "100K", "--", "cat"), (0, data, ""))
        counts = self.map(data, "--pipe", "--block", "100K", "--", "grep", "-cx", "[1-9][0-9]*")[1].split()
        self.assertEqual((len(counts), sum(map(int, counts))), (20, 300000))
        self.assertEqual(self.map(data, "--pipe", "--block", "1M", "--", "true"), (0, b"", ""))

    def test_sent_files_reach_the_user_and_are_removed(self):
        self.lab.shell("node1", "seq 50000 >/run/table; printf '#!/bin/sh\\nmkdir $1; touch $1/file; chmod 500 $1;"
                       " echo $(id -un) $(sed -n $1p table)' >/run/look; chmod 700 /run/look")
        self.assertEqual(self.map(b"7\n49999\n", "--user", "ann", "--send", "/run/table", "--send", "/run/look",
                                  "--", "./look"), (0, b"ann 7\nann 49999\n", ""))
        self.last_outcome()
        for node in self.everywhere:
            self.assertEqual(self.lab.shell(node, "find /var/tmp -maxdepth 1 -name 'muster-map.*'"), "")

    def test_an_interrupt_or_a_closed_pipe_cancels_the_job(self):
        process = self.start("--", "sleep", data=b"600\n")
        self.lab.wait(lambda: any(self.lab.processes(node, "^sleep 600") for node in self.everywhere), "it runs")
        for pid in self.lab.processes("node1", "muster-map"):
            os.kill(pid, 2)
        self.assertIn(b"cancelled", process.communicate(timeout=60)[1])
        self.assertEqual((process.returncode, self.last_outcome()), (130, "cancelled"))
        self.assertFalse(any(self.lab.processes(node, "^sleep 600") for node in self.everywhere))
        done = self.lab.run("node1", "sh", "-c", "yes | muster job map -- echo | head -n 2")
        self.assertEqual((done.stdout, done.stderr, self.last_outcome()), ("y\ny\n", "", "cancelled"))

    def test_a_cancelled_task_can_clean_up(self):
        process = self.start("--node", "node1", "--", "sh", "-c",
                             "(trap 'sleep 0.2; touch /run/child; exit' TERM; sleep 600 & wait) >&- 2>&- &"
                             "trap 'echo cleaning; touch /run/cleaned; exit' TERM; wait",
                             "sh", data=b"1\n")
        self.lab.wait(lambda: self.lab.processes("node1", "^sleep 600"), "it runs")
        self.good("job", "cancel", str(self.jobs()[0]["id"]))
        self.assertEqual((process.communicate(timeout=60)[0], self.last_outcome()), (b"", "cancelled"))
        self.assertEqual(self.lab.shell("node1", "ls /run/child /run/cleaned").split(), ["/run/child", "/run/cleaned"])

    def test_a_closed_descriptor_is_refused(self):
        for redirection in "<&-", ">&-":
            done = self.lab.run("node1", "sh", "-c", f"seq 2 | muster job map -- echo {redirection}", check=False)
            self.assertEqual((done.returncode, done.stdout), (2, ""))
            self.assertIn("is closed", done.stderr)

    def test_a_killed_client_leaves_no_job(self):
        self.start("--", "sleep", data=b"600\n")
        self.lab.wait(lambda: any(self.lab.processes(node, "^sleep 600") for node in self.everywhere), "it runs")
        for pid in self.lab.processes("node1", "muster-map"):
            os.kill(pid, 9)
        self.assertEqual(self.last_outcome(), "failed")

    def test_a_node_without_the_program_loses_no_task(self):
        for node in "node1", "remote1":
            self.lab.shell(node, "printf '#!/bin/sh\\nsleep 0.1; echo $1' >/opt/slow; chmod 755 /opt/slow")
        process = self.start("--", "/opt/slow")
        # The input stays open until every node has slots.
        process.stdin.write(b"1\n")
        process.stdin.flush()
        self.lab.wait(lambda: len(self.lab.processes("remote2", "muster-task")) == 2, "remote2 has slots")
        output, errors = process.communicate(numbers(40)[2:], timeout=120)
        self.assertEqual((process.returncode, output), (0, numbers(40)))
        self.assertRegex(errors, b"keep failing on remote2.* 127: /opt/slow: command not found")
        self.last_outcome()
        self.assertIn("(slow) keep failing on remote2", self.tool("status").stdout)
        record = self.good("job", "show", "--full", str(self.jobs("--all")[-1]["id"]))
        self.assertIn("exit status 127", record)
        self.assertNotIn("not found", record)  # Other users can read the record.

    def test_few_slots_leave_a_broken_node(self):
        self.lab.shell("remote2", "ln -s /bin/echo /opt/rare")
        for slots in "1", "2", "3":
            self.assertEqual(self.map(numbers(3), "-j" + slots, "--name", "rare" + slots, "--", "/opt/rare")[:2],
                             (0, numbers(3)))
        for node in "node1", "remote1":
            self.assertEqual(self.map(numbers(3), "-j", "1", "--name", node, "--retries", "2", "--", "sh", "-c",
                                      f'test $MUSTER_JOB_NODE = {node} && echo $1', "sh")[:2], (0, numbers(3)))

    def test_a_slow_or_suspended_reader_exceeds_no_limit(self):
        process = self.start("--limit", "20", "--once", "--node", "node1", "--", "sh", "-c",
                             "test $1 = 1 || until test -e /run/read; do sleep 0.1; done;"
                             " seq 2000000; touch /run/end$1", "sh", data=numbers(2))
        self.lab.wait(lambda: "end1" in self.lab.shell("node1", "ls /run"), "the first task has finished")
        self.lab.run("node1", "touch", "/run/read")
        self.lab.wait(lambda: "end2" in self.lab.shell("node1", "ls /run"), "the second does not wait for the reader")
        self.assertEqual((process.communicate(timeout=60)[0] == numbers(2000000) * 2, process.returncode), (True, 0))
        process = self.start("--limit", "5", "--node", "node1", "--", "sh", "-c",
                             "until test -e /run/stopped; do sleep 0.1; done; seq 3000000", "sh", data=b"1\n")
        self.lab.wait(lambda: self.lab.processes("node1", "^sh -c until"), "it runs")
        client, = self.lab.processes("node1", "muster-map")
        os.kill(client, signal.SIGSTOP)
        self.lab.shell("node1", "touch /run/stopped; sleep 6")
        os.kill(client, signal.SIGCONT)
        self.assertEqual((process.communicate(timeout=60)[0] == numbers(3000000), process.returncode), (True, 0))

    def test_a_killed_slot_is_replaced(self):
        self.assertEqual(self.map(b"1\n", "--node", "node1", "--", "sh", "-c",
                                  "echo part; mkdir /run/killed 2>&- && kill -9 $PPID; echo whole", "sh")[:2],
                         (0, b"part\nwhole\n"))

    def test_a_mistake_of_the_user_blames_no_node(self):
        self.assertEqual(self.map(b"1\n", "--name", "typo", "--directory", "/missing", "--", "true")[0], 125)
        self.assertEqual(self.map(b"1\n", "--name", "typo", "--", "true")[0], 0)
        self.assertNotIn("(typo) keep failing", self.tool("status").stdout)

    def test_no_process_outlives_its_task(self):
        script = 'pgrep -cf "^sleep 777"; setsid sleep 777 >/dev/null 2>&1 & test $1 = 1 || timeout 600 sleep 777'
        code, output, _ = self.map(numbers(3), "-j", "1", "--node", "node1", "--limit", "1", "--", "sh", "-c",
                                   "sleep 0.1; " + script, "sh")
        self.assertEqual((code, output), (124, b"0\n" * 3))

    def test_a_node_in_standby_gets_no_further_input(self):
        process = self.start("-j", "1", "--exclude", "node1", "--", "sh", "-c", "echo $MUSTER_JOB_NODE", "sh",
                             data=b"1\n")
        node = process.stdout.readline().decode().strip()
        self.good("node", "standby", node)
        self.addCleanup(self.good, "node", "online", node)
        self.lab.wait(lambda: not self.lab.processes(node, "muster-task"), "the slot has left", 20)
        self.assertNotIn(node.encode(), process.communicate(b"2\n", timeout=60)[0])
        self.assertEqual(process.returncode, 0)

    def test_a_task_that_runs_out_of_memory_fails(self):
        code, output, errors = self.map(b"1\n200\n1\n", "-j", "1", "--need", "memory=50M", "--", "sh", "-c",
                                        "dd if=/dev/zero of=/dev/null bs=$1M count=1 2>&-; echo $1", "sh")
        self.last_outcome()
        if "not enforced" in self.good("job", "show", str(self.jobs("--all")[-1]["id"])):
            self.skipTest("no memory cgroup")
        self.assertEqual((code, output), (137, b"1\n200\n1\n"))
        self.assertRegex(errors, "task 2 .*out of memory.*\n.*1 of 3 tasks failed")

    def test_a_sent_file_must_not_change(self):
        self.lab.shell("node1", "echo old >/run/version")
        process = self.start("-j", "1", "--exclude", "node1", "--send", "/run/version", "--", "sh", "-c",
                             "cat version", "sh", data=b"1\n")
        self.assertEqual(process.stdout.readline(), b"old\n")
        self.lab.shell("node1", "echo new >/run/version")
        node = self.jobs()[0]["runs"][0]["node"]
        self.good("node", "standby", node)
        self.addCleanup(self.good, "node", "online", node)
        self.assertIn(b"has changed", process.stderr.readline())
        self.assertEqual((process.communicate(timeout=60)[0], process.returncode), (b"", 1))

    def test_an_array_avoids_a_broken_node(self):
        job = self.good("job", "submit", "--name", "render", "--array", "1-24", "--retries", "1", "--", "sh", "-c",
                        '[ "$MUSTER_JOB_NODE" != remote1 ] && sleep 0.3 || ! echo broken').strip()
        self.good("job", "wait", job)
        ends = json.loads(self.good("job", "show", job, "--full", "--format", "json"))["ends"]
        task = f"{job}.{next(end['part'] for end in ends if end['node'] == 'remote1')}"
        self.assertEqual((self.good("job", "output", task), self.good("job", "output", task, "--node", "remote1")),
                         ("", "broken\n"))

    def test_the_job_has_the_exit_status_of_the_map(self):
        self.assertEqual(self.map(numbers(20), "--", "sh", "-c", "exit $(($1 % 7 ? 0 : $1))", "sh")[0], 7)
        self.last_outcome()
        self.assertEqual(self.tool("job", "wait", str(self.jobs("--all")[-1]["id"])).returncode, 7)
        self.lab.wait(lambda: "(sh) failed: exited with status 7  " in self.good("events"), "the event is recorded")

    def test_only_the_script_of_a_shell_is_checked_for_placeholders(self):
        for words, code in (("bash -o pipefail -c {}", 2), ("bash -c -o pipefail {}", 2), ("bash run -config {}", 0)):
            self.assertEqual(self.map(b"", "--", *words.split())[0], code, words)

    def test_jobs_queues_and_the_cluster_choose_nodes(self):
        self.good("node", "attribute", "remote2", "set", "gpu", "a100")
        self.good("configure", "property", "job-queue-gpu=constraint=gpu")
        self.assertEqual(self.nodes_used("--constraint", "gpu=v100|a100"), {"remote2"})
        self.assertEqual(self.nodes_used("--queue", "gpu"), {"remote2"})
        self.assertEqual(self.nodes_used("--exclude", "node1", "--exclude", "remote2"), {"remote1"})
        self.assertIn("not found", self.map(b"1\n", "--exclude", "remot1", "--", "true")[2])
        self.assertIn("never start", self.map(b"1\n", "--exclude", "node1", "--node", "node1", "--", "true")[2])
        self.good("configure", "property", "job-use-members=false")
        self.addCleanup(self.good, "configure", "property", "job-use-members=true")
        self.assertEqual(self.nodes_used("--constraint", "!gpu"), {"remote1"})
        self.good("configure", "primitive", "tick", "ocf:muster:schedule", "params", "when=2199-01-01",
                  "where=best", "constraint=gpu", f"command={NODE}", "--wait")
        job = self.good("schedule", "run", "tick").split()[0]
        self.assertEqual(self.good("job", "output", "--follow", job), "remote2\n")


class Losses(MapTest):
    @classmethod
    def make_lab(cls):
        return Lab(3, remote=1)

    def test_each_result_appears_once_when_nodes_die(self):
        self.lab.wait_remotes()
        coordinator = self.lab.cluster("node1")["coordinator"]
        survivors = [node for node in self.lab.nodes if node != coordinator]
        process = self.start("--", "sh", "-c", GATED, "sh", "{}", node=survivors[0], data=numbers(300))
        for node in coordinator, "remote1":
            self.lab.wait(lambda node=node: self.lab.processes(node, "^sh -c printf .* sh [1-9][0-9][0-9]$"),
                          f"{node} holds a task")
        for node in coordinator, "remote1":
            self.lab.cut(node)
        for node in survivors:
            self.lab.run(node, "touch", "/run/go")
        self.assertEqual(process.communicate(timeout=120), (numbers(300), b""))
        self.assertEqual(process.returncode, 0)


if __name__ == "__main__":
    run_tests()
