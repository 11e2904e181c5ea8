/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "client/connection.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "sys/clock.h"
#include "sys/frame.h"

#define RING_CONF "/etc/corosync/corosync.conf"

enum {
    JOIN_MS = 20000, /* A node that starts is in the cluster by then. */
    JOIN_PAUSE_MS = 50,
};

/* An event that arrived while waiting for a response. */
struct waiting_event {
    struct waiting_event *next;
    char *json;
};

struct mu_connection {
    int fd;
    struct mu_frame_reader reader;
    struct waiting_event *events; /* Oldest first. */
};

static const char reconnect_hint[] =
    "check \"systemctl status musterd\" and \"journalctl -u musterd\"";

/* ---- Deadlines ----------------------------------------------------------- */

static int64_t
now_ms(void)
{
    return mu_clock_monotonic_us() / 1000;
}

/* Negative timeouts are for ever. */
static int64_t
deadline_from_timeout(int64_t timeout_ms)
{
    return timeout_ms < 0 ? INT64_MAX : now_ms() + timeout_ms;
}

/* Waits for 'events' on the connection. 0, -ETIMEDOUT or another errno. */
static int
poll_until_deadline(const struct mu_connection *connection, short events, int64_t deadline_ms)
{
    for (;;) {
        struct pollfd poll_fd = {.fd = connection->fd, .events = events};
        int64_t left_ms = 60000;
        int rc;

        if (deadline_ms != INT64_MAX && deadline_ms - now_ms() < left_ms) {
            left_ms = deadline_ms - now_ms();
        }
        rc = poll(&poll_fd, 1, left_ms < 0 ? 0 : (int)left_ms);
        if (rc > 0) {
            return 0;
        }
        if (rc < 0 && errno != EINTR) {
            return -errno;
        }
        if (rc == 0 && deadline_ms != INT64_MAX && now_ms() >= deadline_ms) {
            return -ETIMEDOUT;
        }
    }
}

/* ---- Connecting ---------------------------------------------------------- */

static int
connect_error_explain(int error, const char *path, struct mu_errbuf *err)
{
    if (error == -ENOENT && access(RING_CONF, F_OK) < 0) {
        mu_errbuf_set(err, "this machine is not part of a cluster (" RING_CONF " "
                           "does not exist); run \"muster cluster init\" to "
                           "create a cluster, or \"muster cluster join\" to "
                           "join one");
    } else if (error == -ENOENT || error == -ECONNREFUSED) {
        mu_errbuf_set(err,
                      "musterd is not running on this node (cannot connect to "
                      "\"%s\"); run \"systemctl start musterd\"; if it keeps failing, see "
                      "DAEMON CANNOT START in muster-recovery(7)",
                      path);
    } else if (error == -EACCES || error == -EPERM) {
        mu_errbuf_set(err, "permission denied: connecting to musterd requires "
                           "root or the group \"muster\"");
    } else {
        mu_errbuf_set(err, "cannot connect to musterd at \"%s\": %s", path, strerror(-error));
    }
    return error;
}

static int
connect_with_retry(struct mu_connection *connection, const struct sockaddr_un *address,
                   int64_t deadline_ms)
{
    while (connect(connection->fd, (const struct sockaddr *)address, sizeof(*address)) < 0) {
        struct timespec pause = {.tv_nsec = 10 * 1000000L};

        if (errno == EINTR) {
            continue;
        }
        if (errno != EAGAIN) {
            return -errno;
        }
        /* The queue of the listener is full; there is nothing to poll. */
        if (now_ms() >= deadline_ms) {
            return -ETIMEDOUT;
        }
        nanosleep(&pause, NULL);
    }
    return 0;
}

static int (*open_hook)(struct mu_errbuf *err);

void
mu_connection_set_open_hook(int (*hook)(struct mu_errbuf *err))
{
    open_hook = hook;
}

int
mu_connection_open(const char *path, int64_t timeout_ms, struct mu_connection **ret_connection,
                   struct mu_errbuf *err)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct mu_connection *connection;
    int error = open_hook ? open_hook(err) : 0;

    if (error) {
        return error;
    }
    if (!path) {
        path = getenv("MUSTER_SOCKET");
    }
    if (!path || path[0] == '\0') {
        path = MU_FRAME_SOCKET_PATH;
    }
    if (strlen(path) >= sizeof(address.sun_path)) {
        return connect_error_explain(-ENAMETOOLONG, path, err);
    }
    memcpy(address.sun_path, path, strlen(path));
    connection = calloc(1, sizeof(*connection));
    if (!connection) {
        return connect_error_explain(-ENOMEM, path, err);
    }
    mu_frame_reader_init(&connection->reader, MU_FRAME_RESPONSE_SIZE_MAX);
    connection->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    error = connection->fd < 0
                ? -errno
                : connect_with_retry(connection, &address, deadline_from_timeout(timeout_ms));
    if (error) {
        mu_connection_close(connection);
        return connect_error_explain(error, path, err);
    }
    *ret_connection = connection;
    return 0;
}

