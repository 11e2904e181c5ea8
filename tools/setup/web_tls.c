/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/web_tls.h"

#include <arpa/inet.h>
#include <errno.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/tls.h"
#include "tools/common/cli/tool.h"

enum {
    DAY_S = 24 * 3600,
    VALID_DAYS = 820, /* Some clients reject a certificate that is valid for more than 825. */
    PROBE_MS = 20000,
    SHA256_SIZE = 32,
};

static const char request[] = "GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
static const char expected[] = "HTTP/1.1 200";

/* ---- Certificates --------------------------------------------------------------------- */

static time_t
now_s(void)
{
    return (time_t)(mu_tool_now_ms() / 1000);
}

static int
subject_alt_name_add(gnutls_x509_crt_t certificate, const char *name)
{
    struct in6_addr address;
    unsigned size = inet_pton(AF_INET, name, &address) == 1    ? sizeof(struct in_addr)
                    : inet_pton(AF_INET6, name, &address) == 1 ? sizeof(address)
                                                               : 0;

    if (size > 0) {
        return gnutls_x509_crt_set_subject_alt_name(certificate, GNUTLS_SAN_IPADDRESS, &address,
                                                    size, GNUTLS_FSAN_APPEND);
    }
    return gnutls_x509_crt_set_subject_alt_name(certificate, GNUTLS_SAN_DNSNAME, name,
                                                (unsigned)strlen(name), GNUTLS_FSAN_APPEND);
}

static int
certificate_fill(gnutls_x509_crt_t certificate, gnutls_x509_privkey_t key, const char *const *names)
{
    unsigned char serial[16] = {0x40}; /* Positive, and without a leading zero. */
    time_t start = now_s() - DAY_S;    /* A browser's clock may be behind. */
    int rc = gnutls_rnd(GNUTLS_RND_NONCE, serial + 1, sizeof(serial) - 1);

    rc = rc < 0 ? rc : gnutls_x509_crt_set_version(certificate, 3);
    rc = rc < 0 ? rc : gnutls_x509_crt_set_serial(certificate, serial, sizeof(serial));
    rc = rc < 0 ? rc : gnutls_x509_crt_set_activation_time(certificate, start);
    rc = rc < 0
             ? rc
             : gnutls_x509_crt_set_expiration_time(certificate, start + (time_t)VALID_DAYS * DAY_S);
    rc = rc < 0 ? rc
                : gnutls_x509_crt_set_dn_by_oid(certificate, GNUTLS_OID_X520_COMMON_NAME, 0,
                                                names[0], (unsigned)strlen(names[0]));
    rc = rc < 0 ? rc : gnutls_x509_crt_set_key(certificate, key);
    rc = rc < 0 ? rc : gnutls_x509_crt_set_basic_constraints(certificate, 0, -1);
    rc = rc < 0 ? rc : gnutls_x509_crt_set_key_usage(certificate, GNUTLS_KEY_DIGITAL_SIGNATURE);
    rc =
        rc < 0 ? rc : gnutls_x509_crt_set_key_purpose_oid(certificate, GNUTLS_KP_TLS_WWW_SERVER, 0);
    for (size_t i = 0; rc >= 0 && names[i]; i++) {
        rc = subject_alt_name_add(certificate, names[i]);
    }
    return rc < 0 ? rc : gnutls_x509_crt_sign2(certificate, certificate, key, GNUTLS_DIG_SHA256, 0);
}

const char *
mu_setup_web_tls_create(struct mu_arena *arena, const char *const *names,
                        struct mu_setup_web_pem *ret_pem)
{
    const unsigned curve = GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1);
    gnutls_x509_crt_t certificate = NULL;
    gnutls_x509_privkey_t key = NULL;
    gnutls_datum_t public = {0};
    gnutls_datum_t secret = {0};
    int rc = gnutls_x509_privkey_init(&key);

    rc = rc < 0 ? rc : gnutls_x509_privkey_generate(key, GNUTLS_PK_ECDSA, curve, 0);
    rc = rc < 0 ? rc : gnutls_x509_crt_init(&certificate);
    rc = rc < 0 ? rc : certificate_fill(certificate, key, names);
    rc = rc < 0 ? rc : gnutls_x509_crt_export2(certificate, GNUTLS_X509_FMT_PEM, &public);
    rc = rc < 0 ? rc : gnutls_x509_privkey_export2(key, GNUTLS_X509_FMT_PEM, &secret);
    if (rc >= 0) {
        ret_pem->certificate = mu_arena_strndup(arena, (const char *)public.data, public.size);
        ret_pem->key = mu_arena_strndup(arena, (const char *)secret.data, secret.size);
    }
    gnutls_free(public.data);
    gnutls_free(secret.data);
    gnutls_x509_crt_deinit(certificate);
    gnutls_x509_privkey_deinit(key);
    return rc < 0 ? gnutls_strerror(rc) : NULL;
}

static const char *
fingerprint_of(struct mu_arena *arena, struct mu_span der)
{
    unsigned char digest[SHA256_SIZE];
    struct mu_text_buffer text;

    if (!der.data || gnutls_hash_fast(GNUTLS_DIG_SHA256, der.data, der.size, digest) < 0) {
        return NULL;
    }
    mu_text_buffer_init(&text, arena);
    for (size_t i = 0; i < sizeof(digest); i++) {
        mu_text_buffer_add(&text, "%s%02X", i > 0 ? ":" : "", digest[i]);
    }
    return text.data;
}

