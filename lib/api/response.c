/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/response.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "api/request_kind.h"

json_t *
mu_response_make_result(json_t *result)
{
    return json_pack("{s:o}", "result", result);
}

json_t *
mu_response_make_error(int error, const char *text)
{
    return json_pack("{s:{s:i, s:s}}", "error", "code", error, "text", text);
}

int
mu_response_make_hello(const json_t *request, const struct mu_api_credentials *who,
                       const char *version, json_t **ret_result, struct mu_errbuf *err)
{
    const json_t *wanted = json_object_get(request, "api");

    if (json_is_integer(wanted) &&
        (json_integer_value(wanted) < 1 || json_integer_value(wanted) > MU_API_VERSION)) {
        mu_errbuf_set(err,
                      "musterd %s supports API version %d, but the client "
                      "requires version %lld; upgrade this node",
                      version, MU_API_VERSION, (long long)json_integer_value(wanted));
        return -EPROTONOSUPPORT;
    }
    *ret_result = json_pack("{s:s, s:s, s:i, s:s, s:b, s:o}", "program", "musterd", "version",
                            version, "api", MU_API_VERSION, "user", who->user, "may_change",
                            who->may_change ? 1 : 0, "requests", mu_request_kind_list());
    return 0;
}

/* Returns the JSON escape of a character; XML contains no other control characters. */
static char
json_escape_char(unsigned char c)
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
            escape = json_escape_char(c); /* Most need no second look. */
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
mu_response_with_xml(struct mu_span xml, json_t *rest, size_t *ret_size)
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
