/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/command.h"

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "base/text.h"
#include "crm/apply.h"
#include "crm/edit.h"
#include "crm/grammar.h"
#include "crm/refs.h"
#include "crm/values.h"
#include "doc/doc_query.h"
#include "model/config.h"

struct command {
    struct mu_workspace *workspace;
    const struct mu_statement *statement;
    const struct mu_word *words; /* Behind the name of the command. */
    size_t count;
    bool is_forced;
};

static int
usage_fail(struct command *command, size_t position, const char *usage)
{
    const struct mu_word *word = position < command->count
                                     ? &command->words[position]
                                     : &command->statement->last;

    return mu_report_error(command->workspace->report, MU_CODE_SYNTAX,
                           word, "expected %s", usage);
}

static int
delete_run(struct command *command)
{
    const char **names;

    if (command->count == 0) {
        return usage_fail(command, 0, "the id of an object");
    }
    names =
        mu_arena_new(command->workspace->arena, const char *, command->count);
    for (size_t i = 0; i < command->count; i++) {
        const struct mu_doc_element *object;

        names[i] = command->words[i].text;
        object = mu_workspace_object(command->workspace, names[i]);
        if (object && mu_doc_is(object, "node") && !command->is_forced) {
            return mu_report_error(
                command->workspace->report, MU_CODE_USED,
                &command->words[i],
                "\"%.80s\" is a node; use \"muster node delete\" to remove the "
                "node from the cluster, or use --force to delete only its "
                "configuration entry",
                names[i]);
        }
    }
    return mu_command_delete(command->workspace, names, command->words,
                             command->count);
}

static int
rename_run(struct command *command)
{
    struct mu_workspace *workspace = command->workspace;
    struct mu_doc_element *object;
    const char *from;
    const char *to;

    if (command->count != 2) {
        return usage_fail(command, command->count, "OLD-ID NEW-ID");
    }
    from = command->words[0].text;
    to = command->words[1].text;
    object = mu_workspace_find(workspace, from);
    if (!object || mu_kinds_of(object) == MU_KIND_NONE) {
        if (mu_workspace_object(workspace, from)) {
            return mu_report_error(workspace->report, MU_CODE_USED,
                                   &command->words[0],
                                   "object \"%.80s\" cannot be renamed", from);
        }
        return mu_workspace_missing(workspace, &command->words[0], "object",
                                    from);
    }
    if (!mu_text_is_id(to)) {
        return mu_report_error(workspace->report, MU_CODE_NAME,
                               &command->words[1], "invalid id \"%.80s\"", to);
    }
    if (mu_workspace_find(workspace, to)) {
        return mu_report_error(workspace->report, MU_CODE_NAME,
                               &command->words[1],
                               "id \"%.80s\" is already in use", to);
    }
    if (mu_config_is_connection(mu_doc_get(object, "provider"), mu_doc_get(object, "type"))) {
        mu_report_warning(workspace->report, &command->words[0], to,
                          "the key that remote node \"%.80s\" got when it joined is invalid for "
                          "the name \"%.80s\"; run \"muster cluster destroy\" on the node, and "
                          "join it again under that host name",
                          from, to);
    }
    /* The ids inside stay as they are: others may have kept them. */
    mu_workspace_release(workspace, from);
    if (!mu_workspace_claim(workspace, object, to)) {
        mu_unreachable();
    }
    mu_refs_rename(workspace, from, to);
    return 0;
}

static int
group_add(struct command *command, struct mu_doc_element *group,
          struct mu_doc_element *member)
{
    struct mu_workspace *workspace = command->workspace;
    struct mu_doc_element *neighbour = NULL;
    bool is_before = false;

    if (!mu_doc_is(mu_doc_parent(member), "resources")) {
        return mu_report_error(
            workspace->report, MU_CODE_USED, &command->words[2],
            "resource \"%.80s\" is already in %s \"%.80s\"",
            command->words[2].text, mu_doc_name(mu_doc_parent(member)),
            mu_doc_get(mu_doc_parent(member), "id"));
    }
    if (command->count > 3) {
        is_before = mu_text_casecmp(command->words[3].text, "before") == 0;
        if (command->count != 5 ||
            (!is_before &&
             mu_text_casecmp(command->words[3].text, "after") != 0)) {
            return usage_fail(command, command->count > 5 ? 5 : 3,
                              "before ID or after ID");
        }
        neighbour = mu_workspace_find(workspace, command->words[4].text);
        if (!neighbour || mu_doc_parent(neighbour) != group) {
            return mu_workspace_missing(workspace, &command->words[4],
                                        "group member", command->words[4].text);
        }
        neighbour = is_before ? neighbour : mu_doc_next(neighbour);
    }
    if (neighbour) {
        mu_doc_insert_before(neighbour, member);
    } else {
        mu_doc_append(group, member);
    }
    /* Constraints that name the member stay: the group exists, and whoever
     * adds to it may mean the member alone. */
    return 0;
}

