/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_EXEC_EXIT_WATCH_H
#define MU_DAEMON_EXEC_EXIT_WATCH_H

/* Exit watch: reports the exit of a process of an active OCF resource as a change, so that its
 * monitor runs at once. It decides nothing: a process that it misses is left to the next monitor.
 *
 * Invariants: /proc is read on a thread, once for all resources that are due. The descriptors are
 * bounded for each resource and in total. After an exit, new processes are watched only after a
 * delay that doubles up to a minute, so workers that come and go cause few monitors. */

#include "daemon/exec/exec.h"

struct mu_exit_watch;

/* 'config' is borrowed. */
struct mu_exit_watch *mu_exit_watch_new(const struct mu_exec_config *config);

/* Call it before an agent runs. Returns the tag for its process (see exit_scan.h), or 0. */
uint32_t mu_exit_watch_prepare_op(struct mu_exit_watch *watch,
                                  const struct mu_exec_request *request);

/* Starts or stops watching the resource, depending on the exit status of its agent. */
void mu_exit_watch_note_result(struct mu_exit_watch *watch, const struct mu_exec_request *request,
                               int32_t rc, struct mu_instant began);

/* Null is accepted. */
void mu_exit_watch_free(struct mu_exit_watch *watch);

#endif /* MU_DAEMON_EXEC_EXIT_WATCH_H */
