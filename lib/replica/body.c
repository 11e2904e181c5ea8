/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/body.h"

#include "base/array.h"
#include "base/panic.h"
#include "wire/list.h"

void
mu_body_zone(struct mu_archive *archive, struct mu_zone *zone)
{
    mu_archive_i32(archive, &zone->offset_s);
    mu_archive_count(archive, &zone->changes_count);
    if (zone->changes_count > MU_ZONE_CHANGES_MAX) {
        archive->reader->has_failed = true;
        zone->changes_count = 0;
    }
    for (uint32_t i = 0; i < zone->changes_count; i++) {
        mu_archive_i64(archive, &zone->changes[i].at_s);
        mu_archive_i32(archive, &zone->changes[i].offset_s);
    }
}

void
mu_body_ids(struct mu_archive *archive, uint32_t *ids, uint32_t *count)
{
    mu_archive_count(archive, count);
    if (*count > MU_MEMBERS_COUNT_MAX) {
        mu_assert(archive->reader);
        archive->reader->has_failed = true;
        *count = 0;
    }
    for (uint32_t i = 0; i < *count; i++) {
        mu_archive_u32(archive, &ids[i]);
    }
}

static void
node_visit(struct mu_archive *archive, struct mu_body_node *node)
{
    mu_archive_u32(archive, &node->id);
    mu_archive_text(archive, &node->name);
}

void
mu_body_hello(struct mu_archive *archive, struct mu_body_hello *body)
{
    mu_archive_text(archive, &body->boot_id);
    mu_archive_u32(archive, &body->feature_level);
    mu_archive_u32(archive, &body->processors);
    mu_archive_bool(archive, &body->is_hot);
    mu_archive_u64(archive, &body->state_epoch);
    mu_archive_u64(archive, &body->state_view);
    /* Release 0.3 rejects a longer HELLO, but ignores the position and the digest of a node
     * without a state. */
    mu_archive_u64(archive, body->is_hot ? &body->position : &body->machine_id);
    _Static_assert(MU_MEMBERS_COUNT_MAX <= 8 * sizeof(body->live_nodes), "a bit for each voter");
    mu_archive_u64(archive, body->is_hot ? &body->digest_high : &body->live_nodes[1]);
    mu_archive_u64(archive, body->is_hot ? &body->digest_low : &body->live_nodes[0]);
    mu_archive_u64(archive, &body->state_index);
    mu_archive_u64(archive, &body->promised_epoch);
    mu_body_ids(archive, body->promised_ids, &body->promised_count);
    mu_archive_u64(archive, &body->durable_epoch);
    mu_archive_u64(archive, &body->durable_index);
    mu_archive_bool(archive, &body->is_damaged);
    mu_archive_bool(archive, &body->is_quorate);
    MU_ARCHIVE_LIST(archive, body->nodelist, body->nodelist_count, node_visit);
    if (mu_archive_more(archive, body->is_outvoted || body->wants_force || body->has_linked_peer)) {
        mu_archive_bool(archive, &body->is_outvoted);
    }
    if (mu_archive_more(archive, body->wants_force || body->has_linked_peer)) {
        mu_archive_bool(archive, &body->wants_force);
        mu_archive_bool(archive, &body->has_linked_peer);
    }
}

static void
member_visit(struct mu_archive *archive, struct mu_body_view_member *member)
{
    mu_archive_u32(archive, &member->node_id);
    mu_archive_u32(archive, &member->pid);
    mu_archive_u64(archive, &member->incarnation);
    mu_archive_text(archive, &member->boot_id);
    mu_archive_u32(archive, &member->feature_level);
    mu_archive_u32(archive, &member->processors);
    mu_archive_bool(archive, &member->is_joiner);
}

void
mu_body_view(struct mu_archive *archive, struct mu_body_view *body)
{
    mu_archive_u64(archive, &body->number);
    mu_archive_u64(archive, &body->previous);
    mu_archive_u64(archive, &body->epoch);
    mu_archive_bool(archive, &body->is_quorate);
    mu_archive_bool(archive, &body->is_cold);
    mu_archive_u32(archive, &body->source_id);
    mu_archive_i64(archive, &body->wall_ms);
    MU_ARCHIVE_LIST(archive, body->members, body->members_count, member_visit);
    MU_ARCHIVE_LIST(archive, body->nodelist, body->nodelist_count, node_visit);
    MU_ARCHIVE_LIST(archive, body->ring_nodes, body->ring_nodes_count, mu_archive_u32);
    if (mu_archive_more(archive, body->was_away)) {
        mu_archive_bool(archive, &body->was_away);
    }
    if (mu_archive_more(archive, body->doubted_nodes_count > 0)) {
        MU_ARCHIVE_LIST(archive, body->doubted_nodes, body->doubted_nodes_count, mu_archive_u32);
    }
}

