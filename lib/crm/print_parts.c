/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sets, rules, constraints, fencing levels, roles and alerts as text. */
#include <stdint.h>
#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "base/text.h"
#include "base/vec.h"
#include "crm/acl_paths.h"
#include "crm/lexer.h"
#include "crm/print.h"
#include "doc/doc_query.h"

void
mu_print_line(struct mu_print *print, const char *line)
{
    *mu_vec_add(print->arena, &print->lines) = line;
}

void
mu_print_description(struct mu_print *print, const struct mu_doc_element *object)
{
    const char *description = mu_doc_get(object, "description");

    if (description) {
        mu_print_line(print, mu_text_make(print->arena, "description=%s",
                                          mu_lexer_quote(print->arena, description)));
    }
}

void
mu_print_set(const struct mu_print *print, const struct mu_doc_element *set,
             const char *prefix, struct mu_text_buffer *line)
{
    const char *id = mu_doc_get(set, "id");
    const char *reference = mu_doc_get(set, "id-ref");
    const char *score = mu_doc_get(set, "score");

    if (reference) {
        mu_text_buffer_add(line, " $id-ref=%s", reference);
        return;
    }
    if (prefix) {
        const char *usual = mu_print_usual_id(
            print, set,
            mu_text_make(print->arena, "%s-%s", prefix, mu_doc_name(set)));

        if (mu_print_needs_id(print, set, usual) ||
            (print->is_full && id && !mu_doc_first(set))) {
            mu_text_buffer_add(line, " $id=%s", id);
        }
    }
    if (score) {
        mu_text_buffer_add(line, " %s:", score);
    }
    MU_DOC_FOREACH (child, set) {
        if (mu_doc_is(child, "rule")) {
            mu_print_rule(print, child, id, line);
        } else {
            mu_print_nvpair(print, child, id, line);
        }
    }
}

void
mu_print_nvpair(const struct mu_print *print, const struct mu_doc_element *pair,
                const char *set_id, struct mu_text_buffer *line)
{
    const char *reference = mu_doc_get(pair, "id-ref");
    const char *name = mu_doc_get(pair, "name");
    const char *value = mu_doc_get(pair, "value");
    const char *id = mu_doc_get(pair, "id");

    if (reference) {
        mu_text_buffer_add(line, " @%s%s%s", reference, name ? ":" : "",
                           name ? name : "");
        return;
    }
    name = name ? name : "";
    if (mu_print_needs_id(
            print, pair,
            mu_text_make(print->arena, "%s-%s", set_id ? set_id : "", name))) {
        mu_text_buffer_add(line, " $%s", id);
        if (value && strcmp(id, name) == 0) {
            mu_print_pair(print, "", value, line);
            return;
        }
        mu_text_buffer_add(line, ":%s=%s", name,
                           mu_lexer_quote(print->arena, value ? value : ""));
        return;
    }
    if (!value) {
        mu_text_buffer_add(line, " %s", name);
        return;
    }
    if (print->obscured &&
        (mu_print_glob(print->obscured, name) || strcmp(value, MU_PRINT_MASK) == 0)) {
        value = MU_PRINT_MASK;
        mu_text_buffer_add(line, " %s=%s", name, value);
        return;
    }
    mu_print_pair(print, name, value, line);
}

void
mu_print_pair(const struct mu_print *print, const char *name, const char *value,
              struct mu_text_buffer *line)
{
    mu_text_buffer_add(line, "%s%s=%s", *name ? " " : "", name,
                       mu_lexer_quote(print->arena, value));
}

bool
mu_print_needs_id(const struct mu_print *print,
                  const struct mu_doc_element *part, const char *usual)
{
    const char *id = mu_doc_get(part, "id");

    if (!id) {
        return false;
    }
    return mu_index_find(print->referenced, id) != MU_INDEX_NONE ||
           (print->is_full && strcmp(id, usual) != 0);
}

/* Tells whether one of the parts in front of 'part' has this id. */
static bool
is_taken(const struct mu_doc_element *part, const char *id)
{
    const struct mu_doc_element *other = mu_doc_first(mu_doc_parent(part));

    while (other != part) {
        if (mu_doc_attribute_equals(other, "id", id)) {
            return true;
        }
        other = mu_doc_next(other);
    }
    return false;
}

const char *
mu_print_usual_id(const struct mu_print *print,
                  const struct mu_doc_element *part, const char *base)
{
    const char *id = base;
    unsigned count = 0;

    while (is_taken(part, id)) {
        id = mu_text_make(print->arena, "%s-%u", base, count++);
    }
    return id;
}

