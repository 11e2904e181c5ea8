/* SPDX-License-Identifier: GPL-2.0-or-later */
/* muster-check: runs one HTTP, HTTPS or TCP health check, which its environment describes (see
 * model/health_check.h). It is a program of its own so that no daemon links libcurl. It gives up
 * root before it resolves a name or connects.
 *
 * It exits with 0 if the check passes, with 1 if the service fails it, and with 126 if the result
 * says nothing that a restart of the service could fix. It prints the cause, and never the URL.
 * With MU_HEALTH_DETAIL, the exit status also gives the kind of a failure. */

#include <curl/curl.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "base/value.h"
#include "model/health_check.h"
#include "sys/clock.h"
#include "sys/file_io.h"
#include "sys/privilege.h"

enum { STREAM_SIZE_MIN = 1 << 20, CA_SIZE_MAX = 8 << 20, ARENA_SIZE_MAX = 16 << 20 };

struct check {
    CURL *curl;
    struct mu_arena arena;
    struct curl_slist *connect_to;
    const char *ca;
    /* Root creates these, because a firewall can match the owner of a socket. -1 once used. */
    int ipv4_socket;
    int ipv6_socket;
    bool is_tcp;
    bool is_chunked;
    bool is_detailed;
    bool is_alive; /* The server has answered the probe. */
    bool is_ca_junk;
    long timeout_ms;
    uint64_t received;
    const char *missing_text;               /* Empty once the body has contained it. */
    char window[MU_HEALTH_TEXT_LENGTH_MAX]; /* The last bytes, as many as that text has. */
};

static volatile sig_atomic_t has_socket;

/* After its own timeout, libcurl would still wait for the resolver. */
static void
on_alarm(int number)
{
    static const char message[] = "timed out resolving the host name; set health-check-address\n";

    (void)number;
    if (!has_socket) {
        (void)!write(STDERR_FILENO, message, sizeof(message) - 1);
        _exit(MU_HEALTH_EXIT_CANNOT_RUN);
    }
}

static curl_socket_t
on_socket(void *user, curlsocktype purpose, struct curl_sockaddr *address)
{
    struct check *check = user;
    int *prepared = address->family == AF_INET6 ? &check->ipv6_socket : &check->ipv4_socket;
    int fd = *prepared >= 0 ? *prepared : socket(address->family, SOCK_STREAM | SOCK_CLOEXEC, 0);

    (void)purpose;
    *prepared = -1;
    has_socket = has_socket || fd >= 0;
    return fd;
}

static size_t
on_data(const char *data, size_t size, size_t count, void *user)
{
    struct check *check = user;
    long status = 0;

    (void)data;
    (void)curl_easy_getinfo(check->curl, CURLINFO_RESPONSE_CODE, &status);
    check->received += size * count;
    return status >= 400 && check->received > STREAM_SIZE_MIN ? 0 : size * count;
}

static size_t
on_body(const char *data, size_t size, size_t count, void *user)
{
    struct check *check = user;
    size_t length = strlen(check->missing_text);

    for (size_t i = 0; *check->missing_text && i < size * count; i++) {
        memmove(check->window, check->window + 1, length - 1);
        check->window[length - 1] = data[i];
        if (memcmp(check->window, check->missing_text, length) == 0) {
            check->missing_text = "";
        }
    }
    return on_data(data, size, count, user);
}

static size_t
on_header(const char *data, size_t size, size_t count, void *user)
{
    static const char name[] = "Transfer-Encoding:";
    struct check *check = user;

    check->is_chunked |= size * count > strlen(name) && strncasecmp(data, name, strlen(name)) == 0;
    return on_data(data, size, count, user);
}

static const char *
setting_get(const char *name)
{
    const char *value = getenv(name);

    return value ? value : "";
}

