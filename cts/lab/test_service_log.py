#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The cause of a failure on the screen: service logs from a real journald, drill findings and updates."""

import json
import os
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../web")
from console_lab import ConsoleTest, run_console_tests  # noqa: E402
from lab import DUMMY, Lab  # noqa: E402
import booted  # noqa: E402

HELPER = "/usr/libexec/muster/muster-logs-excerpt"
LOGGER = "logger -u /run/systemd/journal/dev-log --size 20000"
JOURNALD = """printf '[Journal]\\nStorage=volatile\\nReadKMsg=no\\nAudit=\\n' >/etc/systemd/journald.conf
systemd-id128 new >/etc/machine-id
SYSTEMD_LOG_TARGET=null setsid /lib/systemd/systemd-journald >/dev/null 2>&1 </dev/null &
until [ -S /run/systemd/journal/dev-log ]; do sleep 0.05; done
mkdir -p /var/lib/pacemaker/lrm/secrets/shop; echo Sesame-2 >/var/lib/pacemaker/lrm/secrets/shop/key"""
AGENT = rf"""#!/bin/sh
log() {{ "$@" {LOGGER} -t "Shop($OCF_RESOURCE_INSTANCE)[$$]"; }}
case $1 in
meta-data) echo '<resource-agent name="Shop"><parameters/><actions/></resource-agent>' ;;
monitor) exit 7 ;;
stop) seq -f 'stopping %g' 20 | log ;;
start)
    seq -f 'loading %g' 20 | log
    printf 'long %0990dSesame-1\n<b>x</b> \033[2J \377 Sesame-1 Sesame-2 password=Sesame-3\n' 0 | log
    echo "cannot reach database from $(uname -n)" | log
    echo foreign | log setpriv --reuid=4000
    {LOGGER} -t 'Shop(other)' foreign
    exit 1 ;;
esac
"""
FENCE_AGENT = """#!/usr/bin/python3
import os, sys, time, warnings
warnings.warn("old", DeprecationWarning)
if "action=reboot" in sys.stdin.read():
    while not os.path.exists("/run/fail"):
        time.sleep(0.1)
    sys.exit("no route to the BMC")
"""
UNIT = "[Service]\nType=notify\nUser=daemon\nExecStart=/bin/sh -c 'echo cannot reach database; exit 3'\n"
SLOW_UNIT = "[Service]\nExecStart=/bin/sh -c 'echo `cat /run/old`; sleep 2.2; echo no database yet; exec sleep 600'\n"
CONFIGURATION = """property stonith-enabled=false
primitive shop ocf:lab:Shop params passwd=Sesame-1
role all read xpath:/cib
acl_target nobody all
acl_target anna all
"""


