/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_ARRAY_H
#define MU_BASE_ARRAY_H

/* Array: searches, filters and sorts arrays of any type.
 *
 * A macro with an 'item' declares that name as a pointer to the current element, for use in its
 * last argument:
 *
 *     return MU_FIND(node, state->nodes, state->nodes_count, node->id == id);
 *
 * 'items' may be null if 'count' is 0. Both are evaluated repeatedly, so they must have no side
 * effects. A position has the type of 'count'. Nothing is allocated. */

#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/* The number of elements of an array whose size the compiler knows. */
#define MU_COUNT(array) (sizeof(array) / sizeof((array)[0]))

/* NOLINTBEGIN(bugprone-macro-parentheses,bugprone-sizeof-expression): 'item' is a declarator, and
 * the elements can be pointers. */

/* The position of the first element that meets 'condition', or 'none'. */
#define MU_FIND_INDEX(item, items, count, none, condition) \
    MU_SEARCH__(item, items, count, condition, __typeof__((count) + 0), item##_at, none)

/* A pointer to the first element that meets 'condition', or null. */
#define MU_FIND(item, items, count, condition) \
    MU_SEARCH__(item, items, count, condition, __typeof__((items)[0]) *, item, NULL)

#define MU_ANY(item, items, count, condition) \
    MU_SEARCH__(item, items, count, condition, bool, true, false)

#define MU_ALL(item, items, count, condition) (!MU_ANY(item, items, count, !(condition)))

/* Used by the macros above only. */
#define MU_SEARCH__(item, items, count, condition, type, found, none) \
    __extension__({ \
        type item##_result = (none); \
        for (__typeof__((count) + 0) item##_at = 0; item##_at < (count); item##_at++) { \
            __typeof__(&(items)[0]) item = &(items)[item##_at]; \
            if (condition) { \
                item##_result = (found); \
                break; \
            } \
        } \
        item##_result; \
    })

/* Binary search: the position of the first element for which 'is_before' is false, or 'count'.
 * All elements for which it is true must come first. */
#define MU_LOWER_BOUND(item, items, count, is_before) \
    __extension__({ \
        __typeof__((count) + 0) item##_low = 0; \
        for (__typeof__(item##_low) item##_high = (count); item##_low < item##_high;) { \
            __typeof__(item##_low) item##_at = item##_low + (item##_high - item##_low) / 2; \
            __typeof__(&(items)[0]) item = &(items)[item##_at]; \
            if (is_before) { \
                item##_low = item##_at + 1; \
            } else { \
                item##_high = item##_at; \
            } \
        } \
        item##_low; \
    })

/* Keeps the elements that meet 'condition', in their order, and lowers 'count'. */
#define MU_KEEP_IF(item, items, count, condition) \
    do { \
        __typeof__(count) item##_kept = 0; \
        for (__typeof__(count) item##_at = 0; item##_at < (count); item##_at++) { \
            __typeof__(&(items)[0]) item = &(items)[item##_at]; \
            if (condition) { \
                (items)[item##_kept++] = *item; \
            } \
        } \
        (count) = item##_kept; \
    } while (0)

/* qsort(), which itself does not accept null. */
#define MU_SORT(items, count, compare) \
    ((count) > 1 ? qsort((items), (count), sizeof(*(items)), (compare)) : (void)0)

/* A stable sort in quadratic time. Unlike that of qsort(), its result is defined even if the order
 * is not transitive. 'is_after' is true if the element 'left' belongs after the element 'right';
 * both names are values, not pointers. */
#define MU_INSERTION_SORT(left, right, items, count, is_after) \
    for (size_t right##_from = 1; right##_from < (count); right##_from++) { \
        __typeof__((items)[0]) right = (items)[right##_from]; \
        size_t right##_to = right##_from; \
        for (; right##_to > 0; right##_to--) { \
            __typeof__(right) left = (items)[right##_to - 1]; \
            if (!(is_after)) { \
                break; \
            } \
            (items)[right##_to] = left; \
        } \
        (items)[right##_to] = right; \
    }

/* NOLINTEND(bugprone-macro-parentheses,bugprone-sizeof-expression) */

#endif /* MU_BASE_ARRAY_H */
