/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/shell/complete.h"

#include <ctype.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tools/common/cli/arguments.h"
#include "tools/common/config/cib_edit.h"
#include "tools/muster/cli/command_find.h"
#include "tools/muster/cli/command_table.h"
#include "tools/muster/configure/shadow.h"
#include "tools/shell/session.h"

enum { WAIT_MS = 500, KIND_SIZE = 64 };

/* What the command would work on. */
static void
choose_file(struct mu_tool *tool)
{
    const char *shadow =
        tool->session ? mu_session_get(tool, "shadow") : getenv("CIB_shadow");

    tool->file = tool->session ? tool->live : getenv("CIB_file");
    if (tool->file && !*tool->file) {
        tool->file = NULL;
    }
    if (shadow && *shadow && (tool->session || !tool->file)) {
        tool->file = mu_shadow_path(tool, shadow);
    }
}

static const char *
level_summary(const char *name)
{
    for (size_t i = 0; i < mu_command_table_levels_count; i++) {
        if (strcmp(mu_command_table_levels[i].name, name) == 0) {
            return mu_command_table_levels[i].summary;
        }
    }
    return NULL;
}

/* Commands of a level; without one the levels and the commands at the top. */
static void
complete_command(struct mu_complete *complete, const char *level)
{
    const char *last = "";
    size_t last_length = 0;

    for (size_t i = 0; i < mu_command_table_count; i++) {
        const struct mu_tool_command *one = &mu_command_table_items[i];
        const char *blank = strchr(one->name, ' ');
        size_t length = blank ? (size_t)(blank - one->name) : strlen(one->name);

        if (!level) {
            if (length != last_length ||
                strncmp(one->name, last, length) != 0) {
                const char *word =
                    mu_arena_strndup(&complete->tool->arena, one->name, length);

                mu_complete_offer(complete, word,
                                  blank ? level_summary(word) : one->summary);
            }
            last = one->name;
            last_length = length;
        } else if (blank && strlen(level) == length &&
                   strncmp(level, one->name, length) == 0) {
            mu_complete_offer(complete, blank + 1, one->summary);
        }
    }
}

/* Copies the next token without its brackets. */
static const char *
next_token(const char *synopsis, char token[KIND_SIZE])
{
    size_t count = 0;

    synopsis += strspn(synopsis, " ");
    for (; *synopsis && *synopsis != ' '; synopsis++) {
        if (!strchr("[]()", *synopsis) && count + 1 < KIND_SIZE) {
            token[count++] = *synopsis;
        }
    }
    token[count] = '\0';
    return synopsis + strspn(synopsis, " ");
}

static void
offer_options(const struct mu_complete *complete, const struct mu_tool_option *options)
{
    for (const struct mu_tool_option *one = options; one && one->name; one++) {
        /* Help that takes several lines is too long for a note. */
        const char *note = one->help && !strchr(one->help, '\n') ? one->help : NULL;
        bool is_offered_as_common =
            options != mu_arguments_common &&
            (one->kind == MU_ARGUMENT_FORMAT ||
             (one->kind == MU_ARGUMENT_COMMON &&
              mu_arguments_find_declaration(mu_arguments_common, one->name)->help));

        if (one->help && !is_offered_as_common) {
            mu_complete_offer(complete, one->name, note);
        }
    }
}

/* 'command' may be null. */
static void
offer_value(const struct mu_complete *complete, const struct mu_tool_command *command,
            const struct mu_tool_option *option)
{
    if (option->kind == MU_ARGUMENT_KEYWORD) {
        mu_complete_offer_words(complete, option->value);
    } else if (option->kind == MU_ARGUMENT_NODE) {
        (void)mu_complete_offer_kind(complete, "NODE");
    } else if (option->kind == MU_ARGUMENT_RESOURCE) {
        (void)mu_complete_offer_kind(complete, "RESOURCE");
    } else if (option->kind == MU_ARGUMENT_JOB) {
        (void)mu_complete_offer_kind(complete, "JOB");
    }
    for (const struct mu_tool_option *one = command ? command->options : NULL;
         one && one->name; one++) {
        if (one->kind == MU_ARGUMENT_FORMAT && strcmp(one->name, option->name) == 0 &&
            strcmp(one->value, "json") != 0) {
            mu_complete_offer(complete, one->value, one->help);
        }
    }
}

/* Removes 'options' and their values from the words. Returns the option whose
 * value is being completed, or null. */
static const struct mu_tool_option *
skip_options(struct mu_complete *complete, const struct mu_tool_option *options)
{
    const struct mu_tool_option *pending = NULL;
    int count = 0;

    for (int i = 0; i < complete->count; i++) {
        char *word = complete->words[i];
        const struct mu_tool_option *option = mu_arguments_find_declaration(options, word);

        if (pending) {
            pending = NULL;
        } else if (!option) {
            complete->words[count++] = word;
        } else if (option->value && !strchr(word, '=')) {
            pending = option;
        }
    }
    complete->count = count;
    return pending;
}

