#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Test the simulator of self-fencing: remove one rule at a time from lib/guard, and run seeds
until one shows the harm.

Run it with "make check-guard-mutants". Without a compiler it only checks that each rule is still
where it is expected.
"""

import re
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "sim"))
from mutants import STEP_S, Edit, Mutant, main

BATCH = 100
UNSAFE = "unsafe"
NEEDLESS = "needless reset"
STUCK = "no progress"


def mutant(name: str, harm: str, file: str, old: str, new: str) -> Mutant:
    return Mutant(name, harm, [Edit(f"lib/guard/{file}", old, new)])


MUTANTS = [
    mutant("authentication", NEEDLESS, "guard.c",
           "!mu_guard_is_authentic(datagram->bytes, *key)", "false"),
    mutant("exit-in-time", UNSAFE, "guard.c",
           "must_watch && !mu_guard_watchdog_fires_by(", "false && !mu_guard_watchdog_fires_by("),
    mutant("remember-after-feed", UNSAFE, "guard.c",
           "mu_guard_needs_watchdog(guard) && !guard->device.is_running", "false"),
    mutant("linger", NEEDLESS, "guard.c", "LINGER_MS = 3000", "LINGER_MS = 0"),
    mutant("margin", UNSAFE, "terms.c", "lease_ms + (lease_ms + 7) / 8 + MARGIN_MS", "lease_ms"),
    mutant("blocking-set", UNSAFE, "revoker.c", "mu_guard_blocks_majority(terms, marks)", "marks[i]"),
    mutant("disk-still", UNSAFE, "revoker.c",
           "wanted.expired_ms - beat->changed_ms >= binding->wait_ms", "true"),
    mutant("disk-binding", UNSAFE, "revoker.c", "binding->id == wanted.binding_id", "true"),
    mutant("disk-count", UNSAFE, "revoker.c", "count >= mu_guard_disks_needed_to_prove_expiry(terms)",
           "count >= (terms->disks_count > 0)"),
    mutant("tell-fenced", UNSAFE, "revoker.c", "ANNOUNCE_MS = 500", "ANNOUNCE_MS = 0"),
    mutant("block", STUCK, "voter.c",
           "peer->blocked_ms > guard->now_ms) {\n        return MU", "false) {\n        return MU"),
    mutant("first-of-two", STUCK, "voter.c", "asker && asker->blocked_ms > now_ms", "false"),
    mutant("start-expiry", UNSAFE, "record.c",
           "(struct mu_instant){guard->now_ms}, peer", "(struct mu_instant){-9999}, peer"),
    mutant("send-time", UNSAFE, "holder.c",
           "link->granted_ms = reply->stamp_ms", "link->granted_ms = guard->now_ms"),
    mutant("new-lease-id", UNSAFE, "holder.c",
           "memory->lease_id == UINT64_MAX ? 1 : memory->lease_id + 1;",
           "memory->lease_id;"),
    mutant("retry", NEEDLESS, "holder.c", "is_urgent = is_unanswered ||", "is_urgent ="),
    mutant("release-wait", UNSAFE, "arming.c", "&& is_disarm_acknowledged(guard))", ")"),
    mutant("witness-identity", UNSAFE, "arming.c", "witness >= 0 && i <", "false && i <"),
    mutant("crash-wait", UNSAFE, "arming.c", "device->is_unkept ?", "false ?"),
    mutant("untested-wait", UNSAFE, "terms.c", "2 * timeout_ms + 1000", "timeout_ms"),
    mutant("late-check", UNSAFE, "watchdog.c", "late_ms > MU_GUARD_LATE_MS", "false"),
    mutant("late-cover", NEEDLESS, "watchdog.c", "COVER_MS = 200", "COVER_MS = 0"),
    mutant("spare-returning", NEEDLESS, "voter.c", "!is_back &&", ""),
    mutant("block-flapping", STUCK, "voter.c", "ask == MU_GUARD_ASK_BLOCK ||", ""),
    mutant("second-key", STUCK, "keys.c",
           "voter_id != MU_GUARD_WITNESS_ID && guard", "false && guard"),
]


def first_harm(program: Path, each: Mutant, seeds_max: int) -> str | None:
    for first in range(1, seeds_max, BATCH):
        done = subprocess.run([program, "--seeds", f"{first}-{first + BATCH - 1}"],
                              capture_output=True, text=True, check=False, timeout=STEP_S)
        found = re.search(rf"^seed \d+: {each.harm}.*", done.stdout, re.M)
        if found:
            return found[0]
    return None


if __name__ == "__main__":
    sys.exit(main(__doc__, MUTANTS, first_harm, 20000))
