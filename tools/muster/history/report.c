/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE /* nftw */
/* Report: one archive with all that somebody needs who is to help, and none of
 * the secrets. */

#include "config.h"

#include <errno.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/time.h"
#include "doc/doc.h"
#include "tools/common/agent/agents.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/capture.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/scrub.h"
#include "tools/common/cli/timespec.h"
#include "tools/common/client/client.h"
#include "tools/common/client/machines.h"
#include "tools/common/config/xml.h"
#include "tools/common/status/muster_status.h"
#include "tools/muster/commands.h"
#include "tools/muster/history/report_private.h"

enum {
    ANSWER_MS = 10000,
    COMMAND_MS = 15000,
    ARCHIVE_MS = 120000,
    NOTES_MAX = 2000,
    WORDS_MAX = 16,
    FILES_OPEN_MAX = 16,
};
#define DAY_MS (INT64_C(24) * 3600 * 1000)

/* Programs that tell of the machine, by file. */
static const struct {
    const char *file;
    const char *words[WORDS_MAX];
} commands[] = {
    {"corosync/rings.txt", {"corosync-cfgtool", "-s", NULL}},
    {"corosync/quorum.txt", {"corosync-quorumtool", "-s", NULL}},
    {"corosync/cmap.txt", {"corosync-cmapctl", NULL}},
    {"system/kernel.txt", {"uname", "-a", NULL}},
    {"system/os.txt", {"cat", "/etc/os-release", NULL}},
    {"system/uptime.txt", {"uptime", NULL}},
    {"system/memory.txt", {"free", "-m", NULL}},
    {"system/disks.txt", {"df", "-hT", "-x", "tmpfs", NULL}},
    {"system/addresses.txt", {"ip", "addr", NULL}},
    {"system/routes.txt", {"ip", "route", NULL}},
    {"system/clock.txt", {"timedatectl", NULL}},
    {"system/units.txt",
     {"systemctl", "--no-pager", "status", "musterd", "muster-guard",
      "corosync", NULL}},
    {"system/guard.txt", {"muster-guard", "--status", NULL}},
    {"system/packages.txt",
     {"sh", "-c",
      "set -- 'muster*' 'corosync*' 'libqb*' libxml2 'fence-agents*' 'resource-agents*'; "
      "{ dpkg-query -W \"$@\" | grep . || rpm -qa \"$@\"; } 2>/dev/null",
      NULL}},
    {"system/processes.txt",
     {"ps", "-eo", "pid,ppid,stat,etime,rss,comm", NULL}},
};

/* Files that tell of the machine. */
static const struct {
    const char *file;
    const char *path;
} files[] = {
    {"corosync/corosync.conf", "/etc/corosync/corosync.conf"},
    {"muster.conf", "/etc/muster/muster.conf"},
    {"sbd.default", "/etc/default/sbd"},
    {"sbd.sysconfig", "/etc/sysconfig/sbd"},
};
static mu_scrub_private is_private;

static int
read_words(struct mu_report_archive *report, int argc, char **argv)
{
    if (argc > 0) {
        return mu_error_unexpected_argument(report->tool, argv[0]);
    }
    report->output = mu_arguments_text(report->tool, "--output");
    if (mu_timespec_before(report->tool, "--to", &report->to_ms)) {
        return MU_TOOL_USAGE;
    }
    report->from_ms = (report->to_ms == INT64_MAX ? mu_tool_now_ms() : report->to_ms) - DAY_MS;
    if (mu_timespec_before(report->tool, "--from", &report->from_ms)) {
        return MU_TOOL_USAGE;
    }
    return report->from_ms < report->to_ms
               ? MU_TOOL_OK
               : mu_tool_usage(report->tool, "invalid value for --to: expected a time after --from");
}

/* Makes a folder that only we can look into. */
static int
begin(struct mu_report_archive *report)
{
    char host[64] = "node";
    char now[MU_TIME_SIZE];

    (void)gethostname(host, sizeof(host) - 1);
    mu_time_format(mu_tool_now_ms(), now);
    mu_text_format(report->name, sizeof(report->name),
                   "muster-report-%.40s-%.10s-%.2s%.2s%.2s", host, now,
                   now + 11, now + 14, now + 17);
    mu_text_format(report->top, sizeof(report->top),
                   "/tmp/muster-report.XXXXXX");
    if (!mkdtemp(report->top)) {
        return mu_error_file(report->tool, "create a directory in", "/tmp",
                             -errno);
    }
    return MU_TOOL_OK;
}

