/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/web/site.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/field.h"
#include "base/text.h"
#include "daemon/web/action.h"
#include "daemon/web/page.h"
#include "daemon/web/rate.h"
#include "sys/clock.h"

enum {
    LOGINS_BURST = 5,
    LOGINS_PER_MINUTE = 5,
    REQUESTS_BURST = 600, /* Of one user, who might have several tabs open. */
    REQUESTS_PER_MINUTE = 6000,
    TICK_MS = 1000, /* Of the stream's heartbeat; core/live.js waits for three. */
    STREAM_BLOCK_SIZE = 64,
    COOKIE_NAME_SIZE = 16,
};

struct mu_web_site {
    struct mu_web_sessions *session_table;
    struct mu_web_watch *watch;
    pthread_mutex_t lock;        /* Of the rates. */
    struct mu_web_rate logins;   /* By address. */
    struct mu_web_rate requests; /* By user. */
};

struct route {
    const char *path;
    const char *method;
    bool is_for_all; /* Else a session is needed. */
    enum MHD_Result (*answer)(struct mu_web_site *site, const struct mu_web_request *request,
                              const struct mu_web_user *web_user);
};

/* ---- Answers -------------------------------------------------------------------- */

/* Takes 'text' over. */
static enum MHD_Result
send_text(const struct mu_web_request *request, unsigned status, char *text,
          const char *const *headers)
{
    return mu_web_server_answer(
        request, &(struct mu_web_answer){.status = text ? status : MHD_HTTP_INTERNAL_SERVER_ERROR,
                                         .type = "application/json",
                                         .text = text,
                                         .size = text ? strlen(text) : 0,
                                         .headers = headers});
}

/* Takes the reference to 'json'. */
static enum MHD_Result
send_json(const struct mu_web_request *request, unsigned status, json_t *json,
          const char *const *headers)
{
    char *text = json_dumps(json, JSON_COMPACT);

    json_decref(json);
    return send_text(request, status, text, headers);
}

static enum MHD_Result
send_error(const struct mu_web_request *request, unsigned status, const char *text)
{
    return send_json(request, status, json_pack("{s:{s:s}}", "error", "text", text), NULL);
}

static const char log_in_first[] = "authentication required";

static enum MHD_Result
forward_request_text(const struct mu_web_site *site, const struct mu_web_request *request,
                     const struct mu_web_user *web_user, const char *question)
{
    struct mu_errbuf err = {0};
    struct mu_web_user current;
    char *answer = NULL;
    int error = mu_web_sessions_request(site->session_table, web_user, question, &answer, &err);

    if (error && !mu_web_sessions_find(site->session_table, web_user->secret, &current)) {
        return send_error(request, MHD_HTTP_UNAUTHORIZED, log_in_first);
    }
    if (error) {
        return send_error(request, MHD_HTTP_BAD_GATEWAY, err.text);
    }
    return send_text(request, MHD_HTTP_OK, answer, NULL);
}

/* Takes the reference to 'question', which is null if an argument was not UTF-8. */
static enum MHD_Result
forward_request(const struct mu_web_site *site, const struct mu_web_request *request,
                const struct mu_web_user *web_user, json_t *question)
{
    char *text = json_dumps(question, JSON_COMPACT);
    enum MHD_Result result =
        text ? forward_request_text(site, request, web_user, text)
             : send_error(request, MHD_HTTP_BAD_REQUEST, "invalid request: expected UTF-8 text");

    json_decref(question);
    free(text);
    return result;
}

static const char *
get_argument(const struct mu_web_request *request, const char *name)
{
    return MHD_lookup_connection_value(request->connection, MHD_GET_ARGUMENT_KIND, name);
}

static const char *
get_header(const struct mu_web_request *request, const char *name)
{
    const char *value = MHD_lookup_connection_value(request->connection, MHD_HEADER_KIND, name);

    return value ? value : "";
}

/* ---- Looking -------------------------------------------------------------------- */

