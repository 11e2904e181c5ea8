/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/pg/core/record.h"

#include <inttypes.h>

#include "base/array.h"

/* Release 0.4 promotes any node after "holders=", so the standbys of a quorum have another key. */
enum type { NUMBER, FLAG, CHOICE, NODES, HOLDERS, QUORUM };

struct field {
    const char *key;
    enum type type;
    size_t offset;
    const char *const *choices; /* Null-terminated. */
};

static const char *const data_names[] = {"intact",    "rewound", "copied", "forked",
                                         "rewinding", "copying", NULL};
static const char *const phase_names[] = {"absent",  "unavailable", "starting",
                                          "standby", "primary",     NULL};
static const char *const backlog_names[] = {"unsupported", "off", "incomplete", "kept", NULL};

enum { RECORD_FIELDS_COUNT = 15 };

_Static_assert(offsetof(struct mu_pg_local, stored) == 0, "the two formats share their fields");

static const struct field local_fields[] = {
    {"primary", NODES, offsetof(struct mu_pg_record, primary), NULL},
    {"holders", HOLDERS, offsetof(struct mu_pg_record, holders), NULL},
    {"quorum", QUORUM, offsetof(struct mu_pg_record, holders), NULL},
    {"members", NODES, offsetof(struct mu_pg_record, members), NULL},
    {"term", NUMBER, offsetof(struct mu_pg_record, term), NULL},
    {"serial", NUMBER, offsetof(struct mu_pg_record, serial), NULL},
    {"system", NUMBER, offsetof(struct mu_pg_record, system_id), NULL},
    {"timeline", NUMBER, offsetof(struct mu_pg_record, timeline), NULL},
    {"lossy-term", NUMBER, offsetof(struct mu_pg_record, lossy_term), NULL},
    {"copy-term", NUMBER, offsetof(struct mu_pg_record, copy_term), NULL},
    {"generation", NUMBER, offsetof(struct mu_pg_record, generation), NULL},
    {"ballot", NUMBER, offsetof(struct mu_pg_record, ballot), NULL},
    {"async", FLAG, offsetof(struct mu_pg_record, is_async), NULL},
    {"doubtful", FLAG, offsetof(struct mu_pg_record, is_doubtful), NULL},
    {"replicated", FLAG, offsetof(struct mu_pg_record, has_replicated), NULL},
    [RECORD_FIELDS_COUNT] = {"data", CHOICE, offsetof(struct mu_pg_local, data), data_names},
    {"data-term", NUMBER, offsetof(struct mu_pg_local, term), NULL},
    {"floor", NUMBER, offsetof(struct mu_pg_local, floor), NULL},
    {"mark", NUMBER, offsetof(struct mu_pg_local, mark), NULL},
    {"writable", FLAG, offsetof(struct mu_pg_local, may_write), NULL},
    {"own-commits", FLAG, offsetof(struct mu_pg_local, has_own_commits), NULL},
};

static const struct field report_fields[] = {
    {"phase", CHOICE, offsetof(struct mu_pg_report, phase), phase_names},
    {"term", NUMBER, offsetof(struct mu_pg_report, term), NULL},
    {"serial", NUMBER, offsetof(struct mu_pg_report, serial), NULL},
    {"position", NUMBER, offsetof(struct mu_pg_report, position), NULL},
    {"port", NUMBER, offsetof(struct mu_pg_report, port), NULL},
    {"backlog", CHOICE, offsetof(struct mu_pg_report, backlog), backlog_names},
    {"voter", FLAG, offsetof(struct mu_pg_report, can_vote), NULL},
    {"ballot", NUMBER, offsetof(struct mu_pg_report, ballot), NULL},
    {"timeline", NUMBER, offsetof(struct mu_pg_report, timeline), NULL},
    {"slots", NUMBER, offsetof(struct mu_pg_report, failover_slots), NULL},
    {"conf", NUMBER, offsetof(struct mu_pg_report, settings[MU_PG_PART_FILES]), NULL},
    {"auto", NUMBER, offsetof(struct mu_pg_report, settings[MU_PG_PART_ALTERED]), NULL},
    {"hba", NUMBER, offsetof(struct mu_pg_report, settings[MU_PG_PART_ACCESS]), NULL},
};

static const struct field mark_fields[] = {
    {"primary", NODES, offsetof(struct mu_pg_mark, primary), NULL},
    {"term", NUMBER, offsetof(struct mu_pg_mark, term), NULL},
    {"timeline", NUMBER, offsetof(struct mu_pg_mark, timeline), NULL},
    {"position", NUMBER, offsetof(struct mu_pg_mark, position), NULL},
};

static const struct {
    const struct field *fields;
    size_t count;
    size_t size;
} formats[] = {
    [MU_PG_RECORD] = {local_fields, RECORD_FIELDS_COUNT, sizeof(struct mu_pg_record)},
    [MU_PG_LOCAL] = {local_fields, MU_COUNT(local_fields), sizeof(struct mu_pg_local)},
    [MU_PG_REPORT] = {report_fields, MU_COUNT(report_fields), sizeof(struct mu_pg_report)},
    [MU_PG_MARK] = {mark_fields, MU_COUNT(mark_fields), sizeof(struct mu_pg_mark)},
};

