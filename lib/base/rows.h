/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_ROWS_H
#define MU_BASE_ROWS_H

/* Rows: reserves space for one more item in an array on an arena whose count and capacity are
 * separate fields, as wire/archive.h visits them. It grows by doubling; the old storage stays in
 * the arena. Where nothing is archived, a vec.h is shorter. */

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/arena.h"

/* Used by the macro below only. */
static inline void *
mu_rows_reserve__(struct mu_arena *arena, void *rows, uint32_t count, uint32_t *capacity,
                  size_t size)
{
    void *grown;

    if (count < *capacity) {
        return rows;
    }
    *capacity = *capacity * 2 + 16;
    grown = mu_arena_alloc(arena, *capacity, size, alignof(max_align_t));
    if (count > 0) {
        memcpy(grown, rows, count * size);
    }
    return grown;
}

/* Afterwards rows[count] may be written. */
#define MU_ROWS_ROOM(arena, rows, count, capacity) \
    ((rows) = mu_rows_reserve__((arena), (rows), (count), &(capacity), sizeof(*(rows))))

#endif /* MU_BASE_ROWS_H */
