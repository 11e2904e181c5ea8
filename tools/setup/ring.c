/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ring: the commands "cluster link", "max-pause" and "rotate-keys"; see muster-corosync(8). */

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/ip.h"
#include "base/seconds.h"
#include "doc/doc_query.h"
#include "model/ip_params.h"
#include "sys/clock.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/result.h"
#include "tools/common/cli/table.h"
#include "tools/common/client/client.h"
#include "tools/common/config/cib_edit.h"
#include "tools/common/host/local_settings.h"
#include "tools/setup/machine.h"
#include "tools/setup/members.h"
#include "tools/setup/ring_steps.h"
#include "tools/setup/setup.h"

#define RING_AUTO __attribute__((cleanup(mu_setup_ring_close)))

enum { REJOIN_MS = 60000, PAUSE_US = 400000 };

static const char *
link_state_name(const struct mu_ring_node *node, int link)
{
    if (node->presence != MU_RING_PRESENT) {
        return node->presence == MU_RING_DOWN ? "offline" : "unknown";
    }
    if (!node->running.addresses[link] ||
        !mu_text_equal_or_null(node->file.addresses[link], node->running.addresses[link])) {
        return "not loaded";
    }
    return node->faults[link] ? "faulty" : "up";
}

static void
links_print(const struct mu_setup_ring *ring)
{
    struct mu_tool *tool = ring->tool;
    struct mu_table table = mu_table_make(tool, 4);
    json_t *rows = json_array();

    mu_table_add_heading(&table, 0, (const char *[]){"LINK", "NODE", "ADDRESS", "STATE"});
    for (int link = 0; link < MU_RINGCONF_LINKS_COUNT_MAX; link++) {
        for (uint32_t i = 0; i < ring->change.nodes_count; i++) {
            const struct mu_ring_node *node = &ring->change.nodes[i];
            const char *listed = ring->summary.links.addresses[link];
            const char *address = mu_ringconf_get_address(
                &tool->arena, listed ? listed : node->running.addresses[link], i);
            const char *state = link_state_name(node, link);

            if (*address) {
                *mu_table_add(&table) = (struct mu_table_row){
                    .cells = {{.text = mu_text_make(&tool->arena, "%d", link)},
                              {.text = node->name},
                              {.text = address},
                              {.text = node->faults[link] ? mu_text_make(&tool->arena, "%s: %s",
                                                                         state, node->faults[link])
                                                          : state}}};
                (void)json_array_append_new(rows,
                                            json_pack("{s:i, s:s, s:s, s:s, s:s?}", "link", link,
                                                      "node", node->name, "address", address,
                                                      "state", state, "fault", node->faults[link]));
            }
        }
    }
    mu_result_add(tool, json_pack("{s:o}", "links", rows));
    if (!tool->is_collected) {
        mu_table_print(&table);
    }
}

static int
address_parse(struct mu_setup_ring *ring, const char *argument)
{
    struct mu_tool *tool = ring->tool;
    const char *sign = strchr(argument, '=');
    const char *name = mu_arena_strndup(&tool->arena, argument, strcspn(argument, "="));
    const struct mu_ringconf_node *node = MU_FIND(one, ring->conf.nodes, ring->conf.nodes_count,
                                                  mu_text_casecmp(one->name, name) == 0);
    struct mu_ip ip;

    if (!sign || !mu_ip_parse(sign + 1, &ip) || mu_ip_is_link_local(&ip)) {
        return mu_tool_usage(
            tool,
            "invalid argument \"%s\": expected NODE=ADDRESS, with an IP address that has no prefix length and is not link-local",
            argument);
    }
    if (!node) {
        return mu_tool_fail(
            tool, "node \"%s\" not found in corosync.conf; see \"muster cluster link\"", name);
    }
    if (ring->change.addresses[node - ring->conf.nodes]) {
        return mu_tool_usage(tool, "node \"%s\" is specified twice", name);
    }
    ring->change.addresses[node - ring->conf.nodes] =
        mu_arena_strdup(&tool->arena, mu_ip_format(&ip).text);
    return MU_TOOL_OK;
}

