#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Generates muster-properties(7) from lib/model/option.def and manual.txt.

usage: manual.py [--update]

Fails if the page is out of date, or if an option lacks its type, default, effect or related options.
"""

import dataclasses
import os
import sys
from typing import Iterator

sys.dont_write_bytecode = True
import table

SOURCE = os.environ.get("srcdir") or os.path.dirname(os.path.dirname(
    os.path.dirname(os.path.abspath(__file__))))
PAGE = f"{SOURCE}/man/muster-properties.7"

HEAD = r""".\" SPDX-License-Identifier: GPL-2.0-or-later
.\" Made from lib/model/option.def and cts/options/manual.txt by cts/options/manual.py --update
.Dd December 26, 2026
.Dt MUSTER-PROPERTIES 7
.Os
.Sh NAME
.Nm muster-properties
.Nd cluster options for quorum and fencing (stonith), and resource, operation and node options
.Sh DESCRIPTION
This page lists every option of the configuration with its type, default and effect.
.Pp
A name in parentheses is an equivalent older name.
If the configuration already has an option under one name, setting the other name changes that option.
Pacemaker 2.1 supports only the older names of the fencing options, so
.Ic muster cluster adopt --back
converts the names.
.Pp
The types are:
.Bl -tag -width Ds
.It boolean
.Cm true
or
.Cm false .
.It integer
A whole number.
.It count
A non-negative integer, or
.Cm INFINITY .
.It score
An integer from -1000000 to 1000000,
.Cm INFINITY
or
.Cm -INFINITY .
.It duration
A number of seconds, or a number with a unit, such as 30s or 2min; see DURATIONS in
.Xr muster 8 .
.It percentage
An integer followed by a percent sign.
.It enumeration
One of the values that the entry lists.
.It string
Any text.
.El
"""

SECTIONS = {
    "CLUSTER": ("CLUSTER OPTIONS", "Cluster option", """Set a cluster option with
.Ic muster configure property NAME=VALUE .
"""),
    "RESOURCE": ("RESOURCE META ATTRIBUTES", "Meta attribute", """Set a meta attribute after
.Cm meta
in the definition of a resource, or for all resources in
.Cm rsc_defaults .
"""),
    "OPERATION": ("OPERATION OPTIONS", "Operation option", """Set an operation option after
.Cm op
in the definition of a resource, or for all operations in
.Cm op_defaults .
"""),
    "NODE": ("NODE ATTRIBUTES", "Node attribute", """These node attributes have a special meaning.
You can define other attributes and use them in rules.
"""),
    "DEVICE": ("FENCE DEVICE PARAMETERS", "Parameter", """The cluster interprets the parameters that start with
