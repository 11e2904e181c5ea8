/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_node: who are we, who is there? */

#include <getopt.h>
#include <stdio.h>
#include <string.h>

#include "crm/edit.h"
#include "tools/common/cli/field.h"
#include "tools/common/config/cib_edit.h"
#include "tools/common/status/status_fold.h"
#include "tools/pcmk/pcmk.h"
#include "tools/pcmk/result.h"
#include "tools/pcmk/transient.h"

static int
name_of(const json_t *nodes, const char *id)
{
    int code = MU_PCMK_NOT_THERE;

    mu_field_foreach(one, nodes, "nodes") {
        char text[32];

        (void)snprintf(text, sizeof(text), "%lld",
                       (long long)mu_field_number(one, "id"));
        if (strcmp(text, id) == 0) {
            (void)puts(mu_field_text(one, "name"));
            code = MU_PCMK_OK;
        }
    }
    if (code) {
        (void)fprintf(stderr, "Node is not known to cluster\n");
    }
    return code;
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
    MU_PCMK_COMMON_OPTIONS,
    {NULL, 0, NULL, 0},
};

static void
list(const json_t *nodes, bool is_partition)
{
    mu_field_foreach(one, nodes, "nodes") {
        const char *name = mu_field_text(one, "name");
        /* This node is in its own partition while it waits for the others, too. */
        bool is_member = mu_field_is_true(one, "member") ||
                         mu_field_number(one, "id") == mu_field_number(nodes, "id");

        if (mu_status_fold_is_remote(one)) {
            continue;
        }
        if (!is_partition) {
            (void)printf("%lld %s %s\n", (long long)mu_field_number(one, "id"),
                         name, is_member ? "member" : "lost");
        } else if (is_member) {
            (void)printf("%s ", name);
        }
    }
    if (is_partition) {
        (void)putchar('\n');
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
        (void)puts(mu_pcmk_transient_target_node(NULL));
        return MU_PCMK_OK;
    }
    code = mu_pcmk_nodes(tool, &nodes);
    if (code) {
        return code;
    }
    switch (what) {
    case 'n':
        (void)puts(mu_field_text_or(nodes, "local", ""));
        break;
    case 'R':
        code = remove_node(tool, nodes, id);
        break;
    case 'N':
        code = name_of(nodes, id);
        break;
    case 'i':
        (void)printf("%lld\n", (long long)mu_field_number(nodes, "id"));
        break;
    case 'q':
        (void)puts(mu_field_is_true(nodes, "quorate") ? "1" : "0");
        break;
    default:
        list(nodes, what == 'p');
        break;
    }
    return code;
}
