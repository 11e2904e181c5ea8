/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/json_text.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"

enum { SIZE_FIRST = 512, INTEGER_SIZE = 24 };

struct output {
    char *data;
    size_t length;
    size_t capacity;
    bool has_failed;
};

static bool
output_grow(struct output *output, size_t size)
{
    const size_t capacity = 2 * output->capacity + size + SIZE_FIRST;
    char *data = realloc(output->data, capacity);

    if (!data) {
        output->has_failed = true;
        return false;
    }
    output->data = data;
    output->capacity = capacity;
    return true;
}

static inline void
output_append(struct output *output, const char *text, size_t size)
{
    if (size < output->capacity - output->length || output_grow(output, size)) {
        memcpy(output->data + output->length, text, size);
        output->length += size;
    }
}

static int
on_jansson_text(const char *text, size_t size, void *output)
{
    output_append(output, text, size);
    return 0;
}

static void
jansson_write(struct output *output, const json_t *json)
{
    if (!json || json_dump_callback(json, on_jansson_text, output, JSON_ENCODE_ANY) < 0) {
        output->has_failed = true;
    }
}

static void
string_write(struct output *output, const char *text, size_t length)
{
    for (size_t i = 0; i < length; i++) {
        const unsigned char c = (unsigned char)text[i];

        if (c < ' ' || c > '~' || c == '"' || c == '\\') {
            json_t *string = json_stringn(text, length);

            jansson_write(output, string);
            json_decref(string);
            return;
        }
    }
    output_append(output, "\"", 1);
    output_append(output, text, length);
    output_append(output, "\"", 1);
}

static void value_write(struct output *output, json_t *json);

static void
/* NOLINTNEXTLINE(misc-no-recursion): as deep as the response, like json_dumps(). */
object_write(struct output *output, json_t *object)
{
    void *first = json_object_iter(object);

    output_append(output, "{", 1);
    for (void *at = first; at; at = json_object_iter_next(object, at)) {
        const char *key = json_object_iter_key(at);

        output_append(output, ",", at != first);
        string_write(output, key, strlen(key));
        output_append(output, ":", 1);
        value_write(output, json_object_iter_value(at));
    }
    output_append(output, "}", 1);
}

static void
/* NOLINTNEXTLINE(misc-no-recursion): as deep as the response, like json_dumps(). */
value_write(struct output *output, json_t *json)
{
    char number[INTEGER_SIZE];

    switch (json_typeof(json)) {
    case JSON_OBJECT:
        object_write(output, json);
        break;
    case JSON_ARRAY:
        output_append(output, "[", 1);
        for (size_t i = 0; i < json_array_size(json); i++) {
            output_append(output, ",", i > 0);
            value_write(output, json_array_get(json, i));
        }
        output_append(output, "]", 1);
        break;
    case JSON_STRING:
        string_write(output, json_string_value(json), json_string_length(json));
        break;
    case JSON_INTEGER:
        mu_text_format(number, sizeof(number), "%lld", (long long)json_integer_value(json));
        output_append(output, number, strlen(number));
        break;
    case JSON_TRUE:
        output_append(output, "true", strlen("true"));
        break;
    case JSON_FALSE:
        output_append(output, "false", strlen("false"));
        break;
    case JSON_NULL:
        output_append(output, "null", strlen("null"));
        break;
    case JSON_REAL:
        jansson_write(output, json);
        break;
    }
}

char *
mu_json_text_make(json_t *json)
{
    struct output output = {0};

    if (!json) {
        return NULL;
    }
    value_write(&output, json);
    output_append(&output, "", 1);
    if (output.has_failed) {
        free(output.data);
        return NULL;
    }
    return output.data;
}
