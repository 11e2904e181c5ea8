/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "model/rule_date.h"
#include "model/rule_private.h"

enum {
    PARTS_COUNT_MAX = 64, /* Each is compared with each. */
    VALUE_SIZE = 128,
    DAY_S = 24 * 60 * 60,
};

/* Values near to the one of a condition, on both sides of it. */
struct nearby {
    char texts[8][VALUE_SIZE];
    unsigned count;
};

static const struct field {
    const char *name;
    int64_t first;
    int64_t last;
    const char *help;
} fields[MU_RULE_FIELDS_COUNT] = {
    [MU_RULE_YEARS] = {"years", 1, MU_RULE_DATE_YEAR_MAX, ""},
    [MU_RULE_WEEKYEARS] = {"weekyears", 1, MU_RULE_DATE_YEAR_MAX, ""},
    [MU_RULE_MONTHS] = {"months", 1, 12, ""},
    [MU_RULE_WEEKS] = {"weeks", 1, 53, ""},
    [MU_RULE_YEARDAYS] = {"yeardays", 1, 366, ""},
    [MU_RULE_MONTHDAYS] = {"monthdays", 1, 31, ""},
    [MU_RULE_WEEKDAYS] = {"weekdays", 1, 7, " (1 is Monday, 7 is Sunday)"},
    [MU_RULE_MOON] = {"moon", 0, 7, " (0 is new moon, 4 is full moon)"},
    [MU_RULE_HOURS] = {"hours", 0, 23, ""},
    [MU_RULE_MINUTES] = {"minutes", 0, 59, ""},
    [MU_RULE_SECONDS] = {"seconds", 0, 59, ""},
};

static bool
is_out_of_range(int64_t bound, const struct field *field)
{
    return bound != INT64_MIN && bound != INT64_MAX &&
           (bound < field->first || bound > field->last);
}

