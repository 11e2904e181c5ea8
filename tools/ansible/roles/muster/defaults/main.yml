# SPDX-License-Identifier: GPL-2.0-or-later
---
# meta/argument_specs.yml describes all variables.
muster_nodes: "{{ groups.muster | default([]) }}"
muster_remote_nodes: "{{ groups.muster_remote | default([]) }}"
muster_packages: []
muster_fence_params: {}
muster_accept_joins: true
muster_firewalld: true
muster_timeout: 300
