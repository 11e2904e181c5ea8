/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fence watchdog: "muster fence check --watchdog" lets the watchdog of an empty node fire.
 *
 * This command refuses a test that would harm the other nodes. The node's guard refuses one
 * that would harm the node, times the reset, and reports the result after the boot. */

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "guard/test_record.h"
#include "show/hazard.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/machines.h"
#include "tools/common/client/snapshot.h"
#include "tools/muster/commands.h"
#include "whatif/leases.h"

/* A server can need ten minutes to boot. */
enum { RETURN_MS = 15 * 60 * 1000, RESULT_SIZE = 1024 };
/* A remote node learns only from its next beat that it was drained. */
enum { REMOTE_TRIES = 8, REMOTE_PAUSE_US = 400000 };

struct test {
    const char *node;
    const char *watchdog;
    bool is_remote;
    char result[RESULT_SIZE]; /* The guard's newest; see muster-guard(8). */
};

MU_PRINTF(3, 4)
static int
refuse(struct mu_tool *tool, const struct test *test, const char *format, ...)
{
    va_list args;
    const char *cause;

    va_start(args, format);
    cause = mu_text_vmake(&tool->arena, format, args);
    va_end(args);
    return mu_tool_fail(tool, "cannot test the watchdog of node \"%s\": %s", test->node, cause);
}

/* Fence devices do not count: nothing depends on where they run. */
static int
no_resources_check(struct mu_tool *tool, const struct test *test, const json_t *status)
{
    mu_field_foreach(resource, status, "resources")
    {
        const char *agent = mu_field_text(resource, "agent");

        if (!agent || strncmp(agent, "stonith:", strlen("stonith:")) == 0) {
            continue;
        }
        if (!mu_field_is_true(resource, "managed")) {
            return refuse(tool, test,
                          "resource \"%s\" is unmanaged or in maintenance, so it might have "
                          "been started there by hand; end the maintenance first",
                          mu_field_text(resource, "id"));
        }
        if (mu_field_contains(json_object_get(resource, "nodes"), test->node)) {
            return refuse(tool, test, "it runs resource \"%s\"; run \"muster node drain %s\"",
                          mu_field_text(resource, "id"), test->node);
        }
    }
    return MU_TOOL_OK;
}

static int
no_jobs_check(struct mu_tool *tool, const struct test *test)
{
    json_auto_t *answer = NULL;
    int code = mu_client_get(tool, "jobs", &answer);

    mu_field_foreach(job, answer, "jobs")
    {
        if (!code && mu_field_find(json_object_get(job, "runs"), "node", test->node)) {
            code = refuse(tool, test, "it runs job %lld; wait for the job, or cancel it",
                          (long long)mu_field_number(job, "id"));
        }
    }
    return code;
}

static int
quorum_check(struct mu_tool *tool, const struct test *test, const struct mu_votes *votes)
{
    uint32_t index = votes ? mu_votes_find_node(votes, test->node) : MU_CONFIG_NONE;
    bool *lost;

    if (index == MU_CONFIG_NONE) {
        return refuse(tool, test, "its quorum votes are unknown; check \"muster cluster status\"");
    }
    lost = mu_arena_new(&tool->arena, bool, votes->nodes_count);
    lost[index] = true;
    return mu_votes_is_quorate_without(votes, lost)
               ? MU_TOOL_OK
               : refuse(tool, test, "the other nodes would lose quorum; start all nodes first");
}

static int
leases_check(struct mu_tool *tool, const struct test *test, struct mu_leases *leases)
{
    const struct mu_status *status = leases->snapshot->status;
    struct mu_leases_node *nodes =
        mu_arena_copy(&tool->arena, leases->nodes, status->nodes_count * sizeof(*nodes));

    nodes[mu_status_find_node(leases->snapshot->status, test->node)].is_member = false;
    leases->nodes = nodes;
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        if (nodes[i].is_member && nodes[i].is_bound && !mu_leases_would_be_granted(leases, i)) {
            return refuse(tool, test,
                          "node \"%s\" would lose its lease; repair the voters that \"muster "
                          "fence check\" lists as missing",
                          status->nodes[i].name);
        }
    }
    return MU_TOOL_OK;
}

static int
node_check(struct mu_tool *tool, struct test *test, const json_t *status,
           const struct mu_snapshot *snapshot)
{
    const json_t *cluster = json_object_get(status, "cluster");
    const struct mu_votes *votes = mu_hazard_read_audit_facts(cluster, &tool->arena).votes;
    struct mu_leases *leases = mu_leases_make(&tool->arena, snapshot, votes);
    uint32_t index = mu_status_find_node(snapshot->status, test->node);
    struct mu_lease_status lease;
    int code;

    if (index == MU_CONFIG_NONE) {
        return mu_error_no_node(tool, test->node);
    }
    if (!leases) {
        return refuse(tool, test, "self-fencing is off; set the property self-fencing=true");
    }
    if (mu_field_text_equals(cluster, "local", test->node)) {
        return refuse(tool, test, "this command would be reset with it; run it on another node");
    }
    test->is_remote = snapshot->status->nodes[index].is_remote;
    if (test->is_remote ? !mu_field_is_true(mu_live_node(status, test->node), "online")
                        : !leases->nodes[index].is_member) {
        return refuse(tool, test, "it is not online; start it first");
    }
    lease = mu_lease_read_status(&snapshot->status->nodes[index]);
    test->watchdog = lease.watchdog;
    mu_text_format(test->result, sizeof(test->result), "%s", lease.last_test);
    code = no_resources_check(tool, test, status);
    code = code ? code : no_jobs_check(tool, test);
    if (code || test->is_remote) {
        return code;
    }
    code = quorum_check(tool, test, votes);
    return code ? code : leases_check(tool, test, leases);
}

