/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/exec/agent_watch.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "daemon/exec/unit_state.h"

struct mu_agent_watch {
    struct mu_agent_watch *next;
    struct mu_agent_watches *watches;
    sd_bus_slot *slot; /* Of the match. */
    char *path;        /* Of the unit; owned, as is the next. */
    char *resource;
    bool is_active; /* As far as we know; news is when it is not. */
};

static void
watch_free(struct mu_agent_watch *watch)
{
    (void)sd_bus_slot_unref(watch->slot);
    free(watch->path);
    free(watch->resource);
    free(watch);
}

/* Returns a watch in the list, or null when memory is short. */
static struct mu_agent_watch *
watch_new(struct mu_agent_watches *watches, const char *path,
          const char *resource)
{
    struct mu_agent_watch *watch = calloc(1, sizeof(*watch));

    if (!watch) {
        return NULL;
    }
    watch->watches = watches;
    watch->path = strdup(path);
    watch->resource = strdup(resource);
    watch->is_active = true;
    if (!watch->path || !watch->resource) {
        watch_free(watch);
        return NULL;
    }
    watch->next = watches->first;
    watches->first = watch;
    return watch;
}

static int
on_properties(sd_bus_message *message, void *user, sd_bus_error *error)
{
    struct mu_agent_watch *watch = user;
    struct mu_unit_state state = {0};
    const char *interface;

    (void)error;
    if (!watch->is_active || sd_bus_message_read(message, "s", &interface) < 0 ||
        strcmp(interface, "org.freedesktop.systemd1.Unit") != 0 ||
        mu_unit_state_read(message, &state, NULL) < 0 ||
        (mu_unit_state_is_active(&state) && strcmp(state.sub_state, "exited") != 0)) {
        return 0;
    }
    watch->is_active = false;
    watch->watches->changed(watch->watches->user, watch->resource);
    return 0;
}

void
mu_agent_watch_set(struct mu_agent_watches *watches, sd_bus *bus,
                   const char *path, const char *resource)
{
    struct mu_agent_watch *watch = watches->first;

    if (!watches->changed) {
        return;
    }
    while (watch && strcmp(watch->resource, resource) != 0) {
        watch = watch->next;
    }
    if (watch && strcmp(watch->path, path) == 0) {
        watch->is_active = true;
        return;
    }
    mu_agent_watch_remove(watches, resource);
    watch = watch_new(watches, path, resource);
    if (watch && sd_bus_match_signal_async(
                     bus, &watch->slot, "org.freedesktop.systemd1", path,
                     "org.freedesktop.DBus.Properties", "PropertiesChanged",
                     on_properties, NULL, watch) < 0) {
        /* Then its failures are seen at the next monitor, as without us. */
        mu_agent_watch_remove(watches, resource);
    }
}

bool
mu_agent_watch_has_unit(const struct mu_agent_watches *watches, const char *unit)
{
    const struct mu_agent_watch *watch = watches->first;
    char *path = NULL;

    if (sd_bus_path_encode("/org/freedesktop/systemd1/unit", unit, &path) < 0) {
        return false;
    }
    while (watch && strcmp(watch->path, path) != 0) {
        watch = watch->next;
    }
    free(path);
    return watch != NULL;
}

void
mu_agent_watch_remove(struct mu_agent_watches *watches, const char *resource)
{
    struct mu_agent_watch **at = &watches->first;

    while (*at && strcmp((*at)->resource, resource) != 0) {
        at = &(*at)->next;
    }
    if (*at) {
        struct mu_agent_watch *watch = *at;

        *at = watch->next;
        watch_free(watch);
    }
}

void
mu_agent_watch_report_all(struct mu_agent_watches *watches)
{
    while (watches->first) {
        struct mu_agent_watch *watch = watches->first;

        watches->first = watch->next;
        watches->changed(watches->user, watch->resource);
        watch_free(watch);
    }
}

void
mu_agent_watch_clear(struct mu_agent_watches *watches)
{
    while (watches->first) {
        struct mu_agent_watch *watch = watches->first;

        watches->first = watch->next;
        watch_free(watch);
    }
}
