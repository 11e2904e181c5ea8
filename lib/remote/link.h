/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REMOTE_LINK_H
#define MU_REMOTE_LINK_H

/* Link: the frames that an executor and a remote daemon send each other.
 *
 * A link carries whole frames in order. The transport adds the length of each and never looks
 * inside. See muster-protocol(7), REMOTE NODES.
 *
 * Invariant: decoding is total, and no frame of a remote daemon names a node. The version at
 * the start of TAKE, and all of REFUSED, keep their encoding in every later version. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/attr.h"
#include "base/span.h"
#include "model/exec_request.h"

enum {
    MU_LINK_VERSION = 3,          /* The newest that this release supports. */
    MU_LINK_VERSION_MIN = 1,      /* The oldest. */
    MU_LINK_VERSION_WATCHDOG = 2, /* A BEAT can describe the watchdog. */
    /* From this version on, a request can have an open timeout. */
    MU_LINK_VERSION_OPEN_TIMEOUT = 2,
    MU_LINK_VERSION_HEALTH_CHECK = 2, /* A request can be a health check. */
    MU_LINK_VERSION_ADDRESSES = 2,    /* The node monitors the links of addresses. */
    MU_LINK_VERSION_MACHINE_ID = 2,   /* A WELCOME can identify the machine. */
    MU_LINK_VERSION_JOB_KINDS = 2,    /* An order can be of a wide job or a map. */
    MU_LINK_VERSION_IN_USE = 3,       /* A REFUSED can report a newer link. */
    MU_LINK_PORT = 3121,
    MU_LINK_SIZE_MAX = 4 << 20,        /* From an executor. */
    MU_LINK_REMOTE_SIZE_MAX = 1 << 20, /* From a remote daemon. */
    MU_LINK_NAMES_SIZE_MAX = 8 << 10,  /* A list of parameter names in a result. */
    MU_LINK_BEAT_MS = 1000,
    MU_LINK_SILENCE_MS = 3000, /* An executor gives up a link that is silent for so long. */
};

/* E: sent by the executor. R: sent by the remote daemon. */
enum mu_link_frame_type {
    MU_LINK_TAKE,    /* E, first: makes this link the only one. */
    MU_LINK_REFUSED, /* R, last: 'text' is the cause and the remedy. */
    MU_LINK_WELCOME, /* R, first. */
    MU_LINK_BEAT,    /* E and R, every second. */
    MU_LINK_DO,      /* E: runs the operation 'number'. */
    MU_LINK_KILL,    /* E: cancels the operation 'number'. */
    MU_LINK_DONE,    /* R: the result of the operation 'number'. */
    MU_LINK_NEWS,    /* R: the resource 'text' has changed. */
    MU_LINK_LEAVE,   /* R: the daemon was asked to stop. */
    MU_LINK_BYE,     /* E, last: the connection was stopped in order. */
    MU_LINK_MOVED,   /* R, last: another link has sent TAKE. */
    MU_LINK_JOB,     /* E and R: 'payload' concerns jobs, load or node queries. */
    MU_LINK_ASK,     /* R: 'payload' belongs to the API request 'number'. */
    MU_LINK_ANSWER,  /* E: 'payload' belongs to the answer to the request 'number'. */
};

enum { MU_LINK_TYPES_COUNT = MU_LINK_ANSWER + 1 };

/* Identifies a link in the cluster: the operation that has started its connection. A later
 * link has a higher number. All zero: none. */
struct mu_link_number {
    uint64_t epoch;
    uint64_t op_id;
};

/* The terms of a lease. All zero: there is none. */
struct mu_link_terms {
    int64_t lease_ms;
    int64_t watchdog_ms;
};

struct mu_link_take {
    uint32_t version_min; /* The versions that the executor supports. */
    uint32_t version_max;
    const char *cluster;  /* Its identity. */
    const char *executor; /* Its node name. */
    const char *node;     /* The name of the remote node. */
    uint32_t node_id;
    struct mu_link_number link;
};

