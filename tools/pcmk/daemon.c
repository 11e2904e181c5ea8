/* SPDX-License-Identifier: GPL-2.0-or-later */
/* pacemaker-{based,controld,schedulerd,fenced} metadata: lists the cluster options. Shells ask this
 * before they set one. Nothing runs under these names. Newer shells ask --list-options instead. */
#include "config.h"

#include "tools/pcmk/daemon.h"

#include <stdio.h>
#include <string.h>

#include "doc/doc.h"
#include "model/option.h"
#include "tools/common/cli/output.h"
#include "tools/pcmk/pcmk.h"
#include "tools/pcmk/result.h"

/* The options of each daemon in Pacemaker 2.1, with spaces around each name. */
static const char based_names[] = " enable-acl cluster-ipc-limit ";
static const char controld_names[] =
    " dc-version cluster-infrastructure cluster-name dc-deadtime "
    "cluster-recheck-interval load-threshold node-action-limit fence-reaction "
    "election-timeout shutdown-escalation join-integration-timeout "
    "join-finalization-timeout transition-delay stonith-watchdog-timeout "
    "stonith-max-attempts no-quorum-policy shutdown-lock ";
/* Internal and obsolete options. */
static const char unlisted_names[] =
    " crmd-finalization-timeout crmd-integration-timeout "
    "default-action-timeout default-migration-threshold "
    "default-resource-failure-stickiness default-resource-stickiness "
    "expected-quorum-votes fence-remote-without-quorum is-managed-default "
    "last-lrm-refresh ";
static const char generated_names[] =
    " cluster-infrastructure dc-version have-watchdog last-lrm-refresh ";

static const char *const actions[] = {"reboot", "off", "on", "monitor", "status", "list"};

static const struct {
    const char *program;
    enum mu_option_scope scope;
    const char *names; /* Null: what no other has. */
    const char *about;
} daemons[] = {
    {"pacemaker-based", MU_SCOPE_CLUSTER, based_names, "Cluster Information Base options"},
    {"pacemaker-controld", MU_SCOPE_CLUSTER, controld_names, "Controller options"},
    {"pacemaker-schedulerd", MU_SCOPE_CLUSTER, NULL, "Scheduler options"},
    {"pacemaker-fenced", MU_SCOPE_DEVICE, NULL, "Parameters common to all fence devices"},
};

static const struct {
    const char *program;
    const char *type;
    enum mu_option_scope scope;
    const char *name;
    const char *about;
} lists[] = {
    {"crm_attribute", "cluster", MU_SCOPE_CLUSTER, "cluster-options", "Cluster options"},
    {"crm_resource", "primitive", MU_SCOPE_RESOURCE, "primitive-meta",
     "Meta attributes of primitive resources"},
    {"crm_resource", "fencing", MU_SCOPE_DEVICE, "fence-attributes",
     "Parameters common to all fence devices"},
};

enum { LISTS_COUNT = sizeof(lists) / sizeof(lists[0]) };

static bool
is_in_list(const char *names, const char *name)
{
    const char *at = strstr(names, name);

    while (at && (at[-1] != ' ' || at[strlen(name)] != ' ')) {
        at = strstr(at + 1, name);
    }
    return at != NULL;
}

static const char *
option_type_name(const struct mu_option *option)
{
    switch (option->type) {
    case MU_OPTION_BOOL:
        return "boolean";
    case MU_OPTION_INTEGER:
    case MU_OPTION_COUNT:
    case MU_OPTION_SCORE:
        return "integer";
    case MU_OPTION_DURATION:
        return "time";
    case MU_OPTION_PERCENT:
        return "percentage";
    case MU_OPTION_WORD:
    case MU_OPTION_QUORUM:
    case MU_OPTION_ROLE:
    case MU_OPTION_ON_FAIL:
    case MU_OPTION_TEXT:
        break;
    }
    return option->words ? "select" : "string";
}

