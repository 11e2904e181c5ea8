/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Examines a systemd unit and what it refers to, as "systemctl show" reports them. */

#include <fnmatch.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/array.h"
#include "base/limits.h"
#include "daemon/drill/inventory.h"
#include "model/names.h"
#include "model/unit_name.h"

json_t *
mu_inventory_read_unit(struct mu_inventory *inventory, const char *name)
{
    const char *const argv[] = {"systemctl", "show", "--", name, NULL};
    json_t *properties;
    char *text;

    if (mu_inventory_run_program(inventory, (struct mu_spawn){.argv = argv}, &text) != 0) {
        return NULL;
    }
    properties = json_object();
    for (char *value; (value = strsep(&text, "\n"));) {
        const char *key = strsep(&value, "=");
        const char *earlier = mu_field_text(properties, key);

        if (value && earlier) {
            value = mu_text_make(inventory->arena, "%s\n%s", earlier, value);
        }
        mu_field_set(properties, key, json_string_nocheck(value));
    }
    return properties;
}

/* Adds a unit. Returns its properties as a new reference, or null unless it is loaded. */
static json_t *
unit_load(struct mu_inventory *inventory, const char *name)
{
    json_t *subject = mu_inventory_add_subject(inventory, "unit", name, MU_DRILL_NEED_REQUIRED);
    json_auto_t *properties = mu_inventory_read_unit(inventory, name);
    const char *state = mu_drill_get_text(properties, "LoadState");

    if (!properties) {
        mu_drill_set_text(subject, "fault", "systemd does not respond");
        return NULL;
    }
    mu_field_set(subject, "exists", json_true());
    if (mu_text_equal(state, "loaded")) {
        return json_incref(properties);
    }
    if (mu_text_equal(state, "not-found")) {
        mu_drill_set_text(subject, "fault", "not found");
    } else {
        mu_drill_set_text(subject, "fault",
                          mu_text_equal(state, "masked") ? "is masked" : "cannot be loaded");
    }
    return NULL;
}

/* 'value' is "{ path=PROGRAM ; argv[]=PROGRAM ARGUMENTS ; ignore_errors=no ; ... }". */
static void
command_add(struct mu_inventory *inventory, char *value, bool is_main)
{
    char *arguments = strstr(value, " ; argv[]=");
    char *end = arguments ? strstr(arguments, " ; ignore_errors=no") : NULL;
    const char *program;

    if (!end || strncmp(value, "{ path=", strlen("{ path=")) != 0) {
        return;
    }
    *arguments = '\0';
    *end = '\0';
    program = value + strlen("{ path=");
    mu_inventory_add_program(inventory, program, MU_DRILL_NEED_REQUIRED);
    if (!is_main) {
        /* Its arguments are often what it creates. */
        mu_inventory_record_run_dirs(inventory, arguments + 1);
        return;
    }
    arguments += strlen(" ; argv[]=");
    mu_inventory_add_paths(inventory, arguments + strcspn(arguments, " "), MU_DRILL_NEED_DIRECT);
    /* A daemon that is given no configuration file reads the one that is named after it. */
    program = strrchr(program, '/') ? strrchr(program, '/') + 1 : program;
    if (!strstr(arguments, ".conf")) {
        mu_inventory_add_paths(inventory,
                               mu_text_make(inventory->arena, "/etc/%s/%s.conf /etc/%s.conf",
                                            program, program, program),
                               MU_DRILL_NEED_POSSIBLE);
    }
}

/* Returns whether systemd creates 'path' for the unit. */
static bool
is_created_by_systemd(const json_t *properties, const char *path)
{
    return strncmp(path, "/run/", strlen("/run/")) == 0 ||
           (mu_field_text(properties, "StateDirectory") &&
            strncmp(path, "/var/lib/", strlen("/var/lib/")) == 0);
}

