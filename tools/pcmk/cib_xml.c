/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/pcmk/cib_xml.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/digest.h"
#include "cib/cib_pin.h"
#include "model/cib_pacemaker3.h"
#include "model/names.h"
#include "tools/common/cli/output.h"
#include "tools/common/config/cib_file.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/pcmk.h"

enum { EXIT_SOFTWARE = 70 };

/* Attributes that are left out of a versioned digest. */
static const char *const unsummed[] = {"crm-debug-origin", "cib-last-written", "update-origin",
                                       "update-client", "update-user"};

struct mu_doc *
mu_pcmk_xml_read(struct mu_tool *tool, const char *text, const char *path)
{
    struct mu_errbuf err = {0};
    size_t size = text ? strlen(text) : 0;
    struct mu_doc *doc = NULL;
    char *content = NULL;

    if (!text && (!path || (strcmp(path, "-") != 0 && access(path, F_OK) != 0) ||
                  mu_tool_read_text(tool, path, &content, &size))) {
        return NULL;
    }
    if (size > 0 && mu_doc_parse(mu_tool_span((text ? text : content), size), &doc, &err)) {
        (void)mu_tool_fail_errbuf(tool, text ? "the XML" : path, &err);
        return NULL;
    }
    return doc;
}

void
mu_pcmk_xml_print(struct mu_tool *tool, const struct mu_doc_element *top)
{
    mu_output_xml(mu_cib_file_format_xml(&tool->arena, top, true));
}

struct mu_doc *
mu_pcmk_xml_make_empty_cib(int64_t epoch)
{
    struct mu_doc *doc = mu_cib_request_make_empty_cib(epoch);
    struct mu_doc_element *root = mu_doc_edit(doc, mu_doc_root(doc));

    if (mu_pcmk_is_v3()) {
        mu_doc_set(root, "crm_feature_set", MU_CIB_PACEMAKER3_FEATURE_SET);
        mu_doc_set(root, "validate-with", "pacemaker-4.0");
    }
    return doc;
}

const char *
mu_pcmk_xml_digest(struct mu_tool *tool, const struct mu_doc *doc, const char *feature_set)
{
    bool is_versioned = feature_set && mu_text_natural_cmp(feature_set, "3.0.5") >= 0;
    char *digest = mu_arena_new(&tool->arena, char, MU_DIGEST_TEXT_SIZE);
    MU_XML_AUTO struct mu_doc *copy = mu_doc_copy(doc);
    struct mu_doc_element *root = mu_doc_edit(copy, mu_doc_root(copy));
    const char *text;

    for (struct mu_doc_element *one = root; one && is_versioned; one = mu_doc_walk(one, root)) {
        for (size_t i = 0; i < sizeof(unsummed) / sizeof(unsummed[0]); i++) {
            mu_doc_unset(one, unsummed[i]);
        }
    }
    text = mu_cib_file_format_xml(&tool->arena, root, false);
    text = is_versioned ? text : mu_text_make(&tool->arena, " %s\n", text);
    mu_digest_md5_text(text, strlen(text), digest);
    return digest;
}

bool
mu_pcmk_xml_matches_digest(struct mu_tool *tool, const struct mu_doc *doc,
                           const struct mu_doc *patch)
{
    const char *expected = mu_doc_get(mu_doc_root(patch), "digest");
    const char *feature_set = mu_doc_get(mu_doc_root(doc), "crm_feature_set");

    return !expected || mu_text_casecmp(expected, mu_pcmk_xml_digest(tool, doc, feature_set)) == 0;
}

struct mu_pcmk_outcome
mu_pcmk_xml_outcome_from_code(int code)
{
    return (struct mu_pcmk_outcome){.code = mu_pcmk_exit_of(code),
                                    .reason = mu_cib_file_strerror(code)};
}

struct mu_pcmk_outcome
mu_pcmk_xml_outcome_from_errno(int error)
{
    switch (error) {
    case -ENXIO:
        return mu_pcmk_xml_outcome_from_code(MU_CIB_FILE_MISSING);
    case -ESTALE:
        return mu_pcmk_xml_outcome_from_code(MU_CIB_FILE_OLD);
    case -EEXIST:
        return (struct mu_pcmk_outcome){MU_PCMK_EXISTS, "File exists", false};
    case -EINVAL:
        return (struct mu_pcmk_outcome){EXIT_SOFTWARE, "Invalid argument", false};
    case -EAGAIN:
        return (struct mu_pcmk_outcome){
            MU_PCMK_ERROR, "Application of update diff failed, requesting full refresh", false};
    default:
        return (struct mu_pcmk_outcome){MU_PCMK_ERROR, "Application of update diff failed", false};
    }
}

static enum mu_cib_edit_touched
changed_section(const struct mu_doc_element *element)
{
    if (mu_xml_find_ancestor(element, "configuration")) {
        return MU_CIB_EDIT_CONFIGURATION;
    }
    return element ? MU_CIB_EDIT_STATUS : MU_CIB_EDIT_NOTHING;
}

