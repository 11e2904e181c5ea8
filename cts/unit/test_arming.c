/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules by which one core deals with its guard. The guard's reports are scripted, so that
 * they can be stale or missing; cts/sim runs real guards. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "base/vec.h"
#include "node/core.h"
#include "replica/state.h"

#define ON "<nvpair id='s' name='self-fencing' value='true'/>"
#define WEB "<primitive id='web' class='ocf' provider='heartbeat' type='Dummy'/>"
#define STOPPED_WEB \
    "<primitive id='web' class='ocf' provider='heartbeat' type='Dummy'><meta_attributes id='m'>" \
    "<nvpair id='t' name='target-role' value='Stopped'/></meta_attributes></primitive>"

static const struct mu_site_node site_nodes[] = {
    {1, 1, "n1", {{.ip = {[10] = 255, 255, 192, 0, 2, 1}}}, 1},
    {2, 1, "n2", {{.ip = {[10] = 255, 255, 192, 0, 2, 2}}}, 1},
    {3, 2, "n3", {{.ip = {[10] = 255, 255, 192, 0, 2, 3}}}, 1},
};

static struct {
    struct mu_arena arena;
    struct mu_core *core;
    int64_t now_ms;
    uint64_t request;
    MU_VEC(struct mu_event) queue;
    size_t next;
    bool is_ring_stalled;
    bool is_probe_stalled;
    bool is_answering; /* The guard answers each order, and accepts what it may. */
    bool is_web_active;
    unsigned starts_count;
    bool has_exited;
    struct mu_guard_order order;
    struct mu_guard_report report;
    struct mu_guard_terms terms;
} world;

static void
post(struct mu_event event)
{
    *mu_vec_add(&world.arena, &world.queue) = event;
}

static void
report_post(void)
{
    post((struct mu_event){.type = MU_EVENT_GUARD_REPORT,
                           .guard_report =
                               mu_arena_copy(&world.arena, &world.report, sizeof(world.report))});
}

static void
order_answer(void)
{
    const struct mu_guard_order *order = &world.order;
    struct mu_guard_report *report = &world.report;
    bool is_confirmed = order->lease_id != 0 && order->lease_id == report->lease_id;

    report->order_number = order->number;
    report->has_lapsed &= !is_confirmed;
    report->is_holding =
        order->work != MU_GUARD_WORK_NONE &&
        (report->is_holding || (order->work == MU_GUARD_WORK_SOME && is_confirmed));
    report_post();
}

static void
agent_run(const struct mu_exec_request *request)
{
    bool is_probe = strcmp(request->op.name, "monitor") == 0;

    if (is_probe && world.is_probe_stalled) {
        return;
    }
    if (!is_probe) {
        world.is_web_active = strcmp(request->op.name, "start") == 0;
        world.starts_count += world.is_web_active;
    }
    post((struct mu_event){
        .type = MU_EVENT_OP_RESULT,
        .op_result = {.exec_id = request->exec_id,
                      .end = MU_OP_END_EXITED,
                      .rc = is_probe && !world.is_web_active ? MU_RC_NOT_RUNNING : MU_RC_OK}});
}

static void
perform(const struct mu_effect *effect)
{
    if (effect->type == MU_EFFECT_SEND && !world.is_ring_stalled) {
        struct mu_span bytes = effect->send.bytes;

        bytes.data = mu_arena_copy(&world.arena, bytes.data, bytes.size);
        post((struct mu_event){.type = MU_EVENT_MESSAGE, .message = {1, 100, bytes}});
    } else if (effect->type == MU_EFFECT_PERSIST) {
        post((struct mu_event){.type = MU_EVENT_STORED, .stored = {effect->persist.persist_id, 0}});
    } else if (effect->type == MU_EFFECT_EXEC) {
        agent_run(&effect->exec);
    } else if (effect->type == MU_EFFECT_REPLY) {
        ck_assert_msg(effect->reply.error == 0, "%s", effect->reply.text);
    } else if (effect->type == MU_EFFECT_EXIT) {
        world.has_exited = true;
    } else if (effect->type == MU_EFFECT_GUARD_ORDER) {
        ck_assert(!world.has_exited);
        world.order = *effect->guard_order;
        if (world.is_answering) {
            order_answer();
        }
    }
}

