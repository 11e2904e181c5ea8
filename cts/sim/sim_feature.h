/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SIM_FEATURE_H
#define MU_SIM_FEATURE_H

/* Sim feature: selects the features of a run, and counts which pairs were active together.
 *
 * This is swarm testing (Groce et al., 2012). To add a feature, give it a constant here and a row
 * in sim_feature.c, draw from mu_sim_feature_init_prng(), and call mu_sim_feature_note() where it
 * takes effect. Steps after the recovery from the faults belong in has_next_stage().
 *
 * Invariant: a feature that is off draws no number and queues no event. A seed with a given set
 * of features therefore keeps its trace when other features are added. */

#include <stdbool.h>
#include <stdint.h>

#include "base/prng.h"

struct mu_sim;
struct mu_sim_options;

/* cts/README describes them. A feature follows those that it requires or excludes. */
enum mu_sim_feature {
    MU_SIM_VOTES,
    MU_SIM_QDEVICE,
    MU_SIM_GUARDS,
    MU_SIM_SBD,
    MU_SIM_REMOTE,
    MU_SIM_JOBS,
    MU_SIM_TICKETS,
    MU_SIM_UPGRADE,
    MU_SIM_FORCE,
    MU_SIM_ALERTS,
    MU_SIM_AGENTS,
    MU_SIM_VERDICT,
    MU_SIM_UPDATE,
    MU_SIM_BALANCE,
    MU_SIM_DRILL,
    MU_SIM_PAIRED_COUNT, /* The others are variants, and are not in the table of pairs. */
    MU_SIM_NODE_LOSS = MU_SIM_PAIRED_COUNT,
    MU_SIM_DRIFT,
    MU_SIM_ROOM,
    MU_SIM_STATELESS,
    MU_SIM_BACKOFF,
    MU_SIM_HEALTH,
    MU_SIM_MACHINES,
    MU_SIM_GUEST_REMOVAL,
    MU_SIM_JOB_OPTIONS,
    MU_SIM_JOB_LOADS,
    MU_SIM_JOB_WIDE,
    MU_SIM_LOST_VOTER,
    MU_SIM_TYPO,
    MU_SIM_DRAIN,
    MU_SIM_ALL_SCENES,
    MU_SIM_LATE_QUORUM,
    MU_SIM_THOUSAND,
    MU_SIM_BLIND_MAJORITY,
    MU_SIM_PREVIEW,
    MU_SIM_LONG_TOKEN,
    MU_SIM_FEATURES_COUNT,
};

/* A set of features has one bit for each. Those in neither set are drawn. */
struct mu_sim_feature_choice {
    uint64_t on;
    uint64_t off;
};

struct mu_sim_feature_text {
    char text[512];
};

/* The number of runs in which both features were active. Processes can share it. */
struct mu_sim_feature_pairs {
    uint32_t counts[MU_SIM_PAIRED_COUNT][MU_SIM_PAIRED_COUNT];
};

/* Adds the comma-separated names, or "none", to '*set'. Returns false if a name is unknown. */
bool mu_sim_feature_parse(const char *names, uint64_t *set);
struct mu_sim_feature_text mu_sim_feature_format(uint64_t set);

/* Adds what the features that are on require and exclude. Returns the features that would have
 * to be both on and off. */
uint64_t mu_sim_feature_resolve(struct mu_sim_feature_choice *choice);

/* Returns the features of 'seed' for a resolved choice. */
uint64_t mu_sim_feature_draw(uint64_t seed, struct mu_sim_feature_choice choice);

bool mu_sim_has(const struct mu_sim_options *options, enum mu_sim_feature feature);

/* Returns the ID of the machine on which a node runs after that many boots. */
uint64_t mu_sim_feature_machine_id(const struct mu_sim_options *options, uint64_t boots_count);

/* Starts a stream of random numbers that belongs to 'feature' alone. */
void mu_sim_feature_init_prng(struct mu_prng *prng, uint64_t seed, enum mu_sim_feature feature);

/* Records that the feature has had an effect in this run. To be drawn is not enough. */
void mu_sim_feature_note(struct mu_sim *sim, enum mu_sim_feature feature);

void mu_sim_feature_count_pairs(struct mu_sim_feature_pairs *pairs, uint64_t active);

/* Returns the two features of a possible pair that has fewer than 'count_min' runs, or 0. */
uint64_t mu_sim_feature_find_rare_pair(const struct mu_sim_feature_pairs *pairs,
                                       uint32_t count_min);

/* Prints the table. Returns false if a possible pair has fewer than 'count_min' runs. */
bool mu_sim_feature_report_pairs(const struct mu_sim_feature_pairs *pairs, uint32_t count_min);

#endif /* MU_SIM_FEATURE_H */