struct mu_link_welcome {
    uint32_t version;    /* The version of this link. */
    const char *release; /* Of the daemon, for users. */
    const char *boot_id;
    uint64_t machine_id; /* 0: unknown. */
    uint64_t incarnation;
    struct mu_link_number previous; /* The newest link on which this daemon got an operation. */
    uint64_t sequence;              /* The highest that it has received. */
    uint32_t processors;
    struct mu_link_terms terms; /* In force. */
};

/* For users only; as in struct mu_lease_status. */
struct mu_link_watchdog {
    const char *name;
    const char *timing;
    const char *last_test;
};

struct mu_link_beat {
    uint64_t number;            /* R: counts up. E: the BEAT from which a lease runs; or 0. */
    struct mu_link_terms terms; /* R: in force. E: granted, unless 'number' is 0. */
    bool is_empty;              /* Nothing runs on the node, and nothing is about to. */
    /* Each direction has its own field at this place of the frame. */
    union {
        uint64_t received_count; /* R: the BEAT frames that it has read on this link. */
        uint64_t pause_ms;       /* E: see ring/pause.h. Release 0.4 sends 0, and ignores it. */
    };
    const char *fault; /* R: why the wanted terms are not in force; or empty. */
    bool has_watchdog; /* R: it has tried to open its watchdog. */
    struct mu_link_watchdog watchdog;
};

/* With a sequence, an operation runs at most once however often it is sent. */
struct mu_link_do {
    uint64_t sequence; /* 0: one more run of a recurring operation. */
    bool is_removed;   /* The parameters of the resource's last operation take precedence. */
    int64_t probe_ms;  /* A stop: probe for so long first, and skip it if nothing runs; or 0. */
    uint32_t planned_count; /* So many pairs at the end of 'meta' are kept for repetitions. */
    /* Without 'exec_id' and what concerns fencing. 'replica_key' is all that follows the other
     * fields, so that the sender's transport can append it to the encoded frame. */
    struct mu_exec_request request;
};

struct mu_link_done {
    struct mu_exec_result result; /* Without 'exec_id' and 'output'. */
    const struct mu_pair *params; /* With which an operation with a sequence has run. */
    uint32_t params_count;
    bool has_moved; /* A live migration from this node has started that no executor knows of. */
};

struct mu_link_frame {
    enum mu_link_frame_type type;
    bool is_in_use;  /* REFUSED: this cluster has recently used a newer link. */
    uint64_t number; /* DO, KILL, DONE, ASK, ANSWER. */
    union {
        struct mu_link_take take;
        struct mu_link_welcome welcome;
        struct mu_link_beat beat;
        struct mu_link_do run;
        struct mu_link_done done;
        const char *text;
        struct mu_span payload;
    };
};

/* Null strings are encoded as empty ones. */
struct mu_span mu_link_frame_encode(struct mu_arena *arena, const struct mu_link_frame *frame);

/* Returns false if 'bytes' are no frame. Everything is copied to 'arena'. Strings of a request
 * or result that can be null are null if empty; no other string is. Of a TAKE whose versions are
 * not supported, only these are read. */
MU_NODISCARD bool mu_link_frame_decode(struct mu_arena *arena, struct mu_span bytes,
                                       struct mu_link_frame *ret_frame);

/* Returns "TAKE", "BEAT", ... */
const char *mu_link_frame_name(enum mu_link_frame_type type);

static inline bool
mu_link_terms_equal(struct mu_link_terms a, struct mu_link_terms b)
{
    return a.lease_ms == b.lease_ms && a.watchdog_ms == b.watchdog_ms;
}

/* Returns whether the probe before a stop has shown that the stop is not needed. */
bool mu_link_probe_found_inactive(const struct mu_exec_result *probe);

/* Returns whether a probe has found the resource running. */
bool mu_link_is_running(const struct mu_exec_result *probe);

/* Returns the result to report for the stop after such a probe. The replicas have not seen the
 * probe and would take "not installed" for a success, so it becomes a generic error. */
struct mu_exec_result mu_link_correct_stop_result(const struct mu_exec_result *stop);

/* Returns less than, equal to or more than 0 if 'a' is older, the same or newer. */
int mu_link_compare_age(struct mu_link_number a, struct mu_link_number b);

#endif /* MU_REMOTE_LINK_H */
