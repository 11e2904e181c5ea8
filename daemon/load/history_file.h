/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_LOAD_HISTORY_FILE_H
#define MU_DAEMON_LOAD_HISTORY_FILE_H

/* History file: keeps the history of resource usage in the file "usage" of the state directory.
 *
 * The history only informs proposals, so a file that cannot be read starts a new one, and one
 * that cannot be written is tried again later. A failing disk is reported elsewhere. */

#include "load/history.h"

struct mu_load_history_file {
    int directory_fd;
    bool is_loaded;
    bool is_changed;
    struct mu_arena arena;
    struct mu_load_history history;
};

void mu_load_history_file_open(struct mu_load_history_file *file, const char *directory);
void mu_load_history_file_close(struct mu_load_history_file *file);

/* Returns the history for adding to it; reads the file on the first call. */
struct mu_load_history *mu_load_history_file_get(struct mu_load_history_file *file);

/* Writes the file if the history has changed, and frees what has expired. */
void mu_load_history_file_store(struct mu_load_history_file *file);

#endif /* MU_DAEMON_LOAD_HISTORY_FILE_H */
