/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/store/identity.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "daemon/store/store_file.h"
#include "sys/file_io.h"
#include "sys/log.h"
#include "sys/retire.h"

/* This many bytes distinguish a key from any other. */
enum { KEY_SIZE_MAX = 256, LINE_SIZE = MU_NAME_SIZE_MAX + 16, FILE_SIZE = 5 * LINE_SIZE };

/* "pcs cluster destroy" deletes /var/lib/pacemaker/cib/cib*. An empty file of
 * that pattern therefore distinguishes an edited cluster from one that was
 * destroyed and set up again. */
#define MARK_TOP "/var/lib/pacemaker"
#define MARK_FILE MARK_TOP "/cib/cib.muster"

static const char file_name[] = "identity";

static void
authkey_digest_read(struct mu_identity *identity)
{
    unsigned char key[KEY_SIZE_MAX];
    ssize_t size = mu_file_read(identity->key_file, O_NONBLOCK, key, sizeof(key));

    if (size > 0) {
        mu_digest_to_text(mu_digest_of(key, (size_t)size), identity->key);
    }
    explicit_bzero(key, sizeof(key));
}

bool
mu_identity_is_same(const struct mu_identity *a, const struct mu_identity *b, bool is_marked)
{
    bool has_uuids = *a->uuid && *b->uuid;
    bool has_keys = *a->key && *b->key;

    if (has_uuids && strcmp(a->uuid, b->uuid) == 0) {
        return true;
    }
    if (strcmp(a->name, b->name) != 0) {
        if (has_uuids || !is_marked) {
            return false;
        }
    } else if (is_marked && !*a->uuid && !*b->uuid && *a->nodes &&
               strcmp(a->nodes, b->nodes) == 0) {
        return true;
    }
    return has_keys ? strcmp(a->key, b->key) == 0 : !has_uuids;
}

static void
cib_marker_file_create(void)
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

    if (!fgets(line, sizeof(line), file) || strncmp(line, prefix, strlen(prefix)) != 0 ||
        !strchr(line, '\n')) {
        return false;
    }
    line[strcspn(line, "\r\n")] = '\0';
    return mu_text_format(value, size, "%s", line + strlen(prefix));
}

/* Formats the contents of the file, and the checksum that is its last line. */
static void
format_file(const struct mu_identity *identity, char text[FILE_SIZE],
            char checksum[MU_DIGEST_TEXT_SIZE])
{
    size_t length;

    mu_text_format(text, FILE_SIZE, "uuid=%s\nname=%s\nkey=%s\nnodes=%s\n", identity->uuid,
                   identity->name, identity->key, identity->nodes);
    length = strlen(text);
    mu_digest_to_text(mu_digest_of(text, length), checksum);
    mu_text_format(text + length, FILE_SIZE - length, "checksum=%s\n", checksum);
}

/* Reads the last line. Release 0.3 wrote no checksum. */
static bool
verify_checksum(FILE *file, const struct mu_identity *identity)
{
    char stored[MU_DIGEST_TEXT_SIZE];
    char computed[MU_DIGEST_TEXT_SIZE];
    char text[FILE_SIZE];

    format_file(identity, text, computed);
    return !line_read(file, "checksum=", stored, sizeof(stored)) || strcmp(stored, computed) == 0;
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
    is_read = line_read(file, "uuid=", ret_identity->uuid, sizeof(ret_identity->uuid)) &&
              line_read(file, "name=", ret_identity->name, sizeof(ret_identity->name)) &&
              line_read(file, "key=", ret_identity->key, sizeof(ret_identity->key));
    if (line_read(file, "nodes=", ret_identity->nodes, sizeof(ret_identity->nodes))) {
        is_read = is_read && verify_checksum(file, ret_identity);
    } else {
        is_read = is_read && feof(file);
    }
    (void)fclose(file);
    return is_read;
}

static bool
is_stored(const char *directory, const char *text)
{
    char stored[FILE_SIZE] = "";
    char *path;
    ssize_t size;

    if (asprintf(&path, "%s/%s", directory, file_name) < 0) {
        return false;
    }
    size = mu_file_read(path, O_NONBLOCK, stored, sizeof(stored) - 1);
    free(path);
    return size > 0 && strcmp(stored, text) == 0;
}

void
mu_identity_store(const char *directory, const struct mu_identity *identity)
{
    char checksum[MU_DIGEST_TEXT_SIZE];
    char text[FILE_SIZE];
    int error;
    int fd;

    format_file(identity, text, checksum);
    if (is_stored(directory, text)) {
        return;
    }
    fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    error = fd < 0
                ? -errno
                : mu_store_file_write(fd, file_name,
                                      (struct mu_span){(const unsigned char *)text, strlen(text)});
    if (fd >= 0) {
        (void)close(fd);
    }
    if (error) {
        mu_log(MU_TRACE_WARNING, "cannot write \"%s/%s\": %s", directory, file_name,
               strerror(-error));
    }
}

void
mu_identity_refresh(const char *directory, struct mu_identity *identity)
{
    authkey_digest_read(identity);
    mu_identity_store(directory, identity);
}

int
mu_identity_bind_state_dir(const char *directory, struct mu_identity *identity,
                           struct mu_errbuf *err)
{
    struct mu_identity stored;

    if (mu_retire_is_interrupted(directory)) {
        mu_errbuf_set(err, "the stored state is left over from a previous cluster");
        return -ESTALE;
    }
    authkey_digest_read(identity);
    if (mu_identity_load(directory, &stored) &&
        !mu_identity_is_same(&stored, identity, access(MARK_FILE, F_OK) == 0)) {
        mu_errbuf_set(err,
                      "the stored state belongs to another cluster (\"%s\"): "
                      "the name, UUID or key differs",
                      stored.name);
        return -ESTALE;
    }
    cib_marker_file_create();
    mu_identity_store(directory, identity);
    return 0;
}
