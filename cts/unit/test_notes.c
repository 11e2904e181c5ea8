/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the daemon tells of the past: which note caused which, and how long each
 * step of a failover took. A state is changed by hand, step by step, as a
 * cluster would change it. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "daemon/api/api_private.h"
#include "node/force.h"
#include "replica/fence.h"
#include "show/acl_view.h"
#include "show/event_search.h"
#include "show/machine.h"

static struct mu_state state;
static struct mu_revision revision;
static struct mu_state_node nodes[2];
static struct mu_state_history histories[2];
static struct mu_state_node_history node_history; /* Of node 1. */
static struct mu_pending_op flights[2];
static struct mu_state_fence fence;
static struct mu_state_action action;
static struct mu_status_context sight;
static struct mu_notes *history;
static json_t *looked; /* Owns the results of look(). */

static struct mu_state_member members[2] = {{.node_id = 1}, {.node_id = 2}};

static void
setup(void)
{
    memset(&state, 0, sizeof(state));
    memset(histories, 0, sizeof(histories));
    memset(flights, 0, sizeof(flights));
    for (uint32_t i = 0; i < 2; i++) {
        nodes[i] = (struct mu_state_node){.id = i + 1,
                                          .name = i == 0 ? "node1" : "node2",
                                          .state = MU_NODE_STATE_ACTIVE};
    }
    state.nodes = nodes;
    state.nodes_count = 2;
    node_history = (struct mu_state_node_history){.node_id = 1, .rows = histories};
    state.node_histories = &node_history;
    state.node_histories_count = 1;
    state.pending_ops = flights;
    state.actions = &action;
    state.view = 7;
    state.members = members;
    state.members_count = 2;
    state.is_quorate = true;
    state.revisions.items = &revision;
    state.revisions.count = 1;
    revision.author = mu_revision_nobody();
    sight = (struct mu_status_context){.state = &state,
                                  .phase = MU_CORE_ACTIVE,
                                  .coordinator = 1,
                                  .is_quorate = true,
                                  .is_idle = true,
                                  .wall_ms = 1000};
    looked = json_array();
    history = mu_notes_new();
    ck_assert_ptr_nonnull(history);
    json_decref(mu_notes_update(history, &sight));
}

static void
teardown(void)
{
    json_decref(looked);
    mu_notes_free(history);
}

/* Lets the journal look at the state as it is at 'wall_ms', and returns the
 * last new note; null when there is none. */
static const json_t *
look(int64_t wall_ms, bool is_idle)
{
    const json_t *last;
    json_t *notes;

    sight.wall_ms = wall_ms;
    sight.is_idle = is_idle;
    notes = mu_notes_update(history, &sight);
    last = json_array_get(notes, json_array_size(notes) - 1);
    ck_assert_int_eq(json_array_append_new(looked, notes), 0);
    return last;
}

static const char *
text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));

    return text ? text : "";
}

static json_t *
newest_of(const struct mu_notes *notes, size_t limit)
{
    struct mu_event_search search;

    ck_assert_int_eq(mu_event_search_parse_request(NULL, &search, NULL), 0);
    search.limit = limit;
    return mu_notes_build(notes, &search, NULL);
}

static void
fencing_is(enum mu_fence_state fence_state)
{
    fence = (struct mu_state_fence){.op_id = 34,
                                    .cause = "",
                                    .target_id = 2,
                                    .action = "reboot",
                                    .device = "ipmi",
                                    .reason = "",
                                    .attempt = 1,
                                    .asked_wall_ms = 2100,
                                    .state = fence_state};
    state.fences = &fence;
    state.fences_count = 1;
}

static void
start_begins(int64_t wall_ms)
{
    state.plan_number++;
    action.task = MU_TASK_START;
    state.actions_count = 1;
    flights[0] = (struct mu_pending_op){.op_id = 88,
                                          .node_id = 1,
                                          .op.resource = "web",
                                          .task = MU_TASK_START,
                                          .op.name = "start",
                                          .released_wall_ms = wall_ms};
    state.pending_ops_count = 1;
}

static void
start_ends(int32_t rc)
{
    state.pending_ops_count = 0;
    histories[0] = (struct mu_state_history){.node_id = 1,
                                             .op.resource = "web",
                                             .slot = MU_SLOT_LAST,
                                             .op.name = "start",
                                             .call_id = state.next_call_id++,
                                             .rc = rc,
                                             .exit_reason = "",
                                             .exec_ms = 40};
    node_history.count = 1;
    node_history.call_id_max = histories[0].call_id;
}

/* A person who sees a start at night must be able to go back, link by link, to
 * the node that was lost. */
START_TEST(a_start_leads_back_to_the_loss_of_a_node)
{
    const json_t *note;
    const char *fenced;
    const char *lost;

    state.view = 8;
    nodes[1].state = MU_NODE_STATE_UNCLEAN;
    nodes[1].since_ms = 2000;
    note = look(2001, false);
    lost = text_of(note, "id");
    ck_assert_str_eq(text_of(note, "kind"), "node");
    ck_assert_str_eq(text_of(note, "cause"), "v8");

    fencing_is(MU_FENCE_RUNNING);
    note = look(2101, false);
    ck_assert_str_eq(text_of(note, "cause"), lost);
    fence.state = MU_FENCE_DONE;
    fence.reason = "what an attempt before it said";
    fence.ended_wall_ms = 5100;
    note = look(5102, false);
    fenced = text_of(note, "id");
    ck_assert_str_eq(text_of(note, "kind"), "fencing");
    ck_assert_ptr_null(strstr(text_of(note, "text"), fence.reason));

    start_begins(5120);
    note = look(5121, false);
    ck_assert_str_eq(text_of(note, "id"), "o88");
    ck_assert_str_eq(text_of(note, "kind"), "begin");
    ck_assert_str_eq(text_of(note, "cause"), "p1");
    ck_assert_str_eq(text_of(note, "chain"), "v8");
    start_ends(0);
    note = look(5165, true);
    ck_assert_str_eq(text_of(note, "id"), "x0.end");
    ck_assert_str_eq(text_of(note, "cause"), "o88");
    ck_assert_str_eq(text_of(note, "chain"), "v8");
    ck_assert_int_eq(json_integer_value(json_object_get(note, "depth")), 6);
    ck_assert_str_ne(fenced, lost);
}
END_TEST

