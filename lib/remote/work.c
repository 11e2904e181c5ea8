/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "remote/work.h"

#include "wire/archive.h"

static void
optional_text_visit(struct mu_archive *archive, const char **text)
{
    mu_archive_text(archive, text);
    *text = *text && **text ? *text : NULL;
}

static void
sync_visit(struct mu_archive *archive, struct mu_work *work)
{
    mu_archive_u64(archive, &work->number);
    mu_archive_count(archive, &work->open_count);
    if (archive->reader) {
        work->open = mu_arena_new(archive->arena, uint64_t, work->open_count + 1);
    }
    for (uint32_t i = 0; i < work->open_count; i++) {
        mu_archive_u64(archive, &work->open[i]);
    }
}

static void
load_targets_visit(struct mu_archive *archive, struct mu_work_measure *measure)
{
    struct mu_load_target *rows;

    mu_archive_i32(archive, &measure->policy.threshold);
    mu_archive_i64(archive, &measure->policy.hold_ms);
    mu_archive_u32(archive, &measure->reporters_count);
    mu_archive_u64(archive, &measure->targets_sum);
    mu_archive_count(archive, &measure->targets.count);
    rows = mu_arena_new(archive->arena, struct mu_load_target, measure->targets.count + 1);
    for (uint32_t i = 0; i < measure->targets.count; i++) {
        if (archive->writer) {
            rows[i] = measure->targets.items[i];
        }
        mu_archive_text(archive, &rows[i].id);
        optional_text_visit(archive, &rows[i].unit);
        optional_text_visit(archive, &rows[i].programs);
        optional_text_visit(archive, &rows[i].argument);
        mu_archive_bool(archive, &rows[i].is_processless);
    }
    measure->targets.items = rows;
}

static void
query_visit(struct mu_archive *archive, struct mu_work_query *query)
{
    struct mu_config_resource *rows;

    mu_archive_bool(archive, &query->is_ping);
    mu_archive_text(archive, &query->text);
    mu_archive_count(archive, &query->resources_count);
    rows = mu_arena_new(archive->arena, struct mu_config_resource, query->resources_count + 1);
    for (uint32_t i = 0; i < query->resources_count; i++) {
        if (archive->writer) {
            rows[i] = query->resources[i];
        }
        rows[i].kind = MU_RESOURCE_PRIMITIVE;
        mu_archive_text(archive, &rows[i].id);
        rows[i].agent_class =
            (enum mu_agent_class)mu_archive_enum(archive, rows[i].agent_class, MU_AGENT_OTHER + 1);
        optional_text_visit(archive, &rows[i].provider);
        mu_archive_text(archive, &rows[i].type);
    }
    query->resources = rows;
}

static void
ip_visit(struct mu_archive *archive, struct mu_ip *ip)
{
    const struct mu_ip_text formatted = ip->size > 0 ? mu_ip_format(ip) : (struct mu_ip_text){""};
    const char *text = formatted.text;

    mu_archive_text(archive, &text);
    if (archive->reader) {
        (void)mu_ip_parse(text, ip);
    }
}

static void
addresses_visit(struct mu_archive *archive, struct mu_address_targets *targets)
{
    uint32_t count = (uint32_t)targets->list.count;

    mu_archive_count(archive, &count);
    for (uint32_t i = 0; i < count && !(archive->reader && archive->reader->has_failed); i++) {
        struct mu_address_target *one =
            archive->reader ? mu_vec_add(archive->arena, &targets->list) : &targets->list.items[i];

        mu_archive_text(archive, &one->resource);
        one->kind =
            (enum mu_address_kind)mu_archive_enum(archive, one->kind, MU_ADDRESS_FOLLOWING + 1);
        ip_visit(archive, &one->ip);
        mu_archive_u32(archive, &one->prefix);
        mu_archive_text(archive, &one->nic);
        ip_visit(archive, &one->gateway);
        mu_archive_bool(archive, &one->has_auto_gateway);
    }
}

static enum mu_work_type
type_visit(struct mu_archive *archive, enum mu_work_type type)
{
    return (enum mu_work_type)mu_archive_enum(archive, type, MU_WORK_TYPES_COUNT);
}

static void
work_visit(struct mu_archive *archive, struct mu_work *work)
{
    work->type = type_visit(archive, work->type);
    switch (work->type) {
    case MU_WORK_SYNC:
        sync_visit(archive, work);
        break;
    case MU_WORK_BEGIN:
        mu_archive_bool(archive, &work->is_stopping);
        mu_job_order_visit(archive, &work->order);
        break;
    case MU_WORK_STOP:
    case MU_WORK_TAKEN:
        mu_archive_u64(archive, &work->number);
        break;
    case MU_WORK_END:
        mu_archive_u64(archive, &work->number);
        mu_job_result_visit(archive, &work->result);
        break;
    case MU_WORK_MEASURE:
        load_targets_visit(archive, &work->measure);
        break;
    case MU_WORK_LOAD:
        mu_archive_span(archive, &work->bytes);
        break;
    case MU_WORK_QUERY:
        query_visit(archive, &work->query);
        break;
    case MU_WORK_ADDRESSES:
        addresses_visit(archive, &work->addresses);
        break;
    case MU_WORK_CARRIERS:
    case MU_WORK_REPLY:
        mu_archive_text(archive, &work->text);
        break;
    case MU_WORK_TYPES_COUNT:
        break;
    }
}

struct mu_span
mu_work_encode(const struct mu_work *work, struct mu_arena *arena)
{
    struct mu_work copy = *work;
    struct mu_writer writer;

    mu_writer_init(&writer, arena);
    work_visit(&(struct mu_archive){.writer = &writer, .arena = arena}, &copy);
    return mu_writer_get(&writer);
}

bool
mu_work_decode(struct mu_span bytes, struct mu_arena *arena, struct mu_work *ret_work)
{
    struct mu_reader reader;

    *ret_work = (struct mu_work){0};
    mu_reader_init(&reader, bytes);
    work_visit(&(struct mu_archive){.reader = &reader, .arena = arena}, ret_work);
    return !reader.has_failed;
}

enum mu_work_type
mu_work_decode_type(struct mu_span bytes)
{
    struct mu_reader reader;
    enum mu_work_type type;

    mu_reader_init(&reader, bytes);
    type = type_visit(&(struct mu_archive){.reader = &reader}, MU_WORK_SYNC);
    return reader.has_failed ? MU_WORK_TYPES_COUNT : type;
}

bool
mu_work_is_from_remote(struct mu_span bytes)
{
    const enum mu_work_type type = mu_work_decode_type(bytes);

    return type == MU_WORK_CARRIERS || type == MU_WORK_END || type == MU_WORK_LOAD ||
           type == MU_WORK_REPLY;
}