.Cm pcmk_ .
It passes all others to the fence agent; to list those, run
.Ic muster ra info stonith:TYPE .
In names such as
.Va pcmk_ACTION_timeout ,
replace ACTION with reboot, off, on, list, monitor or status.
"""),
}

IGNORED = """.Sh OPTIONS WITHOUT EFFECT
Muster accepts these Pacemaker options but ignores them.
.Ic muster verify
reports each one that is set to a value other than its default.
"""

TAIL = """.Sh SEE ALSO
.Xr muster 7 ,
.Xr muster-crm 7 ,
.Xr muster-configure 8
"""

TYPES = {"BOOL": "boolean", "INTEGER": "integer", "COUNT": "count", "SCORE": "score",
         "DURATION": "duration", "PERCENT": "percentage", "TEXT": "string",
         "WORD": "enumeration", "QUORUM": "enumeration", "ROLE": "enumeration",
         "ON_FAIL": "enumeration"}


@dataclasses.dataclass
class Details:
    """An entry of manual.txt."""

    related: list[str]
    default: str = ""
    effect: str = ""
    values: dict[str, str] = dataclasses.field(default_factory=dict)


Entries = dict[tuple[str, str], Details]


def read_details() -> Entries:
    """Returns the entries of manual.txt by scope and name."""
    entries: Entries = {}
    details = Details([])
    with open(f"{SOURCE}/cts/options/manual.txt", encoding="utf-8") as lines:
        for line in lines:
            if line.startswith("@"):
                scope, name, *related = line[1:].replace(":", " ").split()
                details = entries[scope, name] = Details(related)
            elif line.startswith("default: "):
                details.default = line.split(" ", 1)[1].strip()
            elif line.startswith("= "):
                details.values[line[2:].strip()] = ""
            elif line.startswith("#") or not line.strip():
                continue
            elif details.values:
                details.values[list(details.values)[-1]] += line
            else:
                details.effect += line
    return entries


def is_ignored(option: table.Option) -> bool:
    return option.obeyer in (None, "MOOT")


def find_gaps(options: list[table.Option], entries: Entries) -> Iterator[str]:
    """Yields what is missing or wrong in the description of the options."""
    names = {option.name for option in options} | {"-"}
    for scope, name in sorted(entries.keys() - {(one.scope, one.name) for one in options}):
        yield f"{scope} {name}: not in option.def"
    for option in options:
        details = entries.get((option.scope, option.name), Details([]))
        described = [value for value, text in details.values.items() if text]
        checks = {
            "unknown type": option.type in TYPES,
            "no default": option.default or details.default,
            "no effect described": is_ignored(option) or details.effect or details.values,
            f"expected a description of each of: {option.words}":
                is_ignored(option) or described == (option.words or "").split(),
            'no related options; write "-" for none': details.related,
            **{f"related option {name} does not exist": name in names for name in details.related},
        }
        yield from (f"{option.scope} {option.name}: {gap}" for gap, ok in checks.items() if not ok)


def entry(option: table.Option, details: Details) -> str:
    """Returns one option as an item of a list."""
    old = f" Pq Va {option.old_name}" if option.old_name else ""
    kind = f"{SECTIONS[option.scope][1]}; type" if is_ignored(option) else "Type"
    text = (f".It Va {option.name}{old}\n"
            f"{kind}: {TYPES[option.type]}; default: {details.default or option.default}.\n.Pp\n"
            + (f"Ignored: {option.help}" if is_ignored(option) else option.help)
            + f".\n{details.effect}")
    if details.values:
        text += (".Bl -tag -width Ds\n"
                 + "".join(f".It Cm {value}\n{about}" for value, about in details.values.items())
                 + ".El\n")
    named = {name for line in text.splitlines() if line.startswith(".Va ") for name in line.split()}
    if related := [name for name in details.related if name not in named | {"-"}]:
        text += f".Pp\nRelated:\n.Va {' , '.join(related)} .\n"
    return text.replace("%s", "ACTION")


def page(options: list[table.Option], entries: Entries) -> str:
    """Returns the whole page."""
    def items(chosen: Iterator[table.Option]) -> str:
        return (".Bl -tag -width Ds\n"
                + "".join(entry(one, entries[one.scope, one.name]) for one in chosen) + ".El\n")

    text = HEAD
    for scope, (title, _, about) in SECTIONS.items():
        text += f".Sh {title}\n{about}" + items(
            one for one in options if one.scope == scope and not is_ignored(one))
    return text + IGNORED + items(filter(is_ignored, options)) + TAIL


def main() -> int:
    options, entries = table.read(SOURCE), read_details()
    if gaps := list(find_gaps(options, entries)):
        print("\n".join(f"cts/options/manual.txt: {gap}" for gap in gaps))
        return 1
    made = page(options, entries)
    if "--update" in sys.argv[1:]:
        with open(PAGE, "w", encoding="utf-8") as file:
            file.write(made)
        return 0
    with open(PAGE, encoding="utf-8") as file:
        if file.read() == made:
            return 0
    print("man/muster-properties.7 is out of date; run cts/options/manual.py --update")
    return 1


if __name__ == "__main__":
    sys.exit(main())
