/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_DATA_PROTOCOL_H
#define MU_AGENTS_DATA_PROTOCOL_H

/* Protocol: what "muster protect --data" and the program setup-data on each node have in common.
 *
 * A task is a JSON object with an "action" of main.c, and with the fields id (of the volume),
 * directories, units, disk, uuid, device (the agent's parameter), path (that device as a file),
 * source, mirror, files (their count), owners, uid (of the command), holder (the node with the
 * files), and configured (the cluster has the volume). A failure has "error".
 *
 * From the claim of the disk to the commit, and during the way back, a node keeps a record: the
 * task, its phase, the units that were running, and the suffix of the originals.
 *
 * Invariant: the phase says which copy is current, and no unit runs on the other one. */

/* Only root can open it. */
#define MU_DATA_RUN_DIRECTORY "/run/muster-data"
/* A command locks it on its own node. Only the user of the latest command can open it. */
#define MU_DATA_LOCK "/run/muster-data.lock"
#define MU_DATA_ORIGINAL_SUFFIX ".before-muster"
/* With the name of a unit: the file that keeps the unit from starting without its volume. */
#define MU_DATA_DROP_IN(unit) "/etc/systemd/system/" unit ".d/muster-data.conf"

/* The numbers are stored. */
enum mu_data_phase {
    MU_DATA_UNCLAIMED,
    MU_DATA_CLAIMED,   /* The originals are current. */
    MU_DATA_SWITCHING, /* The originals are current, but might be renamed, and the units stopped. */
    MU_DATA_MOVED,     /* The volume is current. */
    MU_DATA_RETURNING, /* The volume is current, but the units might be stopped. */
    MU_DATA_RETURNED,  /* The local copies are current, but might not be in place yet. */
};

#endif /* MU_AGENTS_DATA_PROTOCOL_H */
