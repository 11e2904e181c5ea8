/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who is told of what, and that nobody is told twice: an alert that comes again
 * and again is soon read by nobody. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "alert/alert_queue.h"
#include "base/text.h"
#include "model/time_format.h"
#include "replica/feature.h"

enum { OURS = 1, OTHER = 2, NOON_MS = 1700000123 };

static const char config_xml[] =
    "<configuration><crm_config/><nodes/><resources/><constraints/><alerts>"
    "<alert id='all' path='/bin/all'>"
    "<instance_attributes id='p'><nvpair id='p1' name='color' value='red'/>"
    "</instance_attributes>"
    "<meta_attributes id='m'><nvpair id='m1' name='timeout' value='5s'/>"
    "</meta_attributes>"
    "<recipient id='r1' value='anna'/>"
    "<recipient id='r2' value='bert'>"
    "<instance_attributes id='q'><nvpair id='q1' name='color' value='blue'/>"
    "</instance_attributes>"
    "<meta_attributes id='n'><nvpair id='n1' name='timeout' value='7s'/>"
    "<nvpair id='n2' name='timestamp-format' value='%H:%M'/></meta_attributes>"
    "</recipient>"
    "<recipient id='r3' value='off'><meta_attributes id='o'><nvpair id='o1' "
    "name='enabled' value='false'/></meta_attributes></recipient></alert>"
    "<alert id='pings' path='/bin/pings'><select><select_attributes>"
    "<attribute id='a' name='pingd'/></select_attributes></select></alert>"
    "</alerts></configuration>";

static const struct mu_zone zone;
static struct mu_arena state_arena;
static struct mu_arena config_arena;
static struct mu_arena book_arena;
static struct mu_arena scratch;
static struct mu_state state;
static struct mu_alert_queue book;
static struct mu_instant now;

static void
setup(void)
{
    struct mu_errbuf err = {.text = ""};
    const struct mu_span xml = {(const unsigned char *)config_xml, sizeof(config_xml) - 1};

    mu_arena_init(&state_arena, 1 << 24);
    mu_arena_init(&config_arena, 1 << 24);
    mu_arena_init(&book_arena, 1 << 24);
    mu_arena_init(&scratch, 1 << 24);
    mu_state_init(&state, &state_arena, &config_arena);
    ck_assert_msg(mu_state_set_config(&state, xml, &err) == 0, "%s", err.text);
    mu_state_add_node(&state, OURS, "us")->state = MU_NODE_STATE_ACTIVE;
    mu_state_add_node(&state, OTHER, "them")->state = MU_NODE_STATE_ACTIVE;
    mu_alert_queue_init(&book, &book_arena);
}

static void
teardown(void)
{
    mu_arena_done(&state_arena);
    mu_arena_done(&config_arena);
    mu_arena_done(&book_arena);
    mu_arena_done(&scratch);
}

/* Returns how many runs the newest state adds. */
static uint32_t
scan(void)
{
    const struct mu_alert_context moment = {OURS, (int64_t)NOON_MS * 1000 + 45, &zone, now};
    uint32_t before = book.runs_count;
    bool is_changed;

    ck_assert_uint_eq(mu_alert_queue_add_events(&book, &state, &moment, &scratch, &is_changed), 0);
    ck_assert(is_changed || book.runs_count == before);
    return book.runs_count - before;
}

/* What the newest run but 'back' is told as 'name'; the last value counts. */
static const char *
variable_of(uint32_t back, const char *name)
{
    const struct mu_alert_run *run = &book.runs[book.runs_count - 1 - back];
    const char *value = "";

    for (uint32_t i = 0; i < run->env_count; i++) {
        value = strcmp(run->env[i].name, name) == 0 ? run->env[i].value : value;
    }
    return value;
}

static void
result(uint32_t node_id, const char *op_name, int64_t interval_ms, int32_t rc, int32_t expected_rc)
{
    const struct mu_state_history key = {.node_id = node_id,
                                         .op.resource = "web",
                                         .slot = interval_ms > 0 ? MU_SLOT_RECURRING : MU_SLOT_LAST,
                                         .op.name = op_name,
                                         .op.interval_ms = interval_ms};
    struct mu_state_history *row = mu_state_put_history(&state, &key);

    row->op.name = op_name;
    row->op.interval_ms = interval_ms;
    row->rc = rc;
    row->expected_rc = expected_rc;
    row->status = MU_OP_STATUS_DONE;
    row->agent.class_name = row->agent.provider = row->agent.type = row->exit_reason = "";
    row->call_id = state.next_call_id++;
}

