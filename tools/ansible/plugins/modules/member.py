#!/usr/bin/python
# SPDX-License-Identifier: GPL-2.0-or-later

from __future__ import annotations

DOCUMENTATION = """
module: member
short_description: Create or join a cluster
description:
  - Runs C(muster cluster init --nodes); muster-cluster(8) describes the options.
  - To create a cluster, all I(nodes) must run the task at the same time. The role
    C(muster.cluster.muster) does that with any number of forks.
author: Muster developers
options:
  nodes:
    description: The addresses of the cluster nodes, in the same order on every machine.
    type: list
    elements: str
    required: true
  secret:
    description:
      - The secret with which machines join. For a remote node, pass it through the filter
        C(muster.cluster.remote_secret).
    type: str
    required: true
  join_command:
    description:
      - What C(muster cluster add --remote) returns in the field of this name. A remote node of release 0.4
        joins with it, because that release does not support remote secrets.
    type: str
  name: {type: str, description: The name of the cluster.}
  address: {type: list, elements: str, description: This node's address on each link.}
  failover: {type: str, description: "C(fast), C(normal) or C(patient)."}
  quorum_device: {type: str, description: The host that runs corosync-qnetd.}
  self_fencing: {type: bool, description: Whether to use self-fencing. C(false) is refused if it is on.}
  outage: {type: str, description: The network outage that self-fencing tolerates.}
  witness: {type: str, description: The address of the witness.}
  remote: {type: bool, default: false, description: Join as a remote node.}
  timeout: {type: str, description: The maximum time to wait for the other machines.}
"""

EXAMPLES = """
- name: Join the cluster
  muster.cluster.member:
    nodes: [192.0.2.1, 192.0.2.2, 192.0.2.3]
    secret: "{{ vault_muster_secret }}"
"""

RETURN = """
result:
  description: The JSON output of the command, or of its preview; see muster(8).
  returned: if a command ran
  type: dict
needs_join_command:
  description: The machine can join only with I(join_command).
  returned: in check mode, on a new remote node of release 0.4
  type: bool
"""

import os

from ansible_collections.muster.cluster.plugins.module_utils.command import MusterModule


def join_with_code(module: MusterModule) -> None:
    words = (module.params["join_command"] or "").split()
    if "join" in words:
        module.warn("this remote node runs release 0.4, so it joins with a code, through TCP port 5405, and "
                    "its options are not compared with the cluster; upgrade it")
        module.change_machine(["cluster", *words[words.index("join"):], *module.format_options("address", "timeout")])
    if module.check_mode:
        module.exit_json(changed=True, needs_join_command=True)
    module.fail_json(msg="cannot join: release 0.4 does not support remote secrets; upgrade Muster on this "
                         'machine, or set "join_command"')


def check_remote_secret(module: MusterModule) -> None:
    """Ends the module on a machine of release 0.4, which would report a wrong secret."""
    program = module.get_bin_path("muster")
    if not program or not module.run_command([program, "--version"])[1].startswith("muster 0.4."):
        return
    if module.read_status().status and not os.path.exists("/etc/muster/remote.key"):
        join_with_code(module)
    module.warn("cannot compare the options with the cluster: this remote node runs release 0.4; upgrade it")
    module.exit_json(changed=False)


def main() -> None:
    options: dict[str, dict] = {
        "nodes": {"type": "list", "elements": "str", "required": True},
        "address": {"type": "list", "elements": "str"},
        "self_fencing": {"type": "bool"}, "remote": {"type": "bool", "default": False},
        "name": {}, "failover": {}, "quorum_device": {}, "outage": {}, "witness": {}, "timeout": {}}
    module = MusterModule({"secret": {"required": True, "no_log": True}, "join_command": {"no_log": True}, **options})
    arguments = ["cluster", "init", "--secret-file=-", *module.format_options(*options)]
    if module.params["self_fencing"] is False:
        arguments.append("--no-self-fencing")
    if module.params["secret"].startswith("muster-remote-join:"):
        check_remote_secret(module)
    module.change_machine(arguments, module.params["secret"])


if __name__ == "__main__":
    main()
