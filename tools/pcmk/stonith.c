/* SPDX-License-Identifier: GPL-2.0-or-later */
/* stonith_admin: fence a node and wait for it, confirm that one is down, and
 * what was fenced before. dlm_stonith: how dlm_controld has a node fenced. */

#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/array.h"
#include "base/text.h"
#include "base/time.h"
#include "base/value.h"
#include "model/device.h"
#include "model/lease.h"
#include "model/names.h"
#include "tools/common/agent/agents.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"
#include "tools/common/client/request.h"
#include "tools/common/client/snapshot.h"
#include "tools/pcmk/classic.h"
#include "tools/pcmk/context.h"
#include "tools/pcmk/dialect.h"
#include "tools/pcmk/result.h"
#include "tools/pcmk/stonith.h"

enum { WAIT_MS = 120000, LONG_TOLERANCE = 1000, LONG_CGI, LONG_STYLESHEET, LONG_TITLE };
enum { DLM_WAIT_MS = 300000 };
/* So much may the clocks of two nodes be apart, and the cluster's be behind. */
enum { CLOCKS_MS = 2000 };

struct call {
    int what; /* The letter of the action. */
    const char *node;
    struct mu_pcmk_stonith device;
    struct mu_classic_call html;
    const char *client; /* For the history, or null. */
    const char *delay;  /* As the daemon takes it, or null. */
    const char *agent_timeout; /* Likewise. */
    bool is_broadcast;
    bool is_node_id;
    bool is_cleanup; /* Of the history. */
    bool is_quiet;
    int64_t timeout_ms;
    int64_t tolerance_ms; /* A fencing that is no older will do. */
};

const struct option mu_pcmk_stonith_options[] = {
    {"reboot", required_argument, NULL, 'B'},
    {"fence", required_argument, NULL, 'F'},
    {"unfence", required_argument, NULL, 'U'},
    {"register", required_argument, NULL, 'R'},
    {"deregister", required_argument, NULL, 'D'},
    {"register-level", required_argument, NULL, 'r'},
    {"deregister-level", required_argument, NULL, 'd'},
    {"query", required_argument, NULL, 'Q'},
    {"list-targets", required_argument, NULL, 's'},
    {"confirm", required_argument, NULL, 'C'},
    {"history", required_argument, NULL, 'H'},
    {"last", required_argument, NULL, 'h'},
    {"list", required_argument, NULL, 'l'},
    {"list-registered", no_argument, NULL, 'L'},
    {"list-installed", no_argument, NULL, 'I'},
    {"metadata", no_argument, NULL, 'M'},
    {"agent", required_argument, NULL, 'a'},
    {"validate", no_argument, NULL, 'K'},
    {"option", required_argument, NULL, 'o'},
    {"env-option", required_argument, NULL, 'e'},
    {"cleanup", no_argument, NULL, 'c'},
    {"broadcast", no_argument, NULL, 'b'},
    {"timeout", required_argument, NULL, 't'},
    {"tag", required_argument, NULL, 'T'},
    {"tolerance", required_argument, NULL, LONG_TOLERANCE},
    {"device", required_argument, NULL, 'v'},
    {"index", required_argument, NULL, 'i'},
    {"delay", required_argument, NULL, 'y'},
    {"as-node-id", no_argument, NULL, 'n'},
    {"html-cgi", no_argument, NULL, LONG_CGI},
    {"html-stylesheet", required_argument, NULL, LONG_STYLESHEET},
    {"html-title", required_argument, NULL, LONG_TITLE},
    MU_PCMK_RESULT_OPTIONS,
    {"quiet", no_argument, NULL, 'q'},
    {NULL, 0, NULL, 0},
};

static void
devices_print(struct mu_tool *tool, const struct mu_pcmk_list *list)
{
    mu_pcmk_list_print(tool, list);
    mu_pcmk_result_info(tool, "%zu fence device%s found", list->items.count,
                        list->items.count == 1 ? "" : "s");
}