START_TEST(each_recipient_is_told_in_its_own_way)
{
    ck_assert_uint_eq(scan(), 4); /* Two nodes, two recipients that are on. */
    ck_assert_str_eq(variable_of(1, "CRM_alert_recipient"), "anna");
    ck_assert_str_eq(variable_of(0, "CRM_alert_recipient"), "bert");
    ck_assert_str_eq(variable_of(0, "CRM_alert_kind"), "node");
    ck_assert_str_eq(variable_of(0, "CRM_alert_node"), "them");
    ck_assert_str_eq(variable_of(0, "CRM_alert_desc"), "member");
    ck_assert_str_eq(variable_of(0, "CRM_notify_desc"), "member");
    ck_assert_str_eq(variable_of(0, "CRM_alert_node_sequence"), "2");
    ck_assert_str_eq(variable_of(1, "color"), "red");
    ck_assert_str_eq(variable_of(0, "color"), "blue");
    ck_assert_str_eq(variable_of(1, "CRM_alert_timestamp"), "22:15:23.045000");
    ck_assert_str_eq(variable_of(0, "CRM_alert_timestamp"), "22:15");
    ck_assert_int_eq(book.runs[book.runs_count - 1].timeout_ms, 7000);
    ck_assert_int_eq(book.runs[book.runs_count - 2].timeout_ms, 5000);
}
END_TEST

START_TEST(a_daemon_that_is_away_for_a_moment_is_no_lost_node)
{
    struct mu_state_node *them = mu_state_get_node(&state, OTHER);

    (void)scan();
    them->state = MU_NODE_STATE_LOST_GRACE;
    ck_assert_uint_eq(scan(), 0);
    them->state = MU_NODE_STATE_PENDING;
    ck_assert_uint_eq(scan(), 0);
    them->state = MU_NODE_STATE_UNCLEAN;
    ck_assert_uint_eq(scan(), 2);
    ck_assert_str_eq(variable_of(0, "CRM_alert_desc"), "lost");
    them->state = MU_NODE_STATE_DOWN;
    ck_assert_uint_eq(scan(), 0);
}
END_TEST

START_TEST(operations_are_told_where_they_ran)
{
    (void)scan();
    result(OTHER, "start", 0, 0, 0);
    ck_assert_uint_eq(scan(), 0);
    result(OURS, "monitor", 0, 7, 7);
    ck_assert_uint_eq(scan(), 0);
    result(OURS, "start", 0, 0, 0);
    ck_assert_uint_eq(scan(), 2);
    ck_assert_str_eq(variable_of(0, "CRM_alert_task"), "start");
    ck_assert_str_eq(variable_of(0, "CRM_alert_rsc"), "web");
    ck_assert_str_eq(variable_of(0, "CRM_alert_desc"), "ok");
    result(OURS, "monitor", 10000, 0, 0);
    ck_assert_uint_eq(scan(), 2);
    result(OURS, "monitor", 10000, 7, 0);
    ck_assert_uint_eq(scan(), 2);
    ck_assert_str_eq(variable_of(0, "CRM_alert_interval"), "10000");
    ck_assert_str_eq(variable_of(0, "CRM_alert_desc"), "not running");
    ck_assert_uint_eq(scan(), 0);
}
END_TEST

/* A new daemon looks at everything again, with new numbers perhaps. */
START_TEST(what_is_as_it_was_is_not_told_again)
{
    struct mu_span bytes;

    (void)scan();
    result(OURS, "start", 0, 0, 0);
    result(OURS, "monitor", 10000, 0, 0);
    ck_assert_uint_eq(scan(), 4);
    bytes = mu_alert_queue_encode(&book, &scratch);
    ck_assert_int_eq(mu_alert_queue_decode(&book, bytes), 0);
    ck_assert_uint_eq(book.runs_count, 8);
    state.next_call_id = 1;
    (void)mu_state_forget(&state, &(struct mu_state_filter){0});
    result(OURS, "monitor", 0, 0, 7);
    ck_assert_uint_eq(scan(), 0);
    result(OURS, "monitor", 10000, 0, 0);
    ck_assert_uint_eq(scan(), 0);
    result(OURS, "stop", 0, 0, 0);
    ck_assert_uint_eq(scan(), 2);
    /* It was started by somebody else since. */
    result(OURS, "monitor", 0, 0, 7);
    ck_assert_uint_eq(scan(), 2);
}
END_TEST

START_TEST(a_fencing_is_told_when_it_has_ended_or_failed)
{
    struct mu_state_fence *fence;

    (void)scan();
    fence = mu_state_add_fence(&state, 9);
    fence->target_id = OTHER;
    fence->executor_id = OURS;
    fence->action = "reboot";
    fence->device = fence->reason = "";
    fence->state = MU_FENCE_RUNNING;
    ck_assert_uint_eq(scan(), 0);
    fence->rounds = 1;
    fence->reason = "no light";
    fence->state = MU_FENCE_PAUSING;
    ck_assert_uint_eq(scan(), 2);
    ck_assert_str_ne(variable_of(0, "CRM_alert_rc"), "0");
    ck_assert_ptr_nonnull(strstr(variable_of(0, "CRM_alert_desc"), "no light"));
    fence->state = MU_FENCE_DONE;
    ck_assert_uint_eq(scan(), 2);
    ck_assert_str_eq(variable_of(0, "CRM_alert_task"), "reboot");
    ck_assert_str_eq(variable_of(0, "CRM_alert_rc"), "0");
    ck_assert_uint_eq(scan(), 0);
}
END_TEST

