/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_diff: makes the patch between two CIBs, or applies one. */

#include <errno.h>
#include <stdio.h>

#include "doc/doc_patch.h"
#include "tools/pcmk/cib_xml.h"
#include "tools/pcmk/pcmk.h"
#include "tools/pcmk/result.h"

static const char *const counters[] = {"admin_epoch", "epoch", "num_updates", NULL};

struct source {
    const char *value;
    bool is_text; /* Otherwise the value is a path. */
    struct mu_doc *doc;
};

struct call {
    struct source first;
    struct source second;
    bool is_patching;
    bool is_cib;
    bool has_no_version;
    bool has_stdin;
};

const struct option mu_pcmk_diff_options[] = {
    {"original", required_argument, NULL, 'o'},
    {"new", required_argument, NULL, 'n'},
    {"original-string", required_argument, NULL, 'O'},
    {"new-string", required_argument, NULL, 'N'},
    {"patch", required_argument, NULL, 'p'},
    {"no-version", no_argument, NULL, 'u'},
    {"cib", no_argument, NULL, 'c'},
    {"stdin", no_argument, NULL, 's'},
    MU_PCMK_COMMON_OPTIONS,
    {NULL, 0, NULL, 0},
};

static int
options_parse(struct mu_tool *tool, int argc, char **argv, struct call *call)
{
    int c;

    while ((c = mu_pcmk_result_getopt(tool, argc, argv, mu_pcmk_diff_options)) != -1) {
        if (c == '?') {
            return MU_PCMK_USAGE;
        }
        if (c == 'o' || c == 'O') {
            call->first.value = optarg;
        } else if (c == 'n' || c == 'N' || c == 'p') {
            call->second.value = optarg;
        }
        call->first.is_text |= c == 'O';
        call->second.is_text |= c == 'N';
        call->is_patching |= c == 'p';
        call->is_cib |= c == 'c';
        call->has_no_version |= c == 'u';
        call->has_stdin |= c == 's';
    }
    if (call->is_patching && call->has_no_version) {
        (void)fputs("warning: -u/--no-version ignored with -p/--patch\n", stderr);
    } else if (call->is_cib && call->has_no_version) {
        (void)fputs("error: -u/--no-version incompatible with -c/--cib\n", stderr);
        return MU_PCMK_USAGE;
    }
    return MU_PCMK_OK;
}

static void
source_read(struct mu_tool *tool, struct source *source, const char *ordinal, bool has_stdin)
{
    if (has_stdin && !source->is_text) {
        (void)fprintf(stderr, "Input %s XML fragment:", ordinal);
        source->value = "-";
    }
    source->doc = mu_pcmk_xml_read(tool, source->is_text ? source->value : NULL, source->value);
}

static int
patch_apply(struct mu_tool *tool, const struct call *call)
{
    struct mu_doc *doc = call->first.doc;
    const struct mu_doc *patch = call->second.doc;
    int error = call->is_cib ? mu_cib_request_patch_check_version(doc, patch, false) : 0;

    if (!error && (mu_doc_patch_apply_exact(&tool->arena, doc, patch, NULL) ||
                   !mu_pcmk_xml_matches_digest(tool, doc, patch))) {
        error = -EBADMSG;
    }
    if (error) {
        struct mu_pcmk_outcome outcome = mu_pcmk_xml_outcome_from_errno(error);

        (void)fprintf(stderr, "Could not apply patch: %s\n", outcome.reason);
        return outcome.code;
    }
    mu_pcmk_xml_print(tool, mu_doc_root(doc));
    return MU_PCMK_OK;
}

static void
version_add(struct mu_doc_element *version, const char *name, const struct mu_doc *cib)
{
    struct mu_doc_element *one = mu_doc_add(version, name);

    for (const char *const *counter = counters; *counter; counter++) {
        const char *value = mu_doc_get(mu_doc_root(cib), *counter);

        mu_doc_set(one, *counter, value ? value : "1");
    }
}

void
mu_pcmk_xml_add_patch_versions(struct mu_doc *patch, const struct mu_doc *from,
                               const struct mu_doc *to)
{
    struct mu_doc_element *version = mu_doc_make(patch, "version");

    version_add(version, "source", from);
    version_add(version, "target", to);
    mu_doc_insert_before(mu_doc_edit(patch, mu_doc_first(mu_doc_root(patch))), version);
}

/* Returns 1 when there is a difference. */
static int
patch_print(struct mu_tool *tool, const struct call *call)
{
    const struct mu_doc_element *from = mu_doc_root(call->first.doc);
    struct mu_doc *to = call->second.doc;
    struct mu_doc_element *root;
    struct mu_doc *patch;

    for (const char *const *name = counters; call->has_no_version && *name; name++) {
        if (mu_doc_get(from, *name)) {
            mu_doc_set(mu_doc_edit(to, mu_doc_root(to)), *name, mu_doc_get(from, *name));
        }
    }
    patch = mu_doc_patch_make_exact(&tool->arena, call->first.doc, to, !call->is_cib);
    if (!patch) {
        return MU_PCMK_OK;
    }
    root = mu_doc_edit(patch, mu_doc_root(patch));
    if (!call->has_no_version) {
        mu_pcmk_xml_add_patch_versions(patch, call->first.doc, to);
    }
    if (call->is_cib) {
        mu_doc_set(root, "digest",
                   mu_pcmk_xml_digest(tool, to, mu_doc_get(from, "crm_feature_set")));
    }
    mu_pcmk_xml_print(tool, root);
    mu_doc_free(patch);
    return MU_PCMK_ERROR;
}

int
mu_pcmk_diff_run(struct mu_tool *tool, int argc, char **argv)
{
    struct call call = {.is_patching = false};
    int code = options_parse(tool, argc, argv, &call);

    if (code) {
        return code;
    }
    source_read(tool, &call.first, "first", call.has_stdin);
    source_read(tool, &call.second, "second", call.has_stdin);
    mu_pcmk_dialect_select_for_cib(call.first.doc);
    if (!call.first.doc || !call.second.doc) {
        (void)fprintf(stderr, "Could not parse the %s XML fragment\n",
                      call.first.doc ? "second" : "first");
        code = MU_PCMK_NOT_XML;
    } else {
        code = call.is_patching ? patch_apply(tool, &call) : patch_print(tool, &call);
    }
    mu_doc_free(call.first.doc);
    mu_doc_free(call.second.doc);
    return code;
}
