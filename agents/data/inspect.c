/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/data/inspect.h"

#include <errno.h>
#include <fnmatch.h>
#include <fts.h>
#include <mntent.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/volume/layout.h"
#include "base/path.h"
#include "sys/nss.h"

enum { SECTOR_BYTES = 512 };

struct mounts {
    const char *point, *type, *source; /* Of the mount that contains the directory. */
    const char *nested;                /* A mount point below the directory, or null. */
};

static struct mounts
mounts_read(struct mu_data_task *task, const char *directory)
{
    FILE *file = setmntent("/proc/self/mounts", "re");
    struct mounts found = {"", "", "", NULL};

    if (!file) {
        return found;
    }
    for (const struct mntent *one; (one = getmntent(file));) {
        if (!mu_path_contains(one->mnt_dir, directory)) {
            if (mu_path_contains(directory, one->mnt_dir)) {
                found.nested = mu_arena_strdup(task->arena, one->mnt_dir);
            }
        } else if (strlen(one->mnt_dir) >= strlen(found.point)) {
            found.point = mu_arena_strdup(task->arena, one->mnt_dir);
            found.type = mu_arena_strdup(task->arena, one->mnt_type);
            found.source = mu_arena_strdup(task->arena, one->mnt_fsname);
        }
    }
    (void)endmntent(file);
    return found;
}

bool
mu_data_check_mounts(struct mu_data_task *task, bool is_mounted)
{
    for (const char **directory = task->directories; *directory; directory++) {
        const struct mounts mounts = mounts_read(task, *directory);

        if (mounts.nested) {
            return mu_data_fail(
                task, "directory \"%s\" contains the mount point \"%s\"; unmount that first",
                *directory, mounts.nested);
        }
        if (mu_text_equal(mounts.point, *directory) != is_mounted) {
            return mu_data_fail(task, "directory \"%s\" %s", *directory,
                                is_mounted ? "is not mounted; check \"muster status\""
                                           : "is a mount point; specify the directories in it");
        }
    }
    return true;
}

static bool
path_check(struct mu_data_task *task, const char *directory)
{
    char *resolved = realpath(directory, NULL);
    const char *real = mu_arena_strdup(task->arena, resolved);
    struct stat status;

    free(resolved);
    if (lstat(directory, &status) < 0) {
        if (errno != ENOENT) {
            return mu_data_check(task, -1, "examine", directory);
        }
        (void)json_array_append_new(json_object_get(task->reply, "absent"), json_string(directory));
        return true;
    }
    if (real && !mu_text_equal(real, directory)) {
        return mu_data_fail(task, "path \"%s\" contains a symbolic link; specify \"%s\"", directory,
                            real);
    }
    return S_ISDIR(status.st_mode) || mu_data_fail(task, "\"%s\" is not a directory", directory);
}

/* Returns the network file system that has the directory, or null. */
static const char *
source_find(struct mu_data_task *task, const char *directory)
{
    /* The dot triggers an automount. */
    const bool exists = access(mu_text_make(task->arena, "%s/.", directory), F_OK) == 0;
    const struct mounts mounts = mounts_read(task, directory);

    return exists && fnmatch(MU_VOLUME_NETWORK_TYPES, mounts.type, FNM_EXTMATCH) == 0
               ? mounts.source
               : NULL;
}

bool
mu_data_inspect_directories(struct mu_data_task *task)
{
    const bool has_disk = *mu_data_get_text(task, "disk") != '\0';
    const char *common = NULL;
    char *output;

    mu_field_set(task->reply, "absent", json_array());
    for (const char **directory = task->directories; *directory; directory++) {
        const char *source = source_find(task, *directory);

        if (!path_check(task, *directory)) {
            return false;
        }
        if (source && has_disk) {
            return mu_data_fail(task,
                                "directory \"%s\" is on the network file system %s; omit --disk",
                                *directory, source);
        }
        common =
            directory == task->directories || mu_text_equal_or_null(common, source) ? source : NULL;
    }
    mu_field_set(task->reply, "source", json_string(common));
    if (!has_disk) {
        return true;
    }
    if (mu_data_capture(task, (const char *[]){"rsync", "--version", NULL}, &output) != 0 ||
        mu_data_capture(task, (const char *[]){"mke2fs", "-V", NULL}, &output) != 0) {
        return mu_data_fail(task,
                            "cannot run rsync or mke2fs; install the packages rsync and e2fsprogs");
    }
    return mu_data_check_mounts(task, false);
}

