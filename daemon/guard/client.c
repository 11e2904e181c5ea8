/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/guard/client.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/text.h"
#include "daemon/guard/notes.h"
#include "daemon/guard/process.h"
#include "daemon/guard/server.h"

enum { ANSWER_S = 30, ARENA_SIZE_MAX = 1 << 20, LINE_SIZE = 1024, NAME_SIZE = 32 };

const char *
mu_guardd_client_state_name(enum mu_guard_state state)
{
    static const char *const names[] = {
        [MU_GUARD_DISABLED] = "off",      [MU_GUARD_UNARMED] = "unarmed",
        [MU_GUARD_NO_LEASE] = "no-lease", [MU_GUARD_DEGRADED] = "degraded",
        [MU_GUARD_ARMED] = "armed",
    };

    return names[state];
}

/* Returns 0 with an answer that is followed by a NUL, or a negative errno. */
static int
guard_request(const struct mu_settings *settings, const char *request, struct mu_span *ret_answer)
{
    static unsigned char answer[MU_GUARD_CONTROL_SIZE_MAX + 1];
    const struct timeval timeout = {.tv_sec = ANSWER_S};
    struct sockaddr_un address;
    ssize_t size = -1;
    int error;
    int fd;

    if (!mu_guardd_server_address(settings->run_folder, &address)) {
        return -ENAMETOOLONG;
    }
    fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return -errno;
    }
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
    if (connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0 &&
        send(fd, request, strlen(request), MSG_NOSIGNAL) >= 0) {
        size = recv(fd, answer, sizeof(answer) - 1, 0);
    }
    error = size > 0 ? 0 : size == 0 ? -ECONNRESET : errno == EAGAIN ? -ETIMEDOUT : -errno;
    (void)close(fd);
    *ret_answer = (struct mu_span){answer, size > 0 ? (size_t)size : 0};
    answer[ret_answer->size] = '\0';
    return error;
}

static bool
is_not_running_error(int error)
{
    return error == -ENOENT || error == -ECONNREFUSED;
}

static void
line_print(FILE *stream, const char *key, const char *text, size_t length)
{
    char part[LINE_SIZE];
    char clean[LINE_SIZE];

    (void)mu_text_format(part, sizeof(part), "%.*s", (int)length, text);
    mu_text_clean_to(clean, sizeof(clean), part, MU_TEXT_LINE);
    (void)fprintf(stream, "%s%s%s\n", key, key[0] != '\0' ? ": " : "", clean);
}

static int
fail(const char *text)
{
    line_print(stderr, "muster-guard", text, strlen(text));
    return MU_GUARDD_EXIT_FAILED;
}

static int
request_fail(int error)
{
    char text[LINE_SIZE];

    if (is_not_running_error(error)) {
        return fail("no guard is running on this node; run \"systemctl start muster-guard\"");
    }
    (void)mu_text_format(text, sizeof(text), "cannot query the running guard: %s%s",
                         strerror(-error), error == -EACCES ? "; run this command as root" : "");
    return fail(text);
}

static int
report_fetch(const struct mu_settings *settings, const struct mu_guard_report **ret_report)
{
    static struct mu_guard_report report;
    static struct mu_arena arena;
    struct mu_span answer = {0};
    int error = guard_request(settings, MU_GUARDD_STATUS, &answer);

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    *ret_report = &report;
    return error ? error : mu_guard_decode_report(answer, &arena, &report) ? 0 : -EBADMSG;
}

static void
field_print(const char *key, const char *lines)
{
    while (*lines != '\0') {
        size_t length = strcspn(lines, "\n");

        line_print(stdout, key, lines, length);
        lines += length + (lines[length] != '\0');
    }
}

int
mu_guardd_client_status(const struct mu_settings *settings)
{
    const struct mu_guard_report *report;
    int error = report_fetch(settings, &report);

    if (error) {
        (void)request_fail(error);
        return is_not_running_error(error) ? MU_GUARDD_EXIT_ABSENT : MU_GUARDD_EXIT_FAILED;
    }
    field_print("state", mu_guardd_client_state_name(report->state));
    field_print("problem", report->problem);
    field_print("watchdog", report->watchdog);
    if (report->is_bound) {
        (void)printf("outage: %.2f s\nwait: %.2f s\n", (double)report->outage_ms / 1000,
                     (double)report->wait_ms / 1000);
    }
    field_print("timing", mu_guard_watchdog_timing_name(report->timing));
    field_print("holding", report->is_holding ? "yes" : "no");
    field_print("missing", report->missing);
    field_print("silent-link", report->silent_links);
    field_print("last-reset", report->last_reset);
    field_print("last-test", report->last_test);
    return MU_GUARDD_EXIT_OK;
}

int
mu_guardd_client_test_watchdog(const struct mu_settings *settings)
{
    const struct mu_guard_report *report;
    struct mu_span answer = {0};
    int error = report_fetch(settings, &report);

    /* The reset will not wait for the page cache. In a container that is the host's. */
    if (!error && !report->is_holding && !mu_machine_is_container()) {
        sync();
    }
    error = error ? error : guard_request(settings, MU_GUARDD_TEST, &answer);
    if (error || !answer.data) {
        return request_fail(error);
    }
    if (answer.data[0] != '0') {
        return fail((const char *)answer.data + 1);
    }
    field_print("", (const char *)answer.data + 1);
    return MU_GUARDD_EXIT_OK;
}

/* musterd hands its watchdog over when self-fencing is turned on. */
static bool
is_watchdog_available(struct mu_guardd_device *device)
{
    char owner[NAME_SIZE] = "";

    return device->driver != &mu_guardd_kernel_driver ||
           mu_guardd_device_find_owner(device, owner, sizeof(owner)) == 0 ||
           strcmp(owner, "musterd") == 0 || strcmp(owner, "muster-guard") == 0 ||
           mu_guardd_device_fail_busy(device);
}

int
mu_guardd_client_probe_watchdog(const struct mu_settings *settings,
                                const struct mu_guardd_choice *choice)
{
    static struct mu_guardd_notes notes;
    struct mu_guardd_device device = {.fd = -1};
    const struct mu_guard_report *report;

    if (geteuid() != 0 && access(settings->state_folder, R_OK) < 0) {
        return fail("cannot probe the watchdog: permission denied; run this command as root");
    }
    mu_guardd_notes_read(&notes, settings->state_folder);
    if (!choice->path && report_fetch(settings, &report) == 0 && report->watchdog[0] != '\0') {
        (void)mu_text_format(device.name, sizeof(device.name), "%s", report->watchdog);
    } else if (!mu_guardd_device_choose(&device, choice, true) || !is_watchdog_available(&device)) {
        return fail(device.fault);
    }
    if (!mu_guardd_notes_accept_device(notes.refused, &device)) {
        return fail(device.fault);
    }
    field_print("", device.name);
    return MU_GUARDD_EXIT_OK;
}
