/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_PROTECT_TARGET_H
#define MU_TOOLS_MUSTER_PROTECT_TARGET_H

/* Target: one kind of thing that "muster protect" hands over to the cluster, and "muster unprotect"
 * takes back. A command has a list of targets, and runs each stage for all of them, in the order of
 * the list, before the next stage. A target omits the stages that it does not need.
 *
 * Invariant: no stage before "prepare" or "undo prepare" changes a node or the cluster. */

#include "tools/common/config/cib_edit.h"

struct mu_protect;

enum mu_protect_stage {
    MU_PROTECT_INSPECT,   /* Read the configuration and the nodes, and list the group's members. */
    MU_PROTECT_REVIEW,    /* Add the findings, which can refuse the command. */
    MU_PROTECT_CONFIGURE, /* Edit the configuration; runs again for the commit. */
    MU_PROTECT_PREVIEW,   /* Announce the steps on the nodes. */
    MU_PROTECT_PREDICT,   /* Add what the probes will find to the snapshot of the preview. */
    MU_PROTECT_PREPARE,   /* Change the nodes before the commit. */
    MU_PROTECT_FINISH,    /* Change the nodes after the commit. */
    MU_PROTECT_CANCEL,    /* Clean up after a failure or an interrupt from "prepare" on. */
    MU_PROTECT_REPORT,    /* Wait for the service, and print the result. */

    MU_PROTECT_UNDO_INSPECT,   /* Read the configuration and the nodes. */
    MU_PROTECT_UNDO_CONFIGURE, /* Delete the resources; runs again for the commit. */
    MU_PROTECT_UNDO_PREVIEW,   /* Announce the steps, and adjust the snapshot of the preview. */
    MU_PROTECT_UNDO_PREPARE,   /* Change the nodes while the constraints still apply. */
    MU_PROTECT_UNDO,           /* Change the nodes before the commit. */
    MU_PROTECT_UNDO_FINISH,    /* Change the nodes after the commit. */
    MU_PROTECT_STAGES_COUNT,
};

struct mu_protect_target {
    int (*stages[MU_PROTECT_STAGES_COUNT])(struct mu_protect *protect);
};

extern const struct mu_protect_target mu_protect_group, mu_protect_address, mu_protect_check,
    mu_protect_units, mu_protect_database;

/* The two commands; 'context' is the struct mu_protect, with its targets. */
mu_cib_edit_change mu_protect_take_targets, mu_protect_release_targets;

/* Returns whether an interrupt has arrived, at which a long wait must fail. */
bool mu_protect_is_interrupted(void);

/* Defers all interrupts until the change is complete. Fails if one has already arrived. */
MU_NODISCARD int mu_protect_block_signals(void);

#endif /* MU_TOOLS_MUSTER_PROTECT_TARGET_H */