/* With GnuTLS, libcurl takes a file without certificates for an empty list of authorities. */
static bool
has_certificate(struct mu_span file)
{
    static const char label[] = "CERTIFICATE-----";

    return file.size > 0 && memmem(file.data, file.size, label, strlen(label));
}

/* Takes what the check needs from root, and gives up root. Returns 0 or a negative errno. */
static int
check_confine(struct check *check)
{
    struct mu_span ca = {0};
    bool has_ca = strcmp(check->ca, "none") != 0 &&
                  mu_file_load(AT_FDCWD, check->ca, CA_SIZE_MAX, &check->arena, &ca) == 0;
    int error;

    check->is_ca_junk = has_ca && !has_certificate(ca);
    check->ipv4_socket = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    check->ipv6_socket = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
    error = mu_privilege_drop(NULL);
    /* With GnuTLS, libcurl takes certificates only from a path. */
    if (!error && has_ca && access(check->ca, R_OK) < 0) {
        check->ca =
            mu_text_make(&check->arena, "/proc/self/fd/%d", mu_file_open_memory(ca.data, ca.size));
    }
    return error;
}

static bool
trust_configure(CURL *curl, const char *ca)
{
    if (strcmp(ca, "none") == 0) {
        return !curl_easy_setopt(curl, CURLOPT_SSL_VERIFYPEER, 0L) &&
               !curl_easy_setopt(curl, CURLOPT_SSL_VERIFYHOST, 0L) &&
               !curl_easy_setopt(curl, CURLOPT_CAINFO, NULL) &&
               !curl_easy_setopt(curl, CURLOPT_CAPATH, NULL);
    }
    return !*ca || (!curl_easy_setopt(curl, CURLOPT_CAINFO, ca) &&
                    !curl_easy_setopt(curl, CURLOPT_CAPATH, NULL));
}

static bool
transfer_configure(struct check *check, const char *url)
{
    const char *address = setting_get(MU_HEALTH_ADDRESS);
    CURL *curl = check->curl;

    check->is_tcp = strncmp(url, "tcp:", strlen("tcp:")) == 0;
    if (check->is_tcp) {
        url = mu_text_make(&check->arena, "http:%s", url + strlen("tcp:"));
    }
    if (*address) {
        check->connect_to = curl_slist_append(
            NULL, mu_text_make(&check->arena, strchr(address, ':') ? "::[%s]:" : "::%s:", address));
    }
    return (!*address || check->connect_to) && !curl_easy_setopt(curl, CURLOPT_URL, url) &&
           !curl_easy_setopt(curl, CURLOPT_CONNECT_TO, check->connect_to) &&
           !curl_easy_setopt(curl, CURLOPT_CONNECT_ONLY, (long)check->is_tcp) &&
           !curl_easy_setopt(curl, CURLOPT_PROXY, "") &&
           !curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L) &&
           !curl_easy_setopt(curl, CURLOPT_TIMEOUT_MS, check->timeout_ms) &&
           !curl_easy_setopt(curl, CURLOPT_USERAGENT, "muster-check") &&
           !curl_easy_setopt(curl, CURLOPT_OPENSOCKETFUNCTION, on_socket) &&
           !curl_easy_setopt(curl, CURLOPT_OPENSOCKETDATA, check) &&
           !curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, on_body) &&
           !curl_easy_setopt(curl, CURLOPT_WRITEDATA, check) &&
           !curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, on_header) &&
           !curl_easy_setopt(curl, CURLOPT_HEADERDATA, check) && trust_configure(curl, check->ca);
}

static size_t
on_probe_header(const char *data, size_t size, size_t count, void *user)
{
    struct check *check = user;

    (void)data;
    check->is_alive |= size * count > 0;
    return 0;
}

/* A server answers "OPTIONS *" without its backends (RFC 9110, 9.3.7). Any response, even an error,
 * shows that it does not hang. */