START_TEST(a_timeline_distinguishes_an_unclean_member_from_a_lost_node)
{
    json_t *one;

    state.members_count = _i == 0 ? 1 : 2;
    nodes[1].state = MU_NODE_STATE_UNCLEAN;
    (void)look(2001, false);
    one = mu_notes_timeline(history, NULL, NULL);
    ck_assert_str_eq(text_of(one, "node"), "node2");
    ck_assert(json_is_true(json_object_get(one, "was_online")) == (_i == 1));
    json_decref(one);
}
END_TEST

START_TEST(a_fencing_note_has_its_attempt_and_only_the_first_has_the_cause)
{
    fencing_is(MU_FENCE_RUNNING);
    fence.cause = "fencing was requested";
    ck_assert_str_eq(text_of(look(2101, false), "text"),
                     "fencing of node2 (reboot) with device ipmi: started; cause: a user or "
                     "program requested the fencing");
    fence.state = MU_FENCE_PAUSING;
    fence.attempt = 2;
    fence.reason = "no light";
    ck_assert_str_eq(text_of(look(3101, false), "text"),
                     "fencing of node2 (reboot) with device ipmi, attempt 2: failed, will be "
                     "retried: no light");
    fence.state = MU_FENCE_DONE;
    fence.device = "root confirmed that it is down";
    ck_assert_str_eq(text_of(look(4101, false), "text"),
                     "fencing of node2 (reboot): root confirmed that it is down");
}
END_TEST

START_TEST(a_lease_confirms_no_power_off)
{
    fencing_is(MU_FENCE_RUNNING);
    fence.action = "off";
    (void)look(2101, false);
    fence.state = MU_FENCE_DONE;
    fence.is_by_lease = true;
    ck_assert_str_eq(text_of(look(3101, false), "text"),
                     "fencing of node2 (off) by self-fencing: succeeded, but the node might only have "
                     "been reset");
}
END_TEST

/* Returns the text of the event that the last look has added before its newest; or "". */
static const char *
previous_text(void)
{
    const json_t *notes = json_array_get(looked, json_array_size(looked) - 1);

    return text_of(json_array_get(notes, json_array_size(notes) - 2), "text");
}

START_TEST(an_attempt_that_is_replaced_at_once_is_noted_as_failed)
{
    fencing_is(MU_FENCE_RUNNING);
    (void)look(2101, false);
    fence.attempt = 2;
    fence.tries = 1;
    fence.reason = "no light";
    (void)look(2200, false);
    ck_assert_str_eq(previous_text(),
                     "fencing of node2 (reboot) with device ipmi: failed, will be retried: no light");
    fence.state = MU_FENCE_PAUSING;
    fence.tries = 0;
    fence.rounds = 1;
    (void)look(2300, false);
    ck_assert_str_eq(previous_text(), "");
    fence.state = MU_FENCE_RUNNING;
    fence.attempt = 4;
    fence.tries = 1;
    (void)look(3400, false);
    ck_assert_str_eq(previous_text(), "fencing of node2 (reboot) with device ipmi, attempt 3: "
                                      "failed, will be retried: no light");
    fence.attempt = 5;
    fence.tries = 0;
    fence.device = "pdu";
    (void)look(3500, false);
    ck_assert_str_eq(previous_text(),
                     "fencing of node2 (reboot), attempt 4: failed, will be retried: no light");
    fence.state = MU_FENCE_DONE;
    (void)look(3600, false);
    ck_assert_str_eq(previous_text(), "");
}
END_TEST

static const char topology_format[] =
    "<configuration><crm_config/><nodes/><resources>"
    "<primitive id='a' class='stonith' type='fence_dummy'/>"
    "<primitive id='b' class='stonith' type='fence_dummy'/>"
    "<primitive id='c' class='stonith' type='fence_dummy'/>"
    "</resources><constraints/><fencing-topology>"
    "<fencing-level id='l1' target='node2' index='1' devices='%s'/>"
    "<fencing-level id='l2' target='node2' index='2' devices='%s'/>"
    "<fencing-level id='l3' target='node1' index='1' devices='a,b'/>"
    "</fencing-topology></configuration>";

/* 'results' has a character for each attempt: 'F' fails, and '.' succeeds. */
static const struct {
    const char *levels[2];
    const char *results;
} topologies[] = {
    {{"a,b", "c"}, "FF."},     {{"a,b", "c"}, ".FF."},  {{"a,b", "c"}, "F.FFFF"},
    {{"a", "b,c"}, "FF...."},  {{"a", "b,c"}, "FF.FF"}, {{"a,b", "a,c"}, ".FF.F..."},
    {{"a", "b"}, "FF."},       {{"a,b", "c"}, "...."},
};

