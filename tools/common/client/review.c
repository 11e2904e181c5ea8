/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/client/review.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "api/response.h"
#include "api/review_json.h"
#include "base/array.h"
#include "cib/cib_request.h"
#include "crm/agent_check.h"
#include "show/writers.h"
#include "sys/zone.h"
#include "tools/common/agent/agent_rules.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/client.h"
#include "tools/common/config/read_cib.h"
#include "tools/common/config/xml.h"

/* A fencing or a shutdown can be urgent, and no rule refuses it. */
enum { REVIEW_MS = 30000, URGENT_REVIEW_MS = 5000 };

static struct mu_review_options
options_for_tool(const struct mu_tool *tool)
{
    return (struct mu_review_options){
        .entrance = tool->is_peer ? MU_ENTRANCE_PACEMAKER : MU_ENTRANCE_COMMAND,
        .is_forced = tool->is_forced,
        .can_ask = !tool->is_yes && !tool->is_dry_run && isatty(STDIN_FILENO)};
}

struct mu_review_options
mu_review_options_for_edit(const struct mu_cib_edit *edit)
{
    struct mu_review_options options = options_for_tool(edit->tool);

    if (mu_cib_edit_is_restore(edit)) {
        options.entrance = MU_ENTRANCE_RESTORE;
    } else if (edit->tool->file || edit->tool->draft) {
        options.entrance = MU_ENTRANCE_DRAFT;
    } else if (edit->review.entrance != MU_ENTRANCE_API) {
        options.entrance = edit->review.entrance;
    }
    options.is_forced |= edit->review.is_forced;
    options.objects = edit->review.objects;
    return options;
}

bool
mu_review_record_finding(struct mu_tool *tool, const char *text)
{
    if (MU_ANY(one, tool->findings.items, tool->findings.count, strcmp(*one, text) == 0)) {
        return false;
    }
    *mu_vec_add(&tool->arena, &tool->findings) = mu_arena_strdup(&tool->arena, text);
    return true;
}

static int
refusal_present(struct mu_tool *tool, const json_t *finding)
{
    const char *text = mu_field_text_or(finding, "text", "the change was refused");
    const bool is_forcible = mu_field_is_true(finding, "forcible");

    if (mu_review_json_read_action(finding) == MU_REVIEW_REJECT) {
        return mu_tool_reject(tool, MU_TOOL_FAILED, mu_field_text(finding, "name"),
                              "%s; nothing was changed%s", text,
                              is_forcible ? " (use --force to override)" : "");
    }
    return mu_diagnostic_refuse(
        tool, tool->is_dry_run ? text : mu_text_make(&tool->arena, "%s; nothing was changed", text),
        is_forcible);
}

int
mu_review_present(struct mu_tool *tool, const json_t *diagnostics)
{
    const enum mu_review_action printed = tool->is_dry_run ? MU_REVIEW_NOTE : MU_REVIEW_WARN;
    bool has_question = false;
    int code = MU_TOOL_OK;

    mu_field_foreach_in(one, diagnostics)
    {
        const enum mu_review_action action = mu_review_json_read_action(one);
        const char *text = mu_field_text_or(one, "text", "");

        if (action < MU_REVIEW_REFUSE && !mu_review_record_finding(tool, text)) {
            continue;
        }
        mu_diagnostic_annotate(tool, json_pack("{s:[o]}", "diagnostics", json_deep_copy(one)));
        has_question |= action == MU_REVIEW_ASK;
        if (!code && action >= MU_REVIEW_REFUSE) {
            code = refusal_present(tool, one);
        } else if (!code && action >= printed) {
            mu_tool_warn(tool, "%s", text);
        }
    }
    if (!code && has_question && !mu_tool_ask(tool, "Continue")) {
        tool->findings.count = 0;
        return mu_tool_fail(tool, "cancelled: nothing was changed");
    }
    return code;
}

int
mu_review_take_findings(struct mu_tool *tool, json_t *result)
{
    const int code = mu_review_present(tool, json_object_get(result, "diagnostics"));

    (void)json_object_del(result, "diagnostics");
    return code;
}

static struct mu_review
review_make(struct mu_tool *tool, struct mu_review_options options)
{
    struct mu_agent_rules *agents = mu_arena_new(&tool->arena, struct mu_agent_rules, 1);

    agents->arena = &tool->arena;
    return (struct mu_review){.arena = &tool->arena,
                              .options = options,
                              .host = {.agent = mu_agent_rules_find,
                                       .context = agents,
                                       .zones = &mu_zone_database,
                                       .now_ms = mu_tool_now_ms()}};
}

static int
review_finish(struct mu_tool *tool, struct mu_review *review)
{
    const mu_review_findings findings = mu_review_run(review);
    json_auto_t *diagnostics = mu_review_json_write_findings(&findings, NULL, &tool->arena);

    return mu_review_present(tool, diagnostics);
}

/* Returns the cluster as far as the user can read it, or null. */
static const struct mu_snapshot *
snapshot_fetch(struct mu_review *review)
{
    json_auto_t *cib = mu_client_try("cib");
    const char *xml = mu_field_text_or(cib, "xml", "");
    struct mu_snapshot *snapshot;

    if (mu_field_is_true(cib, "partial")) {
        review->obstacle = "your roles hide a part of the cluster";
    }
    return mu_read_cib(review->arena, mu_tool_span(xml, strlen(xml)), review->host.now_ms,
                       MU_CONFIG_LENIENT, &snapshot, NULL) == 0
               ? snapshot
               : NULL;
}

