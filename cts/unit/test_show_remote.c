/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What users see of a cluster with many remote nodes: status, top, events and alerts, from a real
 * state and the real scheduler. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "alert/alert_queue.h"
#include "base/name_ranges.h"
#include "explain/annotate.h"
#include "explain/why.h"
#include "replica/feature.h"
#include "show/hazard.h"
#include "show/notes.h"
#include "show/show.h"
#include "tools/common/cli/field.h"
#include "tools/common/metrics/metrics_live.h"
#include "tools/common/status/muster_status.h"
#include "tools/common/status/self_fencing_text.h"
#include "tools/common/status/status_fold.h"
#include "tools/muster/status/top_view.h"

enum { WORKERS = 200, SERVICES = 20, MEMBERS = 3, NOW_S = 1700000000 };

static struct mu_arena arenas[4];
static struct mu_arena *const arena = &arenas[0];
static struct mu_state state;
static struct mu_state_member members[MEMBERS];
static struct mu_alert_queue book;
static const struct mu_zone zone;
static const char *device;

static const char *
worker(unsigned number)
{
    return mu_text_make(arena, "w%u", number);
}

static struct mu_state_node *
node_named(const char *name)
{
    return mu_state_get_node(&state, mu_state_find_node_by_name(&state, name)->id);
}

static struct mu_state_history *
record(const char *node, const char *resource, const char *op_name, int32_t rc)
{
    const struct mu_config_resource *one =
        &state.config->resources[mu_state_find_primitive(state.config, resource)];
    const struct mu_state_history key = {
        .node_id = node_named(node)->id,
        .op = {.resource = resource, .name = op_name},
        .slot = MU_SLOT_LAST,
        .agent_class = one->agent_class,
        .agent = {.class_name = mu_state_text(&state, one->class_name),
                  .provider = mu_state_text(&state, one->provider ? one->provider : ""),
                  .type = mu_state_text(&state, one->type)}};
    struct mu_state_history *row = mu_state_put_history(&state, &key);

    row->rc = row->expected_rc = rc;
    row->status = MU_OP_STATUS_DONE;
    row->exit_reason = row->params_digest = row->migrate_source = row->migrate_target = "";
    row->parts = mu_state_no_parts();
    row->call_id = state.next_call_id++;
    return row;
}

static void
configure(const char *properties, const char *more)
{
    struct mu_errbuf err = {.text = ""};
    struct mu_text_buffer xml;

    mu_text_buffer_init(&xml, arena);
    mu_text_buffer_add(
        &xml,
        "<configuration><crm_config><cluster_property_set id='o'><nvpair id='o1' "
        "name='enable-startup-probes' value='false'/>%s</cluster_property_set></crm_config>"
        "<nodes/><rsc_defaults><meta_attributes id='d'><nvpair id='d1' "
        "name='resource-stickiness' value='100'/></meta_attributes></rsc_defaults>"
        "<resources>%s"
        "<clone id='agents'><primitive id='agent' class='lsb' type='x'/></clone>",
        properties, device);
    for (unsigned i = 1; i <= WORKERS; i++) {
        mu_text_buffer_add(&xml,
                           "<primitive id='w%u' class='ocf' provider='pacemaker' "
                           "type='remote'/>",
                           i);
    }
    for (unsigned i = 1; i <= SERVICES; i++) {
        mu_text_buffer_add(&xml, "<primitive id='svc%u' class='lsb' type='x'/>", i);
    }
    mu_text_buffer_add(&xml, "%s", more);
    mu_text_buffer_add(&xml, "</resources><constraints/><alerts><alert id='mail' "
                             "path='/usr/share/muster/alerts/mail'/><alert id='raw' path='/raw'>"
                             "<select><select_resources/><select_attributes/></select></alert>"
                             "</alerts></configuration>");
    ck_assert_msg(mu_state_set_config(&state,
                                      (struct mu_span){(const unsigned char *)xml.data, xml.length},
                                      &err) == 0,
                  "%s", err.text);
}

