/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Cluster: the cluster as a whole: its daemons, maintenance, tickets. */

#include <stdio.h>
#include <string.h>

#include "base/time.h"
#include "replica/ticket.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/live.h"
#include "tools/common/client/request.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/xml.h"
#include "tools/common/status/muster_status.h"
#include "tools/common/status/self_fencing_text.h"
#include "tools/common/status/status_fold.h"
#include "tools/muster/commands.h"

/* On a remote node, the status is that of its connection host. */
static void
write_local(const json_t *status)
{
    const json_t *cluster = json_object_get(status, "cluster");
    const json_t *node = mu_live_node(status, mu_field_text(cluster, "local"));
    bool is_remote = node && mu_status_fold_is_remote(node);

    mu_output_format("This node:     %s, %s %s\n", mu_field_text_or(cluster, "local", "-"),
                     is_remote ? "muster-remoted" : "musterd",
                     mu_field_text_or(is_remote ? node : cluster, "version", "-"));
}

static void
write_tolerance(struct mu_tool *tool, const json_t *status)
{
    const json_t *cluster = json_object_get(status, "cluster");
    const json_t *votes = json_object_get(cluster, "votes");
    const char *device = mu_muster_status_device(status, &tool->arena);
    const char *verdict = mu_muster_status_verdict(status);
    const char *self_fencing = mu_self_fencing_text_summarize(status, &tool->arena);

    if (json_is_object(votes)) {
        mu_output_format("Votes:         %lld of %lld, %lld needed%s\n",
                         (long long)mu_field_number(votes, "total"),
                         (long long)mu_field_number(votes, "expected"),
                         (long long)mu_field_number(votes, "quorum"),
                         mu_field_text(cluster, "waiting_for") &&
                                 mu_field_number(votes, "total") >= mu_field_number(votes, "quorum")
                             ? " once the cluster has started"
                             : "");
    }
    if (device) {
        mu_output_format("Quorum device: %s\n", device);
    }
    if (json_is_false(json_object_get(cluster, "fencing_enabled"))) {
        mu_output_format("Fencing:       disabled\n");
    }
    if (self_fencing) {
        mu_output_format("Self-fencing:  %s\n", self_fencing);
    }
    mu_output_format("Tolerance:     %s\n", verdict ? verdict : "unknown");
}

int
mu_muster_cluster_status(struct mu_tool *tool, int argc, char **argv)
{
    json_auto_t *status = NULL;
    json_t *cluster;
    const json_t *changed;
    unsigned remote_count = 0;
    unsigned online_count = 0;
    int code;

    code = mu_live_status(tool, &status);
    if (code) {
        return code;
    }
    cluster = json_object_get(status, "cluster");
    if (mu_tool_answer(tool, json_incref(cluster))) {
        return MU_TOOL_OK;
    }
    changed = json_object_get(cluster, "changed");
    mu_output_format("Cluster:       %s\n", mu_field_text_or(cluster, "name", "-"));
    write_local(status);
    mu_output_format("Quorum:        %s\n",
                     mu_field_is_true(cluster, "quorate")
                         ? "yes"
                         : mu_muster_status_quorum(status, "no", &tool->arena));
    write_tolerance(tool, status);
    mu_output_format("Coordinator:   %s\n", mu_field_text_or(cluster, "coordinator", "-"));
    mu_output_format("Configuration: revision %s, changed %s by %s%s%s\n",
                     mu_field_text_or(cluster, "revision", "-"),
                     mu_field_text_or(changed, "at", "-"), mu_field_text_or(changed, "by", "-"),
                     json_is_string(json_object_get(changed, "message")) ? ": " : "",
                     json_is_string(json_object_get(changed, "message"))
                         ? mu_field_text_or(changed, "message", "-")
                         : "");
    mu_field_foreach(node, status, "nodes") {
        if (mu_status_fold_is_remote(node)) {
            remote_count += !mu_field_text_equals(node, "kind", "bundle");
            online_count +=
                !mu_field_text_equals(node, "kind", "bundle") && mu_field_is_true(node, "online");
            continue;
        }
        mu_output_format("Node %-3lld       %s: %s\n", (long long)mu_field_number(node, "id"),
                         mu_field_text_or(node, "name", "-"), mu_field_text_or(node, "state", "-"));
    }
    if (remote_count > 0) {
        mu_output_format("Remote nodes:  %u of %u online%s\n", online_count, remote_count,
                         mu_field_is_true(cluster, "remote_fencing_paused") ? "; fencing is paused"
                                                                            : "");
    }
    return MU_TOOL_OK;
}

