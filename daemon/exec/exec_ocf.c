/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Caches the metadata of OCF agents.
 *
 * It is fetched once, before an agent first starts or finds a resource, because only the data
 * recorded with that result shows later whether a changed parameter requires a restart. */

#include <stdlib.h>
#include <string.h>

#include "base/panic.h"
#include "base/text.h"
#include "daemon/exec/exec_private.h"
#include "model/advice.h"
#include "model/names.h"
#include "sys/clock.h"
#include "sys/log.h"

enum {
    /* After this time, operations proceed without metadata. A booting node can be very slow, but
     * the wait must fit into cluster-delay. */
    ASK_MS_MAX = 20000,
    AGAIN_MS = 10 * 60000, /* Delay before a failed request is retried. */
};

struct mu_exec_ocf {
    struct mu_exec_ocf *next;
    struct mu_exec *exec;
    char *name;              /* ocf:PROVIDER:TYPE */
    struct mu_digest stamp;  /* Identifies the version of the executable. */
    bool is_asked;           /* The answer is not here yet. */
    struct mu_instant until; /* Ask again then. */
    struct mu_arena arena;   /* Holds the texts of 'reload'. */
    struct mu_reload reload;
    struct mu_advice advice;
};

/* Returns whether the result will be compared with later parameters, or the operation depends on
 * the agent's capabilities. */
static bool
needs_metadata(const struct mu_exec_request *request)
{
    return request->agent_class == MU_AGENT_OCF && request->provider && request->type &&
           request->op.interval_ms == 0 &&
           mu_names_is_among(request->op.name, "monitor start promote demote "
                                               "migrate_from reload-agent");
}

static bool
needs_advised_timeout(const struct mu_exec_request *request)
{
    return request->is_timeout_open && request->agent_class == MU_AGENT_OCF && request->provider &&
           request->type;
}

static bool
is_same_agent(const struct mu_exec_ocf *agent, const struct mu_exec_request *request)
{
    char name[2 * MU_NAME_SIZE_MAX];

    return mu_text_format(name, sizeof(name), "ocf:%s:%s", request->provider, request->type) &&
           strcmp(agent->name, name) == 0;
}

static struct mu_exec_ocf *
agent_find(const struct mu_exec_op *op)
{
    struct mu_exec_ocf *agent = op->exec->ocf_agents;

    while (agent && !is_same_agent(agent, &op->request)) {
        agent = agent->next;
    }
    return agent;
}

/* Records the result, even a failure, and resumes the waiting operations. */
static void
on_metadata(void *user, const struct mu_exec_result *result)
{
    struct mu_exec_ocf *agent = user;
    struct mu_errbuf err = {.text = "the meta-data action failed"};

    agent->is_asked = false;
    agent->until = MU_INSTANT_NEVER;
    if (result->end != MU_OP_END_EXITED || result->rc != 0 ||
        mu_reload_parse_metadata(&agent->arena, result->output, &agent->reload, &err) < 0) {
        agent->until = mu_instant_after(mu_clock_now(), AGAIN_MS);
        mu_log(MU_TRACE_WARNING,
               "cannot determine the reloadable parameters of agent \"%s\", so "
               "any parameter change will restart the resources that use this "
               "agent: %s",
               agent->name, err.text);
    } else {
        agent->advice = mu_advice_read_from_metadata(result->output);
    }
    for (struct mu_exec_queue *queue = agent->exec->queues; queue; queue = queue->next) {
        struct mu_exec_op *op = queue->head;

        if (op && op->is_waiting && op->state == MU_EXEC_OP_DELAYED &&
            is_same_agent(agent, &op->request)) {
            op->is_waiting = false;
            mu_exec_op_run(op);
        }
    }
}

static void
metadata_request(struct mu_exec_ocf *agent, const struct mu_exec_op *op)
{
    const struct mu_exec_request request = {.agent_class = MU_AGENT_OCF,
                                            .provider = op->request.provider,
                                            .type = op->request.type,
                                            .op.resource = agent->name,
                                            .op.name = "meta-data",
                                            .timeout_ms = ASK_MS_MAX};

    mu_arena_reset(&agent->arena);
    agent->reload = (struct mu_reload){0};
    agent->is_asked = true;
    mu_exec_ask(op->exec, &request, on_metadata, agent);
}

bool
mu_exec_ocf_ensure_metadata(struct mu_exec_op *op)
{
    struct mu_agent_name name = {MU_AGENT_OCF, op->request.provider, op->request.type};
    struct mu_exec_ocf *agent;
    struct mu_errbuf err;
    struct mu_digest stamp;
    char *path;

    if (!(needs_metadata(&op->request) ||
          (needs_advised_timeout(&op->request) && op->request.op.interval_ms == 0)) ||
        mu_agent_locate(&op->exec->arena, &op->exec->config.host, &name, &path, &err) < 0) {
        return true;
    }
    stamp = mu_agent_file_fingerprint(path);
    agent = agent_find(op);
    if (!agent) {
        agent = calloc(1, sizeof(*agent));
        mu_assert(agent);
        mu_arena_init(&agent->arena, MU_OUTPUT_SIZE_MAX);
        agent->exec = op->exec;
        agent->name = strdup(mu_text_make(&op->exec->arena, "ocf:%s:%s", name.provider, name.type));
        mu_assert(agent->name);
        agent->next = op->exec->ocf_agents;
        op->exec->ocf_agents = agent;
    }
    if (!agent->is_asked && (!mu_digest_is_equal(agent->stamp, stamp) ||
                             mu_instant_is_due(agent->until, mu_clock_now()))) {
        agent->stamp = stamp;
        metadata_request(agent, op);
    }
    op->is_waiting = agent->is_asked;
    return !op->is_waiting;
}

int64_t
mu_exec_ocf_advised_timeout_ms(const struct mu_exec_op *op)
{
    const struct mu_exec_ocf *agent = needs_advised_timeout(&op->request) ? agent_find(op) : NULL;

    return agent ? mu_advice_find_timeout_ms(&agent->advice, &op->request) : 0;
}

const char *
mu_exec_ocf_action_name(const struct mu_exec_op *op)
{
    const struct mu_exec_ocf *agent = needs_metadata(&op->request) ? agent_find(op) : NULL;

    return agent && agent->reload.action && strcmp(op->request.op.name, "reload-agent") == 0
               ? agent->reload.action
               : op->request.op.name;
}

void
mu_exec_ocf_add_reload_params(const struct mu_exec_op *op, struct mu_exec_result *result)
{
    const struct mu_exec_ocf *agent = needs_metadata(&op->request) ? agent_find(op) : NULL;

    if (agent && !agent->is_asked) {
        result->restart_params = agent->reload.restart_params;
        result->private_params = agent->reload.private_params;
    }
}

void
mu_exec_ocf_clear_cache(struct mu_exec *exec)
{
    while (exec->ocf_agents) {
        struct mu_exec_ocf *agent = exec->ocf_agents;

        exec->ocf_agents = agent->next;
        mu_arena_done(&agent->arena);
        free(agent->name);
        free(agent);
    }
}
