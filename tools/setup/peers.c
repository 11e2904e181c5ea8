/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/peers.h"

#include <corosync/cpg.h>
#include <corosync/votequorum.h>
#include <fcntl.h>
#include <limits.h>
#include <netdb.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "tools/common/cli/capture.h"
#include "tools/setup/machine.h"

enum {
    STOP_MS = 30 * 60 * 1000,
    COROSYNC_EXIT_MS = 90 * 1000, /* As long as systemd waits for a service. */
    SSH_MS = STOP_MS,
    SSH_FAILED = 255, /* The exit status of ssh itself. */
    OUTPUT_SIZE_MAX = 16384,
    PAUSE_US = 200000,
    BUSY_TRIES = 100,
};

static const char *
node_name_by_id(struct mu_tool *tool, const struct mu_ringconf *conf, uint32_t id)
{
    for (uint32_t i = 0; i < conf->nodes_count; i++) {
        if (conf->nodes[i].id == id) {
            return conf->nodes[i].name;
        }
    }
    return mu_text_make(&tool->arena, "node %u", id);
}

const char *
mu_setup_peers_list_running(struct mu_tool *tool, const struct mu_ringconf *conf, bool with_local)
{
    struct cpg_name group = {.length = 6, .value = "muster"};
    struct cpg_address members[CPG_MEMBERS_MAX];
    cs_error_t rc = CS_ERR_TRY_AGAIN;
    struct mu_text_buffer names;
    unsigned local = 0;
    int count = 0;

    for (int i = 0; i < BUSY_TRIES && rc == CS_ERR_TRY_AGAIN; i++) {
        cpg_callbacks_t none = {0};
        cpg_handle_t handle;

        (void)usleep(i > 0 ? PAUSE_US : 0);
        rc = cpg_initialize(&handle, &none);
        if (rc == CS_OK) {
            count = CPG_MEMBERS_MAX;
            rc = cpg_membership_get(handle, &group, members, &count);
            rc = rc == CS_OK ? cpg_local_get(handle, &local) : rc;
            (void)cpg_finalize(handle);
        }
    }
    if (rc != CS_OK) {
        return NULL;
    }
    mu_text_buffer_init(&names, &tool->arena);
    for (int i = 0; i < count; i++) {
        if (with_local || members[i].nodeid != local) {
            mu_text_buffer_add(&names, "%s%s", names.length ? ", " : "",
                               node_name_by_id(tool, conf, members[i].nodeid));
        }
    }
    return names.length ? names.data : "";
}

int
mu_setup_peers_check_none_running(struct mu_tool *tool)
{
    const char *others = mu_setup_peers_list_running(tool, &(struct mu_ringconf){0}, false);

    return others && *others ? mu_tool_fail(tool,
                                            "this machine is still in a running cluster with "
                                            "%s; run \"muster cluster remove\" on another "
                                            "node, or \"muster cluster destroy --force\" on "
                                            "this machine",
                                            others)
                             : MU_TOOL_OK;
}

bool
mu_setup_peers_wait_stopped(struct mu_tool *tool, const struct mu_ringconf *conf)
{
    int64_t wait_ms = mu_tool_timeout_ms(tool, STOP_MS);
    int64_t end_ms = mu_tool_now_ms() + wait_ms;
    const char *running;

    while ((running = mu_setup_peers_list_running(tool, conf, true)) && *running) {
        if (mu_setup_machine_is_interrupted() || mu_tool_now_ms() > end_ms) {
            return false;
        }
        (void)usleep(PAUSE_US);
    }
    return running != NULL;
}

bool
mu_setup_peers_has_corosync(struct mu_tool *tool)
{
    /* Corosync holds this lock until it exits, also while it is too busy to answer. */
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    const int fd = open("/run/corosync.pid", O_RDONLY | O_CLOEXEC);
    const bool is_locked = fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;

    if (fd >= 0) {
        (void)close(fd);
    }
    return is_locked || mu_setup_peers_list_running(tool, &(struct mu_ringconf){0}, true);
}

