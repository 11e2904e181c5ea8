# SPDX-License-Identifier: GPL-2.0-or-later
"""The stages of cts/check and their steps.

Tests are discovered, in the Makefile and by their file names, so a new one cannot be forgotten.
No test runs twice on one build. A test sees neither the caller's home directory nor variables
that could change its result."""

import os
import subprocess
from dataclasses import replace
from pathlib import Path

from pool import Step

SHORT = {
    "build": "gcc -O2, with warnings as errors",
    "tests": 'the deterministic tests ("make check-quick")',
    "scenarios": "the main capabilities on real clusters",
}
FULL = {
    "dist": "the tarball, and Debian packages built from it",
    "sanitize": "clang with ASan and UBSan: the tests, and the daemons in a lab",
    "lab": "all other tests on real clusters",
    "promises": "programs and stored data of earlier releases",
    "databases": "real databases and agents under a writing client",
    "budget": "instructions, allocations and system calls",
    "slow": 'the rest of "make check", and 5,000 calls compared with Pacemaker',
    "lint": "shell, Python, JavaScript and C",
}

# title: a program in cts/lab, and its classes or cases (default: all). The longest are first.
SCENARIOS = {
    "commands": ["test_cli.py"],
    "failover": ["test_cluster.py",
                 "Cluster.test_node_loss_does_not_wait_for_a_slow_start",
                 "Cluster.test_nothing_starts_elsewhere_while_fencing_fails",
                 "Cluster.test_isolated_node_stops_and_never_fences"],
    "self-fencing": ["test_self_fencing.py", "Witness"],
    "rolling update": ["test_update.py", "PairWithRemotes"],
    "jobs": ["test_jobs.py", "Options", "Outcomes"],
    "apply and rollback": ["test_revisions.py"],
    "drills": ["test_drill.py"],
    "remote nodes": ["test_remote.py"],
    "daemon restarts": ["test_daemon.py"],
    "history": ["test_history.py"],
    "power loss": ["test_cluster.py", "Cluster.test_configuration_and_services_survive_the_loss_of_all_power"],
}
# Together they run musterd, muster-remoted, muster-guard, muster-witness and muster-job.
SANITIZED_SCENARIOS = ("self-fencing", "jobs", "remote nodes", "daemon restarts")

PACKAGE_LABS = ("test_guides", "test_adopt", "test_adopt_settings", "test_adopt_sbd", "test_package",
                "test_guard_units")
# They start first, so that none is left to run alone at the end.
LONG_TESTS = (*PACKAGE_LABS, "test_chaos", "test_minority", "test_self_fencing", "test_recovery",
              "test_upgrade", "test_update_database", "test_update", "test_systemd", "test_substitute",
              "test_protect_data", "sim", "test_job_starvation", "growth", "reasons", "test_daemon", "test_http")

INHERITED = ("TMPDIR", "MUSTER_CASES", "MUSTER_LAB_LOGS", "MUSTER_OLD_TREE")


def longest_first(paths: list[str]) -> list[str]:
    rank = {name: index for index, name in enumerate(LONG_TESTS)}
    return sorted(paths, key=lambda path: (rank.get(Path(path).stem, len(rank)), path))


