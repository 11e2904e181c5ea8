/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_JOB_OPTIONS_H
#define MU_TOOLS_MUSTER_JOB_OPTIONS_H

/* Job options: converts the options of "muster job submit" into the fields of job-submit.
 *
 * No value is dropped or changed in silence: it is converted, or refused. */

#include <jansson.h>
#include <stdint.h>

#include "tools/common/cli/tool.h"

/* Fills in 'job' from the command line of "job submit" or "job map". Returns an exit code. */
MU_NODISCARD int mu_job_options_read_submission(struct mu_tool *tool, int argc, char **argv,
                                                json_t *job);

/* Sets the field 'name' of 'object' to the future time that 'option' gives, if it is present.
 * Returns an exit code. */
MU_NODISCARD int mu_job_options_read_time(struct mu_tool *tool, const char *option, json_t *object,
                                          const char *name);

/* Reads the first 'length' bytes of 'text' as a job ID. */
bool mu_job_options_parse_id(const char *text, size_t length, uint64_t *ret_id);

#endif /* MU_TOOLS_MUSTER_JOB_OPTIONS_H */
