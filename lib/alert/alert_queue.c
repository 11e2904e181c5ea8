/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "alert/alert_queue.h"

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/rows.h"
#include "base/text.h"
#include "base/value.h"
#include "base/vec.h"
#include "model/names.h"
#include "model/rule.h"
#include "model/secret.h"
#include "model/time_format.h"

enum { FORMAT_VERSION = 1, TIMEOUT_MS = 30000 };

static const char default_format[] = "%H:%M:%S.%06N";

/* Alert agents check this version for the features that they need. */
static const char peer_version[] = "2.1.5";

/* The context in which an event is delivered. */
struct delivery {
    struct mu_alert_queue *queue;
    const struct mu_alert_event *event;
    const struct mu_alert_context *moment;
    struct mu_arena *scratch;
    uint32_t lost;
    bool is_test; /* Passes the filters of every recipient. */
    const struct mu_config *config;
    bool has_secrets; /* They are collected when the first message needs them. */
    mu_secret_values secrets;
};

static const char *const severity_names[MU_ALERT_SEVERITIES_COUNT] = {
    [MU_ALERT_INFO] = "info",
    [MU_ALERT_WARNING] = "warning",
    [MU_ALERT_CRITICAL] = "critical",
};

typedef MU_VEC(struct mu_pair) env_vec;

void
mu_alert_queue_init(struct mu_alert_queue *queue, struct mu_arena *arena)
{
    mu_arena_reset(arena);
    *queue = (struct mu_alert_queue){.seen = {.arena = arena}};
}

static bool
is_event_selected(const struct mu_config_alert *alert, const struct mu_alert_event *event)
{
    if (event->incident_kinds != 0) {
        uint32_t selected = 0;

        for (unsigned kind = 0; kind < MU_ALERT_KINDS_COUNT; kind++) {
            selected |= alert->kinds[kind] ? 1U << kind : 0;
        }
        return (selected & event->incident_kinds) != 0;
    }
    if (!alert->kinds[event->kind] || !event->attribute || alert->attributes_count == 0) {
        return alert->kinds[event->kind];
    }
    return MU_ANY(attribute, alert->attributes, alert->attributes_count,
                  strcmp(*attribute, event->attribute) == 0);
}

static void
env_add(struct mu_arena *arena, env_vec *env, const char *name, const char *value)
{
    *mu_vec_add(arena, env) =
        (struct mu_pair){mu_arena_strdup(arena, name), mu_arena_strdup(arena, value)};
}

/* Programs that were written for ocf:pacemaker:ClusterMon know the other name. */
static void
env_add_alert_variable(struct mu_arena *arena, env_vec *env, const char *name, const char *value)
{
    static const char *const prefixes[] = {"CRM_alert_", "CRM_notify_"};

    for (unsigned i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
        env_add(arena, env, mu_text_make(arena, "%s%s", prefixes[i], name), value);
    }
}

/* From the weakest block to the strongest: the last value counts. */
static void
env_add_params(struct mu_arena *arena, env_vec *env, const struct mu_config_blocks *blocks,
               const struct mu_rule_input *input)
{
    for (uint32_t i = blocks->count; i > 0; i--) {
        const struct mu_config_block *block = &blocks->blocks[i - 1];

        for (uint32_t k = block->pairs_count; k > 0 && mu_rule_is_true(block->rule, input, NULL);
             k--) {
            const struct mu_pair *pair = &block->pairs[k - 1];

            if (pair->value) {
                env_add(arena, env, pair->name, pair->value);
            }
        }
    }
}

static const char *
kind_name(enum mu_alert_kind kind)
{
    static const char *const names[MU_ALERT_KINDS_COUNT] = {
        [MU_ALERT_NODE] = "node",
        [MU_ALERT_FENCING] = "fencing",
        [MU_ALERT_RESOURCE] = "resource",
        [MU_ALERT_ATTRIBUTE] = "attribute",
    };

    return names[kind];
}

static void
env_add_timestamps(struct delivery *delivery, env_vec *env, const char *format)
{
    struct mu_arena *arena = delivery->queue->seen.arena;
    struct mu_arena *scratch = delivery->scratch;
    int64_t wall_ms = delivery->moment->wall_ms;

    env_add_alert_variable(arena, env, "timestamp",
                           mu_time_format_custom(scratch, format ? format : default_format, wall_ms,
                                                 delivery->moment->zone));
    env_add_alert_variable(arena, env, "timestamp_epoch",
                           mu_text_make(scratch, "%lld", (long long)(wall_ms / 1000)));
    env_add_alert_variable(arena, env, "timestamp_usec",
                           mu_text_make(scratch, "%06lld", (long long)(wall_ms % 1000 * 1000)));
}

