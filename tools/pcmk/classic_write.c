/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Classic write: the sections of crm_mon in their order, and the short ones. */

#include "config.h"

#include <inttypes.h>
#include <string.h>

#include "model/names.h"
#include "tools/common/cli/field.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/classic_writer.h"
#include "tools/pcmk/hash_order.h"

static bool
has_section(const struct mu_classic_writer *writer, unsigned parts)
{
    return (writer->view.parts & parts) != 0;
}

static const char *
or_empty(const char *text)
{
    return text ? text : "";
}

static bool
is_mixed_version(const struct mu_classic *classic)
{
    const char *first = NULL;

    for (uint32_t i = 0; i < classic->snapshot->status->nodes_count; i++) {
        const char *features = mu_classic_feature_set(classic, i);

        if (first && features && strcmp(first, features) != 0) {
            return true;
        }
        first = first ? first : features;
    }
    return false;
}

static void
dc_write(const struct mu_classic_writer *writer)
{
    const struct mu_classic *classic = writer->classic;
    const struct mu_snapshot *snapshot = classic->snapshot;
    const char *version = mu_classic_property(classic, "dc-version");
    const struct mu_status_node *node;

    if (snapshot->coordinator == MU_CONFIG_NONE) {
        mu_classic_page_add_entry(writer->page, "Current DC: NONE", "current_dc",
                                  MU_XML_PAIRS("present", "false"));
        return;
    }
    node = &snapshot->status->nodes[snapshot->coordinator];
    version = !version && classic->origin.is_live ? "muster-" PACKAGE_VERSION : version;
    mu_classic_page_add_entry(
        writer->page,
        mu_text_make(writer->arena, "Current DC: %s (version %s) - %spartition %s quorum",
                     mu_classic_nodes_label(writer, snapshot->coordinator),
                     version ? version : "unknown",
                     is_mixed_version(classic) ? "MIXED-VERSION " : "",
                     snapshot->is_quorate ? "with" : "WITHOUT"),
        "current_dc",
        MU_XML_PAIRS("present", "true", "version", or_empty(version), "name", node->name, "id",
                     or_empty(node->id), "with_quorum", mu_classic_bool_text(snapshot->is_quorate),
                     "mixed_version", mu_classic_bool_text(is_mixed_version(classic))));
}

static void
times_write(const struct mu_classic_writer *writer)
{
    const struct mu_classic_origin *origin = &writer->classic->origin;
    const char *now = mu_classic_words_time(writer->arena, origin->now_ms);
    const char *changed = origin->changed_ms != 0
                              ? mu_classic_words_time(writer->arena, origin->changed_ms)
                              : or_empty(origin->changed);

    mu_classic_page_add_entry(writer->page, mu_text_make(writer->arena, "Last updated: %s", now),
                              "last_update", MU_XML_PAIRS("time", now));
    mu_classic_page_add_entry(writer->page,
                              mu_text_make(writer->arena, "Last change:  %s%s%s%s%s%s%s", changed,
                                           origin->user ? " by " : "", or_empty(origin->user),
                                           origin->client ? " via " : "", or_empty(origin->client),
                                           origin->node ? " on " : "", or_empty(origin->node)),
                              "last_change",
                              MU_XML_PAIRS("time", changed, "user", or_empty(origin->user),
                                           "client", or_empty(origin->client), "origin",
                                           or_empty(origin->node)));
}

static void
counts_write(const struct mu_classic_writer *writer)
{
    const struct mu_classic *classic = writer->classic;
    struct mu_arena *arena = writer->arena;
    unsigned nodes = mu_classic_nodes_count(classic);
    const char *disabled = mu_classic_number(arena, classic->disabled_count);
    const char *blocked = mu_classic_number(arena, classic->blocked_count);
    const char *flags[] = {
        classic->disabled_count > 0 ? mu_text_make(arena, "%s DISABLED", disabled) : NULL,
        classic->blocked_count > 0
            ? mu_text_make(arena, "%s BLOCKED from further action due to failure", blocked)
            : NULL};

    mu_classic_page_add_entry(
        writer->page, mu_text_make(arena, "%u node%s configured", nodes, nodes == 1 ? "" : "s"),
        "nodes_configured", MU_XML_PAIRS("number", mu_classic_number(arena, nodes)));
    mu_classic_page_add_entry(
        writer->page,
        mu_text_make(arena, "%" PRIu32 " resource instance%s configured%s",
                     classic->instances_count, classic->instances_count == 1 ? "" : "s",
                     mu_classic_words_flags(arena, flags, 2)),
        "resources_configured",
        MU_XML_PAIRS("number", mu_classic_number(arena, classic->instances_count), "disabled",
                     disabled, "blocked", blocked));
}

