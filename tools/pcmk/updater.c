/* SPDX-License-Identifier: GPL-2.0-or-later */
/* attrd_updater: queries and changes transient attributes and their options. */

#include <regex.h>
#include <string.h>

#include "model/attribute_mark.h"
#include "model/names.h"
#include "replica/feature.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/machines.h"
#include "tools/common/status/status_fold.h"
#include "tools/pcmk/dialect.h"
#include "tools/pcmk/pcmk.h"
#include "tools/pcmk/result.h"
#include "tools/pcmk/transient.h"

/* The daemon's limit. A longer delay in a mark would make every later update fail. */
enum { DELAY_MS_MAX = 21 * 24 * 3600000 };

const struct option mu_pcmk_updater_options[] = {
    {"name", required_argument, NULL, 'n'},
    {"update", required_argument, NULL, 'U'},
    {"update-both", required_argument, NULL, 'B'},
    {"update-delay", no_argument, NULL, 'Y'},
    {"query", no_argument, NULL, 'Q'},
    {"delete", no_argument, NULL, 'D'},
    {"refresh", no_argument, NULL, 'R'},
    {"delay", required_argument, NULL, 'd'},
    {"set", required_argument, NULL, 's'},
    {"node", required_argument, NULL, 'N'},
    {"all", no_argument, NULL, 'A'},
    {"lifetime", required_argument, NULL, 'l'},
    {"private", no_argument, NULL, 'p'},
    {"pattern", required_argument, NULL, 'P'},
    {"utilization", no_argument, NULL, 'z'},
    {"wait", required_argument, NULL, 'W'},
    MU_PCMK_RESULT_OPTIONS,
    /* Deprecated spellings. */
    {"attr-name", required_argument, NULL, 'n'},
    {"attr-value", required_argument, NULL, 'v'},
    {"get-value", no_argument, NULL, 'Q'},
    {"delete-attr", no_argument, NULL, 'D'},
    {"node-uname", required_argument, NULL, 'N'},
    {"set-name", required_argument, NULL, 's'},
    {"section", required_argument, NULL, 'S'},
    {"type", required_argument, NULL, 't'},
    {"quiet", no_argument, NULL, 'q'},
    {NULL, 0, NULL, 0},
};

struct call {
    struct mu_tool *tool;
    int command; /* Its letter. */
    const char *name;
    const char *pattern;
    const char *value;
    const char *node;
    const char *delay;
    const char *wait;
    struct mu_attribute_options options;
    bool is_all;
    const json_t *nodes;
};

static bool
is_known_on(const json_t *node, const char *name)
{
    return mu_pcmk_transient_get(node, name) || mu_pcmk_transient_get_mark(node, name);
}

/* Returns a node that has or had the attribute, preferably 'node'; or null. */
static const json_t *
holder_find(const struct call *call, const json_t *node, const char *name)
{
    if (is_known_on(node, name)) {
        return node;
    }
    mu_field_foreach(one, call->nodes, "nodes")
    {
        if (is_known_on(one, name)) {
            return one;
        }
    }
    return NULL;
}

static int
query(const struct call *call)
{
    const json_t *wanted = mu_pcmk_find_node(call->nodes, call->node);
    bool is_found = false;

    mu_field_foreach(one, call->nodes, "nodes")
    {
        const char *host = mu_field_text(one, "name");
        const char *value = mu_pcmk_transient_get(one, call->name);

        if (!host || (!call->is_all && one != wanted)) {
            continue;
        }
        if (!value && mu_pcmk_is_v3() &&
            (call->is_all ? is_known_on(one, call->name)
                          : holder_find(call, one, call->name) != NULL)) {
            value = "";
        }
        is_found |= value != NULL;
        if (value && mu_pcmk_result_wants_xml()) {
            mu_pcmk_result_print_element(
                call->tool, "attribute",
                (const char *[]){"name", call->name, "value", value, "host", host, NULL}, NULL);
        } else if (value) {
            mu_pcmk_result_info(call->tool, "name=\"%s\" host=\"%s\" value=\"%s\"", call->name,
                                host, value);
        }
    }
    return is_found ? MU_PCMK_OK
                    : mu_pcmk_result_error(
                          call->tool, mu_pcmk_is_v3() ? MU_PCMK_INVALID : MU_PCMK_NOT_THERE,
                          "Could not query value of %s: attribute does not exist", call->name);
}

/* An existing attribute keeps its options, except that -B and -Y change its delay. A new one
 * without options takes those that it has on another member. */
