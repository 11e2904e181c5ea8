/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_VALIDATE_H
#define MU_TOOLS_COMMON_VALIDATE_H

/* Validate: reports the errors and warnings of a configuration that can be parsed.
 *
 * Every command that takes one or looks at one asks here, so that all say the
 * same. */

#include "base/attr.h"
#include "crm/report.h"
#include "doc/doc.h"
#include "model/config.h"
#include "crm/verify.h"
#include "tools/common/agent/agent_rules.h"
#include "tools/common/cli/tool.h"

struct mu_validate_options {
    const char *name;     /* The only object to look at; null: all. */
    bool may_lack_agents; /* Those of other nodes need not be on this one. */
    bool skips_unit_stops; /* The caller checks them for each node. */
    enum mu_verify_roles roles;
};

/* Fills 'report' with what there is to say about 'doc'; 'rules' keeps what
 * agents have answered from one call to the next. 0, or -EBADMSG when something
 * cannot work. */
MU_NODISCARD int mu_validate(struct mu_agent_rules *rules,
                             const struct mu_doc *doc,
                             const struct mu_validate_options *options,
                             struct mu_report *report);

/* Prints the warnings from reading 'config' out of the file 'source_name'. */
void mu_validate_warn_read(struct mu_tool *tool, const char *source_name,
                           const struct mu_config *config);

/* Says all that there is to say about the text 'source_name', which 'doc' holds:
 * first what was noticed when 'config' was made of it. */
void mu_validate_warn(struct mu_tool *tool, const char *source_name,
                      const struct mu_doc *doc, const struct mu_config *config);

/* Says what there is to say about the object 'name' (null: all) in 'after' and
 * was not in 'before', which may be null. */
void mu_validate_warn_new(struct mu_tool *tool, const char *name,
                          const struct mu_doc *before,
                          const struct mu_doc *after);

/* Adds to the JSON result why 'doc' was refused: the errors with their objects, or else 'err'. */
void mu_validate_diagnose(struct mu_tool *tool, const struct mu_doc *doc,
                          const struct mu_errbuf *err);

/* Returns what a change checks: in a shell, roles are checked at the commit. */
enum mu_verify_roles mu_validate_roles(const struct mu_tool *tool);

/* Prints the new findings about roles, which were put off until this commit. */
void mu_validate_warn_roles(struct mu_tool *tool, const struct mu_doc *before,
                            const struct mu_doc *after);

/* Refuses a change that gives a schedule an invalid value, as the daemon would; 'before' is the
 * text of the CIB. Returns an exit code. */
MU_NODISCARD int mu_validate_schedules(struct mu_tool *tool, struct mu_span before,
                                       const struct mu_doc *after);

/* The same without printing: returns the refusal, whose message is null if there is none. */
struct mu_diagnostic mu_validate_find_schedule_fault(struct mu_tool *tool, struct mu_span before,
                                                     const struct mu_doc *after);

#endif /* MU_TOOLS_COMMON_VALIDATE_H */