const char *
mu_print_score(const char *score)
{
    static const char *const names[][2] = {
        {"INFINITY", "inf"}, {"-INFINITY", "-inf"}, {"+INFINITY", "+inf"}};

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strcmp(score, names[i][0]) == 0) {
            return names[i][1];
        }
    }
    return score;
}

/* A word that is no value: in quotes only where it would fall apart. */
static void
word_append(const struct mu_print *print, const char *word,
            struct mu_text_buffer *line)
{
    bool is_whole = *word && !strpbrk(word, " \t\r\n\"'\\");

    mu_text_buffer_add(line, " %s",
                       is_whole ? word : mu_lexer_quote(print->arena, word));
}

static void
date_append(const struct mu_print *print, const struct mu_doc_element *date,
            struct mu_text_buffer *line)
{
    const char *operation = mu_doc_get(date, "operation");
    const char *start = mu_doc_get(date, "start");
    const char *end = mu_doc_get(date, "end");
    const struct mu_doc_element *units = mu_doc_first(date);

    operation = operation ? operation : "in_range";
    mu_text_buffer_add(line, " date");
    if (strcmp(operation, "lt") == 0 || strcmp(operation, "gt") == 0) {
        const char *limit = *operation == 'l' ? end : start;

        mu_text_buffer_add(line, " %s %s", operation,
                           mu_lexer_quote(print->arena, limit ? limit : ""));
        return;
    }
    mu_text_buffer_add(line, " %s",
                       strcmp(operation, "date_spec") == 0 ? "spec" : "in");
    if (start) {
        mu_print_pair(print, "start", start, line);
    }
    if (end) {
        mu_print_pair(print, "end", end, line);
    }
    for (unsigned i = 0; units && i < mu_doc_attributes_count(units); i++) {
        if (strcmp(mu_doc_attribute_name(units, i), "id") != 0) {
            mu_print_pair(print, mu_doc_attribute_name(units, i),
                          mu_doc_attribute_value(units, i), line);
        }
    }
}

static void
expression_append(const struct mu_print *print,
                  const struct mu_doc_element *expression,
                  struct mu_text_buffer *line)
{
    const char *operation = mu_doc_get(expression, "operation");
    const char *attribute = mu_doc_get(expression, "attribute");
    const char *type = mu_doc_get(expression, "type");
    const char *value = mu_doc_get(expression, "value");
    const char *source = mu_doc_get(expression, "value-source");

    operation = operation ? operation : "";
    if (strstr(operation, "defined")) {
        mu_text_buffer_add(line, " %s", operation);
        word_append(print, attribute ? attribute : "", line);
        return;
    }
    word_append(print, attribute ? attribute : "", line);
    if (type && strcmp(type, "string") == 0 && !print->is_full) {
        type = NULL;
    }
    mu_text_buffer_add(line, " %s%s%s", type ? type : "", type ? ":" : "",
                       operation);
    value = value ? value : "";
    if (source && strcmp(source, "literal") != 0) {
        word_append(print, mu_text_make(print->arena, "%s{%s}", source, value),
                    line);
        return;
    }
    mu_text_buffer_add(line, " %s", mu_lexer_quote(print->arena, value));
}

void
mu_print_rule(const struct mu_print *print, const struct mu_doc_element *rule,
              const char *prefix, struct mu_text_buffer *line)
{
    const char *reference = mu_doc_get(rule, "id-ref");
    const char *role = mu_doc_get(rule, "role");
    const char *score = mu_doc_get(rule, "score");
    const char *attribute = mu_doc_get(rule, "score-attribute");
    const char *usual = mu_print_usual_id(
        print, rule,
        mu_text_make(print->arena, "%s-rule", prefix ? prefix : ""));
    bool is_first = true;

    mu_text_buffer_add(line, " rule");
    if (reference) {
        mu_text_buffer_add(line, " $id-ref=%s", reference);
        return;
    }
    if (mu_print_needs_id(print, rule, usual)) {
        mu_text_buffer_add(line, " $id=%s", mu_doc_get(rule, "id"));
    }
    if (role) {
        mu_text_buffer_add(line, " $role=%s", role);
    }
    if (attribute) {
        mu_text_buffer_add(line, " %s:", attribute);
    } else if (score && strcmp(score, "INFINITY") != 0) {
        mu_text_buffer_add(line, " %s:", mu_print_score(score));
    }
    MU_DOC_FOREACH (child, rule) {
        if (!is_first) {
            mu_text_buffer_add(line, " %s", mu_doc_get_or(rule, "boolean-op", "and"));
        }
        is_first = false;
        if (mu_doc_is(child, "date_expression")) {
            date_append(print, child, line);
        } else {
            expression_append(print, child, line);
        }
    }
}