static void
three_members_make(struct mu_state *real, const char *xml)
{
    static const char *const names[] = {"node1", "node2", "node3"};

    real->members = mu_arena_new(real->arena, struct mu_state_member, 3);
    real->members_count = 3;
    for (uint32_t i = 0; i < 3; i++) {
        mu_state_add_node(real, i + 1, names[i])->state = MU_NODE_STATE_ACTIVE;
        real->members[i].node_id = i + 1;
        real->members[i].feature_level = MU_FEATURE_LEVEL;
    }
    real->is_quorate = true;
    real->view = state.view;
    ck_assert_int_eq(
        mu_state_set_config(real, (struct mu_span){(const unsigned char *)xml, strlen(xml)}, NULL),
        0);
}

static unsigned
failure_events_count(uint64_t op_id, unsigned attempt)
{
    json_auto_t *answer = newest_of(history, 100);
    unsigned count = 0;
    const json_t *one;
    char id[32];
    size_t i;

    mu_text_format(id, sizeof(id), "f%u.%u.%d", (unsigned)op_id, attempt, (int)MU_FENCE_PAUSING);
    json_array_foreach(json_object_get(answer, "notes"), i, one)
    {
        count += strcmp(text_of(one, "id"), id) == 0;
    }
    return count;
}

START_TEST(exactly_the_failed_attempts_of_a_topology_are_noted_as_failed)
{
    const struct mu_state_action reboot = {.kind = MU_ACTION_FENCE, .task = MU_TASK_FENCE_REBOOT};
    const char *results = topologies[_i].results;
    struct mu_arena arenas[3];
    static struct mu_state real;
    struct mu_apply apply = {.state = &real, .scratch = &arenas[2]};
    uint64_t op_id;

    for (unsigned i = 0; i < 3; i++) {
        mu_arena_init(&arenas[i], 1 << 26);
    }
    mu_state_init(&real, &arenas[0], &arenas[1]);
    three_members_make(&real, mu_text_make(apply.scratch, topology_format,
                                           topologies[_i].levels[0], topologies[_i].levels[1]));
    sight.state = &real;
    op_id = mu_fence_begin(&apply, 2, &reboot, MU_PLAN_NONE);
    (void)look(2000, false);
    for (unsigned i = 0; results[i]; i++) {
        ck_assert_int_eq(mu_state_get_fence(&real, op_id)->state, MU_FENCE_RUNNING);
        mu_fence_result(&apply, &(struct mu_body_result){.op_id = op_id,
                                                         .attempt = i + 1,
                                                         .result.end = MU_OP_END_EXITED,
                                                         .result.rc = results[i] != '.'});
        (void)look(2100 + i, false);
    }
    ck_assert_int_ne(mu_state_get_fence(&real, op_id)->state, MU_FENCE_RUNNING);
    for (unsigned i = 0; results[i]; i++) {
        ck_assert_msg(failure_events_count(op_id, i + 1) == (results[i] != '.'), "attempt %u", i + 1);
    }
    for (unsigned i = 0; i < 3; i++) {
        mu_arena_done(&arenas[i]);
    }
}
END_TEST

/* The figures are what one optimises by; they count from the loss. */
START_TEST(a_timeline_tells_each_step_in_milliseconds)
{
    json_t *answer;
    const json_t *one;
    const json_t *steps;
    const char *id;

    state.view = 8;
    nodes[1].state = MU_NODE_STATE_UNCLEAN;
    nodes[1].since_ms = 2000;
    (void)look(2001, false);
    fencing_is(MU_FENCE_RUNNING);
    (void)look(2101, false);
    fence.state = MU_FENCE_DONE;
    (void)look(5101, false);
    start_begins(5120);
    (void)look(5121, false);
    start_ends(0);
    (void)look(5166, true);

    answer = newest_of(history, 100);
    one = json_array_get(json_object_get(answer, "failovers"), 0);
    id = text_of(one, "id");
    ck_assert_str_eq(text_of(one, "node"), "node2");
    ck_assert_int_eq(
        json_integer_value(json_object_get(one, "fence_asked_after_ms")), 100);
    ck_assert_int_eq(
        json_integer_value(json_object_get(one, "fence_done_after_ms")), 3100);
    ck_assert_int_eq(
        json_integer_value(json_object_get(one, "first_start_after_ms")), 3120);
    ck_assert_int_eq(
        json_integer_value(json_object_get(one, "settled_after_ms")), 3165);
    ck_assert_ptr_null(json_object_get(one, "steps"));
    {
        json_t *full = mu_notes_timeline(history, id, NULL);

        steps = json_object_get(full, "steps");
        ck_assert_uint_eq(json_array_size(steps), 6);
        ck_assert_str_eq(text_of(json_array_get(steps, 0), "kind"), "node");
        ck_assert_int_eq(json_integer_value(json_object_get(
                             json_array_get(steps, 4), "after_ms")),
                         3120);
        json_decref(full);
    }
    ck_assert_ptr_null(mu_notes_timeline(history, "nonsense", NULL));
    json_decref(answer);
}
END_TEST

/* In the second run, the clock of the coordinator is an hour ahead. */
START_TEST(a_node_that_joins_during_a_failover_dates_it_from_the_loss)
{
    const int64_t skew_ms = _i * INT64_C(3600000);
    json_auto_t *one = NULL;

    state.wall_ms = 60000 + skew_ms;
    nodes[1].state = MU_NODE_STATE_UNCLEAN;
    nodes[1].since_ms = 2000 + skew_ms;
    fencing_is(MU_FENCE_RUNNING);
    fence.asked_wall_ms += skew_ms;
    (void)look(60000, false);
    fence.state = MU_FENCE_DONE;
    (void)look(66000, false);
    one = mu_notes_timeline(history, NULL, NULL);
    ck_assert_int_eq(json_integer_value(json_object_get(one, "lost_ms")), 2000);
    ck_assert_int_eq(json_integer_value(json_object_get(one, "fence_asked_after_ms")), 100);
    ck_assert_int_eq(json_integer_value(json_object_get(one, "fence_done_after_ms")), 64000);
}
END_TEST