static void
options_write(const struct mu_classic_writer *writer)
{
    static const char *const policies[] = {
        [MU_QUORUM_STOP] = "Stop ALL resources",
        [MU_QUORUM_FREEZE] = "Freeze resources",
        [MU_QUORUM_IGNORE] = "Ignore",
        [MU_QUORUM_DEMOTE] = "Demote promotable resources and stop all other resources",
        [MU_QUORUM_FENCE] = "Suicide"};
    const struct mu_config_options *options = &writer->classic->snapshot->config->options;

    mu_classic_page_add_entry(writer->page,
                              options->fencing_enabled ? "STONITH of failed nodes enabled"
                                                       : "STONITH of failed nodes disabled",
                              NULL, NULL);
    mu_classic_page_add_entry(
        writer->page, options->symmetric_cluster ? "Cluster is symmetric" : "Cluster is asymmetric",
        NULL, NULL);
    mu_classic_page_add_entry(
        writer->page,
        mu_text_make(writer->arena, "No quorum policy: %s", policies[options->quorum_policy]),
        "cluster_options",
        MU_XML_PAIRS(
            "stonith-enabled", mu_classic_bool_text(options->fencing_enabled), "symmetric-cluster",
            mu_classic_bool_text(options->symmetric_cluster), "no-quorum-policy",
            options->quorum_policy == MU_QUORUM_FENCE
                ? mu_pcmk_dialect_choose("suicide", "fence")
                : mu_names_quorum_policy(options->quorum_policy),
            "maintenance-mode", mu_classic_bool_text(options->maintenance_mode),
            "stop-all-resources", mu_classic_bool_text(options->stop_all_resources),
            "stonith-timeout-ms", mu_classic_number(writer->arena, options->fencing_timeout_ms),
            "priority-fencing-delay-ms",
            mu_classic_number(writer->arena, options->priority_fencing_delay_ms)));
}

void
mu_classic_write_maintenance(const struct mu_classic *classic, struct mu_classic_page *page)
{
    const struct mu_config_options *options = &classic->snapshot->config->options;

    if (options->maintenance_mode) {
        mu_classic_page_add_raw_line(page,
                                     "\n              *** Resource management is DISABLED ***\n"
                                     "  The cluster will not attempt to start, stop or "
                                     "recover services");
    } else if (options->stop_all_resources) {
        mu_classic_page_add_raw_line(page, "\n    *** Resource management is DISABLED ***\n"
                                           "  The cluster will keep all resources stopped");
    }
    page->has_section |= options->maintenance_mode || options->stop_all_resources;
}

static void
summary_write(const struct mu_classic_writer *writer)
{
    const struct mu_classic *classic = writer->classic;
    const char *stack = mu_classic_property(classic, "cluster-infrastructure");

    stack = stack ? stack : classic->origin.is_live ? "corosync" : "unknown";
    mu_classic_page_open_section(writer->page, "Cluster Summary", "summary");
    if (has_section(writer, MU_CLASSIC_STACK)) {
        mu_classic_page_add_entry(writer->page, mu_text_make(writer->arena, "Stack: %s", stack),
                                  "stack", MU_XML_PAIRS("type", stack));
    }
    if (has_section(writer, MU_CLASSIC_DC)) {
        dc_write(writer);
    }
    if (has_section(writer, MU_CLASSIC_TIMES)) {
        times_write(writer);
    }
    if (has_section(writer, MU_CLASSIC_COUNTS)) {
        counts_write(writer);
    }
    if (has_section(writer, MU_CLASSIC_OPTIONS)) {
        options_write(writer);
    }
    (void)mu_classic_page_close_list(writer->page);
    if (has_section(writer, MU_CLASSIC_MAINTENANCE)) {
        mu_classic_write_maintenance(classic, writer->page);
    }
}

