/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/api/api_review.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "api/request.h"
#include "api/response.h"
#include "api/review_json.h"
#include "base/array.h"
#include "base/field.h"
#include "base/panic.h"
#include "crm/agent_metadata.h"
#include "show/hazard.h"
#include "sys/agent.h"
#include "sys/spawn.h"
#include "sys/zone.h"

enum { METADATA_MS_MAX = 5000, METADATA_SIZE_MAX = 1 << 20 };

struct known_agent {
    const char *type;
    const struct mu_verify_agent *agent; /* Null: it has no metadata. */
};

struct run {
    struct mu_api *api;
    const struct mu_api_proposal *proposal;
    const struct mu_acl_view *view;
    struct mu_review review;
    MU_VEC(struct known_agent) agents;
};

static const struct mu_verify_agent *
metadata_read(struct mu_api *api, const struct mu_agent_name *name)
{
    const struct mu_agent_host *host = api->host.agent_host(api->host.context);
    char *variables[] = {mu_text_make(&api->scratch, "OCF_ROOT=%s", host->ocf_root),
                         mu_arena_strdup(&api->scratch, "PATH=/usr/sbin:/usr/bin:/sbin:/bin"),
                         NULL};
    const char *argv[] = {NULL, "meta-data", NULL};
    const struct mu_spawn spawn = {
        .argv = argv,
        .envp = variables,
        .options = {.stdin_fd = MU_SPAWN_NULL, .stderr_fd = MU_SPAWN_NULL}};
    const struct mu_spawn_limits limits = {.timeout_ms = METADATA_MS_MAX,
                                           .size_max = METADATA_SIZE_MAX};
    struct mu_text_buffer xml;
    char *path;

    if (mu_agent_locate(&api->scratch, host, name, &path, &(struct mu_errbuf){.text = ""}) < 0) {
        return NULL;
    }
    argv[0] = path;
    mu_text_buffer_init(&xml, &api->scratch);
    return mu_spawn_capture(&spawn, &limits, &xml) == 0 && xml.data
               ? mu_agent_metadata_parse(
                     &api->scratch, (struct mu_span){(const unsigned char *)xml.data, xml.length},
                     false)
               : NULL;
}

/* The review asks only for Muster's own agents, so the type identifies the agent. */
static const struct mu_verify_agent *
agent_find(void *context, const char *class_name, const char *provider, const char *type)
{
    struct run *run = context;
    struct known_agent *known =
        MU_FIND(one, run->agents.items, run->agents.count, mu_text_equal(one->type, type));

    (void)class_name;
    if (!known) {
        known = mu_vec_add(&run->api->scratch, &run->agents);
        *known = (struct known_agent){
            type, metadata_read(run->api, &(struct mu_agent_name){MU_AGENT_OCF, provider, type})};
    }
    return known->agent;
}

/* A worker's memory is a copy already. But an ACL view borrows from the unchanged state. */
static struct mu_state *
state_make_writable(const struct run *run)
{
    struct mu_arena *arena = &run->api->scratch;
    const struct mu_state *state = mu_api_state(run->api);
    struct mu_state *copy;

    if (!state) {
        return NULL;
    }
    copy = mu_arena_copy(arena, state, sizeof(*state));
    if (mu_api_worker_is_inside(run->api) && !run->view) {
        return copy;
    }
    mu_state_init(copy, mu_arena_new_child(arena, state->arena->size_max),
                  mu_arena_new_child(arena, state->config_arena->size_max));
    copy->omission = state->omission;
    return mu_state_decode(copy, mu_state_encode(state, arena)) == 0 ? copy : NULL;
}

