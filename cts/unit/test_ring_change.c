/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs every change on a model of Corosync with real corosync.conf texts. Each step is interrupted
 * after it has reached each subset of the nodes, and each subset then reboots or stays down. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "ring/ring_change.h"

enum {
    NODES = 3,
    ALL = (1 << NODES) - 1,
    LINKS = MU_RINGCONF_LINKS_COUNT_MAX,
    NONE = MU_RINGCONF_NO_LINK,
    STEPS_MAX = 20
};

#define NODE(n, rings) "\tnode {\n\t\tname: n" #n "\n" rings "\t}\n"
#define RING(link, address) "\t\tring" #link "_addr: " address "\n"
#define CONF(options, a, b, c) \
    "\xef\xbb\xbftotem {\n\tcrypto_cipher: aes256\n\ttoken_coefficient: 0\n" options \
    "}\nnodelist {\n" NODE(1, a) NODE(2, b) NODE(3, c) "}\n"
#define PORT "\tinterface {\n\t\tmcastport: 6000\n\t}\n"
#define ONE(b) CONF(PORT, RING(0, "::1"), RING(0, b), RING(0, "::3"))
#define TWO(b) \
    CONF(PORT, RING(0, "::1") RING(1, "1::1"), RING(0, "::2") RING(1, b), \
         RING(0, "::3") RING(1, "1::3"))
#define SECOND CONF("", RING(1, "1::1"), RING(1, "1::2"), RING(1, "1::3"))

static struct scenario {
    const char *before;
    const char *after;
    enum mu_ring_goal_type goal;
    int link;
    const char *addresses[NODES];
} scenarios[] = {
    {ONE("::2"), TWO("1::2"), MU_RING_ADD_LINK, NONE, {"1::1", "1::2", "1::3"}},
    {TWO("1::2"), SECOND, MU_RING_REMOVE_LINK, 0, {0}},
    {ONE("::2"), ONE("::9"), MU_RING_CHANGE_ADDRESSES, NONE, {NULL, "::9"}},
    {ONE("::2"), ONE("::2"), MU_RING_ROTATE_KEYS, NONE, {0}},
    {TWO("1::2"), TWO("1::9"), MU_RING_CHANGE_ADDRESSES, 1, {NULL, "1::9"}},
    {TWO("1::2"), ONE("::2"), MU_RING_REMOVE_LINK, 1, {0}},
};

enum { ADD, REMOVE, CHANGE, ROTATE };

struct world {
    struct mu_ring_node nodes[NODES];
    const char *texts[NODES];
    const char *former_keys[NODES];
    const char *remote_key;
    int keys_count;
    bool is_forced;
};

static struct mu_arena arena;

static void
file_write(struct world *world, int at, const char *text)
{
    struct mu_ringconf_summary summary;

    mu_ringconf_summarize(&arena, text, &summary);
    world->texts[at] = text;
    world->nodes[at].file = summary.links;
    world->nodes[at].settings = summary.settings;
}

static void
node_boot(struct mu_ring_node *node)
{
    node->presence = MU_RING_PRESENT;
    node->running = node->file;
    node->has_reload_failed = false;
    node->running_key = node->key;
}

static struct world
world_make(const char *text)
{
    struct world world = {.remote_key = "old"};

    mu_arena_reset(&arena);
    for (int i = 0; i < NODES; i++) {
        world.nodes[i] = (struct mu_ring_node){.name = "n", .key = "old"};
        file_write(&world, i, text);
        node_boot(&world.nodes[i]);
    }
    return world;
}

static bool
is_link_common(const struct world *world, int link)
{
    const char *list = world->nodes[0].file.addresses[link];

    return list && !MU_ANY(node, world->nodes, NODES,
                           !mu_text_equal_or_null(node->file.addresses[link], list) ||
                               (node->presence == MU_RING_PRESENT &&
                                !mu_text_equal_or_null(node->running.addresses[link], list)));
}

static bool
has_common_link(const struct world *world)
{
    return is_link_common(world, 0) || is_link_common(world, 1);
}

static bool
runs_new_key(const struct world *world)
{
    return MU_ANY(node, world->nodes, NODES, strcmp(node->running_key, "old") != 0);
}

