#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Fence devices that do more, or less, than reset a node, and a link failure that needs
no fencing.

One agent switches nothing: it is a fabric switch that cuts a node off from its
disks, writes down what it is asked for, and lets the node run on. What such a
node does then is up to itself. The other one is one of two power supplies: it
cannot reboot, and calls the nodes by numbers of its own.
"""

import json
import os
import shutil
import sys
import time
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import DUMMY, Lab, LabTest, run_tests  # noqa: E402

HELPERS = "/usr/libexec/muster/pcmk:/usr/local/libexec/muster/pcmk"

AGENT = """#!/bin/sh
# Lets nodes in and out of a fabric that does not exist.
if [ "$1" = -o ]; then
    cat <<'END'
<resource-agent name="fence_fabric"><parameters><parameter name="plug"/>
</parameters><actions><action name="on" automatic="1" on_target="1"/>
<action name="off"/><action name="status"/><action name="monitor"/></actions>
</resource-agent>
END
    exit 0
fi
while IFS='=' read -r name value; do
    case $name in
    action) action=$value ;;
    plug) plug=$value ;;
    esac
done
echo "$action $plug" >>/var/log/fence-fabric
case $action-$plug in
status-broken) echo "no light in the fibre" >&2; exit 1 ;;
status-dark) exit 2 ;;
esac
exit 0
"""

# The node is off when both supplies are; the second one switches the lab's.
SUPPLY = """#!/bin/sh
if [ "$1" = -o ]; then
    cat <<'END'
<resource-agent name="fence_supply"><parameters><parameter name="plug"/>
<parameter name="rail"/></parameters><actions><action name="on"/>
<action name="off"/><action name="status"/><action name="list"/>
<action name="monitor"/></actions></resource-agent>
END
    exit 0
fi
while IFS='=' read -r name value; do
    case $name in
    action) action=$value ;;
    plug) plug=$value ;;
    rail) rail=$value ;;
    esac
done
echo "$(date +%s%N) $action $plug $rail" >>/var/log/fence-supply
case $action-$rail in
list-*) printf '71,node1\\n72,node2\\n73,node3\\n' ;;
monitor-* | status-* | *-first) ;;
*) printf 'action=%s\\nplug=node%s\\n' "$action" "${plug#7}" | fence_lab ;;
esac
"""


class Supplies(LabTest):
    """Machines with two power supplies, each on a switch of its own."""

    shares_lab = False

    def calls(self):
        """What all nodes have asked the switches for, in its order."""
        lines = [line.split(" ", 1) for node in self.lab.nodes
                 for line in self.lab.log(node, "fence-supply").splitlines()]
        return [what for _, what in sorted(lines)]

    def test_all_are_off_before_one_is_on(self):
        """An agent without reboot, a level of two devices, dynamic lists."""
        for node in self.lab.nodes:
            self.lab.write(node, "/usr/sbin/fence_supply", SUPPLY)
            self.lab.run(node, "chmod", "755", "/usr/sbin/fence_supply")
        self.good("configure", "load", "update", "-", text=f"""\
primitive first stonith:fence_supply params rail=first
primitive second stonith:fence_supply params rail=second
primitive service {DUMMY} op monitor interval=5s
location service-home service 100: node2
fencing_topology first,second
property stonith-enabled=true
""")
        self.settle()
        before = self.lab.node("node2")["pid"]
        self.done("node", "fence", "node2")
        self.lab.wait(lambda: "on 72 second" in self.calls(),
                      "node2 is switched on again")
        self.assertEqual([what for what in self.calls()
                          if what.startswith(("off", "on", "reboot"))],
                         ["off 72 first", "off 72 second",
                          "on 72 first", "on 72 second"])
        self.assertIn("list  first", self.calls())
        self.lab.wait(lambda: self.lab.node("node2")["pid"] not in (0, before),
                      "node2 boots")
        self.lab.wait_online(when="again")
        self.check_off()

    def check_off(self):
        """No supply is switched on after "off", whether it was requested or configured."""
        before = len(self.calls())
        self.lab.shell("node1", f"PATH={HELPERS}:$PATH stonith_admin --fence node2")
        self.good("resource", "param", "first", "set", "pcmk_reboot_action", "off")
        self.good("resource", "param", "second", "set", "pcmk_reboot_action", "off")
        self.settle()
        self.done("--wait", "node", "fence", "node2")
        self.assertEqual([what for what in self.calls()[before:] if what.startswith(("off", "on"))],
                         ["off 72 first", "off 72 second"] * 2)
        self.lab.fence_mode("fail")
        done = self.tool("--wait", "node", "fence", "node2", "--action", "off")
        self.assertEqual(done.returncode, 1)
        self.assertIn("cannot confirm", done.stderr)


@unittest.skipUnless(shutil.which("nft"), "nftables is not installed")
class OneWayLink(LabTest):
    """One node stops hearing another, so Corosync leaves out one of them."""

    @classmethod
    def prepare_lab(cls):
        cls.lab.muster("node1", "configure", "load", "update", "-", text="""\
