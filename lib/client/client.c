/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The public client library: the connection code of muster behind a stable interface. A 'struct
 * muster_value' is an opaque Jansson value. */

#include "muster/client.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/connection.h"

enum { TEXT_SIZE = 1024, NAME_SIZE = 256 };

struct muster {
    struct mu_connection *ipc; /* Null: it could not be opened. */
    char text[TEXT_SIZE];      /* About the newest error. */
};

/* Opaque to callers. */
struct muster_value {
    json_t json;
};

static const json_t *
value_to_json(const struct muster_value *value)
{
    return value ? &value->json : NULL;
}

static int
error_set(struct muster *muster, int error, const char *text)
{
    (void)snprintf(muster->text, sizeof(muster->text), "%s", text);
    return error;
}

int
muster_open(struct muster **ret_muster, const char *socket, int timeout_ms)
{
    struct muster *muster = calloc(1, sizeof(*muster));
    struct mu_errbuf err = {.text = ""};
    int error;

    *ret_muster = muster;
    if (!muster) {
        return -ENOMEM;
    }
    error = mu_connection_open(socket, timeout_ms, &muster->ipc, &err);
    return error ? error_set(muster, error, err.text) : 0;
}

void
muster_close(struct muster *muster)
{
    if (muster) {
        mu_connection_close(muster->ipc);
        free(muster);
    }
}

const char *
muster_error(const struct muster *muster)
{
    return muster ? muster->text : "out of memory";
}

int
muster_fd(const struct muster *muster)
{
    return muster->ipc ? mu_connection_get_fd(muster->ipc) : -1;
}

struct muster_value *
muster_request(const char *name)
{
    return (struct muster_value *)json_pack("{s:s}", "request", name);
}

static int
field_set(struct muster_value *request, const char *member, json_t *value)
{
    if (!value) {
        return -EINVAL; /* No UTF-8, or no memory. */
    }
    return json_object_set_new(&request->json, member, value) < 0 ? -EINVAL : 0;
}

int
muster_set_text(struct muster_value *request, const char *member, const char *text)
{
    return field_set(request, member, json_string(text));
}

int
muster_set_number(struct muster_value *request, const char *member, long long number)
{
    return field_set(request, member, json_integer(number));
}

int
muster_set_flag(struct muster_value *request, const char *member, bool flag)
{
    return field_set(request, member, json_boolean(flag));
}

int
muster_ask(struct muster *muster, const struct muster_value *request, int timeout_ms,
           struct muster_value **ret_answer)
{
    struct mu_errbuf err = {.text = ""};
    json_t *answer = NULL;
    const json_t *refusal;
    const char *text;
    int error;

    if (!muster->ipc) {
        return error_set(muster, -ENOTCONN, "not connected to musterd");
    }
    if (!request) {
        return error_set(muster, -EINVAL,
                         "the request is null; the program might have run out of "
                         "memory while building the request");
    }
    error =
        mu_connection_request_json(muster->ipc, value_to_json(request), timeout_ms, &answer, &err);
    if (error) {
        return error_set(muster, error, err.text);
    }
    refusal = json_object_get(answer, "error");
    if (refusal) {
        text = json_string_value(json_object_get(refusal, "text"));
        error = (int)json_integer_value(json_object_get(refusal, "code"));
        error = error_set(muster, error < 0 ? error : -EPROTO, text ? text : "refused");
    } else if (json_object_get(answer, "result")) {
        *ret_answer = (struct muster_value *)json_incref(json_object_get(answer, "result"));
    } else {
        error = error_set(muster, -EBADMSG,
                          "the response contains no result; "
                          "musterd might be a different version");
    }
    json_decref(answer);
    return error;
}

int
muster_next_event(struct muster *muster, int timeout_ms, struct muster_value **ret_event)
{
    struct mu_errbuf err = {.text = ""};
    char *text = NULL;
    json_t *event;
    int error;

    if (!muster->ipc) {
        return error_set(muster, -ENOTCONN, "not connected to musterd");
    }
    error = mu_connection_next_event(muster->ipc, timeout_ms, &text, &err);
    if (error) {
        return error_set(muster, error, err.text);
    }
    event = json_loads(text, JSON_ALLOW_NUL, NULL);
    free(text);
    if (!event) {
        return error_set(muster, -EBADMSG, "received an event that is not valid JSON");
    }
    *ret_event = (struct muster_value *)event;
    return 0;
}

void
muster_free(struct muster_value *value)
{
    json_decref(value ? &value->json : NULL);
}

/* One step: a member of an object or an item of a list. */
static const json_t *
child_get(const json_t *at, const char *word)
{
    char *end = NULL;
    unsigned long index;

    if (!json_is_array(at)) {
        return json_object_get(at, word);
    }
    if (*word < '0' || *word > '9') {
        return NULL;
    }
    index = strtoul(word, &end, 10);
    return *end == '\0' ? json_array_get(at, index) : NULL;
}

const struct muster_value *
muster_get(const struct muster_value *value, const char *path)
{
    const json_t *at = value_to_json(value);
    char word[NAME_SIZE];

    while (at && path && *path) {
        size_t length = strcspn(path, ".");

        if (length >= sizeof(word)) {
            return NULL;
        }
        memcpy(word, path, length);
        word[length] = '\0';
        at = child_get(at, word);
        path += length + (path[length] == '.');
    }
    return (const struct muster_value *)at;
}

const char *
muster_text(const struct muster_value *value, const char *path)
{
    return json_string_value(value_to_json(muster_get(value, path)));
}

long long
muster_number(const struct muster_value *value, const char *path)
{
    return json_integer_value(value_to_json(muster_get(value, path)));
}

bool
muster_is_true(const struct muster_value *value, const char *path)
{
    return json_is_true(value_to_json(muster_get(value, path)));
}

size_t
muster_count(const struct muster_value *value, const char *path)
{
    const json_t *json = value_to_json(muster_get(value, path));

    return json_is_array(json) ? json_array_size(json) : json_object_size(json);
}

const struct muster_value *
muster_member(const struct muster_value *value, const char *name)
{
    return (const struct muster_value *)json_object_get(value_to_json(value), name);
}

char *
muster_write(const struct muster_value *value)
{
    return json_dumps(value_to_json(value), JSON_COMPACT | JSON_ENCODE_ANY);
}
