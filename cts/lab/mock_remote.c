/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A remote daemon that has the right key and misbehaves; test_remote_input.py runs it in a lab.
 *
 * usage: mock_remote MODE PORT */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "daemon/remote/listener.h"
#include "model/status.h"
#include "remote/api_frame.h"
#include "sys/clock.h"

enum { BEAT_MS = 250, FLOOD_MS = 10, FLOOD_COUNT = 1000 };

static const char *mode;
static struct mu_remoted_listener *listener;
static struct mu_loop_timer timer;
static struct mu_arena arena;
static uint64_t link_id;
static uint64_t beats_read;

static bool
is_mode(const char *name)
{
    return strcmp(mode, name) == 0;
}

static void
bytes_send(struct mu_span bytes)
{
    mu_remoted_listener_send(listener, &(struct mu_remote_link){.id = link_id, .bytes = bytes});
    mu_arena_reset(&arena);
}

static void
frame_send(struct mu_link_frame frame)
{
    bytes_send(mu_link_frame_encode(&arena, &frame));
}

static void
misbehave(void)
{
    static const struct mu_api_frame ask = {.user = "root", .request = "{\"request\":\"wait\"}"};
    static uint64_t number = UINT32_MAX;

    for (unsigned i = 0; is_mode("flood") && i < FLOOD_COUNT; i++) {
        frame_send((struct mu_link_frame){.type = MU_LINK_NEWS, .text = "nothing"});
    }
    for (unsigned i = 0; is_mode("requests") && i <= MU_ASK_CLIENTS_MAX; i++) {
        frame_send((struct mu_link_frame){
            .type = MU_LINK_ASK, .number = ++number, .payload = mu_api_frame_encode(&arena, &ask)});
    }
    if (is_mode("unasked")) {
        frame_send((struct mu_link_frame){.type = MU_LINK_DONE, .number = ++number});
    } else if (is_mode("garbage")) {
        bytes_send((struct mu_span){(const unsigned char *)"garbage", strlen("garbage")});
    } else if (is_mode("oversized")) {
        bytes_send((struct mu_span){mu_arena_new(&arena, unsigned char, MU_LINK_SIZE_MAX),
                                    MU_LINK_SIZE_MAX});
    }
}

static void
on_timer(void *user)
{
    (void)user;
    frame_send((struct mu_link_frame){
        .type = MU_LINK_BEAT,
        .beat = {.number = 1, .is_empty = true, .received_count = beats_read}});
    if (beats_read > 0) {
        misbehave();
    }
    mu_loop_timer_arm(&timer,
                      mu_instant_after(mu_clock_now(), is_mode("flood") ? FLOOD_MS : BEAT_MS));
}

/* The real server words the refusal of a cluster that is newer than itself. */
static void
old_refuse(struct mu_link_frame *take)
{
    struct mu_remote *server = mu_remote_new();
    struct mu_remote_event events[] = {
        {.type = MU_REMOTE_EVENT_BOOT, .boot = {.boot_id = "mock", .incarnation = 1}},
        {.type = MU_REMOTE_EVENT_OPENED, .link.id = 1},
        {.type = MU_REMOTE_EVENT_FRAME, .link.id = 1},
    };
    struct mu_remote_effects effects;

    take->take.version_min = take->take.version_max = MU_LINK_VERSION + 1;
    events[2].link.bytes = mu_link_frame_encode(&arena, take);
    for (size_t i = 0; i < sizeof(events) / sizeof(events[0]); i++) {
        events[i].now.ms = 1;
        mu_remote_handle_event(server, &events[i], &effects);
    }
    bytes_send(effects.items[0].link.bytes);
    mu_remote_free(server);
}

static void
on_event(void *user, struct mu_remote_event *event)
{
    struct mu_link_frame frame;

    (void)user;
    if (event->type != MU_REMOTE_EVENT_FRAME ||
        !mu_link_frame_decode(&arena, event->link.bytes, &frame)) {
        return;
    }
    if (frame.type == MU_LINK_TAKE) {
        link_id = event->link.id;
        beats_read = 0;
    }
    if (frame.type == MU_LINK_TAKE && is_mode("old")) {
        old_refuse(&frame);
    } else if (frame.type == MU_LINK_TAKE) {
        frame_send((struct mu_link_frame){
            .type = MU_LINK_WELCOME,
            .welcome = {.version = MU_LINK_VERSION, .boot_id = "mock", .incarnation = 1}});
        mu_loop_timer_arm(&timer, mu_clock_now());
    } else if (frame.type == MU_LINK_DO) {
        frame_send((struct mu_link_frame){
            .type = MU_LINK_DONE, .number = frame.number, .done.result.rc = MU_RC_NOT_RUNNING});
    } else if (frame.type == MU_LINK_BEAT && !is_mode("deaf")) {
        beats_read++;
    }
}

int
main(int argc, char **argv)
{
    struct mu_remoted_listener_config config = {
        .loop = mu_loop_new(), .address = "", .step = on_event};
    struct mu_errbuf err = {.text = "usage: mock_remote MODE PORT"};
    int64_t port = 0;

    if (argc == 3 && mu_text_parse_int64(argv[2], &port) == 0) {
        mode = argv[1];
        config.port = (uint16_t)port;
    }
    if (!mode || mu_remoted_listener_new(&config, &listener, &err) < 0) {
        (void)fprintf(stderr, "%s\n", err.text);
        return EXIT_FAILURE;
    }
    mu_arena_init(&arena, 64 << 20);
    mu_loop_timer_init(&timer, config.loop, on_timer, NULL);
    mu_loop_run(config.loop);
    return EXIT_SUCCESS;
}