/* Returns the answer, or null when there is none. */
static json_t *
ask(struct mu_report_archive *report, json_t *request)
{
    struct mu_client_answer answer = {.takes_refusal = true};

    if (mu_client_ask_on(report->tool, report->ipc, request, ANSWER_MS,
                         &answer) != MU_TOOL_OK) {
        mu_text_buffer_add(&report->manifest, "request to musterd failed: %s\n",
                           answer.text ? answer.text : "no answer");
        return NULL;
    }
    return answer.result;
}

static void
add_cib(struct mu_report_archive *report)
{
    json_auto_t *answer = ask(report, json_pack("{s:s}", "request", "cib"));
    const json_t *xml = json_object_get(answer, "xml");
    struct mu_text_buffer text;
    struct mu_errbuf err = {0};

    mu_text_buffer_init(&text, &report->tool->arena);
    if (json_is_string(xml) &&
        mu_scrub_xml(&report->scrub, "cib.xml",
                     mu_tool_span(json_string_value(xml), json_string_length(xml)), &text, &err)) {
        mu_text_buffer_add(&report->manifest, "cib.xml: omitted: %s\n",
                           err.text);
    } else if (text.data) {
        mu_report_write_file(report, "cib.xml", text.data, text.length);
    }
}

static void
agent_read(struct mu_report_archive *report, struct mu_report_agent *agent,
           const struct mu_agents_name *name)
{
    struct mu_arena *arena = &report->tool->arena;
    struct mu_errbuf err = {0};
    MU_XML_AUTO struct mu_doc *doc = NULL;
    const char *version;
    char *xml;
    size_t size;

    if (mu_agents_metadata(arena, name, &xml, &size, &err) ||
        mu_doc_parse(mu_tool_span(xml, size), &doc, &err)) {
        return;
    }
    version = mu_doc_get(mu_doc_root(doc), "version");
    agent->version = version ? mu_arena_strdup(arena, version) : NULL;
    MU_DOC_FOREACH_IN_TREE(one, mu_doc_root(doc)) {
        const char *its = mu_doc_get(one, "name");
        const char *hidden = mu_doc_get(one, "private");

        if (mu_doc_is(one, "parameter") && its && hidden &&
            (strcmp(hidden, "1") == 0 || strcmp(hidden, "true") == 0)) {
            *mu_vec_add(arena, &agent->hidden) = mu_arena_strdup(arena, its);
        }
    }
}

static struct mu_report_agent *
agent_find(struct mu_report_archive *report, const struct mu_agents_name *name)
{
    const char *full =
        mu_text_make(&report->tool->arena, "%s:%s%s%s", name->class_name,
                     name->provider ? name->provider : "",
                     name->provider ? ":" : "", name->type);
    struct mu_report_agent *agent;

    for (size_t i = 0; i < report->agents.count; i++) {
        if (strcmp(report->agents.items[i].name, full) == 0) {
            return &report->agents.items[i];
        }
    }
    agent = mu_vec_add(&report->tool->arena, &report->agents);
    agent->name = full;
    agent_read(report, agent, name);
    return agent;
}

/* Null adds nothing. */
static void
add_json(struct mu_report_archive *report, const char *file, const json_t *json)
{
    char *text = json ? json_dumps(json, JSON_INDENT(1)) : NULL;

    if (text) {
        mu_report_add_text(report, file, text, strlen(text));
    }
    free(text);
}

static void
add_status(struct mu_report_archive *report)
{
    const struct mu_muster_status_view view = {
        .width = 120, .is_ascii = true, .is_full = true};
    json_auto_t *status = ask(report, json_pack("{s:s}", "request", "status"));
    struct mu_text_buffer text;

    mu_field_foreach(one, status, "resources") {
        const char *agent = mu_field_text(one, "agent");
        struct mu_agents_name name;

        if (agent && mu_agents_parse(&report->tool->arena, agent, &name)) {
            (void)agent_find(report, &name);
        }
    }
    if (status) {
        mu_text_buffer_init(&text, &report->tool->arena);
        mu_muster_status_render(status, &view, &text);
        mu_report_add_text(report, "status.txt", text.data, text.length);
    }
    add_json(report, "status.json", status);
}

static void
add_answer(struct mu_report_archive *report, const char *file, json_t *request)
{
    json_auto_t *answer = ask(report, request);

    add_json(report, file, answer);
}

