#!/usr/bin/python
# SPDX-License-Identifier: GPL-2.0-or-later

from __future__ import annotations

DOCUMENTATION = """
module: node
short_description: Start or end the standby or maintenance of a node
description:
  - Runs C(muster node), and waits for the cluster; see muster-node(8).
author: Muster developers
extends_documentation_fragment: muster.cluster.change
options:
  name:
    description: The node. The default is the task's host.
    type: str
  state:
    description:
      - C(standby) moves the resources away. C(drained) also fails unless they run elsewhere and the
        node is empty. C(online) ends both.
      - C(maintenance) leaves the node's resources unmanaged, and C(ready) ends that.
    type: str
    choices: [standby, drained, online, maintenance, ready]
    required: true
  deadline:
    description: The maximum time for C(drained). The default is 10 minutes.
    type: str
"""

EXAMPLES = """
- name: Empty this node
  muster.cluster.node:
    state: drained
    reason: new firmware
"""

RETURN = """
result:
  description: The JSON output of the command, or of its preview; see muster(8).
  returned: if a command ran
  type: dict
"""

from ansible_collections.muster.cluster.plugins.module_utils.command import MusterModule

ENDS = {"online": "standby", "ready": "maintenance"}


def main() -> None:
    module = MusterModule({
        "state": {"choices": ["standby", "drained", "online", "maintenance", "ready"], "required": True},
        "name": {}, "deadline": {}, "reason": {}, "timeout": {}})
    state = module.params["state"]
    if module.params["name"] == "":
        module.fail_json(msg='parameter "name" is empty; specify a node, or omit it for the host of the task')
    if module.params["deadline"] is not None and state != "drained":
        module.fail_json(msg='parameter "deadline" applies only to the state "drained"; use "timeout"')
    status = module.require(module.read_status())
    name = module.params["name"] or status["cluster"]["local"]
    names = [node["name"] for node in status["nodes"]]
    if name not in names:
        name = next((one for one in names if one.lower() == name.lower()), name)
    # The command would write "off" for a node that has never had the attribute.
    if state in ENDS and status["cluster"]["quorate"] and any(
            node["name"] == name and not node[ENDS[state]] for node in status["nodes"]):
        module.exit_json(changed=False)
    # A node in standby might not be empty yet.
    is_drain = state == "drained"
    module.change_cluster(["--wait", "node", "drain" if is_drain else state, name,
                           *module.format_options("deadline")], always_runs=is_drain)


if __name__ == "__main__":
    main()