/* Responds with the user's permissions. */
static enum MHD_Result
answer_hello(struct mu_web_site *site, const struct mu_web_request *request,
             const struct mu_web_user *web_user)
{
    return forward_request(site, request, web_user,
                           json_pack("{s:{s:s}}", "ask", "request", "hello"));
}

static enum MHD_Result
answer_status(struct mu_web_site *site, const struct mu_web_request *request,
              const struct mu_web_user *web_user)
{
    return forward_request(site, request, web_user,
                           json_pack("{s:{s:s}}", "ask", "request", "status"));
}

static enum MHD_Result
answer_history(struct mu_web_site *site, const struct mu_web_request *request,
               const struct mu_web_user *web_user)
{
    return forward_request(site, request, web_user,
                           json_pack("{s:{s:s, s:i}}", "ask", "request", "history", "limit", 60));
}

static enum MHD_Result
answer_timeline(struct mu_web_site *site, const struct mu_web_request *request,
                const struct mu_web_user *web_user)
{
    return forward_request(site, request, web_user,
                           json_pack("{s:{s:s, s:s*}}", "ask", "request", "timeline", "id",
                                     get_argument(request, "id")));
}

static enum MHD_Result
answer_why(struct mu_web_site *site, const struct mu_web_request *request,
           const struct mu_web_user *web_user)
{
    return forward_request(
        site, request, web_user,
        json_pack("{s:s, s:s*}", "do", "why", "resource", get_argument(request, "resource")));
}

static enum MHD_Result
answer_audit(struct mu_web_site *site, const struct mu_web_request *request,
             const struct mu_web_user *web_user)
{
    return forward_request(site, request, web_user, json_pack("{s:s}", "do", "audit"));
}

static enum MHD_Result
answer_current_user(struct mu_web_site *site, const struct mu_web_request *request,
                    const struct mu_web_user *web_user)
{
    static const char question[] = "{\"ask\":{\"request\":\"hello\"}}";
    struct mu_web_user current;
    struct mu_errbuf err = {0};
    char *answer = NULL;

    /* Any request makes the user's process check the account. */
    (void)!mu_web_sessions_request(site->session_table, web_user, question, &answer, &err);
    free(answer);
    if (!mu_web_sessions_find(site->session_table, web_user->secret, &current)) {
        return send_error(request, MHD_HTTP_UNAUTHORIZED, log_in_first);
    }
    return send_json(request, MHD_HTTP_OK,
                     json_pack("{s:s, s:s, s:I}", "user", web_user->name, "version",
                               PACKAGE_VERSION, "seen",
                               (json_int_t)mu_web_watch_wait(site->watch, 0, 0)),
                     NULL);
}

/* ---- The stream: it only signals that the state has changed ------------------------ */

struct stream {
    struct mu_web_site *site;
    struct mu_web_user web_user;
    uint64_t seen;
};

static ssize_t
event_stream_read(void *user, uint64_t position, char *buffer, size_t size)
{
    struct stream *stream = user;
    uint64_t now = mu_web_watch_wait(stream->site->watch, stream->seen, TICK_MS);
    static const char here[] = ": here\n\n";
    static const char changed[] = "data: changed\n\n";
    bool is_new = now != stream->seen;
    size_t length = (is_new ? sizeof(changed) : sizeof(here)) - 1;
    struct mu_web_user web_user;

    (void)position;
    if (length > size ||
        !mu_web_sessions_find(stream->site->session_table, stream->web_user.secret, &web_user)) {
        return MHD_CONTENT_READER_END_OF_STREAM;
    }
    stream->seen = now;
    memcpy(buffer, is_new ? changed : here, length);
    return (ssize_t)length;
}

static void
event_stream_free(void *user)
{
    free(user);
}

