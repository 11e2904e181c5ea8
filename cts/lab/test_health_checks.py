#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Health checks and process exits, with a real nginx on a member and on a remote node."""

import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import DUMMY, Lab, LabTest, run_tests  # noqa: E402

# On the remote node, nginx also loses its tag, as with "su -".
AGENT = """#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="Web"><parameters/><actions/></resource-agent>' ;;
start) echo >>/run/starts
    [ $OCF_RESKEY_CRM_meta_on_node = node1 ] || prlimit --pid $$ --locks=unlimited
    env -i /usr/sbin/nginx -e /run/web.log -c /run/web.conf || exit 1
    until [ -s /run/web.pid ]; do sleep 0.01; done ;;
stop) [ ! -s /run/web.pid ] || kill -9 -$(cat /run/web.pid); rm -f /run/web.pid ;;
monitor) [ -s /run/web.pid ] && [ -e /proc/$(cat /run/web.pid)/exe ] || exit 7 ;;
esac
"""
NGINX = """pid /run/web.pid; events {}
http { access_log off; server { listen 127.0.0.1:8080; if (-f /run/sick) { return 500; } return 200; } }
"""
URL = "http://ann:swordfish@shop.localhost:8080/"
NODES = ("node1", "remote1")


class HealthChecks(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(1, remote=1)

    @classmethod
    def prepare_lab(cls):
        cls.lab.wait_remotes()
        cls.lab.install_agent("Web", AGENT)
        for node in NODES:
            cls.lab.write(node, "/run/web.conf", NGINX)
        cls.lab.muster("node1", "--wait", "configure", "load", "update", "-", text=f"""
            property stonith-enabled=false
            primitive web ocf:lab:Web op monitor interval=1h meta health-check="{URL}" \\
                health-check-address=127.0.0.1 health-check-interval=1s migration-threshold=0 \\
                failure-backoff=0
            clone webs web""")

    def starts(self):
        return [len(self.lab.shell(node, "cat /run/starts")) for node in NODES]

    def wait_problems(self, text):
        """Until both nodes have this problem with the check; with None, until none has any."""
        def is_reached():
            found = [one for one in self.status()["problems"]
                     if one["code"] == "health-check" or "is degraded" in str(one)]
            return sum(text in str(one) for one in found) == 2 if text else not found
        self.lab.wait(is_reached, f"the problem is {text}")

    def on_all(self, script):
        for node in NODES:
            self.lab.shell(node, script)

    def test_errors_restart_the_service(self):
        before = self.starts()
        self.on_all("touch /run/sick")
        self.wait_problems("starting: the health check has not passed yet")
        shown = self.tool("status").stdout
        self.assertIn("health check: HTTP status 500", shown)
        self.assertNotIn("swordfish", shown)
        self.assertEqual(self.status()["down"], ["web"])
        self.assertIn("clone 0/2", shown)
        self.assertIn("'unhealthy' (256)",
                      self.lab.shell("node1", "/usr/libexec/muster/pcmk/crm_mon -1 --show-detail"))
        self.on_all("rm /run/sick")
        self.wait_problems(None)
        self.assertEqual(self.starts(), [count + 1 for count in before])

    def test_a_wrong_check_is_shown_and_restarts_nothing(self):
        before = self.starts()
        self.good("resource", "meta", "web", "delete", "health-check")
        for check, text in (("/bin/missing", "cannot be run: exit status 127"),
                            ("/bin/echo $MUSTER_CHECK_RESOURCE is ill; false", "1: web is ill"),
                            ("/bin/echo (", "cannot be run: exit status 126"), (URL, None)):
            self.good("resource", "meta", "web", "set", "health-check", check)
            self.wait_problems(text)
        self.assertEqual(self.starts(), before)

    def test_expected_text(self):
        self.good("resource", "meta", "web", "set", "health-check-text", "Welcome")
        self.wait_problems("without the expected text")
        self.assertIn("remove health-check-text", self.tool(
            "resource", "meta", "web", "set", "health-check", "/bin/true").stderr)
        self.good("resource", "meta", "web", "delete", "health-check-text")
        self.wait_problems(None)

    def test_a_crash_runs_the_monitor(self):
        """The worker keeps answering, so the check does not notice."""
        wanted = [count + 1 for count in self.starts()]
        for node in NODES:
            self.lab.wait(lambda node=node: self.lab.shell(
                node, 'grep -s "^Pid:.$(cat /run/web.pid)$" /proc/[0-9]*/fdinfo/*', check=False),
                "the process is watched")
        self.on_all("kill -9 $(cat /run/web.pid)")
        self.lab.wait(lambda: self.starts() == wanted, "both instances are restarted")
        self.settle()

    def test_invalid_checks_are_refused(self):
        for resource, suffix, value, text in (
                ("web", "", "localhost/", "expected an http://"),
                ("web", "", "tcp://localhost", "tcp://HOST:PORT"),
                ("web", "", "http://localhost:65536/", "port"),
                ("web", "", "http:///", "no valid host"),
                ("web", "-address", "127.0.0.1:80", "without a port"),
                ("web", "-ca", "ca.pem", "absolute path"),
                ("web", "-text", "x" * 201, "1 to 200 bytes"),
                ("web", "-failures", "0", "at least 1"),
                ("web", "-grace", "soon", "duration"),
                ("remote1", "", URL, "remote or guest node")):
            done = self.tool("resource", "meta", resource, "set", f"health-check{suffix}", value)
            self.assertNotEqual(done.returncode, 0, value)
            self.assertIn(text, done.stderr)
        self.assertIn("set it on the primitive", self.tool(
            "configure", "load", "update", "-",
            text="clone webs web meta health-check=/bin/true").stderr)
        self.assertIn("has no default",
                      self.tool("configure", "rsc_defaults", "health-check=/bin/true").stderr)

    def test_permissions(self):
        self.lab.shell("node1", "groupadd -f muster; useradd -G muster bob; useradd -G muster eve")
        self.good("configure", "load", "update", "-", text="""
            rsc_template model ocf:lab:Web op monitor interval=1h meta priority=1
            role operator read xpath:/cib write meta:web write xpath://template/meta_attributes
            role reader read xpath:/cib
            acl_target bob operator
            acl_target eve reader
            property enable-acl=true""")
        meta = "runuser -u bob -- muster resource meta web set"
        self.lab.shell("node1", f"{meta} health-check-grace 90s")
        self.assertIn("because a check runs as root",
                      self.lab.shell("node1", f"! {meta} health-check /bin/true 2>&1"))
        self.assertIn("because a check runs as root", self.lab.shell("node1", """
            echo rsc_template model ocf:lab:Web op monitor interval=1h \
                meta priority=1 health-check=/bin/true |
            runuser -u bob -- muster configure load update - 2>&1""", check=False))
        self.assertIn("http://[removed]@shop",
                      self.lab.shell("node1", "runuser -u eve -- muster configure show web"))

        self.good("resource", "meta", "web", "set", "health-check", "/bin/touch /run/ran")
        self.wait_problems("create /etc/muster/allow-check-commands on each node")
        self.on_all("[ ! -e /run/ran ] && mkdir -p /etc/muster &&"
                    " touch /etc/muster/allow-check-commands")
        self.wait_problems(None)
        self.on_all("rm /run/ran /etc/muster/allow-check-commands")
        self.good("resource", "meta", "web", "set", "health-check", URL)
        self.wait_problems(None)


class Outside(LabTest):
    """While /run/closed exists, nginx serves only its own node."""

    @classmethod
    def make_lab(cls):
        return Lab(2)

    def wait_severity(self, *wanted):
        for node in self.lab.nodes:
            self.lab.wait(lambda node=node: wanted == tuple(
                one["severity"] for one in self.status(node)["problems"]
                if one["code"] == "health-check"), f"{node} shows {wanted}")

    def test_another_member_reports(self):
        self.lab.install_agent("Web", AGENT)
        self.lab.write("node1", "/run/web.conf", """pid /run/web.pid; events {}
            http { access_log off; server { listen 8080;
                if ($remote_addr != 198.51.100.2) { return 200; }
                if (-f /run/closed) { return 403; } return 200; } }""")
        self.lab.shell("node1", "touch /run/closed; ip address add 198.51.100.1/24 dev eth0")
        self.lab.shell("node2", "ip address add 198.51.100.2/24 dev eth0")
        self.good("--wait", "configure", "load", "update", "-", text="""
            property stonith-enabled=false
            primitive vip ocf:muster:ip params ip=198.51.100.9 op monitor interval=1h
            primitive web ocf:lab:Web op monitor interval=1h meta health-check-interval=1s \\
                health-check="http://ann:swordfish@198.51.100.9:8080/"
            group shop vip web
            location never shop -inf: node2""")
        self.wait_severity("notice")
        self.lab.shell("node1", "rm /run/closed")
        self.wait_severity()
        self.lab.shell("node1", "touch /run/closed")
        self.wait_severity("warning")
        self.assertIn("not from node2: HTTP status 403", str(self.status()))
        self.assertNotIn("swordfish", str(self.status()))
        self.good("resource", "meta", "shop", "set", "maintenance", "true")
        self.wait_severity("notice")
        self.assertIn("the health check is paused", str(self.status()))
        self.good("resource", "meta", "shop", "delete", "maintenance")
        self.wait_severity("warning")
        self.lab.halt("node2")
        self.lab.boot("node2")
        self.lab.shell("node2", "ip address replace 198.51.100.2/24 dev eth0")
        self.lab.wait_online()
        self.wait_severity("warning")

        for node in self.lab.nodes:
            self.lab.shell(node, "echo 198.51.100.9 shop.test >>/etc/hosts")
        self.good("resource", "meta", "web", "set", "health-check", "http://shop.test:8080/")
        self.wait_severity("notice")
        self.lab.shell("node1", "rm /run/closed")
        self.wait_severity()
        self.lab.shell("node1", "touch /run/closed")
        self.wait_severity("warning")

        self.lab.shell("node1", "groupadd -f muster; useradd -G muster eve")
        self.good("configure", "load", "update", "-", text="""
            role reader read xpath:/cib deny ref:web
            acl_target eve reader
            property enable-acl=true""")
        shown = self.lab.shell("node1", "runuser -u eve -- muster status --format json", check=False)
        self.assertIn("vip", shown)
        self.assertNotIn("web", shown)

        self.good("resource", "meta", "web", "delete", "health-check")
        self.lab.wait(lambda: "#reach" not in str(self.status()), "the attribute is removed")
        self.assertEqual(len(self.lab.shell("node1", "cat /run/starts")), 1)


class Procedures(LabTest):
    """The command of the check is missing on node2, so a start completes there without a pass."""

    @classmethod
    def make_lab(cls):
        return Lab(3)

    def setUp(self):
        super().setUp()
        self.lab.shell("node1", "ln -sf /bin/true /run/check")
        self.lab.shell("node2", "rm -f /run/check")
        self.good("--wait", "configure", "load", "replace", "-", text=f"""
            primitive power stonith:fence_lab op monitor interval=60s
            primitive app {DUMMY} op monitor interval=1h \\
                meta health-check=/run/check health-check-grace=3s hold-time=0 resource-stickiness=0
            location home app 50: node1
            location never app -inf: node3""")

    def test_an_update_pauses(self):
        done = self.tool("cluster", "update", "--yes", "--node", "node1", "--", "touch", "/run/new")
        self.assertFalse(self.lab.both("/run/new"))
        self.assertIn("health check cannot be run", " ".join((done.stdout + done.stderr).split()))
        self.lab.shell("node2", "ln -s /bin/true /run/check")
        self.good("cluster", "update", "--resume")
        self.assertTrue(self.lab.both("/run/new"))

    def test_the_live_drill_fails(self):
        done = self.tool("drill", "--live", "app", "--yes", "--output", "/run/drill")
        self.assertEqual(done.returncode, 4, done)
        self.assertIn("has not passed its health check",
                      " ".join((done.stdout + done.stderr).split()))

    def test_a_live_drill_waits_for_a_late_pass(self):
        self.good("resource", "meta", "app", "set", "health-check-grace", "1h", "--wait")
        self.lab.write("node2", "/run/check", "muster status | grep -q 'is degraded on' &&"
                       " touch /run/seen; [ -e /run/seen ] || exit 126")
        self.lab.shell("node2", "chmod +x /run/check")
        self.good("drill", "--live", "app", "--yes", "--output", "/run/late")


if __name__ == "__main__":
    run_tests()
