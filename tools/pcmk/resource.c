/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_resource: its words, and what it changes in the configuration. */

#include "tools/pcmk/resource.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "tools/lib/cib_edit.h"
#include "tools/lib/field.h"
#include "tools/lib/moment.h"
#include "tools/lib/outlet.h"
#include "tools/lib/wish.h"
#include "tools/pcmk/result.h"

const struct option mu_pcmk_resource_options[] = {
    {"list", no_argument, NULL, 'L'},
    {"list-raw", no_argument, NULL, 'l'},
    {"list-operations", no_argument, NULL, 'O'},
    {"list-all-operations", no_argument, NULL, 'o'},
    {"list-standards", no_argument, NULL, MU_PCMK_STANDARDS},
    {"list-ocf-providers", no_argument, NULL, MU_PCMK_PROVIDERS},
    {"list-ocf-alternatives", required_argument, NULL, MU_PCMK_ALTERNATIVES},
    {"list-agents", required_argument, NULL, MU_PCMK_AGENTS},
    {"show-metadata", required_argument, NULL, MU_PCMK_METADATA},
    {"query-xml", no_argument, NULL, 'q'},
    {"query-xml-raw", no_argument, NULL, 'w'},
    {"get-parameter", required_argument, NULL, 'g'},
    {"locate", no_argument, NULL, 'W'},
    {"constraints", no_argument, NULL, 'a'},
    {"stack", no_argument, NULL, 'A'},
    {"why", no_argument, NULL, 'Y'},
    {"validate", optional_argument, NULL, MU_PCMK_VALIDATE},
    {"cleanup", no_argument, NULL, 'C'},
    {"refresh", no_argument, NULL, 'R'},
    {"set-parameter", required_argument, NULL, 'p'},
    {"delete-parameter", required_argument, NULL, 'd'},
    {"move", no_argument, NULL, 'M'},
    {"ban", no_argument, NULL, 'B'},
    {"clear", no_argument, NULL, 'U'},
    {"expired", no_argument, NULL, 'e'},
    {"lifetime", required_argument, NULL, 'u'},
    {"promoted", no_argument, NULL, MU_PCMK_PROMOTED},
    {"master", no_argument, NULL, MU_PCMK_PROMOTED},
    {"delete", no_argument, NULL, 'D'},
    {"fail", no_argument, NULL, 'F'},
    {"restart", no_argument, NULL, MU_PCMK_RESTART},
    {"wait", no_argument, NULL, MU_PCMK_WAIT},
    {"digests", no_argument, NULL, MU_PCMK_DIGESTS},
    {"force-demote", no_argument, NULL, MU_PCMK_FORCE_DEMOTE},
    {"force-stop", no_argument, NULL, MU_PCMK_FORCE_STOP},
    {"force-start", no_argument, NULL, MU_PCMK_FORCE_START},
    {"force-promote", no_argument, NULL, MU_PCMK_FORCE_PROMOTE},
    {"force-check", optional_argument, NULL, MU_PCMK_FORCE_CHECK},
    {"resource", required_argument, NULL, 'r'},
    {"node", required_argument, NULL, 'N'},
    {"recursive", no_argument, NULL, MU_PCMK_RECURSIVE},
    {"resource-type", required_argument, NULL, 't'},
    {"parameter-value", required_argument, NULL, 'v'},
    {"meta", no_argument, NULL, 'm'},
    {"utilization", no_argument, NULL, 'z'},
    {"set-name", required_argument, NULL, 's'},
    {"nvpair", required_argument, NULL, 'i'},
    {"operation", required_argument, NULL, 'n'},
    {"interval", required_argument, NULL, 'I'},
    {"class", required_argument, NULL, MU_PCMK_CLASS},
    {"agent", required_argument, NULL, MU_PCMK_AGENT},
    {"provider", required_argument, NULL, MU_PCMK_PROVIDER},
    {"option", required_argument, NULL, MU_PCMK_OPTION},
    {"output-as", required_argument, NULL, MU_PCMK_OUTPUT},
    {"timeout", required_argument, NULL, 'T'},
    {"force", no_argument, NULL, 'f'},
    {"quiet", no_argument, NULL, 'Q'},
    {"verbose", no_argument, NULL, 'V'},
    {NULL, 0, NULL, 0},
};

/* What narrows a command: it is refused with those that would do more than it
 * says. */
