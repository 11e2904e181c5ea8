/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/corosync/ring_admin.h"

#include <corosync/cfg.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "api/node_query.h"
#include "base/array.h"
#include "base/field.h"
#include "base/panic.h"
#include "daemon/corosync/ring_files.h"
#include "daemon/corosync/ring_lock.h"
#include "daemon/corosync/ring_map.h"
#include "daemon/corosync/ring_probe.h"
#include "guard/terms.h"
#include "sys/spawn.h"
#include "sys/worker.h"

enum {
    ARENA_SIZE_MAX = 1 << 30,
    WAITING_COUNT_MAX = 2 * MU_MEMBERS_COUNT_MAX,
    KEY_SIZE_MIN = 128, /* The limits of knet. */
    KEY_SIZE_MAX = 4096,
    TEST_MS = 10000,
    EXIT_MS = 1000,
};

struct mu_ring_admin {
    struct mu_ring_admin_config config;
    struct mu_worker *worker; /* Null until the first query. */
    unsigned waiting_count;
    bool is_closed;
};

struct task {
    struct mu_worker_item work;
    struct mu_ring_admin *admin;
    const struct action *action;
    struct mu_arena arena;
    struct mu_effect_node_query query;
    struct mu_ring_admin_node node;
    json_t *request;
    json_t *reply;
    struct mu_ring_files files;
    cmap_handle_t cmap;
    struct mu_errbuf err;
};

/* Each function that takes a task and returns a string returns null, or the problem. */
struct action {
    const char *name;
    const char *(*run)(struct task *task);
    bool changes_key;
};

static bool
is_member(struct task *task, uint32_t id)
{
    char *status = NULL;
    bool is_joined;

    (void)mu_ring_map_get_string(
        task->cmap, mu_text_make(&task->arena, "runtime.members.%u.status", id), &status);
    is_joined = mu_text_equal_or_null(status, "joined");
    free(status);
    return is_joined;
}

static struct mu_ring_probe
probe_make(struct task *task, const char *addresses)
{
    const struct mu_ringconf *conf = &task->files.conf;
    struct mu_ring_probe probe = {
        .arena = &task->arena,
        .address = "",
        .peers = mu_arena_new(&task->arena, struct mu_ring_probe_peer, conf->nodes_count + 1)};

    for (uint32_t i = 0; i < conf->nodes_count; i++) {
        const char *address = mu_ringconf_get_address(&task->arena, addresses, i);

        if (conf->nodes[i].id == task->node.id) {
            probe.address = address;
        } else if (is_member(task, conf->nodes[i].id)) {
            probe.peers[probe.peers_count++] =
                (struct mu_ring_probe_peer){conf->nodes[i].name, address};
        }
    }
    return probe;
}

static const char *
link_fault_find(struct task *task, corosync_cfg_handle_t cfg, const json_t *link)
{
    struct corosync_cfg_node_status_v1 *status =
        mu_arena_new(&task->arena, struct corosync_cfg_node_status_v1, 1);
    const struct mu_ring_probe probe = probe_make(task, mu_field_text(link, "running"));

    for (uint32_t i = 0; i < probe.peers_count; i++) {
        const struct mu_ring_probe_peer *peer = &probe.peers[i];
        const uint32_t id = mu_ringconf_find_node(&task->files.conf, peer->name)->id;

        if (corosync_cfg_node_status_get(cfg, id, CFG_NODE_STATUS_V1, status) != CS_OK ||
            !status->link_status[mu_field_number(link, "link")].connected) {
            return mu_text_make(
                &task->arena,
                "is not connected to node \"%s\" at %s; check the network and the firewall",
                peer->name, peer->address);
        }
    }
    return task->node.is_armed ? mu_ring_probe_test_guards(&probe) : NULL;
}

