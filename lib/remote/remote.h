/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REMOTE_REMOTE_H
#define MU_REMOTE_REMOTE_H

/* Remote: the logic of muster-remoted, which runs operations for the executor of its node.
 *
 * It takes one event and returns effects, as lib/node does. An event is borrowed for the call.
 * Effects are performed in order and never step the server; their memory is borrowed until the
 * next step. See muster-protocol(7), REMOTE NODES.
 *
 * Invariant: at most one link commands the node, and an operation with a sequence runs at most
 * once. While the node is armed and holds work, the watchdog runs, and is not fed after the
 * lease has ended. */

#include <stdbool.h>
#include <stdint.h>

#include "base/instant.h"
#include "base/span.h"
#include "base/trace.h"
#include "remote/link.h"

/* What must outlast the process, but not the boot. Plain data. */
struct mu_remote_memory {
    struct mu_link_terms terms;
    int64_t lease_end_ms; /* On the clock of the events. */
    bool is_holding;      /* Something might run on the node. */
};

enum mu_remote_event_type {
    MU_REMOTE_EVENT_BOOT,      /* First and once. */
    MU_REMOTE_EVENT_TIMER,     /* The time of mu_remote_deadline() has come. */
    MU_REMOTE_EVENT_OPENED,    /* 'link': a peer has proven that it has the key. */
    MU_REMOTE_EVENT_FRAME,     /* 'link' */
    MU_REMOTE_EVENT_CLOSED,    /* 'link': not after MU_REMOTE_EFFECT_CLOSE. */
    MU_REMOTE_EVENT_OP_RESULT, /* 'op_result' */
    MU_REMOTE_EVENT_CHECK,     /* 'check_resource' has changed, and no operation did it. */
    MU_REMOTE_EVENT_SHUTDOWN,  /* Move the services away, then EXIT. A restart just exits. */
    MU_REMOTE_EVENT_JOB,       /* 'call': send a JOB frame; dropped without an executor. */
    MU_REMOTE_EVENT_JOBS_BUSY, /* 'is_jobs_busy': runs of jobs count as work. */
    MU_REMOTE_EVENT_ASK,       /* 'call': send an ASK frame; dropped without an executor. */
    MU_REMOTE_EVENT_WATCHDOG,  /* 'watchdog': answers WATCHDOG_OPEN; a FEED or test has failed. */
    MU_REMOTE_EVENT_TEST, /* Let the watchdog fire, unless mu_remote_check_watchdog_test() refuses.
                           */
};

struct mu_remote_boot {
    const char *boot_id;
    uint64_t machine_id;  /* 0: unknown. */
    uint64_t incarnation; /* Random, drawn at each start; not 0. */
    uint32_t processors;
    const char *release;
    const char *cluster;                   /* Of the newest BIND; null if there was none. */
    const char *binding_path;              /* The file that holds it, for messages; or null. */
    const struct mu_remote_memory *memory; /* Null at the first start since the boot. */
    const char *const *moved;              /* See mu_exec_get_moved(). */
    uint32_t moved_count;
};

struct mu_remote_link {
    uint64_t id;          /* Chosen by the transport; not 0, and never used again. */
    struct mu_span bytes; /* FRAME and SEND: one frame. */
    const char *text;     /* OPENED: the peer's address. CLOSED: the cause. */
    bool is_unbound;      /* OPENED: a user has deleted what BIND has stored. */
};

/* The content of a frame that the server only passes on. */
struct mu_remote_call {
    uint64_t number;
    struct mu_span bytes;
};

struct mu_remote_watchdog {
    int64_t timeout_ms; /* The effect: as wanted. The event: as read back from the device. */
    bool is_running;    /* The effect: a former process has left it running; change nothing. */
    const char *fault;  /* The event: null, or cause and remedy. */
    int64_t late_ms;    /* The event: the device might fire so long after its timeout. */
    bool is_test;       /* The effect: accept a refused device, and time the reset. */
    bool is_refused;    /* The event: the fault is that the device has failed a test. */
    const struct mu_link_watchdog *report; /* The event: null if it is unchanged. */
};

