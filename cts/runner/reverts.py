#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Measure what the short run detects: revert random past fixes in lib/ and daemon/, one at a time.

A fix is a commit "area: Fix ...". Another is drawn if its reversal no longer applies, or does not
compile. Only tests that run the built programs count, and the first failure ends a round.
Its log is in DIR/COMMIT/logs; read it to rule out an unrelated failure."""

import argparse
import contextlib
import io
import os
import random
import re
import shutil
import subprocess
import sys
from dataclasses import replace
from pathlib import Path
from typing import Optional

sys.dont_write_bytecode = True
from main import TOP  # noqa: E402
from plan import SHORT, Plan, select  # noqa: E402
from pool import Pool, Step  # noqa: E402

PRODUCT = ("--", "lib", "daemon")
CPUS = len(os.sched_getaffinity(0))


def git(*arguments: str) -> str:
    return subprocess.check_output(["git", "-C", str(TOP), *arguments], text=True, timeout=600)


def apply(source: Path, patch: str, *options: str) -> bool:
    return not subprocess.run(["git", "apply", *options], cwd=source, input=patch, text=True,
                              capture_output=True, timeout=600, check=False).returncode


def first_failure(directory: Path, steps: list[Step]) -> Optional[Step]:
    shutil.rmtree(directory, ignore_errors=True)
    pool = Pool(directory, CPUS, stops_at_failure=True)
    with contextlib.redirect_stdout(io.StringIO()):
        pool.run(steps)
    return next((step for step in steps if step.name in pool.outcomes and not pool.succeeded(step)), None)


def cheapest_first(plan: Plan) -> list[Step]:
    """The build, then the tests of the short run by the time that they took unchanged."""
    steps = select(plan.steps(omits_scenarios=True), list(SHORT))
    pool = Pool(plan.work, CPUS)
    pool.run(steps)
    build = next(step for step in steps if step.title == "compile")
    ignored = plan.make_variable("UNSANITIZED_TESTS")
    tests = [replace(step, needs=(build,)) for step in steps if step.stage != "build" and step.title not in ignored]
    return [build, *sorted(tests, key=lambda step: pool.outcomes[step.name].cpu_s)]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("work", type=Path, metavar="DIR", help='as for "cts/check --work"; remove it afterwards')
    parser.add_argument("--count", type=int, default=20, help="default: %(default)s")
    parser.add_argument("--seed", type=int, default=random.randrange(10 ** 6), help="default: random")
    arguments = parser.parse_args()
    plan = Plan(arguments.work.resolve(), CPUS)
    if subprocess.run([str(TOP / "cts/check"), "--strict", "--work", str(plan.work)], check=False).returncode:
        return 1
    (plan.work / "source.sha256").write_text("changed by reverts.py")
    steps = cheapest_first(plan)
    fixes = re.findall(r"(?m)^(\w+) (.*: Fix .*)", git("log", "--no-merges", "--format=%h %s", *PRODUCT))
    random.Random(arguments.seed).shuffle(fixes)
    print(f"seed {arguments.seed}, {len(fixes)} fixes", flush=True)
    tried = detected = drawn = 0
    while drawn < len(fixes) and tried < arguments.count:
        commit, subject = fixes[drawn]
        drawn += 1
        patch = git("show", commit, *PRODUCT)
        if not apply(plan.source, patch, "--reverse"):
            continue
        try:
            failure = first_failure(plan.work / commit, steps)
        finally:
            if not apply(plan.source, patch):
                sys.exit(f"cannot restore {commit} in {plan.source}")
        if failure is steps[0]:
            verdict = "not counted: does not compile"
        else:
            verdict = f"detected by {failure.title}" if failure else "NOT DETECTED"
            tried += 1
            detected += bool(failure)
        print(f"{commit} {subject}\n    {verdict}", flush=True)
    print(f"{detected} of {tried} detected; {drawn - tried} more were drawn and could not be reverted")
    return 0


if __name__ == "__main__":
    sys.exit(main())
