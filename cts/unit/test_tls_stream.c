/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Two TLS streams on one loop, and the keys of remote nodes. */

#include <check.h>
#include <gnutls/gnutls.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "daemon/link/fault.h"
#include "sys/remote_key.h"
#include "sys/tls_stream.h"

enum { MESSAGE_SIZE_MAX = 1 << 20, QUEUE_SIZE_MAX = 4 << 20, NEVER_MS = 3600000 };

struct end {
    struct mu_tls_stream *stream;
    unsigned received_count;
    unsigned wanted_count; /* The stream is freed at this count. */
    enum mu_tls_fault fault;
};

static struct mu_loop *loop;
static struct end client;
static struct end server;
static unsigned opened_count;
static enum mu_tls_fault verdict;
static const struct mu_tls_key right_key = {{1}};
static unsigned char pattern[MESSAGE_SIZE_MAX + 1];
static const size_t sizes[] = {0, 1, 16380, 16381, MESSAGE_SIZE_MAX, 7};

static enum mu_tls_fault
on_key_wanted(void *user, const char *identity, struct mu_tls_key *ret_key)
{
    ck_assert_ptr_eq(user, &server);
    ck_assert_str_eq(identity, "w1 salt");
    *ret_key = right_key;
    return verdict;
}

static void
on_opened(void *user)
{
    (void)user;
    if (++opened_count == 2) {
        mu_loop_stop(loop);
    }
}

static void
on_received(void *user, struct mu_span message)
{
    struct end *end = user;

    ck_assert_uint_eq(message.size, sizes[end->received_count]);
    ck_assert_int_eq(memcmp(message.data, pattern, message.size), 0);
    if (++end->received_count == end->wanted_count) {
        mu_tls_stream_free(end->stream);
        end->stream = NULL;
    }
}

/* Each test ends when both streams are gone. */
static void
on_failed(void *user, enum mu_tls_fault fault, int error)
{
    struct end *end = user;

    (void)error;
    end->fault = fault;
    mu_tls_stream_free(end->stream);
    end->stream = NULL;
    if (!client.stream && !server.stream) {
        mu_loop_stop(loop);
    }
}

static void
streams_open(const struct mu_tls_key *key)
{
    static const struct mu_tls_stream_handler handler = {.message_size_max = MESSAGE_SIZE_MAX,
                                                         .queue_size_max = QUEUE_SIZE_MAX,
                                                         .open_ms = NEVER_MS,
                                                         .stall_ms = NEVER_MS,
                                                         .find_key = on_key_wanted,
                                                         .opened = on_opened,
                                                         .received = on_received,
                                                         .failed = on_failed};
    int fds[2];

    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
    server.stream = mu_tls_stream_new(&(struct mu_tls_stream_config){
        .loop = loop, .handler = &handler, .user = &server, .fd = fds[0]});
    client.stream = mu_tls_stream_new(&(struct mu_tls_stream_config){.loop = loop,
                                                                     .handler = &handler,
                                                                     .user = &client,
                                                                     .fd = fds[1],
                                                                     .identity = "w1 salt",
                                                                     .key = key});
    ck_assert(client.stream && server.stream);
    mu_loop_run(loop);
}

static void
setup(void)
{
    loop = mu_loop_new();
    client = server = (struct end){0};
    opened_count = 0;
    verdict = MU_TLS_FAULT_NONE;
    for (size_t i = 0; i < sizeof(pattern); i++) {
        pattern[i] = (unsigned char)(i % 251);
    }
}

static void
teardown(void)
{
    mu_loop_free(loop);
}

START_TEST(messages_arrive_whole_and_in_order)
{
    streams_open(&right_key);
    server.wanted_count = sizeof(sizes) / sizeof(sizes[0]);
    for (unsigned i = 0; i < server.wanted_count; i++) {
        mu_tls_stream_send(client.stream, (struct mu_span){pattern, sizes[i]});
    }
    mu_loop_run(loop);
    ck_assert_uint_eq(server.received_count, server.wanted_count);
    ck_assert_int_eq(client.fault, MU_TLS_FAULT_CLOSED);
}
END_TEST

START_TEST(a_stream_with_unread_input_is_not_quiet)
{
    streams_open(&right_key);
    ck_assert(mu_tls_stream_is_quiet(client.stream, 0));
    ck_assert(!mu_tls_stream_is_quiet(client.stream, NEVER_MS));
    mu_tls_stream_send(server.stream, (struct mu_span){pattern, sizes[0]});
    ck_assert(!mu_tls_stream_is_quiet(client.stream, 0));
    client.wanted_count = 1;
    mu_loop_run(loop);
}
END_TEST

START_TEST(both_ends_learn_why_a_key_is_rejected)
{
    static const enum mu_tls_fault faults[] = {MU_TLS_FAULT_WRONG_KEY, MU_TLS_FAULT_NO_KEY,
                                               MU_TLS_FAULT_OTHER_NAME};
    const struct mu_link_failure failure = {.fault = faults[_i], .address = "r1"};
    struct mu_errbuf message;

    verdict = _i == 0 ? MU_TLS_FAULT_NONE : faults[_i];
    streams_open(_i == 0 ? &(struct mu_tls_key){{2}} : &right_key);
    ck_assert_uint_eq(opened_count, 0);
    ck_assert_int_eq(client.fault, faults[_i]);
    ck_assert_int_eq(server.fault, faults[_i]);
    /* A node refuses to join while it has the state of an earlier join. */
    ck_assert_int_eq(mu_link_fault_explain(&failure, &message), MU_LINK_FAULT_HANDSHAKE);
    ck_assert_ptr_nonnull(strstr(message.text, "run \"muster cluster destroy\""));
}
END_TEST

