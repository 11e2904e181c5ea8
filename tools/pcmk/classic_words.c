/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Classic words: what codes, states and times are called in the frozen form. */

#include <string.h>
#include <time.h>

#include "tools/pcmk/classic.h"

const char *
mu_classic_words_time(struct mu_arena *arena, int64_t wall_ms)
{
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm parts;
    char text[64];

    if (!localtime_r(&seconds, &parts) ||
        strftime(text, sizeof(text), "%a %b %e %H:%M:%S %Y", &parts) == 0) {
        return "";
    }
    return mu_arena_strdup(arena, text);
}

const char *
mu_classic_words_utc(struct mu_arena *arena, int64_t wall_ms)
{
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm parts;
    char text[64];

    if (!gmtime_r(&seconds, &parts) ||
        strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%SZ", &parts) == 0) {
        return "";
    }
    return mu_arena_strdup(arena, text);
}

const char *
mu_classic_words_pending(const char *task)
{
    static const char *const words[][2] = {
        {"start", "Starting"},       {"stop", "Stopping"},
        {"promote", "Promoting"},    {"demote", "Demoting"},
        {"migrate_to", "Migrating"}, {"migrate_from", "Migrating"},
        {"monitor", "Monitoring"},
    };

    for (size_t i = 0; task && i < sizeof(words) / sizeof(words[0]); i++) {
        if (strcmp(words[i][0], task) == 0) {
            return words[i][1];
        }
    }
    return task;
}

const char *
mu_classic_words_flags(struct mu_arena *arena, const char *const *flags, size_t count)
{
    const char *text = NULL;

    for (size_t i = 0; i < count; i++) {
        if (flags[i]) {
            text = text ? mu_text_make(arena, "%s, %s", text, flags[i]) : flags[i];
        }
    }
    return text ? mu_text_make(arena, " (%s)", text) : "";
}
