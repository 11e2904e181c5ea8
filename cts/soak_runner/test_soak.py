#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests cts/soak with the real simulators. Run it in the build directory."""

import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
import suite
from soak_runner import ledger
from soak_runner.kinds import ANY, KINDS, TOP

WAIT_S = 600
# Every run draws the same random numbers, so only the ledger can keep their seeds apart.
SEEDED = "import random, runpy, sys; random.seed(1); runpy.run_path(sys.argv.pop(1), run_name='__main__')"


class Soak(unittest.TestCase):
    def setUp(self):
        self.directory = Path(tempfile.mkdtemp(prefix="soak test."))
        self.addCleanup(shutil.rmtree, self.directory)
        (self.directory / "Makefile").touch()
        for name, program in ("sim", "cts/soak_runner/failing_sim"), ("guard", "cts/guard/sim"):
            (self.directory / "cts" / name).mkdir(parents=True)
            (self.directory / "cts" / name / "sim").symlink_to(Path(program).resolve())

    def start(self, *arguments):
        process = subprocess.Popen(
            [sys.executable, "-c", SEEDED, TOP / "cts/soak", "--build", self.directory, *arguments],
            env=dict(os.environ, XDG_STATE_HOME=str(self.directory)), stdout=subprocess.PIPE, text=True)
        self.addCleanup(process.terminate)
        return process

    def finish(self, process, status, ending):
        output = process.communicate(timeout=WAIT_S)[0]
        for kept in re.findall(r"^Delete (/var/tmp/muster-soak\.\w+) ", output, re.M):
            self.addCleanup(shutil.rmtree, kept)
        self.assertEqual(process.returncode, status, output)
        self.assertRegex(output, ending + r"\n\Z")
        return output

    def test_a_second_run_has_other_seeds(self):
        outputs = [self.finish(self.start("--batches", "1", "guard"), 0, "\n1 passed, 0 failed")
                   for _ in range(2)]
        self.assertEqual(len(set(re.findall(r"seed (\d+): passed", "".join(outputs)))), 2)

    def test_each_seed_is_drawn_once(self):
        ranges, excluded = [range(10, 60), range(80, 90)], ledger.parse("# 11\n12  a regression\n")
        drawn = [seed for _ in range(60) for span in ledger.draw(self.directory / "seeds", ranges, 7, excluded)
                 for seed in span]
        self.assertEqual(sorted(drawn), [10, 11, *range(13, 60), *range(80, 90)])

    def test_each_sample_of_make_check_is_continued_but_not_repeated(self):
        samples = re.findall(r'"(\d+)-(\d+)"', (TOP / "cts/sim/sim.c").read_text(encoding="utf-8"))
        self.assertTrue(samples)
        for first, last in samples:
            following = next(seeds for seeds in ANY if seeds.stop > int(first))
            self.assertIn(following.start - int(last), range(1, 10_002), first)

    def test_the_printed_command_repeats_a_failure(self):
        output = self.finish(self.start("--batches", "1", "sim"), 1, "\n0 passed, 1 failed")
        message, log, command = re.search(r"FAIL sim: \d+: (.+)\n  log: +(.*)\n  repeat: (.*)", output).groups()
        self.assertIn(message, Path(log).read_text(encoding="utf-8"))
        done = subprocess.run(command, shell=True, cwd="/", capture_output=True, text=True, timeout=WAIT_S)
        self.assertIn("FAILED: " + message.split()[0], done.stdout)
        self.assertIn("\n0 passed, 1 failed", done.stdout)

    def test_a_failed_build_is_a_failure(self):
        self.finish(self.start("balance"), 1, "(?s)balance +LEFT OUT.*\n0 passed, 1 failed")

    def test_a_kind_that_does_not_fit_is_not_a_pass(self):
        self.finish(self.start("--time", "5s", "thousand"), 77, "LEFT OUT: .*--time.*\n0 passed, 0 failed")

    def test_the_budget_stops_a_command(self):
        (self.directory / "Makefile").write_text("cts/unit/test_balance_random:; sleep 1000\n")
        self.finish(self.start("--time", "2s", "balance"), 77, "LEFT OUT: .*\n0 passed, 0 failed")

    def test_an_interrupt_leaves_nothing_behind(self):
        (self.directory / "Makefile").write_text(
            "cts/unit/test_balance_random:; echo $$$$ $$TMPDIR >started; exec sleep 1000\n")
        os.mkfifo(self.directory / "started")
        process = self.start("balance")
        pid, logs = subprocess.check_output(["cat", self.directory / "started"], text=True, timeout=WAIT_S).split()
        process.send_signal(signal.SIGINT)
        self.finish(process, 130, "LEFT OUT: .*\n0 passed, 0 failed")
        self.assertFalse(Path("/proc", pid).exists())
        self.assertFalse(Path(logs).parents[1].exists())

    def test_every_kind_has_its_cases_and_files(self):
        for kind in KINDS:
            for path in re.findall(r"{source}/(\S+)", kind.command.replace("{case}", kind.cases()[0])):
                self.assertTrue((TOP / path).exists(), path)


if __name__ == "__main__":
    suite.main()