static const char *
observe_run(struct task *task)
{
    const struct mu_ringconf *conf = &task->files.conf;
    corosync_cfg_handle_t cfg;
    int32_t status = CS_OK;
    json_t *members;
    json_t *link;
    size_t at;

    if (MU_RING_LOCKED(corosync_cfg_initialize(&cfg, NULL)) != CS_OK) {
        return "cannot connect to Corosync";
    }
    (void)json_object_update_new(task->reply,
                                 mu_ring_files_report(&task->arena, &task->files, task->cmap));
    json_array_foreach(json_object_get(task->reply, "links"), at, link)
    {
        if (mu_field_text(link, "running")) {
            mu_field_set(link, "fault", json_string(link_fault_find(task, cfg, link)));
        }
    }
    (void)MU_RING_LOCKED(corosync_cfg_finalize(cfg));
    members = json_array();
    for (uint32_t i = 0; i < conf->nodes_count; i++) {
        if (is_member(task, conf->nodes[i].id)) {
            (void)json_array_append_new(members, json_integer(conf->nodes[i].id));
        }
    }
    (void)cmap_get_int32(task->cmap, "config.reload_status", &status);
    mu_field_set(task->reply, "reload_failed", json_boolean(status != CS_OK));
    mu_field_set(task->reply, "profile",
                 json_string(mu_token_profile_format(&task->arena, &conf->pace)));
    mu_field_set(task->reply, "members", members);
    mu_field_set(task->reply, "armed", json_boolean(task->node.is_armed));
    mu_field_set(task->reply, "lease_pending", json_boolean(task->node.is_lease_pending));
    return NULL;
}

static const char *
file_write(struct task *task, const char *path, const void *data, size_t size)
{
    return mu_ring_files_write(&task->arena, path, (struct mu_span){data, size}, &task->err)
               ? task->err.text
               : NULL;
}

/* A file that only a reload accepts would keep the node out after its next boot. */
static const char *
conf_validate(struct task *task, const char *text)
{
    const char *path =
        mu_text_make(&task->arena, "%s/corosync.test", task->admin->config.state_directory);
    const struct mu_spawn spawn = {.argv = (const char *[]){"corosync", "-t", "-c", path, NULL},
                                   .options = {.resets_signals = true,
                                               .stdin_fd = MU_SPAWN_NULL,
                                               .stderr_fd = STDOUT_FILENO,
                                               .closes_fds = true}};
    const struct mu_spawn_limits limits = {
        .timeout_ms = TEST_MS, .size_max = 600, .is_truncated = true};
    const char *quiet = mu_text_make(
        &task->arena,
        "%s\nlogging {\nto_stderr: yes\nto_syslog: no\nto_logfile: no\ndebug: off\ntimestamp: off\nlogfile_priority: error\n}\n",
        text);
    const char *problem = file_write(task, path, quiet, strlen(quiet));
    struct mu_text_buffer output = {.arena = &task->arena};
    const int status = problem ? 0 : mu_spawn_capture(&spawn, &limits, &output);

    (void)unlink(path);
    if (status == 0) {
        return problem;
    }
    return mu_text_make(
        &task->arena, "fails \"corosync -t\" with the resulting corosync.conf: %s",
        status < 0
            ? strerror(-status)
            : mu_text_clean(&task->arena, output.data ? output.data : "no output", MU_TEXT_LINE));
}

/* Without ring0_addr, a starting Corosync finds its node only by name. If that fails, it takes the
 * last node of the list for itself. */
static bool
is_found_by_name(struct task *task)
{
    const struct mu_ringconf *conf = &task->files.conf;
    const struct mu_ringconf_node *own =
        MU_FIND(node, conf->nodes, conf->nodes_count, node->id == task->node.id);
    struct utsname host;

    if (!own || uname(&host) < 0) {
        return false;
    }
    return (strcspn(own->name, ".") == strcspn(host.nodename, ".") &&
            strncmp(own->name, host.nodename, strcspn(own->name, ".")) == 0) ||
           mu_ring_probe_has_address(&(struct mu_ring_probe){.address = own->name});
}

static const char *
conf_edit(struct task *task, char **ret_text)
{
    const struct mu_ringconf_link link = {.number = (int)mu_field_number(task->request, "link"),
                                          .addresses = mu_field_text(task->request, "addresses"),
                                          .replaces =
                                              (int)mu_field_number(task->request, "replaces")};

    if ((link.addresses ? link.replaces : link.number) == 0 && !is_found_by_name(task)) {
        return "has another host name, so Corosync identifies it only by link 0; add the node's name with its new address to /etc/hosts";
    }
    return mu_ringconf_set_link(&task->arena, task->files.text, &link, ret_text, &task->err)
               ? mu_text_make(&task->arena, "refuses the change: %s", task->err.text)
               : NULL;
}

