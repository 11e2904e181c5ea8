/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "whatif/leases.h"

#include "base/seconds.h"
#include "base/text.h"
#include "base/value.h"
#include "base/vec.h"
#include "ring/remote_lease.h"

static const char witness_key[] = "witness";

/* Corosync reports no votes for an absent node, so those nodes share what is still expected. */
static struct mu_votes
absent_votes_fill(struct mu_arena *arena, const struct mu_votes *known)
{
    struct mu_votes votes = *known;
    struct mu_votes_node *nodes = mu_arena_new(arena, struct mu_votes_node, votes.nodes_count + 1);
    struct mu_votes_node *absent = NULL;
    uint32_t total = votes.device.votes;

    for (uint32_t i = 0; i < votes.nodes_count; i++) {
        nodes[i] = known->nodes[i];
        if (!nodes[i].is_member && nodes[i].votes == 0) {
            nodes[i].votes = 1;
            absent = &nodes[i];
        }
        total += nodes[i].votes;
    }
    if (absent && votes.expected > total) {
        absent->votes += votes.expected - total;
    }
    votes.nodes = nodes;
    return votes;
}

static struct mu_guard_terms *
terms_make(struct mu_arena *arena, const struct mu_votes *votes, bool has_witness)
{
    struct mu_guard_terms *terms = mu_arena_new(arena, struct mu_guard_terms, 1);

    for (uint32_t i = 0; i < votes->nodes_count && i < MU_MEMBERS_COUNT_MAX; i++) {
        terms->voters[i].id = votes->nodes[i].id;
        terms->voters[i].weight = mu_votes_lease_weight(votes, i, has_witness);
        terms->voters_count++;
    }
    if (has_witness) {
        terms->voters[terms->voters_count].id = MU_GUARD_WITNESS_ID;
        terms->voters[terms->voters_count++].weight = MU_VOTES_WITNESS_WEIGHT;
    }
    return terms;
}

static void
disk_add(struct mu_leases *leases, const char *path, struct mu_arena *arena)
{
    if (leases->arbiters_count < MU_LEASE_DISKS_MAX + (leases->policy.witness != NULL)) {
        leases->arbiters[leases->arbiters_count++] = (struct mu_leases_arbiter){
            .key = path, .address = path, .title = mu_text_make(arena, "SBD disk %s", path)};
    }
}

/* Disks that only the nodes' SBD settings name are known from the first report that has any. */
static void
disks_add(struct mu_leases *leases, struct mu_arena *arena)
{
    struct mu_absences disks = {0};

    for (uint32_t i = 0; i < leases->policy.disks_count; i++) {
        disk_add(leases, leases->policy.disks[i], arena);
    }
    for (uint32_t i = 0; leases->policy.disks_count == 0 && disks.count == 0 &&
                         i < leases->snapshot->status->nodes_count;
         i++) {
        if (leases->nodes[i].is_member) {
            disks = mu_lease_decode_list(arena, leases->nodes[i].status.disks);
        }
    }
    if (disks.count == 0 && leases->policy.disks_count == 0 && leases->is_assumed &&
        leases->policy.disk_device != MU_CONFIG_NONE) {
        disk_add(leases, "SBD_DEVICE", arena);
    }
    for (uint32_t i = 0; i < disks.count; i++) {
        disk_add(leases, disks.items[i].name, arena);
    }
}

/* Returns whether sbd has the disks, so that nothing is known about them. */
static bool
has_sbd(const struct mu_leases *leases)
{
    bool is_found = false;

    for (uint32_t i = 0; i < leases->snapshot->status->nodes_count; i++) {
        if (leases->nodes[i].is_member && leases->nodes[i].is_bound) {
            return false;
        }
        is_found |= leases->nodes[i].is_left_to_sbd;
    }
    return is_found;
}