static void
run(int64_t duration_ms)
{
    int64_t end_ms = world.now_ms + duration_ms;

    for (;;) {
        struct mu_event event = {.type = MU_EVENT_TIMER};
        int64_t due_ms = mu_core_deadline(world.core).ms;
        struct mu_effects effects;

        if (world.next < world.queue.count) {
            event = world.queue.items[world.next++];
        } else if (due_ms <= end_ms) {
            world.now_ms = due_ms > world.now_ms ? due_ms : world.now_ms + 1;
        } else {
            world.now_ms = end_ms > world.now_ms ? end_ms : world.now_ms;
            return;
        }
        event.now.ms = world.now_ms;
        event.wall_ms = INT64_C(1700000000000) + world.now_ms;
        mu_core_step(world.core, &event, &effects);
        for (uint32_t i = 0; i < effects.count; i++) {
            perform(&effects.items[i]);
        }
    }
}

static void
request_post(struct mu_request request)
{
    request.client = 1;
    request.request = ++world.request;
    request.user = "root";
    post((struct mu_event){.type = MU_EVENT_REQUEST, .request = request});
}

static void
configure(const char *properties, const char *resources, const char *constraints)
{
    const char *xml = mu_text_make(
        &world.arena,
        "<configuration><crm_config><cluster_property_set id='o'>%s</cluster_property_set>"
        "</crm_config><nodes><node id='1' uname='n1'/></nodes><resources>%s</resources>"
        "<constraints>%s</constraints></configuration>",
        properties ? properties : "<nvpair id='f' name='stonith-enabled' value='false'/>",
        resources, constraints);

    request_post((struct mu_request){.type = MU_REQUEST_CONFIG,
                                     .xml = {(const unsigned char *)xml, strlen(xml)}});
    run(500);
}

static void
link_post(bool is_connected, bool is_record_bound)
{
    post((struct mu_event){.type = MU_EVENT_GUARD_LINK,
                           .guard_link = {is_connected, is_record_bound, NULL}});
}

static const char *
attribute(const char *name)
{
    const char *value =
        mu_state_get_attribute(mu_state_find_node(mu_core_get_state(world.core), 1), name);

    return value ? value : "";
}

static void
setup(void)
{
    static const struct mu_node_id_name nodelist[] = {{1, 1, "n1"}};
    static const struct mu_group_member members[] = {{1, 100}};
    static const uint32_t ring_nodes[] = {1};
    static const struct mu_site site = {
        .nodes = site_nodes, .nodes_count = 3, .detection_ms = 2600};

    memset(&world, 0, sizeof(world));
    mu_arena_init(&world.arena, 1 << 28);
    world.core = mu_core_new();
    world.now_ms = 1000;
    world.report = (struct mu_guard_report){.state = MU_GUARD_ARMED,
                                            .is_bound = true,
                                            .lease_id = 7,
                                            .outage_ms = 3000,
                                            .wait_ms = 4188};
    post((struct mu_event){.type = MU_EVENT_BOOT,
                           .boot = {.node_id = 1,
                                    .boot_id = "boot",
                                    .incarnation = 5,
                                    .nodelist = nodelist,
                                    .nodelist_count = 1}});
    post((struct mu_event){.type = MU_EVENT_SITE, .site = &site});
    post((struct mu_event){.type = MU_EVENT_RING,
                           .ring = {{1, 4}, ring_nodes, 1, members, 1, false}});
    post((struct mu_event){.type = MU_EVENT_QUORUM, .quorum = {{1, 4}, true, 0, 0}});
    run(5000);
    ck_assert(mu_core_is_quorate(world.core));
}

static void
teardown(void)
{
    mu_core_free(world.core);
    mu_arena_done(&world.arena);
}

static void
arm(const char *resources)
{
    world.is_answering = true;
    link_post(true, true);
    configure(ON, resources, "");
    ck_assert_str_eq(attribute("#lease"), "armed 3000 4188");
}

START_TEST(without_self_fencing_a_silent_guard_delays_nothing)
{
    link_post(true, false);
    configure(NULL, WEB, "");
    ck_assert_uint_eq(world.starts_count, 1);
    run(20000);
    ck_assert_str_eq(attribute("#lease"), "");
    ck_assert_uint_eq(world.order.terms.voters_count, 0);
}
END_TEST

