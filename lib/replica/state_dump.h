/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_STATE_DUMP_H
#define MU_REPLICA_STATE_DUMP_H

/* State dump: serializes the replicated state for a program on the same machine.
 *
 * A tool that asks what the cluster would do needs all that the scheduler
 * needs. As XML that is megabytes to write, quote and read; a picture is the
 * state as daemons send it to each other, with what a daemon knows besides. It
 * holds for one version of the programs: another version asks for XML.
 *
 * Invariant: what mu_state_dump_decode() accepts is a sound state. */

#include "load/load.h"
#include "replica/request.h"
#include "replica/state.h"

/* Encodes 'state' as seen by a member that takes 'coordinator' (node id, or 0)
 * for the coordinator, on 'arena'. 'version' is that of the programs. */
struct mu_span mu_state_dump_encode(const struct mu_state *state,
                                    uint32_t coordinator, const char *version,
                                    struct mu_arena *arena);

/* Reads 'bytes' into 'state', which mu_state_init() has made empty. -EBADMSG
 * when they are no picture, -EPROTO when they are one of another version than
 * 'version'. */
MU_NODISCARD int mu_state_dump_decode(struct mu_span bytes, const char *version,
                                      struct mu_state *state,
                                      uint32_t *ret_coordinator);

/* Does to 'state', which is a picture, what the cluster would do to its own on
 * 'request'. Returns 0 or the refusal as a negative errno; '*ret_text' is the
 * answer, on 'scratch'. A configuration is on all disks at once. */
MU_NODISCARD int mu_state_dump_change(struct mu_state *state,
                                      const struct mu_request *request,
                                      int64_t wall_ms, struct mu_arena *scratch,
                                      const char **ret_text);

/* The same for a submission or a word about a job. */
MU_NODISCARD struct mu_job_answer
mu_state_dump_change_job(struct mu_state *state, const struct mu_job_entry *entry,
                         struct mu_arena *scratch);

/* Begins all jobs for which there is room, and ends those that are in the way, as the
 * coordinator would at 'wall_ms'. 'loads' may be null. */
void mu_state_dump_begin_jobs(struct mu_state *state, const struct mu_loads *loads, int64_t wall_ms,
                              struct mu_arena *scratch);

#endif /* MU_REPLICA_STATE_DUMP_H */
