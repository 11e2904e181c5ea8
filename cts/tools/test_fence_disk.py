#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""muster fence disk, on plain files and without a cluster."""

import json
import os
import struct
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from on_file import PROGRAM, run_tests  # noqa: E402


class FenceDisk(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory(dir=".")
        self.addCleanup(directory.cleanup)
        self.disk, self.other = (Path(directory.name, name) for name in "ab")
        for path in (self.disk, self.other):
            path.write_bytes(bytes(1 << 20))

    def run_disk(self, *words, code=0):
        done = subprocess.run([PROGRAM, "fence", "disk", *words], capture_output=True, text=True,
                              check=False, timeout=100)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return json.loads(done.stdout) if "json" in words else done.stdout + done.stderr

    def put(self, offset, data):
        with self.disk.open("r+b") as file:
            file.seek(offset)
            file.write(data)

    def test_create_list_and_clear(self):
        self.assertIn("would format", self.run_disk("create", self.disk, "--dry-run"))
        self.assertFalse(any(self.disk.read_bytes()))
        made = self.run_disk("create", self.disk, self.other, "--format", "json")["disks"]
        self.assertNotEqual(made[0]["uuid"], made[1]["uuid"])
        self.assertEqual(made[0]["uuid"].replace("-", ""), self.disk.read_bytes()[33:49].hex())
        self.assertIn("no node uses", self.run_disk("list", self.disk))
        self.put(512, b"\1alpha")
        self.put(1024, b"\2beta")
        self.assertRegex(self.run_disk("list", self.disk), r"0 +alpha +none +reset from beta")
        self.assertIn('would remove "reset"',
                      self.run_disk("clear", "alpha", self.disk, "--dry-run"))
        said = self.run_disk("clear", "alpha", self.other, self.disk, code=1)
        self.assertIn('no slot for node "alpha"', said)
        self.assertIn('removed "reset"', said)
        self.assertEqual(self.run_disk("list", self.disk, "--format", "json")["disks"][0]["slots"],
                         [{"slot": 0, "node": "alpha", "message": "clear", "sender": "",
                           "heartbeat": "none"}])

    def test_nothing_is_written_unless_all_disks_are_free(self):
        self.put(65536, b"precious")
        self.assertIn("it has data; use --force",
                      self.run_disk("create", self.other, self.disk, code=1))
        self.assertIn("same disk", self.run_disk("create", self.other, f"{self.other.parent}/./b", code=1))
        self.assertFalse(any(self.other.read_bytes()))
        self.run_disk("create", self.disk, "--force")
        self.put(512, b"\1alpha")
        self.assertIn('slot of node "alpha"', self.run_disk("create", self.disk, code=1))

    def test_a_repeated_create_keeps_the_disk(self):
        self.assertTrue(self.run_disk("create", self.disk, "--format", "json")["changed"])
        before = self.disk.read_bytes()
        self.assertFalse(self.run_disk("create", self.disk, "--format", "json")["changed"])
        self.assertTrue(self.run_disk("create", self.disk, self.other, "--format", "json")["changed"])
        self.assertEqual(self.disk.read_bytes(), before)

    def test_problems_have_their_arithmetic(self):
        self.assertIn("no SBD header", self.run_disk("list", self.disk, code=4))
        self.run_disk("create", self.disk)
        self.put(16, struct.pack(">4I", 5, 2, 1, 6))
        self.assertIn("msgwait of 6 s is less than the 6.8 s",
                      self.run_disk("list", self.disk, "--format", "json",
                                    code=4)["disks"][0]["problem"])
        self.other.write_bytes(bytes(4096))
        self.assertIn("it has 4 KiB", self.run_disk("create", self.other, code=1))
        self.assertIn("missing argument: FILE", self.run_disk("create", code=2))


if __name__ == "__main__":
    run_tests()
