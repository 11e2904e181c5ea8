/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/driver.h"

#include <errno.h>
#include <malloc.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/node_query.h"
#include "base/arena.h"
#include "base/panic.h"
#include "base/size.h"
#include "base/text.h"
#include "daemon/api/api.h"
#include "daemon/api/ipc.h"
#include "daemon/api/request_queue.h"
#include "daemon/corosync/ring.h"
#include "daemon/corosync/ring_facts.h"
#include "daemon/corosync/ring_unblock.h"
#include "daemon/driver_private.h"
#include "daemon/exec/exec.h"
#include "daemon/job/job_link.h"
#include "daemon/job/job_lookup.h"
#include "daemon/job/job_transfer.h"
#include "daemon/link/transport.h"
#include "daemon/load/sampler.h"
#include "daemon/recorder/past_query.h"
#include "daemon/recorder/recording.h"
#include "daemon/services/alerts.h"
#include "daemon/services/fence_check.h"
#include "daemon/services/fence_watch.h"
#include "daemon/services/guard_link.h"
#include "daemon/services/host_info.h"
#include "daemon/services/link_monitor.h"
#include "daemon/services/node_reply.h"
#include "daemon/services/notify.h"
#include "daemon/services/pcmk_files.h"
#include "daemon/services/procedure_runner.h"
#include "daemon/services/readings.h"
#include "daemon/services/resilience.h"
#include "daemon/services/startup.h"
#include "daemon/services/watchdog.h"
#include "daemon/store/crash_file.h"
#include "daemon/store/event_log.h"
#include "daemon/store/fallback_file.h"
#include "daemon/store/identity.h"
#include "daemon/store/store.h"
#include "node/core.h"
#include "replica/load_targets.h"
#include "replica/state.h"
#include "review/review.h"
#include "sched/suspension.h"
#include "show/hazard.h"
#include "sys/clock.h"
#include "sys/log.h"
#include "sys/zone.h"

enum {
    CHANGED_DELAY_MS = 4,  /* Many steps make one event for subscribers. */
    STAND_DELAY_MS = 500,
    STAND_BUSY_MS = 30000, /* While it has more to do, it may do so for long. */
    TRIM_DELAY_MS = 10000, /* Memory is given back when a burst is over. */
    ZONE_MS = 60000,       /* Somebody may set the machine's zone anew. */
    STEP_LONG_MS = 1000,   /* A step that takes longer is worth a line. */
    HUNG_S = 10,           /* The peers exclude a silent daemon then, and later fence its node. */
    HUNG_WATCHDOG_S = 5,   /* The next daemon must feed the watchdog in time. */
};

_Static_assert((int)MU_REVIEW_CPU_SECONDS_MAX < (int)HUNG_S &&
                   (int)MU_REVIEW_WATCHDOG_CPU_SECONDS_MAX < (int)HUNG_WATCHDOG_S,
               "a change that passes the review must not abort a daemon");

/* ---- Beginning and end --------------------------------------------------- */

static const char *
own_name(const struct mu_driver *driver)
{
    const struct mu_state_node *node = mu_state_find_node(
        mu_core_get_state(driver->core), driver->node_id);

    return node ? node->name : "";
}

static void
request_log(struct mu_driver *driver, const struct mu_request *request)
{
    struct mu_arena arena;
    const char *line;

    mu_arena_init(&arena, SIZE_MAX / 2);
    line = mu_request_log_add(&driver->request_log, request, &arena);
    if (line) { /* Agents set attributes all the time. */
        mu_log(request->type == MU_REQUEST_ATTRIBUTE ? MU_TRACE_DEBUG : MU_TRACE_INFO, "%s", line);
    }
    mu_arena_done(&arena);
}

static void
failure_log(const struct mu_driver *driver, const struct mu_effect_reply *reply)
{
    struct mu_arena arena;
    const char *line;

    if (!reply->error) {
        return;
    }
    mu_arena_init(&arena, SIZE_MAX / 2);
    line = mu_request_log_describe_failure(&driver->request_log, reply->request, reply->text,
                                           &arena);
    if (line) {
        mu_log(MU_TRACE_INFO, "%s", line);
    }
    mu_arena_done(&arena);
}

/* ---- Steps and effects --------------------------------------------------- */

static void
arm_once(struct mu_loop_timer *timer, int64_t delay_ms)
{
    if (timer->deadline.ms == INT64_MAX) {
        mu_loop_timer_arm(timer, mu_instant_after(mu_clock_now(), delay_ms));
    }
}

static void
arm_by(struct mu_loop_timer *timer, struct mu_instant at)
{
    if (at.ms < timer->deadline.ms) {
        mu_loop_timer_arm(timer, at);
    }
}

static uint64_t
api_submit(void *context, const struct mu_request *request)
{
    struct mu_driver *driver = context;
    struct mu_request numbered = *request;

    numbered.request = driver->next_request;
    if (mu_request_queue_add(&driver->requests, &numbered) < 0) {
        return 0;
    }
    request_log(driver, &numbered);
    arm_once(&driver->work, 0);
    return driver->next_request++;
}

/* Returns the number of the request, or 0 if the queue is full. */
static uint64_t
node_query_send(struct mu_driver *driver, uint64_t client, const struct mu_node_query *query)
{
    struct mu_request request = {
        .type = MU_REQUEST_NODE_QUERY, .client = client, .user = "musterd"};
    struct mu_arena arena;
    uint64_t number;

    mu_arena_init(&arena, SIZE_MAX / 2); /* The table of drill results has no limit. */
    request.name = mu_node_query_format(query, &arena);
    number = api_submit(driver, &request);
    mu_arena_done(&arena);
    return number;
}