START_TEST(a_loss_without_fencing_ends)
{
    static struct mu_config without_fencing;
    json_auto_t *ended = NULL;

    nodes[1].state = MU_NODE_STATE_UNCLEAN;
    (void)look(2000, false);
    (void)look(4000, true);
    ck_assert_ptr_null(mu_notes_take_ended(history));
    if (_i == 0) {
        state.config = &without_fencing;
    } else {
        nodes[1].state = _i == 1 ? MU_NODE_STATE_ACTIVE : MU_NODE_STATE_DOWN;
    }
    (void)look(5000, true);
    ended = mu_notes_take_ended(history);
    ck_assert_uint_eq(json_array_size(ended), 1);
}
END_TEST

/* The peers lost the node at 100 s. */
static const struct {
    const char *cause;
    unsigned flags;
    int64_t symptoms_ms[MU_SYMPTOMS_COUNT];
} losses[] = {
    {"unknown", 0, {0}},
    {"unknown", 0, {10000, 30000, 30000, 30000, 30000, 30000, 30000}},
    {"unknown", MU_LOSS_BAD_DISK, {[MU_SYMPTOM_RESET] = 200000}},
    {"power", 0, {[MU_SYMPTOM_RESET] = 200000}},
    {"power", 0, {90000, 93000, [MU_SYMPTOM_RESET] = 200000}},
    {"pause", 0, {93000, 120000, [MU_SYMPTOM_ISOLATION] = 120100}},
    {"pause", 0, {[MU_SYMPTOM_ISOLATION] = 120000}},
    {"stall", MU_LOSS_DAEMON_FIRST, {90000, 120000}},
    {"network", 0, {[MU_SYMPTOM_ISOLATION] = 100100, [MU_SYMPTOM_RESET] = 200000}},
    {"network", MU_LOSS_FENCED, {[MU_SYMPTOM_SILENCE] = 96000, [MU_SYMPTOM_RESET] = 200000}},
    {"corosync", 0, {[MU_SYMPTOM_NO_COROSYNC] = 93400, [MU_SYMPTOM_RESET] = 200000}},
    {"daemon", MU_LOSS_DAEMON_FIRST, {[MU_SYMPTOM_CRASH] = 100200}},
    {"daemon", MU_LOSS_DAEMON_FIRST, {[MU_SYMPTOM_RESET] = 200000}},
    {"fencing", MU_LOSS_FENCED_ONLINE, {[MU_SYMPTOM_RESET] = 200000}},
};

START_TEST(a_return_is_noted_once_with_its_cause)
{
    const struct mu_loss loss = {100000, 6600, losses[_i].flags | MU_LOSS_UNCLEAN,
                                 losses[_i].symptoms_ms};
    json_auto_t *machines =
        json_pack("{s:{s:o}}", "node2", "return", mu_machine_explain_loss(&loss));

    sight.readings.machines = machines;
    ck_assert_str_eq(text_of(look(2000, true), "loss_cause"), losses[_i].cause);
    ck_assert_ptr_null(look(3000, true));
}
END_TEST

START_TEST(repeated_membership_changes_are_reported_until_they_end)
{
    static const struct {
        int changes, quiet_s;
        size_t notices, warnings;
    } cases[] = {{4, 0, 0, 0}, {5, 0, 1, 0}, {15, 0, 0, 1}, {15, 30, 1, 0}, {15, 600, 0, 0}};
    json_auto_t *machines = json_pack("{s:{s:i}}", "node2", "changes", 9);
    int64_t times_ms[MU_MACHINE_CHANGES_MAX] = {0};
    struct mu_arena arena;
    struct mu_diagnostics notices = {.arena = &arena}, warnings = {.arena = &arena};

    for (int i = 0; i < cases[_i].changes; i++) {
        times_ms[i] = 1000000 - i * 10000;
    }
    mu_arena_init(&arena, 1 << 20);
    mu_machine_report_changes(json_object_get(machines, "node2"), times_ms,
                              1000000 + cases[_i].quiet_s * 1000);
    sight.readings.machines = machines;
    mu_machine_add_problems(&sight, MU_SEVERITY_NOTICE, &notices);
    mu_machine_add_problems(&sight, MU_SEVERITY_WARNING, &warnings);
    ck_assert_uint_eq(notices.count, cases[_i].notices);
    ck_assert_uint_eq(warnings.count, cases[_i].warnings);
    mu_arena_done(&arena);
}
END_TEST

START_TEST(another_start_is_no_recovery)
{
    json_t *timeline;

    start_begins(2000);
    (void)look(2001, false);
    start_ends(1);
    (void)look(2100, false);
    start_begins(2200);
    flights[0].op_id++;
    flights[0].op.resource = _i == 0 ? "web" : "mail";
    (void)look(2201, false);
    timeline = mu_notes_timeline(history, NULL, NULL);
    ck_assert_str_eq(text_of(timeline, "resource"), "web");
    ck_assert_int_eq(json_is_null(json_object_get(timeline, "first_start_after_ms")), _i);
    json_decref(timeline);
}
END_TEST

