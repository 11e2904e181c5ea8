/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_STORE_SYMPTOM_FILE_H
#define MU_DAEMON_STORE_SYMPTOM_FILE_H

/* Symptom file: keeps this node's symptoms (show/machine.h) across restarts and reboots.
 *
 * The file also names the boot while the daemon runs, so the next daemon can distinguish a crash
 * from a reset. A thread writes it. A missing or damaged file only makes a cause unknown. */

#include "show/machine.h"

struct mu_symptom_file;

/* Loads the symptoms. 'boot_id' must outlive the result. Returns null with errno set on failure. */
struct mu_symptom_file *mu_symptom_file_open(const char *directory, const char *boot_id,
                                             int64_t ret_symptoms_ms[static MU_SYMPTOMS_COUNT]);

/* Starts a write, unless nothing has changed or the previous write is still in progress. */
void mu_symptom_file_save(struct mu_symptom_file *file,
                          const int64_t symptoms_ms[static MU_SYMPTOMS_COUNT]);

/* Records an orderly exit, with a limited wait. */
void mu_symptom_file_close(struct mu_symptom_file *file,
                           const int64_t symptoms_ms[static MU_SYMPTOMS_COUNT]);

#endif /* MU_DAEMON_STORE_SYMPTOM_FILE_H */