START_TEST(attributes_are_for_who_asks_for_them)
{
    struct mu_state_node *us = mu_state_get_node(&state, OURS);

    (void)scan();
    ck_assert(mu_state_set_attribute(&state, us, "other", "1"));
    ck_assert_uint_eq(scan(), 0);
    ck_assert(mu_state_set_attribute(&state, us, "pingd", "100"));
    ck_assert_uint_eq(scan(), 1);
    ck_assert_str_eq(variable_of(0, "CRM_alert_attribute_name"), "pingd");
    ck_assert_str_eq(variable_of(0, "CRM_alert_attribute_value"), "100");
    ck_assert(mu_state_set_attribute(&state, us, "pingd", NULL));
    ck_assert_uint_eq(scan(), 1);
    ck_assert_str_eq(variable_of(0, "CRM_alert_attribute_value"), "");
}
END_TEST

static uint32_t
stand(const struct mu_alert_health *how)
{
    const struct mu_alert_context moment = {OURS, (int64_t)NOON_MS * 1000, &zone, now};
    uint32_t before = book.runs_count;

    ck_assert_uint_eq(mu_alert_queue_add_health_events(&book, &state, how, &moment, &scratch), 0);
    return book.runs_count - before;
}

/* People are told once, also when the daemon begins again, and again when it happens
 * again. */
START_TEST(a_service_without_a_way_back_is_told)
{
    const struct mu_alert_down down[] = {{"db", "no disk"}, {"web", "no node"}};

    (void)scan();
    ck_assert_uint_eq(stand(&(struct mu_alert_health){0}), 0);
    ck_assert_uint_eq(stand(&(struct mu_alert_health){.down = down, .down_count = 1}), 2);
    ck_assert_str_eq(variable_of(0, "CRM_alert_kind"), "service");
    ck_assert_str_eq(variable_of(0, "CRM_alert_rsc"), "db");
    ck_assert_ptr_nonnull(strstr(variable_of(0, "CRM_alert_desc"), "no disk"));
    ck_assert_int_eq(mu_alert_queue_decode(&book, mu_alert_queue_encode(&book, &scratch)), 0);
    ck_assert_uint_eq(stand(&(struct mu_alert_health){.down = down, .down_count = 2}), 2);
    ck_assert_str_eq(variable_of(0, "CRM_alert_rsc"), "web");
    ck_assert_uint_eq(stand(&(struct mu_alert_health){.down = down, .down_count = 1}), 0);
    ck_assert_uint_eq(stand(&(struct mu_alert_health){.down = down, .down_count = 2}), 2);
}
END_TEST

/* Agents take seconds to choose: only what lasts wakes people, and once. */
START_TEST(a_service_of_which_nobody_is_promoted_for_a_minute_is_told)
{
    const struct mu_alert_down rows[] = {{"db", "n1: no score"}};
    const struct mu_alert_health vacant = {.vacant = rows, .no_primary_count = 1};
    const struct mu_alert_health busy = {.is_busy = true, .vacant = rows, .no_primary_count = 1};

    (void)scan();
    now.ms = 1000;
    ck_assert_uint_eq(stand(&vacant), 0);
    ck_assert_int_eq(mu_alert_next_scan_time(&book.seen).ms, 61000);
    now.ms = 60999;
    ck_assert_uint_eq(stand(&vacant), 0);
    ck_assert_uint_eq(stand(&(struct mu_alert_health){0}), 0);
    ck_assert_int_eq(mu_alert_next_scan_time(&book.seen).ms, INT64_MAX);
    ck_assert_uint_eq(stand(&busy), 0);
    ck_assert_int_eq(mu_alert_queue_decode(&book, mu_alert_queue_encode(&book, &scratch)), 0);
    now = mu_alert_next_scan_time(&book.seen);
    ck_assert_int_eq(now.ms, 120999);
    ck_assert_uint_eq(stand(&busy), 2);
    ck_assert_str_eq(variable_of(0, "CRM_alert_kind"), "service");
    ck_assert_str_eq(variable_of(0, "CRM_alert_rsc"), "db");
    ck_assert_str_eq(variable_of(0, "CRM_alert_desc"),
                     "db is running, but has had no promoted instance for a minute: n1: no score");
    now.ms += 1000000;
    ck_assert_uint_eq(stand(&vacant), 0);
    ck_assert_int_eq(mu_alert_next_scan_time(&book.seen).ms, INT64_MAX);
}
END_TEST

