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
    mutant("promotion_without_quorum", "|| task == MU_TASK_PROMOTE ||", "||"),
    mutant("migration_without_quorum", "|| task == MU_TASK_MIGRATE_TO;", ";"),
    mutant("no_quorum_or_configuration", "if (!state->config) {\n        return false;",
           "if (!state->config) {\n        return true;"),
    mutant("no_quorum_by_policy", "case MU_QUORUM_FENCE:\n        return false;",
           "case MU_QUORUM_FENCE:\n        return true;"),
    mutant("stateless_after_quorum", "!state->had_quorum", "true"),
    mutant("stateless_with_peer", "state->members_count == 1", "true"),
    mutant("quorum_lost_before_launch", "!has_quorum_for(state, &action)"),
    mutant("frozen_start", "recorded_hold_find(state, node, action->op.resource, true) == MU_HOLD_YES", "true"),
    mutant("frozen_migration", "mu_state_level(state) >= MU_FEATURE_FROZEN_MIGRATION"),
    mutant("failed_stop", "mu_unproven_find_block(state, 0, action->op.resource)"),
    mutant("active_elsewhere", "hold == MU_HOLD_YES && is_other"),
    mutant("starting_elsewhere", "flight->task != MU_TASK_MONITOR || mu_former_agent_is_probe(state, flight)"),
    mutant("former_agent_probe", "mu_former_agent_is_probe(state, flight)"),
    mutant("former_agent_of_connection", "mu_remotes_is_connection(state, &action->agent)", "true"),
    mutant("migrating_elsewhere", "may_arrive && is_arriving(state, node, resource, row)"),
    mutant("pending_migration", "strcmp(flight->migrate_target, node->name) == 0"),
    mutant("recorded_migration", "mu_evidence_is_migration_target(state, node, resource, own)"),
    mutant("many_migrations", "subject->targets_count++;",
           "subject->targets_count += subject->targets_count < TARGETS_MAX;"),
    mutant("unique_instance", "strcmp(config->resources[primitive].id, resource) != 0"),
    mutant("unprobed_member", "(hold == MU_HOLD_UNKNOWN ||\n         !is_record", "(!is_record"),
    mutant("awaited_probe", "subject->is_probed_everywhere || is_awaited", "subject->is_probed_everywhere"),
    mutant("awaited_probe_set", "at < state->nodes_count ?", "false ?"),
    mutant("awaited_joining_member", "(((node->state == MU_NODE_STATE_PENDING ||", "(((false ||"),
    mutant("awaited_lost_member", "|| node->state == MU_NODE_STATE_LOST_GRACE) &&", ") &&"),
    mutant("awaited_unheard_member", "(node->is_unheard ||\n", "(\n"),
    mutant("pending_numbered_probe", "!mu_evidence_find_last_op(state, node->id, subject->resource)", "true"),
    mutant("returning_member", "!is_record_proof(state, node, primitive)) &&", "false) &&"),
    mutant("unheard_member", "return !node->is_unheard &&", "return"),
    mutant("unknown_member", "needs_fencing && config && config->options.startup_fencing"),
    mutant("unclean_member", "must_wait_for_fencing(state, primitive))) {", "false)) {"),
    mutant("active_on_unclean_member", "(hold != MU_HOLD_NO ||", "(false ||"),
    mutant("stateless_on_member", "!mu_state_find_member(state, node->id)", "true"),
    mutant("stateless_on_remote", "mu_state_is_voter(node) && !mu_state_find_member", "!mu_state_find_member"),
    mutant("active_on_remote", "!is_written_off &&", "false &&"),
    mutant("starting_on_probed_remote", "!mu_state_next_pending_op(state, node, NULL)", "true"),
    mutant("unprobed_bundle_host", "mu_state_level(state) >= MU_FEATURE_UNPROBED_HOST"),
    mutant("unheard_remote", "is_remote_unknown(state, node, subject->primitive) ||", ""),
    mutant("unprobed_remote", "(node->is_unheard || node->remote.is_unprobed)", "node->is_unheard"),
    mutant("lost_remote", "needs_proof = node->state == MU_NODE_STATE_LOST_GRACE", "needs_proof = false"),
    mutant("unclean_remote", "node->state == MU_NODE_STATE_UNCLEAN || config->options.startup_fencing",
           "config->options.startup_fencing"),
    mutant("unknown_remote", "|| config->options.startup_fencing));", "));"),
    mutant("untried_connection", "node->remote.attempts > 0", "true"),
    mutant("doubtful_ban", "&& !node->remote.is_unprobed &&", "&&"),
    mutant("ban_in_incomplete_state", "MU_FEATURE_REMOTE_BANS && state->is_complete", "MU_FEATURE_REMOTE_BANS"),
    mutant("ban_on_unknown_remote", "node->state != MU_NODE_STATE_UNKNOWN", "true"),
    mutant("interrupted_proposal", "state->proposal.was_interrupted"),
    mutant("full_clone", "!is_clone_full(state, action, &subject, err)", "true"),
    mutant("unprobed_instance", "hold != MU_HOLD_YES && !is_unseen(state, node, subject)", "hold != MU_HOLD_YES"),
    mutant("numbered_instance", "!runs_numbered(state, node, subject->resource)", "true"),
    mutant("former_instance", "runs_under_former_name(state, action->op.resource, err)"),
    mutant("promoted_elsewhere", "return mu_evidence_may_be_promoted(state, row);", "return false;"),
    mutant("promoting_elsewhere", "flight->task == MU_TASK_PROMOTE && strcmp", "false && strcmp"),
    mutant("replica_on_unclean_member", "if (must_wait_for_fencing(state, primitive) &&", "if (false &&"),
    mutant("unprobed_replica", "node->id != action->node_id && is_unseen(state, node, &subject)"),
    mutant("replica_on_unheard_remote", "return is_remote_unknown(state, node, primitive);", "return false;"),
    mutant("replica_on_unknown_member", "return config->options.fencing_enabled &&", "return false &&"),
    mutant("unrecorded_replica", "return !must_wait_for_fencing(state, primitive);", "return true;"),
    mutant("unprobed_unclean_replica", "return config->options.fencing_enabled;", "return false;"),
    mutant("returning_replica", "return node->has_run;", "return false;"),
    mutant("late_start", "start_is_safe(state, &action, &err)", "true"),
    mutant("late_stateless_start", "!is_stateless(state, mu_state_find_primitive(state->config, flight->op.resource))",
           "true"),
    mutant("late_promotion", "promote_is_safe(state, &action, &err)", "true"),
    mutant("leave_with_operation", "flight->node_id == node->id"),
    mutant("leave_with_task", "mu_safety_has_runs(state, node->id) && are_runs_awaited(state)"),
    mutant("leave_with_resource", "            is_stopped_at_shutdown(state, history, row->op.resource)"),
    mutant("leave_with_migration", "if (arrival) {", "if (false) {"),
    mutant("leave_during_probe", "if (probe) {", "if (false) {"),
    mutant("leave_unprobed", "if (unseen) {", "if (false) {"),
    mutant("leave_before_probe", "return mu_state_level(state) >= MU_FEATURE_UNDISCOVERED", "return false"),
    mutant("leave_in_maintenance", "is_in_maintenance(state, node) && !unseen", "is_in_maintenance(state, node)"),
]


def find_failure(program: Path, each: Mutant, _: int) -> str | None:
    done = subprocess.run([program], capture_output=True, text=True, check=False, timeout=STEP_S)
    return " detected" if each.harm in done.stdout else None


if __name__ == "__main__":
    if (SOURCE / SAFETY).read_text(encoding="utf-8").count("mu_errbuf_set(") != MESSAGES:
        sys.exit(f"the refusals of {SAFETY} have changed; update their tests, MUTANTS and MESSAGES in {__file__}")
    sys.exit(main(__doc__, MUTANTS, find_failure, 1))
