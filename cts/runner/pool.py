# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs steps in parallel, in the order of their list, each after the steps that it needs.

Every step has a deadline, a log and a session of its own. Its outcome is stored in the work
directory, and a later run there repeats only the steps that were skipped or did not finish."""

import contextlib
import json
import os
import re
import signal
import subprocess
import time
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Optional

from outcome import Outcome, parse

# Time for a lab to remove its nodes.
GRACE_S = 20
SILENCE_S = 20


@dataclass
class Step:
    stage: str
    title: str
    command: list[str]
    directory: Path
    environment: dict[str, str]
    needs: tuple["Step", ...] = ()
    is_lab: bool = False
    # For a step that hangs: several times what the longest needs on a busy machine.
    deadline_s: float = 2400

    @property
    def name(self) -> str:
        return f"{self.stage}: {self.title}"

    @property
    def file_name(self) -> str:
        return re.sub(r"[^\w.]+", "-", self.name)


def clock(seconds: float) -> str:
    return f"{int(seconds) // 60}:{int(seconds) % 60:02}"


def accounting_cgroup(name: str) -> Optional[Path]:
    """Creates a cgroup that counts CPU time, including that of daemons and containers.

    Only in a hierarchy without controllers: elsewhere it would obstruct the limits of a lab."""
    with contextlib.suppress(OSError):
        for own in re.findall(r"(?m)^0::(.*)", Path("/proc/self/cgroup").read_text()):
            path = Path(f"/sys/fs/cgroup/unified{own}/muster-check-{os.getpid()}-{name}")
            path.mkdir()
            return path
    return None


class Process:
    """A running step."""

    def __init__(self, step: Step, log: Path, home: Path) -> None:
        self.step = step
        self.log = log
        self.began = time.time()
        self.deadline = time.monotonic() + step.deadline_s
        self.is_stopped = False
        self.cgroup = accounting_cgroup(step.file_name)
        procs = f"{self.cgroup}/cgroup.procs" if self.cgroup else os.devnull
        home.mkdir(parents=True, exist_ok=True)
        log.write_text("")
        with log.open("ab") as output:
            self.child = subprocess.Popen(
                ["/bin/sh", "-c", 'echo 0 >"$0"; exec "$@"', procs, *step.command],
                cwd=step.directory, env={"HOME": str(home), **step.environment},
                stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True)

    def signal(self, number: int) -> None:
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(self.child.pid, number)

    def stop(self, reason: str) -> None:
        if not self.is_stopped:
            self.is_stopped = True
            self.deadline = time.monotonic() + GRACE_S
            with self.log.open("a") as output:
                print(f"\ncts/check: {reason}", file=output)
            self.signal(signal.SIGTERM)

    def poll(self) -> Optional[Outcome]:
        """Returns the outcome once the step has exited."""
        pid, status, usage = os.wait4(self.child.pid, os.WNOHANG)
        if not pid:
            if time.monotonic() > self.deadline:
                if self.is_stopped:
                    self.signal(signal.SIGKILL)
                self.stop(f"timed out after {self.step.deadline_s:.0f} s")
            return None
        self.child.returncode = 1 if self.is_stopped else os.waitstatus_to_exitcode(status)
        self.signal(signal.SIGKILL)
        outcome = parse(self.child.returncode, self.log.read_text(encoding="utf-8", errors="replace"))
        outcome.began, outcome.ended = self.began, time.time()
        outcome.cpu_s = usage.ru_utime + usage.ru_stime
        if self.cgroup:
            with contextlib.suppress(OSError):
                outcome.cpu_s = int((self.cgroup / "cpu.stat").read_text().split()[1]) / 1e6
                for path, _, _ in os.walk(self.cgroup, topdown=False):
                    os.rmdir(path)
        return outcome


class Pool:
    def __init__(self, work: Path, cpus: int, stops_at_failure: bool = False) -> None:
        self.work = work
        # Tests wait for about half of their time. Labs also compete for locks in the kernel.
        self.steps_max = 2 * cpus
        self.labs_max = min(cpus + 1, 6)
        self.stops_at_failure = stops_at_failure
        self.is_stopping = False
        self.outcomes: dict[str, Outcome] = {}
        self.running: list[Process] = []
        self.began = self.printed = time.monotonic()
        (work / "logs").mkdir(parents=True, exist_ok=True)

    def log(self, step: Step) -> Path:
        return self.work / "logs" / f"{step.file_name}.log"

    def tail(self, step: Step, count: int) -> str:
        lines = self.log(step).read_text(encoding="utf-8", errors="replace").splitlines()[-count:]
        return "\n".join([f"---- the last lines of {self.log(step)}:",
                          *(f"  {line[:500]}" for line in lines), "----"])

    def succeeded(self, step: Step) -> bool:
        return step.name in self.outcomes and not self.outcomes[step.name].failed

    def say(self, text: str) -> None:
        self.printed = time.monotonic()
        print(f"{clock(self.printed - self.began):>5} {text}", flush=True)

    def can_start(self, step: Step) -> bool:
        return (not self.is_stopping and len(self.running) < self.steps_max
                and all(map(self.succeeded, step.needs))
                and not (step.is_lab and sum(one.step.is_lab for one in self.running) >= self.labs_max))

    def record(self, step: Step, outcome: Outcome, progress: str) -> None:
        self.outcomes[step.name] = outcome
        self.log(step).with_suffix(".json").write_text(json.dumps(asdict(outcome)))
        word = "FAIL" if outcome.failed else "ok" if outcome.passed else "SKIP"
        skips = f" ({len(outcome.skips)} skipped)" if outcome.passed and outcome.skips else ""
        self.say(f"{progress:>7} {word:4} {step.name}{skips}")
        if outcome.failed:
            print(self.tail(step, 60), flush=True)
            self.is_stopping |= self.stops_at_failure

    def run(self, steps: list[Step]) -> None:
        known = len(self.outcomes)
        for step in steps:
            with contextlib.suppress(FileNotFoundError):
                stored = json.loads(self.log(step).with_suffix(".json").read_text())
                if stored["failed"] or not stored["skips"]:
                    self.outcomes[step.name] = Outcome(**stored)
        if len(self.outcomes) > known:
            self.say(f"        reusing the results of {len(self.outcomes) - known} steps in {self.work}")
        try:
            self.drain([step for step in steps if step.name not in self.outcomes])
        finally:
            if self.running:  # After an exception, such as a closed standard output.
                self.is_stopping = True
                self.drain([])

    def drain(self, waiting: list[Step]) -> None:
        total = len(waiting)
        while True:
            for step in list(waiting):
                if self.can_start(step):
                    waiting.remove(step)
                    self.running.append(Process(step, self.log(step), self.work / "home" / step.file_name))
            if not self.running:
                return
            time.sleep(0.1)
            for process in list(self.running):
                if self.is_stopping:
                    process.stop("interrupted")
                outcome = process.poll()
                if outcome:
                    self.running.remove(process)
                if outcome and not self.is_stopping:
                    self.record(process.step, outcome, f"{total - len(waiting) - len(self.running)}/{total}")
            if time.monotonic() - self.printed > SILENCE_S and not self.is_stopping:
                self.say("        running " + ", ".join(one.step.name for one in self.running))
