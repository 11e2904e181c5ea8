/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/job/job_text.h"

#include "base/text.h"
#include "tools/common/cli/field.h"

/* Counts the runs that have finished, although the cluster cannot store their results. */
static int64_t
uncommitted_results_count(const json_t *job)
{
    int64_t count = 0;

    mu_field_foreach(run, job, "runs")
    {
        count += mu_field_is_true(run, "finished");
    }
    return count;
}

const char *
mu_job_text_state(const json_t *job, enum mu_table_color *ret_color)
{
    const json_t *parts = json_object_get(job, "parts");

    *ret_color = MU_TABLE_PLAIN;
    if (!mu_field_text_equals(job, "state", "ended")) {
        const char *state = mu_field_text(job, "state");

        if (uncommitted_results_count(job) > 0 &&
            uncommitted_results_count(job) == mu_field_number(parts, "running")) {
            return mu_field_number(parts, "waiting") > 0 ? "waiting" : "finishing";
        }
        return mu_field_is_true(job, "held") && mu_field_text_equals(job, "state", "waiting")
                   ? "held"
                   : state;
    }
    *ret_color = MU_TABLE_RED;
    if (mu_field_number(parts, "failed") > 0) {
        return "failed";
    }
    if (mu_field_number(parts, "lost") > 0) {
        return "lost";
    }
    *ret_color = MU_TABLE_DIM;
    return mu_field_number(parts, "cancelled") > 0 ? "cancelled" : "done";
}

const char *
mu_job_text_progress(struct mu_tool *tool, const json_t *job)
{
    static const char *const names[] = {"running", "finishing", "waiting",  "ok",
                                        "failed",  "lost",      "cancelled"};
    const json_t *parts = json_object_get(job, "parts");
    struct mu_text_buffer text;
    const char *between = "";

    if (mu_field_number(parts, "all") == 1) {
        return "";
    }
    /* Their tasks share one outcome, and those of a map are not what its user calls tasks. */
    if (mu_field_text_equals(job, "kind", "wide")) {
        return mu_text_make(&tool->arena, "%lld nodes", (long long)mu_field_number(parts, "all"));
    }
    if (mu_field_text_equals(job, "kind", "map")) {
        const long long count = mu_field_number(parts, "running");

        return count > 1 ? mu_text_make(&tool->arena, "%lld slots", count) : "";
    }
    mu_text_buffer_init(&text, &tool->arena);
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        int64_t count = mu_field_number(parts, names[i]);

        count += i == 0   ? -uncommitted_results_count(job)
                 : i == 1 ? uncommitted_results_count(job)
                          : 0;
        if (count > 0) {
            mu_text_buffer_add(&text, "%s%lld %s", between, (long long)count, names[i]);
            between = ", ";
        }
    }
    return text.data;
}

static bool
has_later_run(const json_t *runs, const json_t *end)
{
    mu_field_foreach_in(run, runs)
    {
        if (mu_field_number(run, "part") == mu_field_number(end, "part") &&
            mu_field_number(run, "run") > mu_field_number(end, "run")) {
            return true;
        }
    }
    return false;
}

/* What follows an end that is not the outcome of its task. */
static const char *
next_step_text(const json_t *job, const json_t *end)
{
    bool is_refused = mu_field_text_equals(end, "how", "refused");

    if (has_later_run(json_object_get(job, "runs"), end) ||
        has_later_run(json_object_get(job, "ends"), end)) {
        return is_refused ? "" : "; was restarted";
    }
    if (mu_field_number(json_object_get(job, "parts"), "waiting") == 0) {
        return "";
    }
    if (!is_refused) {
        return "; will be restarted";
    }
    return mu_field_text(job, "node") ? "" : "; trying other nodes";
}

const char *
mu_job_text_run_result(struct mu_tool *tool, const json_t *job, const json_t *end)
{
    const char *text = mu_field_text(end, "text");
    long long code = mu_field_number(end, "code");
    const char *how = "lost when its node went down";

    if (mu_field_text_equals(end, "how", "exited")) {
        how = code == 0 ? "done" : mu_text_make(&tool->arena, "failed with exit status %lld", code);
    } else if (mu_field_text_equals(end, "how", "signalled")) {
        how = mu_text_make(&tool->arena, "killed by signal %lld", code);
    } else if (mu_field_text_equals(end, "how", "late")) {
        how = "killed at its time limit";
    } else if (mu_field_text_equals(end, "how", "refused")) {
        how = "could not start";
    } else if (mu_field_text_equals(end, "how", "stopped")) {
        how = "stopped";
    }
    return mu_text_make(&tool->arena, "%s%s%s%s", how, text ? ": " : "", text ? text : "",
                        mu_field_is_true(end, "final") ? "" : next_step_text(job, end));
}

const char *
mu_job_text_reason(struct mu_tool *tool, const json_t *job)
{
    const json_t *failure = json_object_get(job, "failure");
    long long unmet = mu_field_number(job, "unmet");

    if (unmet > 0) {
        return mu_text_make(&tool->arena,
                            "cancelled because its dependency on job %lld cannot be met", unmet);
    }
    if (!failure && mu_field_is_true(job, "expired")) {
        return "cancelled because it had not started by its deadline";
    }
    if (!failure || !mu_field_text_equals(job, "state", "ended")) {
        return mu_field_text(job, "reason");
    }
    if (mu_field_number(json_object_get(job, "parts"), "all") == 1 ||
        mu_field_text_equals(job, "kind", "map")) {
        return mu_job_text_run_result(tool, job, failure);
    }
    return mu_text_make(&tool->arena, "task %lld %s", (long long)mu_field_number(failure, "part"),
                        mu_job_text_run_result(tool, job, failure));
}
