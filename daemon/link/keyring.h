/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_LINK_KEYRING_H
#define MU_DAEMON_LINK_KEYRING_H

/* Keyring: derives the keys that a remote node can have.
 *
 * A node keeps its key when Corosync's authkey is replaced, and would be fenced at the next
 * takeover of its connection. The file "remote-secrets" of the state directory therefore holds the
 * cluster secrets of the newest authkeys, the present one first. */

#include <stdint.h>

#include "sys/remote_key.h"

enum { MU_KEYRING_KEPT_MAX = 4, MU_KEYRING_KEYS_MAX = MU_KEYRING_KEPT_MAX + 1 };

/* The strings are borrowed. */
struct mu_keyring {
    const char *authkey_path; /* Corosync's. */
    const char *state_directory;
};

/* Keeps the secret of the present authkey, if there is one. A failure is logged. */
void mu_keyring_save_secret(const struct mu_keyring *keyring);

/* Returns how many keys 'node' can have; if none, with a message. They are derived from the
 * present authkey, the former ones and Pacemaker's, in that order. */
uint32_t mu_keyring_derive_node_keys(const struct mu_keyring *keyring, const char *node,
                                     const char *salt,
                                     struct mu_remote_key ret_keys[static MU_KEYRING_KEYS_MAX],
                                     struct mu_errbuf *err);

#endif /* MU_DAEMON_LINK_KEYRING_H */
