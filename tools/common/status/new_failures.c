/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/status/new_failures.h"

#include "base/text.h"
#include "tools/common/cli/field.h"
#include "tools/common/status/status_cause.h"

/* The status lists the instances of a clone as "ID:NUMBER". */
static bool
is_resource(const json_t *status, const char *id)
{
    mu_field_foreach(one, status, "resources")
    {
        const char *its = mu_field_text(one, "id");

        if (id && its && mu_text_is_instance(its, id)) {
            return true;
        }
    }
    return false;
}

/* Among the problems of a resource, only a failed operation has both a node and a time. */
static bool
is_failure(const json_t *status, const json_t *problem, enum mu_new_failures_scope scope)
{
    const char *node = mu_field_text(problem, "node");

    return node && (scope == MU_NEW_FAILURES_ALL || mu_status_cause_find_fencing(status, node)) &&
           is_resource(status, mu_field_text(problem, "what"));
}

const char *
mu_new_failures_describe(struct mu_arena *arena, const json_t *status,
                         enum mu_new_failures_scope scope, int64_t *since_ms)
{
    const int64_t oldest_ms = *since_ms;
    const json_t *first = NULL;
    const char *next;
    size_t more = 0;

    mu_field_foreach(one, status, "problems")
    {
        const int64_t failed_ms = mu_field_time_or(one, "since", INT64_MIN);

        if (failed_ms >= oldest_ms && is_failure(status, one, scope)) {
            more += first != NULL;
            first = first ? first : one;
            *since_ms = failed_ms < *since_ms ? *since_ms : failed_ms + 1;
        }
    }
    if (!first) {
        return NULL;
    }
    next = mu_field_text(first, "next");
    return mu_text_make(
        arena, "resource \"%s\" on node \"%s\": %s%s%s%s", mu_field_text(first, "what"),
        mu_field_text(first, "node"), mu_field_text_or(first, "text", "failed"),
        more > 0 ? mu_text_make(arena, " (and %zu more failure%s)", more, more == 1 ? "" : "s")
                 : "",
        next ? "; " : "", next ? next : "");
}

void
mu_new_failures_warn(struct mu_tool *tool, const json_t *status, enum mu_new_failures_scope scope)
{
    static int64_t since_by_scope[MU_NEW_FAILURES_FENCING + 1]; /* A command can wait often. */
    int64_t *since_ms = &since_by_scope[scope];
    const char *text;

    *since_ms = *since_ms > tool->started_ms ? *since_ms : tool->started_ms;
    text = mu_new_failures_describe(&tool->arena, status, scope, since_ms);
    if (text) {
        mu_tool_warn(tool, "%s; run \"muster status\"", text);
    }
}
