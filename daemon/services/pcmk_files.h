/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_SERVICES_PCMK_FILES_H
#define MU_DAEMON_SERVICES_PCMK_FILES_H

/* Pacemaker's files: keeps cib.xml and the scheduler inputs current, for
 * "pcs config backup", "crm report" and "crm history".
 *
 * They are copies: the daemon never reads them, and a failure is only logged.
 * Child processes serialize and write them (pcmk_disk.h), so the loop waits
 * neither for a disk nor for a large CIB. */

#include "node/core.h"
#include "node/effect.h"
#include "sys/loop.h"

struct mu_pcmk_files;

/* 'core' must outlive the result. */
struct mu_pcmk_files *mu_pcmk_files_new(struct mu_loop *loop, const struct mu_core *core);

/* Writes what is outstanding, within a few seconds. Null is accepted. */
void mu_pcmk_files_free(struct mu_pcmk_files *files);

/* Takes note of an effect of the current step. */
void mu_pcmk_files_track_effect(struct mu_pcmk_files *files, const struct mu_effect *effect);

/* Writes what the step has made necessary. Call it before the next step, while
 * the state is still the input of a plan that was sent. */
void mu_pcmk_files_update(struct mu_pcmk_files *files);

#endif /* MU_DAEMON_SERVICES_PCMK_FILES_H */
