/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/acl_history.h"

#include <string.h>

#include "show/acl_status.h"

/* Both writers give each tag a line, and escape "<" and newlines in values. */
#define STATUS "\n  <status"
#define START "\n          <lrm_resource "
#define END "\n          </lrm_resource>"
#define HISTORY START "id=\""
#define PLACEHOLDER START "run=\""

/* What the filter does with a set of elements. */
enum effect { EFFECT_KEEPS = 1, EFFECT_REMOVES = 2, EFFECT_EDITS = EFFECT_KEEPS | EFFECT_REMOVES };

struct effects {
    struct mu_arena *arena;
    const struct mu_acl_view *view;
    struct mu_index intact; /* The primitives whose digests stay the same. */
    struct mu_index ids;    /* Of histories: positions in 'list'. */
    MU_VEC(unsigned) list;
};

static bool
is_changed_by_filter(const struct effects *effects, const struct mu_doc_element *element,
                     bool is_masked)
{
    const char *reason = mu_doc_get(element, "exit-reason");

    for (unsigned i = 0; is_masked && i < mu_doc_attributes_count(element); i++) {
        if (mu_secret_mask_attribute(effects->arena, element, i, NULL) !=
            mu_doc_attribute_value(element, i)) {
            return true;
        }
    }
    /* All but the reason can depend on an element that is hidden. */
    return (reason && *reason) || mu_doc_get(element, "id-ref") ||
           mu_doc_get(element, "template") || mu_doc_is(element, "rule") ||
           mu_doc_is(element, "bundle");
}

static unsigned
subtree_filter_effect(const struct effects *effects, const struct mu_doc_element *top)
{
    unsigned effect = top ? 0 : EFFECT_KEEPS;

    for (const struct mu_doc_element *one = top; one; one = mu_doc_walk(one, top)) {
        enum mu_acl_access access = mu_acl_get_access(effects->view->acl, one, NULL);

        if (access == MU_ACL_HIDDEN) {
            effect |= EFFECT_REMOVES;
        } else {
            effect |= is_changed_by_filter(effects, one, access == MU_ACL_READ) ? EFFECT_EDITS
                                                                                : EFFECT_KEEPS;
        }
    }
    return effect;
}

static void
unfiltered_resources_collect(struct effects *effects, const struct mu_doc_element *configuration)
{
    const struct mu_doc_element *resources = mu_doc_first_named(configuration, "resources");

    if (!resources ||
        subtree_filter_effect(effects, mu_doc_first_named(configuration, "op_defaults")) !=
            EFFECT_KEEPS) {
        return;
    }
    for (const struct mu_doc_element *top = mu_doc_first(resources); top; top = mu_doc_next(top)) {
        const struct mu_doc_element *one =
            subtree_filter_effect(effects, top) == EFFECT_KEEPS ? top : NULL;

        for (; one; one = mu_doc_walk(one, top)) {
            if (mu_doc_is(one, "primitive") && mu_doc_get(one, "id")) {
                (void)mu_index_add(&effects->intact, mu_doc_get(one, "id"), 0);
            }
        }
    }
}

static void
filter_effects_collect(struct effects *effects)
{
    const struct mu_doc_element *root = mu_doc_root(effects->view->cib);
    const struct mu_doc_element *status = mu_doc_first_named(root, "status");

    mu_index_init(&effects->intact, effects->arena);
    mu_index_init(&effects->ids, effects->arena);
    unfiltered_resources_collect(effects, mu_doc_first(root));
    for (const struct mu_doc_element *one = status; one; one = mu_doc_walk(one, status)) {
        const char *id = mu_doc_is(one, "lrm_resource") ? mu_doc_get(one, "id") : NULL;
        uint32_t at;

        if (id && mu_index_add(&effects->ids, id, (uint32_t)effects->list.count)) {
            const char *primitive = mu_arena_strndup(effects->arena, id, strcspn(id, ":"));

            *mu_vec_add(effects->arena, &effects->list) =
                mu_index_find(&effects->intact, primitive) == MU_INDEX_NONE ? EFFECT_REMOVES : 0;
        }
        at = mu_index_find(&effects->ids, id);
        if (at < effects->list.count) {
            effects->list.items[at] |= subtree_filter_effect(effects, one);
        }
    }
}

