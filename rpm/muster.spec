# SPDX-License-Identifier: GPL-2.0-or-later
# Build with cts/rpm. The scriptlets use no macros of a distribution, so that they are the same
# wherever they are tested, and so that no preset enables a cluster manager.

%{!?package_release:%global package_release 1}
# These directories are the same on all architectures.
%global system_lib %{_prefix}/lib
%global units %{system_lib}/systemd/system
%global agents %{system_lib}/ocf/resource.d
%global firewall %{system_lib}/firewalld/services
%global helpers %{_libexecdir}/muster
# Muster is not tested with link-time optimization.
%global _lto_cflags %{nil}
%global if_booted test ! -d /run/systemd/system ||

Name:           muster
Version:        0.5.0
Release:        %{package_release}%{?dist}
Summary:        High-availability cluster manager
License:        GPL-2.0-or-later
Group:          Productivity/Clustering/HA
Source0:        %{name}-%{version}.tar.gz

BuildRequires:  autoconf >= 2.69
BuildRequires:  automake >= 1.16
BuildRequires:  gcc
%if 0%{?suse_version}
BuildRequires:  glibc-devel-static
%else
BuildRequires:  glibc-static
%endif
BuildRequires:  logrotate
BuildRequires:  make
BuildRequires:  pam-devel
BuildRequires:  pkgconfig(gnutls)
BuildRequires:  pkgconfig(jansson)
BuildRequires:  pkgconfig(libcfg)
BuildRequires:  pkgconfig(libcmap)
BuildRequires:  pkgconfig(libcorosync_common)
BuildRequires:  pkgconfig(libcpg) >= 3.1.6
BuildRequires:  pkgconfig(libcurl)
BuildRequires:  pkgconfig(libedit)
BuildRequires:  pkgconfig(libmicrohttpd)
BuildRequires:  pkgconfig(libmnl)
BuildRequires:  pkgconfig(libpq)
BuildRequires:  pkgconfig(libqb)
BuildRequires:  pkgconfig(libquorum)
BuildRequires:  pkgconfig(libsystemd)
BuildRequires:  pkgconfig(libvotequorum)
BuildRequires:  pkgconfig(libxml-2.0)
BuildRequires:  pkgconfig(ncursesw)
BuildRequires:  pkgconfig(zlib)
BuildRequires:  python3

Requires:       corosync >= 3.1.6
Requires:       findutils
Requires:       gzip
Requires:       logrotate
Requires:       pam
Requires:       systemd
Requires:       tar
Requires(post): /usr/bin/systemd-sysusers
Recommends:     (fence-agents-all or fence-agents)
Recommends:     bzip2
Recommends:     iputils
# Corosync encrypts its traffic with a plugin.
Recommends:     libknet1-plugins-all
Recommends:     resource-agents
Recommends:     e2fsprogs
Recommends:     rsync
Provides:       muster-remote = %{version}-%{release}

%description
Muster keeps services available when machines fail. A single daemon on each
node uses Corosync for membership and quorum, replicates the cluster state,
fences failed nodes, and starts, stops, monitors and moves resources with the
standard OCF resource agents, systemd units and fence agents.

%package remote
Summary:        Remote node for the Muster cluster manager
Requires:       logrotate
Requires:       pam
Requires(post): /usr/bin/systemd-sysusers
Recommends:     iputils
Recommends:     resource-agents
Conflicts:      muster

%description remote
A remote node runs the resources and batch jobs of a Muster cluster, without
Corosync. Install this package on workers, in guest nodes, and in the container
images of bundles. The package muster includes its contents.

%package pacemaker-compat
Summary:        Pacemaker-compatible commands for the Muster cluster manager
BuildArch:      noarch
Requires:       bzip2
Requires:       muster = %{version}-%{release}
# Like Pacemaker, so that its removal does not take the agents along as unneeded.
Requires:       resource-agents
Recommends:     pacemaker-schemas
# pcs 0.11 requires a version before 3, and pcs 0.12 requires 3. The commands imitate both.
Provides:       pacemaker = 2.1.5
Provides:       pacemaker = 3.0.0
Provides:       pacemaker-cli = 2.1.5
Provides:       pacemaker-cli = 3.0.0
Provides:       pcmk-cluster-manager = 2.1.5
Provides:       pcmk-cluster-manager = 3.0.0
# SUSE's booth requires this. Without booth, tickets expire.
Provides:       pacemaker-ticket-support = 2.0
# With Obsoletes, a routine update would remove a running Pacemaker.
Conflicts:      pacemaker
Conflicts:      pacemaker-cli
Conflicts:      pacemaker-remote

