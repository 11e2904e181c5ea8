/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/procedure_edit.h"

#include "acl/acl_effective.h"
#include "acl/acl_override.h"
#include "acl/acl_root.h"
#include "base/text.h"
#include "base/time.h"

const char *
mu_procedure_edit_format_date(struct mu_arena *arena, int64_t wall_ms)
{
    char text[MU_TIME_SIZE];

    mu_time_format(wall_ms, text);
    return mu_text_make(arena, "%.10s %.8sZ", text, text + 11);
}

bool
mu_procedure_edit_is_permitted(const struct mu_procedure_edit *edit, const struct mu_doc *cib,
                               struct mu_arena *arena)
{
    const struct mu_doc_element *top = mu_doc_root(cib);
    struct mu_doc *before = mu_doc_new("cib");
    struct mu_doc *after;
    struct mu_report report;
    struct mu_errbuf err = {0};
    bool is_permitted;

    top = mu_doc_is(top, "cib") ? mu_doc_first_named(top, "configuration") : top;
    mu_doc_append(mu_doc_edit(before, mu_doc_root(before)), mu_doc_make_copy(before, top));
    after = mu_doc_copy(before);
    mu_report_init(&report, arena);
    is_permitted = !mu_acl_is_enforced(before, &edit->user) ||
                   (edit->apply(edit->record, after, &report) == 0 &&
                    mu_acl_override_check(arena, before, after, &edit->user, &err) == 0 &&
                    mu_acl_root_check_escalation(arena, before, after, &edit->user, &err) == 0 &&
                    mu_acl_effective_check(arena, before, after, &edit->user, &err) == 0);
    mu_doc_free(after);
    mu_doc_free(before);
    return is_permitted;
}

bool
mu_procedure_edit_make_request(const struct mu_procedure_edit *edit, const struct mu_state *state,
                               struct mu_arena *arena, struct mu_request *ret_request)
{
    struct mu_text_buffer text;
    struct mu_report report;
    struct mu_doc *cib;
    bool is_accepted = false;

    mu_report_init(&report, arena);
    mu_text_buffer_init(&text, arena);
    if (mu_doc_parse(state->config_xml, &cib, NULL) == 0) {
        const struct mu_digest before = mu_doc_digest(mu_doc_root(cib));

        is_accepted = (!edit->is_restricted || mu_procedure_edit_is_permitted(edit, cib, arena)) &&
                      edit->apply(edit->record, cib, &report) == 0;
        if (is_accepted && !mu_digest_is_equal(before, mu_doc_digest(mu_doc_root(cib)))) {
            mu_doc_write_pretty(mu_doc_root(cib), 1, &text);
        }
        mu_doc_free(cib);
    }
    *ret_request = (struct mu_request){
        .type = MU_REQUEST_CONFIG,
        .user = edit->user.name,
        .program = "musterd",
        .message = edit->message,
        .objects_count = 1,
        .xml = {(const unsigned char *)text.data, text.length},
        .base_revision = mu_text_make(arena, "%lld.%lld", (long long)state->admin_epoch,
                                      (long long)state->config_epoch)};
    return is_accepted;
}
