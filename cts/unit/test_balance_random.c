/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Balances generated clusters with random load until no move is left.
 *
 * Usage: test_balance_random [COUNT [FIRST_SEED]]
 *
 * No move may be reversed, stop what does not allow it (balance_world.c), lower the failure
 * tolerance, go to a node of unknown load, or make the worst node worse. */

#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/prng.h"
#include "base/text.h"
#include "cts/unit/balance_world.h"
#include "whatif/verdict.h"

enum { MOVES_MAX = 40 };

static unsigned clusters_count = 300;
static unsigned first_seed = 1;
static struct world world;
static struct mu_prng prng;
static struct {
    unsigned moves, overloaded, relieved, saturated, obstacles[MU_CODES_COUNT];
} tally;

static unsigned
draw(unsigned count)
{
    return (unsigned)(mu_prng_next(&prng) % count);
}

static void
resource_add(struct mu_text_buffer *text, const char *id, bool has_needs)
{
    static const char *const metas[] = {"",
                                        "meta balance=true",
                                        "meta balance=true",
                                        "meta balance=true",
                                        "meta allow-migrate=true",
                                        "meta allow-migrate=true",
                                        "meta allow-migrate=true",
                                        "meta allow-migrate=true balance=false"};

    mu_text_buffer_add(text, "primitive %s ocf:heartbeat:Dummy %s", id, metas[draw(8)]);
    mu_text_buffer_add(text, has_needs ? " utilization slots=%u\n" : "\n", 1 + draw(4));
}

static void
constraint_add(struct mu_text_buffer *text, unsigned service)
{
    static const char *const scores[] = {"inf", "inf", "-inf", "200"};
    const unsigned other = draw(service);

    switch (draw(10)) {
    case 0:
    case 1:
        mu_text_buffer_add(text, "colocation c%u %s: s%u s%u\n", service, scores[draw(4)], service,
                           other);
        break;
    case 2:
        mu_text_buffer_add(text, "order o%u Mandatory: s%u s%u\n", service, other, service);
        break;
    case 3:
        mu_text_buffer_add(text, "location l%u s%u %s: n%u\n", service, service,
                           draw(2) ? "-inf" : "150", 1 + draw(world.nodes_count));
        break;
    default:
        break;
    }
}

/* Preferences put the services on random nodes, and are then deleted. */
static void
config_generate(void)
{
    const unsigned count = 3 + draw(10);
    const bool has_needs = draw(4) == 0;
    struct mu_text_buffer text;
    struct mu_text_buffer undo;

    mu_text_buffer_init(&text, &world.arena);
    mu_text_buffer_init(&undo, &world.arena);
    mu_text_buffer_add(&text, "primitive power stonith:fence_dummy\nproperty balance=auto\n%s%s%s",
                       draw(8) ? "rsc_defaults resource-stickiness=100\n" : "",
                       has_needs ? "property placement-strategy=utilization\n" : "",
                       draw(4) ? "" : "primitive c ocf:heartbeat:Dummy\nclone everywhere c\n");
    for (unsigned i = 0; i < world.nodes_count && has_needs; i++) {
        mu_text_buffer_add(&text, "node %u: n%u utilization slots=%u\n", i + 1, i + 1,
                           count * 3 / (world.nodes_count - 1) + draw(4));
    }
    for (unsigned i = 0; i < count; i++) {
        if (draw(5) == 0) {
            resource_add(&text, mu_text_make(&world.arena, "a%u", i), has_needs);
            resource_add(&text, mu_text_make(&world.arena, "b%u", i), false);
            mu_text_buffer_add(&text, "group s%u a%u b%u\n", i, i, i);
        } else {
            resource_add(&text, mu_text_make(&world.arena, "s%u", i), has_needs);
        }
        if (i > 0) {
            constraint_add(&text, i);
        }
        mu_text_buffer_add(&text, "location p%u s%u 500: n%u\n", i, i,
                           1 + draw(1 + draw(world.nodes_count)));
        mu_text_buffer_add(&undo, "delete p%u\n", i);
    }
    world_configure(&world, text.data);
    world_configure(&world, undo.data);
}

static void
cluster_generate(unsigned seed)
{
    unsigned scale;

    mu_prng_init(&prng, seed);
    world_init(&world, 2 + draw(4));
    config_generate();
    world.is_max_min = draw(2);
    scale = 800 + draw(3200);
    for (uint32_t i = 0; i < world.nodes_count; i++) {
        world.capacity[i] = (struct world_demand){.cpu_milli = 2000 * (1 + (int32_t)draw(4)),
                                                  .memory_mib = 8192 << draw(3)};
        world.foreign[i] = (struct world_demand){.cpu_milli = (int32_t)draw(draw(4) ? 200 : 2500),
                                                 .memory_mib = 256 + (int32_t)draw(1024)};
        world.is_unknown[i] = draw(12) == 0;
    }
    for (uint32_t i = 0; i < world.snapshot.config->resources_count; i++) {
        if (world.snapshot.config->resources[i].agent_class != MU_AGENT_FENCE) {
            world.demand[i] = (struct world_demand){.cpu_milli = (int32_t)draw(scale),
                                                    .memory_mib = (int32_t)draw(3000)};
        }
    }
}

