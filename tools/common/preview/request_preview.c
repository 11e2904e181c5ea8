/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/preview/request_preview.h"

#include <string.h>

#include "api/request.h"
#include "base/text.h"
#include "explain/annotate.h"
#include "model/failcount.h"
#include "model/failure_mark.h"
#include "replica/state.h"
#include "review/outcome.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/preview/pending_preview.h"
#include "tools/common/preview/preview.h"

#define ASSUMPTION "probes confirm the last known state"

/* Both are sorted by name. */
static void
tell_attributes(const struct mu_status_node *before,
                const struct mu_status_node *after, struct mu_text_buffer *text)
{
    uint32_t old = 0;
    uint32_t new = 0;
    bool has_forgotten = false;

    while (old < before->attributes_count || new < after->attributes_count) {
        const struct mu_pair *was = &before->attributes[old];
        const struct mu_pair *is = &after->attributes[new];
        struct mu_failcount_key key;
        int order = old == before->attributes_count  ? 1
                    : new == after->attributes_count ? -1
                                                     : strcmp(was->name, is->name);

        if (order < 0 &&
            (mu_failcount_parse_name(was->name, &key) || mu_failure_mark_is_name(was->name))) {
            has_forgotten = true;
        } else if (order < 0) {
            mu_text_buffer_add(text, "- node %s: %s\n", after->name, was->name);
        } else if (order > 0 || strcmp(was->value, is->value) != 0) {
            mu_text_buffer_add(text, "+ node %s: %s=%s\n", after->name,
                               is->name, is->value);
        }
        old += order <= 0;
        new += order >= 0;
    }
    if (has_forgotten) {
        mu_text_buffer_add(text, "- fail counts on %s\n", after->name);
    }
}

/* By call id; 0: none is known. */
static int32_t
newest_failure(const struct mu_status_resource *resource)
{
    int32_t newest = 0;

    for (uint32_t i = 0; i < resource->ops_count; i++) {
        if (resource->ops[i].is_failure && resource->ops[i].call_id > newest) {
            newest = resource->ops[i].call_id;
        }
    }
    return newest;
}

/* Both are sorted by id. */
static void
tell_histories(const struct mu_status_node *before,
               const struct mu_status_node *after, struct mu_text_buffer *text)
{
    uint32_t at = 0;

    for (uint32_t i = 0; i < before->resources_count; i++) {
        const struct mu_status_resource *was = &before->resources[i];
        int32_t change;

        if (at == after->resources_count ||
            strcmp(after->resources[at].id, was->id) != 0) {
            mu_text_buffer_add(text, "- history of %s on %s\n", was->id,
                               after->name);
            continue;
        }
        change = newest_failure(&after->resources[at]) - newest_failure(was);
        if (change != 0) {
            mu_text_buffer_add(text,
                               change > 0 ? "+ %s on %s: failed\n"
                                          : "- failures of %s on %s\n",
                               was->id, after->name);
        }
        at++;
    }
}

static void
tell_tickets(const struct mu_status *before, const struct mu_status *after,
             struct mu_text_buffer *text)
{
    for (uint32_t i = 0; i < after->tickets_count; i++) {
        const struct mu_status_ticket *is = &after->tickets[i];
        const struct mu_status_ticket *was = NULL;

        for (uint32_t k = 0; k < before->tickets_count; k++) {
            if (strcmp(before->tickets[k].id, is->id) == 0) {
                was = &before->tickets[k];
            }
        }
        if (!was || was->is_granted != is->is_granted ||
            was->is_standby != is->is_standby) {
            mu_text_buffer_add(text, "+ ticket %s: %s, %s\n", is->id,
                               is->is_granted ? "granted" : "not granted",
                               is->is_standby ? "in standby" : "active");
        }
    }
}

static bool
is_down(const struct mu_status_node *node)
{
    return node->remote_state == MU_REMOTE_STATE_UNSET ? node->expected == MU_EXPECTED_DOWN
                                                       : node->remote_state == MU_REMOTE_STATE_DOWN;
}

/* What is known now and was not, line by line. The nodes are the same. */
static void
tell(const struct mu_status *before, const struct mu_status *after,
     struct mu_text_buffer *text)
{
    for (uint32_t i = 0; i < after->nodes_count; i++) {
        if (is_down(&after->nodes[i]) && !is_down(&before->nodes[i])) {
            mu_text_buffer_add(text, "+ node %s: confirmed down\n",
                               after->nodes[i].name);
            continue;
        }
        tell_histories(&before->nodes[i], &after->nodes[i], text);
        tell_attributes(&before->nodes[i], &after->nodes[i], text);
    }
    if (before->is_remote_fencing_paused && !after->is_remote_fencing_paused) {
        mu_text_buffer_add(text, "- fencing of remote nodes is paused\n");
    }
    tell_tickets(before, after, text);
}

