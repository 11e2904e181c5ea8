# SPDX-License-Identifier: GPL-2.0-or-later
---
__muster_is_remote: "{{ inventory_hostname in muster_remote_nodes }}"
# The name of both the package and the firewalld service.
__muster_base: "{{ 'muster-remote' if __muster_is_remote else 'muster' }}"
__muster_has_console: "{{ muster_console is defined and not __muster_is_remote }}"
__muster_packages: >-
  {{ [__muster_base] + (['muster-web'] if __muster_has_console and muster_console | bool else []) + muster_packages }}

# Commands, because ansible-core has no module for zypper, and its module for apt cannot install
# files that depend on each other.
__muster_managers:
  apt:
    query: [dpkg-query, --show, "--showformat=${db:Status-Status}"]
    install: [apt-get, install, --yes, --no-remove, -oDPkg::Lock::Timeout=300]
    files: "%s_*.deb"
  dnf: &dnf
    query: [rpm, --query, --queryformat=installed]
    install: [dnf, install, --assumeyes]
    files: "%s-[0-9]*.rpm"
  dnf5: *dnf
  zypper:
    query: [rpm, --query, --queryformat=installed]
    install: [zypper, --non-interactive, install, --allow-unsigned-rpm]
    files: "%s-[0-9]*.rpm"
__muster_manager: "{{ __muster_managers[ansible_facts.pkg_mgr] }}"
__muster_missing: "{{ __muster_query.results | rejectattr('stdout', 'match', 'installed') | map(attribute='item') | list }}"
__muster_local: "{{ __muster_missing | select('match', '(lib)?muster') | list if muster_package_dir is defined else [] }}"

# From the inventory alone: a host that is unreachable or outside --limit has no facts.
__muster_addresses: >-
  {% for host in muster_nodes %}
  {{ (hostvars[host].muster_address | default(hostvars[host].ansible_host) | default(host)).split(',')[0] }}
  {% endfor %}
__muster_zone: "{{ ['--zone', muster_firewalld_zone] if muster_firewalld_zone is defined else [] }}"
