#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Test the simulator of the DRBD agent: remove each rule of agents/drbd/policy.h, and expect its harm.

Run it with "make check-drbd-mutants". Without a compiler it only checks that the edits still apply.
"""

import subprocess
import sys
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / name) for name in ("sim", "guard")]
from mutants import STEP_S, Edit, Mutant, main


def mutant(name: str, old: str, new: str, harm: str = "lost") -> Mutant:
    return Mutant(name, harm, [Edit("agents/drbd/policy.c", old, new)])


MUTANTS = [
    mutant("1-holder", "facts->holders == MU_DRBD_OTHER || !is_current", "!is_current"),
    mutant("2-store-first", "facts->holders == MU_DRBD_BOTH && mu_drbd", "mu_drbd"),
    mutant("3-store", "if (!facts->state.is_primary) {",
           "if (facts->state.is_primary) { return MU_DRBD_PERMIT; } else {"),
    mutant("3-store-again", "!facts->state.is_primary", "!facts->state.is_primary || facts->holders == MU_DRBD_SELF"),
    mutant("3-lost-handler", "facts->is_handler_lost", "false", "stuck"),
    mutant("4-handler", "facts->holders == MU_DRBD_SELF ? MU_DRBD_PERMIT : MU_DRBD_REFUSE", "MU_DRBD_PERMIT"),
    mutant("5-by-holder", "== MU_DRBD_SELF ? MU_DRBD_RECORD_BOTH", "!= MU_DRBD_BOTH ? MU_DRBD_RECORD_BOTH"),
    mutant("5-in-sync", "if (mu_drbd_state_is_in_sync(state))", "if (!state->is_suspended)"),
    mutant("6-trust", "facts->evidence.is_trusted && !", "state->disk >= MU_DRBD_CONSISTENT && !"),
    mutant("6-distrust", "is_trusted = state->disk == MU_DRBD_UP_TO_DATE &&", "is_trusted ="),
    mutant("7-diskless-peer", "state->peer_disk >= MU_DRBD_INCONSISTENT", "true"),
    mutant("8-failed-peer", "|| facts->evidence.is_forced",
           "|| (state->disk >= MU_DRBD_CONSISTENT && facts->is_peer_failed)"),
    mutant("9-discard", "!(state->is_primary || facts->holders == MU_DRBD_SELF)", "true", "erased"),
    mutant("10-stale-flag", "flags->is_peer_outdated && flags->is_connected", "!flags"),
]


def first_harm(program: Path, each: Mutant, seeds_max: int) -> str | None:
    done = subprocess.run([program, str(seeds_max)], capture_output=True, text=True, check=False, timeout=STEP_S)
    return done.stdout.strip() if each.harm in done.stdout else None


if __name__ == "__main__":
    sys.exit(main(__doc__, MUTANTS, first_harm, 200000))
