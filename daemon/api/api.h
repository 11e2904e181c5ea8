/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_API_API_H
#define MU_DAEMON_API_API_H

/* Api: what does the JSON text of a client mean, and what is the answer?
 *
 * Reads the replicated state for questions, turns wishes into request events,
 * and matches the core's replies to the clients that wait. It knows no
 * sockets and no ring; its host carries text in and out.
 *
 * Each request gets exactly one response, at once or later. After a client is
 * gone nothing is sent to it; a send to an unknown client is ignored by the
 * host. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "alert/alert.h"
#include "api/credentials.h"
#include "api/node_query.h"
#include "daemon/services/alerts.h"
#include "daemon/services/resilience.h"
#include "node/core.h"
#include "node/effect.h"
#include "node/event.h"
#include "sys/mapping.h"

struct mu_agent_host;
struct mu_job_search;
struct mu_loop;
struct mu_recorded_query;

/* What the api may ask of the daemon around it. */
struct mu_api_host {
    void *context; /* First argument of the functions below. */

    /* For the workers. Null: all work is done at once. */
    struct mu_loop *loop;

    /* Closes the connection to 'client'; 'cause' is a constant. Required with 'loop'. */
    void (*disconnect)(void *context, uint64_t client, const char *cause);

    /* Queues a response to 'client'; 'json' is borrowed. */
    void (*respond)(void *context, uint64_t client, struct mu_mapping_text json);

    /* Queues an event to 'client'; 'json' is copied. */
    void (*notify)(void *context, uint64_t client, const char *json,
                   size_t size);

    /* Queues 'request' as an event for the core and returns the number that it
     * was given in place of 'request->request'; 0 when the queue is full. All
     * that it points to is copied. mu_api_reply() brings the answer. */
    uint64_t (*submit)(void *context, const struct mu_request *request);

    /* The same for what a client wants of jobs; 'entry' is copied. */
    uint64_t (*job)(void *context, uint64_t client, const struct mu_job_entry *entry);

    /* The same for a query JOB_OUTPUT; mu_api_node_reply() brings the chunk. */
    uint64_t (*job_output)(void *context, uint64_t client, const struct mu_node_query *query);

    /* Searches the job archives; mu_api_job_found() brings the answer. Returns false if too
     * many searches are in progress. May be left out. */
    bool (*job_search)(void *context, const struct mu_job_search *search);

    /* Returns the reply to the query HOST_INFO on the heap, or null. It runs in a worker. */
    char *(*host_info)(void *context);

    /* Returns where the agents are. May be left out. */
    const struct mu_agent_host *(*agent_host)(void *context);

    /* Sends 'text' as the reply to 'query'. */
    void (*node_reply)(void *context, const struct mu_effect_node_query *query, const char *text);

    /* The node's core, for reading. */
    const struct mu_core *(*core)(void *context);

    /* The wall clock, in milliseconds since 1970. */
    int64_t (*wall_ms)(void *context);

    /* Corosync's totem.cluster_name, or null. May be left out. */
    const char *(*cluster_name)(void *context);

    /* A sentence when the daemon cannot do its work ("waiting for Corosync:
     * ..."), or null. */
    const char *(*trouble)(void *context);

    /* Tells whether that trouble is likely to end within seconds, as it does
     * while node and Corosync start. May be left out. */
    bool (*is_joining)(void *context);

    /* What the cluster would survive, or null when that is not known yet. May
     * be left out. */
    const struct mu_resilience_answer *(*outlook)(void *context);

    /* Brings the verdict up to date if that is cheap. A worker has no event loop. May be left
     * out. */
    void (*outlook_refresh)(void *context, bool is_worker);

    /* Votes, results of fence checks and state disks. May be left out. */
    struct mu_readings (*readings)(void *context);

    /* Returns whether the daemon itself makes routine requests from 'pid'. May be left out. */
    bool (*is_own_process)(void *context, int pid);

    /* Whether this node hears nothing of its cluster. */
    bool (*is_lease_expired)(void *context);
    /* What Corosync tells monitoring; see daemon/corosync/ring_facts.h. A new reference, or
     * null. May be left out. */
    struct json_t *(*ring_facts)(void *context);

    /* Gets what the status is made of, whenever that might have changed. May be left out. */
    void (*observe)(void *context, const struct mu_status_context *sight);

    /* Returns the response to 'query' on the heap, or null. May be left out. */
    char *(*replay)(void *context, const struct mu_recorded_query *query);

    /* Keeps a line for mu_api_recall() of the next daemon; copied. May be left
     * out. */
    void (*keep)(void *context, const char *line, size_t size);

    /* Runs the alert 'id' (null: all) as a test; mu_api_alert_tested() brings what
     * comes of it. Returns how many runs there will be. May be left out. */
    uint32_t (*alert_test)(void *context, const char *id, uint64_t test);
};

struct mu_api;

/* Allocates an api; 'host' is copied. Null when there is no memory. */
struct mu_api *mu_api_new(const struct mu_api_host *host);

/* Releases 'api'; null is accepted. */
void mu_api_free(struct mu_api *api);

/* Takes up a line that a daemon before this one kept; before all else. */
void mu_api_recall(struct mu_api *api, const char *line, size_t size);

/* Handles one request: 'size' bytes of text at 'json', hostile, followed by a
 * NUL that is not counted. Answers through the host. */
void mu_api_request(struct mu_api *api, uint64_t client,
                    const struct mu_api_credentials *credentials,
                    const char *json, size_t size);

/* The client's connection is closed: forget what it waits for. A change that it has sent
 * is still made. */
void mu_api_client_gone(struct mu_api *api, uint64_t client);

/* The core has answered a request that was submitted. */
void mu_api_reply(struct mu_api *api, const struct mu_effect_reply *reply);

/* A node has answered a survey that was submitted: its client is told. */
void mu_api_node_reply(struct mu_api *api, const struct mu_effect_node_query *facts);

/* Replies to the query HOST_INFO from a worker, which examines every agent and unit. */
void mu_api_query_host(struct mu_api *api, const struct mu_effect_node_query *query);

/* A search of the job archives has finished. */
void mu_api_job_found(struct mu_api *api, struct mu_job_search *search);

/* Returns the reply to the query HISTORY as JSON text on the heap, or null. */
char *mu_api_missed(const struct mu_api *api, const char *since);

/* One run of an alert test has ended, or, with null, all have. */
void mu_api_alert_tested(struct mu_api *api, uint64_t number,
                         const struct mu_alerts_result *result);

/* The state may have changed: tell those who subscribed. Called at most once
 * for each batch of steps. */
void mu_api_changed(struct mu_api *api);

/* Called after every step that changes the state; see mu_notes_track_operations(). */
void mu_api_track_operations(struct mu_api *api, const struct mu_state *state);

/* Takes a sample of the load of all nodes. Must be called at least once per minute. */
void mu_api_record_load(struct mu_api *api);

/* Calls the host's observe(), for what changes without an event. */
void mu_api_recorded_poll(void *context);

/* Counts finished jobs for the metrics. */
void mu_api_count_jobs(struct mu_api *api, const struct mu_job_finish *first);

/* Finds out how things stand. What is returned is the api's until the next call of any
 * function here. */
struct mu_alert_health mu_api_stand(struct mu_api *api);

#endif /* MU_DAEMON_API_API_H */
