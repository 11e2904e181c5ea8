/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A preloaded library that stands in for slow storage: each flush by a user other than root,
 * outside /run, takes as many milliseconds as the file /run/flush-delay has bytes. Shortening the
 * file ends a delay. */

#include <poll.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { STEP_MS = 20 };

static int
flush_run(long call, int fd)
{
    struct stat delay;

    for (off_t ms = 0;
         geteuid() != 0 && stat("/run/flush-delay", &delay) == 0 && ms < delay.st_size;
         ms += STEP_MS) {
        struct stat file;

        if (fstat(fd, &file) < 0 || file.st_dev == delay.st_dev) {
            break;
        }
        (void)poll(NULL, 0, STEP_MS);
    }
    return (int)syscall(call, fd);
}

int
fsync(int fd)
{
    return flush_run(SYS_fsync, fd);
}

int
fdatasync(int fildes)
{
    return flush_run(SYS_fdatasync, fildes);
}
