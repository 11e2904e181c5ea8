/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/preserve.h"

#include <string.h>

#include "base/text.h"
#include "crm/crm.h"
#include "crm/data_record.h"
#include "crm/graft.h"
#include "doc/doc_query.h"
#include "model/names.h"

struct versions {
    const struct mu_cib_entry *current;  /* Or null. */
    const struct mu_cib_entry *proposed; /* Or null. */
    const struct mu_cib_entry *entry;    /* One of the two that is not null. */
};

struct merge {
    struct mu_arena *arena;
    const struct mu_preserve *input;
    const struct mu_cib_entries *current;
    const struct mu_cib_entries *proposed;
    const struct mu_cib_entries *base; /* Or null. */
    enum mu_preserve_scope scope;
    struct mu_writers writers;
    struct mu_map rows;           /* See mu_writers_index(). */
    mu_data_record_clones clones; /* Those of both configurations. */
    bool had_promotable;
    bool has_promotable;
    MU_VEC(const char *) renamed; /* Primitives that leave a promotable clone which stays. */
    MU_VEC(struct versions) kept;
    struct mu_map kept_keys;
    mu_preserve_findings findings;
};

static const char *
value_describe(struct mu_arena *arena, const struct mu_cib_entry *entry, const char *fallback)
{
    const char *value = entry ? mu_doc_get(entry->element, "value") : NULL;

    if (!value || mu_names_is_secret(entry->name, strlen(entry->name))) {
        return entry ? fallback : NULL;
    }
    return mu_text_make(arena, "\"%s\"", value);
}

static void
finding_add(struct merge *merge, enum mu_preserve_outcome outcome, const struct versions *one)
{
    *mu_vec_add(merge->arena, &merge->findings) = (struct mu_preserve_finding){
        .outcome = outcome,
        .entry = mu_data_record_describe(merge->arena, one->entry),
        .current = value_describe(merge->arena, one->current, "present"),
        .proposed = value_describe(merge->arena, one->proposed,
                                   one->current ? "another version" : "present")};
}

/* The saved value "sync" reveals a record, whatever the hook has written since. */
static bool
is_data_record(const struct merge *merge, const struct versions *one,
               const struct mu_writers_row *row)
{
    return (one->current && mu_data_record_matches(&merge->clones, one->current, row)) ||
           (one->proposed && mu_data_record_matches(&merge->clones, one->proposed, row));
}

static bool
is_named_by_load(const struct merge *merge, const struct versions *one)
{
    return one->proposed &&
           (merge->input->mode == MU_PRESERVE_UPDATE || merge->input->mode == MU_PRESERVE_REPLACE);
}

static bool
may_affect_promotion(const struct merge *merge, const struct mu_cib_entry *entry)
{
    const struct mu_doc_element *resource;

    if (!entry || (!merge->has_promotable && !merge->had_promotable)) {
        return false;
    }
    resource = mu_cib_entry_find_resource(merge->proposed, mu_doc_get(entry->element, "rsc"));
    while (resource && mu_cib_entry_is_resource(mu_doc_parent(resource))) {
        resource = mu_doc_parent(resource);
    }
    return !resource || mu_data_record_has_promotable(resource);
}

/* Returns a resource of 'own' that its entry 'entry' needs and 'other' lacks, or null. */
static const struct mu_doc_element *
find_missing_resource(const struct mu_cib_entry *entry, const struct mu_cib_entries *own,
                      const struct mu_cib_entries *other)
{
    static const char *const references[] = {"rsc", "with-rsc", "first", "then", "id"};

    if (!entry) {
        return NULL;
    }
    if (mu_cib_entry_is_resource(entry->holder)) {
        return mu_cib_entry_find_holder(other, entry->holder) ? NULL : entry->holder;
    }
    MU_DOC_FOREACH_IN_TREE(one, entry->element)
    {
        for (size_t i = 0; i < sizeof(references) / sizeof(references[0]); i++) {
            const char *id = mu_doc_get(one, references[i]);
            const struct mu_doc_element *resource = mu_cib_entry_find_resource(own, id);

            if (resource && !mu_cib_entry_find_resource(other, id)) {
                return resource;
            }
        }
    }
    return NULL;
}

