/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/status/classic_run.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/field.h"
#include "base/time.h"
#include "doc/doc.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/tool_past.h"
#include "tools/common/client/client.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/cib_file.h"
#include "tools/common/config/read_cib.h"
#include "tools/common/config/xml.h"

static int make(struct mu_tool *tool, const char *thing, struct mu_span xml,
                struct mu_classic_origin *origin, struct mu_classic *classic);
static int print(struct mu_tool *tool, const struct mu_classic_call *call,
                 const struct mu_text_buffer *text);

struct mu_text_buffer
mu_classic_run_make_html(struct mu_tool *tool, const struct mu_classic_call *call,
                         const char *text)
{
    struct mu_text_buffer page;

    mu_text_buffer_init(&page, &tool->arena);
    mu_text_buffer_add(&page,
                       "%s<!DOCTYPE html>\n<html lang=\"en\"><head>"
                       "<meta charset=\"utf-8\">",
                       call->has_cgi_head ? "Content-Type: text/html\n\n"
                                          : "");
    if (call->is_kept) {
        mu_text_buffer_add(
            &page, "<meta http-equiv=\"refresh\" content=\"%" PRId64 "\">",
            call->interval_ms / 1000);
    }
    if (call->style) {
        mu_text_buffer_add(&page, "<link rel=\"stylesheet\" href=\"");
        mu_doc_write_value(call->style, &page);
        mu_text_buffer_add(&page, "\">");
    }
    mu_text_buffer_add(&page, "<title>");
    mu_doc_write_value(call->title ? call->title : "Cluster Status", &page);
    mu_text_buffer_add(&page, "</title></head>\n<body><pre>\n");
    for (const char *at = mu_text_clean(&tool->arena, text, MU_TEXT_LINES); *at;
         at++) {
        const char *escaped = *at == '&'   ? "&amp;"
                              : *at == '<' ? "&lt;"
                              : *at == '>' ? "&gt;"
                                           : NULL;

        mu_text_buffer_append(&page, escaped ? escaped : at,
                              escaped ? strlen(escaped) : 1);
    }
    mu_text_buffer_add(&page, "</pre></body></html>\n");
    return page;
}

int
mu_classic_run(struct mu_tool *tool, const struct mu_classic_call *call)
{
    struct mu_classic classic;
    struct mu_text_buffer text;
    json_t *answer = NULL;
    int result = MU_TOOL_OK;
    int code = mu_classic_run_read(tool, &classic, &answer);

    if (code && !call->is_kept) {
        return code;
    }
    mu_text_buffer_init(&text, &tool->arena);
    if (code) {
        mu_text_buffer_add(&text, "The cluster manager on this node is not "
                                  "responding.\n");
    } else if (call->is_line) {
        result = mu_classic_text_write_line(&classic, &text);
    } else if (call->is_xml) {
        mu_classic_xml_write(&classic, &call->view, &text);
    } else {
        mu_classic_text_write(&classic, &call->view, &text);
    }
    if (!text.data) {
        mu_text_buffer_add(&text, "%s", "");
    }
    if (call->is_html) {
        text = mu_classic_run_make_html(tool, call, text.data);
    }
    code = print(tool, call, &text);
    json_decref(answer);
    return code ? code : result;
}

/* Reads what CIB_user may see. Failures of cib_file.h are not printed. */
static int
peer_file_read(struct mu_tool *tool, struct mu_classic_origin *origin,
               struct mu_classic *classic)
{
    struct mu_cib_edit edit;
    int code = mu_cib_edit_open(tool, true, &edit);

    if (!code) {
        mu_cib_file_warn_unvalidated(edit.doc);
        code = make(tool, tool->file, mu_cib_edit_before(&edit), origin, classic);
        mu_cib_edit_close(&edit);
    }
    return code;
}

