#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares the resource and node commands with crmsh, by the actions that result.

Both programs change a copy of one CIB file, and Pacemaker's scheduler plans for each copy. A
command that crmsh refuses has no meaning to compare. With CRMSH_ALL=1 every command is compared,
which takes minutes. cts/lab/test_override.py has the commands that need a running cluster.
"""

import os
import re
import subprocess
import sys
import unittest

sys.dont_write_bytecode = True
from on_file import DEADLINE_S, DUMMY, EMPTY, PROGRAM, OnFile, run_tests  # noqa: E402

CRMSH = "/usr/sbin/crm"
SIMULATE = "/usr/sbin/crm_simulate"
MONITOR = "op monitor interval=10s"
STATEFUL = f"ocf:heartbeat:Stateful {MONITOR} op monitor interval=11s role=Promoted"
CONFIGURATION = f"""
node 1: alpha attributes master-db=5 master-log=5 rack=1 utilization cpu=4
node 2: beta attributes master-db=10 master-log=10 utilization cpu=4
node 3: gamma attributes master-db=1 master-log=1 utilization cpu=4
property stonith-enabled=false placement-strategy=utilization
rsc_defaults resource-stickiness=1
primitive one {DUMMY} params fake=1 {MONITOR} utilization cpu=1
primitive first {DUMMY} {MONITOR}
primitive last {DUMMY} {MONITOR}
group both first last
primitive copy {DUMMY} {MONITOR}
clone copies copy
primitive db {STATEFUL}
clone dbs db meta promotable=true
primitive log {STATEFUL}
group stack log
clone stacks stack meta promotable=true
location one-home one rule 100: rack eq 1
location both-home both 100: alpha
tag tagged one dbs
"""
STATUS = "".join(f'<node_state id="{number}" uname="{name}" in_ccm="true" crmd="online" '
                 'join="member" expected="member"/>'
                 for number, name in enumerate(("alpha", "beta", "gamma"), 1))

# A case is a list of commands. Those before the last one prepare the file, and only Muster runs
# them. "!" then puts the active nodes in standby, which shows what is managed or banned.
SAMPLE = [
    "resource move dbs force", "resource move dbs alpha force", "resource ban dbs",
    "node attribute gamma set master-db -1; resource move dbs gamma force",
    "resource meta db set promoted-max 2",
    "resource stop last; resource meta both set target-role Started",
    "resource unmanage one; resource maintenance one off !",
]
RESOURCE_FORMS = [
    "stop {}", "stop {0}; resource start {0}", "unmanage {} !", "maintenance {}",
    "unmanage {0}; resource manage {0} !", "maintenance {0} on; resource maintenance {0} OFF",
    "move {} gamma", "move {} force", "move {} gamma force", "ban {}", "ban {} beta",
    "meta {} set target-role Stopped", "stop {0}; resource meta {0} delete target-role",
    "param {} set fake 2", "utilization {} set cpu 9",
]
OTHERS = [
    *(f"resource {form}" for name in ("dbs", "db", "stacks") for form in (
        f"demote {name}", f"demote {name}; resource promote {name}",
        f"stop {name}; resource promote {name}")),
    *(f"resource move {name} force; resource {verb} {name}" for name, verb in (
        ("one", "clear"), ("both", "unmove"), ("last", "unban"), ("dbs", "unmigrate"))),
    *(f"resource {before}; {option}resource {after} !" for option in ("", "-F ") for before, after in (
        ("stop last", "start both"), ("start last", "stop both"), ("unmanage last", "manage both"),
        ("maintenance last", "manage both"), ("maintenance one", "manage one"),
        ("maintenance dbs", "unmanage db"), ("stop log", "start stacks"))),
    "node attribute gamma delete master-db; resource move dbs gamma",
    "resource move dbs force; resource move dbs beta",
    "resource param db set state /a; resource param dbs set state /b",
    "resource param last set fake 1; resource param both set fake 2",
    "resource utilization db set cpu 1; resource utilization dbs set cpu 9",
    "resource meta db set target-role Stopped; resource promote dbs",
    "resource stop log; resource promote stacks",
    "resource stop d*", "resource unmanage tagged !", "resource ban last; resource clear both",
    "resource migrate one beta", "resource move one beta PT1H", "resource move dbs PT1H force",
    "resource ban one PT1H", "resource ban one alpha PT1H force", "-F resource move dbs",
    "-F resource move dbs gamma", "resource move dbs beta force", "resource stop tagged both",
    "resource ban one beta; resource move one beta", "resource move one beta; resource ban one beta",
    "resource move one beta; resource move one force", "resource param one delete fake",
    "resource trace one", "resource trace db monitor", "resource trace last start",
    "resource trace one probe", "resource trace one monitor 10 /var/log",
    "resource trace one; resource untrace one", "node standby beta", "node standby alpha beta",
    "node standby beta reboot", "node standby beta forever", "node standby --all",
    "node standby alpha; node online alpha", "node standby --all; node online --all",
    "node maintenance beta", "node maintenance beta; node ready beta",
    "node attribute alpha set master-db 99", "node attribute beta delete master-db",
    "node utilization alpha set cpu 0", "node utilization alpha delete cpu",
]
ALL = [f"resource {form.format(name)}" for form in RESOURCE_FORMS
       for name in ("one", "both", "last", "copies", "dbs", "db", "log")] + OTHERS


def name_the_clone(command):
    """For a primitive in a clone, Pacemaker bans the node of an arbitrary instance.
    Muster acts on the clone."""
    return re.sub(r"(move|ban) (db|log)\b",
                  lambda found: f"{found[1]} {'dbs' if found[2] == 'db' else 'stacks'}", command)


@unittest.skipUnless(os.path.exists(CRMSH) and os.path.exists(SIMULATE)
                     and not os.path.islink(SIMULATE), "crmsh or Pacemaker is not installed")
class Crmsh(OnFile):
    start = EMPTY.replace("<cib ", '<cib have-quorum="1" crm_feature_set="3.16.1" ').replace(
        "<status/>", f"<status>{STATUS}</status>")

    def call(self, *words, check=True):
        path = f"{self.folder}:/usr/sbin:/usr/bin"
        return subprocess.run(words, env={**self.environment, "PATH": path},
                              stdin=subprocess.DEVNULL, text=True, capture_output=True, check=check,
                              timeout=DEADLINE_S)

    def settle(self):
        """Carries out Pacemaker's plan in the file, and returns its actions."""
        output = self.call(SIMULATE, "-S", "-x", self.path, "-O", self.path).stdout
        return sorted(" ".join(line.split()) for line in re.findall("Resource action:(.*)", output))

    def outcome(self, program, before, command):
        self.write("cib.xml", before)
        done = self.call(program, *command.strip("!").split(), check=False)
        if done.returncode:
            return done.stderr
        if command.endswith("!"):
            self.good("node", "standby", "alpha", "beta")
        actions = self.settle()
        # Pacemaker 2.1.5 answers the move of a cloned group by also starting all its instances there.
        if re.search("move (log|stacks) gamma", command):
            return [one for one in actions if re.search("promote|demote", one)
                    or ("force" in command and "stop on beta" in one)]
        return actions

    def test_a_demotion_starts_no_plain_resource(self):
        self.good("configure", "primitive", "one", DUMMY, "meta", "target-role=Stopped")
        self.refused("resource", "demote", "one", holds="not promotable")

    def test_commands_cause_the_same_actions(self):
        link = f"{self.folder}/crm"
        os.symlink(PROGRAM, link)
        os.symlink("/bin/true", f"{self.folder}/ping")  # crmsh pings the nodes that it changes.
        # It also asks the running cluster for their IDs.
        os.chmod(self.write("crm_node", "#!/bin/sh\nprintf '%s %s member\\n' 1 alpha 2 beta 3 gamma\n"),
                 0o755)
        self.good("configure", "load", "replace", "-", text=CONFIGURATION)
        self.settle()
        self.settle()
        running = self.content()
        for case in SAMPLE + (ALL if os.environ.get("CRMSH_ALL") else []):
            *preparations, command = case.split(";")
            self.write("cib.xml", running)
            for one in preparations:
                self.good(*one.split())
                self.settle()
            before = self.content()
            expected = self.outcome(CRMSH, before, name_the_clone(command))
            with self.subTest(case):
                if isinstance(expected, str):
                    self.assertNotIn(case, SAMPLE, expected)
                    print(f"crmsh refuses {case!r}: {expected.strip()[-100:]!r}", flush=True)
                else:
                    actions = self.outcome(link, before, command)
                    self.assertTrue(actions == expected, f"{actions}, but crmsh: {expected}")


if __name__ == "__main__":
    run_tests()