static void
setup(void)
{
    for (size_t i = 0; i < sizeof(arenas) / sizeof(arenas[0]); i++) {
        mu_arena_init(&arenas[i], (size_t)1 << 30);
    }
    mu_state_init(&state, &arenas[1], &arenas[2]);
    mu_alert_queue_init(&book, &arenas[3]);
    device = "<primitive id='power' class='stonith' type='fence_lab'/>";
    configure("", "");
    for (unsigned i = 1; i <= MEMBERS; i++) {
        const char *name = mu_text_make(arena, "n%u", i);

        mu_state_add_node(&state, i, name)->state = MU_NODE_STATE_ACTIVE;
        members[i - 1] = (struct mu_state_member){.node_id = i, .feature_level = MU_FEATURE_LEVEL};
        record(name, "agent", "start", 0);
    }
    state.members = members;
    state.members_count = MEMBERS;
    state.is_quorate = state.had_quorum = true;
    record("n1", "power", "start", 0);
    for (unsigned i = 1; i <= WORKERS; i++) {
        struct mu_state_node *node = mu_state_add_remote(&state, worker(i), MU_REMOTE_KIND_REMOTE);

        node->state = MU_NODE_STATE_ACTIVE;
        node->executor_id = 1 + i % MEMBERS;
        node->has_run = true;
        record(mu_show_node(&state, node->executor_id), worker(i), "start", 0);
        record(worker(i), "agent", "start", 0);
        if (i <= SERVICES) {
            record(worker(i), mu_text_make(arena, "svc%u", i), "start", 0);
        }
    }
}

static void
teardown(void)
{
    for (size_t i = 0; i < sizeof(arenas) / sizeof(arenas[0]); i++) {
        mu_arena_done(&arenas[i]);
    }
}

static void
lose(unsigned first, unsigned last, enum mu_node_state to)
{
    for (unsigned i = first; i <= last; i++) {
        struct mu_state_node *node = node_named(worker(i));

        if (node->executor_id != 0) {
            record(mu_show_node(&state, node->executor_id), worker(i), "monitor", 7);
        }
        node->state = to;
        node->executor_id = 0;
        node->remote.cause = MU_LINK_CAUSE_SILENT;
        node->remote.attempts = 1;
        node->remote.failure = mu_text_make(arena, "no answer from 10.0.0.%u port 3121", i);
    }
}

static struct mu_status_context
context_make(void)
{
    struct mu_status_context context = {.state = &state,
                                        .phase = MU_CORE_ACTIVE,
                                        .node_id = 1,
                                        .coordinator = 1,
                                        .is_quorate = true,
                                        .is_idle = true,
                                        .wall_ms = (int64_t)NOW_S * 1000};

    context.snapshot = mu_state_make_snapshot(&state, 1, context.wall_ms, arena);
    context.plan = mu_annotate_plan(arena, context.snapshot, 0);
    return context;
}

static json_t *
status_get(void)
{
    const struct mu_status_context context = context_make();

    return mu_show_status(&context, arena);
}

static const char *
render(const json_t *status, bool is_full)
{
    const struct mu_muster_status_view view = {.width = 100, .is_full = is_full};
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    mu_muster_status_render(status, &view, &text);
    return text.data;
}

static unsigned
count_lines(const char *text)
{
    unsigned count = 0;

    for (; *text; text++) {
        count += *text == '\n';
    }
    return count;
}

#define assert_has(text, part) \
    ck_assert_msg(strstr(text, part), "no \"%s\" in:\n%.3000s", part, text)

START_TEST(names_become_ranges)
{
    static const char *const names[] = {"w10",     "db",      "w9", "w2", "w2", "w1",  "x09", "x10",
                                        "a1.lab2", "a2.lab2", "x8", "7",  "w",  "p:0", "p:1"};
    size_t count = sizeof(names) / sizeof(names[0]);

    ck_assert_str_eq(mu_name_ranges_format(arena, names, count, 100),
                     "7, a[1-2].lab2, db, p:[0-1], w, w[1-2,9-10], x[8,09-10]");
    ck_assert_str_eq(mu_name_ranges_format(arena, names, 6, 8), "db, w[1-2] and 2 more");
    ck_assert_str_eq(mu_name_ranges_format(arena, names, 0, 8), "");
}
END_TEST

