/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_node: who are we, who is there? */

#include <getopt.h>
#include <stdio.h>
#include <string.h>

#include "base/value.h"
#include "crm/edit.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/config/cib_edit.h"
#include "tools/common/status/status_fold.h"
#include "tools/pcmk/context.h"
#include "tools/pcmk/dialect.h"
#include "tools/pcmk/pcmk.h"
#include "tools/pcmk/result.h"
#include "tools/pcmk/transient.h"

enum { NO_HOST = 68 };

/* Prints the name, or the ID if 'name' is null. */
static void
node_print(struct mu_tool *tool, int64_t id, const char *name)
{
    const char *number = mu_text_make(&tool->arena, "%lld", (long long)id);

    mu_pcmk_result_info(tool, "%s", name ? name : number);
    if (mu_pcmk_result_wants_xml()) {
        mu_pcmk_result_print_element(tool, "node-info",
                                     (const char *[]){"nodeid", number, "uname", name, NULL}, NULL);
    }
}

/* The ID 0 is the local node. */
static int
name_of(struct mu_tool *tool, const json_t *nodes, int64_t id)
{
    id = id == 0 ? mu_field_number(nodes, "id") : id;
    mu_field_foreach(one, nodes, "nodes") {
        if (mu_field_number(one, "id") == id) {
            node_print(tool, id, mu_field_text(one, "name"));
            return MU_PCMK_OK;
        }
    }
    mu_pcmk_result_error_unprefixed(tool, "Node is not known to cluster");
    return mu_pcmk_is_v3() ? NO_HOST : MU_PCMK_NOT_THERE;
}

static void
quorum_print(struct mu_tool *tool, bool is_quorate)
{
    mu_pcmk_result_info(tool, "%d", is_quorate);
    if (mu_pcmk_result_wants_xml()) {
        mu_pcmk_result_print_element(
            tool, "cluster-info", (const char *[]){"quorum", is_quorate ? "true" : "false", NULL},
            NULL);
    }
}

static int
forget(struct mu_cib_edit *edit, void *context)
{
    struct mu_report report;

    mu_report_init(&report, &edit->tool->arena);
    /* A remote node whose connection has been deleted usually has no entry. */
    return mu_edit_node_delete(edit->doc, context, &report) &&
                   !(edit->tool->is_forced && report.count > 0 &&
                     report.items[0].code == MU_CODE_MISSING)
               ? mu_tool_fail(edit->tool, "%s",
                              report.count > 0 ? report.items[0].message
                                               : "refused")
               : MU_TOOL_OK;
}

/* Removes what is configured for a node that has left for good; with --force of
 * one that is there, too. */
static int
remove_node(struct mu_tool *tool, const json_t *nodes, const char *name)
{
    const json_t *node = mu_pcmk_find_node(nodes, name);

    if (mu_pcmk_is_v3() && !tool->is_forced) {
        return mu_pcmk_result_error(tool, MU_PCMK_USAGE, "--remove requires --force");
    }
    if (mu_field_is_true(node, "member") && !tool->is_forced) {
        (void)fprintf(stderr,
                      "crm_node: cannot remove node \"%s\": it is an active "
                      "member; stop the cluster on that node first, or use "
                      "--force\n",
                      name);
        return MU_PCMK_ERROR;
    }
    return mu_pcmk_exit_of(
        mu_cib_edit_run(tool, forget, mu_arena_strdup(&tool->arena, name)));
}

const struct option mu_pcmk_node_options[] = {
    {"name", no_argument, NULL, 'n'},
    {"name-for-id", required_argument, NULL, 'N'},
    {"id", no_argument, NULL, 'i'},
    {"cluster-id", no_argument, NULL, 'i'},
    {"list", no_argument, NULL, 'l'},
    {"partition", no_argument, NULL, 'p'},
    {"quorum", no_argument, NULL, 'q'},
    {"quiet", no_argument, NULL, 'Q'},
    {"remove", required_argument, NULL, 'R'},
    {"force", no_argument, NULL, 'f'},
    {"corosync", no_argument, NULL, 'C'},
    MU_PCMK_RESULT_OPTIONS,
    {NULL, 0, NULL, 0},
};

static void
list(struct mu_tool *tool, const json_t *nodes, bool is_partition)
{
    const char *separator = "";
    struct mu_text_buffer xml;

    mu_text_buffer_init(&xml, &tool->arena);
    mu_field_foreach(one, nodes, "nodes") {
        const char *name = mu_field_text(one, "name");
        /* This node is in its own partition while it waits for the others, too. */
        bool is_member = mu_field_is_true(one, "member") ||
                         mu_field_number(one, "id") == mu_field_number(nodes, "id");
        const char *id = mu_text_make(&tool->arena, "%lld", (long long)mu_field_number(one, "id"));
        const char *state = is_member ? "member" : "lost";

        if (mu_status_fold_is_remote(one) || (is_partition && !is_member)) {
            continue;
        }
        if (mu_pcmk_result_wants_xml()) {
            mu_pcmk_result_add_element(
                &xml, 2, "node", (const char *[]){"id", id, "name", name, "state", state, NULL},
                NULL);
        } else if (is_partition) {
            (void)printf("%s%s", separator, name);
            separator = " ";
        } else {
            (void)printf("%s %s %s\n", id, name, state);
        }
    }
    if (mu_pcmk_result_wants_xml()) {
        mu_output_xml(mu_pcmk_xml_wrap(&tool->arena, 1, "nodes", NULL, xml.data));
    } else if (is_partition) {
        (void)puts(mu_pcmk_is_v3() ? "" : separator);
    }
}

int
mu_pcmk_node_run(struct mu_tool *tool, int argc, char **argv)
{
    const char *id = NULL;
    json_auto_t *nodes = NULL;
    int what = 0;
    int code;
    int c;

    while ((c = mu_pcmk_result_getopt(tool, argc, argv,
                                      mu_pcmk_node_options)) != -1) {
        if (c == '?') {
            return MU_PCMK_USAGE;
        }
        tool->is_forced |= c == 'f';
        if (strchr("nNilpqR", c)) {
            what = c; /* The last one counts: agents say -l -p. */
            id = c == 'N' || c == 'R' ? optarg : id;
        }
    }
    if (what == 0) {
        (void)fprintf(stderr, "crm_node: specify -n, -N ID, -i, -l, -p or -q\n");
        return MU_PCMK_USAGE;
    }
    if (what == 'n' && mu_pcmk_transient_target_node(NULL)) {
        node_print(tool, 0, mu_pcmk_transient_target_node(NULL));
        return MU_PCMK_OK;
    }
    code = mu_pcmk_nodes(tool, &nodes);
    if (code) {
        return code;
    }
    switch (what) {
    case 'n':
        node_print(tool, mu_field_number(nodes, "id"), mu_field_text_or(nodes, "local", ""));
        break;
    case 'R':
        code = remove_node(tool, nodes, id);
        break;
    case 'N':
        code = name_of(tool, nodes, mu_value_number(id, -1));
        break;
    case 'i':
        node_print(tool, mu_field_number(nodes, "id"), NULL);
        break;
    case 'q':
        quorum_print(tool, mu_field_is_true(nodes, "quorate"));
        break;
    default:
        list(tool, nodes, what == 'p');
        break;
    }
    return code;
}
