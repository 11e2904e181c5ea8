/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "recording/masker.h"

#include "doc/doc_query.h"
#include "model/names.h"

enum { CACHE_SIZE_MAX = 64 << 20, NUMBER_LENGTH_MAX = 7 };

static void
cache_clear(struct mu_masker *masker)
{
    mu_arena_reset(&masker->cache_arena);
    mu_map_init(&masker->cache, &masker->cache_arena);
    memset(&masker->cached, 0, sizeof(masker->cached));
    masker->cached_secrets_count = masker->secrets->count;
}

void
mu_masker_init(struct mu_masker *masker)
{
    mu_index_init(&masker->numbers, masker->arena);
    mu_arena_init(&masker->cache_arena, SIZE_MAX / 2);
    cache_clear(masker);
}

void
mu_masker_done(struct mu_masker *masker)
{
    mu_arena_done(&masker->cache_arena);
}

const char *
mu_masker_mask_text(const struct mu_masker *masker, const char *text, struct mu_arena *arena)
{
    return text && *text
               ? mu_secret_mask(arena, mu_secret_values_mask(arena, masker->secrets, NULL, text),
                                MU_SECRET_URL_TOKENS)
               : text;
}

static const char *
numbered_placeholder_make(struct mu_masker *masker, const char *value, const char *masked,
                          struct mu_arena *arena)
{
    if (strcmp(value, masked) == 0) {
        return value;
    }
    if (mu_index_find(&masker->numbers, value) == MU_INDEX_NONE) {
        (void)mu_index_add(&masker->numbers, mu_arena_strdup(masker->arena, value),
                           masker->numbers.used + 1);
    }
    return mu_text_make(arena, "%s#%u", masked, mu_index_find(&masker->numbers, value));
}

/* A weak password, or a flag such as use_password=true, can equal a score, a boolean or a part of
 * a node name. Masking those would show another cluster, and give the password away. */
static bool
affects_scheduling(const char *name, const char *value)
{
    int64_t ms;
    int32_t score;
    bool flag;

    return (name && mu_names_is_among(name, "pcmk_host_list pcmk_host_map remote-node #uname")) ||
           mu_text_parse_bool(value, &flag) == 0 ||
           (strlen(value) <= NUMBER_LENGTH_MAX &&
            (mu_text_parse_score(value, &score) == 0 || mu_text_parse_duration(value, &ms) == 0));
}

const char *
mu_masker_mask_value(struct mu_masker *masker, const char *name, const char *value,
                     struct mu_arena *arena)
{
    if (!value || !*value) {
        return value;
    }
    if (mu_names_is_secret(name, strlen(name))) {
        mu_secret_values_add(masker->arena, masker->secrets, value);
        return numbered_placeholder_make(masker, value, MU_NAMES_HIDDEN, arena);
    }
    if (affects_scheduling(name, value)) {
        return value;
    }
    return numbered_placeholder_make(masker, value, mu_masker_mask_text(masker, value, arena),
                                     arena);
}

static void
mask_attribute(struct mu_masker *masker, struct mu_doc_element *element, unsigned index,
               struct mu_arena *arena)
{
    const char *name = mu_doc_attribute_name(element, index);
    const char *value = mu_doc_attribute_value(element, index);
    const char *key = mu_doc_get(element, mu_doc_is(element, "expression") ? "attribute" : "name");
    mu_secret_values found = {0};
    const char *masked = mu_secret_mask_attribute(arena, element, index, &found);

    if (strcmp(name, "value") == 0 && masker->is_private &&
        masker->is_private(masker->user, element)) {
        mu_secret_values_add(arena, &found, value);
        masked = MU_NAMES_HIDDEN;
    } else if (mu_names_is_among(name, "value description options run-command") &&
               !affects_scheduling(key, value)) {
        masked = mu_secret_values_mask(arena, masker->secrets, NULL, masked);
    }
    for (size_t i = 0; i < found.count; i++) {
        mu_secret_values_add(masker->arena, masker->secrets, found.items[i]);
    }
    if (masked != value) {
        mu_doc_set(element, name, numbered_placeholder_make(masker, value, masked, arena));
    }
}

static void
mask_element(struct mu_masker *masker, struct mu_doc_element *element, struct mu_arena *arena)
{
    for (unsigned i = 0; i < mu_doc_attributes_count(element); i++) {
        mask_attribute(masker, element, i, arena);
    }
    for (struct mu_doc_element *next = mu_doc_first_node(element); next;) {
        struct mu_doc_element *node = next;

        next = mu_doc_next_node(node);
        if (mu_doc_kind(node) != MU_DOC_ELEMENT) {
            mu_doc_remove(node);
        }
    }
}

static struct mu_span
span_copy(struct mu_arena *arena, const void *data, size_t size)
{
    return (struct mu_span){mu_arena_copy(arena, data, size), size};
}

struct mu_span
mu_masker_mask_xml(struct mu_masker *masker, struct mu_span xml, struct mu_arena *arena)
{
    uint64_t key = xml.size > 0 ? mu_digest_of(xml.data, xml.size).low : 0;
    struct mu_text_buffer text;
    struct mu_doc_element *root;
    struct mu_doc *doc;
    uint32_t slot;

    if (masker->cached_secrets_count != masker->secrets->count ||
        masker->cache_arena.used > CACHE_SIZE_MAX) {
        cache_clear(masker);
    }
    slot = mu_map_find(&masker->cache, key);
    if (slot > 0 && slot <= masker->cached.count) {
        xml = masker->cached.items[slot - 1];
        return span_copy(arena, xml.data, xml.size);
    }
    if (xml.size == 0 || mu_doc_parse(xml, &doc, NULL) < 0) {
        return (struct mu_span){0};
    }
    root = mu_doc_edit(doc, mu_doc_root(doc));
    MU_DOC_FOREACH_IN_TREE(one, root)
    {
        mask_element(masker, one, arena);
    }
    mu_text_buffer_init(&text, arena);
    mu_doc_write_pretty(root, 1, &text);
    mu_doc_free(doc);
    *mu_vec_add(&masker->cache_arena, &masker->cached) =
        span_copy(&masker->cache_arena, text.data, text.length);
    *mu_map_at(&masker->cache, key) = (uint32_t)masker->cached.count;
    return (struct mu_span){(const unsigned char *)text.data, text.length};
}
