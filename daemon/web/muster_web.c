/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Main: the options of muster-web, and which listener gets what. */

#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <gnutls/x509.h>
#include <malloc.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/text.h"
#include "daemon/web/open.h"
#include "daemon/web/server.h"
#include "daemon/web/session.h"
#include "daemon/web/site.h"
#include "daemon/web/watch.h"
#include "sys/file_io.h"
#include "sys/machine.h"

enum {
    PAGE_CONNECTIONS = 128, /* One address gets 96: six for each of 16 browsers. */
    OPEN_CONNECTIONS = MU_WEB_SERVER_CONNECTIONS_MAX,
    PEM_SIZE_MAX = 64 * 1024,
    LARGE_SIZE = 64 * 1024, /* Goes back to the system when it is released. */
};

struct options {
    const char *page;    /* ADDRESS:PORT of the page; null: none. */
    const char *metrics; /* The same for the unauthenticated endpoints. */
    const char *certificate;
    const char *key;
    const char *login;
};

static const char usage[] =
    "usage: muster-web [OPTION]...\n"
    "\n"
    "  --page ADDRESS:PORT      serve the web interface\n"
    "  --metrics ADDRESS:PORT   serve /metrics and /health, without "
    "authentication\n"
    "  --certificate FILE       enable TLS with this certificate chain (PEM)\n"
    "  --key FILE               private key of the certificate (PEM)\n"
    "  --login SOCKET           socket of the login service\n"
    "  --version                print the version\n"
    "\n"
    "See muster-web(8).\n";

/* Returns an exit code, or -1 to continue. */
static int
options_read(int argc, char **argv, struct options *options)
{
    static const struct option known[] = {
        {"page", required_argument, NULL, 'p'},
        {"metrics", required_argument, NULL, 'm'},
        {"certificate", required_argument, NULL, 'c'},
        {"key", required_argument, NULL, 'k'},
        {"login", required_argument, NULL, 'l'},
        {"version", no_argument, NULL, 'v'},
        {"help", no_argument, NULL, 'h'},
        {0},
    };
    int found;

    while ((found = getopt_long(argc, argv, "h", known, NULL)) != -1) {
        switch (found) {
        case 'p':
            options->page = optarg;
            break;
        case 'm':
            options->metrics = optarg;
            break;
        case 'c':
            options->certificate = optarg;
            break;
        case 'k':
            options->key = optarg;
            break;
        case 'l':
            options->login = optarg;
            break;
        case 'v':
            (void)puts("muster-web " PACKAGE_VERSION);
            return 0;
        case 'h':
            (void)fputs(usage, stdout);
            return 0;
        default:
            return 2;
        }
    }
    return -1;
}

/* Reads a PEM file. Null, after a message, when that fails. */
static char *
pem_read(const char *path)
{
    char *text = calloc(1, PEM_SIZE_MAX + 1);
    ssize_t size = text ? mu_file_read(path, 0, text, PEM_SIZE_MAX) : -ENOMEM;

    if (size <= 0) {
        (void)fprintf(stderr,
                      "muster-web: cannot read \"%s\": %s; the file "
                      "must be readable by the user muster-web\n",
                      path, size == 0 ? "the file is empty" : strerror((int)-size));
        free(text);
        text = NULL;
    }
    return text;
}

/* Returns what is wrong with the combination of options, or null. */
static const char *
options_validate(const struct options *options)
{
    if (!options->page && !options->metrics) {
        return "missing option: specify --page, --metrics or both";
    }
    if (!options->certificate != !options->key) {
        return "--certificate and --key must be used together";
    }
    if (options->page && !options->certificate && !mu_web_server_is_loopback(options->page)) {
        return "TLS is required on a non-loopback address, to protect "
               "passwords; specify --certificate and --key, or use --page "
               "127.0.0.1:7630 with an SSH tunnel";
    }
    return NULL;
}

/* No user could log in without the socket. Only the unit fails for that: a server that is started
 * by hand can get its socket later. Health checks do not depend on logins, so with them the
 * problem is only reported. */
static int
login_socket_check(const struct options *options, struct mu_errbuf *err)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int error = 0;
    int fd;

    if (!options->page || !getenv("NOTIFY_SOCKET")) {
        return 0;
    }
    mu_text_format(address.sun_path, sizeof(address.sun_path), "%s", options->login);
    fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || connect(fd, (const struct sockaddr *)&address, sizeof(address)) < 0) {
        error = -errno;
        mu_errbuf_set(err,
                      "cannot connect to the login socket \"%s\": %s; check \"systemctl status "
                      "muster-web-login.socket\"",
                      options->login, strerror(-error));
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    if (error && options->metrics) {
        (void)fprintf(stderr, "muster-web: warning: %s\n", err->text);
        return 0;
    }
    return error;
}

