/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/readings.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/field.h"
#include "base/panic.h"
#include "daemon/corosync/sensor.h"
#include "daemon/services/disk_probe.h"
#include "daemon/services/loss_watch.h"
#include "daemon/services/ring_id_file.h"
#include "replica/remotes.h"
#include "sys/clock.h"
#include "sys/machine.h"

enum { POLL_MS = 1000, RETRY_MS = 2000 };

struct mu_readings_keeper {
    struct mu_readings_config config;
    struct mu_sensor *sensor;
    struct mu_disk_probe *probe;
    struct mu_ring_id_file *ring_id_file;
    uint64_t ring_seq;
    struct mu_loss_watch *losses;
    struct mu_loop_timer poll;
    struct mu_instant retry; /* An announcement that is not back by then is repeated. */
    const char *disk_fault;
    json_t *report; /* Of this machine. */
    json_t *machines;
    json_t *local; /* The sensor's newest reading. */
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

/* Takes the reference to 'facts'. */
static void
facts_announce(const struct mu_readings_keeper *keeper, json_t *facts)
{
    char *text = json_dumps(facts, JSON_COMPACT);

    if (text) {
        keeper->config.announce(keeper->config.user, text);
    }
    free(text);
    json_decref(facts);
}

static void
health_announce(struct mu_readings_keeper *keeper)
{
    const char *name = local_node_name(keeper);
    const json_t *announced = json_object_get(keeper->machines, name);
    const bool has_report = json_object_size(keeper->report) > 0;
    const char *fault = keeper->disk_fault;

    if (!fault && keeper->store_error) {
        fault = strerror(-keeper->store_error);
    }
    if (name && (!mu_text_equal_or_null(fault, mu_field_text(keeper->disks, name)) ||
                 (announced ? !json_equal(announced, keeper->report) : has_report) ||
                 (keeper->must_repeat && (fault || has_report)))) {
        facts_announce(keeper, json_pack("{s:s?, s:O}", "state_disk", fault, "machine_report",
                                         keeper->report));
        keeper->retry = mu_instant_after(mu_clock_now(), RETRY_MS);
    }
}

static void
certificate_check(struct mu_readings_keeper *keeper)
{
    enum { DAY_S = 24 * 3600 };
    const int64_t now_s = mu_clock_wall_ms() / 1000;
    struct stat mark;

    if (lstat(MU_MACHINE_CERTIFICATE_MARK, &mark) == 0 &&
        mark.st_mtime < now_s + (int64_t)MU_MACHINE_CERTIFICATE_DAYS * DAY_S) {
        mu_field_set(keeper->report, "certificate_days",
                     json_integer(mark.st_mtime > now_s ? (mark.st_mtime - now_s) / DAY_S + 1 : 0));
    } else {
        (void)json_object_del(keeper->report, "certificate_days");
    }
}

static void
on_machine_poll(void *user)
{
    struct mu_readings_keeper *keeper = user;
    const struct mu_instant now = mu_clock_now();
    const char *directory = mu_field_text(keeper->local, "state_dir");

    keeper->disk_fault = mu_disk_probe_poll(keeper->probe, directory);
    if (keeper->disk_fault || mu_disk_probe_has_result(keeper->probe)) {
        mu_ring_id_file_update(
            keeper->ring_id_file,
            &(struct mu_ring_id_file_status){.directory = directory,
                                             .node_id = mu_core_get_node_id(keeper->config.core),
                                             .ring_seq = keeper->ring_seq,
                                             .has_disk_fault = keeper->disk_fault != NULL});
    }
    mu_loss_watch_poll(keeper->losses);
    certificate_check(keeper);
    if (mu_instant_is_due(keeper->retry, now)) {
        health_announce(keeper);
    }
    mu_loop_timer_arm(&keeper->poll, mu_instant_after(now, POLL_MS));
}

void
mu_readings_record_event(struct mu_readings_keeper *keeper, const struct mu_event *event)
{
    if (event->type == MU_EVENT_RING) {
        keeper->ring_seq = event->ring.ring.seq;
    }
    mu_loss_watch_record_event(keeper->losses, event);
}

static void
on_reading(void *user, json_t *reading)
{
    struct mu_readings_keeper *keeper = user;

    if (json_field_replace(&keeper->local, json_incref(reading))) {
        (void)json_object_del(keeper->report, "shm_full");
        if (mu_field_is_true(reading, "shm_full")) {
            mu_field_set(keeper->report, "shm_full", json_true());
        }
        version_advance(keeper);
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
    json_t *losses = is_active ? mu_loss_watch_update_nodes(keeper->losses, keeper->disks) : NULL;
    json_t *before;

    if (losses) {
        facts_announce(keeper, json_pack("{s:o}", "node_losses", losses));
    }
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
    json_object_foreach(keeper->members, name, before)
    {
        if (!json_equal(before, json_object_get(members, name))) {
            (void)json_object_del(keeper->machines, name);
            (void)json_object_del(keeper->disks, name);
        }
    }
    (void)json_field_replace(&keeper->members, members);
    (void)fence_check_results_update(keeper);
    keeper->must_repeat = true;
    mu_sensor_wake(keeper->sensor);
    version_advance(keeper);
    health_announce(keeper);
}

/* The next report can arrive before the history has seen a return. */
static void
report_store(struct mu_readings_keeper *keeper, const char *node, json_t *report)
{
    json_t *unseen = json_object_get(json_object_get(keeper->machines, node), "return");

    if (unseen && !json_object_get(report, "return")) {
        (void)json_object_set(report, "return", unseen);
    }
    (void)json_object_set(keeper->machines, node, report);
}

void
mu_readings_clear_returns(struct mu_readings_keeper *keeper)
{
    const char *name;
    json_t *report;

    json_object_foreach(keeper->machines, name, report)
    {
        (void)json_object_del(report, "return");
    }
}

void
mu_readings_receive_reply(struct mu_readings_keeper *keeper, const char *node, const char *facts)
{
    json_t *found = json_loads(facts, JSON_REJECT_DUPLICATES, NULL);
    json_t *fault = json_object_get(found, "state_disk");
    const char *own = local_node_name(keeper);
    json_t *report = json_object_get(found, "machine_report");
    const json_t *loss = json_object_get(json_object_get(found, "node_losses"), own);
    const bool was_explained = json_object_get(keeper->report, "return") != NULL;

    if (report) {
        report_store(keeper, node, report);
    }
    if (loss) {
        mu_loss_watch_receive_loss(keeper->losses, loss);
        if (!was_explained) {
            health_announce(keeper);
        }
    }
    if (json_is_string(fault)) {
        (void)json_object_set(keeper->disks, node, fault);
    } else if (fault) {
        (void)json_object_del(keeper->disks, node);
    }
    if (fault && own && strcmp(node, own) == 0) {
        keeper->must_repeat = false;
        /* A return is an event, so it is not repeated for later members. */
        if (json_equal(json_object_get(report, "return"),
                       json_object_get(keeper->report, "return"))) {
            (void)json_object_del(keeper->report, "return");
        }
    }
    if (fence_check_results_update(keeper) || fault) {
        version_advance(keeper);
    }
    json_decref(found);
}

void
mu_readings_record_write_result(struct mu_readings_keeper *keeper, int error)
{
    /* The probe reports these faults, and also their end. */
    error = error == -ENOSPC || error == -EROFS ? 0 : error;
    if (error != keeper->store_error) {
        keeper->store_error = error;
        health_announce(keeper);
    }
}

struct mu_readings
mu_readings_get(const struct mu_readings_keeper *keeper)
{
    const json_t *votes = json_object_get(keeper->local, "votes");

    return (struct mu_readings){.votes = json_is_object(votes) ? votes : NULL,
                                .fencing = keeper->fencing,
                                .disks = keeper->disks,
                                .machines = keeper->machines,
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
    keeper->machines = json_object();
    keeper->report = json_object();
    mu_loop_timer_init(&keeper->poll, config->loop, on_machine_poll, keeper);
    mu_loop_timer_arm(&keeper->poll, mu_instant_after(mu_clock_now(), POLL_MS));
    keeper->losses =
        mu_loss_watch_new(config->core, config->state_directory, config->boot_id, keeper->report);
    keeper->probe = keeper->losses ? mu_disk_probe_new(config->state_directory) : NULL;
    keeper->ring_id_file = keeper->probe ? mu_ring_id_file_new(config->run_directory) : NULL;
    keeper->sensor = keeper->ring_id_file ? mu_sensor_new(config->loop, on_reading, keeper) : NULL;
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
        mu_ring_id_file_free(keeper->ring_id_file);
        mu_disk_probe_free(keeper->probe);
        mu_loss_watch_free(keeper->losses);
        mu_loop_timer_disarm(&keeper->poll);
        json_decref(keeper->report);
        json_decref(keeper->machines);
        json_decref(keeper->local);
        json_decref(keeper->fencing);
        json_decref(keeper->disks);
        json_decref(keeper->members);
        free(keeper);
    }
}
