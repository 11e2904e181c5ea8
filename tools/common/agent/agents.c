/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/agent/agents.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/text.h"
#include "base/vec.h"
#include "model/config.h"
#include "model/fence_plugin.h"
#include "model/lease_agent.h"
#include "sys/agent.h"
#include "tools/common/agent/agent_cache.h"
#include "tools/common/agent/remote_agent.h"
#include "tools/common/cli/capture.h"

#define FENCE_DIR  "/usr/sbin"
#define FENCE_HEAD "fence_"
#define LSB_DIR    "/etc/init.d"

static const char *const unit_dirs[] = {
    "/etc/systemd/system",    "/run/systemd/system",
    "/run/systemd/generator", "/usr/local/lib/systemd/system",
    "/lib/systemd/system",    "/usr/lib/systemd/system",
};

enum { METADATA_MS_MAX = 20000, METADATA_SIZE_MAX = 4 << 20 };
enum { SYSTEMCTL_MS_MAX = 3000 };
enum { UNIT_DIRS_COUNT = sizeof(unit_dirs) / sizeof(unit_dirs[0]) };

struct names {
    MU_VEC(const char *) items;
};

typedef bool take_function(const char *folder, const char *name);

const char *
mu_agents_ocf_root(void)
{
    const char *root = getenv("OCF_ROOT");

    return root && *root == '/' ? root : "/usr/lib/ocf";
}

static const char *
ocf_folder(struct mu_arena *arena, const char *provider)
{
    return mu_text_make(arena, "%s/resource.d/%s", mu_agents_ocf_root(),
                        provider);
}

/* Names of files that cannot lead out of a folder or start an option. */
static bool
is_plain(const char *name)
{
    return *name && *name != '.' && *name != '-' && !strchr(name, '/');
}

static void
scan(struct mu_arena *arena, const char *folder, take_function *take,
     struct names *names)
{
    DIR *dir = opendir(folder);
    const struct dirent *entry;

    if (!dir) {
        return; /* Not there: nothing of that class is installed. */
    }
    while ((entry = readdir(dir))) {
        if (is_plain(entry->d_name) && take(folder, entry->d_name)) {
            *mu_vec_add(arena, &names->items) =
                mu_arena_strdup(arena, entry->d_name);
        }
    }
    (void)closedir(dir);
}

static bool
take_folder(const char *folder, const char *name)
{
    char path[1024];
    struct stat found;

    return mu_text_format(path, sizeof(path), "%s/%s", folder, name) &&
           stat(path, &found) == 0 && S_ISDIR(found.st_mode);
}

static int
compare(const void *a, const void *b)
{
    const char *const *x = a;
    const char *const *y = b;

    return strcmp(*x, *y);
}

static struct mu_agents_list
finish(struct names *names)
{
    struct mu_agents_list list = {names->items.items, 0};

    if (names->items.count > 0) {
        qsort(names->items.items, names->items.count, sizeof(const char *),
              compare);
    }
    for (size_t i = 0; i < names->items.count; i++) {
        if (list.count == 0 ||
            strcmp(list.names[list.count - 1], list.names[i]) != 0) {
            list.names[list.count++] = list.names[i];
        }
    }
    return list;
}

struct mu_agents_list
mu_agents_providers(struct mu_arena *arena)
{
    struct names names = {0};

    scan(arena, ocf_folder(arena, ""), take_folder, &names);
    *mu_vec_add(arena, &names.items) = "pacemaker"; /* "remote" is built in. */
    return finish(&names);
}

static bool
take_program(const char *folder, const char *name)
{
    char path[1024];
    struct stat found;

    return mu_text_format(path, sizeof(path), "%s/%s", folder, name) &&
           stat(path, &found) == 0 && S_ISREG(found.st_mode) &&
           access(path, X_OK) == 0;
}

static bool
take_fence(const char *folder, const char *name)
{
    return strncmp(name, FENCE_HEAD, strlen(FENCE_HEAD)) == 0 &&
           take_program(folder, name);
}

