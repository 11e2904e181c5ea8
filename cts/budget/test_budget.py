#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Compare what musterd and muster cost with budgets.txt; see cts/budget/README."""

import argparse
import contextlib
import functools
import os
import shutil
import statistics
import sys
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../lab")
import programs
import scenarios
import table
from lab import SKIPPED, run_tests

ROUNDS = 8
TREE = os.environ.get("MUSTER_TREE")
REFERENCE, BUDGETS = table.read()


class Meter:
    """Starts the lab when it is first needed. The budgets of a scenario share its samples."""

    def __init__(self, stack, profiles):
        self.stack, self.profiles = stack, profiles
        self.samples = {}
        self.error = None

    @functools.cached_property
    def cluster(self):
        return self.stack.enter_context(scenarios.running(self.profiles))

    def run(self, scenario):
        if scenario == "heap":
            return scenarios.heap()
        if self.error:
            raise RuntimeError(f"not measured, because the lab has failed: {self.error}")
        try:
            return self.cluster.measure(scenario)
        except Exception as error:
            self.error = error
            self.stack.__exit__(*sys.exc_info())  # Keeps the logs.
            raise

    def figures(self, budget):
        """Yield the figure of each round. A round runs only when its figure is needed."""
        if budget.scenario == "size":
            yield programs.size(TREE, budget.program)
            return
        samples = self.samples.setdefault(budget.scenario, [])
        for number in range(ROUNDS):
            if number == len(samples):
                samples.append(self.run(budget.scenario))
            yield samples[number][budget.program, budget.metric]


class Budgets(unittest.TestCase):
    """main() adds a test for each budget."""

    def check(self, budget, meter, build):
        if reason := programs.why_incomparable(build, REFERENCE, budget.metric):
            self.skipTest(reason)
        # Timing disturbs single rounds, but a change of the code shows in all of them.
        for figure in meter.figures(budget):
            print(f"{figure:,.0f} ({figure / budget.amount - 1:+.0%})", end=" ", flush=True)
            if not budget.problem(figure):
                return
        self.fail(f"{budget.scenario}: {figure:,.0f} {budget.metric} of {budget.program} instead of"
                  f" {budget.amount:,}: {budget.problem(figure)} with"
                  f' "cts/budget/test_budget.py --update {budget.scenario}"')


def update(budgets, meter, build):
    if build != REFERENCE and budgets != BUDGETS:
        sys.exit("cannot update single scenarios: the other budgets are for a different build;"
                 " build as budgets.txt states, or update all scenarios")
    medians = {}
    for budget in budgets:
        figures = list(meter.figures(budget))
        medians[budget] = statistics.median(figures)
        print(budget, " measured:", *(f"{figure:,.0f}" for figure in figures), flush=True)
    table.rewrite(build, medians)


def parse_options():
    names = list(dict.fromkeys(budget.scenario for budget in BUDGETS))
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("scenario", nargs="*", default=names, help=f"default: {', '.join(names)}")
    parser.add_argument("--update", action="store_true", help="write the figures to budgets.txt")
    parser.add_argument("--profiles", metavar="DIR", type=Path, help="keep callgrind's profiles")
    options = parser.parse_args()
    if unknown := set(options.scenario) - set(names):
        parser.error(f'unknown scenario "{min(unknown)}"; expected one of {", ".join(names)}')
    if options.profiles:
        options.profiles.mkdir(parents=True, exist_ok=True)
    return options


def main():
    options = parse_options()
    if os.geteuid() != 0 or not TREE or not shutil.which("valgrind"):
        print('needs root, valgrind, and MUSTER_TREE=DIR after "make install DESTDIR=DIR"')
        sys.exit(SKIPPED)
    budgets = [budget for budget in BUDGETS if budget.scenario in options.scenario]
    build = programs.describe(TREE)
    reasons = [programs.why_incomparable(build, REFERENCE, budget.metric) for budget in budgets]
    with contextlib.ExitStack() as stack:
        meter = Meter(stack, options.profiles)
        if options.update:
            update(budgets, meter, build)
            return
        if all(reasons):
            print(reasons[0])
            sys.exit(SKIPPED)
        # The order of the table needs one lab at a time, and no reboot after the failover.
        for number, budget in enumerate(budgets):
            setattr(Budgets, "_".join((f"test_{number:02}", *budget[:3])).replace("-", "_"),
                    lambda test, budget=budget: test.check(budget, meter, build))
        del sys.argv[1:]
        run_tests(is_measurement=True)


if __name__ == "__main__":
    main()
