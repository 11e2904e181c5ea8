# SPDX-License-Identifier: GPL-2.0-or-later
---
- name: Check the inventory
  ansible.builtin.assert:
    that:
      - __muster_nodes | length > 0
      - (inventory_hostname in __muster_nodes) != (inventory_hostname in __muster_remote_nodes)
    fail_msg: >-
      host "{{ inventory_hostname }}" must be in either the group "muster", which must not be empty,
      or the group "muster_remote"; for other groups, set muster_nodes and muster_remote_nodes,
      but not as cached facts
    quiet: true

- name: Check the fence parameters
  ansible.builtin.assert:
    that: __muster_compound | length == 0
    fail_msg: >-
      invalid value for {{ __muster_compound | join(', ') }} in muster_fence_params: expected a
      string, a number or a boolean
    quiet: true
  vars:
    # Only lists and dictionaries have this method. The test "string" rejects a vaulted one.
    __muster_compound: >-
      {{ muster_fence_params | dict2items | selectattr('value.clear', 'defined') | map(attribute='key') | list }}

# ansible_check_mode reflects only --check, not the keyword check_mode of a play or a role.
- name: Detect check mode
  ansible.builtin.command: "true"
  register: __muster_probe
  changed_when: false

- name: Gather the missing facts
  ansible.builtin.setup:
    gather_subset: [min]
  when: ansible_facts.pkg_mgr is undefined or ansible_facts.hostname is undefined

- name: Install Muster
  ansible.builtin.import_tasks: install.yml

- name: Open the ports
  ansible.builtin.import_tasks: firewalld.yml
  when: muster_firewalld | bool

- name: Form the cluster
  ansible.builtin.import_tasks: join.yml

- name: Configure fencing
  ansible.builtin.import_tasks: fencing.yml

- name: Set up the console
  muster.cluster.console:
    enabled: "{{ muster_console }}"
  when: __muster_has_console and not (__muster_is_check and 'muster-web' in __muster_missing)
