/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_LINKS_H
#define MU_SHOW_LINKS_H

/* Links: finds the problems with the links of IP addresses and of Corosync.
 *
 * Invariant: only the reports of online nodes count, and all nodes find the same problems. */

#include "base/diagnostic.h"
#include "show/status_context.h"

/* Adds the problems to 'list', on its arena. The addresses of one interface share a problem. */
void mu_show_links_add_problems(const struct mu_status_context *context,
                                struct mu_diagnostics *list);

/* Returns what a stopped resource waits for, if no node has the interface for it or for an earlier
 * member of its group; or null. 'resource' is an index into config->resources, or MU_CONFIG_NONE.
 */
const char *mu_show_links_describe_wait(const struct mu_status_context *context, uint32_t resource,
                                        struct mu_arena *arena);

#endif /* MU_SHOW_LINKS_H */
