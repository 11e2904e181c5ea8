/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_TICKET_COMMIT_H
#define MU_NODE_TICKET_COMMIT_H

/* Ticket commit: takes a client's ticket change through its stages, in one outbox entry.
 *
 * A change takes effect at once, so that a slow disk delays neither a revocation nor a renewal.
 * It is then committed by a write barrier: an empty job update, which every release stores. A node
 * writes its tickets before any job update (storage.c), and a cold start uses the disk with the
 * newest update. A grant is also preceded by a barrier, so that full disks start no resource.
 *
 * Invariants: a change is acknowledged only when its barrier is committed, unless it has been
 * reversed by then (mu_ticket_is_reversed()). A grant whose barrier fails is withdrawn. */

#include "node/core.h"

struct mu_outbox_entry;

enum mu_ticket_stage {
    MU_TICKET_STAGE_NONE,    /* The entry is no ticket change of a client. */
    MU_TICKET_STAGE_PREPARE, /* The barrier before a grant. */
    MU_TICKET_STAGE_CHANGE,
    MU_TICKET_STAGE_COMMIT, /* The barrier after the change. */
};

struct mu_ticket_commit {
    enum mu_ticket_stage stage;
    struct mu_span change; /* The client's encoded REQUEST, on the outbox arena. */
    const char *undo;      /* The change that withdraws a grant, or null. */
    uint64_t view;         /* The view in which the stage started. */
    uint64_t epoch;        /* The epoch of that view. */
};

/* Starts the change that 'entry' holds and has not sent yet. */
void mu_ticket_commit_start(struct mu_core *core, struct mu_outbox_entry *entry);

/* Ends the current stage with 'error' and its 'cause'. Starts the next, or answers the client. */
void mu_ticket_commit_advance(struct mu_core *core, struct mu_outbox_entry *entry, int error,
                              const char *cause);

#endif /* MU_NODE_TICKET_COMMIT_H */
