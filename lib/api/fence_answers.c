/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/fence_answers.h"

#include "base/field.h"

#include <stdbool.h>
#include <string.h>

static json_int_t
device_fencing_level(const json_t *way)
{
    return mu_field_number(way, "level");
}

/* What is wrong with one device for one node, or null. */
static const char *
device_problem_describe(const json_t *way, bool is_member)
{
    const char *state = mu_field_text(way, "state");
    const char *text = mu_field_text(way, "text");

    if (state && strcmp(state, "on") == 0) {
        return NULL;
    }
    if (state && strcmp(state, "off") == 0) {
        return is_member && !mu_field_is_true(way, "was_away")
                   ? "reports the node as off although it is online; check "
                     "pcmk_host_map, or unfence the node"
                   : NULL;
    }
    if (state && strcmp(state, "nobody") == 0) {
        return "no node is allowed to run the fence agent; check the device's "
               "location constraints";
    }
    return text ? text : "does not respond";
}

/* Adds what a node has found out about a device for 'node'. */
static void
device_result_add(json_t *ways, const json_t *way, const char *node, const char *by, bool is_member)
{
    const char *target = mu_field_text(way, "node");
    const char *fault = device_problem_describe(way, is_member);

    if (target && strcmp(target, node) == 0) {
        (void)json_array_append_new(
            ways, json_pack("{s:s?, s:I, s:s?, s:s?, s:b, s:s?, s:O*}", "device",
                            mu_field_text(way, "device"), "level", device_fencing_level(way), "by",
                            by, "state", mu_field_text(way, "state"), "good", !fault, "text", fault,
                            "lease", json_object_get(way, "lease")));
    }
}

/* Collects what all nodes have found out about the devices for 'node'. */
static json_t *
device_results_collect(const json_t *machines, const char *node, bool is_member)
{
    json_t *ways = json_array();
    const json_t *machine;
    const json_t *way;
    size_t i;
    size_t k;

    json_array_foreach(machines, i, machine)
    {
        const json_t *facts = json_object_get(machine, "facts");

        json_array_foreach(json_object_get(facts, "fencing"), k, way)
        {
            device_result_add(ways, way, node, mu_field_text(machine, "node"), is_member);
        }
    }
    return ways;
}

/* One level is enough, if all its devices are good. */
static bool
can_be_fenced(const json_t *ways)
{
    const json_t *one;
    const json_t *other;
    size_t i;
    size_t k;

    json_array_foreach(ways, i, one)
    {
        bool is_good = true;

        json_array_foreach(ways, k, other)
        {
            is_good = is_good && (device_fencing_level(other) != device_fencing_level(one) ||
                                  mu_field_is_true(other, "good"));
        }
        if (is_good) {
            return true;
        }
    }
    return false;
}

/* Returns a new string with the remedy for a node without a device, or null. */
static json_t *
missing_device_hint(const json_t *machines, const char *node)
{
    const json_t *machine;
    size_t i;

    json_array_foreach(machines, i, machine)
    {
        const json_t *facts = json_object_get(machine, "facts");
        const char *hint = mu_field_text(json_object_get(facts, "hints"), node);

        if (hint) {
            return json_pack("s", hint);
        }
    }
    /* The node that would run the agent is the one that reports a device. */
    json_array_foreach(machines, i, machine)
    {
        if (mu_field_is_true(machine, "member") && mu_field_text(machine, "node") &&
            !mu_field_is_true(machine, "remote") &&
            !json_is_object(json_object_get(machine, "facts"))) {
            return json_pack("s++", "node \"", mu_field_text(machine, "node"),
                             "\" did not respond, so its devices were not checked");
        }
    }
    return NULL;
}

json_t *
mu_fence_answers_evaluate(const json_t *machines)
{
    json_t *nodes = json_array();
    const json_t *machine;
    size_t i;

    json_array_foreach(machines, i, machine)
    {
        const char *name = mu_field_text(machine, "node");
        json_t *ways =
            device_results_collect(machines, name ? name : "", mu_field_is_true(machine, "member"));

        (void)json_array_append_new(
            nodes,
            json_pack("{s:s?, s:b, s:o, s:o*}", "node", name, "can_be_fenced", can_be_fenced(ways),
                      "devices", ways, "hint",
                      json_array_size(ways) ? NULL
                                            : missing_device_hint(machines, name ? name : "")));
    }
    return nodes;
}