primitive power stonith:fence_lab params pcmk_host_list="node1 node2 node3"
property stonith-enabled=true
""")

    def count(self, text, log="musterd.log"):
        return sum(self.lab.log(node, log).count(text) for node in self.lab.nodes)

    def drop(self, sender, receiver, match=""):
        address = self.lab.node(sender)["address"]
        self.lab.run(receiver, "nft", "-f", "-", text=f"""table inet link {{
chain in {{ type filter hook input priority 0; ip saddr {address} {match} drop; }}
}}
""")

    def test_a_node_that_still_answers_rejoins_and_is_not_fenced(self):
        lab = self.lab
        self.define("service")
        running = lab.both("/run/resource-agents/Dummy-service.state")
        lost = "left the membership unexpectedly"
        before = self.count(lost)
        self.drop("node1", "node2")
        lab.wait(lambda: self.count(lost) > before, "a node is left out")
        lab.run("node2", "nft", "delete table inet link")
        lab.wait_online(when="again")
        self.settle()
        self.assertEqual(self.status()["fencing"], [])
        self.assertEqual(lab.both("/run/resource-agents/Dummy-service.state"), running)
        self.check_delay_with_late_daemons()

    def check_delay_with_late_daemons(self):
        """The coordinator sees its link down, and must rely on the report of a witness. The
        delay is a lower bound, which a slow machine cannot violate."""
        lab = self.lab
        deaf = self.status()["cluster"]["coordinator"]
        lost, witness = (node for node in lab.nodes if node != deaf)
        down = ("is down", "corosync/corosync.log")
        before = self.count(*down)
        for node in lab.nodes:
            lab.freeze(node, "musterd")
        # Only Kronosnet's pings pass, not its data (type 0). Otherwise Corosync would form one
        # ring after another, which also delays the fencing.
        self.drop(lost, witness, "udp dport 5405 @th,72,8 0")
        self.drop(lost, deaf)
        lab.wait(lambda: self.count(*down) >= before + 2, "the link is down at both ends")
        # Three rounds of the token and consensus timeouts.
        earliest = time.monotonic() + 3 * 2.2 * lab.token_ms / 1000
        for node in lab.nodes:
            lab.thaw(node, "musterd")
        asked = lab.wait(lambda: lab.events("power-asked"), "a lasting failure leads to fencing")
        self.assertEqual(asked[0]["node"], lost)
        self.assertGreater(asked[0]["monotonic"], earliest)


class Fabric(LabTest):
    """A lab of its own for each test: nodes are lost."""

    shares_lab = False

    @classmethod
    def make_lab(cls):
        return Lab(3, "--boot-delay", "500")

    def prepare_nodes(self, reaction):
        for node in self.lab.nodes:
            self.lab.write(node, "/usr/sbin/fence_fabric", AGENT)
            self.lab.run(node, "chmod", "755", "/usr/sbin/fence_fabric")
        self.good(
            "configure", "load", "update", "-", text=f"""\
primitive fabric stonith:fence_fabric \\
  params pcmk_host_map="node1:p1 node2=p2;NODE3:p3" meta provides=unfencing
