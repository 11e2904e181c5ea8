/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/web/action.h"

#include <errno.h>
#include <string.h>

#include "base/limits.h"
#include "base/text.h"

enum need {
    NEED_NONE,
    NEED_OPTIONAL,
    NEED_MUST,
};

struct row {
    const char *verb;
    const char *words[3]; /* Come first. */
    enum need resource;
    enum need node;
    bool is_change;
    const char *stay; /* What keeps the effect until somebody ends it. */
};

static const struct row rows[] = {
    {"why", {"why"}, NEED_MUST, NEED_OPTIONAL, false, NULL},
    {"audit", {"audit"}, NEED_NONE, NEED_NONE, false, NULL},
    {"move", {"resource", "move"}, NEED_MUST, NEED_OPTIONAL, true, "--stay"},
    {"clear", {"resource", "clear"}, NEED_MUST, NEED_NONE, true, NULL},
    {"start", {"resource", "start"}, NEED_MUST, NEED_NONE, true, NULL},
    {"stop", {"resource", "stop"}, NEED_MUST, NEED_NONE, true, NULL},
    {"cleanup", {"resource", "cleanup"}, NEED_MUST, NEED_OPTIONAL, true, NULL},
    {"standby", {"node", "standby"}, NEED_NONE, NEED_MUST, true, NULL},
    {"online", {"node", "online"}, NEED_NONE, NEED_MUST, true, NULL},
};

/* Whether 'name' can only be taken for a name. */
static bool
is_name(const char *name)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyz"
                                  "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.:-";
    size_t length = strlen(name);

    return length > 0 && length < MU_NAME_SIZE_MAX && name[0] != '-' &&
           strspn(name, letters) == length;
}

static int
take_name(const json_t *request, const char *key, enum need need,
          const char **ret_name, struct mu_errbuf *err)
{
    const char *name = json_string_value(json_object_get(request, key));

    *ret_name = NULL;
    if (!name && need != NEED_MUST) {
        return 0;
    }
    if (!name || need == NEED_NONE || !is_name(name)) {
        mu_errbuf_set(err,
                      "invalid request: field \"%s\" is missing, invalid "
                      "or unexpected",
                      key);
        return -EINVAL;
    }
    *ret_name = name;
    return 0;
}

int
mu_web_action_read(const json_t *request, struct mu_web_action *ret_deed,
                   struct mu_errbuf *err)
{
    const char *verb = json_string_value(json_object_get(request, "do"));
    const struct row *row = NULL;
    const char *resource;
    const char *node;
    unsigned count = 0;

    for (size_t i = 0; verb && i < sizeof(rows) / sizeof(rows[0]); i++) {
        if (strcmp(rows[i].verb, verb) == 0) {
            row = &rows[i];
        }
    }
    if (!row) {
        mu_errbuf_set(err, "this action is not supported in the web interface; "
                           "use the muster command on a node");
        return -EINVAL;
    }
    if (take_name(request, "resource", row->resource, &resource, err) ||
        take_name(request, "node", row->node, &node, err)) {
        return -EINVAL;
    }
    *ret_deed = (struct mu_web_action){.is_change = row->is_change};
    ret_deed->words[count++] = "--format";
    ret_deed->words[count++] = "json";
    if (row->is_change) {
        bool is_preview = !json_is_false(json_object_get(request, "preview"));

        mu_text_format(ret_deed->message, sizeof(ret_deed->message),
                       "%s %s%s%s (web interface)", verb,
                       resource ? resource : "", resource && node ? " to " : "",
                       node ? node : "");
        ret_deed->words[count++] = is_preview ? "--dry-run" : "--yes";
        ret_deed->words[count++] = "-m";
        ret_deed->words[count++] = ret_deed->message;
    }
    for (size_t i = 0; i < sizeof(row->words) / sizeof(row->words[0]); i++) {
        if (row->words[i]) {
            ret_deed->words[count++] = row->words[i];
        }
    }
    if (resource) {
        ret_deed->words[count++] = resource;
    }
    if (node) {
        ret_deed->words[count++] = node;
    }
    if (row->stay && json_is_true(json_object_get(request, "stay"))) {
        ret_deed->words[count++] = row->stay;
    }
    return 0;
}
