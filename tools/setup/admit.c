/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Admit: a member lets machines in, one after the other, each by a code of its
 * own. It does so in the background and for a limited time. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#include "api/node_query.h"
#include "base/array.h"
#include "base/encoding.h"
#include "base/text.h"
#include "sys/clock.h"
#include "sys/spawn.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/result.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/host/local_settings.h"
#include "tools/common/status/status_fold.h"
#include "tools/setup/channel.h"
#include "tools/setup/machine.h"
#include "tools/setup/members.h"
#include "tools/setup/remote_admit.h"
#include "tools/setup/secret.h"
#include "tools/setup/self_fencing.h"
#include "tools/setup/setup.h"
#include "tools/setup/state.h"
#include "tools/setup/unattended.h"

enum {
    OPEN_MS = 30 * 60 * 1000,
    CLOCK_POLL_MS = 60000, /* Interval between clock checks. */
    HELLO_MS = 10000,
    JOINED_MS = 300000,
    GRACE_MS = 5000,   /* For the daemon of a machine whose command was killed. */
    REUSE_MS = 10000,  /* A code that expires sooner is replaced. */
    ATTEMPTS_MAX = 10, /* Failed handshakes after which admission closes. */
    PINGS = 5,
    GATHER_MS = 200, /* For the next machine of a batch. */
    LOCK_TRIES = 100,
    PAUSE_US = 50000,
};

static const char lock_path[] = "/run/muster/join.lock";
/* Describes the code that the holder of the lock accepts. */
static const char invitation_path[] = "/run/muster/join.code";

struct admit {
    struct mu_tool *tool;
    const char *address; /* Ours. */
    char code[MU_INVITE_SIZE];
    struct mu_tls_key key;
    int socket;
    int64_t end_ms;
    unsigned attempts;
    const char *options; /* Identifies the options of the command. */
    bool has_secret;     /* The machine has proven the secret, and tries again by itself. */
    bool is_remote;      /* It admits only remote nodes, as 'offer' describes. */
    struct mu_setup_remote_offer offer;
    int64_t left; /* Machines that may still use the code; 0: each gets a new code. */
};

struct candidate {
    struct mu_ringconf_node node;
    uint32_t round_trip_us;
    bool has_state; /* The machine has been this node, so it replaces no other machine. */
};

static int
join_code_generate(struct admit *admit)
{
    unsigned char random[MU_INVITE_RANDOM_SIZE];

    if (getrandom(random, sizeof(random), 0) != (ssize_t)sizeof(random)) {
        return -EIO;
    }
    mu_invite_format_code(random, admit->code);
    admit->attempts = 0;
    return mu_setup_channel_derive_key(admit->code, &admit->key);
}

static const char *
join_command_text(const struct admit *admit)
{
    return mu_text_make(&admit->tool->arena, "muster cluster join %s %s%s", admit->address,
                        admit->code, admit->is_remote ? " --remote" : "");
}

static json_t *
invitation_pack(const struct admit *admit)
{
    /* clang-format off */
    return json_pack("{s:s, s:s, s:s, s:I, s:I, s:b, s:b}", "next", join_command_text(admit),
                     "code", admit->code, "options", admit->options,
                     "end_ms", (json_int_t)admit->end_ms, "left", (json_int_t)admit->left,
                     "remote", admit->is_remote, "guest", admit->offer.guest != NULL);
    /* clang-format on */
}

/* After a failure, a repeated command only makes a new code. */
static void
invitation_store(const struct admit *admit)
{
    json_auto_t *invitation = invitation_pack(admit);

    (void)json_dump_file(invitation, invitation_path, JSON_COMPACT);
}

/* A code is valid only once. */
static void
invitation_renew(struct admit *admit, struct mu_setup_channel *channel)
{
    if (join_code_generate(admit)) {
        admit->end_ms = 0;
        return;
    }
    invitation_store(admit);
    (void)mu_setup_channel_send(
        channel, json_pack("{s:s, s:s}", "next", join_command_text(admit), "code", admit->code));
}

