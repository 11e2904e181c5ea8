/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What may happen in a simulation: events in words. */

#include <string.h>

#include "base/limits.h"
#include "base/panic.h"
#include "base/text.h"
#include "crm/crm.h"
#include "doc/doc.h"
#include "load/level.h"
#include "cib/cib_pin.h"
#include "model/inactive.h"
#include "model/monitor.h"
#include "sched/sched.h"
#include "tools/common/agent/agents.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/timespec.h"
#include "tools/common/config/read_cib.h"
#include "tools/muster/simulate/simulate.h"
#include "whatif/inject.h"

enum { NAMES_PROPOSED_MAX = 1024 };

typedef int event_function(struct mu_simulation *simulation, char **words,
                           int count);

/* One kind of event. */
struct kind {
    const char *name;
    int words_min; /* Behind the name. */
    int words_max;
    event_function *happen;
    const char *usage;
};

/* Where something fails. */
struct place {
    const struct mu_plan_placement *placement; /* Where it is, or null. */
    const char *history;                       /* Its name in histories. */
    uint32_t primitive; /* Index into config->resources. */
    uint32_t node;
};

static event_function node_happen;
static event_function load_happen;
static event_function fail_happen;
static event_function fence_happen;
static event_function ticket_happen;
static event_function time_happen;
static event_function config_happen;
static event_function quorum_happen;

static const struct kind kinds[] = {
    {"node-down", 1, 1, node_happen, "NODE"},
    {"node-up", 1, 1, node_happen, "NODE"},
    {"standby", 1, 1, node_happen, "NODE"},
    {"online", 1, 1, node_happen, "NODE"},
    {"load", 3, 3, load_happen, "NODE cpu|memory|io PERCENT"},
    {"fail", 1, 2, fail_happen,
     "RESOURCE[@NODE] [start|stop|promote|demote|monitor]"},
    {"fence-fail", 1, 1, fence_happen, "DEVICE"},
    {"ticket", 2, 2, ticket_happen, "TICKET grant|revoke|standby|activate"},
    {"time", 1, 1, time_happen, "2026-11-21T19:38:16Z|+2h"},
    {"config", 1, 1, config_happen, "FILE"},
    {"quorum", 1, 1, quorum_happen, "yes|no"},
};

enum { KINDS_COUNT = sizeof(kinds) / sizeof(kinds[0]) };

static const struct kind *
kind_find(const char *name)
{
    for (unsigned i = 0; i < KINDS_COUNT; i++) {
        if (strcmp(kinds[i].name, name) == 0) {
            return &kinds[i];
        }
    }
    return NULL;
}

int
mu_muster_simulate_event_length(int argc, char **argv)
{
    const struct kind *kind = kind_find(argv[0]);
    int length;

    if (!kind) {
        return 0;
    }
    length = 1 + kind->words_min;
    if (kind->words_max > kind->words_min && argc > length &&
        mu_tool_is_one_of(argv[length], "start stop promote demote monitor")) {
        length++;
    }
    return length < argc ? length : argc;
}

const char *
mu_muster_simulate_nearest(const char *word)
{
    const char *names[KINDS_COUNT + 1] = {NULL};

    for (unsigned i = 0; i < KINDS_COUNT; i++) {
        names[i] = kinds[i].name;
    }
    return mu_tool_nearest(word, names);
}

int
mu_muster_simulate_event(struct mu_simulation *simulation, int argc,
                         char **argv)
{
    const struct kind *kind = kind_find(argv[0]);

    mu_assert(kind); /* Its length was asked for before. */
    if (argc - 1 < kind->words_min) {
        return mu_tool_usage(simulation->tool,
                             "missing argument for event "
                             "\"%s\"; usage: %s %s",
                             argv[0], kind->name, kind->usage);
    }
    return kind->happen(simulation, argv, argc);
}

