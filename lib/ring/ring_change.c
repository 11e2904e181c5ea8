/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ring/ring_change.h"

#include <string.h>

#include "base/array.h"
#include "base/ip.h"
#include "base/text.h"
#include "base/value.h"
#include "model/names.h"

enum { LINKS = MU_RINGCONF_LINKS_COUNT_MAX, NO_LINK = MU_RINGCONF_NO_LINK };

struct view {
    struct mu_arena *arena;
    const struct mu_ring_change *change;
    const struct mu_ring_node *first; /* The first node that is present. */
};

/* The first present 'node' that meets 'condition', or null. */
#define FIND(view, condition) \
    MU_FIND(node, (view)->change->nodes, (view)->change->nodes_count, \
            node->presence == MU_RING_PRESENT && (condition))

static const struct mu_ring_step done = {.type = MU_RING_DONE};

static bool
differs(const char *a, const char *b)
{
    return !mu_text_equal_or_null(a, b);
}

MU_PRINTF(3, 4)
static struct mu_ring_step
step_make(const struct view *view, enum mu_ring_step_type type, const char *format, ...)
{
    struct mu_ring_step step = {.type = type};
    va_list args;

    va_start(args, format);
    step.text = mu_text_vmake(view->arena, format, args);
    va_end(args);
    return step;
}

static bool
has_setting(const struct view *view, const char *name, const char *fallback, const char *value)
{
    return !differs(mu_ringconf_get_setting(view->change->summary, name, fallback), value);
}

/* ---- Links ---- */

static bool
is_link_everywhere(const struct view *view, int link, const char *addresses)
{
    return !FIND(view, differs(node->file.addresses[link], addresses) ||
                           differs(node->running.addresses[link], addresses));
}

static bool
is_link_anywhere(const struct view *view, int link, const char *addresses)
{
    return FIND(view, !differs(node->file.addresses[link], addresses) ||
                          !differs(node->running.addresses[link], addresses)) != NULL;
}

static bool
is_link_in_all_files(const struct view *view, int link, const char *addresses)
{
    return !FIND(view, differs(node->file.addresses[link], addresses));
}

static const struct mu_ring_node *
faulty_node_find(const struct view *view, int link)
{
    return FIND(view, node->faults[link]);
}

static bool
is_link_uniform(const struct view *view, int link)
{
    return is_link_everywhere(view, link, view->first->file.addresses[link]);
}

/* Returns DONE if a link other than 'except' works, and still does after a reload or a reboot. */
static struct mu_ring_step
working_link_require(const struct view *view, int except)
{
    struct mu_ring_step step =
        step_make(view, MU_RING_REFUSE,
                  "the nodes would have no link in common; first run \"muster cluster link add\"");

    for (int link = 0; link < LINKS; link++) {
        const struct mu_ring_node *faulty = faulty_node_find(view, link);

        if (link == except || !view->first->file.addresses[link] || !is_link_uniform(view, link)) {
            continue;
        }
        if (!faulty) {
            return done;
        }
        step =
            step_make(view, MU_RING_WAIT, "no working link would remain: link %d of node \"%s\" %s",
                      link, faulty->name, faulty->faults[link]);
    }
    return step;
}

static const struct mu_ring_node *
edited_address_find(const struct view *view, int link)
{
    return FIND(view, node->file.addresses[link] && node->running.addresses[link] &&
                          differs(node->file.addresses[link], node->running.addresses[link]));
}

static struct mu_ring_step
reload_step(const struct view *view)
{
    const struct mu_ring_step obstacle = working_link_require(view, NO_LINK);

    for (int link = 0; link < LINKS; link++) {
        const struct mu_ring_node *edited = edited_address_find(view, link);

        if (edited) {
            return step_make(
                view, MU_RING_REFUSE,
                "Corosync cannot reload the edited addresses of link %d on node \"%s\"; use \"muster cluster link change\"",
                link, edited->name);
        }
    }
    return obstacle.type != MU_RING_DONE ? obstacle
                                         : step_make(view, MU_RING_RELOAD, "reload Corosync");
}

