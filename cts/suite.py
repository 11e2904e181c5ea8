# SPDX-License-Identifier: GPL-2.0-or-later
"""The main function of every Python test program.

It reports in the form that cts/runner/outcome.py reads. Only a case that ran to its end has
passed, and a program whose cases were all skipped exits with status 77."""

import os
import signal
import sys
import unittest
from typing import Any, NoReturn, Sequence

SKIPPED = 77


class Loader(unittest.TestLoader):
    """Omits the classes and cases in MUSTER_TESTS_DONE, which another step of cts/check runs."""

    def getTestCaseNames(self, case: Any) -> Sequence[str]:
        done = os.environ.get("MUSTER_TESTS_DONE", "").split()
        return [name for name in super().getTestCaseNames(case)
                if case.__name__ not in done and f"{case.__name__}.{name}" not in done]


class Result(unittest.TextTestResult):
    """Counts successes: failures can outnumber the cases, through subtests and fixtures."""

    passed = 0

    def startTestRun(self) -> None:
        signal.signal(signal.SIGTERM, self.terminate)

    def terminate(self, *_: object) -> None:
        """Fails the current case and starts no other, so that the cleanups still run."""
        signal.signal(signal.SIGTERM, lambda *_: None)
        self.stop()
        sys.exit(128 + signal.SIGTERM)

    def addSuccess(self, test: unittest.TestCase) -> None:
        super().addSuccess(test)
        self.passed += 1


def skip(reason: str) -> NoReturn:
    """Skips the whole program."""
    print(f"skipped: {reason}")
    sys.exit(SKIPPED)


def main() -> NoReturn:
    runner = unittest.TextTestRunner(verbosity=2, stream=sys.stdout, resultclass=Result)
    result = unittest.main(exit=False, testRunner=runner, testLoader=Loader()).result
    assert isinstance(result, Result)
    for _, reason in result.skipped:
        print(f"skipped: {reason}")
    failed = len(result.failures) + len(result.errors) + len(result.unexpectedSuccesses)
    print(f"{result.passed} passed, {failed} failed")
    if failed or result.shouldStop or not (result.passed or result.skipped):
        sys.exit(1)
    sys.exit(0 if result.passed else SKIPPED)
