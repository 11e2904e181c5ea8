/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_PROTECT_H
#define MU_TOOLS_MUSTER_PROTECT_H

/* Protect: the shared parts of "muster protect" and "muster unprotect".
 *
 * A protected service is a group NAME of an address NAME-ip, of units, or of both. The first unit
 * is NAME-service, and each further one NAME-UNIT. target.h describes how the commands proceed.
 * Functions that return int return an exit code, and print their errors.
 *
 * Invariant: the commands keep no state. Each step follows from the configuration and from what
 * the nodes report, so a repeated command completes an interrupted one. */

#include "crm/edit.h"
#include "drill/takeover.h"
#include "model/health_check.h"
#include "tools/common/config/cib_edit.h"
#include "tools/muster/protect/target.h"

/* A primitive of the group. */
struct mu_protect_member {
    const char *id;
    const char *definition; /* What follows the ID in the crm language, if it must be created. */
};

struct mu_protect {
    struct mu_tool *tool;
    struct mu_takeover takeover;
    const struct mu_snapshot *snapshot; /* Before any change. */
    struct mu_snapshot *after;          /* What the change leads to, from the stage "predict" on. */
    struct mu_cib_edit *edit; /* The configuration of the preview, or that of the commit. */
    const struct mu_protect_target *const *targets; /* Ends with null. */
    struct mu_database *database;                   /* The state of that target, or null. */
    struct mu_data *data;                           /* Null: the service has no data. */
    struct mu_mirror *mirror;                       /* The state of that target, or null. */
    MU_VEC(struct mu_protect_member) members;       /* In the order of their start. */
    const char *places;         /* The nodes on which the cluster runs the service now. */
    json_t *nodes;              /* The names to which the service is limited, or null. */
    const char *old_checked_id; /* The member that has had the health check, if any. */
    const char *name;           /* Of the group. */
    const char *address_id;
    const char *unit_id;
    const char *release_id; /* A constraint that exists only during "muster unprotect". */
    /* Each is the option, or else what is configured, or null. */
    const char *prefix, *nic, *gateway, *check, *check_text;
    struct mu_health_check health; /* The check with the settings that it will have. */
    bool is_stateless;
    bool is_unchanged;        /* Neither the configuration nor a node needs a change. */
    bool is_incomplete;       /* After a failure, the command must be repeated. */
    bool is_prepared;         /* The commit might have happened. */
    bool is_address_replaced; /* The group has another address now. */
    const char *nodes_option; /* The text of --nodes, or null. */
    const char *pgdata;       /* The option, resolved, or null. */
    json_t *setup;            /* The task of the step "setup", for an agent's program. */
    FILE *lock;               /* Held until the command ends, or null. */
    json_t *replies;          /* Owns all replies of the nodes. */
    json_t *steps;            /* For the preview: what happens outside the configuration. */
};

/* address.c */

/* Parses 'text', the value of 'option'. */
MU_NODISCARD int mu_protect_set_address(struct mu_protect *protect, const char *option,
                                        const char *text);
/* Updates the parameters of the primitive. */
MU_NODISCARD int mu_protect_write_address(struct mu_protect *protect);
/* Refuses a new address that another host has. */
MU_NODISCARD int mu_protect_probe_address(struct mu_protect *protect);

/* database.c and database_config.c */

bool mu_protect_is_database(const struct mu_protect *protect, const struct mu_doc *cib);
/* Returns the canonical path, or else 'path', which may be null. */
const char *mu_protect_resolve_path(struct mu_arena *arena, const char *path);

/* group.c */

/* Waits until the cluster is idle. Fails if the group is then active elsewhere than on 'expected'.
 */
MU_NODISCARD int mu_protect_await_idle(struct mu_protect *protect, const char *expected);

/* Puts the group and all its members in maintenance. */
int mu_protect_enter_maintenance(struct mu_cib_edit *edit, const struct mu_protect *protect);

/* protect_config.c */

const struct mu_doc_element *mu_protect_find_object(const struct mu_doc *cib, const char *id);
/* Completes the options from the primitive 'id', and refuses the address of another resource. */
MU_NODISCARD int mu_protect_read_address(struct mu_protect *protect, const struct mu_doc *cib,
                                         const char *id);
/* Excludes the unsuitable nodes, admits the repaired ones, and adds a new cluster's defaults. */
MU_NODISCARD int mu_protect_write_exclusions(struct mu_cib_edit *edit,
                                             const struct mu_protect *protect);
void mu_protect_set_name(struct mu_protect *protect, const char *name);
/* Reads what the group has and the options leave open, and determines what is new. */
MU_NODISCARD int mu_protect_read_group(struct mu_protect *protect, const struct mu_doc *cib);
/* Finds or names the group, and refuses a unit or address of another resource. */
MU_NODISCARD int mu_protect_find_group(struct mu_protect *protect, const struct mu_doc *cib);
/* Returns the protected group that has the member, unit or address 'text', or null. */
const char *mu_protect_find_owner(const struct mu_protect *protect, const char *text);
/* Names the primitives of the new units, and refuses a unit of another resource. */
MU_NODISCARD int mu_protect_name_units(struct mu_protect *protect);
/* Returns the member that has, or would have, the health check. */
const char *mu_protect_find_checked_id(const struct mu_protect *protect);
/* Returns 'unit' without the suffix of a service. */
char *mu_protect_make_type(struct mu_arena *arena, const char *unit);
/* Sets or removes an attribute of the resource 'id', unless it has that value. */
MU_NODISCARD int mu_protect_write_value(struct mu_cib_edit *edit, const char *id,
                                        struct mu_edit_value value);
