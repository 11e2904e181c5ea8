/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_RING_RING_CHANGE_H
#define MU_RING_RING_CHANGE_H

/* Ring change: computes the next step of a change of Corosync's links, key or token timeout.
 *
 * The step depends only on the goal and on what the nodes report, so any node can resume a change.
 * A reload applies each node's own files. It adds and removes links, but rejects a new address on
 * an existing link. Such a link is therefore removed and added again, beside a temporary link.
 *
 * Invariants: all files and all running configurations share a working link, so a node that reboots
 * between two steps rejoins. Corosync is reloaded only if all key files are equal. No step changes
 * the nodes or their votes, so there is never a second quorum. */

#include "ring/ringconf.h"

enum mu_ring_presence {
    MU_RING_PRESENT,
    MU_RING_SILENT, /* It has not replied, but its Corosync might run. */
    MU_RING_DOWN,   /* It was stopped or fenced. */
};

/* Keys are public identifiers; null is a missing file or an unknown key. */
struct mu_ring_node {
    const char *name;
    enum mu_ring_presence presence; /* The other members are valid only if it is present. */
    const char *settings;           /* As in struct mu_ringconf_summary. */
    const char *options;            /* Likewise. */
    const char *profile;            /* From mu_token_profile_format(); null before release 0.5. */
    const char *unloaded; /* A setting, other than a link, whose running value differs; or null. */
    struct mu_ringconf_links file;
    struct mu_ringconf_links running;
    const char
        *faults[MU_RINGCONF_LINKS_COUNT_MAX]; /* Why a running link does not work; or null. */
    bool has_reload_failed;                   /* It might still run a link that 'running' lacks. */
    bool is_lease_pending;                    /* Its guard has not followed the last reload yet. */
    bool is_key_unused;                       /* Its Corosync does not read the key file. */
    const char *key;
    const char *running_key;
    const char *next_key; /* Exists from the first step of a rotation to the last. */
    bool has_old_key;     /* The next key was installed, and the former one is kept. */
};

enum mu_ring_goal_type {
    MU_RING_ADD_LINK,
    MU_RING_REMOVE_LINK,
    MU_RING_CHANGE_ADDRESSES,
    MU_RING_ROTATE_KEYS,
    MU_RING_ABORT_ROTATION,
    MU_RING_SET_TOKEN,
};

struct mu_ring_change {
    enum mu_ring_goal_type goal;
    int link;                        /* Or MU_RINGCONF_NO_LINK, to select it automatically. */
    const char **addresses;          /* Indexed like the nodes; null keeps an address. */
    bool is_forced;                  /* Nodes that are down are left out. */
    struct mu_token_profile profile; /* For SET_TOKEN. */

    struct mu_ring_node *nodes; /* In the order of the nodelist. */
    uint32_t nodes_count;
    bool has_witness;
    const struct mu_ringconf_summary *summary; /* Of any node. */
    bool has_remotes;
    bool ignores_quorum; /* no-quorum-policy=ignore */

    /* The steps of this run that leave no trace on the members. A new run repeats them. */
    const char *probed[MU_RINGCONF_LINKS_COUNT_MAX];
    const char *witness_key;
    bool are_remotes_done;
    bool is_rotated;
};

enum mu_ring_step_type {
    MU_RING_DONE,
    MU_RING_REFUSE,
    MU_RING_WAIT,
    MU_RING_PROBE_LINK,
    MU_RING_PROBE_WITNESS,
    MU_RING_WRITE_LINK, /* This step and the following ones change something. */
    MU_RING_WRITE_TOKEN,
    MU_RING_RELOAD,
    MU_RING_STAGE_KEY,
    MU_RING_INSTALL_KEY,
    MU_RING_RESTORE_KEY,
    MU_RING_REKEY_REMOTES,
    MU_RING_CLEAN_KEYS,
};

struct mu_ring_step {
    enum mu_ring_step_type type;
    const char *text;             /* The action; for REFUSE and WAIT, the cause and the remedy. */
    struct mu_ringconf_link link; /* For PROBE_LINK and WRITE_LINK. */
    const char *key;              /* The new key, for PROBE_WITNESS, INSTALL_KEY and RESTORE_KEY. */
    const char *profile;          /* For WRITE_TOKEN. */
};

/* Returns whether Corosync reads the key file with these settings. */
bool mu_ring_change_uses_key_file(const struct mu_ringconf_summary *summary);

struct mu_ring_step mu_ring_change_next_step(struct mu_arena *arena,
                                             const struct mu_ring_change *change);

/* Updates 'change' to what the success of 'step' leaves. A dry run needs nothing else. */
void mu_ring_change_record_step(struct mu_ring_change *change, const struct mu_ring_step *step);

#endif /* MU_RING_RING_CHANGE_H */
