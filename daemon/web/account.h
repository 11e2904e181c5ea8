/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_WEB_ACCOUNT_H
#define MU_DAEMON_WEB_ACCOUNT_H

/* Account: decides whether a user may log in, and may stay logged in.
 *
 * Asks PAM, the name service and musterd, and may block; the caller runs as root and
 * sets the deadline. The reason for a refusal goes to the journal only. */

#include <stdbool.h>

#include "base/attr.h"
#include "base/instant.h"

struct mu_web_account {
    char name[256];                /* As PAM has canonicalized it. */
    char from[64];                 /* The client's address. */
    char hash[512];                /* The hash of the local password at login; empty if none. */
    struct mu_instant pam_checked; /* When PAM last accepted the account. */
};

/* Authenticates a user. Refuses root and users without rights. Every refusal takes the
 * same time, unless PAM itself takes longer. */
MU_NODISCARD bool mu_web_account_log_in(const char *user, char *password, const char *from,
                                        struct mu_web_account *ret_account);

/* Returns false once the account is deleted, locked or expired, has a new password, or has
 * lost its rights. */
MU_NODISCARD bool mu_web_account_is_valid(struct mu_web_account *account);

/* Irrevocably takes the user's identity and current groups; wipes the hash. */
MU_NODISCARD bool mu_web_account_become(struct mu_web_account *account);

#endif /* MU_DAEMON_WEB_ACCOUNT_H */
