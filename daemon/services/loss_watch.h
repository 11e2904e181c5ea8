/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_LOSS_WATCH_H
#define MU_DAEMON_SERVICES_LOSS_WATCH_H

/* Loss watch: collects the evidence from which show/machine.h explains the loss of a node.
 *
 * When a node returns, the peers that lost it announce what they saw. The node compares the first
 * such announcement with its own symptoms, and puts the cause into its report.
 *
 * Invariant: no decision of the cluster depends on this module. */

#include <jansson.h>

#include "node/core.h"

struct mu_loss_watch;

/* The watch updates its fields of 'report'. The arguments must outlive it. Returns null with errno
 * set on failure. */
struct mu_loss_watch *mu_loss_watch_new(const struct mu_core *core, const char *directory,
                                        const char *boot_id, json_t *report);

/* Null is accepted. */
void mu_loss_watch_free(struct mu_loss_watch *watch);

/* Call this once a second. */
void mu_loss_watch_poll(struct mu_loss_watch *watch);

/* Takes each event before the core does. */
void mu_loss_watch_record_event(struct mu_loss_watch *watch, const struct mu_event *event);

/* Call this after each change of the state; 'disks' is as in struct mu_readings. Returns the losses
 * of the nodes that have just returned, by name, or null. */
json_t *mu_loss_watch_update_nodes(struct mu_loss_watch *watch, const json_t *disks);

/* Takes such a loss of this node from a peer. */
void mu_loss_watch_receive_loss(struct mu_loss_watch *watch, const json_t *loss);

#endif /* MU_DAEMON_SERVICES_LOSS_WATCH_H */
