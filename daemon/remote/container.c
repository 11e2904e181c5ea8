/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/remote/container.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "sys/spawn.h"

enum { LINE_SIZE = 2048, SIGNALED = 128 };

/* Takes NAME=VALUE, where the value can be quoted and followed by a comment. */
static void
variable_set(char *line)
{
    static const char letters[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";
    char *name = line + strspn(line, " \t");
    char *value = name + strspn(name, letters);
    const char *ends = " \t\r\n";

    if (value == name || *value != '=') {
        return;
    }
    *value++ = '\0';
    if (*value == '"' || *value == '\'') {
        ends = *value++ == '"' ? "\"" : "'";
    }
    value[strcspn(value, ends)] = '\0';
    (void)setenv(name, value, 0);
}

static void
environment_read(void)
{
    FILE *file = fopen("/etc/pacemaker/pcmk-init.env", "re");
    char line[LINE_SIZE];

    while (file && fgets(line, sizeof(line), file)) {
        variable_set(line);
    }
    if (file) {
        (void)fclose(file);
    }
}

static _Noreturn void
orphans_reap(pid_t daemon_pid, const sigset_t *signals)
{
    for (;;) {
        int number = sigwaitinfo(signals, NULL);
        int status = 0;
        pid_t pid;

        if (number > 0 && number != SIGCHLD) {
            (void)kill(daemon_pid, number);
        }
        while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
            if (pid == daemon_pid) {
                _exit(WIFEXITED(status) ? WEXITSTATUS(status) : SIGNALED + WTERMSIG(status));
            }
        }
    }
}

bool
mu_remoted_container_run_as_init(void)
{
    sigset_t signals;
    pid_t pid;

    if (getpid() != 1) {
        return false;
    }
    environment_read();
    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGCHLD);
    (void)sigaddset(&signals, SIGTERM);
    (void)sigaddset(&signals, SIGINT);
    (void)sigprocmask(SIG_BLOCK, &signals, NULL);
    pid = mu_spawn_fork(&(struct mu_spawn_worker){.options = {.resets_signals = true}});
    if (pid < 0) {
        (void)fprintf(stderr, "muster-remoted: cannot fork: %s\n", strerror(-pid));
        _exit(EXIT_FAILURE);
    }
    if (pid > 0) {
        orphans_reap(pid, &signals);
    }
    return true;
}