/* How long a message and its answer take, the shortest of a few: what the network
 * needs, and not what else the machines do. */
int
mu_setup_admit_measure_round_trip(struct mu_setup_channel *channel, uint32_t *ret_us)
{
    *ret_us = 0;
    for (int i = 0; i < PINGS; i++) {
        int64_t begin_us = mu_clock_monotonic_us();
        json_t *answer = NULL;
        int64_t took_us;
        int error;

        error = mu_setup_channel_send(channel, json_pack("{s:i}", "ping", i));
        if (!error) {
            error = mu_setup_channel_receive(channel, HELLO_MS, &answer);
        }
        json_decref(answer);
        if (error) {
            return error;
        }
        took_us = mu_clock_monotonic_us() - begin_us;
        /* The first one warms up. */
        if (i > 0 && (*ret_us == 0 || took_us < *ret_us)) {
            *ret_us = (uint32_t)took_us;
        }
    }
    return 0;
}

bool
mu_setup_admit_parse_hello(const json_t *hello, const struct mu_ringconf *conf,
                           struct mu_ringconf_node *ret_node, struct mu_errbuf *err)
{
    const json_t *addresses = json_object_get(hello, "addresses");
    const char *cluster = mu_field_text(hello, "cluster");
    uint32_t links = mu_ringconf_links_count(conf);

    *ret_node = (struct mu_ringconf_node){.name = mu_field_text(hello, "name")};
    for (uint32_t i = 0; i < conf->nodes_count; i++) {
        ret_node->id = conf->nodes[i].id > ret_node->id ? conf->nodes[i].id : ret_node->id;
    }
    ret_node->id++;
    for (size_t i = 0; i < MU_RINGCONF_LINKS_COUNT_MAX; i++) {
        ret_node->addresses[i] = json_string_value(json_array_get(addresses, i));
    }
    if (cluster && strcmp(cluster, conf->cluster_name) != 0) {
        mu_errbuf_set(err,
                      "%s already defines the cluster \"%s\"; if that cluster "
                      "is no longer needed, run \"muster cluster destroy\" on "
                      "this machine first",
                      MU_SETUP_CONF, cluster);
        return false;
    }
    if (json_array_size(addresses) != links) {
        mu_errbuf_set(err,
                      "each node of this cluster needs %u address(es), "
                      "one per Corosync link; use --address ADDRESS%s",
                      links, links > 1 ? ",ADDRESS2" : "");
        return false;
    }
    return mu_ringconf_check_node(ret_node, err) == 0;
}

/* Whether the node takes part now. */
static bool
is_member(struct mu_tool *tool, const char *name)
{
    json_auto_t *status = NULL;

    return mu_live_status(tool, &status) == MU_TOOL_OK &&
           mu_field_is_true(mu_live_node(status, name), "online");
}

static bool
is_remote_node(const json_t *status, const char *name)
{
    const json_t *node = mu_field_find_any_case(json_object_get(status, "nodes"), "name", name);

    return node && mu_status_fold_is_remote(node);
}

bool
mu_setup_admit_may_replace(const json_t *status, const char *name, struct mu_errbuf *err)
{
    const json_t *node = mu_live_node(status, name);
    bool may_run = mu_field_number(node, "tasks") > 0 ||
                   (node && mu_status_fold_is_remote(node)
                        ? mu_field_number(node, "resources") > 0
                        : json_array_size(json_object_get(status, "resources")) > 0);

    if (may_run && (mu_field_is_true(node, "unclean") || mu_field_is_true(node, "pending"))) {
        /* Before the cluster has started, only the confirmation of all missing nodes has effect. */
        const bool is_waiting = mu_field_text(json_object_get(status, "cluster"), "waiting_for");

        mu_errbuf_set(err,
                      "node \"%s\" is not fenced yet, and might still run resources; if %s off or "
                      "erased, run \"muster %s%s\" on a cluster node",
                      name, is_waiting ? "all missing machines are" : "its previous machine is",
                      is_waiting ? "cluster force-start" : "node clearstate ",
                      is_waiting ? "" : name);
        return false;
    }
    return true;
}