static struct mu_ring_step
link_step_make(const struct view *view, enum mu_ring_step_type type, struct mu_ringconf_link link)
{
    const char *kind = link.replaces == NO_LINK ? "link" : "temporary link";
    struct mu_ring_step step =
        link.addresses
            ? step_make(view, type, "%s %s %d: %s", type == MU_RING_PROBE_LINK ? "test" : "add",
                        kind, link.number, link.addresses)
            : step_make(view, type, "remove %s %d", kind, link.number);

    step.link = link;
    return step;
}

static struct mu_ring_step
link_remove_step(const struct view *view, struct mu_ringconf_link link)
{
    const struct mu_ring_step obstacle = working_link_require(view, link.number);

    link.addresses = NULL;
    if (FIND(view, node->file.addresses[link.number])) {
        return obstacle.type != MU_RING_DONE ? obstacle
                                             : link_step_make(view, MU_RING_WRITE_LINK, link);
    }
    return FIND(view, node->running.addresses[link.number]) ? reload_step(view) : done;
}

/* Returns DONE when 'link' works with its addresses. */
static struct mu_ring_step
link_set_step(const struct view *view, struct mu_ringconf_link link)
{
    const int at = link.number;
    const bool is_running = FIND(view, node->running.addresses[at]) != NULL;
    const struct mu_ring_node *faulty = faulty_node_find(view, at);

    if (FIND(view,
             node->running.addresses[at] && differs(node->running.addresses[at], link.addresses))) {
        return link_remove_step(view, link);
    }
    if (!is_link_in_all_files(view, at, link.addresses)) {
        /* A probe needs the link's port, so it is impossible once a node runs the link. */
        const bool needs_probe = differs(view->change->probed[at], link.addresses) && !is_running;

        return link_step_make(view, needs_probe ? MU_RING_PROBE_LINK : MU_RING_WRITE_LINK, link);
    }
    if (FIND(view, !node->running.addresses[at])) {
        return reload_step(view);
    }
    return faulty ? step_make(view, MU_RING_WAIT, "link %d of node \"%s\" %s", at, faulty->name,
                              faulty->faults[at])
                  : done;
}

/* A reload would also apply the differences in the links that the goal does not concern. */
static struct mu_ring_step
other_links_check(const struct view *view, int own, int temporary)
{
    for (int link = 0; link < LINKS; link++) {
        if (link != own && link != temporary && !is_link_uniform(view, link)) {
            return step_make(
                view, MU_RING_REFUSE,
                "link %d differs between the nodes, or from the running configuration; first add, change or remove that link with \"muster cluster link\"",
                link);
        }
    }
    return done;
}

static int
free_link_find(const struct view *view)
{
    for (int link = 0; link < LINKS; link++) {
        if (is_link_everywhere(view, link, NULL)) {
            return link;
        }
    }
    return NO_LINK;
}

static const char *
address_conflict_find(const struct mu_ip *ips, uint32_t last)
{
    if (MU_ANY(ip, ips, last, mu_ip_equal(ip, &ips[last]))) {
        return "another node would have it too";
    }
    return MU_ANY(ip, ips, last, ip->size > 0 && ip->size != ips[last].size)
               ? "a link cannot mix IPv4 and IPv6; specify one family for all nodes"
               : NULL;
}

