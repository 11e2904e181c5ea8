/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_JOB_PREVIEW_H
#define MU_TOOLS_MUSTER_JOB_PREVIEW_H

/* Job preview: predicts which tasks would run where after a job request.
 *
 * It applies the requests to a copy of the cluster's state, and starts all tasks that fit. It
 * refuses what the cluster would refuse. */

#include <jansson.h>

#include "base/attr.h"
#include "tools/common/cli/tool.h"

/* Shows the jobs that 'requests' are about, and others that would run elsewhere or wait
 * because of them. Returns an exit code. */
MU_NODISCARD int mu_job_preview_show(struct mu_tool *tool, const json_t *requests);

#endif /* MU_TOOLS_MUSTER_JOB_PREVIEW_H */
