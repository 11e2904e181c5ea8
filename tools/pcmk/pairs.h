/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_PCMK_PAIRS_H
#define MU_TOOLS_PCMK_PAIRS_H

/* Pcmk pairs: where crm_attribute finds and creates an <nvpair> in a CIB.
 *
 * Sets and pairs get the ids that Pacemaker gives them. Nothing is printed or
 * committed here. */

#include "base/arena.h"
#include "doc/doc.h"

enum mu_pcmk_section {
    MU_PCMK_SECTION_CLUSTER,
    MU_PCMK_SECTION_TICKETS,
    MU_PCMK_SECTION_RSC_DEFAULTS,
    MU_PCMK_SECTION_OP_DEFAULTS,
    MU_PCMK_SECTION_NODES,
    MU_PCMK_SECTION_STATUS,
    MU_PCMK_SECTION_UNKNOWN,
};

/* Selects pairs. A null 'set', 'id' or 'name' matches any. */
struct mu_pcmk_pairs {
    enum mu_pcmk_section section;
    const char *node_id; /* For NODES and STATUS. */
    bool is_remote;
    bool is_utilization;
    const char *set;
    const char *id;
    const char *name;
};

/* Reads a value of --type or --lifetime. */
enum mu_pcmk_section mu_pcmk_pairs_parse_section(const char *type);
const char *mu_pcmk_pairs_section_name(enum mu_pcmk_section section);

/* Returns the name of the node that 'element' stands for, or null. '*ret_type'
 * is "cluster", "guest" or "remote" if the element defines the node, else null.
 */
const char *mu_pcmk_pairs_node_name(const struct mu_doc_element *element, const char **ret_type);

/* Sets 'node_id' and 'is_remote' for the node 'name', in any case. */
bool mu_pcmk_pairs_select_node(struct mu_pcmk_pairs *pairs, const struct mu_doc *doc,
                               const char *name);

/* Returns the selected pair after 'pair' (null: the first), or null. An option
 * also matches by its old or new name. */
const struct mu_doc_element *mu_pcmk_pairs_next(const struct mu_pcmk_pairs *pairs,
                                                const struct mu_doc *doc,
                                                const struct mu_doc_element *pair);

/* Returns the pair with 'id' and 'name' anywhere in the section, or null. */
const struct mu_doc_element *mu_pcmk_pairs_by_id(const struct mu_pcmk_pairs *pairs,
                                                 const struct mu_doc *doc);

/* Returns the id of the set that a new pair goes into. */
const char *mu_pcmk_pairs_nvset_id(const struct mu_pcmk_pairs *pairs, struct mu_arena *arena);

/* Adds a pair without a value, and whatever must contain it. Null when the node
 * has no entry in the section. */
struct mu_doc_element *mu_pcmk_pairs_add(const struct mu_pcmk_pairs *pairs, struct mu_doc *doc,
                                         struct mu_arena *arena);

#endif /* MU_TOOLS_PCMK_PAIRS_H */
