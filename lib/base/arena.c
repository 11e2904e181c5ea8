/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/arena.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "base/panic.h"

enum {
    BLOCK_SIZE_FIRST = 4 * 1024,
    BLOCK_SIZE_MIN = 64 * 1024,
    BLOCK_SIZE_KEPT = 1000 * 1024,
    HUGE_PAGE_SIZE = 2 << 20,
    BLOCK_SIZE_HUGE = 4 * HUGE_PAGE_SIZE,
    BLOCKS_HUGE_FROM = 3 << 20, /* An unused page is then a small part of the arena. */
};

struct mu_arena_block {
    struct mu_arena_block *next;
    size_t size; /* The part of 'data' that has been cleared. */
    size_t used;
    uint32_t uncleared; /* The bytes after that part. */
    bool is_child; /* 'data' is a struct mu_arena. */
    alignas(max_align_t) unsigned char data[];
};

void
mu_arena_init(struct mu_arena *arena, size_t size_max)
{
    mu_assert(size_max > 0);
    arena->block = NULL;
    arena->used = 0;
    arena->size_max = size_max;
}

/* Clears more of 'block', so that 'bytes' fit at 'start'. Returns false if they cannot fit. */
static bool
block_extend(struct mu_arena_block *block, size_t start, size_t bytes)
{
    size_t step;

    if (bytes > BLOCK_SIZE_MIN || start + bytes > block->size + block->uncleared) {
        return false;
    }
    step = start + bytes - block->size + BLOCK_SIZE_FIRST;
    step = step < block->uncleared ? step : block->uncleared;
    memset(block->data + block->size, 0, step);
    block->size += step;
    block->uncleared -= (uint32_t)step;
    return true;
}

/* Large arenas grow in larger steps, so that the number of blocks stays small
 * without a small arena paying for it: many hold a few lines of text and are
 * made thousands of times. */
static struct mu_arena_block *
block_add(struct mu_arena *arena, size_t bytes)
{
    const bool is_huge = arena->used >= BLOCKS_HUGE_FROM;
    const size_t slack = is_huge ? HUGE_PAGE_SIZE : 0;
    size_t size = is_huge ? BLOCK_SIZE_HUGE : BLOCK_SIZE_MIN;
    struct mu_arena_block *block;

    if (!arena->block) {
        size = BLOCK_SIZE_FIRST;
    }
    if (bytes > size) {
        size = bytes;
    }
    /* Clearing touches every page, and after a fork each costs a fault. Most arenas end early in
     * their second block, so that block is cleared as it fills. */
    if (size == BLOCK_SIZE_MIN && arena->used < BLOCK_SIZE_MIN) {
        block = malloc(sizeof(*block) + size);
        mu_assert(block);
        *block = (struct mu_arena_block){.next = arena->block, .uncleared = BLOCK_SIZE_MIN};
        (void)block_extend(block, 0, bytes);
        arena->block = block;
        return block;
    }
    block = calloc(1, sizeof(*block) + slack + size);
    mu_assert(block);
    if (is_huge) {
        /* With small pages, faults take a third of the time of a large plan. */
        block->used = -(uintptr_t)block->data % HUGE_PAGE_SIZE;
        (void)madvise(block->data + block->used, size, MADV_HUGEPAGE);
    }
    block->size = block->used + size;
    block->next = arena->block;
    arena->block = block;
    return block;
}

void *
mu_arena_alloc(struct mu_arena *arena, size_t count, size_t size, size_t align)
{
    struct mu_arena_block *block = arena->block;
    size_t bytes;
    size_t start;
    bool overflows = __builtin_mul_overflow(count, size, &bytes);

    mu_assert(!overflows);
    mu_assert(align <= alignof(max_align_t));
    mu_assert(bytes <= arena->size_max - arena->used);

    start = block ? (block->used + align - 1) & ~(align - 1) : 0;
    if (!block || ((start > block->size || bytes > block->size - start) &&
                   !block_extend(block, start, bytes))) {
        block = block_add(arena, bytes);
        start = block->used;
    }
    block->used = start + bytes;
    arena->used += bytes;
    return block->data + start;
}

void *
mu_arena_copy(struct mu_arena *arena, const void *data, size_t size)
{
    void *copy;

    if (size == 0) {
        return NULL;
    }
    mu_assert(data);
    copy = mu_arena_alloc(arena, size, 1, alignof(max_align_t));
    memcpy(copy, data, size);
    return copy;
}

char *
mu_arena_strdup(struct mu_arena *arena, const char *text)
{
    if (!text) {
        return NULL;
    }
    return mu_arena_strndup(arena, text, strlen(text));
}

char *
mu_arena_strndup(struct mu_arena *arena, const char *text, size_t length)
{
    char *copy = mu_arena_alloc(arena, length + 1, 1, 1);

    if (length > 0) {
        memcpy(copy, text, length);
    }
    copy[length] = '\0';
    return copy;
}

void
mu_arena_adopt(struct mu_arena *arena, struct mu_arena *other)
{
    struct mu_arena_block **end = &arena->block;

    while (*end) {
        end = &(*end)->next;
    }
    *end = other->block;
    other->block = NULL;
    other->used = 0;
}

struct mu_arena *
mu_arena_new_child(struct mu_arena *arena, size_t size_max)
{
    struct mu_arena_block *block = calloc(1, sizeof(*block) + sizeof(struct mu_arena));
    struct mu_arena_block **link = arena->block ? &arena->block->next : &arena->block;

    mu_assert(block);
    /* Its size is 0, so nothing is allocated from it. */
    block->is_child = true;
    block->next = *link;
    *link = block;
    mu_arena_init((void *)block->data, size_max);
    return (void *)block->data;
}

static void
block_free(struct mu_arena_block *block)
{
    if (block->is_child) {
        mu_arena_done((void *)block->data);
    }
    free(block);
}

void
mu_arena_reset(struct mu_arena *arena)
{
    struct mu_arena_block *keep = arena->block;
    struct mu_arena_block *block = keep ? keep->next : NULL;

    while (block) {
        struct mu_arena_block *next = block->next;

        block_free(block);
        block = next;
    }
    if (keep && (keep->size > BLOCK_SIZE_KEPT || keep->is_child)) {
        block_free(keep);
        keep = NULL;
    }
    if (keep) {
        memset(keep->data, 0, keep->used);
        keep->used = 0;
        keep->next = NULL;
    }
    arena->block = keep;
    arena->used = 0;
}

void
mu_arena_done(struct mu_arena *arena)
{
    struct mu_arena_block *block = arena->block;

    while (block) {
        struct mu_arena_block *next = block->next;

        block_free(block);
        block = next;
    }
    arena->block = NULL;
    arena->used = 0;
}