START_TEST(healthy_workers_are_summarized)
{
    json_t *status = status_get();
    const json_t *node = mu_field_find(json_object_get(status, "nodes"), "name", "w1");
    const char *text = render(status, false);

    ck_assert_str_eq(mu_field_text(node, "kind"), "remote");
    ck_assert_str_eq(mu_field_text(node, "connection_host"), "n2");
    assert_has(text, "healthy");
    assert_has(text, "3 of 3 nodes and 200 of 200 remote nodes up");
    assert_has(text, "200 remote nodes, connected to n1 (66), n2 (67), n3 (67)");
    assert_has(text, "clone 203/203");
    assert_has(text, "svc[1-20]");
    ck_assert_uint_le(count_lines(text), 16);
    assert_has(render(status, true), "agent:202");
    json_decref(status);
}
END_TEST

START_TEST(an_empty_worker_that_is_down_is_named_and_no_outage)
{
    json_t *status;
    const char *text;

    lose(150, 150, MU_NODE_STATE_DOWN);
    (void)mu_state_forget(&state, &(struct mu_state_filter){.node_id = node_named("w150")->id});
    status = status_get();
    text = render(status, false);
    ck_assert_str_eq(mu_field_text(status, "health"), "degraded");
    ck_assert_msg(json_array_size(json_object_get(status, "problems")) == 1, "%s", text);
    assert_has(text, "no answer from 10.0.0.150 port 3121");
    assert_has(text, "check the node's power, network and firewall");
    assert_has(text, "w[1-149,151-200]");
    ck_assert_ptr_null(strstr(text, "cleanup"));
    json_decref(status);
}
END_TEST

START_TEST(a_service_on_a_node_without_a_connection_is_unknown_but_no_outage)
{
    const json_t *service;
    json_t *status;
    const char *text;

    lose(1, 1, MU_NODE_STATE_LOST_GRACE);
    status = status_get();
    text = render(status, false);
    service = mu_field_find(json_object_get(status, "resources"), "id", "svc1");
    ck_assert_str_eq(mu_field_text(service, "state"), "unknown");
    ck_assert_str_eq(mu_field_text(service, "role"), "Started");
    ck_assert_str_eq(mu_field_text(status, "health"), "degraded");
    ck_assert_msg(json_array_size(json_object_get(status, "problems")) == 1, "%s", text);
    assert_has(text, "clone 202/203");
    ck_assert_msg(!strstr(text, "unmanaged") && !strstr(text, "keep running"), "%s", text);
    json_decref(status);
}
END_TEST

/* Leaves the members n1 and n2, of which n2 is unclean. */
static void
split(void)
{
    struct mu_state_node *third = node_named("n3");

    (void)mu_state_forget(&state, &(struct mu_state_filter){.node_id = 2});
    (void)mu_state_forget(&state, &(struct mu_state_filter){.node_id = 3});
    state.nodes_count--;
    memmove(third, third + 1, (state.nodes_count - 2) * sizeof(*third));
    state.members_count = 1;
    node_named("n2")->state = MU_NODE_STATE_UNCLEAN;
    for (unsigned i = 1; i <= WORKERS; i++) {
        node_named(worker(i))->executor_id = 1;
        record("n1", worker(i), "start", 0);
    }
}

static const char *
problem_field(const struct mu_status_context *context, const char *what, const char *field)
{
    json_t *status = mu_show_status(context, arena);
    const char *text =
        mu_field_text(mu_field_find(json_object_get(status, "problems"), "what", what), field);

    text = mu_arena_strdup(arena, text ? text : "");
    json_decref(status);
    return text;
}

static const char *
why_held(const struct mu_status_context *context, const char *resource)
{
    const struct mu_why why = {
        .arena = arena, .snapshot = context->snapshot, .plan = context->plan};
    uint32_t i = 0;

    while (strcmp(context->plan->instances[i].id, resource) != 0) {
        i++;
        ck_assert_uint_lt(i, context->plan->instances_count);
    }
    return mu_why_kept(&why, i);
}

