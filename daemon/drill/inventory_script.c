/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the daemon, configuration and PID file of an init script in its variable assignments. The
 * script is only read. */

#include <fnmatch.h>

#include "daemon/drill/inventory.h"

#define NAME_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"

enum { VALUE_LENGTH_MAX = 1024 };

/* Returns 'value' with $NAME and ${NAME} replaced, or null if it needs a shell. */
static const char *
value_expand(struct mu_arena *arena, const char *value, const json_t *variables)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    while (*value && !strchr(" \t;", *value)) {
        if (*value == '$') {
            const bool has_braces = value[1] == '{';
            const char *name = value + 1 + has_braces;
            const size_t length = strspn(name, NAME_CHARACTERS);
            const char *known = mu_drill_get_text(variables, mu_arena_strndup(arena, name, length));

            if (!*known || (has_braces && name[length] != '}') || text.length > VALUE_LENGTH_MAX) {
                return NULL;
            }
            mu_text_buffer_add(&text, "%s", known);
            value = name + length + has_braces;
        } else if (strchr("\"'", *value++) == NULL) {
            mu_text_buffer_append(&text, value - 1, 1);
        }
    }
    return text.data;
}

static void
variables_read(struct mu_inventory *inventory, const char *path, json_t *variables)
{
    char *text = mu_inventory_read_file(inventory, path, NULL);

    for (char *line; (line = strsep(&text, "\n"));) {
        const size_t length = strspn(line, NAME_CHARACTERS);

        if (length > 0 && line[length] == '=') {
            line[length] = '\0';
            mu_drill_set_text(variables, line,
                              value_expand(inventory->arena, line + length + 1, variables));
        }
    }
}

void
mu_inventory_add_script_paths(struct mu_inventory *inventory, const char *path)
{
    const char *type = mu_drill_get_text(inventory->task, "type");
    const char *defaults = mu_text_make(inventory->arena, "/etc/default/%s", type);
    const char *sysconfig = mu_text_make(inventory->arena, "/etc/sysconfig/%s", type);
    json_t *variables = json_object();
    const char *name;
    json_t *value;

    variables_read(inventory, path, variables);
    variables_read(inventory, defaults, variables);
    variables_read(inventory, sysconfig, variables);
    mu_inventory_add_path(inventory, defaults, MU_DRILL_NEED_POSSIBLE);
    mu_inventory_add_path(inventory, sysconfig, MU_DRILL_NEED_POSSIBLE);
    json_object_foreach(variables, name, value)
    {
        const char *text = mu_arena_strdup(inventory->arena, json_string_value(value));

        /* Other paths are often what the start creates. */
        if (fnmatch("/@(etc/*|?(var/)run/*|*.pid)", text, FNM_EXTMATCH) == 0) {
            mu_inventory_add_path(inventory, text, MU_DRILL_NEED_POSSIBLE);
        } else if (fnmatch("/*bin/?*", text, 0) == 0 && !strchr(text, ':')) {
            const bool is_daemon =
                mu_text_equal(name, "DAEMON") || mu_text_equal(strrchr(text, '/') + 1, type);

            mu_inventory_add_program(inventory, text,
                                     is_daemon ? MU_DRILL_NEED_NAMED : MU_DRILL_NEED_POSSIBLE);
        }
    }
    json_decref(variables);
}
