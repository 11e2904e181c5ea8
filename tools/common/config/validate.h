/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_VALIDATE_H
#define MU_TOOLS_COMMON_VALIDATE_H

/* Validate: reports the errors and warnings of a configuration that can be parsed.
 *
 * Every command uses this module, so that all report the same findings. */

#include "base/attr.h"
#include "crm/report.h"
#include "crm/verify.h"
#include "doc/doc.h"
#include "model/config.h"
#include "tools/common/agent/agent_rules.h"
#include "tools/common/cli/tool.h"

struct mu_validate_options {
    const char *name;      /* The only object to validate; null: all. */
    bool may_lack_agents;  /* Those of other nodes need not be on this one. */
    bool may_lack_nodes;   /* ACLs might hide some nodes. */
    bool skips_unit_stops; /* The caller checks them for each node. */
    enum mu_verify_roles roles;
};

/* Fills 'report' with the findings for 'doc'. 'rules' caches agent metadata between calls. Returns
 * 0, or -EBADMSG if there are errors. */
MU_NODISCARD int mu_validate_config(struct mu_agent_rules *rules, const struct mu_doc *doc,
                                    const struct mu_validate_options *options,
                                    struct mu_report *report);

/* Prints the warnings from reading 'config' out of the file 'source_name'. */
void mu_validate_print_parse_warnings(struct mu_tool *tool, const char *source_name,
                                      const struct mu_config *config);

/* Prints all findings for 'doc', which was read from 'source_name', starting with the warnings from
 * parsing 'config'. */
void mu_validate_warn(struct mu_tool *tool, const char *source_name, const struct mu_doc *doc,
                      const struct mu_config *config);

/* Prints the findings for the object 'name' (null: all) that 'after' has and 'before', which may be
 * null, has not. Returns whether one of them is an error. */
bool mu_validate_warn_new(struct mu_tool *tool, const char *name, const struct mu_doc *before,
                          const struct mu_doc *after);

/* Adds to the JSON result why 'doc' was refused: the errors with their objects, or else 'err'. */
void mu_validate_add_json_errors(struct mu_tool *tool, const struct mu_doc *doc,
                                 const struct mu_errbuf *err);

/* Returns what a change checks: in a shell, roles are checked at the commit. */
enum mu_verify_roles mu_validate_role_check_mode(const struct mu_tool *tool);

/* Prints the new findings about roles, which were put off until this commit. */
void mu_validate_warn_roles(struct mu_tool *tool, const struct mu_doc *before,
                            const struct mu_doc *after);

#endif /* MU_TOOLS_COMMON_VALIDATE_H */
