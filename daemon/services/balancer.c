/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/balancer.h"

#include <stdlib.h>
#include <string.h>

#include "base/panic.h"
#include "base/text.h"
#include "crm/edit.h"
#include "daemon/services/background.h"
#include "replica/state.h"
#include "show/balance.h"
#include "show/show.h"
#include "sys/clock.h"
#include "sys/log.h"
#include "whatif/balance_auto.h"

enum {
    POLL_MIN_MS = 1000,
    POLL_MAX_MS = 30000,
    POLLS_PER_HOLD = 10,
    REST_FACTOR = 20, /* The next child waits so many times longer than the last one ran. */
    /* Not the lowest priority: the child is needed most when the node is overloaded. */
    NICENESS = 5,
    NOTICE_SIZE = 640,
};
#define ARENA_SIZE_MAX ((size_t)1 << 32)

/* A struct mu_balance_step without pointers. An empty text stands for null. */
struct answer {
    enum mu_balance_action action;
    int64_t until_ms;
    int64_t reviewed_ms;
    char resource[MU_NAME_SIZE_MAX];
    char target[MU_NAME_SIZE_MAX];
    char message[MU_CHANGE_TEXT_SIZE_MAX];
    char node[MU_NAME_SIZE_MAX];
    char text[NOTICE_SIZE];
    char next[NOTICE_SIZE];
};

struct mu_balancer {
    struct mu_balancer_config config;
    struct mu_loop_timer timer;
    struct mu_background child;
    struct answer answer;
    struct mu_instant began; /* When the newest child was started. */
    uint64_t state_version;  /* What it saw. */
    uint64_t config_index;   /* The newest configuration that the timer has considered. */
    struct mu_instant rest_to;
    int64_t reviewed_ms;
    json_t *notice;
    uint64_t notice_version;
};

static struct mu_balance_history
history_get(const struct mu_balancer *balancer, struct mu_arena *arena)
{
    json_t *revisions = mu_show_revisions(mu_core_get_state(balancer->config.core));
    const struct mu_balance_history history = mu_show_balance_history(revisions, arena);

    json_decref(revisions);
    return history;
}

#define TEXT_COPY(field, text) \
    (void)mu_text_format(field, sizeof(field), "%s", (text) ? (text) : "")

static bool
child_run(void *user, struct mu_arena *arena)
{
    struct mu_balancer *balancer = user;
    struct answer *answer = &balancer->answer;
    struct mu_balance_input input = {
        .loads = mu_core_loads(balancer->config.core, arena, mu_clock_now()),
        .history = history_get(balancer, arena)};
    struct mu_balance_step step;

    input.snapshot = balancer->config.snapshot(balancer->config.user, arena, &input.facts);
    if (!input.snapshot) {
        return false;
    }
    step = mu_balance_step(arena, &input, balancer->reviewed_ms);
    answer->action = step.action;
    answer->until_ms = step.until_ms;
    answer->reviewed_ms = step.reviewed_ms;
    if (step.move) {
        TEXT_COPY(answer->resource, step.move->resource);
        TEXT_COPY(answer->target, step.move->to.node);
    }
    TEXT_COPY(answer->message, step.message);
    TEXT_COPY(answer->node, step.node);
    TEXT_COPY(answer->text, step.text);
    TEXT_COPY(answer->next, step.next);
    return true;
}

/* Takes the reference to 'notice', which may be null. */
static void
notice_set(struct mu_balancer *balancer, json_t *notice)
{
    const bool is_same = notice == balancer->notice || json_equal(notice, balancer->notice);

    json_decref(balancer->notice);
    balancer->notice = notice;
    if (!is_same) {
        balancer->notice_version++;
        balancer->config.changed(balancer->config.user);
    }
}

/* Makes the change in 'cib'. Returns 0 or a negative errno. */
static int
change_make(const struct answer *answer, struct mu_doc *cib, struct mu_report *report,
            struct mu_arena *arena)
{
    const char *until = mu_balance_time_text(arena, answer->until_ms);
    const struct mu_edit_place place = {
        .resource = answer->resource, .node = answer->target, .until = until, .is_once = true};

    return answer->action == MU_BALANCE_MOVE
               ? mu_edit_move(cib, &place, report)
               : mu_edit_property(cib, MU_BALANCE_PAUSE_PROPERTY, until, report);
}

/* A proposal that is refused needs no handling: the next step is computed from the state. */
static void
propose(const struct mu_balancer *balancer, struct mu_arena *arena)
{
    const struct mu_state *state = mu_core_get_state(balancer->config.core);
    struct mu_request request = {
        .type = MU_REQUEST_CONFIG,
        .user = "musterd",
        .program = "musterd",
        .message = balancer->answer.message,
        .objects_count = 1,
        .base_revision = mu_text_make(arena, "%lld.%lld", (long long)state->admin_epoch,
                                      (long long)state->config_epoch)};
    struct mu_text_buffer text;
    struct mu_report report;
    struct mu_doc *cib;

    if (mu_doc_parse(state->config_xml, &cib, NULL) < 0) {
        return; /* It is in force, so it has been read before. */
    }
    mu_report_init(&report, arena);
    if (change_make(&balancer->answer, cib, &report, arena) < 0) {
        mu_log(MU_TRACE_WARNING, "cannot balance the load: %s",
               report.count > 0 ? report.items[0].message : "the configuration cannot be changed");
    } else {
        mu_text_buffer_init(&text, arena);
        mu_doc_write_pretty(mu_doc_root(cib), 1, &text);
        request.xml = (struct mu_span){(const unsigned char *)text.data, text.length};
        mu_log(balancer->answer.action == MU_BALANCE_PAUSE ? MU_TRACE_WARNING : MU_TRACE_INFO, "%s",
               request.message);
        (void)balancer->config.submit(balancer->config.user, &request);
    }
    mu_doc_free(cib);
}

