# SPDX-License-Identifier: GPL-2.0-or-later
"""Calls of crm_resource."""

import random

from calls import Call, Sequence
from resource_cib import COLLECTIVES, MEMBERS, NODES, PLAIN, SETS, cib_make
from spelling import common_options, option

TOOLS = ["crm_resource"]
UNTESTED: dict[str, str] = {}
RESOURCES = (PLAIN[:3] * 2 + PLAIN + COLLECTIVES * 2 + [one for members in MEMBERS.values() for one in members] * 2
             + ["stack", "power", "cache:0", "worker:1", "model", "nosuch", "box", "httpd", "far", "gone"])


def resource(rng: random.Random, focus: list[str], share: float = 0.98) -> list[str]:
    return option(rng, "-r --resource", rng.choice(focus)) if rng.random() < share else []


def node(rng: random.Random, share: float) -> list[str]:
    name = rng.choice(NODES * 5 + ["ALPHA", "gamma", "far", "nowhere"])
    return option(rng, "-N --node -N --node -H", name) if rng.random() < share else []


def maybe(rng: random.Random, share: float, names: str, *values: str) -> list[str]:
    return option(rng, names, rng.choice(values) if values else None) if rng.random() < share else []


def query(rng: random.Random, focus: list[str]) -> list[str]:
    kind = rng.choice(["", "-L --list", "-l --list-raw", "-O --list-operations", "-o --list-all-operations"]
                      + ["-q --query-xml", "-w --query-xml-raw", "-W --locate", "-a --constraints", "-A --stack",
                         "-Y --why", "--digests"] * 2)
    words = option(rng, kind) if kind else []
    if kind[:2] in ("", "-L", "-l"):
        return words
    if kind[:2] in ("-O", "-o", "-Y"):
        return words + resource(rng, focus, 0.5) + node(rng, 0.4)
    if kind == "--digests":
        return words + resource(rng, focus) + node(rng, 0.95) + rng.sample(
            ["fake=9", "passwd=x", "CRM_meta_interval=10000", "CRM_meta_timeout=5000"], rng.randint(0, 2))
    return words + resource(rng, focus) + maybe(rng, 0.15, "--recursive")


def attribute(rng: random.Random, focus: list[str]) -> list[str]:
    tag = rng.choice(["meta_attributes"] * 4 + ["instance_attributes"] * 2 + ["utilization"])
    values = SETS[rng.choice([tag] * 9 + ["meta_attributes"])]
    name = rng.choice(sorted(values)[:2] + sorted(values))
    kind = rng.choice(["-g --get-parameter"] * 2 + ["-p --set-parameter"] * 4 + ["-d --delete-parameter"] * 2)
    words = option(rng, kind, name) + resource(rng, focus)
    if tag != "instance_attributes":
        words += option(rng, "-m --meta" if tag == "meta_attributes" else "-z --utilization")
    if kind.startswith("-p"):
        words += maybe(rng, 0.97, "-v --parameter-value", *values[name]) + maybe(rng, 0.2, "--recursive")
    return (words + maybe(rng, 0.1, "-s --set-name", "own-set", f"{focus[0]}-{tag}", f"{focus[0]}-{tag}1")
            + maybe(rng, 0.1, "-i --nvpair", "own-pair", f"{focus[0]}-{tag}-{name}") + node(rng, 0.02))


def placement(rng: random.Random, focus: list[str]) -> list[str]:
    kind = rng.choice(["-M --move", "-B --ban", "-U --clear"])
    words = option(rng, kind) + node(rng, 0.65) + maybe(rng, 0.15, "--promoted --master")
    if kind.startswith("-U"):
        expired = maybe(rng, 0.3, "-e --expired")
        return words + expired + resource(rng, focus, 0.5 if expired else 0.97)
    return words + resource(rng, focus) + maybe(rng, 0.3, "-u --lifetime", "PT1H", "P1D", "P1M", "P2W", "PT90S",
                                                "P1Y2M3DT4H", "soon")


def history(rng: random.Random, focus: list[str]) -> list[str]:
    return (option(rng, "-C --cleanup -R --refresh") + resource(rng, focus, 0.75) + node(rng, 0.4)
            + maybe(rng, 0.2, "-n --operation", "monitor", "start") + maybe(rng, 0.1, "-I --interval", "10s"))


def agent(rng: random.Random, focus: list[str]) -> list[str]:
    """Agents keep their state in the directory of the call."""
    kind = rng.choice(["--validate", "--validate=10", "--force-check", "--force-check=0", "--force-start",
                       "--force-stop", "--force-promote", "--force-demote"])
    state = ["state=./agent.state"] + rng.sample(["fake=3", "fail_start_on=nobody"], rng.randint(0, 1))
    if rng.random() < 0.6:
        stateless = [one for one in focus if one not in ("pg", "dbs")] or ["web"]
        return state + resource(rng, stateless) + maybe(rng, 0.2, "-T --timeout", "30s") + [kind]
    return (maybe(rng, 0.95, "--class", *["ocf"] * 8, "stonith") + maybe(rng, 0.9, "--provider", "pacemaker")
            + maybe(rng, 0.95, "--agent", *["Dummy"] * 6, "nosuch") + option(rng, "--option", state[0])
            + resource(rng, focus, 0.05) + [kind])


def catalog(rng: random.Random, _: list[str]) -> list[str]:
    return rng.choice([
        ["--list-standards"], ["--list-ocf-providers"],
        option(rng, "--list-agents", rng.choice(["ocf", "ocf:pacemaker", "ocf:heartbeat", "ocf:no", "no", "lsb"])),
        option(rng, "--list-ocf-alternatives", rng.choice(["Dummy", "IPaddr2", "nosuch"])),
        option(rng, "--show-metadata", rng.choice(["ocf:pacemaker:Dummy", "ocf:heartbeat:Dummy", "ocf:no:no",
                                                   "Dummy", "ocf:Dummy"]))])


def other(rng: random.Random, focus: list[str]) -> list[str]:
    """--fail with a node would reach a controller, and a --restart that begins takes its whole timeout."""
    kinds = maybe(rng, 0.9, "-t --resource-type", "primitive", "primitive", "group", "clone")
    return rng.choice([option(rng, "-D --delete") + resource(rng, focus) + kinds] * 12 + [
        option(rng, "-F --fail") + resource(rng, focus), ["--restart", "-r", rng.choice(["nosuch", "cache:0"])],
        ["--restart"], ["--expired"], ["-W", "extra", "more"], ["--wait", "--class=ocf"], ["-r"],
        ["-G", rng.choice(["class", "type", "nosuch"])] + resource(rng, focus),
        ["-S", "description", "-v", "text"] + resource(rng, focus) + kinds])


def generate(rng: random.Random) -> Sequence:
    focus = rng.sample(RESOURCES, 3)
    focus += [member for one in focus for member in MEMBERS.get(one, [])[:1]]
    calls = []
    for _ in range(rng.randint(6, 14)):
        kind = rng.choice([query] * 7 + [attribute] * 8 + [placement] * 6 + [history, agent, other] * 2 + [catalog])
        calls.append(Call(["crm_resource", *kind(rng, focus), *maybe(rng, 0.15, "-f --force"),
                           *maybe(rng, 0.1, "-Q --quiet"), *common_options(rng)]))
    return Sequence(cib_make(rng), calls, is_shadow=rng.random() < 0.3)
