/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Operations on fence devices, each of which can take several agent calls.
 *
 * The agent's metadata is fetched before the first call. Before a node is fenced, the device might
 * be queried whether it can fence that node. */

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/panic.h"
#include "base/text.h"
#include "daemon/exec/agent_fence.h"
#include "daemon/exec/exec_private.h"
#include "model/fence_plugin.h"
#include "model/names.h"
#include "sys/clock.h"
#include "sys/log.h"

enum {
    LIST_AGE_MS_MAX = 60000, /* Guests migrate, so older lists expire. */
    LEARN_MS_MAX = 20000,    /* Then the agent is taken to do what it is asked. */
};

/* The cached capabilities of a fence agent. */
struct mu_exec_agent {
    struct mu_exec_agent *next;
    char *type;
    struct mu_digest stamp; /* Identifies the version of the executable. */
    struct mu_fence_caps caps;
};

/* A device's cached response to "list". */
struct mu_exec_list {
    struct mu_exec_list *next;
    char *resource;
    struct mu_instant asked;
    unsigned char *data;
    size_t size;
};

static struct mu_digest
agent_file_stamp(struct mu_exec *exec, const char *type)
{
    const struct mu_agent_name name = {.agent_class = MU_AGENT_FENCE, .type = type};
    struct mu_digest stamp = {0};
    struct mu_errbuf err;
    char *path;

    if (mu_agent_locate(&exec->arena, &exec->config.host, &name, &path, &err) == 0) {
        stamp = mu_agent_file_fingerprint(path);
    }
    mu_arena_reset(&exec->arena);
    return stamp;
}

static const struct mu_exec_agent *
agent_cache_find(struct mu_exec *exec, const char *type, struct mu_digest stamp)
{
    for (struct mu_exec_agent *agent = exec->agents; agent; agent = agent->next) {
        if (strcmp(agent->type, type) == 0) {
            return mu_digest_is_equal(agent->stamp, stamp) ? agent : NULL;
        }
    }
    return NULL;
}

static const struct mu_exec_agent *
agent_cache_put(struct mu_exec *exec, const char *type, struct mu_digest stamp,
                const struct mu_fence_caps *caps)
{
    struct mu_exec_agent *agent = exec->agents;

    while (agent && strcmp(agent->type, type) != 0) {
        agent = agent->next;
    }
    if (!agent) {
        agent = calloc(1, sizeof(*agent));
        mu_assert(agent);
        agent->type = strdup(type);
        mu_assert(agent->type);
        agent->next = exec->agents;
        exec->agents = agent;
    }
    agent->stamp = stamp;
    agent->caps = *caps;
    return agent;
}

static void
host_list_discard(struct mu_exec *exec, const char *resource)
{
    struct mu_exec_list **at = &exec->lists;

    while (*at) {
        struct mu_exec_list *list = *at;

        if (resource && strcmp(list->resource, resource) != 0) {
            at = &list->next;
            continue;
        }
        *at = list->next;
        free(list->resource);
        free(list->data);
        free(list);
    }
}

static void
host_list_cache(struct mu_exec_op *op, struct mu_span answer)
{
    struct mu_exec_list *list = calloc(1, sizeof(*list));

    mu_assert(list);
    host_list_discard(op->exec, op->request.op.resource);
    list->resource = strdup(op->request.op.resource);
    list->data = malloc(answer.size + 1);
    mu_assert(list->resource && list->data);
    if (answer.size > 0) {
        memcpy(list->data, answer.data, answer.size);
    }
    list->size = answer.size;
    list->asked = op->started;
    list->next = op->exec->lists;
    op->exec->lists = list;
}

void
mu_exec_fence_clear_cache(struct mu_exec *exec, const char *resource)
{
    host_list_discard(exec, resource);
    while (!resource && exec->agents) {
        struct mu_exec_agent *agent = exec->agents;

        exec->agents = agent->next;
        free(agent->type);
        free(agent);
    }
}

/* Returns the device's name for the target: the configured port, otherwise the node name. */
static const char *
target_port_name(const struct mu_exec_op *op)
{
    const char *port = op->request.target_port;

    return port ? port : op->request.target ? op->request.target : "";
}

/* Answers from the list that was asked for last, if that was just now. */
static bool
host_list_from_cache(struct mu_exec_op *op)
{
    if (mu_fence_plugin_is_type(op->request.type)) {
        return false; /* With new parameters, it might fence another machine. */
    }
    for (const struct mu_exec_list *list = op->exec->lists; list; list = list->next) {
        if (strcmp(list->resource, op->request.op.resource) == 0 &&
            !mu_instant_is_due(mu_instant_after(list->asked, LIST_AGE_MS_MAX), mu_clock_now())) {
            return mu_fence_caps_find_plug((struct mu_span){list->data, list->size},
                                           target_port_name(op), op->plug, sizeof(op->plug)) == 0;
        }
    }
    return false;
}