/* GnuTLS reads the name of the file when it is initialized. */
static void
crypto_policy_load(const char *cipher)
{
    char path[] = "/tmp/muster-policy.XXXXXX";
    int fd = mkstemp(path);

    ck_assert_int_ge(fd, 0);
    (void)dprintf(
        fd, "[overrides]\ndefault-priority-string = NORMAL:-CIPHER-ALL:+AES-256-GCM:+%s\n", cipher);
    (void)close(fd);
    ck_assert_int_eq(setenv("GNUTLS_SYSTEM_PRIORITY_FILE", path, 1), 0);
    gnutls_global_deinit();
    ck_assert_int_eq(gnutls_global_init(), 0);
    (void)unlink(path);
}

START_TEST(the_ciphers_of_the_policies_fips_and_future_suffice)
{
    crypto_policy_load(_i == 0 ? "AES-128-GCM" : "CHACHA20-POLY1305");
    streams_open(&right_key);
    ck_assert_uint_eq(opened_count, 2);
    mu_tls_stream_free(client.stream);
    mu_tls_stream_free(server.stream);
}
END_TEST

START_TEST(a_strict_crypto_policy_is_not_reported_as_a_wrong_key)
{
    crypto_policy_load("AES-256-CCM");
    streams_open(&right_key);
    ck_assert_int_eq(client.fault, MU_TLS_FAULT_POLICY);
    ck_assert_int_eq(server.fault, MU_TLS_FAULT_POLICY);
}
END_TEST

START_TEST(an_oversized_message_is_not_collected)
{
    streams_open(&right_key);
    mu_tls_stream_send(server.stream, (struct mu_span){pattern, MESSAGE_SIZE_MAX + 1});
    mu_loop_run(loop);
    ck_assert_int_eq(client.fault, MU_TLS_FAULT_OVERSIZED);
    ck_assert_uint_eq(client.received_count, 0);
}
END_TEST

START_TEST(the_queue_for_a_peer_that_does_not_read_is_bounded)
{
    streams_open(&right_key);
    for (unsigned i = 0; i < 16; i++) {
        mu_tls_stream_send(client.stream, (struct mu_span){pattern, MESSAGE_SIZE_MAX});
    }
    ck_assert(mu_tls_stream_has_unsent_data(client.stream));
    mu_tls_stream_free(server.stream);
    server.stream = NULL;
    mu_loop_run(loop);
    ck_assert_int_eq(client.fault, MU_TLS_FAULT_STALLED);
}
END_TEST

START_TEST(a_key_depends_on_name_and_salt_and_never_changes)
{
    const struct mu_remote_secret secret = {{0}};
    char text[MU_REMOTE_KEY_TEXT_SIZE];
    struct mu_remote_key key;
    struct mu_remote_key other;

    mu_remote_key_derive(&secret, "W1", "salt", &key);
    mu_remote_key_format(&key, text);
    ck_assert_str_eq(text, "muster-remote-key-1 W1 "
                           "39c4810fda321190d23430803fc698e0705ed381b29c734e5ee5dee6d60949fa\n");
    ck_assert(mu_remote_key_parse(text, &other));
    ck_assert_mem_eq(&other.key, &key.key, sizeof(key.key));
    mu_remote_key_derive(&secret, "w1s", "alt", &other);
    ck_assert_mem_ne(&other.key, &key.key, sizeof(key.key));
    text[strlen(text) - 2] = '\n';
    ck_assert(!mu_remote_key_parse(text, &other));
}
END_TEST

static int
tests_run(void)
{
    Suite *suite = suite_create("tls_stream");
    TCase *all = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed_count;

    tcase_add_checked_fixture(all, setup, teardown);
    tcase_set_timeout(all, 120);
    tcase_add_test(all, messages_arrive_whole_and_in_order);
    tcase_add_test(all, a_stream_with_unread_input_is_not_quiet);
    tcase_add_loop_test(all, both_ends_learn_why_a_key_is_rejected, 0, 3);
    tcase_add_loop_test(all, the_ciphers_of_the_policies_fips_and_future_suffice, 0, 2);
    tcase_add_test(all, a_strict_crypto_policy_is_not_reported_as_a_wrong_key);
    tcase_add_test(all, an_oversized_message_is_not_collected);
    tcase_add_test(all, the_queue_for_a_peer_that_does_not_read_is_bounded);
    tcase_add_test(all, a_key_depends_on_name_and_salt_and_never_changes);
    suite_add_tcase(suite, all);
    srunner_run_all(runner, CK_ENV);
    failed_count = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed_count == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

int
main(int argc, char **argv)
{
    /* GnuTLS loads this machine's policy before main(), and cannot replace an allowlist. */
    if (argc == 1) {
        (void)setenv("GNUTLS_SYSTEM_PRIORITY_FILE", "/dev/null", 1);
        (void)execl(argv[0], argv[0], "--no-policy", (char *)NULL);
        perror(argv[0]);
        return EXIT_FAILURE;
    }
    return tests_run();
}
