#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Does the simulator find what it is there for?

Takes one rule at a time out of the code, and runs seed after seed until one shows
the harm that the rule prevents. Run it with "make check-mutants". Without a compiler
it only looks whether each rule still stands where it is expected.
"""

import argparse
import re
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Callable, NamedTuple

SOURCE = Path(__file__).resolve().parents[2]
BATCH = 10
STEP_S = 900


class Edit(NamedTuple):
    path: str
    old: str
    new: str


class Mutant(NamedTuple):
    name: str
    harm: str  # What the simulator must say, as a regular expression.
    edits: list[Edit]
    features: str = "none"  # Exactly these are on; see sim_feature.h.
    first_seed: int = 1
    has_unit_test: bool = False


KEEP_STRAYS = Edit("lib/node/storage.c", "? STANDING_STRAY", "? STANDING_PROPOSED")
BEGIN_ALONE = [
    Edit("lib/node/view.c", "if (view.members_count > 0) {", "if (false) {"),
    Edit("lib/node/view.c", "OBJECTION_MS = 1000", "OBJECTION_MS = 0"),
    Edit("lib/node/gather.c", " || !(is_newest_here(core) || is_forced)", "")]
# A run ends at its first fault: to see what comes of that, its check goes, too.
MUTANTS = [
    Mutant("promoted-twice", "S1: .* is promoted on", [
        Edit("lib/replica/safety.c",
             "node->id != action->node_id && is_unseen(state, node, &subject)", "false")]),
    Mutant("typo-fences", "N1: ", [
        Edit("lib/replica/unproven.c", "(!has_own_recovery(apply, entry))",
             "(has_own_recovery(apply, entry))")], "typo"),
    Mutant("drill-not-released", "P4: ", [
        Edit("lib/procedure/drill_step.c", ": MU_DRILL_RELEASING;", ": MU_DRILL_DONE;")], "drill"),
    Mutant("refused-in-force", "every client that asked for it was refused", [KEEP_STRAYS]),
    Mutant("acknowledged-lost", "S3: .* was acknowledged", [
        KEEP_STRAYS, Edit("cts/sim/check_changes.c", "if (wrong) {", "if (false) {")]),
    Mutant("living-state-discarded", "starts the cluster from its disk", BEGIN_ALONE),
    Mutant("two-coordinators", "have both coordinated", [
        *BEGIN_ALONE,
        Edit("lib/node/view.c", "!is_expected && !is_of_others(core, &view)", "!is_expected"),
        Edit("cts/sim/check_rings.c", "cold->victim != 0", "false")], "all-scenes", 10000001),
    Mutant("unpromised-outranks", "S3: .* was acknowledged", [
        Edit("lib/node/gather.c", "return core->nodelist_count == 2;",
             "return core->nodelist_count == 0;")],
        "guards,remote,guest-removal,late-quorum", 6500065),
    Mutant("notified-for-ever", "L1: |I6: ", [
        Edit("lib/sched/notify.c", "hearings = hearings_make(sched);", "hearings = {0};")]),
    Mutant("monitor-told-less", "tells it something else", [
        Edit("lib/node/recurring.c", "if (is_cached) {", "if (false) {")]),
    Mutant("stopped-while-fencing", "L2: ", [
        Edit("lib/sched/deferred_stop.c", "if (!is_any) {", "if (true) {")]),
    Mutant("stopped-undiscovered", "S9: .* discovery is off", [
        Edit("lib/replica/removed.c", ": is_discovery_disabled(origin, state, node, removed->resource)",
             ": false")], "agents,all-scenes"),
    Mutant("fenced-without-agent", "S9: healthy", [
        Edit("lib/replica/apply_result.c", "!is_only_suspected(apply->state, flight)", "true")],
        "agents,all-scenes"),
    Mutant("stopped-by-new-agent", "S9: healthy", [
        Edit("lib/replica/runner.c", "    flight_keep_agent(state, flight);", "")], "agents,all-scenes"),
    Mutant("verdict-ignores-device", "V1: ", [
        Edit("lib/model/votes.c", "has_device && votes->nodes[i].has_device_vote", "has_device")],
        "qdevice,verdict"),
    Mutant("survivor-waits", "F1: ", [
        Edit("lib/node/force.c", "(void)mu_core_add(core, MU_EFFECT_UNBLOCK_QUORUM);", "")],
        "force"),
    Mutant("conflict-lost", "F2: .* is not kept", [
        Edit("lib/node/conflict.c", "is_in_history(core, xml, newest)", "true")],
        "force"),
    Mutant("survivor-stays-armed", "F1: ", [
        Edit("lib/node/arming.c", "return is_quorum_forced(core) ||", "return false ||")],
        "qdevice,guards,force,room"),
    # No rule is removed: this shows that the exception in sim_survivor.h is still needed.
    Mutant("blind-majority", "G1: |S1: ", [], "guards,force,blind-majority"),
    Mutant("joiner-stays-armed", "F1: ", [
        Edit("lib/node/force.c", "if (must_repeat_forced_start(core)) {", "if (false) {")],
        "guards,force,node-loss"),
    Mutant("command-twice", "P1: ", [
        Edit("lib/replica/job_context.c", "if (update->nodes[i].job == run->job) {", "if (false) {")],
        "guards,update"),
    Mutant("update-costs-quorum", "P2: .* its quorum", [
        Edit("lib/procedure/update_plan.c", "if (!mu_votes_is_quorate_without(votes, lost)) {",
             "if (false) {")], "update,lost-voter"),
    Mutant("update-costs-lease", "P2: .* its lease", [
        Edit("lib/procedure/update_plan.c", "if (planning->audit->leases) {", "if (false) {")],
        "qdevice,guards,update,lost-voter"),
    Mutant("attempts-overlap", "W1: ", [
        Edit("lib/job/job.c", "if (job->kind == MU_JOB_KIND_WIDE) {",
             "if (job->kind == MU_JOB_KIND_WIDE && how != MU_JOB_LOST) {"),
        Edit("lib/job/job.c", "!job || job->kind == MU_JOB_KIND_WIDE ||", "!job ||"),
        Edit("lib/job/pick_order.c", "(job->kind == MU_JOB_KIND_WIDE && job->running > 0)", "false"),
        Edit("lib/job/pick.c", "turn->job->kind == MU_JOB_KIND_WIDE) {",
             "turn->job->kind == MU_JOB_KIND_WIDE && turn->ready == turn->job->parts) {")],
        "jobs,job-wide"),
    Mutant("wide-on-one-node", "W2: ", [
        Edit("lib/job/pick_wide.c", "*host = candidates[i].host;", "*host = candidates[0].host;")],
        "jobs,job-wide"),
    Mutant("wide-success-repeated", "W3: ", [
        Edit("lib/job/wide.c", "end_rank(job->decisive_end) != RANK_SUCCESS", "true")], "jobs,job-wide"),
    Mutant("downgrade-runs-on", "W4: |W1: |W2: ", [
        Edit("lib/job/downgrade.c", "    job->node = NO_NODE;\n", ""),
        Edit("lib/job/downgrade.c", "if (job && job->ended_ms == 0) {", "if (false) {")],
        "jobs,job-wide,upgrade"),
    Mutant("ticket-unstored", "T1: ", [
        Edit("lib/node/ticket_commit.c", "barrier_start(core, entry, MU_TICKET_STAGE_COMMIT);",
             "commit_finish(core, entry, 0, \"done\");")], "tickets,all-scenes"),
    Mutant("gate-open", "G3: ", [
        Edit("lib/node/arming.c",
             "    core->arming.work = MU_GUARD_WORK_SOME;\n"
             "    return mu_arming_may_launch(core);", "return true;")], "guards,node-loss,all-scenes"),
    Mutant("running-is-empty", "G1: |S1: |S2: ", [
        Edit("lib/node/work.c", "work = workloads_combine(work, workload_of_history(state, node));", "")],
        "guards,node-loss,all-scenes"),
    Mutant("failure-is-proof", "S1: |S2: ", [
        Edit("lib/replica/fence_lease.c", "failure ? 1 : 0", "0")], "guards,node-loss,all-scenes"),
]


def sources_of(mutant: Mutant) -> dict[str, str]:
    """The files that differ, by their paths."""
    texts: dict[str, str] = {}
    for edit in mutant.edits:
        text = texts.get(edit.path) or (SOURCE / edit.path).read_text(encoding="utf-8")
        if text.count(edit.old) != 1:
            sys.exit(f"{mutant.name}: {edit.path} has {edit.old!r} {text.count(edit.old)}"
                     f" times, not once; say in {__file__} where the rule stands now")
        texts[edit.path] = text.replace(edit.old, edit.new)
    return texts


def build(mutant: Mutant, compiler: str, parts: str, folder: Path) -> Path:
    """What is named before an archive is linked instead of its member."""
    files = []
    for path, text in sources_of(mutant).items():
        files.append(folder / path.replace("/", "_"))
        files[-1].write_text(text, encoding="utf-8")
    program = folder / "sim"
    subprocess.run([*shlex.split(compiler), "-w", "-o", str(program), *map(str, files),
                    *shlex.split(parts)], check=True, timeout=STEP_S)
    return program


def first_harm(program: Path, mutant: Mutant, seeds_max: int) -> str | None:
    for first in range(mutant.first_seed, mutant.first_seed + seeds_max, BATCH):
        done = subprocess.run([program, "--brief", "--features", mutant.features,
                               "--seeds", f"{first}-{first + BATCH - 1}"],
                              capture_output=True, text=True, check=False, timeout=STEP_S)
        found = re.search(rf"^\d+: .*({mutant.harm}).*", done.stdout, re.M)
        if found:
            return found[0]
    return None


def main(description: str, mutants: list[Mutant], find_harm: Callable[[Path, Mutant, int], str | None],
         seeds_max: int) -> int:
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("--compiler", help="the command, with its options")
    parser.add_argument("--parts", default="", help="what the simulator is linked of")
    parser.add_argument("--unit-parts", default="", help="the same for mutants that a unit test detects")
    parser.add_argument("--seeds-max", type=int, default=seeds_max)
    parser.add_argument("names", nargs="*", help="only these")
    options = parser.parse_args()
    known = {mutant.name: mutant for mutant in mutants}
    if not set(options.names) <= set(known):
        parser.error("the names are " + ", ".join(known))
    chosen = [known[name] for name in options.names or known]
    failed = 0
    for mutant in chosen:
        if not options.compiler:
            sources_of(mutant)
            continue
        with tempfile.TemporaryDirectory(prefix="muster-mutant.") as folder:
            parts = options.unit_parts if mutant.has_unit_test else options.parts
            program = build(mutant, options.compiler, parts, Path(folder))
            harm = find_harm(program, mutant, options.seeds_max)
        failed += harm is None
        print(f"{mutant.name:24}{harm or f'not found in {options.seeds_max} seeds'}", flush=True)
    print(f"{len(chosen) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(__doc__, MUTANTS, first_harm, 5000))