/* Loads the files as the server does. */
static const char *
key_check(struct mu_arena *arena, const char *path, const char *key_path)
{
    gnutls_certificate_credentials_t credentials = NULL;
    int rc = gnutls_certificate_allocate_credentials(&credentials);

    if (rc >= 0) {
        rc = gnutls_certificate_set_x509_key_file(credentials, path, key_path, GNUTLS_X509_FMT_PEM);
        gnutls_certificate_free_credentials(credentials);
    }
    if (rc == GNUTLS_E_CERTIFICATE_KEY_MISMATCH) {
        return mu_text_make(arena, "the key \"%s\" does not match it", key_path);
    }
    return rc < 0 ? mu_text_make(arena, "\"%s\" is not a readable, unencrypted key in PEM format",
                                 key_path)
                  : NULL;
}

const char *
mu_setup_web_tls_check(struct mu_arena *arena, const char *path, const char *key_path,
                       struct mu_setup_web_certificate *ret_found)
{
    const char *problem = "it is not in PEM format";
    gnutls_x509_crt_t certificate = NULL;
    gnutls_datum_t pem = {0};
    gnutls_datum_t der = {0};

    if (access(path, R_OK) < 0) {
        return strerror(errno);
    }
    if (gnutls_load_file(path, &pem) >= 0 && gnutls_x509_crt_init(&certificate) >= 0 &&
        gnutls_x509_crt_import(certificate, &pem, GNUTLS_X509_FMT_PEM) >= 0 &&
        gnutls_x509_crt_export2(certificate, GNUTLS_X509_FMT_DER, &der) >= 0) {
        time_t expires = gnutls_x509_crt_get_expiration_time(certificate);

        *ret_found = (struct mu_setup_web_certificate){
            .fingerprint = fingerprint_of(arena, (struct mu_span){der.data, der.size}),
            .expires_ms = (int64_t)expires * 1000};
        problem = expires < now_s() ? "it has expired"
                  : gnutls_x509_crt_get_activation_time(certificate) > now_s()
                      ? "it is not valid yet"
                      : NULL;
    }
    gnutls_free(pem.data);
    gnutls_free(der.data);
    gnutls_x509_crt_deinit(certificate);
    return problem || !key_path ? problem : key_check(arena, path, key_path);
}

/* ---- The server ----------------------------------------------------------------------- */

const char *
mu_setup_web_tls_parse_host(struct mu_arena *arena, const char *address)
{
    const char *colon = strrchr(address, ':');
    size_t brackets = colon && address[0] == '[' && colon[-1] == ']' ? 1 : 0;
    struct in6_addr binary;
    const char *host;
    int64_t port;

    if (!colon || mu_text_parse_int64(colon + 1, &port) < 0 || port < 1 || port > UINT16_MAX) {
        return NULL;
    }
    host = mu_arena_strndup(arena, address + brackets, (size_t)(colon - address) - 2 * brackets);
    return inet_pton(brackets ? AF_INET6 : AF_INET, host, &binary) == 1 ? host : NULL;
}

bool
mu_setup_web_tls_is_wildcard(const char *host)
{
    return strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0;
}

/* Returns a socket on which every call has a timeout, or a negative errno. Linux connects the
 * wildcard address to this machine. */
static int
connect_to(struct mu_arena *arena, const char *address)
{
    const struct timeval timeout = {.tv_sec = PROBE_MS / 1000};
    const char *host = mu_setup_web_tls_parse_host(arena, address);
    int64_t port;
    int fd = host && mu_text_parse_int64(strrchr(address, ':') + 1, &port) == 0
                 ? mu_tls_connect(host, (uint16_t)port, PROBE_MS)
                 : -EINVAL;

    if (fd >= 0) {
        (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
    }
    return fd;
}

/* Reads the start of the response into 'response', which has the size of 'expected'. */
static const char *
https_request(struct mu_arena *arena, int fd, const char *fingerprint, char *response)
{
    struct mu_span certificate;
    struct mu_tls *tls;
    const char *problem = mu_tls_open_unverified(dup(fd), PROBE_MS, &tls, &certificate);

    if (problem) {
        return mu_text_make(arena, "the TLS handshake failed (%s)", problem);
    }
    if (!mu_text_equal_or_null(fingerprint_of(arena, certificate), fingerprint)) {
        problem = "the server presents another certificate than the configured one";
    } else if (mu_tls_send(tls, request, strlen(request)) < 0 ||
               mu_tls_receive(tls, response, strlen(expected), PROBE_MS) <= 0) {
        problem = "the server does not respond";
    }
    mu_tls_free(tls);
    return problem;
}

const char *
mu_setup_web_tls_probe(struct mu_arena *arena, const char *address, const char *fingerprint)
{
    char response[sizeof(expected)] = "";
    const char *problem = NULL;
    int fd = connect_to(arena, address);

    if (fd < 0) {
        return mu_text_make(arena, "cannot connect to %s: %s", address, strerror(-fd));
    }
    if (fingerprint) {
        problem = https_request(arena, fd, fingerprint, response);
    } else if (send(fd, request, strlen(request), MSG_NOSIGNAL) < 0 ||
               recv(fd, response, strlen(expected), MSG_WAITALL) < 0) {
        problem = "the server does not respond";
    }
    (void)close(fd);
    return problem || strcmp(response, expected) == 0 ? problem
                                                      : "the server does not return the login page";
}
