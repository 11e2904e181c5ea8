/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "whatif/finding_lease.h"

#include <string.h>

#include "base/seconds.h"
#include "base/text.h"
#include "whatif/fenceable.h"
#include "whatif/rooms.h"

static void
node_check(const struct mu_leases *leases, uint32_t node, struct mu_diagnostics *findings)
{
    const struct mu_fenceable means = {.snapshot = leases->snapshot, .leases = leases};
    const struct mu_lease_status *status = &leases->nodes[node].status;
    const char *name = leases->snapshot->status->nodes[node].name;
    const char *fault = mu_leases_explain_unfenceable(leases, node, findings->arena);
    bool is_fenceable = mu_fenceable_can_fence_node(&means, node, findings->arena);

    if (status->state == MU_LEASE_LAPSED) {
        mu_finding_add(findings, MU_SEVERITY_ERROR, name,
                       "run \"journalctl -u muster-guard\" on the node",
                       "the node has no lease and cannot start resources: %s", status->problem);
    } else if (fault && !mu_leases_is_last_voter(leases, node)) {
        mu_finding_add(findings, is_fenceable ? MU_SEVERITY_WARNING : MU_SEVERITY_ERROR, name,
                       is_fenceable
                           ? "until the cause is fixed, only a fence device can fence the node"
                           : "until the cause is fixed, its resources are not recovered if it "
                             "fails",
                       "if the node fails, the cluster cannot rely on self-fencing: %s", fault);
    }
}

void
mu_finding_lease_check_guards(const struct mu_leases *leases, struct mu_diagnostics *findings)
{
    const struct mu_leases_absences missing =
        mu_leases_list_missing_grants(leases, findings->arena);

    for (uint32_t i = 0; i < missing.count; i++) {
        const struct mu_leases_absence *one = &missing.items[i];

        mu_finding_add(findings, MU_SEVERITY_WARNING, one->node ? one->node : one->title,
                       one->remedy, "%s%s", one->node ? "muster-guard " : "", one->text);
    }
}

void
mu_finding_lease_check_watchdogs(const struct mu_leases *leases, struct mu_diagnostics *findings)
{
    for (uint32_t i = 0; i < leases->snapshot->status->nodes_count; i++) {
        const struct mu_status_node *node = &leases->snapshot->status->nodes[i];
        struct mu_leases_advice advice = {0};

        if (leases->nodes[i].is_member || node->is_armed) {
            advice = mu_leases_advise_on_watchdog(mu_lease_read_status(node).timing,
                                                  mu_leases_get_times(leases, i).failover_ms,
                                                  findings->arena);
        }
        if (advice.text) {
            mu_finding_add(findings, MU_SEVERITY_NOTICE, node->name, advice.remedy, "%s",
                           advice.text);
        }
    }
}

void
mu_finding_lease_check_reports(const struct mu_leases *leases, struct mu_diagnostics *findings)
{
    bool has_third_voter = mu_guard_has_third_voter(leases->terms);

    mu_finding_lease_check_guards(leases, findings);
    /* A configuration without a status has no members, but can still lack a third voter. */
    for (uint32_t i = 0; i < leases->snapshot->status->nodes_count; i++) {
        if (leases->nodes[i].is_covered &&
            (leases->is_assumed ? !has_third_voter : leases->nodes[i].is_member)) {
            node_check(leases, i, findings);
        }
    }
}

/* A disk alone does not suggest two rooms: it is also the usual fence device of one. */
void
mu_finding_lease_check_rooms(const struct mu_leases *leases, bool has_quorum_device,
                             struct mu_diagnostics *findings)
{
    const struct mu_lease_policy *policy = &leases->policy;
    uint32_t count = leases->terms->voters_count - (policy->witness != NULL);
    const char *missing =
        mu_rooms_list_missing_requirements(findings->arena, policy, has_quorum_device);

    if (missing && mu_rooms_can_split_evenly(count) && (has_quorum_device || policy->witness)) {
        mu_finding_add(
            findings, MU_SEVERITY_WARNING, "self-fencing",
            mu_text_make(findings->arena, "add %s; see TWO ROOMS in muster-setup(7)", missing),
            "if %u of the %u nodes fail together, such as one of two rooms, the others "
            "can lose %s",
            count / 2, count,
            has_quorum_device ? "their leases and reset: a quorum device grants no lease"
                              : "quorum: a witness has no vote in Corosync");
    }
}

/* Returns the id of a resource that suggests storage which several nodes can write; or null. */
static const char *
shared_storage_find(const struct mu_config *config)
{
    static const char *const types[] = {"Filesystem", "LVM-activate", "LVM",
                                        "lvmlockd",   "controld",     "iscsi",
                                        "mdraid",     "Raid1",        "volume"};

    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *resource = &config->resources[i];

        for (size_t k = 0; k < sizeof(types) / sizeof(types[0]); k++) {
            if (resource->kind == MU_RESOURCE_PRIMITIVE && strcmp(resource->type, types[k]) == 0) {
                return resource->id;
            }
        }
    }
    return NULL;
}

static bool
needs_network(const struct mu_leases *leases)
{
    return leases->terms->disks_count == 0 &&
           mu_leases_get_times(leases, MU_CONFIG_NONE).outage_ms > 0;
}

