#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Rejects code that inspects the text of a message instead of a code or a field.

It finds a comparison with a constant of several words, a comparison of a message with any constant,
and a search inside a message. Two messages may be compared, as to log a fault only once.
It does not cover layout, which only turns text into text: line breaks, and the name that
lib/explain puts in the place of a leading "it" or "the node".
sentences.allow lists the files that read the text of other programs or of earlier releases.
cts/scramble finds such code only where it runs, and misses a search for punctuation.
"""

import pathlib
import re
import sys
from collections.abc import Iterator

TOP = pathlib.Path(__file__).resolve().parents[2]
LITERAL = r'"(?:[^"\\\n]|\\.)*"'
TOKEN = re.compile(rf"/\*.*?\*/|'(?:[^'\\]|\\.)+'|{LITERAL}|\w+|\S", re.S)
CONSTANT = re.compile(rf"(?:#define |static const char (?:\*const )?)([A-Z_]+)(?:\[\])?[\s=\\]+({LITERAL})")
SEARCHES = {"strstr", "strcasestr", "strncmp", "strncasecmp", "memmem", "sscanf", "fnmatch"}
COMPARISONS = {"strcmp", "strcasecmp", "mu_text_casecmp", "mu_text_equal", "mu_text_equal_or_null"}
SENTENCE = re.compile(r'".*[a-z]:? [a-z].*"')
COMMAND = re.compile(r"(?:.*[.>])?command(?:->name)?")  # Its name can have two keywords.
MESSAGE = re.compile(r"(?:.*[._>])?(?:reason|cause|message|failure|refusal|remedy|fault|obstacle"
                     r"|(?:err|failure|problem)(?:\.|->)text)")
DIAGNOSTIC_SEARCHES = {
    ".c": re.compile(r"\b(?:str(?:case)?str|strn(?:case)?cmp|sscanf|has_prefix)\(\s*[\w>.\[\]-]*"
                     r"\b(?:message|detail|advice|remedy|sentence|err(?:\.|->)text),"),
    ".js": re.compile(r"\bmessage\??\.(?:includes|match|search|indexOf|startsWith|endsWith|split)\("
                      r"|\.(?:test|exec)\([\w.]*\b(?:message|error)\)|/\^(?:muster|standard input)"),
}


def split_arguments(source: str, start: int) -> list[str]:
    """Returns the arguments of the call whose parenthesis is at 'start'."""
    arguments, depth = [""], 0
    for token in TOKEN.finditer(source, start + 1):
        depth += {"(": 1, ")": -1}.get(token[0], 0)
        if depth < 0:
            break
        if depth == 0 and token[0] == ",":
            arguments.append("")
        else:
            arguments[-1] += token[0]
    return arguments


def find_inspections(source: str) -> Iterator[int]:
    """Yields line numbers."""
    constants = dict(CONSTANT.findall(source))
    for call in re.finditer(rf"\b({'|'.join(SEARCHES | COMPARISONS)})(?=\()", source):
        arguments = [constants.get(one, one) for one in split_arguments(source, call.end())]
        if any(COMMAND.fullmatch(one) for one in arguments):
            continue
        has_constant = any(one.startswith('"') for one in arguments)
        if any(SENTENCE.fullmatch(one) or (
                MESSAGE.fullmatch(one) and (has_constant or call[0] in SEARCHES))
               for one in arguments):
            yield source.count("\n", 0, call.start()) + 1


def check_file(path: pathlib.Path) -> list[int]:
    source = path.read_text("utf-8")
    lines = {source.count("\n", 0, found.start()) + 1
             for found in DIAGNOSTIC_SEARCHES[path.suffix].finditer(source)}
    if path.suffix == ".c":
        lines.update(find_inspections(source))
    return sorted(lines)


def main() -> int:
    sample = ('static const char GONE[] = "is gone";\nstrcmp(text, GONE);\nstrstr(a->reason, b);\n'
              'strcmp(a.cause, "x");\nstrcmp(a.cause, b.cause) ? "is new" : strstr(name, "x");')
    assert list(find_inspections(sample)) == [2, 3, 4]
    allowed = re.findall(r"^\w\S*", (TOP / "cts/tidy/sentences.allow").read_text("utf-8"), re.M)
    found = [f"{path.relative_to(TOP)}:{line}: the text of a message is inspected; use a code or a field"
             for directory in ("lib", "daemon", "tools") for path in sorted((TOP / directory).rglob("*"))
             if path.suffix in DIAGNOSTIC_SEARCHES and str(path.relative_to(TOP)) not in allowed
             for line in check_file(path)]
    for problem in found:
        print(problem)
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
