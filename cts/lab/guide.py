# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads a guide in doc/ as a list of steps for a test.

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

import dataclasses
import re
from typing import Iterator

PROMPT = re.compile(r"(?:root@([\w-]+))?# ")
PART = re.compile(r"^ *<!-- test: (.*?) -->$|^( *)```(\w*)\n(.*?)^\2```$", re.M | re.S)
# A block of another language cannot hide commands from the test.
DATA_LANGUAGES = ("text", "yaml", "ini", "nginx", "json", "xml")
NUMBER = r"(?<![a-z\d])\d+(?:\.\d+)*"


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
