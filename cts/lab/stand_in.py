#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The watchdog stand-in of muster-lab, for tests that have no lab.

Usage: stand_in.py [--never] SOCKET [COMMAND...]

Run it outside the container, and mount SOCKET at /dev/watchdog inside. At each reset it
prints the cause (timeout, reset, off or crashdump) and the monotonic time, runs COMMAND
to cut the power, and then serves the next boot. With --never the timer never fires.
"""

import os
import subprocess
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../../tools/lab")
from muster_lab import kernel, watchdog  # noqa: E402


def main() -> None:
    arguments = sys.argv[1:]
    mode = "never" if arguments[:1] == ["--never"] else "ok"
    if mode == "never":
        del arguments[0]
    if not arguments or arguments[0].startswith("-"):
        sys.exit(__doc__)
    kernel.die_with_parent()
    watchdog.become_punctual()
    with watchdog.listen(arguments[0]) as server:
        while True:
            stand_in = watchdog.StandIn(server, mode=mode)
            print(stand_in.serve(), time.monotonic(), flush=True)
            if arguments[1:]:
                subprocess.run(arguments[1:], check=False)
            for connection in stand_in.refused + ([stand_in.client] if stand_in.client else []):
                connection.close()


if __name__ == "__main__":
    main()
