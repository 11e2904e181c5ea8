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

/* Adds what the node 'by' has found out about a device to 'target', a row of the result. */
static void
device_result_add(const json_t *target, const json_t *way, const char *by)
{
    const char *fault = device_problem_describe(way, mu_field_is_true(target, "member"));

    (void)json_array_append_new(
        json_object_get(target, "devices"),
        json_pack("{s:s?, s:I, s:s?, s:s?, s:b, s:s?, s:O*, s:O*}", "device",
                  mu_field_text(way, "device"), "level", device_fencing_level(way), "by", by,
                  "state", mu_field_text(way, "state"), "good", !fault, "text", fault, "lease",
                  json_object_get(way, "lease"), "level_size", json_object_get(way, "level_size")));
}

/* Returns a new object that has, for the name of each machine, what all nodes have found out about
 * its devices. */
static json_t *
device_results_collect(const json_t *machines)
{
    json_t *targets = json_object();
    const json_t *machine;
    const json_t *way;
    size_t i;
    size_t k;

    json_array_foreach(machines, i, machine)
    {
        (void)json_object_set_new(
            targets, mu_field_text_or(machine, "node", ""),
            json_pack("{s:b, s:[]}", "member", mu_field_is_true(machine, "member"), "devices"));
    }
    json_array_foreach(machines, i, machine)
    {
        json_array_foreach(json_object_get(json_object_get(machine, "facts"), "fencing"), k, way)
        {
            const json_t *target = json_object_get(targets, mu_field_text(way, "node"));

            if (target) {
                device_result_add(target, way, mu_field_text(machine, "node"));
            }
        }
    }
    return targets;
}

/* Returns how many devices of the level of 'way' have a result, or with 'is_good' a good one. */
static json_int_t
level_count(const json_t *ways, const json_t *way, bool is_good)
{
    const json_t *other;
    json_int_t count = 0;
    size_t i;

    json_array_foreach(ways, i, other)
    {
        count += device_fencing_level(other) == device_fencing_level(way) &&
                 (!is_good || mu_field_is_true(other, "good"));
    }
    return count;
}

/* From the worst to the best. */
enum verdict { VERDICT_FAILED, VERDICT_UNCHECKED, VERDICT_PASSED };

/* One level is enough, if all its devices are good. */
static enum verdict
devices_assess(const json_t *ways)
{
    enum verdict verdict = json_array_size(ways) > 0 ? VERDICT_FAILED : VERDICT_UNCHECKED;
    const json_t *one;
    size_t i;

    json_array_foreach(ways, i, one)
    {
        const json_int_t count = level_count(ways, one, false);

        if (level_count(ways, one, true) < count) {
            continue;
        }
        if (count >= mu_field_number(one, "level_size")) {
            return VERDICT_PASSED;
        }
        verdict = VERDICT_UNCHECKED;
    }
    return verdict;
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
    json_t *targets = device_results_collect(machines);
    json_t *sources = json_array(); /* The few machines that can explain a missing device. */
    json_t *nodes = json_array();
    json_t *machine;
    size_t i;

    json_array_foreach(machines, i, machine)
    {
        if (json_object_get(json_object_get(machine, "facts"), "hints") ||
            (mu_field_is_true(machine, "member") && !mu_field_is_true(machine, "remote"))) {
            (void)json_array_append(sources, machine);
        }
    }
    json_array_foreach(machines, i, machine)
    {
        const char *name = mu_field_text_or(machine, "node", "");
        json_t *ways = json_object_get(json_object_get(targets, name), "devices");
        const enum verdict verdict = devices_assess(ways);

        (void)json_array_append_new(
            nodes,
            json_pack("{s:s?, s:b, s:O, s:o*}", "node", mu_field_text(machine, "node"),
                      "can_be_fenced", verdict == VERDICT_PASSED, "devices", ways, "hint",
                      verdict == VERDICT_UNCHECKED ? missing_device_hint(sources, name) : NULL));
    }
    json_decref(sources);
    json_decref(targets);
    return nodes;
}
