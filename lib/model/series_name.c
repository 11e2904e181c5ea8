/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/series_name.h"

#include <string.h>

#include "base/text.h"
#include "model/config.h"

bool
mu_series_is_schedule(const struct mu_config_resource *resource)
{
    return resource->kind == MU_RESOURCE_PRIMITIVE &&
           mu_text_equal_or_null(resource->provider, "muster") &&
           mu_text_equal_or_null(resource->type, "schedule");
}

struct mu_series_name
mu_series_name_split(const char *name)
{
    size_t length = strcspn(name, "@");
    struct mu_series_name parts = {.node = name[length] ? name + length + 1 : NULL};

    if (length < sizeof(parts.resource)) {
        memcpy(parts.resource, name, length);
    }
    return parts;
}

const char *
mu_series_name_join(struct mu_arena *arena, const char *id, const char *clone_node)
{
    return mu_text_make(arena, "%s%s%s", id, clone_node[0] ? "@" : "", clone_node);
}
