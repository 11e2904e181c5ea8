#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Self-fencing in check, why, simulate and previews, on the clusters of cts/audit."""

import json
import os
import sys

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
from on_file import OnFile, run_tests  # noqa: E402


class Lease(OnFile):
    def load(self, name, old="", new=""):
        with open(f"{HERE}/../audit/{name}.xml", encoding="utf-8") as file:
            self.write("cib.xml", file.read().replace(old, new))

    def json_of(self, *words):
        return json.loads(self.run_tool("--format", "json", *words).stdout)

    def preview(self, *settings):
        return self.json_of("--dry-run", "configure", "property", *settings).get("self_fencing")

    def findings(self):
        return [(one["risk"], one["nodes"] or one["what"], one["text"])
                for one in self.json_of("check")["findings"]
                if "lease" in one["text"] or "self-fencing" in one["text"]]

    def test_check_names_what_keeps_a_node_from_being_fenced(self):
        self.load("lease")
        self.assertEqual(self.findings(), [])
        self.load("lease-unarmed")
        self.assertEqual(self.findings(), [
            ("high", ["n2"],
             "if the node fails, the cluster cannot rely on self-fencing: it is not armed: no watchdog")])
        self.load("lease-witness-gone")
        self.assertIn(("medium", "witness 192.0.2.9", "grants no lease to n1, n2: no answer"),
                      self.findings())
        self.load("lease-two-nodes")
        self.assertIn("a lease needs a third voter", self.findings()[0][2])

    def test_the_remedy_names_the_key_of_the_voter(self):
        for voter, remedy in (("witness", "muster fence witness-key"), ("n2", "authkey")):
            self.load("lease-witness-gone", "witness: no answer", f"{voter}: wrong key")
            self.assertIn(remedy, json.dumps(self.json_of("check")["findings"]))

    def test_a_built_in_device_has_a_summary(self):
        self.assertEqual(self.good("ra", "info", "stonith:fence_watchdog").splitlines()[0],
                         "fence_watchdog: Self-fencing by watchdog")

    def test_a_ticket_is_shown_with_its_lease(self):
        end = "1970-01-01T00:10:00.000Z"
        for granted, expires, text in ((60, end, f"lease until {end}"), (900, None, "no lease")):
            self.load("lease", "</status>", '<tickets><ticket_state id="geo" granted="true" '
                      f'last-granted="{granted}" expires="600"/></tickets></status>')
            self.assertEqual(self.good("site", "ticket", "show", "geo"), f"geo: granted, {text}\n")
            self.assertEqual(self.json_of("site", "ticket", "show", "geo")["expires"], expires)

    def test_a_simulation_waits_for_the_lease_and_shows_resets(self):
        self.load("lease")
        text = self.good("simulate", "node-down", "n2", "node-down", "n1")
        self.assertIn("until the node's lease expires", text)
        self.assertIn("db: down for at most 24.2 s", text)  # 20 s are the timeout of the start.
        self.assertIn("2. node-down n1\n  n3 loses its lease and resets itself\n", text)
        self.load("lease-unarmed")
        self.assertIn("(blocked: n2 cannot be fenced: it is not armed: no watchdog)",
                      self.run_tool("simulate", "node-down", "n2").stdout)

    def test_a_simulation_waits_for_the_lease_of_a_remote_node(self):
        self.load("lease", ' value="armed 3000 4188"', ' value=""')
        self.good("configure", "primitive", "w1", "ocf:pacemaker:remote")
        self.good("configure", "location", "there", "db", "100:", "w1")
        self.good("configure", "property", "self-fencing-outage=60s")
        text = self.good("simulate", "node-down", "w1")
        self.assertIn("db: down for at most 2 min 5 s", text)  # 105 s, and the start.
        self.write("cib.xml", self.content().replace(
            "<status>", '<status><node_state id="w1" uname="w1" remote_node="true"'
                        ' muster-lease-wait="117000"/>'))
        self.assertIn("db: down for at most 2 min 17 s", self.good("simulate", "node-down", "w1"))

    def assert_check_and_audit_report(self, name, value, text, field="findings"):
        self.load("lease", '<nvpair id="status-1-0"',
                  f'<nvpair id="x" name="{name}" value="{value}"/><nvpair id="status-1-0"')
        self.assertIn(text, str(self.json_of("check")[field]))
        self.assertIn(text, str(self.json_of("audit")["warnings"]))

    def test_check_and_audit_name_a_watchdog_that_is_not_exact(self):
        self.load("lease")
        before = self.run_tool("check").returncode, self.json_of("check")["findings"]
        for timing, text in (("untested", "fence check --watchdog"), ("late", "fired late")):
            self.assert_check_and_audit_report("#lease-timing", timing, text, "notes")
            done = self.run_tool("check")
            self.assertIn("note    n1: the watchdog", done.stdout)
            self.assertEqual((done.returncode, self.json_of("check")["findings"]), before)

    def test_check_and_audit_name_a_link_without_leases(self):
        self.assert_check_and_audit_report("#lease-silent-links", "n2: no answer",
                                           "grants no lease to n1 on one of its links")
        self.assertEqual(self.json_of("audit")["tolerates"], 1)

    def test_why_names_a_missing_lease(self):
        self.load("lease-unarmed", "unarmed 0 0", "no-lease 3000 4188")
        self.assertIn("n2: the node has no lease: no watchdog", self.run_tool("why", "n2").stdout)

    def test_a_node_that_sbd_guards_can_be_fenced(self):
        self.load("lease-disks", "armed 3000 4188", "unarmed 0 0")
        self.assertEqual(self.json_of("audit")["tolerates"], 0)
        self.load("lease-disks", 'value="armed 3000 4188"/>',
                  'value="unarmed 0 0"/><nvpair id="s" name="#lease-sbd" value="true"/>')
        self.assertEqual(self.json_of("audit")["tolerates"], 1)

    def test_a_preview_states_the_consequence_of_the_properties(self):
        self.load("lease")
        self.assertIsNone(self.preview("symmetric-cluster=true"))
        self.assertIn("all nodes would be disarmed", self.preview("self-fencing=false"))
        self.assertIn("longer than 10 s resets the armed nodes that run resources, and a failover "
                      "takes at least 12.1 s", self.preview("self-fencing-outage=10s"))
        self.load("two-nodes")
        self.assertIn("no node would be armed", self.preview("self-fencing=true"))
        self.assertIn("would be armed; then", self.preview("self-fencing=true",
                                                           "self-fencing-witness=192.0.2.9"))

    def test_a_change_and_verify_name_what_keeps_self_fencing_on(self):
        self.load("lease-disks")
        done = self.run_tool("configure", "property", "self-fencing=false")
        self.assertEqual(done.returncode, 0)
        self.assertIn("(fence_sbd) keeps self-fencing on", done.stderr)
        self.assertIn("keeps self-fencing on", self.run_tool("configure", "verify").stderr)

    def test_none_removes_the_witness(self):
        self.load("lease-witness")
        done = self.run_tool("configure", "property", "self-fencing-witness=none")
        self.assertEqual(done.returncode, 0)
        self.assertIn("without a third voter", done.stderr)


if __name__ == "__main__":
    run_tests()
