/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Revisions: who changed the configuration, what that was, and back again. */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "procedure/drain_director.h"
#include "replica/revision.h"
#include "show/writers.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/table.h"
#include "tools/common/client/client.h"
#include "tools/common/config/precondition.h"
#include "tools/common/config/xml.h"
#include "tools/common/preview/preview.h"
#include "tools/muster/commands.h"
#include "tools/muster/configure/declare.h"

/* A revision with its content, as the daemon told it. */
struct told {
    json_t *json; /* Owned. */
    const char *name;
    struct mu_span xml; /* A whole <cib>. */
    bool is_relative;   /* It was specified as "-N". */
    bool is_last;       /* It was specified as "-1". */
};

/* The changes by operators and their scripts that a rollback undoes. */
struct undone {
    const char *newest; /* The revision of the last one; null if there is none. */
    MU_VEC(const char *) foreign; /* For "-N": the titles of those by other users. */
    MU_VEC(const char *) skipped; /* For "-N": the titles of later ones by this user's scripts. */
    const char *doubt; /* For "-1": why it might not be the caller's last change; or null. */
    const char *before_job; /* The revision before that change; null if it is a data record. */
    enum mu_preserve_scope scope;
    enum mu_preserve_mode mode;
};

/* How "-N" counts a revision. */
enum counting {
    SKIPPED,      /* An agent, the cluster, or a script of another user made it. */
    COUNTED,      /* An operator made it, or a script of this user on this node. */
    ELSEWHERE,    /* A script of this user made it on an unrelated node. */
    PERHAPS_JOB,  /* The caller made it, or a background job of the same user. */
    PERHAPS_HOOK, /* The caller changed a data record, or a hook on this node did. */
};

static enum mu_writer_kind
writer_of(const json_t *revision)
{
    return mu_writers_parse(mu_field_text(revision, "writer"));
}

static bool
is_from_conflict(const json_t *revision)
{
    return mu_field_text_equals(revision, "program", MU_REVISION_KEPT);
}

static void
write_table(struct mu_tool *tool, const json_t *revisions)
{
    struct mu_table table = mu_table_make(tool, 5);
    struct mu_table_row *row;

    if (json_array_size(revisions) == 0) {
        mu_output_line("nothing has been configured yet");
        return;
    }
    mu_table_add_heading(&table, 0, (const char *[]){"REV", "WHEN", "WHO", "CHANGED", "MESSAGE"});
    mu_field_foreach_in(one, revisions) {
        json_int_t objects = mu_field_number(one, "objects");
        bool is_kept = mu_field_is_true(one, "kept");

        row = mu_table_add(&table);
        row->cells[0].text = mu_field_text(one, "revision");
        row->cells[1].text = mu_precondition_revision_time(tool, one);
        row->cells[2].text = mu_text_make(&tool->arena, "%s%s", mu_precondition_revision_author(tool, one),
                                          writer_of(one) == MU_WRITER_AGENT ? " (agent or script)" : "");
        row->cells[3].text =
            is_from_conflict(one)
                ? "not applied"
                : mu_text_make(&tool->arena, "%lld %s", (long long)objects,
                               objects == 1 ? "object" : "objects");
        row->cells[4].text =
            mu_text_make(&tool->arena, "%s%s", mu_field_text(one, "message"),
                         is_kept ? "" : " (content no longer kept)");
    }
    mu_table_print(&table);
}

int
mu_muster_revisions_run(struct mu_tool *tool, int argc, char **argv)
{
    json_auto_t *answer = NULL;
    int code;

    code = mu_client_get(tool, "revisions", &answer);
    if (code) {
        return code;
    }
    if (!mu_tool_answer(tool, json_incref(answer))) {
        write_table(tool, json_object_get(answer, "revisions"));
    }
    return MU_TOOL_OK;
}