/* Bit 0: the node saw the operation begin. Bit 1: the result is still in the history. */
START_TEST(a_result_has_the_same_id_whenever_a_node_looks)
{
    static struct mu_state_duration measured = {
        .task = MU_TASK_START, .node_id = 1, .call_id = 8};

    start_begins(5120);
    if (_i & 1) {
        (void)look(5121, false);
    }
    start_ends(0);
    histories[0].call_id = measured.call_id;
    measured.name = histories[0].op.resource;
    state.next_call_id = 9;
    state.durations = &measured;
    state.durations_count = 1;
    node_history.count = _i & 2 ? 1 : 0;
    (void)look(5165, true);

    json_t *all = newest_of(history, 100);
    const json_t *notes = json_object_get(all, "notes");
    int count = 0;

    for (size_t i = 0; i < json_array_size(notes); i++) {
        count += strcmp(text_of(json_array_get(notes, i), "id"), "x8.end") == 0;
    }
    ck_assert_int_eq(count, 1);
    json_decref(all);
}
END_TEST

/* A quick start may be over before anybody looks; the story has it all the
 * same. */
START_TEST(a_start_between_two_looks_is_told)
{
    const json_t *note;
    const json_t *steps;
    json_t *told;

    state.view = 8;
    nodes[1].state = MU_NODE_STATE_UNCLEAN;
    nodes[1].since_ms = 2000;
    (void)look(2001, false);
    fencing_is(MU_FENCE_DONE);
    (void)look(5101, false);
    start_ends(0);
    histories[0].changed_ms = 5150;
    note = look(5166, true);
    ck_assert_str_eq(text_of(note, "id"), "x0.end");
    ck_assert_str_eq(text_of(note, "cause"), "x0");
    told = mu_notes_timeline(history, NULL, NULL);
    steps = json_object_get(told, "steps");
    ck_assert_int_eq(
        json_integer_value(json_object_get(told, "first_start_after_ms")),
        3165);
    ck_assert_str_eq(
        text_of(json_array_get(steps, json_array_size(steps) - 2), "text"),
        "start of web on node1 initiated");
    json_decref(told);
}
END_TEST

/* Only the first of two nodes updates its history while the start is pending. */
START_TEST(initiated_event_has_the_same_id_on_all_nodes)
{
    json_t *all;
    const json_t *note;
    size_t i;
    int count = 0;

    start_begins(3000);
    state.next_op_id = 89;
    mu_notes_track_operations(history, &state);
    mu_notes_track_operations(history, &state);
    if (_i == 0) {
        (void)look(3001, false);
    }
    start_ends(0);
    histories[0].changed_ms = 3040;
    (void)look(3041, true);
    all = newest_of(history, 100);
    json_array_foreach(json_object_get(all, "notes"), i, note)
    {
        if (strcmp(text_of(note, "kind"), "begin") == 0) {
            ck_assert_str_eq(text_of(note, "id"), "o88");
            count++;
        } else if (strcmp(text_of(note, "kind"), "result") == 0) {
            ck_assert_str_eq(text_of(note, "cause"), "o88");
        }
    }
    ck_assert_int_eq(count, 1);
    json_decref(all);
}
END_TEST

START_TEST(only_a_failed_operation_quotes_its_agent)
{
    for (int32_t rc = 0; rc < 2; rc++) {
        start_begins(3000 + rc * 1000);
        (void)look(3000 + rc * 1000, false);
        start_ends(rc);
        histories[0].exit_reason = "DeprecationWarning";
        ck_assert_int_eq(
            strstr(text_of(look(3500 + rc * 1000, true), "text"), "DeprecationWarning") != NULL,
            rc);
    }
}
END_TEST

/* A service that fails is a failover too, and a hundred of them are enough:
 * memory must not grow with the troubles of a year. */
START_TEST(failures_are_timed_and_only_the_last_hundred_kept)
{
    json_t *answer;

    for (int i = 0; i < 150; i++) {
        start_begins(3000 + i * 10000);
        (void)look(3000 + i * 10000, false);
        start_ends(1);
        (void)look(3500 + i * 10000, false);
        start_begins(3600 + i * 10000);
        (void)look(3600 + i * 10000, false);
        start_ends(0);
        (void)look(3700 + i * 10000, true);
    }
    answer = newest_of(history, 10000);
    ck_assert_uint_eq(json_array_size(json_object_get(answer, "failovers")),
                      100);
    ck_assert_uint_le(json_array_size(json_object_get(answer, "notes")), 2000);
    ck_assert_str_eq(
        text_of(json_array_get(json_object_get(answer, "failovers"), 99),
                "resource"),
        "web");
    json_decref(answer);
}
END_TEST

/* The stop that answers a failed monitor takes its other trace away. */
START_TEST(a_failed_monitor_begins_a_timeline)
{
    json_t *answer;

    histories[0] =
        (struct mu_state_history){.node_id = 1,
                                  .op.resource = "web",
                                  .slot = MU_SLOT_FAILURE,
                                  .op.name = "monitor",
                                  .op.interval_ms = 1000,
                                  .call_id = state.next_call_id++,
                                  .rc = 7,
                                  .status = MU_OP_STATUS_DONE,
                                  .exit_reason = ""};
    node_history.count = 1;
    ck_assert_str_eq(text_of(look(3000, false), "text"),
                     "monitor of web on node1: not running (0 ms)");
    answer = newest_of(history, 100);
    ck_assert_uint_eq(json_array_size(json_object_get(answer, "failovers")), 1);
    json_decref(answer);
}
END_TEST

START_TEST(a_pseudo_action_is_no_scheduled_operation)
{
    struct mu_state_action actions[] = {{.kind = MU_ACTION_PSEUDO, .task = MU_TASK_START},
                                        {.kind = MU_ACTION_RESOURCE, .task = MU_TASK_START}};

    state.plan_number++;
    state.actions = actions;
    state.actions_count = 2;
    ck_assert_str_eq(text_of(look(2000, false), "text"), "scheduled operations: 1 start");
}
END_TEST