static enum MHD_Result
answer_events(struct mu_web_site *site, const struct mu_web_request *request,
              const struct mu_web_user *web_user)
{
    struct stream *stream = calloc(1, sizeof(*stream));
    const char *seen = get_argument(request, "seen");
    struct MHD_Response *response;

    if (!stream) {
        return MHD_NO;
    }
    *stream = (struct stream){.site = site, .web_user = *web_user};
    if (seen) {
        stream->seen = strtoull(seen, NULL, 10);
    }
    response = MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, STREAM_BLOCK_SIZE,
                                                 event_stream_read, stream, event_stream_free);
    if (!response) {
        free(stream);
        return MHD_NO;
    }
    mu_web_server_clear_deadline(request);
    return mu_web_server_send(
        request, response,
        &(struct mu_web_answer){.status = MHD_HTTP_OK, .type = "text/event-stream"});
}

/* ---- Acting --------------------------------------------------------------------- */

static bool
is_within_rate(struct mu_web_site *site, struct mu_web_rate *rate, const char *name)
{
    char key[MU_WEB_RATE_KEY_SIZE];
    bool is_within;

    /* A name that does not fit would never be found again. */
    mu_text_format(key, sizeof(key), "%.*s", (int)sizeof(key) - 1, name);
    (void)pthread_mutex_lock(&site->lock);
    is_within = mu_web_rate_take_token(rate, key, mu_clock_now().ms);
    (void)pthread_mutex_unlock(&site->lock);
    return is_within;
}

/* Wipes a text that must not be found in memory later. */
static void
wipe_secret(const json_t *text)
{
    union {
        const char *given;
        char *ours;
    } bytes = {.given = json_string_value(text)};

    explicit_bzero(bytes.ours, json_string_length(text));
}

/* Cookies ignore ports, so the name has the port that the client uses. */
static const char *
cookie_name(const struct mu_web_request *request, char name[COOKIE_NAME_SIZE])
{
    const char *colon = strrchr(get_header(request, "Host"), ':');
    bool has_port = colon && !strchr(colon, ']');

    mu_text_format(name, COOKIE_NAME_SIZE, "muster-%u",
                   has_port ? (unsigned)(uint16_t)strtoul(colon + 1, NULL, 10) : 0);
    return name;
}

/* Some browsers keep no "secure" cookie of a page without TLS, be it on their own
 * machine. */
static const char *
cookie_attributes(const struct mu_web_request *request)
{
    return MHD_get_connection_info(request->connection, MHD_CONNECTION_INFO_GNUTLS_SESSION)
               ? "; Path=/; HttpOnly; SameSite=Strict; Secure"
               : "; Path=/; HttpOnly; SameSite=Strict";
}

/* The page asks for a token, because a browser sends cookies to every port of a host. */
static enum MHD_Result
send_session(const struct mu_web_request *request, const struct mu_web_user *web_user,
             bool wants_token)
{
    char name[COOKIE_NAME_SIZE];
    char text[160];
    const char *const headers[] = {"Set-Cookie", text, NULL};
    json_t *answer = json_pack("{s:s, s:s}", "user", web_user->name, "guard", web_user->guard);

    if (wants_token) {
        mu_text_format(text, sizeof(text), "%s.%s", web_user->secret, web_user->guard);
        (void)json_object_set_new(answer, "token", json_string(text));
        return send_json(request, MHD_HTTP_OK, answer, NULL);
    }
    mu_text_format(text, sizeof(text), "%s=%s%s", cookie_name(request, name), web_user->secret,
                   cookie_attributes(request));
    return send_json(request, MHD_HTTP_OK, answer, headers);
}

static enum MHD_Result
answer_login(struct mu_web_site *site, const struct mu_web_request *request,
             const struct mu_web_user *web_user)
{
    json_t *body = json_loads(request->body, JSON_REJECT_DUPLICATES, NULL);
    const json_t *user = json_object_get(body, "user");
    const json_t *password = json_object_get(body, "password");
    struct mu_web_user entered;
    struct mu_errbuf err = {0};
    bool wants_token = mu_field_is_true(body, "token");
    json_t *login;
    int error;

    (void)web_user;
    if (!json_is_string(user) || !json_is_string(password)) {
        json_decref(body);
        return send_error(request, MHD_HTTP_BAD_REQUEST,
                          "user name and password are "
                          "required");
    }
    if (!is_within_rate(site, &site->logins, request->address)) {
        json_decref(body);
        return send_error(request, MHD_HTTP_TOO_MANY_REQUESTS,
                          "too many login attempts; try again in a minute");
    }
    login =
        json_pack("{s:O, s:O, s:s}", "user", user, "password", password, "from", request->address);
    error = mu_web_sessions_log_in(site->session_table, login, &entered, &err);
    wipe_secret(password);
    json_decref(login);
    json_decref(body);
    if (error) {
        return send_error(request,
                          error == -EACCES ? MHD_HTTP_FORBIDDEN : MHD_HTTP_SERVICE_UNAVAILABLE,
                          err.text);
    }
    return send_session(request, &entered, wants_token);
}

