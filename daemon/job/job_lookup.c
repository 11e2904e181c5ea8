/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_lookup.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "base/field.h"
#include "base/size.h"
#include "replica/state.h"
#include "sys/clock.h"

enum {
    LOOKUPS_COUNT_MAX = 64, /* One for each client. */
    SOURCE_MS = 5000,       /* For one archive. */
    TOTAL_MS = 20000,       /* Less than a client waits. */
};
#define ARENA_SIZE_MAX MU_SIZE_GIB(4)

struct lookup {
    struct mu_job_lookups *owner;
    struct mu_job_search search;
    struct mu_arena arena;
    struct mu_loop_timer deadline; /* For the archive that is being read. */
    struct mu_instant end;
    bool is_active;
    bool is_reading;   /* The archiver will call back; the slot is not free until then. */
    uint32_t node_id;  /* The other node that was asked last; 0: none yet. */
    uint64_t request;  /* The query that awaits a reply; 0: none. */
    const char *known; /* All that has been found, as an answer. */
};

struct mu_job_lookups {
    struct mu_job_lookup_config config;
    struct lookup lookups[LOOKUPS_COUNT_MAX];
};

/* The query of another node, while the archive is read. */
struct service {
    const struct mu_job_lookups *owner;
    char node[MU_NAME_SIZE_MAX];
    uint64_t request;
    uint64_t known;
};

static uint64_t
answer_digest(const char *answer)
{
    return mu_digest_of(answer, strlen(answer)).low;
}

static const struct mu_state *
cluster_state_get(const struct lookup *lookup)
{
    return mu_core_get_state(lookup->owner->config.core);
}

static bool
is_page_complete(const struct lookup *lookup)
{
    const struct mu_job_search *search = &lookup->search;

    for (uint64_t id = mu_job_results_page_start(&search->query); id <= search->query.id; id++) {
        const struct mu_job *job = mu_job_table_find(&cluster_state_get(lookup)->jobs, id);
        const struct mu_job_results *results = mu_job_results_find(&search->list, id, 0);
        bool lacks_failure = job && mu_job_outcome(job) == MU_JOB_OUTCOME_FAILED &&
                             (!results || results->ends.count == 0);

        if (job ? lacks_failure : !results || !results->is_ok) {
            return false;
        }
    }
    return true;
}

/* Whether no archive can know more than one in which 'successes' tasks have succeeded. */
static bool
is_complete(const struct lookup *lookup, uint32_t successes)
{
    const struct mu_job_results_query *query = &lookup->search.query;
    const struct mu_job *job = mu_job_table_find(&cluster_state_get(lookup)->jobs, query->id);
    const struct mu_job_results *results =
        mu_job_results_find(&lookup->search.list, query->id, query->submitted_ms);
    uint32_t tasks = results ? mu_job_results_count_tasks(results, query) : 0;

    if (query->is_page) {
        return is_page_complete(lookup);
    }
    if (!results || (!job && !results->is_ok)) {
        return false;
    }
    return successes == tasks ||
           (job && tasks == job->parts && job->failed.count == 0 && successes == job->counts.ok);
}

static void
lookup_finish(struct lookup *lookup)
{
    const struct mu_job_lookup_config *config = &lookup->owner->config;

    mu_loop_timer_disarm(&lookup->deadline);
    config->found(config->user, &lookup->search);
    mu_arena_done(&lookup->arena);
    lookup->is_active = false;
    lookup->request = 0;
}

static const struct mu_state_node *
node_next(const struct lookup *lookup)
{
    const struct mu_state *state = cluster_state_get(lookup);
    uint32_t own_id = mu_core_get_node_id(lookup->owner->config.core);
    const struct mu_state_node *next = NULL;

    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];

        if (node->id > lookup->node_id && node->id != own_id && (!next || node->id < next->id)) {
            next = node;
        }
    }
    return next;
}

static void
unanswered_node_record(struct lookup *lookup, uint32_t node_id)
{
    const struct mu_state_node *node = mu_state_find_node(cluster_state_get(lookup), node_id);

    if (node) {
        lookup->search.unasked = mu_arena_strdup(&lookup->arena, node->name);
    }
}

/* Sends the query to the next node that has an archive, or else finishes. */
static void
next_node_query(struct lookup *lookup)
{
    const struct mu_job_lookup_config *config = &lookup->owner->config;
    struct mu_node_query query = {.type = MU_NODE_QUERY_JOB_RESULTS,
                                  .text = mu_job_results_query_format(&lookup->search.query,
                                                                      answer_digest(lookup->known),
                                                                      &lookup->arena)};

    for (const struct mu_state_node *node; (node = node_next(lookup));) {
        const struct mu_state_member *member =
            mu_state_find_member(cluster_state_get(lookup), node->id);

        lookup->node_id = node->id;
        mu_text_format(query.node, sizeof(query.node), "%s", node->name);
        lookup->request = member && !mu_instant_is_due(lookup->end, mu_clock_now())
                              ? config->query(config->user, &query)
                              : 0;
        if (lookup->request != 0) {
            mu_loop_timer_arm(&lookup->deadline, mu_instant_after(mu_clock_now(), SOURCE_MS));
            return;
        }
        unanswered_node_record(lookup, node->id);
    }
    lookup_finish(lookup);
}

