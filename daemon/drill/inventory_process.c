/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads from /proc what the processes of an active resource use, and which ports are bound. */

#include <arpa/inet.h>
#include <fnmatch.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "daemon/drill/inventory.h"
#include "model/ip_params.h"
#include "model/names.h"
#include "sys/nss.h"

/* Columns of /proc/net/tcp; see proc_net(5). */
enum { LOCAL_COLUMN = 1, STATE_COLUMN = 3, INODE_COLUMN = 9, COLUMNS_COUNT };
enum { EPHEMERAL_PORT_MIN = 32768, CHILDREN_COUNT_MAX = 64 };

/* Adds the socket of a line to 'sockets' if it listens. */
static void
socket_parse(struct mu_arena *arena, const char *table, char *line, json_t *sockets)
{
    bool is_tcp = table[0] == 't';
    bool is_ipv6 = table[3] == '6';
    const char *columns[COLUMNS_COUNT];
    char address[INET6_ADDRSTRLEN];
    uint32_t words[4] = {0};
    size_t length = is_ipv6 ? 32 : 8;
    unsigned long port;
    char *rest = NULL;

    for (size_t i = 0; i < COLUMNS_COUNT; i++) {
        columns[i] = strtok_r(i == 0 ? line : NULL, " ", &rest);
        if (!columns[i]) {
            return;
        }
    }
    if (!mu_text_equal(columns[STATE_COLUMN], is_tcp ? "0A" : "07") ||
        strlen(columns[LOCAL_COLUMN]) <= length) {
        return;
    }
    for (size_t i = 0; i < length / 8; i++) {
        words[i] =
            (uint32_t)strtoul(mu_arena_strndup(arena, columns[LOCAL_COLUMN] + i * 8, 8), NULL, 16);
    }
    port = strtoul(columns[LOCAL_COLUMN] + length + 1, NULL, 16);
    if ((is_tcp || port < EPHEMERAL_PORT_MIN) &&
        inet_ntop(is_ipv6 ? AF_INET6 : AF_INET, words, address, sizeof(address))) {
        mu_drill_set_text(sockets, mu_text_make(arena, "socket:[%s]", columns[INODE_COLUMN]),
                          mu_text_make(arena, "%.3s/%s%s%s:%lu", table, is_ipv6 ? "[" : "", address,
                                       is_ipv6 ? "]" : "", port));
    }
}

/* Returns the names of the listening sockets, by the target of their links in /proc/PID/fd. */
static json_t *
sockets_list(struct mu_arena *arena)
{
    static const char *const tables[] = {"tcp", "tcp6", "udp", "udp6"};
    json_t *sockets = json_object();
    char line[512];

    for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
        FILE *file = fopen(mu_text_make(arena, "/proc/net/%s", tables[i]), "re");

        if (file) {
            while (fgets(line, sizeof(line), file)) {
                socket_parse(arena, tables[i], line, sockets);
            }
            (void)fclose(file);
        }
    }
    return sockets;
}

/* Adds the paths of Unix sockets. In /proc/net/unix, a path follows the inode. */
static void
unix_socket_paths_list(struct mu_inventory *inventory, json_t *sockets)
{
    char *text = mu_inventory_read_kernel_file(inventory, "/proc/net/unix");

    for (char *line; (line = strsep(&text, "\n"));) {
        char *path = strstr(line, " /");
        const char *inode = path ? memrchr(line, ' ', (size_t)(path - line)) : NULL;

        if (inode) {
            *path = '\0';
            mu_drill_set_text(sockets, mu_text_make(inventory->arena, "socket:[%s]", inode + 1),
                              path + 1);
        }
    }
}

/* An IPv6 wildcard also binds IPv4 by default. */
static bool
listen_address_includes(const char *wide, const char *narrow)
{
    return strncmp(wide, narrow, 4) == 0 &&
           mu_text_equal_or_null(strrchr(wide, ':'), strrchr(narrow, ':')) &&
           (mu_text_equal(wide, narrow) || strstr(wide, "/[::]:") ||
            (strstr(wide, "/0.0.0.0:") && !strchr(narrow, '[')));
}

void
mu_inventory_add_port(struct mu_inventory *inventory, const char *name)
{
    json_t *subject = mu_inventory_add_subject(inventory, "port", name, MU_DRILL_NEED_REQUIRED);
    json_t *sockets = sockets_list(inventory->arena);
    const char *port = strrchr(name, ':');
    /* A service that also binds the IPv4 wildcard has set IPV6_V6ONLY. */
    bool is_ipv6_only =
        port && strchr(name, '[') &&
        json_object_get(json_object_get(inventory->task, "wanted"),
                        mu_text_make(inventory->arena, "port %.4s0.0.0.0%s", name, port));
    const char *key;
    json_t *bound;

    json_object_foreach(sockets, key, bound)
    {
        if (is_ipv6_only && !strchr(json_string_value(bound), '[')) {
            continue;
        }
        if (listen_address_includes(json_string_value(bound), name) ||
            listen_address_includes(name, json_string_value(bound))) {
            mu_field_set(subject, "exists", json_true());
        }
    }
    if (inventory->has_socket_unit && mu_field_is_true(subject, "exists")) {
        mu_drill_set_text(subject, "skipped", "is in use, possibly by the service's socket unit");
    }
    json_decref(sockets);
}

