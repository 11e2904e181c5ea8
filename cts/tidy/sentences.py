#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks that no code searches the text of a diagnostic or of an error.

cts/scramble finds such code only where it runs, and misses a search for punctuation.
"""

import pathlib
import re
import sys
from typing import Iterator

TOP = pathlib.Path(__file__).resolve().parents[2]
# Release 0.3 stored the moves of balancing only in the messages of revisions.
EXEMPT = {"balance_record.c"}
SEARCHES = {
    ".c": re.compile(r"\b(?:str(?:case)?str|strn(?:case)?cmp|sscanf|has_prefix)\(\s*[\w>.\[\]-]*"
                     r"\b(?:message|detail|advice|remedy|sentence|err(?:\.|->)text),"),
    ".js": re.compile(r"\bmessage\??\.(?:includes|match|search|indexOf|startsWith|endsWith|split)\("
                      r"|\.(?:test|exec)\([\w.]*\b(?:message|error)\)"),
}


def faults() -> Iterator[str]:
    for path in sorted(path for top in ("lib", "daemon", "tools") for path in (TOP / top).rglob("*")):
        if path.suffix in SEARCHES and path.name not in EXEMPT:
            code = path.read_text(encoding="utf-8")
            for found in SEARCHES[path.suffix].finditer(code):
                line = code.count("\n", 0, found.start()) + 1
                yield f"{path.relative_to(TOP)}:{line}: searches a message; use a field of base/diagnostic.h"


if __name__ == "__main__":
    sys.exit("\n".join(faults()) or None)