static void
node_reload(const struct world *world, struct mu_ring_node *node)
{
    ck_assert(!MU_ANY(other, world->nodes, NODES,
                      other->presence == MU_RING_PRESENT && strcmp(other->key, node->key) != 0));
    for (int link = 0; link < LINKS; link++) {
        const char *running = node->running.addresses[link];

        ck_assert(!running || !node->file.addresses[link] ||
                  strcmp(running, node->file.addresses[link]) == 0);
    }
    node_boot(node);
}

static void
node_perform(struct world *world, int at, const struct mu_ring_step *step)
{
    struct mu_ring_node *node = &world->nodes[at];
    char *text;

    if (step->type == MU_RING_WRITE_LINK) {
        ck_assert_int_eq(mu_ringconf_set_link(&arena, world->texts[at], &step->link, &text, NULL),
                         0);
        file_write(world, at, text);
    } else if (step->type == MU_RING_RELOAD) {
        node_reload(world, node);
    } else if (step->type == MU_RING_STAGE_KEY) {
        node->next_key = mu_text_make(&arena, "key%d", world->keys_count);
    } else if (step->type == MU_RING_INSTALL_KEY && strcmp(node->key, step->key) != 0) {
        ck_assert_str_eq(node->next_key, step->key);
        world->former_keys[at] = node->key;
        node->has_old_key = true;
        node->key = step->key;
    } else if (step->type == MU_RING_RESTORE_KEY && strcmp(node->key, step->key) == 0) {
        node->key = world->former_keys[at];
    } else if (step->type == MU_RING_REKEY_REMOTES) {
        world->remote_key = node->key;
    } else if (step->type == MU_RING_CLEAN_KEYS) {
        ck_assert_str_eq(world->remote_key, node->key);
        node->next_key = NULL;
        node->has_old_key = false;
    }
}

/* Runs a new command, whose step 'last' reaches only the nodes 'reached'. Returns its last step. */
static enum mu_ring_step_type
command_run(struct world *world, struct scenario *scenario, int last, int reached)
{
    struct mu_ring_node seen[NODES];
    struct mu_ringconf_summary summary;
    struct mu_ring_change change = {.goal = scenario->goal,
                                    .link = scenario->link,
                                    .addresses = scenario->addresses,
                                    .is_forced = world->is_forced,
                                    .nodes = seen,
                                    .nodes_count = NODES,
                                    .summary = &summary,
                                    .has_witness = true,
                                    .has_remotes = true};
    struct mu_ring_step step = {0};

    mu_ringconf_summarize(&arena, world->texts[0], &summary);
    for (int count = 0; count <= last; count++) {
        memcpy(seen, world->nodes, sizeof(seen));
        step = mu_ring_change_next_step(&arena, &change);
        if (step.type <= MU_RING_WAIT) {
            break;
        }
        world->keys_count++;
        for (int i = 0; i < NODES; i++) {
            if (world->nodes[i].presence == MU_RING_PRESENT && (count < last || reached >> i & 1)) {
                node_perform(world, i, &step);
            }
        }
        ck_assert(world->is_forced || has_common_link(world));
        mu_ring_change_record_step(&change, &step);
    }
    return step.type;
}

static enum mu_ring_step_type
command_finish(struct world *world, struct scenario *scenario)
{
    return command_run(world, scenario, STEPS_MAX, ALL);
}

static void
completion_assert(struct world *world, struct scenario *scenario)
{
    ck_assert_int_eq(command_finish(world, scenario), MU_RING_DONE);
    for (int i = 0; i < NODES; i++) {
        const struct mu_ring_node *node = &world->nodes[i];

        ck_assert_str_eq(world->texts[i], scenario->after);
        for (int link = 0; link < LINKS; link++) {
            ck_assert(
                mu_text_equal_or_null(node->file.addresses[link], node->running.addresses[link]));
        }
        ck_assert(!node->next_key && strcmp(node->key, world->remote_key) == 0 &&
                  strcmp(node->running_key, node->key) == 0);
    }
    ck_assert((strcmp(world->remote_key, "old") != 0) == (scenario->goal == MU_RING_ROTATE_KEYS));
}

/* A node whose key differs from the members' cannot join; it gets a copy, as the manual describes.
 */
static void
nodes_return(struct world *world)
{
    const struct mu_ring_node *member =
        MU_FIND(node, world->nodes, NODES, node->presence == MU_RING_PRESENT);

    for (int i = 0; i < NODES; i++) {
        if (world->nodes[i].presence != MU_RING_PRESENT) {
            world->nodes[i].key = member ? member->running_key : world->nodes[0].key;
            node_boot(&world->nodes[i]);
        }
    }
}

