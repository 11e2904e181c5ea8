/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/panic.h"
#include "base/text.h"
#include "base/value.h"
#include "doc/doc_query.h"
#include "model/config_read.h"
#include "model/names.h"

/* An <op>'s own attributes that count as meta attributes of it. */
static const char *const fields[] = {
    "timeout",     "on-fail",         "role",           "enabled",
    "start-delay", "interval-origin", "record-pending", "requires",
};

enum { FIELDS_COUNT = sizeof(fields) / sizeof(fields[0]) };

struct ops { /* The operations of a primitive while they are collected. */
    MU_VEC(struct mu_config_op) items;
    size_t own_count; /* The first ones, which are not the template's. */
};

static void
field_judge(struct mu_config_reader *reader,
            const struct mu_doc_element *element, const char *name)
{
    const struct mu_option *option = mu_option_find(MU_SCOPE_OPERATION, name);

    if (option->type == MU_OPTION_ROLE) {
        (void)mu_config_reader_role(reader, element, name);
    } else {
        mu_config_reader_judge(reader, element, name, option->type,
                               option->words);
    }
}

static void
fields_read(struct mu_config_reader *reader,
            const struct mu_doc_element *element, struct mu_config_op *op)
{
    struct mu_pair pairs[FIELDS_COUNT];
    struct mu_config_blocks_source source = {.owners = {element},
                                             .name = "meta_attributes"};

    for (unsigned i = 0; i < FIELDS_COUNT; i++) {
        const char *value =
            mu_config_reader_text(reader, element, fields[i]);

        if (value) {
            field_judge(reader, element, fields[i]);
            pairs[source.attributes_count++] =
                (struct mu_pair){fields[i], value};
        }
    }
    source.attributes = mu_arena_copy(
        reader->arena, pairs, source.attributes_count * sizeof(pairs[0]));
    op->meta = mu_config_blocks_read(reader, &source);
}

static bool
op_read(struct mu_config_reader *reader, const struct mu_doc_element *element,
        struct mu_config_op *op)
{
    const char *id = mu_doc_get(element, "id");
    const char *interval = mu_doc_get(element, "interval");
    const char *enabled = mu_doc_get(element, "enabled");
    uint32_t known = mu_index_find(&reader->ops_index, id);

    if (known != MU_INDEX_NONE) {
        *op = reader->ops.items[known];
        return true;
    }
    op->id = mu_arena_strdup(reader->arena, id);
    op->name = mu_config_reader_text(reader, element, "name");
    if (!op->name || !*op->name) {
        mu_config_reader_reject(reader, element, -EBADMSG,
                                "attribute \"name\" is missing");
        return false;
    }
    if (interval && *interval &&
        mu_text_parse_duration(interval, &op->interval_ms) < 0) {
        op->interval_ms = 0;
        mu_config_reader_judge(reader, element, "interval", MU_OPTION_DURATION,
                               NULL);
    }
    fields_read(reader, element, op);
    op->is_off = !mu_value_bool(enabled, true);
    op->params = mu_config_blocks_read(
        reader, &(struct mu_config_blocks_source){
                    .owners = {element}, .name = "instance_attributes"});
    mu_config_blocks_check_meta(reader, element);
    if (id) {
        (void)mu_index_add(&reader->ops_index, op->id,
                           (uint32_t)reader->ops.count);
        *mu_vec_add(reader->scratch, &reader->ops) = *op;
    }
    return true;
}

/* Returns the role of an operation; that of an ordinary instance goes without
 * saying. */
static enum mu_role
role_of(const struct mu_config_op *op)
{
    enum mu_role role = MU_ROLE_UNKNOWN;

    if (op->meta.count == 0 || op->meta.blocks[0].id) {
        return MU_ROLE_UNKNOWN;
    }
    for (uint32_t i = 0; i < op->meta.blocks[0].pairs_count; i++) {
        const struct mu_pair *pair = &op->meta.blocks[0].pairs[i];

        if (strcmp(pair->name, "role") == 0) {
            (void)mu_names_parse_role(pair->value, &role);
        }
    }
    return role == MU_ROLE_STARTED || role == MU_ROLE_UNPROMOTED
               ? MU_ROLE_UNKNOWN
               : role;
}

/* Tells whether the primitive has an operation of its own that takes the place
 * of the template's: of the same name and for the same role, whatever their
 * intervals. */
static bool
is_replaced(const struct ops *ops, const struct mu_config_op *op)
{
    return MU_ANY(own, ops->items.items, ops->own_count,
                  strcmp(own->name, op->name) == 0 && role_of(own) == role_of(op));
}

static struct mu_config_op *
op_find(const struct ops *ops, const struct mu_config_op *op)
{
    return MU_FIND(other, ops->items.items, ops->items.count,
                   other->interval_ms == op->interval_ms && strcmp(other->name, op->name) == 0);
}

static void
op_add(struct mu_config_reader *reader, const struct mu_doc_element *element,
       bool is_template, struct ops *ops)
{
    struct mu_config_op op = {0};
    struct mu_config_op *twin;

    if (!op_read(reader, element, &op)) {
        return;
    }
    if (is_template && is_replaced(ops, &op)) {
        return;
    }
    twin = op_find(ops, &op);
    if (twin) {
        twin->is_doubled = true;
        op.is_doubled = true;
        mu_config_reader_warn(reader, element, "duplicate operation with interval \"%s\"; %s",
                              mu_doc_get_or(element, "interval", "0"),
                              op.interval_ms > 0 ? "neither will run"
                                                 : "the first definition is used");
    }
    *mu_vec_add(reader->arena, &ops->items) = op;
}

/* Reads the operations of a primitive, or those of its template that it does
 * not have itself. */
static void
section_read(struct mu_config_reader *reader,
             const struct mu_doc_element *owner, bool is_template,
             struct ops *ops)
{
    MU_DOC_FOREACH_NAMED (section, owner, "operations") {
        const struct mu_doc_element *real =
            mu_config_check_resolve(reader, section);
        const struct mu_doc_element *element =
            real ? mu_doc_first_named(real, "op") : NULL;

        for (; element && mu_config_reader_may_go_on(reader);
             element = mu_doc_next_named(element, "op")) {
            op_add(reader, element, is_template, ops);
        }
    }
}

void
mu_config_ops_read(struct mu_config_reader *reader,
                   const struct mu_doc_element *element,
                   const struct mu_doc_element *template,
                   struct mu_config_resource *resource)
{
    struct ops ops = {0};

    section_read(reader, element, false, &ops);
    ops.own_count = ops.items.count;
    if (template) {
        section_read(reader, template, true, &ops);
    }
    resource->ops = ops.items.items;
    resource->ops_count = (uint32_t)ops.items.count;
}
