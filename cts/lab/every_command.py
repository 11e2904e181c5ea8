#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs command lines in the current directory, and prints {command line: output}.

usage: every_command.py <JSON list of argument lists>
"""

import concurrent.futures
import json
import subprocess
import sys

# Some commands follow the cluster until they are stopped. All others must finish on a busy
# machine too, or their output is not searched.
TIMEOUT_S = 20.0


def run(command: list[str]) -> str:
    """Returns what the command printed."""
    try:
        output = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, timeout=TIMEOUT_S,
                                check=False).stdout
    except subprocess.TimeoutExpired as expired:
        output = expired.output or b""
    return output.decode(errors="replace")


def main() -> None:
    """Runs them, several at a time."""
    commands = json.load(sys.stdin)
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        print(json.dumps(dict(zip(map(" ".join, commands), pool.map(run, commands)))))


if __name__ == "__main__":
    main()