/* A token is "NODE...", "on|off", "type:T", or "NAME=VALUE". */
static void
offer_token(struct mu_complete *complete, const char *token)
{
    char word[KIND_SIZE];

    while (*token) {
        size_t size = strcspn(token, "|.:=");
        bool is_kind = isupper((unsigned char)*token) != 0;

        (void)snprintf(word, sizeof(word), "%.*s", (int)size, token);
        token += size;
        if (is_kind) {
            (void)mu_complete_offer_kind(
                complete, strcmp(word, "TYPE") == 0 ? "AGENT" : word);
        } else if (*token == ':' || *token == '=') {
            size_t length = strlen(word);

            (void)snprintf(word + length, sizeof(word) - length, "%c", *token);
            mu_complete_offer(complete, word, NULL);
        } else if (*word) {
            mu_complete_offer(complete, word, NULL);
        }
        token += strcspn(token, "|");
        token += *token ? 1 : 0;
    }
}

/* Follows the synopsis: alternatives behind " | " share the first word of the first
 * one, as in "RESOURCE set NAME VALUE | delete NAME". */
static void
complete_argument(struct mu_complete *complete,
                  const struct mu_tool_command *command)
{
    const char *synopsis = command->synopsis;
    char token[KIND_SIZE];
    int place = 0;
    bool is_first = true;
    bool is_shared = isupper((unsigned char)*synopsis) != 0;
    bool has_matched = true;
    bool is_within = false; /* Behind the first word in brackets. */
    int within = 0;  /* Tokens of the brackets that we are in. */
    int skipped = 0; /* Tokens before those that may be left out. */

    while (*synopsis) {
        const char *begin = synopsis;
        bool is_optional = is_within || *synopsis == '[';
        bool is_repeated;

        synopsis = next_token(synopsis, token);
        is_within = is_optional && !memchr(begin, ']', (size_t)(synopsis - begin));
        if (strcmp(token, "|") == 0) {
            is_first = false;
            has_matched = true;
            place = is_shared ? 1 : 0;
            skipped = 0;
            continue;
        }
        is_repeated = strstr(token, "...") != NULL;
        /* "[node NODE|resource RESOURCE]": another alternative follows. */
        if (isupper((unsigned char)*token) && strchr(token, '|')) {
            skipped += within;
            within = 0;
        }
        if (has_matched && complete->count >= place - skipped &&
            (complete->count <= place || is_repeated) &&
            (is_first || place > 0 || !is_shared)) {
            if (strcmp(token, "NAME") == 0) {
                mu_complete_names(complete, command->name);
            }
            offer_token(complete, token);
        }
        within += is_optional ? 1 : 0;
        if (!is_within) {
            skipped += within;
            within = 0;
        }
        /* An alternative counts only while its plain words are there. */
        if (place < complete->count && islower((unsigned char)*token) &&
            !strchr(token, '|') && strcmp(token, complete->words[place]) != 0) {
            has_matched = false;
        }
        place++;
    }
}

/* Completes what follows the name of 'command'. 'pending' is a common option that
 * lacks its value, or null. */
static void
complete_after(struct mu_complete *complete, const struct mu_tool_command *command,
               const struct mu_tool_option *pending)
{
    for (int i = 0; command->takes_command_line && i < complete->count; i++) {
        if (strcmp(complete->words[i], "--") == 0) {
            return;
        }
    }
    pending = pending ? pending : skip_options(complete, command->options);
    if (pending) {
        offer_value(complete, command, pending);
        return;
    }
    if (command->is_statement) {
        mu_complete_statement(complete, mu_command_find_word(command));
    } else {
        complete_argument(complete, command);
    }
    offer_options(complete, command->options);
    if (*complete->start == '-') {
        offer_options(complete, mu_arguments_common);
    }
}

int
mu_complete(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_complete complete = {.tool = tool,
                                   .words = argv,
                                   .count = argc - 1,
                                   .start = argc > 0 ? argv[argc - 1] : ""};
    const struct mu_tool_option *pending =
        skip_options(&complete, mu_arguments_common);
    const struct mu_tool_command *command = NULL;
    int silence = open("/dev/null", O_WRONLY | O_CLOEXEC);
    const char *level = NULL;
    struct mu_cib_edit edit = {0};
    int used = 0;

    /* Nobody wants to read of a daemon that is away in the middle of a
     * line. */
    if (silence >= 0) {
        (void)dup2(silence, STDERR_FILENO);
        (void)close(silence);
    }
    tool->timeout_ms = WAIT_MS;
    tool->is_quiet = true;
    choose_file(tool);
    while (used < complete.count && !command) {
        struct mu_command_find find;

        if (!level && strcmp(argv[used], "help") == 0) {
            used++;
            continue;
        }
        if (!mu_command_find(&tool->arena, level, argv[used], &find) &&
            (!mu_command_find(&tool->arena, NULL, argv[used], &find) ||
             !find.level)) {
            return MU_TOOL_OK;
        }
        command = find.command;
        level = find.level;
        used++;
    }
    complete.words = argv + used;
    complete.count -= used;
    if (!command) {
        if (pending) {
            offer_value(&complete, NULL, pending);
        } else if (*complete.start == '-') {
            offer_options(&complete, mu_arguments_common);
        } else {
            complete_command(&complete, level);
        }
        return MU_TOOL_OK;
    }
    if (mu_cib_edit_open(tool, false, &edit) == MU_TOOL_OK) {
        complete.cib = edit.doc;
    }
    complete_after(&complete, command, pending);
    if (complete.cib) {
        mu_cib_edit_close(&edit);
    }
    return MU_TOOL_OK;
}
