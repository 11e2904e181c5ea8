#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs a link command on copies of the product's objects, in which the messages are scrambled.

usage: link.py COMPILER ARGUMENT...

Each occurrence of a message gets its own mix of upper and lower case. Code that searches or
compares a message therefore finds nothing, while a test can still compare all output without
regard to case. Nothing is compiled. The objects are patched rather than the program, because the
linker stores a keyword in the tail of a message.
"""

import pathlib
import random
import re
import subprocess
import sys
import tempfile

STRING = re.compile(rb"(?<![ -~\n])[ -~\n]{8,}(?=\0)")
# Lists of keywords, commands and XML have none of these words.
PROSE = re.compile(rb"(?:^| )(?:the|is|are|was|has|not|cannot|must|of|for|because|invalid|expected) ")
WORD = re.compile(rb"%[-+ #0-9.*]*[hlzjt]*[a-zA-Z%]|([a-z]{2,})")
# Comments in generated configurations, which Muster reads back.
FORMAT = re.compile(rb"\s*[#<]")


def scramble(data: bytes, chance: random.Random) -> bytes:
    def word(found: re.Match[bytes]) -> bytes:
        mask = chance.randrange(1, 1 << len(found[1])) if found[1] else 0
        return bytes(letter - 32 * (mask >> at & 1) for at, letter in enumerate(found[0]))

    return STRING.sub(lambda found: WORD.sub(word, found[0])
                      if PROSE.search(found[0]) and not FORMAT.match(found[0]) else found[0], data)


def main(command: list[str]) -> int:
    with tempfile.TemporaryDirectory() as directory:
        copies = {path: f"{directory}/{path.replace('/', '-')}" for path in command
                  if re.fullmatch(r"(lib|tools|daemon)/.*\.[ao]", path)}
        for path, copy in copies.items():
            pathlib.Path(copy).write_bytes(scramble(pathlib.Path(path).read_bytes(), random.Random(path)))
        return subprocess.call([copies.get(argument, argument) for argument in command])


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