struct mu_remote_event {
    enum mu_remote_event_type type;
    struct mu_instant now; /* Positive, the same for all processes of a boot; counts suspension. */
    union {
        struct mu_remote_boot boot;
        struct mu_remote_link link;
        struct mu_exec_result op_result;
        const char *check_resource;
        bool is_jobs_busy;
        struct mu_remote_call call;
        struct mu_remote_watchdog watchdog;
    };
};

enum mu_remote_effect_type {
    MU_REMOTE_EFFECT_SEND,  /* 'link'. Unknown ids are ignored. */
    MU_REMOTE_EFFECT_CLOSE, /* 'link': after what can be sent without waiting. */
    MU_REMOTE_EFFECT_EXEC,  /* 'exec' */
    MU_REMOTE_EFFECT_KILL,  /* 'kill_exec_id' */
    MU_REMOTE_EFFECT_BIND,  /* Store 'text', the cluster's identity, on disk. */
    /* 'taken': the node's name and id, and its new executor. What was passed on to the former
     * one might be lost. */
    MU_REMOTE_EFFECT_TAKEN,
    MU_REMOTE_EFFECT_JOB,      /* 'call': a JOB frame of the executor. */
    MU_REMOTE_EFFECT_ANSWER,   /* 'call': an ANSWER frame of the executor. */
    MU_REMOTE_EFFECT_REMEMBER, /* Keep 'memory' before any later effect is performed. */
    /* 'watchdog': open the device unless it is open, set the smallest timeout of at least
     * 'timeout_ms', leave it stopped, and answer with WATCHDOG. */
    MU_REMOTE_EFFECT_WATCHDOG_OPEN,
    MU_REMOTE_EFFECT_WATCHDOG_FEED,  /* Start it if it is stopped, and send a keepalive. */
    MU_REMOTE_EFFECT_WATCHDOG_STOP,  /* Stop it and keep the device open. */
    MU_REMOTE_EFFECT_WATCHDOG_CLOSE, /* Stop it and close the device. */
    MU_REMOTE_EFFECT_RESET,          /* End this boot now; 'text' is the cause. */
    MU_REMOTE_EFFECT_TRACE,          /* 'trace' */
    MU_REMOTE_EFFECT_EXIT, /* 'exit_code'. A watchdog that was not closed must keep running. */
};

struct mu_remote_effect {
    enum mu_remote_effect_type type;
    union {
        struct mu_remote_link link;
        struct mu_exec_request exec;
        uint64_t kill_exec_id;
        const char *text;
        struct mu_link_take taken;
        struct mu_remote_call call;
        struct mu_remote_memory memory;
        struct mu_remote_watchdog watchdog;
        struct {
            enum mu_trace_level level;
            const char *text;
        } trace;
        int exit_code;
    };
};

struct mu_remote_effects {
    const struct mu_remote_effect *items;
    uint32_t count;
};

struct mu_remote;

struct mu_remote *mu_remote_new(void);

/* Null is accepted. */
void mu_remote_free(struct mu_remote *remote);

void mu_remote_handle_event(struct mu_remote *remote, const struct mu_remote_event *event,
                            struct mu_remote_effects *ret_effects);

/* Returns when the next TIMER is due, or MU_INSTANT_NEVER. */
struct mu_instant mu_remote_deadline(const struct mu_remote *remote);

/* Returns why the watchdog cannot be tested now, or null. During a test the node accepts no link,
 * so that no work arrives. */
const char *mu_remote_check_watchdog_test(const struct mu_remote *remote);

/* Returns the longest pause that the watchdog allows; 0 if it is not open. */
int64_t mu_remote_get_watchdog_pause_ms(const struct mu_remote *remote);

/* Returns the pause in the newest BEAT of an executor, or 0. */
int64_t mu_remote_get_pause_ms(const struct mu_remote *remote);

/* Returns whether an executor commands the node now. */
bool mu_remote_is_connected(const struct mu_remote *remote);

#endif /* MU_REMOTE_REMOTE_H */