static int
node_find(struct mu_simulation *simulation, const char *name,
          uint32_t *ret_node)
{
    const struct mu_status *status = simulation->snapshot->status;
    const char **names =
        mu_arena_new(&simulation->tool->arena, const char *, status->nodes_count + 1);
    const char *nearest;

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        if (mu_text_casecmp(status->nodes[i].name, name) == 0) {
            *ret_node = i;
            return MU_TOOL_OK;
        }
        names[i] = status->nodes[i].name;
    }
    nearest = mu_tool_nearest(name, names);
    return mu_tool_fail(simulation->tool, "node \"%s\" not found%s%s%s", name,
                        nearest ? "; did you mean \"" : "",
                        nearest ? nearest : "", nearest ? "\"?" : "");
}

int
mu_muster_simulate_assume(struct mu_simulation *simulation, const char *word)
{
    struct mu_tool *tool = simulation->tool;
    const char *value = strchr(word, '=');
    const struct kind *kind;
    char *words[2];
    uint32_t node;

    words[0] = mu_arena_strndup(&tool->arena, word,
                                value ? (size_t)(value - word) : strlen(word));
    kind = kind_find(words[0]);
    if (!value || !kind) {
        const char *nearest = mu_muster_simulate_nearest(words[0]);

        return mu_tool_usage(tool, "unknown event \"%s\"; %s%s%s", word,
                             nearest ? "did you mean \"" : "see \"muster help ",
                             nearest ? nearest : "simulate",
                             nearest ? "\"?" : "\"");
    }
    words[1] = mu_arena_strdup(&tool->arena, value + 1);
    if (strcmp(words[0], "time") == 0) {
        return time_happen(simulation, words, 2);
    }
    if (strcmp(words[0], "quorum") == 0) {
        return quorum_happen(simulation, words, 2);
    }
    if (strcmp(words[0], "node-down") != 0 &&
        strcmp(words[0], "node-up") != 0) {
        return mu_tool_usage(tool,
                             "cannot use \"%s\": only node-down, node-up and "
                             "quorum can be written with \"=\"; use the event "
                             "\"%s %s\"",
                             word, words[0], kind->usage);
    }
    if (node_find(simulation, words[1], &node)) {
        return MU_TOOL_FAILED;
    }
    simulation->snapshot =
        strcmp(words[0], "node-down") == 0
            ? mu_inject_node_lost(&tool->arena, simulation->snapshot, node)
            : mu_inject_node_joined(&tool->arena, simulation->snapshot, node);
    return MU_TOOL_OK;
}

static uint32_t
members_count(const struct mu_snapshot *snapshot)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const struct mu_status_node *node = &snapshot->status->nodes[i];

        count += !node->is_remote && node->is_member;
    }
    return count;
}

/* Each node has one vote; of two nodes one is enough. A cluster that works with
 * fewer votes than half has rules of its own: there it is taken to go on. */
static void
quorum_count(struct mu_snapshot *snapshot, uint32_t before)
{
    uint32_t now = members_count(snapshot);
    uint32_t votes = 0;

    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        votes += !snapshot->status->nodes[i].is_remote;
    }
    snapshot->had_quorum = snapshot->had_quorum || snapshot->is_quorate;
    if (now * 2 > votes || (votes == 2 && now == 1)) {
        snapshot->is_quorate = true;
    } else if (before * 2 > votes || now == 0) {
        snapshot->is_quorate = false;
    }
}

/* Applies Corosync's own votes, which are known for a live cluster, to the loss of nodes. */
static void
quorum_count_votes(struct mu_simulation *simulation, bool was_quorate)
{
    const struct mu_votes *votes = simulation->facts.votes;
    const struct mu_status *status = simulation->snapshot->status;
    struct mu_arena *arena = &simulation->tool->arena;
    struct mu_votes left = *votes;
    struct mu_votes_node *nodes = mu_arena_new(arena, struct mu_votes_node, votes->nodes_count + 1);

    memcpy(nodes, votes->nodes, votes->nodes_count * sizeof(*nodes));
    for (uint32_t i = 0; i < status->nodes_count; i++) {
        uint32_t voter = mu_votes_find_node(votes, status->nodes[i].name);

        if (voter == MU_CONFIG_NONE) {
            continue;
        }
        /* A node that has joined in the simulation is taken to reach the quorum device. */
        nodes[voter].has_device_vote = nodes[voter].has_device_vote || !nodes[voter].is_member;
        nodes[voter].is_member = status->nodes[i].is_member;
    }
    left.nodes = nodes;
    simulation->snapshot->is_quorate = was_quorate && mu_votes_is_quorate_without(&left, NULL);
}

