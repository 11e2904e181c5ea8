/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Why: the reasons that the scheduler recorded while it placed a resource or
 * planned an action, as sentences. The plan is made here, from the state that
 * the daemon gives. */

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/service_log.h"
#include "base/limits.h"
#include "base/steps.h"
#include "explain/why.h"
#include "explain/why_bundle.h"
#include "model/config_bundle.h"
#include "model/names.h"
#include "show/fence_event.h"
#include "show/replication.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/line_fold.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/table.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/preview/plan_names.h"
#include "tools/common/status/muster_status.h"
#include "tools/common/status/self_fencing_text.h"
#include "tools/common/status/status_cause.h"
#include "tools/muster/balance/balance.h"
#include "tools/muster/commands.h"
#include "tools/muster/status/failure_log.h"
#include "whatif/audit.h"

enum {
    NAMES_PROPOSED_MAX = 4096,
    CHAIN_LENGTH_MAX = 64,
    NODES_SHOWN_MAX = 8, /* More are folded where there is nothing to say. */
    LOGS_SHOWN_MAX = 3,  /* For one resource. */
    LOG_LINES = 10,
    LOG_TIMEOUT_MS = 3000,
};

struct answer {
    struct mu_tool *tool;
    const struct mu_snapshot *snapshot;
    const struct mu_config *config;
    const struct mu_plan *plan;
    struct mu_why why;
    struct mu_why_waits waits;
    uint32_t node; /* Asked for, or MU_PLAN_NONE. */
    bool is_about_one;
    const char *unseen; /* As mu_why_unseen() returns it. */
    struct mu_text_buffer text;
    json_t *json;    /* Array of instances, actions or nodes. */
    json_t *status;  /* The daemon's reply to "status"; null: not read. */
    bool has_moves;
    struct mu_balance_history moves; /* Those of load balancing. */
    mu_failures failures;            /* Those whose log is yet to be shown. */
    struct mu_failure_log_reader logs;
    json_t *present_status; /* With --at, for the nodes that can be queried now. */
};

/* An action that is asked for. */
struct asked {
    char task[32];
    char resource[MU_NAME_SIZE_MAX]; /* Empty: about a node. */
    char node[MU_NAME_SIZE_MAX];     /* Empty: any. */
    int64_t interval_ms;             /* -1: any. */
};

static const char *
name_of(const struct mu_plan_placement *placement)
{
    return placement->instance ? placement->instance : placement->resource;
}

/* The placement where the instance is most, or null. */
static const struct mu_plan_placement *
find_placement(const struct mu_plan_placement *all, uint32_t count,
               const char *instance)
{
    const struct mu_plan_placement *found = NULL;

    for (uint32_t i = 0; i < count; i++) {
        if (strcmp(name_of(&all[i]), instance) == 0 &&
            (!found || all[i].role > found->role)) {
            found = &all[i];
        }
    }
    return found;
}

/* Null for no node. */
static const char *
node_name(const struct answer *answer, uint32_t node)
{
    return mu_plan_names_node(answer->snapshot, node);
}

static const char *
place_text(const struct answer *answer, const char *role, const char *node)
{
    return mu_text_make(&answer->tool->arena, "%s%s%s", role ? role : "Stopped",
                        node ? " on " : "", node ? node : "");
}

static bool
is_connection(const struct answer *answer, uint32_t instance)
{
    const uint32_t index = answer->plan->instances[instance].config;

    return index != MU_PLAN_NONE && answer->config->resources[index].remote_node != MU_CONFIG_NONE;
}

/* "ocf:heartbeat:Dummy"; what was removed is known by that. */
static const char *
agent_text(const struct answer *answer, uint32_t instance)
{
    uint32_t index = answer->plan->instances[instance].config;
    const struct mu_config_resource *config;

    if (index == MU_PLAN_NONE) {
        return "removed";
    }
    config = &answer->config->resources[index];
    if (is_connection(answer, instance)) {
        return "connection to the remote node";
    }
    return mu_text_make(&answer->tool->arena, "%s%s%s:%s", config->class_name,
                        config->provider ? ":" : "",
                        config->provider ? config->provider : "",
                        config->type);
}

/* The scheduler counts an instance as active if it has failed or is on an unclean node. */
static const char *
doubt_text(const struct mu_plan *plan, const struct mu_plan_placement *place)
{
    if (!place || place->node == MU_PLAN_NONE) {
        return "";
    }
    if (place->is_failed) {
        return " (FAILED)";
    }
    if (plan->nodes_before[place->node].is_unclean) {
        return " (UNCLEAN)";
    }
    return "";
}

/* Returns "Starting" or "Promoting" while that operation runs, or else 'role'. */
static const char *
progress_text(const struct mu_plan_placement *place, const char *role)
{
    const char *task = place ? place->pending_task : NULL;

    if (mu_text_equal_or_null(task, "start")) {
        return "Starting";
    }
    return mu_text_equal_or_null(task, "promote") ? "Promoting" : role;
}

/* What it is, and what it will be when that is something else. What is wanted
 * and cannot be had is told below, with the reason. */
