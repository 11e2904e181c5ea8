/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What load reports do to a core that is the only member of its cluster. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "base/vec.h"
#include "load/report.h"
#include "node/core.h"
#include "replica/state.h"

static struct mu_arena arena;
static struct mu_core *core;
static struct mu_instant now;
static unsigned changes_count;

/* Steps the core with 'first' and with all that follows from it. */
static void
step(struct mu_event first)
{
    MU_VEC(struct mu_event) events = {0};

    *mu_vec_add(&arena, &events) = first;
    for (size_t next = 0; next < events.count; next++) {
        struct mu_effects effects;

        events.items[next].now = now;
        mu_core_step(core, &events.items[next], &effects);
        for (const struct mu_effect *one = effects.items; effects.count-- > 0; one++) {
            changes_count += one->type == MU_EFFECT_CHANGED;
            if (one->type == MU_EFFECT_PERSIST) {
                *mu_vec_add(&arena, &events) = (struct mu_event){
                    .type = MU_EVENT_STORED, .stored.persist_id = one->persist.persist_id};
            } else if (one->type == MU_EFFECT_SEND) {
                struct mu_span bytes = one->send.bytes;

                bytes.data = mu_arena_copy(&arena, bytes.data, bytes.size);
                *mu_vec_add(&arena, &events) =
                    (struct mu_event){.type = MU_EVENT_MESSAGE, .message = {1, 100, bytes}};
            }
        }
    }
}

static void
pass(int64_t duration_ms)
{
    for (int64_t end_ms = now.ms + duration_ms; now.ms < end_ms;) {
        now.ms += 100;
        if (mu_instant_is_due(mu_core_deadline(core), now)) {
            step((struct mu_event){.type = MU_EVENT_TIMER});
        }
    }
}

/* Mentions 'name' in the value of a property. */
static void
configure(const char *name)
{
    const char *xml = mu_text_make(
        &arena,
        "<configuration><crm_config><cluster_property_set id='o'><nvpair id='h' "
        "name='balance-hold' value='20s'/><nvpair id='f' name='stonith-enabled' value='false'/>"
        "<nvpair id='n' name='note' value='%s'/></cluster_property_set></crm_config><nodes>"
        "<node id='1' uname='n1'/></nodes><resources/><constraints/></configuration>",
        name);

    step((struct mu_event){.type = MU_EVENT_REQUEST,
                           .request = {.type = MU_REQUEST_CONFIG,
                                       .client = 1,
                                       .request = (uint64_t)now.ms,
                                       .user = "root",
                                       .xml = {(const unsigned char *)xml, strlen(xml)}}});
    pass(1000);
}

static void
measure(int32_t cpu_milli)
{
    struct mu_load load = mu_load_make_unknown();

    load.cpu_capacity_milli = 1000;
    load.cpu_used_milli = cpu_milli;
    load.cpu_jobs_milli = 0;
    load.calm_ms = 1;
    step((struct mu_event){.type = MU_EVENT_LOAD, .load = &load});
}

static const char *
published(void)
{
    return mu_state_get_attribute(mu_state_find_node(mu_core_get_state(core), 1), "#load-cpu");
}

static void
setup(void)
{
    static const struct mu_node_id_name node = {1, 1, "n1"};
    static const struct mu_group_member member = {1, 100};

    mu_arena_init(&arena, 1 << 28);
    core = mu_core_new();
    now.ms = 1000;
    step((struct mu_event){.type = MU_EVENT_BOOT,
                           .boot = {.node_id = 1,
                                    .boot_id = "b",
                                    .incarnation = 5,
                                    .nodelist = &node,
                                    .nodelist_count = 1}});
    measure(100);
    step((struct mu_event){.type = MU_EVENT_RING,
                           .ring = {.ring = {1, 4},
                                    .ring_nodes = &node.id,
                                    .ring_nodes_count = 1,
                                    .members = &member,
                                    .members_count = 1}});
    step(
        (struct mu_event){.type = MU_EVENT_QUORUM, .quorum = {.ring = {1, 4}, .is_quorate = true}});
    ck_assert_int_eq(mu_core_get_load_policy(core).threshold, 80);
    pass(5000);
    configure("none");
}

static void
teardown(void)
{
    mu_core_free(core);
    mu_arena_done(&arena);
}

START_TEST(a_measurement_is_sent_on_joining_and_then_ages)
{
    struct mu_loads loads = mu_core_loads(core, &arena, now);
    const struct mu_load *load = mu_loads_find(&loads, "n1");

    ck_assert(load && load->cpu_used_milli == 100 && load->calm_ms > 5000);
    ck_assert_int_eq(load->cpu_short_ms, 0);
    pass(MU_LOAD_STALE_MS);
    ck_assert_uint_eq(mu_core_loads(core, &arena, now).count, 0);
}
END_TEST

START_TEST(a_report_changes_no_state_and_wakes_nobody)
{
    uint64_t version = mu_core_get_state(core)->version;

    changes_count = 0;
    measure(900);
    pass(1000);
    ck_assert_int_eq(mu_core_loads(core, &arena, now).items[0].cpu_used_milli, 900);
    ck_assert_uint_eq(mu_core_get_state(core)->version, version);
    pass(30000);
    ck_assert_uint_eq(changes_count, 0);
    ck_assert_ptr_null(published());
}
END_TEST

START_TEST(an_attribute_exists_while_it_is_mentioned_and_follows_late)
{
    configure("#load-cpu");
    ck_assert_pstr_eq(published(), "10");
    measure(880);
    pass(9000);
    ck_assert_pstr_eq(published(), "10");
    pass(1100);
    ck_assert_pstr_eq(published(), "90");
    measure(MU_LOAD_UNKNOWN);
    pass(15000);
    ck_assert_ptr_null(published());
    measure(300);
    ck_assert_pstr_eq(published(), "30");
    configure("#load-io");
    ck_assert_ptr_null(published());
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("load_core");
    TCase *tcase = tcase_create("load_core");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 300);
    tcase_add_test(tcase, a_measurement_is_sent_on_joining_and_then_ages);
    tcase_add_test(tcase, a_report_changes_no_state_and_wakes_nobody);
    tcase_add_test(tcase, an_attribute_exists_while_it_is_mentioned_and_follows_late);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