static const char *
probe_run(struct task *task)
{
    const struct mu_ring_probe probe = probe_make(task, mu_field_text(task->request, "addresses"));
    const int link = (int)mu_field_number(task->request, "link");
    char *text = NULL;
    const char *problem = conf_edit(task, &text);

    if (!problem && !mu_ring_probe_has_address(&probe)) {
        return mu_text_make(
            &task->arena, "does not have the address %s; add it permanently to a network interface",
            probe.address);
    }
    if (!problem) {
        problem =
            mu_ring_probe_test_link(&probe, mu_ringconf_get_link_port(&task->arena, text, link));
        /* A node with any other problem sends nothing, and so causes this one on its peers. */
        mu_field_set(task->reply, "unanswered", json_boolean(problem));
    }
    if (!problem && task->node.is_armed) {
        problem = mu_ring_probe_test_guards(&probe);
    }
    return problem ? problem : conf_validate(task, text);
}

static const char *
link_run(struct task *task)
{
    char *text = NULL;
    const char *problem = conf_edit(task, &text);

    problem = problem ? problem : conf_validate(task, text);
    return problem || !text ? problem : file_write(task, MU_RING_FILES_CONF, text, strlen(text));
}

static const char *
token_run(struct task *task)
{
    struct mu_token_profile profile;
    const char *problem;
    const char *text;

    if (!mu_token_profile_parse(mu_field_text_or(task->request, "pause", ""), &profile)) {
        return "has received an invalid token timeout";
    }
    text = mu_ringconf_change_token_profile(&task->arena, task->files.text, &profile);
    problem = conf_validate(task, text);
    return problem ? problem : file_write(task, MU_RING_FILES_CONF, text, strlen(text));
}

static struct mu_span
key_read(struct task *task, const char *suffix)
{
    return mu_ring_files_read_key(&task->arena, &task->files, suffix);
}

static const char *
key_path_make(struct task *task, const char *suffix)
{
    return mu_text_make(&task->arena, "%s%s", task->files.key_path, suffix);
}

static const char *
key_write(struct task *task, const char *suffix, struct mu_span key)
{
    return file_write(task, key_path_make(task, suffix), key.data, key.size);
}

static const char *
file_delete(struct task *task, const char *path)
{
    return unlink(path) == 0 || errno == ENOENT
               ? NULL
               : mu_text_make(&task->arena, "cannot delete \"%s\": %s", path, strerror(errno));
}

static bool
has_key(struct task *task, const char *suffix)
{
    return mu_field_text_equals(task->request, "key_id",
                                mu_ring_files_identify_key(&task->arena, key_read(task, suffix)));
}

static const char *
witness_run(struct task *task)
{
    return mu_ring_probe_test_witness(&task->arena, mu_field_text_or(task->request, "witness", ""),
                                      task->node.id,
                                      mu_guard_derive_key(key_read(task, MU_RINGCONF_NEXT_KEY)));
}

static const char *
stage_run(struct task *task)
{
    const char *hex = mu_field_text_or(task->request, "key", "");
    const size_t size = strspn(hex, "0123456789abcdef") / 2;
    unsigned char *key = mu_arena_new(&task->arena, unsigned char, size + 1);

    for (size_t i = 0; i < size; i++) {
        key[i] = (unsigned char)strtoul((char[]){hex[2 * i], hex[2 * i + 1], '\0'}, NULL, 16);
    }
    return key_write(task, MU_RINGCONF_NEXT_KEY, (struct mu_span){key, size});
}

/* A node whose reload failed would keep the former key, and be cut off. */
static const char *
install_run(struct task *task)
{
    const struct mu_span next = key_read(task, MU_RINGCONF_NEXT_KEY);
    const char *problem;

    if (has_key(task, "")) {
        return NULL;
    }
    if (!has_key(task, MU_RINGCONF_NEXT_KEY) || next.size < KEY_SIZE_MIN ||
        next.size > KEY_SIZE_MAX) {
        return mu_text_make(&task->arena,
                            "has an invalid \"%s\": expected the same %d to %d bytes on all nodes",
                            key_path_make(task, MU_RINGCONF_NEXT_KEY), KEY_SIZE_MIN, KEY_SIZE_MAX);
    }
    problem = conf_validate(task, mu_text_make(&task->arena, "%s\ntotem {\nkeyfile: %s\n}",
                                               task->files.text,
                                               key_path_make(task, MU_RINGCONF_NEXT_KEY)));
    problem = problem ? problem : key_write(task, MU_RINGCONF_OLD_KEY, key_read(task, ""));
    return problem ? problem : key_write(task, "", next);
}

