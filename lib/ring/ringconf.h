/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_RING_RINGCONF_H
#define MU_RING_RINGCONF_H

/* Ringconf: parses corosync.conf, and edits it to add or remove a node or a link.
 *
 * Administrators write this file by hand: an edit changes the lines that it must and leaves every
 * other byte, comments, unknown sections, a byte order mark and line ends included. This module
 * does no I/O.
 *
 * Invariant: after each edit of the nodes, two_node is set when two nodes decide alone, without a
 * device or a tie breaker, and only then; expected_votes, if present, is the sum of the votes of
 * the nodes and the device; no tie breaker names a removed node; a config_version has grown by one.
 * An edit that Corosync could not obey is refused. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/attr.h"
#include "base/errbuf.h"
#include "base/pair.h"
#include "ring/token_profile.h"

enum { MU_RINGCONF_LINKS_COUNT_MAX = 8 }; /* Corosync's own limit. */
enum { MU_RINGCONF_NO_LINK = -1 };

/* Appended to the path of the key file during a rotation. */
#define MU_RINGCONF_NEXT_KEY ".next"
#define MU_RINGCONF_OLD_KEY ".former"

struct mu_ringconf_node {
    const char *name; /* Its ring0_addr when it has none; else "". */
    uint32_t id;
    /* In the order of the links, without gaps for unused link numbers. Null: it has none. */
    const char *addresses[MU_RINGCONF_LINKS_COUNT_MAX];
    const char *votes; /* Its quorum_votes; null: the default. */
};

struct mu_ringconf {
    const char *cluster_name; /* "" when it has none. */
    const char *cluster_uuid; /* Null when it has none. */
    const char *key_path;     /* totem.keyfile; null: the default. */
    struct mu_ringconf_node *nodes;
    uint32_t nodes_count;
    unsigned links;          /* One bit for each link number in use. */
    bool has_device;         /* A quorum device has a vote, too. */
    const char *device_host; /* The machine that it asks, or null. */
    /* The token timeout and the selected profile; see ring/token_profile.h. */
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

/* ---- Links. A link's addresses are a comma-separated list in the order of the nodelist. ---- */

struct mu_ringconf_links {
    const char *addresses[MU_RINGCONF_LINKS_COUNT_MAX]; /* By link number; null: no such link. */
    bool has_temporary; /* The link 'temporary' stands in for the link 'replaced'. */
    int temporary;
    int replaced;
};

struct mu_ringconf_link {
    int number;
    const char *addresses; /* Null removes the link. */
    int replaces;          /* For a temporary link; otherwise MU_RINGCONF_NO_LINK. */
};

struct mu_ringconf_summary {
    /* What all nodes must agree on, except for the links; named like the keys of cmap_keys(7). */
    struct mu_pair *shared;
    size_t shared_count;
    const char *settings; /* A digest of 'shared'. Comments, spaces and key order do not count. */
    const char *options;  /* A digest of the rest, such as logging. Never covers totem.key. */
    bool has_inline_key;
    struct mu_ringconf_links links;
};

void mu_ringconf_summarize(struct mu_arena *arena, const char *text,
                           struct mu_ringconf_summary *ret_summary);

/* Returns the value of a shared setting, or 'fallback'. */
const char *mu_ringconf_get_setting(const struct mu_ringconf_summary *summary, const char *name,
                                    const char *fallback);

/* Returns one of 'addresses', which may be null; "" if it is missing. */
const char *mu_ringconf_get_address(struct mu_arena *arena, const char *addresses,
                                    uint32_t position);

uint16_t mu_ringconf_get_link_port(struct mu_arena *arena, const char *text, int link);

/* Sets '*ret_text' to 'text' with a link added, changed or removed. Returns 0 or -EINVAL.
 * config_version stays, because a node that has missed the edit must still be able to join. */
MU_NODISCARD int mu_ringconf_set_link(struct mu_arena *arena, const char *text,
                                      const struct mu_ringconf_link *link, char **ret_text,
                                      struct mu_errbuf *err);

/* Sets the profile in a complete file, with the ping timeouts that its links need. */
char *mu_ringconf_change_token_profile(struct mu_arena *arena, const char *text,
                                       const struct mu_token_profile *profile);

#endif /* MU_RING_RINGCONF_H */
