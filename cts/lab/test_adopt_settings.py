#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A handover carries over or names each setting of the installed Pacemaker, 2.1 or 3.0.

The machine has Red Hat's paths. cts/platform/adopt.py runs the same test on three nodes."""

import json
import os
import re
import shutil
import sys
from xml.etree import ElementTree

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import booted_pacemaker  # noqa: E402
from lab import SKIPPED, run_tests  # noqa: E402

VARIABLES = """SITE_TOKEN="open
 sesame"
HA_RSCTMP=/var/tmp
PCMK_node_action_limit=3
"""
DROP_IN = """[Unit]
Wants=test-slow.service
[Service]
Environment="SITE_NAME=north wing"
EnvironmentFile=/etc/site.env
LimitMSGQUEUE=12345
ExecStartPre=/bin/true
"""
# Records each start and stop, and what a monitor inherits.
AGENT = """#!/bin/sh
case $1 in
start | stop) echo "$OCF_RESOURCE_INSTANCE $1" >>/run/actions ;;
monitor) echo "$SITE_TOKEN,$SITE_NAME,$SITE_FILE,$OCF_RESKEY_fake,$(prlimit -q -o SOFT --noheadings)" >>/run/seen ;;
esac
exec /usr/lib/ocf/resource.d/heartbeat/Dummy "$@"
"""
SEEN = "open\n sesame,north wing,yes,secret,12345"
RESOURCES = """<resources>
<primitive id="app" class="ocf" provider="heartbeat" type="Recorder">
 <instance_attributes id="i"><nvpair id="i1" name="fake" value="lrm://"/></instance_attributes>
 <operations><op id="o" name="monitor" interval="2s">
  <meta_attributes id="m"><nvpair id="m1" name="later_option" value="1"/></meta_attributes>
 </op></operations>
</primitive>
<primitive id="unit" class="systemd" type="test-good"/>
<clone id="workers"><primitive id="worker" class="ocf" provider="pacemaker" type="Dummy"/>
 <meta_attributes id="w"><nvpair id="w1" name="clone-max" value="4"/>
  <nvpair id="w2" name="clone-node-max" value="2"/></meta_attributes>
</clone>
</resources>"""
LOCATION = """<rsc_location id="l" rsc-pattern="app|unit"><rule id="r" score="INFINITY">
<expression id="e" attribute="#uname" operation="eq" value="alpha"/>
<date_expression id="d" operation="date_spec"><date_spec id="ds" hours="0-23" {}/></date_expression>
</rule></rsc_location>"""
# Schema 4.0 has neither "ms" nor a location with two rules.
LATER = """primitive state ocf:pacemaker:Stateful meta failure-backoff=10s restart-type=restart
ms states state meta clone-node-max=2
location two app rule 10: #uname eq alpha rule 5: defined rack
"""
PREPARE = """set -e; d=/var/lib/pacemaker/lrm/secrets/app; mkdir -p $d
echo secret >$d/fake; printf secret | md5sum | cut -c-32 >$d/fake.sign
attrd_updater -n '#health-disk' -U yellow
"""
SAMPLES = {"pcmk_host_map": "alpha:1"}
NAME = re.compile(r"\bPCMK_[a-z]\w+")


