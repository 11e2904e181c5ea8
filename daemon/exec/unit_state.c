/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/exec/unit_state.h"

#include <errno.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/text.h"
#include "model/names.h"

static int
text_read(sd_bus_message *message, char *text)
{
    const char *value = "";
    int rc = sd_bus_message_read(message, "v", "s", &value);

    (void)mu_text_format(text, MU_UNIT_STATE_SIZE, "%s", value);
    return rc;
}

static int
time_read(sd_bus_message *message, int64_t *ret_ms)
{
    uint64_t us = 0;
    int rc = sd_bus_message_read(message, "v", "t", &us);

    *ret_ms = us == UINT64_MAX ? 0 : (int64_t)(us / 1000);
    return rc;
}

void
mu_unit_state_free_names(char **names)
{
    for (size_t i = 0; names && names[i]; i++) {
        free(names[i]);
    }
    free((void *)names);
}

static int
names_read(sd_bus_message *message, char ***names)
{
    int rc = sd_bus_message_enter_container(message, 'v', "as");

    mu_unit_state_free_names(*names);
    *names = NULL;
    rc = rc < 0 ? rc : sd_bus_message_read_strv(message, names);
    return rc < 0 ? rc : sd_bus_message_exit_container(message);
}

static int
order_read(sd_bus_message *message, struct mu_unit_state *state)
{
    char **names = NULL;
    int rc = names_read(message, &names);

    for (size_t i = 0; names && names[i]; i++) {
        state->follows_daemon |=
            mu_names_is_among(names[i], "musterd.service muster-remoted.service");
    }
    mu_unit_state_free_names(names);
    return rc;
}

static int
property_read(sd_bus_message *message, const char *name, struct mu_unit_state *state)
{
    const struct {
        const char *name;
        char *text;
        int64_t *ms;
        int *flag;
    } rows[] = {
        {"LoadState", .text = state->load_state},
        {"ActiveState", .text = state->active_state},
        {"SubState", .text = state->sub_state},
        {"UnitFileState", .text = state->file_state},
        {"Type", .text = state->type},
        {"TimeoutStartUSec", .ms = &state->start_ms},
        {"TimeoutStopUSec", .ms = &state->stop_ms},
        {"ActiveEnterTimestamp", .ms = &state->active_wall_ms},
        {"NeedDaemonReload", .flag = &state->is_outdated},
        {"RemainAfterExit", .flag = &state->remains},
    };
    const char *path;

    for (size_t i = 0; i < MU_COUNT(rows); i++) {
        if (!mu_text_equal(rows[i].name, name)) {
            continue;
        }
        if (rows[i].text) {
            return text_read(message, rows[i].text);
        }
        return rows[i].ms ? time_read(message, rows[i].ms)
                          : sd_bus_message_read(message, "v", "b", rows[i].flag);
    }
    if (mu_text_equal(name, "Job")) {
        return sd_bus_message_read(message, "v", "(uo)", &state->queued_job, &path);
    }
    if (mu_text_equal(name, "TimeoutUSec")) { /* Mounts, sockets and swap. */
        int rc = time_read(message, &state->stop_ms);

        state->start_ms = state->stop_ms;
        return rc;
    }
    return mu_text_equal(name, "After") ? order_read(message, state)
                                        : sd_bus_message_skip(message, "v");
}

int
mu_unit_state_read(sd_bus_message *message, struct mu_unit_state *state,
                   struct mu_unit_triggers *triggers)
{
    int rc = sd_bus_message_enter_container(message, 'a', "{sv}");

    state->active_state[0] = '\0';
    while (rc >= 0 && sd_bus_message_enter_container(message, 'e', "sv") > 0) {
        const char *name;

        rc = sd_bus_message_read(message, "s", &name);
        if (rc < 0) {
            break;
        }
        if (triggers && mu_text_equal(name, "Triggers")) {
            rc = names_read(message, &triggers->targets);
        } else if (triggers && mu_text_equal(name, "TriggeredBy")) {
            rc = names_read(message, &triggers->sources);
        } else {
            rc = property_read(message, name, state);
        }
        rc = rc < 0 ? rc : sd_bus_message_exit_container(message);
    }
    return state->active_state[0] == '\0' ? -EBADMSG : rc;
}

bool
mu_unit_state_is_active(const struct mu_unit_state *state)
{
    return mu_names_is_among(state->active_state, "active reloading refreshing");
}
