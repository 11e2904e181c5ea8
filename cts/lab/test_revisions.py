#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Revisions on a real cluster: who changed what and why is known on every
node, whatever goes down; and the way back leads to what was there."""

import json
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import DUMMY, LabTest, run_tests  # noqa: E402

PCMK = "/usr/libexec/muster/pcmk"
FENCE = ('<rsc_location id="fence-peer" rsc="dbs"><rule id="fence-rule" role="Master" score="-INFINITY">'
         '<expression id="fence-node" attribute="#uname" operation="ne" value="node1"/></rule></rsc_location>')


class Revisions(LabTest):
    def setUp(self):
        super().setUp()
        self.lab.wait_online()
        self.good("configure", "erase", "--force")
        self.good("configure", "property", "stonith-enabled=false")
        self.settle()

    def log(self, node="node1"):
        """The revisions as a node tells them, newest first."""
        return json.loads(self.good("revisions", "--format", "json",
                                    node=node))["revisions"]

    def same_everywhere(self):
        """The revisions, once every node has applied the last change."""
        self.lab.wait(lambda: self.log("node1") == self.log("node2") == self.log("node3"),
                      "all nodes have the same revisions")
        return self.log()

    def mark(self, value):
        """What an agent does."""
        self.lab.run("node1", "env", "OCF_RESOURCE_INSTANCE=db",
                     f"{PCMK}/crm_attribute", "-N", "node2", "-n", "copy", "-v", value)

    def replicate(self):
        """Saves a database whose replica is good, and then breaks the replication."""
        self.addCleanup(self.tool, "node", "attribute", "node2", "delete", "copy")
        self.good("configure", "load", "update", "-",
                  text=f"primitive db ocf:heartbeat:Stateful\nms dbs db\nprimitive a {DUMMY} meta priority=1")
        self.mark("good")
        self.good("configure", "save", "/tmp/old.crm")
        self.good("configure", "save", "xml", "/tmp/old.xml")
        self.good("cluster", "backup", "/tmp/old.tar", "--force")
        self.good("cib", "new", "old", "force")
        revision = self.log()[0]["revision"]
        self.mark("stale")
        self.lab.run("node1", f"{PCMK}/cibadmin", "-C", "-o", "constraints", "-X", FENCE)
        return revision

    def test_an_old_configuration_changes_only_declarations(self):
        self.tool("node", "attribute", "node3", "delete", "standby")  # A load would store standby=off.
        revision = self.replicate()
        self.addCleanup(self.good, "node", "online", "node3")
        self.good("maintenance", "start", "resource", "a", "--for", "1h")
        self.good("node", "standby", "node3")
        self.good("resource", "ban", "dbs", "node2")
        self.settle()
        expected = self.configuration()
        for command in (("apply", "/tmp/old.crm"), ("apply", "--force", "/tmp/old.xml"),
                        ("configure", "load", "update", "/tmp/old.crm"),
                        ("configure", "load", "replace", "/tmp/old.xml"), ("rollback", revision, "--yes"),
                        ("cluster", "restore", "/tmp/old.tar", "--yes")):
            with self.subTest(command):
                self.good("resource", "meta", "a", "set", "priority", "2")
                self.assertIn('"copy"', self.done(*command).stderr)
                self.assertEqual(self.configuration(), expected)
                newest = self.log()[0]
                self.good(*command)
                self.assertEqual(self.log()[0], newest)
        self.good("apply", "-", text=self.lab.run("node1", f"{PCMK}/cibadmin", "--query").stdout)
        self.assertEqual(self.log()[0], newest)
        self.good("apply", "--no-wait", "--replace-overrides", "/tmp/old.crm")
        self.assertNotRegex(self.configuration(), "maintenance|standby=on|cli-ban|copy=good")
        self.good("apply", "--no-wait", "--replace-all", "/tmp/old.crm")
        self.assertEqual(self.good("configure", "show"), self.lab.run("node1", "cat", "/tmp/old.crm").stdout)

    def test_editors_and_shadow_copies_keep_what_changed_meanwhile(self):
        self.replicate()
        self.addCleanup(self.tool, "node", "attribute", "node2", "delete", "rack")
        self.good("--shadow", "old", "node", "attribute", "node2", "set", "rack", "7")
        self.good("cib", "commit", "old")
        self.assertRegex(self.configuration(), "copy=stale rack=7|rack=7 copy=stale")
        self.good("configure", "filter", "sed s/stale/good/\\;s/rack=7/rack=8/; muster resource unmanage a >&2")
        for text in ("copy=stale", "rack=8", "is-managed=false", "fence-peer"):
            self.assertIn(text, self.configuration())
        self.good("configure", text="erase\nload update /tmp/old.crm\nnode node2 attributes rack=9\ncommit\n")
        for text in ("copy=stale", "rack=9", "is-managed=false", "fence-peer"):
            self.assertIn(text, self.configuration())
        self.good("cib", "import", "/tmp/old.xml", "imported")
        self.good("cib", "commit", "imported")
        self.assertNotIn("rack", self.configuration())
        self.good("configure", "filter", "cat /tmp/old.crm")
        self.good("apply", "--edited", "/tmp/old.crm")
        self.assertRegex(self.configuration(), "(?s)copy=stale.*is-managed=false.*fence-peer")
        self.good("apply", "--edited", "-",
                  text=self.good("configure", "show").replace("is-managed=false", "is-managed=true"))
        self.good("configure", "filter", "sed s/is-managed=true//")
        self.good("configure", text="delete fence-peer\ncommit\n")
        self.assertNotRegex(self.configuration(), "is-managed|fence-peer")

    def test_a_fence_constraint_is_not_lost_with_its_clone(self):
        self.replicate()
        self.good("cib", "new", "again", "force")
        self.good("--shadow", "again", "configure", "delete", "db")
        self.good("--shadow", "again", "configure", "load", "update", "/tmp/old.crm")
        self.good("cib", "commit", "again")
        self.assertIn("fence-peer", self.configuration())
        self.good("resource", "stop", "dbs", "a")
        self.settle()
        for statement in "delete db", "delete dbs", "rename dbs other", "erase":
            self.assertIn("stale replica", self.tool("configure", *statement.split()).stderr)
            self.assertRegex(self.configuration(), "fence-peer.*dbs")
        self.good("configure", "delete", "fence-peer")
        self.good("configure", "delete", "db")

    def test_rollback_undoes_the_last_change_of_an_operator(self):
        self.replicate()
        before = self.configuration()
        self.good("resource", "ban", "a", "node3")
        # Values of different sizes, so that no delta fits another revision than its own.
        for size in range(20, 0, -1):
            self.mark("x" * size)
        self.assertEqual([one["writer"] for one in self.same_everywhere()[:17]], ["agent"] * 16 + ["override"])
        dropped = str(int(self.log()[16]["revision"].split(".")[1]) + 1)
        self.assertIn("no longer stored", self.tool("rollback", dropped, "--yes", "--replace-all").stderr)
        self.good("rollback", "-1", "--yes")
        self.assertEqual(self.configuration(), before.replace("copy=stale", "copy=x"))

    def test_rollback_undoes_the_change_of_a_script_or_fails(self):
        self.replicate()
        before = self.configuration()
        self.assertRegex(self.tool("rollback", "-1", "--yes").stderr,
                         r"might be yours.*data record.*muster rollback 0\.\d+ --yes")
        previous = self.log()[0]["revision"]
        rack = (f"{PCMK}/crm_attribute", "-n", "rack", "-v", "7")
        self.lab.run("node1", *rack)
        self.mark("worse")
        self.assertIn("rack=7", self.good("diff", "-1"))
        at_terminal = self.lab.shell("node1", "! script -qec 'muster rollback -1 --yes' /dev/null")
        self.assertRegex(" ".join(at_terminal.split()), f"might be yours.*muster rollback {previous} --yes")
        self.good("rollback", "-1", "--yes")
        self.assertEqual(self.configuration(), before.replace("stale", "worse"))
        revision = self.log()[0]["revision"]
        self.lab.run("node2", *rack)
        self.same_everywhere()
        self.good("rollback", revision, "--yes")
        self.assertEqual(self.configuration(), before.replace("stale", "worse"))

    def test_rollback_keeps_the_change_of_a_script_on_another_node(self):
        self.good("configure", "property", "batch-limit=7")
        self.lab.run("node2", f"{PCMK}/crm_attribute", "-n", "rack", "-v", "7")
        self.same_everywhere()
        self.assertIn("keeps a later change", self.done("rollback", "-1", "--yes").stderr)
        before = self.configuration()
        self.assertIn("rack=7", before)
        self.assertNotIn("batch-limit", before)
        self.lab.run("node1", f"{PCMK}/crm_attribute", "-n", "db_REPL_INFO", "-v", "7")
        self.same_everywhere()
        self.assertIn("might be yours", self.tool("rollback", "-1", "--yes", node="node2").stderr)
        self.good("rollback", "-1", "--yes")
        self.assertEqual(self.configuration(), before)

    def test_rollback_warns_about_a_change_on_another_node(self):
        before = self.configuration()
        self.good("configure", "property", "batch-limit=7", node="node2")
        self.same_everywhere()
        self.assertIn("on another node", self.done("rollback", "-1", "--yes").stderr)
        self.assertEqual(self.configuration(), before)

    def test_a_load_obeys_its_file_except_for_data_records(self):
        self.replicate()
        before = self.configuration()
        for verb in "start", "stop":
            self.good("resource", verb, "a")
        self.lab.run("node1", f"{PCMK}/crm_attribute", "-n", "site", "-v", "north")
        text = f"primitive a {DUMMY} meta target-role=Started\nproperty site=south"
        self.good("--force", "apply", "--update", "--no-wait", "-", text=text)
        self.assertRegex(self.configuration(), "(?s)Stopped.*north")
        self.good("configure", "load", "update", "-", text=text)
        self.assertRegex(self.configuration(), "(?s)Started.*south")
        done = self.done("--force", "configure", "load", "update", "-", text="node node2 attributes copy=good")
        self.assertIn("is not changed", done.stderr)
        self.good("resource", "ban", "a", "node3")
        self.good("--force", "configure", "load", "replace", "/tmp/old.xml")
        self.assertEqual(self.configuration(), before)

    def test_a_forced_replace_ends_the_overrides_of_omitted_nodes(self):
        load, text = ("configure", "load", "replace", "-"), "property stonith-enabled=false"
        self.addCleanup(self.good, "node", "attribute", "node2", "delete", "room")
        self.good("node", "attribute", "node2", "set", "room", "7")
        self.good("node", "standby", "node1", "--for", "1h")
        self.good("node", "standby", "node2")
        self.good("node", "maintenance", "node3")
        before = self.configuration()
        self.good(*load, text=text)
        self.good("--force", *load, text="<constraints/>")
        self.good("--force", *load, text=self.good("configure", "show"))
        self.assertEqual(self.configuration(), before)
        self.assertIn("changes an override", self.done("--force", *load, text=text).stderr)
        self.assertNotRegex(self.configuration(), "(standby|maintenance)=(on|true)|rule")
        self.assertIn("room=7", self.configuration())

    def test_rollback_warns_about_the_change_of_another_user(self):
        before = self.configuration()
        self.lab.shell("node1", "groupadd -f muster; useradd -G muster bob; "
                       "runuser -u bob -- muster configure property batch-limit=7 -m tuning")
        self.assertRegex(self.tool("rollback", "-1").stderr, "(?s)another user.*bob@node1.*tuning.*confirmation")
        self.assertIn("bob@node1", self.done("rollback", "-1", "--yes").stderr)
        self.assertEqual(self.configuration(), before)
        self.assertNotIn("another user", self.done("rollback", "-1", "--yes").stderr)

    def test_concurrent_applies_all_succeed(self):
        self.lab.shell("node1", "seq 24 | xargs -P 24 -I @ sh -c "
                       "'echo property writer-@=1 | muster apply --update --no-wait -'")
        self.assertEqual(self.configuration().count("writer-"), 24)

    def test_a_value_of_an_unknown_writer_needs_force(self):
        self.replicate()
        self.good("node", "attribute", "node2", "set", "copy", "broken")
        done = self.tool("apply", "/tmp/old.crm")
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr, '(?s)"broken".*"good".*--force')
        self.assertTrue(json.loads(self.good("apply", "/tmp/old.crm", "--dry-run", "--format=json"))["unknown_writer"])
        self.assertEqual(self.tool("cluster", "restore", "/tmp/old.tar", "--yes").returncode, 1)
        self.good("apply", "/tmp/old.crm", "--keep-unknown")
        self.assertIn("copy=broken", self.configuration())
        self.good("apply", "/tmp/old.crm", "--force", "--no-wait")
        self.assertRegex(self.configuration(), "(?s)copy=good.*fence-peer")

    def test_each_command_obeys_the_options_for_writers(self):
        revision = self.replicate()
        self.good("node", "attribute", "node2", "set", "copy", "broken")
        self.good("resource", "ban", "a", "node3")
        self.good("cib", "new", "old", "force")
        self.good("--shadow", "old", "configure", "erase")
        self.good("--shadow", "old", "--force", "configure", "load", "update", "/tmp/old.crm")
        for command in (("plan", "/tmp/old.crm"), ("rollback", revision), ("cib", "commit", "old"),
                        ("configure", "load", "push", "/tmp/old.crm"), ("configure", "filter", "cat /tmp/old.crm")):
            with self.subTest(command):
                self.assertIn("copy=good", self.good(*command, "--dry-run"))
                self.assertNotRegex(self.good(*command, "--dry-run", "--keep-unknown"), "copy=good|- .*fence-peer")
                self.assertRegex(self.good(*command, "--dry-run", "--replace-all"), "- .*fence-peer")
                self.assertIn("- location cli-ban", self.good(*command, "--dry-run", "--replace-overrides"))

    def test_each_change_has_an_author_a_reason_and_a_size(self):
        self.define("a")
        self.good("configure", "primitive", "b", DUMMY, "params",
                  "fake=x", "passwd=s3cret", "--force", node="node2")
        self.good("resource", "meta", "a", "set", "priority", "7",
                  "-m", "a is important", node="node3")
        newest, before = self.same_everywhere()[:2]
        self.assertEqual(newest["message"], "a is important")
        self.assertEqual((newest["by"], newest["node"], newest["program"]),
                         ("root", "node3", "muster"))
        self.assertEqual(newest["objects"], 1)
        self.assertEqual(before["node"], "node2")
        self.assertIn("configure primitive b", before["message"])
        self.assertNotIn("s3cret", before["message"])
        shown = self.good("revisions")
        self.assertRegex(shown, r"REV +WHEN +WHO")
        self.assertRegex(shown, r"ago +root@node3 +1 object +a is important")
        self.assertRegex(self.good("revisions", "--utc"),
                         r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d+Z")

    def test_a_commit_of_several_lines_is_told_by_its_objects(self):
        self.define("a")
        self.good("configure", text=f"primitive b {DUMMY}\n"
                                    f"primitive c {DUMMY}\ncommit\n")
        newest = self.same_everywhere()[0]
        self.assertEqual(newest["objects"], 2)
        self.assertEqual(newest["message"],
                         "muster configure: added primitive b, added primitive c")

    def test_what_agents_call_is_in_the_log_too(self):
        self.lab.run("node2", "/usr/libexec/muster/pcmk/crm_attribute",
                     "--type", "crm_config", "--name", "db_REPL_INFO", "-s",
                     "replication", "-v", "host|file|5")
        newest = self.same_everywhere()[0]
        self.assertEqual(newest["program"], "crm_attribute")
        self.assertEqual(newest["node"], "node2")
        self.assertIn("db_REPL_INFO", newest["message"])

    def test_differences_are_told_as_objects(self):
        self.define("a")
        self.good("configure", "primitive", "b", DUMMY)
        self.good("resource", "meta", "a", "set", "priority", "7")
        shown = self.good("diff", "-2")
        self.assertIn("+ primitive b", shown)
        self.assertIn("priority=7", shown)
        self.assertNotIn("+ primitive b", self.good("diff", "-1"))
        self.assertIn("- primitive b", self.good("diff", "current", "-2"))
        told = json.loads(self.good("diff", "-2", "--format", "json"))
        self.assertEqual({(one["object"], one["change"])
                          for one in told["objects"]},
                         {("primitive a", "changed"),
                          ("primitive b", "added")})
        done = self.tool("diff", "0.99999")
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr, r"revisions 0\.\d+ to 0\.\d+ are available")

    def test_rollback_shows_asks_and_goes_back(self):
        self.define("a", "b")
        before = self.good("configure", "show", "--full")
        revision = self.log()[0]["revision"]
        self.good("configure", "delete", "b", "--force")
        self.good("configure", "property", "batch-limit=7")
        self.settle()
        done = self.tool("rollback", revision)
        self.assertEqual(done.returncode, 1)
        self.assertIn("+ primitive b", done.stdout)
        self.assertIn("--yes", done.stderr)
        shown = self.good("rollback", revision, "--dry-run")
        self.assertRegex(shown, r"start +b on node")
        self.good("rollback", revision, "--yes", "--wait")
        self.assertEqual(self.good("configure", "show", "--full"), before)
        newest = self.same_everywhere()[0]
        self.assertIn("rollback to revision", newest["message"])
        self.assertIn("nothing to change",
                      self.tool("rollback", "current", "--yes").stderr)

    def test_a_node_that_was_down_gets_what_it_missed(self):
        self.define("a")
        self.lab.stop_daemon("node3")
        self.lab.wait_online(["node1", "node2"])
        for i in range(3):
            self.good("resource", "meta", "a", "set", "priority", str(i),
                      "-m", f"change {i}")
        self.lab.start_daemon("node3")
        self.lab.wait_online()
        self.lab.wait(lambda: self.log("node3") == self.log("node1"),
                      "node3 has the log")
        self.assertEqual([one["message"] for one in self.log("node3")[:3]],
                         ["change 2", "change 1", "change 0"])
        self.assertIn("priority=0", self.good("diff", "-1", "-2",
                                              node="node3"))

    def test_the_log_survives_a_start_of_the_whole_cluster(self):
        self.define("a")
        self.good("resource", "meta", "a", "set", "priority", "3", "-m",
                  "before the night")
        self.addCleanup(self.good, "node", "attribute", "node2", "delete", "copy")
        self.mark("stale")
        before = self.same_everywhere()
        for node in self.lab.nodes:
            self.lab.cut(node)
        self.lab.boot("node1")
        self.lab.wait(lambda: "have a newer" in self.tool("configure", "property", "stonith-enabled=false").stderr,
                      "a node without quorum doubts that there is nothing to change")
        for node in self.lab.nodes[1:]:
            self.lab.boot(node)
        self.lab.wait_online()
        self.assertEqual(self.same_everywhere(), before)
        self.assertIn("- \tmeta priority=3", self.good(
            "rollback", "-1", "--dry-run").replace("- primitive a", "- "))
        self.good("configure", "load", "update", "-", text="node node2")
        self.assertIn("copy=stale", self.configuration())

    def test_apply_counts_actions_that_finish_before_its_commit(self):
        names = [f"r{index}" for index in range(12)]
        self.good("apply", "-", text="".join(f"primitive {name} ocf:heartbeat:Delay startdelay=0 mondelay=0 "
                                             "stopdelay=0.2\n" for name in names)
                  + f"group g {' '.join(names)}\nproperty stonith-enabled=false")
        self.good("resource", "stop", "g")
        self.lab.run("node1", "strace", "-o", "/dev/null", "-e", "inject=connect:delay_enter=400000",
                     "muster", "apply", "--update", "-", text="rsc_defaults priority=1")

    def test_apply_tells_what_came_of_each_action(self):
        self.define("a")
        told = json.loads(self.good(
            "apply", "-", "--format", "json", "-m", "b instead",
            text=f"primitive b {DUMMY}\nproperty cib-bootstrap-options: "
                 "stonith-enabled=false\n"))
        self.assertEqual({(one["task"], one["resource"], one["outcome"])
                          for one in told["planned"]},
                         {("stop", "a", "done"), ("start", "b", "done")})
        self.assertTrue(all(one["ms"] >= 0 for one in told["planned"]))
        self.assertEqual(told["unforeseen"], [])
        # A text that names no nodes leaves them where they are.
        shown = self.good("plan", "-", text=f"primitive c {DUMMY}\n")
        self.assertNotIn("node1", shown.partition("the cluster")[0])
        self.assertEqual(self.log()[0]["message"], "b instead")
        self.assertEqual(self.log()[0]["revision"], told["revision"])

    def test_apply_tells_of_failures_and_what_they_led_to(self):
        self.settle()
        done = self.tool("apply", "-",
                         text=f"primitive c {DUMMY} state=/proc/nosuch/c\n"
                              "property cib-bootstrap-options: "
                              "stonith-enabled=false\n")
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stdout, r"start +c on node\d +failed, \d+ ms")
        self.assertIn("unplanned:", done.stdout)
        self.assertIn("muster rollback -1", done.stderr)

    def test_apply_refuses_when_somebody_was_faster(self):
        self.define("a")
        revision = self.log()[0]["revision"]
        self.good("resource", "meta", "a", "set", "priority", "9", "-m",
                  "meanwhile", node="node3")
        self.same_everywhere()
        text = self.good("configure", "show")
        done = self.tool("apply", "-", "--if-revision", revision, text=text)
        self.assertEqual(done.returncode, 5)
        self.assertIn(revision, done.stderr)
        self.assertRegex(done.stderr, r"root@node3, .* ago: meanwhile")
        self.good("apply", "-", "--if-revision", self.log()[0]["revision"],
                  "--no-wait", text=text)

    def test_every_change_obeys_the_revision_of_its_preview(self):
        self.define("a")
        self.settle()
        changes = [("resource", "restart", "a"), ("resource", "cleanup", "a"), ("node", "drain", "node2"),
                   ("rollback", "-1", "--yes"), ("configure", "delete", "a", "--force")]
        revision = self.log()[0]["revision"]
        for words in changes:
            preview = json.loads(self.good("--format", "json", "--dry-run", *words))
            self.assertEqual(preview["revision"], revision, words)
        self.good("resource", "meta", "a", "set", "priority", "3", "--if-revision", revision)
        current = self.log()[0]["revision"]
        for words in changes:
            self.assertEqual(self.tool(*words, "--if-revision", revision).returncode, 5, words)
        self.assertEqual(self.tool("status", "--if-revision", current).returncode, 2)
        # A change between reading and committing: the filter itself makes it.
        done = self.tool("configure", "filter", "muster configure property batch-limit=9; sed s/=3/=4/", "a",
                         "--if-revision", current)
        self.assertEqual(done.returncode, 5, done.stderr)
        self.assertIn("priority=3", self.good("configure", "show", "a"))
        # This command commits twice.
        self.good(*changes[-1], "--if-revision", self.log()[0]["revision"])


if __name__ == "__main__":
    run_tests()
