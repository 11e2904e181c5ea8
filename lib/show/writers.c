/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/writers.h"

#define ROW_FORMAT "[I, i, b, b, b]"

json_t *
mu_show_writers(const struct mu_state *state)
{
    const struct mu_writers writers = state ? state->writers : (struct mu_writers){0};
    json_t *rows = writers.is_tracked ? json_array() : json_null();

    for (uint32_t i = 0; i < writers.count; i++) {
        const struct mu_writers_row *row = &writers.rows[i];

        (void)json_array_append_new(rows,
                                    json_pack(ROW_FORMAT, (json_int_t)row->key, (int)row->writer,
                                              row->was_on, row->was_off, row->was_declared));
    }
    return json_pack("{s:o}", "writers", rows);
}

struct mu_writers
mu_show_writers_read(const json_t *response, struct mu_arena *arena)
{
    const json_t *rows = json_object_get(response, "writers");
    struct mu_writers writers = {
        .is_tracked = json_is_array(rows),
        .rows = mu_arena_new(arena, struct mu_writers_row, json_array_size(rows) + 1)};

    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_int_t key;
        int writer;
        int was_on;
        int was_off;
        int was_declared;

        if (json_unpack(json_array_get(rows, i), ROW_FORMAT, &key, &writer, &was_on, &was_off,
                        &was_declared)) {
            return (struct mu_writers){0};
        }
        writers.rows[writers.count++] =
            (struct mu_writers_row){.key = (uint64_t)key,
                                    .writer = (enum mu_writer_kind)writer,
                                    .was_on = was_on,
                                    .was_off = was_off,
                                    .was_declared = was_declared};
    }
    return writers;
}