/* A reply is multicast in the agreed order, like its query. */
static void
node_reply_send(void *user, const struct mu_effect_node_query *query, const char *text)
{
    struct mu_driver *driver = user;
    char number[24];
    const struct mu_request reply = {.type = MU_REQUEST_NODE_REPLY,
                                           .user = "musterd",
                                           .node = query->node,
                                           .name = number,
                                           .value = text};

    mu_text_format(number, sizeof(number), "%llu", (unsigned long long)query->request);
    (void)api_submit(driver, &reply);
}

/* No service of the daemon believes a remote node. */
static void
node_reply_take(struct mu_driver *driver, const struct mu_effect_node_query *reply)
{
    if (!reply->is_from_remote) {
        mu_fence_watch_receive_reply(driver->fence_watch, reply->node, reply->facts);
        mu_readings_receive_reply(driver->readings, reply->node, reply->facts);
    }
    if (reply->is_for_us &&
        (reply->is_from_remote || (!mu_job_lookups_take_reply(driver->lookups, reply) &&
                                   !mu_job_transfers_take_reply(driver->transfers, reply)))) {
        mu_api_node_reply(driver->api, reply);
    }
}

static void
node_query_answer(struct mu_driver *driver, const struct mu_effect_node_query *query)
{
    const struct mu_state *state = mu_core_get_state(driver->core);
    const struct mu_node_reply_context context = {
        .node = own_name(driver),
        .state = state,
        .node_id = driver->node_id,
        .api = driver->api,
        .jobs = driver->jobs,
        .transfers = driver->transfers,
        .lookups = driver->lookups,
        .logs = driver->logs,
        .ring_admin = driver->ring_admin,
        .ring_node = {driver->node_id, mu_guard_link_is_armed(driver->guard),
                      mu_guard_link_is_pending(driver->guard) ||
                          mu_ring_is_reloading(driver->ring)},
        .keyring = mu_driver_get_keyring(driver),
        .relay = driver->relay,
        .fence_checks = driver->fence_checks,
        .fence_watch = driver->fence_watch,
        .drills = driver->drills,
        .has_cluster_shutdown = &driver->has_cluster_shutdown,
    };
    char *text = mu_node_reply_make(&context, query);

    if (text) {
        node_reply_send(driver, query, text);
    }
    free(text);
}

static void
trace_log(const struct mu_trace *trace)
{
    const struct mu_log_fields fields = {
        .resource = trace->resource,
        .node = trace->node,
        .operation = trace->op_name,
        .kind = trace->kind,
    };

    mu_log_with(trace->level, &fields, "%s", trace->text);
}

void
mu_driver_exit(struct mu_driver *driver, int exit_code)
{
    driver->exit_code = exit_code;
    mu_loop_stop(driver->config.loop);
}

static void
effect_perform(struct mu_driver *driver, const struct mu_effect *effect)
{
    switch (effect->type) {
    case MU_EFFECT_SEND:
        mu_ring_send(driver->ring, &effect->send);
        break;
    case MU_EFFECT_EXEC:
        mu_transport_start_exec(driver->transport, driver->exec, &effect->exec);
        break;
    case MU_EFFECT_KILL:
        mu_exec_kill(driver->exec, effect->kill_exec_id);
        break;
    case MU_EFFECT_PERSIST:
        mu_store_persist(driver->store, &effect->persist);
        break;
    case MU_EFFECT_FALLBACK:
        mu_fallback_file_write(driver->config.settings->run_folder, effect->fallback);
        break;
    case MU_EFFECT_REPLY:
        failure_log(driver, &effect->reply);
        mu_api_reply(driver->api, &effect->reply);
        break;
    case MU_EFFECT_NODE_QUERY:
        node_query_answer(driver, &effect->node_query);
        break;
    case MU_EFFECT_NODE_REPLY:
        node_reply_take(driver, &effect->node_query);
        break;
    case MU_EFFECT_CHANGED:
        if (!effect->is_heartbeat) { /* Else it is never quiet enough for an audit. */
            mu_resilience_changed(driver->outlook);
        }
        mu_procedure_runner_on_change(driver->procedures);
        mu_fence_watch_on_state_change(driver->fence_watch);
        mu_drills_on_state_change(driver->drills);
        mu_job_archiver_on_state_change(driver->archiver);
        mu_readings_update_members(driver->readings);
        mu_api_track_operations(driver->api, mu_core_get_state(driver->core));
        arm_by(&driver->stand, mu_alerts_scan_state(driver->alerts, driver->core, &driver->zone));
        arm_once(&driver->changed, CHANGED_DELAY_MS);
        arm_once(&driver->job_check, CHANGED_DELAY_MS);
        break;
    case MU_EFFECT_TRACE:
        trace_log(&effect->trace);
        break;
    case MU_EFFECT_WATCHDOG:
        mu_notify_feed(&driver->notify, effect->watchdog_feed);
        mu_watchdog_feed(&driver->watchdog, effect->watchdog_feed);
        break;
    case MU_EFFECT_EVICT:
        mu_ring_evict(driver->ring, effect->evict_node_id);
        break;
    case MU_EFFECT_JOB_BEGIN:
    case MU_EFFECT_JOB_STOP:
    case MU_EFFECT_JOB_TAKEN:
        mu_job_link_perform_effect(driver->jobs, effect, own_name(driver));
        break;
    case MU_EFFECT_JOBS_APPLIED:
        mu_api_count_jobs(driver->api, effect->jobs_applied.finished);
        mu_job_archiver_add_finished(driver->archiver, &effect->jobs_applied);
        break;
    case MU_EFFECT_LINK_OPEN:
    case MU_EFFECT_LINK_SEND:
    case MU_EFFECT_LINK_CLOSE:
    case MU_EFFECT_LINK_EXPIRE:
    case MU_EFFECT_LINK_ASK:
        mu_transport_perform_effect(driver->transport, effect);
        break;
    case MU_EFFECT_GUARD_ORDER:
        mu_guard_link_send_order(driver->guard, effect->guard_order);
        break;
    case MU_EFFECT_UNBLOCK_QUORUM:
        mu_ring_unblock_quorum(driver->node_id, &driver->device_votes);
        break;
    case MU_EFFECT_REJOIN:
        mu_ring_rejoin(driver->ring);
        break;
    case MU_EFFECT_RESET:
        mu_watchdog_feed(&driver->watchdog, false);
        mu_watchdog_reset(effect->is_power_off);
        break;
    case MU_EFFECT_EXIT:
        mu_driver_exit(driver, effect->exit_code);
        break;
    }
}

