/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/guard/notes.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "daemon/guard/logger.h"
#include "guard/test_record.h"
#include "sys/clock.h"
#include "sys/retire.h"

enum {
    PROGRESS_MS = 20,
    /* Some devices fire at twice their timeout. That is "late", and not "never". */
    PATIENCE_MS = 5000,
    /* For a timer with coarse ticks, and for the last record that has reached the disk. */
    EARLY_MS = 1500,
};

#define REMEDY \
    "repair it and repeat \"muster fence check --watchdog\", or set another \"watchdog\" in " \
    "muster.conf"

/* clang-format off */
#define FIELD(name)                                                                                \
    {#name "=", offsetof(struct mu_guardd_notes, name), sizeof(((struct mu_guardd_notes *)0)->name)}
/* clang-format on */

static const struct {
    const char *key;
    size_t offset;
    size_t size;
} fields[] = {FIELD(boot),      FIELD(watched), FIELD(danger), FIELD(last_reset),
              FIELD(last_test), FIELD(tested),  FIELD(refused)};

void
mu_guardd_notes_read(struct mu_guardd_notes *notes, const char *directory)
{
    *notes = (struct mu_guardd_notes){.test_due = MU_INSTANT_NEVER};
    mu_guardd_file_init(&notes->file, directory, MU_RETIRE_GUARD_NOTES);
    if (mu_guardd_file_read(&notes->file) < 0) {
        return;
    }
    for (const char *line = (const char *)notes->file.content.data; *line != '\0';) {
        size_t length = strcspn(line, "\n");

        for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
            size_t key_length = strlen(fields[i].key);

            if (strncmp(line, fields[i].key, key_length) == 0) {
                (void)mu_text_format((char *)notes + fields[i].offset, fields[i].size, "%.*s",
                                     (int)(length - key_length), line + key_length);
            }
        }
        line += length + (line[length] != '\0');
    }
}

static void
notes_write(struct mu_guardd_notes *notes)
{
    size_t length = 0;

    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
        (void)mu_text_format(notes->text + length, sizeof(notes->text) - length, "%s%s\n",
                             fields[i].key, (const char *)notes + fields[i].offset);
        length += strlen(notes->text + length);
    }
    notes->is_dirty = false;
    mu_guardd_file_write(&notes->file, (struct mu_span){(unsigned char *)notes->text, length});
}

/* Returns how long after a keepalive the watchdog may fire: a keepalive can come as late as
 * MU_GUARD_LATE_MS, and the node must be down before the voters' wait is over. */
static int64_t
reset_delay_max_ms(int64_t timeout_ms)
{
    return timeout_ms + mu_guard_fencing_wait_ms(timeout_ms) - mu_guard_lease_ms(timeout_ms) -
           MU_GUARD_LATE_MS;
}

/* The same for the longer wait of a watchdog that is not exact. */
static int64_t
inexact_reset_delay_max_ms(int64_t timeout_ms)
{
    return reset_delay_max_ms(mu_guard_watchdog_firing_ms(timeout_ms, MU_GUARD_TIMING_LATE));
}

/* An earlier reset has another cause, such as a power cut, and proves nothing about the device. */
static int64_t
reset_delay_min_ms(int64_t timeout_ms)
{
    int64_t slack_ms = timeout_ms / 8 > EARLY_MS ? timeout_ms / 8 : EARLY_MS;

    return timeout_ms - (slack_ms < timeout_ms / 2 ? slack_ms : timeout_ms / 2);
}

enum outcome { RUNNING, PASSED, TOLERATED, LATE, NEVER, EARLY, INTERRUPTED };

