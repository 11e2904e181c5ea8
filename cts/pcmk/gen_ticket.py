# SPDX-License-Identifier: GPL-2.0-or-later
"""Calls of crm_ticket and crm_failcount, and those of stonith_admin that need no cluster."""

import random

from calls import Call, Sequence
from gen_resource import maybe
from resource_cib import NODES, PLAIN, TICKETS, cib_make
from spelling import common_options, option

TOOLS = ["crm_ticket", "crm_failcount"]
UNTESTED: dict[str, str] = {}
ATTRIBUTES = ["granted", "standby", "last-granted", "owner", "expires", "term", "booth-cfg-name"]


def change(rng: random.Random) -> list[str]:
    return rng.choice([
        option(rng, "-g --grant -r --revoke"), option(rng, "-s --standby -a --activate"),
        option(rng, "-D --delete-attr", rng.choice(ATTRIBUTES)),
        maybe(rng, 0.95, "-S --set-attr", *ATTRIBUTES) + maybe(rng, 0.95, "-v --attr-value", "true", "false", "17")])


def ticket(rng: random.Random, focus: list[str]) -> list[str]:
    kind = rng.choice(["show", "show", "get", "change", "change", "change", "cleanup"])
    words = maybe(rng, 0.6 if kind == "show" else 0.96, "-t --ticket", *focus)
    if kind == "show":
        words += option(rng, "-l --info -L --details -w --raw -q --query-xml -c --constraints")
    elif kind == "get":
        words += option(rng, "-G --get-attr", rng.choice(ATTRIBUTES)) + maybe(rng, 0.3, "-d --default", "none")
    else:
        for _ in range(rng.choice([1, 1, 2, 4])):
            words += change(rng) if kind == "change" else ["--cleanup"]
        words += maybe(rng, 0.7, "-f --force")
    return ["crm_ticket", *words, *maybe(rng, 0.05, "-Q --quiet"), *maybe(rng, 0.02, "-n --set-name -i --nvpair", "x"),
            *common_options(rng, has_formats=False)]


def failcount(rng: random.Random) -> list[str]:
    operation = maybe(rng, 0.4, "-n --operation", "monitor", "start")
    return ["crm_failcount", *rng.choice([option(rng, "-G --query --get-value")] * 12
                                         + [option(rng, "-D --delete --delete-attr")] * 4 + [["-v", "0"], []]),
            *maybe(rng, 0.97, "-r --resource --resource-id", *PLAIN, "cart", "shop", "nosuch"),
            *option(rng, "-N --node -U --uname", rng.choice(NODES * 8 + ["ALPHA", "nowhere"])), *operation,
            *maybe(rng, 0.6 if operation else 0.02, "-I --interval", "10s", "10", "10000ms", "PT10S", "0"),
            *maybe(rng, 0.2, "-q --quiet -Q"), *maybe(rng, 0.03, "-l --lifetime -i --attr-id", "reboot"),
            *maybe(rng, 0.02, "-V --verbose")]


def fence_agent(rng: random.Random) -> list[str]:
    agent = option(rng, "-a --agent", rng.choice(["fence_dummy"] * 4 + ["fence_nosuch"]))
    return ["stonith_admin", *rng.choice([
        option(rng, "-I --list-installed"), option(rng, "-M --metadata") + agent,
        option(rng, "-K --validate") + agent + maybe(rng, 0.6, "-o --option", "type=file", "delay=1", "type")]),
        *maybe(rng, 0.1, "-t --timeout", "30"), *maybe(rng, 0.1, "-q --quiet"), *common_options(rng)]


def generate(rng: random.Random) -> Sequence:
    focus = rng.sample(TICKETS, 2)
    calls = [Call(ticket(rng, focus) if rng.random() < 0.75 else failcount(rng)) for _ in range(rng.randint(6, 14))]
    calls += [Call(fence_agent(rng))] if rng.random() < 0.3 else []
    return Sequence(cib_make(rng), calls, is_shadow=rng.random() < 0.3)
