# SPDX-License-Identifier: GPL-2.0-or-later
"""Turns self-fencing on in a new lab, with the commands that a user would run."""

import json
import subprocess
from typing import Any

from muster_lab.client import exec_command, ready_node, request, wait_until
from muster_lab.place import WITNESS, WITNESS_KEYS, LabError, address_of, disk_paths, node_names

# A slow machine may need it; one that is well never does.
ARMED_S = 120


def run(lab: str, name: str, *command: str, text: str = "") -> str:
    node = ready_node(lab, name)
    try:
        done = subprocess.run(exec_command(node, command), env=node["environment"], input=text,
                              capture_output=True, text=True, check=False, timeout=ARMED_S)
    except subprocess.TimeoutExpired as error:
        raise LabError(f'"{" ".join(command)}" timed out after {ARMED_S} s'
                       f' on node "{name}"') from error
    if done.returncode:
        raise LabError(f'"{" ".join(command)}" failed on node "{name}": {done.stderr.strip()}')
    return done.stdout


def install_witness_key(lab: str, key: str) -> None:
    run(lab, WITNESS, "sh", "-c", f"umask 077 && cat >{WITNESS_KEYS}/{lab}.key", text=key)
    request(lab, op="restart-guard", node=WITNESS)


def arm(options: dict[str, Any]) -> None:
    """Return when every node is armed, or has reported that it cannot be."""
    lab = options["lab"]
    lines = ["property self-fencing=true"]
    if options["outage"]:  # First, because it is written to the disks.
        run(lab, "node1", "muster", "configure", "property",
            f"self-fencing-outage={options['outage']}")
    if options["witness"]:
        install_witness_key(lab, run(lab, "node1", "muster", "fence", "witness-key"))
        lines.append(f"property self-fencing-witness={address_of(options, WITNESS)}")
    paths = disk_paths(options)
    if paths:
        run(lab, "node1", "muster", "--yes", "fence", "disk", "create", *paths)
        lines.append(f'primitive sbd stonith:fence_sbd params devices="{",".join(paths)}"')
    run(lab, "node1", "muster", "configure", "load", "update", "-", text="\n".join(lines) + "\n")
    count = options["count"]
    has_third_voter = count > 2 or (count == 2 and (options["witness"] or paths))
    wait_leases(lab, count, "armed" if has_third_voter else "unarmed")


def read_nodes(lab: str, by: str) -> dict[str, dict[str, Any]]:
    """Return the status of each node, as the daemon of node 'by' reports it; {} without one."""
    node = ready_node(lab, by)
    try:
        # Its exit status also tells the health of the cluster.
        done = subprocess.run(exec_command(node, ["muster", "status", "--format", "json"]),
                              env=node["environment"], capture_output=True, check=False,
                              timeout=ARMED_S)
        return {one["name"]: one for one in json.loads(done.stdout)["nodes"]}
    except (subprocess.TimeoutExpired, ValueError, KeyError):
        return {}


def read_leases(lab: str, by: str) -> dict[str, dict[str, Any]]:
    """Return the lease of each node, likewise."""
    return {name: node.get("lease") or {} for name, node in read_nodes(lab, by).items()}


def wait_leases(lab: str, count: int, state: str) -> None:
    waiting: dict[str, str] = {}

    def have_all() -> bool:
        leases = read_leases(lab, "node1")
        waiting.clear()
        for name in node_names(count):
            lease = leases.get(name, {})
            if lease.get("state") != state:
                waiting[name] = lease.get("problem") or "it has not reported"
        return not waiting
    if not wait_until(have_all, ARMED_S):
        name, problem = next(iter(waiting.items()))
        raise LabError(f'timed out after {ARMED_S} s waiting for node "{name}" to be {state}:'
                       f" {problem}")
