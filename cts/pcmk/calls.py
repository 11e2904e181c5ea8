# SPDX-License-Identifier: GPL-2.0-or-later
"""The calls that generators (gen_*.py) give to the differential test.

A generator module has TOOLS, the programs whose options it must cover; UNTESTED, which maps
"tool --option" to the reason why no call on a file can use it; and generate(rng), which returns
a Sequence. The same seed gives the same sequence."""

from dataclasses import dataclass, field
from pathlib import Path

EMPTY = """<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0" \
admin_epoch="0">
  <configuration>
    <crm_config/>
    <nodes/>
    <resources/>
    <constraints/>
  </configuration>
  <status/>
</cib>
"""


@dataclass
class Call:
    """One command. It runs in the directory that holds the files of its sequence."""

    argv: list[str]
    env: dict[str, str] = field(default_factory=dict)
    stdin: str = ""


@dataclass
class Sequence:
    """Calls on one CIB: the file cib.xml (CIB_file), or the shadow copy "work" (CIB_shadow)."""

    cib: str
    calls: list[Call]
    is_shadow: bool = False
    files: dict[str, str] = field(default_factory=dict)


def fixture(name: str) -> str:
    """Returns a file of cts/, by its path from there."""
    return (Path(__file__).resolve().parent.parent / name).read_text(encoding="utf-8")