static int
proposal_apply(struct run *run, struct mu_errbuf *err)
{
    const struct mu_api_proposal *proposal = run->proposal;
    const struct mu_core *core = run->api->host.core(run->api->host.context);
    const struct mu_status_context *facts = mu_api_sight_facts(run->api);
    struct mu_review *review = &run->review;
    json_auto_t *hazards = NULL;

    review->host =
        (struct mu_verify_options){.agent = run->api->host.agent_host ? agent_find : NULL,
                                   .context = run,
                                   .zones = &mu_zone_database,
                                   .now_ms = facts->wall_ms};
    review->is_suspended = facts->state && mu_core_is_planning_suspended(core);
    if (proposal->change) {
        return mu_review_propose_request(review, state_make_writable(run), facts->coordinator,
                                         proposal->change, err);
    }
    if (facts->state && !mu_state_find_node_by_name(facts->state, proposal->node)) {
        mu_errbuf_set(err, "node \"%.80s\" not found; run \"muster node list\"", proposal->node);
        return -ENOENT;
    }
    hazards = facts->state ? mu_hazard_build_audit_facts(facts, review->arena) : NULL;
    review->votes = mu_hazard_read_audit_facts(hazards, review->arena).votes;
    mu_review_propose_departure(
        review, facts->state ? mu_core_make_snapshot(core, review->arena, facts->wall_ms) : NULL,
        proposal->subject, proposal->node);
    if (facts->state && !facts->state->config) {
        review->obstacle = NULL; /* Nothing is configured, so nothing can be harmed. */
    }
    return 0;
}

/* It directly follows the submission, whose waiter is therefore the last. */
static void
diagnostics_attach(struct mu_api *api, const struct mu_api_task *task)
{
    struct mu_api_waiter *waiter =
        api->waiters_count > 0 ? &api->waiters[api->waiters_count - 1] : NULL;

    if (waiter && waiter->client == task->client && !waiter->diagnostics) {
        waiter->diagnostics = json_loadb(task->text, task->text_size, 0, NULL);
    }
}

/* Returns null unless a complete review has previewed a configuration. */
static json_t *
disruptions_list(const struct run *run)
{
    const struct mu_review *review = &run->review;
    const bool is_planned = review->stage == MU_REVIEW_LAST &&
                            review->subject == MU_REVIEW_CONFIG && !review->obstacle &&
                            review->outcome->plan;

    return is_planned && !(run->view && run->view->is_status_hidden)
               ? mu_review_json_write_disruptions(review->outcome, run->view)
               : NULL;
}

static void
findings_deliver(const struct run *run, mu_review_findings findings)
{
    struct mu_api *api = run->api;
    const uint64_t client = run->proposal->call->client;
    json_auto_t *diagnostics = mu_review_json_write_findings(&findings, run->view, &api->scratch);
    json_auto_t *response =
        run->proposal->submit
            ? mu_review_json_make_refusal(&findings, diagnostics)
            : mu_response_make_result(json_pack("{s:O, s:o*}", "diagnostics", diagnostics,
                                                "disruptions", disruptions_list(run)));
    char *text = json_dumps(response ? response : diagnostics, JSON_COMPACT);

    mu_assert(text);
    if (response || !run->proposal->submit) {
        mu_api_access_send(api, client, text, strlen(text));
    } else {
        run->proposal->submit(api, run->proposal);
        mu_api_worker_run_in_daemon(
            api, &(struct mu_api_task){diagnostics_attach, client, NULL, 0, text, strlen(text)});
    }
    free(text);
}

static void
fallback_set(const struct run *run)
{
    if (mu_api_worker_is_inside(run->api)) {
        findings_deliver(run, mu_review_list_findings(&run->review));
        mu_api_worker_set_fallback(run->api);
    }
}

/* No node knows the watchdog settings of the others, so only a node with a watchdog can refuse. */
static void
slow_trial_report(struct mu_review *review)
{
    const char *message = mu_text_make(
        review->arena,
        "the trial of this configuration has exceeded %d s of CPU time, so planning can be suspended if the coordinator has a watchdog in muster.conf",
        MU_REVIEW_WATCHDOG_CPU_SECONDS_MAX);

    *mu_vec_add(review->arena, &review->findings) = (struct mu_review_finding){
        .diagnostic = {.code = MU_CODE_LIMIT,
                       .severity = MU_SEVERITY_WARNING,
                       .message = message,
                       .remedies.advice = "use fewer instances or constraints"},
        .action = MU_REVIEW_WARN};
}

