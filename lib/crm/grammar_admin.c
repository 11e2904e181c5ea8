/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fencing topology, access control and alerts. */
#include <errno.h>
#include <string.h>

#include "base/text.h"
#include "crm/acl_paths.h"
#include "crm/grammar.h"
#include "doc/doc_query.h"

/* The target of the fencing levels being read. */
struct fencing_target {
    const char *attribute; /* Name of the XML attribute; null: every node. */
    const char *name;      /* Of the node attribute, or null. */
    const char *value;
    const struct mu_word *word;
};

static const char *const alert_words[] = {"attributes", "meta", "select", "to",
                                          NULL};
static const char *const recipient_words[] = {"attributes", "meta", "select",
                                              "to",         "}",    NULL};
static const char *const kinds[] = {"read", "write", "deny", NULL};

static bool
target_parse(struct mu_grammar *grammar, const struct mu_word *word,
             struct fencing_target *target)
{
    const char *text = word->text;
    size_t length = strlen(text);
    const char *equals = strchr(text, '=');

    if (strncmp(text, "attr:", 5) == 0 && equals && equals > text + 5) {
        *target = (struct fencing_target){
            .attribute = "target-attribute",
            .name = mu_arena_strndup(grammar->arena, text + 5,
                                     (size_t)(equals - text) - 5),
            .value = equals + 1,
            .word = word,
        };
        return true;
    }
    if (strncmp(text, "pattern:", 8) == 0 && text[8]) {
        *target = (struct fencing_target){
            .attribute = "target-pattern", .value = text + 8, .word = word};
        return true;
    }
    if (length > 1 && text[length - 1] == ':') {
        *target = (struct fencing_target){
            .attribute = "target",
            .value = mu_arena_strndup(grammar->arena, text, length - 1),
            .word = word,
        };
        return true;
    }
    return false;
}

static void
level_add(struct mu_grammar *grammar, struct mu_doc_element *topology,
          const struct fencing_target *target, const struct mu_word *word)
{
    struct mu_doc_element *level;
    unsigned index = 1;

    MU_DOC_FOREACH (other, topology) {
        index +=
            mu_doc_attribute_equals(other, target->name ? "target-value" : target->attribute, target->value) &&
            mu_text_equal_or_null(mu_doc_get(other, "target-attribute"), target->name);
    }
    level = mu_doc_add(topology, "fencing-level");
    if (target->name) {
        mu_grammar_say(grammar, level, "target-attribute", target->name,
                       target->word);
        mu_grammar_say(grammar, level, "target-value", target->value,
                       target->word);
    } else {
        mu_grammar_say(grammar, level, target->attribute, target->value,
                       target->word);
    }
    mu_doc_set(level, "index", mu_text_make(grammar->arena, "%u", index));
    mu_grammar_say(grammar, level, "devices", word->text, word);
}

/* Adds the devices from the last word taken on for every node that is
 * configured, up to the first target, which cannot follow. */
static void
nodes_add(struct mu_grammar *grammar, struct mu_doc_element *topology)
{
    const struct mu_statement *statement = grammar->statement;
    size_t first = grammar->position - 1;
    const struct mu_doc_element *nodes =
        grammar->configuration
            ? mu_doc_first_named(grammar->configuration, "nodes")
            : NULL;

    grammar->position = statement->words_count;
    MU_DOC_FOREACH (node, nodes) {
        struct fencing_target each = {.attribute = "target"};

        each.value = mu_doc_get(node, "uname");
        for (size_t i = first; i < statement->words_count && each.value; i++) {
            struct fencing_target other;

            if (target_parse(grammar, &statement->words[i], &other)) {
                grammar->position = i;
                break;
            }
            level_add(grammar, topology, &each, &statement->words[i]);
        }
    }
}

