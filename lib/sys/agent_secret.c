/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/agent_secret.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/digest.h"
#include "base/text.h"
#include "model/names.h"
#include "sys/file_io.h"

enum {
    SECRET_SIZE_MAX = 64 << 10,
    HIDDEN_LENGTH_MIN = 3, /* Shorter ones hide nothing, and are everywhere. */
};

static const char marker[] = "lrm://";

/* Returns the text of a file without white space at its end, or null with errno. A special file
 * must not block the daemon. */
static char *
text_read(struct mu_arena *arena, const char *path)
{
    char *text = mu_arena_new(arena, char, SECRET_SIZE_MAX);
    ssize_t size = mu_file_read(path, O_NONBLOCK, text, SECRET_SIZE_MAX);

    if (size < 0 || size == SECRET_SIZE_MAX) {
        errno = size < 0 ? (int)-size : EFBIG;
        return NULL;
    }
    while (size > 0 && strchr(" \t\r\n", text[size - 1])) {
        size--;
    }
    text[size] = '\0';
    return text;
}

/* Secrets belong to the resource, or to one copy of it. */
static char *
secret_read(const struct mu_agent_context *context, const char *name, const char **ret_path)
{
    const char *resource = context->request->op.resource;
    const char *directory = context->host->secrets_folder;
    char *path = mu_text_make(context->arena, "%s/%s/%s", directory, resource, name);
    char *text = text_read(context->arena, path);
    const char *colon = strrchr(resource, ':');

    if (!text && errno == ENOENT && colon) {
        path = mu_text_make(context->arena, "%s/%.*s/%s", directory, (int)(colon - resource),
                            resource, name);
        text = text_read(context->arena, path);
    }
    *ret_path = path;
    return text;
}

int
mu_agent_secret_get(const struct mu_agent_context *context, const struct mu_pair *pair,
                    const char **ret_value, struct mu_errbuf *err)
{
    const char *path;
    const char *value;
    const char *sum;
    char digest[MU_DIGEST_TEXT_SIZE];

    *ret_value = pair->value;
    if (!pair->value || strcmp(pair->value, marker) != 0) {
        return 0;
    }
    if (strchr(pair->name, '/')) {
        mu_errbuf_set(err, "\"%s\" is not a valid secret name", pair->name);
        return -EINVAL;
    }
    value = secret_read(context, pair->name, &path);
    if (!value) {
        int error = errno;

        mu_errbuf_set(err,
                      "the secret %s cannot be read on this node: %s: %s; set "
                      "it again with cibsecret, or copy it from another node",
                      pair->name, path, strerror(error));
        return -error;
    }
    sum = text_read(context->arena, mu_text_make(context->arena, "%s.sign", path));
    mu_digest_md5_text(value, strlen(value), digest);
    if (!sum || strncmp(sum, digest, strlen(digest)) != 0) {
        mu_errbuf_set(err,
                      "the secret %s is damaged on this node: %s.sign does not "
                      "match it; set it again with cibsecret",
                      pair->name, path);
        return -EINVAL;
    }
    *ret_value = value;
    return 0;
}

/* Puts stars in place of 'value' in 'text', also where the text was cut within
 * it. */
static void
value_hide(const char *value, char *text)
{
    static const char stars[] = "***";
    const size_t length = strlen(value);
    char *to = text;

    for (const char *at = text; *at;) {
        size_t same = 0;

        while (same < length && at[same] && at[same] == value[same]) {
            same++;
        }
        if (same >= HIDDEN_LENGTH_MIN && (same == length || !at[same])) {
            memcpy(to, stars, sizeof(stars) - 1);
            to += sizeof(stars) - 1;
            at += same;
        } else {
            *to++ = *at++;
        }
    }
    *to = '\0';
}

void
mu_agent_secret_hide(const struct mu_agent_context *context, char *text)
{
    for (uint32_t i = 0; i < context->request->params_count; i++) {
        const struct mu_pair *pair = &context->request->params[i];
        const char *value = pair->value;
        struct mu_errbuf err;

        if (!value ||
            (strcmp(value, marker) != 0 && !mu_names_is_secret(pair->name, strlen(pair->name)))) {
            continue;
        }
        if (mu_agent_secret_get(context, pair, &value, &err) == 0 &&
            strlen(value) >= HIDDEN_LENGTH_MIN) {
            value_hide(value, text);
        }
    }
}
