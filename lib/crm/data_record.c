/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/data_record.h"

#include <string.h>

#include "base/scan.h"
#include "base/text.h"
#include "doc/doc_query.h"
#include "model/names.h"

/* The terms by which a hook's attribute is recognized; muster-configure(8) lists them. */
static const char *const replication_terms[] = {
    "repl",  "replica", "replication", "sync", "stale", "outdated",
    "sfail", "lsn",     "gtid",        "xlog", "seqno",
};

const char *
mu_data_record_describe(struct mu_arena *arena, const struct mu_cib_entry *entry)
{
    const bool is_node = mu_doc_is(entry->holder, "node");
    const char *holder = mu_doc_get(entry->holder, is_node ? "uname" : "id");

    if (!holder) {
        return mu_text_make(arena, "%s \"%s\"",
                            mu_doc_is(entry->holder, "constraints")  ? "constraint"
                            : mu_doc_is(entry->holder, "crm_config") ? "property"
                                                                     : "resource default",
                            entry->name);
    }
    return mu_text_make(arena, "attribute \"%s\" of %s \"%s\"", entry->name,
                        is_node ? "node" : "resource", holder);
}

bool
mu_data_record_has_promotable(const struct mu_doc_element *top)
{
    MU_DOC_FOREACH_IN_TREE(one, top)
    {
        const char *value = mu_doc_get(one, "value");
        bool is_on = false;

        if (mu_doc_is(one, "master") || mu_doc_get(one, "promoted-max") ||
            mu_doc_get(one, "masters") ||
            (value && mu_text_equal_or_null(mu_doc_get(one, "name"), "promotable") &&
             mu_text_parse_bool(value, &is_on) == 0 && is_on)) {
            return true;
        }
    }
    return false;
}

void
mu_data_record_add_clones(const struct mu_cib_entries *entries, mu_data_record_clones *clones)
{
    for (size_t i = 0; i < entries->holders.count; i++) {
        const struct mu_doc_element *one = entries->holders.items[i];

        if (mu_doc_is(mu_doc_parent(one), "resources") && mu_data_record_has_promotable(one)) {
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): the items are pointers. */
            *mu_vec_add(entries->arena, clones) = one;
        }
    }
}

static bool
is_alphanumeric(char c)
{
    return mu_scan_is_digit(c) || (mu_scan_to_lower(c) >= 'a' && mu_scan_to_lower(c) <= 'z');
}

/* Returns true if 'text' contains 'term', in any case, with no letter or digit next to it. */
static bool
contains_term(const char *text, const char *term)
{
    for (const char *at = text; *at; at++) {
        size_t i = 0;

        if (at > text && is_alphanumeric(at[-1])) {
            continue;
        }
        while (term[i] && mu_scan_to_lower(at[i]) == mu_scan_to_lower(term[i])) {
            i++;
        }
        if (!term[i] && !is_alphanumeric(at[i])) {
            return true;
        }
    }
    return false;
}

static bool
mentions_replication(const struct mu_cib_entry *pair)
{
    const char *set = mu_doc_is(pair->holder, "crm_config")
                          ? mu_doc_get_or(mu_doc_parent(pair->element), "id", "")
                          : "";

    for (size_t i = 0; i < sizeof(replication_terms) / sizeof(replication_terms[0]); i++) {
        const char *term = replication_terms[i];

        if (contains_term(pair->name, term) || contains_term(set, term) ||
            contains_term(mu_doc_get_or(pair->element, "value", ""), term)) {
            return true;
        }
    }
    return false;
}

/* Returns the id of the resource that holds 'entry' or that it constrains, or null. */
static const char *
subject_find(const struct mu_cib_entry *entry)
{
    return mu_cib_entry_is_resource(entry->holder) ? mu_doc_get(entry->holder, "id")
                                                   : mu_doc_get(entry->element, "rsc");
}

/* Returns the clone that 'entry' belongs to or is named after, or null. */
static const struct mu_doc_element *
clone_find(const mu_data_record_clones *clones, const struct mu_cib_entry *entry)
{
    const char *subject = subject_find(entry);

    for (size_t i = 0; i < clones->count; i++) {
        MU_DOC_FOREACH_IN_TREE(one, clones->items[i])
        {
            const char *id = mu_cib_entry_is_resource(one) ? mu_doc_get(one, "id") : NULL;

            if (id && (subject ? strcmp(subject, id) == 0 : contains_term(entry->name, id))) {
                return clones->items[i];
            }
        }
    }
    return NULL;
}

