#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares Muster's replacements for Pacemaker's commands with the installed 2.1.5 or 3.0.

Generated calls run on files and shadow copies with both. The exit code, the resulting files and
the output (standard output and standard error) are compared. Each call starts from the files
that Pacemaker's previous call left, so one difference is counted once. Every option in a tool's
--help-all must be generated, or its generator must say why not. Run it in the build directory.

Against 3.0, Muster runs with MUSTER_PACEMAKER=3. With --by-cib, the calls on files of 2.1.5 and
those with removed options get the answer of 2.1.5, and count as differences."""

import argparse
import difflib
import functools
import importlib
import os
import random
import re
import shlex
import subprocess
import sys
import tempfile
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from types import ModuleType

sys.dont_write_bytecode = True
import pacemaker3  # noqa: E402
from calls import Call, Sequence  # noqa: E402
from side import Outcome, Side, comparable_file, comparable_output, mask_stamps  # noqa: E402

ORACLE = Path("/usr/sbin")
SKIPPED = 77
# Percent of the calls.
REQUIRED = {"code and CIB": 98, "output": 90}
# SIGABRT and SIGSEGV, as Python and a shell report them.
CRASHED = (-6, -11, 134, 139)
COVERAGE_SEQUENCES = 3000


@dataclass
class Comparison:
    origin: str
    call: Call
    differences: dict[str, str]
    is_void: bool  # Pacemaker crashed, and Muster did not.


@functools.cache
def oracle_release() -> str:
    """Returns "2.1.5" or "3.0", or "" if neither is installed."""
    text = subprocess.run(["sh", "-c", f"{ORACLE}/cibadmin --version"], capture_output=True, text=True,
                          timeout=60, check=False).stdout
    found = re.match(r"Pacemaker (2\.1\.5|3\.0)\b", text)
    return found[1] if found and "Muster" not in text else ""


def generators_load(names: list[str]) -> dict[str, ModuleType]:
    found = sorted(path.stem.removeprefix("gen_") for path in Path(__file__).parent.glob("gen_*.py"))
    return {name: importlib.import_module(f"gen_{name}") for name in names or found}


def sequence_make(name: str, generator: ModuleType, seed: int) -> Sequence:
    rng = random.Random(f"{name} {seed}")
    sequence: Sequence = generator.generate(rng)
    return pacemaker3.extend(rng, sequence) if oracle_release() == "3.0" else sequence


def diff(theirs: str, ours: str) -> str:
    if oracle_release() == "3.0":
        theirs, ours = mask_stamps(theirs), mask_stamps(ours)
    return "\n".join(list(difflib.unified_diff(theirs.split("\n"), ours.split("\n"), n=1, lineterm=""))[2:])


def differences_find(theirs: Outcome, ours: Outcome) -> dict[str, str]:
    def files(outcome: Outcome) -> str:
        return "".join(f"{name}:\n{comparable_file(text)}\n" for name, text in outcome.files.items()
                       if theirs.files.get(name) != ours.files.get(name))

    def output(outcome: Outcome) -> str:
        return comparable_output(outcome.stdout + re.sub(r"(?m)^(?=.)", "stderr: ", outcome.stderr))

    found = {"code": diff(str(theirs.code), str(ours.code)), "CIB": diff(files(theirs), files(ours)),
             "output": diff(output(theirs), output(ours))}
    return {aspect: text for aspect, text in found.items() if text}


def sequence_play(origin: str, sequence: Sequence, oracle: Side, muster: Side) -> list[Comparison]:
    files = {**sequence.files, "cib.xml": sequence.cib}
    if sequence.is_shadow:
        files["shadow.work"] = sequence.cib
    comparisons = []
    for call in sequence.calls:
        theirs = oracle.run(call, files, sequence.is_shadow)
        ours = muster.run(call, files, sequence.is_shadow)
        is_void = theirs.code in CRASHED and ours.code not in CRASHED
        comparisons.append(Comparison(origin, call, differences_find(theirs, ours), is_void))
        files = theirs.files
    return comparisons


def options_missed(name: str, generator: ModuleType) -> list[str]:
    """Options of --help-all that no call uses, in its long or its short form."""
    missed = set()
    untested = generator.UNTESTED | pacemaker3.UNTESTED
    for tool in generator.TOOLS:
        texts = (subprocess.run([ORACLE / tool, option], capture_output=True, text=True, timeout=60,
                                check=False).stdout for option in ("--help-all", "--help"))
        for short, long in re.findall(r"(?m)^ {1,3}(?:(-[^-\s]), )?(--[a-z0-9-]+)", "".join(texts)):
            if not (long.startswith(("--help", "--version")) or f"{tool} {long}" in untested):
                missed.add((tool, short, long))
    for seed in range(COVERAGE_SEQUENCES):
        if not missed:
            break
        used = {(call.argv[0], word.split("=")[0])
                for call in sequence_make(name, generator, seed).calls for word in call.argv[1:]}
        missed = {(tool, short, long) for tool, short, long in missed
                  if not {(tool, short), (tool, long)} & used}
    return sorted({f"{tool} {long}" for tool, _, long in missed})


def sequences_draw(generators: dict[str, ModuleType], seed: int, calls: int) -> list[tuple[str, Sequence]]:
    """The same number of calls from each generator."""
    drawn = []
    for name, generator in generators.items():
        count, own_seed = 0, seed
        while count * len(generators) < calls:
            sequence = sequence_make(name, generator, own_seed)
            stamps = " ".join(re.findall(r'(?:crm_feature_set|validate-with)="([^"]*)"', sequence.cib)[:2])
            drawn.append((f"--only {name} --seed {own_seed} ({stamps})", sequence))
            count += len(sequence.calls)
            own_seed += 1
    return drawn


def report(comparisons: list[Comparison], shown: int) -> dict[str, float]:
    """Prints differences and a line for each tool; returns the shares that REQUIRED names."""
    print(f"{sum(one.is_void for one in comparisons)} calls are not counted: Pacemaker crashed")
    comparisons = [one for one in comparisons if not one.is_void]
    different = sorted((one for one in comparisons if one.differences),
                       key=lambda one: list(one.differences) == ["output"])
    for one in different[:shown]:
        env = [f"{name}={value}" for name, value in one.call.env.items()]
        print(f"== {one.origin}: {shlex.join(env + one.call.argv)[:600]}")
        for aspect, text in one.differences.items():
            print(f"{aspect} (- Pacemaker, + Muster):", *text.split("\n")[:24], sep="\n  ")
    counts: dict[str, Counter[str]] = {}
    for one in comparisons:
        same = ["calls"] + [aspect for aspect in ("code", "CIB", "output") if aspect not in one.differences]
        same += ["code and CIB"] if {"code", "CIB"} <= set(same) else []
        for tool in (one.call.argv[0], "~all"):
            counts.setdefault(tool, Counter()).update(same)
    for tool, count in sorted(counts.items()):
        print(f"{tool.lstrip('~'):14} {count['calls']:5} calls, the same:",
              ", ".join(f"{aspect} {100 * count[aspect] / count['calls']:.1f} %"
                        for aspect in ("code", "CIB", "code and CIB", "output")))
    return {aspect: 100 * counts["~all"][aspect] / len(comparisons) for aspect in REQUIRED}


def arguments_parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--calls", type=int, default=800, help="default: %(default)s")
    parser.add_argument("--seed", type=int, default=1, help="of the first sequence of each generator")
    parser.add_argument("--only", action="append", default=[], metavar="NAME", help="use gen_NAME.py only")
    parser.add_argument("--show", type=int, default=10, metavar="N", help="print the first N differences")
    parser.add_argument("--cache", type=Path, metavar="DIRECTORY", help="keep Pacemaker's outcomes there")
    parser.add_argument("--program", type=Path, default=Path("tools/crm_attribute"), help="Muster's program")
    parser.add_argument("--by-cib", action="store_true", help="do not set MUSTER_PACEMAKER=3 against 3.0")
    return parser.parse_args()


def main() -> int:
    arguments = arguments_parse()
    if not oracle_release():
        print("skipped: neither Pacemaker 2.1.5 nor 3.0 is installed")
        return SKIPPED
    generators = generators_load(arguments.only)
    if arguments.cache:
        arguments.cache /= oracle_release()
        arguments.cache.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as links, ThreadPoolExecutor(os.cpu_count()) as pool:
        sequences = sequences_draw(generators, arguments.seed, arguments.calls)
        for tool in {call.argv[0] for _, sequence in sequences for call in sequence.calls}:
            (Path(links) / tool).symlink_to(arguments.program.resolve())
        env = {"MUSTER_PACEMAKER": "3"} if oracle_release() == "3.0" and not arguments.by_cib else {}
        oracle, muster = Side(ORACLE, arguments.cache), Side(Path(links), env=env)
        played = pool.map(lambda one: sequence_play(one[0], one[1], oracle, muster), sequences)
        shares = report([one for comparisons in played for one in comparisons], arguments.show)
    checks = {f"{aspect} the same in at least {share} %": shares[aspect] >= share
              for aspect, share in REQUIRED.items()}
    for name, generator in generators.items():
        missed = options_missed(name, generator)
        checks[f"gen_{name}.py uses every option" + "".join(f"\n  not {one}" for one in missed)] = not missed
    for check, holds in checks.items():
        print("ok" if holds else "FAIL", check)
    print(f"{sum(checks.values())} passed, {len(checks) - sum(checks.values())} failed")
    return 0 if all(checks.values()) else 1


if __name__ == "__main__":
    sys.exit(main())