/* Sets the addresses of 'link' to those of the goal, and otherwise to those of 'base'. */
static struct mu_ring_step
addresses_merge(const struct view *view, const char *base, struct mu_ringconf_link *link)
{
    const struct mu_ring_change *change = view->change;
    struct mu_ip *ips = mu_arena_new(view->arena, struct mu_ip, change->nodes_count);
    struct mu_text_buffer list = {.arena = view->arena};

    for (uint32_t i = 0; i < change->nodes_count; i++) {
        const char *name = change->nodes[i].name;
        const char *conflict;
        const char *address = change->addresses[i] ? change->addresses[i]
                                                   : mu_ringconf_get_address(view->arena, base, i);

        if (!*address) {
            return step_make(view, MU_RING_REFUSE,
                             "a link needs an address for every node; add %s=ADDRESS", name);
        }
        conflict = mu_ip_parse(address, &ips[i]) ? address_conflict_find(ips, i) : NULL;
        if (conflict) {
            return step_make(view, MU_RING_REFUSE, "invalid address %s for node \"%s\": %s",
                             address, name, conflict);
        }
        mu_text_buffer_add(&list, "%s%s", i > 0 ? "," : "", address);
    }
    link->addresses = list.data;
    return done;
}

static struct mu_ring_step
no_free_link_refuse(const struct view *view)
{
    return step_make(view, MU_RING_REFUSE,
                     "all %d link numbers are in use; first run \"muster cluster link remove\"",
                     LINKS);
}

static struct mu_ring_step
add_step(const struct view *view)
{
    struct mu_ringconf_link link = {.number = view->change->link, .replaces = NO_LINK};
    struct mu_ring_step step = addresses_merge(view, NULL, &link);

    if (step.type != MU_RING_DONE) {
        return step;
    }
    for (int at = 0; at < LINKS && link.number == NO_LINK; at++) {
        if (is_link_anywhere(view, at, link.addresses)) {
            link.number = at;
        }
    }
    link.number = link.number == NO_LINK ? free_link_find(view) : link.number;
    if (link.number == NO_LINK) {
        return no_free_link_refuse(view);
    }
    if (FIND(view, node->running.addresses[link.number] &&
                       differs(node->running.addresses[link.number], link.addresses))) {
        return step_make(
            view, MU_RING_REFUSE,
            "link %d already exists with other addresses; use \"muster cluster link change\"",
            link.number);
    }
    step = other_links_check(view, link.number, NO_LINK);
    return step.type != MU_RING_DONE ? step : link_set_step(view, link);
}

static struct mu_ring_step
remove_step(const struct view *view)
{
    const struct mu_ringconf_link link = {.number = view->change->link, .replaces = NO_LINK};
    const struct mu_ring_step step = other_links_check(view, link.number, NO_LINK);

    /* Corosync multiplies token_coefficient by the nodes of link 0. A pair can grow later. */
    if (link.number == 0 && !FIND(view, !node->file.addresses[0]) &&
        !has_setting(view, "totem.token_coefficient", NULL, "0")) {
        return step_make(
            view, MU_RING_REFUSE,
            "cannot remove link 0: Corosync would ignore token_coefficient, which extends its timeout; move the link with \"muster cluster link change --link 0 NODE=ADDRESS...\", and remove another one");
    }
    return step.type != MU_RING_DONE ? step : link_remove_step(view, link);
}

static int
only_link_find(const struct view *view)
{
    int found = NO_LINK;
    int count = 0;

    for (int link = 0; link < LINKS; link++) {
        if (view->first->file.addresses[link]) {
            found = link;
            count++;
        }
    }
    return count == 1 ? found : NO_LINK;
}

