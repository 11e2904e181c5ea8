/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cib/writers.h"

#include <string.h>

/* An entry that differs. */
struct difference {
    const struct mu_cib_entry *before; /* Null: added. */
    const struct mu_cib_entry *after;  /* Null: deleted. */
    const struct mu_cib_entry *entry;  /* One of the two that is not null. */
};

struct change {
    const struct mu_cib_entries *before;
    const struct mu_cib_entries *after;
    enum mu_change_source source;
    enum mu_writer_kind writer;
    bool separates_scripts;
    MU_VEC(struct difference) differences;
    struct mu_map keys; /* The keys of 'differences'. */
};

static bool
may_be_written_by_agent(const struct mu_cib_entry *entry)
{
    return entry->kind == MU_CIB_ENTRY_RECORD || entry->kind == MU_CIB_ENTRY_LOCATION;
}

struct mu_writers
mu_writers_make_default(const struct mu_cib_entries *entries)
{
    struct mu_writers writers = {
        .is_tracked = true,
        .rows = mu_arena_new(entries->arena, struct mu_writers_row, entries->list.count + 1)};

    for (size_t i = 0; i < entries->list.count; i++) {
        const struct mu_cib_entry *entry = entries->list.items[i];
        const bool is_override = mu_cib_entry_is_override(entry);

        /* A node has standby=off only after a standby. */
        if (is_override || may_be_written_by_agent(entry)) {
            writers.rows[writers.count++] = (struct mu_writers_row){
                .key = entry->key,
                .writer = is_override ? MU_WRITER_OVERRIDE : MU_WRITER_UNKNOWN,
                .was_on = entry->is_active || (is_override && mu_doc_is(entry->holder, "node"))};
        }
    }
    return writers;
}

static void
differences_add(struct change *change, const struct mu_cib_entries *side)
{
    for (size_t i = 0; i < side->list.count; i++) {
        const struct mu_cib_entry *entry = side->list.items[i];
        const struct difference one = {mu_cib_entry_find(change->before, entry->key),
                                       mu_cib_entry_find(change->after, entry->key), entry};

        if ((!one.after || one.after == entry) && !mu_cib_entry_is_equal(one.before, one.after)) {
            *mu_vec_add(change->after->arena, &change->differences) = one;
            *mu_map_at(&change->keys, entry->key) = 1;
        }
    }
}

/* A hook runs outside any operation, so it is recognized by changing nothing but records. */
static enum mu_writer_kind
change_classify_writer(const struct change *change)
{
    bool is_agent = change->source == MU_SOURCE_EXTERNAL;
    bool is_override = change->source != MU_SOURCE_FILE && change->source != MU_SOURCE_BACKUP;

    if (change->source == MU_SOURCE_CLUSTER) {
        return MU_WRITER_CLUSTER;
    }
    for (size_t i = 0; i < change->differences.count; i++) {
        const struct mu_cib_entry *entry = change->differences.items[i].entry;

        is_agent &= entry->kind == MU_CIB_ENTRY_RECORD;
        is_override &= mu_cib_entry_is_override(entry);
    }
    is_agent |= change->source == MU_SOURCE_AGENT;
    if (change->differences.count == 0 || (!is_agent && !is_override) ||
        !mu_cib_entry_is_equal_except(change->before, change->after, &change->keys, false)) {
        return MU_WRITER_OPERATOR;
    }
    return is_agent ? MU_WRITER_AGENT : MU_WRITER_OVERRIDE;
}

static enum mu_writer_kind
entry_classify_writer(const struct change *change, const struct mu_cib_entry *entry,
                      enum mu_writer_kind former)
{
    if (mu_cib_entry_is_resource(entry->holder) &&
        !mu_cib_entry_find_holder(change->after, entry->holder)) {
        return MU_WRITER_OPERATOR;
    }
    if (mu_cib_entry_is_override(entry)) {
        const bool is_initial_role = entry->kind == MU_CIB_ENTRY_TARGET_ROLE &&
                                     !mu_cib_entry_find_holder(change->before, entry->holder);

        if (change->source == MU_SOURCE_FILE || is_initial_role) {
            return MU_WRITER_OPERATOR;
        }
        return change->source == MU_SOURCE_ROLLBACK ? former : MU_WRITER_OVERRIDE;
    }
    if (change->writer == MU_WRITER_AGENT) {
        const bool is_script = change->separates_scripts && change->source != MU_SOURCE_AGENT;

        return is_script ? MU_WRITER_OVERRIDE : MU_WRITER_AGENT;
    }
    if (!may_be_written_by_agent(entry)) {
        return MU_WRITER_OPERATOR;
    }
    /* An agent or a hook still relies on a value that an operator has corrected. */
    if (former == MU_WRITER_AGENT || (change->separates_scripts && former == MU_WRITER_OVERRIDE)) {
        return MU_WRITER_UNKNOWN;
    }
    if (change->source == MU_SOURCE_COMMAND || change->source == MU_SOURCE_ROLLBACK ||
        (change->source == MU_SOURCE_FILE && !mu_cib_entry_find(change->before, entry->key))) {
        return entry->kind == MU_CIB_ENTRY_RECORD ? former : MU_WRITER_OPERATOR;
    }
    return change->source == MU_SOURCE_FILE ? MU_WRITER_OPERATOR : MU_WRITER_UNKNOWN;
}

