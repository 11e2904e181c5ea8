/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Cluster updates and the admission of other procedures, on the real replica and scheduler. */

#include <check.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "api/authorize.h"
#include "api/procedure_request.h"
#include "api/update_request.h"
#include "base/text.h"
#include "procedure/procedure_inspect.h"
#include "procedure/procedure_step.h"
#include "procedure/update_review.h"
#include "replica/apply.h"
#include "replica/body.h"
#include "replica/feature.h"
#include "replica/job_context.h"
#include "replica/job_health.h"
#include "replica/safety.h"
#include "replica/state_dump.h"
#include "sched/sched.h"
#include "sched/suspension.h"
#include "show/balance.h"
#include "show/show.h"
#include "show/update.h"

#define REBOOT ", \"reboot\": [\"reboot\"]"

enum { NODES = 3, STEPS_MAX = 20 };

static struct mu_arena rows;
static struct mu_arena configuration;
static struct mu_arena scratch;
static struct mu_state state;
static bool is_submitting;
static const struct mu_update *const update = &state.jobs.update;

/* The cluster has no fencing, and no node may run 'resources'. */
static void
configure_with(const char *resources, const char *constraints)
{
    const char *xml =
        mu_text_make(&scratch,
                     "<configuration><crm_config><cluster_property_set id=\"p\">"
                     "<nvpair id=\"f\" name=\"stonith-enabled\" value=\"false\"/>"
                     "<nvpair id=\"s\" name=\"symmetric-cluster\" value=\"false\"/>"
                     "</cluster_property_set></crm_config><nodes><node id=\"1\" uname=\"n1\"/>"
                     "<node id=\"2\" uname=\"n2\"/><node id=\"3\" uname=\"n3\"/></nodes>"
                     "<resources>%s</resources><constraints>%s</constraints></configuration>",
                     resources, constraints);

    ck_assert_int_eq(
        mu_state_set_config(&state, (struct mu_span){(const void *)xml, strlen(xml)}, NULL), 0);
}

static void
configure(const char *resources)
{
    configure_with(resources, "");
}

static void
setup(void)
{
    mu_arena_init(&rows, 1 << 26);
    mu_arena_init(&configuration, 1 << 26);
    mu_arena_init(&scratch, 1 << 28);
    mu_state_init(&state, &rows, &configuration);
    state.members = mu_arena_new(&rows, struct mu_state_member, NODES);
    for (uint32_t id = 1; id <= NODES; id++) {
        struct mu_state_node *node =
            mu_state_add_node(&state, id, mu_text_make(&scratch, "n%u", id));

        node->state = MU_NODE_STATE_ACTIVE;
        node->boot_id = "first";
        state.members[state.members_count++] = (struct mu_state_member){
            .node_id = id, .feature_level = MU_FEATURE_LEVEL, .has_promised = true};
    }
    state.is_quorate = state.is_complete = true;
    state.wall_ms = 1000;
    configure("");
}

static void
teardown(void)
{
    mu_arena_done(&scratch);
    mu_arena_done(&configuration);
    mu_arena_done(&rows);
}

/* Every change is followed by a state transfer, as if the coordinator had been replaced. */
static int
commit(struct mu_job_entry entry)
{
    const int error = mu_state_dump_change_job(&state, &entry, &scratch).error;

    ck_assert_int_eq(mu_state_decode(&state, mu_state_encode(&state, &scratch)), 0);
    return error;
}

static struct mu_procedure_step
step_compute(void)
{
    const struct mu_procedure_input input = {
        .state = &state,
        .snapshot = mu_state_make_snapshot(&state, NODES, state.wall_ms, &scratch),
        .is_idle = true,
        .is_submitting = is_submitting,
        .is_coordinator = true};

    return mu_procedure_step(&scratch, &input);
}

static struct mu_job_entry
step_make(void)
{
    return step_compute().entry;
}

static void
step_commit(void)
{
    ck_assert_int_eq(commit(step_make()), 0);
}

static void
advance(int64_t minutes)
{
    state.wall_ms += minutes * 60000;
    state.time_ms += minutes * 60000;
    for (unsigned i = 0; step_make().update.size > 0; i++) {
        ck_assert_uint_lt(i, STEPS_MAX);
        step_commit();
    }
}

static int
entry_read(const char *fields, struct mu_job_entry *ret_entry)
{
    json_t *request = json_loads(
        mu_text_make(&scratch, "{\"action\": \"start\", \"update\": {\"command\": [\"true\"]%s}}",
                     fields),
        0, NULL);
    struct mu_errbuf err;
    const int r = mu_update_request_read(request, &state, &scratch, ret_entry, &err);

    json_decref(request);
    return r;
}

static struct mu_job_entry
start(const char *fields)
{
    struct mu_job_entry entry;

    ck_assert_int_eq(entry_read(fields, &entry), 0);
    ck_assert_int_eq(commit(entry), 0);
    advance(0);
    return entry;
}

static void
control(enum mu_update_action action)
{
    ck_assert_int_eq(commit((struct mu_job_entry){.type = MU_JOB_ENTRY_UPDATE, .action = action}),
                     0);
    advance(0);
}

static void
finish(int32_t rc)
{
    ck_assert_uint_eq(state.jobs.runs_count, 1);
    ck_assert_int_eq(commit((struct mu_job_entry){.type = MU_JOB_ENTRY_END,
                                                  .number = state.jobs.runs[0].number,
                                                  .node_id = state.jobs.runs[0].node_id,
                                                  .rc = rc}),
                     0);
    advance(0);
}

/* The state, each node's phase with "!" if it has failed, and the number of jobs. */
static const char *
summary(void)
{
    const char *text = mu_update_state_name(update);

    for (uint32_t i = 0; i < update->nodes_count; i++) {
        text = mu_text_make(&scratch, "%s %s%s", text, mu_update_phase_name(update->nodes[i].phase),
                            update->nodes[i].is_failed ? "!" : "");
    }
    return mu_text_make(&scratch, "%s %u", text, state.jobs.jobs_count);
}

START_TEST(test_a_repeated_request_or_step_runs_nothing)
{
    const struct mu_job_entry request = start(", \"start_ms\": 2000");

    state.wall_ms = 2000;
    while (state.jobs.jobs_count == 0) {
        const struct mu_job_entry step = step_make();

        ck_assert_int_eq(commit(step), 0);
        ck_assert_int_eq(commit(step), -ESTALE);
    }
    ck_assert_int_eq(commit(request), -EBUSY);
    for (unsigned i = 0; i < NODES; i++) {
        finish(0);
    }
    ck_assert_int_eq(commit(request), -ESTALE);
    ck_assert_str_eq(summary(), "done done done done 3");
}
END_TEST

START_TEST(test_no_node_reboots_after_an_earlier_one_has_failed)
{
    start(REBOOT);
    state.jobs.update.state = MU_UPDATE_FAILED;
    update->nodes[0].batch = 2;
    update->nodes[1].batch = 1;
    update->nodes[1].phase = MU_UPDATE_NODE_CATCHING_UP;
    update->nodes[1].is_failed = true;
    finish(0);
    ck_assert_str_eq(summary(), "failed pending catching-up! pending 1");
    control(MU_UPDATE_RESUME);
    ck_assert_str_eq(summary(), "running rebooting done pending 2");
}
END_TEST

START_TEST(test_a_failure_waits_for_a_user)
{
    start("");
    finish(1);
    advance(600);
    ck_assert_str_eq(summary(), "failed updating! pending pending 1");
    ck_assert(mu_update_is_node_drained(update, "n1"));
    control(MU_UPDATE_RESUME);
    ck_assert_str_eq(summary(), "running updating pending pending 2");
    finish(1);
    control(MU_UPDATE_SKIP);
    ck_assert_str_eq(summary(), "running skipped updating pending 3");
}
END_TEST

