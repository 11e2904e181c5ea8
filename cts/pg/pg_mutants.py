#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Test the simulator of the PostgreSQL agent: remove one safety rule at a time from its policy,
and run seeds until one shows the harm. If that is too rare, a case of cts/unit/test_pg.c must fail.

Run it with "make check-pg-mutants". Without a compiler it only checks that each rule is still
where it is expected.
"""

import re
import subprocess
import sys
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / name) for name in ("sim", "guard")]
from mutants import STEP_S, Edit, Mutant, main

POLICY = "agents/pg/core/policy.c"
QUORUM = "agents/pg/core/quorum.c"
UNSAFE = "(lost|overwritten|corrupt|alone)"
BATCH = 100


def mutant(name: str, old: str, new: str = "false", fault: str = "none", path: str = POLICY) -> Mutant:
    """Every seed includes 'fault', a name in fault.c."""
    return Mutant(name, UNSAFE, [Edit(path, old, new)], fault)


def directed(name: str, case: str, old: str, new: str = "false", path: str = POLICY) -> Mutant:
    return Mutant(name, case, [Edit(path, old, new)], has_unit_test=True)


MUTANTS = [
    # The primary.
    mutant("await-holders", "(record->holders & ~facts->self) | candidates", "candidates"),
    mutant("durable-record", "!mu_pg_record_is_equal(record, &facts->local.stored)"),
    mutant("unknown-outcome", "!local.stored.is_doubtful"),
    mutant("barrier", "facts->peers.at_barrier & facts->server.awaited", "facts->server.awaited"),
    mutant("fresh-barrier", "facts->progress.barrier_serial == record->serial", "true"),
    Mutant("senders-applied", UNSAFE, [
        Edit(POLICY, "if (!server->is_applied)", "if (false)"),
        Edit(POLICY, "facts->server.is_applied &&", "")]),
    mutant("checkpointer-applied", "facts->progress.is_checkpointed", "true"),
    mutant("covered", "standbys &= covered_select(facts, record);", "", fault="edit the setting"),
    mutant("block", "facts->settings.blocks && record->has_replicated"),
    mutant("async-holders", "is_async ? standbys : 0", "is_async ? standbys : standbys"),
    mutant("withdraw", "return awaited_change(facts, change);", "return change;"),
    mutant("withdraw-one-holder", "record->holders == facts->self",
           "__builtin_popcountll(record->holders) < 3", fault="split"),
    mutant("authorized", "server->role == MU_PG_PRIMARY && mu_pg_policy_is_authorized(facts)) {",
           "server->role == MU_PG_PRIMARY) {"),
    # Promotion.
    mutant("holder", "if (!(record->holders & facts->self))", "if (false)"),
    mutant("unknown-data", "|| facts->local.term == 0", "", fault="reinstall"),
    mutant("floor", "server->position < facts->local.floor", fault="restore"),
    mutant("new-term", "step.record.term++;", ""),
    mutant("own-claim", "facts->progress.claimed_term != record->term"),
    Mutant("await-first", UNSAFE, [
        Edit(POLICY, "server->awaited != awaited_select(facts, 0)", "server->awaited"),
        Edit(POLICY, "MU_PG_AWAIT, awaited_select(facts, 0)", "MU_PG_AWAIT, 0")]),
    mutant("async-lossy", "step.record.lossy_term = step.record.term;", ""),
    mutant("timeline-copy", "step.record.copy_term = step.record.term;", ""),
    mutant("timeline-holders", "step.record.holders = facts->self;", ""),
    mutant("forced-lossy", ".lossy_term = term,", "", fault="forced promotion"),
    mutant("forced-copy", ".copy_term = record->term ? term : 0,", "", fault="forced promotion"),
    mutant("forced-torn", "facts->local.data == MU_PG_REWINDING", fault="forced promotion"),
    # A quorum.
    mutant("quorum-vote", "vote.action != MU_PG_CLAIM"),
    mutant("quorum-position", "vote->position > server->received", path=QUORUM),
    mutant("quorum-barrier", "!(holders & ~facts->self & ~facts->peers.at_barrier)", "true", path=QUORUM),
    mutant("quorum-fresh-barrier", "facts->progress.barrier_serial == record->serial", "true", path=QUORUM),
    mutant("quorum-withdraw", "is_withdrawing = facts->server.is_quorum ||", "is_withdrawing ="),
    mutant("quorum-stay-detached", "&& !record->ballot;", ";"),
    directed("quorum-unknown-end", "a_quorum_ends_in_doubt_and_after_its_setting", "local.stored.is_quorum"),
    directed("quorum-end", "a_quorum_ends_in_doubt_and_after_its_setting", "!facts->server.is_quorum", "true", QUORUM),
    *(directed(f"quorum-{name}", "a_promotion_needs_the_current_vote_of_a_holder", old, new, QUORUM)
      for name, old, new in (
        ("ballot", "vote->ballot != record.ballot", "false"),
        ("timeline", "vote->timeline > server->timeline", "false"),
        ("voter", "rest = record.holders &", "rest ="))),
    *(directed(f"vote-{name}", "a_vote_is_the_final_position_of_intact_data", old, new, QUORUM) for name, old, new in (
        ("detached", "server->is_detached", "true"), ("timeline", "server->timeline == record->timeline", "true"),
        ("intact", "record->ballot && mu_pg_policy_is_intact(facts)", "record->ballot"))),
    # A start without a recovery.
    *(directed(f"resume-{name}", "only_the_last_data_of_a_primary_keeps_its_timeline", old, new) for name, old, new in (
        ("term", "&& term == record->term", ""), ("floor", "server->checkpoint + 1;", "server->checkpoint;"),
        ("forced", "local->floor != 0", "true"))),
    # An old record.
    mutant("forced-start", "facts->cluster.generation != facts->cluster.record.generation",
           fault="forced start"),
    mutant("doubt", "record->is_doubtful || is_in_doubt", "is_in_doubt", fault="delete the record"),
    mutant("confirm", "!mu_pg_record_is_older(record, report->term, report->serial)", "true",
           fault="delete the record"),
    mutant("restore-in-doubt", "doubt_store(facts->local.stored)", "record_store(facts->local.stored)",
           fault="delete the record"),
    mutant("superseded", "is_superseded(facts)", fault="delete the record"),
    # A standby.
    mutant("leave-if-restored", "facts->server.position < local->floor", fault="restore"),
    mutant("leave-if-unknown", "local->term == 0", fault="reinstall"),
    mutant("keep-own-commits", "local->has_own_commits ||", "", fault="promote by hand"),
    mutant("keep-lossy", "local->term < record->lossy_term"),
    mutant("rewind-checkpoint", "facts->source.is_checkpointed", "true"),
    mutant("unfinished-repair", "facts->local.data < MU_PG_FORKED", "facts->local.data != MU_PG_FORKED"),
    mutant("foreign", "obstacle == MU_PG_FOREIGN"),
    mutant("prefix", "server->position > facts->source.fork"),
    mutant("replay-first", "if (!server->is_replayed)", "if (false)"),
    mutant("promoted-by-hand", "!local.may_write ||", "", fault="promote by hand"),
    mutant("uncovered", "is_uncovered || ", "", fault="edit the setting"),
    # Too rare for the simulator, or another rule also prevents the harm.
    directed("store-again", "a_promotion_stores_the_change_of_another_node_again",
             "!mu_pg_record_is_equal(record, &local.stored)"),
    directed("leave-before-repair", "a_holder_leaves_before_its_repair",
             "if (record->holders & facts->self)", "if (false)"),
    directed("seal-before-start", "a_promotion_seals_before_a_start",
             "is_promoting || server->role == MU_PG_STOPPED", "is_promoting"),
    directed("serial-gap", "a_restored_record_outranks_the_lost_changes", "? SERIAL_GAP", "? 0"),
    directed("primary-ends-doubt", "a_standby_leaves_a_doubt_to_the_primary",
             "!mu_pg_policy_select_nodes(facts, MU_PG_PHASE_PRIMARY)", "true"),
    directed("stalled-before", "a_closed_backup_is_not_promoted",
             "server->stalled_before < facts->local.floor"),
    directed("durable-repair", "altered_data_waits_for_a_durable_record",
             "if (!is_record_durable(facts))", "if (false)"),
    directed("durable-follow", "altered_data_waits_for_a_durable_record",
             "!has_left_holders(facts)", "(record->holders & facts->self)"),
    directed("async-applied", "the_asynchronous_mode_is_used_only_once_it_is_stored",
             "server->is_applied ? leaving", "true ? leaving"),
    directed("unused-clone", "an_unused_clone_is_replaced", "facts->local.term != 0", "true"),
    directed("strayed-copy", "a_timeline_from_a_promotion_by_hand_is_not_trusted",
             "if (has_strayed(facts))", "if (false)"),
    directed("strayed-claim", "a_timeline_from_a_promotion_by_hand_is_not_trusted",
             "has_strayed(facts) ||", ""),
    directed("withdraw-applied", "priorities_are_withdrawn_among_three_standbys",
             "facts->server.is_applied ? step", "true ? step"),
    directed("async-stored", "the_asynchronous_mode_is_used_only_once_it_is_stored",
             "facts->local.stored.is_async", "true"),
    directed("async-lag", "the_asynchronous_mode_is_used_only_once_it_is_stored",
             "leaving & ~server->awaited"),
    directed("uncovered-in-doubt", "commits_without_an_unconfirmed_holder_are_kept",
             "covered == facts->self"),
    directed("own-commits-follow", "own_commits_are_kept_after_following_a_primary",
             "= local->has_own_commits}", "= false}"),
    directed("own-commits-promote", "own_commits_are_kept_until_all_holders_have_them",
             "= facts->local.has_own_commits}", "= false}"),
    directed("own-commits-barrier", "own_commits_are_kept_until_all_holders_have_them",
             "standbys && facts->progress.barrier_serial != record->serial"),
    directed("own-commits-holders", "own_commits_are_kept_until_all_holders_have_them",
             "standbys & ~facts->peers.at_barrier"),
    directed("async-near", "an_asynchronous_holder_returns_only_if_it_streams", "& facts->peers.near", ""),
]


def search(command: list[str], pattern: str) -> str | None:
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=STEP_S)
    found = re.search(pattern, done.stdout, re.M)
    return found[0] if found else None


def first_harm(program: Path, each: Mutant, seeds_max: int) -> str | None:
    if each.has_unit_test:
        return search([str(program)], rf"(?<=:F:all:){each.harm}")
    command = [str(program)] + ([] if each.features == "none" else ["--with", each.features])
    for first in range(1, seeds_max, BATCH):
        if harm := search([*command, "--seeds", f"{first}-{first + BATCH - 1}"], rf"^seed \d+: {UNSAFE}.*"):
            return harm
    return None


if __name__ == "__main__":
    sys.exit(main(__doc__, MUTANTS, first_harm, 200000))
