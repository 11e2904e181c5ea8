/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_error: describes an exit code or a library error code. */

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "model/names.h"
#include "tools/pcmk/pcmk.h"
#include "tools/pcmk/result.h"

const struct option mu_pcmk_error_options[] = {
    {"name", no_argument, NULL, 'n'}, {"list", no_argument, NULL, 'l'},
    {"exit", no_argument, NULL, 'X'}, {"rc", no_argument, NULL, 'r'},
    MU_PCMK_RESULT_OPTIONS,           {NULL, 0, NULL, 0},
};

enum family { LEGACY, RETURN, EXIT };

enum { SIGNALLED = 128, CODE_MAX = 255, V2_RETURN_MIN = -1033, LEGACY_SCHEMA_UNCHANGED = 211 };

/* Return codes of Pacemaker's libraries, as they appear in logs. */
static const struct {
    int code;
    int legacy_code; /* 0: none. */
    const char *name;
    const char *words;
} returns[] = {
    {-1039, 0, "compression", "Compression/decompression error"},
    {-1038, 0, "ns_resolution", "Nameserver resolution error"},
    {-1037, 0, "no_transaction", "No active transaction found"},
    {-1036, 0, "bad_xml_patch", "Bad XML patch format"},
    {-1035, 0, "bad_input", "Bad input value provided"},
    {-1034, 0, "disabled", "Disabled"},
    {-1033, 0, "duplicate_id", "Two or more XML elements have the same ID"},
    {-1032, 0, "unpack_error", "Unable to parse CIB XML"},
    {-1031, 0, "invalid_transition", "Cluster simulation produced invalid transition"},
    {-1030, 0, "graph_error", "Error writing graph file"},
    {-1029, 0, "dot_error", "Error writing dot(1) file"},
    {-1028, 0, "underflow", "Value too small to be stored in data type"},
    {-1027, 0, "no_input", "Input file not available"},
    {-1026, 0, "no_output", "Output message produced no output"},
    {-1025, 0, "after_range", "Result occurs after given range"},
    {-1024, 0, "within_range", "Result occurs within given range"},
    {-1023, 0, "before_range", "Result occurs before given range"},
    {-1022, 0, "undetermined", "Result undetermined"},
    {-1021, 0, "op_unsatisfied", "Not applicable under current conditions"},
    {-1020, 0, "ipc_pid_only", "IPC server process is active but not accepting connections"},
    {-1019, 0, "ipc_unresponsive", "IPC server is unresponsive"},
    {-1018, 0, "ipc_unauthorized", "IPC server is blocked by unauthorized process"},
    {-1017, 202, "no_quorum", "Operation requires quorum"},
    {-1016, 203, "schema_validation", "Update does not conform to the configured schema"},
    {-1015, 0, "schema_unchanged", "Schema is already the latest available"},
    {-1014, 204, "transform_failed", "Schema transform failed"},
    {-1013, 205, "old_data", "Update was older than existing configuration"},
    {-1012, 206, "diff_failed", "Application of update diff failed"},
    {-1011, 207, "diff_resync", "Application of update diff failed, requesting full refresh"},
    {-1010, 208, "cib_modified", "On-disk configuration was manually modified"},
    {-1009, 209, "cib_backup", "Could not archive previous configuration"},
    {-1008, 210, "cib_save", "Could not save new configuration to disk"},
    {-1007, 212, "cib_corrupt", "Could not parse on-disk configuration"},
    {-1006, 213, "multiple", "Resource active on multiple nodes"},
    {-1005, 214, "node_unknown", "Node not found"},
    {-1004, 215, "already", "Already in requested state"},
    {-1003, 216, "bad_nvpair", "Bad name/value pair given"},
    {-1002, 217, "unknown_format", "Unknown output format"},
    {-1001, 201, "error", "Error"},
};

/* Pacemaker's lists omit these errno values. */
static const char unlisted_names[] =
    "ELNRNG ENOCSI ENOANO EBFONT EADV ESRMNT EDOTDOT ETOOMANYREFS ENOTNAM "
    "ENAVAIL EOWNERDEAD ENOTRECOVERABLE ERFKILL EHWPOISON";

