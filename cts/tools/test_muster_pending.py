#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A preview separates a change from a recovery that is due, and says what maintenance defers."""

import json
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from on_file import DUMMY, OnFile, run_tests  # noqa: E402

ONLINE = 'in_ccm="true" crmd="online" join="member" expected="member"'
LOST = 'in_ccm="false" crmd="offline" join="down" expected="member"'
DOWN = 'in_ccm="false" crmd="offline" join="down" expected="down"'


def node_state(number, state, resource):
    history = resource and f"""
        <lrm_resource id="{resource}" class="ocf" provider="heartbeat" type="Dummy">
          <lrm_rsc_op id="{resource}_last_0" operation="start" call-id="1" rc-code="0"
                      op-status="0" interval="0"/>
        </lrm_resource>"""
    return f"""<node_state id="{number}" uname="n{number}" {state}>
        <lrm id="{number}"><lrm_resources>{history}</lrm_resources></lrm></node_state>"""


class Pending(OnFile):
    def load(self, state):
        """Resource vip was last seen on n1, which is in 'state'; web runs on n2."""
        self.write("cib.xml", f"""<cib validate-with="pacemaker-3.9" have-quorum="1" epoch="1">
            <configuration><crm_config/>
              <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
              <resources>
                <primitive id="power" class="stonith" type="fence_dummy"/>
                <primitive id="vip" class="ocf" provider="heartbeat" type="Dummy"/>
                <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>
              </resources><constraints/>
              <rsc_defaults><meta_attributes id="d">
                <nvpair id="d-0" name="resource-stickiness" value="100"/>
              </meta_attributes></rsc_defaults></configuration>
            <status>{node_state(1, state, "" if state == DOWN else "vip")}
              {node_state(2, ONLINE, "web")}</status></cib>""")

    def preview(self, *words):
        return json.loads(self.good("--format", "json", "--dry-run", *words))

    def test_a_due_recovery_is_not_charged_to_the_change(self):
        self.load(LOST)
        answer = self.preview("resource", "stop", "web")
        services = {one["service"]: (one.get("pending"), one.get("waits_for_fencing"))
                    for one in answer["plan"]["services"]}
        self.assertEqual(answer["pending_fencing"], ["n1"])
        self.assertEqual(services["vip"], (True, "n1"))
        self.assertEqual(services["web"], (None, None))
        self.assertIn("n1 must be fenced with or without this change",
                      self.good("--dry-run", "resource", "stop", "web"))
        self.load(ONLINE)
        self.assertNotIn("pending_fencing", self.preview("resource", "stop", "web"))

    def test_maintenance_defers_a_change(self):
        self.load(ONLINE)
        self.assertNotIn("deferred", self.preview("resource", "unmanage", "vip"))
        self.good("resource", "unmanage", "vip")
        for words in (("resource", "stop", "vip"), ("node", "standby", "n1"),
                      ("configure", "location", "away", "vip", "-inf:", "n1")):
            self.assertIn("vip is in maintenance or unmanaged", self.preview(*words)["deferred"])
        for words in (("resource", "stop", "web"), ("resource", "manage", "vip")):
            self.assertNotIn("deferred", self.preview(*words))

    def test_a_tolerance_that_is_gone_is_not_lost_again(self):
        self.load(DOWN)
        self.assertIn("already cannot tolerate the failure of n2",
                      self.preview("configure", "primitive", "new", DUMMY)["alarm"])


if __name__ == "__main__":
    run_tests()
