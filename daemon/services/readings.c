/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/readings.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/field.h"
#include "base/panic.h"
#include "daemon/corosync/sensor.h"
#include "replica/remotes.h"
#include "sys/clock.h"

enum { RETRY_MS = 2000 };

struct mu_readings_keeper {
    struct mu_readings_config config;
    struct mu_sensor *sensor;
    struct mu_loop_timer retry; /* Armed until an announcement is back. */
    json_t *local;              /* The sensor's newest reading. */
    json_t *fencing;
    json_t *disks;
    json_t *members; /* The incarnations of the active members, by name. */
    int store_error;
    bool must_repeat; /* A new member has missed the last announcement. */
    uint64_t version;
};

static void
version_advance(struct mu_readings_keeper *keeper)
{
    keeper->version++;
    keeper->config.changed(keeper->config.user);
}

/* Takes the reference to 'value'. Returns whether '*field' has changed. */
static bool
json_field_replace(json_t **field, json_t *value)
{
    bool is_changed = !json_equal(*field, value);

    json_decref(*field);
    *field = value;
    return is_changed;
}

/* Returns null unless this node is a full member. */
static const char *
local_node_name(const struct mu_readings_keeper *keeper)
{
    const struct mu_core *core = keeper->config.core;
    const struct mu_state_node *node =
        mu_core_get_phase(core) == MU_CORE_ACTIVE
            ? mu_state_find_node(mu_core_get_state(core), mu_core_get_node_id(core))
            : NULL;

    return node && node->state == MU_NODE_STATE_ACTIVE ? node->name : NULL;
}

static void
disk_health_announce(void *user)
{
    struct mu_readings_keeper *keeper = user;
    const char *name = local_node_name(keeper);
    const char *announced = name ? mu_field_text(keeper->disks, name) : NULL;
    const char *fault = mu_field_text(keeper->local, "disk");
    json_t *facts;
    char *text;

    if (!fault && keeper->store_error) {
        fault = strerror(-keeper->store_error);
    }
    if (!name || (fault && announced ? strcmp(fault, announced) == 0 && !keeper->must_repeat
                                     : fault == announced)) {
        return;
    }
    facts = json_pack("{s:s?}", "state_disk", fault);
    text = json_dumps(facts, JSON_COMPACT);
    if (text) {
        keeper->config.announce(keeper->config.user, text);
    }
    free(text);
    json_decref(facts);
    mu_loop_timer_arm(&keeper->retry, mu_instant_after(mu_clock_now(), RETRY_MS));
}

static void
on_reading(void *user, json_t *reading)
{
    struct mu_readings_keeper *keeper = user;

    if (json_field_replace(&keeper->local, json_incref(reading))) {
        version_advance(keeper);
        disk_health_announce(keeper);
    }
}

/* Returns whether the results of the fence checks have changed. */
static bool
fence_check_results_update(struct mu_readings_keeper *keeper)
{
    return json_field_replace(&keeper->fencing,
                              mu_fence_watch_evaluate_replies(keeper->config.fence_watch));
}

void
mu_readings_update_members(struct mu_readings_keeper *keeper)
{
    const struct mu_state *state = mu_core_get_state(keeper->config.core);
    bool is_active = mu_core_get_phase(keeper->config.core) == MU_CORE_ACTIVE;
    json_t *members = json_object();
    const char *name;
    json_t *fault;
    void *next;

    for (const struct mu_state_node *node = is_active ? mu_remotes_next_voter(state, NULL) : NULL;
         node; node = mu_remotes_next_voter(state, node)) {
        if (node->state == MU_NODE_STATE_ACTIVE) {
            (void)json_object_set_new(members, node->name,
                                      json_integer((json_int_t)node->incarnation));
        }
    }
    if (json_equal(members, keeper->members)) {
        json_decref(members);
        return;
    }
    /* What a node has announced holds while the same daemon stays a member. */
    json_object_foreach_safe(keeper->disks, next, name, fault)
    {
        const json_t *before = json_object_get(keeper->members, name);

        if (before && !json_equal(before, json_object_get(members, name))) {
            (void)json_object_del(keeper->disks, name);
        }
    }
    (void)json_field_replace(&keeper->members, members);
    (void)fence_check_results_update(keeper);
    keeper->must_repeat = true;
    mu_sensor_wake(keeper->sensor);
    version_advance(keeper);
    disk_health_announce(keeper);
}

void
mu_readings_receive_reply(struct mu_readings_keeper *keeper, const char *node, const char *facts)
{
    json_t *found = json_loads(facts, JSON_REJECT_DUPLICATES, NULL);
    json_t *fault = json_object_get(found, "state_disk");
    const char *own = local_node_name(keeper);

    if (json_is_string(fault)) {
        (void)json_object_set(keeper->disks, node, fault);
    } else if (fault) {
        (void)json_object_del(keeper->disks, node);
    }
    if (fault && own && strcmp(node, own) == 0) {
        keeper->must_repeat = false;
    }
    if (fence_check_results_update(keeper) || fault) {
        version_advance(keeper);
    }
    json_decref(found);
}

void
mu_readings_record_write_result(struct mu_readings_keeper *keeper, int error)
{
    /* The sensor reports a full disk, and also when it has space again. */
    error = error == -ENOSPC || error == -EROFS ? 0 : error;
    if (error != keeper->store_error) {
        keeper->store_error = error;
        disk_health_announce(keeper);
    }
}

struct mu_readings
mu_readings_get(const struct mu_readings_keeper *keeper)
{
    const json_t *votes = json_object_get(keeper->local, "votes");

    return (struct mu_readings){.votes = json_is_object(votes) ? votes : NULL,
                                .fencing = keeper->fencing,
                                .disks = keeper->disks,
                                .version = keeper->version};
}

const char *
mu_readings_get_dead_links(const struct mu_readings_keeper *keeper)
{
    return mu_field_text(keeper->local, "dead_links");
}

struct mu_readings_keeper *
mu_readings_new(const struct mu_readings_config *config)
{
    struct mu_readings_keeper *keeper = calloc(1, sizeof(*keeper));

    mu_assert(keeper);
    keeper->config = *config;
    keeper->disks = json_object();
    mu_loop_timer_init(&keeper->retry, config->loop, disk_health_announce, keeper);
    keeper->sensor = mu_sensor_new(config->loop, config->state_directory, on_reading, keeper);
    if (!keeper->sensor) {
        int error = errno;

        mu_readings_free(keeper);
        errno = error;
        return NULL;
    }
    return keeper;
}

void
mu_readings_free(struct mu_readings_keeper *keeper)
{
    if (keeper) {
        mu_sensor_free(keeper->sensor);
        mu_loop_timer_disarm(&keeper->retry);
        json_decref(keeper->local);
        json_decref(keeper->fencing);
        json_decref(keeper->disks);
        json_decref(keeper->members);
        free(keeper);
    }
}