static const struct {
    const char *option;
    const char *takers; /* Letters of commands; '.' for words. */
    size_t offset;      /* Of a text in the call. */
} narrow[] = {
    {"--node", "OoWMBUCRFY.", offsetof(struct mu_pcmk_resource, node)},
    {"--lifetime", "MB", offsetof(struct mu_pcmk_resource, lifetime)},
    {"--parameter-value", "p", offsetof(struct mu_pcmk_resource, value)},
    {"--resource-type", "D", offsetof(struct mu_pcmk_resource, element)},
    {"--set-name", "pd", offsetof(struct mu_pcmk_resource, set_id)},
    {"--nvpair", "pd", offsetof(struct mu_pcmk_resource, pair_id)},
    {"--operation", "C", offsetof(struct mu_pcmk_resource, operation)},
    {"--interval", "C", offsetof(struct mu_pcmk_resource, interval)},
    {"--class", ".", offsetof(struct mu_pcmk_resource, class_name)},
    {"--agent", ".", offsetof(struct mu_pcmk_resource, type)},
    {"--provider", ".", offsetof(struct mu_pcmk_resource, provider)},
};

/* What a change did, and the code that it came to. */
struct change {
    const struct mu_pcmk_resource *call;
    const char *node;
    const char *left; /* The node that a move bans, too; or null. */
    bool is_promoted;
    const char *until;
    int code;
    struct mu_text_buffer said;
};

struct mu_params_context
mu_pcmk_resource_context(const struct mu_snapshot *snapshot,
                         const char *resource, const char *node)
{
    struct mu_params_context context = {
        .config = snapshot->config,
        .resource = mu_config_find_resource(snapshot->config, resource),
        .now_ms = snapshot->now_ms};

    for (uint32_t i = 0; i < snapshot->status->nodes_count && node; i++) {
        if (strcmp(snapshot->status->nodes[i].name, node) == 0) {
            context.node = &snapshot->status->nodes[i];
            context.is_coordinator = i == snapshot->coordinator;
        }
    }
    return context;
}

int
mu_pcmk_resource_missing(const char *resource)
{
    (void)fprintf(stderr,
                  "crm_resource: Resource '%s' not found\n"
                  "Error performing operation: No such object\n",
                  resource);
    return MU_PCMK_NOT_THERE;
}

static int
refuse(int code, const char *reason)
{
    (void)fprintf(stderr, "crm_resource: %s\n", reason);
    return code;
}

/* Takes what goes with a command. False when it is none of these. */
static bool
take_modifier(struct mu_pcmk_resource *call, int c)
{
    const char **texts[] = {&call->resource, &call->node,     &call->value,
                            &call->lifetime, &call->element,  &call->class_name,
                            &call->type,     &call->provider, &call->output,
                            &call->set_id,   &call->pair_id,  &call->operation,
                            &call->interval};
    static const int letters[] = {
        'r',           'N',           'v',           'u',
        't',           MU_PCMK_CLASS, MU_PCMK_AGENT, MU_PCMK_PROVIDER,
        MU_PCMK_OUTPUT, 's',          'i',           'n',
        'I'};
    bool *flags[] = {&call->is_promoted, &call->is_ended,  &call->is_recursive,
                     &call->is_quiet,    &call->is_forced, &call->is_verbose};
    static const int flag_letters[] = {
        MU_PCMK_PROMOTED, 'e', MU_PCMK_RECURSIVE, 'Q', 'f', 'V'};

    c = c == 'H' ? 'N' : c;
    for (size_t i = 0; i < sizeof(letters) / sizeof(letters[0]); i++) {
        if (letters[i] == c) {
            *texts[i] = optarg;
            return true;
        }
    }
    for (size_t i = 0; i < sizeof(flag_letters) / sizeof(flag_letters[0]);
         i++) {
        if (flag_letters[i] == c) {
            *flags[i] = true;
            return true;
        }
    }
    if (c == 'm' || c == 'z') {
        call->set = c == 'm' ? MU_EDIT_META : MU_EDIT_UTILIZATION;
        return true;
    }
    if (c == MU_PCMK_OPTION) {
        call->options[call->options_count++] = optarg;
        return true;
    }
    return c == 'T' && mu_text_parse_duration(optarg, &call->timeout_ms) == 0;
}