static struct mu_alert_run *
agent_run_append(struct mu_alert_queue *queue)
{
    MU_ROWS_ROOM(queue->seen.arena, queue->runs, queue->runs_count, queue->runs_capacity);
    return &queue->runs[queue->runs_count++];
}

static int64_t
timeout_parse_ms(const char *text)
{
    int64_t timeout_ms;

    return text && mu_text_parse_duration(text, &timeout_ms) == 0 && timeout_ms > 0 ? timeout_ms
                                                                                    : TIMEOUT_MS;
}

static void
collect_secrets(struct delivery *delivery, const struct mu_config_blocks *params)
{
    for (uint32_t i = 0; i < params->count; i++) {
        for (uint32_t k = 0; k < params->blocks[i].pairs_count; k++) {
            const struct mu_pair *pair = &params->blocks[i].pairs[k];

            if (pair->value && mu_names_is_secret(pair->name, strlen(pair->name))) {
                mu_secret_values_add(delivery->scratch, &delivery->secrets, pair->value);
            }
        }
    }
}

/* Alerts leave the cluster, and free text can quote an agent or its parameters. */
static const char *
mask_fact_secrets(struct delivery *delivery, const struct mu_pair *fact)
{
    const char *attribute = delivery->event->attribute;

    if (!mu_names_is_among(fact->name, "desc summary attribute_value")) {
        return fact->value;
    }
    if (attribute && *fact->value && mu_names_is_secret(attribute, strlen(attribute))) {
        return MU_NAMES_HIDDEN;
    }
    for (uint32_t i = 0; !delivery->has_secrets && i < delivery->config->resources_count; i++) {
        collect_secrets(delivery, &delivery->config->resources[i].params);
    }
    delivery->has_secrets = true;
    return mu_secret_mask(
        delivery->scratch,
        mu_secret_values_mask(delivery->scratch, &delivery->secrets, NULL, fact->value),
        MU_SECRET_URL_TOKENS);
}

static bool
is_bundled_agent(const char *path)
{
    static const char directory[] = "/muster/alerts/";
    const char *name = strstr(path, directory);

    name = name ? name + strlen(directory) : "";
    return strcmp(name, "mail") == 0 || strcmp(name, "syslog") == 0 || strcmp(name, "webhook") == 0;
}

/* Applies the options "events" and "min-severity". Attributes belong to no incident, and
 * reach only the alerts that select them. */
static bool
passes_filters(const struct mu_alert_event *event, const struct mu_config_alert *alert,
               const struct mu_config_recipient *recipient, const struct mu_rule_input *input)
{
    const char *events = mu_config_lookup(&recipient->meta, "events", input, NULL);
    const char *least = mu_config_lookup(&recipient->meta, "min-severity", input, NULL);
    bool wants_incidents =
        events ? strcmp(events, "incidents") == 0 : is_bundled_agent(alert->path);

    for (unsigned i = event->severity + 1; least && i < MU_ALERT_SEVERITIES_COUNT; i++) {
        if (strcmp(least, severity_names[i]) == 0) {
            return false;
        }
    }
    return event->attribute || wants_incidents == (event->incident_kinds != 0);
}

