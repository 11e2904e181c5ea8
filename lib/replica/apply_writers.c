/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/apply_writers.h"

#include <string.h>

#include "doc/doc_cut.h"

/* Returns null for an empty text. Every other text has been validated. */
static struct mu_doc *
doc_parse(struct mu_span xml)
{
    struct mu_doc *doc = NULL;

    return xml.size > 0 && mu_doc_parse(xml, &doc, NULL) == 0 ? doc : NULL;
}

static void
change_record(struct mu_apply *apply, enum mu_change_source source, const struct mu_doc *doc)
{
    struct mu_state *state = apply->state;
    struct mu_writers *writers = &state->proposal.writers;
    struct mu_span old_xml = state->config_xml;
    struct mu_span new_xml = state->proposal.xml;
    const struct mu_cib_entries *before;
    struct mu_writers_row *rows;
    struct mu_doc *old_doc;
    struct mu_doc *new_doc = NULL;

    if (writers->is_tracked) {
        mu_doc_cut_to_difference(apply->scratch, &old_xml, &new_xml);
    }
    old_doc = doc_parse(old_xml);
    if (!doc || new_xml.data != state->proposal.xml.data) {
        doc = new_doc = doc_parse(new_xml);
    }
    before = mu_cib_entry_list(apply->scratch, old_doc);
    if (!writers->is_tracked) {
        *writers = mu_writers_make_default(before);
    }
    state->proposal.author.writer =
        mu_writers_record(writers, before, mu_cib_entry_list(apply->scratch, doc), source,
                          mu_state_level(state) >= MU_FEATURE_SCRIPT_WRITERS);
    rows = mu_arena_new(state->arena, struct mu_writers_row, (size_t)writers->count + 1);
    writers->rows = memcpy(rows, writers->rows, writers->count * sizeof(*rows));
    mu_doc_free(old_doc);
    mu_doc_free(new_doc);
}

void
mu_apply_writers_propose(struct mu_apply *apply, enum mu_change_source source,
                         const struct mu_doc *doc)
{
    struct mu_state *state = apply->state;
    struct mu_state_proposal *proposal = &state->proposal;
    struct mu_writers *writers = &proposal->writers;

    if (mu_state_level(state) < MU_FEATURE_WRITERS) {
        return;
    }
    *writers = state->writers;
    writers->is_tracked |= state->config_xml.size == 0;
    proposal->author.writer = MU_WRITER_OPERATOR;
    /* A file adds no row, so a large one need not be parsed for an empty table. */
    if (proposal->kept.size == 0 &&
        (source != MU_SOURCE_FILE || !writers->is_tracked || writers->count > 0)) {
        change_record(
            apply, mu_revision_is_by_cluster(&proposal->author) ? MU_SOURCE_CLUSTER : source, doc);
    }
}

void
mu_apply_writers_downgrade(struct mu_state *state)
{
    state->writers = (struct mu_writers){0};
    state->proposal.writers = state->writers;
    state->proposal.author.writer = MU_WRITER_UNKNOWN;
    mu_revision_downgrade(&state->revisions);
}
