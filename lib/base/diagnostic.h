/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_DIAGNOSTIC_H
#define MU_BASE_DIAGNOSTIC_H

/* Diagnostic: describes an error, a warning or a notice, whichever module has found it.
 *
 * show/diagnostic.h renders it as JSON, and tools/common/cli/diagnostic.h as text.
 *
 * Invariant: 'message', 'detail' and 'advice' are for users, and no code depends on their wording.
 * Strings are borrowed; those that do not apply are null. */

#include <stdint.h>

#include "base/vec.h"

enum mu_code {
    MU_CODE_NONE,
#define CODE(constant, name) MU_CODE_##constant,
#include "base/diagnostic.def"
#undef CODE
    MU_CODES_COUNT,
};

/* The most severe comes first. */
enum mu_severity {
    MU_SEVERITY_ERROR,   /* Input is refused, or the cluster cannot recover by itself. */
    MU_SEVERITY_WARNING, /* Something is weaker, slower or other than intended. */
    MU_SEVERITY_NOTICE,  /* Worth knowing. */
};

struct mu_remedies {
    const char *advice;     /* What to do, as a sentence. */
    const char *command;    /* A command line to paste. */
    const char *action;     /* A keyword for programs; see "problems" in muster-api(7). */
    const char *suggestion; /* The name that was probably meant. */
};

struct mu_diagnostic {
    enum mu_code code;
    enum mu_severity severity;
    const char *object;         /* The resource, node, constraint or subsystem. */
    const char *node;           /* The node on which 'object' has the problem. */
    MU_VEC(const char *) nodes; /* The nodes whose equal diagnostics were merged into this one. */
    const char *operation;      /* The name of the operation that has 'field'. */
    const char *field;          /* The parameter, attribute or option. */
    const char *value;          /* The invalid value of 'field'. */
    const char *context;        /* The place in the CIB, as in: primitive "web": op "monitor". */
    const char *message;        /* The problem and its cause. */
    const char *detail;         /* What happens next. */
    struct mu_remedies remedies;
    unsigned line, column; /* The position in the input, from 1; 0: none. */
    unsigned width;        /* The number of characters to mark there. */
    int64_t since_ms;      /* By the wall clock; 0: unknown. */
};

struct mu_diagnostics {
    struct mu_arena *arena; /* Holds the list and its strings. */
    struct mu_diagnostic *items;
    size_t count;
    size_t capacity;
};

/* Returns null for MU_CODE_NONE. */
const char *mu_diagnostic_code_name(enum mu_code code);

/* Gives 'code' to the diagnostics that have none. */
void mu_diagnostic_set_default_code(struct mu_diagnostics *list, enum mu_code code);

/* Returns the advice, or else the command, or null. */
const char *mu_diagnostic_get_remedy(const struct mu_diagnostic *diagnostic);

#endif /* MU_BASE_DIAGNOSTIC_H */