class Cluster(ConsoleTest):
    @classmethod
    def make_lab(cls):
        return Lab(2, remote=1, token_ms=5000)

    def log_of(self, node, *options, prefix=()):
        done = self.lab.run("node2", *prefix, "muster", "why", "shop", node, "--format", "json",
                            *(options or ["--timeout", "60s"]))
        (log,) = json.loads(done.stdout)[0]["logs"]
        return log["unavailable"] or "\n".join(line["text"] for line in log["lines"])

    def check_log(self, text, node):
        self.assertIn(f"cannot reach database from {node}", text)
        self.assertIn("<b>x</b> \\u001b[2J ? [removed] [removed] password=[removed]", text)
        self.assertIn("long [truncated]", text)
        self.assertNotRegex(text, "Sesa|foreign|stopping 4")

    def test_story(self):
        self.lab.install_agent("Shop", AGENT)
        for node in "node1", "remote1":
            self.lab.shell(node, JOURNALD)
        self.good("configure", "load", "update", "-", "--force", text=CONFIGURATION)
        self.settle()
        for node in "node1", "remote1":
            self.check_log(self.log_of(node), node)
        self.assertIn("does not run systemd-journald", self.log_of("node2"))
        self.assertNotIn("loading 1\n", self.log_of("node1"))
        self.assertIn("loading 1\n", self.good("why", "shop", "-v", "--timeout", "60s"))
        self.console.choose("Show the cause")
        self.console.wait_text("#service-log", "from remote1")
        self.check_log(self.console.read("#service-log"), "remote1")
        self.check_page("service-log")
        self.check_permissions()
        self.lab.write("node1", HELPER, "#!/bin/sh\nexec sleep 600\n")
        self.assertIn("timed out after 1 s", self.log_of("node1", "--timeout", "1s"))
        self.check_report()
        self.check_clone_summary()
        self.check_drill()
        self.check_update()
        self.check_job_without_home()
        self.check_fencing()

    def check_permissions(self):
        def user(groups):
            return ["setpriv", "--reuid=65534", "--regid=65534", f"--groups={groups}"]

        def query(name):
            done = self.lab.run("node2", *user("muster-view,adm"), "muster", "api", "survey", f"name={name}",
                                check=False)
            return done.stderr

        self.console.go("")
        self.assertIn('group "systemd-journal"', self.log_of("node1", prefix=user("muster-view")))
        for groups in "muster", "muster-view,systemd-journal":
            self.check_log(self.log_of("node1", prefix=user(groups)), "node1")
        self.assertIn("not configured", query('service-log node1 {"resource":"ssh","at":1,"lines":1}'))
        self.assertIn("invalid query", query('service-log node1 {"resource":"shop","unit":"a.b","at":1,"lines":1}'))
        self.assertIn("permission denied", query('job-output logs node1 {"unit":"ssh.service","at":1,"lines":1}'))
        self.good("configure", "property", "enable-acl=true", "--force", node="node2")
        self.assertIn('group "systemd-journal"', self.log_of("node1", prefix=user("muster")))
        self.check_log(self.log_of("node1", prefix=user("muster,adm")), "node1")
        self.good("configure", "property", "enable-acl=false", "--force", node="node2")

    def check_report(self):
        self.good("resource", "stop", "shop")
        self.good("resource", "cleanup", "shop")
        self.settle()
        self.assertNotIn("log of", self.good("why", "shop"))
        text = self.lab.shell("node2", "muster report --node remote1 -o /tmp/r.tar.gz >/dev/null && "
                                       "tar xOf /tmp/r.tar.gz --wildcards '*/services.txt'")
        self.assertIn("cannot reach database from remote1", text)
        self.assertNotIn("Sesa", text)
        self.assertNotIn("on node1", text)
        self.good("configure", "clone", "shops", "shop", "meta", "target-role=Stopped", "--force")
        self.good("resource", "meta", "shop", "delete", "target-role")
        done = self.done("configure", "delete", "shops", "shop", "--force")
        self.assertNotIn("stays", done.stdout + done.stderr)

    def check_clone_summary(self):
        self.good("configure", "load", "update", "-", "--force",
                  text="primitive db ocf:heartbeat:Stateful\nclone dbs db meta promotable=true\n"
                       "location off dbs -inf: remote1\n")
        self.settle()
        self.assertRegex(self.tool("status").stdout, r"promotable 2/3(?!.*no node).*\n +db:")
        self.good("configure", "delete", "dbs", "db", "--force", "--wait")

    def check_drill(self):
        self.lab.run("node1", "mkdir", "/run/mail")
        self.good("configure", "load", "update", "-", "--wait",
                  text=f"primitive mail {DUMMY} params state=/run/mail/state\nlocation here mail 100: node1\n")
        self.console.go("checks")
        self.console.choose("Run a drill")
        self.console.wait_text("#drill", "/run/mail")
        self.console.wait_text("#drill", "Results since")
        self.assertIn("mail on node2", self.console.read("#drill"))
        self.check_page("drill")
        self.good("configure", "delete", "mail", "--force", "--wait")

    def check_update(self):
        self.console.go("")
        self.good("cluster", "update", "--yes", "--force", "--detach", "--",
                  "sh", "-c", "until [ -e /run/go ]; do sleep 0.2; done; false")
        self.console.wait_text("#update table", "updating")
        self.check_page("update")
        for node in "node1", "node2", "remote1":
            self.lab.run(node, "touch", "/run/go")
        self.console.wait_text("#update", "--resume")
        self.tool("cluster", "update", "--abort", "--yes")
        self.console.go("nodes")
        self.console.wait_text("#update", "aborted")

    def check_job_without_home(self):
        self.lab.run("node2", "rm", "-r", "/var/lib/anna")
        job = self.console.evaluate(
            "core/api.js", 'run({do: "job-run", command: "pwd", node: "node2", preview: false})')["answer"]["id"]
        self.good("job", "wait", str(job))
        self.assertEqual(self.good("job", "output", str(job)), "/\n")

    def check_fencing(self):
        for node in self.lab.nodes:
            self.lab.write(node, "/usr/sbin/fence_slow", FENCE_AGENT)
            self.lab.run(node, "chmod", "755", "/usr/sbin/fence_slow")
        self.good("configure", "load", "update", "-", "--force", "--wait",
                  text="primitive power stonith:fence_slow params pcmk_host_list=node1\n"
                       "property stonith-enabled=true\n")
        self.good("configure", "primitive", "shop", "ocf:lab:Shop", "--force")
        self.settle()
        self.console.go("")
        self.lab.cut("node1")
        self.console.wait_text("#problems", "Unclean")
        self.assertIn("offline or unclean", self.log_of("node1"))
        self.console.wait("!/Confirm power-off|clearstate/.test(document.querySelector('#problems').textContent)")
        self.lab.run("node2", "touch", "/run/fail")
        self.console.wait_text("#problems", "no route to the BMC")
        self.assertTrue(self.console.has("Confirm power-off of node1"))
        self.assertNotIn("Deprecation", self.console.read("#page"))