static int
fetch(struct mu_tool *tool, const char *name, struct told *ret_told)
{
    const json_t *xml;
    const char *cib;
    int code = mu_client_ask(tool,
                             json_pack("{s:s, s:s}", "request", "revision",
                                       "revision", name),
                             &ret_told->json);

    if (code) {
        return code;
    }
    xml = json_object_get(ret_told->json, "xml");
    cib = mu_text_make(&tool->arena, "<cib>%s</cib>",
                       json_string_value(xml) ? json_string_value(xml) : "");
    ret_told->name = mu_field_text(ret_told->json, "revision");
    ret_told->xml = mu_tool_span(cib, strlen(cib));
    return MU_TOOL_OK;
}

/* "0.12 by root@node1, 3m ago: because". */
static const char *
title(struct mu_tool *tool, const struct told *told)
{
    return mu_text_make(&tool->arena, "%s by %s, %s: %s", told->name,
                        mu_precondition_revision_author(tool, told->json),
                        mu_precondition_revision_time(tool, told->json),
                        mu_field_text(told->json, "message"));
}

static int
author_find(struct mu_tool *tool, const json_t *previous, const json_t *revision,
            enum mu_preserve_author *ret_author)
{
    json_auto_t *table = mu_client_try("writers");
    struct mu_writers writers = mu_show_writers_read(table, &tool->arena);
    struct told from = {0};
    struct told to = {0};
    struct told now = {0};
    int code = fetch(tool, mu_field_text(previous, "revision"), &from);

    code = code ? code : fetch(tool, mu_field_text(revision, "revision"), &to);
    code = code ? code : fetch(tool, "current", &now);
    if (!code) {
        MU_XML_AUTO struct mu_doc *before = mu_xml_parse(from.xml);
        MU_XML_AUTO struct mu_doc *after = mu_xml_parse(to.xml);
        MU_XML_AUTO struct mu_doc *current = mu_xml_parse(now.xml);

        *ret_author = mu_preserve_classify_author(&tool->arena, before, after, current, &writers);
    }
    json_decref(now.json);
    json_decref(from.json);
    json_decref(to.json);
    return code;
}

/* Returns true if an operator made the last change before the one at 'at' on the same node. */
static bool
follows_operator_on_node(const json_t *revisions, size_t at)
{
    const char *node = mu_field_text(json_array_get(revisions, at), "node");

    while (++at < json_array_size(revisions)) {
        if (mu_writers_is_operator(writer_of(json_array_get(revisions, at)))) {
            return mu_field_text_equals(json_array_get(revisions, at), "node", node);
        }
    }
    return false;
}

/* The log keeps the revisions of scripts with those of agents, so only their content differs. */
static int
counting_find(struct mu_tool *tool, const json_t *revisions, size_t at, enum counting *ret_counting)
{
    const json_t *revision = json_array_get(revisions, at);
    const json_t *previous = json_array_get(revisions, at + 1);
    enum mu_preserve_author author = MU_PRESERVE_BY_AGENT;
    json_auto_t *hello = NULL;
    json_auto_t *nodes = NULL;
    bool is_local;
    int code = MU_TOOL_OK;

    *ret_counting = mu_writers_is_operator(writer_of(revision)) ? COUNTED : SKIPPED;
    if (writer_of(revision) == MU_WRITER_AGENT && mu_field_is_true(previous, "kept")) {
        code = author_find(tool, previous, revision, &author);
    }
    if (code || author == MU_PRESERVE_BY_AGENT) {
        return code;
    }
    code = mu_client_get(tool, "hello", &hello);
    code = code ? code : mu_client_get(tool, "nodes", &nodes);
    if (code || !mu_field_text_equals(revision, "by", mu_field_text(hello, "user"))) {
        return code;
    }
    is_local = mu_field_text_equals(revision, "node", mu_field_text(nodes, "local"));
    if (author == MU_PRESERVE_BY_SCRIPT_OR_HOOK) {
        *ret_counting = is_local ? PERHAPS_HOOK : SKIPPED;
    } else if (is_local) {
        /* The script had no terminal, so beside a caller with one it can be a cron job. */
        *ret_counting = isatty(STDIN_FILENO) ? PERHAPS_JOB : COUNTED;
    } else {
        *ret_counting = follows_operator_on_node(revisions, at) ? PERHAPS_JOB : ELSEWHERE;
    }
    return MU_TOOL_OK;
}