/* Pacemaker lists a device for self-fencing even if no resource stands for it. */
static bool
has_watchdog(struct mu_arena *arena, const struct mu_snapshot *snapshot)
{
    const struct mu_config *config = snapshot->config;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (mu_lease_is_device(config, i) && mu_device_is_enabled(config, i)) {
            return false;
        }
    }
    return mu_lease_read_policy(arena, config, snapshot->now_ms).is_on;
}

/* Lists the enabled devices that can fence the call's node, or all without one. */
static int
devices_list(struct mu_tool *tool, const struct call *call)
{
    const char *node = call->node;
    struct mu_pcmk_list list = {.title = "Registered fence devices", .label = "device"};
    const struct mu_snapshot *snapshot;
    int code = mu_pcmk_exit_of(mu_snapshot_get(tool, &snapshot));

    if (code) {
        return code;
    }
    for (uint32_t i = 0; i < snapshot->config->resources_count; i++) {
        const struct mu_params_context context = {.config = snapshot->config,
                                                  .resource = i,
                                                  .now_ms = snapshot->now_ms};
        const char *port;

        if (mu_device_is_enabled(snapshot->config, i) &&
            (!node || (mu_device_knows(&tool->arena, &context, node, &port) &&
                       mu_pcmk_stonith_has_target(tool, &call->device,
                                                  snapshot->config->resources[i].id)))) {
            *mu_vec_add(&tool->arena, &list.items) = snapshot->config->resources[i].id;
        }
    }
    if (has_watchdog(&tool->arena, snapshot)) {
        *mu_vec_add(&tool->arena, &list.items) = MU_LEASE_DEVICE;
    }
    devices_print(tool, &list);
    return MU_PCMK_OK;
}

/* Past fencings, of one node or all. */
static int
forget(struct mu_tool *tool, const struct call *call)
{
    const char *node = strcmp(call->node, "*") == 0 ? NULL : call->node;

    if (!call->is_quiet) {
        mu_pcmk_result_info(tool, "cleaning up fencing-history for node %s", call->node);
    }
    return mu_pcmk_exit_of(mu_request_send(
        tool, "cleanup",
        (const char *[]){"name", "fencing", "node", node, NULL}));
}

/* Takes --option, or --env-option, whose value is in OCF_RESKEY_NAME. */
static int
option_add(struct mu_tool *tool, struct call *call, int option)
{
    const char *value =
        getenv(mu_text_make(&tool->arena, "OCF_RESKEY_%s", optarg));
    const char *pair = option == 'o' ? optarg
                       : value ? mu_text_make(&tool->arena, "%s=%s", optarg, value)
                               : "";
    const char *name = mu_arena_strndup(&tool->arena, pair, strcspn(pair, "="));
    struct mu_pair *slot = MU_FIND(one, call->device.options.items, call->device.options.count,
                                   strcmp(one->name, name) == 0);

    if (!*name || !strchr(pair, '=') || strchr(pair, '\n')) {
        return mu_pcmk_result_error(tool, MU_PCMK_USAGE, "Invalid option: -%c %s",
                                    option, optarg);
    }
    slot = slot ? slot : mu_vec_add(&tool->arena, &call->device.options);
    *slot = (struct mu_pair){name, pair + strlen(name) + 1};
    return MU_PCMK_OK;
}

static int
duration_take(struct mu_tool *tool, struct call *call, int option)
{
    int64_t ms;

    if (option == 'y' && strcmp(optarg, "-1") == 0) {
        call->delay = "none";
    } else if (mu_text_parse_user_duration(optarg, &ms) < 0) {
        return mu_pcmk_result_error(tool, MU_PCMK_USAGE, "invalid duration \"%s\"", optarg);
    } else if (option == 'y') {
        call->delay = mu_text_make(&tool->arena, "%lldms", (long long)ms);
    } else if (option == 't') {
        call->timeout_ms = ms;
        call->agent_timeout = mu_text_make(&tool->arena, "%lldms", (long long)ms);
    } else {
        call->tolerance_ms = ms;
    }
    return MU_PCMK_OK;
}

