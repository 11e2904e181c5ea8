#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The map of the web console: its picture, its predictions, and the constraints."""

import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../web")
from console_lab import ConsoleTest, run_console_tests  # noqa: E402

MARKUP = "<img src=x onerror=alert(1)>"
DUMMY = "ocf:heartbeat:Dummy op monitor interval=1s"
CONFIGURATION = f"""
property stonith-action=off
primitive power stonith:fence_lab
primitive ip {DUMMY}
primitive nginx {DUMMY}
primitive app {DUMMY}
primitive dongle {DUMMY}
primitive backup ocf:heartbeat:Dummy
primitive report {DUMMY} meta target-role=Stopped
primitive pg ocf:heartbeat:Stateful op monitor interval=1s role=Promoted op monitor interval=2s role=Unpromoted
clone db pg meta promotable=true
group web ip nginx
order db-first Mandatory: db:promote app:start
order app-first Mandatory: app web
order reports Optional: ( app dongle ) ( backup report )
colocation app-with-db inf: app db:Promoted
colocation backup-apart -inf: backup db:Promoted
location db-home db role=Promoted 100: node3
location web-home web 100: node3
location dongle-only dongle rule -inf: #uname ne node3 or rack eq "{MARKUP}"
rsc_ticket report-site site: report
"""


