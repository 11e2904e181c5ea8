/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/web/server.h"

#include <errno.h>
#include <gnutls/gnutls.h>
#include <netdb.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "base/span.h"
#include "base/text.h"
#include "daemon/web/rate.h"
#include "sys/clock.h"
#include "sys/thread.h"

enum {
    CONNECTIONS_COUNT_MAX = MU_WEB_SERVER_CONNECTIONS_MAX,
    /* MHD_HTTP_CONTENT_TOO_LARGE needs libmicrohttpd 0.9.74. */
    HTTP_CONTENT_TOO_LARGE = 413,
    STILL_S = 30,               /* Nothing moves on a connection. */
    REQUEST_MS = 20 * 1000,     /* From the first byte of a request to its last. */
    ANSWER_MS = 15 * 60 * 1000, /* From there to the last byte of its answer. */
    MEMORY_SIZE = 16 * 1024,    /* For the head of a request. */
    STACK_SIZE = 256 * 1024,
    BODIES_SIZE_MAX = 8 << 20, /* Of all large bodies together. */
    REQUESTS_BURST = 200,
    REQUESTS_PER_MINUTE = 1200,
};

/* One connection, with its deadline. */
struct connection_slot {
    int fd; /* -1: free. */
    int64_t deadline_ms;
    uint64_t number; /* Grows with each connection; 0: it has been evicted. */
    char address[MU_WEB_RATE_KEY_SIZE];
};

struct mu_web_server {
    struct mu_web_server_options options;
    struct MHD_Daemon *daemon;
    pthread_mutex_t lock; /* Protects the following fields. */
    struct connection_slot places[CONNECTIONS_COUNT_MAX];
    uint64_t accepted_count;
    size_t bodies_size;
    struct mu_web_rate rate;
};

/* The body of an incoming request. */
struct body_buffer {
    size_t size;
    size_t size_max;
    size_t reserved_size; /* Its share of BODIES_SIZE_MAX. */
    bool is_too_long;
    bool is_over_budget;
    char body[]; /* Of 'size_max' bytes and a NUL. */
};

/* ---- Deadlines ------------------------------------------------------------------ */

static void
deadline_set(struct MHD_Connection *connection, int64_t after_ms)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
    struct connection_slot *place = info ? info->socket_context : NULL;

    if (place) {
        __atomic_store_n(&place->deadline_ms,
                         after_ms < 0 ? INT64_MAX : mu_clock_now().ms + after_ms, __ATOMIC_RELAXED);
    }
}

static void
client_address_format(struct MHD_Connection *connection, char *text, size_t size)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
    socklen_t length = info && info->client_addr->sa_family == AF_INET6
                           ? sizeof(struct sockaddr_in6)
                           : sizeof(struct sockaddr_in);

    if (!info || getnameinfo(info->client_addr, length, text, (socklen_t)size, NULL, 0,
                             NI_NUMERICHOST) != 0) {
        mu_text_format(text, size, "unknown");
    }
}

/* Keeps half of the places free, because a closed connection holds its place until its
 * thread has exited. The caller has the lock. */
static void
connections_evict(struct mu_web_server *server)
{
    struct connection_slot *open[CONNECTIONS_COUNT_MAX];
    struct connection_slot *victim = NULL;
    unsigned count = 0;
    unsigned most = 0;

    for (unsigned i = 0; i < CONNECTIONS_COUNT_MAX; i++) {
        if (server->places[i].fd >= 0 && server->places[i].number != 0) {
            open[count++] = &server->places[i];
        }
    }
    for (unsigned i = 0; count > server->options.connections_count_max / 2 && i < count; i++) {
        unsigned same = 0;

        for (unsigned k = 0; k < count; k++) {
            same += strcmp(open[k]->address, open[i]->address) == 0;
        }
        if (!victim || same > most || (same == most && open[i]->number < victim->number)) {
            victim = open[i];
            most = same;
        }
    }
    if (victim) {
        victim->number = 0;
        (void)shutdown(victim->fd, SHUT_RDWR);
    }
}

/* Applies the system's crypto policy, without the obsolete versions of TLS. libmicrohttpd 0.9 has
 * no option that appends to that policy. */
static bool
crypto_policy_apply(struct MHD_Connection *connection)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_GNUTLS_SESSION);

    return info && gnutls_set_default_priority_append(
                       info->tls_session, "-VERS-SSL3.0:-VERS-TLS1.0:-VERS-TLS1.1", NULL, 0) == 0;
}

static void
on_connection_change(void *user, struct MHD_Connection *connection, void **context,
                     enum MHD_ConnectionNotificationCode code)
{
    struct mu_web_server *server = user;
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
    int fd = info ? info->connect_fd : -1;

