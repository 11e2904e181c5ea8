/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/update.h"

#include <inttypes.h>

#include "base/text.h"
#include "job/shell_words.h"
#include "job/spec.h"
#include "show/show.h"

static const char *
remedy_find(const struct mu_update *update)
{
    if (update->state == MU_UPDATE_FAILED) {
        return "fix the cause and run \"muster cluster update --resume\"; --skip continues "
               "without the failed nodes and --abort cancels the update, and both take those "
               "nodes out of standby";
    }
    return update->state == MU_UPDATE_PAUSED
               ? "no further node starts until you run \"muster cluster update --resume\""
               : NULL;
}

static const char *
line_sanitize(struct mu_arena *arena, const char *text)
{
    return text && *text ? mu_text_clean(arena, text, MU_TEXT_LINE) : NULL;
}

static json_t *
number_or_null(uint64_t number)
{
    return number > 0 ? json_integer((json_int_t)number) : json_null();
}

json_t *
mu_show_update(const struct mu_update *update, struct mu_arena *scratch)
{
    json_t *nodes = json_array();

    for (uint32_t i = 0; i < update->nodes_count; i++) {
        const struct mu_update_node *node = &update->nodes[i];

        (void)json_array_append_new(
            nodes, json_pack("{s:s, s:s, s:b, s:b, s:s?, s:s, s:o, s:o, s:o}", "name", node->name,
                             "phase", mu_update_phase_name(node->phase), "failed", node->is_failed,
                             "standby", mu_update_is_node_drained(update, node->name), "reason",
                             line_sanitize(scratch, node->reason), "text",
                             line_sanitize(scratch, mu_update_describe_node(update, node, scratch)),
                             "job", number_or_null(node->job), "batch", number_or_null(node->batch),
                             "since", mu_show_time(node->since_ms)));
    }
    return json_pack(
        "{s:o, s:s, s:s, s:s?, s:s?, s:s?, s:b, s:o, s:o, s:o, s:o}", "id",
        number_or_null(update->id), "state", mu_update_state_name(update), "text",
        mu_update_describe(update, scratch), "waiting",
        line_sanitize(scratch, update->state == MU_UPDATE_DONE ? "" : update->waiting), "next",
        remedy_find(update), "message", line_sanitize(scratch, update->options.message), "reboot",
        update->options.reboot.size > 0, "scheduled", mu_show_time(update->options.start_ms),
        "started", mu_show_time(update->started_ms), "ended",
        mu_show_time(mu_update_is_unfinished(update) ? 0 : update->changed_ms), "nodes", nodes);
}

json_t *
mu_show_procedure(const struct mu_state *state, struct mu_arena *scratch)
{
    const struct mu_procedure procedure = mu_procedure_find_active(&state->jobs, state->wall_ms);

    return procedure.kind == MU_PROCEDURE_NONE
               ? NULL
               : json_pack("{s:s, s:s?, s:s?, s:s, s:o, s:o}", "kind",
                           mu_procedure_kind_name(procedure.kind), "node",
                           line_sanitize(scratch, procedure.node), "user",
                           line_sanitize(scratch, procedure.user), "text",
                           line_sanitize(scratch, mu_procedure_describe(&procedure, scratch)),
                           "since", mu_show_time(procedure.started_ms), "until",
                           mu_show_time(procedure.until_ms));
}

static json_t *
command_to_json(struct mu_span bytes, struct mu_arena *scratch)
{
    struct mu_text_buffer text;
    struct mu_job_spec spec;

    if (bytes.size == 0 || mu_job_spec_read(bytes, scratch, &spec) < 0) {
        return json_null();
    }
    mu_text_buffer_init(&text, scratch);
    for (uint32_t i = 0; i < spec.words_count; i++) {
        mu_text_buffer_add(&text, "%s%s", i ? " " : "",
                           mu_shell_words_quote(scratch, spec.words[i]));
    }
    return json_string(line_sanitize(scratch, text.data));
}

void
mu_show_update_add_commands(json_t *answer, const struct mu_update *update,
                            struct mu_arena *scratch)
{
    (void)json_object_set_new(answer, "command", command_to_json(update->options.command, scratch));
    (void)json_object_set_new(answer, "reboot_command",
                              command_to_json(update->options.reboot, scratch));
}

struct mu_diagnostic
mu_show_update_problem(const struct mu_update *update, struct mu_arena *arena)
{
    const char *remedy = remedy_find(update);
    struct mu_diagnostic problem = {
        .severity = mu_update_needs_user(update) ? MU_SEVERITY_WARNING : MU_SEVERITY_NOTICE,
        .code = MU_CODE_UPDATE,
        .object = "update",
        .message = mu_update_describe(update, arena),
        .detail = remedy ? remedy : "for the progress, run \"muster cluster update --status\"",
        .since_ms = update->state == MU_UPDATE_RUNNING && update->started_ms != 0
                        ? update->started_ms
                        : update->changed_ms};

    for (uint32_t i = 0; i < update->nodes_count; i++) {
        const struct mu_update_node *node = &update->nodes[i];

        if (mu_update_is_node_drained(update, node->name) && !node->is_failed) {
            const char *cancel =
                node->phase == MU_UPDATE_NODE_UPDATING
                    ? mu_text_make(arena, "\"muster job cancel %" PRIu64 "\" and ", node->job)
                    : "";

            problem.detail = mu_text_make(
                arena,
                "%s; if a service needs node \"%s\", run %s\"muster cluster update --abort\"",
                problem.detail, node->name, cancel);
            break;
        }
    }
    for (uint32_t i = 0; update->state == MU_UPDATE_FAILED && i < update->nodes_count; i++) {
        if (update->nodes[i].is_failed) {
            problem.node = update->nodes[i].name;
            problem.message = mu_update_describe_node(update, &update->nodes[i], arena);
            break;
        }
    }
    return problem;
}

struct mu_diagnostic
mu_show_procedure_problem(const struct mu_procedure *procedure, struct mu_arena *arena)
{
    return (struct mu_diagnostic){
        .severity = MU_SEVERITY_NOTICE,
        .code = MU_CODE_PROCEDURE,
        .object = "procedure",
        .message = mu_procedure_describe(procedure, arena),
        .detail = procedure->kind == MU_PROCEDURE_COROSYNC
                      ? "other planned work waits; to end it, interrupt its command"
                      : mu_text_make(arena, "other planned work waits; to end it, run \"%s\"",
                                     mu_procedure_format_cancel(procedure, arena)),
        .since_ms = procedure->started_ms};
}