static void
recipient_enqueue(struct delivery *delivery, const struct mu_config_alert *alert,
                  const struct mu_config_recipient *recipient)
{
    const struct mu_rule_input input = {.now_ms = delivery->moment->wall_ms};
    const struct mu_alert_event *event = delivery->event;
    struct mu_alert_queue *queue = delivery->queue;
    struct mu_arena *arena = queue->seen.arena;
    const char *enabled = mu_config_lookup(&recipient->meta, "enabled", &input, NULL);
    struct mu_alert_run *run;
    env_vec env = {0};

    if (!mu_value_bool(enabled, true)) {
        return;
    }
    if (!delivery->is_test && !passes_filters(event, alert, recipient, &input)) {
        return;
    }
    if (queue->runs_count >= MU_ALERT_RUNS_MAX) {
        delivery->lost++;
        return;
    }
    env_add_alert_variable(arena, &env, "version", peer_version);
    env_add_alert_variable(arena, &env, "kind", event->name ? event->name : kind_name(event->kind));
    env_add_alert_variable(arena, &env, "severity", severity_names[event->severity]);
    env_add_alert_variable(
        arena, &env, "node_sequence",
        mu_text_make(delivery->scratch, "%llu", (unsigned long long)queue->sequence));
    for (uint32_t i = 0; i < event->facts_count; i++) {
        env_add_alert_variable(arena, &env, event->facts[i].name,
                               mask_fact_secrets(delivery, &event->facts[i]));
    }
    env_add_timestamps(delivery, &env,
                       mu_config_lookup(&recipient->meta, "timestamp-format", &input, NULL));
    if (recipient->value) {
        env_add_alert_variable(arena, &env, "recipient", recipient->value);
    }
    env_add_params(arena, &env, &recipient->params, &input);
    run = agent_run_append(queue);
    *run = (struct mu_alert_run){
        .number = ++queue->next_number,
        .alert = mu_arena_strdup(arena, alert->id),
        .recipient = mu_arena_strdup(arena, recipient->value ? recipient->value : ""),
        .path = mu_arena_strdup(arena, alert->path),
        .timeout_ms = timeout_parse_ms(mu_config_lookup(&recipient->meta, "timeout", &input, NULL)),
        .env = env.items,
        .env_count = (uint32_t)env.count};
}

static void
alert_enqueue(struct delivery *delivery, const struct mu_config_alert *alert)
{
    for (uint32_t i = 0; i < alert->recipients_count; i++) {
        recipient_enqueue(delivery, alert, &alert->recipients[i]);
    }
}

/* Enqueues 'events' for all alerts that select them. Returns the number of runs dropped because the
 * queue is full. */
static uint32_t
events_enqueue(struct delivery *delivery, const struct mu_state *state,
               struct mu_alert_events events)
{
    delivery->config = state->config;
    for (uint32_t i = 0; i < events.count; i++) {
        delivery->event = &events.items[i];
        delivery->queue->sequence++;
        for (uint32_t k = 0; state->config && k < state->config->alerts_count; k++) {
            const struct mu_config_alert *alert = &state->config->alerts[k];

            if (is_event_selected(alert, delivery->event)) {
                alert_enqueue(delivery, alert);
            }
        }
    }
    return delivery->lost;
}

uint32_t
mu_alert_queue_add_health_events(struct mu_alert_queue *queue, const struct mu_state *state,
                                 const struct mu_alert_health *health,
                                 const struct mu_alert_context *moment, struct mu_arena *scratch)
{
    const struct mu_alert_incident_input input = {state, &queue->seen, moment->node_id,
                                                  moment->now};
    const struct mu_alert_health settled =
        mu_alert_incident_filter_hazards(&queue->incidents, health, moment->now, scratch);
    struct delivery delivery = {.queue = queue, .moment = moment, .scratch = scratch};

    (void)events_enqueue(&delivery, state,
                         mu_alert_find_health_events(&queue->seen, &settled, moment->now, scratch));
    return events_enqueue(&delivery, state,
                          mu_alert_incident_update(&queue->incidents, &input, health, scratch));
}

uint32_t
mu_alert_queue_add_job_events(struct mu_alert_queue *queue, const struct mu_state *state,
                              const struct mu_alert_context *moment, struct mu_arena *scratch,
                              bool *ret_is_changed)
{
    const struct mu_alert_incident_input input = {state, &queue->seen, moment->node_id,
                                                  moment->now};
    struct delivery delivery = {.queue = queue, .moment = moment, .scratch = scratch};

    return events_enqueue(
        &delivery, state,
        mu_alert_job_update(&queue->jobs, &input, moment->wall_ms, scratch, ret_is_changed));
}

uint32_t
mu_alert_queue_add_startup_events(struct mu_alert_queue *queue, const struct mu_state *state,
                                  const char *awaited, const struct mu_alert_context *moment,
                                  struct mu_arena *scratch)
{
    const struct mu_alert_incident_input input = {state, &queue->seen, moment->node_id,
                                                  moment->now};
    struct delivery delivery = {.queue = queue, .moment = moment, .scratch = scratch};

    return events_enqueue(
        &delivery, state,
        mu_alert_incident_check_startup(&queue->incidents, &input, awaited, scratch));
}