primitive disk {DUMMY} op monitor interval=5s
location disk-home disk 100: node2
property stonith-enabled=true fence-reaction={reaction}
""")
        self.lab.wait(lambda: self.place() == ["node2"],
                      "disk runs on node2")

    def place(self):
        """The nodes on which the service runs at one moment."""
        return [node for node, _ in
                self.lab.both("/run/resource-agents/Dummy-disk.state")]

    def calls(self, node):
        return self.lab.log(node, "fence-fabric").splitlines()

    def test_a_node_that_is_cut_off_ends_its_services_and_leaves(self):
        """The default: nobody keeps an address up that others have taken."""
        self.prepare_nodes("stop")
        self.assertIn("on p2", self.calls("node2"))
        self.assertFalse(any("on p2" in self.calls(node)
                             for node in ("node1", "node3")))
        daemon = self.lab.processes("node2", r"(^|/)musterd( |$)")
        self.done("node", "fence", "node2")
        self.lab.wait(lambda: any("off p2" in self.calls(node)
                                  for node in ("node1", "node3")),
                      "node2 is cut off")
        self.lab.wait(lambda: not set(daemon) & set(
            self.lab.processes("node2", r"(^|/)musterd( |$)")),
            "the daemon of node2 has left")
        self.lab.start_daemon("node2")  # It exits with status 0, so it stays stopped.
        self.lab.wait_online(when="again")
        self.lab.wait(lambda: self.calls("node2").count("on p2") > 1,
                      "node2 is let in again")
        self.settle()
        self.assertEqual(len(self.place()), 1)

    def test_a_node_that_is_cut_off_resets_itself(self):
        """fence-reaction=panic: no service of it is trusted to end."""
        self.prepare_nodes("panic")
        # A reset ends the node's own processes only where they have a
        # namespace of their own.
        self.assertNotEqual(self.lab.node("node2")["pid_namespace"],
                            os.stat("/proc/self/ns/pid").st_ino)
        before = self.lab.node("node2")["pid"]
        self.done("node", "fence", "node2")
        self.lab.wait(lambda: self.lab.node("node2")["pid"] != before,
                      "node2 is reset")
        self.lab.wait_online(when="again")
        self.settle()
        self.assertEqual(len(self.place()), 1)

    def test_dlm_controld_hears_when_a_node_was_fenced(self):
        """As it asks: the id of the node, and when that failed."""
        self.prepare_nodes("stop")
        words = f"PATH={HELPERS}:$PATH dlm_stonith"
        asked = f"node=2\nfail_time={self.lab.run('node1', 'date', '+%s').stdout}"
        for _ in range(2):  # The second time it has come about.
            self.lab.shell("node1", words, text=asked)
            self.assertEqual(sum(self.calls(node).count("off p2")
                                 for node in ("node1", "node3")), 1)

    def test_it_is_known_who_could_be_fenced(self):
        """Before it is needed: a wrong port, a device that does not answer."""
        self.prepare_nodes("stop")
        self.settle()
        told = self.good("fence", "check")
        self.assertEqual(told.count("can be fenced"), 3, told)
        self.assertIn("cannot shorten the wait", self.done("fence", "check", "--timeout", "30s").stderr)
        self.good("configure", "load", "update", "-", text="""\
primitive fabric stonith:fence_fabric \\
  params pcmk_host_map="node1:broken node2:dark node3.example.test:p3" meta provides=unfencing
""")
        self.lab.wait(lambda: any(
            problem["node"] == "node1" and "no light" in problem["text"]
            for problem in self.lab.muster_status("node3").get("problems", [])),
            "the cluster finds out by itself")
        self.assertIn("(blocked: node1 cannot be fenced: ",
                      self.good("simulate", "node-down", "node1", node="node3"))
        done = self.tool("fence", "check", "--format", "json")
        self.assertEqual(done.returncode, 4, done.stderr)
        nodes = {node["node"]: node for node in json.loads(done.stdout)["nodes"]}
        self.assertEqual([nodes[name]["can_be_fenced"] for name in
                          self.lab.nodes], [False] * 3, nodes)
        self.assertIn("no light", nodes["node1"]["devices"][0]["text"])
        self.assertIn("although it is online", nodes["node2"]["devices"][0]["text"])
        self.assertEqual(nodes["node3"]["devices"], [])
        self.assertIn('"node3.example.test:p3" in pcmk_host_map', nodes["node3"]["hint"])


if __name__ == "__main__":
    run_tests()