START_TEST(a_start_waits_for_a_report_that_answers_its_order)
{
    arm(WEB);
    world.is_answering = false;
    configure(ON, STOPPED_WEB, "");
    ck_assert_int_eq(world.order.work, MU_GUARD_WORK_NONE);
    configure(ON, WEB, "");
    ck_assert_int_eq(world.order.work, MU_GUARD_WORK_SOME);
    ck_assert(world.report.is_holding);
    report_post();
    run(100);
    ck_assert_uint_eq(world.starts_count, 1);
    order_answer();
    run(0);
    ck_assert_uint_eq(world.starts_count, 2);
}
END_TEST

START_TEST(a_guard_that_could_still_bind_is_awaited_with_self_fencing_off)
{
    arm(STOPPED_WEB);
    world.report.state = MU_GUARD_UNARMED;
    world.report.is_bound = false;
    report_post();
    world.is_answering = false;
    configure(NULL, WEB, "");
    ck_assert_uint_eq(world.starts_count, 0);
    world.report.state = MU_GUARD_DISABLED;
    world.is_answering = true;
    order_answer();
    run(3000);
    ck_assert_uint_eq(world.starts_count, 1);
    ck_assert_str_eq(attribute("#lease"), "");
}
END_TEST

START_TEST(a_node_that_is_not_covered_gets_its_watchdog_back)
{
    arm("");
    configure(ON,
              "<primitive id='watchdog' class='stonith' type='fence_watchdog'>"
              "<instance_attributes id='i'><nvpair id='h' name='pcmk_host_list' value='n2'/>"
              "</instance_attributes></primitive>",
              "");
    ck_assert(!world.order.is_wanted && mu_core_get_guarding(world.core).has_watchdog);
    world.report.state = MU_GUARD_DISABLED;
    world.report.is_bound = false;
    order_answer();
    run(500);
    ck_assert(!mu_core_get_guarding(world.core).has_watchdog);
    configure(ON, "", "");
    ck_assert(mu_core_get_guarding(world.core).has_watchdog);
}
END_TEST

START_TEST(a_bound_record_without_a_guard_gives_starts_back)
{
    link_post(false, true);
    configure(_i ? ON : NULL, WEB, "");
    run(5000);
    ck_assert_str_eq(attribute("#lease"), "no-lease 0 0");
    ck_assert_ptr_nonnull(strstr(attribute("#lease-problem"), "systemctl start muster-guard"));
    ck_assert(mu_core_is_idle(world.core));
    ck_assert_uint_eq(world.starts_count, 0);
    link_post(false, false);
    run(500);
    ck_assert_uint_eq(world.starts_count, 1);
    ck_assert_str_eq(attribute("#lease"), _i ? "unarmed 0 0" : "");
}
END_TEST

START_TEST(a_restart_of_the_guard_changes_no_attribute)
{
    uint64_t version;

    arm(WEB);
    version = mu_core_get_state(world.core)->version;
    link_post(false, true);
    run(5000);
    link_post(true, true);
    run(20000);
    ck_assert_uint_eq(mu_core_get_state(world.core)->version, version);
    ck_assert_int_eq(world.order.work, MU_GUARD_WORK_SOME);
}
END_TEST

START_TEST(an_attribute_that_was_overwritten_is_set_again)
{
    arm("");
    request_post((struct mu_request){
        .type = MU_REQUEST_ATTRIBUTE, .node = "n1", .name = "#lease", .value = "unarmed 0 0"});
    run(100);
    ck_assert_str_eq(attribute("#lease"), "armed 3000 4188");
}
END_TEST

START_TEST(a_new_lease_is_confirmed_only_by_a_message_that_follows_it)
{
    arm("");
    ck_assert_uint_eq(world.order.lease_id, 7);
    world.is_ring_stalled = true;
    world.report.lease_id = 8;
    world.report.has_lapsed = true;
    report_post();
    run(200);
    ck_assert_uint_eq(world.order.lease_id, 7);
    world.is_ring_stalled = false;
    run(2000);
    ck_assert_uint_eq(world.order.lease_id, 8);
}
END_TEST

START_TEST(a_start_from_before_a_lapse_is_planned_anew)
{
    const struct mu_state *state = mu_core_get_state(world.core);
    uint64_t op_id;

    arm(STOPPED_WEB);
    world.is_answering = false;
    configure(ON, WEB, "");
    ck_assert_uint_eq(state->pending_ops_count, 1);
    op_id = state->pending_ops[0].op_id;
    world.report.lease_id = 8;
    world.report.has_lapsed = true;
    order_answer();
    run(100);
    ck_assert_uint_eq(state->pending_ops_count, 1);
    ck_assert_uint_gt(state->pending_ops[0].op_id, op_id);
    order_answer();
    run(0);
    ck_assert_uint_eq(world.starts_count, 1);
}
END_TEST

