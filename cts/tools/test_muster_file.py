#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The operator's command on files: what works without a cluster, and what must
be refused whole. Runs the program of the current build folder."""

import json
import os
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../web")
from exporter import OF_CONFIGURATION, labels_of  # noqa: E402
from on_file import DUMMY, EMPTY, PROGRAM, OnFile, needs_agents, run_tests  # noqa: E402


CONFIGURATION = """<configuration>
  <crm_config/>
  <nodes/>
  <resources>
    %s
  </resources>
  <constraints>
    %s
  </constraints>
</configuration>
"""

WEB = '<primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>'

# A member: id, name, id, and what was done last to "web" there, with its result
# and the one that was wanted.
MEMBER = ('<node_state id="%s" uname="%s" in_ccm="true" crmd="online" '
          'join="member" expected="member"><lrm id="%s"><lrm_resources>'
          '<lrm_resource id="web" class="ocf" provider="heartbeat" '
          'type="Dummy"><lrm_rsc_op id="web_last_0" operation="%s" '
          'call-id="5" rc-code="%s" op-status="0" interval="0" '
          'transition-key="1:1:%s:x"/></lrm_resource></lrm_resources>'
          '</lrm></node_state>')


class FileTest(OnFile):
    def refused(self, *words, **options):
        done = super().refused(*words, **options)
        for line in done.stderr.splitlines():
            self.assertTrue(line.startswith("muster"), line)
        return done

    def test_messages_for_the_console_have_no_prefix(self):
        for text, start in (("nonsense x\n", "line 1"), ("<cib", "line 1"), ("<a/>", "line 1"),
                            ("", "the text is empty")):
            for command in ("configure load replace -", "apply -"):
                done = self.run_tool(*command.split(), text=text, MUSTER_BARE_MESSAGES="1")
                self.assertEqual(done.returncode, 1, done.stderr)
                self.assertTrue(done.stderr.startswith(start), done.stderr)

    def test_statements_become_objects_and_are_printed_again(self):
        self.good("configure", "primitive", "web", "ocf:heartbeat:Dummy",
                  "op", "monitor", "interval=10s")
        self.good("configure", "primitive", "ip", "ocf:heartbeat:Dummy")
        self.good("configure", "group", "site", "ip", "web")
        self.good("configure", "location", "l1", "site", "100:", "alpha")
        shown = self.good("configure", "show")
        self.assertIn("group site ip web", shown)
        self.assertIn("location l1 site 100: alpha", shown)
        self.assertIn('epoch="11"', self.content())

    def test_typing_errors_in_roles_and_alerts_are_named(self):
        self.good("configure", "primitive", "web", DUMMY)
        self.assertEqual(self.run_tool(*"configure role r0 write meta:web".split()).stderr, "")
        for line, warning in (
                ("role r1 read xpath://primitive[", "invalid XPath"),
                ("role r2 write meta:wbe", 'primitive "wbe" does not exist'),
                ("role r3 write location:bew", '"bew"'),
                ("alert a1 /bin/true meta min_severity=critical", 'did you mean "min-severity"'),
                ("alert a2 /usr/share/muster/alerts/mail", "requires a recipient")):
            self.assertIn(warning, self.run_tool("configure", *line.split()).stderr)
            self.assertIn(warning, self.run_tool("configure", "verify").stderr)

    def test_a_stored_invalid_value_is_reported_with_its_object(self):
        self.good(*"configure alert bad /bin/true meta timeout=77s".split())
        stored = self.content().replace('"77s"', '"2x"')
        with open(self.path, "w", encoding="utf-8") as file:
            file.write(stored)
        self.assertIn('"bad": invalid value "2x" for timeout', self.run_tool("configure", "verify").stderr)
        done = self.run_tool("configure", "verify", "--format", "json")
        self.assertRegex(done.stdout + done.stderr, r'"object": ?"bad"')

    def test_called_as_crm_it_is_the_same(self):
        link = f"{self.folder}/crm"
        os.symlink(PROGRAM, link)
        done = subprocess.run(
            [link, "configure", "primitive", "a", "ocf:heartbeat:Dummy"],
            env={**os.environ, "CIB_file": self.path}, check=False,
            capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn('id="a"', self.content())

    def test_xml_is_taken_whole_or_by_section(self):
        self.good("configure", "load", "xml", "replace", "-",
                  text=CONFIGURATION % (WEB, ""))
        self.assertIn('id="web"', self.content())
        self.assertIn('uname="alpha"', self.content())
        self.good("configure", "load", "xml", "update", "-",
                  text='<constraints><rsc_location id="l" rsc="web"'
                       ' node="beta" score="5"/></constraints>')
        self.assertIn('id="l"', self.content())
        self.good("configure", "load", "xml", "update", "-",
                  text='<crm_config><cluster_property_set id="o">'
                       '<nvpair id="o-x" name="stop-all-resources"'
                       ' value="true"/></cluster_property_set></crm_config>')
        self.assertIn("stop-all-resources", self.content())

    def test_what_is_not_well_formed_is_refused_with_its_line(self):
        self.refused("configure", "load", "xml", "replace", "-",
                     text="<configuration>\n<resources>\n</configuration>",
                     holds=("line 3",))

    def test_dangling_reference_is_refused_with_line_and_name(self):
        text = CONFIGURATION % (
            WEB, '<rsc_colocation id="c" rsc="web" with-rsc="wbe"/>')
        self.refused("configure", "load", "xml", "replace", "-", text=text,
                     holds=("line 8", '"wbe"'))
        self.refused("configure", "colocation", "c", "inf:", "a", "b",
                     holds=('"a"',))

    def test_invalid_values_are_refused_with_name_and_hint(self):
        text = CONFIGURATION % (
            WEB, '<rsc_location id="l" rsc="web" node="alpha"'
                 ' score="many"/>')
        self.refused("configure", "load", "xml", "replace", "-", text=text,
                     holds=("line 8", "many"))
        self.refused("configure", "property", "no-quorum-policy=maybe",
                     holds=("no-quorum-policy", "maybe"))

    def test_doubled_ids_are_refused(self):
        self.refused("configure", "load", "xml", "replace", "-",
                     text=CONFIGURATION % (WEB + "\n" + WEB, ""),
                     holds=('"web"',))

    def test_a_group_in_itself_is_refused(self):
        self.good("configure", "load", "xml", "replace", "-",
                  text=CONFIGURATION % (WEB, ""))
        text = CONFIGURATION % (
            '<group id="g"><group id="g">' + WEB + "</group></group>", "")
        self.refused("configure", "load", "xml", "replace", "-", text=text,
                     holds=("line 5",))
        self.refused("configure", "group", "g", "g")

    def test_one_bad_statement_of_many_changes_nothing(self):
        self.refused("configure", "load", "update", "-",
                     text="primitive a ocf:heartbeat:Dummy\n"
                          "primitive b ocf:heartbeat:Dummy\n"
                          "group g a nosuch\n",
                     holds=("line 3", "nosuch"))

    def test_a_script_of_the_crm_shell_is_taken_from_standard_input(self):
        self.good("configure", text="primitive a ocf:heartbeat:Dummy\n"
                  "clone c a\ncommit\nquit\n")
        self.assertIn("clone c a", self.good("configure", "show"))
        self.refused("configure", text="primitive b ocf:heartbeat:Dummy\n"
                     "group g nosuch\ncommit\n", holds=("line 2",))

    def test_resources_and_nodes_are_changed_by_their_commands(self):
        self.good("configure", "primitive", "a", "ocf:heartbeat:Dummy")
        self.good("resource", "stop", "a")
        self.assertEqual(
            self.good("resource", "meta", "a", "show", "target-role"),
            "Stopped\n")
        self.good("resource", "param", "a", "set", "fake", "x y")
        self.assertEqual(self.good("resource", "param", "a", "show", "fake"),
                         "x y\n")
        self.good("node", "standby", "beta")
        self.assertIn("value=on",
                      self.good("node", "attribute", "beta", "show",
                                "standby"))
        self.good("resource", "move", "a", "alpha", "PT1H")
        self.assertIn("cli-prefer-a", self.good("configure", "show"))
        self.good("resource", "clear", "a")
        self.assertNotIn("cli-prefer-a", self.good("configure", "show"))
        self.refused("resource", "stop", "b", holds=('"b"',))
        self.refused("node", "standby", "gamma", holds=("gamma",))

    def test_dry_run_shows_the_difference_and_changes_nothing(self):
        self.good("configure", "primitive", "a", "ocf:heartbeat:Dummy")
        before = self.content()
        shown = self.good("configure", "primitive", "b",
                          "ocf:heartbeat:Dummy", "--dry-run")
        self.assertEqual(self.content(), before)
        self.assertIn("+ primitive b", shown)

    def test_mistyped_commands_are_told_the_nearest_one(self):
        done = self.refused("recource", "stop", "x", holds=("resource",))
        self.assertEqual(done.returncode, 2)
        done = self.refused("resource", "stopp", "x", holds=("stop",))
        self.assertEqual(done.returncode, 2)

    def test_every_command_has_help(self):
        def names(*words):
            return [line.split()[0] for line in
                    self.good("help", *words).splitlines()
                    if line.startswith("  ") and line[2] != "-"]

        commands = json.loads(self.good("help", "--format", "json"))["commands"]
        self.assertCountEqual(names(), {one["name"].split()[0] for one in commands})
        self.assertEqual(names()[:3], ["status", "check", "history"])
        count = 0
        for name in names():
            text = self.good(name, "--help")
            self.assertIn("usage: ", text)
            if "COMMAND ..." in text:
                for command in names(name):
                    self.assertIn("usage: ", self.good("help", name, command))
                    count += 1
        self.assertGreater(count, 60)

    def test_completion_offers_commands_names_and_agents(self):
        self.good("configure", "primitive", "web", "ocf:heartbeat:Dummy")
        self.assertIn("resource", self.good("--complete", "res").split())
        self.assertEqual(self.good("--complete", "resource", "stat"),
                         "status\n")
        self.assertIn("web", self.good("--complete", "resource", "stop",
                                       "").split())
        self.assertEqual(self.good("--complete", "node", "standby", "b"),
                         "beta\n")
        done = self.run_tool("--complete", "resource", "stop", "", CIB_file=None,
                             MUSTER_SOCKET="/nonexistent")
        self.assertEqual((done.returncode, done.stdout, done.stderr),
                         (0, "", ""))

    def test_answers_are_json_when_asked(self):
        self.good("configure", "primitive", "a", "ocf:heartbeat:Dummy")
        answer = json.loads(self.good("configure", "show", "--format",
                                      "json"))
        self.assertIn("primitive a", answer["crm"])
        done = self.refused("configure", "group", "g", "x", "--format",
                            "json")
        self.assertIn("x", json.loads(done.stdout)["error"])

    def test_what_is_being_stopped_is_started_again_where_it_stays(self):
        """A move that is no longer wanted while its stop is in flight: to
        watch the resource without starting it again would find a failure."""
        self.good("configure", "load", "update", "-", text=(
            "property stonith-enabled=false no-quorum-policy=ignore\n"
            "primitive web ocf:heartbeat:Dummy op monitor interval=10s\n"
            "location l web 100: alpha\n"))
        content = self.content()
        with open(self.path, "w", encoding="utf-8") as file:
            file.write(content.replace("<status/>", (
                "<status>" + MEMBER % (1, "alpha", 1, "start", 0, 0)
                + MEMBER % (2, "beta", 2, "monitor", 7, 7)
                + '<flights><flight op_id="9" resource="web" task="stop" '
                  'node="alpha"/></flights></status>')))
        actions = self.good("simulate").partition("Actions:")[2]
        self.assertRegex(actions, r"(?s)stop web on alpha \(in progress\).*"
                                  r"start web on alpha.*monitor web on alpha")

    def test_a_preview_warns_of_what_would_never_end(self):
        """As text and for programs: the two are held to each other, and there is
        no room for one of them."""
        self.good("-F", "configure", "load", "update", "-", text=(
            "property stonith-enabled=false placement-strategy=minimal\n"
            "primitive db ocf:heartbeat:Dummy utilization memory=2\n"
            "primitive web ocf:heartbeat:Dummy\n"
            "colocation one inf: db web\n"))
        content = self.content().replace("<cib ", '<cib have-quorum="1" ')
        with open(self.path, "w", encoding="utf-8") as file:
            file.write(content.replace("<status/>", (
                '<status><node_state id="1" uname="alpha" in_ccm="true" '
                'crmd="online" join="member" expected="member"/></status>')))
        for form in ("text", "json"):
            shown = self.good("-F", "--dry-run", "--format", form, "configure",
                              "colocation", "two", "inf:", "web", "db")
            self.assertIn("restarted endlessly", " ".join(shown.split()))
        self.good("-F", "configure", "colocation", "two", "inf:", "web", "db")
        content = self.content().replace('expected="member"/>', (
            'expected="member"><lrm id="1"><lrm_resources>'
            '<lrm_resource id="web" class="ocf" provider="heartbeat" type="Dummy">'
            '<lrm_rsc_op id="web_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0" '
            'op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/></lrm_resource></lrm_resources></lrm></node_state>'))
        with open(self.path, "w", encoding="utf-8") as file:
            file.write(content)
        done = self.run_tool("simulate")
        self.assertIn("does not execute this plan", done.stderr, done.stdout)

    def test_a_failure_that_is_ignored_elsewhere_keeps_a_running_resource(self):
        primitive = WEB.replace("/>", '><operations><op id="m" name="monitor" interval="10s" on-fail="ignore"/>'
                                      "</operations></primitive>")
        ignored = ('<lrm_rsc_op id="web_last_failure_0" operation="monitor" call-id="4" rc-code="7" '
                   'op-status="0" interval="10000" transition-key="1:1:0:x"/></lrm_resource>')
        count = ('<transient_attributes id="2"><instance_attributes id="s"><nvpair id="c" '
                 'name="fail-count-web#start_0" value="INFINITY"/></instance_attributes></transient_attributes><lrm ')
        for operation, expected in (("start", "web runs on beta"), ("stop", "not on beta: its fail count")):
            status = ((MEMBER % (1, "alpha", 1, "stop", 0, 0)).replace("</lrm_resource>", ignored)
                      + (MEMBER % (2, "beta", 2, operation, 0, 0)).replace("<lrm ", count))
            with open(self.path, "w", encoding="utf-8") as file:
                file.write('<cib validate-with="pacemaker-3.9" have-quorum="1">' + (CONFIGURATION % (primitive, ""))
                           .replace("<nodes/>", '<nodes><node id="1" uname="alpha"/>'
                                    '<node id="2" uname="beta"/></nodes>')
                           .replace("<crm_config/>", '<crm_config><cluster_property_set id="o"><nvpair id="f" '
                                    'name="stonith-enabled" value="false"/></cluster_property_set></crm_config>')
                           + f"<status>{status}</status></cib>")
            self.assertIn(expected, self.good("why", "web"))

    @needs_agents
    def test_the_recommended_timeout_is_that_of_the_check_level(self):
        for level, is_short in (((), False), (("OCF_CHECK_LEVEL=10",), False), (("OCF_CHECK_LEVEL=20",), True)):
            done = self.run_tool("--dry-run", "configure", "primitive", "web", "ocf:heartbeat:nginx",
                                 "op", "monitor", "interval=10s", "timeout=30s", *level)
            self.assertEqual((done.returncode, "shorter than the 45s" in done.stderr), (0, is_short), done.stderr)

    def test_only_op_defaults_can_make_a_default_timeout_too_short(self):
        os.makedirs(f"{self.folder}/own/resource.d/site")
        self.environment["OCF_ROOT"] = f"{self.folder}/own"
        os.chmod(self.write("own/resource.d/site/Slow", """#!/bin/sh
