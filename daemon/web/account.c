/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/web/account.h"

#include <errno.h>
#include <jansson.h>
#include <poll.h>
#include <security/pam_appl.h>
#include <shadow.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "api/credentials.h"
#include "base/text.h"
#include "client/connection.h"
#include "sys/clock.h"
#include "sys/nss.h"
#include "sys/spawn.h"

enum {
    REFUSAL_MS = 3000,
    /* PAM may ask a directory server, so it is not asked for each request. */
    PAM_INTERVAL_MS = 30 * 1000,
    ASK_MS = 2000,
    CHECK_S = 30,
    DAY_MS = 24 * 3600 * 1000,
    PAM_FLAGS = PAM_SILENT | PAM_DISALLOW_NULL_AUTHTOK,
};

enum rights {
    RIGHTS_SOME,
    RIGHTS_NONE,
    RIGHTS_UNKNOWN, /* musterd does not answer. */
};

/* ---- PAM ---------------------------------------------------------------------------- */

/* Answers PAM's questions: what is not shown while it is typed is the password. */
static int
on_pam_conversation(int count, const struct pam_message **messages,
                    struct pam_response **ret_answers, void *password)
{
    struct pam_response *answers = calloc((size_t)count, sizeof(*answers));

    if (!answers) {
        return PAM_BUF_ERR;
    }
    for (int i = 0; i < count; i++) {
        if (password && messages[i]->msg_style == PAM_PROMPT_ECHO_OFF) {
            answers[i].resp = strdup(password);
        }
    }
    *ret_answers = answers;
    return PAM_SUCCESS;
}

/* PAM's own delay follows only a wrong password, and would reveal a right one. */
static void
skip_pam_fail_delay(int result, unsigned delay_us, void *user)
{
    (void)result;
    (void)delay_us;
    (void)user;
}

/* With a null 'password' only the account is checked. Updates the name. */
static bool
authenticate_with_pam(struct mu_web_account *account, char *password)
{
    const struct pam_conv conversation = {on_pam_conversation, password};
    const union {
        void (*function)(int, unsigned, void *);
        const void *item;
    } delay = {skip_pam_fail_delay};
    const void *name = NULL;
    pam_handle_t *pam = NULL;
    int result = pam_start("muster-web", account->name, &conversation, &pam);

    if (result == PAM_SUCCESS) {
        (void)pam_set_item(pam, PAM_RHOST, account->from);
        (void)pam_set_item(pam, PAM_TTY, "muster-web");
        (void)pam_set_item(pam, PAM_FAIL_DELAY, delay.item);
        result = password ? pam_authenticate(pam, PAM_FLAGS) : PAM_SUCCESS;
    }
    if (result == PAM_SUCCESS) {
        result = pam_acct_mgmt(pam, PAM_FLAGS);
    }
    if (result == PAM_SUCCESS) {
        result = pam_get_item(pam, PAM_USER, &name);
    }
    if (result == PAM_SUCCESS &&
        !mu_text_format(account->name, sizeof(account->name), "%s", (const char *)name)) {
        result = PAM_USER_UNKNOWN;
    }
    (void)pam_end(pam, result);
    account->pam_checked = mu_clock_now();
    return result == PAM_SUCCESS;
}

/* ---- Rights ------------------------------------------------------------------------- */

bool
mu_web_account_become(struct mu_web_account *account)
{
    struct mu_nss_user user;

    explicit_bzero(account->hash, sizeof(account->hash));
    return mu_nss_find_user(account->name, &user) && user.uid != 0 &&
           mu_nss_switch_user(&user) == 0 && setuid(0) < 0;
}

static bool
is_in_group(const char *name)
{
    gid_t gid;

    return mu_nss_find_group(name, &gid) && group_member(gid);
}