START_TEST(a_cluster_that_survives_less_is_told)
{
    const struct mu_alert_health good = {.survives = "survives any 1 node"};
    const struct mu_alert_health bad = {.survives = "does not survive n2", .lost_nodes = 1};

    (void)scan();
    ck_assert_uint_eq(stand(&good), 0);
    ck_assert_uint_eq(stand(&bad), 2);
    ck_assert_str_eq(variable_of(0, "CRM_alert_kind"), "resilience");
    ck_assert_str_eq(variable_of(0, "CRM_alert_desc"), "the cluster now does not survive n2 "
                                                       "(previously: survives any 1 node)");
    ck_assert_uint_eq(stand(&bad), 0);
    ck_assert_uint_eq(stand(&(struct mu_alert_health){0}), 0);
    ck_assert_uint_eq(stand(&good), 0);
    ck_assert_uint_eq(stand(&bad), 2);
}
END_TEST

START_TEST(an_outdated_verdict_is_a_baseline_and_raises_no_alert)
{
    struct mu_alert_health bad = {
        .survives = "does not survive n2", .lost_nodes = 1, .is_outdated = true};

    (void)scan();
    ck_assert_uint_eq(
        stand(&(struct mu_alert_health){.survives = "survives any 1 node", .is_outdated = true}),
        0);
    ck_assert_uint_eq(stand(&bad), 0);
    bad.is_outdated = false;
    ck_assert_uint_eq(stand(&bad), 2);
    ck_assert_str_eq(variable_of(0, "CRM_alert_kind"), "resilience");
}
END_TEST

START_TEST(a_hazard_is_reported_once_while_it_lasts)
{
    const struct mu_diagnostic disk = {
        .code = MU_CODE_NODE, .object = "state disk n2", .message = "n2 cannot write its state"};
    const struct mu_alert_health bad = {.hazards = &disk, .hazards_count = 1};

    (void)scan();
    ck_assert_uint_eq(stand(&bad), 2);
    ck_assert_str_eq(variable_of(0, "CRM_alert_desc"), disk.message);
    ck_assert_uint_eq(stand(&bad), 0);
    ck_assert_uint_eq(stand(&(struct mu_alert_health){0}), 0);
    ck_assert_uint_eq(stand(&bad), 2);
}
END_TEST

START_TEST(times_look_as_date_writes_them)
{
    static const struct {
        const char *format;
        const char *text;
    } rows[] = {
        {"%c", "Tue Nov 14 22:15:23 2023"},
        {"%Y-%m-%d,%H:%M:%S.%01N", "2023-11-14,22:15:23.0"},
        {"%s.%N", "1700000123.045000"},
        {"%D %R %I%p", "11/14/23 22:15 10PM"},
        {"%G-W%V-%u %j %U %W", "2023-W46-2 318 46 46"},
        {"%z %% %", "+0000 % %"},
    };

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        ck_assert_str_eq(
            mu_time_format_custom(&scratch, rows[i].format, (int64_t)NOON_MS * 1000 + 45, &zone),
            rows[i].text);
    }
}
END_TEST

/* ---- Incidents ---------------------------------------------------------------------- */

enum { THIRD = 3, QUIET_MS = 5000, GATHER_MS = 10000 };

static const struct mu_alert_health idle_stand;
static const struct mu_alert_health busy_stand = {.is_busy = true};
static const struct mu_alert_down web_down = {"web", "no node can run it"};
static const struct mu_alert_health down_stand = {.down = &web_down, .down_count = 1};
static struct mu_state_member incident_members[3];

/* Returns how many messages this node sends after 'ms'. The book is stored and read
 * back each time, as if the daemon had been restarted. */
static uint32_t
after(int64_t ms, const struct mu_alert_health *health)
{
    uint32_t before = book.runs_count;
    struct mu_alert_context moment = {OURS, (int64_t)NOON_MS * 1000, &zone, now};

    (void)scan();
    now = moment.now = mu_instant_after(now, ms);
    ck_assert_uint_eq(mu_alert_queue_add_health_events(&book, &state, health, &moment, &scratch),
                      0);
    ck_assert_int_eq(mu_alert_queue_decode(&book, mu_alert_queue_encode(&book, &scratch)), 0);
    return book.runs_count - before;
}