    if (code == MHD_CONNECTION_NOTIFY_STARTED && server->options.certificate &&
        !crypto_policy_apply(connection)) {
        (void)shutdown(fd, SHUT_RDWR);
    }
    (void)pthread_mutex_lock(&server->lock);
    if (code == MHD_CONNECTION_NOTIFY_CLOSED) {
        if (*context) {
            ((struct connection_slot *)*context)->fd = -1;
        }
    } else {
        for (unsigned i = 0; i < CONNECTIONS_COUNT_MAX && !*context; i++) {
            struct connection_slot *place = &server->places[i];

            if (place->fd < 0 && fd >= 0) {
                place->fd = fd;
                place->deadline_ms = mu_clock_now().ms + REQUEST_MS;
                place->number = ++server->accepted_count;
                client_address_format(connection, place->address, sizeof(place->address));
                *context = place;
            }
        }
        if (server->options.is_vital) {
            connections_evict(server);
        }
    }
    (void)pthread_mutex_unlock(&server->lock);
}

/* Ends connections that are over their time, however busy they look. */
static void *
timeout_thread_run(void *user)
{
    const struct timespec pause = {.tv_sec = 1};
    struct mu_web_server *server = user;

    for (;;) {
        int64_t now_ms = mu_clock_now().ms;

        (void)pthread_mutex_lock(&server->lock);
        for (unsigned i = 0; i < CONNECTIONS_COUNT_MAX; i++) {
            const struct connection_slot *place = &server->places[i];

            if (place->fd >= 0 &&
                __atomic_load_n(&place->deadline_ms, __ATOMIC_RELAXED) <= now_ms) {
                (void)shutdown(place->fd, SHUT_RDWR);
            }
        }
        (void)pthread_mutex_unlock(&server->lock);
        (void)nanosleep(&pause, NULL);
    }
    return NULL;
}

/* ---- Requests ------------------------------------------------------------------- */

static enum MHD_Result
refuse(const struct mu_web_request *request, unsigned status, const char *why)
{
    char *text = strdup(why);

    return mu_web_server_answer(request, &(struct mu_web_answer){.status = status,
                                                                 .type = "text/plain",
                                                                 .text = text,
                                                                 .size = text ? strlen(text) : 0});
}

static bool
is_request_allowed(struct mu_web_server *server, const char *address)
{
    bool may;

    (void)pthread_mutex_lock(&server->lock);
    may = mu_web_rate_take_token(&server->rate, address, mu_clock_now().ms);
    (void)pthread_mutex_unlock(&server->lock);
    return may;
}

/* Pages of a large allocation that the body does not fill use no memory. */
static struct body_buffer *
body_new(const struct mu_web_server *server, const struct mu_web_request *request)
{
    const struct mu_web_server_options *options = &server->options;
    size_t size_max = options->body_size_max ? options->body_size_max(options->context, request)
                                             : MU_WEB_SERVER_BODY_SIZE;
    struct body_buffer *body_buffer = calloc(1, sizeof(*body_buffer) + size_max + 1);

    if (body_buffer) {
        body_buffer->size_max = size_max;
    }
    return body_buffer;
}

/* A small body needs no reservation, so large ones cannot keep a user from acting. */
static bool
body_memory_reserve(struct mu_web_server *server, struct body_buffer *body_buffer, size_t size)
{
    size_t wanted = size > MU_WEB_SERVER_BODY_SIZE ? size : 0;
    bool is_reserved;

    (void)pthread_mutex_lock(&server->lock);
    is_reserved = server->bodies_size - body_buffer->reserved_size + wanted <= BODIES_SIZE_MAX;
    if (is_reserved) {
        server->bodies_size = server->bodies_size - body_buffer->reserved_size + wanted;
        body_buffer->reserved_size = wanted;
    }
    (void)pthread_mutex_unlock(&server->lock);
    return is_reserved;
}

/* Reserves the announced size at once, so that bodies do not each get half of what they need. */
static void
body_append(struct mu_web_server *server, const struct mu_web_request *request,
            struct body_buffer *body_buffer, struct mu_span data)
{
    const char *length =
        MHD_lookup_connection_value(request->connection, MHD_HEADER_KIND, "Content-Length");
    uint64_t size = length ? strtoull(length, NULL, 10) : 0;

    if (body_buffer->size_max == 0 || body_buffer->is_too_long || body_buffer->is_over_budget) {
        return;
    }
    size = size > body_buffer->size + data.size ? size : body_buffer->size + data.size;
    body_buffer->is_too_long = size > body_buffer->size_max;
    body_buffer->is_over_budget =
        !body_buffer->is_too_long && !body_memory_reserve(server, body_buffer, (size_t)size);
    if (!body_buffer->is_too_long && !body_buffer->is_over_budget) {
        memcpy(body_buffer->body + body_buffer->size, data.data, data.size);
        body_buffer->size += data.size;
    }
}