START_TEST(a_failed_start_is_noted_once)
{
    json_t *answer = newest_of(history, 100);
    size_t before = json_array_size(json_object_get(answer, "notes"));

    json_decref(answer);
    for (unsigned i = 0; i < 2; i++) {
        histories[i] = (struct mu_state_history){.node_id = 1,
                                                 .op.resource = "web",
                                                 .slot = i ? MU_SLOT_FAILURE : MU_SLOT_LAST,
                                                 .op.name = "start",
                                                 .call_id = state.next_call_id++,
                                                 .rc = 1,
                                                 .status = MU_OP_STATUS_DONE,
                                                 .exit_reason = ""};
    }
    node_history.count = 2;
    ck_assert_str_eq(text_of(look(3000, false), "text"), "start of web on node1: failed (0 ms)");
    answer = newest_of(history, 100);
    ck_assert_uint_eq(json_array_size(json_object_get(answer, "notes")), before + 1);
    json_decref(answer);
}
END_TEST

/* A daemon that starts goes on where the one before it ended, and takes nothing
 * from a damaged file. */
START_TEST(the_next_daemon_knows_what_was)
{
    struct mu_notes *next = mu_notes_new();
    json_t *broken = json_pack("{s:s}", "id", "x");
    json_t *failover;
    json_t *answer;
    json_t *ended;
    json_t *later;
    json_t *notes;
    json_t *one;
    json_int_t newest;
    size_t i;

    nodes[1].state = MU_NODE_STATE_UNCLEAN;
    (void)look(2000, false);
    ended = mu_notes_take_ended(history);
    ck_assert_uint_eq(json_array_size(ended), 0);
    answer = newest_of(history, 2000);
    notes = json_object_get(answer, "notes");
    json_array_foreach(notes, i, one)
    {
        mu_notes_recall_note(next, one);
    }
    newest = json_integer_value(json_object_get(
        json_array_get(notes, json_array_size(notes) - 1), "number"));
    failover = json_pack("{s:s, s:i, s:i, s:[]}", "id", "n2.7.4", "lost_ms",
                         2000, "settled_after_ms", 900, "steps");
    mu_notes_recall_timeline(next, failover);
    mu_notes_recall_timeline(next, broken);
    mu_notes_recall_note(next, broken);
    later = mu_notes_update(next, &sight);
    ck_assert_int_eq(json_integer_value(json_object_get(
                         json_array_get(later, 0), "number")),
                     newest + 1);
    json_decref(later);
    later = newest_of(next, 2000);
    ck_assert_uint_eq(json_array_size(json_object_get(later, "notes")),
                      json_array_size(notes) + 1);
    ck_assert_uint_eq(json_array_size(json_object_get(later, "failovers")), 1);
    json_decref(later);
    json_decref(failover);
    json_decref(broken);
    json_decref(ended);
    json_decref(answer);
    mu_notes_free(next);
}
END_TEST

static size_t
merged_count(const char *at, const char *text)
{
    json_t *missed = json_pack("{s:[{s:i, s:s, s:s, s:s, s:s, s:s}]}", "notes", "number", 1, "id",
                               "f9.1.2", "kind", "fencing", "node", "beta", "at", at, "text", text);
    json_t *news = mu_notes_merge(history, missed);
    size_t count = json_array_size(json_object_get(news, "notes"));

    json_decref(news);
    json_decref(missed);
    return count;
}

START_TEST(a_note_in_the_wording_of_another_release_is_not_repeated)
{
    ck_assert_uint_eq(merged_count("1970-01-01T00:00:05.000Z", "fencing: succeeded"), 1);
    ck_assert_uint_eq(merged_count("1970-01-01T00:00:05.040Z", "fencing: done"), 0);
    /* The id is used again after a restart of the whole cluster. */
    ck_assert_uint_eq(merged_count("1970-01-01T00:05:00.000Z", "fencing: done"), 1);
}
END_TEST

/* Who asks the node that was lost reads of its own failover. */
START_TEST(who_was_away_hears_of_it)
{
    struct mu_notes *other = mu_notes_new();
    json_t *missed;
    json_t *news;
    json_t *all;

    sight.wall_ms = 1500;
    json_decref(mu_notes_update(other, &sight));
    state.view = 8;
    nodes[1].state = MU_NODE_STATE_UNCLEAN;
    (void)look(2000, false);
    start_begins(2100);
    (void)look(2100, false);
    start_ends(0);
    (void)look(2200, false);
    missed = mu_notes_after(history, "1970-01-01T00:00:01.500Z");
    ck_assert_uint_ge(json_array_size(json_object_get(missed, "notes")), 4);
    /* It has begun to watch again before it hears of that. */
    (void)json_object_set_new(json_array_get(json_object_get(missed, "notes"), 0), "at",
                              json_string("1970-01-01T00:00:01.200Z"));
    news = mu_notes_merge(other, missed);
    ck_assert_uint_eq(json_array_size(json_object_get(news, "notes")),
                      json_array_size(json_object_get(missed, "notes")));
    json_decref(news);
    news = mu_notes_merge(other, missed);
    ck_assert_uint_eq(json_array_size(json_object_get(news, "notes")), 0);
    all = newest_of(other, 100);
    for (size_t i = 1; i < json_array_size(json_object_get(all, "notes")); i++) {
        const json_t *before = json_array_get(json_object_get(all, "notes"), i - 1);
        const json_t *one = json_array_get(json_object_get(all, "notes"), i);

        ck_assert_str_le(text_of(before, "at"), text_of(one, "at"));
        ck_assert_int_eq(json_integer_value(json_object_get(before, "number")) + 1,
                         json_integer_value(json_object_get(one, "number")));
    }
    json_decref(all);
    json_decref(news);
    json_decref(missed);
    mu_notes_free(other);
}
END_TEST

