/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SIM_PARTIAL_H
#define MU_SIM_PARTIAL_H

/* Sim partial: resources whose agents are installed on some nodes only.
 *
 * They are named x0, x1, ... Operators add and delete them, and change their
 * agents and their resource-discovery. This module also checks invariant S9:
 * none of that makes a stop fail, or sends an operation to a node where
 * discovery was always off.
 *
 * Invariant: every agent of a resource is installed on at least one of its home
 * nodes. */

#include <stdbool.h>
#include <stdint.h>

#include "base/prng.h"
#include "base/text.h"
#include "node/effect.h"

struct mu_sim;
struct mu_sim_wishes;

enum { MU_SIM_PARTIALS_MAX = 3, MU_SIM_PARTIAL_AGENTS = 3 };

/* What keeps a resource on its home nodes. */
enum mu_sim_confinement {
    MU_SIM_CONFINED_BY_AGENT, /* No constraint: its agents are missing
                                 elsewhere. */
    MU_SIM_CONFINED_BY_BAN,
    MU_SIM_CONFINED_BY_NEVER, /* A ban with resource-discovery=never. */
    MU_SIM_CONFINED_BY_EXCLUSIVE,
};

struct mu_sim_partial { /* In one version of the configuration. */
    bool exists;
    bool is_stopped;
    uint32_t agent;
    enum mu_sim_confinement confinement;
};

struct mu_sim_partial_site { /* For the whole run. Masks have a bit for each
                                node. */
    uint32_t home_mask;
    uint32_t installed_masks[MU_SIM_PARTIAL_AGENTS];
    /* Where the last operation was a stop whose failure the cluster ignores. */
    uint32_t leftover_mask;
    bool is_undiscovered; /* Every version forbids probes outside 'home_mask'. */
    bool changes_agent;
    bool has_former_agent;
    bool is_untracked; /* The instance of a former agent can be lost. */
    bool may_migrate;
    bool lacks_program; /* The agent is there, and exits with "not installed". */
};

struct mu_sim_partials {
    struct mu_prng prng;
    struct mu_sim_partial_site sites[MU_SIM_PARTIALS_MAX];
    bool is_played; /* This run has such resources. */
};

/* Draws the resources into the current wishes; changes some of them. */
void mu_sim_partial_init(struct mu_sim *sim);
void mu_sim_partial_change(struct mu_sim *sim);

/* A node has got an earlier release, which might not know the agents that were replaced before. */
void mu_sim_partial_note_downgrade(struct mu_sim *sim);

/* Append the current wishes to a configuration. */
void mu_sim_partial_write_resources(const struct mu_sim *sim, struct mu_text_buffer *text);
void mu_sim_partial_write_constraints(const struct mu_sim *sim, struct mu_text_buffer *text);

enum mu_sim_presence {
    MU_SIM_AGENT_PRESENT,
    MU_SIM_AGENT_NO_FILE,
    MU_SIM_AGENT_NO_PROGRAM,
};

/* 'node' runs an agent, of any resource: tells whether it is installed. */
enum mu_sim_presence mu_sim_partial_exec(struct mu_sim *sim, uint32_t node,
                                         const struct mu_exec_request *effect);

/* Returns whether 'resource' is one of these. */
bool mu_sim_partial_has(const struct mu_sim *sim, const char *resource);

/* 'node' has stepped: no stop is on record as failed for want of an agent. */
void mu_sim_partial_check(struct mu_sim *sim, uint32_t node);

/* Returns the name of a resource that does not run as 'wishes' say, or null. */
const char *mu_sim_partial_find_wrong(struct mu_sim *sim, const struct mu_sim_wishes *wishes);

#endif /* MU_SIM_PARTIAL_H */
