# SPDX-License-Identifier: GPL-2.0-or-later
"""Divides the time of cts/soak among the kinds, runs their batches, and reports the results.

Only a batch that exits with status 0 has passed. The summary names every kind, case and batch
that did not run to its end.
"""

import os
import random
import re
import shlex
import shutil
import subprocess
import time
from pathlib import Path
from typing import Optional

from soak_runner import ledger
from soak_runner.kinds import MAKE, STEPS, TOP, Kind
from soak_runner.workspace import Result, Workspace

BATCH_S = 30  # Batches of many seeds grow to this time,
GROWTH_MAX = 8  # by at most this factor at once.
FAILURES_MAX = 10
HANG_S = 3600


def format_time(seconds: float) -> str:
    return f"{seconds:.0f} s" if seconds < 120 else f"{seconds / 60:.0f} min"


def format_seeds(kind: Kind, spans: list[range]) -> str:
    return " ".join(kind.span.format(first=span[0], last=span[-1], count=len(span)) for span in spans)


class Progress:
    """What one kind has done in this run."""

    def __init__(self, kind: Kind) -> None:
        self.kind = kind
        self.cases: list[str] = []
        self.passed = self.failed = self.seeds = 0
        self.used_s = 0.0
        self.count = 1  # Seeds per range in the last batch.
        self.last_s = 0.0  # The time of the last batch.
        self.failures: list[str] = []
        self.notes: list[str] = []
        self.is_closed = False

    def finished(self) -> int:
        return self.passed + self.failed

    def close(self, note: str) -> None:
        self.is_closed = True
        self.notes.append(note)

    def resize(self, target_s: float) -> None:
        if self.last_s and re.search("{last}|{count}", self.kind.span):
            self.count = max(1, int(self.count * min(GROWTH_MAX, target_s / self.last_s)))


