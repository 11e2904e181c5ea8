/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Submits the job of a map, and follows its runs in the table of the local daemon. */

#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <inttypes.h>
#include <net/if.h>
#include <netdb.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/field.h"
#include "base/text.h"
#include "job/spec.h"
#include "sys/clock.h"
#include "tools/task/mapper.h"

enum {
    CHANGE_MS = 30000,
    POLL_TIMEOUT_MS = 2000, /* The slots wait meanwhile. */
    POLL_MS = 500,
    POLL_SOON_MS = 15, /* Below the rate at which the daemon delays a client. */
    SILENCE_MS = 5000, /* Without any slot, after which the reason is printed. */
    SPARE_FDS = 64,
};

/* Takes the reference to 'request'. Returns the result, or null with a message. */
static json_t *
daemon_ask(struct mu_mapper *mapper, json_t *request, int64_t timeout_ms, struct mu_errbuf *err)
{
    json_auto_t *answer = NULL;
    int error = mapper->daemon ? 0 : mu_connection_open(NULL, timeout_ms, &mapper->daemon, err);

    if (error == 0) {
        error = mu_connection_request_json(mapper->daemon, request, timeout_ms, &answer, err);
    }
    json_decref(request);
    if (error < 0) {
        mu_connection_close(mapper->daemon);
        mapper->daemon = NULL;
    } else if (!json_object_get(answer, "result")) {
        const char *text = mu_field_text(json_object_get(answer, "error"), "text");

        mu_errbuf_set(err, "%s", text ? text : "musterd has refused the request");
    }
    return json_incref(json_object_get(answer, "result"));
}

/* Appends the addresses that another machine might reach, and returns their number. */
static unsigned
addresses_append(struct mu_text_buffer *text)
{
    static const int families[] = {AF_INET, AF_INET6};
    struct ifaddrs *list = NULL;
    unsigned count = 0;

    (void)getifaddrs(&list);
    for (size_t i = 0; i < sizeof(families) / sizeof(families[0]); i++) {
        for (const struct ifaddrs *one = list; one && count < MU_TASK_HOSTS_MAX;
             one = one->ifa_next) {
            char address[NI_MAXHOST];

            if (one->ifa_addr && one->ifa_addr->sa_family == families[i] &&
                (one->ifa_flags & (IFF_UP | IFF_LOOPBACK)) == IFF_UP &&
                getnameinfo(one->ifa_addr, sizeof(struct sockaddr_in6), address, sizeof(address),
                            NULL, 0, NI_NUMERICHOST) == 0 &&
                !strchr(address, '%')) {
                mu_text_buffer_add(text, " %s", address);
                count++;
            }
        }
    }
    freeifaddrs(list);
    return count;
}

static bool
listener_open(struct mu_mapper *mapper)
{
    json_t *environment = json_object_get(mapper->job, "environment");
    struct mu_text_buffer key;
    struct mu_text_buffer address;
    unsigned index = 0;
    int error = getrandom(mapper->key.bytes, MU_TLS_KEY_SIZE, 0) == MU_TLS_KEY_SIZE ? 0 : -errno;

    mapper->listener =
        error ? error
              : mu_task_listen((struct mu_task_ports){(uint64_t)getpid(), MU_TASK_PORTS_COUNT},
                               &index);
    error = mapper->listener < 0 ? mapper->listener
                                 : mu_loop_fd_add(mapper->loop, mapper->listener, POLLIN,
                                                  mu_mapper_accept_slot, mapper);
    if (error < 0) {
        mu_mapper_warn("cannot listen on any of the TCP ports %d-%d: %s; wait for other maps to "
                       "finish, or use another node",
                       MU_TASK_PORT_FIRST, MU_TASK_PORT_FIRST + MU_TASK_PORTS_COUNT - 1,
                       strerror(-error));
        return false;
    }
    (void)fcntl(mapper->listener, F_SETFL, O_NONBLOCK);
    mu_text_buffer_init(&key, &mapper->arena);
    for (size_t i = 0; i < MU_TLS_KEY_SIZE; i++) {
        mu_text_buffer_add(&key, "%02x", mapper->key.bytes[i]);
    }
    mu_text_buffer_init(&address, &mapper->arena);
    mu_text_buffer_add(&address, "%u", MU_TASK_PORT_FIRST + index);
    if (addresses_append(&address) == 0) {
        mu_text_buffer_add(&address, " localhost");
    }
    mu_field_set(environment, MU_JOB_KEY_VARIABLE, json_string(key.data));
    mu_field_set(environment, MU_TASK_CLIENT_VARIABLE, json_string(address.data));
    return true;
}

