/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_EFFECT_H
#define MU_NODE_EFFECT_H

/* Effect: everything that a core can want done.
 *
 * A list of effects is data with an order: the performer carries them out
 * first to last and never calls the core while doing so; what comes of them is
 * queued as events. All memory belongs to the scratch arena of the step and is
 * borrowed until the next one: a performer copies what it keeps. */

#include <stdbool.h>
#include <stdint.h>

#include "base/span.h"
#include "guard/control.h"
#include "job/job.h"
#include "model/config.h"
#include "model/exec_request.h"
#include "node/link_io.h"
#include "replica/trace.h"
#include "sched/plan.h"

enum mu_effect_type {
    MU_EFFECT_SEND,    /* Multicast 'bytes' to the group. */
    MU_EFFECT_EXEC,    /* Run an agent's operation. */
    MU_EFFECT_KILL,    /* End an operation: its tree is killed; the result
                          comes as CANCELLED. Unknown ids are ignored. */
    MU_EFFECT_PERSIST, /* Make a record durable; STORED comes when it is. */
    MU_EFFECT_FALLBACK, /* Keep 'fallback' for the next daemon of this boot, without the disk.
                           An empty one deletes it. No event follows. */
    MU_EFFECT_REPLY,   /* Answer a client's request. */
    MU_EFFECT_NODE_QUERY, /* Answer a node query with a NODE_REPLY request. */
    MU_EFFECT_NODE_REPLY, /* A node's reply to a query. */
    MU_EFFECT_CHANGED, /* Readers of the state may look again (events). */
    MU_EFFECT_TRACE,   /* A line of the story. */
    MU_EFFECT_WATCHDOG, /* Feed it, or stop feeding it. */
    MU_EFFECT_EVICT,   /* Make Corosync on a node stop (cfg_kill_node). */
    MU_EFFECT_REJOIN,  /* Leave the group and join it again. */
    MU_EFFECT_RESET,   /* Reset this machine at once, or let its watchdog do it;
                          EXIT follows. */
    MU_EFFECT_EXIT,    /* Leave the group and end the daemon. */
    MU_EFFECT_JOB_BEGIN, /* Run a part of a job; see below. */
    MU_EFFECT_JOB_STOP,  /* End a run; JOB_END comes as of any other. */
    MU_EFFECT_JOB_TAKEN, /* The end of a run is known for good: forget it. */
    MU_EFFECT_JOBS_APPLIED, /* A batch has changed the job table; see below. */
    MU_EFFECT_UNBLOCK_QUORUM, /* Make Corosync quorate with the nodes in the ring. */
    MU_EFFECT_GUARD_ORDER, /* Send it to the connected guard. It replaces an older order
                              that could not be sent yet. */
    MU_EFFECT_LINK_OPEN,  /* Connect to a remote node; OPENED or CLOSED follows. */
    MU_EFFECT_LINK_SEND,  /* Unknown ids are ignored. */
    MU_EFFECT_LINK_CLOSE, /* After what can be sent without waiting. No event follows. */
    MU_EFFECT_LINK_EXPIRE, /* If the link is quiet (link_io.h), close it; CLOSED follows then. */
    MU_EFFECT_LINK_ASK,   /* A client on a remote node has sent a request. */
};

/* The exit code that asks for a new daemon at once. */
enum { MU_EFFECT_EXIT_AGAIN = 4 };

/* Sends with a higher priority overtake waiting ones of a lower priority. */
enum mu_lane {
    MU_LANE_VIEW, /* HELLO, VIEW, PROMISED, TICK. */
    MU_LANE_RESULT,
    MU_LANE_DECIDE,
    MU_LANE_CONFIG,
    MU_LANE_BULK,
};

struct mu_effect_send {
    enum mu_lane lane;
    struct mu_ring_id_tag {
        uint32_t node;
        uint64_t seq;
    } ring;               /* Drop it if another ring is installed by the time
                             it could be sent. */
    struct mu_span bytes; /* At most MU_MESSAGE_SIZE_MAX. */
};