echo '<resource-agent name="Slow"><parameters/>
<actions><action name="stop" timeout="90s"/></actions></resource-agent>'"""), 0o755)
        self.good("configure", "primitive", "slow", "ocf:site:Slow")
        self.assertNotIn("shorter", self.run_tool("verify").stderr)
        before = self.run_tool("verify").returncode
        self.assertIn("shorter than the 90s", self.run_tool("configure", "op_defaults", "timeout=20s").stderr)
        done = self.run_tool("verify")
        self.assertEqual((done.returncode, "op stop timeout=90s" in done.stderr), (before, True))

    def test_a_resource_with_the_name_of_a_node_gets_a_warning(self):
        self.assertIn("has the name of a node", self.run_tool("configure", "primitive", "alpha", DUMMY).stderr)
        self.good("configure", "primitive", "far", "ocf:pacemaker:remote")
        self.good("node", "attribute", "far", "set", "rack", "1")
        self.assertNotIn('"far" has the name', self.run_tool("configure", "verify").stderr)

    def run_web_on_alpha(self):
        self.good("configure", "load", "update", "-", text=f"primitive web {DUMMY}\nproperty fencing-enabled=false\n")
        self.write("cib.xml", self.content().replace("<cib ", '<cib have-quorum="1" ').replace("<status/>", (
            '<status><node_state id="1" uname="alpha" in_ccm="true" crmd="online" join="member" expected="member">'
            '<lrm id="1"><lrm_resources><lrm_resource id="web" class="ocf" provider="heartbeat" type="Dummy">'
            '<lrm_rsc_op id="web_last_0" operation="start" call-id="2" rc-code="0" op-status="0" interval="0"/>'
            '</lrm_resource></lrm_resources></lrm></node_state></status>')))

    def test_a_stop_in_maintenance_warns_that_it_waits(self):
        self.run_web_on_alpha()
        self.assertNotIn("maintenance", self.run_tool("resource", "stop", "web").stderr)
        self.good("configure", "property", "maintenance-mode=true")
        self.assertNotIn("maintenance", self.run_tool("resource", "start", "web").stderr)
        self.assertIn("will stop only when", self.run_tool("resource", "stop", "web").stderr)

    def test_a_slow_xpath_is_reported_and_not_evaluated_further(self):
        self.run_web_on_alpha()
        slow = "xpath:" + "//*[" * 7 + "@missing" + "]" * 7
        self.assertIn("is slow", self.run_tool("configure", "role", "slow", "read", slow).stderr)
        self.assertNotIn("is slow", self.run_tool("configure", "role", "fast", "read", "xpath://*[not(@id)]").stderr)

    def test_wrong_guesses_about_data_name_the_right_command(self):
        self.assertIn("repeat --data", self.run_tool("protect", "shop", "--data", "/srv/a", "/srv/b").stderr)
        self.assertIn('"muster status"', self.run_tool("mirror", "status").stderr)

    def test_a_preview_without_a_plan_does_not_promise_that_nothing_happens(self):
        self.run_web_on_alpha()
        meta = {"clone-max": 1000, "clone-node-max": 1000, "globally-unique": "true", "notify": "true"}
        pairs = "".join(f'<nvpair id="{name}" name="{name}" value="{value}"/>' for name, value in meta.items())
        members = "".join(WEB.replace("web", f"p{number}") for number in range(8))
        self.write("cib.xml", self.content().replace("</resources>", (
            f'<clone id="c"><meta_attributes id="m">{pairs}</meta_attributes><group id="g">{members}</group></clone>'
            '</resources>')))
        shown = self.good("resource", "stop", "web", "--dry-run")
        self.assertIn("could not plan", shown)
        self.assertNotIn("would do nothing", shown)

    def test_a_deleted_resource_is_not_reported_as_active_twice(self):
        self.good("configure", "load", "update", "-", text=f"primitive db {DUMMY}\nproperty fencing-enabled=false\n")
        members = "".join(MEMBER % (at, name, at, "monitor", 0, 0) for at, name in ((1, "alpha"), (2, "beta")))
        self.write("cib.xml", self.content().replace("<cib ", '<cib have-quorum="1" ')
                   .replace("<status/>", f"<status>{members}</status>"))
        self.assertIn("web was deleted", self.run_tool("audit").stdout)

    def test_notes_about_a_change_are_printed_only_if_it_is_made(self):
        self.good("configure", "load", "update", "-", text=f"primitive db {DUMMY}\nlocation home db 5: alpha\n")
        done = self.run_tool("configure", "delete", "db", "--if-revision", "0.1")
        self.assertEqual(done.returncode, 5, done.stderr)
        self.assertNotIn("is removed", done.stderr)
        self.assertIn('constraint "home" is removed', self.run_tool("configure", "delete", "db").stderr)

    @needs_agents
    def test_an_unknown_parameter_is_reported_as_stored(self):
        self.good("configure", "primitive", "db", DUMMY)
        words = "resource", "param", "db", "set"
        self.assertNotIn("is stored", self.run_tool(*words, "fake", "1").stderr)
        self.assertNotIn("is stored", self.run_tool(*words, "fkae", "1", "--dry-run").stderr)
        self.assertIn('the change of "db" is stored despite the warning', self.run_tool(*words, "fkae", "1").stderr)

    def test_fence_confirm_names_clearstate(self):
        self.refused("fence", "confirm", "alpha", code=2, holds="muster node clearstate")

    def test_a_preview_warns_of_standby_on_the_last_node(self):
        self.run_web_on_alpha()
        self.assertIn("no node would be left", self.run_tool("node", "standby", "alpha", "--dry-run").stderr)
        self.assertNotIn("no node would be left", self.run_tool("resource", "stop", "web", "--dry-run").stderr)

    def test_a_preview_shows_the_start_after_a_corrected_parameter(self):
        self.good("configure", "load", "update", "-", text=(
            f"primitive vip {DUMMY} params fake=wrong\nproperty fencing-enabled=false\n"))
        failed = ('<lrm_rsc_op id="vip_last_failure_0" operation="start" call-id="2" rc-code="6" op-status="0" '
                  f'interval="0" op-digest="{"0" * 32}"/>'
                  '<lrm_rsc_op id="vip_last_0" operation="stop" call-id="3" rc-code="0" op-status="0" interval="0"/>')
        self.write("cib.xml", self.content().replace("<cib ", '<cib have-quorum="1" ').replace("<status/>", (
            '<status><node_state id="1" uname="alpha" in_ccm="true" crmd="online" join="member" expected="member">'
            '<transient_attributes id="1"><instance_attributes id="s"><nvpair id="f" name="fail-count-vip#start_0" '
            'value="INFINITY"/></instance_attributes></transient_attributes><lrm id="1"><lrm_resources>'
            f'<lrm_resource id="vip" class="ocf" provider="heartbeat" type="Dummy">{failed}</lrm_resource>'
            '</lrm_resources></lrm></node_state></status>')))
        change = ("--dry-run", "resource", "param", "vip", "set", "fake", "right")
        shown = self.good(*change)
        self.assertRegex(shown, "(?s)with the failures cleared.*start +vip on alpha")
        self.assertNotIn("stays stopped", shown)
        answer = json.loads(self.good(*change, "--format", "json"))
        self.assertEqual([(one["service"], one["kind"]) for one in answer["services"]], [("vip", "begins")])
        self.assertEqual(answer["next_plan"]["stopped"], [])

    def test_a_preview_tells_how_long_a_healthy_service_runs_on(self):
        """A node is being fenced when a change would move what runs on another
        one: it is stopped behind the fencing, and down for its move only."""
        self.good("configure", "load", "update", "-", text=(
            "primitive power stonith:fence_lab params "
            "pcmk_host_list=gamma op start timeout=7s\n"
            "primitive web ocf:heartbeat:Dummy "
            "op start timeout=2s op stop timeout=3s\n"
            "location l web 100: alpha\n"))
        content = self.content().replace("<cib ", '<cib have-quorum="1" ')
        with open(self.path, "w", encoding="utf-8") as file:
            file.write(content.replace("<status/>", (
                "<status>" + MEMBER % (1, "alpha", 1, "start", 0, 0)
                + MEMBER % (2, "beta", 2, "monitor", 7, 7)
                + '<node_state id="3" uname="gamma" in_ccm="false" '
                  'crmd="offline" join="down" expected="member"/>'
                  '<flights><flight op_id="9" task="reboot" node="gamma"/>'
                  '</flights></status>')))
        move = ("configure", "location", "l2", "web", "200:", "beta")
        # A voluntary move also waits for all probes; a forced one does not.
        probes = r"probe power on alpha, probe power on beta \([^)]*\), "
        for words, gate in ((move, probes), (("node", "standby", "alpha"), "")):
            shown = " ".join(self.good("--dry-run", *words).split())
            self.assertRegex(shown, r"gamma \(in progress\).* stop web on alpha .* "
                             rf"after {gate}fence gamma \(in progress\) "
                             r"\(keeps running until then\).* start web on beta", words)
            self.assertIn("web: down for at most 5 s", shown, words)

    def test_without_a_daemon_it_says_so_and_exits_three(self):
        done = self.run_tool("status", CIB_file=None,
                             MUSTER_SOCKET=f"{self.folder}/none")
        self.assertEqual(done.returncode, 3)
        self.assertEqual(len(done.stderr.splitlines()), 1)
        self.assertIn("musterd", done.stderr)


