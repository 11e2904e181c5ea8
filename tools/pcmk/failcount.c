/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_failcount: shows and clears the fail count of a resource on one node. */

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/limits.h"
#include "base/text.h"
#include "model/failcount.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/pcmk/resource.h"
#include "tools/pcmk/result.h"

const struct option mu_pcmk_failures_options[] = {
    {"resource", required_argument, NULL, 'r'},
    {"node", required_argument, NULL, 'N'},
    {"query", no_argument, NULL, 'G'},
    {"delete", no_argument, NULL, 'D'},
    {"quiet", no_argument, NULL, 'q'},
    {"operation", required_argument, NULL, 'n'},
    {"interval", required_argument, NULL, 'I'},
    /* Deprecated. */
    {"get-value", no_argument, NULL, 'G'},
    {"delete-attr", no_argument, NULL, 'D'},
    {"quiet", no_argument, NULL, 'Q'},
    {"resource-id", required_argument, NULL, 'r'},
    {"uname", required_argument, NULL, 'U'},
    {"attr-value", required_argument, NULL, 'v'},
    {"attr-id", required_argument, NULL, 'i'},
    {"lifetime", required_argument, NULL, 'l'},
    MU_PCMK_COMMON_OPTIONS,
    {NULL, 0, NULL, 0},
};

/* Returns the option that was just read, as it was written. */
static const char *
option_text(struct mu_tool *tool, char **argv)
{
    const char *word = argv[optind - (optarg == argv[optind - 1] ? 2 : 1)];

    return mu_arena_strndup(&tool->arena, word, word[1] == '-' ? strcspn(word, "=") : 2);
}

/* Reads the options as those of "crm_resource --cleanup"; 'what' stays 0 for a
 * query. */
static int
options_read(struct mu_tool *tool, int argc, char **argv, struct mu_pcmk_resource *call)
{
    static const char letters[] = "rNUnI";
    const char **texts[] = {&call->resource, &call->node, &call->node, &call->operation,
                            &call->interval};
    bool has_command = false;
    int option;

    while ((option = mu_pcmk_result_getopt(tool, argc, argv, mu_pcmk_failures_options)) != -1) {
        if (option == '?') {
            return MU_PCMK_USAGE;
        }
        if (strchr(letters, option)) {
            *texts[strchr(letters, option) - letters] = optarg;
        } else if (option == 'G' || option == 'D' || (option == 'v' && strcmp(optarg, "0") == 0)) {
            call->what = option == 'G' ? 0 : 'C';
            has_command = true;
        } else if (option == 'v') {
            return mu_pcmk_result_error(
                tool, MU_PCMK_USAGE,
                "cannot set a fail count other than 0; run \"muster resource "
                "failcount RESOURCE set NODE COUNT\"");
        } else if (option == 'i' || option == 'l') {
            mu_pcmk_result_error_unprefixed(tool, "warning: ignoring deprecated option '%s'",
                                            option_text(tool, argv));
        } else {
            call->is_quiet = true;
        }
    }
    if (!has_command && mu_pcmk_dialect_is_forced_v3()) {
        return mu_pcmk_result_error(tool, MU_PCMK_USAGE,
                                    "Pacemaker 3 requires a command; add --query or --delete");
    }
    if (!call->resource) {
        mu_pcmk_result_error_unprefixed(tool, "error: resource name required");
        mu_output_line("\nUsage: crm_failcount <command> [<options>]");
        return MU_PCMK_USAGE;
    }
    return MU_PCMK_OK;
}

static int64_t
count_sum(json_t *attributes, const struct mu_op *op)
{
    const json_t *value;
    const char *name;
    int64_t sum = 0;

    json_object_foreach(attributes, name, value)
    {
        struct mu_failcount_key key;
        int32_t count;

        if (strchr(name, '#') && mu_failcount_parse_name(name, &key) && !key.is_time &&
            mu_failcount_matches_op(&key, op) && json_is_string(value) &&
            mu_text_parse_score(json_string_value(value), &count) == 0) {
            sum += count;
        }
    }
    return sum;
}

static void
count_print(struct mu_tool *tool, const struct mu_pcmk_resource *call, json_t *attributes,
            int64_t interval_ms)
{
    const struct mu_op op = {call->resource, call->operation, interval_ms};
    const char *name = mu_text_make(&tool->arena, "fail-count-%s", call->resource);
    const char *legacy = mu_field_text(attributes, name);
    int64_t sum = count_sum(attributes, &op);
    const char *value =
        sum >= MU_SCORE_INFINITY ? "INFINITY" : mu_text_make(&tool->arena, "%" PRId64, sum);

    if (sum == 0 && legacy && strcmp(legacy, "0") != 0) {
        value = legacy;
    } else if (call->operation) {
        name = mu_text_make(&tool->arena, "%s#%s_%" PRId64, name, call->operation, interval_ms);
    }
    if (call->is_quiet) {
        mu_output_line(value);
    } else {
        mu_output_format("scope=status  name=%s value=%s\n", name, value);
    }
}

int
mu_pcmk_crm_failcount_run(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_pcmk_resource call = {0};
    int code = options_read(tool, argc, argv, &call);
    int64_t interval_ms = call.operation ? 0 : -1;
    const json_t *node;
    json_auto_t *nodes = NULL;

    if (!code && call.interval && mu_text_parse_user_duration(call.interval, &interval_ms)) {
        mu_pcmk_result_error_unprefixed(tool, "warning: Unrecognized interval, using 0");
        call.interval = "0";
        interval_ms = 0;
    }
    if (!code && (call.what != 'C' || !call.node)) {
        code = mu_pcmk_nodes_seen(tool, &nodes);
        node = mu_pcmk_find_node(nodes, call.node);
        if (!code && !node) {
            code = mu_pcmk_result_error(tool, MU_PCMK_NOT_THERE,
                                        "node %s not found; specify one with -N",
                                        call.node ? call.node : "of this host");
        } else if (!code && call.what == 'C') {
            call.node = mu_field_text(node, "name");
        } else if (!code) {
            count_print(tool, &call, json_object_get(node, "attributes"), interval_ms);
        }
    }
    if (!code && call.what == 'C') {
        code = mu_pcmk_resource_perform(tool, &call);
    }
    return code;
}
