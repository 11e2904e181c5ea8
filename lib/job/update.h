/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_UPDATE_H
#define MU_JOB_UPDATE_H

/* Records the newest cluster update in the job table, so that it is as durable as a job.
 *
 * The configuration has no part in an update, so no rollback or restore can repeat one. The
 * coordinator computes each step (procedure/update_step.h); users start and control the run.
 *
 * Invariants: a step applies only to the record that it was computed from. The entry that moves
 * a node to UPDATING or REBOOTING also creates and grants its job, which runs at most once.
 * Strings are never null after decoding. Members marked "extension" need MU_FEATURE_PROCEDURE; a
 * record in which all of them are zero has the bytes of release 0.3. */

#include "base/arena.h"
#include "base/span.h"
#include "model/update_mark.h"
#include "wire/archive.h"

enum mu_update_state {
    MU_UPDATE_NONE,
    MU_UPDATE_RUNNING,  /* Also before its start time. */
    MU_UPDATE_PAUSED,   /* The nodes in progress are finished; no other node starts. */
    MU_UPDATE_FAILED,   /* As PAUSED, but no further command starts either. */
    MU_UPDATE_ABORTING, /* Waits for the commands and shutdowns that have been started. */
    MU_UPDATE_ABORTED,
    MU_UPDATE_DONE,
};

enum mu_update_phase {
    MU_UPDATE_NODE_PENDING,
    MU_UPDATE_NODE_DRAINING,
    MU_UPDATE_NODE_UPDATING, /* The command runs. */
    MU_UPDATE_NODE_UPDATED,  /* The command has succeeded; waits until the node may reboot. */
    MU_UPDATE_NODE_REBOOTING,
    MU_UPDATE_NODE_PROBING,     /* Still drained, so that whatever a probe finds is stopped. */
    MU_UPDATE_NODE_CATCHING_UP, /* No longer drained. */
    MU_UPDATE_NODE_FAILING_BACK,
    MU_UPDATE_NODE_DONE,
    MU_UPDATE_NODE_SKIPPED,
};

enum mu_update_action {
    MU_UPDATE_START,
    MU_UPDATE_PAUSE,
    MU_UPDATE_RESUME, /* Also repeats what has failed. */
    MU_UPDATE_SKIP,   /* Resumes without the failed nodes. */
    MU_UPDATE_ABORT,
    MU_UPDATE_STEP, /* Only the coordinator sends it. */
};

struct mu_update_node {
    const char *name;
    enum mu_update_phase phase;
    bool is_failed;      /* The node stays in its phase until a user decides. */
    const char *reason;  /* Why it has failed or is skipped, or what has not returned to it. */
    uint32_t batch;      /* The node's turn, counted from 1; 0: it has had none. */
    bool is_launched;    /* The command has been started, and is not to be repeated. */
    bool must_reprobe;   /* A user has asked to repeat the probes. */
    bool was_armed;      /* Extension. Its watchdog was armed when its drain started. */
    uint32_t node_id;    /* Set at the launch. */
    uint64_t life;       /* The boot of the launch, as mu_job_hash_boot_id(). */
    uint64_t job;        /* The job of the command; 0: none was started. */
    uint64_t reboot_job; /* The job of the reboot; 0: none was started. */
    int64_t since_ms;    /* Wall clock of the last change of 'phase' or 'is_failed'. */
    uint64_t serial;     /* The update's serial after that change. */
    struct mu_update_services returns; /* What its failback moves. */
};

/* What the user has asked for. */
struct mu_update_options {
    struct mu_span command; /* An encoded struct mu_job_spec. */
    struct mu_span reboot;  /* An encoded struct mu_job_spec; empty: no reboot. */
    const char *message;
    uint32_t batch_size;
    bool may_stop;     /* Resources that cannot move may stop with their node. */
    bool has_failback; /* Resources return to their node. */
    int64_t start_ms;  /* Wall clock; 0: at once. */
    int64_t drain_timeout_ms;
    int64_t command_timeout_ms;
    int64_t reboot_timeout_ms;
    int64_t wait_timeout_ms;
    int64_t hold_ms; /* Extension. The pause between two batches. */
};

/* Extension. What the cluster is compared with between two batches. */
struct mu_update_baseline {
    int64_t since_ms; /* Wall clock: later failures are unplanned. 0: not set yet. */
    bool has_tolerance;
    uint32_t tolerance; /* The number of node failures that the cluster tolerated. */
    bool is_met;        /* The comparison has passed since the last batch. */
    bool has_waited;    /* The next batch has had to wait since that comparison. */
    bool is_violated;   /* The update has paused itself; 'waiting' has the cause. */
};

struct mu_update {
    uint64_t id;     /* Counts the updates; 0: there has been none. */
    uint64_t serial; /* Counts the changes of all updates. */
    enum mu_update_state state;
    uint64_t state_serial; /* The serial after the last change of 'state' or 'started_ms'. */
    struct mu_update_options options;
    int64_t started_ms;           /* Wall clock of the first step; 0: not yet. */
    int64_t changed_ms;           /* Wall clock of the last change of the state or of a node. */
    const char *waiting;          /* What the next step waits for. */
    struct mu_update_node *nodes; /* Before the first step, none stands for all nodes. */
    uint32_t nodes_count;
    struct mu_update_services services; /* What the current batch ran. */
    struct mu_update_baseline baseline;
};

void mu_update_visit(struct mu_archive *archive, struct mu_update *update);

/* Returns whether an encoded record has extensions. */
bool mu_update_has_extended_format(struct mu_span record);

/* Removes the extensions. An update that loses its hold time is paused. */
void mu_update_downgrade(struct mu_update *update);

/* Returns whether the update has been accepted, and is neither done nor aborted. */
bool mu_update_is_unfinished(const struct mu_update *update);

/* Returns whether 'node' is between the start of its drain and the end of its failback. */
bool mu_update_is_node_in_progress(const struct mu_update_node *node);

/* Returns whether any node is in progress and has not failed. */
bool mu_update_has_active_node(const struct mu_update *update);

/* Returns whether the update has stopped by itself, and waits for a user. */
bool mu_update_needs_user(const struct mu_update *update);

/* Returns the services that are returning to the node 'name' now. */
struct mu_update_services mu_update_find_failbacks(const struct mu_update *update,
                                                   const char *name);

/* Returns the value of MU_UPDATE_MARK for the node 'name', or null if it has none. */
const char *mu_update_get_node_mark(const struct mu_update *update, const char *name);

/* Returns whether the update keeps the node 'name' in standby. */
bool mu_update_is_node_drained(const struct mu_update *update, const char *name);

/* Returns whether 'job' is a command that the update waits for. Such a job may restart the cluster
 * software of its node: it neither delays the node's leaving nor is stopped by it. */
bool mu_update_is_command_job(const struct mu_update *update, uint64_t job);

/* Return the names that muster-api(7) documents. */
const char *mu_update_state_name(const struct mu_update *update);
const char *mu_update_phase_name(enum mu_update_phase phase);

/* Return one human-readable line about the update or one of its nodes, on 'arena'. */
const char *mu_update_describe(const struct mu_update *update, struct mu_arena *arena);
const char *mu_update_describe_node(const struct mu_update *update,
                                    const struct mu_update_node *node, struct mu_arena *arena);

#endif /* MU_JOB_UPDATE_H */
