/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE /* strcasestr */
#include "tools/common/cli/tool.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/encoding.h"
#include "base/limits.h"
#include "base/text.h"
#include "model/names.h"
#include "show/diagnostic.h"
#include "sys/atomic_file.h"
#include "sys/clock.h"
#include "tools/common/cli/capture.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/output.h"

enum {
    SENTENCE_SIZE = 2048,
    WIDTH_DEFAULT = 100,
    WIDTH_MIN = 40,
    WIDTH_MAX = 400,
    WARNINGS_COUNT_MAX = 20,
    DECOMPRESS_MS = 60000,
};

/* Prints an error for the program that has called this one. */
static void
error_export(const struct mu_tool *tool, const struct mu_diagnostic *error)
{
    json_auto_t *record = mu_diagnostic_to_json(error, MU_DIAGNOSTIC_INPUT);

    if (record && tool->is_collected) {
        (void)fputc(MU_TOOL_RECORD_SEPARATOR, stderr);
        (void)json_dumpf(record, stderr, JSON_COMPACT);
        (void)fputc('\n', stderr);
    }
    if (record) {
        (void)mu_tool_answer(tool, json_pack("{s:s, s:O*}", "error", error->message, "diagnostic",
                                             error->field ? record : NULL));
    }
}

MU_PRINTF(4, 0)
static void
complain(const struct mu_tool *tool, enum mu_tool_exit code, const char *field,
         const char *format, va_list args)
{
    const char *command = tool->command ? tool->command : "";
    char sentence[SENTENCE_SIZE];

    (void)vsnprintf(sentence, sizeof(sentence), format, args);
    error_export(tool, &(struct mu_diagnostic){.code = field ? MU_CODE_VALUE : MU_CODE_NONE,
                                               .field = field,
                                               .message = sentence});
    (void)fflush(stdout);
    if (!mu_diagnostic_is_bare()) {
        (void)fprintf(stderr, "%s%s%s: ", tool->program, *command ? " " : "", command);
    }
    mu_output_write(stderr, tool->place ? tool->place : "");
    (void)fputs(tool->place ? ": " : "", stderr);
    mu_output_write(stderr, sentence);
    if (code == MU_TOOL_USAGE) {
        (void)fprintf(stderr, "%s \"%s%s%s --help\"",
                      *sentence && sentence[strlen(sentence) - 1] == '?' ? " See" : "; see",
                      tool->program, *command ? " " : "", command);
    }
    (void)fputc('\n', stderr);
}

int
mu_tool_fail(const struct mu_tool *tool, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    complain(tool, MU_TOOL_FAILED, NULL, format, args);
    va_end(args);
    return MU_TOOL_FAILED;
}

int
mu_tool_usage(const struct mu_tool *tool, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    complain(tool, MU_TOOL_USAGE, NULL, format, args);
    va_end(args);
    return MU_TOOL_USAGE;
}

int
mu_tool_reject(const struct mu_tool *tool, enum mu_tool_exit code, const char *field,
               const char *format, ...)
{
    va_list args;

    va_start(args, format);
    complain(tool, code, field, format, args);
    va_end(args);
    return (int)code;
}

int
mu_tool_fail_errbuf(const struct mu_tool *tool, const char *thing,
                    const struct mu_errbuf *err)
{
    const char *colon = *thing ? ": " : "";

    if (err->line > 0 && err->column > 0) {
        return mu_tool_fail(tool, "%s%sline %u, column %u: %s", thing, colon,
                            err->line, err->column, err->text);
    }
    if (err->line > 0) {
        return mu_tool_fail(tool, "%s%sline %u: %s", thing, colon, err->line, err->text);
    }
    return mu_tool_fail(tool, "%s%s%s", thing, colon, err->text);
}

MU_PRINTF(1, 0)
static void
say(const char *format, va_list args)
{
    char *text = NULL;

    if (vasprintf(&text, format, args) < 0) {
        return;
    }
    mu_output_write(stderr, text);
    (void)fputc('\n', stderr);
    free(text);
}

void
mu_tool_say(const struct mu_tool *tool, const char *format, ...)
{
    va_list args;

    if (tool->is_quiet || tool->is_json) {
        return;
    }
    va_start(args, format);
    say(format, args);
    va_end(args);
}

void
mu_tool_warn(const struct mu_tool *tool, const char *format, ...)
{
    va_list args;

    if (!mu_diagnostic_is_bare()) {
        (void)fprintf(stderr, "%s: warning: ", tool->program);
    }
    va_start(args, format);
    say(format, args);
    va_end(args);
}