static bool
probe_configure(CURL *probe)
{
    return !curl_easy_setopt(probe, CURLOPT_CUSTOMREQUEST, "OPTIONS") &&
           !curl_easy_setopt(probe, CURLOPT_REQUEST_TARGET, "*") &&
           !curl_easy_setopt(probe, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1) &&
           !curl_easy_setopt(probe, CURLOPT_FRESH_CONNECT, 1L) &&
           !curl_easy_setopt(probe, CURLOPT_HEADERFUNCTION, on_probe_header);
}

/* Runs the transfer until it ends, and adds the probe after half of the timeout. */
static CURLcode
transfers_run(struct check *check, CURLM *multi, CURL *probe)
{
    enum { POLL_MS = 100 };
    struct mu_instant probe_due = mu_instant_after(mu_clock_now(), check->timeout_ms / 2);
    CURLMcode error = curl_multi_add_handle(multi, check->curl);
    int count;

    while (!error && !curl_multi_perform(multi, &count)) {
        for (const CURLMsg *done; (done = curl_multi_info_read(multi, &count));) {
            if (done->easy_handle == check->curl) {
                return done->data.result;
            }
        }
        if (has_socket && mu_instant_is_due(probe_due, mu_clock_now())) {
            probe_due = MU_INSTANT_NEVER;
            (void)curl_multi_add_handle(multi, probe);
        }
        error = curl_multi_poll(multi, NULL, 0, POLL_MS, NULL);
    }
    return CURLE_OUT_OF_MEMORY;
}

static CURLcode
transfer_perform(struct check *check)
{
    CURL *probe = check->is_detailed && !check->is_tcp ? curl_easy_duphandle(check->curl) : NULL;
    CURLM *multi = probe && probe_configure(probe) ? curl_multi_init() : NULL;
    const CURLcode code =
        multi ? transfers_run(check, multi, probe) : curl_easy_perform(check->curl);

    if (multi) {
        (void)curl_multi_remove_handle(multi, probe);
        (void)curl_multi_remove_handle(multi, check->curl);
        (void)curl_multi_cleanup(multi);
    }
    curl_easy_cleanup(probe);
    return code;
}

/* Returns why the transfer was no test of the service, or null. */
static const char *
obstacle_find(const struct check *check, CURLcode code)
{
    if (code == CURLE_OPERATION_TIMEDOUT && check->received > STREAM_SIZE_MIN) {
        return "the response exceeds 1 MiB and did not end within health-check-timeout; "
               "use a URL with a short response";
    }
    if (check->is_ca_junk &&
        (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE)) {
        return "the file of health-check-ca contains no certificate; specify a PEM file";
    }
    if (code == CURLE_PEER_FAILED_VERIFICATION) {
        return "the server's certificate is expired, untrusted or for another name; renew it, or "
               "set health-check-ca";
    }
    if (code == CURLE_SSL_CACERT_BADFILE) {
        return "cannot read the trusted certificates; check health-check-ca";
    }
    if (code == CURLE_COULDNT_RESOLVE_HOST) {
        return "cannot resolve the host name; correct it, or set health-check-address";
    }
    return !has_socket || code == CURLE_OUT_OF_MEMORY ? curl_easy_strerror(code) : NULL;
}

/* Simple servers end a response without a length by closing the connection, and omit the closure
 * alert of TLS. Their clients accept that, but GnuTLS does not. Chunks and HTTP/2 mark the end
 * themselves. With libcurl 8, 'error' can be that of an earlier address of the host. */
static bool
has_ended_by_close(const struct check *check, CURLcode code, long error)
{
    curl_off_t length = 0;
    long version = 0;

    (void)curl_easy_getinfo(check->curl, CURLINFO_HTTP_VERSION, &version);
    (void)curl_easy_getinfo(check->curl, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length);
    return code == CURLE_RECV_ERROR && error != ECONNRESET && error != ETIMEDOUT && length < 0 &&
           !check->is_chunked && version <= CURL_HTTP_VERSION_1_1;
}

