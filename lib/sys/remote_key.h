/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_REMOTE_KEY_H
#define MU_SYS_REMOTE_KEY_H

/* Remote key: derives, stores and reads the TLS key of a remote node.
 *
 * A node's key is HMAC-SHA256 of its name and salt under the cluster secret, which is a hash of
 * a file that all members have: Corosync's authkey, or Pacemaker's. A node's key reveals neither
 * that file nor the key of another node. A key file is one line:
 *
 *     muster-remote-key-1 NODE 64-HEXADECIMAL-DIGITS
 *
 * Programs that use this module link GnuTLS. */

#include <stdbool.h>

#include "base/attr.h"
#include "base/errbuf.h"
#include "base/limits.h"
#include "sys/tls.h"

#define MU_REMOTE_KEY_PATH "/etc/muster/remote.key"
#define MU_REMOTE_KEY_PACEMAKER_PATH "/etc/pacemaker/authkey"

enum { MU_REMOTE_KEY_TEXT_SIZE = MU_NAME_SIZE_MAX + 96 };

struct mu_remote_secret {
    unsigned char bytes[MU_TLS_KEY_SIZE];
};

struct mu_remote_key {
    char node[MU_NAME_SIZE_MAX];
    struct mu_tls_key key;
};

/* Reads the cluster secret from an authkey file. Returns 0, or a negative errno with a message;
 * -EBADMSG if the file is empty, too large, or the key file of one node. */
MU_NODISCARD int mu_remote_key_read_secret(const char *path, struct mu_remote_secret *ret_secret,
                                           struct mu_errbuf *err);

/* Derives the key of 'node', whose name is not case-sensitive. A null 'salt' is an empty one. */
void mu_remote_key_derive(const struct mu_remote_secret *secret, const char *node, const char *salt,
                          struct mu_remote_key *ret_key);

/* Writes the content of a key file, with its newline. */
void mu_remote_key_format(const struct mu_remote_key *key, char text[MU_REMOTE_KEY_TEXT_SIZE]);

/* Parses the content of a key file. */
MU_NODISCARD bool mu_remote_key_parse(const char *text, struct mu_remote_key *ret_key);

/* Reads a key file. Returns 0, or a negative errno with a message; -EBADMSG if the file has
 * another format. */
MU_NODISCARD int mu_remote_key_read(const char *path, struct mu_remote_key *ret_key,
                                    struct mu_errbuf *err);

/* Replaces a key file atomically, with mode 0600. Its directory must exist. Returns
 * 0, or a negative errno with a message. */
MU_NODISCARD int mu_remote_key_write(const char *path, const struct mu_remote_key *key,
                                     struct mu_errbuf *err);

#endif /* MU_SYS_REMOTE_KEY_H */