class TextsOfOthers(OnFile):
    """What users and agents wrote must not steer the terminal of who looks,
    and must come back from what is shown."""

    evil = "a\x9b31mred\x7f\u202efdp"
    start = EMPTY.replace("<resources/>", (
        '<resources><primitive id="web" class="ocf" provider="heartbeat"'
        f' type="Dummy" description="{evil}"/></resources>'))

    def test_the_language_and_xml_tell_it_with_numbers(self):
        """Loading what was shown changes nothing."""
        for form in ([], ["xml"]):
            with self.subTest(form=form):
                shown = self.good("configure", "show", *form)
                self.assertIn("a&#155;31mred&#127;&#8238;fdp", shown)
                self.assertTrue(shown.isascii())
                saved = self.write("saved", shown)
                self.good("configure", "load", "replace", saved)
                self.assertIn(self.evil, self.content())

    def test_json_is_as_right_with_its_own_escapes(self):
        """A program gets what was written."""
        text = self.good("--format", "json", "configure", "show", "xml")
        self.assertTrue(text.isascii())
        self.assertIn(self.evil, json.loads(text)["xml"])

    def test_a_form_that_a_command_lacks_is_refused(self):
        """A program that asked for XML does not get text."""
        done = self.refused("--format", "xml", "verify")
        self.assertIn('invalid value "xml" for --format', done.stderr)
        self.assertEqual(self.good("--format", "xml", "configure", "show"),
                         self.good("configure", "show", "xml"))

    def test_a_refusal_does_not_repeat_it(self):
        """Words come from scripts, and scripts from others."""
        done = self.refused("why", "w\x1b[31mx")
        self.assertIn("w\\u001b[31mx", done.stderr)


