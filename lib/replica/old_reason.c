/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/old_reason.h"

#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "replica/state.h"

static const char *const SENTENCES[MU_FAILURE_CODES_COUNT] = {
    [MU_FAILURE_PRESUMED] = "presumed active: removed without a probe",
    [MU_FAILURE_NO_RESULT] = "its node sent no result",
    [MU_FAILURE_REPORTED] = "reported from outside",
    [MU_FAILURE_NO_QUORUM] = "there is no quorum",
    /* Frozen: release 0.3 stores it. */
    [MU_FAILURE_NO_DEVICE] = "no fence device can switch it",
    [MU_FAILURE_NO_EXECUTOR] = "no member can run the fence agent",
    [MU_FAILURE_NO_FENCE_RESULT] = "its executor sent no result",
    [MU_FAILURE_TIMEOUT] = "no answer in time",
    [MU_FAILURE_GUARD] = "the guard gave no reason",
    [MU_FAILURE_NO_LEASE_EXECUTOR] = "no other member can confirm that its lease expires",
    [MU_FAILURE_UNARMED] = "the node is not armed for self-fencing",
};

/* A phrase that contains another comes first. */
static const struct mu_pair REVISION_PHRASES[] = {
    {" ends at its time, and has not come about", " expired before it completed"},
    {" ends at its time", " expired"},
    {" is given up: that node is lost", " failed: the node was lost"},
    /* Frozen: release 0.3 stores it. */
    {" is given up: the cluster is at rest, and it has not come about",
     " failed: the cluster became idle without completing it"},
    {" is stopped and starts again", " has finished its stop phase"},
    {" is where it was to be", " completed"},
    {" overrides are over", " overrides ended"},
    {MU_OLD_REASON_KEPT, "keep the current configuration"},
};

/* How the causes of fencings and the results of jobs start. */
static const struct mu_pair OPENINGS[] = {
    {"its daemon is no longer there", "its musterd is no longer running"},
    {"fencing was requested", "a user or program requested the fencing"},
    {"its daemon is unexpectedly down", "its musterd stopped unexpectedly"},
    {"it is not known how far it has joined", "its join state is unknown"},
    {"the process that watches it was killed", "its supervisor process was killed"},
    /* Frozen: release 0.3 stores it. */
    {"folder /", "working directory /"},
    {"no pipe: ", "cannot create a pipe: "},
    {"no process: ", "cannot create a process: "},
};

static const struct mu_pair EXIT_REASONS[] = {
    {"could not be killed: a process hangs in the kernel",
     "could not be killed: a process is in uninterruptible sleep"},
    {"the target was lost before the move began",
     "the target node was lost before the live migration started"},
    {"an agent of this class is no program", "agents of this class are not executable files"},
};

/* The timeout follows, and after a colon the output of the agent. */
static const char TIMEOUT[] = "not done within ";

const char *
mu_old_reason_reword_prefix(struct mu_arena *arena, const char *text)
{
    const struct mu_pair *found = MU_FIND(one, OPENINGS, MU_COUNT(OPENINGS),
                                          strncmp(text, one->name, strlen(one->name)) == 0);

    return found ? mu_text_make(arena, "%s%s", found->value, text + strlen(found->name)) : text;
}

const char *
mu_old_reason_reword_exit(const struct mu_state_history *row)
{
    const char *text = row->exit_reason;
    const char *found;

    if (row->status == MU_OP_STATUS_DONE) {
        return text; /* The agent has written it. */
    }
    if (row->status == MU_OP_STATUS_TIMEOUT && strncmp(text, TIMEOUT, strlen(TIMEOUT)) == 0) {
        found = strstr(text, ": ");
        return found ? found + 2 : "";
    }
    found = mu_pair_find(EXIT_REASONS, MU_COUNT(EXIT_REASONS), text);
    return found ? found : text;
}

