/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/services/host_facts.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <string.h>
#include <sys/statvfs.h>
#include <sys/timex.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "base/array.h"
#include "base/text.h"
#include "base/vec.h"
#include "cib/hook.h"
#include "daemon/exec/agent_unit.h"
#include "model/unit_conflict.h"
#include "sys/agent.h"
#include "sys/agent_lease.h"
#include "sys/pcmk_command.h"

enum { ARENA_SIZE_MAX = 1 << 17, PATH_SIZE = 512, SERVICES_SIZE_MAX = 64 << 20 };

/* Names that no agent can have were refused with the configuration. */
static bool
agent_is_missing(struct mu_arena *arena, const struct mu_host_facts_context *context,
                 const struct mu_config_resource *primitive, struct mu_errbuf *err)
{
    const struct mu_agent_name name = {primitive->agent_class, primitive->provider,
                                       primitive->type};
    char *path;
    int rc;

    if (primitive->agent_class == MU_AGENT_SYSTEMD) {
        mu_errbuf_set(err, "systemd unit \"%s.service\" not found", primitive->type);
        return !strchr(primitive->type, '.') && access("/run/systemd/system", F_OK) == 0 &&
               !mu_agent_unit_exists(primitive->type);
    }
    if (primitive->agent_class == MU_AGENT_FENCE && mu_agent_lease_is_builtin(primitive->type)) {
        return false;
    }
    rc = mu_agent_locate(arena, &context->exec->host, &name, &path, err);
    return rc < 0 && rc != -ENOTSUP && rc != -EINVAL;
}

/* Agents of the configuration that cannot be run here. */
static json_t *
missing_agents_list(const struct mu_host_facts_context *context)
{
    json_t *agents = json_array();
    struct mu_arena arena;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    for (uint32_t i = 0; i < context->resources_count; i++) {
        const struct mu_config_resource *primitive = &context->resources[i];
        struct mu_errbuf err;

        mu_arena_reset(&arena);
        if (primitive->kind == MU_RESOURCE_PRIMITIVE &&
            agent_is_missing(&arena, context, primitive, &err)) {
            (void)json_array_append_new(
                agents, json_pack("{s:s, s:s}", "resource", primitive->id, "problem", err.text));
        }
    }
    mu_arena_done(&arena);
    return agents;
}

static json_t *
disk_space_list(const struct mu_host_facts_context *context)
{
    const char *const directories[] = {context->state_directory, context->exec->run_folder,
                                       "/var/log"};
    json_t *disks = json_array();

    for (size_t i = 0; i < sizeof(directories) / sizeof(directories[0]); i++) {
        struct statvfs disk;

        if (statvfs(directories[i], &disk) < 0 || disk.f_blocks == 0) {
            continue;
        }
        (void)json_array_append_new(
            disks,
            json_pack("{s:s, s:I, s:I, s:I}", "folder", directories[i], "free_mib",
                      (json_int_t)(disk.f_bavail * disk.f_frsize >> 20), "free_percent",
                      (json_int_t)(disk.f_bavail * 100 / disk.f_blocks), "free_inodes_percent",
                      (json_int_t)(disk.f_files == 0 ? 100 : disk.f_favail * 100 / disk.f_files)));
    }
    return disks;
}

/* The bridge of a container runtime or of libvirt has the same address on every host. */
static bool
is_local_bridge(const char *name)
{
    static const char *const prefixes[] = {"cni-podman", "podman", "docker", "virbr"};

    return MU_ANY(prefix, prefixes, MU_COUNT(prefixes),
                  strncmp(name, *prefix, strlen(*prefix)) == 0);
}

/* Lists the addresses that other hosts could connect to. */
static json_t *
addresses_build(void)
{
    json_t *addresses = json_array();
    struct ifaddrs *all = NULL;

    if (getifaddrs(&all) < 0) {
        return addresses;
    }
    for (const struct ifaddrs *one = all; one; one = one->ifa_next) {
        char text[INET6_ADDRSTRLEN];
        const struct sockaddr_in *four = (const void *)one->ifa_addr;
        const struct sockaddr_in6 *six = (const void *)one->ifa_addr;

        if (!one->ifa_addr || (one->ifa_flags & IFF_LOOPBACK) || is_local_bridge(one->ifa_name)) {
            continue;
        }
        if ((four->sin_family == AF_INET &&
             inet_ntop(AF_INET, &four->sin_addr, text, sizeof(text))) ||
            (four->sin_family == AF_INET6 && !IN6_IS_ADDR_LINKLOCAL(&six->sin6_addr) &&
             inet_ntop(AF_INET6, &six->sin6_addr, text, sizeof(text)))) {
            (void)json_array_append_new(addresses, json_string(text));
        }
    }
    freeifaddrs(all);
    return addresses;
}

/* Looks for a target that has a link to the unit. */
bool
mu_host_facts_starts_at_boot(const char *unit)
{
    static const char directory[] = "/etc/systemd/system";
    DIR *stream = opendir(directory);
    const struct dirent *entry;
    bool is_wanted = false;

    while (stream && !is_wanted && (entry = readdir(stream))) {
        const char *dot = strrchr(entry->d_name, '.');
        char path[PATH_SIZE];

        if (dot && (strcmp(dot, ".wants") == 0 || strcmp(dot, ".requires") == 0) &&
            mu_text_format(path, sizeof(path), "%s/%s/%s", directory, entry->d_name, unit)) {
            is_wanted = faccessat(AT_FDCWD, path, F_OK, AT_SYMLINK_NOFOLLOW) == 0;
        }
    }
    if (stream) {
        (void)closedir(stream);
    }
    return is_wanted;
}

