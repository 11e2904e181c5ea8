/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Examines the settings of the operating system that a resource relies on: locales, host names,
 * kernel parameters and runtime directories. */

#include <fnmatch.h>
#include <locale.h>
#include <netdb.h>

#include "daemon/drill/inventory.h"
#include "model/names.h"

#define NONLOCAL_BIND "net.ipv4.ip_nonlocal_bind"

void
mu_inventory_add_locale(struct mu_inventory *inventory, const char *name, enum mu_drill_need need)
{
    json_t *subject = mu_inventory_add_subject(inventory, "locale", name, need);
    locale_t locale = subject ? newlocale(LC_ALL_MASK, name, NULL) : NULL;

    if (locale) {
        mu_field_set(subject, "exists", json_true());
        freelocale(locale);
    }
}

/* Returns the names in /etc/hosts, separated by spaces. Those of the loopback network belong to
 * this node. */
static const char *
hosts_read(struct mu_inventory *inventory)
{
    char *text = mu_inventory_read_file(inventory, "/etc/hosts", NULL);
    struct mu_text_buffer names;

    mu_text_buffer_init(&names, inventory->arena);
    for (char *line; (line = strsep(&text, "\n"));) {
        const char *address;
        char *rest = NULL;

        line[strcspn(line, "#")] = '\0';
        address = strtok_r(line, " \t\r", &rest);
        if (!address || fnmatch("@(127.*|::1)", address, FNM_EXTMATCH) == 0) {
            continue;
        }
        for (const char *name; (name = strtok_r(NULL, " \t\r", &rest));) {
            mu_text_buffer_add(&names, "%s ", name);
        }
    }
    return names.data ? names.data : "";
}

void
mu_inventory_add_if_in_hosts(struct mu_inventory *inventory, const char *word)
{
    const char *scheme_end = strstr(word, "://");
    const char *name = scheme_end ? scheme_end + strlen("://") : word;

    if (!mu_field_is_true(inventory->task, "active") ||
        json_object_get(inventory->task, "wanted")) {
        return;
    }
    inventory->hosts = inventory->hosts ? inventory->hosts : hosts_read(inventory);
    name = mu_arena_strndup(inventory->arena, name, strcspn(name, ":/"));
    if (mu_names_is_among(name, inventory->hosts) &&
        !mu_drill_field_equals(inventory->task, "node", name)) {
        mu_field_set(mu_inventory_add_subject(inventory, "host", name, MU_DRILL_NEED_POSSIBLE),
                     "exists", json_true());
    }
}

void
mu_inventory_add_host(struct mu_inventory *inventory, const char *name)
{
    json_t *subject = mu_inventory_add_subject(inventory, "host", name, MU_DRILL_NEED_POSSIBLE);
    struct addrinfo *addresses;

    if (subject && getaddrinfo(name, NULL, &(struct addrinfo){0}, &addresses) == 0) {
        mu_field_set(subject, "exists", json_true());
        freeaddrinfo(addresses);
    }
}

void
mu_inventory_add_nonlocal_bind(struct mu_inventory *inventory, bool is_wanted)
{
    const char *value =
        mu_inventory_read_kernel_file(inventory, "/proc/sys/net/ipv4/ip_nonlocal_bind");
    const bool is_set = value && *value != '0';
    json_t *subject =
        is_set || is_wanted
            ? mu_inventory_add_subject(inventory, "sysctl", NONLOCAL_BIND, MU_DRILL_NEED_POSSIBLE)
            : NULL;

    mu_field_set(subject, "exists", json_true());
    mu_drill_set_text(subject, "risk", is_set ? NULL : "is 0, but 1 on the active node");
}

/* 'text' starts with "/run/". Returns the path up to its next component. */
static const char *
runtime_directory(struct mu_arena *arena, const char *text)
{
    const size_t start = strlen("/run/");

    return mu_arena_strndup(arena, text, start + strcspn(text + start, "/ \t\n\"';)}"));
}

void
mu_inventory_record_run_dirs(struct mu_inventory *inventory, const char *text)
{
    for (; text && (text = strstr(text, "/run/")); text++) {
        const char *directory = runtime_directory(inventory->arena, text);

        if (!mu_field_is_true(inventory->runtime, directory)) {
            mu_field_set(inventory->runtime, directory, json_boolean(!inventory->origin));
        }
    }
}

void
mu_inventory_add_socket_directory(struct mu_inventory *inventory, const char *path)
{
    const char *directory;

    path += strncmp(path, "/var/", strlen("/var/")) == 0 ? strlen("/var") : 0;
    if (inventory->has_socket_unit || fnmatch("/run/*/*", path, 0) != 0) {
        return;
    }
    directory = runtime_directory(inventory->arena, path);
    if (json_is_false(json_object_get(inventory->runtime, directory))) {
        mu_field_set(mu_inventory_add_subject(inventory, "file", directory, MU_DRILL_NEED_POSSIBLE),
                     "exists", json_true());
    }
}
