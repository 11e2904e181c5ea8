/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_GUARD_GUARD_H
#define MU_GUARD_GUARD_H

/* Guard: the logic of muster-guard, which resets a node that holds work without a lease.
 *
 * A guard holds its own node's lease, votes on the leases of the others, and proves that
 * another node's lease has expired; see muster-protocol(7), LEASES. It takes one event and
 * returns effects, as lib/node does. Effects are performed in order and never step the
 * guard; their memory is borrowed until the next step.
 *
 * Invariant: while the node is bound and holds work, the watchdog runs, and is never fed
 * so late that it would outlast the lease. */

#include <stdbool.h>
#include <stdint.h>

#include "base/instant.h"
#include "base/span.h"
#include "base/trace.h"
#include "guard/control.h"
#include "guard/disk_io.h"

/* What must outlast the process, but not the boot. */
struct mu_guard_memory {
    uint64_t lease_id;
    int64_t deadline_ms; /* Of the lease, on the clock of the events. */
    bool is_holding;
    bool has_lapsed;
};

enum mu_guard_event_type {
    MU_GUARD_EVENT_BOOT,  /* First and once. */
    MU_GUARD_EVENT_TIMER, /* The time of mu_guard_next_timer() has come. */
    MU_GUARD_EVENT_DATAGRAM,
    MU_GUARD_EVENT_ORDER,    /* From musterd, which is thereby connected. */
    MU_GUARD_EVENT_HANGUP,   /* musterd has closed the connection. */
    MU_GUARD_EVENT_STORED,   /* The STORE effect has finished. */
    MU_GUARD_EVENT_WATCHDOG, /* The answer to an OPEN, or a FEED has failed. */
    MU_GUARD_EVENT_FED,      /* A FEED has returned; 'now' is read after that. */
    MU_GUARD_EVENT_DISK,
    MU_GUARD_EVENT_LEAVE, /* The process was asked to stop. */
    MU_GUARD_EVENT_TEST,  /* Let the watchdog of this empty node fire. */
};

struct mu_guard_boot {
    uint64_t session;                     /* Random, drawn at each start; not 0. */
    struct mu_span record;                /* Of the newest STORE; empty if there is none. */
    const struct mu_guard_memory *memory; /* Null at the first start since the boot. */
    bool is_witness;                      /* It only votes, with 'witness_key'. */
    struct mu_digest witness_key;
};

struct mu_guard_datagram {
    struct mu_span bytes;
    struct mu_guard_address peer;
};

struct mu_guard_watchdog {
    const char *fault;  /* Null, or cause and remedy: the device cannot be used. */
    int64_t timeout_ms; /* As read back from the device. */
    bool is_unkept;     /* No other process holds the descriptor, so a crash of the guard
                           feeds the watchdog once more. */
    enum mu_guard_timing timing;
};

struct mu_guard_event {
    enum mu_guard_event_type type;
    /* Positive, the same for all processes of a boot, not slewed, and counting suspended
     * time. For a datagram or a result it is read after the receipt. */
    struct mu_instant now;
    union {
        struct mu_guard_boot boot;
        struct mu_guard_datagram datagram;
        const struct mu_guard_order *order;
        const char *store_fault; /* STORED: null, or the cause. */
        struct mu_guard_watchdog watchdog;
        struct mu_guard_disk_result disk;
    };
};

enum mu_guard_effect_type {
    MU_GUARD_EFFECT_SEND,
    /* Keep 'memory' for the next process before any later effect is performed. */
    MU_GUARD_EFFECT_REMEMBER,
    /* Replace the record durably, without blocking. One is in progress at a time. */
    MU_GUARD_EFFECT_STORE,
    /* Open the watchdog unless it is open, and answer with WATCHDOG. If 'is_running' is
     * false, set the smallest timeout of at least 'timeout_ms' that the device takes (else
     * its largest) and leave it stopped. If it is true, a former process has left it
     * running: change nothing. */
    MU_GUARD_EFFECT_OPEN,
    /* Start the watchdog if it is stopped, send a keepalive, and answer with FED, or with
     * WATCHDOG and a fault. The answer must be the next event. */
    MU_GUARD_EFFECT_FEED,
    MU_GUARD_EFFECT_STOP,  /* Stop the watchdog and keep the device open. */
    MU_GUARD_EFFECT_CLOSE, /* Stop the watchdog and close the device. */
    MU_GUARD_EFFECT_RESET, /* Reset the node now, for the reason 'reset.cause'. */
    /* 'text' is why the node might be reset soon; null: the danger is over. Stored without
     * blocking, it records the cause for the next boot. */
    MU_GUARD_EFFECT_DANGER,
    MU_GUARD_EFFECT_DISK,
    MU_GUARD_EFFECT_REPORT, /* The report has changed; see mu_guard_make_report(). */
    /* The answer to TEST. 'text' null: the watchdog was fed for the last time, and nothing
     * else is done to it until a WATCHDOG event with a fault ends the test. Else why the
     * test is refused. */
    MU_GUARD_EFFECT_TEST,
    MU_GUARD_EFFECT_TRACE,
    MU_GUARD_EFFECT_EXIT, /* A watchdog that was not closed before must keep running. */
};

struct mu_guard_effect {
    enum mu_guard_effect_type type;
    union {
        struct mu_guard_datagram send;
        struct mu_guard_memory memory;
        struct mu_span record;
        struct {
            int64_t timeout_ms;
            bool is_running;
        } open;
        struct {
            enum mu_guard_action action;
            const char *cause;
        } reset;
        const char *text;
        struct mu_guard_disk_request disk;
        struct {
            enum mu_trace_level level;
            const char *text;
        } trace;
    };
};

struct mu_guard_effects {
    const struct mu_guard_effect *items;
    uint32_t count;
};

struct mu_guard;

struct mu_guard *mu_guard_new(void);

/* Null is accepted. */
void mu_guard_free(struct mu_guard *guard);

void mu_guard_handle_event(struct mu_guard *guard, const struct mu_guard_event *event,
                           struct mu_guard_effects *ret_effects);

/* Returns when the next TIMER is due, or MU_INSTANT_NEVER. */
struct mu_instant mu_guard_next_timer(const struct mu_guard *guard);

/* Describes the guard as of the newest step. The strings are on 'arena'. */
void mu_guard_make_report(const struct mu_guard *guard, struct mu_arena *arena,
                          struct mu_guard_report *ret_report);

/* Returns whether the guard has a key, and so needs its UDP port. */
bool mu_guard_is_listening(const struct mu_guard *guard);

/* A witness has one guard for each key. Returns whether 'bytes' name the key of 'guard'. A
 * datagram that names no known key can be given to any guard, which answers that the key
 * is wrong. */
bool mu_guard_has_packet_key(const struct mu_guard *guard, struct mu_span bytes);

#endif /* MU_GUARD_GUARD_H */
