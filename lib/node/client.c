/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests of tools: each is passed on in the order, and answered once. */

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/panic.h"
#include "base/text.h"
#include "node/core_private.h"
#include "node/provisional.h"
#include "replica/fence_request.h"
#include "sched/suspension.h"

/* A client hears of a request after this time at the latest. */
static const int64_t ANSWER_MS = 20000;
static const int64_t AGAIN_MS = 50;
static const int64_t WITHDRAW_MS = 1000;

static const char waiting_text[] =
    "the cluster has not started: this node is waiting for other nodes; see "
    "\"muster status\"; if they are running, compare Corosync's authkey and links; "
    "if they are powered off, run \"muster cluster force-start\"";

static void
target_note(const struct mu_core *core, struct mu_outbox_entry *owed, const char *name)
{
    const struct mu_state_node *node =
        name ? mu_state_find_node_by_name(&core->state, name) : NULL;

    if (node) {
        owed->target_id = node->id;
        owed->joined_view = node->joined_view;
    }
}

bool
mu_client_is_outdated(const struct mu_core *core, const struct mu_outbox_entry *owed)
{
    const struct mu_state_node *node =
        owed->target_id != 0 && core->phase == MU_CORE_ACTIVE
            ? mu_state_find_node(&core->state, owed->target_id)
            : NULL;

    return node && node->joined_view != owed->joined_view;
}

static void
reply_add(struct mu_core *core, uint64_t client, uint64_t request, int error,
          const char *text)
{
    struct mu_effect *effect = mu_core_add(core, MU_EFFECT_REPLY);

    effect->reply.client = client;
    effect->reply.request = request;
    effect->reply.error = error;
    effect->reply.text = text;
}

static struct mu_span
config_encode(struct mu_core *core, const struct mu_request *event)
{
    struct mu_body_config config = mu_body_config_make(event);

    return mu_body_encode(&core->scratch, mu_body_config, &config);
}

static struct mu_span
request_encode(struct mu_core *core, const struct mu_request *event)
{
    struct mu_body_request request = mu_body_request_make(event, core->wall_ms);

    if (request.timeout_ms > 0 && mu_state_level(&core->state) < MU_FEATURE_FENCE_CLIENT) {
        request.timeout_ms = 0; /* An older member could not decode the request. */
    }
    return mu_body_encode(&core->scratch, mu_body_request, &request);
}

/* A node does not leave before the operations on it have ended. The agents that demote
 * and stop may ask for things, and some ask again until they get them. */
static bool
is_kept_by_agent(const struct mu_core *core)
{
    for (size_t i = 0; i < core->execution.local.execs.count && !core->execution.is_fenced; i++) {
        if (core->execution.local.execs.items[i].exec_id != 0) {
            return true;
        }
    }
    return false;
}

void
mu_client_reply(struct mu_core *core, const struct mu_request *event, int error,
                const char *text)
{
    reply_add(core, event->client, event->request, error, text);
}

struct mu_outbox_entry *
mu_client_enqueue(struct mu_core *core, const struct mu_request *event)
{
    bool is_config = event->type == MU_REQUEST_CONFIG;
    struct mu_span body = is_config ? config_encode(core, event) : request_encode(core, event);
    bool is_ticket = event->type == MU_REQUEST_TICKET;
    struct mu_outbox_entry *owed = (is_ticket ? mu_outbox_add : mu_outbox_enqueue)(
        core, is_config ? MU_MSG_CONFIG : MU_MSG_REQUEST, MU_LANE_CONFIG, body);

    owed->client = event->client;
    owed->request = event->request;
    owed->is_request = true;
    owed->deadline = mu_instant_after(core->now, ANSWER_MS);
    if (is_ticket) {
        mu_ticket_commit_start(core, owed);
    }
    return owed;
}

/* Refuses a fencing that the members would not carry out as requested; returns whether it did. */
static bool
fencing_refuse(struct mu_core *core, const struct mu_request *event)
{
    const struct mu_state *state = &core->state;
    const struct mu_state_node *node =
        event->node && state->config ? mu_state_find_node_by_name(state, event->node) : NULL;
    struct mu_errbuf err;
    int r = node ? mu_fence_request_check(state, node, event->name ? event->name : "", &err) : 0;

    if (r == 0 && (event->type == MU_REQUEST_UNFENCE || event->delay_ms > 0 || event->is_all)) {
        r = mu_fence_request_check_level(state, &err);
    }
    if (r < 0) {
        mu_client_reply(core, event, r, mu_arena_strdup(&core->scratch, err.text));
    }
    return r < 0;
}

