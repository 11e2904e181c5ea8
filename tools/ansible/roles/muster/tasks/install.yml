# SPDX-License-Identifier: GPL-2.0-or-later
---
# Only missing packages are installed: an upgrade must go from node to node.
- name: Check the package manager
  ansible.builtin.assert:
    that: ansible_facts.pkg_mgr in __muster_managers
    fail_msg: >-
      package manager "{{ ansible_facts.pkg_mgr }}" is not supported; install Muster yourself, and
      use the module muster.cluster.member
    quiet: true

- name: Find the missing packages
  ansible.builtin.command:
    argv: "{{ __muster_manager.query + [item] }}"
  loop: "{{ __muster_packages }}"
  register: __muster_query
  check_mode: false
  changed_when: false
  failed_when: __muster_query.rc not in [0, 1]

- name: Install the missing packages
  when: __muster_missing | length > 0
  vars:
    __muster_pattern: "{{ muster_package_dir }}/{{ __muster_manager.files | format(item, __muster_version or '[0-9]*') }}"
    __muster_files: "{{ query('fileglob', __muster_pattern | expanduser) | reject('search', '[.]src[.]rpm$') | list }}"
  block:
    - name: Check the package files
      ansible.builtin.assert:
        that: __muster_files | length == 1
        fail_msg: >-
          expected one file {{ __muster_pattern }}, found {{ __muster_files | length }}; check
          muster_package_dir{{ ', or upgrade the cluster first' if __muster_version else '' }}
        quiet: true
      loop: "{{ __muster_local }}"

    - name: Copy the package files
      ansible.builtin.copy:
        src: "{{ __muster_files[0] }}"
        dest: /var/cache/muster-packages/
        mode: "0644"
      loop: "{{ __muster_local }}"
      register: __muster_copies
      diff: false
      when: not __muster_is_check

    - name: Update the package lists
      ansible.builtin.apt:
        update_cache: true
      when: ansible_facts.pkg_mgr == 'apt' and not __muster_is_check

    - name: Run the package manager
      ansible.builtin.command:
        argv: >-
          {{ __muster_manager.install + __muster_missing | difference(__muster_own) + __muster_pinned
             + __muster_copies.results | map(attribute='dest') | list }}
      environment:
        DEBIAN_FRONTEND: noninteractive
      changed_when: true
      when: not __muster_is_check

    - name: Preview the installation
      ansible.builtin.debug:
        msg: would install {{ __muster_missing | join(', ') }}
      changed_when: true
      when: __muster_is_check
  always:
    - name: Delete the package files
      ansible.builtin.file:
        path: /var/cache/muster-packages
        state: absent
      diff: false
      when: __muster_local | length > 0
