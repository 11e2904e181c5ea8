#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Check lease.pml with Spin: it is safe with all rules, and unsafe without any one of them.

With switches as arguments (such as "RESTART NO_START_PAUSE"), search only that configuration, and
print the steps of the counterexample.
"""

import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

MODEL = Path(__file__).resolve().with_name("lease.pml")
STEP_S = 1800

# Each configuration, and the rules that it cannot do without.
CASES = {
    "DELAY LATE DRIFT EMPTY": [
        "BLOCK", "BLOCKING_SET", "ANSWER_AGE", "SEND_TIME", "FEED_LIMIT", "LATE_CHECK", "MARGIN",
        "WATCH_FIRST", "CHECK_FIRST", "NEW_LEASE_ID", "GIVE_BACK"],
    "RESTART RELEASE TERMS": [
        "START_EXPIRY", "START_PAUSE", "RELEASE_WAIT", "DURABLE_RELEASE", "BLOCKED_RELEASE",
        "SAME_BINDING"],
    "WITNESS DELAY RELEASE CRASH": ["STAMP_ORDER", "CRASH_WAIT"],
    "DISK DELAY RELEASE EMPTY": ["DISK_STILL", "DISK_REREAD", "DISK_BINDING"],
}


def run(work: str, *command: str) -> str:
    return subprocess.run(command, cwd=work, check=True, stdout=subprocess.PIPE, text=True,
                          timeout=STEP_S).stdout


def search(switches: str, optimization: str, shows_trail: bool = False) -> tuple[bool, int]:
    """Return whether the property holds, and the number of states that were visited."""
    spin = ["spin", *(f"-D{switch}" for switch in switches.split())]
    with tempfile.TemporaryDirectory() as work:
        shutil.copy(MODEL, work)
        run(work, *spin, "-a", MODEL.name)
        run(work, "cc", optimization, "-w", "-DSAFETY", "-DNOREDUCE", "-DNOFAIR", "-DMEMLIM=4096",
            *(["-DBFS"] if shows_trail else []), "-o", "pan", "pan.c")
        output = run(work, "./pan", "-E", "-n", "-m1000000", "-w22")
        is_safe = "assertion violated 0" not in output
        if shows_trail and not is_safe:
            print(run(work, *spin, "-t", "-p", "-g", MODEL.name))
    states = re.search(r"(\S+) states, stored", output)
    is_complete = "errors: 0" in output and not re.search("too small|not completed", output)
    if not states or (is_safe and not is_complete):
        sys.exit(f"the search of {switches} is incomplete:\n{output}")
    return is_safe, int(float(states[1]))


def expect(switches: str, should_be_safe: bool) -> bool:
    is_safe, states = search(switches, "-O1" if should_be_safe else "-O0")
    print(f"{'ok' if is_safe == should_be_safe else 'FAILED'}: {switches}: "
          f"{'safe' if is_safe else 'counterexample'}, {states} states", flush=True)
    return is_safe == should_be_safe


def main() -> int:
    if not shutil.which("spin") or not shutil.which("cc"):
        print("skipped: spin or cc is not installed")
        return 77
    if len(sys.argv) > 1:
        is_safe, states = search(" ".join(sys.argv[1:]), "-O2", shows_trail=True)
        print(f"{'safe' if is_safe else 'counterexample'}, {states} states")
        return 0 if is_safe else 1
    untested = (set(re.findall(r"\bNO_([A-Z_]+)", MODEL.read_text()))
                - {rule for rules in CASES.values() for rule in rules})
    if untested:
        sys.exit(f"no case removes these rules: {sorted(untested)}")
    results = []
    for switches, rules in CASES.items():
        results.append(expect(switches, True))
        results += [expect(f"{switches} NO_{rule}", False) for rule in rules]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
