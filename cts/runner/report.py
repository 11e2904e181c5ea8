# SPDX-License-Identifier: GPL-2.0-or-later
"""The summary of cts/check. Every step that did not run to its end is reported."""

import re
import textwrap
from dataclasses import replace

from outcome import Outcome
from plan import may_skip
from pool import Pool, Step, clock

COSTLIEST_SHOWN = 8
TAILS_SHOWN = 5
CAUSES_SHOWN = 4


def judge(step: Step, outcome: Outcome, is_strict: bool) -> Outcome:
    allowed = [reason for reason in outcome.skips if not is_strict or may_skip(step, reason)]
    return replace(outcome, failed=outcome.failed + len(outcome.skips) - len(allowed), skips=allowed)


def elapsed_s(outcomes: list[Outcome]) -> float:
    """The time during which at least one of the steps was running."""
    total = end = 0.0
    for one in sorted(outcomes, key=lambda one: one.began):
        total += max(0.0, one.ended - max(one.began, end))
        end = max(end, one.ended)
    return total


def print_row(name: str, outcomes: list[Outcome]) -> None:
    print(f"{name:10} {sum(one.passed for one in outcomes):7} {sum(one.failed for one in outcomes):7}"
          f" {sum(len(one.skips) for one in outcomes):8} {clock(sum(one.cpu_s for one in outcomes)):>7}"
          f" {clock(elapsed_s(outcomes)):>8}")


def print_wrapped(text: str) -> None:
    print(textwrap.fill(text, 100, subsequent_indent="    ", break_long_words=False, break_on_hyphens=False))


def print_causes(pool: Pool, step: Step) -> None:
    """The failed cases of a Python test and their exceptions, for a reader who has only the last lines."""
    log = pool.log(step).read_text(encoding="utf-8", errors="replace")
    for line in re.findall(r"(?m)^(?:FAIL|ERROR|[\w.]*Error): .*", log)[:CAUSES_SHOWN]:
        print(f"    {line[:200]}")


def print_summary(pool: Pool, steps: list[Step], is_strict: bool) -> tuple[int, int]:
    """Returns the numbers of passed and failed cases."""
    ran = [step for step in steps if step.name in pool.outcomes]
    judged = {step.name: Outcome() for step in steps}
    judged.update({step.name: judge(step, pool.outcomes[step.name], is_strict) for step in ran})
    # Again, because a truncated log keeps only its end.
    for step in [step for step in ran if not pool.succeeded(step)][:TAILS_SHOWN]:
        print(pool.tail(step, 30))
    print("\nStage       Passed  Failed  Skipped     CPU  Elapsed (stages overlap)")
    for stage in dict.fromkeys(step.stage for step in steps):
        print_row(stage, [judged[step.name] for step in steps if step.stage == stage])
    print_row("total", list(judged.values()))
    costliest = sorted(ran, key=lambda step: -judged[step.name].cpu_s)[:COSTLIEST_SHOWN]
    print_wrapped("Most CPU time: " + ", ".join(f"{step.name} {clock(judged[step.name].cpu_s)}" for step in costliest))
    skipped: dict[str, list[str]] = {}
    for step in ran:
        outcome = pool.outcomes[step.name]
        for reason in dict.fromkeys(outcome.skips):
            skipped.setdefault(reason, []).append(step.name + (" (in part)" if outcome.passed else ""))
    for reason, names in skipped.items():
        print_wrapped(f"Skipped ({reason}): {', '.join(names)}")
    for step in ran:
        if judged[step.name].failed:
            print(f"FAIL {step.name}" + (" (unexpected skip)" if pool.succeeded(step) else ""))
            print_causes(pool, step)
    if len(ran) < len(steps):
        cause = "the run was stopped" if pool.is_stopping else "they need a step that failed"
        print(f"FAIL the run is incomplete; {len(steps) - len(ran)} steps are not in the table: {cause}")
        if pool.is_stopping:
            print(f"To continue, repeat the command with --work {pool.work}")
    failed = sum(one.failed for one in judged.values()) + (len(ran) < len(steps))
    return sum(one.passed for one in judged.values()), failed
