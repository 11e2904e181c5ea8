# SPDX-License-Identifier: GPL-2.0-or-later
"""Extends the generators' sequences with the CIBs, syntax and options of Pacemaker 3.0.

No call is removed, not even one with an option that 3.0 has dropped."""

import random

from calls import Call, Sequence
from spelling import option

# Feature set and schema: of a new cluster, of clusters that were upgraded from 2.1, and of a file of 2.1.5.
STAMPS = [("3.20.0", "4.0")] * 4 + [("3.20.0", "3.10"), ("3.20.0", "3.9")] + [("3.16.1", "3.9")] * 2
FORMATS = ["--output-as=xml"] * 6 + ["--output-as=text", "--output-as=none", "--output-to=out.txt"]
# For each tool, the share of its calls that get one of these arguments.
ADDED: dict[str, tuple[float, list[str]]] = {
    "attrd_updater": (0.3, ["--wait=local", "--utilization"]),
    "cibadmin": (0.1, ["--score"]),
    "crm_attribute": (0.2, ["--score"] * 6 + ["--wait=no", "--wait=local", "--wait=cluster", "--wait=never"]),
    "crm_mon": (0.2, ["--show-description"]),
    "crm_node": (0.3, FORMATS),
    "crm_shadow": (0.3, FORMATS),
    "crm_ticket": (0.3, FORMATS),
    "crm_verify": (0.2, ["-q", "--quiet"]),
    "iso8601": (0.3, FORMATS),
}
DUMMY = 'class="ocf" provider="heartbeat" type="Dummy"'
RULES = "".join(f'<rule id="either{score}" score="{score}"><expression id="has{score}" attribute="a{score}" '
                'operation="defined"/></rule>' for score in (1, 2))
# What schema 4.0 removed, by section.
REMOVED = [
    ("nodes", '<node id="9" uname="pinged" type="ping"/>'),
    ("resources", f'<master id="legacy"><primitive id="replica" {DUMMY}/></master>'),
    ("resources", '<bundle id="crate"><docker image="i" masters="1"/></bundle>'),
    ("constraints", f'<rsc_location id="either" rsc="web">{RULES}</rsc_location>'),
    *(("crm_config", f'<cluster_property_set id="gone" score="5"><nvpair {pair}/></cluster_property_set>') for pair in (
        'id="p" name="crmd-integration-timeout" value="9"', 'id="p" name="remove-after-stop" value="false"',
        'id="p" name="valueless"', 'id-ref="web-meta-priority" name="renamed"')),
    ("rsc_defaults",
     '<meta_attributes id="dropped"><nvpair id="q" name="restart-type" value="ignore"/></meta_attributes>'),
]
UNTESTED = {"attrd_updater --pattern": "needs a running cluster"}


def element_call(rng: random.Random) -> list[str]:
    name = rng.choice(["description"] * 4 + ["type", "nosuch"])
    extras: list[list[str]] = [[], ["-f"], ["--output-as=xml"]]
    return ["crm_resource", "--element", "-r", rng.choice(["web", "web", "made", "shop", "cart", "caches", "cache"]),
            *rng.choice([option(rng, "-g -d", name), ["-p", name, "-v", "text"]]),
            *rng.choice(extras)]


def new_calls(rng: random.Random, tool: str) -> list[Call]:
    if tool == "cibadmin" and rng.random() < 0.03:
        return [*(Call([tool, "-C", "-o", section, "-X", xml]) for section, xml in rng.sample(REMOVED, 2)),
                Call([tool, "--upgrade", "--force"])]
    kinds = {"crm_attribute": ["cluster"], "crm_resource": ["primitive", "fencing"]}
    if tool in kinds and rng.random() < 0.01:
        return [Call([tool, f"--list-options={rng.choice([*kinds[tool], 'other'])}", *["--all"] * rng.randrange(2)])]
    return [Call(element_call(rng))] if tool == "crm_resource" and rng.random() < 0.08 else []


def extend(rng: random.Random, sequence: Sequence) -> Sequence:
    feature_set, schema = rng.choice(STAMPS)
    changes = {'"3.16.1"': f'"{feature_set}"', '"pacemaker-3.9"': f'"pacemaker-{schema}"'}
    if feature_set != "3.16.1" and rng.random() < 0.5:
        changes |= {'name="globally-unique" value="true"': 'name="clone-node-max" value="2"',
                    'in_ccm="true"': 'in_ccm="1600000000"', 'crmd="online"': 'crmd="1600000000"',
                    'in_ccm="false"': 'in_ccm="0"', 'crmd="offline"': 'crmd="0"'}

    def convert(text: str) -> str:
        for old, new in changes.items():
            text = text.replace(old, new)
        return text

    calls = []
    for call in sequence.calls:
        tool, *arguments = map(convert, call.argv)
        share, choices = ADDED.get(tool, (0.0, [""]))
        added = [rng.choice(choices)] if rng.random() < share else []
        calls += [Call([tool, *added, *arguments], call.env, convert(call.stdin)), *new_calls(rng, tool)]
    return Sequence(convert(sequence.cib), calls, sequence.is_shadow,
                    {name: convert(text) for name, text in sequence.files.items()})
