/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/data/units.h"

#include <errno.h>
#include <unistd.h>

#include "model/names.h"

static bool
is_service(const char *unit)
{
    return mu_text_equal_or_null(strrchr(unit, '.'), ".service");
}

bool
mu_data_note_units(struct mu_data_task *task)
{
    json_t *running = json_object();

    mu_field_set(task->record, "running", running);
    for (const char **unit = task->units; *unit; unit++) {
        const char *const argv[] = {"systemctl", "show", "--value", "-pActiveState",
                                    "--",        *unit,  NULL};
        char *state;

        if (mu_data_capture(task, argv, &state) != 0) {
            return mu_data_fail(task, "cannot examine unit \"%s\": %s", *unit, state);
        }
        mu_field_set(running, *unit, json_boolean(!mu_names_is_among(state, "inactive failed")));
    }
    return true;
}

/* The triggers stop first, or they could start a service again. */
bool
mu_data_stop_units(struct mu_data_task *task)
{
    size_t count = 0;
    bool is_done = true;

    for (; is_done && task->units[count]; count++) {
        is_done = is_service(task->units[count]) ||
                  MU_DATA_RUN(task, "systemctl", "stop", "--", task->units[count]);
    }
    while (is_done && count-- > 0) {
        is_done = !is_service(task->units[count]) ||
                  MU_DATA_RUN(task, "systemctl", "stop", "--", task->units[count]);
    }
    return is_done;
}

static bool
units_start(struct mu_data_task *task, bool is_first_only)
{
    bool is_done = true;

    for (const char **unit = task->units; *unit; unit++) {
        if (mu_field_is_true(json_object_get(task->record, "running"), *unit)) {
            is_done &= MU_DATA_RUN(task, "systemctl", "start", "--", *unit);
            if (is_first_only && is_service(*unit)) {
                break;
            }
        }
    }
    return is_done;
}

bool
mu_data_start_first_service(struct mu_data_task *task)
{
    return units_start(task, true);
}

bool
mu_data_start_units(struct mu_data_task *task)
{
    return units_start(task, false);
}

static const char *
drop_in_locate(struct mu_data_task *task, const char *unit)
{
    return mu_text_make(task->arena, MU_DATA_DROP_IN("%s"), unit);
}

bool
mu_data_has_conditions(struct mu_data_task *task)
{
    const char **unit = task->units;

    while (*unit && access(drop_in_locate(task, *unit), F_OK) == 0) {
        unit++;
    }
    return !*unit;
}

/* Unlike an assertion, a condition does not fail a package upgrade on a standby. */
bool
mu_data_add_conditions(struct mu_data_task *task)
{
    const char *text = mu_text_make(
        task->arena, "# The data is on the volume %s; see muster-protect(8).\n[Unit]\n", task->id);
    bool is_done = true;

    for (const char **directory = task->directories; *directory; directory++) {
        text = mu_text_make(task->arena, "%sConditionPathIsMountPoint=%s\n", text, *directory);
    }
    for (const char **unit = task->units; is_done && *unit; unit++) {
        is_done = mu_data_write_text(task, drop_in_locate(task, *unit), text);
    }
    return is_done && MU_DATA_RUN(task, "systemctl", "daemon-reload");
}

bool
mu_data_remove_conditions(struct mu_data_task *task)
{
    for (const char **unit = task->units; *unit; unit++) {
        const char *path = drop_in_locate(task, *unit);

        if (unlink(path) < 0 && errno != ENOENT) {
            return mu_data_check(task, -1, "delete", path);
        }
        (void)rmdir(mu_data_get_parent(task, path));
    }
    return MU_DATA_RUN(task, "systemctl", "daemon-reload");
}
