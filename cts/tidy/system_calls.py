#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Fail when the product bypasses lib/sys or lib/client.

Exceptions are in system_calls.allow. Usage: system_calls.py; srcdir as make sets it.
"""

import os
import re
import sys
from pathlib import Path
from typing import NamedTuple


class Rule(NamedTuple):
    pattern: str
    owners: tuple[str, ...]  # The path prefixes in which the pattern may occur.
    remedy: str


def calls(names: str) -> str:
    return rf"(?<![\w.>])({names})\s*\("


RULES = {
    "spawn": Rule(calls("v?fork|clone3?|posix_spawnp?|popen|system|daemon"),
                  ("lib/sys/spawn.c",), "use sys/spawn.h"),
    "clock": Rule(calls("clock_gettime|gettimeofday|timespec_get|time"),
                  ("lib/sys/clock.c",), "use sys/clock.h"),
    "rename": Rule(calls("rename(at2?)?"), ("lib/sys/",), "use sys/atomic_file.h"),
    "users": Rule(calls("f?get(pw|gr)(nam|uid|gid|ent)(_r)?|getgrouplist|initgroups"),
                  ("lib/sys/nss.c", "lib/sys/passwd.c", "lib/sys/privilege.c"),
                  "use sys/nss.h or sys/passwd.h"),
    # The other owners act for a user, with all rights of that user, and confine no parser.
    "privilege": Rule(calls("set(e|re|res|fs)?[ug]id|setgroups|capset|mu_nss_switch_user")
                      + r"|\b(MU_SYS_SET(GROUPS|RES[UG]ID)|SYS_capset|PR_SET_NO_NEW_PRIVS)\b",
                      ("lib/sys/privilege.c", "lib/sys/id_calls.h", "lib/sys/nss.",
                       "lib/sys/spawn.c", "lib/client/act_as.c", "daemon/job/job_command.c",
                       "daemon/web/account.c"), "use sys/privilege.h"),
    "blocking": Rule(calls(r"mu_nss_\w+"), ("lib/sys/nss.", "lib/client/act_as.c", "tools/",
                                            "agents/", "daemon/web/"),
                     "musterd must not wait for the name service; use sys/passwd.h"),
    "threads": Rule(calls("pthread_create|thrd_create"), ("lib/sys/thread.c",),
                    "use sys/worker.h, or sys/thread.h for a thread that never ends"),
    "children": Rule(calls("mu_spawn_fork"),
                     ("lib/sys/spawn.", "tools/", "agents/", "daemon/web/", "daemon/guard/",
                      "daemon/remote/container.c"),
                     "in musterd, use daemon/services/background.h or mu_spawn_fork_confined()"),
    "cmap": Rule(calls("cmap_get_string"), ("daemon/corosync/ring_map.h",),
                 "use mu_ring_map_get_string()"),
    "watchdog": Rule(r"\bWDIOC_\w+", ("lib/sys/watchdog_device.c",), "use sys/watchdog_device.h"),
    "tls": Rule(calls(r"gnutls_(init|bye|handshake\w*|record_\w+|psk_\w+)"), ("lib/sys/tls.c",),
                "use sys/tls.h or sys/tls_stream.h"),
    "frames": Rule(calls(r"mu_frame_\w+"),
                   ("lib/sys/frame.", "lib/client/connection.c", "daemon/api/"),
                   "use client/connection.h"),
}


def without_text(source: str) -> str:
    """Blank out comments and literals; keep line numbers."""
    tokens = r'''/\*.*?\*/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*\''''
    return re.sub(tokens, lambda found: "\n" * found[0].count("\n"), source, flags=re.S)


def main() -> int:
    top = Path(os.environ.get("srcdir", os.path.dirname(__file__) + "/../.."))
    lines = (top / "cts/tidy/system_calls.allow").read_text().splitlines()
    allowed = {tuple(line.split()[:2]) for line in lines if not line.startswith("#")}
    unused = set(allowed)
    problems = []
    for file in sorted(file for directory in ("agents", "daemon", "lib", "tools")
                       for file in (top / directory).rglob("*.[ch]")):
        path = str(file.relative_to(top))
        code = without_text(file.read_text())
        for name, rule in RULES.items():
            for found in () if path.startswith(rule.owners) else re.finditer(rule.pattern, code):
                unused.discard((path, name))
                if (path, name) not in allowed:
                    line = code.count("\n", 0, found.start()) + 1
                    problems.append(f"{path}:{line}: {found[0].rstrip('(')}: {rule.remedy}")
    problems += [f"system_calls.allow: remove the unused entry \"{' '.join(entry)}\""
                 for entry in sorted(unused)]
    for problem in problems:
        print(problem, file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
