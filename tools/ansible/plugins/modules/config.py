#!/usr/bin/python
# SPDX-License-Identifier: GPL-2.0-or-later

from __future__ import annotations

DOCUMENTATION = """
module: config
short_description: Declare resources, constraints and properties
description:
  - Runs C(muster apply --update), and fails unless the resulting actions complete as planned.
  - Keeps other objects and properties, overrides such as maintenance, and the values of agents.
author: Muster developers
extends_documentation_fragment: muster.cluster.change
options:
  content:
    description: The configuration, in the syntax of muster-crm(7) or as XML. It is not logged.
    type: str
  absent:
    description: Instead of I(content), the IDs of objects to delete if they exist.
    type: list
    elements: str
  exclusive:
    description:
      - Delete everything that I(content) omits. That includes protected services, remote nodes,
        and the fence devices and self-fencing properties of the role.
    type: bool
    default: false
  replace_overrides:
    description: Also take maintenance, standby, moves, bans and target roles from I(content).
    type: bool
    default: false
  keep_unknown:
    description: Keep the values whose writer is unknown; see WRITERS in muster-configure(8).
    type: bool
    default: false
  force:
    description: Override a refusal, such as that to delete a running resource.
    type: bool
    default: false
  secrets:
    description: Values to mask in all output, besides those that Muster recognizes by their names.
    type: list
    elements: str
"""

EXAMPLES = """
- name: Prefer node2
  muster.cluster.config:
    content: "location nginx-on-node2 nginx 20: node2"
  run_once: true
"""

RETURN = """
result:
  description: The JSON output of the command, or of its preview; see muster(8).
  returned: if a command ran
  type: dict
"""

from xml.etree import ElementTree

from ansible_collections.muster.cluster.plugins.module_utils.command import MusterModule


def delete_objects(module: MusterModule) -> None:
    for name in ("exclusive", "replace_overrides", "keep_unknown"):
        if module.params[name]:
            module.fail_json(msg=f'parameter "{name}" applies only to "content"; omit it')
    cib = ElementTree.fromstring(module.require(module.ask(["configure", "show", "xml"]))["xml"])
    existing = {element.get("id") for element in cib.iterfind("configuration//*")}
    present = [name for name in module.params["absent"] if name in existing]
    if not present:
        module.exit_json(changed=False)
    module.change_cluster(["--wait", "configure", "delete", *present, *module.format_options("force")])


def main() -> None:
    flags = ("replace_overrides", "keep_unknown", "force")
    module = MusterModule(
        {"content": {"no_log": True}, "reason": {}, "timeout": {},
         "absent": {"type": "list", "elements": "str"},
         "secrets": {"type": "list", "elements": "str", "no_log": True},
         **{name: {"type": "bool", "default": False} for name in ("exclusive", *flags)}},
        required_one_of=[("content", "absent")], mutually_exclusive=[("content", "absent")])
    content = module.take_private("content")
    for secret in module.params["secrets"] or []:
        module.mask(secret)
    if module.params["absent"] is not None:
        delete_objects(module)
    elif module.params["exclusive"] and all(line.strip()[:1] in ("", "#") for line in (content or "").splitlines()):
        # A playbook sets "force" for other refusals, and a template can be empty by mistake.
        module.fail_json(msg='parameter "content" is empty; to delete everything, run "muster configure erase"')
    else:
        scope = [] if module.params["exclusive"] else ["--update"]
        module.change_cluster(["apply", "-", *scope, *module.format_options(*flags)], content or "")


if __name__ == "__main__":
    main()