static unsigned
filter_effect_find(const struct effects *effects, const char *history)
{
    const char *id = history + strlen(HISTORY);
    uint32_t at =
        mu_index_find(&effects->ids, mu_arena_strndup(effects->arena, id, strcspn(id, "\"")));

    return at < effects->list.count ? effects->list.items[at] : EFFECT_EDITS;
}

/* Returns the end of 'text' if it has no status. A comment in the configuration can imitate one. */
static const char *
status_section_find(struct mu_span text)
{
    static const char last[] = "\n  </status>\n</cib>\n";
    const char *end = (const char *)text.data + text.size;
    const char *found = end;

    if (text.size > strlen(last) && strcmp(end - strlen(last), last) == 0) {
        for (const char *at = (const char *)text.data; (at = strstr(at, STATUS)); at++) {
            found = at;
        }
    }
    return found;
}

struct mu_acl_history
mu_acl_history_replace_with_placeholders(struct mu_arena *arena, const struct mu_acl_view *view,
                                         struct mu_span cib)
{
    struct effects effects = {.arena = arena, .view = view};
    struct mu_acl_history history = {.folded = cib};
    const char *copied = (const char *)cib.data;
    const char *at = status_section_find(cib);
    struct mu_span *run = NULL;
    struct mu_text_buffer text;
    struct mu_index named;

    if (!*at || view->is_reader ||
        !mu_acl_list_selected_ids(arena, view->cib, &view->user, MU_ACL_STATUS_TYPES, &named)) {
        return history;
    }
    filter_effects_collect(&effects);
    mu_text_buffer_init(&text, arena);
    for (const char *end; (at = strstr(at, HISTORY)); at = end) {
        const char *tag_end = strchr(at, '>');
        unsigned effect = tag_end[-1] == '/' ? EFFECT_EDITS : filter_effect_find(&effects, at);

        end = effect == EFFECT_EDITS ? tag_end : strstr(at, END) + strlen(END);
        mu_text_buffer_append(&text, copied, (size_t)(at - copied));
        copied = effect == EFFECT_EDITS ? at : end;
        if (effect != EFFECT_KEEPS) {
            continue;
        }
        if (!run || (const char *)run->data + run->size != at) {
            mu_text_buffer_add(&text, PLACEHOLDER "%zu\" %.*s/>", (size_t)history.runs.count,
                               (int)(tag_end - (at + strlen(START))), at + strlen(START));
            run = mu_vec_add(arena, &history.runs);
            *run = (struct mu_span){(const unsigned char *)at, 0};
        }
        run->size += (size_t)(end - at);
    }
    mu_text_buffer_append(&text, copied, strlen(copied));
    history.folded = (struct mu_span){(const unsigned char *)text.data, text.length};
    return history;
}

static unsigned char *
bytes_put(unsigned char *to, const void *data, size_t size)
{
    memcpy(to, data, size);
    return to + size;
}

struct mu_span
mu_acl_history_expand_placeholders(struct mu_arena *arena, const struct mu_acl_history *history,
                                   struct mu_span filtered)
{
    const char *copied = (const char *)filtered.data;
    const char *at = status_section_find(filtered);
    size_t size = filtered.size;
    size_t next = 0;
    unsigned char *whole;
    unsigned char *to;

    for (size_t i = 0; i < history->runs.count; i++) {
        size += history->runs.items[i].size;
    }
    to = whole = mu_arena_new(arena, unsigned char, size + 1);
    while ((at = strstr(at, PLACEHOLDER))) {
        size_t number = 0;

        for (const char *digit = at + strlen(PLACEHOLDER); *digit != '"'; digit++) {
            number = number * 10 + (size_t)(*digit - '0');
        }
        to = bytes_put(to, copied, (size_t)(at - copied));
        if (number >= next && number < history->runs.count) {
            to = bytes_put(to, history->runs.items[number].data, history->runs.items[number].size);
            next = number + 1;
        }
        at = copied = strchr(at, '>') + 1;
    }
    to = bytes_put(to, copied, strlen(copied));
    return (struct mu_span){whole, (size_t)(to - whole)};
}
