/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Constraints and their resource sets. */
#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "crm/grammar.h"

/* What may stand behind the colon of a reference, and its attribute. */
enum qualifier {
    QUALIFIER_NONE,
    QUALIFIER_ROLE,
    QUALIFIER_ACTION,
};

/* The references of one constraint. */
struct references {
    const struct mu_word *words; /* Split from brackets; count of them. */
    size_t count;
    size_t position;
    enum qualifier qualifier;
    const char *closing; /* The bracket that ends all of it, or null. */
};

static bool
is_bracket(const struct mu_word *word, const char *brackets)
{
    return word->text[0] && !word->text[1] && strchr(brackets, word->text[0]);
}

/* Takes the words up to index 'end' apart, so that each bracket stands alone,
 * and drops "_rsc_set_". */
static int
references_split(struct mu_grammar *grammar, size_t end,
                 struct references *ret_references)
{
    static const char brackets[] = "()[]{}";
    size_t size = 1;
    size_t count = 0;
    struct mu_word *words;

    for (size_t i = grammar->position; i < end; i++) {
        size += strlen(grammar->statement->words[i].text) + 1;
    }
    words = mu_arena_new(grammar->arena, struct mu_word, size);
    for (size_t i = grammar->position; i < end; i++) {
        const struct mu_word *word = &grammar->statement->words[i];
        const char *text = word->text;
        unsigned column = word->column;

        if (strcmp(text, "_rsc_set_") == 0) {
            continue;
        }
        while (*text) {
            size_t length =
                strchr(brackets, *text) ? 1 : strcspn(text, brackets);

            words[count++] = (struct mu_word){
                .text = mu_arena_strndup(grammar->arena, text, length),
                .line = word->line,
                .column = column,
                .width = (unsigned)length,
            };
            text += length;
            column += (unsigned)length;
        }
    }
    *ret_references = (struct references){.words = words, .count = count};
    if (count == 0) {
        grammar->position = end;
        return mu_grammar_expected(grammar, "a resource", NULL);
    }
    return 0;
}

static int
bracket_option_parse(struct mu_grammar *grammar, const struct mu_word *word,
                     bool *sequential, bool *require_all)
{
    const char *text = mu_grammar_option(word, "sequential");
    bool *value = sequential;

    if (!text) {
        text = mu_grammar_option(word, "require-all");
        value = require_all;
    }
    if (!text || !mu_grammar_bool(text, value)) {
        return mu_grammar_fail(grammar, word,
                               "expected a resource, sequential=true|false or "
                               "require-all=true|false");
    }
    return 0;
}

/* RESOURCE[:QUALIFIER]. */
static int
reference_parse(struct mu_grammar *grammar, const struct mu_word *word,
                enum qualifier qualifier, const char **ret_id,
                const char **ret_value)
{
    static const char *const actions[] = {"start", "stop", "promote", "demote",
                                          NULL};
    const char *colon = strchr(word->text, ':');
    const char *value = NULL;

    if (strchr(word->text, '=')) {
        return mu_grammar_fail(
            grammar, word, "expected a resource, found \"%.80s\"", word->text);
    }
    if (colon) {
        value = qualifier == QUALIFIER_ROLE
                    ? mu_grammar_role(grammar, colon + 1)
                    : mu_grammar_match(colon + 1, actions);
        if (!value || colon == word->text) {
            return mu_grammar_fail(
                grammar, word, "invalid value \"%.80s\"; expected RESOURCE or RESOURCE:%s",
                word->text,
                qualifier == QUALIFIER_ROLE
                    ? "ROLE, where ROLE is Started, Stopped, Promoted or "
                      "Unpromoted"
                    : "ACTION, where ACTION is start, stop, promote or demote");
        }
    }
    *ret_id = colon ? mu_arena_strndup(grammar->arena, word->text,
                                       (size_t)(colon - word->text))
                    : word->text;
    *ret_value = value;
    return 0;
}

/* Appends a reference to the open set, or to a new one when there is none or
 * its qualifier differs. */
static int
set_add(struct mu_grammar *grammar, struct mu_doc_element **set,
        struct mu_doc_element *constraint, const struct mu_word *word,
        enum qualifier qualifier)
{
    const char *attribute = qualifier == QUALIFIER_ROLE ? "role" : "action";
    const char *id;
    const char *value;
    const char *current;
    struct mu_doc_element *reference;
    int r = reference_parse(grammar, word, qualifier, &id, &value);

