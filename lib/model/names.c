/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/names.h"

#include <string.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/panic.h"
#include "base/scan.h"
#include "base/text.h"
#include "model/health_check.h"

enum { DISTANCE_LENGTH_MAX = 64 }; /* Longer words are not compared. */

struct name {
    const char *text;
    int value;
};

static const struct name op_tasks[] = {
    {"monitor", MU_OP_TASK_MONITOR},
    {"start", MU_OP_TASK_START},
    {"stop", MU_OP_TASK_STOP},
    {"promote", MU_OP_TASK_PROMOTE},
    {"demote", MU_OP_TASK_DEMOTE},
    {"migrate_to", MU_OP_TASK_MIGRATE_TO},
    {"migrate_from", MU_OP_TASK_MIGRATE_FROM},
    {"notify", MU_OP_TASK_NOTIFY},
    {"reload-agent", MU_OP_TASK_RELOAD_AGENT},
    {"meta-data", MU_OP_TASK_META_DATA},
};

/* The first row of a value is what is written. */

static const struct name roles[] = {
    {"Stopped", MU_ROLE_STOPPED},       {"Started", MU_ROLE_STARTED},
    {"Unpromoted", MU_ROLE_UNPROMOTED}, {"Promoted", MU_ROLE_PROMOTED},
    {"Slave", MU_ROLE_UNPROMOTED},      {"Master", MU_ROLE_PROMOTED},
};

static const struct name on_fails[] = {
    {"ignore", MU_ON_FAIL_IGNORE},
    {"block", MU_ON_FAIL_BLOCK},
    {"stop", MU_ON_FAIL_STOP},
    {"restart", MU_ON_FAIL_RESTART},
    {"demote", MU_ON_FAIL_DEMOTE},
    {"standby", MU_ON_FAIL_STANDBY},
    {"fence", MU_ON_FAIL_FENCE},
    {"restart-container", MU_ON_FAIL_RESTART_CONTAINER},
    {"nothing", MU_ON_FAIL_IGNORE},
};

static const struct name kinds[] = {
    {"primitive", MU_RESOURCE_PRIMITIVE},
    {"group", MU_RESOURCE_GROUP},
    {"clone", MU_RESOURCE_CLONE},
    {"bundle", MU_RESOURCE_BUNDLE},
};

static const struct name discoveries[] = {
    {"always", MU_DISCOVERY_ALWAYS},
    {"never", MU_DISCOVERY_NEVER},
    {"exclusive", MU_DISCOVERY_EXCLUSIVE},
};

static const struct name order_kinds[] = {
    {"Mandatory", MU_ORDER_MANDATORY},
    {"Optional", MU_ORDER_OPTIONAL},
    {"Serialize", MU_ORDER_SERIALIZE},
};

static const struct name loss_policies[] = {
    {"stop", MU_LOSS_STOP},
    {"demote", MU_LOSS_DEMOTE},
    {"fence", MU_LOSS_FENCE},
    {"freeze", MU_LOSS_FREEZE},
};

static const struct name quorum_policies[] = {
    {"stop", MU_QUORUM_STOP},     {"freeze", MU_QUORUM_FREEZE},
    {"ignore", MU_QUORUM_IGNORE}, {"demote", MU_QUORUM_DEMOTE},
    {"fence", MU_QUORUM_FENCE},   {"suicide", MU_QUORUM_FENCE},
};

static const struct name joins[] = {
    {"down", MU_JOIN_DOWN},
    {"pending", MU_JOIN_PENDING},
    {"member", MU_JOIN_MEMBER},
    {"banned", MU_JOIN_BANNED},
};

static const struct name expecteds[] = {
    {"down", MU_EXPECTED_DOWN},
    {"member", MU_EXPECTED_MEMBER},
};

static const struct name agent_classes[] = {
    {"ocf", MU_AGENT_OCF},       {"systemd", MU_AGENT_SYSTEMD},
    {"lsb", MU_AGENT_LSB},       {"service", MU_AGENT_SERVICE},
    {"stonith", MU_AGENT_FENCE},
};

static const char *
text_of(const struct name *table, size_t count, int value)
{
    for (size_t i = 0; i < count; i++) {
        if (table[i].value == value) {
            return table[i].text;
        }
    }
    return NULL;
}

const char *
mu_names_role(enum mu_role role)
{
    return text_of(roles, MU_COUNT(roles), (int)role);
}

const char *
mu_names_resource_kind(enum mu_resource_kind kind)
{
    return text_of(kinds, MU_COUNT(kinds), (int)kind);
}

const char *
mu_names_quorum_policy(enum mu_quorum_policy policy)
{
    return text_of(quorum_policies, MU_COUNT(quorum_policies), (int)policy);
}

const char *
mu_names_join(enum mu_join join)
{
    return text_of(joins, MU_COUNT(joins), (int)join);
}

const char *
mu_names_expected(enum mu_expected expected)
{
    return text_of(expecteds, MU_COUNT(expecteds), (int)expected);
}

