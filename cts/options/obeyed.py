#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Fails for an option that is accepted and that nothing obeys.

Each row of lib/model/option.def needs a test that sets the option, and whose result changes when
the option is renamed: a scenario (cts/sched), a script (cts/script), or a case in CALLS or
DECISIONS. If the row declares that the option has no effect, no test may depend on it. A message
that only mentions the option is no effect.

usage: obeyed.py [NAME...], in the build directory
"""

import glob
import os
import re
import subprocess
import sys
import tempfile
import typing

sys.dont_write_bytecode = True
import table

SOURCE = os.environ.get("srcdir", os.path.join(os.path.dirname(__file__), "../.."))
SCENARIO = "cts/sched/run_sched"
STORY = "cts/script/run_script"
CALL = "cts/options/fence_call"
DECISION = "cts/options/decision"

# A name that nothing knows; the one of fence devices stays away from agents.
UNHEARD = {"DEVICE": "pcmk_unheard"}

# What only counts when an agent is run: an action with what the device has.
CALLS = {"pcmk_%s_action": ["off", "pcmk_off_action=cut"],
         "pcmk_host_argument": ["off", "pcmk_host_argument=uuid"],
         "pcmk_action_limit": ["off", "pcmk_action_limit=3"],
         "enable-acl": ["asked", "enable-acl=true"],
         "pe-input-series-max": ["every", "pe-input-series-max=7"],
         "fencing-check-interval": ["every", "fencing-check-interval=5min"]}

# What only counts when there is load or there are jobs: a scene of decision.c, and a value.
DECISIONS = {("CLUSTER", "balance"): ("overload", "auto"),
             ("CLUSTER", "balance-paused-until"): ("auto", "2099-01-01T00:00:00Z"),
             ("CLUSTER", "balance-threshold"): ("auto", "95%"),
             ("CLUSTER", "balance-hold"): ("auto", "15min"),
             ("RESOURCE", "balance"): ("resource", "true"),
             ("RESOURCE", "remote-key-salt"): ("key", "renewed"),
             ("CLUSTER", "drill-interval"): ("drill", "1h"),
             ("RESOURCE", "drill-accept"): ("drill", "/etc/*"),
             ("RESOURCE", "hold-time"): ("hold", "1min"),
             ("RESOURCE", "drill-files"): ("drill", "/opt/licence"),
             ("RESOURCE", "health-check-address"): ("health", "127.0.0.1"),
             ("RESOURCE", "health-check-ca"): ("health", "none"),
             ("RESOURCE", "health-check-text"): ("health", "Welcome"),
             ("CLUSTER", "job-user-limit"): ("jobs", "1"),
             ("CLUSTER", "job-use-members"): ("jobs", "false"),
             ("CLUSTER", "job-aging-time"): ("jobs", "1min")}

OPERATIONS = r"<op\b[^>]*/>|<op\b.*?</op>|<op_defaults>.*?</op_defaults>"
# Where options of a scope stand.
PLACES = {
    "CLUSTER": r"<crm_config>.*?</crm_config>|^set \S+ cluster .*?$",
    "OPERATION": OPERATIONS,
    "RESOURCE": r"<resources>.*?</resources>"
                r"|<rsc_defaults>.*?</rsc_defaults>|^set \S+ .*?$",
    "NODE": r"<nodes>.*?</nodes>|^(?:attr|conf) .*?$",
    "DEVICE": r"<resources>.*?</resources>|^set \S+ .*?$",
}


def without(option: table.Option, text: str) -> str:
    """The text with the option under the name that means nothing."""
    names = "|".join(re.escape(name).replace("%s", "[a-z]+")
                     for name in (option.name, option.old_name) if name)
    forms = [rf"(?<=\bname=\")(?:{names})(?=\")",
             rf"(?<=\bname=')(?:{names})(?=')",
             rf"(?<= )(?:{names})(?= \S+$)"]
    if option.scope == "OPERATION":
        forms.append(rf"(?<=\s)(?:{names})(?==[\"'])")
    name = re.compile("|".join(forms), re.M)
    unheard = UNHEARD.get(option.scope, "unheard")

    def rename(place: re.Match[str]) -> str:
        if option.scope != "RESOURCE":
            return name.sub(unheard, place.group())
        # Operations have options of their own, some under the same names.
        parts = re.split(f"({OPERATIONS})", place.group(), flags=re.S)
        return "".join(part if i % 2 else name.sub(unheard, part)
                       for i, part in enumerate(parts))

    return re.sub(PLACES[option.scope], rename, text, flags=re.M | re.S)


def read(path: str) -> str:
    """A scenario, story or configuration, without what is only told."""
    with open(path, encoding="utf-8") as lines:
        return re.sub(r"^\[told\]\n(?:[^\[].*\n?|\n)*", "", lines.read(),
                      flags=re.M)


def write(folder: str, name: str, text: str) -> str:
    path = os.path.join(folder, name)
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)
    return path


def differs(program: str, path: str) -> bool:
    """Whether what is played does not come out as the file says."""
    done = subprocess.run([program, path], capture_output=True, text=True,
                          check=False)
    if done.returncode not in (0, 1):
        sys.exit(f"{program} {path}: {done.stdout}{done.stderr}")
    return done.returncode == 1


def answer_of(program: str, words: list[str]) -> str:
    return subprocess.run([program, *words], capture_output=True, text=True,
                          check=True).stdout


def call_of(option: table.Option) -> typing.Optional[tuple[str, list[str]]]:
    """The program and the arguments that try the option, if no file does."""
    if (option.scope, option.name) in DECISIONS:
        scene, value = DECISIONS[option.scope, option.name]
        return DECISION, [scene, f"{option.name}={value}"]
    return (CALL, CALLS[option.name]) if option.name in CALLS else None


class Evidence:
    """All that can show that an option is obeyed."""

    def __init__(self, folder: str) -> None:
        self.folder = folder
        self.scenarios, self.stories, self.clusters = (
            {path: read(path) for path in sorted(glob.glob(
                f"{SOURCE}/cts/{pattern}"))}
            for pattern in ("sched/*/*.scn", "script/*.txt", "script/*.xml"))

    def mutate(self, option: table.Option
               ) -> typing.Iterator[tuple[str, str, str]]:
        """Files that set the option, as they are without it."""
        for path, text in self.scenarios.items():
            bare = without(option, text)
            if bare != text:
                yield path, SCENARIO, write(self.folder, "one.scn", bare)
        changed = set()
        for path, text in self.clusters.items():
            bare = without(option, text)
            write(self.folder, os.path.basename(path), bare)
            if bare != text:
                changed.add(os.path.basename(path))
        for path, text in self.stories.items():
            bare = without(option, text)
            if bare != text or changed & set(text.split()):
                yield path, STORY, write(self.folder, "one.txt", bare)

    def find(self, option: table.Option) -> typing.Optional[str]:
        """The first thing that shows that somebody obeys, or None."""
        call = call_of(option)
        if call:
            program, words = call
            unheard = UNHEARD.get(option.scope, "unheard")
            others = [re.sub("^[^=]+(?==)", unheard, word) for word in words]
            return (None if answer_of(program, words) == answer_of(program, others)
                    else f"{SOURCE}/{program} {' '.join(words)}")
        for path, program, bare in self.mutate(option):
            if differs(program, bare):
                return path
        return None


def main() -> int:
    status = 0
    for name in set(sys.argv[1:]) - {option.name for option in table.read(SOURCE)}:
        sys.exit(f'unknown option "{name}"; see lib/model/option.def')
    with tempfile.TemporaryDirectory() as folder:
        evidence = Evidence(folder)
        for option in table.read(SOURCE):
            if sys.argv[1:] and option.name not in sys.argv[1:]:
                continue
            found = evidence.find(option)
            where = os.path.relpath(found, SOURCE) if found else "nothing"
            # Of what is missed a part may be there: NULL in the table.
            if option.obeyer and ("/" in option.obeyer) != bool(found):
                status = 1
                print(f"{option.scope} {option.name}: {where} depends on it, "
                      f"and option.def says {option.obeyer}; correct that row"
                      + ("" if found else ", or add a scenario or script whose result depends on the option"))
            elif found:
                print(f"{option.name}: {where}")
    return status


if __name__ == "__main__":
    sys.exit(main())