/* An ID without a name, as in the volume of a container, means the same on every node. */
static void
owner_note(json_t *owners, json_t *seen, const struct stat *status)
{
    struct mu_nss_user user;
    const char *group;
    char key[32];

    (void)mu_text_format(key, sizeof(key), "%u:%u", status->st_uid, status->st_gid);
    if (json_object_get(seen, key)) {
        return;
    }
    mu_field_set(seen, key, json_true());
    if (mu_nss_find_uid(status->st_uid, &user)) {
        mu_field_set(json_object_get(owners, "user"), user.name, json_integer(user.uid));
    }
    if (mu_nss_find_gid(status->st_gid, &group)) {
        mu_field_set(json_object_get(owners, "group"), group, json_integer(status->st_gid));
    }
}

bool
mu_data_measure(struct mu_data_task *task)
{
    json_t *owners = json_pack("{s:{}, s:{}}", "user", "group");
    json_auto_t *seen = json_object();
    int64_t size = 0;
    int64_t files = 0;

    mu_field_set(task->reply, "owners", owners);
    for (const char **directory = task->directories; *directory; directory++) {
        char *roots[] = {mu_arena_strdup(task->arena, *directory), NULL};
        FTS *walk = access(*directory, F_OK) == 0 ? fts_open(roots, FTS_PHYSICAL, NULL) : NULL;

        if (!walk) {
            return mu_data_check(task, -1, "open the directory", *directory);
        }
        for (const FTSENT *one; (one = fts_read(walk));) {
            const struct stat *status = one->fts_statp;

            if (one->fts_info != FTS_DP && one->fts_info != FTS_NS && one->fts_info != FTS_ERR) {
                const bool is_linked = one->fts_info == FTS_F && status->st_nlink > 1;

                size +=
                    status->st_blocks * SECTOR_BYTES / (is_linked ? (int64_t)status->st_nlink : 1);
                files++;
                owner_note(owners, seen, status);
            }
        }
        (void)fts_close(walk);
    }
    mu_field_set(task->reply, "size", json_integer(size));
    mu_field_set(task->reply, "files", json_integer(files));
    return true;
}

static int64_t
user_find(const char *name)
{
    struct mu_nss_user user;

    return mu_nss_find_user(name, &user) ? (int64_t)user.uid : -1;
}

static int64_t
group_find(const char *name)
{
    gid_t gid;

    return mu_nss_find_group(name, &gid) ? (int64_t)gid : -1;
}

static bool
ids_compare(struct mu_data_task *task, const char *kind, int64_t (*find)(const char *name))
{
    json_t *ids = json_object_get(json_object_get(task->request, "owners"), kind);
    const char *name;
    json_t *id;

    json_object_foreach(ids, name, id)
    {
        const long long expected = json_integer_value(id);
        const long long own = find(name);

        if (own < 0) {
            mu_field_set(task->reply, "unknown",
                         json_sprintf("%s \"%s\" (ID %lld)", kind, name, expected));
        } else if (own != expected) {
            return mu_data_fail(
                task,
                "%s \"%s\" has the ID %lld, but its files in the data have %lld; run \"%smod -%c %lld %s\" on that node, and correct the owner of its other files there",
                kind, name, own, expected, kind, *kind, expected, name);
        }
    }
    return true;
}

bool
mu_data_compare_owners(struct mu_data_task *task)
{
    return ids_compare(task, "user", user_find) && ids_compare(task, "group", group_find);
}