%description pacemaker-compat
This package installs Muster's versions of the Pacemaker commands in the paths
where cluster shells, scripts and the DRBD handlers expect them. The pacemaker
service starts Muster. It cannot be installed together with Pacemaker.

%package drbd
Summary:        Mirrored disks for Muster
Requires:       muster >= %{version}-%{release}
Requires:       drbd-utils
Requires:       e2fsprogs
Requires:       kmod
Requires:       rsync

%description drbd
This resource agent mirrors a disk between two nodes of a Muster cluster, with
DRBD 8.4. It promotes only a copy that has every acknowledged write.

%package postgresql
Summary:        PostgreSQL replication and failover for Muster
Requires:       (muster >= %{version}-%{release} or muster-remote >= %{version}-%{release})

%description postgresql
This resource agent runs PostgreSQL 15 or later with streaming replication in a
Muster cluster. It promotes only a standby that has every acknowledged commit,
and returns a former primary as a standby by itself.

%package witness
Summary:        Third voter for two-node Muster clusters
Requires:       systemd
Requires(post): systemd
Requires(post): /usr/bin/systemd-sysusers

%description witness
The nodes of a Muster cluster can fence themselves with a watchdog, if a
majority of voters grants their leases. The witness is the third voter that a
cluster of two nodes needs. Install it on any machine outside the cluster.

%package lab
Summary:        Muster test clusters on a single machine
BuildArch:      noarch
Requires:       (iproute or iproute2)
Requires:       muster >= %{version}-%{release}
Requires:       python3 >= 3.9

%description lab
The lab creates a cluster of several nodes on one machine, with Corosync, a
private network and a simulated power switch. It can inject node, network and
fencing failures.

%package web
Summary:        Web interface, metrics and health checks for Muster
Requires:       muster = %{version}-%{release}
Requires(post): /usr/bin/systemd-sysusers

%description web
This small unprivileged server shows a Muster cluster in a browser, where
authorized users can preview and apply changes. It also exports metrics for
Prometheus, and health checks for load balancers.

%package -n libmuster0
Summary:        Client library for the Muster cluster manager

%description -n libmuster0
With this library, programs can query the status of a Muster cluster, subscribe
to events and request changes through the local daemon.

%package -n libmuster-devel
Summary:        Development files for the Muster client library
Group:          Development/Libraries/C and C++
Requires:       libmuster0%{?_isa} = %{version}-%{release}

%description -n libmuster-devel
This package contains the header of the Muster client library, its pkg-config
file, and examples in C, Python and shell.

%prep
%setup -q

%build
autoreconf -fi
%configure --enable-web %{?suse_version:--with-pam-stack=common}
%make_build

%install
%make_install
make install-names DESTDIR=%{buildroot}
# RPM copies the documents itself, to a directory that depends on the distribution.
rm -rf %{buildroot}%{_datadir}/doc
# The package dlm owns this name, and RPM cannot divert a file.
rm %{buildroot}%{_sbindir}/dlm_stonith
find %{buildroot} -lname '/*' | while read -r link; do
    ln -sfr "%{buildroot}$(readlink "$link")" "$link"
    case $link in
    %{buildroot}%{_sbindir}/*)
        ln -s ../man7/muster-pacemaker.7 "%{buildroot}%{_mandir}/man8/${link##*/}.8" ;;
    esac
