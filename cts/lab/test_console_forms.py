#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The console's forms for resources, fence devices and options, verified from outside the page."""

import json
import os
import sys
import xml.etree.ElementTree as ET
from xml.sax.saxutils import escape, quoteattr

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../web")
from console_lab import ConsoleTest, run_console_tests  # noqa: E402

MARKUP = '<img src=x onerror="alert(1)">'
ODD = f"{MARKUP} 'q' \\ &amp;\tü漢 "
AGENT = f"""#!/bin/sh
state=/run/marked-$OCF_RESOURCE_INSTANCE
case $1 in
start) touch "$state";;
stop) rm -f "$state";;
monitor) [ -e "$state" ] || exit 7;;
meta-data) cat <<'END'
<resource-agent name="Marked"><version>1.1</version>
<shortdesc>{escape(MARKUP)}</shortdesc><longdesc>{escape(MARKUP)}</longdesc><parameters>
<parameter name="old"><deprecated/><shortdesc>Old</shortdesc><content type="string"/></parameter>
<parameter name="size"><content type="integer" default="3"/></parameter>
<parameter name="password"><content type="string"/></parameter>
<parameter name="kind"><content type="select"><option value={quoteattr(MARKUP)}/></content></parameter>
<parameter name="text" required="1"><shortdesc>{escape(MARKUP)}</shortdesc>
<longdesc>Long {escape(MARKUP)}</longdesc><content type="string"/></parameter>
</parameters><actions><action name="start" timeout="33s"/><action name="stop" timeout="34s"/>
<action name="monitor" timeout="35s" interval="7s"/></actions></resource-agent>
END
esac
"""


