# SPDX-License-Identifier: GPL-2.0-or-later
"""The remote nodes of a new lab: their keys, and their connections in the configuration.

Joining each of a thousand machines by "muster cluster join" would take minutes, so the lab
derives the keys itself, as lib/sys/remote_key.h describes, and makes one change.
"""

import argparse
import hmac
import os
from typing import Any

from muster_lab import arming
from muster_lab.client import wait_until
from muster_lab.place import (
    BRIDGE_PORTS_MAX, OTHER_HOSTS, REMOTES_MAX, LabError, address_of, remote_names)

KEY = "/etc/muster/remote.key"
SHARED_KEY = "/etc/pacemaker/authkey"
# A slow machine may need it; one that is well never does.
ONLINE_S = 120


def check_options(arguments: argparse.Namespace) -> None:
    most = min(REMOTES_MAX, BRIDGE_PORTS_MAX - len(OTHER_HOSTS) - arguments.count)
    remote = arguments.remote or 0
    if min(remote, arguments.spare) < 0 or remote + arguments.spare > most:
        raise LabError(f"invalid value for --remote or --spare: expected 0 to {most} machines"
                       " in total")
    if (arguments.no_connect or arguments.remoted) and not remote:
        raise LabError("--no-connect and --remoted require --remote")
    if remote and (arguments.no_wait or arguments.no_daemon) and not arguments.no_connect:
        raise LabError("cannot connect the remote nodes with --no-wait or --no-daemon;"
                       " add --no-connect")


def hide_host_keys(keeps_shared: bool) -> None:
    """In a node, before its first start. Pacemaker's remote daemon needs the shared key."""
    for path in (KEY,) if keeps_shared else (KEY, SHARED_KEY):
        if os.path.lexists(path):
            os.unlink(path)


def install_key(authkey: str, name: str) -> None:
    """In the node 'name', before its first start."""
    with open(authkey, "rb") as file:
        secret = hmac.digest(b"muster cluster secret for remote nodes", file.read(), "sha256")
    key = hmac.digest(secret, f"{name}\0".encode(), "sha256")
    os.makedirs(os.path.dirname(KEY), exist_ok=True)
    with open(KEY, "w", encoding="ascii") as file:
        os.fchmod(file.fileno(), 0o600)
        file.write(f"muster-remote-key-1 {name} {key.hex()}\n")


def summary(options: dict[str, Any]) -> list[str]:
    """Return the machines as ranges of names."""
    names = remote_names(options["remote"] + options["spare"])
    parts = ((names[:options["remote"]], ""), (names[options["remote"]:], " (spare)"))
    return [part[0] + (f" to {part[-1]}" if len(part) > 1 else "") + note
            for part, note in parts if part]


def connect(options: dict[str, Any], has_switch: bool) -> None:
    """Return when every remote node is online."""
    lab, names = options["lab"], remote_names(options["remote"])
    lines = ["primitive power stonith:fence_lab"] if has_switch else []
    lines += [f"primitive {name} ocf:pacemaker:remote params server={address_of(options, name)}"
              for name in names]
    arming.run(lab, "node1", "muster", "configure", "load", "update", "-",
               text="\n".join(lines) + "\n")
    waiting = list(names)

    def are_online() -> bool:
        nodes = arming.read_nodes(lab, "node1")
        waiting[:] = [name for name in names if not nodes.get(name, {}).get("online")]
        return not waiting
    if not wait_until(are_online, ONLINE_S, pause_s=0.05 + len(names) / 1000):
        raise LabError(f'timed out after {ONLINE_S} s waiting for node "{waiting[0]}" to be'
                       " online; to inspect such a lab, create it with --no-connect")
