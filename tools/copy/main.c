/* SPDX-License-Identifier: GPL-2.0-or-later */
/* muster-copy: receives the files of "muster cluster copy". musterd runs it for the node query
 * COPY.
 *
 * The task on standard input has a "step" (compare or write), the "source" node, the "volumes" of
 * file.h, the hexadecimal "contents" by path, and the "files" by path, with parents first:
 *   mode, acl     the st_mode, and whether the file has an ACL
 *   user, group   a name, or an ID that has no name
 *   digest        of the content
 *   parent        true for a directory that is only created if it is missing
 *   target        the file that a link leads to on the source
 *   argument      the path as the user has specified it
 * The reply has "actions", with a name or null for each file, and optionally "error" and "backup".
 *
 * Invariant: no file is replaced until all new files and all backups are on disk. So a full disk
 * cannot separate a certificate from its key. */

#include <errno.h>
#include <stdlib.h>
#include <sys/file.h>
#include <syslog.h>
#include <unistd.h>

#include "base/field.h"
#include "base/vec.h"
#include "sys/atomic_file.h"
#include "sys/clock.h"
#include "sys/file_io.h"
#include "sys/nss.h"
#include "tools/copy/file.h"

enum action { ACTION_NONE, ACTION_CREATE, ACTION_REPLACE, ACTION_PERMISSIONS };

static const char *const action_names[] = {NULL, "create", "replace", "permissions"};

struct item {
    const char *path;
    const json_t *entry;
    struct stat wanted; /* Only the mode and the owner are set. */
    enum action action;
    bool is_done;
};

struct receiver {
    struct mu_copy_context context;
    const json_t *task;
    MU_VEC(struct item) items;
    const char *backup; /* Null until something is saved. */
};

/* Returns false after it has set the error of the context. */
typedef bool item_step(struct receiver *receiver, struct item *item,
                       const struct mu_copy_file *file);

static bool
owner_resolve(struct mu_copy_context *context, struct item *item)
{
    const char *name = mu_field_text(item->entry, "user");
    const char *group = mu_field_text(item->entry, "group");
    struct mu_nss_user user = {.uid = (uid_t)mu_field_number(item->entry, "user")};

    if (name && !mu_nss_find_user(name, &user)) {
        return mu_copy_fail(context, item->path, "user \"%s\" not found; create the user", name);
    }
    item->wanted.st_uid = user.uid;
    item->wanted.st_gid = (gid_t)mu_field_number(item->entry, "group");
    return !group || mu_nss_find_group(group, &item->wanted.st_gid) ||
           mu_copy_fail(context, item->path, "group \"%s\" not found; create the group", group);
}

/* A path that leads to a file on the source must do so here, too. */
static bool
links_check(struct receiver *receiver, const struct item *item, const struct mu_copy_file *file)
{
    struct mu_copy_context *context = &receiver->context;
    const json_t *files = json_object_get(receiver->task, "files");
    const char *target = mu_field_text(item->entry, "target");
    const char *argument = mu_field_text(item->entry, "argument");
    MU_COPY_FILE(named);

    if (target && !json_object_get(files, target) && access(target, F_OK) < 0) {
        return mu_copy_fail(context, item->path, "the link's target \"%s\" is missing; copy it too",
                            target);
    }
    if (argument &&
        (!mu_copy_file_open(context, argument, &named) || !mu_text_equal(named.path, file->path))) {
        return mu_copy_fail(
            context, argument,
            "a symbolic link leads to \"%s\" only on the source node; first copy that link and its target",
            item->path);
    }
    return true;
}

/* The owner of a directory can rename the directories in it, and so choose which one is changed. */
static bool
is_exchangeable(const struct mu_copy_file *file)
{
    struct stat parent;

    return S_ISDIR(file->status.st_mode) && !file->is_trusted &&
           (fstat(file->directory_fd, &parent) < 0 || parent.st_uid != file->status.st_uid);
}

