#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The commands that agents call, before a daemon made of canned answers: what
they ask for, and which options they refuse."""

import json
import os
import shlex
import shutil
import signal
import socketserver
import struct
import subprocess
import sys
import tempfile
import threading
import time
import unittest
import unittest.mock
import xml.etree.ElementTree as ET

sys.dont_write_bytecode = True
sys.path.append(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
import suite  # noqa: E402

PROGRAM = os.path.abspath("tools/crm_attribute")
HEADER = struct.Struct("<4sII")
REQUEST, RESPONSE = 1, 2
SKIPPED = 77
DEADLINE_S = 60
CIB = """<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0"
 admin_epoch="0"><configuration><crm_config/><nodes/><resources>
 <primitive id="%s" class="ocf" provider="heartbeat" type="Dummy"/></resources>
 <constraints/></configuration><status/></cib>"""


class Connection(socketserver.StreamRequestHandler):
    """Answers with what the test has put down."""

    def handle(self):
        while True:
            header = self.rfile.read(HEADER.size)
            if len(header) < HEADER.size:
                return
            _, kind, size = HEADER.unpack(header)
            assert kind == REQUEST
            asked = json.loads(self.rfile.read(size))
            text = json.dumps({"result": self.server.answer(asked)}).encode()
            self.wfile.write(HEADER.pack(b"MUS1", RESPONSE, len(text)) + text)


class Daemon(socketserver.ThreadingUnixStreamServer):
    """Knows two nodes, and fences at once."""

    daemon_threads = True

    def __init__(self, path):
        super().__init__(path, Connection)
        self.fencing = []
        self.asked = []
        self.ahead_s = 1  # Of our clock.
        self.cib = None
        self.configurations = []
        self.is_member = True  # The local node.

    def answer(self, asked):
        self.asked.append(asked["request"])
        if asked["request"] == "nodes":
            return {"local": "alpha", "id": 1, "quorate": True, "nodes": [
                {"id": 1, "name": "alpha", "member": self.is_member, "attributes": {
                    "fail-count-web#monitor_10000": "2",
                    "fail-count-web#start_0": "1"}},
                {"id": 2, "name": "beta", "member": False, "attributes": {}}]}
        if asked["request"] == "cib":
            return {"xml": self.cib, "fencing": self.fencing}
        if asked["request"] == "config":
            self.configurations.append(asked["xml"])
        if asked["request"] == "fence":
            self.fence(asked["node"], time.time() + self.ahead_s)
        return {"fencing": self.fencing}

    def fence(self, node, ended, action="reboot"):
        """A fencing that has come about."""
        text = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(ended))
        self.fencing.append({"target": node, "state": "done", "asked": text,
                             "ended": text, "action": action})


class Commands(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder)
        self.daemon = Daemon(f"{self.folder}/socket")
        threading.Thread(target=self.daemon.serve_forever, daemon=True).start()
        self.addCleanup(self.daemon.server_close)
        self.addCleanup(self.daemon.shutdown)

    def call(self, name, *words, text=""):
        link = f"{self.folder}/{name}"
        if not os.path.lexists(link):
            os.symlink(PROGRAM, link)
        return subprocess.run(
            [link, *words], input=text, text=True, capture_output=True,
            check=False, timeout=60,
            env={**os.environ, "MUSTER_SOCKET": f"{self.folder}/socket"})

    def test_dlm_has_a_node_fenced_once(self):
        """It says which node failed when; what came after that is enough."""
        failed = int(time.time())
        for words, text in ((), f"node=2\nfail_time={failed}\n"), \
                (("-n", "2", "-t", str(failed)), ""):
            done = self.call("dlm_stonith", *words, text=text)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.daemon.asked.count("fence"), 1)

    def test_dlm_hears_of_its_fencing_whatever_the_clocks_say(self):
        """Else it waits, and with it every file system that it serves."""
        self.daemon.ahead_s = -1
        done = self.call("dlm_stonith", "-n", "2", "-t", str(int(time.time())))
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_dlm_is_not_content_with_an_older_fencing(self):
        self.daemon.fence("beta", time.time() - 3600)
        done = self.call("dlm_stonith", "-n", "2", "-t", str(int(time.time())))
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.daemon.asked.count("fence"), 1)
        self.assertNotEqual(self.call("dlm_stonith", "-n", "9", "-t",
                                      "1").returncode, 0)

    def test_a_node_that_was_let_in_was_not_fenced(self):
        """It runs on, and whoever takes its disks destroys them."""
        self.daemon.fence("beta", time.time() + 1, "on")
        for count, words in ((1, ("dlm_stonith", "-n", "2", "-t",
                                  str(int(time.time())))),
                             (2, ("stonith_admin", "--reboot", "beta"))):
            done = self.call(*words)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual(self.daemon.asked.count("fence"), count)

    def test_a_recent_fencing_is_tolerated(self):
        self.daemon.fence("beta", time.time() - 100)
        for tolerance, count in ("10min", 0), ("10s", 1):
            done = self.call("stonith_admin", "--reboot", "beta",
                             "--tolerance", tolerance)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual(self.daemon.asked.count("fence"), count)

    def output(self, *words):
        done = self.call(*words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def test_only_a_successful_fencing_is_the_last_one(self):
        """The expected texts are those of Pacemaker 2.1.5 with its own fencer."""
        self.enterContext(unittest.mock.patch.dict(os.environ, TZ="UTC"))
        self.daemon.fence("alpha", 1798280000, "on")
        self.daemon.fence("beta", 1798280371)
        self.daemon.fencing[-1]["by"] = "alpha"
        for node in "alpha", "beta":
            self.daemon.fencing.append({"target": node, "action": "off", "state": "retrying",
                                        "asked": "2026-12-26T11:00:00Z", "reason": "<no>"})
        self.assertEqual(self.output("stonith_admin", "--last", "alpha"),
                         "Node alpha has never been fenced\n")
        self.assertEqual(self.output("stonith_admin", "--last", "beta"),
                         "Node beta last fenced at: Sat Dec 26 10:19:31 2026\n")
        self.assertIn('<last-fenced target="beta" when="2026-12-26 10:19:31Z"/>',
                      self.output("stonith_admin", "--last", "beta", "--output-as=xml"))
        self.assertEqual(self.output("stonith_admin", "-H", "beta", "-q"),
                         "1798280371\n0 events found\n")
        self.assertEqual(self.output("stonith_admin", "-H", "BETA").splitlines(), [
            "turning off of beta pending (<no>): client=musterd, origin=",
            "reboot of beta successful: delegate=alpha, client=musterd, origin=alpha, "
            "last-successful='2026-12-26 10:19:31Z'",
            "2 events found"])
        events = ET.fromstring(self.output("stonith_admin", "-VH", "*", "--output-as=xml"))
        self.assertEqual([(one.get("status"), one.get("extended-status"))
                          for one in events.findall("list/fence_event")],
                         [("pending", "pending")] * 2 + [("success", None)] * 2)

    def test_fence_devices_are_listed_and_counted(self):
        self.daemon.cib = (CIB % "web").replace("</resources>", """
            <primitive id="power" class="stonith" type="fence_x"><instance_attributes id="i">
            <nvpair id="n" name="pcmk_host_list" value="beta"/></instance_attributes></primitive>
            </resources>""")
        for words in ("-L",), ("-l", "beta"):
            self.assertEqual(self.output("stonith_admin", *words), "power\n1 fence device found\n")
            answer = ET.fromstring(self.output("stonith_admin", *words, "--output-as=xml"))
            self.assertEqual([item.text for item in answer.findall("list/item")], ["power"])
        self.assertEqual(self.output("stonith_admin", "-l", "alpha"), "0 fence devices found\n")

    def test_a_node_that_waits_for_its_peer_is_not_lost(self):
        self.daemon.is_member = False
        self.assertEqual(self.output("crm_node", "-l"), "1 alpha member\n2 beta lost\n")
        self.assertEqual(self.output("crm_node", "-p"), "alpha \n")

    def test_a_running_cluster_has_a_feature_set(self):
        self.daemon.cib = (CIB % "web").replace(
            "<nodes/>", '<nodes><node id="1" uname="alpha"/></nodes>').replace(
            "<status/>", '<status><node_state id="1" uname="alpha" in_ccm="true" crmd="online" '
                         'join="member" expected="member"/></status>')
        self.assertIn("online, feature set 3.16.1", self.output("crm_mon", "-1R"))

    def test_a_missing_daemon_is_reported_in_the_requested_format(self):
        os.unlink(f"{self.folder}/socket")
        for words in ("crm_mon",), ("crmadmin", "-D"), ("stonith_admin", "-L"):
            done = self.call(*words, "--output-as=xml")
            self.assertEqual(done.returncode, 102)
            self.assertIn("Connection to cluster failed",
                          ET.fromstring(done.stdout).findtext("status[@code='102']/errors/error"))
        done = self.call("crm_mon", "--simple-status")
        self.assertEqual(done.returncode, 2)
        self.assertIn("CLUSTER CRIT", done.stderr)

    def test_failures_are_those_of_the_operation(self):
        for words, count in ((), 3), (("-n", "start"), 1), (("-I", "10s"), 2):
            done = self.call("crm_failcount", "-r", "web", *words)
            self.assertIn(f"value={count}\n", done.stdout, words)

    def test_a_cluster_gets_the_clone_default_of_pacemaker_3(self):
        self.daemon.cib = (CIB % "web").replace("<status/>", "")
        cloned = (CIB % "web").replace("</resources>", "</clone></resources>").replace(
            "<resources>", '<resources><clone id="c"><meta_attributes id="m">'
            '<nvpair id="n" name="clone-node-max" value="2"/></meta_attributes>')
        for schema in "3.9", "4.0":
            self.output("cibadmin", "-R", "-X", cloned.replace("3.9", schema))
        self.assertEqual(['name="globally-unique" value="true"' in xml for xml in self.daemon.configurations],
                         [False, True])

    def test_a_pattern_deletes_permanent_attributes_in_one_change(self):
        pairs = "".join(f'<nvpair id="{name}" name="{name}" value="1"/>' for name in ("a1", "a2", "b"))
        self.daemon.cib = (CIB % "web").replace("<nodes/>", (
            f'<nodes><node id="2" uname="beta"><instance_attributes id="s">{pairs}</instance_attributes>'
            '</node></nodes>'))
        self.assertEqual(self.output("crm_attribute", "-N", "beta", "-P", "^a", "-D").count("Deleted"), 2)
        self.assertEqual([[pair.get("name") for pair in ET.fromstring(xml).iter("nvpair")]
                          for xml in self.daemon.configurations], [["b"]])

    def test_what_is_not_obeyed_is_refused(self):
        for words in (("crm_node", "-l", "--nonsense"),
                      ("crm_attribute", "-n", "x", "-G", "--nonsense"),
                      ("crm_attribute", "-N", "beta", "-n", "x", "-v", "1",
                       "-l", "until-monday"),
                      ("crm_attribute", "-P", "a.*", "-D"),
                      ("crm_attribute", "-t", "nonsense", "-n", "x", "-v", "1"),
                      ("crm_failcount", "-r", "web", "-v", "3"),
                      ("cibadmin", "-Q", "--user", "vera"),
                      ("crm_ticket", "-t", "t", "-S", "x"),
                      ("crm_ticket", "-t", "t", "-g"),
                      ("crm_ticket", "-t", "t", "-S", "a b=", "-v", "1"),
                      ("crm_resource", "-r", "a", "-W", "--expired"),
                      ("crm_resource", "--wait", "--nonsense"),
                      ("crm_verify", "-L", "--nonsense"),
                      ("crm_simulate", "-L", "-N", "2"),
                      ("crm_rule", "--check"),
                      ("stonith_admin", "--reboot", "beta", "--nonsense")):
            done = self.call(*words)
            self.assertNotEqual(done.returncode, 0, words)
            self.assertIn(words[0], done.stderr)
            self.assertEqual(self.daemon.asked, [], words)

    def test_what_only_others_have_is_refused_with_advice(self):
        for words, advice in (
                (("pacemakerd", "--standby"), "muster node standby"),
                (("pacemakerd", "--shutdown"), "muster cluster stop")):
            done = self.call(*words)
            self.assertEqual(done.returncode, 64, words)
            self.assertIn(advice, done.stderr)

    def on_file(self, resource, *words):
        path = f"{self.folder}/cib.xml"
        with open(path, "w", encoding="utf-8") as file:
            file.write(CIB % resource)
        with unittest.mock.patch.dict(os.environ, CIB_file=path):
            return self.call(*words)

    def test_programs_get_xml_when_they_ask_for_it(self):
        for words, found in (
                (("crm_resource", "-l"), "list/item[@name='resource']"),
                (("crm_resource", "-L"), "resources/resource[@id='web']"),
                (("crm_resource", "-r", "web", "-W"), "nodes[@resource='web']"),
                (("crm_resource", "-r", "web", "-q"), "resource_config/xml"),
                (("crm_resource", "-r", "web", "-a"), "constraints"),
                (("crm_resource", "-Y"), "reason/resources/resource/check"),
                (("crm_resource", "--list-standards"), "list/item"),
                (("crm_attribute", "-n", "a", "-G", "-d", "1"),
                 "attribute[@value='1']")):
            with self.subTest(words=words):
                done = self.on_file("web", *words, "--output-as=xml")
                tree = ET.fromstring(done.stdout)
                self.assertIsNotNone(tree.find(found), done.stdout)
                self.assertEqual(tree.find("status").get("code"), "0")
        self.assertEqual(self.on_file("web", "crm_resource", "-r", "web", "-U",
                                      "-N", "nowhere").returncode, 105)
        done = self.on_file("web", "crm_resource", "-r", "none", "-W",
                            "--output-as=xml")
        self.assertEqual(done.returncode, 105)
        self.assertEqual(ET.fromstring(done.stdout).find("status").get("code"),
                         "105")

    def test_only_a_node_that_left_is_forgotten(self):
        self.daemon.cib = CIB % "web"
        done = self.call("crm_node", "--remove", "alpha")
        self.assertIn("is an active member", done.stderr)
        self.assertNotIn("config", self.daemon.asked)

    def test_an_option_answers_to_both_its_names(self):
        """Agents ask by the old one what people set by the new one."""
        path = f"{self.folder}/cib.xml"
        with open(path, "w", encoding="utf-8") as file:
            file.write('<cib validate-with="pacemaker-3.9" epoch="1" '
                       'num_updates="0" admin_epoch="0"><configuration>'
                       "<crm_config/><nodes/><resources/><constraints/>"
                       "</configuration><status/></cib>")
        with unittest.mock.patch.dict(os.environ, CIB_file=path):
            for name, value in (("fencing-enabled", "true"),
                                ("stonith-enabled", "false")):
                done = self.call("crm_attribute", "-n", name, "-v", value)
                self.assertEqual(done.returncode, 0, done.stderr)
                for asked in "fencing-enabled", "stonith-enabled":
                    self.assertEqual(self.call("crm_attribute", "-n", asked,
                                               "-G", "-q").stdout, f"{value}\n")

    def test_what_is_planned_is_told_to_agents(self):
        """azure-events waits until nothing stands below the last heading."""
        self.daemon.cib = CIB % "web"
        done = self.call("crm_simulate", "-Ls")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("* web\t", done.stdout)
        self.assertEqual(done.stdout.split("Transition Summary:")[1], "\n")
        self.daemon.cib = (CIB % "web").replace(
            "<crm_config/><nodes/>", """<crm_config><cluster_property_set id="o">
            <nvpair id="f" name="stonith-enabled" value="false"/>
            </cluster_property_set></crm_config>
            <nodes><node id="1" uname="alpha"/></nodes>""").replace(
            "<status/>", """<status><node_state id="1" uname="alpha"
            in_ccm="true" crmd="online" join="member" expected="member"/>
            </status>""").replace("<cib ", '<cib have-quorum="1" ')
        done = self.call("crm_simulate", "-L")
        self.assertIn("* Start      web     ( alpha )\n",
                      done.stdout.split("Transition Summary:")[1])
        self.assertEqual(self.call("crm_simulate", "-R", "--nonsense")
                         .returncode, 64)

    def test_a_page_is_kept_up_to_date(self):
        """As ocf:pacemaker:ClusterMon calls it, which then ends it with -9."""
        page, pid_file = f"{self.folder}/page.html", f"{self.folder}/pid"
        words = ("crm_mon", "-p", pid_file, "-d", "-i", "1", "-r",
                 "--output-as=html", f"--output-to={page}")

        def wait(part):
            end = time.monotonic() + DEADLINE_S
            while time.monotonic() < end:
                with open(page, encoding="utf-8") as file:
                    text = file.read()
                if part in text:
                    return
                time.sleep(0.1)
            self.fail(f"{part}: does not come: {text}")

        self.daemon.cib = CIB % "web"
        done = self.call(*words)
        self.assertEqual(done.returncode, 0, done.stderr)
        with open(pid_file, encoding="utf-8") as file:
            pid = int(file.read())
        try:
            wait("* web\t")
            self.assertEqual(os.stat(page).st_mode & 0o444, 0o444)
            self.assertIn("already running", self.call(*words).stderr)
            self.daemon.cib = CIB % "mail"
            wait("* mail\t")
            self.daemon.cib = None
            wait("is not responding")
        finally:
            os.kill(pid, signal.SIGKILL)
        self.daemon.cib = CIB % "web"
        self.assertEqual(self.call("crm_mon", "-dp", pid_file).returncode, 64)


STATE = """<cib validate-with="pacemaker-3.9" crm_feature_set="3.16.1"
 epoch="4" num_updates="2" admin_epoch="0" have-quorum="1"><configuration>
 <crm_config><cluster_property_set id="o">
 <nvpair id="o-f" name="stonith-enabled" value="false"/>
 </cluster_property_set></crm_config>
 <nodes><node id="1" uname="alpha"/><node id="2" uname="beta"/></nodes>
 <resources>
 <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>
 <clone id="all"><primitive id="one" class="ocf" provider="heartbeat"
  type="Dummy"/></clone></resources><constraints>
 <rsc_location id="l" rsc="web" node="beta" score="7">
 </rsc_location></constraints>
 <rsc_defaults><meta_attributes id="rsc-options"/></rsc_defaults>
 </configuration><status>
 <node_state id="1" uname="alpha" in_ccm="true" crmd="online" join="member"
  expected="member"><lrm id="1"><lrm_resources>
  <lrm_resource id="web" class="ocf" provider="heartbeat" type="Dummy">
  <lrm_rsc_op id="web_last_0" operation="start" operation_key="web_start_0"
   call-id="3" rc-code="0" op-status="0" interval="0"/>
  </lrm_resource></lrm_resources></lrm></node_state>
 <node_state id="2" uname="beta" in_ccm="true" crmd="online" join="member"
  expected="member"/></status></cib>"""


class OnFiles(unittest.TestCase):
    """What is documented for Pacemaker 2.1.5, on a configuration in a file."""

    def setUp(self):
        self.folder = tempfile.mkdtemp()
        self.addCleanup(shutil.rmtree, self.folder)
        self.path = f"{self.folder}/cib.xml"
        with open(self.path, "w", encoding="utf-8") as file:
            file.write(STATE)
        self.environment = {"CIB_file": self.path,
                            "CIB_shadow_dir": self.folder}

    def call(self, line, text=""):
        words = shlex.split(line)
        link = f"{self.folder}/{words[0]}"
        if not os.path.lexists(link):
            os.symlink(PROGRAM, link)
        return subprocess.run([link, *words[1:]], input=text, text=True,
                              capture_output=True, check=False, timeout=60,
                              env={**os.environ, **self.environment})

    def saved(self):
        with open(self.path, encoding="utf-8") as file:
            return file.read()

    def test_exit_codes_are_the_documented_ones(self):
        old = STATE.replace('epoch="4"', 'epoch="3"')
        for line, text, code in (
                ("cibadmin -R -p", old, 103),
                ("cibadmin -E", "", 107),
                ("cibadmin -D --xpath //nosuch", "", 0),
                ("cibadmin -R -o resources -X <constraints/>", "", 105),
                ("cibadmin --delete-all --xpath //primitive", "", 107),
                ("cibadmin -C -o constraints -X '<rsc_location id=\"x\" rsc=\"no\" "
                 "node=\"alpha\" score=\"1\"/>'", "", 78),
                ("crm_verify -p", STATE, 0),
                ("crm_verify -p", STATE.replace('rsc="web"', 'rsc="no"'), 78),
                ("crm_verify -p", "<a/>", 76),
                ("crm_resource -r no -W", "", 105),
                ("crm_resource -r web -M -N alpha", "", 108),
                ("crm_resource -r web -M -N nosuch", "", 105),
                ("crm_resource -r web -g nosuch", "", 0),
                ("crm_resource -r web -d nosuch", "", 0),
                ("crm_resource --list-ocf-alternatives nosuch", "", 105),
                ("crm_resource --show-metadata ocf:lab:nosuch", "", 105),
                ("crm_shadow -b -C copy", "", 64),
                ("crm_shadow -b -C nosuch --force", "", 105),
                ("crm_rule -c -r nosuch", "", 105),
                ("iso8601 -d nonsense", "", 2)):
            done = self.call(line, text)
            self.assertEqual(done.returncode, code, line + done.stderr)
        self.assertEqual(self.saved(), STATE)

    def test_answers_are_the_ones_that_scripts_cut_apart(self):
        """To the letter as Pacemaker 2.1.5 gives them for this state."""
        for line, said in (
                ("crm_resource -l", "web\none:0\none:1\n"),
                ("crm_resource -r web -W",
                 "resource web is running on: alpha\n"),
                ("crm_resource -Q -r web -W", "alpha\n"),
                ("crm_resource -r web -a",
                 "Locations:\n  * Node beta (score=7, id=l, rsc=web)\n"),
                ("crm_resource --digests -r web -N alpha",
                 "f2317cad3d54cec5d7d7aa7d0bf35cf8 (all parameters)\n"
                 "f2317cad3d54cec5d7d7aa7d0bf35cf8 (non-private parameters)\n"),
                ("crm_resource -r one -m -p priority -v 3",
                 "Performing update of 'priority' on 'all', the parent of "
                 "'one'\nSet 'all' option: id=all-meta_attributes-priority "
                 "set=all-meta_attributes name=priority value=3\n"),
                ("cibadmin -Q -e -A //clone/primitive",
                 "/cib/configuration/resources/clone[@id='all']"
                 "/primitive[@id='one']\n"),
                ("crm_error -X 107", "Operation not safe\n"),
                ("iso8601 -d '2019-09-24 00:30:00 +01:00'",
                 "Date: 2019-09-23 23:30:00Z\n")):
            self.assertEqual(self.call(line).stdout, said, line)

    def test_a_file_that_others_have_open_changes(self):
        """pcs keeps its temporary file open, and reads on."""
        with open(self.path, encoding="utf-8") as file:
            done = self.call("crm_attribute -n batch-limit -v 3")
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn("batch-limit", file.read())

    def test_an_agent_is_run_without_a_cluster(self):
        done = self.call("crm_resource -r web --force-check")
        # Running, not installed here, or not running.
        self.assertIn(done.returncode, (0, 5, 7), done.stderr)

    def test_moves_and_bans_are_for_what_was_named(self):
        done = self.call("crm_resource -Q -r one -B -N beta --lifetime PT1H")
        self.assertEqual(done.returncode, 0, done.stderr)
        for part in ('id="cli-ban-one-on-beta" rsc="one" role="Started"',
                     'id="cli-ban-one-on-beta-lifetime" operation="lt"'):
            self.assertIn(part, self.saved())
        self.call("crm_resource --clear --expired")
        self.assertIn("cli-ban-one", self.saved())
        self.assertEqual(self.call("crm_resource -r one -U").stdout,
                         "Removing constraint: cli-ban-one-on-beta\n")
        self.assertNotIn("cli-ban-one", self.saved())
        self.call("crm_resource -r web -M")
        self.assertIn('node="alpha" score="-INFINITY"', self.saved())

    def test_a_meta_attribute_reaches_the_members_that_have_it(self):
        """A member's own value would override that of its group."""
        members = "".join(
            f'<primitive id="{name}" class="ocf" provider="heartbeat" '
            f'type="Dummy"><meta_attributes id="{name}-m"><nvpair id="{name}-n"'
            ' name="is-managed" value="true"/></meta_attributes></primitive>'
            for name in ("cart", "till"))
        with open(self.path, "w", encoding="utf-8") as file:
            file.write(STATE.replace(
                "</resources>", f'<group id="shop">{members}</group></resources>'))
        self.call("crm_resource -r shop --meta -p is-managed -v false")
        self.assertEqual(self.saved().count('"is-managed" value="false"'), 3)
        self.call("crm_resource -r shop --meta -d is-managed")
        self.assertNotIn("is-managed", self.saved())

    def test_a_cleanup_of_a_file_is_a_dry_run(self):
        for line in ("crm_resource -C -r web", "crm_failcount -D -r web -N alpha"):
            done = self.call(line)
            self.assertEqual((done.returncode, done.stderr), (
                0, "Dry run: skipping clean-up of web on alpha due to CIB_file\n"))
        self.assertEqual(self.saved(), STATE)

    def test_a_file_with_pending_actions_is_not_idle(self):
        done = self.call("crm_resource --wait")
        self.assertEqual(done.returncode, 124)
        self.assertIn("one_start_0", done.stdout)

    def test_resource_options_are_listed_for_pcs(self):
        done = self.call("crm_resource --list-options primitive --output-as xml")
        self.assertIsNotNone(ET.fromstring(done.stdout).find(
            "resource-agent/parameters/parameter[@name='target-role']"))

    def test_what_ended_is_cleared(self):
        self.call("crm_resource -Q -r web -B -N beta --lifetime "
                  "2001-01-01T00:00:00Z")
        self.assertIn("cli-ban-web", self.saved())
        self.call("crm_resource --clear --expired")
        self.assertNotIn("cli-ban-web", self.saved())

    def test_a_promotion_score_is_set_by_hand(self):
        """Without a lifetime it stays."""
        words = "crm_master -r web -N beta"
        self.call(f"{words} -v 7")
        self.assertIn('name="master-web" value="7"', self.saved())
        self.assertIn("value=7", self.call(f"{words} -G").stdout)

    def test_defaults_are_changed_where_they_stand(self):
        self.call("crm_attribute -t rsc_defaults -n priority -v 3")
        self.assertIn('id="rsc_defaults-options-priority" name="priority" value="3"',
                      self.saved())
        done = self.call("crm_resource -r web -m -g priority")
        self.assertEqual(done.stdout, "3\n")

    def test_a_simulation_leaves_its_files(self):
        """pcs judges by the graph and by the state afterwards."""
        moved = STATE.replace('score="7"', 'score="INFINITY"')
        graph, after = f"{self.folder}/graph", f"{self.folder}/after"
        done = self.call(f"crm_simulate --simulate --save-output {after} "
                         f"--save-graph {graph} --xml-pipe", moved)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("* Move       web     ( alpha -> beta )\n", done.stdout)
        found = {(one.get("operation"), one.get("on_node"))
                 for one in ET.parse(graph).iterfind(
                     "synapse/action_set/rsc_op")
                 if one.find("primitive").get("id") == "web"}
        self.assertLessEqual({("stop", "alpha"), ("start", "beta")}, found)
        self.environment["CIB_file"] = after
        self.assertEqual(self.call("crm_resource -r web -W").stdout,
                         "resource web is running on: beta\n")

    def test_a_copy_takes_all_changes_until_it_is_committed(self):
        self.assertEqual(self.call("crm_shadow -b -c new").returncode, 0)
        self.assertEqual(self.call("crm_shadow -b -c new").returncode, 73)
        self.environment["CIB_shadow"] = "new"
        self.call("crm_attribute -n batch-limit -v 3")
        self.assertEqual(self.call("crm_shadow -d").returncode, 1)
        self.assertEqual(self.saved(), STATE)
        done = self.call("crm_shadow -b -C new --force")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("batch-limit", self.saved())
        self.call("crm_shadow -b -D new --force")
        self.assertFalse(os.path.exists(f"{self.folder}/shadow.new"))

    def test_the_schema_of_the_file_decides_which_change_is_valid(self):
        """A cluster accepts this attribute, which the schemas up to 3.9 lack."""
        change = "cibadmin -M -X '<rsc_location id=\"l\" description=\"preferred\"/>'"
        for schema, code in (('validate-with="pacemaker-3.9"', 78),
                             ('validate-with="pacemaker-next"', 78),
                             ('validate-with="pacemaker-4.0"', 0), ("", 0)):
            with self.subTest(schema):
                with open(self.path, "w", encoding="utf-8") as file:
                    file.write(STATE.replace('validate-with="pacemaker-3.9"', schema))
                done = self.call(change)
                self.assertEqual(done.returncode, code, done.stderr)
                self.assertEqual("preferred" in self.saved(), code == 0)

    def test_rules_are_judged_by_their_dates(self):
        cib = """<cib><configuration><rule id="r" boolean-op="and">
            <date_expression id="d" operation="in_range" start="2026-01-01"
             end="2026-02-01"/></rule><rule id="n"/></configuration></cib>"""
        for line, code in (("-r r -d 2026-01-15", 0),
                           ("-r r -d 2026-03-01", 110),
                           ("-r r -d 2025-03-01", 111), ("-r n", 3)):
            done = self.call(f"crm_rule --check {line} --xml-text -", cib)
            self.assertEqual(done.returncode, code, line + done.stderr)

    def test_shells_find_what_they_ask_for(self):
        """Without any of these crm and pcs end, or take another way."""
        self.assertRegex(self.call("pacemaker-controld version").stdout,
                         r"^CRM Version: 2\.1\.\d+ ")
        for name, option in (("based", "enable-acl"),
                             ("controld", "stonith-watchdog-timeout"),
                             ("schedulerd", "stonith-enabled"),
                             ("fenced", "pcmk_reboot_timeout")):
            root = ET.fromstring(
                self.call(f"pacemaker-{name} metadata").stdout)
            self.assertIsNotNone(root.find(
                f"parameters/parameter[@name='{option}']/content"), option)
        for word in "--history", "--broadcast", "--cleanup":
            self.assertIn(word, self.call("stonith_admin --help-all").stdout)
        self.assertIn("--expired", self.call("crm_resource --help-all").stdout)
        self.assertRegex(self.call("cibadmin -!").stdout,
                         r"^Pacemaker \S+ \(Build: [^)]+\): ")


if __name__ == "__main__":
    if not os.path.exists(PROGRAM):
        print("not built:", PROGRAM)
        sys.exit(SKIPPED)
    suite.main()