static bool
take_unit(const char *folder, const char *name)
{
    const char *end = strstr(name, ".service");

    (void)folder;
    /* Templates (name@.service) need an instance's name. */
    return end && end[8] == '\0' && end > name && end[-1] != '@';
}

static void
plugins_add(struct mu_arena *arena, struct names *names)
{
    const struct mu_capture capture = {.timeout_ms = METADATA_MS_MAX,
                                       .size_max = METADATA_SIZE_MAX};
    char *rest = NULL;
    size_t size;
    char *text;

    if (access(MU_AGENT_STONITH, X_OK) != 0 ||
        mu_capture_run(arena, &capture, (const char *[]){MU_AGENT_STONITH, "-L", NULL}, &text,
                       &size) < 0) {
        return;
    }
    for (char *type = strtok_r(text, "\n", &rest); type; type = strtok_r(NULL, "\n", &rest)) {
        if (mu_fence_plugin_is_type(type)) {
            *mu_vec_add(arena, &names->items) = type;
        }
    }
}

struct mu_agents_list
mu_agents_types(struct mu_arena *arena, const char *class_name,
                const char *provider)
{
    struct names names = {0};

    if (strcmp(class_name, "ocf") == 0) {
        struct mu_agents_list all = mu_agents_providers(arena);

        for (size_t i = 0; i < all.count; i++) {
            if (!provider || strcmp(provider, all.names[i]) == 0) {
                scan(arena, ocf_folder(arena, all.names[i]), take_program,
                     &names);
            }
        }
        if (!provider || strcmp(provider, "pacemaker") == 0) {
            *mu_vec_add(arena, &names.items) = "remote";
        }
    } else if (strcmp(class_name, "stonith") == 0) {
        scan(arena, FENCE_DIR, take_fence, &names);
        plugins_add(arena, &names);
        *mu_vec_add(arena, &names.items) = "fence_sbd"; /* Built in. */
        *mu_vec_add(arena, &names.items) = "fence_watchdog";
    } else if (strcmp(class_name, "systemd") == 0) {
        for (size_t i = 0; i < UNIT_DIRS_COUNT; i++) {
            scan(arena, unit_dirs[i], take_unit, &names);
        }
        for (size_t i = 0; i < names.items.count; i++) {
            char *name = mu_arena_strdup(arena, names.items.items[i]);
            char *end = strstr(name, ".service");

            if (end) {
                *end = '\0';
            }
            names.items.items[i] = name;
        }
    } else if (strcmp(class_name, "lsb") == 0 ||
               strcmp(class_name, "service") == 0) {
        scan(arena, LSB_DIR, take_program, &names);
    }
    return finish(&names);
}

static bool
is_unit_here(const char *type)
{
    const char *at = strchr(type, '@');
    char path[1024];

    for (size_t i = 0; i < UNIT_DIRS_COUNT; i++) {
        if ((mu_text_format(path, sizeof(path), "%s/%s.service", unit_dirs[i],
                            type) &&
             access(path, F_OK) == 0) ||
            /* Another kind of unit, by its full name. */
            (mu_text_format(path, sizeof(path), "%s/%s", unit_dirs[i], type) &&
             strchr(type, '.') && access(path, F_OK) == 0) ||
            (at &&
             mu_text_format(path, sizeof(path), "%s/%.*s@.service",
                            unit_dirs[i], (int)(at - type), type) &&
             access(path, F_OK) == 0)) {
            return true;
        }
    }
    return false;
}

bool
mu_agents_is_service_here(const char *class_name, const char *type)
{
    return is_plain(type) &&
           ((strcmp(class_name, "lsb") != 0 && is_unit_here(type)) ||
            (strcmp(class_name, "systemd") != 0 &&
             take_program(LSB_DIR, type)));
}

