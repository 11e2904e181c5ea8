/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_JOB_JOB_SERVE_H
#define MU_DAEMON_JOB_JOB_SERVE_H

/* Job serve: the messages between musterd and "muster-job --serve DIRECTORY".
 *
 * The supervisor's standard input is a socket of type SOCK_SEQPACKET. musterd sends an encoded
 * order, and the supervisor sends a reply when it is done with the run. All orders on one socket
 * are of the same job. A message of one byte asks to stop the present run, if there is one.
 * When the socket is closed, the supervisor completes its run and exits. */

#include <stdint.h>

#include "sys/cgroup.h"

enum {
    MU_JOB_SERVE_ORDER_SIZE_MAX = 192 << 10,
    MU_JOB_SERVE_IDLE_MS = 2000, /* How long musterd keeps a supervisor that has no run. */
};

/* The result itself is in the run's record, where the next musterd would find it, too. */
struct mu_job_serve_reply {
    int32_t error;                    /* Negative errno if the record could not be written. */
    uint32_t is_reusable;             /* The supervisor accepts another order. */
    char scope_error[120];            /* Why it has no scope although systemd runs, or empty. */
    char cgroup[MU_CGROUP_PATH_SIZE]; /* As in the record; for musterd to remove if it is killed. */
};

#endif /* MU_DAEMON_JOB_JOB_SERVE_H */