/* Returns true if a primitive stays, but leaves the group or clone 'top'. Accepts null. */
static bool
group_loses_member(const struct merge *merge, const struct mu_doc_element *top)
{
    const struct mu_doc_element *holder =
        top ? mu_cib_entry_find_holder(merge->proposed, top) : NULL;

    MU_DOC_FOREACH_IN_TREE(one, top)
    {
        const struct mu_doc_element *member =
            mu_doc_is(one, "primitive") ? mu_cib_entry_find_holder(merge->proposed, one) : NULL;
        const struct mu_doc_element *above = member;

        while (above && above != holder) {
            above = mu_doc_parent(above);
        }
        if (member && !above) {
            return true;
        }
    }
    return false;
}

/* Agents name their records after the primitive, and find none after it has been renamed. */
static void
renamed_primitives_find(struct merge *merge)
{
    for (size_t i = 0; i < merge->current->holders.count; i++) {
        const struct mu_doc_element *one = merge->current->holders.items[i];
        const struct mu_doc_element *parent = mu_doc_parent(one);

        if (mu_doc_is(one, "primitive") && mu_doc_get(one, "id") &&
            !mu_cib_entry_find_holder(merge->proposed, one) &&
            mu_data_record_has_promotable(mu_cib_entry_find_holder(merge->proposed, parent))) {
            *mu_vec_add(merge->arena, &merge->renamed) = mu_doc_get(one, "id");
        }
    }
}

/* Returns the resource that the current entry 'entry' is about, or null. */
static const struct mu_doc_element *
entry_resource_find(const struct merge *merge, const struct mu_cib_entry *entry)
{
    return mu_cib_entry_is_resource(entry->holder)
               ? entry->holder
               : mu_cib_entry_find_resource(merge->current, mu_doc_get(entry->element, "rsc"));
}

static bool
is_agent_record_lost(const struct merge *merge, const struct versions *one)
{
    const struct mu_cib_entry *entry = one->current;

    for (size_t i = 0; i < merge->renamed.count; i++) {
        if (mu_doc_is(entry->element, "nvpair") && strstr(entry->name, merge->renamed.items[i])) {
            return true;
        }
    }
    /* The last case is "erase". */
    return find_missing_resource(entry, merge->current, merge->proposed) ||
           group_loses_member(merge, entry_resource_find(merge, entry)) ||
           (merge->scope == MU_PRESERVE_NAMED && !one->proposed && merge->had_promotable &&
            !merge->has_promotable);
}

/* Reports a protection that the proposal evades by deleting, renaming or regrouping resources. */
static void
lost_protection_report(struct merge *merge, const struct versions *one,
                       const struct mu_writers_row *row)
{
    const struct mu_cib_entry *entry = one->current;
    const struct mu_doc_element *subject = entry_resource_find(merge, entry);

    if (entry->kind == MU_CIB_ENTRY_RECORD) {
        if ((merge->scope < MU_PRESERVE_NAMED || row->writer != MU_WRITER_UNKNOWN ||
             mu_cib_entry_has_agent_name(entry)) &&
            is_data_record(merge, one, row) && is_agent_record_lost(merge, one)) {
            finding_add(merge, MU_PRESERVE_ORPHANED, one);
        }
    } else if (entry->is_active && merge->scope < MU_PRESERVE_OVERRIDES &&
               group_loses_member(merge, subject)) {
        /* A group is stopped in order to be renamed. A ban can be that of a stale replica. */
        const bool is_dangerous =
            entry->kind == MU_CIB_ENTRY_OVERRIDE &&
            (subject == entry->holder || mu_data_record_has_promotable(subject));

        finding_add(merge, is_dangerous ? MU_PRESERVE_ORPHANED : MU_PRESERVE_ENDED, one);
    }
}

/* A leftover such as target-role=Started would defeat what a file declares for the group. */
static bool
is_declared_on_ancestor(const struct merge *merge, const struct mu_cib_entry *entry)
{
    const struct mu_doc_element *holder = mu_cib_entry_find_holder(merge->proposed, entry->holder);

    while (holder && mu_cib_entry_is_resource(holder = mu_doc_parent(holder))) {
        const uint64_t key = mu_cib_entry_key_in_holder(merge->arena, entry, holder);
        const struct mu_cib_entry *proposed = mu_cib_entry_find(merge->proposed, key);
        const struct mu_cib_entry *current = mu_cib_entry_find(merge->current, key);

        if (proposed && proposed->is_active && !(current && current->is_active) &&
            !mu_map_find(&merge->kept_keys, key)) {
            return true;
        }
    }
    return false;
}

