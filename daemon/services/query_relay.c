/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/query_relay.h"

#include <stdlib.h>
#include <string.h>

#include "base/panic.h"
#include "replica/state.h"
#include "sys/clock.h"

enum { WAITING_COUNT_MAX = 256 };

struct waiting {
    struct mu_event_remote_query query;
    char text[];
};

struct mu_query_relay {
    void (*step)(void *user, struct mu_event *event);
    void *user;
    struct mu_loop_timer timer;
    struct waiting *waiting[WAITING_COUNT_MAX]; /* Owned. */
    size_t count;
};

static void
on_timer(void *user)
{
    struct mu_query_relay *relay = user;

    for (size_t i = 0; i < relay->count; i++) {
        relay->step(relay->user, &(struct mu_event){.type = MU_EVENT_REMOTE_QUERY,
                                                    .remote_query = relay->waiting[i]->query});
        free(relay->waiting[i]);
    }
    relay->count = 0;
}

struct mu_query_relay *
mu_query_relay_new(struct mu_loop *loop, void (*step)(void *user, struct mu_event *event),
                   void *user)
{
    struct mu_query_relay *relay = calloc(1, sizeof(*relay));

    mu_assert(relay);
    relay->step = step;
    relay->user = user;
    mu_loop_timer_init(&relay->timer, loop, on_timer, relay);
    return relay;
}

void
mu_query_relay_queue_for_remotes(struct mu_query_relay *relay, const struct mu_state *state,
                                 const struct mu_effect_node_query *effect,
                                 const struct mu_node_query *query)
{
    const struct mu_state_node *asker = mu_state_find_node_by_name(state, effect->node);
    const struct mu_state_node *target = mu_state_find_node_by_name(state, query->node);
    size_t size = strlen(effect->facts) + 1;
    struct waiting *waiting;

    if (state->remotes_count == 0 || !mu_node_query_reaches_remotes(query) || !asker ||
        (query->node[0] && !(target && target->is_remote)) || relay->count == WAITING_COUNT_MAX) {
        return;
    }
    waiting = malloc(sizeof(*waiting) + size);
    if (waiting) {
        memcpy(waiting->text, effect->facts, size);
        waiting->query = (struct mu_event_remote_query){.node_id = target ? target->id : 0,
                                                        .asker_id = asker->id,
                                                        .request = effect->request,
                                                        .text = waiting->text,
                                                        .is_about_resources =
                                                            query->type == MU_NODE_QUERY_HOST_INFO};
        relay->waiting[relay->count++] = waiting;
        mu_loop_timer_arm(&relay->timer, mu_clock_now());
    }
}

void
mu_query_relay_free(struct mu_query_relay *relay)
{
    if (relay) {
        mu_loop_timer_disarm(&relay->timer);
        for (size_t i = 0; i < relay->count; i++) {
            free(relay->waiting[i]);
        }
        free(relay);
    }
}
