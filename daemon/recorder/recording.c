/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/recorder/recording.h"

#include <errno.h>
#include <stdlib.h>

#include "base/panic.h"
#include "base/text.h"
#include "daemon/recorder/segment_queue.h"
#include "daemon/recorder/segment_store.h"
#include "sys/clock.h"
#include "sys/log.h"
#include "sys/segment_list.h"

/* A crash of the daemon loses the changes of so long. */
enum { CHANGE_FLUSH_MS = 500 };

struct mu_recording {
    struct mu_recording_config config;
    char directory[MU_SETTINGS_VALUE_SIZE + sizeof(MU_SEGMENT_DIRECTORY)];
    struct mu_recorder recorder;
    struct mu_segment_queue *queue;
    struct mu_loop_timer flush;
    bool is_flush_early;
    int error; /* That 'notice' describes. */
    json_t *notice;
    uint64_t notice_version;
};

static bool
batch_enqueue(void *user, const struct mu_recorder_batch *batch)
{
    return mu_segment_queue_add_batch(user, batch);
}

static void
update_disk_warning(struct mu_recording *recording)
{
    int error = mu_segment_queue_get_error(recording->queue);
    const char *remedy = "check the disk; recording resumes by itself";
    struct mu_errbuf cause;

    if (error == recording->error) {
        return;
    }
    recording->error = error;
    recording->notice_version++;
    json_decref(recording->notice);
    recording->notice = NULL;
    if (!error) {
        mu_log(MU_TRACE_INFO, "recording has resumed");
        return;
    }
    if (error == -ENOSPC) {
        mu_errbuf_set(&cause, "the disk has less than %d MiB free", MU_SEGMENT_STORE_RESERVE >> 20);
        remedy = "free some space; recording resumes by itself";
    } else if (error == -EFBIG) {
        mu_errbuf_set(&cause, "recording_size is too small for this cluster");
        remedy = "raise recording_size in muster.conf, and restart musterd";
    } else {
        mu_errbuf_set(&cause, "%s", error == -EAGAIN ? "the disk is too slow" : strerror(-error));
    }
    mu_errbuf_wrap(&cause, "cannot write the recording in \"%s\"", recording->directory);
    mu_log(MU_TRACE_WARNING, "%s; %s", cause.text, remedy);
    recording->notice = json_pack("{s:s, s:s}", "text", cause.text, "next", remedy);
}

static void
on_flush(void *user)
{
    struct mu_recording *recording = user;

    update_disk_warning(recording);
    recording->config.poll(recording->config.user);
    mu_recorder_flush(&recording->recorder, mu_clock_wall_ms());
    recording->is_flush_early = false;
    mu_loop_timer_arm(&recording->flush, mu_instant_after(mu_clock_now(), MU_RECORDER_FLUSH_MS));
}

struct mu_recording *
mu_recording_new(const struct mu_recording_config *config)
{
    const struct mu_settings *settings = config->settings;
    struct mu_recording *recording;
    int rc;

    if (settings->recording_size == 0) {
        return NULL;
    }
    recording = calloc(1, sizeof(*recording));
    mu_assert(recording);
    recording->config = *config;
    mu_text_format(recording->directory, sizeof(recording->directory), "%s/" MU_SEGMENT_DIRECTORY,
                   settings->state_folder);
    rc = mu_segment_queue_new(recording->directory, settings->recording_size, &recording->queue);
    if (rc < 0) {
        mu_log(MU_TRACE_WARNING, "cannot start recording: %s; restart musterd", strerror(-rc));
        free(recording);
        return NULL;
    }
    recording->recorder =
        (struct mu_recorder){.core = config->core, .emit = batch_enqueue, .user = recording->queue};
    mu_recorder_init(&recording->recorder);
    mu_loop_timer_init(&recording->flush, config->loop, on_flush, recording);
    mu_loop_timer_arm(&recording->flush, mu_instant_after(mu_clock_now(), MU_RECORDER_FLUSH_MS));
    return recording;
}

void
mu_recording_record_step(struct mu_recording *recording, int64_t wall_ms)
{
    if (recording && mu_recorder_record_core_step(&recording->recorder, wall_ms) &&
        !recording->is_flush_early) {
        recording->is_flush_early = true;
        mu_loop_timer_arm(&recording->flush, mu_instant_after(mu_clock_now(), CHANGE_FLUSH_MS));
    }
}

void
mu_recording_record_status(struct mu_recording *recording, const struct mu_status_context *context)
{
    if (recording) {
        mu_recorder_record_status(&recording->recorder, context);
    }
}

int64_t
mu_recording_read_clock(const struct mu_recording *recording)
{
    int64_t wall_ms = mu_clock_wall_ms();

    return recording ? mu_recorder_get_status_time(&recording->recorder, wall_ms) : wall_ms;
}

const json_t *
mu_recording_get_notice(const struct mu_recording *recording, uint64_t *version)
{
    if (!recording) {
        return NULL;
    }
    *version += recording->notice_version;
    return recording->notice;
}

void
mu_recording_free(struct mu_recording *recording)
{
    if (recording) {
        mu_loop_timer_disarm(&recording->flush);
        mu_recorder_close_segment(&recording->recorder, mu_clock_wall_ms());
        mu_recorder_done(&recording->recorder);
        mu_segment_queue_free(recording->queue);
        json_decref(recording->notice);
        free(recording);
    }
}