static int
option_take(struct mu_tool *tool, struct call *call, int option)
{
    struct mu_pcmk_stonith *device = &call->device;

    switch (option) {
    case '?':
        return MU_PCMK_USAGE;
    case 'o':
    case 'e':
        return option_add(tool, call, option);
    case 't':
    case 'y':
    case LONG_TOLERANCE:
        return duration_take(tool, call, option);
    case 'i':
        return mu_text_parse_int64(optarg, &device->index) < 0
                   ? mu_pcmk_result_error(tool, MU_PCMK_USAGE, "invalid index \"%s\"", optarg)
                   : MU_PCMK_OK;
    case 'v':
        device->devices =
            device->devices ? mu_text_make(&tool->arena, "%s,%s", device->devices, optarg) : optarg;
        break;
    case 'a':
        device->agent = optarg;
        break;
    case 'b':
        call->is_broadcast = true;
        break;
    case 'c':
        call->is_cleanup = true;
        break;
    case 'n':
        call->is_node_id = true;
        break;
    case 'q':
        call->is_quiet = true;
        break;
    case 'T':
        tool->message = optarg; /* Why, for the record. */
        break;
    case LONG_CGI:
        call->html.has_cgi_head = true;
        break;
    case LONG_STYLESHEET:
        call->html.style = optarg;
        break;
    case LONG_TITLE:
        call->html.title = optarg;
        break;
    default:
        call->what = option;
        call->node = device->name = strchr("LIMK", option) ? NULL : optarg;
        device->is_removal = option == 'D' || option == 'd';
        break;
    }
    return MU_PCMK_OK;
}

static int
read_words(struct mu_tool *tool, int argc, char **argv, struct call *call)
{
    int c;

    while ((c = mu_pcmk_result_getopt(tool, argc, argv, mu_pcmk_stonith_options)) != -1) {
        if (option_take(tool, call, c)) {
            return MU_PCMK_USAGE;
        }
    }
    if (call->what == 0 || optind < argc) {
        return mu_pcmk_result_error(tool, MU_PCMK_USAGE,
                                    "expected one command; see \"stonith_admin --help\"");
    }
    if (call->device.options.count > 0 && !strchr("KR", call->what)) {
        return mu_pcmk_result_error(tool, MU_PCMK_USAGE,
                                    "--option requires --validate or --register");
    }
    if (strchr("MKR", call->what) && !call->device.agent) {
        return mu_pcmk_result_error(tool, MU_PCMK_USAGE, "missing option --agent");
    }
    call->device.timeout_ms = call->timeout_ms;
    call->client = mu_text_make(&tool->arena, "stonith_admin%s%s.%d", tool->message ? "." : "",
                                tool->message ? tool->message : "", (int)getpid());
    return MU_PCMK_OK;
}

/* '*ret_fencing' is a new reference. */
static int
fencing_of(struct mu_tool *tool, json_t **ret_fencing)
{
    json_t *answer = NULL;
    int code = mu_pcmk_exit_of(mu_client_ask(
        tool, json_pack("{s:s, s:b}", "request", "cib", "status", 0), &answer));

    *ret_fencing = json_incref(json_object_get(answer, "fencing"));
    json_decref(answer);
    return code;
}

/* Returns the node's latest fencing; for --unfence, its latest operation of any kind. */
static const json_t *
newest(const json_t *fencing, const struct call *call)
{
    const json_t *found = NULL;

    mu_field_foreach_in(one, fencing) {
        if (mu_field_text_equals(one, "target", call->node) &&
            (call->what == 'U' || !mu_field_text_equals(one, "action", "on")) &&
            (!found || mu_field_time_or(one, "asked", 0) >= mu_field_time_or(found, "asked", 0))) {
            found = one;
        }
    }
    return found;
}

static const char *
outcome(const json_t *one)
{
    const char *state = mu_field_text(one, "state");

    return !state                            ? "pending"
           : strcmp(state, "done") == 0      ? "success"
           : strcmp(state, "cancelled") == 0 ? "failed"
                                             : "pending";
}

/* Another action than "off" does not satisfy --fence. */
static bool
is_sufficient(const struct call *call, const json_t *one)
{
    if (call->what == 'U') {
        return mu_field_text_equals(one, "action", "on");
    }
    return call->what != 'F' || mu_field_text_equals(one, "action", "off");
}