/* Other nodes can lose their leases with the voter. */
static struct mu_snapshot *
node_lose(struct mu_simulation *simulation, uint32_t node)
{
    struct mu_arena *arena = &simulation->tool->arena;
    const struct mu_snapshot *before = simulation->snapshot;
    const struct mu_leases *leases = mu_muster_simulate_make_leases(simulation);
    struct mu_snapshot *next = mu_inject_node_lost(arena, before, node);
    struct mu_resets resets;

    if (!leases) {
        return next;
    }
    resets = mu_resets_predict_after_loss(arena, leases, next, mu_sched_plan(arena, before, MU_SCHED_AHEAD),
                              MU_CONFIG_NONE);
    simulation->resets = resets.text;
    for (uint32_t i = 0; i < resets.count; i++) {
        next = mu_inject_node_lost(arena, next, resets.nodes[i]);
    }
    return mu_resets_inject_lapsed_leases(arena, &resets, next);
}

static int
load_happen(struct mu_simulation *simulation, char **words, int count)
{
    struct mu_tool *tool = simulation->tool;
    const char *name = mu_text_make(&tool->arena, "#load-%s", words[2]);
    struct mu_load_level level = {0};
    int64_t percent;
    uint32_t node;

    (void)count;
    if (mu_load_level_find(name) == MU_LOAD_LEVELS_COUNT) {
        return mu_tool_usage(tool, "invalid load \"%s\": expected cpu, memory or io", words[2]);
    }
    if (mu_text_parse_int64(words[3], &percent) < 0 || percent < 0 || percent > 100) {
        return mu_tool_usage(tool, "invalid percentage \"%s\": expected a number from 0 to 100",
                             words[3]);
    }
    if (node_find(simulation, words[1], &node)) {
        return MU_TOOL_FAILED;
    }
    mu_load_level_update(&level, (int32_t)percent, (struct mu_instant){0}, 0);
    simulation->snapshot = mu_inject_attribute(&tool->arena, simulation->snapshot, node, name,
                                               mu_text_make(&tool->arena, "%d", (int)level.value));
    return MU_TOOL_OK;
}

static int
node_happen(struct mu_simulation *simulation, char **words, int count)
{
    struct mu_arena *arena = &simulation->tool->arena;
    struct mu_snapshot *snapshot = simulation->snapshot;
    uint32_t before = members_count(snapshot);
    bool was_quorate = snapshot->is_quorate;
    uint32_t node;

    (void)count;
    if (node_find(simulation, words[1], &node)) {
        return MU_TOOL_FAILED;
    }
    if (strcmp(words[0], "standby") == 0 || strcmp(words[0], "online") == 0) {
        simulation->snapshot = mu_inject_attribute(
            arena, snapshot, node, "standby",
            strcmp(words[0], "standby") == 0 ? "on" : "off");
        return MU_TOOL_OK;
    }
    simulation->snapshot = strcmp(words[0], "node-down") == 0
                               ? node_lose(simulation, node)
                               : mu_inject_node_joined(arena, snapshot, node);
    quorum_count(simulation->snapshot, before);
    if (simulation->facts.votes && strcmp(words[0], "node-down") == 0) {
        quorum_count_votes(simulation, was_quorate);
    }
    return MU_TOOL_OK;
}

