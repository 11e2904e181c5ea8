/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Examines the certificates and private keys among the files of a resource. */

#include <gnutls/x509.h>

#include "base/array.h"
#include "daemon/drill/inventory.h"
#include "sys/clock.h"

enum { KEY_ID_SIZE = 64 };

static gnutls_datum_t
datum_make(char *text)
{
    return (gnutls_datum_t){(unsigned char *)text, (unsigned)strlen(text)};
}

void
mu_inventory_record_pem(struct mu_inventory *inventory, const char *path, char *text)
{
    const char *node = mu_drill_get_text(inventory->task, "node");
    const gnutls_datum_t pem = datum_make(text);
    unsigned char id[KEY_ID_SIZE];
    size_t size = sizeof(id);
    gnutls_x509_privkey_t key;

    if (!strstr(text, "-----BEGIN") || mu_inventory_is_provided(inventory, path)) {
        return;
    }
    /* Other nodes do not need a certificate that is named after the active one. */
    if (strstr(text, "CERTIFICATE-----") &&
        !(mu_field_is_true(inventory->task, "active") &&
          mu_inventory_matches(path, mu_text_make(inventory->arena, "*/%s[./-]*", node)))) {
        *mu_vec_add(inventory->arena, &inventory->certificates) =
            mu_arena_strdup(inventory->arena, path);
    }
    if (strstr(text, "KEY-----") && gnutls_x509_privkey_init(&key) == 0) {
        if (gnutls_x509_privkey_import2(key, &pem, GNUTLS_X509_FMT_PEM, NULL, 0) == 0 &&
            gnutls_x509_privkey_get_key_id(key, 0, id, &size) == 0) {
            *mu_vec_add(inventory->arena, &inventory->keys) = mu_digest_of(id, size);
        }
        gnutls_x509_privkey_deinit(key);
    }
}

static bool
has_key(const struct mu_inventory *inventory, gnutls_x509_crt_t certificate)
{
    unsigned char id[KEY_ID_SIZE];
    size_t size = sizeof(id);

    return gnutls_x509_crt_get_key_id(certificate, 0, id, &size) == 0 &&
           MU_ANY(key, inventory->keys.items, inventory->keys.count,
                  mu_digest_is_equal(*key, mu_digest_of(id, size)));
}

/* The first certificate of a chain is the server's own. */
static void
chain_examine(struct mu_inventory *inventory, json_t *subject, gnutls_x509_crt_t first,
              unsigned count)
{
    const int64_t now_s = mu_clock_wall_ms() / 1000;
    const time_t end_s = gnutls_x509_crt_get_expiration_time(first);
    const bool is_keyed = has_key(inventory, first);

    mu_field_set(subject, "keyed", json_boolean(is_keyed));
    /* A list of authorities can have obsolete entries. */
    if (!is_keyed && count > 1 && gnutls_x509_crt_get_ca_status(first, NULL) != 0) {
        return;
    }
    if (end_s >= 0 && end_s <= now_s) {
        mu_drill_set_text(subject, "fault", "has expired");
    } else if (gnutls_x509_crt_get_activation_time(first) > now_s) {
        mu_drill_set_text(subject, "fault", "is not valid yet");
    }
}

/* Returns whether 'text' has several certificates, and is not the chain of one of the keys. */
static bool
is_bundle(const struct mu_inventory *inventory, char *text)
{
    const char *begin = strstr(text, "-----BEGIN CERT");
    const gnutls_datum_t pem = datum_make(text);
    gnutls_x509_crt_t first;
    bool is_keyed;

    if (!begin || !strstr(begin + 1, "-----BEGIN CERT") || gnutls_x509_crt_init(&first) < 0) {
        return false;
    }
    is_keyed =
        gnutls_x509_crt_import(first, &pem, GNUTLS_X509_FMT_PEM) == 0 && has_key(inventory, first);
    gnutls_x509_crt_deinit(first);
    return !is_keyed;
}

/* OpenSSL accepts files that GnuTLS rejects. The check "file" still compares their content. */
static void
unparsable_examine(const struct mu_inventory *inventory, json_t *subject, char *text)
{
    if (text && strstr(text, "-----BEGIN TRUSTED CERTIFICATE")) {
        mu_field_set(subject, "exists", json_true());
        mu_drill_set_text(subject, "skipped", "the format TRUSTED CERTIFICATE is not supported");
    } else if (text && is_bundle(inventory, text)) {
        mu_field_set(subject, "exists", json_true());
    } else {
        mu_drill_set_text(subject, "fault", text ? "is damaged" : "not found");
    }
}

static void
certificate_add(struct mu_inventory *inventory, const char *path)
{
    json_t *subject =
        mu_inventory_add_subject(inventory, "certificate", path, MU_DRILL_NEED_POSSIBLE);
    gnutls_x509_crt_t *chain;
    gnutls_datum_t pem;
    unsigned count;
    char *text;

    if (!subject || mu_inventory_skip_automount(inventory, "certificate", path)) {
        return;
    }
    text = mu_inventory_read_file(inventory, path, NULL);
    pem = datum_make(text ? text : mu_arena_strdup(inventory->arena, ""));
    if (gnutls_x509_crt_list_import2(&chain, &count, &pem, GNUTLS_X509_FMT_PEM, 0) < 0) {
        unparsable_examine(inventory, subject, text);
        return;
    }
    mu_field_set(subject, "exists", json_true());
    chain_examine(inventory, subject, chain[0], count);
    for (unsigned i = 0; i < count; i++) {
        gnutls_x509_crt_deinit(chain[i]);
    }
    gnutls_free(chain);
}

void
mu_inventory_add_certificates(struct mu_inventory *inventory)
{
    for (size_t i = 0; i < inventory->certificates.count; i++) {
        certificate_add(inventory, inventory->certificates.items[i]);
    }
}
