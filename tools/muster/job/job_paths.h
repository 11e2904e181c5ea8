/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_JOB_PATHS_H
#define MU_TOOLS_MUSTER_JOB_PATHS_H

/* Job paths: resolves the files that a submission names, and reads its script.
 *
 * A job runs later and elsewhere, so its working directory is made absolute here. The
 * program and the output file are relative to that directory. */

#include <jansson.h>

#include "tools/common/cli/tool.h"

/* As the user wrote them; null: not specified. */
struct mu_job_paths {
    const char *program;
    const char *script;
    const char *directory;
    const char *output;
};

/* Sets the fields folder, output, output_pattern and script of 'job', and puts the name of a
 * script in front of its array "command". Returns an exit code. */
MU_NODISCARD int mu_job_paths_read_options(struct mu_tool *tool, const struct mu_job_paths *paths,
                                           json_t *job);

/* Warns if data is waiting on standard input, which no job gets. It neither blocks nor reads, so
 * call it late: the writer of a pipe might be slower than this process. */
void mu_job_paths_warn_unread_input(const struct mu_tool *tool);

#endif /* MU_TOOLS_MUSTER_JOB_PATHS_H */
