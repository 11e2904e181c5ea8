/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_ticket: shows and changes the tickets of this site. A file is edited; a
 * cluster gets a request, see model/ticket_edit.h. */

#include <string.h>

#include "base/text.h"
#include "base/value.h"
#include "doc/doc_child.h"
#include "model/names.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/request.h"
#include "tools/common/config/cib_file.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/classic.h"
#include "tools/pcmk/hash_order.h"
#include "tools/pcmk/resource.h"
#include "tools/pcmk/result.h"

enum { ANSWER_MS = 120000 };

struct call {
    struct mu_tool *tool;
    int what; /* G, q, c, l, L, w or C; 0: a change. */
    const char *ticket;
    const char *attribute; /* Of --get-attr. */
    const char *instead;   /* --default */
    const char *name;      /* Of --set-attr, until its value comes. */
    const char *value;     /* The other way round. */
    const char *timeout;
    struct mu_pcmk_pairs set;     /* Attributes to set. */
    struct mu_pcmk_pairs deleted; /* Attributes to delete; values are "". */
    bool is_forced;
    struct mu_cib_edit edit;
};

const struct option mu_pcmk_ticket_options[] = {
    {"ticket", required_argument, NULL, 't'},
    {"grant", no_argument, NULL, 'g'},
    {"revoke", no_argument, NULL, 'r'},
    {"standby", no_argument, NULL, 's'},
    {"activate", no_argument, NULL, 'a'},
    {"get-attr", required_argument, NULL, 'G'},
    {"query-xml", no_argument, NULL, 'q'},
    {"constraints", no_argument, NULL, 'c'},
    {"info", no_argument, NULL, 'l'},
    {"details", no_argument, NULL, 'L'},
    {"raw", no_argument, NULL, 'w'},
    {"set-attr", required_argument, NULL, 'S'},
    {"delete-attr", required_argument, NULL, 'D'},
    {"cleanup", no_argument, NULL, 'C'},
    {"attr-value", required_argument, NULL, 'v'},
    {"default", required_argument, NULL, 'd'},
    {"force", no_argument, NULL, 'f'},
    {"timeout", required_argument, NULL, 'T'},
    /* Deprecated, and without effect in Pacemaker. */
    {"quiet", no_argument, NULL, 'Q'},
    {"set-name", required_argument, NULL, 'n'},
    {"nvpair", required_argument, NULL, 'i'},
    MU_PCMK_RESULT_OPTIONS,
    {NULL, 0, NULL, 0},
};

static void
option_take(struct call *call, int option)
{
    static const char letters[] = "tdSvTG";
    const char **texts[] = {&call->ticket, &call->instead, &call->name,
                            &call->value,  &call->timeout, &call->attribute};
    struct mu_arena *arena = &call->tool->arena;

    if (strchr(letters, option)) {
        *texts[strchr(letters, option) - letters] = optarg;
    }
    if (strchr("GqclLwC", option)) {
        call->what = option;
    } else if (strchr("grsa", option)) {
        mu_pcmk_pairs_put(
            arena, &call->set,
            (struct mu_pair){strchr("gr", option) ? "granted" : "standby",
                             strchr("gs", option) ? "true" : "false"});
    } else if (option == 'D') {
        mu_pcmk_pairs_put(arena, &call->deleted, (struct mu_pair){optarg, ""});
    } else if (call->name && call->value) {
        mu_pcmk_pairs_put(arena, &call->set,
                          (struct mu_pair){call->name, call->value});
        call->name = call->value = NULL;
    }
    call->is_forced |= option == 'f';
}

static struct mu_doc_element *
section_find(struct call *call, const char *outer, const char *name)
{
    struct mu_doc *doc = call->edit.doc;

    return mu_doc_edit(doc, mu_doc_first_named(mu_doc_first_named(mu_doc_root(doc), outer), name));
}

static struct mu_doc_element *
state_find(struct call *call, const char *id)
{
    return mu_doc_first_with(section_find(call, "status", "tickets"), "ticket_state", "id", id);
}