static int
edit_review(const struct mu_cib_edit *edit, struct mu_review_options options)
{
    struct mu_tool *tool = edit->tool;
    const bool needs_status =
        !tool->file && (options.entrance != MU_ENTRANCE_DRAFT || options.objects);
    struct mu_request request = {.type = MU_REQUEST_CONFIG, .source = mu_cib_edit_get_source(edit)};
    struct mu_review review = review_make(tool, options);
    const struct mu_snapshot *before = NULL;
    MU_XML_AUTO struct mu_doc *former = NULL;
    struct mu_errbuf err = {.text = ""};

    /* Without a status, only the values of Muster's agents can cause a finding. */
    if (!needs_status &&
        (mu_cib_edit_is_restore(edit) ||
         !mu_xml_search(mu_doc_root(edit->doc), NULL, "provider", MU_AGENT_CHECK_PROVIDER))) {
        return MU_TOOL_OK;
    }
    if (needs_status) {
        json_auto_t *writers = mu_client_try("writers");

        review.writers = mu_show_writers_read(writers, &tool->arena);
        before = snapshot_fetch(&review);
    }
    review.former_xml = mu_cib_edit_before(edit);
    former = mu_xml_parse(review.former_xml);
    if (!former || mu_config_read_old(&tool->arena, former, &review.former, NULL) < 0) {
        review.former = NULL;
    }
    request.xml = mu_cib_edit_after(edit);
    /* The validation of the edit reports an unreadable configuration. */
    return mu_review_propose_config(&review, before, &request, &err) < 0
               ? MU_TOOL_OK
               : review_finish(tool, &review);
}

int
mu_review_check_locally(const struct mu_cib_edit *edit)
{
    return edit_review(edit, mu_review_options_for_edit(edit));
}

int
mu_review_check_values(const struct mu_cib_edit *edit)
{
    return edit_review(edit, (struct mu_review_options){.entrance = MU_ENTRANCE_DRAFT,
                                                        .is_forced = edit->tool->is_forced});
}

/* Takes the reference to 'request'. A failed connection gives an error response too. */
static json_t *
daemon_ask(json_t *request, struct mu_review_options options, int64_t timeout_ms)
{
    json_t *response = NULL;
    int error;

    (void)json_object_set_new(request, "request", json_string("review"));
    (void)json_object_set_new(request, "review", mu_review_json_write_options(&options));
    error = mu_client_exchange_within(request, timeout_ms, &response);
    return error < 0 ? mu_response_make_error(error, "musterd did not respond") : response;
}

static int
response_error(const json_t *response)
{
    return (int)mu_field_number(json_object_get(response, "error"), "code");
}

static int
response_present(struct mu_tool *tool, const json_t *response)
{
    const json_t *result = json_object_get(response, "result");
    const int error = response_error(response);
    struct mu_review review = review_make(tool, options_for_tool(tool));

    /* After these errors, the change itself fails with a better message. */
    if (result || error == -EACCES || error == -EPERM || error == -EINVAL || error == -ENOENT ||
        error == -ECONNREFUSED) {
        return mu_review_present(tool, json_object_get(result, "diagnostics"));
    }
    review.obstacle = error == -ENOSYS ? "musterd is older than this command"
                                       : mu_field_text_or(json_object_get(response, "error"),
                                                          "text", "unknown error");
    mu_review_propose_departure(&review, NULL, MU_REVIEW_STATUS, NULL);
    return review_finish(tool, &review);
}

int
mu_review_check_request(struct mu_tool *tool, const json_t *change, struct mu_cib_edit *edit)
{
    json_auto_t *response =
        daemon_ask(json_pack("{s:o}", "change", json_deep_copy(change)),
                   edit ? mu_review_options_for_edit(edit) : options_for_tool(tool),
                   edit ? REVIEW_MS : URGENT_REVIEW_MS);

    if (edit) {
        json_decref(edit->disruptions);
        edit->disruptions =
            json_incref(json_object_get(json_object_get(response, "result"), "disruptions"));
    }
    if (tool->is_reviewed) {
        return MU_TOOL_OK;
    }
    /* Every user can preview a file, also without the right to apply it. */
    return edit && !json_object_get(response, "result") ? mu_review_check_locally(edit)
                                                        : response_present(tool, response);
}

int
mu_review_check_departure(struct mu_tool *tool, enum mu_review_subject subject, const char *node)
{
    struct mu_review review = review_make(tool, options_for_tool(tool));
    json_auto_t *response =
        daemon_ask(json_pack("{s:s}", subject == MU_REVIEW_DRAIN ? "drain" : "shutdown", node),
                   review.options, subject == MU_REVIEW_DRAIN ? REVIEW_MS : URGENT_REVIEW_MS);

    if (response_error(response) != -ENOSYS) {
        return response_present(tool, response);
    }
    mu_review_propose_departure(&review, snapshot_fetch(&review), subject, node);
    return review_finish(tool, &review);
}
