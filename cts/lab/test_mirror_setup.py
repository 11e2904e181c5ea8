#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The actions of setup-drbd that need no kernel module. cts/vm/mirror_repair.py runs the others."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import SKIPPED, Lab, LabTest, run_tests  # noqa: E402

DISK = "/dev/mirror-test"


class Setup(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(1)

    def act(self, action, **fields):
        task = {"action": action, "node": "a", "resource": "shop", "minor": "200", "port": "7788", "disk": DISK,
                "hosts": "a=127.0.0.1 b=127.0.0.2", **fields}
        return json.loads(self.lab.run("node1", "/usr/libexec/muster/setup-drbd", text=json.dumps(task)).stdout)

    def create_without_change(self):
        before = self.lab.shell("node1", f"cksum {DISK}")
        reply = self.act("create")
        self.assertEqual(self.lab.shell("node1", f"cksum {DISK}"), before)
        return reply

    def test_only_an_empty_disk_gets_metadata(self):
        with tempfile.NamedTemporaryFile(dir="/var/tmp") as file:
            file.truncate(8 << 20)
            loop = subprocess.check_output(["losetup", "-f", "--show", file.name], text=True).strip()
        self.addCleanup(subprocess.run, ["losetup", "-d", loop], check=True)
        self.assertIn("No such file", self.act("create")["error"])
        self.lab.shell("node1", f"mknod {DISK} b 7 {os.minor(os.stat(loop).st_rdev)} && mkswap {DISK}")
        self.addCleanup(self.lab.run, "node1", "rm", DISK)
        self.assertIn("has a signature (swap)", self.create_without_change()["error"])
        self.lab.shell("node1", f"wipefs --all {DISK}")
        capacity = self.act("create")["capacity"]
        self.assertIn(f"bm_offset {capacity}\n", self.lab.shell("node1", f"drbdmeta - v08 {DISK} internal dump-md"))
        self.assertFalse(self.create_without_change()["used"])
        self.lab.shell("node1", f"drbdmeta --force - v08 {DISK} internal set-gi 1234")
        self.assertTrue(self.create_without_change()["used"])

    def test_port(self):
        with ThreadPoolExecutor() as pool:
            self.assertEqual(list(pool.map(lambda name: self.act("probe", node=name, resource=name), "ab")), [{}, {}])
        self.assertIn("cannot listen on TCP port 7788", self.act("probe", hosts="a=192.0.2.1 b=127.0.0.2")["error"])


if __name__ == "__main__":
    if not shutil.which("drbdmeta") or not os.path.exists("/dev/loop-control"):
        print("drbd-utils is not installed, or there are no loop devices")
        sys.exit(SKIPPED)
    run_tests()