/* No plan has the fencing of a node that is offline or in maintenance. */
static void
write_fencings(const struct mu_review_outcome *outcome, struct mu_text_buffer *text)
{
    const struct mu_status *status = outcome->applied->status;

    for (uint32_t i = 0; i < status->flights_count; i++) {
        const struct mu_status_flight *one = &status->flights[i];

        if (!one->op.resource && mu_outcome_has_released(outcome, one)) {
            mu_text_buffer_add(text, "+ node %s: fencing (%s)\n", status->nodes[one->node].name,
                               one->op.name);
        }
    }
}

static void
show(struct mu_tool *tool, struct mu_review_outcome *outcome, bool is_cleanup,
     struct mu_text_buffer *text)
{
    struct mu_pending_preview change = {
        .before = outcome->before, .after = outcome->after, .is_cleanup = is_cleanup};
    json_t *answer = NULL;

    change.plan = outcome->plan = mu_annotate_plan(&tool->arena, change.after, MU_SCHED_AHEAD);
    if (tool->is_json) {
        answer = json_pack("{s:s, s:s}", "difference", "", "state", text->data ? text->data : "");
    } else {
        mu_text_buffer_add(text, "%s", text->data ? "" : "nothing would change\n");
    }
    mu_preview_add_outcome(tool, outcome, NULL, answer, text);
    if (mu_pending_preview_is_needed(change.plan)) {
        mu_pending_preview_add_warnings(&change, answer, text);
    }
    if (!answer || !mu_tool_answer(tool, answer)) {
        mu_output_print(text->data);
    }
}

/* For a user who may make the change, but not read the state on which it is tried. */
static int
show_unknown(const struct mu_tool *tool)
{
    if (!mu_tool_answer(tool, json_pack("{s:s, s:n, s:b}", "difference", "", "plan",
                                        "status_hidden", true))) {
        mu_output_line("the effect on the cluster is unknown: a preview needs its full state, "
                       "which is withheld from restricted roles and from remote nodes");
    }
    return MU_TOOL_OK;
}

int
mu_request_preview_show(struct mu_tool *tool, const json_t *request)
{
    struct mu_arena *arena = &tool->arena;
    struct mu_review_outcome *outcome;
    struct mu_request change = {0};
    struct mu_errbuf err = {.text = ""};
    struct mu_state *state = NULL;
    struct mu_text_buffer text;
    const char *refusal = NULL;
    uint32_t coordinator = 0;
    bool is_permitted = mu_client_authorize(tool, json_deep_copy(request), &refusal);
    bool is_cleanup =
        mu_field_text_equals(request, "request", "cleanup") || mu_field_text_equals(request, "request", "refresh");
    const char *hidden = NULL;
    int code;

    if (!mu_client_authorize(tool, json_pack("{s:s}", "request", "state"), &hidden) && hidden &&
        (is_permitted || refusal)) {
        return refusal ? mu_tool_fail(tool, "%s", refusal) : show_unknown(tool);
    }
    code = refusal ? mu_diagnostic_refuse(tool, refusal, false) : MU_TOOL_OK;
    code = code ? code : mu_snapshot_get_state(tool, &state, &coordinator);
    if (code) {
        return code;
    }
    if (mu_request_read(request, NULL, &change, arena, &err) < 0) {
        return mu_tool_fail(tool, "%s", err.text);
    }
    outcome = mu_outcome_apply(state, &change, coordinator, mu_tool_now_ms(), arena);
    if (outcome->error) {
        return mu_tool_fail(tool, "%s", outcome->answer);
    }
    mu_text_buffer_init(&text, arena);
    write_fencings(outcome, &text);
    tell(outcome->before->status, outcome->applied->status, &text);
    if (is_cleanup) {
        if (text.data) {
            mu_diagnostic_annotate(tool, json_pack("{s:s}", "assumption", ASSUMPTION));
        }
        if (text.data && !tool->is_json) {
            mu_text_buffer_add(&text, "if " ASSUMPTION ", ");
        }
    }
    show(tool, outcome, is_cleanup, &text);
    return MU_TOOL_OK;
}