/* Without quorum, this node cannot tell who is online, and might itself have been removed. Returns
 * false with a message. */
static bool
may_admit_unattended(struct mu_tool *tool, const json_t *status, struct mu_errbuf *err)
{
    if (!mu_setup_state_has_config(tool)) {
        return true; /* The first nodes are fetching their files. */
    }
    if (!mu_field_is_true(json_object_get(status, "cluster"), "quorate")) {
        mu_errbuf_set(err, "musterd is stopped or has no quorum; start the cluster, or, if too few "
                           "nodes are left, join with a code from \"muster cluster add\"");
        return false;
    }
    return true;
}

/* Adds the node to the nodelist, unless an interrupted attempt has left it there. Returns 0,
 * -EEXIST for a lasting conflict, -EBUSY until the node is fenced, or another negative errno. */
static int
node_add(struct admit *admit, const struct mu_ringconf *conf, const struct candidate *candidate,
         struct mu_errbuf *err)
{
    const struct mu_ringconf_node *node = &candidate->node;
    const struct mu_ringconf_node *known = mu_ringconf_find_node(conf, node->name);
    json_auto_t *status = mu_setup_machine_daemon_status(admit->tool);

    if (!candidate->has_state && !mu_setup_admit_may_replace(status, node->name, err)) {
        return -EBUSY;
    }
    if (admit->has_secret && !may_admit_unattended(admit->tool, status, err)) {
        return -EAGAIN;
    }
    if (known && !status && !candidate->has_state && mu_setup_state_has_config(admit->tool)) {
        mu_errbuf_set(err,
                      "cannot tell whether node \"%s\" is fenced: musterd on the cluster node "
                      "is not responding; run \"muster status\" there",
                      node->name);
        return -EBUSY;
    }
    if (is_remote_node(status, node->name)) {
        mu_errbuf_set(err,
                      "node \"%s\" already exists as a remote node; give this machine a different "
                      "host name, or run \"muster cluster remove %s\" on a cluster node first",
                      node->name, node->name);
        return -EEXIST;
    }
    if (!known &&
        MU_ANY(one, conf->nodes, conf->nodes_count, mu_text_casecmp(one->name, node->name) == 0)) {
        mu_errbuf_set(err,
                      "the name \"%s\" differs from that of another node only in case; give this "
                      "machine a different host name",
                      node->name);
        return -EEXIST;
    }
    if (!known && admit->has_secret && !mu_setup_state_has_config(admit->tool)) {
        mu_errbuf_set(err, "the first nodes of the cluster are still starting");
        return -EAGAIN;
    }
    if (!known) {
        return mu_setup_members_change(
            admit->tool,
            &(struct mu_setup_members_change){
                .change = mu_setup_members_add_request(node, candidate->round_trip_us),
                .undo = mu_setup_members_remove_request(node->name)},
            err);
    }
    if (mu_field_is_true(mu_live_node(status, node->name), "online")) {
        mu_errbuf_set(
            err,
            "node \"%s\" already exists and is a cluster "
            "member; give this machine a different host name, or, if it replaces that node, wait until the node is fenced",
            node->name);
        /* The cluster might not have noticed yet that the machine was replaced. */
        return mu_setup_contact_is_node(node->addresses[0], known) ? -EBUSY : -EEXIST;
    }
    for (size_t i = 0; i < MU_RINGCONF_LINKS_COUNT_MAX; i++) {
        if (known->addresses[i] &&
            !mu_text_equal_or_null(node->addresses[i], known->addresses[i])) {
            mu_errbuf_set(err,
                          "node \"%s\" already exists with the address %s; run "
                          "\"muster cluster remove %s\" on a cluster node first",
                          node->name, known->addresses[i], node->name);
            return -EEXIST;
        }
    }
    return 0;
}

/* Returns the bytes of a key file, or null. */
static json_t *
key_read(struct mu_tool *tool, const char *path)
{
    char *key = NULL;
    size_t size;
    json_t *bytes;

    if (mu_tool_read_file(tool, path, &key, &size)) {
        return NULL;
    }
    bytes = json_array();
    for (size_t i = 0; i < size; i++) {
        (void)json_array_append_new(bytes, json_integer((unsigned char)key[i]));
    }
    explicit_bzero(key, size);
    return bytes;
}

