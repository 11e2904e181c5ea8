/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_STORE_FALLBACK_FILE_H
#define MU_DAEMON_STORE_FALLBACK_FILE_H

/* Fallback file: holds the record of node/fallback.h in the run directory.
 *
 * That directory is in memory, so the calls wait for no disk, and a boot deletes the file. */

#include "daemon/store/store_file.h"

/* Empty 'bytes' delete the file. A failure is logged. */
void mu_fallback_file_write(const char *run_directory, struct mu_span bytes);

/* Returns no bytes if the file is missing or damaged. The caller frees the data. */
struct mu_store_bytes mu_fallback_file_read(const char *run_directory);

#endif /* MU_DAEMON_STORE_FALLBACK_FILE_H */