static bool
contains_string(const json_t *array, const char *text)
{
    const json_t *one;
    size_t i;

    json_array_foreach(array, i, one)
    {
        if (strcmp(json_string_value(one), text) == 0) {
            return true;
        }
    }
    return false;
}

/* Adds 'unit' if it starts at boot. */
static void
unit_add_if_enabled(json_t *units, const char *unit)
{
    if (mu_host_facts_starts_at_boot(unit) && !contains_string(units, unit)) {
        (void)json_array_append_new(units, json_string(unit));
    }
}

/* Units that the cluster manages and systemd would start at boot as well. */
static json_t *
boot_enabled_units_list(const struct mu_host_facts_context *context)
{
    json_t *units = json_array();

    for (uint32_t i = 0; i < context->resources_count; i++) {
        const struct mu_config_resource *primitive = &context->resources[i];
        char unit[PATH_SIZE];

        if (primitive->kind != MU_RESOURCE_PRIMITIVE) {
            continue;
        }
        if ((primitive->agent_class == MU_AGENT_SYSTEMD ||
             primitive->agent_class == MU_AGENT_SERVICE) &&
            mu_unit_name_make(primitive->type, unit, sizeof(unit)) == 0) {
            unit_add_if_enabled(units, unit);
        }
        for (const char *const *conflict = mu_unit_conflict_list(primitive->type);
             primitive->agent_class == MU_AGENT_OCF && *conflict; conflict++) {
            unit_add_if_enabled(units, *conflict);
        }
    }
    return units;
}

/* Returns the name of the service that 'primitive' runs, if it is installed. */
static const char *
service_name(struct mu_arena *arena, const struct mu_config_resource *primitive)
{
    static const char suffix[] = ".service";
    char unit[PATH_SIZE];
    char *dot;

    if (primitive->kind != MU_RESOURCE_PRIMITIVE ||
        (primitive->agent_class != MU_AGENT_SYSTEMD &&
         primitive->agent_class != MU_AGENT_SERVICE) ||
        mu_unit_name_make(primitive->type, unit, sizeof(unit)) < 0) {
        return NULL;
    }
    dot = strrchr(unit, '.');
    if (strcmp(dot, suffix) != 0) {
        return NULL;
    }
    *dot = '\0';
    return mu_agent_unit_exists(unit) ? mu_text_make(arena, "%s%s", unit, suffix) : NULL;
}

/* What systemd reports of the services that the cluster manages. */
static json_t *
service_properties_list(const struct mu_host_facts_context *context)
{
    MU_VEC(struct mu_agent_unit_facts) units = {0};
    MU_VEC(const char *) ids = {0};
    json_t *rows = json_array();
    struct mu_arena arena;

    mu_arena_init(&arena, SERVICES_SIZE_MAX);
    for (uint32_t i = 0; i < context->resources_count; i++) {
        const char *name = service_name(&arena, &context->resources[i]);

        if (name) {
            *mu_vec_add(&arena, &units) = (struct mu_agent_unit_facts){.name = name};
            *mu_vec_add(&arena, &ids) = context->resources[i].id;
        }
    }
    mu_agent_unit_query(&arena, units.items, units.count);
    for (size_t i = 0; i < units.count; i++) {
        const struct mu_agent_unit_facts *unit = &units.items[i];
        /* Above 2^53 a number does not survive every JSON reader. */
        json_int_t stop_ms = unit->stop_ms == INT64_MAX ? -1 : unit->stop_ms;

        (void)json_array_append_new(
            rows, json_pack("{s:s, s:o*, s:s*}", "resource", ids.items[i], "stop_ms",
                            unit->has_answered ? json_integer(stop_ms) : NULL, "missing_program",
                            unit->missing_program));
    }
    mu_arena_done(&arena);
    return rows;
}

/* The resources whose hooks cannot reach Muster on this machine. */
static json_t *
broken_hooks_build(const struct mu_host_facts_context *context)
{
    json_t *ids = json_array();

    for (uint32_t i = 0; i < context->resources_count; i++) {
        const struct mu_config_resource *primitive = &context->resources[i];
        const struct mu_hook *hook = mu_hook_find(primitive->provider, primitive->type);

        if (hook && primitive->agent_class == MU_AGENT_OCF &&
            !mu_pcmk_command_is_ours(hook->command)) {
            (void)json_array_append_new(ids, json_string(primitive->id));
        }
    }
    return ids;
}

json_t *
mu_host_facts_make(const struct mu_host_facts_context *context)
{
    struct timex clock = {0};
    struct utsname system;
    json_t *facts =
        json_pack("{s:s, s:I, s:b, s:o, s:o, s:o, s:o, s:o}", "version", PACKAGE_VERSION, "wall_ms",
                  (json_int_t)context->wall_ms, "clock_synchronized",
                  adjtimex(&clock) >= 0 && (clock.status & STA_UNSYNC) == 0, "agents",
                  missing_agents_list(context), "disks", disk_space_list(context), "addresses",
                  addresses_build(), "units", boot_enabled_units_list(context), "services",
                  service_properties_list(context));

    (void)json_object_set_new(facts, "broken_hooks", broken_hooks_build(context));
    (void)json_object_set_new(facts, "exports_logs", json_true());
    if (access("/run/systemd/system", F_OK) == 0) {
        (void)json_object_set_new(
            facts, "starts_at_boot",
            json_boolean(mu_host_facts_starts_at_boot("musterd.service") ||
                         mu_host_facts_starts_at_boot("muster-remoted.service")));
    }
    if (facts && uname(&system) == 0) {
        (void)json_object_set_new(facts, "hostname", json_string(system.nodename));
        (void)json_object_set_new(facts, "kernel", json_string(system.release));
    }
    return facts;
}
