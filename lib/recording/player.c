/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "recording/player.h"

#include <errno.h>

#include "base/time.h"

#define ARENA_SIZE_MAX ((size_t)1 << 31)

struct mu_player *
mu_player_new(struct mu_arena *arena)
{
    struct mu_player *player = mu_arena_new(arena, struct mu_player, 1);

    mu_arena_init(&player->state_arena, ARENA_SIZE_MAX);
    mu_arena_init(&player->config_arena, ARENA_SIZE_MAX);
    mu_arena_init(&player->scratch, ARENA_SIZE_MAX);
    mu_arena_init(&player->draft.arena, ARENA_SIZE_MAX);
    mu_state_init(&player->state, &player->state_arena, &player->config_arena);
    return player;
}

void
mu_player_done(struct mu_player *player)
{
    json_decref(player->observed);
    mu_arena_done(&player->state_arena);
    mu_arena_done(&player->config_arena);
    mu_arena_done(&player->scratch);
    mu_arena_done(&player->draft.arena);
}

static int
refuse_entry(struct mu_errbuf *err)
{
    mu_errbuf_set(err, "the recording has an entry that this version of Muster cannot read; use "
                       "the version that wrote it, which \"muster replay\" shows");
    return -EBADMSG;
}

static bool
load_checkpoint(struct mu_player *player, struct mu_span bytes)
{
    mu_arena_reset(&player->draft.arena);
    player->draft = (struct mu_apply_draft){.arena = player->draft.arena};
    player->observed = player->observed ? player->observed : json_object();
    return mu_state_decode(&player->state, bytes) == 0;
}

static bool
apply_message(struct mu_player *player, const struct mu_applied_message *message)
{
    struct mu_body_view view = {0};

    mu_state_compact(&player->state, &player->scratch);
    if (message->type != MU_MSG_VIEW) {
        /* The daemon applies only the messages of members, and the replica relies on that. */
        if (!mu_state_find_member(&player->state, message->sender_id) ||
            !mu_state_find_node(&player->state, message->sender_id)) {
            return false;
        }
        mu_apply_message(&player->apply, message->type, message->body);
        return true;
    }
    if (!mu_body_decode(&player->scratch, message->body, mu_body_view, &view) ||
        view.members_count == 0 || view.members_count > MU_MEMBERS_COUNT_MAX) {
        return false;
    }
    mu_apply_view(&player->apply, &view);
    return true;
}

static bool
merge_observed_fields(struct mu_player *player, struct mu_span bytes)
{
    json_t *fields = json_loadb((const char *)bytes.data, bytes.size, 0, NULL);
    int rc = json_object_update(player->observed, fields);

    json_decref(fields);
    return rc == 0;
}

static int
verify_digest(struct mu_player *player, const struct mu_entry *entry, struct mu_errbuf *err)
{
    char when[MU_TIME_SIZE];

    if (mu_digest_is_equal(entry->digest, mu_state_digest(&player->state, &player->scratch))) {
        return 0;
    }
    mu_time_format(entry->wall_ms, when);
    mu_errbuf_set(err,
                  "the replayed state differs from the recorded digest at %s (position %llu); use "
                  "the version of Muster that wrote the recording, or report a bug",
                  when, (unsigned long long)player->state.position);
    return -EILSEQ;
}

int
mu_player_apply_entry(struct mu_player *player, const struct mu_entry *entry, struct mu_errbuf *err)
{
    bool is_valid = false;

    mu_arena_reset(&player->scratch);
    player->apply = (struct mu_apply){.state = &player->state,
                                      .draft = &player->draft,
                                      .scratch = &player->scratch,
                                      .sender_id = entry->message.sender_id,
                                      .sender_incarnation = entry->message.sender_incarnation};
    switch (entry->type) {
    case MU_ENTRY_CHECKPOINT:
        is_valid = load_checkpoint(player, entry->bytes);
        break;
    case MU_ENTRY_MESSAGE:
        is_valid = player->observed && apply_message(player, &entry->message);
        break;
    case MU_ENTRY_OBSERVATION:
        is_valid = merge_observed_fields(player, entry->bytes);
        break;
    case MU_ENTRY_DIGEST:
        return verify_digest(player, entry, err);
    }
    return is_valid ? 0 : refuse_entry(err);
}

int
mu_player_apply_next(struct mu_player *player, struct mu_reader *reader, struct mu_entry *ret_entry,
                     struct mu_errbuf *err)
{
    int rc;

    if (!mu_entry_read(reader, ret_entry)) {
        return reader->has_failed ? refuse_entry(err) : 0;
    }
    rc = mu_player_apply_entry(player, ret_entry, err);
    return rc < 0 ? rc : 1;
}

int
mu_player_seek(struct mu_player *player, struct mu_span entries, int64_t wall_ms,
               struct mu_errbuf *err)
{
    struct mu_reader reader;
    struct mu_entry entry;
    size_t digests_left = 0;
    int rc = 0;

    mu_reader_init(&reader, entries);
    while (mu_entry_read(&reader, &entry) && entry.wall_ms <= wall_ms) {
        digests_left += entry.type == MU_ENTRY_DIGEST;
    }
    mu_reader_init(&reader, entries);
    while (rc == 0 && mu_entry_read(&reader, &entry) && entry.wall_ms <= wall_ms) {
        if (entry.type != MU_ENTRY_DIGEST || --digests_left == 0) {
            rc = mu_player_apply_entry(player, &entry, err);
        }
    }
    return rc == 0 && (reader.has_failed || !player->observed) ? refuse_entry(err) : rc;
}
