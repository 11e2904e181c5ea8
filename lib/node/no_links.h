/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_NO_LINKS_H
#define MU_NODE_NO_LINKS_H

/* No links: a member cannot connect to remote nodes yet. */

#include "node/core.h"

#define mu_links_session(core, node_id) ((void)(core), (void)(node_id), (uint64_t)0)
#define mu_links_send_job(core, node_id, payload) ((void)(core), (void)(node_id), (void)(payload))
#define mu_links_admit(core, node_id) ((void)(core), (void)(node_id), false)

#endif /* MU_NODE_NO_LINKS_H */
