/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/operation.h"

#include <errno.h>
#include <stddef.h>
#include <string.h>

#include "base/text.h"
#include "base/value.h"
#include "crm/edit_private.h"
#include "doc/doc_child.h"
#include "doc/doc_query.h"

/* Those that run once when the cluster wants them. */
static const char *const once[] = {
    "start",  "stop",       "promote",      "demote",      "notify",
    "reload", "migrate_to", "migrate_from", "reload-agent"};

enum { ONCE_COUNT = sizeof(once) / sizeof(once[0]), TRACED_COUNT = 4 };

static struct mu_doc_element *
primitive_get(struct mu_edit *edit, const char *id, bool takes_template,
              int *ret_result)
{
    struct mu_doc_element *found = mu_workspace_find(&edit->workspace, id);

    if (mu_doc_is(found, "primitive") ||
        (takes_template && mu_doc_is(found, "template"))) {
        return found;
    }
    *ret_result = mu_workspace_missing(&edit->workspace, NULL, "primitive", id);
    return NULL;
}

static struct mu_doc_element *
op_find(struct mu_doc_element *operations, const char *name)
{
    return mu_doc_first_with(operations, "op", "name", name);
}

static struct mu_doc_element *
op_add(struct mu_doc_element *operations, const char *name)
{
    struct mu_doc_element *op = mu_doc_add(operations, "op");

    mu_doc_set(op, "name", name);
    mu_doc_set(op, "interval", "0");
    return op;
}

int
mu_operation_advise(struct mu_doc *cib, const char *id,
                    const struct mu_verify_agent *agent,
                    struct mu_report *report)
{
    struct mu_doc_element *operations;
    struct mu_doc_element *primitive;
    struct mu_edit edit;
    int r = mu_edit_begin(&edit, cib, report);

    if (r < 0) {
        return mu_edit_end(&edit, r);
    }
    primitive = primitive_get(&edit, id, true, &r);
    operations = primitive ? mu_doc_ensure_child(primitive, "operations", NULL) : NULL;
    for (size_t i = 0; operations && i < agent->actions_count; i++) {
        const struct mu_verify_action *action = &agent->actions[i];
        struct mu_doc_element *op = op_find(operations, action->name);

        for (size_t j = 0; !op && j < ONCE_COUNT; j++) {
            if (strcmp(once[j], action->name) == 0 && action->timeout) {
                op = op_add(operations, action->name);
            }
        }
        for (; op && action->timeout; op = mu_doc_next(op)) {
            if (mu_doc_attribute_equals(op, "name", action->name)) {
                mu_doc_set(op, "timeout", action->timeout);
            }
        }
    }
    if (operations) {
        r = mu_workspace_identify(&edit.workspace, primitive, NULL);
    }
    return mu_edit_end(&edit, r);
}

static bool
is_meant(const struct mu_doc_element *op,
         const struct mu_operation_trace *trace)
{
    const char *name = mu_doc_get(op, "name");
    int64_t wanted_ms;
    int64_t found_ms;

    if (!name || (trace->name && strcmp(name, trace->name) != 0)) {
        return false;
    }
    return !trace->interval ||
           (mu_text_parse_duration(trace->interval, &wanted_ms) == 0 &&
            mu_text_parse_duration(mu_doc_get_or(op, "interval", "0"), &found_ms) == 0 &&
            wanted_ms == found_ms);
}

/* An attribute set that is empty then goes, too. */
static void
pair_drop(struct mu_edit *edit, struct mu_doc_element *op, const char *name)
{
    struct mu_doc_element *set = mu_doc_first_named(op, "instance_attributes");
    struct mu_doc_element *pair =
        set ? mu_doc_first_with(set, "nvpair", "name", name) : NULL;

    if (pair) {
        mu_workspace_drop(&edit->workspace, pair);
        if (!mu_doc_first_node(set)) {
            mu_workspace_drop(&edit->workspace, set);
        }
    }
}

static void
pair_set(struct mu_doc_element *op, const char *name, const char *value)
{
    struct mu_doc_element *set = mu_doc_ensure_child(op, "instance_attributes", NULL);
    struct mu_doc_element *pair = mu_doc_add(set, "nvpair");

    mu_doc_set(pair, "name", name);
    mu_doc_set(pair, "value", value);
}

