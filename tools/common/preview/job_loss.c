/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/preview/job_loss.h"

#include "tools/common/cli/field.h"

enum { NAMES_MAX = 4 };

static const char *
job_outcome(const json_t *job)
{
    if (mu_field_is_true(job, "once")) {
        return "lost";
    }
    if (mu_field_text(job, "node")) {
        return "waits";
    }
    return mu_field_text(job, "resource") ? "with" : "again";
}

json_t *
mu_job_loss_list_for_node(const json_t *jobs, const char *node)
{
    json_t *losses = json_array();

    mu_field_foreach_in(job, jobs)
    {
        mu_field_foreach(run, job, "runs")
        {
            if (mu_field_text(run, "node") &&
                mu_text_casecmp(mu_field_text(run, "node"), node) == 0) {
                (void)json_array_append_new(
                    losses, json_pack("{s:O, s:O, s:s}", "id", json_object_get(job, "id"), "name",
                                      json_object_get(job, "name"), "fate", job_outcome(job)));
                break;
            }
        }
    }
    return losses;
}

void
mu_job_loss_write(const json_t *losses, const char *indent, struct mu_text_buffer *text)
{
    static const char *const fates[][2] = {
        {"lost", "lost, not restarted (submitted with --once)"},
        {"waits", "restarted when the node rejoins"},
        {"with", "restarted where their resource runs next"},
        {"again", "restarted on another node"},
    };

    for (size_t f = 0; f < sizeof(fates) / sizeof(fates[0]); f++) {
        size_t count = 0;

        mu_field_foreach_in(loss, losses)
        {
            if (!mu_field_text_equals(loss, "fate", fates[f][0])) {
                continue;
            }
            if (count < NAMES_MAX) {
                mu_text_buffer_add(text, count == 0 ? "%sjobs %lld (%s)" : "%s%lld (%s)",
                                   count == 0 ? indent : ", ",
                                   (long long)mu_field_number(loss, "id"),
                                   mu_field_text(loss, "name"));
            }
            count++;
        }
        if (count > NAMES_MAX) {
            mu_text_buffer_add(text, " and %zu more", count - NAMES_MAX);
        }
        if (count > 0) {
            mu_text_buffer_add(text, ": %s\n", fates[f][1]);
        }
    }
}
