/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/web/action.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>

#include "base/array.h"
#include "base/field.h"
#include "base/limits.h"
#include "base/text.h"

enum { FIELDS_COUNT_MAX = 20 };

enum effect {
    EFFECT_READ,
    EFFECT_JOB,    /* Has a preview. */
    EFFECT_CHANGE, /* Also has a message, and can depend on a revision. */
};

enum kind {
    KIND_NAME,    /* An argument. */
    KIND_NAMES,   /* An array of arguments. */
    KIND_KEYWORD, /* Two arguments: the key, then a name. */
    KIND_VALUE,   /* Any text, as the value of an option. */
    KIND_VALUES,  /* An array of them; the option is repeated. */
    KIND_TEXT,    /* Any text, as the last argument; 'option' precedes it and ends the options. */
    KIND_FLAG,
    KIND_INPUT, /* Text for standard input. */
};

struct field {
    const char *key;
    enum kind kind;
    bool is_required;
    const char *option;
};

struct row {
    const char *verb;
    enum effect effect;
    const char *command;
    struct field fields[FIELDS_COUNT_MAX + 1];
};

/* clang-format off */
#define NO_FIELDS {0}
#define NAME(name) {.key = (name), .kind = KIND_NAME, .is_required = true}
#define NAMES(name) {.key = (name), .kind = KIND_NAMES, .is_required = true}
#define OPTIONAL_NAME(name) {.key = (name), .kind = KIND_NAME}
#define OPTIONAL_NAMES(name) {.key = (name), .kind = KIND_NAMES}
#define KEYWORD(name) {.key = (name), .kind = KIND_KEYWORD}
#define VALUE(name, word) {.key = (name), .kind = KIND_VALUE, .option = (word)}
#define VALUES(name, word) {.key = (name), .kind = KIND_VALUES, .option = (word)}
#define TEXT(name, words) {.key = (name), .kind = KIND_TEXT, .is_required = true, .option = (words)}
#define FLAG(name, word) {.key = (name), .kind = KIND_FLAG, .option = (word)}
#define INPUT(name) {.key = (name), .kind = KIND_INPUT, .is_required = true}
#define ACTION(verb, effect, command, ...) {verb, EFFECT_##effect, command, {__VA_ARGS__}},
/* clang-format on */

static const struct row rows[] = {
#include "daemon/web/action.def"
};

static const struct field revision_field = VALUE("revision", "--if-revision");

/* Appends "prefix=text", or the first 'length' bytes of 'text' if 'prefix' is null. */
static bool
add_argument(struct mu_web_action *action, const char *prefix, const char *text, size_t length)
{
    char *word = action->text + action->text_size;
    size_t space = sizeof(action->text) - action->text_size;

    if (action->words_count == MU_WEB_RUN_WORDS_MAX || length >= space ||
        !mu_text_format(word, space, "%s%s%.*s", prefix ? prefix : "", prefix ? "=" : "",
                        (int)length, text)) {
        return false;
    }
    action->text_size += strlen(word) + 1;
    action->words[action->words_count++] = word;
    return true;
}

static bool
add_literal(struct mu_web_action *action, const char *word)
{
    return add_argument(action, NULL, word, strlen(word));
}

static bool
add_literals(struct mu_web_action *action, const char *words)
{
    while (*words) {
        size_t length = strcspn(words, " ");

        if (!add_argument(action, NULL, words, length)) {
            return false;
        }
        words += length + strspn(words + length, " ");
    }
    return true;
}

/* Whether 'name' can only be taken for one name: not for an option, and not for a path, which
 * the parts of an agent's name become. */
static bool
is_safe_name(const char *name)
{
    for (const char *at = name; *at; at++) {
        if ((unsigned char)*at <= ' ' || *at == '/' ||
            (*at == '.' && (at == name || at[-1] == ':'))) {
            return false;
        }
    }
    return name[0] && name[0] != '-' && strlen(name) < MU_NAME_SIZE_MAX;
}

static bool
add_string(struct mu_web_action *action, const struct field *field, const json_t *value)
{
    const char *text = json_string_value(value);

    if (!text) {
        return false;
    }
    if (field->option) {
        return add_argument(action, field->option, text, strlen(text));
    }
    return is_safe_name(text) && (field->kind != KIND_KEYWORD || add_literal(action, field->key)) &&
           add_literal(action, text);
}

static bool
add_field(struct mu_web_action *action, const struct field *field, const json_t *request)
{
    const json_t *value = json_object_get(request, field->key);

    if (!value || json_is_null(value)) {
        return !field->is_required;
    }
    switch (field->kind) {
    case KIND_FLAG:
        return json_is_false(value) || (json_is_true(value) && add_literal(action, field->option));
    case KIND_INPUT:
        action->input = json_string_value(value);
        return action->input != NULL;
    case KIND_TEXT:
        return json_string_length(value) > 0 && add_literals(action, field->option) &&
               add_literal(action, json_string_value(value));
    case KIND_NAMES:
    case KIND_VALUES:
        for (size_t i = 0; i < json_array_size(value); i++) {
            if (!add_string(action, field, json_array_get(value, i))) {
                return false;
            }
        }
        return json_is_array(value) && (json_array_size(value) > 0 || !field->is_required);
    case KIND_NAME:
    case KIND_KEYWORD:
    case KIND_VALUE:
        break;
    }
    return add_string(action, field, value);
}

