/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_verify: checks a CIB against its schema, for the misconfigurations that
 * Pacemaker reports, and for what the cluster would refuse. */

#include "tools/pcmk/verify.h"

#include <stdio.h>
#include <string.h>

#include "cib/cib_schema.h"
#include "cib/cib_upgrade.h"
#include "model/config.h"
#include "tools/common/cli/output.h"
#include "tools/common/config/cib_file.h"
#include "tools/common/config/validate.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/cib_xml.h"
#include "tools/pcmk/pcmk.h"
#include "tools/pcmk/result.h"

/* From this many -V on: what cannot work, and all that looks wrong. Shells show
 * each line as an error, so the second is above what they ask for. */
enum { VERBOSE_FAULTS = 2, VERBOSE_ALL = 4 };

const struct option mu_pcmk_verify_options[] = {
    {"live-check", no_argument, NULL, 'L'},
    {"xml-file", required_argument, NULL, 'x'},
    {"xml-pipe", no_argument, NULL, 'p'},
    {"xml-text", required_argument, NULL, 'X'},
    {"save-xml", required_argument, NULL, 'S'},
    {"quiet", no_argument, NULL, 'q'},
    MU_PCMK_RESULT_OPTIONS,
    {NULL, 0, NULL, 0},
};

struct call {
    const char *file;
    const char *text;
    const char *saved; /* File for a copy, or null. */
    bool is_live;
    bool has_stdin;
    bool is_quiet;
};

/* Pacemaker 2.1 reports these on standard error in every format. */
static int
fail(struct mu_tool *tool, int code, const char *problem, const char *detail)
{
    if (mu_pcmk_is_v3()) {
        return mu_pcmk_result_error(tool, code, "%s%s", problem, detail);
    }
    (void)fprintf(stderr, "crm_verify: %s", problem);
    mu_output_write(stderr, detail);
    (void)fputc('\n', stderr);
    return code;
}

static int
source_read(struct mu_tool *tool, const struct call *call, struct mu_doc **ret_doc)
{
    struct mu_cib_edit edit;
    int code;

    if (call->is_live) {
        code = mu_cib_edit_open(tool, false, &edit);
        if (mu_cib_file_strerror(code) && mu_pcmk_is_v3()) {
            return fail(tool, mu_pcmk_report_v3_query_failure(tool, code),
                        "Verification failed: ", mu_cib_file_strerror(code));
        }
        if (mu_cib_file_strerror(code)) {
            return fail(tool, MU_PCMK_NO_INPUT, "CIB query failed: ", "Input file not available");
        }
        *ret_doc = code ? NULL : mu_doc_copy(edit.doc);
        mu_cib_edit_close(&edit);
        return code == MU_TOOL_NO_DAEMON ? MU_PCMK_NO_INPUT : mu_pcmk_exit_of(code);
    }
    if (!call->file && !call->text && !call->has_stdin) {
        return fail(tool, MU_PCMK_ERROR, "No configuration source specified.",
                    "  Use --help for usage information.");
    }
    *ret_doc =
        mu_pcmk_xml_read(tool, call->file ? NULL : call->text, call->file ? call->file : "-");
    if (*ret_doc) {
        return MU_PCMK_OK;
    }
    if (mu_pcmk_is_v3()) {
        return fail(tool, MU_PCMK_INVALID, "Verification failed: ", "Unable to parse CIB XML");
    }
    if (call->file) {
        return fail(tool, MU_PCMK_ERROR, "Couldn't parse input file: ", call->file);
    }
    return call->text ? fail(tool, MU_PCMK_ERROR, "Couldn't parse input string: ", call->text)
                      : fail(tool, MU_PCMK_ERROR, "Couldn't parse input from STDIN.", "");
}

/* Prints the warnings about valid but suspicious settings. */
static void
warnings_print(struct mu_tool *tool, const struct mu_doc *doc, unsigned verbosity)
{
    struct mu_agent_rules rules = {.arena = &tool->arena};
    struct mu_validate_options options = {.may_lack_agents = true};
    struct mu_report report;

    (void)(mu_validate_config(&rules, doc, &options, &report) != 0); /* It is in the report. */
    for (size_t i = 0; i < report.count; i++) {
        if (report.items[i].severity == MU_SEVERITY_ERROR || verbosity >= VERBOSE_ALL) {
            (void)fputs("(crm_verify) \twarning: ", stderr);
            mu_output_write(stderr, report.items[i].message);
            (void)fputc('\n', stderr);
        }
    }
}

