/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The part of the log that needs libqb and libxml2, which muster-guard does without. */

#include <qb/qblog.h>
#include <stdint.h>
#include <syslog.h>

#include "model/secret.h"
#include "sys/log.h"

static int qb_target = -1; /* Of libqb's own lines; negative: none. */

static void
on_qb_line(int32_t target, struct qb_log_callsite *callsite, struct timespec *time,
           const char *message)
{
    (void)target;
    (void)time;
    mu_log(callsite->priority <= LOG_ERR ? MU_TRACE_ERROR : MU_TRACE_WARNING, "libqb: %s", message);
}

/* Agents quote their parameters, and more users may read logs than the CIB. */
static const char *
secrets_mask(struct mu_arena *arena, const char *line)
{
    return mu_secret_mask(arena, line, MU_SECRET_URL_PATH);
}

void
mu_log_init(const struct mu_log_config *config)
{
    mu_log_open(config, secrets_mask);
    qb_log_init(config->name, LOG_DAEMON, LOG_EMERG);
    (void)qb_log_ctl(QB_LOG_SYSLOG, QB_LOG_CONF_ENABLED, QB_FALSE);
    qb_target = qb_log_custom_open(on_qb_line, NULL, NULL, &qb_target);
    if (qb_target >= 0) {
        (void)qb_log_filter_ctl(qb_target, QB_LOG_FILTER_ADD, QB_LOG_FILTER_FILE, "*", LOG_WARNING);
        (void)qb_log_ctl(qb_target, QB_LOG_CONF_ENABLED, QB_TRUE);
    }
}

void
mu_log_done(void)
{
    if (qb_target >= 0) {
        qb_log_fini();
        qb_target = -1;
    }
    mu_log_close();
}