/* Release 0.2 accepted the field "stay" with each of its actions. It matters only for a move. */
static bool
ignores_stay_field(const char *verb)
{
    static const char *const verbs[] = {"why",  "audit",   "clear",   "start",
                                        "stop", "cleanup", "standby", "online"};

    return MU_ANY(item, verbs, MU_COUNT(verbs), strcmp(*item, verb) == 0);
}

static bool
is_known_field(const struct row *row, const char *key)
{
    for (const struct field *field = row->fields; field->key; field++) {
        if (strcmp(field->key, key) == 0) {
            return true;
        }
    }
    if (strcmp(key, "stay") == 0) {
        return ignores_stay_field(row->verb);
    }
    return strcmp(key, "do") == 0 || strcmp(key, "preview") == 0 || strcmp(key, "nonce") == 0 ||
           (row->effect == EFFECT_CHANGE &&
            (strcmp(key, "message") == 0 || strcmp(key, revision_field.key) == 0));
}

/* Returns a field of 'request' that would not be obeyed, or null. */
static const char *
find_unknown_field(const struct row *row, json_t *request)
{
    const char *key;
    const json_t *value;

    json_object_foreach(request, key, value)
    {
        if (!json_is_null(value) && !json_is_false(value) && !is_known_field(row, key)) {
            return key;
        }
    }
    return NULL;
}

/* Adds the reason that the revision records: the user's, or a description of the action. */
static bool
add_revision_message(struct mu_web_action *action, const struct row *row, const json_t *request)
{
    const json_t *message = json_object_get(request, "message");
    const char *resource = mu_field_text(request, "resource");
    const char *node = mu_field_text(request, "node");
    char text[MU_ERRBUF_SIZE * 2];

    if (json_string_length(message) > 0) {
        return add_literal(action, "-m") && add_literal(action, json_string_value(message));
    }
    mu_text_format(text, sizeof(text), "%s%s%s%s%s (web interface)", row->verb, resource ? " " : "",
                   resource ? resource : "",
                   !node      ? ""
                   : resource ? " to "
                              : " ",
                   node ? node : "");
    return (!message || json_is_null(message) || json_is_string(message)) &&
           add_literal(action, "-m") && add_literal(action, text);
}

/* Returns the field of 'request' that is missing or invalid, or null. */
static const char *
add_arguments(struct mu_web_action *action, const struct row *row, const json_t *request)
{
    bool is_preview = !json_is_false(json_object_get(request, "preview"));
    const json_t *nonce = json_object_get(request, "nonce");

    if (nonce && !json_is_null(nonce) && !json_is_string(nonce)) {
        return "nonce";
    }
    action->nonce = is_preview ? NULL : json_string_value(nonce);
    if (!add_literals(action, "--format json") ||
        (row->effect != EFFECT_READ && !add_literal(action, is_preview ? "--dry-run" : "--yes"))) {
        return "do";
    }
    if (row->effect == EFFECT_CHANGE && !add_revision_message(action, row, request)) {
        return "message";
    }
    if (!add_literals(action, row->command)) {
        return "do";
    }
    for (const struct field *field = row->fields; field->key; field++) {
        if (!add_field(action, field, request)) {
            return field->key;
        }
    }
    if (row->effect == EFFECT_CHANGE && !add_field(action, &revision_field, request)) {
        return revision_field.key;
    }
    return NULL;
}

int
mu_web_action_read(json_t *request, struct mu_web_action *ret_action, struct mu_errbuf *err)
{
    const char *verb = mu_field_text(request, "do");
    const struct row *row = NULL;
    const char *key;

    for (size_t i = 0; verb && i < sizeof(rows) / sizeof(rows[0]); i++) {
        if (strcmp(rows[i].verb, verb) == 0) {
            row = &rows[i];
        }
    }
    if (!row) {
        mu_errbuf_set(err, "this action is not supported in the web console; "
                           "use the muster command on a node");
        return -EINVAL;
    }
    key = find_unknown_field(row, request);
    if (key) {
        mu_errbuf_set(err,
                      "invalid request: action \"%s\" has no field \"%s\"; see "
                      "muster-web-api(7)",
                      verb, is_safe_name(key) ? key : "?");
        return -EINVAL;
    }
    memset(ret_action, 0, sizeof(*ret_action));
    key = add_arguments(ret_action, row, request);
    if (key) {
        mu_errbuf_set(err, "invalid request: field \"%s\" is missing, invalid or too long", key);
        return -EINVAL;
    }
    return 0;
}
