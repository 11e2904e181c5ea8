#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Somebody with a browser logs in over the network, moves a service, sees a node fail
and reads the reason; monitoring and load balancers get their answers."""

import json
import os
import re
import shutil
import sys
import time

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, f"{HERE}/../web"]
from console_lab import PASSWORD, Console, serve  # noqa: E402
from exporter import OF_CONFIGURATION, OF_COROSYNC, labels_of  # noqa: E402
from lab import DUMMY, SKIPPED, LabTest, run_tests  # noqa: E402

CONFIGURATION = f"""\
primitive power stonith:fence_lab op monitor interval=60s
primitive mail {DUMMY} op monitor interval=10s
primitive ip {DUMMY} op monitor interval=10s
primitive site {DUMMY} op monitor interval=10s
group web ip site
location web-on-1 web inf: node1
role look read xpath:/cib
acl_target carl look
acl_target bert look
acl_target muster-web look
role all write xpath:/cib
acl_target anna all
property enable-acl=true
"""
DENIAL = """\
role see read xpath:/cib
role blind deny xpath://resources
acl_target muster-web see
acl_target carl see
acl_group guests blind
property enable-acl=true
"""
PAM_INTERVAL_S = 31
SOCKET = "/run/muster/musterd.sock"
# The first may change, the second look, the third does not belong here, and a role keeps
# the last from what his group would let him do.
PEOPLE = {"anna": "muster", "bert": "muster-view", "eve": "users", "carl": "muster"}
PAGE = "https://10.77.0.2:7630/"
OPEN = "http://10.77.0.2:9664"


class Web(LabTest):
    """Three nodes; muster-web runs on the second."""

    @classmethod
    def prepare_lab(cls):
        serve(cls.lab, "node2", PEOPLE)

    def get(self, path):
        """The status and the text of what needs no login."""
        text = self.lab.run("client", "curl", "-s", "-w", "\n%{http_code}",
                            f"{OPEN}{path}").stdout
        body, _, code = text.rpartition("\n")
        return int(code), body

    def enter(self, browser, name):
        browser.open(PAGE)
        browser.log_in(name, PASSWORD)

    def leave(self, browser):
        browser.click("#leave")
        browser.wait("document.activeElement.name == 'user'")

    def api(self, path, *options, source=2):
        """The status and the JSON of a request from 127.0.0.'source' on the node."""
        text = self.lab.run("node2", "curl", "-sk", "-w", "\n%{http_code}", "--interface",
                            f"127.0.0.{source}", "-H", "Content-Type: application/json",
                            *options, f"https://127.0.0.1:7630/api/{path}").stdout
        body, _, code = text.rpartition("\n")
        return int(code), json.loads(body)

    def log_in(self, name, source, password=PASSWORD):
        return self.api("login", "-d", json.dumps({"user": name, "password": password,
                                                   "token": True}), source=source)

    def test_accounts(self):
        self.lab.wait(lambda: self.get("/health/local")[0] == 200, "node2 is healthy", 30)
        self.lab.shell("node2", "sed -i '/^auth/i account required pam_faillock.so'"
                                " /etc/pam.d/muster-web; mkdir -p /run/faillock")
        session = f"X-Muster-Token: {self.log_in('carl', 4)[1]['token']}"
        recheck = time.monotonic() + PAM_INTERVAL_S
        self.lab.shell("node2", "head -c 64 /dev/zero >/run/faillock/carl")
        self.lab.shell("node2", f"echo 'root:{PASSWORD}' | chpasswd")
        refusal = self.log_in("anna", 3, "wrong")
        self.assertEqual(refusal[0], 403)
        self.assertEqual([self.log_in(name, 3) for name in ("root", "eve")], [refusal] * 2)

        changes = ["usermod --lock", "chage --expiredate 1", "usermod --groups users",
                   "userdel --force"]
        for i, change in enumerate(changes):
            self.lab.shell("node2", f"useradd -G muster u{i}; echo 'u{i}:{PASSWORD}' | chpasswd")
            token = f"X-Muster-Token: {self.log_in(f'u{i}', 10 + i)[1]['token']}"
            self.assertIn("result", self.api("status", "-H", token)[1])
            self.lab.shell("node2", f"{change} u{i}")
            self.assertEqual(self.api("me" if i % 2 else "status", "-H", token)[0], 401, change)

        self.lab.shell("node2", "groupadd -f muster-job; useradd -G muster-job joe;"
                                f" echo 'joe:{PASSWORD}' | chpasswd")
        self.assertEqual(self.log_in("joe", 6), refusal)
        self.check_haclient_without_daemon()
        self.check_health_after_failed_lookup()
        # A session does not make pam_faillock forget failed logins.
        time.sleep(max(0, recheck - time.monotonic()))
        self.assertEqual(self.api("me", "-H", session)[0], 200)
        self.lab.run("node2", "test", "-s", "/run/faillock/carl")

    def check_haclient_without_daemon(self):
        self.lab.shell("node2", "groupadd -f haclient; useradd -G haclient hans;"
                                f" echo 'hans:{PASSWORD}' | chpasswd")
        self.lab.run("node2", "mv", SOCKET, f"{SOCKET}.away")
        try:
            self.assertEqual(self.log_in("hans", 5)[0], 200)
        finally:
            self.lab.run("node2", "mv", f"{SOCKET}.away", SOCKET)

    def check_health_after_failed_lookup(self):
        def health():
            return self.lab.run("node2", "curl", "-s", "-w", "%{http_code}",
                                "http://127.0.0.1:9665/health/local", check=False).stdout

        self.good("configure", "load", "update", "-", text=DENIAL)
        findings = self.lab.run("node2", "muster", "check", check=False).stdout
        findings = " ".join(findings.split())
        self.assertIn('user "bert" has no access', findings)
        self.assertIn('group "guests" does not exist', findings)
        self.assertNotIn('"carl"', findings)
        self.lab.shell("node2", "setsid setpriv --reuid=muster-web --regid=muster-view"
                                " --groups=7777 muster-web --metrics 127.0.0.1:9665"
                                " --page 127.0.0.1:7631 >/dev/null 2>&1 </dev/null &")
        self.lab.wait(lambda: "gid 7777" in health(), "the lookup fails", 20)
        self.lab.run("node2", "groupadd", "-g", "7777", "late")
        self.lab.wait(lambda: health().endswith("200"), "the node is healthy", 20)
        self.good("configure", "load", "update", "-", text="property enable-acl=false")
        self.good("configure", "delete", "guests", "muster-web", "carl", "blind", "see")

    def test_story(self):
        self.good("configure", "load", "update", "-", text=CONFIGURATION)
        self.good("node", "attribute", "node1", "set", "rack", "7")
        self.settle()
        browser = self.enterContext(Console(self.lab, PAGE))

        self.lab.wait(lambda: self.get("/health/local")[0] == 200, "node2 is healthy", 30)
        self.assertEqual(self.get("/health/node1?resource=web")[0], 200)
        self.assertEqual(self.get("/health/local?resource=web")[0], 503)
        code, text = self.get("/metrics")
        self.assertEqual(code, 200)
        self.assertEqual(labels_of(text), OF_CONFIGURATION | OF_COROSYNC)
        votes = self.lab.run("node1", "corosync-quorumtool", "-s", check=False).stdout
        self.assertIn('quorum_votes{type="quorum"} '
                      + re.findall(r"^Quorum: +(\d+)", votes, re.M)[0], text)
        self.assertIn("\nha_cluster_corosync_ring_errors 0\n", text)
        self.assertTrue(text.endswith("# EOF\n"))

        # Who has no business here is told so, and who may look is offered no more.
        self.enter(browser, "root")
        browser.wait("document.querySelector('#refusal').innerText")
        self.enter(browser, "eve")
        browser.wait_text("#refusal", "muster-view")
        self.enter(browser, "bert")
        browser.wait_text("#services", "mail")
        browser.click("#services [data-name=mail]")
        browser.wait_text("#state", "read-only access")
        self.leave(browser)

        # A role has the last word.
        self.enter(browser, "carl")
        browser.click("#services [data-name=mail]")
        browser.wait_text("#why", "mail")
        browser.wait_text("#state", "read-only access")
        self.assertIn('user "carl" may not', browser.evaluate(
            "core/api.js", "run({do: 'stop', resource: 'mail', preview: false}).then(one => one.answer.error)"))
        self.leave(browser)

        self.enter(browser, "anna")
        browser.wait_text("#health", "Healthy")
        browser.pictures("well")
        self.move_mail(browser)
        self.lose_node(browser)

    def move_mail(self, browser):
        at = self.resource("mail")["nodes"][0]
        target = next(node for node in ("node2", "node3") if node != at)
        browser.click("#services [data-name=mail]")
        browser.wait_text("#why", "mail")
        browser.choose("Move")
        browser.fill("Move to", target)
        browser.choose("Preview")
        browser.wait_text("#plan", f"{at} → {target}")
        browser.pictures("plan")
        self.assertEqual(self.resource("mail")["nodes"], [at])
        browser.apply()
        browser.go("")
        browser.wait("[...document.querySelectorAll('#services .service')].some(row =>"
                     f" row.innerText.startsWith('mail') && row.innerText.includes('{target}'))")

    def lose_node(self, browser):
        self.lab.cut("node1")
        browser.wait_text("#nodes", "offline")
        browser.wait_text("#failovers", "node1 was lost")
        browser.wait_text("#failovers", "fence node1")
        browser.wait_text("#problems", "node1")
        browser.pictures("lost")
        browser.click("#services [data-name=web]")
        browser.wait_text("#why", "node1")
        browser.wait_text("#why", "offline")
        browser.pictures("why")
        self.assertEqual(self.get("/health/node1?resource=web")[0], 503)
        self.assertEqual(browser.nameless(), [])


if __name__ == "__main__":
    needed = ["chromium", "curl", "openssl", "systemd-socket-activate"]
    if not os.environ.get("MUSTER_TREE"):
        needed.append("muster-web")
    missing = [program for program in needed if not shutil.which(program)]
    if missing:
        print("not installed:", ", ".join(missing))
        sys.exit(SKIPPED)
    run_tests()