static void
crashes_try(const struct world *interrupted, struct scenario *scenario)
{
    for (int choice = 0; choice <= 2 * ALL; choice++) {
        struct world world = *interrupted;

        for (int i = 0; i < NODES; i++) {
            world.nodes[i].presence = choice >> i & 1 ? MU_RING_DOWN : MU_RING_PRESENT;
        }
        if (choice > ALL) {
            ck_assert_int_le(command_finish(&world, scenario), MU_RING_REFUSE);
        }
        nodes_return(&world);
        completion_assert(&world, scenario);
    }
}

START_TEST(a_repeated_command_completes_after_any_interruption)
{
    for (int cut = 0;; cut++) {
        struct world world = world_make(scenarios[_i].before);

        if (command_run(&world, &scenarios[_i], cut >> NODES, cut & ALL) == MU_RING_DONE) {
            break;
        }
        crashes_try(&world, &scenarios[_i]);
    }
}
END_TEST

START_TEST(nothing_changes_while_a_node_is_away)
{
    struct world world = world_make(scenarios[_i].before);

    world.nodes[1].presence = MU_RING_DOWN;
    ck_assert_int_eq(command_run(&world, &scenarios[_i], 0, ALL), MU_RING_REFUSE);
    world.is_forced = true;
    world.nodes[1].presence = MU_RING_SILENT;
    ck_assert_int_eq(command_run(&world, &scenarios[_i], 0, ALL), MU_RING_WAIT);
    world.nodes[1].presence = MU_RING_DOWN;
    world.nodes[0].is_lease_pending = true;
    ck_assert_int_eq(command_run(&world, &scenarios[_i], 0, ALL), MU_RING_WAIT);
    world.nodes[0].is_lease_pending = false;
    ck_assert_int_eq(command_finish(&world, &scenarios[_i]), MU_RING_DONE);
    if (!has_common_link(&world)) {
        file_write(&world, 1, world.texts[0]);
    }
    nodes_return(&world);
    completion_assert(&world, &scenarios[_i]);
}
END_TEST

START_TEST(an_interrupted_change_can_be_taken_back)
{
    struct scenario back = {NULL, ONE("::2"), MU_RING_CHANGE_ADDRESSES, 0, {NULL, "::2"}};
    struct scenario abort = {NULL, ONE("::2"), MU_RING_ABORT_ROTATION, NONE, {0}};

    for (int cut = 0; cut < 10 << NODES; cut++) {
        struct world world = world_make(ONE("::2"));

        (void)command_run(&world, &scenarios[CHANGE], cut >> NODES, cut & ALL);
        completion_assert(&world, &back);
        (void)command_run(&world, &scenarios[ROTATE], cut >> NODES, cut & ALL);
        if (!runs_new_key(&world)) {
            completion_assert(&world, &abort);
        } else if (world.nodes[0].next_key) {
            ck_assert_int_eq(command_finish(&world, &abort), MU_RING_REFUSE);
        }
    }
}
END_TEST

START_TEST(the_last_working_link_stays)
{
    struct world world = world_make(ONE("::2"));

    ck_assert_int_eq(command_run(&world, &scenarios[REMOVE], 0, ALL), MU_RING_REFUSE);
    world.nodes[2].faults[1] = "is not connected";
    ck_assert_int_eq(command_finish(&world, &scenarios[CHANGE]), MU_RING_WAIT);
    ck_assert_str_eq(world.nodes[0].file.addresses[0], "::1,::2,::3");
    ck_assert_int_eq(command_finish(&world, &scenarios[ROTATE]), MU_RING_REFUSE);
    world = world_make(TWO("1::2"));
    world.nodes[2].faults[1] = "is not connected";
    ck_assert_int_eq(command_run(&world, &scenarios[REMOVE], 0, ALL), MU_RING_WAIT);
}
END_TEST

START_TEST(link_0_stays_if_the_token_timeout_depends_on_it)
{
    struct scenario move = {NULL, NULL, MU_RING_CHANGE_ADDRESSES, 0, {"1::1", "1::2", "1::3"}};
    struct scenario other = {NULL, NULL, MU_RING_REMOVE_LINK, 1, {0}};
    struct world world = world_make(TWO("1::2") "totem {\ntoken_coefficient: 200\n}\n");

    ck_assert_int_eq(command_run(&world, &scenarios[REMOVE], 0, ALL), MU_RING_REFUSE);
    ck_assert_int_eq(command_finish(&world, &move), MU_RING_DONE);
    ck_assert_int_eq(command_finish(&world, &other), MU_RING_DONE);
}
END_TEST

