/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Cache: status and CIB are asked for by people, monitoring, screens and
 * agents, mostly while nothing changes. Making the text of a thousand resources
 * takes longer than all else that a client waits for. */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/json_text.h"
#include "api/response.h"
#include "base/text.h"
#include "base/time.h"
#include "daemon/api/api_private.h"
#include "replica/job_health.h"

enum { SECONDS_LENGTH = 10 }; /* Digits of the seconds since 1970. */

/* What stands before the time. */
static const char status_head[] = "{\"result\":{\"now\":\"";
static const char cib_head[] = "execution-date=\\\"";

static bool
has_verdict(const struct mu_status_context *sight)
{
    return sight->outlook && sight->outlook->is_current;
}

/* A daemon in trouble tells of it in words that may change at any time. */
static bool
is_good(const struct mu_api *api, const struct mu_api_cache *cache)
{
    const struct mu_status_context *sight = &api->sight;

    return cache->text && !sight->trouble && sight->state &&
           cache->position == sight->state->position && sight->wall_ms >= cache->planned_ms &&
           cache->is_quorate == sight->is_quorate &&
           sight->wall_ms < cache->expiry_ms && cache->is_lease_expired == sight->is_lease_expired &&
           cache->has_verdict == has_verdict(sight) &&
           cache->readings_version == sight->readings.version &&
           cache->changes_count == api->changes_count &&
           cache->phase == sight->phase &&
           cache->coordinator == sight->coordinator &&
           cache->is_idle == sight->is_idle && cache->time_at > 0 &&
           cache->time_at + MU_TIME_SIZE <= MU_MAPPING_HEAD_SIZE &&
           cache->size > cache->time_at + MU_TIME_SIZE;
}

/* Returns the text with the present time in it; null if it is outdated. */
static const char *
reuse(struct mu_api *api, enum mu_api_cache_slot slot)
{
    struct mu_api_cache *cache = &api->caches[slot];
    const struct mu_status_context *sight = mu_api_sight_facts(api);
    char now[MU_TIME_SIZE];

    if (!is_good(api, cache)) {
        return NULL;
    }
    if (cache->is_cib) {
        mu_text_format(now, sizeof(now), "%0*" PRId64, SECONDS_LENGTH, sight->wall_ms / 1000);
    } else {
        mu_time_format(sight->wall_ms, now);
    }
    memcpy(cache->text + cache->time_at, now, strlen(now));
    return cache->text;
}

static void
text_release(struct mu_api_cache *cache)
{
    if (cache->mapping) {
        mu_mapping_unref(cache->mapping);
    } else {
        free(cache->text);
    }
    cache->mapping = NULL;
    cache->text = NULL;
}

struct entry {
    enum mu_api_cache_slot slot;
    struct mu_api_cache cache;
};

static void
entry_adopt(struct mu_api *api, const struct mu_api_task *task)
{
    const struct entry *entry = task->data;
    struct mu_api_cache *cache = &api->caches[entry->slot];

    if (entry->cache.changes_count == api->changes_count) {
        text_release(cache);
        *cache = entry->cache;
        cache->mapping = mu_mapping_ref(mu_api_worker_find_results_mapping(api, task->text));
        cache->text = cache->mapping->data + (task->text - cache->mapping->data);
    }
}

/* Takes the text of 'cache', which is on the heap and may be null. */
static void
store(struct mu_api *api, enum mu_api_cache_slot slot, struct mu_api_cache cache)
{
    const char *head = cache.is_cib ? cib_head : status_head;
    const char *at = cache.text ? strstr(cache.text, head) : NULL;

    cache.time_at = at ? (size_t)(at - cache.text) + strlen(head) : 0;
    cache.size = cache.text ? strlen(cache.text) : 0;
    cache.mapping = NULL;
    text_release(&api->caches[slot]);
    api->caches[slot] = cache;
    if (api->frozen_ms && at) {
        mu_api_worker_run_in_daemon(api, &(struct mu_api_task){entry_adopt, 0, &(struct entry){slot, cache},
                                                       sizeof(struct entry), cache.text,
                                                       cache.size});
    }
}

/* For 'text', which was made of the present sight. Without a plan it is used only once. */
static struct mu_api_cache
cache_make(struct mu_api *api, bool is_cib, char *text)
{
    const struct mu_status_context *sight = &api->sight;
    struct mu_api_cache cache = {.text = text,
                                 .is_cib = is_cib,
                                 .changes_count = api->changes_count,
                                 .is_quorate = sight->is_quorate,
                                 .phase = sight->phase,
                                 .coordinator = sight->coordinator,
                                 .is_idle = sight->is_idle,
                                 .is_lease_expired = sight->is_lease_expired,
                                 .has_verdict = has_verdict(sight),
                                 .readings_version = sight->readings.version};

    if (api->has_plan && !sight->trouble) {
        cache.position = sight->state->position;
        cache.planned_ms = sight->snapshot->now_ms;
        cache.expiry_ms = mu_job_health_list_schedules(sight->state, sight->wall_ms, &api->scratch)
                              .next_change_ms;
        if (sight->plan->next_change_ms < cache.expiry_ms) {
            cache.expiry_ms = sight->plan->next_change_ms;
        }
    }
    return cache;
}

