/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Live drill report: measures downtime from the cluster's events, and builds the JSON report.
 *
 * All times are by this node's clock, which also dates the events. */

#include <stdlib.h>
#include <unistd.h>

#include "base/seconds.h"
#include "base/time.h"
#include "show/show.h"
#include "sys/nss.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/live.h"
#include "tools/muster/drill/live_drill.h"

/* A service comes up or goes down on a node. */
struct edge {
    int64_t at_ms;
    const char *node;
    bool is_up;
};

const char *
mu_live_drill_join_node_names(struct mu_arena *arena, struct mu_drill_nodes nodes)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    for (uint32_t i = 0; i < nodes.count; i++) {
        mu_text_buffer_add(&text, "%s%s", i > 0 ? ", " : "", nodes.items[i].name);
    }
    return text.data ? text.data : "";
}

const char *
mu_live_drill_describe_outcome(const struct mu_live_drill *drill, enum mu_drill_stage stage)
{
    static const char *const goals[MU_DRILL_DONE] = {
        [MU_DRILL_LEAVING] = "has not failed over",
        [MU_DRILL_AWAY] = "cannot be promoted on its original node",
        [MU_DRILL_RETURNING] = "has not returned",
        [MU_DRILL_RELEASING] = "has not stayed on its original node"};
    static const char *const causes[MU_DRILL_CAUSE_NO_FENCING + 1] = {
        [MU_DRILL_CAUSE_TIMEOUT] =
            "the drill has expired, and moves no resource back; run \"muster history\"",
        [MU_DRILL_CAUSE_NODE_LOST] = "a node was lost during the drill; run \"muster history\"",
        [MU_DRILL_CAUSE_TOLERANCE] =
            "the failure tolerance fell during the drill; run \"muster check\"",
        [MU_DRILL_CAUSE_CHANGED] =
            "another change has overruled the drill; run \"muster revisions\"",
        [MU_DRILL_CAUSE_REFUSED] =
            "cannot change the drill's overrides, which expire; run \"muster status\""};
    const struct mu_drill_outcome *outcome = &drill->record.progress.outcomes[stage];
    struct mu_arena *arena = &drill->tool->arena;
    const char *text = "the cluster is not idle; run \"muster status\"";

    if (outcome->wait == MU_DRILL_WAIT_NONE) {
        return causes[outcome->cause];
    }
    if (outcome->wait == MU_DRILL_WAIT_FENCING) {
        text = "the node has not been fenced; run \"muster fence history\"";
    } else if (outcome->wait == MU_DRILL_WAIT_ORIGIN) {
        text = mu_text_make(arena, "node \"%s\" is not online; run \"muster status\"",
                            drill->record.origin);
    } else if (outcome->wait == MU_DRILL_WAIT_EMPTY) {
        text = mu_text_make(arena, "node \"%s\" has not become empty; run \"muster job list\"",
                            drill->record.origin);
    } else if (outcome->wait == MU_DRILL_WAIT_HOLD && outcome->cause == MU_DRILL_CAUSE_DOWN) {
        text = mu_text_make(
            arena,
            "resource \"%s\" has not passed its health check, on its node or from another; "
            "run \"muster history\", and check the firewall and routes of that node",
            outcome->service);
    } else if (outcome->wait == MU_DRILL_WAIT_HOLD) {
        text = mu_text_make(arena,
                            "an operation failed during the hold time of resource \"%s\"; run "
                            "\"muster status\"",
                            outcome->service);
    } else if (outcome->wait == MU_DRILL_WAIT_SERVICE) {
        text =
            mu_text_make(arena, "resource \"%s\" %s; run \"muster why %s\"", outcome->service,
                         outcome->cause == MU_DRILL_CAUSE_DOWN ? "has stayed down" : goals[stage],
                         outcome->service);
    }
    return outcome->cause == MU_DRILL_CAUSE_TIMEOUT
               ? mu_text_make(arena, "timed out after %s (see --timeout): %s",
                              mu_seconds_format(arena, drill->record.timeout_ms), text)
               : text;
}

