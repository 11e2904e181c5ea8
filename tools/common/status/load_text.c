/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/status/load_text.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "show/loads.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/table.h"

/* A shorter overload is a peak, as when a resource starts. */
enum { OVERLOAD_SHOWN_MS = 10000 };
enum { SHARES_SHOWN_MAX = 5 };

struct share {
    const char *id;
    int32_t amount;
};

void
mu_load_text_add_to_status(json_t *status, const json_t *answer)
{
    json_auto_t *by_name = json_object();
    json_t *node;
    size_t i;

    json_array_foreach(json_object_get(answer, "nodes"), i, node)
    {
        (void)json_object_set(by_name, mu_field_text(node, "node"), node);
    }
    json_array_foreach(json_object_get(status, "nodes"), i, node)
    {
        json_t *load = json_object_get(by_name, mu_field_text(node, "name"));

        (void)json_object_set_new(node, "load", load ? json_incref(load) : json_null());
    }
}

static const char *
number_with_unit_text(int32_t figure, const char *unit, struct mu_arena *arena)
{
    return figure < 0 ? "unknown" : mu_text_make(arena, "%" PRId32 "%s", figure, unit);
}

static const char *
cores_text(int32_t milli, struct mu_arena *arena)
{
    return milli < 0 ? "unknown" : mu_text_make(arena, "%.2f", milli / 1000.0);
}

static const char *
usage_text(int32_t cpu_milli, int32_t memory_mib, struct mu_arena *arena)
{
    if (cpu_milli < 0 && memory_mib < 0) {
        return "usage unknown";
    }
    return mu_text_make(arena, "cpu %s, memory %s", cores_text(cpu_milli, arena),
                        number_with_unit_text(memory_mib, " MiB", arena));
}

const char *
mu_load_text_brief(const json_t *node, struct mu_arena *arena)
{
    const json_t *report = json_object_get(node, "load");
    struct mu_load load = mu_show_load_read(report, arena);
    int32_t cpu = mu_load_percent(load.cpu_used_milli, load.cpu_capacity_milli);
    int32_t jobs = mu_load_percent(load.cpu_jobs_milli, load.cpu_capacity_milli);
    int32_t memory = mu_load_percent(mu_load_memory_used_mib(&load), load.memory_total_mib);

    if (!json_is_object(report)) {
        return report ? "load unknown" : NULL;
    }
    return mu_text_make(arena, "cpu %s%s, memory %s", number_with_unit_text(cpu, "%", arena),
                        jobs > 0 ? mu_text_make(arena, " (jobs %" PRId32 "%%)", jobs) : "",
                        number_with_unit_text(memory, "%", arena));
}

const char *
mu_load_text_overload(const json_t *node, struct mu_arena *arena)
{
    struct mu_load load = mu_show_load_read(json_object_get(node, "load"), arena);

    return load.cpu_short_ms >= OVERLOAD_SHOWN_MS || load.memory_short_ms >= OVERLOAD_SHOWN_MS
               ? mu_text_make(arena, "overloaded: %s", mu_load_text_brief(node, arena))
               : NULL;
}

const char *
mu_load_text_details(const json_t *node, struct mu_arena *arena)
{
    const json_t *report = json_object_get(node, "load");
    struct mu_load load = mu_show_load_read(report, arena);
    struct mu_text_buffer text;

    if (!json_is_object(report)) {
        return report ? "  unknown: the node is offline, or runs an older version\n" : NULL;
    }
    mu_text_buffer_init(&text, arena);
    mu_text_buffer_add(
        &text, "  cpu       %s of %s cores, jobs %s\n", cores_text(load.cpu_used_milli, arena),
        cores_text(load.cpu_capacity_milli, arena), cores_text(load.cpu_jobs_milli, arena));
    mu_text_buffer_add(&text, "  memory    %s of %s, jobs %s\n",
                       number_with_unit_text(mu_load_memory_used_mib(&load), "", arena),
                       number_with_unit_text(load.memory_total_mib, " MiB", arena),
                       number_with_unit_text(load.memory_jobs_mib, "", arena));
    mu_text_buffer_add(&text, "  pressure  cpu %s, memory %s, io %s\n",
                       number_with_unit_text(load.pressure_cpu, "%", arena),
                       number_with_unit_text(load.pressure_memory, "%", arena),
                       number_with_unit_text(load.pressure_io, "%", arena));
    for (uint32_t i = 0; i < load.jobs_count; i++) {
        mu_text_buffer_add(&text, "  job %-5" PRIu64 " %s\n", load.jobs[i].id,
                           usage_text(load.jobs[i].cpu_milli, load.jobs[i].memory_mib, arena));
    }
    return text.data;
}

