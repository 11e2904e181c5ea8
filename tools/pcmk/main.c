/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One program under many names: which of them it is called by. */
#include "config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/size.h"
#include "client/act_as.h"
#include "model/names.h"
#include "tools/common/config/record.h"
#include "tools/pcmk/pcmk.h"
#include "tools/pcmk/result.h"

enum { ANSWER_MS = 8000 };
#define ARENA_SIZE_MAX MU_SIZE_GIB(4)
#define BUILD "muster-" PACKAGE_VERSION
#define FEATURES "cibsecrets corosync-ge-2 systemd"

/* The program that starts Pacemaker: here it only tells what there is. */
static const struct option launcher_options[] = {
    {"features", no_argument, NULL, 'F'},
    {"version", no_argument, NULL, '$'},
    {NULL, 0, NULL, 0},
};

static int
features_print(void)
{
    (void)puts("Pacemaker " MU_PCMK_PEER_VERSION " (Build: " BUILD
               "): " FEATURES);
    return MU_PCMK_OK;
}

static int
launcher_run(struct mu_tool *tool, int argc, char **argv)
{
    if (argc == 2 && mu_names_is_among(argv[1], "-F --features")) {
        return features_print();
    }
    (void)tool;
    (void)fprintf(stderr, "pacemakerd: the cluster is run by musterd\n");
    return MU_PCMK_USAGE;
}

static const struct {
    const char *name;
    mu_pcmk_function *run;
    const struct option *options; /* For --help; null: it has its own. */
} commands[] = {
    {"crm_attribute", mu_pcmk_attribute_run, mu_pcmk_attribute_options},
    {"crm_master", mu_pcmk_crm_master_run, mu_pcmk_attribute_options},
    {"attrd_updater", mu_pcmk_attrd_updater_run, mu_pcmk_updater_options},
    {"crm_failcount", mu_pcmk_crm_failcount_run, mu_pcmk_failures_options},
    {"crm_node", mu_pcmk_node_run, mu_pcmk_node_options},
    {"crm_resource", mu_pcmk_resource_run, mu_pcmk_resource_options},
    {"crm_mon", mu_pcmk_mon_run, NULL},
    {"crm_simulate", mu_pcmk_simulate_run, mu_pcmk_simulate_options},
    {"cibadmin", mu_pcmk_cibadmin_run, mu_pcmk_cibadmin_options},
    {"crm_ticket", mu_pcmk_ticket_run, mu_pcmk_ticket_options},
    {"stonith_admin", mu_pcmk_stonith_run, mu_pcmk_stonith_options},
    {"dlm_stonith", mu_pcmk_stonith_dlm, NULL},
    {"crm_diff", mu_pcmk_diff_run, mu_pcmk_diff_options},
    {"crmadmin", mu_pcmk_admin_run, mu_pcmk_admin_options},
    {"pacemakerd", launcher_run, launcher_options},
    {"crm_shadow", mu_pcmk_shadow_run, mu_pcmk_shadow_options},
    {"crm_rule", mu_pcmk_rule_run, mu_pcmk_rule_options},
    {"crm_error", mu_pcmk_error_run, mu_pcmk_error_options},
    {"crm_standby", mu_pcmk_crm_standby_run, mu_pcmk_attribute_options},
    {"iso8601", mu_pcmk_date_run, mu_pcmk_date_options},
    {"crm_verify", mu_pcmk_verify_run, mu_pcmk_verify_options},
    {"pacemaker-based", mu_pcmk_daemon_run, NULL},
    {"pacemaker-controld", mu_pcmk_daemon_run, NULL},
    {"pacemaker-fenced", mu_pcmk_daemon_run, NULL},
    {"pacemaker-schedulerd", mu_pcmk_daemon_run, NULL},
};

/* Options that only Pacemaker's own programs have, and what to do instead. */
static const struct {
    const char *program;
    const char *options;
    const char *advice;
} refusals[] = {
    {"pacemakerd", "--shutdown -S",
     "use \"muster cluster stop\" to stop the cluster on this node"},
    {"pacemakerd", "--standby -s",
     "use \"muster node standby\" to keep resources off this node"},
    {"pacemakerd", "--foreground -f --pid-file -p",
     "use \"muster cluster start\" to start the cluster on this node"},
};

/* Says of each refused option what to do instead. */
static void
advise(const char *program, int argc, char **argv)
{
    for (int i = 1; i < argc; i++) {
        char word[32] = "";

        (void)snprintf(word, sizeof(word), "%.*s",
                       (int)strcspn(argv[i], "="), argv[i]);
        for (size_t k = 0; k < sizeof(refusals) / sizeof(refusals[0]); k++) {
            if (strcmp(refusals[k].program, program) == 0 &&
                mu_names_is_among(word, refusals[k].options)) {
                (void)fprintf(stderr, "%s: %s is not supported; %s\n", program,
                              word, refusals[k].advice);
            }
        }
    }
}