static int
quorum_happen(struct mu_simulation *simulation, char **words, int count)
{
    bool flag;

    (void)count;
    if (mu_text_parse_bool(words[1], &flag) < 0) {
        return mu_tool_usage(simulation->tool,
                             "invalid value \"%s\" for quorum: "
                             "expected yes or no",
                             words[1]);
    }
    simulation->snapshot->is_quorate = flag;
    return MU_TOOL_OK;
}

static int
resource_find(struct mu_simulation *simulation, const char *id,
              uint32_t *ret_resource)
{
    const struct mu_config *config = simulation->snapshot->config;
    const char **names;
    const char *nearest;

    *ret_resource = mu_config_find_resource(config, id);
    if (*ret_resource != MU_CONFIG_NONE) {
        return MU_TOOL_OK;
    }
    names = mu_arena_new(&simulation->tool->arena, const char *,
                         NAMES_PROPOSED_MAX + 1);
    for (uint32_t i = 0;
         i < config->resources_count && i < NAMES_PROPOSED_MAX; i++) {
        names[i] = config->resources[i].id;
    }
    nearest = mu_tool_nearest(id, names);
    return mu_tool_fail(simulation->tool, "resource \"%s\" not found%s%s%s", id,
                        nearest ? "; did you mean \"" : "",
                        nearest ? nearest : "", nearest ? "\"?" : "");
}

/* RESOURCE or RESOURCE@NODE; an instance of a clone may be named as web:1. */
static int
place_find(struct mu_simulation *simulation, const char *word,
           struct place *ret_place)
{
    struct mu_tool *tool = simulation->tool;
    char *id = mu_arena_strdup(&tool->arena, word);
    char *at = strchr(id, '@');
    char *colon;
    const struct mu_plan *plan =
        mu_sched_plan(&tool->arena, simulation->snapshot, 0);
    uint32_t active = 0;

    *ret_place = (struct place){.node = MU_PLAN_NONE};
    if (at) {
        *at = '\0';
        if (node_find(simulation, at + 1, &ret_place->node)) {
            return MU_TOOL_FAILED;
        }
    }
    colon = strchr(id, ':');
    if (colon) {
        *colon = '\0';
    }
    if (resource_find(simulation, id, &ret_place->primitive)) {
        return MU_TOOL_FAILED;
    }
    if (simulation->snapshot->config->resources[ret_place->primitive].kind !=
        MU_RESOURCE_PRIMITIVE) {
        return mu_tool_fail(
            tool,
            "cannot simulate a failure of resource \"%s\": it "
            "is a %s",
            id,
            simulation->snapshot->config->resources[ret_place->primitive].bundle
                ? "bundle; specify its primitive, or the container of a replica"
                : "group or clone; specify one of its primitives");
    }
    if (simulation->snapshot->status->nodes_count == 0) {
        return mu_tool_fail(tool,
                            "cannot simulate a failure of resource \"%s\": the "
                            "CIB has no nodes; use a CIB that contains nodes "
                            "and their status",
                            id);
    }
    ret_place->history = id;
    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *one = &plan->before[i];

        if (one->primitive == ret_place->primitive &&
            one->node != MU_PLAN_NONE &&
            (!at || one->node == ret_place->node)) {
            ret_place->placement = one;
            ret_place->history = one->resource;
            active++;
        }
    }
    if (!at && active != 1 && !simulation->is_check) {
        return mu_tool_fail(tool,
                            "cannot simulate a failure of resource \"%s\": it "
                            "is active on %u nodes; specify the node with "
                            "\"fail %s@NODE\"",
                            word, (unsigned)active, id);
    }
    if (!at) {
        ret_place->node =
            active > 0 ? ret_place->placement->node : 0; /* 0: a check. */
    }
    return MU_TOOL_OK;
}

