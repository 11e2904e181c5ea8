/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/sim/sim_feature.h"

#include <stdio.h>
#include <string.h>

#include "base/digest.h"
#include "cts/sim/sim.h"

#define BIT(feature) (UINT64_C(1) << (feature))

/* A run with few features is fast, and lets no feature mask a fault of another. */
static const struct {
    const char *name;
    uint32_t per_thousand; /* Of the runs in which it is possible. */
    uint64_t required;
    uint64_t excluded;
} features[MU_SIM_FEATURES_COUNT] = {
    [MU_SIM_VOTES] = {"votes", 220, 0, 0},
    [MU_SIM_QDEVICE] = {"qdevice", 300, 0, BIT(MU_SIM_VOTES)},
    [MU_SIM_GUARDS] = {"guards", 400, 0, 0},
    [MU_SIM_SBD] = {"sbd", 500, BIT(MU_SIM_GUARDS), 0},
    [MU_SIM_REMOTE] = {"remote", 200, 0, 0},
    [MU_SIM_JOBS] = {"jobs", 300, 0, 0},
    [MU_SIM_TICKETS] = {"tickets", 250, 0, 0},
    [MU_SIM_UPGRADE] = {"upgrade", 270, 0, 0},
    [MU_SIM_FORCE] = {"force", 270, 0, 0},
    [MU_SIM_ALERTS] = {"alerts", 220, 0, 0},
    [MU_SIM_AGENTS] = {"agents", 250, 0, 0},
    [MU_SIM_VERDICT] = {"verdict", 220, 0, 0},
    [MU_SIM_UPDATE] = {"update", 200, 0, 0},
    [MU_SIM_BALANCE] = {"balance", 200, 0, 0},
    [MU_SIM_DRILL] = {"drill", 270, 0, 0},
    [MU_SIM_NODE_LOSS] = {"node-loss", 500, BIT(MU_SIM_GUARDS), 0},
    [MU_SIM_DRIFT] = {"drift", 500, BIT(MU_SIM_GUARDS), 0},
    [MU_SIM_ROOM] = {"room", 500, BIT(MU_SIM_FORCE), 0},
    [MU_SIM_STATELESS] = {"stateless", 150, 0, 0},
    [MU_SIM_BACKOFF] = {"backoff", 300, 0, 0},
    [MU_SIM_HEALTH] = {"health", 100, 0, 0},
    [MU_SIM_MACHINES] = {"machines", 250, 0, 0},
    [MU_SIM_GUEST_REMOVAL] = {"guest-removal", 300, BIT(MU_SIM_REMOTE), 0},
    [MU_SIM_JOB_OPTIONS] = {"job-options", 500, BIT(MU_SIM_JOBS), 0},
    [MU_SIM_JOB_LOADS] = {"job-loads", 250, BIT(MU_SIM_JOBS), 0},
    [MU_SIM_JOB_WIDE] = {"job-wide", 500, BIT(MU_SIM_JOBS), 0},
    [MU_SIM_LOST_VOTER] = {"lost-voter", 300, BIT(MU_SIM_UPDATE), 0},
    [MU_SIM_TYPO] = {"typo", 100, 0, BIT(MU_SIM_UPGRADE)},
    [MU_SIM_DRAIN] = {"drain", 100, 0, 0},
    [MU_SIM_ALL_SCENES] = {"all-scenes", 350, 0, 0},
    [MU_SIM_LATE_QUORUM] = {"late-quorum", 150, 0, BIT(MU_SIM_ALL_SCENES)},
    [MU_SIM_THOUSAND] = {"thousand", 0, BIT(MU_SIM_REMOTE),
                         BIT(MU_SIM_VOTES) | BIT(MU_SIM_QDEVICE)},
    [MU_SIM_BLIND_MAJORITY] = {"blind-majority", 0, BIT(MU_SIM_FORCE), 0},
    [MU_SIM_PREVIEW] = {"preview", 300, 0,
                        BIT(MU_SIM_VERDICT) | BIT(MU_SIM_BALANCE) | BIT(MU_SIM_FORCE) |
                            BIT(MU_SIM_THOUSAND)},
    [MU_SIM_LONG_TOKEN] = {"long-token", 100, 0, 0},
};

bool
mu_sim_feature_parse(const char *names, uint64_t *set)
{
    if (strcmp(names, "none") == 0) {
        return true;
    }
    do {
        size_t length = strcspn(names, ",");
        uint32_t i = 0;

        while (strlen(features[i].name) != length || memcmp(features[i].name, names, length) != 0) {
            if (++i == MU_SIM_FEATURES_COUNT) {
                return false;
            }
        }
        *set |= BIT(i);
        names += length;
    } while (*names++);
    return true;
}

