/* SPDX-License-Identifier: GPL-2.0-or-later */
/* stonith_admin: fence a node and wait for it, confirm that one is down, and
 * what was fenced before. dlm_stonith: how dlm_controld has a node fenced. */

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/text.h"
#include "base/time.h"
#include "model/device.h"
#include "model/lease.h"
#include "model/names.h"
#include "tools/common/agent/agents.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"
#include "tools/common/client/request.h"
#include "tools/common/client/snapshot.h"
#include "tools/pcmk/classic.h"
#include "tools/pcmk/context.h"
#include "tools/pcmk/result.h"

enum { WAIT_MS = 120000, LONG_TOLERANCE = 1000 };
enum { DLM_WAIT_MS = 300000 };
/* So much may the clocks of two nodes be apart, and the cluster's be behind. */
enum { CLOCKS_MS = 2000 };

struct call {
    int what; /* The letter of the action. */
    const char *node;
    const char *agent;
    const char *options; /* NAME=VALUE, a line each; or null. */
    bool is_cleanup; /* Of the history. */
    bool is_quiet;
    int64_t timeout_ms;
    int64_t tolerance_ms; /* A fencing that is no older will do. */
};

const struct option mu_pcmk_stonith_options[] = {
    {"reboot", required_argument, NULL, 'B'},
    {"fence", required_argument, NULL, 'F'},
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

/* Lists the enabled devices that can fence 'node', or all for null. */
static int
devices_list(struct mu_tool *tool, const char *node)
{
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
            (!node || mu_device_knows(&tool->arena, &context, node, &port))) {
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

    if (!strchr(pair, '=') || strchr(pair, '\n')) {
        return mu_pcmk_result_error(tool, MU_PCMK_USAGE, "Invalid option: -%c %s",
                                    option, optarg);
    }
    call->options = mu_text_make(&tool->arena, "%s%s\n",
                                 call->options ? call->options : "", pair);
    return MU_PCMK_OK;
}

static int
read_words(struct mu_tool *tool, int argc, char **argv, struct call *call)
{
    int c;

    while ((c = mu_pcmk_result_getopt(tool, argc, argv,
                                      mu_pcmk_stonith_options)) != -1) {
        switch (c) {
        case 'B':
        case 'F':
        case 'C':
        case 'H':
        case 'h':
        case 'l':
            call->what = c;
            call->node = optarg;
            break;
        case 'L':
        case 'I':
        case 'M':
        case 'K':
            call->what = c;
            break;
        case 'o':
        case 'e':
            if (option_add(tool, call, c)) {
                return MU_PCMK_USAGE;
            }
            break;
        case 'a':
            call->agent = optarg;
            break;
        case 'c':
            call->is_cleanup = true;
            break;
        case 'q':
            call->is_quiet = true;
            break;
        case 't':
        case LONG_TOLERANCE:
            if (mu_text_parse_user_duration(optarg, c == 't' ? &call->timeout_ms
                                                             : &call->tolerance_ms) < 0) {
                (void)fprintf(
                    stderr, "stonith_admin: invalid duration \"%s\"\n", optarg);
                return MU_PCMK_USAGE;
            }
            break;
        case 'T':
            tool->message = optarg; /* Why, for the record. */
            break;
        case '?':
            return MU_PCMK_USAGE;
        default: /* What changes nothing here. */
            break;
        }
    }
    if (call->what == 0 || optind < argc) {
        (void)fprintf(stderr, "stonith_admin: expected --reboot, --fence, "
                              "--confirm or --history, followed by a node\n");
        return MU_PCMK_USAGE;
    }
    if (call->options && call->what != 'K') {
        (void)fprintf(stderr, "stonith_admin: --option requires --validate; "
                              "configure fence devices as cluster resources\n");
        return MU_PCMK_USAGE;
    }
    if ((call->what == 'M' || call->what == 'K') && !call->agent) {
        (void)fprintf(stderr, "stonith_admin: missing option --agent\n");
        return MU_PCMK_USAGE;
    }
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

/* The one that was asked for last and was to end the node: to be let in, as it
 * is at each start with some devices, is no fencing. */
static const json_t *
newest(const json_t *fencing, const char *node)
{
    const json_t *found = NULL;

    mu_field_foreach_in(one, fencing) {
        if (mu_field_text_equals(one, "target", node) && !mu_field_text_equals(one, "action", "on") &&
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
    return call->what != 'F' || mu_field_text_equals(one, "action", "off");
}

static int
fence_request(struct mu_tool *tool, const struct call *call)
{
    const char *action = call->what == 'F' ? "off" : call->what == 'B' ? "reboot" : NULL;

    return mu_pcmk_exit_of(mu_request_send(
        tool, "fence", (const char *[]){"node", call->node, "action", action, NULL}));
}

/* Waits for a fencing that ends after 'since_ms'. */
static int
wait_since(struct mu_tool *tool, const struct call *call, int64_t since_ms)
{
    int64_t begin_ms = mu_tool_now_ms();
    int code = MU_PCMK_OK;

    while (!code) {
        json_t *fencing = NULL;
        const json_t *one;
        const char *word = "pending";

        code = fencing_of(tool, &fencing);
        one = newest(fencing, call->node);
        if (one && mu_field_time_or(one, "ended", 0) >= since_ms) {
            word = is_sufficient(call, one) ? outcome(one) : "failed";
        }
        json_decref(fencing);
        if (code || strcmp(word, "success") == 0) {
            return code;
        }
        if (strcmp(word, "failed") == 0) {
            (void)fprintf(stderr,
                          "%s: node \"%s\" was not fenced as requested: the fence device "
                          "failed, or the node has rebooted or rejoined; run \"muster fence "
                          "history\"\n",
                          tool->program, call->node);
            return MU_PCMK_ERROR;
        }
        if (mu_tool_now_ms() - begin_ms > call->timeout_ms) {
            (void)fprintf(stderr,
                          "%s: timed out waiting for node \"%s\" to be fenced; "
                          "fencing is still in progress; run \"muster "
                          "status\"\n",
                          tool->program, call->node);
            return MU_PCMK_TIMEOUT;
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
    const json_t *one = newest(fencing, call->node);
    const char *word = one && is_sufficient(call, one) ? outcome(one) : "failed";
    bool is_under_way = strcmp(word, "pending") == 0;
    bool is_done = strcmp(word, "success") == 0 && mu_field_time_or(one, "ended", 0) >= since_ms;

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

/* Returns the successful fencing of 'node' ("*": of any) that ended last, or null. */
static const json_t *
last_success(const json_t *fencing, const char *node)
{
    const json_t *found = NULL;

    mu_field_foreach_in(one, fencing) {
        if (is_about(one, node) && !mu_field_text_equals(one, "action", "on") &&
            mu_field_text_equals(one, "state", "done") &&
            (!found || mu_field_time_or(one, "ended", 0) >= mu_field_time_or(found, "ended", 0))) {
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
    bool is_pending = strcmp(status, "pending") == 0;
    const char *delegate = is_pending ? NULL : by;
    const char *ended =
        is_pending ? NULL : mu_classic_words_utc(text->arena, mu_field_time_or(one, "ended", 0));

    if (mu_pcmk_result_wants_xml()) {
        mu_pcmk_result_add_element(
            text, 2, "fence_event",
            (const char *[]){"action", action, "target", target, "client", "musterd",
                             "origin", by ? by : "", "status", status, "extended-status",
                             is_pending ? status : NULL, "exit-reason", reason,
                             "delegate", delegate, "completed", ended, NULL},
            NULL);
        return;
    }
    mu_text_buffer_add(text, "%s%s of %s %s",
                       mu_names_is_among(action, "on off") ? "turning " : "", action, target,
                       strcmp(status, "success") == 0 ? "successful" : status);
    if (reason) {
        mu_text_buffer_add(text, " (%s)", reason);
    }
    mu_text_buffer_add(text, ": ");
    if (delegate) {
        mu_text_buffer_add(text, "delegate=%s, ", delegate);
    }
    mu_text_buffer_add(text, "client=musterd, origin=%s", by ? by : "");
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
    const json_t *last = last_success(fencing, call->node);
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

static int
history(struct mu_tool *tool, const struct call *call)
{
    json_auto_t *fencing = NULL;
    int code = fencing_of(tool, &fencing);

    if (!code && call->what == 'h') {
        last_print(tool, call->node, last_success(fencing, call->node));
    } else if (!code) {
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

int
mu_pcmk_stonith_run(struct mu_tool *tool, int argc, char **argv)
{
    struct call call = {.timeout_ms = WAIT_MS};
    int code = read_words(tool, argc, argv, &call);

    if (code) {
        return code;
    }
    switch (call.what) {
    case 'B':
    case 'F':
        return fence(tool, &call);
    case 'C':
        return mu_pcmk_exit_of(mu_request_send(
            tool, "confirm", (const char *[]){"node", call.node, NULL}));
    case 'L':
        return devices_list(tool, NULL);
    case 'l':
        return devices_list(tool, call.node);
    case 'I':
        return agents_list(tool);
    case 'M':
        return metadata_show(tool, call.agent);
    case 'K':
        return mu_pcmk_agents_validate(tool, call.agent,
                                       call.options ? call.options : "",
                                       call.timeout_ms);
    default:
        return call.is_cleanup && call.what == 'H' ? forget(tool, &call)
                                                   : history(tool, &call);
    }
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
