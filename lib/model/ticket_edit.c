/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/ticket_edit.h"

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/text.h"
#include "model/status_edit.h"

enum { ATTRIBUTES_COUNT_MAX = 32 };

/* Both count towards what a node keeps of its tickets. */
#define VALUE_SIZE_MAX ((size_t)256)

/* A name becomes one of an XML attribute; some are taken. */
static bool
is_allowed_attribute_name(const char *name)
{
    static const char *const taken[] = {"id", "granted", "standby", "last-granted"};

    if (MU_ANY(item, taken, MU_COUNT(taken), strcmp(name, *item) == 0)) {
        return false;
    }
    return mu_text_is_id(name) && !strchr(name, ':') && strlen(name) < MU_NAME_SIZE_MAX;
}

/* Sets an attribute, or deletes it if the value is null. */
static int
attribute_set(struct mu_arena *arena, struct mu_status_ticket *ticket, const struct mu_pair *wanted,
              struct mu_errbuf *err)
{
    struct mu_pair *pairs =
        mu_arena_new(arena, struct mu_pair, (size_t)ticket->attributes_count + 1);
    uint32_t count = 0;
    uint32_t at = 0;

    if (!is_allowed_attribute_name(wanted->name) ||
        (wanted->value && strlen(wanted->value) >= VALUE_SIZE_MAX)) {
        mu_errbuf_set(err,
                      "ticket \"%s\": cannot set attribute \"%.40s\": the "
                      "name is reserved or invalid, or the value is too "
                      "long",
                      ticket->id, wanted->name);
        return -EBADMSG;
    }
    while (at < ticket->attributes_count && strcmp(ticket->attributes[at].name, wanted->name) < 0) {
        pairs[count++] = ticket->attributes[at++];
    }
    if (wanted->value) {
        pairs[count++] = *wanted;
    }
    if (at < ticket->attributes_count && strcmp(ticket->attributes[at].name, wanted->name) == 0) {
        at++;
    }
    while (at < ticket->attributes_count) {
        pairs[count++] = ticket->attributes[at++];
    }
    if (count > ATTRIBUTES_COUNT_MAX) {
        mu_errbuf_set(err, "ticket \"%s\": too many attributes: the limit is %d", ticket->id,
                      ATTRIBUTES_COUNT_MAX);
        return -EBADMSG;
    }
    ticket->attributes = pairs;
    ticket->attributes_count = count;
    return 0;
}

static int
change_line_apply(struct mu_arena *arena, struct mu_status_ticket *ticket, char *line,
                  int64_t now_ms, struct mu_errbuf *err)
{
    char *value = strchr(line, '=');

    if (*line == '-') {
        return attribute_set(arena, ticket, &(struct mu_pair){line + 1, NULL}, err);
    }
    if (value) {
        *value++ = '\0';
        return attribute_set(arena, ticket, &(struct mu_pair){line, value}, err);
    }
    if (mu_status_change_ticket(ticket, line, now_ms)) {
        return 0;
    }
    mu_errbuf_set(err,
                  "ticket \"%s\": unknown action \"%.40s\": expected "
                  "grant, revoke, standby or activate",
                  ticket->id, line);
    return -EBADMSG;
}

int
mu_ticket_edit(struct mu_arena *arena, struct mu_status_ticket *ticket, const char *changes,
               int64_t now_ms, struct mu_errbuf *err)
{
    struct mu_status_ticket edited = *ticket;
    char *line = mu_arena_strdup(arena, changes);
    char *next;
    int r = 0;

    for (; line && r == 0; line = next) {
        next = strchr(line, '\n');
        if (next) {
            *next++ = '\0';
        }
        r = change_line_apply(arena, &edited, line, now_ms, err);
    }
    if (r == 0) {
        *ticket = edited;
    }
    return r;
}

const char *
mu_ticket_get_attribute(const struct mu_status_ticket *ticket, const char *name)
{
    return mu_pair_find(ticket->attributes, ticket->attributes_count, name);
}

const struct mu_status_ticket *
mu_ticket_find(const struct mu_status *status, const char *id)
{
    return MU_FIND(ticket, status->tickets, status->tickets_count, strcmp(ticket->id, id) == 0);
}
