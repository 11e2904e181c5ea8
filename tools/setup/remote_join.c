/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Remote join: this machine becomes a remote or guest node; see remote_admit.h.
 *
 * The daemon starts first, without a key, so that the member can check that it reaches the
 * machine before it changes the configuration. */
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "client/connection.h"
#include "sys/remote_key.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/live.h"
#include "tools/setup/channel.h"
#include "tools/setup/remote.h"
#include "tools/setup/state.h"

enum {
    CONNECT_TRIES = 12, /* The member might be busy with other machines. */
    ANSWER_MS = 300000,
    ONLINE_MS = 120000,
    NEXT_MS = 60000,
    OPEN_MS = 5000,
    PAUSE_US = 100000,
};

struct join {
    struct mu_tool *tool;
    struct mu_setup_machine machine;
    struct mu_setup_channel *channel;
    const char *address; /* The address of this machine. */
    bool is_enabled;     /* By this command, as are the next two. */
    bool is_started;
    bool is_key_written;
};

static bool
systemctl(const char *verb)
{
    return mu_setup_machine_systemctl(verb, MU_SETUP_REMOTE_UNIT);
}

/* Returns the name under which this machine is online, which need not be its host name; or null. */
static const char *
online_node_name(struct mu_tool *tool)
{
    json_auto_t *status = mu_setup_machine_daemon_status(tool);
    const char *local = mu_field_text(json_object_get(status, "cluster"), "local");

    return mu_field_is_true(mu_live_node(status, local), "online")
               ? mu_arena_strdup(&tool->arena, local)
               : NULL;
}

/* An interrupt makes the current step fail, but is not that step's fault. */
static int
step_fail(struct join *join, const char *text)
{
    return mu_tool_fail(join->tool, "%s", mu_setup_machine_is_interrupted() ? "interrupted" : text);
}

static int
daemon_start(struct join *join)
{
    struct mu_connection *ipc;

    if (access("/run/systemd/system", F_OK) < 0) {
        if (mu_connection_open(NULL, OPEN_MS, &ipc, NULL)) {
            return mu_tool_fail(join->tool,
                                "muster-remoted is not running, and this machine has no systemd "
                                "to start it; start muster-remoted, then run this command again");
        }
        mu_connection_close(ipc);
        return MU_TOOL_OK;
    }
    join->is_enabled = !systemctl("is-enabled");
    join->is_started = !systemctl("is-active");
    return systemctl("enable") && systemctl("start")
               ? MU_TOOL_OK
               : step_fail(join, "cannot start muster-remoted; see \"journalctl -u "
                                 "muster-remoted\"");
}

static void
undo(struct join *join)
{
    mu_setup_machine_ignore_signals();
    if (join->is_key_written) {
        (void)unlink(MU_REMOTE_KEY_PATH);
    }
    if (join->is_started) {
        (void)systemctl("stop");
    }
    if (join->is_enabled) {
        (void)systemctl("disable");
    }
    mu_tool_say(join->tool, "All changes were rolled back; this machine is as it was before.");
}

static int
channel_open(struct join *join, const char *member, const char *code_text)
{
    char code[MU_INVITE_SIZE];
    struct mu_tls_key key;
    struct mu_errbuf err = {.text = "cannot derive a key from the join code"};
    int error;

    if (mu_invite_parse_code(code_text, code)) {
        return mu_tool_fail(join->tool, "invalid join code \"%s\"; check it for a typing error",
                            code_text);
    }
    error = mu_setup_channel_derive_key(code, &key) ? -EIO : -EPIPE;
    for (int i = 0; i < CONNECT_TRIES && error == -EPIPE && !mu_setup_machine_is_interrupted();
         i++) {
        error = mu_setup_channel_connect(member, &key, &join->channel, &err);
    }
    return error ? step_fail(join, err.text) : MU_TOOL_OK;
}

/* Sends 'message', whose reference is taken. Returns the answer, a new reference; or null after
 * a message. */
static json_t *
send_and_receive(struct join *join, json_t *message)
{
    json_t *answer = NULL;

    if (mu_setup_channel_send(join->channel, message) ||
        mu_setup_channel_receive(join->channel, ANSWER_MS, &answer)) {
        (void)step_fail(join, "lost the connection to the cluster node; run \"muster "
                              "cluster add --remote\" on that node to get a new join code");
    } else if (mu_field_text(answer, "refused")) {
        (void)mu_tool_fail(join->tool, "%s", mu_field_text(answer, "refused"));
    } else if (json_object_get(answer, "ping")) {
        (void)mu_tool_fail(join->tool, "this join code admits only cluster nodes; run \"muster "
                                       "cluster add --remote\" on that node to get another code");
    } else {
        return answer;
    }
    json_decref(answer);
    return NULL;
}

