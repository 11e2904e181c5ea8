/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_LINK_RESOLVER_H
#define MU_DAEMON_LINK_RESOLVER_H

/* Resolver: resolves host names on threads, and remembers their addresses.
 *
 * Invariant: a name keeps its addresses while it cannot be resolved, so that a name server
 * that fails does not cut off nodes. */

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"
#include "sys/loop.h"

enum { MU_RESOLVER_ADDRESSES_MAX = 4 };

union mu_resolver_address {
    struct sockaddr any;
    struct sockaddr_in v4;
    struct sockaddr_in6 v6;
};

struct mu_resolver_host {
    char name[MU_NAME_SIZE_MAX];
    union mu_resolver_address addresses[MU_RESOLVER_ADDRESSES_MAX]; /* Without a port. */
    uint32_t count;
    uint32_t first; /* The address to try first, modulo 'count'. The caller may change it. */
    int error;      /* Of the newest getaddrinfo(). */
    bool is_pending;
};

struct mu_resolver;

/* A host has ceased to be pending. */
typedef void mu_resolver_function(void *user, const struct mu_resolver_host *host);

/* Returns null, and sets errno, on failure. */
struct mu_resolver *mu_resolver_new(struct mu_loop *loop, mu_resolver_function *function,
                                    void *user);

/* Null is accepted. */
void mu_resolver_free(struct mu_resolver *resolver);

/* Returns the host 'name', which lives as long as the resolver. Unless the name is an address,
 * the host is pending and has the addresses of its previous lookup. */
struct mu_resolver_host *mu_resolver_lookup(struct mu_resolver *resolver, const char *name);

#endif /* MU_DAEMON_LINK_RESOLVER_H */
