/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Delete and rename of what runs. The cluster would have to stop it without
 * knowing its parameters, and under another name it would start it beside
 * itself: so the review refuses it, and --force stops it first. */

#include <string.h>

#include "base/text.h"
#include "crm/edit.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/live.h"
#include "tools/muster/commands.h"

enum { STOP_WAIT_MS = 600000, IDS_COUNT_MAX = 128 };

/* Running primitives, and what they were told to be before. */
struct running {
    const char *ids[IDS_COUNT_MAX];
    const char *roles[IDS_COUNT_MAX]; /* Null: nothing was said. */
    const char *renamed;              /* The new name of the first, or null. */
    unsigned count;
    bool is_restoring;
};

/* Tells whether the primitive 'id', or an instance of it, is active. */
static bool
is_active(const json_t *status, const char *id)
{
    mu_field_foreach(one, status, "resources") {
        const char *its = mu_field_text(one, "id");

        if (its && mu_field_text_equals(one, "kind", "primitive") &&
            mu_text_is_instance(its, id) &&
            json_array_size(json_object_get(one, "nodes")) > 0) {
            return true;
        }
    }
    return false;
}

/* The words are names of objects; only primitives among them are stopped. */
static int
find_running(struct mu_tool *tool, int argc, char **argv,
             struct running *running)
{
    int last = strcmp(argv[0], "rename") == 0 && argc > 2 ? 2 : argc;
    json_auto_t *status = NULL;
    int code = mu_live_status(tool, &status);

    /* Nothing stops while planning is suspended, and the deletion can be what ends that. */
    if (mu_field_find(json_object_get(status, "problems"), "code",
                      mu_diagnostic_code_name(MU_CODE_PLANNING))) {
        return code;
    }
    for (int i = 1; i < last && !code; i++) {
        if (running->count < IDS_COUNT_MAX && is_active(status, argv[i])) {
            running->ids[running->count++] = argv[i];
        }
    }
    return code;
}

static int
restore_one(struct mu_cib_edit *edit, const char *id, const char *role,
            struct mu_report *report)
{
    if (!mu_edit_get(edit->doc, id, MU_EDIT_META, "target-role")) {
        return MU_TOOL_OK; /* It is gone. */
    }
    return mu_edit_resource(
               edit->doc, id,
               &(struct mu_edit_value){MU_EDIT_META, "target-role", role},
               report)
               ? MU_TOOL_FAILED
               : MU_TOOL_OK;
}

static int
change(struct mu_cib_edit *edit, void *context)
{
    struct running *running = context;
    struct mu_report report;
    int code = MU_TOOL_OK;

    mu_report_init(&report, &edit->tool->arena);
    for (unsigned i = 0; i < running->count && !code; i++) {
        const char *id = running->ids[i];

        if (running->is_restoring) {
            code = restore_one(
                edit, i == 0 && running->renamed ? running->renamed : id,
                running->roles[i], &report);
            continue;
        }
        running->roles[i] = mu_arena_strdup(
            &edit->tool->arena,
            mu_edit_get(edit->doc, id, MU_EDIT_META, "target-role"));
        code = mu_edit_resource(edit->doc, id,
                                &(struct mu_edit_value){
                                    MU_EDIT_META, "target-role", "Stopped"},
                                &report)
                   ? MU_TOOL_FAILED
                   : MU_TOOL_OK;
    }
    mu_diagnostic_report(edit->tool, NULL, "", &report, code != 0);
    return code;
}

/* Makes the change without remarks: it is only a means. */
static int
quietly(struct mu_tool *tool, struct running *running)
{
    struct mu_tool_voice voice = mu_tool_hush(tool);
    int code = mu_cib_edit_run(tool, change, running);

    mu_tool_speak(tool, voice);
    return code;
}

/* All have stopped, or nothing more is going to happen. */
static bool
is_enough(const json_t *status, void *context)
{
    const struct running *running = context;
    bool is_any = false;

    for (unsigned i = 0; i < running->count; i++) {
        is_any = is_any || is_active(status, running->ids[i]);
    }
    return !is_any ||
           mu_field_is_true(json_object_get(status, "cluster"), "idle");
}

static int
stop(struct mu_tool *tool, struct running *running)
{
    json_auto_t *status = NULL;
    bool is_done = false;
    int code = quietly(tool, running);

    if (code) {
        return code;
    }
    code = mu_live_wait(tool, mu_tool_timeout_ms(tool, STOP_WAIT_MS), is_enough, running, &status,
                        &is_done);
    for (unsigned i = 0; i < running->count && !code; i++) {
        const char *reason = mu_live_reason(status, running->ids[i]);

        if (is_active(status, running->ids[i])) {
            code = mu_tool_fail(
                tool,
                "cannot stop resource \"%s\"%s%s; its configuration was "
                "not changed",
                running->ids[i], reason ? ": " : "", reason ? reason : "");
        }
    }
    return code;
}

int
mu_muster_delete_run(struct mu_tool *tool, int argc, char **argv,
                     mu_tool_function *statement)
{
    struct running running = {0};
    bool is_rename = strcmp(argv[0], "rename") == 0;
    bool may_stop = tool->is_forced && !tool->is_dry_run && !tool->draft;
    int code = may_stop ? find_running(tool, argc, argv, &running) : MU_TOOL_OK;
    int restored = MU_TOOL_OK;

    if (code || running.count == 0) {
        return code ? code : statement(tool, argc, argv);
    }
    code = stop(tool, &running);
    tool->is_continuing = true;
    if (!code) {
        code = statement(tool, argc, argv);
        running.renamed = !code && is_rename ? argv[argc - 1] : NULL;
    }
    if (code == MU_TOOL_NO_DAEMON) {
        (void)mu_tool_fail(tool,
                           "the result is unknown: resource \"%s\" might have "
                           "been stopped or %s; run \"muster status\" on "
                           "another node",
                           running.ids[0], is_rename ? "renamed" : "deleted");
    } else if (code || is_rename) {
        running.is_restoring = true;
        restored = quietly(tool, &running);
    }
    tool->is_continuing = false;
    return code ? code : restored;
}
