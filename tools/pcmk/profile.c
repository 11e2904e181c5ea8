/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_simulate --profile: times the scheduler for the CIB files in a directory. */

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/size.h"
#include "sched/sched.h"
#include "tools/common/cli/output.h"
#include "tools/common/config/read_cib.h"
#include "tools/pcmk/pcmk.h"
#include "tools/pcmk/simulate.h"

#define ARENA_SIZE_MAX MU_SIZE_GIB(4)

static int
is_xml_file(const struct dirent *entry)
{
    const char *end = strrchr(entry->d_name, '.');

    return end && strcmp(end, ".xml") == 0;
}

/* Seconds for 'repeats' plans, or negative when it cannot be read. */
static double
scheduler_time_measure(struct mu_span xml, int64_t repeats)
{
    struct mu_errbuf err = {.text = ""};
    clock_t begin = clock();
    bool is_read = true;

    for (int64_t i = 0; i < repeats && is_read; i++) {
        struct mu_snapshot *snapshot;
        struct mu_arena arena;

        mu_arena_init(&arena, ARENA_SIZE_MAX);
        is_read =
            mu_read_cib(&arena, xml, mu_tool_now_ms(), MU_CONFIG_LENIENT, &snapshot, &err) == 0;
        if (is_read) {
            (void)mu_sched_plan(&arena, snapshot, MU_SCHED_BARE);
        }
        mu_arena_done(&arena);
    }
    return is_read ? (double)(clock() - begin) / CLOCKS_PER_SEC : -1;
}

int
mu_pcmk_profile_run(struct mu_tool *tool, const char *directory, int64_t repeats)
{
    struct dirent **entries = NULL;
    int count = scandir(directory, &entries, is_xml_file, alphasort);

    if (count < 0) {
        (void)fprintf(stderr, "crm_simulate: cannot read \"%s\" for --profile\n", directory);
        return MU_PCMK_NOT_THERE;
    }
    (void)puts("Timings:");
    for (int i = 0; i < count; i++) {
        const char *path = mu_text_make(&tool->arena, "%s/%s", directory, entries[i]->d_name);
        double seconds = -1;
        size_t size = 0;
        char *text;

        if (mu_tool_read_file(tool, path, &text, &size) == 0) {
            seconds = scheduler_time_measure(mu_tool_span(text, size), repeats);
        }
        if (seconds < 0) {
            mu_output_format("  * Testing %s ... is no CIB\n", path);
        } else {
            mu_output_format("  * Testing %s ... %.2f secs\n", path, seconds);
        }
        free(entries[i]);
    }
    free(entries);
    return MU_PCMK_OK;
}