static bool
is_in_standby(uint32_t node)
{
    return mu_sched_plan(&scratch, mu_state_make_snapshot(&state, 1, state.wall_ms, &scratch), 0)
        ->nodes_before[node]
        .is_standby;
}

START_TEST(test_a_failed_node_is_the_last_resort)
{
    start("");
    state.nodes[1].state = state.nodes[2].state = MU_NODE_STATE_DOWN;
    ck_assert(is_in_standby(0));
    finish(1);
    ck_assert(!is_in_standby(0));
    ck_assert_int_eq(
        commit((struct mu_job_entry){.type = MU_JOB_ENTRY_UPDATE, .action = MU_UPDATE_RESUME}), 0);
    ck_assert(!is_in_standby(0));
    state.nodes[2].state = MU_NODE_STATE_ACTIVE;
    ck_assert(is_in_standby(0));
    configure_with("<primitive id='db' class='systemd' type='db'/>",
                   "<rsc_location id='ban' rsc='db' node='n3' score='-INFINITY'/>");
    ck_assert(!is_in_standby(0));
    configure_with("<primitive id='db' class='systemd' type='db'/>"
                   "<primitive id='web' class='systemd' type='web'/>",
                   "<rsc_location id='ban' rsc='db' node='n3' score='-INFINITY'/>");
    ck_assert(is_in_standby(0));
}
END_TEST

START_TEST(test_pause_and_abort_let_the_command_finish)
{
    start("");
    control(MU_UPDATE_PAUSE);
    finish(0);
    advance(600);
    ck_assert_str_eq(summary(), "paused done pending pending 1");
    control(MU_UPDATE_RESUME);
    control(MU_UPDATE_ABORT);
    ck_assert(mu_update_is_node_drained(update, "n2"));
    finish(1);
    ck_assert_str_eq(summary(), "aborted done updating! pending 2");
    ck_assert(!mu_update_is_node_drained(update, "n2"));
}
END_TEST

START_TEST(test_a_node_that_returns_late_is_not_rebooted_again)
{
    start(REBOOT);
    finish(0);
    finish(0);
    state.nodes[0].state = MU_NODE_STATE_DOWN;
    advance(14);
    ck_assert_str_eq(summary(), "running rebooting pending pending 2");
    advance(2);
    ck_assert_ptr_nonnull(strstr(update->nodes[0].reason, "has not rejoined"));
    control(MU_UPDATE_RESUME);
    state.nodes[0].state = MU_NODE_STATE_ACTIVE;
    state.nodes[0].boot_id = "second";
    advance(1);
    ck_assert_str_eq(summary(), "running done updating pending 3");
}
END_TEST

START_TEST(test_only_a_new_boot_proves_a_reboot)
{
    start(REBOOT);
    finish(0);
    finish(1);
    ck_assert_str_eq(summary(), "failed rebooting! pending pending 2");
    control(MU_UPDATE_RESUME);
    finish(0);
    advance(16);
    ck_assert_str_eq(summary(), "failed rebooting! pending pending 3");
}
END_TEST

START_TEST(test_no_node_goes_that_quorum_needs)
{
    state.nodes[2].state = MU_NODE_STATE_DOWN;
    start("");
    state.quorate_since_ms = INT64_C(10) * 60000;
    advance(16);
    ck_assert_str_eq(summary(), "running pending pending skipped 0");
    advance(10);
    ck_assert_str_eq(summary(), "failed pending! pending skipped 0");
    ck_assert_ptr_nonnull(strstr(update->nodes[0].reason, "quorum"));
}
END_TEST

START_TEST(test_a_command_without_a_result_is_not_repeated)
{
    struct mu_job_entry lost;

    start("");
    state.nodes[0].state = MU_NODE_STATE_DOWN;
    ck_assert_uint_eq(mu_job_context_find_stale_runs(&state, &scratch, &lost, 1), 0);
    advance(62);
    ck_assert_str_eq(summary(), "failed updating! pending pending 1");
    control(MU_UPDATE_RESUME);
    ck_assert_str_eq(summary(), "running updating pending pending 1");
    state.nodes[0].boot_id = "second";
    ck_assert_uint_eq(mu_job_context_find_stale_runs(&state, &scratch, &lost, 1), 1);
    ck_assert_int_eq(commit(lost), 0);
    advance(0);
    ck_assert_str_eq(summary(), "failed updating! pending pending 1");
}
END_TEST

START_TEST(test_a_missed_start_time_pauses)
{
    start(", \"start_ms\": 600000");
    ck_assert_str_eq(summary(), "scheduled 0");
    advance(600);
    ck_assert_str_eq(summary(), "paused 0");
    (void)mu_state_set_attribute(&state, &state.nodes[0], "maintenance", "on");
    control(MU_UPDATE_RESUME);
    ck_assert_str_eq(summary(), "running skipped updating pending 1");
}
END_TEST

START_TEST(test_a_member_of_release_0_2_ends_a_recorded_update)
{
    struct mu_job_entry entry = start("");

    state.members[1].feature_level = MU_FEATURE_RULES_0_3 - 1;
    mu_apply_jobs_downgrade(&(struct mu_apply){.state = &state, .scratch = &scratch});
    ck_assert_str_eq(summary(), "none 1");
    ck_assert_int_eq(commit(entry), -EAGAIN);
}
END_TEST

START_TEST(test_the_previous_release_gets_no_waiting_update_entry)
{
    struct mu_apply apply = {.state = &state, .scratch = &scratch};
    struct mu_job_entry entry;

    ck_assert_int_eq(entry_read("", &entry), 0);
    mu_apply_jobs(&apply, &(struct mu_body_jobs){&entry, 1});
    ck_assert(mu_job_context_has_entry(&state, MU_JOB_ENTRY_UPDATE, 0));
    state.members[1].feature_level = MU_FEATURE_RULES_0_3 - 1;
    mu_apply_jobs_downgrade(&apply);
    ck_assert(!mu_job_context_has_entry(&state, MU_JOB_ENTRY_UPDATE, 0));
}
END_TEST

START_TEST(test_a_node_that_may_not_reboot_returns_to_service)
{
    start(REBOOT);
    state.nodes[2].state = MU_NODE_STATE_DOWN;
    finish(0);
    advance(16);
    ck_assert_str_eq(summary(), "failed pending! pending pending 1");
    ck_assert(!mu_update_is_node_drained(update, "n1"));
    state.nodes[2].state = MU_NODE_STATE_ACTIVE;
    control(MU_UPDATE_RESUME);
    ck_assert_str_eq(summary(), "running rebooting pending pending 2");
}
END_TEST

START_TEST(test_a_node_whose_command_has_failed_is_neither_released_nor_rebooted)
{
    start(REBOOT);
    finish(1);
    state.nodes[2].state = MU_NODE_STATE_DOWN;
    control(MU_UPDATE_RESUME);
    advance(16);
    ck_assert_str_eq(summary(), "failed draining! pending pending 1");
    state.nodes[2].state = MU_NODE_STATE_ACTIVE;
    control(MU_UPDATE_RESUME);
    ck_assert_str_eq(summary(), "running updating pending pending 2");
}
END_TEST

START_TEST(test_an_abort_waits_for_an_ordered_shutdown)
{
    start(REBOOT);
    finish(0);
    finish(0);
    control(MU_UPDATE_ABORT);
    ck_assert(mu_update_is_node_drained(update, "n1"));
    if (_i == 0) {
        state.nodes[0].state = MU_NODE_STATE_DOWN;
    } else if (_i == 1) {
        control(MU_UPDATE_ABORT);
    }
    advance(_i == 2 ? 16 : 0);
    ck_assert_str_eq(mu_update_describe(update, &scratch),
                     "update 1 is aborted: 0 of 3 nodes updated, 1 left unfinished");
}
END_TEST