done
install -m 644 debian/muster-web.default %{buildroot}%{_sysconfdir}/default/muster-web
mkdir %{buildroot}%{_sysconfdir}/muster/witness
%if 0%{?suse_version}
sed -i '/^[gu] hacl/s/189/90/' %{buildroot}%{system_lib}/sysusers.d/muster.conf
%endif
chmod a-x lib/client/examples/*
# Without debuginfo packages, rpmbuild leaves the symbol tables.
%if "%{?_enable_debug_packages}%{?suse_version}" == ""
find %{buildroot} -type f -perm -100 -exec file {} + | sed -n 's/: *ELF .*//p' | xargs strip
%endif

%check
# cts/check runs the tests; many need root and a cluster.
%{buildroot}%{_sbindir}/muster --version
%{buildroot}%{_sbindir}/muster-guard --version

# Starting musterd stops Pacemaker, so an installation neither enables nor starts anything.
%post
systemd-sysusers muster.conf
%{if_booted} systemctl daemon-reload || :

%preun
# The node's resources stop or move before their manager is removed.
if [ "$1" -eq 0 ]; then
    %{if_booted} systemctl stop musterd.service muster-guard.service muster-remoted.service \
        muster-guard-shutdown.service muster-guard-pre.target muster-join.socket || :
    systemctl --no-reload --quiet disable musterd.service muster-remoted.service muster-join.socket || :
fi

%postun
if [ "$1" -eq 0 ]; then
    rm -rf %{_sysconfdir}/muster/units
    rmdir %{_sysconfdir}/muster 2>/dev/null || :
fi
%{if_booted} systemctl daemon-reload || :

%posttrans
# A restart of the daemon moves no resource. A reload of the guard keeps the watchdog fed.
%{if_booted} systemctl try-restart musterd.service muster-remoted.service || :
%{if_booted} systemctl try-reload-or-restart muster-guard.service || :

%post remote
systemd-sysusers muster.conf
%{if_booted} systemctl daemon-reload || :

%preun remote
if [ "$1" -eq 0 ]; then
    %{if_booted} systemctl stop muster-remoted.service || :
    systemctl --no-reload --quiet disable muster-remoted.service || :
fi

%postun remote
%{if_booted} systemctl daemon-reload || :

%posttrans remote
%{if_booted} systemctl try-restart muster-remoted.service || :

%postun pacemaker-compat
%{if_booted} systemctl daemon-reload || :

%posttrans pacemaker-compat
# When a loaded unit becomes an alias, a reload can overwrite the state of the running musterd with
# that unit's "dead" (systemd issue 14141). A temporary unit receives that state instead.
if [ -d /run/systemd/system ] && [ ! -L %{units}/pacemaker.service ]; then
    printf '[Service]\nExecStart=/bin/false\n' >/run/systemd/system/muster-alias.service
    ln -sf muster-alias.service /run/systemd/system/pacemaker.service
    systemctl daemon-reload || :
    rm -f /run/systemd/system/pacemaker.service /run/systemd/system/muster-alias.service
fi
# Not earlier: the removal of Pacemaker in the same transaction stops and disables this unit.
ln -sf musterd.service %{units}/pacemaker.service
%{if_booted} systemctl daemon-reload || :

%post witness
systemd-sysusers muster-witness.conf
systemd-tmpfiles --create %{system_lib}/tmpfiles.d/muster-witness.conf || :
%{if_booted} systemctl daemon-reload || :
# It grants nothing until it has a cluster's key.
if [ "$1" -eq 1 ]; then
    systemctl --quiet enable muster-witness.service || :
    %{if_booted} systemctl start muster-witness.service || :
else
    %{if_booted} systemctl try-restart muster-witness.service || :
fi

%preun witness
if [ "$1" -eq 0 ]; then
    %{if_booted} systemctl stop muster-witness.service || :
    systemctl --no-reload --quiet disable muster-witness.service || :
fi

%postun witness
%{if_booted} systemctl daemon-reload || :

%post web
systemd-sysusers muster-web.conf
%{if_booted} systemctl daemon-reload || :

%preun web
if [ "$1" -eq 0 ]; then
    %{if_booted} systemctl stop muster-web.service muster-web-login.socket || :
    systemctl --no-reload --quiet disable muster-web.service muster-web-login.socket || :
fi

%postun web
%{if_booted} systemctl daemon-reload || :

