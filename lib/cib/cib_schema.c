/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cib/cib_schema.h"

#include <errno.h>
#include <string.h>

#include "base/index.h"
#include "base/text.h"
#include "base/value.h"
#include "base/vec.h"
#include "doc/doc_query.h"
#include "model/names.h"

#define DIGITS "0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

enum { FENCING_LEVEL_MAX = 9 };

static const struct form {
    const char *name;
    const char *attributes;
    const char *children;
} forms[] = {
#define FORM(name, attributes, children) {name, attributes, children},
#include "cib/cib_schema.def"
    {"", "", ""},
};

/* Cluster properties that schema 3.0 removed. */
static const char removed_properties[] =
    "cluster_recheck_interval dc_deadtime default-action-timeout "
    "default_action_timeout default-migration-threshold "
    "default_migration_threshold default-resource-failure-stickiness "
    "default_resource_failure_stickiness default-resource-stickiness "
    "default_resource_stickiness election_timeout expected-quorum-votes "
    "is-managed-default is_managed_default no_quorum_policy notification-agent "
    "notification-recipient remove_after_stop shutdown_escalation "
    "startup_fencing stonith_action stonith_enabled stop_orphan_actions "
    "stop_orphan_resources symmetric_cluster transition_idle_timeout";

struct slice {
    const char *text;
    size_t length;
};

struct use {
    const struct mu_doc_element *element;
    const char *id;
    bool is_reference;
};

struct check {
    struct mu_arena *arena;
    int version;
    MU_VEC(struct use) uses;
};

int
mu_cib_schema_next_version(int version)
{
    switch (version) {
    case 100:
        return 102;
    case 103:
        return 200;
    case 210:
        return 300;
    case MU_CIB_SCHEMA_3_10:
        return MU_CIB_SCHEMA_4_0;
    default:
        return version < MU_CIB_SCHEMA_4_0 ? version + 1 : 0;
    }
}

const char *
mu_cib_schema_name(struct mu_arena *arena, int version)
{
    return mu_text_make(arena, "pacemaker-%d.%d", version / 100, version % 100);
}

int
mu_cib_schema_version(const char *name)
{
    if (!name || strcmp(name, "none") == 0) {
        return MU_CIB_SCHEMA_NONE;
    }
    if (strcmp(name, "pacemaker-next") == 0) {
        return MU_CIB_SCHEMA_NEXT;
    }
    if (mu_names_is_among(name, "pacemaker-4.1 pacemaker-4.2")) {
        return MU_CIB_SCHEMA_NEWER;
    }
    for (int version = MU_CIB_SCHEMA_FIRST; version;
         version = mu_cib_schema_next_version(version)) {
        char known[32];

        mu_text_format(known, sizeof(known), "pacemaker-%d.%d", version / 100, version % 100);
        if (strcmp(name, known) == 0) {
            return version;
        }
    }
    return MU_CIB_SCHEMA_UNKNOWN;
}

/* Removes and returns what precedes the first 'separator' in 'rest'. */
static struct slice
slice_next_token(struct slice *rest, char separator)
{
    const char *end = memchr(rest->text, separator, rest->length);
    struct slice head = {rest->text, end ? (size_t)(end - rest->text) : rest->length};
    size_t taken = head.length + (end ? 1 : 0);

    rest->text += taken;
    rest->length -= taken;
    return head;
}

/* Returns whether 'word' is 'text' and exists in the version being checked. */
static bool
token_equals(const struct check *check, struct slice word, const char *text)
{
    size_t length = strlen(text);
    int limit = 0;

    if (word.length < length || memcmp(word.text, text, length) != 0) {
        return false;
    }
    if (word.length == length) {
        return true;
    }
    if (!strchr("<>~", word.text[length])) {
        return false;
    }
    for (size_t i = length + 1; i < word.length; i++) {
        limit = limit * 10 + (word.text[i] - '0');
    }
    if (word.text[length] == '~') {
        return check->version >= limit && check->version != MU_CIB_SCHEMA_NEXT;
    }
    return (check->version >= limit) == (word.text[length] == '>');
}

static bool
consists_of(const char *text, const char *characters)
{
    return *text && text[strspn(text, characters)] == '\0';
}

static bool
type_allows(struct check *check, struct slice type, const char *value,
            const struct mu_doc_element *element)
{
    const char *digits = value + (*value == '+' || *value == '-');
    bool is_reference = token_equals(check, type, "%REF");

    if (is_reference || token_equals(check, type, "%ID")) {
        *mu_vec_add(check->arena, &check->uses) = (struct use){element, value, is_reference};
        return mu_text_is_id(value);
    }
    if (token_equals(check, type, "%BOOL")) {
        return mu_names_is_among(value, "true false 1 0");
    }
    if (token_equals(check, type, "%RANGE")) {
        return consists_of(value, DIGITS "-");
    }
    if (token_equals(check, type, "%DEVICES")) {
        return consists_of(value, LETTERS DIGITS "_.-,") && *value != ',' && !strstr(value, ",,") &&
               value[strlen(value) - 1] != ',';
    }
    if (token_equals(check, type, "%POSITIVE") && consists_of(digits, "0")) {
        return false;
    }
    return consists_of(digits, DIGITS) && (*value != '-' || token_equals(check, type, "%INT"));
}

