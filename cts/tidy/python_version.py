#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The installed Python programs use no syntax or argument that Python 3.9 (RHEL 9) lacks."""

import ast
import sys
from pathlib import Path
from typing import Iterator

TOP = Path(__file__).resolve().parents[2]
SOURCES = ("agents/fence/fence_lab", "tools/lab/muster-lab", "tools/**/*.py")
NEWER_ARGUMENTS = ("ignore_cleanup_errors", "kw_only", "process_group", "root_dir", "strict")


def problems(path: Path) -> Iterator[str]:
    source = path.read_text(encoding="utf-8")
    for node in ast.walk(ast.parse(source, path, feature_version=(3, 9))):
        annotation = getattr(node, "annotation", None) or getattr(node, "returns", None)
        if annotation and "|" in ast.unparse(annotation) and "__future__ import annotations" not in source:
            yield f'{path}:{node.lineno}: a union needs "from __future__ import annotations"'
        if isinstance(node, ast.keyword) and node.arg in NEWER_ARGUMENTS:
            yield f'{path}:{node.lineno}: Python 3.9 lacks the argument "{node.arg}"'


if __name__ == "__main__":
    sys.exit("\n".join(one for pattern in SOURCES for path in TOP.glob(pattern) for one in problems(path)) or 0)