/* Returns the position of the first revision of the command that made the one at 'at'. The search
 * ends at a change by another command, which must not be undone. */
static size_t
command_start_find(const json_t *revisions, size_t at)
{
    for (size_t i = at + 1; i + 1 < json_array_size(revisions); i++) {
        const json_t *later = json_array_get(revisions, at);
        const json_t *one = json_array_get(revisions, i);

        if (!mu_writers_is_operator(writer_of(one))) {
            continue;
        }
        if (!mu_field_text_equals(later, "program", MU_CLIENT_CONTINUED) ||
            !mu_field_text_equals(one, "by", mu_field_text_or(later, "by", "")) ||
            !mu_field_text_equals(one, "node", mu_field_text_or(later, "node", "")) ||
            !mu_field_text_equals(one, "message", mu_field_text_or(later, "message", ""))) {
            break;
        }
        at = i;
    }
    return at;
}

/* As fetch(), but "-N" also counts the caller's scripts. Only "-1" covers a whole command, because
 * existing scripts undo a forced deletion with "-2". */
static int
fetch_argument(struct mu_tool *tool, const char *name, struct told *ret_told)
{
    json_auto_t *answer = NULL;
    const json_t *revisions;
    int64_t steps = 0;
    int code;

    ret_told->is_relative = mu_text_parse_int64(name, &steps) == 0 && steps < 0;
    ret_told->is_last = steps == -1;
    code = ret_told->is_relative ? mu_client_get(tool, "revisions", &answer) : MU_TOOL_OK;
    revisions = json_object_get(answer, "revisions");
    for (size_t i = 0; !code && steps < 0 && i + 1 < json_array_size(revisions); i++) {
        enum counting counting;

        code = counting_find(tool, revisions, i, &counting);
        if (counting == COUNTED && ++steps == 0) {
            const size_t first = ret_told->is_last ? command_start_find(revisions, i) : i;

            name = mu_field_text(json_array_get(revisions, first + 1), "revision");
        }
    }
    return code ? code : fetch(tool, name, ret_told);
}

static int
show_difference(struct mu_tool *tool, const struct told *from,
                const struct told *to)
{
    struct mu_text_buffer text;
    json_t *objects = NULL;
    int code;

    if (tool->is_json) {
        code = mu_preview_diff_json(tool, from->xml, to->xml, &objects);
        if (!code) {
            (void)mu_tool_answer(tool, json_pack("{s:s, s:s, s:o}", "from", from->name,
                                                 "to", to->name, "objects", objects));
        }
        return code;
    }
    mu_text_buffer_init(&text, &tool->arena);
    code = mu_preview_diff(tool, from->xml, to->xml, &text);
    if (!code) {
        mu_output_format("from %s\nto   %s\n%s", title(tool, from),
                         title(tool, to),
                         text.data ? text.data : "no differences\n");
    }
    return code;
}

int
mu_muster_revisions_diff(struct mu_tool *tool, int argc, char **argv)
{
    struct told from = {0};
    struct told to = {0};
    int code;

    code = fetch_argument(tool, argv[0], &from);
    if (!code) {
        code = fetch_argument(tool, argc > 1 ? argv[1] : "current", &to);
    }
    if (!code && argc == 1 && is_from_conflict(from.json)) {
        /* It was never in force, so there is no change since then to show. */
        if (!tool->is_json) {
            mu_output_format("revision %s is not applied: it conflicted with "
                             "another configuration, and was saved for "
                             "review;\n"
                             "\"muster rollback %s\" would make these "
                             "changes:\n",
                             from.name, from.name);
        }
        code = show_difference(tool, &to, &from);
    } else if (!code) {
        code = show_difference(tool, &from, &to);
    }
    json_decref(from.json);
    json_decref(to.json);
    return code;
}

