#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Check that cts/unit/test_safety detects the removal of each refusal in lib/replica/safety.c.

Run it with "make check-safety-mutants". Without a compiler, it only checks that each rule is still
there, and that no refusal has been added without a mutant.
"""

import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parent))
from mutants import SOURCE, STEP_S, Edit, Mutant, main

SAFETY = "lib/replica/safety.c"
MESSAGES = 19  # The calls of mu_errbuf_set() that MUTANTS covers.


def mutant(test: str, old: str, new: str = "false") -> Mutant:
    return Mutant(test, f":F:all:{test}:", [Edit(SAFETY, old, new)])


MUTANTS = [
    mutant("inactive_node", "(!node || (node->state != MU_NODE_STATE_ACTIVE &&", "(!node || (false &&"),
    mutant("second_operation", "strcmp(flight->op.resource, action->op.resource) == 0"),
    mutant("no_quorum", "!has_quorum_for(state, action)"),
    mutant("quorum_lost_before_launch", "!has_quorum_for(state, &action)"),
    mutant("frozen_migration", "mu_state_level(state) >= MU_FEATURE_FROZEN_MIGRATION"),
    mutant("failed_stop", "mu_unproven_find_block(state, 0, action->op.resource)"),
    mutant("active_elsewhere", "hold == MU_HOLD_YES && is_other"),
    mutant("starting_elsewhere", "flight->task != MU_TASK_MONITOR || mu_former_agent_is_probe(state, flight)"),
    mutant("migrating_elsewhere", "may_arrive && is_arriving(state, node, resource, row)"),
    mutant("unprobed_member", "(hold == MU_HOLD_UNKNOWN ||\n         !is_record", "(!is_record"),
    mutant("returning_member", "!is_record_proof(state, node, primitive)) &&", "false) &&"),
    mutant("unknown_member", "needs_fencing && config && config->options.startup_fencing"),
    mutant("unclean_member", "must_wait_for_fencing(state, primitive))) {", "false)) {"),
    mutant("active_on_unclean_member", "(hold != MU_HOLD_NO ||", "(false ||"),
    mutant("active_on_remote", "!is_written_off &&", "false &&"),
    mutant("unheard_remote", "is_remote_unknown(state, node, subject->primitive) ||", ""),
    mutant("doubtful_ban", "&& !node->remote.is_unprobed &&", "&&"),
    mutant("interrupted_proposal", "state->proposal.was_interrupted"),
    mutant("full_clone", "!is_clone_full(state, action, &subject, err)", "true"),
    mutant("former_instance", "runs_under_former_name(state, action->op.resource, err)"),
    mutant("promoted_elsewhere", "return mu_evidence_may_be_promoted(state, row);", "return false;"),
    mutant("promoting_elsewhere", "flight->task == MU_TASK_PROMOTE && strcmp", "false && strcmp"),
    mutant("replica_on_unclean_member", "if (must_wait_for_fencing(state, primitive) &&", "if (false &&"),
    mutant("unprobed_replica", "node->id != action->node_id && is_unseen(state, node, &subject)"),
    mutant("late_start", "start_is_safe(state, &action, &err)", "true"),
    mutant("leave_with_operation", "flight->node_id == node->id"),
    mutant("leave_with_task", "mu_safety_has_runs(state, node->id) && are_runs_awaited(state)"),
    mutant("leave_with_resource", "            is_stopped_at_shutdown(state, history, row->op.resource)"),
    mutant("leave_with_migration", "if (arrival) {", "if (false) {"),
    mutant("leave_during_probe", "if (probe) {", "if (false) {"),
    mutant("leave_unprobed", "if (unseen) {", "if (false) {"),
]


def find_failure(program: Path, each: Mutant, _: int) -> str | None:
    done = subprocess.run([program], capture_output=True, text=True, check=False, timeout=STEP_S)
    return " detected" if each.harm in done.stdout else None


if __name__ == "__main__":
    if (SOURCE / SAFETY).read_text(encoding="utf-8").count("mu_errbuf_set(") != MESSAGES:
        sys.exit(f"the refusals of {SAFETY} have changed; update their tests, MUTANTS and MESSAGES in {__file__}")
    sys.exit(main(__doc__, MUTANTS, find_failure, 1))
