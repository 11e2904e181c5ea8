/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/web/open.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemon/web/watch.h"

static enum MHD_Result
say(const struct mu_web_request *request, unsigned status, const char *text)
{
    char *line = NULL;
    int size = asprintf(&line, "%s\n", text);

    return mu_web_server_answer(
        request, &(struct mu_web_answer){.status = status,
                                         .type = "text/plain; charset=utf-8",
                                         .text = size < 0 ? NULL : line,
                                         .size = size < 0 ? 0 : (size_t)size});
}

static const char *
argument(const struct mu_web_request *request, const char *name)
{
    return MHD_lookup_connection_value(request->connection, MHD_GET_ARGUMENT_KIND,
                                       name);
}

static enum MHD_Result
answer_health(struct mu_web_watch *watch, const struct mu_web_request *request,
              const char *node)
{
    static const unsigned statuses[] = {
        [MU_WEB_READY_YES] = MHD_HTTP_OK,
        [MU_WEB_READY_NO] = MHD_HTTP_SERVICE_UNAVAILABLE,
        [MU_WEB_READY_UNKNOWN] = MHD_HTTP_NOT_FOUND,
        [MU_WEB_READY_WRONG] = MHD_HTTP_BAD_REQUEST,
    };
    const struct mu_web_ready_question question = {
        .node = *node ? node : "local",
        .resource = argument(request, "resource"),
        .role = argument(request, "role"),
    };
    enum mu_web_ready_word word = MU_WEB_READY_NO;
    char text[MU_WEB_READY_TEXT_SIZE];

    if (mu_web_watch_ready(watch, &question, &word, text) < 0) {
        return say(request, MHD_HTTP_SERVICE_UNAVAILABLE, text);
    }
    return say(request, statuses[word], text);
}

static enum MHD_Result
answer_metrics(struct mu_web_watch *watch, const struct mu_web_request *request)
{
    size_t size = 0;
    char why[MU_WEB_READY_TEXT_SIZE];
    char *text = mu_web_watch_metrics(watch, &size, why);

    if (!text) {
        return say(request, MHD_HTTP_SERVICE_UNAVAILABLE, why);
    }
    return mu_web_server_answer(
        request, &(struct mu_web_answer){
                     .status = MHD_HTTP_OK,
                     .type = "application/openmetrics-text; version=1.0.0; "
                             "charset=utf-8",
                     .text = text,
                     .size = size});
}

static const char health[] = "/health";

bool
mu_web_open_is_health(const char *path)
{
    size_t length = strlen(health);

    return strncmp(path, health, length) == 0 && (path[length] == '\0' || path[length] == '/');
}

enum MHD_Result
mu_web_open_handle(void *context, const struct mu_web_request *request)
{
    /* Balancers ask with OPTIONS when nobody told them otherwise. */
    if (strcmp(request->method, "GET") != 0 && strcmp(request->method, "HEAD") != 0 &&
        strcmp(request->method, "OPTIONS") != 0) {
        return say(request, MHD_HTTP_METHOD_NOT_ALLOWED, "nothing can be changed here");
    }
    if (strcmp(request->path, "/metrics") == 0) {
        return answer_metrics(context, request);
    }
    if (mu_web_open_is_health(request->path)) {
        const char *node = request->path + strlen(health);

        return answer_health(context, request, *node ? node + 1 : node);
    }
    return say(request, MHD_HTTP_NOT_FOUND, "there are /metrics and /health/NODE");
}
