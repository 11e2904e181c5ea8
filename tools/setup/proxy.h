/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_PROXY_H
#define MU_TOOLS_SETUP_PROXY_H

/* Proxy: an unprivileged process that holds one connection of a setup channel.
 *
 * It performs the TLS handshake, reports {"error": 0 or a negative errno, "restricted"}, and then
 * forwards messages in both directions until either end closes.
 *
 * Invariant: its parent reads no byte from the network, only objects that the proxy has received
 * from a holder of the key, parsed, and encoded again. */

#include <stdbool.h>
#include <sys/types.h>

#include "tools/setup/message_stream.h"

struct mu_setup_proxy {
    int fd; /* A connected, blocking socket. */
    const struct mu_tls_key *key;
    enum mu_tls_role role;
    const struct mu_tls_key *restricted_key; /* Optional: a server also accepts this key. */
};

/* Takes ownership of the socket. Returns a negative errno, or the ID of a process that the caller
 * must reap after it has closed the stream. */
MU_NODISCARD pid_t mu_setup_proxy_start(const struct mu_setup_proxy *proxy,
                                        struct mu_setup_stream *ret_stream);

#endif /* MU_TOOLS_SETUP_PROXY_H */
