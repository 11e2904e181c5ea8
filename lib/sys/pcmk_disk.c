/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "sys/pcmk_disk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/atomic_file.h"
#include "sys/file_io.h"
#include "sys/passwd.h"
#include "sys/spawn.h"

enum { NAME_SIZE = 64, CHECKPOINTS_COUNT = 100 };

static const char cib_name[] = "cib.xml";
static const char found_name[] = "cib.xml.found";
static const char sequence_name[] = "pe-input.last";
static const char signature[] = "copy-written-by-muster";

struct name {
    char text[NAME_SIZE];
};

static struct mu_span
span_from_string(const char *text)
{
    return (struct mu_span){(const unsigned char *)text, strlen(text)};
}

static struct name
name_with_suffix(const char *name, const char *suffix)
{
    struct name result;

    mu_text_format(result.text, NAME_SIZE, "%s%s", name, suffix);
    return result;
}

static struct name
checkpoint_name(unsigned long number)
{
    struct name result;

    mu_text_format(result.text, NAME_SIZE, "cib-%lu.raw", number);
    return result;
}

/* Without the user hacluster, root keeps the file. */
static void
chown_to_hacluster(int fd)
{
    struct mu_passwd user;

    if (mu_passwd_find("hacluster", &user)) {
        (void)!fchown(fd, user.uid, user.gid);
    }
}

/* Returns a descriptor or a negative errno. */
static int
directory_open(const char *top, const char *name)
{
    char *path = NULL;
    struct stat status;
    int fd;

    if (asprintf(&path, "%s/%s", top, name) < 0) {
        return -ENOMEM;
    }
    if (mkdir(top, 0755) == 0) {
        (void)chmod(top, 0755);
    }
    (void)mkdir(path, 0750);
    fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);
    if (fd >= 0 && fstat(fd, &status) == 0 && status.st_uid == 0) {
        chown_to_hacluster(fd);
    } else if (fd < 0) {
        /* The target of a link is used, but never given away. */
        fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    }
    fd = fd < 0 ? -errno : fd;
    free(path);
    return fd;
}

static int
compressed_write(int fd, struct mu_span content)
{
    int input = memfd_create("pe-input", MFD_CLOEXEC);
    int error = input < 0 ? -errno : mu_atomic_file_write_all(input, content);
    const struct mu_spawn spawn = {.argv = (const char *const[]){"bzip2", "-1", NULL},
                                   .options = {.stdin_fd = input, .stdout_fd = fd}};

    /* The worker that calls this has a timeout. */
    if (!error &&
        (lseek(input, 0, SEEK_SET) < 0 || mu_spawn_run(&spawn, MU_SPAWN_NO_TIMEOUT) != 0)) {
        error = -ENOEXEC;
    }
    if (input >= 0) {
        (void)close(input);
    }
    return error;
}

/* Without the user hacluster, root keeps the file. */
static int
file_replace(struct mu_atomic_file file, struct mu_span content)
{
    struct name temporary = name_with_suffix(".", file.name);
    struct mu_atomic_file_owner owner = {.is_optional = true};
    struct mu_passwd user;

    if (mu_passwd_find("hacluster", &user)) {
        owner.uid = user.uid;
        owner.gid = user.gid;
        file.owner = &owner;
    }
    file.temporary_name = temporary.text;
    file.mode = 0600;
    return mu_atomic_file_replace(&file, content);
}

/* Returns the number of bytes that were read. */
static size_t
file_read(int directory, const char *name, void *buffer, size_t size)
{
    ssize_t length = mu_file_read_at(directory, name, O_NOFOLLOW | O_NONBLOCK, buffer, size);

    return length > 0 ? (size_t)length : 0;
}

static bool
file_equals(int directory, const char *name, struct mu_span content)
{
    void *buffer = malloc(content.size + 1);
    bool is_equal = buffer &&
                    file_read(directory, name, buffer, content.size + 1) == content.size &&
                    memcmp(buffer, content.data, content.size) == 0;

    free(buffer);
    return is_equal;
}

static bool
has_our_signature(int directory, const char *name)
{
    return file_equals(directory, name_with_suffix(name, ".sig").text, span_from_string(signature));
}

static void
signed_file_remove(int directory, const char *name)
{
    if (has_our_signature(directory, name) &&
        (unlinkat(directory, name, 0) == 0 || errno == ENOENT)) {
        (void)unlinkat(directory, name_with_suffix(name, ".sig").text, 0);
    }
}

