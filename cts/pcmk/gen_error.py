# SPDX-License-Identifier: GPL-2.0-or-later
"""Calls of crm_error."""

import random

from calls import EMPTY, Call, Sequence

TOOLS = ["crm_error"]
UNTESTED: dict[str, str] = {}


def generate(rng: random.Random) -> Sequence:
    return Sequence(EMPTY, [Call(["crm_error", str(rng.randrange(256))])])