/* Returns false if the value is likely to come from an unchanged or a saved file. */
static bool
is_new_declaration(const struct merge *merge, const struct mu_cib_entry *proposed,
                   const struct mu_writers_row *row)
{
    const enum mu_preserve_origin origin = merge->input->origin;

    if (origin == MU_PRESERVE_SWITCH) {
        return true;
    }
    if (!proposed->is_active) {
        return proposed->kind == MU_CIB_ENTRY_TARGET_ROLE && !row->was_off;
    }
    /* Stopping a resource is the usual edit of a saved file. */
    if (proposed->kind == MU_CIB_ENTRY_TARGET_ROLE || origin == MU_PRESERVE_WRITTEN) {
        return !row->was_declared && mu_doc_is(proposed->element, "nvpair");
    }
    return !row->was_on;
}

static bool
should_keep_override(struct merge *merge, const struct versions *one,
                     const struct mu_writers_row *row)
{
    const bool is_role = one->entry->kind == MU_CIB_ENTRY_TARGET_ROLE;
    const bool is_on = one->current && one->current->is_active;
    const bool wants_on = one->proposed && one->proposed->is_active;

    if (merge->scope >= (is_role ? MU_PRESERVE_TARGET_ROLES : MU_PRESERVE_OVERRIDES) ||
        (merge->scope == MU_PRESERVE_EDITED && !is_on)) {
        if ((merge->input->scope == MU_PRESERVE_EDITED ||
             merge->input->mode == MU_PRESERVE_REPLACE) &&
            (is_on || wants_on)) {
            finding_add(merge, MU_PRESERVE_CHANGED, one);
        }
        return false;
    }
    if (one->proposed && is_new_declaration(merge, one->proposed, row)) {
        return false;
    }
    if (is_named_by_load(merge, one)) {
        if (is_on || wants_on) {
            finding_add(merge, MU_PRESERVE_CHANGED, one);
        }
        return false;
    }
    if (!is_on && !one->proposed) {
        return !is_declared_on_ancestor(merge, one->entry);
    }
    if (is_on || wants_on || (is_role && one->current)) {
        finding_add(merge, MU_PRESERVE_KEPT_OVERRIDE, one);
    }
    return true;
}

static bool
should_keep_unknown_writer_entry(struct merge *merge, const struct versions *one,
                                 const struct mu_writers_row *row, bool is_new)
{
    if (!may_affect_promotion(merge, one->current) && !may_affect_promotion(merge, one->proposed)) {
        return false;
    }
    if (merge->input->keeps_unknown) {
        if (!one->current) {
            finding_add(merge, MU_PRESERVE_OMITTED, one);
        }
    } else if (is_data_record(merge, one, row)) {
        finding_add(merge, is_new ? MU_PRESERVE_IMPORTED : MU_PRESERVE_UNKNOWN, one);
    } else if (one->entry->kind == MU_CIB_ENTRY_RECORD) {
        finding_add(merge, MU_PRESERVE_OBEYED, one);
    }
    return merge->input->keeps_unknown;
}

/* Returns true if a saved file might put back what an unrecognized hook has since changed. */
static bool
may_revert_hook(const struct merge *merge, const struct versions *one,
                const struct mu_writers_row *row)
{
    if (!merge->has_promotable || !may_affect_promotion(merge, one->entry)) {
        return false;
    }
    /* If the entry has never had another value, the file has been edited. */
    return one->proposed && row->was_off;
}

/* Returns true if the command changes the value of a script that is no data record. */
static bool
overrules_script(const struct merge *merge, const struct versions *one,
                 const struct mu_writers_row *row)
{
    const bool may_be_hook = may_affect_promotion(merge, one->entry);

    switch (merge->input->mode) {
    case MU_PRESERVE_APPLY:
        return false;
    case MU_PRESERVE_UPDATE:
        return one->proposed && !may_revert_hook(merge, one, row);
    case MU_PRESERVE_REPLACE:
        return (one->proposed || !may_be_hook || merge->scope >= MU_PRESERVE_OVERRIDES) &&
               !may_revert_hook(merge, one, row);
    case MU_PRESERVE_ROLLBACK:
        return !may_be_hook;
    case MU_PRESERVE_EDIT:
        break;
    }
    return true;
}

/* Decides about the value of an agent or a script. A saved file contains such values by accident,
 * but a written file requests them. No file changes a data record. */
