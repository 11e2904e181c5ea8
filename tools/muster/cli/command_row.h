/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_COMMAND_ROW_H
#define MU_TOOLS_MUSTER_COMMAND_ROW_H

/* Command row: the macros that rows of command.def use, which explains them. Only for
 * files that expand the rows into struct mu_tool_command. */

#include <limits.h>

#include "tools/common/cli/arguments.h"

#define NONE .words_max = 0
#define ANY .words_max = MANY
#define WORDS(least, most, text) .words_min = (least), .words_max = (most), .needs = (text)
#define MANY INT_MAX

/* clang-format off */
#define OPTIONS(...) .options = (const struct mu_tool_option[]){__VA_ARGS__, {0}}
#define FLAG(name, letter, help) {name, letter, MU_ARGUMENT_FLAG, NULL, help, 0}
#define VALUE(name, letter, kind, value, help) \
    {name, letter, MU_ARGUMENT_##kind, value, help, 0}
#define COMMON(name, help) {name, NULL, MU_ARGUMENT_COMMON, NULL, help, 0}
#define FORMAT(format, help) {"--format", NULL, MU_ARGUMENT_FORMAT, format, help, 0}
#define IGNORES(names) .ignored = (names)
#define IGNORES_ALL IGNORES(MU_ARGUMENTS_CHANGE_OPTIONS)
#define HINTS(...) .hints = (const char *const[]){__VA_ARGS__, NULL}
/* clang-format on */

/* Of cluster init, join and add. */
#define SELF_FENCING_OPTIONS \
    FLAG("--self-fencing", NULL, \
         "let a node that loses contact reset itself by watchdog,\n" \
         "so that a failover needs no fence device"), \
        FLAG("--no-self-fencing", NULL, "do not use or offer self-fencing"), \
        VALUE("--outage", NULL, DURATION, "TIME", \
              "use self-fencing, and survive a total network outage of\n" \
              "this length; a failover takes a little longer than TIME"), \
        VALUE("--witness", NULL, TEXT, "ADDR[:PORT]", \
              "use self-fencing, with this witness as the third voter")

#endif /* MU_TOOLS_MUSTER_COMMAND_ROW_H */
