/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/store/store.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/heap.h"
#include "base/panic.h"
#include "base/text.h"
#include "daemon/store/store_file.h"
#include "daemon/store/store_journal.h"
#include "sys/clock.h"
#include "sys/log.h"
#include "sys/worker.h"

/* Each record holds the log of revisions; older ones are there for the case
 * that the newest is damaged. */
enum { REVISIONS_KEPT_COUNT = 8 };

/* Space for revisions on a full disk. A pair needs both disks for a change, and a database
 * needs a change to continue without the node whose disk is full. */
static const char reserve_name[] = "reserve";
enum { RESERVE_BYTES = 4 << 20, RESERVE_RECORDS = 4, RESERVE_SLACK_BYTES = 8192 };

/* Present from the moment something was set aside until a new epoch is on
 * disk: a crash in between must not make us look like a new node. */
static const char damaged_name[] = "damaged";

/* What came of a job; made before, so that it cannot fail to be given. */
struct answer {
    struct mu_worker_item work;
    struct mu_store *store;
    struct mu_event_stored stored;
};

/* One thing to write. */
struct job {
    struct mu_worker_item work;
    struct mu_store *store;
    struct answer *answer; /* Owned until it is given. */
    enum mu_persist_type type;
    char revision[MU_STORE_REVISION_SIZE];
    int64_t wall_ms;
    size_t size;
    unsigned char bytes[];
};

struct mu_store {
    struct mu_store_config config;
    char *path;      /* Owned. */
    int folder_fd;   /* Locked while we are open. */
    int config_fd;   /* Folder of revisions. */
    int steps_fd;    /* Folder of steps. */
    int conflict_fd; /* Folder of what was set aside. */
    int epoch_fd;
    struct mu_store_journal journal; /* Worker's. */
    uint64_t sequence; /* Of the newest epoch record; worker's after load. */
    bool is_damaged;   /* The mark is on disk; worker's after load. */
    int failed;        /* Negative errno once a sync failed; worker's. */
    struct mu_store_bytes epoch;  /* As loaded. */
    struct mu_store_bytes newest; /* Configuration as loaded. */
    struct mu_span *steps;        /* Likewise, each from malloc(). */
    uint32_t steps_count;
    struct mu_worker *worker;
    bool is_closing;
};

/* Returns a descriptor or negative errno. */
static int
folder_make(int parent, const char *name)
{
    int fd;

    if (mkdirat(parent, name, 0750) < 0 && errno != EEXIST) {
        return -errno;
    }
    fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    return fd < 0 ? -errno : fd;
}