void
mu_body_exclude(struct mu_archive *archive, struct mu_body_exclude *body)
{
    mu_archive_u64(archive, &body->view);
    mu_archive_u32(archive, &body->node_id);
    mu_archive_u32(archive, &body->pid);
}

void
mu_body_snapshot(struct mu_archive *archive, struct mu_body_snapshot *body)
{
    mu_archive_u64(archive, &body->view);
    mu_archive_span(archive, &body->state);
    if (mu_archive_more(archive, body->sequence != 0)) {
        mu_archive_u64(archive, &body->sequence);
    }
}

void
mu_body_synced(struct mu_archive *archive, struct mu_body_synced *body)
{
    mu_archive_u64(archive, &body->view);
}

void
mu_body_promised(struct mu_archive *archive, struct mu_body_promised *body)
{
    mu_archive_u64(archive, &body->epoch);
    if (mu_archive_more(archive, body->kept_serial != 0 || body->is_tentative)) {
        mu_archive_u64(archive, &body->kept_serial);
    }
    if (mu_archive_more(archive, body->is_tentative)) {
        mu_archive_bool(archive, &body->is_tentative);
    }
}

void
mu_body_extend(struct mu_archive *archive, struct mu_body_extend *body)
{
    mu_archive_u64(archive, &body->op_id);
}

void
mu_body_tick(struct mu_archive *archive, struct mu_body_tick *body)
{
    const bool has_pause = body->pause_ms > 0 || body->stalled_count > 0;
    const bool has_lists = has_pause || body->outdated_count > 0;

    mu_archive_i64(archive, &body->time_ms);
    mu_archive_i64(archive, &body->wall_ms);
    mu_archive_u64(archive, &body->digest_position);
    mu_archive_u64(archive, &body->digest_high);
    mu_archive_u64(archive, &body->digest_low);
    if (mu_archive_more(archive, body->has_zone || body->position != 0 || has_lists)) {
        body->has_zone |= archive->reader != NULL;
        mu_body_zone(archive, &body->zone);
    }
    if (mu_archive_more(archive, body->position != 0 || has_lists)) {
        mu_archive_bool(archive, &body->has_zone);
        mu_archive_u64(archive, &body->position);
    }
    if (mu_archive_more(archive, has_lists)) {
        MU_ARCHIVE_LIST(archive, body->outdated, body->outdated_count, mu_archive_u32);
    }
    if (mu_archive_more(archive, has_pause)) {
        mu_archive_u32(archive, &body->pause_ms);
        MU_ARCHIVE_LIST(archive, body->stalled, body->stalled_count, mu_archive_u32);
    }
}

void
mu_body_config(struct mu_archive *archive, struct mu_body_config *body)
{
    const bool has_source = body->source != MU_SOURCE_EXTERNAL || body->kept_index != 0;

    mu_archive_u64(archive, &body->request);
    mu_archive_text(archive, &body->base_revision);
    mu_archive_text(archive, &body->user);
    mu_archive_text(archive, &body->program);
    mu_archive_text(archive, &body->message);
    mu_archive_u32(archive, &body->objects_count);
    mu_archive_span(archive, &body->xml);
    if (mu_archive_more(archive, body->is_difference || body->is_kept || has_source)) {
        mu_archive_u64(archive, &body->base.high);
        mu_archive_u64(archive, &body->base.low);
        mu_archive_u64(archive, &body->whole.high);
        mu_archive_u64(archive, &body->whole.low);
        if (mu_archive_more(archive, body->is_kept || has_source)) {
            mu_archive_bool(archive, &body->is_kept);
        }
        if (mu_archive_more(archive, has_source)) {
            mu_archive_bool(archive, &body->is_difference);
            body->source =
                (enum mu_change_source)mu_archive_enum(archive, body->source, MU_SOURCE_CLUSTER);
        } else {
            body->is_difference = !body->is_kept;
        }
        if (mu_archive_more(archive, body->kept_index != 0)) {
            mu_archive_u64(archive, &body->kept_index);
        }
    }
}

void
mu_body_stored(struct mu_archive *archive, struct mu_body_stored *body)
{
    mu_archive_u64(archive, &body->epoch);
    mu_archive_u64(archive, &body->index);
    mu_archive_bool(archive, &body->is_stored);
    mu_archive_text(archive, &body->reason);
}

