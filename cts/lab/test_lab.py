#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The lab itself, with Corosync alone: what later proofs stand on."""

import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import (  # noqa: E402
    DEADLINE_S, Lab, LabError, LabTest, PROGRAM, client, kernel, place, run_tests)

AGENTS = "/usr/lib/ocf/resource.d/heartbeat"
ADDRESS = "10.77.0.100"
SERVE = f"""
set -e
export OCF_ROOT=/usr/lib/ocf OCF_RESOURCE_INSTANCE=ip
export OCF_RESKEY_ip={ADDRESS} OCF_RESKEY_cidr_netmask=24
{AGENTS}/IPaddr2 start
{AGENTS}/IPaddr2 monitor
cat >/etc/nginx/lab.conf <<'END'
worker_processes 1;
pid /run/nginx.pid;
error_log /var/log/nginx/error.log;
events {{ worker_connections 64; }}
http {{ access_log off;
  server {{ listen 80; location / {{ return 200 "$hostname\\n"; }} }} }}
END
export OCF_RESOURCE_INSTANCE=web OCF_RESKEY_configfile=/etc/nginx/lab.conf
{AGENTS}/nginx start
{AGENTS}/nginx monitor
"""


def held_namespace(test, lab, name):
    """The PID namespace of a node, kept open until the test ends.

    The kernel gives the number of a freed namespace to the next new one, which
    may belong to another lab on this machine."""
    node = lab.node(name)
    test.addCleanup(os.close, os.open(f"/proc/{node['pid']}/ns/pid", os.O_RDONLY))
    return node["pid_namespace"]