/* Puts the content of a revision in place of what 'edit' holds. */
static int
restore(struct mu_cib_edit *edit, const struct told *told)
{
    const struct mu_doc_element *old =
        mu_doc_first_named(mu_doc_root(edit->doc), "configuration");
    const struct mu_doc_element *from;
    struct mu_errbuf err = {0};
    MU_XML_AUTO struct mu_doc *doc = NULL;

    if (mu_doc_parse(told->xml, &doc, &err) < 0) {
        return mu_tool_fail_errbuf(edit->tool, told->name, &err);
    }
    from = mu_doc_first_named(mu_doc_root(doc), "configuration");
    if (!from || !old) {
        return mu_tool_fail(edit->tool,
                            "revision %s contains no "
                            "configuration; choose another revision",
                            told->name);
    }
    mu_xml_replace(edit->doc, old, from);
    mu_cib_edit_keep_nodes(edit);
    return MU_TOOL_OK;
}

/* Notes what the caller of "-N" might not expect about a revision after the target. */
static void
undone_note(struct mu_tool *tool, json_t *revision, enum counting counting, const char *user,
            struct undone *undone)
{
    const char *text =
        title(tool, &(struct told){.json = revision, .name = mu_field_text(revision, "revision")});

    if (counting == COUNTED && !mu_field_text_equals(revision, "by", user)) {
        *mu_vec_add(&tool->arena, &undone->foreign) = text;
    } else if (counting != COUNTED && counting != SKIPPED && !undone->newest) {
        *mu_vec_add(&tool->arena, &undone->skipped) = text;
        if (counting != ELSEWHERE && !undone->before_job) {
            undone->doubt = mu_text_make(
                &tool->arena, "a script or a hook made a change that might be yours (%s)", text);
        }
    }
}

static int
undone_find(struct mu_tool *tool, const struct told *target, struct undone *ret_undone)
{
    json_auto_t *answer = NULL;
    json_auto_t *hello = NULL;
    size_t overrides = 0;
    size_t count = 0;
    bool has_own_script = false;
    bool has_other_program = false;
    int code = mu_client_get(tool, "revisions", &answer);
    const json_t *revisions = json_object_get(answer, "revisions");

    *ret_undone = (struct undone){0};
    code = code || !target->is_relative ? code : mu_client_get(tool, "hello", &hello);
    for (size_t i = 0; !code && i < json_array_size(revisions); i++) {
        json_t *one = json_array_get(revisions, i);
        const char *name = mu_field_text(one, "revision");
        const bool is_program = writer_of(one) == MU_WRITER_AGENT;
        enum counting counting = SKIPPED;

        if (mu_text_natural_cmp(name, target->name) <= 0) {
            break;
        }
        count += mu_writers_is_operator(writer_of(one));
        overrides += writer_of(one) == MU_WRITER_OVERRIDE;
        if (target->is_relative || !ret_undone->newest) {
            code = counting_find(tool, revisions, i, &counting);
        }
        if (target->is_relative) {
            undone_note(tool, one, counting, mu_field_text(hello, "user"), ret_undone);
            if (counting == PERHAPS_JOB && !ret_undone->newest && !ret_undone->before_job) {
                ret_undone->before_job = mu_arena_strdup(
                    &tool->arena, mu_field_text(json_array_get(revisions, i + 1), "revision"));
            }
            has_own_script |= is_program && counting == COUNTED;
            has_other_program |= is_program && counting != COUNTED && ret_undone->newest;
        } else if (counting == ELSEWHERE || counting == PERHAPS_JOB) {
            counting = COUNTED;
        }
        if (counting == COUNTED && !ret_undone->newest) {
            ret_undone->newest = mu_arena_strdup(&tool->arena, name);
        }
    }
    if (code || !target->is_last) {
        ret_undone->doubt = NULL;
    }
    ret_undone->mode = !has_other_program && (has_own_script || count == 0) ? MU_PRESERVE_EDIT
                                                                            : MU_PRESERVE_ROLLBACK;
    ret_undone->scope = is_from_conflict(target->json)
                            ? MU_PRESERVE_TARGET_ROLES
                            : mu_preserve_rollback_scope(count - overrides, overrides);
    return code;
}