static bool
should_keep_program_value(struct merge *merge, const struct versions *one,
                          const struct mu_writers_row *row)
{
    const bool is_requested = is_named_by_load(merge, one) && !merge->input->keeps_unknown &&
                              merge->input->origin == MU_PRESERVE_WRITTEN;
    const bool is_script = row->writer != MU_WRITER_AGENT;

    if (!is_data_record(merge, one, row) &&
        (is_requested || (is_script && overrules_script(merge, one, row)))) {
        return is_script && should_keep_unknown_writer_entry(merge, one, row, false);
    }
    finding_add(merge, MU_PRESERVE_KEPT_AGENT, one);
    return true;
}

/* A rebuilt cluster has no writers, and a backup names none. */
static bool
may_be_saved_agent_record(const struct merge *merge, const struct mu_cib_entry *entry)
{
    return mu_cib_entry_has_agent_name(entry) ||
           (entry->kind == MU_CIB_ENTRY_RECORD && merge->input->origin == MU_PRESERVE_BACKUP &&
            !merge->had_promotable);
}

/* Decides about an entry that the operator has not declared. */
static bool
should_keep_entry(struct merge *merge, const struct versions *one, const struct mu_writers_row *row)
{
    const struct mu_cib_entry *base = merge->base ? mu_cib_entry_find(merge->base, row->key) : NULL;
    const bool is_named =
        merge->scope == MU_PRESERVE_NAMED && mu_cib_entry_is_equal(base, one->current);

    if (one->current) {
        lost_protection_report(merge, one, row);
    }
    if (find_missing_resource(one->current, merge->current, merge->proposed)) {
        return false;
    }
    if (!one->current && row->writer != MU_WRITER_AGENT &&
        !(row->writer == MU_WRITER_OVERRIDE && is_data_record(merge, one, row)) &&
        find_missing_resource(one->proposed, merge->proposed, merge->current)) {
        return !is_named && may_be_saved_agent_record(merge, one->entry) &&
               should_keep_unknown_writer_entry(merge, one, row, true);
    }
    if (mu_cib_entry_is_equal(one->current, one->proposed) ||
        (merge->base && mu_cib_entry_is_equal(base, one->proposed))) {
        return true;
    }
    if (is_named) {
        return false;
    }
    if (row->writer == MU_WRITER_OVERRIDE && mu_cib_entry_is_override(one->entry)) {
        return should_keep_override(merge, one, row);
    }
    if (row->writer == MU_WRITER_UNKNOWN) {
        return should_keep_unknown_writer_entry(merge, one, row,
                                                !one->current && !merge->had_promotable &&
                                                    !mu_map_find(&merge->rows, row->key));
    }
    return should_keep_program_value(merge, one, row);
}

static void
preserved_entries_select(struct merge *merge, const struct mu_cib_entries *side)
{
    for (size_t i = 0; i < side->list.count; i++) {
        const struct mu_cib_entry *entry = side->list.items[i];
        const struct versions one = {mu_cib_entry_find(merge->current, entry->key),
                                     mu_cib_entry_find(merge->proposed, entry->key), entry};
        const uint32_t position = mu_map_find(&merge->rows, entry->key);
        /* Such a value came from a file, but an agent relies on it. */
        const struct mu_writers_row by_name = {.key = entry->key, .writer = MU_WRITER_UNKNOWN};

        if ((!one.proposed || one.proposed == entry) &&
            (position > 0 || may_be_saved_agent_record(merge, entry)) &&
            should_keep_entry(merge, &one,
                              position > 0 ? &merge->writers.rows[position - 1] : &by_name)) {
            *mu_vec_add(merge->arena, &merge->kept) = one;
            *mu_map_at(&merge->kept_keys, entry->key) = 1;
        }
    }
}

static void
preserved_entries_copy(const struct merge *merge, struct mu_workspace *workspace)
{
    const struct mu_graft graft = {workspace, merge->proposed};

    for (size_t i = 0; i < merge->kept.count; i++) {
        mu_graft_remove_cib_entry(&graft, merge->kept.items[i].proposed);
    }
    /* Backwards, so that each copy finds its successor at once. */
    for (size_t i = merge->current->list.count; i-- > 0;) {
        const struct mu_cib_entry *entry = merge->current->list.items[i];

        if (mu_map_find(&merge->kept_keys, entry->key)) {
            mu_graft_copy_cib_entry(&graft, entry);
        }
    }
    if (mu_cib_entry_is_equal_except(merge->current,
                                     mu_cib_entry_list(merge->arena, workspace->doc),
                                     &merge->kept_keys, true)) {
        workspace->configuration = mu_doc_make_copy(workspace->doc, merge->current->configuration);
    }
}