static void
set_append(const struct mu_doc_element *set, struct mu_text_buffer *line)
{
    bool is_sequential = !mu_doc_attribute_equals(set, "sequential", "false");
    bool requires_all = !mu_doc_attribute_equals(set, "require-all", "false");
    const char *qualifier = mu_doc_get_or(set, "role", mu_doc_get(set, "action"));

    if (!requires_all) {
        mu_text_buffer_add(line, " [");
    } else if (!is_sequential) {
        mu_text_buffer_add(line, " (");
    }
    MU_DOC_FOREACH (child, set) {
        const char *id = mu_doc_get(child, "id");

        if (id) {
            mu_text_buffer_add(line, " %s%s%s", id, qualifier ? ":" : "",
                               qualifier ? qualifier : "");
        }
    }
    if (!requires_all) {
        mu_text_buffer_add(line, "%s ]",
                           is_sequential ? " sequential=true" : "");
    } else if (!is_sequential) {
        mu_text_buffer_add(line, " )");
    }
}

static void
sets_append(const struct mu_doc_element *constraint,
            struct mu_text_buffer *line)
{
    size_t needed = mu_doc_is(constraint, "rsc_ticket") ? 1 : 2;
    size_t count = 0;
    bool has_bracket = false;

    MU_DOC_FOREACH_NAMED (set, constraint, "resource_set") {
        has_bracket |=
            mu_doc_attribute_equals(set, "sequential", "false") || mu_doc_attribute_equals(set, "require-all", "false");
        MU_DOC_FOREACH (child, set) {
            count++;
        }
    }
    /* Otherwise it would read as the simple form. */
    if (count == needed && !has_bracket &&
        !mu_doc_is(constraint, "rsc_location")) {
        mu_text_buffer_add(line, " _rsc_set_");
    }
    MU_DOC_FOREACH_NAMED (set, constraint, "resource_set") {
        set_append(set, line);
    }
}

static void
option_append(const struct mu_print *print,
              const struct mu_doc_element *element, const char *name,
              struct mu_text_buffer *line)
{
    const char *value = mu_doc_get(element, name);

    if (value) {
        mu_print_pair(print, name, value, line);
    }
}

static void
location_append(struct mu_print *print, const struct mu_doc_element *location,
                struct mu_text_buffer *line)
{
    const char *rsc = mu_doc_get(location, "rsc");
    const char *pattern = mu_doc_get(location, "rsc-pattern");
    const char *score = mu_doc_get(location, "score");
    const char *node = mu_doc_get(location, "node");

    if (pattern) {
        word_append(print, mu_text_make(print->arena, "/%s/", pattern), line);
    } else if (rsc) {
        mu_text_buffer_add(line, " %s", rsc);
    } else {
        mu_text_buffer_add(line, " {");
        sets_append(location, line);
        mu_text_buffer_add(line, " }");
    }
    option_append(print, location, "role", line);
    option_append(print, location, "resource-discovery", line);
    if (score && node) {
        mu_text_buffer_add(line, " %s:", mu_print_score(score));
        word_append(print, node, line);
    }
    mu_print_line(print, line->data);
    MU_DOC_FOREACH_NAMED (rule, location, "rule") {
        struct mu_text_buffer text;

        mu_text_buffer_init(&text, print->arena);
        mu_print_rule(print, rule, mu_doc_get(location, "id"), &text);
        mu_print_line(print, text.data + 1);
    }
}

static void
reference_append(const struct mu_doc_element *constraint, const char *name,
                 const char *qualifier, struct mu_text_buffer *line)
{
    const char *id = mu_doc_get(constraint, name);
    const char *value = mu_doc_get(constraint, qualifier);

    if (id) {
        mu_text_buffer_add(line, " %s%s%s", id, value ? ":" : "",
                           value ? value : "");
    }
}

