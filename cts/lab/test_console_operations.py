#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Operations in the web console, and what it shows when its node fails."""

import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../web")
from console_lab import PASSWORD, ConsoleTest, run_console_tests, serve  # noqa: E402
from lab import DUMMY  # noqa: E402

MARKUP = "<b>x</b>"
CONFIGURATION = f"""\
primitive power stonith:fence_lab op monitor interval=60s
primitive mail {DUMMY}
primitive ip {DUMMY} op monitor interval=10s
primitive site {DUMMY} op monitor interval=10s
primitive ping {DUMMY} op monitor interval=10s
group web ip site
clone pings ping
"""


class Operations(ConsoleTest):
    def overrides(self):
        return [(one["kind"], one["resource"], one["node"]) for one in self.status()["overrides"]]

    def wait_overrides(self, *expected):
        self.lab.wait(lambda: self.overrides() == list(expected), f"the overrides are {expected}")

    def check_page(self, name):
        self.assertEqual(self.console.value("document.querySelectorAll('main b').length"), 0)
        super().check_page(name)

    def test_story(self):
        self.console.wait_text("#page", "First steps")
        self.console.pictures("empty")
        self.good("configure", "load", "update", "-", text=CONFIGURATION)
        self.good("node", "attribute", "node3", "set", "rack", MARKUP)
        self.settle()
        self.operate_resources()
        self.keep_maintenance()
        self.operate_node()
        self.read_checks()
        self.look_as_viewer()
        self.lose_daemon()
        self.lose_server()

    def operate_resources(self):
        console = self.console
        console.wait_text("#services", "site")
        console.wait_text("#devices", "power")
        self.assertNotIn("power", console.read("#services"))
        console.go("resources")
        console.wait_text("table", "mail")
        self.check_page("resources")
        console.fill("Find a resource", "pings")
        console.wait_text("#page", "4 of 8 resources")
        console.choose("ping:1")
        console.wait_text("#why", "ping:1")
        console.choose("Stop")
        console.apply("ping", reason=MARKUP)
        self.wait_overrides(("stopped", "pings", None))
        console.wait_text("#overrides", "kept stopped")
        console.wait("document.activeElement !== document.body")
        console.choose("Start")
        console.apply()
        self.wait_overrides()

        console.go("resource/web")
        node = self.resource("web")["nodes"][0]
        console.choose("Ban")
        console.choose("Preview")
        console.apply(node, reason=MARKUP)
        self.wait_overrides(("ban", "web", node))
        self.settle()
        self.good("resource", "fail", "site")
        console.wait_text("#problems", "site")
        console.wait_text("#overrides", MARKUP)
        self.check_page("resource")
        console.choose("Clean up site")
        console.apply()
        self.lab.wait(lambda: all(one["what"] != "site" for one in self.status()["problems"]), "no failure")
        console.go("")
        console.wait_text("#log", "site")
        self.check_page("overview")
        console.choose("Remove ban")
        console.apply()
        self.wait_overrides()
        self.good("configure", "property", "stop-all-resources=true")
        console.choose("Start all resources")
        console.apply()
        self.wait_overrides()

    def keep_maintenance(self):
        console = self.console
        console.send("Emulation.setTimezoneOverride", timezoneId="Asia/Kolkata")
        console.choose("Start maintenance")
        console.fill("Duration", "soon")
        console.choose("Preview")
        console.wait("document.querySelector('[aria-invalid]')?.value == 'soon'")
        console.fill("Ends", "date")
        console.focus("label", "Date and time")
        console.value("document.activeElement.value = '2099-01-02T12:00';"
                      "document.activeElement.dispatchEvent(new Event('input'))")
        self.check_page("maintenance")
        console.choose("Preview")
        console.apply()
        self.wait_overrides(("maintenance", None, None))
        self.assertEqual(self.status()["overrides"][0]["until"], "2099-01-02T06:30:00.000Z")
        console.go("nodes")
        console.wait_text("#maintenance", "until 2099-01-02 12:00:00")
        self.check_page("nodes")
        console.choose("End maintenance")
        console.apply()
        self.wait_overrides()

    def operate_node(self):
        console = self.console
        console.choose("node3")
        console.wait_text("#page", MARKUP)
        console.choose("Drain")
        console.choose("Preview")
        console.apply()
        self.wait_overrides(("standby", None, "node3"))
        console.choose("Bring online")
        console.apply()
        self.wait_overrides()

    def read_checks(self):
        console = self.console
        console.go("checks")
        console.wait_text("#check", "muster configure edit mail")
        console.wait_text("#audit", "The cluster ")
        self.check_page("checks")

    def look_as_viewer(self):
        console = self.console
        self.good("resource", "stop", "mail")
        console.enter("bert")
        for path in ("resource/mail", "node/node1"):
            console.go(path)
            console.wait_text("#state", "read-only access")
            self.assertIsNone(console.read("#page main button"))
        console.go("")
        console.wait_text("#overrides", "muster resource start mail")
        self.assertIsNone(console.read("#page main button"))
        console.enter("anna")

    def lose_daemon(self):
        """The socket is moved, because the other nodes would fence a node whose daemon has stopped."""
        console, socket = self.console, "/run/muster/musterd.sock"
        self.lab.run("node2", "mv", socket, f"{socket}.away")
        console.wait_text("#stale", 'musterd on node "node2"')
        self.lab.run("node2", "mv", f"{socket}.away", socket)
        console.wait("!document.querySelector('#stale')")

    def lose_server(self):
        console = self.console
        other = serve(self.lab, "node1", {"anna": "muster"})
        self.lab.fence_mode("fail")
        console.go("node/node2")
        self.lab.cut("node2")
        console.wait_text("#stale", 'node "node2"')
        self.assertIn("status unknown", console.value("document.title"))
        self.assertNotIn("ealthy", console.read("#page"))
        console.choose("Fence")
        self.check_page("stale")
        self.assertIsNone(console.read("dialog"))
        console.click("#stale a")
        console.wait(f"location.href == '{other}#/node/node2'")
        console.log_in("anna", PASSWORD)
        console.wait_text("#state", "unclean")
        self.check_page("unclean")
        console.wait_text("#state", "Confirm power-off")
        console.go("fencing")
        console.wait_text("#page main", "of node2 is failing with device power")
        console.go("failovers")
        console.wait_text("#page main", "(failing; retrying)")
        console.go("")
        console.choose("Confirm power-off of node2")
        console.wait_text("dialog", "can corrupt shared data")
        console.choose("Preview")
        console.fill("Type node2 to confirm", "node2")
        console.apply()
        self.lab.wait(lambda: not self.status()["nodes"][1]["unclean"], "node2 is confirmed as off")

        self.lab.fence_mode("ok")
        console.go("node/node3")
        console.choose("Fence")
        console.choose("Preview")
        console.fill("Type node3 to confirm", "node3")
        console.choose("Apply")
        self.lab.wait(lambda: any(one["target"] == "node3" for one in self.status()["fencing"]), "node3 is fenced")


if __name__ == "__main__":
    run_console_tests()
