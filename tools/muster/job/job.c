/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Job: submits and controls jobs. */

#include <string.h>

#include "base/text.h"
#include "job/task_list.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"
#include "tools/muster/commands.h"
#include "tools/muster/job/job_names.h"
#include "tools/muster/job/job_options.h"
#include "tools/muster/job/job_paths.h"
#include "tools/muster/job/job_preview.h"
#include "tools/muster/job/job_query.h"

/* Returns an exit code. */
static int
submit(struct mu_tool *tool, json_t *request, uint64_t *ret_id)
{
    json_auto_t *answer = NULL;
    int code = mu_client_ask(tool, json_incref(request), &answer);

    if (!code) {
        *ret_id = (uint64_t)mu_field_number(answer, "job");
    }
    return code;
}

int
mu_muster_job_submit(struct mu_tool *tool, int argc, char **argv)
{
    json_t *job = json_object();
    json_auto_t *requests = json_pack("[{s:s, s:o}]", "request", "job-submit", "job", job);
    uint64_t id = 0;
    int code = mu_job_options_read_submission(tool, argc, argv, job);

    if (!code) {
        code = tool->is_dry_run ? mu_job_preview_show(tool, requests)
                                : submit(tool, json_array_get(requests, 0), &id);
    }
    if (!code) {
        mu_job_names_warn_unknown(tool, job);
        mu_job_paths_warn_unread_input(tool);
    }
    if (code || tool->is_dry_run) {
        return code;
    }
    if (!mu_tool_answer(tool, json_pack("{s:I}", "id", (json_int_t)id))) {
        mu_output_format("%llu\n", (unsigned long long)id);
    }
    return tool->is_waiting ? mu_job_query_wait(tool, &id, 1) : MU_TOOL_OK;
}

/* Appends the request for an argument JOB or JOB.TASKS. Returns an exit code. */
static int
control_request_add(struct mu_tool *tool, const char *argument, json_t *requests)
{
    bool takes_tasks = strcmp(tool->datum, "cancel") == 0 || strcmp(tool->datum, "retry") == 0;
    size_t length = strcspn(argument, ".");
    const char *tasks = argument[length] ? argument + length + 1 : NULL;
    struct mu_job_span *spans;
    uint64_t id;

    if (!mu_job_options_parse_id(argument, length, &id) ||
        (tasks && (!takes_tasks || mu_job_task_list_read(tasks, &tool->arena, &spans) == 0))) {
        return mu_error_invalid_value(tool, argument, "JOB",
                                      takes_tasks ? "a job ID, or tasks such as 7.3 or 7.0-9,20"
                                                  : "a job ID; single tasks can only be cancelled "
                                                    "or retried");
    }
    (void)json_array_append_new(requests,
                                json_pack("{s:s, s:I, s:s, s:s*}", "request", "job-word", "id",
                                          (json_int_t)id, "word", tool->datum, "tasks", tasks));
    return MU_TOOL_OK;
}

int
mu_muster_job_control(struct mu_tool *tool, int argc, char **argv)
{
    json_auto_t *requests = json_array();
    int worst = MU_TOOL_OK;
    json_t *request;
    size_t i;

    if (tool->file) {
        worst = mu_error_needs_cluster(tool);
    }
    for (int k = 0; k < argc && !worst; k++) {
        worst = control_request_add(tool, argv[k], requests);
    }
    if (worst || tool->is_dry_run) {
        return worst ? worst : mu_job_preview_show(tool, requests);
    }
    json_array_foreach(requests, i, request)
    {
        json_t *answer = NULL;
        int code = mu_client_ask(tool, json_incref(request), &answer);

        json_decref(answer);
        worst = code ? code : worst;
    }
    return worst;
}