static int
folders_open(struct mu_store *store, struct mu_errbuf *err)
{
    const char *what = store->path;
    int rc = 0;

    if (mkdir(store->path, 0750) < 0 && errno != EEXIST) {
        rc = -errno;
        goto out;
    }
    store->folder_fd = open(store->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (store->folder_fd < 0) {
        rc = -errno;
        goto out;
    }
    if (flock(store->folder_fd, LOCK_EX | LOCK_NB) < 0) {
        rc = errno == EWOULDBLOCK ? -EBUSY : -errno;
        if (rc == -EBUSY) {
            mu_errbuf_set(err,
                          "state directory \"%s\" is locked by another "
                          "process",
                          store->path);
            return rc;
        }
        goto out;
    }
    what = "config";
    store->config_fd = rc = folder_make(store->folder_fd, what);
    if (rc < 0) {
        goto out;
    }
    what = "steps";
    store->steps_fd = rc = folder_make(store->folder_fd, what);
    if (rc < 0) {
        goto out;
    }
    what = "conflict";
    store->conflict_fd = rc = folder_make(store->folder_fd, what);
    if (rc < 0) {
        goto out;
    }
    what = "epoch";
    store->epoch_fd = rc = mu_store_epoch_open(store->folder_fd);
    if (rc < 0) {
        goto out;
    }
    store->is_damaged = faccessat(store->folder_fd, damaged_name, F_OK, 0) == 0;
    rc = 0;
out:
    if (rc < 0) {
        mu_errbuf_set(err, "cannot open \"%s%s%s\": %s", store->path,
                      what == store->path ? "" : "/",
                      what == store->path ? "" : what, strerror(-rc));
    }
    return rc;
}

static void
answer_finish(struct mu_worker_item *work)
{
    struct answer *answer = (struct answer *)work;
    const struct mu_store *store = answer->store;

    if (!store->is_closing) {
        store->config.function(store->config.user, &answer->stored);
    }
    free(answer);
}

static void
job_answer(struct mu_store *store, struct job *job, int error)
{
    job->answer->stored.error = error;
    mu_worker_post_result(store->worker, &job->answer->work);
    job->answer = NULL;
}

/* Sets or removes the mark that says that we have lost what we promised. */
static int
damage_mark(struct mu_store *store, bool is_damaged)
{
    int fd;

    if (is_damaged) {
        fd = openat(store->folder_fd, damaged_name,
                    O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
        if (fd < 0) {
            return -errno;
        }
        (void)close(fd);
    } else if (unlinkat(store->folder_fd, damaged_name, 0) < 0 &&
               errno != ENOENT) {
        return -errno;
    }
    if (fsync(store->folder_fd) < 0) {
        return -errno;
    }
    store->is_damaged = is_damaged;
    return 0;
}

/* The second copy only guards against a rotten sector: the answer does not
 * wait for it, the next job does. */
static void
epoch_perform(struct mu_store *store, struct job *job)
{
    struct mu_span record = {job->bytes, job->size};
    uint64_t sequence = store->sequence + 1;
    int error = mu_store_epoch_write(store->epoch_fd, 0, sequence, record);

    if (error == -E2BIG || error == -ENOMEM) {
        job_answer(store, job, error); /* Nothing was touched. */
        return;
    }
    if (error == 0) {
        store->sequence = sequence;
        if (store->is_damaged) {
            error = damage_mark(store, false);
        }
    }
    store->failed = error;
    job_answer(store, job, error);
    if (error == 0) {
        error = mu_store_epoch_write(store->epoch_fd, 1, sequence, record);
        store->failed = error == -ENOMEM ? 0 : error;
    }
}

/* Steps before 'revision' are in it. */
static void
steps_prune(struct mu_store *store, const char *revision)
{
    char(*names)[MU_STORE_REVISION_SIZE] = NULL;
    int count = mu_store_record_list(store->steps_fd, &names);

    for (int i = 0; i < count && mu_text_natural_cmp(names[i], revision) < 0; i++) {
        (void)unlinkat(store->steps_fd, names[i], 0);
    }
    free(names);
}

/* Old revisions that cannot be removed only cost room. Should the newest one be
 * dropped, the one before it counts again, with its steps. */
static void
revisions_prune(struct mu_store *store)
{
    char(*names)[MU_STORE_REVISION_SIZE] = NULL;
    int count = mu_store_record_list(store->config_fd, &names);

    for (int i = 0; i < count - REVISIONS_KEPT_COUNT; i++) {
        (void)unlinkat(store->config_fd, names[i], 0);
    }
    if (count > 1) {
        steps_prune(store, names[count - 2]);
    }
    free(names);
}

/* Never takes more than half of the free space. */
static void
reserve_fill(const struct mu_store *store, size_t record_size)
{
    const off_t wanted = RESERVE_BYTES + RESERVE_RECORDS * (off_t)record_size;
    int fd = openat(store->folder_fd, reserve_name, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW,
                    0600);
    struct statvfs space;
    off_t size;

    if (fd < 0) {
        return;
    }
    size = lseek(fd, 0, SEEK_END);
    if (size >= 0 && size < wanted && fstatvfs(fd, &space) == 0 &&
        (uint64_t)space.f_bavail * space.f_frsize / 2 >= (uint64_t)(wanted - size)) {
        (void)fallocate(fd, 0, 0, wanted);
    }
    (void)close(fd);
}

/* Returns whether any space was freed. Some file systems reuse it only after a sync. */
static bool
reserve_release(const struct mu_store *store, off_t amount)
{
    int fd = openat(store->folder_fd, reserve_name, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
    bool is_freed;
    off_t size;

    if (fd < 0) {
        return false;
    }
    size = lseek(fd, 0, SEEK_END);
    is_freed = size > 0 && ftruncate(fd, size > amount ? size - amount : 0) == 0 && fsync(fd) == 0;
    (void)close(fd);
    return is_freed;
}

static void
config_perform(struct mu_store *store, struct job *job)
{
    struct mu_span record = {job->bytes, job->size};
    int error = mu_store_record_write(store->config_fd, job->revision, record,
                                      job->wall_ms);

    /* In portions, because the program that has filled the disk takes what is left. */
    for (off_t amount = (off_t)job->size + RESERVE_SLACK_BYTES;
         error == -ENOSPC && reserve_release(store, amount); amount *= 2) {
        error = mu_store_record_write(store->config_fd, job->revision, record, job->wall_ms);
    }
    job_answer(store, job, error);
    if (error == 0) {
        revisions_prune(store);
        reserve_fill(store, job->size);
    }
}

static void
step_perform(struct mu_store *store, struct job *job)
{
    struct mu_span record = {job->bytes, job->size};
    int error = mu_store_journal_append(&store->journal, store->steps_fd, job->revision, record);

    if (store->journal.is_failed) {
        store->failed = error;
    }
    job_answer(store, job, error);
}

/* 0 when it is gone for good, or never was there. */
static int
record_remove(int folder, const char *name)
{
    if (unlinkat(folder, name, 0) < 0) {
        return errno == ENOENT ? 0 : -errno;
    }
    return fsync(folder) < 0 ? -errno : 0;
}

static void
drop_perform(struct mu_store *store, struct job *job)
{
    int error = -EINVAL;

    if (mu_store_revision_is_valid(job->revision)) {
        error = mu_store_journal_truncate_at(store->steps_fd, job->revision);
        error = error == 0 ? record_remove(store->steps_fd, job->revision) : error;
        error = error == 0 ? record_remove(store->config_fd, job->revision) : error;
    }
    job_answer(store, job, error);
}

static void
conflict_perform(struct mu_store *store, struct job *job)
{
    char name[MU_STORE_REVISION_SIZE + 8];

    mu_text_format(name, sizeof(name), "%s.%s", job->revision,
                   job->type == MU_PERSIST_LOST_JOBS ? "jobs" : "xml");
    job_answer(store, job,
               mu_store_file_write(store->conflict_fd, name,
                                   (struct mu_span){job->bytes, job->size}));
}

static void
job_perform(struct mu_store *store, struct job *job)
{
    if (store->failed < 0) {
        job_answer(store, job, store->failed);
        return;
    }
    if (job->type != MU_PERSIST_EPOCH && job->type != MU_PERSIST_STEP) {
        mu_store_journal_close(&store->journal);
    }
    switch (job->type) {
    case MU_PERSIST_EPOCH:
        epoch_perform(store, job);
        break;
    case MU_PERSIST_CONFIG:
        config_perform(store, job);
        break;
    case MU_PERSIST_STEP:
        step_perform(store, job);
        break;
    case MU_PERSIST_DROP:
        drop_perform(store, job);
        break;
    case MU_PERSIST_CONFLICT:
    case MU_PERSIST_LOST_JOBS:
        conflict_perform(store, job);
        break;
    }
}

static void
job_run(struct mu_worker_item *work)
{
    struct job *job = (struct job *)work;

    job_perform(job->store, job);
    mu_assert(!job->answer);
    free(job);
}

int
mu_store_open(const struct mu_store_config *config, struct mu_store **ret_store,
              struct mu_errbuf *err)
{
    struct mu_store *store = calloc(1, sizeof(*store));
    int rc;

    mu_assert(config->loop);
    mu_assert(config->function);
    if (!store) {
        return -ENOMEM;
    }
    store->config = *config;
    store->folder_fd = -1;
    store->config_fd = -1;
    store->steps_fd = -1;
    store->conflict_fd = -1;
    store->epoch_fd = -1;
    store->journal.fd = -1;
    store->path = strdup(config->folder ? config->folder : "/var/lib/muster");
    rc = store->path ? folders_open(store, err) : -ENOMEM;
    if (rc == 0) {
        store->worker =
            mu_worker_new(&(struct mu_worker_config){.loop = config->loop, .is_urgent = true});
        rc = store->worker ? 0 : -errno;
        if (rc < 0) {
            mu_errbuf_set(err, "cannot start the storage thread: %s",
                          strerror(-rc));
        }
    }
    if (rc < 0) {
        mu_store_close(store);
        return rc;
    }
    *ret_store = store;
    return 0;
}

struct aside {
    char name[MU_STORE_REVISION_SIZE + 64];
};

/* Moves what cannot be read out of the way, for a person to look at. */
static struct aside
set_aside(struct mu_store *store, int folder, const char *name)
{
    struct aside aside;

    (void)mu_text_format(aside.name, sizeof(aside.name), "%s.%" PRId64, name,
                         mu_clock_wall_ms());
    if (renameat(folder, name, store->conflict_fd, aside.name) < 0) {
        mu_log_with(MU_TRACE_ERROR,
                    &(struct mu_log_fields){.kind = MU_LOG_STATE_CORRUPT},
                    "state directory \"%s\": file \"%s\" is corrupt "
                    "and cannot be moved aside: %s",
                    store->path, name, strerror(errno));
        (void)unlinkat(folder, name, 0);
        return aside;
    }
    mu_log_with(
        MU_TRACE_ERROR, &(struct mu_log_fields){.kind = MU_LOG_STATE_CORRUPT},
        "state directory \"%s\": file \"%s\" is corrupt and was moved to "
        "\"conflict/%s\"; the state will be recovered from the other nodes",
        store->path, name, aside.name);
    return aside;
}

static int
epoch_load(struct mu_store *store)
{
    int rc;

    free(store->epoch.data);
    store->epoch = (struct mu_store_bytes){NULL, 0};
    rc = mu_store_epoch_read(store->epoch_fd, &store->epoch, &store->sequence);
    if (rc != -EBADMSG) {
        return rc;
    }
    set_aside(store, store->folder_fd, "epoch");
    rc = damage_mark(store, true);
    if (rc < 0) {
        return rc;
    }
    (void)close(store->epoch_fd);
    store->epoch_fd = mu_store_epoch_open(store->folder_fd);
    return store->epoch_fd < 0 ? store->epoch_fd : 0;
}

/* Loads the newest sound revision; newer ones that are not are set aside. */
static int
config_load(struct mu_store *store, char ret_revision[MU_STORE_REVISION_SIZE])
{
    char(*names)[MU_STORE_REVISION_SIZE] = NULL;
    int count = mu_store_record_list(store->config_fd, &names);
    int rc = count < 0 ? count : 0;

    free(store->newest.data);
    store->newest = (struct mu_store_bytes){NULL, 0};
    for (int i = count - 1; i >= 0; i--) {
        rc = mu_store_record_read(store->config_fd, names[i], &store->newest,
                                  NULL);
        if (rc == 0) {
            memcpy(ret_revision, names[i], sizeof(*names));
            break;
        }
        if (rc == -ENOMEM) {
            break;
        }
        set_aside(store, store->config_fd, names[i]);
        rc = damage_mark(store, true);
        if (rc < 0) {
            break;
        }
    }
    free(names);
    return rc;
}

static void
steps_forget(struct mu_store *store)
{
    for (uint32_t i = 0; i < store->steps_count; i++) {
        free((void *)(uintptr_t)store->steps[i].data);
    }
    free(store->steps);
    store->steps = NULL;
    store->steps_count = 0;
}

struct steps_loader {
    struct mu_store *store;
    uint32_t capacity;
};

static int
step_keep(void *user, const struct mu_store_journal_step *step)
{
    struct steps_loader *loader = user;
    struct mu_store *store = loader->store;
    unsigned char *copy;

    if (!MU_HEAP_RESERVE(store->steps, store->steps_count, loader->capacity)) {
        return -ENOMEM;
    }
    copy = malloc(step->bytes.size + 1);
    if (!copy) {
        return -ENOMEM;
    }
    memcpy(copy, step->bytes.data, step->bytes.size);
    store->steps[store->steps_count++] = (struct mu_span){copy, step->bytes.size};
    return 0;
}

static int
step_restore(void *user, const struct mu_store_journal_step *step)
{
    struct mu_store *store = ((struct steps_loader *)user)->store;
    int rc = mu_store_journal_append(&store->journal, store->steps_fd, step->name, step->bytes);

    return rc < 0 ? rc : step_keep(user, step);
}

/* Stores and loads the steps that precede the corrupt one in a journal that was set aside. */
static int
steps_salvage(struct steps_loader *loader, const char *aside)
{
    int rc = mu_store_journal_read(loader->store->conflict_fd, aside, step_restore, loader);

    mu_store_journal_close(&loader->store->journal);
    return rc == -ENOMEM ? rc : 0;
}

/* Loads a journal or a single step; of a corrupt file, nothing. */
static int
steps_file_load(struct steps_loader *loader, const char *name)
{
    struct mu_store *store = loader->store;
    struct mu_store_bytes step = {0};
    uint32_t count = store->steps_count;
    int rc = mu_store_journal_read(store->steps_fd, name, step_keep, loader);

    if (rc == -EMEDIUMTYPE) {
        rc = mu_store_record_read(store->steps_fd, name, &step, NULL);
    }
    if (step.data) {
        rc = step_keep(loader, &(struct mu_store_journal_step){.name = name,
                                                               .bytes = {step.data, step.size}});
        free(step.data);
    }
    while (rc < 0 && store->steps_count > count) {
        free((void *)(uintptr_t)store->steps[--store->steps_count].data);
    }
    return rc;
}

/* Loads what was stored after 'revision'. What comes after one that is damaged is of
 * no use without it. */
static int
steps_load(struct mu_store *store, const char *revision)
{
    char(*names)[MU_STORE_REVISION_SIZE] = NULL;
    int count = mu_store_record_list(store->steps_fd, &names);
    struct steps_loader loader = {.store = store};
    bool is_broken = false;
    int rc = count < 0 ? count : 0;

    steps_forget(store);
    for (int i = 0; rc == 0 && i < count; i++) {
        struct aside aside;

        /* A journal ends when a revision is stored, so none reaches across one. */
        if (!*revision || mu_text_natural_cmp(names[i], revision) <= 0) {
            continue;
        }
        if (!is_broken) {
            rc = steps_file_load(&loader, names[i]);
        }
        if (rc == -ENOMEM) {
            break;
        }
        if (rc == 0 && !is_broken) {
            continue;
        }
        aside = set_aside(store, store->steps_fd, names[i]);
        rc = damage_mark(store, true);
        if (rc == 0 && !is_broken) {
            rc = steps_salvage(&loader, aside.name);
        }
        is_broken = true;
    }
    free(names);
    return rc;
}

int
mu_store_load(struct mu_store *store, struct mu_store_content *ret_content,
              struct mu_errbuf *err)
{
    char revision[MU_STORE_REVISION_SIZE] = "";
    int rc = epoch_load(store);

    if (rc == 0) {
        rc = config_load(store, revision);
    }
    if (rc == 0) {
        rc = steps_load(store, revision);
    }
    if (rc < 0) {
        mu_errbuf_set(err, "cannot read \"%s\": %s", store->path,
                      strerror(-rc));
        return rc;
    }
    *ret_content = (struct mu_store_content){
        .epoch = {store->epoch.data, store->epoch.size},
        .config = {store->newest.data, store->newest.size},
        .steps = store->steps,
        .steps_count = store->steps_count,
        .is_damaged = store->is_damaged};
    memcpy(ret_content->revision, revision, sizeof(revision));
    return 0;
}

void
mu_store_persist(struct mu_store *store, const struct mu_effect_persist *effect)
{
    struct job *job = malloc(sizeof(*job) + effect->bytes.size);
    struct answer *answer = calloc(1, sizeof(*answer));

    /* Without an answer the cluster would wait for ever. */
    mu_assert(job);
    mu_assert(answer);
    *answer = (struct answer){
        .work.finish = answer_finish, .store = store, .stored.persist_id = effect->persist_id};
    *job = (struct job){.work.run = job_run,
                        .store = store,
                        .answer = answer,
                        .type = effect->type,
                        .wall_ms = mu_clock_wall_ms(),
                        .size = effect->bytes.size};
    if (effect->bytes.size > 0) {
        memcpy(job->bytes, effect->bytes.data, effect->bytes.size);
    }
    if (effect->revision &&
        !mu_text_format(job->revision, sizeof(job->revision), "%s",
                        effect->revision)) {
        job->revision[0] = '\0'; /* Refused as a name. */
    }
    mu_worker_submit(store->worker, &job->work);
}

void
mu_store_close(struct mu_store *store)
{
    if (!store) {
        return;
    }
    store->is_closing = true;
    (void)mu_worker_free(store->worker, MU_WORKER_NO_TIMEOUT);
    mu_store_journal_close(&store->journal);
    for (size_t i = 0; i < 5; i++) {
        int fd = (const int[]){store->epoch_fd, store->conflict_fd, store->steps_fd,
                               store->config_fd, store->folder_fd}[i];

        if (fd >= 0) {
            (void)close(fd);
        }
    }
    free(store->epoch.data);
    free(store->newest.data);
    steps_forget(store);
    free(store->path);
    free(store);
}
