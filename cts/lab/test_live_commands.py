#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""stonith_admin, attrd_updater, crm_node, crm_report and Linux-HA plugins on a running cluster.

The third node is shut down, and is the target of fencing.
"""

import os
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import fence_recorder  # noqa: E402
from lab import GATE, GATE_AGENT, Lab, LabTest, run_tests  # noqa: E402

HELPERS = "/usr/libexec/muster/pcmk:/usr/local/libexec/muster/pcmk"
needs_plugins = unittest.skipUnless(os.path.exists("/usr/sbin/stonith"), "needs cluster-glue")


class LiveCommands(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(3, token_ms=5000)

    @classmethod
    def prepare_lab(cls):
        fence_recorder.install(cls.lab)
        cls.lab.install_agent("Gate", GATE_AGENT)
        cls.lab.muster("node1", "configure", "load", "update", "-",
                       text='primitive power stonith:fence_lab params pcmk_host_list="node1 node2"\n')
        cls.lab.halt("node3")
        cls.lab.wait(lambda: cls.lab.members("node1") == ["node1", "node2"], "node3 has left")

    def call(self, line, code=0, node="node1"):
        done = self.lab.run(node, "sh", "-c", f"PATH={HELPERS}:$PATH; {line}", check=False)
        self.assertEqual(done.returncode, code, f"{line}: {done.stderr}{done.stdout}")
        return done.stdout + done.stderr

    def register(self, name, options, agent="fence_recorder"):
        self.call(f"stonith_admin -R {name} -a {agent} -o label={name} -o "
                  + " -o ".join(options.split()))
        self.addCleanup(self.call, f"stonith_admin -D {name}")

    def fence(self, options, code=0):
        before = len(fence_recorder.read_calls(self.lab))
        self.call(f"stonith_admin {options}", code)
        return fence_recorder.read_calls(self.lab)[before:]

    def find_pairs(self, name, code=0):
        return self.call(f"cibadmin -Q --xpath \"//nvpair[@name='{name}']/..\"", code)

    def test_levels_are_used_in_order(self):
        self.register("a", "hosts=node3 mode=fail pcmk_reboot_retries=1")
        self.register("b", "pcmk_host_map=node3:7")
        self.register("c", "hosts=node3")
        for index, device in (1, "a"), (2, "b"), (2, "c"):
            self.call(f"stonith_admin -r '@node[3]' -i {index} -v {device}")
        self.addCleanup(self.call, "stonith_admin -d '@node[3]'")
        self.assertEqual(self.fence("-B node3 -T script"),
                         ["a reboot node3", "b off 7", "c off node3", "b on 7", "c on node3"])
        self.assertRegex(self.call("stonith_admin -H node3"),
                         r"client=stonith_admin\.script\.\d+, origin=node1")
        self.assertIn("Node 3 last fenced", self.call("stonith_admin -h 3 -n"))

    def test_devices_are_queried(self):
        self.register("a", "hosts=node3")
        self.call("stonith_admin -Q a")
        self.call("stonith_admin -Q none", 105)
        self.assertEqual(self.call("stonith_admin -s a"), "node3\n1 fence target found\n")
        self.assertEqual(self.call("stonith_admin -l node3"), "a\n1 fence device found\n")
        self.assertEqual(self.call("stonith_admin -l node2"), "power\n1 fence device found\n")
        self.assertRegex(self.call("stonith_admin -L --output-as=html --html-title=T"),
                         "(?s)<title>T</title>.*power.*</html>")
        self.assertEqual(self.fence("-K -a fence_recorder -o action=off"), [])
        self.assertIn("not registered", self.call("stonith_admin -D power", 1))

    def test_unfencing_and_delays(self):
        self.call("stonith_admin -U node3", 105)
        self.register("a", "hosts=node3 pcmk_delay_base=1h")
        self.assertEqual(self.fence("-F node3 --delay=-1"), ["a off node3"])
        self.assertEqual(self.fence("-U node3 --tolerance 600"), ["a on node3"])
        self.assertEqual(self.fence("-U node3 --tolerance 600"), [])
        self.assertEqual(self.fence("-F node3 -y -1 --tolerance 600"), ["a off node3"])
        self.assertEqual(self.fence("-B node3 -y -1 --tolerance 600"), ["a reboot node3"])
        self.assertEqual(self.fence("-B node3 -y -1 --tolerance 600"), [])
        self.register("a", "hosts=node3 mode=fail pcmk_on_retries=1")
        self.assertEqual(self.fence("-U node3", 1), ["a on node3"])
        self.call("stonith_admin -U node2")
        self.assertEqual(self.lab.online("node1"), ["node1", "node2"])
        self.assertIn("a human", self.call("stonith_admin -C node3 && stonith_admin -H node3"))

    def test_the_timeout_limits_the_agent(self):
        self.good("configure", "property", "stonith-timeout=1h")
        self.register("a", "pcmk_host_list=node3 mode=hang-off pcmk_off_retries=1")
        self.call("! stonith_admin -F node3 -t 2")
        self.lab.wait(lambda: "pending" not in self.call("stonith_admin -H node3"), "it has failed")

    def test_unfencing_is_overtaken_by_fencing(self):
        self.register("a", "pcmk_host_list=node3 mode=hang-on pcmk_on_timeout=1h")
        self.call("stonith_admin -U node3 -t 0", 124)
        self.call("stonith_admin -F node3 -t 0", 124)
        self.assertIn("fenced first", self.call("! stonith_admin -U node3"))
        self.assertEqual(self.fence("-F node3")[-1], "a off node3")

    @needs_plugins
    def test_agents_and_plugins_get_secrets(self):
        for node in "node1", "node2":
            self.lab.shell(node, "d=/var/lib/pacemaker/lrm/secrets/s; mkdir -p $d; cd $d;"
                           " echo Sesame >passwd; printf Sesame | md5sum >passwd.sign")
        for agent, action in ("fence_recorder", "reboot"), ("external/recorder", "reset"):
            self.register("s", "hosts=node3 passwd=lrm://", agent)
            self.assertEqual(self.fence("-B node3"), [f"s {action} node3 Sesame"])

    @needs_plugins
    def test_a_plugin_never_claims_a_false_success(self):
        for options, calls in (("hosts=node2", []),
                               ("pcmk_host_list=node3 mode=hang pcmk_off_timeout=2", None),
                               ("hosts=node3 port=623 mode=fail", ["p off node3"])):
            self.register("p", f"{options} pcmk_off_retries=1", "external/recorder")
            self.assertIn(calls, (self.fence("-F node3", 1), None))
        self.assertIn("the outlet is stuck", self.lab.log("node1", "musterd.log"))
        self.assertIn("external/recorder\n", self.call("stonith_admin -I"))
        self.assertIn("passwd", self.good("ra", "info", "stonith:external/recorder"))

    def test_attributes_keep_their_options(self):
        self.call("attrd_updater -n hidden -U 1 -p && attrd_updater -n hidden -U 2 -W cluster")
        self.assertIn('value="2"', self.call("attrd_updater -n hidden -N node1", node="node2"))
        self.find_pairs("hidden", 105)
        self.call("attrd_updater -n standby -U on -z", 64)
        self.call("attrd_updater -n cpu -U 4 -z && attrd_updater -n rack -U 4 -s place")
        self.assertIn("<utilization", self.find_pairs("cpu"))
        self.assertIn('<instance_attributes id="place"', self.find_pairs("rack"))
        self.call("attrd_updater -n slow -U 1 -d 1h && attrd_updater -n slow -U 2")
        self.find_pairs("slow", 105)
        self.call("attrd_updater -R && attrd_updater -n slow -U 3")
        self.assertIn('"slow" value="2"', self.find_pairs("slow"))
        self.call("attrd_updater -n slow -Y -d 0")
        self.assertIn('"slow" value="3"', self.find_pairs("slow"))
        self.call("attrd_updater -p -n '#health-x' -U green")
        self.assertIn('value="green"', self.find_pairs("#health-x"))
        self.assertNotIn("#attrd", self.call("cibadmin -Q") + str(self.status()))
        self.call("attrd_updater -P '^(slow|cpu)$' -D")
        for name, code in ("slow", 105), ("cpu", 105), ("rack", 0):
            self.find_pairs(name, code)

    def test_a_pending_start_is_in_the_history(self):
        query = "cibadmin -Q --xpath \"//lrm_resource[@id='g']/lrm_rsc_op[@op-status='-1']\""
        self.call("touch /run/gate-g-start-shut")
        self.good("configure", "load", "update", "-",
                  text=f"primitive g {GATE} op start timeout=1h op stop timeout=1h\n"
                       "location l g inf: node1\n")
        self.lab.wait(lambda: self.lab.processes("node1", "Gate start"), "the start runs")
        self.assertIn('operation="start"', self.call(query))
        self.assertIn("pending", self.call("crm_resource -O -r g"))
        self.assertRegex(self.call("cibadmin -Q >/tmp/cib && crm_simulate -Sx /tmp/cib"),
                         r"Gate\):\s+Starting node1")
        self.call("cibadmin --replace -x /tmp/cib")
        self.call("rm /run/gate-g-start-shut")
        self.settle()
        self.call(query, 105)
        self.call("touch /run/gate-g-stop-shut; crm_resource -r g --meta -p target-role -v Stopped")
        self.addCleanup(self.call, "rm /run/gate-g-stop-shut")
        self.lab.wait(lambda: self.lab.processes("node1", "Gate stop"), "the stop runs")
        self.assertRegex(self.call("cibadmin -Q >/tmp/cib && crm_simulate -Sx /tmp/cib"),
                         r"Gate\):\s+Stopping node1")

    def test_crm_node_prints_xml(self):
        for option, element in (("-n", '<node-info nodeid="1" uname="node1"/>'),
                                ("-q", '<cluster-info quorum="true"/>'),
                                ("-l", '<node id="3" name="node3" state="lost"/>')):
            self.assertIn(element, self.call(f"crm_node {option} --output-as=xml"))

    def test_a_report_has_an_end(self):
        self.call("cd /var/log; echo line-late >muster-guard.log;"
                  " echo line-early >muster-guard.log.1; touch -d 2020-01-02 muster-guard.log.1",
                  node="node2")
        text = self.call("TZ=CET-1 crm_report -n node2 -f '2020-1-1 10:00' -t '2020-1-1 11:00'"
                         " /tmp/r && tar -xOf /tmp/r.tar.gz")
        self.assertIn("since 2020-01-01T09:00:00.000Z until 2020-01-01T10:00:00.000Z", text)
        self.assertIn("line-early", text)
        self.assertNotIn("line-late", text)
        self.call("crm_report --sos-mode -p 'passw.*' -d --dest=/tmp/d/r && test -s /tmp/d/r/MANIFEST")
        self.call("crm_report -f 25:99", 64)


if __name__ == "__main__":
    run_tests()