int
mu_grammar_fencing(struct mu_grammar *grammar, struct mu_doc_element *topology)
{
    struct fencing_target target = {0};
    const struct mu_word *word;
    bool has_device = true;

    while ((word = mu_grammar_take(grammar))) {
        if (target_parse(grammar, word, &target)) {
            if (!has_device) {
                break;
            }
            has_device = false;
            continue;
        }
        if (strchr(word->text, '=') || !*word->text) {
            return mu_grammar_fail(grammar, word,
                                   "expected NODE:, attr:NAME=VALUE, "
                                   "pattern:REGEX or a fence device");
        }
        if (!target.attribute) {
            const struct mu_doc_element *nodes =
                grammar->configuration
                    ? mu_doc_first_named(grammar->configuration, "nodes")
                    : NULL;

            if (nodes &&
                mu_doc_first_with(nodes, "node", "uname", word->text)) {
                return mu_grammar_fail(
                    grammar, word,
                    "\"%.80s\" is a node; add a colon after it, as in \"%.80s: "
                    "DEVICE\"",
                    word->text, word->text);
            }
            /* Without a target all that follows holds for every node. */
            nodes_add(grammar, topology);
            if (!mu_doc_first(topology)) {
                return mu_grammar_fail(
                    grammar, word,
                    "the fencing level has no target, because no nodes are "
                    "configured; specify a node, as in \"NODE: %.80s\", or "
                    "configure the nodes first",
                    word->text);
            }
            has_device = true;
            continue;
        }
        level_add(grammar, topology, &target, word);
        has_device = true;
    }
    if (!mu_doc_first(topology) || !has_device) {
        grammar->position -= word != NULL;
        return mu_grammar_expected(grammar, "a fence device", NULL);
    }
    return 0;
}

/* A type and an attribute go together, everything else is a permission of its
 * own. */
static struct mu_doc_element *
permission_next(struct mu_doc_element *role, struct mu_doc_element **permission,
                const char *attribute)
{
    bool is_typed = strcmp(attribute, "object-type") == 0 ||
                    strcmp(attribute, "attribute") == 0;
    bool has_path = mu_doc_get(*permission, "xpath") ||
                    mu_doc_get(*permission, "reference");
    bool has_type = mu_doc_get(*permission, "object-type") ||
                    mu_doc_get(*permission, "attribute");
    struct mu_doc_element *next;

    if (!has_path && !(has_type && !is_typed) &&
        !mu_doc_get(*permission, attribute)) {
        return *permission;
    }
    next = mu_doc_add(role, "acl_permission");
    mu_doc_set(next, "kind", mu_doc_get(*permission, "kind"));
    return next;
}

static int
permission_spec_parse(struct mu_grammar *grammar, struct mu_doc_element *role,
                      struct mu_doc_element **permission)
{
    static const struct {
        const char *prefix;
        const char *attribute;
    } specs[] = {
        {"xpath:", "xpath"},         {"ref:", "reference"},
        {"reference:", "reference"}, {"tag:", "object-type"},
        {"type:", "object-type"},    {"attr:", "attribute"},
        {"attribute:", "attribute"},
    };
    const struct mu_word *word = mu_grammar_peek(grammar);
    const char *attribute = NULL;
    const char *value = NULL;
    const char *quoted;

    for (size_t i = 0; i < sizeof(specs) / sizeof(specs[0]); i++) {
        size_t length = strlen(specs[i].prefix);

        if (strncmp(word->text, specs[i].prefix, length) == 0 &&
            word->text[length]) {
            attribute = specs[i].attribute;
            value = word->text + length;
        }
    }
    if (!attribute) {
        attribute = "xpath";
        value = mu_acl_paths_expand(grammar->arena, word->text);
    }
    if (!value) {
        return mu_grammar_expected(
            grammar,
            "xpath:, ref:, type:, attr:, meta:, params:, "
            "utilization:, location:, property, node, nodeattr, nodeutil, "
            "status or cib",
            NULL);
    }
    quoted = strcmp(attribute, "xpath") == 0 ? mu_acl_paths_quote(grammar->arena, value)
                                             : NULL;
    if (quoted) {
        mu_report_warning(grammar->report, word, NULL,
                          "added missing quotes to a value in the XPath; it is "
                          "stored as xpath:\"%s\"",
                          quoted);
        value = quoted;
    }
    grammar->position++;
    *permission = permission_next(role, permission, attribute);
    mu_grammar_say(grammar, *permission, attribute, value, word);
    return 0;
}

