/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_DRBD_NAMES_H
#define MU_AGENTS_DRBD_NAMES_H

/* Names: what ocf:muster:drbd shares with the commands. Each %s is the ID of the primitive. */

/* The record, a set of cluster properties. */
#define MU_DRBD_RECORD_SET "%s-replication"
#define MU_DRBD_RECORD_CURRENT "%s-current" /* Node names, separated by a space. Default: both. */
#define MU_DRBD_RECORD_GENERATION "%s-generation"

/* Prefixes of the transient attributes with which a user makes a request, by the value "true". The
 * agent deletes the attribute when it has performed or rejected the request. */
#define MU_DRBD_REQUEST_PROMOTE "force-promote-"
#define MU_DRBD_REQUEST_DISCARD "discard-"

/* The ports of the firewalld service. */
enum { MU_DRBD_PORT_FIRST = 7788, MU_DRBD_PORT_LAST = 7799 };

#endif /* MU_AGENTS_DRBD_NAMES_H */
