#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Job output travels between nodes outside the Corosync ring, and through the ring if
the direct connection fails. "job wait" is notified, and survives a daemon restart."""

import json
import os
import select
import shutil
import signal
import subprocess
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
from lab import Lab, LabTest, run_tests  # noqa: E402

PORT = 5406
SIZE = 4 << 20

# Subscribes, requests output, and causes an event before it reads the answer.
SUBSCRIBER = """
import json, select, socket, struct, subprocess, sys
client = socket.socket(socket.AF_UNIX)
client.connect("/run/muster/musterd.sock")
stream = client.makefile("rb")
def send(**request):
    text = json.dumps(request).encode()
    client.sendall(struct.pack("<4sII", b"MUS1", 1, len(text)) + text)
def receive():
    _, kind, size = struct.unpack("<4sII", stream.read(12))
    return kind, json.loads(stream.read(size))
send(request="events")
receive()
send(request="job-output", id=int(sys.argv[1]))
while len(client.recv(1 << 16, socket.MSG_PEEK)) < 1 << 15:
    select.select([], [], [], 0.05)
subprocess.run(["muster", "--wait", "configure", "property", "cluster-delay=61s"],
               check=True, stdout=sys.stderr)
while (frame := receive())[0] != 2:
    pass
print(frame[1]["result"]["facts"]["size"], receive()[0])
"""


class JobOutput(LabTest):
    """The jobs run on node2."""

    large: str
    digest: str

    @classmethod
    def make_lab(cls) -> Lab:
        return Lab(3)

    @classmethod
    def prepare_lab(cls) -> None:
        cls.lab.muster("node1", "configure", "property", "stonith-enabled=false")
        cls.digest = cls.lab.shell(
            "node2", f"head -c {SIZE} /dev/urandom | tee /run/random | sha256sum")
        cls.large = cls.submit("cat /run/random")
        cls.lab.muster("node1", "job", "wait", cls.large)

    @classmethod
    def submit(cls, script: str) -> str:
        return str(cls.lab.muster("node1", "job", "submit", "--node", "node2", "--",
                                  "sh", "-c", script).stdout.strip())

    def ring_bytes(self) -> int:
        """What node2 has sent to node1 through Corosync."""
        return int(self.lab.shell(
            "node2", "corosync-cmapctl -m stats -g stats.knet.node1.link0.tx_data_bytes"
        ).split()[-1])

    def fetch(self, node: str, clients: int = 1) -> int:
        """Compares the output, and returns the ring traffic that it has caused."""
        before = self.ring_bytes()
        digests = self.lab.shell(node, f"for i in $(seq {clients}); do "
                                 f"muster job output {self.large} | sha256sum & done; wait")
        self.assertEqual(digests, self.digest * clients)
        return self.ring_bytes() - before

    def listeners(self) -> list[str]:
        sockets = self.lab.shell("node2", f"ss -Htln sport = :{PORT}")
        return [line.split()[3] for line in sockets.splitlines()]

    def test_remote_output_bypasses_the_ring(self) -> None:
        self.assertLess(self.fetch("node1", clients=3), SIZE // 8)
        self.assertEqual(self.listeners(), [])

    def test_event_during_a_large_answer_keeps_the_client(self) -> None:
        done = self.lab.run("node1", "python3", "-c", SUBSCRIBER, self.large)
        self.assertEqual(done.stdout, f"{384 << 10} 3\n")

    def test_local_output_bypasses_the_ring(self) -> None:
        self.assertLess(self.fetch("node2"), SIZE // 8)

    @unittest.skipUnless(shutil.which("nft"), "nftables is not installed")
    def test_blocked_port_falls_back_to_the_ring(self) -> None:
        lab = self.lab
        lab.run("node2", "nft", "-f", "-", text=f"""table inet transfer {{
chain in {{ type filter hook input priority 0; tcp dport {PORT} drop; }}
}}
""")
        self.addCleanup(lab.run, "node2", "nft", "delete table inet transfer")
        with ThreadPoolExecutor() as pool:
            traffic = pool.submit(self.fetch, "node3")
            listeners = lab.wait(self.listeners, "node2 offers the output")
            lab.wait(lambda: lab.shell("node2", "pgrep -U nobody muster-transfer || true"),
                     "the sender has given up root")
        self.assertEqual(listeners, [f"{lab.node('node2')['address']}:{PORT}"])
        self.assertGreater(traffic.result(), SIZE)
        lab.wait(lambda: not self.listeners(), "the unused offer expires")

    def test_unknown_query_is_denied(self) -> None:
        done = self.tool("api", "survey", "name=reboot")
        self.assertNotEqual(done.returncode, 0)
        self.assertIn('node query "reboot" is unknown', done.stdout + done.stderr)

    def test_more_waiters_than_the_daemon_notifies(self) -> None:
        number = self.submit("sleep 3; exit 5")
        codes = self.lab.shell("node1", "for i in $(seq 24); do "
                               f"(muster job wait {number}; echo $?) & done; wait")
        self.assertEqual(codes, "5\n" * 24)

    def test_polling_waiters_survive_a_restart(self) -> None:
        lab = self.lab
        number = self.submit("until test -e /run/end; do sleep 0.1; done; exit 6")
        with ThreadPoolExecutor() as pool:
            codes = pool.submit(lab.shell, "node1", "for i in $(seq 20); do "
                                f"(muster job wait {number}; echo $?) & done; wait")
            lab.wait(lambda: len(lab.processes("node1", "^muster job wait")) == 20,
                     "all wait")
            time.sleep(2)
            lab.stop_daemon("node1")
            lab.wait(lambda: not lab.processes("node1", r"(^|/)musterd( |$)"), "it ends")
            time.sleep(1.5)  # Longer than the polling interval.
            lab.start_daemon("node1")
            lab.wait_online(when="again")
            lab.run("node2", "touch", "/run/end")
        self.assertEqual(codes.result(), "6\n" * 20)

    def test_waiters_outlast_a_daemon_without_state(self) -> None:
        lab = self.lab
        number = self.submit("echo a; until test -e /run/last; do sleep 0.1; done; "
                             "echo b; exit 6")
        self.addCleanup(lab.run, "node2", "touch", "/run/last")
        lab.wait(lambda: lab.shell("node1", f"muster job output {number} || true"), "it runs")
        follower = self.start("job", "output", number, "--follow")
        waiter = self.start("job", "wait", number)
        assert follower.stdout
        self.assertEqual(follower.stdout.readline(), "a\n")
        time.sleep(0.3)
        lab.stop_daemon("node1")
        lab.wait(lambda: not lab.processes("node1", r"(^|/)musterd( |$)"), "it ends")
        others = [pid for node in ("node2", "node3")
                  for pid in lab.processes(node, r"(^|/)musterd( |$)")]
        for pid in others:
            os.kill(pid, signal.SIGSTOP)  # Nobody can send the state.
        try:
            lab.start_daemon("node1")
            # Its own disk may lack a job that the cluster has.
            lab.wait(lambda: "has not received the cluster state" in lab.shell(
                "node1", "muster job show 999 --timeout 1 2>&1 || true"),
                "it is not ready")
            late = self.start("job", "wait", number)
            time.sleep(1)
        finally:
            for pid in others:
                os.kill(pid, signal.SIGCONT)
        lab.wait_online(when="again")
        lab.run("node2", "touch", "/run/last")
        self.assertEqual([one.wait(60) for one in (waiter, late, follower)], [6, 6, 0])
        self.assertEqual(follower.stdout.read(), "b\n")

    def start(self, *words: str) -> "subprocess.Popen[str]":
        command, environment = self.lab.command_in("node1", ["muster", *words])
        process = subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True)
        self.addCleanup(process.communicate)
        self.addCleanup(process.kill)
        return process

    def test_the_id_is_printed_before_the_wait(self) -> None:
        waiter = self.start("job", "submit", "--hold", "--wait", "--", "true")
        assert waiter.stdout
        self.assertTrue(select.select([waiter.stdout], [], [], 60)[0])
        self.good("job", "cancel", waiter.stdout.readline().strip())
        self.assertEqual(waiter.wait(60), 125)

    def test_output_that_is_elsewhere_is_named(self) -> None:
        number = self.good("job", "submit", "--wait", "--node", "node2", "--array", "3-4",
                           "--output", "/run/o-%j-%a-%N", "--", "echo", "x").strip()
        path = f"/run/o-{number}-4-node2"
        self.assertIn(f'"{path}" on node "node2"', self.tool("job", "output", f"{number}.4").stderr)
        self.assertEqual(self.lab.shell("node2", f"cat {path}"), "x\n")

    def test_a_failure_can_be_found(self) -> None:
        def listed(*words: str) -> list[str]:
            answer = json.loads(self.good("job", "list", *words, "--format", "json"))
            return [str(job["id"]) for job in answer["jobs"]]

        submit = ("job", "submit", "--wait", "-n", "sought", "--limit", "150m")
        bad = self.tool(*submit, "--directory", "/missing", "--", "true").stdout.strip()
        good = self.good(*submit, "--", "sh", "-c", "true; true").strip()
        self.assertEqual(listed("--all", "--name", "sought"), [bad, good])
        self.assertEqual(listed("--failed", "--name", "sought", "--user", "root"), [bad])
        self.assertEqual(listed("--all", "--user", "nobody"), [])
        self.assertIn("could not start: working directory", self.tool("job", "output", bad).stderr)
        self.assertRegex(self.good("job", "show", good),
                         r"(?s)sh -c 'true; true'\n.*time limit  2h 30m\n.*run time  ")

    def test_habits_of_other_tools_are_warned_of(self) -> None:
        def warnings(*words: str) -> str:
            return str(self.tool("job", "submit", "--dry-run", *words, "--", "true").stderr)

        self.assertIn("2200 seconds from now", warnings("--at", "2200"))
        self.assertIn("repeat the option", warnings("--env", "A=1,B=2"))
        self.assertIn("use --limit", warnings("--timeout", "60"))
        self.assertRegex(warnings("--at", "90", "--env", "DN=CN=a,OU=b"), r"\A--at 90 means .*\n\Z")

    def test_unread_input_is_warned_of(self) -> None:
        submit = "muster job submit --dry-run 2>&1 >/dev/null"
        self.lab.write("node1", "/run/input", "true\ntrue\n")
        # The writer has finished before the command starts.
        piped = "rm -f /run/p; { cat /run/input; touch /run/p; } | "\
            "{ until test -e /run/p; do sleep 0.01; done; %s; }"
        for form in ("{ %s; } </run/input", piped):
            self.assertRegex(self.lab.shell("node1", form % f"{submit} -- true && cat"),
                             r"\A.*job map --pipe.*--script -.*\ntrue\ntrue\n\Z")
            for script in ("-", "/dev/stdin"):
                self.assertEqual(self.lab.shell("node1", form % f"{submit} --script {script}"), "")
        self.assertEqual(self.lab.shell(
            "node1", f"{{ read a; {submit} -- true; }} </run/input; "
            f"mkfifo /run/idle; {submit} -- true <>/run/idle"), "")

    def test_wait_is_notified_and_survives_a_restart(self) -> None:
        number = self.submit("until test -e /run/go; do sleep 0.1; done; echo done; exit 7")
        waiter = self.start("job", "wait", number)
        impatient = self.tool("job", "wait", number, "--timeout", "2")
        self.assertIn("timed out waiting for job", impatient.stderr)
        (daemon,) = self.lab.processes("node1", r"(^|/)musterd( |$)")
        os.kill(daemon, signal.SIGKILL)
        self.lab.wait_online(when="again")
        request = self.start("api", "job-wait", f"id={number}")
        self.assertNotEqual(self.tool("job", "wait", number, "--timeout", "1").returncode, 0)
        self.assertIsNone(request.poll())
        self.lab.run("node2", "touch", "/run/go")
        self.assertEqual(request.wait(60), 0)
        self.assertEqual(waiter.wait(60), 7)


if __name__ == "__main__":
    run_tests()
