/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/pcmk/result.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "doc/doc.h"
#include "model/names.h"
#include "tools/common/cli/output.h"
#include "tools/pcmk/pcmk.h"

static struct {
    const char *request;
    const char *format;
    const char *destination;
    struct mu_text_buffer errors; /* <error> elements. */
    unsigned verbosity;
    int stop_code;
    bool is_stopped; /* By the options; 'stop_code' is the exit code. */
    bool is_fancy;
    bool is_legacy;
    bool has_version;
    bool is_framed; /* The root element is open. */
} result = {.format = "text"};

/* Appends <TAG and its attributes. */
static void
start_tag_add(struct mu_text_buffer *text, unsigned depth, const char *tag,
              const char *const *pairs)
{
    mu_text_buffer_add(text, "%*s<%s", (int)depth * 2, "", tag);
    for (; pairs && pairs[0]; pairs += 2) {
        if (pairs[1]) {
            mu_text_buffer_add(text, " %s=\"", pairs[0]);
            mu_doc_write_value(pairs[1], text);
            mu_text_buffer_append(text, "\"", 1);
        }
    }
}

void
mu_pcmk_result_open_element(struct mu_text_buffer *text, unsigned depth, const char *tag,
                            const char *const *pairs)
{
    start_tag_add(text, depth, tag, pairs);
    mu_text_buffer_append(text, ">", 1);
}

/* Unlike an attribute, content keeps its newlines, tabs and quotes. */
static void
content_add(struct mu_text_buffer *text, const char *content)
{
    for (; *content; content++) {
        if (strchr("<>&", *content)) {
            mu_doc_write_value((char[]){*content, '\0'}, text);
        } else {
            mu_text_buffer_append(text, content, 1);
        }
    }
}

void
mu_pcmk_result_add_element(struct mu_text_buffer *text, unsigned depth, const char *tag,
                           const char *const *pairs, const char *content)
{
    start_tag_add(text, depth, tag, pairs);
    if (content) {
        mu_text_buffer_append(text, ">", 1);
        content_add(text, mu_text_clean(text->arena, content, MU_TEXT_LINES));
        mu_text_buffer_add(text, "</%s>\n", tag);
    } else {
        mu_text_buffer_add(text, "/>\n");
    }
}

void
mu_pcmk_result_print_element(struct mu_tool *tool, const char *tag, const char *const *pairs,
                             const char *content)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &tool->arena);
    mu_pcmk_result_add_element(&text, 1, tag, pairs, content);
    mu_output_xml(text.data);
}

void
mu_pcmk_result_open_root(struct mu_tool *tool)
{
    struct mu_text_buffer text;

    if (result.is_framed) {
        return;
    }
    result.is_framed = true;
    mu_text_buffer_init(&text, &tool->arena);
    if (result.is_legacy) {
        mu_pcmk_result_open_element(&text, 0, "crm_mon",
                                    (const char *[]){"version", MU_PCMK_PEER_VERSION, NULL});
    } else {
        mu_pcmk_result_open_element(&text, 0, "pacemaker-result",
                                    (const char *[]){"api-version",
                                                     mu_pcmk_dialect_get_api_version(), "request",
                                                     result.request, NULL});
    }
    mu_output_xml(text.data);
    (void)puts("");
}

static int
root_element_close(struct mu_tool *tool, int code)
{
    const char *status[] = {"code", mu_text_make(&tool->arena, "%d", code), "message",
                            mu_pcmk_exit_words(code), NULL};
    struct mu_text_buffer text;

    if (!result.is_framed) {
        return code;
    }
    if (code == MU_PCMK_NOT_CONNECTED && !result.errors.data && !result.is_legacy) {
        mu_pcmk_result_error(tool, code, "Connection to cluster failed");
    }
    result.is_framed = false;
    if (result.is_legacy) {
        (void)puts("</crm_mon>");
        return code;
    }
    mu_text_buffer_init(&text, &tool->arena);
    if (result.errors.data) {
        mu_pcmk_result_open_element(&text, 1, "status", status);
        mu_text_buffer_add(&text, "\n    <errors>\n%s    </errors>\n  </status>\n",
                           result.errors.data);
    } else {
        mu_pcmk_result_add_element(&text, 1, "status", status, NULL);
    }
    mu_text_buffer_add(&text, "</pacemaker-result>\n");
    mu_output_xml(text.data);
    return code;
}

void
mu_pcmk_result_set_format(const char *format, bool is_legacy)
{
    result.format = format;
    result.is_legacy = is_legacy;
}

const char *
mu_pcmk_result_get_format(void)
{
    return result.format;
}

bool
mu_pcmk_result_wants_xml(void)
{
    return strcmp(result.format, "xml") == 0;
}

bool
mu_pcmk_result_is_fancy(void)
{
    return result.is_fancy;
}

unsigned
mu_pcmk_result_verbosity(void)
{
    return result.verbosity;
}

static void
error_report(const char *message)
{
    if (result.is_framed && !result.is_legacy) {
        mu_pcmk_result_add_element(&result.errors, 3, "error", NULL, message);
    } else if (strcmp(result.format, "none") != 0) {
        (void)fflush(stdout);
        mu_output_write(stderr, message);
        (void)fputc('\n', stderr);
    }
}

int
mu_pcmk_result_error(struct mu_tool *tool, int code, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    error_report(mu_text_make(&tool->arena, "%s: %s", tool->program,
                              mu_text_vmake(&tool->arena, format, args)));
    va_end(args);
    return code;
}

void
mu_pcmk_result_error_unprefixed(struct mu_tool *tool, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    error_report(mu_text_vmake(&tool->arena, format, args));
    va_end(args);
}

