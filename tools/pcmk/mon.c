/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_mon: the state of the cluster in the form that scripts read. */

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/spawn.h"
#include "tools/common/config/cib_file.h"
#include "tools/common/status/classic_run.h"
#include "tools/pcmk/pcmk.h"
#include "tools/pcmk/result.h"

/* Makes the file if it is not there, for web servers to read: what is written
 * over it keeps its mode. 0 or -1. */
static int
page_make(const char *path)
{
    int page = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);

    return page < 0 ? -1 : close(page);
}

/* Renews the file for ever, each time in a process that takes its memory along.
 * 'lock' stays with this one alone. */
_Noreturn static void
keep(struct mu_tool *tool, const struct mu_classic_call *call, int lock)
{
    for (;;) {
        pid_t child;

        (void)poll(NULL, 0, (int)call->interval_ms);
        child = mu_spawn_fork(&(struct mu_spawn_worker){0});
        if (child == 0) {
            (void)close(lock);
            (void)page_make(call->output); /* Else the next step fails. */
            _exit(mu_classic_run(tool, call));
        }
        (void)mu_spawn_wait(child, MU_SPAWN_NO_TIMEOUT);
    }
}

static int
refuse(const char *path)
{
    (void)fprintf(stderr, "crm_mon: cannot write \"%s\": %s\n", path,
                  strerror(errno));
    return MU_PCMK_ERROR;
}

/* Starts the process that keeps a file up to date, as ocf:pacemaker:ClusterMon
 * wants it. It holds a lock on its PID file: one that was left says nothing. */
static int
keep_begin(struct mu_tool *tool, const struct mu_classic_call *call)
{
    const char *path = call->pid_file ? call->pid_file : "/dev/null";
    int lock = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0644);
    char text[32];
    pid_t child;
    int code;

    if (lock < 0) {
        return refuse(path);
    }
    if (call->pid_file && flock(lock, LOCK_EX | LOCK_NB) < 0) {
        (void)fprintf(stderr, "crm_mon: already running (PID file \"%s\")\n",
                      path);
        return MU_PCMK_OK;
    }
    if (page_make(call->output) < 0) {
        return refuse(call->output);
    }
    code = mu_classic_run(tool, call);
    if (code && !call->is_line) {
        return mu_pcmk_exit_of(code);
    }
    child = mu_spawn_fork(&(struct mu_spawn_worker){.options = {MU_SPAWN_DETACHED}});
    if (child == 0) {
        keep(tool, call, lock);
    }
    (void)mu_text_format(text, sizeof(text), "%d\n", (int)child);
    if (child < 0 || (call->pid_file && ftruncate(lock, 0) < 0) ||
        write(lock, text, strlen(text)) < 0) {
        code = refuse(path);
        if (child > 0) {
            (void)kill(child, SIGKILL);
        }
        return code;
    }
    return MU_PCMK_OK;
}

/* Tools look here for what this version can do. */
static int
help(void)
{
    (void)puts(
        "Usage:\n"
        "  crm_mon [OPTION...]\n"
        "\n"
        "Show the cluster status in the format of Pacemaker.\n"
        "\n"
        "  -1, --one-shot              Show the status once (always on)\n"
        "  -r, --inactive              Include inactive resources\n"
        "  -n, --group-by-node         Group resources by node\n"
        "  -f, --failcounts            Show fail counts\n"
        "  -o, --operations            Show the operation history\n"
        "  -t, --timing-details        Also show operation timings\n"
        "  -c, --tickets               Show tickets\n"
        "  -m, --fence-history=LEVEL   0 none, 1 failed and pending, 2 all\n"
        "  -L, --neg-locations         Show negative location constraints\n"
        "  -A, --show-node-attributes  Show node attributes\n"
        "  -D, --hide-headers          Hide headers\n"
        "  -R, --show-detail           Show node IDs and all instances\n"
        "  --show-description          Show the descriptions of resources\n"
        "  -j, --pending               Show pending operations (always on)\n"
        "  -s, --simple-status         Print one line for monitoring\n"
        "  -I, --include=SECTIONS      Include these sections\n"
        "  -U, --exclude=SECTIONS      Exclude these sections\n"
        "  --node=NODE --resource=ID   Show only this node or resource\n"
        "  --output-as=console|text|html|xml\n"
        "  --output-to=FILE\n"
        "  -h, --as-html=FILE          Write HTML to FILE\n"
        "  -d, --daemonize             Update FILE in the background\n"
        "  -i, --interval=TIME         Update interval (default: 5s)\n"
        "  -p, --pid-file=FILE         Write the process ID to FILE\n"
        "  -X, --as-xml                Print XML in the legacy format\n"
        "\n"
        "Set CIB_file or CIB_shadow to show a file instead of the cluster.");
    return MU_PCMK_OK;
}

/* Monitoring reads the exit code of --simple-status, and programs the XML. */
static int
disconnected_report(struct mu_tool *tool, const struct mu_classic_call *call)
{
    enum { NAGIOS_CRITICAL = 2 };

    if (call->is_line) {
        return mu_pcmk_result_error(tool, NAGIOS_CRITICAL,
                                    "CLUSTER CRIT: Connection to cluster failed");
    }
    if (call->is_xml && !call->output) {
        mu_pcmk_result_set_format("xml", call->view.is_legacy_xml);
        mu_pcmk_result_open_root(tool);
    }
    return MU_PCMK_NOT_CONNECTED;
}

int
mu_pcmk_mon_run(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_classic_call call;
    struct mu_text_buffer request;
    int code;

    mu_classic_options_read(&tool->arena, argc - 1,
                            (const char *const *)argv + 1, &call);
    if (call.trouble && call.is_parsed && call.is_xml) {
        mu_pcmk_result_set_format("xml", call.view.is_legacy_xml);
        mu_pcmk_result_open_root(tool);
    }
    if (call.trouble) {
        return mu_pcmk_result_error(tool, MU_PCMK_USAGE, "%s", call.trouble);
    }
    if (call.is_help) {
        return help();
    }
    if (call.is_version) {
        return mu_pcmk_version(tool, argc, argv);
    }
    mu_text_buffer_init(&request, &tool->arena);
    for (int i = 0; i < argc; i++) {
        mu_text_buffer_add(&request, strchr(argv[i], ' ') ? "%s'%s'" : "%s%s",
                           i > 0 ? " " : "", argv[i]);
    }
    call.view.request = request.data;
    if (call.is_kept) {
        return keep_begin(tool, &call);
    }
    if (call.is_repeated && isatty(STDOUT_FILENO) && !tool->file) {
        (void)fprintf(stderr, "crm_mon: interactive mode is not supported; use "
                              "\"muster status --watch\" for a continuously "
                              "updated display\n");
    }
    code = mu_classic_run(tool, &call);
    if (code == MU_TOOL_NO_DAEMON) {
        return disconnected_report(tool, &call);
    }
    if (mu_cib_file_strerror(code)) {
        mu_pcmk_result_error_unprefixed(tool, "Could not connect to the CIB: %s",
                                mu_cib_file_strerror(code));
    }
    return call.is_line && code == MU_TOOL_FAILED ? MU_PCMK_ERROR
                                                  : mu_pcmk_exit_of(code);
}
