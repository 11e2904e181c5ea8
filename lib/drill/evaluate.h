/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DRILL_EVALUATE_H
#define MU_DRILL_EVALUATE_H

/* Drill evaluation: compares the inventory of a resource on a standby node with that on the active
 * node, and decides whether the standby could take over.
 *
 * An inventory is an object of subjects, each under the key "CHECK NAME", with these fields:
 *
 *   check, name   the check as in muster-drill(8), and the path, user, port or unit
 *   need          enum mu_drill_need
 *   origin        the resolved path of the file that refers to the subject
 *   exists        it is present; a port: a socket is bound to it
 *   fault         why it is unusable;   risk: why it is dangerous;   skipped: why it is untested
 *   tolerable     the fault counts only if the active node does not have it
 *   fatal         after a start with this fault, the cluster tries no other node
 *   detail        output of a program, for the user who runs the drill only
 *   real, owner, mode, size, id         resolved path, user name, permissions, sectors, UID
 *   group, groups                       a file's group; a user's groups, each before a newline
 *   empty, logs                         a document root has no content; is a log file's directory
 *   directory, matched, pooled          is a directory; was found by a wildcard; is on ZFS
 *   digest, neutral                     checksums of the content, with and without the node's name
 *   use, files, names, partial          data: enum mu_drill_use; the number of files; a checksum
 *                                       of their paths; there are too many to compare them all
 *   advisory                            "muster protect" admits a node despite a failure, because
 *                                       release 0.4 did not require the subject
 *   keyed, source                       a certificate's key was found; what a share has mounted
 *
 * Invariant: a subject that was not examined is never reported as passed. */

#include "drill/drill.h"

/* How certain it is that the resource needs a subject on this node. */
enum mu_drill_need {
    MU_DRILL_NEED_FOREIGN,  /* Only the active node refers to it. */
    MU_DRILL_NEED_POSSIBLE, /* A default, or a directory that the start might create. */
    MU_DRILL_NEED_NAMED,    /* A configuration file refers to it. */
    MU_DRILL_NEED_DIRECT,   /* A parameter or the command line refers to it. */
    MU_DRILL_NEED_REQUIRED, /* The start fails without it. */
};

/* What a service does with a directory. */
enum mu_drill_use {
    MU_DRILL_USE_SCRATCH, /* It has logs or a cache there. */
    MU_DRILL_USE_READ,    /* Nothing indicates that it writes there. */
    MU_DRILL_USE_STATE,   /* It is expected to write there. */
    MU_DRILL_USE_OPEN,    /* It has a file open for writing. */
};

/* Returns {"result", "fatal", "checks"} as in muster-drill(8), a new reference. 'reference' is
 * null if there is no inventory of an active node; its untested subjects are added to 'inventory'.
 */
json_t *mu_drill_evaluate(const struct mu_drill_site *site, json_t *inventory, json_t *reference,
                          struct mu_arena *arena);

/* Returns whether drill-accept covers the subject 'name' of 'check'. */
bool mu_drill_is_finding_accepted(const struct mu_drill_site *site, const char *check,
                                  const char *name);

#endif /* MU_DRILL_EVALUATE_H */