static const char *
link_read(const char *path, char target[PATH_MAX])
{
    ssize_t length = readlink(path, target, PATH_MAX - 1);

    target[length > 0 ? length : 0] = '\0';
    return target;
}

static char *
proc_read(struct mu_inventory *inventory, pid_t pid, const char *name)
{
    return mu_inventory_read_kernel_file(
        inventory, mu_text_make(inventory->arena, "/proc/%d/%s", (int)pid, name));
}

static void
process_add(struct mu_inventory *inventory, pid_t pid, const json_t *sockets)
{
    const char *status = proc_read(inventory, pid, "status");
    const char *uid = status ? strstr(status, "\nUid:") : NULL;
    struct mu_nss_user user;
    char *target = mu_arena_new(inventory->arena, char, PATH_MAX);
    glob_t found = {0};

    if (uid && !inventory->has_dynamic_user &&
        mu_nss_find_uid((uid_t)strtoul(uid + strlen("\nUid:"), NULL, 10), &user)) {
        mu_inventory_add_account(inventory, "user", mu_arena_strdup(inventory->arena, user.name),
                                 MU_DRILL_NEED_NAMED);
    }
    (void)glob(mu_text_make(inventory->arena, "/proc/%d/fd/*", (int)pid), GLOB_NOSORT, NULL,
               &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        const char *name = mu_drill_get_text(sockets, link_read(found.gl_pathv[i], target));

        if (mu_field_is_true(inventory->task, "protected")) {
            mu_inventory_record_open_file(inventory, found.gl_pathv[i], target);
        }
        if (fnmatch("??p/[1-9]*", name, 0) == 0 && !strstr(name, "/127.")) {
            mu_inventory_add_nonlocal_bind(inventory, false);
        }
        if (*name == '/') {
            mu_inventory_add_socket_directory(inventory, name);
        } else if (*name) {
            mu_field_set(mu_inventory_add_subject(inventory, "port", name, MU_DRILL_NEED_REQUIRED),
                         "exists", json_true());
        }
    }
    globfree(&found);
}

/* A library without a version in its name is a plugin, which ldd does not list. */
static void
executable_and_plugins_add(struct mu_inventory *inventory, pid_t pid)
{
    char *maps = proc_read(inventory, pid, "maps");
    char *target = mu_arena_new(inventory->arena, char, PATH_MAX);

    if (access(link_read(mu_text_make(inventory->arena, "/proc/%d/exe", (int)pid), target), F_OK) ==
        0) {
        mu_inventory_add_program(inventory, target, MU_DRILL_NEED_POSSIBLE);
    }
    for (const char *line; (line = strsep(&maps, "\n"));) {
        const char *path = strchr(line, '/');

        if (path && fnmatch("*[!0-9].so", path, 0) == 0) {
            mu_inventory_add_path(inventory, path, MU_DRILL_NEED_POSSIBLE);
        }
    }
}

void
mu_inventory_add_processes(struct mu_inventory *inventory)
{
    json_t *sockets = sockets_list(inventory->arena);
    size_t main_count = inventory->pids.count;

    unix_socket_paths_list(inventory, sockets);
    for (size_t i = 0; i < inventory->pids.count && i < main_count + CHILDREN_COUNT_MAX; i++) {
        pid_t pid = inventory->pids.items[i];
        char *children =
            proc_read(inventory, pid, mu_text_make(inventory->arena, "task/%d/children", (int)pid));

        if (i < main_count) {
            executable_and_plugins_add(inventory, pid);
        }
        process_add(inventory, pid, sockets);
        for (long child; children && (child = strtol(children, &children, 10)) > 0;) {
            *mu_vec_add(inventory->arena, &inventory->pids) = (pid_t)child;
        }
    }
    if (main_count == 0 &&
        !mu_ip_params_is_address_type(mu_drill_get_text(inventory->task, "type")) &&
        !mu_names_is_among(mu_drill_get_text(inventory->task, "type"),
                           "Dummy Stateful Filesystem IPsrcaddr Route LVM "
                           "LVM-activate drbd exportfs symlink portblock ping diskfree volume")) {
        mu_inventory_add_skipped(inventory, "port", "",
                                 "no PID file identifies the active process");
    }
    json_decref(sockets);
}
