/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Examines users, groups, devices, network interfaces and mount points. */

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <mntent.h>
#include <net/if.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "daemon/drill/inventory.h"
#include "model/names.h"
#include "sys/nss.h"

enum { DRBD_MAJOR = 147 };

void
mu_inventory_add_account(struct mu_inventory *inventory, const char *check, const char *name,
                         enum mu_drill_need need)
{
    bool is_name = name[strspn(name, "0123456789")] && !mu_text_equal(name, "root");
    json_t *subject = is_name ? mu_inventory_add_subject(inventory, check, name, need) : NULL;
    bool is_user = mu_text_equal(check, "user");
    struct mu_nss_user user = {0};

    if (subject && (is_user ? mu_nss_find_user(name, &user) : mu_nss_find_group(name, &user.gid))) {
        mu_field_set(subject, "exists", json_true());
        mu_drill_set_text(subject, "id",
                          mu_text_make(inventory->arena, "%u", is_user ? user.uid : user.gid));
        mu_drill_set_text(subject, "groups",
                          is_user ? mu_nss_list_groups(inventory->arena, name, MU_NSS_ALL_GROUPS)
                                  : NULL);
    }
}

/* A shared file system that is mounted on two nodes can be destroyed. Of the mounts above a path,
 * the deepest and latest one applies. */
bool
mu_inventory_skip_automount(struct mu_inventory *inventory, const char *check, const char *path)
{
    FILE *file = setmntent("/proc/self/mounts", "re");
    bool is_trigger = false;
    size_t longest = 0;

    if (!file) {
        return false;
    }
    for (const struct mntent *entry; (entry = getmntent(file));) {
        size_t length = strlen(entry->mnt_dir);

        if (length >= longest && strncmp(path, entry->mnt_dir, length) == 0 &&
            (path[length] == '/' || !path[length])) {
            longest = length;
            is_trigger = mu_text_equal(entry->mnt_type, "autofs");
        }
    }
    (void)endmntent(file);
    if (is_trigger) {
        inventory->needs_automount = true;
        mu_inventory_add_skipped(inventory, check, path, "an access would trigger an automount");
    }
    return is_trigger;
}

/* Opening a device could promote a DRBD secondary or arm a watchdog, so sysfs is read instead. */
void
mu_inventory_add_device(struct mu_inventory *inventory, const char *path, enum mu_drill_need need)
{
    json_t *subject = mu_inventory_add_subject(inventory, "device", path, need);
    struct stat status;

    if (!subject || mu_inventory_skip_automount(inventory, "device", path) ||
        stat(path, &status) < 0) {
        return;
    }
    mu_field_set(subject, "exists", json_true());
    if (S_ISBLK(status.st_mode) && major(status.st_rdev) != DRBD_MAJOR) {
        path = mu_text_make(inventory->arena, "/sys/dev/block/%u:%u/size", major(status.st_rdev),
                            minor(status.st_rdev));
        mu_drill_set_text(subject, "size", mu_inventory_read_kernel_file(inventory, path));
    }
}

void
mu_inventory_add_interface(struct mu_inventory *inventory, const char *name)
{
    struct ifaddrs *list;
    json_t *subject;

    name = mu_arena_strndup(inventory->arena, name, strcspn(name, ":"));
    if (getifaddrs(&list) < 0) {
        mu_inventory_add_skipped(inventory, "interface", name, "the interfaces cannot be listed");
        return;
    }
    subject = mu_inventory_add_subject(inventory, "interface", name, MU_DRILL_NEED_REQUIRED);
    mu_field_set(subject, "exists", json_boolean(if_nametoindex(name) != 0));
    for (const struct ifaddrs *one = list; one; one = one->ifa_next) {
        if (mu_text_equal(one->ifa_name, name) && !(one->ifa_flags & IFF_RUNNING)) {
            mu_drill_set_text(subject, "risk", "is down or has no carrier");
        }
    }
    freeifaddrs(list);
}

static const unsigned char *
address_bytes(const struct sockaddr *address, int family)
{
    return (const unsigned char *)address + (family == AF_INET
                                                 ? offsetof(struct sockaddr_in, sin_addr)
                                                 : offsetof(struct sockaddr_in6, sin6_addr));
}

/* Returns the prefix length of the subnet of 'one' if it contains 'address', or else 0. */
static int
subnet_match(const struct ifaddrs *one, const unsigned char *address, size_t size)
{
    const unsigned char *own = address_bytes(one->ifa_addr, one->ifa_addr->sa_family);
    const unsigned char *mask = address_bytes(one->ifa_netmask, one->ifa_addr->sa_family);
    int length = 0;

    for (size_t i = 0; i < size; i++) {
        if ((own[i] ^ address[i]) & mask[i]) {
            return 0;
        }
        length += __builtin_popcount(mask[i]);
    }
    return length;
}

