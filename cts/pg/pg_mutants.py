#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Test the simulator of the PostgreSQL agent: remove one safety rule at a time from its policy,
and run seeds until one shows the harm.

Run it with "make check-pg-mutants". Without a compiler it only checks that each rule is still
where it is expected.
"""

import argparse
import sys
import tempfile
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / name) for name in ("sim", "guard")]
from guard_mutants import first_harm
from mutants import Edit, Mutant, build, sources_of

POLICY = "agents/pg/policy.c"
UNSAFE = "(lost|overwritten|corrupt|alone)"


def mutant(name: str, old: str, new: str = "false") -> Mutant:
    return Mutant(name, UNSAFE, [Edit(POLICY, old, new)])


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
    mutant("covered", "standbys &= covered_select(facts);", ""),
    mutant("block", "facts->settings.blocks && record->has_replicated"),
    mutant("async-holders", "standbys | candidates_select(facts) : 0",
           "standbys | candidates_select(facts) : standbys"),
    mutant("authorized", "server->role == MU_PG_PRIMARY && mu_pg_policy_is_authorized(facts)) {",
           "server->role == MU_PG_PRIMARY) {"),
    # Promotion.
    mutant("holder", "if (!(record->holders & facts->self))", "if (false)"),
    mutant("unknown-data", "|| facts->local.term == 0", ""),
    mutant("floor", "server->position < facts->local.floor"),
    mutant("new-term", "step.record.term++;", ""),
    mutant("own-claim", "facts->progress.claimed_term != record->term"),
    Mutant("await-first", UNSAFE, [
        Edit(POLICY, "server->awaited != awaited_select(facts, 0)", "server->awaited"),
        Edit(POLICY, "MU_PG_AWAIT, awaited_select(facts, 0)", "MU_PG_AWAIT, 0")]),
    mutant("async-lossy", "step.record.lossy_term = step.record.term;", ""),
    mutant("timeline-copy", "step.record.copy_term = step.record.term;", ""),
    mutant("timeline-holders", "step.record.holders = facts->self;", ""),
    mutant("forced-lossy", ".lossy_term = term,", ""),
    mutant("forced-copy", ".copy_term = record->term ? term : 0,", ""),
    mutant("forced-torn", "facts->local.data == MU_PG_REWINDING"),
    # An old record.
    mutant("forced-start", "facts->cluster.generation != facts->cluster.record.generation"),
    mutant("doubt", "record->is_doubtful || is_in_doubt", "is_in_doubt"),
    mutant("confirm", "!mu_pg_record_is_older(record, report->term, report->serial)", "true"),
    mutant("restore-in-doubt", "doubt_store(facts->local.stored)", "record_store(facts->local.stored)"),
    # A standby.
    mutant("leave-if-restored", "facts->server.position < local->floor"),
    mutant("leave-if-unknown", "local->term == 0"),
    mutant("keep-own-commits", "local->has_own_commits"),
    mutant("keep-lossy", "local->term < record->lossy_term"),
    mutant("rewind-checkpoint", "facts->source.is_checkpointed", "true"),
    mutant("unfinished-repair", "facts->local.data < MU_PG_FORKED", "facts->local.data != MU_PG_FORKED"),
    mutant("foreign", "obstacle == MU_PG_FOREIGN"),
    mutant("prefix", "server->position > facts->source.fork"),
    mutant("replay-first", "if (!server->is_replayed)", "if (false)"),
    mutant("promoted-by-hand", "!local.may_write ||", ""),
    mutant("uncovered", "is_uncovered || ", ""),
]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--compiler", help="the command, with its options")
    parser.add_argument("--parts", default="", help="the objects and libraries of the simulator")
    parser.add_argument("--seeds-max", type=int, default=200000)
    parser.add_argument("names", nargs="*", help="only these mutants")
    options = parser.parse_args()
    known = {each.name: each for each in MUTANTS}
    if not set(options.names) <= set(known):
        parser.error("the names are " + ", ".join(known))
    failed = 0
    for name in options.names or known:
        if not options.compiler:
            sources_of(known[name])
            continue
        with tempfile.TemporaryDirectory(prefix="muster-mutant.") as directory:
            program = build(known[name], options.compiler, options.parts, Path(directory))
            harm = first_harm(program, known[name].harm, options.seeds_max)
        failed += harm is None
        print(f"{name:22}{harm or f'not found in {options.seeds_max} seeds'}", flush=True)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
