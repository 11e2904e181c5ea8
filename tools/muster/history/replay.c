/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replay: applies a recording to a replica, and compares the digests with the recorded ones. */

#include <errno.h>

#include "base/text.h"
#include "base/time.h"
#include "recording/player.h"
#include "show/show.h"
#include "sys/segment_list.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/host/local_settings.h"
#include "tools/muster/commands.h"

/* Segments that follow each other without a gap. */
struct period {
    struct mu_segment_header header;
    int64_t until_ms;
    enum mu_segment_end end;
    int64_t events_count;
};

struct replay {
    struct mu_tool *tool;
    MU_VEC(struct period) periods;
    const char *node;
    int64_t events_count;
    int64_t verified_count; /* Events that a matching digest follows. */
    int64_t digests_count;
    json_t *last;     /* The last digest that matched. */
    json_t *problems; /* Strings. */
    json_t *log;
    int code;
};

static const struct {
    const char *name;
    const char *remark;
} ends[] = {
    [MU_SEGMENT_CLOSED] = {"closed", ""},
    [MU_SEGMENT_OPEN] = {"open", ", not closed"},
    [MU_SEGMENT_TRUNCATED] = {"truncated", ", truncated"},
    [MU_SEGMENT_DAMAGED] = {"damaged", ", damaged"},
};

static void
add_problem(struct replay *replay, int code, const char *text)
{
    (void)json_array_append_new(
        replay->problems, json_string(mu_text_clean(&replay->tool->arena, text, MU_TEXT_LINE)));
    if (code == MU_TOOL_FAILED) {
        replay->code = mu_tool_fail(replay->tool, "%s", text);
    } else {
        mu_tool_warn(replay->tool, "%s", text);
        replay->code = replay->code ? replay->code : code;
    }
}

/* These are the lines that the replica wrote to the daemon's log. */
static void
print_log(struct replay *replay, struct mu_player *player, int64_t wall_ms)
{
    for (size_t i = 0; i < player->apply.outcomes.count; i++) {
        const struct mu_outcome *outcome = &player->apply.outcomes.items[i];
        char when[MU_TIME_SIZE];
        const char *text;

        if (outcome->type != MU_OUTCOME_TRACE) {
            continue;
        }
        mu_time_format(wall_ms, when);
        text = mu_text_clean(&player->scratch, outcome->trace.text, MU_TEXT_LINE);
        if (replay->tool->is_json) {
            (void)json_array_append_new(replay->log,
                                        json_pack("{s:s, s:s}", "at", when, "text", text));
        } else {
            mu_output_format("%s  %s\n", when, text);
        }
    }
}

static void
record_state_digest(struct replay *replay, const struct mu_player *player,
                    const struct mu_entry *entry)
{
    char digest[MU_DIGEST_TEXT_SIZE];

    mu_digest_to_text(entry->digest, digest);
    replay->digests_count++;
    json_decref(replay->last);
    replay->last = json_pack("{s:o, s:I, s:s}", "at", mu_show_time(entry->wall_ms), "position",
                             (json_int_t)player->state.position, "digest", digest);
}

static struct period *
add_segment_to_periods(struct replay *replay, const struct mu_segment *segment)
{
    size_t count = replay->periods.count;
    struct period *period = count > 0 ? &replay->periods.items[count - 1] : NULL;

    if (!period || period->until_ms != segment->header.start_ms) {
        period = mu_vec_add(&replay->tool->arena, &replay->periods);
        period->header = segment->header;
    }
    period->until_ms = segment->until_ms;
    period->end = segment->end;
    return period;
}

static int
play_segment(struct replay *replay, const struct mu_segment *segment, struct mu_player *player,
             struct mu_errbuf *err)
{
    struct period *period = add_segment_to_periods(replay, segment);
    int64_t unverified = 0;
    struct mu_reader reader;
    struct mu_entry entry;
    const char *node;
    int rc;

    mu_reader_init(&reader, segment->entries);
    while ((rc = mu_player_apply_next(player, &reader, &entry, err)) > 0) {
        if (entry.type == MU_ENTRY_MESSAGE) {
            period->events_count++;
            replay->events_count++;
            unverified++;
        } else if (entry.type == MU_ENTRY_DIGEST) {
            record_state_digest(replay, player, &entry);
            replay->verified_count += unverified;
            unverified = 0;
        }
        if (replay->tool->is_full) {
            print_log(replay, player, entry.wall_ms);
        }
    }
    node = mu_show_node(&player->state, (uint32_t)mu_field_number(player->observed, "node_id"));
    replay->node = node ? mu_arena_strdup(&replay->tool->arena, node) : replay->node;
    return rc;
}

