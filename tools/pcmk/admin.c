/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crmadmin: queries a node's daemon and the coordinator. */

#include <getopt.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

#include "base/text.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/live.h"
#include "tools/common/client/machines.h"
#include "tools/common/config/cib_edit.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/classic.h"
#include "tools/pcmk/pairs.h"
#include "tools/pcmk/pcmk.h"
#include "tools/pcmk/result.h"

static void
on_timeout(int signal_number)
{
    (void)signal_number;
    _exit(MU_PCMK_TIMEOUT);
}

/* Exits after the duration 'text'. Returns false if it is invalid. */
static bool
timeout_set(const char *text)
{
    struct itimerval timer = {0};
    int64_t ms;

    if (mu_text_parse_user_duration(text, &ms) < 0 || ms < 0) {
        return false;
    }
    timer.it_value.tv_sec = ms / 1000;
    timer.it_value.tv_usec = ms % 1000 * 1000;
    (void)signal(SIGALRM, on_timeout);
    return setitimer(ITIMER_REAL, &timer, NULL) == 0;
}

struct call {
    int command;          /* Its letter. */
    const char *argument; /* The argument of the command, or null. */
    bool is_quiet;
    bool is_bash;
};

/* Prints an answer as the element 'tag', or as 'text'. */
static void
answer_print(struct mu_tool *tool, const char *tag, const char *const *pairs, const char *text)
{
    if (mu_pcmk_result_wants_xml()) {
        mu_pcmk_result_print_element(tool, tag, pairs, NULL);
    } else {
        mu_output_line(text);
    }
}

static int
print_coordinator(struct mu_tool *tool, const struct call *call)
{
    json_auto_t *nodes = NULL;
    int code = mu_pcmk_nodes(tool, &nodes);
    const char *name = mu_field_text(nodes, "coordinator");

    if (!code && name) {
        answer_print(tool, "dc", (const char *[]){"node_name", name, NULL},
                     mu_text_make(&tool->arena, "%s%s",
                                  call->is_quiet ? "" : "Designated Controller is: ", name));
    } else if (!code) {
        code = mu_pcmk_result_error(tool, MU_PCMK_ERROR,
                                    "there is no DC: the cluster has no quorum, or is starting");
    }
    return code;
}

static int
print_pacemakerd_status(struct mu_tool *tool, const struct call *call)
{
    const char *now = mu_classic_words_utc(&tool->arena, mu_tool_now_ms());
    json_t *nodes;
    int code = mu_pcmk_nodes(tool, &nodes);

    if (!code) {
        answer_print(tool, "pacemakerd",
                     (const char *[]){"sys_from", "pacemakerd", "state", "running", "last_updated",
                                      now, NULL},
                     call->is_quiet ? "running"
                                    : mu_text_make(&tool->arena,
                                                   "Status of pacemakerd: 'Pacemaker is "
                                                   "running' (last updated %s)",
                                                   now));
        json_decref(nodes);
    }
    return code;
}

static void
nodes_add(struct mu_text_buffer *text, const struct call *call, const struct mu_doc_element *top,
          const char *type)
{
    MU_DOC_FOREACH_IN_TREE(one, top)
    {
        const char *own_type;
        const char *name = mu_pcmk_pairs_node_name(one, &own_type);
        const char *id = mu_doc_is(one, "node") ? mu_doc_get(one, "id") : NULL;

        if (!name || !mu_text_equal_or_null(own_type, type)) {
            continue;
        }
        id = id ? id : name;
        if (mu_pcmk_result_wants_xml()) {
            mu_pcmk_result_add_element(text, 2, "node",
                                       (const char *[]){"type", type, "name", name, "id", id, NULL},
                                       NULL);
        } else if (call->is_quiet) {
            mu_text_buffer_add(text, "%s\n", name);
        } else if (call->is_bash) {
            mu_text_buffer_add(text, "export %s=%s\n", name, id);
        } else {
            mu_text_buffer_add(text, "%s node: %s (%s)\n", type, name, id);
        }
    }
}