static int
cluster_check(struct mu_tool *tool, struct test *test)
{
    const struct mu_snapshot *snapshot = NULL;
    json_auto_t *status = NULL;
    int code = mu_live_status(tool, &status);

    code = code ? code : mu_snapshot_get(tool, &snapshot);
    return code ? code : node_check(tool, test, status, snapshot);
}

/* 'verb' is "try", which only checks the user's rights, or "start". A node that resets early
 * cannot reply, so silence is no failure. */
static int
test_request_send(struct mu_tool *tool, const struct test *test, const char *verb)
{
    struct mu_node_query query = {.type = MU_NODE_QUERY_WATCHDOG_TEST, .text = verb};
    json_t *machines = NULL;
    const json_t *facts;
    int code;

    mu_text_format(query.node, sizeof(query.node), "%s", test->node);
    for (unsigned tries = 1;; tries++) {
        code = mu_machines_query(tool, &query, &machines);
        facts = json_object_get(mu_field_find(machines, "node", test->node), "facts");
        if (code || !test->is_remote || !mu_field_text(facts, "text") || tries == REMOTE_TRIES) {
            break;
        }
        json_decref(machines);
        machines = NULL;
        (void)usleep(REMOTE_PAUSE_US);
    }
    if (!code && mu_field_text(facts, "text") && !mu_field_is_true(facts, "started")) {
        code = refuse(tool, test, "%s", mu_field_text(facts, "text"));
    } else if (!code && test->is_remote && strcmp(verb, "try") == 0 &&
               !json_object_get(facts, "started")) {
        code =
            refuse(tool, test, "it does not answer; upgrade Muster on it and on the cluster nodes");
    }
    json_decref(machines);
    return code;
}

/* Takes the result once the node reports a finished test other than the one before. */
static bool
take_result_if_finished(const json_t *status, void *context)
{
    struct test *test = context;
    const json_t *node = mu_live_node(status, test->node);
    const char *result =
        mu_field_text(test->is_remote ? node : json_object_get(node, "lease"), "last_test");

    if (!result || mu_test_record_has_result(result, "running") ||
        strcmp(result, test->result) == 0) {
        return false;
    }
    mu_text_format(test->result, sizeof(test->result), "%s", result);
    return true;
}

static int
result_wait(struct mu_tool *tool, struct test *test)
{
    int64_t wait_ms = mu_tool_timeout_ms(tool, RETURN_MS);
    json_auto_t *status = NULL;
    bool is_done = false;
    int code = mu_live_wait(tool, wait_ms, take_result_if_finished, test, &status, &is_done);

    if (code || is_done) {
        return code;
    }
    return mu_tool_fail(tool,
                        "timed out after %lld s (--timeout) waiting for node \"%s\"; when it is "
                        "online, \"muster fence check %s\" shows the result",
                        (long long)(wait_ms / 1000), test->node, test->node);
}

static int
result_print(struct mu_tool *tool, const struct test *test)
{
    const struct mu_test_record record = mu_test_record_decode(test->result);
    bool has_passed = strcmp(record.result, "passed") == 0;

    if (!mu_tool_answer(tool, json_pack("{s:s, s:b, s:s, s:o?, s:o?, s:s}", "node", test->node,
                                        "passed", has_passed, "result", record.result, "timeout_ms",
                                        record.timeout_ms ? json_integer(record.timeout_ms) : NULL,
                                        "elapsed_ms",
                                        record.elapsed_ms ? json_integer(record.elapsed_ms) : NULL,
                                        "text", record.text))) {
        mu_output_format("%s: %s: %s\n", test->node, has_passed ? "passed" : "NOT passed",
                         record.text);
    }
    return has_passed ? MU_TOOL_OK : MU_TOOL_WARNED;
}

int
mu_muster_fence_watchdog_test(struct mu_tool *tool, int argc, char **argv)
{
    struct test test = {.node = argv[0], .watchdog = ""};
    const char *effect;
    int code = tool->file ? mu_error_needs_cluster(tool) : cluster_check(tool, &test);

    code = code ? code : test_request_send(tool, &test, "try");
    if (code) {
        return code;
    }
    effect = mu_text_make(&tool->arena, "node \"%s\" would be reset by its watchdog%s%s", test.node,
                          *test.watchdog ? " " : "", test.watchdog);
    if (tool->is_dry_run) {
        if (!mu_tool_answer(tool, json_pack("{s:s, s:s}", "node", test.node, "text", effect))) {
            mu_output_line(effect);
        }
        return MU_TOOL_OK;
    }
    if (!mu_tool_ask(tool, mu_text_make(&tool->arena, "%s. Continue", effect))) {
        return mu_tool_fail(tool, "confirmation required: %s; use --yes", effect);
    }
    /* The cluster might have changed while the question was open. */
    code = tool->is_yes ? MU_TOOL_OK : cluster_check(tool, &test);
    code = code ? code : test_request_send(tool, &test, "start");
    if (!code) {
        mu_tool_say(tool, "waiting for node \"%s\" to reset and return", test.node);
        code = result_wait(tool, &test);
    }
    return code ? code : result_print(tool, &test);
}
