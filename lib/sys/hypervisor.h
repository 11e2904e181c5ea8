/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_HYPERVISOR_H
#define MU_SYS_HYPERVISOR_H

/* Hypervisor: detects whether this machine is a virtual one. */

#include <stdbool.h>

/* Returns whether the kernel reports a hypervisor. False does not prove that there is none. */
bool mu_hypervisor_is_present(void);

#endif /* MU_SYS_HYPERVISOR_H */
