/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_JOB_PROCEDURE_H
#define MU_JOB_PROCEDURE_H

/* Records the procedure in progress, and decides whether another one is admitted.
 *
 * A procedure is a planned disruption. Its record is in the job table, so it is as durable as a job
 * and commits together with jobs; lib/procedure computes its steps. An update has its progress in
 * update.h, and waits for any other procedure.
 *
 * Invariants: at most one procedure disrupts the cluster at a time. Every procedure but an update
 * expires. Neither the scheduler nor fencing reads this record, so recovery never waits for it.
 * Below MU_FEATURE_PROCEDURE the record is empty, and an empty record is not encoded. */

#include "job/drain_record.h"
#include "job/drill_record.h"
#include "load/move.h"
#include "wire/archive.h"

struct mu_jobs;
struct mu_job_entry;

enum mu_procedure_kind {
    MU_PROCEDURE_NONE,
    MU_PROCEDURE_UPDATE,
    MU_PROCEDURE_BALANCE,
    MU_PROCEDURE_DRAIN,
    MU_PROCEDURE_REMOVAL,
    MU_PROCEDURE_DRILL,
    MU_PROCEDURE_COROSYNC, /* A change of links or keys. Its node is the one that directs it. */
    MU_PROCEDURE_KINDS_COUNT,
};

enum {
    MU_PROCEDURE_OWNER_CLUSTER = 0,
    MU_PROCEDURE_BALANCE_MS = 600000, /* The duration of MU_PROCEDURE_BALANCE. */
    MU_PROCEDURE_REMOVAL_MS = 120000, /* The lifetime of a removal, which is renewed. */
};

struct mu_procedure {
    enum mu_procedure_kind kind;
    uint64_t owner;     /* A number that its client has chosen, or MU_PROCEDURE_OWNER_CLUSTER. */
    const char *node;   /* The node that resources leave; can be empty. */
    int64_t started_ms; /* Wall clock. */
    int64_t until_ms;   /* Wall clock of its expiry. */
    const char *user;   /* Who has started it; can be null or empty. */
};

/* A change of load balancing. It is stored before its revision, and counts only together with it.
 */
struct mu_procedure_change {
    int64_t config_epoch; /* Of the revision. */
    const char *user;     /* The author of the revision. */
    int64_t wall_ms;
    struct mu_balance_change balance;
};

struct mu_procedures {
    struct mu_procedure current; /* Never an update. Read it with mu_procedure_find_active(). */
    /* Oldest first. During MU_PROCEDURE_BALANCE, the last one is that procedure's. */
    struct mu_procedure_change *changes;
    uint32_t changes_count;
    /* The newest live drill that the cluster has directed, until its client has read the result. */
    struct mu_drill_record drill;
    uint64_t cancelled_owner; /* Of the last cancelled removal or drill, which cannot be renewed. */
    /* The drains that the cluster directs, oldest first, until their clients have read the results.
     * A drain can run within a removal, an update or another drain of its node. */
    struct mu_drain_record *drains;
    uint32_t drains_count;
};

enum mu_procedure_action {
    MU_PROCEDURE_START, /* Also renews a procedure of the same owner. */
    MU_PROCEDURE_FINISH,
    MU_PROCEDURE_CANCEL, /* As FINISH, but the procedure's change was not made. Aborts a drill. */
};

/* The content of MU_JOB_ENTRY_PROCEDURE. */
struct mu_procedure_request {
    enum mu_procedure_action action;
    enum mu_procedure_kind kind;
    uint64_t owner;
    const char *node;
    const char *user;
    int64_t duration_ms;
    struct mu_procedure_change change; /* For the start of MU_PROCEDURE_BALANCE. */
    struct mu_drill_record drill;      /* For the start of MU_PROCEDURE_DRILL, and for each step. */
    struct mu_drain_record drain;      /* Likewise for a drain that the cluster directs. */
};

/* Returns whether 'procedure' has not expired. A clock step to before its start also expires it. */
bool mu_procedure_is_unexpired(const struct mu_procedure *procedure, int64_t wall_ms);

/* Returns whether the current procedure is a live drill that the cluster directs. */
bool mu_procedure_has_drill(const struct mu_procedures *record);

/* Returns the stored drain of 'owner', or null. */
const struct mu_drain_record *mu_procedure_find_drain(const struct mu_procedures *record,
                                                      uint64_t owner);

/* Returns whether the cluster is directing any drain. */
bool mu_procedure_has_open_drain(const struct mu_procedures *record);

/* Returns the procedure in progress at 'wall_ms', an update included; its kind can be NONE. */
struct mu_procedure mu_procedure_find_active(const struct mu_jobs *jobs, int64_t wall_ms);

/* The admission rule. Returns the description of the procedure that 'request' must wait for, or
 * null. */
const char *mu_procedure_find_conflict(const struct mu_jobs *jobs,
                                       const struct mu_procedure_request *request, int64_t wall_ms,
                                       struct mu_arena *arena);

/* Returns whether the tasks on 'node' must stop now, so that its drain meets the deadline. */
bool mu_procedure_must_evict_tasks(const struct mu_jobs *jobs, const char *node, int64_t wall_ms);

/* Return the name that muster-api(7) documents, and one human-readable line. */
const char *mu_procedure_kind_name(enum mu_procedure_kind kind);
const char *mu_procedure_describe(const struct mu_procedure *procedure, struct mu_arena *arena);

/* Returns the command with which root ends 'procedure', which is no update. */
const char *mu_procedure_format_cancel(const struct mu_procedure *procedure,
                                       struct mu_arena *arena);

/* procedure_codec.c */

/* Returns whether there is anything for mu_procedure_visit() to encode. */
bool mu_procedure_has_record(const struct mu_jobs *jobs);

/* Visits this record and that of the update. */
void mu_procedure_visit(struct mu_archive *archive, struct mu_jobs *jobs);

void mu_procedure_visit_request(struct mu_archive *archive, struct mu_procedure_request *request);

/* Returns the entry for 'request', on 'arena'. */
struct mu_job_entry mu_procedure_make_entry(struct mu_procedure_request request,
                                            struct mu_arena *arena);

/* Returns whether 'entry' needs MU_FEATURE_PROCEDURE. Release 0.3 cannot decode such an entry. */
bool mu_procedure_needs_feature_level(const struct mu_job_entry *entry);

/* Returns whether 'entry' needs MU_FEATURE_DIRECTED_DRAIN. Release 0.4 cannot decode it. */
bool mu_procedure_is_drain_entry(const struct mu_job_entry *entry);

#endif /* MU_JOB_PROCEDURE_H */
