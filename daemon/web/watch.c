/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/web/watch.h"

#include <errno.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/field.h"
#include "base/text.h"
#include "client/connection.h"
#include "daemon/web/run.h"
#include "sys/clock.h"
#include "sys/thread.h"

enum {
    ASK_MS = 5 * 1000,
    RETRY_MS = 1000,
    ACCESS_CHECK_MS = 5 * 1000,
    STATUS_FRESH_MS = 250, /* Many balancers ask at once: one question for all. */
    METRICS_MS = 20 * 1000,
    METRICS_WANTED_MS = 5 * 60 * 1000, /* After this time, scraping is assumed to have stopped. */
    METRICS_AGE_MS = 15 * 1000,        /* Some numbers change with time alone. */
    METRICS_PAUSE_MS = 1000,
    METRICS_SHARE = 10,       /* The pause after a run, as a multiple of its duration. */
    METRICS_WAITERS_MAX = 16, /* More would take connections from health checks. */
};

struct mu_web_watch {
    pthread_mutex_t lock;
    pthread_cond_t changed; /* Changes, and new metrics. */
    uint64_t changes;       /* From 1. */
    uint64_t guesses;       /* Of changes that ACLs might have hidden. */

    pthread_mutex_t status_lock; /* Protects the next five fields. */
    struct mu_connection *ipc;
    json_t *status;                       /* Null: musterd does not answer, or refuses. */
    char trouble[MU_WEB_READY_TEXT_SIZE]; /* Why, then. */
    char node[256];                       /* Ours. */
    int64_t status_ms;

    char *metrics; /* Null: none. */
    size_t metrics_size;
    uint64_t metrics_changes; /* The change count when the metrics were collected. */
    uint64_t metrics_runs;
    int64_t metrics_ms;
    char metrics_trouble[MU_WEB_READY_TEXT_SIZE]; /* Why there are none. */
    unsigned waiters_count;
    int64_t wanted_ms; /* Time of the last scrape; 0: never. */
};

/* ---- Changes ------------------------------------------------------------------- */

static void
notify_change(struct mu_web_watch *watch, bool is_certain)
{
    (void)pthread_mutex_lock(&watch->lock);
    *(is_certain ? &watch->changes : &watch->guesses) += 1;
    (void)pthread_cond_broadcast(&watch->changed);
    (void)pthread_mutex_unlock(&watch->lock);
}

/* Waits for a signal at most until 'deadline_ms'; the caller has the lock. */
static void
wait_until(struct mu_web_watch *watch, int64_t deadline_ms)
{
    const struct timespec at = {deadline_ms / 1000, deadline_ms % 1000 * 1000000};

    (void)pthread_cond_timedwait(&watch->changed, &watch->lock, &at);
}

static int64_t
monotonic_ms(void)
{
    return mu_clock_monotonic_us() / 1000;
}

uint64_t
mu_web_watch_wait(struct mu_web_watch *watch, uint64_t seen, int64_t timeout_ms)
{
    int64_t deadline_ms = monotonic_ms() + timeout_ms;
    uint64_t changes;

    (void)pthread_mutex_lock(&watch->lock);
    while (watch->changes + watch->guesses == seen && monotonic_ms() < deadline_ms) {
        wait_until(watch, deadline_ms);
    }
    changes = watch->changes + watch->guesses;
    (void)pthread_mutex_unlock(&watch->lock);
    return changes;
}

static void
pause_ms(int64_t ms)
{
    const struct timespec pause = {ms / 1000, ms % 1000 * 1000000};

    (void)nanosleep(&pause, NULL);
}

/* Keeps a connection ready for health checks: other clients might later take all that
 * musterd accepts, and that of a previous musterd would fail the next check. */
static void
reconnect(struct mu_web_watch *watch)
{
    struct mu_errbuf err = {0};

    (void)pthread_mutex_lock(&watch->status_lock);
    mu_connection_close(watch->ipc);
    watch->ipc = NULL;
    (void)!mu_connection_open(NULL, ASK_MS, &watch->ipc, &err); /* Else a check retries. */
    (void)pthread_mutex_unlock(&watch->status_lock);
}

