/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/pattern.h"

#include <regex.h>
#include <stdint.h>
#include <string.h>

#include "base/array.h"
#include "base/limits.h"
#include "model/config.h"
#include "model/rule_private.h"

enum {
    STATES_MAX = 2 * MU_PATTERN_COST_MAX,
    PATHS_MAX = 1 << 20,
    ANCHOR_WEIGHT = 64, /* The library copies the states that an anchor reaches. */
    LOOP_WEIGHT = 4,    /* The library does not cache what it finds in a loop of empty paths. */
    ANCHOR_LOOP_WEIGHT = 16, /* It copies such a loop for each combination of its anchors. */
    ANCHOR_LOOP_THROUGH_MAX = 6,
    REPETITIONS_MAX = 32767,
    DECIMAL = 10,
};

/* A part of the automaton, as in Thompson's construction. Only paths without a character count. */
struct fragment {
    uint64_t states;
    uint64_t through; /* Paths from the entry to the exit. */
    uint64_t head;    /* Paths from the entry to any state. */
    uint64_t tail;    /* Paths from any state to the exit. */
    uint64_t paths;   /* Paths between any two states. */
    uint64_t bars;    /* The number of "|" operators; a repeated one counts again. */
    bool has_anchor;
    bool has_character;
    bool is_mixed; /* One path has both an anchor and a character. */
};

struct parser {
    const char *at;
    unsigned depth;
    unsigned groups_count;
    unsigned closed_groups; /* One bit for each group that a back-reference can name here. */
    bool checks_brackets;
    bool is_invalid;
    bool has_unsafe_submatches;
    bool is_too_complex; /* Once this is set, the numbers can overflow and mean nothing. */
};

static const struct fragment EMPTY = {.through = 1};
static const struct fragment CHARACTER = {
    .states = 1, .head = 1, .paths = 1, .has_character = true};
static const struct fragment JUNCTION = {1, 1, 1, 1, 1, 0, false, false, false};
static const struct fragment ANCHOR = {1, 2, 1, ANCHOR_WEIGHT, 1, 0, true, false, false};

static struct fragment
concatenate(struct parser *parser, struct fragment first, struct fragment then)
{
    struct fragment both = {.states = first.states + then.states,
                            .through = first.through * then.through,
                            .head = first.head + first.through * then.head,
                            .tail = then.tail + first.tail * then.through,
                            .paths = first.paths + then.paths + first.tail * then.head,
                            .bars = first.bars + then.bars,
                            .has_anchor = first.has_anchor || then.has_anchor,
                            .has_character = first.has_character || then.has_character,
                            .is_mixed = first.is_mixed || then.is_mixed ||
                                        (first.has_anchor && then.has_character) ||
                                        (first.has_character && then.has_anchor)};

    parser->is_too_complex |= both.states > STATES_MAX || both.paths + both.tail > PATHS_MAX;
    return both;
}

static struct fragment
alternate(struct parser *parser, struct fragment one, struct fragment other)
{
    return concatenate(parser, JUNCTION,
                       (struct fragment){one.states + other.states, one.through + other.through,
                                         one.head + other.head, one.tail + other.tail,
                                         one.paths + other.paths, one.bars + other.bars,
                                         one.has_anchor || other.has_anchor,
                                         one.has_character || other.has_character,
                                         one.is_mixed || other.is_mixed});
}

static struct fragment
loop_make(struct parser *parser, struct fragment body)
{
    const uint64_t weight = body.has_anchor ? ANCHOR_LOOP_WEIGHT : LOOP_WEIGHT;

    /* regexec() loops forever on "(^a|)+" and "(a?|b?|c?)*", but not on "(-|$)+". */
    parser->has_unsafe_submatches |= body.has_anchor
                                         ? body.through > (body.is_mixed ? 0 : ANCHOR.through)
                                         : body.through > 1 && body.bars > 1;
    parser->is_too_complex |= body.has_anchor && body.through > ANCHOR_LOOP_THROUGH_MAX;
    body.paths += body.tail * body.head;
    if (body.through > 0) {
        body.through *= weight;
        body.head *= weight;
        body.paths *= weight;
    }
    return alternate(parser, body, EMPTY);
}

/* The library also accepts an escaped comma or zero in an interval. */
static char
interval_peek(struct parser *parser)
{
    if (parser->at[0] == '\\' && (parser->at[1] == ',' || parser->at[1] == '0')) {
        parser->at++;
    }
    return *parser->at;
}

static unsigned
number_read(struct parser *parser)
{
    unsigned number = 0;

    for (; interval_peek(parser) >= '0' && *parser->at <= '9'; parser->at++) {
        number =
            number > REPETITIONS_MAX ? number : number * DECIMAL + (unsigned)(*parser->at - '0');
    }
    return number;
}

static struct fragment
repetition_read(struct parser *parser, struct fragment operand)
{
    const char sign = *parser->at++;
    unsigned least = sign == '+' ? 1 : 0;
    unsigned most = 1;
    bool is_unbounded = sign == '+' || sign == '*';
    struct fragment rest = EMPTY;

    if (sign == '{') {
        parser->is_invalid |= *parser->at == '}';
        most = least = number_read(parser);
        if (*parser->at == ',') {
            parser->at++;
            is_unbounded = *parser->at == '}';
            most = number_read(parser);
        }
        parser->is_invalid |= *parser->at != '}' || least > REPETITIONS_MAX ||
                              most > REPETITIONS_MAX || (!is_unbounded && least > most);
        parser->at += *parser->at == '}' ? 1 : 0;
    }
    if (is_unbounded) {
        rest = loop_make(parser, operand);
    }
    for (unsigned i = least; i < most && !is_unbounded && !parser->is_too_complex; i++) {
        rest = alternate(parser, concatenate(parser, rest, operand), EMPTY);
    }
    for (unsigned i = 0; i < least && !parser->is_too_complex; i++) {
        rest = concatenate(parser, operand, rest);
    }
    rest.bars += operand.bars;
    return rest;
}

