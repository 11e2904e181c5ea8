/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "doc/doc_cut.h"

#include <stdbool.h>
#include <string.h>

#include "base/overlap.h"
#include "base/text.h"

/* Children of the root are open at this depth: between theirs, a text can be cut. */
enum { SECTION_DEPTH = 2 };

struct place {
    size_t at; /* Behind a tag. */
    unsigned depth;
    size_t root;    /* Where the name of the root begins, */
    size_t section; /* and that of the section. */
};

/* Returns where the tag ends that begins at 'at'; 0: nowhere. */
static size_t
tag_end_find(struct mu_span text, size_t at)
{
    unsigned char quote = 0;

    for (; at < text.size; at++) {
        unsigned char c = text.data[at];

        if (quote) {
            quote = c == quote ? 0 : quote;
        } else if (c == '"' || c == '\'') {
            quote = c;
        } else if (c == '>') {
            return at + 1;
        }
    }
    return 0;
}

/* Skips the next tag. Returns false if no tag follows. */
static bool
tag_skip(struct mu_span text, struct place *place)
{
    const unsigned char *open =
        place->at < text.size ? memchr(text.data + place->at, '<', text.size - place->at) : NULL;
    size_t begin = open ? (size_t)(open - text.data) + 1 : 0;
    size_t end = open ? tag_end_find(text, begin) : 0;

    if (end == 0 || text.data[begin] == '!' || text.data[begin] == '?') {
        return false;
    }
    place->at = end;
    if (text.data[begin] == '/') {
        place->depth -= place->depth > 0 ? 1 : 0;
    } else if (text.data[end - 2] != '/') {
        place->depth++;
        place->root = place->depth == 1 ? begin : place->root;
        place->section = place->depth == SECTION_DEPTH ? begin : place->section;
    }
    return true;
}

/* Finds the last place between children of a section up to 'size_same'. False: what
 * follows is in no section. */
static bool
common_prefix_end(struct mu_span text, size_t size_same, struct place *ret_place)
{
    struct place place = {0};

    *ret_place = place;
    while (tag_skip(text, &place) && place.at <= size_same) {
        if (place.depth <= SECTION_DEPTH) {
            *ret_place = place;
        }
    }
    return ret_place->depth == SECTION_DEPTH;
}

/* Goes on to the first such place in the same section from which on at most 'rest'
 * bytes follow. */
static bool
common_suffix_start(struct mu_span text, size_t rest, struct place *place)
{
    while (place->depth > SECTION_DEPTH || text.size - place->at > rest) {
        if (!tag_skip(text, place) || place->depth < SECTION_DEPTH) {
            return false;
        }
    }
    return true;
}

/* The name at 'at', in a tag that is whole. */
static const char *
tag_name_copy(struct mu_arena *arena, struct mu_span text, size_t at)
{
    const char *name = (const char *)text.data + at;

    return mu_arena_strndup(arena, name, strcspn(name, " \t\r\n>"));
}

static struct mu_span
section_fragment_make(struct mu_arena *arena, struct mu_span text, const struct place *from,
                      size_t to)
{
    const char *root = tag_name_copy(arena, text, from->root);
    const char *section = tag_name_copy(arena, text, from->section);
    struct mu_text_buffer part;

    mu_text_buffer_init(&part, arena);
    mu_text_buffer_add(&part, "<%s><%s>", root, section);
    mu_text_buffer_append(&part, (const char *)text.data + from->at, to - from->at);
    mu_text_buffer_add(&part, "</%s></%s>", section, root);
    return (struct mu_span){(const unsigned char *)part.data, part.length};
}

void
mu_doc_cut_to_difference(struct mu_arena *arena, struct mu_span *before, struct mu_span *after)
{
    size_t shorter = before->size < after->size ? before->size : after->size;
    size_t head = mu_overlap_common_prefix_size(*before, *after);
    size_t tail = mu_overlap_common_suffix_size(*before, *after, shorter - head);
    struct place from;
    struct place old;
    struct place new;

    if (!common_prefix_end(*before, head, &from)) {
        return;
    }
    old = new = from;
    if (common_suffix_start(*before, tail, &old) && common_suffix_start(*after, tail, &new) &&
        before->size - old.at == after->size - new.at) {
        *before = section_fragment_make(arena, *before, &from, old.at);
        *after = section_fragment_make(arena, *after, &from, new.at);
    }
}