/* What has happened, and each failover with its steps. */
static void
add_timelines(struct mu_report_archive *report)
{
    json_auto_t *history =
        ask(report, json_pack("{s:s, s:i}", "request", "history", "limit", NOTES_MAX));
    json_auto_t *timelines = json_array();

    mu_field_foreach(one, history, "failovers") {
        const char *id = mu_field_text(one, "id");
        json_t *full = id ? ask(report, json_pack("{s:s, s:s}", "request",
                                                  "timeline", "id", id))
                          : NULL;

        if (full) {
            (void)json_array_append_new(timelines, full);
        }
    }
    report->history = json_incref(history);
    add_json(report, "history.json", history);
    add_json(report, "timelines.json", timelines);
}

/* What every machine tells of itself. */
static void
add_survey(struct mu_report_archive *report)
{
    json_t *machines = NULL;

    if (mu_machines_ask(report->tool, report->ipc, NULL, &machines)) {
        mu_text_buffer_add(&report->manifest,
                           "machines.json: cannot query the nodes\n");
    }
    mu_field_foreach_in(one, machines) {
        if (!json_is_object(json_object_get(one, "facts"))) {
            mu_text_buffer_add(&report->manifest,
                               "machines.json: node \"%s\" did not respond\n",
                               mu_field_text(one, "node"));
        }
    }
    add_json(report, "machines.json", machines);
    report->machines = machines;
}

/* The configuration comes first: it tells what is secret elsewhere. */
static void
add_state(struct mu_report_archive *report)
{
    if (!report->ipc) {
        return;
    }
    add_cib(report);
    add_status(report);
    add_answer(report, "plan.json", json_pack("{s:s}", "request", "plan"));
    add_answer(report, "revisions.json", json_pack("{s:s}", "request", "revisions"));
    add_answer(report, "version.json", json_pack("{s:s}", "request", "version"));
    add_answer(report, "nodes.json", json_pack("{s:s}", "request", "nodes"));
    add_answer(report, "jobs.json", json_pack("{s:s, s:b}", "request", "jobs", "all", 1));
    add_timelines(report);
    add_survey(report);
}

static void
add_agents(struct mu_report_archive *report)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &report->tool->arena);
    for (size_t i = 0; i < report->agents.count; i++) {
        const struct mu_report_agent *one = &report->agents.items[i];

        mu_text_buffer_add(&text, "%s %s\n", one->name,
                           one->version ? one->version : "-");
    }
    if (text.data) {
        mu_report_add_text(report, "agents.txt", text.data, text.length);
    }
}

/* Adds what a program prints. One that is not there is no trouble. */
static void
add_command(struct mu_report_archive *report, const char *file, const char *const *words)
{
    char *text = NULL;
    size_t size = 0;
    int error = mu_capture_run(&report->tool->arena,
                               &(struct mu_capture){.timeout_ms = COMMAND_MS,
                                                    .size_max = MU_REPORT_TEXT_SIZE_MAX,
                                                    .with_errors = true,
                                                    .is_truncated = true},
                               words, &text, &size);

    if (error) {
        mu_text_buffer_add(&report->manifest, "%s: %s: %s\n", file, words[0],
                           error == -EIO ? "command failed" : strerror(-error));
    }
    if (text && size > 0) {
        mu_report_add_text(report, file, text, size);
    }
}

static void
add_machine(struct mu_report_archive *report)
{
    if (report->ipc) { /* For a reader without a cluster. */
        add_command(report, "events.txt", (const char *[]){"/proc/self/exe", "events", NULL});
        add_command(report, "failovers.txt", (const char *[]){"/proc/self/exe", "timeline", NULL});
    }
    for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
        add_command(report, commands[i].file, commands[i].words);
    }
    for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++) {
        char *text;
        size_t size;

        if (access(files[i].path, R_OK) == 0 &&
            mu_tool_read_file(report->tool, files[i].path, &text, &size) == 0) {
            size_t skip = size > MU_REPORT_TEXT_SIZE_MAX ? size - MU_REPORT_TEXT_SIZE_MAX : 0;

            mu_report_add_text(report, files[i].file, text + skip, size - skip);
        }
    }
}

