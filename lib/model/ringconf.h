/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_RINGCONF_H
#define MU_MODEL_RINGCONF_H

/* Ringconf: parses corosync.conf, and edits it to add or remove a node.
 *
 * Administrators write this file by hand: an edit changes the lines that it must and leaves every
 * other byte, comments, unknown sections, a byte order mark and line ends included. This module
 * does no I/O.
 *
 * Invariant: after each edit two_node is set when two nodes decide alone, without a device or a tie
 * breaker, and only then; expected_votes, if present, is the sum of the votes of the nodes and the
 * device; no tie breaker names a removed node; a config_version has grown by one. An edit that
 * Corosync could not obey is refused. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/attr.h"
#include "base/errbuf.h"
#include "model/token_profile.h"

enum { MU_RINGCONF_LINKS_COUNT_MAX = 8 }; /* Corosync's own limit. */

struct mu_ringconf_node {
    const char *name; /* Its ring0_addr when it has none; else "". */
    uint32_t id;
    const char *addresses[MU_RINGCONF_LINKS_COUNT_MAX]; /* Of each link; null:
                                                           it has none there. */
    const char *votes;                                  /* Its quorum_votes; null: the default. */
};

struct mu_ringconf {
    const char *cluster_name; /* "" when it has none. */
    const char *cluster_uuid; /* Null when it has none. */
    const char *key_path;     /* totem.keyfile; null: the default. */
    struct mu_ringconf_node *nodes;
    uint32_t nodes_count;
    bool has_device;         /* A quorum device has a vote, too. */
    const char *device_host; /* The machine that it asks, or null. */
    /* The token timeout and the selected profile; see model/token_profile.h. */
    struct mu_token_profile pace;
};

/* Parses 'text', ignoring unknown keys. */
void mu_ringconf_read(struct mu_arena *arena, const char *text, struct mu_ringconf *ret_conf);

/* Returns the node called 'name', or null. */
const struct mu_ringconf_node *mu_ringconf_find_node(const struct mu_ringconf *conf,
                                                     const char *name);

/* Returns whether 'conf' is an example, as packages install it: no node has an address that another
 * machine could reach. */
bool mu_ringconf_is_example(const struct mu_ringconf *conf);

/* Returns how many links the nodes have. */
uint32_t mu_ringconf_links_count(const struct mu_ringconf *conf);

/* Checks that a node can be written: its name and addresses hold what host names
 * and addresses do. 0 or -EINVAL. */
MU_NODISCARD int mu_ringconf_check_node(const struct mu_ringconf_node *node, struct mu_errbuf *err);

/* Returns a new file for 'conf'. 'is_container': Corosync shall run where it may neither lock
 * memory nor set priorities. */
char *mu_ringconf_format(struct mu_arena *arena, const struct mu_ringconf *conf, bool is_container);

/* Sets '*ret_text' to 'text' with one node more. 0; -EINVAL as above; -EEXIST
 * when its name, id or an address is taken; -ENOENT when there is no nodelist;
 * -ENOTSUP when the quorum options do not allow it. */
MU_NODISCARD int mu_ringconf_add_node(struct mu_arena *arena, const char *text,
                                      const struct mu_ringconf_node *node, char **ret_text,
                                      struct mu_errbuf *err);

/* Sets '*ret_text' to 'text' without the node 'name'. 0; -ENOENT when it has no
 * such node, -EINVAL when it is the last; -ENOTSUP as above. */
MU_NODISCARD int mu_ringconf_remove_node(struct mu_arena *arena, const char *text, const char *name,
                                         char **ret_text, struct mu_errbuf *err);

/* Returns whether the other nodes keep quorum between the time at which the node
 * 'name' stops and the reload, provided that a quorum device votes for them. */
bool mu_ringconf_is_quorate_without(struct mu_arena *arena, const char *text, const char *name);

/* Returns a warning about the quorum options of 'text' after
 * its nodelist has changed, or null. */
const char *mu_ringconf_quorum_warning(struct mu_arena *arena, const char *text);

/* Returns 'text' with the timeouts of 'profile'. */
char *mu_ringconf_set_token_profile(struct mu_arena *arena, const char *text,
                                    const struct mu_token_profile *profile);

#endif /* MU_MODEL_RINGCONF_H */
