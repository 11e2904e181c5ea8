/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "load/report.h"

#include "base/text.h"
#include "wire/archive.h"

enum { CHANGE_PERCENT = 5 };

/* Leaves room for adding ages. */
static const int64_t DURATION_MS_MAX = INT64_MAX / 4;

static void
metric_visit(struct mu_archive *archive, int32_t *figure)
{
    mu_archive_i32(archive, figure);
    *figure = *figure < 0 ? MU_LOAD_UNKNOWN : *figure;
}

static void
duration_visit(struct mu_archive *archive, int64_t *ms)
{
    mu_archive_i64(archive, ms);
    *ms = *ms < 0 || *ms > DURATION_MS_MAX ? 0 : *ms;
}

static void
resources_visit(struct mu_archive *archive, struct mu_load *load)
{
    struct mu_load_resource *rows;

    mu_archive_count(archive, &load->resources_count);
    rows = mu_arena_new(archive->arena, struct mu_load_resource, load->resources_count + 1);
    for (uint32_t i = 0; i < load->resources_count; i++) {
        if (archive->writer) {
            rows[i] = load->resources[i];
        }
        mu_archive_text(archive, &rows[i].id);
        metric_visit(archive, &rows[i].cpu_milli);
        metric_visit(archive, &rows[i].memory_mib);
        metric_visit(archive, &rows[i].cpu_p95_milli);
        metric_visit(archive, &rows[i].memory_p95_mib);
        duration_visit(archive, &rows[i].observed_ms);
    }
    load->resources = rows;
}

static void
jobs_visit(struct mu_archive *archive, struct mu_load *load)
{
    struct mu_load_job *rows;

    mu_archive_count(archive, &load->jobs_count);
    rows = mu_arena_new(archive->arena, struct mu_load_job, load->jobs_count + 1);
    for (uint32_t i = 0; i < load->jobs_count; i++) {
        if (archive->writer) {
            rows[i] = load->jobs[i];
        }
        mu_archive_u64(archive, &rows[i].id);
        metric_visit(archive, &rows[i].cpu_milli);
        metric_visit(archive, &rows[i].memory_mib);
    }
    load->jobs = rows;
}

static void
load_visit(struct mu_archive *archive, struct mu_load *load)
{
    metric_visit(archive, &load->cpu_capacity_milli);
    metric_visit(archive, &load->cpu_used_milli);
    metric_visit(archive, &load->cpu_jobs_milli);
    metric_visit(archive, &load->memory_total_mib);
    metric_visit(archive, &load->memory_available_mib);
    metric_visit(archive, &load->memory_jobs_mib);
    metric_visit(archive, &load->pressure_cpu);
    metric_visit(archive, &load->pressure_memory);
    metric_visit(archive, &load->pressure_io);
    duration_visit(archive, &load->cpu_short_ms);
    duration_visit(archive, &load->memory_short_ms);
    duration_visit(archive, &load->calm_ms);
    mu_archive_text(archive, &load->containment);
    if (load->containment && !*load->containment) {
        load->containment = NULL;
    }
    resources_visit(archive, load);
    jobs_visit(archive, load);
}

struct mu_span
mu_load_encode(const struct mu_load *load, struct mu_arena *arena)
{
    struct mu_load copy = *load;
    struct mu_writer writer;

    mu_writer_init(&writer, arena);
    load_visit(&(struct mu_archive){.writer = &writer, .arena = arena}, &copy);
    return mu_writer_get(&writer);
}

bool
mu_load_decode(struct mu_span bytes, struct mu_arena *arena, struct mu_load *ret_load)
{
    struct mu_reader reader;

    *ret_load = mu_load_make_unknown();
    mu_reader_init(&reader, bytes);
    load_visit(&(struct mu_archive){.reader = &reader, .arena = arena}, ret_load);
    return !reader.has_failed;
}

const struct mu_load_resource *
mu_load_copy_resources(const struct mu_load_resource *resources, uint32_t count,
                       struct mu_arena *arena)
{
    struct mu_load_resource *copies = mu_arena_copy(arena, resources, count * sizeof(*copies));