/* Parses a time span as systemctl prints it: "1min 30s". 0: it is none. */
static int64_t
timespan_parse_ms(char *text)
{
    int64_t sum_ms = 0;
    char *rest = NULL;

    for (char *token = strtok_r(text, " \n", &rest); token;
         token = strtok_r(NULL, " \n", &rest)) {
        int64_t part_ms;

        /* Days and longer units are as good as no limit. */
        if (strcmp(token, "infinity") == 0 || strpbrk(token, "dwoy")) {
            return INT64_MAX;
        }
        if (mu_text_parse_duration(token, &part_ms) < 0) {
            return 0;
        }
        sum_ms += part_ms;
    }
    return sum_ms;
}

int64_t
mu_agents_unit_stop_ms(struct mu_arena *arena, const char *type)
{
    const struct mu_capture capture = {.timeout_ms = SYSTEMCTL_MS_MAX,
                                       .size_max = METADATA_SIZE_MAX,
                                       .with_errors = true};
    const char *const command[] = {
        "systemctl", "show", "--value", "--property=TimeoutStopUSec",
        "--",        type,   NULL};
    size_t size = 0;
    char *text = NULL;

    if (!is_plain(type) || !is_unit_here(type) ||
        access("/run/systemd/system", F_OK) != 0 ||
        mu_capture_run(arena, &capture, command, &text, &size) < 0) {
        return 0;
    }
    return timespan_parse_ms(text);
}

struct mu_agents_list
mu_agents_providers_of(struct mu_arena *arena, const char *type)
{
    struct mu_agents_list all = mu_agents_providers(arena);
    struct names names = {0};

    for (size_t i = 0; i < all.count && is_plain(type); i++) {
        if (mu_config_is_connection(all.names[i], type) ||
            take_program(ocf_folder(arena, all.names[i]), type)) {
            *mu_vec_add(arena, &names.items) = all.names[i];
        }
    }
    return finish(&names);
}

bool
mu_agents_parse(struct mu_arena *arena, const char *text,
                struct mu_agents_name *ret_name)
{
    char *copy = mu_arena_strdup(arena, text);
    char *first = strchr(copy, ':');
    char *second = first ? strchr(first + 1, ':') : NULL;
    struct mu_agents_list providers;

    if (!first) {
        providers = mu_agents_providers_of(arena, copy);
        *ret_name = (struct mu_agents_name){"ocf", "heartbeat", copy};
        for (size_t i = 0; i < providers.count; i++) {
            if (strcmp(providers.names[i], "heartbeat") == 0) {
                return *copy != '\0';
            }
        }
        if (providers.count > 0) {
            /* As in a configuration, "ping" is Pacemaker's agent if that is installed. */
            bool has_pacemaker =
                MU_ANY(name, providers.names, providers.count, strcmp(*name, "pacemaker") == 0);

            ret_name->provider = has_pacemaker ? "pacemaker" : providers.names[0];
        } else if (strncmp(copy, FENCE_HEAD, strlen(FENCE_HEAD)) == 0 ||
                   mu_fence_plugin_is_type(copy)) {
            *ret_name = (struct mu_agents_name){"stonith", NULL, copy};
        }
        return *copy != '\0';
    }
    *first = '\0';
    if (!second) {
        *ret_name = (struct mu_agents_name){copy, NULL, first + 1};
        if (strcmp(copy, "ocf") == 0) {
            ret_name->provider = "heartbeat";
        }
        return first[1] != '\0';
    }
    *second = '\0';
    *ret_name = (struct mu_agents_name){copy, first + 1, second + 1};
    return second[1] != '\0' && !strchr(second + 1, ':');
}

/* Some defaults are made of the name of an instance: that is the agent's then. */
static int
run(struct mu_arena *arena, const char *const *words, const char *type,
    char **ret_text, size_t *ret_size)
{
    char *const variables[] = {
        mu_arena_strdup(arena, "PATH=/usr/sbin:/usr/bin:/sbin:/bin"),
        mu_arena_strdup(arena, "LC_ALL=C.UTF-8"),
        mu_text_make(arena, "OCF_ROOT=%s", mu_agents_ocf_root()),
        mu_text_make(arena, "OCF_RESOURCE_INSTANCE=%s", type), NULL};

    return mu_capture_run(arena,
                          &(struct mu_capture){.timeout_ms = METADATA_MS_MAX,
                                               .size_max = METADATA_SIZE_MAX,
                                               .variables = variables},
                          words, ret_text, ret_size);
}