static struct mu_ring_step
replace_step(const struct view *view, struct mu_ringconf_link link, int spare)
{
    const struct mu_ringconf_link temporary = {spare, link.addresses, link.number};
    const struct mu_ring_node *edited = edited_address_find(view, link.number);
    struct mu_ring_step step = other_links_check(view, link.number, spare);

    if (step.type != MU_RING_DONE) {
        return step;
    }
    if (edited && !FIND(view, differs(node->running.addresses[link.number],
                                      edited->running.addresses[link.number]))) {
        link.addresses = edited->running.addresses[link.number];
        step = step_make(view, MU_RING_WRITE_LINK, "restore the running addresses of link %d",
                         link.number);
        step.link = link;
        return step;
    }
    if (!is_link_everywhere(view, link.number, link.addresses)) {
        if (spare == NO_LINK) {
            return no_free_link_refuse(view);
        }
        /* If the user has chosen other addresses meanwhile, the temporary link can be the only one.
         */
        if (!view->first->file.addresses[spare] || !is_link_uniform(view, spare) ||
            working_link_require(view, spare).type == MU_RING_DONE) {
            step = link_set_step(view, temporary);
        }
    }
    step = step.type != MU_RING_DONE ? step : link_set_step(view, link);
    return step.type != MU_RING_DONE || spare == NO_LINK ? step : link_remove_step(view, temporary);
}

/* The temporary link holds the addresses while the link itself is removed. */
static struct mu_ring_step
change_step(const struct view *view, const struct mu_ring_node *marked)
{
    const struct mu_ring_change *change = view->change;
    struct mu_ringconf_link link = {.number = marked ? marked->file.replaced : change->link,
                                    .replaces = NO_LINK};
    const char *base;
    struct mu_ring_step step;

    if (!marked && !MU_ANY(one, change->addresses, change->nodes_count, *one)) {
        return other_links_check(view, NO_LINK, NO_LINK);
    }
    link.number = link.number == NO_LINK ? only_link_find(view) : link.number;
    if (link.number == NO_LINK) {
        return step_make(view, MU_RING_REFUSE,
                         "the cluster has several links; select one with --link NUMBER");
    }
    base = marked ? marked->file.addresses[marked->file.temporary]
                  : view->first->running.addresses[link.number];
    if (!base) {
        return step_make(view, MU_RING_REFUSE, "link %d not found; see \"muster cluster link\"",
                         link.number);
    }
    step = addresses_merge(view, base, &link);
    return step.type != MU_RING_DONE
               ? step
               : replace_step(view, link, marked ? marked->file.temporary : free_link_find(view));
}

/* Returns whether all files have the same links, and a node does not run them yet. */
static bool
is_reload_due(const struct view *view)
{
    bool is_due = false;

    for (int link = 0; link < LINKS; link++) {
        if (!is_link_in_all_files(view, link, view->first->file.addresses[link])) {
            return false;
        }
        is_due = is_due || !is_link_uniform(view, link);
    }
    return is_due && reload_step(view).type != MU_RING_REFUSE;
}

static struct mu_ring_step
token_step(const struct view *view)
{
    const struct mu_ring_change *change = view->change;
    const char *wanted = mu_token_profile_format(view->arena, &change->profile);
    const struct mu_ring_node *old = FIND(view, !node->profile);
    const struct mu_ring_node *stale = FIND(view, node->unloaded || node->has_reload_failed);
    const int64_t least_ms = mu_token_profile_detection_ms(&change->profile, change->nodes_count) -
                             mu_token_profile_token_ms(&change->profile, change->nodes_count);
    const char *consensus = mu_ringconf_get_setting(change->summary, "totem.consensus", NULL);
    struct mu_ring_step step = other_links_check(view, NO_LINK, NO_LINK);

    if (step.type != MU_RING_DONE) {
        return step;
    }
    if (old) {
        return step_make(view, MU_RING_REFUSE,
                         "node \"%s\" runs a release before 0.5; first upgrade it", old->name);
    }
    if (mu_value_number(consensus, least_ms) < least_ms) {
        return step_make(
            view, MU_RING_REFUSE,
            "\"consensus: %s\" is too short for that token timeout; remove it from corosync.conf on all nodes, and run \"corosync-cfgtool -R\"",
            consensus);
    }
    if (!FIND(view, differs(node->profile, wanted))) {
        return stale ? reload_step(view) : done;
    }
    step = step_make(view, MU_RING_WRITE_TOKEN, "set %s", wanted);
    step.profile = wanted;
    return step;
}