void
mu_tool_warn_all(const struct mu_tool *tool, const char *thing,
                 const char *const *warnings, size_t count)
{
    for (size_t i = 0; i < count && i < WARNINGS_COUNT_MAX; i++) {
        mu_tool_warn(tool, "%s: %s", thing, warnings[i]);
    }
    if (count > WARNINGS_COUNT_MAX) {
        mu_tool_warn(tool, "%s: %zu more warnings are not shown", thing,
                     count - WARNINGS_COUNT_MAX);
    }
}

void
mu_tool_print_json(const json_t *answer)
{
    char *text = json_dumps(answer, JSON_INDENT(2) | JSON_ENCODE_ANY);

    mu_output_line(text); /* What is escaped there is as right in JSON. */
    free(text);
}

bool
mu_tool_answer(const struct mu_tool *tool, json_t *answer)
{
    if (tool->is_json) {
        mu_tool_print_json(answer);
    }
    json_decref(answer);
    return tool->is_json;
}

struct mu_tool_voice
mu_tool_hush(struct mu_tool *tool)
{
    struct mu_tool_voice voice = {tool->is_json, tool->is_quiet, tool->is_waiting};

    tool->is_json = false;
    tool->is_quiet = true;
    tool->is_waiting = false;
    return voice;
}

void
mu_tool_speak(struct mu_tool *tool, struct mu_tool_voice voice)
{
    tool->is_json = voice.is_json;
    tool->is_quiet = voice.is_quiet;
    tool->is_waiting = voice.is_waiting;
}

bool
mu_tool_ask(const struct mu_tool *tool, const char *question)
{
    char line[16];

    if (tool->is_yes) {
        return true;
    }
    if (!isatty(STDIN_FILENO)) {
        return false;
    }
    (void)fprintf(stderr, "%s (y/n)? ", question);
    return fgets(line, sizeof(line), stdin) &&
           (line[0] == 'y' || line[0] == 'Y');
}

bool
mu_tool_is_one_of(const char *argument, const char *keywords)
{
    return !strchr(argument, ' ') && mu_names_is_among(argument, keywords);
}

const char *
mu_tool_nearest(const char *word, const char *const *words)
{
    const char *nearest = NULL;
    unsigned best = strlen(word) < 5 ? 1 : (unsigned)strlen(word) / 3 + 1;

    for (; *words; words++) {
        unsigned far = mu_names_distance(word, *words, best + 1);

        if (far <= best && (!nearest || far < best)) {
            best = far;
            nearest = *words;
        }
    }
    return nearest;
}

int
mu_tool_read_file(struct mu_tool *tool, const char *path, char **ret_text,
                  size_t *ret_size)
{
    FILE *file = strcmp(path, "-") == 0 ? stdin : fopen(path, "re");
    char *text = NULL;
    size_t size = 0;
    size_t capacity = 0;
    int error = 0;

    if (!file) {
        return -errno;
    }
    do {
        if (size + 1 >= capacity) {
            char *grown;

            capacity = capacity ? capacity * 2 : 1 << 16;
            grown = realloc(text, capacity);
            if (!grown) {
                error = -ENOMEM;
                break;
            }
            text = grown;
        }
        size += fread(text + size, 1, capacity - size - 1, file);
        if (ferror(file)) {
            error = errno ? -errno : -EIO;
        } else if (size > MU_DOCUMENT_SIZE_MAX) {
            error = -EFBIG; /* A pipe may never end. */
        }
    } while (!error && !feof(file));
    if (file != stdin) {
        (void)fclose(file);
    }
    if (!error) {
        *ret_text = mu_arena_alloc(&tool->arena, size + 1, 1, 1);
        memcpy(*ret_text, text, size);
        *ret_size = size;
    }
    free(text);
    return error;
}

/* Scheduler inputs are stored compressed. If bzip2 fails, the bytes stay as they
 * are, and the caller says that they are compressed. */
static void
decompress(struct mu_tool *tool, const char *path, char **bytes, size_t *size)
{
    struct mu_capture capture = {.timeout_ms = DECOMPRESS_MS,
                                 .size_max = MU_DOCUMENT_SIZE_MAX};
    size_t text_size;
    char *text;

    if (strncmp(*bytes, "BZh", 3) == 0 && strcmp(path, "-") != 0 &&
        mu_capture_run(&tool->arena, &capture,
                       (const char *[]){"bzip2", "-dcq", "--", path, NULL}, &text,
                       &text_size) == 0) {
        *bytes = text;
        *size = text_size;
    }
}