class OneLab(LabTest):
    """Tests that share a lab; each leaves it as it was: all in, all well."""

    @classmethod
    def make_lab(cls):
        return Lab(3, "--boot-delay", "300", daemon=False, trace=True)

    def setUp(self):
        super().setUp()
        self.addCleanup(self.restore)

    def restore(self):
        lab = self.lab
        lab.fence_mode("ok")
        for node in lab.nodes:
            lab.rejoin(node)
            lab.boot(node)
        self.wait_members(lab.nodes, lab.nodes)

    def wait_members(self, nodes, members):
        for node in nodes:
            self.lab.wait(lambda n=node: self.lab.members(n) == members,
                          f"{node} sees {members}")

    def reaches(self, node, address):
        """Whether a node gets an answer from another, be it a refusal."""
        return self.lab.run(node, "python3", "-c", f"""
import socket
try:
    socket.create_connection(("{address}", 9), 2)
except ConnectionRefusedError:
    pass
""", check=False).returncode == 0

    def fence(self, node, *arguments, **options):
        return self.lab.run(node, "fence_lab", *arguments, check=False,
                            **options)

    def test_nodes_form_a_quorate_ring_under_their_names(self):
        """Everything else builds on it."""
        self.wait_members(self.lab.nodes, self.lab.nodes)
        self.assertEqual(self.lab.shell("node2", "hostname").strip(),
                         "node2")

    def test_a_forked_child_is_listed_only_without_its_parent(self):
        """The daemon forks at any time; a second daemon must still be seen."""
        lab = self.lab
        for name in ("a", "b"):
            lab.shell("node2", f"setsid sh -c '(touch /run/{name}; sleep 777; :) & wait'"
                      " forks >/dev/null 2>&1 &")
        lab.wait(lambda: len(lab.files("node2", "/run/[ab]")) == 2, "both have forked")
        parents = lab.processes("node2", " forks$")
        self.assertEqual(len(parents), 2)
        for pid in parents:
            os.kill(pid, signal.SIGKILL)
        lab.wait(lambda: len(lab.processes("node2", " forks$").keys() - parents) == 2,
                 "the orphans are listed")
        lab.shell("node2", "pkill -fx 'sleep 777'")

    def test_power_cut_takes_all_processes_and_peers_notice(self):
        """A cut that leaves a process behind would prove nothing."""
        lab = self.lab
        lab.shell("node1", "setsid sleep 1000 >/dev/null 2>&1 &")
        namespace = held_namespace(self, lab, "node1")
        lab.wait(lambda: lab.processes("node1", "^sleep 1000"),
                 "the process runs")

        def missed():
            return lab.log("node2", "corosync/corosync.log").count(
                "Failed to receive the leave message. failed: 1")
        before = missed()
        lab.cut("node1")
        self.assertEqual(kernel.pids_in(namespace), [])
        self.wait_members(["node2", "node3"], ["node2", "node3"])
        lab.wait(lambda: missed() > before, "Corosync says so")

    def test_boot_gives_a_new_identity_and_keeps_only_disks(self):
        """The daemon takes a new boot identity as proof of a reset."""
        lab = self.lab
        lab.shell("node3", "for d in /run /tmp /dev/shm /var/lib /etc; do"
                  " echo kept >$d/lab-mark; done")
        lab.shell("node3", "echo '# edited' >>/etc/corosync/corosync.conf")
        before = lab.node("node3")["boot_id"]
        lab.cut("node3")
        self.assertFalse(lab.is_on("node3"))
        lab.boot("node3")
        seen = lab.shell(
            "node3", "cat /proc/sys/kernel/random/boot_id;"
            " echo $MUSTER_BOOT_ID; ls /run/lab-mark /tmp/lab-mark"
            " /dev/shm/lab-mark 2>/dev/null; cat /var/lib/lab-mark"
            " /etc/lab-mark").split()
        boot_id = lab.node("node3")["boot_id"]
        self.assertNotEqual(boot_id, before)
        self.assertEqual(seen, [boot_id, boot_id, "kept", "kept"])
        self.assertIn("# edited", lab.shell("node3", "cat /etc/corosync/corosync.conf"))
        self.wait_members(lab.nodes, lab.nodes)

    def test_a_boot_outlasts_a_reset_that_comes_between(self):
        """A cluster fences what it has missed, whether that boots by now or not."""
        lab = self.lab
        lab.cut("node3")
        with socket.socket(socket.AF_UNIX) as switch, socket.socket(socket.AF_UNIX) as keeper:
            switch.connect(f"{lab.places.power}/socket")
            keeper.connect(lab.places.control)
            keeper.settimeout(DEADLINE_S)
            lab.node("node3")  # Both are accepted.
            keeper.sendall(b'{"op": "boot", "node": "node3"}\n')
            switch.sendall(b'{"action": "reboot", "plug": "node3"}\n')
            self.assertIn(b'"ok": true', keeper.recv(65536))
        self.wait_members(lab.nodes, lab.nodes)

    def test_isolation_is_silent_and_seen_on_both_sides(self):
        """Send errors or a lost carrier would tell more than a cut cable
        behind a switch does."""
        lab = self.lab
        lab.wait(lambda: self.reaches("client", "10.77.0.2"), "it answers")
        lab.isolate("node2")
        self.wait_members(["node1", "node3"], ["node1", "node3"])
        lab.wait(lambda: lab.members("node2") == [], "node2 loses quorum")
        self.assertIn("LOWER_UP", lab.shell("node2", "ip link show eth0"))
        self.assertFalse(self.reaches("client", "10.77.0.2"))
        lab.rejoin("node2")
        self.wait_members(lab.nodes, lab.nodes)

    def test_isolation_outlasts_a_reboot(self):
        """A cable does not heal because a machine was reset."""
        lab = self.lab
        lab.isolate("node2")
        lab.cut("node2")
        lab.boot("node2")
        lab.wait(lambda: "UP" in lab.shell("node2", "ip -br link show eth0"),
                 "its network is up")
        self.wait_members(["node1", "node3"], ["node1", "node3"])
        self.assertFalse(self.reaches("node2", "10.77.0.1"))
        lab.rejoin("node2")
        lab.wait(lambda: self.reaches("node2", "10.77.0.1"), "it is mended")
        self.wait_members(lab.nodes, lab.nodes)

    def test_frozen_corosync_is_lost_and_comes_back(self):
        """A node that stalls and then goes on is the hardest of all."""
        lab = self.lab
        lab.freeze("node1", "corosync")
        self.wait_members(["node2", "node3"], ["node2", "node3"])
        lab.thaw("node1", "corosync")
        self.wait_members(lab.nodes, lab.nodes)

    def test_reset_from_inside_is_a_reboot_of_the_node_alone(self):
        """A watchdog's or the daemon's own reset must not reach the
        machine, and must come back under a new identity."""
        lab = self.lab
        before = lab.node("node2")["boot_id"]
        lab.run("node2", "python3", "-c", "import ctypes;"
                "ctypes.CDLL(None).reboot(0x1234567)", check=False)
        lab.wait(lambda: lab.node("node2")["boot_id"] != before
                 and lab.is_on("node2"), "node2 boots again")
        self.assertTrue(lab.events("reset-by-itself"))
        for path in ("/proc/sysrq-trigger", "/dev/watchdog"):
            kind = lab.run("node2", "stat", "-c", "%t:%T", path, check=False)
            self.assertIn(kind.stdout.strip(), ("1:3", ""))

    def test_reboot_from_inside_is_orderly(self):
        lab = self.lab
        before = lab.node("node2")["boot_id"]
        self.assertIn("systemd", lab.run("node2", "systemctl", "--version").stdout)
        lab.run("node2", "systemctl", "reboot", check=False)
        lab.wait(lambda: lab.node("node2")["boot_id"] != before
                 and lab.is_on("node2"), "node2 boots again")
        self.assertEqual([event["node"] for event in lab.events("reboot")], ["node2"])

    def test_fence_agent_reports_off_only_when_all_is_gone(self):
        """Success is the proof on which services start elsewhere."""
        lab = self.lab
        namespace = held_namespace(self, lab, "node2")
        done = self.fence("node1", text="action=off\nport=node2\n")
        self.assertEqual((done.returncode, kernel.pids_in(namespace)),
                         (0, []))
        self.assertEqual(self.fence("node1", "-o", "status", "-n",
                                    "node2").returncode, 2)
        self.assertEqual(self.fence("node1", "-o", "on", "-n",
                                    "node2").returncode, 0)
        self.assertEqual(self.fence("node1", "--action=status",
                                    "--plug=node2").returncode, 0)

    def test_fence_reboot_succeeds_once_off_and_boots_later(self):
        """Recovery must not wait for the machine to come up again."""
        lab = self.lab
        before = lab.node("node3")["boot_id"]
        done = self.fence("node1",
                          text="action=reboot\nnodename=node3\nforeign=1\n")
        self.assertEqual(done.returncode, 0)
        self.assertIn("Ignoring unknown option", done.stderr)
        lab.wait(lambda: lab.node("node3")["boot_id"] != before
                 and lab.is_on("node3"), "node3 boots after its delay")

    def test_fence_reboot_of_a_node_without_mains_leaves_it_off(self):
        """A switch cannot start what has no current."""
        lab = self.lab
        lab.cut("node3")
        self.assertEqual(self.fence("node1", "-o", "reboot", "-n",
                                    "node3").returncode, 0)
        self.wait_members(["node1"], ["node1", "node2"])
        self.assertFalse(lab.is_on("node3"))

    def test_fence_failures_can_be_ordered(self):
        """Every way in which a device lets its cluster down."""
        lab = self.lab
        lab.fence_mode("fail")
        done = self.fence("node1", "-o", "off", "-n", "node2")
        self.assertEqual(done.returncode, 1)
        lab.fence_mode("hang", node="node2")
        done = self.fence("node1", "-o", "off", "-n", "node2",
                          "--power_timeout=0.3")
        self.assertEqual(done.returncode, 5)
        self.assertTrue(lab.is_on("node2"))
        lab.fence_mode("slow", 400)
        begun = time.monotonic()
        done = self.fence("node1", "-o", "off", "-n", "node2")
        self.assertEqual(done.returncode, 0)
        self.assertGreaterEqual(time.monotonic() - begun, 0.4)

    def test_isolated_node_does_not_reach_the_power_switch(self):
        """Otherwise the loser of a split could shoot the winners, which a
        network power switch would not let it."""
        lab = self.lab
        lab.isolate("node1")
        done = self.fence("node1", "-o", "off", "-n", "node2",
                          "--power_timeout=0.3")
        self.assertEqual(done.returncode, 5)
        self.assertTrue(lab.is_on("node2"))
        self.assertTrue(lab.events("power-unreachable"))

    def test_fence_agent_refuses_what_it_does_not_understand(self):
        """An agent's mistakes must be exit codes, not tracebacks."""
        for arguments, code in ((("-o", "dance", "-n", "node2"), 2),
                                (("-o", "off"), 2),
                                (("-o", "off", "-n", "node9"), 1),
                                (("-s", "/nowhere", "-o", "monitor"), 4),
                                (("-o", "monitor"), 0),
                                (("-o", "validate-all"), 0)):
            done = self.fence("node1", *arguments)
            self.assertEqual(done.returncode, code, (arguments, done.stderr))
            self.assertNotIn("Traceback", done.stderr)
        names = self.fence("node1", "-o", "list").stdout.split()
        self.assertEqual(names, [f"{n},{n}" for n in self.lab.nodes])
        checked = self.lab.run("node1", "sh", "-c", "fence_lab -o metadata |"
                               " python3 -c 'import sys, xml.etree.ElementTree"
                               " as e; e.parse(sys.stdin)'")
        self.assertEqual(checked.returncode, 0)

    def test_files_of_a_node_are_its_own(self):
        """Nodes share a machine; what one writes may not reach another,
        or the machine."""
        lab = self.lab
        for folder in ("/etc", "/usr/lib", "/var/lib", "/var/log", "/run",
                       "/tmp", "/dev/shm", "/srv"):
            path = f"{folder}/lab-{lab.name}"
            lab.run("node1", "touch", path)
            self.assertFalse(os.path.exists(path), path)
            self.assertEqual(lab.run("node2", "ls", path,
                                     check=False).returncode, 2, path)

    def test_home_directories_are_neither_the_host_s_nor_shared(self):
        for home in ("/root", "/home"):
            for other in ("", self.lab.root("node2")):
                self.assertFalse(os.path.samefile(self.lab.root("node1") + home, other + home))
        self.assertFalse(self.lab.files("node1", "/root/.profile"))

    def test_the_cluster_of_the_machine_is_not_the_lab_s(self):
        """It would start with its services, and show its passwords."""
        folder = "/var/lib/muster"
        path = f"{folder}/lab-{os.getpid()}"
        was_there = os.path.isdir(folder)
        os.makedirs(folder, exist_ok=True)
        try:
            with open(path, "w", encoding="utf-8"):
                pass
            with Lab(1, daemon=False) as lab:
                self.assertEqual(lab.run("node1", "ls", folder).stdout, "")
        finally:
            os.unlink(path)
            if not was_there:
                os.rmdir(folder)

    def test_standard_agents_serve_the_client_and_die_with_the_node(self):
        """IPaddr2 and nginx, unmodified, are what clusters run."""
        lab = self.lab
        fetch = ("python3", "-c", "import urllib.request as u; print(u.urlopen"
                 f"('http://{ADDRESS}/', timeout=5).read().decode())")

        def served_by():
            return lab.run("client", *fetch, check=False).stdout.strip()
        lab.shell("node1", SERVE)
        # It takes a moment until all know whose the address is.
        lab.wait(lambda: served_by() == "node1", "node1 serves")
        self.assertIn(ADDRESS, lab.addresses("node1"))
        starts = [e for e in lab.events("exec") if e["command"][-1] == "start"]
        with self.subTest("the trace has the agents"):
            if not lab.ask("status")["trace"]:
                self.skipTest("this machine does not let a lab trace processes")
            self.assertEqual([e["instance"] for e in starts], ["ip", "web"])
        lab.cut("node1")
        self.assertEqual(served_by(), "")
        lab.shell("node2", SERVE)
        lab.wait(lambda: served_by() == "node2", "node2 serves")
        lab.cut("node2")