static void
arbiters_add(struct mu_leases *leases, struct mu_arena *arena)
{
    bool is_known = false;

    if (leases->policy.witness) {
        leases->arbiters[leases->arbiters_count++] = (struct mu_leases_arbiter){
            .key = witness_key,
            .address = leases->policy.witness,
            .title = mu_text_make(arena, "witness %s", leases->policy.witness),
            .is_witness = true};
    }
    if (!has_sbd(leases)) {
        disks_add(leases, arena);
    }
    /* An unarmed node that misses nothing might have no guard at all. */
    for (uint32_t i = 0; i < leases->snapshot->status->nodes_count; i++) {
        const struct mu_leases_node *node = &leases->nodes[i];

        is_known |= node->is_member && (node->is_bound || node->missing.count > 0);
    }
    for (uint32_t i = 0; i < leases->arbiters_count; i++) {
        leases->arbiters[i].is_known = is_known;
    }
}

static struct mu_leases_node
node_read(struct mu_arena *arena, const struct mu_snapshot *snapshot, const struct mu_votes *votes,
          uint32_t index)
{
    const struct mu_status_node *node = &snapshot->status->nodes[index];
    const struct mu_params_context context = {
        .config = snapshot->config, .node = node, .now_ms = snapshot->now_ms};
    struct mu_leases_node result = {.status = mu_lease_read_status(node),
                                    .voter = mu_votes_find_node(votes, node->name),
                                    .is_member = node->is_member && node->join == MU_JOIN_MEMBER};

    if (node->is_remote) {
        /* It has no guard and no vote: its connection host grants its lease. */
        return (struct mu_leases_node){.status = mu_lease_read_status(&(struct mu_status_node){0}),
                                       .voter = MU_CONFIG_NONE};
    }
    result.missing = mu_lease_decode_list(arena, result.status.missing);
    result.silent_links = mu_lease_decode_list(arena, result.status.silent_links);
    result.voter = result.voter < MU_MEMBERS_COUNT_MAX ? result.voter : MU_CONFIG_NONE;
    result.is_covered = result.voter != MU_CONFIG_NONE && mu_lease_covers_node(arena, &context);
    result.is_voting = node->is_member || node->expected == MU_EXPECTED_DOWN;
    /* A node whose guard does not answer has no lease, and no times. */
    result.is_bound = result.status.state > MU_LEASE_UNARMED && result.status.wait_ms > 0;
    return result;
}

struct mu_leases *
mu_leases_make(struct mu_arena *arena, const struct mu_snapshot *snapshot,
               const struct mu_votes *votes)
{
    const struct mu_lease_policy policy =
        mu_lease_read_policy(arena, snapshot->config, snapshot->now_ms);
    uint32_t count = snapshot->status->nodes_count;
    struct mu_leases_node *nodes;
    struct mu_guard_terms *terms;
    struct mu_leases *leases;
    struct mu_votes all;

    if (!policy.is_on) {
        return NULL;
    }
    all = absent_votes_fill(arena, votes ? votes : mu_votes_make_default(arena, snapshot->status));
    nodes = mu_arena_new(arena, struct mu_leases_node, (size_t)count + 1);
    terms = terms_make(arena, &all, policy.witness != NULL);
    leases = mu_arena_new(arena, struct mu_leases, 1);
    *leases = (struct mu_leases){.snapshot = snapshot,
                                 .policy = policy,
                                 .terms = terms,
                                 .nodes = nodes,
                                 .failed = MU_CONFIG_NONE,
                                 .is_assumed = !votes};
    for (uint32_t i = 0; i < count; i++) {
        nodes[i] = node_read(arena, snapshot, &all, i);
        nodes[i].is_left_to_sbd =
            nodes[i].status.is_left_to_sbd && policy.disk_device != MU_CONFIG_NONE;
        leases->is_assumed &= nodes[i].status.state == MU_LEASE_UNKNOWN;
    }
    arbiters_add(leases, arena);
    terms->disks_count = leases->arbiters_count - (policy.witness != NULL);
    for (uint32_t i = 0; leases->is_assumed && i < count; i++) {
        nodes[i].is_bound = nodes[i].is_covered && mu_guard_has_third_voter(terms);
        nodes[i].is_voting = nodes[i].is_member;
    }
    return leases;
}

struct mu_leases *
mu_leases_copy_for_snapshot(struct mu_arena *arena, const struct mu_leases *before,
                            const struct mu_snapshot *after)
{
    struct mu_leases *leases = mu_arena_copy(arena, before, sizeof(*before));

    leases->snapshot = after;
    leases->nodes = mu_arena_new(arena, struct mu_leases_node, after->status->nodes_count + 1);
    for (uint32_t i = 0; i < after->status->nodes_count; i++) {
        leases->nodes[i] = before->nodes[i];
        if (before->nodes[i].is_member && !after->status->nodes[i].is_member) {
            leases->nodes[i].is_member = leases->nodes[i].is_voting = false;
        }
    }
    return leases;
}