static bool
has_member(const struct mu_doc_element *container)
{
    MU_DOC_FOREACH (child, container) {
        if (mu_kinds_of(child) != MU_KIND_NONE) {
            return true;
        }
    }
    return false;
}

static int
group_remove(struct command *command, struct mu_doc_element *group,
             struct mu_doc_element *member)
{
    struct mu_workspace *workspace = command->workspace;

    if (command->count != 3) {
        return usage_fail(command, 3, "the end of the command");
    }
    if (mu_doc_parent(member) != group) {
        return mu_workspace_missing(workspace, &command->words[2],
                                    "group member", command->words[2].text);
    }
    mu_doc_append(mu_workspace_section_get(workspace, "resources"), member);
    if (!has_member(group)) {
        return mu_report_error(workspace->report, MU_CODE_USED,
                               &command->words[2],
                               "cannot remove resource \"%.80s\": it is the "
                               "last member of the group; delete the group "
                               "instead",
                               command->words[2].text);
    }
    return 0;
}

static int
modgroup_run(struct command *command)
{
    struct mu_workspace *workspace = command->workspace;
    struct mu_doc_element *group;
    struct mu_doc_element *member;
    bool is_add;

    if (command->count < 3) {
        return usage_fail(command, command->count,
                          "GROUP add ID [before|after ID] or GROUP remove ID");
    }
    group = mu_workspace_find(workspace, command->words[0].text);
    if (!mu_doc_is(group, "group")) {
        return mu_workspace_missing(workspace, &command->words[0], "group",
                                    command->words[0].text);
    }
    is_add = mu_text_casecmp(command->words[1].text, "add") == 0;
    if (!is_add && mu_text_casecmp(command->words[1].text, "remove") != 0) {
        return usage_fail(command, 1, "add or remove");
    }
    member = mu_workspace_find(workspace, command->words[2].text);
    if (!mu_doc_is(member, "primitive")) {
        return mu_workspace_missing(workspace, &command->words[2], "primitive",
                                    command->words[2].text);
    }
    return is_add ? group_add(command, group, member)
                  : group_remove(command, group, member);
}

/* Returns the pair 'name' of an object itself or in one of its sets. */
static struct mu_doc_element *
pair_find(struct mu_doc_element *object, const char *name)
{
    struct mu_doc_element *pair =
        mu_doc_first_with(object, "nvpair", "name", name);

    for (struct mu_doc_element *set = mu_doc_first(object); set && !pair;
         set = mu_doc_next(set)) {
        if (mu_doc_is(set, "instance_attributes") ||
            mu_doc_is(set, "meta_attributes") ||
            mu_doc_is(set, "utilization")) {
            pair = mu_doc_first_with(set, "nvpair", "name", name);
        }
    }
    return pair;
}

static struct mu_doc_element *
op_find(struct mu_doc_element *object, const char *name, const char *interval,
        size_t *count)
{
    struct mu_doc_element *operations =
        mu_doc_first_named(object, "operations");
    struct mu_doc_element *found = NULL;

    MU_DOC_FOREACH (op, operations) {
        if (mu_doc_attribute_equals(op, "name", name) && (!interval || mu_doc_attribute_equals(op, "interval", interval))) {
            found = op;
            (*count)++;
        }
    }
    return found;
}

/* Sets a parameter of the operation itself where it has one of that name, or
 * one of the attributes that operations have. */
static int
op_attribute_set(struct command *command, struct mu_doc_element *op,
                 const char *name)
{
    struct mu_report *report = command->workspace->report;
    const struct mu_word *word = &command->words[1];
    struct mu_doc_element *pair = pair_find(op, name);
    bool is_key = strcmp(name, "id") == 0 || strcmp(name, "name") == 0;
    const char *value =
        mu_values_convert(command->workspace->arena, "op", name, word->text);

    if (pair) {
        mu_doc_set(pair, "value", value);
        return mu_values_check_pair(report, pair, word);
    }
    if (is_key || !mu_option_find(MU_SCOPE_OPERATION, name)) {
        return mu_report_error(report, MU_CODE_MISSING,
                               &command->words[0],
                               "unknown operation attribute \"%.80s\"", name);
    }
    mu_doc_set(op, name, value);
    return mu_values_check_one(report, MU_SCOPE_OPERATION, name, value, word);
}

