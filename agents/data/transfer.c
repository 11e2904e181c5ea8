/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/data/transfer.h"

#include <errno.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "agents/data/copy.h"
#include "agents/data/disk.h"
#include "agents/data/inspect.h"
#include "agents/data/units.h"
#include "agents/volume/layout.h"

#define STAGE MU_DATA_RUN_DIRECTORY "/volume"

static const char stage_mark[] = STAGE "/" MU_VOLUME_COMPLETE;

static bool
exists(const char *path)
{
    struct stat status;

    return lstat(path, &status) == 0;
}

static bool
agent_run(struct mu_data_task *task, const char *action)
{
    const char *list = "";

    for (const char **directory = task->directories; *directory; directory++) {
        list = mu_text_make(task->arena, "%s%s%s", list, *list ? " " : "", *directory);
    }
    (void)setenv("OCF_RESOURCE_INSTANCE", task->id, 1);
    (void)setenv("OCF_RESKEY_device", mu_data_get_text(task, "device"), 1);
    (void)setenv("OCF_RESKEY_source", mu_data_get_text(task, "source"), 1);
    (void)setenv("OCF_RESKEY_directories", list, 1);
    return MU_DATA_RUN(
        task,
        mu_text_make(task->arena, "%s/resource.d/muster/volume", mu_data_get_text(task, "ocf")),
        action);
}

bool
mu_data_start_volume(struct mu_data_task *task)
{
    return agent_run(task, "start");
}

bool
mu_data_stop_volume(struct mu_data_task *task)
{
    return agent_run(task, "stop");
}

static bool
stage_mount(struct mu_data_task *task)
{
    const char *path = mu_data_get_text(task, "path");

    return mu_data_make_directory(task, STAGE) &&
           mu_data_check(task, mount(path, STAGE, MU_VOLUME_TYPE, MS_NOATIME, NULL), "mount", path);
}

/* The removal of the mount point detaches it in the namespaces that have copied it meanwhile. */
static bool
stage_unmount(struct mu_data_task *task)
{
    if (umount(STAGE) < 0 && errno != EINVAL && errno != ENOENT) {
        return mu_data_check(task, -1, "unmount", STAGE);
    }
    (void)rmdir(STAGE);
    return true;
}

static bool
mark_remove(struct mu_data_task *task, const char *path)
{
    return !exists(path) ||
           (mu_data_check(task, unlink(path), "delete", path) && mu_data_sync_parent(task, path));
}

/* Returns a suffix that is free for all directories. */
static const char *
suffix_choose(struct mu_data_task *task)
{
    const char *suffix = MU_DATA_ORIGINAL_SUFFIX;
    int number = 1;

    for (size_t i = 0; task->directories[i];) {
        if (exists(mu_text_make(task->arena, "%s%s", task->directories[i++], suffix))) {
            suffix = mu_text_make(task->arena, MU_DATA_ORIGINAL_SUFFIX ".%d", ++number);
            i = 0;
        }
    }
    return suffix;
}

static const char *
original_locate(struct mu_data_task *task, const char *directory)
{
    return mu_text_make(task->arena, "%s%s", directory,
                        mu_field_text_or(task->record, "suffix", MU_DATA_ORIGINAL_SUFFIX));
}

static bool
directory_rename(struct mu_data_task *task, const char *from, const char *to)
{
    return mu_data_check(task, rename(from, to), "rename", from) && mu_data_sync_parent(task, to);
}

/* Puts 'from' in the place of 'directory', unless that has been done. Files in the way are kept. */
static bool
directory_replace(struct mu_data_task *task, const char *directory, const char *from)
{
    if (!exists(from)) {
        return true;
    }
    return (rmdir(directory) == 0 || errno == ENOENT ||
            directory_rename(task, directory,
                             mu_text_make(task->arena, "%s%s", directory, suffix_choose(task)))) &&
           directory_rename(task, from, directory);
}

/* The mount point keeps the owner and the mode, on which the scripts of a package can rely. */
static bool
originals_rename(struct mu_data_task *task)
{
    bool is_done = true;

    for (const char **one = task->directories; is_done && *one; one++) {
        struct stat old = {0};

        is_done = mu_data_check(task, stat(*one, &old), "examine", *one) &&
                  directory_rename(task, *one, original_locate(task, *one)) &&
                  mu_data_check(task, mkdir(*one, old.st_mode & ACCESSPERMS), "create", *one) &&
                  mu_data_check(task, lchown(*one, old.st_uid, old.st_gid), "create", *one) &&
                  mu_data_sync_parent(task, *one);
    }
    return is_done;
}

