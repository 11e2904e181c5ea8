/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/host/adoption.h"

#include <unistd.h>

bool
mu_adoption_is_unfinished(const json_t *status)
{
    /* The file can outlast the migration on a node that has rebooted. */
    return json_array_size(json_object_get(status, "resources")) == 0 &&
           access(MU_ADOPTION_CIB, F_OK) == 0;
}