class Map(ConsoleTest):
    """The tests run in the order of their names; the last ones destroy nodes."""

    @classmethod
    def prepare_lab(cls):
        cls.lab.muster("node1", "configure", "load", "update", "-", text=CONFIGURATION)
        cls.lab.muster("node1", "wait")
        super().prepare_lab()

    def predict(self, name, verdict):
        """Selects by keyboard. Returns what the page predicts for each resource."""
        console = self.console
        if not console.value("!!document.querySelector('#placement')"):
            console.go("map")
        if console.has("Clear selection"):
            console.choose("Clear selection")
        console.choose(name)
        console.wait_text("#selection h3", f"If {name} fails")
        console.wait_text("#verdict", verdict)
        return console.value("""Object.fromEntries([...document.querySelectorAll("#prediction [data-name]")]
            .map(one => [one.dataset.name, one.innerText.split(/\\s+/).slice(2).join(" ")]))""")

    def instances(self):
        return {one["id"]: one for one in self.status("node2")["resources"] if one["kind"] == "primitive"}

    def test_1_picture(self):
        console = self.console
        console.go("map")
        for text in ("ip", "nginx", "group", "promoted", "dongle"):
            console.wait_text("[data-node=node3]", text)
        console.wait_text("[aria-label='Not running']", "report")
        console.wait_text(".map-devices", "power")
        for edge in ("order[data-name=db-first]", "together[data-name=app-with-db]", "apart[data-name=backup-apart]",
                     "optional[data-name=reports]"):
            console.wait(f"!!document.querySelector('#graph .map-{edge}')")
        self.check_page("map")
        console.click("#graph [aria-label=backup]")
        console.wait_text("#verdict", "The failure is not detected")
        self.assertEqual(console.value("location.hash"), "#/map?resource=backup")
        console.go(f"map?node={MARKUP.replace(' ', '+').replace('<', '%3C').replace('>', '%3E')}")
        console.wait_text("#selection", f'Node "{MARKUP}" does not exist')

    def test_2_constraints(self):
        console = self.console
        console.go("constraints")
        for text in ("First promote db, then start app.", "order db-first Mandatory: db:promote app:start",
                     "First start app and dongle, then start backup and report, but only if",
                     "Never run backup on the same node as the promoted instance of db.",
                     f"Never run dongle on a node, if the node is not node3 or rack is {MARKUP}.",
                     "Run report only while this site has the ticket site."):
            console.wait_text("#constraints", text)
        self.check_page("constraints")
        console.go("map?resource=report")
        for fields, statement in (
                ({"Type": "location", "Node": "node1", "Strength": "avoid"},
                 "location report-not-on-node1 report -100: node1"),
                ({"Type": "order", "Second resource": "web", "Kind": "Optional"},
                 "order report-before-web Optional: report:start web:start"),
                ({"Type": "colocation", "With resource": "db", "With role": "Promoted"},
                 "colocation report-with-db inf: report db:Promoted")):
            console.click("#selection .row:not(.apart) button")
            for label, value in fields.items():
                console.fill(label, value)
            if fields["Type"] == "order":
                console.fill("ID", "web")
                console.choose("Preview")
                console.wait_text("dialog", 'The ID "web" already exists')
                self.check_page("constraint-form")
                console.fill("ID", "")
            console.choose("Preview")
            console.apply(statement)
            console.wait("!document.querySelector('dialog')")
            self.assertIn(statement, self.good("configure", "show", node="node2"))
        console.go("constraints?resource=nginx")
        console.wait_text("#page main", "3 of 12 constraints")
        console.choose("Remove report-before-web")
        console.apply("report-before-web")
        self.assertNotIn("report-before-web", self.good("configure", "show", node="node2"))

    def test_3_viewer(self):
        console = self.console
        console.enter("bert")
        self.predict("app", "The cluster recovers")
        console.wait_text("#graph", "app")
        console.wait_text("#selection", "Always run app")
        self.assertFalse(console.has("Add constraint") or console.has("Remove app-first"))
        console.go("constraints")
        console.wait_text("#constraints", "order app-first")
        self.assertFalse(console.has("Add constraint") or console.has("Remove app-first"))

    def test_4_resource_failure_is_as_predicted(self):
        self.settle()
        predicted = self.predict("app", "The cluster recovers")
        self.assertEqual({name: text.split()[0] for name, text in predicted.items()},
                         {"app": "restarts", "ip": "restarts", "nginx": "restarts"})
        self.console.press("Escape", 27)
        self.console.wait("document.activeElement.textContent == 'app' && !document.querySelector('#selection')")
        before = self.instances()
        self.lab.shell("node3", "rm $(find /run -name Dummy-app.state)")
        self.lab.wait(lambda: self.instances()["app"]["since"] != before["app"]["since"], "app is recovered")
        self.settle()
        after = self.instances()
        self.assertEqual({name for name in after if after[name]["since"] != before[name]["since"]}, set(predicted))
        self.assertEqual([one["nodes"] for one in after.values()], [one["nodes"] for one in before.values()])

    def test_5_no_fence_device(self):
        self.good("resource", "stop", "power")
        self.addCleanup(self.good, "resource", "start", "power")
        self.settle()
        self.assertIn("stays down", self.predict("node3", "Fencing is not possible")["app"])

    def test_6_node_failure_is_as_predicted(self):
        self.settle()
        before = self.instances()
        predicted = self.predict("node3", "1 resource stays down")
        self.assertIn("dongle-only forbids it", predicted["dongle"])
        self.check_page("map-failure")
        self.lab.cut("node3")
        self.console.wait_text("[data-node=node3]", "offline")
        self.settle("node2")
        after = self.instances()
        for name in ("app", "ip", "nginx"):
            self.assertIn(f"moves to {after[name]['nodes'][0]} ", predicted[name])
            self.console.wait_text(f"[data-node={after[name]['nodes'][0]}]", name)
        self.assertEqual(after["dongle"]["nodes"], [])
        promoted = next(name for name, text in predicted.items() if text.startswith("is promoted"))
        self.assertEqual([one["nodes"] for one in after.values() if one["role"] == "Promoted"],
                         [before[promoted]["nodes"]])
        for name in before.keys() - predicted.keys():
            if not name.startswith("pg:"):  # Instances are renumbered.
                self.assertEqual(after[name]["nodes"], before[name]["nodes"], name)

    def test_7_loss_of_quorum_is_as_predicted(self):
        running = {name for name, one in self.instances().items() if one["nodes"]}
        predicted = self.predict("node1", "The cluster is without quorum")
        self.assertEqual({name for name, text in predicted.items() if text.startswith("stays down")}, running)
        self.check_page("map-quorum")
        self.lab.cut("node1")
        self.lab.wait(lambda: not any(one["state"] in ("started", "promoted", "unpromoted")
                                      for one in self.instances().values()), "nothing runs")
        self.assertFalse(self.status("node2")["cluster"]["quorate"])


if __name__ == "__main__":
    run_console_tests()
