#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The behavior of Pacemaker 3.0 on files, for machines on which cts/pcmk has only 2.1.5 as its oracle."""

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
DUMMY = 'class="ocf" provider="heartbeat" type="Dummy"'
MASTER = f'<master id="ms"><primitive id="db" {DUMMY}/></master>'
RULES = "".join(f'<rule id="r{n}" score="{n}"><expression id="e{n}" attribute="a" operation="defined"/></rule>'
                for n in (1, 2))
LOCATION = f'<rsc_location id="l" rsc="workers">{RULES}</rsc_location>'
OLD = ("3.16.1", "3.9")


class OnFile(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.top = Path(directory.name)
        self.cib = self.top / "cib.xml"
        self.write()

    def write(self, feature_set="3.20.0", schema="4.0", resources="", constraints=""):
        self.cib.write_text(f"""<cib crm_feature_set="{feature_set}" validate-with="pacemaker-{schema}" epoch="1"
num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1"><configuration><crm_config><cluster_property_set id="o">
<nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="a"/></nodes><resources><clone id="workers"><meta_attributes id="m">
<nvpair id="m1" name="clone-max" value="2"/><nvpair id="m2" name="clone-node-max" value="2"/></meta_attributes>
<primitive id="worker" {DUMMY}/></clone>{resources}</resources><constraints>{constraints}</constraints></configuration>
<status><node_state id="1" uname="a" in_ccm="1600000000" crmd="1600000000" join="member" expected="member"/></status>
</cib>""", encoding="utf-8")

    def call(self, line, code=0, **env):
        name, *arguments = shlex.split(line)
        done = subprocess.run([name, *arguments], executable=MUSTER if name == "muster" else PROGRAM, text=True,
                              capture_output=True, check=False, timeout=60, cwd=self.top,
                              env={**os.environ, "CIB_file": str(self.cib), "CIB_shadow_dir": str(self.top),
                                   "TZ": "UTC", "MUSTER_SOCKET": str(self.top / "socket"), **env})
        self.assertEqual(done.returncode, code, line + done.stderr)
        return done.stdout + done.stderr

    def xml(self, line, code=0, **env):
        return ET.fromstring(self.call(f"{line} --output-as=xml", code, **env))

    def saved(self):
        return ET.parse(self.cib).getroot()

    def instances(self, **env):
        return len(self.xml("crm_simulate -R -x cib.xml", **env).findall("actions/rsc_action"))

    def test_the_cib_decides_whether_a_clone_is_unique(self):
        for stamps, count in ((OLD, 1), (("3.20.0", "3.9"), 2), (("3.16.1", "4.0"), 2), (("3.19.0", "3.10"), 1)):
            self.write(*stamps)
            self.assertEqual((self.instances(), self.instances(MUSTER_PACEMAKER="3")), (count, count), stamps)
        self.write()
        self.call("crm_resource -r workers --meta -p globally-unique -v false")
        self.assertEqual(self.instances(), 1)

    def test_a_loaded_clone_keeps_its_instances(self):
        self.cib.rename(self.top / "new.xml")
        self.write(*OLD)
        self.assertIn("globally-unique=true", self.call("muster --file cib.xml configure load xml replace new.xml"))
        self.assertEqual((self.saved().get("validate-with"), self.instances()), ("pacemaker-3.9", 2))

    def test_removed_syntax_is_refused_and_upgraded(self):
        self.call(f"cibadmin -C -o resources -X '{MASTER}'", 78)
        self.call(f"cibadmin -C -o constraints -X '{LOCATION}'", 78)
        self.call("crm_attribute -n stonith-action -v poweroff", 78)
        self.write(schema="3.9", resources=MASTER, constraints=LOCATION)
        self.call("cibadmin --upgrade --force")
        self.call("muster --file cib.xml configure upgrade")
        self.assertEqual(self.saved().get("validate-with"), "pacemaker-4.0")
        self.assertEqual(self.call("crm_resource -r ms --meta -g promotable"), "true\n")
        self.assertEqual([(one.get("id"), len(one)) for one in self.saved().iter("rsc_location")],
                         [("pcmk__3_10_upgrade-l-1", 1), ("pcmk__3_10_upgrade-l-2", 1)])

    def test_an_upgrade_deletes_no_resource(self):
        self.write(schema="3.9", resources=MASTER + '<primitive id="old" class="upstart" type="x"/>')
        self.call("cibadmin --upgrade --force")
        self.assertEqual(self.saved().get("validate-with"), "pacemaker-3.10")
        self.assertEqual([one.tag for one in self.saved().find("*/resources")], ["clone", "master", "primitive"])

    def test_an_upgrade_keeps_what_muster_obeys(self):
        moon = ('<rsc_location id="l" rsc="workers"><rule id="r" score="-INFINITY"><date_expression id="e" '
                'operation="date_spec"><date_spec id="d" moon="4"/></date_expression></rule></rsc_location>')
        for line, kept in ((f"cibadmin -C -o constraints -X '{moon}'", "moon"),
                           ("crm_attribute -n remove-after-stop -v true", "remove-after-stop")):
            self.write(schema="3.9")
            self.call(line)
            self.call("crm_simulate -x cib.xml --in-place")
            self.assertIn("stopped at pacemaker-3.10", self.call("cibadmin --upgrade --force"))
            self.assertIn(kept, self.call("cibadmin -Q"))

    def test_a_new_attribute_is_incremented(self):
        self.call("crm_attribute -N a -n n -v value++ --score")
        self.assertEqual(self.call("crm_attribute -N a -n n -q"), "1\n")

    def test_replacements(self):
        self.call("crm_shadow -b -c s")
        self.call("crm_shadow --commit s --force")
        self.assertEqual((self.saved().get("epoch"), self.saved().get("num_updates")), ("1", "1"))
        self.call("""cibadmin -R -o alerts -X '<alert id="a" path="/a"/>'""", 70)

    def test_old_spellings_work_unless_the_user_chooses(self):
        for line, code in (("crm_failcount -r worker -N a", 64), ("iso8601 -p 2020-01-01/P0D", 2)):
            self.call(line)
            self.call(line, code, MUSTER_PACEMAKER="3")
        self.assertIn("Usage:", self.call("crm_mon -1 -h -", MUSTER_PACEMAKER="3"))

    def test_saved_input_and_graph(self):
        self.call("crm_attribute -n batch-limit -v 7")
        self.call("crm_simulate -x cib.xml -I in.xml -G graph.xml -i worker:0_monitor_10000@a=1")
        self.assertEqual(ET.parse(self.top / "in.xml").find(".//*[@rsc-id='worker:0']").get("uname"), "a")
        self.assertEqual(ET.parse(self.top / "graph.xml").getroot().get("batch-limit"), "7")

    def test_exit_codes_follow_the_cib_unless_the_user_chooses(self):
        for line, old, new in (("crm_ticket -t t --grant", 4, 107), ("crm_resource -D -r no -t primitive", 105, 0),
                               ("crm_resource -r worker -d no", 0, 105), ("crm_shadow -b --reset no", 105, 64),
                               ("crm_attribute -N a -P no -D", 64, 0), ("crm_ticket -t t -D owner", 0, 105)):
            self.write()
            # What release 0.3 could do is refused only on request.
            self.call(line, new if old and "--reset" not in line else 0)
            (self.top / "shadow.no").unlink(missing_ok=True)
            self.call(line, old, MUSTER_PACEMAKER="2")
            self.write(*OLD)
            self.call(line, old)
            self.call(line, new, MUSTER_PACEMAKER="3")
        self.write()
        self.call("crm_shadow -b --create work")
        self.call("crm_shadow -b --reset other", 64, CIB_shadow="work")
        self.call("cibadmin -Q", 64, MUSTER_PACEMAKER="yes")

    def test_removed_options_work_unless_the_user_chooses(self):
        for line in ("crm_mon -s", "crm_resource -r worker -G type", "crmadmin -N --text-fancy", "cibadmin -Q -h a"):
            self.call(line)
            self.assertIn("unset MUSTER_PACEMAKER", self.call(line, 64, MUSTER_PACEMAKER="3"))

    def test_new_options_work_on_every_cib(self):
        for stamps in (OLD, ()):
            self.write(*stamps)
            self.call("crm_resource -r workers --element -p description -v pool")
            self.assertEqual(self.call("crm_resource -r workers --element -g description"), "pool\n")
            self.assertIn("(pool)", self.call("crm_mon -1r --show-description"))
            self.assertNotIn("pool", self.call("crm_mon -1r"))
            self.call("crm_resource -r workers --element -d description")
            self.assertIsNone(self.saved().find(".//*[@description]"))
            self.call("crm_attribute -N a -l reboot -n n -v 4 --wait=cluster")
            self.call("crm_attribute -N a -l reboot -n n -v value++ --score")
            self.call("crm_attribute -N a -l reboot -n n -v 9 --wait=never", 64)
            self.assertEqual(self.call("crm_attribute -N a -l reboot -n n -q"), "5\n")
            self.call("""cibadmin -M --score -X '<cib admin_epoch="admin_epoch+=2"/>'""")
            self.assertEqual(self.saved().get("admin_epoch"), "2")
            self.call("crm_attribute -n stonith-enabled -D")
            self.assertEqual(self.call("crm_verify -L --quiet", 78), "")

    def test_a_ticket_is_revoked_beside_a_deletion(self):
        """Pacemaker 3.0.0 reports success, and leaves the ticket granted."""
        self.call("crm_ticket -t t --grant --force")
        self.call("crm_ticket -t t --revoke -D owner --force")
        self.assertEqual(self.call("crm_ticket -t t -G granted"), "false\n")

    def test_xml_output(self):
        self.xml("crm_ticket -t t --grant --force")
        self.assertEqual(self.xml("crm_ticket -l").find("tickets/ticket").get("status"), "granted")
        self.assertEqual(self.xml("crm_ticket -t t -G granted").find(".//attribute").get("value"), "true")
        self.assertEqual(self.xml("iso8601 -d 2020-01-31 -D P1D").findtext("duration_ends"), "2020-02-01 00:00:00Z")
        self.assertIn("CIB_shadow=s", self.xml("crm_shadow -b -c s").findtext("instruction"))
        changed = self.xml("crm_resource -r workers --meta -p maintenance -v true", CIB_shadow="s")
        self.assertEqual(changed.find("resource-settings/clone/meta_attributes/nvpair").get("name"), "maintenance")
        self.assertIn("maintenance", self.xml("crm_shadow -d", 1, CIB_shadow="s").findtext("shadow/xml-patchset"))
        status = self.xml("crm_mon", CIB_shadow="s")
        self.assertEqual((status.get("api-version"), status.find(".//clone").get("maintenance")), ("2.38", "true"))

    def test_a_simulation_upgrades_no_shadow_copy(self):
        self.write(schema="3.9")
        self.call("crm_shadow -b -c s")
        self.call("crm_simulate -S -L", CIB_shadow="s")
        self.assertIn("pacemaker-3.9", self.call("cibadmin -Q", CIB_shadow="s"))
        self.call("crm_attribute -N a -n maintenance -v true", CIB_shadow="s")
        self.assertIn("Started a (maintenance)", self.call("crm_mon -1", CIB_shadow="s"))

    def test_an_injected_start_failure_is_fatal(self):
        self.call("crm_simulate -x cib.xml -O cib.xml -i worker:0_start_0@a=1")
        self.assertEqual(self.saved().find(".//*[@name='fail-count-worker:0#start_0']").get("value"), "INFINITY")
        self.assertEqual(self.saved().find(".//lrm_rsc_op").get("on_node"), "a")


if __name__ == "__main__":
    suite.main()
