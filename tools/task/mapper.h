/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_TASK_MAPPER_H
#define MU_TOOLS_TASK_MAPPER_H

/* Mapper: the state of muster-map, the client of a map, which the files mapper_*.c share.
 *
 * Invariants: only the output of a task's last run is printed, and only once that run has ended.
 * The task of a slot that has vanished runs again only after the cluster has recorded the end of
 * that slot, so never twice at once. The event loop does not wait for the reader of the output. */

#include <jansson.h>
#include <time.h>

#include "base/index.h"
#include "client/connection.h"
#include "job/dispatch.h"
#include "sys/loop.h"
#include "sys/tls_stream.h"
#include "tools/task/channel.h"
#include "tools/task/spool.h"

enum {
    MU_MAPPER_OUTPUT_SIZE_MAX = 1 << 30,  /* Of one task. */
    MU_MAPPER_INPUT_SIZE_MAX = 1 << 30,   /* Of one block. */
    MU_MAPPER_READ_AHEAD_SIZE = 16 << 20, /* Input that no slot has taken yet. */
    MU_MAPPER_BACKLOG_SIZE = 256 << 20,   /* Finished tasks that wait for an earlier one. */
    MU_MAPPER_CAUSE_SIZE = 128,
};

enum mu_mapper_end {
    MU_MAPPER_EXITED,
    MU_MAPPER_OUT_OF_MEMORY,
    MU_MAPPER_LATE,
    MU_MAPPER_LOST,
    MU_MAPPER_OVERSIZED
};

struct mu_mapper_task {
    /* Nothing of this or a later task is before these offsets in the spools. */
    uint64_t input_start;
    uint64_t output_start;
    struct mu_spool_stream input;
    struct mu_spool_stream output;
    struct mu_spool_stream errors;
    enum mu_mapper_end end;
    int status;
    uint32_t node;
};

struct mu_mapper_failure {
    int status;
    char error[MU_MAPPER_CAUSE_SIZE]; /* Never sent to the cluster, where others could read it. */
};

struct mu_mapper_file {
    const char *name;
    int fd;
    int64_t mode;
    int64_t size;
    struct timespec modified;
};

enum mu_mapper_slot_state {
    MU_MAPPER_SLOT_NEW, /* The job table has not confirmed its run yet. */
    MU_MAPPER_SLOT_IDLE,
    MU_MAPPER_SLOT_COPYING,
    MU_MAPPER_SLOT_BUSY,
    MU_MAPPER_SLOT_CLOSED, /* It was told to exit. */
};

struct mu_mapper_slot {
    struct mu_mapper_slot *next;
    struct mu_mapper *mapper;
    struct mu_tls_stream *stream; /* Null: the connection has ended, but the run might not have. */
    enum mu_mapper_slot_state state;
    uint64_t run; /* 0: not known yet. */
    uint32_t node;
    int64_t started_ms;
    int64_t ended_ms;   /* When its run was first missing from the table; or 0. */
    bool is_draining;   /* It must start no further task. */
    size_t files_count; /* That it has received. */
    uint64_t task;
    struct mu_spool_cursor cursor; /* In the input of its task; 'offset' also in a file. */
};

struct mu_mapper {
    struct mu_arena arena;
    struct mu_loop *loop;
    struct mu_loop_timer work_timer; /* Reads, dispatches and prints. */
    struct mu_loop_timer poll_timer;
    struct mu_instant polled;

    json_t *job; /* The submission. */
    char separator;
    uint64_t block_size; /* 0: each line is a task. */
    int64_t limit_ms;
    struct mu_mapper_file *files;
    size_t files_count;
    bool has_progress;

    struct mu_connection *daemon; /* Or null. */
    uint64_t job_id;              /* 0: not submitted yet. */
    struct mu_tls_key key;
    int listener;
    struct mu_mapper_slot *slots;
    struct mu_index node_numbers;
    const char *node_names[MU_NODES_COUNT_MAX];
    bool is_node_reported[MU_NODES_COUNT_MAX];
    struct mu_mapper_failure node_failures[MU_NODES_COUNT_MAX]; /* The last one of each. */
    uint32_t nodes_count;

    struct mu_spool inputs;
    struct mu_spool outputs;
    struct mu_dispatch dispatch;
    struct mu_mapper_task tasks[MU_DISPATCH_WINDOW];
    uint64_t unstarted_size;
    uint64_t backlog_size;
    uint64_t finished_count;
    uint64_t failed_count;
    uint64_t first_failure; /* In input order. */
    int failure_status;     /* Of that task; 0: none has failed. */

    bool is_input_done;
    bool is_input_invalid;
    bool is_closing;     /* All tasks have finished, and the slots are exiting. */
    bool has_closed_job; /* A slot has been told the outcome, which ends the job. */
    int64_t close_by_ms;
    int exit_status; /* Set by mu_mapper_abort(); otherwise 0. */
    bool has_job_ended;
};

static inline struct mu_mapper_task *
mu_mapper_get_task(struct mu_mapper *mapper, uint64_t number)
{
    return &mapper->tasks[number % MU_DISPATCH_WINDOW];
}

/* The exit status of a map that has run to its end. */
static inline int
mu_mapper_get_status(const struct mu_mapper *mapper)
{
    return mapper->failure_status != 0 ? mapper->failure_status : mapper->is_input_invalid;
}

/* mapper_main.c */

/* Has the input, the slots and the output looked at soon. */
void mu_mapper_schedule_work(struct mu_mapper *mapper);
/* Ends the map early. */
void mu_mapper_abort(struct mu_mapper *mapper, int exit_status);
/* Aborts the map if 'error', a result of the spool, is negative. Returns whether it is not. */
bool mu_mapper_check_spool(struct mu_mapper *mapper, int error);

/* mapper_input.c */

/* Turns the input that is available into tasks, as far as there is room. */
void mu_mapper_read_input(struct mu_mapper *mapper);

/* mapper_output.c */

/* Prints finished tasks in order. Returns false if more remains; the work then resumes by itself.
 */
bool mu_mapper_print_output(struct mu_mapper *mapper);
void mu_mapper_show_progress(struct mu_mapper *mapper);
/* Prints a line of its own to standard error. */
MU_PRINTF(1, 2) void mu_mapper_warn(const char *format, ...);

/* mapper_slot.c */

void mu_mapper_accept_slot(void *user, int fd, int events);
/* Gives work to the idle slots, or closes them. */
void mu_mapper_serve_slots(struct mu_mapper *mapper);
/* Compares the slots with 'runs', the runs of the job in the table. */
void mu_mapper_update_slots(struct mu_mapper *mapper, const json_t *runs);

/* mapper_job.c */

/* Submits the job. Returns false after a message. */
MU_NODISCARD bool mu_mapper_submit_job(struct mu_mapper *mapper);
/* Asks the daemon for the state of the job. */
void mu_mapper_poll_job(void *user);
void mu_mapper_schedule_poll(struct mu_mapper *mapper);
void mu_mapper_cancel_job(struct mu_mapper *mapper);

#endif /* MU_TOOLS_TASK_MAPPER_H */
