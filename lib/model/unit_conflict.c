/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/unit_conflict.h"

#include <stddef.h>
#include <string.h>

enum { UNITS_COUNT_MAX = 4 };

/* Agents by name, units as Debian and others call them. */
static const struct {
    const char *type;
    const char *units[UNITS_COUNT_MAX]; /* The last one is null. */
} conflicts[] = {
    {"apache", {"apache2.service", "httpd.service"}},
    {"asterisk", {"asterisk.service"}},
    {"conntrackd", {"conntrackd.service"}},
    {"dhcpd", {"isc-dhcp-server.service", "dhcpd.service"}},
    {"dovecot", {"dovecot.service"}},
    {"galera", {"mariadb.service", "mysql.service", "mysqld.service"}},
    {"garbd", {"garb.service", "garbd.service"}},
    {"kamailio", {"kamailio.service"}},
    {"ldirectord", {"ldirectord.service"}},
    {"mariadb", {"mariadb.service", "mysql.service", "mysqld.service"}},
    {"mysql", {"mariadb.service", "mysql.service", "mysqld.service"}},
    {"nagios", {"nagios.service", "nagios4.service"}},
    {"named", {"named.service", "bind9.service"}},
    {"nfsserver", {"nfs-server.service", "nfs-kernel-server.service"}},
    {"nginx", {"nginx.service"}},
    {"pgsql", {"postgresql.service"}},
    {"postfix", {"postfix.service"}},
    {"proftpd", {"proftpd.service"}},
    {"rabbitmq-cluster", {"rabbitmq-server.service"}},
    {"rabbitmq-server-ha", {"rabbitmq-server.service"}},
    {"redis", {"redis-server.service", "redis.service", "valkey.service"}},
    {"rsyncd", {"rsync.service", "rsyncd.service"}},
    {"slapd", {"slapd.service"}},
    {"Squid", {"squid.service"}},
    {"tomcat", {"tomcat.service", "tomcat9.service", "tomcat10.service"}},
    {"varnish", {"varnish.service"}},
    {"vsftpd", {"vsftpd.service"}},
    {"zabbixserver", {"zabbix-server.service"}},
};

const char *const *
mu_unit_conflict_list(const char *type)
{
    static const char *const none[] = {NULL};

    for (size_t i = 0; i < sizeof(conflicts) / sizeof(conflicts[0]); i++) {
        if (strcmp(conflicts[i].type, type) == 0) {
            return conflicts[i].units;
        }
    }
    return none;
}
