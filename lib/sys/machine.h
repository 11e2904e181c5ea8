/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_MACHINE_H
#define MU_SYS_MACHINE_H

/* Machine: identifies this machine and its boot, and ends the boot.
 *
 * Invariant: inside a container or a lab node nothing here reaches the kernel's reset, which
 * belongs to the host. */

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"

enum { MU_MACHINE_BOOT_ID_SIZE = 128 };

/* muster-web sets the modification time of this file to the expiry of the certificate that it
 * serves. musterd thus reads nothing that an unprivileged process has written. */
#define MU_MACHINE_CERTIFICATE_MARK "/run/muster-web/certificate-expiry"

enum { MU_MACHINE_CERTIFICATE_DAYS = 21 }; /* An ACME client renews earlier. */

/* Returns whether this process runs in a container or a lab node. */
bool mu_machine_is_container(void);

/* Reads MUSTER_BOOT_ID, or else the kernel's boot ID. */
MU_NODISCARD bool mu_machine_boot_id(char ret_id[static MU_MACHINE_BOOT_ID_SIZE]);

/* Returns a digest of the firmware's UUID, which differs in a clone, or else of a persistent
 * /etc/machine-id. Returns 0 if there is neither. */
uint64_t mu_machine_read_id(void);

/* Returns a descriptor for mu_machine_sysrq(), or -1 in a container and if there is no
 * permission. Open it early: a machine in trouble might be unable to. */
int mu_machine_open_sysrq(void);

/* Resets ('b'), powers off ('o') or crashes ('c') the machine without a sync. Unlike
 * reboot(2), a reset neither stops the watchdog nor waits for drivers. A power-off does both,
 * and is only requested, so all other processes are stopped first. Returns false if 'fd' is -1
 * or the kernel refuses. */
bool mu_machine_sysrq(int fd, char letter);

#endif /* MU_SYS_MACHINE_H */