static bool
value_fits(struct check *check, struct slice values, const char *value,
           const struct mu_doc_element *element)
{
    bool fits = values.length == 0;

    while (!fits && values.length > 0) {
        struct slice one = slice_next_token(&values, ',');

        fits = *one.text == '%' ? type_allows(check, one, value, element)
                                : token_equals(check, one, value);
    }
    return fits;
}

static unsigned
attributes_count(struct check *check, struct slice alternative,
                 const struct mu_doc_element *element)
{
    struct slice name = slice_next_token(&alternative, '=');

    for (unsigned i = 0; i < mu_doc_attributes_count(element); i++) {
        if (token_equals(check, name, mu_doc_attribute_name(element, i))) {
            return value_fits(check, alternative, mu_doc_attribute_value(element, i), element);
        }
    }
    return 0;
}

static unsigned
children_count(struct check *check, struct slice alternative, const struct mu_doc_element *element)
{
    unsigned count = 0;

    MU_DOC_FOREACH(child, element)
    {
        count += token_equals(check, alternative, mu_doc_name(child));
    }
    return count;
}

/* Returns whether 'terms' account for exactly 'total' attributes or children. */
static bool
grammar_terms_match(struct check *check, const char *terms, const struct mu_doc_element *element,
                    unsigned total,
                    unsigned (*count_of)(struct check *, struct slice,
                                         const struct mu_doc_element *))
{
    struct slice rest = {terms, strlen(terms)};

    while (rest.length > 0) {
        char quantifier = *rest.text;
        bool is_optional = quantifier == '?' || quantifier == '*';
        bool is_repeated = quantifier == '+' || quantifier == '*';
        struct slice term = slice_next_token(&rest, ' ');
        unsigned count = 0;

        if (is_optional || is_repeated) {
            (void)slice_next_token(&term, quantifier);
        }
        while (term.length > 0 && count < total) {
            count += count_of(check, slice_next_token(&term, '|'), element);
        }
        if ((count == 0 && !is_optional) || (count > 1 && !is_repeated)) {
            return false;
        }
        total -= count;
    }
    return total == 0;
}

static bool
element_matches_grammar(struct check *check, const struct mu_doc_element *element)
{
    const char *name = mu_doc_name(element);
    const struct form *form = forms;
    size_t uses_count = check->uses.count;
    unsigned children = 0;

    MU_DOC_FOREACH(child, element)
    {
        children++;
    }
    while (*form->name && !mu_text_equal(form->name, name)) {
        form++;
    }
    for (; mu_text_equal(form->name, name); form++) {
        check->uses.count = uses_count;
        if (grammar_terms_match(check, form->attributes, element, mu_doc_attributes_count(element),
                                attributes_count) &&
            grammar_terms_match(check, form->children, element, children, children_count)) {
            return true;
        }
    }
    return false;
}

static bool
is_option_removed_in_4(const struct mu_doc_element *pair, const char *name, const char *owner)
{
    if (strcmp(owner, "crm_config") == 0) {
        return mu_names_is_among(name, "crmd-finalization-timeout crmd-integration-timeout "
                                       "crmd-transition-delay remove-after-stop") ||
               (strcmp(name, "stonith-action") == 0 &&
                mu_doc_attribute_equals(pair, "value", "poweroff"));
    }
    return mu_doc_is(mu_doc_parent(pair), "meta_attributes") &&
           !mu_names_is_among(owner, "alert recipient") &&
           mu_names_is_among(name, mu_names_is_among(owner, "op op_defaults")
                                       ? "can_fail role_after_failure"
                                       : "restart-type");
}

/* Returns whether 'element' fits the grammar of 3.10, but not that of 4.0. This is not in
 * cib_schema.def because "pacemaker-next", which ranks higher, still has such elements. */
static bool
is_syntax_removed_in_4(const struct mu_doc_element *element)
{
    const char *name = mu_doc_name(element);

    if (strcmp(name, "nvpair") == 0) {
        return mu_doc_get(element, "name") && !mu_doc_get(element, "value");
    }
    if (strcmp(name, "rule") == 0) {
        return mu_doc_is(mu_doc_parent(element), "rsc_location") &&
               mu_doc_next_named(element, name);
    }
    if (mu_names_is_among(name, "primitive template")) {
        return mu_names_is_among(mu_doc_get_or(element, "class", "ocf"), "nagios upstart");
    }
    return mu_names_is_among(name, "master rkt lifetime") || mu_doc_get(element, "masters") ||
           (strcmp(name, "date_spec") == 0 && mu_doc_get(element, "moon")) ||
           (strcmp(name, "node") == 0 && mu_doc_attribute_equals(element, "type", "ping")) ||
           mu_value_number(mu_doc_get(element, "index"), 0) > FENCING_LEVEL_MAX;
}

