/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_API_API_PRIVATE_H
#define MU_DAEMON_API_API_PRIVATE_H

/* Api private: what the files of the api share.
 *
 * Answers are built from a 'struct mu_status_context', which is made once for a position
 * of the state and kept until the state or the time makes another plan.
 *
 * Any handler might run in a worker, and so changes the daemon only through
 * mu_api_worker_run_in_daemon(). */

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "api/authorize.h"
#include "base/arena.h"
#include "daemon/api/api.h"
#include "daemon/api/api_job_cache.h"
#include "daemon/api/api_worker.h"
#include "node/core.h"
#include "show/counts.h"
#include "show/load_series.h"
#include "show/notes.h"
#include "show/show.h"
#include "show/status_context.h"

/* Something that a client waits for. */
struct mu_api_waiter {
    uint64_t client;
    uint64_t request; /* Given by the host; 0: waits for idleness. */
    bool is_job;      /* The answer is about a job, and hides nothing. */
    bool is_for_facts; /* The answer is what the first node says. */
    uint32_t source_id; /* The node that is asked for job output; 0: none. */
    uint32_t relay_id;  /* Its executor at that time. */
    json_t *diagnostics; /* Of the review, masked for the client; or null. */
};

/* A client that waits for the end of a job. */
struct mu_api_job_waiter {
    uint64_t client; /* 0: the slot is free. */
    uint64_t job;
    uint64_t config_index; /* Of the configuration whose roles let it see the job. */
};

/* Each holds one of the daemon's few connections; further clients poll. */
enum { MU_API_JOB_WAITERS_COUNT = 16 };

/* A client that gets facts as they come. */
struct mu_api_node_query {
    uint64_t client;
    uint64_t request;
    uint64_t serial; /* Higher for a newer query; 0: the entry is free. */
    bool has_one_reply;
};

enum { MU_API_NODE_QUERIES_COUNT = 32 };

/* The client that tests the alerts, and what has come of it so far. */
struct mu_api_alert_test {
    uint64_t client;
    uint64_t number; /* Of the newest test. */
    json_t *results; /* Null: none is under way. */
};

/* The text of an answer that is asked for again and again, and what it was made
 * of: as long as that is the same only the time in it differs. */
struct mu_api_cache {
    char *text; /* In 'mapping', or else on the heap; null: none. */
    struct mu_mapping *mapping;
    bool is_cib;
    size_t size;
    size_t time_at; /* Where the time stands in it. */
    struct mu_digest reader; /* Of the credentials that it was filtered for, if it was. */
    uint64_t changes_count;
    uint64_t position;
    int64_t planned_ms; /* Wall clock. */
    bool is_quorate;
    enum mu_core_phase phase;
    uint32_t coordinator;
    bool is_idle;
    bool is_lease_expired;
    bool has_verdict;
    uint64_t readings_version;
    int64_t expiry_ms; /* Wall clock: the plan changes or a schedule becomes overdue then. */
};

enum mu_api_cache_slot {
    MU_API_CACHE_STATUS,
    MU_API_CACHE_CIB,
    MU_API_CACHE_FILTERED, /* The first of those for restricted clients. */
    MU_API_CACHES_COUNT = MU_API_CACHE_FILTERED + 8,
};

struct mu_api_access;

/* One request of one client; all borrowed. */
struct mu_api_call {
    uint64_t client;
    const struct mu_api_credentials *credentials;
    json_t *request;
};

struct mu_api {
    struct mu_api_host host;
    struct mu_arena arena;     /* Of the plan and its snapshot. */
    struct mu_arena scratch;   /* Of one answer. */
    struct mu_arena loads_arena; /* Of the loads in the sight. */
    struct mu_status_context sight; /* As of the newest look. */
    uint64_t seen_position;    /* For which the plan was made. */
    uint64_t seen_compactions; /* The plan borrows from the state. */
    const struct mu_state *seen_state;
    bool seen_quorate;
    bool has_plan;
    struct mu_api_waiter *waiters; /* On the heap. */
    uint32_t waiters_count;
    uint32_t waiters_capacity;
    struct mu_api_job_waiter job_waiters[MU_API_JOB_WAITERS_COUNT];
    bool is_waking; /* Their requests are being handled again, all in one turn of the loop. */
    struct mu_job_search *job_search; /* For the request that is being handled again. */
    struct mu_api_job_cache job_cache;
    uint64_t *subscribers; /* Clients that get events; on the heap. */
    uint32_t subscribers_count;
    uint32_t subscribers_capacity;
    struct mu_api_node_query surveyors[MU_API_NODE_QUERIES_COUNT]; /* The newest. */
    uint64_t node_queries_count;
    struct mu_api_alert_test alert_test;
    struct mu_api_access *access;
    struct mu_api_workers *workers;
    char *host_info;        /* In a worker, the reply to all its queries; on the heap. */
    int64_t frozen_ms;      /* In a worker, the wall clock at its start; otherwise 0. */
    uint64_t changes_count; /* Calls of mu_api_sight_glance(). */
    struct mu_counts counts;
    struct mu_api_cache caches[MU_API_CACHES_COUNT];
    struct mu_notes *history;
    struct mu_load_series load_series;
    bool has_caught_up; /* Another node was asked what we have missed. */
    struct mu_arena origins_arenas[2]; /* One holds 'origins'. */
    unsigned origins_at;       /* Which one. */
    struct mu_origins origins; /* Of the configuration last shown. */
};

/* Looks at the core: makes the plan for what is known now, unless it is the
 * one that is there. */
const struct mu_status_context *mu_api_sight_look(struct mu_api *api);

/* What the core knows now. It has a plan only if one was made for the present state. */
const struct mu_status_context *mu_api_sight_facts(struct mu_api *api);

