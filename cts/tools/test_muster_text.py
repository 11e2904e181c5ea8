#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Texts as people save, paste and mend them: each is read as it was meant, or
refused with a message that names the place."""

import gzip
import os
import re
import subprocess
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from on_file import DUMMY, PROGRAM, OnFile, needs_agents, run_tests  # noqa: E402

WEB = f"primitive web {DUMMY} params fake=\u00e4 op monitor interval=10s"
MONITOR = "op monitor interval=10s timeout=20s"


class TextTest(OnFile):
    def save(self, name: str, content: bytes) -> str:
        path = f"{self.folder}/{name}"
        with open(path, "wb") as file:
            file.write(content)
        return path

    def load(self, text: str, mode: str = "update") -> str:
        """Loads what must be taken; what was said."""
        done = self.run_tool("configure", "load", mode, "-", text=text)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stderr

    def load_refused(self, text: str, *holds: str) -> None:
        self.refused("configure", "load", "update", "-", text=text,
                     holds=holds)

    def test_text_is_read_in_the_encoding_that_it_is_marked_with(self):
        text = f"{WEB}\nproperty cluster-name=a\n"
        for name, content in {
                "mark": b"\xef\xbb\xbf" + text.encode(),
                "wide": text.encode("utf-16"),
                "wide-unmarked": text.encode("utf-16-be"),
                "windows": text.replace("\n", "\r\n").encode(),
                "mac": text.replace("\n", "\r").encode(),
                "form-feed": text.replace("\n", "\f").encode(),
        }.items():
            with self.subTest(name):
                self.good("configure", "load", "replace",
                          self.save(name, content))
                shown = self.good("configure", "show")
                self.assertIn('fake="\u00e4"', shown)
                self.assertIn("cluster-name=a", shown)

    def test_the_attributes_of_an_alert_can_follow_its_selection(self):
        for rule in ("", "rule #uname eq alpha "):
            self.load(f"alert log /bin/true select nodes attributes {rule}level=7\n")
            self.assertIn('name="level" value="7"', self.content())
            self.assertIn("<select_nodes", self.content())
            self.assertNotIn("<select_attributes", self.content())

    def test_what_stands_in_front_of_xml_is_shown(self):
        for front in ("root@alpha:~# cibadmin -Q\n", "&lt;cib&gt;", "totem {"):
            with self.subTest(front):
                path = self.save("cib", (front + self.start).encode())
                self.refused("--file", path, "configure", "show",
                             holds=front[:20].partition("\n")[0])

    def test_what_xml_loses_is_named(self):
        """A value between the tags, and quotes of a word processor."""
        primitive = ('<resources><primitive id={}a" class="ocf" '
                     'provider="heartbeat" type="Dummy">{}</primitive>'
                     "</resources>")
        self.load_refused(primitive.format("\u201d", ""), "U+201D")
        said = self.load(primitive.format(
            '"', '<instance_attributes id="i"><nvpair id="n" name="passwd">'
            "hunter2</nvpair></instance_attributes>") + "\n")
        self.assertIn("between the tags is ignored", said)
        self.assertNotIn("hunter2", said)

    def test_counts_and_times_below_zero_are_refused(self):
        for meta, holds in (("migration-threshold=-3", "at least 0, or INF"),
                            ("failure-timeout=-5", "a duration such as"),
                            ("clone-max=-1", "an integer of at least 0")):
            with self.subTest(meta):
                self.load_refused(f"primitive a {DUMMY}\nclone c a meta {meta}\n",
                                  holds)

    def test_invalid_timeouts_in_xml_are_reported_once(self):
        pair = '<{0}_attributes id="{1}"><nvpair id="{1}-1" name="{2}" value="soon"/></{0}_attributes>'
        warnings = self.load(
            '<configuration><resources><primitive id="power" class="stonith" type="fence_dummy">'
            + pair.format("instance", "p", "pcmk_off_timeout")
            + '</primitive></resources><alerts><alert id="mail" path="/bin/true">'
            + pair.format("meta", "m", "timeout") + "</alert></alerts></configuration>\n")
        verify, check = self.run_tool("configure", "verify"), self.run_tool("check")
        self.assertEqual((verify.returncode, check.returncode), (1, 4))
        for output in (warnings, verify.stderr, check.stdout):
            for fault in ('"power": pcmk_off_timeout=soon', '"mail": invalid value "soon" for timeout'):
                self.assertEqual(output.count(fault), 1, output)

    def test_services_that_are_not_installed_are_told(self):
        for agent in ("ocf:heartbeat:nosuch", "lsb:nosuch", "systemd:nosuch",
                      "service:nosuch", "stonith::fence_nosuch"):
            with self.subTest(agent):
                said = self.load(f"primitive one {agent} op monitor "
                                 "interval=10s\n", "replace")
                self.assertIn(agent.replace("::", ":") + " is not installed on this node", said)

    def test_an_audit_shows_the_loss_of_a_site(self):
        self.load(f"{WEB}\nlocation confined web -inf: beta\nproperty fencing-enabled=false\n")
        self.write("cib.xml", self.content().replace("<status/>", "<status>" + "".join(
            f'<node_state id="{number}" uname="{name}" in_ccm="true" crmd="online" join="member"'
            ' expected="member"/>' for number, name in ((1, "alpha"), (2, "beta"))) + "</status>")
            .replace("<cib ", '<cib have-quorum="1" '))
        for node, site in ("alpha", "east"), ("beta", "west"):
            self.assertNotIn("loss of site", self.good("audit"))
            self.good("node", "attribute", node, "set", "site-name", site)
        self.assertRegex(self.good("audit"), r'(?s)loss of site "east" \(alpha\).*web: .*confined')

    def test_a_broken_agent_is_not_called_missing(self):
        os.makedirs(f"{self.folder}/broken/resource.d/own")
        os.chmod(self.write("broken/resource.d/own/Bad", "#!/bin/sh\nif then\n"), 0o755)
        self.environment["OCF_ROOT"] = f"{self.folder}/broken"
        self.assertIn("ocf:own:Bad returns no valid metadata", self.load("primitive one ocf:own:Bad\n"))

    def test_a_finding_is_told_once(self):
        self.load("primitive far ocf:pacemaker:remote\nclone fars far\n"
                  "property dc-deadtime=2min\n")
        said = self.run_tool("check").stdout
        for part in ("it cannot be cloned", "dc-deadtime"):
            self.assertEqual(said.count(part), 1, said)

    def test_words_of_pcs_are_answered_with_ours(self):
        for words, ours in {"resource disable web": "resource stop",
                            "resource delete web": "configure delete",
                            "node unstandby alpha": "node online",
                            "property set a=b": "configure property",
                            "constraint": "configure location"}.items():
            self.refused(*words.split(), holds=ours)

    def test_names_of_agents_have_all_their_parts(self):
        for agent in ("ocf:", "ocf:heartbeat:", "ocf::heartbeat:IPaddr2",
                      ":Dummy", "a:b:c:d"):
            self.load_refused(f"primitive one {agent}\n",
                              "such as ocf:heartbeat:IPaddr2")

    def test_xml_that_names_a_thing_twice_or_unseen_is_refused(self):
        """Of two sections only one would count, and an invisible letter makes
        another name of one that looks the same."""
        for name, old, new, *holds in (
                ("section", "</constraints>",
                 "</constraints><constraints/>", "<constraints>", "duplicate"),
                ("remove the space", 'id="fake"', 'id="fake\u00a0"', "U+00A0"),
                ("invisible", 'id="fake"', 'id="fa\u200bke"', "U+200B")):
            with self.subTest(name):
                self.load("primitive fake Dummy op monitor interval=10s\n"
                          "location here fake 1: alpha\n")
                text = self.content()
                self.assertIn(old, text)
                path = self.save("cib", text.replace(old, new, 1).encode())
                self.refused("configure", "load", "xml", "replace", path,
                             holds=("line ", *holds))

    def test_a_compressed_backup_is_named(self):
        path = self.save("cib.gz", gzip.compress(self.content().encode()))
        self.refused("--file", path, "configure", "show", holds="decompress it")
        self.refused("configure", "load", "update", path, holds="decompress it")

    def test_an_unmarked_code_page_is_named_with_its_place(self):
        path = self.save("latin", f"# x\n{WEB}\n".encode("latin-1"))
        self.refused("configure", "load", "update", path,
                     holds=("line 2, column 47", "0xE4", "Latin-1"))

    def test_xml_is_read_in_the_encoding_that_it_declares(self):
        self.load(WEB)
        text = self.content().replace('encoding="UTF-8"', 'encoding="%s"')
        self.assertIn("%s", text)
        for name in ("ISO-8859-1", "windows-1252", "UTF-16"):
            with self.subTest(name):
                path = self.save("cib", (text % name).encode(name))
                shown = self.good("--file", path, "configure", "show", "web")
                self.assertIn('fake="\u00e4"', shown)
        path = self.save("cib", (text % "koi8-r").encode("latin-1"))
        self.refused("--file", path, "configure", "show",
                     holds=("koi8-r", "iconv"))

    def test_what_a_line_was_copied_with_is_told(self):
        self.load_refused(f"\033[1m{WEB}\033[0m", "terminal escape sequence")
        for front in ("> ", "- ", "root@alpha:~$ crm configure ", "1. ",
                      "\u2022 ", "muster configure "):
            with self.subTest(front):
                self.load_refused(f"\n{front}{WEB}", "line 2, column 1",
                                  'before "primitive"')
        self.load_refused(f"{WEB}\n  op start timeout=9s", "line 2, column 3",
                          "backslash")
        self.load_refused("property a=b \\\nrsc_defaults priority=1",
                          "line 2, column 1", "the previous line", "backslash")

    def test_lines_that_are_no_statements_say_what_they_are(self):
        for line, cause in (("commit", "a shell command"),
                            ("delete a", "configure delete"),
                            ("// ours", 'comments start with "#"'),
                            ("; ours", 'comments start with "#"'),
                            ("```", 'comments start with "#"'),
                            ("+primitive a Dummy", "remove the text before")):
            with self.subTest(line):
                self.load_refused(line, "line 1, column 1", cause)

    def test_sources_of_web_pages_and_templates_are_told(self):
        for value, cause in (("a&amp;b", "&amp;"), ("&quot;x&quot;", "&quot;"),
                             ("<IP>", "or a placeholder"),
                             ("x<br>", "markup")):
            with self.subTest(value):
                self.load_refused(f"primitive a {DUMMY} params fake={value}",
                                  "line 1, column", cause)
        for value in ("$IP", "${IP}", "{{ip}}", "%IP%", '"<your IP>"'):
            with self.subTest(value):
                self.assertIn("looks like a variable",
                              self.load(f"primitive a {DUMMY} params "
                                        f"fake={value}", "replace"))
        said = self.load(f"primitive a {DUMMY} params fake=C:\\temp", "replace")
        self.assertIn("backslash", said)
        said = self.load(f"primitive a {DUMMY} params fake=1, state=/x",
                         "replace")
        self.assertIn("comma", said)

    def test_letters_that_only_look_like_ours_are_told(self):
        self.load_refused("prim\u0456tive a Dummy", "U+0456")
        self.load_refused(f"primitive \u0430ddress {DUMMY}\n"
                          "group g address", "U+0430")
        self.load_refused(f"primitive a {DUMMY} params \ufb01le=x", "U+FB01")

    def test_rules_that_say_nothing_are_told(self):
        self.load(f"primitive a {DUMMY} {MONITOR}")
        for rule, cause in (
                ("#uname eq alpha and #uname eq beta", "never matches"),
                ("#uname ne alpha or #uname ne beta", "always matches"),
                ("pingd gt 5 and pingd lt 3", "never matches"),
                ("defined x and not_defined x", "never matches"),
                ("date gt 2051-01-01 and date lt 2050-01-01", "never matches"),
                ("date in start=2051-01-01 end=2050-01-01", "never matches"),
                ("date lt 2020-01-01", "never match again"),
                ("date spec years=2019", "never match again"),
                ("date spec hours=17-9", "never matches"),
                ("date spec weekdays=0", "1 is Monday"),
                ("date spec months=2 monthdays=30", "never matches"),
                ("#uname eq gamma", '"gamma", which is not configured'),
                ("uname eq alpha", 'did you mean "#uname"'),
                ("pingd lt many", "not a number")):
            with self.subTest(rule):
                text = f"location l a rule 100: {rule}"
                self.assertIn(cause, self.load(text))
                self.assertIn(cause, self.run_tool("verify").stderr)
                self.good("configure", "delete", "l")
        for rule in ("#uname eq ALPHA", "#uname eq alpha or #uname eq beta",
                     "#uname ne alpha and #uname ne beta",
                     "pingd gt 5 and pingd lt 6", "pingd gte 5 and pingd lte 5",
                     "not_defined pingd or pingd lte 0",
                     "load gt 0.25 and load lt 0.3",
                     "date gt 2020-01-01 and date lt 2080-01-01",
                     "date spec hours=9-16 weekdays=1-5"):
            with self.subTest(rule):
                self.assertEqual(self.load(f"location l a rule 100: {rule}"),
                                 "")
                self.good("configure", "delete", "l")

    def test_strength_and_size_are_as_they_look(self):
        self.assertIn("makes the constraint mandatory",
                      self.load(f"primitive a {DUMMY}\n"
                                "location l a 5000000: alpha"))
        self.load("location k a Infinity: beta")
        self.assertIn('score="INFINITY"', self.content())
        self.assertIn("not an integer",
                      self.load(f"primitive b {DUMMY} utilization memory=4G"))
        self.load_refused(f"primitive c {DUMMY} op monitor interval=-5",
                          '"-5" for interval')
        self.assertIn('did you mean "interval"',
                      self.load(f"primitive c {DUMMY} op monitor intervall=5"))

    @needs_agents
    def test_all_commands_give_the_same_warnings(self):
        text = (f"primitive a {DUMMY} {MONITOR} meta target_role=Started\n"
                "location l a 100: gamma\n"
                "location r a rule 5: #uname eq alpha and #uname eq beta\n")

        def told(*words, **options):
            lines = self.run_tool(*words, **options).stderr.splitlines()
            return sorted(line.rpartition("warning: ")[2].removeprefix(
                f"{self.path}: ").partition("line ")[0] or
                          line.partition(": ")[2].partition("line ")[2]
                          .partition(": ")[2] for line in lines)

        loaded = told("configure", "load", "update", "-", text=text)
        self.assertEqual(len(loaded), 4, loaded)
        self.assertEqual(told("verify"), loaded)
        file = self.environment.pop("CIB_file")
        self.assertEqual(told("simulate", self.path), loaded)
        self.environment["CIB_file"] = file
        checked = self.run_tool("check").stdout
        for one in loaded:
            self.assertIn(one, checked)
        self.write("cib.xml", self.start)
        self.assertEqual(told("apply", "-", text=text), loaded)

    def test_words_that_were_no_parameters_do_not_become_some(self):
        self.load_refused(f"primitive a {DUMMY} params fake= b",
                          "column 46", "remove the space")
        self.load_refused(f"primitive a {DUMMY} params x=1 (see below)",
                          "column 44")
        self.assertIn("without a value",
                      self.load(f"primitive a {DUMMY} params fake {MONITOR}"))

    def test_quotes_of_word_processors_are_told(self):
        self.load_refused(f"primitive a {DUMMY} params fake=\u201cx y\u201d",
                          "column 45", "U+201C")
        said = self.load(f'primitive a {DUMMY} params fake="\u2013o rw"')
        self.assertIn("U+2013", said)
        said = self.load(f'primitive a {DUMMY} description="the \u201cnew\u201d'
                         f' one \u2013 mine" {MONITOR}')
        self.assertNotIn("U+", said)

    def test_an_option_may_be_repeated_but_not_contradicted(self):
        self.assertIn("set twice",
                      self.load("property a=1 b=2 a=1"))
        self.load_refused("property a=1 a=2", "column 14", "different values")
        self.assertIn("a different value on line 1",
                      self.load("property a=1\nproperty a=2"))
        self.assertIn("different values in two attribute sets",
                      self.load(f"primitive a {DUMMY} meta priority=1 "
                                "meta priority=2"))
        self.load_refused(f"primitive a {DUMMY} op monitor interval=1 "
                          "interval=2", "different values")

    def test_one_text_does_not_put_a_member_into_two_containers(self):
        both = "".join(f"primitive {name} {DUMMY}\n" for name in "abc")
        self.load_refused(f"{both}group g a b\nclone k b",
                          "line 5, column 9", 'is already in group "g"')
        self.load(f"{both}group g a b")
        self.assertIn('is moved out of group "g"', self.load("group h b c"))
        self.assertIn("group g a\n", self.good("configure", "show", "g"))

    def test_loading_warns_as_typing_does(self):
        said = self.load(f"primitive a {DUMMY} {MONITOR}\n"
                         "location l a 100: alpha.example.com\n"
                         "clone k a params notify=true")
        self.assertIn("alpha.example.com", said)
        self.assertIn("notify is a meta attribute", said)
        # What was so before is no news.
        self.assertNotIn("alpha.example.com",
                         self.load("property cluster-name=x"))

    def test_an_option_has_one_value_whatever_it_is_called(self):
        self.load("property stonith-enabled=false cluster-name=x")
        self.assertIn("its equivalent name stonith-enabled",
                      self.load("property fencing-enabled=true"))
        shown = self.good("configure", "show")
        self.assertIn("stonith-enabled=true", shown)
        self.assertNotIn("fencing-enabled", shown)
        self.load(f"primitive a {DUMMY} {MONITOR}\n"
                  "clone k a meta promotable=true promoted-max=1")
        self.good("resource", "meta", "k", "set", "master-max", "2")
        shown = self.good("configure", "show", "k")
        self.assertIn("promoted-max=2", shown)
        self.assertNotIn("master-max", shown)
        self.assertIn("2", self.good("resource", "meta", "k", "show",
                                     "master-max"))

    def test_every_pattern_obscures_in_every_form(self):
        self.load(f"primitive a {DUMMY} meta one=hidden1 two=hidden2 three=shown {MONITOR}")
        for form in ((), ("xml",), ("--full",)):
            text = self.good("configure", "show", *form, "obscure:on*", "obscure:two")
            self.assertEqual((text.count("******"), "hidden" in text, "shown" in text), (2, False, True), text)
        self.good("configure", "filter", "sed s/shown/edited/", "a", "obscure:one")
        self.assertIn("one=hidden1 two=hidden2 three=edited", self.good("configure", "show", "a"))

    def test_constraints_that_exclude_each_other_are_told(self):
        self.load(f"primitive a {DUMMY} {MONITOR}\nprimitive b {DUMMY} {MONITOR}\n"
                  "colocation near inf: a b\norder early Mandatory: a b\n")
        for line, other in (("colocation far -inf: b a", "near"),
                            ("order late Mandatory: b a", "early")):
            said = self.load(line)
            self.assertIn("conflict: ", said)
            self.assertIn(f'"{other}"', said)
        self.good("configure", "delete", "far", "late")
        for line in ("colocation wish -50: b a", "order soft Optional: b a",
                     "order again Mandatory: a b"):
            self.assertNotIn("conflict: ", self.load(line))
        self.load(f"primitive c {DUMMY} {MONITOR}\ncolocation next inf: c b")
        self.assertIn('"apart" cannot be obeyed', self.load("colocation apart -inf: a c"))
        self.good("configure", "delete", "apart")
        self.load(f"primitive d {DUMMY} {MONITOR}\nprimitive e {DUMMY} {MONITOR}\ngroup both d e")
        self.assertIn('"split" cannot be obeyed', self.load("colocation split -inf: d e"))
        self.good("configure", "delete", "split")
        self.assertNotIn("cannot be obeyed", self.load("colocation far -inf: b a"))
        self.assertIn('"split" cannot be obeyed', self.load("colocation split -inf: d e"))

    @needs_agents
    def test_commands_warn_as_loading_does(self):
        self.load(f"primitive a {DUMMY} {MONITOR}")
        for words, holds in (
                ("resource promote a", "is not promotable"),
                ("resource meta a set clone-max 3", "applies only to clones"),
                ("resource param a set nosuch 3", "no parameter"),
                ("node attribute alpha set standby maybe", "standby=maybe"),
                ("configure monitor a 10", "neither will run")):
            done = self.run_tool(*words.split())
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn(holds, done.stderr)
        self.assertNotIn("clone-max", self.run_tool(
            "resource", "meta", "a", "set", "priority", "3").stderr)

    def test_words_between_names_are_no_resources(self):
        """Other tools have them."""
        both = f"primitive a {DUMMY}\nprimitive b {DUMMY}\n"
        self.load_refused(f"{both}order o a then b", "line 3", "with spaces only")
        self.load_refused(f"{both}colocation c inf: a with b", "with spaces only")

    def test_a_node_that_nothing_can_switch_is_named(self):
        """A slip in a list of hosts shows when the node is lost."""
        device = ("primitive f stonith:fence_x params pcmk_host_list="
                  "\"alpha {}\" op monitor interval=60s")
        self.assertIn('can fence node "beta"', self.load(device.format("bta")))
        self.assertNotIn("can fence", self.load(device.format("beta")))

    def test_a_node_in_another_letter_case_is_no_second_one(self):
        self.assertIn('is treated as the existing node "alpha"',
                      self.load("node ALPHA attributes rack=1"))
        self.assertNotIn("ALPHA", self.content())

    def test_an_empty_text_does_not_take_everything_away(self):
        self.load(f"primitive a {DUMMY} {MONITOR}")
        for text in ("", "\n# nothing yet\n"):
            self.refused("configure", "load", "replace", "-", text=text,
                         holds=("is empty", "configure erase"))
            self.refused("apply", "-", text=text, holds="is empty")
        self.good("configure", "show", "a")
        self.assertIn("removes all existing resources",
                      self.run_tool("--dry-run", "configure", "load", "replace",
                                    "-", text="<resources/>").stderr)
        self.good("--force", "configure", "load", "replace", "-", text="#\n")
        self.assertNotIn("<primitive", self.content())

    def test_a_list_of_a_thousand_errors_is_cut_short(self):
        """The cause is at its top, and nobody scrolls back to it."""
        done = self.run_tool("configure", "load", "update", "-",
                             text="tag t" + "".join(
                                 f" r{i}" for i in range(1000)))
        self.assertEqual(done.returncode, 1)
        lines = done.stderr.splitlines()
        self.assertEqual(len(lines), 51)
        self.assertIn("more errors are not shown", lines[-1])

    def test_levels_for_all_nodes_hold_for_those_of_the_same_text(self):
        text = ("node 3: gamma\nprimitive f stonith:fence_x\n"
                "fencing_topology f\n")
        self.load(text)
        self.assertEqual(self.content().count("<fencing-level "), 3)
        path = self.write("none.xml",
                          "<cib><configuration><crm_config/><nodes/>"
                          "<resources/><constraints/></configuration></cib>")
        self.refused("--file", path, "configure", "load", "update", "-",
                     text=text.partition("\n")[2], holds="no node")

    def test_a_colocation_without_a_score_binds_nothing(self):
        self.load(f"primitive a {DUMMY}\nprimitive b {DUMMY}\n"
                  "xml <rsc_colocation id='c' score-attribute='near' rsc='a' "
                  "with-rsc='b'/>\nproperty stonith-enabled=false")
        shown = self.good("configure", "show")
        self.load(shown, "replace")
        self.assertIn('score-attribute="near"', self.content())
        self.assertIn('"c" has no effect, because it has no score', self.run_tool("verify").stderr)

    def test_constraints_of_a_resource_are_listed(self):
        self.load(f"primitive a {DUMMY}\nprimitive b {DUMMY}\n"
                  "location l a 5: alpha\norder o a b\nlocation m b 5: alpha")
        shown = self.good("resource", "constraints", "a")
        self.assertIn("location l ", shown)
        self.assertIn("order o ", shown)
        self.assertNotIn("location m ", shown)
        self.refused("configure", "show", "type:constrain", holds="unknown object type")

    def test_simulate_tells_what_it_leaves_out(self):
        path = self.write("old.xml", self.start.replace(
            "<crm_config/>", "<crm_config><cluster_property_set id='s'>"
            "<attributes/></cluster_property_set></crm_config>"))
        done = self.run_tool("simulate", path)
        self.assertEqual(done.returncode, 0)
        self.assertIn('"attributes"', done.stderr)

    def test_simulate_handles_every_event_without_nodes(self) -> None:
        self.write("cib.xml", re.sub("<nodes>.*</nodes>", "<nodes/>", self.start))
        self.load(f"primitive a {DUMMY}")
        for event in ("fail a", "fail a start", "fail a:0 stop"):
            self.refused("simulate", *event.split(), code=1, holds="the CIB has no nodes")
        for event in ("node-down", "node-up", "standby", "online", "fence-fail"):
            self.refused("simulate", event, "alpha", code=1, holds="alpha")
        self.refused("simulate", "fail", "a@alpha", code=1, holds="alpha")
        self.refused("simulate", "ticket", "t", "grant", code=1, holds="ticket")
        for event in ("time +2h", "quorum yes", "quorum no",
                      f"config {self.path}"):
            self.good("simulate", *event.split())

    def test_a_change_leaves_link_owner_and_mode_of_the_file(self):
        link = f"{self.folder}/link.xml"
        os.symlink("cib.xml", link)
        os.chmod(self.path, 0o664)
        if os.geteuid() == 0:
            os.chown(self.path, 1, 1)
        before = os.stat(self.path)
        self.good("--file", link, "configure", "property", "cluster-name=x")
        after = os.stat(self.path)
        self.assertTrue(os.path.islink(link))
        self.assertIn('value="x"', self.content())
        self.assertEqual((before.st_uid, before.st_gid, before.st_mode),
                         (after.st_uid, after.st_gid, after.st_mode))

    def test_no_change_makes_a_file_that_cannot_be_read_again(self):
        self.refused("configure", "load", "update", "-", holds="too long",
                     text=f"primitive a {DUMMY} params x={'y' * 300000}")
        self.refused("configure", "load", "update", "-", holds="128",
                     text="".join(f"node n{i}\n" for i in range(130)))
        self.good("configure", "show")

    @unittest.skipIf(os.path.islink("/usr/sbin/crm_attribute"), "the system's commands are Muster's")
    def test_verify_names_what_calls_pacemaker_by_its_path(self):
        for name, line in (("SAPHana", ""), ("Own", "TOOL=/usr/sbin/crm_attribute"),
                           ("Other", "# /usr/sbin/crm_attribute")):
            os.chmod(self.write(f"ocf/resource.d/heartbeat/{name}",
                                f"#!/bin/sh\n{line}\necho '<resource-agent/>'\n"), 0o755)
            self.good("configure", "primitive", name, f"ocf:heartbeat:{name}")
        self.assertEqual([line.split('"')[1] for line in self.run_tool("verify").stderr.splitlines()
                          if "muster-pacemaker-compat" in line], ["SAPHana", "Own"])

    def test_an_endless_input_is_named(self):
        with subprocess.Popen(["yes", WEB], stdout=subprocess.PIPE) as endless:
            done = subprocess.run(
                [PROGRAM, "configure", "load", "update", "-"], check=False,
                stdin=endless.stdout, env=self.environment, text=True,
                capture_output=True)
            endless.stdout.close()
            endless.kill()
        self.assertEqual(done.returncode, 1)
        self.assertIn("size limit of 256 MiB", done.stderr)


if __name__ == "__main__":
    run_tests()
