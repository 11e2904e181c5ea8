/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/fence_caps.h"

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/text.h"
#include "base/value.h"
#include "doc/doc.h"
#include "doc/doc_query.h"
#include "model/fence_plugin.h"

static const struct {
    const char *name;
    uint32_t flag;
} actions[] = {
    {"reboot", MU_FENCE_CAPS_REBOOT}, {"off", MU_FENCE_CAPS_OFF},
    {"on", MU_FENCE_CAPS_ON},         {"status", MU_FENCE_CAPS_STATUS},
    {"list", MU_FENCE_CAPS_LIST},     {"monitor", MU_FENCE_CAPS_MONITOR},
};

static void
action_read(const struct mu_doc_element *element, struct mu_fence_caps *caps)
{
    const char *name = mu_doc_get(element, "name");

    for (size_t i = 0; name && i < sizeof(actions) / sizeof(actions[0]); i++) {
        if (strcmp(name, actions[i].name) == 0) {
            caps->actions |= actions[i].flag;
        }
    }
    if (name && strcmp(name, "on") == 0) {
        caps->is_automatic |= mu_value_bool(mu_doc_get(element, "automatic"), false);
        caps->is_on_target |= mu_value_bool(mu_doc_get(element, "on_target"), false);
    }
}

int
mu_fence_caps_read(struct mu_span metadata, struct mu_fence_caps *ret_caps, struct mu_errbuf *err)
{
    const struct mu_doc_element *root;
    struct mu_fence_caps caps = {0};
    struct mu_doc *doc;
    int rc = mu_doc_parse(metadata, &doc, err);

    if (rc < 0) {
        return rc;
    }
    root = mu_doc_root(doc);
    MU_DOC_FOREACH_IN_TREE(at, root)
    {
        const char *name = mu_doc_get(at, "name");

        if (mu_doc_is(at, "action")) {
            action_read(at, &caps);
        } else if (name && mu_doc_is(at, "parameter") &&
                   (strcmp(name, "plug") == 0 || strcmp(name, "port") == 0)) {
            caps.takes_port = true;
        }
    }
    mu_doc_free(doc);
    if (caps.actions == 0) {
        mu_errbuf_set(err, "the agent's metadata lists no fencing action");
        return -EBADMSG;
    }
    *ret_caps = caps;
    return 0;
}

static const char *
device_param_get(const struct mu_call_request *request, const char *name)
{
    return mu_pair_find(request->params, request->params_count, name);
}

/* Returns the action that the device's parameters substitute for another, or null. A plain "action"
 * is meant for running the agent manually; here it selects the fencing action. */
static const char *
mapped_action(const struct mu_call_request *request, const char *name)
{
    char parameter[MU_NAME_SIZE_MAX];
    const char *mapped = NULL;
    const char *plain = device_param_get(request, "action");

    if (mu_text_format(parameter, sizeof(parameter), "pcmk_%s_action", name)) {
        mapped = device_param_get(request, parameter);
    }
    if (mapped && *mapped) {
        return mapped;
    }
    if (!plain || !*plain || strcmp(plain, "reboot") == 0) {
        return NULL;
    }
    return strcmp(name, "reboot") == 0 || (strcmp(name, "off") == 0 && strcmp(plain, "off") != 0)
               ? plain
               : NULL;
}

bool
mu_fence_caps_is_harmless_action(const char *action)
{
    static const char *const words[] = {"status",    "monitor", "list",    "list-status",
                                        "metadata",  "on",      "manpage", "validate-all",
                                        "meta-data", "help"};

    return MU_ANY(word, words, MU_COUNT(words), mu_text_casecmp(action, *word) == 0);
}

static bool
supports_action(const struct mu_fence_caps *caps, uint32_t action)
{
    return caps->actions == 0 || (caps->actions & action) != 0;
}

static struct mu_call
call_make(const struct mu_call_request *request, enum mu_call_purpose purpose, const char *name)
{
    const char *mapped = mapped_action(request, name);

    return (struct mu_call){.purpose = purpose, .name = name, .action = mapped ? mapped : name};
}

/* Returns whether the parameters specify a port. The device then fences only one machine, and needs
 * no query. */
