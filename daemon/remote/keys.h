/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_REMOTE_KEYS_H
#define MU_DAEMON_REMOTE_KEYS_H

/* Keys: finds this node's key; see muster-remoted(8), KEYS. The files are read for each
 * handshake, so that joining or leaving a cluster needs no restart. */

#include "base/errbuf.h"
#include "sys/tls_stream.h"

/* Finds the key for a member that presents 'identity', "NODE SALT". 'path' is null unless the
 * user has named a file. Returns NONE, or NO_KEY or OTHER_NAME with a message. */
enum mu_tls_fault mu_remoted_keys_find(const char *path, const char *identity,
                                       struct mu_tls_key *ret_key, struct mu_errbuf *err);

/* Replaces this node's own key file with 'text', and returns the reply to the query REMOTE_KEY on
 * the heap. A node that uses Pacemaker's shared key keeps it. */
char *mu_remoted_keys_replace(const char *path, const char *text);

#endif /* MU_DAEMON_REMOTE_KEYS_H */
