# SPDX-License-Identifier: GPL-2.0-or-later
---
argument_specs:
  main:
    short_description: Install Muster, and form a cluster with fencing
    description:
      - Never upgrades a package, removes a node, or starts a node that was stopped.
      - Sets the fact C(muster_delegate) to a cluster node on which tasks can change the cluster.
    options:
      muster_secret:
        description: The secret with which machines join, as from C(openssl rand -hex 16).
        required: true
        no_log: true
      muster_remote_secret:
        description:
          - The secret that remote nodes get. The default is derived from I(muster_secret), and admits
            no cluster node. In a cluster of release 0.4, it is I(muster_secret) itself.
        no_log: true
      muster_accept_joins:
        description: If false, no machine joins, and the cluster nodes close TCP port 5407.
        type: bool
        default: true
      muster_nodes:
        description: The inventory names of the cluster nodes. The default is the group C(muster).
        type: list
        elements: str
      muster_remote_nodes:
        description: The inventory names of the remote nodes. The default is the group C(muster_remote).
        type: list
        elements: str
      muster_address:
        description:
          - The host's IP address in the cluster, or two for two links, separated by a comma.
            Set it in the inventory. The default is C(ansible_host), or else the inventory name.
      muster_name:
        description: The name of the cluster.
      muster_failover:
        description: How soon an unresponsive node counts as failed.
        choices: [fast, normal, patient]
      muster_quorum_device:
        description: The host that runs corosync-qnetd; see muster-setup(7).
      muster_package_dir:
        description:
          - A directory on the control node with Muster's .deb or .rpm files. Without it, the
            packages come from the host's repositories.
      muster_packages:
        description: The exact names of further packages, such as fence agents or muster-postgresql.
        type: list
        elements: str
      muster_fence_agent:
        description: The agent of the device C(fence-NODE), which fences this host.
      muster_fence_params:
        description: The parameters of that device.
        type: dict
        no_log: true
      muster_self_fencing:
        description: Whether to use self-fencing. C(false) is refused if it is on.
        type: bool
      muster_outage:
        description: The network outage that self-fencing tolerates.
      muster_witness:
        description: The address of the witness. Install it and its key yourself; see muster-witness(8).
      muster_console:
        description: Whether a cluster node serves the web console. By default, nothing is changed.
        type: bool
      muster_firewalld:
        description: Allow Muster's service if firewalld is running. The default is C(true).
        type: bool
      muster_firewalld_zone:
        description: The zone for that service, instead of the default zone.
      muster_timeout:
        description: The seconds that a new node waits for the others. The default is 300.
        type: int