void
mu_pcmk_result_info(struct mu_tool *tool, const char *format, ...)
{
    va_list args;

    if (!mu_pcmk_result_wants_xml()) {
        va_start(args, format);
        mu_output_line(mu_text_vmake(&tool->arena, format, args));
        va_end(args);
    }
}

/* Returns what mu_pcmk_result_getopt() does when the command must not run. */
static int
option_parsing_stop(int code)
{
    result.is_stopped = true;
    result.stop_code = code;
    return '?';
}

/* Returns null, or why the output cannot be opened. */
static const char *
output_redirect(const struct mu_tool *tool)
{
    const char *path = result.destination;
    const char *formats = strcmp(tool->program, "crm_mon") == 0 ? "text xml none html console"
                          : strcmp(tool->program, "stonith_admin") == 0 ? "text xml none html"
                                                                        : "text xml none";
    int file;

    if (!mu_names_is_among(result.format, formats)) {
        return "Unknown output format";
    }
    path = strcmp(result.format, "none") == 0 ? "/dev/null" : path;
    if (!path || strcmp(path, "-") == 0) {
        return NULL;
    }
    file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666);
    if (file < 0 || dup2(file, STDOUT_FILENO) < 0) {
        return strerror(errno);
    }
    if (file != STDOUT_FILENO) {
        (void)close(file);
    }
    return NULL;
}

static int
output_open(struct mu_tool *tool, int argc, char **argv)
{
    const char *problem = output_redirect(tool);

    if (problem) {
        return option_parsing_stop(mu_pcmk_result_error(
            tool, MU_PCMK_ERROR, "Error creating output format %s: %s", result.format, problem));
    }
    if (mu_pcmk_result_wants_xml()) {
        mu_pcmk_result_open_root(tool);
    }
    return result.has_version ? option_parsing_stop(mu_pcmk_version(tool, argc, argv)) : -1;
}

/* Reports the option for which getopt_long() has returned 'found'. */
static int
option_refuse(struct mu_tool *tool, int found, char **argv, const char *letters)
{
    const char *last = argv[optind - 1];
    const char *next = argv[optind];
    const char *name = mu_text_make(&tool->arena, "-%c", optopt);

    if (strncmp(last, "--", 2) == 0 && (optopt == 0 || optopt > '~' || strchr(letters, optopt))) {
        name = last;
    } else if (optopt >= '1' && optopt <= '9' && next && strncmp(next, name, 2) == 0) {
        name = next; /* A negative number. */
    }
    result.format = "text";
    return option_parsing_stop(
        mu_pcmk_result_error(tool, MU_PCMK_USAGE, "%s %s",
                             found == ':' ? "Missing argument for" : "Unknown option", name));
}

static const char *
optstring_make(struct mu_arena *arena, const struct option *options)
{
    static const char *const marks[] = {
        [no_argument] = "", [required_argument] = ":", [optional_argument] = "::"};
    struct mu_text_buffer letters;

    mu_text_buffer_init(&letters, arena);
    mu_text_buffer_add(&letters, ":");
    for (; options->name; options++) {
        if (options->val > ' ' && options->val <= '~') {
            mu_text_buffer_add(&letters, "%c%s", options->val, marks[options->has_arg]);
        }
    }
    return letters.data;
}

int
mu_pcmk_result_getopt(struct mu_tool *tool, int argc, char **argv, const struct option *options)
{
    const char *letters = optstring_make(&tool->arena, options);

    for (;;) {
        int found = getopt_long(argc, argv, letters, options, NULL);
        const struct option *row = options;

        while (row->name && row->val != found) {
            row++;
        }
        if (row->name && mu_pcmk_dialect_refuses_option(tool->program, row->name)) {
            result.format = "text";
            return option_parsing_stop(
                mu_pcmk_result_error(tool, MU_PCMK_USAGE, MU_PCMK_DIALECT_REFUSAL, row->name));
        }
        switch (found) {
        case -1:
            return output_open(tool, argc, argv);
        case '?':
        case ':':
            return option_refuse(tool, found, argv, letters);
        case 'V':
            result.verbosity++;
            break;
        case '$':
            result.has_version = true;
            break;
        case MU_PCMK_RESULT_OUTPUT_AS:
            result.format = optarg;
            break;
        case MU_PCMK_RESULT_OUTPUT_TO:
            result.destination = optarg;
            break;
        case MU_PCMK_RESULT_FANCY:
            result.is_fancy = true;
            break;
        case MU_PCMK_RESULT_LEGACY:
            result.is_legacy = true;
            break;
        case MU_PCMK_RESULT_IGNORED:
            break;
        default:
            if (row->has_arg == optional_argument) {
                optarg = mu_pcmk_optional_value(argc, argv);
            }
            return found;
        }
    }
}

void
mu_pcmk_result_start(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_text_buffer request;

    mu_text_buffer_init(&result.errors, &tool->arena);
    mu_text_buffer_init(&request, &tool->arena);
    for (int i = 0; i < argc; i++) {
        const char *quote = strchr(argv[i], ' ') ? "'" : "";

        mu_text_buffer_add(&request, "%s%s", i > 0 ? " " : "", quote);
        for (const char *at = argv[i]; *at; at++) {
            mu_text_buffer_add(&request, "%s%c", *quote && *at == '\'' ? "\\" : "", *at);
        }
        mu_text_buffer_add(&request, "%s", quote);
    }
    result.request = request.data;
}

int
mu_pcmk_result_finish(struct mu_tool *tool, int code)
{
    if (result.is_stopped && (code == MU_PCMK_USAGE || result.stop_code != MU_PCMK_USAGE)) {
        code = result.stop_code;
    }
    return root_element_close(tool, code);
}
