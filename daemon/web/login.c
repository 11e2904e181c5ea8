/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/web/login.h"

#include <errno.h>
#include <jansson.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/errbuf.h"
#include "base/field.h"
#include "base/text.h"
#include "client/connection.h"
#include "daemon/web/account.h"
#include "daemon/web/action.h"
#include "daemon/web/nonce.h"
#include "daemon/web/run.h"
#include "sys/frame.h"
#include "sys/nss.h"

enum {
    LOGIN_SIZE_MAX = 8192,
    REQUEST_SIZE_MAX = MU_WEB_ACTION_REQUEST_SIZE_MAX,
    IDLE_CHECK_MS = 15 * 1000,
    ASK_MS = 10 * 1000,
    RUN_MS = (MU_WEB_LOGIN_REQUEST_S - 20) * 1000,
};

/* One text for every cause, so that it never confirms a password. */
static const char denied[] = "incorrect user name or password, or access "
                             "denied: root cannot log in, and users must be in "
                             "the group muster or muster-view";

/* The request that is being read: each process has one at a time. */
static char request_text[REQUEST_SIZE_MAX + 1];

/* ---- Frames ------------------------------------------------------------------- */

/* Reads a frame into 'request_text'. */
static int
frame_read(int fd, uint32_t size_max)
{
    unsigned char header[MU_FRAME_HEADER_SIZE];
    struct mu_frame frame;

    if (recv(fd, header, sizeof(header), MSG_WAITALL) != (ssize_t)sizeof(header) ||
        mu_frame_decode_header(header, size_max, &frame) < 0 ||
        recv(fd, request_text, frame.size, MSG_WAITALL) != (ssize_t)frame.size) {
        return -EBADMSG;
    }
    request_text[frame.size] = '\0';
    return 0;
}

static int
frame_write(int fd, const char *text, size_t size)
{
    unsigned char header[MU_FRAME_HEADER_SIZE];

    mu_frame_encode_header(header, MU_FRAME_RESPONSE, (uint32_t)size);
    if (send(fd, header, sizeof(header), MSG_NOSIGNAL) != (ssize_t)sizeof(header)) {
        return -EPIPE;
    }
    while (size > 0) {
        ssize_t count = send(fd, text, size, MSG_NOSIGNAL);

        if (count < 0 && errno != EINTR) {
            return -errno;
        }
        text += count > 0 ? count : 0;
        size -= count > 0 ? (size_t)count : 0;
    }
    return 0;
}

/* Takes the reference to 'answer'. */
static int
answer_write(int fd, json_t *answer)
{
    char *text = answer ? json_dumps(answer, JSON_COMPACT) : NULL;
    int error = text ? frame_write(fd, text, strlen(text)) : -ENOMEM;

    free(text);
    json_decref(answer);
    return error;
}

/* Replaces each byte that JSON cannot hold with a question mark. 'text' ends with NUL. */
static char *
invalid_utf8_replace(char *text, size_t size)
{
    for (size_t i = 0; i < size;) {
        uint32_t code;
        unsigned length = text[i] ? mu_text_character(text + i, &code) : 0;

        if (length == 0) {
            text[i] = '?';
        }
        i += length ? length : 1;
    }
    return text;
}

static int
refuse(int fd, int code, const char *text)
{
    char copy[MU_ERRBUF_SIZE];

    mu_text_format(copy, sizeof(copy), "%s", text);
    return answer_write(fd, json_pack("{s:{s:i, s:s}}", "error", "code", code, "text",
                                      invalid_utf8_replace(copy, strlen(copy))));
}

/* ---- What do they want? -------------------------------------------------------- */

/* Questions that musterd answers itself go there as they are. */
static int
daemon_request(int fd, const json_t *question)
{
    static const char *const allowed[] = {
        "cib",  "counts",    "hello",        "history",  "job-output",
        "jobs", "load",      "load-history", "nodes",    "permissions",
        "plan", "revisions", "status",       "timeline", "update",
    };
    const char *name = mu_field_text(question, "request");
    struct mu_connection *daemon = NULL;
    struct mu_errbuf err = {0};
    bool is_allowed = false;
    char *answer = NULL;
    char *text;
    int error;

    for (size_t i = 0; name && i < sizeof(allowed) / sizeof(allowed[0]); i++) {
        is_allowed |= strcmp(name, allowed[i]) == 0;
    }
    if (!is_allowed) {
        return refuse(fd, -EINVAL,
                      "this request is not supported in the web "
                      "interface");
    }
    text = json_dumps(question, JSON_COMPACT);
    error = text ? mu_connection_open(NULL, ASK_MS, &daemon, &err) : -ENOMEM;
    if (!error) {
        error = mu_connection_request(daemon, text, ASK_MS, &answer, &err);
    }
    mu_connection_close(daemon);
    free(text);
    error = error ? refuse(fd, error, err.text) : frame_write(fd, answer, strlen(answer));
    free(answer);
    return error;
}

