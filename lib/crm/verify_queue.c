/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/verify_queue.h"

#include <string.h>

#include "job/queue.h"

static bool
is_queue_limit(const char *text)
{
    return strncmp(text, "at-once=", 8) == 0 || strncmp(text, "per-node=", 9) == 0;
}

static bool
is_filter(const char *text)
{
    return strncmp(text, "constraint=", 11) == 0 || strncmp(text, "exclude=", 8) == 0;
}

/* Returns the length of the valid setting at the start of 'text', or 0. */
static size_t
setting_length(const char *text)
{
    const size_t key = strcspn(text, "=") + 1;
    const size_t value = is_queue_limit(text) ? strspn(text + key, "0123456789")
                         : is_filter(text)    ? strcspn(text + key, " ")
                                              : 0;

    return value > 0 ? key + value : 0;
}

static void
filter_verify(struct mu_report *report, const char *subject, const char *id, const char *name,
              const char *value)
{
    struct mu_arena arena;
    struct mu_job_queue queue;
    struct mu_errbuf err;

    mu_arena_init(&arena, 4 * strlen(value) + ((size_t)1 << 20));
    queue = mu_job_queue_read(name, value, &arena);
    if (mu_job_filter_validate(&queue.filter, &err) < 0) {
        mu_report_warning(report, NULL, id, "%s: no job of %.80s can start: %s", subject, name,
                          err.text);
    }
    mu_arena_done(&arena);
}

bool
mu_verify_queue(struct mu_report *report, const char *subject, const char *id,
                const struct mu_doc_element *pair)
{
    static const char prefix[] = MU_JOB_QUEUE_PREFIX;
    const char *name = mu_doc_get(pair, "name");
    const char *value = mu_doc_get(pair, "value");
    const char *at = value ? value : "";
    int key_length;

    if (strncmp(name, prefix, strlen(prefix)) != 0) {
        return false;
    }
    filter_verify(report, subject, id, name, at);
    while (setting_length(at) > 0) {
        at += setting_length(at);
        at += strspn(at, " ");
    }
    key_length = (int)strcspn(at, "= ");
    if (at[key_length] == '=' && !is_queue_limit(at) && !is_filter(at)) {
        mu_report_warning(
            report, NULL, id,
            "%s: unknown queue limit \"%.*s\" in %.80s; use at-once, per-node, constraint or exclude, "
            "as in \"at-once=4 per-node=1\"",
            subject, key_length < 80 ? key_length : 80, at, name);
    } else if (*at || !value || !*value) {
        mu_report_warning(report, NULL, id,
                          "%s: invalid queue limits %.80s=\"%.80s\": "
                          "expected a value such as \"at-once=4 per-node=1\"",
                          subject, name, value ? value : "");
    }
    return true;
}