/* Says what is missing or does not fit, if something is. */
static int
check(const struct mu_pcmk_resource *call)
{
    char letter = call->what < 256 ? (char)call->what : '.';

    for (size_t i = 0; i < sizeof(narrow) / sizeof(narrow[0]); i++) {
        const char *text;

        memcpy(&text, (const char *)call + narrow[i].offset, sizeof(text));
        if (text && !strchr(narrow[i].takers, letter)) {
            (void)fprintf(stderr,
                          "crm_resource: %s: does not go with this command\n",
                          narrow[i].option);
            return MU_PCMK_USAGE;
        }
    }
    if (call->is_ended && letter != 'U') {
        return refuse(MU_PCMK_USAGE, "--expired: goes with --clear only");
    }
    if (!call->resource &&
        (strchr("qwgWaApdMBDF", letter) || call->what == MU_PCMK_RESTART ||
         call->what == MU_PCMK_DIGESTS || (letter == 'U' && !call->is_ended) ||
         (call->what >= MU_PCMK_FORCE_CHECK &&
          call->what <= MU_PCMK_FORCE_DEMOTE))) {
        return refuse(MU_PCMK_USAGE, "Must supply a resource id with -r");
    }
    if (call->what == MU_PCMK_DIGESTS && !call->node) {
        return refuse(MU_PCMK_USAGE, "Must supply a node name with -N");
    }
    if (letter == 'p' && !call->value) {
        return refuse(MU_PCMK_USAGE,
                      "You need to supply a value with the -v option");
    }
    return MU_PCMK_OK;
}

/* Where an attribute goes: those of what a clone copies belong to the clone. */
static const char *
owner_of(struct mu_cib_edit *edit, struct change *change)
{
    const struct mu_pcmk_resource *call = change->call;
    const struct mu_doc_element *one =
        mu_doc_find(mu_doc_root(edit->doc), call->resource);
    const struct mu_doc_element *parent = one ? mu_doc_parent(one) : NULL;
    const char *id = parent ? mu_doc_get(parent, "id") : NULL;

    if (call->set != MU_EDIT_META || call->is_forced || !id ||
        (!mu_doc_is(parent, "clone") && !mu_doc_is(parent, "master")) ||
        mu_edit_get(edit->doc, call->resource, call->set, call->word)) {
        return call->resource;
    }
    mu_text_buffer_add(&change->said,
                       "Performing update of '%s' on '%s', the parent of "
                       "'%s'\n",
                       call->word, id, call->resource);
    return mu_arena_strdup(&edit->tool->arena, id);
}

/* The pair that holds an attribute of 'owner', or null. */
static const struct mu_doc_element *
pair_find(const struct mu_doc *doc, const char *owner, const char *tag,
          const char *name)
{
    const struct mu_doc_element *top = mu_doc_find(mu_doc_root(doc), owner);
    const struct mu_doc_element *set =
        top ? mu_doc_first_named(top, tag) : NULL;

    for (; set; set = mu_doc_next_named(set, tag)) {
        const struct mu_doc_element *pair =
            mu_doc_first_with(set, "nvpair", "name", name);

        if (pair) {
            return pair;
        }
    }
    return NULL;
}

/* The attribute that the call means by ids, or null. */
static const struct mu_doc_element *
pair_named_find(const struct mu_doc_element *owner, const char *tag,
                const struct mu_pcmk_resource *call)
{
    const struct mu_doc_element *set = mu_doc_first_named(owner, tag);

    for (; set; set = mu_doc_next_named(set, tag)) {
        const struct mu_doc_element *pair =
            mu_doc_first_with(set, "nvpair", call->pair_id ? "id" : "name",
                              call->pair_id ? call->pair_id : call->word);
        bool is_set = !call->set_id || !mu_doc_get(set, "id") ||
                      strcmp(mu_doc_get(set, "id"), call->set_id) == 0;

        if (pair && is_set) {
            return pair;
        }
    }
    return NULL;
}