const char *
mu_names_rc(int32_t rc)
{
    static const char *const words[] = {
        "ok",
        "error",
        "wrong arguments",
        "not supported",
        "no permission",
        "missing or unusable program or configuration", /* Agents return 5 for both. */
        "not configured",
        "not running",
        "promoted",
        "failed while promoted",
    };

    if (rc == MU_RC_HEALTH_CHECK) {
        return "unhealthy";
    }
    if (rc == 190 || rc == 191) {
        return rc == 190 ? "degraded" : "promoted and degraded";
    }
    return rc >= 0 && rc < (int32_t)MU_COUNT(words) ? words[rc] : "unknown";
}

/* Stores the value that 'table' has for 'word' in '*ret', an enum of any type; false if none. */
#define PARSE(table, word, ret) \
    __extension__({ \
        const struct name *found = \
            MU_FIND(row, table, MU_COUNT(table), mu_text_casecmp(row->text, word) == 0); \
        if (found) { \
            *(ret) = (__typeof__(*(ret)))found->value; \
        } \
        found != NULL; \
    })

bool
mu_names_parse_role(const char *text, enum mu_role *ret_role)
{
    return PARSE(roles, text, ret_role);
}

bool
mu_names_parse_on_fail(const char *text, enum mu_on_fail *ret_on_fail)
{
    return PARSE(on_fails, text, ret_on_fail);
}

bool
mu_names_parse_discovery(const char *text, enum mu_discovery *ret_discovery)
{
    return PARSE(discoveries, text, ret_discovery);
}

bool
mu_names_parse_order_kind(const char *text, enum mu_order_kind *ret_kind)
{
    return PARSE(order_kinds, text, ret_kind);
}

bool
mu_names_parse_loss_policy(const char *text, enum mu_loss_policy *ret_policy)
{
    return PARSE(loss_policies, text, ret_policy);
}

bool
mu_names_parse_quorum_policy(const char *text,
                             enum mu_quorum_policy *ret_policy)
{
    return PARSE(quorum_policies, text, ret_policy);
}

bool
mu_names_parse_join(const char *text, enum mu_join *ret_join)
{
    return PARSE(joins, text, ret_join);
}

bool
mu_names_parse_expected(const char *text, enum mu_expected *ret_expected)
{
    return PARSE(expecteds, text, ret_expected);
}

enum mu_agent_class
mu_names_agent_class(const char *text)
{
    enum mu_agent_class value = MU_AGENT_OTHER;

    (void)PARSE(agent_classes, text, &value);
    return value;
}

enum mu_op_task
mu_names_op_task(const char *text)
{
    for (size_t i = 0; i < MU_COUNT(op_tasks); i++) {
        if (mu_text_equal(op_tasks[i].text, text)) {
            return (enum mu_op_task)op_tasks[i].value;
        }
    }
    return MU_OP_TASK_OTHER;
}

bool
mu_names_is_among(const char *text, const char *words)
{
    while (*words) {
        const char *c = text;

        while (*c && *c == *words) {
            c++;
            words++;
        }
        if (*c == '\0' && c > text && (*words == ' ' || *words == '\0')) {
            return true;
        }
        while (*words && *words != ' ') {
            words++;
        }
        words += *words == ' ' ? 1 : 0;
    }
    return false;
}

/* A part of a name: what stands between its dashes and underscores. */
static bool
part_is_secret(const char *part, size_t length, bool is_last)
{
    static const char *const inside[] = {
        "passw",   "passph",  "passcode",  "pwd",        "secret",
        "credent", "authkey", "community", "privatekey", "apikey"};
    static const char *const whole[] = {"pass", "pw",   "pin",   "psk",
                                        "otp",  "cred", "creds", "cookie"};
    static const char *const last[] = {"key", "keys", "token", "tokens"};
    static const char *const harmless[] = {"bypass", "compass", "monkey",
                                           "hotkey", "pubkey"};
    char word[64];

    if (length >= sizeof(word)) {
        return false;
    }
    for (size_t i = 0; i < length; i++) {
        word[i] = mu_scan_to_lower(part[i]);
    }
    word[length] = '\0';
    if (MU_ANY(one, harmless, MU_COUNT(harmless), strcmp(word, *one) == 0)) {
        return false;
    }
    if (MU_ANY(one, inside, MU_COUNT(inside), strstr(word, *one)) ||
        MU_ANY(one, whole, MU_COUNT(whole), strcmp(word, *one) == 0) ||
        (is_last && MU_ANY(one, last, MU_COUNT(last), strcmp(word, *one) == 0))) {
        return true;
    }
    /* dbpass, accesskey, apitoken */
    return (length > 4 && strcmp(word + length - 4, "pass") == 0) ||
           (length > 3 && strcmp(word + length - 3, "key") == 0) ||
           (is_last && length > 5 && strcmp(word + length - 5, "token") == 0);
}

