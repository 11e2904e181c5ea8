#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Self-fencing with real guards, daemons and Corosync, and the lab's watchdog stand-in.

A service is a lock that all nodes see (cts/chaos/Lock). If it is started while the old
node still has a process, the start fails and the agent records that.
"""

import os
import signal
import sys

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
from armed import SelfFencing  # noqa: E402
from lab import DUMMY, GATE, GATE_AGENT, Lab, LabTest, arming, run_tests  # noqa: E402


class ThreeNodes(SelfFencing):
    arguments = (3, "--watchdog")

    def test_service_moves_after_a_power_cut(self):
        self.check_power_cut()

    def test_isolated_node_resets_first_and_then_tells_why(self):
        self.check_isolation()
        self.restore()
        self.wait_status("node2", "was not renewed")

    def test_empty_node_is_fenced_without_a_reset_and_rejoins(self):
        lab = self.lab
        boot_id = lab.node("node3")["boot_id"]
        lab.isolate("node3")
        lab.wait(lambda: lab.online("node1") == ["node1", "node2"], "node3 is lost")
        self.settle()
        self.restore()
        self.good("resource", "move", "a", "node3", "--stay")
        self.addCleanup(self.good, "resource", "clear", "a")
        self.wait_running("a", "node3")
        self.assertEqual(lab.node("node3")["boot_id"], boot_id)
        self.assert_resets()

    def test_restarts_reset_no_node(self):
        lab = self.lab
        service = lab.processes("node1", "^sleep infinity")
        self.assertEqual(len(service), 1)

        def replace(pattern, restart):
            old = lab.processes("node1", pattern).keys()
            restart(*old)
            lab.wait(lambda: lab.processes("node1", pattern).keys() - old, f"a new {pattern}")
            self.restore()
        replace("^muster-guard$", lambda _: lab.ask("restart-guard", "node1"))
        replace("^muster-guard$", lambda _: lab.ask("kill-guard", "node1"))
        replace("^musterd$", lambda pid: os.kill(pid, signal.SIGKILL))
        self.assertEqual(lab.processes("node1", "^sleep infinity"), service)
        replace("^corosync ", lambda _: lab.ask("restart-corosync", "node1"))
        self.assert_no_reset_follows()

    def test_orderly_shutdown_resets_no_node(self):
        """The last node loses its majority while its service is still stopping."""
        lab = self.lab
        with self.stops_hang("node1"):
            lab.halt("node3")
            lab.halt("node2")
            self.assert_no_reset_follows()
            self.assertTrue(lab.processes("node1", "^sleep infinity"))
        lab.halt("node1")
        self.assert_resets()

    def test_failed_stop_resets_the_node(self):
        self.lab.install_agent("Gate", GATE_AGENT)
        self.good("configure", "load", "update", "-",
                  text=f"primitive gate {GATE} op stop timeout=1s\n"
                  "location gate-home gate inf: node1\n")
        self.settle()
        self.lab.run("node1", "touch", "/run/gate-gate-stop-shut")
        self.tool("configure", "load", "update", "-",
                  text=f"primitive gate {GATE} op stop timeout=1s meta target-role=Stopped\n")
        self.lab.wait(lambda: self.lab.resets(self.since), "a node is reset")
        self.restore()
        self.assert_resets("node1")

    def test_lease_works_beside_a_device_that_hangs(self):
        self.good("configure", "primitive", "power", "stonith:fence_lab", "params",
                  "pcmk_host_list=node1 node2 node3", "pcmk_reboot_timeout=1h",
                  "power_timeout=0")
        self.addCleanup(self.good, "--force", "configure", "delete", "power", node="node2")
        self.settle()
        self.lab.fence_mode("hang")
        self.check_isolation()
        self.assertTrue(self.lab.events("power-asked", self.since))


class TwoRooms(SelfFencing):
    """node1 and node3 are in one room, node2 and node4 in the other."""

    arguments = (4, "--witness", "--quorum-device")

    def lose(self, *room):
        for node in room:
            self.lab.cut(node)

    def test_a_service_in_one_room_is_not_ready(self):
        def permit(other):
            self.good("configure", "load", "update", "-", text=(
                f"location confined a rule -inf: #uname ne node1 and #uname ne {other}\n"))
            self.settle()

        self.wait_status("node1", "tolerates 2 node failures")
        permit("node3")
        self.addCleanup(self.good, "configure", "delete", "confined")
        self.wait_status("node1", "tolerates 1 node failure")
        for node, site in zip(self.lab.nodes, ("east", "west") * 2):
            self.assertRegex(self.tool("check").stdout, r"(?s)readiness: unknown.*rooms +unknown")
            self.good("node", "attribute", node, "set", "site-name", site)
            self.addCleanup(self.good, "node", "attribute", node, "delete", "site-name")
        self.assertRegex(self.tool("check").stdout,
                         r'(?s)readiness: at risk.*rooms +failed +cannot tolerate .* site "east"')
        self.assertIn("a is not recovered if node1 and node3 fail",
                      " ".join(self.tool("check").stdout.split()))
        permit("node2")
        self.assertRegex(self.tool("check").stdout, r"rooms +ok")
        for node in ("node2", "node4"):
            self.good("node", "attribute", node, "set", "site-name", "east")
        self.assertRegex(self.tool("check").stdout, r"rooms +off +all members have the same")

    def test_either_room_takes_over(self):
        self.wait_status("node1", "tolerates 2 node failures")
        self.assertNotIn("two rooms", " ".join(self.tool("check").stdout.split()))
        self.assertRegex(self.tool("check").stdout, r"rooms +ok")
        self.lose("node1", "node3")
        self.wait_running("a", "node2")
        self.restore()
        self.lose("node2", "node4")
        self.wait_running("b", "node1")
        self.assert_resets()

    def test_without_a_witness_the_other_room_needs_a_forced_start(self):
        self.lab.cut("witness")
        self.wait_status("node1", "witness MISSING")
        self.assertRegex(self.tool("check").stdout, r"(?i)rooms +failed")
        self.lab.boot("witness")
        self.restore()
        self.wait_status("node1", "witness ok")
        self.assertIn("missing: a witness", self.tool("configure", "property", "self-fencing-witness=none").stderr)
        self.wait_status("node1", "tolerates 1 node failure")
        self.assertEqual(self.tool("check").stdout.count("only one link"), 1)
        self.assertIn("add a witness", " ".join(self.tool("check").stdout.split()))
        self.lab.cut("witness")
        self.restore()
        self.lose("node1", "node3")
        self.lab.wait(lambda: self.lab.resets(self.since), "node2 has no lease")
        self.lab.wait(lambda: self.lab.online("node2") == ["node2", "node4"]
                      and self.lab.cluster("node2").get("quorate"), "node2 is back")
        self.wait_status("node4", "muster cluster force-start")
        self.good("cluster", "force-start", "--yes", "-m", "CHG-8", node="node4")
        self.wait_running("a", "node2")
        history = self.good("history", "--full", node="node4")
        self.assertIn("force-start on node4 by root: CHG-8", history)
        self.assertRegex(history, "node1.*confirmed")
        self.restore()
        self.assert_resets("node2")


class ForcedStart(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(3, "--watchdog")

    def test_majority_that_boots_apart_is_never_healthy(self):
        lab = self.lab
        self.define("web")
        lab.wait_armed()
        for node in lab.nodes:
            lab.cut(node)
        lab.boot("node3")
        lab.wait(lambda: lab.cluster("node3").get("waiting_for"), "node3 waits")
        self.assertIn("a second time",
                      self.tool("cluster", "force-start", "--yes", node="node3").stderr)
        lab.isolate("node3")
        lab.boot("node1")
        lab.boot("node2")
        lab.wait(lambda: self.copies() == 2, "both sides run the service")
        self.assertNotIn("healthy", self.healths())
        lab.rejoin("node3")
        lab.wait_online()
        lab.wait_armed()
        lab.wait(lambda: self.copies() == 1, "one copy is left")
        self.settle()
        self.assertEqual(self.healths(), {"degraded"})
        self.good("resource", "cleanup")
        lab.wait(lambda: self.healths() == {"healthy"}, "the warning is cleared")

    def copies(self):
        return sum(bool(self.lab.files(node, "/run/resource-agents/Dummy-web.state"))
                   for node in self.lab.nodes)

    def healths(self):
        return {self.lab.muster_status(node)["health"] for node in self.lab.nodes}


class MixedLinks(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(3, "--watchdog")

    def test_guard_gets_the_ipv6_link_of_an_ipv4_cluster(self):
        lab = self.lab
        lab.wait_armed()
        if lab.shell("node1", "ip address add fd00::1/128 dev lo || echo failed"):
            self.skipTest("this machine has no IPv6")
        for number, node in enumerate(lab.nodes, 1):
            lab.shell(node, "for n in 1 2 3; do echo fd00::$n six$n; done >>/etc/hosts")
            lab.shell(node, f"ip address replace fd00::{number}/128 dev lo && sed -i -E"
                            r" 's/nodeid: (.)/&\n  ring1_addr: six\1/'"
                            " /etc/corosync/corosync.conf")
        lab.run("node1", "corosync-cfgtool", "-R")
        lab.wait(lambda: "fd00" + "00" * 13 + "02" in lab.shell(
            "node1", r"od -An -v -tx1 /var/lib/muster/guard | tr -d ' \n'"),
            "the guard has stored the second address of node2")
        # The addresses are on the loopback interfaces, so the new link carries nothing.
        for command in (["status"], ["fence", "check"]):
            lab.wait(lambda command=command: "no answer from fd00:0:0:0:0:0:0:2 on UDP" in " ".join(
                self.tool(*command).stdout.split()), f"{command} reports the link")
        self.assertEqual(self.tool("fence", "check").returncode, 4)


class Paused(LabTest):
    """No lease covers a paused virtual machine, so this service is no lock."""

    @classmethod
    def make_lab(cls):
        return Lab(3, "--watchdog")

    def test_paused_node_resets_when_it_resumes(self):
        lab = self.lab
        self.good("configure", "load", "update", "-",
                  text=f"primitive a {DUMMY}\nlocation a-home a 200: node1\n"
                  "location a-next a 100: node2\n")
        self.settle()
        lab.ask("pause", "node1")
        lab.wait(lambda: lab.files("node2", "/run/resource-agents/Dummy-a.state"), "a moves")
        self.assertEqual(lab.resets(), [])
        lab.ask("resume", "node1")
        self.assertEqual(lab.wait(lab.resets, "a node is reset"), ["node1"])


class Witness(SelfFencing):
    arguments = (2, "--witness")

    def test_node_that_reaches_the_witness_takes_over(self):
        self.check_isolation()
        self.lab.wait(lambda: self.lab.lease_states("node2").get("node2") == "unarmed",
                      "the survivor is disarmed until the other node returns")

    def test_wrong_key_is_reported_and_resets_no_node(self):
        lab = self.lab
        key = self.good("fence", "witness-key")
        arming.install_witness_key(lab.name, "0123456789abcdef" * 2 + "\n")
        try:
            self.wait_status("node1", "wrong key")
            lab.wait(lambda: "armed" not in lab.lease_states("node1").values(),
                     "no node is shown as armed")
        finally:
            arming.install_witness_key(lab.name, key)
        self.restore()
        self.assert_resets()


class Disk(SelfFencing):
    arguments = (2, "--disks", "1")
    device = "sbd"

    def test_service_moves_after_a_power_cut(self):
        self.check_power_cut()

    def test_split_resets_exactly_one_node(self):
        """Both nodes still reach the disk, so either can win."""
        lab = self.lab
        lab.isolate("node1")
        loser, = lab.wait(lambda: lab.resets(self.since), "a node is reset")
        winner, = set(lab.nodes) - {loser}
        self.wait_running("a", winner)
        self.wait_running("b", winner)
        self.assert_resets(loser)

    def test_disk_that_hangs_is_reported_and_resets_no_node(self):
        self.lab.disk_mode("hang")
        self.addCleanup(self.lab.disk_mode, "ok")
        self.wait_status("node1", "does not complete reads and writes")
        self.assert_no_reset_follows()


class NoThirdVoter(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(2, "--watchdog", remote=1)

    def test_a_remote_node_has_a_shorter_wait_after_its_watchdog_test(self):
        def status():
            return " ".join(self.tool("status").stdout.split())

        def wait_ms():
            return self.status()["cluster"]["self_fencing"].get("remote_failover_ms")

        lab = self.lab
        lab.watchdog_mode("remote1", "late")
        lab.cut("remote1")
        lab.boot("remote1")
        lab.wait(lambda: "the watchdog is untested" in status(), "status has the notice")
        self.assertRegex(status(), r"can\s+run\s+twice")
        self.assertEqual(wait_ms(), 57000)
        self.assertIn("remote1: the watchdog is untested", self.tool("check").stdout)
        lab.watchdog_mode("remote1", "ok")
        done = self.tool("fence", "check", "--watchdog", "--yes", "remote1")
        self.assertEqual(lab.resets(), ["remote1"], done.stderr)
        # On a loaded machine, the measured time can be any.
        self.assertIn("the timeout of watchdog", done.stdout)
        lab.wait(lambda: done.returncode != 0 or wait_ms() == 45000, "the wait is shorter")
        self.assertEqual(self.status()["fencing"], [])

    def test_nothing_is_armed_and_status_says_why(self):
        self.assertEqual(self.lab.lease_states("node1"),
                         {"node1": "unarmed", "node2": "unarmed", "remote1": None})
        self.assertIn("needs a third voter", " ".join(self.tool("status").stdout.split()))


class LongPause(LabTest):
    # Runs the daemon as systemd would, and logs its notifications.
    SUPERVISOR = """
