/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks a decoded job request against the cluster; see job_request.h. */

#include <errno.h>
#include <string.h>

#include "api/job_request.h"
#include "base/array.h"
#include "base/text.h"
#include "job/totals.h"
#include "model/config_bundle.h"
#include "replica/feature.h"
#include "replica/job_context.h"
#include "replica/state.h"

/* Concurrent requests all see the same totals here. Larger arrays than this could use up the
 * reserve that way, so the table checks them again. */
enum { UNCHECKED_PARTS_MAX = 1000 };

/* The cluster's clock is that of the coordinator, and is up to a second old. */
static const int64_t CLOCK_SKEW_MS = 60000;

/* Such a job would wait for ever. */
static int
bundle_target_reject(const struct mu_config *config, const struct mu_job *job,
                     struct mu_errbuf *err)
{
    const struct mu_config_node *node = mu_config_find_node(config, job->node);
    uint32_t resource = mu_config_find_resource(config, job->resource);
    uint32_t bundle = resource != MU_CONFIG_NONE ? mu_config_bundle_of(config, resource) : resource;

    if (node && node->remote_kind == MU_REMOTE_KIND_BUNDLE) {
        bundle = mu_config_bundle_of(config, node->container);
    } else if (bundle != MU_CONFIG_NONE && mu_config_bundle_primitive(config, bundle) != resource) {
        return 0;
    }
    if (bundle == MU_CONFIG_NONE) {
        return 0;
    }
    mu_errbuf_set(err,
                  "cannot run a job inside bundle \"%s\"; to run it on a host of the bundle, use "
                  "--with %s",
                  config->resources[bundle].id, config->resources[bundle].id);
    mu_errbuf_set_field(err,
                        node && node->remote_kind == MU_REMOTE_KIND_BUNDLE ? "--node" : "--with");
    return -EINVAL;
}

static bool
has_node(const struct mu_state *state, const char *name)
{
    return MU_ANY(node, state->nodes, state->nodes_count, mu_text_casecmp(node->name, name) == 0);
}

/* After a typing error the job would run on the very node that it must avoid. */
static int
excluded_nodes_check(const struct mu_state *state, const struct mu_job *job, struct mu_errbuf *err)
{
    for (const char *at = job->filter.excluded; *at; at += *at == ',') {
        const int length = (int)strcspn(at, ",");
        char name[MU_NAME_SIZE_MAX];

        (void)mu_text_format(name, sizeof(name), "%.*s", length, at);
        if (!has_node(state, name)) {
            mu_errbuf_set(err, "cannot exclude node \"%s\": node not found; see \"muster status\"",
                          name);
            mu_errbuf_set_field(err, "--exclude");
            return -ENOENT;
        }
        if (mu_text_casecmp(name, job->node) == 0) {
            mu_errbuf_set(err, "the job could never start: it excludes \"%s\", its only node",
                          name);
            mu_errbuf_set_field(err, "--exclude");
            return -EINVAL;
        }
        at += length;
    }
    return 0;
}

static int
extensions_check(const struct mu_state *state, const struct mu_job *job, struct mu_errbuf *err)
{
    uint32_t hosts = 0;

    if (mu_state_level(state) < MU_FEATURE_JOB_EXTENSIONS) {
        mu_errbuf_set(err, "a member runs an earlier release, which supports no maps, jobs on "
                           "several nodes, constraints or exclusions; upgrade all members first");
        return -EPROTO;
    }
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        hosts += mu_job_context_is_job_host(state, state->nodes[i].id);
    }
    if (job->kind == MU_JOB_KIND_WIDE && job->parts > hosts) {
        mu_errbuf_set(err, "the job needs %u nodes, but the cluster has %u; ask for fewer",
                      job->parts, hosts);
        mu_errbuf_set_field(err, "--nodes");
        return -EINVAL;
    }
    /* A schedule must outlast the removal of a node that it excludes. */
    return *job->series ? 0 : excluded_nodes_check(state, job, err);
}

static int
submission_check(const struct mu_state *state, const struct mu_job *job, struct mu_errbuf *err)
{
    const int r = mu_job_has_extensions(job) ? extensions_check(state, job, err) : 0;

    if (r < 0) {
        return r;
    }
    if (!*job->series && job->begin_by_ms != 0 &&
        job->begin_by_ms < state->wall_ms - CLOCK_SKEW_MS) {
        mu_errbuf_set(err, "the job could never start: its deadline has passed; expected a time "
                           "in the future, in milliseconds since 1970");
        return -EINVAL;
    }
    return state->config ? bundle_target_reject(state->config, job, err) : 0;
}

/* Whether only the format with options can record all of the job. */
static bool
needs_options_format(const struct mu_job *job)
{
    bool is_like_default = job->needs_count == 1 && job->needs[0].amount == 1 &&
                           strcmp(job->needs[0].name, "cpu") == 0;

    return *job->series || job->begin_by_ms != 0 || job->is_priority_granted || is_like_default;
}

/* The job that the entry would add to the unfinished ones, or null. */
static const struct mu_job *
job_queued_by_entry(const struct mu_state *state, const struct mu_job_entry *entry)
{
    const struct mu_job *job;

    if (entry->type == MU_JOB_ENTRY_SUBMIT) {
        return &entry->job;
    }
    job = entry->word >= MU_JOB_RETRY ? mu_job_table_find(&state->jobs, entry->id) : NULL;
    return job && job->ended_ms != 0 && (job->failed.count > 0 || entry->word == MU_JOB_RERUN) &&
                   strcmp(job->user, entry->user) == 0
               ? job
               : NULL;
}

int
mu_job_request_admit(const struct mu_state *state, const struct mu_api_credentials *credentials,
                     struct mu_job_entry *entry, struct mu_errbuf *err)
{
    bool is_submission = entry->type == MU_JOB_ENTRY_SUBMIT;
    const struct mu_job *limited = credentials->uid != 0 ? job_queued_by_entry(state, entry) : NULL;
    int r = is_submission ? submission_check(state, &entry->job, err) : 0;

    if (!is_submission && entry->word == MU_JOB_RERUN &&
        mu_state_level(state) < MU_FEATURE_JOB_EXTENSIONS) {
        mu_errbuf_set(err, "a member runs an earlier release, which cannot rerun a task that has "
                           "succeeded; upgrade all members first");
        return -EPROTO;
    }
    if (is_submission && entry->job.kind == MU_JOB_KIND_MAP) {
        const uint32_t cpus = mu_job_context_count_cpus(state);

        entry->job.parts = cpus > 0 && cpus < entry->job.parts ? cpus : entry->job.parts;
    }
    if (r == 0 && limited) {
        r = mu_job_totals_check_user_quota(&state->jobs.totals, limited, err);
    }
    if (r == 0) {
        entry->job.is_priority_granted = is_submission && credentials->uid == 0 &&
                                         entry->job.priority > 0 &&
                                         strcmp(entry->job.user, "root") != 0;
        entry->has_options |= (limited && limited->parts > UNCHECKED_PARTS_MAX) ||
                              (is_submission && needs_options_format(&entry->job));
        entry->job.has_options = is_submission && entry->has_options;
        entry->is_limited = limited && entry->has_options;
    }
    return r;
}
