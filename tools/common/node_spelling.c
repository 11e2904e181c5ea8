/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/node_spelling.h"

#include <string.h>
#include <sys/stat.h>

#include "base/text.h"
#include "client/connection.h"
#include "doc/doc.h"
#include "tools/common/field.h"

enum { TIMEOUT_MS = 2000 };

#define NODE_OPTION "--node"

/* Returns the daemon's result, or null. */
static json_t *
ask(const char *name)
{
    json_t *request = json_pack("{s:s}", "request", name);
    struct mu_errbuf err = {0};
    struct mu_connection *ipc;
    json_t *answer = NULL;
    json_t *result = NULL;

    if (!mu_connection_open(NULL, TIMEOUT_MS, &ipc, &err)) {
        if (!mu_connection_ask(ipc, request, TIMEOUT_MS, &answer, &err)) {
            result = json_incref(json_object_get(answer, "result"));
            json_decref(answer);
        }
        mu_connection_close(ipc);
    }
    json_decref(request);
    return result;
}

/* Returns the CIB, or null. A pipe is left for the command to read. */
static struct mu_doc *
cib_read(struct mu_tool *tool)
{
    json_t *result = tool->file ? NULL : ask("cib");
    const char *xml = mu_field_text(result, "xml");
    size_t size = xml ? strlen(xml) : 0;
    struct mu_errbuf err = {0};
    struct mu_doc *doc = NULL;
    struct stat file;
    char *text;

    if (tool->file && strcmp(tool->file, "-") != 0 &&
        stat(tool->file, &file) == 0 && S_ISREG(file.st_mode) &&
        !mu_tool_read_file(tool, tool->file, &text, &size)) {
        xml = text;
    }
    if (xml && mu_doc_parse((struct mu_span){(const unsigned char *)xml, size},
                            &doc, &err)) {
        doc = NULL;
    }
    json_decref(result);
    return doc;
}

/* Returns the nodes of 'cib' (may be null) as the request "nodes" lists them.
 */
static json_t *
nodes_of(const struct mu_doc *cib)
{
    const struct mu_doc_element *top = cib ? mu_doc_root(cib) : NULL;
    json_t *nodes = json_array();

    for (const struct mu_doc_element *one = top; one;
         one = mu_doc_walk(one, top)) {
        if (mu_doc_is(one, "node")) {
            (void)json_array_append_new(
                nodes, json_pack("{s:s?}", "name", mu_doc_get(one, "uname")));
        }
    }
    return json_pack("{s:o}", "nodes", nodes);
}

/* Returns the only node whose name differs from 'name' in case alone, or null.
 */
static const char *
spelling_find(const json_t *nodes, const char *name)
{
    const char *found = NULL;
    const json_t *one;
    size_t i;

    json_array_foreach(json_object_get(nodes, "nodes"), i, one)
    {
        const char *own = mu_field_text(one, "name");

        if (own && mu_text_casecmp(own, name) == 0) {
            if (found || strcmp(own, name) == 0) {
                return NULL;
            }
            found = own;
        }
    }
    return found;
}

/* Returns where a node's name may start in argument 'i', or null.
 * '*ret_may_be_id' tells whether a resource may stand there instead. */
static const char *
name_locate(const struct mu_tool_command *command, char **argv, int i,
            bool *ret_may_be_id)
{
    const char *usage = command->usage ? command->usage : "";

    *ret_may_be_id = false;
    if (command->details && strstr(command->details, NODE_OPTION " NODE")) {
        if (strncmp(argv[i], NODE_OPTION "=", sizeof(NODE_OPTION)) == 0) {
            return argv[i] + sizeof(NODE_OPTION);
        }
        if (i > 0 && strcmp(argv[i - 1], NODE_OPTION) == 0) {
            return argv[i];
        }
    }
    /* Names and values follow a leading NODE. */
    if (argv[i][0] == '-' || command->has_own_words || !strstr(usage, "NODE") ||
        (i > 0 && strncmp(usage, "NODE ", strlen("NODE ")) == 0)) {
        return NULL;
    }
    *ret_may_be_id = strstr(usage, "RESOURCE") != NULL;
    return argv[i];
}

void
mu_node_spelling_correct(struct mu_tool *tool,
                         const struct mu_tool_command *command, int argc,
                         char **argv)
{
    struct mu_doc *cib = NULL;
    json_t *nodes = NULL;

    for (int i = 0; i < argc - tool->rest_count; i++) {
        bool may_be_id;
        const char *name = name_locate(command, argv, i, &may_be_id);
        const char *spelling;

        if (!name) {
            continue;
        }
        if (!nodes) {
            cib = tool->file ? cib_read(tool) : NULL;
            nodes = tool->file ? nodes_of(cib) : ask("nodes");
        }
        if (!nodes) {
            break;
        }
        spelling = spelling_find(nodes, name);
        if (spelling && may_be_id && !cib) {
            cib = cib_read(tool);
        }
        if (spelling &&
            (!may_be_id || (cib && !mu_doc_find(mu_doc_root(cib), name)))) {
            argv[i] = mu_text_make(&tool->arena, "%.*s%s",
                                   (int)(name - argv[i]), argv[i], spelling);
        }
    }
    json_decref(nodes);
    mu_doc_free(cib);
}
