/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/web/session.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/field.h"
#include "base/text.h"
#include "client/connection.h"
#include "sys/clock.h"

enum {
    SESSIONS_COUNT_MAX = 16,
    SILENCE_MS = 30 * 60 * 1000,
    SESSION_MS = 12 * 60 * 60 * 1000,
    CONNECT_MS = 5 * 1000,
    LOGIN_MS = 60 * 1000,
    ANSWER_MS = 700 * 1000, /* A move may take ten minutes. */
    SECRET_BYTES = 23,      /* Two letters each. */
};

struct session {
    struct mu_connection *process; /* Null: the place is free. */
    struct mu_web_user web_user;
    int64_t began_ms;
    int64_t asked_ms;
};

struct mu_web_sessions {
    pthread_mutex_t lock;
    const char *socket;
    struct session sessions[SESSIONS_COUNT_MAX];
};

struct mu_web_sessions *
mu_web_sessions_new(const char *socket)
{
    struct mu_web_sessions *session_table = calloc(1, sizeof(*session_table));

    if (session_table) {
        session_table->socket = socket;
        (void)pthread_mutex_init(&session_table->lock, NULL);
    }
    return session_table;
}

static void
session_end(struct session *session)
{
    mu_connection_close(session->process);
    explicit_bzero(session, sizeof(*session));
}

/* Whether the process at the other end still lives. */
static bool
is_process_alive(const struct session *session)
{
    char byte;
    ssize_t count = recv(mu_connection_get_fd(session->process), &byte, 1, MSG_PEEK | MSG_DONTWAIT);

    return count > 0 || (count < 0 && errno != ECONNRESET);
}

static void
sessions_expire(struct mu_web_sessions *session_table, int64_t now_ms)
{
    for (unsigned i = 0; i < SESSIONS_COUNT_MAX; i++) {
        struct session *session = &session_table->sessions[i];

        if (session->process &&
            (now_ms - session->asked_ms >= SILENCE_MS || now_ms - session->began_ms >= SESSION_MS ||
             !is_process_alive(session))) {
            session_end(session);
        }
    }
}

/* Two secrets are compared to their end, wherever they differ. */
static bool
secrets_equal(const char *a, const char *b)
{
    unsigned difference = 0;

    if (strlen(a) != strlen(b)) {
        return false;
    }
    for (size_t i = 0; a[i]; i++) {
        difference |= (unsigned char)a[i] ^ (unsigned char)b[i];
    }
    return difference == 0;
}

/* The caller has the lock. */
static struct session *
session_find(struct mu_web_sessions *session_table, const char *secret)
{
    sessions_expire(session_table, mu_clock_now().ms);
    for (unsigned i = 0; i < SESSIONS_COUNT_MAX; i++) {
        struct session *session = &session_table->sessions[i];

        if (session->process && secrets_equal(session->web_user.secret, secret)) {
            return session;
        }
    }
    return NULL;
}

static int
secret_make(char secret[MU_WEB_SESSIONS_SECRET_SIZE])
{
    unsigned char bytes[SECRET_BYTES];

    if (getrandom(bytes, sizeof(bytes), 0) != (ssize_t)sizeof(bytes)) {
        return -EIO;
    }
    for (size_t i = 0; i < sizeof(bytes); i++) {
        mu_text_format(secret + 2 * i, 3, "%02x", bytes[i]);
    }
    return 0;
}

/* Frees the least recently used session of the user who has most, unless each has only
 * one. The caller has the lock. */
static struct session *
session_evict(struct mu_web_sessions *session_table)
{
    struct session *victim = NULL;
    unsigned most = 1;

    for (unsigned i = 0; i < SESSIONS_COUNT_MAX; i++) {
        struct session *session = &session_table->sessions[i];
        unsigned count = 0;

        for (unsigned k = 0; k < SESSIONS_COUNT_MAX; k++) {
            count += strcmp(session_table->sessions[k].web_user.name, session->web_user.name) == 0;
        }
        if (count > most || (victim && count == most && session->asked_ms < victim->asked_ms)) {
            victim = session;
            most = count;
        }
    }
    if (victim) {
        session_end(victim);
    }
    return victim;
}

/* Gives the process to a session. -EAGAIN when there are too many. */
static int
session_start(struct mu_web_sessions *session_table, struct mu_connection *process,
              const struct mu_web_user *web_user)
{
    struct session *free_one = NULL;
    int64_t now_ms = mu_clock_now().ms;

    (void)pthread_mutex_lock(&session_table->lock);
    sessions_expire(session_table, now_ms);
    for (unsigned i = 0; i < SESSIONS_COUNT_MAX; i++) {
        if (!session_table->sessions[i].process) {
            free_one = &session_table->sessions[i];
        }
    }
    if (!free_one) {
        free_one = session_evict(session_table);
    }
    if (free_one) {
        *free_one = (struct session){
            .process = process, .web_user = *web_user, .began_ms = now_ms, .asked_ms = now_ms};
    }
    (void)pthread_mutex_unlock(&session_table->lock);
    return free_one ? 0 : -EAGAIN;
}

