# SPDX-License-Identifier: GPL-2.0-or-later
"""The directories of one run of cts/soak, and the commands that run in them.

A command is stopped, with its process group, at the deadline or after a signal. It then has
CLEANUP_S to take down its labs and guests.
"""

import contextlib
import enum
import os
import shlex
import shutil
import signal
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Optional

from soak_runner.kinds import TOP

CLEANUP_S = 30
POLL_S = 0.05
PROGRESS_S = 60


class Result(enum.Enum):
    PASSED = "passed"
    FAILED = "FAILED"
    SKIPPED = "skipped"
    STOPPED = "stopped before it finished"


def stop(process: "subprocess.Popen[bytes]") -> None:
    end = time.monotonic() + CLEANUP_S
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGINT)
        while time.monotonic() < end:
            time.sleep(POLL_S)
            process.poll()
            os.killpg(process.pid, 0)
        os.killpg(process.pid, signal.SIGKILL)
    process.wait(CLEANUP_S)


class Workspace:
    def __init__(self, build: Optional[Path], state: Path, budget_s: int) -> None:
        self.started = time.monotonic()
        self.budget_s = budget_s
        self.is_interrupted = False
        self.state = state
        # The nodes of a lab have their own /tmp, and run programs as other users.
        self.work = Path(tempfile.mkdtemp(prefix="muster-soak.", dir="/var/tmp"))
        self.work.chmod(0o755)
        self.has_own_build = build is None
        self.source = TOP if build else self.work / "source"
        self.build = build.resolve() if build else self.source / "build"
        self.build.mkdir(parents=True, exist_ok=True)
        cache = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
        self.environment = dict(
            os.environ, PATH=f"/usr/lib/ccache:{os.environ.get('PATH', os.defpath)}:/usr/sbin:/sbin",
            CCACHE_BASEDIR=str(self.source), CCACHE_NOHASHDIR="1", MAKEFLAGS="",
            # The packages are built with another home directory, and under a temporary name.
            CCACHE_DIR=os.environ.get("CCACHE_DIR") or f"{cache}/ccache", CCACHE_IGNOREOPTIONS="-ffile-prefix-map=*",
            PYTHONDONTWRITEBYTECODE="1", PYTHONUNBUFFERED="1")

    def interrupt(self, *_: object) -> None:
        self.is_interrupted = True

    def left_s(self) -> float:
        return 0 if self.is_interrupted else self.started + self.budget_s - time.monotonic()

    def report(self, text: str) -> None:
        minutes, seconds = divmod(int(time.monotonic() - self.started), 60)
        print(f"[{minutes:3}:{seconds:02}] {text}", flush=True)

    def expand(self, template: str, **fields: object) -> str:
        """Returns a command that works in any directory."""
        paths = {"top": TOP, "source": self.source, "build": self.build, "work": self.work, "state": self.state}
        return ("(cd {build} && " + template + ")").format(
            **fields, **{name: shlex.quote(str(path)) for name, path in paths.items()})

    def execute(self, title: str, command: str, logs: Path, timeout_s: float) -> Result:
        """Writes the output to the file "log" in 'logs'. A command that times out has failed."""
        logs.mkdir(parents=True)
        started = reported = time.monotonic()
        with (logs / "log").open("a", encoding="utf-8") as log:
            print(command, file=log, flush=True)
            process = subprocess.Popen(
                command, shell=True, stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=os.setpgrp,
                env=dict(self.environment, TMPDIR=str(logs), MUSTER_LAB_LOGS=str(logs)))
            try:
                while process.poll() is None:
                    if self.left_s() <= 0:
                        return Result.STOPPED
                    if time.monotonic() > started + timeout_s:
                        print(f"cts/soak: timed out after {timeout_s:.0f} s", file=log, flush=True)
                        return Result.FAILED
                    if time.monotonic() > reported + PROGRESS_S:
                        reported = time.monotonic()
                        self.report(f"{title}: running; see {log.name}")
                    time.sleep(POLL_S)
            finally:
                if process.returncode is None:
                    stop(process)
        return {0: Result.PASSED, 77: Result.SKIPPED}.get(process.wait(0), Result.FAILED)

    def remove(self) -> None:
        shutil.rmtree(self.work)