class Judgement(OnFile):
    """Programs read what 'verify' finds, and that it finds nothing."""

    @needs_agents
    def test_verify_reads_either_language(self):
        path = f"{self.folder}/site.crm"
        for text, code, said in (
                ("primitive web ocf:heartbeat:Dummy op monitor interval=10s\n"
                 "property stonith-enabled=true\n", 4, "no fence device"),
                ("primitve web ocf:heartbeat:Dummy\n", 1, 'did you mean "primitive"')):
            with open(path, "w", encoding="utf-8") as file:
                file.write(text)
            done = self.run_tool("verify", path)
            self.assertEqual(done.returncode, code, done.stderr)
            self.assertIn(said, done.stderr)

    @needs_agents
    def test_verify_answers_in_json(self):
        self.good("-F", "configure", "property", "stonith-enabled=false")
        self.good("-F", "configure", "primitive", "db", DUMMY)
        done = self.run_tool("--format", "json", "verify")
        self.assertEqual((done.returncode, done.stderr), (4, ""))
        findings = json.loads(done.stdout)["findings"]
        self.assertIn(("warning", "db"), [
            (one["severity"], one["object"]) for one in findings])
        self.good("-F", "configure", "erase")
        self.assertEqual(json.loads(self.good("--format", "json", "verify")),
                         {"findings": []})


