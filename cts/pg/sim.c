/* SPDX-License-Identifier: GPL-2.0-or-later */

/* Runs seeds: a new cluster, random faults, then a calm period in which it must recover. */

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "base/array.h"
#include "cts/pg/world.h"

enum { SEEDS_DEFAULT = 3000, FAULT_TICKS = 6000, CALM_TICKS = 30000 };

enum { RELOAD_EVENTS = 3 << 7 }; /* The last two of event_run(). */

struct world world;
static bool prints_story;
static uint64_t intervention;
static bool combines; /* Two kinds of intervention in a run. */

unsigned
random_below(unsigned bound)
{
    return (unsigned)((mu_prng_next(&world.prng) >> 32) * bound >> 32);
}

void
story_print(const struct node *node, const char *format, ...)
{
    const struct entry *end = node->data.end;
    va_list arguments;

    if (!prints_story) {
        return;
    }
    printf("%5u n%" PRIu64 " %" PRIu64 "/%" PRIu64 " ", world.tick, node->bit,
           end ? end->timeline : 0, end ? end->position : 0);
    va_start(arguments, format);
    vprintf(format, arguments);
    va_end(arguments);
    putchar('\n');
}

void
invariant_check(bool holds, const struct node *node, const char *violation)
{
    if (!holds && !world.has_failed) {
        printf("seed %" PRIu64 ": %s (n%" PRIu64 ", tick %u)\n", world.seed, violation, node->bit,
               world.tick);
        world.has_failed = true;
    }
}

static void
event_run(struct node *node)
{
    static void (*const events[])(struct node *) = {
        agent_decide,  agent_act,    cluster_read,         scheduler_run,           server_receive,
        server_replay, server_reply, server_reload_sender, server_run_checkpointer,
    };
    const unsigned kind = random_below(MU_COUNT(events));

    world.tick++;
    if (node->is_on && (world.is_calm || !(node->delayed >> kind & 1) ||
                        random_below(world.seed % 5 < 2 ? 300 : 20) == 0)) {
        events[kind](node);
    }
}

static struct node *
node_choose(void)
{
    return &world.nodes[random_below((unsigned)(world.end - world.nodes))];
}

/* Returns the primary if every other node streams from it and could replace it. */
static struct node *
redundant_primary_find(void)
{
    const bool is_quorum =
        world.settings.is_quorum && !world.settings.is_async && world.end - world.nodes > 2;

    if (world.record.holders != world.all || world.record.is_async != world.settings.is_async ||
        world.record.is_quorum != is_quorum) {
        return NULL;
    }
    struct node *primary = &world.nodes[__builtin_ctzll(world.record.primary)];

    for (struct node *node = world.nodes; node < world.end; node++) {
        if (node->process.step.action != MU_PG_WAIT || node->process.is_promoting ||
            node->is_promotion_forced ||
            (node != primary && (node->server.upstream != primary || !node->is_eligible))) {
            return NULL;
        }
    }
    return primary;
}

/* Returns whether the cluster has become redundant, and has acknowledged a new commit. */
static bool
calm_run(void)
{
    bool has_written = false;

    world.is_calm = true;
    world.is_unmanaged = false;
    world.is_commit_weak = false;
    world.settings.async_nodes = 0;
    for (struct node *node = world.nodes; node < world.end; node++) {
        fault_repair(node);
    }
    for (unsigned i = 0; i < CALM_TICKS && !world.has_failed; i++) {
        struct node *primary = redundant_primary_find();

        if (primary && !has_written) {
            server_commit(primary);
            has_written = true;
        } else if (primary && !primary->server.pending) {
            return true;
        }
        event_run(node_choose());
    }
    return false;
}