static void
answer_merge(struct lookup *lookup, const char *answer, uint32_t successes)
{
    struct mu_job_search *search = &lookup->search;

    if (answer[0]) {
        mu_job_results_read(&search->list, &lookup->arena, answer, strlen(answer));
        lookup->known = mu_job_results_format_reply(&search->list, &search->query, &lookup->arena);
    }
    if (!answer[0] || !is_complete(lookup, successes)) {
        next_node_query(lookup);
        return;
    }
    search->unasked = NULL;
    if (search->query.is_page) { /* No node was asked what lies below the page. */
        search->list.older = mu_job_results_page_start(&search->query) - 1;
    }
    lookup_finish(lookup);
}

static void
on_local_archive_read(void *user, const char *answer, uint32_t successes)
{
    struct lookup *lookup = user;

    lookup->is_reading = false;
    if (answer && lookup->is_active && lookup->node_id == 0) {
        answer_merge(lookup, answer, successes);
    }
}

static void
on_deadline(void *user)
{
    struct lookup *lookup = user;

    unanswered_node_record(lookup, lookup->node_id
                                       ? lookup->node_id
                                       : mu_core_get_node_id(lookup->owner->config.core));
    next_node_query(lookup);
}

bool
mu_job_lookups_start(struct mu_job_lookups *lookups, const struct mu_job_search *search)
{
    for (size_t i = 0; i < LOOKUPS_COUNT_MAX; i++) {
        struct lookup *lookup = &lookups->lookups[i];

        if (lookup->is_active || lookup->is_reading) {
            continue;
        }
        if (!mu_job_archiver_read(lookups->config.archiver, &search->query, on_local_archive_read,
                                  lookup)) {
            return false;
        }
        *lookup = (struct lookup){.owner = lookups,
                                  .end = mu_instant_after(mu_clock_now(), TOTAL_MS),
                                  .is_active = true,
                                  .is_reading = true,
                                  .known = ""};
        mu_arena_init(&lookup->arena, ARENA_SIZE_MAX);
        lookup->search =
            (struct mu_job_search){.query = search->query,
                                   .client = search->client,
                                   .request = mu_arena_strdup(&lookup->arena, search->request),
                                   .arena = &lookup->arena};
        mu_loop_timer_init(&lookup->deadline, lookups->config.loop, on_deadline, lookup);
        mu_loop_timer_arm(&lookup->deadline, mu_instant_after(mu_clock_now(), SOURCE_MS));
        return true;
    }
    return false;
}

bool
mu_job_lookups_take_reply(struct mu_job_lookups *lookups, const struct mu_effect_node_query *reply)
{
    for (size_t i = 0; reply->request != 0 && i < LOOKUPS_COUNT_MAX; i++) {
        struct lookup *lookup = &lookups->lookups[i];
        const char *answer;
        json_t *json;

        if (lookup->request != reply->request) {
            continue;
        }
        json = json_loads(reply->facts, 0, NULL);
        answer = mu_field_text(json, "job_results");
        answer_merge(lookup, answer ? answer : "", (uint32_t)mu_field_number(json, "successes"));
        json_decref(json);
        return true;
    }
    return false;
}

static void
on_peer_answer_ready(void *user, const char *answer, uint32_t successes)
{
    struct service *service = user;
    const struct mu_job_lookup_config *config = &service->owner->config;
    json_t *json = answer ? json_pack("{s:s, s:I}", "job_results",
                                      answer_digest(answer) == service->known ? "" : answer,
                                      "successes", (json_int_t)successes)
                          : NULL;
    char *text = json ? json_dumps(json, JSON_COMPACT) : NULL;

    if (text) {
        config->reply(
            config->user,
            &(struct mu_effect_node_query){.node = service->node, .request = service->request},
            text);
    }
    free(text);
    json_decref(json);
    free(service);
}

void
mu_job_lookups_handle_query(struct mu_job_lookups *lookups,
                            const struct mu_effect_node_query *effect, const char *text)
{
    struct service *service = calloc(1, sizeof(*service));
    struct mu_job_results_query query;

    if (!service) {
        return;
    }
    service->owner = lookups;
    service->request = effect->request;
    mu_text_format(service->node, sizeof(service->node), "%s", effect->node);
    if (!mu_job_results_query_parse(text, &query, &service->known) ||
        !mu_job_archiver_read(lookups->config.archiver, &query, on_peer_answer_ready, service)) {
        free(service);
    }
}

struct mu_job_lookups *
mu_job_lookups_new(const struct mu_job_lookup_config *config)
{
    struct mu_job_lookups *lookups = calloc(1, sizeof(*lookups));

    if (lookups) {
        lookups->config = *config;
    }
    return lookups;
}

void
mu_job_lookups_free(struct mu_job_lookups *lookups)
{
    for (size_t i = 0; lookups && i < LOOKUPS_COUNT_MAX; i++) {
        if (lookups->lookups[i].is_active) {
            mu_loop_timer_disarm(&lookups->lookups[i].deadline);
            mu_arena_done(&lookups->lookups[i].arena);
        }
    }
    free(lookups);
}