/* musterd knows the roles. While it takes no requests, the groups decide. */
static enum rights
find_own_rights(void)
{
    static const char question[] = "{\"request\":\"nodes\"}";
    struct mu_connection *daemon = NULL;
    struct mu_errbuf err = {0};
    char *text = NULL;
    int error = mu_connection_open(NULL, ASK_MS, &daemon, &err);

    if (!error) {
        error = mu_connection_request(daemon, question, ASK_MS, &text, &err);
    }
    mu_connection_close(daemon);
    if (!error) {
        json_t *answer = json_loads(text, 0, NULL);
        const json_t *code = json_object_get(json_object_get(answer, "error"), "code");
        /* A user who may only submit jobs gets EPERM. */
        bool is_denied = json_integer_value(code) == -EACCES || json_integer_value(code) == -EPERM;

        json_decref(answer);
        free(text);
        return is_denied ? RIGHTS_NONE : RIGHTS_SOME;
    }
    if (is_in_group(MU_GROUP_CHANGE) || is_in_group(MU_GROUP_PACEMAKER) ||
        is_in_group(MU_GROUP_VIEW)) {
        return RIGHTS_SOME;
    }
    return error == -EACCES ? RIGHTS_NONE : RIGHTS_UNKNOWN;
}

static enum rights
find_rights(struct mu_web_account *account)
{
    pid_t pid = mu_spawn_fork(&(struct mu_spawn_worker){.timeout_s = CHECK_S});
    int status;

    if (pid == 0) {
        _exit(mu_web_account_become(account) ? (int)find_own_rights() : RIGHTS_NONE);
    }
    status = mu_spawn_exit_status(mu_spawn_wait(pid, MU_SPAWN_NO_TIMEOUT));
    return status == RIGHTS_SOME || status == RIGHTS_UNKNOWN ? (enum rights)status : RIGHTS_NONE;
}

/* ---- Login and session -------------------------------------------------------------- */

static bool
is_root(const char *name)
{
    struct mu_nss_user user;

    return mu_nss_find_user(name, &user) && user.uid == 0;
}

static bool
log_denial(const struct mu_web_account *account, const char *reason)
{
    (void)fprintf(stderr, "access denied for user \"%s\" from %s: %s\n", account->name,
                  account->from, reason);
    return false;
}

/* PAM logs its own refusals. If it maps the name to root, no rights are found. */
static bool
check_login(struct mu_web_account *account, char *password)
{
    const struct spwd *shadow;

    if (is_root(account->name)) {
        return log_denial(account, "root cannot log in");
    }
    if (!authenticate_with_pam(account, password)) {
        return false;
    }
    shadow = getspnam(account->name);
    mu_text_format(account->hash, sizeof(account->hash), "%s", shadow ? shadow->sp_pwdp : "");
    return find_rights(account) == RIGHTS_SOME ||
           log_denial(account, "the user has no cluster permissions; see "
                               "muster-web(8)");
}

bool
mu_web_account_log_in(const char *user, char *password, const char *from,
                      struct mu_web_account *ret_account)
{
    struct mu_instant end = mu_instant_after(mu_clock_now(), REFUSAL_MS);
    int64_t left_ms;

    if (mu_text_format(ret_account->name, sizeof(ret_account->name), "%s", user) &&
        mu_text_format(ret_account->from, sizeof(ret_account->from), "%s", from) &&
        check_login(ret_account, password)) {
        return true;
    }
    left_ms = end.ms - mu_clock_now().ms;
    (void)poll(NULL, 0, left_ms > 0 ? (int)left_ms : 0);
    return false;
}

/* pam_unix's account check ignores "usermod --lock", which changes only the hash. */
bool
mu_web_account_is_valid(struct mu_web_account *account)
{
    const struct spwd *shadow = getspnam(account->name);

    if (strcmp(account->hash, shadow ? shadow->sp_pwdp : "") != 0) {
        return log_denial(account, "the account was locked or deleted, or its password changed");
    }
    if (shadow && shadow->sp_expire >= 0 && shadow->sp_expire <= mu_clock_wall_ms() / DAY_MS) {
        return log_denial(account, "the account has expired");
    }
    /* PAM's account check makes pam_faillock clear failed logins, so it is repeated only for an
     * account that has no local password to watch. */
    if (account->hash[0] != '$' &&
        mu_instant_is_due(mu_instant_after(account->pam_checked, PAM_INTERVAL_MS),
                          mu_clock_now()) &&
        !authenticate_with_pam(account, NULL)) {
        return log_denial(account, "PAM no longer accepts the account");
    }
    return find_rights(account) != RIGHTS_NONE ||
           log_denial(account, "the user no longer has any cluster permissions");
}