static void
faults_run(void)
{
    const uint64_t kinds = faults_choose(intervention) | (combines ? faults_choose(0) : 0);
    const unsigned interval = 4U << random_below(5);

    world.is_calm = false;
    for (unsigned i = 0; i < FAULT_TICKS && !world.has_failed; i++) {
        struct node *node = node_choose();
        const unsigned draw = random_below(600);

        if (draw < 16) {
            server_commit(node);
        } else if (draw < 20) {
            fault_repair(node);
        } else if (draw < 22) {
            node->delayed = mu_prng_next(&world.prng);
            node->delayed &= (node->delayed >> 16 & node->delayed >> 32) | RELOAD_EVENTS;
        } else if (draw < 24) {
            cluster_deliver(node);
            cluster_flush(node);
        } else if (draw < 24 + 600 / interval) {
            fault_inject(node, kinds);
        }
        /* Most defects need a fault in the middle of a step or of a promotion. */
        if (world.seed % 2 && (node->process.part == 1 || node->process.is_promoting) &&
            random_below(12) == 0) {
            fault_inject(node_choose(), kinds);
        }
        event_run(node);
        holders_check(&world.record);
        holders_check(&world.durable);
    }
}

static void
world_init(uint64_t seed)
{
    struct node *first = world.nodes;

    memset(&world, 0, sizeof(world));
    world.seed = seed;
    mu_prng_init(&world.prng, seed);
    world.end = world.nodes + 2 + random_below(NODES_MAX - 1);
    world.settings.is_async = random_below(6) == 0;
    world.settings.is_quorum = random_below(3) != 0;
    world.settings.blocks = random_below(3) == 0;
    for (struct node *node = world.nodes; node < world.end; node++) {
        node->index = (unsigned)(node - world.nodes);
        node->bit = UINT64_C(1) << node->index;
        world.all |= node->bit;
    }
    first->data =
        (struct data){.directory = MU_PG_DATABASE, .system_id = SYSTEM_ID, .newest_timeline = 1};
    first->data.checkpoint = first->data.end = wal_append(NULL, 1);
    first->is_promotion_forced = true;
    story_print(first, "without_standby=%s", world.settings.blocks ? "block" : "continue");
}

static bool
has_provable_holder(void)
{
    const mu_pg_nodes holders = world.record.holders & ~world.altered;
    unsigned voters_count = 0;

    for (struct node *node = world.nodes; node < world.end; node++) {
        voters_count += (holders & node->bit) && node->server.is_responding;
    }
    return world.record.is_quorum ? (holders & world.record.primary) || voters_count >= 2
                                  : holders != 0;
}

static bool
seed_run(uint64_t seed)
{
    world_init(seed);
    invariant_check(calm_run(), world.nodes, "stuck: a new cluster does not become redundant");
    world.was_redundant = !world.settings.is_async;
    for (struct node *node = world.nodes; node < world.end; node++) {
        node->backup = node->data;
    }
    faults_run();
    bool is_redundant = calm_run();
    const bool may_force = !has_provable_holder();

    for (struct node *node = world.nodes; node < world.end; node++) {
        if (!is_redundant && may_force && !world.has_failed) {
            story_print(node, "needs a forced promotion");
            node->is_promotion_forced = true;
            is_redundant = calm_run();
        }
    }
    invariant_check(is_redundant, world.nodes, "stuck: redundancy does not return");
    return !world.has_failed;
}

int
main(int argc, char **argv)
{
    uint64_t first = 1;
    uint64_t last = SEEDS_DEFAULT;
    uint64_t failures = 0;

    for (int i = 1; i < argc; i++) {
        char *rest = argv[i];

        if (mu_text_equal(argv[i], "--story")) {
            prints_story = true;
            continue;
        }
        if (mu_text_equal(argv[i], "--combine")) {
            combines = true;
            continue;
        }
        if (mu_text_equal(argv[i], "--with") && i + 1 < argc && faults_find(argv[i + 1])) {
            intervention |= faults_find(argv[++i]);
            continue;
        }
        if (mu_text_equal(argv[i], "--seeds") && i + 1 < argc) {
            first = strtoull(argv[++i], &rest, 10);
            last = *rest == '-' ? strtoull(rest + 1, &rest, 10) : first;
        }
        if (*rest || last < first) {
            (void)fputs("usage: sim [--story] [--combine] [--with FAULT] [--seeds FIRST[-LAST]]\n",
                        stderr);
            return 2;
        }
    }
    for (uint64_t i = 0; i <= last - first; i++) {
        failures += !seed_run(first + i);
    }
    printf("%" PRIu64 " seeds, %" PRIu64 " failed\n", last - first + 1, failures);
    return failures > 0;
}
