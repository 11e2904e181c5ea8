/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_MAPPING_H
#define MU_SYS_MAPPING_H

/* A reference-counted, private mapping of a file, so that a large response needs no copy. */

#include <stddef.h>

/* A holder copies this much of a text, so the owner may still change that part. */
enum { MU_MAPPING_HEAD_SIZE = 32 << 10 };

struct mu_mapping {
    char *data;
    size_t size;
    unsigned references;
};

struct mu_mapping_text {
    const char *data;
    size_t size;
    struct mu_mapping *mapping; /* Contains 'data'; null if the text is elsewhere. */
};

/* Maps all of 'fd'. Returns null on failure. */
struct mu_mapping *mu_mapping_new(int fd);

/* Returns 'mapping', which may be null. */
struct mu_mapping *mu_mapping_ref(struct mu_mapping *mapping);

/* Null is accepted. */
void mu_mapping_unref(struct mu_mapping *mapping);

/* Returns the end of 'text' that need not be copied, with a new reference. It can be empty. */
struct mu_mapping_text mu_mapping_ref_tail(struct mu_mapping_text text);

#endif /* MU_SYS_MAPPING_H */
