/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_link.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "base/panic.h"
#include "base/text.h"
#include "daemon/job/job_chunk.h"
#include "daemon/job/job_run.h"
#include "sys/clock.h"
#include "sys/log.h"

enum {
    WAITING_COUNT_MAX = 4096,
    ARENA_SIZE_MAX = 1 << 20,
};

/* An encoded client request. */
struct queued_request {
    struct queued_request *next;
    uint64_t client;
    uint64_t request;
    size_t size;
    unsigned char bytes[];
};

struct mu_job_link {
    struct mu_job_link_config config;
    struct mu_job_runner *runner;
    struct mu_loop_timer timer; /* Armed while requests are queued. */
    struct queued_request *first;
    struct queued_request *last;
    uint32_t count;
};

static void
on_run_finished(void *user, uint64_t number, const struct mu_job_result *result)
{
    struct mu_job_link *link = user;
    struct mu_event event = {.type = MU_EVENT_JOB_END,
                             .job_end = {.number = number,
                                         .how = result->how,
                                         .rc = result->rc,
                                         .text = result->text[0] ? result->text : NULL}};

    link->config.step(link->config.user, &event);
}

static void
on_request(void *user)
{
    struct mu_job_link *link = user;
    struct queued_request *queued_request = link->first;
    struct mu_job_entry entry = {.text = ""};
    struct mu_arena arena;
    struct mu_reader reader;
    struct mu_archive archive = {.reader = &reader, .arena = &arena};
    struct mu_event event = {.type = MU_EVENT_JOB};

    link->first = queued_request->next;
    link->last = link->first ? link->last : NULL;
    link->count--;
    mu_arena_init(&arena, ARENA_SIZE_MAX);
    mu_reader_init(&reader, (struct mu_span){queued_request->bytes, queued_request->size});
    mu_job_entry_visit(&archive, &entry);
    mu_assert(mu_reader_is_done(&reader));
    event.job = (struct mu_event_job){queued_request->client, queued_request->request, &entry};
    link->config.step(link->config.user, &event);
    mu_arena_done(&arena);
    free(queued_request);
    if (link->first) {
        mu_loop_timer_arm(&link->timer, mu_clock_now());
    }
}

int
mu_job_link_new(const struct mu_job_link_config *config, struct mu_job_link **ret_link,
                struct mu_errbuf *err)
{
    struct mu_job_link *link = calloc(1, sizeof(*link));
    int rc;

    if (!link) {
        mu_errbuf_set(err, "out of memory");
        return -ENOMEM;
    }
    link->config = *config;
    mu_loop_timer_init(&link->timer, config->loop, on_request, link);
    rc = mu_job_runner_new(&(struct mu_job_run_config){.loop = config->loop,
                                                       .folder = config->folder,
                                                       .function = on_run_finished,
                                                       .user = link},
                           &link->runner, err);
    if (rc < 0) {
        free(link);
        return rc;
    }
    *ret_link = link;
    return 0;
}

int
mu_job_link_queue_request(struct mu_job_link *link, uint64_t client, uint64_t request,
                          const struct mu_job_entry *entry)
{
    struct mu_job_entry copy = *entry;
    struct mu_arena arena;
    struct mu_writer writer;
    struct mu_archive archive = {.writer = &writer};
    struct queued_request *queued_request;

    if (link->count == WAITING_COUNT_MAX) {
        return -E2BIG;
    }
    mu_arena_init(&arena, ARENA_SIZE_MAX);
    mu_writer_init(&writer, &arena);
    mu_job_entry_visit(&archive, &copy);
    queued_request = malloc(sizeof(*queued_request) + writer.size);
    if (queued_request) {
        *queued_request =
            (struct queued_request){.client = client, .request = request, .size = writer.size};
        memcpy(queued_request->bytes, writer.data, writer.size);
        if (link->last) {
            link->last->next = queued_request;
        } else {
            link->first = queued_request;
            mu_loop_timer_arm(&link->timer, mu_clock_now());
        }
        link->last = queued_request;
        link->count++;
    }
    mu_arena_done(&arena);
    return queued_request ? 0 : -ENOMEM;
}

static void
run_start(struct mu_job_link *link, const struct mu_effect_job *effect, const char *node)
{
    struct mu_job_order order;
    struct mu_arena arena;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    if (!mu_job_order_make(effect->job, effect->run, node, &arena, &order)) {
        mu_log(MU_TRACE_ERROR, "cannot run job %" PRIu64 ": cannot decode its specification",
               order.job);
    }
    order.memory_mib = effect->memory_limit_mib;
    order.hosts = effect->hosts;
    order.hosts_count = effect->hosts_count;
    mu_job_run_start(link->runner, &order);
    mu_arena_done(&arena);
}

void
mu_job_link_perform_effect(struct mu_job_link *link, const struct mu_effect *effect,
                           const char *node)
{
    if (effect->type == MU_EFFECT_JOB_BEGIN) {
        run_start(link, &effect->job, node);
    } else if (effect->type == MU_EFFECT_JOB_STOP) {
        if (!effect->job.is_conditional ||
            mu_job_run_has_started(link->runner, effect->job.number)) {
            mu_job_run_stop(link->runner, effect->job.number);
        }
    } else {
        mu_assert(effect->type == MU_EFFECT_JOB_TAKEN);
        mu_job_run_acknowledge_result(link->runner, effect->job.number);
    }
}

char *
mu_job_link_output_reply(const struct mu_job_link *link, uint64_t number, uint64_t offset)
{
    char path[MU_JOB_RUN_PATH_SIZE];

    mu_job_run_output_path(link->runner, number, path);
    return mu_job_chunk_reply(path, offset);
}

void
mu_job_link_output_path(const struct mu_job_link *link, uint64_t number,
                        char path[MU_JOB_RUN_PATH_SIZE])
{
    mu_job_run_output_path(link->runner, number, path);
}

void
mu_job_link_free(struct mu_job_link *link)
{
    struct queued_request *next;

    if (!link) {
        return;
    }
    mu_loop_timer_disarm(&link->timer);
    mu_job_runner_free(link->runner);
    for (struct queued_request *queued_request = link->first; queued_request;
         queued_request = next) {
        next = queued_request->next;
        free(queued_request);
    }
    free(link);
}
