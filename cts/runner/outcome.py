# SPDX-License-Identifier: GPL-2.0-or-later
"""Derives the outcome of a program from its exit status and its output.

A program that reports its cases is counted by case, and any other as one case:

    12 passed, 0 failed                         the last such line
    100%: Checks: 12, Failures: 0, Errors: 0    the Check library
    skipped: REASON                             one line for each case or part that did not run

Exit status 77 skips the whole program. A skip never counts as passed, and a failure counts whether
the status or the output reports it."""

import re
from dataclasses import dataclass, field

SKIPPED = 77


@dataclass
class Outcome:
    passed: int = 0
    failed: int = 0
    skips: list[str] = field(default_factory=list)  # The reasons.
    began: float = 0
    ended: float = 0
    cpu_s: float = 0


def reported_cases(output: str) -> tuple[int, int]:
    """Returns the numbers of passed and failed cases."""
    totals = re.findall(r"(?m)^(\d+) passed, (\d+) failed\b", output)
    suites = re.findall(r"(?m)^\d+%: Checks: (\d+), Failures: (\d+), Errors: (\d+)", output)
    failed = sum(int(failures) + int(errors) for _, failures, errors in suites)
    if totals:
        return int(totals[-1][0]), max(int(totals[-1][1]), failed)
    return sum(int(ran) for ran, _, _ in suites) - failed if suites else 1, failed


def parse(status: int, output: str) -> Outcome:
    passed, failed = reported_cases(output)
    skips = re.findall(r"(?m)^skipped: (.*)", output)
    if status == SKIPPED:
        return Outcome(0, failed, skips or output.strip().splitlines()[-1:] or ["no reason given"])
    if not skips and re.search(r"(?m)^OK \(.*skipped=", output):
        return Outcome(0, 0, ["unittest skipped a case; use cts/suite.py to report why"])
    if not failed and (status != 0 or not (passed or skips)):
        return Outcome(0, 1, skips)
    return Outcome(passed, failed, skips)
