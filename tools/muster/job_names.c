/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/job_names.h"

#include <string.h>

#include "base/text.h"
#include "tools/common/client.h"
#include "tools/common/field.h"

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
hint(struct mu_tool *tool, const json_t *items, const char *key, const char *name)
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
places_warn(struct mu_tool *tool, const char *node, const char *resource)
{
    json_t *status = mu_client_try_status();
    const json_t *nodes = json_object_get(status, "nodes");
    const json_t *resources = json_object_get(status, "resources");

    if (node && json_array_size(nodes) > 0 && !is_listed(nodes, "name", node)) {
        mu_tool_warn(tool, "node \"%s\" not found%s; the job waits until that node joins", node,
                     hint(tool, nodes, "name", node));
    }
    if (resource && resources && (strchr(resource, ':') || !is_listed(resources, "id", resource))) {
        mu_tool_warn(tool, "resource \"%s\" not found%s; the job waits until it is active",
                     resource, hint(tool, resources, "id", resource));
    }
    json_decref(status);
}

/* A name that occurs nowhere in the configuration is no utilization attribute of a node. */
static void
need_warn(struct mu_tool *tool, const char *name)
{
    json_t *cib = mu_client_try("cib");
    const char *xml = mu_field_text(cib, "xml");

    if (xml && !strstr(xml, mu_text_make(&tool->arena, " name=\"%s\"", name))) {
        mu_tool_warn(tool,
                     "no node has the capacity \"%s\"; the job waits until you run \"muster node "
                     "utilization NODE set %s AMOUNT\"",
                     name, name);
    }
    json_decref(cib);
}

void
mu_job_names_warn(struct mu_tool *tool, json_t *job)
{
    const char *node = mu_field_text(job, "node");
    const char *resource = mu_field_text(job, "resource");
    const char *name;
    json_t *amount;

    if (node || resource) {
        places_warn(tool, node, resource);
    }
    json_object_foreach(json_object_get(job, "needs"), name, amount)
    {
        if (strcmp(name, "cpu") != 0 && strcmp(name, "memory") != 0) {
            need_warn(tool, name);
        }
    }
}
