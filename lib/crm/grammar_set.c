/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Attribute lists, and the statements that are little more than one. */
#include <errno.h>
#include <string.h>

#include "base/text.h"
#include "crm/grammar.h"
#include "doc/doc_query.h"
#include "model/option.h"

int
mu_grammar_attributes(struct mu_grammar *grammar, struct mu_doc_element *parent,
                      const char *tag, const char *const *stops)
{
    struct mu_doc_element *set = mu_doc_make(grammar->doc, tag);
    int r = mu_grammar_set(grammar, set, stops);

    if (r < 0) {
        return r;
    }
    if (mu_doc_first(set) || mu_doc_attributes_count(set) > 0) {
        mu_doc_append(parent, set);
    }
    return 0;
}

/* Takes "$id=..." if it comes next. Returns false when the id is none. */
static bool
set_id_parse(struct mu_grammar *grammar, struct mu_doc_element *set)
{
    const struct mu_word *word = mu_grammar_peek(grammar);
    const char *id = mu_grammar_option(word, "$id");

    if (!id) {
        return true;
    }
    if (mu_grammar_set_id(grammar, set, id, word) < 0) {
        return false;
    }
    grammar->position++;
    return true;
}

static int
score_parse(struct mu_grammar *grammar, struct mu_doc_element *set)
{
    const struct mu_word *word = mu_grammar_peek(grammar);
    const char *score;

    if (strchr(word->text, '=')) {
        return 0;
    }
    score = mu_grammar_label(grammar);
    if (score) {
        mu_grammar_say(grammar, set, "score", score, word);
    }
    return 0;
}

/* Tells whether 'word' was meant as the value of the one before, or begins a
 * statement of its own; 'ret_why' says so. */
static bool
is_astray(const struct mu_grammar *grammar, const struct mu_word *word,
          const char **ret_why)
{
    const struct mu_word *before =
        word > grammar->statement->words ? word - 1 : NULL;
    size_t length = before ? strlen(before->text) : 0;

    if (length > 0 && before->text[length - 1] == '=' && !before->is_quoted) {
        *ret_why = "remove the space after \"=\"";
        return true;
    }
    if (*word->text == '=' && !word->is_quoted) {
        *ret_why = "remove the space before \"=\"";
        return true;
    }
    *ret_why = "";
    return word->is_continued &&
           mu_kinds_by_keyword(word->text) != MU_KIND_NONE;
}

/* A name without a value is allowed, but rarely meant; one that looks like a
 * keyword of this place is a spelling mistake. */
static int
bare_check(struct mu_grammar *grammar, const struct mu_word *word,
           const char *const *stops)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyz"
                                  "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-";
    size_t count = 0;
    const char *nearest;
    const char *why;

    if (is_astray(grammar, word, &why)) {
        return mu_grammar_fail(grammar, word,
                               "expected NAME=VALUE, found \"%.80s\"%s%s",
                               word->text, *why ? ": " : "", why);
    }

    while (stops && stops[count]) {
        count++;
    }
    nearest = mu_report_nearest(word->text, stops, count);
    if (nearest || word->text[strspn(word->text, letters)] || !*word->text) {
        int r = mu_grammar_fail(
            grammar, word, "expected NAME=VALUE, found \"%.80s\"", word->text);

        if (count > 0) {
            mu_report_suggest(grammar->report, word->text, stops, count);
        }
        return r;
    }
    mu_report_warning(grammar->report, word, NULL,
                      "\"%.80s\" is treated as a parameter without a value; if "
                      "that is not intended, use %.80s=VALUE or remove it",
                      word->text, word->text);
    return 0;
}