/* Changes an attribute where --set-name and --nvpair say. */
static void
pair_named_change(struct mu_cib_edit *edit, struct change *change,
                  const char *tag)
{
    const struct mu_pcmk_resource *call = change->call;
    const struct mu_doc_element *owner =
        mu_doc_find(mu_doc_root(edit->doc), call->resource);
    const struct mu_doc_element *pair = pair_named_find(owner, tag, call);
    const char *set_id =
        call->set_id ? call->set_id
                     : mu_text_make(&edit->tool->arena, "%s-%s", call->resource,
                                    tag);
    const struct mu_doc_element *set = mu_doc_find(owner, set_id);
    struct mu_doc_element *made;

    if (call->what == 'd') {
        if (pair) {
            mu_text_buffer_add(&change->said,
                               "Deleted '%s' option: id=%s name=%s\n",
                               call->resource, mu_doc_get(pair, "id"),
                               call->word);
            mu_doc_remove(mu_doc_edit(edit->doc, pair));
        }
        return;
    }
    if (pair) {
        made = mu_doc_edit(edit->doc, pair);
    } else {
        struct mu_doc_element *to =
            set ? mu_doc_edit(edit->doc, set)
                : mu_doc_add(mu_doc_edit(edit->doc, owner), tag);

        mu_doc_set(to, "id", set_id);
        made = mu_doc_add(to, "nvpair");
        mu_doc_set(made, "id",
                   call->pair_id ? call->pair_id
                                 : mu_text_make(&edit->tool->arena, "%s-%s",
                                                set_id, call->word));
    }
    mu_doc_set(made, "name", call->word);
    mu_doc_set(made, "value", call->value);
    mu_text_buffer_add(&change->said,
                       "Set '%s' option: id=%s set=%s name=%s value=%s\n",
                       call->resource, mu_doc_get(made, "id"),
                       mu_doc_get(mu_doc_parent(made), "id"), call->word,
                       call->value);
}

static int
attribute_change(struct mu_cib_edit *edit, struct change *change,
                 struct mu_report *report)
{
    static const char *const tags[] = {[MU_EDIT_PARAMS] = "instance_attributes",
                                       [MU_EDIT_META] = "meta_attributes",
                                       [MU_EDIT_UTILIZATION] = "utilization"};
    const struct mu_pcmk_resource *call = change->call;
    const char *tag = tags[call->set];
    const char *owner = owner_of(edit, change);
    const struct mu_doc_element *pair =
        pair_find(edit->doc, owner, tag, call->word);
    const char *value = call->what == 'p' ? call->value : NULL;
    const char *id =
        pair ? mu_arena_strdup(&edit->tool->arena, mu_doc_get(pair, "id"))
             : NULL;
    int error;

    if (call->set_id || call->pair_id) {
        pair_named_change(edit, change, tag);
        return 0;
    }
    if (!value && !pair && mu_doc_find(mu_doc_root(edit->doc), owner)) {
        return 0; /* What is not there is deleted already. */
    }
    error = mu_edit_resource(
        edit->doc, owner, &(struct mu_edit_value){call->set, call->word, value},
        report);
    if (error) {
        return error;
    }
    if (!value) {
        mu_text_buffer_add(&change->said,
                           "Deleted '%s' option: id=%s name=%s\n", owner,
                           id ? id : "", call->word);
        return 0;
    }
    mu_text_buffer_add(&change->said, "Set '%s' option: id=", owner);
    if (id) {
        mu_text_buffer_add(&change->said, "%s", id);
    } else if ((pair = pair_find(edit->doc, owner, tag, call->word))) {
        mu_text_buffer_add(&change->said, "%s set=%s", mu_doc_get(pair, "id"),
                           mu_doc_get(mu_doc_parent(pair), "id"));
    }
    mu_text_buffer_add(&change->said, " name=%s value=%s\n", call->word, value);
    return 0;
}

static int
clear(struct mu_cib_edit *edit, struct change *change, struct mu_report *report)
{
    const struct mu_pcmk_resource *call = change->call;
    const struct mu_doc_element *root;
    struct mu_doc *before = mu_doc_copy(edit->doc);
    int error =
        call->is_ended
            ? mu_edit_clear_ended(edit->doc, call->resource, call->node,
                                  mu_tool_now_ms(), report)
            : mu_edit_clear(edit->doc, call->resource, call->node, report);

    /* With --force a preference goes wherever it points. */
    if (!error && call->is_forced && call->node && !call->is_ended) {
        const struct mu_doc_element *one = mu_doc_find(
            mu_doc_root(edit->doc),
            mu_text_make(&edit->tool->arena, "cli-prefer-%s", call->resource));

        if (one && mu_doc_is(one, "rsc_location")) {
            mu_doc_remove(mu_doc_edit(edit->doc, one));
        }
    }
    root = mu_doc_root(before);
    for (const struct mu_doc_element *one = root; one && !error;
         one = mu_doc_walk(one, root)) {
        const char *id = mu_doc_get(one, "id");

        if (mu_doc_is(one, "rsc_location") && id &&
            !mu_doc_find(mu_doc_root(edit->doc), id)) {
            mu_text_buffer_add(&change->said, "Removing constraint: %s\n", id);
        }
    }
    mu_doc_free(before);
    return error;
}

