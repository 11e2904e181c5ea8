#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares lib/model/advice.def with the metadata of the installed agents and of Muster's own.

Prints the rows that differ. The agents are read, not run: some contact a cloud at any call."""

import os
import re
import sys
from pathlib import Path

TOP = Path(os.environ.get("srcdir", os.path.dirname(__file__) + "/../.."))
OCF = Path("/usr/lib/ocf/resource.d")
ACTIONS = ("start", "stop", "monitor", "promote", "demote", "notify", "migrate_to", "migrate_from")
DEFAULT_S = 20
SKIPPED = 77


def advice_of(path: Path) -> list[int]:
    """Seconds for each of ACTIONS; 0 if the default is enough."""
    seconds: dict[str, int] = {}
    text = re.sub(r'\.name = ("\w+"), \.timeout_s = (\d+)', r'<action name=\1 timeout="\2">',
                  path.read_text("utf-8", "replace"))  # The rows of agents/metadata.h.
    for element in re.findall(r"<action [^>]*>", text):
        action = dict(re.findall(r'(\w+)="(.*?)"', element.replace("\\", "")))
        timeout = re.fullmatch(r"(\d+)s?", action.get("timeout", ""))
        if timeout and int(timeout[1]) > DEFAULT_S and action.get("depth", "0") == "0":
            seconds[action["name"]] = max(int(timeout[1]), seconds.get(action["name"], 0))
    return [seconds.get(name, 0) for name in ACTIONS]


def main() -> int:
    agents = {(path.name, provider): path for provider in ("heartbeat", "pacemaker")
              for path in (OCF / provider).glob("[!.]*") if path.is_file()}
    release = Path("/etc/debian_version")
    if not agents or not release.exists() or not release.read_text("ascii").startswith("12."):
        print("the table is that of the agents of Debian 12")
        return SKIPPED
    agents |= {(path.name, "muster"): path for path in TOP.glob("agents/ocf/*")}
    agents["schedule", "muster"] = TOP / "agents/schedule.c"
    # It waits for replies as long as its timeout allows: advice would only delay a failover.
    agents.pop(("ping", "pacemaker"), None)
    rows = re.findall(r"^ADVICE.*", (TOP / "lib/model/advice.def").read_text("ascii"), re.M)
    faults = [] if rows == sorted(rows) else ["the rows are not sorted"]
    for (name, provider), path in sorted(agents.items()):
        seconds = advice_of(path)
        row = f'ADVICE("{name}", "{provider}", {", ".join(map(str, seconds))})'
        if any(seconds) and row not in rows:
            faults.append(row)
    for fault in faults:
        print(fault)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