static const char *
date_spec_warning(struct mu_arena *arena, const struct mu_rule *rule)
{
    static const int lengths[] = {31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    const struct mu_rule_range *months = &rule->fields[MU_RULE_MONTHS];
    const struct mu_rule_range *days = &rule->fields[MU_RULE_MONTHDAYS];
    bool is_day = !days->is_set || !months->is_set;

    for (unsigned i = 0; i < MU_RULE_FIELDS_COUNT; i++) {
        const struct mu_rule_range *range = &rule->fields[i];
        const struct field *field = &fields[i];

        if (range->is_set &&
            (is_out_of_range(range->low, field) || is_out_of_range(range->high, field))) {
            return mu_text_make(
                arena,
                "values for %s range from %lld to %lld%s; %lld never "
                "matches",
                field->name, (long long)field->first, (long long)field->last, field->help,
                (long long)(is_out_of_range(range->low, field) ? range->low : range->high));
        }
        if (range->is_set && range->low > range->high) {
            return mu_text_make(arena,
                                "%s=%lld-%lld never matches, because the range "
                                "ends before it starts; use two ranges joined "
                                "by \"or\"",
                                field->name, (long long)range->low, (long long)range->high);
        }
    }
    for (int month = 1; month <= 12 && !is_day; month++) {
        is_day = month >= months->low && month <= months->high && lengths[month - 1] >= days->low;
    }
    return is_day ? NULL
                  : "the rule never matches: the specified day does not exist "
                    "in the specified months";
}

/* The zone of dates may not be known yet, and is at most a day. */
static bool
starts_after_end(const struct mu_rule *a, const struct mu_rule_point *start,
                 const struct mu_rule *b, const struct mu_rule_point *stop)
{
    int64_t start_s = mu_rule_point_s(a, start);
    int64_t stop_s = mu_rule_point_s(b, stop);

    if (start_s == INT64_MIN || stop_s == INT64_MAX) {
        return false;
    }
    return start_s - (start->is_wall == stop->is_wall ? 0 : DAY_S) >= stop_s;
}

/* All parts must hold, and one range of dates ends before another begins. */
static bool
has_disjoint_dates(const struct mu_rule *rule)
{
    for (uint32_t i = 0; i < rule->parts_count; i++) {
        for (uint32_t k = 0; k < rule->parts_count; k++) {
            const struct mu_rule *a = rule->parts[i];
            const struct mu_rule *b = rule->parts[k];

            if (i != k && a->type == MU_RULE_DATE_RANGE && b->type == MU_RULE_DATE_RANGE &&
                starts_after_end(a, &a->start, b, &b->stop)) {
                return true;
            }
        }
    }
    return false;
}

static void
boundary_values_make(const char *value, struct nearby *ret_nearby)
{
    static const char *const tails[] = {"", "1", ".1", "~"};
    int64_t number;

    ret_nearby->count = 0;
    for (size_t i = 0; i < sizeof(tails) / sizeof(tails[0]); i++) {
        (void)mu_text_format(ret_nearby->texts[ret_nearby->count++], VALUE_SIZE, "%s%s", value,
                             tails[i]);
    }
    if (mu_text_parse_int64(value, &number) < 0 || number <= INT32_MIN || number >= INT32_MAX) {
        return;
    }
    for (int64_t step = -1; step <= 1; step += 2) {
        (void)mu_text_format(ret_nearby->texts[ret_nearby->count++], VALUE_SIZE, "%lld",
                             (long long)number + step);
        (void)mu_text_format(ret_nearby->texts[ret_nearby->count++], VALUE_SIZE, "%lld.5",
                             (long long)number + step);
    }
}

static const char *
value_lookup(const void *context, const char *name)
{
    (void)name; /* There is one attribute only. */
    return context;
}

static bool
tests_attribute(const struct mu_rule *part, const char *attribute)
{
    return part->type == MU_RULE_ATTRIBUTE && part->source == MU_RULE_SOURCE_LITERAL &&
           strcmp(part->attribute, attribute) == 0;
}

/* Returns whether every condition on 'attribute' is as wanted when it has the
 * value 'value'. */
static bool
is_satisfied_by(const struct mu_rule *rule, const char *attribute, const char *value)
{
    struct mu_rule_input input = {.node_lookup = value_lookup, .node_context = value};

    return !MU_ANY(part, rule->parts, rule->parts_count,
                   tests_attribute(*part, attribute) &&
                       mu_rule_is_true(*part, &input, NULL) == rule->is_or);
}

/* Returns whether the conditions on an attribute make the rule constant: with "and" they exclude
 * each other, with "or" one always holds. The conditions are evaluated to find out. */
static bool
has_constant_result(const struct mu_rule *rule, const char *attribute)
{
    struct nearby nearby;
    unsigned count = 0;

    if (is_satisfied_by(rule, attribute, NULL) || is_satisfied_by(rule, attribute, "!")) {
        return false;
    }
    for (uint32_t i = 0; i < rule->parts_count; i++) {
        const struct mu_rule *part = rule->parts[i];

        if (!tests_attribute(part, attribute)) {
            continue;
        }
        count++;
        if (part->value && strlen(part->value) + 4 > VALUE_SIZE) {
            return false;
        }
        boundary_values_make(part->value ? part->value : "", &nearby);
        for (unsigned k = 0; k < nearby.count; k++) {
            if (is_satisfied_by(rule, attribute, nearby.texts[k])) {
                return false;
            }
        }
    }
    return count > 1;
}

static const char *
conditions_warning(struct mu_arena *arena, const struct mu_rule *rule)
{
    if (rule->parts_count < 2 || rule->parts_count > PARTS_COUNT_MAX) {
        return NULL;
    }
    if (!rule->is_or && has_disjoint_dates(rule)) {
        return "the rule never matches: its dates are mutually exclusive";
    }
    for (uint32_t i = 0; i < rule->parts_count; i++) {
        const struct mu_rule *part = rule->parts[i];

        if (part->type == MU_RULE_ATTRIBUTE && part->source == MU_RULE_SOURCE_LITERAL &&
            has_constant_result(rule, part->attribute)) {
            return mu_text_make(arena,
                                rule->is_or ? "the rule always matches: one of its conditions "
                                              "on \"%.80s\" is always true; did you mean "
                                              "\"and\"?"
                                            : "the rule never matches: its conditions on "
                                              "\"%.80s\" are mutually exclusive; did you mean "
                                              "\"or\"?",
                                part->attribute);
        }
    }
    return NULL;
}

static const char *
attribute_warning(struct mu_arena *arena, const struct mu_rule *rule)
{
    const char *value = rule->value;

    if (rule->source != MU_RULE_SOURCE_LITERAL || !value || rule->operation > MU_RULE_GTE ||
        rule->value_type == MU_RULE_VALUE_STRING || rule->value_type == MU_RULE_VALUE_VERSION) {
        return NULL;
    }
    value += *value == '-' || *value == '+';
    value += *value == '.';
    return *value >= '0' && *value <= '9'
               ? NULL
               : mu_text_make(arena,
                              "\"%.80s\" is not a number, so it is compared as "
                              "a string",
                              rule->value);
}

const char *
mu_rule_find_warning(struct mu_arena *arena, const struct mu_rule *rule)
{
    switch (rule->type) {
    case MU_RULE_RULE:
        return conditions_warning(arena, rule);
    case MU_RULE_ATTRIBUTE:
        return attribute_warning(arena, rule);
    case MU_RULE_DATE_RANGE:
        return starts_after_end(rule, &rule->start, rule, &rule->stop)
                   ? "the date range never matches, because it ends before it "
                     "starts"
                   : NULL;
    case MU_RULE_DATE_SPEC:
        return date_spec_warning(arena, rule);
    case MU_RULE_NEVER: /* The parser has reported the reason. */
    case MU_RULE_RESOURCE:
    case MU_RULE_OP:
        break;
    }
    return NULL;
}