int
mu_tool_read_text(struct mu_tool *tool, const char *path, char **ret_text,
                  size_t *ret_size)
{
    const char *thing = strcmp(path, "-") == 0 ? "standard input" : path;
    struct mu_errbuf err = {0};
    struct mu_span text;
    char *bytes;
    int error = mu_tool_read_file(tool, path, &bytes, ret_size);

    if (error == -EFBIG) {
        return mu_tool_fail(tool,
                            "cannot read \"%s\": it exceeds the size limit of "
                            "%d MiB",
                            thing, MU_DOCUMENT_SIZE_MAX >> 20);
    }
    if (error) {
        return mu_tool_fail(tool, "cannot read \"%s\": %s", thing,
                            strerror(-error));
    }
    decompress(tool, path, &bytes, ret_size);
    text = mu_tool_span(bytes, *ret_size);
    if (mu_encoding_decode(&tool->arena, text, &text, &err) ||
        mu_encoding_check(text, &err)) {
        return mu_tool_fail_errbuf(tool, mu_diagnostic_name_input(path), &err);
    }
    *ret_text = (char *)(uintptr_t)text.data;
    *ret_size = text.size;
    return MU_TOOL_OK;
}

/* Writes over a file that belongs to somebody else, who must go on reading it.
 * Room is made first, so that a full disk leaves the file as it was. */
static int
write_over(const char *path, struct mu_span content)
{
    off_t size = (off_t)content.size;
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    struct stat before;
    int error = fd < 0 || fstat(fd, &before) ? -errno : 0;

    if (!error && size > before.st_size) {
        error = -posix_fallocate(fd, 0, size);
    }
    if (!error) {
        error = mu_atomic_file_write_all(fd, content);
    }
    if (!error && (fsync(fd) || ftruncate(fd, size))) {
        error = -errno;
    }
    if (fd >= 0 && close(fd) && !error) {
        error = -errno;
    }
    return error;
}

int
mu_tool_write_file(const char *path, const char *text, size_t size)
{
    const struct mu_span content = {(const unsigned char *)text, size};
    struct mu_atomic_file file = {.directory_fd = AT_FDCWD,
                                  .name = path,
                                  .mode = 0640,
                                  .sync = MU_ATOMIC_FILE_SYNC_CONTENT};
    char *target = realpath(path, NULL); /* What a link leads to. */
    struct mu_atomic_file_owner owner;
    struct stat before;
    int error;

    if (target && stat(target, &before) == 0) {
        owner = (struct mu_atomic_file_owner){.uid = before.st_uid, .gid = before.st_gid};
        file.name = target;
        file.mode = before.st_mode & 0777;
        file.owner = &owner;
    }
    error = mu_atomic_file_replace(&file, content);
    if (file.owner && error == -EPERM) { /* The owner cannot be kept. */
        error = write_over(file.name, content);
    }
    free(target);
    return error;
}

int
mu_tool_save(const struct mu_tool *tool, const char *path, const char *text, size_t size)
{
    int error = mu_tool_write_file(path, text, size);

    return error ? mu_tool_fail(tool, "cannot write \"%s\": %s", path, strerror(-error))
                 : MU_TOOL_OK;
}

int
mu_tool_write_over(const char *path, const char *text, size_t size)
{
    int file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
    int error = 0;

    if (file < 0) {
        return -errno;
    }
    error = size > 0 ? posix_fallocate(file, 0, (off_t)size) : 0;
    /* Some file systems, and what is no file, cannot keep room. */
    error = error == ENOSPC || error == EFBIG ? -error : 0;
    if (!error) {
        error = mu_atomic_file_write_all(file, mu_tool_span(text, size));
    }
    if (!error && ftruncate(file, (off_t)size) && errno != EINVAL) {
        error = -errno;
    }
    return close(file) && !error ? -errno : error;
}

void
mu_tool_look(struct mu_tool *tool)
{
    const char *names[] = {"LC_ALL", "LC_CTYPE", "LANG"};
    const char *locale = NULL;
    const char *term = getenv("TERM");
    const char *columns = getenv("COLUMNS");
    struct winsize size;
    int64_t width = 0;

    for (unsigned i = 0; i < 3 && (!locale || !*locale); i++) {
        locale = getenv(names[i]);
    }
    /* Without any locale (cron, ssh of a script) assume a modern terminal: the
     * symbols are only ornament. */
    tool->is_ascii = locale && *locale && !strcasestr(locale, "utf-8") &&
                     !strcasestr(locale, "utf8");
    tool->is_color = isatty(STDOUT_FILENO) && !getenv("NO_COLOR") && term &&
                     strcmp(term, "dumb") != 0;
    if (isatty(STDOUT_FILENO) && ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0) {
        width = size.ws_col;
    } else if (columns && mu_text_parse_int64(columns, &width)) {
        width = 0;
    }
    if (width <= 0) {
        width = WIDTH_DEFAULT;
    }
    tool->width = (unsigned)(width < WIDTH_MIN   ? WIDTH_MIN
                             : width > WIDTH_MAX ? WIDTH_MAX
                                                 : width);
}

int64_t
mu_tool_now_ms(void)
{
    return mu_clock_wall_ms();
}
