#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Fail when a file of lib/node writes a part of struct mu_core that it does not own.

A write is an assignment, an increment, or an address that is not taken as const.
Exempt are the constructor, the destructor, functions that get the core as const, and
calls of the lease's own functions.

usage: owners.py; srcdir as make sets it."""

import os
import re
import sys
from pathlib import Path

OWNERS: dict[str, set[str]] = {
    "applied": {"applied"},
    "arming": {"arming"},
    "coordination": {"coordination"},
    "crash_loop": {"crash_loop"},
    "damping": {"damping"},
    "execution": {"execution", "agents", "param_cache", "fenced", "recurring", "links", "overtime",
                  "health",
                  "link_report"},
    "expiry": {"expiry"},
    "fallback": {"fallback"},
    "force": {"force", "conflict"},
    "handover": {"handover"},
    "jobs": {"jobs"},
    "lease": set(),
    "lease_report": {"lease_report"},
    "links": {"links", "link_report", "link_lease"},
    "load_attributes": {"load_attributes"},
    "loads": {"loads"},
    "machine": {"machine_id"},
    "membership": {"view", "gather"},
    "outbox": {"outbox", "client", "ticket_commit"},
    "outside_checks": {"outside_check"},
    "remote_loads": {"remote_loads"},
    "remote_work": {"remote_work"},
    "rename": {"rename"},
    "revocations": {"revocation"},
    "storage": {"storage"},
    "ticket_timers": {"ticket_timers"},
}
PART = rf"core->({'|'.join(OWNERS)})\b"
WRITE = re.compile(rf"(?:(?<!&)&|\+\+|--){PART}|{PART}(?:\.\w+|\[[^]]*\])*\s*(?:[-+|&]?=(?!=)|\+\+|--)")
EXEMPT = re.compile(r"^(?:mu_core_(?:new|free)\(|\w+\(const struct mu_core \*core).*?^}"
                    r"|mu_lease_\w+\(&core->lease|const [^;(]*=\s*&core->\w+", re.M | re.S)


def main() -> int:
    files = sorted(Path(os.environ.get("srcdir", os.path.dirname(__file__) + "/../.."), "lib/node").glob("*.c"))
    faults = [] if files else ["lib/node has no sources"]
    for path in files:
        text = EXEMPT.sub(lambda found: "\n" * found[0].count("\n"), path.read_text(encoding="utf-8"))
        for write in WRITE.finditer(text):
            part = write[1] or write[2]
            if path.stem not in OWNERS[part]:
                line = text.count("\n", 0, write.start()) + 1
                faults.append(f"{path}:{line}: writes core->{part}; call a function of its owner")
    print(*faults, sep="\n", file=sys.stderr)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
