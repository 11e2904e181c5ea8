/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/identity.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "daemon/log.h"
#include "daemon/store_file.h"

/* So much of a key tells it from any other. */
enum { KEY_SIZE_MAX = 256, LINE_SIZE = MU_NAME_SIZE_MAX + 16 };

#define MARK_TOP  "/var/lib/pacemaker"
#define MARK_FILE MARK_TOP "/cib/cib.muster"

static const char file_name[] = "identity";

void
mu_identity_read_key(struct mu_identity *identity)
{
    unsigned char key[KEY_SIZE_MAX];
    int fd = open(identity->key_file, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    ssize_t size = fd < 0 ? 0 : read(fd, key, sizeof(key));

    if (fd >= 0) {
        (void)close(fd);
    }
    if (size > 0) {
        mu_digest_to_text(mu_digest_of(key, (size_t)size), identity->key);
    }
    explicit_bzero(key, sizeof(key));
}

bool
mu_identity_is_same(const struct mu_identity *a, const struct mu_identity *b,
                    bool may_be_renamed)
{
    bool has_uuids = *a->uuid && *b->uuid;
    bool has_keys = *a->key && *b->key;

    if (has_uuids && strcmp(a->uuid, b->uuid) == 0) {
        return true;
    }
    if (strcmp(a->name, b->name) != 0 && (has_uuids || !may_be_renamed)) {
        return false;
    }
    return has_keys ? strcmp(a->key, b->key) == 0 : !has_uuids;
}

bool
mu_identity_has_mark(void)
{
    return access(MARK_FILE, F_OK) == 0;
}

void
mu_identity_mark(void)
{
    int fd;

    (void)mkdir(MARK_TOP, 0755);
    (void)mkdir(MARK_TOP "/cib", 0750);
    fd = open(MARK_FILE, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd >= 0) {
        (void)close(fd);
    }
}

static bool
line_read(FILE *file, const char *prefix, char *value, size_t size)
{
    char line[LINE_SIZE];

    if (!fgets(line, sizeof(line), file) ||
        strncmp(line, prefix, strlen(prefix)) != 0) {
        return false;
    }
    line[strcspn(line, "\r\n")] = '\0';
    return mu_text_format(value, size, "%s", line + strlen(prefix));
}

bool
mu_identity_load(const char *directory, struct mu_identity *ret_identity)
{
    char *path = NULL;
    FILE *file = NULL;
    bool is_read;

    if (asprintf(&path, "%s/%s", directory, file_name) >= 0) {
        file = fopen(path, "re");
        free(path);
    }
    if (!file) {
        return false;
    }
    *ret_identity = (struct mu_identity){0};
    is_read =
        line_read(file, "uuid=", ret_identity->uuid,
                  sizeof(ret_identity->uuid)) &&
        line_read(file, "name=", ret_identity->name,
                  sizeof(ret_identity->name)) &&
        line_read(file, "key=", ret_identity->key, sizeof(ret_identity->key));
    (void)fclose(file);
    return is_read;
}

void
mu_identity_store(const char *directory, const struct mu_identity *identity)
{
    struct mu_identity stored;
    char text[3 * LINE_SIZE];
    int error;
    int fd;

    if (mu_identity_load(directory, &stored) &&
        strcmp(stored.uuid, identity->uuid) == 0 &&
        strcmp(stored.name, identity->name) == 0 &&
        strcmp(stored.key, identity->key) == 0) {
        return;
    }
    mu_text_format(text, sizeof(text), "uuid=%s\nname=%s\nkey=%s\n",
                   identity->uuid, identity->name, identity->key);
    fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    error =
        fd < 0
            ? -errno
            : mu_store_file_write(
                  fd, file_name,
                  (struct mu_span){(const unsigned char *)text, strlen(text)});
    if (fd >= 0) {
        (void)close(fd);
    }
    if (error) {
        mu_log(MU_TRACE_WARNING, "cannot write %s/%s: %s", directory, file_name,
               strerror(-error));
    }
}