/* Returns the true demand on the worst node, in thousandths of the overload limit. With
 * max-min sharing, no report bounds what the largest resource hides, so demand beyond the
 * capacity does not count. */
static int64_t
worst_find(void)
{
    int64_t worst = 0;

    for (uint32_t i = 0; i < world.nodes_count; i++) {
        const struct world_demand total = world_total(&world, i);
        const struct world_demand capacity = world.capacity[i];
        const int64_t cpu_milli = world.is_max_min && total.cpu_milli > capacity.cpu_milli
                                      ? capacity.cpu_milli
                                      : total.cpu_milli;
        const int64_t cpu = cpu_milli * 100000 / 80 / capacity.cpu_milli;
        const int64_t memory = (int64_t)total.memory_mib * 100000 / 90 / capacity.memory_mib;

        worst = cpu > worst ? cpu : worst;
        worst = memory > worst ? memory : worst;
    }
    return worst;
}

static struct mu_verdict_summary
tolerance_find(void)
{
    const struct mu_snapshot *copy =
        mu_arena_copy(&world.arena, &world.snapshot, sizeof(world.snapshot));

    return mu_verdict_assess(&world.arena, mu_audit_make(&world.arena, copy));
}

static void
move_check(unsigned seed, const struct mu_balance_input *input, const struct mu_balance_move *move)
{
    const struct mu_verdict_summary before = tolerance_find();
    const int64_t worst = worst_find();
    struct mu_verdict_summary after;

    ck_assert_msg(mu_loads_find(&input->loads, move->to.node), "seed %u: unknown target", seed);
    for (uint32_t i = 0; i < input->history.count; i++) {
        const struct mu_balance_move *earlier = &input->history.items[i].move;

        ck_assert_msg(strcmp(earlier->from.node, move->to.node) != 0 ||
                          !mu_balance_has_member(move, earlier->resource),
                      "seed %u: %s returns to %s", seed, earlier->resource, move->to.node);
    }
    world_move(&world, move, "root");
    after = tolerance_find();
    ck_assert_msg(after.verdict->tolerates >= before.verdict->tolerates &&
                      after.lost_nodes <= before.lost_nodes &&
                      after.lost_pairs <= before.lost_pairs,
                  "seed %u: the tolerance drops", seed);
    ck_assert_msg(worst_find() <= worst, "seed %u: the worst node goes from %lld to %lld", seed,
                  (long long)worst, (long long)worst_find());
    tally.moves++;
    tally.saturated += move->metric == MU_BALANCE_CPU && move->from.before == 100;
}

/* Odd seeds apply whole lists, as "muster balance --apply" does; even ones single moves.
 * Half of the clusters wait so long between rounds that no rest time protects a move. */
static void
cluster_balance(unsigned seed)
{
    const bool was_overloaded = worst_find() >= 1000;
    const struct mu_balance *balance;

    do {
        struct mu_balance_input input = world_input(&world);

        input.moves_max = seed % 2 ? 0 : 1;
        balance = mu_balance_choose_moves(&world.arena, &input);
        for (uint32_t i = 0; i < balance->moves_count; i++) {
            move_check(seed, &input, &balance->moves[i]);
        }
        ck_assert_msg(world.revisions_count < MOVES_MAX, "seed %u: no fixed point", seed);
        world.snapshot.now_ms +=
            (int64_t)WORLD_HOLD_MS * (seed % 4 < 2 ? MU_BALANCE_REST_HOLDS : MU_BALANCE_DAY_HOLDS);
    } while (balance->moves_count > 0);
    for (uint32_t i = 0; i < balance->obstacles_count; i++) {
        ck_assert_ptr_nonnull(balance->obstacles[i].remedies.advice);
        tally.obstacles[balance->obstacles[i].code]++;
    }
    tally.overloaded += was_overloaded;
    tally.relieved += was_overloaded && worst_find() < 1000;
}

START_TEST(generated_clusters)
{
    for (unsigned seed = first_seed; seed < first_seed + clusters_count; seed++) {
        cluster_generate(seed);
        cluster_balance(seed);
        world_done(&world);
    }
    printf("%u clusters, %u overloaded, %u fully relieved; %u moves, %u off saturated nodes\n",
           clusters_count, tally.overloaded, tally.relieved, tally.moves, tally.saturated);
    for (enum mu_code i = 0; i < MU_CODES_COUNT; i++) {
        if (tally.obstacles[i] > 0) {
            printf("  remaining obstacle %s: %u\n", mu_diagnostic_code_name(i), tally.obstacles[i]);
        }
    }
    (void)fflush(stdout);
    ck_assert_uint_ge(tally.moves, clusters_count / 5);
    ck_assert_uint_ge(tally.saturated, clusters_count / 10);
}
END_TEST

int
main(int argc, char **argv)
{
    Suite *suite = suite_create("balance_random");
    TCase *all = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    clusters_count = argc > 1 ? (unsigned)strtoul(argv[1], NULL, 10) : clusters_count;
    first_seed = argc > 2 ? (unsigned)strtoul(argv[2], NULL, 10) : first_seed;
    tcase_set_timeout(all, 0);
    tcase_add_test(all, generated_clusters);
    suite_add_tcase(suite, all);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