static enum MHD_Result
body_deliver(struct mu_web_server *server, const struct mu_web_request *request,
             const struct body_buffer *body_buffer)
{
    const struct mu_web_server_options *options = &server->options;
    char text[160];

    if (body_buffer->is_too_long) {
        mu_text_format(text, sizeof(text),
                       "request too large: the limit is %zu KiB; nothing was changed; use the "
                       "muster command on a node\n",
                       body_buffer->size_max / 1024);
        return refuse(request, HTTP_CONTENT_TOO_LARGE, text);
    }
    if (body_buffer->is_over_budget) {
        return refuse(request, MHD_HTTP_SERVICE_UNAVAILABLE,
                      "the server is busy with other large requests; nothing was changed; try "
                      "again later\n");
    }
    if (!(options->is_vital && options->is_vital(request->path)) &&
        !(options->is_exempt && options->is_exempt(options->context, request)) &&
        !is_request_allowed(server, request->address)) {
        return refuse(request, MHD_HTTP_TOO_MANY_REQUESTS, "too many requests; try again later\n");
    }
    return options->handle(options->context, request);
}

/* Called for the head, for each part of the body, and at the end. */
static enum MHD_Result
/* NOLINTNEXTLINE(readability-function-size): the library's type. */
on_request(void *user, struct MHD_Connection *connection, const char *path, const char *method,
           const char *version, const char *data, size_t *size, void **context)
{
    struct mu_web_server *server = user;
    struct mu_web_request request = {connection, method, path, "", ""};
    struct body_buffer *body_buffer = *context;

    (void)version;
    if (!body_buffer) {
        deadline_set(connection, REQUEST_MS);
        *context = body_new(server, &request);
        return *context ? MHD_YES : MHD_NO;
    }
    if (*size > 0) {
        body_append(server, &request, body_buffer,
                    (struct mu_span){(const unsigned char *)data, *size});
        *size = 0;
        return MHD_YES;
    }
    deadline_set(connection, ANSWER_MS);
    client_address_format(connection, request.address, sizeof(request.address));
    request.body = body_buffer->body;
    return body_deliver(server, &request, body_buffer);
}

static void
on_request_completed(void *user, struct MHD_Connection *connection, void **context,
                     enum MHD_RequestTerminationCode code)
{
    struct body_buffer *body_buffer = *context;

    (void)code;
    if (body_buffer) {
        (void)body_memory_reserve(user, body_buffer, 0);
        explicit_bzero(body_buffer->body, body_buffer->size); /* It may be a password. */
        free(body_buffer);
        *context = NULL;
    }
    /* The connection may be idle for STILL_S before the next request. */
    deadline_set(connection, STILL_S * 1000 + REQUEST_MS);
}

void
mu_web_server_clear_deadline(const struct mu_web_request *request)
{
    deadline_set(request->connection, -1);
}

enum MHD_Result
mu_web_server_send(const struct mu_web_request *request, struct MHD_Response *response,
                   const struct mu_web_answer *answer)
{
    enum MHD_Result result;

    (void)MHD_add_response_header(response, "Content-Type", answer->type);
    (void)MHD_add_response_header(response, "Cache-Control",
                                  answer->is_immutable ? "max-age=31536000, immutable"
                                                       : "no-store");
    (void)MHD_add_response_header(response, "X-Content-Type-Options", "nosniff");
    for (unsigned i = 0; answer->headers && answer->headers[i]; i += 2) {
        (void)MHD_add_response_header(response, answer->headers[i], answer->headers[i + 1]);
    }
    result = MHD_queue_response(request->connection, answer->status, response);
    MHD_destroy_response(response);
    return result;
}

enum MHD_Result
mu_web_server_answer(const struct mu_web_request *request, const struct mu_web_answer *answer)
{
    struct MHD_Response *response = MHD_create_response_from_buffer(
        answer->text ? answer->size : 0, answer->text,
        answer->text ? MHD_RESPMEM_MUST_FREE : MHD_RESPMEM_PERSISTENT);

    if (!response) {
        free(answer->text);
        return MHD_NO;
    }
    return mu_web_server_send(request, response, answer);
}

/* ---- Life ----------------------------------------------------------------------- */

/* Parses and resolves ADDRESS:PORT. Returns null if it is invalid. */
static struct addrinfo *
address_read(const char *text)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM,
                                   .ai_flags = AI_PASSIVE | AI_NUMERICHOST | AI_NUMERICSERV};
    struct addrinfo *found = NULL;
    const char *colon = strrchr(text, ':');
    char host[64];

    if (!colon || colon == text ||
        !mu_text_format(host, sizeof(host), "%.*s", (int)(colon - text), text)) {
        return NULL;
    }
    if (host[0] == '[' && host[strlen(host) - 1] == ']') {
        host[strlen(host) - 1] = '\0';
        memmove(host, host + 1, strlen(host));
    }
    return getaddrinfo(host, colon + 1, &hints, &found) == 0 ? found : NULL;
}

