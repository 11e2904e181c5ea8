/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/units.h"

#include <errno.h>
#include <glob.h>
#include <libgen.h>
#include <string.h>
#include <unistd.h>

#include "tools/setup/machine.h"

/* daemon/exec/agent_gate.c and agent_unit.c write these. A resource that was left running still has
 * its drop-in, which turns Restart= off. */
static const char pattern[] =
    "{/etc/muster/units/*,/run/muster/units/*,/run/systemd/system/*.d/{50,zz}-muster.conf}";

void
mu_setup_units_release(struct mu_tool *tool)
{
    glob_t found = {0};

    if (glob(pattern, GLOB_BRACE, NULL, &found) == 0) {
        for (size_t i = 0; i < found.gl_pathc; i++) {
            if (unlink(found.gl_pathv[i]) < 0) {
                mu_tool_warn(tool, "cannot delete \"%s\": %s", found.gl_pathv[i], strerror(errno));
            }
            (void)rmdir(dirname(found.gl_pathv[i]));
        }
        (void)mu_setup_machine_systemctl("daemon-reload", NULL);
    }
    globfree(&found);
    (void)rmdir("/run/muster/units"); /* It is empty on a standby. */
}
