/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/option.h"

#include <stddef.h>
#include <string.h>

#include "base/limits.h"
#include "base/panic.h"
#include "base/text.h"
#include "model/config.h"
#include "model/names.h"

#define NOTE ""
#define MOOT "-"
#define CLUSTER(name, old, type, member, value, min, max, words, obeyer, help) \
    {MU_SCOPE_CLUSTER, name,    old,  MU_OPTION_##type, value, min, max, words, \
     obeyer,           #member, help, offsetof(struct mu_config_options, member), false},
#define ROW(scope, name, old, type, value, min, max, words, obeyer, help, \
            is_for_clones) \
    {MU_SCOPE_##scope, name,           old,  MU_OPTION_##type, \
     value,            min,            max,  words, \
     obeyer,           "\"" name "\"", help, MU_OPTION_NOWHERE, is_for_clones},
#define OPTION(scope, name, old, type, value, min, max, words, obeyer, help) \
    ROW(scope, name, old, type, value, min, max, words, obeyer, help, false)
#define CLONE(name, old, type, value, min, max, words, obeyer, help) \
    ROW(RESOURCE, name, old, type, value, min, max, words, obeyer, help, true)

static const struct mu_option options[] = {
#include "model/option.def"
};

const char mu_option_device_actions[] = "reboot off on list monitor status";

enum { OPTIONS_COUNT = sizeof(options) / sizeof(options[0]) };

/* Tells whether 'name' is 'pattern' with an action in the place of its %s. */
static bool
is_for_action(const char *pattern, const char *name)
{
    /* Asked of each option in turn: most differ in their first letter. */
    const char *hole = *pattern == *name ? strchr(pattern, '%') : NULL;
    size_t before = hole ? (size_t)(hole - pattern) : 0;
    size_t after = hole ? strlen(hole + 2) : 0;
    size_t length = hole ? strlen(name) : 0;
    char action[16];

    if (!hole || length <= before + after ||
        length - before - after >= sizeof(action) ||
        strncmp(name, pattern, before) != 0 ||
        strcmp(name + length - after, hole + 2) != 0) {
        return false;
    }
    memcpy(action, name + before, length - before - after);
    action[length - before - after] = '\0';
    return mu_names_is_among(action, mu_option_device_actions);
}

bool
mu_option_is(const struct mu_option *option, const char *name)
{
    return mu_text_equal(option->name, name) ||
           (option->old_name && mu_text_equal(option->old_name, name)) ||
           is_for_action(option->name, name);
}

bool
mu_option_is_same(enum mu_option_scope scope, const char *a, const char *b)
{
    const struct mu_option *option;

    if (mu_text_equal(a, b)) {
        return true;
    }
    option = mu_option_find(scope, a);
    return option && option->old_name &&
           (mu_text_equal(option->name, b) ||
            mu_text_equal(option->old_name, b));
}

const struct mu_option *
mu_option_find(enum mu_option_scope scope, const char *name)
{
    for (size_t i = 0; i < OPTIONS_COUNT; i++) {
        if (options[i].scope == scope && mu_option_is(&options[i], name)) {
            return &options[i];
        }
    }
    return NULL;
}

const struct mu_option *
mu_option_next(enum mu_option_scope scope, const struct mu_option *option)
{
    for (size_t i = option ? (size_t)(option - options) + 1 : 0;
         i < OPTIONS_COUNT; i++) {
        if (options[i].scope == scope) {
            return &options[i];
        }
    }
    return NULL;
}

/* Returns false for what is no number of that type, and for types that are no
 * numbers. */
static bool
number_read(enum mu_option_type type, const char *value, int64_t *ret_number)
{
    char digits[16];
    size_t length = strlen(value);
    int32_t score;

    switch (type) {
    case MU_OPTION_SCORE:
    case MU_OPTION_COUNT:
        if (mu_text_parse_score(value, &score) < 0) {
            return false;
        }
        *ret_number = score;
        return true;
    case MU_OPTION_INTEGER:
        return mu_text_parse_int64(value, ret_number) == 0 &&
               *ret_number >= INT32_MIN && *ret_number <= INT32_MAX;
    case MU_OPTION_DURATION:
        /* Some durations have a meaning below zero. */
        if (mu_text_parse_duration(value + (*value == '-'), ret_number) < 0) {
            return false;
        }
        *ret_number = *value == '-' ? -*ret_number : *ret_number;
        return true;
    case MU_OPTION_PERCENT:
        if (length < 2 || length > sizeof(digits) || value[length - 1] != '%') {
            return false;
        }
        memcpy(digits, value, length - 1);
        digits[length - 1] = '\0';
        return mu_text_parse_int64(digits, ret_number) == 0;
    case MU_OPTION_BOOL:
    case MU_OPTION_WORD:
    case MU_OPTION_QUORUM:
    case MU_OPTION_ROLE:
    case MU_OPTION_ON_FAIL:
    case MU_OPTION_TEXT:
        return false;
    }
    mu_unreachable();
}

bool
mu_option_is_obeyed(const struct mu_option *option)
{
    return option->obeyer && strcmp(option->obeyer, MOOT) != 0;
}

enum mu_option_effect
mu_option_effect(const struct mu_option *option, const char *value)
{
    const char *standard = option->default_value;
    int64_t numbers[2];
    bool truths[2];

    if (mu_option_is_obeyed(option)) {
        return MU_OPTION_IS_OBEYED;
    }
    if (standard &&
        (strcmp(value, standard) == 0 ||
         (option->type == MU_OPTION_BOOL &&
          mu_text_parse_bool(value, &truths[0]) == 0 &&
          mu_text_parse_bool(standard, &truths[1]) == 0 &&
          truths[0] == truths[1]) ||
         (number_read(option->type, value, &numbers[0]) &&
          number_read(option->type, standard, &numbers[1]) &&
          numbers[0] == numbers[1]))) {
        return MU_OPTION_IS_OBEYED;
    }
    return option->obeyer ? MU_OPTION_IS_MOOT : MU_OPTION_IS_MISSED;
}

