/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_PCMK_TRANSIENT_H
#define MU_TOOLS_PCMK_TRANSIENT_H

/* Pcmk transient: the transient attributes of a running cluster.
 *
 * Agents use them in every monitor operation, so they are read without fetching
 * the CIB. */

#include "doc/doc.h"
#include "tools/common/cli/tool.h"

/* Returns 'name', unless it is null or stands for the local node: then the node
 * that an agent runs on, or null outside an agent. */
const char *mu_pcmk_transient_target_node(const char *name);

/* Sets '*ret_name' to the name of the local node. Returns an exit code. */
MU_NODISCARD int mu_pcmk_transient_local_node(struct mu_tool *tool, const char **ret_name);

/* Returns a CIB with only the nodes and transient attributes of 'nodes', an
 * answer of mu_pcmk_nodes(). The id of a node is its name. The caller frees it.
 */
struct mu_doc *mu_pcmk_transient_build_cib(struct mu_arena *arena, json_t *nodes);

/* Sets an attribute of 'node', an entry of that answer, or deletes it if
 * 'value' is null. "value++" and "value+=N" add to it. 'delay' dampens the change;
 * null is the attribute's own delay. Returns an exit code. */
MU_NODISCARD int mu_pcmk_transient_set(struct mu_tool *tool, const json_t *node, const char *name,
                                       const char *value, const char *delay);

/* Returns the value that was set last, even while it is dampened; or null. */
const char *mu_pcmk_transient_get(const json_t *node, const char *name);

/* Returns the value of the attribute's mark (model/attribute_mark.h), or null. */
const char *mu_pcmk_transient_get_mark(const json_t *node, const char *name);

#endif /* MU_TOOLS_PCMK_TRANSIENT_H */