void
mu_finding_lease_check_environment(const struct mu_leases *leases, struct mu_finding_site site,
                                   struct mu_diagnostics *findings)
{
    const char *storage = shared_storage_find(leases->snapshot->config);
    int64_t outage_ms = mu_leases_get_times(leases, MU_CONFIG_NONE).outage_ms;

    if (site.links_count == 1 && needs_network(leases)) {
        mu_finding_add(findings, MU_SEVERITY_WARNING, site.what,
                       "add a second link (muster cluster link add), or raise "
                       "self-fencing-outage",
                       "Corosync has only one link: if its switch fails for more than %s, every "
                       "armed node that runs resources resets",
                       mu_seconds_format(findings->arena, outage_ms));
    }
    if (site.is_virtual && storage) {
        mu_finding_add(findings, MU_SEVERITY_WARNING, site.what,
                       "if that storage is shared, fence with fence_scsi or with the agent of the "
                       "hypervisor instead of self-fencing",
                       "no lease covers a paused virtual machine: once resumed, it can write to "
                       "the storage of resource \"%s\" for some seconds after a failover",
                       storage);
    }
}

static void
host_check(const struct mu_machine *machine, struct mu_diagnostics *findings)
{
    const struct mu_machine_guard *guard = machine->guard;

    if (guard->is_off_at_boot) {
        mu_finding_add(findings, MU_SEVERITY_ERROR, machine->node, "systemctl unmask muster-guard",
                       "the unit muster-guard is masked: after a reboot, the node is not "
                       "armed and grants no leases");
    }
    if (guard->is_sbd_enabled) {
        mu_finding_add(findings, MU_SEVERITY_ERROR, machine->node, "systemctl disable sbd",
                       "the unit sbd is enabled: after a reboot, sbd has the watchdog and the "
                       "node is not armed");
    }
    if (guard->runtime_watchdog) {
        mu_finding_add(findings, MU_SEVERITY_WARNING, machine->node,
                       "set RuntimeWatchdogSec=0 in systemd-system.conf(5), or give muster-guard "
                       "another watchdog",
                       "systemd opens the watchdog (RuntimeWatchdogSec=%s): the node cannot be "
                       "armed with the same device",
                       guard->runtime_watchdog);
    }
    if (guard->has_kdump) {
        mu_finding_add(findings, MU_SEVERITY_NOTICE, machine->node,
                       "if you need crash dumps, make the crash kernel load the watchdog driver "
                       "and feed the watchdog",
                       "kdump is loaded: after a kernel panic, a hardware watchdog resets the "
                       "node before the dump is complete");
    }
}

static void
sbd_check(const struct mu_machine *machine, const struct mu_machine *first,
          struct mu_diagnostics *findings)
{
    const struct mu_machine_guard *guard = machine->guard;
    const char *path = guard->sbd_path ? guard->sbd_path : "/etc/default/sbd or /etc/sysconfig/sbd";
    const char *edit = mu_text_make(findings->arena, "edit %s", path);

    if (guard->sbd_problem) {
        mu_finding_add(findings, MU_SEVERITY_WARNING, machine->node, edit, "%s",
                       guard->sbd_problem);
    }
    for (uint32_t i = 0; i < guard->sbd_ignored_count; i++) {
        mu_finding_add(findings, MU_SEVERITY_NOTICE, machine->node,
                       mu_text_make(findings->arena, "remove the setting from %s", path), "%s",
                       guard->sbd_ignored[i]);
    }
    for (uint32_t i = 0; i < guard->sbd_settings_count; i++) {
        const struct mu_pair *own = &guard->sbd_settings[i];

        for (uint32_t k = 0; k < first->guard->sbd_settings_count; k++) {
            const struct mu_pair *other = &first->guard->sbd_settings[k];

            if (strcmp(own->name, other->name) == 0 && strcmp(own->value, other->value) != 0) {
                mu_finding_add(findings, MU_SEVERITY_WARNING, machine->node,
                               mu_text_make(findings->arena, "make %s the same on all nodes", path),
                               "%s is %s on this node, but %s on %s", own->name, own->value,
                               other->value, first->node);
            }
        }
    }
}

/* Returns whether the node's own guard is to be armed. */
static bool
should_node_be_armed(const struct mu_leases *leases, const char *name)
{
    for (uint32_t i = 0; i < leases->snapshot->status->nodes_count; i++) {
        if (mu_text_equal_or_null(leases->snapshot->status->nodes[i].name, name)) {
            return leases->nodes[i].is_covered && !leases->nodes[i].is_left_to_sbd;
        }
    }
    return false;
}

void
mu_finding_lease_check_machines(const struct mu_leases *leases, const struct mu_machine *machines,
                                uint32_t count, struct mu_diagnostics *findings)
{
    const struct mu_machine *first = NULL;

    for (uint32_t i = 0; i < count; i++) {
        const struct mu_machine *machine = &machines[i];

        if (!machine->guard || !should_node_be_armed(leases, machine->node)) {
            continue;
        }
        first = first ? first : machine;
        host_check(machine, findings);
        sbd_check(machine, first, findings);
        mu_finding_lease_check_environment(leases,
                                           (struct mu_finding_site){machine->node,
                                                                    machine->links_count,
                                                                    machine->guard->is_virtual},
                                           findings);
    }
}

bool
mu_finding_lease_is_single_link_risk(const struct mu_leases *leases,
                                     const struct mu_machine *machine)
{
    return leases && machine->guard && should_node_be_armed(leases, machine->node) &&
           needs_network(leases);
}
