/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/ability.h"

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/text.h"
#include "base/value.h"
#include "doc/doc.h"
#include "doc/doc_query.h"

static const struct {
    const char *name;
    uint32_t flag;
} actions[] = {
    {"reboot", MU_ABILITY_REBOOT}, {"off", MU_ABILITY_OFF},
    {"on", MU_ABILITY_ON},         {"status", MU_ABILITY_STATUS},
    {"list", MU_ABILITY_LIST},     {"monitor", MU_ABILITY_MONITOR},
};

static void
action_read(const struct mu_doc_element *element, struct mu_ability *ability)
{
    const char *name = mu_doc_get(element, "name");

    for (size_t i = 0; name && i < sizeof(actions) / sizeof(actions[0]); i++) {
        if (strcmp(name, actions[i].name) == 0) {
            ability->actions |= actions[i].flag;
        }
    }
    if (name && strcmp(name, "on") == 0) {
        ability->is_automatic |= mu_value_bool(mu_doc_get(element, "automatic"), false);
        ability->is_on_target |= mu_value_bool(mu_doc_get(element, "on_target"), false);
    }
}

int
mu_ability_read(struct mu_span metadata, struct mu_ability *ret_ability,
                struct mu_errbuf *err)
{
    const struct mu_doc_element *root;
    struct mu_ability ability = {0};
    struct mu_doc *doc;
    int rc = mu_doc_parse(metadata, &doc, err);

    if (rc < 0) {
        return rc;
    }
    root = mu_doc_root(doc);
    MU_DOC_FOREACH_IN_TREE (at, root) {
        const char *name = mu_doc_get(at, "name");

        if (mu_doc_is(at, "action")) {
            action_read(at, &ability);
        } else if (name && mu_doc_is(at, "parameter") &&
                   (strcmp(name, "plug") == 0 || strcmp(name, "port") == 0)) {
            ability.takes_port = true;
        }
    }
    mu_doc_free(doc);
    if (ability.actions == 0) {
        mu_errbuf_set(err, "the agent's metadata lists no fencing action");
        return -EBADMSG;
    }
    *ret_ability = ability;
    return 0;
}

static const char *
param_of(const struct mu_call_wish *wish, const char *name)
{
    return mu_pair_find(wish->params, wish->params_count, name);
}

/* Returns the word that the device's parameters put in the place of an action,
 * or null. A plain "action" is meant for the agent run by hand; here it says
 * how the node is to be ended. */
static const char *
mapped_action(const struct mu_call_wish *wish, const char *name)
{
    char parameter[MU_NAME_SIZE_MAX];
    const char *mapped = NULL;
    const char *plain = param_of(wish, "action");

    if (mu_text_format(parameter, sizeof(parameter), "pcmk_%s_action", name)) {
        mapped = param_of(wish, parameter);
    }
    if (mapped && *mapped) {
        return mapped;
    }
    if (!plain || !*plain || strcmp(plain, "reboot") == 0) {
        return NULL;
    }
    return strcmp(name, "reboot") == 0 ||
                   (strcmp(name, "off") == 0 && strcmp(plain, "off") != 0)
               ? plain
               : NULL;
}

bool
mu_ability_is_harmless(const char *action)
{
    static const char *const words[] = {
        "status", "monitor", "list",         "list-status", "metadata",
        "on",     "manpage", "validate-all", "meta-data",   "help"};

    return MU_ANY(word, words, MU_COUNT(words), mu_text_casecmp(action, *word) == 0);
}

static bool
can(const struct mu_ability *ability, uint32_t action)
{
    return ability->actions == 0 || (ability->actions & action) != 0;
}

static struct mu_call
call_make(const struct mu_call_wish *wish, enum mu_call_purpose purpose,
          const char *name)
{
    const char *mapped = mapped_action(wish, name);

    return (struct mu_call){
        .purpose = purpose, .name = name, .action = mapped ? mapped : name};
}

/* Tells whether a port stands in the parameters: the device switches one
 * machine only, and there is nothing to ask. */
static bool
is_port_fixed(const struct mu_call_wish *wish)
{
    const char *const names[] = {param_of(wish, "pcmk_host_argument"), "plug",
                                 "port"};

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        const char *port = names[i] ? param_of(wish, names[i]) : NULL;

        if (port && strcmp(port, "dynamic") != 0) {
            return true;
        }
    }
    return false;
}

