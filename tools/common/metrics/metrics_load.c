/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/metrics/metrics_load.h"

#include "tools/common/cli/field.h"
#include "tools/common/metrics/metric.h"

#define MILLI 0.001
#define PERCENT 0.01
#define MIB 1048576.0

static const struct family {
    const char *name;
    const char *field; /* Of the response. */
    double factor;     /* To the unit of the metric. */
    bool is_of_resource;
    const char *help;
} FAMILIES[] = {
    {"muster_node_cpu_capacity_cores", "cpu_capacity_milli", MILLI, false,
     "CPU that a node can use"},
    {"muster_node_cpu_used_cores", "cpu_used_milli", MILLI, false,
     "CPU that a node uses, including jobs"},
    {"muster_node_cpu_jobs_cores", "cpu_jobs_milli", MILLI, false, "CPU that jobs use on a node"},
    {"muster_node_memory_capacity_bytes", "memory_total_mib", MIB, false,
     "Memory that a node can use"},
    {"muster_node_memory_available_bytes", "memory_available_mib", MIB, false,
     "Memory that is available on a node"},
    {"muster_node_memory_jobs_bytes", "memory_jobs_mib", MIB, false,
     "Memory that jobs use on a node"},
    {"muster_node_cpu_pressure_ratio", "pressure_cpu", PERCENT, false,
     "Share of the time in which some process waited for a CPU"},
    {"muster_node_memory_pressure_ratio", "pressure_memory", PERCENT, false,
     "Share of the time in which some process waited for memory"},
    {"muster_node_io_pressure_ratio", "pressure_io", PERCENT, false,
     "Share of the time in which some process waited for I/O"},
    {"muster_node_cpu_overload_seconds", "cpu_short_ms", MILLI, false,
     "Duration of the current CPU overload of a node, or 0"},
    {"muster_node_memory_overload_seconds", "memory_short_ms", MILLI, false,
     "Duration of the current memory overload of a node, or 0"},
    {"muster_resource_cpu_used_cores", "cpu_milli", MILLI, true,
     "CPU that a resource uses on a node"},
    {"muster_resource_memory_used_bytes", "memory_mib", MIB, true,
     "Memory that a resource uses on a node"},
};

/* 'resource' is null for a figure of the node. */
static void
sample_add(const struct family *family, const json_t *node, const json_t *resource,
           struct mu_text_buffer *text)
{
    const json_t *value = json_object_get(resource ? resource : node, family->field);

    if (json_is_integer(value)) {
        mu_metric_write(text, family->name,
                        MU_METRIC_LABELS("node", mu_field_text(node, "node"),
                                         resource ? "resource" : NULL,
                                         mu_field_text(resource, "id")),
                        "%.15g", (double)json_integer_value(value) * family->factor);
    }
}

static void
family_add(const struct family *family, const json_t *nodes, struct mu_text_buffer *text)
{
    struct mu_text_buffer samples;

    mu_text_buffer_init(&samples, text->arena);
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        const json_t *resources = json_object_get(node, "resources");

        if (!family->is_of_resource) {
            sample_add(family, node, NULL, &samples);
        }
        for (size_t j = 0; family->is_of_resource && j < json_array_size(resources); j++) {
            sample_add(family, node, json_array_get(resources, j), &samples);
        }
    }
    if (samples.length > 0) {
        mu_metric_write_header(text, family->name, "gauge", family->help);
        mu_text_buffer_add(text, "%s", samples.data);
    }
}

void
mu_metrics_load_add(const json_t *answer, struct mu_text_buffer *text)
{
    for (size_t i = 0; i < sizeof(FAMILIES) / sizeof(FAMILIES[0]); i++) {
        family_add(&FAMILIES[i], json_object_get(answer, "nodes"), text);
    }
}

void
mu_metrics_load_add_pause(bool is_paused, struct mu_text_buffer *text)
{
    mu_metric_gauge(text, "muster_balance_paused", "Whether automatic load balancing is paused",
                    is_paused);
}
