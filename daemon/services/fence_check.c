/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/fence_check.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "api/fence_lease.h"
#include "base/array.h"
#include "base/field.h"
#include "base/panic.h"
#include "base/text.h"
#include "daemon/exec/agent_fence.h"
#include "daemon/services/watchdog_test.h"
#include "model/device.h"
#include "model/lease.h"
#include "model/names.h"
#include "model/params.h"
#include "replica/fence.h"
#include "sys/agent_lease.h"

enum {
    CHECK_MS = 20000, /* For a device without timeouts of its own. */
    QUERY_MS_MAX = 3600000,
};
static const size_t arena_size_max = (size_t)1 << 30;

struct mu_fence_checks {
    struct mu_exec *exec;
    mu_fence_check_function *function;
    void *user;
    struct check *first;
    struct mu_watchdog_test *watchdog_test;
};

/* One device and one node. */
struct device_request {
    struct device_request *next;
    struct check *check;
    json_t *way; /* Borrowed. */
};

/* One survey. */
struct check {
    struct mu_fence_checks *checks;
    struct check *next;
    char *asker;
    uint64_t request;
    json_t *ways;
    json_t *hints; /* By node without a device: the remedy. */
    json_t *reply; /* To a query of one device; otherwise null. */
    struct device_request *questions;
    uint32_t waiting; /* For so many answers. */
};

/* The input for starting a check. */
struct check_input {
    const struct mu_state *state;
    uint32_t node_id; /* Ours. */
    struct mu_arena *arena;
};

struct mu_fence_checks *
mu_fence_checks_new(struct mu_exec *exec, mu_fence_check_function *function, void *user)
{
    struct mu_fence_checks *checks = calloc(1, sizeof(*checks));

    mu_assert(checks);
    *checks = (struct mu_fence_checks){.exec = exec, .function = function, .user = user};
    checks->watchdog_test = mu_watchdog_test_new(mu_exec_get_config(exec)->loop, function, user);
    return checks;
}

void
mu_fence_checks_test_watchdog(struct mu_fence_checks *checks,
                              const struct mu_effect_node_query *query)
{
    mu_watchdog_test_start(checks->watchdog_test, query);
}

static void
check_free(struct check *check)
{
    while (check->questions) {
        struct device_request *question = check->questions;

        check->questions = question->next;
        free(question);
    }
    json_decref(check->ways);
    json_decref(check->hints);
    json_decref(check->reply);
    free(check->asker);
    free(check);
}

void
mu_fence_checks_free(struct mu_fence_checks *checks)
{
    while (checks && checks->first) {
        struct check *check = checks->first;

        checks->first = check->next;
        check_free(check);
    }
    mu_watchdog_test_free(checks ? checks->watchdog_test : NULL);
    free(checks);
}

/* Gives the answer when it is complete. */
static void
reply_if_complete(struct check *check)
{
    const struct mu_effect_node_query survey = {.node = check->asker, .request = check->request};
    struct mu_fence_checks *checks = check->checks;
    struct check **at = &checks->first;
    json_t *facts;
    char *text;

    if (check->waiting > 0) {
        return;
    }
    while (*at != check) {
        at = &(*at)->next;
    }
    *at = check->next;
    facts = check->reply ? json_incref(check->reply)
                         : json_pack("{s:O, s:O}", "fencing", check->ways, "hints", check->hints);
    text = json_dumps(facts, JSON_COMPACT);
    if (text) {
        checks->function(checks->user, &survey, text);
    }
    free(text);
    json_decref(facts);
    check_free(check);
}

static void
on_device_result(void *user, const struct mu_exec_result *result)
{
    struct device_request *question = user;
    struct check *check = question->check;
    const char *state = "failed";

    if (result->end == MU_OP_END_EXITED && result->rc == 2) {
        state = "off";
    } else if (result->end == MU_OP_END_EXITED && result->rc == 0) {
        state = "on";
    }
    (void)json_object_set_new(question->way, "state", json_string(state));
    if (strcmp(state, "failed") == 0) {
        const char *reason = result->exit_reason;

        (void)json_object_set_new(question->way, "text",
                                  result->end == MU_OP_END_TIMEOUT
                                      ? json_sprintf("timed out after %lld ms%s%s",
                                                     (long long)result->exec_ms, reason ? ": " : "",
                                                     reason ? reason : "")
                                      : json_string(reason ? reason : "the agent gave no reason"));
    }
    check->waiting--;
    reply_if_complete(check);
}

