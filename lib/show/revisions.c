/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The log of revisions: who changed the configuration, and what it was. */

#include <string.h>

#include "base/text.h"
#include "base/time.h"
#include "doc/doc.h"
#include "doc/doc_cut.h"
#include "model/objects.h"
#include "procedure/procedure_inspect.h"
#include "show/balance.h"
#include "show/show.h"

static const char *
name_of(const struct mu_revision *revision, char text[64])
{
    (void)mu_text_format(text, 64, "%lld.%lld",
                         (long long)revision->admin_epoch,
                         (long long)revision->config_epoch);
    return text;
}

static json_t *
revision_build(const struct mu_state *state, const struct mu_revision *revision)
{
    const struct mu_revision_author *author = &revision->author;
    const struct mu_procedure_change *change = mu_procedure_find_balance_change(state, revision);
    struct mu_arena arena;
    char text[64];
    json_t *json;

    mu_arena_init(&arena, 64 << 20);
    json = json_pack("{s:s, s:o, s:s, s:s, s:s, s:s, s:I, s:b, s:s}", "revision",
                     name_of(revision, text), "at",
                     mu_show_time(author->wall_ms), "by", author->user, "node",
                     author->node, "program", author->program, "message",
                     mu_revision_message(&arena, author), "objects",
                     (json_int_t)author->objects_count, "kept",
                     mu_revision_has_content(state, revision) ? 1 : 0, "writer",
                     mu_writers_name(mu_revision_writer(author)));
    mu_arena_done(&arena);
    if (change) {
        (void)json_object_set_new(json, "balance", mu_show_balance_change_json(&change->balance));
    }
    return json;
}

const struct mu_revision *
mu_show_kept_revision(const struct mu_state *state)
{
    const struct mu_revisions *log = &state->revisions;
    const struct mu_revision *kept;
    uint32_t count = log->count;

    while (count > 0 && log->items[count - 1].author.writer == MU_WRITER_AGENT) {
        count--;
    }
    kept = count > 1 ? &log->items[count - 2] : NULL;
    return kept && strcmp(kept->author.program, MU_REVISION_KEPT) == 0 ? kept : NULL;
}

json_t *
mu_show_revisions(const struct mu_state *state)
{
    json_t *revisions = json_array();
    char text[64];

    for (uint32_t i = state ? state->revisions.count : 0; i > 0; i--) {
        (void)json_array_append_new(
            revisions, revision_build(state, &state->revisions.items[i - 1]));
    }
    return json_pack("{s:s?, s:o}", "current",
                     state && mu_revision_newest(state)
                         ? name_of(mu_revision_newest(state), text)
                         : NULL,
                     "revisions", revisions);
}

json_t *
mu_show_revision(const struct mu_state *state, const char *name,
                 struct mu_arena *scratch, struct mu_errbuf *err)
{
    const struct mu_revision *found = mu_revision_find(state, name, err);
    struct mu_span xml;
    json_t *answer;

    if (!found) {
        return NULL;
    }
    if (mu_revision_content(state, found, scratch, &xml) < 0) {
        mu_errbuf_set(err,
                      "cannot read revision \"%.40s\": it is corrupt on this "
                      "node; run the command on another node",
                      name);
        return NULL;
    }
    answer = revision_build(state, found);
    (void)json_object_set_new(
        answer, "xml", json_stringn((const char *)xml.data, xml.size));
    return answer;
}

uint32_t
mu_show_changes_count(const struct mu_state *state, struct mu_span xml,
                      struct mu_arena *scratch)
{
    struct mu_span current = state ? state->config_xml : (struct mu_span){0};
    struct mu_doc *before = NULL;
    struct mu_doc *after = NULL;
    uint32_t count = 0;

    mu_doc_cut_to_difference(scratch, &current, &xml);
    /* What cannot be read is refused later, with a reason. */
    if (mu_doc_parse(xml, &after, NULL) == 0) {
        if (current.size > 0 && mu_doc_parse(current, &before, NULL) < 0) {
            before = NULL;
        }
        count = mu_objects_count_changes(scratch, before, after);
    }
    mu_doc_free(before);
    mu_doc_free(after);
    return count;
}
