/* SPDX-License-Identifier: GPL-2.0-or-later */
/* muster-guard, and under the name muster-witness the same as "muster-guard --witness". */

#include "config.h"

#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "daemon/guard/client.h"
#include "daemon/guard/node.h"
#include "daemon/guard/process.h"
#include "daemon/guard/witness.h"
#include "sys/log.h"

enum mode { GUARD, STATUS, PROBE, TEST, WITNESS };

enum option_code { CONFIG = WITNESS + 1, WATCHDOG, PORT, KEYS, STATE, VERSION, HELP = 'h' };

struct options {
    const char *name;
    enum mode mode;
    bool has_config;
    const char *node_option;    /* One that was given and needs a node; or null. */
    const char *witness_option; /* The same for a witness. */
    struct mu_guardd_choice choice;
    struct mu_guardd_witness_options witness;
};

static const char usage[] =
    "usage: muster-guard [--status | --probe | --test] [--config FILE] [--watchdog PATH]\n"
    "       muster-guard --witness [--port N] [--keys DIR] [--state DIR]\n"
    "       muster-witness [--port N] [--keys DIR] [--state DIR]\n"
    "\n"
    "Reset this node if it runs resources without a lease. A witness only votes on leases.\n"
    "\n"
    "      --status         print the state of the running guard\n"
    "      --probe          print which watchdog would be used, without opening it\n"
    "      --test           let the watchdog reset this node, which must run nothing\n"
    "      --config FILE    read settings from FILE (default: " MU_SETTINGS_PATH ")\n"
    "      --watchdog PATH  use this watchdog instead of the configured one\n"
    "      --witness        run as a witness\n"
    "      --port N         listen on this UDP port (default: 5415)\n"
    "      --keys DIR       read NAME.key files from DIR (default: /etc/muster/witness)\n"
    "      --state DIR      keep records in DIR (default: /var/lib/muster-witness)\n"
    "      --version        print the version and exit\n"
    "  -h, --help           print this help and exit\n"
    "\n"
    "exit status:\n"
    "  0  success, or stopped on request\n"
    "  1  failed or refused\n"
    "  2  invalid option\n"
    "  3  another guard or witness is running; with --status: no guard is running\n";

static int
usage_fail(const struct options *options, const char *problem, const char *word)
{
    (void)fprintf(stderr, "%s: %s \"%s\"; see \"%s --help\"\n", options->name, problem, word,
                  options->name);
    return MU_GUARDD_EXIT_USAGE;
}

/* Returns a negative number to go on, or an exit status. */
static int
option_parse(struct options *options, int code, const char *word)
{
    int64_t port = 0;

    switch (code) {
    case CONFIG:
        options->has_config = true;
        options->choice.config = optarg;
        options->node_option = "--config";
        return -1;
    case WATCHDOG:
        options->choice.path = optarg;
        options->node_option = "--watchdog";
        return -1;
    case PORT:
        if (mu_text_parse_int64(optarg, &port) < 0 || port < 1 || port > UINT16_MAX) {
            return usage_fail(options, "--port expects a number from 1 to 65535, not", optarg);
        }
        options->witness.port = (uint16_t)port;
        options->witness_option = "--port";
        return -1;
    case KEYS:
    case STATE:
        *(code == KEYS ? &options->witness.keys : &options->witness.state) = optarg;
        options->witness_option = code == KEYS ? "--keys" : "--state";
        return -1;
    case VERSION:
        (void)printf("%s " PACKAGE_VERSION "\n", options->name);
        return MU_GUARDD_EXIT_OK;
    case HELP:
        (void)fputs(usage, stdout);
        return MU_GUARDD_EXIT_OK;
    case ':':
        return usage_fail(options, "missing argument for option", word);
    case '?':
        return usage_fail(options, "unknown option", word);
    default:
        if (options->mode != GUARD && options->mode != (enum mode)code) {
            return usage_fail(options, "conflicting option", word);
        }
        options->mode = (enum mode)code;
        return -1;
    }
}

static int
options_read(struct options *options, int argc, char **argv)
{
    static const struct option known[] = {
        {"status", no_argument, NULL, STATUS},
        {"probe", no_argument, NULL, PROBE},
        {"test", no_argument, NULL, TEST},
        {"witness", no_argument, NULL, WITNESS},
        {"config", required_argument, NULL, CONFIG},
        {"watchdog", required_argument, NULL, WATCHDOG},
        {"port", required_argument, NULL, PORT},
        {"keys", required_argument, NULL, KEYS},
        {"state", required_argument, NULL, STATE},
        {"version", no_argument, NULL, VERSION},
        {"help", no_argument, NULL, HELP},
        {NULL, 0, NULL, 0},
    };
    int status = -1;

    while (status < 0 && optind < argc) {
        const char *word = argv[optind];
        int code = getopt_long(argc, argv, "+:h", known, NULL);

        status = code < 0 ? usage_fail(options, "unexpected argument", word)
                          : option_parse(options, code, word);
    }
    if (status >= 0) {
        return status;
    }
    if (options->mode == WITNESS && options->node_option) {
        return usage_fail(options, "a witness does not support option", options->node_option);
    }
    if (options->mode != WITNESS && options->witness_option) {
        return usage_fail(options, "--witness is required for option", options->witness_option);
    }
    if ((options->mode == STATUS || options->mode == TEST) && options->choice.path) {
        return usage_fail(options, "the running guard has its own device; omit", "--watchdog");
    }
    return -1;
}

/* A typing error in the file must not keep a restarted guard from feeding its watchdog. */
static int
node_run(const struct options *options, char **argv)
{
    static struct mu_settings settings;
    struct mu_errbuf err = {0};
    int error;

    mu_settings_init(&settings);
    error = mu_settings_read(&settings, options->choice.config, &err);
    mu_log_open(&(struct mu_log_config){.name = options->name,
                                        .level_min = settings.log_level,
                                        .is_stderr = options->mode != GUARD},
                NULL);
    if (error == -ENOENT && options->has_config) {
        mu_log(MU_TRACE_ERROR, "%s", err.text);
        return MU_GUARDD_EXIT_USAGE;
    }
    if (error && error != -ENOENT) {
        mu_log(MU_TRACE_WARNING, "%s", err.text);
    }
    return options->mode == STATUS  ? mu_guardd_client_status(&settings)
           : options->mode == TEST  ? mu_guardd_client_test_watchdog(&settings)
           : options->mode == PROBE ? mu_guardd_client_probe_watchdog(&settings, &options->choice)
                                    : mu_guardd_node_run(&settings, &options->choice, argv);
}

int
main(int argc, char **argv)
{
    bool is_witness = strcmp(program_invocation_short_name, "muster-witness") == 0;
    struct options options = {
        .name = is_witness ? "muster-witness" : "muster-guard",
        .mode = is_witness ? WITNESS : GUARD,
        .choice.config = MU_SETTINGS_PATH,
        .witness = {MU_GUARD_PORT, "/etc/muster/witness", "/var/lib/muster-witness"}};
    int status = options_read(&options, argc, argv);

    if (status < 0 && options.mode == WITNESS) {
        mu_log_open(&(struct mu_log_config){.name = options.name, .level_min = MU_TRACE_INFO},
                    NULL);
        status = mu_guardd_witness_run(&options.witness);
    } else if (status < 0) {
        status = node_run(&options, argv);
    }
    return fflush(stdout) == 0 ? status : MU_GUARDD_EXIT_FAILED;
}
