/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_ID_CALLS_H
#define MU_SYS_ID_CALLS_H

/* ID calls: the numbers of the system calls that set 32-bit user and group IDs.
 *
 * Where calls with the suffix 32 exist, as on i386, those without it take 16-bit IDs. They would
 * select another user, and read the upper half of a group ID as the group root. */

#include <sys/syscall.h>

#ifdef SYS_setresuid32
#define MU_SYS_SETGROUPS SYS_setgroups32
#define MU_SYS_SETRESGID SYS_setresgid32
#define MU_SYS_SETRESUID SYS_setresuid32
#else
#define MU_SYS_SETGROUPS SYS_setgroups
#define MU_SYS_SETRESGID SYS_setresgid
#define MU_SYS_SETRESUID SYS_setresuid
#endif

#endif /* MU_SYS_ID_CALLS_H */