/* The configuration and the keys, for who has proved that it may have them. */
static json_t *
config_and_keys_pack(struct mu_tool *tool, const char *key_path)
{
    json_t *key = key_read(tool, key_path ? key_path : MU_SETUP_KEY);
    char *conf = NULL;
    size_t size;

    if (!key || mu_tool_read_file(tool, MU_SETUP_CONF, &conf, &size)) {
        json_decref(key);
        return json_pack("{s:s}", "refused",
                         MU_SETUP_CONF " or " MU_SETUP_KEY " cannot be read on "
                                       "the existing cluster node");
    }
    return json_pack("{s:s, s:o, s:o*}", "conf", conf, "key", key, "pacemaker_key",
                     key_read(tool, MU_REMOTE_KEY_PACEMAKER_PATH));
}

/* Waits for the result of a machine that has the package, and removes its node after a failure. */
static void
join_result_wait(struct admit *admit, struct mu_setup_channel *channel,
                 const struct mu_ringconf_node *node)
{
    json_auto_t *answer = NULL;
    int error = mu_setup_channel_receive(channel, JOINED_MS, &answer);
    int64_t end_ms = mu_clock_now().ms + (error && admit->has_secret ? GRACE_MS : 0);
    struct mu_errbuf err;

    do {
        if (mu_field_is_true(answer, "joined") || is_member(admit->tool, node->name)) {
            return;
        }
        (void)poll(NULL, 0, GATHER_MS);
    } while (mu_clock_now().ms < end_ms);
    syslog(LOG_WARNING, "node \"%s\" failed to join; removing it from corosync.conf", node->name);
    (void)mu_setup_members_change(
        admit->tool,
        &(struct mu_setup_members_change){.change = mu_setup_members_remove_request(node->name),
                                          .undo = mu_setup_members_add_request(node, 0),
                                          .absent = node->name},
        &err);
}

/* Sees one machine through. Returns whether it was sent the key. */
static bool
join_request_serve(struct admit *admit, struct mu_setup_channel *channel, const json_t *hello)
{
    struct mu_tool *tool = admit->tool;
    struct candidate candidate = {0};
    struct mu_ringconf_node *node = &candidate.node;
    struct mu_ringconf conf = {0};
    struct mu_errbuf err = {.text = "cannot read corosync.conf on the existing cluster node"};
    int error = -EEXIST;
    json_t *package;
    bool is_known;

    if (mu_setup_admit_measure_round_trip(channel, &candidate.round_trip_us)) {
        return false;
    }
    if (mu_field_is_true(hello, "no_self_fencing") && mu_setup_self_fencing_is_on(tool)) {
        mu_errbuf_set(&err, MU_SETUP_SELF_FENCING_CONFLICT);
    } else if (mu_local_settings_read_corosync(tool, &conf) &&
               mu_setup_admit_parse_hello(hello, &conf, node, &err) &&
               mu_setup_contact_choose_address(hello, &conf, node, &err)) {
        candidate.has_state =
            mu_field_is_true(hello, "has_state") &&
            mu_text_equal_or_null(mu_field_text(hello, "uuid"), conf.cluster_uuid);
        error = node_add(admit, &conf, &candidate, &err);
    }
    if (error) {
        (void)mu_setup_channel_send(
            channel,
            json_pack("{s:s, s:b}", admit->has_secret && error != -EEXIST ? "wait" : "refused",
                      err.text, "unfenced", error == -EBUSY));
        return false;
    }
    syslog(LOG_NOTICE, "node \"%s\" is joining the cluster", node->name);
    if (!admit->has_secret) {
        (void)unlink(invitation_path); /* The code is used up. */
    }
    /* The first nodes of a cluster need each other for quorum, so none is waited for. */
    is_known = admit->has_secret && mu_ringconf_find_node(&conf, node->name);
    package = config_and_keys_pack(tool, conf.key_path);
    (void)json_object_set_new(package, "known", json_boolean(is_known));
    (void)mu_setup_channel_send(channel, package);
    if (!is_known) {
        join_result_wait(admit, channel, node);
    }
    return true;
}