/* A daemon of 0.3, as on the host of a remote node, refuses all fields but the node. */
static bool
is_daemon_old(struct mu_tool *tool)
{
    json_auto_t *nodes = NULL;

    return mu_pcmk_nodes(tool, &nodes) == 0 && !json_object_get(nodes, "feature_level");
}

static int
fence_request(struct mu_tool *tool, const struct call *call)
{
    const char *action = call->what == 'F' ? "off" : call->what == 'B' ? "reboot" : NULL;
    struct mu_client_answer answer = {.takes_refusal = true};
    json_t *request;
    int code;

    if (tool->file) {
        return mu_pcmk_exit_of(mu_error_needs_cluster(tool));
    }
    if (call->what != 'U' && mu_value_duration_ms(call->delay, 0) <= 0 && is_daemon_old(tool)) {
        return mu_pcmk_exit_of(
            mu_request_send(tool, "fence", (const char *[]){"node", call->node, NULL}));
    }
    request = json_pack("{s:s, s:s, s:s*, s:s*, s:s*, s:s*}", "request",
                        call->what == 'U' ? "unfence" : "fence", "node", call->node, "action",
                        action, "client", call->client, "delay", call->delay, "timeout",
                        call->agent_timeout);
    mu_client_sign(tool, request);
    code = mu_pcmk_exit_of(mu_client_call(tool, request, tool->timeout_ms, &answer));
    json_decref(answer.result);
    if (answer.error == -ENOENT && (call->what == 'U' || mu_pcmk_is_v3())) {
        code = MU_PCMK_NOT_THERE;
    }
    return answer.error ? mu_pcmk_result_error(tool, code, "%s", answer.text) : code;
}

/* Waits for a fencing that ends after 'since_ms'. */
static int
wait_since(struct mu_tool *tool, const struct call *call, int64_t since_ms)
{
    int64_t begin_ms = mu_tool_now_ms() + mu_value_duration_ms(call->delay, 0);
    const char *goal = call->what == 'U' ? "unfenced" : "fenced";
    int code = MU_PCMK_OK;

    while (!code) {
        json_t *fencing = NULL;
        const json_t *one;
        const char *word = "pending";

        code = fencing_of(tool, &fencing);
        one = newest(fencing, call);
        if (one && mu_field_time_or(one, "ended", 0) >= since_ms) {
            word = is_sufficient(call, one) ? outcome(one) : "failed";
        }
        json_decref(fencing);
        if (code || strcmp(word, "success") == 0) {
            return code;
        }
        if (strcmp(word, "failed") == 0) {
            return mu_pcmk_result_error(
                tool, MU_PCMK_ERROR,
                "node \"%s\" was not %s as requested: the fence device failed, or the node has "
                "rebooted or rejoined; run \"muster fence history\"",
                call->node, goal);
        }
        if (mu_tool_now_ms() - begin_ms > call->timeout_ms) {
            return mu_pcmk_result_error(tool, MU_PCMK_TIMEOUT,
                                        "timed out waiting for node \"%s\" to be %s; fencing is "
                                        "still in progress; run \"muster status\"",
                                        call->node, goal);
        }
        (void)nanosleep(&(struct timespec){.tv_nsec = 200000000}, NULL);
    }
    return code;
}

/* Asks only when the node was not fenced since then, and nobody is at it. */
static int
fence_since(struct mu_tool *tool, const struct call *call, int64_t since_ms)
{
    json_auto_t *fencing = NULL;
    int64_t now_ms = mu_tool_now_ms();
    int code = fencing_of(tool, &fencing);
    const json_t *one = newest(fencing, call);
    const char *word = one && is_sufficient(call, one) ? outcome(one) : "failed";
    bool is_under_way = strcmp(word, "pending") == 0;
    bool is_done = strcmp(word, "success") == 0 && mu_field_time_or(one, "ended", 0) >= since_ms;

    /* An "off" or a confirmation has not restarted the node. */
    if (call->what == 'B') {
        is_done &= mu_field_text_equals(one, "action", "reboot");
    }
    /* A later unfencing has undone an "off". */
    if (call->what == 'F') {
        is_done &= one == newest(fencing, &(struct call){.what = 'U', .node = call->node});
    }
    if (code || is_done) {
        return code;
    }
    if (!is_under_way) {
        code = fence_request(tool, call);
    }
    return code ? code : wait_since(tool, call, now_ms - CLOCKS_MS);
}

