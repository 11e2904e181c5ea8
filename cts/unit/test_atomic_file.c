/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replacing a file, in a real directory. */

#include <check.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "sys/atomic_file.h"

static char directory[] = "/tmp/muster-atomic-XXXXXX";
static struct mu_atomic_file file;
static char syncs[8];
static int chown_error;

/* Replaces the C library's. Fails with 'chown_error' if that is set. */
int
fchown(int fd, uid_t owner, gid_t group)
{
    if (chown_error) {
        errno = chown_error;
        return -1;
    }
    return fchownat(fd, "", owner, group, AT_EMPTY_PATH);
}

/* Replaces the C library's. Records 'd' for a directory and 'f' for a file, in upper
 * case if the rename has happened. */
int
fsync(int fd)
{
    bool is_renamed = access("new", F_OK) < 0;
    struct stat status;

    ck_assert_int_eq(fstat(fd, &status), 0);
    syncs[strlen(syncs)] = (S_ISDIR(status.st_mode) ? "dD" : "fF")[is_renamed];
    return 0;
}

static void
setup(void)
{
    ck_assert_ptr_nonnull(mkdtemp(directory));
    ck_assert_int_eq(chdir(directory), 0);
    file = (struct mu_atomic_file){.directory_fd = open(".", O_RDONLY | O_DIRECTORY),
                                   .name = "file",
                                   .temporary_name = "new",
                                   .mode = 0664};
}

static void
teardown(void)
{
    ck_assert_int_eq(unlink("file"), 0);
    ck_assert_int_eq(rmdir(directory), 0); /* No temporary file is left. */
}

static int
replace(const char *text)
{
    return mu_atomic_file_replace(&file,
                                  (struct mu_span){(const unsigned char *)text, strlen(text)});
}

static const char *
content(void)
{
    static char text[64];
    int fd = open("file", O_RDONLY);

    memset(text, 0, sizeof(text));
    ck_assert_int_ge(read(fd, text, sizeof(text) - 1), 0);
    (void)close(fd);
    return text;
}

START_TEST(content_and_mode_are_replaced)
{
    struct stat status;

    (void)umask(077);
    ck_assert_int_eq(replace("a long first text"), 0);
    file.directory_fd = AT_FDCWD;
    file.temporary_name = NULL;
    file.header = "head ";
    ck_assert_int_eq(replace("second"), 0);
    ck_assert_str_eq(content(), "head second");
    ck_assert_int_eq(stat("file", &status), 0);
    ck_assert_uint_eq(status.st_mode & 0777, 0664);
}
END_TEST

START_TEST(file_is_synced_before_the_rename_and_directory_after)
{
    static const char *const expected[] = {[MU_ATOMIC_FILE_SYNC_NONE] = "",
                                           [MU_ATOMIC_FILE_SYNC_CONTENT] = "f",
                                           [MU_ATOMIC_FILE_SYNC_DIRECTORY] = "fD"};

    file.sync = (enum mu_atomic_file_sync)_i;
    ck_assert_int_eq(replace("text"), 0);
    ck_assert_str_eq(syncs, expected[_i]);
}
END_TEST

static int
write_half(int fd, struct mu_span text)
{
    text.size /= 2;
    ck_assert_int_eq(mu_atomic_file_write_all(fd, text), 0);
    return -ENOSPC;
}

START_TEST(failure_keeps_the_old_file)
{
    ck_assert_int_eq(replace("old"), 0);
    file.write = write_half;
    ck_assert_int_eq(replace("changed"), -ENOSPC);
    ck_assert_str_eq(content(), "old");
}
END_TEST

START_TEST(link_with_the_temporary_name_is_not_followed)
{
    ck_assert_int_eq(symlink("other", "new"), 0);
    ck_assert_int_eq(replace("text"), 0);
    ck_assert_int_eq(access("other", F_OK), -1);
    ck_assert_str_eq(content(), "text");
}
END_TEST

START_TEST(owner_is_required_or_optional)
{
    struct mu_atomic_file_owner owner = {.uid = 12345, .gid = 54321};
    bool is_root = geteuid() == 0;
    struct stat status;

    file.owner = &owner;
    ck_assert_int_eq(replace("text"), is_root ? 0 : -EPERM);
    owner.is_optional = true;
    ck_assert_int_eq(replace("text"), 0);
    ck_assert_int_eq(stat("file", &status), 0);
    ck_assert_uint_eq(status.st_uid, is_root ? owner.uid : geteuid());
}
END_TEST

START_TEST(any_failure_to_set_the_owner_is_eperm)
{
    static const int errors[] = {EINVAL, EACCES, EOPNOTSUPP, ENOSYS};
    const struct mu_atomic_file_owner owner = {0};

    ck_assert_int_eq(replace("old"), 0);
    file.owner = &owner;
    chown_error = errors[_i];
    ck_assert_int_eq(replace("changed"), -EPERM);
    chown_error = 0;
    ck_assert_str_eq(content(), "old");
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("atomic_file");
    TCase *cases = tcase_create("atomic_file");
    SRunner *runner = srunner_create(suite);
    int failed_count;

    tcase_set_timeout(cases, 60);
    tcase_add_checked_fixture(cases, setup, teardown);
    tcase_add_test(cases, content_and_mode_are_replaced);
    tcase_add_loop_test(cases, file_is_synced_before_the_rename_and_directory_after, 0, 3);
    tcase_add_test(cases, failure_keeps_the_old_file);
    tcase_add_test(cases, link_with_the_temporary_name_is_not_followed);
    tcase_add_test(cases, owner_is_required_or_optional);
    tcase_add_loop_test(cases, any_failure_to_set_the_owner_is_eperm, 0, 4);
    suite_add_tcase(suite, cases);
    srunner_run_all(runner, CK_NORMAL);
    failed_count = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed_count == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
