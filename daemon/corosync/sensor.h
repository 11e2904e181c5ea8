/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_COROSYNC_SENSOR_H
#define MU_DAEMON_COROSYNC_SENSOR_H

/* Sensor: polls Corosync's votes and links, and its shared memory.
 *
 * Corosync sends no notification when a quorum device withdraws its vote from a
 * quorate cluster, hence the polling. The calls can block, so a thread makes
 * them.
 *
 * Invariant: the event loop never waits for that thread. */

#include <jansson.h>

#include "sys/loop.h"

/* Is called in the loop with each new reading, which it borrows: {"votes": as
 * in muster-api(7), or null without Corosync, "dead_links": the result of
 * mu_ring_links_read_dead(), "state_dir": that of Corosync, "shm_full"}. */
typedef void mu_sensor_function(void *user, json_t *reading);

struct mu_sensor;

/* Starts polling. Returns null with errno set on failure. */
struct mu_sensor *mu_sensor_new(struct mu_loop *loop, mu_sensor_function *function, void *user);

/* Polls now instead of at the next interval. */
void mu_sensor_wake(struct mu_sensor *sensor);

/* Null is accepted. */
void mu_sensor_free(struct mu_sensor *sensor);

#endif /* MU_DAEMON_COROSYNC_SENSOR_H */
