/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_PROTECT_DATABASE_H
#define MU_TOOLS_MUSTER_PROTECT_DATABASE_H

/* Database: the shared parts of "muster protect postgresql" and its "muster unprotect".
 *
 * A protected database is the clone NAME of NAME-db, with NAME-ip and optionally NAME-read-ip.
 * This code writes the configuration and orders the steps; agents/pg/setup/setup.h runs them.
 *
 * Invariant: a primary is chosen only while the agent has no record that names one. */

#include "base/field.h"
#include "tools/muster/protect/protect.h"

struct mu_database {
    struct mu_protect *protect;
    struct mu_protect reader; /* The second address. */
    struct mu_tool *tool;
    struct mu_arena *arena;
    const char *id;          /* Of the primitive. */
    const char *record_id;   /* Of the agent's property set. */
    const char *source;      /* The node with the current data. */
    const char *password;    /* Null: keep it. */
    const char *async_nodes; /* Separated by spaces, or null. */
    const char *old_id, *old_clone, *old_address,
        *old_mode; /* What the agent pgsql has, or null. */
    json_t *facts; /* The "database" of agents/pg/setup/setup.h. */
    json_t *hosts;
    json_t *replies; /* To the last preview, by node. */
    bool is_configured;
    bool has_record;
};

/* database_config.c */

/* Reads the resource of either agent, if there is one. */
MU_NODISCARD int mu_database_read(struct mu_database *database, struct mu_protect *protect,
                                  const struct mu_doc *cib);
/* Returns the node that the agent in charge has recorded as the primary, or null. */
const char *mu_database_find_primary(const struct mu_database *database, const struct mu_doc *cib);
/* Returns the cluster's generation in which the record was last known to be the newest. */
uint64_t mu_database_read_generation(const struct mu_database *database, const struct mu_doc *cib);
/* The stages that edit the configuration. */
int mu_database_write(struct mu_protect *protect);
int mu_database_delete(struct mu_protect *protect);

/* database_nodes.c */

mu_protect_filter mu_database_is_usable;
mu_protect_filter mu_database_is_member; /* Usable, and has a server. */
/* Runs an action of agents/pg/setup/setup.h, and prints its errors. */
MU_NODISCARD int mu_database_run_action(struct mu_database *database, const char *action,
                                        mu_protect_filter *filter);
/* Runs an action that changes nothing. Its replies become findings and steps of the preview. */
MU_NODISCARD int mu_database_preview_action(struct mu_database *database, const char *action,
                                            mu_protect_filter *filter);
/* Makes the source the holder. */
MU_NODISCARD int mu_database_choose_holder(struct mu_database *database);
/* Refuses a clone that the cluster would not stop. */
MU_NODISCARD int mu_database_check_managed(struct mu_database *database);
/* Stops the clone of the agent in charge, and verifies that the source is still its primary. */
MU_NODISCARD int mu_database_stop_clone(struct mu_database *database);
/* Sets force-promote-ID on the node 'chosen', which may be null, and on no other. */
MU_NODISCARD int mu_database_mark_primary(struct mu_database *database, const char *chosen);
/* Returns the node that has force-promote-ID, or null. */
const char *mu_database_find_marked(const struct mu_database *database);
/* Shows the progress until every standby is current. */
MU_NODISCARD int mu_database_await(struct mu_database *database);

#endif /* MU_TOOLS_MUSTER_PROTECT_DATABASE_H */
