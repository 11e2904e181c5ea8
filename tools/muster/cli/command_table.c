/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/cli/command_table.h"

#include "tools/muster/cli/command_row.h"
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
    {"configure", "show and edit the configuration, in crm syntax"},
    {"resource", "start, stop, move and inspect resources"},
    {"node", "manage nodes: drain, standby, maintenance, fencing"},
    {"fence", "check fence devices and show the fencing history"},
    {"alert", "test alert agents"},
    {"job", "submit and manage batch jobs"},
    {"schedule", "list, run and import jobs that repeat, like those of cron"},
    {"cluster", "set up, start, stop, update and back up the cluster"},
    {"postgresql", "change the settings of a protected database"},
    {"mirror", "repair and grow the mirrored disks of a service"},
    {"maintenance", "start and end maintenance mode"},
    {"site", "manage the tickets of multi-site clusters"},
    {"assist", "create resource templates and weak colocations"},
    {"cib", "prepare changes in shadow copies of the configuration"},
    {"cibstatus", "simulate events step by step in the shell"},
    {"options", "set user preferences"},
    {"ra", "list resource agents and their parameters"},
};

const size_t mu_command_table_levels_count =
    sizeof(mu_command_table_levels) / sizeof(mu_command_table_levels[0]);