/* Three members, of which 'oldest' joined first, and one alert with Muster's agent. */
static void
incident_setup(uint32_t oldest, const char *option, const char *value)
{
    const char *xml = mu_text_make(
        &scratch,
        "<configuration><crm_config/><nodes/><resources>"
        "<primitive id='web' class='ocf' provider='heartbeat' type='Dummy'>"
        "<instance_attributes id='i'><nvpair id='j' name='passwd' value='MARK-configured'/>"
        "</instance_attributes></primitive></resources><constraints/><alerts>"
        "<alert id='a' path='/usr/share/muster/alerts/mail'><meta_attributes id='m'>"
        "<nvpair id='n' name='%s' value='%s'/></meta_attributes></alert>"
        "</alerts></configuration>",
        option, value);
    struct mu_errbuf err = {.text = ""};

    ck_assert_int_eq(mu_state_set_config(
                         &state, (struct mu_span){(const unsigned char *)xml, strlen(xml)}, &err),
                     0);
    mu_state_add_node(&state, THIRD, "third")->state = MU_NODE_STATE_ACTIVE;
    for (uint32_t id = OURS; id <= THIRD; id++) {
        incident_members[id - 1] =
            (struct mu_state_member){.node_id = id, .feature_level = MU_FEATURE_LEVEL};
        mu_state_get_node(&state, id)->joined_view = id == oldest ? 1 : 2;
    }
    state.members = incident_members;
    state.members_count = 3;
    state.is_quorate = state.had_quorum = true;
    (void)after(0, &idle_stand);
}

static void
set_node(uint32_t id, enum mu_node_state to)
{
    mu_state_get_node(&state, id)->state = to;
    mu_state_get_node(&state, id)->was_fenced = to == MU_NODE_STATE_DOWN;
    mu_state_get_node(&state, id)->joined_view = 3;
}

static struct mu_state_history *
fail_monitor(void)
{
    struct mu_state_history *row =
        mu_state_put_history(&state, &(struct mu_state_history){.node_id = OTHER,
                                                                .op.resource = "web",
                                                                .slot = MU_SLOT_FAILURE,
                                                                .op.name = "monitor",
                                                                .op.interval_ms = 1000});

    row->op.interval_ms = 1000;
    row->status = MU_OP_STATUS_DONE;
    row->rc = 7;
    row->exit_reason = "";
    row->call_id = state.next_call_id++;
    return row;
}

static void
assert_report(const char *incident, const char *phase, const char *severity)
{
    ck_assert_str_eq(variable_of(0, "CRM_alert_incident"), incident);
    ck_assert_str_eq(variable_of(0, "CRM_alert_phase"), phase);
    ck_assert_str_eq(variable_of(0, "CRM_alert_severity"), severity);
}

START_TEST(the_loss_of_the_sender_is_one_incident)
{
    incident_setup(OTHER, "enabled", "true");
    set_node(OTHER, MU_NODE_STATE_UNCLEAN);
    ck_assert_uint_eq(after(100, &busy_stand), 0);
    set_node(OTHER, MU_NODE_STATE_DOWN);
    ck_assert_uint_eq(after(100, &idle_stand), 1);
    assert_report("node:them", "begin", "warning");
    ck_assert_str_eq(variable_of(0, "CRM_alert_desc"), "lost");
    ck_assert_uint_eq(after(3600000, &idle_stand), 0);
    set_node(OTHER, MU_NODE_STATE_ACTIVE);
    ck_assert_uint_eq(after(100, &idle_stand), 0);
    ck_assert_int_eq(mu_alert_incident_next_update(&book.incidents, now).ms, now.ms + QUIET_MS);
    ck_assert_uint_eq(after(QUIET_MS, &idle_stand), 1);
    assert_report("node:them", "end", "warning");
    ck_assert_str_eq(variable_of(0, "CRM_alert_desc"), "member");
    ck_assert_uint_eq(book.incidents.faults_count, 0);
}
END_TEST

START_TEST(a_successor_ends_the_incident_of_a_lost_sender)
{
    incident_setup(OTHER, "min-severity", "critical");
    ck_assert_uint_eq(after(100, &down_stand), 0);
    set_node(OTHER, MU_NODE_STATE_DOWN);
    ck_assert_uint_eq(after(100, &idle_stand), 0);
    ck_assert_uint_eq(after(QUIET_MS, &idle_stand), 1);
    assert_report("service:web", "end", "critical");
}
END_TEST

START_TEST(a_sender_that_leaves_hands_its_incidents_over)
{
    incident_setup(OURS, "enabled", "true");
    ck_assert_uint_eq(after(100, &down_stand), 1);
    set_node(OURS, MU_NODE_STATE_LEAVING);
    ck_assert_uint_eq(after(100, &busy_stand), 0);
    set_node(OURS, MU_NODE_STATE_ACTIVE);
    ck_assert_uint_eq(after(100, &idle_stand) + after(QUIET_MS, &idle_stand), 0);
    ck_assert_uint_eq(book.incidents.faults_count, 0);
}
END_TEST

START_TEST(a_cluster_that_stops_reports_a_failure_and_no_lost_quorum)
{
    incident_setup(OURS, "enabled", "true");
    for (uint32_t id = OURS; id <= THIRD; id++) {
        mu_state_get_node(&state, id)->state = MU_NODE_STATE_LEAVING;
    }
    state.is_quorate = false;
    fail_monitor();
    ck_assert_uint_eq(after(100, &busy_stand) + after(GATHER_MS, &busy_stand), 1);
    assert_report("failure:web", "begin", "warning");
}
END_TEST

