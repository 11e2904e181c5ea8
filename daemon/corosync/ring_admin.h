/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_COROSYNC_RING_ADMIN_H
#define MU_DAEMON_COROSYNC_RING_ADMIN_H

/* Ring admin: answers the node query COROSYNC, which performs a step of ring/ring_change.h.
 *
 * The query is a JSON object. Its "action" is one of:
 *   observe   reply with the report of ring_files.h, a "fault" for each link, the IDs of
 *             Corosync's "members", "profile", "reload_failed", "armed" and "lease_pending"
 *   probe     test a link: "link", "addresses", "replaces"
 *   link      write that link to corosync.conf
 *   token     write the token timeout for a "pause": a duration or a profile
 *   witness   test the next key on the "witness"
 *   stage     write the next "key", in hexadecimal
 *   install   replace the key file with the next key, which must have the "key_id"
 *   restore   undo that
 *   clean     delete the next and the former key; with "revoke", also those of remote nodes
 * A failure is {"problem"}: the rest of a sentence that begins with the node.
 *
 * Invariants: queries run in their agreed order, on a thread. Every action can be repeated. */

#include "node/effect.h"
#include "sys/loop.h"

struct mu_ring_admin;

struct mu_ring_admin_config {
    struct mu_loop *loop;
    const char *state_directory; /* Borrowed. */
    void (*reply)(void *user, const struct mu_effect_node_query *query, const char *text);
    void (*save_key)(void *user); /* Called before and after the key file might change. */
    void *user;
};

/* What only the event loop knows of this node. */
struct mu_ring_admin_node {
    uint32_t id;
    bool is_armed;
    bool is_lease_pending;
};

struct mu_ring_admin *mu_ring_admin_new(const struct mu_ring_admin_config *config);

/* If too many queries wait, there is no reply. */
void mu_ring_admin_handle_query(struct mu_ring_admin *admin,
                                const struct mu_effect_node_query *query, const char *text,
                                struct mu_ring_admin_node node);

/* Null is accepted. */
void mu_ring_admin_free(struct mu_ring_admin *admin);

#endif /* MU_DAEMON_COROSYNC_RING_ADMIN_H */
