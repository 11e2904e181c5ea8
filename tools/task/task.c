/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/task/task.h"

#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "job/spec.h"

enum { ARENA_SIZE_MAX = 64 << 20, WIDE_PORTS_COUNT = 32 };

bool
mu_task_init(struct mu_task *task)
{
    *task = (struct mu_task){.report_fd = -1};
    mu_arena_init(&task->arena, ARENA_SIZE_MAX);
    (void)signal(SIGPIPE, SIG_IGN);
    return mu_task_key_parse(getenv(MU_JOB_KEY_VARIABLE), &task->key);
}

const char *
mu_task_get_text(const char *name)
{
    const char *value = getenv(name);

    return value ? value : "";
}

uint64_t
mu_task_get_number(const char *name)
{
    return strtoull(mu_task_get_text(name), NULL, 10);
}

const char **
mu_task_get_list(struct mu_task *task, const char *name, const char *separators, size_t *ret_count)
{
    char *rest = mu_arena_strdup(&task->arena, mu_task_get_text(name));
    const char **items = mu_arena_new(&task->arena, const char *, strlen(rest) / 2 + 2);

    *ret_count = 0;
    for (const char *item; (item = strsep(&rest, separators));) {
        if (*item) {
            items[(*ret_count)++] = item;
        }
    }
    return items;
}

int
mu_task_report(const struct mu_task *task, enum mu_job_end_cause how, const char *format, ...)
{
    struct mu_job_report report = {.how = (int32_t)how, .rc = task->has_failed};
    va_list args;

    va_start(args, format);
    (void)mu_text_vformat(report.text, sizeof(report.text), format, args);
    va_end(args);
    (void)!pwrite(task->report_fd, &report, sizeof(report), 0);
    return MU_JOB_STATUS_NO_OUTCOME;
}

struct mu_task_ports
mu_task_wide_ports(void)
{
    return (struct mu_task_ports){mu_task_get_number("MUSTER_JOB"), WIDE_PORTS_COUNT};
}