static void
write_heading(struct answer *answer, uint32_t instance, json_t *object)
{
    const struct mu_plan *plan = answer->plan;
    const char *id = plan->instances[instance].id;
    const struct mu_plan_placement *before =
        find_placement(plan->before, plan->before_count, id);
    const struct mu_plan_placement *after =
        find_placement(plan->after, plan->after_count, id);
    const char *role = before ? mu_names_role(before->role) : NULL;
    const char *wanted = after ? mu_names_role(after->role) : NULL;
    const char *node = before ? node_name(answer, before->node) : NULL;
    const char *wanted_node = after ? node_name(answer, after->node) : NULL;
    uint32_t parent = plan->instances[instance].parent;
    const char *is = place_text(answer, role, node);
    const char *will_be = place_text(answer, wanted, wanted_node);

    if (answer->unseen && before && mu_why_might_run_unseen(answer->config, before)) {
        role = NULL;
        mu_text_buffer_add(&answer->text,
                           "%s (%s): Unknown\n  %s\n  the plan below assumes that it is stopped\n",
                           id, agent_text(answer, instance), answer->unseen);
    } else {
        mu_text_buffer_add(&answer->text, "%s (%s): %s%s%s%s\n", id, agent_text(answer, instance),
                           place_text(answer, progress_text(before, role), node),
                           doubt_text(plan, before),
                           strcmp(is, will_be) == 0 ? "" : "; will be: ",
                           strcmp(is, will_be) == 0 ? "" : will_be);
    }
    (void)json_object_update_new(
        object, json_pack("{s:s, s:s?, s:s?, s:s?, s:s?, s:s?, s:s?}",
                          "instance", id, "parent",
                          parent == MU_PLAN_NONE ? NULL
                                                 : plan->instances[parent].id,
                          "role", role, "node", node, "wanted_role", wanted,
                          "wanted_node", wanted_node, "reason",
                          after ? after->reason : NULL));
}

static const char *
reason_text(const struct answer *answer, const struct mu_plan_reason *reason,
            uint32_t node)
{
    const char *text = mu_why_reason(&answer->why, reason, node);

    return reason->is_promotion
               ? mu_text_make(&answer->tool->arena, "promotion: %s", text)
               : text;
}

static json_t *
reason_json(const struct answer *answer, const struct mu_plan_reason *reason,
            uint32_t instance, uint32_t node)
{
    return json_pack("{s:s, s:b, s:i, s:s?, s:s, s:b, s:s?}", "kind",
                     mu_why_kind(reason->kind), "instead", reason->is_instead,
                     "score", (int)mu_why_score(reason, node), "source",
                     reason->source, "text",
                     mu_why_reason(&answer->why, reason, node), "promotion",
                     reason->is_promotion, "remedy",
                     mu_why_join(&answer->why, mu_why_lift(&answer->why, reason, instance, node)));
}

/* Without a 'table' only for programs. */
static void
write_node(struct answer *answer, uint32_t instance, uint32_t node,
           struct mu_table *table, json_t *nodes)
{
    const struct mu_plan_instance *about = &answer->plan->instances[instance];
    const char *state =
        node == MU_PLAN_NONE ? NULL : mu_why_node(&answer->why, node);
    bool is_possible = node != MU_PLAN_NONE && !state && about->scores &&
                       about->scores[node] >= 0 && !mu_why_not(&answer->why, instance, node);
    struct mu_why_reasons reasons;
    struct mu_table_row *row;
    json_t *list = json_array();
    const char *name = node == MU_PLAN_NONE ? "all" : node_name(answer, node);

    mu_why_list(&answer->why, instance, node, &reasons);
    if (node == MU_PLAN_NONE && reasons.count == 0) {
        json_decref(list);
        return;
    }
    for (uint32_t i = 0; i <= reasons.count; i++) {
        if (!table || (i == 0 && !state && reasons.count > 0)) {
            continue;
        }
        row = mu_table_add(table);
        row->indent = 2;
        row->cells[0].text = name;
        row->cells[1].text = is_possible && *name
                                 ? mu_plan_names_score(&answer->tool->arena, about->scores[node])
                             : *name && node != MU_PLAN_NONE ? "no"
                                                             : "";
        row->cells[1].color = is_possible ? MU_TABLE_GREEN : MU_TABLE_RED;
        row->cells[2].text =
            i > 0   ? reason_text(answer, reasons.items[i - 1], node)
            : state ? state
            : reasons.count == 0 && !is_possible &&
                    !mu_why_everywhere(&answer->why, instance)
                ? mu_why_not(&answer->why, instance, node)
                : ""; /* What holds everywhere was told. */
        name = "";
    }
    for (uint32_t i = 0; i < reasons.count; i++) {
        (void)json_array_append_new(
            list, reason_json(answer, reasons.items[i], instance, node));
    }
    (void)json_array_append_new(
        nodes, json_pack("{s:s?, s:s?, s:b, s:o, s:s?, s:s?, s:o}", "node",
                         node_name(answer, node), "state", state, "possible",
                         is_possible,
                         "score",
                         node != MU_PLAN_NONE && about->scores &&
                                 about->scores[node] != INT32_MIN
                             ? json_integer(about->scores[node])
                             : json_null(),
                         "not",
                         node == MU_PLAN_NONE
                             ? NULL
                             : mu_why_not(&answer->why, instance, node),
                         "remedy",
                         mu_why_join(&answer->why, mu_why_remedy(&answer->why, instance, node)),
                         "reasons",
                         list));
}

/* A node that it could run on and about which there is nothing to say. */
static bool
is_dull(const struct answer *answer, uint32_t instance, uint32_t node)
{
    const struct mu_plan_instance *about = &answer->plan->instances[instance];
    struct mu_why_reasons reasons;

    mu_why_list(&answer->why, instance, node, &reasons);
    return reasons.count == 0 && node != answer->node && node != about->node &&
           node != about->current && node != about->next &&
           !mu_why_not(&answer->why, instance, node);
}