enum mu_persist_type {
    MU_PERSIST_EPOCH,  /* Small; the newest record replaces the one before. */
    MU_PERSIST_CONFIG, /* A revision of the configuration. */
    MU_PERSIST_STEP,   /* What has changed since the newest of these two. */
    MU_PERSIST_DROP,   /* Forget the newest of them, 'revision': it was not
                          accepted. */
    MU_PERSIST_CONFLICT, /* A configuration, as XML, that is about to be replaced;
                            for users only, never loaded. */
    MU_PERSIST_LOST_JOBS, /* The same for jobs, as text. */
};

struct mu_effect_persist {
    uint64_t persist_id;
    enum mu_persist_type type;
    const char *revision; /* All but EPOCH: such as 2-15 (epoch, index):
                             names the record, sorts by its numbers. */
    struct mu_span bytes;
};

struct mu_effect_reply {
    uint64_t client;
    uint64_t request;
    int error;            /* 0, or negative errno. */
    const char *text;     /* A sentence; for errors name, reason, next step. */
    const char *revision; /* New revision of the configuration, or null. */
    uint64_t job;         /* Id of the job that was submitted, or 0. */
};

/* A SURVEY says who asks; FACTS says who answers, and what. */
struct mu_effect_node_query {
    const char *node;  /* Name. */
    uint64_t request;  /* Of the node that asks. */
    bool is_for_us;    /* We have asked; others may want to know, too. */
    bool is_from_remote; /* The reply of a remote node: only clients may get it. */
    const char *facts; /* JSON as the other daemon made it: hostile. In a SURVEY
                          what it is about: empty, or "fencing". */
};

/* A run of a job on this node. BEGIN is said again whenever the daemon was
 * restarted, or the state came anew: a number that was ever begun here is not begun
 * again, but its end is said (again) when it has ended. So its record is written
 * before the command begins, and kept until TAKEN. After a reboot nothing is asked
 * for that was begun before it. */
struct mu_effect_job {
    const struct mu_job_run *run; /* BEGIN only. */
    const struct mu_job *job;     /* BEGIN only. */
    uint64_t number;              /* Of the run. */
    int32_t memory_limit_mib;     /* BEGIN only; 0: none. */
    struct mu_pair *hosts;        /* BEGIN only; as in struct mu_job_order. */
    uint32_t hosts_count;
    bool is_conditional; /* STOP only: it has no effect on a run that has never started. */
};

/* Every member gets each batch once, as it is applied. There is none for what a node learns
 * from its disk or from a state transfer: the numbers then have a gap. */
struct mu_effect_jobs_applied {
    uint64_t batch;                       /* 'decided' of the table after the batch. */
    const struct mu_job_finish *finished; /* Oldest first, or null; see job/finish.h. */
};

struct mu_effect {
    enum mu_effect_type type;
    union {
        struct mu_effect_send send;
        struct mu_exec_request exec;
        uint64_t kill_exec_id;
        struct mu_effect_persist persist;
        struct mu_span fallback;
        struct mu_effect_reply reply;
        struct mu_effect_node_query node_query; /* SURVEY and FACTS. */
        struct mu_trace trace;
        bool watchdog_feed;
        bool is_heartbeat; /* CHANGED: a member has only shown that it is alive. */
        uint32_t evict_node_id;
        struct mu_effect_job job;
        struct mu_effect_jobs_applied jobs_applied;
        const struct mu_guard_order *guard_order;
        struct mu_effect_link link;
        struct mu_effect_link_ask link_ask;
        int exit_code;
        bool is_power_off; /* Of a RESET: the machine stays off. */
    };
};

struct mu_effects {
    const struct mu_effect *items;
    uint32_t count;
};

#endif /* MU_NODE_EFFECT_H */
