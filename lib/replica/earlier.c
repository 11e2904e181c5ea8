/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/earlier.h"

#include <string.h>

#include "base/array.h"
#include "base/digest.h"
#include "base/text.h"
#include "base/value.h"
#include "doc/doc.h"
#include "model/lookup.h"
#include "replica/omission.h"
#include "wire/delta.h"

enum { SEARCHED_IDS_MAX = 16 };

const struct mu_config *
mu_earlier_parse(struct mu_arena *arena, const struct mu_state *state, struct mu_span xml)
{
    const struct mu_config *config = NULL;
    struct mu_errbuf err = {.text = ""};
    struct mu_doc *doc;
    int r;

    if (mu_doc_parse(xml, &doc, &err) < 0) {
        return NULL;
    }
    r = state->omission.earlier != MU_OMISSION_NONE
            ? mu_omission_read(arena, state->omission.earlier, doc, &config, &err)
            : mu_config_read(arena, doc, MU_CONFIG_LENIENT, &config, &err);
    mu_doc_free(doc);
    return r < 0 ? NULL : config;
}

const struct mu_config *
mu_earlier_read(struct mu_arena *arena, const struct mu_state *state,
                const struct mu_revision *revision, size_t *budget)
{
    struct mu_span xml;

    if (!mu_revision_has_content(state, revision) ||
        mu_revision_content(state, revision, arena, &xml) < 0 || xml.size > *budget) {
        return NULL;
    }
    *budget -= xml.size;
    return mu_earlier_parse(arena, state, xml);
}

/* "0.12 (root)" */
static const char *
revision_name(struct mu_arena *arena, const struct mu_revision *revision)
{
    const char *user = revision->author.user;

    return mu_text_make(arena, "%lld.%lld%s%s%s",
                        (long long)revision->admin_epoch,
                        (long long)revision->config_epoch, *user ? " (" : "",
                        user, *user ? ")" : "");
}

const struct mu_snapshot_earlier *
mu_earlier_list(struct mu_arena *arena, const struct mu_state *state,
                uint32_t *ret_count)
{
    const struct mu_revisions *log = &state->revisions;
    struct mu_snapshot_earlier *list =
        mu_arena_new(arena, struct mu_snapshot_earlier, (size_t)log->count + 1);
    size_t budget = MU_EARLIER_SIZE_MAX;
    uint32_t count = 0;

    for (uint32_t i = log->count; i > 1; i--) {
        const struct mu_config *config =
            mu_earlier_read(arena, state, &log->items[i - 2], &budget);

        if (!config) {
            break;
        }
        list[count++] = (struct mu_snapshot_earlier){
            .config = config,
            .revision = revision_name(arena, &log->items[i - 1])};
    }
    *ret_count = count;
    return list;
}

/* For a few IDs, a search of the text saves most of the parsing. */
static bool
may_define_any(struct mu_arena *arena, struct mu_span xml, const struct mu_earlier_lookup *lookups,
               size_t count)
{
    const char *text = mu_arena_strndup(arena, (const char *)xml.data, xml.size);

    return count > SEARCHED_IDS_MAX ||
           MU_ANY(one, lookups, count,
                  !one->config && strstr(text, mu_text_make(arena, " id=\"%s\"", one->id)));
}

void
mu_earlier_find_last(struct mu_arena *arena, const struct mu_state *state,
                     struct mu_earlier_lookup *lookups, size_t count)
{
    size_t budget = MU_EARLIER_SIZE_MAX + state->config_xml.size;
    struct mu_span xml = state->config_xml;
    struct mu_arena *steps[] = {mu_arena_new_child(arena, arena->size_max),
                                mu_arena_new_child(arena, arena->size_max)};

    for (uint32_t i = state->revisions.count; i > 1 && MU_ANY(one, lookups, count, !one->config);
         i--) {
        const struct mu_revision *revision = &state->revisions.items[i - 2];
        const struct mu_config *config;

        mu_arena_reset(steps[i % 2]); /* The other one holds the base of the delta. */
        if (!mu_revision_has_content(state, revision) ||
            mu_delta_apply(steps[i % 2], xml, revision->delta, MU_CONFIG_SIZE_MAX, &xml) < 0 ||
            xml.size > budget) {
            return;
        }
        if (!may_define_any(steps[i % 2], xml, lookups, count)) {
            continue;
        }
        budget -= xml.size;
        config = mu_earlier_parse(arena, state, xml);
        for (size_t k = 0; config && k < count; k++) {
            if (!lookups[k].config &&
                mu_config_find_primitive(config, lookups[k].id) != MU_CONFIG_NONE) {
                lookups[k].config = config;
                lookups[k].was_applied = strcmp(revision->author.program, MU_REVISION_KEPT) != 0;
            }
        }
    }
}

/* Returns a digest of the elements in 'xml' that contain 'name', or zeros if there are none. */
static struct mu_digest
elements_digest(struct mu_arena *arena, struct mu_span xml, const char *name)
{
    const char *text = mu_arena_strndup(arena, (const char *)xml.data, xml.size);
    const char *end = text;
    const char *begin;
    struct mu_digest digest = {0};

    while ((begin = strstr(end, name))) {
        end = begin + strcspn(begin, ">");
        while (begin > text && *begin != '<') {
            begin--;
        }
        digest = mu_digest_join(digest, mu_digest_of(begin, (size_t)(end - begin)));
    }
    return digest;
}

static void
meta_read(const struct mu_state *state, struct mu_earlier_meta *meta)
{
    const struct mu_revisions *log = &state->revisions;
    struct mu_arena *arena = meta->arena;
    size_t budget = MU_EARLIER_SIZE_MAX + state->config_xml.size;
    struct mu_span xml = state->config_xml;
    const struct mu_digest current = elements_digest(arena, xml, meta->name);

    meta->configs[meta->count++] = state->config;
    for (uint32_t age = 1; age <= MU_EARLIER_RECENT_COUNT && age < log->count; age++) {
        const struct mu_revision *revision = &log->items[log->count - 1 - age];
        struct mu_digest earlier;

        if (!mu_revision_has_content(state, revision) ||
            mu_delta_apply(arena, xml, revision->delta, budget, &xml) < 0) {
            break;
        }
        budget -= xml.size;
        earlier = elements_digest(arena, xml, meta->name);
        if (!mu_digest_is_equal(earlier, current) &&
            !mu_digest_is_equal(earlier, (struct mu_digest){0})) {
            meta->configs[meta->count++] = mu_earlier_parse(arena, state, xml);
        }
    }
}

bool
mu_earlier_was_meta_true(const struct mu_state *state, struct mu_earlier_meta *meta,
                         const char *resource)
{
    if (meta->count == 0) {
        meta_read(state, meta);
    }
    for (uint32_t i = 0; i < meta->count; i++) {
        const uint32_t primitive = mu_state_find_primitive(meta->configs[i], resource);

        if (primitive != MU_CONFIG_NONE &&
            mu_value_bool(mu_lookup_meta(meta->configs[i], primitive, state->wall_ms, meta->name),
                          false)) {
            return true;
        }
    }
    return false;
}