static void
write_nodes(struct answer *answer, uint32_t instance, json_t *object)
{
    uint32_t nodes_count = answer->snapshot->status->nodes_count;
    json_t *nodes = json_array();
    uint32_t folded = 0;
    struct mu_table table = mu_table_make(answer->tool, 3);

    mu_table_add_heading(&table, 2, (const char *[]){"Node", "Score", "Reason"});
    /* What is about all nodes comes first. */
    write_node(answer, instance, MU_PLAN_NONE, &table, nodes);
    for (uint32_t node = 0; node < nodes_count; node++) {
        if (answer->node == MU_PLAN_NONE ? !mu_why_bundle_explain_exclusion(&answer->why, instance, node)
                                         : answer->node == node) {
            bool is_folded = nodes_count > NODES_SHOWN_MAX &&
                             !answer->tool->is_full &&
                             is_dull(answer, instance, node);

            write_node(answer, instance, node, is_folded ? NULL : &table,
                       nodes);
            folded += is_folded;
        }
    }
    mu_table_write(&table, &answer->text);
    if (folded > 0) {
        mu_text_buffer_add(&answer->text,
                           "  (%u more nodes can run the resource but have no "
                           "scores; use -v to show them)\n",
                           folded);
    }
    (void)json_object_set_new(object, "nodes", nodes);
}

static bool
write_shift(struct answer *answer, const struct mu_rebalances *shifts,
            const char *id, const char *event, json_t *object)
{
    for (uint32_t i = 0; i < shifts->count; i++) {
        const struct mu_rebalance *shift = &shifts->items[i];
        const char *text;

        if (strcmp(shift->instance, id) != 0) {
            continue;
        }
        text =
            mu_text_make(&answer->tool->arena,
                         "%s would move the resource off healthy node %s: %s; set "
                         "resource-stickiness=%d to prevent this",
                         event, node_name(answer, shift->from), shift->cost,
                         (int)shift->stickiness);
        mu_text_buffer_add(&answer->text, "  ");
        mu_table_wrap(text, 2, 4, answer->tool->width, &answer->text);
        mu_text_buffer_add(&answer->text, "\n");
        (void)json_object_set_new(object, "cost", json_string(text));
        return true;
    }
    return false;
}

/* What it costs that nothing holds it where it is: now, or once a node is
 * lost. */
static void
write_cost(struct answer *answer, const char *id, json_t *object)
{
    struct mu_arena *arena = &answer->tool->arena;
    const struct mu_rebalances now =
        mu_rebalance_list_moves(arena, answer->snapshot, answer->plan);
    const struct mu_audit *audit;

    if (!answer->is_about_one ||
        write_shift(answer, &now, id, "rebalancing", object)) {
        return;
    }
    audit = mu_audit_make(arena, answer->snapshot);
    for (uint32_t i = 0; i < audit->events_count; i++) {
        const struct mu_audit_outcome *outcome;

        if (audit->events[i].kind != MU_AUDIT_NODE ||
            (audit->remotes.is_tried[audit->events[i].first] && !audit->remotes.has_pairs)) {
            continue;
        }
        outcome = mu_audit_run(arena, audit, audit->events[i]);
        if (write_shift(answer, &outcome->shifts, id,
                        mu_text_make(arena, "a failure of %s",
                                     node_name(answer, outcome->event.first)),
                        object)) {
            return;
        }
    }
}

/* Writes the steps of a sentence, one per line; 'rest' may be null. */
static void
write_steps(struct answer *answer, const char *rest)
{
    while (rest) {
        mu_text_buffer_add(&answer->text, "    ");
        mu_table_wrap(mu_steps_split_next(&answer->tool->arena, &rest), 4, 6, answer->tool->width,
                      &answer->text);
        mu_text_buffer_add(&answer->text, "\n");
    }
}

/* Reads the status when it is first needed; that of a file is empty. */
static const json_t *
status_get(struct answer *answer)
{
    if (!answer->status &&
        (answer->tool->file || mu_client_get(answer->tool, "status", &answer->status))) {
        json_decref(answer->status);
        answer->status = json_object();
    }
    return answer->status;
}

/* Returns the cause of a node's pending fencing, or null. To the scheduler, a node that is
 * being fenced has left the cluster, whatever the cause was. */
static const char *
pending_cause(struct answer *answer, const char *node)
{
    return mu_field_text(mu_status_cause_find_fencing(status_get(answer), node), "cause");
}

/* Returns the cause of 'action' if it follows from a fencing whose cause the plan has wrong. */
static const char *
corrected_cause(struct answer *answer, const struct mu_action *action)
{
    const struct mu_plan *plan = answer->plan;
    const char *cause;

    for (uint32_t i = 0; i < plan->actions_count && action->because != MU_PLAN_NONE; i++) {
        action = &plan->actions[action->because];
    }
    if (action->task != MU_TASK_FENCE_REBOOT && action->task != MU_TASK_FENCE_OFF) {
        return NULL;
    }
    cause = pending_cause(answer, node_name(answer, action->node));
    return cause && !mu_text_equal_or_null(cause, plan->nodes_before[action->node].unclean_cause)
               ? mu_text_make(&answer->tool->arena, "node %s must be fenced: %s",
                              node_name(answer, action->node), cause)
               : NULL;
}