/* Returns the number after that of the newest checkpoint. */
static unsigned long
checkpoint_next_number(int directory)
{
    struct dirent **entries = NULL;
    int count = scandirat(directory, ".", &entries, NULL, NULL);
    unsigned long next = 1;

    for (int i = 0; i < count; i++) {
        const char *name = entries[i]->d_name;

        if (strncmp(name, "cib-", strlen("cib-")) == 0) {
            unsigned long number = strtoul(name + strlen("cib-"), NULL, 10);

            next = number >= next ? number + 1 : next;
        }
        free(entries[i]);
    }
    free((void *)entries);
    return next;
}

/* Gives the present cib.xml a second name, so that it can be replaced. */
static int
cib_back_up(int directory)
{
    unsigned long number = checkpoint_next_number(directory);
    struct name checkpoint = checkpoint_name(number);

    if (faccessat(directory, cib_name, F_OK, 0) < 0) {
        return 0;
    }
    if (linkat(directory, name_with_suffix(cib_name, ".sig").text, directory,
               name_with_suffix(checkpoint.text, ".sig").text, 0) < 0) {
        if (errno != ENOENT) {
            return -errno;
        }
        (void)unlinkat(directory, found_name, 0);
        return linkat(directory, cib_name, directory, found_name, 0) < 0 ? -errno
                                                                         : MU_PCMK_DISK_FOUND;
    }
    if (number > CHECKPOINTS_COUNT) {
        signed_file_remove(directory, checkpoint_name(number - CHECKPOINTS_COUNT).text);
    }
    return linkat(directory, cib_name, directory, checkpoint.text, 0) < 0 ? -errno : 0;
}

static int
cib_replace(int directory, struct mu_span xml)
{
    bool is_signed = has_our_signature(directory, cib_name);
    int kept;
    int error;

    if (is_signed && file_equals(directory, cib_name, xml)) {
        return 0;
    }
    kept = cib_back_up(directory);
    error = kept < 0 ? kept : 0;
    if (!error && !is_signed) {
        const struct name name = name_with_suffix(cib_name, ".sig");

        error = file_replace((struct mu_atomic_file){.directory_fd = directory,
                                                     .name = name.text,
                                                     .sync = MU_ATOMIC_FILE_SYNC_CONTENT},
                             span_from_string(signature));
    }
    if (!error) {
        error = file_replace((struct mu_atomic_file){.directory_fd = directory,
                                                     .name = cib_name,
                                                     .sync = MU_ATOMIC_FILE_SYNC_CONTENT},
                             xml);
    }
    return error ? error : kept;
}

int
mu_pcmk_disk_write_cib(const char *top, struct mu_span xml)
{
    int directory = directory_open(top, "pengine"); /* crm report needs it. */
    int result;

    if (directory >= 0) {
        (void)close(directory);
    }
    directory = directory_open(top, "cib");
    if (directory < 0) {
        return directory;
    }
    result = cib_replace(directory, xml);
    (void)close(directory);
    return result;
}

int
mu_pcmk_disk_write_pe_input(const char *top, uint32_t number, struct mu_span xml)
{
    int directory = directory_open(top, "pengine");
    char text[NAME_SIZE];
    int error;

    if (directory < 0) {
        return directory;
    }
    mu_text_format(text, sizeof(text), "pe-input-%u.bz2", number);
    error = file_replace(
        (struct mu_atomic_file){.directory_fd = directory, .name = text, .write = compressed_write},
        xml);
    if (!error) {
        /* Another writer can be at it; its number is as good. */
        mu_text_format(text, sizeof(text), "%u", number + 1);
        (void)file_replace(
            (struct mu_atomic_file){.directory_fd = directory, .name = sequence_name},
            span_from_string(text));
    }
    (void)close(directory);
    return error;
}

uint32_t
mu_pcmk_disk_next_input_number(const char *top)
{
    char text[NAME_SIZE] = "";
    char *path = NULL;

    if (asprintf(&path, "%s/pengine/%s", top, sequence_name) >= 0) {
        (void)file_read(AT_FDCWD, path, text, sizeof(text) - 1);
        free(path);
    }
    return (uint32_t)strtoul(text, NULL, 10);
}

void
mu_pcmk_disk_remove_cibs(const char *top)
{
    int directory = access(top, F_OK) < 0 ? -1 : directory_open(top, "cib");
    unsigned long number = directory < 0 ? 0 : checkpoint_next_number(directory);

    if (directory < 0) {
        return;
    }
    signed_file_remove(directory, cib_name);
    for (unsigned i = 0; i <= CHECKPOINTS_COUNT && number > 0; i++) {
        signed_file_remove(directory, checkpoint_name(--number).text);
    }
    (void)close(directory);
}