class ManyLabs(unittest.TestCase):
    """Labs as wholes."""

    def assert_gone(self, lab, namespaces):
        for path in (lab.places.run, lab.places.disk):
            self.assertFalse(os.path.exists(path), path)
        for namespace in namespaces:
            self.assertEqual(kernel.pids_in(namespace), [])
        self.assertNotIn(lab.name, kernel.read_text("/proc/mounts"))

    def namespaces(self, lab):
        return [held_namespace(self, lab, name) for name in [*lab.nodes, "client"]]

    def test_two_labs_live_side_by_side(self):
        """Same names, same addresses, nothing in common."""
        with Lab(2, "--no-wait", daemon=False) as one:
            with Lab(2, "--no-wait", daemon=False) as other:
                seen = [set(self.namespaces(lab)) for lab in (one, other)]
                self.assertFalse(seen[0] & seen[1])
                one.cut("node1")
                self.assertTrue(other.is_on("node1"))
                other_namespaces = self.namespaces(other)
            self.assert_gone(other, other_namespaces)
            self.assertTrue(one.is_on("node2"))

    def test_two_nodes_have_quorum_alone_once_both_were_there(self):
        """two_node: the survivor keeps quorum."""
        with Lab(2, daemon=False) as lab:
            lab.cut("node1")
            lab.wait(lambda: lab.members("node2") == ["node2"],
                     "node2 keeps quorum alone")

    def test_disks_in_memory_survive_a_boot_too(self):
        """A machine whose own root cannot carry layers gets these."""
        with Lab(1, "--in-memory", daemon=False) as lab:
            lab.run("node1", "touch", "/var/lib/lab-mark")
            lab.cut("node1")
            lab.boot("node1")
            lab.run("node1", "ls", "/var/lib/lab-mark")
            self.assertNotIn("node1", os.listdir(lab.places.disk))

    def test_down_works_after_the_keeper_was_killed(self):
        """A crash half-way must not need a hand."""
        with Lab(2, "--no-wait", daemon=False) as lab:
            namespaces = self.namespaces(lab)
            pid = client.keeper_pid(lab.places)
            os.kill(pid, signal.SIGKILL)
            lab.wait(lambda: not any(kernel.pids_in(namespace)
                                     for namespace in namespaces),
                     "nodes die with their keeper")
            with self.assertRaises(LabError):
                lab.node("node1")
            lab.down()
            self.assert_gone(lab, namespaces)

    def test_lab_ends_with_its_owner(self):
        """A test that is killed cannot clean up."""
        owner = subprocess.Popen(["sleep", "1000"])
        lab = Lab(1, daemon=False)
        lab.command[lab.command.index("--owner") + 1] = str(owner.pid)
        with lab:
            namespaces = self.namespaces(lab)
            owner.kill()
            owner.wait()
            lab.wait(lambda: not os.path.exists(lab.places.run)
                     and not os.path.exists(lab.places.disk),
                     "the lab removes itself")
            self.assert_gone(lab, namespaces)

    def test_daemon_is_started_again_when_it_dies(self):
        """As systemd would; a program stands in for the daemon here."""
        with tempfile.TemporaryDirectory() as folder:
            program = f"{folder}/musterd"
            kernel.write_text(program, "#!/bin/sh\nexec sleep 4321\n")
            os.chmod(program, 0o755)
            lab = Lab(1, "--no-wait", "--musterd", program)
            with lab:
                def daemon():
                    return list(lab.processes("node1", "^sleep 4321$"))
                first = lab.wait(daemon, "the daemon runs")
                os.kill(first[0], signal.SIGKILL)
                lab.wait(lambda: daemon() not in ([], first),
                         "the daemon runs again")
                lab.stop_daemon("node1")
                lab.wait(lambda: not daemon(), "the daemon stops")
                lab.halt("node1")
                self.assertFalse(lab.is_on("node1"))

    def test_a_missing_daemon_is_refused(self):
        hide = "".join(f"mount --bind /dev/null {directory}/musterd && " for directory in place.PATH.split(":")
                       if shutil.which("musterd", path=directory))
        self.check_refusal(("up", "1"), "--build DIR", "unshare", "--mount", "sh", "-c", hide + 'exec "$0" "$@"')

    def test_refusals_name_the_thing_and_the_next_step(self):
        """People read these at night."""
        for words, text in (
                (("up", "0"), "expected 1 to 32"),
                (("up", "1", "--name", "No Lab"), 'lab name "No Lab"'),
                (("status", "--name", "absent"), "muster-lab up 3"),
                (("exec", "--name", "absent", "node1", "true"), "not running"),
                (("--name", "absent", "exec", "node1", "true"),
                 '"absent" is not running')):
            self.check_refusal(words, text)

    def check_refusal(self, words, text, *wrapper):
        done = subprocess.run([*wrapper, PROGRAM, *words], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 1)
        self.assertIn(text, done.stderr)
        self.assertEqual(len(done.stderr.splitlines()), 1)