/* Asks, and waits until it has come about. */
static int
fence(struct mu_tool *tool, const struct call *call)
{
    int64_t now_ms = mu_tool_now_ms();
    int code;

    if (call->tolerance_ms > 0) {
        return fence_since(tool, call, now_ms - call->tolerance_ms);
    }
    code = fence_request(tool, call);
    return code ? code : wait_since(tool, call, now_ms - CLOCKS_MS);
}

static bool
is_about(const json_t *one, const char *node)
{
    const char *target = mu_field_text(one, "target");

    return target && mu_field_text(one, "action") &&
           (strcmp(node, "*") == 0 || mu_text_casecmp(node, target) == 0);
}

/* 'one' is listed after 'other'. For the same node that decides, because a confirmation has only
 * the coarse time of the cluster. */
static bool
is_later(const json_t *one, const json_t *other)
{
    return json_equal(json_object_get(one, "target"), json_object_get(other, "target")) ||
           mu_field_time_or(one, "ended", 0) >= mu_field_time_or(other, "ended", 0);
}

/* Returns the successful fencing of the call's node that ended last, or null. Only
 * --history counts an unfencing, and only one that was requested. */
static const json_t *
last_success(const json_t *fencing, const struct call *call)
{
    const json_t *found = NULL;

    mu_field_foreach_in(one, fencing) {
        if (is_about(one, call->node) &&
            (!mu_field_text_equals(one, "action", "on") ||
             (call->what == 'H' && mu_field_text(one, "client"))) &&
            mu_field_text_equals(one, "state", "done") &&
            (!found || is_later(one, found))) {
            found = one;
        }
    }
    return found;
}

/* A fencing that is retried is pending, with the reason why its last attempt failed. */
static void
event_add(struct mu_text_buffer *text, const json_t *one)
{
    const char *status = outcome(one);
    const char *action = mu_field_text(one, "action");
    const char *target = mu_field_text(one, "target");
    const char *reason = mu_field_text(one, "reason");
    const char *by = mu_field_text(one, "by");
    const char *client = mu_field_text_or(one, "client", "musterd");
    const char *origin = mu_field_text_or(one, "origin", by ? by : "");
    bool is_pending = strcmp(status, "pending") == 0;
    const char *delegate = is_pending ? NULL : by;
    const char *ended =
        is_pending ? NULL : mu_classic_words_utc(text->arena, mu_field_time_or(one, "ended", 0));

    if (!by && mu_field_text(one, "client") && strcmp(status, "success") == 0) {
        delegate = "a human";
    }
    if (mu_pcmk_result_wants_xml()) {
        mu_pcmk_result_add_element(
            text, 2, "fence_event",
            (const char *[]){"action", action, "target", target, "client", client,
                             "origin", origin, "status", status, "extended-status",
                             is_pending ? status : NULL, "exit-reason", reason,
                             "delegate", delegate, "completed", ended, NULL},
            NULL);
        return;
    }
    mu_text_buffer_add(text, "%s%s of %s %s", strcmp(action, "off") == 0 ? "turning " : "",
                       strcmp(action, "on") == 0 ? "unfencing" : action, target,
                       strcmp(status, "success") == 0 ? "successful" : status);
    if (reason) {
        mu_text_buffer_add(text, " (%s)", reason);
    }
    mu_text_buffer_add(text, ": ");
    if (delegate) {
        mu_text_buffer_add(text, "delegate=%s, ", delegate);
    }
    mu_text_buffer_add(text, "client=%s, origin=%s", client, origin);
    if (ended) {
        mu_text_buffer_add(text, ", %s='%s'",
                           mu_pcmk_result_verbosity() > 0 ? "completed" : "last-successful",
                           ended);
    }
    mu_text_buffer_add(text, "\n");
}

/* Prints the last successful fencing, with --verbose all, newest first. Pending ones are
 * always shown: ocf:pacemaker:controld fails while DLM waits for a fencing that it does
 * not find here. */
