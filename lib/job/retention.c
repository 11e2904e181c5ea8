/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/retention.h"

#include <stdlib.h>

#include "base/vec.h"

struct account {
    size_t oldest; /* The first of its items that is left. */
    int64_t size;
};

static int
compare_by_account_and_age(const void *a, const void *b)
{
    const struct mu_job_kept *left = a;
    const struct mu_job_kept *right = b;

    if (left->account != right->account) {
        return left->account > right->account ? 1 : -1;
    }
    if (left->changed_s != right->changed_s) {
        return left->changed_s > right->changed_s ? 1 : -1;
    }
    return (left->id > right->id) - (left->id < right->id);
}

void
mu_job_retention_apply(struct mu_job_kept *items, size_t count,
                       const struct mu_job_eviction *eviction, struct mu_arena *scratch)
{
    MU_VEC(struct account) accounts = {0};
    int64_t size = 0;

    if (count == 0) {
        return;
    }
    qsort(items, count, sizeof(*items), compare_by_account_and_age);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || items[i].account != items[i - 1].account) {
            mu_vec_add(scratch, &accounts)->oldest = i;
        }
        accounts.items[accounts.count - 1].size += items[i].size;
        size += items[i].size;
    }
    while (size > eviction->size_max && size > 0) {
        struct account *largest = accounts.items;
        const struct mu_job_kept *item;

        for (size_t i = 1; i < accounts.count; i++) {
            largest = accounts.items[i].size > largest->size ? &accounts.items[i] : largest;
        }
        item = &items[largest->oldest++];
        largest->size -= item->size;
        size -= item->size;
        eviction->evict(eviction->user, item);
    }
}
