#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""crm_mon and crm_simulate on a shadow copy, without Pacemaker: the essentials, and where they differ from it."""

import os
import shlex
import subprocess
import sys
import tempfile
import unittest
import xml.etree.ElementTree as ET
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
import suite  # noqa: E402

PROGRAM = Path("tools/crm_attribute").resolve()
CIB = """<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="f" name="stonith-enabled" value="false"/></cluster_property_set>
</crm_config><nodes><node id="1" uname="EAST"/></nodes>
<resources><clone id="webs"><primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/></clone>
<bundle id="box"><docker image="box" replicas="2"/><network control-port="9"/>
<primitive id="boxed" class="ocf" provider="heartbeat" type="Dummy"/></bundle></resources>
<constraints/><tags><tag id="hall"><obj_ref id="1"/></tag></tags></configuration><status/></cib>"""


class OnShadow(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.top = Path(directory.name)
        self.errors = ""
        self.shadow = self.top / "shadow.work"
        self.shadow.write_text(CIB, encoding="utf-8")
        for name in "crm_mon", "crm_simulate":
            (self.top / name).symlink_to(PROGRAM)

    def call(self, line, code=0):
        name, *arguments = shlex.split(line)
        done = subprocess.run([self.top / name, *arguments], text=True, capture_output=True, check=False, timeout=60,
                              input="", cwd=self.top,
                              env={**os.environ, "CIB_shadow": "work", "CIB_shadow_dir": str(self.top),
                                   "MUSTER_SOCKET": str(self.top / "socket")})
        self.assertEqual(done.returncode, code, line + done.stderr)
        self.errors = done.stderr
        return done.stdout

    def test_a_simulation_creates_the_status_that_crm_mon_shows(self):
        self.assertIn("* Start      web:1            (  west )\n", self.call("crm_simulate -LS -u east -u west"))
        cib = ET.parse(self.shadow).getroot()
        self.assertEqual([node.get("uname") for node in cib.iter("node")], ["EAST", "west"])
        self.assertEqual([node.get("uname") for node in cib.iter("node_state") if node.get("remote_node")],
                         ["box-0", "box-1"])
        self.assertEqual((cib.get("epoch"), cib.get("num_updates")), ("2", "26"))
        self.assertEqual([(op.get("id"), op.get("operation"), op.get("call-id"))
                          for op in cib.iterfind(".//lrm_resource[@id='web']/lrm_rsc_op")],
                         [("web_last_0", "start", "2")] * 2)
        self.assertIn("* Started: [ EAST ]\n", self.call("crm_mon -1 --node hall"))
        self.assertIn("* Started: [ west ]\n", self.call("crm_mon -1 --node WEST --resource web:1"))

    def test_durations_have_all_units(self):
        for name in "crm_resource", "crmadmin":
            (self.top / name).symlink_to(PROGRAM)
        for line in "crm_mon -1 -i", "crm_resource --list --timeout", "crmadmin -N -t":
            for value in "2d", "1w", "1d12h", "1h30m":
                self.call(f"{line} {value}")
                self.assertEqual(self.errors, "", line)

    def test_a_failed_action_is_counted(self):
        self.call("crm_simulate -L -u east -F web_start_0@east=1")
        self.assertIn("* web: migration-threshold=1000000 fail-count=1 ", self.call("crm_mon -1 -f"))

    def test_the_replicas_of_a_bundle_are_shown(self):
        result = ET.fromstring(self.call("crm_mon --output-as=xml"))
        self.assertEqual([[part.get("id") for part in replica] for replica in result.iter("replica")],
                         [["boxed", "box-docker-0", "box-0"], ["boxed", "box-docker-1", "box-1"]])

    def test_the_parts_of_a_bundle_are_listed_before_its_instances(self):
        (self.top / "crm_resource").symlink_to(PROGRAM)
        self.assertEqual(self.call("crm_resource -l").replace("*", "").split()[-6:],
                         ["box-docker-0", "box-0", "box-docker-1", "box-1", "boxed:0", "boxed:1"])

    def test_entries_of_former_nodes_hide_no_history(self):
        self.call("crm_simulate -LS -u east")
        former = "".join(f'<node_state id="old-{i}" uname="old-{i}" remote_node="true"/>' for i in range(9))
        self.shadow.write_text(self.shadow.read_text(encoding="utf-8").replace("<status>", "<status>" + former),
                               encoding="utf-8")
        self.assertIn("* Node: EAST:", self.call("crm_mon -1 -o"))

    def test_quorum_alone_is_obeyed(self):
        self.call("crm_simulate -L -u east")
        self.assertIn("due to no quorum (blocked)", self.call("crm_simulate -LR -q false"))

    def test_a_named_file_leaves_the_shadow_copy_alone(self):
        (self.top / "in.xml").write_text(CIB, encoding="utf-8")
        self.call("crm_simulate -x in.xml -S -u east -O out.xml")
        self.assertIsNotNone(ET.parse(self.top / "out.xml").find("status//lrm_rsc_op"))
        self.assertEqual(self.shadow.read_text(encoding="utf-8"), CIB)

    def test_an_input_that_violates_its_schema_is_refused(self):
        broken = CIB.replace("<constraints/>", '<constraints><rsc_order id="x" first="webs" first-action="break" '
                                               'then="box"/></constraints>')
        for text in broken, broken.replace("-3.9", "-1.2"), CIB.replace("-3.9", "-9999.0"):
            (self.top / "in.xml").write_text(text, encoding="utf-8")
            self.assertEqual(self.call("crm_simulate -x in.xml -S", code=78), "")

    def test_an_input_that_claims_too_old_a_schema_is_upgraded(self):
        (self.top / "in.xml").write_text(CIB.replace("-3.9", "-1.2"), encoding="utf-8")
        self.call("crm_simulate -x in.xml -S -O out.xml")
        self.assertEqual(ET.parse(self.top / "out.xml").getroot().get("validate-with"), "pacemaker-3.9")

    def test_an_invalid_event_changes_nothing(self):
        for event in "-d nowhere", "-i nothing_start_0@east=1", "-i nonsense", "-t never", "-q maybe":
            self.call(f"crm_simulate -LS -g ticket {event}", code=105)
        self.assertEqual(self.shadow.read_text(encoding="utf-8"), CIB)


if __name__ == "__main__":
    suite.main()
