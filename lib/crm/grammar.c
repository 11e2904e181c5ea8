/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/grammar.h"

#include <string.h>

#include "base/array.h"
#include "base/panic.h"

static const struct {
    int (*parse)(struct mu_grammar *grammar, struct mu_doc_element *element);
    const char *id_of; /* If an id precedes what 'parse' reads: the noun for its errors. */
} statements[] = {
    [MU_KIND_NODE] = {mu_grammar_node, NULL},
    [MU_KIND_TEMPLATE] = {mu_grammar_primitive, "primitive"},
    [MU_KIND_PRIMITIVE] = {mu_grammar_primitive, "primitive"},
    [MU_KIND_BUNDLE] = {mu_grammar_bundle, "bundle"},
    [MU_KIND_GROUP] = {mu_grammar_group, "group"},
    [MU_KIND_MASTER] = {mu_grammar_clone, "clone"},
    [MU_KIND_CLONE] = {mu_grammar_clone, "clone"},
    [MU_KIND_TAG] = {mu_grammar_tag, NULL},
    [MU_KIND_LOCATION] = {mu_grammar_location, "location"},
    [MU_KIND_COLOCATION] = {mu_grammar_colocation, "colocation"},
    [MU_KIND_ORDER] = {mu_grammar_order, "order"},
    [MU_KIND_TICKET] = {mu_grammar_ticket, "rsc_ticket"},
    [MU_KIND_FENCING] = {mu_grammar_fencing, NULL},
    [MU_KIND_PROPERTY] = {mu_grammar_property, NULL},
    [MU_KIND_RSC_DEFAULTS] = {mu_grammar_property, NULL},
    [MU_KIND_OP_DEFAULTS] = {mu_grammar_property, NULL},
    [MU_KIND_ROLE] = {mu_grammar_acl_role, "role"},
    [MU_KIND_TARGET] = {mu_grammar_acl_target, NULL},
    [MU_KIND_ACL_GROUP] = {mu_grammar_acl_target, NULL},
    [MU_KIND_ALERT] = {mu_grammar_alert, "alert"},
};

static int
statement_parse(struct mu_grammar *grammar, enum mu_kind kind,
                struct mu_doc_element *element)
{
    int r;

    if (kind == MU_KIND_USER) {
        return mu_report_error(
            grammar->report, MU_CODE_VALUE, &grammar->statement->words[0],
            "\"user\" was removed in schema 2.0; use \"acl_target\" and \"role\"");
    }
    mu_assert(kind < MU_COUNT(statements) && statements[kind].parse);
    r = statements[kind].id_of ? mu_grammar_take_id(grammar, statements[kind].id_of, element) : 0;
    return r < 0 ? r : statements[kind].parse(grammar, element);
}

/* What follows a complete constraint is mostly a misspelt option. */
static int
rest_fail(struct mu_grammar *grammar, enum mu_kind kind)
{
    static const char *const location[] = {"role", "resource-discovery"};
    static const char *const colocation[] = {"node-attribute", "influence"};
    static const char *const order[] = {"symmetrical", "require-all"};
    static const char *const ticket[] = {"loss-policy"};
    const char *text = mu_grammar_peek(grammar)->text;
    const char *const *names = kind == MU_KIND_LOCATION     ? location
                               : kind == MU_KIND_COLOCATION ? colocation
                               : kind == MU_KIND_ORDER      ? order
                               : kind == MU_KIND_TICKET     ? ticket
                                                            : NULL;
    int r = mu_grammar_expected(grammar, "the end of the statement", NULL);

    if (names && strchr(text, '=')) {
        mu_report_suggest(
            grammar->report,
            mu_arena_strndup(grammar->arena, text, strcspn(text, "=")), names,
            kind == MU_KIND_TICKET ? 1 : 2);
    }
    return r;
}

int
mu_grammar_parse(struct mu_grammar *grammar, enum mu_kind kind,
                 struct mu_doc_element **ret_element)
{
    const struct mu_statement *statement = grammar->statement;
    struct mu_doc_element *element =
        mu_doc_make(grammar->doc, mu_kinds_info(kind)->tag);
    int r;

    mu_assert(grammar->position == 0);
    mu_assert(statement->words_count > 0);
    for (size_t i = 0; i < statement->comments_count; i++) {
        mu_doc_append(
            element, mu_doc_make_comment(grammar->doc, statement->comments[i]));
    }
    grammar->position = 1;
    r = statement_parse(grammar, kind, element);
    if (r < 0) {
        return r;
    }
    if (!mu_grammar_is_end(grammar)) {
        return rest_fail(grammar, kind);
    }
    if (grammar->twice) {
        /* Neither is sure to be the one that was meant. */
        return mu_grammar_fail(grammar, grammar->twice,
                               "\"%.*s\" is set twice with different "
                               "values",
                               (int)strcspn(grammar->twice->text, "="),
                               grammar->twice->text);
    }
    *ret_element = element;
    return 0;
}