%posttrans web
%{if_booted} systemctl try-restart muster-web.service || :

%post -n libmuster0 -p /sbin/ldconfig

%postun -n libmuster0 -p /sbin/ldconfig

%files
%license COPYING
%doc NEWS README.md SECURITY.md doc/*.md doc/images doc/operations doc/recipes
%dir %{_datadir}/muster
%dir %{_sysconfdir}/muster
%dir %{agents}/muster
%dir %{helpers}
%config(noreplace) %{_sysconfdir}/logrotate.d/muster
%config(noreplace) %{_sysconfdir}/needrestart/conf.d/muster.conf
%config(noreplace) %{_sysconfdir}/pam.d/muster-job
%{units}-generators/muster-generator
%{units}/libpod-.scope.d
%{units}/muster-guard-pre.target
%{units}/muster-guard-restart.service
%{units}/muster-guard-shutdown.service
%{units}/muster-guard.service
%{units}/muster-guard.target
%{units}/muster-join.service
%{units}/muster-join.socket
%{units}/muster-remoted.service
%{units}/musterd.service
%{units}/musterjobs.slice
%{_bindir}/muster
%{firewall}/muster-remote.xml
%{firewall}/muster.xml
%{agents}/muster/diskfree
%{agents}/muster/ip
%{agents}/muster/ping
%{agents}/muster/schedule
%{agents}/muster/volume
%{system_lib}/systemd/catalog/muster.catalog
%{system_lib}/sysusers.d/muster.conf
%{helpers}/muster-check
%{helpers}/muster-inventory
%{helpers}/setup-data
%{helpers}/muster-job
%{helpers}/muster-rsh
%{helpers}/muster-task
%{helpers}/muster-logs-excerpt
%{helpers}/muster-logs
%{helpers}/muster-passwd
%{helpers}/muster-setup
%{helpers}/muster-map
%{helpers}/muster-copy
%{helpers}/muster-transfer
%{helpers}/pcmk
%{_sbindir}/mu_simulate
%{_sbindir}/muster
%{_sbindir}/muster-guard
%{_sbindir}/muster-remoted
%{_sbindir}/musterd
%{_datadir}/muster/alerts
%{_datadir}/bash-completion/completions/muster
%{_mandir}/man5/*
%{_mandir}/man7/muster.7*
%{_mandir}/man7/muster-[!dp]*.7*
%{_mandir}/man7/muster-p[!o]*.7*
%{_mandir}/man8/mu_simulate.8*
%{_mandir}/man8/muster.8*
%{_mandir}/man8/muster-[!lw]*.8*
%{_mandir}/man8/musterd.8*

%files remote
%license COPYING
%dir %{_sysconfdir}/muster
%dir %{agents}/muster
%dir %{helpers}
%config(noreplace) %{_sysconfdir}/logrotate.d/muster
%config(noreplace) %{_sysconfdir}/needrestart/conf.d/muster.conf
%config(noreplace) %{_sysconfdir}/pam.d/muster-job
%{units}/libpod-.scope.d
%{units}/muster-remoted.service
%{units}/musterjobs.slice
%{_bindir}/muster
%{firewall}/muster-remote.xml
%{agents}/muster/diskfree
%{agents}/muster/ip
%{agents}/muster/ping
%{agents}/muster/schedule
%{agents}/muster/volume
%{system_lib}/sysusers.d/muster.conf
%{helpers}/muster-check
%{helpers}/muster-inventory
%{helpers}/setup-data
%{helpers}/muster-job
%{helpers}/muster-rsh
%{helpers}/muster-task
%{helpers}/muster-logs-excerpt
%{helpers}/muster-logs
%{helpers}/muster-passwd
%{helpers}/muster-setup
%{helpers}/pcmk
%{_sbindir}/muster
%{_sbindir}/muster-remoted
%{_datadir}/bash-completion/completions/muster
%{_mandir}/man5/*
%{_mandir}/man7/muster-remote.7*
%{_mandir}/man8/muster-cluster.8*
%{_mandir}/man8/muster-remoted.8*
%{_mandir}/man8/muster.8*

%files drbd
%license COPYING
%{firewall}/muster-drbd.xml
%{agents}/muster/drbd
%{helpers}/setup-drbd
%{_mandir}/man7/muster-drbd.7*

%files postgresql
%license COPYING
%{agents}/muster/postgresql
%{helpers}/setup-postgresql
%{_mandir}/man7/muster-postgresql.7*

%files witness
%license COPYING
%dir %{_sysconfdir}/muster
%ghost %dir %verify(not group mode) %{_sysconfdir}/muster/witness
%config(noreplace) %{_sysconfdir}/needrestart/conf.d/muster-witness.conf
%{units}/muster-witness.service
%{firewall}/muster-witness.xml
%{system_lib}/sysusers.d/muster-witness.conf
%{system_lib}/tmpfiles.d/muster-witness.conf
%{_sbindir}/muster-witness
%{_mandir}/man8/muster-witness.8*

%files lab
%license COPYING
%{_bindir}/muster-lab
%{_sbindir}/fence_lab
%{_mandir}/man8/fence_lab.8*
%{_mandir}/man8/muster-lab.8*
%{_datadir}/muster/muster_lab

%files web
%license COPYING
%config(noreplace) %{_sysconfdir}/default/muster-web
%config(noreplace) %{_sysconfdir}/pam.d/muster-web
%{units}/muster-web-login.socket
%{units}/muster-web-login@.service
%{units}/muster-web.service
%{firewall}/muster-web.xml
%{system_lib}/sysusers.d/muster-web.conf
%{helpers}/muster-web-login
%{_sbindir}/muster-web
%{_mandir}/man8/muster-web.8*
%{_datadir}/muster/muster-alerts.yml
%{_datadir}/muster/muster-grafana.json

%files -n libmuster0
%license COPYING
%{_libdir}/libmuster.so.0*

%files -n libmuster-devel
%license COPYING
%doc lib/client/examples/*.c lib/client/examples/*.py lib/client/examples/*.sh
%{_includedir}/muster
%{_libdir}/libmuster.so
%{_libdir}/pkgconfig/muster.pc

%files pacemaker-compat
%license COPYING
%ghost %{units}/pacemaker.service
%{agents}/pacemaker
# These agents are in the packages that this one replaces. Owning their names keeps the files:
# without its agent, a running resource fails and cannot be stopped.
%ghost %attr(755,root,root) %{agents}/pacemaker/ClusterMon
%ghost %attr(755,root,root) %{agents}/pacemaker/Dummy
%ghost %attr(755,root,root) %{agents}/pacemaker/HealthCPU
%ghost %attr(755,root,root) %{agents}/pacemaker/HealthIOWait
%ghost %attr(755,root,root) %{agents}/pacemaker/HealthSMART
%ghost %attr(755,root,root) %{agents}/pacemaker/Stateful
%ghost %attr(755,root,root) %{agents}/pacemaker/SysInfo
%ghost %attr(755,root,root) %{agents}/pacemaker/attribute
%ghost %attr(755,root,root) %{agents}/pacemaker/ifspeed
%ghost %attr(755,root,root) %{agents}/pacemaker/o2cb
%ghost %attr(755,root,root) %{agents}/pacemaker/ping
%ghost %attr(755,root,root) %{_datadir}/pacemaker/alerts/alert_file.sh.sample
%ghost %attr(755,root,root) %{_datadir}/pacemaker/alerts/alert_smtp.sh.sample
%ghost %attr(755,root,root) %{_datadir}/pacemaker/alerts/alert_snmp.sh.sample
%{system_lib}/pacemaker
%{_prefix}/libexec/pacemaker
%{_sbindir}/attrd_updater
%{_sbindir}/cib*
%{_sbindir}/crm*
%{_sbindir}/iso8601
%{_sbindir}/pacemakerd
%{_sbindir}/stonith_admin
%{_mandir}/man8/attrd_updater.8*
%{_mandir}/man8/cib*.8*
%{_mandir}/man8/crm*.8*
%{_mandir}/man8/iso8601.8*
%{_mandir}/man8/pacemakerd.8*
%{_mandir}/man8/stonith_admin.8*

%changelog
