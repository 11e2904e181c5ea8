#!/usr/bin/python
# SPDX-License-Identifier: GPL-2.0-or-later

from __future__ import annotations

DOCUMENTATION = """
module: facts
short_description: Gather the state of the cluster
description:
  - Sets C(ansible_facts.muster) from C(muster status). Also succeeds on a machine without a cluster.
author: Muster developers
"""

EXAMPLES = """
- name: Wait for a healthy cluster
  muster.cluster.facts:
  register: found
  until: found.ansible_facts.muster.health == "healthy"
"""

RETURN = """
ansible_facts:
  description: The facts.
  returned: always
  type: dict
  contains:
    muster:
      description:
        - If the daemon responds, also has the fields of the status, such as C(cluster), C(nodes),
          C(resources) and C(problems); see muster-api(7).
      type: dict
      contains:
        installed: {type: bool, description: Whether the machine has the command C(muster).}
        running: {type: bool, description: Whether the daemon of this machine responds.}
        health: {type: str, description: "The health of the cluster, or C(unknown)."}
"""

from ansible_collections.muster.cluster.plugins.module_utils.command import MusterModule, NO_DAEMON, NOT_INSTALLED


def main() -> None:
    module = MusterModule({})
    reply = module.read_status()
    is_running = reply.status not in (NO_DAEMON, NOT_INSTALLED)
    status = module.require(reply) if is_running else {"health": "unknown"}
    module.exit_json(changed=False, ansible_facts={
        "muster": {**status, "installed": reply.status != NOT_INSTALLED, "running": is_running}})


if __name__ == "__main__":
    main()