/* systemd creates these directories if they are missing. */
static void
directories_add(struct mu_inventory *inventory, const json_t *properties)
{
    static const char *const kinds[][2] = {{"StateDirectory", "/var/lib"},
                                           {"CacheDirectory", "/var/cache"},
                                           {"LogsDirectory", "/var/log"}};

    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        char *names = mu_arena_strdup(inventory->arena, mu_drill_get_text(properties, kinds[i][0]));

        for (const char *name; (name = strsep(&names, " ")) && *name;) {
            const char *path = mu_text_make(inventory->arena, "%s/%s", kinds[i][1], name);

            if (!mu_inventory_skip_automount(inventory, "file", path) && access(path, F_OK) < 0) {
                mu_field_set(mu_inventory_add_subject(inventory, "file", path, MU_DRILL_NEED_NAMED),
                             "exists", json_true());
            }
        }
    }
}

/* A unit whose condition is false does not start. "systemctl show" does not print conditions. */
static void
conditions_add(struct mu_inventory *inventory, const char *unit_file)
{
    char *text = mu_inventory_read_file(inventory, unit_file, NULL);

    for (char *line; (line = strsep(&text, "\n"));) {
        if (fnmatch(
                "@(Condition|Assert)@(PathExists|PathIsDirectory|File*)=/!(run/*|var/run/*|dev/*)",
                line, FNM_EXTMATCH) == 0) {
            const char *path = line + strcspn(line, "/");

            (void)mu_inventory_add_file(inventory, path, MU_DRILL_NEED_NAMED,
                                        strncmp(path, "/etc/", strlen("/etc/")) == 0);
        }
    }
}

/* Returns why the loaded unit might not behave as the cluster expects, or null. */
static const char *
unit_warning_find(const struct mu_inventory *inventory, const json_t *properties)
{
    if (mu_drill_field_equals(properties, "ActiveState", "active") &&
        !mu_field_is_true(inventory->task, "active")) {
        return "is already running outside the cluster; stop and disable it";
    }
    return mu_drill_field_equals(properties, "NeedDaemonReload", "yes")
               ? "has changed on disk; run \"systemctl daemon-reload\""
               : NULL;
}

static void
property_add(struct mu_inventory *inventory, const json_t *properties, const char *name,
             char *value)
{
    if (mu_names_is_among(name, "ExecStart ExecStartPre ExecStartPost ExecCondition ExecStop")) {
        command_add(inventory, value, mu_text_equal(name, "ExecStart"));
    } else if (mu_names_is_among(name, "FragmentPath DropInPaths")) {
        for (const char *path; (path = strsep(&value, " "));) {
            if (!is_created_by_systemd(properties, path)) {
                (void)mu_inventory_add_file(inventory, path, MU_DRILL_NEED_POSSIBLE, true);
                conditions_add(inventory, path);
            }
        }
    } else if (mu_text_equal(name, "EnvironmentFiles") &&
               !is_created_by_systemd(properties, value)) {
        enum mu_drill_need need =
            strstr(value, "(ignore_errors=no)") ? MU_DRILL_NEED_REQUIRED : MU_DRILL_NEED_POSSIBLE;
        char *end = strrchr(value, ' ');

        if (end && !strchr(value, '*')) {
            *end = '\0';
            (void)mu_inventory_add_file(inventory, value, need, true);
        }
    } else if (mu_text_equal(name, "Environment")) {
        inventory->origin = name; /* A value might be a secret that starts with a slash. */
        mu_inventory_add_paths(inventory, value, MU_DRILL_NEED_NAMED);
        inventory->origin = NULL;
    } else if (mu_text_equal(name, "WorkingDirectory") && *value == '/' &&
               !is_created_by_systemd(properties, value)) {
        (void)mu_inventory_add_file(inventory, value, MU_DRILL_NEED_REQUIRED, false);
    } else if (mu_names_is_among(name, "User Group") && !inventory->has_dynamic_user) {
        mu_inventory_add_account(inventory, *name == 'U' ? "user" : "group", value,
                                 MU_DRILL_NEED_REQUIRED);
    } else if (mu_text_equal(name, "SupplementaryGroups")) {
        for (const char *group; (group = strsep(&value, " "));) {
            mu_inventory_add_account(inventory, "group", group, MU_DRILL_NEED_REQUIRED);
        }
    } else if (mu_text_equal(name, "RuntimeDirectory")) {
        for (const char *one; (one = strsep(&value, " "));) {
            mu_inventory_record_run_dirs(inventory, mu_text_make(inventory->arena, "/run/%s", one));
        }
    } else if (mu_text_equal(name, "PIDFile")) {
        mu_inventory_record_run_dirs(inventory, value);
    } else if (mu_text_equal(name, "TriggeredBy")) {
        inventory->has_socket_unit = strstr(value, ".socket") != NULL;
    } else if (mu_text_equal(name, "What") && strncmp(value, "/dev/", strlen("/dev/")) == 0) {
        mu_inventory_add_device(inventory, value, MU_DRILL_NEED_REQUIRED);
    } else if (mu_names_is_among(name, "Requires BindsTo")) {
        for (const char *unit; (unit = strsep(&value, " "));) {
            if (*unit != '"' && (strstr(unit, ".service") || strstr(unit, ".socket"))) {
                json_decref(unit_load(inventory, unit));
            }
        }
    } else if (mu_text_equal(name, "MainPID") && !mu_text_equal(value, "0")) {
        *mu_vec_add(inventory->arena, &inventory->pids) = (pid_t)strtol(value, NULL, 10);
    }
}

