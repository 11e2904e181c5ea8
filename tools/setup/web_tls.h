/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_WEB_TLS_H
#define MU_TOOLS_SETUP_WEB_TLS_H

/* Web TLS: creates and checks the certificate of muster-web, and asks the server which one it
 * presents. A fingerprint is the SHA-256 digest of a certificate, as browsers show it. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/attr.h"

struct mu_setup_web_pem {
    const char *certificate;
    const char *key;
};

struct mu_setup_web_certificate {
    const char *fingerprint;
    int64_t expires_ms;
};

/* Creates a key, and a self-signed certificate for 'names' (host names and numeric addresses,
 * null-terminated). Returns null, or the problem. */
MU_NODISCARD const char *mu_setup_web_tls_create(struct mu_arena *arena, const char *const *names,
                                                 struct mu_setup_web_pem *ret_pem);

/* Returns null if the certificate in the file is valid now and, unless 'key_path' is null, matches
 * that key; else the problem. '*ret_found' is set if the certificate can be read. */
MU_NODISCARD const char *mu_setup_web_tls_check(struct mu_arena *arena, const char *path,
                                                const char *key_path,
                                                struct mu_setup_web_certificate *ret_found);

/* Returns the host of 'address', which is "HOST:PORT" with a numeric host and IPv6 in brackets;
 * null if it is invalid. */
const char *mu_setup_web_tls_parse_host(struct mu_arena *arena, const char *address);

/* Whether the host of an address stands for all addresses of this machine. */
bool mu_setup_web_tls_is_wildcard(const char *host);

/* Requests the login page from the server that listens on 'address'. With a 'fingerprint', TLS is
 * used and the server must present that certificate. Returns null, or the problem. */
MU_NODISCARD const char *mu_setup_web_tls_probe(struct mu_arena *arena, const char *address,
                                                const char *fingerprint);

#endif /* MU_TOOLS_SETUP_WEB_TLS_H */
