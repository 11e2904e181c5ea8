/* SPDX-License-Identifier: GPL-2.0-or-later */
/* muster-logs-excerpt TASK: prints one service's messages from around the time of a failure.
 *
 * TASK is {"unit" or "tag", "at", "lines"}; see lib/api/service_log.c. The output is {"source",
 * "lines": [{"at", "from", "text"}]}, oldest first, or {"error"}. The service's last messages,
 * systemd's warnings and the messages after the failure are limited separately, so that a restart
 * cannot displace the cause.
 *
 * Invariants: no message that journald attributes to another service is printed for a unit. The
 * output fits into one node reply. */

#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <syslog.h>
#include <systemd/sd-journal.h>
#include <systemd/sd-messages.h>
#include <unistd.h>

#include "base/field.h"
#include "model/names.h"
#include "model/secret.h"
#include "sys/file_io.h"
#include "sys/spawn.h"

#define SECRET_FILES "/var/lib/pacemaker/lrm/secrets/*/*"
#define START_OR_STOP_IDS \
    SD_MESSAGE_UNIT_STARTING_STR " " SD_MESSAGE_UNIT_STARTED_STR " " SD_MESSAGE_UNIT_STOPPING_STR

enum {
    ARENA_SIZE_MAX = 256 << 20,
    TIMEOUT_S = 20,
    SYSTEMCTL_MS = 1000,
    BEFORE_MS = 3600 * 1000,
    LAG_MS = 2000,      /* The time that journald might need to read a message. */
    ENTRIES_MAX = 5000, /* Examined in one pass. */
    WARNINGS_MAX = 5,
    LATER_LINES_MAX = 3,
    FIELD_SIZE_MAX = 8192,
    LINE_SIZE_MAX = 1000,
    OUTPUT_SIZE_MAX = 30 << 10,
    SYSTEM_UID_MAX = 999,
};

enum origin { ORIGIN_OTHER, ORIGIN_SERVICE, ORIGIN_SYSTEMD };

struct excerpt {
    struct mu_arena arena;
    struct mu_arena scratch; /* For the current entry. */
    sd_journal *journal;
    const char *unit; /* Null for an OCF agent. */
    const char *tag;  /* The syslog identifier. */
    int64_t at_ms;
    mu_secret_values secrets;
    json_t *lines;
    size_t size; /* Of 'lines' as JSON. */
};

/* Returns a field of the current entry, or "". */
static char *
entry_get_field(struct excerpt *excerpt, const char *name)
{
    size_t skip = strlen(name) + 1;
    const void *data = NULL;
    size_t size = 0;
    char *text;

    if (sd_journal_get_data(excerpt->journal, name, &data, &size) < 0 || size < skip) {
        return mu_arena_strdup(&excerpt->scratch, "");
    }
    size = size - skip < FIELD_SIZE_MAX ? size - skip : FIELD_SIZE_MAX;
    text = mu_arena_new(&excerpt->scratch, char, size + 1);
    memcpy(text, (const char *)data + skip, size);
    for (char *at = text; (at = memchr(at, '\0', size - (size_t)(at - text)));) {
        *at = ' ';
    }
    return text;
}

static int64_t
entry_get_number(struct excerpt *excerpt, const char *name, int64_t absent)
{
    int64_t number;

    return mu_text_parse_int64(entry_get_field(excerpt, name), &number) < 0 ? absent : number;
}

/* Returns when the entry was sent; for standard output, only its reception is recorded. */
static int64_t
entry_get_time_ms(struct excerpt *excerpt)
{
    uint64_t received_us = 0;

    (void)sd_journal_get_realtime_usec(excerpt->journal, &received_us);
    return entry_get_number(excerpt, "_SOURCE_REALTIME_TIMESTAMP", (int64_t)received_us) / 1000;
}

/* journald finds no unit for a datagram whose sender has exited (systemd issue 2913). Any user can
 * choose a tag, so such a message counts only if a system account has sent it. */
static enum origin
entry_get_origin(struct excerpt *excerpt)
{
    const char *unit = entry_get_field(excerpt, "_SYSTEMD_UNIT");
    int64_t uid = entry_get_number(excerpt, "_UID", INT64_MAX);

    if (!excerpt->unit) {
        return uid <= SYSTEM_UID_MAX ? ORIGIN_SERVICE : ORIGIN_OTHER;
    }
    if (entry_get_number(excerpt, "_PID", 0) == 1) {
        return mu_text_equal(entry_get_field(excerpt, "UNIT"), excerpt->unit) ? ORIGIN_SYSTEMD
                                                                              : ORIGIN_OTHER;
    }
    return (*unit ? mu_text_equal(unit, excerpt->unit) : uid <= SYSTEM_UID_MAX) ? ORIGIN_SERVICE
                                                                                : ORIGIN_OTHER;
}

/* Cuts between words: the client would not recognize the beginning of a secret. */
static const char *
message_shorten(struct mu_arena *arena, const char *text)
{
    int length = LINE_SIZE_MAX;

    if (strlen(text) <= LINE_SIZE_MAX) {
        return text;
    }
    while (length > 0 && !strchr(" \t\n\"", text[length])) {
        length--;
    }
    return mu_text_make(arena, "%.*s [truncated]", length, text);
}

