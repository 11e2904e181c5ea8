/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_GUARD_NOTES_H
#define MU_DAEMON_GUARD_NOTES_H

/* Notes: the guard's record for the next boot: why the node was about to reset, and how far a
 * watchdog test had got. They are lines "KEY=VALUE" in the state directory.
 *
 * Invariant: a watchdog that was later in a test than any lease allows for stays refused until
 * another test shows otherwise. */

#include <stdbool.h>
#include <stdint.h>

#include "base/instant.h"
#include "base/time.h"
#include "daemon/guard/device.h"
#include "daemon/guard/file.h"
#include "guard/guard.h"
#include "sys/machine.h"

enum { MU_GUARDD_NOTE_SIZE = 640 };

struct mu_guardd_notes {
    struct mu_guardd_file file;
    bool is_dirty;
    bool was_watched; /* The previous boot ended under the watchdog, for no known cause. */
    char text[4 * MU_GUARDD_NOTE_SIZE + 2 * MU_GUARDD_NAME_SIZE];

    /* The test in progress. */
    struct mu_instant test_start; /* Of the last keepalive. */
    struct mu_instant test_due;   /* When the progress is stored next; never without a test. */
    int64_t test_timeout_ms;
    char test_time[MU_TIME_SIZE];

    /* These are stored. Each is empty if it does not apply. */
    char boot[MU_MACHINE_BOOT_ID_SIZE];
    char watched[sizeof("yes")];          /* The watchdog runs. */
    char danger[MU_GUARDD_NOTE_SIZE];     /* "TIME: CAUSE" */
    char last_reset[MU_GUARDD_NOTE_SIZE]; /* The danger in which the previous boot ended. */
    char last_test[MU_GUARDD_NOTE_SIZE];  /* See muster-guard(8). */
    char tested[MU_GUARDD_NAME_SIZE];     /* The device of that test. */
    char refused[MU_GUARDD_NAME_SIZE];
};

/* Reads the file, and changes nothing. Blocks. */
void mu_guardd_notes_read(struct mu_guardd_notes *notes, const char *directory);

/* Concludes and logs what the previous boot or process has left. */
void mu_guardd_notes_review_last_boot(struct mu_guardd_notes *notes, const char *boot_id);

/* 'cause' is null if the danger is over. */
void mu_guardd_notes_set_reset_warning(struct mu_guardd_notes *notes, const char *cause);
void mu_guardd_notes_set_watchdog_running(struct mu_guardd_notes *notes, bool is_watched);

/* The driver reports that the watchdog has ended the previous boot. */
void mu_guardd_notes_set_watchdog_fired(struct mu_guardd_notes *notes);

/* The watchdog 'name' was fed for the last time. */
void mu_guardd_notes_start_test(struct mu_guardd_notes *notes, const char *name, int64_t timeout_ms,
                                struct mu_instant now);

/* Ends a test in progress, because the guard stops the watchdog. */
void mu_guardd_notes_cancel_test(struct mu_guardd_notes *notes);

/* Stores what has changed, without blocking. Returns null, or why a test is now to be ended. */
const char *mu_guardd_notes_poll_and_save(struct mu_guardd_notes *notes, struct mu_instant now);

/* Blocks until the notes are stored, but at most until 'end_ms'. */
void mu_guardd_notes_flush(struct mu_guardd_notes *notes, int64_t end_ms);

/* Corrects the timing in 'answer' if the newest test was one of the watchdog 'name'. */
void mu_guardd_notes_get_tested_timing(const struct mu_guardd_notes *notes, const char *name,
                                       struct mu_guard_watchdog *answer);

/* Sets the fault of a device that is refused, and returns false; else true. */
bool mu_guardd_notes_accept_device(const char *refused, struct mu_guardd_device *device);

#endif /* MU_DAEMON_GUARD_NOTES_H */