static struct mu_attribute_options
options_choose(const struct call *call, const json_t *node, const char *name)
{
    const json_t *holder = holder_find(call, node, name);
    struct mu_attribute_options options =
        mu_attribute_mark_parse(mu_pcmk_transient_get_mark(holder, name));

    /* Release 0.3 accepted this. */
    if (call->options.kind == MU_ATTRIBUTE_PRIVATE && mu_attribute_mark_is_reserved(name)) {
        mu_tool_warn(call->tool, "the cluster needs attribute \"%s\"; omit --private", name);
        return options;
    }
    if (!holder ||
        (holder != node && (mu_status_fold_is_remote(holder) || call->delay ||
                            mu_attribute_mark_format(&call->tool->arena, &call->options)))) {
        return call->options;
    }
    if (strchr("BY", call->command) && call->delay) {
        options.delay_ms = call->options.delay_ms;
    }
    return options;
}

static int
mark_set(const struct call *call, const json_t *node, const char *name, const char *mark)
{
    if (mu_field_number(call->nodes, "feature_level") < MU_FEATURE_ATTRIBUTE_OPTIONS ||
        mu_text_equal_or_null(mark, mu_pcmk_transient_get_mark(node, name))) {
        return MU_PCMK_OK;
    }
    return mu_pcmk_transient_set(call->tool, node,
                                 mu_text_make(&call->tool->arena, MU_ATTRIBUTE_MARK "%s", name),
                                 mark, "0");
}

static int
change(const struct call *call, const json_t *node, const char *name)
{
    const char *old_mark = mu_pcmk_transient_get_mark(node, name);
    const struct mu_attribute_options options = options_choose(call, node, name);
    const char *mark = mu_attribute_mark_format(&call->tool->arena, &options);
    const char *delay =
        call->delay ? call->delay
                    : mu_text_make(&call->tool->arena, "%lldms", (long long)options.delay_ms);
    /* A change of the delay writes the pending value at once. */
    bool is_flushed = json_object_get(json_object_get(node, "waiting"), name) &&
                      options.delay_ms != mu_attribute_mark_parse(old_mark).delay_ms;
    int code;

    if (strchr("DY", call->command) && !is_known_on(node, name)) {
        return call->command == 'Y' ? MU_PCMK_OK
                                    : mu_pcmk_transient_set(call->tool, node, name, NULL, "0");
    }
    if (options.kind != MU_ATTRIBUTE_PLAIN && mu_attribute_mark_is_reserved(name)) {
        return mu_pcmk_result_error(call->tool, MU_PCMK_USAGE,
                                    "the cluster needs attribute \"%s\"; omit --utilization", name);
    }
    if ((call->command == 'D' || old_mark) && !mark && mu_pcmk_is_v3()) {
        /* A query still finds the attribute. */
        mark = mu_text_make(&call->tool->arena, "%c", MU_ATTRIBUTE_PLAIN);
    }
    code = mark_set(call, node, name, mark);
    if (!code && is_flushed) {
        code =
            mu_pcmk_transient_set(call->tool, node, name, mu_pcmk_transient_get(node, name), "0");
    }
    if (!code && call->command != 'Y') {
        code = mu_pcmk_transient_set(call->tool, node, name, call->value, delay);
    }
    if (!code && call->command == 'D' && !call->delay && options.delay_ms == 0 &&
        !mu_pcmk_is_v3()) {
        code = mark_set(call, node, name, NULL);
    }
    return code;
}

static int
change_matching(const struct call *call, const json_t *node)
{
    json_auto_t *names = json_object();
    const char *name;
    json_t *value;
    regex_t regex;
    int code = MU_PCMK_OK;

    if (regcomp(&regex, call->pattern, REG_EXTENDED | REG_NOSUB) != 0) {
        return mu_pcmk_result_error(call->tool, MU_PCMK_USAGE,
                                    "--pattern is not a valid regular expression");
    }
    (void)json_object_update(names, json_object_get(node, "attributes"));
    (void)json_object_update(names, json_object_get(node, "waiting"));
    (void)json_object_update(names, json_object_get(node, "attribute_options"));
    json_object_foreach(names, name, value)
    {
        /* A pattern that was written for Pacemaker is not meant for Muster's own records. */
        bool is_internal = name[0] == '#' && !strchr(call->pattern, '#');

        if (!code && !is_internal && regexec(&regex, name, 0, NULL, 0) == 0) {
            code = change(call, node, name);
        }
    }
    regfree(&regex);
    return code;
}

/* Ends the dampening of all pending values. A remote node may change only its own. */
static int
refresh(const struct call *call)
{
    const json_t *local = mu_pcmk_find_node(call->nodes, NULL);
    int code = MU_PCMK_OK;

    mu_field_foreach(node, call->nodes, "nodes")
    {
        json_t *waiting = json_object_get(node, "waiting");
        const char *name;
        json_t *value;

        json_object_foreach(waiting, name, value)
        {
            if (!code && (node == local || !mu_status_fold_is_remote(local))) {
                code = mu_pcmk_transient_set(call->tool, node, name, json_string_value(value), "0");
            }
        }
    }
    return code;
}