mu_pg_nodes
mu_pg_names_find(const struct mu_pg_names *names, const char *name)
{
    unsigned at =
        MU_FIND_INDEX(one, names->items, names->count, MU_PG_NODES_MAX, mu_text_equal(*one, name));

    return at < MU_PG_NODES_MAX ? UINT64_C(1) << at : 0;
}

mu_pg_nodes
mu_pg_names_add(struct mu_pg_names *names, const char *name)
{
    if (!mu_pg_names_find(names, name) && *name && !strpbrk(name, " ,\"'\\") &&
        names->count < MU_PG_NODES_MAX &&
        mu_text_format(names->items[names->count], MU_PG_NAME_SIZE, "%s", name)) {
        names->count++;
    }
    return mu_pg_names_find(names, name);
}

const char *
mu_pg_names_format(struct mu_arena *arena, const struct mu_pg_names *names, mu_pg_nodes nodes)
{
    const char *sorted[MU_PG_NODES_MAX];
    const char *text = "";
    size_t count = 0;

    for (unsigned i = 0; i < names->count; i++) {
        if (nodes >> i & 1) {
            sorted[count++] = names->items[i];
        }
    }
    MU_INSERTION_SORT(left, right, sorted, count, mu_text_natural_cmp(left, right) > 0);
    for (size_t i = 0; i < count; i++) {
        text = mu_text_make(arena, "%s%s%s", text, i > 0 ? "," : "", sorted[i]);
    }
    return text;
}

static uint64_t
field_get(const struct field *field, const void *value)
{
    const void *at = (const char *)value + field->offset;

    if (field->type == HOLDERS || field->type == QUORUM) {
        const struct mu_pg_record *record = value;
        const mu_pg_nodes quorum = record->is_quorum ? ~record->primary : 0;

        return record->holders & (field->type == QUORUM ? quorum : ~quorum);
    }
    return field->type == FLAG     ? *(const bool *)at
           : field->type == CHOICE ? *(const unsigned *)at
                                   : *(const uint64_t *)at;
}

const char *
mu_pg_encode(struct mu_arena *arena, const struct mu_pg_names *names, enum mu_pg_format format,
             const void *value)
{
    const char *text = "";

    for (size_t i = 0; i < formats[format].count; i++) {
        const struct field *field = &formats[format].fields[i];
        uint64_t number = field_get(field, value);

        if (number != 0) {
            text = mu_text_make(arena, "%s%s%s=%s", text, *text ? " " : "", field->key,
                                field->type >= NODES    ? mu_pg_names_format(arena, names, number)
                                : field->type == CHOICE ? field->choices[number]
                                                        : mu_text_make(arena, "%" PRIu64, number));
        }
    }
    return text;
}

static bool
field_parse(const struct field *field, struct mu_pg_names *names, char *text, void *value)
{
    void *at = (char *)value + field->offset;
    char *end = text;
    unsigned choice = 0;

    switch (field->type) {
    case NUMBER:
        *(uint64_t *)at = strtoull(text, &end, 10);
        return end != text && !*end;
    case FLAG:
        return mu_text_parse_bool(text, at) == 0;
    case CHOICE:
        while (field->choices[choice] && !mu_text_equal(field->choices[choice], text)) {
            choice++;
        }
        *(unsigned *)at = choice;
        return field->choices[choice];
    case QUORUM:
        ((struct mu_pg_record *)value)->is_quorum = true;
        break;
    case HOLDERS:
    case NODES:
        break;
    }
    for (const char *name; (name = strsep(&text, ","));) {
        mu_pg_nodes node = mu_pg_names_add(names, name);

        if (!node) {
            return false;
        }
        *(mu_pg_nodes *)at |= node;
    }
    return true;
}

static const struct field *
field_find(enum mu_pg_format format, const char *key)
{
    return MU_FIND(one, formats[format].fields, formats[format].count,
                   mu_text_equal(one->key, key));
}

void
mu_pg_decode(struct mu_arena *arena, struct mu_pg_names *names, enum mu_pg_format format,
             const char *text, void *ret_value)
{
    char *rest = text ? mu_arena_strdup(arena, text) : NULL;

    memset(ret_value, 0, formats[format].size);
    for (char *value; (value = strsep(&rest, " \n"));) {
        const char *key = strsep(&value, "=");
        const struct field *field = field_find(format, key);

        if (field && (!value || !field_parse(field, names, value, ret_value))) {
            memset(ret_value, 0, formats[format].size);
            return;
        }
    }
}

bool
mu_pg_record_is_equal(const struct mu_pg_record *one, const struct mu_pg_record *other)
{
    return MU_ALL(field, local_fields, RECORD_FIELDS_COUNT,
                  field_get(field, one) == field_get(field, other));
}