static void
history_print(struct mu_tool *tool, const struct call *call, const json_t *fencing)
{
    const json_t *last = last_success(fencing, call);
    bool is_xml = mu_pcmk_result_wants_xml();
    struct mu_text_buffer text;
    size_t count = 0;

    mu_text_buffer_init(&text, &tool->arena);
    for (size_t i = json_array_size(fencing); i-- > 0 && (is_xml || !call->is_quiet);) {
        const json_t *one = json_array_get(fencing, i);

        if (is_about(one, call->node) && (one == last || mu_pcmk_result_verbosity() > 0 ||
                                          strcmp(outcome(one), "pending") == 0)) {
            event_add(&text, one);
            count++;
        }
    }
    if (is_xml) {
        mu_output_xml(mu_pcmk_xml_wrap(
            &tool->arena, 1, "list",
            (const char *[]){"name", "fencing history", "count",
                             mu_text_make(&tool->arena, "%zu", count), NULL},
            text.data));
        return;
    }
    if (call->is_quiet && last) {
        mu_text_buffer_add(&text, "%lld\n", (long long)(mu_field_time_or(last, "ended", 0) / 1000));
    }
    mu_output_print(text.data);
    mu_pcmk_result_info(tool, "%zu event%s found", count, count == 1 ? "" : "s");
}

static void
last_print(struct mu_tool *tool, const char *node, const json_t *last)
{
    int64_t ended_ms = mu_field_time_or(last, "ended", 0);

    if (!last) {
        mu_pcmk_result_info(tool, "Node %s has never been fenced", node);
    } else if (mu_pcmk_result_wants_xml()) {
        mu_pcmk_result_print_element(tool, "last-fenced",
                             (const char *[]){"target", node, "when",
                                              mu_classic_words_utc(&tool->arena, ended_ms),
                                              NULL},
                             NULL);
    } else {
        mu_pcmk_result_info(tool, "Node %s last fenced at: %s", node,
                            mu_classic_words_time(&tool->arena, ended_ms));
    }
}

/* Replaces the call's node ID with the node's name, if there is such a node. */
static int
node_id_resolve(struct mu_tool *tool, struct call *call)
{
    json_auto_t *nodes = NULL;
    int64_t id = mu_value_number(call->node, -1);
    int code = mu_pcmk_nodes(tool, &nodes);

    mu_field_foreach(one, nodes, "nodes") {
        if (mu_field_number(one, "id") == id) {
            call->node = mu_arena_strdup(&tool->arena, mu_field_text(one, "name"));
        }
    }
    return code;
}

static int
history(struct mu_tool *tool, struct call *call)
{
    json_auto_t *fencing = NULL;
    const char *shown = call->node;
    int code = call->is_node_id ? node_id_resolve(tool, call) : MU_PCMK_OK;

    code = code ? code : fencing_of(tool, &fencing);
    if (!code && call->what == 'h') {
        last_print(tool, shown, last_success(fencing, call));
    } else if (!code) {
        if (call->is_broadcast && !call->is_quiet) {
            mu_pcmk_result_info(tool, "gather fencing-history from all nodes");
        }
        history_print(tool, call, fencing);
    }
    return code;
}

static int
agents_list(struct mu_tool *tool)
{
    struct mu_agents_list types = mu_agents_types(&tool->arena, "stonith", NULL);
    struct mu_pcmk_list list = {.title = "Installed fence devices",
                                .label = "device"};

    for (size_t i = 0; i < types.count; i++) {
        *mu_vec_add(&tool->arena, &list.items) = types.names[i];
    }
    devices_print(tool, &list);
    return MU_PCMK_OK;
}

static int
metadata_show(struct mu_tool *tool, const char *agent)
{
    const char *problem = NULL;
    int code = mu_pcmk_agents_metadata(
        tool, mu_text_make(&tool->arena, "stonith:%s", agent), &problem);

    if (code == MU_PCMK_NOT_THERE) {
        mu_pcmk_result_error_unprefixed(tool,
                                "Can't get fence agent meta-data: No such device");
    }
    return code;
}