struct mu_sim_feature_text
mu_sim_feature_format(uint64_t set)
{
    struct mu_sim_feature_text names = {"none"};
    size_t length = 0;

    for (uint32_t i = 0; i < MU_SIM_FEATURES_COUNT; i++) {
        if (set & BIT(i)) {
            (void)mu_text_format(names.text + length, sizeof(names.text) - length, "%s%s",
                                 length > 0 ? "," : "", features[i].name);
            length = strlen(names.text);
        }
    }
    return names;
}

uint64_t
mu_sim_feature_resolve(struct mu_sim_feature_choice *choice)
{
    for (uint32_t i = MU_SIM_FEATURES_COUNT; i-- > 0;) {
        if (choice->on & BIT(i)) {
            choice->on |= features[i].required;
            choice->off |= features[i].excluded;
        }
    }
    return choice->on & choice->off;
}

/* The name, unlike the constant, stays the same when a feature is inserted. */
void
mu_sim_feature_init_prng(struct mu_prng *prng, uint64_t seed, enum mu_sim_feature feature)
{
    const char *name = features[feature].name;

    mu_prng_init(prng, seed);
    mu_prng_init(prng, mu_prng_next(prng) ^ mu_digest_of(name, strlen(name)).low);
}

uint64_t
mu_sim_feature_draw(uint64_t seed, struct mu_sim_feature_choice choice)
{
    uint64_t set = choice.on;

    for (uint32_t i = 0; i < MU_SIM_FEATURES_COUNT; i++) {
        struct mu_prng prng;

        mu_sim_feature_init_prng(&prng, ~seed, (enum mu_sim_feature)i);
        if (!(features[i].required & ~set) && !(features[i].excluded & set) &&
            mu_sim_world_chance(&prng, features[i].per_thousand)) {
            set |= BIT(i) & ~choice.off;
        }
    }
    return set;
}

bool
mu_sim_has(const struct mu_sim_options *options, enum mu_sim_feature feature)
{
    return (options->features & BIT(feature)) != 0;
}

uint64_t
mu_sim_feature_machine_id(const struct mu_sim_options *options, uint64_t boots_count)
{
    return mu_sim_has(options, MU_SIM_MACHINES) ? 1 + boots_count / 2 : 0;
}

void
mu_sim_feature_note(struct mu_sim *sim, enum mu_sim_feature feature)
{
    sim->active_features |= sim->options.features & BIT(feature);
}

void
mu_sim_feature_count_pairs(struct mu_sim_feature_pairs *pairs, uint64_t active)
{
    for (uint32_t row = 0; row < MU_SIM_PAIRED_COUNT; row++) {
        for (uint32_t column = 0; column <= row; column++) {
            __atomic_add_fetch(&pairs->counts[row][column],
                               (uint32_t)(active >> row & active >> column & 1), __ATOMIC_RELAXED);
        }
    }
}

static bool
is_possible(uint32_t first, uint32_t second)
{
    struct mu_sim_feature_choice choice = {.on = BIT(first) | BIT(second)};

    return mu_sim_feature_resolve(&choice) == 0;
}

uint64_t
mu_sim_feature_find_rare_pair(const struct mu_sim_feature_pairs *pairs, uint32_t count_min)
{
    for (uint32_t row = 0; row < MU_SIM_PAIRED_COUNT; row++) {
        for (uint32_t column = 0; column < row; column++) {
            if (is_possible(row, column) && pairs->counts[row][column] < count_min) {
                return BIT(row) | BIT(column);
            }
        }
    }
    return 0;
}

bool
mu_sim_feature_report_pairs(const struct mu_sim_feature_pairs *pairs, uint32_t count_min)
{
    uint32_t rare_count = 0;

    printf("runs in which both features were active:\n%8s", "");
    for (uint32_t column = 0; column < MU_SIM_PAIRED_COUNT; column++) {
        printf("%7s ", features[column].name);
    }
    for (uint32_t row = 0; row < MU_SIM_PAIRED_COUNT; row++) {
        printf("\n%-8s", features[row].name);
        for (uint32_t column = 0; column <= row; column++) {
            uint32_t count = pairs->counts[row][column];

            if (is_possible(row, column)) {
                printf("%7u%c", count, count < count_min ? '!' : ' ');
                rare_count += count < count_min;
            } else {
                printf("%7s ", "-");
            }
        }
    }
    printf("\n");
    if (rare_count > 0) {
        printf("FAILED: %u pairs (!) were active in fewer than %u runs; run more seeds, or raise "
               "the probabilities in cts/sim/sim_feature.c\n",
               rare_count, count_min);
    }
    return rare_count == 0;
}
