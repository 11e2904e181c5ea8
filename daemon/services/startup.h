/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_STARTUP_H
#define MU_DAEMON_SERVICES_STARTUP_H

/* Startup: the steps with which both musterd and muster-remoted start.
 *
 * Functions that can fail return 0, or a negative errno with a message. */

#include "daemon/exec/exec.h"
#include "sys/machine.h"
#include "sys/settings.h"

/* Sets the umask, the signals and the log up, and locks the memory if the settings ask for it. */
void mu_startup_prepare_process(const struct mu_settings *settings, const char *program,
                                bool is_foreground);

MU_NODISCARD int mu_startup_read_boot_id(char ret_id[static MU_MACHINE_BOOT_ID_SIZE],
                                         struct mu_errbuf *err);

/* Makes the run directory and the state directory. */
MU_NODISCARD int mu_startup_make_directories(const struct mu_settings *settings,
                                             struct mu_errbuf *err);

/* Makes an executor from 'base' and the places in 'settings', and lets it recover the operations
 * of the former process. */
MU_NODISCARD int mu_startup_open_agent_runner(const struct mu_settings *settings,
                                              const struct mu_exec_config *base,
                                              struct mu_exec **ret_exec, struct mu_errbuf *err);

/* Returns all of mu_exec_get_moved(), in an array that the caller frees. */
const char **mu_startup_list_moved_resources(const struct mu_exec *exec, uint32_t *ret_count);

/* Returns a random number other than 0, which means "never seen" in the replicated state. */
uint64_t mu_startup_generate_incarnation(void);

uint32_t mu_startup_count_processors(void);

/* The file is PROGRAM.pid in the run directory. A failure is logged. */
void mu_startup_write_pid(const struct mu_settings *settings, const char *program);
void mu_startup_remove_pid(const struct mu_settings *settings, const char *program);

#endif /* MU_DAEMON_SERVICES_STARTUP_H */