/* With LVS, a standby has the address on its loopback interface. */
void
mu_inventory_add_address(struct mu_inventory *inventory, const char *text, const char *nic)
{
    int family = strchr(text, ':') ? AF_INET6 : AF_INET;
    size_t size = family == AF_INET ? sizeof(struct in_addr) : sizeof(struct in6_addr);
    unsigned char address[sizeof(struct in6_addr)];
    const char *best = NULL;
    struct ifaddrs *list;
    json_t *subject;
    int longest = 0;

    if (inet_pton(family, text, address) != 1 || getifaddrs(&list) < 0) {
        return;
    }
    subject = mu_inventory_add_subject(inventory, "interface", text, MU_DRILL_NEED_REQUIRED);
    mu_field_set(subject, "exists", json_true());
    for (const struct ifaddrs *one = list; one; one = one->ifa_next) {
        if (!one->ifa_addr || !one->ifa_netmask || one->ifa_addr->sa_family != family ||
            (one->ifa_flags & IFF_LOOPBACK)) {
            continue;
        }
        if (memcmp(address_bytes(one->ifa_addr, family), address, size) == 0 &&
            !mu_field_is_true(inventory->task, "active")) {
            mu_drill_set_text(subject, "risk", "the address is already assigned on this node");
        } else if (subnet_match(one, address, size) > longest) {
            longest = subnet_match(one, address, size);
            best = one->ifa_name;
        }
    }
    if (best && !*nic) {
        mu_inventory_add_interface(inventory, best);
    }
    freeifaddrs(list);
}

static void
mount_source_add(struct mu_inventory *inventory, const char *device)
{
    static const char *const tags[][2] = {{"UUID=", "uuid"},         {"-U", "uuid"},
                                          {"LABEL=", "label"},       {"-L", "label"},
                                          {"PARTUUID=", "partuuid"}, {"PARTLABEL=", "partlabel"}};

    for (size_t i = 0; i < sizeof(tags) / sizeof(tags[0]); i++) {
        if (strncmp(device, tags[i][0], strlen(tags[i][0])) == 0) {
            const char *value = device + strlen(tags[i][0]);

            mu_inventory_add_device(inventory,
                                    mu_text_make(inventory->arena, "/dev/disk/by-%s/%s", tags[i][1],
                                                 value + strspn(value, " ")),
                                    MU_DRILL_NEED_DIRECT);
            return;
        }
    }
    if (device[0] == '/' && device[1] != '/') {
        mu_inventory_add_device(inventory, device, MU_DRILL_NEED_REQUIRED);
    } else if (strchr(device, '/')) {
        mu_inventory_add_skipped(inventory, "device", device,
                                 "a drill does not contact file servers");
    }
}

static void
fstype_add(struct mu_inventory *inventory, const char *type)
{
    struct mu_arena *arena = inventory->arena;
    const char *known = mu_inventory_read_kernel_file(inventory, "/proc/filesystems");
    const char *helper = mu_text_make(arena, "/sbin/mount.%.*s", (int)strcspn(type, "."), type);
    const char *const argv[] = {"modprobe", "--dry-run", mu_text_make(arena, "fs-%s", type), NULL};
    json_t *subject;
    char *output;

    if (mu_names_is_among(type, "nfs nfs4 cifs glusterfs")) {
        mu_inventory_add_program(inventory, helper, MU_DRILL_NEED_DIRECT);
        return;
    }
    subject = mu_inventory_add_subject(inventory, "mount", type, MU_DRILL_NEED_REQUIRED);
    mu_field_set(subject, "exists", json_true());
    if (!(known && strstr(known, mu_text_make(arena, "\t%s\n", type))) &&
        access(helper, X_OK) < 0 &&
        mu_inventory_run_program(inventory, (struct mu_spawn){.argv = argv}, &output) != 0) {
        mu_drill_set_text(subject, "fault", "the kernel does not support this file system type");
    }
}

static bool
is_in_mount_table(const char *table, const char *directory)
{
    FILE *file = setmntent(table, "re");
    bool is_found = false;

    if (file) {
        for (const struct mntent *entry; (entry = getmntent(file));) {
            is_found |= mu_text_equal(entry->mnt_dir, directory) && !hasmntopt(entry, "noauto");
        }
        (void)endmntent(file);
    }
    return is_found;
}

/* The agent creates a missing mount point. */
void
mu_inventory_add_mount(struct mu_inventory *inventory, const json_t *params)
{
    char *directory = mu_arena_strdup(inventory->arena, mu_drill_get_text(params, "directory"));
    const char *type = mu_drill_get_text(params, "fstype");
    struct stat status;
    json_t *subject;

    for (size_t end = strlen(directory); end > 1 && directory[end - 1] == '/'; end--) {
        directory[end - 1] = '\0';
    }
    subject = mu_inventory_add_subject(inventory, "mount", directory, MU_DRILL_NEED_REQUIRED);
    mu_field_set(subject, "exists", json_true());
    if (mu_inventory_skip_automount(inventory, "file", directory)) {
        mu_drill_set_text(subject, "risk", "is mounted on access; remove the automount");
    } else if (is_in_mount_table("/etc/fstab", directory)) {
        mu_drill_set_text(subject, "risk", "is mounted at boot; add noauto in /etc/fstab");
    } else if (is_in_mount_table("/proc/self/mounts", directory)) {
        if (!mu_field_is_true(inventory->task, "active")) {
            mu_drill_set_text(subject, "risk", "is already mounted");
        }
    } else if (lstat(directory, &status) == 0 &&
               (stat(directory, &status) < 0 || !S_ISDIR(status.st_mode))) {
        mu_drill_set_text(subject, "fault", "is not a directory");
    }
    mount_source_add(inventory, mu_drill_get_text(params, "device"));
    if (*type && !mu_names_is_among(type, "none auto")) {
        fstype_add(inventory, type);
    }
}
