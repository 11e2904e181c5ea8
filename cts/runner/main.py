# SPDX-License-Identifier: GPL-2.0-or-later
"""Install the packages that the tests need, build a copy of this tree, and test it.

The last line is "N passed, N failed". Tests that cannot run here, for example without root or
namespaces, are listed as skipped. The logs are kept after a failure."""

import argparse
import hashlib
import os
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from plan import FULL, SHORT, Plan, matches, select
from pool import Pool, Step
from report import print_summary

TOP = Path(__file__).resolve().parents[2]


class UsageError(Exception):
    pass


def parse_arguments() -> argparse.Namespace:
    def table(stages: dict[str, str]) -> str:
        return "".join(f"  {name:11} {text}\n" for name, text in stages.items())

    parser = argparse.ArgumentParser(
        prog="cts/check", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter,
        epilog=f"default stages:\n{table(SHORT)}\n--full adds:\n{table(FULL)}\n"
               "MUSTER_CASES names a directory of test cases from other projects; see cts/README.")
    parser.add_argument("names", nargs="*", metavar="NAME", help="run only this stage or test, such as test_state")
    parser.add_argument("--full", action="store_true", help="run all stages")
    parser.add_argument("--strict", action="store_true", help="count an unexpected skip as a failure")
    parser.add_argument("--fail-fast", action="store_true", help="stop when a step fails")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)), metavar="N",
                        help="the number of processors to keep busy (default: %(default)s)")
    parser.add_argument("--work", type=Path, metavar="DIR",
                        help="keep builds and logs in DIR, and reuse its results; the source must be unchanged")
    arguments = parser.parse_intermixed_args()
    if arguments.full and arguments.names:
        parser.error("--full runs all stages; omit it to run only the named ones")
    if arguments.jobs < 1:
        parser.error("--jobs must be at least 1")
    if arguments.work and arguments.work.resolve().is_relative_to(TOP):
        parser.error("--work is inside the tree that is copied; name a directory outside it")
    if arguments.work and arguments.work.exists() and not arguments.work.is_dir():
        parser.error(f"--work: {arguments.work} is not a directory")
    return arguments


def resolve_cases() -> None:
    """Makes MUSTER_CASES absolute, because tests run in another directory."""
    cases = os.environ.pop("MUSTER_CASES", "")
    if cases:
        if not all(Path(cases, name).is_dir() for name in ("conformance", "crm-syntax")):
            raise UsageError(f'MUSTER_CASES: "{cases}" lacks conformance/ or crm-syntax/; correct or unset it')
        os.environ["MUSTER_CASES"] = os.path.abspath(cases)


def copy_source(work: Path) -> None:
    """Copies the tree to WORK/src, unless the results there are for the same source."""
    stamp = work / "source.sha256"
    work.mkdir(parents=True, exist_ok=True)
    if not stamp.exists() and any(work.iterdir()):
        raise UsageError(f"{work} is not empty; name a new directory")
    with tempfile.TemporaryDirectory(dir=work) as parent:
        copy = Path(parent, "src")
        subprocess.run([str(TOP / "cts/copy_source"), str(copy)], check=True, timeout=600)
        digest = hashlib.sha256(os.fsencode(os.environ.get("MUSTER_CASES", "")))
        for path in sorted(copy.rglob("*")):
            if path.is_file() and ".git" not in path.relative_to(copy).parts:
                digest.update(bytes(path.relative_to(copy)) + b"%o" % path.stat().st_mode + path.read_bytes())
        if not stamp.exists():
            copy.rename(work / "src")
            stamp.write_text(digest.hexdigest())
        elif stamp.read_text() != digest.hexdigest():
            raise UsageError(f"{work} has the results of another source or MUSTER_CASES; name a new directory")


def run_steps(pool: Pool, plan: Plan, names: list[str]) -> list[Step]:
    """Returns the steps that had to run."""
    setup = plan.setup()
    pool.run(setup)
    if not all(map(pool.succeeded, setup)):
        return setup
    steps = select(plan.steps(omits_scenarios="scenarios" in names), names)
    for name in names:
        if not any(matches(step, name) for step in steps):
            raise UsageError(f'no stage or test is named "{name}"; see "cts/check --help"')
    # The later stages install packages, which must not appear in the middle of a test.
    pool.run([step for step in steps if step.stage in SHORT])
    pool.run(steps)
    return setup + steps


def check(arguments: argparse.Namespace, work: Path) -> bool:
    resolve_cases()
    print(f"cts/check: building in {work}", flush=True)
    copy_source(work)
    pool = Pool(work, arguments.jobs, arguments.fail_fast)
    for number in signal.SIGHUP, signal.SIGINT, signal.SIGTERM:
        if number != signal.SIGHUP or signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, lambda *_: setattr(pool, "is_stopping", True))
    names = arguments.names or [*SHORT, *(FULL if arguments.full else ())]
    steps = run_steps(pool, Plan(work, arguments.jobs), names)
    passed, failed = print_summary(pool, steps, arguments.strict)
    if not failed and not any(pool.outcomes[step.name].passed for step in steps
                              if any(matches(step, name) for name in names)):
        print("FAIL none of the named tests could run here")
        failed = 1
    if not arguments.names and not arguments.full:
        print(f'"cts/check --full" adds: {", ".join(FULL)}')
    if failed:
        print(f"The build and the logs are in {work}")
    print(f"{passed} passed, {failed} failed")
    return not failed


def main() -> int:
    arguments = parse_arguments()
    os.umask(0o022)
    work = (arguments.work or Path(tempfile.mkdtemp(prefix="muster-check."))).resolve()
    try:
        status = 0 if check(arguments, work) else 1
    except (UsageError, OSError, subprocess.SubprocessError) as error:
        print(f"cts/check: {error}", file=sys.stderr)
        status = 2
    except KeyboardInterrupt:
        status = 130
    if status != 1 and not arguments.work:
        shutil.rmtree(work, ignore_errors=True)
    return status


if __name__ == "__main__":
    sys.exit(main())