static void
write_actions(struct answer *answer, uint32_t instance, json_t *object)
{
    const struct mu_plan *plan = answer->plan;
    const char *id = plan->instances[instance].id;
    json_t *actions = json_array();

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *one = &plan->actions[i];
        const char *name = one->instance ? one->instance : one->op.resource;
        const char *wait;
        const char *full;
        const char *cause;
        const char *root;

        if (one->kind != MU_ACTION_RESOURCE || !name ||
            one->node == MU_PLAN_NONE || one->task == MU_TASK_MONITOR ||
            strcmp(name, id) != 0) {
            continue;
        }
        wait = mu_why_wait(&answer->waits, i, false);
        full = one->in_flight ? NULL : corrected_cause(answer, one);
        full = full ? full : one->cause;
        cause = mu_why_is_for_move(&answer->why, instance, one)
                    ? "the resource moves" /* The sentence above tells why. */
                    : full;
        root = mu_why_first_line(&answer->tool->arena, &cause);
        root = one->in_flight ? NULL : root; /* Its cause says only that it is in progress. */
        mu_text_buffer_add(
            &answer->text, "  %s: %s on %s%s%s\n",
            one->in_flight ? "in progress" : "next", mu_plan_word(one->task, one->op.name),
            node_name(answer, one->node), root ? ", because " : "", root ? root : "");
        write_steps(answer, cause);
        if (wait) {
            mu_text_buffer_add(&answer->text, "    waits for: %s\n", wait);
        }
        (void)json_array_append_new(
            actions, json_pack("{s:s, s:s, s:s?, s:s?}", "task",
                               mu_plan_word(one->task, one->op.name), "node",
                               node_name(answer, one->node), "cause",
                               full, "waits_for", wait));
    }
    (void)json_object_set_new(object, "actions", actions);
}

/* Writes the fencings of 'node' and those that the instance 'id' caused, either
 * of which may be null, and returns them as a new array. */
static json_t *
write_fencings(struct answer *answer, const char *node, const char *id)
{
    const json_t *all = json_object_get(status_get(answer), "fencing");
    json_t *found = json_array();
    json_t *one;
    size_t i;

    json_array_foreach(all, i, one)
    {
        const char *target = mu_field_text(one, "target");
        const char *action = mu_field_text(one, "action");
        const char *device = mu_field_text(one, "device");

        if (!target || !action || strcmp(action, "on") == 0 ||
            !((node && strcmp(target, node) == 0) ||
              (id && mu_field_text_equals(one, "cause_resource", id)))) {
            continue;
        }
        mu_text_buffer_add(&answer->text, "  fencing of %s (%s) at %s: %s%s%s\n    cause: %s\n",
                           target, action, mu_field_text(one, "asked"),
                           mu_fence_event_is_confirmation(device)
                               ? mu_text_make(&answer->tool->arena, "ended: %s", device)
                               : mu_field_text(one, "state"),
                           mu_field_is_true(one, "by_lease") ? " (by self-fencing)" : "",
                           mu_self_fencing_text_power_note(one),
                           mu_field_text_or(one, "cause", "not recorded"));
        if (mu_field_text(one, "waiting_for")) {
            mu_text_buffer_add(&answer->text, "    waiting for: %s\n",
                               mu_field_text(one, "waiting_for"));
        }
        (void)json_array_append(found, one);
    }
    return found;
}

/* Writes what the node reports about self-fencing, and returns it as a new reference or null. */
static json_t *
write_lease(struct answer *answer, const char *name)
{
    static const char *const fields[][2] = {{"state", "self-fencing"},
                                            {"problem", "  problem"},
                                            {"watchdog", "  watchdog"},
                                            {"last_test", "  last watchdog test"},
                                            {"last_reset", "  last reset"}};
    json_t *lease = json_object_get(mu_live_node(status_get(answer), name), "lease");

    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
        if (mu_field_text(lease, fields[i][0])) {
            mu_text_buffer_add(&answer->text, "  %s: %s\n", fields[i][1],
                               mu_field_text(lease, fields[i][0]));
        }
    }
    return json_incref(lease);
}

/* Returns whether a fencing of the node is on record. */
static bool
answer_node(struct answer *answer, uint32_t node)
{
    const char *name = node_name(answer, node);
    const char *state = mu_why_node(&answer->why, node);
    const char *cause = answer->plan->nodes_before[node].unclean_cause;
    json_t *fencings;
    size_t count;

    if (cause && pending_cause(answer, name)) {
        cause = pending_cause(answer, name);
    }
    mu_text_buffer_add(&answer->text, "%s: %s%s%s\n", name,
                       state ? state : "the node is online",
                       cause ? ", because " : "", cause ? cause : "");
    fencings = write_fencings(answer, name, NULL);
    count = json_array_size(fencings);
    if (count == 0) {
        mu_text_buffer_add(&answer->text, "  no fencing has been recorded%s\n",
                           mu_snapshot_is_confirmed_off(answer->tool, name)
                               ? "; the node was confirmed off manually or by "
                                 "\"muster cluster force-start\""
                               : "");
    } else if (!cause) {
        cause = mu_field_text(json_array_get(fencings, count - 1), "cause");
    }
    (void)json_array_append_new(
        answer->json, json_pack("{s:s, s:s?, s:s?, s:o, s:o?}", "node", name, "state", state,
                                "cause", cause, "fencing", fencings, "lease",
                                write_lease(answer, name)));
    return count > 0;
}

/* Writes each alternative on a line of its own, so that it can be pasted. */
static void
write_remedies(struct answer *answer, struct mu_why_remedies remedies)
{
    mu_text_buffer_add(&answer->text, "  remedy: %s%s\n",
                       remedies.is_cleanup ? "fix the cause, then run: " : "", remedies.items[0]);
    for (uint32_t i = 1; i < remedies.count; i++) {
        mu_text_buffer_add(&answer->text, "      or: %s\n", remedies.items[i]);
    }
}

