# SPDX-License-Identifier: GPL-2.0-or-later
---
# The next task puts these values into the configuration, which a remote node may not change.
- name: Check the facts of a remote node
  ansible.builtin.assert:
    that:
      - ansible_facts.hostname is not search('[^A-Za-z0-9_.-]')
      - ansible_facts.hostname not in __muster_nodes
      - ansible_facts.muster_fence_agent is undefined and ansible_facts.muster_fence_params is undefined
    fail_msg: >-
      cannot configure the fence device: the facts of this remote node have an invalid host name, that
      of a cluster node, or a variable muster_fence_*; check the machine
    quiet: true
  when: __muster_is_remote and (muster_fence_agent is defined or muster_fence_params | length > 0)

# One change for each host, so that a broken device fails only its host.
- name: Configure the fence device of each host
  muster.cluster.config:
    content: >-
      primitive fence-{{ ansible_facts.hostname }} stonith:{{ muster_fence_agent | quote }} params
      {% for name, value in ({'pcmk_host_list': ansible_facts.hostname} | combine(muster_fence_params)).items() %}
      {{ name | quote }}={{ (value | lower if value is boolean else value) | quote }}
      {% endfor %}
      op monitor interval=60s
    reason: fence device of {{ ansible_facts.hostname }}, by Ansible
  delegate_to: "{{ muster_delegate }}"
  throttle: 1
  when: muster_fence_agent is defined or muster_fence_params | length > 0