START_TEST(files_that_were_edited_are_repaired_or_refused)
{
    struct world world = world_make(ONE("::2"));

    world.is_forced = true;
    file_write(&world, 1, ONE("::9"));
    ck_assert_int_eq(command_finish(&world, &scenarios[ADD]), MU_RING_REFUSE);
    completion_assert(&world, &scenarios[CHANGE]);
    world = world_make(ONE("::2"));
    world.nodes[1].has_reload_failed = true;
    ck_assert_int_eq(command_run(&world, &scenarios[ADD], 0, ALL), MU_RING_RELOAD);
    world.nodes[1].key = "other";
    ck_assert_int_eq(command_finish(&world, &scenarios[ADD]), MU_RING_REFUSE);
    completion_assert(&world, &scenarios[ROTATE]);
    file_write(&world, 1, ONE("::2") "totem {\ntoken: 1\n}\n");
    ck_assert_int_eq(command_finish(&world, &scenarios[ADD]), MU_RING_REFUSE);
}
END_TEST

START_TEST(an_unsafe_rotation_is_refused)
{
    static const char *const texts[] = {ONE("::2") "totem {\ncrypto_cipher: none\n}\n",
                                        ONE("::2") "totem {\nkey: x\n}\n",
                                        ONE("::2") "quorum {\ntwo_node: 1\nwait_for_all: 0\n}\n"};
    struct world world = world_make(texts[_i]);

    ck_assert_int_eq(command_run(&world, &scenarios[ROTATE], 0, ALL), MU_RING_REFUSE);
}
END_TEST

START_TEST(no_node_that_would_run_alone_is_left_out)
{
    struct world world = world_make(ONE("::2") "quorum {\ntwo_node: 1\nwait_for_all: 0\n}\n");

    world.is_forced = true;
    world.nodes[1].presence = MU_RING_DOWN;
    ck_assert_int_eq(command_run(&world, &scenarios[CHANGE], 0, ALL), MU_RING_REFUSE);
    ck_assert_int_eq(command_finish(&world, &scenarios[ADD]), MU_RING_DONE);
    ck_assert_int_eq(command_run(&world, &scenarios[REMOVE], 0, ALL), MU_RING_REFUSE);
}
END_TEST

START_TEST(a_node_joins_a_cluster_without_link_0)
{
    const struct mu_ringconf_node node = {.name = "n4", .id = 4, .addresses = {"1::4"}};
    struct mu_ringconf conf;
    char *text;

    ck_assert_int_eq(mu_ringconf_add_node(&arena, SECOND, &node, &text, NULL), 0);
    ck_assert_ptr_nonnull(strstr(text, "ring1_addr: 1::4"));
    mu_ringconf_read(&arena, text, &conf);
    ck_assert_int_eq(mu_ringconf_links_count(&conf), 1);
    ck_assert_str_eq(conf.nodes[0].addresses[0], "1::1");
    ck_assert_int_eq(mu_ringconf_get_link_port(&arena, TWO("1::2"), 0), 6000);
    ck_assert_int_eq(mu_ringconf_get_link_port(&arena, TWO("1::2"), 1), 5406);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("ring_change");
    TCase *tcase = tcase_create("ring_change");
    SRunner *runner = srunner_create(suite);
    int failed;

    mu_arena_init(&arena, 1 << 30);
    tcase_set_timeout(tcase, 0);
    tcase_add_loop_test(tcase, a_repeated_command_completes_after_any_interruption, 0,
                        MU_COUNT(scenarios));
    tcase_add_loop_test(tcase, nothing_changes_while_a_node_is_away, 0, MU_COUNT(scenarios));
    tcase_add_test(tcase, an_interrupted_change_can_be_taken_back);
    tcase_add_test(tcase, the_last_working_link_stays);
    tcase_add_test(tcase, link_0_stays_if_the_token_timeout_depends_on_it);
    tcase_add_test(tcase, files_that_were_edited_are_repaired_or_refused);
    tcase_add_loop_test(tcase, an_unsafe_rotation_is_refused, 0, 3);
    tcase_add_test(tcase, no_node_that_would_run_alone_is_left_out);
    tcase_add_test(tcase, a_node_joins_a_cluster_without_link_0);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    mu_arena_done(&arena);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
