# SPDX-License-Identifier: GPL-2.0-or-later
---
- name: List the services that firewalld has loaded
  ansible.builtin.command: firewall-cmd --get-services
  register: __muster_known
  check_mode: false
  changed_when: false
  failed_when: false # It is not installed, or not running.

- name: Configure firewalld
  when: __muster_known.rc == 0
  block:
    - name: Load the newly installed service
      ansible.builtin.command: firewall-cmd --reload
      changed_when: true
      when: __muster_base not in __muster_known.stdout.split()

    - name: List the allowed services
      ansible.builtin.command:
        argv: "{{ ['firewall-cmd', '--list-services'] + __muster_zone + item }}"
      loop: [[--permanent], []]
      register: __muster_allowed
      check_mode: false
      changed_when: false

    - name: Allow the service
      ansible.builtin.command:
        argv: "{{ ['true'] if __muster_is_check else ['firewall-cmd', '--add-service', __muster_base] + __muster_zone + item.item }}"
      loop: "{{ __muster_allowed.results }}"
      loop_control:
        label: "{{ item.item }}"
      check_mode: false # Check mode would skip the command, and report no change.
      changed_when: true
      when: __muster_base not in item.stdout.split()
