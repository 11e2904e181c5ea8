/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_VOLUME_LAYOUT_H
#define MU_AGENTS_VOLUME_LAYOUT_H

/* Volume layout: where ocf:muster:volume mounts a device, and what it expects to find there.
 *
 * The root of the resource ID is MU_VOLUME_ROOTS/ID. A directory of the service, such as /var/www,
 * is ROOT/MU_VOLUME_DATA/var/www.
 *
 * Invariant: the file ROOT/MU_VOLUME_COMPLETE exists only after all data has been written. */

#define MU_VOLUME_TYPE "ext4"
#define MU_VOLUME_ROOTS "/run/muster-volumes"
#define MU_VOLUME_DATA "data"
#define MU_VOLUME_COMPLETE "complete"

/* The file systems that need no device, as an extended pattern of fnmatch(3). */
#define MU_VOLUME_NETWORK_TYPES \
    "@(nfs|nfs4|cifs|smb3|ceph|gfs2|ocfs2|lustre|gpfs|beegfs|9p|" \
    "virtiofs|fuse.@(glusterfs|ceph*|sshfs|mfs|s3fs|juicefs|rclone))"

#endif /* MU_AGENTS_VOLUME_LAYOUT_H */
