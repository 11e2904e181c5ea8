#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Rejects paraphrases of standard terms in messages, help, manual pages and guides.

usage: wording.py [FILE...]      default: every text that a user reads

Comments and identifiers are not checked, nor is tools/pcmk, whose output is Pacemaker's. A string
that must keep its wording, because it is stored or parsed, is exempt if the line before it has
a comment that starts with "Frozen:" and gives the reason.
"""

import pathlib
import re
import sys
from typing import Iterator

TOP = pathlib.Path(__file__).resolve().parents[2]
SOURCES = ("README.md", "cts/README", "cts/bench/README", "doc/**/*.md", "man/*.[1-9]",
           "lib/**/*.[ch]", "daemon/**/*.[ch]", "tools/**/*.[ch]", "agents/**/*.c", "lib/**/*.def",
           "tools/**/*.def",
           "daemon/**/*.catalog", "daemon/**/*.in", "daemon/web/console/**/*.js",
           "daemon/web/console/*.html", "daemon/web/*.yml",
           "daemon/web/*.json", "agents/*/*", "tools/lab/muster-lab", "tools/lab/*/*.py",
           "debian/control", "NEWS", "SECURITY.md")
PARAPHRASES = {
    r"say|says|said|saying": "run, specify, report",
    r"tells? of|told|tells": "print, show, report, notify",
    r"usually": 'default, or "typically"',
    r"folders?": "directory",
    r"people|somebody|nobody(?!\W* (?:user|account))|everybody|anybody": "user, node, instance",
    r"looks? at|looked at|may (?:only )?look|looks? again": "show, inspect, probe, read-only",
    r"(?:no|these|unknown|further|more|its|the) words?": "argument, option, keyword",
    r"begun|begins? anew|anew": "start, restart, again",
    r"forgets?|forgotten": "clear, delete, discard",
    r"judges?|judged": "validate, evaluate, authorize",
    r"mends?|mended": "fix, recover",
    r"a blank|blanks": "space, whitespace",
    r"(?:no|has|have|is|enough|make) room": "capacity, space",
    r"(?:at|to) rest": "idle, converge",
    r"shots?": "fencing operation",
    r"(?:can|cannot|could|to) switch": "fence, power off",
    r"let in": "unfence, admit",
    r"(?:left|leaves?) (?:\w+ ){0,2}alone": "unmanaged, in maintenance",
    r"watched": "monitored",
    r"live moves?": "live migration",
    r"wish(?:es)?|a must": "preference, mandatory",
    r"planner": "scheduler",
    r"thinks?|thinking|hears?|heard|speaks?": "process, receive, support",
    r"(?:is|are) not there": "does not exist, is offline",
    r"for good": "permanently",
    r"makes? no sense": "is invalid",
    r"came of": "result",
}
LITERAL = r'"(?:[^"\\\n]|\\.)*"'
C_TOKEN = re.compile(rf"/\*.*?\*/|'(?:[^'\\]|\\.)+'|(?:{LITERAL}\s*)+", re.S)
COMMENT = re.compile(r'^\s*(?:#|//|\.\\").*?$|/\*.*?\*/|<!--.*?-->|^\s*""".*?"""', re.M | re.S)


def texts(path: pathlib.Path) -> Iterator[tuple[int, str]]:
    """Yields each text with its line number."""
    source = path.read_text(encoding="utf-8")
    lines = source.splitlines()
    if path.suffix in (".c", ".h", ".def"):
        found = [(token.start(), "".join(part[1:-1] for part in re.findall(LITERAL, token[0])))
                 for token in C_TOKEN.finditer(source) if token[0][0] == '"']
    elif path.suffix == ".md" or path.name == "README":
        found = [(line.start(), line[0]) for line in re.finditer(r".+", source)]
    else:
        source = COMMENT.sub(lambda comment: "\n" * comment[0].count("\n"), source)
        is_code = path.suffix in (".py", ".html") or lines[0].startswith("#!")
        pattern = rf"{LITERAL}|`[^`]*`|'[^'\n]*'|>[^<>\n]+<" if is_code else r".+"
        found = [(text.start(), re.sub(r"\$?\{[^}]*\}|\$\w+" if is_code else "^$", "_", text[0]))
                 for text in re.finditer(pattern, source)]
    number, offset = 1, 0
    for start, text in found:
        number += source.count("\n", offset, start)
        offset = start
        if " " in text and "Frozen:" not in lines[max(number - 2, 0)]:
            yield number, text.replace("\\n", " ")


def is_text(path: pathlib.Path) -> bool:
    """A build in the source tree adds programs, objects and empty stamp files."""
    content = path.read_bytes()
    return bool(content) and b"\0" not in content


def main() -> int:
    paths = [pathlib.Path(name).resolve() for name in sys.argv[1:]] or sorted(
        {path for pattern in SOURCES for path in TOP.glob(pattern)
         if path.is_file() and not path.is_relative_to(TOP / "tools/pcmk")
         and path.suffix not in (".am", ".log", ".trs") and is_text(path)})
    patterns = {re.compile(rf"(?<![\w/.=-])(?:{words})(?![\w/=(-])", re.I): terms
                for words, terms in PARAPHRASES.items()}
    count = 0
    for path in paths:
        for number, text in texts(path):
            for pattern, terms in patterns.items():
                if found := pattern.search(text):
                    print(f'{path}:{number}: "{found[0]}" is a paraphrase; write: {terms}')
                    count += 1
    return 1 if count else 0


if __name__ == "__main__":
    sys.exit(main())
