#!/usr/bin/python
# SPDX-License-Identifier: GPL-2.0-or-later

from __future__ import annotations

DOCUMENTATION = """
module: protect
short_description: Make a systemd service or PostgreSQL, and its address, highly available
description:
  - Runs C(muster protect) or C(muster unprotect); muster-protect(8) describes the options.
  - An omitted option keeps its value. The string C(none) removes a check, text, gateway or interface.
author: Muster developers
extends_documentation_fragment: muster.cluster.change
options:
  unit: {type: str, description: "The systemd service, or C(postgresql) for a replicated database."}
  units:
    description: Several units that move together, in the order of their start. They follow I(unit).
    type: list
    elements: str
  nodes: {type: list, elements: str, description: "The only nodes to use, or C(all)."}
  name: {type: str, description: The name of the group. The default is that of the first unit.}
  state:
    description:
      - C(absent) returns the group I(name) to systemd. The options that describe the service then
        have no effect.
    type: str
    choices: [present, absent]
    default: present
  ip: {type: str, description: "The virtual IP address, optionally with a prefix length."}
  nic: {type: str, description: The interface for the address.}
  gateway: {type: str, description: "The gateway that the node must reach, or C(auto)."}
  check: {type: str, description: The URL or command of the health check. It is not logged.}
  check_text: {type: str, description: The text that the response must contain.}
  stateless:
    description: Declare that the service may fail over without fencing. C(false) does not revoke this.
    type: bool
    default: false
  force: {type: bool, default: false, description: "Exclude unsuitable nodes, and accept risks."}
  data:
    description: The directories that fail over with the service. Run the task on one of its nodes.
    type: list
    elements: str
  disk:
    description: The empty device for I(data), either on each of two nodes (a mirror) or shared by all.
    type: str
  disk_type: {type: str, description: "The use of I(disk), C(mirror) or C(shared). By default it is detected."}
  read_ip: {type: str, description: The address of a PostgreSQL standby.}
  mode: {type: str, description: "PostgreSQL's replication, C(quorum), C(sync) or C(async)."}
  async_nodes: {type: list, elements: str, description: "Standbys that are never awaited or promoted, or C(none)."}
  without_standby: {type: str, description: Whether writes C(continue) or C(block) without a standby.}
  max_lag: {type: str, description: The lag up to which a standby is current.}
  pgdata: {type: str, description: PostgreSQL's data directory. The task's host becomes the first primary.}
"""

EXAMPLES = """
- name: Protect nginx
  muster.cluster.protect:
    unit: nginx
    ip: 192.0.2.10
    check: http://192.0.2.10/
  run_once: true

- name: Protect a web application with its files
  muster.cluster.protect:
    units: [mariadb, apache2]
    ip: 192.0.2.11
    data: [/var/lib/mysql, /var/www]
    disk: /dev/vg0/shop
  run_once: true
"""

RETURN = """
result:
  description: The JSON output of the command, or of its preview; see muster(8).
  returned: if a command ran
  type: dict
"""

from ansible_collections.muster.cluster.plugins.module_utils.command import MusterModule

VALUES = ("name", "ip", "nic", "gateway", "check_text", "read_ip", "mode", "without_standby", "max_lag", "pgdata",
          "disk", "disk_type")
FLAGS = ("stateless", "force")


def is_protected(module: MusterModule, name: str) -> bool:
    """An interrupted command can have moved the data without creating the resource."""
    return (any(one["id"] == name for one in module.require(module.read_status())["resources"])
            or module.ask(["unprotect", "--dry-run", name]).status == 0)


def main() -> None:
    module = MusterModule(
        {"state": {"choices": ["present", "absent"], "default": "present"}, "check": {"no_log": True},
         **{name: {} for name in ("unit", "reason", "timeout", *VALUES)},
         **{name: {"type": "list", "elements": "str"} for name in ("units", "nodes", "async_nodes", "data")},
         **{name: {"type": "bool", "default": False} for name in FLAGS}},
        required_if=[("state", "absent", ["name"])])
    check, unit, name = module.take_private("check"), module.params["unit"], module.params["name"]
    if module.params["state"] == "present":
        units = ([unit] if unit else []) + (module.params["units"] or [])
        arguments = ["protect", "--yes", *units, *module.format_options("nodes", "async_nodes", *VALUES, *FLAGS)]
        arguments += [f"--data={directory}" for directory in module.params["data"] or []]
        module.change_cluster(arguments + ([] if check is None else [f"--check={check}"]), is_private=True)
    elif is_protected(module, name):
        module.change_cluster(["unprotect", "--yes", name, *module.format_options("force")])
    else:
        module.exit_json(changed=False)


if __name__ == "__main__":
    main()
