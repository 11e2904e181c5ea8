/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/request_log.h"

#include "base/array.h"
#include "base/text.h"

/* Returns what is requested, or null if the request is not logged. */
static const char *
subject_describe(const struct mu_request *request, struct mu_arena *arena)
{
    static const char *const words[] = {
        [MU_REQUEST_CLEANUP] = "a cleanup",
        [MU_REQUEST_ATTRIBUTE] = "a change of attribute",
        [MU_REQUEST_FENCE] = "fencing",
        [MU_REQUEST_UNFENCE] = "unfencing",
        [MU_REQUEST_CONFIRM] = "manual confirmation of the fencing",
        [MU_REQUEST_TICKET] = "a change of ticket",
        [MU_REQUEST_FAIL] = "a simulated failure",
        [MU_REQUEST_FORCE_START] = "a forced start",
        [MU_REQUEST_WITHDRAW] = NULL,
        [MU_REQUEST_FENCE_RELEASE] = "the release of the fencing pause",
    };
    const char *word = (size_t)request->type < MU_COUNT(words) ? words[request->type] : NULL;
    const bool is_fencing = request->type == MU_REQUEST_FENCE ||
                            request->type == MU_REQUEST_CONFIRM ||
                            request->type == MU_REQUEST_UNFENCE;
    struct mu_text_buffer text;

    if (request->client == 0 || !word) {
        return NULL;
    }
    mu_text_buffer_init(&text, arena);
    mu_text_buffer_add(&text, "%s", word);
    if (request->name) {
        mu_text_buffer_add(&text, " %s", request->name);
    }
    if (request->resource) {
        mu_text_buffer_add(&text, " of resource %s", request->resource);
    }
    if (request->node) {
        mu_text_buffer_add(&text, " %s node %s", is_fencing ? "of" : "on", request->node);
    }
    return text.data;
}

/* Unless the user gave a reason, the message is the command line, which names the program. */
static const char *
origin_describe(const struct mu_request *request)
{
    if (request->message) {
        return request->message;
    }
    return request->program ? request->program : "unknown program";
}

const char *
mu_request_log_add(struct mu_request_log *log, const struct mu_request *request,
                   struct mu_arena *arena)
{
    const char *subject = subject_describe(request, arena);

    if (!subject) {
        return NULL;
    }
    if (request->type != MU_REQUEST_ATTRIBUTE) { /* Agents set attributes all the time. */
        struct mu_request_log_slot *slot = &log->slots[log->next++ % MU_COUNT(log->slots)];

        slot->request = request->request;
        mu_text_format(slot->text, sizeof(slot->text), "user \"%s\" for %s", request->user,
                       subject);
    }
    return mu_text_make(arena, "user \"%s\" requested %s (%s)", request->user, subject,
                        origin_describe(request));
}

const char *
mu_request_log_describe_failure(const struct mu_request_log *log, uint64_t request,
                                const char *cause, struct mu_arena *arena)
{
    const struct mu_request_log_slot *slot =
        MU_FIND(one, log->slots, MU_COUNT(log->slots), request != 0 && one->request == request);

    return slot ? mu_text_make(arena, "the request of %s failed: %s", slot->text,
                               cause ? cause : "no cause was given")
                : NULL;
}