static bool
is_mandatory(const struct mu_doc_element *location)
{
    MU_DOC_FOREACH_IN_TREE(one, location)
    {
        if (contains_term(mu_doc_get_or(one, "score", ""), "INFINITY")) {
            return true;
        }
    }
    return false;
}

/* Neither a preference nor a rule about connectivity can state which node has the data. With
 * --fencing-attribute, DRBD's hook names the nodes by any attribute. */
static bool
is_mandatory_for_named_node(const struct mu_doc_element *location, bool is_by_script)
{
    bool names_node = false;

    MU_DOC_FOREACH_IN_TREE(one, location)
    {
        names_node |= mu_doc_get(one, "node") ||
                      mu_doc_attribute_equals(one, "attribute", "#uname") ||
                      (is_by_script && mu_doc_attribute_equals(one, "operation", "ne"));
    }
    return names_node && is_mandatory(location);
}

/* Returns true if 'pair' is a node attribute that a mandatory rule for the promoted role reads. */
static bool
decides_promotion(const struct mu_cib_entry *pair)
{
    const struct mu_doc_element *constraints;

    if (!mu_doc_is(pair->holder, "node")) {
        return false;
    }
    constraints = mu_doc_first_named(mu_doc_parent(mu_doc_parent(pair->holder)), "constraints");
    MU_DOC_FOREACH_NAMED(location, constraints, "rsc_location")
    {
        bool reads_pair = false;
        bool is_promoted = false;

        MU_DOC_FOREACH_IN_TREE(one, location)
        {
            enum mu_role role;

            reads_pair |= mu_doc_attribute_equals(one, "attribute", pair->name);
            is_promoted |= mu_names_parse_role(mu_doc_get_or(one, "role", ""), &role) &&
                           role == MU_ROLE_PROMOTED;
        }
        if (reads_pair && is_promoted && is_mandatory(location)) {
            return true;
        }
    }
    return false;
}

bool
mu_data_record_matches(const mu_data_record_clones *clones, const struct mu_cib_entry *entry,
                       const struct mu_writers_row *row)
{
    const bool is_by_script = row && row->writer == MU_WRITER_OVERRIDE;

    if (clones->count == 0 || mu_cib_entry_is_override(entry)) {
        return false;
    }
    if (mu_cib_entry_has_agent_name(entry)) {
        return true;
    }
    if (!row ||
        (subject_find(entry) ? !clone_find(clones, entry) : entry->kind == MU_CIB_ENTRY_SETTING)) {
        return false;
    }
    if (row->writer == MU_WRITER_AGENT || row->was_by_agent) {
        return true;
    }
    return mu_doc_is(entry->element, "nvpair")
               ? mentions_replication(entry) || clone_find(clones, entry) ||
                     (is_by_script && decides_promotion(entry))
               : is_mandatory_for_named_node(entry->element, is_by_script);
}

mu_data_record_changes
mu_data_record_list_changes(struct mu_arena *arena, const struct mu_doc *before,
                            const struct mu_doc *after, const struct mu_writers *writers)
{
    mu_data_record_changes changes = {0};
    mu_data_record_clones clones = {0};
    const struct mu_cib_entries *current;
    const struct mu_cib_entries *proposed;
    struct mu_writers table;
    struct mu_map rows;

    if (!before || !mu_data_record_has_promotable(mu_doc_root(before))) {
        return changes;
    }
    current = mu_cib_entry_list(arena, before);
    proposed = mu_cib_entry_list(arena, after);
    table = writers->is_tracked ? *writers : mu_writers_make_default(current);
    rows = mu_writers_index(arena, &table);
    mu_data_record_add_clones(current, &clones);
    for (size_t i = 0; i < current->list.count; i++) {
        const struct mu_cib_entry *entry = current->list.items[i];
        const struct mu_cib_entry *changed = mu_cib_entry_find(proposed, entry->key);
        const uint32_t position = mu_map_find(&rows, entry->key);

        if (mu_data_record_matches(&clones, entry,
                                   position > 0 ? &table.rows[position - 1] : NULL) &&
            !mu_cib_entry_is_equal(entry, changed)) {
            const struct mu_doc_element *clone =
                clones.count == 1 ? clones.items[0] : clone_find(&clones, entry);

            *mu_vec_add(arena, &changes) =
                (struct mu_data_record_change){.before = entry,
                                               .after = changed,
                                               .description = mu_data_record_describe(arena, entry),
                                               .clone = clone ? mu_doc_get(clone, "id") : NULL};
        }
    }
    return changes;
}
