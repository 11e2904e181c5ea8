/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/site.h"

#include <string.h>

#include "base/text.h"
#include "guard/sbd_settings.h"
#include "model/votes.h"
#include "model/witness.h"

const struct mu_site *
mu_site_copy(struct mu_arena *arena, const struct mu_site *site)
{
    struct mu_site *copy = mu_arena_copy(arena, site, sizeof(*site));
    struct mu_site_node *nodes = mu_arena_new(arena, struct mu_site_node, site->nodes_count + 1);

    for (uint32_t i = 0; i < site->nodes_count; i++) {
        nodes[i] = site->nodes[i];
        nodes[i].name = mu_arena_strdup(arena, nodes[i].name);
    }
    for (uint32_t i = 0; i < site->disks_count; i++) {
        copy->disks[i] = mu_arena_strdup(arena, site->disks[i]);
    }
    copy->nodes = nodes;
    copy->fault = mu_arena_strdup(arena, site->fault);
    copy->sbd_fault = mu_arena_strdup(arena, site->sbd_fault);
    return copy;
}

/* A cluster that only sets self-fencing does not depend on a file that sbd has left behind. */
static bool
uses_sbd_settings(const struct mu_lease_policy *policy)
{
    return policy->disk_device != MU_CONFIG_NONE || policy->least_ms != 0;
}

static int64_t
tolerated_outage_ms(const struct mu_site *site, const struct mu_lease_policy *policy)
{
    int64_t least_ms = site->detection_ms;

    if (policy->outage_ms > 0) {
        return policy->outage_ms;
    }
    if (uses_sbd_settings(policy) && site->sbd_timeout_ms > least_ms) {
        least_ms = site->sbd_timeout_ms;
    }
    return mu_guard_default_outage_ms(least_ms);
}

static const char *
node_voters_add(struct mu_arena *arena, const struct mu_site *site, bool has_witness,
                struct mu_guard_terms *terms)
{
    struct mu_votes_node *nodes = mu_arena_new(arena, struct mu_votes_node, site->nodes_count + 1);
    const struct mu_votes votes = {.nodes = nodes,
                                   .nodes_count = site->nodes_count,
                                   .tie_breaker = MU_VOTES_TIE_LIST,
                                   .tie_ids = &site->tie_breaker_id,
                                   .tie_ids_count = site->tie_breaker_id != 0};

    for (uint32_t i = 0; i < site->nodes_count; i++) {
        nodes[i] = (struct mu_votes_node){.id = site->nodes[i].id, .votes = site->nodes[i].votes};
    }
    for (uint32_t i = 0; i < site->nodes_count; i++) {
        const struct mu_site_node *node = &site->nodes[i];
        struct mu_guard_voter *voter = &terms->voters[terms->voters_count++];

        if (node->id == MU_GUARD_WITNESS_ID) {
            return mu_text_make(arena, "the node ID %u is reserved; give node \"%s\" another one",
                                node->id, node->name);
        }
        if (node->addresses_count == 0) {
            return mu_text_make(arena,
                                "Corosync has no address of node \"%s\"; set its ring0_addr in "
                                "corosync.conf",
                                node->name);
        }
        *voter = (struct mu_guard_voter){.id = node->id,
                                         .weight = mu_votes_lease_weight(&votes, i, has_witness),
                                         .addresses_count = node->addresses_count};
        memcpy(voter->addresses, node->addresses, sizeof(voter->addresses));
        if (!mu_text_format(voter->name, sizeof(voter->name), "%s", node->name) &&
            terms->disks_count > 0) {
            return mu_text_make(arena,
                                "the name of node \"%s\" does not fit in a slot of an SBD disk; "
                                "use a name of at most %d characters",
                                node->name, MU_GUARD_NAME_SIZE - 1);
        }
    }
    return NULL;
}

static const char *
voter_name_by_address(const struct mu_guard_terms *terms, const struct mu_witness_address *address)
{
    for (uint32_t i = 0; i < terms->voters_count; i++) {
        for (uint32_t k = 0; k < terms->voters[i].addresses_count; k++) {
            if (memcmp(terms->voters[i].addresses[k].ip, address->ip, sizeof(address->ip)) == 0) {
                return terms->voters[i].name;
            }
        }
    }
    return NULL;
}