static int
place_change(struct mu_cib_edit *edit, struct change *change,
             struct mu_report *report)
{
    const struct mu_pcmk_resource *call = change->call;
    struct mu_edit_place place = {.resource = call->resource,
                                  .node = change->node,
                                  .until = change->until,
                                  .is_promoted = change->is_promoted,
                                  .is_literal = true};

    if (change->until) {
        mu_text_buffer_add(&change->said,
                           "Migration will take effect until: "
                           "%s\n",
                           change->until);
    }
    if (call->what == 'M' && call->node) {
        int error = mu_edit_move(edit->doc, &place, report);

        if (error || !change->left) {
            return error;
        }
        place.node = change->left;
    }
    mu_text_buffer_add(&change->said,
                       "WARNING: %s may not run on %s until the constraint "
                       "cli-ban-%s-on-%s is removed, even if no other node is "
                       "left: crm_resource --clear -r %s\n",
                       call->resource, place.node, call->resource, place.node,
                       call->resource);
    return mu_edit_ban(edit->doc, &place, report);
}

static int
element_delete(struct mu_cib_edit *edit, const struct mu_pcmk_resource *call)
{
    const struct mu_doc_element *one =
        mu_doc_find(mu_doc_root(edit->doc), call->resource);

    if (one && mu_doc_is(one, call->element)) {
        mu_doc_remove(mu_doc_edit(edit->doc, one));
    }
    return 0; /* What is not there is deleted already. */
}

/* Tells whether the configuration speaks of a node: remote ones and guests are
 * named by what they run in, others by constraints only. */
static bool
is_node(const struct mu_doc_element *root, const char *name)
{
    static const char *const places[] = {"uname", "id", "node", "value"};

    for (const struct mu_doc_element *one = root; one;
         one = mu_doc_walk(one, root)) {
        for (size_t i = 0; i < sizeof(places) / sizeof(places[0]); i++) {
            if (mu_text_equal_or_null(mu_doc_get(one, places[i]), name)) {
                return true;
            }
        }
    }
    return false;
}

static int
change_run(struct mu_cib_edit *edit, void *context)
{
    struct change *change = context;
    const struct mu_pcmk_resource *call = change->call;
    struct mu_report report;
    int error;

    mu_report_init(&report, &edit->tool->arena);
    mu_text_buffer_init(&change->said, &edit->tool->arena);
    if (call->resource &&
        !mu_doc_find(mu_doc_root(edit->doc), call->resource)) {
        change->code = mu_pcmk_resource_missing(call->resource);
        return MU_TOOL_FAILED;
    }
    if (call->what == 'U' && call->node &&
        !is_node(mu_doc_root(edit->doc), call->node)) {
        (void)fprintf(stderr, "crm_resource: Node '%s' not found\n",
                      call->node);
        change->code = MU_PCMK_NOT_THERE;
        return MU_TOOL_FAILED;
    }
    error = call->what == 'D'   ? element_delete(edit, call)
            : call->what == 'U' ? clear(edit, change, &report)
            : call->what == 'M' || call->what == 'B'
                ? place_change(edit, change, &report)
                : attribute_change(edit, change, &report);
    if (!error) {
        return MU_TOOL_OK;
    }
    change->code =
        report.count > 0 && report.items[0].reason == MU_REPORT_REASON_MISSING
            ? MU_PCMK_NOT_THERE
            : MU_PCMK_INVALID;
    return mu_tool_fail(edit->tool, "%s",
                        report.count ? report.items[0].text : "refused");
}