int
mu_connection_adopt(int fd, struct mu_connection **ret_connection)
{
    struct mu_connection *connection = calloc(1, sizeof(*connection));
    int flags = fcntl(fd, F_GETFL);

    if (!connection || flags < 0 || fcntl(fd, F_SETFL, flags | O_NONBLOCK) < 0) {
        int error = connection ? -errno : -ENOMEM;

        free(connection);
        (void)close(fd);
        return error;
    }
    mu_frame_reader_init(&connection->reader, MU_FRAME_RESPONSE_SIZE_MAX);
    connection->fd = fd;
    *ret_connection = connection;
    return 0;
}

/* ---- Requests and events ------------------------------------------------- */

static int
io_error_explain(int error, struct mu_errbuf *err)
{
    if (error == -ETIMEDOUT) {
        mu_errbuf_set(err, "timed out waiting for musterd; %s", reconnect_hint);
    } else if (error == -ECONNRESET) {
        mu_errbuf_set(err, "musterd closed the connection; %s", reconnect_hint);
    } else if (error == -EBADMSG || error == -E2BIG) {
        mu_errbuf_set(err, "invalid response from musterd; check that musterd "
                           "and this program are the same version");
    } else {
        mu_errbuf_set(err, "lost the connection to musterd: %s", strerror(-error));
    }
    return error;
}

/* Sends everything. -ECONNRESET when the daemon closed; it might have sent the reason first. */
static int
send_all(struct mu_connection *connection, const void *data, size_t size, int64_t deadline_ms)
{
    const unsigned char *bytes = data;

    while (size > 0) {
        ssize_t count = send(connection->fd, bytes, size, MSG_NOSIGNAL);
        int error = 0;

        if (count >= 0) {
            bytes += count;
            size -= (size_t)count;
        } else if (errno == EAGAIN) {
            error = poll_until_deadline(connection, POLLOUT, deadline_ms);
        } else if (errno == EPIPE) {
            error = -ECONNRESET;
        } else if (errno != EINTR) {
            error = -errno;
        }
        if (error) {
            return error;
        }
    }
    return 0;
}

/* Takes the next frame of any kind; borrowed until the next call. */
static int
frame_next(struct mu_connection *connection, int64_t deadline_ms, struct mu_frame *ret_frame)
{
    int rc;

    while ((rc = mu_frame_reader_next(&connection->reader, ret_frame)) == 0) {
        size_t space;
        unsigned char *data = mu_frame_reader_space(&connection->reader, &space);
        ssize_t count;

        if (!data) {
            return -ENOMEM;
        }
        count = recv(connection->fd, data, space, 0);
        if (count > 0) {
            mu_frame_reader_add(&connection->reader, (size_t)count);
        } else if (count == 0) {
            return -ECONNRESET;
        } else if (errno == EAGAIN) {
            int error = poll_until_deadline(connection, POLLIN, deadline_ms);

            if (error) {
                return error;
            }
        } else if (errno != EINTR) {
            return -errno;
        }
    }
    return rc < 0 ? rc : 0;
}

static char *
frame_copy_text(const struct mu_frame *frame)
{
    char *text = malloc(frame->size + 1);

    if (text) {
        memcpy(text, frame->data, frame->size);
        text[frame->size] = '\0';
    }
    return text;
}

static int
event_enqueue(struct mu_connection *connection, const struct mu_frame *frame)
{
    struct waiting_event **place = &connection->events;
    struct waiting_event *event = calloc(1, sizeof(*event));

    if (event) {
        event->json = frame_copy_text(frame);
    }
    if (!event || !event->json) {
        free(event);
        return -ENOMEM;
    }
    while (*place) {
        place = &(*place)->next;
    }
    *place = event;
    return 0;
}

/* Waits for a frame of 'kind'; events are kept unless they are wanted. */
static int
frame_wait(struct mu_connection *connection, enum mu_frame_kind kind, int64_t deadline_ms,
           struct mu_connection_reply *ret_reply, struct mu_errbuf *err)
{
    for (;;) {
        struct mu_frame frame;
        char *json;
        int error = frame_next(connection, deadline_ms, &frame);

        if (!error && frame.kind == MU_FRAME_REFUSAL) {
            mu_errbuf_set(err, "musterd refused the connection: %.*s",
                          (int)(frame.size < 400 ? frame.size : 400), (const char *)frame.data);
            return -EACCES;
        }
        if (!error && frame.kind == kind) {
            json = frame_copy_text(&frame);
            if (json) {
                *ret_reply = (struct mu_connection_reply){json, frame.size};
                return 0;
            }
            error = -ENOMEM;
        } else if (!error && frame.kind == MU_FRAME_EVENT) {
            error = event_enqueue(connection, &frame);
        } else if (!error) {
            error = -EBADMSG;
        }
        if (error) {
            return io_error_explain(error, err);
        }
    }
}

