#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""crm_attribute and the small commands on a file: what the differential test cannot check, because
Pacemaker is not installed or answers differently."""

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
MUSTER = Path("tools/muster/muster").resolve()
CIB = """<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration>
<crm_config><cluster_property_set id="a"><nvpair id="a1" name="batch-limit" value="1"/></cluster_property_set>
<cluster_property_set id="b"><nvpair id="b1" name="batch-limit" value="2"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="EAST"/><node id="2" uname="West"/></nodes>
<resources><primitive id="west" class="ocf" provider="heartbeat" type="Dummy"/></resources>
<constraints><rsc_location id="l" rsc="west"><rule id="then" score="1"><date_expression id="d" operation="date_spec">
<date_spec id="s" years="2011"/></date_expression></rule></rsc_location></constraints></configuration>
<status><node_state id="1" uname="EAST" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>"""


class OnFile(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.top = Path(directory.name)
        self.cib = self.top / "cib.xml"
        self.cib.write_text(CIB, encoding="utf-8")

    def call(self, line, code=0):
        name, *arguments = shlex.split(line)
        link = self.top / name
        if not link.is_symlink():
            link.symlink_to(MUSTER if name == "muster" else PROGRAM)
        done = subprocess.run([link, *arguments], text=True, capture_output=True, check=False, timeout=60,
                              env={**os.environ, "CIB_file": str(self.cib), "TZ": "UTC",
                                   "MUSTER_SOCKET": str(self.top / "socket")})
        self.assertEqual(done.returncode, code, line + done.stderr)
        return done.stdout

    def test_an_ambiguous_property_is_not_changed(self):
        self.assertIn("(id=b1)", self.call("crm_attribute -n batch-limit -v 9", code=109))
        self.call("crm_attribute -n batch-limit -i b1 -v value+=5")
        self.assertEqual(self.call("crm_attribute -n batch-limit -G -q"), "1\n7\n")

    def test_a_negative_score_is_a_value(self):
        self.call("crm_attribute -N east -p db -v -INFINITY")
        self.assertEqual(self.call("crm_attribute -N East -t reboot -n master-db -G -q"), "-INFINITY\n")
        self.call("crm_attribute -N east -l reboot -P ^master- -D")
        self.call("crm_attribute -N east -p db -G", code=105)

    def test_standby_is_found_and_deleted_in_either_lifetime(self):
        self.call("crm_standby -N east -l reboot -v on")
        self.assertEqual(self.call("crm_standby -N east -G -q"), "on\n")
        self.call("crm_standby -N east -D")
        self.assertEqual(self.call("crm_standby -N east -G -q"), "off\n")

    def test_muster_takes_a_node_in_any_case(self):
        """The resource "west" and the value "west" are not the node West."""
        self.call("muster node standby east")
        self.call("muster node attribute east set twin west")
        self.call("muster resource ban west WEST")
        cib = ET.parse(self.cib)
        self.assertEqual({one.get("name"): one.get("value") for one in cib.findall(".//node[@id='1']//nvpair")},
                         {"standby": "on", "twin": "west"})
        self.assertIsNotNone(cib.find(".//rsc_location[@rsc='west'][@node='West']"))
        self.assertIn("EAST", self.call("muster simulate node-down east"))

    def test_shells_get_the_cluster_options(self):
        for option in ("--help-all", "-h"):
            self.assertIn("--list-options", self.call(f"crm_attribute {option}"))
        for line in ("--list-options cluster --output-as xml", "--list-options=cluster --all --output-as=xml"):
            agent = ET.fromstring(self.call(f"crm_attribute {line}")).find("resource-agent")
            options = {one.get("name"): one for one in agent.iter("parameter")}
            for name in ("stonith-enabled", "fencing-enabled"):
                self.assertEqual(options[name].find("content").attrib, {"type": "boolean", "default": "true"})
            self.assertEqual(options["dc-version"].get("generated"), "1")
            self.assertIsNotNone(options["no-quorum-policy"].find("content/option[@value='freeze']"))
        self.assertNotIn("load-threshold", self.call("crm_attribute --list-options=cluster"))
        self.assertIn("load-threshold", self.call("crm_attribute --list-options=cluster --all"))
        self.call("crm_attribute --list-options=primitive", code=64)

    def test_errors_are_part_of_an_xml_result(self):
        result = ET.fromstring(self.call("crm_rule -c -r then -r nosuch --output-as=xml", code=105))
        self.assertEqual([one.get("rc") for one in result.iter("rule-check")], ["110", "105"])
        self.assertIn("Rule not found", result.findtext("status/errors/error"))

    def test_answers(self):
        for line, last in (("crmadmin -N -q", "West"),
                           ("crm_error -n 203", "pcmk_err_schema_validation - Update does not conform to the "
                                                "configured schema"),
                           ("iso8601 -d '2031-01-31 08:00:00Z' -D P1M", "Duration ends at: 2031-02-28 08:00:00Z"),
                           ("iso8601 -d 2020-03-01 -D P1Y", "Duration ends at: 2021-03-01 00:00:00Z"),
                           ("iso8601 -d 2020-03-01T10:00:00+02:00", "Date: 2020-03-01 08:00:00Z")):
            self.assertEqual(self.call(line).splitlines()[-1], last, line)
        self.call("iso8601 -d 2020-03-01 -D P9000Y", code=2)


if __name__ == "__main__":
    suite.main()