class Settings(booted_pacemaker.PacemakerTest):
    names = booted_pacemaker.NAMES[:1]
    sysconfig = "/etc/sysconfig"

    def prepare(self, machine):
        unit = "usr/lib/systemd/system/pacemaker.service"
        with open(machine.path(unit), encoding="utf-8") as file:
            machine.write(unit, file.read().replace("/etc/default", self.sysconfig))
        machine.write(f"{self.sysconfig}/pacemaker", VARIABLES)
        machine.write("etc/site.env", "SITE_FILE=yes\n")
        machine.write("etc/systemd/system/pacemaker.service.d/site.conf", DROP_IN)
        machine.write("usr/lib/ocf/resource.d/heartbeat/Recorder", AGENT)
        os.chmod(machine.path("usr/lib/ocf/resource.d/heartbeat/Recorder"), 0o755)

    def adopt(self, machine, options, is_changed=True):
        result = json.loads(machine.run(f"muster --format json cluster adopt {options}", timeout=400))
        self.assertEqual(result["changed"], is_changed, result)
        text = "\n".join(result["messages"] + result["warnings"])
        self.assertNotIn("sesame", text)
        return text

    def hand_over(self, options):
        """Returns the output of the dry run."""
        state = "cat /run/actions; ls -i --full-time /run/Dummy-*; systemctl show -p MainPID test-good"
        before = [machine.run(state) for machine in self.machines]
        preview = self.adopt(self.machines[0], f"{options} --dry-run")
        for machine in self.machines:
            self.adopt(machine, f"{options} --yes")
            self.adopt(machine, f"{options} --yes", is_changed=False)
        for machine in self.machines:
            self.adopt(machine, f"{options} --dry-run", is_changed=False)
        self.assertEqual([machine.run(state) for machine in self.machines], before)
        self.machines[0].run("rm /run/seen")
        self.assertIn(SEEN, self.machines[0].wait("grep . /run/seen", "the monitor runs"))
        return preview

    def assert_variables_known(self, machine):
        """Each variable in the package's file has a remedy of its own."""
        with open("/etc/default/pacemaker", encoding="utf-8") as file:
            names = set(NAME.findall(file.read()))
        self.assertGreater(len(names), 20)
        machine.write(f"{self.sysconfig}/pacemaker", "".join(f"{name}=7\n" for name in names))
        # Red Hat keeps the daemons in /usr/libexec.
        is_moved = machine.run("mv -vT /usr/lib/pacemaker /usr/libexec/pacemaker", check=False)
        text = self.adopt(machine, "--dry-run")
        if is_moved:
            machine.run("mv -T /usr/libexec/pacemaker /usr/lib/pacemaker")
        self.assertEqual(set(NAME.findall(text)), names)
        self.assertNotRegex(text, "does not know|cannot compare")
        machine.write(f"{self.sysconfig}/pacemaker", VARIABLES)

    def assert_options_known(self, machine):
        """Muster accepts each option and each enumerated value that Pacemaker lists. A known
        option that Muster does not obey gets a warning; see lib/model/option.def."""
        daemon = "$(ls /usr/lib*/pacemaker/pacemaker-{} | head -1) metadata".format
        lists = [(daemon(name), "property cib-bootstrap-options:")
                 for name in ("based", "controld", "schedulerd")]
        lists.append((daemon("fenced"), "primitive f stonith:fence_recorder params"))
        if "--list-options" in machine.run("crm_resource --help-all"):
            lists.append(("crm_resource --list-options=primitive --all --output-as=xml", "rsc_defaults"))
        for command, statement in lists:
            options = {one.get("name"): [each.get("value") for each in one.iter("option")]
                       or [one.find("content").get("default") or SAMPLES.get(one.get("name"), "1")]
                       for one in ElementTree.fromstring(machine.run(command)).iter("parameter")}
            for index in range(max(map(len, options.values()))):
                machine.write("root/all.crm", statement + "".join(
                    f' {name}="{values[index % len(values)]}"' for name, values in options.items()))
                text = machine.run("muster verify /root/all.crm 2>&1 || [ $? = 4 ]")
                self.assertNotIn("unknown option", text)

    def test_there_and_back(self):
        first = self.machines[0]
        first.wait("crm_attribute -n dc-deadtime -v 3s", "the CIB is writable")
        first.wait(f"crm_mon -1 | grep -F 'Online: [ {' '.join(self.names)} ]'", "Pacemaker runs")
        is_3 = "Pacemaker 3" in first.run("pacemakerd --version")
        for machine in self.machines:
            machine.run(PREPARE)
        first.run("crm_attribute -n stonith-enabled -v false"
                  " && crm_attribute -t rsc_defaults -n resource-stickiness -v 100"
                  " && crm_attribute -n load-threshold -v 50%"
                  " && cibadmin -M -X '<cib remote-clear-port=\"1234\"/>'"
                  f" && cibadmin -R -o resources -X '{RESOURCES}' && crm_resource --wait")
        minutes = 'minutes="0-59"' if is_3 else ""
        first.run(f"cibadmin -C -o constraints -X '{LOCATION.format(minutes)}' && crm_resource --wait")
        if is_3:
            first.run("attrd_updater --utilization -n cpu -U 4")
            first.wait("cibadmin -Q --xpath //status//utilization", "the capacity is written")
        for command in "init --yes", "join 192.0.2.1 CODE", "start", "restart", "start --all", "restore /root/none":
            self.assertIn("runs Pacemaker", first.run(f"! muster cluster {command} 2>&1"))
        self.assertIn("would stop Pacemaker", first.run("! muster status 2>&1"))
        first.run("cd /etc/corosync && cp corosync.conf kept")
        first.write("/etc/corosync/corosync.conf", "totem {\nversion: 2\ncluster_name: debian\n}\n"
                    "nodelist {\nnode {\nname: node1\nnodeid: 1\nring0_addr: 127.0.0.1\n}\n}\n")
        self.assertIn("runs Pacemaker", first.run("! muster cluster init --yes 2>&1"))
        first.run("cd /etc/corosync && mv kept corosync.conf")
        self.assert_options_known(first)
        self.assert_variables_known(first)
        bound = "/etc/systemd/system/test-good.service.d/bound.conf"
        first.write(bound, "[Unit]\nPartOf=pacemaker.service\n")
        self.assertIn('unit "test-good.service" needs Pacemaker', first.run(
            "systemctl daemon-reload && ! muster cluster adopt --yes 2>&1"))
        first.run(f"rm {bound} && systemctl daemon-reload")
        first.run("! ls /etc/systemd/system/musterd.service.d/10-adopted.conf")

        text = self.hand_over("")
        for part in (f"PCMK_node_action_limit in {self.sysconfig}/pacemaker", "ExecStartPre=",
                     "load-threshold=50%", "later_option", "remote-clear-port", "copy Wants=test-slow.service"):
            self.assertIn(part, text)
        self.assertNotRegex(text, "test-good|cannot compare")
        self.assertEqual("globally-unique=true" in text, is_3)
        self.assertEqual('"alpha": its transient utilization' in text, is_3)
        self.assertNotIn('name="cpu"', first.run("/usr/libexec/muster/pcmk/cibadmin -Q"))
        self.assertEqual(first.run("stat -c %a /etc/default/muster"), "600")

        first.write("root/later.crm", LATER)
        first.run("echo ONLY_HERE=1 >>/etc/default/muster"
                  " && muster configure load update /root/later.crm && muster wait")
        text = self.hand_over("--back")
        for part in ("ONLY_HERE", "failure-backoff", "stop 100 s"):
            self.assertIn(part, text)
        self.assertNotRegex(text, "SITE_|Limit|test-slow|depends on")
        self.assertEqual('"restart-type" will be removed' in text, is_3)
        self.assertIn("yellow", first.run("attrd_updater -Q -n '#health-disk'"))
        self.assertIn("Promoted", first.run("crm_resource -r states --locate"))
        self.assertEqual(first.run("muster cluster destroy --yes").count("copied from Pacemaker"), 2)


if __name__ == "__main__":
    if not shutil.which("pacemakerd") or not shutil.which("systemd-nspawn"):
        print("pacemaker or systemd-nspawn is not installed")
        sys.exit(SKIPPED)
    run_tests()