/* Of exit codes. */
static const struct {
    int code;
    const char *name;
    const char *words;
} exits[] = {
    {0, "CRM_EX_OK", "OK"},
    {1, "CRM_EX_ERROR", "Error occurred"},
    {2, "CRM_EX_INVALID_PARAM", "Invalid parameter"},
    {3, "CRM_EX_UNIMPLEMENT_FEATURE", "Unimplemented"},
    {4, "CRM_EX_INSUFFICIENT_PRIV", "Insufficient privileges"},
    {5, "CRM_EX_NOT_INSTALLED", "Not installed"},
    {6, "CRM_EX_NOT_CONFIGURED", "Not configured"},
    {7, "CRM_EX_NOT_RUNNING", "Not running"},
    {8, "CRM_EX_PROMOTED", "Promoted"},
    {9, "CRM_EX_FAILED_PROMOTED", "Failed in promoted role"},
    {64, "CRM_EX_USAGE", "Incorrect usage"},
    {65, "CRM_EX_DATAERR", "Invalid data given"},
    {66, "CRM_EX_NOINPUT", "Input file not available"},
    {67, "CRM_EX_NOUSER", "User does not exist"},
    {68, "CRM_EX_NOHOST", "Host does not exist"},
    {69, "CRM_EX_UNAVAILABLE", "Necessary service unavailable"},
    {70, "CRM_EX_SOFTWARE", "Internal software bug"},
    {71, "CRM_EX_OSERR", "Operating system error occurred"},
    {72, "CRM_EX_OSFILE", "System file not available"},
    {73, "CRM_EX_CANTCREAT", "Cannot create output file"},
    {74, "CRM_EX_IOERR", "I/O error occurred"},
    {75, "CRM_EX_TEMPFAIL", "Temporary failure, try again"},
    {76, "CRM_EX_PROTOCOL", "Protocol violated"},
    {77, "CRM_EX_NOPERM", "Insufficient privileges"},
    {78, "CRM_EX_CONFIG", "Invalid configuration"},
    {100, "CRM_EX_FATAL", "Fatal error occurred, will not respawn"},
    {101, "CRM_EX_PANIC", "System panic required"},
    {102, "CRM_EX_DISCONNECT", "Not connected"},
    {103, "CRM_EX_OLD", "Update was older than existing configuration"},
    {104, "CRM_EX_DIGEST", "Digest mismatch"},
    {105, "CRM_EX_NOSUCH", "No such object"},
    {106, "CRM_EX_QUORUM", "Quorum required"},
    {107, "CRM_EX_UNSAFE", "Operation not safe"},
    {108, "CRM_EX_EXISTS", "Requested item already exists"},
    {109, "CRM_EX_MULTIPLE", "Multiple items match request"},
    {110, "CRM_EX_EXPIRED", "Requested item has expired"},
    {111, "CRM_EX_NOT_YET_IN_EFFECT", "Requested item is not yet in effect"},
    {112, "CRM_EX_INDETERMINATE", "Could not determine status"},
    {113, "CRM_EX_UNSATISFIED", "Not applicable under current conditions"},
    {124, "CRM_EX_TIMEOUT", "Timeout occurred"},
    {190, "CRM_EX_DEGRADED", "Service is active but might fail soon"},
    {191, "CRM_EX_DEGRADED_PROMOTED", "Service is promoted but might fail soon"},
    {193, "CRM_EX_NONE", "No exit status available"},
};

enum { EXITS_COUNT = sizeof(exits) / sizeof(exits[0]) };

const char *
mu_pcmk_exit_words(int code)
{
    for (size_t i = 0; i < EXITS_COUNT; i++) {
        if (exits[i].code == code) {
            return exits[i].words;
        }
    }
    return code > SIGNALLED && code < CODE_MAX ? "Interrupted by signal" : "Unknown exit status";
}