/* A slow device also gets the time that the user has allowed for each of its queries. */
static int64_t
check_timeout_ms(const struct mu_exec_request *request)
{
    static const char *const queries[] = {"list", "status", "monitor"};
    int64_t total_ms = CHECK_MS;

    for (size_t i = 0; i < MU_COUNT(queries); i++) {
        const int64_t own_ms = mu_agent_fence_timeout_ms(request, queries[i]);

        total_ms += own_ms > 0 ? own_ms : 0;
    }
    return total_ms;
}

static void
device_query(struct check *check, const struct check_input *check_input,
             const struct mu_state_node *target, const struct mu_fence_way *way)
{
    const struct mu_state *state = check_input->state;
    const struct mu_config_resource *device = &state->config->resources[way->device];
    const struct mu_params_context context = {
        .config = state->config,
        .resource = way->device,
        .node = mu_state_node_status(state, check_input->node_id, check_input->arena),
        .now_ms = state->wall_ms};
    struct device_request *question;
    struct mu_exec_request request;
    struct mu_params params;
    json_t *row = json_pack("{s:s, s:s, s:i, s:s}", "node", target->name, "device", device->id,
                            "level", (int)way->level, "state", "nobody");

    mu_assert(row);
    (void)json_array_append_new(check->ways, row);
    if (way->executor_id != check_input->node_id) {
        return; /* No node may run the device; one node must report that. */
    }
    mu_params_resolve(check_input->arena, &context, "monitor", 0, &params);
    question = calloc(1, sizeof(*question));
    mu_assert(question);
    *question = (struct device_request){.next = check->questions, .check = check, .way = row};
    check->questions = question;
    check->waiting++;
    request = (struct mu_exec_request){.agent_class = MU_AGENT_FENCE,
                                       .type = device->type,
                                       .op.resource = device->id,
                                       .op.name = "check",
                                       .params = params.params,
                                       .params_count = params.params_count,
                                       .target = target->name,
                                       .target_port = way->port};
    request.timeout_ms = check_timeout_ms(&request);
    mu_exec_ask(check->checks->exec, &request, on_device_result, question);
}

static void
method_check(struct check *check, const struct check_input *check_input,
             const struct mu_state_node *target, const struct mu_fence_way *way)
{
    const struct mu_config_resource *device =
        way->device == MU_CONFIG_NONE ? NULL : &check_input->state->config->resources[way->device];
    json_t *row;

    /* Beside a running sbd, the real agent does the fencing. A built-in agent is never asked,
     * because it also answers while self-fencing is off. */
    if (device && !mu_agent_lease_is_builtin(device->type)) {
        device_query(check, check_input, target, way);
        return;
    }
    row = json_pack("{s:s, s:s, s:i}", "node", target->name, "device",
                    device ? device->id : MU_LEASE_DEVICE, "level", (int)way->level);
    mu_assert(row);
    mu_fence_lease_fill_answer(row, check_input->state);
    (void)json_array_append_new(check->ways, row);
}

/* Other nodes can check the rest of the level, and their replies can be missing. */
static void
level_size_add(struct check *check, const struct mu_fence_way *ways, uint32_t count, uint32_t level)
{
    json_t *row = json_array_get(check->ways, json_array_size(check->ways) - 1);
    json_int_t size = 0;

    for (uint32_t i = 0; i < count; i++) {
        size += ways[i].level == level;
    }
    (void)json_object_set_new(row, "level_size", json_integer(size));
}

static void
hint_add(struct check *check, const struct check_input *check_input, const char *target)
{
    static const char *const remedies[] = {
        [MU_DEVICE_NONE] = "set the property self-fencing=true, or configure or enable a "
                           "fence device; to list the agents, run \"muster ra list stonith\"",
        [MU_DEVICE_MISSES] = "add the node to pcmk_host_list or pcmk_host_map of a fence device",
        [MU_DEVICE_KNOWS] = "correct the node's fencing levels; run "
                            "\"muster configure edit fencing_topology\"",
    };
    const struct mu_params_context context = {.config = check_input->state->config,
                                              .now_ms = check_input->state->wall_ms};
    const char *hint = mu_device_near_miss(check_input->arena, &context, target);

    if (!hint) {
        hint = remedies[mu_device_cover(check_input->arena, &context, target)];
    }
    (void)json_object_set_new(check->hints, target, json_string(hint));
}