static bool
is_refusal(const char *text)
{
    json_t *answer = json_loads(text, 0, NULL);
    bool is_refused = !json_object_get(answer, "result");

    json_decref(answer);
    return is_refused;
}

static int
read_access_check(struct mu_connection *ipc, bool *ret_is_restricted)
{
    struct mu_errbuf err = {0};
    char *text = NULL;
    int error = mu_connection_request(ipc, "{\"request\":\"permissions\"}", ASK_MS, &text, &err);
    json_t *answer = error ? NULL : json_loads(text, 0, NULL);

    *ret_is_restricted = !mu_field_is_true(json_object_get(answer, "result"), "read_all");
    json_decref(answer);
    free(text);
    return error;
}

/* Returns when the connection fails. ACLs can hide events from this process that its users may
 * see; every second then counts as a change. */
static void
events_follow(struct mu_web_watch *watch, struct mu_connection *ipc)
{
    int64_t check_ms = 0;
    bool is_restricted = false;
    int error = 0;

    while (!error || error == -ETIMEDOUT) {
        struct mu_errbuf err = {0};
        char *text = NULL;

        if (!error || is_restricted) {
            notify_change(watch, !error);
        }
        if (monotonic_ms() >= check_ms) {
            if (read_access_check(ipc, &is_restricted) < 0) {
                return;
            }
            check_ms = monotonic_ms() + ACCESS_CHECK_MS;
        }
        error =
            mu_connection_next_event(ipc, is_restricted ? RETRY_MS : ACCESS_CHECK_MS, &text, &err);
        free(text);
    }
}

/* Listens to events as long as there is a daemon. A refused subscription is repeated,
 * because a role can be assigned at any time. */
static void *
event_thread_run(void *user)
{
    static const char subscribe[] = "{\"request\":\"events\"}";
    struct mu_web_watch *watch = user;

    for (;;) {
        struct mu_connection *ipc = NULL;
        struct mu_errbuf err = {0};
        char *text = NULL;
        int error = mu_connection_open(NULL, ASK_MS, &ipc, &err);

        if (!error) {
            error = mu_connection_request(ipc, subscribe, ASK_MS, &text, &err);
        }
        if (!error && is_refusal(text)) {
            error = -EACCES;
        }
        if (!error) {
            reconnect(watch);
            events_follow(watch, ipc);
        }
        free(text);
        mu_connection_close(ipc);
        notify_change(watch, true);
        pause_ms(RETRY_MS);
    }
    return NULL;
}

/* ---- Health -------------------------------------------------------------------- */

/* Asks musterd; the caller has the lock. Null when it does not answer. */
static json_t *
daemon_request(struct mu_web_watch *watch, const char *question)
{
    struct mu_errbuf err = {0};
    json_t *answer = NULL;
    json_t *result;
    char *text = NULL;
    int error = 0;

    if (!watch->ipc) {
        error = mu_connection_open(NULL, ASK_MS, &watch->ipc, &err);
    }
    if (!error) {
        error = mu_connection_request(watch->ipc, question, ASK_MS, &text, &err);
    }
    if (error) {
        mu_text_format(watch->trouble, sizeof(watch->trouble), "%s", err.text);
        mu_connection_close(watch->ipc);
        watch->ipc = NULL;
        return NULL;
    }
    answer = json_loads(text, 0, NULL);
    result = json_incref(json_object_get(answer, "result"));
    if (!result) {
        const json_t *refusal = json_object_get(answer, "error");
        const char *why = mu_field_text(refusal, "text");

        mu_text_format(watch->trouble, sizeof(watch->trouble), "%s",
                       why ? why : "no valid response from musterd");
        /* A connection keeps its identity, even one from a failed name service lookup. */
        if (mu_field_number(refusal, "code") == -EACCES) {
            mu_connection_close(watch->ipc);
            watch->ipc = NULL;
        }
    }
    json_decref(answer);
    free(text);
    return result;
}

