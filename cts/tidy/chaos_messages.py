#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Checks that the product still has each message that cts/chaos searches its output for.

A search for a reworded message finds nothing, and the chaos test would pass without notice.
"""

import ast
import pathlib
import re
import sys
from typing import Iterator

TOP = pathlib.Path(__file__).resolve().parents[2]


def faults() -> Iterator[str]:
    code = "".join(path.read_text(encoding="utf-8") for top in ("lib", "daemon", "tools")
                   for path in (TOP / top).rglob("*") if path.suffix in (".c", ".py"))
    code = re.sub(r'"\s+"', "", code)  # Joins adjacent string literals.
    for name in "cts/chaos/chaos.py", "cts/chaos/saturation.py", "cts/chaos/writer.py":
        lists = re.findall(r"^\w+_MESSAGES = (\(.*?\))$",
                           (TOP / name).read_text(encoding="utf-8"), re.M | re.S)
        if not lists:
            yield f"{name}: no list of messages found"
        for messages in lists:
            for message in ast.literal_eval(messages):
                if message not in code:
                    yield f'{name}: the product has no message with "{message}"'


if __name__ == "__main__":
    sys.exit("\n".join(faults()) or None)
