/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_BASE_LOG_KIND_H
#define MU_BASE_LOG_KIND_H

/* Log kind: identifies a log message that an administrator may alert on.
 *
 * The kind selects the journal's MESSAGE_ID, so the text can change freely. */

enum mu_log_kind {
    MU_LOG_PLAIN, /* Has no MESSAGE_ID. */
#define LOG_KIND(name, id) MU_LOG_##name,
#include "base/log_kind.def"
#undef LOG_KIND
};

#endif /* MU_BASE_LOG_KIND_H */