/* Neither the command nor the program's name leads to the configuration of these units. */
static void
default_configuration_add(struct mu_inventory *inventory, const char *unit)
{
    static const char *const known[][2] = {{"apache2.service", "/etc/apache2/apache2.conf"},
                                           {"@(mariadb|mysql).service", "/etc/mysql/my.cnf"},
                                           {"named.service", "/etc/bind/named.conf"},
                                           {"postfix@-.service", "/etc/postfix/main.cf"},
                                           {"smbd.service", "/etc/samba/smb.conf"}};

    for (size_t i = 0; i < MU_COUNT(known); i++) {
        if (mu_inventory_matches(unit, known[i][0])) {
            inventory->is_advisory = true;
            mu_inventory_add_path(inventory, known[i][1], MU_DRILL_NEED_POSSIBLE);
            mu_inventory_add_referenced(inventory);
            inventory->is_advisory = false;
        }
    }
}

void
mu_inventory_add_unit(struct mu_inventory *inventory)
{
    const char *type = mu_drill_get_text(inventory->task, "type");
    char name[2 * MU_NAME_SIZE_MAX];
    const char *unit = mu_unit_name_make(type, name, sizeof(name)) == 0 ? name : type;
    json_auto_t *properties = unit_load(inventory, unit);
    const char *property;
    json_t *values;

    if (!properties) {
        return;
    }
    mu_drill_set_text(
        json_object_get(inventory->subjects, mu_text_make(inventory->arena, "unit %s", unit)),
        "risk", unit_warning_find(inventory, properties));
    if (*mu_drill_get_text(properties, "RootDirectory") == '/' ||
        *mu_drill_get_text(properties, "RootImage") == '/') {
        mu_inventory_add_skipped(inventory, "program", "", "the unit has its own root directory");
        return;
    }
    inventory->has_dynamic_user = mu_drill_field_equals(properties, "DynamicUser", "yes");
    inventory->unit = json_incref(properties);
    directories_add(inventory, properties);
    mu_inventory_record_unit_data(inventory, unit, properties);
    json_object_foreach(properties, property, values)
    {
        char *rest = mu_arena_strdup(inventory->arena, json_string_value(values));

        for (char *value; (value = strsep(&rest, "\n")) && *value;) {
            property_add(inventory, properties, property, value);
        }
    }
    mu_inventory_add_referenced(inventory);
    default_configuration_add(inventory, unit);
}