static bool
is_status_fresh(const struct mu_web_watch *watch)
{
    return watch->status_ms != 0 && mu_clock_now().ms - watch->status_ms < STATUS_FRESH_MS;
}

static void
status_refresh(struct mu_web_watch *watch)
{
    json_t *nodes;
    const char *name;

    if (is_status_fresh(watch)) {
        return;
    }
    json_decref(watch->status);
    watch->status = daemon_request(watch, "{\"request\":\"status\"}");
    watch->status_ms = mu_clock_now().ms;
    if (!watch->status || watch->node[0]) {
        return;
    }
    nodes = daemon_request(watch, "{\"request\":\"nodes\"}");
    name = mu_field_text(nodes, "local");
    mu_text_format(watch->node, sizeof(watch->node), "%s", name ? name : "");
    json_decref(nodes);
}

int
mu_web_watch_check_health(struct mu_web_watch *watch, const struct mu_web_ready_query *question,
                          enum mu_web_ready_result *ret_word, char text[MU_WEB_READY_TEXT_SIZE])
{
    struct mu_web_ready_query asked = *question;
    int error = 0;

    (void)pthread_mutex_lock(&watch->status_lock);
    status_refresh(watch);
    if (strcmp(asked.node, "local") == 0) {
        asked.node = watch->node;
    }
    if (watch->status) {
        *ret_word = mu_web_ready_evaluate(watch->status, &asked, text);
    } else {
        mu_text_format(text, MU_WEB_READY_TEXT_SIZE, "%s", watch->trouble);
        error = -ENOTCONN;
    }
    (void)pthread_mutex_unlock(&watch->status_lock);
    return error;
}

/* ---- Metrics ------------------------------------------------------------------- */

/* A musterd that hangs sends no event, so only a request reveals it. A failure counts as a
 * failed status request, so that scrapes and health checks share one timeout. */
static bool
is_responding(struct mu_web_watch *watch, char text[MU_WEB_READY_TEXT_SIZE])
{
    json_t *version = NULL;
    bool has_response;

    (void)pthread_mutex_lock(&watch->status_lock);
    if (is_status_fresh(watch)) {
        has_response = watch->status != NULL;
    } else {
        version = daemon_request(watch, "{\"request\":\"version\"}");
        has_response = version != NULL;
        if (!has_response) {
            json_decref(watch->status);
            watch->status = NULL;
            watch->status_ms = mu_clock_now().ms;
        }
    }
    if (!has_response) {
        mu_text_format(text, MU_WEB_READY_TEXT_SIZE, "%s", watch->trouble);
    }
    (void)pthread_mutex_unlock(&watch->status_lock);
    json_decref(version);
    return has_response;
}

/* A run that waited for musterd is long but costs nothing, and must not delay the next. */
static int64_t
metrics_pause_ms(int code, int64_t took_ms)
{
    int64_t share_ms = took_ms * METRICS_SHARE;

    if (code != 0 || share_ms < METRICS_PAUSE_MS) {
        return METRICS_PAUSE_MS;
    }
    return share_ms < METRICS_AGE_MS ? share_ms : METRICS_AGE_MS;
}

/* Whether it is time to make them again; the caller has the lock. */
static bool
is_metrics_refresh_due(const struct mu_web_watch *watch, int64_t now_ms)
{
    return watch->wanted_ms != 0 && now_ms - watch->wanted_ms < METRICS_WANTED_MS &&
           (!watch->metrics || watch->metrics_changes != watch->changes ||
            now_ms - watch->metrics_ms >= METRICS_AGE_MS);
}

