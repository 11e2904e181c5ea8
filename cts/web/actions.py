# SPDX-License-Identifier: GPL-2.0-or-later
"""What the console can send, read from the server's own tables."""

import os
import re
from typing import NamedTuple

TOP = f"{os.path.dirname(os.path.abspath(__file__))}/../.."


class Action(NamedTuple):
    """A row of action.def."""

    verb: str
    effect: str
    fields: dict[str, str]  # {key: the macro that declares it}


def read(name: str) -> str:
    with open(f"{TOP}/{name}", encoding="utf-8") as file:
        return file.read()


def actions() -> list[Action]:
    found = []
    for row in read("daemon/web/action.def").split("\nACTION(")[1:]:
        verb, effect, rest = row.split(",", 2)
        found.append(Action(verb.strip('"'), effect.strip(),
                            {key: macro for macro, key in re.findall(r'([A-Z_]+)\("([^"]+)"', rest)}))
    return found


def questions() -> list[str]:
    """The requests of muster-api(7) that POST /api/ask forwards."""
    table = read("daemon/web/login.c").split("allowed[] = {")[1].split("}")[0]
    return re.findall(r'"([^"]+)"', table)


def routes() -> list[tuple[str, str]]:
    """Each as (path, method)."""
    return re.findall(r'\{"(/api/[^"]+)", "([A-Z]+)"', read("daemon/web/site.c"))
