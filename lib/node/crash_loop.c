/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/crash_loop.h"

#include "base/array.h"
#include "base/text.h"
#include "node/core_private.h"
#include "replica/omission.h"
#include "sched/suspension.h"

enum {
    CRASHES_MAX = 3,
    MEMBER_CRASHES_MAX = 6,    /* With so many failures of any kind, the most is omitted. */
    STABLE_MS = 2 * 60 * 1000, /* A daemon that plans for this long is in no crash loop. */
    RETRY_MS = 10 * 60 * 1000, /* The cause can be in the status, which changes by itself. */
    RETRY_MS_MIN = 15000,      /* A retry can cost four starts; systemd allows 30 in a minute. */
    WORKING_MS = 12000,        /* A member has an event between this and its first retry. */
    RESEND_MS = 2000,
};

enum mu_suspension
mu_crash_loop_get_suspension(const struct mu_core *core)
{
    const uint32_t count = core->crash_loop.record.count;

    if (count < CRASHES_MAX) {
        return MU_SUSPENSION_NONE;
    }
    return count == CRASHES_MAX ? MU_SUSPENSION_ACTIONS : MU_SUSPENSION_RESOURCES;
}

struct mu_crash_record
mu_crash_loop_get_record(const struct mu_core *core)
{
    struct mu_crash_record record = core->crash_loop.record;

    if (!mu_omission_affects_current(&core->state) || core->phase != MU_CORE_ACTIVE ||
        core->now.ms - core->crash_loop.since.ms < WORKING_MS) {
        return record;
    }
    /* This daemon works with what it omits, so after a failed retry the next must neither omit more
     * nor give up. */
    if (record.count == CRASHES_MAX) {
        record.count--;
    } else if (record.count > MEMBER_CRASHES_MAX) {
        record.count = MEMBER_CRASHES_MAX;
    }
    return record;
}

/* Each further failure omits more. A member can fail on the configuration too, for example in an
 * alert or a health check. It first tries both kinds of suspension, which affect the cluster less.
 */
static struct mu_state_omission
omission_choose(const struct mu_event_boot *event)
{
    const uint32_t first = event->has_crashed_loading ? CRASHES_MAX - 1 : MEMBER_CRASHES_MAX - 1;
    struct mu_state_omission omission = {0};

    if (event->crashes_count == first) {
        omission.earlier = MU_OMISSION_CONSTRAINTS;
    } else if (event->crashes_count > first) {
        omission.current =
            event->crashes_count > CRASHES_MAX ? MU_OMISSION_DETAILS : MU_OMISSION_CONSTRAINTS;
        omission.earlier = omission.current;
    }
    return omission;
}

void
mu_crash_loop_boot(struct mu_core *core, const struct mu_event_boot *event)
{
    core->crash_loop = (struct mu_core_crash_loop){
        .record = {event->crashed_config, event->crashes_count, true}, .since = core->now};
    core->state.omission = omission_choose(event);
    if (event->crashes_count >= CRASHES_MAX) {
        mu_core_trace(core, MU_TRACE_ERROR, MU_TOPIC_PLAN,
                      "musterd has failed repeatedly, and starts without planning; see "
                      "\"muster status\"");
    }
}

void
mu_crash_loop_request_retry(struct mu_core *core)
{
    core->crash_loop.is_retry_requested = core->crash_loop.record.count >= CRASHES_MAX;
}

/* Returns whether the model is whole. Earlier revisions can still hold the cause of the failures.
 */
static bool
model_restore(struct mu_core *core)
{
    struct mu_state *state = &core->state;

    if (!mu_omission_affects_current(state)) {
        return true;
    }
    if (state->config) {
        struct mu_arena *arena = mu_arena_new_child(&core->scratch, state->config_arena->size_max);
        struct mu_state trial = *state;

        trial.omission.current = MU_OMISSION_NONE;
        trial.config_arena = arena;
        if (mu_state_set_config(&trial, state->config_xml, NULL) < 0) {
            return false;
        }
        /* Effects of this step can borrow from the former model. */
        mu_arena_adopt(state->config_arena, arena);
        state->config = trial.config;
    }
    state->omission.current = MU_OMISSION_NONE;
    return true;
}

static void
record_update(struct mu_core *core)
{
    struct mu_core_crash_loop *loop = &core->crash_loop;
    const uint64_t config = core->state.config_digest.low;
    const int64_t age_ms = core->now.ms - loop->since.ms;
    /* A daemon that fails in its first step as a member has recorded no configuration. */
    const bool is_changed = loop->record.config != 0 && loop->record.config != config;

    loop->record.config = config;
    /* A proposal that came with the state is read when it is committed. */
    loop->record.is_loading &=
        mu_omission_affects_current(&core->state) || core->state.proposal.is_present;
    if (loop->record.count < CRASHES_MAX) {
        loop->record.count = is_changed || age_ms >= STABLE_MS ? 0 : loop->record.count;
        return;
    }
    loop->is_retry_requested |= is_changed;
    if (age_ms >= (loop->is_retry_requested ? RETRY_MS_MIN : RETRY_MS)) {
        /* One more failure suspends planning again. */
        if (model_restore(core)) {
            loop->record = (struct mu_crash_record){.config = config, .count = CRASHES_MAX - 1};
        }
        *loop = (struct mu_core_crash_loop){.record = loop->record, .since = core->now};
        core->is_changed = true;
    }
}

/* A member that has just joined might not have published its omission yet. One with a higher
 * feature level could not take over as the coordinator. */
static bool
is_whole_peer(const struct mu_core *core, const struct mu_group_member *peer)
{
    const struct mu_state *state = &core->state;
    const struct mu_state_member *member = mu_state_find_member(state, peer->node_id);
    const struct mu_state_node *node = mu_state_find_node(state, peer->node_id);

    return member && node && node->id != core->node_id && mu_view_has_ring_node(core, node->id) &&
           member->feature_level <= core->feature_level && node->state == MU_NODE_STATE_ACTIVE &&
           state->wall_ms - node->since_ms > RESEND_MS &&
           !mu_omission_is_published(state, node->id);
}

bool
mu_crash_loop_must_yield(const struct mu_core *core)
{
    return mu_omission_affects_current(&core->state) && !core->is_shutting &&
           MU_ANY(peer, core->membership.members, core->membership.members_count,
                  is_whole_peer(core, peer));
}

void
mu_crash_loop_consider(struct mu_core *core)
{
    const struct mu_state_node *self =
        core->phase == MU_CORE_ACTIVE ? mu_state_find_node(&core->state, core->node_id) : NULL;
    struct mu_pair wanted = {.name = MU_SUSPENSION_ATTRIBUTE};

    if (!self) {
        return;
    }
    if (mu_crash_loop_must_yield(core) && mu_view_coordinator(core) == core->node_id) {
        mu_view_rejoin(core, "this node has loaded only a part of the configuration, so another "
                             "node must become the coordinator");
        return;
    }
    record_update(core);
    wanted.value = mu_omission_affects_current(&core->state)
                       ? MU_SUSPENSION_UNREAD
                       : mu_suspension_format(mu_crash_loop_get_suspension(core));
    if (!mu_text_equal_or_null(wanted.value, mu_state_get_attribute(self, wanted.name)) &&
        mu_instant_is_due(core->crash_loop.resend, core->now)) {
        core->crash_loop.resend = mu_instant_after(core->now, RESEND_MS);
        mu_outbox_send_attribute(core, self->name, &wanted);
    }
}
