/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints what the coordinator decides if one option is set: decision SCENE NAME=VALUE
 *
 *     overload    a node is overloaded; the option is a cluster property
 *     auto        the same with balance=auto
 *     resource    the same, but the option is a meta attribute of the resource that could move
 *     jobs        two users compete for two CPUs; the option is a cluster property
 *     drill       a file differs; the option is a cluster property and a meta attribute
 *     health      a health check is due; the option is a meta attribute
 *     hold        a resource has run for 30 s; the option is its meta attribute
 *     key         a guest has a key without salt; the option is a meta attribute of its resource
 *
 * Only decisions are printed, never a setting, so that reading an option is not enough. */

#include <check.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "cts/unit/balance_world.h"
#include "drill/evaluate.h"
#include "drill/json.h"
#include "health/hold_time.h"
#include "model/health_check.h"
#include "model/remote_salt.h"
#include "replica/job_context.h"

enum { FIRST_SUBMISSION_MS = 1000, NOW_MS = 121000 };

static const char *scene_name;
static const char *option;
static struct world world;

/* Node n1 has used 85 % of its CPUs for ten minutes, and n2 is idle. */
static void
balance_print(void)
{
    const bool is_meta = strcmp(scene_name, "resource") == 0;
    const bool is_auto = strcmp(scene_name, "overload") != 0;
    struct mu_balance_input input;
    struct mu_balance_step step;

    world_configure(&world, mu_text_make(&world.arena,
                                         "primitive power stonith:fence_dummy\n"
                                         "primitive web ocf:heartbeat:Dummy meta %s\n"
                                         "primitive db ocf:heartbeat:Dummy\n"
                                         "rsc_defaults resource-stickiness=100\n"
                                         "location l1 web 9: n1\nlocation l2 db 9: n1\n"
                                         "property %s %s\n",
                                         is_meta ? option : "balance=true",
                                         is_auto ? "balance=auto" : "", is_meta ? "" : option));
    world_configure(&world, "delete l1 l2");
    world_demand(&world, "web", 1600, 1000);
    world_demand(&world, "db", 1800, 1000);
    input = world_input(&world);
    (void)printf("n1 is %s\n", mu_load_is_overloaded(&world.loads[0]) ? "overloaded" : "calm");
    (void)printf("%u moves are proposed\n",
                 mu_balance_choose_moves(&world.arena, &input)->moves_count);
    step = mu_balance_step(&world.arena, &input, 0);
    if (step.action == MU_BALANCE_MOVE) {
        (void)printf("%s moves to %s\n", step.move->members[0], step.move->to.node);
    }
}

static void
job_submit(struct mu_state *state, const char *user, int32_t priority, int64_t wall_ms)
{
    const struct mu_job_entry entry = {.type = MU_JOB_ENTRY_SUBMIT,
                                       .wall_ms = wall_ms,
                                       .job = {.name = "work",
                                               .user = user,
                                               .queue = "",
                                               .node = "",
                                               .resource = "",
                                               .series = "",
                                               .priority = priority,
                                               .parts = 2}};

    ck_assert_int_eq(mu_job_table_apply(&state->jobs, state->arena, &world.arena, 1, &entry).error,
                     0);
}

/* Job 1 has waited for two minutes. Job 2 is new, and root has given it a higher priority. */
static void
jobs_print(void)
{
    static struct mu_state state;
    static struct mu_arena state_arena;
    static struct mu_arena config_arena;
    const int length = (int)strcspn(option, "=");
    const char *xml = mu_text_make(
        &world.arena,
        "<configuration><crm_config><cluster_property_set id=\"o\">"
        "<nvpair id=\"i\" name=\"%.*s\" value=\"%s\"/></cluster_property_set></crm_config>"
        "<nodes><node id=\"1\" uname=\"n1\"><utilization id=\"u\">"
        "<nvpair id=\"c\" name=\"cpu\" value=\"2\"/></utilization></node></nodes>"
        "<resources/><constraints/></configuration>",
        length, option, option + length + 1);
    struct mu_state_node *node;
    struct mu_job_entry *entries;
    struct mu_job_context scene;
    struct mu_errbuf err = {0};
    uint32_t count;

    mu_arena_init(&state_arena, 1 << 26);
    mu_arena_init(&config_arena, 1 << 26);
    mu_state_init(&state, &state_arena, &config_arena);
    node = mu_state_add_node(&state, 1, "n1");
    node->state = MU_NODE_STATE_ACTIVE;
    node->boot_id = "n1";
    state.is_quorate = true;
    state.is_complete = true;
    ck_assert_msg(mu_state_set_config(
                      &state, (struct mu_span){(const unsigned char *)xml, strlen(xml)}, &err) == 0,
                  "%s", err.text);
    job_submit(&state, "ann", 0, FIRST_SUBMISSION_MS);
    job_submit(&state, "root", 5, NOW_MS);
    scene = mu_job_context_make(&state, NULL, NOW_MS, &world.arena);
    count = mu_job_pick_next_entries(&scene, &world.arena, 8, &entries);
    for (uint32_t i = 0; i < count; i++) {
        ck_assert_int_eq(entries[i].type, MU_JOB_ENTRY_GRANT);
        (void)printf("task %u.%u starts\n", (unsigned)entries[i].id, entries[i].part);
    }
    mu_arena_done(&config_arena);
    mu_arena_done(&state_arena);
}

