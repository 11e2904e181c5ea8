/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_PCMK_VERIFY_H
#define MU_TOOLS_PCMK_VERIFY_H

/* Verify: the misconfigurations that Pacemaker's crm_verify reports, in its
 * words. */

#include "base/arena.h"
#include "doc/doc.h"
#include "tools/common/cli/tool.h"

struct mu_pcmk_findings {
    struct mu_tool *tool;
    struct mu_arena *arena;
    unsigned verbosity; /* Errors are printed from 1 on; the warnings of 2.1 from 2 on. */
    bool has_error;
    bool has_warning;
};

/* Records a finding. 'origin' is the tag that Pacemaker prints in front of it.
 */
MU_PRINTF(4, 5)
void mu_pcmk_verify_report_finding(struct mu_pcmk_findings *findings, bool is_error,
                                   const char *origin, const char *format, ...);

/* Records the findings for a CIB that conforms to its schema. */
void mu_pcmk_verify_rules(struct mu_pcmk_findings *findings, const struct mu_doc *cib);

#endif /* MU_TOOLS_PCMK_VERIFY_H */
