#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The operator's command on a real cluster: what a person types, what comes
back, and what must not change."""

import base64
import io
import json
import os
import sys
import tarfile
import threading

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import DUMMY, LabTest, run_tests  # noqa: E402


class Cli(LabTest):
    def setUp(self):
        super().setUp()
        self.good("configure", "erase", "--force")
        self.good("configure", "property", "stonith-enabled=false")
        for node in self.lab.nodes:
            self.good("node", "online", node)
            self.good("node", "ready", node)
        self.settle()

    def wait_survives(self, wanted):
        self.lab.wait(lambda: self.status()["cluster"].get("survives")
                      == wanted, wanted)

    def test_status_tells_what_is_survived(self):
        self.define("web")
        self.settle()
        self.wait_survives("survives any 1 node failure, but not 2")
        self.good("configure", "location", "only", "web", "-inf:", "node2")
        self.good("configure", "location", "one", "web", "-inf:", "node3")
        self.wait_survives("does not survive the failure of node1")
        self.assertIn("resilience", self.good("history"))
        self.assertIn("web: no node can run it", self.good("audit"))

    def test_what_is_configured_runs_and_every_node_tells_the_same(self):
        self.define("a", "b")
        self.good("configure", "group", "g", "a", "b")
        self.settle()

        def told(node):
            status = self.status(node)
            return (status["health"], status["cluster"]["revision"],
                    status["resources"])

        def is_same():
            return told("node1") == told("node2") == told("node3")

        self.lab.wait(is_same, "all nodes tell the same")
        self.assertEqual(self.status()["health"], "healthy")
        nodes = self.resource("g")["nodes"]
        self.assertEqual(len(nodes), 1)
        self.assertEqual(self.resource("a")["role"], "Started")
        self.assertEqual(self.resource("a")["parent"], "g")
        done = self.tool("status")
        self.assertEqual(done.returncode, 0)
        self.assertIn("group 2/2", done.stdout)

    def test_standby_moves_the_work_and_online_does_not(self):
        self.define("a")
        node = self.resource("a")["nodes"][0]
        self.good("node", "standby", node, "--wait")
        after = self.resource("a")["nodes"][0]
        self.assertNotEqual(after, node)
        shown = [one for one in self.status()["nodes"]
                 if one["name"] == node][0]
        self.assertTrue(shown["standby"])
        self.assertEqual(shown["state"], "standby")
        self.good("node", "online", node, "--wait")

    def test_stop_and_start_are_carried_out(self):
        self.define("a")
        self.good("resource", "stop", "a", "--wait")
        shown = self.resource("a")
        self.assertEqual(shown["role"], "Stopped")
        self.assertEqual(shown["target_role"], "Stopped")
        self.assertTrue(shown["reason"])
        self.assertEqual(self.tool("status").returncode, 0)
        self.good("resource", "start", "a", "--wait")
        self.assertEqual(self.resource("a")["role"], "Started")

    def test_a_move_that_stays_is_shown_until_cleared(self):
        self.define("a")
        node = self.resource("a")["nodes"][0]
        other = [name for name in self.lab.nodes if name != node][0]
        self.good("resource", "move", "a", other, "--stay", "--wait")
        self.assertEqual(self.resource("a")["nodes"], [other])
        self.assertEqual(self.status()["overrides"][0]["resource"], "a")
        self.assertIn("resource clear a", self.tool("status").stdout)
        self.good("resource", "clear", "a", "--wait")
        self.assertEqual(self.status()["overrides"], [])

    def test_failure_is_named_and_cleanup_forgets_it(self):
        self.define("a")
        node = self.resource("a")["nodes"][0]
        self.lab.shell(node, "rm -f /run/resource-agents/Dummy-a.state")
        self.lab.wait(lambda: any(one["what"] == "a" for one in
                                  self.status()["problems"]),
                      "the failure is a problem")
        problem = [one for one in self.status()["problems"]
                   if one["what"] == "a"][0]
        self.assertEqual(problem["node"], node)
        self.assertIn("monitor", problem["text"])
        self.assertEqual(problem["clear"], "muster resource cleanup a")
        self.settle()
        self.assertEqual(self.resource("a")["role"], "Started")
        self.good("resource", "cleanup", "a", "--wait")
        self.assertEqual(self.status()["problems"], [])

    def test_waiting_names_what_failed_meanwhile(self):
        done = self.done("configure", "primitive", "a", "ocf:heartbeat:Dummy", "params",
                         "state=/proc/none/a", "--wait")
        self.assertRegex(done.stderr, r'warning: resource "a" on node "node\d": start failed')
        self.assertNotIn("failed", self.done("resource", "stop", "a", "--wait").stderr)
        self.assertIn('resource "a" is not running', self.done("resource", "start", "a", "--wait").stderr)
        self.good("resource", "stop", "a", "--wait")
        self.good("resource", "cleanup", "a", "--wait")
        done = self.tool("job", "submit", "--wait", "--", "sh", "-c", "exit 3")
        self.assertEqual(done.returncode, 3)
        self.assertIn("(sh): failed with exit status 3; ", done.stderr)
        self.assertIn("failed with exit status 3", self.good("job", "list", "--all"))
        done = self.done("job", "submit", "--node", "node9", "--", "true")
        self.good("job", "cancel", done.stdout.strip())
        self.assertIn('node "node9" not found', done.stderr)

    def test_a_mended_parameter_brings_the_cluster_to_rest(self):
        """The failures of before were cleared in one plan after the other, and
        nothing ever was at rest."""
        self.good("configure", "primitive", "a", DUMMY, "params",
                  "state=/nonexistent/a", "op", "monitor", "interval=5s")
        self.settle()
        self.assertEqual(self.resource("a")["role"], "Stopped")
        self.good("configure", "set", "a.state", "/run/a-mended")
        self.settle()
        self.assertEqual(self.resource("a")["role"], "Started")
        self.assertEqual(self.status()["problems"], [])

    def test_refused_configurations_change_nothing(self):
        self.define("a")
        before = self.configuration()
        web = '<primitive id="w" class="ocf" provider="heartbeat"' \
              ' type="Dummy"/>'
        frame = "<configuration>\n<crm_config/>\n<nodes/>\n<resources>\n" \
                "%s\n</resources>\n<constraints>\n%s\n</constraints>\n" \
                "</configuration>\n"
        for text, parts in (
                ("<configuration>\n<resources>\n</configuration>",
                 ["line 3"]),
                (frame % (web, '<rsc_order id="o" first="w" then="x"/>'),
                 ["line 8", '"x"']),
                (frame % (f'<group id="g"><group id="g">{web}</group>'
                          '</group>', ""), ["line 5"]),
                (frame % (web, '<rsc_location id="l" rsc="w" node="node1"'
                               ' score="much"/>'), ["line 8", "much"])):
            done = self.tool("configure", "load", "xml", "replace", "-",
                             text=text)
            self.assertEqual(done.returncode, 1)
            self.assertEqual(len(done.stderr.splitlines()), 1)
            for part in parts:
                self.assertIn(part, done.stderr)
        done = self.tool("configure", "group", "g", "nosuch")
        self.assertEqual(done.returncode, 1)
        self.assertIn("nosuch", done.stderr)
        self.assertEqual(self.configuration(), before)

    def test_a_node_that_is_no_member_is_told_and_not_fenced(self):
        done = self.tool("configure", "node", "node9", "attributes", "rack=1")
        self.assertIn('"node9" is not a member', done.stderr)
        done = self.tool("configure", "--dry-run", "property",
                         "cluster-name=x")
        self.assertNotIn("fence node9", done.stdout)
        self.good("node", "delete", "node9", "--force")

    def test_dry_run_and_plan_show_and_change_nothing(self):
        self.define("a")
        before = self.configuration()
        shown = self.good("configure", "primitive", "b", DUMMY, "--dry-run")
        self.assertIn("+ primitive b", shown)
        self.assertRegex(shown, r"start +b on node")
        self.assertRegex(shown, r"b: up after at most .* \(node\d\); "
                                r"start of b has not been measured")
        shown = self.good("resource", "stop", "a", "--dry-run")
        self.assertRegex(shown, r"a: down immediately, and stays down")
        shown = self.good("plan", "-", text=f"primitive c {DUMMY}\n")
        self.assertIn("+ primitive c", shown)
        self.assertIn("- primitive a", shown)
        self.assertEqual(self.configuration(), before)

    def test_apply_refuses_when_the_configuration_moved_on(self):
        self.define("a")
        revision = self.status()["cluster"]["revision"]
        self.good("configure", "property", "batch-limit=30")
        text = self.good("configure", "show")
        done = self.tool("apply", "-", "--if-revision", revision, text=text)
        self.assertEqual(done.returncode, 5)
        self.assertIn(revision, done.stderr)
        self.good("apply", "-", "--if-revision",
                  self.status()["cluster"]["revision"], text=text)

    def test_changes_at_the_same_time_on_all_nodes_are_all_made(self):
        """Each reads, changes and writes: none may be lost."""
        codes = []

        def define(node, count):
            for i in range(count):
                done = self.lab.muster(node, "configure", "primitive",
                                       f"{node}-{i}", DUMMY, check=False)
                codes.append((done.returncode, done.stderr))

        threads = [threading.Thread(target=define, args=(node, 4))
                   for node in self.lab.nodes]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual({code for code, _ in codes}, {0}, codes)
        for self.asked in self.lab.nodes:
            self.follow("node1")
        shown = self.good("configure", "show")
        for node in self.lab.nodes:
            for i in range(4):
                self.assertIn(f"primitive {node}-{i}", shown)

    def test_why_and_history_answer(self):
        self.define("a")
        node = self.resource("a")["nodes"][0]
        self.assertIn(f"Started on {node}", self.good("why", "a"))
        self.assertIn("start of a on", self.good("history"))
        done = self.tool("why", "b")
        self.assertEqual(done.returncode, 1)
        self.assertIn('did you mean "a"?', done.stderr)

    def test_message_that_is_not_utf8_is_kept(self):
        self.lab.shell("node1", r"""muster -m "$(printf 'B\374ro moved')" """
                       "configure property cluster-delay=62s")
        self.assertIn("B?ro moved", self.good("revisions"))

    def test_report_holds_what_helps_and_no_secret(self):
        planted = "sesame-Open-1"
        self.good("configure", "primitive", "a", DUMMY, "params",
                  f"passwd={planted}", "--force", "-m",
                  f"the password is {planted}")
        self.define("b")
        self.good("report", "--output", "/tmp/report.tar.gz", "--from", "1h")
        packed = base64.b64decode(self.lab.shell(
            "node1", "base64 /tmp/report.tar.gz; rm /tmp/report.tar.gz"))
        self.assertNotIn("muster-report.",
                         self.lab.shell("node1", "ls -a /tmp"))
        with tarfile.open(fileobj=io.BytesIO(packed)) as archive:
            held = {member.name.split("/", 1)[1]:
                    archive.extractfile(member).read().decode("utf-8",
                                                              "replace")
                    for member in archive if member.isfile()}
        for name in ("MANIFEST", "cib.xml", "status.json", "history.json",
                     "timelines.json", "revisions.json", "agents.txt",
                     "machines.json",
                     "corosync/corosync.conf", "corosync/cmap.txt",
                     "system/kernel.txt"):
            self.assertTrue(held.get(name), name)
        for name, text in held.items():
            self.assertNotIn(planted, text, name)
        self.assertIn("a: passwd, because its name suggests a secret", held["MANIFEST"])
        self.assertIn('id="b"', held["cib.xml"])
        self.assertIn("ocf:heartbeat:Dummy 1", held["agents.txt"])
        machines = json.loads(held["machines.json"])
        self.assertEqual(sorted(one["node"] for one in machines),
                         self.lab.nodes)
        self.assertTrue(all(one["facts"]["version"] for one in machines))

    def test_strangers_may_neither_look_nor_change(self):
        done = self.lab.run("node1", "setpriv", "--reuid=65534",
                            "--regid=65534", "--clear-groups", "muster",
                            "status", check=False)
        self.assertNotEqual(done.returncode, 0)
        done = self.lab.run("node1", "setpriv", "--reuid=65534",
                            "--regid=65534", "--clear-groups", "muster",
                            "configure", "property", "batch-limit=1",
                            check=False)
        self.assertNotEqual(done.returncode, 0)

    def call(self, *words, code=0, node="node1"):
        """What a program that agents know answers to one of them."""
        self.follow(node)
        done = self.lab.run(
            node, "env", "OCF_RESOURCE_INSTANCE=db:0",
            f"/usr/libexec/muster/pcmk/{words[0]}", *words[1:], check=False)
        self.assertEqual(done.returncode, code, f"{words}: {done.stderr}")
        return done.stdout

    def test_agents_get_the_answers_they_were_written_for(self):
        """The calls that pgsql, redis, galera and drbd make."""
        call = self.call
        self.assertEqual(call("crm_node", "-n"), "node1\n")
        self.assertEqual(call("crm_node", "-p").split(), self.lab.nodes)
        call("crm_master", "-Q", "-l", "reboot", "-v", "7")
        self.assertEqual(call("crm_master", "-l", "reboot", "-G", "-q"),
                         "7\n")
        self.assertEqual(
            call("crm_attribute", "-l", "reboot", "-N", "NODE1", "-n",
                 "master-db:0", "-G", node="node2"),
            "scope=status  name=master-db:0 value=7\n")
        call("crm_attribute", "-t", "reboot", "-P", "^master-", "-v", "value+=3")
        self.assertEqual(self.good("node", "status-attr", "node1", "show",
                                   "master-db:0").split("=")[-1], "10\n")
        self.assertEqual(call("crmadmin", "-N", "-q").split(), self.lab.nodes)
        call("attrd_updater", "-n", "pingd", "-U", "100", "-d", "5")
        self.assertEqual(call("attrd_updater", "-n", "pingd", "-Q"),
                         'name="pingd" host="node1" value="100"\n')
        call("crm_attribute", "--type", "crm_config", "--name",
             "db_REPL_INFO", "-s", "replication", "-v", "host|file|5")
        self.assertEqual(
            call("crm_attribute", "--type", "crm_config", "--name",
                 "db_REPL_INFO", "-s", "replication", "--query", "-q",
                 node="node3"), "host|file|5\n")
        call("crm_attribute", "-l", "forever", "-N", "node2", "-n",
             "db-data", "-v", "LATEST")
        self.assertEqual(
            call("crm_attribute", "-l", "forever", "-N", "node2", "-n",
                 "db-data", "-G", "-q"), "LATEST\n")
        call("crm_attribute", "-N", "node2", "-n", "absent", "-G", "-q",
             code=105)
        call("crm_attribute", "-N", "node2", "-n", "absent", "-D")
        self.define("a")
        node = self.resource("a")["nodes"][0]
        self.assertIn(f"resource a is running on: {node}",
                      call("crm_resource", "-W", "-r", "a"))
        shown = call("crm_mon", "-1", "--output-as=xml")
        self.assertRegex(shown, r'<node name="node1" .* online="true"')
        self.assertRegex(shown, r'<resource id="a" .* role="Started"')
        self.assertRegex(call("crm_mon", "-1", "-r"),
                         r"(?m)^  \* a\t\(ocf:\w+:Dummy\):\t Started node")
        self.assertIn("CLUSTER OK: 3 nodes online", call("crm_mon", "-s"))
        self.assertIn("Full List of Resources:",
                      self.tool("status", "--classic").stdout)
        call("crm_master", "-l", "reboot", "-D")
        call("attrd_updater", "-n", "pingd", "-D")

    def test_scripts_wait_for_a_slow_service(self):
        """Its start takes longer than the tools wait for one answer."""
        self.good("configure", "primitive", "slow", "ocf:heartbeat:Delay",
                  "params", "startdelay=9", "stopdelay=0", "mondelay=0",
                  "op", "start", "timeout=90s")
        self.call("crm_resource", "--wait", "--timeout=1s", code=124)
        self.call("crm_resource", "--wait")
        self.assertEqual(self.resource("slow")["role"], "Started")
        self.call("crm_resource", "--restart", "-r", "slow")
        self.assertEqual(self.resource("slow")["role"], "Started")

    def test_scripts_restart_an_instance_and_clear_failures(self):
        def starts():
            return [line for line in self.call(
                "crm_resource", "-O", "-r", "a").splitlines()
                    if "a_start_0" in line]

        def count():
            return self.call("crm_failcount", "-G", "-q", "-r", "a", "-N", "NODE2")

        self.define("a")
        self.good("configure", "clone", "all", "a")
        self.settle()
        before = starts()
        self.call("crm_resource", "--restart", "-r", "all", "-N", "NODE2")
        changed, = set(starts()) - set(before)
        self.assertIn("node=node2", changed)
        self.assertEqual(self.status()["overrides"], [])
        for words in (["crm_resource", "-C", "-r", "a"],
                      ["crm_failcount", "-D", "-r", "a", "-N", "node2"]):
            self.lab.shell("node2", "rm /run/resource-agents/Dummy-a*.state")
            self.lab.wait(lambda: count() == "1\n", "the failure is counted")
            self.settle()
            self.assertIn("Cleaned up a:", self.call(*words))
            self.lab.wait(lambda: count() == "0\n", "the failure is cleared")
            self.settle()

    def test_the_cib_is_read_and_changed_as_xml(self):
        """What rabbitmq-cluster, crm-fence-peer and administrators do."""
        call = self.call
        self.define("a")
        call("attrd_updater", "-n", "rmq-node-attr-r", "-U", "rabbit@n")
        shown = call("cibadmin", "-Q", "--xpath",
                     "//node_state[@crmd='online']"
                     "//nvpair[@name='rmq-node-attr-r']")
        self.assertRegex(shown, r'name="rmq-node-attr-r" value="rabbit@n"/>')
        call("attrd_updater", "-n", "rmq-node-attr-r", "-D")
        place = '<rsc_location id="fence-peer" rsc="a" node="node2" ' \
                'score="-INFINITY"/>'
        call("cibadmin", "-C", "-o", "constraints", "-X", place)
        call("cibadmin", "-C", "-o", "constraints", "-X", place, code=108)
        call("cibadmin", "-R", "-o", "constraints", "-X",
             place.replace("node2", "node3"), node="node2")
        shown = call("cibadmin", "--query", "--local", "--xpath",
                     "//rsc_location[@id='fence-peer']", node="node3")
        self.assertIn('node="node3"', shown)
        newest = json.loads(self.good("revisions", "--format", "json")
                            )["revisions"][0]
        self.assertEqual((newest["program"], newest["node"]),
                         ("cibadmin", "node2"))
        call("cibadmin", "-D", "-X", '<rsc_location id="fence-peer"/>')
        call("cibadmin", "-Q", "--xpath", "//rsc_location", code=105)
        call("cibadmin", "-M", "-o", "resources", "-X",
             '<primitive id="a" description="mine"/>')
        self.assertIn('description="mine"',
                      call("cibadmin", "-Q", "-o", "resources"))
        call("cibadmin", "-Q", "--xpath", "//a[count(b)", code=64)
        # Install scripts wait for these; the changes above did not store them.
        for name in ("dc-version", "cluster-name", "cluster-infrastructure"):
            self.assertIn(name, call("crm_attribute", "-G", "-n", name))
            self.assertNotIn(name, self.configuration())

    def test_a_patch_changes_what_it_was_made_for(self):
        """How DRBD's handler keeps a node without good data from promotion."""
        self.define("a")
        place = '<rsc_location id="drbd-fence" rsc="a" node="node2" ' \
                'score="-INFINITY"/>'
        script = f"""
            PATH=/usr/libexec/muster/pcmk:/usr/sbin:/usr/bin:/sbin:/bin
            cd "$(mktemp -d)" || exit 1
            cibadmin -Q | tee old >new
            CIB_file=new cibadmin --modify --allow-create -o constraints \\
                -X '{place}' || exit 2
            crm_diff -o old -n old || exit 3
            crm_diff -o old -n new >patch && exit 4
            cibadmin --patch --xml-pipe <patch || exit 5
            cibadmin --patch --xml-pipe <patch
            test $? = 103 || exit 6"""
        done = self.lab.run("node1", "sh", "-c", script, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertIn('node="node2"', self.call(
            "cibadmin", "-Q", "--xpath", "//rsc_location[@id='drbd-fence']",
            node="node3"))
        self.settle()
        coordinator = self.call("crmadmin", "-D", "-q").strip()
        self.assertEqual(self.call("crmadmin", "-t", "2000ms", "-S", coordinator),
                         f"Controller on {coordinator} in state S_IDLE: ok\n")
        other = next(node for node in self.lab.nodes if node != coordinator)
        self.assertEqual(self.call("crmadmin", "-q", "-S", other), "S_NOT_DC\n")
        self.call("crmadmin", "-S", "nowhere", code=105)

    def test_who_leaves_a_promoted_role_to_nobody_hears_so_before(self):
        """One rule for all that takes the role away: a database whose replicas
        may not be promoted yet is down until people have mended it."""
        def warned(*words):
            done = self.tool(*words)
            self.assertEqual(done.returncode, 0, done.stderr)
            # Why a copy is not promoted where it is, not why no other has room there.
            self.assertNotIn("clone-node-max", done.stderr)
            return '"db-clone" is promoted on' in done.stderr

        def role():
            return [one for one in self.status()["resources"] if one["kind"]
                    == "primitive" and one["role"] == "Promoted"]

        self.good("configure", "primitive", "db", "ocf:heartbeat:Stateful",
                  "op", "monitor", "interval=10s", "role=Promoted")
        self.good("configure", "clone", "db-clone", "db",
                  "meta", "promotable=true")
        self.lab.wait(role, "one is promoted")
        self.settle()
        node, = role()[0]["nodes"]
        self.assertFalse(warned("node", "standby", node, "--dry-run"))
        self.good("configure", "location", "none", "db-clone",
                  "rule", "$role=Promoted", "-inf:", "#uname", "ne", node)
        self.settle()
        for words in (["node", "standby", node], ["node", "drain", node],
                      ["node", "standby", node, "reboot"],
                      ["resource", "ban", "db-clone", node]):
            self.assertTrue(warned(*words, "--dry-run"), words)
        for words in (["cluster", "stop"], ["cluster", "restart"]):
            done = self.tool(*words, "--dry-run", node=node)
            self.assertIn('"db-clone" is promoted on', done.stderr)
        for words in (["resource", "demote", "db-clone"],
                      ["resource", "stop", "db-clone"],
                      ["node", "maintenance", node],
                      ["resource", "cleanup", "db-clone"],
                      ["node", "standby", node, "--force"]):
            self.assertFalse(warned(*words, "--dry-run"), words)
        self.assertTrue(warned("node", "standby", node))

    def test_a_parameter_that_can_be_reloaded_restarts_nothing(self):
        def started():
            return [line for line in self.call(
                "crm_resource", "-O", "-r", "a").splitlines()
                    if "a_start_0" in line]

        self.good("configure", "primitive", "a", "ocf:pacemaker:Dummy",
                  "params", "fake=one", "op", "monitor", "interval=10s")
        self.settle()
        before = started()
        self.assertEqual(len(before), 1)
        change = ("resource", "param", "a", "set", "fake", "two")
        self.assertIn("reload", self.good(*change, "--dry-run"))
        self.good(*change, "--wait")
        self.assertEqual(started(), before)
        node = self.resource("a")["nodes"][0]
        self.lab.stop_daemon(node)
        self.lab.start_daemon(node)
        self.lab.wait_online()
        self.settle()
        self.assertEqual(self.good("plan").count("restart"), 0)
        self.good("resource", "param", "a", "set", "state", "/run/a.state",
                  "--wait")
        self.assertNotEqual(started(), before)

    def test_a_ticket_of_booth_is_explained(self):
        self.call("crm_ticket", "-t", "geo", "-r", "--force", "-S", "owner", "-v", "7")
        self.good("configure", "load", "update", "-",
                  text=f"primitive geo-db {DUMMY}\nrsc_ticket geo-needed geo: geo-db\n")
        self.settle()
        self.assertIn("booth grant geo", self.tool("why", "geo-db").stdout)
        self.assertIn("managed by booth", self.done("site", "ticket", "grant", "geo").stderr)
        self.settle()
        self.done("resource", "unmanage", "geo-db")
        self.call("crm_ticket", "-t", "geo", "-C", "--force")
        self.assertIn("is active without ticket", str(self.status()["problems"]))
        self.done("resource", "manage", "geo-db")
        self.settle()
        self.done("--force", "configure", "delete", "geo-needed", "geo-db")

    def test_tickets_and_fencing_answer_as_agents_expect(self):
        call = self.call
        call("crm_ticket", "-t", "nosuch", "-q", code=105)
        call("crm_ticket", "-t", "site", "-g", "--force")
        self.assertEqual(call("crm_ticket", "-t", "site", "-G", "granted"),
                         "true\n")
        call("crm_ticket", "-t", "site", "-s")
        self.assertIn("site\tgranted [standby]", call("crm_ticket", "-L"))
        call("crm_ticket", "-t", "site", "-r", "--force")
        self.assertEqual(call("crm_ticket", "-t", "site", "--get-attr",
                              "granted"), "false\n")
        call("crm_ticket", "-t", "site", "-a")
        shown = call("stonith_admin", "-H", "*", "--output-as", "xml")
        self.assertIn('<list name="fencing history"', shown)
        self.assertNotIn('extended-status="pending"', shown)
        call("stonith_admin", "--reboot", "node2", code=1)

    def test_cleanup_takes_all_units_and_knows_its_resources(self):
        self.define("a")
        self.call("crm_resource", "--cleanup", "-r", "a", "-n", "monitor", "-I", "2d")
        self.call("crm_resource", "--cleanup", "-r", "nosuch", code=105)

    def test_maintenance_leaves_everything_alone(self):
        self.define("a")
        self.good("maintenance", "on", "--wait")
        self.assertTrue(self.status()["cluster"]["maintenance"])
        self.assertIn("MAINTENANCE", self.tool("status").stdout)
        self.good("maintenance", "off", "--wait")
        self.assertFalse(self.status()["cluster"]["maintenance"])


if __name__ == "__main__":
    run_tests()