void
mu_body_decide(struct mu_archive *archive, struct mu_body_decide *body)
{
    mu_archive_u64(archive, &body->number);
    mu_archive_u64(archive, &body->version);
    MU_ARCHIVE_LIST(archive, body->actions, body->actions_count, mu_body_action);
    if (mu_archive_more(archive, MU_ANY(one, body->actions, body->actions_count, one->nodes))) {
        mu_body_probe_sets(archive, body->actions, body->actions_count);
    }
}

void
mu_body_node_set(struct mu_archive *archive, struct mu_node_set *set)
{
    unsigned count = MU_NODE_SET_WORDS;

    while (count > 0 && set->words[count - 1] == 0) {
        count--;
    }
    count = mu_archive_enum(archive, count, MU_NODE_SET_WORDS + 1);
    for (unsigned i = 0; i < count; i++) {
        mu_archive_u64(archive, &set->words[i]);
    }
}

void
mu_body_probe_sets(struct mu_archive *archive, struct mu_state_action *actions, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        bool is_set = actions[i].nodes != NULL;

        if (mu_state_is_probe(&actions[i])) {
            mu_archive_bool(archive, &is_set);
        }
        if (is_set && archive->reader) {
            actions[i].nodes = mu_arena_new(archive->arena, struct mu_node_set, 1);
        }
        if (is_set) {
            mu_body_node_set(archive, actions[i].nodes);
        }
    }
}

void
mu_body_parts(struct mu_archive *archive, struct mu_state_parts *parts)
{
    mu_archive_text(archive, &parts->restart_params);
    mu_archive_text(archive, &parts->restart_digest);
    mu_archive_text(archive, &parts->private_params);
    mu_archive_text(archive, &parts->nonprivate_digest);
}

static void
result_visit(struct mu_archive *archive, struct mu_op_result *result)
{
    result->end =
        (enum mu_op_end)mu_archive_enum(archive, result->end, MU_OP_END_ERROR + 1);
    mu_archive_i32(archive, &result->rc);
    mu_archive_i64(archive, &result->exec_ms);
    mu_archive_i64(archive, &result->wall_ms);
    mu_archive_text(archive, &result->reason);
}

void
mu_body_result(struct mu_archive *archive, struct mu_body_result *body)
{
    mu_archive_u64(archive, &body->op_id);
    mu_archive_u32(archive, &body->attempt);
    result_visit(archive, &body->result);
    mu_archive_text(archive, &body->params_digest);
    if (mu_archive_more(archive, body->has_moved ||
                                     mu_state_has_parts(&body->parts))) {
        mu_body_parts(archive, &body->parts);
    } else {
        body->parts = mu_state_no_parts();
    }
    if (mu_archive_more(archive, body->has_moved)) {
        mu_archive_bool(archive, &body->has_moved);
    }
}

void
mu_body_recurring(struct mu_archive *archive, struct mu_body_recurring *body)
{
    mu_archive_text(archive, &body->op.resource);
    mu_archive_text(archive, &body->op.name);
    mu_archive_i64(archive, &body->op.interval_ms);
    result_visit(archive, &body->result);
    if (mu_archive_more(archive, body->node_id != 0)) {
        mu_archive_u32(archive, &body->node_id);
    }
}

void
mu_body_link_id(struct mu_archive *archive, struct mu_state_link *link)
{
    mu_archive_u64(archive, &link->epoch);
    mu_archive_u64(archive, &link->op_id);
}

static void
link_visit(struct mu_archive *archive, struct mu_body_link *entry)
{
    entry->news =
        (enum mu_link_news)mu_archive_enum(archive, entry->news, MU_LINK_NEWS_MACHINE + 1);
    mu_archive_u32(archive, &entry->node_id);
    mu_body_link_id(archive, &entry->link);
    if (entry->news == MU_LINK_NEWS_UP) {
        mu_archive_text(archive, &entry->boot_id);
        mu_archive_u64(archive, &entry->incarnation);
        mu_body_link_id(archive, &entry->previous);
        mu_archive_u64(archive, &entry->sequence);
        mu_archive_u32(archive, &entry->processors);
        mu_archive_text(archive, &entry->version);
    }
    if (entry->news == MU_LINK_NEWS_UP || entry->news == MU_LINK_NEWS_ARMED) {
        mu_archive_i64(archive, &entry->watchdog_ms);
    }
    if (entry->news == MU_LINK_NEWS_MACHINE) {
        mu_archive_u64(archive, &entry->machine_id);
    }
    if (entry->news == MU_LINK_NEWS_DOWN) {
        entry->cause = (enum mu_link_cause)mu_archive_enum(archive, entry->cause,
                                                           MU_LINK_CAUSE_EXECUTOR + 1);
        mu_archive_text(archive, &entry->reason);
    }
}

