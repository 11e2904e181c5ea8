/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/verify_queue.h"

#include <string.h>

static bool
is_queue_limit(const char *text)
{
    return strncmp(text, "at-once=", 8) == 0 || strncmp(text, "per-node=", 9) == 0;
}

bool
mu_verify_queue(struct mu_report *report, const char *subject, const char *id,
                const struct mu_doc_element *pair)
{
    static const char prefix[] = "job-queue-";
    const char *name = mu_doc_get(pair, "name");
    const char *value = mu_doc_get(pair, "value");
    const char *at = value ? value : "";
    int key_length;

    if (strncmp(name, prefix, strlen(prefix)) != 0) {
        return false;
    }
    while (is_queue_limit(at)) {
        const char *number = strchr(at, '=') + 1;
        size_t length = strspn(number, "0123456789");

        if (length == 0) {
            break;
        }
        at = number + length;
        at += strspn(at, " ");
    }
    key_length = (int)strcspn(at, "= ");
    if (at[key_length] == '=' && !is_queue_limit(at)) {
        mu_report_warning(report, NULL, id,
                          "%s: unknown queue limit \"%.*s\" in %.80s; use at-once or per-node, "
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
