/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/guard/memory.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "daemon/guard/file.h"

static int
file_map(int fd, struct mu_guardd_memory **ret_memory)
{
    /* A record lock, because a disk worker that hangs would inherit a flock(). */
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    void *mapping;
    int error;

    if (fcntl(fd, F_SETLK, &lock) < 0) {
        return errno == EAGAIN || errno == EACCES ? -EBUSY : -errno;
    }
    error = posix_fallocate(fd, 0, sizeof(**ret_memory));
    if (error) {
        return -error;
    }
    mapping = mmap(NULL, sizeof(**ret_memory), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    *ret_memory = mapping;
    return mapping == MAP_FAILED ? -errno : 0;
}

int
mu_guardd_memory_open(const char *directory, const char *boot_id,
                      struct mu_guardd_memory **ret_memory, struct mu_errbuf *err)
{
    char path[MU_GUARDD_PATH_SIZE];
    struct mu_guardd_memory *memory = NULL;
    int error;
    int fd;

    if (mkdir(directory, 0755) == 0) {
        (void)chmod(directory, 0755); /* musterd's socket is there too. */
    }
    (void)mu_text_format(path, sizeof(path), "%s/guard.memory", directory);
    fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    error = fd < 0 ? -errno : file_map(fd, &memory);
    if (error == -EBUSY) {
        mu_errbuf_set(err, "another muster-guard is running on this node");
    } else if (error) {
        mu_errbuf_set(err, "cannot use \"%s\": %s", path, strerror(-error));
    }
    if (error || !memory) {
        if (fd >= 0) {
            (void)close(fd);
        }
        return error;
    }
    if (strncmp(memory->boot_id, boot_id, sizeof(memory->boot_id)) != 0) {
        atomic_store(&memory->newest, 0);
        atomic_store(&memory->trail.is_running, 0);
        (void)mu_text_format(memory->boot_id, sizeof(memory->boot_id), "%s", boot_id);
    }
    *ret_memory = memory;
    return 0;
}

bool
mu_guardd_memory_get_lease(const struct mu_guardd_memory *memory, struct mu_guard_memory *ret_value)
{
    unsigned newest = atomic_load(&memory->newest);
    unsigned slot = newest == 2;

    *ret_value = (struct mu_guard_memory){.lease_id = memory->slots[slot].lease_id,
                                          .deadline_ms = memory->slots[slot].deadline_ms,
                                          .is_holding = newest && memory->slots[slot].is_holding,
                                          .has_lapsed = memory->slots[slot].has_lapsed};
    return newest != 0;
}

void
mu_guardd_memory_set_lease(struct mu_guardd_memory *memory, const struct mu_guard_memory *value)
{
    unsigned slot = atomic_load(&memory->newest) == 1;

    memory->slots[slot].lease_id = value->lease_id;
    memory->slots[slot].deadline_ms = value->deadline_ms;
    memory->slots[slot].is_holding = value->is_holding;
    memory->slots[slot].has_lapsed = value->has_lapsed;
    atomic_store(&memory->newest, slot + 1);
}