static enum mu_preserve_origin
doc_classify_origin(struct mu_arena *arena, const struct mu_doc *doc)
{
    const struct mu_cib_entries *entries = mu_cib_entry_list(arena, doc);
    bool is_switch = entries->list.count > 0;
    bool has_resource = false;
    bool has_node = false;

    for (size_t i = 0; i < entries->holders.count; i++) {
        has_resource |= mu_cib_entry_is_resource(entries->holders.items[i]);
        has_node |= mu_doc_is(entries->holders.items[i], "node");
    }
    for (size_t i = 0; i < entries->list.count; i++) {
        is_switch &= mu_cib_entry_is_override(entries->list.items[i]);
    }
    if (has_resource) {
        return has_node ? MU_PRESERVE_SAVED : MU_PRESERVE_WRITTEN;
    }
    return is_switch ? MU_PRESERVE_SWITCH : MU_PRESERVE_WRITTEN;
}

enum mu_preserve_origin
mu_preserve_classify_origin(struct mu_arena *arena, struct mu_span text)
{
    const struct mu_crm_options options = {.mode = MU_CRM_UPDATE};
    enum mu_preserve_origin origin;
    struct mu_report report;
    struct mu_doc *doc;

    if (mu_doc_parse(text, &doc, NULL)) {
        doc = mu_doc_new("configuration");
        mu_report_init(&report, arena);
        /* A text that refers to other objects leaves the document empty. */
        (void)!mu_crm_apply(doc, text, &options, &report);
    }
    origin = doc_classify_origin(arena, doc);
    mu_doc_free(doc);
    return origin;
}

static bool
is_single_section(struct mu_span text)
{
    struct mu_doc *doc;
    bool is_whole;

    if (mu_doc_parse(text, &doc, NULL)) {
        return false;
    }
    is_whole = mu_doc_is(mu_doc_root(doc), "cib") || mu_doc_is(mu_doc_root(doc), "configuration");
    mu_doc_free(doc);
    return !is_whole;
}

void
mu_preserve_remove_node_overrides(struct mu_arena *arena, struct mu_doc *doc, struct mu_span text)
{
    struct mu_workspace workspace;
    struct mu_report report;
    bool is_changed = false;

    mu_report_init(&report, arena);
    if (mu_workspace_open(&workspace, arena, doc, &report) == 0) {
        const struct mu_graft graft = {&workspace, mu_cib_entry_list(arena, workspace.doc)};

        for (size_t i = 0; i < graft.entries->list.count; i++) {
            const struct mu_cib_entry *entry = graft.entries->list.items[i];

            if (entry->is_active && mu_doc_is(entry->holder, "node")) {
                mu_graft_remove_cib_entry(&graft, entry);
                is_changed = true;
            }
        }
    }
    if (is_changed && !is_single_section(text)) {
        mu_workspace_save(&workspace, doc);
    }
    mu_workspace_close(&workspace);
}

/* An override is undone only if the operator can mean nothing else. */
enum mu_preserve_scope
mu_preserve_rollback_scope(size_t declarations, size_t overrides)
{
    return declarations > 0 && declarations + overrides > 1 ? MU_PRESERVE_TARGET_ROLES
                                                            : MU_PRESERVE_OVERRIDES;
}

/* DRBD's constraint and SAP HANA's srHook attributes are written outside any operation. */
static bool
is_by_well_known_hook(const struct mu_cib_entry *entry)
{
    return mu_cib_entry_has_agent_name(entry) &&
           (!mu_doc_is(entry->element, "nvpair") || strstr(entry->name, "_srHook"));
}

static enum mu_preserve_author
entry_classify_author(const mu_data_record_clones *clones, const struct mu_cib_entry *entry,
                      const struct mu_writers_row *row, bool is_current)
{
    if (entry->kind != MU_CIB_ENTRY_RECORD || is_by_well_known_hook(entry)) {
        return MU_PRESERVE_BY_AGENT;
    }
    if (row->writer == MU_WRITER_AGENT) {
        /* An agent soon overwrites what a script has written under its name. */
        return row->was_declared && !is_current ? MU_PRESERVE_BY_SCRIPT_OR_HOOK
                                                : MU_PRESERVE_BY_AGENT;
    }
    if (row->writer == MU_WRITER_UNKNOWN &&
        (row->was_by_agent || mu_cib_entry_has_agent_name(entry))) {
        return MU_PRESERVE_BY_AGENT;
    }
    return mu_data_record_matches(clones, entry, row) ? MU_PRESERVE_BY_SCRIPT_OR_HOOK
                                                      : MU_PRESERVE_BY_SCRIPT;
}

