#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What the level configure does beside statements: programs that change text,
agents that are asked, pictures, templates, and words that are refused. On a
file, without a cluster."""

import os
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from on_file import EMPTY, PROGRAM, OnFile, needs_agents, run_tests  # noqa: E402

AGENT = "/usr/lib/ocf/resource.d/heartbeat/IPaddr2"


class Objects(OnFile):
    start = EMPTY.replace("pacemaker-3.9", "pacemaker-3.7")

    def setUp(self):
        super().setUp()
        for name, address in (("one", "192.0.2.1"), ("two", "192.0.2.2")):
            self.good("configure", "primitive", name, "IPaddr2", "params",
                      f"ip={address}", "cidr_netmask=24", "op", "monitor",
                      "interval=10s", "timeout=5s")

    def show(self, *words):
        return self.good("configure", "show", *words)

    def test_the_members_of_a_deleted_container_stay_stopped(self):
        self.good("configure", "group", "both", "one", "two")
        self.good("configure", "clone", "copies", "both")
        self.good("resource", "stop", "copies")
        self.good("configure", "delete", "copies")
        self.good("configure", "delete", "both")
        for name in ("one", "two"):
            self.assertIn("target-role=Stopped", self.show(name))

    def test_options_are_described(self):
        self.assertIn("cluster fencing-action (reboot|off|poweroff, default reboot): ",
                      self.good("configure", "describe"))
        text = self.good("configure", "describe", "device")
        self.assertIn("device pcmk_off_timeout (duration, default 60s): ", text)
        self.assertNotIn("fencing-action", text)

    def test_fence_devices_are_listed_with_their_targets(self):
        self.assertEqual(self.good("fence", "devices"), "No fence device is configured.\n")
        self.good("configure", "node", "n7")
        for name, *more in (("any",), ("mapped", "params", "pcmk_host_map=n7:1"),
                            ("off", "params", "pcmk_host_list=n8", "meta", "target-role=Stopped")):
            self.good("--force", "configure", "primitive", name, "stonith:fence_dummy", *more)
        self.assertEqual(self.good("fence", "devices").splitlines(), [
            "any (fence_dummy): the nodes that the device reports", "mapped (fence_dummy): n7",
            "off (fence_dummy, disabled): no node"])

    def test_a_delay_for_an_unknown_node_is_reported(self):
        self.good("configure", "node", "n7")
        self.good("--force", "configure", "primitive", "power", "stonith:fence_dummy")
        for value, is_reported in (("N7:10s", False), ("10s", False), ("n7:0;m7:10s", True)):
            done = self.run_tool("resource", "param", "power", "set", "pcmk_delay_base", value)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual("has no such node" in done.stderr, is_reported, done.stderr)
        self.assertIn('"m7"', done.stderr)

    def test_a_delay_behind_another_device_is_reported(self):
        def warnings(*arguments):
            done = self.run_tool("--force", *arguments)
            self.assertEqual(done.returncode, 0, done.stderr)
            return [line for line in self.run_tool("configure", "verify").stderr.splitlines()
                    if "only the first device" in line]

        self.good("configure", "node", "n7")
        self.good("--force", "configure", "primitive", "bmc", "stonith:fence_dummy")
        [line] = warnings("configure", "primitive", "pdu", "stonith:fence_dummy",
                          "params", "pcmk_host_list=n7", "pcmk_delay_base=9s")
        self.assertRegex(line, '"pdu".*"n7".*"bmc"')
        self.assertEqual(warnings("resource", "param", "bmc", "set", "pcmk_host_list", "alpha"), [])
        self.assertEqual(len(warnings("resource", "param", "bmc", "set", "pcmk_host_list", "n7")), 1)
        self.assertEqual(warnings("configure", "fencing_topology", "n7:", "pdu", "bmc"), [])
        self.assertEqual(warnings("resource", "param", "bmc", "set", "pcmk_delay_max", "9s"), [])
        [line] = warnings("resource", "param", "pdu", "delete", "pcmk_delay_base")
        self.assertRegex(line, '"bmc".*"n7".*"pdu"')

    def test_a_program_changes_objects(self):
        self.good("configure", "filter", "sed s/192.0.2.1/192.0.2.7/", "one")
        self.assertIn("192.0.2.7", self.show("one"))
        self.assertIn("192.0.2.2", self.show("two"))
        self.good("configure", "filter", "sed '/two/,$d'",
                  "type:primitive")
        self.assertNotIn("two", self.show())
        self.refused("configure", "filter", "false", holds="nothing was changed")

    def test_an_editor_comes_back_and_a_bad_text_changes_nothing(self):
        script = self.write("editor", "#!/bin/sh\nsed -i s/24/25/ \"$1\"\n")
        os.chmod(script, 0o755)
        self.good("configure", "edit", "one", EDITOR=script, VISUAL="")
        self.assertIn("cidr_netmask=25", self.show("one"))
        self.refused("configure", "edit", "one", VISUAL="",
                     EDITOR="sed -i s/params/parms/", holds="line 2")

    def test_changed_stands_for_what_is_not_committed(self):
        shown = self.good(text="configure\nset two.ip 192.0.2.9\n"
                          "show changed\nrefresh\nshow two\n")
        self.assertNotIn("primitive one", shown)
        self.assertIn("ip=192.0.2.9", shown)
        self.assertIn("ip=192.0.2.2", shown)
        self.refused("configure", "show", "changed", holds="no uncommitted changes")

    @unittest.skipUnless(os.path.exists(AGENT), "no agents are installed")
    def test_advised_timeouts_are_written(self):
        self.good("configure", "default-timeouts", "one")
        shown = self.show("one")
        self.assertIn("op monitor interval=10s timeout=20s", shown)
        self.assertIn("op start interval=0 timeout=20s", shown)
        self.refused("configure", "default-timeouts", "nosuch",
                     holds="nosuch")

    @unittest.skipUnless(os.path.exists(AGENT), "no agents are installed")
    def test_an_agent_judges_its_parameters(self):
        state = f"state={self.folder}/state-d"  # Only root can write to the default.
        self.good("configure", "primitive", "d", "ocf:heartbeat:Dummy", "params", state)
        self.good("configure", "validate-all", "d")
        self.good("ra", "validate", "ocf:heartbeat:Dummy", state)
        self.refused("ra", "validate", "IPaddr2", "ip=nonsense",
                     holds="rejected the parameters")

    @unittest.skipUnless(os.path.exists("/usr/sbin/fence_apc"), "no fence agents are installed")
    def test_info_requires_only_what_the_user_must_set(self):
        shown = self.good("ra", "info", "stonith:fence_apc")
        self.assertIn("\n  username* (", shown)
        self.assertIn("\n  action (", shown)
        self.assertNotIn("\n  login ", shown)
        self.assertNotIn("\n  login*", shown)

    @unittest.skipUnless(os.path.exists("/usr/sbin/fence_apc"), "no fence agents are installed")
    def test_an_action_that_a_fence_agent_lacks_is_told(self):
        for action, is_told in (("offf", True), ("off", False)):
            done = self.run_tool(
                "configure", "primitive", f"to-{action}", "stonith:fence_apc",
                "params", "ip=192.0.2.9", "username=a",
                f"pcmk_reboot_action={action}", "op", "monitor", "interval=60s")
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual("does not support this action" in done.stderr, is_told)

    @unittest.skipUnless(os.path.exists("/usr/sbin/fence_apc"), "no fence agents are installed")
    def test_a_parameter_may_have_its_old_name(self):
        """Agents call both required."""
        self.good("configure", "primitive", "new", "stonith:fence_apc", "params",
                  "ip=192.0.2.20", "username=apc")
        self.good("configure", "primitive", "old", "stonith:fence_apc", "params",
                  "ipaddr=192.0.2.20", "login=apc")
        self.refused("configure", "primitive", "none", "stonith:fence_apc", "params",
                     "login=apc", holds="parameter \"ip\" is missing")

    @unittest.skipUnless(os.path.exists(AGENT), "no agents are installed")
    def test_what_an_agent_does_not_take_is_refused_when_it_is_typed(self):
        self.refused("configure", "primitive", "three", "IPaddr2",
                     holds="parameter \"ip\" is missing")
        self.refused("configure", "primitive", "three", "IPaddr2", "params",
                     "ip=192.0.2.3", "cidr_netmsk=24",
                     holds='did you mean "cidr_netmask"')
        self.good("configure", "primitive", "three", "IPaddr2", "--force")
        # The cluster itself tells a fence agent which plug is meant.
        if os.path.exists("/usr/sbin/fence_dummy"):
            self.good("configure", "primitive", "power", "stonith:fence_dummy",
                      "op", "monitor", "interval=60s")
        else:
            print("\nskipped: no fence agents are installed")
        # What is not on this node may be on others.
        done = self.run_tool("configure", "primitive", "four",
                             "ocf:nobody:Nothing")
        self.assertEqual(done.returncode, 0)
        self.assertIn("agent ocf:nobody:Nothing is not installed on this node", done.stderr)

    def write_agent(self, name, version, then=""):
        """Versions have the same size and modification time. Each run is recorded."""
        os.makedirs(os.path.dirname(f"{self.folder}/{name}"), exist_ok=True)
        path = self.write(name, f"""#!/bin/sh
