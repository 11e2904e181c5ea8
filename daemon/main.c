/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include <errno.h>
#include <getopt.h>
#include <inttypes.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "daemon/driver.h"
#include "daemon/services/startup.h"
#include "daemon/services/unit_job.h"
#include "sys/log.h"
#include "sys/loop.h"
#include "sys/machine.h"
#include "sys/settings.h"

static const char default_config[] = MU_SETTINGS_PATH;

struct options {
    const char *config; /* Null: the default one, if it exists. */
    bool is_verbose;
    bool is_foreground; /* Logs to standard error, also under systemd. */
};

static const char usage[] =
    "usage: musterd [-f] [-v] [--config FILE]\n"
    "\n"
    "Run the Muster cluster daemon. If Corosync is not running, musterd waits\n"
    "for it. Use \"muster status\" to show the state of the cluster.\n"
    "\n"
    "  -f, --foreground   log to standard error, even under systemd\n"
    "  -v, --verbose      log debug messages\n"
    "      --config FILE  read settings from FILE (default: "
    "/etc/muster/muster.conf)\n"
    "      --version      print the version and exit\n"
    "  -h, --help         print this help and exit\n"
    "\n"
    "exit status:\n"
    "  0  stopped on request\n"
    "  1  failed\n"
    "  2  invalid option or setting\n"
    "  3  another musterd is running on this node\n"
    "  4  restart required\n";

/* Returns a negative number to go on, or what to exit with. */
static int
options_read(int argc, char **argv, struct options *ret_options)
{
    static const struct option known[] = {
        {"foreground", no_argument, NULL, 'f'},
        {"verbose", no_argument, NULL, 'v'},
        {"config", required_argument, NULL, 'c'},
        {"version", no_argument, NULL, 'V'},
        {"help", no_argument, NULL, 'h'},
        {NULL, 0, NULL, 0},
    };
    int option;

    while ((option = getopt_long(argc, argv, "fvc:h", known, NULL)) != -1) {
        switch (option) {
        case 'f':
            ret_options->is_foreground = true;
            break;
        case 'v':
            ret_options->is_verbose = true;
            break;
        case 'c':
            ret_options->config = optarg;
            break;
        case 'V':
            puts("musterd " PACKAGE_VERSION);
            return MU_DRIVER_EXIT_OK;
        case 'h':
            fputs(usage, stdout);
            return MU_DRIVER_EXIT_OK;
        default:
            fputs("musterd: see \"musterd --help\"\n", stderr);
            return MU_DRIVER_EXIT_USAGE;
        }
    }
    if (optind < argc) {
        fprintf(stderr,
                "musterd: unexpected argument \"%s\"; see \"musterd --help\"\n",
                argv[optind]);
        return MU_DRIVER_EXIT_USAGE;
    }
    return -1;
}

/* Returns false after saying what is wrong. A default file may be missing. */
static bool
settings_load(const struct options *options, struct mu_settings *settings)
{
    struct mu_errbuf err = {0};
    int error;

    mu_settings_init(settings);
    error = mu_settings_read(
        settings, options->config ? options->config : default_config, &err);
    if (options->is_verbose) {
        settings->log_level = MU_TRACE_DEBUG;
    }
    if (!error || (error == -ENOENT && !options->config)) {
        return true;
    }
    fprintf(stderr, "musterd: %s\n", err.text);
    return false;
}

/* A small daemon: one heap, no growing thresholds. What a change took is used again by
 * the next one, since new pages cost more than what is done with them; the driver gives
 * it back when a burst is over. libqb allocates 1 MiB for each connection and uses little of it,
 * which costs nothing only in a mapping of its own. */
static void
memory_tune(void)
{
    (void)mallopt(M_ARENA_MAX, 1);
    (void)mallopt(M_MMAP_THRESHOLD, 1 << 20);
    (void)mallopt(M_TRIM_THRESHOLD, 512 << 20);
    (void)mallopt(M_TOP_PAD, 256 << 10);
}

static void
on_signal(void *user, int number)
{
    if (number == SIGTERM && mu_unit_job_is_restart()) {
        mu_log(MU_TRACE_INFO, "systemd is restarting musterd; resources keep "
                              "running");
        mu_driver_leave(user);
        return;
    }
    mu_log(MU_TRACE_INFO, "received signal %d; shutting down", number);
    mu_driver_shutdown(user);
}

static int
daemon_run(struct mu_loop *loop, const struct mu_settings *settings)
{
    char boot_id[MU_MACHINE_BOOT_ID_SIZE];
    struct mu_errbuf err = {0};
    struct mu_driver *driver = NULL;
    int exit_code;
    int error;
    const struct mu_driver_config config = {
        .loop = loop,
        .settings = settings,
        .boot_id = boot_id,
        .incarnation = mu_startup_generate_incarnation(),
    };

    error = mu_startup_read_boot_id(boot_id, &err);
    error = error ? error : mu_driver_new(&config, &driver, &err);
    if (error) {
        mu_log(MU_TRACE_ERROR, "%s", err.text);
        if (error == -ENOTRECOVERABLE) {
            return MU_DRIVER_EXIT_CRASH_LOOP;
        }
        return error == -EBUSY ? MU_DRIVER_EXIT_BUSY : MU_DRIVER_EXIT_FAILED;
    }
    mu_startup_write_pid(settings, "musterd");
    if (mu_loop_signal_add(loop, SIGTERM, on_signal, driver) < 0 ||
        mu_loop_signal_add(loop, SIGINT, on_signal, driver) < 0) {
        mu_log(MU_TRACE_ERROR, "cannot install signal handlers");
        mu_driver_free(driver);
        return MU_DRIVER_EXIT_FAILED;
    }
    mu_loop_run(loop);
    exit_code = mu_driver_exit_code(driver);
    mu_driver_free(driver);
    mu_startup_remove_pid(settings, "musterd");
    return exit_code;
}

int
main(int argc, char **argv)
{
    struct options options = {0};
    struct mu_settings settings;
    struct mu_loop *loop;
    int exit_code = options_read(argc, argv, &options);

    if (exit_code >= 0) {
        return exit_code;
    }
    if (!settings_load(&options, &settings)) {
        return MU_DRIVER_EXIT_USAGE;
    }
    memory_tune();
    mu_startup_prepare_process(&settings, "musterd", options.is_foreground);
    do {
        loop = mu_loop_new();
        if (!loop) {
            mu_log(MU_TRACE_ERROR, "out of memory");
            return MU_DRIVER_EXIT_FAILED;
        }
        mu_log_with(MU_TRACE_INFO,
                    &(struct mu_log_fields){.kind = MU_LOG_DAEMON_STARTED},
                    "musterd %s starting", PACKAGE_VERSION);
        exit_code = daemon_run(loop, &settings);
        mu_loop_free(loop);
    } while (exit_code == MU_DRIVER_EXIT_RETIRED);
    mu_log_with(MU_TRACE_INFO,
                &(struct mu_log_fields){.kind = MU_LOG_DAEMON_STOPPED},
                "musterd exiting with status %d", exit_code);
    mu_log_done();
    return exit_code;
}
