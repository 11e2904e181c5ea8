/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "guard/test_record.h"

#include <string.h>

#include "base/text.h"

static const char *
field_find(const char *line, const char *end, const char *key)
{
    const char *found = strstr(line, key);

    return found && (!end || found < end) ? found + strlen(key) : "";
}

static int64_t
number_read(const char *value)
{
    int64_t number = 0;

    for (; *value >= '0' && *value <= '9' && number < INT32_MAX; value++) {
        number = number * 10 + (*value - '0');
    }
    return number < INT32_MAX ? number : 0;
}

struct mu_test_record
mu_test_record_decode(const char *line)
{
    const char *end = strstr(line, ": ");
    const char *time = field_find(line, end, " time=");
    struct mu_test_record record = {
        .timeout_ms = number_read(field_find(line, end, " timeout_ms=")),
        .elapsed_ms = number_read(field_find(line, end, " elapsed_ms=")),
        .text = end ? end + 2 : line};

    (void)mu_text_format(record.result, sizeof(record.result), "%.*s", (int)strcspn(line, " "),
                         line);
    (void)mu_text_format(record.time, sizeof(record.time), "%.*s", (int)strcspn(time, " "), time);
    return record;
}

bool
mu_test_record_has_result(const char *line, const char *result)
{
    const struct mu_test_record record = mu_test_record_decode(line);

    return strcmp(record.result, result) == 0;
}
