/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/task/protocol.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>

#include "base/panic.h"

struct mu_span
mu_task_frame_encode(const struct mu_task_frame *frame, unsigned char *buffer)
{
    const uint64_t numbers[] = {htobe64(frame->number), htobe64((uint64_t)frame->value)};

    mu_assert(frame->data.size <= MU_TASK_ARGUMENT_SIZE);
    buffer[0] = (unsigned char)frame->type;
    memcpy(buffer + 1, numbers, sizeof(numbers));
    if (frame->data.size > 0) {
        memcpy(buffer + MU_TASK_HEADER_SIZE, frame->data.data, frame->data.size);
    }
    return (struct mu_span){buffer, MU_TASK_HEADER_SIZE + frame->data.size};
}

bool
mu_task_frame_decode(struct mu_span bytes, struct mu_task_frame *ret_frame)
{
    uint64_t numbers[2];

    if (bytes.size < MU_TASK_HEADER_SIZE || bytes.data[0] >= MU_TASK_FRAME_TYPES_COUNT) {
        return false;
    }
    memcpy(numbers, bytes.data + 1, sizeof(numbers));
    *ret_frame = (struct mu_task_frame){
        .type = (enum mu_task_frame_type)bytes.data[0],
        .number = be64toh(numbers[0]),
        .value = (int64_t)be64toh(numbers[1]),
        .data = {bytes.data + MU_TASK_HEADER_SIZE, bytes.size - MU_TASK_HEADER_SIZE}};
    return true;
}

bool
mu_task_key_parse(const char *text, struct mu_tls_key *ret_key)
{
    if (!text || strlen(text) != MU_TASK_KEY_TEXT_SIZE - 1 ||
        text[strspn(text, "0123456789abcdef")]) {
        return false;
    }
    for (size_t i = 0; i < MU_TLS_KEY_SIZE; i++) {
        ret_key->bytes[i] =
            (unsigned char)strtoul((char[]){text[2 * i], text[2 * i + 1], '\0'}, NULL, 16);
    }
    return true;
}