/* The voters and disks that answer. */
struct reach {
    bool voters[MU_GUARD_VOTERS_MAX];
    uint32_t disks_count;
};

/* Returns what both nodes reach; they can be the same node. */
static struct reach
reachable_voters(const struct mu_leases *leases, uint32_t node, uint32_t other)
{
    const struct mu_status *status = leases->snapshot->status;
    const struct mu_absences first = leases->nodes[node].missing;
    const struct mu_absences second = leases->nodes[other].missing;
    struct reach reach = {.disks_count = 0};

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        const char *name = status->nodes[i].name;

        if (leases->nodes[i].voter != MU_CONFIG_NONE) {
            reach.voters[leases->nodes[i].voter] = leases->nodes[i].is_voting &&
                                                   !mu_lease_find_entry(first, name) &&
                                                   !mu_lease_find_entry(second, name);
        }
    }
    for (uint32_t i = 0; i < leases->arbiters_count; i++) {
        const struct mu_leases_arbiter *one = &leases->arbiters[i];

        if (i == leases->failed || mu_lease_find_entry(first, one->key) ||
            mu_lease_find_entry(second, one->key)) {
            continue;
        }
        reach.voters[leases->terms->voters_count - 1] |= one->is_witness;
        reach.disks_count += !one->is_witness;
    }
    return reach;
}

static bool
can_grant_lease(const struct mu_guard_terms *terms, const struct reach *reach)
{
    return mu_guard_is_majority(terms, reach->voters) ||
           (terms->disks_count > 0 &&
            reach->disks_count >= mu_guard_disks_needed_to_grant_lease(terms));
}

bool
mu_leases_would_be_granted(const struct mu_leases *leases, uint32_t node)
{
    const struct reach reach = reachable_voters(leases, node, node);

    return can_grant_lease(leases->terms, &reach);
}

/* The conditions are those of guard/revoker.c. */
static const char *
unprovable_expiry_explain(const struct mu_leases *leases, uint32_t prover, uint32_t target)
{
    struct reach shared = reachable_voters(leases, prover, target);
    struct reach own = reachable_voters(leases, prover, prover);

    shared.voters[leases->nodes[target].voter] = false;
    own.voters[leases->nodes[target].voter] = false;
    if (!shared.voters[leases->nodes[prover].voter] ||
        !mu_guard_blocks_majority(leases->terms, shared.voters)) {
        return "too few voters are left to confirm that its lease has expired";
    }
    if (shared.disks_count < mu_guard_disks_needed_to_prove_expiry(leases->terms)) {
        return "too few SBD disks are left to confirm that its lease has expired";
    }
    if (leases->nodes[prover].status.state == MU_LEASE_LAPSED ||
        (leases->nodes[prover].is_bound && !can_grant_lease(leases->terms, &own))) {
        return "no other node would keep its own lease";
    }
    return NULL;
}

static const char *
unarmed_explain(const struct mu_leases *leases, uint32_t node, struct mu_arena *arena)
{
    const struct mu_lease_status *status = &leases->nodes[node].status;

    if (status->state != MU_LEASE_UNKNOWN && !leases->nodes[node].is_bound) {
        return mu_text_make(arena, "it is not armed%s%s", *status->problem ? ": " : "",
                            status->problem);
    }
    if (status->state == MU_LEASE_DEGRADED) {
        return *status->problem ? status->problem : "the expiry of its lease cannot be confirmed";
    }
    if (status->state == MU_LEASE_UNKNOWN && !leases->is_assumed) {
        return "it has not reported whether it is armed";
    }
    return mu_guard_has_third_voter(leases->terms) ? NULL : MU_LEASES_NO_THIRD_VOTER;
}