struct meaning {
    const char *name; /* Null: the code is unknown. */
    const char *words;
};

static struct meaning
code_description_find(struct mu_arena *arena, enum family family, int code)
{
    const char *name;

    if (family == EXIT) {
        name = NULL;
        for (size_t i = 0; i < EXITS_COUNT; i++) {
            name = exits[i].code == code ? exits[i].name : name;
        }
        return (struct meaning){name, mu_pcmk_exit_words(code)};
    }
    code = family == LEGACY ? abs(code) : code;
    if (code == 0) {
        return (struct meaning){"pcmk_rc_ok", "OK"};
    }
    for (size_t i = 0; i < sizeof(returns) / sizeof(returns[0]); i++) {
        name = returns[i].name;
        if (family == RETURN && returns[i].code == code &&
            (mu_pcmk_is_v3() || code >= V2_RETURN_MIN)) {
            return (struct meaning){mu_text_make(arena, "pcmk_rc_%s", name), returns[i].words};
        }
        if (family == LEGACY && returns[i].legacy_code == code) {
            name = strcmp(name, "error") == 0 ? "generic" : name;
            return (struct meaning){mu_text_make(arena, "pcmk_err_%s", name), returns[i].words};
        }
    }
    if (family == LEGACY && code == LEGACY_SCHEMA_UNCHANGED && mu_pcmk_is_v3()) {
        return (struct meaning){NULL, "Schema is already the latest available"};
    }
    if (code < 0) {
        return (struct meaning){NULL, "Error"};
    }
    name = code == EDEADLK ? "EDEADLOCK" : strerrorname_np(code);
    return (struct meaning){name && !mu_names_is_among(name, unlisted_names) ? name : NULL,
                            strerror(code)};
}

static void
code_print(struct mu_tool *tool, enum family family, int code, bool has_name, bool is_list)
{
    struct meaning meaning = code_description_find(&tool->arena, family, code);
    const char *unknown = family == EXIT ? "CRM_EX_UNKNOWN" : "Unknown";
    const char *name = meaning.name ? meaning.name : unknown;
    bool is_long = is_list || mu_pcmk_result_verbosity() > 0;

    if (is_list && !meaning.name) {
        return;
    }
    if (mu_pcmk_result_wants_xml()) {
        mu_pcmk_result_print_element(
            tool, "result-code",
            (const char *[]){"code", mu_text_make(&tool->arena, "%d", code), "name",
                             has_name ? name : NULL, "description", meaning.words, NULL},
            NULL);
        return;
    }
    if (is_long) {
        (void)printf("%5d: ", code);
    }
    if (has_name) {
        (void)printf(is_long ? "%-26s  " : "%s - ", name);
    }
    (void)puts(meaning.words);
}

int
mu_pcmk_error_run(struct mu_tool *tool, int argc, char **argv)
{
    enum family family = LEGACY;
    bool has_name = false;
    bool is_list = false;
    int option;

    while ((option = mu_pcmk_result_getopt(tool, argc, argv, mu_pcmk_error_options)) != -1) {
        if (option == '?') {
            return MU_PCMK_USAGE;
        }
        has_name |= option == 'n';
        is_list |= option == 'l';
        if (option == 'X' || option == 'r') {
            family = option == 'X' ? EXIT : RETURN;
        }
    }
    if (is_list || optind == argc) {
        for (int code = family == RETURN ? returns[0].code : 0; code <= CODE_MAX; code++) {
            code_print(tool, family, code, has_name, true);
        }
        return MU_PCMK_OK;
    }
    for (; optind < argc; optind++) {
        char *end;
        long code = strtol(argv[optind], &end, 10);

        if (end == argv[optind] || code < -INT_MAX || code > INT_MAX) {
            return mu_pcmk_result_error(tool, MU_PCMK_USAGE,
                                        "'%s' is not a result code; see: crm_error --list",
                                        argv[optind]);
        }
        code_print(tool, family, (int)code, has_name, false);
    }
    return MU_PCMK_OK;
}