/* What has changed after the operator's last revision is not the operator's to undo. */
static int
restore_limit(struct mu_cib_edit *edit, const struct undone *undone)
{
    struct mu_errbuf err = {0};
    MU_XML_AUTO struct mu_doc *base = NULL;
    struct told newest = {0};
    int code = undone->newest ? fetch(edit->tool, undone->newest, &newest) : MU_TOOL_OK;

    if (!code && undone->newest && mu_doc_parse(newest.xml, &base, &err) < 0) {
        code = mu_tool_fail_errbuf(edit->tool, newest.name, &err);
    }
    if (!code && undone->newest && !mu_text_equal_or_null(undone->newest, edit->base)) {
        mu_tool_say(edit->tool, "the last change by an operator is %s", title(edit->tool, &newest));
    }
    if (!code) {
        code = mu_declare_preserve_on_replace(
            edit, (struct mu_preserve){.base = base, .scope = undone->scope, .mode = undone->mode});
    }
    edit->source = MU_SOURCE_ROLLBACK;
    json_decref(newest.json);
    return code;
}

/* A rollback to a numbered revision undoes the later changes of scripts, but no data record. */
static const char *
doubt_remedy_describe(struct mu_tool *tool, const struct told *told, const struct undone *undone)
{
    if (!undone->before_job) {
        return mu_text_make(&tool->arena,
                            "a rollback keeps that data record; to undo the change before it, run "
                            "\"muster rollback %s --yes\"",
                            told->name);
    }
    return mu_text_make(&tool->arena,
                        "to return to the revision before it, run \"muster rollback %s --yes\"; to "
                        "keep it and undo the previous change, run \"muster rollback -1\" at a "
                        "terminal, without --yes",
                        undone->before_job);
}

/* The coordinator submits the standby of a drain, so that revision lacks the node of its user. */
static bool
is_submitted_by(const json_t *revision, const char *user)
{
    return mu_field_text_equals(revision, "by", user) &&
           !mu_field_text_equals(revision, "program", MU_DRAIN_DIRECTOR_PROGRAM);
}

/* Several users can share an account, so a change on another node might not be the caller's. */
static int
other_node_warn(struct mu_tool *tool, const char *newest)
{
    json_auto_t *answer = NULL;
    json_auto_t *hello = NULL;
    json_auto_t *nodes = NULL;
    int code = mu_client_get(tool, "revisions", &answer);
    const json_t *revisions = json_object_get(answer, "revisions");

    code = code ? code : mu_client_get(tool, "hello", &hello);
    code = code ? code : mu_client_get(tool, "nodes", &nodes);
    for (size_t i = 0; !code && i < json_array_size(revisions); i++) {
        json_t *one = json_array_get(revisions, i);

        if (mu_text_equal_or_null(mu_field_text(one, "revision"), newest) &&
            is_submitted_by(one, mu_field_text_or(hello, "user", "")) &&
            !mu_field_text_equals(one, "node", mu_field_text_or(nodes, "local", ""))) {
            mu_tool_warn(tool, "this undoes a change that was made on another node: %s",
                         title(tool, &(struct told){.json = one, .name = newest}));
        }
    }
    return code;
}

/* Shows the way back, asks, goes. */
static int
go_back(struct mu_tool *tool, const struct told *told, const struct undone *undone,
        struct mu_cib_edit *edit)
{
    int code = restore(edit, told);

