/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Report files: writes a file of the archive, and lists it in the manifest. */

#include <string.h>
#include <sys/stat.h>

#include "tools/muster/history/report_private.h"

bool
mu_report_write_file(struct mu_report_archive *report, const char *file, const char *text,
                     size_t size)
{
    char *path = mu_text_make(&report->tool->arena, "%s/%s/%s", report->top, report->name, file);
    int error;

    for (char *at = strchr(path + strlen(report->top) + 1, '/'); at; at = strchr(at + 1, '/')) {
        *at = '\0';
        (void)mkdir(path, 0700);
        *at = '/';
    }
    error = mu_tool_write_file(path, text, size);
    if (error) {
        mu_text_buffer_add(&report->manifest, "%s: omitted: %s\n", file, strerror(-error));
    } else {
        mu_text_buffer_add(&report->manifest, "%s: %zu bytes\n", file, size);
    }
    return !error;
}

/* The copies are released at once: the logs of all nodes would not fit the tool's arena. */
bool
mu_report_add_text(struct mu_report_archive *report, const char *file, const char *text,
                   size_t size)
{
    struct mu_arena *kept = report->scrub.arena;
    struct mu_arena scratch;
    struct mu_scrub scrub = {.arena = &scratch, .secrets = report->scrub.secrets};
    struct mu_text_buffer clean;
    bool is_written;

    mu_arena_init(&scratch, kept->size_max);
    mu_text_buffer_init(&clean, &scratch);
    mu_scrub_text(&scrub, file, text, size, &clean);
    for (size_t i = 0; i < scrub.removed.count; i++) {
        *mu_vec_add(kept, &report->scrub.removed) = mu_arena_strdup(kept, scrub.removed.items[i]);
    }
    is_written = mu_report_write_file(report, file, clean.data ? clean.data : "", clean.length);
    mu_arena_done(&scratch);
    return is_written;
}