START_TEST(test_an_abandoned_reboot_is_cancelled)
{
    start(REBOOT);
    finish(0);
    advance(16);
    ck_assert_int_eq(state.jobs.runs[0].stop, MU_JOB_STOP_NONE);
    control(_i == 0 ? MU_UPDATE_SKIP : MU_UPDATE_ABORT);
    ck_assert_int_eq(state.jobs.runs[0].stop, MU_JOB_STOP_CANCEL);
}
END_TEST

START_TEST(test_a_command_can_be_cancelled_on_an_offline_node)
{
    start("");
    state.nodes[0].state = MU_NODE_STATE_DOWN;
    control(MU_UPDATE_ABORT);
    ck_assert_ptr_nonnull(strstr(update->waiting, "muster job cancel 1"));
    ck_assert_int_eq(
        commit((struct mu_job_entry){
            .type = MU_JOB_ENTRY_CONTROL, .word = MU_JOB_CANCEL, .id = 1, .user = "root"}),
        0);
    advance(0);
    ck_assert_str_eq(summary(), "aborted updating! pending pending 1");
}
END_TEST

/* Leaves n1 draining, with a job task that does not end. */
static void
drain_block(void)
{
    start("");
    state.jobs.update = (struct mu_update){0};
    start("");
    ck_assert_str_eq(summary(), "running draining pending pending 1");
}

START_TEST(test_a_service_that_is_down_does_not_wait_for_jobs)
{
    drain_block();
    configure("<primitive id=\"web\" class=\"ocf\" provider=\"heartbeat\" type=\"Dummy\"/>");
    mu_vec_add(&rows, &state.jobs.update.services.list)->id = "web";
    advance(0);
    ck_assert_str_eq(summary(), "failed pending! pending pending 1");
}
END_TEST

START_TEST(test_only_the_node_that_blocks_its_batch_fails)
{
    drain_block();
    state.jobs.update.nodes[1].phase = MU_UPDATE_NODE_DRAINING;
    advance(16);
    ck_assert_str_eq(summary(), "failed pending! pending pending 1");
    control(MU_UPDATE_SKIP);
    ck_assert_str_eq(summary(), "running skipped updating pending 2");
}
END_TEST

START_TEST(test_a_node_that_was_never_seen_is_skipped)
{
    state.nodes[2].state = MU_NODE_STATE_UNKNOWN;
    advance(10);
    start("");
    ck_assert_int_eq(update->nodes[2].phase, MU_UPDATE_NODE_SKIPPED);
}
END_TEST

START_TEST(test_a_job_that_its_own_reboot_ends_raises_no_alarm)
{
    struct mu_job_entry lost;

    start(REBOOT);
    finish(0);
    state.nodes[0].boot_id = "second";
    ck_assert_uint_eq(mu_job_context_find_stale_runs(&state, &scratch, &lost, 1), 1);
    ck_assert_int_eq(commit(lost), 0);
    ck_assert_uint_eq(state.jobs.jobs[1].counts.lost, 1);
    ck_assert(!mu_job_health_has_failed(&state.jobs.jobs[1]));
    ck_assert(!mu_job_health_is_recent(&state.jobs.jobs[1], state.wall_ms));
}
END_TEST

START_TEST(test_only_root_controls_an_update)
{
    const struct mu_request_kind *kind = mu_request_kind_parse("{\"request\": \"update-control\"}");
    struct mu_api_credentials who = {.uid = 1000, .may_change = true};
    const struct mu_authorize_client client = {.who = &who, .state = &state};
    struct mu_errbuf err;

    ck_assert_int_eq(mu_authorize_request(&client, kind, NULL, &err), -EPERM);
    who.uid = 0;
    ck_assert_int_eq(mu_authorize_request(&client, kind, NULL, &err), 0);
}
END_TEST

/* ---- Procedures together -------------------------------------------------------------- */

#define MOVE \
    ", \"move\": {\"resources\": [\"a\", \"b\"], \"metric\": \"cpu\", \"from\": {\"node\": \"n2\"}, " \
    "\"to\": {\"node\": \"n3\"}}"

/* Sends a request of ten minutes about the node with 'id', which is also the owner. */
static int
procedure_send(const char *action, const char *kind, unsigned id)
{
    static const struct mu_api_credentials root = {.user = "root"};
    const struct mu_authorize_client client = {.who = &root, .state = &state};
    json_t *request = json_loads(
        mu_text_make(&scratch,
                     "{\"action\": \"%s\", \"kind\": \"%s\", \"node\": \"n%u\", \"owner\": %u, "
                     "\"duration_ms\": 600000%s}",
                     action, kind, id, id, strcmp(kind, "balance") == 0 ? MOVE : ""),
        0, NULL);
    struct mu_job_entry entry;
    struct mu_errbuf err;
    const int r = mu_procedure_request_read(request, &client, &scratch, &entry, &err);

    json_decref(request);
    return r > 0 ? commit(entry) : r;
}

static const char *
current_kind(void)
{
    return mu_procedure_kind_name(mu_procedure_find_active(&state.jobs, state.wall_ms).kind);
}

static void
fencing_add(void)
{
    struct mu_state_fence *fence = mu_state_add_fence(&state, 1);

    fence->target_id = 3;
    fence->action = "reboot";
    fence->state = MU_FENCE_DONE;
    fence->asked_wall_ms = ++state.wall_ms;
}

static const char *const kinds[] = {"drain", "removal", "balance", "drill"};

START_TEST(test_only_one_procedure_runs_and_it_expires)
{
    ck_assert_int_eq(procedure_send("start", kinds[_i], 2), 0);
    for (unsigned i = 0; i < 4; i++) {
        ck_assert_int_eq(procedure_send("start", kinds[i], 3), -EBUSY);
        ck_assert_int_eq(procedure_send("finish", kinds[i], 3), 0);
    }
    start("");
    ck_assert_str_eq(summary(), "running 0");
    ck_assert_str_eq(current_kind(), kinds[_i]);
    advance(11);
    ck_assert_str_eq(summary(), "running updating pending pending 1");
    ck_assert_int_eq(procedure_send("start", kinds[_i], 2), -EBUSY);
    finish(1);
    ck_assert_int_eq(procedure_send("start", kinds[_i], 2), _i < 2 ? 0 : -EBUSY);
}
END_TEST

START_TEST(test_a_new_procedure_voids_a_step_under_way)
{
    struct mu_job_entry step;

    start(", \"start_ms\": 2000");
    state.wall_ms = 2000;
    step = step_make();
    ck_assert_int_eq(procedure_send("start", "drill", 2), 0);
    ck_assert_int_eq(commit(step), -ESTALE);
}
END_TEST

START_TEST(test_a_removal_contains_its_drain_and_stops_after_a_fencing)
{
    ck_assert_int_eq(procedure_send("start", "update", 2), -EINVAL);
    ck_assert_int_eq(procedure_send("start", "removal", 9), -EINVAL);
    ck_assert_int_eq(procedure_send("start", "removal", 2), 0);
    ck_assert_int_eq(procedure_send("start", "drain", 2), 0);
    ck_assert_int_eq(procedure_send("finish", "drain", 2), 0);
    ck_assert_str_eq(current_kind(), "removal");
    fencing_add();
    ck_assert_int_eq(procedure_send("start", "removal", 2), -ECANCELED);
}
END_TEST

START_TEST(test_a_drain_lasts_until_its_tasks_are_gone)
{
    start("");
    state.jobs.update = (struct mu_update){0};
    ck_assert_int_eq(procedure_send("start", "drain", 1), 0);
    (void)mu_state_set_attribute(&state, &state.nodes[0], "standby", "on");
    advance(4);
    ck_assert(!mu_procedure_must_evict_tasks(&state.jobs, "n1", state.wall_ms));
    advance(2);
    ck_assert(mu_procedure_must_evict_tasks(&state.jobs, "n1", state.wall_ms));
    finish(0);
    ck_assert_str_eq(current_kind(), "none");
}
END_TEST

