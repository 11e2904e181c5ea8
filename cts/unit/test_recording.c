/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The files of a recording under truncation, damage, size limits, clock steps and a hung disk. */

#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/text.h"
#include "base/time.h"
#include "daemon/recorder/segment_queue.h"
#include "daemon/recorder/segment_store.h"
#include "job/user_time.h"
#include "node/core_private.h"
#include "recording/observation.h"
#include "recording/player.h"
#include "recording/redact.h"
#include "sys/segment_list.h"
#include "sys/settings.h"
#include "sys/zone.h"

#define START_MS INT64_C(1000000000000)

static struct mu_arena arena;
static struct mu_segment_store store;
static struct mu_core *core;
static struct mu_recorder recorder;
static struct mu_errbuf err;
static atomic_bool is_disk_hung;
static bool is_disk_broken;
static unsigned syncs_count;

int real_write(int fd, struct mu_span content) __asm__("__real_mu_atomic_file_write_all");
int wrap_write(int fd, struct mu_span content) __asm__("__wrap_mu_atomic_file_write_all");

int
wrap_write(int fd, struct mu_span content)
{
    while (is_disk_hung) {
        (void)poll(NULL, 0, 1);
    }
    return is_disk_broken ? -EIO : real_write(fd, content);
}

static bool
emit(void *user, const struct mu_recorder_batch *batch)
{
    syncs_count += batch->wants_sync;
    return mu_segment_store_write(user, batch) == 0;
}

static mu_segment_files
list_files(void)
{
    mu_segment_files files;

    ck_assert_int_eq(mu_segment_list_scan(store.directory, &arena, &files), 0);
    return files;
}

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 30);
    store = (struct mu_segment_store){
        .directory = mkdtemp(mu_arena_strdup(&arena, "/tmp/muster-recording.XXXXXX")),
        .size_max = 64 << 10};
    syncs_count = 0;
    core = mu_core_new();
    recorder = (struct mu_recorder){.core = core, .emit = emit, .user = &store};
    mu_recorder_init(&recorder);
}

static void
teardown(void)
{
    mu_segment_files files = list_files();

    for (size_t i = 0; i < files.count; i++) {
        (void)unlink(files.items[i].path);
    }
    (void)rmdir(store.directory);
    mu_segment_store_close(&store);
    mu_recorder_done(&recorder);
    mu_core_free(core);
    mu_arena_done(&arena);
}

static void
record(int64_t after_ms, const char *name)
{
    mu_recorder_record_status(&recorder, &(struct mu_status_context){.wall_ms = START_MS + after_ms,
                                                                     .cluster_name = name});
    mu_recorder_flush(&recorder, START_MS + after_ms);
}

/* Returns the recorded name of the cluster, or the error message. */
static const char *
name_at(int64_t after_ms)
{
    struct mu_player *player = mu_player_new(&arena);
    const char *name = err.text;
    struct mu_segment segment;

    if (mu_segment_list_read_at_time(store.directory, START_MS + after_ms, &arena, &segment,
                                     &err) == 0 &&
        mu_player_seek(player, segment.entries, START_MS + after_ms, &err) == 0) {
        name = mu_arena_strdup(&arena,
                               json_string_value(json_object_get(player->observed, "cluster")));
    }
    mu_player_done(player);
    return name;
}

#define assert_name_at(after_ms, part) \
    ck_assert_msg(strstr(name_at(after_ms), part), "%s", name_at(after_ms))

START_TEST(a_change_is_stamped_after_the_status_that_lacked_it)
{
    int64_t shown_ms;

    record(0, "first");
    shown_ms = mu_recorder_get_status_time(&recorder, START_MS) - START_MS;
    record(shown_ms, "second");
    assert_name_at(shown_ms, "second");
    record(1000, "third");
    assert_name_at(-1, "the oldest record");
    assert_name_at(0, "first");
    assert_name_at(999, "second");
    assert_name_at(1000, "third");
    assert_name_at(1100, "the recording ends");
}
END_TEST

START_TEST(a_pause_or_a_clock_step_is_a_gap)
{
    record(0, "first");
    record(60000, "second");
    record(-60000, "third");
    assert_name_at(30000, "has a gap");
    assert_name_at(0, "first");
    assert_name_at(60000, "second");
    assert_name_at(-60000, "third");
}
END_TEST

static void
assert_prefix(const char *path, const struct mu_segment *whole)
{
    struct mu_segment part;

    if (mu_segment_read(path, &arena, &part, &err) == 0) {
        ck_assert_int_ne(part.end, MU_SEGMENT_CLOSED);
        ck_assert_int_lt(part.until_ms, whole->until_ms);
        ck_assert(mu_span_is_equal(part.entries,
                                   (struct mu_span){whole->entries.data, part.entries.size}));
    }
}