static bool
is_ready(const struct mu_core *core)
{
    return mu_core_get_phase(core) == MU_CORE_ACTIVE && mu_core_get_state(core)->config &&
           mu_core_is_quorate(core) && !mu_core_is_deaf(core, mu_clock_now());
}

static void
on_answer(void *user, bool has_answer)
{
    struct mu_balancer *balancer = user;
    const struct mu_core *core = balancer->config.core;
    const struct answer *answer = &balancer->answer;
    const struct mu_instant now = mu_clock_now();
    struct mu_arena arena;

    balancer->rest_to = mu_instant_after(now, (now.ms - balancer->began.ms) * REST_FACTOR);
    if (!has_answer || !is_ready(core) || !mu_core_is_idle(core) ||
        mu_core_get_state(core)->version != balancer->state_version) {
        return;
    }
    balancer->reviewed_ms = answer->reviewed_ms;
    notice_set(balancer, *answer->text ? json_pack("{s:s?, s:s, s:s}", "node",
                                                   *answer->node ? answer->node : NULL, "text",
                                                   answer->text, "next", answer->next)
                                       : NULL);
    if (answer->action != MU_BALANCE_WAIT &&
        mu_core_get_coordinator(core) == mu_core_get_node_id(core)) {
        mu_arena_init(&arena, ARENA_SIZE_MAX);
        propose(balancer, &arena);
        mu_arena_done(&arena);
    }
}

static bool
is_due(const struct mu_balancer *balancer, const struct mu_balance_policy *policy)
{
    struct mu_balance_history history = {0};
    struct mu_loads loads;
    struct mu_arena arena;
    bool result;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    loads = mu_core_loads(balancer->config.core, &arena, mu_clock_now());
    if (policy->mode == MU_BALANCE_AUTO) {
        history = history_get(balancer, &arena);
    }
    result = mu_balance_is_due(policy, &loads, &history, balancer->reviewed_ms);
    mu_arena_done(&arena);
    return result;
}

static void
child_start(struct mu_balancer *balancer)
{
    int error;

    balancer->began = mu_clock_now();
    balancer->state_version = mu_core_get_state(balancer->config.core)->version;
    error = mu_background_start(&balancer->child);
    if (error) {
        mu_log(MU_TRACE_WARNING, "cannot analyze the load of the nodes: %s", strerror(-error));
        balancer->rest_to = mu_instant_after(balancer->began, POLL_MAX_MS);
    }
}

static void
on_timer(void *user)
{
    struct mu_balancer *balancer = user;
    const struct mu_core *core = balancer->config.core;
    const bool is_free = mu_background_reap(&balancer->child);
    struct mu_balance_policy policy = {.mode = MU_BALANCE_OFF, .hold_ms = INT32_MAX};
    int64_t poll_ms;

    if (is_ready(core)) {
        policy = mu_balance_policy(mu_core_get_state(core)->config, mu_clock_wall_ms());
    }
    if (policy.mode == MU_BALANCE_OFF || !is_due(balancer, &policy)) {
        notice_set(balancer, NULL);
    } else if (is_free && mu_core_is_idle(core) &&
               mu_instant_is_due(balancer->rest_to, mu_clock_now())) {
        child_start(balancer);
    }
    poll_ms = policy.hold_ms / POLLS_PER_HOLD;
    poll_ms = poll_ms < POLL_MIN_MS ? POLL_MIN_MS : poll_ms > POLL_MAX_MS ? POLL_MAX_MS : poll_ms;
    mu_loop_timer_arm(&balancer->timer, mu_instant_after(mu_clock_now(), poll_ms));
}

/* A new configuration can change the settings, or be the move that the notice suggests. */
void
mu_balancer_changed(struct mu_balancer *balancer)
{
    const struct mu_core *core = balancer->config.core;
    const uint64_t index = is_ready(core) ? mu_core_get_state(core)->config_index + 1 : 0;
    const struct mu_instant soon = mu_instant_after(mu_clock_now(), POLL_MIN_MS);

    if (index != balancer->config_index) {
        balancer->config_index = index;
        mu_loop_timer_arm(&balancer->timer, mu_instant_min(balancer->timer.deadline, soon));
    }
}

const json_t *
mu_balancer_get_notice(const struct mu_balancer *balancer, uint64_t *version)
{
    *version += balancer->notice_version;
    return balancer->notice;
}

struct mu_balancer *
mu_balancer_new(const struct mu_balancer_config *config)
{
    struct mu_balancer *balancer = calloc(1, sizeof(*balancer));

    mu_assert(balancer);
    balancer->config = *config;
    balancer->child = (struct mu_background){.loop = config->loop,
                                             .name = "muster-balance",
                                             .niceness = NICENESS,
                                             .answer = &balancer->answer,
                                             .answer_size = sizeof(balancer->answer),
                                             .compute = child_run,
                                             .done = on_answer,
                                             .user = balancer};
    mu_loop_timer_init(&balancer->timer, config->loop, on_timer, balancer);
    return balancer;
}

void
mu_balancer_free(struct mu_balancer *balancer)
{
    if (balancer) {
        mu_loop_timer_disarm(&balancer->timer);
        mu_background_stop(&balancer->child);
        json_decref(balancer->notice);
        free(balancer);
    }
}