static void
check(struct mu_tool *tool, struct mu_doc *doc, struct mu_pcmk_findings *findings)
{
    int schema = mu_cib_schema_doc_version(doc);
    struct mu_errbuf err = {0};
    const struct mu_config *config;
    bool is_refused;

    if (schema < (mu_pcmk_is_v3() ? MU_CIB_SCHEMA_4_0 : MU_CIB_SCHEMA_SUPPORTED)) {
        (void)mu_cib_upgrade_to(&tool->arena, doc,
                                mu_pcmk_is_v3() ? MU_CIB_SCHEMA_4_0 : MU_CIB_SCHEMA_LATEST);
    }
    is_refused = mu_config_read(&tool->arena, doc, MU_CONFIG_STRICT, &config, &err) != 0;
    if (!mu_cib_file_is_acceptable(tool, doc, is_refused ? NULL : &err)) {
        if (schema != MU_CIB_SCHEMA_UNKNOWN) {
            (void)mu_tool_fail_errbuf(tool, "the configuration", &err);
        }
        findings->has_error = true;
        if (!mu_pcmk_is_v3()) {
            mu_pcmk_verify_report_finding(findings, true, "main",
                                          "CIB did not pass schema validation");
        }
        return;
    }
    mu_cib_file_warn_unvalidated(doc);
    findings->has_warning |= schema == MU_CIB_SCHEMA_NONE && mu_pcmk_is_v3();
    mu_pcmk_verify_rules(findings, doc);
    if (is_refused && !findings->has_error) {
        findings->has_error = true;
        (void)mu_tool_fail_errbuf(tool, "the configuration", &err);
    } else if (!is_refused && findings->verbosity >= VERBOSE_FAULTS) {
        warnings_print(tool, doc, findings->verbosity);
    }
}

static int
verify(struct mu_tool *tool, const struct call *call, struct mu_doc *doc)
{
    struct mu_pcmk_findings findings = {
        .tool = tool, .arena = &tool->arena, .verbosity = mu_pcmk_result_verbosity()};

    mu_pcmk_dialect_select_for_cib(doc);
    findings.verbosity -= call->is_quiet && findings.verbosity > 0;
    if (!mu_doc_is(mu_doc_root(doc), "cib")) {
        return fail(tool, mu_pcmk_is_v3() ? MU_PCMK_INVALID : MU_PCMK_NO_CIB,
                    "This tool can only check complete configurations",
                    " (i.e. those starting with <cib>).");
    }
    if (call->saved) {
        const char *text = mu_cib_file_format_xml(&tool->arena, mu_doc_root(doc), true);
        int error = mu_tool_write_file(call->saved, text, strlen(text));

        if (error) {
            return fail(tool, MU_PCMK_CANNOT_CREATE, "Could not save the XML: ", strerror(-error));
        }
    }
    check(tool, doc, &findings);
    if (!findings.has_error && !findings.has_warning) {
        return MU_PCMK_OK;
    }
    if (mu_pcmk_is_v3() && findings.has_error) {
        mu_pcmk_verify_report_finding(&findings, true, "main",
                                      "CIB did not pass schema validation");
    }
    if (call->is_quiet) {
        return MU_PCMK_INVALID;
    }
    if (mu_pcmk_is_v3()) {
        mu_pcmk_result_error_unprefixed(
            tool, "Configuration invalid (with %s)%s", findings.has_error ? "errors" : "warnings",
            findings.verbosity == 0 && !mu_pcmk_result_wants_xml() ? " (-V may provide more detail)"
                                                                   : "");
        return MU_PCMK_INVALID;
    }
    return fail(tool, MU_PCMK_INVALID,
                findings.has_error ? "Errors found during check: config not valid"
                                   : "Warnings found during check: config may not be valid",
                findings.verbosity == 0 ? "\n-V may provide more details" : "");
}

int
mu_pcmk_verify_run(struct mu_tool *tool, int argc, char **argv)
{
    struct call call = {.is_live = false};
    MU_XML_AUTO struct mu_doc *doc = NULL;
    int code;
    int c;

    while ((c = mu_pcmk_result_getopt(tool, argc, argv, mu_pcmk_verify_options)) != -1) {
        if (c == '?') {
            return MU_PCMK_USAGE;
        }
        call.is_live |= c == 'L';
        call.is_quiet |= c == 'q';
        call.has_stdin |= c == 'p';
        call.file = c == 'x' ? optarg : call.file;
        call.text = c == 'X' ? optarg : call.text;
        call.saved = c == 'S' ? optarg : call.saved;
        mu_pcmk_dialect_select_for_file(c == 'x' ? optarg : NULL);
    }
    code = source_read(tool, &call, &doc);
    if (!code) {
        code = verify(tool, &call, doc);
    }
    return code;
}
