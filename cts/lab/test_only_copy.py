#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Planned work on a group that follows the primary of a mirror. The test reports the copies' state."""

import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import Lab, LabTest, run_tests  # noqa: E402

PCMK = "PATH=/usr/libexec/muster/pcmk:/usr/local/libexec/muster/pcmk:$PATH"
# Under the name "drbd" it sets only a score, as LINBIT's agent does.
AGENT = """#!/bin/sh
enter() {
    echo $1 >/run/role
    [ $OCF_RESOURCE_TYPE = drbd ] || attrd_updater -n replication-state-disk -U $2
    [ $OCF_RESOURCE_TYPE = drbd ] || attrd_updater -n replication-freezes-disk -U true
}
case $1 in
start) enter 0 sync; crm_attribute --promotion -v 10000 ;;
demote) enter 0 sync ;;
promote) enter 8 primary ;;
stop) rm -f /run/role ;;
monitor) exit $(cat /run/role || echo 7) ;;
meta-data) echo '<resource-agent name="mirror"><version>1.1</version><parameters/><actions>
<action name="promote" timeout="20s"/><action name="demote" timeout="20s"/></actions></resource-agent>' ;;
esac
"""
# Its storage is frozen while /run/frozen exists.
SERVICE = """#!/bin/sh
case $1 in
start) touch /run/app ;;
stop) echo stop >>/run/stops; [ ! -e /run/frozen ] && rm -f /run/app ;;
monitor) [ -e /run/app ] || exit 7; [ ! -e /run/frozen ] ;;
meta-data) echo '<resource-agent name="app"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
esac
"""
CONFIGURATION = """primitive power stonith:fence_lab params pcmk_host_list="node1 node2"
primitive disk ocf:lab:{}
clone mirror disk meta promotable=true clone-max=2
primitive files ocf:heartbeat:Dummy
primitive app ocf:lab:app op monitor interval=1s meta migration-threshold=1 failure-backoff=1s
group shop files app meta resource-stickiness=100 hold-time=0
colocation with-primary inf: shop mirror:Promoted
order after-promotion Mandatory: mirror:promote shop:start
"""
FENCE = """<rsc_location rsc="mirror" id="drbd-fence-by-handler-r0-mirror">
<rule role="Master" score="-INFINITY" id="r"><expression attribute="#uname" operation="ne" value="node1" id="e"/>
</rule></rsc_location>"""
# The handler of DRBD 9 sends a patch.
PATCH = """<diff format="2"><change operation="create" path="/cib/configuration/constraints" position="0">
<rsc_location rsc="mirror" id="drbd-fence-by-handler-r1-mirror" role="Master" score="-INFINITY" node="node2"/>
</change></diff>"""


class Reported(LabTest):
    agent = "mirror"
    behind = {"master-disk": "-INFINITY", "replication-state-disk": "copying"}
    current = {"master-disk": "10000", "replication-state-disk": "sync"}
    warning = "no other node can be promoted"

    @classmethod
    def make_lab(cls):
        return Lab(2, token_ms=3000)

    @classmethod
    def prepare_lab(cls):
        cls.lab.install_agent(cls.agent, AGENT)
        cls.lab.install_agent("app", SERVICE)
        cls.lab.muster("node1", "configure", "load", "update", "--force", "-",
                       text=CONFIGURATION.format(cls.agent))

    def setUp(self):
        super().setUp()
        self.lab.wait(lambda: self.resource("app")["nodes"], "the service runs")
        self.move("node1")

    def assert_on(self, node):
        self.settle()
        self.assertEqual(self.resource("app")["nodes"], [node])
        self.assertEqual(self.lab.shell(node, "cat /run/role").strip(), "8")

    def move(self, node):
        self.settle()
        self.good("resource", "move", "shop", node)
        self.assert_on(node)

    def report(self, attributes):
        for name, value in attributes.items():
            self.lab.shell("node1", f"{PCMK} crm_attribute -N node2 -l reboot -n {name} -v {value}")
        self.settle()

    def test_a_move_takes_the_primary_along(self):
        self.good("resource", "meta", "shop", "set", "resource-stickiness", "INFINITY")
        self.assertIn("cannot move", self.tool("resource", "move", "shop", "node2").stderr)
        self.assert_on("node1")
        self.good("resource", "meta", "shop", "set", "resource-stickiness", "100")
        self.move("node2")
        self.good("resource", "move", "shop")
        self.assert_on("node1")
        self.good("drill", "--live", "--yes", "shop")
        self.assert_on("node1")

    def test_the_only_copy_stays(self):
        self.report(self.behind)
        self.addCleanup(self.report, self.current)
        self.assertEqual(self.status()["health"], "degraded")
        for command, reason in (("resource move shop node2", "not current"),
                                ("resource move shop", "not current|no other node"),
                                ("node drain node1 --deadline 1s", "would accept no writes"),
                                ("drill --live --yes shop --dry-run", "not healthy")):
            done = self.tool(*command.split())
            self.assertNotEqual(done.returncode, 0, command)
            self.assertRegex(done.stderr, reason)
            self.assert_on("node1")
        done = self.tool("node", "standby", "node1", "--dry-run")
        self.assertIn(self.warning, done.stdout + done.stderr)

    def confirm_loss(self):
        self.good("node", "clearstate", "--yes", "node2")

    # It runs last, because node2 stays off.
    def test_writes_resume_after_a_slow_fencing(self):
        self.lab.fence_mode("fail")
        self.lab.cut("node2")
        self.lab.wait(lambda: "node2" in self.tool("fence", "history").stdout, "a fencing is tried")
        self.lab.shell("node1", ": >/run/stops; touch /run/frozen")
        self.lab.wait(lambda: self.resource("app")["failed"], "the monitor fails")
        for verb in ("-v on", "-D"):
            self.lab.shell("node1", f"{PCMK} crm_attribute -N node1 -l reboot -n standby {verb}")
            self.lab.wait(lambda: "frozen" in self.tool("why", "app").stdout, "the stop waits")
        self.assertEqual(self.lab.shell("node1", "rm /run/frozen; cat /run/stops"), "")
        self.confirm_loss()
        self.lab.wait(lambda: self.lab.shell("node1", "cat /run/stops"), "the recovery begins")
        self.lab.wait(lambda: (app := self.resource("app"))["nodes"] and not app["failed"], "it works")
        self.assert_on("node1")
        self.assertEqual(self.lab.shell("node1", "cat /run/stops").split(), ["stop"])


class Inferred(Reported):
    agent = "drbd"
    behind = {"master-disk": "10"}
    current = {"master-disk": "10000"}
    warning = "only current copy"

    def confirm_loss(self):
        for options in f"-C -o constraints -X '{FENCE}'", f"--patch -X '{PATCH}'":
            self.lab.shell("node1", f"({PCMK} cibadmin {options}; echo $? >>/run/exit) </dev/null >/dev/null 2>&1 &")
        self.assertIn("not known to be down", self.tool("resource", "stop", "app").stderr)
        super().confirm_loss()
        self.lab.wait(lambda: self.lab.shell("node1", "cat /run/exit || true").split() == ["0", "0"],
                      "the handlers succeed")


if __name__ == "__main__":
    run_tests()