START_TEST(a_lesser_fault_outlasts_its_incident)
{
    incident_setup(OURS, "enabled", "true");
    set_node(OTHER, MU_NODE_STATE_DOWN);
    ck_assert_uint_eq(after(100, &down_stand), 1);
    ck_assert_str_eq(variable_of(0, "CRM_alert_summary"),
                     "web is down: no node can run it; node them is lost");
    ck_assert_uint_eq(after(100, &idle_stand), 0);
    ck_assert_uint_eq(after(QUIET_MS, &idle_stand), 2);
    ck_assert_str_eq(variable_of(1, "CRM_alert_phase"), "end");
    assert_report("node:them", "begin", "warning");
}
END_TEST

START_TEST(repeated_failures_are_one_incident)
{
    incident_setup(OURS, "enabled", "true");
    for (unsigned i = 0; i < 4; i++) {
        fail_monitor();
        ck_assert_uint_eq(after(QUIET_MS - 1, &idle_stand), i == 0);
    }
    assert_report("failure:web", "begin", "warning");
    ck_assert_uint_eq(after(QUIET_MS, &idle_stand), 1);
    assert_report("failure:web", "end", "warning");
    ck_assert_str_eq(variable_of(0, "CRM_alert_rc"), variable_of(0, "CRM_alert_target_rc"));
}
END_TEST

static const char *const web_id = "web";
static const struct mu_alert_health unresolved_stand = {.unresolved = &web_id,
                                                        .unresolved_count = 1};

START_TEST(maintenance_neither_begins_nor_ends_an_incident)
{
    incident_setup(OURS, "enabled", "true");
    ck_assert_uint_eq(after(100, &unresolved_stand), 0);
    ck_assert_uint_eq(after(100, &down_stand), 1);
    ck_assert_uint_eq(after(100, &unresolved_stand), 0);
    ck_assert_uint_eq(after(3600000, &unresolved_stand), 0);
    ck_assert_uint_eq(after(100, &down_stand), 0);
    ck_assert_uint_eq(after(100, &idle_stand), 0);
    ck_assert_uint_eq(after(QUIET_MS, &idle_stand), 1);
    assert_report("service:web", "end", "critical");
}
END_TEST

START_TEST(a_failure_lasts_while_its_resource_is_blocked)
{
    incident_setup(OURS, "enabled", "true");
    fail_monitor();
    ck_assert_uint_eq(after(100, &unresolved_stand), 1);
    ck_assert_uint_eq(after(3600000, &unresolved_stand), 0);
    ck_assert_uint_eq(after(100, &idle_stand), 0);
    ck_assert_uint_eq(after(QUIET_MS, &idle_stand), 1);
    assert_report("failure:web", "end", "warning");
}
END_TEST

START_TEST(a_lost_node_without_a_fence_device_is_critical)
{
    const struct mu_alert_health bare = {.lacks_fence_device = true};

    incident_setup(OURS, "min-severity", "critical");
    ck_assert_uint_eq(after(100, &bare), 0);
    set_node(OTHER, MU_NODE_STATE_UNCLEAN);
    ck_assert_uint_eq(after(100, &bare), 1);
    assert_report("fencing:them", "begin", "critical");
    ck_assert_uint_eq(after(3600000, &bare), 0);
    set_node(OTHER, MU_NODE_STATE_DOWN);
    ck_assert_uint_eq(after(100, &bare), 0);
    ck_assert_uint_eq(after(QUIET_MS, &bare), 1);
    assert_report("fencing:them", "end", "critical");
}
END_TEST

START_TEST(a_lease_hazard_is_reported_only_if_it_lasts)
{
    struct mu_diagnostic witness = {
        .code = MU_CODE_SELF_FENCING, .object = "witness", .message = "it is starting"};
    const struct mu_alert_health bad = {.hazards = &witness, .hazards_count = 1};

    incident_setup(OURS, "timeout", "30s");
    for (int i = 0; i < 3; i++) {
        ck_assert_uint_eq(after(0, &bad), 0);
        ck_assert_uint_eq(after(GATHER_MS - 1, &bad), 0);
        ck_assert_uint_eq(after(1, &idle_stand), 0);
    }
    ck_assert_uint_eq(after(GATHER_MS, &bad), 0);
    witness.message = "wrong key";
    ck_assert_uint_eq(after(GATHER_MS, &bad), 1);
    assert_report("hazard:witness", "begin", "warning");
    ck_assert_str_eq(variable_of(0, "CRM_alert_summary"), "wrong key");
    ck_assert_uint_eq(after(GATHER_MS, &idle_stand), 0);
    ck_assert_uint_eq(after(QUIET_MS, &idle_stand), 1);
    ck_assert_str_eq(variable_of(0, "CRM_alert_phase"), "end");
}
END_TEST