static void
core_step(struct mu_driver *driver, const struct mu_event *event, struct mu_effects *ret_effects)
{
    const struct mu_state *state = mu_core_get_state(driver->core);
    const int hung_s = state->nodes_count > 1 ? HUNG_S : 0;

    mu_crash_file_set_timeout(driver->watchdog.fd >= 0 ? HUNG_WATCHDOG_S : hung_s);
    mu_crash_file_enter();
    mu_core_step(driver->core, event, ret_effects);
    mu_crash_file_leave();
    mu_crash_file_write(mu_crash_loop_get_record(driver->core));
}

static void
unit_permits_update(struct mu_driver *driver)
{
    const struct mu_state *state = mu_core_get_state(driver->core);
    const struct mu_state_node *node =
        mu_core_get_phase(driver->core) == MU_CORE_ACTIVE
            ? mu_state_find_node(state, mu_core_get_node_id(driver->core))
            : NULL;

    /* Until a node has joined, its history is that of an earlier daemon. */
    if (node && (node->state == MU_NODE_STATE_ACTIVE || node->state == MU_NODE_STATE_LEAVING) &&
        mu_unit_permits_refresh(&driver->unit_permits, state, node)) {
        const struct mu_unit_permit *permits;
        struct mu_arena arena;
        size_t count;

        mu_arena_init(&arena, MU_SIZE_GIB(1));
        permits = mu_unit_permits_list(&arena, state, node, &count);
        mu_exec_set_unit_permits(driver->exec, permits, count);
        mu_arena_done(&arena);
    }
}

void
mu_driver_step(struct mu_driver *driver, struct mu_event *event)
{
    struct mu_effects effects = {0};
    struct mu_instant now = mu_clock_now();
    int64_t took_ms;

    mu_assert(!driver->is_stepping);
    if (now.ms > driver->now.ms) {
        driver->now = now;
    }
    event->now = driver->now;
    event->wall_ms = mu_clock_wall_ms();
    if (mu_instant_is_due(driver->zone_due, driver->now)) {
        mu_zone_read_local(event->wall_ms, &driver->zone);
        driver->zone_due = mu_instant_after(driver->now, ZONE_MS);
    }
    event->zone = &driver->zone;
    driver->is_stepping = true;
    mu_readings_record_event(driver->readings, event);
    core_step(driver, event, &effects);
    took_ms = mu_clock_now().ms - now.ms;
    if (took_ms >= STEP_LONG_MS) {
        mu_log_with(MU_TRACE_WARNING,
                    &(struct mu_log_fields){.kind = MU_LOG_EVENT_LOOP_BLOCKED},
                    "event loop blocked for %lld ms while processing one event",
                    (long long)took_ms);
    }
    mu_exec_watchdog_set(driver->exec, driver->watchdog.timeout_ms > 0 ||
                                           mu_core_get_guarding(driver->core).is_bound);
    for (uint32_t i = 0; i < effects.count; i++) {
        effect_perform(driver, &effects.items[i]);
        mu_pcmk_files_track_effect(driver->pcmk_files, &effects.items[i]);
    }
    driver->is_stepping = false;
    mu_ring_flush(driver->ring);
    mu_recording_record_step(driver->recording, event->wall_ms);
    mu_pcmk_files_update(driver->pcmk_files);
    mu_guard_link_update(driver->guard);
    unit_permits_update(driver);
    mu_loop_timer_arm(&driver->deadline, mu_core_deadline(driver->core));
    arm_once(&driver->trim, TRIM_DELAY_MS);
    mu_link_monitor_update(driver->links); /* Last, because it can make another step. */
}

static void
on_stored(void *user, const struct mu_event_stored *stored)
{
    struct mu_event event = {.type = MU_EVENT_STORED, .stored = *stored};
    const struct mu_driver *driver = user;

    mu_readings_record_write_result(driver->readings, stored->error);
    mu_driver_step(user, &event);
}

static int
open_store(struct mu_driver *driver, struct mu_errbuf *err)
{
    const struct mu_settings *settings = driver->config.settings;
    const struct mu_store_config config = {
        .loop = driver->config.loop,
        .function = on_stored,
        .user = driver,
        .folder = settings->state_folder,
    };
    int error = mu_startup_make_directories(settings, err);

    if (!error) {
        error = mu_store_open(&config, &driver->store, err);
        if (error == -EBUSY) {
            mu_errbuf_wrap(err, "another musterd is running on this node");
        }
    }
    if (!error) {
        mu_crash_file_open(settings->run_folder);
    }
    return error;
}

/* This follows open_guard(), because only an open watchdog can be disarmed. */
static int
load_store(struct mu_driver *driver, struct mu_errbuf *err)
{
    if (mu_crash_file_read().count >= MU_CRASH_LOOP_FINAL_COUNT) {
        mu_errbuf_set(err, "musterd has failed repeatedly, even with a part of the configuration, "
                           "and stays stopped; resources keep running; see DAEMON CANNOT START in "
                           "muster-recovery(7)");
        return -ENOTRECOVERABLE;
    }
    return mu_store_load(driver->store, &driver->content, err);
}