START_TEST(test_a_drain_outlasts_an_incident)
{
    start("");
    state.jobs.update = (struct mu_update){0};
    ck_assert_int_eq(procedure_send("start", "drain", 1), 0);
    (void)mu_state_set_attribute(&state, &state.nodes[0], "standby", "on");
    advance(1);
    if (_i == 0) {
        fencing_add();
    } else {
        state.nodes[2].state = _i == 1 ? MU_NODE_STATE_LEAVING : MU_NODE_STATE_LOST_GRACE;
        state.nodes[2].since_ms = ++state.wall_ms;
    }
    advance(1);
    ck_assert_int_eq(mu_procedure_find_incident(&scratch, &state, "n1", 1000) != NULL, _i < 2);
    ck_assert_str_eq(current_kind(), "drain");
}
END_TEST

START_TEST(test_an_ignored_failure_is_no_incident)
{
    const struct mu_state_history key = {
        .node_id = 2, .op = {"a", "monitor", _i == 0 ? 10000 : 20000}, .slot = MU_SLOT_FAILURE};

    configure("<primitive id='a' class='ocf' provider='heartbeat' type='Dummy'><operations>"
              "<op id='m' name='monitor' interval='10s' on-fail='ignore'/>"
              "<op id='n' name='monitor' interval='20s'/></operations></primitive>");
    mu_state_put_history(&state, &key)->changed_ms = state.wall_ms;
    ck_assert_int_eq(mu_procedure_find_incident(&scratch, &state, "n1", 0) != NULL, _i);
}
END_TEST

START_TEST(test_a_backward_clock_step_ends_a_procedure)
{
    advance(1440);
    ck_assert_int_eq(procedure_send("start", kinds[_i], 2), 0);
    state.wall_ms -= 5000;
    ck_assert_str_eq(current_kind(), kinds[_i]);
    state.wall_ms = 1000;
    advance(0);
    ck_assert(!mu_procedure_is_in_progress(&state));
}
END_TEST

START_TEST(test_an_abandoned_removal_ends_soon_after_its_drain)
{
    const struct mu_procedure_request request = {.kind = MU_PROCEDURE_REMOVAL,
                                                 .owner = 1,
                                                 .node = "n1",
                                                 .duration_ms = MU_PROCEDURE_REMOVAL_MS};

    start("");
    state.jobs.update = (struct mu_update){0};
    ck_assert_int_eq(commit(mu_procedure_make_entry(request, &scratch)), 0);
    (void)mu_state_set_attribute(&state, &state.nodes[0], "standby", "on");
    for (unsigned i = 0; i < 5; i++) {
        advance(1);
    }
    finish(0);
    ck_assert_str_eq(current_kind(), "removal");
    advance(1);
    advance(1);
    ck_assert_str_eq(current_kind(), "none");
}
END_TEST

START_TEST(test_an_expired_drill_ends_with_an_outcome)
{
    const struct mu_drill_progress *progress = &state.jobs.procedures.drill.progress;
    const struct mu_procedure_request request = {
        .kind = MU_PROCEDURE_DRILL,
        .owner = 1,
        .node = "n1",
        .duration_ms = 90000,
        .drill = {.owner = 1, .method = MU_DRILL_STANDBY, .origin = "n1", .timeout_ms = 60000}};

    advance(1440);
    ck_assert_int_eq(commit(mu_procedure_make_entry(request, &scratch)), 0);
    step_commit();
    state.wall_ms += _i == 0 ? 3600000 : -3600000;
    /* Even an expired stage waits for an edit that is not proposed yet. */
    is_submitting = true;
    ck_assert_uint_eq(step_make().update.size, 0);
    is_submitting = false;
    step_commit();
    ck_assert_int_eq(progress->stage, MU_DRILL_RELEASING);
    ck_assert_int_eq(progress->outcomes[MU_DRILL_LEAVING].cause, MU_DRILL_CAUSE_TIMEOUT);
    advance(0);
    ck_assert_int_eq(progress->stage, MU_DRILL_DONE);
    ck_assert(!mu_procedure_is_in_progress(&state));
}
END_TEST

/* Replaces the first occurrence of 'old' in the configuration. */
static void
config_replace(const char *old, const char *new)
{
    const char *xml =
        mu_arena_strndup(&scratch, (const char *)state.config_xml.data, state.config_xml.size);
    const char *at = strstr(xml, old);

    ck_assert_ptr_nonnull(at);
    xml = mu_text_make(&scratch, "%.*s%s%s", (int)(at - xml), xml, new, at + strlen(old));
    ck_assert_int_eq(
        mu_state_set_config(&state, (struct mu_span){(const void *)xml, strlen(xml)}, NULL), 0);
}

/* Like advance(), but also makes the revisions that the steps request. */
static void
drill_advance(int64_t minutes)
{
    advance(minutes);
    for (unsigned i = 0; step_compute().request.xml.size > 0; i++) {
        ck_assert_uint_lt(i, STEPS_MAX);
        ck_assert_int_eq(mu_state_set_config(&state, step_compute().request.xml, NULL), 0);
        advance(0);
    }
}

/* Starts the drill of n1, which runs a task, as a user of the group ops. */
static const struct mu_drill_progress *
drill_start(void)
{
    const struct mu_procedure_request request = {.kind = MU_PROCEDURE_DRILL,
                                                 .owner = 1,
                                                 .node = "n1",
                                                 .user = "ann",
                                                 .duration_ms = 90000,
                                                 .drill = {.owner = 1,
                                                           .method = MU_DRILL_STANDBY,
                                                           .origin = "n1",
                                                           .timeout_ms = 120000,
                                                           .user = "ann",
                                                           .is_restricted = true,
                                                           .groups = "ops\n"}};

    config_replace("</cluster_property_set>",
                   "<nvpair id='a' name='enable-acl' value='true'/></cluster_property_set>");
    config_replace("<constraints></constraints>",
                   "<constraints/><acls><acl_role id='r'>"
                   "<acl_permission id='w' kind='write' xpath='//nodes'/></acl_role>"
                   "<acl_group id='ops'><role id='r'/></acl_group></acls>");
    start("");
    state.jobs.update = (struct mu_update){0};
    ck_assert_int_eq(commit(mu_procedure_make_entry(request, &scratch)), 0);
    drill_advance(0);
    return &state.jobs.procedures.drill.progress;
}

START_TEST(test_a_drill_waits_for_the_tasks_of_its_node)
{
    const struct mu_drill_progress *progress = drill_start();

    ck_assert(!mu_procedure_must_evict_tasks(&state.jobs, "n1", state.wall_ms));
    drill_advance(1);
    ck_assert_int_eq(progress->stage, MU_DRILL_LEAVING);
    ck_assert(mu_procedure_must_evict_tasks(&state.jobs, "n1", state.wall_ms));
    if (_i == 0) {
        finish(0);
    }
    drill_advance(_i);
    ck_assert_int_eq(progress->outcomes[MU_DRILL_LEAVING].wait,
                     _i == 0 ? MU_DRILL_WAIT_NONE : MU_DRILL_WAIT_EMPTY);
    ck_assert_int_eq(progress->outcomes[MU_DRILL_RETURNING].cause, MU_DRILL_CAUSE_COMPLETED);
}
END_TEST