/* Returns the tickets that have a state or that a constraint names, as names.
 */
static struct mu_pcmk_pairs
tickets_list(struct call *call)
{
    const struct mu_doc_element *sections[] = {section_find(call, "status", "tickets"),
                                               section_find(call, "configuration", "constraints")};
    struct mu_pcmk_pairs tickets = {0};

    for (size_t i = 0; i < 2; i++) {
        MU_DOC_FOREACH(one, sections[i]) {
            const char *id = mu_doc_get(one, i == 0 ? "id" : "ticket");

            if (id && *id) {
                mu_pcmk_pairs_put(&call->tool->arena, &tickets,
                                  (struct mu_pair){id, id});
            }
        }
    }
    mu_pcmk_hash_order(&call->tool->arena, tickets.all.items,
                       tickets.all.count);
    return tickets;
}

static struct mu_pcmk_pairs
attributes_of(struct call *call, const char *id)
{
    const struct mu_doc_element *state = state_find(call, id);
    struct mu_pcmk_pairs pairs = {0};

    for (unsigned i = 0; state && i < mu_doc_attributes_count(state); i++) {
        if (strcmp(mu_doc_attribute_name(state, i), "id") != 0) {
            *mu_vec_add(&call->tool->arena, &pairs.all) =
                (struct mu_pair){mu_doc_attribute_name(state, i),
                                 mu_doc_attribute_value(state, i)};
        }
    }
    mu_pcmk_hash_order(&call->tool->arena, pairs.all.items, pairs.all.count);
    return pairs;
}

static void
attribute_print(struct call *call, const char *before, struct mu_pair pair)
{
    const char *quote = mu_pcmk_dialect_choose("'", call->what == 'L' ? "" : "\"");
    int64_t at_s = 0;

    if (strcmp(pair.name, "last-granted") != 0 &&
        strcmp(pair.name, "expires") != 0) {
        mu_output_format("%s%s=%s", before, pair.name, pair.value);
        return;
    }
    if (mu_text_parse_int64(pair.value, &at_s) || at_s > INT64_MAX / 1000 ||
        at_s < INT64_MIN / 1000) {
        at_s = 0;
    }
    mu_output_format("%s%s=%s%s%s", before, pair.name, quote,
                     mu_classic_words_time(&call->tool->arena, at_s * 1000), quote);
}

/* Returns an element for the XML output; it is not part of the CIB. */
static struct mu_doc_element *
output_make(struct call *call, const char *name)
{
    return mu_doc_make(call->edit.doc, name);
}

static void
output_print(struct call *call, const struct mu_doc_element *element)
{
    struct mu_text_buffer text;

    if (mu_doc_first(element)) {
        mu_text_buffer_init(&text, &call->tool->arena);
        mu_doc_write_pretty(element, 1, &text);
        mu_output_xml(text.data);
    }
}

static void
ticket_xml_add(struct call *call, struct mu_doc_element *tickets, const char *id)
{
    const struct mu_pcmk_pairs pairs = attributes_of(call, id);
    int64_t last_s = mu_value_number(mu_pcmk_pairs_get(&pairs, "last-granted"), -1);
    bool is_granted = mu_value_bool(mu_pcmk_pairs_get(&pairs, "granted"), false);
    struct mu_doc_element *ticket = mu_xml_add(
        tickets, "ticket",
        MU_XML_PAIRS("id", id, "status", is_granted ? "granted" : "revoked", "standby", "false"));

    if (last_s >= 0 && last_s < INT64_MAX / 1000) {
        mu_doc_set(ticket, "last-granted",
                   mu_classic_words_time(&call->tool->arena, last_s * 1000));
    }
    for (size_t i = 0; i < pairs.all.count; i++) {
        if (!mu_names_is_among(pairs.all.items[i].name, "last-granted expires")) {
            mu_doc_set(ticket, pairs.all.items[i].name, pairs.all.items[i].value);
        }
    }
}

