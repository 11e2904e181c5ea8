/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/recorder/segment_queue.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "daemon/recorder/segment_store.h"
#include "sys/worker.h"

enum { BACKLOG_SIZE_MAX = 16 << 20, BACKLOG_COUNT_MAX = 120, EXIT_WAIT_MS = 1000 };

struct item {
    struct mu_worker_item work;
    struct mu_segment_queue *queue;
    struct mu_recorder_batch batch;
    unsigned char entries[];
};

struct mu_segment_queue {
    struct mu_segment_store store; /* Belongs to the thread. */
    struct mu_worker *worker;
    atomic_size_t backlog_size; /* Without the item that is being written. */
    atomic_uint backlog_count;
    atomic_uint starts_count; /* Items that start a segment and are not written yet. */
    atomic_int error;         /* Of the last write. It is set before 'starts_count' falls. */
    bool is_overrun;
    char directory[];
};

static void
item_write(struct mu_worker_item *work)
{
    struct item *item = (struct item *)work;
    struct mu_segment_queue *queue = item->queue;

    queue->backlog_size -= item->batch.entries.size;
    queue->backlog_count--;
    if (item->batch.is_first || !queue->error) {
        queue->error = mu_segment_store_write(&queue->store, &item->batch);
    }
    queue->starts_count -= item->batch.is_first;
    free(item);
}

int
mu_segment_queue_new(const char *directory, uint64_t size_max, struct mu_segment_queue **ret_queue)
{
    struct mu_segment_queue *queue = calloc(1, sizeof(*queue) + strlen(directory) + 1);
    int rc;

    if (!queue) {
        return -ENOMEM;
    }
    memcpy(queue->directory, directory, strlen(directory) + 1);
    queue->store = (struct mu_segment_store){.directory = queue->directory, .size_max = size_max};
    queue->worker = mu_worker_new(&(struct mu_worker_config){0});
    if (!queue->worker) {
        rc = -errno;
        free(queue);
        return rc;
    }
    *ret_queue = queue;
    return 0;
}

void
mu_segment_queue_free(struct mu_segment_queue *queue)
{
    if (queue && mu_worker_free(queue->worker, EXIT_WAIT_MS)) {
        mu_segment_store_close(&queue->store);
        free(queue);
    }
}

bool
mu_segment_queue_add_batch(struct mu_segment_queue *queue, const struct mu_recorder_batch *batch)
{
    struct item *item = malloc(sizeof(*item) + batch->entries.size);
    bool is_taken;

    if (!item) {
        return false;
    }
    *item = (struct item){.work.run = item_write, .queue = queue, .batch = *batch};
    item->batch.entries.data = item->entries;
    if (batch->entries.size > 0) {
        memcpy(item->entries, batch->entries.data, batch->entries.size);
    }
    queue->is_overrun =
        queue->backlog_size > BACKLOG_SIZE_MAX || queue->backlog_count > BACKLOG_COUNT_MAX;
    is_taken = !queue->is_overrun && (batch->is_first || queue->starts_count > 0 || !queue->error);
    if (is_taken) {
        queue->backlog_size += batch->entries.size;
        queue->backlog_count++;
        queue->starts_count += batch->is_first;
        mu_worker_submit(queue->worker, &item->work);
    } else {
        free(item);
    }
    return is_taken;
}

int
mu_segment_queue_get_error(struct mu_segment_queue *queue)
{
    return queue->is_overrun ? -EAGAIN : queue->error;
}