/* 'is_latest' is for the sections that list only the fencings in one state. */
static void
fence_write(const struct mu_classic_writer *writer, const json_t *fence, bool is_latest)
{
    const char *state = mu_classic_facts_fence_state(fence);
    const char *target = mu_field_text(fence, "target");
    const char *action = mu_field_text(fence, "action");
    const char *by = or_empty(mu_field_text(fence, "by"));
    const char *client = mu_field_text_or(fence, "client", "musterd");
    const char *origin = mu_field_text_or(fence, "origin", by);
    const char *end =
        strcmp(state, "pending") == 0
            ? NULL
            : mu_classic_words_time(writer->arena, mu_classic_facts_fence_time(fence));

    if (!target || !action) {
        return;
    }
    mu_classic_page_add_entry(
        writer->page,
        mu_text_make(writer->arena, "%s%s of %s%s%s for %s@%s%s %s%s%s",
                     mu_names_is_among(action, "on off") ? "turning " : "", action, target,
                     end && *by ? " by " : "", end ? by : "", client, origin,
                     is_latest ? " last" : "", state, end ? " at " : "", or_empty(end)),
        "fence_event",
        MU_XML_PAIRS("target", target, "action", action, "client", client, "origin", origin,
                     "status", strcmp(state, "successful") == 0 ? "success" : state, "exit-reason",
                     strcmp(state, "failed") == 0 ? mu_field_text(fence, "reason") : NULL,
                     "delegate", end ? by : NULL, "completed", end));
}

/* Writes the fencings in 'state', or all for null, and closes their list. */
static void
fences_write(const struct mu_classic_writer *writer, const char *state)
{
    mu_field_foreach_in(fence, writer->classic->origin.fencing)
    {
        const char *its = mu_classic_facts_fence_state(fence);

        if (its && (!state || strcmp(its, state) == 0)) {
            fence_write(writer, fence, state != NULL);
        }
    }
    (void)mu_classic_page_close_list(writer->page);
}

static void
fencing_write(const struct mu_classic_writer *writer)
{
    if (writer->is_xml) {
        mu_classic_page_open_list(writer->page, NULL, "fence_history", MU_XML_PAIRS("status", "0"));
        mu_classic_page_flush_headings(writer->page);
        fences_write(writer, NULL);
        return;
    }
    if (has_section(writer, MU_CLASSIC_FENCING_DONE)) {
        mu_classic_page_open_section(writer->page, "Fencing History", NULL);
        fences_write(writer, NULL);
        return;
    }
    if (has_section(writer, MU_CLASSIC_FENCING_FAILED)) {
        mu_classic_page_open_section(writer->page, "Failed Fencing Actions", NULL);
        fences_write(writer, "failed");
    }
    if (has_section(writer, MU_CLASSIC_FENCING_PENDING)) {
        mu_classic_page_open_section(writer->page, "Pending Fencing Actions", NULL);
        fences_write(writer, "pending");
    }
}

static void
ticket_write(const struct mu_classic_writer *writer, const struct mu_status_ticket *ticket,
             bool has_state)
{
    const char *state = ticket->is_granted ? "granted" : "revoked";
    const char *last = ticket->last_granted_s < 0
                           ? NULL
                           : mu_classic_words_time(writer->arena, ticket->last_granted_s * 1000);

    mu_classic_page_add_entry(
        writer->page,
        mu_text_make(writer->arena, "%s%s%s%s%s", ticket->id, mu_pcmk_dialect_choose(": ", "\t"),
                     state, ticket->is_standby ? " [standby]" : "",
                     last ? mu_text_make(writer->arena, " last-granted=\"%s\"", last) : ""),
        "ticket",
        MU_XML_PAIRS("id", ticket->id, "status", state, "standby",
                     mu_classic_bool_text(ticket->is_standby), "last-granted", last, "granted",
                     has_state && mu_pcmk_is_v3() ? mu_classic_bool_text(ticket->is_granted)
                                                  : NULL));
}