static int
fail_happen(struct mu_simulation *simulation, char **words, int count)
{
    struct mu_tool *tool = simulation->tool;
    const struct mu_config *config = simulation->snapshot->config;
    const char *op = count > 2 ? words[2] : "monitor";
    const struct mu_config_resource *failing;
    struct place place;

    if (place_find(simulation, words[1], &place)) {
        return MU_TOOL_FAILED;
    }
    failing = &config->resources[place.primitive];
    if (strcmp(op, "monitor") == 0) {
        if (!place.placement && !simulation->is_check) {
            return mu_tool_fail(tool,
                                "cannot simulate a monitor failure of resource "
                                "\"%s\": it is not active on the selected "
                                "node; to simulate a failed start, use \"fail "
                                "%s start\"",
                                words[1], words[1]);
        }
        simulation->is_unmonitored =
            place.placement && !mu_monitor_is_configured(failing, place.placement->role);
        simulation->snapshot = mu_inject_resource_failed(
            &tool->arena, simulation->snapshot, place.node, place.history,
            false);
        return MU_TOOL_OK;
    }
    simulation->snapshot = mu_inject_op_failed(
        &tool->arena, simulation->snapshot, place.node,
        &(struct mu_inject_failure){
            .agent = {.id = place.history,
                      .class_name = failing->class_name,
                      .provider = failing->provider,
                      .type = failing->type},
            .primitive = place.primitive,
            .op = op});
    return MU_TOOL_OK;
}

static int
fence_happen(struct mu_simulation *simulation, char **words, int count)
{
    const struct mu_config *config = simulation->snapshot->config;
    uint32_t device;

    (void)count;
    if (resource_find(simulation, words[1], &device)) {
        return MU_TOOL_FAILED;
    }
    if (config->resources[device].agent_class != MU_AGENT_FENCE) {
        return mu_tool_fail(simulation->tool,
                            "resource \"%s\" is not a fence "
                            "device",
                            words[1]);
    }
    simulation->broken[device] = true;
    return MU_TOOL_OK;
}

static int
ticket_happen(struct mu_simulation *simulation, char **words, int count)
{
    static const char *const verbs[] = {"grant", "revoke", "standby",
                                        "activate", NULL};
    const struct mu_snapshot *snapshot = simulation->snapshot;
    struct mu_snapshot *next;
    bool is_known = false;

    (void)count;
    for (uint32_t i = 0; i < snapshot->status->tickets_count; i++) {
        is_known = is_known || strcmp(snapshot->status->tickets[i].id,
                                      words[1]) == 0;
    }
    for (uint32_t i = 0; i < snapshot->config->tickets_count; i++) {
        is_known = is_known || strcmp(snapshot->config->tickets[i].ticket,
                                      words[1]) == 0;
    }
    if (!is_known) {
        return mu_tool_fail(simulation->tool,
                            "ticket \"%s\" not found in any constraint",
                            words[1]);
    }
    next = mu_inject_ticket(&simulation->tool->arena, snapshot, words[1],
                            words[2]);
    if (!next) {
        const char *nearest = mu_tool_nearest(words[2], verbs);

        return mu_tool_usage(
            simulation->tool, "unknown ticket action \"%s\"; %s%s%s", words[2],
            nearest ? "did you mean \"" : "expected ",
            nearest ? nearest : "grant, revoke, standby or activate",
            nearest ? "\"?" : "");
    }
    simulation->snapshot = next;
    return MU_TOOL_OK;
}

static int
time_happen(struct mu_simulation *simulation, char **words, int count)
{
    int64_t *now_ms = &simulation->snapshot->now_ms;
    struct mu_timespec spec = {"time", words[1], MU_USER_TIME_DATED, .now_ms = now_ms,
                               .is_quiet = simulation->is_check};
    int64_t seconds;

    (void)count;
    if (*spec.text != '+' && mu_text_parse_int64(spec.text, &seconds) == 0) {
        spec.text = mu_text_make(&simulation->tool->arena, "@%s", spec.text);
    }
    return mu_timespec_parse(simulation->tool, spec, now_ms);
}