static int
print_nodes(struct mu_tool *tool, const struct call *call)
{
    static const char *const types[] = {"cluster", "guest", "remote"};
    const char *wanted = call->argument ? call->argument : "all";
    struct mu_text_buffer text;
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    int code = mu_pcmk_query(tool, "error: Command failed", &edit);

    if (code) {
        return code;
    }
    mu_text_buffer_init(&text, &tool->arena);
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        if (!*wanted || strstr(wanted, "all") || strstr(wanted, types[i])) {
            nodes_add(&text, call, mu_doc_root(edit.doc), types[i]);
        }
    }
    if (mu_pcmk_result_wants_xml()) {
        mu_output_xml(text.data ? mu_text_make(&tool->arena, "  <nodes>\n%s  </nodes>\n", text.data)
                                : "  <nodes/>\n");
        return MU_PCMK_OK;
    }
    mu_output_print(mu_pcmk_result_is_fancy() ? "nodes:\n" : NULL);
    mu_output_print(text.data || call->is_quiet ? text.data : "No nodes configured\n");
    return MU_PCMK_OK;
}

/* Names the state of a node that answers. Only the DC is idle or in a transition. */
static int
controller_state_find(struct mu_tool *tool, const char *node, const char **ret_state)
{
    json_t *nodes;
    int code = mu_pcmk_nodes(tool, &nodes);
    const char *coordinator = mu_field_text(nodes, "coordinator");
    json_t *status = NULL;

    if (!code && coordinator && mu_text_casecmp(coordinator, node) == 0) {
        code = mu_pcmk_exit_of(mu_live_status(tool, &status));
        *ret_state = mu_field_is_true(json_object_get(status, "cluster"), "idle")
                         ? "S_IDLE"
                         : "S_TRANSITION_ENGINE";
        json_decref(status);
    } else {
        *ret_state = coordinator ? "S_NOT_DC" : "S_PENDING";
    }
    json_decref(nodes);
    return code;
}

/* The node itself must answer: what others believe may be a moment old. */
static int
print_controller_state(struct mu_tool *tool, const struct call *call)
{
    const char *node = call->argument;
    json_t *machines = NULL;
    const json_t *machine;
    const char *state = NULL;
    int code = mu_machines_query(tool, NULL, &machines);

    machine = mu_field_find_any_case(machines, "node", node);
    if (code) {
        code = mu_pcmk_exit_of(code);
    } else if (!json_is_object(json_object_get(machine, "facts"))) {
        code = mu_pcmk_result_error(tool, machine ? MU_PCMK_TIMEOUT : MU_PCMK_NOT_THERE, "%s",
                                    machine ? "the node is not responding" : "node not found");
    } else {
        code = controller_state_find(tool, node, &state);
    }
    if (!code) {
        answer_print(tool, "crmd",
                     (const char *[]){"node_name", node, "state", state, "result", "ok", NULL},
                     call->is_quiet ? state
                                    : mu_text_make(&tool->arena, "Controller on %s in state %s: ok",
                                                   node, state));
    }
    json_decref(machines);
    return code;
}

const struct option mu_pcmk_admin_options[] = {
    {"dc_lookup", no_argument, NULL, 'D'},
    {"nodes", optional_argument, NULL, 'N'},
    {"pacemakerd", no_argument, NULL, 'P'},
    {"status", required_argument, NULL, 'S'},
    {"timeout", required_argument, NULL, 't'},
    {"bash-export", no_argument, NULL, 'B'},
    {"ipc-name", required_argument, NULL, 'i'}, /* Only names the client. */
    {"quiet", no_argument, NULL, 'q'},
    MU_PCMK_RESULT_OPTIONS,
    {NULL, 0, NULL, 0},
};

int
mu_pcmk_admin_run(struct mu_tool *tool, int argc, char **argv)
{
    struct call call = {0};
    int option;

    while ((option = mu_pcmk_result_getopt(tool, argc, argv, mu_pcmk_admin_options)) != -1) {
        if (option == '?') {
            return MU_PCMK_USAGE;
        }
        if (option == 't' && !timeout_set(optarg)) {
            mu_pcmk_result_set_format("text", false);
            return mu_pcmk_result_error(tool, MU_PCMK_USAGE, "Error parsing option -t");
        }
        if (strchr("DNPS", option)) {
            call.command = option;
            call.argument = optarg;
        }
        call.is_bash |= option == 'B';
        call.is_quiet |= option == 'q';
    }
    switch (call.command) {
    case 'D':
        return print_coordinator(tool, &call);
    case 'N':
        return print_nodes(tool, &call);
    case 'P':
        return print_pacemakerd_status(tool, &call);
    case 'S':
        return print_controller_state(tool, &call);
    default:
        mu_pcmk_result_error_unprefixed(tool, "error: Must specify a command option; "
                                              "see: crmadmin --help");
        return MU_PCMK_USAGE;
    }
}
