/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_PCMK_CONTEXT_H
#define MU_TOOLS_PCMK_CONTEXT_H

/* Pcmk context: the state that one command of crm_resource works on, and the
 * lookups and forms of output that the commands share.
 *
 * A command prints its answer and returns an exit code of Pacemaker. If it
 * fails, it may leave a message in 'problem', which its caller prints. */

#include "base/text.h"
#include "model/params.h"
#include "tools/common/status/classic_run.h"
#include "tools/pcmk/resource.h"

struct mu_pcmk_context {
    struct mu_tool *tool;
    struct mu_arena *arena;
    const struct mu_pcmk_resource *call;
    struct mu_classic classic;
    const struct mu_config *config;
    const struct mu_status *status;
    const struct mu_tree_item *item; /* That --resource names, or null. */
    uint32_t node;                   /* That --node names, or MU_CONFIG_NONE. */
    struct mu_doc *doc;              /* See mu_pcmk_context_cib(). */
    const char *problem;             /* Or null. */
    bool is_xml;
};

typedef int mu_pcmk_context_command(struct mu_pcmk_context *ctx);

mu_pcmk_context_command mu_pcmk_query_list;             /* --list */
mu_pcmk_context_command mu_pcmk_query_names;            /* --list-raw */
mu_pcmk_context_command mu_pcmk_query_locate;           /* --locate */
mu_pcmk_context_command mu_pcmk_query_xml;              /* --query-xml, --query-xml-raw */
mu_pcmk_context_command mu_pcmk_query_parameter;        /* --get-parameter */
mu_pcmk_context_command mu_pcmk_query_property;         /* --get-property */
mu_pcmk_context_command mu_pcmk_why_run;                /* --why */
mu_pcmk_context_command mu_pcmk_operations_run;         /* --list-operations, ... */
mu_pcmk_context_command mu_pcmk_constraints_run;        /* --constraints, --stack */
mu_pcmk_context_command mu_pcmk_digest_run;             /* --digests */
mu_pcmk_context_command mu_pcmk_parameter_set;          /* --set-parameter */
mu_pcmk_context_command mu_pcmk_parameter_delete;       /* --delete-parameter */
mu_pcmk_context_command mu_pcmk_element_set;            /* --set-property */
mu_pcmk_context_command mu_pcmk_element_delete;         /* --delete */
mu_pcmk_context_command mu_pcmk_move_run;               /* --move, --ban */
mu_pcmk_context_command mu_pcmk_move_clear_constraints; /* --clear */
mu_pcmk_context_command mu_pcmk_cleanup_run;            /* --cleanup, --refresh */
mu_pcmk_context_command mu_pcmk_resource_fail_run;      /* --fail */
mu_pcmk_context_command mu_pcmk_act_wait_idle;          /* --wait */
mu_pcmk_context_command mu_pcmk_act_restart;            /* --restart */
mu_pcmk_context_command mu_pcmk_execute_run;            /* --validate, --force-* */

/* Sets 'problem'. Returns 'code'. */
MU_PRINTF(3, 4)
int mu_pcmk_context_fail(struct mu_pcmk_context *ctx, int code, const char *format, ...);

/* Returns the root of the CIB, which is parsed on the first call. */
const struct mu_doc_element *mu_pcmk_context_cib(struct mu_pcmk_context *ctx);

/* Returns the element of a configured resource or template, or null. */
const struct mu_doc_element *mu_pcmk_context_resource_xml(const struct mu_doc_element *cib,
                                                          const char *id);

/* Returns the item after 'item' within 'top', parents first, or null at the
 * end. Start with 'top'. */
const struct mu_tree_item *mu_pcmk_context_next_in_subtree(const struct mu_tree_item *item,
                                                           const struct mu_tree_item *top);

/* The same for all items, in the order of crm_mon. Start with null and 0. */
const struct mu_tree_item *mu_pcmk_context_next_resource(const struct mu_pcmk_context *ctx,
                                                         const struct mu_tree_item *item,
                                                         size_t *at);

/* Returns the first item called 'id', or null. The name without a number finds
 * an instance of an anonymous clone, and with 'is_any' that of a unique one. */
