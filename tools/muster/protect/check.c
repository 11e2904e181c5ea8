/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The target for the health check of a group. */

#include "base/array.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/error.h"
#include "tools/muster/protect/protect.h"

static bool
is_testable(const struct mu_takeover *takeover)
{
    return takeover->holder && MU_ALL(unit, takeover->units.items, takeover->units.count,
                                      mu_takeover_is_running(unit, takeover->holder));
}

static bool
check_awaits_address(const struct mu_takeover *takeover)
{
    return takeover->check && is_testable(takeover) && mu_takeover_needs_address(takeover) &&
           mu_takeover_check_needs_address(takeover->check, takeover->address);
}

static int
check_text_validate(struct mu_protect *protect)
{
    const char *text = protect->check_text;
    const char *fault = text ? mu_health_check_validate_text(protect->check, text) : NULL;

    if (text && !mu_doc_can_hold(text)) {
        return mu_error_invalid_value(protect->tool, text, "--check-text",
                                      "printable text, or none");
    }
    return fault ? mu_tool_reject(protect->tool, MU_TOOL_USAGE, "--check-text",
                                  "cannot use --check-text: %s; the value none removes the text",
                                  fault)
                 : MU_TOOL_OK;
}

static int
check_review(struct mu_protect *protect)
{
    if (!protect->check) {
        mu_takeover_add_finding(
            &protect->takeover, MU_TAKEOVER_WARNING, "--check",
            "without --check, the cluster does not detect a service that %s or answers with errors",
            protect->takeover.units.count > 0 ? "hangs" : "exits, hangs");
    }
    return MU_TOOL_OK;
}

/* Adding an address again cannot repair the service that its check tests, so the address moves at
 * once. Those options come and go with that check; an administrator's values stay. */
static int
check_write(const struct mu_protect *protect, const char *id, const char *check, const char *text)
{
    static const struct mu_edit_value values[] = {{MU_EDIT_META, "migration-threshold", "1"},
                                                  {MU_EDIT_META, "health-check-grace", "2s"}};
    struct mu_cib_edit *edit = protect->edit;
    const bool had_check = mu_edit_get(edit->doc, id, MU_EDIT_META, "health-check") != NULL;
    const bool changes_recovery =
        mu_text_equal(id, protect->address_id) && had_check != (check != NULL);
    int code = MU_TOOL_OK;

    for (size_t i = 0; !code && changes_recovery && i < MU_COUNT(values); i++) {
        const struct mu_edit_value value = {MU_EDIT_META, values[i].name,
                                            check ? values[i].value : NULL};

        if (mu_text_equal_or_null(mu_edit_get(edit->doc, id, MU_EDIT_META, value.name),
                                  had_check ? values[i].value : NULL)) {
            code = mu_protect_write_value(edit, id, value);
        }
    }
    code = code ? code
                : mu_protect_write_value(
                      edit, id, (struct mu_edit_value){MU_EDIT_META, "health-check", check});
    return code ? code
                : mu_protect_write_value(
                      edit, id, (struct mu_edit_value){MU_EDIT_META, "health-check-text", text});
}

static int
check_configure(struct mu_protect *protect)
{
    const char *id = mu_protect_find_checked_id(protect);
    int code = mu_text_equal(id, protect->old_checked_id)
                   ? MU_TOOL_OK
                   : check_write(protect, protect->old_checked_id, NULL, NULL);

    return code ? code : check_write(protect, id, protect->check, protect->check_text);
}

static int
check_preview(struct mu_protect *protect)
{
    if (check_awaits_address(&protect->takeover)) {
        mu_protect_announce_step(protect, "check", mu_protect_is_holder,
                                 "test the health check, and cancel if it fails");
    }
    return MU_TOOL_OK;
}

static int
check_try(struct mu_protect *protect)
{
    const struct mu_snapshot *after = protect->after;
    const struct mu_takeover *takeover = &protect->takeover;
    uint32_t last = mu_config_find_resource(after->config, mu_protect_find_checked_id(protect));

    protect->health = mu_health_check_read(after->config, last, after->now_ms);
    if (!takeover->check) {
        return MU_TOOL_OK;
    }
    if (protect->health.needs_consent && mu_health_check_is_command(takeover->check)) {
        mu_tool_warn(
            protect->tool,
            "ACLs are enabled, so the check runs only on nodes where root has created /etc/muster/allow-check-commands; see muster-security(7)");
    }
    if (protect->is_address_replaced && takeover->holder &&
        mu_takeover_check_needs_address(takeover->check, takeover->address)) {
        return mu_tool_reject(protect->tool, MU_TOOL_FAILED, "--check",
                              "cannot test the health check before the address has changed; change "
                              "the address with the check \"none\", and then set the check");
    }
    if (!is_testable(takeover)) {
        mu_tool_warn(protect->tool, "the health check is untested, because the service is not "
                                    "running; a start succeeds only if the check passes");
        return MU_TOOL_OK;
    }
    return check_awaits_address(takeover)
               ? MU_TOOL_OK
               : mu_protect_run_step(protect, "check", mu_protect_is_holder);
}

static int
check_prepare(struct mu_protect *protect)
{
    return check_awaits_address(&protect->takeover)
               ? mu_protect_run_step(protect, "check", mu_protect_is_holder)
               : MU_TOOL_OK;
}

const struct mu_protect_target mu_protect_check = {{
    [MU_PROTECT_INSPECT] = check_text_validate,
    [MU_PROTECT_REVIEW] = check_review,
    [MU_PROTECT_CONFIGURE] = check_configure,
    [MU_PROTECT_PREVIEW] = check_preview,
    [MU_PROTECT_PREDICT] = check_try,
    [MU_PROTECT_PREPARE] = check_prepare,
}};