void
mu_client_request(struct mu_core *core, const struct mu_request *event)
{
    struct mu_outbox_entry *owed;

    if (event->xml.size > MU_CONFIG_SIZE_MAX) {
        reply_add(core, event->client, event->request, -E2BIG,
                  "the configuration is too large");
        return;
    }
    if (event->type == MU_REQUEST_ATTRIBUTE && event->value &&
        mu_text_equal_or_null(event->name, MU_SUSPENSION_ATTRIBUTE)) {
        mu_client_reply(core, event, -EINVAL,
                        "cannot set attribute \"" MU_SUSPENSION_ATTRIBUTE "\": it is reserved for "
                        "musterd; use maintenance mode instead");
        return;
    }
    /* The last one may need help to end what it runs. */
    if (core->is_shutting && mu_view_has_successor(core) && !is_kept_by_agent(core)) {
        reply_add(
            core, event->client, event->request, -EPROTO,
            "this node is shutting down; run the command on another node");
        return;
    }
    if ((event->type == MU_REQUEST_FENCE || event->type == MU_REQUEST_UNFENCE) &&
        fencing_refuse(core, event)) {
        return;
    }
    if (event->type == MU_REQUEST_FORCE_START) {
        mu_force_start(core, event);
        return;
    }
    if (event->type == MU_REQUEST_CONFIRM &&
        (mu_provisional_is_active(core) ||
         (core->membership.shows_stored && !core->membership.is_decided))) {
        mu_force_confirm_node_off(core, event);
        return;
    }
    /* Its client would give up before the deadline brings this answer. */
    if (event->type == MU_REQUEST_NODE_QUERY && core->membership.shows_stored && !core->membership.is_decided &&
        core->now.ms - core->membership.ring_started.ms > MU_VIEW_SILENCE_MS) {
        mu_client_reply(core, event, -EPROTO, waiting_text);
        return;
    }
    if (event->type == MU_REQUEST_CONFIG) {
        mu_force_request_before_change(core, event->xml);
    }
    owed = mu_client_enqueue(core, event);
    owed->is_for_now = event->type == MU_REQUEST_CONFIRM;
    if (event->type == MU_REQUEST_CONFIRM || event->type == MU_REQUEST_FENCE) {
        target_note(core, owed, event->node);
    }
}

static bool
is_awaited(const struct mu_core *core, uint64_t request)
{
    return MU_ANY(owed, core->outbox.entries.items, core->outbox.entries.count,
                  owed->is_request && !owed->is_done && owed->request == request);
}

void
mu_client_withdraw(struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    const struct mu_state_proposal *proposal = &state->proposal;
    struct mu_request withdraw = {.type = MU_REQUEST_WITHDRAW};

    if (core->phase != MU_CORE_ACTIVE || !proposal->is_present || proposal->is_refused ||
        proposal->is_jobs || proposal->origin_incarnation != core->incarnation ||
        proposal->request > INT64_MAX || is_awaited(core, proposal->request) ||
        !state->is_quorate || !mu_apply_may_complete(state) ||
        !mu_instant_is_due(core->outbox.withdraw_due, core->now)) {
        return;
    }
    withdraw.name =
        mu_text_make(&core->scratch, "%llu", (unsigned long long)proposal->request);
    core->outbox.withdraw_due = mu_instant_after(core->now, WITHDRAW_MS);
    /* Ahead of the promise that would complete the view and commit it. */
    (void)mu_outbox_send(core, MU_MSG_REQUEST, MU_LANE_VIEW, request_encode(core, &withdraw));
}

void
mu_client_gone(struct mu_core *core, uint64_t client)
{
    for (size_t i = 0; i < core->outbox.entries.count; i++) {
        struct mu_outbox_entry *owed = &core->outbox.entries.items[i];

        /* What was asked for is still carried out; nobody is told. */
        if (owed->is_request && owed->client == client) {
            owed->client = 0;
        }
    }
}

/* A request that was sent again, because the view changed, is on its way once
 * more: what was refused of the copy before may still be done. */
static bool
is_answer_early(const struct mu_core *core, const struct mu_outbox_entry *owed)
{
    return owed->sequence != 0 && owed->sequence != core->outbox.own_sequence &&
           !owed->is_delivered;
}

/* The job table has every request that was carried out, so its refusal is final. */
static bool
is_from_job_table(const struct mu_core *core, const struct mu_outbox_entry *owed)
{
    struct mu_errbuf unused;

    return owed->type == MU_MSG_JOBS && mu_apply_may_change(&core->state, "", &unused) == 0;
}

/* Another change is on its way to disk, and ours comes after it; or there is no quorum
 * here, and those who have it may do what they got before, or have done it. */
static bool
is_to_be_repeated(const struct mu_core *core, const struct mu_outbox_entry *owed, int error)
{
    return owed->deadline.ms != INT64_MAX && !owed->is_for_now &&
           (error == -EAGAIN ||
            (error == -EPROTO && owed->is_doubtful && !is_from_job_table(core, owed)));
}

