/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/store/symptom_file.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/field.h"
#include "base/panic.h"
#include "sys/atomic_file.h"
#include "sys/clock.h"
#include "sys/file_io.h"
#include "sys/worker.h"

#define FILE_NAME "symptoms"

enum { FILE_SIZE_MAX = 1024, EXIT_WAIT_MS = 1000 };

struct mu_symptom_file {
    struct mu_worker_item work;
    struct mu_worker *worker;
    int directory_fd;
    const char *boot_id; /* Null when the daemon exits. */
    int64_t symptoms_ms[MU_SYMPTOMS_COUNT];
    bool is_stored;
};

static void
write_file(struct mu_worker_item *work)
{
    struct mu_symptom_file *file = (struct mu_symptom_file *)work;
    /* An orderly shutdown syncs the disks, and a restart of the daemon must not wait for them. */
    const struct mu_atomic_file target = {.directory_fd = file->directory_fd,
                                          .name = FILE_NAME,
                                          .temporary_name = FILE_NAME ".new",
                                          .mode = 0600,
                                          .sync = file->boot_id ? MU_ATOMIC_FILE_SYNC_DIRECTORY
                                                                : MU_ATOMIC_FILE_SYNC_NONE};
    json_auto_t *content = json_pack("{s:s?, s:[]}", "boot", file->boot_id, "times");
    char text[FILE_SIZE_MAX];
    size_t size;

    for (size_t i = 0; i < MU_SYMPTOMS_COUNT; i++) {
        (void)json_array_append_new(json_object_get(content, "times"),
                                    json_integer(file->symptoms_ms[i]));
    }
    size = json_dumpb(content, text, sizeof(text), JSON_COMPACT);
    file->is_stored =
        size <= sizeof(text) &&
        mu_atomic_file_replace(&target, (struct mu_span){(unsigned char *)text, size}) == 0;
}

struct mu_symptom_file *
mu_symptom_file_open(const char *directory, const char *boot_id,
                     int64_t ret_symptoms_ms[static MU_SYMPTOMS_COUNT])
{
    struct mu_worker *worker = mu_worker_new(&(struct mu_worker_config){.is_on_demand = true});
    const int64_t now_ms = mu_clock_wall_ms();
    struct mu_symptom_file *file;
    char text[FILE_SIZE_MAX] = "";
    json_t *content;

    if (!worker) {
        return NULL;
    }
    file = malloc(sizeof(*file));
    mu_assert(file);
    *file = (struct mu_symptom_file){.work.run = write_file,
                                     .worker = worker,
                                     .directory_fd =
                                         open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC),
                                     .boot_id = boot_id};
    (void)mu_file_read_at(file->directory_fd, FILE_NAME, O_NOFOLLOW, text, sizeof(text) - 1);
    content = json_loads(text, 0, NULL);
    for (size_t i = 0; i < MU_SYMPTOMS_COUNT; i++) {
        int64_t at_ms = json_integer_value(json_array_get(json_object_get(content, "times"), i));

        ret_symptoms_ms[i] = at_ms > 0 && at_ms <= now_ms ? at_ms : 0;
    }
    if (mu_field_text(content, "boot")) {
        const bool is_same_boot = mu_field_text_equals(content, "boot", boot_id);

        ret_symptoms_ms[is_same_boot ? MU_SYMPTOM_CRASH : MU_SYMPTOM_RESET] = now_ms;
    }
    json_decref(content);
    mu_symptom_file_save(file, ret_symptoms_ms);
    return file;
}

void
mu_symptom_file_save(struct mu_symptom_file *file,
                     const int64_t symptoms_ms[static MU_SYMPTOMS_COUNT])
{
    if (mu_worker_wait(file->worker, 0) &&
        (!file->is_stored ||
         memcmp(file->symptoms_ms, symptoms_ms, sizeof(file->symptoms_ms)) != 0)) {
        memcpy(file->symptoms_ms, symptoms_ms, sizeof(file->symptoms_ms));
        file->is_stored = false;
        (void)mu_worker_submit(file->worker, &file->work);
    }
}

void
mu_symptom_file_close(struct mu_symptom_file *file,
                      const int64_t symptoms_ms[static MU_SYMPTOMS_COUNT])
{
    if (mu_worker_wait(file->worker, EXIT_WAIT_MS)) {
        file->boot_id = NULL;
        file->is_stored = false;
        mu_symptom_file_save(file, symptoms_ms);
    }
    if (mu_worker_free(file->worker, EXIT_WAIT_MS)) {
        (void)close(file->directory_fd);
        free(file);
    }
}