    for (uint32_t i = 0; i < count; i++) {
        copies[i].id = mu_arena_strdup(arena, resources[i].id);
    }
    return copies;
}

struct mu_load
mu_load_copy(const struct mu_load *load, struct mu_arena *arena)
{
    struct mu_load copy = *load;

    copy.node = mu_arena_strdup(arena, load->node);
    copy.containment = mu_arena_strdup(arena, load->containment);
    copy.resources = mu_load_copy_resources(load->resources, load->resources_count, arena);
    copy.jobs = mu_arena_copy(arena, load->jobs, load->jobs_count * sizeof(*load->jobs));
    return copy;
}

struct mu_load
mu_load_advance_age(const struct mu_load *load, int64_t age_ms)
{
    struct mu_load aged = *load;

    aged.age_ms += age_ms;
    aged.cpu_short_ms += aged.cpu_short_ms > 0 ? age_ms : 0;
    aged.memory_short_ms += aged.memory_short_ms > 0 ? age_ms : 0;
    aged.calm_ms += aged.calm_ms > 0 ? age_ms : 0;
    return aged;
}

static bool
differs_significantly(int32_t before, int32_t now, int32_t whole)
{
    if (before < 0 || now < 0 || whole <= 0) {
        return before != now;
    }
    return (int64_t)(now > before ? now - before : before - now) * 100 >=
           (int64_t)whole * CHANGE_PERCENT;
}

static bool
resources_differ(const struct mu_load *sent, const struct mu_load *load)
{
    for (uint32_t i = 0; i < load->resources_count; i++) {
        const struct mu_load_resource *before = &sent->resources[i];
        const struct mu_load_resource *now = &load->resources[i];

        if (!mu_text_equal(before->id, now->id) ||
            differs_significantly(before->cpu_milli, now->cpu_milli, load->cpu_capacity_milli) ||
            differs_significantly(before->memory_mib, now->memory_mib, load->memory_total_mib)) {
            return true;
        }
    }
    return false;
}

static bool
jobs_differ(const struct mu_load *sent, const struct mu_load *load)
{
    for (uint32_t i = 0; i < load->jobs_count; i++) {
        const struct mu_load_job *before = &sent->jobs[i];
        const struct mu_load_job *now = &load->jobs[i];

        if (before->id != now->id ||
            differs_significantly(before->cpu_milli, now->cpu_milli, load->cpu_capacity_milli) ||
            differs_significantly(before->memory_mib, now->memory_mib, load->memory_total_mib)) {
            return true;
        }
    }
    return false;
}

bool
mu_load_has_changed(const struct mu_load *sent, const struct mu_load *load)
{
    int32_t cpu = load->cpu_capacity_milli;
    int32_t memory = load->memory_total_mib;

    return sent->cpu_capacity_milli != cpu || sent->memory_total_mib != memory ||
           differs_significantly(sent->cpu_used_milli, load->cpu_used_milli, cpu) ||
           differs_significantly(sent->cpu_jobs_milli, load->cpu_jobs_milli, cpu) ||
           differs_significantly(sent->memory_available_mib, load->memory_available_mib, memory) ||
           differs_significantly(sent->memory_jobs_mib, load->memory_jobs_mib, memory) ||
           differs_significantly(sent->pressure_cpu, load->pressure_cpu, 100) ||
           differs_significantly(sent->pressure_memory, load->pressure_memory, 100) ||
           differs_significantly(sent->pressure_io, load->pressure_io, 100) ||
           (sent->cpu_short_ms > 0) != (load->cpu_short_ms > 0) ||
           (sent->memory_short_ms > 0) != (load->memory_short_ms > 0) ||
           (sent->calm_ms > 0) != (load->calm_ms > 0) ||
           !mu_text_equal_or_null(sent->containment, load->containment) ||
           sent->resources_count != load->resources_count || resources_differ(sent, load) ||
           sent->jobs_count != load->jobs_count || jobs_differ(sent, load);
}