static const char **
roots_allocate(struct mu_data_task *task)
{
    return mu_arena_new(task->arena, const char *,
                        json_array_size(json_object_get(task->request, "directories")) + 1);
}

/* The way back has one private directory on each file system, from which the copies are renamed. */
static const char **
local_roots_list(struct mu_data_task *task)
{
    const char **roots = roots_allocate(task);

    for (size_t i = 0; task->directories[i]; i++) {
        const char *const argv[] = {
            "findmnt", "-nfo", "TARGET", "-T", mu_data_get_parent(task, task->directories[i]),
            NULL};
        char *top;

        if (mu_data_capture(task, argv, &top) != 0) {
            (void)mu_data_fail(task, "cannot find the file system of \"%s\": %s",
                               task->directories[i], top);
            return NULL;
        }
        roots[i] = mu_text_make(task->arena, "%s/.muster-%s", top[1] ? top : "", task->id);
    }
    return roots;
}

static bool
local_root_create(struct mu_data_task *task, const char *root)
{
    struct stat status = {0};

    return (mkdir(root, 0700) == 0 || errno == EEXIST || mu_data_check(task, -1, "create", root)) &&
           ((lstat(root, &status) == 0 && S_ISDIR(status.st_mode) && status.st_uid == 0 &&
             !(status.st_mode & 077)) ||
            mu_data_fail(task, "\"%s\" is not a private directory of root; move it away", root));
}

static bool
local_roots_delete(struct mu_data_task *task, const char **roots)
{
    while (*roots && MU_DATA_RUN(task, "rm", "-rf", "--one-file-system", "--", *roots)) {
        roots++;
    }
    return !*roots;
}

static bool
pass_in(struct mu_data_task *task, enum mu_data_pass pass)
{
    const char **roots = roots_allocate(task);

    for (size_t i = 0; task->directories[i]; i++) {
        roots[i] = STAGE "/" MU_VOLUME_DATA;
    }
    if (exists(stage_mark)) {
        return mu_data_fail(
            task,
            "the disk already has a complete copy, which might be newer; see \"Recovering the data\" in muster-protect(8)");
    }
    (void)mkdir(STAGE "/" MU_VOLUME_DATA, 0700);
    return mu_data_check_mounts(task, false) && mu_data_copy(task, roots, pass);
}

/* A failed copy is deleted, because it might have filled the file system of the node. */
static bool
pass_out(struct mu_data_task *task, enum mu_data_pass pass)
{
    const char **roots = local_roots_list(task);
    bool is_done = roots && mu_data_check_mounts(task, true);

    for (size_t i = 0; is_done && roots[i]; i++) {
        is_done = local_root_create(task, roots[i]);
    }
    if (is_done && !mu_data_copy(task, roots, pass)) {
        (void)local_roots_delete(task, roots);
        return false;
    }
    return is_done;
}

static bool
space_check(struct mu_data_task *task)
{
    const char **roots = local_roots_list(task);
    json_auto_t *needs = json_object();

    for (size_t i = 0; roots && roots[i]; i++) {
        const char *top = mu_data_get_parent(task, roots[i]);
        struct mu_data_task part = *task;
        struct statvfs system;
        int64_t size;

        part.directories = (const char *[]){task->directories[i], NULL};
        if (!mu_data_measure(&part)) {
            return false;
        }
        size = mu_field_number(needs, top) + mu_field_number(task->reply, "size");
        mu_field_set(needs, top, json_integer(size));
        if (!exists(roots[i]) && statvfs(top, &system) == 0 &&
            (uint64_t)size > (uint64_t)system.f_bavail * system.f_frsize) {
            return mu_data_fail(
                task,
                "file system \"%s\" has no space for %lld MiB of data; free some, for example by deleting %s" MU_DATA_ORIGINAL_SUFFIX,
                top, (long long)(size >> 20), task->directories[i]);
        }
    }
    return roots != NULL;
}

/* The record lists the running units for as long as the service is interrupted. */
static bool
units_resume(struct mu_data_task *task, enum mu_data_phase phase)
{
    const bool has_started = mu_data_start_units(task);

    (void)json_object_del(task->record, "running");
    return mu_data_set_phase(task, phase) && has_started;
}

static bool
switch_revert(struct mu_data_task *task)
{
    bool is_done = mu_data_stop_volume(task);

    for (const char **directory = task->directories; is_done && *directory; directory++) {
        is_done = directory_replace(task, *directory, original_locate(task, *directory));
    }
    /* A failed disk must not keep the service down. */
    if (is_done && stage_mount(task)) {
        (void)mark_remove(task, stage_mark);
        (void)stage_unmount(task);
    }
    return is_done && mu_data_remove_conditions(task) && units_resume(task, MU_DATA_CLAIMED);
}

