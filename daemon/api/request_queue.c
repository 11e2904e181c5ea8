/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/api/request_queue.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/panic.h"
#include "daemon/api/string_pack.h"

struct mu_request_queue_item {
    struct mu_request_queue_item *next;
    struct mu_request request;
    size_t size; /* Of 'text'. */
    char text[]; /* All that 'request' points to. */
};

/* The members that are strings. */
enum { STRINGS_COUNT = 8 };

static void
strings_of(struct mu_request *request,
           const char **strings[STRINGS_COUNT])
{
    strings[0] = &request->user;
    strings[1] = &request->message;
    strings[2] = &request->base_revision;
    strings[3] = &request->resource;
    strings[4] = &request->node;
    strings[5] = &request->name;
    strings[6] = &request->value;
    strings[7] = &request->program;
}

int
mu_request_queue_add(struct mu_request_queue *queue,
                     const struct mu_request *request)
{
    struct mu_request copy = *request;
    const char **strings[STRINGS_COUNT];
    struct mu_request_queue_item *item;
    size_t size = request->xml.size;
    char *to;

    strings_of(&copy, strings);
    for (unsigned i = 0; i < STRINGS_COUNT; i++) {
        size += *strings[i] ? strlen(*strings[i]) + 1 : 0;
    }
    if (queue->size + size > MU_REQUEST_QUEUE_SIZE_MAX) {
        return -E2BIG;
    }
    item = malloc(sizeof(*item) + size);
    if (!item) {
        return -ENOMEM;
    }
    to = item->text;
    for (unsigned i = 0; i < STRINGS_COUNT; i++) {
        if (*strings[i]) {
            size_t length = strlen(*strings[i]) + 1;

            memcpy(to, *strings[i], length);
            *strings[i] = to;
            to += length;
        }
    }
    if (request->xml.size > 0) {
        memcpy(to, request->xml.data, request->xml.size);
        copy.xml.data = (const unsigned char *)to;
    }
    item->request = copy;
    item->size = size;
    item->next = NULL;
    if (queue->last) {
        queue->last->next = item;
    } else {
        queue->first = item;
    }
    queue->last = item;
    queue->size += size;
    return 0;
}

const struct mu_request *
mu_request_queue_first(const struct mu_request_queue *queue)
{
    return queue->first ? &queue->first->request : NULL;
}

void
mu_request_queue_pop(struct mu_request_queue *queue)
{
    struct mu_request_queue_item *item = queue->first;

    mu_assert(item);
    queue->first = item->next;
    if (!item->next) {
        queue->last = NULL;
    }
    queue->size -= item->size;
    free(item);
}

struct mu_span
mu_request_queue_pack(struct mu_arena *arena, const struct mu_request *request)
{
    struct mu_request copy = *request;
    const char **strings[STRINGS_COUNT];
    struct mu_text_buffer packed;

    strings_of(&copy, strings);
    mu_text_buffer_init(&packed, arena);
    mu_text_buffer_append(&packed, (const char *)&copy, sizeof(copy));
    mu_string_pack_write(&packed, strings, STRINGS_COUNT);
    return (struct mu_span){(const unsigned char *)packed.data, packed.length};
}

struct mu_request
mu_request_queue_unpack(const char *packed, struct mu_span xml)
{
    struct mu_request request;
    const char **strings[STRINGS_COUNT];

    memcpy(&request, packed, sizeof(request));
    strings_of(&request, strings);
    (void)mu_string_pack_read(packed + sizeof(request), strings, STRINGS_COUNT);
    request.xml = xml;
    return request;
}