START_TEST(test_a_drill_fails_back_if_the_tolerance_falls)
{
    const struct mu_drill_progress *progress = drill_start();

    config_replace("\"false\"", "\"true\""); /* Fencing is required, and there is no device. */
    drill_advance(0);
    ck_assert_int_eq(progress->outcomes[MU_DRILL_LEAVING].cause, MU_DRILL_CAUSE_TOLERANCE);
    ck_assert_int_eq(progress->outcomes[MU_DRILL_RETURNING].cause, MU_DRILL_CAUSE_COMPLETED);
}
END_TEST

START_TEST(test_a_drill_changes_nothing_after_its_user_has_lost_the_right)
{
    const struct mu_drill_progress *progress = drill_start();

    config_replace("\"write\"", "\"read\"");
    finish(0);
    ck_assert_int_eq(progress->outcomes[MU_DRILL_AWAY].cause, MU_DRILL_CAUSE_REFUSED);
    ck_assert_str_eq(current_kind(), "none");
}
END_TEST

START_TEST(test_root_ends_a_procedure_without_its_owner)
{
    ck_assert_int_eq(procedure_send("cancel", kinds[_i], 0), -ENOENT);
    ck_assert_int_eq(procedure_send("start", kinds[_i], 2), 0);
    ck_assert_str_eq(mu_procedure_find_active(&state.jobs, state.wall_ms).user, "root");
    ck_assert_int_eq(procedure_send("cancel", kinds[_i], 0), 0);
    ck_assert_str_eq(current_kind(), "none");
    ck_assert_int_eq(procedure_send("start", kinds[_i], 2), _i % 2 == 1 ? -ECANCELED : 0);
}
END_TEST

START_TEST(test_a_disarmed_node_fails_beside_a_member_of_release_0_3)
{
    config_replace("\"false\"/>", "'true'/><nvpair id='w' name='self-fencing' value='true'/>");
    state.members[1].feature_level = MU_FEATURE_PROCEDURE - 1;
    for (unsigned i = 0; i < NODES; i++) {
        (void)mu_state_set_attribute(&state, &state.nodes[i], "#lease", "armed 5000 15000");
    }
    start(", \"nodes\": [\"n1\"]");
    if (_i == 1) {
        (void)mu_state_set_attribute(&state, &state.nodes[0], "#lease", "unarmed 0 0");
    }
    finish(0);
    advance(16);
    ck_assert_str_eq(summary(), _i == 0 ? "done done 1" : "failed probing! 1");
}
END_TEST

START_TEST(test_the_status_names_what_releases_a_node)
{
    start("");
    ck_assert_ptr_nonnull(strstr(mu_show_update_problem(update, &scratch).detail, "job cancel 1"));
    finish(1);
    ck_assert_ptr_nonnull(strstr(mu_show_update_problem(update, &scratch).detail, "--abort"));
}
END_TEST

START_TEST(test_a_drain_is_not_ended_through_another_node)
{
    const struct mu_procedure_request request = {
        .action = MU_PROCEDURE_FINISH, .kind = MU_PROCEDURE_DRAIN, .owner = 2, .node = "n3"};

    ck_assert_int_eq(procedure_send("start", "drain", 2), 0);
    ck_assert_int_eq(commit(mu_procedure_make_entry(request, &scratch)), 0);
    ck_assert_str_eq(current_kind(), "drain");
}
END_TEST

START_TEST(test_a_move_is_remembered_by_its_record_and_not_by_a_message)
{
    struct mu_revision revision = {.config_epoch = state.config_epoch + 1,
                                   .author = mu_revision_nobody()};
    struct mu_balance_history history;
    json_t *json;

    ck_assert_int_eq(procedure_send("start", "balance", 2), 0);
    ck_assert_int_eq(procedure_send(_i == 0 ? "finish" : "cancel", "balance", 2), 0);
    revision.author.user = "root";
    revision.author.writer = _i == 2 ? MU_WRITER_UNKNOWN : MU_WRITER_OVERRIDE;
    revision.author.message = "load balancing: move x,y from n8 (CPU 85%, expected 45%) to n9 (CPU "
                              "0%, expected 40%) by live migration";
    state.revisions = (struct mu_revisions){&revision, 1};
    json = mu_show_revisions(&state);
    state.revisions = (struct mu_revisions){0};
    history = mu_show_balance_read_history(json, &scratch);
    json_decref(json);
    ck_assert_uint_eq(history.count, _i != 1);
    ck_assert(_i == 1 || mu_balance_has_member(&history.items[0].move, _i == 0 ? "b" : "y"));
}
END_TEST

START_TEST(test_a_fencing_without_a_reset_does_not_repeat_the_command)
{
    struct mu_job_entry lost;

    start("");
    state.nodes[0].state = MU_NODE_STATE_DOWN;
    state.nodes[0].was_fenced = true;
    advance(0);
    ck_assert_str_eq(summary(), "failed updating! pending pending 1");
    if (_i == 1) {
        control(MU_UPDATE_ABORT);
    }
    ck_assert_uint_eq(mu_job_context_find_stale_runs(&state, &scratch, &lost, 1), 0);
    state.nodes[0].state = MU_NODE_STATE_ACTIVE;
    if (_i == 1) {
        start("");
    } else {
        control(MU_UPDATE_RESUME);
    }
    ck_assert_uint_eq(state.jobs.jobs_count, 1);
    finish(0);
    ck_assert_uint_eq(state.jobs.jobs_count, 2);
}
END_TEST

START_TEST(test_an_abandoned_command_is_remembered_across_updates)
{
    struct mu_job_entry lost;

    start("");
    state.nodes[0].state = MU_NODE_STATE_DOWN;
    state.nodes[0].was_fenced = true;
    control(MU_UPDATE_ABORT);
    start(", \"start_ms\": 2000");
    ck_assert_uint_eq(mu_job_context_find_stale_runs(&state, &scratch, &lost, 1), 0);
    state.nodes[0].state = MU_NODE_STATE_ACTIVE;
    ck_assert_ptr_nonnull(
        mu_job_context_make(&state, &(struct mu_loads){0}, state.wall_ms, &scratch)
            .nodes[0]
            .obstacle);
    advance(1);
    ck_assert_str_eq(summary(), "running draining pending pending 1");
    finish(0);
    ck_assert_str_eq(summary(), "running updating pending pending 2");
}
END_TEST

START_TEST(test_an_update_holds_between_nodes)
{
    start(", \"hold_ms\": 3600000");
    finish(0);
    advance(59);
    ck_assert_str_eq(summary(), "running done pending pending 1");
    advance(1);
    finish(0);
    advance(60);
    finish(0);
    ck_assert_str_eq(summary(), "done done done done 3");
}
END_TEST

START_TEST(test_an_update_pauses_after_a_fencing)
{
    start("");
    fencing_add();
    finish(0);
    ck_assert_str_eq(summary(), "paused done pending pending 1");
    ck_assert(mu_update_needs_user(update));
    control(MU_UPDATE_RESUME);
    ck_assert_str_eq(summary(), "running done updating pending 2");
}
END_TEST

START_TEST(test_an_update_is_not_done_while_the_cluster_tolerates_less)
{
    start(", \"nodes\": [\"n1\"]");
    state.nodes[2].state = MU_NODE_STATE_DOWN;
    finish(0);
    ck_assert_str_eq(summary(), "running done 1");
    advance(16);
    ck_assert_str_eq(summary(), "paused done 1");
    control(MU_UPDATE_RESUME);
    ck_assert_str_eq(summary(), "done done 1");
}
END_TEST

START_TEST(test_a_node_is_probed_only_after_its_command_has_exited)
{
    static const char count[] = "fail-count-web#start_0"; /* A reprobe clears it. */

    start("");
    (void)mu_state_set_attribute(&state, &state.nodes[0], count, "1");
    advance(62);
    ck_assert_str_eq(summary(), "failed updating! pending pending 1");
    if (_i > 0) {
        update->nodes[1].phase = update->nodes[2].phase = MU_UPDATE_NODE_SKIPPED;
        control(_i == 1 ? MU_UPDATE_SKIP : MU_UPDATE_ABORT);
    }
    ck_assert_ptr_nonnull(mu_state_get_attribute(&state.nodes[0], count));
    finish(1);
    ck_assert_ptr_null(mu_state_get_attribute(&state.nodes[0], count));
}
END_TEST

