/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/store/fallback_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "sys/log.h"

static const char NAME[] = "unstored-configuration";

void
mu_fallback_file_write(const char *run_directory, struct mu_span bytes)
{
    int directory = open(run_directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int error = directory < 0 ? -errno : 0;

    if (directory >= 0) {
        if (bytes.size > 0) {
            error = mu_store_record_write_as(directory, NAME, bytes, 0);
        } else if (unlinkat(directory, NAME, 0) < 0 && errno != ENOENT) {
            error = -errno;
        }
        (void)close(directory);
    }
    if (error) {
        mu_log(MU_TRACE_WARNING, "cannot update \"%s/%s\": %s; check that file system",
               run_directory, NAME, strerror(-error));
    }
}

struct mu_store_bytes
mu_fallback_file_read(const char *run_directory)
{
    int directory = open(run_directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    struct mu_store_bytes bytes = {0};

    if (directory >= 0) {
        if (mu_store_record_read(directory, NAME, &bytes, NULL) < 0) {
            bytes = (struct mu_store_bytes){0};
        }
        (void)close(directory);
    }
    return bytes;
}