enum mu_preserve_author
mu_preserve_classify_author(struct mu_arena *arena, const struct mu_doc *before,
                            const struct mu_doc *after, const struct mu_doc *current,
                            const struct mu_writers *writers)
{
    const struct mu_cib_entries *now = mu_cib_entry_list(arena, current);
    const struct mu_cib_entries *sides[] = {mu_cib_entry_list(arena, before),
                                            mu_cib_entry_list(arena, after)};
    const struct mu_writers_row unknown = {.writer = MU_WRITER_UNKNOWN};
    const struct mu_map rows = mu_writers_index(arena, writers);
    enum mu_preserve_author author = MU_PRESERVE_BY_AGENT;
    mu_data_record_clones clones = {0};

    mu_data_record_add_clones(sides[1], &clones);
    for (size_t side = 0; side < 2; side++) {
        for (size_t i = 0; i < sides[side]->list.count; i++) {
            const struct mu_cib_entry *entry = sides[side]->list.items[i];
            const uint32_t position = mu_map_find(&rows, entry->key);
            const enum mu_preserve_author one = entry_classify_author(
                &clones, entry, position > 0 ? &writers->rows[position - 1] : &unknown,
                mu_cib_entry_is_equal(mu_cib_entry_find(sides[1], entry->key),
                                      mu_cib_entry_find(now, entry->key)));

            if (one > author &&
                !mu_cib_entry_is_equal(entry, mu_cib_entry_find(sides[1 - side], entry->key))) {
                author = one;
            }
        }
    }
    return author;
}

static void
override_keys_add(struct mu_map *keys, const struct mu_cib_entries *entries)
{
    for (size_t i = 0; i < entries->list.count; i++) {
        if (mu_cib_entry_is_override(entries->list.items[i])) {
            *mu_map_at(keys, entries->list.items[i]->key) = 1;
        }
    }
}

static bool
changes_only_overrides(const struct merge *merge)
{
    const struct mu_cib_entries *base = merge->base ? merge->base : merge->current;
    struct mu_map keys;

    mu_map_init(&keys, merge->arena);
    override_keys_add(&keys, base);
    override_keys_add(&keys, merge->proposed);
    return mu_cib_entry_is_equal_except(base, merge->proposed, &keys, false);
}

mu_preserve_findings
mu_preserve_merge_into_proposal(struct mu_arena *arena, const struct mu_preserve *preserve)
{
    struct merge merge = {.arena = arena,
                          .input = preserve,
                          .current = mu_cib_entry_list(arena, preserve->current),
                          .base = preserve->base ? mu_cib_entry_list(arena, preserve->base) : NULL};
    struct mu_workspace workspace;
    struct mu_report report;

    mu_report_init(&report, arena);
    if (mu_workspace_open(&workspace, arena, preserve->proposed, &report) == 0 &&
        merge.current->configuration) {
        merge.proposed = mu_cib_entry_list(arena, workspace.doc);
        merge.scope = preserve->scope == MU_PRESERVE_EDITED && changes_only_overrides(&merge)
                          ? MU_PRESERVE_OVERRIDES
                          : preserve->scope;
        merge.writers = preserve->writers.is_tracked ? preserve->writers
                                                     : mu_writers_make_default(merge.current);
        merge.rows = mu_writers_index(arena, &merge.writers);
        mu_data_record_add_clones(merge.current, &merge.clones);
        mu_data_record_add_clones(merge.proposed, &merge.clones);
        merge.had_promotable = mu_data_record_has_promotable(merge.current->configuration);
        merge.has_promotable = mu_data_record_has_promotable(merge.proposed->configuration);
        mu_map_init(&merge.kept_keys, arena);
        renamed_primitives_find(&merge);
        preserved_entries_select(&merge, merge.proposed);
        preserved_entries_select(&merge, merge.current);
        if (merge.kept.count > 0 || merge.writers.count > 0) {
            preserved_entries_copy(&merge, &workspace);
            mu_workspace_save(&workspace, preserve->proposed);
        }
    }
    mu_workspace_close(&workspace);
    return merge.findings;
}