/* Metadata in the making. */
struct listing {
    struct mu_text_buffer text;
    unsigned depth; /* The depth of <resource-agent>. */
    bool is_xml;
    bool has_all_names; /* --list-options: old and new names, with flags. */
};

static bool
is_generated_option(const struct mu_option *option)
{
    return is_in_list(generated_names, option->name);
}

static bool
is_advanced_option(const struct mu_option *option)
{
    return !mu_option_is_obeyed(option);
}

static void
descriptions_add(struct listing *listing, unsigned depth, const char *text)
{
    const char *const language[] = {"lang", "en", NULL};

    mu_pcmk_result_add_element(&listing->text, depth, "longdesc", language, text);
    mu_pcmk_result_add_element(&listing->text, depth, "shortdesc", language, text);
}

static void
content_element_add(struct listing *listing, const struct mu_option *option, const char *fallback)
{
    struct mu_text_buffer *text = &listing->text;
    const char *pairs[] = {"type", option_type_name(option), "default", fallback, NULL};
    unsigned depth = listing->depth + 3;

    if (!option->words) {
        mu_pcmk_result_add_element(text, depth, "content", pairs, NULL);
        return;
    }
    mu_pcmk_result_open_element(text, depth, "content", pairs);
    mu_text_buffer_add(text, "\n");
    for (const char *word = option->words; *word;) {
        int length = (int)strcspn(word, " ");

        mu_text_buffer_add(text, "%*s<option value=\"%.*s\"/>\n", (int)depth * 2 + 2, "", length,
                           word);
        word += length;
        word += strspn(word, " ");
    }
    mu_text_buffer_add(text, "%*s</content>\n", (int)depth * 2, "");
}

static void
option_add(struct listing *listing, const struct mu_option *option, const char *name,
           const char *fallback)
{
    struct mu_text_buffer *text = &listing->text;
    unsigned depth = listing->depth + 2;

    fallback = option->default_value ? option->default_value : fallback;
    if (!listing->is_xml) {
        mu_text_buffer_add(text, "\n  * %s: %s\n    * Possible values: %s%s%s%s\n", name,
                           option->help, option->words ? option->words : option_type_name(option),
                           fallback ? " (default: " : " (no default)", fallback ? fallback : "",
                           fallback ? ")" : "");
        return;
    }
    mu_pcmk_result_open_element(
        text, depth, "parameter",
        (const char *[]){"name", name, listing->has_all_names ? "advanced" : NULL,
                         is_advanced_option(option) ? "1" : "0", "generated",
                         is_generated_option(option) ? "1" : "0", NULL});
    mu_text_buffer_add(text, "\n");
    descriptions_add(listing, depth + 1, option->help);
    content_element_add(listing, option, fallback || listing->has_all_names ? fallback : "");
    mu_text_buffer_add(text, "%*s</parameter>\n", (int)depth * 2, "");
}

/* An option of the actions of a device has a name for each of them. */
static void
options_add(struct listing *listing, const struct mu_option *option)
{
    const char *hole = strstr(option->name, "%s");
    bool has_old = option->old_name && !is_in_list(unlisted_names, option->old_name) &&
                   strncmp(option->old_name, "crmd-", 5) != 0;

    if (!hole) {
        if (has_old) {
            option_add(listing, option, option->old_name, NULL);
        }
        if (!has_old || listing->has_all_names) {
            option_add(listing, option, option->name, NULL);
        }
        return;
    }
    for (size_t i = 0; i < sizeof(actions) / sizeof(actions[0]); i++) {
        option_add(listing, option,
                   mu_text_make(listing->text.arena, "%.*s%s%s", (int)(hole - option->name),
                                option->name, actions[i], hole + 2),
                   strcmp(hole + 2, "_action") == 0 ? actions[i] : NULL);
    }
}

