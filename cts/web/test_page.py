#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What people see on the page, and do there, in a browser before a cluster that is
played."""

import json
import os
import re
import shutil
import signal
import sys
import threading
import unittest

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
from cluster import PASSWORD, Cluster, example, generate, large  # noqa: E402
from console_lab import Console  # noqa: E402
sys.path.append(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
import suite  # noqa: E402

SKIPPED = 77
PROGRAM = "daemon/web/muster-web"
RESOURCES_COUNT = 1000
MEMORY_KIB_MAX = 16 * 1024
WHY = [{"instance": "cache", "role": "Started", "node": "alpha",
        "sentence": "runs on alpha because it runs there", "nodes": []}]
PLAN = {"plan": {"actions": [{"id": 0, "after": [], "task": "stop", "resource": "cache", "node": "alpha",
                              "interval": 0, "cause": "an operator moves it"}],
                 "services": [{"service": "cache", "kind": "pauses", "from": "alpha", "to": "beta",
                               "begin_ms": 0, "end_ms": 2000, "measured": True}],
                 "warnings": [], "stopped": []}, "alarm": "after it no node may be lost"}
ROWS = """[...document.querySelectorAll("%s .service")].map(row =>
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
        cls.browser = cls.enterClassContext(Console(None, ""))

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
            for place, is_device in (("#services", False), ("#devices", True)):
                self.assertEqual(self.browser.value(ROWS % place),
                                 [list(row) for row in told if row[0].startswith("ipmi") == is_device], name)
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

    def test_names_keep_their_case(self):
        self.enter(self.cluster(example("degraded")))
        for text in ("alpha cannot be fenced", "cache: stopped", "fence_lab: cannot log in", "node9 is lost"):
            self.assertEqual(self.browser.evaluate("core/format.js", f"sentence({text!r})"), text)
        self.assertEqual(self.browser.evaluate("core/format.js", "sentence('failed: alpha')"), "Failed: alpha")

    def test_an_instance_that_does_not_serve_is_not_counted(self):
        self.enter(self.cluster(example("degraded")))
        for field, count in (("", 1), ("serving: false", 0)):
            call = f"tallyOf({{one: {{nodes: ['alpha'], {field}}}, below: []}}).active"
            self.assertEqual(self.browser.evaluate("core/status.js", call), count)

    def test_plan_comes_first(self):
        """A service is moved by keyboard alone: first to look, then for real."""
        browser, cluster = self.browser, self.cluster(example("degraded"))
        cluster.answers["permissions"] = None  # They arrive after the page is drawn.
        self.enter(cluster)
        browser.value("document.querySelector('#services [data-name=cache]').focus()")
        browser.press("Enter", 13, "\r")
        browser.wait_text("#why", "because it runs there")
        self.assertNotIn("read-only access", browser.read("#state"))
        del cluster.answers["permissions"]
        browser.choose("Move")
        browser.choose("Preview")
        browser.wait_text("#plan", "down for about 2.0 s")
        browser.wait_text("#plan", "After it no node may be lost")
        browser.focus("button", "Apply")
        self.assertEqual([one["preview"] for one in cluster.asked if one["do"] == "move"],
                         [True])
        browser.press("Enter", 13, "\r")
        browser.wait_text("#outcome", "Done")
        self.assertEqual([one["preview"] for one in cluster.asked if one["do"] == "move"],
                         [True, False])
        browser.press("Escape", 27)
        browser.wait("!document.querySelector('dialog')")
        self.assertEqual(browser.value("document.activeElement.textContent"), "Move")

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
        asked = threading.Event()
        cluster.answers["timeline"] = lambda _: (dict(failover), asked.set())[0]
        self.enter(cluster)
        self.assertTrue(asked.wait(60))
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
        browser.wait_text("#state", "read-only access")
        self.assertEqual(browser.value("document.querySelectorAll('#page main button').length"), 0)

    def test_click_follows_an_element_that_moves(self):
        self.browser.open("data:text/html,<button id=decoy hidden>a</button><button id=aim>b</button><script>"
                          "clicks = []; onclick = event => clicks.push(event.target.id);"
                          "onmousedown = () => decoy.hidden = false</script>")
        self.browser.wait("!!window.onmousedown")
        self.browser.click("#aim")
        self.assertEqual(self.browser.value("clicks"), ["aim"])

    def test_stale_page_says_why_and_recovers(self):
        browser, cluster = self.browser, self.cluster(example("healthy"))
        cluster.status["cluster"]["local"] = "node1"
        self.enter(cluster)
        answer = threading.Event()
        self.addCleanup(answer.set)
        cluster.answers["status"] = lambda _: answer.wait(120) and cluster.status
        self.expect_stale('No response from musterd on node "node1"')
        answer.set()
        browser.wait_text("#health", "Healthy")

        cluster.process.send_signal(signal.SIGSTOP)  # Like a power cut, this closes no connection.
        self.addCleanup(cluster.process.send_signal, signal.SIGCONT)
        self.expect_stale('No response from node "node1"')
        cluster.process.send_signal(signal.SIGCONT)
        browser.wait_text("#health", "Healthy")

        cluster.status["cluster"]["quorate"] = False
        cluster.tell()
        self.expect_stale('no quorum on node "node1"')
        self.assertEqual(cluster.asked, [])

    def expect_stale(self, cause):
        self.browser.wait_text("#stale", cause)
        self.assertNotIn("ealthy", self.browser.read("#page"))
        self.assertIn("Nothing was changed", self.browser.evaluate(
            "core/api.js", "run({do: 'stop', resource: 'web', preview: false}).catch(error => error.message)"))

    def test_page_that_did_not_run_is_not_stale(self):
        """A blocked page stands for a suspended laptop: its timer fires before the heartbeats are read."""
        browser = self.browser
        self.enter(self.cluster(example("healthy")))
        self.assertFalse(browser.value("""new Promise(done => {
            new MutationObserver(() => document.querySelector("#stale") && done(true))
                .observe(document.body, {childList: true, subtree: true});
            for (const end = Date.now() + 3600; Date.now() < end;);
            setTimeout(() => done(false), 600); })"""))

    def test_hidden_tab_polls(self):
        browser, cluster = self.browser, self.cluster(example("healthy"))
        self.enter(cluster)
        browser.value("Object.defineProperty(document, 'hidden', {value: true});"
                      "document.dispatchEvent(new Event('visibilitychange'))")
        cluster.status = example("degraded")
        browser.wait("document.title.includes('degraded')")

    def test_links_to_other_nodes(self):
        self.enter(self.cluster(example("healthy")))
        status = {"nodes": [{"name": "a"}, {"name": "b"}, {"name": "far", "kind": "remote"}],
                  "cluster": {"local": "a", "votes": {"nodes": [
                      {"name": "a", "addresses": ["10.0.0.1", "fd00::1"]},
                      {"name": "b", "addresses": ["10.0.0.2", "fd00::2"]}]}}}
        for host, expected in {"a": ["b"], "a.example.org": ["b.example.org"], "10.0.0.1": ["10.0.0.2"],
                               "[fd00::1]": ["[fd00::2]"], "192.0.2.1": ["10.0.0.2", "b"],
                               "vip.example.org": ["b.example.org", "10.0.0.2"]}.items():
            call = f"peersOf({json.dumps(status)}, 'https://{host}:99/#/nodes').flatMap(one => one.urls.map(String))"
            self.assertEqual(self.browser.evaluate("core/peers.js", call),
                             [f"https://{one}:99/#/nodes" for one in expected])

    def test_large_cluster_draws_few_elements(self):
        browser, cluster = self.browser, self.cluster(generate(200, RESOURCES_COUNT)[0])
        cluster.status["resources"][-1].update(failed=True, state="failed")
        self.enter(cluster)
        browser.wait_text("#services", f"service-{RESOURCES_COUNT - 1}")
        for path in ("", "resources", "nodes"):
            browser.go(path)
            browser.pictures(f"large-{path}")
            self.assertLess(browser.value("document.querySelectorAll('#page *').length"), 1500, path)

    def test_failed_check_is_not_a_clean_result(self):
        browser, cluster = self.browser, self.cluster(example("healthy"))
        cluster.deeds["check"] = lambda _: (0, {"findings": [], "nodes": {"node1": {}, "node2": {}, "node3": None}}, "")
        self.enter(cluster)
        browser.go("checks")
        browser.wait_text("#check", "No findings")
        browser.wait_text("#check", "Not checked: node3")
        cluster.deeds["check"] = lambda _: (1, {"error": "<b>timed out</b>"}, "")
        browser.choose("Run again")
        browser.wait_text("#page", "result is unknown: <b>timed out</b>")
        self.assertNotIn("No findings", browser.read("#page"))

    def test_absence_and_expiry_are_claimed_only_if_known(self):
        browser, cluster = self.browser, self.cluster(example("healthy"))
        cluster.answers["permissions"] = cluster.permissions(False)["result"]
        cluster.status["resources"] = [one for one in cluster.status["resources"] if "stonith" not in str(one["agent"])]
        cluster.status["nodes"][2]["name"] = "constructor"
        cluster.status["overrides"] = [
            {"kind": "move", "id": "a", "resource": "a", "node": "n", "until": None, "once": True, "clear": ""},
            {"kind": "ban", "id": "b", "resource": "b", "node": "n", "until": "2001-01-01T12:00:00Z", "clear": ""}]
        cluster.deeds["check"] = lambda _: (0, {"findings": [], "nodes": {"node1": {}, "node2": {}}}, "")
        self.enter(cluster)
        browser.wait_text("#devices", "your ACL roles might hide some")
        browser.wait_text("#overrides", "pinned to n until that is complete")
        browser.wait_text("#overrides", "this expired at 2001")
        browser.go("checks")
        browser.wait_text("#check", "Not checked: constructor")

    def test_truncated_configuration_is_not_edited(self):
        browser, cluster = self.browser, self.cluster(example("healthy"))
        cluster.cib = cluster.cib.replace("<constraints", "<constraints a='&#1;'")
        self.enter(cluster)
        self.assertIn("cannot parse", browser.evaluate(
            "core/configuration.js", "editConfiguration(() => 0)().catch(error => error.message)"))

    def test_actions_apply_to_what_is_configured(self):
        """An instance of a clone and a part of a bundle have no settings of their own."""
        browser, cluster = self.browser, self.cluster(example("degraded"))
        pattern = cluster.status["resources"][1]
        cluster.status["resources"] += [
            {**pattern, "id": name, "kind": kind, "parent": parent} for name, kind, parent in (
                ("box", "bundle", None), ("box-0", "replica", "box"), ("box-podman-0", "primitive", "box-0"))]
        cluster.deeds["cleanup"] = lambda _: (0, PLAN, "")
        self.enter(cluster)
        for name, target in {"pgsql:1": "pgsql-ha", "pgsql": "pgsql-ha", "fs": "fs", "box-podman-0": "box",
                             "ipmi-gamma": "ipmi-gamma"}.items():
            browser.go(f"resource/{name}")
            browser.choose("Clean up")
            browser.wait_text("#plan", "cache")
            self.assertEqual([one["resource"] for one in cluster.asked if one["do"] == "cleanup"][-1], target)

    def test_paused_fencing_is_released_after_a_warning(self):
        browser, cluster = self.browser, self.cluster(example("degraded"))
        cluster.status["cluster"]["remote_fencing_paused"] = True
        cluster.status["nodes"][2].update(kind="remote", fencing_paused=True)
        cluster.deeds["fence-release"] = lambda _: (0, PLAN, "")
        self.enter(cluster)
        browser.choose("Release fencing")
        browser.wait_text("dialog", "1 unreachable remote node")
        browser.choose("Preview")
        browser.fill("Type release to confirm", "release")
        browser.apply()
        self.assertEqual([one["preview"] for one in cluster.asked], [True, False])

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
        self.assertEqual(browser.evaluate("core/api.js", "call('/api/status').catch(error => error.message)"),
                         "the login expired during this request; try again")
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
            browser.evaluate("core/api.js", "call('/api/status').then(() => module.call('/api/history')).then(() => 1)")
        with open(f"/proc/{cluster.process.pid}/status", encoding="ascii") as file:
            peak = int(re.search(r"VmHWM:\s+(\d+)", file.read()).group(1))
        print(f"{RESOURCES_COUNT} services: at most {peak} KiB", flush=True)
        self.assertLess(peak, MEMORY_KIB_MAX)


if __name__ == "__main__":
    if not shutil.which("chromium") or not os.path.exists(PROGRAM):
        print("needs chromium and muster-web; cts/packages installs what tests need")
        sys.exit(SKIPPED)
    suite.main()