/* Each slot takes a descriptor here, and there is no use in more slots than tasks. */
static void
slots_limit(struct mu_mapper *mapper)
{
    uint64_t slots = (uint64_t)mu_field_number(mapper->job, "slots");
    const rlim_t spare = SPARE_FDS + mapper->files_count;
    struct rlimit files = {0};

    (void)getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    if (setrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur > spare &&
        files.rlim_cur - spare < slots) {
        slots = files.rlim_cur - spare;
    }
    if (mapper->is_input_done && mapper->dispatch.end < slots) {
        slots = mapper->dispatch.end;
    }
    mu_field_set(mapper->job, "slots", json_integer((json_int_t)slots));
}

bool
mu_mapper_submit_job(struct mu_mapper *mapper)
{
    struct mu_errbuf err = {.text = ""};
    json_auto_t *result = NULL;

    if (!listener_open(mapper)) {
        return false;
    }
    slots_limit(mapper);
    result =
        daemon_ask(mapper, json_pack("{s:s, s:O}", "request", "job-submit", "job", mapper->job),
                   CHANGE_MS, &err);
    if (!result) {
        mu_mapper_warn("%s", err.text);
        return false;
    }
    mapper->job_id = (uint64_t)mu_field_number(result, "job");
    mu_loop_timer_arm(&mapper->poll_timer, mu_instant_after(mu_clock_now(), POLL_MS));
    return true;
}

/* Says once why nothing happens. 'reason' is null while something does. */
static void
standstill_report(const struct mu_mapper *mapper, const char *reason)
{
    static int64_t since_ms;
    static bool is_reported;
    const int64_t now_ms = mu_clock_now().ms;

    if (!reason || since_ms == 0) {
        since_ms = now_ms;
        is_reported = false;
    } else if (!is_reported && now_ms - since_ms >= SILENCE_MS) {
        mu_mapper_warn("job %" PRIu64 " is waiting: %s", mapper->job_id, reason);
        is_reported = true;
    }
}

static bool
is_slot_awaited(const struct mu_mapper *mapper)
{
    for (const struct mu_mapper_slot *slot = mapper->slots; slot; slot = slot->next) {
        if (slot->state == MU_MAPPER_SLOT_NEW && slot->run != 0) {
            return true;
        }
    }
    return mapper->is_closing;
}

/* A page of the list needs no search of the archives, as the details of one job would. */
void
mu_mapper_poll_job(void *user)
{
    struct mu_mapper *mapper = user;
    struct mu_errbuf err = {.text = ""};
    json_auto_t *result = daemon_ask(
        mapper, json_pack("{s:s, s:I}", "request", "jobs", "above", (json_int_t)mapper->job_id - 1),
        POLL_TIMEOUT_MS, &err);
    const json_t *job = json_array_get(json_object_get(result, "jobs"), 0);
    const json_t *runs = json_object_get(job, "runs");

    if (!result) {
        standstill_report(mapper, err.text);
    } else if ((uint64_t)mu_field_number(job, "id") != mapper->job_id) {
        mapper->has_job_ended = true;
    } else {
        mu_mapper_update_slots(mapper, runs);
        standstill_report(mapper, json_array_size(runs) > 0 ? NULL : mu_field_text(job, "reason"));
    }
    mu_mapper_schedule_work(mapper);
    mapper->polled = mu_clock_now();
    mu_loop_timer_arm(&mapper->poll_timer,
                      mu_instant_after(mapper->polled,
                                       result && is_slot_awaited(mapper) ? POLL_SOON_MS : POLL_MS));
}

void
mu_mapper_schedule_poll(struct mu_mapper *mapper)
{
    if (mapper->job_id != 0) {
        mu_loop_timer_arm(&mapper->poll_timer, mu_instant_after(mapper->polled, POLL_SOON_MS));
    }
}

/* If this fails, the slots cannot reach the client any more, which ends the job too. */
void
mu_mapper_cancel_job(struct mu_mapper *mapper)
{
    json_decref(daemon_ask(mapper,
                           json_pack("{s:s, s:I, s:s}", "request", "job-word", "id",
                                     (json_int_t)mapper->job_id, "word", "cancel"),
                           POLL_TIMEOUT_MS, NULL));
}