int
mu_muster_cluster_maintenance(struct mu_tool *tool, int argc, char **argv)
{
    char *word = mu_arena_strdup(&tool->arena, tool->datum);

    if (argc > 0) {
        return mu_muster_resource_maintenance(
            tool, 2, (char *[]){argv[0], word, NULL});
    }
    if (strcmp(word, "false") == 0 && mu_muster_maintenance_check_end(tool) != MU_TOOL_OK) {
        return MU_TOOL_FAILED;
    }
    return mu_muster_configure_run(
        tool, 2,
        (char *[]){mu_arena_strdup(&tool->arena, "property"),
                   mu_text_make(&tool->arena, "maintenance-mode=%s", word),
                   NULL});
}

static void
ticket_print(struct mu_tool *tool, const struct mu_doc_element *element)
{
    const char *granted = mu_doc_get(element, "last-granted");
    struct mu_pair expires = {"expires", mu_doc_get(element, "expires")};
    struct mu_status_ticket ticket = {.id = mu_doc_get(element, "id"),
                                      .is_granted = mu_doc_attribute_equals(element, "granted", "true"),
                                      .is_standby = mu_doc_attribute_equals(element, "standby", "true"),
                                      .attributes = &expires,
                                      .attributes_count = expires.value ? 1 : 0};
    char end[MU_TIME_SIZE] = "";
    const char *lease = ticket.is_granted && expires.value ? ", no lease" : "";

    if (!granted || mu_text_parse_int64(granted, &ticket.last_granted_s) < 0 ||
        ticket.last_granted_s < 0 || ticket.last_granted_s == INT64_MAX) {
        ticket.last_granted_s = -1;
    }
    if (mu_ticket_has_lease(&ticket)) {
        mu_time_format(mu_ticket_expiry_s(&ticket) * 1000, end);
        lease = ", lease until ";
    }
    if (!mu_tool_answer(tool, json_pack("{s:s, s:b, s:b, s:s?}", "ticket", ticket.id, "granted",
                                        ticket.is_granted, "standby", ticket.is_standby, "expires",
                                        *end ? end : NULL))) {
        mu_output_format("%s: %s%s%s%s\n", ticket.id, ticket.is_granted ? "granted" : "revoked",
                         ticket.is_standby ? ", standby" : "", lease, end);
    }
}

static int
show_tickets(struct mu_tool *tool, const char *ticket)
{
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    const struct mu_doc_element *one;
    int code = mu_cib_edit_open(tool, true, &edit);

    if (code) {
        return code;
    }
    one = mu_xml_search(mu_doc_root(edit.doc), "ticket_state", "id", ticket);
    if (one) {
        ticket_print(tool, one);
        return MU_TOOL_OK;
    }
    mu_snapshot_warn_hidden(tool);
    if (tool->is_status_hidden) {
        return mu_tool_fail(tool,
                            "permission denied: your roles hide the state of "
                            "ticket \"%s\"",
                            ticket);
    }
    return mu_tool_fail(tool,
                        "ticket \"%s\" has never been granted; to grant it, "
                        "run \"muster site ticket grant %s\"",
                        ticket, ticket);
}

static int
warn_of_booth(struct mu_tool *tool, const char *ticket)
{
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    int code = mu_cib_edit_open(tool, true, &edit);

    if (code) {
        return code;
    }
    MU_DOC_FOREACH_IN_TREE(one, mu_doc_root(edit.doc)) {
        if (mu_doc_is(one, "ticket_state") && mu_doc_get(one, "owner") &&
            mu_doc_attribute_equals(one, "id", ticket)) {
            mu_tool_warn(tool,
                         "ticket \"%s\" is managed by booth, which this grant bypasses; run "
                         "\"booth list\", and revoke the ticket here if another site has it",
                         ticket);
        }
    }
    return MU_TOOL_OK;
}

int
mu_muster_cluster_ticket(struct mu_tool *tool, int argc, char **argv)
{
    int code;

    if (argc != 2 || !mu_tool_is_one_of(argv[0], "grant revoke standby activate show")) {
        return mu_tool_usage(tool, "invalid arguments: expected grant, revoke, "
                                   "standby, activate or show, followed by a "
                                   "ticket name");
    }
    if (strcmp(argv[0], "show") == 0) {
        return show_tickets(tool, argv[1]);
    }
    code = strcmp(argv[0], "grant") == 0 ? warn_of_booth(tool, argv[1]) : MU_TOOL_OK;
    if (code) {
        return code;
    }
    return mu_request_send(
        tool, "ticket",
        (const char *[]){"name", argv[1], "value", argv[0], NULL});
}
