/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_ADOPT_SERVICE_H
#define MU_ADOPT_SERVICE_H

/* Service: reviews what an administrator has added to the systemd unit of a cluster manager:
 * environment variables, directives and dependencies.
 *
 * A handover to Muster copies those that mean the same for musterd. A return copies nothing,
 * because Pacemaker's files were never changed. */

#include "adopt/assignment.h"
#include "adopt/review.h"

#define MU_SERVICE_DROP_IN_DIRECTORY "/etc/systemd/system/musterd.service.d"
/* It sorts before the override.conf of "systemctl edit", which therefore wins. */
#define MU_SERVICE_DROP_IN MU_SERVICE_DROP_IN_DIRECTORY "/10-adopted.conf"

/* The arguments of "systemctl show --property". Other units and links in NAME.wants add
 * dependencies that the unit's own files do not show. */
#define MU_SERVICE_DEPENDENCIES \
    "Wants,Requires,After,Before,WantedBy,RequiredBy,BoundBy,ConsistsOf,RequisiteOf"

struct mu_service {
    const char *unit;             /* With its suffix. */
    const char *environment_file; /* The file for new variables. */
    mu_assignments packaged;      /* The unit file of the package. */
    mu_assignments settings;      /* The effective unit file, drop-ins and environment files. */
    mu_assignments properties;    /* The output of "systemctl show". */
    const char *resource_units;   /* The units that it runs as resources, separated by spaces. */
};

/* Each text is empty if there is nothing to copy. */
struct mu_service_copy {
    const char *variables; /* For mu_service_replace_variables(). */
    const char *drop_in;   /* The content of MU_SERVICE_DROP_IN. */
};

/* The settings of 'to' must exclude the copy from an earlier handover, which this one replaces. */
struct mu_service_copy mu_service_review(struct mu_review *review, const struct mu_service *from,
                                         const struct mu_service *to);

/* On a return, warns about the settings in muster.conf(5) that affect resources or fencing. */
void mu_service_review_daemon(struct mu_review *review, const char *path, const char *text);

/* Returns the environment file 'text' with 'variables' in place of those that were copied before.
 * They come first, so that the administrator's own lines win. */
const char *mu_service_replace_variables(struct mu_arena *arena, const char *text,
                                         const char *variables);

/* Returns whether the file with 'text' has settings that a handover has copied. */
bool mu_service_has_copy(const char *text);

#endif /* MU_ADOPT_SERVICE_H */