/* Takes the name out of the answer to a login, or the sentence that refuses it. */
static int
login_response_parse(const char *text, struct mu_web_user *web_user, struct mu_errbuf *err)
{
    json_t *answer = json_loads(text, 0, NULL);
    const json_t *error = json_object_get(answer, "error");
    const char *name = mu_field_text(json_object_get(answer, "result"), "user");
    const char *why = mu_field_text(error, "text");

    if (name) {
        mu_text_format(web_user->name, sizeof(web_user->name), "%s", name);
    } else {
        mu_errbuf_set(err, "%s",
                      why ? why
                          : "invalid response from the login "
                            "service");
    }
    json_decref(answer);
    return name ? 0 : -EACCES;
}

int
mu_web_sessions_log_in(struct mu_web_sessions *session_table, const json_t *request,
                       struct mu_web_user *ret_user, struct mu_errbuf *err)
{
    struct mu_web_user web_user = {0};
    struct mu_connection *process = NULL;
    char *text = json_dumps(request, JSON_COMPACT);
    char *answer = NULL;
    int error =
        text ? mu_connection_open(session_table->socket, CONNECT_MS, &process, err) : -ENOMEM;

    if (!error) {
        error = mu_connection_request(process, text, LOGIN_MS, &answer, err);
    }
    if (error) {
        mu_errbuf_set(err, "the login service is unavailable; on the node, run "
                           "\"systemctl status muster-web-login.socket\"");
    } else {
        error = login_response_parse(answer, &web_user, err);
    }
    if (text) {
        explicit_bzero(text, strlen(text));
    }
    free(text);
    free(answer);
    if (!error && (secret_make(web_user.secret) || secret_make(web_user.guard) ||
                   session_start(session_table, process, &web_user))) {
        mu_errbuf_set(err, "too many sessions; try again later");
        error = -EAGAIN;
    }
    if (error) {
        mu_connection_close(process);
        return error;
    }
    *ret_user = web_user;
    return 0;
}

bool
mu_web_sessions_find(struct mu_web_sessions *session_table, const char *secret,
                     struct mu_web_user *ret_user)
{
    struct session *session;
    bool is_found;

    (void)pthread_mutex_lock(&session_table->lock);
    session = session_find(session_table, secret);
    is_found = session != NULL;
    if (session) {
        session->asked_ms = mu_clock_now().ms;
        *ret_user = session->web_user;
    }
    (void)pthread_mutex_unlock(&session_table->lock);
    return is_found;
}

void
mu_web_sessions_log_out(struct mu_web_sessions *session_table, const struct mu_web_user *web_user)
{
    struct session *session;

    (void)pthread_mutex_lock(&session_table->lock);
    session = session_find(session_table, web_user->secret);
    if (session) {
        session_end(session);
    }
    (void)pthread_mutex_unlock(&session_table->lock);
}

/* Hands 'fd' to the process of a session. */
static int
socket_pass(int to, int fd)
{
    char byte = 0;
    struct iovec bytes = {&byte, 1};
    union {
        struct cmsghdr head;
        char space[CMSG_SPACE(sizeof(int))];
    } control = {0};
    struct msghdr message = {.msg_iov = &bytes,
                             .msg_iovlen = 1,
                             .msg_control = &control,
                             .msg_controllen = sizeof(control)};
    struct cmsghdr *head = CMSG_FIRSTHDR(&message);

    head->cmsg_level = SOL_SOCKET;
    head->cmsg_type = SCM_RIGHTS;
    head->cmsg_len = CMSG_LEN(sizeof(int));
    memcpy(CMSG_DATA(head), &fd, sizeof(fd));
    return sendmsg(to, &message, MSG_NOSIGNAL | MSG_DONTWAIT) == 1 ? 0 : -errno;
}

/* Returns a new socket that is connected to the session's process. */
static int
process_connect(struct mu_web_sessions *session_table, const struct mu_web_user *web_user,
                struct mu_connection **ret_ipc)
{
    int ends[2];
    const struct session *session;
    int error = -ECONNRESET;

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0) {
        return -errno;
    }
    (void)pthread_mutex_lock(&session_table->lock);
    session = session_find(session_table, web_user->secret);
    if (session) {
        error = socket_pass(mu_connection_get_fd(session->process), ends[1]);
    }
    (void)pthread_mutex_unlock(&session_table->lock);
    (void)close(ends[1]);
    if (error) {
        (void)close(ends[0]);
        return error;
    }
    return mu_connection_adopt(ends[0], ret_ipc);
}

int
mu_web_sessions_request(struct mu_web_sessions *session_table, const struct mu_web_user *web_user,
                        const char *request, char **ret_answer, struct mu_errbuf *err)
{
    struct mu_connection *ipc = NULL;
    int error = process_connect(session_table, web_user, &ipc);

    if (!error) {
        error = mu_connection_request(ipc, request, ANSWER_MS, ret_answer, err);
    }
    if (error) {
        mu_errbuf_set(err, "the login session did not respond; if this "
                           "persists, log in again");
    }
    mu_connection_close(ipc);
    return error;
}
