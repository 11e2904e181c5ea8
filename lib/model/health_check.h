/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_HEALTH_CHECK_H
#define MU_MODEL_HEALTH_CHECK_H

/* Health check: reads and validates the meta attributes of a resource's health check, and defines
 * the request that runs it once. health_policy.h evaluates the results.
 *
 * Invariants: "health-check" is never inherited from a group, clone or rsc_defaults; its settings
 * are. No message contains the value, which can have credentials. */

#include "model/exec_request.h"

enum {
    /* The result of a start or monitor whose check has failed. No agent can exit with it. */
    MU_RC_HEALTH_CHECK = 256,
    /* The exit statuses of a check that could not test the service, as in the shell. */
    MU_HEALTH_EXIT_CANNOT_RUN = 126,
    MU_HEALTH_EXIT_NOT_FOUND = 127,
    /* With MU_HEALTH_DETAIL, muster-check exits with these instead of 1; see health_policy.h. */
    MU_HEALTH_EXIT_REFUSED = 10,
    MU_HEALTH_EXIT_SILENT = 11,
    MU_HEALTH_EXIT_WRONG = 12,
    MU_HEALTH_EXIT_SERVER_ERROR = 13,
    MU_HEALTH_EXIT_BUSY = 14,
    MU_HEALTH_TEXT_LENGTH_MAX = 200,
};

/* The meta attributes that choose what a check runs, reads or connects to. */
#define MU_HEALTH_PRIVILEGED_OPTIONS \
    "health-check health-check-address health-check-ca health-check-text"

/* The operation name of a request. */
#define MU_HEALTH_OP "health-check"

/* The parameters of a request, which are also the environment of muster-check. */
#define MU_HEALTH_TARGET "MUSTER_CHECK"
#define MU_HEALTH_ADDRESS "MUSTER_CHECK_ADDRESS"
#define MU_HEALTH_CA "MUSTER_CHECK_CA"
#define MU_HEALTH_TEXT "MUSTER_CHECK_TEXT"
#define MU_HEALTH_TIMEOUT "MUSTER_CHECK_TIMEOUT_MS"
#define MU_HEALTH_ROLE "MUSTER_CHECK_ROLE"
#define MU_HEALTH_DETAIL "MUSTER_CHECK_DETAIL"               /* Empty: false. */
#define MU_HEALTH_NEEDS_CONSENT "MUSTER_CHECK_NEEDS_CONSENT" /* Empty: false. */

struct mu_health_check {
    const char *target;  /* The URL or command; null if there is no valid check. */
    const char *address; /* Empty: the host in the URL. */
    const char *ca;      /* Empty: the system's; "none": no verification. */
    const char *text;    /* What the body must contain; can be empty. */
    int64_t interval_ms;
    int64_t timeout_ms;
    /* Without health-check-timeout, one check may use the time of several. Otherwise this is 0. */
    int64_t patience_ms;
    int64_t grace_ms;
    int64_t failures;
    /* Release 0.3 lets a restricted ACL user store a command, and also a property that would allow
     * it. So with ACLs, a command runs only on a node where root has created a file. */
    bool needs_consent;
};

/* Returns whether 'name' is "health-check" or one of its settings. */
bool mu_health_check_is_option(const char *name);

/* Returns whether the resource sets "health-check", regardless of rules and validity. */
bool mu_health_check_is_set(const struct mu_config_resource *resource);

/* Returns the check of resource 'index', which can be MU_CONFIG_NONE. */
struct mu_health_check mu_health_check_read(const struct mu_config *config, uint32_t index,
                                            int64_t now_ms);

static inline bool
mu_health_check_is_command(const char *target)
{
    return target[0] == '/';
}

/* Returns what is wrong with a value of "health-check", or null. */
const char *mu_health_check_validate_target(const char *target);

/* Returns why a check of 'target', which can be null, cannot expect 'text'; or null. */
const char *mu_health_check_validate_text(const char *target, const char *text);

/* Returns a message if the check of resource 'index' cannot be obeyed, or null. MU_CONFIG_NONE
 * stands for rsc_defaults and op_defaults. */
const char *mu_health_check_validate(struct mu_arena *arena, const struct mu_config *config,
                                     uint32_t index);

/* Returns the first such message about an object that was valid in 'former', which can be null.
 * The reader of the configuration does not validate checks, because release 0.3 accepts any. */
const char *mu_health_check_validate_change(struct mu_arena *arena, const struct mu_config *config,
                                            const struct mu_config *former);

/* Returns all values that choose what a check runs, reads or connects to, as one string. */
const char *mu_health_check_join_privileged(struct mu_arena *arena, const struct mu_config *config);

/* Returns the request that runs 'check' once, without an 'exec_id'. */
struct mu_exec_request mu_health_check_make_request(struct mu_arena *arena,
                                                    const struct mu_health_check *check,
                                                    const char *resource, enum mu_role role);

bool mu_health_check_is_request(const struct mu_exec_request *request);

#endif /* MU_MODEL_HEALTH_CHECK_H */