/* What it noted last may be lost with the power, and others date the same by their own
 * clocks. */
START_TEST(who_was_away_asks_from_a_little_earlier)
{
    struct mu_notes *other = mu_notes_new();
    json_t *known = json_pack("{s:i, s:s, s:s, s:s}", "number", 1, "id", "o1", "at",
                              "1970-01-01T00:02:00.000Z", "text", "stop of web: ok");

    mu_notes_recall_note(other, known);
    sight.wall_ms = 180000;
    json_decref(mu_notes_update(other, &sight));
    ck_assert_str_eq(mu_notes_newest(other), "1970-01-01T00:01:00.000Z");
    json_decref(known);
    mu_notes_free(other);
}
END_TEST

/* Checks that a user whose roles hide something gets 'answer' without "s3cret". */
static void
assert_message_is_hidden(const json_t *answer)
{
    static const char cib[] =
        "<cib><configuration><acls><acl_role id='r'>"
        "<acl_permission id='p' kind='read' xpath='/cib/status'/></acl_role>"
        "<acl_target id='bob'><role id='r'/></acl_target></acls></configuration></cib>";
    char *text = json_dumps(answer, JSON_COMPACT);
    struct mu_acl_view view = {0};
    char *cut;

    mu_acl_view_init(&view);
    mu_index_init(&view.hidden, &view.arena);
    mu_index_init(&view.visible, &view.arena);
    mu_index_init(&view.attributes, &view.arena);
    view.user.name = "bob";
    (void)mu_index_add(&view.hidden, "s3cret-db", 0);
    ck_assert_int_eq(mu_doc_parse((struct mu_span){(const unsigned char *)cib, sizeof(cib) - 1},
                                  &view.cib, NULL),
                     0);
    ck_assert_ptr_nonnull(strstr(text, "s3cret"));
    cut = mu_acl_view_filter(&view, text, strlen(text), false);
    ck_assert_ptr_nonnull(cut);
    ck_assert_ptr_null(strstr(cut, "s3cret"));
    ck_assert_ptr_nonnull(strstr(cut, "by alice"));
    free(cut);
    free(text);
    mu_acl_view_done(&view);
}

START_TEST(an_error_does_not_confirm_the_guess_of_a_secret)
{
    static const char cib[] = "<cib/>";
    static const char error[] = "{\"error\":{\"text\":\"revision hunter2x not found\"}}";
    static const char result[] = "{\"result\":{\"text\":\"login with hunter2x failed\"}}";
    struct mu_acl_view view = {0};
    char *cut;

    mu_acl_view_init(&view);
    mu_index_init(&view.hidden, &view.arena);
    view.is_open = true;
    mu_secret_values_add(&view.arena, &view.secrets, "hunter2x");
    ck_assert_int_eq(mu_doc_parse((struct mu_span){(const unsigned char *)cib, sizeof(cib) - 1},
                                  &view.cib, NULL),
                     0);
    cut = mu_acl_view_filter(&view, error, strlen(error), false);
    ck_assert_str_eq(cut, error);
    free(cut);
    cut = mu_acl_view_filter(&view, result, strlen(result), false);
    ck_assert_ptr_nonnull(strstr(cut, "login with [removed] failed"));
    free(cut);
    mu_acl_view_done(&view);
}
END_TEST

START_TEST(a_restricted_user_does_not_get_the_resources_of_a_failback)
{
    json_t *answer = json_pack("{s:s}", "xml",
                               "<cib><status><nvpair name='a' value='by alice'/>"
                               "<nvpair name='#update-return-s3cret-db' value='true'/>"
                               "</status></cib>");

    assert_message_is_hidden(answer);
    json_decref(answer);
}
END_TEST

START_TEST(the_end_of_a_drill_has_its_outcome)
{
    static const char *const texts[] = {"drill of web on node2 ended: the failover was aborted",
                                        "drill of web on node2 ended: the failback was aborted",
                                        "drill of web on node2 ended: failover and failback completed"};
    struct mu_procedures *record = &state.jobs.procedures;

    record->current = (struct mu_procedure){
        .kind = MU_PROCEDURE_DRILL, .owner = 5, .node = "node2", .until_ms = 9000};
    record->drill = (struct mu_drill_record){.owner = 5, .resource = "web"};
    ck_assert_str_eq(text_of(look(2000, true), "text"), "drill of web on node2 started");
    for (int stage = 0; stage < MU_DRILL_DONE; stage++) {
        record->drill.progress.outcomes[stage].cause =
            stage <= 2 * _i ? MU_DRILL_CAUSE_COMPLETED : MU_DRILL_CAUSE_ABORTED;
    }
    record->current = (struct mu_procedure){0};
    ck_assert_str_eq(text_of(look(3000, true), "text"), texts[_i]);
}
END_TEST