/* Inserts the current entry as line 'index', unless the output is full. */
static void
entry_insert(struct excerpt *excerpt, size_t index)
{
    struct mu_arena *arena = &excerpt->scratch;
    const char *text =
        mu_secret_values_mask(arena, &excerpt->secrets, NULL, entry_get_field(excerpt, "MESSAGE"));
    json_auto_t *line = NULL;
    char at[MU_TIME_SIZE];
    char from[64];

    text = mu_text_clean(arena, mu_secret_mask(arena, text, MU_SECRET_URL_TOKENS), MU_TEXT_LINES);
    mu_time_format(entry_get_time_ms(excerpt), at);
    mu_text_clean_to(from, sizeof(from), entry_get_field(excerpt, "SYSLOG_IDENTIFIER"),
                     MU_TEXT_LINE);
    line =
        json_pack("{s:s, s:s, s:s}", "at", at, "from", from, "text", message_shorten(arena, text));
    excerpt->size += json_dumpb(line, NULL, 0, JSON_COMPACT) + 1;
    if (excerpt->size <= OUTPUT_SIZE_MAX) {
        (void)json_array_insert(excerpt->lines, index, line);
    }
}

/* Moves to the next entry within the period. */
static bool
entry_advance(struct excerpt *excerpt)
{
    mu_arena_reset(&excerpt->scratch);
    return sd_journal_next(excerpt->journal) > 0 &&
           entry_get_time_ms(excerpt) <= excerpt->at_ms + LAG_MS;
}

static bool
entry_starts_recovery(struct excerpt *excerpt)
{
    return entry_get_time_ms(excerpt) > excerpt->at_ms &&
           (!excerpt->unit ||
            (entry_get_origin(excerpt) == ORIGIN_SYSTEMD &&
             mu_names_is_among(entry_get_field(excerpt, "MESSAGE_ID"), START_OR_STOP_IDS)));
}

/* Returns the position in the journal, in microseconds, that the failed run's messages precede. */
static uint64_t
recovery_find(struct excerpt *excerpt)
{
    uint64_t end_us = (uint64_t)excerpt->at_ms * 1000;

    (void)sd_journal_seek_realtime_usec(excerpt->journal, end_us);
    for (int i = 0; i < ENTRIES_MAX && entry_advance(excerpt); i++) {
        if (entry_starts_recovery(excerpt)) {
            break;
        }
        (void)sd_journal_get_realtime_usec(excerpt->journal, &end_us);
        end_us++;
    }
    return end_us;
}

/* Updates '*id' from the current entry. Returns whether that replaces another ID. */
static bool
entry_track_id(struct excerpt *excerpt, const char *name, sd_id128_t *id)
{
    const sd_id128_t before = *id;

    return sd_id128_from_string(entry_get_field(excerpt, name), id) >= 0 &&
           !sd_id128_is_null(before) && !sd_id128_equal(before, *id);
}

/* Reads back to the start of the failed run. The time of a failure is not exact, so a run that
 * has ended just before it can be the failed one too. */
static void
earlier_lines_collect(struct excerpt *excerpt, uint64_t end_us, int64_t lines_left)
{
    int64_t since_ms = excerpt->at_ms - BEFORE_MS;
    int warnings_left = WARNINGS_MAX;
    sd_id128_t boot = SD_ID128_NULL;
    sd_id128_t run = SD_ID128_NULL;

    (void)sd_journal_seek_realtime_usec(excerpt->journal, end_us - 1);
    for (int i = 0; i < ENTRIES_MAX && sd_journal_previous(excerpt->journal) > 0 &&
                    entry_get_time_ms(excerpt) >= since_ms;
         i++) {
        enum origin origin = entry_get_origin(excerpt);

        if (entry_track_id(excerpt, "_BOOT_ID", &boot) ||
            (origin == ORIGIN_SYSTEMD && entry_track_id(excerpt, "INVOCATION_ID", &run) &&
             entry_get_time_ms(excerpt) < excerpt->at_ms - LAG_MS)) {
            break;
        }
        if (origin == ORIGIN_SERVICE && lines_left > 0) {
            entry_insert(excerpt, 0);
            /* The exit status can be recorded before the last output. */
            since_ms = --lines_left > 0 ? since_ms : entry_get_time_ms(excerpt) - LAG_MS;
        } else if (origin == ORIGIN_SYSTEMD && warnings_left > 0 &&
                   entry_get_number(excerpt, "PRIORITY", LOG_INFO) <= LOG_NOTICE) {
            entry_insert(excerpt, 0);
            warnings_left--;
        }
        mu_arena_reset(&excerpt->scratch);
    }
}

/* A busy journald can record the cause after the recovery has started. */
static void
later_lines_collect(struct excerpt *excerpt, uint64_t end_us)
{
    int lines_left = LATER_LINES_MAX;

    (void)sd_journal_seek_realtime_usec(excerpt->journal, end_us);
    for (int i = 0; i < ENTRIES_MAX && lines_left > 0 && entry_advance(excerpt); i++) {
        if (entry_get_origin(excerpt) == ORIGIN_SERVICE) {
            entry_insert(excerpt, json_array_size(excerpt->lines));
            lines_left--;
        }
    }
}