static void
on_op_result(void *user, const struct mu_exec_result *result)
{
    struct mu_event event = {.type = MU_EVENT_OP_RESULT, .op_result = *result};

    mu_driver_step(user, &event);
}

static void
on_resource_changed(void *user, const char *resource)
{
    struct mu_event event = {.type = MU_EVENT_CHECK,
                             .check_resource = resource};

    mu_driver_step(user, &event);
}

static int
open_exec(struct mu_driver *driver, struct mu_errbuf *err)
{
    const struct mu_exec_config config = {
        .loop = driver->config.loop,
        .function = on_op_result,
        .changed = on_resource_changed,
        .user = driver,
        .host.has_watchdog = driver->watchdog.timeout_ms > 0,
    };
    int error = mu_startup_open_agent_runner(driver->config.settings, &config, &driver->exec, err);

    if (!error) {
        driver->fence_checks = mu_fence_checks_new(driver->exec, node_reply_send, driver);
    }
    return error;
}

static void
on_alert_tested(void *user, uint64_t test, const struct mu_alerts_result *result)
{
    const struct mu_driver *driver = user;

    mu_api_alert_tested(driver->api, test, result);
}

static int
open_alerts(struct mu_driver *driver, struct mu_errbuf *err)
{
    const struct mu_alerts_config config = {
        .loop = driver->config.loop,
        .exec = mu_exec_get_config(driver->exec),
        .tested = on_alert_tested,
        .user = driver};

    return mu_alerts_new(&config, &driver->alerts, err);
}

static void
on_request(void *context, uint64_t client,
           const struct mu_api_credentials *credentials, const char *json,
           size_t size)
{
    struct mu_driver *driver = context;

    mu_crash_file_enter();
    mu_api_request(driver->api, client, credentials, json, size);
    mu_crash_file_leave();
    arm_once(&driver->trim, TRIM_DELAY_MS);
}

static void
on_client_gone(void *context, uint64_t client)
{
    struct mu_driver *driver = context;
    struct mu_event event = {.type = MU_EVENT_CLIENT_GONE,
                             .client_gone = client};

    mu_api_client_gone(driver->api, client);
    if (driver->is_booted) {
        mu_driver_step(driver, &event);
    }
}

/* ---- What the api asks for ----------------------------------------------- */

static void
frame_send(const struct mu_driver *driver, uint64_t client, enum mu_frame_kind kind,
           struct mu_mapping_text text)
{
    if (!mu_remote_clients_send_reply(driver->asks, client, kind, text)) {
        mu_ipc_send_mapped(driver->ipc, client, kind, text);
    }
}

static void
api_respond(void *context, uint64_t client, struct mu_mapping_text json)
{
    frame_send(context, client, MU_FRAME_RESPONSE, json);
}

static void
api_notify(void *context, uint64_t client, const char *json, size_t size)
{
    frame_send(context, client, MU_FRAME_EVENT, (struct mu_mapping_text){json, size, NULL});
}

static void
api_disconnect(void *context, uint64_t client, const char *cause)
{
    const struct mu_driver *driver = context;

    if (!mu_remote_clients_disconnect(driver->asks, client)) {
        mu_ipc_disconnect(driver->ipc, client, cause);
    }
}

static const struct mu_agent_host *
api_agent_host(void *context)
{
    const struct mu_driver *driver = context;

    return &mu_exec_get_config(driver->exec)->host;
}

static char *
api_host_info(void *context)
{
    const struct mu_driver *driver = context;

    return mu_host_info_make(
        &(struct mu_host_info_context){.config = mu_core_get_state(driver->core)->config,
                                       .exec = mu_exec_get_config(driver->exec),
                                       .state_folder = driver->config.settings->state_folder,
                                       .node_id = driver->node_id,
                                       .pause_ms = mu_core_get_state(driver->core)->pause_ms,
                                       .watchdog_pause_ms =
                                           mu_watchdog_get_pause_ms(&driver->watchdog),
                                       .wall_ms = mu_clock_wall_ms()});
}

static uint64_t
api_job(void *context, uint64_t client, const struct mu_job_entry *entry)
{
    struct mu_driver *driver = context;

    return mu_job_link_queue_request(driver->jobs, client, driver->next_request, entry) < 0
               ? 0
               : driver->next_request++;
}

static uint64_t
api_job_output(void *context, uint64_t client, const struct mu_node_query *query)
{
    struct mu_driver *driver = context;
    const struct mu_job_fetch fetch = {client, driver->next_request, *query,
                                       strcmp(query->node, own_name(driver)) == 0};

    /* The output of an array takes a request for each task. */
    mu_ipc_discount_request(driver->ipc, client);
    return mu_job_transfers_fetch_chunk(driver->transfers, &fetch)
               ? driver->next_request++
               : node_query_send(driver, client, query);
}

static bool
api_job_search(void *context, const struct mu_job_search *search)
{
    const struct mu_driver *driver = context;

    return mu_job_lookups_start(driver->lookups, search);
}

static const struct mu_core *
api_core(void *context)
{
    const struct mu_driver *driver = context;

    return driver->core;
}

static int64_t
api_wall_ms(void *context)
{
    const struct mu_driver *driver = context;

    return mu_recording_read_clock(driver->recording);
}

static bool
api_is_own_process(void *context, int pid)
{
    const struct mu_driver *driver = context;

    return mu_drills_is_comparing(driver->drills, pid);
}

static const char *
api_cluster_name(void *context)
{
    const struct mu_driver *driver = context;

    return *driver->cluster_name ? driver->cluster_name : NULL;
}