START_TEST(a_lost_node_names_the_member_that_it_waits_for)
{
    struct mu_status_context context;

    split();
    lose(1, 1, MU_NODE_STATE_LOST_GRACE);
    context = context_make();
    assert_has(problem_field(&context, "w1", "next"), "waiting for the fencing of n2");
    assert_has(why_held(&context, "svc1"), "w1 is not connected, and recovery waits until n2 is");
    configure("<nvpair id='o2' name='stonith-enabled' value='false'/>", "");
    context = context_make();
    assert_has(problem_field(&context, "w1", "next"), "until you confirm that n2 is off");
    assert_has(problem_field(&context, "w1", "clear"), "muster node clearstate n2");
    node_named("n2")->state = MU_NODE_STATE_DOWN;
    context = context_make();
    assert_has(problem_field(&context, "w1", "next"), "fencing is disabled; unless a member");
    ck_assert_str_eq(problem_field(&context, "w1", "clear"), "");
    ck_assert_str_eq(why_held(&context, "svc1"), "w1 is not connected");
}
END_TEST

START_TEST(the_cause_of_a_past_fencing_is_marked_as_past)
{
    json_t *status = status_get();

    json_object_set_new(status, "fencing",
                        json_pack("[{s:s, s:s, s:s, s:O}]", "target", "n2", "state", "done",
                                  "cause", "it is lost", "ended", json_object_get(status, "now")));
    assert_has(render(status, false), "(cause at that time: it is lost)");
    json_decref(status);
}
END_TEST

START_TEST(a_member_that_takes_a_connection_is_running)
{
    struct mu_status_context context;

    split();
    record("n2", "power", "start", 0);
    context = context_make();
    ck_assert_str_eq(problem_field(&context, "power", "text"), "");
    context.takeover = (struct mu_core_takeover){
        .remote_id = node_named("w1")->id, .view = state.view, .wall_ms = context.wall_ms - 3000};
    assert_has(problem_field(&context, "n2", "text"),
               "n2 was running 3s ago, when it took over the connection of w1; do not use");
    assert_has(problem_field(&context, "n2", "clear"), "power it off first");
    state.view++;
    assert_has(problem_field(&context, "n2", "text"), "the node was lost");
}
END_TEST

START_TEST(an_operation_in_flight_names_its_resource)
{
    const struct mu_status_context context = {.state = &state};
    struct mu_pending_op *pending = mu_state_add_pending_op(&state, 1);
    json_t *plan;

    pending->node_id = 1;
    pending->task = MU_TASK_START;
    pending->op.name = "start";
    pending->op.resource = "w1";
    pending->instance = "";
    plan = mu_show_plan(&context, arena);
    ck_assert_ptr_nonnull(mu_field_find(json_object_get(plan, "flights"), "resource", "w1"));
    json_decref(plan);
}
END_TEST

START_TEST(a_service_is_unknown_while_the_cluster_waits_for_a_missing_node)
{
    configure("", "<primitive id='unseen' class='lsb' type='x'/>");
    node_named("n3")->state = MU_NODE_STATE_UNKNOWN;
    for (int is_waiting = 1; is_waiting >= 0; is_waiting--) {
        json_t *status;
        const json_t *resource;

        state.quorate_since_ms = state.time_ms - MU_STATE_UNSEEN_GRACE_MS + is_waiting;
        status = status_get();
        resource = mu_field_find(json_object_get(status, "resources"), "id", "unseen");
        ck_assert_str_eq(mu_field_text(resource, "state"), is_waiting ? "unknown" : "stopped");
        if (is_waiting) {
            assert_has(render(status, false), "possibly down: ");
            assert_has(render(status, false), "unknown: it might be running, but is not probed");
        }
        json_decref(status);
    }
}
END_TEST

