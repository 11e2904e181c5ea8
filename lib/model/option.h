/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_OPTION_H
#define MU_MODEL_OPTION_H

/* Option: which options are there, which values do they take, and who obeys
 * them?
 *
 * The table of option.def with its look-ups. It is what validation, defaults,
 * completion and the manual's check are made from. It knows no configuration.
 *
 * Invariant: every default is valid for its own row. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/arena.h"

enum mu_option_scope {
    MU_SCOPE_CLUSTER,   /* Properties. */
    MU_SCOPE_RESOURCE,  /* Meta attributes and rsc_defaults. */
    MU_SCOPE_OPERATION, /* Attributes of operations, and op_defaults. */
    MU_SCOPE_NODE,      /* Attributes of nodes. */
    MU_SCOPE_DEVICE,    /* Parameters of fence devices that are for us. */
};

enum mu_option_type {
    MU_OPTION_BOOL,
    MU_OPTION_INTEGER,
    MU_OPTION_COUNT, /* An integer that INFINITY may stand for. */
    MU_OPTION_SCORE,
    MU_OPTION_DURATION,
    MU_OPTION_PERCENT,
    MU_OPTION_WORD,   /* One of 'words'. */
    MU_OPTION_QUORUM, /* One of 'words', kept as enum mu_quorum_policy. */
    MU_OPTION_ROLE,   /* One of 'words', or an old name of one. */
    MU_OPTION_ON_FAIL, /* The same. */
    MU_OPTION_TEXT,
};

#define MU_OPTION_NOWHERE SIZE_MAX

struct mu_option {
    enum mu_option_scope scope;
    const char *name;     /* %s in it stands for an action of a device. */
    const char *old_name; /* Or null. */
    enum mu_option_type type;
    const char *default_value; /* Null: not set. */
    int64_t min;               /* With 'max', for the types that are numbers. */
    int64_t max;
    const char *words; /* Separated by blanks, or null. */
    const char *obeyer; /* Source file that reads 'token', or a word of
                           option.def. */
    const char *token;  /* What it reads: a member, or the name in quotes. */
    const char *help;   /* One line for people; without an obeyer why there is
                           none, and what to do instead. */
    size_t offset;     /* In struct mu_config_options, or NOWHERE. */
    bool is_for_clones; /* Without effect on what a clone is made of. */
};

/* The actions that %s in a name stands for, separated by spaces. */
extern const char mu_option_device_actions[];

/* Tells whether 'name' is the name of 'option', or its old one. */
bool mu_option_is(const struct mu_option *option, const char *name);

/* Tells whether both names mean the same option of 'scope'; any name means what
 * an equal one does. */
bool mu_option_is_same(enum mu_option_scope scope, const char *a,
                       const char *b);

/* Returns the option called 'name', by its old name too, or null. */
const struct mu_option *mu_option_find(enum mu_option_scope scope,
                                       const char *name);

/* Returns the option of 'scope' after 'option' (null: the first), or null after
 * the last. */
const struct mu_option *mu_option_next(enum mu_option_scope scope,
                                       const struct mu_option *option);

enum mu_option_effect {
    MU_OPTION_IS_MISSED, /* It would do something, and nobody obeys it. */
    MU_OPTION_IS_MOOT,   /* There is nothing here that could obey it. */
    MU_OPTION_IS_OBEYED,
};

/* Tells whether any value of 'option' has an effect, or is kept as a note. */
bool mu_option_is_obeyed(const struct mu_option *option);

/* Says what comes of setting 'option' to 'value'. The default, in any form, is
 * always right. */
enum mu_option_effect mu_option_effect(const struct mu_option *option,
                                       const char *value);

/* Says what is wrong with 'value', as the end of a sentence that begins with
 * the value: is not a duration such as 30s or 2min. Null when it is valid. The
 * text is on 'arena'. */
const char *mu_option_judge(const struct mu_option *option, const char *value,
                            struct mu_arena *arena);

/* As above, for a value of 'type' that is no option's; 'words' as there. */
const char *mu_option_judge_type(enum mu_option_type type, const char *words,
                                 const char *value, struct mu_arena *arena);

/* Writes 'value' into its member of the struct mu_config_options at 'options'.
 * Returns false, and leaves it alone, when the value is not valid. 'value' is
 * borrowed by texts. Not for options that are nowhere. */
bool mu_option_store(const struct mu_option *option, const char *value,
                     void *options);

#endif /* MU_MODEL_OPTION_H */
