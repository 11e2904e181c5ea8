# SPDX-License-Identifier: GPL-2.0-or-later
"""The kinds of long runs, and the steps that build what they need.

Commands are shell text, and run in the build directory. They can use these fields:

    {source} {build} {work} {state}  directories; see workspace.py
    {logs}                           a directory that is kept if the batch fails
    {seeds}                          the drawn seeds: 'span' once for each range
    {case}                           one of the kind's cases

No range contains a seed that cts/check runs, except those of a 'regressions' file.
"""

import runpy
from pathlib import Path
from typing import Callable, NamedTuple, Sequence

TOP = Path(__file__).resolve().parents[2]


class Kind(NamedTuple):
    name: str
    purpose: str
    batch_s: int  # The estimated time of the first batch on two cores.
    steps: Sequence[str]  # Keys of STEPS, or targets for make.
    command: str
    ranges: Sequence[range] = ()  # A batch draws from each. Without ranges, each case runs once.
    span: str = "{first}"  # With {last} or {count}, batches grow to more than one seed per range.
    regressions: str = ""  # A file whose lines start with seeds that are never drawn.
    cases: Callable[[], Sequence[str]] = lambda: [""]
    failure: str = ""  # A pattern whose group is a failed seed or input.
    repeat: str = ""  # Runs that one, {failed}, alone. Default: the command with only that seed.
    programs: Sequence[str] = ()  # What it needs beyond "cts/packages build".
    needs_root: bool = False


def ranges_between(*bounds: int) -> list[range]:
    """The first 10,000 seeds of each range are reserved for cts/check."""
    return [range(first + 10_001, end) for first, end in zip(bounds, bounds[1:])]


def mutants_of(path: str) -> Callable[[], list[str]]:
    return lambda: [mutant.name for mutant in runpy.run_path(str(TOP / path))["MUTANTS"]]


M = 1_000_000
ANY = ranges_between(0, 2000 * M)
# See cts/sched/generate.py.
COMPARABLE = [*ranges_between(100_000, 150_000, 190_000), *ranges_between(200_000, 250_000, 300_000, 2000 * M)]
SCHED = [range(191_001, 200_000), *COMPARABLE]
SPAN = "{first}-{last}"
FUZZERS = sorted(path.stem[len("fuzz_"):] for path in TOP.glob("cts/fuzz/fuzz_*.c"))
# By default libFuzzer exits with 77 after a crash, which means "skipped" here.
FUZZER = "{work}/source/fuzz/cts/fuzz/replay_{case} -timeout=20 -rss_limit_mb=4096 -error_exitcode=1"
IN_LAB = "env MUSTER_TREE={work}/tree {source}/cts/"
LAB = ["corosync", "ip", "nginx", "/usr/lib/ocf/resource.d/heartbeat/Dummy"]
VM = [*LAB, "qemu-system-x86_64", "apt-get", "depmod", "mkfs.ext4", "systemd-nspawn"]

MAKE = 'make -s -j"$(nproc)" '
STEPS = {
    "source": "{top}/cts/copy_source {work}/source && cd {work}/source && autoreconf -fi",
    "configure": "../configure -q --enable-werror CC=gcc CFLAGS='-O2 -g1'",
    "installation": MAKE + "install DESTDIR={work}/tree",
    "packages": "{source}/cts/deb {work}/packages",
    # With main() renamed, the programs that replay a corpus get that of libFuzzer.
    "fuzzers": "mkdir -p {work}/source/fuzz && cd {work}/source/fuzz && ../configure -q --enable-sanitize CC=clang && "
               + MAKE + "CFLAGS='-O1 -g1 -w -fsanitize=fuzzer -Dmain=replay_main' "
               + " ".join(f"cts/fuzz/replay_{name}" for name in FUZZERS),
    "corpora": "mkdir -p " + " ".join("{state}/corpus/" + name for name in FUZZERS)
               + ' && for file in {source}/cts/sched/*/*.scn; do cts/sched/run_sched --xml "$file"'
                 ' >{state}/corpus/sched/"$(basename "$file")".xml || exit; done'
                 ' && cp {state}/corpus/sched/*.scn.xml {state}/corpus/change',
}

