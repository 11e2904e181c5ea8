/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/spec.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/text.h"

/* The encoding of release 0.2. */
static void
visit_command(struct mu_archive *archive, struct mu_job_spec *spec)
{
    mu_archive_u32(archive, &spec->uid);
    mu_archive_text(archive, &spec->folder);
    mu_archive_text(archive, &spec->output);
    mu_archive_count(archive, &spec->words_count);
    if (archive->reader) {
        spec->words = mu_arena_new(archive->arena, const char *, spec->words_count + 1);
    }
    for (uint32_t i = 0; i < spec->words_count; i++) {
        mu_archive_text(archive, &spec->words[i]);
    }
    mu_archive_pairs(archive, &spec->environment, &spec->environment_count);
}

static void
visit_options(struct mu_archive *archive, struct mu_job_spec *spec)
{
    spec->script = spec->script ? spec->script : "";
    mu_archive_text(archive, &spec->script);
    mu_archive_bool(archive, &spec->is_output_pattern);
}

void
mu_job_spec_visit(struct mu_archive *archive, struct mu_job_spec *spec)
{
    visit_command(archive, spec);
    spec->script = spec->script ? spec->script : "";
    if (mu_archive_more(archive, spec->script[0] || spec->is_output_pattern)) {
        visit_options(archive, spec);
    }
}

void
mu_job_order_visit(struct mu_archive *archive, struct mu_job_order *order)
{
    mu_archive_u64(archive, &order->number);
    mu_archive_u64(archive, &order->job);
    mu_archive_u32(archive, &order->part);
    mu_archive_u32(archive, &order->parts);
    mu_archive_u32(archive, &order->tries);
    mu_archive_i64(archive, &order->due_ms);
    mu_archive_i64(archive, &order->limit_ms);
    mu_archive_i64(archive, &order->patience_ms);
    mu_archive_text(archive, &order->node);
    mu_archive_text(archive, &order->name);
    mu_archive_text(archive, &order->user);
    mu_archive_text(archive, &order->schedule);
    visit_command(archive, &order->spec);
    if (!mu_archive_more(archive, true)) { /* Release 0.2 wrote it. */
        order->spec.script = "";
        order->index = order->part;
        return;
    }
    visit_options(archive, &order->spec);
    mu_archive_u32(archive, &order->index);
    mu_archive_i32(archive, &order->cpu);
    mu_archive_i32(archive, &order->memory_mib);
    if (mu_archive_more(archive, order->kind != MU_JOB_KIND_ARRAY)) {
        order->kind = (enum mu_job_kind)mu_archive_enum(archive, order->kind, MU_JOB_KINDS_COUNT);
        mu_archive_pairs(archive, &order->hosts, &order->hosts_count);
    }
}

static bool
is_placeholder(const char *text)
{
    return text[0] == '%' && text[1] && strchr("jAaxN%", text[1]);
}

unsigned
mu_job_count_placeholders(const char *output, const char **ret_unknown)
{
    unsigned count = 0;

    *ret_unknown = NULL;
    for (const char *at = output; *at; at++) {
        if (is_placeholder(at)) {
            count++;
            at++;
        } else if (*at == '%' && !*ret_unknown) {
            *ret_unknown = at;
        }
    }
    return count;
}

static void
placeholder_expand(struct mu_text_buffer *path, const struct mu_job_order *order, char letter)
{
    if (letter == 'j' || letter == 'A') {
        mu_text_buffer_add(path, "%" PRIu64, order->job);
    } else if (letter == 'a') {
        mu_text_buffer_add(path, "%" PRIu32, order->index);
    } else if (letter == '%') {
        mu_text_buffer_append(path, "%", 1);
    } else {
        /* A name must not select another directory. */
        for (const char *at = letter == 'x' ? order->name : order->node; *at; at++) {
            mu_text_buffer_append(path, *at == '/' ? "_" : at, 1);
        }
    }
}

const char *
mu_job_order_output_path(const struct mu_job_order *order, struct mu_arena *arena)
{
    struct mu_text_buffer path;

    if (!order->spec.is_output_pattern) {
        return order->spec.output;
    }
    mu_text_buffer_init(&path, arena);
    for (const char *at = order->spec.output; *at; at++) {
        if (is_placeholder(at)) {
            placeholder_expand(&path, order, *++at);
        } else {
            mu_text_buffer_append(&path, at, 1);
        }
    }
    return path.data ? path.data : "";
}

void
mu_job_result_visit(struct mu_archive *archive, struct mu_job_result *result)
{
    result->how = (enum mu_job_end_cause)mu_archive_enum(archive, result->how, MU_JOB_LOST + 1);
    mu_archive_i32(archive, &result->rc);
    mu_archive_text(archive, &result->text);
}

int
mu_job_spec_read(struct mu_span bytes, struct mu_arena *arena, struct mu_job_spec *ret_spec)
{
    struct mu_reader reader;
    struct mu_archive archive = {.reader = &reader, .arena = arena};

    *ret_spec = (struct mu_job_spec){0};
    mu_reader_init(&reader, bytes);
    mu_job_spec_visit(&archive, ret_spec);
    return mu_reader_is_done(&reader) && ret_spec->words_count > 0 ? 0 : -EBADMSG;
}

const char *
mu_job_kind_name(enum mu_job_kind kind)
{
    static const char *const names[] = {
        [MU_JOB_KIND_ARRAY] = "array", [MU_JOB_KIND_WIDE] = "wide", [MU_JOB_KIND_MAP] = "map"};

    return names[kind];
}