START_TEST(a_service_is_unknown_until_the_remote_nodes_have_been_connected)
{
    struct mu_status_context context;
    json_t *status;
    const char *text = NULL;

    configure("", "<primitive id='unseen' class='lsb' type='x'/>");
    node_named("n3")->state = MU_NODE_STATE_UNKNOWN;
    state.quorate_since_ms = state.time_ms - MU_STATE_UNSEEN_GRACE_MS;
    lose(WORKERS, WORKERS, MU_NODE_STATE_UNKNOWN);
    for (int has_run = 1; has_run >= 0; has_run--) {
        node_named(worker(WORKERS))->has_run = has_run;
        status = status_get();
        text = render(status, false);
        ck_assert_str_eq(
            mu_field_text(mu_field_find(json_object_get(status, "resources"), "id", "unseen"),
                          "state"),
            has_run ? "unknown" : "stopped");
        if (has_run) {
            assert_has(text, "unknown: it might be running on a remote node");
            assert_has(text, "waiting for n3 to join or be fenced");
            assert_has(text, "then the remote nodes are connected");
        }
        json_decref(status);
    }
    context = context_make();
    for (uint32_t i = 0; i < context.snapshot->status->nodes_count; i++) {
        if (strcmp(context.snapshot->status->nodes[i].name, worker(WORKERS)) == 0) {
            text = mu_why_node(&(struct mu_why){arena, context.snapshot, context.plan}, i);
        }
    }
    ck_assert_str_eq(text, "the node has not been connected since the cluster started");
}
END_TEST

START_TEST(the_summary_of_self_fencing_covers_remote_nodes)
{
    struct mu_text_buffer metrics;
    json_t *status;

    configure("<nvpair id='o2' name='self-fencing' value='true'/>", "");
    for (unsigned i = 1; i <= WORKERS - 2; i++) {
        node_named(worker(i))->remote.watchdog_ms = 5000;
        node_named(worker(i))->remote.lease_wait_ms = i == 7 ? 48000 : 45000;
    }
    status = status_get();
    assert_has(mu_self_fencing_text_summarize(status, arena),
               "remote nodes: 198 of 200 armed, failover after 48 s");
    mu_text_buffer_init(&metrics, arena);
    mu_metrics_live_add_status(status, &metrics);
    assert_has(metrics.data, "muster_remote_nodes_unarmed 2\n");
    json_decref(status);
}
END_TEST

START_TEST(maintenance_is_named_as_the_cause_of_a_disarmed_node)
{
    struct mu_status_context context;
    const struct mu_leases *leases;
    json_t *status;
    char *text;

    device = "";
    configure(mu_text_make(arena,
                           "<nvpair id='o2' name='self-fencing' value='true'/>"
                           "<nvpair id='o3' name='maintenance-mode' value='%d'/>",
                           _i),
              "");
    (void)mu_state_set_attribute(&state, node_named("w1"), "maintenance", _i ? NULL : "true");
    context = context_make();
    leases = mu_hazard_make_leases(&context, arena);
    ck_assert_str_eq(mu_leases_explain_unfenceable(
                         leases, mu_status_find_node(context.snapshot->status, "w1"), arena),
                     MU_LEASES_SUSPENDED);
    status = status_get();
    text = json_dumps(json_object_get(status, "problems"), 0);
    assert_has(text, MU_LEASES_SUSPENDED);
    ck_assert_int_eq(strstr(text, "give it a watchdog") == NULL, _i);
    free(text);
    json_decref(status);
}
END_TEST

START_TEST(a_guest_that_never_answers_is_a_problem)
{
    struct mu_state_history *row;
    struct mu_state_history failure;
    json_t *status;

    configure("", "<primitive id='vm' class='lsb' type='x'><meta_attributes id='m'><nvpair id='m1' "
                  "name='remote-node' value='guest'/></meta_attributes></primitive>");
    mu_state_add_remote(&state, "guest", MU_REMOTE_KIND_GUEST)->state = MU_NODE_STATE_DOWN;
    record("n1", "vm", "start", 0);
    row = record("n1", "guest", "start", 0);
    row->rc = 1;
    row->exit_reason = "refused";
    failure = *row;
    failure.slot = MU_SLOT_FAILURE;
    *mu_state_put_history(&state, &failure) = failure;
    status = status_get();
    ck_assert_str_ne(mu_field_text(status, "health"), "healthy");
    assert_has(render(status, false), "guest on n1   start failed: refused");
    json_decref(status);
}
END_TEST

