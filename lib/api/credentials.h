/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_CREDENTIALS_H
#define MU_API_CREDENTIALS_H

/* The identity and the group rights of a client. The daemon fills them in from the socket
 * and the name service; authorize.h evaluates them. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/digest.h"
#include "base/limits.h"
#include "remote/api_frame.h"

/* The groups that give access to the daemon. */
#define MU_GROUP_CHANGE "muster"
#define MU_GROUP_PACEMAKER "haclient" /* Has the rights of "muster". */
#define MU_GROUP_VIEW "muster-view"
#define MU_GROUP_JOB "muster-job"
/* Runs the alert agents, and has the rights of "muster". */
#define MU_USER_CLUSTER "hacluster"

enum { MU_API_USER_SIZE = 64, MU_API_CAUSE_SIZE = 96 };

/* The socket credentials of a client. Clients without read access are rejected earlier. */
struct mu_api_credentials {
    uint32_t uid;
    uint32_t gid;
    int32_t pid;
    bool may_change;             /* Root, or member of the group muster. */
    bool may_submit;             /* Jobs: member of the group muster-job. */
    bool is_job_only;            /* And may do nothing else. */
    char user[MU_API_USER_SIZE]; /* Name for the record. */
    bool is_unnamed;             /* The uid has no name; 'user' is "uid N". */
    const char *groups;          /* Names, each followed by a newline, or null. Valid until the
                                    client is gone. */
    char incomplete[MU_API_CAUSE_SIZE]; /* Why a name might be missing, or empty. */
    char remote_node[MU_NAME_SIZE_MAX]; /* The remote node that the client is on, or empty. */
    bool is_remote_root;                /* That node claims that the client is root. */
};

/* Makes the credentials of a client that remote node 'node' describes by 'ask'. They never
 * match a user of this machine. */
void mu_credentials_make_remote(const char *node, const struct mu_api_frame *ask,
                                struct mu_api_credentials *ret_credentials);

/* Sets the rights of 'credentials' from its user name and from 'groups', which are names
 * that each end in a newline. Returns false if it has no rights at all. */
bool mu_credentials_set_group_rights(struct mu_api_credentials *credentials, const char *groups);

/* Returns a digest of everything in 'who' that an authorization depends on. */
struct mu_digest mu_credentials_digest(struct mu_arena *scratch,
                                       const struct mu_api_credentials *who);

#endif /* MU_API_CREDENTIALS_H */