static void
test_result_set(struct mu_guardd_notes *notes, enum outcome outcome, int64_t elapsed_ms)
{
    static const char *const words[][3] = {
        [RUNNING] = {"running", "no reset after", "so far"},
        [PASSED] = {"passed", "reset after", "and so in time"},
        [TOLERATED] = {"late", "reset after", "and so failovers wait longer"},
        [LATE] = {"late", "reset after", "and so too late"},
        [NEVER] = {"never", "no reset after", "and so not in time"},
        [EARLY] = {"unknown", "the test is recorded only up to", "and has to be repeated"},
        [INTERRUPTED] = {"unknown", "the test was interrupted after", "and has to be repeated"},
    };
    int64_t timeout_ms = notes->test_timeout_ms;

    (void)mu_text_format(notes->last_test, sizeof(notes->last_test),
                         "%s time=%s timeout_ms=%lld elapsed_ms=%lld limit_ms=%lld: %s %.2f s %s; "
                         "the timeout of watchdog %s is %lld s, and the test allows %.2f s",
                         words[outcome][0], notes->test_time, (long long)timeout_ms,
                         (long long)elapsed_ms, (long long)reset_delay_max_ms(timeout_ms),
                         words[outcome][1], (double)elapsed_ms / 1000, words[outcome][2],
                         notes->tested, (long long)(timeout_ms / 1000),
                         (double)reset_delay_max_ms(timeout_ms) / 1000);
    notes->is_dirty = true;
    if (elapsed_ms > inexact_reset_delay_max_ms(timeout_ms)) {
        memcpy(notes->refused, notes->tested, sizeof(notes->refused));
    } else if ((outcome == PASSED || outcome == TOLERATED) &&
               strcmp(notes->refused, notes->tested) == 0) {
        notes->refused[0] = '\0';
    }
    if (outcome == LATE || outcome == NEVER) {
        mu_guardd_log_error_with_id(MU_LOG_WATCHDOG_TEST_FAILED, "watchdog test failed: %s",
                                    mu_test_record_decode(notes->last_test).text);
    } else if (outcome != RUNNING) {
        mu_guardd_log(outcome == PASSED ? MU_TRACE_INFO : MU_TRACE_WARNING, "watchdog test: %s",
                      mu_test_record_decode(notes->last_test).text);
    }
}

/* The stored progress is the last sign of life, and so slightly before the reset. */
static void
test_conclude(struct mu_guardd_notes *notes, bool has_rebooted)
{
    const struct mu_test_record test = mu_test_record_decode(notes->last_test);
    int64_t elapsed_ms = test.elapsed_ms;

    if (strcmp(test.result, "running") != 0) {
        return;
    }
    memcpy(notes->test_time, test.time, MU_TIME_SIZE);
    notes->test_timeout_ms = test.timeout_ms;
    test_result_set(notes,
                    !has_rebooted                                                     ? INTERRUPTED
                    : elapsed_ms > inexact_reset_delay_max_ms(notes->test_timeout_ms) ? LATE
                    : elapsed_ms > reset_delay_max_ms(notes->test_timeout_ms)         ? TOLERATED
                    : elapsed_ms < reset_delay_min_ms(notes->test_timeout_ms)         ? EARLY
                                                                                      : PASSED,
                    elapsed_ms);
}

/* A pass proves nothing about another timeout: the error of a device can be fixed or
 * proportional. */
void
mu_guardd_notes_get_tested_timing(const struct mu_guardd_notes *notes, const char *name,
                                  struct mu_guard_watchdog *answer)
{
    if (answer->fault || strcmp(notes->tested, name) != 0) {
        return;
    }
    if (!mu_test_record_has_result(notes->last_test, "passed")) {
        answer->timing = mu_test_record_has_result(notes->last_test, "late")
                             ? MU_GUARD_TIMING_LATE
                             : MU_GUARD_TIMING_UNTESTED;
    } else if (mu_test_record_decode(notes->last_test).timeout_ms == answer->timeout_ms) {
        answer->timing = MU_GUARD_TIMING_EXACT;
    }
}

static void
last_reset_log(const struct mu_guardd_notes *notes)
{
    mu_guardd_log_error_with_id(MU_LOG_WAS_RESET, "this node was reset by self-fencing at %s",
                                notes->last_reset);
}

void
mu_guardd_notes_review_last_boot(struct mu_guardd_notes *notes, const char *boot_id)
{
    bool has_rebooted = strcmp(notes->boot, boot_id) != 0;

    notes->is_dirty = notes->danger[0] != '\0' || (has_rebooted && notes->watched[0] != '\0');
    if (has_rebooted) {
        notes->is_dirty |= notes->last_reset[0] != '\0';
        notes->was_watched = notes->watched[0] != '\0' && notes->danger[0] == '\0';
        notes->watched[0] = '\0';
        memcpy(notes->last_reset, notes->danger, sizeof(notes->last_reset));
        (void)mu_text_format(notes->boot, sizeof(notes->boot), "%s", boot_id);
    }
    notes->danger[0] = '\0';
    if (has_rebooted && notes->last_reset[0] != '\0') {
        last_reset_log(notes);
    } else if (notes->was_watched) {
        mu_guardd_log(MU_TRACE_WARNING,
                      "the previous boot ended without warning while this node ran resources: by a "
                      "power failure, a fence device, a kernel crash, or the watchdog after a "
                      "hang");
    }
    test_conclude(notes, has_rebooted);
}