void
mu_setup_admit_with_secret(struct mu_tool *tool, struct mu_setup_channel *channel,
                           const json_t *hello)
{
    (void)join_request_serve(&(struct admit){.tool = tool, .has_secret = true}, channel, hello);
}

/* A remote node that is set up only asks whether this is its cluster, and does not use the code up.
 * Returns false for any other hello. */
static bool
question_serve(struct mu_tool *tool, const struct mu_setup_remote_candidate *one)
{
    const char *name = mu_field_text(one->hello, "is_online");

    if (name) {
        (void)mu_setup_channel_send(one->channel,
                                    json_pack("{s:b}", "online", is_member(tool, name)));
    }
    return name != NULL;
}

/* Takes the next connection. Returns whether it has proven the code and sent hello. */
static bool
joining_node_accept(struct admit *admit, struct mu_setup_remote_candidate *ret_one)
{
    int fd = accept4(admit->socket, NULL, NULL, SOCK_CLOEXEC);
    int error;

    *ret_one = (struct mu_setup_remote_candidate){0};
    if (fd < 0) {
        return false;
    }
    error = mu_setup_channel_open(fd, &admit->key, MU_TLS_SERVER, &ret_one->channel);
    if (error) {
        admit->attempts += error == -EACCES;
        syslog(LOG_WARNING, "join attempt rejected: the client did not "
                            "authenticate with the join code");
        return false;
    }
    if (mu_setup_channel_receive(ret_one->channel, HELLO_MS, &ret_one->hello) ||
        question_serve(admit->tool, ret_one)) {
        json_decref(ret_one->hello);
        mu_setup_channel_free(ret_one->channel);
        return false;
    }
    return true;
}

static void
remote_joins_serve(struct admit *admit, const struct mu_setup_remote_candidate *batch, size_t count)
{
    size_t joined = mu_setup_remote_admit(admit->tool, &admit->offer, batch, count);

    if (joined == 0) {
        return;
    }
    if (admit->left > 0) {
        admit->left -= (int64_t)joined;
        admit->end_ms = admit->left > 0 ? admit->end_ms : 0;
        invitation_store(admit);
    } else {
        invitation_renew(admit, batch->channel);
    }
}

/* Serves one machine, or all that may use the code and come close together. */
static void
connections_serve(struct admit *admit)
{
    struct mu_setup_remote_candidate batch[MU_SETUP_REMOTE_BATCH_MAX];
    struct pollfd ready = {.fd = admit->socket, .events = POLLIN};
    int64_t end_ms = mu_clock_now().ms + HELLO_MS;
    size_t count = 0;

    do {
        count += joining_node_accept(admit, &batch[count]);
    } while ((int64_t)count < admit->left && count < MU_SETUP_REMOTE_BATCH_MAX &&
             admit->attempts < ATTEMPTS_MAX && mu_clock_now().ms < end_ms &&
             poll(&ready, 1, GATHER_MS) > 0);
    if (count > 0 && admit->is_remote) {
        remote_joins_serve(admit, batch, count);
    } else if (count > 0 && join_request_serve(admit, batch->channel, batch->hello)) {
        invitation_renew(admit, batch->channel);
    }
    for (size_t i = 0; i < count; i++) {
        json_decref(batch[i].hello);
        mu_setup_channel_free(batch[i].channel);
    }
}

static void
lock_holder_stop(int fd)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};

    if (fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK && lock.l_pid > 0) {
        (void)kill(lock.l_pid, SIGTERM);
    }
}

/* Only one process may admit nodes; a previous one is asked to exit. */
static int
lock_take(void)
{
    int fd = open(lock_path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

    for (int i = 0; i < LOCK_TRIES && fd >= 0; i++) {
        struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};

        if (fcntl(fd, F_SETLK, &lock) == 0) {
            return 0;
        }
        lock_holder_stop(fd);
        (void)usleep(PAUSE_US);
    }
    return -EBUSY;
}

