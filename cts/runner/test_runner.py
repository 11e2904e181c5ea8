#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""cts/check runs what it should, and its summary is true."""

import contextlib
import io
import os
import sys
import tempfile
import unittest
import unittest.mock
from pathlib import Path

sys.dont_write_bytecode = True
CTS = Path(__file__).resolve().parents[1]
sys.path.append(str(CTS))
import suite  # noqa: E402
from plan import FULL, SCENARIOS, SHORT, Plan, select  # noqa: E402
from pool import Pool, Step  # noqa: E402
from report import print_summary  # noqa: E402

CASES = """
import signal, suite, unittest
class Good(unittest.TestCase):
    def test_one(self): pass
class Skipped(unittest.TestCase):
    def test_one(self): self.skipTest("no database")
class Fixture(Good):
    @classmethod
    def setUpClass(cls): raise OSError()
class Terminated(unittest.TestCase):
    def test_one(self):
        self.addCleanup(print, "cleaned up")
        signal.raise_signal(signal.SIGTERM)
suite.main()
"""


class InDirectory(unittest.TestCase):
    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.work = Path(directory.name)


class Summary(InDirectory):
    def shell(self, script, *needs, **options):
        return Step("tests", script, ["sh", "-c", script], self.work, {"PATH": os.defpath}, needs, **options)

    def cases(self, *names, done=""):
        return Step("tests", " ".join(names), [sys.executable, "-B", "-c", CASES, *names], CTS,
                    {"MUSTER_TESTS_DONE": done})

    def counts(self, *steps, is_strict=False, stops_at_failure=False):
        pool = Pool(self.work, 1, stops_at_failure)
        with contextlib.redirect_stdout(io.StringIO()) as output:
            pool.run(list(steps))
            counts = print_summary(pool, list(steps), is_strict)
        self.output = output.getvalue()
        return counts

    def test_a_skip_is_named_and_never_passes(self):
        for step, passed in ((self.shell("echo no database; exit 77"), 0), (self.cases("Skipped"), 0),
                             (self.cases("Good", "Skipped"), 1)):
            self.assertEqual(self.counts(step), (passed, 0))
            self.assertIn(f"Skipped (no database): {step.name}", self.output)
            self.assertEqual(self.counts(step, is_strict=True), (passed, 1))

    def test_a_failed_fixture_does_not_lower_the_passed_cases(self):
        self.assertEqual(self.counts(self.cases("Fixture")), (0, 1))
        self.assertIn("FAIL tests: Fixture\n    ERROR: setUpClass", self.output)
        self.assertEqual(self.counts(self.cases("Fixture", "Good")), (1, 1))

    def test_cases_of_another_step_are_omitted(self):
        self.assertEqual(self.counts(self.cases(done="Fixture Skipped.test_one Terminated"), is_strict=True), (1, 0))

    def test_status_and_output_must_both_report_success(self):
        for script in ("echo 3 passed, 1 failed", "echo 3 passed, 0 failed; exit 1", "kill -9 $$",
                       "echo 0 passed, 0 failed", "echo 50%: Checks: 2, Failures: 0, Errors: 1", "./absent"):
            self.assertEqual(self.counts(self.shell(script))[1], 1, script)

    def test_a_step_that_hangs_fails(self):
        step = self.shell("trap 'exit 0' TERM; sleep 9999 & wait", deadline_s=0.2)
        self.assertEqual(self.counts(step), (0, 1))
        self.assertIn("timed out", self.output)

    def test_a_step_without_a_result_fails(self):
        build = self.shell("false")
        self.assertEqual(self.counts(build, self.shell("touch ran", build)), (0, 2))
        self.assertFalse((self.work / "ran").exists())
        self.assertEqual(self.counts(self.shell("exit 3"), self.shell("sleep 9999"), stops_at_failure=True), (0, 2))

    def test_a_second_run_repeats_a_skipped_step(self):
        step = self.shell("test -e ran || { touch ran; exit 77; }")
        self.assertEqual([self.counts(step), self.counts(step)], [(0, 0), (1, 0)])

    def test_a_terminated_program_cleans_up_and_stops(self):
        self.assertEqual(self.counts(self.cases("Terminated", "Good")), (0, 1))
        self.assertIn("cleaned up", self.output)

    def test_a_second_run_does_not_hide_a_failure(self):
        step = self.shell("test -e ran || { touch ran; false; }")
        self.assertEqual(self.counts(step), (0, 1))
        self.assertEqual(self.counts(step, self.shell("true")), (1, 1))


class Stages(InDirectory):
    """On the Makefile of the current directory."""

    def test_a_full_run_has_every_test_once_in_a_clean_environment(self):
        (self.work / "src").symlink_to(CTS.parent)
        (self.work / "gcc").symlink_to(Path.cwd())
        with unittest.mock.patch.dict(os.environ, REWRITE="1"):
            plan = Plan(self.work, 2)
            steps = select(plan.steps(omits_scenarios=True), [*SHORT, *FULL])
        self.assertEqual(len({step.file_name for step in steps}), len(steps))
        tests = [step for step in steps if step.directory == self.work / "gcc"]
        run = {f"cts/lab/{SCENARIOS[step.title][0]}" if step.stage == "scenarios" else step.title for step in tests}
        programs = {str(path.relative_to(CTS.parent)) for path in CTS.glob("*/test_*.py")}
        # These need another platform or too much time, and are run by hand.
        listed = (plan.source / "cts/platform/README").read_text(encoding="utf-8").split()
        programs -= {f"cts/platform/{name}" for name in listed}
        self.assertEqual((programs | set(plan.make_variable("TESTS"))) - run, set())
        for step in tests:
            self.assertFalse({"HOME", "REWRITE"} & set(step.environment), step.name)


if __name__ == "__main__":
    suite.main()