/* The scheduler only knows that the resource stays where it is. */
static void
write_balance(struct answer *answer, const struct mu_plan_instance *about, json_t *object)
{
    const char *text;

    if (answer->tool->file || about->config == MU_PLAN_NONE || about->node == MU_PLAN_NONE) {
        return;
    }
    if (!answer->has_moves) {
        answer->has_moves = true;
        (void)!mu_muster_balance_fetch_history(answer->tool, &answer->moves);
    }
    text = mu_muster_balance_explain_last_move(
        answer->tool, &answer->moves,
        answer->config->resources[mu_config_outermost(answer->config, about->config)].id,
        node_name(answer, about->node));
    if (text) {
        mu_text_buffer_add(&answer->text, "  %s\n", text);
        (void)json_object_set_new(object, "balance", json_string(text));
    }
}

static void
write_replication(struct answer *answer, const char *id, json_t *object)
{
    struct mu_arena *arena = &answer->tool->arena;
    const struct mu_plan *plan = answer->plan;
    const struct mu_plan_placement *place = find_placement(plan->before, plan->before_count, id);
    const struct mu_replication replica =
        place ? mu_replication_read(arena, answer->snapshot, plan, place)
              : (struct mu_replication){0};

    if (replica.state != MU_REPLICATION_NONE) {
        json_t *json = mu_show_replication(&replica, arena);

        mu_text_buffer_add(&answer->text, "  replication: %s\n", mu_field_text(json, "text"));
        write_steps(answer, mu_field_text(json, "problem"));
        write_steps(answer, mu_field_text(json, "notice"));
        (void)json_object_set_new(object, "replication", json);
    }
}

/* A drill changes no score, so the table of nodes lists such a node as possible. */
static void
write_failed_drills(struct answer *answer, const char *id)
{
    const json_t *drill = json_object_get(json_object_get(status_get(answer), "cluster"), "drill");
    const char *asked = node_name(answer, answer->node);

    mu_field_foreach(one, drill, "findings") {
        const char *resource = mu_field_text(one, "resource");
        const char *node = mu_field_text(one, "node");

        if (resource && node && mu_field_text_equals(one, "result", "failed") &&
            mu_text_is_instance(id, resource) && (!asked || strcmp(asked, node) == 0)) {
            mu_text_buffer_add(&answer->text,
                               "  failed the drill on %s; for details, run: muster drill %s %s\n",
                               node, resource, node);
        }
    }
}

static json_t *
log_fetch(struct answer *answer, const struct mu_failure *failure)
{
    struct mu_tool *tool = answer->tool;

    if (!answer->logs.tool) {
        answer->present_status = tool->past ? mu_client_try_status() : NULL;
        answer->logs = (struct mu_failure_log_reader){
            .tool = tool,
            .status = tool->past ? answer->present_status : status_get(answer),
            .lines_max = tool->is_full ? MU_SERVICE_LOG_LINES_MAX : LOG_LINES,
            .timeout_ms = tool->timeout_ms > 0 ? tool->timeout_ms : LOG_TIMEOUT_MS};
    }
    return mu_failure_log_fetch(&answer->logs, failure);
}

/* The instances of an anonymous clone share a history, so the first one gets all logs. */
static void
write_logs(struct answer *answer, const char *id, json_t *object)
{
    const char *asked = node_name(answer, answer->node);
    json_auto_t *logs = json_array();
    size_t omitted = 0;
    size_t kept = 0;

    for (size_t i = 0; i < answer->failures.count; i++) {
        const struct mu_failure failure = answer->failures.items[i];

        if (!mu_text_is_instance(id, failure.resource) ||
            (asked && strcmp(asked, failure.node) != 0)) {
            answer->failures.items[kept++] = failure;
        } else if (json_array_size(logs) < LOGS_SHOWN_MAX || answer->tool->is_full) {
            json_t *log = log_fetch(answer, &failure);

            mu_failure_log_write(log, &answer->text);
            (void)json_array_append_new(logs, log);
        } else {
            omitted++;
        }
    }
    answer->failures.count = kept;
    if (omitted > 0) {
        mu_text_buffer_add(&answer->text, "  (it has failed on %zu nodes; use -v for all logs)\n",
                           omitted + LOGS_SHOWN_MAX);
    }
    if (json_array_size(logs) > 0) {
        (void)json_object_set(object, "logs", logs);
    }
}

static void
answer_instance(struct answer *answer, uint32_t instance)
{
    const struct mu_plan_instance *about = &answer->plan->instances[instance];
    const char *sentence = mu_why_instance(&answer->why, instance);
    struct mu_why_remedies remedy =
        about->node == MU_PLAN_NONE || about->blocked ||
                about->choice == MU_CHOICE_KEPT || answer->node != MU_PLAN_NONE
            ? mu_why_remedy(&answer->why, instance, answer->node)
            : mu_why_single(NULL);
    json_t *object = json_object();
    const char *rest = sentence;
    const char *subject =
        is_connection(answer, instance)
            ? mu_text_make(&answer->tool->arena, "the connection to %s", about->id)
            : about->id;

    write_heading(answer, instance, object);
    mu_text_buffer_add(&answer->text, "  %s ", subject);
    mu_table_wrap(mu_steps_split_next(&answer->tool->arena, &rest),
                  3 + mu_table_length(subject), 6,
                  answer->tool->width, &answer->text);
    mu_text_buffer_add(&answer->text, "\n");
    write_steps(answer, rest);
    (void)json_object_set_new(object, "sentence", json_string(sentence));
    write_balance(answer, about, object);
    write_replication(answer, about->id, object);
    write_nodes(answer, instance, object);
    write_failed_drills(answer, about->id);
    write_cost(answer, about->id, object);
    if (remedy.count > 0 && about->current != MU_PLAN_NONE &&
        pending_cause(answer, node_name(answer, about->current))) {
        remedy = mu_why_single(
            mu_text_make(answer->why.arena,
                         "wait until %s is fenced; if fencing fails, run: muster fence check %s",
                         node_name(answer, about->current), node_name(answer, about->current)));
    }
    if (remedy.count > 0) {
        write_remedies(answer, remedy);
        (void)json_object_set_new(object, "remedy", json_string(mu_why_join(&answer->why, remedy)));
    }
    write_actions(answer, instance, object);
    (void)json_object_set_new(
        object, "fencing",
        write_fencings(answer, node_name(answer, answer->node), about->id));
    write_logs(answer, about->id, object);
    (void)json_array_append_new(answer->json, object);
}

