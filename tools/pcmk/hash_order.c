/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/pcmk/hash_order.h"

#include <stdbool.h>
#include <stdint.h>

struct table {
    struct mu_pair *slots; /* A null name is a free slot. */
    size_t size;           /* A power of two. */
    size_t modulus;        /* The largest prime below 'size'. */
};

static bool
is_prime(size_t number)
{
    for (size_t divisor = 2; divisor * divisor <= number; divisor++) {
        if (number % divisor == 0) {
            return false;
        }
    }
    return true;
}

static struct table
table_make(struct mu_arena *arena, size_t size)
{
    struct table table = {mu_arena_new(arena, struct mu_pair, size), size, size};

    while (!is_prime(table.modulus)) {
        table.modulus--;
    }
    return table;
}

/* Returns the slot that 'pair' gets. */
static size_t
table_put(struct table *table, struct mu_pair pair)
{
    uint32_t hash = 0;
    size_t at;

    for (const char *c = pair.name; *c; c++) {
        hash = hash * 31 + (unsigned char)*c;
    }
    at = (uint32_t)((hash < 2 ? 2 : hash) * 11U) % table->modulus;
    for (size_t step = 1; table->slots[at].name; step++) {
        at = (at + step) & (table->size - 1);
    }
    table->slots[at] = pair;
    return at;
}

/* An entry that is displaced from its old slot is placed next. */
static struct table
table_grow(struct mu_arena *arena, struct table old)
{
    struct table table = table_make(arena, old.size * 2);

    for (size_t i = 0; i < old.size; i++) {
        for (size_t at = i; at < old.size && old.slots[at].name;) {
            struct mu_pair pair = old.slots[at];

            old.slots[at].name = NULL;
            at = table_put(&table, pair);
        }
    }
    return table;
}

void
mu_pcmk_hash_order(struct mu_arena *arena, struct mu_pair *pairs, size_t count)
{
    struct table table = table_make(arena, 8);
    size_t placed = 0;

    for (size_t used = 1; used <= count; used++) {
        (void)table_put(&table, pairs[used - 1]);
        if (table.size <= used + used / 16) {
            table = table_grow(arena, table);
        }
    }
    for (size_t i = 0; i < table.size; i++) {
        if (table.slots[i].name) {
            pairs[placed++] = table.slots[i];
        }
    }
}