bool
mu_names_is_secret(const char *name, size_t length)
{
    /* Of the status: which operation, which transition. */
    static const char *const harmless[] = {"operation_key", "transition-key",
                                           "public_key", "public-key"};

    for (size_t i = 0; i < MU_COUNT(harmless); i++) {
        if (strlen(harmless[i]) == length &&
            memcmp(harmless[i], name, length) == 0) {
            return false;
        }
    }
    for (size_t from = 0; from < length;) {
        size_t to = from;

        while (to < length && !strchr("-_.: ", name[to])) {
            to++;
        }
        if (to > from && part_is_secret(name + from, to - from, to == length)) {
            return true;
        }
        from = to + 1;
    }
    return false;
}

bool
mu_names_is_hidden(const char *value)
{
    size_t length = strlen(value);

    return strcmp(value, MU_NAMES_HIDDEN) == 0 ||
           (length > 0 && strspn(value, "*") == length);
}

const char *
mu_names_failure(struct mu_arena *arena, const struct mu_status_op *op)
{
    static const char *const outcomes[] = {
        [1] = "failed",
        [2] = "failed (invalid parameter)",
        [3] = "failed (unimplemented feature)",
        [4] = "failed (insufficient privileges)",
        [5] = "failed (missing or unusable program or configuration)",
        [6] = "failed (not configured)",
        [7] = "found it not running",
    };
    const char *reason = op && op->exit_reason ? op->exit_reason : "";

    if (!op) {
        return "an operation failed";
    }
    if (op->status == MU_OP_STATUS_TIMEOUT && op->rc != MU_RC_HEALTH_CHECK) {
        return mu_text_make(arena, "its %s timed out", op->key.name);
    }
    if (op->rc == MU_RC_HEALTH_CHECK) {
        return mu_text_make(arena, "its %s failed: %s", op->key.name, reason);
    }
    if (op->rc > 0 && (size_t)op->rc < MU_COUNT(outcomes)) {
        return mu_text_make(arena, "its %s %s%s%s", op->key.name, outcomes[op->rc],
                            *reason ? ": " : "", reason);
    }
    return mu_text_make(arena, "its %s returned %d, %s%s%s", op->key.name, (int)op->rc,
                        mu_names_rc(op->rc), *reason ? ", " : "", reason);
}

const char *
mu_names_exit_reason(struct mu_arena *arena, bool is_timeout, const char *exit_reason)
{
    const char *reason = exit_reason ? exit_reason : "";

    return is_timeout ? mu_text_make(arena, "timed out%s%s", *reason ? ": " : "", reason) : reason;
}

const char *
mu_names_nearest(const char *text, const char *words, unsigned *distance,
                 unsigned *ret_length)
{
    const char *nearest = NULL;
    char word[DISTANCE_LENGTH_MAX + 1];

    while (*words) {
        size_t length = strcspn(words, " ");

        if (length > 0 && length <= DISTANCE_LENGTH_MAX) {
            unsigned between;

            memcpy(word, words, length);
            word[length] = '\0';
            between = mu_names_distance(text, word, *distance);
            if (between < *distance) {
                *distance = between;
                nearest = words;
                *ret_length = (unsigned)length;
            }
        }
        words += length;
        words += *words == ' ';
    }
    return nearest;
}

/* The table of Damerau and Levenshtein, three rows of it at a time. */
unsigned
mu_names_distance(const char *a, const char *b, unsigned max)
{
    unsigned rows[3][DISTANCE_LENGTH_MAX + 1];
    size_t a_length = strlen(a);
    size_t b_length = strlen(b);

    if (a_length > DISTANCE_LENGTH_MAX || b_length > DISTANCE_LENGTH_MAX) {
        return max;
    }
    for (unsigned k = 0; k <= b_length; k++) {
        rows[0][k] = k;
    }
    for (unsigned i = 1; i <= a_length; i++) {
        unsigned *row = rows[i % 3];
        const unsigned *above = rows[(i + 2) % 3];
        const unsigned *far = rows[(i + 1) % 3];

        row[0] = i;
        for (unsigned k = 1; k <= b_length; k++) {
            bool is_same = mu_scan_to_lower(a[i - 1]) == mu_scan_to_lower(b[k - 1]);
            unsigned best = above[k - 1] + !is_same;

            if (above[k] + 1 < best) {
                best = above[k] + 1;
            }
            if (row[k - 1] + 1 < best) {
                best = row[k - 1] + 1;
            }
            if (i > 1 && k > 1 && mu_scan_to_lower(a[i - 1]) == mu_scan_to_lower(b[k - 2]) &&
                mu_scan_to_lower(a[i - 2]) == mu_scan_to_lower(b[k - 1]) && far[k - 2] + 1 < best) {
                best = far[k - 2] + 1;
            }
            row[k] = best;
        }
    }
    return rows[a_length % 3][b_length] < max ? rows[a_length % 3][b_length]
                                              : max;
}
