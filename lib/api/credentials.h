/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_CREDENTIALS_H
#define MU_API_CREDENTIALS_H

/* The identity and the group rights of a client. The daemon fills them in from the socket
 * and the name service; authorize.h evaluates them. */

#include <stdbool.h>
#include <stdint.h>

enum { MU_API_USER_SIZE = 64, MU_API_CAUSE_SIZE = 96 };

/* Who is asking, as the kernel says. Clients that may not even read never get
 * here. */
struct mu_api_credentials {
    uint32_t uid;
    uint32_t gid;
    int32_t pid;
    bool may_change;             /* Root, or member of the group muster. */
    bool may_submit;             /* Jobs: member of the group muster-job. */
    bool is_job_only;            /* And may do nothing else. */
    char user[MU_API_USER_SIZE]; /* Name for the record. */
    bool is_unnamed;             /* The uid has no name; 'user' is "uid N". */
    const char *groups; /* Names, each followed by a newline, or null. Valid until the
                           client is gone. */
    char incomplete[MU_API_CAUSE_SIZE]; /* Why a name might be missing, or empty. */
};

#endif /* MU_API_CREDENTIALS_H */
