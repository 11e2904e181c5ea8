/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A cluster starts from the state directories that earlier releases have
 * written.
 *
 * This test starts node1 of an archive in cts/stored alone, without root. The
 * tests in cts/promises start all nodes, and compare the whole state. */

#include <check.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/text.h"
#include "base/vec.h"
#include "cts/unit/stage.h"
#include "daemon/store/store.h"
#include "node/core.h"
#include "replica/state.h"

static const struct {
    const char *name;
    const char *directory; /* The state directory within the archive. */
    uint32_t config_epoch;
    uint32_t tickets_count;
    uint32_t jobs_count;
} releases[] = {
    {.name = "0.1", .directory = "node1/muster", .config_epoch = 5},
    {.name = "0.2",
     .directory = "node1/muster",
     .config_epoch = 9,
     .tickets_count = 3,
     .jobs_count = 15},
};

static struct mu_arena arena;
static struct mu_core *core;
static struct mu_instant now = {.ms = 1000};
static MU_VEC(struct mu_event) events;

static void
effect_perform(const struct mu_effect *effect)
{
    if (effect->type == MU_EFFECT_PERSIST) {
        *mu_vec_add(&arena, &events) = (struct mu_event){
            .type = MU_EVENT_STORED, .stored.persist_id = effect->persist.persist_id};
    } else if (effect->type == MU_EFFECT_SEND) {
        struct mu_span bytes = effect->send.bytes;

        bytes.data = mu_arena_copy(&arena, bytes.data, bytes.size);
        *mu_vec_add(&arena, &events) = (struct mu_event){
            .type = MU_EVENT_MESSAGE, .message = {.node_id = 1, .pid = 100, .bytes = bytes}};
    }
}

static void
step(struct mu_event first)
{
    *mu_vec_add(&arena, &events) = first;
    for (size_t next = 0; next < events.count; next++) {
        struct mu_event event = events.items[next];
        struct mu_effects effects;

        event.now = now;
        mu_core_step(core, &event, &effects);
        for (uint32_t i = 0; i < effects.count; i++) {
            effect_perform(&effects.items[i]);
        }
    }
    events.count = 0;
}

static void
cluster_start(const struct mu_store_content *content)
{
    static const struct mu_node_id_name node = {.id = 1, .name = "node1"};
    static const struct mu_group_member member = {.node_id = 1, .pid = 100};
    const struct mu_ring_id ring = {.node = 1, .seq = 4};

    step((struct mu_event){.type = MU_EVENT_BOOT,
                           .boot = {.node_id = 1,
                                    .boot_id = "b",
                                    .incarnation = 5,
                                    .nodelist = &node,
                                    .nodelist_count = 1,
                                    .epoch = content->epoch,
                                    .config = content->config,
                                    .steps = content->steps,
                                    .steps_count = content->steps_count}});
    step((struct mu_event){.type = MU_EVENT_RING,
                           .ring = {.ring = ring,
                                    .ring_nodes = &node.id,
                                    .ring_nodes_count = 1,
                                    .members = &member,
                                    .members_count = 1}});
    step((struct mu_event){.type = MU_EVENT_QUORUM, .quorum = {.ring = ring, .is_quorate = true}});
    for (int i = 0; i < 5; i++) {
        now.ms += 1000;
        step((struct mu_event){.type = MU_EVENT_TIMER});
    }
}

/* Returns the path of the state directory. */
static char *
release_unpack(struct mu_stage *stage, const char *name, const char *directory)
{
    const char *top = getenv("srcdir");
    char program[] = "tar";
    char options[][24] = {"--no-same-owner", "-xzf", "-C"};
    char source[1024];
    char *target = mu_arena_new(&arena, char, 128);
    char *const arguments[] = {program,    options[0],    options[1], source,
                               options[2], stage->folder, NULL};
    int status;
    pid_t pid;

    (void)mu_text_format(source, sizeof(source), "%s/cts/stored/%s.tar.gz", top ? top : ".", name);
    (void)mu_text_format(target, 128, "%s/%s", stage->folder, directory);
    ck_assert_int_eq(posix_spawnp(&pid, program, NULL, NULL, arguments, environ), 0);
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_int_eq(status, 0);
    return target;
}

static void
on_stored(void *user, const struct mu_event_stored *stored)
{
    (void)user;
    (void)stored;
    ck_abort_msg("the store was asked for nothing");
}

START_TEST(configuration_tickets_and_jobs_are_restored)
{
    struct mu_store_config config = {.function = on_stored};
    struct mu_store_content content;
    const struct mu_state *state;
    struct mu_store *store;
    struct mu_stage stage;

    mu_arena_init(&arena, 1 << 28);
    mu_stage_open(&stage, "old_state");
    config.loop = stage.loop;
    config.folder = release_unpack(&stage, releases[_i].name, releases[_i].directory);
    ck_assert_int_eq(mu_store_open(&config, &store, NULL), 0);
    ck_assert_int_eq(mu_store_load(store, &content, NULL), 0);
    ck_assert(!content.is_damaged);
    core = mu_core_new();
    cluster_start(&content);

    state = mu_core_get_state(core);
    ck_assert_int_eq(mu_core_get_phase(core), MU_CORE_ACTIVE);
    ck_assert(state->is_complete);
    ck_assert_int_eq(state->config_epoch, releases[_i].config_epoch);
    ck_assert_uint_ne(mu_state_find_primitive(state->config, "db"), MU_CONFIG_NONE);
    ck_assert_uint_eq(state->tickets_count, releases[_i].tickets_count);
    ck_assert_uint_eq(state->jobs.jobs_count, releases[_i].jobs_count);
    mu_core_free(core);
    mu_store_close(store);
    mu_stage_close(&stage);
    mu_arena_done(&arena);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("old_state");
    TCase *tcase = tcase_create("old_state");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_set_timeout(tcase, 120);
    tcase_add_loop_test(tcase, configuration_tickets_and_jobs_are_restored, 0,
                        sizeof(releases) / sizeof(releases[0]));
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