static void
answer_all(struct answer *answer)
{
    for (uint32_t i = 0; i < answer->plan->instances_count; i++) {
        uint32_t config = answer->plan->instances[i].config;

        if (config == MU_PLAN_NONE || answer->config->resources[config].kind ==
                                          MU_RESOURCE_PRIMITIVE) {
            answer_instance(answer, i);
        }
    }
}

static bool
is_task(const char *word)
{
    for (int task = MU_TASK_START; task < MU_TASK_PSEUDO; task++) {
        if (strcmp(word, mu_plan_task_name((enum mu_task)task)) == 0) {
            return true;
        }
    }
    return mu_tool_is_one_of(word, "fence probe move");
}

/* RESOURCE_TASK_INTERVAL, as in histories and logs, with or without @NODE. */
static bool
key_read(const char *word, struct asked *ret_asked)
{
    char key[MU_NAME_SIZE_MAX];
    char *part;

    if (!mu_text_format(key, sizeof(key), "%s", word)) {
        return false;
    }
    part = strchr(key, '@');
    if (part) {
        *part = '\0';
        (void)mu_text_format(ret_asked->node, sizeof(ret_asked->node), "%s",
                             part + 1);
    }
    part = strrchr(key, '_');
    if (!part ||
        mu_text_parse_int64(part + 1, &ret_asked->interval_ms) < 0) {
        return false;
    }
    *part = '\0';
    for (part = key; *part; part++) {
        if (*part == '_' && part > key && is_task(part + 1)) {
            *part = '\0';
            (void)mu_text_format(ret_asked->task, sizeof(ret_asked->task), "%s",
                                 part + 1);
            (void)mu_text_format(ret_asked->resource,
                                 sizeof(ret_asked->resource), "%s", key);
            return true;
        }
    }
    return false;
}

/* "stop web node2", "fence node2" or web_stop_0@node2. A resource that has the
 * name of a task comes first. */
static bool
action_read(const struct answer *answer, int argc, char **argv,
            struct asked *ret_asked)
{
    *ret_asked = (struct asked){.interval_ms = -1};
    if (mu_config_find_resource(answer->config, argv[0]) != MU_CONFIG_NONE) {
        return false;
    }
    if (argc == 1) {
        return key_read(argv[0], ret_asked);
    }
    if (!is_task(argv[0])) {
        return false;
    }
    (void)mu_text_format(ret_asked->task, sizeof(ret_asked->task), "%s",
                         argv[0]);
    if (argc == 2 && mu_config_find_resource(answer->config, argv[1]) ==
                         MU_CONFIG_NONE &&
        mu_why_find(answer->plan, argv[1]) == MU_PLAN_NONE) {
        (void)mu_text_format(ret_asked->node, sizeof(ret_asked->node), "%s",
                             argv[1]);
        return true;
    }
    (void)mu_text_format(ret_asked->resource, sizeof(ret_asked->resource), "%s",
                         argv[1]);
    if (argc > 2) {
        (void)mu_text_format(ret_asked->node, sizeof(ret_asked->node), "%s",
                             argv[2]);
    }
    return true;
}

static bool
is_asked(const struct answer *answer, const struct asked *asked,
         const struct mu_action *action)
{
    const char *task = mu_plan_word(action->task, action->op.name);
    bool is_same = strcmp(task, asked->task) == 0;

    if (action->kind == MU_ACTION_FENCE) {
        is_same = is_same || strcmp(asked->task, "fence") == 0;
    } else if (action->task == MU_TASK_MONITOR && action->op.interval_ms == 0) {
        is_same = is_same || strcmp(asked->task, "probe") == 0;
    } else if (action->task == MU_TASK_MIGRATE_TO) {
        is_same = is_same || strcmp(asked->task, "move") == 0;
    }
    if (!is_same || (asked->interval_ms >= 0 &&
                     asked->interval_ms != action->op.interval_ms)) {
        return false;
    }
    if (*asked->node &&
        (action->node == MU_PLAN_NONE ||
         strcmp(node_name(answer, action->node), asked->node) != 0)) {
        return false;
    }
    if (!*asked->resource) {
        return !action->op.resource;
    }
    return (action->op.resource &&
            strcmp(action->op.resource, asked->resource) == 0) ||
           (action->instance && strcmp(action->instance, asked->resource) == 0);
}

