/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Arbitrary bytes for the HTTP servers of muster-web and for its login socket. They must not crash
 * or hang, and must run no command for a client without a session.
 *
 * The first byte is an enum kind. In HTTP, the bytes 1 and 2 stand for the secret and the guard of
 * a valid session. The servers are real, on loopback ports of their own. PAM and the muster command
 * are replaced, and there is no musterd, so no input reaches an account or a cluster. */

#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/span.h"
#include "base/text.h"
#include "daemon/web/login.h"
#include "daemon/web/open.h"
#include "daemon/web/run.h"
#include "daemon/web/site.h"
#include "sys/thread.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum kind {
    KIND_CONSOLE,
    KIND_MONITORING,
    KIND_LOGIN_FRAME,
    KIND_LOGIN_BODY, /* A body gets a valid head, so that mutations can change its length. */
    KIND_ACTION_BODY,
    KIND_ASK_BODY,
    KINDS_COUNT,
};

enum { SECRET = 1, GUARD = 2, INPUT_SIZE_MAX = 64 << 10, INPUTS_PER_USER = 256 };

static char directory[] = "/tmp/muster-fuzz-XXXXXX";
static struct sockaddr_un login_address = {.sun_family = AF_UNIX};
static int login_listener;
static struct sockaddr_in console;
static struct sockaddr_in monitoring;
static struct mu_web_sessions *sessions;
static struct mu_web_nonces *nonces;
static struct mu_web_user session;
static atomic_bool has_sent_secret;
static unsigned inputs_count;

/* Inputs all log in as one user, so that they cannot fill the table of sessions. */
bool
/* NOLINTNEXTLINE(readability-non-const-parameter): account.h declares it. */
mu_web_account_log_in(const char *user, char *password, const char *from,
                      struct mu_web_account *ret_account)
{
    mu_text_format(ret_account->name, sizeof(ret_account->name), "%s", *from ? "guest" : user);
    return strcmp(password, "secret") == 0;
}

int
mu_web_run_muster(const char *const *words, const char *input, int64_t timeout_ms,
                  struct mu_web_run_answer *ret_answer)
{
    const char *output = input ? input : "";

    mu_assert(has_sent_secret && timeout_ms > 0);
    *ret_answer = (struct mu_web_run_answer){
        .out = strdup(output), .out_size = strlen(output), .messages = strdup(words[0])};
    return 0;
}

/* Serves one session, after it has started the thread for the next. */
static void *
login_thread_run(void *unused)
{
    int connection = (int)TEMP_FAILURE_RETRY(accept(login_listener, NULL, NULL));
    int fd;

    mu_assert(connection >= 0 && !mu_thread_start(login_thread_run, NULL, MU_THREAD_STACK_NORMAL));
    if (mu_web_login_authenticate(connection, &(struct mu_web_account){0}) == 0) {
        while ((fd = mu_web_login_receive_socket(connection)) != -ECONNRESET) {
            if (fd >= 0) {
                (void)mu_web_login_serve_request(fd, nonces);
                (void)close(fd);
            }
        }
    }
    (void)close(connection);
    return unused;
}

/* The kernel chooses the port, so this looks for the new socket among the descriptors. */
static void
server_start(struct mu_web_server_options options, struct sockaddr_in *ret_address)
{
    struct mu_web_server *server;
    struct mu_errbuf err;

    options.address = "127.0.0.1:0";
    options.connections_count_max = MU_WEB_SERVER_CONNECTIONS_MAX;
    mu_assert(mu_web_server_new(&options, &server, &err) == 0);
    for (int fd = login_listener; ret_address->sin_port == 0; fd++) {
        struct sockaddr_in found = {0};

        mu_assert(fd < FD_SETSIZE);
        /* An inherited descriptor lacks FD_CLOEXEC. */
        if (fcntl(fd, F_GETFD) == FD_CLOEXEC &&
            !getsockname(fd, (struct sockaddr *)&found, &(socklen_t){sizeof(found)}) &&
            found.sin_family == AF_INET && found.sin_port != console.sin_port) {
            *ret_address = found;
        }
    }
}

static void
directory_remove(void)
{
    (void)unlink(login_address.sun_path);
    (void)rmdir(directory);
}

