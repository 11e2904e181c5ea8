/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/sbd_settings.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/text.h"
#include "sys/file_io.h"

enum { FILE_SIZE_MAX = 32 << 10 };

/* Returns the size, or a negative errno. */
static ssize_t
file_read(const char *path, unsigned char text[FILE_SIZE_MAX])
{
    ssize_t size = mu_file_read(path, O_NONBLOCK, text, FILE_SIZE_MAX);

    return size == FILE_SIZE_MAX ? -EFBIG : size;
}

void
mu_sbd_read_settings(struct mu_sbd_settings *ret_settings)
{
    const char *path = "/etc/default/sbd";
    struct mu_arena arena;
    unsigned char *text;
    ssize_t size;

    mu_arena_init(&arena, (size_t)4 * FILE_SIZE_MAX);
    text = mu_arena_new(&arena, unsigned char, FILE_SIZE_MAX);
    size = file_read(path, text);
    if (size == -ENOENT) {
        path = "/etc/sysconfig/sbd";
        size = file_read(path, text);
    }
    mu_sbd_parse_settings(size == -ENOENT ? NULL : path,
                          (struct mu_span){text, size < 0 ? 0 : (size_t)size}, ret_settings);
    if (size < 0 && size != -ENOENT) {
        (void)mu_text_format(ret_settings->problem, sizeof(ret_settings->problem),
                             "cannot read %s: %s; repair or remove the file", path,
                             strerror((int)-size));
    }
    mu_arena_done(&arena);
}