static void
ticket_print(struct call *call, const char *id)
{
    const struct mu_pcmk_pairs pairs = attributes_of(call, id);
    const char *last = mu_pcmk_pairs_get(&pairs, "last-granted");
    const char *opening = mu_pcmk_dialect_choose(" (", last ? " \t(" : "\t(");

    if (call->what == 'w') {
        mu_output_line(id);
        return;
    }
    mu_output_format(mu_pcmk_is_v3() ? "%s\t%s%s" : "%s\t%s%-10s", id,
                     mu_value_bool(mu_pcmk_pairs_get(&pairs, "granted"), false) ? "granted"
                                                                                : "revoked",
                     mu_value_bool(mu_pcmk_pairs_get(&pairs, "standby"), false) ? " [standby]"
                                                                                : "");
    for (size_t i = 0; i < pairs.all.count && call->what == 'L'; i++) {
        attribute_print(call, i == 0 ? opening : ", ", pairs.all.items[i]);
    }
    if (call->what == 'l' && last) {
        attribute_print(call, " ", (struct mu_pair){"last-granted", last});
    }
    mu_output_line(call->what == 'L' && pairs.all.count > 0 ? ")" : "");
}

static int
ticket_require(struct call *call)
{
    const struct mu_pcmk_pairs tickets = tickets_list(call);

    return mu_pcmk_pairs_get(&tickets, call->ticket)
               ? MU_PCMK_OK
               : mu_pcmk_result_error(call->tool, MU_PCMK_NOT_THERE,
                                      "No such ticket '%s'", call->ticket);
}

static int
tickets_show(struct call *call)
{
    const struct mu_pcmk_pairs tickets = tickets_list(call);
    struct mu_doc_element *xml = output_make(call, "tickets");

    for (size_t i = 0; i < tickets.all.count; i++) {
        if (call->ticket && strcmp(call->ticket, tickets.all.items[i].name) != 0) {
            continue;
        }
        if (mu_pcmk_result_wants_xml()) {
            ticket_xml_add(call, xml, tickets.all.items[i].name);
        } else {
            ticket_print(call, tickets.all.items[i].name);
        }
    }
    output_print(call, xml);
    return call->ticket ? ticket_require(call) : MU_PCMK_OK;
}

/* Returns the one constraint of the call, an element with all of them, or null.
 */
static const struct mu_doc_element *
constraints_find(struct call *call)
{
    const struct mu_doc_element *section = section_find(call, "configuration", "constraints");
    struct mu_doc_element *all = mu_doc_make(call->edit.doc, "xpath-query");
    const struct mu_doc_element *first;

    MU_DOC_FOREACH_NAMED(one, section, "rsc_ticket") {
        if (!call->ticket || mu_doc_attribute_equals(one, "ticket", call->ticket)) {
            mu_doc_append(all, mu_doc_make_copy(call->edit.doc, one));
        }
    }
    first = mu_doc_first(all);
    return first && mu_doc_next(first) ? all : first;
}

/* Prints the states or constraints in 'top' as XML output. */
static void
elements_print(struct call *call, const struct mu_doc_element *top)
{
    struct mu_doc_element *tickets = output_make(call, "tickets");
    struct mu_doc_element *resources = output_make(call, "resources");

    MU_DOC_FOREACH_IN_TREE(one, top) {
        if (mu_doc_is(one, "ticket_state")) {
            mu_doc_copy_attributes(mu_doc_add(tickets, "ticket"), one);
        } else if (mu_doc_is(one, "rsc_ticket")) {
            struct mu_doc_element *ticket =
                mu_xml_add(tickets, "ticket", MU_XML_PAIRS("id", mu_doc_get(one, "ticket")));

            mu_doc_append(mu_doc_add(ticket, "constraints"), mu_doc_make_copy(call->edit.doc, one));
            mu_xml_add(resources, "resource", MU_XML_PAIRS("id", mu_doc_get(one, "rsc")));
        }
    }
    output_print(call, tickets);
    output_print(call, resources);
}