static int
op_value_set(struct command *command, struct mu_doc_element *object,
             const char *path)
{
    struct mu_arena *arena = command->workspace->arena;
    const char *dot = strchr(path, '.');
    const char *last = strrchr(path, '.');
    const char *op_name = mu_arena_strndup(arena, path, (size_t)(dot - path));
    const char *interval =
        dot == last
            ? NULL
            : mu_arena_strndup(arena, dot + 1, (size_t)(last - dot) - 1);
    size_t count = 0;
    struct mu_doc_element *op =
        op_find(object, op_name,
                mu_values_convert(arena, "op", "interval", interval), &count);

    if (count != 1) {
        return mu_report_error(
            command->workspace->report, MU_CODE_MISSING,
            &command->words[0],
            count == 0 ? "resource \"%.80s\" has no operation \"%.80s\""
                       : "resource \"%.80s\" has several \"%.80s\" operations; "
                         "specify the interval, as in ID.monitor.10s.timeout",
            mu_kinds_name_of(object), op_name);
    }
    return op_attribute_set(command, op, last + 1);
}

static int
value_set(struct command *command, struct mu_doc_element *object,
          const char *path)
{
    struct mu_doc_element *pair = pair_find(object, path);

    if (pair) {
        const char *value = mu_values_convert(command->workspace->arena,
                                              mu_doc_name(mu_doc_parent(pair)),
                                              path, command->words[1].text);

        mu_doc_set(pair, "value", value);
        return mu_values_check_pair(command->workspace->report, pair,
                                    &command->words[1]);
    }
    if (strchr(path, '.')) {
        return op_value_set(command, object, path);
    }
    return mu_report_error(command->workspace->report, MU_CODE_MISSING,
                           &command->words[0],
                           "object \"%.80s\" has no attribute \"%.80s\"",
                           mu_kinds_name_of(object), path);
}

/* set ID[.OP[.INTERVAL]].NAME VALUE. Ids may hold dots: the longest one that
 * exists is meant. */
static int
set_run(struct command *command)
{
    struct mu_workspace *workspace = command->workspace;
    const char *path;
    size_t length;

    if (command->count != 2) {
        return usage_fail(command, command->count > 2 ? 2 : command->count,
                          "ID.NAME VALUE or ID.OP[.INTERVAL].NAME VALUE");
    }
    path = command->words[0].text;
    for (length = strlen(path); length > 0; length--) {
        struct mu_doc_element *object;

        if (path[length] != '.') {
            continue;
        }
        object = mu_workspace_object(
            workspace, mu_arena_strndup(workspace->arena, path, length));
        if (object) {
            return value_set(command, object, path + length + 1);
        }
    }
    length = strcspn(path, ".");
    return mu_workspace_missing(
        workspace, &command->words[0], "object",
        mu_arena_strndup(workspace->arena, path, length));
}

static int
monitor_role(struct command *command, struct mu_doc_element *op,
             const char *text)
{
    const struct mu_grammar_options options = {
        .has_promoted = command->workspace->has_promoted};
    const struct mu_grammar grammar = {.options = &options};
    const char *role = mu_grammar_role(&grammar, text);

    if (!role) {
        return mu_report_error(command->workspace->report,
                               MU_CODE_SYNTAX, &command->words[0],
                               "invalid role \"%.80s\": expected Started, "
                               "Stopped, Promoted or Unpromoted",
                               text);
    }
    mu_doc_set(op, "role", role);
    return 0;
}

