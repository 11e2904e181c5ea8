/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/log.h"

#include <poll.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <syslog.h>
#include <unistd.h>

#include "base/text.h"

enum { LINE_SIZE = 1024, ENTRY_SIZE = 2560, ARENA_SIZE_MAX = 1 << 20 };

/* The one place of the daemon with state of the whole process: a log is one. */
static struct {
    const char *name;
    enum mu_trace_level level_min;
    mu_log_mask *mask;
    int journal_fd; /* Negative: lines go to standard error. */
    struct sockaddr_un journal;
    unsigned lost_count; /* Lines that nobody took since the last one. */
} log_state = {.name = "muster", .level_min = MU_TRACE_INFO, .journal_fd = -1};

/* systemd says which file our output is when it goes to the journal; the
 * variable alone is also inherited by those whose output goes elsewhere. */
static bool
stderr_is_journal(void)
{
    const char *stream = getenv("JOURNAL_STREAM");
    uintmax_t device;
    uintmax_t inode;
    struct stat status;

    return stream && sscanf(stream, "%ju:%ju", &device, &inode) == 2 &&
           fstat(STDERR_FILENO, &status) == 0 && status.st_dev == device &&
           status.st_ino == inode;
}

void
mu_log_open(const struct mu_log_config *config, mu_log_mask *mask)
{
    log_state.mask = mask;
    log_state.name = config->name;
    log_state.level_min = config->level_min;
    log_state.lost_count = 0;
    if (!config->is_stderr && stderr_is_journal()) {
        log_state.journal.sun_family = AF_UNIX;
        (void)mu_text_format(log_state.journal.sun_path,
                             sizeof(log_state.journal.sun_path), "%s",
                             config->journal ? config->journal
                                             : "/run/systemd/journal/socket");
        log_state.journal_fd =
            socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    }
}

void
mu_log_close(void)
{
    if (log_state.journal_fd >= 0) {
        (void)close(log_state.journal_fd);
        log_state.journal_fd = -1;
    }
}

static int
priority_of(enum mu_trace_level level)
{
    switch (level) {
    case MU_TRACE_DEBUG:
        return LOG_DEBUG;
    case MU_TRACE_INFO:
        return LOG_INFO;
    case MU_TRACE_WARNING:
        return LOG_WARNING;
    case MU_TRACE_ERROR:
        return LOG_ERR;
    }
    return LOG_ERR;
}

static void
field_add(char entry[ENTRY_SIZE], const char *name, const char *value)
{
    size_t length = strlen(entry);
    char clean[LINE_SIZE];

    if (value) {
        mu_text_clean_to(clean, sizeof(clean), value, MU_TEXT_LINE);
        (void)mu_text_format(entry + length, ENTRY_SIZE - length, "%s=%s\n", name, clean);
    }
}

/* In the journal's own protocol: its library would wait while the journal stands
 * still, and the cluster with it. */
static bool
write_journal(enum mu_trace_level level, const struct mu_log_fields *fields,
              const char *line)
{
    static const char *const message_ids[] = {
        [MU_LOG_PLAIN] = NULL,
#define LOG_KIND(name, id) [MU_LOG_##name] = (id),
#include "base/log_kind.def"
#undef LOG_KIND
    };
    char entry[ENTRY_SIZE];

    (void)mu_text_format(entry, sizeof(entry), "PRIORITY=%d\n", priority_of(level));
    field_add(entry, "SYSLOG_IDENTIFIER", log_state.name);
    field_add(entry, "MESSAGE", line);
    if (fields) {
        field_add(entry, "MESSAGE_ID", message_ids[fields->kind]);
        field_add(entry, "MUSTER_RESOURCE", fields->resource);
        field_add(entry, "MUSTER_NODE", fields->node);
        field_add(entry, "MUSTER_OPERATION", fields->operation);
    }
    return sendto(log_state.journal_fd, entry, strlen(entry), MSG_NOSIGNAL,
                  (const struct sockaddr *)&log_state.journal,
                  sizeof(log_state.journal)) >= 0;
}

/* Names, reasons and messages come from users and agents: what is written
 * neither steers the terminal of who reads nor begins a line of its own. */
static bool
write_stderr(enum mu_trace_level level, const char *line)
{
    static const char *const words[] = {
        [MU_TRACE_DEBUG] = "debug: ",
        [MU_TRACE_INFO] = "",
        [MU_TRACE_WARNING] = "warning: ",
        [MU_TRACE_ERROR] = "error: ",
    };
    struct pollfd ready = {.fd = STDERR_FILENO, .events = POLLOUT};
    char clean[LINE_SIZE];
    struct iovec vec[] = {
        {(void *)(uintptr_t)log_state.name, strlen(log_state.name)},
        {(void *)(uintptr_t) ": ", 2},
        {(void *)(uintptr_t)words[level], strlen(words[level])},
        {clean, 0},
        {(void *)(uintptr_t) "\n", 1},
    };

    mu_text_clean_to(clean, sizeof(clean), line, MU_TEXT_LINE);
    vec[3].iov_len = strlen(clean);
    /* Who reads it may stand still. */
    if (poll(&ready, 1, 0) == 0) {
        return false;
    }
    /* One write, so that lines of several processes do not mix. */
    return writev(STDERR_FILENO, vec, sizeof(vec) / sizeof(vec[0])) >= 0;
}

static bool
write_once(enum mu_trace_level level, const struct mu_log_fields *fields,
           const char *line)
{
    struct mu_arena arena;
    bool is_written;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    line = log_state.mask ? log_state.mask(&arena, line) : line;
    is_written = log_state.journal_fd >= 0 ? write_journal(level, fields, line)
                                           : write_stderr(level, line);
    mu_arena_done(&arena);
    return is_written;
}

static void
write_line(enum mu_trace_level level, const struct mu_log_fields *fields,
           const char *line)
{
    char text[LINE_SIZE];
    unsigned lost_count;

    if (!write_once(level, fields, line)) {
        (void)__atomic_fetch_add(&log_state.lost_count, 1, __ATOMIC_RELAXED);
        return;
    }
    lost_count = __atomic_exchange_n(&log_state.lost_count, 0, __ATOMIC_RELAXED);
    if (lost_count == 0) {
        return;
    }
    (void)mu_text_format(text, sizeof(text),
                         "%u earlier log messages were dropped because the log "
                         "was not accepting them",
                         lost_count);
    if (!write_once(MU_TRACE_WARNING, NULL, text)) {
        (void)__atomic_fetch_add(&log_state.lost_count, lost_count, __ATOMIC_RELAXED);
    }
}

void
mu_log(enum mu_trace_level level, const char *format, ...)
{
    char line[LINE_SIZE];
    va_list args;

    if (level < log_state.level_min) {
        return;
    }
    va_start(args, format);
    (void)vsnprintf(line, sizeof(line), format, args);
    va_end(args);
    write_line(level, NULL, line);
}

void
mu_log_with(enum mu_trace_level level, const struct mu_log_fields *fields,
            const char *format, ...)
{
    char line[LINE_SIZE];
    va_list args;

    if (level < log_state.level_min) {
        return;
    }
    va_start(args, format);
    (void)vsnprintf(line, sizeof(line), format, args);
    va_end(args);
    write_line(level, fields, line);
}
