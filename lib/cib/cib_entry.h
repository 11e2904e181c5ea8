/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CIB_CIB_ENTRY_H
#define MU_CIB_CIB_ENTRY_H

/* Lists the entries of a configuration: the smallest parts that can have a writer of their own.
 *
 * An entry is a constraint, the set of a time-limited override, or a name-value pair of the
 * cluster, a node, a resource or the resource defaults, in a set without rules.
 *
 * Invariant: the key of an entry depends on no XML id that the crm syntax omits. Keys and kinds
 * reach the replicated state, so a change of either needs a feature level. */

#include <stdbool.h>
#include <stdint.h>

#include "base/index.h"
#include "base/map.h"
#include "base/vec.h"
#include "doc/doc.h"

enum mu_cib_entry_kind {
    MU_CIB_ENTRY_SETTING,     /* Every entry that is of no other kind. */
    MU_CIB_ENTRY_RECORD,      /* A form in which hooks record the state of a replica: a node
                                 attribute, a custom property, or a ban of the promoted role. */
    MU_CIB_ENTRY_LOCATION,    /* Any other location constraint. */
    MU_CIB_ENTRY_OVERRIDE,    /* Maintenance, standby, a move or a ban; see override.h. */
    MU_CIB_ENTRY_TARGET_ROLE, /* The override that "resource stop" and "start" write. */
};

struct mu_cib_entry {
    uint64_t key; /* A hash of holder and name, small enough for a JSON number. */
    enum mu_cib_entry_kind kind;
    bool is_active;   /* It is an override, and its value turns the override on. */
    const char *name; /* The name of the pair, or the id of the constraint. */
    const struct mu_doc_element *element;
    const struct mu_doc_element *holder; /* The node, the resource, or else the section. */
    struct mu_cib_entry *next;           /* A duplicate, with the same key; or null. */
};

struct mu_cib_entries {
    struct mu_arena *arena;
    const struct mu_doc_element *configuration; /* Null if the document has none. */
    MU_VEC(struct mu_cib_entry *) list;         /* In document order, without duplicates. */
    struct mu_map by_key;                       /* Positions in 'list', plus 1. */
    MU_VEC(const struct mu_doc_element *) holders;
    struct mu_index by_holder; /* Positions in 'holders'. */
};

/* Lists the entries of 'doc', a <cib> or a <configuration>; null is an empty one. The result
 * borrows from 'doc'. */
struct mu_cib_entries *mu_cib_entry_list(struct mu_arena *arena, const struct mu_doc *doc);

/* Each returns null if 'entries' has no such item. 'holder' can be of another document. */
const struct mu_cib_entry *mu_cib_entry_find(const struct mu_cib_entries *entries, uint64_t key);
const struct mu_doc_element *mu_cib_entry_find_holder(const struct mu_cib_entries *entries,
                                                      const struct mu_doc_element *holder);
const struct mu_doc_element *mu_cib_entry_find_resource(const struct mu_cib_entries *entries,
                                                        const char *id);

/* Returns the key that the pair 'entry' would have in another holder. */
uint64_t mu_cib_entry_key_in_holder(struct mu_arena *arena, const struct mu_cib_entry *entry,
                                    const struct mu_doc_element *holder);

/* Compares the content of two entries and their duplicates, without ids; null is absent. */
bool mu_cib_entry_is_equal(const struct mu_cib_entry *a, const struct mu_cib_entry *b);

/* Compares two configurations without empty sets and the entries whose key is in 'ignored'.
 * Unless 'counts_nodes', a node without attributes is ignored too. */
bool mu_cib_entry_is_equal_except(const struct mu_cib_entries *a, const struct mu_cib_entries *b,
                                  const struct mu_map *ignored, bool counts_nodes);

bool mu_cib_entry_is_override(const struct mu_cib_entry *entry);

/* Returns true if a well-known replication agent or hook uses the name of 'entry'. */
bool mu_cib_entry_has_agent_name(const struct mu_cib_entry *entry);

/* Returns true if 'element' is a primitive, a group, a clone or a bundle. */
bool mu_cib_entry_is_resource(const struct mu_doc_element *element);

#endif /* MU_CIB_CIB_ENTRY_H */
