# SPDX-License-Identifier: GPL-2.0-or-later
---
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