static const char *
api_trouble(void *context)
{
    const struct mu_driver *driver = context;

    return mu_ring_trouble(driver->ring);
}

static bool
api_is_joining(void *context)
{
    const struct mu_driver *driver = context;

    return mu_ring_is_joining(driver->ring);
}

static const struct mu_resilience_answer *
api_outlook(void *context)
{
    const struct mu_driver *driver = context;

    return mu_resilience_get(driver->outlook);
}

static void
api_outlook_refresh(void *context, bool is_worker)
{
    struct mu_driver *driver = context;
    const struct mu_state *state = mu_core_get_state(driver->core);

    if (state && state->config &&
        mu_resilience_is_cheap(state->nodes_count, state->config->resources_count) &&
        mu_resilience_refresh(driver->outlook) && !is_worker) {
        arm_once(&driver->changed, 0);
    }
}

static struct mu_readings
api_readings(void *context)
{
    const struct mu_driver *driver = context;
    struct mu_readings readings = mu_readings_get(driver->readings);

    readings.recorder = mu_recording_get_notice(driver->recording, &readings.version);
    readings.balance = mu_procedure_runner_get_notice(driver->procedures, &readings.version);
    readings.drill = mu_drills_get_summary(driver->drills, &readings.version);
    return readings;
}

static bool
api_is_deaf(void *context)
{
    const struct mu_driver *driver = context;

    return mu_core_is_deaf(driver->core, mu_clock_now());
}

static json_t *
api_ring_facts(void *context)
{
    const struct mu_driver *driver = context;

    return mu_ring_facts_get(driver->ring_facts, driver->node_id);
}

static void
api_observe(void *context, const struct mu_status_context *sight)
{
    const struct mu_driver *driver = context;

    mu_recording_record_status(driver->recording, sight);
}

static char *
api_replay(void *context, const struct mu_recorded_query *query)
{
    const struct mu_driver *driver = context;

    return mu_past_query_answer(driver->config.settings->state_folder, query);
}

static void
api_keep(void *context, const char *line, size_t size)
{
    const struct mu_driver *driver = context;

    mu_event_log_add(driver->journal, line, size);
}

static uint32_t
api_alert_test(void *context, const char *id, uint64_t test)
{
    const struct mu_driver *driver = context;

    return mu_alerts_test(driver->alerts, driver->core, &driver->zone, id, test);
}

/* Without Corosync's votes, or without planning, there is no verdict. */
static const struct mu_snapshot *
snapshot_take(void *user, struct mu_arena *arena, struct mu_audit_facts *facts)
{
    const struct mu_driver *driver = user;
    const struct mu_status_context sight = {.state = mu_core_get_state(driver->core),
                                   .readings = api_readings(user)};
    json_t *hazards = mu_hazard_build_audit_facts(&sight, arena);
    const struct mu_snapshot *snapshot = NULL;

    *facts = mu_hazard_read_audit_facts(hazards, arena);
    json_decref(hazards);
    if (facts->votes && !mu_core_is_planning_suspended(driver->core)) {
        snapshot = mu_core_make_snapshot(driver->core, arena, mu_clock_wall_ms());
    }
    return snapshot && !mu_suspension_find_cause(arena, snapshot) ? snapshot : NULL;
}

static void
on_changed(void *user)
{
    struct mu_driver *driver = user;
    const struct mu_state *state = mu_core_get_state(driver->core);
    char status[sizeof(driver->status)] = "waiting for the cluster";
    const char *trouble = mu_ring_trouble(driver->ring);

    mu_crash_file_enter();
    mu_api_changed(driver->api);
    mu_crash_file_leave();
    mu_readings_clear_returns(driver->readings);
    if (mu_core_is_quorate(driver->core) && state->members_count > 1 &&
        state->members_count == mu_state_count_voters(state)) {
        mu_ring_unblock_restore_qdevice(driver->node_id, &driver->device_votes);
    }
    /* It costs a plan: once for many changes, and only where somebody is told. */
    if (state->config && state->config->alerts_count > 0) {
        /* A node that waits to start the cluster counts its minute from the first look. */
        bool is_busy = mu_core_get_phase(driver->core) == MU_CORE_ACTIVE &&
                       !mu_core_is_at_rest(driver->core);

        arm_by(&driver->stand,
               mu_instant_after(mu_clock_now(), is_busy ? STAND_BUSY_MS : STAND_DELAY_MS));
    }
    if (trouble) {
        mu_text_format(status, sizeof(status), "%s", trouble);
    } else if (mu_core_get_phase(driver->core) == MU_CORE_ACTIVE) {
        mu_text_format(status, sizeof(status), "%s, %u of %u nodes online",
                       mu_core_is_quorate(driver->core) ? "quorate"
                                                        : "no quorum",
                       state->members_count, mu_state_count_voters(state));
    }
    if (strcmp(status, driver->status) != 0) {
        memcpy(driver->status, status, sizeof(status));
        mu_notify_status(&driver->notify, "%s", status);
    }
}

/* The same question that an operator's check asks. */
static void
fencing_ask(void *user)
{
    (void)node_query_send(user, 0, &(struct mu_node_query){.type = MU_NODE_QUERY_FENCING});
}

static void
readings_announce(void *user, const char *facts)
{
    node_reply_send(user, &(struct mu_effect_node_query){.node = own_name(user)}, facts);
}

static void
on_readings_changed(void *user)
{
    struct mu_driver *driver = user;

    mu_resilience_changed(driver->outlook);
    arm_once(&driver->changed, CHANGED_DELAY_MS);
}

static void
drill_send(void *user, const struct mu_node_query *query)
{
    (void)node_query_send(user, 0, query);
}