static struct mu_ring_step
links_step(const struct view *view, const struct mu_ring_node *marked)
{
    const struct mu_ring_node *odd =
        FIND(view, (!node->is_key_unused && differs(node->key, view->first->key)) ||
                       (node->running_key && differs(node->key, node->running_key)));

    if (odd) {
        return step_make(
            view, MU_RING_REFUSE,
            "the key file of node \"%s\" differs from the running key or from that of another node; first run \"muster cluster rotate-keys\"",
            odd->name);
    }
    if (view->change->goal == MU_RING_SET_TOKEN) {
        return token_step(view);
    }
    if (FIND(view, node->has_reload_failed) &&
        other_links_check(view, NO_LINK, NO_LINK).type == MU_RING_DONE) {
        return reload_step(view);
    }
    if (view->change->goal == MU_RING_CHANGE_ADDRESSES) {
        /* Before the last reload, the mark of the temporary link is already gone. */
        return !marked && is_reload_due(view) ? reload_step(view) : change_step(view, marked);
    }
    return view->change->goal == MU_RING_ADD_LINK ? add_step(view) : remove_step(view);
}

/* ---- Keys ---- */

static const char *
installed_key_find(const struct view *view)
{
    const struct mu_ring_node *found =
        FIND(view, node->has_old_key && node->next_key && !differs(node->key, node->next_key));

    return found ? found->key : NULL;
}

static struct mu_ring_step
install_step(const struct view *view, const char *key)
{
    const struct mu_ring_node *lacking =
        FIND(view, differs(node->key, key) && differs(node->next_key, key));

    if (lacking) {
        return step_make(
            view, MU_RING_REFUSE,
            "node \"%s\" lacks the new key; copy authkey.next to it from another node, or use --abort",
            lacking->name);
    }
    return (struct mu_ring_step){
        .type = MU_RING_INSTALL_KEY, .text = "install the new key", .key = key};
}

static bool
has_crypto(const struct mu_ringconf_summary *summary, const char *name)
{
    const char *value = mu_ringconf_get_setting(summary, name, NULL);

    return value ? differs(value, "none")
                 : !differs(mu_ringconf_get_setting(summary, "totem.secauth", NULL), "on");
}

bool
mu_ring_change_uses_key_file(const struct mu_ringconf_summary *summary)
{
    return (has_crypto(summary, "totem.crypto_cipher") ||
            has_crypto(summary, "totem.crypto_hash")) &&
           (!summary->has_inline_key || mu_ringconf_get_setting(summary, "totem.keyfile", NULL));
}

/* Returns null if a node that boots without its peers stays passive; otherwise the remedy. */
static const char *
lone_node_remedy(const struct view *view)
{
    if (has_setting(view, "quorum.two_node", "0", "1") &&
        has_setting(view, "quorum.wait_for_all", "1", "0")) {
        return "remove \"wait_for_all: 0\" from corosync.conf on both nodes";
    }
    return view->change->ignores_quorum && view->change->nodes_count > 1
               ? "set no-quorum-policy to another value than ignore"
               : NULL;
}

static struct mu_ring_step
prepare_step(const struct view *view)
{
    const char *key = view->first->next_key;

    if (view->change->summary->has_inline_key) {
        return step_make(
            view, MU_RING_REFUSE,
            "the key is in corosync.conf; first replace totem.key with a key file on all nodes");
    }
    if (lone_node_remedy(view)) {
        return step_make(
            view, MU_RING_REFUSE,
            "a node that rebooted during the rotation would run the resources alone; first %s",
            lone_node_remedy(view));
    }
    if (!FIND(view, node->key || node->running_key)) {
        return step_make(
            view, MU_RING_REFUSE,
            "the cluster has no key file; create one with corosync-keygen, and copy it to all nodes");
    }
    if (!key || FIND(view, differs(node->next_key, key) || !differs(node->key, key))) {
        if (!has_crypto(view->change->summary, "totem.crypto_cipher")) {
            return step_make(
                view, MU_RING_REFUSE,
                "Corosync would send the new key unencrypted; set crypto_cipher, or supply the key as KEYS in muster-corosync(8) describes");
        }
        return step_make(view, MU_RING_STAGE_KEY, "send a new key to the nodes");
    }
    if (view->change->has_witness && differs(view->change->witness_key, key)) {
        return (struct mu_ring_step){
            .type = MU_RING_PROBE_WITNESS, .text = "test the new key on the witness", .key = key};
    }
    return install_step(view, key);
}

