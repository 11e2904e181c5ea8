/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/pcmk_names.h"

#include "model/health_check.h"

enum { RC_COUNT = 11 };

const char *
mu_pcmk_names_rc(int32_t rc)
{
    static const char *const words[RC_COUNT] = {
        "ok",
        "error",
        "invalid parameter",
        "unimplemented feature",
        "insufficient privileges",
        "not installed",
        "not configured",
        "not running",
        "promoted",
        "promoted (failed)",
        "unknown",
    };

    if (rc == MU_RC_HEALTH_CHECK) {
        return "unhealthy";
    }
    if (rc == 190) {
        return "degraded";
    }
    if (rc == 191) {
        return "promoted (degraded)";
    }
    return rc >= 0 && rc < RC_COUNT ? words[rc] : "unknown";
}

const char *
mu_pcmk_names_status(enum mu_op_status status)
{
    switch (status) {
    case MU_OP_STATUS_PENDING:
        return "pending";
    case MU_OP_STATUS_DONE:
        return "complete";
    case MU_OP_STATUS_CANCELLED:
        return "Cancelled";
    case MU_OP_STATUS_TIMEOUT:
        return "Timed Out";
    case MU_OP_STATUS_NOT_SUPPORTED:
        return "NOT SUPPORTED";
    case MU_OP_STATUS_ERROR:
        return "Error";
    case MU_OP_STATUS_ERROR_HARD:
        return "Hard error";
    case MU_OP_STATUS_ERROR_FATAL:
        return "Fatal error";
    case MU_OP_STATUS_NOT_INSTALLED:
        return "Not installed";
    case MU_OP_STATUS_NOT_CONNECTED:
        return "Internal communication failure";
    case MU_OP_STATUS_INVALID:
        return "Cannot execute now";
    }
    return "UNKNOWN!";
}