static bool
item_compare(struct receiver *receiver, struct item *item, const struct mu_copy_file *file)
{
    struct mu_copy_context *context = &receiver->context;
    const struct stat *found = &file->status;
    struct mu_span content;

    if (file->fd >= 0 && mu_field_is_true(item->entry, "parent")) {
        return true;
    }
    if (!owner_resolve(context, item) || !links_check(receiver, item, file)) {
        return false;
    }
    if (file->fd < 0) {
        item->action = ACTION_CREATE;
    } else if (S_ISDIR(found->st_mode) != S_ISDIR(item->wanted.st_mode)) {
        return mu_copy_fail(context, item->path,
                            "it is a directory on only one of the two nodes; move it away");
    } else if (!mu_copy_file_read(context, file, &content)) {
        return false;
    } else if (S_ISLNK(found->st_mode) != S_ISLNK(item->wanted.st_mode) ||
               !mu_field_text_equals(
                   item->entry, "digest",
                   mu_copy_format_digest(context->arena, content.data, content.size))) {
        item->action = ACTION_REPLACE;
    } else if (found->st_mode != item->wanted.st_mode || found->st_uid != item->wanted.st_uid ||
               found->st_gid != item->wanted.st_gid) {
        item->action = ACTION_PERMISSIONS;
    } else {
        return true;
    }
    /* Without its ACL, a mode denies access to the listed users, and grants it to the group. */
    if (mu_field_is_true(item->entry, "acl") || mu_copy_file_has_acl(context->arena, file)) {
        return mu_copy_fail(
            context, item->path,
            "ACLs are not supported; grant access with a group, or use \"rsync -aA\"");
    }
    return true;
}

static int
directory_sync(int path_fd)
{
    int fd = openat(path_fd, ".", O_RDONLY | O_CLOEXEC);
    int error = fd < 0 || fsync(fd) < 0 ? -errno : 0;

    if (fd >= 0) {
        (void)close(fd);
    }
    return error;
}

