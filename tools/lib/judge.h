/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_LIB_JUDGE_H
#define MU_TOOLS_LIB_JUDGE_H

/* Judge: what is to be said about a configuration that can be read?
 *
 * Every command that takes one or looks at one asks here, so that all say the
 * same. */

#include "base/attr.h"
#include "crm/report.h"
#include "doc/doc.h"
#include "model/config.h"
#include "tools/lib/agent_rules.h"
#include "tools/lib/tool.h"

struct mu_judge_options {
    const char *name;     /* The only object to look at; null: all. */
    bool may_lack_agents; /* Those of other nodes need not be on this one. */
    bool skips_unit_stops; /* The caller checks them for each node. */
};

/* Fills 'report' with what there is to say about 'doc'; 'rules' keeps what
 * agents have answered from one call to the next. 0, or -EBADMSG when something
 * cannot work. */
MU_NODISCARD int mu_judge(struct mu_agent_rules *rules,
                          const struct mu_doc *doc,
                          const struct mu_judge_options *options,
                          struct mu_report *report);

/* Says all that there is to say about the text 'thing', which 'doc' holds:
 * first what was noticed when 'config' was made of it. */
void mu_judge_warn(struct mu_tool *tool, const char *thing,
                   const struct mu_doc *doc, const struct mu_config *config);

/* Says what there is to say about the object 'name' (null: all) in 'after' and
 * was not in 'before', which may be null. */
void mu_judge_warn_new(struct mu_tool *tool, const char *name,
                       const struct mu_doc *before,
                       const struct mu_doc *after);

#endif /* MU_TOOLS_LIB_JUDGE_H */
