#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What holds for the reasons of every plan, whatever the plan is.

usage: reasons.py [FIRST-LAST | FILE...], in the build folder

Without arguments: the scenarios, the seeds 1-100 and, for bundles,
250001-250030 of generate.py, and REGRESSIONS. With --conformance alone: the
conformance cases.

For every instance and node the reasons add up to the score that decided, and
those for the promotion to the score for that: nothing is left unexplained.
Every action has a cause, and what does not run as wanted has a reason. No
sentence evades, names what is not in the input, or says what the plan does
not do."""

import glob
import json
import os
import re
import subprocess
import sys
import tempfile
import xml.etree.ElementTree as ET

sys.dont_write_bytecode = True
import properties

PROGRAM = os.path.abspath("tools/muster/muster")
SCENARIOS = os.path.abspath("cts/sched/run_sched")
INFINITY = 1000000
# Noted when the scores had been printed, on the way to the choice.
LATE = {"utilization"}
EVASIONS = ("something", "assigned it there", "a node", "acts",
            "the highest score", "required by ordering")
NAMED = re.compile(r"\b(location|colocation|order|ticket|group|node|on|with|"
                   r"first|than|from|to)"
                   r" ([A-Za-z_][\w.:-]*)")
KINDS = {"location", "colocation", "order", "ticket", "group"}
# Seeds that had a false or evasive explanation, by cause.
REGRESSIONS = (
    1005002904,  # An unmanaged instance exceeds clone-max in an opt-in cluster.
    1001002044,  # The finite scores of a dependent add up to -INFINITY.
    891001011,  # A colocation would split a group.
    892002896,  # A clone instance has an ignored failure.
    165814, 167254, 167261, 195913, 899407444,  # A stop is blocked.
    140154, 195496, 195935,  # Fencing stops an unmanaged resource.
    165794, 167267, 167293, 172350,  # A start is blocked without a root cause.
    195470, 196056,  # A connection is forced onto a node.
    195891, 196170, 277441,  # A guest node is assigned while it is down.
    165846, 167270,  # A remote node that was never seen is fenced.
    171256, 172432, 195882, 196144, 197485,  # A connection is placed later.
    196200, 199487,  # An opt-in clone has no score on the node.
    211068, 261114, 277435, 284788,  # A replica's instance is banned.
    197340, 198222,  # The bans from all nodes miss a removed node.
    172107, 262159,  # A colocation takes the node after the placement.
    157405, 173109, 402156, 404175,  # A stop has no cause of the usual kinds.
    174950,  # An unmanaged member is placed twice.
    175974,  # A ticket makes a remote node unclean.
    197291, 405047,  # Scores change after the placement.
    177997, 199098,  # A member has no node, but its group has.
    170319, 186753, 192898, 197398, 400176,  # Whether preferences for a promotion count.
    146059, 146334,  # A restless resource is restrained.
    197679,  # A migration continues without a probe of its target.
    400029, 400200,  # The members of a group are not colocated.
    18009042,  # A failed demote blocks on an unclean node.
    18007996, 20002919, 901035308,  # A group has an unmanaged promoted member.
    902028226,  # A colocation changes a finite score by more than INFINITY.
    10007716,  # The order of the sum matters.
    901000467,  # A start without a result follows a failure with on-fail=demote.
    901014253,  # A colocation takes the node from the first member of a promotable group.
    899538112,  # A group's promotion score exceeds INFINITY.
    931029331,  # A failed start has expired where probes are disabled.
    956013147,  # A group and its member have exclusive discovery on different nodes.
    262890,  # The score of a replica replaces an inherited ban.
    969047950,  # An unmanaged instance beyond clone-max is on an unclean node.
)


def add(left, right):
    """The documented sum of two scores. A reason beyond INFINITY is the difference of two finite scores."""
    if abs(right) > INFINITY and abs(left) < INFINITY:
        return max(-INFINITY, min(INFINITY, left + right))
    if min(left, right) <= -INFINITY:
        return -INFINITY
    if max(left, right) >= INFINITY:
        return INFINITY
    return max(-INFINITY, min(INFINITY, left + right))


def answer_of(path, *words):
    done = subprocess.run([PROGRAM, "--file", path, "--format", "json",
                           *words], check=True, capture_output=True,
                          timeout=60)
    return json.loads(done.stdout)


def sum_of(reasons, is_promotion, without=()):
    total = 0
    for reason in reasons:
        if reason["promotion"] == is_promotion and \
                reason["kind"] not in without:
            total = reason["score"] if reason["instead"] else \
                add(total, reason["score"])
    return total


def adds_up(score, reasons, is_promotion, without=()):
    """Finite scores can reach INFINITY in one order but not in another, and "why" lists the reasons of an
    instance before those that it has inherited. So the list may begin anywhere, unless a reason replaces the sum."""
    counted = [one for one in reasons if one["promotion"] == is_promotion and one["kind"] not in without]
    sums = [one for one in counted if one["kind"] == "dependent" and abs(one["score"]) == INFINITY]
    # The reason for a dependent is a sum of finite scores, which can reach INFINITY although the total does not.
    if len(sums) == 1 and abs(score) < INFINITY and \
            all(abs(one["score"]) < INFINITY and not one["instead"] for one in counted if one is not sums[0]):
        rest = score - sum(one["score"] for one in counted if one is not sums[0])
        return abs(rest) >= INFINITY and (rest > 0) == (sums[0]["score"] > 0)
    starts = 1 if any(reason["instead"] for reason in reasons) else len(reasons) + 1
    return any(sum_of(reasons[start:] + reasons[:start], is_promotion, without) == score for start in range(starts))


class Case:
    def __init__(self, path):
        self.path = path
        self.root = ET.parse(path).getroot()
        self.plan = answer_of(path, "simulate")
        self.answers = answer_of(path, "why")
        self.scores = {(kind, instance, node): score for
                       kind, instance, node, score in self.plan["scores"]}
        self.places = {}
        for place in self.plan["after"]["resources"]:
            self.places.setdefault(place.get("inst") or place["rsc"],
                                   set()).add(place.get("node"))
        self.names = set()
        for one in self.root.iter():
            for name in ("id", "ticket", "uname", "crmd"):
                if one.get(name):
                    self.names.add(one.get(name))

    def problems(self):
        yield from self.causes()
        if any(self.explanations()):
            if self.is_adjusted():
                self.scores, self.places = {}, {}
            yield from self.explanations()

    def explanations(self):
        for answer in self.answers:
            yield from self.sums(answer)
            yield from self.sentences(answer)

    def is_adjusted(self):
        """The command "why" explains the cluster's plan, and "simulate" prints Pacemaker's. Some rules make their
        scores differ; the reasons must then still add up to the scores of "why"."""
        report = subprocess.run([PROGRAM, "--file", self.path, "--format", "json", "check"],
                                check=False, capture_output=True, timeout=60).stdout
        is_frozen = self.root.get("have-quorum") in ("0", "false") and \
            self.root.find(".//nvpair[@name='no-quorum-policy'][@value='freeze']") is not None
        is_migrating = self.root.find(".//lrm_rsc_op[@operation='migrate_to'][@rc-code='0']") is not None
        text = ET.tostring(self.root, encoding="unicode")
        is_ignoring = "fail-count-" in text and re.search('(on-fail=|"on-fail" value=)"ignore"', text) is not None
        # An expired failure still counts if no probe can replace it.
        is_unprobed = "failure-timeout" in text and \
            re.search('(startup-probes|discovery-enabled)" value="false"|discovery="(never|exclusive)"',
                      text) is not None and \
            any(op.get("interval") == "0" and op.get("rc-code") not in ("0", "7", "8")
                for op in self.root.iter("lrm_rsc_op"))
        return (is_frozen or is_migrating or is_ignoring or is_unprobed or b"restarted endlessly" in report
                or b"a group keeps them on the same node" in report or '"prerequisite"' in json.dumps(self.answers))

    def sums(self, answer):
        """Reasons against scores."""
        instance = answer["instance"]
        everywhere = [reason for node in answer["nodes"] if not node["node"]
                      for reason in node["reasons"]]
        for node in answer["nodes"]:
            name = node["node"]
            reasons = everywhere + node["reasons"]
            if name is None:
                continue
            if node["state"] and -INFINITY in (
                    node["score"],
                    self.scores.get(("primitive", instance, name))):
                continue # The state of the node decides.
            if self.root.find(".//nvpair[@name='symmetric-cluster'][@value='false']") is not None and \
                    [one["kind"] for one in node["reasons"]] == ["unmanaged"] and node["score"] == INFINITY:
                # In an opt-in cluster, the node had no score that the ban for clone-max could lower.
                reasons = [one for one in reasons if one["kind"] != "clone-max"]
            if node["score"] is not None:
                total = sum_of(reasons, False)
                if not adds_up(node["score"], reasons, False):
                    yield (f"{instance} on {name}: reasons for {total}, "
                           f"score {node['score']}")
            printed = self.scores.get(("primitive", instance, name))
            total = sum_of(reasons, False, LATE)
            if printed is not None and not adds_up(printed, reasons, False, LATE):
                yield (f"{instance} on {name}: reasons for {total}, "
                       f"printed {printed}")
            for whole in (instance, answer["parent"]):
                printed = self.scores.get(("promotion", whole, name))
                total = sum_of(reasons, True)
                # The scores of a group's members can add up to more than INFINITY.
                if printed is not None and total != add(0, printed):
                    yield (f"{whole} on {name}: reasons for promotion "
                           f"{total}, printed {printed}")

    def sentences(self, answer):
        instance = answer["instance"]
        texts = [answer["sentence"], answer["reason"]]
        for node in answer["nodes"]:
            texts.append(node["not"])
            texts += [reason["text"] for reason in node["reasons"]]
        for text in dict.fromkeys(filter(None, texts)):
            for problem in self.judge(text):
                yield f"{instance}: {problem}: {text}"
        possible = [node["node"] for node in answer["nodes"]
                    if node["possible"]]
        if "no other node can" in answer["sentence"] and len(possible) > 1:
            yield f"{instance}: others can: {answer['sentence']}"
        for text in (answer["sentence"], answer["reason"] or ""):
            if "no node can run it" in text and possible:
                yield f"{instance}: {possible} can: {text}"
        for node in answer["nodes"]:
            if node["node"] and not node["possible"] and not node["not"] and \
                    not answer["reason"] and node["score"] is not None:
                yield f"{instance} on {node['node']}: not, without reason"

    def judge(self, text):
        for evasion in EVASIONS:
            if evasion in text and re.search(rf"\b{evasion}\b", text):
                yield f"evades ({evasion})"
        for kind, name in NAMED.findall(text):
            name = re.sub(r":\d+$", "", name.rstrip(":.,"))
            if kind in KINDS and name not in self.names:
                yield f"{kind} {name} is not in the input"
        for name, where, blocked in re.findall(
                r"(\S+), which is placed on ([^\s,;]+)( but cannot)?", text):
            if not blocked and where not in self.places.get(name, {where}):
                yield f"{name} is not placed on {where}"
        for name in re.findall(r"with (\S+), which cannot run", text):
            if self.places.get(name, {None}) != {None}:
                yield f"{name} runs"

    def causes(self):
        for action in self.plan["actions"]:
            label = " ".join(str(action.get(key) or "") for key in
                             ("task", "rsc", "node", "interval"))
            if action["kind"] == "pseudo":
                continue
            if not action.get("cause"):
                yield f"{label}: no cause"
                continue
            for problem in self.judge(action["cause"]):
                yield f"{label}: {problem}: {action['cause']}"
        for place in self.plan["after"]["resources"]:
            if place["role"] == "Stopped" and not place.get("reason"):
                yield f"{place.get('inst') or place['rsc']}: no reason"
            for problem in self.judge(place.get("reason") or ""):
                yield f"{place['rsc']}: {problem}: {place['reason']}"


def scenarios(folder):
    """The scenarios as CIBs."""
    for path in glob.glob(os.path.join(properties.HERE, "*", "*.scn")):
        topic, name = path.split(os.sep)[-2:]
        to = os.path.join(folder, f"{topic}-{name[:-4]}.xml")
        with open(to, "w", encoding="utf-8") as file:
            subprocess.run([SCENARIOS, "--xml", path], check=True, timeout=60,
                           stdout=file)
        yield to


def main():
    words = sys.argv[1:]
    if words == ["--conformance"]:
        words = properties.conformance()
    if any(word.startswith("-") for word in words):
        print(__doc__, file=sys.stderr)
        return 2
    if not os.path.exists(PROGRAM):
        print(f"reasons: {PROGRAM} is not built")
        return 77
    failed = total = 0
    with tempfile.TemporaryDirectory(prefix="reasons-") as folder, \
            tempfile.TemporaryDirectory(prefix="reasons-") as seeds:
        words = words or [*scenarios(folder), "1-100", "250001-250030",
                          *(f"{seed}-{seed}" for seed in REGRESSIONS)]
        for files in properties.batches(words, seeds):
            for path in files:
                lines = list(Case(path).problems())
                total += 1
                failed += bool(lines)
                for line in lines:
                    print(f"{os.path.basename(path)}: {line}")
    print(f"reasons of {total} clusters looked at, {failed} are wanting")
    return 1 if failed or not total else 0


if __name__ == "__main__":
    sys.exit(main())