/* [$id=X | X:] [DESCRIPTION] SPEC {SPEC}. */
static int
permissions_parse(struct mu_grammar *grammar, struct mu_doc_element *role,
                  const char *kind)
{
    struct mu_doc_element *permission = mu_doc_add(role, "acl_permission");
    const struct mu_word *word = mu_grammar_peek(grammar);
    const char *id = mu_grammar_option(word, "$id");
    bool is_first = true;
    int r;

    if (id) {
        grammar->position++;
    } else {
        id = mu_grammar_label(grammar);
    }
    if (id && (r = mu_grammar_set_id(grammar, permission, id, word)) < 0) {
        return r;
    }
    mu_doc_set(permission, "kind", kind);
    mu_grammar_description(grammar, permission);
    while (is_first ||
           (!mu_grammar_is_end(grammar) &&
            !mu_grammar_match(mu_grammar_peek(grammar)->text, kinds))) {
        r = permission_spec_parse(grammar, role, &permission);
        if (r < 0) {
            return r;
        }
        is_first = false;
    }
    for (permission = mu_doc_first(role); permission;
         permission = mu_doc_next(permission)) {
        if (mu_doc_get(permission, "attribute") &&
            !mu_doc_get(permission, "object-type")) {
            return mu_grammar_fail(grammar,
                                   mu_doc_origin(permission, "attribute"),
                                   "attr: is only allowed together with type:");
        }
    }
    return 0;
}

int
mu_grammar_acl_role(struct mu_grammar *grammar, struct mu_doc_element *role)
{
    int r;

    mu_grammar_description(grammar, role);
    do {
        const char *kind =
            mu_grammar_match(mu_grammar_peek(grammar)->text, kinds);

        if (!kind) {
            return mu_grammar_expected(grammar, "read, write or deny", kinds);
        }
        grammar->position++;
        r = permissions_parse(grammar, role, kind);
        if (r < 0) {
            return r;
        }
    } while (!mu_grammar_is_end(grammar));
    return 0;
}

int
mu_grammar_acl_target(struct mu_grammar *grammar, struct mu_doc_element *target)
{
    const struct mu_word *word = mu_grammar_take(grammar);

    /* The id is the name of a user of the system: any word. */
    if (!word || !*word->text) {
        grammar->position -= word != NULL;
        return mu_grammar_expected(grammar, "the name of a user or group",
                                   NULL);
    }
    mu_grammar_say(grammar, target, "id", word->text, word);
    while ((word = mu_grammar_take(grammar))) {
        struct mu_doc_element *role = mu_doc_add(target, "role");

        mu_grammar_say(grammar, role, "id", word->text, word);
    }
    return 0;
}

static int
select_names_parse(struct mu_grammar *grammar, struct mu_doc_element *filter)
{
    while (!mu_grammar_accept(grammar, "}")) {
        const struct mu_word *word = mu_grammar_take(grammar);
        struct mu_doc_element *attribute;

        if (!word) {
            return mu_grammar_expected(
                grammar, "the name of a node attribute or \"}\"", NULL);
        }
        attribute = mu_doc_add(filter, "attribute");
        mu_grammar_say(grammar, attribute, "name", word->text, word);
    }
    return 0;
}

static bool
begins_set(const struct mu_word *word)
{
    return word && (strchr(word->text, '=') || strcmp(word->text, "rule") == 0);
}

