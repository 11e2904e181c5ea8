/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/pattern.h"

#include <stdint.h>
#include <string.h>

#include "base/limits.h"
#include "model/config.h"

enum {
    STATES_MAX = 2 * MU_PATTERN_COST_MAX,
    PATHS_MAX = 1 << 20,
    ANCHOR_WEIGHT = 64, /* The library copies the states that an anchor reaches. */
    LOOP_WEIGHT = 4,    /* The library does not cache what it finds in a loop of empty paths. */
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
};

struct parser {
    const char *at;
    unsigned depth;
    bool is_too_complex; /* Once this is set, the numbers can overflow and mean nothing. */
};

static const struct fragment EMPTY = {.through = 1};
static const struct fragment CHARACTER = {.states = 1, .head = 1, .paths = 1};
static const struct fragment JUNCTION = {1, 1, 1, 1, 1, 0, false};
static const struct fragment ANCHOR = {1, 2, 1, ANCHOR_WEIGHT, 1, 0, true};

static struct fragment
concatenate(struct parser *parser, struct fragment first, struct fragment then)
{
    struct fragment both = {.states = first.states + then.states,
                            .through = first.through * then.through,
                            .head = first.head + first.through * then.head,
                            .tail = then.tail + first.tail * then.through,
                            .paths = first.paths + then.paths + first.tail * then.head,
                            .bars = first.bars + then.bars,
                            .has_anchor = first.has_anchor || then.has_anchor};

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
                                         one.has_anchor || other.has_anchor});
}

static struct fragment
loop_make(struct parser *parser, struct fragment body)
{
    /* regexec() can loop forever on such a body, as in "(^a|)+" and "(|a||)*". */
    parser->is_too_complex |=
        (body.through > 0 && body.has_anchor) || (body.through > 1 && body.bars > 1);
    body.paths += body.tail * body.head;
    if (body.through > 0) {
        body.through *= LOOP_WEIGHT;
        body.head *= LOOP_WEIGHT;
        body.paths *= LOOP_WEIGHT;
    }
    return alternate(parser, body, EMPTY);
}

static unsigned
number_read(struct parser *parser)
{
    unsigned number = 0;

    for (; *parser->at >= '0' && *parser->at <= '9'; parser->at++) {
        number = number > STATES_MAX ? number : number * DECIMAL + (unsigned)(*parser->at - '0');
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
        most = least = number_read(parser);
        if (*parser->at == ',') {
            parser->at++;
            is_unbounded = *parser->at == '}';
            most = number_read(parser);
        }
        /* The library also accepts an escaped comma or zero here. */
        parser->is_too_complex |= *parser->at == '\\';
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

static struct fragment
atom_read(struct parser *parser)
{
    char letter = *parser->at++;

    if (letter == '[') {
        parser->at = bracket_skip(parser->at);
    }
    if (letter != '\\' || !*parser->at) {
        return letter == '^' || letter == '$' ? ANCHOR : CHARACTER;
    }
    letter = *parser->at++;
    parser->is_too_complex |= letter >= '1' && letter <= '9';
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
    struct fragment branch = EMPTY;

    while (*parser->at && (*parser->at != ')' || parser->depth == 0)) {
        struct fragment piece;

        if (*parser->at == '|') {
            parser->at++;
            branch.bars++;
            return alternate(parser, branch, expression_read(parser));
        }
        if (*parser->at == '(') {
            parser->at++;
            parser->depth++;
            piece = concatenate(parser, JUNCTION, expression_read(parser));
            piece = concatenate(parser, piece, JUNCTION);
            parser->depth--;
            parser->at += *parser->at ? 1 : 0;
        } else {
            piece = atom_read(parser);
        }
        while (*parser->at && strchr("*+?{", *parser->at)) {
            piece = repetition_read(parser, piece);
        }
        branch = concatenate(parser, branch, piece);
    }
    return branch;
}

bool
mu_pattern_is_too_complex(const char *pattern)
{
    struct parser parser = {.at = pattern};

    if (mu_config_pattern_is_bounded(pattern)) {
        (void)expression_read(&parser);
    }
    return parser.is_too_complex;
}