static void
row_record_override_state(struct mu_writers_row *row, const struct mu_cib_entry *entry)
{
    if (entry && mu_cib_entry_is_override(entry)) {
        row->was_on |= entry->is_active;
        row->was_off |= !entry->is_active;
    }
}

static void
deleted_rows_trim(struct mu_writers *writers)
{
    uint32_t deleted = 0;
    uint32_t kept = 0;

    for (uint32_t i = 0; i < writers->count; i++) {
        deleted += writers->rows[i].is_deleted;
    }
    for (uint32_t i = 0; i < writers->count; i++) {
        if (writers->rows[i].is_deleted && deleted > MU_WRITERS_DELETED_MAX) {
            deleted--;
        } else {
            writers->rows[kept++] = writers->rows[i];
        }
    }
    writers->count = kept;
}

enum mu_writer_kind
mu_writers_record(struct mu_writers *writers, const struct mu_cib_entries *before,
                  const struct mu_cib_entries *after, enum mu_change_source source,
                  bool separates_scripts)
{
    const struct mu_writers old = *writers;
    const struct mu_map index = mu_writers_index(after->arena, &old);
    struct change change = {
        .before = before, .after = after, .source = source, .separates_scripts = separates_scripts};

    mu_map_init(&change.keys, after->arena);
    differences_add(&change, after);
    differences_add(&change, before);
    change.writer = change_classify_writer(&change);
    writers->rows =
        mu_arena_new(after->arena, struct mu_writers_row, old.count + change.differences.count + 1);
    writers->count = 0;
    for (uint32_t i = 0; i < old.count; i++) {
        if (!mu_map_find(&change.keys, old.rows[i].key)) {
            writers->rows[writers->count++] = old.rows[i];
        }
    }
    for (size_t i = 0; i < change.differences.count; i++) {
        const struct difference *one = &change.differences.items[i];
        const uint32_t position = mu_map_find(&index, one->entry->key);
        struct mu_writers_row row = {.key = one->entry->key, .writer = MU_WRITER_OPERATOR};

        if (position > 0) {
            row = old.rows[position - 1];
        }
        row.was_declared |= position == 0 && one->before && one->before->is_active;
        row.was_by_agent |= separates_scripts && row.writer == MU_WRITER_AGENT;
        if (separates_scripts && one->entry->kind == MU_CIB_ENTRY_RECORD) {
            row.was_off |= one->before || position > 0;
            row.was_declared = row.writer == MU_WRITER_OVERRIDE;
        }
        row.writer = entry_classify_writer(&change, one->entry, row.writer);
        row.is_deleted = !one->after;
        row_record_override_state(&row, one->before);
        row_record_override_state(&row, one->after);
        if (row.writer != MU_WRITER_OPERATOR) {
            writers->rows[writers->count++] = row;
        }
    }
    deleted_rows_trim(writers);
    return change.writer;
}

struct mu_map
mu_writers_index(struct mu_arena *arena, const struct mu_writers *writers)
{
    struct mu_map index;

    mu_map_init(&index, arena);
    for (uint32_t i = 0; i < writers->count; i++) {
        *mu_map_at(&index, writers->rows[i].key) = i + 1;
    }
    return index;
}

bool
mu_writers_is_operator(enum mu_writer_kind writer)
{
    return writer != MU_WRITER_AGENT && writer != MU_WRITER_CLUSTER;
}

const char *
mu_writers_name(enum mu_writer_kind writer)
{
    static const char *const names[] = {"unknown", "operator", "override", "agent", "cluster"};

    return names[writer];
}

enum mu_writer_kind
mu_writers_parse(const char *name)
{
    enum mu_writer_kind writer = MU_WRITER_CLUSTER;

    while (writer > MU_WRITER_UNKNOWN && !mu_text_equal_or_null(name, mu_writers_name(writer))) {
        writer--;
    }
    return writer;
}

const char *
mu_writers_source_name(enum mu_change_source source)
{
    static const char *const names[] = {"external", "command",  "file",     "backup",
                                        "agent",    "rollback", "terminal", "cluster"};

    return names[source];
}

bool
mu_writers_parse_source(const char *name, enum mu_change_source *ret_source)
{
    for (enum mu_change_source source = 0; source < MU_SOURCE_CLUSTER; source++) {
        if (strcmp(name, mu_writers_source_name(source)) == 0) {
            *ret_source = source;
            return true;
        }
    }
    return false;
}