/* Messages are applied in one order, so a node that answers a later query has the change. */
static int
members_await(struct mu_tool *tool)
{
    json_auto_t *machines = NULL;
    int code = mu_pcmk_exit_of(mu_machines_query(tool, NULL, &machines));

    mu_field_foreach_in(one, machines)
    {
        if (mu_field_is_true(one, "member") && !mu_field_is_true(one, "remote") &&
            json_is_null(json_object_get(one, "facts"))) {
            code = mu_pcmk_result_error(
                tool, MU_PCMK_TIMEOUT,
                "timed out waiting for node \"%s\" to confirm the change; run \"muster status\"",
                mu_field_text(one, "node"));
        }
    }
    return code;
}

static int
update(const struct call *call)
{
    const json_t *node = mu_pcmk_find_node(call->nodes, call->node);
    int code;

    if (!node) {
        return mu_pcmk_result_error(
            call->tool, MU_PCMK_ERROR, "Could not update %s: there is no node %s",
            call->name ? call->name : call->pattern, call->node ? call->node : "on this host yet");
    }
    if (call->options.kind == MU_ATTRIBUTE_UTILIZATION &&
        mu_field_number(call->nodes, "feature_level") < MU_FEATURE_ATTRIBUTE_OPTIONS) {
        return mu_pcmk_result_error(
            call->tool, MU_PCMK_UNIMPLEMENTED,
            "--utilization requires release 0.4 on all members; upgrade them");
    }
    code = call->pattern ? change_matching(call, node) : change(call, node, call->name);
    if (code || strcmp(call->wait, "cluster") != 0 ||
        mu_status_fold_is_remote(mu_pcmk_find_node(call->nodes, NULL))) {
        return code;
    }
    return members_await(call->tool);
}

static void
option_take(struct call *call, int option)
{
    const struct {
        int option;
        const char **value;
    } values[] = {
        {'n', &call->name},  {'P', &call->pattern}, {'N', &call->node},
        {'d', &call->delay}, {'W', &call->wait},    {'s', &call->options.set},
    };

    for (size_t i = 0; i < sizeof(values) / sizeof(values[0]); i++) {
        if (values[i].option == option) {
            *values[i].value = optarg;
        }
    }
    if (strchr("UvBYQDR", option)) {
        call->command = option;
        call->value = strchr("UvB", option) ? optarg : NULL;
    } else if (option == 'p') {
        call->options.kind = MU_ATTRIBUTE_PRIVATE;
    } else if (option == 'z' && call->options.kind != MU_ATTRIBUTE_PRIVATE) {
        call->options.kind = MU_ATTRIBUTE_UTILIZATION;
    }
    call->is_all |= option == 'A';
}

/* Returns null, or the usage error. */
static const char *
options_check(const struct call *call)
{
    if (!mu_names_is_among(call->wait, "no local cluster")) {
        return "--wait= must be one of 'no', 'local', 'cluster'";
    }
    if (call->pattern && call->name) {
        return "Error: --name and --pattern cannot be used at the same time";
    }
    if (call->pattern && strchr("QR", call->command)) {
        return "Error: pattern can only be used with delete or update";
    }
    if (call->name || call->pattern || call->command == 'R') {
        return NULL;
    }
    return mu_pcmk_is_v3() ? "Command requires --name or --pattern argument"
                           : "Command requires --name argument";
}

int
mu_pcmk_attrd_updater_run(struct mu_tool *tool, int argc, char **argv)
{
    struct call call = {
        .tool = tool, .command = 'Q', .wait = "no", .options.kind = MU_ATTRIBUTE_PLAIN};
    json_auto_t *nodes = NULL;
    const char *problem;
    int option;
    int code;

    while ((option = mu_pcmk_result_getopt(tool, argc, argv, mu_pcmk_updater_options)) != -1) {
        if (option == '?') {
            return MU_PCMK_USAGE;
        }
        option_take(&call, option);
    }
    problem = options_check(&call);
    if (problem) {
        return mu_pcmk_result_error(tool, MU_PCMK_USAGE, "%s", problem);
    }
    if (strchr("BY", call.command) && !call.delay) {
        mu_pcmk_result_info(tool, "Warning: '%c' command given without required --delay",
                            call.command);
    }
    if (call.delay && !strchr("QR", call.command) &&
        ((mu_text_parse_user_duration(call.delay, &call.options.delay_ms) < 0 &&
          mu_text_parse_duration(call.delay, &call.options.delay_ms) < 0) ||
         call.options.delay_ms < 0 || call.options.delay_ms > DELAY_MS_MAX)) {
        return mu_pcmk_result_error(
            tool, MU_PCMK_ERROR,
            "invalid value for --delay: expected a duration of at most 3 weeks");
    }
    call.node = mu_pcmk_transient_target_node(call.node);
    code = mu_pcmk_nodes(tool, &nodes);
    call.nodes = nodes;
    if (code) {
        return code;
    }
    return call.command == 'Q'   ? query(&call)
           : call.command == 'R' ? refresh(&call)
                                 : update(&call);
}