static int
key_fetch(struct join *join)
{
    json_t *answer = send_and_receive(
        join, json_pack("{s:b, s:s, s:s, s:i}", "remote", 1, "name", join->machine.name, "address",
                        join->address, "port", (int)mu_setup_state_remote_port(join->tool)));
    const char *text = mu_field_text(answer, "key");
    struct mu_errbuf err = {.text = "the cluster node runs an incompatible version of Muster; "
                                    "upgrade the older of the two machines"};
    struct mu_remote_key key;

    if (!answer) {
        return MU_TOOL_FAILED;
    }
    if (mkdir("/etc/muster", 0755) == 0) {
        (void)chmod("/etc/muster", 0755);
    }
    join->is_key_written = text && mu_remote_key_parse(text, &key) &&
                           mu_remote_key_write(MU_REMOTE_KEY_PATH, &key, &err) == 0;
    json_decref(answer);
    explicit_bzero(&key, sizeof(key));
    if (mu_setup_machine_is_interrupted()) {
        return mu_tool_fail(join->tool, "interrupted");
    }
    return join->is_key_written ? MU_TOOL_OK : mu_tool_fail(join->tool, "%s", err.text);
}

/* The node is configured by now, so nothing is undone any more. */
static int
online_wait(struct join *join)
{
    struct mu_tool *tool = join->tool;
    int64_t end_ms = mu_tool_now_ms() + mu_tool_timeout_ms(tool, ONLINE_MS);

    while (!online_node_name(tool)) {
        if (mu_setup_machine_is_interrupted() || mu_tool_now_ms() > end_ms) {
            return mu_tool_fail(tool,
                                "node \"%s\" was added, but the cluster has not connected to it "
                                "yet; for the cause, run \"muster why %s\" on a cluster node",
                                join->machine.name, join->machine.name);
        }
        (void)usleep(PAUSE_US);
    }
    mu_output_line("This machine is now a remote node of the cluster.");
    return MU_TOOL_OK;
}

static int
run(struct join *join, const char *member, const char *code_text)
{
    json_t *answer = NULL;
    char ours[64];
    int code = daemon_start(join);

    code = code ? code : channel_open(join, member, code_text);
    if (!code) {
        mu_setup_channel_local_address(join->channel, ours, sizeof(ours));
        join->address = join->address ? join->address : mu_arena_strdup(&join->tool->arena, ours);
        mu_output_format("Joining the cluster as remote node %s, address %s.\n", join->machine.name,
                         join->address);
        code = key_fetch(join);
    }
    if (code || !(answer = send_and_receive(join, json_pack("{s:b}", "ready", 1)))) {
        undo(join);
        return MU_TOOL_FAILED;
    }
    json_decref(answer);
    answer = NULL;
    /* The member closes the channel if there is no next code. */
    if (mu_setup_channel_receive(join->channel, NEXT_MS, &answer)) {
        json_decref(answer);
        answer = NULL;
    }
    code = online_wait(join);
    if (mu_field_text(answer, "next")) {
        mu_output_format("To add another remote node, run this command on the new node:\n    %s\n",
                         mu_field_text(answer, "next"));
    }
    json_decref(answer);
    return code;
}

int
mu_setup_remote_join(struct mu_tool *tool, const char *address, const char *code_text)
{
    struct join join = {.tool = tool, .address = mu_arguments_text(tool, "--address")};
    int code = mu_setup_machine_inspect(tool, &join.machine);
    const char *name;

    if (code) {
        return code;
    }
    if (join.address &&
        (strchr(join.address, ',') || !mu_setup_machine_has_address(join.address))) {
        return mu_tool_usage(tool,
                             "invalid value \"%s\" for --address: expected one address of this "
                             "machine",
                             join.address);
    }
    if ((mu_setup_machine_corosync_conf(&join.machine) &&
         !mu_ringconf_is_example(&join.machine.conf)) ||
        mu_setup_state_has_config(tool)) {
        return mu_tool_fail(tool, "this machine is set up as a cluster node; run \"muster cluster "
                                  "destroy\" first");
    }
    name = mu_setup_remote_is_configured(tool) ? online_node_name(tool) : NULL;
    if (name) {
        mu_output_format("This machine is already the remote node %s.\n", name);
        return MU_TOOL_OK;
    }
    code = mu_setup_remote_fail_if_set_up(tool);
    if (!code && tool->is_dry_run) {
        mu_output_format("This machine would join as remote node %s: it would enable and start "
                         "muster-remoted, and fetch its key from %s.\n",
                         join.machine.name, address);
    } else if (!code) {
        code = run(&join, address, code_text);
    }
    mu_setup_channel_free(join.channel);
    return code;
}