static int
plugin_metadata_read(struct mu_arena *arena, const char *type, char **ret_xml, size_t *ret_size,
                     struct mu_errbuf *err)
{
    struct mu_agent_cache_entry cached;
    char *path;
    int error = mu_agent_locate_plugin(arena, type, &path, err);

    if (error) {
        return error;
    }
    cached = mu_agent_cache_locate(arena, path);
    if (mu_agent_cache_get(arena, &cached, ret_xml, ret_size) == 0) {
        return 0;
    }
    error = run(arena, (const char *[]){MU_AGENT_STONITH, "-t", type, "-m", NULL}, type, ret_xml,
                ret_size);
    if (error) {
        mu_errbuf_set(err,
                      "cannot get metadata from fence plugin \"%s\": %s; run \"stonith -t %s -m\"",
                      type, strerror(-error), type);
    } else {
        mu_agent_cache_put(arena, &cached, *ret_xml, *ret_size);
    }
    return error;
}

int
mu_agents_metadata(struct mu_arena *arena, const struct mu_agents_name *name,
                   char **ret_xml, size_t *ret_size, struct mu_errbuf *err)
{
    struct mu_agent_cache_entry cached;
    const char *path;
    int error;

    *ret_xml = strcmp(name->class_name, "stonith") == 0
                   ? mu_lease_agent_metadata(arena, name->type)
               : mu_config_is_connection(name->provider, name->type)
                   ? mu_arena_strdup(arena, mu_remote_agent_metadata)
                   : NULL;
    if (*ret_xml) {
        *ret_size = strlen(*ret_xml);
        return 0;
    }
    if (strcmp(name->class_name, "stonith") == 0 && mu_fence_plugin_is_type(name->type)) {
        return plugin_metadata_read(arena, name->type, ret_xml, ret_size, err);
    }
    if (!is_plain(name->type) ||
        (name->provider && !is_plain(name->provider))) {
        mu_errbuf_set(err,
                      "invalid agent name \"%s\"; run \"muster ra list ocf\"",
                      name->type);
        return -EINVAL;
    }
    if (strcmp(name->class_name, "ocf") == 0 && name->provider) {
        path = mu_text_make(arena, "%s/%s", ocf_folder(arena, name->provider),
                            name->type);
    } else if (strcmp(name->class_name, "stonith") == 0) {
        path = mu_text_make(arena, FENCE_DIR "/%s", name->type);
    } else {
        mu_errbuf_set(err,
                      "agents of class \"%s\" have no metadata or parameters; "
                      "configure the service in its own configuration files",
                      name->class_name);
        return -ENOTSUP;
    }
    if (access(path, X_OK)) {
        mu_errbuf_set(err,
                      "cannot run agent \"%s\": %s; check that its "
                      "package is installed",
                      path, strerror(errno));
        return -ENOENT;
    }
    cached = mu_agent_cache_locate(arena, path);
    if (mu_agent_cache_get(arena, &cached, ret_xml, ret_size) == 0) {
        return 0;
    }
    error = strcmp(name->class_name, "ocf") == 0
                ? run(arena, (const char *[]){path, "meta-data", NULL},
                      name->type, ret_xml, ret_size)
                : run(arena, (const char *[]){path, "-o", "metadata", NULL},
                      name->type, ret_xml, ret_size);
    if (error) {
        mu_errbuf_set(err,
                      "cannot get metadata from agent \"%s\": %s; run the "
                      "agent manually to see the error",
                      path, strerror(-error));
    } else {
        mu_agent_cache_put(arena, &cached, *ret_xml, *ret_size);
    }
    return error;
}

size_t
mu_agents_find_providers(void *context, const char *type, const char **names,
                         size_t names_max)
{
    struct mu_agents_list list = mu_agents_providers_of(context, type);
    size_t count = list.count < names_max ? list.count : names_max;

    for (size_t i = 0; i < count; i++) {
        names[i] = list.names[i];
    }
    return count;
}