class Secrets(OnFile):
    """What would change is shown to colleagues, and pasted into tickets."""

    def test_a_preview_tells_only_that_a_secret_changes(self):
        """The configuration itself holds it, for who may read that."""
        self.good("-F", "configure", "primitive", "db", DUMMY, "params",
                  "password=hunter2", "port=1")
        shown = self.good("-F", "resource", "param", "db", "set", "password",
                          "tops3cret", "--dry-run")
        self.assertIn("password=[removed]", shown)
        self.assertRegex(shown, r"(?m)^\+ .*password=.*# a hidden value differs$")
        self.assertNotIn("hidden value", self.good("-F", "resource", "param", "db", "set", "port", "2", "--dry-run"))
        self.assertNotIn("hunter2", shown)
        self.assertNotIn("tops3cret", shown)
        self.assertIn("password=hunter2", self.good("configure", "show"))

    def test_no_character_ends_a_secret_in_a_preview(self):
        self.good("-F", "configure", "primitive", "db", "ocf:heartbeat:Dummy")
        for character in "\"'\\,;& ":
            shown = self.good("-F", "resource", "param", "db", "set", "password",
                              f"{character}MARK{character}MARK", "--dry-run")
            self.assertIn("[removed]", shown)
            self.assertNotIn("MARK", shown)


