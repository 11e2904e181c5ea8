/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_HEAP_H
#define MU_BASE_HEAP_H

/* Heap: grows an array from malloc() by doubling; rows.h does the same on an arena. */

#include <stdbool.h>
#include <stdlib.h>

/* NOLINTBEGIN(bugprone-sizeof-expression): the elements can be pointers. */

/* True if items[count] may be written afterwards. If memory is exhausted, nothing changes. */
#define MU_HEAP_RESERVE(items, count, capacity) \
    ((count) < (capacity) || __extension__({ \
         void *heap_grown = reallocarray((items), (capacity)*2 + 16, sizeof(*(items))); \
         if (heap_grown) { \
             (items) = heap_grown; \
             (capacity) = (capacity)*2 + 16; \
         } \
         heap_grown != NULL; \
     }))

/* NOLINTEND(bugprone-sizeof-expression) */

#endif /* MU_BASE_HEAP_H */
