# SPDX-License-Identifier: GPL-2.0-or-later
"""Somebody who changes the configuration all the time: was a change that was
acknowledged lost, is one there that was refused, or in part?"""

import collections
import random
import re
import subprocess
import threading
import time

from cluster import AGENT, OPS, Cluster, LabError

# cts/tidy/chaos_messages.py checks that the product still has these messages.
REFUSAL_MESSAGES = ("configuration not changed", "nothing was changed",
                    "this partition has no quorum", "has not stored the new membership",
                    "musterd is not running on this node", "run the command on another node")
PROPERTIES = {"a": "pe-input-series-max", "b": "pe-warn-series-max"}


class Writer(threading.Thread):
    """A thing is two services and a constraint in one change. Each change names the
    revision that it was made for, so one whose outcome is not known cannot come after
    a later one that was acknowledged."""

    def __init__(self, cluster: Cluster, letter: str, seed: str) -> None:
        super().__init__(daemon=True)
        self.cluster = cluster
        self.letter = letter
        self.random = random.Random(f"{seed}/writer {letter}")
        self.things: dict[str, set[str]] = {}  # {id: what may be true: "yes", "no"}
        self.values = {0}                      # What the property may be.
        self.count = 0
        self.counts: collections.Counter[str] = collections.Counter()
        self.log: list[str] = []
        self.go = threading.Event()
        self.rests = threading.Event()
        self.is_ending = False

    def run(self) -> None:
        while not self.is_ending:
            if not self.go.is_set():
                self.rests.set()
                self.go.wait(1)
                continue
            self.rests.clear()
            try:
                self.change()
            except (LabError, subprocess.SubprocessError, OSError) as error:
                self.log.append(f"trouble: {error}")
            # An update needs moments in which the cluster is idle.
            time.sleep(1.5 if self.cluster.remotes else 0.2)
        self.rests.set()

    def rest(self) -> None:
        """Returns when no change is under way any more."""
        self.go.clear()
        if not self.rests.wait(200):
            raise LabError(f"writer {self.letter} does not come back")

    def resume(self) -> None:
        self.rests.clear()
        self.go.set()

    def end(self) -> None:
        self.is_ending = True
        self.go.set()
        self.join(100)

    def change(self) -> None:
        names = self.cluster.nodes
        half = names[::2] if self.letter == "a" else names[1::2]
        node = self.random.choice(half if self.random.random() < 0.8 else names)
        certain = [name for name, may in self.things.items() if may == {"yes"}]
        dice = self.random.random()
        if dice < 0.25:
            self.count += 1
            done = self.cluster.try_muster(node, "configure", "property",
                                        f"{PROPERTIES[self.letter]}={self.count}")
            outcome = self.outcome(node, f"property {self.count}", done)
            if outcome != "refused":
                self.values = {self.count} | (self.values if outcome == "open" else set())
        elif len(certain) > 5 or (certain and dice < 0.6):
            name = certain[0]
            self.settle(name, "no", node, self.cluster.try_muster(
                node, "--force", "configure", "delete", f"{name}-l", name, f"{name}x"))
        else:
            self.count += 1
            name = f"{self.letter}{self.count}"
            role = "Started" if self.random.random() < 0.25 else "Stopped"
            text = "".join(f"primitive {each} {AGENT} {OPS} meta target-role={role}\n"
                           for each in (name, f"{name}x"))
            text += f"location {name}-l {name} 10: {names[0]}\n"
            self.things[name] = {"no"}
            self.settle(name, "yes", node, self.cluster.try_muster(
                node, "configure", "load", "update", "-", text=text))

    def settle(self, name: str, state: str, node: str,
               done: subprocess.CompletedProcess[str]) -> None:
        outcome = self.outcome(node, f"{name} {state}", done)
        if outcome != "refused":
            self.things[name] = {state} | (self.things[name] if outcome == "open" else set())

    def outcome(self, node: str, what: str, done: subprocess.CompletedProcess[str]) -> str:
        """'done', 'refused' (it says that nothing has changed) or 'open'."""
        is_refused = done.stderr == "off" or any(text in done.stderr for text in REFUSAL_MESSAGES)
        outcome = "done" if done.returncode == 0 else "refused" if is_refused else "open"
        self.counts[outcome] += 1
        self.log.append(f"{time.monotonic():.2f} {self.letter} {outcome} {what} at {node}"
                        f" {done.stderr.strip() if done.returncode else ''}")
        return outcome

    def wanted(self) -> set[str]:
        """The services of its things that may be there."""
        return {each for name, may in list(self.things.items()) if "yes" in may
                for each in (name, f"{name}x")}

    def check(self, ids: set[str], properties: dict[str, str]) -> list[str]:
        """What is wrong with a configuration, which is what is known from now on."""
        wrong = []
        for name in sorted(ids):
            if re.fullmatch(rf"{self.letter}\d+", name) and name not in self.things:
                wrong.append(f"{name}, which was gone, is back")
                self.things[name] = {"yes"}
        for name, may in list(self.things.items()):
            there = [part in ids for part in (name, f"{name}x", f"{name}-l")]
            if len(set(there)) > 1:
                wrong.append(f"{name} is there in part: {there}")
            state = "yes" if any(there) else "no"
            if state not in may:
                wrong.append(f"{name} should be there: {may}, is {state}")
            self.things[name] = {state}
            if state == "no":
                del self.things[name]
        value = int(properties.get(PROPERTIES[self.letter], 0))
        if value not in self.values:
            wrong.append(f"property of {self.letter} is {value}, may be {sorted(self.values)}")
        self.values = {value}
        return wrong