/* A ticket that only a constraint names counts as revoked. */
static void
tickets_write(const struct mu_classic_writer *writer)
{
    const struct mu_status *status = writer->classic->snapshot->status;
    const struct mu_config *config = writer->classic->snapshot->config;
    size_t max = (size_t)status->tickets_count + config->tickets_count;
    struct mu_pair *ids = mu_arena_new(writer->arena, struct mu_pair, max + 1);
    struct mu_index places;
    size_t count = 0;

    mu_index_init(&places, writer->arena);
    for (uint32_t i = 0; i < max; i++) {
        ids[count].name = i < status->tickets_count
                              ? status->tickets[i].id
                              : config->tickets[i - status->tickets_count].ticket;
        count += mu_index_add(&places, ids[count].name, i);
    }
    mu_pcmk_hash_order(writer->arena, ids, count);
    mu_classic_page_open_section(writer->page, "Tickets", "tickets");
    for (size_t i = 0; i < count; i++) {
        const struct mu_status_ticket revoked = {.id = ids[i].name, .last_granted_s = -1};
        uint32_t place = mu_index_find(&places, ids[i].name);

        ticket_write(writer, place < status->tickets_count ? &status->tickets[place] : &revoked,
                     place < status->tickets_count);
    }
    (void)mu_classic_page_close_list(writer->page);
}

static void
bans_write(const struct mu_classic_writer *writer)
{
    const struct mu_plan *plan = writer->classic->plan;
    const struct mu_config *config = writer->classic->snapshot->config;
    const char *prefix = or_empty(writer->view.ban_prefix);

    mu_classic_page_open_section(writer->page, "Negative Location Constraints", "bans");
    for (uint32_t i = 0; i < plan->bans_count; i++) {
        const struct mu_plan_ban *ban = &plan->bans[i];
        const char *resource = config->resources[ban->resource].id;
        const char *top = config->resources[mu_config_outermost(config, ban->resource)].id;

        if (strncmp(ban->id, prefix, strlen(prefix)) != 0 ||
            !(mu_classic_filter_has_id(writer, resource) ||
              mu_classic_filter_has_id(writer, top))) {
            continue;
        }
        mu_classic_page_add_entry(
            writer->page,
            mu_text_make(writer->arena, "%s\tprevents %s from running %son %s", ban->id, resource,
                         ban->is_promoted_only ? "in Promoted role " : "",
                         mu_classic_nodes_label(writer, ban->node)),
            "ban",
            MU_XML_PAIRS("id", ban->id, "resource", resource, "node",
                         mu_classic_node_name(writer->classic, ban->node), "weight",
                         mu_classic_number(writer->arena, ban->score), "promoted-only",
                         mu_classic_bool_text(ban->is_promoted_only), "master_only",
                         mu_classic_bool_text(ban->is_promoted_only)));
    }
    (void)mu_classic_page_close_list(writer->page);
}

void
mu_classic_write(const struct mu_classic *classic, const struct mu_classic_view *view,
                 struct mu_classic_page *page)
{
    static const struct {
        unsigned parts;
        void (*write)(const struct mu_classic_writer *writer);
    } sections[] = {
        {MU_CLASSIC_SUMMARY | MU_CLASSIC_OPTIONS, summary_write},
        {MU_CLASSIC_NODES, mu_classic_nodes_write},
        {MU_CLASSIC_RESOURCES, mu_classic_resources_write_section},
        {MU_CLASSIC_ATTRIBUTES, mu_classic_nodes_write_attributes},
        {MU_CLASSIC_OPERATIONS | MU_CLASSIC_FAILCOUNTS, mu_classic_history_write},
        {MU_CLASSIC_FAILURES, mu_classic_history_write_failures},
        {MU_CLASSIC_FENCING, fencing_write},
        {MU_CLASSIC_TICKETS, tickets_write},
        {MU_CLASSIC_BANS, bans_write},
    };
    struct mu_classic_writer writer = mu_classic_filter_init(classic, view, page);

    if (!classic->origin.is_live) {
        writer.view.parts &= ~(unsigned)MU_CLASSIC_FENCING;
    }
    for (size_t i = 0; i < sizeof(sections) / sizeof(sections[0]); i++) {
        if (has_section(&writer, sections[i].parts)) {
            sections[i].write(&writer);
        }
    }
}

