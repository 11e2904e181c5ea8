/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_SBD_SETTINGS_H
#define MU_SYS_SBD_SETTINGS_H

/* SBD settings: reads this node's file for guard/sbd_settings.h. */

#include "guard/sbd_settings.h"

/* Reads /etc/default/sbd, else /etc/sysconfig/sbd. Without either, the result has the
 * defaults and no path. A file that cannot be read is a 'problem'. */
void mu_sbd_read_settings(struct mu_sbd_settings *ret_settings);

#endif /* MU_SYS_SBD_SETTINGS_H */