/* Returns how many operations are meant. */
static size_t
ops_trace(struct mu_edit *edit, struct mu_doc_element *operations,
          const struct mu_operation_trace *trace)
{
    size_t count = 0;

    MU_DOC_FOREACH (op, operations) {
        if (!mu_doc_is(op, "op") || !is_meant(op, trace)) {
            continue;
        }
        count++;
        pair_drop(edit, op, "trace_ra");
        pair_drop(edit, op, "trace_dir");
        if (trace->is_on) {
            pair_set(op, "trace_ra", "1");
        }
        if (trace->is_on && trace->folder) {
            pair_set(op, "trace_dir", trace->folder);
        }
    }
    return count;
}

int
mu_operation_trace(struct mu_doc *cib, const struct mu_operation_trace *trace,
                   struct mu_report *report)
{
    struct mu_doc_element *operations;
    struct mu_doc_element *primitive;
    struct mu_edit edit;
    size_t count = 0;
    int r = mu_edit_begin(&edit, cib, report);

    if (r < 0) {
        return mu_edit_end(&edit, r);
    }
    primitive = primitive_get(&edit, trace->id, false, &r);
    operations = primitive ? mu_doc_ensure_child(primitive, "operations", NULL) : NULL;
    for (size_t i = 0; operations && trace->is_on && i < TRACED_COUNT; i++) {
        if ((trace->name
                 ? strcmp(trace->name, once[i]) == 0
                 : i < 2 || mu_doc_is(mu_doc_parent(primitive), "clone")) &&
            !op_find(operations, once[i])) {
            (void)op_add(operations, once[i]);
        }
    }
    if (operations) {
        count = ops_trace(&edit, operations, trace);
        if (count == 0 && trace->is_on && mu_text_equal_or_null(trace->name, "monitor") &&
            mu_text_equal_or_null(trace->interval, "0")) {
            (void)op_add(operations, "monitor"); /* A probe runs without being configured. */
            count = ops_trace(&edit, operations, trace);
        }
        r = mu_workspace_identify(&edit.workspace, primitive, NULL);
    }
    if (r == 0 && count == 0) {
        r = mu_report_error(report, MU_CODE_MISSING, NULL,
                            "resource \"%.80s\" has no operation %.80s%s%s to "
                            "trace",
                            trace->id, trace->name ? trace->name : "",
                            trace->interval ? " with interval " : "",
                            trace->interval ? trace->interval : "");
    }
    return mu_edit_end(&edit, r);
}

/* Returns the depth whose advice applies: the greatest that does not exceed 'level', or else the
 * least. */
static int32_t
depth_choose(const struct mu_verify_agent *agent, const char *name, int32_t level)
{
    int32_t least = INT32_MAX;
    int32_t best = -1;

    for (size_t i = 0; i < agent->actions_count; i++) {
        int32_t depth = mu_value_score(agent->actions[i].depth, 0);

        if (strcmp(agent->actions[i].name, name) == 0) {
            least = depth < least ? depth : least;
            best = depth <= level && depth > best ? depth : best;
        }
    }
    return best < 0 ? least : best;
}

const char *
mu_operation_find_longer_timeout(const struct mu_verify_agent *agent,
                                 const struct mu_doc_element *op, const char *level)
{
    const char *name = mu_doc_get(op, "name");
    const char *timeout = mu_doc_get(op, "timeout");
    int32_t depth = depth_choose(agent, name, mu_value_score(level, 0));
    int64_t timeout_ms;
    int64_t advised_ms;

    if (!timeout || mu_text_parse_duration(timeout, &timeout_ms) != 0) {
        return NULL;
    }
    for (size_t i = 0; i < agent->actions_count; i++) {
        const struct mu_verify_action *action = &agent->actions[i];

        if (strcmp(action->name, name) == 0 && action->timeout &&
            mu_value_score(action->depth, 0) == depth &&
            mu_text_parse_duration(action->timeout, &advised_ms) == 0 && timeout_ms < advised_ms) {
            return action->timeout;
        }
    }
    return NULL;
}