/* The lack of a DC is shown whatever sections were chosen. */
static void
crm_mon_page_write(const struct mu_classic *classic, const struct mu_classic_view *view,
                   struct mu_classic_page *page)
{
    struct mu_classic_view shown = *view;

    shown.parts |= classic->snapshot->coordinator == MU_CONFIG_NONE ? MU_CLASSIC_DC : 0;
    mu_classic_write(classic, &shown, page);
}

void
mu_classic_text_write(const struct mu_classic *classic, const struct mu_classic_view *view,
                      struct mu_text_buffer *text)
{
    struct mu_classic_page page = {.text = text};

    if (classic->origin.is_live && (view->parts & MU_CLASSIC_SUMMARY)) {
        mu_text_buffer_add(text, "Status of pacemakerd: 'Pacemaker is running' (last updated %s)\n",
                           mu_classic_words_time(classic->arena, classic->origin.now_ms));
    }
    crm_mon_page_write(classic, view, &page);
}

void
mu_classic_xml_write(const struct mu_classic *classic, const struct mu_classic_view *view,
                     struct mu_text_buffer *text)
{
    struct mu_classic_page page = {.text = text, .form = MU_CLASSIC_XML};
    struct mu_classic_view shown = *view;

    shown.has_inactive = true;
    shown.has_timing = true;
    if (view->is_legacy_xml) {
        mu_classic_page_open_list(&page, NULL, "crm_mon", MU_XML_PAIRS("version", "2.1.5"));
    } else {
        mu_classic_page_open_list(&page, NULL, "pacemaker-result",
                                  MU_XML_PAIRS("api-version", mu_pcmk_dialect_get_api_version(),
                                               "request",
                                               view->request ? view->request : "crm_mon"));
    }
    mu_classic_page_flush_headings(&page);
    if (classic->origin.is_live) {
        mu_classic_page_add_entry(
            &page, NULL, "pacemakerd",
            MU_XML_PAIRS("sys_from", "pacemakerd", "state", "running", "last_updated",
                         mu_classic_words_utc(classic->arena, classic->origin.now_ms)));
    }
    crm_mon_page_write(classic, &shown, &page);
    if (!view->is_legacy_xml) {
        mu_classic_page_add_entry(&page, NULL, "status",
                                  MU_XML_PAIRS("code", "0", "message", "OK"));
    }
    (void)mu_classic_page_close_list(&page);
}

int
mu_classic_text_write_line(const struct mu_classic *classic, struct mu_text_buffer *text)
{
    const struct mu_snapshot *snapshot = classic->snapshot;
    unsigned online = 0;
    unsigned standby = 0;
    unsigned maintained = 0;
    bool is_bad = snapshot->coordinator == MU_CONFIG_NONE;
    struct mu_text_buffer bad;

    mu_text_buffer_init(&bad, classic->arena);
    if (is_bad) {
        mu_text_buffer_add(&bad, " No DC");
    }
    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const struct mu_plan_node *node = &classic->plan->nodes_before[i];

        if (node->is_standby && node->is_online) {
            standby++;
        } else if (node->is_in_maintenance && node->is_online) {
            maintained++;
        } else if (node->is_online) {
            online++;
        } else {
            mu_text_buffer_add(&bad, "%s offline node: %s",
                               strcmp(bad.data ? bad.data : "", " No DC") == 0 ? "," : "",
                               snapshot->status->nodes[i].name);
            is_bad = true;
        }
    }
    if (is_bad) {
        mu_text_buffer_add(text, "CLUSTER WARN:%s\n", bad.data);
        return 1;
    }
    mu_text_buffer_add(text, "CLUSTER OK: %u node%s online", online, online == 1 ? "" : "s");
    if (standby > 0) {
        mu_text_buffer_add(text, ", %u standby node%s", standby, standby == 1 ? "" : "s");
    }
    if (maintained > 0) {
        mu_text_buffer_add(text, ", %u maintenance node%s", maintained, maintained == 1 ? "" : "s");
    }
    mu_text_buffer_add(text, ", %" PRIu32 " resource instance%s configured\n",
                       classic->instances_count, classic->instances_count == 1 ? "" : "s");
    return 0;
}