static bool
has_port_parameter(const struct mu_call_request *request)
{
    const char *const names[] = {device_param_get(request, "pcmk_host_argument"), "plug", "port"};

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        const char *port = names[i] ? device_param_get(request, names[i]) : NULL;

        if (port && strcmp(port, "dynamic") != 0) {
            return true;
        }
    }
    return false;
}

/* Adds a check that the device can fence the node, if the parameters require it, or by default if
 * the device supports "list". An agent without a list fails by itself for an unknown node. */
static int
host_check_call_add(const struct mu_fence_caps *caps, const struct mu_call_request *request,
                    struct mu_call *calls, struct mu_errbuf *err)
{
    const char *check = device_param_get(request, "pcmk_host_check");
    bool is_list = check && strcmp(check, "dynamic-list") == 0;
    bool is_status = check && strcmp(check, "status") == 0;

    /* A plugin might ignore the target, so only its list shows which machine it would fence. */
    if (mu_fence_plugin_is_type(request->type)) {
        is_list |= is_status || (!check && !device_param_get(request, "pcmk_host_list") &&
                                 !device_param_get(request, "pcmk_host_map"));
        is_status = false;
    }
    if ((is_list && !supports_action(caps, MU_FENCE_CAPS_LIST)) ||
        (is_status && !supports_action(caps, MU_FENCE_CAPS_STATUS))) {
        mu_errbuf_set(err,
                      "fence agent %s does not support pcmk_host_check=%s; "
                      "list the nodes in pcmk_host_list",
                      request->type, check);
        return -ENOTSUP;
    }
    if (is_status) {
        calls[0] = call_make(request, MU_CALL_STATUS, "status");
        return 1;
    }
    if (is_list || (!check && caps->takes_port && (caps->actions & MU_FENCE_CAPS_LIST) != 0 &&
                    !device_param_get(request, "pcmk_host_list") &&
                    !device_param_get(request, "pcmk_host_map") && !has_port_parameter(request))) {
        calls[0] = call_make(request, MU_CALL_LIST, "list");
        calls[0].may_fail = !is_list;
        return 1;
    }
    return 0;
}

/* Adds the calls that fence or unfence a node. */
static int
power_calls_add(const struct mu_fence_caps *caps, const struct mu_call_request *request,
                struct mu_call *calls, struct mu_errbuf *err)
{
    bool is_reboot = strcmp(request->op_name, "reboot") == 0;
    int count = 1;

    calls[0] = call_make(request, MU_CALL_ACT, request->op_name);
    if (calls[0].action == calls[0].name && is_reboot &&
        !supports_action(caps, MU_FENCE_CAPS_REBOOT)) {
        calls[0] = call_make(request, MU_CALL_ACT, "off");
        if (!caps->is_automatic && supports_action(caps, MU_FENCE_CAPS_ON)) {
            calls[1] = call_make(request, MU_CALL_RETURN, "on");
            calls[1].may_fail = true;
            count = 2;
        }
    }
    if (mu_fence_caps_is_harmless_action(calls[0].action)) {
        mu_errbuf_set(err,
                      "pcmk_%s_action=%s would not fence the node; remove this "
                      "parameter, or specify an action of %s that fences the "
                      "node",
                      calls[0].name, calls[0].action, request->type);
        return -ENOTSUP;
    }
    if (calls[0].action == calls[0].name && strcmp(calls[0].name, "off") == 0 &&
        !supports_action(caps, MU_FENCE_CAPS_OFF)) {
        mu_errbuf_set(err,
                      "fence agent %s supports \"reboot\" but not \"off\"; set "
                      "fencing-action=reboot, or use another agent",
                      request->type);
        return -ENOTSUP;
    }
    return count;
}

/* A device with automatic unfencing must not unfence before the node rejoins: the isolated node
 * might still be running. */
static int
power_on_call_add(const struct mu_fence_caps *caps, const struct mu_call_request *request,
                  struct mu_call *calls, struct mu_errbuf *err)
{
    int count;

