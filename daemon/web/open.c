/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/web/open.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemon/web/watch.h"

static enum MHD_Result
respond_text(const struct mu_web_request *request, unsigned status, const char *text)
{
    char *line = NULL;
    int size = asprintf(&line, "%s\n", text);

    return mu_web_server_answer(request,
                                &(struct mu_web_answer){.status = status,
                                                        .type = "text/plain; charset=utf-8",
                                                        .text = size < 0 ? NULL : line,
                                                        .size = size < 0 ? 0 : (size_t)size});
}

/* The query string of a health check. */
struct query {
    struct mu_web_ready_query question;
    const char *error; /* Null if the query is valid. */
};

/* A check that ignored a mistyped parameter would report every node as ready. */
static enum MHD_Result
query_parameter_parse(void *context, enum MHD_ValueKind kind, const char *name, const char *value)
{
    struct query *query = context;
    bool is_role = strcmp(name, "role") == 0;
    const char **field = is_role ? &query->question.role : &query->question.resource;

    (void)kind;
    if (!*name && !value) {
        return MHD_YES; /* A stray "&". */
    }
    if (!is_role && strcmp(name, "resource") != 0) {
        query->error = "unknown parameter; expected resource or role";
    } else if (!value || !*value) {
        query->error = "missing value; expected resource=RESOURCE or role=ROLE";
    } else if (*field) {
        query->error = "repeated parameter; specify resource and role at most once";
    } else {
        *field = value;
    }
    return query->error ? MHD_NO : MHD_YES;
}

static enum MHD_Result
answer_health(struct mu_web_watch *watch, const struct mu_web_request *request, const char *node)
{
    static const unsigned statuses[] = {
        [MU_WEB_READY_YES] = MHD_HTTP_OK,
        [MU_WEB_READY_NO] = MHD_HTTP_SERVICE_UNAVAILABLE,
        [MU_WEB_READY_UNKNOWN] = MHD_HTTP_NOT_FOUND,
        [MU_WEB_READY_WRONG] = MHD_HTTP_BAD_REQUEST,
    };
    struct query query = {.question.node = *node ? node : "local"};
    enum mu_web_ready_result word = MU_WEB_READY_NO;
    char text[MU_WEB_READY_TEXT_SIZE];

    (void)MHD_get_connection_values(request->connection, MHD_GET_ARGUMENT_KIND,
                                    query_parameter_parse, &query);
    if (!query.error && query.question.role && !query.question.resource) {
        query.error = "missing parameter: role requires resource=RESOURCE";
    }
    if (query.error) {
        return respond_text(request, MHD_HTTP_BAD_REQUEST, query.error);
    }
    if (mu_web_watch_check_health(watch, &query.question, &word, text) < 0) {
        return respond_text(request, MHD_HTTP_SERVICE_UNAVAILABLE, text);
    }
    return respond_text(request, statuses[word], text);
}

static enum MHD_Result
answer_metrics(struct mu_web_watch *watch, const struct mu_web_request *request)
{
    size_t size = 0;
    char why[MU_WEB_READY_TEXT_SIZE];
    char *text = mu_web_watch_get_metrics(watch, &size, why);

    if (!text) {
        return respond_text(request, MHD_HTTP_SERVICE_UNAVAILABLE, why);
    }
    return mu_web_server_answer(
        request, &(struct mu_web_answer){.status = MHD_HTTP_OK,
                                         .type = "application/openmetrics-text; version=1.0.0; "
                                                 "charset=utf-8",
                                         .text = text,
                                         .size = size});
}

static const char health[] = "/health";

bool
mu_web_open_is_health_path(const char *path)
{
    size_t length = strlen(health);

    return strncmp(path, health, length) == 0 && (path[length] == '\0' || path[length] == '/');
}

enum MHD_Result
mu_web_open_handle_request(void *context, const struct mu_web_request *request)
{
    /* Load balancers use OPTIONS by default. */
    if (strcmp(request->method, "GET") != 0 && strcmp(request->method, "HEAD") != 0 &&
        strcmp(request->method, "OPTIONS") != 0) {
        return respond_text(request, MHD_HTTP_METHOD_NOT_ALLOWED,
                            "method not allowed; use GET, HEAD "
                            "or OPTIONS");
    }
    if (strcmp(request->path, "/metrics") == 0) {
        return answer_metrics(context, request);
    }
    if (mu_web_open_is_health_path(request->path)) {
        const char *node = request->path + strlen(health);

        return answer_health(context, request, *node ? node + 1 : node);
    }
    return respond_text(request, MHD_HTTP_NOT_FOUND,
                        "not found; use /metrics or "
                        "/health/NODE");
}