/* Where to, and how long. */
static int
place_read(struct mu_tool *tool, struct change *change)
{
    const struct mu_pcmk_resource *call = change->call;
    struct mu_pcmk_places places;
    int code = mu_pcmk_look_places(tool, call->resource, &places);
    bool is_there;

    if (code) {
        return code;
    }
    is_there = call->node && places.count == 1 &&
               strcmp(places.node, call->node) == 0;
    change->node = call->node ? call->node : places.node;
    change->is_promoted =
        call->is_promoted && (call->what == 'B' || places.is_promotable);
    if (!call->node && places.count != 1) {
        (void)fprintf(stderr,
                      "crm_resource: Resource '%s' not moved: active in %u "
                      "locations.\nTo keep it off one of them, name the node "
                      "with --node.\n",
                      call->resource, places.count);
        return MU_PCMK_USAGE;
    }
    if (call->is_promoted && !change->is_promoted) {
        (void)fprintf(stderr,
                      "crm_resource: --promoted: %s is not promotable: moved as "
                      "a whole\n",
                      call->resource);
    }
    if (call->what == 'M' && is_there && !call->is_forced &&
        !change->is_promoted) {
        return refuse(MU_PCMK_EXISTS, "Error performing operation: Requested "
                                      "item already exists: it runs there");
    }
    if (call->what == 'M' && call->node && call->is_forced && !is_there &&
        places.count == 1) {
        change->left = places.node;
    }
    if (call->lifetime &&
        (mu_moment_read(tool, call->lifetime, &change->until) ||
         !change->until)) {
        (void)fprintf(
            stderr,
            "crm_resource: %s: is neither a duration such as PT5M nor "
            "a date\n",
            call->lifetime);
        return MU_PCMK_USAGE;
    }
    return MU_PCMK_OK;
}

static int
change_make(struct mu_tool *tool, const struct mu_pcmk_resource *call)
{
    struct change change = {.call = call, .node = call->node};
    int code;

    if (call->what == 'D' && !call->element) {
        return refuse(MU_PCMK_NOT_THERE,
                      "You need to specify a resource type with -t");
    }
    if (call->what == 'M' || call->what == 'B') {
        code = place_read(tool, &change);
        if (code) {
            return code;
        }
    }
    code = mu_cib_edit_run(tool, change_run, &change);
    if (!code && !call->is_quiet) {
        mu_outlet_print(change.said.data);
    }
    return change.code              ? change.code
           : code == MU_TOOL_FAILED ? MU_PCMK_INVALID
                                    : mu_pcmk_exit_of(code);
}

/* Whether 'name', a fail count, is about the operation that the call means. */
static bool
is_count_meant(const struct mu_pcmk_resource *call, const char *name,
               size_t length)
{
    const char *at = name + length;
    size_t size = strlen(call->operation);
    int64_t wanted_ms = 0;
    int64_t ms = 0;

    return *at == '#' && strncmp(at + 1, call->operation, size) == 0 &&
           at[size + 1] == '_' && mu_text_parse_int64(at + size + 2, &ms) == 0 &&
           (!call->interval ||
            mu_text_parse_duration(call->interval, &wanted_ms) == 0) &&
           ms == wanted_ms;
}

/* Forgets the failures of one operation on a node. All that is known of the
 * resource there goes with them, so nothing else may have failed. */
static int
operation_clean(struct mu_tool *tool, const struct mu_pcmk_resource *call,
                const json_t *node)
{
    static const char prefix[] = "fail-count-";
    const char *mean = NULL;
    const char *other = NULL;
    const char *name;
    const json_t *value;

    json_object_foreach((json_t *)(uintptr_t)json_object_get(node, "attributes"),
                        name, value)
    {
        const char *resource = name + sizeof(prefix) - 1;

        if (strncmp(name, prefix, sizeof(prefix) - 1) == 0 &&
            strncmp(resource, call->resource, strlen(call->resource)) == 0 &&
            resource[strlen(call->resource)] == '#') {
            *(is_count_meant(call, resource, strlen(call->resource)) ? &mean
                                                                     : &other) =
                resource;
        }
    }
    if (mean && other) {
        (void)fprintf(stderr,
                      "crm_resource: %s has failed on %s, too, and would be "
                      "forgotten; leave --operation out if that is right\n",
                      other, mu_field_text(node, "name"));
        return MU_PCMK_ERROR;
    }
    return mean ? mu_pcmk_exit_of(mu_wish_send(
                      tool, "cleanup",
                      (const char *[]){"resource", call->resource, "node",
                                       mu_field_text(node, "name"), NULL}))
                : MU_PCMK_OK;
}