void
mu_print_constraint(struct mu_print *print,
                    const struct mu_doc_element *constraint)
{
    enum mu_kind kind = mu_kinds_of(constraint);
    const char *score = mu_doc_get(constraint, "score");
    const char *attribute = mu_doc_get(constraint, "score-attribute");
    const char *text = mu_doc_get(constraint, "kind");
    struct mu_text_buffer line;

    mu_text_buffer_init(&line, print->arena);
    mu_text_buffer_add(&line, "%s %s", mu_kinds_info(kind)->keyword,
                       mu_doc_get_or(constraint, "id", ""));
    if (kind == MU_KIND_LOCATION) {
        location_append(print, constraint, &line);
        return;
    }
    if (kind == MU_KIND_ORDER && text) {
        mu_text_buffer_add(&line, " %s:", text);
    } else if (kind == MU_KIND_TICKET) {
        text = mu_doc_get(constraint, "ticket");
        mu_text_buffer_add(&line, " %s:", text ? text : "");
    } else if (attribute || score) {
        mu_text_buffer_add(
            &line, " %s:", attribute ? attribute : mu_print_score(score));
    }
    if (mu_doc_first_named(constraint, "resource_set")) {
        sets_append(constraint, &line);
    } else if (kind == MU_KIND_ORDER) {
        reference_append(constraint, "first", "first-action", &line);
        reference_append(constraint, "then", "then-action", &line);
    } else {
        reference_append(constraint, "rsc", "rsc-role", &line);
        reference_append(constraint, "with-rsc", "with-rsc-role", &line);
    }
    option_append(print, constraint, "symmetrical", &line);
    option_append(print, constraint, "require-all", &line);
    option_append(print, constraint, "node-attribute", &line);
    option_append(print, constraint, "influence", &line);
    option_append(print, constraint, "loss-policy", &line);
    mu_print_line(print, line.data);
}

static bool
is_same_target(const struct mu_doc_element *a, const struct mu_doc_element *b)
{
    static const char *const names[] = {"target", "target-pattern",
                                        "target-attribute", "target-value"};

    return MU_ALL(name, names, MU_COUNT(names),
                  mu_text_equal_or_null(mu_doc_get(a, *name), mu_doc_get(b, *name)));
}

/* One line per target, its levels in order. */
void
mu_print_fencing(struct mu_print *print, const struct mu_doc_element *topology)
{
    const struct mu_doc_element *last = NULL;
    struct mu_text_buffer line;

    mu_print_line(print, "fencing_topology");
    mu_text_buffer_init(&line, print->arena);
    MU_DOC_FOREACH (level, topology) {
        if (!last || !is_same_target(last, level)) {
            const char *target = mu_doc_get(level, "target");
            const char *pattern = mu_doc_get(level, "target-pattern");

            if (last) {
                mu_print_line(print, line.data);
            }
            mu_text_buffer_init(&line, print->arena);
            if (target) {
                mu_text_buffer_add(&line, "%s:", target);
            } else if (pattern) {
                mu_text_buffer_add(&line, "pattern:%s", pattern);
            } else {
                mu_text_buffer_add(&line, "attr:%s=%s",
                                   mu_doc_get_or(level, "target-attribute", ""),
                                   mu_doc_get_or(level, "target-value", ""));
            }
        }
        mu_text_buffer_add(&line, " %s", mu_doc_get_or(level, "devices", ""));
        last = level;
    }
    if (last) {
        mu_print_line(print, line.data);
    }
}

/* Returns the id of a part that is numbered from 'first': the lowest number
 * that the parts before it leave free. */
static const char *
number_id(const struct mu_print *print, const struct mu_doc_element *part,
          const char *prefix, const char *stem, unsigned first)
{
    const char *id = mu_text_make(print->arena, "%s-%s%u", prefix ? prefix : "",
                                  stem, first);

    while (is_taken(part, id)) {
        id = mu_text_make(print->arena, "%s-%s%u", prefix ? prefix : "", stem,
                          ++first);
    }
    return id;
}

static void
permission_append(const struct mu_print *print,
                  const struct mu_doc_element *permission,
                  struct mu_text_buffer *line)
{
    const char *xpath = mu_doc_get(permission, "xpath");
    const char *reference = mu_doc_get(permission, "reference");
    const char *type = mu_doc_get(permission, "object-type");
    const char *attribute = mu_doc_get(permission, "attribute");
    const char *role = mu_doc_get(mu_doc_parent(permission), "id");

    mu_text_buffer_add(line, "%s", mu_doc_get_or(permission, "kind", ""));
    if (mu_print_needs_id(print, permission,
                          number_id(print, permission, role, "", 0))) {
        mu_text_buffer_add(line, " $id=%s", mu_doc_get(permission, "id"));
    }
    option_append(print, permission, "description", line);
    if (xpath) {
        const char *short_name = mu_acl_paths_compress(print->arena, xpath);

        mu_text_buffer_add(line, " %s%s", short_name ? "" : "xpath:",
                           short_name ? short_name
                                      : mu_lexer_quote(print->arena, xpath));
    }
    if (reference) {
        mu_text_buffer_add(line, " ref:%s", reference);
    }
    if (attribute) {
        mu_text_buffer_add(line, " attr:%s", attribute);
    }
    if (type) {
        mu_text_buffer_add(line, " type:%s", type);
    }
}

