#!/usr/bin/python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares stonith_admin, attrd_updater, crm_node and pending operations on running clusters.

Runs one generated sequence on a lab of the installed Pacemaker, and on a lab of MUSTER_TREE.
The third node is shut down, and is the target of fencing. For each call it compares the exit
status, the standard output, and the power actions that the fence agents got.

Not compared: times, versions, error texts, the order of lines, the node that ran an agent,
and how often a failed action was repeated. On Debian 13, Pacemaker needs the package
python3-pacemaker to run Linux-HA plugins.
"""

import argparse
import collections
import itertools
import json
import random
import re
import subprocess
import sys
from pathlib import Path
from typing import Any, Iterator

sys.dont_write_bytecode = True
sys.path[:0] = [str(Path(__file__).resolve().parents[1] / name)
                for name in ("lab", "databases")]
import fence_recorder  # noqa: E402
from lab import GATE, GATE_AGENT  # noqa: E402
from managers import MANAGERS  # noqa: E402

Record = dict[str, Any]
ASPECTS = ("exit", "output", "agents")
MASKS = (r' (api-version|request|completed|when|delegate|exit-reason)="[^"]*"', r"delegate=\w+",
         r"(?s)<errors>.*</errors>", r"</status>|/?>", r"'\d{4}-[^']*'", r"(?<=fenced at: ).*",
         r"\b\d{10}(\.\d+)?\b", r"(?<=\w)\.\d+\b", r"(?<=failed) \(.*\)")


def choose_format(rng: random.Random) -> str:
    return rng.choice(("", "", " --output-as=xml"))


def generate_attributes(rng: random.Random, name: str, is_v3: bool) -> Iterator[str]:
    kind = rng.choice(["", "", "-p", "-d 1h", f"-s set-{name}"] + ["-z"] * is_v3)
    yield f"attrd_updater -n {name} -U 1 {kind}"
    for _ in range(6):
        value = rng.choice(("2", "7", "value++", "value+=3"))
        calls = [f"-n {name} {one}" for one in (
            f"-U {value} {kind}", f"-U {value} {kind} -N node2", "-Q", "-Q -A", "-Q -N node2",
            f"-D {kind}", f"-B {value} -d 2h", "-Y -d 0", "-Y", "-R", "--none")]
        calls += ["-U 1", "-n unknown -Q"]
        if is_v3:
            calls += [f"-P '^{name}$' {one}" for one in (f"-U {value}", "-D", "-Q")]
            calls += [f"-n {name} -U 5 --wait={one}" for one in ("local", "cluster", "no", "bad")]
        yield f"attrd_updater {rng.choice(calls)}{choose_format(rng)}"
    yield f"attrd_updater -n {name} -Q -A{choose_format(rng)}"
    yield f"cibadmin -Q --xpath \"//nvpair[@name='{name}']\""


def generate_nodes(rng: random.Random, is_v3: bool) -> Iterator[str]:
    for call in rng.sample(("-n", "-i", "-l", "-p", "-q", "-N 2", "-N 0", "-N 9", "-l -Q",
                            "-n -Q", "-R none", "-R none --force"), 4):
        yield f"crm_node {call}{choose_format(rng) if is_v3 else ''}"


def generate_fencing(rng: random.Random, name: str) -> Iterator[str]:
    devices = [f"{name}-{i}" for i in range(rng.choice((1, 1, 2, 3)))]
    levels = rng.choice(([devices], [devices[:1], devices[1:]])) if devices[1:] else []
    target = rng.choice(("node3", "@node[3]"))
    for device in devices:
        agent = rng.choice(["fence_recorder"] * 5 + ["external/recorder"])
        option = rng.choice(("pcmk_host_list=node3", "pcmk_host_map=node3:7", "hosts=node3",
                             "hosts=node3 -o pcmk_host_check=status", "hosts=other",
                             "hosts=node3 -o pcmk_reboot_action=off"))
        mode = rng.choice(("pass", "pass", "pass", "fail"))
        yield f"-R {device} -a {agent} -o label={device} -o mode={mode} -o {option}"
    for index, level in enumerate(levels, 1):
        yield f"-r '{target}' -i {index} -v {' -v '.join(level)}"
    for _ in range(2):
        yield (f"{rng.choice(('-F', '-B', '-B', '-U'))} node3 -t 60 "
               + rng.choice(("", "-T script", "--tolerance 600", "--delay=1", "--delay=-1")))
        yield from rng.sample((
            "-L", "-l node3", "-l node2", f"-Q {devices[0]}", "-Q none", f"-s {devices[0]}",
            "-s none", "-H node3", "-H '*' -V", "-H node3 -q", "-H '*' -b", "-h node3", "-h 3 -n",
            "-K -a fence_recorder", "-K -a fence_recorder -o mode=fail -q", "-K -a fence_none",
            "-M -a fence_recorder", "-M -a fence_none", "-D none", "-R none", "-C node3",
            "-r node3 -i 12 -v none"), 4)
    yield from (f"-d '{target}' -i {index + 1}" for index in range(len(levels)))
    # Pacemaker keeps an empty entry for a node, which would hide later levels with a pattern.
    yield f"-d '{target}'"
    yield from (f"-D {device}" for device in devices)
    yield "-H '*' --cleanup"


def generate(seed: int, is_v3: bool) -> Iterator[str]:
    rng = random.Random(seed)
    yield from generate_attributes(rng, f"a{seed}", is_v3)
    yield from generate_nodes(rng, is_v3)
    for call in generate_fencing(rng, f"d{seed}"):
        yield f"stonith_admin {call}{choose_format(rng)}"


def generate_pending(manager: Any) -> Iterator[str]:
    lab = manager.lab
    manager.configure(f"primitive gate {GATE} op start timeout=1h op stop timeout=1h"
                      " meta target-role=Stopped\nlocation here gate inf: node1\n")
    for task, role in ("start", "Started"), ("stop", "Stopped"):
        manager.helper("crm_resource", "--wait")
        lab.run("node1", "touch", f"/run/gate-gate-{task}-shut")
        manager.helper("crm_resource", "-r", "gate", "--meta", "-p", "target-role", "-v", role)
        lab.wait(lambda: lab.processes("node1", "Gate st"), "the operation runs")
        for _ in "pending", "complete":
            yield ("cibadmin -Q --xpath \"//lrm_rsc_op[@op-status='-1']\" | grep -Eo"
                   " ' (id|operation|operation_key|on_node|call-id|rc-code|interval)=[^ ]*'")
            yield "crm_resource -O -r gate | grep -ci pending"
            yield "crm_resource -o -r gate | grep -Eo 'gate_[a-z]+_0|[A-Za-z]+$'"
            yield "crm_mon -1 | grep gate"
            lab.run("node1", "rm", "-f", f"/run/gate-gate-{task}-shut")
            manager.helper("crm_resource", "--wait")


def record(name: str, seeds: range, is_v3: bool) -> Iterator[Record]:
    manager = MANAGERS[name]()
    with manager.running() as lab:
        fence_recorder.install(lab)
        lab.install_agent("Gate", GATE_AGENT)
        manager.configure("primitive power stonith:fence_lab params pcmk_host_list=node1\n")
        lab.halt("node3")
        manager.settle()
        prefix = f"export PATH={manager.helpers}:$PATH {'MUSTER_PACEMAKER=3' * is_v3};"
        for call in itertools.chain(generate_pending(manager), *(generate(seed, is_v3) for seed in seeds)):
            before = len(fence_recorder.read_calls(lab))
            # Pacemaker's commands return before the CIB has their change.
            pause = "sleep 1;" * (name == "pacemaker" and call.startswith("cibadmin"))
            done = lab.run("node1", "sh", "-c", prefix + pause + call, check=False)
            actions = fence_recorder.read_calls(lab)[before:]
            yield {"call": call, "exit": done.returncode, "output": done.stdout,
                   "errors": done.stderr, "agents": [one for one, _ in itertools.groupby(actions)]}


def normalize(one: Record) -> Record:
    text = one["output"]
    for mask in MASKS:
        text = re.sub(mask, "", text)
    return {**one, "output": sorted(filter(None, map(str.strip, text.splitlines())))}


def compare(theirs: list[Record], ours: list[Record]) -> None:
    counts: dict[str, collections.Counter[str]] = collections.defaultdict(collections.Counter)
    for first, second in zip(map(normalize, theirs), map(normalize, ours)):
        same = [aspect for aspect in ASPECTS if first[aspect] == second[aspect]]
        powers = bool(first["agents"] or second["agents"])
        for group in [first["call"].split()[0], "total"] + ["with power actions"] * powers:
            counts[group].update(["calls", *same])
        for aspect in ASPECTS:
            if aspect not in same:
                print(f"{first['call']}\n  Pacemaker {first[aspect]}\n  Muster    {second[aspect]}")
    for group, count in sorted(counts.items()):
        print(f"{group}: {count['calls']} calls; same",
              ", ".join(f"{aspect} {count[aspect]}" for aspect in ASPECTS))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=Path, help="keeps the records; existing ones are reused")
    parser.add_argument("--first", type=int, default=1, help="the first seed")
    parser.add_argument("--count", type=int, default=16, help="seeds, of about 30 calls each")
    options = parser.parse_args()
    version = subprocess.check_output(["/usr/sbin/pacemakerd", "--version"], text=True).split()[1]
    seeds = range(options.first, options.first + options.count)
    records = []
    for name in "pacemaker", "muster":
        path = options.directory / f"{name}-{version}-{seeds[0]}-{seeds[-1]}.json"
        if not path.exists():
            path.write_text(json.dumps(list(record(name, seeds, version.startswith("3")))))
        records.append(json.loads(path.read_text()))
    compare(*records)


if __name__ == "__main__":
    main()