START_TEST(test_no_command_starts_after_a_fencing_during_the_drain)
{
    drain_block();
    fencing_add();
    finish(0);
    ck_assert_str_eq(summary(), "paused pending pending pending 1");
    control(MU_UPDATE_RESUME);
    ck_assert_str_eq(summary(), "running updating pending pending 2");
}
END_TEST

START_TEST(test_a_fencing_during_the_last_command_is_reported)
{
    start(", \"nodes\": [\"n1\"]");
    fencing_add();
    finish(0);
    ck_assert_str_eq(summary(), "paused done 1");
    ck_assert_ptr_nonnull(strstr(mu_update_describe(update, &scratch), "had to be fenced"));
    control(MU_UPDATE_RESUME);
    ck_assert_str_eq(summary(), "done done 1");
}
END_TEST

START_TEST(test_a_fencing_in_the_second_of_the_start_counts_only_if_it_is_later)
{
    if (_i == 0) {
        fencing_add();
    }
    drain_block();
    if (_i == 1) {
        state.wall_ms--;
        fencing_add();
        state.fences[0].cause = "web failed";
        advance(0);
        ck_assert_str_eq(update->waiting, "node \"n3\" had to be fenced: web failed");
        ck_assert_str_eq(summary(), "paused pending pending pending 1");
        control(MU_UPDATE_RESUME);
    }
    finish(0);
    ck_assert_str_eq(summary(), "running updating pending pending 2");
}
END_TEST

START_TEST(test_no_node_reboots_after_a_fencing)
{
    start(REBOOT ", \"nodes\": [\"n1\"]");
    fencing_add();
    finish(0);
    ck_assert_str_eq(summary(), "failed pending! 1");
    control(MU_UPDATE_RESUME);
    ck_assert_str_eq(summary(), "running rebooting 2");
}
END_TEST

START_TEST(test_a_drill_stops_at_a_fencing)
{
    const struct mu_drill_progress *progress = drill_start();

    fencing_add();
    drill_advance(0);
    ck_assert_int_eq(progress->outcomes[MU_DRILL_LEAVING].cause, MU_DRILL_CAUSE_NODE_LOST);
    ck_assert_str_eq(current_kind(), "none");
}
END_TEST

START_TEST(test_the_tolerance_is_compared_again_after_a_wait)
{
    start("");
    (void)mu_state_set_attribute(&state, &state.nodes[1], "maintenance", "on");
    (void)mu_state_set_attribute(&state, &state.nodes[2], "maintenance", "on");
    finish(0);
    ck_assert(update->baseline.is_met);
    state.jobs.update.baseline.tolerance += (uint32_t)_i;
    (void)mu_state_set_attribute(&state, &state.nodes[1], "maintenance", "off");
    (void)mu_state_set_attribute(&state, &state.nodes[2], "maintenance", "off");
    advance(1);
    control(MU_UPDATE_RESUME);
    advance(15);
    ck_assert_str_eq(summary(),
                     _i == 0 ? "running done updating pending 2" : "paused done pending pending 1");
}
END_TEST

START_TEST(test_a_resume_accepts_no_fencing_that_was_not_shown)
{
    start("");
    if (_i == 1) {
        control(MU_UPDATE_PAUSE);
    } else if (_i == 2) {
        finish(1);
    }
    fencing_add();
    control(MU_UPDATE_RESUME);
    if (_i < 2) {
        finish(0);
    }
    ck_assert_str_eq(summary(), _i < 2 ? "paused done pending pending 1"
                                       : "failed draining! pending pending 1");
}
END_TEST

START_TEST(test_a_resume_accepts_no_fencing_after_the_pause)
{
    start("");
    fencing_add();
    finish(0);
    advance(60);
    state.fences[0].asked_wall_ms = state.wall_ms;
    control(MU_UPDATE_RESUME);
    ck_assert_str_eq(summary(), "paused done pending pending 1");
    control(MU_UPDATE_RESUME);
    ck_assert_str_eq(summary(), "running done updating pending 2");
}
END_TEST

START_TEST(test_no_node_reboots_while_another_has_left)
{
    mu_state_add_node(&state, 4, "n4")->state = MU_NODE_STATE_ACTIVE;
    mu_state_add_node(&state, 5, "n5")->state = MU_NODE_STATE_ACTIVE;
    start(REBOOT ", \"nodes\": [\"n1\"]");
    state.nodes[4].state = MU_NODE_STATE_DOWN;
    state.nodes[4].since_ms = ++state.wall_ms;
    finish(0);
    ck_assert_str_eq(update->waiting, "node \"n5\" has left the cluster");
    state.nodes[4].state = MU_NODE_STATE_ACTIVE;
    advance(0);
    ck_assert_str_eq(summary(), "running rebooting 2");
}
END_TEST

START_TEST(test_a_resume_accepts_the_fencing_that_a_failure_names)
{
    start("");
    fencing_add();
    finish(1);
    ck_assert_ptr_nonnull(strstr(update->nodes[0].reason, "had to be fenced"));
    control(MU_UPDATE_RESUME);
    finish(0);
    ck_assert_str_eq(summary(), "running done updating pending 3");
}
END_TEST

START_TEST(test_no_command_starts_after_a_forced_start)
{
    start(", \"hold_ms\": 60000");
    finish(0);
    state.epoch = mu_state_epoch_forced(state.epoch, state.wall_ms + 30000);
    advance(2);
    ck_assert_str_eq(summary(), "paused done pending pending 1");
    control(MU_UPDATE_RESUME);
    ck_assert_str_eq(summary(), "running done updating pending 2");
}
END_TEST

START_TEST(test_a_member_of_release_0_3_gets_only_what_it_can_read)
{
    const struct mu_job_entry request = start(", \"hold_ms\": 60000");
    struct mu_job_entry entry;

    finish(0);
    ck_assert_int_eq(procedure_send("start", "drain", 2), 0);
    ck_assert_ptr_null(mu_update_review_find_warning(&state));
    state.members[1].feature_level = MU_FEATURE_PROCEDURE - 1;
    ck_assert_ptr_nonnull(mu_update_review_find_warning(&state));
    mu_apply_procedures_downgrade(&(struct mu_apply){.state = &state, .scratch = &scratch});
    ck_assert_str_eq(summary(), "paused done pending pending 1");
    ck_assert_int_eq(commit(request), -EAGAIN);
    ck_assert_int_eq(entry_read(", \"hold_ms\": 1", &entry), -EOPNOTSUPP);
    ck_assert_int_eq(procedure_send("start", "drain", 2), 0);
    ck_assert_int_eq(procedure_send("start", "drill", 2), -EBUSY);
    control(MU_UPDATE_RESUME);
    ck_assert_str_eq(summary(), "running done updating pending 2");
    ck_assert(!mu_update_has_extended_format(
        mu_body_encode(&scratch, mu_update_visit, &state.jobs.update)));
    state.members[1].feature_level = MU_FEATURE_PROCEDURE;
    finish(0);
    finish(0);
    ck_assert_str_eq(summary(), "done done done done 3");
}
END_TEST

/* ---- Drains that the cluster directs ---- */

