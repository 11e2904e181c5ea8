/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/remote/keys.h"

#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/remote_key.h"

/* Reads the key of a node, or derives that of 'node' from an authkey that all nodes share. */
static int
shared_authkey_read(const char *node, const char *salt, struct mu_remote_key *ret_key,
                    struct mu_errbuf *err)
{
    const char *named = getenv("PCMK_authkey_location");
    const char *path = named && *named ? named : MU_REMOTE_KEY_PACEMAKER_PATH;
    struct mu_remote_secret secret;
    int error = mu_remote_key_read(path, ret_key, err);

    if (error == -EBADMSG) {
        error = mu_remote_key_read_secret(path, &secret, err);
        if (!error) {
            mu_remote_key_derive(&secret, node, salt, ret_key);
        }
        explicit_bzero(&secret, sizeof(secret));
    }
    return error;
}

enum mu_tls_fault
mu_remoted_keys_find(const char *path, const char *identity, struct mu_tls_key *ret_key,
                     struct mu_errbuf *err)
{
    size_t length = strcspn(identity, " ");
    char node[MU_NAME_SIZE_MAX];
    struct mu_remote_key key;
    int error = mu_remote_key_read(path ? path : MU_REMOTE_KEY_PATH, &key, err);

    (void)mu_text_format(node, sizeof(node), "%.*s", (int)length, identity);
    if (error == -ENOENT && !path) {
        error =
            shared_authkey_read(node, identity + length + (identity[length] != '\0'), &key, err);
    }
    if (error == -ENOENT) {
        mu_errbuf_set(err,
                      "key file \"%s\" not found; join this node to a cluster, see "
                      "muster-remote(7)",
                      path ? path : MU_REMOTE_KEY_PATH);
    }
    if (error) {
        return MU_TLS_FAULT_NO_KEY;
    }
    *ret_key = key.key;
    explicit_bzero(&key.key, sizeof(key.key));
    if (mu_text_casecmp(key.node, node) != 0) {
        mu_errbuf_set(err,
                      "the peer expects node \"%.64s\", but this is node \"%s\"; correct the "
                      "address of its connection",
                      node, key.node);
        return MU_TLS_FAULT_OTHER_NAME;
    }
    return MU_TLS_FAULT_NONE;
}

/* The members delete the former key next, so it must not return after a power failure. */
static int
key_store(const char *path, const struct mu_remote_key *key, struct mu_errbuf *err)
{
    char *copy = strdup(path);
    const int fd = copy ? open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    int error = mu_remote_key_write(path, key, err);

    if (!error && (fd < 0 || fsync(fd) < 0)) {
        mu_errbuf_set(err, "cannot sync the directory of \"%s\"", path);
        error = -EIO;
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    free(copy);
    return error;
}

char *
mu_remoted_keys_replace(const char *path, const char *text)
{
    const char *file = path ? path : MU_REMOTE_KEY_PATH;
    struct mu_errbuf err = {.text = "has received an invalid key"};
    struct mu_remote_key keys[2];
    json_auto_t *reply = NULL;
    int error = mu_remote_key_read(file, &keys[0], &err);

    if (!error) {
        error =
            mu_remote_key_parse(text, &keys[1]) && mu_text_casecmp(keys[0].node, keys[1].node) == 0
                ? key_store(file, &keys[1], &err)
                : -EINVAL;
    }
    explicit_bzero(keys, sizeof(keys));
    reply = json_pack("{s:b, s:s*}", "replaced", !error, "problem",
                      error && error != -ENOENT ? err.text : NULL);
    return json_dumps(reply, JSON_COMPACT);
}