/* The action, and one line for each step back to what began it. */
static void
answer_chain(struct answer *answer, uint32_t action)
{
    const struct mu_plan *plan = answer->plan;
    json_t *chain = json_array();
    const struct mu_action *first = &plan->actions[action];
    const char *wait = mu_why_wait(&answer->waits, action, true);

    for (unsigned depth = 0;
         action != MU_PLAN_NONE && depth < CHAIN_LENGTH_MAX; depth++) {
        const struct mu_action *one = &plan->actions[action];
        const char *label = mu_why_action(&answer->why, action);
        const char *rest = one->cause ? one->cause : "required by ordering";

        action = one->because;
        if (depth > 0 && one->kind == MU_ACTION_PSEUDO) {
            continue; /* A point of order is nothing that one sees. */
        }
        mu_text_buffer_add(&answer->text, "%*s%s%s: %s\n",
                           depth == 0 ? 0 : 2, "",
                           depth == 0 ? "" : "follows from: ",
                           label,
                           mu_why_first_line(&answer->tool->arena, &rest));
        write_steps(answer, rest);
        if (wait && depth == 0) {
            mu_text_buffer_add(&answer->text, "  waits for: %s\n", wait);
        }
        (void)json_array_append_new(
            chain, json_pack("{s:s, s:s?, s:s?, s:s?}", "task",
                             mu_plan_word(one->task, one->op.name), "resource",
                             one->instance ? one->instance : one->op.resource,
                             "node", node_name(answer, one->node), "cause",
                             one->cause));
    }
    (void)json_array_append_new(
        answer->json,
        json_pack("{s:s, s:s?, s:s?, s:s?, s:s?, s:o}", "task",
                  mu_plan_word(first->task, first->op.name), "resource",
                  first->instance ? first->instance : first->op.resource, "node",
                  node_name(answer, first->node), "cause", first->cause,
                  "waits_for", wait, "chain", chain));
}

static int
answer_actions(struct answer *answer, const struct asked *asked)
{
    const struct mu_plan *plan = answer->plan;
    uint32_t node = mu_status_find_node(answer->snapshot->status, asked->node);
    const char *others = "";
    uint32_t count = 0;

    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *one = &plan->actions[i];

        if (is_asked(answer, asked, one)) {
            answer_chain(answer, i);
            count++;
        } else if (one->op.resource && *asked->resource &&
                   strcmp(one->op.resource, asked->resource) == 0 &&
                   one->kind != MU_ACTION_PSEUDO && strlen(others) < 200) {
            others = mu_text_make(&answer->tool->arena, "%s%s%s", others,
                                  *others ? ", " : "",
                                  mu_why_action(&answer->why, i));
        }
    }
    if (count > 0 ||
        (strcmp(asked->task, "fence") == 0 && !*asked->resource &&
         node != MU_PLAN_NONE && answer_node(answer, node))) {
        return MU_TOOL_OK;
    }
    return mu_tool_fail(
        answer->tool, "action \"%s %s%s%s\" is not planned; %s%s", asked->task,
        asked->resource, *asked->resource && *asked->node ? " on " : "",
        asked->node, *others ? "planned actions: " : "run \"muster plan\" to list the actions",
        others);
}

/* It is active, or was, and no longer in the configuration. */
static bool
is_removed(const struct answer *answer, const char *id)
{
    uint32_t instance = mu_why_find(answer->plan, id);

    return instance != MU_PLAN_NONE &&
           answer->plan->instances[instance].is_removed &&
           answer->plan->instances[instance].config == MU_PLAN_NONE;
}

static int
check_words(struct answer *answer, int argc, char **argv,
            uint32_t *ret_resource)
{
    struct mu_tool *tool = answer->tool;
    const struct mu_config *config = answer->config;
    char *id = mu_arena_strdup(&tool->arena, argv[0]);
    char *colon = strchr(id, ':');
    const char **names;

    *ret_resource = mu_config_find_resource(config, id);
    if (*ret_resource == MU_CONFIG_NONE && colon) {
        *colon = '\0'; /* A numbered instance: all of them are shown. */
        *ret_resource = mu_config_find_resource(config, id);
    }
    if (*ret_resource == MU_CONFIG_NONE) {
        const char *nearest;
        uint32_t count = config->resources_count < NAMES_PROPOSED_MAX
                             ? config->resources_count
                             : NAMES_PROPOSED_MAX;

        names = mu_arena_new(&tool->arena, const char *, count + 1);
        for (uint32_t i = 0; i < count; i++) {
            names[i] = config->resources[i].id;
        }
        nearest = mu_tool_nearest(argv[0], names);
        return mu_tool_fail(tool, "resource \"%s\" not found; %s\"%s\"%s", argv[0],
                            nearest ? "did you mean " : "run ", nearest ? nearest : "muster status",
                            nearest ? "?" : " to list the resources");
    }
    answer->node = argc > 1 ? mu_status_find_node(answer->snapshot->status, argv[1]) : MU_PLAN_NONE;
    if (argc > 1 && answer->node == MU_PLAN_NONE) {
        return mu_tool_fail(tool,
                            "node \"%s\" not found; run \"muster node show\" to list the nodes",
                            argv[1]);
    }
    return MU_TOOL_OK;
}

/* What the scheduler leaves alone has no place in a plan. */
static void
answer_kept(struct answer *answer, uint32_t resource)
{
    const char *id = answer->config->resources[resource].id;
    const char *sentence = "does not run: the cluster cannot start it as it is defined, or until "
                           "every node is upgraded; run \"muster status\" for details";

    mu_text_buffer_add(&answer->text, "%s %s\n", id, sentence);
    (void)json_array_append_new(answer->json,
                                json_pack("{s:s, s:s}", "instance", id,
                                          "sentence", sentence));
}

