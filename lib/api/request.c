/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Wishes: JSON requests that change something, as events for the core. */

#include <errno.h>
#include <string.h>

#include "api/request.h"
#include "base/digest.h"
#include "base/field.h"
#include "base/limits.h"
#include "base/text.h"

enum { DELAY_MS_MAX = 21 * 24 * 3600000 };

static const struct {
    const char *name;
    enum mu_request_type type;
    bool is_all;
} wishes[] = {
    {"config", MU_REQUEST_CONFIG, false},
    {"cleanup", MU_REQUEST_CLEANUP, false},
    {"refresh", MU_REQUEST_CLEANUP, true},
    {"fail", MU_REQUEST_FAIL, false},
    {"attribute", MU_REQUEST_ATTRIBUTE, false},
    {"ticket", MU_REQUEST_TICKET, false},
    {"fence", MU_REQUEST_FENCE, false},
    {"unfence", MU_REQUEST_UNFENCE, false},
    {"confirm", MU_REQUEST_CONFIRM, false},
    {"fence-release", MU_REQUEST_FENCE_RELEASE, false},
    {"force-start", MU_REQUEST_FORCE_START, false},
    {"survey", MU_REQUEST_NODE_QUERY, false},
};

/* Texts for the record stand in lines, on terminals. No record keeps a long one whole. */
static const char *
read_line(const json_t *wish, const char *name, struct mu_arena *scratch)
{
    const char *text = mu_field_text(wish, name);

    if (text && strlen(text) > MU_VALUE_SIZE_MAX) {
        text = mu_arena_strndup(scratch, text, MU_VALUE_SIZE_MAX);
    }
    return text ? mu_arena_strdup(scratch,
                                  mu_text_clean(scratch, text, MU_TEXT_LINE))
                : NULL;
}

static const char *
read_text(const json_t *wish, const char *name, struct mu_arena *scratch)
{
    return mu_arena_strdup(scratch, mu_field_text(wish, name));
}

static bool
read_duration(const char *field, const char *text, int64_t *ret_ms, struct mu_errbuf *err)
{
    if (text &&
        (mu_text_parse_duration(text, ret_ms) < 0 || *ret_ms < 0 || *ret_ms > DELAY_MS_MAX)) {
        mu_errbuf_set(err,
                      "invalid value for field \"%s\": expected a duration of at most 3 weeks, "
                      "such as \"5s\"",
                      field);
        return false;
    }
    return true;
}

int
mu_request_read(const json_t *wish, const char *user,
                struct mu_request *ret_request, struct mu_arena *scratch,
                struct mu_errbuf *err)
{
    const char *name = mu_field_text(wish, "request");
    const json_t *xml = json_object_get(wish, "xml");
    const char *delay = mu_field_text(wish, "delay");
    const char *source = mu_field_text(wish, "source");
    const size_t count = sizeof(wishes) / sizeof(wishes[0]);
    size_t at = 0;

    while (at < count && (!name || strcmp(wishes[at].name, name) != 0)) {
        at++;
    }
    if (at == count) {
        mu_errbuf_set(err, "unknown change request \"%.64s\"",
                      name ? name : "");
        return -ENOSYS;
    }
    ret_request->type = wishes[at].type;
    ret_request->is_all = wishes[at].is_all;
    ret_request->user = user;
    ret_request->message = read_line(wish, "message", scratch);
    ret_request->program = read_line(wish, "program", scratch);
    ret_request->resource = read_text(wish, "resource", scratch);
    ret_request->node = read_text(wish, "node", scratch);
    ret_request->name =
        read_text(wish, ret_request->type == MU_REQUEST_FENCE ? "action" : "name", scratch);
    ret_request->value = read_text(wish, "value", scratch);
    ret_request->base_revision = read_text(wish, "base", scratch);
    if (ret_request->type == MU_REQUEST_FENCE || ret_request->type == MU_REQUEST_UNFENCE ||
        ret_request->type == MU_REQUEST_CONFIRM) {
        ret_request->value = read_line(wish, "client", scratch);
        ret_request->is_all = mu_text_equal_or_null(delay, "none");
        delay = ret_request->is_all ? NULL : delay;
    }
    if (!read_duration("delay", delay, &ret_request->delay_ms, err) ||
        !read_duration("timeout", mu_field_text(wish, "timeout"), &ret_request->timeout_ms, err)) {
        return -EINVAL;
    }
    if (source && !mu_writers_parse_source(source, &ret_request->source)) {
        mu_errbuf_set(err, "invalid value for field \"source\": expected external, command, "
                           "file, backup, rollback, terminal or agent");
        return -EINVAL;
    }
    if (ret_request->type == MU_REQUEST_CONFIG) {
        ret_request->xml =
            (struct mu_span){mu_arena_copy(scratch, json_string_value(xml),
                                           json_string_length(xml)),
                             json_string_length(xml)};
        if (ret_request->xml.size == 0 && !json_object_get(wish, "digest")) {
            mu_errbuf_set(err, "the request contains no configuration (field "
                               "\"xml\")");
            return -EINVAL;
        }
    }
    return 0;
}

static unsigned char *
part_copy(unsigned char *to, const unsigned char *from, size_t size)
{
    if (size > 0) {
        memcpy(to, from, size);
    }
    return to + size;
}

int
mu_request_complete(const json_t *wish, struct mu_span in_force,
                    struct mu_request *request, struct mu_arena *scratch,
                    struct mu_errbuf *err)
{
    const char *digest = mu_field_text(wish, "digest");
    json_int_t head = mu_field_number(wish, "head");
    json_int_t tail = mu_field_number(wish, "tail");
    const struct mu_span middle = request->xml;
    char found[MU_DIGEST_TEXT_SIZE] = "";

    if (request->type != MU_REQUEST_CONFIG || !digest) {
        return 0;
    }
    if (head >= 0 && tail >= 0 && (size_t)head <= in_force.size &&
        (size_t)tail <= in_force.size - (size_t)head) {
        size_t size = (size_t)head + middle.size + (size_t)tail;
        unsigned char *whole = mu_arena_new(scratch, unsigned char, size + 1);
        unsigned char *end = part_copy(whole, in_force.data, (size_t)head);

        end = part_copy(end, middle.data, middle.size);
        if (tail > 0) {
            (void)part_copy(end, in_force.data + (in_force.size - (size_t)tail), (size_t)tail);
        }
        request->xml = (struct mu_span){whole, size};
        mu_digest_to_text(mu_digest_of(whole, size), found);
    }
    if (strcmp(found, digest) != 0) {
        mu_errbuf_set(err, "cannot apply the partial update: fields \"head\" "
                           "and \"tail\" do not match the current "
                           "configuration; send the complete configuration");
        return -EBADMSG;
    }
    return 0;
}
