/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_EXEC_EXEC_PRIVATE_H
#define MU_DAEMON_EXEC_EXEC_PRIVATE_H

/* Exec private: what exec.c (turns, answers) and exec_op.c (the life of one
 * operation) share. Nobody else includes it. */

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/arena.h"
#include "sys/agent.h"
#include "daemon/exec/agent_systemd.h"
#include "daemon/exec/exec.h"
#include "daemon/exec/exec_process.h"
#include "daemon/exec/exec_record.h"
#include "model/fence_caps.h"
#include "model/reload.h"

enum mu_exec_op_state {
    MU_EXEC_OP_QUEUED,    /* Others of its resource come first. */
    MU_EXEC_OP_DELAYED,   /* Its turn, but not before its time. */
    MU_EXEC_OP_RUNNING,   /* The agent runs. */
    MU_EXEC_OP_ENDING,    /* It is being terminated or killed. */
    MU_EXEC_OP_REPORTING, /* It has ended; the answer is due. */
};

struct mu_exec_op {
    struct mu_exec *exec;
    struct mu_exec_queue *queue;
    struct mu_exec_op *next;        /* In the queue. */
    struct mu_exec_op *report_next; /* In the list of answers due. */
    struct mu_exec_request request;   /* Points into 'memory'. */
    void *memory;                   /* Owned. */
    enum mu_exec_op_state state;
    struct mu_exec_record record; /* Marker, pid, deadline. */
    bool is_recovered;            /* Of a predecessor: not our child, and
                                     nobody waits for its answer. */
    bool is_preempted;            /* Ends to make room; runs again later. */
    struct mu_exec_process process; /* The agent, unless it is a unit. */
    struct mu_agent_systemd_op *unit_op; /* Of a unit, while it runs; else
                                            null: it has no process. */
    struct mu_loop_timer timer;     /* Delay or deadline. */
    struct mu_instant asked;
    struct mu_instant not_before;
    struct mu_instant started;  /* NEVER until it runs. */
    int64_t started_wall_ms;
    int32_t tries_left; /* How often the agent may still be run. */
    bool is_own;        /* Not asked for by the core: not reported to it, */
    mu_exec_function *answer; /* but to this, or to nobody when null. */
    void *answer_user;
    struct mu_call calls[MU_CALLS_MAX]; /* Of a fence device, in turn. */
    int calls_count;
    int call;                    /* Index of the one that runs. */
    bool is_learning;            /* The agent is asked what it can do. */
    struct mu_digest stamp;      /* Of the agent's program, before it ran. */
    bool is_waiting;             /* Delayed until the agent has said so. */
    char plug[MU_NAME_SIZE_MAX]; /* What the device itself calls the target;
                                    empty: it was not asked. */
    struct mu_instant deadline;  /* Of all calls together. */
    enum mu_op_end end; /* From ENDING on. */
    int32_t rc;
    char reason[MU_REASON_SIZE_MAX]; /* Empty: none. */
};

/* Operations of one resource, the oldest first: it has the turn. */
struct mu_exec_queue {
    struct mu_exec_queue *next;
    char *resource;
    struct mu_exec_op *head;
    struct mu_exec_op *tail;
};

/* A process that survived SIGKILL; it is reaped when it ends. */
struct mu_exec_linger {
    struct mu_exec_linger *next;
    struct mu_exec *exec;
    pid_t pid;
    int pidfd;
};

struct mu_exec {
    struct mu_exec_config config;     /* Strings owned. */
    char *ops_folder;                 /* Owned. */
    char *marker_prefix;              /* Unique for this process; owned. */
    struct mu_agent_systemd *systemd; /* Owned. */
    struct mu_exit_watch *exits;      /* Owned. */
    struct mu_arena arena;            /* Holds one command while it starts. */
    struct mu_exec_queue *queues;
    struct mu_exec_op *reports; /* Answers due, oldest first. */
    struct mu_exec_op *reports_tail;
    struct mu_exec_linger *lingers;
    char **devices; /* Ids of registered fence devices. */
    uint32_t devices_count;
    struct mu_exec_agent *agents; /* What fence agents can do. */
    struct mu_exec_list *lists;   /* What fence devices say that they know. */
    struct mu_exec_ocf *ocf_agents; /* What these say about themselves. */
    uint32_t ops_count;
    struct mu_exec_record *moved; /* Live moves that a predecessor began. */
    uint32_t moved_count;
};