/* Whether the device knows the node is asked where the parameters say so, or
 * say nothing and the device has a list. An agent without a list that does not
 * know the node fails by itself. */
static int
check_add(const struct mu_ability *ability, const struct mu_call_wish *wish,
          struct mu_call *calls, struct mu_errbuf *err)
{
    const char *check = param_of(wish, "pcmk_host_check");
    bool is_list = check && strcmp(check, "dynamic-list") == 0;
    bool is_status = check && strcmp(check, "status") == 0;

    if ((is_list && !can(ability, MU_ABILITY_LIST)) ||
        (is_status && !can(ability, MU_ABILITY_STATUS))) {
        mu_errbuf_set(err,
                      "fence agent %s does not support pcmk_host_check=%s; "
                      "list the nodes in pcmk_host_list",
                      wish->type, check);
        return -ENOTSUP;
    }
    if (is_status) {
        calls[0] = call_make(wish, MU_CALL_STATUS, "status");
        return 1;
    }
    if (is_list || (!check && ability->takes_port &&
                    (ability->actions & MU_ABILITY_LIST) != 0 &&
                    !param_of(wish, "pcmk_host_list") &&
                    !param_of(wish, "pcmk_host_map") && !is_port_fixed(wish))) {
        calls[0] = call_make(wish, MU_CALL_LIST, "list");
        calls[0].may_fail = !is_list;
        return 1;
    }
    return 0;
}

/* Ends a node, or lets it go on. */
static int
power_add(const struct mu_ability *ability, const struct mu_call_wish *wish,
          struct mu_call *calls, struct mu_errbuf *err)
{
    bool is_reboot = strcmp(wish->op_name, "reboot") == 0;
    int count = 1;

    calls[0] = call_make(wish, MU_CALL_ACT, wish->op_name);
    if (calls[0].action == calls[0].name && is_reboot &&
        !can(ability, MU_ABILITY_REBOOT)) {
        calls[0] = call_make(wish, MU_CALL_ACT, "off");
        if (!ability->is_automatic && can(ability, MU_ABILITY_ON)) {
            calls[1] = call_make(wish, MU_CALL_RETURN, "on");
            calls[1].may_fail = true;
            count = 2;
        }
    }
    if (mu_ability_is_harmless(calls[0].action)) {
        mu_errbuf_set(err,
                      "pcmk_%s_action=%s would not fence the node; remove this "
                      "parameter, or specify an action of %s that fences the "
                      "node",
                      calls[0].name, calls[0].action, wish->type);
        return -ENOTSUP;
    }
    if (calls[0].action == calls[0].name && strcmp(calls[0].name, "off") == 0 &&
        !can(ability, MU_ABILITY_OFF)) {
        mu_errbuf_set(err,
                      "fence agent %s supports \"reboot\" but not \"off\"; set "
                      "fencing-action=reboot, or use another agent",
                      wish->type);
        return -ENOTSUP;
    }
    return count;
}

/* What only lets in when the node comes back must not do so earlier: it may run
 * on, cut off and unaware. */
static int
on_add(const struct mu_ability *ability, const struct mu_call_wish *wish,
       struct mu_call *calls, struct mu_errbuf *err)
{
    int count;

    if (wish->is_return &&
        (ability->is_automatic || !can(ability, MU_ABILITY_ON))) {
        return 0;
    }
    if (!can(ability, MU_ABILITY_ON)) {
        mu_errbuf_set(err,
                      "fence agent %s does not support unfencing (action "
                      "\"on\"); remove provides=unfencing from the device",
                      wish->type);
        return -ENOTSUP;
    }
    count = check_add(ability, wish, calls, err);
    if (count < 0) {
        return count;
    }
    if (count == 1 && calls[0].purpose != MU_CALL_LIST) {
        count = 0; /* Only a list says what the device calls the node. */
    }
    calls[count] = call_make(wish, MU_CALL_ACT, "on");
    return count + 1;
}

