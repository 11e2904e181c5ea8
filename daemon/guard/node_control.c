/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Serves musterd and the commands on the control socket. */

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "daemon/guard/client.h"
#include "daemon/guard/logger.h"
#include "daemon/guard/node_private.h"
#include "daemon/guard/systemd.h"

static struct mu_span
text_span(const char *text)
{
    return (struct mu_span){(const unsigned char *)text, strlen(text)};
}

static struct mu_span
report_make(struct mu_guardd_node *node)
{
    struct mu_guard_report *report = &node->report;

    mu_arena_reset(&node->scratch);
    mu_guard_make_report(node->guard, &node->scratch, report);
    report->watchdog = node->watchdog.name;
    report->last_reset = node->notes.last_reset;
    report->last_test = node->notes.last_test;
    if (node->port_fault[0] != '\0') {
        report->missing = mu_text_make(&node->scratch, "%s%sthis node: %s", report->missing,
                                       report->missing[0] != '\0' ? "\n" : "", node->port_fault);
    }
    return mu_guard_encode_report(report, &node->scratch);
}

void
mu_guardd_node_publish_status(struct mu_guardd_node *node)
{
    int client = mu_guardd_server_find_client(&node->server, MU_GUARDD_MUSTERD);
    const struct mu_guard_report *report = &node->report;
    struct mu_span bytes;
    const char *status;
    uint64_t status_id;

    if (!node->has_report) {
        return;
    }
    bytes = report_make(node);
    node->has_report = client >= 0 && !mu_guardd_server_send(&node->server, client, bytes);
    status =
        mu_text_make(&node->scratch, "STATUS=%s%s%s", mu_guardd_client_state_name(report->state),
                     report->problem[0] != '\0' ? ": " : "",
                     mu_text_clean(&node->scratch, report->problem, MU_TEXT_LINE));
    status_id = mu_digest_of(status, strlen(status)).low;
    if (status_id != node->status_id) {
        node->status_id = status_id;
        mu_guardd_systemd_notify(status);
    }
}

static void
answer_send(struct mu_guardd_node *node, int client, enum mu_guardd_exit status, const char *text)
{
    char answer[2 * MU_GUARD_TEXT_SIZE];

    (void)mu_text_format(answer, sizeof(answer), "%d%s", (int)status, text);
    (void)mu_guardd_server_send(&node->server, client, text_span(answer));
    mu_guardd_server_drop_client(&node->server, client);
}

void
mu_guardd_node_answer_test(struct mu_guardd_node *node, const char *refusal)
{
    int client = mu_guardd_server_find_client(&node->server, MU_GUARDD_TESTER);
    char text[2 * MU_GUARD_TEXT_SIZE];

    if (refusal) {
        (void)mu_text_format(text, sizeof(text), "cannot test the watchdog: %s", refusal);
    } else {
        (void)mu_text_format(text, sizeof(text), "testing %s: this node resets in %lld s",
                             node->watchdog.name, (long long)(node->notes.test_timeout_ms / 1000));
        mu_guardd_log(MU_TRACE_WARNING, "%s", text);
    }
    if (client >= 0) {
        answer_send(node, client, refusal ? MU_GUARDD_EXIT_FAILED : MU_GUARDD_EXIT_OK, text);
    }
    node->has_report = true;
}

static void
watchdog_test_request(struct mu_guardd_node *node, int client)
{
    if (node->is_testing) {
        answer_send(node, client, MU_GUARDD_EXIT_FAILED,
                    "cannot test the watchdog: a test is in progress");
        return;
    }
    node->is_testing = true;
    node->server.clients[client].role = MU_GUARDD_TESTER;
    mu_guardd_node_step(node, &(struct mu_guard_event){.type = MU_GUARD_EVENT_TEST});
}

static void
client_drop(struct mu_guardd_node *node, int client)
{
    bool is_musterd = node->server.clients[client].role == MU_GUARDD_MUSTERD;

    mu_guardd_server_drop_client(&node->server, client);
    if (is_musterd) {
        mu_guardd_node_step(node, &(struct mu_guard_event){.type = MU_GUARD_EVENT_HANGUP});
    }
}

/* musterd retires the state directory when its node has left the cluster, and the record goes
 * with it. The lookup is served from the kernel's cache. */
static void
deleted_record_handle(struct mu_guardd_node *node)
{
    struct mu_guardd_file *record = &node->record;
    struct mu_guard_memory memory;

    if (record->worker.is_busy || record->content.size == 0 || record->fault[0] != '\0' ||
        node->is_testing || access(record->path, F_OK) == 0 || errno != ENOENT) {
        return;
    }
    if (mu_guardd_memory_get_lease(node->memory, &memory) && memory.is_holding) {
        mu_guardd_file_write(record, record->content);
        node->is_restoring = true;
        return;
    }
    mu_guardd_log(MU_TRACE_INFO, "the record \"%s\" was removed; starting without it",
                  record->path);
    record->content.size = 0;
    mu_guardd_node_boot(node, record->content);
}

static void
musterd_order_handle(struct mu_guardd_node *node, int client)
{
    int former = mu_guardd_server_find_client(&node->server, MU_GUARDD_MUSTERD);

    if (former != client) {
        if (former >= 0) {
            client_drop(node, former);
        }
        deleted_record_handle(node);
        node->server.clients[client].role = MU_GUARDD_MUSTERD;
    }
    mu_guardd_node_step(
        node, &(struct mu_guard_event){.type = MU_GUARD_EVENT_ORDER, .order = &node->order});
}

void
mu_guardd_node_receive(struct mu_guardd_node *node, int client)
{
    struct mu_span bytes = {0};
    int count = mu_guardd_server_receive(&node->server, client, &bytes);
    bool is_stranger = node->server.clients[client].role == MU_GUARDD_STRANGER;

    mu_arena_reset(&node->scratch);
    if (count == 0) {
        return;
    }
    if (count < 0) {
        client_drop(node, client);
    } else if (is_stranger && mu_span_is_equal(bytes, text_span(MU_GUARDD_TEST))) {
        watchdog_test_request(node, client);
    } else if (is_stranger && mu_span_is_equal(bytes, text_span(MU_GUARDD_STATUS))) {
        (void)mu_guardd_server_send(&node->server, client, report_make(node));
        client_drop(node, client);
    } else if (mu_guard_decode_order(bytes, &node->scratch, &node->order)) {
        musterd_order_handle(node, client);
    } else {
        mu_guardd_log(MU_TRACE_WARNING, "closing a control connection that sent an invalid order");
        client_drop(node, client);
    }
}