static void
key_print(void)
{
    const struct mu_config *config;
    struct mu_errbuf err = {0};
    struct mu_doc *doc = NULL;
    const int length = (int)strcspn(option, "=");
    const char *xml = mu_text_make(&world.arena,
                                   "<configuration><crm_config/><nodes/><resources>"
                                   "<primitive id=\"vm\" class=\"ocf\" "
                                   "provider=\"heartbeat\" type=\"Dummy\">"
                                   "<meta_attributes id=\"m\"><nvpair id=\"n\" "
                                   "name=\"remote-node\" value=\"guest\"/>"
                                   "<nvpair id=\"i\" name=\"%.*s\" "
                                   "value=\"%s\"/></meta_attributes></primitive>"
                                   "</resources><constraints/></configuration>",
                                   length, option, option + length + 1);

    ck_assert_int_eq(
        mu_doc_parse((struct mu_span){(const unsigned char *)xml, strlen(xml)}, &doc, &err), 0);
    ck_assert_int_eq(mu_config_read(&world.arena, doc, MU_CONFIG_LENIENT, &config, &err), 0);
    (void)printf("the key is %s\n",
                 *mu_remote_salt_find(config, mu_config_find_node(config, "guest"), NOW_MS)
                     ? "revoked"
                     : "valid");
    mu_doc_free(doc);
}

static void
drill_print(void)
{
    struct mu_drill_site site;
    json_t *task;

    world_configure(&world, mu_text_make(&world.arena,
                                         "primitive web ocf:heartbeat:Dummy meta %s\nproperty %s",
                                         option, option));
    site = mu_drill_node_context_make(mu_drill_scope_make(&world.arena, &world.snapshot), 0, 1,
                                      &world.arena);
    task = mu_drill_resource_to_json(&world.snapshot, 0, 1, &world.arena);
    (void)printf("drills are %s\n", mu_drill_interval_ms(world.snapshot.config) ? "due" : "manual");
    (void)printf("the file is %s\n",
                 mu_drill_is_finding_accepted(&site, "file", "/etc/web") ? "accepted" : "reported");
    (void)printf("n2 examines %s files\n",
                 *mu_drill_get_text(task, "files") ? "more" : "the usual");
    json_decref(task);
}

/* cts/tools/test_health_helper.py shows what muster-check does with these. */
static void
health_print(void)
{
    struct mu_health_check check;
    struct mu_exec_request request;

    world_configure(&world,
                    mu_text_make(&world.arena,
                                 "primitive web ocf:heartbeat:Dummy op monitor interval=10s "
                                 "meta health-check=https://localhost/ %s",
                                 option));
    check = mu_health_check_read(world.snapshot.config, 0, NOW_MS);
    request = mu_health_check_make_request(&world.arena, &check, "web", MU_ROLE_STARTED);
    for (uint32_t i = 0; i < request.params_count; i++) {
        (void)printf("muster-check gets %s=%s\n", request.params[i].name, request.params[i].value);
    }
}

static void
hold_print(void)
{
    const struct mu_status_op start = {.task = MU_OP_TASK_START, .last_change_ms = NOW_MS - 30000};
    const struct mu_status_resource history = {.ops = &start, .ops_count = 1};
    struct mu_hold_time hold;

    world_configure(
        &world, mu_text_make(&world.arena, "primitive web ocf:heartbeat:Dummy meta %s", option));
    hold = mu_hold_time_read(&world.arena, world.snapshot.config, 0, NOW_MS);
    (void)puts(mu_hold_time_find_end(&hold, &history, NOW_MS) != 0 ? "wait" : "proceed");
}

/* The assertions of the fixture work only inside a test. */
START_TEST(decide)
{
    world_init(&world, 2);
    if (strcmp(scene_name, "jobs") == 0) {
        jobs_print();
    } else if (strcmp(scene_name, "drill") == 0) {
        drill_print();
    } else if (strcmp(scene_name, "health") == 0) {
        health_print();
    } else if (strcmp(scene_name, "hold") == 0) {
        hold_print();
    } else if (strcmp(scene_name, "key") == 0) {
        key_print();
    } else {
        balance_print();
    }
    world_done(&world);
}
END_TEST

int
main(int argc, char **argv)
{
    Suite *suite;
    TCase *tcase;
    SRunner *runner;
    int failed;

    if (argc != 3 || !strchr(argv[2], '=')) {
        (void)fputs(
            "usage: decision overload|auto|resource|jobs|drill|health|hold|key NAME=VALUE\n",
            stderr);
        return 2;
    }
    scene_name = argv[1];
    option = argv[2];
    suite = suite_create("decision");
    tcase = tcase_create("decision");
    runner = srunner_create(suite);
    tcase_add_test(tcase, decide);
    suite_add_tcase(suite, tcase);
    srunner_set_fork_status(runner, CK_NOFORK);
    srunner_run_all(runner, CK_SILENT);
    failed = srunner_ntests_failed(runner);
    if (failed > 0) {
        srunner_print(runner, CK_NORMAL);
    }
    srunner_free(runner);
    return failed > 0;
}
