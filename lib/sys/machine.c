/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/machine.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/text.h"
#include "sys/file_io.h"

enum { ID_LENGTH_MIN = 32, ID_FILE_SIZE_MAX = 64 };

/* The kernel gives its initial namespaces fixed inode numbers. */
static const ino_t INITIAL_PID_NAMESPACE = 0xeffffffc;
static const ino_t INITIAL_USER_NAMESPACE = 0xeffffffd;

static bool
is_nested_namespace(const char *namespace_path, ino_t initial)
{
    struct stat status;

    return stat(namespace_path, &status) == 0 && status.st_ino != initial;
}

bool
mu_machine_is_container(void)
{
    return getenv("MUSTER_LAB") || getenv("container") || access("/.dockerenv", F_OK) == 0 ||
           access("/run/.containerenv", F_OK) == 0 || access("/run/systemd/container", F_OK) == 0 ||
           is_nested_namespace("/proc/self/ns/pid", INITIAL_PID_NAMESPACE) ||
           is_nested_namespace("/proc/self/ns/user", INITIAL_USER_NAMESPACE);
}

bool
mu_machine_boot_id(char ret_id[static MU_MACHINE_BOOT_ID_SIZE])
{
    const char *given = getenv("MUSTER_BOOT_ID");
    ssize_t count;

    if (given && given[0] != '\0') {
        return mu_text_format(ret_id, MU_MACHINE_BOOT_ID_SIZE, "%s", given);
    }
    count = mu_file_read("/proc/sys/kernel/random/boot_id", 0, ret_id, MU_MACHINE_BOOT_ID_SIZE - 1);
    if (count <= 0) {
        return false;
    }
    ret_id[count] = '\0';
    ret_id[strcspn(ret_id, "\n")] = '\0';
    return true;
}

/* Kernels differ in the case of the UUID. Returns 0 for a file that has no ID. */
static uint64_t
id_file_digest(const char *path)
{
    static const char placeholder[] = "03000200-0400-0500-0006-000700080009"; /* Of many boards. */
    char text[ID_FILE_SIZE_MAX + 1] = "";
    size_t length = mu_file_read(path, 0, text, ID_FILE_SIZE_MAX) > 0
                        ? strspn(text, "0123456789abcdefABCDEF-")
                        : 0;

    for (size_t i = 0; i < length; i++) {
        text[i] = (char)(text[i] >= 'A' && text[i] <= 'F' ? text[i] - 'A' + 'a' : text[i]);
    }
    return length < ID_LENGTH_MIN || strncmp(text, placeholder, length) == 0
               ? 0
               : mu_digest_of(text, length).low;
}

/* A read-only or diskless system draws /etc/machine-id anew at each boot, into memory. */
uint64_t
mu_machine_read_id(void)
{
    static const char path[] = "/etc/machine-id";
    const uint64_t uuid =
        mu_machine_is_container() ? 0 : id_file_digest("/sys/class/dmi/id/product_uuid");
    struct statfs disk;

    if (uuid != 0 || statfs(path, &disk) < 0 || disk.f_type == TMPFS_MAGIC) {
        return uuid;
    }
    return id_file_digest(path);
}

int
mu_machine_open_sysrq(void)
{
    return mu_machine_is_container() ? -1 : open("/proc/sysrq-trigger", O_WRONLY | O_CLOEXEC);
}

bool
mu_machine_sysrq(int fd, char letter)
{
    if (fd < 0) {
        return false;
    }
    /* Processes keep running while the kernel shuts the drivers down. They are not killed,
     * because systemd would start them again. */
    if (letter == 'o' && !mu_machine_is_container()) {
        (void)kill(-1, SIGSTOP);
    }
    return write(fd, &letter, 1) == 1;
}
