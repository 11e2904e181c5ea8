/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_JOB_NAMES_H
#define MU_TOOLS_MUSTER_JOB_NAMES_H

/* Job names: warns of a node, resource or capacity that a job waits for and the cluster lacks.
 *
 * That is no error, because each can be added later. A user who may not read the cluster
 * gets no warning, and finds the reason in "muster job list". */

#include <jansson.h>

#include "tools/common/cli/tool.h"

/* 'job' is the object of a job-submit request. */
void mu_job_names_warn_unknown(struct mu_tool *tool, json_t *job);

#endif /* MU_TOOLS_MUSTER_JOB_NAMES_H */