/* Prepares the process of a new operation; 'exec' must be set. */
void mu_exec_op_init(struct mu_exec_op *op);

/* Begins an operation whose turn has come. */
void mu_exec_op_run(struct mu_exec_op *op);

/* Ends a running one early; 'end' becomes its result. */
void mu_exec_op_stop(struct mu_exec_op *op, enum mu_op_end end);

/* Watches the process of a predecessor. 0 or negative errno: it is gone. */
MU_NODISCARD int mu_exec_op_adopt(struct mu_exec_op *op);

/* Closes what the operation has open, processes are left alone. */
void mu_exec_op_close(struct mu_exec_op *op);

/* Notes the result; mu_exec_op_reason() before it, if there is one. */
void mu_exec_op_result(struct mu_exec_op *op, enum mu_op_end end, int32_t rc);
MU_PRINTF(2, 3)
void mu_exec_op_reason(struct mu_exec_op *op, const char *format, ...);

/* Puts a preempted operation back into the queue instead. Only from the
 * loop. */
void mu_exec_op_requeue(struct mu_exec_op *op);

/* Gives the answer, and the turn to the next one. The operation is freed. Only
 * from the loop. */
void mu_exec_op_report(struct mu_exec_op *op);

/* Does so soon, from the loop. */
void mu_exec_op_report_later(struct mu_exec_op *op);

/* As mu_exec_start(), for ourselves: how it ends is logged, not reported. */
void mu_exec_start_own(struct mu_exec *exec, const struct mu_exec_request *request);

/* Returns whether an operation can begin at once. Else its OCF agent is being
 * asked about itself, and the operation is run after that. */
bool mu_exec_ocf_ensure_metadata(struct mu_exec_op *op);

/* Returns the timeout that the OCF agent advises for the operation, or 0. */
int64_t mu_exec_ocf_advised_timeout_ms(const struct mu_exec_op *op);

/* Returns the word with which the OCF agent is called for the operation. */
const char *mu_exec_ocf_action_name(const struct mu_exec_op *op);

/* Adds to the result what the agent has said about its parameters. */
void mu_exec_ocf_add_reload_params(const struct mu_exec_op *op,
                      struct mu_exec_result *result);

/* Forgets what all agents have said. */
void mu_exec_ocf_clear_cache(struct mu_exec *exec);

/* Chooses what an operation on a fence device calls first. False when there is
 * nothing to call: its result is set. */
bool mu_exec_fence_choose_first_call(struct mu_exec_op *op);

/* Goes on after a call has ended, by itself or at its deadline. Returns whether
 * another one is to be launched; else the operation has ended. */
bool mu_exec_fence_advance(struct mu_exec_op *op);

/* Builds the command of the call whose turn it is. */
MU_NODISCARD int mu_exec_fence_build_command(const struct mu_exec_op *op,
                                       const struct mu_agent_context *context,
                                       struct mu_agent_command *ret_command,
                                       struct mu_errbuf *err);

/* Returns the result of the call for the agent's exit code. */
int32_t mu_exec_fence_map_exit_code(const struct mu_exec_op *op, int32_t rc);

/* Asks in the background what the agent can do, unless that is known: when a
 * node must be fenced, there is no time to lose. */
void mu_exec_fence_fetch_metadata(struct mu_exec_op *op);

/* Forgets what the device said; null: everything about all of them. */
void mu_exec_fence_clear_cache(struct mu_exec *exec, const char *resource);

#endif /* MU_DAEMON_EXEC_EXEC_PRIVATE_H */
