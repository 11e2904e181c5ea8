/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_STORAGE_H
#define MU_NODE_STORAGE_H

/* Storage: decides what this node writes to disk, and reports it to the others.
 *
 * Nothing is reported as stored before the disk has confirmed it. */

#include <stdbool.h>
#include <stdint.h>

#include "base/vec.h"
#include "node/backlog.h"
#include "node/core.h"
#include "node/reservation.h"
#include "replica/apply.h"
#include "replica/hidden_saved.h"

/* A place in the sequence of what is stored. */
struct mu_core_place {
    uint64_t epoch;       /* In which it was stored, */
    uint64_t index;       /* and its number; 0: none. */
    uint64_t origin;      /* Stored as this proposal; 0: not known. */
    uint64_t request;
};

/* A batch of entries for the table of jobs, stored behind a record. */
struct mu_core_step {
    struct mu_core_place place;
    struct mu_span batch;
    struct mu_backlog_batches missed; /* Committed batches that come before it. */
};

/* A configuration with the jobs beside it, on disk or on its way there, and the steps
 * that were stored since. */
struct mu_core_record {
    struct mu_core_place place; /* Of the newest step, or as 'base'. */
    struct mu_core_place base;
    struct mu_span bytes;
    bool has_jobs;              /* In 'bytes'. */
    MU_VEC(struct mu_core_step) steps; /* On the same arena. */
    size_t steps_size;
    bool was_due;               /* No step could have taken its place. */
    bool is_superseded;         /* Of another history than the state: to be replaced. */
};

/* What the disk holds. */
struct mu_core_storage {
    uint64_t promised_epoch;
    uint32_t promised_ids[MU_MEMBERS_COUNT_MAX];
    uint32_t promised_count;
    uint64_t promised_view;   /* The view in which PROMISED was sent, */
    uint64_t reported_epoch;  /* and its epoch. */
    uint64_t covered_epoch;   /* The record that the promise covers. */
    uint64_t covered_index;
    uint64_t covered_rank;    /* Less than 'promised_epoch' if the promise is tentative. */
    struct mu_reservation reservation;
    struct mu_core_record record; /* The newest on disk. */
    struct mu_arena record_arena; /* Holds it. */
    struct mu_core_record pending; /* Being stored; else what was the newest
                                      before 'record'. */
    struct mu_arena pending_arena; /* Holds that. */
    uint64_t next_persist_id;
    uint64_t stored_view;     /* The view and epoch in which STORED was sent, */
    uint64_t stored_epoch;
    uint64_t stored_index;    /* and for which proposal. */
    uint64_t config_persist_id; /* Under way, or 0. */
    bool is_dropping;           /* It removes the newest of 'record'. */
    bool is_saving;             /* It writes the file of 'conflict'. */
    bool is_saving_jobs;        /* With 'is_saving': it writes that of 'lost_jobs' instead. */
    struct mu_core_place failed; /* What could not be stored last. */
    struct mu_core_step step;   /* Under way, if it has an index. */
    struct mu_backlog backlog;
    bool is_record_due;         /* The steps on disk might not lead to the job table. */
    uint64_t epoch_persist_id;  /* Under way, or 0. */
    uint64_t epoch_persist_epoch;
    uint64_t epoch_persist_rank;
    uint32_t epoch_persist_ids[MU_MEMBERS_COUNT_MAX];
    uint32_t epoch_persist_count;
    struct mu_span kept;           /* As in the newest promise written. */
    struct mu_arena kept_arena;    /* Holds it. */
    bool is_kept_stored;           /* It is known to be on disk, or will be. */
    bool is_kept_empty;            /* Nothing is in it but: */
    uint64_t kept_removed_index;   /* See removed.h. */
    uint64_t kept_unproven_serial; /* See unproven.h. */
    uint64_t kept_serial;          /* Of the state from which 'kept' was made. */
    uint64_t kept_stamp;           /* Changes with the state that was compared with it last. */
    uint32_t kept_locks_count;     /* Of that state. */
    struct mu_digest tickets;      /* Digest of the tickets on disk. */
    struct mu_digest pending_tickets; /* Digest of the tickets that are being written. */
    struct mu_instant config_hold; /* After a failure: nothing before that. */
    struct mu_instant epoch_hold;
    struct mu_hidden_saved_cache hidden;
};

/* storage.c: what the disk promises. */
void mu_storage_boot(struct mu_core *core, const struct mu_event_boot *boot);
void mu_storage_hello(const struct mu_core *core, struct mu_body_hello *hello);
/* Starts the state from the disk's configuration; for a forced start, from a newer fallback. */
void mu_storage_load(struct mu_core *core, bool is_forced);
/* Returns the record that a disk needs for the current state. */
struct mu_span mu_storage_encode_state(const struct mu_core *core, struct mu_arena *arena);
/* Returns what stands beside the promise, with the tickets of the current state. */
struct mu_span mu_storage_encode_tickets(struct mu_core *core, struct mu_arena *arena);
/* Returns whether this disk records the sender of 'hello' as lost on another machine. */
bool mu_storage_is_substitute(struct mu_core *core, const struct mu_core_hello *hello);
/* After the first view of a cold start: marks the absent nodes as down, if this disk says
 * so of all of them and they are in the ring; and the remote nodes that were down.
 * Drops the shutdown locks of nodes and resources that no longer exist. */
void mu_storage_restore_down(struct mu_core *core, struct mu_apply *apply,
                             const struct mu_config *superseded);
/* A cold start can replace the state of a minority that has regained quorum, and has started
 * resources by an older configuration. Calls mu_removed_load_superseded() for that state, as
 * its HELLO reports it and as this disk has recorded it. */
const struct mu_config *mu_storage_load_superseded(struct mu_core *core);
/* Sets hello->live_nodes from the record beside the promise. */
void mu_storage_list_live_nodes(struct mu_core *core, struct mu_body_hello *hello);
/* Called after each view has been applied. */
void mu_storage_on_view(struct mu_core *core);
/* Compares the disk with a state that was just received. */
void mu_storage_compare(struct mu_core *core);
/* Discards the result of that comparison: the state is replaced. */
void mu_storage_reset(struct mu_core *core);
/* A member has reported a tentative promise. */
void mu_storage_on_reserved(struct mu_core *core, uint64_t epoch, uint32_t node_id);
/* Stores what must be on disk for the current view. Called after every event
 * while active. */
void mu_storage_consider(struct mu_core *core);
/* Allows PROMISED to be sent in the next view, whatever its number is. */
void mu_storage_invalidate_promised_view(struct mu_core *core);
void mu_storage_stored(struct mu_core *core,
                       const struct mu_event_stored *event);
struct mu_instant mu_storage_deadline(const struct mu_core *core);

#endif /* MU_NODE_STORAGE_H */