void
mu_client_answer(struct mu_core *core, const struct mu_outcome *outcome)
{
    for (size_t i = 0; i < core->outbox.entries.count; i++) {
        struct mu_outbox_entry *owed = &core->outbox.entries.items[i];
        struct mu_effect *effect;

        if (!owed->is_request || owed->is_done ||
            owed->request != outcome->request) {
            continue;
        }
        if (outcome->error != 0 && is_answer_early(core, owed)) {
            return;
        }
        if (is_to_be_repeated(core, owed, outcome->error)) {
            if (!owed->obstacle || strcmp(owed->obstacle, outcome->text) != 0) {
                owed->obstacle =
                    mu_arena_strdup(&core->outbox.arena, outcome->text);
            }
            owed->sequence = 0;
            owed->sent = mu_instant_after(core->now, AGAIN_MS);
            return;
        }
        if (owed->ticket.stage != MU_TICKET_STAGE_NONE) {
            mu_ticket_commit_advance(core, owed, outcome->error, outcome->text);
            return;
        }
        owed->is_done = true;
        if (owed->client == 0) {
            return;
        }
        effect = mu_core_add(core, MU_EFFECT_REPLY);
        effect->reply.client = owed->client;
        effect->reply.request = owed->request;
        effect->reply.error = outcome->error;
        effect->reply.text = outcome->text;
        effect->reply.revision = outcome->revision;
        effect->reply.job = outcome->job;
        return;
    }
}

/* What is not under way was refused each time, and surely not done. */
static bool
is_outcome_unknown(const struct mu_core *core, const struct mu_outbox_entry *owed)
{
    return !mu_client_is_outdated(core, owed) && (owed->sequence != 0 || owed->is_doubtful);
}

static const char *
expiry_explain(const struct mu_core *core, const struct mu_outbox_entry *owed)
{
    if (mu_client_is_outdated(core, owed)) {
        return "request cancelled: the node has rejoined the cluster; check "
               "\"muster status\" before you retry";
    }
    if (is_outcome_unknown(core, owed)) {
        return "the request timed out, and it is unknown whether it was "
               "applied; check the cluster state before you retry";
    }
    if (!owed->obstacle && core->membership.shows_stored) {
        return waiting_text;
    }
    return owed->obstacle ? owed->obstacle
                          : "request not applied: this node is not currently a "
                            "cluster member; see \"muster status\"";
}

void
mu_client_expire(struct mu_core *core)
{
    for (size_t i = 0; i < core->outbox.entries.count; i++) {
        struct mu_outbox_entry *owed = &core->outbox.entries.items[i];
        int error;

        if (owed->is_done || !owed->is_request ||
            (!mu_instant_is_due(owed->deadline, core->now) &&
             !mu_client_is_outdated(core, owed))) {
            continue;
        }
        error = is_outcome_unknown(core, owed) ? -ETIMEDOUT : -EPROTO;
        if (owed->ticket.stage != MU_TICKET_STAGE_NONE) {
            mu_ticket_commit_advance(core, owed, error, expiry_explain(core, owed));
            continue;
        }
        owed->is_done = true;
        if (owed->client != 0) {
            reply_add(core, owed->client, owed->request, error, expiry_explain(core, owed));
        }
    }
}

/* Asks the cluster to move our work away; then we may go. */
void
mu_client_shutdown(struct mu_core *core)
{
    struct mu_request leave = {
        .type = MU_REQUEST_ATTRIBUTE,
        /* The replicas apply each number once. */
        .request = core->is_shutting ? mu_outbox_next_request(core) : UINT64_MAX,
        .user = "musterd",
        .name = "shutdown",
        .value = mu_text_make(&core->scratch, "%lld",
                              (long long)(core->wall_ms / 1000)),
    };
    const struct mu_state_node *node =
        mu_state_find_node(&core->state, core->node_id);
    static const struct mu_config nothing;
    const struct mu_config *config = core->state.config;
    struct mu_config_options options;
    struct mu_outbox_entry *owed;

    if (core->phase == MU_CORE_ACTIVE && node) {
        mu_config_options_at(config ? config : &nothing, core->wall_ms, &options,
                             NULL);
        leave.node = node->name;
        owed = mu_outbox_enqueue(core, MU_MSG_REQUEST, MU_LANE_CONFIG,
                                 request_encode(core, &leave));
        owed->request = leave.request;
        owed->is_request = true;
        if (!core->is_shutting) {
            core->shutdown_deadline = mu_instant_after(core->now, options.shutdown_escalation_ms);
        }
        core->is_shutting = true;
        core->shutdown_view = node->joined_view;
        return;
    }
    mu_core_add(core, MU_EFFECT_EXIT)->exit_code = 0;
    core->phase = MU_CORE_ENDED;
}

void
mu_client_invalidate_shutdown_view(struct mu_core *core)
{
    if (core->shutdown_view != 0) {
        core->shutdown_view = UINT64_MAX;
    }
}

void
mu_client_repeat_shutdown(struct mu_core *core)
{
    const struct mu_state_node *node;

    if (core->shutdown_view == 0 || core->phase != MU_CORE_ACTIVE) {
        return;
    }
    node = mu_state_find_node(&core->state, core->node_id);
    if (node && node->state == MU_NODE_STATE_ACTIVE && node->joined_view != core->shutdown_view) {
        mu_client_shutdown(core);
    }
}

void
mu_client_cancel(struct mu_core *core, size_t index, const char *reason)
{
    core->outbox.entries.items[index].deadline = core->now;
    core->outbox.entries.items[index].obstacle = reason;
}
