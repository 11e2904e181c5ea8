/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_DATA_TASK_H
#define MU_AGENTS_DATA_TASK_H

/* Task: the request that setup-data serves, its reply, and the node's record; see protocol.h.
 *
 * Invariant: a function of this program that fails has put an error into the reply, and the reply
 * keeps the first one. */

#include "agents/data/protocol.h"
#include "base/field.h"

#define MU_DATA_PROGRESS MU_DATA_RUN_DIRECTORY "/progress"

enum { MU_DATA_PROGRAM_MS = 3600000 };

struct mu_data_task {
    struct mu_arena *arena;
    json_t *request;
    json_t *reply;
    json_t *record; /* Empty: there is none. */
    const char *id;
    const char **directories; /* Ends with null. */
    const char **units;       /* In the order of their start; ends with null. */
};

/* Takes the reference to 'request', and reads the record. */
bool mu_data_open_task(struct mu_data_task *task, json_t *request);
const char *mu_data_get_text(const struct mu_data_task *task, const char *name);

/* Returns false. */
MU_PRINTF(2, 3)
bool mu_data_fail(struct mu_data_task *task, const char *format, ...);
/* Fails with "cannot VERB PATH" and errno if the 'result' of a system call is negative. */
bool mu_data_check(struct mu_data_task *task, int64_t result, const char *verb, const char *path);

/* Returns the exit status or -1, and the trimmed output with the errors. It records no failure. */
int mu_data_capture(struct mu_data_task *task, const char *const *argv, char **ret_output);
bool mu_data_run(struct mu_data_task *task, const char *const *argv);
#define MU_DATA_RUN(task, ...) mu_data_run(task, (const char *[]){__VA_ARGS__, NULL})

/* Creates 'path' and its parents. */
bool mu_data_make_directory(struct mu_data_task *task, const char *path);
const char *mu_data_get_parent(struct mu_data_task *task, const char *path);
/* Flushes the entries of the directory that contains 'path'. */
bool mu_data_sync_parent(struct mu_data_task *task, const char *path);
/* Both replace a file durably. */
bool mu_data_write_text(struct mu_data_task *task, const char *path, const char *text);
bool mu_data_write_json(struct mu_data_task *task, const char *path, const json_t *value);

enum mu_data_phase mu_data_get_phase(const struct mu_data_task *task);
/* Stores the record, or deletes it for MU_DATA_UNCLAIMED. */
bool mu_data_set_phase(struct mu_data_task *task, enum mu_data_phase phase);

#endif /* MU_AGENTS_DATA_TASK_H */