static enum MHD_Result
answer_logout(struct mu_web_site *site, const struct mu_web_request *request,
              const struct mu_web_user *web_user)
{
    char name[COOKIE_NAME_SIZE];
    char cookie[128];
    const char *const headers[] = {"Set-Cookie", cookie, NULL};

    mu_text_format(cookie, sizeof(cookie), "%s=; Max-Age=0%s", cookie_name(request, name),
                   cookie_attributes(request));
    mu_web_sessions_log_out(site->session_table, web_user);
    return send_json(request, MHD_HTTP_OK, json_object(), headers);
}

static enum MHD_Result
answer_action(struct mu_web_site *site, const struct mu_web_request *request,
              const struct mu_web_user *web_user)
{
    /* Parsing multiplies the size of a body, so a large one is left to the user's process. */
    bool is_large = strnlen(request->body, MU_WEB_SERVER_BODY_SIZE + 1) > MU_WEB_SERVER_BODY_SIZE;
    json_t *body = is_large ? NULL : json_loads(request->body, JSON_REJECT_DUPLICATES, NULL);
    bool has_verb = json_is_string(json_object_get(body, "do"));

    json_decref(body);
    if (!is_large && !has_verb) {
        return send_error(request, MHD_HTTP_BAD_REQUEST, "invalid request: missing field \"do\"");
    }
    return forward_request_text(site, request, web_user, request->body);
}

/* A read-only request of muster-api(7). */
static enum MHD_Result
answer_api_request(struct mu_web_site *site, const struct mu_web_request *request,
                   const struct mu_web_user *web_user)
{
    json_t *body = json_loads(request->body, JSON_REJECT_DUPLICATES, NULL);

    if (!json_is_string(json_object_get(body, "request"))) {
        json_decref(body);
        return send_error(request, MHD_HTTP_BAD_REQUEST,
                          "invalid request: missing field \"request\"");
    }
    return forward_request(site, request, web_user, json_pack("{s:o}", "ask", body));
}

/* ---- Who gets what -------------------------------------------------------------- */

static const struct route routes[] = {
    {"/api/login", "POST", true, answer_login},
    {"/api/logout", "POST", false, answer_logout},
    {"/api/do", "POST", false, answer_action},
    {"/api/ask", "POST", false, answer_api_request},
    {"/api/me", "GET", false, answer_current_user},
    {"/api/hello", "GET", false, answer_hello},
    {"/api/status", "GET", false, answer_status},
    {"/api/history", "GET", false, answer_history},
    {"/api/timeline", "GET", false, answer_timeline},
    {"/api/why", "GET", false, answer_why},
    {"/api/audit", "GET", false, answer_audit},
    {"/api/events", "GET", false, answer_events},
};

/* Returns the session's secret from the cookie, also under the name of release 0.2. */
static const char *
cookie_value(const struct mu_web_request *request)
{
    char name[COOKIE_NAME_SIZE];
    const char *value = MHD_lookup_connection_value(request->connection, MHD_COOKIE_KIND,
                                                    cookie_name(request, name));

    return value ? value
                 : MHD_lookup_connection_value(request->connection, MHD_COOKIE_KIND, "muster");
}

/* Another service on the host might have received the cookie. It must not be able to pass
 * it off as a token, so the token includes the guard. */