START_TEST(damage_at_any_byte_leaves_a_true_prefix)
{
    struct mu_segment_file file;
    struct mu_segment whole;
    int fd;

    record(0, "first");
    record(1000, "second");
    mu_recorder_close_segment(&recorder, START_MS + 2000);
    file = list_files().items[0];
    ck_assert_int_eq(mu_segment_read(file.path, &arena, &whole, &err), 0);
    ck_assert_int_eq(whole.end, MU_SEGMENT_CLOSED);
    fd = open(file.path, O_RDWR);
    for (off_t at = (off_t)file.size; at-- > 0;) {
        unsigned char byte = 0;

        ck_assert_int_eq(pread(fd, &byte, 1, at), 1);
        ck_assert_int_eq(pwrite(fd, &(unsigned char){(unsigned char)~byte}, 1, at), 1);
        assert_prefix(file.path, &whole);
        ck_assert_int_eq(pwrite(fd, &byte, 1, at), 1);
    }
    ck_assert_int_eq(ftruncate(fd, (off_t)file.size - 1), 0);
    assert_name_at(1000, "second");
    assert_name_at(2000, "is truncated after");
    for (off_t size = (off_t)file.size; size-- > 0;) {
        ck_assert_int_eq(ftruncate(fd, size), 0);
        assert_prefix(file.path, &whole);
    }
    (void)close(fd);
}
END_TEST

START_TEST(another_digest_is_an_error)
{
    struct mu_masker masker = {.arena = &arena, .secrets = &(mu_secret_values){0}};
    struct mu_segment segment;
    struct mu_redacted copy;

    record(0, "first");
    mu_entry_write(
        &recorder.writer,
        &(struct mu_entry){.type = MU_ENTRY_DIGEST, .wall_ms = START_MS + 500, .digest = {1, 2}});
    record(1000, "second");
    assert_name_at(499, "first");
    assert_name_at(500, "differs from the recorded digest");

    mu_masker_init(&masker);
    ck_assert_int_eq(mu_segment_read(list_files().items[0].path, &arena, &segment, &err), 0);
    ck_assert_int_eq(mu_redact_segment(&masker, segment.entries, &arena, &copy, &err), -EILSEQ);
    ck_assert(copy.entries.size > 0 && copy.failed_ms == START_MS + 500);
    mu_masker_done(&masker);
}
END_TEST

START_TEST(the_oldest_files_give_way)
{
    for (int64_t second = 0; second < 10000; second++) {
        record(second * 1000, "name");
        if (second % 500 == 0) {
            mu_segment_files files = list_files();
            uint64_t size = 0;

            for (size_t i = 0; i < files.count; i++) {
                size += files.items[i].size;
            }
            ck_assert_uint_le(size, store.size_max);
            mu_recorder_close_segment(&recorder, START_MS + second * 1000);
        }
    }
    assert_name_at(0, "the oldest record");
    assert_name_at(8700000, "name");
}
END_TEST

START_TEST(recording_resumes_after_the_open_file_is_deleted)
{
    record(0, "first");
    ck_assert_int_eq(unlink(list_files().items[0].path), 0);
    for (int64_t second = 1; second <= 15; second++) {
        record(second * 1000, "second");
    }
    assert_name_at(15000, "second");
}
END_TEST

START_TEST(a_hung_disk_blocks_no_caller)
{
    struct mu_segment_queue *queue = NULL;
    struct mu_recorder_batch batch = {.is_first = true};
    unsigned taken = 0;

    is_disk_hung = true;
    ck_assert_int_eq(mu_segment_queue_new(store.directory, store.size_max, &queue), 0);
    while (mu_segment_queue_add_batch(queue, &batch)) {
        batch.is_first = false;
        ck_assert_uint_lt(taken++, 1000);
    }
    ck_assert_int_eq(mu_segment_queue_get_error(queue), -EAGAIN);
    is_disk_hung = false;
    batch.is_first = true;
    while (!mu_segment_queue_add_batch(queue, &batch)) {
        (void)poll(NULL, 0, 1);
    }
    ck_assert_int_eq(mu_segment_queue_get_error(queue), 0);
    mu_segment_queue_free(queue);
}
END_TEST

START_TEST(a_weak_password_masks_no_setting)
{
    static const char xml[] =
        "<c><nvpair name='password' value='1000'/><nvpair name='token' value='test'/>"
        "<nvpair name='resource-stickiness' value='10000'/><nvpair name='login' value='a/test'/>"
        "<expression attribute='#uname' value='test1'/></c>";
    mu_secret_values secrets = {0};
    struct mu_masker masker = {.arena = &arena, .secrets = &secrets};
    struct mu_span span = {(const unsigned char *)xml, strlen(xml)};
    const char *masked;

    mu_masker_init(&masker);
    span = mu_masker_mask_xml(&masker, span, &arena);
    masked = mu_arena_strndup(&arena, (const char *)span.data, span.size);
    ck_assert(strstr(masked, "\"10000\"") && strstr(masked, "\"test1\""));
    ck_assert(!strstr(masked, "\"1000\"") && !strstr(masked, "test\""));
    ck_assert_str_eq(mu_masker_mask_value(&masker, "master-db", "1000", &arena), "1000");
    mu_masker_done(&masker);
}
END_TEST