/* A service is down from the launch of its stop, demotion or fencing, or from a failed monitor. */
static bool
up_down_event_read(const struct mu_live_drill *drill, const struct mu_drill_service *service,
                   const json_t *event, struct edge *edge)
{
    const json_t *operation = json_object_get(event, "operation");
    const char *resource = mu_field_text(event, "resource");
    bool is_ok = mu_field_is_true(operation, "ok");
    int64_t launched_ms = mu_field_time_or(
        json_object_get(drill->events, mu_field_text(event, "cause")), "at", INT64_MAX);

    *edge = (struct edge){.at_ms = mu_field_time_or(event, "at", INT64_MAX),
                          .node = mu_field_text(event, "node")};
    if (!operation || !edge->node || (resource && !mu_text_is_instance(resource, service->id))) {
        return false;
    }
    if (mu_field_text_equals(operation, "task", service->is_promoted ? "promote" : "start") ||
        (!service->is_promoted && mu_field_text_equals(operation, "task", "migrate_from"))) {
        edge->is_up = true;
        return is_ok;
    }
    if (mu_field_text_equals(operation, "task", "monitor")) {
        return !is_ok && !mu_field_is_true(operation, "unconfirmed") &&
               mu_field_number(operation, "interval") > 0;
    }
    edge->at_ms -= mu_field_number(operation, "ms");
    edge->at_ms = launched_ms < edge->at_ms ? launched_ms : edge->at_ms;
    return resource
               ? mu_field_text_equals(operation, "task", "stop") ||
                     (service->is_promoted && mu_field_text_equals(operation, "task", "demote"))
               : !mu_field_text_equals(operation, "task", "on");
}

/* A stop can be launched in the millisecond in which a start has finished. */
static int
up_down_event_compare(const void *left, const void *right)
{
    const struct edge *a = left;
    const struct edge *b = right;

    if (a->at_ms != b->at_ms) {
        return a->at_ms < b->at_ms ? -1 : 1;
    }
    return b->is_up - a->is_up;
}

/* Returns for how long no node ran the service in 'phase', or -1 if the events do not lead to
 * the placement that the status showed. */
static int64_t
downtime_measure(const struct mu_live_drill *drill, const struct mu_drill_service *service,
                 int phase)
{
    struct mu_arena *arena = &drill->tool->arena;
    int64_t end_ms = drill->phases[phase].ended_ms;
    int64_t at_ms = drill->phases[phase].started_ms;
    int64_t down_ms = 0;
    const struct mu_live_drill_effect *effect = mu_live_drill_get_effect(drill, service, phase);
    json_t *nodes = json_object();
    MU_VEC(struct edge) edges = {0};
    struct edge edge;
    const char *id;
    json_t *event;
    bool is_known;

    for (uint32_t i = 0; i < service->home.count; i++) {
        mu_field_set(nodes, service->home.items[i].name, json_true());
    }
    json_object_foreach(drill->events, id, event)
    {
        if (up_down_event_read(drill, service, event, &edge) && edge.at_ms <= end_ms) {
            *mu_vec_add(arena, &edges) = edge;
        }
    }
    *mu_vec_add(arena, &edges) = (struct edge){.at_ms = end_ms, .node = ""};
    qsort(edges.items, edges.count, sizeof(edge), up_down_event_compare);
    for (size_t i = 0; i < edges.count; i++) {
        edge = edges.items[i];
        if (edge.at_ms > at_ms) {
            down_ms += json_object_size(nodes) == 0 ? edge.at_ms - at_ms : 0;
            at_ms = edge.at_ms;
        }
        (void)(edge.is_up ? json_object_set_new(nodes, edge.node, json_true())
                          : json_object_del(nodes, edge.node));
    }
    /* A stop that is still pending has no result, so 0 would be a guess. */
    is_known = !drill->has_event_gap && (drill->phases[phase].is_settled || down_ms > 0) &&
               effect->reached && json_object_size(nodes) == effect->reached_count;
    json_object_foreach(nodes, id, event)
    {
        is_known = is_known && mu_live_has_place(effect->reached, id);
    }
    json_decref(nodes);
    return is_known ? down_ms : -1;
}

static json_t *
duration_to_json(int64_t ms)
{
    return ms < 0 ? json_null() : json_integer(ms);
}