static void
add_manifest(struct mu_report_archive *report)
{
    struct mu_text_buffer text;
    char from[MU_TIME_SIZE];
    char to[MU_TIME_SIZE] = "";

    if (report->to_ms != INT64_MAX) {
        mu_time_format(report->to_ms, to);
    }
    mu_time_format(report->from_ms, from);
    mu_text_buffer_init(&text, &report->tool->arena);
    mu_text_buffer_add(&text, "%s\ncreated by muster %s; logs since %s%s%s\n", report->name,
                       PACKAGE_VERSION, from, *to ? " until " : "", to);
    for (size_t i = 0; i < json_array_size(report->missing); i++) {
        mu_text_buffer_add(&text, "%s%s\n", i == 0 ? "\nMISSING\n" : "",
                           mu_field_text(json_array_get(report->missing, i), "text"));
    }
    mu_text_buffer_add(&text, "\nREMOVED\n");
    for (size_t i = 0; i < report->scrub.removed.count; i++) {
        mu_text_buffer_add(&text, "%s\n", report->scrub.removed.items[i]);
    }
    mu_text_buffer_add(&text,
                       "The Corosync authkey is never included.\n"
                       "\n"
                       "CONTENT\n"
                       "%s",
                       report->manifest.data ? report->manifest.data : "");
    mu_report_write_file(report, "MANIFEST", text.data, text.length);
}

static int
pack(struct mu_report_archive *report)
{
    struct mu_arena *arena = &report->tool->arena;
    const char *output = report->output
                             ? report->output
                             : mu_text_make(arena, "%s.tar.gz", report->name);
    size_t length = strlen(output);
    const char *const words[] = {
        "tar",
        length > 3 && strcmp(output + length - 3, ".xz") == 0 ? "-cJf" : "-czf",
        output,
        "-C",
        report->top,
        report->name,
        NULL};
    char *text = NULL;
    size_t size = 0;
    int error = mu_capture_run(arena,
                               &(struct mu_capture){.timeout_ms = ARCHIVE_MS,
                                                    .size_max = MU_REPORT_TEXT_SIZE_MAX,
                                                    .with_errors = true,
                                                    .is_truncated = true},
                               words, &text, &size);

    if (error) {
        return mu_tool_fail(report->tool, "cannot write \"%s\": %s", output,
                            text && size > 0 ? text : strerror(-error));
    }
    if (!mu_tool_answer(report->tool,
                        json_pack("{s:s, s:O, s:I}", "archive", output, "missing", report->missing,
                                  "removed", (json_int_t)report->scrub.removed.count))) {
        mu_output_line(output);
    }
    mu_tool_say(report->tool,
                "secrets were removed, as listed in the archive's MANIFEST; "
                "review the report before you share it");
    return MU_TOOL_OK;
}

static int
remove_one(const char *path, const struct stat *about, int kind,
           struct FTW *place)
{
    (void)about;
    (void)kind;
    (void)place;
    (void)remove(path); /* What stays is in a folder of our own. */
    return 0;
}

int
mu_muster_report_run(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_report_archive report = {
        .tool = tool,
        .to_ms = INT64_MAX,
        .scrub = {.arena = &tool->arena, .is_private = is_private}};
    struct mu_errbuf err = {0};
    mode_t mask;
    int code;

    report.scrub.context = &report;
    mu_text_buffer_init(&report.manifest, &tool->arena);
    code = read_words(&report, argc, argv);
    code = code ? code : mu_client_refuse_file(tool);
    code = code ? code : mu_report_check_nodes(tool);
    if (code) {
        return code;
    }
    mask = umask(077);
    code = begin(&report);
    if (code) {
        (void)umask(mask);
        return code;
    }
    if (mu_connection_open(NULL, ANSWER_MS, &report.ipc, &err)) {
        report.ipc = NULL;
        mu_text_buffer_add(&report.manifest, "cannot connect to musterd: %s\n",
                           err.text);
    }
    report.missing = json_array();
    mu_report_add_recording(&report);
    add_state(&report);
    mu_report_add_logs(&report);
    mu_connection_close(report.ipc);
    add_agents(&report);
    add_machine(&report);
    add_manifest(&report);
    code = pack(&report);
    json_decref(report.missing);
    json_decref(report.machines);
    json_decref(report.history);
    (void)nftw(report.top, remove_one, FILES_OPEN_MAX, FTW_DEPTH | FTW_PHYS);
    (void)umask(mask);
    return code;
}

/* Asks the agent itself, once. */
static bool
is_private(void *context, const char *class_name, const char *provider,
           const char *type, const char *name)
{
    const struct mu_agents_name asked = {class_name, provider, type};
    const struct mu_report_agent *agent = agent_find(context, &asked);

    for (size_t i = 0; i < agent->hidden.count; i++) {
        if (strcmp(agent->hidden.items[i], name) == 0) {
            return true;
        }
    }
    return false;
}
