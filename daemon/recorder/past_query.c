/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/recorder/past_query.h"

#include "api/response.h"
#include "sys/segment_list.h"

#define ARENA_SIZE_MAX ((size_t)1 << 31)

char *
mu_past_query_answer(const char *state_directory, const struct mu_recorded_query *query)
{
    struct mu_segment segment;
    struct mu_errbuf err = {0};
    struct mu_arena arena;
    char *text;
    int rc;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    rc = mu_segment_list_read_at_time(state_directory, query->wall_ms, &arena, &segment, &err);
    if (rc < 0) {
        json_t *error = mu_response_make_error(rc, err.text);

        text = json_dumps(error, JSON_COMPACT);
        json_decref(error);
    } else {
        text = mu_recorded_make_response(query, segment.entries, &arena);
    }
    mu_arena_done(&arena);
    return text;
}
