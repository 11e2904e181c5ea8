#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The history in the web console: the event log, a failover in progress, and the graphs."""

import json
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../web")
from console_lab import ConsoleTest, run_console_tests  # noqa: E402
from lab import DUMMY, GATE, GATE_AGENT  # noqa: E402

MARKUP = "<img src=x onerror=alert(1)>"
SURVIVORS = ("node1", "node2")
SHUT = "/run/gate-slow-start-shut"
ROWS = "[...document.querySelectorAll('#events[aria-busy=false] tbody tr')]"
CHARTS = "[...document.querySelectorAll('.history-plot')].map(one => [...one.querySelectorAll('g')])"
RUNNING = "document.querySelector('#timeline [data-running]')?.closest('li').lastChild.textContent"


class History(ConsoleTest):
    def ask(self, request, user="root", **fields):
        done = self.lab.run("node2", "runuser", "-u", user, "--", "muster", "api", request, *(
            f"{name}={value if isinstance(value, str) else json.dumps(value)}"
            for name, value in fields.items()))
        return json.loads(done.stdout)

    def wait_rows(self, **fields):
        """Until the page shows the events that the daemon finds."""
        def is_same():
            notes = self.ask("history", limit=50, **fields)["notes"]
            return notes and self.console.value(f"{ROWS}.map(row => +row.dataset.key)") == [
                one["number"] for one in reversed(notes)]

        self.lab.wait(is_same, f"the page shows the events for {fields}")

    def search(self):
        console = self.console
        console.go("events")
        self.wait_rows(routine=False)
        self.good("resource", "stop", "pool", "--message", MARKUP)
        console.wait_text("#events", MARKUP)
        self.settle()
        console.wait_text("#reach", "reaches back to")

        console.fill("Show routine events", True)
        self.wait_rows()
        before = self.ask("history", limit=50)["next"]
        console.choose("Older")
        self.wait_rows(before=before)
        self.good("resource", "start", "pool")
        self.settle()
        self.wait_rows(before=before)

        console.fill("Search", "ONERROR img")
        self.wait_rows(text=MARKUP)
        console.go("events?until=2001-01-01T00:00")
        console.wait_text("#events", "No events match")
        console.go("events?resource=pool&node=node1")
        self.wait_rows(resource="a,b,c", node="node1", routine=False)
        console.choose("Cause")
        console.wait_text("#events", "by: revision")
        self.check_page("events")
        self.assertIn(MARKUP, self.good("events", "--text", "onerror", "--since", "1h"))
        self.assertEqual(self.good("events", "--text", "onerror", "--kind", "node"), "")

    def fail_over(self):
        console = self.console
        console.go("failovers")
        console.wait_text("#page main", "has recorded no failovers")
        for node in SURVIVORS:
            self.lab.run(node, "touch", SHUT)
        self.lab.fence_mode("fail")
        self.lab.cut("node3")
        console.choose("node3 was lost")
        console.wait_text("#waits", "Last error")
        console.wait_text("#waits", "start slow on")
        console.wait_text("#timeline", "fence node3 (failing; retrying)")
        self.lab.fence_mode("slow", 1000)
        console.wait_text("#waits", "The start of slow")
        console.wait(f"!document.querySelector('[data-running][data-kind=fence]') && {RUNNING}")
        console.wait(f"{RUNNING} != {json.dumps(console.value(RUNNING))}")
        self.check_page("failover-running")
        self.assertIsNone(self.ask("timeline")["settled_after_ms"])
        for node in SURVIVORS:
            self.lab.run(node, "rm", SHUT)
        console.wait_text("#summary", "The cluster was idle again")
        console.wait_text("#summary", "succeeded")
        console.wait_text("#unrecovered", "pinned")
        self.assertEqual(self.status()["down"], ["pinned"])
        console.choose("All failovers")
        console.wait_text("#failovers", "node3 was lost")
        self.check_page("failovers")
        console.go("events?kinds=fencing")
        self.wait_rows(kinds="fencing")
        console.choose("Failover")
        console.wait_text("#summary", "The cluster lost contact with node3")

    def draw_graphs(self):
        console = self.console
        console.go("graphs")
        console.wait(f"{CHARTS}.length == 3")
        self.assertEqual(sorted(console.value(f"{CHARTS}[0].map(one => one.dataset.name)")), self.lab.nodes)
        self.assertEqual(sum(console.value(f"{CHARTS}[2].map(one => +one.lastChild.getAttribute('height'))")),
                         self.ask("timeline")["settled_after_ms"])
        self.check_page("graphs")
        console.value("""(plot => plot.dispatchEvent(new PointerEvent("pointermove",
            {clientX: plot.getBoundingClientRect().right - 2})))(document.querySelector("#durations .history-plot"))""")
        console.wait_text(".history-tip", "Fencing: ")
        console.click("#durations .history-series button")
        console.wait(f"{CHARTS}[2].length == 2")
        console.choose("Hide node1")
        console.wait(f"{CHARTS}[0].some(one => one.dataset.name == 'Maximum')")

    def fail_start(self):
        console = self.console
        self.good("configure", "primitive", "broken", DUMMY, "params", "state=/missing/state")
        self.settle()
        console.enter("bert")
        console.go("events?text=broken+failed")
        self.wait_rows(text="broken failed", routine=False)
        console.choose("Failover")
        console.wait_text("#summary", "Recovery of broken failed")
        console.wait_text("#unrecovered", "Did not recover")
        console.wait_text("#timeline", "(failed)")
        self.check_page("failover-failed")

    def restrict(self):
        self.good("configure", "load", "update", "-", text="""\
role part read xpath:/cib deny ref:slow deny xpath:"//*[@uname='node1']"
acl_target carl part
property enable-acl=true
""")
        self.follow("node2")
        for text in ("onerror", "slow", "node1"):
            self.assertTrue(self.ask("history", text=text)["notes"])
            found = self.ask("history", "carl", text=text, limit=1)
            self.assertEqual((found["notes"], found["next"]), ([], None), text)
        self.assertEqual(len(self.ask("history", "carl", limit=5)["notes"]), 5)
        load = self.ask("load-history", "carl", node="node1")
        self.assertEqual(sorted(one["node"] for one in load["nodes"]), ["node2", "node3"])
        self.assertEqual(load["series"], [])

    def test_history(self):
        self.lab.install_agent("Gate", GATE_AGENT)
        self.good("configure", "load", "update", "-", text=f"""\
primitive power stonith:fence_lab
primitive slow {GATE} op start timeout=1h
primitive pinned {DUMMY}
location slow-home slow 100: node3
location pinned-home pinned rule -inf: #uname ne node3
""" + "".join(f"primitive {name} {DUMMY}\n" for name in "abc") + """\
group members a b c
clone pool members
""")
        self.settle()
        self.lab.wait(lambda: len(self.ask("load-history")["nodes"]) == 3, "all report their load")
        self.search()
        self.fail_over()
        self.draw_graphs()
        self.fail_start()
        self.restrict()


if __name__ == "__main__":
    run_console_tests()