static int
failure_classify(const struct check *check, CURLcode code, long status)
{
    if (status >= 500) {
        return MU_HEALTH_EXIT_SERVER_ERROR;
    }
    if (code == CURLE_OPERATION_TIMEDOUT && status < 400) {
        return check->is_alive ? MU_HEALTH_EXIT_BUSY : MU_HEALTH_EXIT_SILENT;
    }
    return status > 0 ? MU_HEALTH_EXIT_WRONG : MU_HEALTH_EXIT_REFUSED;
}

static int
result_report(const struct check *check, CURLcode code)
{
    const char *obstacle = obstacle_find(check, code);
    long status = 0;
    long error = 0;

    (void)curl_easy_getinfo(check->curl, CURLINFO_RESPONSE_CODE, &status);
    (void)curl_easy_getinfo(check->curl, CURLINFO_OS_ERRNO, &error);
    if (status >= 400 || (code == CURLE_OK && !check->is_tcp && status < 200)) {
        (void)fprintf(stderr, "HTTP status %ld\n", status);
    } else if (code == CURLE_OK || (status >= 200 && has_ended_by_close(check, code, error))) {
        /* A rule can give a text to a TCP check, which reads no body. */
        if (check->is_tcp || !*check->missing_text) {
            return EXIT_SUCCESS;
        }
        (void)fprintf(stderr, "HTTP status %ld without the expected text (health-check-text)\n",
                      status);
    } else if (obstacle) {
        (void)fprintf(stderr, "%s\n", obstacle);
        return MU_HEALTH_EXIT_CANNOT_RUN;
    } else if (code == CURLE_OPERATION_TIMEDOUT) {
        (void)fprintf(stderr, "%s within %ld ms (health-check-timeout)\n",
                      check->received > 0 ? "the response did not end" : "no response",
                      check->timeout_ms);
    } else if (code == CURLE_COULDNT_CONNECT && error != 0) {
        (void)fprintf(stderr, "cannot connect: %s\n", strerror((int)error));
    } else {
        (void)fprintf(stderr, "%s\n", curl_easy_strerror(code));
    }
    return check->is_detailed ? failure_classify(check, code, status) : EXIT_FAILURE;
}

int
main(void)
{
    const char *url = setting_get(MU_HEALTH_TARGET);
    struct check check = {.timeout_ms = (long)mu_value_number(getenv(MU_HEALTH_TIMEOUT), 0),
                          .ca = setting_get(MU_HEALTH_CA),
                          .is_detailed = *setting_get(MU_HEALTH_DETAIL) != '\0',
                          .missing_text = setting_get(MU_HEALTH_TEXT)};
    const struct itimerval timer = {
        .it_value = {.tv_sec = check.timeout_ms / 1000, .tv_usec = check.timeout_ms % 1000 * 1000}};
    int status = MU_HEALTH_EXIT_CANNOT_RUN;
    int error;

    if (!*url || check.timeout_ms <= 0) {
        (void)fputs("muster-check is run by the cluster; see muster-properties(7)\n", stderr);
        return status;
    }
    if (strlen(check.missing_text) > sizeof(check.window)) {
        (void)fputs("health-check-text is too long; shorten it\n", stderr);
        return status;
    }
    mu_arena_init(&check.arena, ARENA_SIZE_MAX);
    check.curl = curl_easy_init();
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGALRM, on_alarm);
    error = check_confine(&check);
    if (error) {
        (void)fprintf(stderr, "cannot drop privileges: %s\n", strerror(-error));
    } else if (check.curl && transfer_configure(&check, url) &&
               setitimer(ITIMER_REAL, &timer, NULL) == 0) {
        status = result_report(&check, transfer_perform(&check));
    } else {
        (void)fputs("cannot initialize libcurl\n", stderr);
    }
    curl_easy_cleanup(check.curl);
    curl_slist_free_all(check.connect_to);
    mu_arena_done(&check.arena);
    return status;
}
