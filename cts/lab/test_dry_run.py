#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""--dry-run on every command that changes something: it shows what would
happen, and nothing happens. The commands are those of the command table: one
that is neither read-only nor has a sample in commands.py fails the test."""

import json
import os
import re
import shlex
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from commands import CHANGES, CONFIGURATION, PREVIEWS, read_definitions  # noqa: E402
from lab import LabTest, run_tests  # noqa: E402

# Neither read-only nor previewed here.
EXEMPT = {
    "top", "configure edit",  # Interactive.
    "configure graph", "configure schema", "configure upgrade",  # They write files.
    "configure user",  # Refused: the language has something else now.
    "fence disk",  # It changes disks; see cts/tools/test_fence_disk.py.
    "postgresql reload",  # test_postgresql_operation.py
    "mirror promote", "mirror discard", "mirror replace", "mirror grow",  # cts/vm/mirror_repair.py
    "api",  # Refuses what would change something.
    "alert test",  # Refused: it tries what is there, and changes nothing of it.
    "cluster update", "job submit", "job map",  # A last --dry-run would belong to their command.
    "cluster copy",  # It changes files; see test_copy.py.
    "configure commit",  # Needs the draft of a session.
    # Whole machines; see test_setup.py and test_package.py.
    "cluster init", "cluster join", "cluster add", "cluster remove", "cluster adopt",
    "cluster destroy", "cluster backup", "cluster restore", "cluster web",
    "cluster link", "cluster max-pause", "cluster rotate-keys",  # See test_corosync.py.
}

# Levels that change nothing but the user's own files.
OWN_LEVELS = {"cib", "cibstatus", "options", "ra", "history", "report"}

# What this cluster would refuse, a dry run refuses with the same words.
REFUSED = {
    "node fence": "fencing is disabled",
    "fence check": "self-fencing is off",
    "node clearstate": "it is a cluster member",
    "job retry": "job 1 has no failed tasks",
}

PREPARED = CONFIGURATION + """\
primitive kept ocf:heartbeat:Dummy
primitive stopped ocf:heartbeat:Dummy meta target-role=Stopped
primitive f stonith:fence_lab meta target-role=Stopped
primitive vip-ip ocf:muster:ip params ip=10.77.0.98
group vip vip-ip meta target-role=Stopped
location home a 10: node1
rsc_defaults resource-stickiness=100
"""


def commands() -> list[str]:
    """The commands whose rows do not rule out a preview."""
    return [name for name, row in read_definitions().items()
            if not re.search(r"\.(is_read_only|has_no_preview) = true", row)]


def samples(command: str) -> list[list[str]]:
    lines = [CHANGES[command]] if command in CHANGES and command not in EXEMPT else []
    return [shlex.split(line) for line in PREVIEWS.get(command, lines)]


class DryRun(LabTest):
    @classmethod
    def prepare_lab(cls):
        cls.lab.write("node1", "/run/dry.crm",
                      PREPARED + "primitive x ocf:heartbeat:Dummy\n")
        for words in (("configure", "erase", "--force"),
                      ("node", "standby", "node3"),
                      ("maintenance", "start", "resource", "kept"),
                      ("job", "submit", "--hold", "--", "true"),
                      ("wait", "--timeout", "150")):
            if words[0] == "node":
                cls.lab.run("node1", "muster", "configure", "load", "update",
                            "-", text=PREPARED)
            cls.lab.muster("node1", *words)

    def fingerprint(self):
        """All that a command could change, without what time changes."""
        status = self.status()
        xml = self.tool("configure", "show", "xml").stdout
        return (xml[xml.index("<configuration"):],
                status["cluster"]["revision"].rsplit(".", 1)[0],
                [(one["name"], one["state"], one["attributes"])
                 for one in status["nodes"]],
                [(one["id"], one["role"], one["nodes"])
                 for one in status["resources"]], status["fencing"],
                self.tool("site", "ticket", "show", "t").stdout,
                self.tool("job", "list", "--all").stdout)

    def test_every_command_is_known_here(self):
        for command in commands():
            if command.split()[0] in OWN_LEVELS and " " in command:
                continue
            self.assertTrue(command in EXEMPT or samples(command),
                            f"{command}: does it change something? Then it"
                            " needs --dry-run and a sample in commands.py; if not,"
                            " set .is_read_only in its row")

    def test_nothing_happens_and_all_is_shown(self):
        before = self.fingerprint()
        for command in commands():
            for words in samples(command):
                with self.subTest(command=command, words=words):
                    done = self.tool(*command.split(), *words, "--dry-run")
                    if command in REFUSED:
                        self.assertEqual(done.returncode, 1)
                        self.assertIn(REFUSED[command], done.stderr)
                        continue
                    self.assertEqual(done.returncode, 0,
                                     done.stderr + done.stdout)
                    self.assertRegex(done.stdout + done.stderr,
                                     "the cluster would|nothing to change|New state"
                                     "|nothing would change|systemctl")
                    self.assertEqual(self.fingerprint(), before)

    def test_the_actions_are_those_that_would_follow(self):
        node = self.status()["resources"][0]["nodes"][0]
        for words, part in (
                (("resource", "stop", "a"), f"stop +a on {node}"),
                (("resource", "fail", "a"), f"stop +a on {node}"),
                (("node", "standby", node, "reboot"), "start +a on node2"),
                (("node", "online", "node3"), "- node.*|standby"),
                (("resource", "start", "stopped"), "start +stopped on")):
            shown = self.tool(*words, "--dry-run").stdout
            self.assertRegex(shown, part)
        answer = json.loads(self.tool("resource", "fail", "a", "--dry-run",
                                      "--format", "json").stdout)
        self.assertEqual([one["task"] for one in answer["plan"]["actions"]
                          if one["resource"] == "a"][0], "stop")

    def test_a_restart_shows_the_start(self):
        node = self.status()["resources"][0]["nodes"][0]
        shown = self.tool("resource", "restart", "a", "--dry-run").stdout
        self.assertRegex(shown, f"(?s)stop +a on {node}.*start +a on {node}")
        self.assertNotRegex(shown, "(?m)^a stays stopped")
        answer = json.loads(self.tool("resource", "restart", "a", "--dry-run",
                                      "--format", "json").stdout)
        self.assertIn(("start", "a"), [(one["task"], one["resource"])
                                       for one in answer["next_plan"]["actions"]])
        self.assertIn({"kind": "stop", "node": node, "resource": "a"}, answer["disruptions"])

    def test_a_cleanup_starts_nothing_that_runs(self):
        self.lab.muster("node1", "--wait", "resource", "fail", "a")
        self.addCleanup(self.lab.muster, "node1", "--wait", "resource", "cleanup", "a")
        for word in ("cleanup", "refresh"):
            shown = self.tool("resource", word, "a", "--dry-run").stdout
            self.assertIn("- history of a on", shown)
            self.assertIn("the cluster would do nothing", shown)


if __name__ == "__main__":
    run_tests()
