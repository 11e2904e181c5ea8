/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the settings of a packaged web application. No configuration file of the web server names
 * them: the served directory has symbolic links into /etc. */

#include <dirent.h>
#include <libgen.h>
#include <limits.h>
#include <unistd.h>

#include "base/array.h"
#include "daemon/drill/inventory.h"

/* These bound the work for one directory, because it is repeated every minute. */
enum { ENTRIES_COUNT_MAX = 1000, HOPS_COUNT_MAX = 8 };

static void
entries_visit(struct mu_inventory *inventory, const char *path,
              void (*visit)(struct mu_inventory *inventory, const char *path))
{
    DIR *directory = mu_inventory_skip_automount(inventory, "file", path) ? NULL : opendir(path);
    const struct dirent *entry;

    if (!directory) {
        return;
    }
    for (int i = 0; i < ENTRIES_COUNT_MAX && (entry = readdir(directory)); i++) {
        if (!mu_inventory_matches(entry->d_name, ".?(.)")) {
            visit(inventory, mu_text_make(inventory->arena, "%s/%s", path, entry->d_name));
        }
    }
    (void)closedir(directory);
}

/* Returns the target of a link, even if that does not exist, or else null. */
static const char *
link_read(struct mu_inventory *inventory, const char *path)
{
    struct mu_arena *arena = inventory->arena;
    char text[PATH_MAX / 4];
    const ssize_t length = readlink(path, text, sizeof(text));
    const char *target = text;
    const char *parent;
    const char *real;

    if (length <= 0 || (size_t)length == sizeof(text)) {
        return NULL;
    }
    text[length] = '\0';
    if (*text != '/') {
        target = mu_text_make(arena, "%s/%s", dirname(mu_arena_strdup(arena, path)), text);
    }
    if (mu_inventory_skip_automount(inventory, "file", target)) {
        return NULL;
    }
    parent = dirname(mu_arena_strdup(arena, target));
    real = mu_inventory_resolve_path(inventory, parent);
    return mu_text_make(arena, "%s/%s", real ? real : parent,
                        basename(mu_arena_strdup(arena, target)));
}

static void
settings_add(struct mu_inventory *inventory, const char *path)
{
    if (mu_inventory_matches(path, "*.@(php|py|rb|json|conf|cfg|ini|y?(a)ml|toml)")) {
        (void)mu_inventory_add_file(inventory, path, MU_DRILL_NEED_NAMED, true);
    }
}

static void
link_follow(struct mu_inventory *inventory, const char *path)
{
    inventory->origin = path;
    for (int i = 0; i < HOPS_COUNT_MAX && (path = link_read(inventory, path)); i++) {
        if (mu_inventory_matches(path, "*/etc/!(alternatives/*)")) {
            (void)mu_inventory_add_file(inventory, path, MU_DRILL_NEED_NAMED, true);
            entries_visit(inventory, path, settings_add);
            return;
        }
    }
}

void
mu_inventory_add_linked_settings(struct mu_inventory *inventory)
{
    static const char *const places[] = {"", "/conf", "/config"};

    inventory->is_advisory = true;
    for (size_t i = 0; i < inventory->served.count; i++) {
        for (size_t k = 0; k < MU_COUNT(places); k++) {
            entries_visit(
                inventory,
                mu_text_make(inventory->arena, "%s%s", inventory->served.items[i], places[k]),
                link_follow);
        }
    }
    /* The settings are program code, in which a path proves no need. */
    inventory->pending.count = 0;
    inventory->origin = NULL;
    inventory->is_advisory = false;
}
