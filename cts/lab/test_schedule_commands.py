#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The commands and parameters of schedules in a cluster."""

import json
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import Lab, LabTest, run_tests  # noqa: E402

RARE = 'ocf:muster:schedule params when="2199-01-01 UTC"'
CONFIGURATION = f"""property stonith-enabled=false
primitive report {RARE} command='echo "$NOTE $PWD $0"; exit 3' user=nobody directory=/usr \\
    environment="NOTE='two words'" shell=/bin/bash priority=7 needs=cpu=1 retries=1 retry_delay=1
primitive each {RARE} command='echo $MUSTER_JOB_NODE'
clone everywhere each
primitive off {RARE} command=true meta target-role=Stopped
primitive broken {RARE} command=true user=ghost
primitive slow {RARE} command="sleep 600"
primitive wide ocf:muster:schedule params when="*:*:*" command=true needs=cpu=9999
primitive moved {RARE} command=true
"""


class Commands(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(2)

    @classmethod
    def prepare_lab(cls):
        cls.lab.run("node1", "muster", "configure", "load", "update", "-", text=CONFIGURATION)
        cls.lab.wait_settled()

    def document(self, *words):
        return json.loads(self.good(*words, "--format", "json"))

    def row(self, name):
        return self.document("schedule", "list", name)["schedules"][0]

    def test_a_manual_run_is_the_job_of_the_schedule(self):
        self.assertIn("New state", self.good("schedule", "run", "report", "--dry-run"))
        self.assertIsNone(self.row("report")["last"])
        done = self.tool("schedule", "run", "report", "--wait")
        self.assertEqual(done.returncode, 3, done.stderr)
        job = done.stdout.strip()
        self.assertIn("two words /usr /bin/bash\n", self.good("job", "output", job))
        self.assertRegex(self.good("job", "show", job),
                         r"status 3; was restarted\n.*: failed with exit status 3\n")
        shown = json.loads(self.good("api", "jobs", f"id={job}"))["jobs"][0]
        self.assertEqual([shown[key] for key in ("user", "priority", "retry_delay_ms")],
                         ["nobody", 7, 1000])
        row = self.row("report")
        self.assertEqual((row["state"], row["next"][:10], row["last"]["job"]),
                         ("active", "2199-01-01", int(job)))
        self.assertIn("failed, exit status 3", self.good("schedule", "list"))

    def test_a_node_without_the_program_is_the_last_resort(self):
        def wait_on(node):
            self.lab.wait(lambda: node in self.tool("resource", "locate", "backup").stdout, f"it is on {node}")
            self.settle()
        self.addCleanup(self.good, "--wait", "--force", "configure", "delete", "backup")
        self.good("configure", "load", "update", "-",
                  text=f"primitive backup {RARE} command='/tmp/backup --all'\nlocation home backup 500: node1")
        wait_on("node1")
        for node in ("node2", "node1"):
            self.lab.shell(node, "cp /bin/true /tmp/backup")
            self.good("resource", "refresh", "backup")
            wait_on(node)
            self.good("schedule", "run", "--wait", "backup")
            self.assertEqual("program is missing" in self.good("why", "backup"), node == "node2")

    def test_a_clone_runs_on_every_node(self):
        jobs = self.good("schedule", "run", "everywhere", "--wait").split()
        self.assertEqual([self.good("job", "output", job) for job in jobs], ["node1\n", "node2\n"])
        job = self.good("schedule", "run", "each@node2", "--wait").strip()
        rows = self.document("schedule", "list", "each")["schedules"]
        self.assertEqual([(row["name"], str(row["last"]["job"])) for row in rows],
                         [("each@node1", jobs[0]), ("each@node2", job)])
        self.assertEqual(self.row("each@NODE2")["name"], "each@node2")
        self.assertIn("not found", self.tool("schedule", "list", "off@node2").stderr)

    def test_a_started_schedule_follows_when_it_is_cloned(self):
        def series():
            status = json.loads(self.tool("status", "--format", "json").stdout)
            return sorted(one["name"] for one in status["schedules"]
                          if one["resource"] == "grown" and one["last_success"])

        def timers():
            return self.lab.shell("node1", "cat /proc/[0-9]*/environ 2>/dev/null | tr '\\0' '\\n' "
                                  "| grep -c '^OCF_RESOURCE_INSTANCE=grown' || true").strip()

        self.good("configure", "load", "update", "-", text=(
            'primitive grown ocf:muster:schedule params when="*:*:*" command=true\n'
            "location near grown 100: node1\n"))
        self.lab.wait(lambda: series() == ["grown"], "a run")
        self.good("configure", "clone", "spread", "grown")
        self.lab.wait(lambda: series() == ["grown@node1", "grown@node2"], "a run on each node")
        self.good("resource", "stop", "spread")
        self.lab.wait(lambda: timers() == "0", "no timer is left")
        self.lab.wait(lambda: not self.lab.files("node1", "/var/lib/muster/schedules/grown*"), "no lock is left")

    def test_a_job_that_cannot_start_makes_it_overdue(self):
        self.lab.wait(lambda: self.row("wide")["state"] == "overdue", "it is overdue")
        self.assertRegex(self.good("schedule", "list", "wide"),
                         r"wide: job \d+ has not started .*needs cpu=9999")

    def test_a_stopped_schedule_needs_a_node(self):
        self.assertEqual([self.row("off")[key] for key in ("state", "next")], ["stopped", None])
        self.assertRegex(self.tool("schedule", "run", "off").stderr, "resource start off.*--node")
        self.good("schedule", "run", "off", "--node", "node2", "--wait")

    def test_a_failed_start_needs_a_cleanup(self):
        self.lab.wait(lambda: self.row("broken")["state"] == "failed", "it has failed")
        self.assertRegex(self.tool("schedule", "run", "broken").stderr,
                         "it has failed; .*muster resource cleanup broken")

    def test_runs_do_not_overlap_unless_forced(self):
        first = self.good("schedule", "run", "slow").strip()
        self.assertIn(f"job {first} has not finished", self.tool("schedule", "run", "slow").stderr)
        self.good("job", "cancel", first, self.good("schedule", "run", "slow", "--force").strip())

    def test_a_changed_calendar_applies_from_now_on(self):
        def series():
            return (json.loads(self.good("api", "jobs", "schedule=moved"))["series"] or [{}])[0]

        self.lab.wait(lambda: series().get("calendar"), "the announcement")
        # The first second after the start has passed when the change is made.
        due = series()["newest_due_ms"] // 1000 + 1
        self.lab.wait(lambda: int(self.lab.shell("node1", "date +%s")) >= due, "the next second")
        self.good("configure", "set", "moved.when", f"@{due}")
        self.lab.wait(lambda: series()["calendar"] == f"@{due}", "the new announcement")
        self.assertEqual([self.row("moved")[key] for key in ("state", "job", "last")],
                         ["finished", None, None])
        self.good("resource", "param", "moved", "set", "random_delay", "1")
        self.good("configure", "set", "moved.when", "*:*:*")
        self.lab.wait(lambda: self.row("moved")["last_success"], "a due run")
        self.good("resource", "stop", "moved")

    def test_the_daemon_refuses_an_invalid_value(self):
        xml = self.good("configure", "show", "xml")
        xml = xml[xml.index("<configuration"):xml.index("</configuration>")] + "</configuration>"
        # The message shortens the second value in the middle of a character.
        for value in ("usr", "x" + "\u00e9" * 70):
            done = self.tool("api", "config", "xml=" + xml.replace('"/usr"', f'"{value}"'))
            self.assertIn("expected an absolute path", done.stdout + done.stderr)
        self.assertEqual(self.good("resource", "param", "report", "show", "directory"), "/usr\n")

    def test_an_earlier_configuration_is_restored_as_it_was(self):
        self.lab.run("node1", "env", "MUSTER_RESTORE=1", "muster", "configure", "load", "update",
                     "-", text=f"primitive old {RARE} command=true where=there"
                               " meta target-role=Stopped\n")
        revision = self.document("configure", "property", "batch-limit=7")["revision"]
        self.good("configure", "delete", "old")
        self.good("rollback", revision, "--yes")
        self.assertIn("expected here or best", self.row("old")["reason"])


if __name__ == "__main__":
    run_tests()