/* NAME=VALUE, NAME, $ID[:NAME]=VALUE or @ID[:NAME]. */
static int
pair_parse(struct mu_grammar *grammar, struct mu_doc_element *set,
           const char *const *stops)
{
    const struct mu_word *word = mu_grammar_take(grammar);
    const char *text = word->text;
    const char *equals = strchr(text, '=');
    size_t length = equals ? (size_t)(equals - text) : strlen(text);
    struct mu_doc_element *pair = mu_doc_make(grammar->doc, "nvpair");
    const char *name = mu_arena_strndup(grammar->arena, text, length);
    const struct mu_doc_element *there;

    if (*text == '@' || *text == '$') {
        const char *colon = strchr(name, ':');
        const char *id = colon ? mu_arena_strndup(grammar->arena, name + 1,
                                                  (size_t)(colon - name) - 1)
                               : name + 1;

        if (!mu_text_is_id(id) || (colon && !colon[1]) ||
            (*text == '$') != (equals != NULL)) {
            return mu_grammar_fail(
                grammar, word,
                "expected $ID:NAME=VALUE, @ID or NAME=VALUE, "
                "found \"%.80s\"",
                text);
        }
        mu_grammar_say(grammar, pair, *text == '@' ? "id-ref" : "id", id, word);
        name = colon ? colon + 1 : *text == '@' ? NULL : id;
    } else if (!equals || equals == text) {
        int r = bare_check(grammar, word, stops);

        if (r < 0) {
            return r;
        }
    }
    if (name && (!*name || strchr(name, ':'))) {
        return mu_grammar_fail(grammar, word,
                               "expected NAME=VALUE, found \"%.80s\"", text);
    }
    there = name ? mu_doc_first_with(set, "nvpair", "name", name) : NULL;
    if (there) {
        const char *value = mu_doc_get(there, "value");

        /* Old shells print options again that a wizard set twice. */
        if (value && equals && strcmp(value, equals + 1) == 0) {
            mu_report_warning(grammar->report, word, NULL,
                              "\"%.80s\" is set twice with the same value",
                              name);
            return 0;
        }
        return mu_grammar_fail(grammar, word,
                               "\"%.80s\" is set twice with different values",
                               name);
    }
    if (name) {
        mu_grammar_say(grammar, pair, "name", name, word);
    }
    if (equals) {
        mu_grammar_say(grammar, pair, "value", equals + 1, word);
    }
    mu_doc_append(set, pair);
    return 0;
}

int
mu_grammar_set(struct mu_grammar *grammar, struct mu_doc_element *set,
               const char *const *stops)
{
    const struct mu_word *word = mu_grammar_peek(grammar);
    const char *reference = mu_grammar_option(word, "$id-ref");
    int r;

    if (reference) {
        if (!*reference) {
            return mu_grammar_fail(grammar, word,
                                   "expected the id of a set after $id-ref=");
        }
        mu_grammar_say(grammar, set, "id-ref", reference, word);
        grammar->position++;
        return 0;
    }
    if (!set_id_parse(grammar, set)) {
        return -EBADMSG;
    }
    r = score_parse(grammar, set);
    if (r < 0) {
        return r;
    }
    while (mu_grammar_accept(grammar, "rule")) {
        r = mu_grammar_rule(grammar, set);
        if (r < 0) {
            return r;
        }
    }
    while (!mu_grammar_is_end(grammar) &&
           !mu_grammar_match(mu_grammar_peek(grammar)->text, stops)) {
        r = pair_parse(grammar, set, stops);
        if (r < 0) {
            return r;
        }
    }
    return 0;
}

static int
node_name_parse(struct mu_grammar *grammar, struct mu_doc_element *node)
{
    static const char *const types[] = {"normal", "member", "ping", "remote",
                                        NULL};
    const struct mu_word *word = mu_grammar_peek(grammar);
    const char *id = mu_grammar_option(word, "$id");
    const char *colon;
    const char *uname;

    if (id) {
        grammar->position++;
    } else {
        id = mu_grammar_label(grammar);
    }
    if (id) {
        if (!*id) {
            return mu_grammar_fail(grammar, word, "expected the id of a node");
        }
        mu_grammar_say(grammar, node, "id", id, word);
    }
    word = mu_grammar_take(grammar);
    if (!word || !*word->text || strchr(word->text, '=')) {
        grammar->position -= word != NULL;
        return mu_grammar_expected(grammar, "the name of a node", NULL);
    }
    uname = word->text;
    colon = strrchr(uname, ':');
    if (colon) {
        const char *type = mu_grammar_match(colon + 1, types);

        if (!type || colon == uname) {
            return mu_grammar_fail(
                grammar, word,
                "expected NAME:TYPE, where TYPE is normal, member, ping or "
                "remote");
        }
        uname =
            mu_arena_strndup(grammar->arena, uname, (size_t)(colon - uname));
        if (strcmp(type, "normal") != 0) {
            mu_grammar_say(grammar, node, "type", type, word);
        }
    }
    mu_grammar_say(grammar, node, "uname", uname, word);
    return 0;
}

