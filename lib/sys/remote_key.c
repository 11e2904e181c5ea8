/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/remote_key.h"

#include <errno.h>
#include <fcntl.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "sys/atomic_file.h"
#include "sys/file_io.h"

enum { FILE_SIZE_MAX = 64 << 10, DIGITS = 2 * MU_TLS_KEY_SIZE };

static const char header[] = "muster-remote-key-1 ";
static const char digits[] = "0123456789abcdef";

struct content {
    char *bytes; /* NUL-terminated; from malloc(). */
    size_t size;
};

static void
content_free(struct content *content)
{
    explicit_bzero(content->bytes, content->size);
    free(content->bytes);
}

/* The caller frees the content, also after an error. */
static int
content_read(const char *path, struct content *ret_content, struct mu_errbuf *err)
{
    ssize_t count;
    int error;

    ret_content->bytes = malloc(FILE_SIZE_MAX + 1);
    mu_assert(ret_content->bytes);
    count = mu_file_read(path, O_NONBLOCK, ret_content->bytes, FILE_SIZE_MAX);
    error = count < 0 ? (int)count : 0;
    ret_content->size = error ? 0 : (size_t)count;
    ret_content->bytes[ret_content->size] = '\0';
    if (error) {
        mu_errbuf_set(err, "cannot read key file \"%s\": %s", path, strerror(-error));
    }
    return error;
}

static void
hmac(const void *key, size_t key_size, struct mu_span text, unsigned char *ret_bytes)
{
    int error = gnutls_hmac_fast(GNUTLS_MAC_SHA256, key, key_size, text.data, text.size, ret_bytes);

    mu_assert(!error);
}

int
mu_remote_key_read_secret(const char *path, struct mu_remote_secret *ret_secret,
                          struct mu_errbuf *err)
{
    static const char label[] = "muster cluster secret for remote nodes";
    struct content content;
    int error = content_read(path, &content, err);

    if (!error && (content.size == 0 || content.size == FILE_SIZE_MAX ||
                   strncmp(content.bytes, header, strlen(header)) == 0)) {
        mu_errbuf_set(err, "invalid key file \"%s\": expected a copy of the cluster's authkey",
                      path);
        error = -EBADMSG;
    }
    if (!error) {
        hmac(label, strlen(label),
             (struct mu_span){(const unsigned char *)content.bytes, content.size},
             ret_secret->bytes);
    }
    content_free(&content);
    return error;
}

void
mu_remote_key_derive(const struct mu_remote_secret *secret, const char *node, const char *salt,
                     struct mu_remote_key *ret_key)
{
    char text[2 * MU_NAME_SIZE_MAX];
    size_t length;

    (void)mu_text_format(ret_key->node, sizeof(ret_key->node), "%s", node);
    for (length = 0; ret_key->node[length]; length++) {
        char letter = ret_key->node[length];

        text[length] = (char)(letter >= 'A' && letter <= 'Z' ? letter + 'a' - 'A' : letter);
    }
    text[length++] = '\0';
    (void)mu_text_format(text + length, MU_NAME_SIZE_MAX, "%s", salt ? salt : "");
    length += strlen(text + length);
    hmac(secret->bytes, sizeof(secret->bytes),
         (struct mu_span){(const unsigned char *)text, length}, ret_key->key.bytes);
}

void
mu_remote_key_format(const struct mu_remote_key *key, char text[MU_REMOTE_KEY_TEXT_SIZE])
{
    char hex[DIGITS + 1] = "";

    for (size_t i = 0; i < MU_TLS_KEY_SIZE; i++) {
        hex[2 * i] = digits[key->key.bytes[i] >> 4];
        hex[2 * i + 1] = digits[key->key.bytes[i] & 15];
    }
    (void)mu_text_format(text, MU_REMOTE_KEY_TEXT_SIZE, "%s%s %s\n", header, key->node, hex);
    explicit_bzero(hex, sizeof(hex));
}

bool
mu_remote_key_parse(const char *text, struct mu_remote_key *ret_key)
{
    const char *hex;
    size_t length;

    if (strncmp(text, header, strlen(header)) != 0) {
        return false;
    }
    text += strlen(header);
    length = strcspn(text, " \r\n");
    if (length == 0 || length >= sizeof(ret_key->node) || text[length] != ' ') {
        return false;
    }
    hex = text + length + 1;
    if (strspn(hex, digits) != DIGITS || hex[DIGITS + strspn(hex + DIGITS, " \r\n")] != '\0') {
        return false;
    }
    *ret_key = (struct mu_remote_key){.node = ""};
    memcpy(ret_key->node, text, length);
    for (size_t i = 0; i < DIGITS; i++) {
        unsigned char *byte = &ret_key->key.bytes[i / 2];

        *byte = (unsigned char)(*byte << 4 | (strchr(digits, hex[i]) - digits));
    }
    return true;
}

int
mu_remote_key_read(const char *path, struct mu_remote_key *ret_key, struct mu_errbuf *err)
{
    struct content content;
    int error = content_read(path, &content, err);

    if (!error && !mu_remote_key_parse(content.bytes, ret_key)) {
        mu_errbuf_set(err,
                      "invalid key file \"%s\": expected \"%sNODE KEY\"; see muster-remoted(8)",
                      path, header);
        error = -EBADMSG;
    }
    content_free(&content);
    return error;
}

int
mu_remote_key_write(const char *path, const struct mu_remote_key *key, struct mu_errbuf *err)
{
    const struct mu_atomic_file file = {
        .directory_fd = AT_FDCWD, .name = path, .mode = 0600, .sync = MU_ATOMIC_FILE_SYNC_CONTENT};
    char text[MU_REMOTE_KEY_TEXT_SIZE];
    int error;

    mu_remote_key_format(key, text);
    error =
        mu_atomic_file_replace(&file, (struct mu_span){(const unsigned char *)text, strlen(text)});
    explicit_bzero(text, sizeof(text));
    if (error) {
        mu_errbuf_set(err, "cannot write key file \"%s\": %s", path, strerror(-error));
    }
    return error;
}