const char *
mu_old_reason_format(struct mu_arena *arena, struct mu_failure_reason reason)
{
    if (reason.code == MU_FAILURE_EXIT_CODE) {
        return mu_text_make(arena, "exit code %d", (int)reason.number);
    }
    if (!reason.text || !*reason.text) {
        return reason.code == MU_FAILURE_TEXT ? "" : SENTENCES[reason.code];
    }
    return reason.code == MU_FAILURE_UNARMED
               ? mu_text_make(arena, "%s: %s", SENTENCES[reason.code], reason.text)
               : reason.text;
}

struct mu_failure_reason
mu_old_reason_parse(const char *sentence)
{
    for (unsigned code = 0; *sentence && code < MU_FAILURE_CODES_COUNT; code++) {
        if (mu_text_equal_or_null(sentence, SENTENCES[code])) {
            return (struct mu_failure_reason){.code = (enum mu_failure_code)code, .text = ""};
        }
    }
    return (struct mu_failure_reason){.text = sentence};
}

const char *
mu_old_reason_escape(struct mu_arena *arena, const char *text)
{
    return mu_old_reason_parse(text).code == MU_FAILURE_TEXT ? text
                                                             : mu_text_make(arena, "\"%s\"", text);
}

struct mu_failure_reason
mu_old_reason_join_obstacle(struct mu_arena *arena, struct mu_failure_reason failure,
                            struct mu_failure_reason obstacle)
{
    const char *first = mu_old_reason_format(arena, failure);
    const char *second = mu_old_reason_format(arena, obstacle);

    if (!*first || strstr(first, second)) {
        return obstacle;
    }
    return (struct mu_failure_reason){.text = mu_text_make(arena, "%s; and %s", first, second)};
}

const char *
mu_old_reason_find_resource(struct mu_arena *arena, const char *cause)
{
    size_t length = strcspn(cause, " ");

    return strstr(cause, " failed there: ") == cause + length
               ? mu_arena_strndup(arena, cause, length)
               : "";
}

void
mu_old_reason_downgrade(struct mu_state *state)
{
    struct mu_state_history_cursor cursor = {0};
    struct mu_state_history *row;

    while ((row = mu_state_next_history(state, &cursor))) {
        if (row->reason_code == MU_FAILURE_TEXT) {
            row->exit_reason = mu_old_reason_escape(state->arena, row->exit_reason);
        }
    }
    for (uint32_t i = 0; i < state->fences_count; i++) {
        struct mu_state_fence *fence = &state->fences[i];

        if (fence->obstacle.code != MU_FAILURE_TEXT) {
            mu_reason_set_obstacle(state, fence, fence->obstacle);
        } else {
            mu_reason_set_failure(state, fence, fence->failure);
        }
        fence->cause_resource = mu_old_reason_find_resource(state->arena, fence->cause);
    }
}

static void
visit_reason_as_text(struct mu_archive *archive, struct mu_failure_reason *reason,
                     const char **message)
{
    const char *sentence = SENTENCES[reason->code] ? SENTENCES[reason->code] : reason->text;

    mu_archive_text(archive, &sentence);
    if (archive->reader) {
        *reason = mu_old_reason_parse(sentence);
        *message = mu_reason_describe(archive->arena, *reason);
    }
}

void
mu_old_reason_visit_exit(struct mu_archive *archive, struct mu_state_history *row)
{
    struct mu_failure_reason reason = {.code = row->reason_code, .text = row->exit_reason};

    visit_reason_as_text(archive, &reason, &row->exit_reason);
    row->reason_code = reason.code;
}

void
mu_old_reason_visit_fence(struct mu_archive *archive, struct mu_state_fence *fence)
{
    visit_reason_as_text(archive, &fence->failure, &fence->reason);
    if (archive->reader) {
        fence->obstacle.text = fence->cause_resource = "";
    }
}

const char *
mu_old_reason_reword_revision(struct mu_arena *arena, const char *message)
{
    for (size_t i = 0; i < sizeof(REVISION_PHRASES) / sizeof(REVISION_PHRASES[0]); i++) {
        const struct mu_pair *phrase = &REVISION_PHRASES[i];

        for (const char *found; (found = strstr(message, phrase->name));) {
            message = mu_text_make(arena, "%.*s%s%s", (int)(found - message), message,
                                   phrase->value, found + strlen(phrase->name));
        }
    }
    return message;
}