class Devices(LabTest):
    """The watchdog stand-in and the shared disks, without a guard."""

    @classmethod
    def make_lab(cls):
        return Lab(2, "--disks", "1", "--no-arm", "--no-wait", "--boot-delay", "100",
                   daemon=False)

    def connect(self, node):
        client.ready_node(self.lab.name, node)
        watchdog = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self.addCleanup(watchdog.close)
        watchdog.settimeout(DEADLINE_S)
        watchdog.connect(f"{self.lab.root(node)}/dev/watchdog")
        return watchdog

    @staticmethod
    def ask(watchdog, *commands):
        answers = []
        for command in commands:
            watchdog.send(command.encode() + b"\n")
            answers.append(watchdog.recv(256).decode().strip())
        return answers

    def wait_reset(self, node, since):
        self.lab.wait(lambda: node in self.lab.resets(since), f"{node} is reset")
        self.lab.wait(lambda: self.lab.node(node)["ready"], f"{node} boots")
        return [event for event in self.lab.events("reset") if event["node"] == node][-1]

    def test_watchdog_resets_a_frozen_node_whose_client_has_gone(self):
        since = time.monotonic()
        first = self.connect("node1")
        self.assertEqual(self.ask(self.connect("node1"), "get"), ["error busy"])
        self.assertEqual(self.ask(first, "timeout 1", "get", "timeout 0"),
                         ["ok 1", "ok 1", "error invalid command"])
        command, environment = self.lab.command_in("node1", ["sleep", "1000"])
        entered = subprocess.Popen(command, env=environment)
        self.lab.wait(lambda: self.lab.processes("node1", "^sleep 1000"), "a command runs")
        self.lab.freeze("node1")
        self.ask(first, "feed")
        first.close()
        reset = self.wait_reset("node1", since)
        self.assertEqual(reset["cause"], "timeout")
        self.assertEqual(entered.wait(DEADLINE_S), -signal.SIGKILL)
        self.assertGreaterEqual(reset["at"], reset["due"])
        self.assertEqual(self.lab.shell("node1", "stat -c %t:%T /proc/sysrq-trigger"
                                        " 2>/dev/null || echo 1:3"), "1:3\n")

    def test_watchdog_that_is_stopped_paused_or_broken_does_not_fire(self):
        """node2's watchdog is fed later, and so tells when node1's would have fired."""
        lab = self.lab
        watchdog = self.connect("node1")

        def outlasts_node2(*commands):
            since = time.monotonic()
            self.ask(watchdog, *commands)
            self.ask(self.connect("node2"), "timeout 1", "feed")
            self.wait_reset("node2", since)
            self.assertEqual(lab.resets(since), ["node2"])
        lab.watchdog_mode("node1", "never")
        outlasts_node2("timeout 1", "feed")
        self.ask(watchdog, "stop")
        lab.watchdog_mode("node1", "ok")
        outlasts_node2()
        lab.ask("pause", "node1")
        outlasts_node2("feed")
        since = time.monotonic()
        lab.ask("resume", "node1")
        self.wait_reset("node1", since)

    def test_disk_is_shared_and_fails_or_hangs_for_one_node(self):
        lab = self.lab
        read = "dd if=/dev/sbd1 iflag=direct bs=512 skip=9 count=1 status=none | head -c 5"
        lab.shell("node1", "printf hello | dd of=/dev/sbd1 oflag=direct conv=sync,notrunc seek=9")
        self.assertEqual(lab.shell("node2", read), "hello")
        lab.disk_mode("fail", node="node2")
        self.assertEqual([lab.shell(node, read) for node in lab.nodes], ["hello", ""])
        lab.disk_mode("hang", node="node2")
        lab.shell("node2", "setsid -f dd if=/dev/sbd1 of=/dev/null >/dev/null 2>&1")
        lab.wait(lambda: lab.processes("node2", "^dd "), "the reader waits")
        self.assertEqual(lab.shell("node1", read), "hello")
        self.assertTrue(lab.processes("node2", "^dd "))
        lab.cut("node2")
        lab.disk_mode("ok")
        lab.boot("node2")
        self.assertEqual(lab.shell("node2", read), "hello")


class QuorumDevice(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(2, "--quorum-device", daemon=False)

    def wait_votes(self, count):
        self.lab.wait(lambda: f"Total votes:      {count}" in self.lab.run(
            "node1", "corosync-quorumtool", "-s", check=False).stdout,
            f"node1 counts {count} votes")

    def test_its_vote_keeps_one_node_quorate(self):
        lab = self.lab
        self.assertEqual(lab.members("node1"), ["node1", "node2"])
        lab.cut("node1")
        lab.wait(lambda: lab.members("node2") == ["node2"], "node2 is quorate alone")
        lab.boot("node1")
        self.wait_votes(3)
        lab.stop_daemon("qnetd")
        self.wait_votes(2)
        lab.start_daemon("qnetd")
        self.wait_votes(3)


if __name__ == "__main__":
    run_tests()