static struct mu_pcmk_outcome
request_apply_to_file(struct mu_tool *tool, struct mu_cib_request *request)
{
    struct mu_cib_edit edit = {.tool = tool};
    struct mu_pcmk_outcome outcome = mu_pcmk_xml_outcome_from_code(mu_cib_file_open(&edit, true));
    bool is_patch = request->kind == MU_CIB_REQUEST_PATCH;
    int error;

    if (outcome.code) {
        outcome.is_unopened = true;
        return outcome;
    }
    request->is_v3 = mu_pcmk_is_v3();
    error = mu_cib_request_apply(&tool->arena, edit.doc, request);
    if (!error && is_patch && !mu_pcmk_xml_matches_digest(tool, edit.doc, request->input)) {
        error = -EBADMSG;
    }
    /* Pacemaker 2.1 keeps the epoch when --allow-create appends its input. */
    edit.touched = request->touched && !request->is_v3 && request->kind != MU_CIB_REQUEST_REPLACE
                       ? MU_CIB_EDIT_MINOR
                       : changed_section(request->touched);
    edit.is_replacement = is_patch || request->kind == MU_CIB_REQUEST_REPLACE;
    outcome = error ? mu_pcmk_xml_outcome_from_errno(error)
                    : mu_pcmk_xml_outcome_from_code(mu_cib_file_commit(&edit));
    /* Pacemaker 2.1 names the element only to a user without any permission. */
    if (!error && (request->is_v3 || outcome.code != MU_PCMK_NO_RIGHT ||
                   mu_cib_access_has_permissions(mu_cib_file_get_permissions(tool, edit.stored)))) {
        request->subject = NULL;
    }
    mu_cib_edit_close(&edit);
    return outcome;
}

struct live {
    struct mu_cib_request *request;
    struct mu_pcmk_outcome outcome;
};

static bool
changes_status(const struct mu_cib_request *request)
{
    const struct mu_doc_element *change = request->kind == MU_CIB_REQUEST_PATCH && request->input
                                              ? mu_doc_first(mu_doc_root(request->input))
                                              : NULL;

    for (; change; change = mu_doc_next(change)) {
        const char *path = mu_doc_get(change, "path");

        if (path && strncmp(path, "/cib/status", strlen("/cib/status")) == 0) {
            return true;
        }
    }
    return mu_text_equal_or_null(request->scope, "status");
}

static int
request_apply_to_cluster(struct mu_cib_edit *edit, void *context)
{
    struct live *live = context;
    struct mu_doc *before = mu_doc_copy(edit->doc);
    struct mu_doc_element *root = mu_doc_edit(before, mu_doc_root(before));
    const struct mu_doc_element *after;
    int error = mu_cib_request_apply(&edit->tool->arena, edit->doc, live->request);

    /* The cluster writes the attributes of <cib>, regardless of the request. */
    after = mu_doc_first(mu_doc_root(edit->doc));
    if (!error && (!mu_doc_is(after, "configuration") || mu_doc_next(after))) {
        error = -ENXIO;
    }
    if (error) {
        live->outcome = mu_pcmk_xml_outcome_from_errno(error);
        mu_doc_free(before);
        return MU_TOOL_FAILED;
    }
    while (mu_doc_first(root)) {
        mu_doc_remove(mu_doc_first(root));
    }
    mu_doc_append(root, mu_doc_make_copy(before, after));
    mu_doc_free(edit->doc);
    edit->doc = before;
    edit->is_replacement = live->request->kind == MU_CIB_REQUEST_REPLACE;
    return MU_TOOL_OK;
}

struct mu_pcmk_outcome
mu_pcmk_xml_apply_request(struct mu_tool *tool, struct mu_cib_request *request)
{
    struct live live = {.request = request};
    const struct mu_doc *given = request->input;
    MU_XML_AUTO struct mu_doc *pinned = NULL;
    int code;

    if (tool->file) {
        return request_apply_to_file(tool, request);
    }
    if (changes_status(request)) {
        return (struct mu_pcmk_outcome){MU_PCMK_ERROR,
                                        "the status of a cluster cannot be "
                                        "edited; use crm_attribute -l reboot, "
                                        "crm_ticket or crm_resource --cleanup",
                                        false};
    }
    request->is_live = true;
    if (given && mu_cib_pacemaker3_is_required(mu_doc_root(given)) &&
        request->kind != MU_CIB_REQUEST_DELETE) {
        pinned = mu_doc_copy(given);
        (void)mu_cib_pin_defaults(&tool->arena, pinned);
        request->input = pinned;
    }
    code = mu_cib_edit_run(tool, request_apply_to_cluster, &live);
    request->input = given;
    request->subject = pinned ? NULL : request->subject;
    if (!live.outcome.code) {
        request->subject = NULL;
        live.outcome.code = code == MU_TOOL_FAILED ? MU_PCMK_INVALID : mu_pcmk_exit_of(code);
    }
    return live.outcome;
}
