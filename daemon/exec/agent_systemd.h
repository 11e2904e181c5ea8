/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_EXEC_AGENT_SYSTEMD_H
#define MU_DAEMON_EXEC_AGENT_SYSTEMD_H

/* Agent systemd: how is a unit started, stopped and looked at?
 *
 * Over the bus, without a blocking call: start and stop are jobs of systemd
 * whose end it announces, monitor reads the unit's state. A unit of the
 * cluster gets a drop-in so that systemd neither restarts it by itself nor
 * stops it before us when the machine goes down. A unit that was seen active
 * is watched: when systemd says that it is not any more, whoever asked hears
 * of it at once, without any polling.
 *
 * The stop of an exclusive unit (model/exclusive_unit.h) also stops the units
 * that it triggers, and succeeds only when all their processes are gone.
 *
 * Knows nothing of turns and deadlines: exec.c has them. A bus that goes away
 * is connected to again; operations that it took along are tried again until
 * their owner gives them up. So is a job that another client has canceled. */

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/limits.h"
#include "daemon/exec/exec.h"
#include "model/exec_request.h"
#include "sys/loop.h"

struct mu_agent_systemd;
struct mu_agent_systemd_op;

struct mu_agent_systemd_result {
    enum mu_op_end end; /* EXITED, NOT_INSTALLED or ERROR. */
    int32_t rc;         /* As an OCF agent would say it. */
    const char *reason; /* Null: none. */
};

/* 'result' is borrowed for the call; the operation is gone after it. */
typedef void
mu_agent_systemd_function(void *user,
                          const struct mu_agent_systemd_result *result);

struct mu_agent_systemd_config {
    struct mu_loop *loop;
    mu_exec_changed_function *changed; /* Null: do not tell. */
    void *user;                        /* Its first argument. */
    const char *bus_address;           /* Empty: the system bus. */
    const char *drop_in_folder;        /* /run/systemd/system */
};

/* Returns a new object; it connects when it is first needed. Null when memory
 * is short. 'config' and its strings live as long as it does. */
struct mu_agent_systemd *
mu_agent_systemd_new(const struct mu_agent_systemd_config *config);

/* What to do, and for whom. Texts are borrowed for the call that takes it. */
struct mu_agent_systemd_request {
    const char *unit;     /* Without a suffix: a service. */
    const char *op_name;  /* start, stop, monitor. */
    const char *resource; /* Who is told when the unit goes down, or "". */
    bool is_recurring;
    bool is_exclusive;  /* Also without a permit, as on a remote node. */
    int64_t timeout_ms; /* A stop kills the remaining processes after half of it. */
    bool is_timeout_open; /* The caller extends it to the advice. */
    mu_agent_systemd_function *function;
    void *user;
};

/* Begins an operation; answered once by its function, never from inside this
 * call, unless it is cancelled before. */
struct mu_agent_systemd_op *
mu_agent_systemd_start(struct mu_agent_systemd *systemd,
                       const struct mu_agent_systemd_request *request);

/* Returns how long the operation can take by the unit's own timeouts, as far as they were read.
 * For an exclusive unit, the result grows while systemd reports that it runs the job. */
int64_t mu_agent_systemd_advice_ms(const struct mu_agent_systemd_op *op);

/* Forgets an operation that was not answered: a job of systemd is cancelled
 * too, as far as systemd can be reached. */
void mu_agent_systemd_cancel(struct mu_agent_systemd_op *op);

/* See mu_exec_set_unit_permits(). */
void mu_agent_systemd_set_permits(struct mu_agent_systemd *systemd,
                                  const struct mu_unit_permit *permits, size_t count);

/* From now on our own unit is being stopped. The units of the cluster are
 * ordered before it, so that systemd would not stop them for us until we have
 * ended: their jobs are told not to wait. */
void mu_agent_systemd_stopping(struct mu_agent_systemd *systemd);

/* All operations must be over or cancelled. */
void mu_agent_systemd_free(struct mu_agent_systemd *systemd);

#endif /* MU_DAEMON_EXEC_AGENT_SYSTEMD_H */
