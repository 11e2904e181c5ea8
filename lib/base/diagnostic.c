/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "base/diagnostic.h"

const char *
mu_diagnostic_code_name(enum mu_code code)
{
    static const char *const names[MU_CODES_COUNT] = {
#define CODE(constant, name) [MU_CODE_##constant] = (name),
#include "base/diagnostic.def"
#undef CODE
    };

    return names[code];
}

void
mu_diagnostic_set_default_code(struct mu_diagnostics *list, enum mu_code code)
{
    for (size_t i = 0; i < list->count; i++) {
        if (list->items[i].code == MU_CODE_NONE) {
            list->items[i].code = code;
        }
    }
}

const char *
mu_diagnostic_get_remedy(const struct mu_diagnostic *diagnostic)
{
    return diagnostic->remedies.advice ? diagnostic->remedies.advice : diagnostic->remedies.command;
}
