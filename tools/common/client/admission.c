/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/client/admission.h"

#include <errno.h>
#include <unistd.h>

#include "sys/clock.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/client.h"

static bool
is_refusal(const json_t *answer)
{
    const int64_t code = mu_field_number(json_object_get(answer, "error"), "code");

    return code == -EBUSY || code == -ECANCELED;
}

/* Frees 'answer'. Release 0.3 does not know the request. A client without permission gets a better
 * message from the change itself. */
static const char *
refusal_message_extract(struct mu_tool *tool, json_t *answer)
{
    const json_t *error = json_object_get(answer, "error");
    const int64_t code = mu_field_number(error, "code");
    const char *refusal = answer ? NULL : "musterd has not responded";

    if (error && code != -ENOSYS && code != -EPERM && code != -EACCES) {
        refusal = mu_arena_strdup(&tool->arena, mu_field_text(error, "text"));
    }
    json_decref(answer);
    return refusal;
}

static json_t *
procedure_control_send(const struct mu_admission *admission, const char *action)
{
    return mu_client_exchange(json_pack(
        "{s:s, s:s, s:s, s:s*, s:I, s:I, s:O*, s:s*, s:O*}", "request", "procedure-control",
        "action", action, "kind", mu_procedure_kind_name(admission->kind), "node", admission->node,
        "owner", (json_int_t)admission->owner, "duration_ms",
        (json_int_t)(admission->duration_ms < INT32_MAX ? admission->duration_ms : INT32_MAX),
        "move", admission->move, "drill", admission->drill, "drain",
        admission->can_direct_drain ? admission->drain : NULL));
}

const char *
mu_admission_start_procedure(struct mu_tool *tool, struct mu_admission *admission)
{
    const bool is_check = tool->is_dry_run || !admission->node || admission->duration_ms <= 0;
    const char *refusal;
    json_t *answer;
    int64_t code;

    if (tool->file || tool->draft) {
        return NULL;
    }
    if (admission->owner == 0) {
        admission->owner = mu_clock_monotonic_us() ^ ((int64_t)getpid() << 30);
    }
    if (!admission->is_started) {
        json_auto_t *progress = mu_admission_query_progress(admission);

        admission->mark = mu_field_number(progress, "mark");
        admission->can_direct_drain = json_object_get(progress, "drain") != NULL;
    }
    answer = procedure_control_send(admission, is_check ? "check" : "start");
    code = answer ? mu_field_number(json_object_get(answer, "error"), "code") : -ETIMEDOUT;
    /* A check needs no storage. After a failed renewal, the record is still there. */
    if (code != 0 && !is_refusal(answer) &&
        (admission->is_started || code == -ENOSPC || code == -EPROTO)) {
        if (!admission->is_started) {
            mu_tool_warn(tool, "other planned work will not wait for this command: %s",
                         mu_field_text(json_object_get(answer, "error"), "text"));
        }
        json_decref(answer);
        answer = procedure_control_send(admission, "check");
    }
    admission->is_refused = is_refusal(answer);
    refusal = refusal_message_extract(tool, answer);
    admission->is_started |= !is_check && !refusal;
    return refusal;
}

static json_t *
check_send(const struct mu_admission *admission, int64_t since_ms)
{
    return mu_client_exchange(
        json_pack("{s:s, s:s, s:s, s:s*, s:I, s:I, s:o*}", "request", "procedure-control", "action",
                  "check", "kind", mu_procedure_kind_name(admission->kind), "node", admission->node,
                  "owner", (json_int_t)admission->owner, "since_ms", (json_int_t)since_ms, "mark",
                  admission->mark != 0 ? json_integer(admission->mark) : NULL));
}

json_t *
mu_admission_query_incidents(const struct mu_admission *admission)
{
    return check_send(admission, admission->since_ms != 0 ? admission->since_ms : INT64_MAX);
}

json_t *
mu_admission_query_progress(const struct mu_admission *admission)
{
    json_auto_t *answer = check_send(admission, INT64_MAX);

    return json_incref(json_object_get(answer, "result"));
}

const char *
mu_admission_find_fencing(struct mu_tool *tool, const struct mu_admission *admission)
{
    json_auto_t *progress = admission->mark != 0 ? mu_admission_query_progress(admission) : NULL;

    return mu_arena_strdup(&tool->arena, mu_field_text(progress, "fencing"));
}

const char *
mu_admission_find_new_incident(struct mu_tool *tool, struct mu_admission *admission)
{
    json_t *answer;

    if (admission->owner == 0 || tool->is_dry_run) {
        return NULL;
    }
    answer = mu_admission_query_incidents(admission);
    if (admission->since_ms == 0) {
        admission->since_ms = mu_field_number(json_object_get(answer, "result"), "now_ms");
    }
    return refusal_message_extract(tool, answer);
}

void
mu_admission_end_procedure(struct mu_tool *tool, struct mu_admission *admission,
                           enum mu_procedure_action action)
{
    if (admission->is_started) {
        (void)refusal_message_extract(
            tool,
            procedure_control_send(admission, action == MU_PROCEDURE_CANCEL ? "cancel" : "finish"));
        admission->is_started = false;
    }
}

const char *
mu_admission_cancel_current(struct mu_tool *tool, const json_t *status)
{
    const json_t *procedure = json_object_get(status, "procedure");
    json_auto_t *answer = NULL;
    const json_t *error;

    if (tool->is_dry_run || tool->draft) {
        return NULL;
    }
    answer = mu_client_exchange(json_pack(
        "{s:s, s:s, s:s, s:s*}", "request", "procedure-control", "action", "cancel", "kind",
        mu_field_text(procedure, "kind"), "node", mu_field_text(procedure, "node")));
    error = json_object_get(answer, "error");
    if (answer && (!error || mu_field_number(error, "code") == -ENOENT)) {
        return NULL;
    }
    return error ? mu_arena_strdup(&tool->arena, mu_field_text(error, "text"))
                 : "musterd has not responded";
}

const char *
mu_admission_describe_current(const json_t *status, struct mu_arena *arena)
{
    return mu_arena_strdup(arena, mu_field_text(json_object_get(status, "procedure"), "text"));
}
