/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/command_table.h"

#include "tools/muster/command_row.h"
#include "tools/muster/commands.h"

#define COMMAND(name, aliases, function, words, synopsis, summary, ...) \
    {name, aliases, function, synopsis, summary, __VA_ARGS__, words},
#define ALSO(word, aliases, synopsis, summary, ...) \
    COMMAND("configure " word, aliases, mu_muster_configure_run, ANY, synopsis, \
            summary, __VA_ARGS__, .is_statement = true)
#define STATEMENT(word, ...) ALSO(word, NULL, __VA_ARGS__)

const struct mu_tool_command mu_command_table_items[] = {
#include "tools/muster/command.def"
};

const size_t mu_command_table_count =
    sizeof(mu_command_table_items) / sizeof(mu_command_table_items[0]);

const struct mu_command_level mu_command_table_levels[] = {
    {"configure", "the configuration, in the crm language"},
    {"resource", "start, stop, move and look at resources"},
    {"node", "standby, maintenance, fencing, attributes of nodes"},
    {"fence", "fence devices, before they are needed"},
    {"alert", "programs that tell people of events"},
    {"job", "work that ends: once, and again elsewhere when its node dies"},
    {"cluster", "the cluster as a whole"},
    {"maintenance", "leave services alone while people work on them"},
    {"site", "tickets of clusters at several sites"},
    {"assist", "help with common tasks"},
    {"cib", "shadow copies of the configuration"},
    {"cibstatus", "a situation put together, and what would happen in it"},
    {"options", "how the commands behave for you"},
    {"ra", "resource agents and their parameters"},
};

const size_t mu_command_table_levels_count =
    sizeof(mu_command_table_levels) / sizeof(mu_command_table_levels[0]);