/* Brings the verdict up to date for the next request, if the cluster is idle. */
void mu_api_sight_refresh(struct mu_api *api);

/* The same without a plan, which is dropped: the next look makes one. */
const struct mu_status_context *mu_api_sight_glance(struct mu_api *api);

/* Finds out who set the overrides of the newest configuration, once for each;
 * the sight has it then. To be called after mu_api_sight_look(). */
void mu_api_override_look(struct mu_api *api);

/* Return the whole answer to "status", or to "cib" with the status in it, as
 * text, which is the api's until the next call; null when it cannot be made. */
const char *mu_api_cache_status(struct mu_api *api, size_t *ret_size);
const char *mu_api_cache_cib(struct mu_api *api, size_t *ret_size);

/* Keeps 'text' as the status for 'who', made from the result of mu_api_cache_status(). */
void mu_api_cache_keep(struct mu_api *api, const struct mu_api_credentials *who, const char *text);

/* Takes 'text', which is on the heap, as the CIB for 'who', made from the present sight. */
void mu_api_cache_keep_cib(struct mu_api *api, const struct mu_api_credentials *who, char *text);

/* Returns whether the request in 'task' was cheap enough to be handled at once. */
bool mu_api_answer_cheaply(struct mu_api *api, const struct mu_api_task *task);

/* Returns whether a cached response to 'call' was sent. */
bool mu_api_cache_respond(struct mu_api *api, const struct mu_api_call *call,
                          const struct mu_request_kind *kind);

/* The credentials of the clients. Every text to a client passes through api_access.c. */
struct mu_api_access *mu_api_access_new(void);
void mu_api_access_free(struct mu_api_access *access);
void mu_api_access_remove_client(struct mu_api_access *access, uint64_t client);

/* Keeps the credentials for later responses and events. Returns false without memory. */
bool mu_api_access_add_client(struct mu_api_access *access, uint64_t client,
                            const struct mu_api_credentials *credentials);

/* Returns the credentials of 'client', or null if it has sent no request. */
const struct mu_api_credentials *mu_api_access_find_credentials(const struct mu_api_access *access,
                                                    uint64_t client);

/* Returns what restricts 'who' now; valid until the next text is sent to any client. */
struct mu_authorize_client mu_api_access_get_permissions(struct mu_api *api,
                                                const struct mu_api_credentials *who);

/* Evaluates the ACLs for 'who' if that is cheap; later workers inherit the result. Returns whether
 * the event loop may call mu_api_access_get_permissions(). */
bool mu_api_access_precompute_acls(struct mu_api *api, const struct mu_api_credentials *who);

/* Tells a client what it may not, and which rule says so: its own name and roles are
 * no secret from it. */
void mu_api_access_refuse(struct mu_api *api, uint64_t client, int error,
                          const char *text);

/* Runs 'handler', and logs the user if the request is privileged; see api/access_log.h. */
void mu_api_access_run_logged(struct mu_api *api, const struct mu_api_call *call,
                              void (*handler)(struct mu_api *, const struct mu_api_call *));

/* Send a response or an event without what the client may not see. */
void mu_api_access_respond(struct mu_api *api, uint64_t client, const char *text,
                           size_t size);
void mu_api_access_send_event(struct mu_api *api, uint64_t client, const char *text,
                          size_t size);

/* Sends a response that needs no further filtering, after any earlier output. */
void mu_api_access_send(struct mu_api *api, uint64_t client, const char *text, size_t size);

/* As mu_api_access_respond(), and passes the filtered text to mu_api_cache_keep(). */
void mu_api_access_respond_status(struct mu_api *api, uint64_t client, const char *text,
                                  size_t size);

/* Begins a test of the alert 'id' (null: of all) for 'client'; the answer comes when
 * all of it is done. Negative errno when there is nothing to test, with a
 * sentence. */
MU_NODISCARD int mu_api_alerts_start_test(struct mu_api *api, uint64_t client,
                                     const char *id, struct mu_errbuf *err);

/* Answers a client with what tells nothing of the cluster; takes the reference. */
void mu_api_access_respond_unfiltered(struct mu_api *api, uint64_t client, json_t *result);

typedef void mu_api_handler(struct mu_api *api, const struct mu_api_call *call);

/* Handles the request "recorded". */
mu_api_handler mu_api_recorded_handle_request;

/* Passes the newest sight to the recording. */
void mu_api_recorded_record_status(struct mu_api *api);

/* Returns null for a request that goes to the core; see lib/api/request.h. */
mu_api_handler *mu_api_answer_find_handler(const struct mu_request_kind *kind);

/* Answers a client; takes the reference to 'result'. */
void mu_api_respond(struct mu_api *api, uint64_t client, json_t *result);

/* The same with what 'make' returns as a whole, with an error, and with why this node
 * cannot answer yet. */
void mu_api_respond_text(struct mu_api *api, uint64_t client,
                         const char *(*make)(struct mu_api *api,
                                             size_t *ret_size));
void mu_api_respond_error(struct mu_api *api, uint64_t client, int error,
                          const char *text);
void mu_api_respond_not_ready(struct mu_api *api, uint64_t client);

/* Lets a client wait for the answer to 'request' (0: for idleness), or get events.
 * False when too many do. */
bool mu_api_wait(struct mu_api *api, uint64_t client, uint64_t request);
bool mu_api_subscribe(struct mu_api *api, uint64_t client);

/* What the cluster agrees on, or null before this node knows. */
const struct mu_state *mu_api_state(struct mu_api *api);

/* Releases what is kept. */
void mu_api_cache_done(struct mu_api *api);

#endif /* MU_DAEMON_API_API_PRIVATE_H */