/* Markup is XML, all else the crm language. */
static int
config_read(struct mu_tool *tool, const char *path, struct mu_doc **ret_doc)
{
    static const char empty[] =
        "<cib><configuration><crm_config/><nodes/><resources/><constraints/>"
        "</configuration></cib>";
    const struct mu_crm_options options = {.mode = MU_CRM_UPDATE,
                                           .providers =
                                               mu_agents_find_providers,
                                           .context = &tool->arena};
    struct mu_errbuf err = {0};
    struct mu_report report;
    struct mu_doc *doc;
    struct mu_span text;
    char *data;
    bool is_xml;
    int error = mu_tool_read_text(tool, path, &data, &text.size);

    if (error) {
        return error;
    }
    text.data = (const unsigned char *)data;
    is_xml = data[strspn(data, " \t\r\n")] == '<';
    if (mu_doc_parse(is_xml ? text : mu_tool_span(empty, sizeof(empty) - 1), &doc, &err) < 0) {
        return mu_tool_fail_errbuf(tool, path, &err);
    }
    if (!is_xml) {
        mu_report_init(&report, &tool->arena);
        error = mu_crm_apply(doc, text, &options, &report);
        mu_diagnostic_report(tool, path, data, &report, error != 0);
        if (error) {
            mu_doc_free(doc);
            return MU_TOOL_FAILED;
        }
    }
    (void)mu_cib_pin_defaults(&tool->arena, doc);
    *ret_doc = doc;
    return MU_TOOL_OK;
}

/* Appends a <configuration>, or the one of a <cib>, or of a text in the crm
 * language. */
static int
config_append(struct mu_simulation *simulation, const char *path,
              struct mu_text_buffer *text)
{
    struct mu_tool *tool = simulation->tool;
    const struct mu_doc_element *config;
    struct mu_doc *doc = NULL;
    int code = config_read(tool, path, &doc);

    if (code) {
        return code;
    }
    config = mu_doc_root(doc);
    if (mu_doc_is(config, "cib")) {
        config = mu_doc_first_named(config, "configuration");
    }
    if (config && mu_doc_is(config, "configuration")) {
        mu_doc_write_line(config, text);
    } else {
        code = mu_tool_fail(tool, "file \"%s\" has no <configuration> element",
                            path);
    }
    mu_doc_free(doc);
    return code;
}

/* The configuration of the file with the status as it is by now. */
static int
config_happen(struct mu_simulation *simulation, char **words, int count)
{
    struct mu_tool *tool = simulation->tool;
    const struct mu_snapshot *old = simulation->snapshot;
    struct mu_snapshot *snapshot;
    struct mu_text_buffer text;
    struct mu_errbuf err = {0};

    (void)count;
    mu_text_buffer_init(&text, &tool->arena);
    mu_text_buffer_add(&text, "<cib have-quorum=\"%d\">",
                       old->is_quorate ? 1 : 0);
    if (config_append(simulation, words[1], &text)) {
        return MU_TOOL_FAILED;
    }
    mu_cib_status_write(old->status, 1, &text);
    mu_text_buffer_add(&text, "</cib>");
    if (mu_read_cib(&tool->arena, mu_tool_span(text.data, text.length), old->now_ms,
                    MU_CONFIG_STRICT, &snapshot, &err)) {
        return mu_tool_fail_errbuf(tool, words[1], &err);
    }
    snapshot->status = mu_inactive_inherit(&tool->arena, snapshot->status, old->status);
    snapshot->now_ms = old->now_ms;
    snapshot->had_quorum = old->had_quorum;
    for (uint32_t i = 0; old->coordinator != MU_CONFIG_NONE &&
                         i < snapshot->status->nodes_count;
         i++) {
        if (strcmp(snapshot->status->nodes[i].name,
                   old->status->nodes[old->coordinator].name) == 0) {
            snapshot->coordinator = i;
        }
    }
    simulation->snapshot = snapshot;
    simulation->broken = mu_arena_new(&tool->arena, bool,
                                      snapshot->config->resources_count + 1);
    return MU_TOOL_OK;
}
