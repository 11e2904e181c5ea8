/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_STORE_IDENTITY_H
#define MU_DAEMON_STORE_IDENTITY_H

/* Identity: binds a state directory to the cluster that wrote it.
 *
 * The file "identity" holds totem.cluster_uuid, the cluster's name, and digests
 * of Corosync's key and nodelist. A directory without that file adopts the
 * cluster that it finds. So does one whose file is damaged: that is no evidence
 * of another cluster. */

#include <stdbool.h>

#include "base/attr.h"
#include "base/digest.h"
#include "base/errbuf.h"
#include "base/limits.h"

struct mu_identity { /* A string is empty when it is not configured. */
    char uuid[MU_NAME_SIZE_MAX];
    char name[MU_NAME_SIZE_MAX];
    char key_file[MU_NAME_SIZE_MAX]; /* Where the key is; not part of the
                                        identity. */
    char key[MU_DIGEST_TEXT_SIZE];
    char nodes[MU_DIGEST_TEXT_SIZE]; /* Of the node ids and names. */
};

/* Fills in the key of 'identity' and binds 'directory' to that cluster. Returns
 * -ESTALE, with the reason, if the state in it must be retired instead. */
MU_NODISCARD int mu_identity_bind_state_dir(const char *directory, struct mu_identity *identity,
                                            struct mu_errbuf *err);

/* Rereads and stores the key. Call it only on a member of the cluster, where a
 * replaced key is still that cluster's. */
void mu_identity_refresh(const char *directory, struct mu_identity *identity);

/* The same UUID proves the same cluster. Without it, the key must be the same,
 * or the name if there is neither a key nor a pair of UUIDs. If 'is_marked'
 * (pcs has not destroyed the cluster since), the name can change; so can the
 * key of a cluster without a UUID that keeps its name and nodes. */
bool mu_identity_is_same(const struct mu_identity *a, const struct mu_identity *b, bool is_marked);

/* Reads the identity of 'directory'; false when it is missing or damaged. */
bool mu_identity_load(const char *directory, struct mu_identity *ret_identity);

/* Makes 'identity' that of 'directory', unless it is already. A failure is
 * logged. */
void mu_identity_store(const char *directory, const struct mu_identity *identity);

#endif /* MU_DAEMON_STORE_IDENTITY_H */
