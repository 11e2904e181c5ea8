/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_SBD_TASK_H
#define MU_TOOLS_COMMON_SBD_TASK_H

/* SBD task: one access of a command to a shared disk.
 *
 * It runs in a child process, so a disk that hangs ends in a timeout (--timeout). */

#include <stdbool.h>
#include <stdint.h>

#include "guard/sbd_format.h"
#include "tools/common/cli/tool.h"

enum mu_sbd_task_kind {
    MU_SBD_TASK_READ,
    MU_SBD_TASK_WATCH,   /* Also finds which heartbeats change; takes a second. */
    MU_SBD_TASK_INSPECT, /* Before a format: a missing header is no error. */
    MU_SBD_TASK_FORMAT,
    MU_SBD_TASK_CLEAR, /* The result shows the mailbox as it was before. */
};

struct mu_sbd_task {
    enum mu_sbd_task_kind kind;
    const char *path;
    int64_t outage_ms; /* FORMAT: that the header is to fit. */
    const char *node;  /* READ, CLEAR: optional; a missing slot is an error. */
};

struct mu_sbd_task_result {
    struct mu_errbuf fault; /* Cause and remedy; empty after a success. */
    bool has_header;
    bool is_blank; /* INSPECT: the sectors that a format would erase are zero. */
    uint32_t sector_size;
    struct mu_sbd_header header;
    enum mu_guard_pill pill; /* Of the task's node. */
    uint32_t slots_count;
    struct mu_sbd_slot slots[MU_SBD_SLOTS_MAX];
    bool is_beating[MU_SBD_SLOTS_MAX]; /* WATCH; indexed like 'slots'. */
};

/* The result is on the tool's arena. */
const struct mu_sbd_task_result *mu_sbd_task_run(struct mu_tool *tool,
                                                 const struct mu_sbd_task *task);

#endif /* MU_TOOLS_COMMON_SBD_TASK_H */
