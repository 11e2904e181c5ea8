# SPDX-License-Identifier: GPL-2.0-or-later
"""Calls of crm_simulate."""

import random
import re

from calls import Call, Sequence
from cluster import Cluster, option

TOOLS = ["crm_simulate"]
UNTESTED = {f"crm_simulate --{name}": "prints how long it took" for name in ("profile", "repeat")}
FLAGS = [(0.1, "A", "show-attrs"), (0.1, "c", "show-failcounts"), (0.12, "s", "show-scores"),
         (0.06, "U", "show-utilization"), (0.25, "Q", "quiet"), (0.01, "j", "pending"), (0.005, "a", "all-actions"),
         (0.01, "", "text-fancy"), (0.003, "V", "verbose"), (0.005, "Z", "nonsense")]


def operation(rng: random.Random, cluster: Cluster, tasks: list[str]) -> str:
    return f"{rng.choice(cluster.primitives)}_{rng.choice(tasks)}@{rng.choice(cluster.online)}={rng.choice('1170')}"


def events(rng: random.Random, cluster: Cluster) -> list[list[str]]:
    tickets = ["site-a", "site-a", "site-b"]
    choices = [(0.15, "u", "node-up", cluster.nodes + ["extra"]), (0.03, "u", "node-up", ["another"]),
               (0.1, "d", "node-down", cluster.nodes), (0.1, "f", "node-fail", cluster.nodes),
               (0.12, "i", "op-inject", [operation(rng, cluster, ["monitor_10000"] * 3 + ["start_0", "stop_0"])]),
               (0.002, "i", "op-inject", ["nothing_monitor_0@node1=1", "nonsense"]),
               (0.06, "F", "op-fail", [operation(rng, cluster, ["start_0", "start_0", "stop_0", "monitor_10000"])]),
               (0.04, "t", "set-datetime", ["2021-03-04 05:06:07Z"]), (0.02, "w", "watchdog", ["true", "0"]),
               (0.04, "g", "ticket-grant", tickets), (0.03, "r", "ticket-revoke", tickets),
               (0.02, "b", "ticket-standby", tickets), (0.02, "e", "ticket-activate", tickets)]
    words = [option(rng, short, long, rng.choice(values)) for share, short, long, values in choices
             if rng.random() < share]
    if rng.random() < (0.08 if words else 0.01):
        words.append(option(rng, "q", "quorum", rng.choice(["1", "0", "true", "false"])))
    return words


def call(rng: random.Random, cluster: Cluster, is_shadow: bool) -> Call:
    source = "live" if is_shadow else rng.choices(["file", "live", "pipe", "stdin"], [70, 20, 7, 3])[0]
    modes = [("S", "simulate")] * 4 + [("R", "run")] * 2 + [("X", "in-place")] * 3 * (is_shadow or source == "file")
    words = [option(rng, short, long) for share, short, long in FLAGS if rng.random() < share]
    words += [option(rng, *rng.choice(modes)) if rng.random() < 0.93 else [], *events(rng, cluster),
              {"file": option(rng, "x", "xml-file", "cib.xml"), "live": option(rng, "L", "live-check"),
               "pipe": option(rng, "p", "xml-pipe"), "stdin": []}[source]]
    for share, short, long, value in (
            (0.02 if is_shadow or ["-X"] in words or ["--in-place"] in words else 0.3, "O", "save-output", "out.xml"),
            (0.05, "I", "save-input", "in.xml"), (0.005, "G", "save-graph", "graph.xml"),
            (0.005, "D", "save-dotfile", "graph.dot"), (0.15, "", "output-as", "xml"),
            (0.01, "", "output-to", "result.txt")):
        if rng.random() < share:
            words.append(option(rng, short, long, value))
    rng.shuffle(words)
    return Call(["crm_simulate", *(word for one in words for word in one)],
                stdin=cluster.text() if source in ("pipe", "stdin") else "")


def generate(rng: random.Random) -> Sequence:
    cluster, is_shadow = Cluster(rng, is_cold=rng.random() < 0.5), rng.random() < 0.4
    calls = [call(rng, cluster, is_shadow) for _ in range(4)]
    cib = cluster.text()
    if rng.random() < 0.08:
        schema = rng.choice(["none", "pacemaker-next", "pacemaker-9999.0", "pacemaker-1.2", "pacemaker-2.10"])
        cib = re.sub(r'validate-with="[^"]*"', f'validate-with="{schema}"', cib)
    if rng.random() < 0.02:
        cib = cib.replace("<primitive ", '<primitive colour="red" ', 1)
    return Sequence(cib, calls, is_shadow)