START_TEST(a_primary_that_stays_blocked_is_critical)
{
    const struct mu_diagnostic blocked = {.code = MU_CODE_RESOURCE,
                                          .severity = MU_SEVERITY_ERROR,
                                          .object = "web",
                                          .message = "no writes"};
    const struct mu_alert_health bad = {.hazards = &blocked, .hazards_count = 1};

    incident_setup(OURS, "timeout", "30s");
    ck_assert_uint_eq(after(0, &bad), 0);
    ck_assert_uint_eq(after(GATHER_MS - 1, &idle_stand), 0);
    if (_i) {
        set_node(OTHER, MU_NODE_STATE_UNCLEAN);
    }
    ck_assert_uint_eq(after(100, &bad), (unsigned)_i);
    ck_assert(!_i || !strstr(variable_of(0, "CRM_alert_summary"), "no resource is down"));
    ck_assert_uint_eq(after(1, &bad), 0);
    ck_assert_int_eq(mu_alert_incident_next_update(&book.incidents, now).ms,
                     now.ms + GATHER_MS - 1);
    ck_assert_uint_eq(after(GATHER_MS - 1, &bad), 1);
    assert_report("service:web", "begin", "critical");
    ck_assert_uint_eq(after(1, &bad), 0);
    ck_assert_uint_eq(after(QUIET_MS, &bad), 0);
    ck_assert_uint_eq(after(100, &idle_stand), 0);
    ck_assert_uint_eq(after(QUIET_MS, &idle_stand), 1);
    assert_report("service:web", "end", "critical");
}
END_TEST

START_TEST(each_reset_of_a_node_is_one_incident)
{
    struct mu_alert_reset reset = {"third", "its lease expired at noon"};
    const struct mu_alert_health back = {.resets = &reset, .resets_count = 1};

    incident_setup(OURS, "timeout", "30s");
    ck_assert_uint_eq(after(0, &back), 1);
    assert_report("reset:third", "begin", "warning");
    ck_assert_uint_eq(after(QUIET_MS, &back), 1);
    ck_assert_str_eq(variable_of(0, "CRM_alert_phase"), "end");
    /* A restart of its daemon removes the report for a while. */
    ck_assert_uint_eq(after(GATHER_MS, &idle_stand), 0);
    ck_assert_uint_eq(after(GATHER_MS, &idle_stand), 0);
    ck_assert_uint_eq(after(GATHER_MS, &back), 0);
    reset.cause = "its lease expired at midnight";
    ck_assert_uint_eq(after(0, &back), 1);
    assert_report("reset:third", "begin", "warning");
}
END_TEST

START_TEST(a_cluster_that_stays_busy_reports_in_time)
{
    incident_setup(OURS, "enabled", "true");
    state.is_quorate = false;
    set_node(OTHER, MU_NODE_STATE_UNCLEAN);
    set_node(THIRD, MU_NODE_STATE_UNCLEAN);
    ck_assert_uint_eq(after(GATHER_MS - 1, &busy_stand), 0);
    ck_assert_int_eq(mu_alert_incident_next_update(&book.incidents, now).ms, now.ms + 1);
    ck_assert_uint_eq(after(1, &busy_stand), 1);
    assert_report("quorum:lost", "begin", "critical");
    ck_assert_uint_eq(after(3600000, &busy_stand), 0);
}
END_TEST

START_TEST(every_event_is_available_on_request)
{
    incident_setup(OTHER, "events", "all");
    set_node(THIRD, MU_NODE_STATE_UNCLEAN);
    ck_assert_uint_eq(after(100, &idle_stand), 1);
    assert_report("", "", "warning");
}
END_TEST

static void
assert_no_secret(void)
{
    for (uint32_t i = 0; i < book.runs_count; i++) {
        for (uint32_t k = 0; k < book.runs[i].env_count; k++) {
            const struct mu_pair *pair = &book.runs[i].env[k];

            ck_assert_msg(!strstr(pair->value, "MARK"), "%s=%s", pair->name, pair->value);
        }
    }
}

START_TEST(an_exit_reason_is_sent_without_secrets)
{
    incident_setup(OURS, "enabled", "true");
    fail_monitor()->exit_reason =
        "MARK-configured refused by postgres://u:MARK1@h/db password=MARK2";
    ck_assert_uint_eq(after(100, &idle_stand), 1);
    ck_assert_ptr_nonnull(strstr(variable_of(0, "CRM_alert_summary"), "refused by postgres://"));
    ck_assert_uint_eq(after(QUIET_MS, &idle_stand), 1);
    assert_no_secret();
}
END_TEST

