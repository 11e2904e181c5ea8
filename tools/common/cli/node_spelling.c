/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/cli/node_spelling.h"

#include <string.h>
#include <sys/stat.h>

#include "base/text.h"
#include "client/connection.h"
#include "doc/doc.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/field.h"
#include "tools/common/config/xml.h"

enum { TIMEOUT_MS = 2000 };

/* Returns the daemon's result, or null. */
static json_t *
daemon_request(const char *name)
{
    json_auto_t *request = json_pack("{s:s}", "request", name);
    struct mu_errbuf err = {0};
    struct mu_connection *ipc;
    json_t *answer = NULL;
    json_t *result = NULL;

    if (!mu_connection_open(NULL, TIMEOUT_MS, &ipc, &err)) {
        if (!mu_connection_request_json(ipc, request, TIMEOUT_MS, &answer, &err)) {
            result = json_incref(json_object_get(answer, "result"));
            json_decref(answer);
        }
        mu_connection_close(ipc);
    }
    return result;
}

/* Returns the CIB, or null. A pipe is left for the command to read. */
static struct mu_doc *
cib_read(struct mu_tool *tool)
{
    json_auto_t *result = tool->file ? NULL : daemon_request("cib");
    const char *xml = mu_field_text(result, "xml");
    size_t size = xml ? strlen(xml) : 0;
    struct stat file;
    char *text;

    if (tool->file && strcmp(tool->file, "-") != 0 && stat(tool->file, &file) == 0 &&
        S_ISREG(file.st_mode) && !mu_tool_read_file(tool, tool->file, &text, &size)) {
        xml = text;
    }
    return xml ? mu_xml_parse(mu_tool_span(xml, size)) : NULL;
}

/* Returns the nodes of 'cib' (may be null) as the request "nodes" lists them.
 */
static json_t *
cib_nodes_list(const struct mu_doc *cib)
{
    const struct mu_doc_element *top = cib ? mu_doc_root(cib) : NULL;
    json_t *nodes = json_array();

    MU_DOC_FOREACH_IN_TREE(one, top)
    {
        if (mu_doc_is(one, "node")) {
            (void)json_array_append_new(nodes,
                                        json_pack("{s:s?}", "name", mu_doc_get(one, "uname")));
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

    mu_field_foreach(one, nodes, "nodes")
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

/* What is fetched at most once, and only if a name needs it. */
struct lookup {
    bool is_fetched;
    json_t *nodes;
    struct mu_doc *cib;
};

/* Returns the cluster's spelling of 'name', or null to leave it. 'may_be_id'
 * tells whether a resource may stand there instead. */
static char *
name_correct(struct mu_tool *tool, struct lookup *lookup, const char *name, bool may_be_id)
{
    const char *spelling;

    if (!lookup->is_fetched) {
        lookup->is_fetched = true;
        lookup->cib = tool->file ? cib_read(tool) : NULL;
        lookup->nodes = tool->file ? cib_nodes_list(lookup->cib) : daemon_request("nodes");
    }
    spelling = spelling_find(lookup->nodes, name);
    if (spelling && may_be_id && !lookup->cib) {
        lookup->cib = cib_read(tool);
    }
    if (!spelling || (may_be_id && (!lookup->cib || mu_doc_find(mu_doc_root(lookup->cib), name)))) {
        return NULL;
    }
    return mu_arena_strdup(&tool->arena, spelling);
}

void
mu_node_spelling_correct(struct mu_tool *tool, const struct mu_tool_command *command, int argc,
                         char **argv)
{
    const char *synopsis = command->synopsis;
    bool has_nodes = !command->is_statement && strstr(synopsis, "NODE");
    /* Names and values follow a leading NODE. */
    bool is_first_only = strncmp(synopsis, "NODE ", strlen("NODE ")) == 0;
    struct lookup lookup = {0};

    for (size_t i = 0; i < tool->given.count; i++) {
        struct mu_tool_given *given = &tool->given.items[i];
        const char *spelling = given->option->kind == MU_ARGUMENT_NODE
                                   ? name_correct(tool, &lookup, given->text, false)
                                   : NULL;

        given->text = spelling ? spelling : given->text;
    }
    for (int i = 0; has_nodes && i < argc - tool->rest_count && (i == 0 || !is_first_only); i++) {
        char *spelling = name_correct(tool, &lookup, argv[i], strstr(synopsis, "RESOURCE") != NULL);

        argv[i] = spelling ? spelling : argv[i];
    }
    json_decref(lookup.nodes);
    mu_doc_free(lookup.cib);
}
