#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Rejects paraphrases of standard terms in the names of C files, functions and types.

The files in cts/lint.old and their headers are exempt, and so are the names that they declare.
"""

import pathlib
import re
import sys

TOP = pathlib.Path(__file__).resolve().parents[2]
PARAPHRASES = {
    "say|says|said|tell|tells|telling|told": "print, report, notify",
    "look(?!_up)|looks|looked": "probe, scan, inspect, poll",
    "judge|judged": "validate, evaluate, authorize",
    "wish|wishes": "request, preference",
    "hear|heard|deaf": "receive, lease_expired",
    "news": "change, report",
    "forget|forgotten": "clear, delete, discard",
    "remember|recall": "save, record, restore",
    "folder|folders": "directory",
    "people|person|somebody": "user",
    "sight|outlook|picture|scene": "context, resilience, state_dump",
    "twin|twins|namesake|namesakes|rival": "duplicate, counterpart, conflict",
    "knot|knots": "scc, cycle",
    "book": "queue, allocate",
    "ability": "capability",
    "pace": "token_profile, interval, throttle",
    "begun": "started",
    "mend": "fix, recover",
    "owe|owed": "enqueue",
    "deed": "action",
    "fate": "outcome",
}
DEFINITION = re.compile(r"^(\w+)\(|^(?:struct|enum|union) (\w+) \{", re.M)


def main() -> int:
    old = set((TOP / "cts/lint.old").read_text(encoding="utf-8").split())
    exempt: set[str] = set()
    names = []
    for directory in ("agents", "daemon", "lib", "tools"):
        for path in sorted((TOP / directory).rglob("*.[ch]")):
            short = path.relative_to(TOP)
            source = path.read_text(encoding="utf-8")
            if str(short.with_suffix(".c")) not in old:
                names.append((short, path.stem))
                names += [(short, function or tag) for function, tag in DEFINITION.findall(source)]
            elif path.suffix == ".h":
                exempt.update(re.findall(r"\bmu_\w+", source))
    count = 0
    for words, terms in PARAPHRASES.items():
        pattern = re.compile(rf"_({words})_")
        for short, name in names:
            if name not in exempt and (found := pattern.search(f"_{name}_")):
                print(f'{short}: "{found[1]}" in "{name}" is a paraphrase; write: {terms}')
                count += 1
    return 1 if count else 0


if __name__ == "__main__":
    sys.exit(main())
