# SPDX-License-Identifier: GPL-2.0-or-later
"""Inspects the programs of an installation: how they were built, and how large they are."""

import platform
import re
import subprocess
from pathlib import Path
from typing import Optional

DIRECTORIES = ("usr/sbin", "usr/libexec/muster", "usr/libexec/muster/pcmk")
# The other metrics do not depend on the code that the compiler generates.
CODE_METRICS = ("instructions", "program-bytes")


def output(*command: str) -> str:
    return subprocess.run(command, capture_output=True, text=True, check=True, timeout=300).stdout


def find(tree: str, name: str) -> str:
    for directory in DIRECTORIES:
        if Path(tree, directory, name).is_file():
            return f"{tree}/{directory}/{name}"
    raise FileNotFoundError(f'program "{name}" not found in {tree}')


def size(tree: str, name: str) -> int:
    """Return the bytes of code and initialized data."""
    return sum(map(int, output("size", find(tree, name)).splitlines()[1].split()[:2]))


def describe(tree: str) -> dict[str, str]:
    info = output("readelf", "--debug-dump=info", "--dwarf-depth=1", find(tree, "musterd"))
    producer = re.search(r"DW_AT_producer.*: (.*)", info)
    compiler, *flags = (producer[1] if producer else "unknown (no debug information)").split(" -")
    release = output("sh", "-c", '. /etc/os-release; echo "$ID $VERSION_ID"').strip()
    return {"system": f"{release} {platform.machine()}", "compiler": compiler,
            "flags": " ".join(f"-{flag}" for flag in flags if not flag.startswith("g"))}


def why_incomparable(build: dict[str, str], reference: dict[str, str], metric: str) -> Optional[str]:
    for key in "system", "compiler":
        if build[key] != reference[key]:
            return f'the budgets are for the {key} "{reference[key]}", not "{build[key]}"'
    flags = " ".join(sorted(set(build["flags"].split()) ^ set(reference["flags"].split())))
    if flags and (metric in CODE_METRICS or re.search("-f(sanitize|profile|lto)", flags)):
        return f"the compiler flags differ from those of the budgets in {flags}"
    return None