static int
xml_show(struct call *call)
{
    const struct mu_doc_element *element = call->what == 'c' ? constraints_find(call)
                                           : call->ticket    ? state_find(call, call->ticket)
                                                          : section_find(call, "status", "tickets");
    struct mu_text_buffer text;

    if (!element) {
        return mu_pcmk_result_error(
            call->tool, MU_PCMK_NOT_THERE,
            "Could not %s: No such device or address",
            call->what == 'c' ? "show ticket constraints" : "query ticket XML");
    }
    if (mu_pcmk_result_wants_xml()) {
        elements_print(call, element);
        return MU_PCMK_OK;
    }
    mu_text_buffer_init(&text, &call->tool->arena);
    mu_text_buffer_add(&text, "%s XML:\n\n",
                       call->what == 'c' ? "Constraints" : "State");
    if (mu_pcmk_is_v3() && mu_doc_is(element, "xpath-query")) {
        MU_DOC_FOREACH(one, element) {
            mu_doc_write_pretty(one, 0, &text);
        }
    } else {
        mu_doc_write_pretty(element, 0, &text);
    }
    mu_output_xml(text.data);
    return MU_PCMK_OK;
}

static int
attribute_show(struct call *call)
{
    const struct mu_pcmk_pairs pairs = attributes_of(call, call->ticket);
    const char *value = mu_pcmk_pairs_get(&pairs, call->attribute);

    if (!value && !call->instead) {
        return MU_PCMK_NOT_THERE;
    }
    value = value ? value : call->instead;
    if (mu_pcmk_result_wants_xml()) {
        struct mu_doc_element *tickets = output_make(call, "tickets");

        mu_xml_add(mu_xml_add(tickets, "ticket", MU_XML_PAIRS("id", call->ticket)), "attribute",
                   MU_XML_PAIRS("name", call->attribute, "value", value));
        output_print(call, tickets);
    } else {
        mu_output_line(value);
    }
    return MU_PCMK_OK;
}

static void
force_ask(const struct call *call, bool is_grant)
{
    const char *id = call->ticket;
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &call->tool->arena);
    if (is_grant) {
        mu_text_buffer_add(&text,
                           "This command cannot help you verify whether '%s' has "
                           "been already granted elsewhere.\n",
                           id);
    } else {
        mu_text_buffer_add(
            &text,
            "Revoking '%s' can trigger the specified 'loss-policy'(s) relating to "
            "'%s'.\n\nYou can check that with:\ncrm_ticket --ticket %s "
            "--constraints\n\nOtherwise before revoking '%s', you may want to make "
            "'%s'%sstandby with:\ncrm_ticket --ticket %s --standby\n\n",
            id, id, id, id, id, mu_pcmk_dialect_choose(" ", ""), id);
    }
    mu_text_buffer_add(&text,
                       "If you really want to %s '%s' %s this site now, and you know "
                       "what you are doing,\nplease specify --force.",
                       is_grant ? "grant" : "revoke", id, is_grant ? "to" : "from");
    if (mu_pcmk_is_v3() || mu_pcmk_result_wants_xml()) {
        mu_pcmk_result_error_unprefixed(call->tool, "%s", text.data);
    } else {
        mu_output_line(text.data);
    }
}

static int
force_check(const struct call *call)
{
    const char *granted = mu_pcmk_pairs_get(&call->set, "granted");
    struct mu_tool *tool = call->tool;

    if (!call->is_forced &&
        (granted || mu_pcmk_pairs_get(&call->deleted, "granted"))) {
        force_ask(call, mu_value_bool(granted, false));
        return mu_pcmk_result_error(tool, mu_pcmk_is_v3() ? MU_PCMK_UNSAFE : MU_PCMK_NO_RIGHT,
                                    "Ticket modification not allowed%s",
                                    mu_pcmk_dialect_choose("", " without --force"));
    }
    return MU_PCMK_OK;
}

