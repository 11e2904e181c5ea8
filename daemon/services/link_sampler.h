/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_LINK_SAMPLER_H
#define MU_DAEMON_SERVICES_LINK_SAMPLER_H

/* Link sampler: follows the links of a list of addresses on this machine, for musterd and
 * muster-remoted.
 *
 * Invariant: without a target it has no socket and no thread. */

#include "model/address_target.h"
#include "sys/loop.h"

/* The functions must not set the targets. */
struct mu_link_sampler_config {
    struct mu_loop *loop;
    void (*sampled)(void *user); /* The report might have changed. */
    /* An address was deleted, or its link has returned. */
    void (*changed)(void *user, const char *resource);
    void *user;
};

struct mu_link_sampler;

/* Never returns null. */
struct mu_link_sampler *mu_link_sampler_new(const struct mu_link_sampler_config *config);

/* Copies the targets, and then samples them. Those that remain keep their hold-down. */
void mu_link_sampler_set_targets(struct mu_link_sampler *sampler,
                                 const struct mu_address_targets *targets);

/* Returns the value for MU_ADDRESS_LINK_ATTRIBUTE, or null. It is valid until the next sample. */
const char *mu_link_sampler_get_report(const struct mu_link_sampler *sampler);

/* Null is accepted. */
void mu_link_sampler_free(struct mu_link_sampler *sampler);

#endif /* MU_DAEMON_SERVICES_LINK_SAMPLER_H */