/* The conditions are those of replica/apply_remote.c. */
bool
mu_leases_is_suspended(const struct mu_leases *leases, uint32_t node)
{
    const struct mu_snapshot *snapshot = leases->snapshot;
    struct mu_params_context context = {.config = snapshot->config, .now_ms = snapshot->now_ms};

    if (node == MU_CONFIG_NONE || !snapshot->status->nodes[node].is_remote) {
        return false;
    }
    context.node = &snapshot->status->nodes[node];
    context.resource = mu_config_find_resource(snapshot->config, context.node->name);
    return context.resource != MU_CONFIG_NONE &&
           (!mu_value_bool(mu_params_meta(&context, "is-managed", NULL), true) ||
            mu_value_bool(mu_params_meta(&context, "maintenance", NULL),
                          snapshot->config->options.maintenance_mode) ||
            mu_value_bool(mu_params_node_attribute(&context, "maintenance", NULL), false));
}

static const char *
remote_unfenceable_explain(const struct mu_leases *leases, uint32_t node, struct mu_arena *arena)
{
    const struct mu_snapshot *snapshot = leases->snapshot;
    const struct mu_params_context context = {.config = snapshot->config,
                                              .node = &snapshot->status->nodes[node],
                                              .now_ms = snapshot->now_ms};

    if (!mu_lease_covers_node(arena, &context)) {
        return "self-fencing does not apply to it";
    }
    if (mu_leases_is_suspended(leases, node)) {
        return MU_LEASES_SUSPENDED;
    }
    return context.node->is_armed || leases->is_assumed ? NULL : "it is not armed";
}

const char *
mu_leases_explain_unfenceable(const struct mu_leases *leases, uint32_t node, struct mu_arena *arena)
{
    const char *fault = leases->nodes[node].is_covered ? unarmed_explain(leases, node, arena)
                                                       : "self-fencing does not apply to it";

    if (leases->snapshot->status->nodes[node].is_remote) {
        return remote_unfenceable_explain(leases, node, arena);
    }
    if (leases->nodes[node].is_covered && leases->nodes[node].is_left_to_sbd) {
        return NULL;
    }
    if (fault) {
        return fault;
    }
    fault = "no other node is online";
    for (uint32_t i = 0; fault && i < leases->snapshot->status->nodes_count; i++) {
        if (i != node && leases->nodes[i].is_member && leases->nodes[i].voter != MU_CONFIG_NONE) {
            fault = unprovable_expiry_explain(leases, i, node);
        }
    }
    return fault;
}

bool
mu_leases_is_last_voter(const struct mu_leases *leases, uint32_t node)
{
    const struct mu_status *status = leases->snapshot->status;

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        if (i != node && leases->nodes[i].voter != MU_CONFIG_NONE &&
            (leases->nodes[i].is_member || status->nodes[i].expected != MU_EXPECTED_DOWN)) {
            return false;
        }
    }
    return true;
}

/* Fills in the cause and the text; returns false if no member misses 'key'. */
static bool
missing_grant_find(const struct mu_leases *leases, const char *key, struct mu_arena *arena,
                   struct mu_leases_absence *absence)
{
    const struct mu_status *status = leases->snapshot->status;
    struct mu_text_buffer names;

    mu_text_buffer_init(&names, arena);
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        const struct mu_leases_node *node = &leases->nodes[i];
        const struct mu_absence *found =
            mu_lease_find_entry(absence->is_of_link ? node->silent_links : node->missing, key);

        if (!found || !node->is_member) {
            continue;
        }
        mu_text_buffer_add(&names, "%s%s", names.length ? ", " : "", status->nodes[i].name);
        if (!absence->cause) {
            absence->cause = found->cause;
        }
    }
    if (names.data) {
        absence->text =
            mu_text_make(arena, "grants no lease to %s%s: %s", names.data,
                         absence->is_of_link ? " on one of its links" : "", absence->cause);
    }
    return names.data != NULL;
}