static bool
find_by_token(struct mu_web_site *site, const char *token, struct mu_web_user *ret_user)
{
    char secret[MU_WEB_SESSIONS_SECRET_SIZE];
    const char *dot = strchr(token, '.');

    return dot && mu_text_format(secret, sizeof(secret), "%.*s", (int)(dot - token), token) &&
           mu_web_sessions_find(site->session_table, secret, ret_user) &&
           strcmp(dot + 1, ret_user->guard) == 0;
}

static bool
find_user(struct mu_web_site *site, const struct mu_web_request *request,
          struct mu_web_user *ret_user)
{
    const char *cookie = cookie_value(request);
    const char *token = get_header(request, "X-Muster-Token");

    return *token ? find_by_token(site, token, ret_user)
                  : cookie && mu_web_sessions_find(site->session_table, cookie, ret_user);
}

size_t
mu_web_site_body_size_max(void *context, const struct mu_web_request *request)
{
    struct mu_web_user web_user;

    if (strcmp(request->path, "/api/do") != 0) {
        return MU_WEB_SERVER_BODY_SIZE;
    }
    /* An expired session must be reported as such, not as a body that is too large. */
    return find_user(context, request, &web_user) ? MU_WEB_ACTION_REQUEST_SIZE_MAX : 0;
}

bool
mu_web_site_is_rate_exempt(void *context, const struct mu_web_request *request)
{
    struct mu_web_user web_user;

    return mu_web_page_has_file(request->path) || find_user(context, request, &web_user);
}

enum MHD_Result
mu_web_site_handle(void *context, const struct mu_web_request *request)
{
    struct mu_web_site *site = context;
    struct mu_web_user web_user = {0};
    const struct route *route = NULL;
    const char *token = get_header(request, "X-Muster-Token");
    bool is_post = strcmp(request->method, "POST") == 0;
    bool is_known;

    for (size_t i = 0; i < sizeof(routes) / sizeof(routes[0]); i++) {
        if (strcmp(routes[i].path, request->path) == 0 &&
            strcmp(routes[i].method, request->method) == 0) {
            route = &routes[i];
        }
    }
    if (!route && strcmp(request->method, "GET") == 0 && mu_web_page_has_file(request->path)) {
        return mu_web_page_send_file(request);
    }
    if (!route) {
        return send_error(request, MHD_HTTP_NOT_FOUND, "page not found");
    }
    /* A cross-site form can send text, but cannot declare it as JSON. */
    if (is_post && strcmp(get_header(request, "Content-Type"), "application/json") != 0) {
        return send_error(request, MHD_HTTP_UNSUPPORTED_MEDIA_TYPE,
                          "unsupported content type; "
                          "expected application/json");
    }
    is_known = find_user(site, request, &web_user);
    if (is_known && !is_within_rate(site, &site->requests, web_user.name)) {
        return send_error(request, MHD_HTTP_TOO_MANY_REQUESTS,
                          "too many requests; close some tabs, or try again later");
    }
    if (!route->is_for_all) {
        if (!is_known) {
            return send_error(request, MHD_HTTP_UNAUTHORIZED, log_in_first);
        }
        if (is_post && !*token &&
            strcmp(get_header(request, "X-Muster-Guard"), web_user.guard) != 0) {
            return send_error(request, MHD_HTTP_FORBIDDEN,
                              "missing or invalid X-Muster-Guard header; "
                              "reload the page");
        }
    }
    return route->answer(site, request, &web_user);
}

/* ---- Life ----------------------------------------------------------------------- */

struct mu_web_site *
mu_web_site_new(struct mu_web_sessions *session_table, struct mu_web_watch *watch)
{
    struct mu_web_site *site = calloc(1, sizeof(*site));

    if (!site) {
        return NULL;
    }
    site->session_table = session_table;
    site->watch = watch;
    site->logins.tokens_max = LOGINS_BURST;
    site->logins.tokens_per_minute = LOGINS_PER_MINUTE;
    site->requests.tokens_max = REQUESTS_BURST;
    site->requests.tokens_per_minute = REQUESTS_PER_MINUTE;
    (void)pthread_mutex_init(&site->lock, NULL);
    return site;
}
