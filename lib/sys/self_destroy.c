/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/self_destroy.h"

#include <string.h>
#include <unistd.h>

#include "sys/spawn.h"

int
mu_self_destroy_spawn(bool is_after_all, const char *timeout, struct mu_errbuf *err)
{
    const char *const argv[] = {"systemd-run", "--collect", "--unit=muster-destroy",
                                "muster",      "cluster",   "destroy",
                                "--yes",       "--force",   is_after_all ? "--after-all" : NULL,
                                timeout,       NULL};
    const struct mu_spawn spawn = {.argv =
                                       access("/run/systemd/system", F_OK) == 0 ? argv : argv + 3,
                                   .options.group = MU_SPAWN_NEW_GROUP};
    pid_t child = mu_spawn_start(&spawn, NULL);

    if (child < 0) {
        mu_errbuf_set(err, "cannot run \"%s\": %s", spawn.argv[0], strerror(-child));
        return child;
    }
    return 0;
}
