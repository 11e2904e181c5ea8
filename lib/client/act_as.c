/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "client/act_as.h"

#include <errno.h>
#include <unistd.h>

#include "client/connection.h"
#include "sys/nss.h"

static const char *pending_name;
static const char *pending_origin;

int
mu_act_as_switch_user(const char *name)
{
    struct mu_nss_user user;

    if (!mu_nss_find_user(name, &user)) {
        return -ENOENT;
    }
    if (user.uid != geteuid() && mu_nss_switch_user(&user) < 0) {
        return -EPERM;
    }
    mu_connection_set_open_hook(NULL);
    return 0;
}

static int
switch_user_on_connect(struct mu_errbuf *err)
{
    int error = mu_act_as_switch_user(pending_name);

    if (error == -ENOENT) {
        mu_errbuf_set(err, "user \"%s\" not found; unset %s to act as yourself", pending_name,
                      pending_origin);
    } else if (error) {
        mu_errbuf_set(err,
                      "permission denied: acting as user \"%s\" requires root; unset %s to "
                      "act as yourself",
                      pending_name, pending_origin);
    }
    return error ? -EACCES : 0;
}

void
mu_act_as_on_connect(const char *name, const char *origin)
{
    pending_name = name;
    pending_origin = origin;
    mu_connection_set_open_hook(switch_user_on_connect);
}