class Units(unittest.TestCase):
    def test_the_messages_of_a_unit_that_exits_at_once(self):
        machine = booted.Machine()
        self.addCleanup(machine.end)
        machine.make()
        booted.install_into(machine)
        machine.write("etc/systemd/system/shop.service", UNIT)
        machine.write("etc/systemd/system/till.service", SLOW_UNIT)
        os.symlink("shop.service", machine.path("etc/systemd/system/alias.service"))
        if not machine.boot():
            self.skipTest(machine.excuse())
        machine.run("systemctl start musterd")
        machine.wait("muster configure property stonith-enabled=false", "a cluster of one")
        machine.run("systemd-run -q --wait -p SyslogIdentifier=shop echo foreign")
        # While journald is stopped, the sender exits.
        machine.run("systemctl kill -s STOP systemd-journald; logger -t shop unattributed;"
                    "systemctl kill -s CONT systemd-journald")
        machine.run("muster configure primitive shop systemd:alias --force")
        machine.wait("muster why shop | grep -q 'sh: cannot reach database'", "the cause is shown")
        text = machine.run("muster why shop --timeout 60s")
        self.assertIn("status=3", text)
        self.assertIn("shop: unattributed", text)
        self.assertNotRegex(text, "foreign|Starting shop")
        self.check_health_check(machine)
        self.check_unknown_links(machine)

    def check_health_check(self, machine):
        machine.run("echo long fixed >/run/old; systemctl start till")
        machine.wait("journalctl -t sh | grep -q 'long fixed'", "an earlier run has logged")
        machine.run("systemctl stop till; : >/run/old")
        machine.run("muster configure primitive till systemd:till op monitor interval=10s meta failure-backoff=1h"
                    " health-check='/usr/bin/test -e /run/till' health-check-grace=4s --force")
        machine.wait("muster why till | grep -q 'log of till'", "the check has failed")
        text = machine.run("muster why till --timeout 60s")
        self.assertIn("sh: no database yet", text)
        self.assertRegex(text, "reason: health check .*exit status 1\n +configured check: /usr/bin/test -e")
        self.assertNotIn("long fixed", text)
        machine.run("touch /run/till; muster resource meta till set failure-backoff 1s")
        machine.wait("muster why till | grep -q 'where it failed'", "the retry has cleared the failure")
        self.assertIn("sh: no database yet", machine.run("muster why till --timeout 60s"))
        machine.run("muster resource cleanup till")
        self.assertNotIn("log of", machine.run("muster why till"))

    def check_unknown_links(self, machine):
        machine.run("cd /etc/systemd/system; mkdir -p musterd.service.d;"
                    "printf '[Service]\\nRestrictAddressFamilies=~AF_NETLINK\\n' >musterd.service.d/netlink.conf;"
                    "systemctl daemon-reload; systemctl restart musterd")
        machine.wait("muster configure primitive vip ocf:muster:ip params ip=192.0.2.9 --force", "an address")
        machine.wait("muster status | grep -q 'link for vip on .* is unknown'", "the status reports it")


if __name__ == "__main__":
    run_console_tests()