static const char *
range_judge(const struct mu_option *option, int64_t number,
            struct mu_arena *arena)
{
    bool is_duration = option->type == MU_OPTION_DURATION;
    int64_t unit = is_duration ? 1000 : 1;

    if (number < option->min) {
        return mu_text_make(arena, "is below the minimum of %lld%s",
                            (long long)(option->min / unit),
                            is_duration ? "s" : "");
    }
    if (number > option->max) {
        return mu_text_make(arena, "is above the maximum of %lld%s",
                            (long long)(option->max / unit),
                            is_duration ? "s" : "");
    }
    return NULL;
}

const char *
mu_option_judge(const struct mu_option *option, const char *value,
                struct mu_arena *arena)
{
    const char *fault =
        mu_option_judge_type(option->type, option->words, value, arena);
    int64_t number;

    if (fault || option->min == option->max ||
        !number_read(option->type, value, &number)) {
        return fault;
    }
    return range_judge(option, number, arena);
}

static const char *
words_judge(const char *words, const char *value, struct mu_arena *arena)
{
    struct mu_text_buffer text;
    unsigned distance = 3;
    unsigned length = 0;
    const char *nearest;

    if (mu_names_is_among(value, words)) {
        return NULL;
    }
    mu_text_buffer_init(&text, arena);
    mu_text_buffer_add(&text, "is not one of ");
    for (const char *word = words; *word;) {
        size_t word_length = strcspn(word, " ");

        mu_text_buffer_add(&text, "%s%.*s", word == words ? "" : ", ",
                           (int)word_length, word);
        word += word_length;
        word += *word == ' ';
    }
    nearest = mu_names_nearest(value, words, &distance, &length);
    if (nearest) {
        mu_text_buffer_add(&text, "; did you mean \"%.*s\"?", (int)length,
                           nearest);
    }
    return text.data;
}

const char *
mu_option_judge_type(enum mu_option_type type, const char *words,
                     const char *value, struct mu_arena *arena)
{
    enum mu_on_fail on_fail;
    enum mu_role role;
    int64_t number;
    bool truth;

    switch (type) {
    case MU_OPTION_BOOL:
        return mu_text_parse_bool(value, &truth) < 0
                   ? "is not a boolean such as true or false"
                   : NULL;
    case MU_OPTION_INTEGER:
        return number_read(type, value, &number) ? NULL : "is not an integer";
    case MU_OPTION_COUNT:
        return number_read(type, value, &number)
                   ? NULL
                   : "is not a count such as 3 or INFINITY";
    case MU_OPTION_SCORE:
        return number_read(type, value, &number)
                   ? NULL
                   : "is not a score such as 100 or -INFINITY";
    case MU_OPTION_DURATION:
        return number_read(type, value, &number)
                   ? NULL
                   : "is not a duration such as 30s or 2min";
    case MU_OPTION_PERCENT:
        return number_read(type, value, &number)
                   ? NULL
                   : "is not a percentage such as 80%";
    case MU_OPTION_WORD:
    case MU_OPTION_QUORUM:
        return words_judge(words, value, arena);
    case MU_OPTION_ROLE:
        return mu_names_parse_role(value, &role)
                   ? NULL
                   : words_judge(words, value, arena);
    case MU_OPTION_ON_FAIL:
        return mu_names_parse_on_fail(value, &on_fail)
                   ? NULL
                   : words_judge(words, value, arena);
    case MU_OPTION_TEXT:
        return NULL;
    }
    mu_unreachable();
}

bool
mu_option_store(const struct mu_option *option, const char *value,
                void *options_at)
{
    char *member = (char *)options_at + option->offset;
    enum mu_quorum_policy policy;
    int64_t number = 0;
    int32_t small;
    bool truth;

    mu_assert(option->offset != MU_OPTION_NOWHERE);
    switch (option->type) {
    case MU_OPTION_BOOL:
        if (mu_text_parse_bool(value, &truth) < 0) {
            return false;
        }
        memcpy(member, &truth, sizeof(truth));
        return true;
    case MU_OPTION_QUORUM:
        if (!mu_names_parse_quorum_policy(value, &policy)) {
            return false;
        }
        memcpy(member, &policy, sizeof(policy));
        return true;
    case MU_OPTION_WORD:
        if (!mu_names_is_among(value, option->words)) {
            return false;
        }
        /* The word for it in older files. */
        value = strcmp(value, "poweroff") == 0 ? "off" : value;
        memcpy(member, &value, sizeof(value));
        return true;
    case MU_OPTION_TEXT:
        memcpy(member, &value, sizeof(value));
        return true;
    case MU_OPTION_ROLE:
    case MU_OPTION_ON_FAIL:
        return false; /* No option of the cluster. */
    case MU_OPTION_INTEGER:
    case MU_OPTION_COUNT:
    case MU_OPTION_SCORE:
    case MU_OPTION_PERCENT:
    case MU_OPTION_DURATION:
        break;
    }
    if (!number_read(option->type, value, &number) ||
        (option->min != option->max &&
         (number < option->min || number > option->max))) {
        return false;
    }
    if (option->type == MU_OPTION_DURATION) {
        memcpy(member, &number, sizeof(number));
    } else {
        small = (int32_t)number; /* The range of every such row fits. */
        memcpy(member, &small, sizeof(small));
    }
    return true;
}