bool
mu_web_server_is_loopback(const char *address)
{
    struct addrinfo *found = address_read(address);
    bool is_local = false;

    if (found && found->ai_family == AF_INET) {
        const struct sockaddr_in *in = (const void *)found->ai_addr;

        is_local = ntohl(in->sin_addr.s_addr) >> 24 == 127;
    } else if (found && found->ai_family == AF_INET6) {
        const struct sockaddr_in6 *in = (const void *)found->ai_addr;

        is_local = IN6_IS_ADDR_LOOPBACK(&in->sin6_addr);
    }
    if (found) {
        freeaddrinfo(found);
    }
    return is_local;
}

static int
listen_at(const char *text, struct mu_errbuf *err)
{
    const int yes = 1;
    struct addrinfo *at = address_read(text);
    int fd;
    int error = 0;

    if (!at) {
        mu_errbuf_set(err,
                      "invalid address \"%s\": expected a numeric "
                      "ADDRESS:PORT, such as 0.0.0.0:9664 or [::]:9664",
                      text);
        return -EINVAL;
    }
    fd = socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes)) < 0 ||
        bind(fd, at->ai_addr, at->ai_addrlen) < 0 || listen(fd, SOMAXCONN) < 0) {
        error = -errno;
        mu_errbuf_set(err, "cannot listen on %s: %s", text, strerror(-error));
    }
    freeaddrinfo(at);
    if (error && fd >= 0) {
        (void)close(fd);
    }
    return error ? error : fd;
}

static struct MHD_Daemon *
microhttpd_start(struct mu_web_server *server, int fd)
{
    const struct mu_web_server_options *options = &server->options;
    struct MHD_OptionItem tls[] = {
        {MHD_OPTION_HTTPS_MEM_CERT, 0, options->certificate},
        {MHD_OPTION_HTTPS_MEM_KEY, 0, options->key},
        {MHD_OPTION_END, 0, NULL},
    };
    unsigned flags = MHD_USE_THREAD_PER_CONNECTION | MHD_USE_INTERNAL_POLLING_THREAD |
                     MHD_USE_POLL | MHD_USE_ITC;

    if (!options->certificate) {
        tls[0].option = MHD_OPTION_END;
    } else {
        flags |= MHD_USE_TLS;
    }
    return MHD_start_daemon(
        flags, 0, NULL, NULL, on_request, server, MHD_OPTION_LISTEN_SOCKET, fd,
        MHD_OPTION_CONNECTION_LIMIT, options->connections_count_max,
        MHD_OPTION_PER_IP_CONNECTION_LIMIT,
        options->is_vital ? 0 : options->connections_count_max * 3 / 4,
        MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)STILL_S, MHD_OPTION_CONNECTION_MEMORY_LIMIT,
        (size_t)MEMORY_SIZE, MHD_OPTION_THREAD_STACK_SIZE, (size_t)STACK_SIZE,
        MHD_OPTION_NOTIFY_CONNECTION, on_connection_change, server, MHD_OPTION_NOTIFY_COMPLETED,
        on_request_completed, server, MHD_OPTION_ARRAY, tls, MHD_OPTION_END);
}

int
mu_web_server_new(const struct mu_web_server_options *options, struct mu_web_server **ret_server,
                  struct mu_errbuf *err)
{
    struct mu_web_server *server = calloc(1, sizeof(*server));
    int fd = server ? listen_at(options->address, err) : -ENOMEM;

    if (fd < 0) {
        free(server);
        return fd;
    }
    server->options = *options;
    server->rate.tokens_max = REQUESTS_BURST;
    server->rate.tokens_per_minute = REQUESTS_PER_MINUTE;
    for (unsigned i = 0; i < CONNECTIONS_COUNT_MAX; i++) {
        server->places[i].fd = -1;
    }
    (void)pthread_mutex_init(&server->lock, NULL);
    server->daemon = microhttpd_start(server, fd);
    if (!server->daemon ||
        mu_thread_start(timeout_thread_run, server, MU_THREAD_STACK_NORMAL) != 0) {
        mu_errbuf_set(err, "cannot start the HTTP server on %s%s", options->address,
                      options->certificate ? "; check that the key matches the "
                                             "certificate"
                                           : "");
        if (server->daemon) {
            MHD_stop_daemon(server->daemon);
        }
        free(server);
        return -EIO;
    }
    *ret_server = server;
    return 0;
}
