/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_LEASE_PREVIEW_H
#define MU_TOOLS_COMMON_LEASE_PREVIEW_H

/* Lease preview: gets the input of whatif/lease_change.h for a command.
 *
 * Each function returns a sentence on the tool's arena, or null. */

#include "base/span.h"
#include "model/snapshot.h"
#include "tools/common/cli/tool.h"

/* 'before' is the CIB without the change, and 'after' the snapshot with it. */
const char *mu_lease_preview_change(struct mu_tool *tool, struct mu_span before,
                                    const struct mu_snapshot *after);

#endif /* MU_TOOLS_COMMON_LEASE_PREVIEW_H */