START_TEST(a_waiting_start_is_given_back_when_the_guard_is_lost)
{
    arm(STOPPED_WEB);
    world.is_answering = false;
    configure(ON, WEB, "");
    world.is_ring_stalled = true;
    link_post(false, false);
    run(100);
    ck_assert_uint_eq(world.starts_count, 0);
    world.is_ring_stalled = false;
    run(3000);
    ck_assert_uint_eq(world.starts_count, 1);
}
END_TEST

START_TEST(a_node_is_not_empty_before_its_probes_have_answered)
{
    arm("");
    ck_assert_int_eq(world.order.work, MU_GUARD_WORK_NONE);
    world.is_probe_stalled = true;
    configure(ON, STOPPED_WEB,
              _i ? "<rsc_location id='l' rsc='web' node='n1' score='1' "
                   "resource-discovery='exclusive'/>"
                 : "");
    ck_assert_int_eq(world.order.work, MU_GUARD_WORK_UNKNOWN);
}
END_TEST

START_TEST(a_resource_that_is_never_probed_here_does_not_count)
{
    arm("");
    configure(ON, WEB,
              "<rsc_location id='l' rsc='web' node='n1' score='-INFINITY' "
              "resource-discovery='never'/>");
    ck_assert_int_eq(world.order.work, MU_GUARD_WORK_NONE);
}
END_TEST

START_TEST(a_resource_that_a_probe_finds_is_work)
{
    world.is_web_active = true;
    arm(WEB);
    ck_assert_uint_eq(world.starts_count, 0);
    ck_assert(world.report.is_holding);
}
END_TEST

START_TEST(a_node_on_which_a_user_can_start_a_resource_is_not_empty)
{
    arm(STOPPED_WEB);
    ck_assert_int_eq(world.order.work, MU_GUARD_WORK_NONE);
    configure(ON "<nvpair id='mm' name='maintenance-mode' value='true'/>", STOPPED_WEB, "");
    ck_assert_int_eq(world.order.work, MU_GUARD_WORK_SOME);
    configure(ON, STOPPED_WEB, "");
    ck_assert_int_eq(world.order.work, MU_GUARD_WORK_NONE);
}
END_TEST

/* Returns whether the core has sent 'text' since the queue had 'first' events. */
static bool
has_sent(size_t first, const char *text)
{
    for (size_t i = first; i < world.queue.count; i++) {
        const struct mu_event *event = &world.queue.items[i];
        const size_t size = event->type == MU_EVENT_MESSAGE ? event->message.bytes.size : 0;

        for (size_t at = 0; at + strlen(text) <= size; at++) {
            if (memcmp(event->message.bytes.data + at, text, strlen(text)) == 0) {
                return true;
            }
        }
    }
    return false;
}

START_TEST(the_last_order_frees_an_empty_node_and_disarms_one_in_maintenance)
{
    size_t first;

    arm(WEB);
    ck_assert(world.order.is_wanted);
    configure(_i ? ON "<nvpair id='m' name='maintenance-mode' value='true'/>" : ON, WEB, "");
    first = world.queue.count;
    post((struct mu_event){.type = MU_EVENT_SHUTDOWN});
    run(1000);
    ck_assert(world.has_exited);
    ck_assert_int_eq(world.order.work, _i ? MU_GUARD_WORK_SOME : MU_GUARD_WORK_NONE);
    ck_assert_int_eq(world.order.has_policy && !world.order.is_wanted, _i);
    ck_assert_int_eq(has_sent(first, "unarmed 0 0"), _i);
}
END_TEST

static const char *
terms_make(struct mu_site site, struct mu_lease_policy policy)
{
    const char *fault;

    site.nodes = site_nodes;
    site.nodes_count = 3;
    site.detection_ms = 2600;
    fault = mu_site_make_lease_terms(&world.arena, &site, &policy, 1, &world.terms);
    ck_assert_int_eq(fault != NULL, world.terms.voters_count == 0);
    return fault ? fault
                 : mu_text_make(&world.arena, "%u %u %u %u, %u disks, %d ms",
                                world.terms.voters[0].weight, world.terms.voters[1].weight,
                                world.terms.voters[2].weight, world.terms.voters[3].weight,
                                world.terms.disks_count, (int)world.terms.outage_ms);
}

