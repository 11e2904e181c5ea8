/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_ACCESS_H
#define MU_TOOLS_MUSTER_ACCESS_H

/* Access: prints the permissions that acl/acl_summary.h computes. */

#include <jansson.h>

#include "acl/acl_summary.h"
#include "tools/common/cli/tool.h"

/* Returns who may do what in 'cib'; for a cluster, with this node's users and groups. */
struct mu_acl_lines mu_access_summarize_acls(struct mu_tool *tool, const struct mu_doc *cib);

/* Prints a line for each, indented. */
void mu_access_print(const struct mu_acl_lines *lines);

/* Returns them as a new array of {"who", "text"}. */
json_t *mu_access_json(const struct mu_acl_lines *lines);

#endif /* MU_TOOLS_MUSTER_ACCESS_H */
