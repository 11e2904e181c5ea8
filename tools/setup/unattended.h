/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_UNATTENDED_H
#define MU_TOOLS_SETUP_UNATTENDED_H

/* Unattended setup: "cluster init" and "cluster join" with a secret instead of join codes.
 *
 * A machine that is in no cluster keeps sending the hello of a join to the listed machines. The
 * answer is {"wait"} or {"refused"} with a cause, or that of an ordinary join. Members answer
 * from muster-join.service. While there is no cluster, the founder answers: the first listed
 * machine. It writes a corosync.conf with all listed machines, which then fetch it.
 *
 * Invariant: the founder creates a cluster only if every listed machine has just asked to join
 * one, and no Corosync sends to the founder's address. Silence never creates a cluster.
 *
 * Writing corosync.conf commits a listed machine; a repeated command does the remaining steps.
 * A function that returns an int returns an exit code. */

#include <jansson.h>

#include "tools/setup/channel.h"
#include "tools/setup/machine.h"
#include "tools/setup/self_fencing.h"

struct mu_setup_unattended {
    struct mu_tool *tool;
    struct mu_setup_machine machine;
    struct mu_setup_self_fencing self_fencing;
    struct mu_tls_key key;
    bool has_remote_secret;       /* The key admits only remote nodes. */
    MU_VEC(const char *) hosts;   /* The listed machines, by name or address. */
    const char *unlisted;         /* One more machine to ask, or null. */
    struct mu_ringconf_node node; /* This machine; it has no address until that is known. */
    json_t *hello;
    int64_t end_ms;
    struct mu_errbuf cause;           /* Why the command is waiting. */
    struct mu_errbuf printed;         /* The last cause that was printed. */
    bool is_answered;                 /* A machine has accepted the secret in the last round. */
    bool is_unfenced;                 /* A member has reported that this node awaits fencing. */
    struct mu_setup_channel *channel; /* To the member that admits this machine, or null. */
    json_t *answer;                   /* The first answer of that member, or null. */
};

/* unattended.c: runs the command. 'hosts' has commas between the machines. */
MU_NODISCARD int mu_setup_unattended_run(struct mu_tool *tool, const char *hosts);

/* contact.c */

/* Returns whether the name or address 'host' denotes 'node', or any node of 'conf'. */
bool mu_setup_contact_is_node(const char *host, const struct mu_ringconf_node *node);
bool mu_setup_contact_is_in_nodelist(const char *host, const struct mu_ringconf *conf);

/* Replaces the default address of a joining node if only another address in 'hello' shares a subnet
 * with the link. Returns false with a message if several do. */
bool mu_setup_contact_choose_address(const json_t *hello, const struct mu_ringconf *conf,
                                     struct mu_ringconf_node *node, struct mu_errbuf *err);

/* Returns whether 'host' denotes this machine. If so, it is the default for the node's address. */
bool mu_setup_contact_is_local(struct mu_setup_unattended *setup, const char *host);

/* Sends the hello to each other machine, until a member admits this one. */
MU_NODISCARD int mu_setup_contact_ask_all(struct mu_setup_unattended *setup);

/* Prints the cause if it is new, and pauses until 'fd' (or -1) is readable or a second has
 * passed. Fails after the deadline or a signal. */
MU_NODISCARD int mu_setup_contact_pause(struct mu_setup_unattended *setup, int fd);

/* founder.c: waits until a member admits this machine, or until it may create the cluster. In the
 * second case there is no answer, and 'conf' has got its nodes. */
MU_NODISCARD int mu_setup_founder_wait(struct mu_setup_unattended *setup, struct mu_ringconf *conf);

/* remote_join.c */
MU_NODISCARD int mu_setup_remote_join_unattended(struct mu_setup_unattended *setup);

#endif /* MU_TOOLS_SETUP_UNATTENDED_H */