START_TEST(terms_follow_the_votes_and_use_the_file_of_sbd_only_for_an_import)
{
    const struct mu_site sbd = {.disks = {"/dev/a"}, .disks_count = 1, .sbd_timeout_ms = 5000};
    const struct mu_lease_policy plain = {.disk_device = MU_CONFIG_NONE};
    const struct mu_lease_policy witness = {
        .disk_device = MU_CONFIG_NONE, .witness = "192.0.2.9", .outage_ms = 9000};

    ck_assert_str_eq(terms_make(sbd, plain), "3 2 4 0, 0 disks, 3000 ms");
    ck_assert_str_eq(terms_make((struct mu_site){.tie_breaker_id = 2}, plain),
                     "2 3 4 0, 0 disks, 3000 ms");
    ck_assert_str_eq(terms_make(sbd, witness), "2 2 4 1, 0 disks, 9000 ms");
    ck_assert_uint_eq(world.terms.voters[3].addresses[0].port, MU_GUARD_PORT);
    ck_assert_str_eq(terms_make(sbd, (struct mu_lease_policy){0}), "3 2 4 0, 1 disks, 5000 ms");
    ck_assert_int_eq(mu_site_min_fencing_ms(&sbd, &(struct mu_lease_policy){.least_ms = -1}),
                     10000);
}
END_TEST

START_TEST(terms_are_refused_with_the_cause)
{
    static const struct {
        struct mu_site site;
        struct mu_lease_policy policy;
        const char *cause;
    } cases[] = {
        {{.is_sbd_running = true}, {.disk_device = MU_CONFIG_NONE}, "sbd runs"},
        {{.fault = "no key"}, {.disk_device = MU_CONFIG_NONE}, "no key"},
        {{.sbd_fault = "bad file"}, {.disk_device = MU_CONFIG_NONE, .least_ms = -1}, "bad file"},
        {{.is_last_man_standing = true}, {.disk_device = MU_CONFIG_NONE}, "last_man_standing"},
        {{0}, {.disk_device = 0}, "names no disk"},
        {{0}, {.disk_device = MU_CONFIG_NONE, .witness = "somewhere"}, "invalid"},
        {{0}, {.disk_device = MU_CONFIG_NONE, .witness = "192.0.2.2:99"}, "node \"n2\""},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        ck_assert_ptr_nonnull(strstr(terms_make(cases[i].site, cases[i].policy), cases[i].cause));
    }
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("arming");
    TCase *tcase = tcase_create("arming");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, without_self_fencing_a_silent_guard_delays_nothing);
    tcase_add_test(tcase, a_start_waits_for_a_report_that_answers_its_order);
    tcase_add_test(tcase, a_guard_that_could_still_bind_is_awaited_with_self_fencing_off);
    tcase_add_test(tcase, a_node_that_is_not_covered_gets_its_watchdog_back);
    tcase_add_loop_test(tcase, a_bound_record_without_a_guard_gives_starts_back, 0, 2);
    tcase_add_test(tcase, a_restart_of_the_guard_changes_no_attribute);
    tcase_add_test(tcase, an_attribute_that_was_overwritten_is_set_again);
    tcase_add_test(tcase, a_new_lease_is_confirmed_only_by_a_message_that_follows_it);
    tcase_add_test(tcase, a_start_from_before_a_lapse_is_planned_anew);
    tcase_add_test(tcase, a_waiting_start_is_given_back_when_the_guard_is_lost);
    tcase_add_loop_test(tcase, a_node_is_not_empty_before_its_probes_have_answered, 0, 2);
    tcase_add_test(tcase, a_resource_that_is_never_probed_here_does_not_count);
    tcase_add_test(tcase, a_resource_that_a_probe_finds_is_work);
    tcase_add_test(tcase, a_node_on_which_a_user_can_start_a_resource_is_not_empty);
    tcase_add_loop_test(tcase, the_last_order_frees_an_empty_node_and_disarms_one_in_maintenance, 0,
                        2);
    tcase_add_test(tcase, terms_follow_the_votes_and_use_the_file_of_sbd_only_for_an_import);
    tcase_add_test(tcase, terms_are_refused_with_the_cause);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