static const char *
witness_add(struct mu_arena *arena, const char *text, struct mu_guard_terms *terms)
{
    struct mu_guard_voter *voter = &terms->voters[terms->voters_count];
    struct mu_witness_address address;
    const char *fault = mu_witness_parse(text, &address);

    if (fault) {
        return mu_text_make(arena, "invalid self-fencing-witness: \"%s\" %s", text, fault);
    }
    if (voter_name_by_address(terms, &address)) {
        return mu_text_make(arena,
                            "self-fencing-witness is an address of node \"%s\"; run the witness "
                            "on a machine outside the cluster",
                            voter_name_by_address(terms, &address));
    }
    terms->voters_count++;
    *voter = (struct mu_guard_voter){.id = MU_GUARD_WITNESS_ID,
                                     .weight = MU_VOTES_WITNESS_WEIGHT,
                                     .name = "witness",
                                     .addresses[0].port = address.port,
                                     .addresses_count = 1};
    memcpy(voter->addresses[0].ip, address.ip, sizeof(address.ip));
    if (address.port == 0) {
        voter->addresses[0].port = MU_GUARD_PORT;
    }
    return NULL;
}

static const char *
disks_add(struct mu_arena *arena, const struct mu_site *site, const struct mu_lease_policy *policy,
          struct mu_guard_terms *terms)
{
    const char *const *disks = policy->disks_count > 0 ? policy->disks : site->disks;
    uint32_t count = policy->disks_count > 0 ? policy->disks_count : site->disks_count;

    if (policy->disk_device == MU_CONFIG_NONE) {
        return NULL;
    }
    if (count == 0) {
        return "the SBD fence device names no disk; set its parameter \"devices\", or SBD_DEVICE "
               "in /etc/default/sbd or /etc/sysconfig/sbd";
    }
    for (uint32_t i = 0; i < count; i++) {
        if (!mu_text_format(terms->disks[i], sizeof(terms->disks[i]), "%s", disks[i])) {
            return mu_text_make(arena,
                                "the path of the SBD disk \"%.40s...\" is too long; use one of at "
                                "most %d characters",
                                disks[i], MU_GUARD_PATH_SIZE - 1);
        }
    }
    terms->disks_count = count;
    return NULL;
}

static const char *
arming_obstacle_find(const struct mu_site *site, const struct mu_lease_policy *policy)
{
    if (site->is_sbd_running) {
        return "the daemon sbd runs on this node; to use leases instead, see \"muster cluster "
               "adopt\"";
    }
    if (site->fault) {
        return site->fault;
    }
    if (site->sbd_fault && uses_sbd_settings(policy)) {
        return site->sbd_fault;
    }
    if (site->is_last_man_standing && policy->disk_device == MU_CONFIG_NONE) {
        return "last_man_standing keeps a minority quorate, but a minority has no lease; remove "
               "it from corosync.conf, or add an SBD disk";
    }
    return tolerated_outage_ms(site, policy) > MU_GUARD_OUTAGE_MS_MAX
               ? "the outage to survive is longer than 1 h; set self-fencing-outage"
               : NULL;
}

const char *
mu_site_make_lease_terms(struct mu_arena *arena, const struct mu_site *site,
                         const struct mu_lease_policy *policy, uint32_t self_id,
                         struct mu_guard_terms *ret_terms)
{
    const char *fault = arming_obstacle_find(site, policy);

    memset(ret_terms, 0, sizeof(*ret_terms));
    ret_terms->self_id = self_id;
    ret_terms->cluster = site->cluster;
    ret_terms->key = site->key;
    ret_terms->outage_ms = tolerated_outage_ms(site, policy);
    if (!fault) {
        fault = disks_add(arena, site, policy, ret_terms);
    }
    if (!fault) {
        fault = node_voters_add(arena, site, policy->witness != NULL, ret_terms);
    }
    if (!fault && policy->witness) {
        fault = witness_add(arena, policy->witness, ret_terms);
    }
    if (!fault && mu_guard_find_voter(ret_terms, self_id) < 0) {
        fault = "this node is not in the nodelist of corosync.conf; add it";
    }
    if (fault) {
        memset(ret_terms, 0, sizeof(*ret_terms));
    }
    return fault;
}

int64_t
mu_site_min_fencing_ms(const struct mu_site *site, const struct mu_lease_policy *policy)
{
    if (policy->least_ms >= 0) {
        return policy->least_ms;
    }
    return 2 * (site->sbd_timeout_ms > 0 ? site->sbd_timeout_ms : MU_SBD_WATCHDOG_MS_DEFAULT);
}