static struct mu_ring_step
rotate_step(const struct view *view)
{
    const struct mu_ring_step obstacle = other_links_check(view, NO_LINK, NO_LINK);
    const char *key = installed_key_find(view);

    if (view->change->is_rotated || obstacle.type != MU_RING_DONE) {
        return obstacle;
    }
    if (!key) {
        return prepare_step(view);
    }
    if (FIND(view, differs(node->key, key))) {
        return install_step(view, key);
    }
    if (FIND(view, differs(node->running_key, key))) {
        return step_make(view, MU_RING_RELOAD, "reload Corosync in maintenance mode");
    }
    if (view->change->has_remotes && !view->change->are_remotes_done) {
        return step_make(view, MU_RING_REKEY_REMOTES, "replace the keys of the remote nodes");
    }
    return step_make(view, MU_RING_CLEAN_KEYS, "delete the former key");
}

static struct mu_ring_step
abort_step(const struct view *view)
{
    const char *key = installed_key_find(view);

    if (key && (FIND(view, !differs(node->running_key, key)) || !FIND(view, node->running_key))) {
        return step_make(
            view, MU_RING_REFUSE,
            "the new key might already be in use; finish the rotation with \"muster cluster rotate-keys\"");
    }
    if (key) {
        return (struct mu_ring_step){
            .type = MU_RING_RESTORE_KEY, .text = "restore the former key", .key = key};
    }
    return FIND(view, node->next_key) ? step_make(view, MU_RING_CLEAN_KEYS, "delete the new key")
                                      : done;
}

/* ---- All goals ---- */

static struct mu_ring_step
goal_step(const struct view *view)
{
    const struct mu_ring_change *change = view->change;
    const struct mu_ring_node *marked = FIND(view, node->file.has_temporary);
    /* An interrupted change of the token timeout leaves such differences itself. */
    const bool is_token = change->goal == MU_RING_SET_TOKEN;
    const struct mu_ring_node *other =
        FIND(view, differs(node->settings, view->first->settings) &&
                       !(is_token && differs(node->profile, view->first->profile)));
    const struct mu_ring_node *stale =
        FIND(view, node->unloaded &&
                       !(is_token &&
                         mu_names_is_among(node->unloaded, "totem.token totem.token_coefficient")));

    if (other) {
        return step_make(
            view, MU_RING_REFUSE,
            "corosync.conf differs between nodes \"%s\" and \"%s\"; copy the correct file to all nodes, and run \"corosync-cfgtool -R\"",
            view->first->name, other->name);
    }
    if (stale) {
        return step_make(
            view, MU_RING_REFUSE,
            "%s in corosync.conf of node \"%s\" differs from the running value; undo that edit, or apply it with \"corosync-cfgtool -R\" or a restart",
            stale->unloaded, stale->name);
    }
    if (marked && (change->goal != MU_RING_CHANGE_ADDRESSES ||
                   (change->link != NO_LINK && change->link != marked->file.replaced))) {
        return step_make(
            view, MU_RING_REFUSE,
            "a change of link %d is unfinished; first run \"muster cluster link change\"",
            marked->file.replaced);
    }
    return change->goal == MU_RING_ROTATE_KEYS ? rotate_step(view) : links_step(view, marked);
}

