/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Graph: the configuration as a picture, in the language of Graphviz. */

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "tools/common/cli/output.h"
#include "tools/common/config/xml.h"
#include "tools/muster/cli/json_result.h"
#include "tools/muster/commands.h"

/* Returns 'word' as it stands between quotes: what users wrote must end neither
 * them nor the statement. */
static const char *
quoted(const struct mu_text_buffer *text, const char *word)
{
    struct mu_text_buffer told;

    if (!word || !word[strcspn(word, "\"\\")]) {
        return word ? word : "";
    }
    mu_text_buffer_init(&told, text->arena);
    for (; *word; word++) {
        mu_text_buffer_add(&told, "%s%c",
                           *word == '"' || *word == '\\' ? "\\" : "", *word);
    }
    return told.data;
}

static void
write_edge(const char *from, const char *to, const char *style,
           struct mu_text_buffer *text)
{
    mu_text_buffer_add(text, "  \"%s\" -> \"%s\" [%s];\n", quoted(text, from),
                       quoted(text, to), style);
}

/* A container is a frame around its members; those of a group follow each
 * other. The depth is that of the document, which is bounded. */
static void
write_resource(const struct mu_doc_element *resource, unsigned depth,
               struct mu_text_buffer *text)
{
    const char *id = quoted(text, mu_doc_get(resource, "id"));
    const char *before = NULL;

    if (mu_doc_is(resource, "primitive")) {
        const char *type = mu_doc_get(resource, "type");

        mu_text_buffer_add(text, "%*s\"%s\" [label=\"%s%s%s\"];\n",
                           (int)depth * 2, "", id, id, type ? "\\n" : "",
                           quoted(text, type));
        return;
    }
    mu_text_buffer_add(text,
                       "%*ssubgraph \"cluster_%s\" {\n%*slabel=\"%s %s\";\n"
                       "%*s\"%s\" [style=invis, height=0, width=0, "
                       "label=\"\"];\n",
                       (int)depth * 2, "", id, (int)depth * 2 + 2, "",
                       mu_doc_name(resource), id, (int)depth * 2 + 2, "", id);
    MU_DOC_FOREACH(one, resource) {
        if (!mu_doc_is(one, "primitive") && !mu_doc_is(one, "group")) {
            continue;
        }
        write_resource(one, depth + 1, text);
        if (before && mu_doc_is(resource, "group")) {
            mu_text_buffer_add(text, "%*s", (int)depth * 2, "");
            write_edge(before, mu_doc_get(one, "id"), "style=solid", text);
        }
        before = mu_doc_get(one, "id");
    }
    mu_text_buffer_add(text, "%*s}\n", (int)depth * 2, "");
}

/* From the last of a set to the first of the next, and along each. */
static void
write_sets(const struct mu_doc_element *one, const char *style,
           struct mu_text_buffer *text)
{
    const char *before = NULL;

    MU_DOC_FOREACH_NAMED(set, one, "resource_set") {
        MU_DOC_FOREACH_NAMED(member, set, "resource_ref") {
            if (before) {
                write_edge(before, mu_doc_get(member, "id"), style, text);
            }
            before = mu_doc_get(member, "id");
        }
    }
}

static void
write_constraint(const struct mu_doc_element *one, struct mu_text_buffer *text)
{
    const char *node = mu_doc_get(one, "node");
    const char *rsc = mu_doc_get(one, "rsc");
    const char *score = mu_doc_get(one, "score");

    if (mu_doc_is(one, "rsc_location") && node && rsc) {
        mu_text_buffer_add(text,
                           "  \"node %s\" [label=\"%s\", shape=box3d, "
                           "style=solid];\n",
                           quoted(text, node), quoted(text, node));
        write_edge(rsc, mu_text_make(text->arena, "node %s", node),
                   mu_text_make(text->arena,
                                "style=dotted, arrowhead=none, label=\"%s\"",
                                quoted(text, score)),
                   text);
    } else if (mu_doc_is(one, "rsc_order")) {
        if (mu_doc_get(one, "first") && mu_doc_get(one, "then")) {
            write_edge(mu_doc_get(one, "first"), mu_doc_get(one, "then"),
                       "style=solid", text);
        }
        write_sets(one, "style=solid", text);
    } else if (mu_doc_is(one, "rsc_colocation")) {
        const char *style = mu_text_make(
            text->arena, "style=dashed, arrowhead=none, label=\"%s\"",
            quoted(text, score));

        if (rsc && mu_doc_get(one, "with-rsc")) {
            write_edge(rsc, mu_doc_get(one, "with-rsc"), style, text);
        }
        write_sets(one, style, text);
    }
}

static void
write_graph(const struct mu_doc *cib, struct mu_text_buffer *text)
{
    const struct mu_doc_element *top =
        mu_doc_first_named(mu_doc_root(cib), "configuration");

    mu_text_buffer_add(text, "digraph configuration {\n"
                             "  compound=true;\n"
                             "  node [shape=box, style=rounded];\n");
    MU_DOC_FOREACH(one, mu_doc_first_named(top, "resources")) {
        if (!mu_doc_is(one, "template")) {
            write_resource(one, 1, text);
        }
    }
    MU_DOC_FOREACH(one, mu_doc_first_named(top, "constraints")) {
        write_constraint(one, text);
    }
    mu_text_buffer_add(text, "}\n");
}

int
mu_muster_graph_run(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_text_buffer text;
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    int code;

    if (argc > 0 && strcmp(argv[0], "dot") != 0) {
        return mu_tool_usage(tool,
                             "graph format \"%s\" is not supported; use "
                             "\"dot\"",
                             argv[0]);
    }
    if (argc > 2) {
        return mu_tool_usage(tool,
                             "image format \"%s\" is not supported; use \"%s "
                             "configure graph dot | dot -T%s\"",
                             argv[2], tool->program, argv[2]);
    }
    code = mu_cib_edit_open(tool, false, &edit);
    if (code) {
        return code;
    }
    mu_text_buffer_init(&text, &tool->arena);
    write_graph(edit.doc, &text);
    if (argc < 2 || strcmp(argv[1], "-") == 0) {
        return mu_json_result_print_text(tool, "dot", text.data);
    }
    return mu_tool_save(tool, argv[1], text.data, text.length);
}