int
mu_connection_request_bytes(struct mu_connection *connection, const char *json, int64_t timeout_ms,
                            struct mu_connection_reply *ret_reply, struct mu_errbuf *err)
{
    unsigned char header[MU_FRAME_HEADER_SIZE];
    int64_t deadline_ms = deadline_from_timeout(timeout_ms);
    size_t size = strlen(json);
    int error;

    if (size > MU_FRAME_REQUEST_SIZE_MAX) {
        mu_errbuf_set(err,
                      "the request is too large: %zu bytes, but musterd "
                      "accepts at most %d",
                      size, MU_FRAME_REQUEST_SIZE_MAX);
        return -E2BIG;
    }
    mu_frame_encode_header(header, MU_FRAME_REQUEST, (uint32_t)size);
    error = send_all(connection, header, sizeof(header), deadline_ms);
    if (!error) {
        error = send_all(connection, json, size, deadline_ms);
    }
    /* A refused client finds the reason in the response. */
    if (error && error != -ECONNRESET) {
        return io_error_explain(error, err);
    }
    return frame_wait(connection, MU_FRAME_RESPONSE, deadline_ms, ret_reply, err);
}

int
mu_connection_request(struct mu_connection *connection, const char *json, int64_t timeout_ms,
                      char **ret_json, struct mu_errbuf *err)
{
    struct mu_connection_reply reply = {0};
    int error = mu_connection_request_bytes(connection, json, timeout_ms, &reply, err);

    if (!error) {
        *ret_json = reply.data;
    }
    return error;
}

/* The daemon refuses because it has not joined the cluster yet, and expects to do so
 * within seconds. */
static bool
is_daemon_joining(const json_t *answer)
{
    return json_is_true(json_object_get(json_object_get(answer, "error"), "soon"));
}

int
mu_connection_request_json(struct mu_connection *connection, const json_t *request,
                           int64_t timeout_ms, json_t **ret_answer, struct mu_errbuf *err)
{
    const struct timespec pause = {.tv_nsec = JOIN_PAUSE_MS * 1000000L};
    int64_t left_ms = timeout_ms < 0 || timeout_ms > JOIN_MS ? (int64_t)JOIN_MS : timeout_ms;
    char *text = json_dumps(request, JSON_COMPACT);
    json_t *answer = NULL;
    int error = 0;

    if (!text) {
        mu_errbuf_set(err, "the input is not valid UTF-8");
        return -EINVAL;
    }
    for (;;) {
        char *received = NULL;

        error = mu_connection_request(connection, text, timeout_ms, &received, err);
        answer = error ? NULL : json_loads(received, JSON_ALLOW_NUL, NULL);
        free(received);
        if (error || left_ms <= 0 || !is_daemon_joining(answer)) {
            break;
        }
        json_decref(answer);
        (void)nanosleep(&pause, NULL);
        left_ms -= JOIN_PAUSE_MS;
    }
    free(text);
    if (!error && !answer) {
        mu_errbuf_set(err, "invalid response from musterd; compare versions "
                           "with \"muster version\"");
        error = -EPROTO;
    }
    if (!error) {
        *ret_answer = answer;
    }
    return error;
}

int
mu_connection_next_event(struct mu_connection *connection, int64_t timeout_ms, char **ret_json,
                         struct mu_errbuf *err)
{
    struct waiting_event *event = connection->events;
    struct mu_connection_reply reply = {0};
    int error;

    if (event) {
        connection->events = event->next;
        *ret_json = event->json;
        free(event);
        return 0;
    }
    error = frame_wait(connection, MU_FRAME_EVENT, deadline_from_timeout(timeout_ms), &reply, err);
    if (!error) {
        *ret_json = reply.data;
    }
    return error;
}

int
mu_connection_get_fd(const struct mu_connection *connection)
{
    return connection->fd;
}

void
mu_connection_close(struct mu_connection *connection)
{
    if (!connection) {
        return;
    }
    if (connection->fd >= 0) {
        close(connection->fd);
    }
    while (connection->events) {
        struct waiting_event *event = connection->events;

        connection->events = event->next;
        free(event->json);
        free(event);
    }
    mu_frame_reader_done(&connection->reader);
    free(connection);
}
