# SPDX-License-Identifier: GPL-2.0-or-later
---
# A cluster node answers this, because a remote node could lie in order to get the other secret.
- name: Check whether the cluster supports remote secrets
  ansible.builtin.command: muster --version
  delegate_to: "{{ (__muster_nodes | select('in', ansible_play_hosts) | list + __muster_nodes) | first }}"
  register: __muster_release
  when: __muster_is_remote and muster_accept_joins | bool and muster_remote_secret is undefined
  check_mode: false
  changed_when: false
  failed_when: false # In check mode, Muster might not be installed.
  ignore_unreachable: true

- name: Close the join port
  ansible.builtin.command: muster cluster add --no-secret --format=json {{ '--dry-run' if __muster_is_check else '' }}
  register: __muster_closed
  when: not __muster_is_remote and not muster_accept_joins | bool
  check_mode: false
  changed_when: __muster_closed.rc == 0 and (__muster_closed.stdout | from_json).changed

- name: Preview the membership
  when: muster_accept_joins | bool
  muster.cluster.member: &member
    nodes: "{{ __muster_addresses.split() }}"
    secret: "{{ (muster_remote_secret | default(__muster_remote_secret)) if __muster_is_remote else muster_secret }}"
    name: "{{ muster_name | default(omit) }}"
    address: "{{ muster_address | default(omit) }}"
    failover: "{{ muster_failover | default(omit) }}"
    quorum_device: "{{ muster_quorum_device | default(omit) }}"
    self_fencing: "{{ muster_self_fencing | default(omit) }}"
    outage: "{{ muster_outage | default(omit) }}"
    witness: "{{ muster_witness | default(omit) }}"
    remote: "{{ __muster_is_remote }}"
    timeout: "{{ muster_timeout }}s"
  check_mode: true
  register: __muster_preview

# In the background, because the machines wait for each other, and can outnumber the forks.
- name: Create or join the cluster
  when: __muster_preview.changed and __muster_preview.needs_join_command is undefined and not __muster_is_check
  block:
    - name: Start the setup
      muster.cluster.member: *member
      async: "{{ muster_timeout | int + 300 }}"
      poll: 0
      register: __muster_job

    - name: Wait for the setup, which needs all nodes in a new cluster
      ansible.builtin.async_status:
        jid: "{{ __muster_job.ansible_job_id }}"
      register: __muster_setup
      until: __muster_setup is finished
      retries: "{{ (muster_timeout | int + 300) // 5 }}"
      delay: 5

- name: Gather the state of the cluster
  muster.cluster.facts:
  when: not __muster_is_remote

- name: Choose a node for changes, preferably one with quorum
  ansible.builtin.set_fact:
    muster_delegate: "{{ (__muster_quorate + __muster_reached + __muster_nodes) | first }}"
  vars:
    __muster_reached: "{{ __muster_nodes | select('in', ansible_play_hosts) | list }}"
    __muster_quorate: >-
      {{ __muster_reached | map('extract', hostvars) | selectattr('ansible_facts.muster.cluster.quorate', 'defined')
         | selectattr('ansible_facts.muster.cluster.quorate') | map(attribute='inventory_hostname') | list }}

# A join code admits only remote nodes, so a host gains nothing by claiming that release.
- name: Add the remote nodes of release 0.4
  when: __muster_preview.needs_join_command is defined and not __muster_is_check
  block:
    - name: Get a join code
      ansible.builtin.command: muster cluster add --remote --count={{ __muster_joining | length }} --format=json
      vars:
        __muster_joining: >-
          {{ ansible_play_batch | map('extract', hostvars)
             | selectattr('__muster_preview.needs_join_command', 'defined') | map(attribute='inventory_hostname') | list }}
      delegate_to: "{{ muster_delegate }}"
      throttle: 1 # The later hosts get the code of the first.
      register: __muster_code
      changed_when: true
      failed_when: false
      no_log: true

    - name: Check the join code
      ansible.builtin.assert:
        that: __muster_code.rc == 0
        fail_msg: cannot get a join code; for the cause, run "muster cluster add --remote" on {{ muster_delegate }}
        quiet: true

    - name: Join with the code
      muster.cluster.member:
        <<: *member
        join_command: "{{ (__muster_code.stdout | from_json).join_command }}"
