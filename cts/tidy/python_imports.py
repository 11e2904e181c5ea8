#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""No program imports a test, so that a change of one test cannot break another."""

import ast
import re
import sys
from pathlib import Path
from typing import Iterator

CTS = Path(__file__).resolve().parents[1]
ALLOWED = {
    ("crm/test_crm_syntax.py", "test_crm"),  # Both are in lint.old.
    ("platform/adopt.py", "test_adopt_settings"),  # Reruns its cases on another platform.
}


def is_python(path: Path) -> bool:
    if path.suffix or not path.is_file():
        return path.suffix == ".py"
    with path.open("rb") as file:
        return bool(re.match(rb"#!.*python", file.readline(80)))


def problems(path: Path) -> Iterator[str]:
    for node in ast.walk(ast.parse(path.read_bytes(), path)):
        if isinstance(node, ast.Import):
            modules = [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            modules = [node.module or ""]
        else:
            continue
        for module in modules:
            if re.search(r"\btest_", module) and (str(path.relative_to(CTS)), module) not in ALLOWED:
                yield f'{path}:{node.lineno}: "{module}" is a test; move the shared code to a harness (cts/README)'


if __name__ == "__main__":
    sys.exit("\n".join(one for path in sorted(CTS.rglob("*")) if is_python(path) for one in problems(path)) or 0)