    if (request->is_return && (caps->is_automatic || !supports_action(caps, MU_FENCE_CAPS_ON))) {
        return 0;
    }
    if (!supports_action(caps, MU_FENCE_CAPS_ON)) {
        mu_errbuf_set(err,
                      "fence agent %s does not support unfencing (action "
                      "\"on\"); remove provides=unfencing from the device",
                      request->type);
        return -ENOTSUP;
    }
    count = host_check_call_add(caps, request, calls, err);
    if (count < 0) {
        return count;
    }
    if (count == 1 && calls[0].purpose != MU_CALL_LIST) {
        count = 0; /* Only a list gives the device's name for the node. */
    }
    calls[count] = call_make(request, MU_CALL_ACT, "on");
    return count + 1;
}

/* Harmless, and as near to the deed as can be. */
static int
status_call_add(const struct mu_fence_caps *caps, const struct mu_call_request *request,
                struct mu_call *calls, struct mu_errbuf *err)
{
    int count = host_check_call_add(caps, request, calls, err);

    if (count < 0) {
        return count;
    }
    if (count == 1 && calls[0].purpose == MU_CALL_STATUS) {
        count = 0; /* Once is enough. */
    }
    calls[count] = call_make(request, MU_CALL_ACT,
                             (caps->actions & MU_FENCE_CAPS_STATUS) != 0 ? "status" : "monitor");
    return count + 1;
}

int
mu_fence_caps_plan_calls(const struct mu_fence_caps *caps, const struct mu_call_request *request,
                         struct mu_call calls[MU_CALLS_MAX], struct mu_errbuf *err)
{
    const char *name = request->op_name;
    int checks;
    int count;

    if (strcmp(name, "check") == 0) {
        return status_call_add(caps, request, calls, err);
    }
    if (strcmp(name, "host-check") == 0) {
        return host_check_call_add(caps, request, calls, err);
    }
    if (strcmp(name, "on") == 0) {
        return power_on_call_add(caps, request, calls, err);
    }
    if (strcmp(name, "reboot") != 0 && strcmp(name, "off") != 0) {
        name = strcmp(name, "start") == 0 ? "monitor" : name;
        calls[0] = call_make(request, MU_CALL_ACT, name);
        return 1;
    }
    checks = host_check_call_add(caps, request, calls, err);
    if (checks < 0) {
        return checks;
    }
    count = power_calls_add(caps, request, calls + checks, err);
    return count < 0 ? count : checks + count;
}

static bool
is_space(char c)
{
    return c == ' ' || c == '\t' || c == '\r';
}

static struct mu_span
token_trim(const char *start, const char *end)
{
    while (start < end && is_space(*start)) {
        start++;
    }
    while (end > start && is_space(end[-1])) {
        end--;
    }
    return (struct mu_span){(const unsigned char *)start, (size_t)(end - start)};
}

static bool
token_equals(struct mu_span word, const char *name)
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
plug_line_parse(struct mu_span *answer, struct mu_span *ret_plug, struct mu_span *ret_alias)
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
    *ret_plug = token_trim(start, comma ? comma : end);
    *ret_alias = comma ? token_trim(comma + 1, end) : *ret_plug;
    answer->size -= (size_t)(end - start);
    answer->data += end - start;
    if (answer->size > 0) {
        answer->data++;
        answer->size--;
    }
    return true;
}

/* An agent that has no list, or none yet, prints a notice on a separate line. */
static bool
is_list_unavailable_notice(struct mu_span plug)
{
    static const char notice[] = "NOTICE:";

    return token_equals(plug, "N/A") ||
           (plug.size >= strlen(notice) && memcmp(plug.data, notice, strlen(notice)) == 0);
}

int
mu_fence_caps_find_plug(struct mu_span answer, const char *node, char *plug, size_t plug_size)
{
    struct mu_span found = {NULL, 0};
    struct mu_span id;
    struct mu_span alias;
    bool is_list = false;

    while (plug_line_parse(&answer, &id, &alias)) {
        if (id.size == 0 || is_list_unavailable_notice(id)) {
            continue;
        }
        is_list = true;
        if (token_equals(id, node)) {
            found = id; /* A plug of that name is meant, whatever is called so. */
            break;
        }
        if (token_equals(alias, node)) {
            if (found.data) {
                return -ENOTUNIQ;
            }
            found = id;
        }
    }
    if (!found.data) {
        return is_list ? -ENOENT : -ENODATA;
    }
    return mu_text_format(plug, plug_size, "%.*s", (int)found.size, (const char *)found.data)
               ? 0
               : -ENODATA;
}