import os, socket, subprocess
listener = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
listener.bind("/run/notify")
os.environ.update(NOTIFY_SOCKET="/run/notify", WATCHDOG_USEC="30000000")
subprocess.Popen(["muster-remoted"])
while True:
    print(listener.recv(4096), flush=True)
"""

    @classmethod
    def make_lab(cls):
        return Lab(1, "--watchdog", remote=1, token_ms=30000)

    def test_a_remote_node_follows_the_pause(self):
        lab = self.lab
        lab.wait(lambda: "armed 76000 " in str(self.status()["nodes"]),
                 "the extended lease is published")
        self.good("configure", "property", "stonith-enabled=false")
        lab.wait(lambda: "armed 76000 " not in str(self.status()["nodes"]), "the node is disarmed")
        lab.stop_daemon("remote1")
        lab.wait(lambda: not lab.processes("remote1", "muster-remoted"), "the daemon has exited")
        lab.write("remote1", "/run/supervisor", self.SUPERVISOR)
        lab.shell("remote1", "setsid -f python3 /run/supervisor </dev/null >/run/notified 2>&1")
        lab.wait(lambda: "WATCHDOG_USEC=46000000" in lab.shell("remote1", "cat /run/notified"),
                 "WatchdogSec has grown")


if __name__ == "__main__":
    run_tests()
