/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/pcmk/dialect.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "model/cib_pacemaker3.h"
#include "model/names.h"

enum { HEAD_SIZE = 2048, RC_PENDING = 193 };

static bool is_v3_selected;
static bool is_forced;

bool
mu_pcmk_is_v3(void)
{
    return is_v3_selected;
}

const char *
mu_pcmk_dialect_choose(const char *v2, const char *v3)
{
    return is_v3_selected ? v3 : v2;
}

const char *
mu_pcmk_dialect_get_api_version(void)
{
    return mu_pcmk_dialect_choose("2.25", "2.38");
}

const char *
mu_pcmk_dialect_format_rc(int32_t rc)
{
    static const char *const texts[] = {"OK",
                                        "Error occurred",
                                        "Invalid parameter",
                                        "Unimplemented",
                                        "Insufficient privileges",
                                        "Not installed",
                                        "Not configured",
                                        "Not running",
                                        "Promoted",
                                        "Failed in promoted role"};

    if (is_v3_selected && rc == RC_PENDING) {
        return "No exit status available";
    }
    return is_v3_selected && (size_t)rc < sizeof(texts) / sizeof(texts[0]) ? texts[rc]
                                                                           : mu_pcmk_names_rc(rc);
}

const char *
mu_pcmk_dialect_format_status(enum mu_op_status status)
{
    const char *text = status == MU_OP_STATUS_PENDING         ? "Pending"
                       : status == MU_OP_STATUS_DONE          ? "Done"
                       : status == MU_OP_STATUS_TIMEOUT       ? "Timed out"
                       : status == MU_OP_STATUS_NOT_SUPPORTED ? "Unsupported"
                                                              : NULL;

    return is_v3_selected && text ? text : mu_pcmk_names_status(status);
}

void
mu_pcmk_dialect_force(bool is_v3)
{
    is_v3_selected = is_v3;
    is_forced = true;
}

bool
mu_pcmk_dialect_is_forced_v3(void)
{
    return is_forced && is_v3_selected;
}

bool
mu_pcmk_dialect_refuses_option(const char *program, const char *name)
{
    static const char *const removed[][2] = {
        {NULL, "text-fancy xml-legacy xml-simple-list xml-substitute"},
        {"cibadmin", "host no-bcast"},
        {"crm_mon", "as-html disable-ncurses simple-status web-cgi"},
        {"crm_resource", "get-property set-property xml-file"},
    };

    for (size_t i = 0; mu_pcmk_dialect_is_forced_v3() && i < sizeof(removed) / sizeof(removed[0]);
         i++) {
        if ((!removed[i][0] || strcmp(removed[i][0], program) == 0) &&
            mu_names_is_among(name, removed[i][1])) {
            return true;
        }
    }
    return false;
}

void
mu_pcmk_dialect_select_for_cib(const struct mu_doc *doc)
{
    if (!is_forced && doc && mu_doc_is(mu_doc_root(doc), "cib")) {
        is_v3_selected = mu_cib_pacemaker3_is_required(mu_doc_root(doc));
    }
}

void
mu_pcmk_dialect_select_for_file(const char *path)
{
    char head[HEAD_SIZE] = "";
    struct mu_doc *doc = NULL;
    struct stat status;
    /* Reading a pipe would take the data from the command. */
    FILE *file =
        path && stat(path, &status) == 0 && S_ISREG(status.st_mode) ? fopen(path, "re") : NULL;
    char *start;
    char *end;

    if (!file) {
        return;
    }
    head[fread(head, 1, sizeof(head) - 1, file)] = '\0';
    (void)fclose(file);
    start = strstr(head, "<cib");
    end = start ? strchr(start, '>') : NULL;
    if (!end) {
        return;
    }
    *end++ = '/';
    *end++ = '>';
    if (!mu_doc_parse((struct mu_span){(const unsigned char *)start, (size_t)(end - start)}, &doc,
                      NULL)) {
        mu_pcmk_dialect_select_for_cib(doc);
        mu_doc_free(doc);
    }
}