int
mu_classic_run_read(struct mu_tool *tool, struct mu_classic *classic,
                    json_t **ret_answer)
{
    struct mu_classic_origin origin = {.now_ms = mu_tool_past_or_now_ms(tool)};
    json_t *answer = NULL;
    const json_t *xml;
    char *text;
    size_t size;
    int code;

    *ret_answer = NULL;
    if (tool->file && tool->is_peer) {
        return peer_file_read(tool, &origin, classic);
    }
    if (tool->file) {
        code = mu_tool_read_text(tool, tool->file, &text, &size);
        if (code) {
            return code;
        }
        return make(tool, tool->file, mu_tool_span(text, size), &origin, classic);
    }
    code = mu_client_get(tool, "cib", &answer);
    if (code) {
        return code;
    }
    xml = json_object_get(answer, "xml");
    if (!json_is_string(xml)) {
        json_decref(answer);
        return mu_tool_fail(tool, "musterd did not return a configuration; run "
                                  "\"muster version\" to check that muster and "
                                  "musterd have the same version");
    }
    tool->is_status_hidden = mu_field_is_true(answer, "status_hidden");
    mu_snapshot_warn_hidden(tool);
    origin.is_live = true;
    origin.fencing = json_object_get(answer, "fencing");
    code = make(tool, "the reply from musterd",
                mu_tool_span(json_string_value(xml), json_string_length(xml)), &origin, classic);
    if (code) {
        json_decref(answer);
        return code;
    }
    *ret_answer = answer;
    return MU_TOOL_OK;
}

static const char *
copy(struct mu_arena *arena, const char *text)
{
    return text && *text ? mu_arena_strdup(arena, text) : NULL;
}

/* Reads who changed the configuration last, and when. */
static void
origin_read(struct mu_arena *arena, const struct mu_doc_element *root,
            struct mu_classic_origin *origin)
{
    origin->changed = copy(arena, mu_doc_get(root, "cib-last-written"));
    origin->user = copy(arena, mu_doc_get(root, "update-user"));
    origin->client = copy(arena, mu_doc_get(root, "update-client"));
    origin->node = copy(arena, mu_doc_get(root, "update-origin"));
    if (origin->changed &&
        mu_time_parse(origin->changed, &origin->changed_ms)) {
        origin->changed_ms = 0;
    }
}

int
mu_classic_run_make(struct mu_arena *arena, struct mu_classic_origin *origin,
                    struct mu_classic *classic, struct mu_errbuf *err)
{
    struct mu_snapshot *snapshot = NULL;
    MU_XML_AUTO struct mu_doc *doc = NULL;
    struct mu_status *status;
    int error = mu_read_cib(arena, origin->xml, origin->now_ms, MU_CONFIG_LENIENT,
                            &snapshot, err);

    error = error ? error : mu_doc_parse(origin->xml, &doc, err);
    if (!error) {
        /* What has expired by now has, whenever the file was written. */
        snapshot->now_ms = origin->now_ms;
        /* Pacemaker has no pause: such nodes are shown as unclean. */
        status = mu_arena_copy(arena, snapshot->status, sizeof(*status));
        status->is_remote_fencing_paused = false;
        snapshot->status = status;
        origin_read(arena, mu_doc_root(doc), origin);
        mu_classic_make(classic, arena, snapshot, doc, origin);
    }
    return error;
}

static int
make(struct mu_tool *tool, const char *thing, struct mu_span xml,
     struct mu_classic_origin *origin, struct mu_classic *classic)
{
    struct mu_errbuf err = {0};

    origin->xml = xml;
    return mu_classic_run_make(&tool->arena, origin, classic, &err)
               ? mu_tool_fail_errbuf(tool, thing, &err)
               : MU_TOOL_OK;
}

static int
print(struct mu_tool *tool, const struct mu_classic_call *call,
      const struct mu_text_buffer *text)
{
    const char *path = call->output;

    if (!path) {
        if (call->is_xml) {
            mu_output_xml(text->data);
        } else {
            mu_output_print(text->data);
        }
        return MU_TOOL_OK;
    }
    return mu_tool_save(tool, path, text->data, text->length);
}
