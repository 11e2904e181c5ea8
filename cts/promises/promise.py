# SPDX-License-Identifier: GPL-2.0-or-later
"""Counts and reports compatibility promises, and provides the lab in which they are checked.

A test is a sequence of parts, each of which builds on the state that the previous one left. A broken
promise does not stop the test. An exception stops only its part, and counts as a broken promise, as
does a wait that times out. A test also fails if it has not checked the expected number of promises.
"""

import os
import shutil
import sys
import tempfile
import traceback
from pathlib import Path
from typing import Any, Callable, Optional

HERE = Path(__file__).resolve().parent
TOP = HERE.parents[1]
sys.path.insert(0, f"{TOP}/cts/lab")
from lab import SKIPPED, Lab, LabError, LabTest, place, run_tests

TREE = os.environ.get("MUSTER_TREE", "")
NODES = ("node1", "node2", "node3")
# No promise expects a node to be lost because the machine is busy.
TOKEN_MS = 5000
POLL_S = 0.3

Part = Callable[[], Any]
results: list[bool] = []


def holds(promise: str, is_kept: object, detail: object = "") -> None:
    results.append(bool(is_kept))
    print(f"holds  {promise}" if is_kept else f"BROKEN {promise}: {' '.join(str(detail).split())[:600]}", flush=True)


def until(condition: Callable[[], Any]) -> Any:
    """Return the first true value of 'condition'; after the deadline, None."""
    try:
        return Lab.wait(condition, f"{condition.__code__.co_filename}:{condition.__code__.co_firstlineno}",
                        pause_s=POLL_S)
    except LabError as error:
        holds("the cluster reaches the expected state", False, error)
        return None


def run_parts(*parts: Part) -> None:
    for part in parts:
        try:
            part()
        except Exception as error:  # An incompatible response can cause any kind of error.
            traceback.print_exc(file=sys.stdout)
            holds(f'the part "{part.__name__}" runs to completion', False, repr(error))


class PromiseTest(LabTest):
    """One test on three nodes, which share the directory 'scratch' with it."""

    lab_options: tuple[str, ...] = ()
    remotes_count: Optional[int] = None
    scratch: str

    @classmethod
    def make_lab(cls) -> Lab:
        cls.scratch = tempfile.mkdtemp(prefix="muster-promises.", dir="/tmp")
        cls.addClassCleanup(shutil.rmtree, cls.scratch)
        os.chmod(cls.scratch, 0o755)
        shared = [f"--share={path}" for path in (cls.scratch, TOP, TREE)]
        lab = Lab(3, *shared, *cls.lab_options, token_ms=TOKEN_MS, remote=cls.remotes_count)
        # With daemon=False, the nodes would not have Muster installed.
        lab.has_daemon = "--no-daemon" not in cls.lab_options
        return lab

    def setUp(self) -> None:
        super().setUp()
        print(flush=True)  # Ends the line on which unittest has printed the name of the test.

    def install_spin(self) -> None:
        """The stored state of release 0.3 names this agent with its provider."""
        for node in (*NODES, "remote1"):
            self.lab.run(node, "install", f"{HERE}/0.3/Spin", "/usr/lib/ocf/resource.d/heartbeat/")

    def assert_promises(self, count: int) -> None:
        print(f"{sum(results)} promises hold, {results.count(False)} broken")
        self.assertTrue(all(results), 'see the lines with "BROKEN"')
        self.assertEqual(len(results), count, "unexpected number of promises")


def main(*needed: str) -> None:
    """Run the test, or skip it if one of the programs or files in 'needed' is missing."""
    missing = [name for name in needed if not (os.path.isabs(name) and os.path.exists(name))
               and not shutil.which(name, path=place.PATH)]
    if not TREE:
        print('MUSTER_TREE is not set; set it to the directory of "make install DESTDIR=DIRECTORY"')
    elif missing:
        print(f"not found: {', '.join(missing)}; cts/packages installs what tests need")
    else:
        run_tests()
    sys.exit(SKIPPED)
