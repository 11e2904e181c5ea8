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
#include "tools/common/cli/result.h"
#include "tools/common/client/live.h"
#include "tools/setup/channel.h"
#include "tools/setup/remote.h"
#include "tools/setup/remote_admit.h"
#include "tools/setup/setup.h"
#include "tools/setup/state.h"
#include "tools/setup/unattended.h"

#define INVALID_CODE "invalid join code \"%s\"; check it for a typing error"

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
        return mu_tool_fail(join->tool, INVALID_CODE, code_text);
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

/* Takes the reference to 'answer', which is null after a failure. */
static int
key_store(struct join *join, json_t *answer)
{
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

/* 'code' is the result of the steps up to storing the key. */
static int
join_finish(struct join *join, int code)
{
    json_t *answer = NULL;

    if (code || !(answer = send_and_receive(join, json_pack("{s:b}", "ready", 1)))) {
        undo(join);
        return MU_TOOL_FAILED;
    }
    json_decref(answer);
    answer = NULL;
    mu_result_set_changed(join->tool, true);
    /* The member closes the channel if there is no next code. */
    if (mu_setup_channel_receive(join->channel, NEXT_MS, &answer)) {
        json_decref(answer);
        answer = NULL;
    }
    code = online_wait(join);
    mu_setup_join_print_next(
        join->tool, "To add another remote node, run this command on the new node:", answer);
    json_decref(answer);
    return code;
}

static int
run(struct join *join, const char *member, const char *code_text)
{
    char ours[MU_SETUP_ADDRESS_SIZE];
    int code = daemon_start(join);

    code = code ? code : channel_open(join, member, code_text);
    if (!code) {
        json_t *hello;

        mu_setup_channel_local_address(join->channel, ours, sizeof(ours));
        join->address = join->address ? join->address : mu_arena_strdup(&join->tool->arena, ours);
        mu_output_format("Joining the cluster as remote node %s, address %s.\n", join->machine.name,
                         join->address);
        hello =
            json_pack("{s:b, s:s, s:s, s:i}", "remote", 1, "name", join->machine.name, "address",
                      join->address, "port", (int)mu_setup_state_remote_port(join->tool));
        code = key_store(join, send_and_receive(join, hello));
    }
    code = join_finish(join, code);
    if (!code) {
        mu_setup_state_write_note(join->tool, "member", member);
    }
    return code;
}

static int
machine_check(const struct join *join)
{
    if (join->address &&
        (strchr(join->address, ',') || !mu_setup_machine_has_address(join->address))) {
        return mu_tool_usage(join->tool,
                             "invalid value \"%s\" for --address: expected one address of this "
                             "machine",
                             join->address);
    }
    if (mu_setup_machine_is_node(&join->machine) || mu_setup_state_has_config(join->tool)) {
        return mu_tool_fail(join->tool, "this machine is set up as a cluster node; run \"muster "
                                        "cluster destroy\" first");
    }
    if (mu_setup_machine_systemctl("is-active", "pacemaker_remote")) {
        return mu_tool_fail(join->tool, "this machine runs pacemaker_remote, whose resources would "
                                        "stop; see MIGRATING FROM PACEMAKER in muster-remote(7)");
    }
    return MU_TOOL_OK;
}

static void
plan_print(const struct join *join, const char *member)
{
    mu_result_set_changed(join->tool, true);
    mu_output_format("This machine would join as remote node %s: it would enable and start "
                     "muster-remoted, and fetch its key from %s.\n",
                     join->machine.name, member);
}

/* A member compares the options with the cluster. */
static int
unattended_repeat(struct mu_setup_unattended *setup)
{
    int code;

    (void)json_object_set_new(setup->hello, "repeat", json_true());
    code = mu_setup_contact_ask_all(setup);
    if (!code && !setup->answer) {
        mu_tool_warn(setup->tool, "cannot compare the options with the cluster: %s",
                     setup->cause.text);
    }
    if (!code) {
        mu_output_format("This machine is already the remote node %s.\n", setup->machine.name);
    }
    return code;
}

int
mu_setup_remote_join_unattended(struct mu_setup_unattended *setup)
{
    struct mu_tool *tool = setup->tool;
    struct join join = {
        .tool = tool, .machine = setup->machine, .address = mu_arguments_text(tool, "--address")};
    int code = machine_check(&join);

    setup->node.addresses[0] = join.address;
    /* A key alone proves nothing: the run might have ended before the cluster added the node. */
    if (code || mu_setup_remote_is_bound(tool)) {
        return code ? code : unattended_repeat(setup);
    }
    if (tool->is_dry_run) {
        plan_print(&join, setup->hosts.items[0]);
        return MU_TOOL_OK;
    }
    (void)json_object_set_new(setup->hello, "port", json_integer(mu_setup_state_remote_port(tool)));
    code = daemon_start(&join);
    while (!code && !setup->answer) {
        if (mu_setup_remote_is_bound(tool)) {
            mu_result_set_changed(tool, true);
            return online_wait(&join); /* A shared key, or that of an earlier run, is valid. */
        }
        code = mu_setup_contact_ask_all(setup);
        code = code || setup->answer ? code : mu_setup_contact_pause(setup, -1);
    }
    join.channel = setup->channel;
    return join_finish(&join, code ? code : key_store(&join, json_incref(setup->answer)));
}

/* Returns whether 'member' accepts the code; the channel is then open. */
static bool
is_code_accepted(struct join *join, const char *member, char *code)
{
    struct mu_tls_key key;
    struct mu_errbuf err;

    return !mu_setup_channel_derive_key(code, &key) &&
           !mu_setup_channel_connect(member, &key, &join->channel, &err);
}

/* Fails if the code is from another cluster than that of this remote node. 'name' is null if the
 * node is not online. */
static int
code_origin_check(struct join *join, const char *name, const char *member, const char *code_text)
{
    struct mu_tool *tool = join->tool;
    json_auto_t *answer = NULL;
    char code[MU_INVITE_SIZE];

    if (mu_invite_parse_code(code_text, code)) {
        return mu_tool_fail(tool, INVALID_CODE, code_text);
    }
    /* The member would count a used code as a wrong attempt. */
    if (name && mu_setup_state_has_note(tool, "member", member)) {
        return MU_TOOL_OK;
    }
    if (is_code_accepted(join, member, code)) {
        if (!name) {
            return mu_setup_remote_fail_if_set_up(tool);
        }
        (void)!mu_setup_channel_ask(join->channel, json_pack("{s:s}", "is_online", name), NEXT_MS,
                                    &answer);
    }
    if (json_is_false(json_object_get(answer, "online"))) {
        return mu_tool_fail(tool,
                            "this machine is a remote node of another cluster than that of %s; "
                            "run \"muster cluster remove %s\" in its current cluster first",
                            member, name);
    }
    if (name && !mu_field_is_true(answer, "online")) {
        mu_tool_warn(tool,
                     "cannot check that %s is in the cluster of this node; see \"muster status\"",
                     member);
    }
    return MU_TOOL_OK;
}

static int
code_repeat(const struct join *join, const char *name)
{
    json_auto_t *status = mu_setup_machine_daemon_status(join->tool);
    json_auto_t *hello = json_pack("{s:s, s:s?}", "name", name, "address", join->address);
    struct mu_errbuf err;

    if (join->address && mu_field_text_equals(mu_live_node(status, name), "kind", "remote") &&
        !mu_setup_remote_admit_check(join->tool, hello, &err)) {
        return mu_tool_fail(join->tool, "%s", err.text);
    }
    mu_output_format("This machine is already the remote node %s.\n", name);
    if (!status) {
        mu_tool_warn(join->tool,
                     "its cluster is not connected; to join again, run \"muster cluster "
                     "destroy\" first");
    }
    return MU_TOOL_OK;
}

int
mu_setup_remote_join(struct mu_tool *tool, const char *address, const char *code_text)
{
    struct join join = {.tool = tool, .address = mu_arguments_text(tool, "--address")};
    int code = mu_setup_machine_inspect(tool, &join.machine);
    const char *name;

    code = code ? code : machine_check(&join);
    if (code) {
        return code;
    }
    name = mu_setup_remote_is_configured(tool) ? online_node_name(tool) : NULL;
    if (name || mu_setup_remote_is_bound(tool)) {
        code = code_origin_check(&join, name, address, code_text);
        mu_setup_channel_free(join.channel);
        return code ? code : code_repeat(&join, name ? name : join.machine.name);
    }
    code = mu_setup_remote_fail_if_set_up(tool);
    if (!code && tool->is_dry_run) {
        plan_print(&join, address);
    } else if (!code) {
        code = run(&join, address, code_text);
    }
    mu_setup_channel_free(join.channel);
    return code;
}