static void
metadata_start(struct listing *listing, const char *name, const char *about)
{
    struct mu_text_buffer *text = &listing->text;
    unsigned depth = listing->depth;

    if (!listing->is_xml) {
        mu_text_buffer_add(text, "%s\n", about);
        return;
    }
    mu_pcmk_result_open_element(text, depth, "resource-agent",
                                (const char *[]){"name", name, "version", PACKAGE_VERSION, NULL});
    mu_text_buffer_add(text, "\n");
    mu_pcmk_result_add_element(text, depth + 1, "version", NULL, "1.1");
    descriptions_add(listing, depth + 1, about);
    mu_text_buffer_add(text, "%*s<parameters>\n", (int)depth * 2 + 2, "");
}

static int
metadata_print(struct listing *listing)
{
    int indent = (int)listing->depth * 2;

    if (listing->is_xml) {
        mu_text_buffer_add(&listing->text, "%*s  </parameters>\n%*s</resource-agent>\n", indent, "",
                           indent, "");
    }
    mu_output_xml(listing->text.data);
    return MU_PCMK_OK;
}

int
mu_pcmk_daemon_list_options(struct mu_tool *tool, const char *type, bool is_all)
{
    struct listing listing = {
        .depth = 1, .is_xml = mu_pcmk_result_wants_xml(), .has_all_names = true};
    const struct mu_option *option = NULL;
    size_t i = 0;

    while (i < LISTS_COUNT &&
           (strcmp(lists[i].type, type) != 0 || strcmp(lists[i].program, tool->program) != 0)) {
        i++;
    }
    if (i == LISTS_COUNT) {
        return mu_pcmk_result_error(
            tool, MU_PCMK_USAGE, "Invalid --list-options value '%s'. Allowed values: %s", type,
            strcmp(tool->program, "crm_resource") == 0 ? "fencing, primitive" : "cluster");
    }
    mu_text_buffer_init(&listing.text, &tool->arena);
    metadata_start(&listing, lists[i].name, lists[i].about);
    while ((option = mu_option_next(lists[i].scope, option))) {
        if (!option->is_for_clones &&
            (is_generated_option(option) || !is_in_list(unlisted_names, option->name)) &&
            (is_all || listing.is_xml || !is_advanced_option(option))) {
            options_add(&listing, option);
        }
    }
    return metadata_print(&listing);
}

static bool
is_option_of_daemon(const struct mu_option *option, const char *names)
{
    const char *old = option->old_name ? option->old_name : option->name;
    bool is_quorum =
        strcmp(option->name, "no-quorum-policy") == 0 || strcmp(option->name, "shutdown-lock") == 0;

    if (names) {
        return is_in_list(names, option->name) || is_in_list(names, old);
    }
    return !is_in_list(unlisted_names, option->name) &&
           (is_quorum ||
            (!is_in_list(based_names, option->name) && !is_in_list(controld_names, option->name) &&
             !is_in_list(controld_names, old)));
}

int
mu_pcmk_daemon_run(struct mu_tool *tool, int argc, char **argv)
{
    const struct mu_option *option = NULL;
    struct listing listing = {.is_xml = true};
    size_t i = 0;

    if (argc == 2 && strcmp(argv[1], "version") == 0) {
        (void)puts("CRM Version: " MU_PCMK_PEER_VERSION " (Muster " PACKAGE_VERSION ")");
        return MU_PCMK_OK;
    }
    if (argc != 2 || strcmp(argv[1], "metadata") != 0) {
        (void)fprintf(stderr,
                      "%s: only \"metadata\" and \"version\" are supported; "
                      "the cluster daemon is musterd\n",
                      tool->program);
        return MU_PCMK_USAGE;
    }
    while (strcmp(daemons[i].program, tool->program) != 0) {
        i++;
    }
    mu_text_buffer_init(&listing.text, &tool->arena);
    mu_text_buffer_add(&listing.text, "<?xml version=\"1.0\"?>\n");
    metadata_start(&listing, daemons[i].program, daemons[i].about);
    while ((option = mu_option_next(daemons[i].scope, option))) {
        if (daemons[i].scope != MU_SCOPE_CLUSTER || is_option_of_daemon(option, daemons[i].names)) {
            options_add(&listing, option);
        }
    }
    return metadata_print(&listing);
}
