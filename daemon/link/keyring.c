/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/link/keyring.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/atomic_file.h"
#include "sys/file_io.h"
#include "sys/log.h"
#include "sys/settings.h"

struct secrets {
    char path[MU_SETTINGS_VALUE_SIZE + sizeof("/remote-secrets")];
    struct mu_remote_secret items[MU_KEYRING_KEYS_MAX];
    uint32_t count;
    bool is_new; /* The first is not the first in the file. */
};

static bool
secrets_equal(const struct mu_remote_secret *a, const struct mu_remote_secret *b)
{
    return memcmp(a->bytes, b->bytes, sizeof(a->bytes)) == 0;
}

/* Reads the secret of the present authkey, and then those that are kept. */
static void
secrets_read(const struct mu_keyring *keyring, struct secrets *ret_secrets, struct mu_errbuf *err)
{
    struct mu_remote_secret kept[MU_KEYRING_KEPT_MAX];
    bool has_present;
    ssize_t size;

    (void)mu_text_format(ret_secrets->path, sizeof(ret_secrets->path), "%s/remote-secrets",
                         keyring->state_directory);
    has_present = mu_remote_key_read_secret(keyring->authkey_path, ret_secrets->items, err) == 0;
    ret_secrets->count = has_present;
    ret_secrets->is_new = has_present;
    size = mu_file_read(ret_secrets->path, O_NONBLOCK, kept, sizeof(kept));
    for (ssize_t i = 0; i < size / (ssize_t)sizeof(kept[0]); i++) {
        if (has_present && secrets_equal(&kept[i], &ret_secrets->items[0])) {
            ret_secrets->is_new = i > 0;
        } else if (ret_secrets->count < MU_KEYRING_KEPT_MAX) {
            ret_secrets->items[ret_secrets->count++] = kept[i];
        }
    }
    explicit_bzero(kept, sizeof(kept));
}

static void
secrets_store(const struct secrets *secrets)
{
    const struct mu_atomic_file file = {.directory_fd = AT_FDCWD,
                                        .name = secrets->path,
                                        .mode = 0600,
                                        .sync = MU_ATOMIC_FILE_SYNC_CONTENT};
    const struct mu_span bytes = {.data = (const unsigned char *)secrets->items,
                                  .size = secrets->count * sizeof(secrets->items[0])};
    int error = mu_atomic_file_replace(&file, bytes);

    if (error) {
        mu_log(MU_TRACE_WARNING,
               "cannot write \"%s\": %s; fix that and restart musterd before you replace "
               "Corosync's authkey, or remote nodes will refuse this node",
               secrets->path, strerror(-error));
    }
}

void
mu_keyring_save_secret(const struct mu_keyring *keyring)
{
    struct secrets secrets;

    secrets_read(keyring, &secrets, NULL);
    if (secrets.is_new) {
        secrets_store(&secrets);
    }
    explicit_bzero(&secrets, sizeof(secrets));
}

uint32_t
mu_keyring_derive_node_keys(const struct mu_keyring *keyring, const char *node, const char *salt,
                            struct mu_remote_key ret_keys[static MU_KEYRING_KEYS_MAX],
                            struct mu_errbuf *err)
{
    struct secrets secrets;
    uint32_t count;

    secrets_read(keyring, &secrets, err);
    count = secrets.count;
    count +=
        mu_remote_key_read_secret(MU_REMOTE_KEY_PACEMAKER_PATH, &secrets.items[count], NULL) == 0;
    for (uint32_t i = 0; i < count; i++) {
        mu_remote_key_derive(&secrets.items[i], node, salt, &ret_keys[i]);
    }
    explicit_bzero(&secrets, sizeof(secrets));
    return count;
}
