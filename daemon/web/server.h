/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_WEB_SERVER_H
#define MU_DAEMON_WEB_SERVER_H

/* Server: the HTTP server, based on libmicrohttpd.
 *
 * It passes requests to a handler, and limits connections (in total and per address), the request
 * rate per address, and the size and duration of a request. It is independent of the content. Each
 * connection has a thread, so a handler may block. */

#include <microhttpd.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/attr.h"
#include "base/errbuf.h"

enum {
    MU_WEB_SERVER_BODY_SIZE = 4096,
    MU_WEB_SERVER_CONNECTIONS_MAX = 256,
};

struct mu_web_server;

/* A whole request. */
struct mu_web_request {
    struct MHD_Connection *connection;
    const char *method;
    const char *path;
    const char *body; /* NUL-terminated; of a POST. */
    char address[64]; /* The client's address. */
};

struct mu_web_server_options {
    const char *address; /* ADDRESS:PORT; [ADDRESS]:PORT for version 6. */
    char *certificate;   /* PEM text; null: no TLS. */
    char *key;
    unsigned connections_count_max; /* At most MU_WEB_SERVER_CONNECTIONS_MAX. */
    /* Null, or selects which paths must always be answered. They are not rate-limited, and old
     * connections are closed instead of refusing new ones. */
    bool (*is_vital)(const char *path);
    /* Null, or returns the size limit of the body, given the head of a request. With 0, the body
     * is discarded and 'handle' must refuse the request. The default is MU_WEB_SERVER_BODY_SIZE. */
    size_t (*body_size_max)(void *context, const struct mu_web_request *request);
    /* Null, or selects which requests do not count towards the rate limit of their address. */
    bool (*is_exempt)(void *context, const struct mu_web_request *request);
    /* Answers with mu_web_server_answer() or another MHD_queue_response(). */
    enum MHD_Result (*handle)(void *context, const struct mu_web_request *request);
    void *context;
};

/* Begins to serve. 0, or negative errno with a message. */
MU_NODISCARD int mu_web_server_new(const struct mu_web_server_options *options,
                                   struct mu_web_server **ret_server, struct mu_errbuf *err);

/* Returns whether 'address' can be reached from this machine alone. */
bool mu_web_server_is_loopback(const char *address);

struct mu_web_answer {
    unsigned status;
    const char *type; /* The type of the content. */
    char *text;       /* On the heap; taken over. Null: empty. */
    size_t size;
    const char *const *headers; /* Name, value, ..., null; or null. */
    bool is_immutable;          /* The content of this path never changes. */
};

/* Sends 'answer', with what keeps browsers from guessing and keeping. */
enum MHD_Result mu_web_server_answer(const struct mu_web_request *request,
                                     const struct mu_web_answer *answer);

/* As before, with a content that is made while it is sent; takes 'response' over. */
enum MHD_Result mu_web_server_send(const struct mu_web_request *request,
                                   struct MHD_Response *response,
                                   const struct mu_web_answer *answer);

/* Lets the answer to this request take as long as it likes: it is a stream. */
void mu_web_server_clear_deadline(const struct mu_web_request *request);

#endif /* MU_DAEMON_WEB_SERVER_H */