static void
cause_format(char note[static MU_GUARDD_NOTE_SIZE], const char *cause)
{
    char time[MU_TIME_SIZE];
    size_t length;

    mu_time_format(mu_clock_wall_ms(), time);
    (void)mu_text_format(note, MU_GUARDD_NOTE_SIZE, "%s: ", time);
    length = strlen(note);
    mu_text_clean_to(note + length, MU_GUARDD_NOTE_SIZE - length, cause, MU_TEXT_LINE);
}

void
mu_guardd_notes_set_reset_warning(struct mu_guardd_notes *notes, const char *cause)
{
    notes->is_dirty |= cause || notes->danger[0] != '\0';
    notes->danger[0] = '\0';
    if (cause) {
        cause_format(notes->danger, cause);
    }
}

void
mu_guardd_notes_set_watchdog_running(struct mu_guardd_notes *notes, bool is_watched)
{
    if (is_watched != (notes->watched[0] != '\0')) {
        (void)mu_text_format(notes->watched, sizeof(notes->watched), "%s", is_watched ? "yes" : "");
        notes->is_dirty = true;
    }
}

void
mu_guardd_notes_set_watchdog_fired(struct mu_guardd_notes *notes)
{
    if (notes->was_watched) {
        cause_format(notes->last_reset, "before this time the watchdog fired without warning, "
                                        "because muster-guard or the kernel did not run");
        notes->was_watched = false;
        notes->is_dirty = true;
        last_reset_log(notes);
    }
}

void
mu_guardd_notes_start_test(struct mu_guardd_notes *notes, const char *name, int64_t timeout_ms,
                           struct mu_instant now)
{
    (void)mu_text_format(notes->tested, sizeof(notes->tested), "%s", name);
    mu_time_format(mu_clock_wall_ms(), notes->test_time);
    notes->test_timeout_ms = timeout_ms;
    notes->test_start = notes->test_due = now;
    test_result_set(notes, RUNNING, 0);
}

void
mu_guardd_notes_cancel_test(struct mu_guardd_notes *notes)
{
    if (notes->test_due.ms != INT64_MAX) {
        notes->test_due = MU_INSTANT_NEVER;
        test_conclude(notes, false);
    }
}

bool
mu_guardd_notes_accept_device(const char *refused, struct mu_guardd_device *device)
{
    return strcmp(device->name, refused) != 0 ||
           mu_guardd_device_set_error(device, "watchdog %s has failed its test; " REMEDY,
                                      device->name);
}

const char *
mu_guardd_notes_poll_and_save(struct mu_guardd_notes *notes, struct mu_instant now)
{
    int64_t elapsed_ms = now.ms - notes->test_start.ms;
    const char *fault = NULL;

    if (mu_guardd_worker_take_finished(&notes->file.worker) && notes->file.fault[0] != '\0') {
        mu_guardd_log(MU_TRACE_WARNING, "%s", notes->file.fault);
        fault = notes->test_due.ms != INT64_MAX ? "the watchdog test cannot be recorded" : NULL;
        mu_guardd_notes_cancel_test(notes);
    }
    if (mu_instant_is_due(notes->test_due, now)) {
        bool is_over = elapsed_ms > 2 * notes->test_timeout_ms + PATIENCE_MS &&
                       elapsed_ms > inexact_reset_delay_max_ms(notes->test_timeout_ms);

        test_result_set(notes, is_over ? NEVER : RUNNING, elapsed_ms);
        notes->test_due = is_over ? MU_INSTANT_NEVER : mu_instant_after(now, PROGRESS_MS);
        fault = is_over ? "the watchdog has not reset this node in its test; " REMEDY : NULL;
    }
    if (notes->is_dirty && !notes->file.worker.is_busy) {
        notes_write(notes);
    }
    return fault;
}

void
mu_guardd_notes_flush(struct mu_guardd_notes *notes, int64_t end_ms)
{
    do {
        (void)mu_guardd_worker_take_finished(&notes->file.worker);
        if (notes->is_dirty && !notes->file.worker.is_busy) {
            notes_write(notes);
        }
    } while (mu_guardd_worker_wait(&notes->file.worker, end_ms));
}