/* Convert between "key=value key=value" and the fields of 'object'. */
void mu_protect_parse_pairs(struct mu_arena *arena, const char *text, json_t *object);
const char *mu_protect_format_pairs(struct mu_arena *arena, json_t *object);
/* Removes the object 'id' if it exists, but nothing that refers to it. */
void mu_protect_remove_object(struct mu_cib_edit *edit, const char *id);
/* Applies statements of the crm language. */
MU_PRINTF(2, 3)
int mu_protect_apply_crm(struct mu_cib_edit *edit, const char *format, ...);
/* Returns the ID of the constraint that excludes 'node'. */
const char *mu_protect_make_ban_id(const struct mu_protect *protect, const char *node);
/* Returns the canonical form of a unicast address, or null. */
const char *mu_protect_parse_address(struct mu_arena *arena, const char *text);

/* node_limit.c */

/* Sets 'nodes' from --nodes or else the configuration, and removes the other nodes from the
 * takeover. */
MU_NODISCARD int mu_protect_limit_nodes(struct mu_protect *protect, const struct mu_doc *cib);
/* Creates, updates or deletes the constraint ID-only-nodes of the resource 'id', if that exists. */
MU_NODISCARD int mu_protect_write_limit(struct mu_cib_edit *edit, const struct mu_protect *protect,
                                        const char *id);

/* protect_nodes.c */

typedef bool mu_protect_filter(const struct mu_takeover *takeover,
                               const struct mu_takeover_node *node);
mu_protect_filter mu_protect_is_holder;
typedef bool mu_protect_unit_filter(const struct mu_takeover *takeover,
                                    const struct mu_takeover_unit *unit,
                                    const struct mu_takeover_node *node);

/* Opens the configuration of the running cluster, calls 'run', and releases everything. */
int mu_protect_run_command(struct mu_protect *protect, mu_cib_edit_change *run);
/* Lists the nodes with their facts, and sets the holder of an active group. */
MU_NODISCARD int mu_protect_examine_nodes(struct mu_protect *protect, const struct mu_doc *cib);
/* Sets the facts of 'unit'. */
MU_NODISCARD int mu_protect_examine_unit(struct mu_protect *protect, struct mu_takeover_unit *unit);
/* Compares the drill inventories of the nodes. */
MU_NODISCARD int mu_protect_compare_nodes(struct mu_protect *protect,
                                          const struct mu_takeover_unit *unit);
/* Runs a step for one unit, as mu_protect_run_step() does. */
MU_NODISCARD int mu_protect_run_unit_step(struct mu_protect *protect, const char *step,
                                          const struct mu_takeover_unit *unit,
                                          mu_protect_unit_filter *filter);
/* Adds "NODES: VERB UNIT REST" to the preview for each unit. */
void mu_protect_announce_units(struct mu_protect *protect, const char *step,
                               mu_protect_unit_filter *filter, const char *verb, const char *rest);
/* Runs a step of daemon/drill/protect.c on the nodes that 'filter' selects, in parallel. */
MU_NODISCARD int mu_protect_run_step(struct mu_protect *protect, const char *step,
                                     mu_protect_filter *filter);
/* The same, but leaves the replies, by node name, to the caller. */
MU_NODISCARD int mu_protect_collect_step(struct mu_protect *protect, const char *step,
                                         mu_protect_filter *filter, json_t *replies);
/* Prints the errors in such replies. Returns 'code' if there is none. */
int mu_protect_report_errors(const struct mu_protect *protect, json_t *replies, int code);
/* Hands 'value' over to 'protect', and returns it. */
json_t *mu_protect_keep_json(struct mu_protect *protect, json_t *value);
/* Adds "NODES: TEXT" to the preview, unless 'filter' selects no node. */
void mu_protect_announce_step(struct mu_protect *protect, const char *step,
                              mu_protect_filter *filter, const char *text);
/* Prints the findings, and clears them. */
MU_NODISCARD int mu_protect_report_findings(struct mu_protect *protect);
/* Shows the steps and the change, which leads to 'after'. Unless it is a dry run, asks the user. */
MU_NODISCARD int mu_protect_confirm(struct mu_protect *protect, struct mu_cib_edit *edit,
                                    struct mu_snapshot *after);

/* Reports that nothing needs a change, with the usual JSON fields. A null 'node' is omitted. */
void mu_protect_report_unchanged(const struct mu_protect *protect, const struct mu_cib_edit *edit,
                                 const char *node);

#endif /* MU_TOOLS_MUSTER_PROTECT_H */