static bool
contains_address(const char *text, const char *address)
{
    const char *inner = strchr(address, ':') ? "0123456789abcdefABCDEF:" : "0123456789.";

    for (const char *at = text; text && *address && (at = strstr(at, address)); at++) {
        if ((at == text || !strchr(inner, at[-1])) && strspn(at + strlen(address), inner) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns the resource or other object of an nvpair whose value contains 'address', or null. */
static const struct mu_doc_element *
address_user_find(const struct mu_doc_element *pair, const char *address)
{
    return mu_doc_get(pair, "name") && contains_address(mu_doc_get(pair, "value"), address)
               ? mu_doc_parent(mu_doc_parent(pair))
               : NULL;
}

/* The node has such an address now, but loses it at the next failover. */
static int
service_address_refuse(const struct mu_tool *tool, const struct mu_doc *cib, const char *address)
{
    MU_DOC_FOREACH_IN_TREE(pair, mu_doc_root(cib))
    {
        const struct mu_doc_element *user = address_user_find(pair, address);

        if (user && mu_tool_is_one_of(mu_doc_get(pair, "name"), "ip ipv6addr") &&
            mu_ip_params_is_address_type(mu_doc_get_or(user, "type", "-"))) {
            return mu_tool_fail(
                tool,
                "address %s belongs to resource \"%s\", which can move; use a permanent address of the node",
                address, mu_doc_get(user, "id"));
        }
    }
    return MU_TOOL_OK;
}

static void
address_users_warn(const struct mu_tool *tool, const struct mu_doc *cib, const char *address)
{
    MU_DOC_FOREACH_IN_TREE(pair, mu_doc_root(cib))
    {
        const struct mu_doc_element *user = address_user_find(pair, address);

        if (user) {
            mu_tool_warn(
                tool,
                "parameter %s of \"%s\" still contains %s%s; before you delete that address, see FORMER ADDRESSES in muster-corosync(8)",
                mu_doc_get(pair, "name"), mu_doc_get_or(user, "id", "cluster"), address,
                mu_tool_is_one_of(mu_doc_get_or(user, "type", "-"), "postgresql pgsql")
                    ? ", and so might pg_hba.conf"
                    : "");
        }
    }
}

static bool
uses_address(const struct mu_ringconf_links *links, const char *address)
{
    return MU_ANY(list, links->addresses, MU_COUNT(links->addresses),
                  contains_address(*list, address));
}

static void
former_addresses_report(const struct mu_setup_ring *ring, const struct mu_doc *cib)
{
    const struct mu_ring_node *now = MU_FIND(node, ring->change.nodes, ring->change.nodes_count,
                                             node->presence == MU_RING_PRESENT);

    for (uint32_t i = 0; now && i < ring->conf.nodes_count; i++) {
        for (int k = 0; k < MU_RINGCONF_LINKS_COUNT_MAX; k++) {
            const char *address = ring->conf.nodes[i].addresses[k];

            /* A node keeps its name, by which fence devices select it. */
            if (address && !uses_address(&now->file, address) &&
                mu_text_casecmp(address, ring->conf.nodes[i].name) != 0) {
                address_users_warn(ring->tool, cib, address);
            }
        }
    }
}

/* 'advice' follows a change. */
static void
result_print(const struct mu_setup_ring *ring, const char *advice)
{
    const struct mu_tool *tool = ring->tool;

    for (uint32_t i = 0; i < ring->change.nodes_count; i++) {
        if (ring->change.nodes[i].presence == MU_RING_DOWN) {
            mu_tool_warn(
                tool,
                "node \"%s\" is offline, and might not rejoin until you copy corosync.conf and the authkey to it; see OFFLINE NODES in muster-corosync(8)",
                ring->change.nodes[i].name);
        }
    }
    if (!tool->is_quiet && !(ring->is_changed && tool->is_dry_run)) {
        mu_output_format("%s%s\n", ring->is_changed ? "done" : "nothing to change",
                         ring->is_changed ? advice : "");
    }
}

static int
link_change_run(struct mu_setup_ring *ring, int count, char **pairs)
{
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    int code = mu_cib_edit_open(ring->tool, false, &edit);

    for (int i = 0; !code && i < count; i++) {
        code = address_parse(ring, pairs[i]);
    }
    for (uint32_t i = 0; !code && i < ring->conf.nodes_count; i++) {
        if (ring->change.addresses[i]) {
            code = service_address_refuse(ring->tool, edit.doc, ring->change.addresses[i]);
        }
    }
    if (code) {
        return code;
    }
    code = mu_setup_ring_run_steps(ring);
    /* Also after a failure: the repeated command no longer finds the former addresses. */
    former_addresses_report(ring, edit.doc);
    if (!code) {
        result_print(
            ring,
            ring->change.goal == MU_RING_ADD_LINK
                ? ""
                : "; before you delete an address, see FORMER ADDRESSES in muster-corosync(8)");
    }
    return code;
}

int
mu_setup_link_run(struct mu_tool *tool, int argc, char **argv)
{
    RING_AUTO struct mu_setup_ring ring = {0};
    const char *verb = argc > 0 ? argv[0] : "list";
    const bool has_option = mu_arguments_has(tool, "--link");
    const bool is_removal = strcmp(verb, "remove") == 0;
    const bool is_list = strcmp(verb, "list") == 0;
    int64_t link = mu_arguments_number(tool, "--link", MU_RINGCONF_NO_LINK);
    int code;

    if (!mu_tool_is_one_of(verb, "list add change remove")) {
        return mu_tool_usage(
            tool, "unexpected argument \"%s\": expected list, add, change or remove", verb);
    }
    if (is_list && (argc > 1 || has_option)) {
        return mu_tool_usage(tool, "unexpected argument \"%s\"", argc > 1 ? argv[1] : "--link");
    }
    if ((is_removal &&
         (argc + has_option != 2 || (argc == 2 && mu_text_parse_int64(argv[1], &link) < 0))) ||
        ((is_removal || has_option) && (link < 0 || link >= MU_RINGCONF_LINKS_COUNT_MAX))) {
        return mu_tool_usage(tool, "expected one link number from 0 to %d",
                             MU_RINGCONF_LINKS_COUNT_MAX - 1);
    }
    code = mu_setup_ring_open(tool, &ring);
    if (code) {
        return code;
    }
    if (is_list) {
        links_print(&ring);
        return MU_TOOL_OK;
    }
    ring.change.link = (int)link;
    ring.change.goal = is_removal                 ? MU_RING_REMOVE_LINK
                       : strcmp(verb, "add") == 0 ? MU_RING_ADD_LINK
                                                  : MU_RING_CHANGE_ADDRESSES;
    return link_change_run(&ring, is_removal ? 0 : argc - 1, argv + 1);
}

int
mu_setup_max_pause_run(struct mu_tool *tool, int argc, char **argv)
{
    RING_AUTO struct mu_setup_ring ring = {0};
    struct mu_token_profile profile;
    int code;

    if (argc != 1 || !mu_token_profile_parse(argv[0], &profile)) {
        int64_t pause_ms;

        return argc == 1 && mu_text_parse_user_duration(argv[0], &pause_ms) == 0
                   ? mu_tool_fail(tool, "a pause of \"%s\" is not supported; specify 1s to 2min",
                                  argv[0])
                   : mu_tool_usage(
                         tool,
                         "expected one duration, or fast, normal or patient; \"muster check\" shows the current value");
    }
    code = mu_setup_ring_open(tool, &ring);
    ring.pause = argv[0];
    ring.change.goal = MU_RING_SET_TOKEN;
    ring.change.profile = profile;
    code = code ? code : mu_setup_ring_run_steps(&ring);
    if (!code) {
        const uint32_t lost_ms = mu_token_profile_detection_ms(&profile, ring.conf.nodes_count);

        result_print(
            &ring,
            mu_text_make(
                &tool->arena,
                "; a failover now takes at least %s; \"muster check\" shows whether another setting limits the pause",
                mu_seconds_format(&tool->arena, lost_ms)));
    }
    return code;
}

/* ---- A node that has booted with the wrong key of an unfinished rotation ---- */

struct key_file {
    const char *path;
    char *data;
    size_t size; /* 0 if it is missing. */
};

static struct key_file
key_file_read(struct mu_tool *tool, const struct mu_ringconf *conf, const char *suffix)
{
    struct key_file file = {.path = mu_text_make(&tool->arena, "%s%s",
                                                 conf->key_path ? conf->key_path : MU_SETUP_KEY,
                                                 suffix)};

    if (mu_tool_read_file(tool, file.path, &file.data, &file.size)) {
        file.size = 0;
    }
    return file;
}

static int
key_file_write(const struct mu_tool *tool, const char *path, const struct key_file *key)
{
    const int fd = open(path, O_RDONLY | O_CREAT | O_CLOEXEC, 0400); /* Saving keeps the mode. */

    if (fd >= 0) {
        (void)close(fd);
    }
    return mu_tool_save(tool, path, key->data, key->size);
}

static int
key_load(const struct mu_tool *tool, const char *path, const struct key_file *key)
{
    struct mu_errbuf err;
    const int code = key_file_write(tool, path, key);

    return !code && mu_setup_members_reload(&err) ? mu_tool_fail(tool, "%s", err.text) : code;
}

static bool
is_waiting(void)
{
    json_auto_t *status = mu_client_try_status();

    return mu_field_text(json_object_get(status, "cluster"), "waiting_for") != NULL;
}

static bool
is_alone(void)
{
    json_auto_t *counts = mu_client_try("counts");

    return json_array_size(json_object_get(json_object_get(counts, "corosync"), "members")) == 1;
}

/* Such a node has both keys, and cannot know which one the members run, so it tries the other one.
 * That is safe while it waits alone: it has started nothing, and its reload reaches no other node.
 */
static int
other_key_try(struct mu_tool *tool, bool *ret_is_tried)
{
    const int64_t end_ms = mu_clock_now().ms + mu_tool_timeout_ms(tool, REJOIN_MS);
    struct mu_ringconf conf = {0};
    const bool has_conf = mu_local_settings_read_corosync(tool, &conf);
    const struct key_file own = key_file_read(tool, &conf, "");
    const struct key_file next = key_file_read(tool, &conf, MU_RINGCONF_NEXT_KEY);
    const struct key_file former = key_file_read(tool, &conf, MU_RINGCONF_OLD_KEY);
    const bool is_installed =
        own.size > 0 && own.size == next.size && memcmp(own.data, next.data, own.size) == 0;
    const struct key_file *other = is_installed ? &former : &next;
    int code;

    *ret_is_tried = has_conf && own.size > 0 && other->size > 0 && is_waiting() && is_alone();
    if (!*ret_is_tried) {
        return MU_TOOL_OK;
    }
    mu_result_set_changed(tool, true);
    if (!tool->is_quiet) {
        mu_output_format("%srejoin with %s\n", tool->is_dry_run ? "would " : "", other->path);
        (void)fflush(stdout);
    }
    if (tool->is_dry_run) {
        return MU_TOOL_OK;
    }
    code = is_installed ? MU_TOOL_OK : key_file_write(tool, former.path, &own);
    code = code ? code : key_load(tool, own.path, other);
    while (!code && mu_clock_now().ms < end_ms && is_waiting()) {
        (void)usleep(PAUSE_US);
    }
    if (is_alone() && key_load(tool, own.path, &own) == MU_TOOL_OK && !code) {
        return mu_tool_fail(
            tool,
            "no node answers with either key of the unfinished rotation; start the other nodes, or see OFFLINE NODES in muster-corosync(8)");
    }
    return code;
}

int
mu_setup_rotate_keys_run(struct mu_tool *tool, int argc, char **argv)
{
    RING_AUTO struct mu_setup_ring ring = {0};
    const bool is_abort = mu_arguments_has(tool, "--abort");
    json_auto_t *status = NULL;
    const json_t *leases;
    bool is_tried = false;
    int code = other_key_try(tool, &is_tried);

    (void)argc;
    (void)argv;
    if (code || (is_tried && tool->is_dry_run)) {
        return code;
    }
    code = mu_setup_ring_open(tool, &ring);
    ring.is_changed = is_tried;
    mu_result_set_changed(tool, is_tried);
    code = code ? code : mu_client_get(tool, "status", &status);
    leases = json_object_get(json_object_get(status, "cluster"), "self_fencing");
    ring.witness = mu_field_text(json_object_get(leases, "witness"), "address");
    ring.change.has_witness = ring.witness != NULL;
    ring.change.goal = is_abort ? MU_RING_ABORT_ROTATION : MU_RING_ROTATE_KEYS;
    code = code ? code : mu_setup_ring_run_steps(&ring);
    if (!code) {
        result_print(
            &ring, is_abort ? ""
                   : ring.witness
                       ? "; delete the former key on the witness, and run \"muster cluster backup\""
                       : "; older backups have the former key, so run \"muster cluster backup\"");
    }
    return code;
}
