/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_UNIT_NAME_H
#define MU_MODEL_UNIT_NAME_H

/* Unit name: derives the name of a systemd unit from the type of a resource. */

#include <stddef.h>

#include "base/attr.h"

/* Writes the full name of a unit: "x" means x.service. -EINVAL when 'name'
 * cannot be one. */
MU_NODISCARD int mu_unit_name_make(const char *name, char *buffer, size_t size);

#endif /* MU_MODEL_UNIT_NAME_H */
