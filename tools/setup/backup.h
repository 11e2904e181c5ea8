/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_BACKUP_H
#define MU_TOOLS_SETUP_BACKUP_H

/* Setup backup: names the members of a backup archive.
 *
 * A backup holds what the administrator has configured, and nothing of a node's
 * state directory, which is valid only on that node at that time. */

#define MU_SETUP_BACKUP_CIB "cib.xml"
#define MU_SETUP_BACKUP_CONF "corosync.conf"
#define MU_SETUP_BACKUP_KEY "authkey"

/* A directory whose files are members, if it exists. */
struct mu_setup_backup_directory {
    const char *member;  /* Prefix of their names in the archive. */
    const char *path;    /* The directory; both end with a slash. */
    const char *pattern; /* The files in it, for glob(3). */
};

/* The secrets of cibsecret(8), the certificates of the quorum device, and the key of
 * remote nodes that came from Pacemaker. The list ends with a null member. */
extern const struct mu_setup_backup_directory mu_setup_backup_directories[];

#endif /* MU_TOOLS_SETUP_BACKUP_H */