/* Returns how many messages 'node_id' sends after waiting for another 'ms'. */
static uint32_t
wait_for(uint32_t node_id, const char *awaited, int64_t ms)
{
    uint32_t before = book.runs_count;
    struct mu_alert_context moment = {node_id, (int64_t)NOON_MS * 1000, &zone, now};

    now = moment.now = mu_instant_after(now, ms);
    ck_assert_uint_eq(mu_alert_queue_add_startup_events(&book, &state, awaited, &moment, &scratch),
                      0);
    ck_assert_int_eq(mu_alert_queue_decode(&book, mu_alert_queue_encode(&book, &scratch)), 0);
    return book.runs_count - before;
}

START_TEST(a_cold_start_that_waits_is_one_incident)
{
    incident_setup(OTHER, "enabled", "true");
    ck_assert_uint_eq(wait_for(OURS, "them, third", 0), 0);
    ck_assert_uint_eq(wait_for(OURS, "third", 60000), 1);
    assert_report("quorum:start", "begin", "critical");
    ck_assert_ptr_nonnull(strstr(variable_of(0, "CRM_alert_summary"), "waiting for third"));
    ck_assert_uint_eq(wait_for(OURS, "third", 3600000), 0);
    state.is_quorate = state.had_quorum = false;
    ck_assert_uint_eq(after(100, &idle_stand) + after(QUIET_MS, &idle_stand), 0);
    state.is_quorate = true;
    ck_assert_uint_eq(after(100, &idle_stand) + after(QUIET_MS, &idle_stand), 1);
    assert_report("quorum:start", "end", "critical");
}
END_TEST

START_TEST(a_normal_cold_start_is_silent)
{
    incident_setup(OURS, "enabled", "true");
    ck_assert_uint_eq(wait_for(OURS, "them", 0), 0);
    ck_assert_uint_eq(wait_for(OURS, "them", 59999), 0);
    ck_assert_uint_eq(after(100, &idle_stand) + after(3600000, &idle_stand), 0);
}
END_TEST

START_TEST(only_the_first_waiting_node_reports)
{
    incident_setup(OURS, "enabled", "true");
    ck_assert_uint_eq(wait_for(OTHER, "third", 0), 0);
    ck_assert_uint_eq(wait_for(OTHER, "third", 60000), 0);
    ck_assert_uint_eq(wait_for(OTHER, "us, third", 1), 1);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("alert");
    TCase *tcase = tcase_create("events");
    SRunner *runner;
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, each_recipient_is_told_in_its_own_way);
    tcase_add_test(tcase, a_daemon_that_is_away_for_a_moment_is_no_lost_node);
    tcase_add_test(tcase, operations_are_told_where_they_ran);
    tcase_add_test(tcase, what_is_as_it_was_is_not_told_again);
    tcase_add_test(tcase, a_fencing_is_told_when_it_has_ended_or_failed);
    tcase_add_test(tcase, attributes_are_for_who_asks_for_them);
    tcase_add_test(tcase, a_service_without_a_way_back_is_told);
    tcase_add_test(tcase, a_service_of_which_nobody_is_promoted_for_a_minute_is_told);
    tcase_add_test(tcase, a_cluster_that_survives_less_is_told);
    tcase_add_test(tcase, an_outdated_verdict_is_a_baseline_and_raises_no_alert);
    tcase_add_test(tcase, a_hazard_is_reported_once_while_it_lasts);
    tcase_add_test(tcase, times_look_as_date_writes_them);
    tcase_add_test(tcase, the_loss_of_the_sender_is_one_incident);
    tcase_add_test(tcase, a_successor_ends_the_incident_of_a_lost_sender);
    tcase_add_test(tcase, a_sender_that_leaves_hands_its_incidents_over);
    tcase_add_test(tcase, a_cluster_that_stops_reports_a_failure_and_no_lost_quorum);
    tcase_add_test(tcase, a_lesser_fault_outlasts_its_incident);
    tcase_add_test(tcase, repeated_failures_are_one_incident);
    tcase_add_test(tcase, maintenance_neither_begins_nor_ends_an_incident);
    tcase_add_test(tcase, a_failure_lasts_while_its_resource_is_blocked);
    tcase_add_test(tcase, a_lost_node_without_a_fence_device_is_critical);
    tcase_add_test(tcase, a_lease_hazard_is_reported_only_if_it_lasts);
    tcase_add_loop_test(tcase, a_primary_that_stays_blocked_is_critical, 0, 2);
    tcase_add_test(tcase, each_reset_of_a_node_is_one_incident);
    tcase_add_test(tcase, a_cluster_that_stays_busy_reports_in_time);
    tcase_add_test(tcase, every_event_is_available_on_request);
    tcase_add_test(tcase, an_exit_reason_is_sent_without_secrets);
    tcase_add_test(tcase, a_cold_start_that_waits_is_one_incident);
    tcase_add_test(tcase, a_normal_cold_start_is_silent);
    tcase_add_test(tcase, only_the_first_waiting_node_reports);
    suite_add_tcase(suite, tcase);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
