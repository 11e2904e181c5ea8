#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Write abilities.xml anew: what the fence agents of this machine can do.

Each agent is asked for its metadata, and for nothing else. Of the answer stay
the actions and the parameters that name a node; test_fence_caps says what Muster
makes of them, with abilities.txt.

usage: abilities.py [FOLDER] >abilities.xml     FOLDER has the agents: /usr/sbin
"""

import glob
import os
import subprocess
import sys
import xml.etree.ElementTree as ET

TIMEOUT_S = 30
# An agent asks the person at the terminal: no cluster runs it.
LEFT_OUT = {"fence_ack_manual"}
PORTS = ("plug", "port")
ACTIONS = ("on", "off", "reboot", "status", "list", "monitor")


def metadata_of(path: str) -> "ET.Element | None":
    """What the agent says of itself, or None."""
    try:
        done = subprocess.run([path, "-o", "metadata"], timeout=TIMEOUT_S,
                              stdin=subprocess.DEVNULL, capture_output=True,
                              check=False)
        return ET.fromstring(done.stdout)
    except (subprocess.TimeoutExpired, OSError, ET.ParseError):
        return None


def line_of(name: str, metadata: ET.Element) -> str:
    """One agent in one line."""
    agent = ET.Element("resource-agent", name=name)
    for port in PORTS:
        if metadata.find(f"parameters/parameter[@name='{port}']") is not None:
            ET.SubElement(agent, "parameter", name=port)
    for action in metadata.iterfind("actions/action"):
        kept = {key: action.get(key, "")
                for key in ("name", "automatic", "on_target")
                if action.get(key) not in (None, "0")}
        if kept["name"] in ACTIONS:
            ET.SubElement(agent, "action", kept)
    return ET.tostring(agent, "unicode", short_empty_elements=True)


def version() -> str:
    """Of the package that the agents come from."""
    done = subprocess.run(["dpkg-query", "-W", "-f", "${Version}",
                           "fence-agents"], capture_output=True, text=True,
                          check=False)
    return done.stdout or "of an unknown version"


def main() -> int:
    """Write all to standard output; say who has no metadata."""
    folder = sys.argv[1] if len(sys.argv) > 1 else "/usr/sbin"
    print(f"""<?xml version="1.0"?>
<!-- Source: the metadata of the fence agents of Debian's package fence-agents
     {version()} (https://github.com/ClusterLabs/fence-agents), without texts
     and without the parameters that name no node. One agent a line, written by
     abilities.py. -->
<agents>""")
    for path in sorted(glob.glob(f"{folder}/fence_*")):
        name = os.path.basename(path)
        if name in LEFT_OUT:
            continue
        metadata = metadata_of(path)
        if metadata is None:
            print(f"{name}: has no metadata", file=sys.stderr)
        else:
            print(line_of(name, metadata).replace(" />", "/>"))
    print("</agents>")
    return 0


if __name__ == "__main__":
    sys.exit(main())
