/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_IDENTITY_H
#define MU_DAEMON_IDENTITY_H

/* Identity: binds a state directory to the cluster that wrote it.
 *
 * The file "identity" holds totem.cluster_uuid, the cluster's name and a digest
 * of Corosync's key. A directory without that file adopts the cluster that it
 * finds. */

#include <stdbool.h>

#include "base/digest.h"
#include "base/limits.h"

struct mu_identity { /* A text is empty when the cluster has no such thing. */
    char uuid[MU_NAME_SIZE_MAX];
    char name[MU_NAME_SIZE_MAX];
    char key_file[MU_NAME_SIZE_MAX]; /* Where the key is; not part of the
                                        identity. */
    char key[MU_DIGEST_TEXT_SIZE];
};

/* Fills in 'key' from 'key_file'. */
void mu_identity_read_key(struct mu_identity *identity);

/* The same UUID proves the same cluster, whatever else was changed. Otherwise
 * another key proves another cluster; so does another UUID, unless name and key
 * are the same; and so does another name, unless 'may_be_renamed'. */
bool mu_identity_is_same(const struct mu_identity *a,
                         const struct mu_identity *b, bool may_be_renamed);

/* "pcs cluster destroy" deletes /var/lib/pacemaker/cib/cib*. An empty file of
 * that pattern therefore tells a renamed cluster from one that was destroyed
 * and set up again. */
void mu_identity_mark(void);
bool mu_identity_has_mark(void);

/* Reads the identity of 'directory'; false when it has none. */
bool mu_identity_load(const char *directory, struct mu_identity *ret_identity);

/* Makes 'identity' that of 'directory', unless it is already. A failure is
 * logged. */
void mu_identity_store(const char *directory,
                       const struct mu_identity *identity);

#endif /* MU_DAEMON_IDENTITY_H */