    /* At the prompt, the warnings below let the operator decide. */
    if (!code && undone->doubt && (tool->is_yes || !isatty(STDIN_FILENO))) {
        code = mu_diagnostic_refuse(
            tool,
            mu_text_make(&tool->arena,
                         "cannot roll back to \"-1\": %s; nothing was changed; %s",
                         undone->doubt, doubt_remedy_describe(tool, told, undone)),
            false);
    }
    if (!code && told->is_last) {
        code = other_node_warn(tool, undone->newest);
    }
    code = code ? code : restore_limit(edit, undone);
    if (code) {
        return code;
    }
    if (!mu_cib_edit_has_changed(edit)) {
        mu_cib_edit_report_unchanged(edit);
        mu_tool_say(tool,
                    "nothing to change: the declared configuration already "
                    "matches revision %s",
                    told->name);
        return MU_TOOL_OK;
    }
    if (!tool->message) {
        tool->message =
            mu_text_make(&tool->arena, "rollback to revision %s", told->name);
    }
    if (!tool->is_dry_run && !tool->is_json) {
        code = mu_preview_show(edit);
        if (code) {
            return code;
        }
    }
    mu_tool_warn_all(tool, "this undoes a change by another user", undone->foreign.items,
                     undone->foreign.count);
    mu_tool_warn_all(tool, "this keeps a later change by a script or a hook", undone->skipped.items,
                     undone->skipped.count);
    if (!tool->is_dry_run &&
        !mu_tool_ask(tool,
                     mu_text_make(&tool->arena, "Roll back to revision %s",
                                  told->name))) {
        return mu_tool_fail(tool,
                            "confirmation required to roll back to "
                            "revision %s; nothing was changed; use --yes",
                            told->name);
    }
    edit->is_restore = true;
    code = mu_cib_edit_commit(edit);
    if (!code && !tool->is_dry_run && !edit->was_refused) {
        mu_tool_say(tool, "rolled back to revision %s", told->name);
    }
    return code;
}

/* Starts again if an agent was faster, but not if another operator was. */
static int
roll_back(struct mu_tool *tool, const struct told *told)
{
    const char *first_base = NULL;
    const char *newest = NULL;

    for (unsigned i = 0; i < MU_PRECONDITION_TRIES_MAX; i++) {
        struct mu_cib_edit edit;
        struct undone undone;
        int code = mu_cib_edit_open(tool, true, &edit);

        if (code) {
            return code;
        }
        code = undone_find(tool, told, &undone);
        if (i == 0) {
            first_base = edit.base;
            newest = undone.newest;
        }
        if (!code) {
            code = mu_text_equal_or_null(newest, undone.newest)
                       ? go_back(tool, told, &undone, &edit)
                       : mu_precondition_report_conflict(tool, first_base);
        }
        mu_cib_edit_close(&edit);
        if (!edit.was_refused) {
            return code;
        }
    }
    return mu_precondition_report_conflict(tool, first_base);
}

/* Returns the epoch of "12", "0.12" or "0.12.3"; not positive for "-1" and "current". */
static long long
epoch_of(const char *revision)
{
    const char *dot = strchr(revision, '.');

    return strtoll(dot ? dot + 1 : revision, NULL, 10);
}

int
mu_muster_revisions_rollback(struct mu_tool *tool, int argc, char **argv)
{
    struct told told = {0};
    int code;

    if (tool->file) {
        return mu_tool_usage(tool, "cannot roll back a CIB file: only a "
                                   "running cluster keeps revisions; omit "
                                   "--file and unset CIB_file");
    }
    tool->draft = NULL;
    code = fetch_argument(tool, argv[0], &told);
    if (!code && mu_arguments_has(tool, "--replace-all") &&
        epoch_of(argv[0]) > epoch_of(told.name)) {
        code = mu_tool_fail(tool,
                            "the values of agents in revision %s are no longer stored; omit "
                            "--replace-all, or roll back to revision %s",
                            argv[0], told.name);
    }
    if (!code) {
        code = roll_back(tool, &told);
    }
    json_decref(told.json);
    return code ? code : mu_client_settle(tool);
}