bool
mu_setup_peers_wait_corosync_exited(struct mu_tool *tool)
{
    int64_t end_ms = mu_tool_now_ms() + mu_tool_timeout_ms(tool, COROSYNC_EXIT_MS);

    while (mu_setup_peers_has_corosync(tool)) {
        if (mu_setup_machine_is_interrupted() || mu_tool_now_ms() > end_ms) {
            return false;
        }
        (void)usleep(PAUSE_US);
    }
    return true;
}

bool
mu_setup_peers_is_member(uint32_t id)
{
    struct votequorum_info info = {0};
    votequorum_handle_t handle = 0;
    cs_error_t rc = id ? votequorum_initialize(&handle, NULL) : CS_ERR_NOT_EXIST;

    if (rc == CS_OK) {
        rc = votequorum_getinfo(handle, id, &info);
        (void)votequorum_finalize(handle);
    }
    return rc == CS_ERR_TRY_AGAIN ||
           (rc == CS_OK && info.node_state == VOTEQUORUM_NODESTATE_MEMBER);
}

bool
mu_setup_peers_wait_left(uint32_t id, int64_t wait_ms)
{
    int64_t end_ms = mu_tool_now_ms() + wait_ms;

    while (mu_setup_peers_is_member(id)) {
        if (mu_tool_now_ms() >= end_ms) {
            return false;
        }
        (void)usleep(PAUSE_US);
    }
    return true;
}

static bool
is_local_address(const char *host)
{
    struct addrinfo *all = NULL;
    bool is_local = false;

    if (!host || getaddrinfo(host, NULL, NULL, &all) != 0) {
        return false;
    }
    for (const struct addrinfo *one = all; one; one = one->ai_next) {
        char text[NI_MAXHOST];

        is_local = is_local || (getnameinfo(one->ai_addr, one->ai_addrlen, text, sizeof(text), NULL,
                                            0, NI_NUMERICHOST) == 0 &&
                                mu_setup_machine_has_address(text));
    }
    freeaddrinfo(all);
    return is_local;
}

const struct mu_ringconf_node *
mu_setup_peers_find_local_node(const struct mu_ringconf *conf)
{
    char host[HOST_NAME_MAX + 1] = "";
    size_t length;

    (void)gethostname(host, sizeof(host) - 1);
    length = strcspn(host, ".");
    for (uint32_t i = 0; i < conf->nodes_count; i++) {
        const char *name = conf->nodes[i].name;

        if (strcspn(name, ".") == length && strncmp(name, host, length) == 0) {
            return &conf->nodes[i];
        }
    }
    for (uint32_t i = 0; i < conf->nodes_count; i++) {
        if (is_local_address(conf->nodes[i].addresses[0])) {
            return &conf->nodes[i];
        }
    }
    return NULL;
}

/* Returns the exit status; '*ret_cause' is the last line of the output. */
static int
ssh_run(struct mu_tool *tool, const char *host, const char *command, const char **ret_cause)
{
    int rc = -1;
    const struct mu_capture capture = {.timeout_ms = SSH_MS,
                                       .size_max = OUTPUT_SIZE_MAX,
                                       .with_errors = true,
                                       .is_truncated = true,
                                       .keeps_environment = true,
                                       .ret_rc = &rc};
    char *text = NULL;
    size_t size = 0;

    if (mu_capture_run(&tool->arena, &capture,
                       (const char *[]){"ssh", "-oBatchMode=yes", "-oConnectTimeout=10", "-lroot",
                                        "--", host, command, NULL},
                       &text, &size) == 0) {
        return 0;
    }
    while (text && size > 0 && strchr("\r\n", text[size - 1])) {
        text[--size] = '\0';
    }
    *ret_cause = !text || !*text       ? "ssh failed, or is not installed"
                 : strrchr(text, '\n') ? strrchr(text, '\n') + 1
                                       : text;
    return rc ? rc : -1;
}

const char *
mu_setup_peers_run_by_ssh(struct mu_tool *tool, const struct mu_ringconf_node *node,
                          const char *command)
{
    const char *cause = NULL;
    /* The name first: host keys are known by it. */
    int rc = ssh_run(tool, node->name, command, &cause);

    if (rc == SSH_FAILED && node->addresses[0] && strcmp(node->addresses[0], node->name) != 0) {
        rc = ssh_run(tool, node->addresses[0], command, &cause);
    }
    return rc ? cause : NULL;
}