/* Tools look here for what this version can do. */
static int
help(const char *program, const struct option *options)
{
    (void)printf("Usage:\n  %s [OPTION...]\n\nCompatible with the "
                 "same command of Pacemaker " MU_PCMK_PEER_VERSION
                 "; unsupported options are rejected.\n\n"
                 "Options:\n",
                 program);
    for (; options->name; options++) {
        bool has_letter = options->val > ' ' && options->val < 127;

        if (mu_pcmk_dialect_refuses_option(program, options->name)) {
            continue;
        }
        (void)printf("  %c%c%c --%s%s\n", has_letter ? '-' : ' ',
                     has_letter ? options->val : ' ', has_letter ? ',' : ' ',
                     options->name,
                     options->has_arg == required_argument   ? "=VALUE"
                     : options->has_arg == optional_argument ? "[=VALUE]"
                                                             : "");
    }
    return MU_PCMK_OK;
}

/* With --output-as or --output-to, the command's own parser answers. */
static bool
asks_version(int argc, char **argv)
{
    return argc > 1 && mu_names_is_among(argv[1], "--version -$ -!") &&
           !(argc > 2 && strstr(argv[2], "--output-"));
}

/* -h is for help unless the command has another use for it. */
static bool
asks_help(const char *argument, const struct option *options)
{
    if (!options) {
        return false;
    }
    while (options->name && options->val != 'h') {
        options++;
    }
    return strncmp(argument, "--help", strlen("--help")) == 0 ||
           strcmp(argument, "-?") == 0 ||
           (strcmp(argument, "-h") == 0 && !options->name);
}

/* pcsd runs as root and names its user in CIB_user. To Pacemaker, hacluster is
 * as privileged as root. */
static void
user_note(void)
{
    const char *user = getenv("CIB_user");

    if (user && *user && !mu_names_is_among(user, "root hacluster")) {
        mu_act_as_on_connect(user, "CIB_user");
    }
}

static bool
dialect_select(const struct mu_tool *tool)
{
    const char *release = getenv("MUSTER_PACEMAKER");

    if (release && *release && !mu_names_is_among(release, "2 3")) {
        (void)fprintf(stderr, "%s: invalid value in MUSTER_PACEMAKER: expected 2 or 3\n",
                      tool->program);
        return false;
    }
    if (release && *release) {
        mu_pcmk_dialect_force(*release == '3');
    }
    mu_pcmk_dialect_select_for_file(getenv("CIB_file")); /* A shadow copy might not exist yet. */
    mu_pcmk_dialect_select_for_file(tool->file);
    return true;
}

int
main(int argc, char **argv)
{
    struct mu_tool tool = {
        .timeout_ms = ANSWER_MS, .is_quiet = true, .is_peer = true, .started_ms = mu_tool_now_ms()};
    const char *slash = argc > 0 ? strrchr(argv[0], '/') : NULL;
    const char *shadow = getenv("CIB_shadow");
    int code = MU_PCMK_USAGE;

    tool.program = slash ? slash + 1 : argc > 0 ? argv[0] : "crm_attribute";
    mu_arena_init(&tool.arena, ARENA_SIZE_MAX);
    tool.file = getenv("CIB_file");
    tool.file = tool.file && *tool.file ? tool.file : NULL;
    if (shadow && *shadow) {
        tool.file = mu_pcmk_shadow_path(&tool, shadow);
        if (!tool.file) {
            (void)fprintf(stderr,
                          "%s: invalid shadow copy name \"%s\" in CIB_shadow\n",
                          tool.program, shadow);
            return MU_PCMK_NOT_THERE;
        }
    }
    if (!dialect_select(&tool)) {
        return MU_PCMK_USAGE;
    }
    user_note();
    argv = mu_record_conceal(&tool.arena, argc, argv);
    mu_pcmk_result_start(&tool, argc, argv);
    tool.line = mu_record_line(&tool.arena, tool.program, argc - 1, argv + 1);
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
        if (strcmp(commands[i].name, tool.program) == 0) {
            if (asks_version(argc, argv)) {
                code = mu_pcmk_version(&tool, argc, argv);
            } else if (argc > 1 && asks_help(argv[1], commands[i].options)) {
                code = help(tool.program, commands[i].options);
            } else {
                code = mu_pcmk_result_finish(
                    &tool, commands[i].run(&tool, argc, argv));
                if (code == MU_PCMK_USAGE) {
                    advise(tool.program, argc, argv);
                }
            }
            mu_arena_done(&tool.arena);
            return code;
        }
    }
    (void)fprintf(stderr, "%s: not a supported Pacemaker command\n",
                  tool.program);
    mu_arena_done(&tool.arena);
    return code;
}

int
mu_pcmk_version(struct mu_tool *tool, int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "-!") == 0) {
        return features_print();
    }
    if (mu_pcmk_result_wants_xml()) {
        mu_pcmk_result_print_element(
            tool, "version",
            (const char *[]){"program", "Pacemaker", "version",
                             MU_PCMK_PEER_VERSION, "author", "Muster", "build",
                             BUILD, "features", FEATURES, NULL},
            NULL);
        return MU_PCMK_OK;
    }
    (void)puts("Pacemaker " MU_PCMK_PEER_VERSION
               "\nWritten for it, answered by "
               "Muster " PACKAGE_VERSION);
    return MU_PCMK_OK;
}
