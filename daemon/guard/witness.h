/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_GUARD_WITNESS_H
#define MU_DAEMON_GUARD_WITNESS_H

/* Witness: a process that only votes, with one guard for each key. It needs no privileges. */

#include <stdint.h>

struct mu_guardd_witness_options {
    uint16_t port;
    const char *keys; /* Directories. */
    const char *state;
};

/* Returns an exit status. */
int mu_guardd_witness_run(const struct mu_guardd_witness_options *options);

#endif /* MU_DAEMON_GUARD_WITNESS_H */