void
mu_setup_admit_stop(void)
{
    int fd = open(lock_path, O_RDWR | O_CLOEXEC);

    if (fd >= 0) {
        lock_holder_stop(fd);
        (void)close(fd);
    }
}

static void
serve(struct admit *admit)
{
    openlog("muster-setup", LOG_PID, LOG_DAEMON);
    while (!mu_setup_machine_is_interrupted() && admit->attempts < ATTEMPTS_MAX &&
           mu_clock_now().ms < admit->end_ms) {
        struct pollfd ready = {.fd = admit->socket, .events = POLLIN};
        int64_t left_ms = admit->end_ms - mu_clock_now().ms;

        if (poll(&ready, 1,
                 left_ms < 0               ? 0
                 : left_ms > CLOCK_POLL_MS ? CLOCK_POLL_MS
                                           : (int)left_ms) <= 0) {
            continue;
        }
        connections_serve(admit);
    }
    (void)unlink(invitation_path);
    syslog(LOG_INFO, "no longer accepting requests to join the cluster");
}

/* The parent returns when the child listens; its exit code is then the answer. */
static int
background_start(struct admit *admit)
{
    struct mu_tool *tool = admit->tool;
    int pipes[2];
    char word = 0;
    pid_t child;

    if (pipe2(pipes, O_CLOEXEC) < 0) {
        return mu_tool_fail(tool, "cannot create a pipe: too many open files");
    }
    child = mu_spawn_fork(&(struct mu_spawn_worker){.options = {MU_SPAWN_DETACHED}});
    if (child == 0) {
        (void)close(pipes[0]);
        admit->socket =
            lock_take() ? -EBUSY : mu_setup_channel_listen(admit->address, MU_SETUP_CHANNEL_PORT);
        if (admit->socket >= 0) {
            invitation_store(admit);
        }
        word = (char)(admit->socket < 0 ? -admit->socket : 0);
        (void)!write(pipes[1], &word, 1);
        (void)close(pipes[1]);
        if (admit->socket >= 0) {
            serve(admit);
        }
        _exit(0);
    }
    (void)close(pipes[1]);
    if (child < 0 || read(pipes[0], &word, 1) != 1 || word != 0) {
        (void)close(pipes[0]);
        if (word == EBUSY) {
            return mu_tool_fail(tool, "another machine is joining the cluster; "
                                      "try again when it has finished");
        }
        return mu_tool_fail(tool, "cannot listen on address %s, TCP port %d: %s", admit->address,
                            MU_SETUP_CHANNEL_PORT, strerror(word ? word : EAGAIN));
    }
    (void)close(pipes[0]);
    return MU_TOOL_OK;
}

/* Returns the invitation that stays valid for a while, a new reference; or null. */
static json_t *
invitation_load(void)
{
    struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};
    json_auto_t *invitation = json_load_file(invitation_path, 0, NULL);
    int fd = open(lock_path, O_RDWR | O_CLOEXEC);
    bool is_served = fd >= 0 && fcntl(fd, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;

    if (fd >= 0) {
        (void)close(fd);
    }
    return is_served && mu_field_number(invitation, "end_ms") > mu_clock_now().ms + REUSE_MS
               ? json_incref(invitation)
               : NULL;
}

static void
invitation_print(struct mu_tool *tool, const json_t *invitation)
{
    const char *what = "a node, run this command on the new node";
    long long left = mu_field_number(invitation, "left");
    long long open_ms = mu_field_number(invitation, "end_ms") - mu_clock_now().ms;

    if (mu_field_is_true(invitation, "guest")) {
        what = "the guest node, run this command inside it";
    } else if (left > 1) {
        what = mu_text_make(&tool->arena,
                            "up to %lld remote nodes, run this command on each of them", left);
    } else if (mu_field_is_true(invitation, "remote")) {
        what = "a remote node, run this command on the new node";
    }
    mu_setup_join_print_next(tool,
                             mu_text_make(&tool->arena, "To add %s within %lld minutes:", what,
                                          (open_ms + 59999) / 60000),
                             invitation);
}

