/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_READINGS_H
#define MU_DAEMON_SERVICES_READINGS_H

/* Readings: collects what the verdict needs besides the replicated state.
 *
 * These are Corosync's votes, the results of fence checks, the state disks and the reports of
 * show/machine.h. A node announces its own as an unsolicited reply to a node query, and repeats
 * them when the membership changes. A node without an announcement counts as good. */

#include "daemon/services/fence_watch.h"
#include "node/core.h"
#include "show/status_context.h"
#include "sys/loop.h"

struct mu_readings_config {
    struct mu_loop *loop;
    const struct mu_core *core;
    const struct mu_fence_watch *fence_watch;
    const char *state_directory;
    const char *run_directory;
    const char *boot_id;

    /* Sends 'facts' to all nodes. */
    void (*announce)(void *user, const char *facts);
    void (*changed)(void *user);
    void *user; /* First argument of both. */
};

struct mu_readings_keeper;

/* 'config' is copied. Returns null with errno set on failure. */
struct mu_readings_keeper *mu_readings_new(const struct mu_readings_config *config);

/* Null is accepted. */
void mu_readings_free(struct mu_readings_keeper *keeper);

/* Takes each event before the core does. */
void mu_readings_record_event(struct mu_readings_keeper *keeper, const struct mu_event *event);

/* Is called after the replicated state has changed. */
void mu_readings_update_members(struct mu_readings_keeper *keeper);

/* Takes the reply of 'node' to any survey, after the fence watch has. */
void mu_readings_receive_reply(struct mu_readings_keeper *keeper, const char *node,
                               const char *facts);

/* Is called when the history has recorded why nodes were absent. */
void mu_readings_clear_returns(struct mu_readings_keeper *keeper);

/* Takes the result of a write to the state directory: 0 or a negative errno. */
void mu_readings_record_write_result(struct mu_readings_keeper *keeper, int error);

/* The result is valid until control returns to the loop. */
struct mu_readings mu_readings_get(const struct mu_readings_keeper *keeper);

/* Returns the sensor's "dead_links", or null if unknown; valid for as long. */
const char *mu_readings_get_dead_links(const struct mu_readings_keeper *keeper);

#endif /* MU_DAEMON_SERVICES_READINGS_H */
