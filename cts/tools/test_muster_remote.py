#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Node commands and validation for remote nodes, guest nodes and bundles, on a file."""

import json
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from on_file import DUMMY, OnFile, run_tests  # noqa: E402

REMOTE = "ocf:pacemaker:remote"
ALPHA = ('<node_state id="alpha" uname="alpha" in_ccm="true" crmd="online" join="member" '
         'expected="member"/>')
CONNECTED = ('<lrm><lrm_resources><lrm_resource id="w1" class="ocf" provider="pacemaker" '
             'type="remote"><lrm_rsc_op id="w1_last_0" operation="start" interval="0" call-id="1" '
             'rc-code="0" op-status="0"/></lrm_resource></lrm_resources></lrm>')
MONITOR = "op monitor interval=10s"


class Remote(OnFile):
    def load(self, text):
        self.good("configure", "load", "update", "-", text=text)

    def test_the_agent_is_built_in(self):
        self.assertIn("reconnect_interval", self.good("ra", "info", REMOTE, OCF_ROOT="/nowhere"))
        self.assertIn("remote", self.good("ra", "list", "ocf", "pacemaker", OCF_ROOT="/nowhere"))

    def test_a_node_gets_its_entry_with_its_first_attribute(self):
        self.load(f"primitive w1 {REMOTE} params server=192.0.2.1\n"
                  f"primitive vm {DUMMY} meta remote-node=guest {MONITOR}\n")
        self.good("node", "online", "w1")
        self.assertNotIn('uname="w1"', self.content())
        self.good("node", "standby", "--all")
        for name in ("w1", "guest"):
            self.assertIn(f'<node id="{name}" uname="{name}" type="remote">', self.content())
            self.assertIn("value=on", self.good("node", "attribute", name, "show", "standby"))
        self.refused("node", "attribute", "w1", "show", "server", holds="not found")
        self.refused("resource", "param", "w1", "show", "standby")
        self.refused("node", "standby", "vm", holds='"vm"')
        self.refused("node", "delete", "w1", holds='resource "w1" defines it')
        self.refused("node", "delete", "guest", holds="remote-node")

    def test_why_does_not_call_a_new_node_unclean(self):
        self.load(f"node alpha\nprimitive power stonith:fence_lab\nprimitive w1 {REMOTE}\n"
                  f"primitive web {DUMMY}\nlocation there web 100: w1\n")
        self.write("cib.xml", self.content().replace("<status/>", f"<status>{ALPHA}</status>"))
        text = self.run_tool("why", "web").stdout
        self.assertRegex(text, r"\n  w1 +100 +location there")

    def test_fencing_without_quorum_is_refused_with_remote_nodes(self):
        self.load(f"primitive w1 {REMOTE}\n")
        self.good("configure", "property", "fence-remote-without-quorum=false")
        self.refused("configure", "property", "fence-remote-without-quorum=true",
                     holds="remove the option")

    def test_what_would_not_be_obeyed_is_refused(self):
        self.load(f"node alpha\nprimitive web {DUMMY} {MONITOR}\n")
        for statement, message in {
                f"primitive w1 {REMOTE} params port=70000": "expected a TCP port",
                f"primitive w1 {REMOTE} params reconnect_interval=soon": "expected a duration",
                f"primitive w1 {REMOTE} {MONITOR} on-fail=ignore": "put the node in maintenance",
                f"primitive w1 {REMOTE} params servr=a": 'did you mean "server"',
                f"primitive alpha {REMOTE}": "a cluster node has its name",
                f"primitive vm {DUMMY} meta remote-node=alpha": "a cluster node has this name",
                f"primitive vm {DUMMY} meta remote-node=web": "another guest node has this name",
                f"primitive vm {DUMMY} meta remote-node=g remote-port=x": "expected a TCP port",
                "group vms web meta remote-node=g": "set it on the primitive",
                "bundle box rkt image=a": "use podman or docker",
                "bundle box podman image=a primitive web": "ip-range-start or control-port",
        }.items():
            with self.subTest(statement):
                self.refused("configure", *statement.split(), holds=message)

    def test_a_bundle_that_cannot_work_is_refused(self):
        mount = "storage storage-mapping"
        self.load(f"primitive power stonith:fence_lab {MONITOR}\n")
        for settings, message in {
                "network ip-range-start=10.77.0.300": "expected an IPv4 address",
                "network ip-range-start=fd00::1": "expected an IPv4 address",
                "network ip-range-start=10.0.0.1 host-netmask=33": "expected a prefix length",
                "network port-mapping port=80:8080": "set internal-port",
                "network port-mapping range=90-80": "expected ports such as",
                f"{mount} source-dir=srv/web target-dir=/web": "for source-dir: expected",
                f"{mount} source-dir=/srv target-dir=web": "for target-dir: expected",
                "promoted-max=1": "promoted-max requires a primitive",
                "replicas-per-host=2 network port-mapping port=80": "share the mapped ports",
                "network control-port=3122 primitive power": "is a fence device",
        }.items():
            with self.subTest(settings):
                self.refused("configure", "bundle", "box", "podman", "image=a", *settings.split(),
                             holds=message)

    def test_a_bundle_keeps_its_ids_and_ports(self):
        self.load(f"primitive web {DUMMY} {MONITOR}\n"
                  "bundle box podman image=a network control-port=3122 port-mapping port=53/udp "
                  "storage storage-mapping source-dir=volume target-dir=/data primitive web\n"
                  "bundle other podman image=a network port-mapping port=3122\n")
        self.assertIn('port 3122 is also used by bundle "box"', self.run_tool("verify").stderr)
        for name in ("box-0", "box-podman-0", "box-clone"):
            self.refused("configure", "primitive", name, DUMMY, holds="choose another id")
        self.good("configure", "primitive", "box-1", DUMMY)

    def test_commands_on_a_part_of_a_bundle_name_the_alternative(self):
        self.load(f"node alpha\nprimitive web {DUMMY} {MONITOR}\n"
                  "bundle box podman image=a replicas=2 network control-port=3122 primitive web\n")
        for part in ("box:1", "box-1", "box-podman-1"):
            self.refused("resource", "stop", part, holds="muster node fence box-N")
        for verb in ("ban", "move"):
            self.refused("resource", verb, "web", "box-1", holds="muster node standby box-1")
        self.good("resource", "ban", "box", "alpha")

    def test_why_explains_one_replica(self):
        self.load(f"primitive web {DUMMY} {MONITOR}\n"
                  "bundle box podman image=a replicas=2 network control-port=3122 primitive web\n")
        for name in ("web:1", "box:1"):
            answers = json.loads(self.good("--format", "json", "why", name))
            self.assertEqual([one["instance"] for one in answers],
                             ["web:1", "box-podman-1", "box-1"])
        self.refused("why", "web:2", holds='bundle "box" has no replica 2')

    def test_mistakes_that_can_run_are_warnings(self):
        self.load(f"primitive power stonith:fence_lab params pcmk_host_list=w1 {MONITOR}\n"
                  f"primitive vm {DUMMY} meta remote-node=guest {MONITOR}\n"
                  f"primitive web {DUMMY} meta remote-addr=a {MONITOR}\n"
                  "location there web 10: guest\n" +
                  "".join(f"primitive w{i} {REMOTE} params server=h{min(i, 3)}\n"
                          for i in range(1, 5)))
        said = self.run_tool("verify").stderr
        self.assertIn("no fence device can fence the remote nodes w[2-4]", said)
        self.assertIn('"w3" and "w4" both have the address h3 port 3121', said)
        self.assertIn("remote-addr has no effect without remote-node", said)
        self.assertNotIn("not configured", said)

    def test_a_group_as_container_is_a_warning(self):
        self.load(f"primitive vm {DUMMY} {MONITOR}\ngroup g vm\n"
                  f"primitive guest {REMOTE} meta container=g\n")
        self.assertIn('warning: resource "guest": container "g" is not a primitive',
                      self.run_tool("verify").stderr)

    def test_renaming_a_connection_warns_about_its_key(self):
        self.load(f"primitive w1 {REMOTE}\nprimitive s {DUMMY} {MONITOR}\n")
        self.assertIn("join it again", self.run_tool("configure", "rename", "w1", "w2").stderr)
        self.assertNotIn("key", self.run_tool("configure", "rename", "s", "t").stderr)

    def test_an_agent_need_not_be_on_this_machine(self):
        self.load(f"primitive s ocf:workers:Only {MONITOR}\n")
        self.assertIn('error: resource "s"', self.run_tool("verify").stderr)
        self.load(f"primitive w1 {REMOTE}\n")
        self.assertIn('warning: resource "s"', self.run_tool("verify").stderr)

    def test_reports_on_many_nodes_are_summarized(self):
        self.load("node alpha\nproperty fencing-enabled=false\n" +
                  "".join(f"primitive w{i} {REMOTE}\n" for i in range(1, 31)))
        for words in (["simulate", "node-up", "alpha"], ["why", "w1"]):
            self.assertIn("more like this: w[", self.good(*words))
            self.assertNotIn("more like this", self.good(*words, "-v"))

    def test_a_simulation_does_not_move_instances_that_are_only_renumbered(self):
        self.load(f"node alpha\nproperty fencing-enabled=false\nprimitive d {DUMMY}\nclone c d\n" +
                  "".join(f"primitive w{i} {REMOTE}\n" for i in range(1, 4)))
        step = json.loads(self.good("--format", "json", "simulate", "node-up", "alpha",
                                    "standby", "w1"))["steps"][-1]
        self.assertEqual([(one["from"], one["to"]) for one in step["changes"]], [("w1", "stopped")])
        self.assertEqual([one["rsc"] for one in step["not_running"]], [step["changes"][0]["rsc"]])

    def test_a_simulation_tells_where_a_connection_was(self):
        self.load(f"node alpha\nnode beta\nprimitive power stonith:fence_lab\n"
                  f"primitive w1 {REMOTE}\nlocation there w1 100: beta\n")
        beta = ALPHA.replace("alpha", "beta").replace("/>", f">{CONNECTED}</node_state>")
        self.write("cib.xml", self.content().replace(
            "<status/>", f'<status>{ALPHA}{beta}<node_state id="w1" uname="w1" '
            'remote_node="true" muster-remote-state="online"/></status>'))
        text = self.good("simulate", "quorum=true", "node-down", "beta")
        self.assertIn("w1: beta -> alpha", text)

    def test_check_counts_probes(self):
        self.load("".join(f"primitive w{i} {REMOTE}\nprimitive s{i} {DUMMY} {MONITOR}\n"
                          for i in range(1, 73)) +
                  "location only s72 resource-discovery=exclusive 0: w1\n")
        self.assertIn("takes 5112 agent calls after a cluster start: s[1-71]",
                      self.run_tool("check").stdout)


if __name__ == "__main__":
    run_tests()
