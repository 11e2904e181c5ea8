/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_REPORT_PRIVATE_H
#define MU_TOOLS_MUSTER_REPORT_PRIVATE_H

/* Report: what the parts of "muster report" share.
 *
 * Each part adds files to a private directory, which report.c then packs. A part never fails the
 * command: it records in the manifest what it could not collect.
 *
 * Invariant: the recording and the configuration are added first, because they define
 * the secret values. */

#include <jansson.h>

#include "client/connection.h"
#include "tools/common/cli/scrub.h"
#include "tools/common/cli/tool.h"

enum { MU_REPORT_TEXT_SIZE_MAX = 32 << 20 }; /* Of a file from this node. */

struct mu_report_agent {
    const char *name;            /* class:provider:type */
    MU_VEC(const char *) hidden; /* Its private parameters. */
    const char *version;         /* Or null. */
};

struct mu_report_archive {
    struct mu_tool *tool;
    struct mu_connection *ipc; /* Null: no daemon. */
    struct mu_scrub scrub;
    struct mu_text_buffer manifest; /* The lines of the section CONTENT. */
    json_t *machines;               /* See mu_machines_ask(); null: unknown. */
    json_t *history;                /* The response to "history", or null. */
    json_t *missing;                /* Logs that are missing: [{"node", "text"}]. */
    MU_VEC(struct mu_report_agent) agents;
    int64_t from_ms;
    int64_t to_ms;      /* INT64_MAX without --to. */
    char top[64];       /* The temporary directory. */
    char name[96];      /* The top directory in the archive. */
    const char *output; /* The path of the archive, or null. */
};

/* report_file.c. 'file' is a relative path; its directories are created. */

/* Adds bytes that contain no secret. Returns whether they were written. */
bool mu_report_write_file(struct mu_report_archive *report, const char *file, const char *text,
                          size_t size);

/* Adds text without its secrets. Returns whether it was written. */
bool mu_report_add_text(struct mu_report_archive *report, const char *file, const char *text,
                        size_t size);

/* report_recording.c */

/* Adds the recording. This learns earlier secrets, so it should precede all other text. */
void mu_report_add_recording(struct mu_report_archive *report);

/* report_logs.c */

/* Checks the options that select nodes. Returns an exit code. */
MU_NODISCARD int mu_report_check_nodes(struct mu_tool *tool);

/* Adds the logs of this node, and of the other selected nodes. */
void mu_report_add_logs(struct mu_report_archive *report);

#endif /* MU_TOOLS_MUSTER_REPORT_PRIVATE_H */
