/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WIRE_LIST_H
#define MU_WIRE_LIST_H

/* List: archives an array that is copied when it changes, and so has no capacity. */

#include "wire/archive.h"

/* Has the encoding of MU_ARCHIVE_ROWS(). */
#define MU_ARCHIVE_LIST(archive, rows, count, visit) \
    do { \
        uint32_t list_capacity; \
        MU_ARCHIVE_ROWS(archive, rows, count, list_capacity, visit); \
        (void)list_capacity; \
    } while (0)

#endif /* MU_WIRE_LIST_H */
