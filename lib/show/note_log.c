/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/note_log.h"

#include <stdlib.h>
#include <string.h>

#include "base/field.h"
#include "base/heap.h"

static const char *
text_or_empty(const json_t *note, const char *key)
{
    const char *text = mu_field_text(note, key);

    return text ? text : "";
}

void
mu_note_log_insert(struct mu_note_log *log, uint32_t index, const json_t *note)
{
    const char *at = text_or_empty(note, "at");
    const char *id = text_or_empty(note, "id");
    char *json = json_dumps(note, JSON_COMPACT);
    const size_t sizes[] = {json ? strlen(json) + 1 : 0, strlen(at) + 1, strlen(id) + 1};
    char *block = json ? realloc(json, sizes[0] + sizes[1] + sizes[2]) : NULL;

    if (!block || !MU_HEAP_RESERVE(log->entries, log->count, log->capacity)) {
        free(block ? block : json);
        return;
    }
    memmove(&log->entries[index + 1], &log->entries[index],
            (log->count - index) * sizeof(*log->entries));
    log->entries[index] =
        (struct mu_note_log_entry){.number = mu_field_number(note, "number"),
                                   .at = memcpy(block + sizes[0], at, sizes[1]),
                                   .id = memcpy(block + sizes[0] + sizes[1], id, sizes[2]),
                                   .text = block};
    log->count++;
}

json_t *
mu_note_log_read(const struct mu_note_log *log, uint32_t index)
{
    const char *text = log->entries[index].text;
    json_t *note = json_loadb(text, strlen(text), JSON_ALLOW_NUL, NULL);

    (void)json_object_set_new(note, "number", json_integer(log->entries[index].number));
    return note;
}

void
mu_note_log_shorten(struct mu_note_log *log, uint32_t count_max)
{
    const uint32_t excess = log->count > count_max ? log->count - count_max : 0;

    if (excess == 0) {
        return;
    }
    for (uint32_t i = 0; i < excess; i++) {
        free(log->entries[i].text);
    }
    log->count = count_max;
    memmove(log->entries, &log->entries[excess], count_max * sizeof(*log->entries));
}

void
mu_note_log_done(struct mu_note_log *log)
{
    mu_note_log_shorten(log, 0);
    free(log->entries);
    *log = (struct mu_note_log){0};
}