/* Harmless, and as near to the deed as can be. */
static int
look_add(const struct mu_ability *ability, const struct mu_call_wish *wish,
         struct mu_call *calls, struct mu_errbuf *err)
{
    int count = check_add(ability, wish, calls, err);

    if (count < 0) {
        return count;
    }
    if (count == 1 && calls[0].purpose == MU_CALL_STATUS) {
        count = 0; /* Once is enough. */
    }
    calls[count] =
        call_make(wish, MU_CALL_ACT,
                  (ability->actions & MU_ABILITY_STATUS) != 0 ? "status"
                                                              : "monitor");
    return count + 1;
}

int
mu_ability_calls(const struct mu_ability *ability,
                 const struct mu_call_wish *wish,
                 struct mu_call calls[MU_CALLS_MAX], struct mu_errbuf *err)
{
    const char *name = wish->op_name;
    int checks;
    int count;

    if (strcmp(name, "check") == 0) {
        return look_add(ability, wish, calls, err);
    }
    if (strcmp(name, "on") == 0) {
        return on_add(ability, wish, calls, err);
    }
    if (strcmp(name, "reboot") != 0 && strcmp(name, "off") != 0) {
        name = strcmp(name, "start") == 0 ? "monitor" : name;
        calls[0] = call_make(wish, MU_CALL_ACT, name);
        return 1;
    }
    checks = check_add(ability, wish, calls, err);
    if (checks < 0) {
        return checks;
    }
    count = power_add(ability, wish, calls + checks, err);
    return count < 0 ? count : checks + count;
}

static bool
is_blank(char c)
{
    return c == ' ' || c == '\t' || c == '\r';
}

static struct mu_span
word_trim(const char *start, const char *end)
{
    while (start < end && is_blank(*start)) {
        start++;
    }
    while (end > start && is_blank(end[-1])) {
        end--;
    }
    return (struct mu_span){(const unsigned char *)start,
                            (size_t)(end - start)};
}

static bool
word_is(struct mu_span word, const char *name)
{
    char copy[MU_NAME_SIZE_MAX];

    if (word.size != strlen(name) || word.size >= sizeof(copy)) {
        return false;
    }
    memcpy(copy, word.data, word.size);
    copy[word.size] = '\0';
    return mu_text_casecmp(copy, name) == 0;
}

/* Takes the first line from 'answer': a plug, and behind a comma its name. */
static bool
line_take(struct mu_span *answer, struct mu_span *ret_plug,
          struct mu_span *ret_alias)
{
    const char *start = (const char *)answer->data;
    const char *end;
    const char *comma;

    if (answer->size == 0) {
        return false;
    }
    end = memchr(start, '\n', answer->size);
    end = end ? end : start + answer->size;
    comma = memchr(start, ',', (size_t)(end - start));
    *ret_plug = word_trim(start, comma ? comma : end);
    *ret_alias = comma ? word_trim(comma + 1, end) : *ret_plug;
    answer->size -= (size_t)(end - start);
    answer->data += end - start;
    if (answer->size > 0) {
        answer->data++;
        answer->size--;
    }
    return true;
}

/* Agents that have no list, or none yet, say so in a line of their own. */
static bool
is_excuse(struct mu_span plug)
{
    static const char notice[] = "NOTICE:";

    return word_is(plug, "N/A") ||
           (plug.size >= strlen(notice) &&
            memcmp(plug.data, notice, strlen(notice)) == 0);
}

int
mu_ability_find_plug(struct mu_span answer, const char *node, char *plug,
                     size_t plug_size)
{
    struct mu_span found = {NULL, 0};
    struct mu_span id;
    struct mu_span alias;
    bool is_list = false;

    while (line_take(&answer, &id, &alias)) {
        if (id.size == 0 || is_excuse(id)) {
            continue;
        }
        is_list = true;
        if (word_is(id, node)) {
            found =
                id; /* A plug of that name is meant, whatever is called so. */
            break;
        }
        if (word_is(alias, node)) {
            if (found.data) {
                return -ENOTUNIQ;
            }
            found = id;
        }
    }
    if (!found.data) {
        return is_list ? -ENOENT : -ENODATA;
    }
    return mu_text_format(plug, plug_size, "%.*s", (int)found.size,
                          (const char *)found.data)
               ? 0
               : -ENODATA;
}