static void
servers_start(void)
{
    struct mu_web_watch *watch;

    (void)signal(SIGPIPE, SIG_IGN);
    mu_assert(mkdtemp(directory) && !atexit(directory_remove));
    mu_assert(!setenv("MUSTER_SOCKET", directory, 1));
    mu_text_format(login_address.sun_path, sizeof(login_address.sun_path), "%s/login", directory);
    login_listener = socket(AF_UNIX, SOCK_STREAM, 0);
    mu_assert(!bind(login_listener, (struct sockaddr *)&login_address, sizeof(login_address)));
    mu_assert(!listen(login_listener, 1));
    nonces = mu_web_nonces_new();
    sessions = mu_web_sessions_new(login_address.sun_path);
    watch = mu_web_watch_new();
    server_start((struct mu_web_server_options){.body_size_max = mu_web_site_body_size_max,
                                                .is_exempt = mu_web_site_is_rate_exempt,
                                                .handle = mu_web_site_handle,
                                                .context = mu_web_site_new(sessions, watch)},
                 &console);
    server_start((struct mu_web_server_options){.is_vital = mu_web_open_is_health_path,
                                                .handle = mu_web_open_handle_request,
                                                .context = watch},
                 &monitoring);
    mu_assert(!mu_thread_start(login_thread_run, NULL, MU_THREAD_STACK_NORMAL));
}

/* The user changes, like the client's address, so that the rate limits do not hide the rest. */
static void
session_renew(void)
{
    if (inputs_count % INPUTS_PER_USER == 0) {
        mu_web_sessions_log_out(sessions, &session);
    }
    if (!mu_web_sessions_find(sessions, session.secret, &session)) {
        json_auto_t *login = json_pack("{s:o, s:s, s:s}", "user", json_sprintf("u%u", inputs_count),
                                       "password", "secret", "from", "");
        struct mu_errbuf err;

        mu_assert(mu_web_sessions_log_in(sessions, login, &session, &err) == 0);
    }
}

static int
server_connect(enum kind kind)
{
    const struct sockaddr_in own = {.sin_family = AF_INET,
                                    .sin_addr = {htonl(INADDR_LOOPBACK + inputs_count % 60000)}};
    int fd = socket(kind == KIND_LOGIN_FRAME ? AF_UNIX : AF_INET, SOCK_STREAM, 0);

    if (kind == KIND_LOGIN_FRAME) {
        mu_assert(!connect(fd, (struct sockaddr *)&login_address, sizeof(login_address)));
    } else {
        const struct sockaddr_in *to = kind == KIND_MONITORING ? &monitoring : &console;

        mu_assert(!bind(fd, (const struct sockaddr *)&own, sizeof(own)));
        mu_assert(!TEMP_FAILURE_RETRY(connect(fd, (const struct sockaddr *)to, sizeof(*to))));
    }
    return fd;
}

static void
request_format(enum kind kind, struct mu_span input, struct mu_text_buffer *request)
{
    static const char *const paths[KINDS_COUNT] = {
        [KIND_LOGIN_BODY] = "login", [KIND_ACTION_BODY] = "do", [KIND_ASK_BODY] = "ask"};

    has_sent_secret = paths[kind] || memchr(input.data, SECRET, input.size);
    if (paths[kind]) {
        mu_text_buffer_add(request,
                           "POST /api/%s HTTP/1.0\r\nX-Muster-Token: %s.%s\r\n"
                           "Content-Type: application/json\r\nContent-Length: %zu\r\n\r\n",
                           paths[kind], session.secret, session.guard, input.size);
    }
    for (size_t i = 0; i < input.size; i++) {
        if (kind == KIND_CONSOLE && (input.data[i] == SECRET || input.data[i] == GUARD)) {
            mu_text_buffer_add(request, "%s",
                               input.data[i] == SECRET ? session.secret : session.guard);
        } else {
            mu_text_buffer_append(request, (const char *)&input.data[i], 1);
        }
    }
}

/* A stream of events ends only with its session. */
static void
response_drain(int fd)
{
    static const char stream[] = "Content-Type: text/event-stream";
    static char response[1 << 20];
    ssize_t count;

    while ((count = TEMP_FAILURE_RETRY(read(fd, response, sizeof(response)))) > 0) {
        if (memmem(response, (size_t)count, stream, strlen(stream))) {
            mu_web_sessions_log_out(sessions, &session);
            return;
        }
    }
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct mu_text_buffer request;
    struct mu_arena arena;
    int fd;

    if (size < 2 || size > INPUT_SIZE_MAX) {
        return 0;
    }
    if (inputs_count++ == 0) {
        servers_start();
    }
    session_renew();
    mu_arena_init(&arena, 64 << 20);
    mu_text_buffer_init(&request, &arena);
    request_format(data[0] % KINDS_COUNT, (struct mu_span){data + 1, size - 1}, &request);
    fd = server_connect(data[0] % KINDS_COUNT);
    (void)send(fd, request.data, request.length, MSG_DONTWAIT);
    (void)shutdown(fd, SHUT_WR);
    response_drain(fd);
    (void)close(fd);
    mu_arena_done(&arena);
    return 0;
}
