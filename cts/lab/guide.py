# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads a guide in doc/ as a list of steps, and runs them as a test.

Every command in a "console" block is a step. The prompt names the machine:

    root@node1# muster status       on node1
    # apt install nginx             on every node

A command continues after a backslash and through a here-document. The lines up to the next
prompt are its expected output: they must appear in this order, where "..." stands for any text
and a number that stands alone for any number. Comments, which readers do not see, direct the test:

    <!-- test: setup cluster -->    first in the page: the machines to start from
    <!-- test: wait -->             repeat each command of the next block until it passes
    <!-- test: exit 1 2 -->         the exit statuses allowed in the next block (default: 0)
    <!-- test: crash node1 -->      an event; the test has a method of this name
    <!-- test: table node1 -->      run the commands of the table below, column by column
    <!-- test: root@node1# CMD -->  a command that only the test needs, repeated until it passes
"""

import concurrent.futures
import dataclasses
import glob
import os
import re
import time
import unittest
from typing import Iterator, Sequence

DOC = os.path.abspath(f"{os.path.dirname(__file__)}/../../doc")
# These pages build Muster. cts/platform tests the installation.
FOR_DEVELOPERS = ("architecture.md", "contributing.md", "installation.md")
PROMPT = re.compile(r"(?:root@([\w-]+))?# ")
PART = re.compile(r"^ *<!-- test: (.*?) -->$|^( *)```(\w*)\n(.*?)^\2```$", re.M | re.S)
# A block of another language cannot hide commands from the test.
DATA_LANGUAGES = ("text", "yaml", "ini", "nginx", "json", "xml")
NUMBER = r"(?<![a-z\d])\d+(?:\.\d+)*"
JOIN = re.compile(r"muster cluster join [\d.]+ [\w-]+")
FENCING = "".join(
    f"primitive fence-node{number} stonith:fence_ipmilan params ip=192.0.2.10{number} lanplus=1"
    f" cipher=3 username=fence password=secret power_wait=0 pcmk_host_list=node{number}"
    " op monitor interval=60s\n" for number in (1, 2, 3))


@dataclasses.dataclass
class Step:
    line: int
    command: str = ""
    host: str | None = None  # None: every node
    output: list[str] = dataclasses.field(default_factory=list)
    statuses: tuple[int, ...] = (0,)
    is_repeated: bool = False
    event: list[str] = dataclasses.field(default_factory=list)

    def accepts(self, status: int, output: str) -> bool:
        if status not in self.statuses:
            return False
        rest = iter(" ".join(line.split()) for line in output.splitlines())
        for line in self.output:
            pattern = ".*".join(
                NUMBER.join(map(re.escape, re.split(NUMBER, piece)))
                for piece in " ".join(line.split()).split("..."))
            if pattern not in ("", ".*") and not any(re.fullmatch(pattern, one) for one in rest):
                return False
        return True


def commands(text: str, first_line: int) -> list[Step]:
    found: list[Step] = []
    end = None
    for number, line in enumerate(text.splitlines(), first_line):
        prompt = PROMPT.match(line)
        if end is not None or (found and found[-1].command.endswith("\\")):
            found[-1].command += f"\n{line}"
        elif prompt:
            found.append(Step(number, line[prompt.end():], prompt.group(1)))
        elif found:
            found[-1].output.append(line)
            continue
        else:
            raise ValueError(f"line {number}: expected a prompt")
        if end is None:
            start = re.search(r"<<'?(\w+)", line)
            end = start.group(1) if start else None
        elif line == end:
            end = None
    return found


def steps(page: str) -> Iterator[Step]:
    is_repeated = False
    statuses: tuple[int, ...] = (0,)
    for part in PART.finditer(page):
        comment, indent, language, text = part.groups()
        line = page.count("\n", 0, part.start()) + 1
        if comment == "wait":
            is_repeated = True
        elif comment and comment.startswith("exit "):
            statuses = tuple(map(int, comment.split()[1:]))
        elif comment and comment.startswith("table "):
            rows = page[part.end():].strip().split("\n\n")[0].splitlines()[2:]
            for column in zip(*(re.findall(r"`(.*?)`", row) for row in rows), strict=True):
                yield from (Step(line, command, comment.split()[1]) for command in column)
        elif comment and PROMPT.match(comment):
            yield dataclasses.replace(commands(comment, line)[0], is_repeated=True)
        elif comment:
            yield Step(line, event=comment.split())
        elif language == "console":
            for step in commands(re.sub(f"(?m)^{indent}", "", text), line + 1):
                yield dataclasses.replace(step, statuses=statuses, is_repeated=is_repeated)
            is_repeated, statuses = False, (0,)
        elif language not in DATA_LANGUAGES:
            raise ValueError(f"line {line}: put commands into a console block, or name one of "
                             f"{', '.join(DATA_LANGUAGES)}")


class Runner(unittest.TestCase):
    """A subclass provides the machines: execute(), and a method event_NAME for each event."""

    wait_s: float  # how long a command is repeated
    pause_s = 0.3  # between the repetitions; up to four times as long late in a wait
    fencing = FENCING  # one device for each node
    nodes: list[str]  # set by event_setup()
    page = ""  # the name of the page under test
    steps: list[Step]  # of the page under test
    join = ""  # the last join command that was printed

    def execute(self, host: str, command: str) -> tuple[int, str]:
        """Returns the exit status and the output."""
        raise NotImplementedError

    def cluster_reset(self) -> None:
        """Restores the configuration that event_setup() left, for the next page of a sequence."""
        raise NotImplementedError

    def cluster_create(self, options: str = "", settings: str = "") -> None:
        self.step_run(Step(0, f"muster cluster init --name web --yes {options}", "node1"))
        for name in self.nodes[1:]:
            self.step_run(Step(0, self.join, name))
        devices = "".join(self.fencing.splitlines(True)[:len(self.nodes)])
        self.step_run(Step(0, f"muster --wait configure <<END\n{settings}{devices}END", "node1",
                           is_repeated=True))

    def command_run(self, step: Step, host: str) -> None:
        command = JOIN.sub(self.join, step.command)
        start = time.monotonic()
        end = start + (self.wait_s if step.is_repeated else 0)
        while True:
            status, output = self.execute(host, command)
            is_accepted = step.accepts(status, output)
            if is_accepted or time.monotonic() >= end:
                break
            time.sleep(min(max(self.pause_s, (time.monotonic() - start) / 5), 4 * self.pause_s))
        report = f"{self.page} line {step.line}: root@{host}# {command}\n{output}exit {status}"
        if os.environ.get("GUIDE_VERBOSE"):
            print(report, flush=True)
        self.assertTrue(is_accepted, report)
        self.join = (JOIN.findall(output) or [self.join])[-1]

    def step_run(self, step: Step) -> None:
        if step.event:
            getattr(self, f"event_{step.event[0]}")(*step.event[1:])
        elif step.host:
            self.command_run(step, step.host)
        else:
            with concurrent.futures.ThreadPoolExecutor() as pool:
                list(pool.map(lambda host: self.command_run(step, host), self.nodes))

    def pages_run(self, pages: dict[str, list[Step]]) -> None:
        setup = next(iter(pages.values()))[0]
        self.assertEqual(setup.event[:1], ["setup"], "the page names its machines first")
        for index, (name, found) in enumerate(pages.items()):
            self.page, self.steps = name, found
            self.assertEqual(found[0].event, setup.event, f"{name} needs other machines")
            if index:
                self.cluster_reset()
            else:
                self.step_run(setup)
            for step in found[1:]:
                self.step_run(step)

    @classmethod
    def pages_add(cls, kind: str | None = None, sequences: Sequence[Sequence[str]] = ()) -> None:
        """Adds one test for each page with commands, such as test_recipes_haproxy: either for the
        pages that start with "setup vm" or "setup lab", as 'kind' says, or for the others.
        The pages of a sequence are one test, and share their machines."""
        pages = {}
        for path in sorted(glob.glob(f"{DOC}/**/*.md", recursive=True)):
            name = os.path.relpath(path, DOC)
            with open(path, encoding="utf-8") as page:
                found = [] if name in FOR_DEVELOPERS else list(steps(page.read()))
            own = [one for one in ("vm", "lab") if found and found[0].event == ["setup", one]]
            if found and own == ([kind] if kind else []):
                pages[name[:-3]] = found
        groups = [{name: pages.pop(name) for name in names} for names in sequences]
        for group in groups + [{name: found} for name, found in pages.items()]:
            setattr(cls, "test_" + re.sub(r"\W", "_", "_and_".join(group)),
                    lambda self, group=group: self.pages_run(group))