/* A lost link does not wait behind the requests of clients. */
static void
link_publish(void *user, const struct mu_pair *attribute)
{
    struct mu_driver *driver = user;
    char node[MU_NAME_SIZE_MAX]; /* A step can move the state. */

    mu_text_format(node, sizeof(node), "%s", own_name(driver));
    mu_driver_step(driver, &(struct mu_event){.type = MU_EVENT_REQUEST,
                                              .request = {.type = MU_REQUEST_ATTRIBUTE,
                                                          .request = driver->next_request++,
                                                          .user = "musterd",
                                                          .node = node,
                                                          .name = attribute->name,
                                                          .value = attribute->value}});
}

static int
open_readings(struct mu_driver *driver, struct mu_errbuf *err)
{
    driver->drills = mu_drills_new(&(struct mu_drills_config){
        driver->core, mu_exec_get_config(driver->exec), driver->config.settings->state_folder,
        drill_send, on_readings_changed, driver});
    driver->readings = mu_readings_new(&(struct mu_readings_config){
        driver->config.loop, driver->core, driver->fence_watch,
        driver->config.settings->state_folder, driver->config.settings->run_folder,
        driver->config.boot_id, readings_announce, on_readings_changed, driver});
    if (!driver->readings) {
        int error = -errno;

        mu_errbuf_set(err, "cannot start polling Corosync's votes: %s", strerror(-error));
        return error;
    }
    driver->links = mu_link_monitor_new(&(struct mu_link_monitor_config){
        driver->config.loop, driver->core, driver->readings, link_publish, on_resource_changed,
        driver});
    return 0;
}

static void
recording_start(struct mu_driver *driver)
{
    const struct mu_driver_config *config = &driver->config;

    driver->recording = mu_recording_new(&(struct mu_recording_config){
        config->loop, driver->core, config->settings, mu_api_recorded_poll, driver->api});
}

static void
on_kept(void *user, const char *line, size_t size)
{
    mu_api_recall(user, line, size);
}

static int
open_clients(struct mu_driver *driver, struct mu_errbuf *err)
{
    const struct mu_ipc_handler handler = {driver, on_request, on_client_gone};
    const struct mu_api_host host = {
        .context = driver,
        .loop = driver->config.loop,
        .disconnect = api_disconnect,
        .respond = api_respond,
        .notify = api_notify,
        .host_info = api_host_info,
        .agent_host = api_agent_host,
        .node_reply = node_reply_send,
        .submit = api_submit,
        .job = api_job,
        .job_output = api_job_output,
        .job_search = api_job_search,
        .core = api_core,
        .wall_ms = api_wall_ms,
        .is_own_process = api_is_own_process,
        .cluster_name = api_cluster_name,
        .trouble = api_trouble,
        .is_joining = api_is_joining,
        .outlook = api_outlook,
        .outlook_refresh = api_outlook_refresh,
        .readings = api_readings,
        .is_lease_expired = api_is_deaf,
        .ring_facts = api_ring_facts,
        .observe = api_observe,
        .replay = api_replay,
        .keep = api_keep,
        .alert_test = api_alert_test,
    };
    const struct mu_resilience_config outlook = {
        driver->config.loop, MU_RESILIENCE_QUIET_MS, snapshot_take, on_changed, driver};
    char path[MU_SETTINGS_VALUE_SIZE + 16];

    driver->ring_facts = mu_ring_facts_new();
    driver->fence_watch = mu_fence_watch_new(&(struct mu_fence_watch_config){
        driver->config.loop, api_core, fencing_ask, driver});
    driver->outlook = mu_resilience_new(&outlook);
    driver->procedures = mu_procedure_runner_new(&(struct mu_procedure_runner_config){
        driver->config.loop, driver->core, snapshot_take, api_job, api_submit, on_changed, driver});
    driver->asks = mu_remote_clients_new(driver->config.loop, &handler, driver->core);
    driver->api = mu_api_new(&host);
    if (!driver->api || !driver->outlook) {
        mu_errbuf_set(err, "out of memory");
        return -ENOMEM;
    }
    driver->journal = mu_event_log_open(driver->config.settings->state_folder,
                                        on_kept, driver->api);
    if (!driver->journal) {
        mu_log(MU_TRACE_WARNING,
               "cannot open the event history file, so the "
               "history will be lost when musterd exits: %s",
               strerror(errno));
    }
    mu_text_format(path, sizeof(path), "%s/musterd.sock",
                   driver->config.settings->run_folder);
    return mu_ipc_new(driver->config.loop, path, &handler, &driver->ipc, err);
}

/* Nobody has told the core who we are: it cannot take requests yet. */
static void
request_refuse(struct mu_driver *driver, uint64_t client, uint64_t request)
{
    const char *trouble = mu_ring_trouble(driver->ring);
    const struct mu_effect_reply reply = {
        .client = client,
        .request = request,
        .error = -ENOTCONN,
        .text = trouble ? trouble : "this node has not joined the cluster yet",
    };

    mu_api_reply(driver->api, &reply);
}

static void
service_step(void *user, struct mu_event *event)
{
    struct mu_driver *driver = user;

    if (driver->is_booted) {
        mu_driver_step(driver, event);
    } else if (event->type == MU_EVENT_JOB) {
        request_refuse(driver, event->job.client, event->job.request);
    }
}

struct mu_keyring
mu_driver_get_keyring(const struct mu_driver *driver)
{
    return (struct mu_keyring){.authkey_path = driver->identity.key_file,
                               .state_directory = driver->config.settings->state_folder};
}

static int
open_transport(struct mu_driver *driver, struct mu_errbuf *err)
{
    return mu_transport_new(&(struct mu_transport_config){.loop = driver->config.loop,
                                                          .identity = &driver->identity,
                                                          .keyring = mu_driver_get_keyring(driver),
                                                          .asks = driver->asks,
                                                          .step = service_step,
                                                          .user = driver},
                            &driver->transport, err);
}

