/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include <errno.h>
#include <getopt.h>
#include <malloc.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "base/text.h"
#include "daemon/remote/container.h"
#include "daemon/remote/host.h"
#include "daemon/services/startup.h"
#include "sys/log.h"

enum { GO_ON = -1, NICENESS = -15 };

struct options {
    const char *config;
    const char *port;
    const char *address;
    const char *key;
    bool is_verbose;
    bool is_foreground;
};

static const char usage[] =
    "usage: muster-remoted [-f] [-v] [--config FILE] [--port PORT] [--listen ADDRESS]\n"
    "                      [--key FILE]\n"
    "\n"
    "Run resources and jobs for a Muster cluster on a node without Corosync.\n"
    "\n"
    "  -f, --foreground      log to standard error, even under systemd\n"
    "  -v, --verbose         log debug messages\n"
    "      --config FILE     read settings from FILE (default: /etc/muster/muster.conf)\n"
    "  -p, --port PORT       listen on this TCP port (default: 3121)\n"
    "      --listen ADDRESS  listen on this address (default: all)\n"
    "      --key FILE        read the key from FILE (default: /etc/muster/remote.key)\n"
    "      --version         print the version and exit\n"
    "  -h, --help            print this help and exit\n";

static const struct option known[] = {
    {"port", required_argument, NULL, 'p'},
    {"listen", required_argument, NULL, 'a'},
    {"key", required_argument, NULL, 'k'},
    {"config", required_argument, NULL, 'c'},
    {"foreground", no_argument, NULL, 'f'},
    {"verbose", no_argument, NULL, 'v'},
    {"version", no_argument, NULL, 'V'},
    {"help", no_argument, NULL, 'h'},
    {NULL, 0, NULL, 0},
};

/* Returns GO_ON, or the exit status. */
static int
options_parse(int argc, char **argv, struct options *options)
{
    int letter;

    while ((letter = getopt_long(argc, argv, "fvp:c:h", known, NULL)) != -1 && letter != '?') {
        if (letter == 'h' || letter == 'V') {
            (void)fputs(letter == 'h' ? usage : "muster-remoted " PACKAGE_VERSION "\n", stdout);
            return MU_REMOTED_EXIT_OK;
        }
        options->config = letter == 'c' ? optarg : options->config;
        options->port = letter == 'p' ? optarg : options->port;
        options->address = letter == 'a' ? optarg : options->address;
        options->key = letter == 'k' ? optarg : options->key;
        options->is_verbose |= letter == 'v';
        options->is_foreground |= letter == 'f';
    }
    if (letter == -1 && optind == argc) {
        return GO_ON;
    }
    if (letter == -1) {
        (void)fprintf(stderr, "muster-remoted: unexpected argument \"%s\"\n", argv[optind]);
    }
    (void)fputs("muster-remoted: see \"muster-remoted --help\"\n", stderr);
    return MU_REMOTED_EXIT_USAGE;
}

/* An option takes precedence over Pacemaker's variable, and that over the file. */
static int
setting_override(struct mu_settings *settings, const char *name, const char *option,
                 struct mu_errbuf *err)
{
    char line[2 * MU_SETTINGS_VALUE_SIZE];
    const char *value;

    (void)mu_text_format(line, sizeof(line), "PCMK_%s", name);
    value = option ? option : getenv(line);
    if (!value || (!option && !*value)) {
        return 0;
    }
    (void)mu_text_format(line, sizeof(line), "%s = %s", name, value);
    return mu_settings_take(settings, line, err);
}

static void
config_load(const struct options *options, struct mu_remoted_config *config)
{
    struct mu_settings *settings = &config->settings;
    struct mu_errbuf err;
    int error;

    config->key_path = options->key;
    config->settings_path = options->config ? options->config : MU_SETTINGS_PATH;
    mu_settings_init(settings);
    error = mu_settings_read(settings, config->settings_path, &err);
    error = error == -ENOENT && !options->config ? 0 : error;
    if (setting_override(settings, "remote_port", options->port, &err) < 0 ||
        setting_override(settings, "remote_address", options->address, &err) < 0 || error) {
        (void)fprintf(stderr, "muster-remoted: %s\n", err.text);
        config->has_invalid_settings = true;
    }
    settings->log_level = options->is_verbose ? MU_TRACE_DEBUG : settings->log_level;
}

/* A worker is meant to be busy, and a daemon that waits too long for a CPU gets it fenced. Agents
 * and jobs do not inherit the priority. A priority that the administrator has set stays. */
static void
priority_raise(void)
{
    if (getpriority(PRIO_PROCESS, 0) == 0 && sched_getscheduler(0) == SCHED_OTHER &&
        sched_setscheduler(0, SCHED_OTHER | SCHED_RESET_ON_FORK, &(struct sched_param){0}) == 0) {
        (void)setpriority(PRIO_PROCESS, 0, NICENESS);
    }
}

int
main(int argc, char **argv)
{
    static struct mu_remoted_config config;
    struct options options = {0};
    int status = options_parse(argc, argv, &options);

    if (status != GO_ON) {
        return status;
    }
    config.is_first_process = mu_remoted_container_run_as_init();
    config_load(&options, &config);
    (void)mallopt(M_ARENA_MAX, 1);
    mu_startup_prepare_process(&config.settings, "muster-remoted", options.is_foreground);
    priority_raise();
    status = mu_remoted_host_run(&config);
    mu_log_done();
    return status;
}
