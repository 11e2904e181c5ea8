/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_RECORDER_RECORDING_H
#define MU_DAEMON_RECORDER_RECORDING_H

/* Recording: runs recording/recorder.h in the daemon, and reports when it cannot write.
 *
 * Invariant: no function but the last waits for the disk. All accept a null recording. */

#include "show/status_context.h"
#include "sys/loop.h"
#include "sys/settings.h"

struct mu_recording_config {
    struct mu_loop *loop;
    const struct mu_core *core;
    const struct mu_settings *settings;
    void (*poll)(void *user); /* Is to call mu_recording_record_status(). */
    void *user;
};

struct mu_recording;

/* Returns null if the settings turn recording off, or after logging why it cannot start. */
struct mu_recording *mu_recording_new(const struct mu_recording_config *config);

/* As mu_recorder_record_core_step() and mu_recorder_record_status(). */
void mu_recording_record_step(struct mu_recording *recording, int64_t wall_ms);
void mu_recording_record_status(struct mu_recording *recording,
                                const struct mu_status_context *context);

/* Returns the wall clock; see mu_recorder_get_status_time(). */
int64_t mu_recording_read_clock(const struct mu_recording *recording);

/* Returns {"text", "next"}, borrowed, or null while all is well. Advances '*version' by how often
 * the notice has changed. */
const json_t *mu_recording_get_notice(const struct mu_recording *recording, uint64_t *version);

/* Ends the segment. The core must still exist. */
void mu_recording_free(struct mu_recording *recording);

#endif /* MU_DAEMON_RECORDER_RECORDING_H */
