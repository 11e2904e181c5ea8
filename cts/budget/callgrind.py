# SPDX-License-Identifier: GPL-2.0-or-later
"""Counts the instructions, allocations and system calls of a process with callgrind.

The counts include the libraries, but no child process. Callgrind writes one profile per thread,
and names each function with its call chain: "callee'caller'...".
"""

import collections
import re
from typing import Iterable, Iterator

# glibc selects its string functions by the processor. This leaves those that every x86-64 has.
BASELINE = ("GLIBC_TUNABLES=glibc.cpu.hwcaps=-AVX,-AVX2,-AVX_Fast_Unaligned_Load,-BMI2,-ERMS,"
            "-SSSE3,-SSE4_1,-SSE4_2")
CALLS = {"malloc": "allocations", "calloc": "allocations", "realloc": "allocations",
         "mu_spawn_start": "launches"}
# Reading a clock is a system call only under valgrind, and a futex only if the thread must wait.
INCIDENTAL = re.compile(r"[^']*(clock_gettime|gettimeofday|futex|lll_lock|pthread_cond|sem_post)|time\b")
Counts = dict[str, float]


def command(path: str, callers: int = 0) -> list[str]:
    """Return the prefix of a command. Its profiles are PATH-THREAD, or PATH.DUMP-THREAD."""
    return ["env", BASELINE, "valgrind", "--quiet", "--tool=callgrind", "--collect-systime=yes",
            "--separate-threads=yes", f"--separate-callers={callers}", "--separate-recs=1",
            "--read-inline-info=no", "--vgdb-poll=500", f"--callgrind-out-file={path}"]


def costs(profile: str) -> Iterator[tuple[str, str, int]]:
    """Yield call chain, metric and amount for the cost of each function without its callees."""
    names: dict[str, str] = {}
    current: dict[str, str] = {}
    lines = iter(profile.splitlines())
    for line in lines:
        key, _, value = line.partition("=")
        if key in ("fn", "cfn"):
            number, _, name = value.partition(" ")
            current[key] = names.setdefault(number, name)
        elif key == "calls":
            next(lines)  # The cost of the callee.
            if metric := CALLS.get(current["cfn"].partition("'")[0]):
                yield current["fn"], metric, int(value.split()[0])
        elif line and line[0] in "0123456789+-*":
            _position, instructions, *others = line.split()
            yield current["fn"], "instructions", int(instructions)
            if others and not INCIDENTAL.match(current["fn"]):
                yield current["fn"], "system-calls", int(others[0])


def count(profiles: Iterable[str], excluded: Iterable[str] = ()) -> Counts:
    """Add up the profiles, without the call chains that contain a string of 'excluded'."""
    chains: collections.Counter[tuple[str, str]] = collections.Counter()
    for profile in profiles:
        for chain, metric, amount in costs(profile):
            chains[chain, metric] += amount
    counts: Counts = collections.defaultdict(float)
    for (chain, metric), amount in chains.items():
        if not any(part in chain for part in excluded):
            counts[metric] += amount
    return counts
