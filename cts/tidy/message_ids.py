#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks that the code, the journal catalog and musterd(8) agree on each MESSAGE_ID."""

import pathlib
import re
import sys
from typing import Iterator

TOP = pathlib.Path(__file__).resolve().parents[2]
ID = r"[0-9a-f]{32}"
ENTRY = r"Subject: (.+)\nDefined-By: Muster\nDocumentation: man:.+\n(?:\n(?:.+\n)+){2,}\n?"


def read(name: str) -> str:
    return (TOP / name).read_text(encoding="utf-8")


def faults() -> Iterator[str]:
    kinds = re.findall(r'^LOG_KIND\((\w+), "(.*)"\)', read("lib/base/log_kind.def"), re.M)
    ids = sorted(id128 for _, id128 in kinds)
    parts = re.split(rf"^-- ({ID})\n", read("daemon/muster.catalog"), flags=re.M)
    catalog = list(zip(parts[1::2], parts[2::2]))
    manual = re.findall(rf"^\.It Li ({ID})\n(.+) \(\w+\)\.$", read("man/musterd.8"), re.M)
    code = "".join(path.read_text(encoding="utf-8")
                   for top in ("lib", "daemon") for path in (TOP / top).rglob("*.c"))
    if not ids or len(set(ids)) != len(ids):
        yield "lib/base/log_kind.def has no IDs, or a duplicate ID"
    for name, entries in (("daemon/muster.catalog", catalog), ("man/musterd.8", manual)):
        found = sorted(id128 for id128, _ in entries)
        if found != ids:
            yield f"{name}: missing, unknown or duplicate IDs {sorted(set(found) ^ set(ids))}"
    for name, id128 in kinds:
        entry = re.fullmatch(ENTRY, dict(catalog).get(id128, ""))
        if not re.search(rf"\bMU_LOG_{name}\b", code):
            yield f"{name} is never logged"
        if not entry:
            yield f"{name}: the catalog needs the three headers, what happened and what to do"
        elif re.sub(r"@MUSTER_(\w+)@", r"\1", entry[1]) != dict(manual).get(id128):
            yield f"{name}: the subject in the catalog differs from that in musterd(8)"


if __name__ == "__main__":
    sys.exit("\n".join(faults()) or None)