/* Sends a request about the drain of 'owner' as 'user'. Returns the error or the result. */
static const char *
drain_send(const char *user, const char *action, unsigned owner, const char *fields)
{
    struct mu_api_credentials who = {.uid = strcmp(user, "root") != 0, .may_change = true};
    json_auto_t *request = json_loads(
        mu_text_make(&scratch, "{\"action\": \"%s\", \"kind\": \"drain\", \"owner\": %u%s}", action,
                     owner, fields),
        0, NULL);
    json_auto_t *result = NULL;
    struct mu_authorize_client client;
    struct mu_errbuf err = {0};
    struct mu_job_entry entry;
    struct mu_acl_view view = {0};
    char text[512] = "";
    int r;

    (void)mu_text_format(who.user, sizeof(who.user), "%s", user);
    mu_acl_view_init(&view);
    client = mu_authorize_client(&view, &state, &who, state.wall_ms);
    r = mu_procedure_request_read(request, &client, &scratch, &entry, &err);
    result = mu_procedure_request_make_result(request, &client, state.wall_ms, &scratch);
    mu_acl_view_done(&view);
    if (r > 0) {
        ck_assert_int_eq(commit(entry), 0);
        return "stored";
    }
    (void)json_dumpb(json_object_get(result, "drain"), text, sizeof(text) - 1, 0);
    return mu_arena_strdup(&scratch, r < 0 ? err.text : text);
}

#define DRAIN(node, options) \
    ", \"node\": \"" node "\", \"duration_ms\": 600000, \"drain\": {" options "}"

static void
request_commit(const struct mu_request *request)
{
    const char *text;

    ck_assert_msg(mu_state_dump_change(&state, request, state.wall_ms, &scratch, &text) == 0, "%s",
                  text);
}

/* Makes all steps that are due, and returns the stage of the drain of owner 1. */
static const char *
drain_advance(int64_t minutes)
{
    for (unsigned i = 0;; i++) {
        struct mu_procedure_step step;

        advance(i == 0 ? minutes : 0);
        step = step_compute();
        if (mu_procedure_step_is_empty(&step)) {
            return mu_drain_record_stage_name(
                mu_procedure_find_drain(&state.jobs.procedures, 1)->progress.stage);
        }
        ck_assert_uint_lt(i, STEPS_MAX);
        request_commit(step.attributes_count > 0 ? &step.attributes[0] : &step.request);
    }
}

static bool
is_standby(void)
{
    return mu_safety_is_said_of(&state, &state.nodes[0], "standby");
}

/* The user ann may put only n1 in standby, and cannot see the resources. */
static void
operator_configure(void)
{
    config_replace("</cluster_property_set>",
                   "<nvpair id='a' name='enable-acl' value='true'/></cluster_property_set>");
    config_replace("<constraints></constraints>",
                   "<constraints/><acls><acl_role id='r'>"
                   "<acl_permission id='w' kind='write' xpath='//node[@id=1]'/></acl_role>"
                   "<acl_target id='ann'><role id='r'/></acl_target></acls>");
}

START_TEST(test_a_drain_needs_no_client)
{
    start("");
    state.jobs.update = (struct mu_update){0};
    (void)mu_state_set_attribute(&state, &state.nodes[0], "standby", "off");
    ck_assert_str_eq(drain_send("root", "start", 1, DRAIN("n1", "")), "stored");
    ck_assert_str_eq(drain_advance(2), "moving");
    ck_assert_int_eq(procedure_send("start", "drain", 2), -EBUSY);
    advance(4);
    ck_assert(!mu_procedure_must_evict_tasks(&state.jobs, "n1", state.wall_ms));
    advance(1);
    ck_assert(mu_procedure_must_evict_tasks(&state.jobs, "n1", state.wall_ms));
    if (_i == 0) {
        finish(0);
    } else if (_i == 1) {
        fencing_add();
    }
    ck_assert_str_eq(drain_advance(5), ((const char *[]){"empty", "stopped", "occupied"})[_i]);
    ck_assert(is_standby() && !mu_procedure_is_in_progress(&state));
    ck_assert_str_eq(drain_send("root", "finish", 1, ""), "stored");
    ck_assert_uint_eq(state.jobs.procedures.drains_count, 0);
}
END_TEST

static void
replica_add(uint32_t node_id, const char *task, const char *replication)
{
    const struct mu_state_history key = {
        .node_id = node_id, .op = {"db", task, 0}, .agent = {"ocf", "heartbeat", "Stateful"}};

    mu_state_put_history(&state, &key)->call_id = 1;
    (void)mu_state_set_attribute(&state, &state.nodes[node_id - 1], "master-db", "10");
    (void)mu_state_set_attribute(&state, &state.nodes[node_id - 1], "replication-state-db",
                                 replication);
}

START_TEST(test_a_restricted_drain_waits_for_a_hidden_replica)
{
    configure(
        "<master id='dbs'><primitive id='db' class='ocf' provider='heartbeat' type='Stateful'/></master>");
    config_replace("symmetric-cluster", "stop-all-resources");
    operator_configure();
    replica_add(1, "promote", "primary");
    replica_add(2, "start", "catchup");
    ck_assert_str_eq(drain_send("ann", "start", 1, DRAIN("n2", "")), "{}");
    ck_assert_str_eq(drain_send("ann", "start", 1, DRAIN("n1", "")), "stored");
    ck_assert_str_eq(drain_advance(1), "waiting");
    ck_assert_ptr_nonnull(strstr(drain_send("root", "check", 1, ", \"node\": \"n1\""), "db"));
    ck_assert_ptr_nonnull(strstr(drain_send("ann", "check", 1, ", \"node\": \"n1\""),
                                 "...\\\" would accept no writes"));
    ck_assert_str_eq(drain_send("bob", "cancel", 1, ""), "{}");
    if (_i < 2) {
        replica_add(2, "start", "sync");
    }
    if (_i == 1) {
        config_replace("'write'", "'read'");
    }
    ck_assert_str_eq(drain_advance(9), _i == 0 ? "occupied" : "refused");
    ck_assert_int_eq(is_standby(), _i == 0);
    ck_assert_pstr_eq(mu_state_get_attribute(&state.nodes[1], "#drained-db"),
                      _i == 0 ? "n1" : NULL);
}
END_TEST

START_TEST(test_a_drain_that_has_ended_sets_no_standby)
{
    const struct mu_procedure_input input = {.state = &state, .is_coordinator = true};
    struct mu_procedure_step step;

    if (_i == 0) {
        ck_assert_int_eq(procedure_send("start", "removal", 1), 0);
    }
    ck_assert_str_eq(drain_send("root", "start", 1, DRAIN("n1", "\"base\": \"0.0\"")), "stored");
    advance(0);
    step = step_compute();
    ck_assert(step.request.xml.size > 0 && mu_procedure_step_is_valid(&step, &input));
    if (_i < 2) {
        ck_assert_int_eq(procedure_send(_i == 0 ? "finish" : "cancel", current_kind(), _i == 0), 0);
    } else {
        state.config_index++;
    }
    ck_assert_str_eq(drain_advance(0), _i < 2 ? "cancelled" : "outdated");
    ck_assert(!is_standby() && !mu_procedure_step_is_valid(&step, &input));
}
END_TEST

START_TEST(test_a_drain_is_refused_while_planning_is_suspended)
{
    (void)mu_state_set_attribute(&state, &state.nodes[NODES - 1], MU_SUSPENSION_ATTRIBUTE,
                                 "actions");
    ck_assert_str_eq(drain_send("root", "start", 1, DRAIN("n1", "")), "stored");
    ck_assert_str_eq(drain_advance(0), "refused");
    ck_assert(!is_standby());
}
END_TEST

START_TEST(test_a_drain_outlasts_the_one_that_it_has_joined)
{
    operator_configure();
    start("");
    state.jobs.update = (struct mu_update){0};
    ck_assert_str_eq(drain_send("root", "start", 2, DRAIN("n1", "\"ignore_tasks\": true")),
                     "stored");
    ck_assert_str_eq(drain_send("ann", "start", 1, DRAIN("n1", "")), "stored");
    ck_assert_str_eq(state.jobs.procedures.current.user, "root");
    ck_assert_str_eq(drain_advance(0), "moving");
    ck_assert_int_eq(mu_procedure_find_drain(&state.jobs.procedures, 2)->progress.stage,
                     MU_DRAIN_EMPTY);
    ck_assert_str_eq(state.jobs.procedures.current.user, "ann");
}
END_TEST