void
mu_print_acl(struct mu_print *print, const struct mu_doc_element *object)
{
    struct mu_text_buffer line;

    mu_text_buffer_init(&line, print->arena);
    mu_text_buffer_add(&line, "%s",
                       mu_kinds_info(mu_kinds_of(object))->keyword);
    word_append(print, mu_doc_get_or(object, "id", ""), &line);
    mu_print_line(print, line.data);
    mu_print_description(print, object);
    MU_DOC_FOREACH (child, object) {
        mu_text_buffer_init(&line, print->arena);
        if (mu_doc_is(child, "role")) {
            mu_text_buffer_add(&line, "%s", mu_doc_get_or(child, "id", ""));
        } else {
            permission_append(print, child, &line);
        }
        mu_print_line(print, line.data);
    }
}

static void
select_append(const struct mu_print *print, const struct mu_doc_element *select,
              struct mu_text_buffer *line)
{
    mu_text_buffer_add(line, "select");
    MU_DOC_FOREACH (filter, select) {
        if (strncmp(mu_doc_name(filter), "select_", 7) != 0) {
            continue;
        }
        mu_text_buffer_add(line, " %s", mu_doc_name(filter) + 7);
        if (!mu_doc_first(filter)) {
            continue;
        }
        mu_text_buffer_add(line, " {");
        MU_DOC_FOREACH (attribute, filter) {
            const char *name = mu_doc_get(attribute, "name");

            if (name) {
                word_append(print, name, line);
            }
        }
        mu_text_buffer_add(line, " }");
    }
}

static void
recipient_append(const struct mu_print *print,
                 const struct mu_doc_element *recipient,
                 struct mu_text_buffer *line)
{
    const char *id = mu_doc_get(recipient, "id");
    const char *alert = mu_doc_get(mu_doc_parent(recipient), "id");
    bool needs_id = mu_print_needs_id(
        print, recipient, number_id(print, recipient, alert, "recipient-", 1));
    bool is_braced;

    is_braced = needs_id || mu_doc_first(recipient) ||
                mu_doc_get(recipient, "description");
    mu_text_buffer_add(line, "to%s", is_braced ? " {" : "");
    if (needs_id) {
        mu_text_buffer_add(line, " $id=%s", id);
    }
    mu_text_buffer_add(line, " %s",
                       mu_lexer_quote(print->arena, mu_doc_get_or(recipient, "value", "")));
    option_append(print, recipient, "description", line);
    MU_DOC_FOREACH (set, recipient) {
        mu_text_buffer_add(line, " %s", mu_doc_is(set, "meta_attributes") ? "meta" : "attributes");
        mu_print_set(print, set, id, line);
    }
    if (is_braced) {
        mu_text_buffer_add(line, " }");
    }
}

void
mu_print_alert(struct mu_print *print, const struct mu_doc_element *alert)
{
    const char *id = mu_doc_get(alert, "id");

    mu_print_line(print,
                  mu_text_make(print->arena, "alert %s %s", id ? id : "",
                               mu_lexer_quote(print->arena, mu_doc_get_or(alert, "path", ""))));
    mu_print_description(print, alert);
    MU_DOC_FOREACH (child, alert) {
        struct mu_text_buffer line;

        mu_text_buffer_init(&line, print->arena);
        if (mu_doc_is(child, "select")) {
            select_append(print, child, &line);
        } else if (mu_doc_is(child, "recipient")) {
            recipient_append(print, child, &line);
        } else {
            mu_text_buffer_add(
                &line, "%s",
                mu_doc_is(child, "meta_attributes") ? "meta" : "attributes");
            mu_print_set(print, child, id, &line);
        }
        mu_print_line(print, line.data);
    }
}

bool
mu_print_glob(const char *glob, const char *name)
{
    const char *star = NULL;
    const char *retry = name;

    while (*name) {
        char left[2] = {*glob, '\0'};
        char right[2] = {*name, '\0'};

        if (*glob == '*') {
            star = glob++;
            retry = name;
        } else if (*glob &&
                   (*glob == '?' || mu_text_casecmp(left, right) == 0)) {
            glob++;
            name++;
        } else if (star) {
            glob = star + 1;
            name = ++retry;
        } else {
            return false;
        }
    }
    while (*glob == '*') {
        glob++;
    }
    return !*glob;
}