class Graph(OnFile):
    """The picture is made by another program, which obeys its language."""

    start = EMPTY.replace("<resources/>", (
        '<resources><primitive id="web" class="ocf" provider="heartbeat"'
        ' type="Du&quot;];x\\N"/></resources>'))

    def test_texts_do_not_end_their_quotes(self):
        """Neither with a quote nor with a backslash."""
        self.assertIn('"web" [label="web\\nDu\\"];x\\\\N"];',
                      self.good("configure", "graph"))


class Metrics(OnFile):
    """Dashboards ask for names that somebody else has given."""

    home = ('<rsc_location id="home" rsc="web" node="a"'
            ' score="-INFINITY"/>')
    # More instances than nodes: some run nowhere.
    everywhere = ('<clone id="all"><meta_attributes id="m"><nvpair id="max"'
                  ' name="clone-max" value="3"/></meta_attributes>'
                  + WEB.replace("web", "one") + '</clone>')
    attribute = ('<transient_attributes id="1"><instance_attributes id="t"><nvpair'
                 ' id="p" name="pingd" value="100"/></instance_attributes>'
                 '</transient_attributes>')
    start = ('<cib cib-last-written="2026-12-24T08:00:00Z" have-quorum="1">'
             + CONFIGURATION % (WEB + everywhere, home)
             + "<status>" + (MEMBER % (1, "a", 1, "start", 0, 0)).replace(
                 "</node_state>", attribute + "</node_state>")
             + "</status></cib>")

    def test_no_attribute_shows_a_secret(self):
        pairs = {"api_token": "MARK1", "dsn": "host=db password=MARK2",
                 "url": "https://me:MARK3@db/?key=MARK4", "rack": "7"}
        other = self.write("secret.xml", self.start.replace('<nvpair id="p"', "".join(
            f'<nvpair id="{name}" name="{name}" value="{value}"/>'
            for name, value in pairs.items()) + '<nvpair id="p"'))
        os.replace(other, self.path)
        text = self.good("metrics")
        self.assertNotIn("MARK", text)
        self.assertIn('name="api_token",value="[removed]"', text)
        self.assertIn('name="rack",value="7"', text)

    def test_a_failure_is_reported_while_its_node_is_unclean(self):
        count = '<nvpair id="f" name="fail-count-web#stop_0" value="INFINITY"/><nvpair id="p"'
        stop_failed = self.start.replace('<nvpair id="p"', count).replace(
            'operation="start" call-id="5" rc-code="0"', 'operation="stop" call-id="5" rc-code="1"')
        for cib, failed, fail_count in (stop_failed, "1", "+Inf"), (self.start, "0", "0"):
            os.replace(self.write("unclean.xml", cib.replace('crmd="online"', 'crmd="offline"')),
                       self.path)
            text = self.good("metrics")
            self.assertIn('nodes{node="a",type="member",status="unclean"} 1\n', text)
            self.assertIn(f'fail_count{{node="a",resource="web"}} {fail_count}\n', text)
            self.assertRegex(text, f'node="a",resource="web",.*status="failed".* {failed}\n')

    def test_names_are_those_of_the_exporter(self):
        lines = self.good("metrics").splitlines()
        self.assertEqual(lines[-1], "# EOF")
        samples = dict(line.rsplit(" ", 1) for line in lines if line[0] != "#")
        prefix = "ha_cluster_pacemaker_"
        self.assertEqual(labels_of("\n".join(lines)), OF_CONFIGURATION)
        self.assertEqual(len(samples), len([line for line in lines if line[0] != "#"]),
                         "no sample stands there twice")
        self.assertEqual(samples[
            prefix + 'location_constraints{constraint="home",node="a",'
            'resource="web",role=""}'], "-Inf")
        self.assertEqual(samples[
            prefix + 'nodes{node="a",type="member",status="online"}'], "1")
        self.assertEqual(samples[
            prefix + 'nodes{node="a",type="member",status="unclean"}'], "0")