START_TEST(a_forced_start_is_recorded)
{
    json_auto_t *earlier = json_pack("{s:s, s:i, s:i, s:[]}", "id", "n2", "lost_ms", 100,
                                     "settled_after_ms", 200, "steps");
    json_auto_t *last = NULL;

    nodes[1].state = MU_NODE_STATE_DOWN;
    nodes[1].was_fenced = true;
    nodes[1].since_ms = 2000;
    ck_assert_ptr_nonnull(strstr(text_of(look(2000, true), "text"), "node2 is offline: confirmed"));
    state.is_forced = true;
    ck_assert_ptr_nonnull(strstr(text_of(look(3000, true), "text"), "forced start"));
    ck_assert_ptr_null(look(4000, true));
    sight.forced_start = &(struct mu_forced_start){1, 1, "ann", "CHG-8"};
    ck_assert_str_eq(text_of(look(5000, true), "text"), "force-start on node1 by ann: CHG-8");
    ck_assert_ptr_null(look(6000, true));
    mu_notes_recall_timeline(history, earlier);
    last = mu_notes_timeline(history, NULL, NULL);
    ck_assert_str_eq(text_of(last, "forced_start"), "1970-01-01T00:00:05.000Z");
    sight.forced_start = NULL;
}
END_TEST

START_TEST(a_procedure_has_a_start_and_an_end)
{
    state.wall_ms = 2000;
    state.jobs.procedures.current = (struct mu_procedure){
        .kind = MU_PROCEDURE_DRAIN, .node = "node2", .started_ms = 2000, .until_ms = 9000};
    ck_assert_str_eq(text_of(look(2000, true), "text"), "drain on node2 started");
    ck_assert_ptr_null(look(3000, true));
    state.wall_ms = 9001;
    ck_assert_str_eq(text_of(look(9001, true), "text"), "drain on node2 ended");
}
END_TEST

START_TEST(a_restricted_user_does_not_get_the_message_of_a_revision)
{
    /* As release 0.2 has stored it, and as its nodes send it. */
    json_t *stored = json_pack("{s:s, s:s}", "kind", "configuration", "text",
                               "configuration 0.5 by alice: s3cret: s3cret");
    json_t *timeline;

    assert_message_is_hidden(stored);
    json_decref(stored);

    nodes[1].state = MU_NODE_STATE_UNCLEAN;
    (void)look(2000, false);
    state.config_index++;
    revision.author.user = "alice";
    revision.author.message = "s3cret: s3cret";
    assert_message_is_hidden(look(2100, false));
    timeline = mu_notes_timeline(history, NULL, NULL);
    assert_message_is_hidden(timeline);
    json_decref(timeline);
}
END_TEST

START_TEST(an_old_failure_is_no_news_to_a_joining_node)
{
    state.view = 0;
    (void)look(5000, false);
    state.view = 8;
    start_ends(1);
    histories[0].changed_ms = 2000;
    fencing_is(MU_FENCE_DONE);
    fence.ended_wall_ms = 3000;
    ck_assert_str_eq(text_of(look(6000, true), "kind"), "view");
    ck_assert_ptr_null(mu_notes_take_ended(history));
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("notes");
    TCase *all = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(all, setup, teardown);
    tcase_add_loop_test(all, the_end_of_a_drill_has_its_outcome, 0, 3);
    tcase_add_test(all, a_forced_start_is_recorded);
    tcase_add_test(all, a_procedure_has_a_start_and_an_end);
    tcase_add_test(all, a_start_leads_back_to_the_loss_of_a_node);
    tcase_add_test(all, a_timeline_tells_each_step_in_milliseconds);
    tcase_add_loop_test(all, a_node_that_joins_during_a_failover_dates_it_from_the_loss, 0, 2);
    tcase_add_loop_test(all, a_result_has_the_same_id_whenever_a_node_looks, 0, 4);
    tcase_add_test(all, a_start_between_two_looks_is_told);
    tcase_add_loop_test(all, initiated_event_has_the_same_id_on_all_nodes, 0, 2);
    tcase_add_loop_test(all, another_start_is_no_recovery, 0, 2);
    tcase_add_test(all, only_a_failed_operation_quotes_its_agent);
    tcase_add_test(all, failures_are_timed_and_only_the_last_hundred_kept);
    tcase_add_test(all, a_failed_monitor_begins_a_timeline);
    tcase_add_test(all, a_pseudo_action_is_no_scheduled_operation);
    tcase_add_test(all, a_failed_start_is_noted_once);
    tcase_add_test(all, an_old_failure_is_no_news_to_a_joining_node);
    tcase_add_test(all, the_next_daemon_knows_what_was);
    tcase_add_test(all, who_was_away_hears_of_it);
    tcase_add_test(all, a_note_in_the_wording_of_another_release_is_not_repeated);
    tcase_add_test(all, who_was_away_asks_from_a_little_earlier);
    tcase_add_test(all, a_restricted_user_does_not_get_the_message_of_a_revision);
    tcase_add_test(all, an_error_does_not_confirm_the_guess_of_a_secret);
    tcase_add_test(all, a_restricted_user_does_not_get_the_resources_of_a_failback);
    tcase_add_loop_test(all, a_timeline_distinguishes_an_unclean_member_from_a_lost_node, 0, 2);
    tcase_add_test(all, a_fencing_note_has_its_attempt_and_only_the_first_has_the_cause);
    tcase_add_loop_test(all, a_loss_without_fencing_ends, 0, 3);
    tcase_add_loop_test(all, a_return_is_noted_once_with_its_cause, 0,
                        sizeof(losses) / sizeof(losses[0]));
    tcase_add_loop_test(all, repeated_membership_changes_are_reported_until_they_end, 0, 5);
    tcase_add_test(all, a_lease_confirms_no_power_off);
    tcase_add_test(all, an_attempt_that_is_replaced_at_once_is_noted_as_failed);
    tcase_add_loop_test(all, exactly_the_failed_attempts_of_a_topology_are_noted_as_failed, 0,
                        sizeof(topologies) / sizeof(topologies[0]));
    suite_add_tcase(suite, all);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
