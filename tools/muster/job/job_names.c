/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/job/job_names.h"

#include <string.h>

#include "base/text.h"
#include "doc/doc.h"
#include "job/job.h"
#include "model/config.h"
#include "model/names.h"
#include "model/rule.h"
#include "show/loads.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/client.h"
#include "tools/common/config/xml.h"

struct cluster {
    const struct mu_config *config;
    struct mu_loads loads;
};

/* Whether any element of 'items' has 'name' as its field 'key', or is an instance of it. */
static bool
is_listed(const json_t *items, const char *key, const char *name)
{
    for (size_t i = 0; i < json_array_size(items); i++) {
        const char *other = mu_field_text(json_array_get(items, i), key);

        if (other && mu_text_is_instance(other, name)) {
            return true;
        }
    }
    return false;
}

/* Returns a suggestion to append to a message, or an empty string. */
static const char *
suggestion_text(struct mu_tool *tool, const json_t *items, const char *key, const char *name)
{
    const char **names = mu_arena_new(&tool->arena, const char *, json_array_size(items) + 1);
    const char *nearest;

    for (size_t i = 0; i < json_array_size(items); i++) {
        names[i] = mu_field_text(json_array_get(items, i), key);
    }
    nearest = mu_tool_nearest(name, names);
    return nearest ? mu_text_make(&tool->arena, " (did you mean \"%s\"?)", nearest) : "";
}

static void
unknown_placement_warn(struct mu_tool *tool, const char *node, const char *resource)
{
    json_auto_t *status = mu_client_try_status();
    const json_t *nodes = json_object_get(status, "nodes");
    const json_t *resources = json_object_get(status, "resources");

    if (node && json_array_size(nodes) > 0 && !is_listed(nodes, "name", node)) {
        mu_tool_warn(tool, "node \"%s\" not found%s; the job waits until that node joins", node,
                     suggestion_text(tool, nodes, "name", node));
    }
    if (resource && resources && (strchr(resource, ':') || !is_listed(resources, "id", resource))) {
        mu_tool_warn(tool, "resource \"%s\" not found%s; the job waits until it is active",
                     resource, suggestion_text(tool, resources, "id", resource));
    }
}

/* Returns the capacity 'name' of 'node', as declared or else as measured. Negative: unknown. */
static int64_t
node_capacity_get(const struct mu_config_node *node, const struct mu_loads *loads, const char *name)
{
    const struct mu_rule_input input = {.now_ms = mu_tool_now_ms()};
    const char *declared = mu_config_lookup(&node->utilization, name, &input, NULL);
    const struct mu_load *load = mu_loads_find(loads, node->name);
    int32_t amount;

    if (declared && mu_text_parse_score(declared, &amount) == 0) {
        return amount;
    }
    if (strcmp(name, "memory") == 0) {
        return load ? load->memory_total_mib : -1;
    }
    if (strcmp(name, "cpu") == 0) {
        return load && load->cpu_capacity_milli > 0 ? (load->cpu_capacity_milli + 999) / 1000 : -1;
    }
    return 0;
}

/* Returns the built-in capacity that 'name' is presumably a mistake for, or null. */
static const char *
capacity_name_suggest(const char *name)
{
    static const struct mu_pair others[] = {
        {"cpu", "cpu"},   {"cpus", "cpu"},   {"core", "cpu"},   {"cores", "cpu"},
        {"ncpus", "cpu"}, {"mem", "memory"}, {"ram", "memory"}, {"memory", "memory"}};

    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        if (mu_text_casecmp(name, others[i].name) == 0) {
            return strcmp(name, others[i].value) == 0 ? NULL : others[i].value;
        }
    }
    return mu_names_distance(name, "memory", 2) < 2 ? "memory" : NULL;
}

/* 'only' is the node that the job is bound to, or null. A node of unknown size might do. */
static void
unsatisfiable_need_warn(struct mu_tool *tool, const struct cluster *cluster, const char *only,
                        struct mu_job_need need)
{
    const char *largest = NULL;
    int64_t most = -1;

    for (uint32_t i = 0; i < cluster->config->nodes_count; i++) {
        const struct mu_config_node *node = &cluster->config->nodes[i];
        const int64_t capacity = node_capacity_get(node, &cluster->loads, need.name);

        if (only && strcmp(only, node->name) != 0) {
            continue;
        }
        if (capacity < 0 || capacity >= need.amount) {
            return;
        }
        if (capacity > most) {
            most = capacity;
            largest = node->name;
        }
    }
    if (most == 0 && !only && capacity_name_suggest(need.name)) {
        mu_tool_warn(tool,
                     "no node has the capacity \"%s\", so the job waits; define it, or cancel the "
                     "job and use --need %s=AMOUNT",
                     need.name, capacity_name_suggest(need.name));
    } else if (most == 0 && !only) {
        mu_tool_warn(tool,
                     "no node has the capacity \"%s\"; the job waits until you run \"muster node "
                     "utilization NODE set %s AMOUNT\"",
                     need.name, need.name);
    } else if (largest) {
        mu_tool_warn(tool,
                     "the job needs %s=%d, but %s%s has only %lld; it waits until you add "
                     "capacity, or cancel it and submit it with a smaller --need",
                     need.name, need.amount, largest, only ? "" : ", the largest node,",
                     (long long)most);
    }
}

static void
unsatisfiable_needs_warn(struct mu_tool *tool, json_t *needs, const char *only)
{
    json_auto_t *cib = mu_client_try("cib");
    const char *xml = mu_field_text(cib, "xml");
    struct cluster cluster = {0};
    MU_XML_AUTO struct mu_doc *doc = NULL;

    if (xml && mu_doc_parse(mu_tool_span(xml, strlen(xml)), &doc, NULL) == 0 &&
        mu_config_read(&tool->arena, doc, MU_CONFIG_LENIENT, &cluster.config, NULL) == 0) {
        json_t *load = mu_client_try("load");
        const char *name;
        json_t *amount;

        cluster.loads = mu_show_loads_read(json_object_get(load, "nodes"), &tool->arena);
        json_object_foreach(needs, name, amount)
        {
            unsatisfiable_need_warn(
                tool, &cluster, only,
                (struct mu_job_need){name, (int32_t)json_integer_value(amount)});
        }
        json_decref(load);
    }
}

/* An empty page of jobs has the queues, also for users who cannot read the configuration. */
static void
unknown_queue_warn(struct mu_tool *tool, const char *queue)
{
    json_auto_t *jobs = mu_client_try_request(
        json_pack("{s:s, s:I}", "request", "jobs", "above", (json_int_t)INT64_MAX));
    const json_t *queues = json_object_get(jobs, "queues");

    if (queues && !is_listed(queues, "name", queue)) {
        mu_tool_warn(tool,
                     "queue \"%s\" not found%s, so it has no limits; to set some, run \"muster "
                     "configure property job-queue-%s=at-once=4\"",
                     queue, suggestion_text(tool, queues, "name", queue), queue);
    }
}

void
mu_job_names_warn_unknown(struct mu_tool *tool, json_t *job)
{
    const char *node = mu_field_text(job, "node");
    const char *resource = mu_field_text(job, "resource");
    json_t *needs = json_object_get(job, "needs");

    if (node || resource) {
        unknown_placement_warn(tool, node, resource);
    }
    if (mu_field_text(job, "queue")) {
        unknown_queue_warn(tool, mu_field_text(job, "queue"));
    }
    if (json_object_size(needs) > 0) {
        unsatisfiable_needs_warn(tool, needs, node);
    }
}