void
mu_api_review_run(struct mu_api *api, const struct mu_api_proposal *proposal)
{
    struct run run = {.api = api,
                      .proposal = proposal,
                      .view = mu_api_access_get_permissions(api, proposal->call->credentials).view,
                      .review = {.arena = &api->scratch,
                                 .subject = proposal->change
                                                ? mu_review_classify_request(proposal->change)
                                                : proposal->subject}};
    struct mu_errbuf err = {.text = ""};
    const bool is_watched =
        api->host.agent_host && api->host.agent_host(api->host.context)->has_watchdog;
    const clock_t started = clock();
    bool is_slow;
    int rc = mu_review_json_read_options(proposal->call->request, &run.review.options, &err);

    if (rc == 0 && mu_api_worker_is_inside(api)) {
        fallback_set(&run);
        mu_spawn_limit_worker(MU_REVIEW_CPU_SECONDS_MAX, (uint64_t)MU_REVIEW_GIB_MAX << 30);
    }
    rc = rc < 0 ? rc : proposal_apply(&run, &err);
    if (rc < 0) {
        mu_api_access_refuse(
            api, proposal->call->client, rc,
            mu_acl_view_mask_names(run.view, &api->scratch,
                                   mu_text_clean(&api->scratch, err.text, MU_TEXT_LINES)));
        return;
    }
    mu_review_run_stage(&run.review);
    is_slow = run.review.subject == MU_REVIEW_CONFIG &&
              clock() - started > MU_REVIEW_WATCHDOG_CPU_SECONDS_MAX * CLOCKS_PER_SEC;
    if (is_slow && is_watched) {
        run.review.stage = MU_REVIEW_ESSENTIAL; /* It counts as unfinished. */
    } else {
        if (is_slow) {
            slow_trial_report(&run.review);
        }
        fallback_set(&run);
        mu_review_run_stage(&run.review);
    }
    findings_deliver(&run, mu_review_list_findings(&run.review));
}

/* A review shows what a change would do to hidden objects, so it requires the right to make it. */
static int
change_read(struct mu_api *api, const struct mu_api_call *call, struct mu_request *ret_change,
            struct mu_errbuf *err)
{
    const struct mu_authorize_client client = mu_api_access_get_permissions(api, call->credentials);
    json_t *request = json_object_get(call->request, "change");
    const struct mu_request_kind *kind = NULL;
    int rc = mu_request_kind_find(request, &kind, err);

    rc = rc < 0 ? rc : mu_authorize_request(&client, kind, request, err);
    rc = rc < 0 ? rc : mu_request_kind_check(kind, request, err);
    rc = rc < 0 ? rc
                : mu_request_read(request, call->credentials->user, ret_change, &api->scratch, err);
    if (rc == -ENOSYS || (rc == 0 && ret_change->type == MU_REQUEST_NODE_QUERY)) {
        mu_errbuf_set(
            err,
            "invalid value for field \"change\": expected a request that changes the configuration or the status");
        return -EINVAL;
    }
    return rc < 0 ? rc : mu_authorize_change(&client, request, ret_change, &api->scratch, err);
}

void
mu_api_review_handle_request(struct mu_api *api, const struct mu_api_call *call)
{
    const bool has_change = json_is_object(json_object_get(call->request, "change"));
    const char *drain = mu_field_text(call->request, "drain");
    const char *shutdown = mu_field_text(call->request, "shutdown");
    struct mu_request change = {.client = call->client};
    struct mu_errbuf err = {.text = ""};
    int rc = has_change ? change_read(api, call, &change, &err) : 0;

    if (has_change + (drain != NULL) + (shutdown != NULL) != 1) {
        mu_errbuf_set(
            &err,
            "request \"review\" requires exactly one of the fields \"change\", \"drain\" and \"shutdown\"");
        rc = -EINVAL;
    }
    if (rc < 0) {
        mu_api_access_refuse(api, call->client, rc, err.text);
        return;
    }
    mu_api_review_run(
        api, &(struct mu_api_proposal){.call = call,
                                       .change = has_change ? &change : NULL,
                                       .subject = drain ? MU_REVIEW_DRAIN : MU_REVIEW_SHUTDOWN,
                                       .node = drain ? drain : shutdown});
}
