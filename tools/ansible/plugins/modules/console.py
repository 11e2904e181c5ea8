#!/usr/bin/python
# SPDX-License-Identifier: GPL-2.0-or-later

from __future__ import annotations

DOCUMENTATION = """
module: console
short_description: Enable or disable the web console of a node
description:
  - Runs C(muster cluster web); see muster-cluster(8). Requires the package muster-web.
author: Muster developers
options:
  enabled: {type: bool, default: true, description: Whether the node serves the console.}
  page: {type: str, description: The address and port to listen on.}
  certificate: {type: path, description: The certificate chain on the node. The default is self-signed.}
  key: {type: path, description: The file on the node that has the certificate's key.}
"""

EXAMPLES = """
- name: Use our own certificate
  muster.cluster.console:
    certificate: /etc/muster/console.pem
    key: /etc/muster/console.key
"""

RETURN = """
result:
  description: The JSON output of the command, or of its preview; see muster(8).
  returned: if a command ran
  type: dict
"""

from ansible_collections.muster.cluster.plugins.module_utils.command import MusterModule


def main() -> None:
    options: dict[str, dict] = {"page": {}, "certificate": {"type": "path"}, "key": {"type": "path", "no_log": False}}
    module = MusterModule({"enabled": {"type": "bool", "default": True}, **options})
    if not module.params["enabled"] and not module.get_bin_path("muster-web"):
        module.exit_json(changed=False)
    module.change_machine(["cluster", "web", "enable" if module.params["enabled"] else "disable",
                           *module.format_options(*options)])


if __name__ == "__main__":
    main()