/* Gives the next call its share of the time: a question that hangs must leave
 * some for the deed. */
static void
call_timeout_assign(struct mu_exec_op *op)
{
    const struct mu_call *call = &op->calls[op->call];
    int64_t limit_ms = 0;

    if (op->is_learning) {
        limit_ms = op->request.timeout_ms / 3;
        limit_ms = limit_ms < LEARN_MS_MAX ? limit_ms : LEARN_MS_MAX;
        op->tries_left = 1;
    } else {
        op->tries_left = mu_agent_fence_tries(&op->request, call->name);
        limit_ms = mu_agent_fence_timeout_ms(&op->request, call->name);
        if (limit_ms <= 0 && call->purpose != MU_CALL_ACT) {
            limit_ms = op->request.timeout_ms / 3;
        }
    }
    if (limit_ms > 0 && !op->is_learning && strcmp(call->name, "off") == 0 &&
        strcmp(op->request.op.name, "reboot") == 0) {
        /* The time was meant for a reboot, which this agent cannot do. */
        op->deadline = mu_instant_after(mu_clock_now(), limit_ms);
    }
    op->record.deadline = op->deadline;
    if (limit_ms > 0) {
        op->record.deadline =
            mu_instant_min(op->deadline, mu_instant_after(mu_clock_now(), limit_ms));
    }
}

/* Some agents unfence the node that they run on. On another node they would unfence the wrong one
 * and report success. */
static bool
is_on_wrong_node(const struct mu_exec_op *op, const struct mu_fence_caps *caps)
{
    return caps->is_on_target && !op->request.is_return && strcmp(op->request.op.name, "on") == 0 &&
           op->request.target &&
           mu_text_casecmp(op->request.target, op->exec->config.host.node_name) != 0;
}

static bool
agent_calls_start(struct mu_exec_op *op, const struct mu_fence_caps *caps)
{
    const struct mu_call_request call_request = {.op_name = op->request.op.name,
                                                 .is_return = op->request.is_return,
                                                 .type = op->request.type,
                                                 .params = op->request.params,
                                                 .params_count = op->request.params_count};
    struct mu_errbuf err;

    if (is_on_wrong_node(op, caps)) {
        mu_exec_op_reason(op,
                          "%s can only unfence the node that it runs on; remove the "
                          "location constraint that keeps %s off %s",
                          op->request.type, op->request.op.resource, op->request.target);
        mu_exec_op_result(op, MU_OP_END_ERROR, 1);
        return false;
    }
    op->call = 0;
    op->calls_count = mu_fence_caps_plan_calls(caps, &call_request, op->calls, &err);
    if (op->calls_count < 0) {
        mu_exec_op_reason(op, "%s", err.text);
        mu_exec_op_result(op, MU_OP_END_ERROR, 1);
        return false;
    }
    if (op->calls_count > 0 && op->calls[0].purpose == MU_CALL_LIST && host_list_from_cache(op)) {
        op->call++;
    }
    if (op->call == op->calls_count) {
        mu_exec_op_result(op, MU_OP_END_EXITED, 0);
        return false;
    }
    call_timeout_assign(op);
    return true;
}

bool
mu_exec_fence_choose_first_call(struct mu_exec_op *op)
{
    static const struct mu_fence_caps unknown;
    bool is_metadata = strcmp(op->request.op.name, "metadata") == 0;
    const struct mu_exec_agent *agent;

    op->stamp = agent_file_stamp(op->exec, op->request.type);
    agent = agent_cache_find(op->exec, op->request.type, op->stamp);
    op->deadline = op->record.deadline;
    op->plug[0] = '\0';
    if (mu_fence_plugin_is_type(op->request.type)) {
        return agent_calls_start(op, &unknown); /* Its metadata lists no power actions. */
    }
    if (is_metadata || (!agent && (mu_agent_fence_is_power(&op->request) ||
                                   mu_names_is_among(op->request.op.name, "check host-check")))) {
        op->is_learning = true;
        call_timeout_assign(op);
        return true;
    }
    return agent_calls_start(op, agent ? &agent->caps : &unknown);
}

/* Parses the metadata output. */
static bool
metadata_read(struct mu_exec_op *op)
{
    const struct mu_exec_output *output = op->process.streams;
    struct mu_fence_caps caps = {0};
    struct mu_errbuf err;

    op->is_learning = false;
    if (op->end == MU_OP_END_EXITED && op->rc == 0 && output &&
        mu_fence_caps_read((struct mu_span){output->data, output->size}, &caps, &err) == 0) {
        (void)agent_cache_put(op->exec, op->request.type, op->stamp, &caps);
    } else {
        mu_log(MU_TRACE_WARNING,
               "cannot read the metadata of fence agent \"%s\"; assuming that "
               "it supports the reboot action",
               op->request.type);
    }
    if (strcmp(op->request.op.name, "metadata") == 0) {
        return false;
    }
    op->reason[0] = '\0';
    return agent_calls_start(op, &caps);
}