static const char *
restore_run(struct task *task)
{
    const struct mu_span old = key_read(task, MU_RINGCONF_OLD_KEY);

    return has_key(task, "") && old.size > 0 ? key_write(task, "", old) : NULL;
}

/* The next key goes before the former one, or a finished rotation would look like a new one. */
static const char *
clean_run(struct task *task)
{
    const char *problem = NULL;

    if (mu_field_is_true(task->request, "revoke")) {
        problem = file_delete(task, mu_text_make(&task->arena, "%s/remote-secrets",
                                                 task->admin->config.state_directory));
    }
    problem = problem ? problem : file_delete(task, key_path_make(task, MU_RINGCONF_NEXT_KEY));
    return problem ? problem : file_delete(task, key_path_make(task, MU_RINGCONF_OLD_KEY));
}

static const struct action actions[] = {
    {"observe", observe_run, false}, {"probe", probe_run, false}, {"link", link_run, false},
    {"witness", witness_run, false}, {"stage", stage_run, false}, {"install", install_run, true},
    {"restore", restore_run, true},  {"clean", clean_run, true},  {"token", token_run, false},
};

static void
task_run(struct mu_worker_item *work)
{
    struct task *task = (struct task *)work;
    const char *problem = "cannot connect to Corosync";

    if (!task->action) {
        problem = "does not support this step; compare versions with \"muster version\"";
    } else if (task->action->run != observe_run && access(MU_NODELIST_PROXMOX, F_OK) == 0) {
        problem = "is managed by Proxmox VE; edit " MU_NODELIST_PROXMOX;
    } else if (MU_RING_LOCKED(cmap_initialize(&task->cmap)) == CS_OK) {
        mu_ring_files_read(&task->arena, &task->files);
        problem = task->action->run(task);
        (void)MU_RING_LOCKED(cmap_finalize(task->cmap));
    }
    if (problem) {
        mu_field_set(task->reply, "problem",
                     json_string(mu_text_clean(&task->arena, problem, MU_TEXT_LINE)));
    }
}

static void
key_save(const struct task *task)
{
    if (task->action && task->action->changes_key) {
        task->admin->config.save_key(task->admin->config.user);
    }
}

static void
task_finish(struct mu_worker_item *work)
{
    struct task *task = (struct task *)work;
    struct mu_ring_admin *admin = task->admin;
    char *text = json_dumps(task->reply, JSON_COMPACT);

    if (text && !admin->is_closed) {
        key_save(task);
        admin->config.reply(admin->config.user, &task->query, text);
    }
    admin->waiting_count--;
    free(text);
    json_decref(task->request);
    json_decref(task->reply);
    mu_arena_done(&task->arena);
    free(task);
}

struct mu_ring_admin *
mu_ring_admin_new(const struct mu_ring_admin_config *config)
{
    struct mu_ring_admin *admin = calloc(1, sizeof(*admin));

    mu_assert(admin);
    admin->config = *config;
    return admin;
}

void
mu_ring_admin_handle_query(struct mu_ring_admin *admin, const struct mu_effect_node_query *query,
                           const char *text, struct mu_ring_admin_node node)
{
    struct task *task;

    if (!admin->worker) {
        admin->worker = mu_worker_new(&(struct mu_worker_config){
            .loop = admin->config.loop, .is_on_demand = true, .has_large_stack = true});
    }
    task = admin->worker && admin->waiting_count < WAITING_COUNT_MAX ? malloc(sizeof(*task)) : NULL;
    if (!task) {
        return;
    }
    *task = (struct task){.work = {.run = task_run, .finish = task_finish},
                          .admin = admin,
                          .query.request = query->request,
                          .node = node,
                          .request = json_loads(text, 0, NULL),
                          .reply = json_object()};
    mu_arena_init(&task->arena, ARENA_SIZE_MAX);
    task->query.node = mu_arena_strdup(&task->arena, query->node);
    task->action = MU_FIND(one, actions, MU_COUNT(actions),
                           mu_field_text_equals(task->request, "action", one->name));
    key_save(task);
    admin->waiting_count++;
    if (!mu_worker_submit(admin->worker, &task->work)) {
        mu_field_set(task->reply, "problem", json_string("cannot start a thread"));
        task_finish(&task->work);
    }
}

void
mu_ring_admin_free(struct mu_ring_admin *admin)
{
    if (admin) {
        admin->is_closed = true;
        if (mu_worker_free(admin->worker, EXIT_MS)) {
            free(admin);
        }
    }
}