static void
play_file(struct replay *replay, const char *path, struct mu_arena *arena)
{
    struct mu_player *player = mu_player_new(arena);
    struct mu_segment segment;
    struct mu_errbuf err = {0};
    int rc = mu_segment_read(path, arena, &segment, &err);

    if (rc < 0) {
        /* The daemon might have deleted the file since it was listed. */
        add_problem(replay, rc == -ENODATA || rc == -ENOENT ? MU_TOOL_WARNED : MU_TOOL_FAILED,
                    err.text);
    } else if (segment.entries.size > 0 && play_segment(replay, &segment, player, &err) < 0) {
        mu_errbuf_wrap(&err, "cannot replay \"%s\"", path);
        add_problem(replay, MU_TOOL_FAILED, err.text);
    } else if (segment.end == MU_SEGMENT_TRUNCATED || segment.end == MU_SEGMENT_DAMAGED) {
        char until[MU_TIME_SIZE];

        mu_time_format(segment.until_ms, until);
        mu_errbuf_set(&err,
                      "\"%s\" is %s after %s; for the rest, use the recording of another node",
                      path, ends[segment.end].name, until);
        add_problem(replay, MU_TOOL_WARNED, err.text);
    }
    mu_player_done(player);
}

static json_t *
result_json(const struct replay *replay)
{
    json_t *periods = json_array();

    for (size_t i = 0; i < replay->periods.count; i++) {
        const struct period *one = &replay->periods.items[i];

        (void)json_array_append_new(
            periods,
            json_pack("{s:o, s:o, s:I, s:s, s:s, s:b}", "from", mu_show_time(one->header.start_ms),
                      "until", mu_show_time(one->until_ms), "events", (json_int_t)one->events_count,
                      "end", ends[one->end].name, "version", one->header.version, "redacted",
                      one->header.is_redacted));
    }
    return json_pack("{s:s?, s:o, s:I, s:I, s:I, s:O?, s:O, s:O*}", "node", replay->node, "periods",
                     periods, "events", (json_int_t)replay->events_count, "verified_events",
                     (json_int_t)replay->verified_count, "digests",
                     (json_int_t)replay->digests_count, "last", replay->last, "problems",
                     replay->problems, "log", replay->tool->is_full ? replay->log : NULL);
}

static void
print_result(const struct replay *replay)
{
    mu_output_format("Recording of %s\n", replay->node ? replay->node : "an unknown node");
    for (size_t i = 0; i < replay->periods.count; i++) {
        const struct period *one = &replay->periods.items[i];
        char from[MU_TIME_SIZE];
        char until[MU_TIME_SIZE];

        mu_time_format(one->header.start_ms, from);
        mu_time_format(one->until_ms, until);
        mu_output_format("  %s to %s  Muster %s%s%s\n", from, until, one->header.version,
                         one->header.is_redacted ? ", secrets removed" : "", ends[one->end].remark);
    }
    mu_output_format("Events replayed:   %lld (%lld confirmed by a later digest)\n"
                     "Digests matched:   %lld\n",
                     (long long)replay->events_count, (long long)replay->verified_count,
                     (long long)replay->digests_count);
    if (replay->last) {
        mu_output_format("Last digest:       %s at position %lld\n",
                         mu_field_text(replay->last, "digest"),
                         (long long)mu_field_number(replay->last, "position"));
    }
    mu_output_format("Files with errors: %zu\n", json_array_size(replay->problems));
}

int
mu_muster_replay_run(struct mu_tool *tool, int argc, char **argv)
{
    struct replay replay = {.tool = tool};
    struct mu_errbuf err = {0};
    mu_segment_files files;

    if (tool->file && argc == 0) {
        return mu_tool_usage(tool, "missing argument: FILE; a CIB file has no recording");
    }
    if (mu_segment_list_open(argc > 0 ? argv[0] : mu_local_settings_read(tool)->state_folder,
                             &tool->arena, &files, &err) < 0) {
        return mu_tool_fail(tool, "%s", err.text);
    }
    replay.problems = json_array();
    replay.log = json_array();
    for (size_t i = 0; i < files.count; i++) {
        struct mu_arena arena;

        mu_arena_init(&arena, SIZE_MAX / 2);
        play_file(&replay, files.items[i].path, &arena);
        mu_arena_done(&arena);
    }
    if (replay.periods.count == 0) {
        replay.code =
            replay.code ? MU_TOOL_FAILED : mu_tool_fail(tool, "the recording contains no event");
    } else if (!mu_tool_answer(tool, result_json(&replay))) {
        print_result(&replay);
    }
    json_decref(replay.last);
    json_decref(replay.problems);
    json_decref(replay.log);
    return replay.code;
}
