/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/unit/lone_core.h"

#include "base/panic.h"
#include "base/text.h"

enum { EVENTS_MAX = 200, PID = 100, SECOND_MS = 1000, ARENA_SIZE_MAX = 1 << 30 };
static const int64_t EPOCH_MS = 1790000000000;

static void
effect_answer(struct mu_lone_core *lone, const struct mu_effect *effect)
{
    struct mu_event answer;

    if (effect->type == MU_EFFECT_PERSIST) {
        answer = (struct mu_event){.type = MU_EVENT_STORED,
                                   .stored.persist_id = effect->persist.persist_id};
    } else if (effect->type == MU_EFFECT_SEND) {
        struct mu_span bytes = effect->send.bytes;

        bytes.data = mu_arena_copy(&lone->arena, bytes.data, bytes.size);
        answer = (struct mu_event){.type = MU_EVENT_MESSAGE, .message = {1, PID, bytes}};
    } else if (effect->type == MU_EFFECT_EXEC) {
        const struct mu_op *op = &effect->exec.op;
        bool is_probe = op->interval_ms == 0 && mu_text_equal_or_null(op->name, "monitor");

        lone->starts_count += mu_text_equal_or_null(op->name, "start");
        lone->stops_count += mu_text_equal_or_null(op->name, "stop");
        answer = (struct mu_event){.type = MU_EVENT_OP_RESULT,
                                   .op_result = {.exec_id = effect->exec.exec_id,
                                                 .rc = is_probe ? MU_RC_NOT_RUNNING : MU_RC_OK}};
    } else {
        lone->queries_count += effect->type == MU_EFFECT_NODE_QUERY;
        return;
    }
    *mu_vec_add(&lone->arena, &lone->events) = answer;
}

static void
step(struct mu_lone_core *lone, struct mu_event first)
{
    *mu_vec_add(&lone->arena, &lone->events) = first;
    for (unsigned i = 0; i < EVENTS_MAX && lone->next_event < lone->events.count; i++) {
        struct mu_event event = lone->events.items[lone->next_event++];
        struct mu_effects effects;

        event.now = lone->now;
        event.wall_ms = EPOCH_MS + lone->now.ms;
        mu_core_step(lone->core, &event, &effects);
        for (uint32_t k = 0; k < effects.count; k++) {
            effect_answer(lone, &effects.items[k]);
        }
    }
}

void
mu_lone_core_advance(struct mu_lone_core *lone, unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        lone->now.ms += SECOND_MS;
        step(lone, (struct mu_event){.type = MU_EVENT_TIMER});
    }
}

void
mu_lone_core_submit(struct mu_lone_core *lone, struct mu_request request)
{
    request.client = 1;
    request.request = ++lone->requests_count;
    request.user = "root";
    step(lone, (struct mu_event){.type = MU_EVENT_REQUEST, .request = request});
    mu_lone_core_advance(lone, 2);
}

void
mu_lone_core_start(struct mu_lone_core *lone, struct mu_crash_record crashes)
{
    static const struct mu_node_id_name node = {1, 1, "n1"};
    static const struct mu_group_member member = {1, PID};

    *lone = (struct mu_lone_core){.core = mu_core_new(), .now = {SECOND_MS}};
    mu_arena_init(&lone->arena, ARENA_SIZE_MAX);
    step(lone, (struct mu_event){.type = MU_EVENT_BOOT,
                                 .boot = {.node_id = 1,
                                          .boot_id = "boot",
                                          .incarnation = 1,
                                          .nodelist = &node,
                                          .nodelist_count = 1,
                                          .crashes_count = crashes.count,
                                          .crashed_config = crashes.config,
                                          .has_crashed_loading = crashes.is_loading}});
    step(lone, (struct mu_event){.type = MU_EVENT_RING,
                                 .ring = {{1, 1}, &node.id, 1, &member, 1, false}});
    step(lone, (struct mu_event){.type = MU_EVENT_QUORUM,
                                 .quorum = {.ring = {1, 1}, .is_quorate = true}});
    mu_lone_core_advance(lone, 2);
    mu_assert(mu_core_is_quorate(lone->core));
}

void
mu_lone_core_done(struct mu_lone_core *lone)
{
    mu_core_free(lone->core);
    mu_arena_done(&lone->arena);
}
