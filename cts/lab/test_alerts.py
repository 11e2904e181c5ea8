#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""People are told of each event once: by programs written for Pacemaker, whatever
happens to the daemons meanwhile.

Each node has a program that writes down what it is told. What happens to a node is
told by every other one, what happens to a service by the node where it runs.
"""

import collections
import json
import os
import sys

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
from lab import DUMMY, Lab, LabTest, run_tests  # noqa: E402

PEER_SAMPLE = "/usr/share/pacemaker/alerts/alert_file.sh.sample"
SAMPLE = "/usr/sbin/alert_file.sh"
PROGRAM = "/usr/sbin/alert_test"
TOLD = "/var/log/told"
AGENT = """#!/bin/sh
case $CRM_alert_recipient in
hangs) sleep 1000 ;;
*.slow) while [ ! -e /run/go ]; do sleep 0.1; done ;;
esac
case $CRM_alert_kind in
node) what=$CRM_alert_desc ;;
fencing) what="$CRM_alert_task $CRM_alert_rc" ;;
service | resilience) what=$CRM_alert_rsc ;;
resource) what="$CRM_alert_rsc $CRM_alert_task $CRM_alert_rc" ;;
esac
echo "$CRM_alert_kind $CRM_alert_node $what" >>"$CRM_alert_recipient"
[ -z "$CRM_alert_test" ] || muster history >/dev/null
"""


MANY = 1000
MANY_PROGRAM = "/usr/sbin/alert_many"
# The shell's own clock: no other program has to begin first.
MANY_AGENT = """#!/bin/bash
now=${EPOCHREALTIME/[.,]/}
echo "$CRM_alert_attribute_value $CRM_alert_node_sequence \
$((now - CRM_alert_timestamp_epoch * 1000000 - 10#$CRM_alert_timestamp_usec))" \
    >>/var/log/told.many
"""
MANY_CHANGES = """
import events
muster = events.Muster()
for value in range(1, %d + 1):
    muster.ask("attribute", node="node1", name="many", value=str(value))
""" % MANY


class Alerts(LabTest):
    """One story: what is told at its end is all there was."""

    @classmethod
    def make_lab(cls):
        return Lab(3, "--boot-delay", "300")

    @classmethod
    def prepare_lab(cls):
        for node in cls.lab.nodes:
            cls.lab.write(node, PROGRAM, AGENT)
            cls.lab.shell(node, f"cp {PEER_SAMPLE} {SAMPLE};"
                                f" chmod 755 {PROGRAM} {SAMPLE};"
                                f" touch {TOLD} {TOLD}.sample {TOLD}.slow;"
                                f" chmod 666 {TOLD} {TOLD}.sample {TOLD}.slow")

    def told(self, node):
        """{what a node has told: how often}, also in lives before this one. The
        fence device starts where it likes, the broken service is tried everywhere, and
        what the cluster survives is found out when there is time."""
        return collections.Counter(
            line for line in self.lab.log(node, "told").splitlines()
            if " power " not in line and " broken " not in line
            and not line.startswith("resilience"))

    def wait_told(self, node, what, times=1):
        self.lab.wait(lambda: self.told(node)[what] >= times,
                      f"{node} tells: {what}")

    def restart_daemon(self, node):
        """It is killed; services run on."""
        self.lab.run(node, "pkill", "-KILL", "-x", "musterd")
        self.lab.start_daemon(node)
        self.lab.wait_online(when=f"after the daemon of {node} began anew")
        self.settle()

    def test_each_event_once(self):
        self.good("configure", "load", "update", "-", text=f"""\
