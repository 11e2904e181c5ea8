/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_MEMBERS_H
#define MU_TOOLS_SETUP_MEMBERS_H

/* Setup members: one change of the nodelist on all machines of the cluster.
 *
 * Every member changes its own corosync.conf; see lib/api/node_query.def. Corosync is reloaded when
 * all have. Invariant: either all members have the change, or Corosync was not reloaded and the
 * change is rolled back. */

#include <jansson.h>

#include "base/attr.h"
#include "base/errbuf.h"
#include "ring/ringconf.h"
#include "tools/common/cli/tool.h"

/* Returns the change that adds 'node'. */
json_t *mu_setup_members_add_request(const struct mu_ringconf_node *node, uint32_t round_trip_us);

/* Returns the change that takes 'name' out. */
json_t *mu_setup_members_remove_request(const char *name);

/* Has the node 'name' destroy itself. 0, or -EIO with a message. */
MU_NODISCARD int mu_setup_members_destroy_node(struct mu_tool *tool, const char *name,
                                               struct mu_errbuf *err);

/* Checks that all members can stop at once. 0, or -EIO with a message. */
MU_NODISCARD int mu_setup_members_can_stop(struct mu_tool *tool, struct mu_errbuf *err);

/* Makes all members shut down. With 'destroy_except' all but that node destroy
 * themselves afterwards. Returns an exit code. */
MU_NODISCARD int mu_setup_members_stop(struct mu_tool *tool, const char *destroy_except);

/* Checks that all nodes but 'absent' (may be null) are members. With 'absent' and --force, any
 * node may be offline. 0, or -EIO with a sentence. */
MU_NODISCARD int mu_setup_members_check_online(struct mu_tool *tool, const char *absent,
                                               struct mu_errbuf *err);

/* Makes Corosync on all members read its files. 0, or -EIO with a message. */
MU_NODISCARD int mu_setup_members_reload(struct mu_errbuf *err);

struct mu_setup_members_change {
    json_t *change;     /* The reference is taken. */
    json_t *undo;       /* Takes the change back; the reference is taken. */
    const char *absent; /* A node that need not be there, or null. */
    /* Runs when all files are changed, before Corosync reloads; may be null. If
     * it fails, the change is taken back. */
    int (*before_reload)(struct mu_tool *tool, void *context, struct mu_errbuf *err);
    void *context;
};

/* Makes the change. 0, or -EIO with a message. */
int mu_setup_members_change(struct mu_tool *tool, const struct mu_setup_members_change *change,
                            struct mu_errbuf *err);

#endif /* MU_TOOLS_SETUP_MEMBERS_H */
