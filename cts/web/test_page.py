#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What people see on the page, and do there, in a browser before a cluster that is
played."""

import os
import re
import shutil
import sys
import unittest

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
from browser import Browser  # noqa: E402
from cluster import PASSWORD, Cluster, example, large  # noqa: E402

SKIPPED = 77
PROGRAM = "daemon/web/muster-web"
RESOURCES_COUNT = 1000
MEMORY_KIB_MAX = 16 * 1024
WHY = [{"instance": "cache", "role": "Started", "node": "alpha",
        "sentence": "runs on alpha because it runs there", "nodes": []}]
PLAN = {"plan": {"actions": [{"task": "stop", "resource": "cache", "node": "alpha",
                              "interval": 0, "cause": "an operator moves it"}],
                 "services": [{"text": "cache: down for 2 s (alpha to beta)"}],
                 "warnings": []}, "alarm": "after it no node may be lost"}
ROWS = """[...document.querySelectorAll("#services .service")].map(row =>
    [row.querySelector(".name").innerText, row.querySelector(".state").lastChild.data])"""


def is_sanitized():
    if not os.path.exists(PROGRAM):
        return False
    with open(PROGRAM, "rb") as file:
        return b"__asan_init" in file.read()


class Page(unittest.TestCase):
    """Each test has a cluster; the browser is that of all."""

    @classmethod
    def setUpClass(cls):
        cls.browser = cls.enterClassContext(Browser())

    def cluster(self, status):
        cluster = self.enterContext(Cluster(status, program=PROGRAM))
        cluster.deeds = {
            "why": lambda _: (0, WHY, ""), "audit": lambda _: (0, {"events": []}, ""),
            "move": lambda deed: (0, PLAN, "") if deed["preview"]
            else (0, {"text": "durable on 2 of 2 nodes"}, "")}
        return cluster

    def enter(self, cluster):
        self.browser.open(f"http://{cluster.address}/")
        self.browser.log_in("anna", PASSWORD)
        self.browser.wait("!!document.querySelector('#services .service, #services .folded')")

    def test_same_tree_as_status(self):
        """Who has learnt one of them can read the other."""
        for name in ("degraded", "outage", "healthy"):
            with open(f"{HERE}/../status/{name}.txt", encoding="utf-8") as file:
                text = file.read().partition("RESOURCES")[2]
            told = re.findall(r"^ +(\S+)(?:  \S+ \d+/\d+)? +[●◉✗○◌] ([a-z]+(?: [a-z]+)*)",
                              text, re.M)
            cluster = self.cluster(example(name))
            self.enter(cluster)
            self.assertEqual(self.browser.value(ROWS), [list(row) for row in told], name)
            self.assertEqual(self.browser.nameless(), [], name)

    def test_text_stays_text(self):
        """An agent's last words, or a name, are no markup."""
        evil = "<img src=x onerror=\"document.title='taken'\"><b>bold</b>"
        status = example("degraded")
        status["problems"][0].update(what=evil, text=evil, next=evil, clear=evil)
        status["resources"][7]["reason"] = evil
        status["nodes"][0].update(name=evil, reason=evil)
        status["cluster"].update(name=evil, survives=evil)
        cluster = self.cluster(status)
        cluster.history["notes"] = [{"id": "n", "at": status["now"], "kind": "node",
                                     "text": evil}]
        self.enter(cluster)
        self.browser.wait_text("#log", evil)
        self.assertIn(evil, self.browser.read("#problems"))
        self.assertEqual(self.browser.value("document.querySelectorAll('img, b').length"), 0)

    def test_plan_comes_first(self):
        """A service is moved by keyboard alone: first to look, then for real."""
        browser, cluster = self.browser, self.cluster(example("degraded"))
        with cluster.hello_lock:  # The permissions arrive after the page is drawn.
            self.enter(cluster)
            browser.value("document.querySelector('#services [data-name=cache]').focus()")
            browser.press("Enter", 13, "\r")
            browser.wait_text("#why", "because it runs there")
            self.assertNotIn("read-only access", browser.read("#panel"))
        browser.wait("!!document.querySelector('[data-do=move]')")
        browser.value("document.querySelector('[data-do=move]').focus()")
        browser.press("Enter", 13, "\r")
        browser.wait_text("#plan", "cache: down for 2 s")
        browser.wait_text("#plan", "After it no node may be lost")
        browser.wait("document.activeElement.id == 'apply'")
        self.assertEqual([one["preview"] for one in cluster.asked if one["do"] == "move"],
                         [True])
        browser.press("Enter", 13, "\r")
        browser.wait_text("#outcome", "Done")
        self.assertEqual([one["preview"] for one in cluster.asked if one["do"] == "move"],
                         [True, False])
        browser.press("Escape", 27)
        browser.wait("!document.querySelector('#panel').open")
        self.assertEqual(browser.value("document.activeElement.dataset.name"), "cache")

    def test_changes_come_by_themselves(self):
        browser, cluster = self.browser, self.cluster(example("healthy"))
        self.enter(cluster)
        self.assertRegex(browser.read("#health"), "Healthy(?! but)")
        cluster.status = example("outage")
        cluster.tell()
        browser.wait_text("#health", "Outage")
        browser.wait_text("#news", "no quorum")

    def test_picture_grows_with_its_failover(self):
        browser, cluster = self.browser, self.cluster(example("degraded"))
        failover = {"id": "f", "node": "gamma", "lost": cluster.status["now"], "lost_ms": 1,
                    "settled_after_ms": None, "steps": []}
        cluster.history["failovers"] = [failover]
        cluster.timelines["f"] = failover
        self.enter(cluster)
        browser.wait("timelines.has('f')")
        browser.wait_text("#failovers", "Recovery is in progress")
        self.assertEqual(browser.value("document.querySelectorAll('.picture').length"), 0)
        failover["fence_done_after_ms"] = 300
        cluster.tell()
        browser.wait_text("#failovers", "fence gamma")

    def test_heading_claims_only_what_is_true(self):
        browser, cluster = self.browser, self.cluster(example("healthy"))
        cluster.status["cluster"].update(tolerates=0, verdict="web is not recovered")
        self.enter(cluster)
        self.assertRegex(browser.read("#health"), "(?s)at risk.*web is not recovered")
        waiting = example("outage")
        waiting["cluster"]["waiting_for"] = "beta"
        cluster.status = waiting
        cluster.tell()
        browser.wait_text("#health", "waiting for beta")
        self.assertNotIn("no quorum", browser.read("#health"))

    def test_who_may_look_is_offered_nothing(self):
        browser, cluster = self.browser, self.cluster(example("degraded"))
        cluster.may_change = False
        self.enter(cluster)
        browser.click("#services [data-name=cache]")
        browser.wait_text("#panel", "read-only access")
        self.assertEqual(browser.value("document.querySelectorAll('[data-do]').length"), 0)

    def test_door(self):
        """Without a login there is nothing; with one, only for the page itself."""
        browser, cluster = self.browser, self.cluster(example("degraded"))
        browser.open(f"http://{cluster.address}/")
        browser.log_in("anna", "wrong")
        browser.wait_text("#refusal", "Name or password is wrong")
        codes = ("(async () => (await Promise.all(['status', 'history', 'why', 'events']"
                 ".map(path => fetch(`/api/${path}`)))).map(one => one.status))()")
        self.assertEqual(browser.value(codes), [401] * 4)
        self.enter(cluster)
        forged = ("fetch('/api/do', {method: 'POST', headers: {'Content-Type': '%s'},"
                  " body: '{\"do\": \"move\"}'}).then(answer => answer.status)")
        self.assertEqual(browser.value(forged % "application/json"), 401)
        self.assertEqual(browser.value(forged % "text/plain"), 415)
        self.assertEqual(cluster.asked, [])

    def test_other_ports_receive_no_session(self):
        """A browser would send a cookie to every service of the host."""
        browser, cluster = self.browser, self.cluster(example("degraded"))
        self.enter(cluster)
        self.assertEqual(browser.send("Network.getCookies")["cookies"], [])
        self.enter(self.cluster(example("healthy")))
        browser.open(f"http://{cluster.address}/")
        browser.wait_text("#services", "cache")

    def test_late_401_keeps_the_focus(self):
        """Otherwise the password is typed into the name field."""
        browser, cluster = self.browser, self.cluster(example("degraded"))
        browser.open(f"http://{cluster.address}/")
        browser.wait("document.activeElement.name == 'user'")
        browser.type("anna")
        browser.press("Tab", 9)
        self.assertEqual(browser.value("ask('/api/status').catch(error => error.message)"),
                         "authentication required")
        self.assertEqual(browser.value("document.activeElement.name"), "password")

    def test_guessing_is_slow(self):
        browser, cluster = self.browser, self.cluster(example("degraded"))
        browser.open(f"http://{cluster.address}/")
        browser.wait("document.activeElement.name == 'user'")
        guess = ("fetch('/api/login', {method: 'POST', headers: {'Content-Type':"
                 " 'application/json'}, body: '{\"user\": \"anna\", \"password\": \"a\"}'})"
                 ".then(answer => answer.status)")
        self.assertEqual([browser.value(guess) for _ in range(7)][-1], 429)

    @unittest.skipIf(is_sanitized(), "sanitizers need memory of their own")
    def test_large_cluster_needs_little_memory(self):
        browser, cluster = self.browser, self.cluster(large(RESOURCES_COUNT))
        self.enter(cluster)
        for _ in range(20):
            browser.value("ask('/api/status').then(() => ask('/api/history')).then(() => 1)")
        with open(f"/proc/{cluster.process.pid}/status", encoding="ascii") as file:
            peak = int(re.search(r"VmHWM:\s+(\d+)", file.read()).group(1))
        print(f"{RESOURCES_COUNT} services: at most {peak} KiB", flush=True)
        self.assertLess(peak, MEMORY_KIB_MAX)


if __name__ == "__main__":
    if not shutil.which("chromium") or not os.path.exists(PROGRAM):
        print("needs chromium and muster-web; cts/packages installs what tests need")
        sys.exit(SKIPPED)
    unittest.main(verbosity=2)