static int
open_jobs(struct mu_driver *driver, struct mu_errbuf *err)
{
    char folder[MU_SETTINGS_VALUE_SIZE + 16];

    mu_text_format(folder, sizeof(folder), "%s/jobs",
                   driver->config.settings->state_folder);
    return mu_job_link_new(
        &(struct mu_job_link_config){driver->config.loop, folder, service_step, driver},
        &driver->jobs, err);
}

static struct mu_load_context
sampler_context(void *user)
{
    return mu_core_get_load_context(((struct mu_driver *)user)->core);
}

static struct mu_load_targets
sampler_targets(void *user, struct mu_arena *arena)
{
    const struct mu_driver *driver = user;

    return mu_load_targets_list(mu_core_get_state(driver->core), driver->node_id, arena);
}

static void
sampler_report(void *user, const struct mu_load *load)
{
    service_step(user, &(struct mu_event){.type = MU_EVENT_LOAD, .load = load});
    mu_api_record_load(((struct mu_driver *)user)->api);
}

static int
open_sampler(struct mu_driver *driver, struct mu_errbuf *err)
{
    driver->sampler = mu_load_sampler_new(
        &(struct mu_load_sampler_config){.loop = driver->config.loop,
                                         .state_directory = driver->config.settings->state_folder,
                                         .context = sampler_context,
                                         .targets = sampler_targets,
                                         .report = sampler_report,
                                         .user = driver});
    if (!driver->sampler) {
        int error = -errno;

        mu_errbuf_set(err, "cannot start measuring the load: %s", strerror(-error));
        return error;
    }
    return 0;
}

static int
open_guard(struct mu_driver *driver, struct mu_errbuf *err)
{
    return mu_guard_link_new(
        &(struct mu_guard_link_config){driver->config.loop, driver->config.settings, driver->core,
                                       &driver->watchdog, service_step, driver},
        &driver->guard, err);
}

static void
transfer_query_send(void *user, const struct mu_request *request)
{
    struct mu_driver *driver = user;

    if (mu_request_queue_add(&driver->requests, request) < 0) {
        mu_api_reply(driver->api, &(struct mu_effect_reply){
                                      .client = request->client,
                                      .request = request->request,
                                      .error = -EAGAIN,
                                      .text = "too many requests are pending; "
                                              "try again later"});
    }
    arm_once(&driver->work, 0);
}

static void
transfer_deliver(void *user, const struct mu_effect_node_query *reply)
{
    const struct mu_driver *driver = user;

    mu_api_node_reply(driver->api, reply);
}

static void
authkey_save(void *user)
{
    mu_driver_ring_refresh_identity(user);
}

static int
open_transfers(struct mu_driver *driver, struct mu_errbuf *err)
{
    driver->logs = mu_log_exports_new(driver->config.loop);
    driver->ring_admin = mu_ring_admin_new(
        &(struct mu_ring_admin_config){driver->config.loop, driver->config.settings->state_folder,
                                       node_reply_send, authkey_save, driver});
    driver->relay = mu_query_relay_new(driver->config.loop, service_step, driver);
    driver->transfers = mu_job_transfers_new(&(struct mu_job_transfer_config){
        driver->config.loop, driver->core, driver->jobs, driver->config.settings->transfer_port,
        transfer_query_send, node_reply_send, transfer_deliver, driver});
    if (!driver->transfers) {
        mu_errbuf_set(err, "out of memory");
        return -ENOMEM;
    }
    return 0;
}

static uint64_t
lookup_query_send(void *user, const struct mu_node_query *query)
{
    return node_query_send(user, 0, query);
}

static void
lookup_deliver(void *user, struct mu_job_search *search)
{
    const struct mu_driver *driver = user;

    mu_api_job_found(driver->api, search);
}

static int
open_archive(struct mu_driver *driver, struct mu_errbuf *err)
{
    char directory[MU_SETTINGS_VALUE_SIZE + 16];

    mu_text_format(directory, sizeof(directory), "%s/results",
                   driver->config.settings->state_folder);
    driver->archiver = mu_job_archiver_new(driver->config.loop, driver->core, directory);
    if (driver->archiver) {
        driver->lookups = mu_job_lookups_new(&(struct mu_job_lookup_config){
            driver->config.loop, driver->core, driver->archiver, lookup_query_send,
            node_reply_send, lookup_deliver, driver});
    }
    if (!driver->lookups) {
        mu_errbuf_set(err, "cannot start the archive of job results: %s", strerror(errno));
        return -ENOMEM;
    }
    return 0;
}

static void
on_deadline(void *user)
{
    struct mu_event event = {.type = MU_EVENT_TIMER};

    mu_driver_step(user, &event);
}

static void
on_job_check(void *user)
{
    struct mu_driver *driver = user;

    arm_by(&driver->job_check, mu_alerts_check_jobs(driver->alerts, driver->core, &driver->zone));
}

static void
on_stand(void *user)
{
    struct mu_driver *driver = user;

    if (mu_core_get_phase(driver->core) == MU_CORE_ACTIVE) {
        struct mu_alert_health stand;

        mu_crash_file_enter();
        stand = mu_api_stand(driver->api);
        mu_crash_file_leave();
        arm_by(&driver->stand, mu_alerts_check_health(driver->alerts, driver->core,
                                                 &driver->zone, &stand));
    } else {
        arm_by(&driver->stand, mu_alerts_check_while_inactive(driver->alerts, driver->core, &driver->zone));
    }
}

