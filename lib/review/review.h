/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REVIEW_REVIEW_H
#define MU_REVIEW_REVIEW_H

/* Review: maps a state and a proposed change to diagnostics, by the rules of rule.def.
 *
 * The daemon runs it before it replicates a change. A command runs it only for a file, a draft or
 * an older daemon. To use it, set the input of a zeroed review, pass the proposal with one of the
 * mu_review_propose_*() functions, and call mu_review_run().
 *
 * Invariants: the findings do not depend on the user. The entrance decides only what a finding
 * causes. If a rule lacks its input, the findings say that the review is incomplete. */

#include "base/diagnostic.h"
#include "crm/verify.h"
#include "review/outcome.h"

struct mu_jobs;
struct mu_votes;

/* The limits of the reviewing process. The members would take a coordinator that plans much longer
 * for hung. A daemon that feeds a watchdog has less time, which limits the essential stage. */
enum {
    MU_REVIEW_CPU_SECONDS_MAX = 8,
    MU_REVIEW_WATCHDOG_CPU_SECONDS_MAX = 4,
    MU_REVIEW_GIB_MAX = 2
};

/* The way by which a change arrives. */
enum mu_review_entrance {
    MU_ENTRANCE_API,
    MU_ENTRANCE_PACEMAKER, /* Pacemaker's commands, whose output programs parse. */
    MU_ENTRANCE_COMMAND,   /* A command that names what it changes. */
    MU_ENTRANCE_FILE,      /* A file, an editor's text, or the commit of a draft. */
    MU_ENTRANCE_REMOVAL,   /* The statements delete, rename, erase and modgroup. */
    MU_ENTRANCE_RESTORE,   /* A configuration that was in force before. */
    MU_ENTRANCE_DRAFT,     /* The edit of a CIB file or a draft, which no cluster runs yet. */
    MU_ENTRANCES_COUNT,
};

/* What a finding causes. The weakest comes first. */
enum mu_review_action {
    MU_REVIEW_SKIP,   /* The rule is not evaluated. */
    MU_REVIEW_REPORT, /* Only programs get the finding. */
    MU_REVIEW_NOTE,   /* A preview prints it too. */
    MU_REVIEW_WARN,
    MU_REVIEW_ASK,    /* The user must confirm it. For a client that cannot ask, it is a warning. */
    MU_REVIEW_REFUSE, /* The change is harmful, but can be previewed. */
    MU_REVIEW_REJECT, /* The change is impossible, so its preview fails too. */
};

enum mu_review_subject {
    MU_REVIEW_CONFIG = 1 << 0,
    MU_REVIEW_STATUS = 1 << 1, /* Any other request. */
    MU_REVIEW_DRAIN = 1 << 2,
    MU_REVIEW_SHUTDOWN = 1 << 3,
};

enum mu_review_stage {
    MU_REVIEW_ESSENTIAL, /* Without these rules, the change must not be made. */
    MU_REVIEW_ADVISORY,  /* These need more plans, and refuse nothing. */
    MU_REVIEW_LAST,      /* Only for mu_review_list_findings(). */
};

struct mu_review_options {
    enum mu_review_entrance entrance;
    bool is_forced;
    bool can_ask;
    const char *objects; /* The space-separated objects to be deleted or renamed, or null. */
};

/* 'detail' can quote any part of the state, so it is not for restricted users. The other texts
 * contain only names, and values of the change itself. */
struct mu_review_finding {
    struct mu_diagnostic diagnostic;
    enum mu_review_action action;
    bool is_forcible; /* --force overrides the refusal. */
};

typedef MU_VEC(struct mu_review_finding) mu_review_findings;

struct mu_review {
    /* The input. */
    struct mu_arena *arena;
    struct mu_review_options options;
    struct mu_verify_options host; /* Only 'agent', 'context', 'zones' and 'now_ms' are used. */
    const struct mu_votes *votes;  /* Null: the votes are assumed. */
    const char *obstacle;          /* Why no rule can rely on a plan, or null. */
    bool is_suspended;             /* The scheduler might crash on the current state. */

    /* The proposal. */
    enum mu_review_subject subject;
    struct mu_request request;
    struct mu_review_outcome *outcome; /* Its snapshots are null if the status is unknown. */
    const struct mu_config *former;    /* Null if there was no configuration. */
    const struct mu_config *config;    /* Null unless the configuration changes. */
    struct mu_span former_xml;
    struct mu_writers writers;  /* Those of 'former'. */
    const struct mu_jobs *jobs; /* Or null. */
    uint32_t node_id;           /* The ID of the node of 'request', or 0. */

    /* Only for the rules. */
    enum mu_review_stage stage;        /* The first that has not run. */
    const struct mu_plan *former_plan; /* See mu_rule_get_former_plan(). */
    struct mu_review_finding blank;    /* The start of each finding of the current rule. */
    mu_review_findings findings;
};

enum mu_review_subject mu_review_classify_request(const struct mu_request *request);

/* Proposes 'request' for 'state', which may be null, and which is modified as by
 * mu_outcome_apply(). Returns 0, or a negative errno with a message for an invalid configuration.
 */
MU_NODISCARD int mu_review_propose_request(struct mu_review *review, struct mu_state *state,
                                           uint32_t coordinator, const struct mu_request *request,
                                           struct mu_errbuf *err);

/* The same without a state: the caller has set 'former', 'former_xml' and 'writers' as far as they
 * are known. 'before' may be null. */
MU_NODISCARD int mu_review_propose_config(struct mu_review *review,
                                          const struct mu_snapshot *before,
                                          const struct mu_request *request, struct mu_errbuf *err);

/* Proposes the drain or the shutdown of 'node'. 'before' may be null. */
void mu_review_propose_departure(struct mu_review *review, const struct mu_snapshot *before,
                                 enum mu_review_subject subject, const char *node);

/* Evaluates the rules up to the first rejection, and returns the findings. */
mu_review_findings mu_review_run(struct mu_review *review);

/* Evaluates only the next stage, for a caller that prepares for its own crash. */
void mu_review_run_stage(struct mu_review *review);

/* Returns the findings that hold if no further stage finishes. It needs only the input and
 * 'subject'. */
mu_review_findings mu_review_list_findings(const struct mu_review *review);

/* Returns the first of the strongest findings if it holds the change back, or else null. */
const struct mu_review_finding *mu_review_find_objection(const mu_review_findings *findings);

#endif /* MU_REVIEW_REVIEW_H */