    if (r < 0) {
        return r;
    }
    current = *set ? mu_doc_get(*set, attribute) : NULL;
    if (!*set ||
        (mu_doc_first((*set)) &&
         (!current != !value || (value && strcmp(current, value) != 0)))) {
        *set = mu_doc_add(constraint, "resource_set");
    }
    if (mu_doc_first_with(*set, "resource_ref", "id", id)) {
        return mu_grammar_fail(grammar, word,
                               "resource \"%.80s\" is already in this set", id);
    }
    if (value) {
        mu_doc_set(*set, attribute, value);
    }
    reference = mu_doc_add(*set, "resource_ref");
    mu_grammar_say(grammar, reference, "id", id, word);
    return 0;
}

static int
bracket_parse(struct mu_grammar *grammar, struct mu_doc_element *set,
              struct references *references, const char *closing)
{
    const struct mu_word *opening =
        &references->words[references->position - 1];
    struct mu_doc_element *constraint = mu_doc_parent(set);
    struct mu_doc_element *first_set = set;
    bool sequential = false;
    bool require_all = *closing == ')';

    for (;;) {
        const struct mu_word *word;
        int r;

        if (references->position == references->count) {
            return mu_grammar_fail(grammar, opening, "unmatched \"%s\"",
                                   opening->text);
        }
        word = &references->words[references->position++];
        if (strcmp(word->text, closing) == 0) {
            break;
        }
        if (is_bracket(word, "()[]{}")) {
            return mu_grammar_fail(grammar, word,
                                   "expected a resource or \"%s\", found "
                                   "\"%s\"; sets cannot be nested",
                                   closing, word->text);
        }
        if (strchr(word->text, '=')) {
            r = bracket_option_parse(grammar, word, &sequential, &require_all);
        } else {
            r = set_add(grammar, &set, constraint, word, references->qualifier);
        }
        if (r < 0) {
            return r;
        }
    }
    if (!mu_doc_first(first_set)) {
        return mu_report_error(grammar->report, MU_CODE_VALUE, opening,
                               "a set requires at least one resource");
    }
    for (set = first_set; set; set = mu_doc_next(set)) {
        if (!require_all) {
            mu_doc_set(set, "require-all", "false");
        }
        if (!sequential) {
            mu_doc_set(set, "sequential", "false");
        }
    }
    return 0;
}

static int
sets_parse(struct mu_grammar *grammar, struct mu_doc_element *constraint,
           struct references *references)
{
    struct mu_doc_element *set = NULL;

    while (references->position < references->count) {
        const struct mu_word *word = &references->words[references->position++];
        int r;

        if (references->closing &&
            strcmp(word->text, references->closing) == 0) {
            if (references->position == references->count) {
                return mu_doc_first(constraint) &&
                               mu_doc_first_named(constraint, "resource_set")
                           ? 0
                           : mu_grammar_fail(grammar, word,
                                             "a set requires at least one "
                                             "resource");
            }
        }
        if (is_bracket(word, "([")) {
            set = mu_doc_add(constraint, "resource_set");
            r = bracket_parse(grammar, set, references,
                              word->text[0] == '(' ? ")" : "]");
            set = NULL;
        } else if (is_bracket(word, ")]{}")) {
            r = mu_grammar_fail(grammar, word,
                                "closing bracket without a "
                                "matching \"%s\"",
                                word->text[0] == ')'   ? "("
                                : word->text[0] == ']' ? "["
                                                       : "{");
        } else {
            r = set_add(grammar, &set, constraint, word, references->qualifier);
        }
        if (r < 0) {
            return r;
        }
    }
    return 0;
}

/* RESOURCE, /REGEX/ or { SET ... }. */
static int
location_target_parse(struct mu_grammar *grammar,
                      struct mu_doc_element *location)
{
    const struct mu_word *word = mu_grammar_peek(grammar);
    size_t length = strlen(word->text);

    if (is_bracket(word, "{") || word->text[0] == '{') {
        struct references references;
        size_t end = grammar->position;
        const struct mu_statement *statement = grammar->statement;
        int r;

        while (end < statement->words_count &&
               !strchr(statement->words[end].text, '}')) {
            end++;
        }
        if (end == statement->words_count) {
            return mu_grammar_fail(grammar, word, "unmatched \"{\"");
        }
        r = references_split(grammar, end + 1, &references);
        if (r < 0) {
            return r;
        }
        references.qualifier = QUALIFIER_ROLE;
        references.closing = "}";
        references.position = 1;
        r = sets_parse(grammar, location, &references);
        grammar->position = end + 1;
        return r;
    }
    if (mu_grammar_is_end(grammar)) {
        return mu_grammar_expected(grammar, "a resource", NULL);
    }
    grammar->position++;
    if (length > 2 && word->text[0] == '/' && word->text[length - 1] == '/') {
        mu_grammar_say(
            grammar, location, "rsc-pattern",
            mu_arena_strndup(grammar->arena, word->text + 1, length - 2), word);
    } else {
        mu_grammar_say(grammar, location, "rsc", word->text, word);
    }
    return 0;
}

