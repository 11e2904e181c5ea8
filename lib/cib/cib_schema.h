/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CIB_CIB_SCHEMA_H
#define MU_CIB_CIB_SCHEMA_H

/* CIB schema: validates a CIB against the schema that its validate-with names.
 *
 * This is the syntax check that Pacemaker's commands apply to a file: elements, attributes,
 * enumerations, unique ids and references. Whether Muster can obey the configuration is decided by
 * mu_config_read().
 *
 * A version is 100 * MAJOR + MINOR: "pacemaker-2.10" is 210. */

#include "base/arena.h"
#include "base/attr.h"
#include "base/errbuf.h"
#include "doc/doc.h"

#define MU_CIB_SCHEMA_LATEST_NAME "pacemaker-3.9"

enum {
    MU_CIB_SCHEMA_UNKNOWN = -1,
    MU_CIB_SCHEMA_FIRST = 100,
    MU_CIB_SCHEMA_SUPPORTED = 300, /* Older ones are upgraded before use. */
    MU_CIB_SCHEMA_LATEST = 309,    /* Of Pacemaker 2.1.5, and of a cluster. */
    MU_CIB_SCHEMA_3_10 = 310,
    MU_CIB_SCHEMA_4_0 = 400, /* The latest of Pacemaker 3.0. */
    MU_CIB_SCHEMA_NEXT = 1000,
    MU_CIB_SCHEMA_NEWER = 1001, /* Of later releases; only partly known. */
    MU_CIB_SCHEMA_NONE = 1002,  /* "none": nothing is checked. */
};

/* Returns the version that 'name' stands for; null counts as "none". */
int mu_cib_schema_version(const char *name);

/* Returns the name of a version up to MU_CIB_SCHEMA_4_0. */
const char *mu_cib_schema_name(struct mu_arena *arena, int version);

/* Returns the version after 'version', or 0 after 4.0. */
int mu_cib_schema_next_version(int version);

/* Returns whether an nvpair of a configuration sets an option that 'version', 3.0
 * or later, no longer allows. */
bool mu_cib_schema_is_option_removed(const struct mu_doc_element *pair, int version);

/* Checks 'doc' against 'version'. 0, or -EBADMSG with the first fault. */
MU_NODISCARD int mu_cib_schema_check(struct mu_arena *scratch, const struct mu_doc *doc,
                                     int version, struct mu_errbuf *err);

/* Returns the version that a document names. */
static inline int
mu_cib_schema_doc_version(const struct mu_doc *doc)
{
    return mu_cib_schema_version(mu_doc_get(mu_doc_root(doc), "validate-with"));
}

#endif /* MU_CIB_CIB_SCHEMA_H */
