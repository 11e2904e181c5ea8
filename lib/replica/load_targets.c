/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/load_targets.h"

#include <stdlib.h>
#include <string.h>

#include "base/digest.h"
#include "base/text.h"
#include "model/names.h"
#include "model/unit_name.h"
#include "replica/evidence.h"
#include "replica/remotes.h"

/* OCF agents that configure the kernel, or only keep a state. */
static const char PROCESSLESS[] =
    "IPaddr IPaddr2 IPsrcaddr IPv6addr Route SendArp portblock iface-vlan iface-bridge "
    "Filesystem LVM LVM-activate Raid1 mdraid crypt ZFS drbd exportfs symlink "
    "Dummy Stateful Delay MailTo attribute ping ethmonitor ip diskfree";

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

/* Ignores rules about nodes, which rarely choose such a parameter. */
static const char *
parameter_get(const struct mu_config_resource *resource, const char *name)
{
    return name ? mu_config_lookup(&resource->params, name, &(struct mu_rule_input){0}, NULL)
                : NULL;
}

static const char *
target_lookup_name_make(const struct mu_config_resource *resource, const char *value,
                        struct mu_arena *arena)
{
    size_t length = value ? strlen(value) : 0;

    if (strcmp(resource->type, "podman") == 0 && !value) {
        return mu_arena_strdup(arena, resource->id);
    }
    if (strcmp(resource->type, "VirtualDomain") == 0) {
        /* libvirt names the file after the domain. The file itself may be on shared storage,
         * which the daemon must not keep busy. */
        const char *name = value && strrchr(value, '/') ? strrchr(value, '/') + 1 : resource->id;
        const char *suffix = strstr(name, ".xml");

        return mu_text_make(arena, "guest=%.*s",
                            (int)(suffix ? (size_t)(suffix - name) : strlen(name)), name);
    }
    while (length > 1 && value[length - 1] == '/') {
        length--;
    }
    return length > 0 ? mu_arena_strndup(arena, value, length) : NULL;
}

struct mu_load_target
mu_load_target_make(const struct mu_config *config, const char *id, struct mu_arena *arena)
{
    struct mu_load_target target = {.id = mu_arena_strdup(arena, id)};
    const char *plain = mu_arena_strndup(arena, id, strcspn(id, ":"));
    uint32_t index = config ? mu_config_find_resource(config, plain) : MU_CONFIG_NONE;
    const struct mu_config_resource *resource =
        index != MU_CONFIG_NONE ? &config->resources[index] : NULL;
    char unit[MU_NAME_SIZE_MAX + 16];

    if (!resource || resource->kind != MU_RESOURCE_PRIMITIVE) {
        return target;
    }
    if (resource->agent_class == MU_AGENT_FENCE) {
        target.is_processless = true;
    } else if (resource->agent_class == MU_AGENT_OCF) {
        target.is_processless = mu_names_is_among(resource->type, PROCESSLESS);
        for (size_t i = 0; i < sizeof(SERVICES) / sizeof(SERVICES[0]); i++) {
            if (mu_names_is_among(resource->type, SERVICES[i].types)) {
                target.programs = SERVICES[i].programs;
                target.argument = target_lookup_name_make(
                    resource, parameter_get(resource, SERVICES[i].parameter), arena);
            }
        }
    } else if (mu_unit_name_make(resource->type, unit, sizeof(unit)) == 0) {
        target.unit = mu_arena_strdup(arena, unit);
        target.is_processless = strstr(unit, ".mount") != NULL;
    }
    return target;
}

/* A connection is part of musterd, and a member can hold hundreds. */
static bool
is_active(const struct mu_state *state, const struct mu_state_history *row)
{
    return row->slot == MU_SLOT_LAST && mu_evidence_get_activity(state, row) == MU_HOLD_YES &&
           (state->remotes_count == 0 || !mu_remotes_find_by_connection(state, row->op.resource));
}

struct mu_load_targets
mu_load_targets_list(const struct mu_state *state, uint32_t node_id, struct mu_arena *arena)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node_id);
    struct mu_load_target *items = mu_arena_new(arena, struct mu_load_target, history->count + 1);
    uint32_t count = 0;

    for (uint32_t i = 0; i < history->count; i++) {
        if (is_active(state, &history->rows[i])) {
            items[count++] =
                mu_load_target_make(state->config, history->rows[i].op.resource, arena);
        }
    }
    qsort(items, count, sizeof(*items), mu_load_target_compare);
    return (struct mu_load_targets){.items = items, .count = count};
}

uint64_t
mu_load_targets_checksum(const struct mu_state *state, uint32_t node_id)
{
    const struct mu_state_node_history *history = mu_state_node_history(state, node_id);
    uint64_t sum = state->config_index;

    for (uint32_t i = 0; i < history->count; i++) {
        const char *id = history->rows[i].op.resource;

        sum += is_active(state, &history->rows[i]) ? mu_digest_of(id, strlen(id)).low : 0;
    }
    return sum;
}