void
mu_setup_admit_print(struct mu_tool *tool)
{
    json_auto_t *invitation = invitation_load();

    if (invitation && !mu_field_is_true(invitation, "remote")) {
        invitation_print(tool, invitation);
    } else {
        mu_output_line("To add a node, run \"muster cluster add\".");
    }
}

static int
invitation_open(struct admit admit, int64_t open_ms)
{
    struct mu_tool *tool = admit.tool;
    const struct mu_ringconf_node *node = NULL;
    struct mu_ringconf conf;
    json_t *status = NULL;
    int code = mu_live_status(tool, &status);

    if (code) {
        return code;
    }
    if (mu_local_settings_read_corosync(tool, &conf)) {
        const char *local = mu_field_text(json_object_get(status, "cluster"), "local");

        node = local ? mu_ringconf_find_node(&conf, local) : NULL;
    }
    json_decref(status);
    if (!node || !node->addresses[0]) {
        return mu_tool_fail(tool, MU_SETUP_CONF " has no nodelist entry with the "
                                                "name and address of this node");
    }
    if (admit.is_remote && mu_setup_remote_admit_prepare(
                               tool, conf.key_path ? conf.key_path : MU_SETUP_KEY, &admit.offer)) {
        return MU_TOOL_FAILED;
    }
    if (!admit.is_remote && access(conf.key_path ? conf.key_path : MU_SETUP_KEY, R_OK) < 0) {
        return mu_tool_fail(tool, MU_SETUP_KEY " not found or not readable; "
                                               "create the key with "
                                               "corosync-keygen, copy it to all "
                                               "nodes, and set crypto_cipher and "
                                               "crypto_hash in corosync.conf");
    }
    admit.address = node->addresses[0];
    admit.end_ms = mu_clock_now().ms + open_ms;
    if (join_code_generate(&admit)) {
        return mu_tool_fail(tool, "cannot generate random numbers for the join code");
    }
    code = background_start(&admit);
    if (!code) {
        json_auto_t *invitation = invitation_pack(&admit);

        mu_result_set_changed(tool, true);
        invitation_print(tool, invitation);
    }
    return code;
}

/* Keeps a code that was made with the same options, because it might be on its way to a machine. */
static int
admit_start(struct admit admit, int64_t open_ms)
{
    struct mu_tool *tool = admit.tool;
    json_auto_t *invitation = invitation_load();

    open_ms = open_ms > 0 ? open_ms : OPEN_MS;
    admit.options =
        mu_text_make(&tool->arena, "%lld %d %lld %s", (long long)open_ms, admit.is_remote,
                     (long long)admit.left, admit.offer.guest ? admit.offer.guest : "");
    if (!tool->is_forced && mu_field_text_equals(invitation, "options", admit.options)) {
        invitation_print(tool, invitation);
        return MU_TOOL_OK;
    }
    if (!tool->is_dry_run) {
        return invitation_open(admit, open_ms);
    }
    mu_result_set_changed(tool, true);
    mu_output_format("This node would accept join requests%s.\n",
                     admit.offer.guest ? " of one guest node"
                     : admit.is_remote ? " of remote nodes"
                                       : ", one machine at a time, each with its own join code");
    return MU_TOOL_OK;
}

int
mu_setup_admit_start(struct mu_tool *tool, int64_t open_ms)
{
    return admit_start((struct admit){.tool = tool}, open_ms);
}