const char *
mu_load_text_resource(const json_t *node, const char *id, struct mu_arena *arena)
{
    const json_t *report = json_object_get(node, "load");

    mu_field_foreach(row, report, "resources")
    {
        if (mu_field_text(row, "id") && mu_text_is_instance(id, mu_field_text(row, "id"))) {
            struct mu_load_resource usage = mu_show_load_read_resource(row, arena);

            return usage_text(usage.cpu_milli, usage.memory_mib, arena);
        }
    }
    return report ? usage_text(MU_LOAD_UNKNOWN, MU_LOAD_UNKNOWN, arena) : NULL;
}

void
mu_load_text_write(const json_t *status, bool is_color, struct mu_text_buffer *text)
{
    mu_field_foreach(node, status, "nodes")
    {
        const json_t *report = json_object_get(node, "load");
        const struct mu_load load = mu_show_load_read(report, text->arena);

        if (!json_is_object(report)) {
            continue;
        }
        mu_table_paint(is_color, MU_TABLE_BOLD, mu_text_make(text->arena, "LOAD OF %s", load.node),
                       text);
        mu_text_buffer_add(text, "\n%s", mu_load_text_details(node, text->arena));
        for (uint32_t k = 0; k < load.resources_count; k++) {
            const struct mu_load_resource *one = &load.resources[k];

            mu_text_buffer_add(text, "  resource  %s: %s\n", one->id,
                               usage_text(one->cpu_milli, one->memory_mib, text->arena));
        }
    }
}

static int
share_cmp(const void *a, const void *b)
{
    const struct share *left = a;
    const struct share *right = b;

    if (left->amount != right->amount) {
        return left->amount > right->amount ? -1 : 1;
    }
    return strcmp(left->id, right->id);
}

const char *
mu_load_text_top_consumers(const struct mu_load *load, bool is_memory, struct mu_arena *arena)
{
    const int32_t capacity = is_memory ? load->memory_total_mib : load->cpu_capacity_milli;
    int32_t rest = is_memory ? mu_load_other_memory_mib(load) : mu_load_other_cpu_milli(load);
    struct share *shares = mu_arena_new(arena, struct share, load->resources_count + 1);
    bool has_unlisted = false;
    struct mu_text_buffer text;

    for (uint32_t i = 0; i < load->resources_count; i++) {
        const struct mu_load_resource *one = &load->resources[i];

        shares[i] = (struct share){one->id, is_memory ? one->memory_mib : one->cpu_milli};
    }
    qsort(shares, load->resources_count, sizeof(*shares), share_cmp);
    mu_text_buffer_init(&text, arena);
    for (uint32_t i = 0; i < load->resources_count; i++) {
        const int32_t percent = mu_load_percent(shares[i].amount, capacity);

        if (i < SHARES_SHOWN_MAX && percent > 0) {
            mu_text_buffer_add(&text, "%s %" PRId32 "%%, ", shares[i].id, percent);
            /* Resources are sampled less often than the node, so their sum can exceed it. */
            rest = rest > shares[i].amount ? rest - shares[i].amount : 0;
        } else {
            has_unlisted = has_unlisted || percent != 0;
        }
    }
    mu_text_buffer_add(&text, "%s %s",
                       has_unlisted ? "other resources and processes" : "other processes",
                       number_with_unit_text(mu_load_percent(rest, capacity), "%", arena));
    return text.data;
}