struct mu_ring_step
mu_ring_change_next_step(struct mu_arena *arena, const struct mu_ring_change *change)
{
    struct view view = {.arena = arena, .change = change};
    const struct mu_ring_node *silent =
        MU_FIND(node, change->nodes, change->nodes_count, node->presence == MU_RING_SILENT);
    const struct mu_ring_node *down =
        MU_FIND(node, change->nodes, change->nodes_count, node->presence == MU_RING_DOWN);
    const struct mu_ring_node *pending = FIND(&view, node->is_lease_pending);
    struct mu_ring_step step;

    view.first = FIND(&view, true);
    if (silent || !view.first) {
        return step_make(
            &view, MU_RING_WAIT,
            "node \"%s\" does not respond, but might run Corosync; start musterd on it, or fence it",
            (silent ? silent : change->nodes)->name);
    }
    if (change->goal == MU_RING_ABORT_ROTATION) {
        return abort_step(&view);
    }
    step = goal_step(&view);
    /* Files that were written are loaded in any case: a node that reboots starts with them. */
    if (step.type == MU_RING_REFUSE || step.type == MU_RING_RELOAD ||
        (step.type == MU_RING_INSTALL_KEY && installed_key_find(&view))) {
        return step;
    }
    if (down && !change->is_forced && step.type != MU_RING_DONE) {
        return step_make(
            &view, MU_RING_REFUSE,
            "node \"%s\" is offline; start it, or see OFFLINE NODES in muster-corosync(8)",
            down->name);
    }
    if (down && lone_node_remedy(&view) && change->goal != MU_RING_ADD_LINK &&
        (step.type == MU_RING_PROBE_LINK || step.type == MU_RING_WRITE_LINK)) {
        return step_make(
            &view, MU_RING_REFUSE,
            "node \"%s\" is offline, and might run the resources alone with its outdated files; start it, or remove it from the cluster",
            down->name);
    }
    if (pending) {
        return step_make(
            &view, MU_RING_WAIT,
            "self-fencing on node \"%s\" has not adopted the running configuration; see \"muster status\"",
            pending->name);
    }
    return step;
}

static void
node_record_step(struct mu_ring_node *node, const struct mu_ring_step *step)
{
    const struct mu_ringconf_link *link = &step->link;

    if (step->type == MU_RING_WRITE_LINK) {
        node->file.addresses[link->number] = link->addresses;
        node->faults[link->number] = NULL;
        if (link->replaces != NO_LINK) {
            node->file.has_temporary = link->addresses != NULL;
            node->file.temporary = link->number;
            node->file.replaced = link->replaces;
        }
    } else if (step->type == MU_RING_WRITE_TOKEN) {
        node->profile = node->settings = step->profile;
        node->unloaded = "totem.token";
    } else if (step->type == MU_RING_RELOAD) {
        node->unloaded = NULL;
        node->running = node->file;
        node->has_reload_failed = false;
        node->running_key = node->key;
    } else if (step->type == MU_RING_STAGE_KEY) {
        node->next_key = "new";
    } else if (step->type == MU_RING_INSTALL_KEY) {
        node->key = step->key;
        node->has_old_key = true;
    } else if (step->type == MU_RING_RESTORE_KEY) {
        node->key = node->running_key;
    } else if (step->type == MU_RING_CLEAN_KEYS) {
        node->next_key = NULL;
    }
}

void
mu_ring_change_record_step(struct mu_ring_change *change, const struct mu_ring_step *step)
{
    if (step->type == MU_RING_PROBE_LINK) {
        change->probed[step->link.number] = step->link.addresses;
    } else if (step->type == MU_RING_PROBE_WITNESS) {
        change->witness_key = step->key;
    }
    change->are_remotes_done |= step->type == MU_RING_REKEY_REMOTES;
    change->is_rotated |= step->type == MU_RING_CLEAN_KEYS;
    for (uint32_t i = 0; i < change->nodes_count; i++) {
        node_record_step(&change->nodes[i], step);
    }
}
