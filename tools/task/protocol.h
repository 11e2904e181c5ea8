/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_TASK_PROTOCOL_H
#define MU_TOOLS_TASK_PROTOCOL_H

/* Protocol: the frames by which the processes of a map or a wide job run commands for each other.
 *
 * The caller (muster-map, muster-rsh) sends RUN to a runner (muster-task), which answers with
 * output and one EXIT. The frames are messages of sys/tls_stream.h, under the key of the job.
 *
 * Invariant: the caller sends data only in reply to a READ, so its writes never block, and the two
 * ends cannot wait for each other. */

#include <stdbool.h>
#include <stdint.h>

#include "base/span.h"
#include "sys/tls.h"

/* For the slots of a map: the port of the client, then its addresses, separated by spaces. */
#define MU_TASK_CLIENT_VARIABLE "MUSTER_JOB_CLIENT"
/* As the blocking sessions of sys/tls.h present it. */
#define MU_TASK_IDENTITY "muster"

enum {
    MU_TASK_DATA_SIZE = 32 << 10,            /* Of input or output in one frame. */
    MU_TASK_ARGUMENT_SIZE = (128 << 10) - 1, /* The longest that Linux executes. */
    MU_TASK_HEADER_SIZE = 17,
    MU_TASK_FRAME_SIZE = MU_TASK_HEADER_SIZE + MU_TASK_ARGUMENT_SIZE,
    MU_TASK_KEY_TEXT_SIZE = 2 * MU_TLS_KEY_SIZE + 1,
    /* After this time a slot is requeued, so that the scheduler can prefer other jobs. */
    MU_TASK_SLOT_MS = 30000,
};

enum mu_task_frame_type {
    /* From a runner. */
    MU_TASK_HELLO, /* A slot: 'number' is its run. */
    MU_TASK_READ,  /* Asks for one DATA. */
    MU_TASK_STDOUT,
    MU_TASK_STDERR,
    MU_TASK_EXIT, /* 'number' is an enum mu_task_exit, and 'value' its exit status. */
    /* From a caller. */
    MU_TASK_RUN, /* 'data' is the argument of task 'number'; 'value' is its limit in ms, or 0. */
    MU_TASK_RUN_PIPE, /* The same for a command that reads standard input. */
    MU_TASK_FILE, /* 'data' is a name and 'value' a mode; the runner reads it, and sends EXIT. */
    MU_TASK_DATA, /* Empty at the end of the input. */
    /* 'value' is an enum mu_task_close; 'number' the exit status of the map or a task. */
    MU_TASK_CLOSE,
    MU_TASK_JOIN, /* The runner belongs to the wide job until this connection ends. */
    MU_TASK_FRAME_TYPES_COUNT,
};

enum mu_task_exit { MU_TASK_EXITED, MU_TASK_NOT_STARTED, MU_TASK_TIMED_OUT, MU_TASK_OUT_OF_MEMORY };

enum mu_task_close {
    MU_TASK_CLOSE_DONE,
    MU_TASK_CLOSE_YIELD,  /* The slot is requeued, so that other jobs get their turn. */
    MU_TASK_CLOSE_MOVE,   /* The same, but for another node if one is free. */
    MU_TASK_CLOSE_REFUSE, /* Tasks keep failing on its node. */
};

struct mu_task_frame {
    enum mu_task_frame_type type;
    uint64_t number;
    int64_t value;
    struct mu_span data;
};

/* Writes at most MU_TASK_FRAME_SIZE bytes, and returns them. */
struct mu_span mu_task_frame_encode(const struct mu_task_frame *frame, unsigned char *buffer);

/* The frame borrows from 'bytes'. */
bool mu_task_frame_decode(struct mu_span bytes, struct mu_task_frame *ret_frame);

/* Reads a key in hexadecimal digits; 'text' may be null. */
bool mu_task_key_parse(const char *text, struct mu_tls_key *ret_key);

#endif /* MU_TOOLS_TASK_PROTOCOL_H */