static int
location_options_parse(struct mu_grammar *grammar,
                       struct mu_doc_element *location)
{
    static const char *const discoveries[] = {"always", "never", "exclusive",
                                              NULL};

    for (;;) {
        const struct mu_word *word = mu_grammar_peek(grammar);
        struct mu_word bare = *word;
        const char *role;
        const char *discovery;

        bare.text += *bare.text == '$';
        role = mu_grammar_option(&bare, "role");
        discovery = mu_grammar_option(&bare, "resource-discovery");
        if (role) {
            int r = mu_grammar_set_role(grammar, location, role, word);

            if (r < 0) {
                return r;
            }
        } else if (discovery) {
            if (!mu_grammar_match(discovery, discoveries)) {
                return mu_grammar_fail(grammar, word,
                                       "expected "
                                       "resource-discovery=always, never or "
                                       "exclusive");
            }
            mu_grammar_say(grammar, location, "resource-discovery",
                           mu_grammar_match(discovery, discoveries), word);
        } else {
            return 0;
        }
        grammar->position++;
    }
}

static int
score_parse(struct mu_grammar *grammar, struct mu_doc_element *constraint, const char *expected)
{
    const struct mu_word *word = mu_grammar_peek(grammar);
    const char *text = mu_grammar_label(grammar);
    const char *score = text ? mu_grammar_score(grammar, text) : NULL;

    if (!text) {
        return mu_grammar_expected(grammar, expected, NULL);
    }
    if (!score) {
        /* Other shells take it for the name of an attribute, which no schema
         * of today allows and which has no effect. */
        return mu_report_error(grammar->report, MU_CODE_VALUE, word,
                               "invalid score \"%.80s\": expected an integer, inf or -inf", text);
    }
    mu_grammar_say(grammar, constraint, "score", score, word);
    return 0;
}

/* SCORE: NODE [role=ROLE]. */
static int
location_score_parse(struct mu_grammar *grammar,
                     struct mu_doc_element *location)
{
    const struct mu_word *word;
    int r =
        score_parse(grammar, location, "SCORE: NODE (such as 100: alpha or -inf: alpha) or rule");

    if (r < 0) {
        return r;
    }
    word = mu_grammar_take(grammar);
    if (!word) {
        return mu_grammar_expected(grammar, "the name of a node", NULL);
    }
    mu_grammar_say(grammar, location, "node", word->text, word);
    return location_options_parse(grammar, location);
}

int
mu_grammar_location(struct mu_grammar *grammar, struct mu_doc_element *location)
{
    int r = location_target_parse(grammar, location);

    if (r < 0) {
        return r;
    }
    r = location_options_parse(grammar, location);
    if (r < 0) {
        return r;
    }
    if (mu_text_casecmp(mu_grammar_peek(grammar)->text, "rule") != 0) {
        return location_score_parse(grammar, location);
    }
    while (mu_grammar_accept(grammar, "rule")) {
        r = mu_grammar_rule(grammar, location);
        if (r < 0) {
            return r;
        }
    }
    return 0;
}

/* Returns where the options behind the references begin: trailing NAME=VALUE
 * words. Those in front of a closing bracket belong to its set. */
static size_t
options_begin(const struct mu_grammar *grammar)
{
    size_t begin = grammar->statement->words_count;

    while (begin > grammar->position) {
        const char *text = grammar->statement->words[begin - 1].text;

        if (!strchr(text, '=') || strpbrk(text, ")]")) {
            break;
        }
        begin--;
    }
    return begin;
}

/* Two words (one for a ticket) are the simple form, with the attribute names
 * in 'simple'; everything else is sets. */
static int
references_parse(struct mu_grammar *grammar, struct mu_doc_element *constraint,
                 struct references *references, const char *const *simple)
{
    size_t count = mu_doc_is(constraint, "rsc_ticket") ? 1 : 2;
    bool is_marked = MU_ANY(item, grammar->statement->words, grammar->statement->words_count,
                            strcmp(item->text, "_rsc_set_") == 0);

    if (references->count != count || is_marked ||
        is_bracket(&references->words[0], "()[]{}")) {
        return sets_parse(grammar, constraint, references);
    }
    for (size_t i = 0; i < count; i++) {
        const struct mu_word *word = &references->words[i];
        const char *id;
        const char *value;
        int r =
            reference_parse(grammar, word, references->qualifier, &id, &value);

        if (r < 0) {
            return r;
        }
        mu_grammar_say(grammar, constraint, simple[i * 2], id, word);
        if (value) {
            mu_grammar_say(grammar, constraint, simple[i * 2 + 1], value, word);
        }
    }
    return 0;
}

/* Reads the resources of a constraint, up to its trailing options. */
static int
resources_parse(struct mu_grammar *grammar, struct mu_doc_element *constraint,
                enum qualifier qualifier, const char *const *simple)
{
    size_t end = options_begin(grammar);
    struct references references;
    int r = references_split(grammar, end, &references);

