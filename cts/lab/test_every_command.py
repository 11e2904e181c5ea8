#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What holds for all commands of muster: JSON output, and the units of durations.

A new command fails here until it has a sample in commands.py."""

import json
import os
import re
import shlex
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from commands import CHANGES, CONFIGURATION, OTHERS  # noqa: E402
from lab import DUMMY, Lab, LabTest, run_tests  # noqa: E402

# These need a terminal, a shell, another node, a fence device, a waiting job, DRBD or systemd;
# "configure user" is always refused, and "job map" prints the output of its tasks.
ONLY_FAILING = re.compile(
    r"top|configure (fencing_topology|commit|user)|node (fence|clearstate|delete)|fence check"
    r"|job (cancel|hold|map|release|retry)|cib use|cibstatus (load|quorum|node|op|ticket|run)"
    r"|mirror .*|postgresql reload|options (set|reset)|cluster (?!status|wait_for_startup).*")
PRINTS_MESSAGES = re.compile("metrics|cluster (?!status).*")

FORMS = ("600", "10min", "2d", "1w", "1h30m", "PT10M")
# For each command whose usage has a duration, calls that pass it.
DURATIONS = {
    "wait": ["--timeout {}"],
    "report": ["--from {} -o /nowhere/report.tar.gz"],
    "simulate": ["time +{}", "--at {}"],
    "status": ["--at {}"],
    "why": ["--at {}"],
    "configure show": ["--at {}"],
    "resource move": ["a node1 --for {} --dry-run", "a node1 {} --dry-run"],
    "resource ban": ["a node1 --for {} --dry-run", "a node1 {} --dry-run"],
    "resource failcount": ["a show node1 monitor {}"],
    "resource trace": ["a monitor {} --dry-run"],
    "resource untrace": ["a monitor {} --dry-run"],
    "node standby": ["node1 --for {} --dry-run"],
    "node drain": ["node1 --for {} --dry-run", "node1 --deadline {} --dry-run"],
    "job submit": [f"--dry-run {option} {{}} -- true"
                   for option in ("--at", "--begin-by", "--limit")],
    "schedule preview": ["daily --from {}"],
    "job wait": ["4711 --timeout {}"],
    "cluster add": ["--for {} --dry-run"],
    "cluster max-pause": ["{} --dry-run"],
    "cluster wait_for_startup": ["{}"],
    "maintenance start": ["resource a --for {} --dry-run"],
    "configure monitor": ["b {} --dry-run"],
}
PLACEHOLDER = re.compile(r"\b(TIME|LIFETIME|TIMEOUT|SECONDS|INTERVAL)\b|--timeout")


class EveryCommand(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(1)

    @classmethod
    def prepare_lab(cls):
        cls.lab.write("node1", "/run/base.crm", CONFIGURATION)
        cls.lab.write("node1", "/run/crontab", "@daily root true\n")
        cls.lab.shell("node1", "muster configure load update /run/base.crm --force --wait"
                      " && muster cibstatus save /run/base.xml && truncate -s 4M /var/lib/sbd.img"
                      " && head -c 256 /dev/urandom >/etc/corosync/authkey")
        cls.commands = json.loads(cls.lab.shell("node1", "muster help --format json"))["commands"]

    def run_all(self, lines):
        """Runs muster for each line, all in one shell. Returns (line, exit status, standard
        output, standard error) for each."""
        script = "export HOME=/run EDITOR=true\n" + "".join(
            f"cp /run/base.xml /run/copy.xml; muster {line} </dev/null 2>/run/errors;"
            " printf '\\0%s\\0' $?; cat /run/errors; printf '\\0'\n" for line in lines)
        parts = self.lab.run("node1", "sh", text=script, timeout_s=600).stdout.split("\0")
        self.assertEqual(len(parts), 3 * len(lines) + 1)
        return zip(lines, map(int, parts[1::3]), parts[0::3], parts[2::3])

    def document(self, *words):
        return json.loads(self.lab.muster("node1", *words, "--format", "json").stdout)

    def test_the_status_reports_an_expiring_certificate(self):
        self.lab.shell("node1", "mkdir -p /run/muster-web && touch -d '60 hours' /run/muster-web/certificate-expiry")
        self.lab.wait(lambda: "expires within 3 days" in str(self.status()["problems"]), "the notice")
        self.lab.shell("node1", "touch -d '1 year' /run/muster-web/certificate-expiry")
        self.lab.wait(lambda: "certificate" not in str(self.status()["problems"]), "the renewal")

    def test_every_command_prints_json(self):
        names = [command["name"] for command in self.commands]
        self.assertLessEqual(set(CHANGES) | set(OTHERS), set(names))
        calls = {}
        for name in [name for name in names if name not in OTHERS] + list(OTHERS):
            start = f"--format json {name}"
            if name in CHANGES:
                good = [f"{start} {CHANGES[name]} {how}"
                        for how in ("--dry-run", "--file /run/copy.xml")]
            else:
                good = [] if ONLY_FAILING.fullmatch(name) else [f"{start} {OTHERS.get(name, '')}"]
            calls.update({line: (name, True) for line in good})
            calls.update({f"{start} {arguments} --dry-run": (name, False)
                          for arguments in ("", "nothing", "no such thing")})
        for line, status, output, errors in self.run_all(list(calls)):
            name, is_good = calls[line]
            with self.subTest(line):
                # "events" prints one document on each line.
                is_stream = name == "events" and status == 0
                for text in output.splitlines() if is_stream else [output]:
                    result = json.loads(text)
                    if isinstance(result, dict) and not PRINTS_MESSAGES.fullmatch(name):
                        self.assertNotIn("messages", result, "a result needs fields")
                if is_good:
                    self.assertNotIn('"error":', output[:20], errors)
                    self.assertNotIn('"ok": false', output[:20], errors)
                elif status == 2 and name != "status":
                    self.assertTrue(json.loads(output)["error"])

    def test_a_copy_without_encryption_only_warns(self):
        done = self.tool("cluster", "copy", "/etc/shells")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("Corosync sends the files unencrypted", done.stderr)

    def test_fields(self):
        self.assertEqual(self.document("resource", "locate", "a")["resources"], [
            {"id": "a", "locations": [{"node": "node1", "instance": "a", "role": "Started"}]}])
        self.assertIn({"resource": "a", "node": "node1", "operation": "monitor",
                       "interval_ms": 60000, "rc": 0},
                      self.document("resource", "operations", "a")["operations"])
        self.assertEqual(self.document("resource", "param", "a", "show", "fake"),
                         {"name": "fake", "value": "x"})
        mixed = json.loads(self.tool("resource", "locate", "a", "z", "--format", "json").stdout)
        self.assertIn('resource "z" not found', mixed["error"])
        self.assertEqual(len(mixed["resources"]), 1)

    def test_diff_keeps_an_object_whole(self):
        def primitive(name, value):
            return (f'<primitive id="{name}" class="ocf" provider="heartbeat" type="Dummy">'
                    f'<!-- why --><instance_attributes id="{name}-i"><nvpair id="{name}-f"'
                    f' name="fake" value="{value}"/></instance_attributes></primitive>')
        revision = self.lab.cluster("node1")["revision"]
        self.addCleanup(self.done, "rollback", revision, "--yes", "--force")
        self.lab.write("node1", "/run/more.xml", "<cib><configuration><resources>"
                       + primitive("x", "two&#10;lines") + primitive("y", "plain")
                       + "</resources></configuration></cib>")
        self.done("configure", "load", "update", "/run/more.xml")
        objects = {one["object"]: one["after"]
                   for one in self.document("diff", revision)["objects"]}
        self.assertEqual(sorted(objects), ["primitive x", "primitive y"])
        self.assertTrue(objects["primitive x"].endswith("</primitive>\n"), objects)
        self.assertTrue(objects["primitive y"].startswith("# why\n"), objects)

    def test_every_duration_takes_the_same_units(self):
        self.assertLessEqual({command["name"] for command in self.commands
                              if PLACEHOLDER.search(command["usage"])}, set(DURATIONS))
        calls = [f"{name} {call}" for name, some in DURATIONS.items() for call in some]
        for line, status, _, errors in self.run_all(
                [call.format(shlex.quote(form)) for call in calls for form in FORMS]):
            with self.subTest(line):
                self.assertNotEqual(status, 2, errors)
                self.assertNotIn("expected", errors)

    def test_settings_are_stored_in_units_of_pacemaker(self):
        for change, expected in (
                ("configure property cluster-recheck-interval=1d", "interval=24h"),
                ("configure rsc_defaults failure-timeout=1w", "timeout=168h"),
                ("configure op_defaults timeout=1m30s", "timeout=90s"),
                (f"configure primitive new {DUMMY} params fake=2d op monitor interval=2d",
                 "fake=2d \\\n\top monitor interval=48h"),
                ("configure monitor b 1d:1h30m", "interval=24h timeout=90min"),
                ("configure set a.monitor.timeout 1d", "timeout=24h"),
                ("resource meta a set failure-timeout 2d", "timeout=48h")):
            with self.subTest(change):
                self.assertIn(expected, self.lab.shell(
                    "node1", "export CIB_file=/run/units.xml; cp /run/base.xml $CIB_file;"
                    f" muster {change} && muster configure show"))


if __name__ == "__main__":
    run_tests()
