/* SPDX-License-Identifier: GPL-2.0-or-later */

/* Faults, the operator and the scheduler. A fault returns whether it was possible. */

#include "base/array.h"
#include "cts/pg/world.h"

static bool
process_kill(struct node *node)
{
    agent_kill(node);
    return true;
}

static bool
server_crash(struct node *node)
{
    server_stop(node);
    return true;
}

static bool
resource_restart(struct node *node)
{
    agent_kill(node);
    server_stop(node);
    node->is_expected = false;
    node->is_eligible = false;
    node->report = (struct mu_pg_report){0};
    cluster_read(node);
    return true;
}

static bool
clean_restart(struct node *node)
{
    server_shut_down(node);
    return resource_restart(node);
}

/* The supervisor does this within a term, in a rolling restart. */
static bool
primary_restart(struct node *node)
{
    const uint64_t term = node->server.term;

    if (node->server.role != MU_PG_PRIMARY || node->process.step.action != MU_PG_WAIT) {
        return false;
    }
    server_shut_down(node);
    server_start(node);
    node->server.term = term;
    return true;
}

/* A change that is visible but not durable is lost, and its writer gets no acknowledgment. */
static bool
record_revert(struct node *node)
{
    (void)node;
    world.record = world.durable;
    for (struct node *other = world.nodes; other < world.end; other++) {
        if (other->process.is_unconfirmed) {
            other->process.step.action = MU_PG_WAIT;
        }
        other->killed = (struct process){0};
        cluster_read(other);
    }
    return true;
}

static bool
power_cut(struct node *node)
{
    node->is_on = false;
    node->is_promotion_forced = false;
    return resource_restart(node);
}

static bool
power_cut_all(struct node *node)
{
    for (struct node *other = world.nodes; other < world.end; other++) {
        (void)power_cut(other);
    }
    return record_revert(node);
}

static bool
network_split(struct node *node)
{
    node->is_split = true;
    return true;
}

static bool
promotion_call(struct node *node)
{
    if (node->server.role == MU_PG_PRIMARY || node->process.is_promoting) {
        return false;
    }
    agent_kill(node);
    cluster_read(node);
    node->process.is_promoting = true;
    return true;
}

static bool
mode_change(struct node *node)
{
    (void)node;
    world.settings.is_async = !world.settings.is_async;
    return true;
}

/* A demotion also ends a quorum in this way. */
static bool
quorum_toggle(struct node *node)
{
    (void)node;
    world.settings.is_quorum = !world.settings.is_quorum;
    return true;
}

static bool
async_node_toggle(struct node *node)
{
    world.settings.async_nodes = world.settings.async_nodes ? 0 : node->bit;
    return true;
}

static bool
maintenance_toggle(struct node *node)
{
    (void)node;
    world.is_unmanaged = !world.is_unmanaged;
    return true;
}

static bool
commit_level_toggle(struct node *node)
{
    (void)node;
    world.is_commit_weak = !world.is_commit_weak;
    return true;
}

/* The operator leaves at least one database. */
static bool
data_replace(struct node *node, struct data data)
{
    bool has_other = false;

    for (struct node *other = world.nodes; other < world.end; other++) {
        has_other |= other != node && other->data.end && other->local.data < MU_PG_REWINDING &&
                     other->process.step.action != MU_PG_COPY &&
                     other->process.step.action != MU_PG_REWIND;
    }
    if (!has_other) {
        return false;
    }
    world.destroyed |= commits_get(node);
    world.altered |= node->bit;
    (void)resource_restart(node);
    node->data = data;
    return true;
}

static bool
data_wipe(struct node *node)
{
    return data_replace(node, (struct data){0});
}

static bool
data_swap(struct node *node)
{
    return data_replace(node, (struct data){.directory = MU_PG_DATABASE, .system_id = 1});
}

static bool
data_restore(struct node *node)
{
    return node->backup.end && node->backup.end->position < node->local.floor &&
           data_replace(node, node->backup);
}

static bool
machine_reinstall(struct node *node)
{
    if (!node->backup.end || !data_replace(node, node->backup)) {
        return false;
    }
    node->local = (struct mu_pg_local){0};
    return true;
}

static bool
manual_start(struct node *node)
{
    if (node->server.role != MU_PG_STOPPED || node->process.step.action != MU_PG_WAIT ||
        node->data.is_torn) {
        return false;
    }
    server_start(node);
    return true;
}

