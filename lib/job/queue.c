/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/queue.h"

#include <string.h>

#include "base/text.h"

enum { LIMIT_MAX = 1000000 };

static uint32_t
limit_read(const char *text, const char *key)
{
    const char *found = strstr(text, key);
    uint32_t value = 0;

    for (found = found ? found + strlen(key) : "";
         *found >= '0' && *found <= '9' && value < LIMIT_MAX; found++) {
        value = value * 10 + (uint32_t)(*found - '0');
    }
    return value;
}

/* The values of a repeated setting are joined, so that each of them is obeyed. */
static const char *
list_read(const char *text, const char *key, struct mu_arena *arena)
{
    struct mu_text_buffer list;

    mu_text_buffer_init(&list, arena);
    for (const char *at = text; *at; at += strspn(at, " ")) {
        const size_t length = strcspn(at, " ");

        if (strncmp(at, key, strlen(key)) == 0) {
            mu_text_buffer_add(&list, "%s%.*s", list.length > 0 ? "," : "",
                               (int)(length - strlen(key)), at + strlen(key));
        }
        at += length;
    }
    return list.data ? list.data : "";
}

struct mu_job_queue
mu_job_queue_read(const char *name, const char *text, struct mu_arena *arena)
{
    return (struct mu_job_queue){.name = name,
                                 .at_once = limit_read(text, "at-once="),
                                 .per_node = limit_read(text, "per-node="),
                                 .filter = {.constraint = list_read(text, "constraint=", arena),
                                            .excluded = list_read(text, "exclude=", arena)}};
}
