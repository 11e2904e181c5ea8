#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""ocf:pacemaker:controld without a kernel's DLM: small programs stand for dlm_controld
and for what it needs."""

import os
import signal
import subprocess
import sys
import tempfile
import unittest
import xml.etree.ElementTree

sys.dont_write_bytecode = True
sys.path.append(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
import suite  # noqa: E402

AGENT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../agents/ocf/controld")
ADDRESSES = "config/dlm/cluster/comms/1/addr_list"
PROGRAMS = {
    "dlm_controld": 'sleep 1000 >/dev/null 2>&1 & echo $! >"$TOP/pid"; echo "$*" >"$TOP/args"',
    "pidof": 'kill -0 "$(cat "$TOP/pid" 2>/dev/null)" 2>/dev/null && cat "$TOP/pid"',
    # As "status -v" of dlm_tool 4.2.0, which exits with 0 even without a daemon.
    "dlm_tool": 'test -e "$TOP/mute" && echo "cannot connect to dlm_controld" ||'
                ' printf "our_nodeid 1\\n    quorate=1\\n    stateful_merge_wait=%s\\n"'
                ' "$(grep -cs . "$TOP/merged")"',
    "crm_attribute": 'cat "$TOP/fencing" 2>/dev/null || echo true',
    "modprobe": "true",
    "mountpoint": "true",
}


class Controld(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.top = folder.name
        for name, text in PROGRAMS.items():
            with open(f"{self.top}/{name}", "w", encoding="ascii") as file:
                file.write(f"#!/bin/sh\n{text}\n")
            os.chmod(f"{self.top}/{name}", 0o755)
        os.makedirs(f"{self.top}/dlm")
        os.makedirs(os.path.dirname(f"{self.top}/{ADDRESSES}"))
        self.touch(ADDRESSES, "192.0.2.1\n")
        self.touch("merged")
        self.addCleanup(self.run_agent, "stop")

    def run_agent(self, action, **parameters):
        done = subprocess.run(
            [AGENT, action], capture_output=True, text=True, check=False, timeout=60,
            env={"PATH": f"{self.top}:/usr/sbin:/usr/bin:/sbin:/bin", "TOP": self.top,
                 "CONTROLD_KERNEL": self.top,
                 **{f"OCF_RESKEY_{name}": value for name, value in parameters.items()}})
        return done.returncode, done.stderr if done.returncode else done.stdout

    def touch(self, name, text=""):
        with open(f"{self.top}/{name}", "w", encoding="ascii") as file:
            file.write(text)

    def test_metadata(self):
        root = xml.etree.ElementTree.fromstring(self.run_agent("meta-data")[1])
        self.assertEqual([one.get("name") for one in root.iter("parameter")],
                         ["args", "daemon", "allow_stonith_disabled"])

    def test_life(self):
        self.assertEqual(self.run_agent("monitor")[0], 7)
        self.assertEqual(self.run_agent("start", args="-s 0 -D")[0], 0)
        with open(f"{self.top}/args", encoding="ascii") as file:
            self.assertEqual(file.read(), "-s 0 -D\n")
        self.assertEqual(self.run_agent("start")[0], 0)
        self.assertEqual(self.run_agent("monitor")[0], 0)
        self.touch("mute")
        self.assertEqual(self.run_agent("monitor")[0], 1)
        self.assertEqual(self.run_agent("stop")[0], 0)
        self.assertEqual(self.run_agent("stop")[0], 0)
        self.assertEqual(self.run_agent("monitor")[0], 7)

    def test_start_waits_for_the_addresses(self):
        """They appear only when the agent has paused once."""
        self.touch(ADDRESSES)
        self.touch("sleep", '#!/bin/sh\n[ "$1" != 0.2 ] || '
                   f'echo 192.0.2.1 >"$TOP/{ADDRESSES}"\nexec /bin/sleep "$1"\n')
        os.chmod(f"{self.top}/sleep", 0o755)
        self.assertEqual(self.run_agent("start")[0], 0)
        self.assertGreater(os.path.getsize(f"{self.top}/{ADDRESSES}"), 0)

    def test_a_stateful_merge_is_a_failure(self):
        self.assertEqual(self.run_agent("start")[0], 0)
        self.touch("merged", "yes\n")
        for action in ("monitor", "start"):
            code, said = self.run_agent(action)
            self.assertEqual(code, 1)
            self.assertIn("stateful_merge_wait=1", said)

    def test_no_start_without_fencing(self):
        self.touch("fencing", "false\n")
        code, said = self.run_agent("start")
        self.assertEqual(code, 6)
        self.assertIn("set fencing-enabled=true", said)
        self.assertEqual(self.run_agent("start", allow_stonith_disabled="true")[0], 0)

    def test_locks_that_are_held_fail_the_stop(self):
        self.assertEqual(self.run_agent("start")[0], 0)
        self.touch("dlm/files")
        code, said = self.run_agent("stop")
        self.assertEqual((code, said),
                         (1, "ocf-exit-reason:DLM lockspaces are still in use: files \n"))
        with open(f"{self.top}/pid", encoding="ascii") as file:
            os.kill(int(file.read()), signal.SIGKILL)
        os.unlink(f"{self.top}/pid")
        self.assertEqual(self.run_agent("stop")[0], 1)
        self.assertIn("boot this node", self.run_agent("start")[1])
        os.unlink(f"{self.top}/dlm/files")


if __name__ == "__main__":
    suite.main()
