/* SPDX-License-Identifier: GPL-2.0-or-later */
/* How a client is answered: each request once, with a result or an error. */

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "daemon/api/api_private.h"

/* What JSON has another word for; XML holds no other control characters. */
static char
escape_of(unsigned char c)
{
    switch (c) {
    case '"':
    case '\\':
        return (char)c;
    case '\n':
        return 'n';
    case '\r':
        return 'r';
    case '\t':
        return 't';
    default:
        return '\0';
    }
}

/* Returns where it ends. */
static char *
escaped_write(char *to, struct mu_span text)
{
    for (size_t i = 0; i < text.size; i++) {
        unsigned char c = text.data[i];
        char escape = '\0';

        if (c <= '"' || c == '\\') {
            escape = escape_of(c); /* Most need no second look. */
        }
        if (escape) {
            *to++ = '\\';
            *to++ = escape;
        } else {
            *to++ = (char)c;
        }
    }
    return to;
}

char *
mu_api_respond_make(struct mu_span xml, json_t *rest, size_t *ret_size)
{
    static const char head[] = "{\"result\":{\"xml\":\"";
    char *others = rest ? json_dumps(rest, JSON_COMPACT) : NULL;
    size_t others_size = others ? strlen(others) : 0;
    char *text = others ? malloc(sizeof(head) + 2 * xml.size + others_size + 4) : NULL;

    if (text) {
        char *end = escaped_write(text + sizeof(head) - 1, xml);

        memcpy(text, head, sizeof(head) - 1);
        memcpy(end, "\",", 2);
        memcpy(end + 2, others + 1, others_size - 1); /* Without its brace. */
        end += others_size + 1;
        memcpy(end, "}", 2);
        *ret_size = (size_t)(end - text) + 1;
    }
    free(others);
    json_decref(rest);
    return text;
}

/* Takes the reference to 'answer'. */
static void
respond(struct mu_api *api, uint64_t client, json_t *answer)
{
    static const char failed[] =
        "{\"error\":{\"code\":-12,\"text\":\"the answer could not be made\"}}";
    char *text = answer ? json_dumps(answer, JSON_COMPACT) : NULL;

    /* Texts of agents that are no UTF-8 cannot be told in JSON. */
    if (text) {
        mu_api_access_respond(api, client, text, strlen(text));
    } else {
        mu_api_access_respond(api, client, failed,
                          sizeof(failed) - 1);
    }
    free(text);
    json_decref(answer);
}

void
mu_api_respond(struct mu_api *api, uint64_t client, json_t *result)
{
    respond(api, client, json_pack("{s:o}", "result", result));
}

void
mu_api_respond_error(struct mu_api *api, uint64_t client, int error,
                     const char *text)
{
    respond(api, client,
            json_pack("{s:{s:i, s:s}}", "error", "code", error, "text",
                      text ? text : strerror(-error)));
}

void
mu_api_respond_text(struct mu_api *api, uint64_t client,
             const char *(*make)(struct mu_api *api, size_t *ret_size))
{
    size_t size;
    const char *text = make(api, &size);

    if (text) {
        mu_api_access_respond(api, client, text, size);
    } else {
        respond(api, client, NULL);
    }
}

/* Says what keeps this node from answering, and whether it is soon over: then
 * the client may ask again by itself. */
void
mu_api_respond_not_ready(struct mu_api *api, uint64_t client)
{
    const char *trouble = api->host.trouble(api->host.context);
    bool is_joining =
        api->host.is_joining && api->host.is_joining(api->host.context);

    respond(api, client,
            json_pack("{s:{s:i, s:s, s:b}}", "error", "code", -EAGAIN, "text",
                      trouble ? trouble
                              : "this node has not received the state of the "
                                "cluster yet; try again in a moment",
                      "soon", !trouble || is_joining));
}
