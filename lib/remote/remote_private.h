/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REMOTE_REMOTE_PRIVATE_H
#define MU_REMOTE_REMOTE_PRIVATE_H

/* The parts of a server, for the files of lib/remote only. */

#include "base/vec.h"
#include "remote/remote.h"

enum {
    MU_REMOTE_CALLERS_MAX = 16,
    MU_REMOTE_BEATS_MAX = 64,
    MU_REMOTE_ADDRESS_SIZE = 64,
};

/* An authenticated peer that has not sent TAKE yet. */
struct mu_remote_caller {
    uint64_t id; /* 0: free. */
    struct mu_instant deadline;
    char address[MU_REMOTE_ADDRESS_SIZE];
};

/* The link that commands the node, or the last one that did. */
struct mu_remote_holder {
    uint32_t version; /* The version of the link. */
    uint64_t id;      /* 0: it is closed. */
    struct mu_link_number link;
    char node[MU_NAME_SIZE_MAX]; /* Empty before the first TAKE. */
    char executor[MU_NAME_SIZE_MAX];
    struct mu_instant last_received;
    struct mu_instant beat_due;
    uint64_t beats_count; /* Received. */
    bool is_released;     /* It has ended with BYE. */
};

/* The newest operation with one key (resource, name and interval). */
struct mu_remote_record {
    struct mu_op op;
    uint64_t sequence;
    struct mu_span order;  /* Its DO frame. */
    struct mu_span result; /* Its DONE frame without parameters; empty while it runs. */
};

/* An agent that is running. */
struct mu_remote_run {
    uint64_t exec_id;
    uint64_t sequence; /* 0: it repeats a recurring operation. */
    uint64_t number;   /* By which the present link knows it; or 0. */
    bool is_probe_for_stop;
    bool was_found_running; /* By the probe before this stop. */
    bool is_killed;
};

struct mu_remote_operations {
    struct mu_arena arena; /* The arena of the records. */
    size_t live_size;      /* Of the arena after the last compaction. */
    MU_VEC(struct mu_remote_record) records;
    MU_VEC(struct mu_remote_run) runs;
    MU_VEC(const char *) moved; /* Resources whose live migration no executor knows of. */
    uint64_t next_exec_id;
    uint64_t sequence;          /* The highest that has arrived. */
    uint64_t discarded;         /* The highest whose record was discarded. */
    struct mu_link_number link; /* On which the newest has arrived. */
};

struct mu_remote_lease {
    int64_t pause_ms;               /* See ring/pause.h. */
    int64_t wanted_ms;              /* The watchdog timeout in the newest grant, or 0. */
    struct mu_remote_memory memory; /* The node is armed if it has terms. */
    uint64_t beats_count;
    struct mu_instant beats[MU_REMOTE_BEATS_MAX]; /* When the newest were sent. */
    bool is_jobs_busy;
    bool is_opening;
    bool is_open;
    bool is_running;
    int64_t timeout_ms; /* Of the open watchdog. */
    int64_t late_ms;    /* It might fire so long after that timeout. */
    struct mu_instant feed_due;
    struct mu_instant fed;      /* The newest keepalive; 0 if it has failed. */
    struct mu_instant covered;  /* Until then the keepalives before it last; 0: there are none. */
    struct mu_instant open_due; /* After a fault: when to try again. */
    char fault[MU_CHANGE_TEXT_SIZE_MAX];
    bool is_refused; /* That fault is a failed test. */
    bool is_testing;
    bool has_report; /* The following are set; see struct mu_link_watchdog. */
    char name[MU_CHANGE_TEXT_SIZE_MAX];
    char timing[MU_NAME_SIZE_MAX];
    char last_test[MU_CHANGE_TEXT_SIZE_MAX];
};

struct mu_remote {
    struct mu_arena own;
    struct mu_arena scratch;
    struct mu_instant now;
    MU_VEC(struct mu_remote_effect) effects;
    bool is_booted;
    bool has_ended;

    const char *boot_id;
    uint64_t machine_id;
    uint64_t incarnation;
    uint32_t processors;
    const char *release;
    const char *cluster; /* Null until it is bound. */
    const char *binding_path;

    struct mu_remote_caller callers[MU_REMOTE_CALLERS_MAX];
    struct mu_remote_holder holder;
    struct mu_instant refusal_logged;
    bool is_leaving;
    struct mu_instant leaving_since;

    struct mu_remote_operations operations;
    struct mu_remote_lease lease;
};

/* remote.c */
struct mu_remote_effect *mu_remote_add_effect(struct mu_remote *remote,
                                              enum mu_remote_effect_type type);
MU_PRINTF(3, 4)
void mu_remote_trace(struct mu_remote *remote, enum mu_trace_level level, const char *format, ...);
/* Sends 'frame' to the executor, if there is one. */
void mu_remote_send(struct mu_remote *remote, const struct mu_link_frame *frame);
/* Closes the link of the executor, if there is one. */
void mu_remote_disconnect(struct mu_remote *remote);

/* remote_operations.c: runs each operation once, and keeps its result. */
void mu_remote_operations_boot(struct mu_remote *remote, const struct mu_remote_boot *boot);
/* The link is gone, and with it the numbers of the operations. */
void mu_remote_operations_on_link_lost(struct mu_remote *remote);
void mu_remote_operations_execute(struct mu_remote *remote, struct mu_link_frame *frame);
void mu_remote_operations_kill(struct mu_remote *remote, uint64_t number);
void mu_remote_operations_on_result(struct mu_remote *remote, const struct mu_exec_result *result);
/* Frees what was replaced. No effect may point to a record. */
void mu_remote_operations_compact(struct mu_remote *remote);
/* Returns whether an operation with a sequence is running. */
bool mu_remote_operations_are_busy(const struct mu_remote *remote);

/* remote_lease.c: resets the node if it holds work when its lease ends. */
void mu_remote_lease_restore(struct mu_remote *remote, const struct mu_remote_memory *memory);
/* Returns the terms that the cluster may rely on. */
struct mu_link_terms mu_remote_lease_get_terms(const struct mu_remote *remote);
/* Sends a BEAT, from which a lease can run. */
void mu_remote_lease_send_heartbeat(struct mu_remote *remote);
void mu_remote_lease_on_heartbeat(struct mu_remote *remote, const struct mu_link_beat *beat);
/* Work is about to start. */
void mu_remote_lease_mark_busy(struct mu_remote *remote);
void mu_remote_lease_on_watchdog_event(struct mu_remote *remote,
                                       const struct mu_remote_watchdog *event);
void mu_remote_lease_test_watchdog(struct mu_remote *remote);
/* Called before every event. */
void mu_remote_lease_check_expiry(struct mu_remote *remote);
/* Called after every event. */
void mu_remote_lease_update_watchdog(struct mu_remote *remote);
/* The daemon exits. */
void mu_remote_lease_on_exit(struct mu_remote *remote);
struct mu_instant mu_remote_lease_deadline(const struct mu_remote *remote);

#endif /* MU_REMOTE_REMOTE_PRIVATE_H */