/* Commits the file, or sends 'request' to the cluster. */
static int
commit(struct call *call, const char *request, const char *verb)
{
    int code = call->tool->file
                   ? mu_cib_edit_commit(&call->edit)
                   : mu_request_send(call->tool, "ticket",
                                     (const char *[]){"name", call->ticket,
                                                      "value", request, NULL});

    return mu_cib_file_strerror(code)
               ? mu_pcmk_result_error(call->tool, mu_pcmk_exit_of(code),
                                      "Could not %s ticket: %s", verb,
                                      mu_cib_file_strerror(code))
               : mu_pcmk_exit_of(code);
}

static int
state_delete(struct call *call)
{
    struct mu_doc_element *state = state_find(call, call->ticket);
    int code = call->is_forced ? MU_PCMK_OK : ticket_require(call);

    if (code) {
        return code;
    }
    if (!state) {
        /* An earlier cleanup might have failed before it was stored. */
        return call->tool->file ? MU_PCMK_OK : commit(call, "forget", "clean up");
    }
    if (!call->is_forced && mu_value_bool(mu_doc_get(state, "granted"), false)) {
        force_ask(call, false);
        return MU_PCMK_NO_RIGHT;
    }
    mu_doc_remove(state);
    code = commit(call, "forget", "clean up");
    if (!code) {
        mu_pcmk_result_info(call->tool, "Cleaned up %s", call->ticket);
    }
    return code;
}

/* Appends the line for one attribute; a null value deletes it. */
static void
request_add(struct mu_text_buffer *request, const char *name, const char *value)
{
    mu_text_buffer_add(request, "%s", request->length > 0 ? "\n" : "");
    if (strcmp(name, "granted") == 0) {
        mu_text_buffer_add(request, mu_value_bool(value, false) ? "grant" : "revoke");
    } else if (strcmp(name, "standby") == 0) {
        mu_text_buffer_add(request, mu_value_bool(value, false) ? "standby" : "activate");
    } else if (value) {
        mu_text_buffer_add(request, "%s=%s", name, value);
    } else {
        mu_text_buffer_add(request, "-%s", name);
    }
}

static int
state_change(struct call *call)
{
    struct mu_arena *arena = &call->tool->arena;
    struct mu_doc_element *state = state_find(call, call->ticket);
    struct mu_text_buffer request;
    bool was_granted = state && mu_value_bool(mu_doc_get(state, "granted"), false);
    int code;

    if (!state && call->deleted.all.count > 0 && mu_pcmk_dialect_is_forced_v3() &&
        (call->is_forced || !mu_pcmk_pairs_get(&call->deleted, "granted"))) {
        return mu_pcmk_result_error(call->tool, MU_PCMK_NOT_THERE,
                                    "Could not modify ticket: No such device or address");
    }
    code = force_check(call);
    if (code || (!state && call->set.all.count == 0)) {
        return code;
    }
    if (!state) {
        struct mu_doc *doc = call->edit.doc;
        struct mu_doc_element *status =
            mu_doc_ensure_child(mu_doc_edit(doc, mu_doc_root(doc)), "status", NULL);

        state = mu_doc_ensure_child(mu_doc_ensure_child(status, "tickets", NULL), "ticket_state",
                                    call->ticket);
    }
    mu_text_buffer_init(&request, arena);
    for (size_t i = 0; i < call->deleted.all.count; i++) {
        request_add(&request, call->deleted.all.items[i].name, NULL);
        mu_doc_unset(state, call->deleted.all.items[i].name);
    }
    mu_pcmk_hash_order(arena, call->set.all.items, call->set.all.count);
    for (size_t i = 0; i < call->set.all.count; i++) {
        const struct mu_pair *pair = &call->set.all.items[i];

        request_add(&request, pair->name, pair->value);
        mu_doc_set(state, pair->name, pair->value);
        if (strcmp(pair->name, "granted") == 0 && !was_granted &&
            mu_value_bool(pair->value, false)) {
            mu_doc_set(state, "last-granted",
                       mu_text_make(arena, "%lld",
                                    (long long)(mu_tool_now_ms() / 1000)));
        }
    }
    if (mu_pcmk_is_v3() && call->deleted.all.count > 0) {
        call->edit.touched = MU_CIB_EDIT_STATUS;
    }
    code = commit(call, request.data, "modify");
    return code == MU_PCMK_NO_RIGHT && mu_pcmk_is_v3() ? MU_PCMK_UNSAFE : code;
}