void
mu_body_links(struct mu_archive *archive, struct mu_body_links *body)
{
    MU_ARCHIVE_LIST(archive, body->entries, body->entries_count, link_visit);
}

static const char *
or_empty(const char *text)
{
    return text ? text : "";
}

struct mu_body_config
mu_body_config_make(const struct mu_request *event)
{
    return (struct mu_body_config){
        .request = event->request,
        .base_revision = or_empty(event->base_revision),
        .user = or_empty(event->user),
        .program = or_empty(event->program),
        .message = or_empty(event->message),
        .objects_count = event->objects_count,
        .xml = event->xml,
        .source = event->source,
    };
}

struct mu_body_request
mu_body_request_make(const struct mu_request *event, int64_t wall_ms)
{
    return (struct mu_body_request){
        .request = event->request,
        .type = event->type,
        .user = or_empty(event->user),
        .message = or_empty(event->message),
        .resource = or_empty(event->resource),
        .node = or_empty(event->node),
        .name = or_empty(event->name),
        .value = or_empty(event->value),
        .has_value = event->value != NULL,
        .is_all = event->is_all,
        .wall_ms = wall_ms,
        .delay_ms = event->delay_ms,
        .remote_id = event->remote_id,
        .timeout_ms = event->timeout_ms,
    };
}

void
mu_body_request(struct mu_archive *archive, struct mu_body_request *body)
{
    mu_archive_u64(archive, &body->request);
    body->type = (enum mu_request_type)mu_archive_enum(archive, body->type,
                                                       MU_REQUEST_UNFENCE + 1);
    mu_archive_text(archive, &body->user);
    mu_archive_text(archive, &body->message);
    mu_archive_text(archive, &body->resource);
    mu_archive_text(archive, &body->node);
    mu_archive_text(archive, &body->name);
    mu_archive_text(archive, &body->value);
    mu_archive_bool(archive, &body->has_value);
    mu_archive_bool(archive, &body->is_all);
    mu_archive_i64(archive, &body->wall_ms);
    if (mu_archive_more(archive, body->delay_ms > 0 || body->remote_id != 0 ||
                                     body->timeout_ms > 0)) {
        mu_archive_i64(archive, &body->delay_ms);
    }
    if (mu_archive_more(archive, body->remote_id != 0 || body->timeout_ms > 0)) {
        mu_archive_u32(archive, &body->remote_id);
    }
    if (mu_archive_more(archive, body->timeout_ms > 0)) {
        mu_archive_i64(archive, &body->timeout_ms);
    }
}

void
mu_body_jobs(struct mu_archive *archive, struct mu_body_jobs *body)
{
    MU_ARCHIVE_LIST(archive, body->entries, body->entries_count, mu_job_entry_visit);
}

void
mu_body_action(struct mu_archive *archive, struct mu_state_action *action)
{
    action->kind = (enum mu_action_kind)mu_archive_enum(archive, action->kind,
                                                        MU_ACTION_PSEUDO + 1);
    action->task = (enum mu_task)mu_archive_enum(archive, action->task,
                                                 MU_TASK_PSEUDO + 1);
    mu_archive_text(archive, &action->op.name);
    mu_archive_text(archive, &action->op.resource);
    mu_archive_text(archive, &action->instance);
    mu_archive_text(archive, &action->agent.class_name);
    mu_archive_text(archive, &action->agent.provider);
    mu_archive_text(archive, &action->agent.type);
    mu_archive_u32(archive, &action->node_id);
    mu_archive_i64(archive, &action->op.interval_ms);
    mu_archive_i64(archive, &action->timeout_ms);
    mu_archive_i64(archive, &action->start_delay_ms);
    mu_archive_i64(archive, &action->fence_delay_ms);
    mu_archive_i64(archive, &action->lock_ms);
    mu_archive_i32(archive, &action->expected_rc);
    mu_archive_i32(archive, &action->priority);
    mu_archive_bool(archive, &action->can_fail);
    mu_archive_u64(archive, &action->op_id);
    mu_archive_pairs(archive, &action->meta, &action->meta_count);
    MU_ARCHIVE_LIST(archive, action->after, action->after_count, mu_archive_u32);
    action->run = (enum mu_run)mu_archive_enum(archive, action->run,
                                               MU_RUN_DROPPED + 1);
}