/* Without its mark, the outdated volume cannot be started again by a rollback. */
static bool
return_complete(struct mu_data_task *task)
{
    const char **roots = local_roots_list(task);
    bool is_done =
        roots &&
        mark_remove(
            task, mu_text_make(task->arena, MU_VOLUME_ROOTS "/%s/" MU_VOLUME_COMPLETE, task->id)) &&
        mu_data_stop_volume(task);

    for (size_t i = 0; is_done && roots[i]; i++) {
        is_done =
            directory_replace(task, task->directories[i],
                              mu_text_make(task->arena, "%s%s", roots[i], task->directories[i]));
    }
    return is_done && local_roots_delete(task, roots) && mu_data_remove_conditions(task) &&
           units_resume(task, MU_DATA_RETURNED);
}

/* Once the cluster has the volume, nothing else may mount it. */
static bool
volume_require(struct mu_data_task *task)
{
    return mu_field_is_true(task->request, "configured") ? mu_data_check_mounts(task, true)
                                                         : mu_data_start_volume(task);
}

bool
mu_data_recover(struct mu_data_task *task)
{
    const bool is_unmounted = stage_unmount(task);

    if (!json_object_get(task->record, "running")) {
        return is_unmounted;
    }
    if (mu_data_get_phase(task) == MU_DATA_SWITCHING) {
        return switch_revert(task);
    }
    if (mu_data_get_phase(task) == MU_DATA_RETURNED) {
        return return_complete(task);
    }
    return volume_require(task) && units_resume(task, MU_DATA_MOVED);
}

bool
mu_data_copy_in(struct mu_data_task *task)
{
    char *output;

    if (mu_data_get_phase(task) != MU_DATA_CLAIMED) {
        return true;
    }
    if (!mu_data_format_disk(task) || !stage_mount(task)) {
        return false;
    }
    /* The disk might have been enlarged after a copy has filled it. */
    (void)mu_data_capture(task, (const char *[]){"resize2fs", mu_data_get_text(task, "path"), NULL},
                          &output);
    return pass_in(task, MU_DATA_PASS_FIRST);
}

/* The mark is younger than the copy. A deletion changes the time of its directory. */
static bool
is_volume_unchanged(struct mu_data_task *task)
{
    const char *data = mu_text_make(task->arena, MU_VOLUME_ROOTS "/%s/" MU_VOLUME_DATA, task->id);
    const char *mark = mu_text_make(task->arena, "%s/../" MU_VOLUME_COMPLETE, data);
    const char *const argv[] = {"find", data, "-cnewer", mark, "-print", "-quit", NULL};
    char *output;

    return mu_data_capture(task, argv, &output) == 0 && !*output;
}

/* A service can acknowledge a write before its start fails, so the originals can be outdated. */
static bool
volume_try(struct mu_data_task *task)
{
    if (mu_data_start_first_service(task)) {
        return units_resume(task, MU_DATA_MOVED);
    }
    if (mu_data_stop_units(task) && is_volume_unchanged(task)) {
        (void)mu_data_set_phase(task, MU_DATA_SWITCHING);
    }
    return false;
}

bool
mu_data_switch_in(struct mu_data_task *task)
{
    if (mu_data_get_phase(task) != MU_DATA_CLAIMED) {
        return volume_require(task);
    }
    mu_field_set(task->record, "suffix", json_string(suffix_choose(task)));
    return stage_mount(task) && pass_in(task, MU_DATA_PASS_NEXT) && mu_data_note_units(task) &&
           mu_data_set_phase(task, MU_DATA_SWITCHING) && mu_data_add_conditions(task) &&
           mu_data_stop_units(task) && pass_in(task, MU_DATA_PASS_FINAL) &&
           mu_data_write_text(task, stage_mark, "") && stage_unmount(task) &&
           originals_rename(task) && mu_data_start_volume(task) &&
           mu_data_set_phase(task, MU_DATA_MOVED) && volume_try(task);
}

bool
mu_data_copy_out(struct mu_data_task *task)
{
    return mu_data_get_phase(task) != MU_DATA_MOVED ||
           (volume_require(task) && space_check(task) && pass_out(task, MU_DATA_PASS_FIRST));
}

bool
mu_data_switch_out(struct mu_data_task *task)
{
    return mu_data_get_phase(task) != MU_DATA_MOVED ||
           (pass_out(task, MU_DATA_PASS_NEXT) && mu_data_note_units(task) &&
            mu_data_set_phase(task, MU_DATA_RETURNING) && mu_data_stop_units(task) &&
            pass_out(task, MU_DATA_PASS_FINAL) && mu_data_set_phase(task, MU_DATA_RETURNED) &&
            return_complete(task));
}