static int
select_parse(struct mu_grammar *grammar, struct mu_doc_element *alert)
{
    static const char *const what[] = {"nodes", "fencing", "resources",
                                       "attributes", NULL};
    struct mu_doc_element *select = mu_doc_add(alert, "select");

    for (;;) {
        const char *name =
            mu_grammar_match(mu_grammar_peek(grammar)->text, what);
        struct mu_doc_element *filter;
        int r;

        if (!name) {
            break;
        }
        grammar->position++;
        /* "attributes NAME=VALUE" begins the alert's own attributes. */
        if (strcmp(name, "attributes") == 0 && begins_set(mu_grammar_peek(grammar))) {
            grammar->position--;
            break;
        }
        filter =
            mu_doc_add(select, mu_text_make(grammar->arena, "select_%s", name));
        if (strcmp(name, "attributes") == 0 &&
            mu_grammar_accept(grammar, "{")) {
            r = select_names_parse(grammar, filter);
            if (r < 0) {
                return r;
            }
        }
    }
    if (!mu_doc_first(select)) {
        return mu_grammar_expected(
            grammar, "nodes, fencing, resources or attributes", what);
    }
    return 0;
}

/* ["{"] VALUE [DESCRIPTION] {attributes ... | meta ...} ["}"]. */
static int
recipient_parse(struct mu_grammar *grammar, struct mu_doc_element *alert)
{
    struct mu_doc_element *recipient = mu_doc_add(alert, "recipient");
    bool is_braced = mu_grammar_accept(grammar, "{");
    const struct mu_word *word = mu_grammar_peek(grammar);
    const char *id = is_braced ? mu_grammar_option(word, "$id") : NULL;
    int r = 0;

    if (id && mu_text_is_id(id)) {
        mu_grammar_say(grammar, recipient, "id", id, word);
        grammar->position++;
    }
    word = mu_grammar_take(grammar);
    if (!word || !*word->text) {
        grammar->position -= word != NULL;
        return mu_grammar_expected(grammar, "a recipient", NULL);
    }
    mu_grammar_say(grammar, recipient, "value", word->text, word);
    mu_grammar_description(grammar, recipient);
    while (r == 0) {
        if (is_braced && mu_grammar_accept(grammar, "attributes")) {
            r = mu_grammar_attributes(grammar, recipient, "instance_attributes",
                                      recipient_words);
        } else if (is_braced && mu_grammar_accept(grammar, "meta")) {
            r = mu_grammar_attributes(grammar, recipient, "meta_attributes",
                                      recipient_words);
        } else {
            break;
        }
    }
    if (r == 0 && is_braced && !mu_grammar_accept(grammar, "}")) {
        r = mu_grammar_expected(grammar, "attributes, meta or \"}\"",
                                recipient_words);
    }
    return r;
}

int
mu_grammar_alert(struct mu_grammar *grammar, struct mu_doc_element *alert)
{
    const struct mu_word *word;
    int r;

    word = mu_grammar_take(grammar);
    if (!word || !*word->text) {
        grammar->position -= word != NULL;
        return mu_grammar_expected(grammar, "the path of a program", NULL);
    }
    mu_grammar_say(grammar, alert, "path", word->text, word);
    mu_grammar_description(grammar, alert);
    while (!mu_grammar_is_end(grammar)) {
        if (mu_grammar_accept(grammar, "attributes")) {
            r = mu_grammar_attributes(grammar, alert, "instance_attributes",
                                      alert_words);
        } else if (mu_grammar_accept(grammar, "meta")) {
            r = mu_grammar_attributes(grammar, alert, "meta_attributes",
                                      alert_words);
        } else if (mu_grammar_accept(grammar, "select")) {
            r = select_parse(grammar, alert);
        } else if (mu_grammar_accept(grammar, "to")) {
            r = recipient_parse(grammar, alert);
        } else {
            r = mu_grammar_expected(grammar, "attributes, meta, select or to",
                                    alert_words);
        }
        if (r < 0) {
            return r;
        }
    }
    return 0;
}
