/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Cache: status and CIB are asked for by people, monitoring, screens and
 * agents, mostly while nothing changes. Making the text of a thousand resources
 * takes longer than all else that a client waits for. */

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/response.h"
#include "base/text.h"
#include "base/time.h"
#include "daemon/api/api_private.h"
#include "replica/job_trouble.h"

enum { SECONDS_LENGTH = 10 }; /* Digits of the seconds since 1970. */

/* What stands before the time. */
static const char status_head[] = "{\"result\":{\"now\":\"";
static const char cib_head[] = "execution-date=\\\"";

static bool
has_verdict(const struct mu_sight *sight)
{
    return sight->outlook && sight->outlook->is_current;
}

/* A daemon in trouble tells of it in words that may change at any time. */
static bool
is_good(const struct mu_api *api, const struct mu_api_cache *cache)
{
    const struct mu_sight *sight = &api->sight;

    return cache->text && !sight->trouble && api->has_plan &&
           sight->wall_ms < cache->expiry_ms && cache->is_deaf == sight->is_deaf &&
           cache->has_verdict == has_verdict(sight) &&
           cache->readings_version == sight->readings.version &&
           cache->plans_count == api->plans_count &&
           cache->phase == sight->phase &&
           cache->coordinator == sight->coordinator &&
           cache->is_idle == sight->is_idle && cache->time_at > 0 &&
           cache->size > cache->time_at + MU_TIME_SIZE;
}

/* Keeps 'text', which is on the heap and may be null. Null when there is none. */
static const char *
fill(struct mu_api *api, struct mu_api_cache *cache, char *text, const char *head)
{
    const char *at;

    mu_api_cache_done(cache);
    cache->text = text;
    if (!cache->text) {
        return NULL;
    }
    at = strstr(cache->text, head);
    cache->time_at = at ? (size_t)(at - cache->text) + strlen(head) : 0;
    cache->size = strlen(cache->text);
    cache->plans_count = api->plans_count;
    cache->phase = api->sight.phase;
    cache->coordinator = api->sight.coordinator;
    cache->is_idle = api->sight.is_idle;
    cache->is_deaf = api->sight.is_deaf;
    cache->has_verdict = has_verdict(&api->sight);
    cache->readings_version = api->sight.readings.version;
    cache->expiry_ms = api->sight.state ? mu_job_trouble_list_schedules(
                                              api->sight.state, api->sight.wall_ms, &api->scratch)
                                              .next_change_ms
                                        : INT64_MAX;
    return cache->text;
}

const char *
mu_api_cache_status(struct mu_api *api, size_t *ret_size)
{
    const struct mu_sight *sight = mu_api_sight_look(api);
    struct mu_api_cache *cache = &api->status_cache;

    if (is_good(api, cache)) {
        char now[MU_TIME_SIZE];

        mu_time_format(sight->wall_ms, now);
        memcpy(cache->text + cache->time_at, now, strlen(now));
    } else {
        json_t *result;
        json_t *answer;

        mu_api_override_look(api);
        result = mu_show_status(sight, &api->scratch);
        answer = result ? json_pack("{s:o}", "result", result) : NULL;
        if (!fill(api, cache, answer ? json_dumps(answer, JSON_COMPACT) : NULL,
                  status_head)) {
            json_decref(answer);
            return NULL;
        }
        json_decref(answer);
    }
    *ret_size = cache->size;
    return cache->text;
}

const char *
mu_api_cache_cib(struct mu_api *api, size_t *ret_size)
{
    const struct mu_sight *sight = mu_api_sight_look(api);
    struct mu_api_cache *cache = &api->cib_cache;

    if (is_good(api, cache)) {
        char now[MU_TIME_SIZE];

        mu_text_format(now, sizeof(now), "%010" PRId64, sight->wall_ms / 1000);
        memcpy(cache->text + cache->time_at, now, SECONDS_LENGTH);
    } else {
        struct mu_span xml = {0};
        json_t *rest = mu_show_cib_apart(sight, true, &api->scratch, &xml);
        size_t size;

        if (!fill(api, cache, mu_response_with_xml(xml, rest, &size), cib_head)) {
            return NULL;
        }
    }
    *ret_size = cache->size;
    return cache->text;
}

void
mu_api_cache_done(struct mu_api_cache *cache)
{
    free(cache->text);
    cache->text = NULL;
}