struct mu_leases_absences
mu_leases_list_missing_grants(const struct mu_leases *leases, struct mu_arena *arena)
{
    MU_VEC(struct mu_leases_absence) list = {0};

    for (uint32_t i = 0; i < leases->arbiters_count; i++) {
        struct mu_leases_absence one = {
            .title = leases->arbiters[i].title,
            .remedy = leases->arbiters[i].is_witness
                          ? "check the network, the firewall, the key (muster fence witness-key), "
                            "and the output of \"systemctl status muster-witness\" on the witness"
                          : "check the storage paths of these nodes; to read the disk, run: muster "
                            "fence disk list"};

        if (missing_grant_find(leases, leases->arbiters[i].key, arena, &one)) {
            *mu_vec_add(arena, &list) = one;
        }
    }
    for (uint32_t i = 0; i < leases->snapshot->status->nodes_count; i++) {
        struct mu_leases_absence one = {
            .title = "muster-guard",
            .node = leases->snapshot->status->nodes[i].name,
            .remedy = "check the firewall, Corosync's authkey, and the output of \"systemctl "
                      "status muster-guard\" on that node"};
        struct mu_leases_absence link = {
            .title = one.title,
            .node = one.node,
            .remedy = "open that port in both directions, or repair the link (corosync-cfgtool "
                      "-s); until then, a failure of the other links can reset the nodes",
            .is_of_link = true};

        if (leases->nodes[i].is_member && missing_grant_find(leases, one.node, arena, &one)) {
            *mu_vec_add(arena, &list) = one;
        } else if (leases->nodes[i].is_member &&
                   missing_grant_find(leases, one.node, arena, &link)) {
            *mu_vec_add(arena, &list) = link;
        }
    }
    return (struct mu_leases_absences){list.items, (uint32_t)list.count};
}

struct mu_leases_times
mu_leases_get_times(const struct mu_leases *leases, uint32_t node)
{
    struct mu_leases_times times = {0};

    if (node != MU_CONFIG_NONE && leases->snapshot->status->nodes[node].is_remote) {
        int64_t wait_ms = leases->snapshot->status->nodes[node].lease_wait_ms;
        /* A snapshot lacks the pause, so the executor publishes a lease that it has extended. */
        int64_t lease_ms = mu_lease_read_status(&leases->snapshot->status->nodes[node]).outage_ms;

        times.outage_ms = mu_remote_lease_length_ms(leases->policy.outage_ms, 0);
        if (lease_ms > times.outage_ms && lease_ms < wait_ms) {
            times.outage_ms = lease_ms;
        }
        times.failover_ms = mu_remote_lease_wait_ms(times.outage_ms, MU_REMOTE_LEASE_WATCHDOG_MS);
        times.failover_ms = wait_ms > times.failover_ms ? wait_ms : times.failover_ms;
        return times;
    }
    for (uint32_t i = 0; i < leases->snapshot->status->nodes_count; i++) {
        const struct mu_leases_node *one = &leases->nodes[i];
        int64_t outage_ms = leases->is_assumed ? leases->policy.outage_ms : one->status.outage_ms;
        int64_t wait_ms =
            leases->is_assumed ? mu_guard_fencing_wait_ms(outage_ms) : one->status.wait_ms;

        if (!one->is_bound || outage_ms == 0 ||
            (node == MU_CONFIG_NONE ? !one->is_member : node != i)) {
            continue;
        }
        wait_ms = leases->policy.least_ms > wait_ms ? leases->policy.least_ms : wait_ms;
        times.failover_ms = wait_ms > times.failover_ms ? wait_ms : times.failover_ms;
        if (times.outage_ms == 0 || outage_ms < times.outage_ms) {
            times.outage_ms = outage_ms;
        }
    }
    return times;
}

struct mu_leases_advice
mu_leases_advise_on_watchdog(enum mu_guard_timing timing, int64_t failover_ms,
                             struct mu_arena *arena)
{
    bool is_late = timing == MU_GUARD_TIMING_LATE;

    if (timing == MU_GUARD_TIMING_EXACT || failover_ms <= 0) {
        return (struct mu_leases_advice){0};
    }
    return (struct mu_leases_advice){
        mu_text_make(arena, "the watchdog %s, so a failover is slower and takes %s%s",
                     is_late ? "fired late in its test" : "is untested",
                     mu_seconds_format(arena, failover_ms),
                     is_late ? ""
                             : "; if the watchdog fails to reset a hung node, its resources "
                               "can run twice"),
        is_late ? "for a faster failover, set another \"watchdog\" in muster.conf, such as "
                  "i6300esb in a QEMU guest"
                : "drain the node, because the test resets it; then, from another node, run "
                  "\"muster fence check --watchdog NODE\" with the drained node's name"};
}
