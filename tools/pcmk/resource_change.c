/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/pcmk/resource_change.h"

#include "tools/common/cli/output.h"

struct attempt {
    struct mu_pcmk_change change;
    mu_pcmk_change_function *function;
    int code;
};

static int
cib_edit_attempt(struct mu_cib_edit *edit, void *context)
{
    struct attempt *attempt = context;

    attempt->change.edit = edit;
    mu_text_buffer_init(&attempt->change.messages, attempt->change.ctx->arena);
    mu_text_buffer_init(&attempt->change.settings, attempt->change.ctx->arena);
    attempt->code = attempt->function(&attempt->change);
    return attempt->code ? MU_TOOL_FAILED : MU_TOOL_OK;
}

int
mu_pcmk_change_run(struct mu_pcmk_context *ctx, mu_pcmk_change_function *function,
                   const void *context)
{
    struct attempt attempt = {.change = {.ctx = ctx, .context = context}, .function = function};
    int code = mu_cib_edit_run(ctx->tool, cib_edit_attempt, &attempt);

    if (attempt.change.messages.data && (!code || attempt.code)) {
        mu_pcmk_context_print_info(ctx, "%s", attempt.change.messages.data + 1);
    }
    if (attempt.change.settings.data && !code) {
        mu_output_xml(mu_pcmk_xml_wrap(ctx->arena, 1, "resource-settings", NULL,
                                       attempt.change.settings.data));
    }
    return attempt.code             ? attempt.code
           : code == MU_TOOL_FAILED ? MU_PCMK_INVALID
                                    : mu_pcmk_exit_of(code);
}

int
mu_pcmk_change_commit_if_file(struct mu_pcmk_change *change)
{
    return change->ctx->tool->file ? mu_pcmk_exit_of(mu_cib_edit_commit(change->edit)) : MU_PCMK_OK;
}

void
mu_pcmk_change_add_message(struct mu_pcmk_change *change, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    mu_text_buffer_add(&change->messages, "\n%s", mu_text_vmake(change->ctx->arena, format, args));
    va_end(args);
}

struct mu_doc_element *
mu_pcmk_change_get_resource_xml(struct mu_pcmk_change *change, const char *id)
{
    struct mu_doc *doc = change->edit->doc;

    return mu_doc_edit(doc, mu_pcmk_context_resource_xml(mu_doc_root(doc), id));
}
