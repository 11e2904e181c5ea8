/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_GUARD_CLIENT_H
#define MU_DAEMON_GUARD_CLIENT_H

/* Client: the options of muster-guard that ask a question and exit. Each function prints its
 * result and returns an exit status. */

#include "daemon/guard/device.h"
#include "sys/settings.h"

int mu_guardd_client_status(const struct mu_settings *settings);
int mu_guardd_client_test_watchdog(const struct mu_settings *settings);

/* Opens no device and loads no module. */
int mu_guardd_client_probe_watchdog(const struct mu_settings *settings,
                                    const struct mu_guardd_choice *choice);

const char *mu_guardd_client_state_name(enum mu_guard_state state);

#endif /* MU_DAEMON_GUARD_CLIENT_H */
