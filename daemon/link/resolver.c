/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/link/resolver.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/index.h"
#include "base/panic.h"
#include "base/text.h"
#include "base/vec.h"
#include "sys/thread.h"

enum { THREADS_MAX = 32, ARENA_SIZE_MAX = 1 << 30 };

struct entry {
    struct mu_resolver_host host;
    struct entry *next; /* In the queue. */
};

/* Entries stay in place. */
struct slot {
    struct entry *entry;
};

struct mu_resolver {
    struct mu_loop *loop;
    mu_resolver_function *function;
    void *user;
    int fds[2]; /* Threads write whole lookups to their own copy of the second. */
    struct mu_arena arena;
    struct mu_index index;
    MU_VEC(struct slot) slots;
    struct entry *queue_first; /* These wait for a thread. */
    struct entry *queue_last;
    uint32_t threads_count;
};

/* A thread shares nothing with the resolver, which it can outlive. */
struct lookup {
    struct mu_resolver_host host;
    uint32_t index;
    int fd;
};

static void
host_resolve(struct mu_resolver_host *host, int flags)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = flags};
    struct addrinfo *found = NULL;

    host->error = getaddrinfo(host->name, NULL, &hints, &found);
    if (host->error) {
        return;
    }
    host->count = 0;
    for (const struct addrinfo *one = found; one && host->count < MU_RESOLVER_ADDRESSES_MAX;
         one = one->ai_next) {
        if (one->ai_addrlen <= sizeof(host->addresses[0])) {
            memcpy(&host->addresses[host->count++], one->ai_addr, one->ai_addrlen);
        }
    }
    freeaddrinfo(found);
}

static void *
lookup_run(void *user)
{
    struct lookup *lookup = user;

    host_resolve(&lookup->host, 0);
    (void)!send(lookup->fd, lookup, sizeof(*lookup), MSG_NOSIGNAL);
    (void)close(lookup->fd);
    free(lookup);
    return NULL;
}

static bool
lookup_start(struct mu_resolver *resolver, const struct mu_resolver_host *host)
{
    struct lookup *lookup = malloc(sizeof(*lookup));

    mu_assert(lookup);
    *lookup = (struct lookup){.host = *host,
                              .index = mu_index_find(&resolver->index, host->name),
                              .fd = fcntl(resolver->fds[1], F_DUPFD_CLOEXEC, 0)};
    if (lookup->fd >= 0 && mu_thread_start(lookup_run, lookup, MU_THREAD_STACK_NORMAL) == 0) {
        resolver->threads_count++;
        return true;
    }
    if (lookup->fd >= 0) {
        (void)close(lookup->fd);
    }
    free(lookup);
    return false;
}

/* Without a thread, an entry waits for the next lookup. */
static void
queued_lookups_start(struct mu_resolver *resolver)
{
    while (resolver->queue_first && resolver->threads_count < THREADS_MAX &&
           lookup_start(resolver, &resolver->queue_first->host)) {
        resolver->queue_first = resolver->queue_first->next;
    }
}

static void
on_result(void *user, int fd, int events)
{
    struct mu_resolver *resolver = user;
    struct lookup lookup;

    (void)events;
    while (recv(fd, &lookup, sizeof(lookup), MSG_DONTWAIT) == (ssize_t)sizeof(lookup)) {
        struct mu_resolver_host *host = &resolver->slots.items[lookup.index].entry->host;

        lookup.host.first = host->first;
        lookup.host.is_pending = false;
        *host = lookup.host;
        resolver->threads_count--;
        resolver->function(resolver->user, host);
    }
    queued_lookups_start(resolver);
}

struct mu_resolver *
mu_resolver_new(struct mu_loop *loop, mu_resolver_function *function, void *user)
{
    struct mu_resolver *resolver = malloc(sizeof(*resolver));
    int error;

    if (!resolver) {
        return NULL;
    }
    *resolver = (struct mu_resolver){.loop = loop, .function = function, .user = user};
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, resolver->fds) < 0) {
        free(resolver);
        return NULL;
    }
    mu_arena_init(&resolver->arena, ARENA_SIZE_MAX);
    mu_index_init(&resolver->index, &resolver->arena);
    error = mu_loop_fd_add(loop, resolver->fds[0], POLLIN, on_result, resolver);
    if (error) {
        mu_resolver_free(resolver);
        errno = -error;
        return NULL;
    }
    return resolver;
}

void
mu_resolver_free(struct mu_resolver *resolver)
{
    if (resolver) {
        mu_loop_fd_remove(resolver->loop, resolver->fds[0]);
        (void)close(resolver->fds[0]);
        (void)close(resolver->fds[1]);
        mu_arena_done(&resolver->arena);
        free(resolver);
    }
}

static struct entry *
entry_get(struct mu_resolver *resolver, const char *name)
{
    char key[MU_NAME_SIZE_MAX];
    struct entry *entry;
    uint32_t index;

    (void)mu_text_format(key, sizeof(key), "%s", name);
    index = mu_index_find(&resolver->index, key);
    if (index != MU_INDEX_NONE) {
        return resolver->slots.items[index].entry;
    }
    entry = mu_arena_new(&resolver->arena, struct entry, 1);
    memcpy(entry->host.name, key, strlen(key) + 1);
    (void)mu_index_add(&resolver->index, entry->host.name, (uint32_t)resolver->slots.count);
    mu_vec_add(&resolver->arena, &resolver->slots)->entry = entry;
    return entry;
}

struct mu_resolver_host *
mu_resolver_lookup(struct mu_resolver *resolver, const char *name)
{
    struct entry *entry = entry_get(resolver, name);

    if (!entry->host.is_pending) {
        host_resolve(&entry->host, AI_NUMERICHOST);
    }
    if (!entry->host.is_pending && entry->host.error) {
        entry->host.is_pending = true;
        entry->next = NULL;
        *(resolver->queue_first ? &resolver->queue_last->next : &resolver->queue_first) = entry;
        resolver->queue_last = entry;
    }
    queued_lookups_start(resolver);
    return &entry->host;
}