START_TEST(a_time_that_occurred_twice_is_the_later_one)
{
    record(2000, "first");
    record(9000, "first");
    record(0, "second");
    record(4000, "second");
    assert_name_at(3000, "second");
    assert_name_at(8000, "first");
}
END_TEST

START_TEST(a_broken_disk_keeps_the_old_files)
{
    record(0, "first");
    is_disk_broken = true;
    for (int64_t second = 1; second < 1000; second++) {
        record(second * 1000, "second");
    }
    is_disk_broken = false;
    assert_name_at(0, "first");
}
END_TEST

static const char *const times[][2] = {
    {"now", "2001-09-09T01:46:40.000Z"},
    {"1h ago", "2001-09-09T00:46:40.000Z"},
    {"90", "2001-09-09T01:45:10.000Z"},
    {"1:05", "2001-09-09T01:05:00.000Z"},
    {"23:59:01.5", "2001-09-08T23:59:01.500Z"},
    {"03:40+02", "2001-09-09T01:40:00.000Z"},
    {"2001-02-28 04:12 -05:30", "2001-02-28T09:42:00.000Z"},
    {"2001-02-28T04:12:00.123456+0100", "2001-02-28T03:12:00.123Z"},
    {"@86400", "1970-01-02T00:00:00.000Z"},
    {"2001-02-29 04:12", ""},
    {"2001-02-28", "2001-02-28T00:00:00.000Z"},
    {"24:00", ""},
    {"03:12 CET", ""},
    {"@99999999999999999", ""},
    {"", ""},
};

START_TEST(times_as_users_type_them)
{
    char text[MU_TIME_SIZE] = "";
    const struct mu_user_time_rules rules = {MU_USER_TIME_PAST, "UTC", START_MS, &mu_zone_database};
    int64_t wall_ms;

    if (mu_user_time_parse(times[_i][0], &rules, &wall_ms) == 0) {
        mu_time_format(wall_ms, text);
    }
    ck_assert_str_eq(text, times[_i][1]);
}
END_TEST

/* Berlin changes from +01:00 to +02:00 on 2027-03-28, and back on 2027-10-31. */
static const struct {
    enum mu_user_time_kind kind;
    const char *now, *text, *expected;
} local_times[] = {
    {MU_USER_TIME_PAST, "2027-03-28T08:00:00Z", "2027-03-27", "2027-03-26T23:00:00.000Z"},
    {MU_USER_TIME_PAST, "2027-03-28T08:00:00Z", "23:00", "2027-03-27T22:00:00.000Z"},
    {MU_USER_TIME_PAST, "2027-03-28T08:00:00Z", "03:12", "2027-03-28T01:12:00.000Z"},
    {MU_USER_TIME_PAST, "2027-10-30T22:30:00Z", "00:10", "2027-10-30T22:10:00.000Z"},
    {MU_USER_TIME_PAST, "2027-10-31T08:00:00Z", "02:30+01", "2027-10-31T01:30:00.000Z"},
    {MU_USER_TIME_NEXT, "2027-03-27T12:00:00Z", "03:12", "2027-03-28T01:12:00.000Z"},
    {MU_USER_TIME_NEXT, "2027-03-27T12:00:00Z", "Sun 02:30", "2027-03-28T01:00:00.000Z"},
    {MU_USER_TIME_NEXT, "2027-03-27T12:00:00Z", "1d", "2027-03-28T12:00:00.000Z"},
    {MU_USER_TIME_NEXT, "2027-10-31T00:45:00Z", "02:30", "2027-11-01T01:30:00.000Z"},
};

START_TEST(a_time_of_day_across_a_clock_change)
{
    struct mu_user_time_rules rules = {local_times[_i].kind, "", 0, &mu_zone_database};
    char text[MU_TIME_SIZE];
    int64_t wall_ms;

    ck_assert_int_eq(setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1), 0);
    ck_assert_int_eq(mu_time_parse(local_times[_i].now, &rules.now_ms), 0);
    ck_assert_int_eq(mu_user_time_parse(local_times[_i].text, &rules, &wall_ms), 0);
    mu_time_format(wall_ms, text);
    ck_assert_str_eq(text, local_times[_i].expected);
}
END_TEST

static int64_t
size_of(const char *value)
{
    struct mu_settings settings = {0};
    int rc = mu_settings_take(&settings, mu_text_make(&arena, "recording_size=%s", value), &err);

    return rc < 0 ? rc : (int64_t)settings.recording_size;
}