class Forms(ConsoleTest):
    @classmethod
    def prepare_lab(cls):
        cls.lab.install_agent("Marked", AGENT)
        super().prepare_lab()

    def element(self, name):
        return ET.fromstring(self.good("configure", "show", "xml", "--full")).find(f".//*[@id='{name}']")

    def pairs(self, name):
        return {pair.get("name"): pair.get("value") for pair in self.element(name).findall("*/nvpair")}

    def operations(self, name):
        return [(op.get("name"), op.get("interval"), op.get("timeout"), op.get("role"))
                for op in self.element(name).iter("op")]

    def begin(self, path, search, agent, name):
        self.console.go(path)
        self.console.fill("Search agents", search)
        self.console.choose(agent)
        self.console.fill("Name", name)

    def apply(self, *expected):
        self.console.choose("Preview")
        self.console.apply(*expected)

    def assert_marked(self, label, value, problem):
        self.console.choose("Preview")
        self.console.wait_text(".field:has([aria-invalid]) .bad", problem)
        self.console.wait("document.activeElement.matches('[aria-invalid]')")
        marked = self.console.value("(one => [one.labels[0].firstChild.data, one.value])(document.activeElement)")
        self.assertEqual(marked, [label, value])

    def test_1_fence_devices(self):
        console = self.console
        console.go("fencing")
        console.wait_text("#page main", "Otherwise use self-fencing")
        console.pictures("fencing-empty")
        self.begin("new-fence-device", "lab", "stonith:fence_lab", "power")
        console.fill("pcmk_host_list", "node1 node3")
        self.apply("fence_lab")
        self.assertEqual(self.pairs("power"), {"pcmk_host_list": "node1 node3"})
        console.wait_text("[aria-label='Fence devices']", "node1, node3")
        self.settle()
        console.choose("Test power")
        console.wait_text("#fence-test", "Passed: 2 checks")
        console.wait_text("#fence-test", "Cannot be fenced now: node2")
        console.choose("Close")
        console.choose("Edit power")
        console.fill("password", "wrong")
        self.apply()
        console.wait_text("#page h1", "power")
        console.go("fencing")
        console.choose("Test power")
        console.wait_text("#fence-test", "Failed: 2 of 2")
        self.check_page("fence-test")
        console.choose("Close")
        self.check_page("fencing")
        console.choose("Edit power")
        console.fill("pcmk_host_list", "")
        console.fill("password", "")
        self.apply()
        self.assertEqual(self.pairs("power"), {})
        self.good("resource", "cleanup", "power")
        self.assertEqual(self.status()["fencing"], [])
        self.assertTrue(all(self.lab.is_on(node) for node in self.lab.nodes))

    def test_2_values_survive(self):
        console = self.console
        self.good("configure", "rsc_defaults", "migration-threshold=42")
        self.begin("new-resource", "marked", "ocf:lab:Marked", "odd")
        self.assert_marked("text", "", "required")
        console.fill("text", ODD)
        console.send("Input.dispatchKeyEvent", type="keyDown", key="Enter", modifiers=8)
        console.type("second")
        console.fill("password", "s3cret <b>")
        self.assertEqual(console.value("document.activeElement.type"), "password")
        console.fill("kind", MARKUP)
        console.fill("size", "big")
        self.assert_marked("size", "big", "integer")
        self.check_page("new-resource")
        console.fill("size", "")
        self.apply()
        values = {"text": f"{ODD}\nsecond", "password": "s3cret <b>", "kind": MARKUP}
        self.assertEqual(self.pairs("odd"), values)
        self.assertEqual(self.operations("odd"),
                         [("monitor", "7s", "35s", None), ("start", "0s", "33s", None), ("stop", "0s", "34s", None)])
        console.wait_text(".resource-pairs", MARKUP)
        self.assertNotIn("s3cret", console.read("#page main"))
        self.check_page("definition")

        console.choose("Edit")
        console.choose("Preview")
        console.wait_text("#page form [role=alert]", "changed nothing")
        console.fill("Timeout", "long")
        self.assert_marked("Timeout", "long", "duration")
        console.fill("Timeout", "40s")
        console.choose("Remove operation stop")
        self.good("resource", "meta", "odd", "set", "priority", "5")
        console.choose("Preview")
        console.wait_text("#page form [role=alert]", "Someone else has changed")
        self.assertEqual(len(self.operations("odd")), 3)
        console.choose("Discard my changes and reload")
        console.fill("priority", "6")
        console.value("history.back()")
        console.wait_text("#state", "ocf:lab:Marked")
        console.value("history.forward()")
        console.focus("label", "priority")
        self.assertEqual(console.value("document.activeElement.value"), "6")
        console.wait("!!document.querySelector('[placeholder=\"default: 42\"]')")
        console.fill("Timeout", "40s")
        console.choose("Remove operation stop")
        self.define("a", "b")
        self.apply()
        self.assertEqual(self.pairs("odd"), {**values, "priority": "6"})
        self.assertEqual(self.operations("odd"), [("monitor", "7s", "40s", None), ("start", "0s", "33s", None)])
        self.assertFalse(console.value("!!document.querySelector('#page img')"))

    def test_3_groups_and_clones(self):
        console = self.console
        self.define("a", "b")
        console.go("resource/a")
        console.choose("Group")
        console.fill("Resource to add", "b")
        console.choose("Add member")
        console.choose("Move b up")
        self.check_page("group")
        self.define("c")
        self.good("configure", "group", "a-group", "c")
        console.choose("Preview")
        console.wait_text("dialog", 'The ID "a-group" already exists')
        self.good("configure", "delete", "a-group")
        self.apply()
        self.assertEqual([one.get("id") for one in self.element("a-group")], ["b", "a"])
        console.wait_text("#page h1", "a-group")
        console.choose("Edit")
        console.choose("Move b down")
        self.apply()
        self.assertEqual([one.get("id") for one in self.element("a-group")], ["a", "b"])
        console.choose("Clone")
        self.apply()
        console.wait_text("#page h1", "a-group-clone")
        self.assertEqual(self.element("a-group-clone")[0].get("id"), "a-group")
        console.choose("Unclone")
        console.apply()
        console.choose("Ungroup")
        console.choose("Apply")
        console.wait_text("#outcome", "Done")
        console.go("nodes")  # The completed change must not take the user elsewhere.
        self.assertEqual(console.value("location.hash"), "#/nodes")
        self.assertIsNone(self.element("a-group"))
        self.assertIsNotNone(self.element("b"))

        self.begin("new-resource", "stateful", "ocf:pacemaker:Stateful", "db")
        console.fill("Runs", "promotable")
        self.apply()
        self.assertEqual(self.pairs("db-clone"), {"promotable": "true"})
        self.assertEqual([role for name, _, _, role in self.operations("db") if name == "monitor"], [None, "Promoted"])
        self.settle()
        console.go("resource/db-clone")
        console.choose("Delete")
        console.apply("db")
        self.assertIsNone(self.element("db"))
        self.settle()
        self.assertEqual([one for one in self.status()["resources"] if one["id"].startswith("db")], [])

    def test_4_options(self):
        console = self.console
        self.good("configure", "property", "stonith-timeout=70s")
        console.go("options")
        console.wait("[...document.querySelectorAll('input')].some(one => one.value == '70s')")
        console.fill("fencing-timeout", "80s")
        console.fill("resource-stickiness", "100")
        console.choose("More cluster options")
        console.fill("Search cluster options", "batch")
        console.fill("batch-limit", "many")
        self.assert_marked("batch-limit", "many", "integer")
        self.check_page("options")
        console.fill("batch-limit", "9")
        self.apply()
        for text in ("stonith-timeout=80s", "batch-limit=9", "resource-stickiness=100"):
            self.assertIn(text, self.configuration())
        self.assertNotIn("fencing-timeout", self.configuration())
        rows = json.loads(self.good("configure", "describe", "device", "--format", "json"))["options"]
        self.assertIn(("pcmk_off_timeout", "duration", "60s"),
                      [(one["name"], one["type"], one["default"]) for one in rows])

    def test_5_viewer(self):
        console = self.console
        self.good("configure", "primitive", "shown", "ocf:lab:Marked", "params", "text=plain", "password=s3cret")
        console.enter("bert")
        for path, text in (("fencing", "Self-fencing"), ("resource/shown", "plain"), ("options", "You may not"),
                           ("resource/shown/edit", "You may not"), ("new-resource", "You may not")):
            console.go(path)
            console.wait_text("#page main", text)
            self.assertNotIn("s3cret", console.read("#page main"))
            for control in ("Preview", "Edit", "Delete", "Group", "Edit power", "Add fence device"):
                self.assertFalse(console.has(control), (path, control))

    def test_6_installed_agents(self):
        """Only previews: these agents must not run here."""
        console = self.console
        console.enter("anna")
        for path, agent, values, expected in (
                ("new-resource", "ocf:heartbeat:IPaddr2", {"ip": "10.77.0.99"}, "ip=10.77.0.99"),
                ("new-resource", "ocf:muster:ip", {"ip": "10.77.0.99"}, "ip=10.77.0.99"),
                ("new-resource", "ocf:heartbeat:nginx", {}, "monitor"),
                ("new-resource", "systemd:getty@tty9", {}, "timeout=100s"),
                ("new-fence-device", "stonith:fence_ipmilan",
                 {"ip": "10.77.0.98", "password": "s3cret", "pcmk_host_map": "node1:1"}, "node1:1")):
            console.go("fencing")
            self.begin(path, "virtual ip" if agent == "ocf:muster:ip" else agent, agent, "trial")
            for label, value in values.items():
                console.fill(label, value)
            console.pictures(agent.split(":")[-1])
            console.choose("Preview")
            console.wait(f"document.querySelector('#plan')?.textContent.includes({json.dumps(expected)})")
            console.choose("Cancel")
        self.assertIsNone(self.element("trial"))

    def test_6_protect(self):
        console = self.console
        console.enter("anna")
        console.go("resources")
        console.choose("Protect a service")
        console.fill("Name", "vip")
        console.fill("Stateless", True)
        console.fill("Systemd units", "postgresql")
        console.fill("Maximum lag", "much")
        self.assert_marked("Maximum lag", "much", "such as 16MB")
        console.fill("Systemd units", "")
        console.fill("Virtual IP address", "10.77.0.999")
        self.assert_marked("Virtual IP address", "10.77.0.999", "unicast address")
        console.fill("Virtual IP address", "10.77.0.97")
        console.fill("Limit to nodes", "nowhere")
        self.assert_marked("Limit to nodes", "nowhere", "or all")
        console.fill("Limit to nodes", "all")
        console.pictures("protect")
        self.apply("ip=10.77.0.97")
        self.assertEqual(self.pairs("vip")["stateless"], "true")
        console.choose("Unprotect")
        console.apply("keep the address", "No resource is interrupted")
        self.assertIsNone(self.element("vip"))

    def test_6_protect_data(self):
        console = self.console
        console.enter("anna")
        console.go("resources")
        console.choose("Protect a service")
        console.fill("Systemd units", "mariadb apache2")
        console.fill("Data directories", "/var/lib/mysql /var/www")
        console.fill("Disk for the data", "a disk")
        console.wait_text("#protect-command",
                          "muster protect mariadb apache2 --data /var/lib/mysql --data /var/www --disk 'a disk'")
        self.assert_marked("Disk for the data", "a disk", "a block device")
        console.fill("Data directories", "/var/www /var/www/html")
        self.assert_marked("Data directories", "/var/www /var/www/html", "are nested")

    def test_7_one_role(self):
        """What the form does not show, and what the user may not read, is kept."""
        console = self.console
        self.good("configure", "load", "update", "-", text="""
primitive other ocf:lab:Marked params text=x password=s3cret
primitive twin ocf:lab:Marked params $id-ref=shared
primitive own ocf:lab:Marked params 2: rule #uname eq node1 size=1 params $id=shared 1: text=x size=2 \\
    op monitor interval=9s start-delay=1s
role owner write ref:own read cib
acl_target carl owner
property enable-acl=true
""")
        before = ET.tostring(self.element("own")).decode()
        console.enter("carl")
        console.go("resource/other/edit")
        console.wait_text("#page main", "You may not")
        console.go("resource/own/edit")
        console.wait_text("#page main", "come from rules")
        console.wait_text("#page main", "can also change twin")
        console.fill("size", "77")
        self.apply()
        self.assertEqual(ET.tostring(self.element("own")).decode(), before.replace('value="2"', 'value="77"'))
        self.assertEqual(self.pairs("other")["password"], "s3cret")


if __name__ == "__main__":
    run_console_tests()
