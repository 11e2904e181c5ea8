/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/cli/diagnostic.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "model/secret.h"
#include "show/diagnostic.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/table.h"

/* Shows the line with a caret under the word. */
static void
tell_place(const char *text, const struct mu_diagnostic *message)
{
    unsigned line = 1;
    char shown[512];

    while (*text && line < message->line) {
        line += *text == '\n' ? 1 : 0;
        text++;
    }
    (void)mu_text_format(shown, sizeof(shown), "  %.*s",
                         (int)strcspn(text, "\n"), text);
    mu_output_write(stderr, shown);
    (void)fputs("\n  ", stderr);
    for (unsigned i = 1; i < message->column; i++) {
        (void)fputc(' ', stderr);
    }
    for (unsigned i = 0; i < (message->width > 0 ? message->width : 1); i++) {
        (void)fputc('^', stderr);
    }
    (void)fputc('\n', stderr);
}

void
mu_diagnostic_annotate(const struct mu_tool *tool, json_t *fields)
{
    (void)mu_tool_answer(tool, json_pack("{s:o}", MU_DIAGNOSTIC_ANNOTATION,
                                         fields ? fields : json_object()));
}

bool
mu_diagnostic_is_bare(void)
{
    return mu_text_equal_or_null(getenv("MUSTER_BARE_MESSAGES"), "1");
}

const char *
mu_diagnostic_name_input(const char *path)
{
    return strcmp(path, "-") != 0 ? path : mu_diagnostic_is_bare() ? "" : "standard input";
}

void
mu_diagnostic_add(const struct mu_tool *tool, const struct mu_diagnostic *message)
{
    mu_diagnostic_annotate(tool, json_pack("{s:[o]}", "diagnostics",
                                           mu_diagnostic_to_json(message, MU_DIAGNOSTIC_INPUT)));
}

void
mu_diagnostic_write(const struct mu_diagnostic *one, const char *subject, unsigned width,
                    struct mu_text_buffer *text)
{
    const char *line =
        subject ? mu_text_make(text->arena, "%s: %s", subject, one->message) : one->message;

    mu_text_buffer_add(text, "%s", width > 0 ? "  " : line);
    if (width > 0) {
        mu_table_wrap(line, 2, 6, width, text);
    }
    mu_text_buffer_add(text, "\n%*sremedy: %s\n", width > 0 ? 4 : 8, "",
                       mu_diagnostic_get_remedy(one));
}

int
mu_diagnostic_refuse(const struct mu_tool *tool, const char *text, bool is_forcible)
{
    mu_diagnostic_annotate(tool,
                           json_pack("{s:[{s:s, s:b}]}", "refusals", "text", text, "forcible",
                                     is_forcible));
    if (!tool->is_dry_run) {
        return mu_tool_fail(tool, "%s", text);
    }
    if (!tool->is_json) {
        mu_tool_warn(tool, "the change would be refused: %s", text);
    }
    return MU_TOOL_OK;
}

/* A syntax error quotes the misplaced argument, and often ends up in a log. */
static struct mu_diagnostic
secrets_mask(struct mu_arena *arena, struct mu_diagnostic one)
{
    if (one.code == MU_CODE_SYNTAX) {
        one.message = mu_secret_mask(arena, one.message, MU_SECRET_URL_TOKENS);
    }
    return one;
}

/* A process makes one change at a time. The texts are in the arena of the tool. */
static struct held_notes {
    bool is_holding;
    MU_VEC(const char *) texts;
} held;

void
mu_diagnostic_hold_notes(void)
{
    held = (struct held_notes){.is_holding = true};
}

void
mu_diagnostic_note(struct mu_tool *tool, const char *text)
{
    if (!held.is_holding) {
        mu_tool_say(tool, "%s", text);
    } else if (!tool->is_quiet && !tool->is_json) {
        *mu_vec_add(&tool->arena, &held.texts) = text;
    }
}

void
mu_diagnostic_release_notes(const struct mu_tool *tool, bool is_accepted)
{
    for (size_t i = 0; is_accepted && i < held.texts.count; i++) {
        mu_tool_say(tool, "%s", held.texts.items[i]);
    }
    held = (struct held_notes){0};
}

void
mu_diagnostic_report(struct mu_tool *tool, const char *thing, const char *text,
                     const struct mu_report *report, bool is_failed)
{
    size_t errors = 0;

    for (size_t i = 0; i < report->count; i++) {
        const struct mu_diagnostic masked = secrets_mask(&tool->arena, report->items[i]);
        const struct mu_diagnostic *one = &masked;
        char place[320] = "";

        if (one->severity == MU_SEVERITY_ERROR && ++errors > MU_REPORT_TOLD_MAX) {
            continue;
        }
        mu_diagnostic_add(tool, one);
        if (thing && one->line > 0) {
            mu_text_format(place, sizeof(place),
                           "%s%sline %u, column %u: ", thing, *thing ? ": " : "", one->line,
                           one->column);
        } else if (thing && *thing) {
            mu_text_format(place, sizeof(place), "%s: ", thing);
        }
        switch (one->severity) {
        case MU_SEVERITY_NOTICE:
            mu_diagnostic_note(tool, mu_text_make(&tool->arena, "%s%s", place, one->message));
            break;
        case MU_SEVERITY_WARNING:
            mu_tool_warn(tool, "%s%s%s%s%s", place, one->message,
                         one->remedies.suggestion ? "; did you mean \"" : "",
                         one->remedies.suggestion ? one->remedies.suggestion : "",
                         one->remedies.suggestion ? "\"?" : "");
            break;
        case MU_SEVERITY_ERROR:
            (void)mu_tool_fail(tool, "%s%s%s%s%s", place, one->message,
                               one->remedies.suggestion ? "; did you mean \"" : "",
                               one->remedies.suggestion ? one->remedies.suggestion : "",
                               one->remedies.suggestion ? "\"?" : "; nothing was changed");
            break;
        }
        if (one->line > 0 && isatty(STDERR_FILENO) &&
            one->severity == MU_SEVERITY_ERROR) {
            tell_place(text, one);
        }
    }
    if (errors > MU_REPORT_TOLD_MAX) {
        (void)mu_tool_fail(tool,
                           "%zu more errors are not shown; fix the "
                           "errors above first",
                           errors - MU_REPORT_TOLD_MAX);
    }
    if (is_failed && report->errors_count == 0) {
        (void)mu_tool_fail(tool,
                           "the change was rejected; nothing was changed");
    }
}
