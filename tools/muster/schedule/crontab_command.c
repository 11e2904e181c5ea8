/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/schedule/crontab_command.h"

#include <string.h>

#include "base/text.h"
#include "job/shell_words.h"

#define SEPARATORS " \t;&|()`'\"/"

/* Returns the text up to the next "%" that has no backslash. '*at' is then behind that "%",
 * or null. Two backslashes stand for one in the command, but not in its input. */
static const char *
split_at_percent(struct mu_arena *arena, const char **at, bool is_input)
{
    const char *text = *at;
    char *piece;
    size_t size = 0;
    size_t length = 0;

    while (text[size] && text[size] != '%') {
        size +=
            text[size] == '\\' && (text[size + 1] == '%' || (!is_input && text[size + 1])) ? 2 : 1;
    }
    piece = mu_arena_new(arena, char, size + 1);
    for (size_t i = 0; i < size; i++) {
        if (text[i] == '\\' && (text[i + 1] == '%' || (!is_input && text[i + 1] == '\\'))) {
            i++;
        }
        piece[length++] = text[i];
    }
    *at = text[size] ? text + size + 1 : NULL;
    return piece;
}

/* Whether 'text' contains one of the 'words', which end with null. A path counts as its parts. */
static bool
has_word(const char *text, const char *const *words)
{
    while (*text) {
        size_t length = strcspn(text, SEPARATORS);

        for (const char *const *word = words; *word; word++) {
            if (strlen(*word) == length && strncmp(text, *word, length) == 0) {
                return true;
            }
        }
        text += length + strspn(text + length, SEPARATORS);
    }
    return false;
}

/* Whether the "&" at 'at' starts a background process. For dash, "&>" does. */
static bool
is_background_operator(const char *command, const char *at, bool is_bash)
{
    return at[1] != '&' && !(at > command && strchr("&<>|", at[-1])) && !(is_bash && at[1] == '>');
}

/* A heuristic: what a script does is not visible here. */
static enum mu_crontab_background
background_find(const char *command, const char *shell)
{
    static const char *const like_bash[] = {"bash", "zsh", NULL};
    static const char *const detaching[] = {"setsid", "disown", "daemonize", "start-stop-daemon",
                                            "screen", "tmux",   "--daemon",  NULL};
    enum mu_crontab_background found = MU_CRONTAB_FOREGROUND;
    bool is_bash = has_word(shell, like_bash);
    char quote = '\0';
    int depth = 0;

    for (const char *at = command; *at; at++) {
        if (*at == '\\' && quote != '\'' && at[1]) {
            at++;
        } else if (quote ? *at == quote : *at == '\'' || *at == '"') {
            quote = (char)(quote ? '\0' : *at);
        } else if (!quote && *at == '#' && (at == command || strchr(" \t", at[-1]))) {
            break;
        } else if (!quote && (*at == '(' || *at == ')')) {
            depth += *at == '(' ? 1 : -1;
        } else if (*at == '&' && is_background_operator(command, at, is_bash)) {
            /* In quotes it is mostly part of a URL, but at their end it is for another shell. */
            if (quote ? at[1 + strspn(at + 1, " \t")] == quote : depth > 0) {
                return MU_CRONTAB_DETACHED;
            }
            found = quote ? found : MU_CRONTAB_AWAITED;
        }
    }
    return has_word(command, detaching) ? MU_CRONTAB_DETACHED : found;
}

/* What follows the first "%" is the command's standard input, with "%" for a newline. */
static void
input_print(struct mu_text_buffer *script, struct mu_arena *arena, const char *input)
{
    mu_text_buffer_add(script, "printf '%%s\\n'");
    while (input && input[0]) {
        mu_text_buffer_add(script, " %s",
                           mu_shell_words_quote(arena, split_at_percent(arena, &input, true)));
    }
    mu_text_buffer_add(script, " | ");
}

struct mu_crontab_command
mu_crontab_command_convert(struct mu_arena *arena, const char *text, const char *shell,
                           bool enters_home)
{
    static const char *const posix[] = {"sh", "ash", "bash", "dash", "ksh", "mksh", "zsh", NULL};
    const char *command = split_at_percent(arena, &text, false);
    struct mu_crontab_command result = {.shell = shell,
                                        .background = background_find(command, shell)};
    bool is_posix = has_word(shell, posix);
    bool has_input = text && text[0];
    struct mu_text_buffer script;

    if (result.background == MU_CRONTAB_AWAITED && !is_posix) {
        result.background = MU_CRONTAB_DETACHED;
    } else if (result.background == MU_CRONTAB_AWAITED) {
        /* Unlike an appended "wait", this keeps the exit status and survives a comment. */
        command = mu_text_make(arena, "trap wait EXIT; %s", command);
    }
    mu_text_buffer_init(&script, arena);
    mu_text_buffer_add(&script, "%s", enters_home ? "cd 2>/dev/null; " : "");
    if (has_input) {
        input_print(&script, arena, text);
    }
    if (has_input || (enters_home && !is_posix)) {
        mu_text_buffer_add(&script, "%s -c %s", mu_shell_words_quote(arena, shell),
                           mu_shell_words_quote(arena, command));
        result.shell = is_posix ? shell : "/bin/sh";
    } else {
        mu_text_buffer_add(&script, "%s", command);
    }
    result.text = script.data;
    return result;
}