START_TEST(test_a_member_of_release_0_4_leaves_a_drain_to_its_client)
{
    struct mu_job_entry step;

    ck_assert_str_eq(drain_send("root", "start", 1, DRAIN("n1", "")), "stored");
    step = step_make();
    state.members[1].feature_level = MU_FEATURE_DIRECTED_DRAIN - 1;
    mu_apply_procedures_downgrade(&(struct mu_apply){.state = &state, .scratch = &scratch});
    ck_assert_int_eq(commit(step), -EAGAIN);
    ck_assert_str_eq(drain_send("root", "start", 1, DRAIN("n1", "")), "stored");
    ck_assert_uint_eq(state.jobs.procedures.drains_count, 0);
    ck_assert_str_eq(current_kind(), "drain");
    ck_assert_str_eq(drain_send("root", "finish", 1, ""), "stored");
    ck_assert_str_eq(current_kind(), "none");
}
END_TEST

static void
drain_tests_add(TCase *tests)
{
    tcase_add_loop_test(tests, test_a_drain_needs_no_client, 0, 3);
    tcase_add_loop_test(tests, test_a_restricted_drain_waits_for_a_hidden_replica, 0, 3);
    tcase_add_loop_test(tests, test_a_drain_that_has_ended_sets_no_standby, 0, 3);
    tcase_add_test(tests, test_a_drain_is_refused_while_planning_is_suspended);
    tcase_add_test(tests, test_a_drain_outlasts_the_one_that_it_has_joined);
    tcase_add_test(tests, test_a_member_of_release_0_4_leaves_a_drain_to_its_client);
}

static void
fencing_tests_add(TCase *tests)
{
    tcase_add_loop_test(tests, test_a_fencing_in_the_second_of_the_start_counts_only_if_it_is_later,
                        0, 2);
    tcase_add_test(tests, test_no_node_reboots_after_a_fencing);
    tcase_add_test(tests, test_a_drill_stops_at_a_fencing);
    tcase_add_test(tests, test_an_update_pauses_after_a_fencing);
    tcase_add_test(tests, test_a_resume_accepts_no_fencing_after_the_pause);
}

static void
drill_tests_add(TCase *tests)
{
    tcase_add_loop_test(tests, test_a_drill_waits_for_the_tasks_of_its_node, 0, 2);
    tcase_add_test(tests, test_a_drill_fails_back_if_the_tolerance_falls);
    tcase_add_test(tests, test_a_drill_changes_nothing_after_its_user_has_lost_the_right);
}

int
main(void)
{
    Suite *suite = suite_create("update");
    TCase *tests = tcase_create("step");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_set_timeout(tests, 120);
    tcase_add_checked_fixture(tests, setup, teardown);
    tcase_add_test(tests, test_a_repeated_request_or_step_runs_nothing);
    tcase_add_test(tests, test_a_failure_waits_for_a_user);
    tcase_add_test(tests, test_a_failed_node_is_the_last_resort);
    tcase_add_test(tests, test_no_node_reboots_after_an_earlier_one_has_failed);
    tcase_add_test(tests, test_pause_and_abort_let_the_command_finish);
    tcase_add_test(tests, test_a_node_that_returns_late_is_not_rebooted_again);
    tcase_add_test(tests, test_only_a_new_boot_proves_a_reboot);
    tcase_add_test(tests, test_no_node_goes_that_quorum_needs);
    tcase_add_test(tests, test_a_command_without_a_result_is_not_repeated);
    tcase_add_test(tests, test_a_missed_start_time_pauses);
    tcase_add_test(tests, test_a_member_of_release_0_2_ends_a_recorded_update);
    tcase_add_test(tests, test_the_previous_release_gets_no_waiting_update_entry);
    tcase_add_test(tests, test_a_node_that_may_not_reboot_returns_to_service);
    tcase_add_test(tests, test_a_node_whose_command_has_failed_is_neither_released_nor_rebooted);
    tcase_add_test(tests, test_a_command_can_be_cancelled_on_an_offline_node);
    tcase_add_test(tests, test_a_service_that_is_down_does_not_wait_for_jobs);
    tcase_add_test(tests, test_only_the_node_that_blocks_its_batch_fails);
    tcase_add_test(tests, test_a_node_that_was_never_seen_is_skipped);
    tcase_add_loop_test(tests, test_an_abort_waits_for_an_ordered_shutdown, 0, 3);
    tcase_add_loop_test(tests, test_an_abandoned_reboot_is_cancelled, 0, 2);
    tcase_add_test(tests, test_a_job_that_its_own_reboot_ends_raises_no_alarm);
    tcase_add_test(tests, test_only_root_controls_an_update);
    tcase_add_loop_test(tests, test_only_one_procedure_runs_and_it_expires, 0, 4);
    tcase_add_test(tests, test_a_new_procedure_voids_a_step_under_way);
    tcase_add_test(tests, test_a_removal_contains_its_drain_and_stops_after_a_fencing);
    tcase_add_loop_test(tests, test_a_drain_outlasts_an_incident, 0, 3);
    tcase_add_loop_test(tests, test_an_ignored_failure_is_no_incident, 0, 2);
    tcase_add_loop_test(tests, test_a_backward_clock_step_ends_a_procedure, 0, 4);
    tcase_add_test(tests, test_an_abandoned_removal_ends_soon_after_its_drain);
    tcase_add_loop_test(tests, test_an_expired_drill_ends_with_an_outcome, 0, 2);
    tcase_add_test(tests, test_a_drain_is_not_ended_through_another_node);
    tcase_add_test(tests, test_a_drain_lasts_until_its_tasks_are_gone);
    tcase_add_loop_test(tests, test_a_move_is_remembered_by_its_record_and_not_by_a_message, 0, 3);
    tcase_add_loop_test(tests, test_a_fencing_without_a_reset_does_not_repeat_the_command, 0, 2);
    tcase_add_test(tests, test_an_abandoned_command_is_remembered_across_updates);
    tcase_add_test(tests, test_an_update_holds_between_nodes);
    tcase_add_test(tests, test_an_update_is_not_done_while_the_cluster_tolerates_less);
    tcase_add_loop_test(tests, test_a_node_is_probed_only_after_its_command_has_exited, 0, 3);
    tcase_add_test(tests, test_no_command_starts_after_a_fencing_during_the_drain);
    tcase_add_test(tests, test_a_fencing_during_the_last_command_is_reported);
    tcase_add_loop_test(tests, test_the_tolerance_is_compared_again_after_a_wait, 0, 2);
    tcase_add_loop_test(tests, test_a_resume_accepts_no_fencing_that_was_not_shown, 0, 3);
    tcase_add_test(tests, test_a_resume_accepts_the_fencing_that_a_failure_names);
    tcase_add_test(tests, test_no_command_starts_after_a_forced_start);
    tcase_add_test(tests, test_a_member_of_release_0_3_gets_only_what_it_can_read);
    tcase_add_loop_test(tests, test_root_ends_a_procedure_without_its_owner, 0, 4);
    tcase_add_loop_test(tests, test_a_disarmed_node_fails_beside_a_member_of_release_0_3, 0, 2);
    tcase_add_test(tests, test_the_status_names_what_releases_a_node);
    tcase_add_test(tests, test_no_node_reboots_while_another_has_left);
    fencing_tests_add(tests);
    drain_tests_add(tests);
    drill_tests_add(tests);
    suite_add_tcase(suite, tests);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