static bool
setting_edit(struct node *node)
{
    if (node->server.role != MU_PG_PRIMARY || node->process.step.action != MU_PG_WAIT) {
        return false;
    }
    node->data.awaited = (struct mu_pg_standbys){0};
    node->data.is_edited = true;
    world.was_redundant = false;
    return true;
}

static bool
manual_promote(struct node *node)
{
    if (node->server.role != MU_PG_STANDBY || node->process.step.action != MU_PG_WAIT) {
        return false;
    }
    server_promote(node, 0);
    world.altered |= node->bit;
    return random_below(2) || setting_edit(node);
}

static bool
record_delete(struct node *node)
{
    if (!is_online(node)) {
        return false;
    }
    world.record = (struct mu_pg_record){0};
    cluster_flush(node);
    return true;
}

static bool
start_force(struct node *node)
{
    world.durable = node->disk;
    (void)power_cut_all(node);
    world.generation++;
    node->is_on = true;
    node->is_split = false;
    cluster_read(node);
    return true;
}

static bool
promotion_force(struct node *node)
{
    node->is_promotion_forced = is_online(node) && node->data.system_id == SYSTEM_ID;
    world.altered |= node->bit;
    return node->is_promotion_forced;
}

enum { ORDINARY_COUNT = 13 };

static const struct {
    const char *name;
    bool (*inject)(struct node *node);
} faults[] = {
    {"kill the agent", process_kill},
    {"kill the server", server_crash},
    {"restart", resource_restart},
    {"clean restart", clean_restart},
    {"restart in place", primary_restart},
    {"change the quorum", quorum_toggle},
    {"change async_nodes", async_node_toggle},
    {"lose an unstored change", record_revert},
    {"power cut", power_cut},
    {"power cut of all", power_cut_all},
    {"split", network_split},
    {"promote without fencing", promotion_call},
    {"change the mode", mode_change},
    [ORDINARY_COUNT] = {"wipe", data_wipe},
    {"another database", data_swap},
    {"restore", data_restore},
    {"reinstall", machine_reinstall},
    {"maintenance", maintenance_toggle},
    {"change synchronous_commit", commit_level_toggle},
    {"start by hand", manual_start},
    {"promote by hand", manual_promote},
    {"edit the setting", setting_edit},
    {"delete the record", record_delete},
    {"forced start", start_force},
    {"forced promotion", promotion_force},
};

uint64_t
faults_find(const char *name)
{
    for (unsigned i = 0; i < MU_COUNT(faults); i++) {
        if (mu_text_equal(faults[i].name, name)) {
            return UINT64_C(1) << i;
        }
    }
    return 0;
}

/* Any ordinary faults, and 'intervention' or else at most one random kind. */
uint64_t
faults_choose(uint64_t intervention)
{
    const uint64_t ordinary = random_below(1U << ORDINARY_COUNT);
    const unsigned kind = ORDINARY_COUNT - 2 + random_below(MU_COUNT(faults) - ORDINARY_COUNT + 2);

    return ordinary | (intervention ? intervention : UINT64_C(1) << kind);
}

void
fault_inject(struct node *node, uint64_t kinds)
{
    const unsigned kind = random_below(MU_COUNT(faults));

    if ((kinds >> kind & 1) && node->is_on && faults[kind].inject(node)) {
        story_print(node, "%s: %s", kind < ORDINARY_COUNT ? "FAULT" : "OPERATOR",
                    faults[kind].name);
    }
}

void
fault_repair(struct node *node)
{
    if (world.is_calm && node->data.directory == MU_PG_DATABASE && !node->data.end) {
        node->data = (struct data){0};
    }
    if (is_online(node)) {
        return;
    }
    node->is_on = true;
    node->is_split = false;
    cluster_read(node);
    story_print(node, "joins");
}

void
scheduler_run(struct node *node)
{
    bool has_primary = false;

    if (!is_online(node) || world.is_unmanaged) {
        return;
    }
    if (node->server.role == MU_PG_PRIMARY
            ? node->report.phase == MU_PG_PHASE_UNAVAILABLE
            : node->server.role == MU_PG_STOPPED && node->is_expected) {
        story_print(node, "is recovered");
        (void)resource_restart(node);
    }
    for (struct node *other = world.nodes; other < world.end; other++) {
        has_primary |= is_online(other) &&
                       (other->server.role == MU_PG_PRIMARY || other->process.is_promoting);
    }
    if (!has_primary && node->is_eligible) {
        (void)promotion_call(node);
    }
}