/* Creates an empty directory or a link, and leaves it open in 'made'. */
static int
inode_create(struct mu_copy_file *made, int directory_fd, mode_t mode, const char *target)
{
    if (S_ISDIR(mode) ? mkdirat(directory_fd, made->name, 0)
                      : symlinkat(target, directory_fd, made->name)) {
        return -errno;
    }
    made->fd = openat(directory_fd, made->name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    if (made->fd < 0 || fstat(made->fd, &made->status) < 0) {
        return -errno;
    }
    /* A user who can write to the parent might have put something else in its place. */
    if (S_ISDIR(mode)) {
        return (made->status.st_mode & (S_IFMT | ACCESSPERMS)) == S_IFDIR ? 0 : -EEXIST;
    }
    return S_ISLNK(made->status.st_mode) ? 0 : -EEXIST;
}

static int
permissions_set(struct mu_arena *arena, const struct mu_copy_file *file, const struct stat *wanted)
{
    if (fchownat(file->fd, "", wanted->st_uid, wanted->st_gid, AT_EMPTY_PATH) < 0) {
        return -errno;
    }
    if (S_ISLNK(wanted->st_mode)) {
        return 0;
    }
    return chmod(mu_copy_file_pin_path(arena, file), wanted->st_mode & ALLPERMS) < 0
               ? -errno
               : directory_sync(file->fd);
}

/* Creates a file, link or directory. Returns 0 or a negative errno. */
static int
file_create(struct mu_arena *arena, int directory_fd, const char *name, const struct stat *wanted,
            struct mu_span content)
{
    const struct mu_atomic_file_owner owner = {.uid = wanted->st_uid, .gid = wanted->st_gid};
    MU_COPY_FILE(made);
    int error;

    if (S_ISREG(wanted->st_mode)) {
        return mu_atomic_file_replace(
            &(struct mu_atomic_file){.directory_fd = directory_fd,
                                     .name = name,
                                     .temporary_name = MU_COPY_STAGED_PREFIX "new",
                                     .mode = wanted->st_mode & ALLPERMS,
                                     .owner = &owner,
                                     .sync = MU_ATOMIC_FILE_SYNC_CONTENT},
            content);
    }
    made.name = name;
    error = inode_create(&made, directory_fd, wanted->st_mode, (const char *)content.data);
    return error ? error : permissions_set(arena, &made, wanted);
}

static int
backup_create(struct receiver *receiver)
{
    char now[MU_TIME_SIZE];
    char *path;

    mu_time_format(mu_clock_wall_ms(), now);
    path = mu_text_make(receiver->context.arena, MU_COPY_BACKUPS "/%.19sZ-XXXXXX", now);
    receiver->backup = mkdtemp(path);
    return !receiver->backup || chmod(path, 0755) < 0 ? -errno : 0;
}

/* The directories of a backup get the permissions of their originals, so that they can be
 * restored too. Only root can enter MU_COPY_BACKUPS. */
static int
backup_add(struct receiver *receiver, const struct mu_copy_file *file, struct mu_span content)
{
    struct mu_arena *arena = receiver->context.arena;
    int error = receiver->backup ? 0 : backup_create(receiver);

    for (const char *start = file->path; *start && !error;) {
        const char *end = strchrnul(start + 1, '/');
        const char *original = mu_arena_strndup(arena, file->path, (size_t)(end - file->path));
        const char *parent =
            mu_text_make(arena, "%s%.*s", receiver->backup, (int)(start - file->path), file->path);
        const char *name = strrchr(original, '/') + 1;
        int fd = open(parent, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        struct stat status = file->status;

        if (fd < 0) {
            return -errno;
        }
        if (faccessat(fd, name, F_OK, 0) < 0) {
            error = *end && lstat(original, &status) < 0
                        ? -errno
                        : file_create(arena, fd, name, &status, content);
            error = error ? error : directory_sync(fd);
        }
        (void)close(fd);
        start = end;
    }
    return error;
}

static bool
original_save(struct receiver *receiver, const struct mu_copy_file *file)
{
    struct mu_span content;
    int error;

    if (file->fd < 0) {
        return true;
    }
    if (!mu_copy_file_read(&receiver->context, file, &content)) {
        return false;
    }
    error = backup_add(receiver, file, content);
    return !error || mu_copy_fail(&receiver->context, file->path,
                                  "cannot save the old version in " MU_COPY_BACKUPS
                                  ": %s; no file was replaced",
                                  strerror(-error));
}

static bool
item_finish(struct receiver *receiver, struct item *item, const struct mu_copy_file *file,
            int error)
{
    if (!error) {
        item->is_done = true;
        syslog(LOG_NOTICE, "copied \"%s\" from node \"%s\" (%s); backup: %s", item->path,
               mu_field_text_or(receiver->task, "source", ""), action_names[item->action],
               file->fd >= 0 && receiver->backup ? receiver->backup : "none");
        error = directory_sync(file->directory_fd);
    }
    return !error || mu_copy_fail(&receiver->context, item->path, "%s", strerror(-error));
}

static bool
directory_write(struct receiver *receiver, struct item *item, const struct mu_copy_file *file)
{
    struct mu_arena *arena = receiver->context.arena;
    const struct mu_span empty = {(const unsigned char *)"", 0};

    if (!S_ISDIR(file->status.st_mode)) {
        return item_finish(
            receiver, item, file,
            file_create(arena, file->directory_fd, file->name, &item->wanted, empty));
    }
    if (is_exchangeable(file)) {
        return mu_copy_fail(
            &receiver->context, item->path,
            "the directory's owner or mode differs, and another user can rename it; correct it with chown and chmod");
    }
    return original_save(receiver, file) &&
           item_finish(receiver, item, file, permissions_set(arena, file, &item->wanted));
}

/* A repeated copy uses the same name, and so removes what an interrupted one has left. */
static const char *
staged_name_make(struct mu_arena *arena, const struct mu_copy_file *file)
{
    return mu_text_make(arena, MU_COPY_STAGED_PREFIX "%s",
                        mu_copy_format_digest(arena, file->name, strlen(file->name)));
}

static bool
item_unstage(struct receiver *receiver, struct item *item, const struct mu_copy_file *file)
{
    (void)item;
    (void)unlinkat(file->directory_fd, staged_name_make(receiver->context.arena, file), 0);
    return true;
}

static bool
item_stage(struct receiver *receiver, struct item *item, const struct mu_copy_file *file)
{
    struct mu_arena *arena = receiver->context.arena;
    const char *text = mu_field_text(json_object_get(receiver->task, "contents"), item->path);
    const size_t size = text ? strlen(text) / 2 : 0;
    unsigned char *data = mu_arena_new(arena, unsigned char, size + 1);
    int error;

    if (!text) {
        return mu_copy_fail(&receiver->context, item->path, "it has changed since the preview");
    }
    if (S_ISDIR(item->wanted.st_mode)) {
        return directory_write(receiver, item, file);
    }
    for (size_t i = 0; i < size; i++) {
        data[i] = (unsigned char)strtoul((char[]){text[2 * i], text[2 * i + 1], '\0'}, NULL, 16);
    }
    (void)item_unstage(receiver, item, file);
    error = file_create(arena, file->directory_fd, staged_name_make(arena, file), &item->wanted,
                        (struct mu_span){data, size});
    return error ? mu_copy_fail(&receiver->context, item->path, "%s; no file was replaced",
                                strerror(-error))
                 : original_save(receiver, file);
}

static bool
item_commit(struct receiver *receiver, struct item *item, const struct mu_copy_file *file)
{
    const char *staged = staged_name_make(receiver->context.arena, file);
    int error =
        renameat(file->directory_fd, staged, file->directory_fd, file->name) < 0 ? -errno : 0;

    return item_finish(receiver, item, file, error);
}

static bool
item_commit_unless_link(struct receiver *receiver, struct item *item,
                        const struct mu_copy_file *file)
{
    return S_ISLNK(item->wanted.st_mode) || item_commit(receiver, item, file);
}

static bool
step_run(struct receiver *receiver, struct item *item, item_step *step)
{
    MU_COPY_FILE(file);

    return mu_copy_file_open(&receiver->context, item->path, &file) && step(receiver, item, &file);
}

static bool
pending_run(struct receiver *receiver, item_step *step)
{
    for (size_t i = 0; i < receiver->items.count; i++) {
        struct item *item = &receiver->items.items[i];

        if (item->action != ACTION_NONE && !item->is_done && !step_run(receiver, item, step)) {
            return false;
        }
    }
    return true;
}

static bool
files_compare(struct receiver *receiver)
{
    const json_t *entry;
    const char *path;

    json_object_foreach(json_object_get(receiver->task, "files"), path, entry)
    {
        struct item *item = mu_vec_add(receiver->context.arena, &receiver->items);

        *item = (struct item){
            .path = path, .entry = entry, .wanted.st_mode = (mode_t)mu_field_number(entry, "mode")};
        if (!step_run(receiver, item, item_compare)) {
            return false;
        }
    }
    return true;
}

/* Links come last, so that they never lead to a file that is still missing. The daemon's deadline
 * limits the wait for the lock. */
static void
files_write(struct receiver *receiver)
{
    int fd = mkdir(MU_COPY_BACKUPS, 0700) < 0 && errno != EEXIST
                 ? -1
                 : open(MU_COPY_BACKUPS, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd < 0 || fchmod(fd, 0700) < 0 || flock(fd, LOCK_EX) < 0) {
        receiver->context.error = mu_text_make(
            receiver->context.arena,
            "cannot write to " MU_COPY_BACKUPS ": %s; no file was replaced", strerror(errno));
    } else if (files_compare(receiver)) {
        if (pending_run(receiver, item_stage) && pending_run(receiver, item_commit_unless_link)) {
            (void)pending_run(receiver, item_commit);
        }
        (void)pending_run(receiver, item_unstage);
    }
    if (fd >= 0) {
        (void)close(fd);
    }
}

int
main(int argc, char **argv)
{
    json_auto_t *task = argc == 1 ? json_loadf(stdin, 0, NULL) : NULL;
    json_auto_t *actions = json_array();
    json_auto_t *reply = NULL;
    struct mu_arena arena;
    struct receiver receiver = {
        .context = {.arena = &arena, .volumes = json_object_get(task, "volumes")}, .task = task};
    bool is_preview = false;

    if (!task) {
        (void)fprintf(stderr, "usage: %s <TASK (internal helper of \"muster cluster copy\")\n",
                      argv[0]);
        return 2;
    }
    (void)mu_file_write_oom_score("0");
    openlog("muster-copy", 0, LOG_DAEMON);
    mu_arena_init(&arena, (size_t)1 << 30);
    if (mu_field_text_equals(task, "step", "write")) {
        files_write(&receiver);
    } else {
        is_preview = files_compare(&receiver);
    }
    for (size_t i = 0; i < receiver.items.count; i++) {
        const struct item *item = &receiver.items.items[i];

        (void)json_array_append_new(
            actions,
            json_pack("s?", is_preview || item->is_done ? action_names[item->action] : NULL));
    }
    reply = json_pack("{s:O, s:s*, s:s*}", "actions", actions, "error", receiver.context.error,
                      "backup", receiver.backup);
    mu_arena_done(&arena);
    return json_dumpf(reply, stdout, JSON_COMPACT) || fflush(stdout) ? 1 : 0;
}