static int
remote_admit_start(struct mu_tool *tool, int64_t open_ms)
{
    struct admit admit = {.tool = tool,
                          .is_remote = true,
                          .offer.guest = mu_arguments_text(tool, "--guest"),
                          .left = mu_arguments_number(tool, "--count", 0)};
    struct mu_setup_machine machine;
    int code = mu_setup_self_fencing_refuse_args(tool);

    if (code) {
        return code;
    }
    if (mu_arguments_has(tool, "--count") &&
        (admit.offer.guest || !mu_arguments_has(tool, "--remote"))) {
        return mu_tool_usage(tool, "--count requires --remote, and excludes --guest");
    }
    if (mu_arguments_has(tool, "--count") && (admit.left < 1 || admit.left > MU_NODES_COUNT_MAX)) {
        return mu_tool_usage(tool, "invalid value \"%s\" for --count: expected 1 to %d",
                             mu_arguments_text(tool, "--count"), MU_NODES_COUNT_MAX);
    }
    admit.left = admit.offer.guest ? 1 : admit.left;
    code = tool->is_dry_run ? MU_TOOL_OK : mu_setup_machine_inspect(tool, &machine);
    return code ? code : admit_start(admit, open_ms);
}

static int
secret_set(struct mu_tool *tool)
{
    bool is_printing = mu_arguments_has(tool, "--print-remote-secret");
    const char *option = is_printing                             ? "--print-remote-secret"
                         : mu_arguments_has(tool, "--no-secret") ? "--no-secret"
                                                                 : "--secret-file";
    bool has_secret = mu_arguments_has(tool, "--secret-file");
    struct mu_setup_machine machine;
    struct mu_tls_key key;
    int code;

    for (size_t i = 0; i < tool->given.count; i++) {
        const char *other = tool->given.items[i].option->name;

        if (strcmp(other, option) != 0 && !(is_printing && strcmp(other, "--secret-file") == 0) &&
            !mu_arguments_find_declaration(mu_arguments_common, other)) {
            return mu_tool_usage(tool, "cannot use %s together with %s", other, option);
        }
    }
    if (is_printing) {
        return mu_setup_secret_print_remote(tool);
    }
    code = has_secret ? mu_setup_secret_read(tool, &key, NULL) : MU_TOOL_OK;
    code = code ? code : mu_setup_machine_inspect(tool, &machine);
    if (code || !has_secret) {
        code = code ? code : mu_setup_secret_disable(tool);
        if (!code) {
            mu_output_format("This node %s no secret.\n",
                             tool->is_dry_run ? "would accept" : "accepts");
        }
        return code;
    }
    return mu_setup_machine_is_node(&machine)
               ? mu_setup_secret_enable(tool, &key)
               : mu_tool_fail(tool, "this machine is not a cluster node; run the command on one");
}

int
mu_setup_admit_run(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_setup_self_fencing self_fencing;
    struct mu_setup_machine machine;
    const char *span = mu_arguments_text(tool, "--for");
    int64_t open_ms = mu_arguments_number(tool, "--for", 0);
    int code;

    if (span && open_ms <= 0) {
        return mu_tool_usage(tool,
                             "invalid value \"%s\" for --for: expected a "
                             "duration such as 10min",
                             span);
    }
    if (argc > 0) {
        return mu_tool_usage(tool,
                             "unexpected argument \"%s\"; this command takes "
                             "no node name, because a new node joins under its "
                             "own host name",
                             argv[0]);
    }
    mu_result_set_changed(tool, false);
    if (mu_arguments_has(tool, "--secret-file") || mu_arguments_has(tool, "--no-secret") ||
        mu_arguments_has(tool, "--print-remote-secret")) {
        return secret_set(tool);
    }
    if (mu_arguments_has(tool, "--remote") || mu_arguments_has(tool, "--guest") ||
        mu_arguments_has(tool, "--count")) {
        return remote_admit_start(tool, open_ms);
    }
    if (access(MU_NODELIST_PROXMOX, F_OK) == 0) {
        return mu_tool_fail(tool, MU_NODELIST_PROXMOX_REFUSAL);
    }
    code = tool->is_dry_run ? MU_TOOL_OK : mu_setup_machine_inspect(tool, &machine);
    code = code ? code : mu_setup_self_fencing_read_args(tool, &self_fencing);
    if (!code && tool->is_dry_run) {
        code = mu_setup_admit_start(tool, open_ms);
        mu_setup_self_fencing_preview(tool, &self_fencing, NULL);
        return code;
    }
    code = code ? code : mu_setup_self_fencing_apply(tool, &self_fencing);
    return code ? code : mu_setup_admit_start(tool, open_ms);
}
