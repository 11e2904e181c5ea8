/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "tools/muster/cli/at.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/text.h"
#include "base/time.h"
#include "recording/past.h"
#include "sys/segment_list.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/timespec.h"
#include "tools/common/cli/tool_past.h"
#include "tools/common/client/client.h"
#include "tools/common/config/draft.h"
#include "tools/common/host/local_daemon.h"
#include "tools/common/host/local_settings.h"

struct at {
    struct mu_tool_past base; /* First, so that tool->past leads here. */
    char time[MU_TIME_SIZE];
    struct mu_player *player;
    struct mu_past past;
};

/* From "status", MU_TOOL_FAILED would mean that the cluster was degraded. */
static int
fail_state_unavailable(const struct mu_tool *tool, const struct mu_errbuf *err)
{
    (void)mu_tool_fail(tool, "%s", err->text);
    return MU_TOOL_NO_DAEMON;
}

static int
query_recording_files(struct mu_tool *tool, const char *name, json_t **ret_result)
{
    struct mu_errbuf err = {0};

    *ret_result = mu_past_answer_request(&((struct at *)tool->past)->past, name, &err);
    return *ret_result ? MU_TOOL_OK : fail_state_unavailable(tool, &err);
}

static int
query_daemon(struct mu_tool *tool, const char *name, json_t **ret_result)
{
    struct at *at = (struct at *)tool->past;
    int code;

    tool->past = NULL;
    code = mu_client_ask(
        tool, json_pack("{s:s, s:s, s:s}", "request", "recorded", "at", at->time, "name", name),
        ret_result);
    tool->past = &at->base;
    return code && !tool->is_refused ? MU_TOOL_NO_DAEMON : code;
}

/* Root reads the files itself, which also works while musterd is down. */
static int
open_recording_files(struct mu_tool *tool, struct at *at)
{
    int64_t wall_ms = at->base.wall_ms;
    const char *path = mu_arguments_text(tool, "--recording");
    struct mu_segment segment;
    struct mu_errbuf err = {0};

    if (!path && (geteuid() != 0 || getenv("MUSTER_SOCKET") || mu_local_daemon_is_remote())) {
        return MU_TOOL_OK;
    }
    if (mu_segment_list_read_at_time(path ? path : mu_local_settings_read(tool)->state_folder,
                                     wall_ms, &tool->arena, &segment, &err) < 0 ||
        mu_player_seek(at->player, segment.entries, wall_ms, &err) < 0) {
        return fail_state_unavailable(tool, &err);
    }
    if (strcmp(segment.header.version, PACKAGE_VERSION) != 0) {
        mu_tool_warn(tool,
                     "Muster %s made this recording, so version %s might explain it "
                     "differently; run \"muster replay --full\" to see what ran",
                     segment.header.version, PACKAGE_VERSION);
    }
    at->past = (struct mu_past){.arena = &tool->arena, .is_redacted = segment.header.is_redacted};
    mu_past_init_context(&at->past, at->player, wall_ms);
    at->base.ask = query_recording_files;
    at->base.state = at->past.sight.phase == MU_CORE_ACTIVE ? &at->player->state : NULL;
    at->base.coordinator = at->past.sight.coordinator;
    return MU_TOOL_OK;
}

/* Output that is pasted into a ticket must not pass for the present. */
static int
print_heading(struct mu_tool *tool, const struct at *at)
{
    json_t *result = NULL;
    char time[MU_TIME_SIZE];
    const char *node;
    int code;

    /* A configuration must remain loadable. */
    if (tool->is_json || tool->is_quiet || strcmp(tool->command, "configure show") == 0 ||
        (tool->output && strcmp(tool->output, "text") != 0)) {
        return MU_TOOL_OK;
    }
    code = at->base.ask(tool, "revisions", &result);
    node = mu_field_text(json_object_get(result, "recorded"), "node");
    if (!code) {
        mu_output_format("As of %s, from the recording%s%s%s\n",
                         mu_timespec_localize(at->time, time), node ? " of " : "", node ? node : "",
                         at->past.is_redacted ? " (secrets removed)" : "");
    }
    json_decref(result);
    return code;
}

static int
check_options(struct mu_tool *tool)
{
    if (!mu_arguments_has(tool, "--at")) {
        return mu_tool_usage(tool, "option \"--recording\" requires --at TIME; run \"muster replay "
                                   "PATH\" to list the recorded times");
    }
    if (tool->file || (tool->draft && mu_draft_is_open(tool, tool->draft))) {
        return mu_tool_usage(tool, "option \"--at\" cannot be used with a CIB file, a shadow copy "
                                   "or uncommitted changes; for a saved recording, use "
                                   "--recording PATH");
    }
    if (tool->is_watching) {
        return mu_tool_usage(tool, "option \"--at\" cannot be used with --watch; omit one of them");
    }
    return MU_TOOL_OK;
}

int
mu_at_open_past_state(struct mu_tool *tool, const struct mu_tool_command *command)
{
    int64_t wall_ms = 0;
    struct at *at;
    int code;

    /* In other commands, --at is a start time. */
    if (!mu_arguments_find_declaration(command->options, "--recording") ||
        (!mu_arguments_has(tool, "--at") && !mu_arguments_has(tool, "--recording"))) {
        return MU_TOOL_OK;
    }
    code = check_options(tool);
    code = code ? code : mu_timespec_before(tool, "--at", &wall_ms);
    if (code) {
        return code;
    }
    at = mu_arena_new(&tool->arena, struct at, 1);
    at->base = (struct mu_tool_past){.wall_ms = wall_ms, .ask = query_daemon};
    at->player = mu_player_new(&tool->arena);
    mu_time_format(wall_ms, at->time);
    tool->past = &at->base;
    code = open_recording_files(tool, at);
    return code ? code : print_heading(tool, at);
}

void
mu_at_close_past_state(struct mu_tool *tool)
{
    if (tool->past) {
        mu_player_done(((struct at *)tool->past)->player);
        tool->past = NULL;
    }
}
