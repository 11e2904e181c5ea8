# SPDX-License-Identifier: GPL-2.0-or-later
"""Documents the parameters of MusterModule.change_cluster()."""


class ModuleDocFragment:
    DOCUMENTATION = """
options:
  reason:
    description: The reason for the change, which C(muster revisions) shows.
    type: str
  timeout:
    description: The maximum time to wait for the cluster, such as C(10min).
    type: str
notes:
  - Run the task on a cluster node, not on a remote node.
  - Check mode and the diff show Muster's preview. Without a running cluster, check mode reports a
    change and a warning.
"""