START_TEST(connections_are_summarized_before_their_nodes_are_known)
{
    json_t *status = status_get();
    json_t *nodes = json_object_get(status, "nodes");

    while (json_array_size(nodes) > MEMBERS) {
        ck_assert_int_eq(json_array_remove(nodes, MEMBERS), 0);
    }
    assert_has(render(status, false), "200 connections");
    json_decref(status);
}
END_TEST

START_TEST(the_fencing_pause_comes_first)
{
    struct mu_top_view view = {.width = 100, .height = 24};
    struct mu_top_view_input input = {0};
    struct mu_top_view_lines lines;
    enum mu_top_view_screen screen;
    struct mu_text_buffer metrics;
    const json_t *first;
    json_t *status;
    json_t *folded;
    const char *text;

    lose(11, 110, MU_NODE_STATE_UNCLEAN);
    status = status_get();
    text = render(status, false);
    first = json_array_get(json_object_get(status, "problems"), 0);
    assert_has(mu_field_text(first, "text"), "paused: 100 of 200 are unreachable");
    assert_has(mu_field_text(first, "clear"), "muster fence release");
    ck_assert_str_eq(mu_field_text(status, "health"), "outage");
    assert_has(text, "OUTAGE   FENCING PAUSED");
    assert_has(text, "w[11-110]   100 similar problems");
    assert_has(text, "clone 103/203");
    ck_assert_msg(count_lines(text) <= 45, "%.3500s", text);

    mu_text_buffer_init(&metrics, arena);
    mu_metrics_live_add_status(status, &metrics);
    assert_has(metrics.data, "muster_remote_fencing_paused 1\n");
    assert_has(metrics.data, "muster_remote_nodes{state=\"unclean\"} 100\n");

    input.status = status;
    input.folded = folded = mu_status_fold(status, arena);
    view.selected = MEMBERS + 1;
    mu_top_view_build(arena, &input, &view, &lines);
    assert_has(lines.lines.items[0].text, "FENCING PAUSED");
    ck_assert_str_eq(mu_top_view_selected(&input, &view, &screen), "w[11-110]");
    ck_assert_int_eq(screen, MU_TOP_VIEW_MAIN);
    assert_has(lines.lines.items[2 + MEMBERS].text, "w[1-10,111-200]");
    ck_assert_ptr_null(strstr(lines.lines.items[2 + MEMBERS].text, "load unknown"));
    json_decref(folded);
    json_decref(status);
}
END_TEST

/* Returns how many runs of the alert 'id' the state adds, 'seconds' after the start. */
static unsigned
alert(const char *id, uint32_t node_id, int64_t seconds)
{
    const struct mu_alert_context moment = {
        .node_id = node_id, .wall_ms = NOW_S, .zone = &zone, .now = {seconds * 1000}};
    const struct mu_status_context context = context_make();
    const struct mu_alert_health health = mu_show_stand(&context, arena);
    uint32_t before = book.runs_count;
    unsigned count = 0;
    bool is_changed;

    ck_assert_uint_eq(mu_alert_queue_add_events(&book, &state, &moment, arena, &is_changed), 0);
    ck_assert_uint_eq(mu_alert_queue_add_health_events(&book, &state, &health, &moment, arena), 0);
    for (uint32_t i = before; i < book.runs_count; i++) {
        count += strcmp(book.runs[i].alert, id) == 0;
    }
    return count;
}

static const char *
newest_fact(const char *name)
{
    const struct mu_alert_run *run = &book.runs[book.runs_count - 1];

    return mu_pair_find(run->env, run->env_count, name);
}