/* See sd_notify(3); its library would stay in memory for one message. If the message is lost,
 * systemd reports a timeout. */
static void
readiness_notify(void)
{
    static const char ready[] = "READY=1";
    const char *path = getenv("NOTIFY_SOCKET");
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = path && mu_text_format(address.sun_path, sizeof(address.sun_path), "%s", path)
                 ? socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)
                 : -1;

    if (fd >= 0) {
        address.sun_path[0] = path[0] == '@' ? '\0' : '/';
        (void)sendto(fd, ready, strlen(ready), MSG_NOSIGNAL, (const struct sockaddr *)&address,
                     (socklen_t)(offsetof(struct sockaddr_un, sun_path) + strlen(path)));
        (void)close(fd);
    }
}

/* Outside its unit, the server has no such directory. */
static void
expiry_publish(const struct mu_web_server_options *page)
{
    const gnutls_datum_t pem = {(unsigned char *)page->certificate,
                                (unsigned)strlen(page->certificate)};
    gnutls_x509_crt_t parsed = NULL;

    if (gnutls_x509_crt_init(&parsed) >= 0 &&
        gnutls_x509_crt_import(parsed, &pem, GNUTLS_X509_FMT_PEM) >= 0) {
        const struct timespec times[2] = {{0},
                                          {.tv_sec = gnutls_x509_crt_get_expiration_time(parsed)}};
        const int fd =
            open(MU_MACHINE_CERTIFICATE_MARK, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);

        if (fd >= 0) {
            (void)futimens(fd, times);
            (void)close(fd);
        }
    }
    gnutls_x509_crt_deinit(parsed);
}

static int
serve(const struct options *options, struct mu_errbuf *err)
{
    struct mu_web_server_options page = {
        .address = options->page,
        .certificate = options->certificate ? pem_read(options->certificate) : NULL,
        .key = options->key ? pem_read(options->key) : NULL,
        .connections_count_max = PAGE_CONNECTIONS,
        .body_size_max = mu_web_site_body_size_max,
        .is_exempt = mu_web_site_is_rate_exempt,
        .handle = mu_web_site_handle,
    };
    struct mu_web_watch *watch = mu_web_watch_new();
    struct mu_web_sessions *session_table = mu_web_sessions_new(options->login);
    struct mu_web_server_options open = {
        .address = options->metrics,
        .connections_count_max = OPEN_CONNECTIONS,
        .is_vital = mu_web_open_is_health_path,
        .handle = mu_web_open_handle_request,
        .context = watch,
    };
    struct mu_web_server *server;
    int error = 0;

    page.context = watch && session_table ? mu_web_site_new(session_table, watch) : NULL;
    if (!page.context) {
        mu_errbuf_set(err, "out of memory");
        return -ENOMEM;
    }
    if (options->certificate && (!page.certificate || !page.key)) {
        mu_errbuf_set(err, "cannot serve the web interface: the certificate or "
                           "key could not be loaded");
        return -EINVAL;
    }
    if (options->page && page.certificate) {
        expiry_publish(&page);
    }
    if (options->metrics) {
        error = mu_web_server_new(&open, &server, err);
    }
    if (!error && options->page) {
        error = mu_web_server_new(&page, &server, err);
    }
    return error;
}

int
main(int argc, char **argv)
{
    struct options options = {.login = LOGIN_SOCKET};
    struct mu_errbuf err = {0};
    const char *trouble;
    sigset_t ends;
    int code = options_read(argc, argv, &options);
    int number;

    if (code >= 0) {
        return code;
    }
    trouble = optind < argc ? "unexpected argument; see \"muster-web --help\""
                            : options_validate(&options);
    if (trouble) {
        (void)fprintf(stderr, "muster-web: %s\n", trouble);
        return 2;
    }
    /* Answers are large and short-lived; nothing of them is to stay. */
    (void)mallopt(M_ARENA_MAX, 2);
    (void)mallopt(M_MMAP_THRESHOLD, LARGE_SIZE);
    (void)mallopt(M_TRIM_THRESHOLD, LARGE_SIZE);
    (void)signal(SIGPIPE, SIG_IGN);
    (void)sigemptyset(&ends);
    (void)sigaddset(&ends, SIGTERM);
    (void)sigaddset(&ends, SIGINT);
    (void)sigprocmask(SIG_BLOCK, &ends, NULL);
    if (login_socket_check(&options, &err) < 0 || serve(&options, &err) < 0) {
        (void)fprintf(stderr, "muster-web: %s\n", err.text);
        return 1;
    }
    readiness_notify();
    (void)sigwait(&ends, &number);
    /* The sessions' processes end with their sockets. */
    return 0;
}