/* monitor RSC[:ROLE] INTERVAL[:TIMEOUT]. */
static int
monitor_run(struct command *command)
{
    struct mu_workspace *workspace = command->workspace;
    const char *colon;
    const char *id;
    const char *interval;
    struct mu_doc_element *primitive;
    struct mu_doc_element *operations;
    struct mu_doc_element *op;

    if (command->count != 2) {
        return usage_fail(command, command->count > 2 ? 2 : command->count,
                          "RESOURCE[:ROLE] INTERVAL[:TIMEOUT]");
    }
    colon = strchr(command->words[0].text, ':');
    id = mu_arena_strndup(workspace->arena, command->words[0].text,
                          strcspn(command->words[0].text, ":"));
    primitive = mu_workspace_find(workspace, id);
    if (!mu_doc_is(primitive, "primitive") &&
        !mu_doc_is(primitive, "template")) {
        return mu_workspace_missing(workspace, &command->words[0], "primitive",
                                    id);
    }
    operations = mu_doc_first_named(primitive, "operations");
    if (!operations) {
        operations = mu_doc_add(primitive, "operations");
    }
    op = mu_doc_add(operations, "op");
    mu_doc_set(op, "name", "monitor");
    interval = mu_arena_strndup(workspace->arena, command->words[1].text,
                                strcspn(command->words[1].text, ":"));
    mu_doc_set(op, "interval", interval);
    if (colon && monitor_role(command, op, colon + 1) < 0) {
        return -EBADMSG;
    }
    colon = strchr(command->words[1].text, ':');
    if (colon) {
        mu_doc_set(op, "timeout", colon + 1);
    }
    mu_values_convert_all(workspace->arena, op);
    if (mu_values_check_one(workspace->report, MU_SCOPE_OPERATION, "interval",
                            mu_doc_get(op, "interval"), &command->words[1]) < 0 ||
        (colon &&
         mu_values_check_one(workspace->report, MU_SCOPE_OPERATION, "timeout",
                             mu_doc_get(op, "timeout"),
                             &command->words[1]) < 0)) {
        return -EBADMSG;
    }
    return mu_workspace_identify(workspace, primitive, NULL);
}

static int
erase_run(struct command *command)
{
    bool with_nodes = command->count == 1 &&
                      mu_text_casecmp(command->words[0].text, "nodes") == 0;

    if (command->count > 0 && !with_nodes) {
        return usage_fail(command, 0, "\"nodes\" or no argument");
    }
    mu_command_erase(command->workspace, with_nodes);
    return 0;
}

static const struct {
    const char *name;
    int (*run)(struct command *command);
} commands[] = {
    {"delete", delete_run},     {"rm", delete_run}, {"rename", rename_run},
    {"modgroup", modgroup_run}, {"set", set_run},   {"monitor", monitor_run},
    {"erase", erase_run},
};

enum { COMMANDS_COUNT = sizeof(commands) / sizeof(commands[0]) };

bool
mu_command_is(const char *keyword)
{
    for (size_t i = 0; i < COMMANDS_COUNT; i++) {
        if (mu_text_casecmp(keyword, commands[i].name) == 0) {
            return true;
        }
    }
    return false;
}

int
mu_command_run(struct mu_workspace *workspace,
               const struct mu_statement *statement, bool is_forced)
{
    struct command command = {
        .workspace = workspace,
        .statement = statement,
        .words = statement->words + 1,
        .count = statement->words_count - 1,
        .is_forced = is_forced,
    };

    for (size_t i = 0; i < COMMANDS_COUNT; i++) {
        if (mu_text_casecmp(statement->words[0].text, commands[i].name) == 0) {
            return commands[i].run(&command);
        }
    }
    mu_unreachable();
}

static bool
is_named(const struct mu_doc_element *object, const char *const *names,
         size_t count)
{
    const char *name = mu_kinds_name_of(object);

    return name && MU_ANY(item, names, count, strcmp(*item, name) == 0);
}

/* Refuses to delete what another object, not deleted along, cannot do
 * without. */
static int
delete_check(struct mu_workspace *workspace,
             const struct mu_doc_element *object, const struct mu_word *word,
             const char *const *names, size_t count)
{
    const struct mu_doc_element *holder = mu_refs_holder(workspace, object);
    const char *name = mu_kinds_name_of(object);
    struct mu_doc_element *other = NULL;

    if (holder && !is_named(holder, names, count)) {
        return mu_report_error(workspace->report, MU_CODE_USED, word,
                               "object \"%.80s\" still refers to attributes of "
                               "\"%.80s\"",
                               mu_kinds_name_of(holder), name);
    }
    if (!mu_doc_is(object, "template")) {
        return 0;
    }
    while ((other = mu_workspace_next(workspace, other))) {
        const char *template = mu_doc_get(other, "template");

        if (template && strcmp(template, name) == 0 &&
            !is_named(other, names, count)) {
            return mu_report_error(workspace->report, MU_CODE_USED,
                                   word,
                                   "primitive \"%.80s\" still uses template "
                                   "\"%.80s\"",
                                   mu_kinds_name_of(other), name);
        }
    }
    return 0;
}