echo {version} >>{self.folder}/runs
echo '<resource-agent name="A"><parameters><parameter name="version{version}"/></parameters>
</resource-agent>'
{then}
""")
        os.chmod(path, 0o755)
        os.utime(path, (1, 1))
        return path

    def test_cached_metadata_is_valid_only_for_the_file_that_it_came_from(self):
        def check(version, root="a/b", boot="first"):
            done = self.run_tool("ra", "info", "ocf:p:A", OCF_ROOT=f"{self.folder}/{root}",
                                 MUSTER_BOOT_ID=boot)
            self.assertIn(f"version{version}", done.stdout, done.stderr)
            with open(f"{self.folder}/runs", encoding="ascii") as runs:
                return len(runs.readlines())

        agent = "resource.d/p/A"
        for version, root in enumerate(("older", "a%b", "a/b"), 1):
            self.write_agent(f"{root}/{agent}", version)
        self.assertEqual([check(3), check(3)], [1, 1], "the second command uses the cache")
        check(2, root="a%b")  # Both paths have the same file in the cache.
        self.assertEqual([check(3), check(3, boot="second")], [3, 4], "another node's entry")
        check(3)
        os.rename(f"{self.folder}/a/b", f"{self.folder}/newer")
        os.rename(f"{self.folder}/older", f"{self.folder}/a/b")
        check(1)
        self.write_agent(f"a/b/{agent}", 4)
        check(4)
        self.write_agent(f"a/b/{agent}", 5, then=f'mv {self.write_agent("next", 6)} "$0"')
        check(5)
        check(6)
        for entry in os.scandir(f"{self.folder}/.cache/muster/metadata"):
            os.truncate(entry, 70)
        check(6)

    @unittest.skipUnless(os.path.exists("/usr/sbin/fence_scsi"),
                         "no fence_scsi is installed")
    def test_a_device_that_cuts_off_has_to_let_in_again(self):
        words = ("configure", "primitive", "disk", "stonith:fence_scsi",
                 "params", "devices=/dev/none", "op", "monitor", "interval=60s")
        done = self.run_tool(*words)
        self.assertIn("provides=unfencing", done.stderr)
        self.good("configure", "delete", "disk")
        for value, is_warned in (("unfencing", False), ("fencing", True)):
            done = self.run_tool(*words, "meta", f"provides={value}")
            self.assertEqual('add "meta provides=unfencing"' in done.stderr,
                             is_warned, done.stderr)
            self.good("configure", "delete", "disk")
        # What templates and defaults say counts as well.
        self.good("configure", "rsc_template", "switch", *words[3:],
                  "meta", "provides=unfencing")
        done = self.run_tool("configure", "primitive", "disk", "@switch")
        self.assertNotIn("provides=unfencing", done.stderr)

    @needs_agents
    def test_what_may_not_do_what_was_meant_is_a_warning_at_once(self):
        for words, part in (
                (("primitive", "d", "ocf:heartbeat:Dummy"), "no monitor"),
                (("location", "l", "one", "10:", "gamma"), "gamma"),
                (("property", "stonith-enable=false"),
                 'did you mean "stonith-enabled"'),
                (("rsc_defaults", "resource-stickyness=1"),
                 'did you mean "resource-stickiness"')):
            done = self.run_tool("configure", *words)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn("warning", done.stderr)
            self.assertIn(part, done.stderr)
        self.assertEqual(self.run_tool("verify").returncode, 4)

    def test_what_primitives_share_goes_to_a_template(self):
        self.good("assist", "template", "one", "two")
        shown = self.show()
        self.assertIn("rsc_template template-1 IPaddr2", shown)
        self.assertEqual(shown.count("cidr_netmask=24"), 1)
        self.assertIn("primitive two @template-1", shown)
        self.good("configure", "primitive", "d", "ocf:heartbeat:Dummy")
        self.refused("assist", "template", "one", "d", holds="same agent")

    def test_a_weak_bond_is_a_set_and_a_dummy(self):
        self.good("assist", "weak-bond", "one", "two")
        self.assertIn("colocation place-constraint-1 100: ( one two ) "
                      "place-dummy-1", self.show())

    def test_operations_are_traced_and_no_longer(self):
        before = self.show("one")
        self.good("resource", "trace", "one", "monitor", "10s", "/tmp/traces")
        self.assertIn("op_params trace_ra=1 trace_dir=\"/tmp/traces\"",
                      self.show("one"))
        self.good("resource", "untrace", "one")
        self.assertEqual(self.show("one"), before)
        self.refused("resource", "trace", "one", "monitor", "11s",
                     holds="interval 11s")

    def test_properties_are_what_is_set_or_usual(self):
        self.assertEqual(self.good("configure", "get_property",
                                   "stonith-enabled"), "true\n")
        self.refused("configure", "get_property", "-t", "stonith-enabled",
                     holds="is not set")
        self.good("configure", "property", "stonith-enabled=false")
        self.assertEqual(self.good("configure", "get_property", "-t"),
                         "stonith-enabled=false\n")
        self.refused("configure", "get_property", "nosuch",
                     holds='property "nosuch" not found')

    def test_a_file_is_written_for_the_newest_schema(self):
        self.assertEqual(self.good("configure", "schema"),
                         "pacemaker-3.7\n")
        self.good("configure", "upgrade")
        self.assertEqual(self.good("configure", "schema"),
                         "pacemaker-3.9\n")

    def test_a_picture_names_resources_and_constraints(self):
        self.good("configure", "group", "g", "one", "two")
        self.good("configure", "location", "l", "g", "100:", "alpha")
        drawn = self.good("configure", "graph")
        self.assertIn('subgraph "cluster_g"', drawn)
        self.assertIn('"one" -> "two"', drawn)
        self.assertIn('"g" -> "node alpha"', drawn)
        self.good("configure", "graph", "dot", f"{self.folder}/picture")
        with open(f"{self.folder}/picture", encoding="utf-8") as file:
            self.assertEqual(file.read(), drawn)

    def test_words_that_are_not_taken_say_what_to_do(self):
        self.refused("cluster", "diff", "/etc/hosts", code=2, holds="ssh")
        self.refused("corosync", "status", code=2, holds="muster-corosync(8)")
        self.refused("script", "list", code=2, holds="-f FILE")
        self.refused("cluster", "start", "beta", holds="ssh beta")
        self.refused("node", "fence", "beta", holds="CIB_file")

    def test_old_spellings_are_taken(self):
        self.good("configure", "collocation", "c", "inf:", "one", "two")
        self.assertIn("colocation c inf: one two", self.show())
        self.good("configure", "rm", "c")
        self.assertNotIn("colocation", self.show())


class Values(OnFile):
    """Durations and references are checked when they are entered."""

    def setUp(self):
        super().setUp()
        self.good("--force", "configure", "primitive", "power", "stonith:fence_none")

    def test_durations_are_stored_as_pacemaker_reads_them(self):
        for line, stored in (
                ("configure op_defaults timeout=PT2M", 'value="2min"'),
                ("configure primitive a ocf:heartbeat:Dummy op monitor interval=PT10S "
                 "timeout=PT1M start-delay=PT0S", 'timeout="1min" start-delay="0s"'),
                ("configure set a.monitor.PT10S.timeout PT90S", 'timeout="90s"'),
                ("resource meta a set failure-timeout P1D", 'value="24h"'),
                ("configure property stonith-timeout=PT3M", 'value="3min"'),
                ("configure alert al /bin/true meta timeout=PT7S", 'value="7s"'),
                ("resource param power set pcmk_delay_base alpha:1m30s;beta:5",
                 'value="alpha:90s;beta:5"'),
                ("resource param a set fake PT1M", 'value="PT1M"')):
            self.good(*line.split())
            self.assertIn(stored, self.content())

    def test_invalid_durations_are_refused(self):
        self.good(*"configure alert al /bin/true meta timeout=5".split())
        self.good(*"resource param power set pcmk_reboot_timeout 5".split())
        for line in ("configure alert b /bin/true meta timeout=2x",
                     "configure alert b /bin/true meta timeout=-5",
                     "configure alert b /bin/true to { x meta timeout=2x }",
                     "configure set al.timeout 2x",
                     "configure set power.pcmk_reboot_timeout 2x",
                     "resource param power set pcmk_reboot_timeout 2x",
                     "resource param power set pcmk_delay_base alpha:2x"):
            self.refused(*line.split(), code=1, holds="-5" if "-5" in line else "2x")

    def test_a_stored_invalid_duration_does_not_block_other_changes(self):
        self.good(*"configure alert al /bin/true meta timeout=5".split())
        self.write("cib.xml", self.content().replace('value="5"', 'value="2x"'))
        self.good(*"configure primitive a ocf:heartbeat:Dummy".split())
        self.assertIn('value="2x"', self.content())

    def test_fencing_levels_with_missing_objects_are_reported(self):
        for line, name in ("powr", "powr"), ("gamma: power", "gamma"):
            self.assertIn(f'"{name}"', self.run_tool("configure", "fencing_topology", *line.split()).stderr)


class ClusterOnly(OnFile):
    def test_a_file_is_never_ignored(self):
        for line in ("--format json status", "status --watch", "cluster status", "resource status",
                     "resource locate a", "events", "revisions", "wait", "top", "report"):
            done = self.run_tool(*line.split())
            self.assertNotEqual(done.returncode, 0, line)
            self.assertIn(f'"{self.path}"', done.stderr, line)


class ParameterValues(OnFile):
    def setUp(self):
        super().setUp()
        agent = os.path.abspath(f"{os.path.dirname(PROGRAM)}/../../agents/postgresql")
        for provider in "muster", "other":
            folder = f"{self.environment['OCF_ROOT']}/resource.d/{provider}"
            os.mkdir(folder)
            os.symlink(agent, f"{folder}/postgresql")
            self.good("configure", "primitive", provider, f"ocf:{provider}:postgresql", "params",
                      f"pgdata=/{provider}", "bindir=/b", "replication_password=x", "mode=async")

    def test_every_route_refuses_an_invalid_value(self):
        for name, bad, good in (("mode", "snyc", "sync"), ("without_standby", "Block", "block"),
                                ("max_lag", "16", "1gb"), ("standby_timeout", "soon", "1min")):
            self.refused("resource", "param", "muster", "set", name, bad, holds=f'"{bad}" for')
            self.good("resource", "param", "muster", "set", name, good)
        text = self.good("configure", "show").replace("=sync", "=snyc")
        for command in ("configure load update -", "apply -", "configure set muster.mode snyc",
                        "configure primitive new ocf:muster:postgresql params mode=snyc",
                        "configure clone all muster params mode=snyc"):
            self.refused(*command.split(), text=text, holds="specify sync or async")

    def test_other_providers_and_stored_values_block_nothing(self):
        self.good("resource", "param", "other", "set", "mode", "snyc")
        self.good("resource", "param", "muster", "set", "mode", "snyc", "--force")
        self.good("resource", "param", "muster", "set", "max_lag", "1MB")
        done = self.run_tool("verify")
        self.assertEqual((done.stdout + done.stderr).count('"snyc"'), 1)


if __name__ == "__main__":
    run_tests()