/* Takes what the command has printed, if it has. */
static void
metrics_output_store(struct mu_web_watch *watch, struct mu_web_run_answer *answer, uint64_t changes)
{
    (void)pthread_mutex_lock(&watch->lock);
    free(watch->metrics);
    watch->metrics = NULL;
    if (answer->code == 0) {
        watch->metrics = answer->out;
        watch->metrics_size = answer->out_size;
        answer->out = NULL;
    }
    mu_text_format(watch->metrics_trouble, sizeof(watch->metrics_trouble), "%.*s",
                   answer->messages ? (int)strcspn(answer->messages, "\n") : 0,
                   answer->messages ? answer->messages : "");
    watch->metrics_changes = changes;
    watch->metrics_ms = monotonic_ms();
    watch->metrics_runs++;
    (void)pthread_cond_broadcast(&watch->changed);
    (void)pthread_mutex_unlock(&watch->lock);
    free(answer->out);
    free(answer->messages);
}

static void *
metrics_thread_run(void *user)
{
    static const char *const words[] = {"metrics", NULL};
    struct mu_web_watch *watch = user;

    for (;;) {
        struct mu_web_run_answer answer = {.code = -1};
        uint64_t changes;
        int64_t began_ms;
        int64_t took_ms;

        (void)pthread_mutex_lock(&watch->lock);
        while (!is_metrics_refresh_due(watch, monotonic_ms())) {
            wait_until(watch, monotonic_ms() + METRICS_AGE_MS);
        }
        changes = watch->changes;
        (void)pthread_mutex_unlock(&watch->lock);
        began_ms = monotonic_ms();
        (void)!mu_web_run_muster(words, NULL, METRICS_MS,
                                 &answer); /* The exit status shows a failure. */
        took_ms = monotonic_ms() - began_ms;
        metrics_output_store(watch, &answer, changes);
        pause_ms(metrics_pause_ms(answer.code, took_ms));
    }
    return NULL;
}

char *
mu_web_watch_get_metrics(struct mu_web_watch *watch, size_t *ret_size,
                         char text[MU_WEB_READY_TEXT_SIZE])
{
    int64_t now_ms = monotonic_ms();
    int64_t deadline_ms = now_ms + METRICS_MS;
    bool is_old;
    uint64_t runs;
    char *copy = NULL;

    if (!is_responding(watch, text)) {
        return NULL;
    }
    (void)pthread_mutex_lock(&watch->lock);
    /* After a long time without a scrape, the cached metrics are stale. */
    is_old = !watch->metrics || now_ms - watch->wanted_ms >= METRICS_WANTED_MS;
    watch->wanted_ms = now_ms;
    (void)pthread_cond_broadcast(&watch->changed);
    runs = watch->metrics_runs;
    if (watch->waiters_count < METRICS_WAITERS_MAX) {
        watch->waiters_count++;
        while (is_old && watch->metrics_runs == runs && monotonic_ms() < deadline_ms) {
            wait_until(watch, deadline_ms);
        }
        watch->waiters_count--;
    }
    if (watch->metrics) {
        copy = malloc(watch->metrics_size + 1);
    }
    if (copy) {
        memcpy(copy, watch->metrics, watch->metrics_size + 1);
        *ret_size = watch->metrics_size;
    } else {
        mu_text_format(text, MU_WEB_READY_TEXT_SIZE, "%s",
                       watch->metrics_trouble[0] ? watch->metrics_trouble
                                                 : "the metrics are not ready yet");
    }
    (void)pthread_mutex_unlock(&watch->lock);
    return copy;
}

/* ---- Life ---------------------------------------------------------------------- */

struct mu_web_watch *
mu_web_watch_new(void)
{
    struct mu_web_watch *watch = calloc(1, sizeof(*watch));
    pthread_condattr_t clock;
    int error;

    if (!watch) {
        return NULL;
    }
    watch->changes = 1;
    (void)pthread_mutex_init(&watch->lock, NULL);
    (void)pthread_mutex_init(&watch->status_lock, NULL);
    (void)pthread_condattr_init(&clock);
    (void)pthread_condattr_setclock(&clock, CLOCK_MONOTONIC);
    (void)pthread_cond_init(&watch->changed, &clock);
    error = mu_thread_start(event_thread_run, watch, MU_THREAD_STACK_SMALL);
    if (!error) {
        error = mu_thread_start(metrics_thread_run, watch, MU_THREAD_STACK_SMALL);
    }
    return error ? NULL : watch;
}