static int
operations_clean(struct mu_tool *tool, const struct mu_pcmk_resource *call)
{
    json_t *nodes = NULL;
    const json_t *node;
    size_t i;
    int code;

    if (!call->resource || !call->operation) {
        return refuse(MU_PCMK_USAGE, "--operation and --interval: name the "
                                     "resource with -r and the operation with "
                                     "-n");
    }
    code = mu_pcmk_nodes(tool, &nodes);
    json_array_foreach(json_object_get(nodes, "nodes"), i, node)
    {
        if (!code &&
            (!call->node || mu_field_is(node, "name", call->node))) {
            code = operation_clean(tool, call, node);
        }
    }
    json_decref(nodes);
    return code;
}

/* What is about the running cluster: a failure, and to forget some. */
static int
wish_send(struct mu_tool *tool, const struct mu_pcmk_resource *call)
{
    const char *const pairs[] = {"resource", call->resource, "node", call->node,
                                 NULL};
    const char *word = call->what == 'F'   ? "fail"
                       : call->what == 'C' ? "cleanup"
                                           : "refresh";
    int code = mu_pcmk_exit_of(mu_wish_send(tool, word, pairs));

    if (!code && !call->is_quiet && call->what != 'F') {
        mu_outlet_format("Cleaned up %s on %s\n",
                         call->resource ? call->resource : "all resources",
                         call->node ? call->node : "all nodes");
    }
    return code;
}

static int
run(struct mu_tool *tool, const struct mu_pcmk_resource *call)
{
    switch (call->what) {
    case MU_PCMK_STANDARDS:
        return mu_pcmk_agents_standards(tool, call->is_xml);
    case MU_PCMK_PROVIDERS:
    case MU_PCMK_ALTERNATIVES:
        return mu_pcmk_agents_providers(tool, call->word, call->is_xml);
    case MU_PCMK_AGENTS:
        return mu_pcmk_agents_list(tool, call->word, call->is_xml);
    case MU_PCMK_METADATA:
        return mu_pcmk_agents_metadata(tool, call->word, call->is_xml);
    case MU_PCMK_DIGESTS:
        return mu_pcmk_digest_run(tool, call);
    case 'F':
    case 'C':
    case 'R':
        return !tool->file && (call->operation || call->interval)
                   ? operations_clean(tool, call)
                   : wish_send(tool, call);
    case 'M':
    case 'B':
    case 'U':
    case 'p':
    case 'd':
    case 'D':
        return change_make(tool, call);
    default:
        return call->what < 256 ? mu_pcmk_look_run(tool, call)
                                : mu_pcmk_act_run(tool, call);
    }
}

int
mu_pcmk_resource_run(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_pcmk_resource call = {
        .what = 'L',
        .timeout_ms = -1,
        .options = mu_arena_new(&tool->arena, const char *, (size_t)argc)};
    int code;
    int c;

    opterr = 0;
    while ((c = getopt_long(argc, argv,
                            "LlOoqwg:WaAYCRp:d:MBUeu:DFr:N:H:t:v:mzT:fQVs:i:n:I:",
                            mu_pcmk_resource_options, NULL)) != -1) {
        if (c == '?') {
            (void)fprintf(stderr,
                          "crm_resource: %s: is no option that it has here, or "
                          "its value is missing\n",
                          argv[optind - 1]);
            return MU_PCMK_USAGE;
        }
        if (!take_modifier(&call, c)) {
            if (c == 'T') {
                return refuse(MU_PCMK_USAGE, "--timeout: is no time");
            }
            call.what = c;
            call.word = c == MU_PCMK_VALIDATE || c == MU_PCMK_FORCE_CHECK
                            ? mu_pcmk_optional_value(argc, argv)
                            : optarg;
        }
    }
    /* Overrides of an agent's parameters are words of their own. */
    while (optind < argc && strchr(argv[optind], '=') &&
           (call.what == MU_PCMK_VALIDATE || call.what == MU_PCMK_DIGESTS)) {
        call.options[call.options_count++] = argv[optind++];
    }
    if (optind < argc) {
        (void)fprintf(stderr, "crm_resource: %s: is no option\n", argv[optind]);
        return MU_PCMK_USAGE;
    }
    code = check(&call);
    if (!code) {
        call.is_xml = mu_pcmk_result_is_xml(tool, call.output, &code);
    }
    if (code || !call.is_xml) {
        return code ? code : run(tool, &call);
    }
    call.is_quiet = true; /* Changes have nothing to tell but their end. */
    mu_pcmk_result_begin(tool);
    return mu_pcmk_result_end(tool, run(tool, &call));
}
