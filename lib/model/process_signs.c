/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/process_signs.h"

#include <string.h>

#include "base/text.h"
#include "model/ip_params.h"
#include "model/names.h"

/* OCF agents that configure the kernel, or only keep a state, besides those for addresses. */
static const char PROCESSLESS[] =
    "IPsrcaddr Route SendArp portblock iface-vlan iface-bridge "
    "Filesystem LVM LVM-activate Raid1 mdraid crypt ZFS drbd exportfs symlink volume "
    "Dummy Stateful Delay MailTo attribute ping ethmonitor diskfree";

/* OCF agents whose service does not keep its environment. */
static const struct {
    const char *types;
    const char *programs;
    const char *parameter; /* Its value is on the command line, or the working directory. */
} SERVICES[] = {
    {"nginx", "nginx", "configfile"},
    {"pgsql pgsqlms", "postgres postmaster", "pgdata"},
    {"mysql mariadb galera", "mysqld_safe mariadbd-safe mysqld mariadbd", "datadir"},
    {"redis", "redis-server", NULL},
    {"podman", "conmon", "name"},
    /* The kernel keeps 15 characters of a name. */
    {"VirtualDomain",
     "qemu-system-x86 qemu-system-aar qemu-system-ppc qemu-system-s39 qemu-kvm kvm", "config"},
};

struct mu_process_signs
mu_process_signs_find(const char *type)
{
    for (size_t i = 0; i < sizeof(SERVICES) / sizeof(SERVICES[0]); i++) {
        if (mu_names_is_among(type, SERVICES[i].types)) {
            return (struct mu_process_signs){.programs = SERVICES[i].programs,
                                             .parameter = SERVICES[i].parameter};
        }
    }
    return (struct mu_process_signs){.is_processless = mu_ip_params_is_address_type(type) ||
                                                       mu_names_is_among(type, PROCESSLESS)};
}

const char *
mu_process_signs_make_argument(const char *type, const char *id, const char *value,
                               struct mu_arena *arena)
{
    size_t length = value ? strlen(value) : 0;

    if (strcmp(type, "podman") == 0 && !value) {
        return mu_arena_strdup(arena, id);
    }
    if (strcmp(type, "VirtualDomain") == 0) {
        /* libvirt names the file after the domain. The file itself may be on shared storage,
         * which the daemon must not keep busy. */
        const char *name = value && strrchr(value, '/') ? strrchr(value, '/') + 1 : id;
        const char *suffix = strstr(name, ".xml");

        return mu_text_make(arena, "guest=%.*s",
                            (int)(suffix ? (size_t)(suffix - name) : strlen(name)), name);
    }
    while (length > 1 && value[length - 1] == '/') {
        length--;
    }
    return length > 0 ? mu_arena_strndup(arena, value, length) : NULL;
}
