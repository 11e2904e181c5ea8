/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_REMOTE_ADMIT_H
#define MU_TOOLS_SETUP_REMOTE_ADMIT_H

/* Remote admit: the member's side of "muster cluster join --remote".
 *
 *     machine: {"remote", "name", "address", "port"}    member: {"key"} or {"refused"}
 *     machine: {"ready"}                                member: {"joined"} or {"refused"}
 *
 * Machines that arrive together are added by one change of the configuration.
 *
 * Invariant: a machine receives only its own key, which is valid only once the configuration
 * has its salt. So a join that fails leaves nothing to revoke. */

#include <jansson.h>
#include <stddef.h>

#include "base/attr.h"
#include "sys/remote_key.h"
#include "tools/common/cli/tool.h"
#include "tools/setup/channel.h"

enum { MU_SETUP_REMOTE_BATCH_MAX = 64 };

struct mu_setup_remote_offer {
    const char *guest;    /* The resource of --guest, or null. */
    const char *key_path; /* Read for each batch, because the key can be rotated. */
};

/* A machine that has proven the code. */
struct mu_setup_remote_candidate {
    struct mu_setup_channel *channel;
    json_t *hello;
};

/* Checks that the cluster can admit such nodes, with a secret from 'key_path', or else
 * from Pacemaker's authkey. Returns an exit code. */
MU_NODISCARD int mu_setup_remote_admit_prepare(struct mu_tool *tool, const char *key_path,
                                               struct mu_setup_remote_offer *offer);

/* Returns whether the configuration agrees with the 'hello' of a remote node; false with a
 * message. */
bool mu_setup_remote_admit_check(struct mu_tool *tool, const json_t *hello, struct mu_errbuf *err);

/* Answers all 'candidates', of which there are at most MU_SETUP_REMOTE_BATCH_MAX. Returns how
 * many have joined. */
size_t mu_setup_remote_admit(const struct mu_tool *tool, const struct mu_setup_remote_offer *offer,
                             const struct mu_setup_remote_candidate *candidates, size_t count);

#endif /* MU_TOOLS_SETUP_REMOTE_ADMIT_H */
