/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_SCHEDULE_IMPORT_H
#define MU_TOOLS_MUSTER_SCHEDULE_IMPORT_H

/* Schedule import: converts crontabs and systemd timer units into schedules in crm syntax.
 *
 * Invariants: every schedule that is printed is valid. Whatever is not carried over is
 * reported with its file and line. */

#include "base/index.h"
#include "base/pair.h"
#include "base/text.h"
#include "tools/common/cli/tool.h"

/* A line of a file. */
struct mu_import_line {
    const char *path;
    unsigned number;      /* 0: the whole file. */
    char *text;           /* Without its line ending. */
    bool is_unterminated; /* No newline follows it. */
};

typedef MU_VEC(struct mu_import_line) mu_import_lines;
typedef MU_VEC(struct mu_pair) mu_import_pairs;

struct mu_import {
    struct mu_tool *tool;
    const char *user; /* From --user, or null. */
    bool is_system;   /* From --system. */
    bool has_crontab; /* A crontab has been read. */
    struct mu_text_buffer text;
    struct mu_index names;     /* That are taken; each has a position in 'suffixes'. */
    MU_VEC(unsigned) suffixes; /* The highest number that was appended to each name. */
    json_t *schedules;
    json_t *omissions;
};

/* A schedule that is being put together. */
struct mu_import_entry {
    const char *name;        /* Any text; a unique ID is made from it. */
    const char *description; /* Or null. */
    mu_import_pairs params;
    mu_import_pairs environment;
};

/* Appends the lines of a file, "-" for standard input. Returns an exit code. */
MU_NODISCARD int mu_import_read_lines(struct mu_import *import, const char *path,
                                      mu_import_lines *lines);

/* Returns 'text' without the whitespace around it; it is cut in place. */
char *mu_import_trim(char *text);

/* Sets 'name' in 'pairs', or removes it if 'value' is null. */
void mu_import_set_pair(struct mu_import *import, mu_import_pairs *pairs, const char *name,
                        const char *value);

/* Reports something that is not carried over. */
MU_PRINTF(3, 4)
void mu_import_warn_omitted(struct mu_import *import, const struct mu_import_line *line,
                            const char *format, ...);

/* Adds the schedule that comes from 'line', or reports why it is invalid. */
void mu_import_add_schedule(struct mu_import *import, const struct mu_import_line *line,
                            const struct mu_import_entry *entry);

/* The two formats. Both return an exit code. */
MU_NODISCARD int mu_import_crontab(struct mu_import *import, const char *path);
MU_NODISCARD int mu_import_timer(struct mu_import *import, const char *path);

#endif /* MU_TOOLS_MUSTER_SCHEDULE_IMPORT_H */