# The first batches run in this order, so a short run omits the last rows.
KINDS = [
    Kind("sim", "the cluster simulator, with random sets of features", 2, ["cts/sim/sim"],
         "cts/sim/sim --brief {seeds}", ANY, "--seeds " + SPAN, regressions="cts/sim/seeds.txt",
         failure=r"^(\d+): ", repeat="cts/sim/sim --seeds {failed}"),
    Kind("guard", "the simulator of self-fencing", 1, ["cts/guard/sim"],
         "cts/guard/sim --seeds {seeds}", ANY, SPAN, failure=r"^seed (\d+): "),
    Kind("pg", "the simulator of the PostgreSQL agent", 1, ["cts/pg/sim"],
         "cts/pg/sim --seeds {seeds}", ANY, SPAN, failure=r"^seed (\d+): "),
    Kind("balance", "load balancing of generated clusters", 1, ["cts/unit/test_balance_random"],
         "cts/unit/test_balance_random {seeds}", ANY, "{count} {first}", failure=r"seed (\d+): "),
    Kind("properties", "the properties of every plan", 1, ["cts/sched/run_properties"],
         "{source}/cts/sched/properties.py {seeds}", SCHED, SPAN, failure=r"^seed-(\d+)\.xml: "),
    Kind("properties-worst", "plans whose actions or nodes fail", 1, ["cts/sched/run_properties"],
         "{source}/cts/sched/properties.py --worst {seeds}", SCHED, SPAN, failure=r"^seed-(\d+)\.xml: "),
    Kind("differential", "the scheduler, compared with Pacemaker's", 2, ["tools/mu_simulate"],
         '{source}/cts/sched/differential --workers "$(nproc)" {seeds}', COMPARABLE, SPAN,
         failure=r"^(\d+): ", programs=["crm_simulate"]),
    Kind("reasons", "the explanations of every plan", 2, ["tools/muster/muster"],
         "{source}/cts/sched/reasons.py {seeds}", SCHED, SPAN, failure=r"^seed-(\d+)\.xml: "),
    # The program uses consecutive seeds, fewer than one per call.
    Kind("pcmk", "Pacemaker's commands, compared with the originals", 40, ["tools/crm_attribute"],
         "{source}/cts/pcmk/differential.py --calls 1000 --seed {seeds}000", ANY, programs=["cibadmin"]),
    Kind("guard-mutants", "the simulator of self-fencing detects a removed rule", 15, ["cts/guard/sim"],
         "make -s check-guard-mutants MUTANTS={case}", cases=mutants_of("cts/guard/guard_mutants.py")),
    Kind("drbd-mutants", "the simulator of the DRBD agent detects a removed rule", 5, ["cts/drbd/sim"],
         "make -s check-drbd-mutants MUTANTS={case}", cases=mutants_of("cts/drbd/drbd_mutants.py")),
    Kind("pg-mutants", "the tests of the PostgreSQL agent detect a removed rule", 30,
         ["cts/pg/sim", "cts/unit/test_pg"],
         "make -s check-pg-mutants MUTANTS={case}", cases=mutants_of("cts/pg/pg_mutants.py")),
    Kind("safety-mutants", "a test detects the removal of each refusal of the safety check", 30,
         ["cts/unit/test_safety"], "make -s check-safety-mutants"),
    Kind("mutants", "the cluster simulator detects a removed rule", 30, ["cts/sim/sim"],
         "make -s check-mutants MUTANTS={case}", cases=mutants_of("cts/sim/mutants.py")),
    Kind("chaos", "random faults on a real cluster", 150, ["installation"],
         IN_LAB + "chaos/chaos.py {case} --rounds 6 --seed {seeds}", ANY,
         cases=lambda: ["--nodes 2", "--nodes 2 --quorum-device", "--nodes 3", "--nodes 5"],
         programs=[*LAB, "nft", "corosync-qdevice", "corosync-qnetd"], needs_root=True),
    Kind("watchdog", "random faults on a self-fencing cluster", 150, ["installation"],
         IN_LAB + "chaos/chaos.py --watchdog {case} --rounds 6 --seed {seeds}", ANY,
         cases=lambda: ["--nodes 2", "--nodes 3"], programs=LAB, needs_root=True),
    Kind("combined", "random faults with remote nodes, jobs, updates and balancing", 270, ["installation"],
         IN_LAB + "chaos/chaos.py --combined --rounds 6 --seed {seeds}", ANY, programs=LAB, needs_root=True),
    Kind("fuzz", "libFuzzer on the parsers, protocols and scheduler", 20,
         ["source", "fuzzers", "cts/sched/run_sched", "corpora"],
         FUZZER + " -seed={seeds} -max_total_time=20 -max_len=65536 -dict={source}/cts/fuzz/sched.dict"
         " -artifact_prefix={logs}/ {state}/corpus/{case} {source}/cts/fuzz/corpus/{case}", ANY,
         cases=lambda: FUZZERS, failure=r"Test unit written to (.*)", repeat=FUZZER + " {failed}",
         programs=["clang"]),
    Kind("demo", "the README's demonstration", 150, ["installation"],
         "{source}/cts/demo --tree {work}/tree", programs=LAB, needs_root=True),
    Kind("postgresql", "a killed primary and lost nodes lose no PostgreSQL row", 180, ["installation"],
         IN_LAB + "bench/databases --database pgsql --engine muster --rounds 1",
         programs=[*LAB, "pg_ctlcluster"], needs_root=True),
    Kind("replication", "ocf:muster:postgresql loses no row and repairs itself", 480, ["installation"],
         IN_LAB + "chaos/postgresql.py {case} --seed {seeds}", ANY,
         cases=lambda: [f"--shape {shape} --without-standby {policy}"
                        for policy in ("continue", "block") for shape in ("power", "witness", "watchdog")],
         programs=[*LAB, "nft", "pg_ctlcluster"], needs_root=True),
    Kind("surroundings", "a logical subscriber and pgBackRest lose no PostgreSQL row", 900, ["installation"],
         IN_LAB + "chaos/postgresql.py --surroundings --seed {seeds}", ANY,
         programs=[*LAB, "nft", "pg_ctlcluster", "pgbackrest"], needs_root=True),
    Kind("twin", "a cluster serves its clients no worse than one plain machine", 600, ["installation"],
         IN_LAB + "twin/twin.py --shape {case} --power-cuts --events 20 --logs {logs} --seed {seeds}", ANY,
         cases=lambda: ["pair", "trio"],
         programs=[*LAB, "haproxy", "logrotate", "mkfs.ext4", "nft", "pg_ctlcluster", "systemd-nspawn"],
         needs_root=True),
    Kind("thousand", "the cluster simulator with 1,000 remote nodes", 120, ["cts/sim/sim"],
         "cts/sim/sim --brief --with thousand --without force,verdict,agents --seeds {seeds}", ANY),
    Kind("database", "random commands and faults lose no PostgreSQL row", 1200, ["installation"],
         IN_LAB + "chaos/database.py --seed {seeds}", ANY, programs=[*LAB, "pg_ctlcluster"], needs_root=True),
    Kind("debian", "twenty of Debian's servers survive restarts, reinstallations and lost nodes", 600,
         ["installation"], IN_LAB + "chaos/debian_packages.py {case} --logs {logs}",
         cases=lambda: list(runpy.run_path(str(TOP / "cts/chaos/debian_servers.py"))["SETS"]),
         programs=[*LAB, "apt-get", "systemd-nspawn", "ipmi_sim", "fence_ipmilan"], needs_root=True),
    Kind("ageing", "after the work of a year, a daemon costs little more than a fresh one", 420, ["installation"],
         IN_LAB + "chaos/ageing.py", programs=LAB, needs_root=True),
    Kind("saturation", "busy cores reset no self-fencing node", 930, ["installation"],
         IN_LAB + "chaos/saturation.py --seconds 900", programs=LAB, needs_root=True),
    Kind("vm", "real watchdogs, sbd, DRBD and GFS2 in QEMU guests", 1200, ["installation"],
         IN_LAB + "vm/self_fencing.py {case}",
         cases=lambda: list(runpy.run_path(str(TOP / "cts/vm/self_fencing.py"))["SCENARIOS"]),
         programs=[*VM, "pacemakerd", "crm", "fence_sbd"], needs_root=True),
    Kind("mirror", "12 random faults on real DRBD lose no write, in QEMU guests", 1500, ["installation"],
         IN_LAB + "vm/mirror.py --rounds 12 --seed {seeds}", ANY,
         programs=[*VM, "drbdadm", "nft", "rsync"], needs_root=True),
    Kind("mirror-repair", "the setup and each repair of a mirror, in QEMU guests", 1200, ["installation"],
         IN_LAB + "vm/mirror_repair.py", programs=[*VM, "drbdadm", "nft", "rsync"], needs_root=True),
    Kind("vm-guides", "the guides that need kernel modules, in QEMU guests", 1800, ["packages"],
         "env GUIDE_VERBOSE=1 MUSTER_PACKAGES={work}/packages {source}/cts/vm/guides.py",
         programs=[*VM, "dh", "ipmi_sim", "fence_ipmilan"], needs_root=True),
]
