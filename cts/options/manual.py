#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Fails when muster-properties(7) does not say what lib/model/option.def says.

usage: manual.py [--update]
"""

import os
import sys

sys.dont_write_bytecode = True
import table

SOURCE = os.environ.get("srcdir") or os.path.dirname(os.path.dirname(
    os.path.dirname(os.path.abspath(__file__))))
PAGE = f"{SOURCE}/man/muster-properties.7"

HEAD = r""".\" SPDX-License-Identifier: GPL-2.0-or-later
.\" Made from lib/model/option.def by cts/options/manual.py --update
.Dd December 21, 2026
.Dt MUSTER-PROPERTIES 7
.Os
.Sh NAME
.Nm muster-properties
.Nd options of the cluster, its resources, operations, nodes and fence devices
.Sh DESCRIPTION
These are all options that a configuration can have, with their defaults.
Names in parentheses mean the same.
For the units of a duration, see DURATIONS in
.Xr muster 8 .
A score is a number from -1000000 to 1000000, or
.Cm INFINITY .
"""

SECTIONS = {
    "CLUSTER": ("OPTIONS OF THE CLUSTER", """Set with
.Ic muster configure property NAME=VALUE .
"""),
    "RESOURCE": ("META ATTRIBUTES OF RESOURCES", """They stand behind
.Cm meta ,
or for all resources in
.Cm rsc_defaults .
"""),
    "OPERATION": ("OPTIONS OF OPERATIONS", """They stand behind
.Cm op ,
or for all operations in
.Cm op_defaults .
"""),
    "NODE": ("ATTRIBUTES OF NODES", """Others are for rules of your own.
"""),
    "DEVICE": ("PARAMETERS OF FENCE DEVICES", """What does not begin with
.Cm pcmk_
is for the agent:
.Ic muster ra info stonith:TYPE .
.Ar ACTION
is one of reboot, off, on, list, monitor and status.
"""),
}

UNHEEDED = """.Sh OPTIONS WITHOUT EFFECT
Configurations of Pacemaker may have them, and are taken as they are.
.Ic muster verify
names those that are set, and why nothing follows from them.
"""

TAIL = """.Sh SEE ALSO
.Xr muster-configure 8 ,
.Xr muster-crm 7 ,
.Xr muster 7
"""

TYPES = {"BOOL": "true or false", "INTEGER": "number",
         "COUNT": "number or INFINITY", "SCORE": "score",
         "DURATION": "duration", "PERCENT": "percentage", "TEXT": "text"}


def entry(option: table.Option) -> str:
    """One option as an item of a list."""
    name = option.name.replace("%s", "ACTION")
    old = f" Pq Va {option.old_name}" if option.old_name else ""
    values = TYPES.get(option.type) or (option.words or "").replace(" ", ", ")
    default = f"; usually {option.default}" if option.default else ""
    text = option.help[0].upper() + option.help[1:]
    return f".It Va {name}{old}\n{text}.\n.Pq {values}{default}\n"


def page(options: list[table.Option]) -> str:
    """The whole page."""
    text = HEAD
    for scope, (title, about) in SECTIONS.items():
        heeded = [option for option in options if option.scope == scope
                  and option.obeyer not in (None, "MOOT")]
        text += (f".Sh {title}\n{about}.Bl -tag -width Ds\n"
                 + "".join(map(entry, heeded)) + ".El\n")
    text += UNHEEDED + ".Bl -tag -width Ds\n"
    for option in options:
        if option.obeyer in (None, "MOOT"):
            help_text = option.help[0].upper() + option.help[1:]
            text += f".It Va {option.name}\n{help_text}.\n"
    return text + ".El\n" + TAIL


def main() -> int:
    made = page(table.read(SOURCE))
    if "--update" in sys.argv[1:]:
        with open(PAGE, "w", encoding="utf-8") as file:
            file.write(made)
        return 0
    with open(PAGE, encoding="utf-8") as file:
        if file.read() == made:
            return 0
    print("man/muster-properties.7 is not what lib/model/option.def says: "
          "run cts/options/manual.py --update")
    return 1


if __name__ == "__main__":
    sys.exit(main())