static bool
names_are_valid(const struct mu_pcmk_pairs *pairs)
{
    for (size_t i = 0; i < pairs->all.count; i++) {
        if (!mu_text_is_id(pairs->all.items[i].name) ||
            strchr(pairs->all.items[i].value, '\n')) {
            return false;
        }
    }
    return true;
}

/* Checks what does not depend on the CIB. */
static int
call_check(struct call *call)
{
    bool has_change = call->set.all.count + call->deleted.all.count > 0;
    struct mu_tool *tool = call->tool;

    tool->timeout_ms = ANSWER_MS;
    if (call->timeout &&
        mu_text_parse_user_duration(call->timeout, &tool->timeout_ms)) {
        return mu_pcmk_result_error(tool, MU_PCMK_USAGE, "Invalid timeout '%s'",
                                    call->timeout);
    }
    if (!call->what && !has_change && !call->name) {
        return mu_pcmk_result_error(tool, MU_PCMK_USAGE,
                                    "Must supply a command");
    }
    if (!call->ticket && (!call->what || strchr("GC", call->what))) {
        return mu_pcmk_result_error(
            tool, call->what == 'G' ? MU_PCMK_NOT_THERE : MU_PCMK_USAGE,
            "Must supply ticket ID with -t");
    }
    if (call->what) {
        return MU_PCMK_OK;
    }
    if (call->value) {
        return mu_pcmk_result_error(
            tool, MU_PCMK_USAGE, "Must supply attribute name with -S for -v %s",
            call->value);
    }
    if (call->name) {
        return mu_pcmk_result_error(tool, MU_PCMK_USAGE,
                                    "Must supply %svalue with -v for -S %s",
                                    has_change ? "attribute " : "", call->name);
    }
    if (!names_are_valid(&call->set) || !names_are_valid(&call->deleted)) {
        return mu_pcmk_result_error(tool, MU_PCMK_USAGE,
                                    "Invalid attribute; expected an XML name "
                                    "and a value of one line");
    }
    return mu_pcmk_is_v3() ? MU_PCMK_OK : force_check(call);
}

int
mu_pcmk_ticket_run(struct mu_tool *tool, int argc, char **argv)
{
    struct call call = {.tool = tool};
    int option;
    int code;

    while ((option = mu_pcmk_result_getopt(tool, argc, argv,
                                           mu_pcmk_ticket_options)) != -1) {
        if (option == '?') {
            return MU_PCMK_USAGE;
        }
        option_take(&call, option);
    }
    code = call_check(&call);
    if (code) {
        return code;
    }
    code = mu_cib_edit_open(tool, true, &call.edit);
    if (mu_cib_file_strerror(code)) {
        return mu_pcmk_result_error(
            tool, mu_pcmk_exit_of(code), "Could not %s CIB: %s",
            code == MU_CIB_FILE_DENIED ? "get local" : "connect to the",
            mu_cib_file_strerror(code));
    }
    if (code) {
        return mu_pcmk_exit_of(code);
    }
    if (mu_pcmk_dialect_is_forced_v3() &&
        !mu_doc_get(mu_doc_root(call.edit.doc), "validate-with")) {
        mu_cib_edit_close(&call.edit);
        return mu_pcmk_result_error(tool, MU_PCMK_ERROR,
                                    "Pacemaker 3 requires read access to the <cib> element");
    }
    mu_cib_file_warn_unvalidated(call.edit.doc);
    code = !call.what                ? state_change(&call)
           : call.what == 'C'        ? state_delete(&call)
           : call.what == 'G'        ? attribute_show(&call)
           : strchr("qc", call.what) ? xml_show(&call)
                                     : tickets_show(&call);
    mu_cib_edit_close(&call.edit);
    return code;
}