/* Returns null for a service that the phase does not affect. */
static json_t *
service_to_json(const struct mu_live_drill *drill, const struct mu_drill_service *service,
                int phase)
{
    const struct mu_live_drill_effect *away =
        mu_live_drill_get_effect(drill, service, MU_LIVE_DRILL_FAILOVER);
    const struct mu_live_drill_effect *effect = mu_live_drill_get_effect(drill, service, phase);
    const char *between = away->reached ? away->reached : away->predicted;
    const char *from = effect == away
                           ? mu_live_drill_join_node_names(&drill->tool->arena, service->home)
                           : between;
    int64_t measured_ms = downtime_measure(drill, service, phase);

    if (effect->predicted_ms == 0 && measured_ms <= 0 && mu_text_equal(from, effect->predicted) &&
        (!effect->reached || mu_text_equal(from, effect->reached))) {
        return NULL;
    }
    return json_pack("{s:s, s:s, s:s, s:s, s:s?, s:o, s:b, s:o}", "resource", service->id, "role",
                     service->is_promoted ? "Promoted" : "Started", "from", from, "predicted_to",
                     effect->predicted, "to", effect->reached, "predicted_ms",
                     duration_to_json(effect->predicted_ms), "predicted_at_most",
                     effect->is_upper_bound, "measured_ms", duration_to_json(measured_ms));
}

static json_t *
phase_to_json(const struct mu_live_drill *drill, int index)
{
    const struct mu_live_drill_phase *phase = &drill->phases[index];
    json_t *services = json_array();

    for (size_t i = 0; i < drill->record.services_count; i++) {
        (void)json_array_append_new(services,
                                    service_to_json(drill, &drill->record.services[i], index));
    }
    return json_pack("{s:o, s:o, s:b, s:o}", "started", mu_show_time(phase->started_ms), "ended",
                     mu_show_time(phase->ended_ms), "completed", phase->is_complete, "services",
                     services);
}

static json_t *
timeline_build(const struct mu_live_drill *drill)
{
    json_t *timeline = json_array();
    const char *id;
    json_t *event;

    json_object_foreach(drill->events, id, event)
    {
        if (!mu_field_text_equals(event, "kind", "plan") &&
            !mu_field_text_equals(event, "kind", "job")) {
            (void)json_array_append(timeline, event);
        }
    }
    return timeline;
}

json_t *
mu_live_drill_build_report(const struct mu_live_drill *drill)
{
    static const char *const methods[] = {[MU_DRILL_MOVE] = "move",
                                          [MU_DRILL_BAN] = "ban",
                                          [MU_DRILL_STANDBY] = "standby",
                                          [MU_DRILL_FENCE] = "fence"};
    struct mu_arena *arena = &drill->tool->arena;
    const json_t *cluster = json_object_get(drill->before, "cluster");
    const char *sudo_user = getuid() == 0 ? getenv("SUDO_USER") : NULL;
    const char *message = drill->tool->message;
    struct mu_nss_user user;

    if (!mu_nss_find_uid(getuid(), &user)) {
        user.name = mu_text_make(arena, "%u", (unsigned)getuid());
    }
    /* clang-format off */
    return json_pack(
        "{s:s, s:O, s:s?, s:s, s:s, s:s?, s:s, s:s?, s:s?, s:s?, s:s?, s:b, s:O, s:s, s:o, s:o, "
        "s:b, s:o}",
        "verdict", drill->verdict, "findings", drill->findings,
        "resource", *drill->record.resource ? drill->record.resource : NULL,
        "node", drill->record.origin, "method", methods[drill->record.method],
        "cluster", mu_field_text(cluster, "name"),
        "user", mu_text_clean(arena, user.name, MU_TEXT_LINE),
        "sudo_user", sudo_user ? mu_text_clean(arena, sudo_user, MU_TEXT_LINE) : NULL,
        "run_on", mu_field_text(cluster, "local"),
        "message", message ? mu_text_clean(arena, message, MU_TEXT_LINE) : NULL,
        "revision", mu_field_text(cluster, "revision"),
        "configuration_restored", drill->is_restored, "versions", drill->versions,
        "file", mu_text_clean(arena, drill->path, MU_TEXT_LINE),
        "failover", phase_to_json(drill, MU_LIVE_DRILL_FAILOVER),
        "failback", phase_to_json(drill, MU_LIVE_DRILL_FAILBACK),
        "timeline_complete", !drill->has_event_gap, "timeline", timeline_build(drill));
    /* clang-format on */
}