/* Parses the "list" output. Returns whether this device might be able to fence the node. */
static bool
host_list_evaluate(struct mu_exec_op *op)
{
    const struct mu_exec_output *output = op->process.streams;
    struct mu_span answer = {output->data, output->size};
    bool is_cut = answer.size >= MU_OUTPUT_SIZE_MAX;
    int rc = -ENODATA;

    while (is_cut && answer.size > 0 && answer.data[answer.size - 1] != '\n') {
        answer.size--; /* Half a name may be another one's. */
    }
    if (op->end == MU_OP_END_EXITED && op->rc == 0) {
        rc = mu_fence_caps_find_plug(answer, target_port_name(op), op->plug, sizeof(op->plug));
        if (rc != -ENODATA && !is_cut) {
            host_list_cache(op, answer);
        }
    }
    if (rc == 0 ||
        ((rc == -ENODATA || (rc == -ENOENT && is_cut)) && op->calls[op->call].may_fail)) {
        return true;
    }
    if (rc == -ENOTUNIQ) {
        mu_exec_op_reason(op,
                          "%s has several ports named %s; list them all in its "
                          "pcmk_host_map",
                          op->request.op.resource, target_port_name(op));
    } else if (rc == -ENOENT) {
        mu_exec_op_reason(op,
                          "%s does not know %s: the name is not in the device's port list; "
                          "map the node to a port with pcmk_host_map",
                          op->request.op.resource, target_port_name(op));
    } else if (op->reason[0] == '\0') {
        mu_exec_op_reason(op, "%s did not return a port list", op->request.op.resource);
    }
    if (op->end == MU_OP_END_EXITED) {
        mu_exec_op_result(op, MU_OP_END_EXITED, 1);
    }
    return false;
}

/* The fencing is complete once the node is off, so nothing waits for the power-on. */
static void
power_on_start(struct mu_exec_op *op)
{
    struct mu_exec_request request = op->request;
    int64_t own_ms = mu_agent_fence_timeout_ms(&op->request, "on");

    request.exec_id = 0;
    request.op.name = "on";
    request.is_return = true;
    request.delay_ms = 0;
    request.target_port = op->plug[0] != '\0' ? op->plug : request.target_port;
    request.timeout_ms = own_ms > 0 ? own_ms : request.timeout_ms;
    mu_exec_start_own(op->exec, &request);
}

bool
mu_exec_fence_advance(struct mu_exec_op *op)
{
    const struct mu_call *call = &op->calls[op->call];
    bool is_good = op->end == MU_OP_END_EXITED && op->rc == 0;

    if (op->is_learning) {
        return metadata_read(op);
    }
    switch (call->purpose) {
    case MU_CALL_LIST:
        if (!host_list_evaluate(op)) {
            return false;
        }
        break;
    case MU_CALL_STATUS:
        if (!is_good) {
            return false;
        }
        break;
    case MU_CALL_ACT:
    case MU_CALL_RETURN:
        if (is_good && op->call + 1 < op->calls_count) {
            power_on_start(op);
        }
        return false;
    }
    if (op->call + 1 == op->calls_count) {
        mu_exec_op_result(op, MU_OP_END_EXITED, 0);
        return false;
    }
    op->call++;
    op->reason[0] = '\0';
    call_timeout_assign(op);
    return true;
}

int
mu_exec_fence_build_command(const struct mu_exec_op *op, const struct mu_agent_context *context,
                            struct mu_agent_command *ret_command, struct mu_errbuf *err)
{
    return op->is_learning
               ? mu_agent_fence_metadata(context, ret_command, err)
               : mu_agent_fence_command(context, &op->calls[op->call],
                                        op->plug[0] != '\0' ? op->plug : op->request.target_port,
                                        ret_command, err);
}

int32_t
mu_exec_fence_map_exit_code(const struct mu_exec_op *op, int32_t rc)
{
    return op->is_learning || op->is_recovered ? rc : mu_agent_fence_rc(&op->calls[op->call], rc);
}

void
mu_exec_fence_fetch_metadata(struct mu_exec_op *op)
{
    const struct mu_exec_request request = {.agent_class = MU_AGENT_FENCE,
                                            .type = op->request.type,
                                            .op.resource = op->request.type,
                                            .op.name = "metadata",
                                            .timeout_ms = INT64_C(3) * LEARN_MS_MAX};

    if (!mu_fence_plugin_is_type(op->request.type) &&
        !agent_cache_find(op->exec, op->request.type,
                          agent_file_stamp(op->exec, op->request.type))) {
        mu_exec_start_own(op->exec, &request);
    }
}