const char *
mu_api_cache_status(struct mu_api *api, size_t *ret_size)
{
    if (!reuse(api, MU_API_CACHE_STATUS)) {
        const struct mu_status_context *sight = mu_api_sight_look(api);
        json_t *answer;

        mu_api_override_look(api);
        answer = mu_response_make_result(mu_show_status(sight, &api->scratch));
        store(api, MU_API_CACHE_STATUS,
              cache_make(api, false, mu_json_text_make(answer)));
        if (!api->frozen_ms) { /* A worker is about to exit. */
            json_decref(answer);
        }
    }
    *ret_size = api->caches[MU_API_CACHE_STATUS].size;
    return api->caches[MU_API_CACHE_STATUS].text;
}

const char *
mu_api_cache_cib(struct mu_api *api, size_t *ret_size)
{
    if (!reuse(api, MU_API_CACHE_CIB)) {
        struct mu_span xml = {0};
        json_t *rest = mu_show_cib_apart(mu_api_sight_look(api), true, &api->scratch, &xml);

        store(api, MU_API_CACHE_CIB,
              cache_make(api, true, mu_response_with_xml(xml, rest, ret_size)));
    }
    *ret_size = api->caches[MU_API_CACHE_CIB].size;
    return api->caches[MU_API_CACHE_CIB].text;
}

/* Returns the slot of 'reader', or else the oldest one. */
static enum mu_api_cache_slot
slot_find(const struct mu_api *api, struct mu_digest reader, bool is_cib)
{
    enum mu_api_cache_slot oldest = MU_API_CACHE_FILTERED;

    for (enum mu_api_cache_slot slot = oldest; slot < MU_API_CACHES_COUNT; slot++) {
        if (mu_digest_is_equal(api->caches[slot].reader, reader) &&
            api->caches[slot].is_cib == is_cib) {
            return slot;
        }
        oldest = api->caches[slot].planned_ms < api->caches[oldest].planned_ms ? slot : oldest;
    }
    return oldest;
}

void
mu_api_cache_keep(struct mu_api *api, const struct mu_api_credentials *who, const char *text)
{
    struct mu_api_cache cache = api->caches[MU_API_CACHE_STATUS];

    cache.reader = mu_credentials_digest(&api->scratch, who);
    cache.text = strdup(text);
    store(api, slot_find(api, cache.reader, false), cache);
}

void
mu_api_cache_keep_cib(struct mu_api *api, const struct mu_api_credentials *who, char *text)
{
    struct mu_api_cache cache = cache_make(api, true, text);

    cache.reader = mu_credentials_digest(&api->scratch, who);
    store(api, slot_find(api, cache.reader, true), cache);
}

bool
mu_api_cache_respond(struct mu_api *api, const struct mu_api_call *call,
                     const struct mu_request_kind *kind)
{
    const struct mu_api_credentials *who = call->credentials;
    bool is_status = strcmp(kind->name, "status") == 0;
    enum mu_api_cache_slot slot = is_status ? MU_API_CACHE_STATUS : MU_API_CACHE_CIB;
    struct mu_errbuf err;

    if ((!is_status && strcmp(kind->name, "cib") != 0) ||
        json_is_false(json_object_get(call->request, "status")) ||
        mu_request_kind_check(kind, call->request, &err) < 0) {
        return false;
    }
    /* A filtered entry proves that these credentials were authorized in this state. */
    if (who->remote_node[0] || !who->may_change ||
        mu_authorize_get_read_scope(mu_api_state(api), who) != MU_AUTHORIZE_ALL) {
        struct mu_digest reader = mu_credentials_digest(&api->scratch, who);

        slot = slot_find(api, reader, !is_status);
        if (api->caches[slot].is_cib == is_status ||
            !mu_digest_is_equal(api->caches[slot].reader, reader)) {
            return false;
        }
    }
    if (!reuse(api, slot)) {
        return false;
    }
    api->host.respond(api->host.context, call->client,
                      (struct mu_mapping_text){api->caches[slot].text, api->caches[slot].size,
                                               api->caches[slot].mapping});
    mu_api_recorded_record_status(api);
    return true;
}

void
mu_api_cache_done(struct mu_api *api)
{
    for (size_t i = 0; i < MU_API_CACHES_COUNT; i++) {
        text_release(&api->caches[i]);
    }
}