class Plan:
    """The steps for the copy of the source in WORK/src."""

    def __init__(self, work: Path, cpus: int) -> None:
        self.work = work
        self.source = work / "src"
        self.make = f"make -j{cpus}"
        self.cache = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
        self.environment = {
            # The system's Python is first: a version manager's wrapper costs 0.15 s for each start.
            "PATH": f"/usr/lib/ccache:{work}/bin:{os.environ.get('PATH', os.defpath)}:/usr/sbin:/sbin",
            "LC_ALL": "C.UTF-8",
            "SHELL": "/bin/bash",  # For tmux; unlike dash, it replaces itself with the command.
            # Explicit, because tests and debhelper have other home directories.
            "CCACHE_DIR": f"{self.cache}/ccache", "CCACHE_BASEDIR": str(work), "CCACHE_NOHASHDIR": "1",
            # dpkg maps its temporary directory to ".", so that name changes no object.
            "CCACHE_IGNOREOPTIONS": "-ffile-prefix-map=*",
            "MUSTER_LAB_LOGS": f"{work}/logs",
            **{name: value for name, value in os.environ.items()
               if name in INHERITED or name.startswith("CCACHE_")}}

    def shell(self, stage: str, title: str, script: str, *needs: Step) -> Step:
        """A step that installs, builds or lints, with the caller's proxies and caches."""
        return Step(stage, title, ["sh", "-ec", script], self.work, {**os.environ, **self.environment}, needs)

    def setup(self) -> list[Step]:
        """The steps that must have run before steps() can read the Makefile."""
        packages = self.shell("build", "install the compiler and libraries", "src/cts/packages build")
        return [packages, self.shell("build", "configure", """
            mkdir -p bin gcc
            [ ! -x /usr/bin/python3 ] || ln -sf /usr/bin/python3 bin
            autoreconf -fi src
            # Tests write no bytecode, and start muster-lab hundreds of times.
            python3 -m compileall -q src/tools/lab/muster_lab
            cd gcc
            ../src/configure -q --enable-werror CC=gcc CFLAGS='-O2 -g1'""", packages)]

    def make_variable(self, name: str) -> list[str]:
        return subprocess.check_output(
            ["make", "-s", "-o", "Makefile", "--eval", f"print-variable: ; $(info $({name}))", "print-variable"],
            cwd=self.work / "gcc", env=self.environment, text=True, timeout=600).split()

    def tests(self, stage: str, build: str, paths: list[str], needs: tuple[Step, ...]) -> list[Step]:
        """Programs of "make check", in the environment that it gives them."""
        environment = {**self.environment, "srcdir": str(self.source),
                       **dict(one.split("=", 1) for one in self.make_variable("TEST_VARIABLES"))}
        return [Step(stage, path, [str(self.source / path) if (self.source / path).exists() else path],
                     self.work / build, environment, needs) for path in longest_first(paths)]

    def scenario(self, stage: str, build: str, title: str, needs: tuple[Step, ...]) -> Step:
        program, *cases = SCENARIOS[title]
        return Step(stage, title, [f"{self.source}/cts/lab/{program}", *cases], self.work / build,
                    {**self.environment, "MUSTER_TREE": f"{self.work}/{build}-tree"}, needs, is_lab=True)

    def labs(self, needs: tuple[Step, ...], packages: Step, omits_scenarios: bool) -> list[Step]:
        paths = [f"cts/{stage}/{path.name}" for stage in ("lab", "promises", "databases", "budget")
                 for path in self.source.glob(f"cts/{stage}/test_*.py")]
        steps = []
        for path in longest_first(paths):
            done = [cases for program, *cases in SCENARIOS.values()
                    if omits_scenarios and path == f"cts/lab/{program}"]
            if [] in done:
                continue
            environment = {**self.environment, "MUSTER_TREE": f"{self.work}/gcc-tree",
                           "MUSTER_PACKAGES": f"{self.work}/packages",
                           "MUSTER_TESTS_DONE": " ".join(case for cases in done for case in cases)}
            steps.append(Step(path.split("/")[1], path, [f"{self.source}/{path}"], self.work / "gcc", environment,
                              (*needs, packages) if Path(path).stem in PACKAGE_LABS else needs, is_lab=True))
        return steps

    def steps(self, omits_scenarios: bool) -> list[Step]:
        """All steps after setup(), by priority."""
        install = self.shell("build", "install the packages for the tests", "src/cts/packages check")
        build = self.shell("build", "compile", f"""
            {self.make} -C gcc check TESTS=
            make -C gcc install DESTDIR="$PWD/gcc-tree"
            # For the dist stage, which cleans it.
            rm -rf gcc-copy
            cp -al gcc gcc-copy""")
        every, slow, once = map(self.make_variable, ("TESTS", "SLOW_TESTS", "UNSANITIZED_TESTS"))
        steps = [install, build]
        steps += [self.scenario("scenarios", "gcc", title, (install, build)) for title in SCENARIOS]
        steps += self.tests("tests", "gcc", [path for path in every if path not in slow], (install, build))

        install = self.shell("packages", "install the packages for all stages", "src/cts/packages all", install)
        tarball = self.shell("dist", "tarball", "src/cts/runner/dist.sh gcc-copy gcc-tree unpacked", install, build)
        packages = self.shell("dist", "Debian packages",
                              "DPKG_DEB_COMPRESSOR_LEVEL=1 unpacked/cts/deb packages", tarball)
        clang = self.shell("sanitize", "compile", f"""
            mkdir -p clang
            cd clang
            # lld links four times as fast. Without PIE, a start relocates none of the sanitizers' data.
            # The last option is for the shared library, which has no use for -no-pie.
            ../src/configure -q --enable-werror --enable-sanitize CC=clang CFLAGS='-O1 -g1' \
                LDFLAGS='-fuse-ld=lld -Wl,--threads=1 -no-pie -Qunused-arguments'
            {self.make} check TESTS=
            make install DESTDIR="$PWD/../clang-tree" """, install)
        steps += [install, tarball, packages, clang]
        steps += self.labs((install, build), packages, omits_scenarios)
        steps += [self.scenario("sanitize", "clang", title, (clang,)) for title in SANITIZED_SCENARIOS]
        # Without its cache, lint runs beside the other steps for most of the run.
        steps += [replace(self.shell("lint", "cts/lint", "src/cts/lint", install), deadline_s=3000)]
        steps += self.tests("slow", "gcc", [path for path in every if path in slow], (install, build))
        steps += [replace(step, command=[*step.command, "--calls", "5000", "--cache", f"{self.cache}/muster-pcmk"])
                  for step in self.tests("slow", "gcc", ["cts/pcmk/differential.py"], (install, build))]
        return steps + self.tests("sanitize", "clang", [path for path in every if path not in once], (clang,))


def matches(step: Step, name: str) -> bool:
    if name in SHORT or name in FULL:
        return name == step.stage
    return name in (step.title, Path(step.title).name, Path(step.title).stem)


def select(steps: list[Step], names: list[str]) -> list[Step]:
    """Returns the named stages and tests, and what they need. A test alone means its gcc build."""
    wanted = set()
    for step in reversed(steps):
        is_named = step.stage in names or (step.stage != "sanitize" and any(matches(step, one) for one in names))
        if is_named or step.name in wanted:
            wanted |= {step.name, *(need.name for need in step.needs)}
    return [step for step in steps if step.name in wanted]


def may_skip(step: Step, reason: str) -> bool:
    """Whether a skip is expected even on a machine that has everything."""
    if step.name == "sanitize: cts/web/test_page.py":
        return reason == "sanitizers need memory of their own"
    return ("MUSTER_CASES" not in step.environment
            and step.title in ("cts/sched/conformance.sh", "cts/crm/test_crm_syntax.py"))