uint32_t
mu_alert_queue_add_events(struct mu_alert_queue *queue, const struct mu_state *state,
                          const struct mu_alert_context *moment, struct mu_arena *scratch,
                          bool *ret_is_changed)
{
    bool had_scanned = queue->seen.has_scanned;
    int32_t next_call_id = queue->seen.baseline.next_call_id;
    struct mu_alert_events events =
        mu_alert_find_events(&queue->seen, state, moment->node_id, scratch);
    struct delivery delivery = {.queue = queue, .moment = moment, .scratch = scratch};
    const struct mu_alert_incident_input input = {state, &queue->seen, moment->node_id,
                                                  moment->now};

    mu_alert_incident_record_losses(&queue->incidents, &input, scratch);
    *ret_is_changed =
        events.count > 0 || !had_scanned || next_call_id != queue->seen.baseline.next_call_id;
    return events_enqueue(&delivery, state, events);
}

uint32_t
mu_alert_queue_add_test_event(struct mu_alert_queue *queue, const struct mu_state *state,
                              const char *id, const struct mu_alert_context *moment,
                              struct mu_arena *scratch)
{
    const struct mu_state_node *node = mu_state_find_node(state, moment->node_id);
    const struct mu_pair facts[] = {
        {"node", node ? node->name : ""},
        {"nodeid", mu_text_make(scratch, "%lu", (unsigned long)moment->node_id)},
        {"desc", "member"},
        {"test", "true"},
    };
    const struct mu_alert_event event = {
        .kind = MU_ALERT_NODE, .facts = facts, .facts_count = sizeof(facts) / sizeof(facts[0])};
    struct delivery delivery = {.queue = queue,
                                .event = &event,
                                .moment = moment,
                                .scratch = scratch,
                                .is_test = true,
                                .config = state->config};
    uint32_t before = queue->runs_count;

    queue->sequence++;
    for (uint32_t i = 0; state->config && i < state->config->alerts_count; i++) {
        const struct mu_config_alert *alert = &state->config->alerts[i];

        if (!id || strcmp(id, alert->id) == 0) {
            alert_enqueue(&delivery, alert);
        }
    }
    return queue->runs_count - before;
}

void
mu_alert_queue_remove_run(struct mu_alert_queue *queue, uint64_t number)
{
    MU_KEEP_IF(run, queue->runs, queue->runs_count, run->number != number);
}

/* ---- As bytes ------------------------------------------------------------- */

static void
visit_run(struct mu_archive *archive, struct mu_alert_run *run)
{
    mu_archive_u64(archive, &run->number);
    mu_archive_text(archive, &run->alert);
    mu_archive_text(archive, &run->recipient);
    mu_archive_text(archive, &run->path);
    mu_archive_i64(archive, &run->timeout_ms);
    mu_archive_pairs(archive, &run->env, &run->env_count);
}

static void
visit_queue(struct mu_archive *archive, struct mu_alert_queue *queue)
{
    mu_archive_u64(archive, &queue->sequence);
    mu_archive_u64(archive, &queue->next_number);
    mu_alert_visit_seen_state(archive, &queue->seen);
    MU_ARCHIVE_ROWS(archive, queue->runs, queue->runs_count, queue->runs_capacity, visit_run);
    if (mu_archive_more(archive, true)) {
        mu_alert_visit_health(archive, &queue->seen);
    }
    if (mu_archive_more(archive, true)) {
        mu_alert_visit_no_primary(archive, &queue->seen);
    }
    if (mu_archive_more(archive, true)) {
        mu_alert_visit_hazards(archive, &queue->seen);
    }
    if (mu_archive_more(archive, true)) {
        mu_alert_incident_visit(archive, &queue->incidents);
    }
    if (mu_archive_more(archive, true)) {
        mu_alert_job_visit(archive, &queue->jobs);
    }
}

struct mu_span
mu_alert_queue_encode(struct mu_alert_queue *queue, struct mu_arena *arena)
{
    struct mu_writer writer;
    struct mu_archive archive = {.writer = &writer};

    mu_writer_init(&writer, arena);
    mu_writer_u32(&writer, FORMAT_VERSION);
    visit_queue(&archive, queue);
    return mu_writer_get(&writer);
}

int
mu_alert_queue_decode(struct mu_alert_queue *queue, struct mu_span bytes)
{
    struct mu_arena *arena = queue->seen.arena;
    struct mu_reader reader;
    struct mu_archive archive = {.reader = &reader, .arena = arena};

    mu_alert_queue_init(queue, arena);
    mu_reader_init(&reader, bytes);
    if (mu_reader_u32(&reader) == FORMAT_VERSION) {
        visit_queue(&archive, queue);
        if (mu_reader_is_done(&reader)) {
            return 0;
        }
    }
    mu_alert_queue_init(queue, arena);
    return -EBADMSG;
}