int
mu_grammar_node(struct mu_grammar *grammar, struct mu_doc_element *node)
{
    static const char *const sections[] = {"attributes", "utilization", NULL};
    bool is_first = true;
    int r = node_name_parse(grammar, node);

    if (r < 0) {
        return r;
    }
    mu_grammar_description(grammar, node);
    while (!mu_grammar_is_end(grammar)) {
        if (mu_grammar_accept(grammar, "utilization")) {
            r = mu_grammar_attributes(grammar, node, "utilization", sections);
        } else if (mu_grammar_accept(grammar, "attributes") || is_first) {
            r = mu_grammar_attributes(grammar, node, "instance_attributes",
                                      sections);
        } else {
            r = mu_grammar_expected(grammar, "attributes or utilization",
                                    sections);
        }
        if (r < 0) {
            return r;
        }
        is_first = false;
    }
    return 0;
}

int
mu_grammar_tag(struct mu_grammar *grammar, struct mu_doc_element *tag)
{
    const struct mu_word *word = mu_grammar_peek(grammar);
    const char *name = mu_grammar_label(grammar);
    int r = name ? mu_grammar_set_id(grammar, tag, name, word)
                 : mu_grammar_take_id(grammar, "tag", tag);

    if (r < 0) {
        return r;
    }
    if (mu_grammar_is_end(grammar)) {
        return mu_grammar_expected(grammar, "a resource", NULL);
    }
    while ((word = mu_grammar_take(grammar))) {
        struct mu_doc_element *reference;

        if (mu_doc_first_with(tag, "obj_ref", "id", word->text)) {
            return mu_grammar_fail(
                grammar, word, "\"%.80s\" is already in this tag", word->text);
        }
        reference = mu_doc_add(tag, "obj_ref");
        mu_grammar_say(grammar, reference, "id", word->text, word);
    }
    return 0;
}

static void
children_move(struct mu_doc_element *from, struct mu_doc_element *to)
{
    while (mu_doc_first(from)) {
        mu_doc_append(to, mu_doc_first(from));
    }
}

int
mu_grammar_property(struct mu_grammar *grammar, struct mu_doc_element *set)
{
    const struct mu_word *word = mu_grammar_peek(grammar);
    struct mu_doc_element *read = mu_doc_make(grammar->doc, mu_doc_name(set));
    const char *id = strchr(word->text, '=') ? NULL : mu_grammar_label(grammar);
    int r;

    if (id) {
        r = mu_grammar_set_id(grammar, set, id, word);
        if (r < 0) {
            return r;
        }
        if (mu_option_find(MU_SCOPE_CLUSTER, id)) {
            return mu_grammar_fail(grammar, word,
                                   "expected %.80s=VALUE, found \"%.80s\"", id,
                                   word->text);
        }
    }
    r = mu_grammar_set(grammar, read, NULL);
    if (r < 0) {
        return r;
    }
    for (unsigned i = 0; i < mu_doc_attributes_count(read); i++) {
        const char *name = mu_doc_attribute_name(read, i);

        mu_grammar_say(grammar, set, name, mu_doc_attribute_value(read, i),
                       mu_doc_origin(read, name));
    }
    MU_DOC_FOREACH (pair, read) {
        const char *value = mu_doc_get(pair, "value");

        if (!mu_doc_is(pair, "nvpair") || mu_doc_get(pair, "id-ref") ||
            (value && (*value || !grammar->options->is_typed))) {
            continue;
        }
        return mu_grammar_fail(grammar, mu_doc_origin(pair, "name"),
                               "expected a value: %.80s=VALUE",
                               mu_doc_get(pair, "name"));
    }
    if (!mu_doc_first(read) && !mu_doc_get(set, "id") &&
        !mu_doc_get(set, "id-ref")) {
        return mu_grammar_expected(grammar, "NAME=VALUE", NULL);
    }
    children_move(read, set);
    return 0;
}
