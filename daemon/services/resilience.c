/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/resilience.h"

#include <sched.h>
#include <stdlib.h>
#include <string.h>

#include "base/size.h"
#include "base/text.h"
#include "daemon/services/background.h"
#include "sys/clock.h"
#include "sys/log.h"
#include "whatif/verdict.h"

enum {
    REST_FACTOR = 20, /* A child rests so many times longer than it ran. */
    REST_MAX_MS = 60000, /* On a busy machine a child mostly waits for a processor. */
    REAP_MS = 100,    /* It has answered: is it gone? */
    LOWEST_PRIORITY = 19,
    REFRESH_COST_MAX = 5000, /* Nodes cubed times resources. */
};
#define ARENA_SIZE_MAX MU_SIZE_GIB(4)

struct mu_resilience {
    struct mu_resilience_config config;
    struct mu_loop_timer timer;
    struct mu_instant began;   /* The child that runs or ran last. */
    struct mu_instant rest_to; /* No child before that. */
    struct mu_background child;
    struct mu_resilience_answer received; /* From the child. */
    bool has_changed;          /* Since the child was started. */
    bool has_answer;
    struct mu_resilience_answer answer;
};

static void
answer_make(struct mu_arena *arena, const struct mu_snapshot *snapshot,
            const struct mu_audit_facts *facts, struct mu_resilience_answer *answer)
{
    const struct mu_audit *audit = mu_audit_make_with(arena, snapshot, facts);
    struct mu_verdict_summary summary = mu_verdict_assess(arena, audit);

    *answer = (struct mu_resilience_answer){.tolerates = summary.verdict->tolerates,
                                         .nodes = audit->members,
                                         .lost_nodes = summary.lost_nodes,
                                         .lost_pairs = summary.lost_pairs,
                                         .is_unverified = summary.verdict->is_unverified,
                                         .is_current = true};
    (void)mu_text_format(answer->text, sizeof(answer->text), "%s",
                         summary.verdict->text);
    (void)mu_text_format(answer->figure, sizeof(answer->figure), "%s", summary.figure);
}

/* The child must take no time from the daemon. */
static bool
child_run(void *user, struct mu_arena *arena)
{
    struct mu_resilience *outlook = user;
    const struct sched_param none = {.sched_priority = 0};
    const struct mu_snapshot *snapshot;
    struct mu_audit_facts facts = {0};

    (void)sched_setscheduler(0, SCHED_IDLE, &none);
    snapshot = outlook->config.snapshot(outlook->config.user, arena, &facts);
    if (snapshot) {
        answer_make(arena, snapshot, &facts, &outlook->received);
    }
    return snapshot != NULL;
}

static void
on_answer(void *user, bool has_answer)
{
    struct mu_resilience *outlook = user;
    struct mu_instant now = mu_clock_now();
    int64_t rest_ms = (now.ms - outlook->began.ms) * (int64_t)REST_FACTOR;

    outlook->rest_to = mu_instant_after(now, rest_ms < REST_MAX_MS ? rest_ms : REST_MAX_MS);
    mu_loop_timer_arm(&outlook->timer, mu_instant_after(now, REAP_MS));
    /* An outdated answer must not replace one of mu_resilience_refresh(). */
    if (has_answer && !outlook->answer.is_current) {
        outlook->answer = outlook->received;
        outlook->answer.is_current = !outlook->has_changed;
        outlook->has_answer = true;
    }
    if (has_answer) {
        outlook->config.told(outlook->config.user);
    }
}

static void
on_timer(void *user)
{
    struct mu_resilience *outlook = user;
    int error;

    if (!mu_background_reap(&outlook->child)) {
        mu_loop_timer_arm(&outlook->timer,
                          mu_instant_after(mu_clock_now(), REAP_MS));
        return;
    }
    if (!outlook->has_changed) {
        return;
    }
    if (mu_clock_now().ms < outlook->rest_to.ms) {
        mu_loop_timer_arm(&outlook->timer, outlook->rest_to);
        return;
    }
    outlook->has_changed = false;
    if (outlook->answer.is_current) {
        outlook->config.told(outlook->config.user);
        return;
    }
    outlook->began = mu_clock_now();
    error = mu_background_start(&outlook->child);
    if (error) {
        mu_loop_timer_arm(&outlook->timer, mu_instant_after(mu_clock_now(), REAP_MS));
        /* Nothing depends on it; the next change tries again. */
        mu_log(MU_TRACE_WARNING,
               "cannot analyze which failures the cluster tolerates: %s",
               strerror(-error));
    }
}

struct mu_resilience *
mu_resilience_new(const struct mu_resilience_config *config)
{
    struct mu_resilience *outlook = calloc(1, sizeof(*outlook));

    if (!outlook) {
        return NULL;
    }
    outlook->config = *config;
    outlook->child = (struct mu_background){.loop = config->loop,
                                            .name = "muster-outlook",
                                            .niceness = LOWEST_PRIORITY,
                                            .answer = &outlook->received,
                                            .answer_size = sizeof(outlook->received),
                                            .compute = child_run,
                                            .done = on_answer,
                                            .user = outlook};
    mu_loop_timer_init(&outlook->timer, config->loop, on_timer, outlook);
    return outlook;
}

void
mu_resilience_free(struct mu_resilience *outlook)
{
    if (!outlook) {
        return;
    }
    mu_loop_timer_disarm(&outlook->timer);
    mu_background_stop(&outlook->child);
    free(outlook);
}

void
mu_resilience_changed(struct mu_resilience *outlook)
{
    outlook->has_changed = true;
    outlook->answer.is_current = false;
    if (outlook->child.pid == 0) {
        mu_loop_timer_arm(
            &outlook->timer,
            mu_instant_after(mu_clock_now(), outlook->config.quiet_ms));
    }
}

bool
mu_resilience_is_cheap(uint64_t nodes_count, uint64_t resources_count)
{
    return nodes_count * nodes_count * nodes_count * (resources_count + 1) <= REFRESH_COST_MAX;
}

bool
mu_resilience_refresh(struct mu_resilience *outlook)
{
    const struct mu_snapshot *snapshot;
    struct mu_audit_facts facts = {0};
    struct mu_arena arena;

    if (outlook->answer.is_current) {
        return false;
    }
    mu_arena_init(&arena, ARENA_SIZE_MAX);
    snapshot = outlook->config.snapshot(outlook->config.user, &arena, &facts);
    if (snapshot) {
        answer_make(&arena, snapshot, &facts, &outlook->answer);
        outlook->has_answer = true;
    }
    mu_arena_done(&arena);
    return outlook->answer.is_current;
}

const struct mu_resilience_answer *
mu_resilience_get(const struct mu_resilience *outlook)
{
    return outlook->has_answer ? &outlook->answer : NULL;
}