static void
on_work(void *user)
{
    struct mu_driver *driver = user;
    const struct mu_request *request =
        mu_request_queue_first(&driver->requests);

    if (!request) {
        return;
    }
    if (driver->is_booted) {
        struct mu_event event = {.type = MU_EVENT_REQUEST, .request = *request};

        mu_driver_step(driver, &event);
    } else {
        request_refuse(driver, request->client, request->request);
    }
    mu_request_queue_pop(&driver->requests);
    if (mu_request_queue_first(&driver->requests)) {
        arm_once(&driver->work, 0);
    }
}

/* The allocator keeps what a burst took; a small daemon gives it back. */
static void
on_trim(void *user)
{
    (void)user;
    (void)malloc_trim(0);
}

int
mu_driver_new(const struct mu_driver_config *config,
              struct mu_driver **ret_driver, struct mu_errbuf *err)
{
    static int (*const openers[])(struct mu_driver *driver, struct mu_errbuf *err) = {
        open_store,     open_guard, load_store,     open_exec,    open_alerts,  open_clients,
        open_readings,  open_jobs,  open_transfers, open_sampler, open_archive, open_transport,
        mu_driver_ring_open};
    struct mu_driver *driver = calloc(1, sizeof(*driver));
    int error = 0;

    if (!driver) {
        mu_errbuf_set(err, "out of memory");
        return -ENOMEM;
    }
    driver->config = *config;
    driver->core = mu_core_new();
    driver->pcmk_files = mu_pcmk_files_new(config->loop, driver->core);
    driver->next_request = 1;
    mu_loop_timer_init(&driver->deadline, config->loop, on_deadline, driver);
    mu_loop_timer_init(&driver->changed, config->loop, on_changed, driver);
    mu_loop_timer_init(&driver->job_check, config->loop, on_job_check, driver);
    mu_loop_timer_init(&driver->stand, config->loop, on_stand, driver);
    mu_loop_timer_init(&driver->work, config->loop, on_work, driver);
    mu_loop_timer_init(&driver->trim, config->loop, on_trim, driver);
    mu_loop_timer_init(&driver->again, config->loop, mu_driver_ring_check_nodelist, driver);
    mu_notify_init(&driver->notify, config->loop);
    mu_watchdog_init(&driver->watchdog, config->loop, config->settings->watchdog);
    for (size_t i = 0; !error && i < sizeof(openers) / sizeof(openers[0]); i++) {
        error = openers[i](driver, err);
    }
    if (error) {
        mu_driver_free(driver);
        return error;
    }
    recording_start(driver);
    mu_notify_ready(&driver->notify);
    *ret_driver = driver;
    return 0;
}

void
mu_driver_shutdown(struct mu_driver *driver)
{
    struct mu_event event = {.type = MU_EVENT_SHUTDOWN};

    if (driver->is_shutting_down) {
        return;
    }
    driver->is_shutting_down = true;
    mu_notify_stopping(&driver->notify);
    mu_exec_stopping(driver->exec);
    mu_driver_ring_refresh_identity(driver);
    if (!driver->is_booted) {
        mu_driver_exit(driver, MU_DRIVER_EXIT_OK);
        return;
    }
    mu_driver_step(driver, &event);
}

void
mu_driver_leave(struct mu_driver *driver)
{
    if (!driver->is_shutting_down) {
        mu_notify_stopping(&driver->notify);
        mu_driver_exit(driver, MU_DRIVER_EXIT_OK);
    }
}

int
mu_driver_exit_code(const struct mu_driver *driver)
{
    return driver->exit_code;
}

void
mu_driver_free(struct mu_driver *driver)
{
    if (!driver) {
        return;
    }
    driver->is_booted = false; /* A client that is closed below must not step the core. */
    mu_link_monitor_free(driver->links);
    driver->links = NULL;
    mu_ring_free(driver->ring);
    mu_recording_free(driver->recording);
    driver->recording = NULL;
    mu_load_sampler_free(driver->sampler);
    mu_guard_link_free(driver->guard);
    mu_transport_free(driver->transport);
    mu_remote_clients_free(driver->asks);
    mu_ipc_free(driver->ipc);
    mu_api_free(driver->api);
    mu_event_log_close(driver->journal);
    mu_resilience_free(driver->outlook);
    mu_procedure_runner_free(driver->procedures);
    mu_drills_free(driver->drills);
    mu_alerts_free(driver->alerts);
    mu_job_archiver_free(driver->archiver);
    mu_job_lookups_free(driver->lookups);
    mu_job_transfers_free(driver->transfers);
    mu_log_exports_free(driver->logs);
    mu_ring_admin_free(driver->ring_admin);
    mu_query_relay_free(driver->relay);
    mu_job_link_free(driver->jobs);
    if (driver->exec) {
        mu_exec_free(driver->exec);
    }
    mu_fence_checks_free(driver->fence_checks);
    mu_ring_facts_free(driver->ring_facts);
    mu_readings_free(driver->readings);
    mu_fence_watch_free(driver->fence_watch);
    if (driver->store) {
        mu_crash_file_close();
        mu_store_close(driver->store);
    }
    mu_watchdog_release(&driver->watchdog);
    mu_pcmk_files_free(driver->pcmk_files);
    mu_notify_done(&driver->notify);
    mu_loop_timer_disarm(&driver->deadline);
    mu_loop_timer_disarm(&driver->changed);
    mu_loop_timer_disarm(&driver->job_check);
    mu_loop_timer_disarm(&driver->stand);
    mu_loop_timer_disarm(&driver->work);
    mu_loop_timer_disarm(&driver->trim);
    mu_loop_timer_disarm(&driver->again);
    while (mu_request_queue_first(&driver->requests)) {
        mu_request_queue_pop(&driver->requests);
    }
    mu_core_free(driver->core);
    free(driver);
}
