/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_DATA_RECORD_H
#define MU_CRM_DATA_RECORD_H

/* Recognizes the entries of a configuration that record the state of replicated data, such as
 * DRBD's fence constraint. If one is lost or out of date, a stale replica can be promoted.
 *
 * A hook cannot be told from any other script, so its entries are recognized by their form and
 * their names. See muster-configure(8), WRITERS.
 *
 * Invariant: a configuration without a promotable clone has no data records. */

#include "cib/writers.h"

/* The promotable clones and bundles of a configuration. */
typedef MU_VEC(const struct mu_doc_element *) mu_data_record_clones;

struct mu_data_record_change {
    const struct mu_cib_entry *before;
    const struct mu_cib_entry *after; /* Null if the change removes the record. */
    const char *description;          /* See mu_data_record_describe(). */
    const char *clone;                /* The id; null if it can be any of several clones. */
};

typedef MU_VEC(struct mu_data_record_change) mu_data_record_changes;

/* Lists the data records of 'before' that 'after' removes or alters, whoever makes the change.
 * 'writers' are those of 'before'. The result is on 'arena', and borrows from both documents. */
mu_data_record_changes mu_data_record_list_changes(struct mu_arena *arena,
                                                   const struct mu_doc *before,
                                                   const struct mu_doc *after,
                                                   const struct mu_writers *writers);

/* Returns true if 'top' is or contains a promotable clone or bundle. Accepts null. */
bool mu_data_record_has_promotable(const struct mu_doc_element *top);

/* Appends the promotable clones of 'entries' to 'clones', on the arena of 'entries'. */
void mu_data_record_add_clones(const struct mu_cib_entries *entries, mu_data_record_clones *clones);

/* Returns true if 'entry' is a data record of one of 'clones'. 'row' is null if it has none. */
bool mu_data_record_matches(const mu_data_record_clones *clones, const struct mu_cib_entry *entry,
                            const struct mu_writers_row *row);

/* Names any entry for a message, without its value: attribute "x" of node "y". */
const char *mu_data_record_describe(struct mu_arena *arena, const struct mu_cib_entry *entry);

#endif /* MU_CRM_DATA_RECORD_H */