primitive power stonith:fence_lab op monitor interval=60s
property stonith-enabled=true
alert log {PROGRAM} to {TOLD}
alert hangs {PROGRAM} meta timeout=100ms select fencing to hangs
primitive web {DUMMY} op monitor interval=1s
location web-home web 100: node2
primitive broken {DUMMY} params state=/nowhere/state meta failure-backoff=1h
alert sample {SAMPLE} to {TOLD}.sample
alert slow {PROGRAM} meta timeout=1h to {TOLD}.slow
""")
        self.settle()
        started = ["resource node2 web start 0", "resource node2 web monitor 0"]
        self.wait_told("node2", started[1])

        # A failure, and what is done about it.
        self.lab.run("node2", "rm", "/run/resource-agents/Dummy-web.state")
        self.wait_told("node2", started[1], 2)
        failed = ["resource node2 web monitor 7", "resource node2 web stop 0"]
        expected = {"node1": [], "node2": started * 2 + failed, "node3": []}

        # What stays down is told by every node, and once.
        for node in self.lab.nodes:
            expected[node].append("service  broken")
            self.wait_told(node, "service  broken")

        # Every daemon begins anew, that of the coordinator among them, while
        # programs that it has started run.
        for node in self.lab.nodes:
            self.restart_daemon(node)
        for node in self.lab.nodes:
            self.lab.run(node, "touch", "/run/go")

        # The coordinator is lost, or whoever is not needed for the rest.
        lost = self.lab.cluster("node2")["coordinator"]
        lost = lost if lost != "node2" else "node3"
        others = [node for node in self.lab.nodes if node != lost]
        self.lab.cut(lost)
        for node in others:
            self.wait_told(node, f"fencing {lost} reboot 0")
        self.lab.boot(lost)
        for node in others:
            expected[node] += [f"node {lost} lost", f"fencing {lost} reboot 0",
                               f"node {lost} member"]
            self.wait_told(node, f"node {lost} member")
        self.lab.wait_online(when="again")
        self.settle()
        for node in others:
            self.assertEqual(self.told(node), collections.Counter(expected[node]))
            self.assertIn(f"Node '{lost}' is now 'lost'",
                          self.lab.log(node, "told.sample"))

        # A program that ran while its daemon was killed was not run again.
        self.lab.wait(lambda: len(self.lab.log("node2", "told.slow").splitlines())
                      >= len(self.lab.log("node2", "told").splitlines()),
                      "node2 tells what is slow, too")
        self.assertEqual(sorted(self.lab.log("node2", "told.slow").splitlines()),
                         sorted(self.lab.log("node2", "told").splitlines()))

        # Who wants to know whether it works asks for a test.
        done = self.tool("alert", "test", node="node2")
        self.assertEqual(done.returncode, 4)
        self.assertIn(f"log to {TOLD}: sent", done.stdout)
        self.assertIn("hangs to hangs: timed out and was killed", done.stdout)
        self.wait_told("node2", "node node2 member")
        self.done("alert", "test", "log", node="node2")


RECEIVER = """
import http.server
class Hook(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        with open("/var/log/hook", "ab") as log:
            log.write(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(204)
        self.end_headers()
http.server.HTTPServer(("127.0.0.1", 8099), Hook).serve_forever()
"""


class Incidents(LabTest):
    """Muster's own webhook agent, with a receiver on each node."""

    @classmethod
    def make_lab(cls):
        return Lab(3, "--boot-delay", "300")

    def listen(self, node):
        self.lab.write(node, "/run/hook.py", RECEIVER)
        self.lab.shell(node, "touch /var/log/hook;"
                             " setsid python3 /run/hook.py >/dev/null 2>&1 </dev/null &"
                             " until curl -so /dev/null 127.0.0.1:8099; do sleep 0.1; done")

    def messages(self):
        found = [json.loads(line) for node in self.lab.nodes
                 for line in self.lab.log(node, "hook").splitlines()]
        found.sort(key=lambda one: (one["timestamp_epoch"], one["timestamp_usec"]))
        return [(one["incident"], one["phase"], one["severity"], one["bad"]) for one in found]

    def test_power_cut_of_the_coordinator_sends_two_messages(self):
        for node in self.lab.nodes:
            self.listen(node)
        lost = self.lab.cluster("node1")["coordinator"]
        other = next(node for node in self.lab.nodes if node != lost)
        prefix = self.lab.shell(other, "command -v muster").rpartition("/sbin/")[0]
        self.good("configure", "load", "update", "-", text=f"""\
primitive power stonith:fence_lab op monitor interval=60s
primitive ip {DUMMY} op monitor interval=10s
primitive site {DUMMY} op monitor interval=10s
group web ip site
location web-home web 100: {lost}
alert hook {prefix}/share/muster/alerts/webhook to "http://127.0.0.1:8099/"
""")
        self.settle()
        self.lab.cut(lost)
        self.lab.wait(self.messages, "the incident begins")
        self.lab.boot(lost)
        self.listen(lost)
        self.lab.wait(lambda: len(self.messages()) >= 2, "the incident ends")

        # The next incident proves that no other message was on its way.
        self.good("configure", "primitive", "broken", DUMMY, "params", "state=/nowhere/state",
                  node=other)
        self.lab.wait(lambda: len(self.messages()) >= 3, "the next incident begins")
        self.assertEqual(self.messages(), [(f"node:{lost}", "begin", "warning", True),
                                           (f"node:{lost}", "end", "warning", False),
                                           ("service:broken", "begin", "critical", True)])
        self.check_jobs()
        self.check_waiting_node()

    def check_jobs(self):
        """One node reports a failed schedule until it succeeds, and any other job once."""
        def of_jobs():
            return [(name, phase) for name, phase, _, _ in self.messages()
                    if name.startswith(("schedule:", "job:"))]

        self.good("configure", "primitive", "dump", "ocf:muster:schedule", "params",
                  "when=yearly", "command=test -e /run/repaired", "op", "monitor", "interval=30s")
        self.settle()
        self.assertEqual(self.tool("schedule", "run", "--wait", "dump").returncode, 1)
        self.lab.wait(of_jobs, "the failure is reported")
        self.assertIn('muster_schedule_last_run_failed{schedule="dump"} 1', self.good("metrics"))
        for node in self.lab.nodes:
            self.lab.shell(node, "touch /run/repaired")
        self.good("schedule", "run", "--wait", "dump")
        self.lab.wait(lambda: len(of_jobs()) >= 2, "the incident ends")
        job = self.good("job", "submit", "--", "false").strip()
        self.lab.wait(lambda: len(of_jobs()) >= 3, "the job is reported")
        self.assertEqual(of_jobs(), [("schedule:dump", "begin"), ("schedule:dump", "end"),
                                     (f"job:{job}", "begin")])

    def check_waiting_node(self):
        """After a power loss it uses its stored alerts, and is not unclean itself."""
        for node in self.lab.nodes:
            self.lab.cut(node)
        self.lab.boot("node1")
        self.listen("node1")
        self.lab.wait(lambda: "waiting for node2" in self.lab.run(
            "node1", "muster", "status", check=False).stdout, "node1 waits")
        # It stores the begin of its wait, and does not put that off as a busy cluster does.
        self.lab.wait(lambda: self.lab.run("node1", "grep", "-qs", "cannot start the cluster",
                                           "/run/muster/alerts/.book",
                                           check=False).returncode == 0,
                      "node1 counts its wait", timeout_s=25)
        self.assertIn(": sent", self.good("alert", "test"))
        self.assertIn('{node="node1",type="member",status="unclean"} 0', self.good("metrics"))


class Many(LabTest):
    """A storm of events: nobody misses one."""

    @classmethod
    def make_lab(cls):
        return Lab(1)

    def test_thousand_events(self):
        self.lab.write("node1", MANY_PROGRAM, MANY_AGENT)
        with open(f"{HERE}/../../lib/client/examples/events.py", encoding="utf-8") as file:
            self.lab.write("node1", "/run/events.py", file.read())
        self.lab.write("node1", "/run/many.py", MANY_CHANGES)
        self.lab.shell("node1", f"chmod 755 {MANY_PROGRAM}; touch /var/log/told.many;"
                                " chmod 666 /var/log/told.many")
        self.good("configure", "load", "update", "-", text=f"""\
property stonith-enabled=false
alert many {MANY_PROGRAM} select attributes {{ many }}
""")
        self.settle()
        self.lab.run("node1", "python3", "/run/many.py")

        def told():
            return [[int(word) for word in line.split()]
                    for line in self.lab.log("node1", "told.many").splitlines()]
        self.lab.wait(lambda: len(told()) >= MANY, "all are told")
        rows = told()
        self.assertEqual(sorted(row[0] for row in rows), list(range(1, MANY + 1)))
        self.assertEqual([row[0] for row in sorted(rows, key=lambda row: row[1])],
                         list(range(1, MANY + 1)), "their numbers say which was first")
        delays = sorted(row[2] / 1000 for row in rows)
        print(f"told after {delays[MANY // 2]:.0f} ms (median), {delays[-1]:.0f} ms at most")


if __name__ == "__main__":
    run_tests()