/* No client knows the values that cibsecret(8) has stored on this node. */
static void
stored_secrets_load(struct excerpt *excerpt)
{
    glob_t files = {0};

    (void)glob(SECRET_FILES, 0, NULL, &files);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        char *rest = mu_arena_new(&excerpt->scratch, char, FIELD_SIZE_MAX + 1);

        (void)mu_file_read(files.gl_pathv[i], O_NONBLOCK, rest, FIELD_SIZE_MAX);
        while (rest) {
            mu_secret_values_add(&excerpt->arena, &excerpt->secrets, strsep(&rest, "\r\n"));
        }
        mu_arena_reset(&excerpt->scratch);
    }
    globfree(&files);
}

static const char *
unit_get_property(struct excerpt *excerpt, const char *name, const char *absent)
{
    const struct mu_spawn spawn = {.argv = (const char *[]){"systemctl", "show", "--value", "-p",
                                                            name, "--", excerpt->unit, NULL},
                                   .options.stderr_fd = MU_SPAWN_NULL};
    const struct mu_spawn_limits limits = {.timeout_ms = SYSTEMCTL_MS, .size_max = LINE_SIZE_MAX};
    struct mu_text_buffer output;

    mu_text_buffer_init(&output, &excerpt->arena);
    /* systemctl would expand a pattern. */
    if (strpbrk(excerpt->unit, "*?[") || mu_spawn_capture(&spawn, &limits, &output) != 0 ||
        output.length < 2) {
        return absent;
    }
    return mu_arena_strndup(&excerpt->arena, output.data, strcspn(output.data, "\n"));
}

static int
match_add(struct excerpt *excerpt, const char *field, const char *value)
{
    int error = sd_journal_add_match(excerpt->journal,
                                     mu_text_make(&excerpt->arena, "%s=%s", field, value), 0);

    return error < 0 ? error : sd_journal_add_disjunction(excerpt->journal);
}

static int
journal_open(struct excerpt *excerpt)
{
    int error =
        sd_journal_open(&excerpt->journal, SD_JOURNAL_LOCAL_ONLY | SD_JOURNAL_ALL_NAMESPACES);

    if (error >= 0 && excerpt->unit) {
        /* The resource can name an alias, such as mysql for mariadb. */
        excerpt->unit = unit_get_property(excerpt, "Id", excerpt->unit);
        excerpt->tag = unit_get_property(
            excerpt, "SyslogIdentifier",
            mu_arena_strndup(&excerpt->arena, excerpt->unit,
                             (size_t)(strrchr(excerpt->unit, '.') - excerpt->unit)));
        error = match_add(excerpt, "_SYSTEMD_UNIT", excerpt->unit);
        error = error < 0 ? error : match_add(excerpt, "UNIT", excerpt->unit);
    }
    return error < 0 ? error : match_add(excerpt, "SYSLOG_IDENTIFIER", excerpt->tag);
}

static json_t *
excerpt_read(struct excerpt *excerpt, int64_t lines_max)
{
    uint64_t end_us;
    int error;

    if (access("/run/systemd/journal", F_OK) < 0) {
        return json_pack("{s:s}", "error", "the node does not run systemd-journald");
    }
    error = journal_open(excerpt);
    if (error < 0) {
        return json_pack("{s:s+}", "error", "cannot open the journal: ", strerror(-error));
    }
    stored_secrets_load(excerpt);
    excerpt->lines = json_array();
    end_us = recovery_find(excerpt);
    earlier_lines_collect(excerpt, end_us, lines_max);
    later_lines_collect(excerpt, end_us);
    return json_pack("{s:s, s:o}", "source", excerpt->unit ? excerpt->unit : excerpt->tag, "lines",
                     excerpt->lines);
}

int
main(int argc, char **argv)
{
    json_auto_t *task = argc == 2 ? json_loads(argv[1], 0, NULL) : NULL;
    json_auto_t *result = NULL;
    struct excerpt excerpt = {.unit = mu_field_text(task, "unit"),
                              .tag = mu_field_text(task, "tag"),
                              .at_ms = mu_field_number(task, "at")};

    if (!(excerpt.unit ? strchr(excerpt.unit, '.') : excerpt.tag) || excerpt.at_ms <= 0 ||
        excerpt.at_ms > INT64_MAX / 1000) {
        (void)fputs("muster-logs-excerpt: invalid task; run \"muster why RESOURCE\"\n", stderr);
        return 2;
    }
    (void)alarm(TIMEOUT_S);
    mu_arena_init(&excerpt.arena, ARENA_SIZE_MAX);
    mu_arena_init(&excerpt.scratch, ARENA_SIZE_MAX);
    result = excerpt_read(&excerpt, mu_field_number(task, "lines"));
    sd_journal_close(excerpt.journal);
    mu_arena_done(&excerpt.scratch);
    mu_arena_done(&excerpt.arena);
    return json_dumpf(result, stdout, JSON_COMPACT) < 0;
}