START_TEST(the_size_needs_a_unit)
{
    ck_assert_int_eq(size_of("4M"), 4 << 20);
    ck_assert_int_eq(size_of("1 GiB"), 1 << 30);
    ck_assert_int_eq(size_of("none"), 0);
    ck_assert_int_eq(size_of("64"), -EBADMSG);
    ck_assert_int_eq(size_of("3M"), -EBADMSG);
    ck_assert_int_eq(size_of("-8M"), -EBADMSG);
}
END_TEST

/* Without quorum the node is about to be fenced, so it syncs at once. */
START_TEST(a_change_is_synced_once_while_the_cluster_is_busy)
{
    core->phase = MU_CORE_ACTIVE;
    core->state.is_quorate = _i;
    mu_state_add_node(&core->state, 1, "n1")->state = MU_NODE_STATE_PENDING;
    ck_assert(!mu_core_is_idle(core));
    mu_applied_mark_replaced(core);
    ck_assert(mu_recorder_record_core_step(&recorder, START_MS));
    mu_recorder_flush(&recorder, START_MS);
    ck_assert_uint_eq(syncs_count, core->state.is_quorate ? 0 : 1);
    for (int64_t second = 2; second < 8; second++) {
        mu_recorder_flush(&recorder, START_MS + second * 1000);
        ck_assert_uint_eq(syncs_count, 1);
    }
}
END_TEST

START_TEST(a_file_that_a_power_loss_has_zeroed_is_damaged)
{
    struct mu_segment_file file;
    struct mu_segment segment;

    record(0, "first");
    record(60000, "second");
    file = list_files().items[1];
    ck_assert_int_eq(truncate(file.path, 0), 0);
    ck_assert_int_eq(truncate(file.path, (off_t)file.size), 0);
    ck_assert_int_eq(mu_segment_read(file.path, &arena, &segment, &err), -ENODATA);
    ck_assert_ptr_nonnull(strstr(err.text, "damaged"));
    assert_name_at(0, "first");
}
END_TEST

START_TEST(a_wrong_path_and_an_empty_directory_have_their_own_causes)
{
    const char *wrong = mu_text_make(&arena, "%s/typo", store.directory);
    mu_segment_files files;

    ck_assert_int_eq(mu_segment_list_open(wrong, &arena, &files, &err), -ENOENT);
    ck_assert_ptr_nonnull(strstr(err.text, strerror(ENOENT)));
    assert_name_at(0, "recording_size=none");
    assert_name_at(0, "cannot write");
}
END_TEST

START_TEST(the_cause_of_a_reset_is_recorded)
{
    const struct mu_status_context context = {.last_reset = "no lease"};
    const struct mu_digest without = mu_observation_digest_daemon(&(struct mu_status_context){0});
    json_t *fields = mu_observation_make_daemon_json(&context);
    struct mu_arena memory;

    mu_arena_init(&memory, 1 << 20);
    ck_assert(!mu_digest_is_equal(mu_observation_digest_daemon(&context), without));
    ck_assert_pstr_eq(mu_observation_to_status_context(fields, &memory).last_reset, "no lease");
    mu_arena_done(&memory);
    json_decref(fields);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("recording");
    TCase *tcase = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 300);
    tcase_add_test(tcase, a_change_is_stamped_after_the_status_that_lacked_it);
    tcase_add_test(tcase, a_pause_or_a_clock_step_is_a_gap);
    tcase_add_test(tcase, damage_at_any_byte_leaves_a_true_prefix);
    tcase_add_test(tcase, another_digest_is_an_error);
    tcase_add_test(tcase, the_oldest_files_give_way);
    tcase_add_test(tcase, recording_resumes_after_the_open_file_is_deleted);
    tcase_add_test(tcase, a_hung_disk_blocks_no_caller);
    tcase_add_test(tcase, the_size_needs_a_unit);
    tcase_add_test(tcase, a_weak_password_masks_no_setting);
    tcase_add_test(tcase, a_time_that_occurred_twice_is_the_later_one);
    tcase_add_test(tcase, a_broken_disk_keeps_the_old_files);
    tcase_add_loop_test(tcase, a_time_of_day_across_a_clock_change, 0,
                        sizeof(local_times) / sizeof(local_times[0]));
    tcase_add_loop_test(tcase, times_as_users_type_them, 0, sizeof(times) / sizeof(times[0]));
    tcase_add_loop_test(tcase, a_change_is_synced_once_while_the_cluster_is_busy, 0, 2);
    tcase_add_test(tcase, a_file_that_a_power_loss_has_zeroed_is_damaged);
    tcase_add_test(tcase, a_wrong_path_and_an_empty_directory_have_their_own_causes);
    tcase_add_test(tcase, the_cause_of_a_reset_is_recorded);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