class Soak:
    def __init__(self, kinds: list[Kind], workspace: Workspace, batches_max: Optional[int]) -> None:
        self.progress = [Progress(kind) for kind in kinds]
        self.workspace = workspace
        self.batches_max = batches_max
        self.built: dict[str, Result] = {}
        self.build_failures: list[str] = []

    def count_failed(self) -> int:
        return len(self.build_failures) + sum(each.failed for each in self.progress)

    def find_runnable(self) -> list[Progress]:
        return [each for each in self.progress if not each.is_closed and each.finished() != self.batches_max
                and each.kind.batch_s <= self.workspace.left_s()]

    def install_packages(self) -> None:
        """The time budget does not stop this, because that would leave packages half installed."""
        group = "soak" if any(each.kind.programs for each in self.find_runnable()) else "build"
        if os.geteuid() == 0 and (group == "soak" or self.workspace.has_own_build):
            if subprocess.run([TOP / "cts/packages", group], check=False, timeout=HANG_S).returncode:
                self.workspace.report(f'"cts/packages {group}" failed; continuing with the installed packages')

    def admit(self, progress: Progress) -> None:
        missing = [program for program in progress.kind.programs
                   if not shutil.which(program, path=self.workspace.environment["PATH"])]
        if progress.kind.needs_root and os.geteuid() != 0:
            progress.close("requires root")
        elif missing:
            progress.close(f'not installed: {", ".join(missing)}; run "sudo cts/packages soak"')
        else:
            progress.cases = list(progress.kind.cases())
            random.shuffle(progress.cases)

    def build(self, progress: Progress) -> None:
        """Closes the kind unless all of its steps succeed."""
        workspace = self.workspace
        for step in ["source", "configure"] * workspace.has_own_build + list(progress.kind.steps):
            if step not in self.built:
                workspace.report(f"build: {step}")
                logs = workspace.work / f"logs/build-{len(self.built) + 1}"
                command = workspace.expand(STEPS.get(step, MAKE + step))
                self.built[step] = workspace.execute(f"build: {step}", command, logs, HANG_S)
                if self.built[step] not in (Result.PASSED, Result.STOPPED):
                    self.build_failures.append(
                        f'FAIL build: {step}; if a package is missing, run "sudo cts/packages soak"\n'
                        f"  log:    {logs}/log\n  repeat: {command}")
            if self.built[step] != Result.PASSED:
                progress.close(f'the build step "{step}" did not finish')
                return

    def draw(self, progress: Progress) -> list[range]:
        kind = progress.kind
        if not kind.ranges:
            return []
        path = self.workspace.state / f"{kind.name}.seeds"
        excluded = ledger.parse((TOP / kind.regressions).read_text(encoding="utf-8")) if kind.regressions else []
        spans = ledger.draw(path, kind.ranges, progress.count, excluded)
        note = f"a range has no new seeds; to run them again, delete {path}"
        if len(spans) < len(kind.ranges) and note not in progress.notes:
            progress.notes.append(note)
        return spans

    def find_failures(self, kind: Kind, case: str, output: str) -> dict[str, str]:
        """Returns the first message of each failed seed or input, by the command that repeats it."""
        found: dict[str, str] = {}
        for line in output.splitlines() if kind.failure else []:
            if match := re.search(kind.failure, line):
                command = self.workspace.expand(
                    kind.repeat or kind.command, case=case, failed=shlex.quote(match[1]),
                    seeds=format_seeds(kind, ledger.parse(match[1])))
                found.setdefault(command, line)
        return found

    def run_batch(self, progress: Progress) -> None:
        kind, workspace = progress.kind, self.workspace
        spans = self.draw(progress)
        if kind.ranges and not spans:
            progress.is_closed = True
            return
        seeds = sum(map(len, spans))
        case = progress.cases[progress.finished() % len(progress.cases)]
        title = f"{kind.name} {case}".strip()
        if spans:
            title += f", {seeds} seeds" if seeds > 1 else f", seed {spans[0][0]}"
        logs = workspace.work / f"logs/{kind.name}-{progress.finished() + 1}"
        command = workspace.expand(kind.command, case=case, seeds=format_seeds(kind, spans), logs=logs)
        started = time.monotonic()
        result = workspace.execute(title, command, logs, HANG_S + 4 * kind.batch_s)
        progress.last_s = time.monotonic() - started
        progress.used_s += progress.last_s
        result = self.record(progress, result, case, command, logs)
        workspace.report(f"{title}: {result.value} ({format_time(progress.last_s)})")
        if not progress.is_closed:
            progress.seeds += seeds
        if len(progress.failures) >= FAILURES_MAX:
            progress.close(f"stopped after {len(progress.failures)} failures")
        if not kind.ranges and progress.finished() == len(progress.cases):
            progress.is_closed = True

    def record(self, progress: Progress, result: Result, case: str, command: str, logs: Path) -> Result:
        """A stopped batch has failed if it had already reported a failure."""
        output = (logs / "log").read_text(encoding="utf-8", errors="replace")
        last_line = output.strip().splitlines()[-1]
        found = self.find_failures(progress.kind, case, output)
        if result == Result.STOPPED:
            progress.close("a batch was stopped before it finished")
        elif result == Result.SKIPPED:
            progress.close(last_line)
        if result != Result.FAILED and not found:
            progress.passed += result == Result.PASSED
            shutil.rmtree(logs)
            return result
        progress.failed += 1
        progress.failures += [f"FAIL {progress.kind.name}: {message[:200]}\n  log:    {logs}/log\n  repeat: {repeat}"
                              for repeat, message in (found or {command: last_line}).items()]
        return Result.FAILED

    def run(self) -> None:
        self.install_packages()
        for progress in self.progress:
            self.admit(progress)
        while runnable := self.find_runnable():
            progress = min(runnable, key=lambda each: each.used_s)
            self.build(progress)
            if progress in self.find_runnable():
                progress.resize(min(BATCH_S, self.workspace.left_s() / (len(runnable) + 1)))
                self.run_batch(progress)

    def describe(self, progress: Progress) -> str:
        if not progress.finished():
            reason = "interrupted" if self.workspace.is_interrupted else \
                f"a batch needs about {format_time(progress.kind.batch_s)}; increase --time, or name fewer kinds"
            return "LEFT OUT: " + ("; ".join(progress.notes) or reason)
        text = f"{progress.passed} of {progress.finished()} batches passed in {format_time(progress.used_s)}"
        parts = [text + f" (seeds: {progress.seeds})" * bool(progress.seeds), *progress.notes]
        if omitted := progress.cases[progress.finished():]:
            parts.append("LEFT OUT: " + ", ".join(sorted(omitted)))
        return "; ".join(parts)

    def summarize(self) -> None:
        for failure in self.build_failures + [text for each in self.progress for text in each.failures]:
            print(failure)
        for progress in self.progress:
            print(f"{progress.kind.name:18}{self.describe(progress)}")
        if self.count_failed():
            print(f"Delete {self.workspace.work} when you no longer need the failures.")
        print(f"{sum(each.passed for each in self.progress)} passed, {self.count_failed()} failed")