/* Without its stopped group or clone a member would start. */
static void
members_keep_stopped(struct mu_workspace *workspace, struct mu_doc_element *container,
                     const char *const *deleted, size_t count)
{
    const char *role =
        mu_edit_get(workspace->doc, mu_doc_get(container, "id"), MU_EDIT_META, "target-role");

    if (!role || mu_text_casecmp(role, "Stopped") != 0) {
        return;
    }
    MU_DOC_FOREACH (child, container) {
        const char *id = mu_doc_get(child, "id");
        struct mu_doc_element *set;
        struct mu_doc_element *pair;

        if (mu_kinds_of(child) == MU_KIND_NONE ||
            mu_edit_get(workspace->doc, id, MU_EDIT_META, "target-role")) {
            continue;
        }
        set = mu_doc_first_named(child, "meta_attributes");
        if (!set || mu_doc_get(set, "id-ref") || mu_doc_first_named(set, "rule")) {
            set = mu_doc_make(workspace->doc, "meta_attributes");
            mu_doc_append(child, set);
            mu_workspace_claim_new(workspace, set,
                                   mu_text_make(workspace->arena, "%s-meta_attributes", id));
        }
        pair = mu_doc_make(workspace->doc, "nvpair");
        mu_doc_append(set, pair);
        mu_workspace_claim_new(
            workspace, pair,
            mu_text_make(workspace->arena, "%s-target-role", mu_doc_get(set, "id")));
        mu_doc_set(pair, "name", "target-role");
        mu_doc_set(pair, "value", role);
        if (is_named(child, deleted, count)) {
            continue;
        }
        mu_report_info(workspace->report, id,
                       "resource \"%.80s\" stays in the configuration and "
                       "remains stopped",
                       id);
    }
}

/* Deletes one object, and the containers that are empty without it. */
static void
object_delete(struct mu_workspace *workspace, struct mu_doc_element *object,
              const char *const *deleted, size_t count)
{
    const char *heir = NULL;

    if (mu_doc_is(object, "node")) {
        mu_refs_remove_node(workspace, object);
        return;
    }
    if (mu_kinds_is_container(mu_kinds_of(object))) {
        for (const struct mu_doc_element *child = mu_doc_first(object);
             child && !heir; child = mu_doc_next(child)) {
            if (mu_kinds_of(child) != MU_KIND_NONE) {
                heir = mu_doc_get(child, "id");
            }
        }
        members_keep_stopped(workspace, object, deleted, count);
        mu_apply_free_members(workspace, object);
    }
    while (object) {
        struct mu_doc_element *parent = mu_doc_parent(object);
        const char *id = mu_kinds_name_of(object);

        mu_workspace_drop(workspace, object);
        if (id) {
            if (heir) {
                mu_refs_redirect(workspace, id, heir);
            }
            mu_refs_remove(workspace, id);
        }
        object = NULL;
        if (mu_kinds_is_container(mu_kinds_of(parent)) &&
            !mu_doc_is(parent, "bundle") && !has_member(parent)) {
            mu_report_info(workspace->report, mu_doc_get(parent, "id"),
                           "%s \"%.80s\" is removed, because its last member "
                           "is deleted",
                           mu_doc_name(parent), mu_doc_get(parent, "id"));
            object = parent;
        }
    }
}

int
mu_command_delete(struct mu_workspace *workspace, const char *const *names,
                  const struct mu_word *words, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct mu_word *word = words ? &words[i] : NULL;
        struct mu_doc_element *object =
            mu_workspace_object(workspace, names[i]);
        int r;

        if (!object) {
            return mu_workspace_missing(workspace, word, "object", names[i]);
        }
        r = delete_check(workspace, object, word, names, count);
        if (r < 0) {
            return r;
        }
    }
    for (size_t i = 0; i < count; i++) {
        struct mu_doc_element *object =
            mu_workspace_object(workspace, names[i]);

        /* It may have gone with another one. */
        if (object) {
            object_delete(workspace, object, names, count);
        }
    }
    return 0;
}

void
mu_command_erase(struct mu_workspace *workspace, bool with_nodes)
{
    MU_DOC_FOREACH_SAFE (section, workspace->configuration) {
        if (mu_doc_is(section, "fencing-topology")) {
            mu_workspace_drop(workspace, section);
        } else if (with_nodes || !mu_doc_is(section, "nodes")) {
            while (mu_doc_first_node(section)) {
                mu_workspace_drop(workspace, mu_doc_first_node(section));
            }
        }
    }
}