START_TEST(a_mass_outage_is_one_incident_and_its_pause_another)
{
    ck_assert_uint_eq(alert("mail", 1, 1), 0);
    lose(101, 110, MU_NODE_STATE_UNCLEAN);
    ck_assert_uint_eq(alert("mail", 1, 2), 1);
    assert_has(newest_fact("CRM_alert_summary"), "10 remote nodes are lost: w[101-110]");
    lose(111, 130, MU_NODE_STATE_UNCLEAN);
    ck_assert_uint_eq(alert("mail", 1, 30), 0);
    lose(131, 200, MU_NODE_STATE_UNCLEAN);
    ck_assert_uint_eq(alert("mail", 1, 80), 1);
    ck_assert_str_eq(newest_fact("CRM_alert_severity"), "critical");
    assert_has(newest_fact("CRM_alert_summary"), "muster fence release");
    ck_assert_uint_eq(alert("mail", 1, 200), 0);
}
END_TEST

START_TEST(only_the_executor_reports_operations_and_attributes)
{
    (void)alert("raw", 2, 1);
    record("w1", "svc1", "stop", 0);
    record("w2", "svc2", "stop", 0);
    record("w4", "svc1", "monitor", 7);
    ck_assert_uint_eq(alert("raw", 2, 2), 1);
    ck_assert_str_eq(newest_fact("CRM_alert_node"), "w1");
    ck_assert(mu_state_set_attribute(&state, node_named("w4"), "rack", "7"));
    ck_assert(mu_state_set_attribute(&state, node_named("w5"), "rack", "8"));
    ck_assert_uint_eq(alert("raw", 2, 3), 1);
    ck_assert_str_eq(newest_fact("CRM_alert_attribute_value"), "7");
    node_named("w5")->executor_id = 2;
    ck_assert_uint_eq(alert("raw", 2, 4), 0);
}
END_TEST

START_TEST(each_of_many_fencings_is_one_event)
{
    struct mu_notes *notes = mu_notes_new();
    struct mu_status_context context = {.state = &state, .wall_ms = NOW_S};
    json_t *events;

    json_decref(mu_notes_update(notes, &context));
    for (unsigned i = 1; i <= 2 * MU_STATE_FENCES_MAX; i++) {
        struct mu_state_fence *fence = mu_state_add_fence(&state, i);

        fence->target_id = node_named(worker(i))->id;
        fence->action = "off";
        fence->device = fence->reason = fence->cause = "";
    }
    events = mu_notes_update(notes, &context);
    ck_assert_uint_eq(json_array_size(events), 2UL * MU_STATE_FENCES_MAX);
    json_decref(events);
    events = mu_notes_update(notes, &context);
    ck_assert_uint_eq(json_array_size(events), 0);
    json_decref(events);
    mu_notes_free(notes);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("show_remote");
    TCase *tcase = tcase_create("show_remote");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 120);
    tcase_add_test(tcase, names_become_ranges);
    tcase_add_test(tcase, healthy_workers_are_summarized);
    tcase_add_test(tcase, an_empty_worker_that_is_down_is_named_and_no_outage);
    tcase_add_test(tcase, a_service_on_a_node_without_a_connection_is_unknown_but_no_outage);
    tcase_add_test(tcase, a_lost_node_names_the_member_that_it_waits_for);
    tcase_add_test(tcase, the_cause_of_a_past_fencing_is_marked_as_past);
    tcase_add_test(tcase, a_member_that_takes_a_connection_is_running);
    tcase_add_test(tcase, an_operation_in_flight_names_its_resource);
    tcase_add_test(tcase, a_service_is_unknown_while_the_cluster_waits_for_a_missing_node);
    tcase_add_test(tcase, a_service_is_unknown_until_the_remote_nodes_have_been_connected);
    tcase_add_test(tcase, the_summary_of_self_fencing_covers_remote_nodes);
    tcase_add_loop_test(tcase, maintenance_is_named_as_the_cause_of_a_disarmed_node, 0, 2);
    tcase_add_test(tcase, a_guest_that_never_answers_is_a_problem);
    tcase_add_test(tcase, connections_are_summarized_before_their_nodes_are_known);
    tcase_add_test(tcase, the_fencing_pause_comes_first);
    tcase_add_test(tcase, a_mass_outage_is_one_incident_and_its_pause_another);
    tcase_add_test(tcase, only_the_executor_reports_operations_and_attributes);
    tcase_add_test(tcase, each_of_many_fencings_is_one_event);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
