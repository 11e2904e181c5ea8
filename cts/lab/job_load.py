# SPDX-License-Identifier: GPL-2.0-or-later
"""Jobs by the thousand, for figures: those that wait, and those that end all the time."""

import os
import subprocess
import sys

from lab import Lab

CLIENT = os.path.dirname(os.path.abspath(__file__)) + "/../../lib/client/examples/events.py"
CONNECTIONS = 8
# Nobody has room for them, so each look for work meets them.
FILL = """
import threading

def fill(count):
    muster = Muster(60)
    for _ in range(count):
        muster.ask("job-submit", job={"command": ["true"], "needs": {"cpu": 100000}})

threads = [threading.Thread(target=fill, args=(int(sys.argv[1]) // %d,))
           for _ in range(%d)]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
""" % (CONNECTIONS, CONNECTIONS)


def script(text: str) -> str:
    """A program for a node: the example's client, and 'text'."""
    with open(CLIENT, encoding="utf-8") as file:
        return file.read().partition("def main()")[0] + text


def fill(lab: Lab, count: int) -> None:
    """Lets 'count' jobs wait, submitted by all nodes at once."""
    running = []
    for node in lab.nodes:
        command, environment = lab.command_in(
            node, ["python3", "-c", script(FILL), str(count // len(lab.nodes))])
        running.append(subprocess.Popen(command, env=environment))
    if any([process.wait() for process in running]):
        sys.exit("jobs could not be submitted")


def keep_busy(lab: Lab, at_once: int) -> None:
    """Short jobs end all the time from now on."""
    lab.muster("node1", "job", "submit", "-n", "busy", "--array",
               f"1-100000%{at_once}", "--", "sleep", "0.05")