/* Depth: clone, group, primitive. */
static void
answer_resource(struct answer *answer, uint32_t resource)
{
    const struct mu_config_resource *config =
        &answer->config->resources[resource];
    const struct mu_plan *plan = answer->plan;

    if (config->kind != MU_RESOURCE_PRIMITIVE) {
        for (uint32_t i = 0; i < config->children_count; i++) {
            answer_resource(answer, config->first_child + i);
        }
        return;
    }
    for (uint32_t i = 0; i < plan->instances_count; i++) {
        if (plan->instances[i].config == resource) {
            answer_instance(answer, i);
        }
    }
}

/* 'word' is a bundle or its primitive with the number of a replica, which is explained whole. */
static int
answer_replica(struct answer *answer, uint32_t bundle, const char *word)
{
    const struct mu_config *config = answer->config;
    const char *number = strchr(word, ':') + 1;
    uint32_t inner = mu_config_bundle_primitive(config, bundle);
    struct mu_arena *arena = &answer->tool->arena;

    for (int32_t i = 0; i < config->resources[bundle].bundle->replicas; i++) {
        const struct mu_config_replica replica =
            mu_config_bundle_replica(config, bundle, (uint32_t)i);
        const uint32_t parts[] = {replica.container, replica.address, replica.connection};
        uint32_t instance = MU_PLAN_NONE;

        if (strcmp(number, mu_text_make(arena, "%d", (int)i)) != 0) {
            continue;
        }
        if (inner != MU_CONFIG_NONE) {
            instance = mu_why_find(
                answer->plan, mu_text_make(arena, "%s:%s", config->resources[inner].id, number));
        }
        if (instance != MU_PLAN_NONE) {
            answer_instance(answer, instance);
        }
        for (size_t k = 0; k < sizeof(parts) / sizeof(parts[0]); k++) {
            if (parts[k] != MU_CONFIG_NONE) {
                answer_resource(answer, parts[k]);
            }
        }
        return MU_TOOL_OK;
    }
    return mu_tool_fail(answer->tool,
                        "bundle \"%s\" has no replica %.20s; run \"muster why %s\" for all",
                        config->resources[bundle].id, number, config->resources[bundle].id);
}

static int
answer_words(struct answer *answer, int argc, char **argv)
{
    uint32_t resource = MU_CONFIG_NONE;
    struct asked asked;
    int code;

    if (argc == 0) {
        answer_all(answer);
        return MU_TOOL_OK;
    }
    if (action_read(answer, argc, argv, &asked)) {
        return answer_actions(answer, &asked);
    }
    if (argc == 1 && is_removed(answer, argv[0])) {
        answer_instance(answer, mu_why_find(answer->plan, argv[0]));
        return MU_TOOL_OK;
    }
    if (argc == 1 && mu_status_find_node(answer->snapshot->status, argv[0]) != MU_PLAN_NONE &&
        mu_config_find_resource(answer->config, argv[0]) == MU_CONFIG_NONE) {
        (void)answer_node(answer, mu_status_find_node(answer->snapshot->status, argv[0]));
        return MU_TOOL_OK;
    }
    if (argc > 2) {
        return mu_tool_usage(answer->tool,
                             "unknown action \"%s\": expected start, stop, "
                             "promote, demote, monitor or fence",
                             argv[0]);
    }
    code = check_words(answer, argc, argv, &resource);
    answer->is_about_one = true;
    if (!code && strchr(argv[0], ':') &&
        mu_config_bundle_of(answer->config, resource) != MU_CONFIG_NONE) {
        code = answer_replica(answer, mu_config_bundle_of(answer->config, resource), argv[0]);
    } else if (!code) {
        answer_resource(answer, resource);
    }
    if (!code && answer->config->resources[resource].is_only_kept &&
        json_array_size(answer->json) == 0) {
        answer_kept(answer, resource);
    }
    return code;
}

/* Before the cluster starts, the plan only reflects that nothing is known. */
static void
print_answer(struct answer *answer)
{
    const char *awaited =
        mu_field_text(json_object_get(status_get(answer), "cluster"), "waiting_for");

    if (!awaited) {
        mu_line_fold_print(answer->tool, answer->snapshot->status, answer->text.data);
        return;
    }
    mu_output_format("the cluster has not started%s%s\n"
                     "  the state of all resources is unknown, and nothing is scheduled\n"
                     "  remedy: start the missing nodes; only if they are powered off and will "
                     "stay off, run:\n"
                     "    muster cluster force-start\n",
                     *awaited ? ": it is waiting for " : "", awaited);
}

int
mu_muster_why_run(struct mu_tool *tool, int argc, char **argv)
{
    struct answer answer = {.tool = tool, .node = MU_PLAN_NONE};
    const struct mu_snapshot *snapshot;
    int code;

    code = mu_snapshot_plan(tool, &snapshot, &answer.plan);
    if (code) {
        return code;
    }
    if (answer.plan->suspension && answer.plan->instances_count == 0) {
        return mu_tool_fail(tool, "%s", answer.plan->warnings[0]);
    }
    answer.snapshot = snapshot;
    answer.config = snapshot->config;
    answer.why = (struct mu_why){&tool->arena, answer.snapshot, answer.plan};
    answer.unseen = mu_why_unseen(snapshot);
    answer.waits = mu_why_waits_look(&answer.why);
    mu_text_buffer_init(&answer.text, &tool->arena);
    answer.json = json_array();
    /* A file or a recording can be of another cluster. */
    if (!tool->file && !mu_arguments_has(tool, "--recording")) {
        answer.failures = mu_failure_log_list(&tool->arena, snapshot);
    }
    code = answer_words(&answer, argc, argv);
    if (!code && !mu_tool_answer(tool, json_incref(answer.json))) {
        print_answer(&answer);
    }
    json_decref(answer.json);
    json_decref(answer.status);
    json_decref(answer.present_status);
    return code;
}
