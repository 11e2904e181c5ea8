/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/compare.h"

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "crm/grammar.h"
#include "crm/kinds.h"
#include "crm/lexer.h"
#include "crm/workspace.h"
#include "doc/doc_query.h"

/* Returns a copy with members as place holders, behind everything else in a
 * group or clone, and without the sets that say nothing. */
static struct mu_doc_element *
normal_form(struct mu_doc *doc, const struct mu_doc_element *object)
{
    struct mu_doc_element *copy = mu_doc_make(doc, mu_doc_name(object));
    bool is_bundle = mu_doc_is(object, "bundle");

    mu_doc_copy_attributes(copy, object);
    for (unsigned pass = 0; pass < 2; pass++) {
        MU_DOC_FOREACH (child, object) {
            bool is_member = mu_kinds_of(child) != MU_KIND_NONE;
            const char *id = mu_doc_get(child, "id");

            if (is_bundle ? pass == 1 : is_member != (pass == 1)) {
                continue;
            }
            if (is_member) {
                struct mu_doc_element *member =
                    mu_doc_add(copy, MU_GRAMMAR_MEMBER);

                mu_doc_set(member, "id", id ? id : "");
            } else {
                mu_doc_append(copy, mu_doc_make_copy(doc, child));
            }
        }
    }
    return copy;
}

bool
mu_compare_text(const struct mu_workspace *workspace, const char *text,
                const struct mu_doc_element *object, bool is_full)
{
    struct mu_arena *arena = workspace->arena;
    struct mu_span span = {(const unsigned char *)text, strlen(text)};
    struct mu_grammar_options options = {.has_promoted =
                                             workspace->has_promoted};
    struct mu_lexer_result lexed;
    struct mu_report report;
    struct mu_workspace alone = {
        .arena = arena, .doc = workspace->doc, .report = &report};
    struct mu_grammar grammar = {.arena = arena,
                                 .doc = workspace->doc,
                                 .report = &report,
                                 .options = &options};
    struct mu_doc_element *read;

    mu_report_init(&report, arena);
    if (mu_lexer_split(arena, span, &lexed, NULL) < 0 || lexed.count != 1) {
        return false;
    }
    grammar.statement = &lexed.statements[0];
    if (mu_kinds_by_keyword(grammar.statement->words[0].text) !=
            mu_kinds_of(object) ||
        mu_grammar_parse(&grammar, mu_kinds_of(object), &read) < 0) {
        return false;
    }
    if (mu_doc_is(read, "node") && !mu_doc_get(read, "id")) {
        mu_doc_set(read, "id", mu_doc_get(read, "uname"));
    }
    if (is_full && !mu_doc_get(read, "id-ref")) {
        mu_index_init(&alone.index, arena);
        mu_workspace_enter(&alone, read);
        if (mu_workspace_identify(&alone, read, NULL) < 0) {
            return false;
        }
    }
    return mu_compare_elements(read, normal_form(workspace->doc, object),
                               !is_full);
}

/* Returns the first of 'element' and its siblings that says something: no
 * comment and, if 'skips_empty', no set without content. */
static const struct mu_doc_element *
skip_silent(const struct mu_doc_element *element, bool skips_empty)
{
    static const char *const sets[] = {"instance_attributes", "meta_attributes",
                                       "utilization", "operations", NULL};

    for (; element; element = mu_doc_next(element)) {
        bool is_set = false;

        for (size_t i = 0; sets[i]; i++) {
            is_set |= mu_doc_is(element, sets[i]);
        }
        if (!(skips_empty && is_set &&
              !skip_silent(mu_doc_first(element), true) &&
              !mu_doc_get(element, "id-ref"))) {
            break;
        }
    }
    return element;
}

static bool
is_default(const struct mu_doc_element *element, unsigned index)
{
    static const struct {
        const char *tag;
        const char *name;
        const char *value;
    } defaults[] = {
        {"rule", "boolean-op", "and"},
        {"expression", "type", "string"},
        {"expression", "value-source", "literal"},
        {"node", "type", "normal"},
        {"resource_set", "sequential", "true"},
        {"resource_set", "require-all", "true"},
    };

    return MU_ANY(item, defaults, MU_COUNT(defaults),
                  mu_doc_is(element, item->tag) &&
                      strcmp(mu_doc_attribute_name(element, index), item->name) == 0 &&
                      strcmp(mu_doc_attribute_value(element, index), item->value) == 0);
}

/* Their attribute "id" says what they refer to. */
static bool
is_reference(const struct mu_doc_element *element)
{
    return mu_doc_is(element, "resource_ref") ||
           mu_doc_is(element, "obj_ref") || mu_doc_is(element, "role");
}

static bool
attributes_are_equal(const struct mu_doc_element *read,
                     const struct mu_doc_element *object, bool ignores_ids)
{
    for (unsigned i = 0; i < mu_doc_attributes_count(read); i++) {
        const char *value = mu_doc_get(object, mu_doc_attribute_name(read, i));

        if (is_default(read, i)) {
            continue;
        }
        if (!value || strcmp(value, mu_doc_attribute_value(read, i)) != 0) {
            return false;
        }
    }
    for (unsigned i = 0; i < mu_doc_attributes_count(object); i++) {
        const char *name = mu_doc_attribute_name(object, i);
        bool is_inner_id = strcmp(name, "id") == 0 && !is_reference(object);

        if (!is_default(object, i) && !(ignores_ids && is_inner_id) &&
            !mu_doc_get(read, name)) {
            return false;
        }
    }
    return true;
}

bool
mu_compare_elements(const struct mu_doc_element *read,
                    const struct mu_doc_element *object, bool ignores_ids)
{
    const struct mu_doc_element *left =
        skip_silent(mu_doc_first(read), ignores_ids);
    const struct mu_doc_element *right =
        skip_silent(mu_doc_first(object), ignores_ids);

    if (strcmp(mu_doc_name(read), mu_doc_name(object)) != 0 ||
        !attributes_are_equal(read, object, ignores_ids)) {
        return false;
    }
    while (left && right) {
        /* As deep as a statement can be, which is what was read. */
        if (!mu_compare_elements(left, right, ignores_ids)) {
            return false;
        }
        left = skip_silent(mu_doc_next(left), ignores_ids);
        right = skip_silent(mu_doc_next(right), ignores_ids);
    }
    return !left && !right;
}