static struct check *
check_add(struct mu_fence_checks *checks, const struct mu_effect_node_query *survey)
{
    struct check *check = calloc(1, sizeof(*check));

    mu_assert(check);
    check->checks = checks;
    check->asker = strdup(survey->node);
    check->request = survey->request;
    check->ways = json_array();
    check->hints = json_object();
    mu_assert(check->asker && check->ways && check->hints);
    check->next = checks->first;
    checks->first = check;
    return check;
}

void
mu_fence_checks_start(struct mu_fence_checks *checks, const struct mu_state *state,
                      uint32_t node_id, const struct mu_effect_node_query *survey)
{
    struct check *check = check_add(checks, survey);
    struct mu_arena arena;
    const struct check_input check_input = {state, node_id, &arena};

    mu_arena_init(&arena, arena_size_max);
    for (uint32_t i = 0; state->config && i < state->nodes_count; i++) {
        const struct mu_fence_way *ways;
        uint32_t count = mu_fence_ways(state, state->nodes[i].id, &arena, &ways);

        if (count == 0) {
            hint_add(check, &check_input, state->nodes[i].name);
        }
        for (uint32_t k = 0; k < count; k++) {
            if (ways[k].executor_id == node_id ||
                (ways[k].executor_id == 0 && state->members_count > 0 &&
                 state->members[0].node_id == node_id)) {
                method_check(check, &check_input, &state->nodes[i], &ways[k]);
                level_size_add(check, ways, count, ways[k].level);
            }
        }
        mu_arena_reset(&arena);
    }
    mu_arena_done(&arena);
    reply_if_complete(check);
}

static void
on_query_result(void *user, const struct mu_exec_result *result)
{
    struct check *check = user;
    bool is_good = result->end == MU_OP_END_EXITED && result->rc == 0;
    const char *failure = result->end == MU_OP_END_TIMEOUT ? "timeout" : "failed";
    const char *output = "";
    struct mu_arena arena;

    mu_arena_init(&arena, arena_size_max);
    if (is_good && result->output.size > 0) {
        output = mu_arena_strndup(&arena, (const char *)result->output.data, result->output.size);
    }
    check->reply =
        json_pack("{s:s, s:s?, s:s}", "state", is_good ? "good" : failure, "text",
                  result->exit_reason, "output", mu_text_clean(&arena, output, MU_TEXT_LINES));
    mu_arena_done(&arena);
    reply_if_complete(check);
}

bool
mu_fence_checks_query_device(struct mu_fence_checks *checks, const struct mu_state *state,
                             uint32_t node_id, const struct mu_effect_node_query *survey,
                             const char *text)
{
    json_auto_t *query = json_loads(text, 0, NULL);
    struct mu_exec_request request = {.agent_class = MU_AGENT_FENCE,
                                      .op.resource = mu_field_text_or(query, "device", ""),
                                      .op.name = mu_field_text_or(query, "operation", "none"),
                                      .op.interval_ms = 1, /* A probe would not run the agent. */
                                      .timeout_ms = mu_field_number(query, "timeout_ms"),
                                      .target = mu_field_text(query, "target")};
    struct mu_params_context device = {
        .config = state->config,
        .resource = state->config ? mu_config_find_resource(state->config, request.op.resource)
                                  : MU_CONFIG_NONE,
        .now_ms = state->wall_ms};
    struct mu_params params;
    struct mu_arena arena;

    if (device.resource == MU_CONFIG_NONE ||
        !mu_device_is_enabled(state->config, device.resource) ||
        !mu_names_is_among(request.op.name, "monitor list host-check")) {
        return false;
    }
    mu_arena_init(&arena, arena_size_max);
    device.node = mu_state_node_status(state, node_id, &arena);
    if (request.timeout_ms <= 0 || request.timeout_ms > QUERY_MS_MAX) {
        request.timeout_ms = QUERY_MS_MAX;
    }
    if (request.target) {
        (void)mu_device_knows(&arena, &device, request.target, &request.target_port);
    }
    mu_params_resolve(&arena, &device, "monitor", 0, &params);
    request.type = state->config->resources[device.resource].type;
    request.params = params.params;
    request.params_count = params.params_count;
    mu_exec_ask(checks->exec, &request, on_query_result, check_add(checks, survey));
    mu_arena_done(&arena);
    return true;
}
