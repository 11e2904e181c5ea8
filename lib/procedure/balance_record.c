/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/balance_record.h"

#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "base/text.h"

#define MOVE_PREFIX "load balancing: move "
#define PAUSE_PREFIX "load balancing: pause: "

/* Leaves room in a revision's message for the rest, and for the user's own message. */
enum { MEMBERS_SIZE_MAX = MU_CHANGE_TEXT_SIZE_MAX / 4 };

const char *
mu_balance_metric_name(enum mu_balance_metric metric)
{
    return metric == MU_BALANCE_CPU ? "CPU" : "memory";
}

int32_t
mu_balance_gain(const struct mu_balance_move *move)
{
    return move->from.before -
           (move->from.after > move->to.after ? move->from.after : move->to.after);
}

bool
mu_balance_has_member(const struct mu_balance_move *move, const char *id)
{
    for (uint32_t i = 0; i < move->members_count; i++) {
        if (strcmp(move->members[i], id) == 0) {
            return true;
        }
    }
    return false;
}

const char *
mu_balance_format_members(struct mu_arena *arena, const struct mu_balance_move *move)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    for (uint32_t i = 0; i < move->members_count; i++) {
        mu_text_buffer_add(&text, "%s%s", i > 0 ? "," : "", move->members[i]);
    }
    return text.data ? text.data : "";
}

const char *
mu_balance_format_move_message(struct mu_arena *arena, const struct mu_balance_move *move)
{
    const char *metric = mu_balance_metric_name(move->metric);
    const char *members = mu_balance_format_members(arena, move);

    return mu_text_make(arena,
                        MOVE_PREFIX "%s from %s (%s %d%%, expected %d%%) to %s (%s %d%%, "
                                    "expected %d%%) by %s",
                        strlen(members) > MEMBERS_SIZE_MAX ? move->resource : members,
                        move->from.node, metric, move->from.before, move->from.after, move->to.node,
                        metric, move->to.before, move->to.after,
                        move->is_live ? "live migration" : "stop and start");
}

const char *
mu_balance_format_pause_message(struct mu_arena *arena, const char *reason)
{
    return mu_text_make(arena, PAUSE_PREFIX "%s", reason);
}

struct reader {
    struct mu_arena *arena;
    const char *at; /* Null after a mismatch. */
};

/* Returns the text up to 'end', and skips both. */
static const char *
text_read_until(struct reader *reader, const char *end)
{
    const char *start = reader->at;
    const char *found = start ? strstr(start, end) : NULL;

    reader->at = found ? found + strlen(end) : NULL;
    return found ? mu_arena_strndup(reader->arena, start, (size_t)(found - start)) : "";
}

static int32_t
percent_read(struct reader *reader, const char *end)
{
    int64_t value = 0;

    if (mu_text_parse_int64(text_read_until(reader, end), &value) < 0 || value < 0 ||
        value > 1000) {
        reader->at = NULL;
        return 0;
    }
    return (int32_t)value;
}

static void
move_endpoint_parse(struct reader *reader, struct mu_balance_end *end,
                    enum mu_balance_metric *ret_metric)
{
    end->node = text_read_until(reader, " (");
    *ret_metric = strcmp(text_read_until(reader, " "), mu_balance_metric_name(MU_BALANCE_CPU)) == 0
                      ? MU_BALANCE_CPU
                      : MU_BALANCE_MEMORY;
    end->before = percent_read(reader, "%, expected ");
    end->after = percent_read(reader, "%) ");
}

static bool
has_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static bool
move_read(struct mu_arena *arena, const char *message, struct mu_balance_move *move)
{
    struct reader reader = {.arena = arena};
    struct reader members = reader;

    if (!has_prefix(message, MOVE_PREFIX)) {
        return false;
    }
    reader.at = message + strlen(MOVE_PREFIX);
    members.at = mu_text_make(arena, "%s,", text_read_until(&reader, " from "));
    move->members = mu_arena_new(arena, const char *, strlen(members.at));
    while (members.at && *members.at) {
        move->members[move->members_count++] = text_read_until(&members, ",");
    }
    move->resource = move->members[0];
    move_endpoint_parse(&reader, &move->from, &move->metric);
    (void)text_read_until(&reader, "to ");
    move_endpoint_parse(&reader, &move->to, &move->metric);
    move->is_live = reader.at && has_prefix(reader.at, "by live");
    return reader.at != NULL;
}

static struct mu_balance_change
legacy_message_parse(struct mu_arena *arena, const char *message)
{
    struct mu_balance_change change = {0};

    if (has_prefix(message, PAUSE_PREFIX)) {
        change.action = MU_BALANCE_PAUSE;
    } else if (move_read(arena, message, &change.move)) {
        change.action = MU_BALANCE_MOVE;
    }
    return change;
}

void
mu_balance_record_add_revision(struct mu_arena *arena, struct mu_balance_history *history,
                               const struct mu_balance_revision *revision)
{
    const struct mu_balance_change change =
        revision->legacy_message ? legacy_message_parse(arena, revision->legacy_message)
                                 : revision->change;
    struct mu_balance_record record = {.move = change.move,
                                       .wall_ms = revision->wall_ms,
                                       .is_automatic = strcmp(revision->user, "musterd") == 0};

    if (history->revisions_count == MU_REVISIONS_COUNT_MAX) {
        return;
    }
    if (++history->revisions_count == MU_REVISIONS_COUNT_MAX) {
        history->known_since_ms = revision->wall_ms;
    }
    if (history->paused_ms == 0 && change.action == MU_BALANCE_PAUSE) {
        history->paused_ms = revision->wall_ms;
    }
    if (change.action != MU_BALANCE_MOVE) {
        return;
    }
    if (!history->items) {
        history->items = mu_arena_new(arena, struct mu_balance_record, MU_REVISIONS_COUNT_MAX);
    }
    record.revision = mu_arena_strdup(arena, revision->name);
    history->items[history->count++] = record;
}
