# SPDX-License-Identifier: GPL-2.0-or-later
"""Calls of crm_mon."""

import random

from calls import Call, Sequence
from cluster import Cluster, option

TOOLS = ["crm_mon"]
UNTESTED = {f"crm_mon --{name}": "needs a running cluster"
            for name in ("daemonize", "pid-file", "external-agent", "external-recipient", "watch-fencing",
                         "web-cgi", "html-cgi")}
FLAGS = [(0.2, "n", "group-by-node"), (0.45, "r", "inactive"), (0.15, "f", "failcounts"), (0.1, "o", "operations"),
         (0.06, "t", "timing-details"), (0.1, "c", "tickets"), (0.15, "A", "show-node-attributes"),
         (0.05, "D", "hide-headers"), (0.2, "R", "show-detail"), (0.15, "b", "brief"), (0.04, "Q", "quiet"),
         (0.01, "V", "verbose"), (0.02, "j", "pending"), (0.1, "L", "neg-locations")]
SECTIONS = ("all all attributes bans bans:cli counts dc default failcounts failures fencing fencing-failed "
            "maint-mode nodes nodes none operations options resources resources stack summary tickets times").split()


def format_words(rng: random.Random) -> list[str]:
    kind = rng.choices(["default", "text", "xml", "legacy", "simple", "html", "file"], [50, 8, 30, 5, 3, 2, 2])[0]
    html = ["--output-as=html", *rng.sample(["--html-title=Status", "--html-stylesheet=style.css"], rng.randrange(2))]
    return {"default": [], "xml": option(rng, "", "output-as", "xml"), "legacy": option(rng, "X", "as-xml"),
            "text": rng.choice([["--output-as=text"], ["--output-as=text", "--text-fancy"],
                                option(rng, "N", "disable-ncurses")]),
            "simple": option(rng, "s", "simple-status"),
            "html": rng.choice([html, html, option(rng, "h", "as-html", "-")]),
            "file": ["--output-to=status.txt"]}[kind]


def call(rng: random.Random, cluster: Cluster) -> Call:
    words = [option(rng, short, long) for share, short, long in FLAGS if rng.random() < share]
    for share, short, long, values in (
            (0.2, "", "node", cluster.nodes + ["some-nodes", "NODE1", "nowhere", "*"]),
            (0.3, "", "resource", cluster.ids + ["some-resources", "nothing"]),
            (0.15, "I", "include", [",".join(rng.sample(SECTIONS, rng.randint(1, 3)))]),
            (0.15, "U", "exclude", [name for name in SECTIONS if name not in ("default", "bans:cli")]),
            (0.03, "L", "neg-locations", ["cli-", "avoid"]), (0.05, "m", "fence-history", list("01234")),
            (0.01, "i", "interval", ["5", "2s", "never"]), (0.005, "I", "include", ["list"]),
            (0.005, "Z", "nonsense", [""])):
        if rng.random() < share:
            words.append(option(rng, short, long, rng.choice(values)))
    words += [format_words(rng), option(rng, "1", "one-shot") if rng.random() < 0.8 else []]
    rng.shuffle(words)
    return Call(["crm_mon", *(word for one in words for word in one)])


def generate(rng: random.Random) -> Sequence:
    cluster = Cluster(rng, is_cold=rng.random() < 0.05, has_remote=True)
    return Sequence(cluster.text(), [call(rng, cluster) for _ in range(5)], is_shadow=rng.random() < 0.2)
