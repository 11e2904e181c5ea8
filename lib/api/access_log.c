/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/access_log.h"

#include <string.h>

#include "api/node_query.h"
#include "base/array.h"
#include "base/field.h"
#include "base/text.h"

/* Agents set attributes all the time, and the job table has the user of each job. */
static bool
is_routine(const struct mu_api_credentials *who, const struct mu_request_kind *kind,
           const json_t *request)
{
    if (strcmp(kind->name, "survey") == 0) {
        return mu_node_query_permission(mu_field_text(request, "name")) == MU_NODE_PERMISSION_READ;
    }
    if (strcmp(kind->name, "procedure-control") == 0) {
        return mu_field_text_equals(request, "action", "check");
    }
    return kind->is_work ||
           (strcmp(kind->name, "attribute") == 0 && (who->uid == 0 || who->is_remote_root));
}

/* Returns whether clients poll with the query. Most arguments can contain keys or passwords. */
static bool
query_describe(const char *wire, struct mu_text_buffer *text)
{
    struct mu_node_query query;

    if (mu_node_query_parse(wire, &query, NULL) < 0) {
        mu_text_buffer_add(text, "unknown node query");
        return false;
    }
    mu_text_buffer_add(text, "%s (node query \"%s\"", mu_node_query_describe(query.type),
                       mu_node_query_name(query.type));
    if (query.node[0]) {
        mu_text_buffer_add(text, " node=%.64s", query.node);
    }
    if (query.type == MU_NODE_QUERY_NODELIST || query.type == MU_NODE_QUERY_WATCHDOG_TEST) {
        mu_text_buffer_add(text, " %.256s)", query.text);
        return false;
    }
    mu_text_buffer_add(text, ")");
    return true;
}

bool
mu_access_log_make_entry(const struct mu_api_credentials *who, const json_t *request,
                         const char *refusal, struct mu_arena *scratch,
                         struct mu_access_log_entry *ret_entry)
{
    static const char *const fields[] = {"action", "kind", "node", "resource", "name", "alert"};
    const struct mu_request_kind *kind;
    struct mu_text_buffer text;

    if (mu_request_kind_find(request, &kind, NULL) < 0 || !(kind->is_change || kind->is_work) ||
        (!refusal && is_routine(who, kind, request))) {
        return false;
    }
    *ret_entry = (struct mu_access_log_entry){.uid = who->uid, .is_refused = refusal != NULL};
    mu_text_buffer_init(&text, scratch);
    mu_text_buffer_add(&text, "%s user \"%s\"", refusal ? "refused for" : "requested by",
                       who->user);
    if (!who->remote_node[0]) {
        mu_text_buffer_add(&text, " (uid %u, pid %d)", who->uid, who->pid);
    }
    mu_text_buffer_add(&text, ": ");
    if (strcmp(kind->name, "survey") == 0) {
        ret_entry->is_polled = query_describe(mu_field_text(request, "name"), &text);
    } else {
        ret_entry->is_polled = strcmp(kind->name, "procedure-control") == 0;
        mu_text_buffer_add(&text, "%s", kind->name);
        for (size_t i = 0; i < MU_COUNT(fields); i++) {
            if (mu_field_text(request, fields[i])) {
                mu_text_buffer_add(&text, " %s=%.64s", fields[i],
                                   mu_field_text(request, fields[i]));
            }
        }
    }
    if (refusal) {
        mu_text_buffer_add(&text, ": %s", refusal);
    }
    mu_text_clean_to(ret_entry->text, sizeof(ret_entry->text), text.data, MU_TEXT_LINE);
    return true;
}

static bool
has_poll(const struct mu_access_log *log, struct mu_digest digest)
{
    return MU_ANY(one, log->polls, MU_COUNT(log->polls), mu_digest_is_equal(*one, digest));
}

const char *
mu_access_log_admit_entry(struct mu_access_log *log, const struct mu_access_log_entry *entry,
                          struct mu_instant now, struct mu_arena *scratch)
{
    uint32_t *refusals = &log->refusals[entry->uid % MU_ACCESS_LOG_SLOTS_COUNT];

    if (now.ms >= log->end.ms) {
        *log = (struct mu_access_log){.end = mu_instant_after(now, MU_ACCESS_LOG_PERIOD_MS)};
    }
    if (entry->is_refused && ++*refusals >= MU_ACCESS_LOG_REFUSALS_MAX) {
        return *refusals > MU_ACCESS_LOG_REFUSALS_MAX
                   ? NULL
                   : mu_text_make(scratch, "%s (further refusals in this minute are not logged)",
                                  entry->text);
    }
    if (entry->is_polled && !entry->is_refused) {
        const struct mu_digest digest = mu_digest_of(entry->text, strlen(entry->text));

        if (has_poll(log, digest)) {
            return NULL;
        }
        log->polls[log->polls_count++ % MU_ACCESS_LOG_SLOTS_COUNT] = digest;
    }
    return entry->text;
}