static int
command_run(struct mu_tool *tool, struct call *call)
{
    switch (call->what) {
    case 'B':
    case 'F':
    case 'U':
        return fence(tool, call);
    case 'C':
        return mu_pcmk_exit_of(mu_request_send(
            tool, "confirm", (const char *[]){"node", call->node, "client", call->client, NULL}));
    case 'R':
    case 'D':
        return mu_pcmk_stonith_edit_device(tool, &call->device);
    case 'r':
    case 'd':
        return mu_pcmk_stonith_edit_level(tool, &call->device);
    case 'Q':
        return mu_pcmk_stonith_monitor(tool, &call->device);
    case 's':
        return mu_pcmk_stonith_list_targets(tool, &call->device);
    case 'L':
    case 'l':
        return devices_list(tool, call);
    case 'I':
        return agents_list(tool);
    case 'M':
        return metadata_show(tool, call->device.agent);
    case 'K':
        return mu_pcmk_stonith_validate(tool, &call->device);
    default:
        return call->is_cleanup && call->what == 'H' ? forget(tool, call) : history(tool, call);
    }
}

/* Shows the text output in a page, as crm_mon does. glibc allows an assignment to stdout. */
static int
command_run_as_html(struct mu_tool *tool, struct call *call)
{
    FILE *output = stdout;
    char *text = NULL;
    size_t size;
    FILE *memory = open_memstream(&text, &size);
    int code;

    if (!memory) {
        return mu_pcmk_result_error(tool, MU_PCMK_ERROR, "%s", strerror(errno));
    }
    stdout = memory;
    code = command_run(tool, call);
    stdout = output;
    (void)fclose(memory);
    mu_output_print(mu_classic_run_make_html(tool, &call->html, text ? text : "").data);
    free(text);
    return code;
}

int
mu_pcmk_stonith_run(struct mu_tool *tool, int argc, char **argv)
{
    struct call call = {.timeout_ms = WAIT_MS, .html.title = "stonith_admin"};
    int code = read_words(tool, argc, argv, &call);

    if (code) {
        return code;
    }
    return strcmp(mu_pcmk_result_get_format(), "html") == 0 ? command_run_as_html(tool, &call)
                                                            : command_run(tool, &call);
}

/* Who failed, and when, in seconds since 1970; 0: it was not said. */
static bool
read_dlm(int argc, char **argv, int64_t *ret_id, int64_t *ret_failed_s)
{
    char line[256];
    int c;

    opterr = 0;
    while ((c = getopt(argc, argv, "n:t:")) != -1) {
        if (c == '?' ||
            mu_text_parse_int64(optarg, c == 'n' ? ret_id : ret_failed_s)) {
            return false;
        }
    }
    while (argc == 1 && fgets(line, sizeof(line), stdin)) {
        line[strcspn(line, "\n")] = '\0';
        if ((strncmp(line, "node=", 5) == 0 &&
             mu_text_parse_int64(line + 5, ret_id)) ||
            (strncmp(line, "fail_time=", 10) == 0 &&
             mu_text_parse_int64(line + 10, ret_failed_s))) {
            return false;
        }
    }
    return *ret_id > 0;
}

int
mu_pcmk_stonith_dlm(struct mu_tool *tool, int argc, char **argv)
{
    struct call call = {.timeout_ms = DLM_WAIT_MS};
    json_auto_t *nodes = NULL;
    int64_t id = 0;
    int64_t failed_s = 0;
    int code;

    if (!read_dlm(argc, argv, &id, &failed_s)) {
        (void)fprintf(stderr, "dlm_stonith: expected -n NODE-ID -t TIME, or "
                              "node= and fail_time= on standard input\n");
        return MU_PCMK_USAGE;
    }
    code = mu_pcmk_nodes(tool, &nodes);
    mu_field_foreach(one, nodes, "nodes") {
        if (mu_field_number(one, "id") == id) {
            call.node =
                mu_arena_strdup(&tool->arena, mu_field_text(one, "name"));
        }
    }
    if (code) {
        return code;
    }
    if (!call.node) {
        (void)fprintf(stderr, "dlm_stonith: node ID %lld not found\n",
                      (long long)id);
        return MU_PCMK_NOT_THERE;
    }
    return failed_s > 0 ? fence_since(tool, &call, failed_s * 1000)
                        : fence(tool, &call);
}