/* Returns the end of the bracket expression whose content starts at 'at'. */
static const char *
bracket_skip(const char *at)
{
    at += *at == '^' ? 1 : 0;
    at += *at == ']' ? 1 : 0;
    while (*at && *at != ']') {
        const char end[] = {at[1], ']', '\0'};
        const char *found =
            *at == '[' && at[1] && strchr(":.=", at[1]) ? strstr(at + 2, end) : NULL;

        at = found ? found + 2 : at + 1;
    }
    return *at ? at + 1 : at;
}

static bool
is_valid_bracket(const char *start, const char *end)
{
    char text[MU_NAME_SIZE_MAX] = "";
    regex_t regex;

    memcpy(text, start, (size_t)(end - start));
    if (regcomp(&regex, text, REG_EXTENDED | REG_NOSUB) != 0) {
        return false;
    }
    regfree(&regex);
    return true;
}

static bool
is_repetition(char letter)
{
    return letter && strchr("*+?{", letter);
}

static struct fragment
atom_read(struct parser *parser)
{
    const char *start = parser->at;
    char letter = *parser->at++;

    parser->is_invalid |= is_repetition(letter) || (letter == '\\' && !*parser->at);
    if (letter == '[') {
        parser->at = bracket_skip(parser->at);
        parser->is_invalid |= parser->checks_brackets && !is_valid_bracket(start, parser->at);
    }
    if (letter != '\\' || !*parser->at) {
        return letter == '^' || letter == '$' ? ANCHOR : CHARACTER;
    }
    letter = *parser->at++;
    if (letter >= '1' && letter <= '9') {
        parser->is_too_complex = true;
        parser->is_invalid |= !(parser->closed_groups & 1U << (letter - '0'));
    }
    if (letter == 'b' || letter == 'B') {
        return alternate(parser, ANCHOR, ANCHOR);
    }
    return strchr("<>`'", letter) ? ANCHOR : CHARACTER;
}

/* The length of a pattern bounds the recursion. */
static struct fragment
/* NOLINTNEXTLINE(misc-no-recursion) */
expression_read(struct parser *parser)
{
    const unsigned outer_groups = parser->closed_groups;
    struct fragment branch = EMPTY;

    while (*parser->at && (*parser->at != ')' || parser->depth == 0)) {
        struct fragment piece;

        if (*parser->at == '|') {
            const unsigned branch_groups = parser->closed_groups;

            parser->at++;
            branch.bars++;
            parser->closed_groups = outer_groups;
            piece = expression_read(parser);
            parser->closed_groups |= branch_groups;
            return alternate(parser, branch, piece);
        }
        if (*parser->at == '(') {
            const unsigned group = ++parser->groups_count;

            parser->at++;
            parser->depth++;
            piece = concatenate(parser, JUNCTION, expression_read(parser));
            piece = concatenate(parser, piece, JUNCTION);
            parser->depth--;
            parser->closed_groups |= group < DECIMAL ? 1U << group : 0;
            parser->is_invalid |= !*parser->at;
            parser->at += *parser->at ? 1 : 0;
        } else {
            piece = atom_read(parser);
            parser->is_invalid |= piece.has_anchor && is_repetition(*parser->at);
        }
        while (is_repetition(*parser->at)) {
            piece = repetition_read(parser, piece);
        }
        branch = concatenate(parser, branch, piece);
    }
    return branch;
}

static struct parser
parse(const char *pattern, bool checks_brackets)
{
    struct parser parser = {.at = pattern,
                            .checks_brackets = checks_brackets,
                            .is_invalid = !mu_config_pattern_is_bounded(pattern)};

    if (!parser.is_invalid) {
        (void)expression_read(&parser);
    }
    return parser;
}

bool
mu_pattern_is_too_complex(const char *pattern)
{
    return parse(pattern, false).is_too_complex;
}

bool
mu_pattern_has_unsafe_submatches(const char *pattern)
{
    return parse(pattern, false).has_unsafe_submatches;
}

static bool
names_submatch(const char *text)
{
    for (; text && *text; text++) {
        if (text[0] == '%' && text[1] >= '1' && text[1] <= '9') {
            return true;
        }
    }
    return false;
}

/* The reader limits the depth of a rule. */
static bool
/* NOLINTNEXTLINE(misc-no-recursion) */
uses_submatch(const struct mu_rule *rule)
{
    return rule && (names_submatch(rule->attribute) ||
                    MU_ANY(part, rule->parts, rule->parts_count, uses_submatch(*part)));
}

bool
mu_pattern_is_location_too_complex(const struct mu_config_location *location)
{
    const char *pattern = location->pattern;

    return pattern && (mu_pattern_is_too_complex(pattern) ||
                       (*pattern != '!' && mu_pattern_has_unsafe_submatches(pattern) &&
                        MU_ANY(one, location->rules, location->rules_count,
                               names_submatch(one->score_attribute) || uses_submatch(one->rule))));
}

bool
mu_pattern_is_valid(const char *pattern)
{
    return !parse(pattern, true).is_invalid;
}
