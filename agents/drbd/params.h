/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_DRBD_PARAMS_H
#define MU_AGENTS_DRBD_PARAMS_H

/* Params: validates the parameters, and derives DRBD's configuration from them. Pure.
 *
 * Invariant: a valid value needs no escaping in a resource file or in a shell command. */

#include "agents/drbd/policy.h"
#include "base/arena.h"
#include "base/errbuf.h"
#include "base/ip.h"

#define MU_DRBD_RUN_DIRECTORY "/run/muster-drbd"

/* The values as they are configured; null if missing. */
struct mu_drbd_settings {
    const char *id;   /* Of the primitive. */
    const char *node; /* The cluster's name for this node. */
    const char *resource;
    const char *disk; /* "DEVICE", or "NODE=DEVICE NODE=DEVICE". */
    const char *minor;
    const char *port;
    const char *hosts;
    const char *secret;
};

struct mu_drbd_params {
    const char *id;
    const char *node;
    const char *peer;     /* Null if this node is not one of the hosts. */
    const char *resource; /* Null if it or the minor is invalid. */
    const char *disk;     /* Of this node. */
    const char *secret;
    int minor;
    int port;
    struct mu_ip address;
    struct mu_ip peer_address;
};

/* Options of drbdsetup, as "--NAME=VALUE". */
#define MU_DRBD_DISK_OPTIONS \
    "--fencing=resource-and-stonith", "--on-io-error=detach", "--resync-rate=20M", \
        "--c-min-rate=10M", "--c-fill-target=1M"
#define MU_DRBD_NET_OPTIONS \
    "--protocol=C", "--cram-hmac-alg=sha256", "--verify-alg=sha256", "--ping-int=3", \
        "--ping-timeout=30", "--connect-int=5"

/* A value for each of the two nodes. */
struct mu_drbd_pairs {
    const char *nodes[2];
    const char *values[2];
};

/* Parses "NODE=VALUE NODE=VALUE". Accepts null, as invalid. */
bool mu_drbd_params_parse_pairs(struct mu_arena *arena, const char *text,
                                struct mu_drbd_pairs *ret_pairs);

/* Returns the device of 'node' in a value of the parameter disk, or null if it is invalid. */
const char *mu_drbd_params_find_disk(struct mu_arena *arena, const char *text, const char *node);

/* Sets 'id', 'node', 'resource' and 'minor' also if another value is invalid: a stop needs them. */
bool mu_drbd_params_parse(struct mu_arena *arena, const struct mu_drbd_settings *settings,
                          struct mu_drbd_params *ret_params, struct mu_errbuf *err);

/* Parses the names in the record; null means both nodes. A former peer does not count. */
enum mu_drbd_holders mu_drbd_params_parse_holders(struct mu_arena *arena,
                                                  const struct mu_drbd_params *params,
                                                  const char *names);

/* Returns "ipv4", 'separator' and "ADDRESS:PORT", or the same for IPv6. */
const char *mu_drbd_params_format_endpoint(struct mu_arena *arena, const struct mu_ip *address,
                                           int port, char separator);

/* Returns the resource file, through which drbdadm finds the handlers in the program 'agent'. */
const char *mu_drbd_params_format_file(struct mu_arena *arena, const struct mu_drbd_params *params,
                                       const char *hostname, const char *agent);

#endif /* MU_AGENTS_DRBD_PARAMS_H */