const struct mu_tree_item *mu_pcmk_context_find_resource(const struct mu_pcmk_context *ctx,
                                                         const char *id, bool is_any);

/* Returns the name of an item without its instance number. */
const char *mu_pcmk_context_base_name(const struct mu_pcmk_context *ctx,
                                      const struct mu_tree_item *item);

/* Returns the outermost item around 'item'; a bundle does not count. */
const struct mu_tree_item *mu_pcmk_context_top_parent(const struct mu_tree_item *item);

/* Returns the node of a name in any case, or MU_CONFIG_NONE; and the reverse.
 */
uint32_t mu_pcmk_context_find_node(const struct mu_pcmk_context *ctx, const char *name);
const char *mu_pcmk_context_node_name(const struct mu_pcmk_context *ctx, uint32_t node);

struct mu_pcmk_nodes {
    MU_VEC(uint32_t) all;
};

/* Returns the nodes on which an item, or a part of it, is active. */
struct mu_pcmk_nodes mu_pcmk_context_active_nodes(const struct mu_pcmk_context *ctx,
                                                  const struct mu_tree_item *item);

/* Returns whether it is active on 'node'; MU_CONFIG_NONE means on any. */
bool mu_pcmk_is_active_on(const struct mu_tree_item *item, uint32_t node);

/* Returns the context for the values of the configured resource 'index' on
 * 'node', which may be MU_CONFIG_NONE. */
struct mu_params_context mu_pcmk_context_for_params(const struct mu_pcmk_context *ctx,
                                                    uint32_t index, uint32_t node);

/* Returns a meta attribute of an item, or null. */
const char *mu_pcmk_context_meta(const struct mu_pcmk_context *ctx, const struct mu_tree_item *item,
                                 const char *name);

/* Prints a line, unless the output is XML or --quiet is given. */
MU_PRINTF(2, 3)
void mu_pcmk_context_print_info(const struct mu_pcmk_context *ctx, const char *format, ...);

/* A titled list whose items are printed in the form that the options select. */
struct mu_pcmk_list {
    const char *title;
    const char *label; /* The label of each item, or null. */
    unsigned depth;    /* Lists around it, for --text-fancy. */
    MU_VEC(const char *) items;
};

void mu_pcmk_list_print(struct mu_tool *tool, const struct mu_pcmk_list *list);

/* Returns an element of 'depth' around 'inner', which are lines of XML or null;
 * 'pairs' as for mu_pcmk_result_open_element(). */
const char *mu_pcmk_xml_wrap(struct mu_arena *arena, unsigned depth, const char *tag,
                             const char *const *pairs, const char *inner);

/* Returns an element of 'depth' with 'text' as character data. */
const char *mu_pcmk_xml_cdata(struct mu_arena *arena, unsigned depth, const char *tag,
                              const char *text);

/* Returns an element of depth 2 with what a program wrote; each text may be
 * null. */
const char *mu_pcmk_xml_command_output(struct mu_arena *arena, int code, const char *output,
                                       const char *errors);

/* Prints why 'item' might stay stopped on the node of the call, if there is a
 * reason. */
void mu_pcmk_why_print_stop_reasons(struct mu_pcmk_context *ctx, const struct mu_tree_item *item);

/* One pair of resources that a colocation constraint links. */
struct mu_pcmk_colocation {
    const char *id;
    uint32_t dependent; /* Indexes into config->resources. */
    uint32_t primary;
    enum mu_role dependent_role;
    enum mu_role primary_role;
    int32_t score;
    const char *node_attribute;
};

struct mu_pcmk_colocations {
    MU_VEC(struct mu_pcmk_colocation) all;
};

/* Returns the colocations of other resources with the resource 'index', or else
 * those of 'index' with others, in the order of the others' priority. */
struct mu_pcmk_colocations mu_pcmk_constraints_colocations(const struct mu_pcmk_context *ctx,
                                                           uint32_t index, bool of_dependents);

/* Bans the resource 'id' from the node of the call for 'ms', or with 0 removes
 * that ban. Returns an exit code. */
int mu_pcmk_move_set_temporary_ban(struct mu_pcmk_context *ctx, const char *id, int64_t ms);

#endif /* MU_TOOLS_PCMK_CONTEXT_H */
