/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/privilege.h"

#include <errno.h>
#include <grp.h>
#include <linux/capability.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "sys/passwd.h"

enum { OVERFLOW_ID = 65534 };

static struct mu_privilege_user
default_user_find(void)
{
    struct mu_passwd entry;

    if (mu_passwd_find("nobody", &entry) && entry.uid != 0 && entry.gid != 0) {
        return (struct mu_privilege_user){.uid = entry.uid, .gid = entry.gid};
    }
    return (struct mu_privilege_user){.uid = OVERFLOW_ID, .gid = OVERFLOW_ID};
}

static int
ids_set(uid_t uid, gid_t gid)
{
    uid_t uids[3];
    gid_t gids[3];

    if (setresgid(gid, gid, gid) < 0 || setresuid(uid, uid, uid) < 0 ||
        getresgid(&gids[0], &gids[1], &gids[2]) < 0 ||
        getresuid(&uids[0], &uids[1], &uids[2]) < 0) {
        return -errno;
    }
    for (int i = 0; i < 3; i++) {
        if (uids[i] != uid || gids[i] != gid) {
            return -ENOTRECOVERABLE;
        }
    }
    return 0;
}

static int
user_become(const struct mu_privilege_user *user)
{
    /* Only root can change its groups. */
    if (geteuid() == 0 &&
        (user->name ? initgroups(user->name, user->gid) : setgroups(1, &user->gid)) < 0) {
        return -errno;
    }
    return ids_set(user->uid, user->gid);
}

static int
default_user_become(void)
{
    const struct mu_privilege_user user = default_user_find();
    int error = geteuid() == 0 ? user_become(&user) : -EPERM;

    /* The kernel returns EINVAL for an ID that the user namespace does not map. */
    return error == -EPERM || error == -EINVAL ? ids_set(geteuid(), getegid()) : error;
}

/* A change of user keeps the inheritable set, and with some securebits all sets. The ambient set
 * is cleared with the permitted one. */
static int
capabilities_clear(void)
{
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct none[_LINUX_CAPABILITY_U32S_3] = {{0}};

    return syscall(SYS_capset, &header, none) < 0 ? -errno : 0;
}

int
mu_privilege_drop(const struct mu_privilege_user *user)
{
    bool allows_setuid_programs = user && user->allows_setuid_programs;
    pid_t parent = getppid();
    int death_signal = 0;
    int error;

    (void)prctl(PR_GET_PDEATHSIG, &death_signal);
    /* A process that has only lowered its effective ID needs root again to change its groups. */
    if (getuid() == 0 && seteuid(0) < 0) {
        return -errno;
    }
    error = user ? user_become(user) : default_user_become();
    error = error ? error : capabilities_clear();
    if (error) {
        return error;
    }
    if ((!allows_setuid_programs && prctl(PR_SET_NO_NEW_PRIVS, 1UL, 0UL, 0UL, 0UL) < 0) ||
        prctl(PR_SET_DUMPABLE, 0UL) < 0 ||
        prctl(PR_SET_PDEATHSIG, (unsigned long)death_signal) < 0) {
        return -errno;
    }
    /* The change of user cleared the signal, and the parent might have exited meanwhile. */
    if (death_signal && getppid() != parent) {
        (void)raise(death_signal);
    }
    return geteuid() != 0 && seteuid(0) == 0 ? -ENOTRECOVERABLE : 0;
}