/* An account that exists only for the console often has no home directory. */
static void
job_directory_default(json_t *request)
{
    static struct mu_nss_user user;

    if ((mu_field_text_equals(request, "do", "job-submit") ||
         mu_field_text_equals(request, "do", "job-run")) &&
        (!json_object_get(request, "directory") ||
         json_is_null(json_object_get(request, "directory"))) &&
        mu_nss_find_uid(getuid(), &user) && access(user.home, F_OK) < 0 && errno == ENOENT) {
        mu_field_set(request, "directory", json_string("/"));
    }
}

static int
action_run(int fd, json_t *request, struct mu_web_nonces *nonces)
{
    static struct mu_web_action action;
    struct mu_web_run_answer answer = {0};
    struct mu_errbuf err = {0};
    json_t *messages;
    int error = mu_web_action_read(request, &action, &err);

    if (!error && action.nonce) {
        error = mu_web_nonces_claim(nonces, action.nonce, &err);
    }
    if (error) {
        return refuse(fd, error, err.text);
    }
    error = mu_web_run_muster(action.words, action.input, RUN_MS, &answer);
    if (error == -E2BIG) {
        return refuse(fd, error,
                      "the output of the command is too large; check the cluster status, and use "
                      "the muster command on a node");
    }
    if (error) {
        return refuse(fd, error,
                      "the command timed out or could not be run; "
                      "check the cluster status before you retry");
    }
    messages = json_loadb(invalid_utf8_replace(answer.out, answer.out_size), answer.out_size,
                          JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
    error =
        answer_write(fd, json_pack("{s:{s:i, s:o, s:s}}", "result", "code", answer.code, "answer",
                                   messages ? messages : json_null(), "said",
                                   invalid_utf8_replace(answer.messages, strlen(answer.messages))));
    free(answer.out);
    free(answer.messages);
    return error;
}

int
mu_web_login_serve_request(int fd, struct mu_web_nonces *nonces)
{
    const json_t *question;
    json_t *request;
    int error;

    if (frame_read(fd, REQUEST_SIZE_MAX) < 0) {
        return 1;
    }
    request = json_loads(request_text, JSON_REJECT_DUPLICATES, NULL);
    question = json_object_get(request, "ask");
    if (!json_is_object(request)) {
        json_decref(request);
        return refuse(fd, -EINVAL, "invalid request: expected a JSON object in UTF-8") ? 1 : 0;
    }
    job_directory_default(request);
    error = question ? daemon_request(fd, question) : action_run(fd, request, nonces);
    json_decref(request);
    return error ? 1 : 0;
}

int
mu_web_login_receive_socket(int connection)
{
    char byte;
    struct iovec bytes = {&byte, 1};
    union {
        struct cmsghdr head;
        char space[CMSG_SPACE(sizeof(int))];
    } control = {0};
    struct msghdr message = {.msg_iov = &bytes,
                             .msg_iovlen = 1,
                             .msg_control = &control,
                             .msg_controllen = sizeof(control)};
    struct pollfd input = {.fd = connection, .events = POLLIN};
    const struct cmsghdr *head;
    ssize_t count;
    int fd = -1;

    if (poll(&input, 1, IDLE_CHECK_MS) <= 0) {
        return -1;
    }
    count = recvmsg(connection, &message, MSG_CMSG_CLOEXEC);
    head = CMSG_FIRSTHDR(&message);
    if (count <= 0) {
        return count < 0 && errno == EINTR ? -1 : -ECONNRESET;
    }
    if (head && head->cmsg_level == SOL_SOCKET && head->cmsg_type == SCM_RIGHTS) {
        memcpy(&fd, CMSG_DATA(head), sizeof(fd));
    }
    return fd;
}

int
mu_web_login_authenticate(int connection, struct mu_web_account *account)
{
    char *password = NULL;
    const char *user = NULL;
    const char *from = "";
    bool is_admitted;
    json_t *request = NULL;

    if (frame_read(connection, LOGIN_SIZE_MAX) == 0) {
        request = json_loads(request_text, JSON_REJECT_DUPLICATES, NULL);
    }
    explicit_bzero(request_text, LOGIN_SIZE_MAX);
    is_admitted = json_unpack(request, "{s:s, s:s, s:s}", "user", &user, "password", &password,
                              "from", &from) == 0 &&
                  mu_web_account_log_in(user, password, from, account);
    if (password) {
        explicit_bzero(password, strlen(password));
    }
    json_decref(request);
    if (!is_admitted) {
        (void)refuse(connection, -EACCES, denied);
        return -EACCES;
    }
    return answer_write(connection, json_pack("{s:{s:s}}", "result", "user", account->name));
}