bool
mu_cib_schema_is_option_removed(const struct mu_doc_element *pair, int version)
{
    const struct mu_doc_element *set = mu_doc_parent(pair);
    const char *owner = mu_doc_name(mu_doc_parent(set));
    const char *name = mu_doc_get(pair, "name");
    const char *value = mu_doc_get(pair, "value");

    if (!name || !mu_doc_get(pair, "id")) {
        return false;
    }
    if (version == MU_CIB_SCHEMA_4_0) {
        return is_option_removed_in_4(pair, name, owner);
    }
    if (mu_doc_is(set, "cluster_property_set")) {
        return strcmp(name, "cluster-infrastructure") == 0
                   ? !value || strncmp(value, "classic openais", 15) == 0 ||
                         mu_names_is_among(value, "heartbeat openais cman")
                   : mu_names_is_among(name, removed_properties);
    }
    if (mu_doc_is(set, "instance_attributes")) { /* Allowed again in 3.1. */
        return version == MU_CIB_SCHEMA_SUPPORTED &&
               (strcmp(owner, "op") == 0
                    ? mu_names_is_among(name, "interval-origin start-delay enabled on-fail "
                                              "record-pending role timeout requires")
                    : mu_names_is_among(owner, "primitive template") &&
                          mu_names_is_among(name, "pcmk_arg_map pcmk_list_cmd pcmk_off_cmd "
                                                  "pcmk_monitor_cmd pcmk_on_cmd "
                                                  "pcmk_reboot_cmd pcmk_status_cmd"));
    }
    if (!mu_doc_is(set, "meta_attributes")) {
        return false;
    }
    return strcmp(owner, "op") == 0 ? strcmp(name, "requires") == 0
                                    : mu_names_is_among(owner, "primitive template") &&
                                          mu_names_is_among(name, "isolation isolation-host "
                                                                  "isolation-instance "
                                                                  "isolation-wrapper");
}

static int
violation_report(const struct mu_doc_element *element, const char *reason, struct mu_errbuf *err)
{
    const char *id = mu_doc_get(element, "id");

    mu_errbuf_set(err, "%s%s%s: %s", mu_doc_name(element), id ? " " : "", id ? id : "", reason);
    if (err) {
        err->line = mu_doc_line(element);
    }
    return -EBADMSG;
}

static int
ids_and_references_check(const struct check *check, struct mu_errbuf *err)
{
    struct mu_index ids;

    mu_index_init(&ids, check->arena);
    for (size_t i = 0; i < check->uses.count; i++) {
        const struct use *use = &check->uses.items[i];

        if (!use->is_reference && !mu_index_add(&ids, use->id, 0)) {
            return violation_report(use->element, "duplicate id", err);
        }
    }
    for (size_t i = 0; i < check->uses.count; i++) {
        const struct use *use = &check->uses.items[i];

        if (mu_index_find(&ids, use->id) == MU_INDEX_NONE) {
            return violation_report(
                use->element, mu_text_make(check->arena, "no element has the id \"%s\"", use->id),
                err);
        }
    }
    return 0;
}

int
mu_cib_schema_check(struct mu_arena *scratch, const struct mu_doc *doc, int version,
                    struct mu_errbuf *err)
{
    struct check check = {.arena = scratch, .version = version};
    const struct mu_doc_element *root = mu_doc_root(doc);
    const struct mu_doc_element *top = mu_doc_first(root);

    if (version == MU_CIB_SCHEMA_NONE) {
        return 0;
    }
    if (version == MU_CIB_SCHEMA_UNKNOWN) {
        return violation_report(root, "validate-with specifies an unknown schema", err);
    }
    if (!mu_doc_is(root, "cib") || !element_matches_grammar(&check, root) ||
        !mu_doc_is(top, "configuration")) {
        return violation_report(root,
                                "expected a <cib> element with admin_epoch, epoch and "
                                "num_updates that contains <configuration> and <status>",
                                err);
    }
    MU_DOC_FOREACH_IN_TREE(one, top)
    {
        if (!element_matches_grammar(&check, one)) {
            return violation_report(one,
                                    "an attribute or child element is missing, unknown "
                                    "or invalid in this schema version",
                                    err);
        }
        if (version >= MU_CIB_SCHEMA_SUPPORTED && mu_doc_is(one, "nvpair") &&
            mu_cib_schema_is_option_removed(one, version)) {
            return violation_report(one,
                                    version == MU_CIB_SCHEMA_4_0
                                        ? "this option was removed in schema 4.0"
                                        : "this option was removed in schema 3.0",
                                    err);
        }
        if (version == MU_CIB_SCHEMA_4_0 && is_syntax_removed_in_4(one)) {
            return violation_report(one, "this syntax was removed in schema 4.0", err);
        }
    }
    return ids_and_references_check(&check, err);
}
