/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Setup channels over the loopback interface, with their unprivileged proxies. */

#include <check.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/file_io.h"
#include "sys/spawn.h"
#include "tools/setup/channel.h"
#include "tools/setup/proxy.h"

enum { WAIT_MS = 60000, LARGE_SIZE = 900000 };

static const struct mu_tls_key KEY = {{1}};

static const struct {
    enum mu_tls_role role;
    bool has_remote_key;
    bool is_remote;
    int result;
} clients[] = {
    {MU_TLS_CLIENT, false, false, 0},
    {MU_TLS_CLIENT, true, true, -EACCES},
    {MU_TLS_RESTRICTED_CLIENT, true, true, 0},
    {MU_TLS_RESTRICTED_CLIENT, true, false, -EACCES},
};

static int
listener_connect(const struct mu_setup_listener *listener)
{
    struct sockaddr_in address = {0};

    (void)getsockname(listener->fd, (struct sockaddr *)&address, &(socklen_t){sizeof(address)});
    return mu_tls_connect("127.0.0.1", ntohs(address.sin_port), WAIT_MS);
}

/* The client exits as soon as it has sent its message, which must still arrive. */
START_TEST(test_listener_admits_by_key)
{
    struct mu_setup_listener listener = {.fd = mu_setup_channel_listen("127.0.0.1", 0), .key = KEY};
    int silent = listener_connect(&listener);
    pid_t client = mu_spawn_fork(&(struct mu_spawn_worker){0});
    struct mu_setup_channel *channel = NULL;
    char address[MU_SETUP_ADDRESS_SIZE];
    json_auto_t *hello = NULL;

    if (client == 0) {
        struct mu_tls_key key = KEY;

        _exit(
            (clients[_i].has_remote_key && mu_setup_channel_derive_remote_key(&KEY, &key)) ||
            mu_setup_channel_open(listener_connect(&listener), &key, clients[_i].role, &channel) ||
            mu_setup_channel_send(channel, json_pack("{s:b, s:o}", "remote", clients[_i].is_remote,
                                                     "text", json_sprintf("%*s", LARGE_SIZE, ""))));
    }
    ck_assert_int_eq(mu_setup_channel_accept(&listener, WAIT_MS, &channel, &hello),
                     clients[_i].result);
    if (channel) {
        ck_assert_uint_eq(json_string_length(json_object_get(hello, "text")), LARGE_SIZE);
        mu_setup_channel_local_address(channel, address, sizeof(address));
        ck_assert_str_eq(address, "127.0.0.1");
        ck_assert_int_eq(mu_setup_channel_receive(channel, WAIT_MS, &(json_t *){NULL}), -EPIPE);
    }
    mu_setup_channel_free(channel);
    mu_setup_channel_drop_pending(&listener);
    ck_assert_int_eq(read(silent, address, 1), 0);
    ck_assert_int_ge(mu_spawn_wait(client, WAIT_MS), 0);
}
END_TEST

static void
assert_unprivileged(pid_t pid)
{
    static char status[8192];
    char path[64];

    mu_text_format(path, sizeof(path), "/proc/%d/status", (int)pid);
    ck_assert_int_gt(mu_file_read(path, 0, status, sizeof(status) - 1), 0);
    ck_assert(!strstr(status, "Uid:\t0\t"));
    ck_assert(strstr(status, "CapPrm:\t0000000000000000") && strstr(status, "NoNewPrivs:\t1"));
}

START_TEST(test_proxy_is_unprivileged_and_forwards_only_objects)
{
    static const char sent[] = "{ \"a\" : \"\\u0041\" }\0{\"b\":\0{}";
    static const char forwarded[] = "{\"error\":0,\"restricted\":false}\0{\"a\":\"A\"}";
    struct mu_setup_stream stream;
    struct mu_tls *tls;
    char received[128];
    int ends[2];
    pid_t proxy;

    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    proxy = mu_setup_proxy_start(
        &(struct mu_setup_proxy){.fd = ends[0], .key = &KEY, .role = MU_TLS_CLIENT}, &stream);
    ck_assert_int_eq(recv(ends[1], received, 1, MSG_PEEK), 1);
    assert_unprivileged(proxy);
    ck_assert_int_eq(mu_tls_open(ends[1], &KEY, MU_TLS_SERVER, &tls), 0);
    ck_assert_int_eq(mu_tls_send(tls, sent, sizeof(sent)), 0);
    ck_assert_int_eq(mu_spawn_wait(proxy, WAIT_MS), 0);
    ck_assert_int_eq(mu_file_read_fd(stream.fd, received, sizeof(received)), sizeof(forwarded));
    ck_assert_int_eq(memcmp(received, forwarded, sizeof(forwarded)), 0);
    mu_setup_stream_close(&stream);
    mu_tls_free(tls);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("setup_channel");
    TCase *all = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed_count;

    tcase_set_timeout(all, 120);
    tcase_add_loop_test(all, test_listener_admits_by_key, 0, sizeof(clients) / sizeof(clients[0]));
    tcase_add_test(all, test_proxy_is_unprivileged_and_forwards_only_objects);
    suite_add_tcase(suite, all);
    srunner_run_all(runner, CK_ENV);
    failed_count = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed_count == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
