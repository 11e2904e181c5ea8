# SPDX-License-Identifier: GPL-2.0-or-later
---
__muster_is_check: "{{ __muster_probe is skipped }}"
# Any module's result can add facts, which override the defaults, the variables of the inventory and
# even inventory_hostname, but neither "groups" nor this file. So each use checks the facts again.
__muster_nodes: "{{ groups.muster | default([]) if 'muster_nodes' in ansible_facts else muster_nodes }}"
__muster_remote_nodes: >-
  {{ groups.muster_remote | default([]) if 'muster_remote_nodes' in ansible_facts else muster_remote_nodes }}
__muster_is_remote: >-
  {{ 'inventory_hostname' in ansible_facts or inventory_hostname not in __muster_nodes
     or inventory_hostname in groups.muster_remote | default([]) }}
__muster_remote_secret: >-
  {{ muster_secret if __muster_release.stdout | default('') is match('muster 0[.]4[.]')
     else muster_secret | muster.cluster.remote_secret }}
# The name of both the package and the firewalld service.
__muster_base: "{{ 'muster-remote' if __muster_is_remote else 'muster' }}"
__muster_has_console: "{{ muster_console is defined and not __muster_is_remote }}"
__muster_packages: >-
  {{ [__muster_base] + (['muster-web'] if __muster_has_console and muster_console | bool else [])
     + (['corosync-qdevice'] if muster_quorum_device is defined and not __muster_is_remote else []) + muster_packages }}

# Commands, because ansible-core has no module for zypper, and its module for apt cannot install
# files that depend on each other.
__muster_managers:
  apt:
    query: [dpkg-query, --show, "--showformat=${db:Status-Status} ${Version}"]
    install: [apt-get, install, --yes, --no-remove, -oDPkg::Lock::Timeout=300]
    files: "%s_%s_*.deb"
    before_version: "="
  dnf: &dnf
    query: [rpm, --query, "--queryformat=installed %{VERSION}-%{RELEASE}"]
    install: [dnf, install, --assumeyes]
    files: "%s-%s.*.rpm"
    before_version: "-"
  dnf5: *dnf
  zypper:
    query: [rpm, --query, "--queryformat=installed %{VERSION}-%{RELEASE}"]
    install: [zypper, --non-interactive, install, --allow-unsigned-rpm]
    files: "%s-%s.*.rpm"
    before_version: "="
__muster_manager: "{{ __muster_managers[ansible_facts.pkg_mgr] }}"
__muster_missing: "{{ __muster_query.results | rejectattr('stdout', 'match', 'installed') | map(attribute='item') | list }}"
__muster_own: "{{ __muster_missing | select('match', '(lib)?muster') | list }}"
__muster_local: "{{ __muster_own if muster_package_dir is defined else [] }}"
# An added package must have the installed version, or its dependency would upgrade all nodes at once.
__muster_version: "{{ '' if __muster_base in __muster_missing else __muster_query.results[0].stdout.split()[1] }}"
__muster_pinned: >-
  {{ __muster_own | difference(__muster_local)
     | product([__muster_manager.before_version ~ __muster_version if __muster_version else '']) | map('join') | list }}

# From the inventory alone: a host that is unreachable or outside --limit has no facts.
__muster_addresses: >-
  {% for host in __muster_nodes %}
  {{ (hostvars[host].muster_address | default(hostvars[host].ansible_host) | default(host)).split(',')[0] }}
  {% endfor %}
__muster_zone: "{{ ['--zone', muster_firewalld_zone] if muster_firewalld_zone is defined else [] }}"