    references.qualifier = qualifier;
    grammar->position = end;
    return r < 0 ? r : references_parse(grammar, constraint, &references, simple);
}

/* Takes "NAME=BOOL" if it comes next. 1, 0 when it does not, or -EBADMSG. */
static int
bool_option_parse(struct mu_grammar *grammar, struct mu_doc_element *element,
                  const char *name)
{
    const struct mu_word *word = mu_grammar_peek(grammar);
    const char *text = mu_grammar_option(word, name);
    bool value;

    if (!text) {
        return 0;
    }
    if (!mu_grammar_bool(text, &value)) {
        return mu_grammar_fail(grammar, word, "expected %s=true or %s=false",
                               name, name);
    }
    mu_grammar_say(grammar, element, name, value ? "true" : "false", word);
    grammar->position++;
    return 1;
}

int
mu_grammar_colocation(struct mu_grammar *grammar,
                      struct mu_doc_element *colocation)
{
    static const char *const simple[] = {"rsc", "rsc-role", "with-rsc",
                                         "with-rsc-role"};
    const struct mu_word *word;
    const char *text;
    int r = score_parse(grammar, colocation, "a score followed by a colon (such as inf:)");

    if (r < 0) {
        return r;
    }
    r = resources_parse(grammar, colocation, QUALIFIER_ROLE, simple);
    if (r < 0) {
        return r;
    }
    for (;;) {
        word = mu_grammar_peek(grammar);
        text = mu_grammar_option(word, "node-attribute");
        if (text && *text) {
            mu_grammar_say(grammar, colocation, "node-attribute", text, word);
            grammar->position++;
            continue;
        }
        r = bool_option_parse(grammar, colocation, "influence");
        if (r <= 0) {
            return r;
        }
    }
}

/* [KIND: | SCORE:]. */
static int
order_kind_parse(struct mu_grammar *grammar, struct mu_doc_element *order)
{
    static const char *const kinds[] = {"Mandatory", "Optional", "Serialize",
                                        NULL};
    const struct mu_word *word = mu_grammar_peek(grammar);
    const char *text = mu_grammar_label(grammar);
    const char *kind;
    int32_t score = 0;

    if (!text) {
        return 0;
    }
    kind = mu_grammar_match(text, kinds);
    if (!kind) {
        const char *written = mu_grammar_score(grammar, text);

        if (!written || mu_text_parse_score(written, &score) < 0) {
            grammar->position--;
            return mu_grammar_expected(
                grammar, "Mandatory:, Optional:, Serialize: or a score", kinds);
        }
        kind = score == 0 ? "Optional" : "Mandatory";
    }
    mu_grammar_say(grammar, order, "kind", kind, word);
    return 0;
}

static int
order_options_parse(struct mu_grammar *grammar, struct mu_doc_element *order)
{
    int r = 1;

    while (r > 0) {
        r = bool_option_parse(grammar, order, "symmetrical");
        if (r == 0) {
            r = bool_option_parse(grammar, order, "require-all");
        }
    }
    return r;
}

int
mu_grammar_order(struct mu_grammar *grammar, struct mu_doc_element *order)
{
    static const char *const simple[] = {"first", "first-action", "then",
                                         "then-action"};
    int r = order_kind_parse(grammar, order);

    if (r < 0) {
        return r;
    }
    r = resources_parse(grammar, order, QUALIFIER_ACTION, simple);
    if (r < 0) {
        return r;
    }
    return order_options_parse(grammar, order);
}

int
mu_grammar_ticket(struct mu_grammar *grammar, struct mu_doc_element *ticket)
{
    static const char *const policies[] = {"stop", "demote", "fence", "freeze",
                                           NULL};
    static const char *const simple[] = {"rsc", "rsc-role"};
    const struct mu_word *word;
    const char *text;
    int r;

    word = mu_grammar_peek(grammar);
    text = mu_grammar_label(grammar);
    if (!text) {
        return mu_grammar_expected(grammar, "a ticket name followed by a colon",
                                   NULL);
    }
    mu_grammar_say(grammar, ticket, "ticket", text, word);
    r = resources_parse(grammar, ticket, QUALIFIER_ROLE, simple);
    if (r < 0) {
        return r;
    }
    word = mu_grammar_peek(grammar);
    text = mu_grammar_option(word, "loss-policy");
    if (!text) {
        return 0;
    }
    if (!mu_grammar_match(text, policies)) {
        return mu_grammar_fail(grammar, word,
                               "expected loss-policy=stop, demote, fence or "
                               "freeze");
    }
    mu_grammar_say(grammar, ticket, "loss-policy",
                   mu_grammar_match(text, policies), word);
    grammar->position++;
    return 0;
}
