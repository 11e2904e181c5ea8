/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_REMOTE_AGENT_H
#define MU_TOOLS_COMMON_REMOTE_AGENT_H

/* Remote agent: the metadata of ocf:pacemaker:remote, which is built into musterd.
 *
 * It is used even if Pacemaker's file of that name is installed, because that file never runs. */

extern const char mu_remote_agent_metadata[];

#endif /* MU_TOOLS_COMMON_REMOTE_AGENT_H */
