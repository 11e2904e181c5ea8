/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_METADATA_H
#define MU_AGENTS_METADATA_H

/* Metadata: prints the OCF 1.1 metadata of an agent. See exit_reason.h for its exit codes.
 *
 * Invariant: all strings are plain text, and are escaped here. */

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

struct mu_metadata_parameter {
    const char *name;
    const char *type;
    const char *const *options; /* Of a "select": null-terminated. Optional. */
    const char *fallback;       /* The default, or null. */
    const char *summary;        /* Null: the name. */
    const char *description;
    const char *unique_group; /* Optional. */
    bool is_required;
    bool is_reloadable;
};

struct mu_metadata_action {
    const char *name;
    unsigned timeout_s;
    unsigned interval_s; /* 0: not recurring. */
    const char *role;    /* "Promoted", "Unpromoted" or null. */
};

struct mu_metadata {
    const char *name;
    const char *summary;
    const char *description;
    /* Returns a row of the agent's parameter table. A null name ends the table. */
    struct mu_metadata_parameter (*get_parameter)(size_t index);
    const struct mu_metadata_action *actions; /* Ended by a null name; without meta-data. */
};

void mu_metadata_print(const struct mu_metadata *metadata, FILE *out);

#endif /* MU_AGENTS_METADATA_H */
