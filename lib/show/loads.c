/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/loads.h"

#include <stddef.h>

#include "base/field.h"

/* A member of a struct whose JSON key is its name. */
struct field {
    const char *key;
    size_t offset;
    bool is_duration; /* int64_t; otherwise a figure, int32_t. */
};

/* clang-format off */
#define FIELD(type, name)                                                                          \
    {#name, offsetof(struct type, name), sizeof(((struct type *)0)->name) == sizeof(int64_t)}
/* clang-format on */

static const struct field NODE_FIELDS[] = {
    FIELD(mu_load, age_ms),           FIELD(mu_load, cpu_capacity_milli),
    FIELD(mu_load, cpu_used_milli),   FIELD(mu_load, cpu_jobs_milli),
    FIELD(mu_load, memory_total_mib), FIELD(mu_load, memory_available_mib),
    FIELD(mu_load, memory_jobs_mib),  FIELD(mu_load, pressure_cpu),
    FIELD(mu_load, pressure_memory),  FIELD(mu_load, pressure_io),
    FIELD(mu_load, cpu_short_ms),     FIELD(mu_load, memory_short_ms),
    FIELD(mu_load, calm_ms),          {.key = NULL},
};

static const struct field RESOURCE_FIELDS[] = {
    FIELD(mu_load_resource, cpu_milli),     FIELD(mu_load_resource, memory_mib),
    FIELD(mu_load_resource, cpu_p95_milli), FIELD(mu_load_resource, memory_p95_mib),
    FIELD(mu_load_resource, observed_ms),   {.key = NULL},
};

static const struct field JOB_FIELDS[] = {
    FIELD(mu_load_job, cpu_milli),
    FIELD(mu_load_job, memory_mib),
    {.key = NULL},
};

/* Adds the fields of 'record' to 'object', and returns 'object'. */
static json_t *
fields_write(json_t *object, const void *record, const struct field *fields)
{
    for (const struct field *field = fields; field->key; field++) {
        const void *member = (const char *)record + field->offset;
        int64_t value = field->is_duration ? *(const int64_t *)member : *(const int32_t *)member;

        (void)json_object_set_new(object, field->key,
                                  value < 0 ? json_null() : json_integer(value));
    }
    return object;
}

static void
fields_read(const json_t *object, void *record, const struct field *fields)
{
    for (const struct field *field = fields; field->key; field++) {
        const json_t *found = json_object_get(object, field->key);
        int64_t value = json_is_integer(found) ? json_integer_value(found) : MU_LOAD_UNKNOWN;
        void *member = (char *)record + field->offset;

        if (field->is_duration) {
            *(int64_t *)member = value < 0 ? 0 : value;
        } else {
            *(int32_t *)member = value < 0 || value > INT32_MAX ? MU_LOAD_UNKNOWN : (int32_t)value;
        }
    }
}

static json_t *
load_to_json(const struct mu_load *load)
{
    json_t *object = fields_write(
        json_pack("{s:s?,s:I}", "node", load->node, "node_id", (json_int_t)load->node_id), load,
        NODE_FIELDS);
    json_t *resources = json_array();
    json_t *jobs = json_array();

    for (uint32_t i = 0; i < load->resources_count; i++) {
        const struct mu_load_resource *row = &load->resources[i];

        (void)json_array_append_new(
            resources, fields_write(json_pack("{s:s}", "id", row->id), row, RESOURCE_FIELDS));
    }
    for (uint32_t i = 0; i < load->jobs_count; i++) {
        const struct mu_load_job *row = &load->jobs[i];

        (void)json_array_append_new(
            jobs, fields_write(json_pack("{s:I}", "id", (json_int_t)row->id), row, JOB_FIELDS));
    }
    (void)json_object_set_new(object, "containment",
                              load->containment ? json_string(load->containment) : json_null());
    (void)json_object_set_new(object, "resources", resources);
    (void)json_object_set_new(object, "jobs", jobs);
    return object;
}

json_t *
mu_show_loads(const struct mu_loads *loads)
{
    json_t *array = json_array();

    for (uint32_t i = 0; i < loads->count; i++) {
        (void)json_array_append_new(array, load_to_json(&loads->items[i]));
    }
    return array;
}

static const char *
text_read(const json_t *object, const char *key, const char *absent, struct mu_arena *arena)
{
    const char *text = mu_field_text(object, key);

    return text ? mu_arena_strdup(arena, text) : absent;
}

struct mu_load_resource
mu_show_load_read_resource(const json_t *object, struct mu_arena *arena)
{
    struct mu_load_resource resource = {.id = text_read(object, "id", "", arena)};

    fields_read(object, &resource, RESOURCE_FIELDS);
    return resource;
}

struct mu_load
mu_show_load_read(const json_t *object, struct mu_arena *arena)
{
    const json_t *resources = json_object_get(object, "resources");
    const json_t *jobs = json_object_get(object, "jobs");
    struct mu_load load = {.node_id = (uint32_t)mu_field_number(object, "node_id"),
                           .node = text_read(object, "node", "", arena),
                           .containment = text_read(object, "containment", NULL, arena),
                           .resources_count = (uint32_t)json_array_size(resources),
                           .jobs_count = (uint32_t)json_array_size(jobs)};
    struct mu_load_resource *resource_rows =
        mu_arena_new(arena, struct mu_load_resource, load.resources_count + 1);
    struct mu_load_job *job_rows = mu_arena_new(arena, struct mu_load_job, load.jobs_count + 1);

    fields_read(object, &load, NODE_FIELDS);
    for (uint32_t i = 0; i < load.resources_count; i++) {
        resource_rows[i] = mu_show_load_read_resource(json_array_get(resources, i), arena);
    }
    for (uint32_t i = 0; i < load.jobs_count; i++) {
        const json_t *job = json_array_get(jobs, i);

        job_rows[i].id = (uint64_t)mu_field_number(job, "id");
        fields_read(job, &job_rows[i], JOB_FIELDS);
    }
    load.resources = resource_rows;
    load.jobs = job_rows;
    return load;
}

struct mu_loads
mu_show_loads_read(const json_t *array, struct mu_arena *arena)
{
    uint32_t count = (uint32_t)json_array_size(array);
    struct mu_load *items = mu_arena_new(arena, struct mu_load, count + 1);

    for (uint32_t i = 0; i < count; i++) {
        items[i] = mu_show_load_read(json_array_get(array, i), arena);
    }
    return (struct mu_loads){.items = items, .count = count};
}