class OtherFiles(OnFile):
    """A file that is named counts more than the one of the environment."""

    def test_audit_reads_the_file_that_is_named(self):
        """As simulate does."""
        other = self.write("other.xml", self.start)
        broken = self.write("broken.xml", "<cib>")
        self.good("audit", other)
        self.refused("audit", broken, holds="broken.xml")
        self.refused("audit", other, "more", code=2)


class NodeLimits(OnFile):
    """A cluster has at most 128 members and 1,024 nodes."""

    def load(self, configured: int, seen: int, node_type: str = "member") -> None:
        """Writes a CIB with nodes n1, n2, ...; "web" prefers the last configured one."""
        nodes = "".join(f'<node id="{i}" uname="n{i}" type="{node_type}"/>'
                        for i in range(1, configured + 1))
        states = "".join(MEMBER % (i, f"n{i}", i, "monitor", 7, 7) for i in range(1, seen + 1))
        configuration = CONFIGURATION % (
            WEB, f'<rsc_location id="home" rsc="web" node="n{configured}" score="9"/>')
        configuration = configuration.replace("<nodes/>", f"<nodes>{nodes}</nodes>").replace(
            "<crm_config/>", '<crm_config><cluster_property_set id="o"><nvpair id="o1" '
            'name="stonith-enabled" value="false"/></cluster_property_set></crm_config>')
        self.write("cib.xml", '<cib admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" '
                   f'dc-uuid="1">{configuration}<status>{states}</status></cib>')

    def test_the_largest_cluster_is_planned(self) -> None:
        self.load(1024, 1024)
        self.assertIn("start web on n1024", self.good("simulate"))

    def test_all_nodes_are_more_than_the_members(self) -> None:
        self.load(130, 0, "remote")
        self.good("node", "standby", "--all")
        self.assertEqual(self.content().count('name="standby"'), 130)

    def test_more_nodes_are_refused(self) -> None:
        for configured, seen in ((1025, 0), (2, 1025)):
            self.load(configured, seen)
            self.refused("simulate", holds=("too many nodes", "at most 1024"))

    def test_a_change_cannot_exceed_a_limit(self) -> None:
        self.load(128, 0)
        self.refused("configure", "node", "extra", holds=("129", "128", "members"))
        self.good("configure", "node", "extra:remote")
        self.load(1024, 0, "remote")
        self.refused("configure", "node", "extra:remote", holds="1024")


if __name__ == "__main__":
    run_tests()
