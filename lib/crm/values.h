/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_VALUES_H
#define MU_CRM_VALUES_H

/* Values: is this option known, and may it be that?
 *
 * The options themselves are in model/option.def. */

#include <stdbool.h>

#include "base/attr.h"
#include "crm/kinds.h"
#include "crm/report.h"
#include "doc/doc.h"
#include "model/option.h"

/* Tells whether an option of this name exists. */
bool mu_values_is_known(enum mu_option_scope scope, const char *name);

/* Returns the known option most like 'name', or null. */
const char *mu_values_nearest(enum mu_option_scope scope, const char *name);

/* Returns the pair of 'set' that is called 'name', or null. Where the set holds
 * options, one that is there by its other name is found, too. */
struct mu_doc_element *mu_values_find(struct mu_doc_element *set,
                                      const char *name);

/* Checks one value of an option; those that are not known are good. 'word' is
 * for the error and may be null. 0, or -EBADMSG with an error reported. */
MU_NODISCARD int mu_values_check_one(struct mu_report *report,
                                     enum mu_option_scope scope,
                                     const char *name, const char *value,
                                     const struct mu_word *word);

/* The same for an nvpair; its place in the document selects the options. */
MU_NODISCARD int mu_values_check_pair(struct mu_report *report,
                                      const struct mu_doc_element *pair,
                                      const struct mu_word *word);

/* Checks the values of all known options in 'object'. 0, or -EBADMSG with
 * errors reported that point at the words. */
MU_NODISCARD int mu_values_check(struct mu_report *report, enum mu_kind kind,
                                 struct mu_doc_element *object);

/* Returns the value to store for 'name' in an element 'tag' (an op, or a set of
 * nvpairs): a duration such as 2d or PT2M in units that Pacemaker reads, else
 * 'value'. */
const char *mu_values_convert(struct mu_arena *arena, const char *tag,
                              const char *name, const char *value);

/* Does that for all values in 'object'. Returns how many have changed. */
size_t mu_values_convert_all(struct mu_arena *arena,
                             struct mu_doc_element *object);

/* Rewrites the cluster options in 'configuration' that Pacemaker 2.1 would
 * ignore because it has another name for the option or its value, such as
 * fencing-enabled. Returns how many have changed. */
size_t mu_values_downgrade(struct mu_doc_element *configuration);

#endif /* MU_CRM_VALUES_H */
