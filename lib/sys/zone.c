/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/zone.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/text.h"

#define DATABASE "/usr/share/zoneinfo/"

enum {
    WEEK_S = 7 * 86400, /* No clock is changed there and back within it. */
    WEEKS_COUNT = 4 * 52,
    PATH_SIZE = 256,
};

/* 0, which is UTC, for times that the C library cannot convert. */
static int32_t
offset_at(int64_t at_s)
{
    time_t time = (time_t)at_s;
    struct tm local;

    return localtime_r(&time, &local) ? (int32_t)local.tm_gmtoff : 0;
}

/* Returns the first second after 'before_s', and not after 'after_s', whose
 * offset is that of 'after_s'. */
static int64_t
offset_change_find(int64_t before_s, int64_t after_s)
{
    int32_t offset_s = offset_at(after_s);

    while (after_s - before_s > 1) {
        int64_t middle_s = before_s + (after_s - before_s) / 2;

        if (offset_at(middle_s) == offset_s) {
            after_s = middle_s;
        } else {
            before_s = middle_s;
        }
    }
    return after_s;
}

void
mu_zone_read_local(int64_t wall_ms, struct mu_zone *zone)
{
    time_t now = (time_t)(wall_ms / 1000);
    struct tm date = {0};
    int64_t at_s;

    *zone = (struct mu_zone){0};
    tzset(); /* The time zone might have changed. */
    (void)gmtime_r(&now, &date);
    date = (struct tm){.tm_year = date.tm_year - 1, .tm_mday = 1};
    at_s = (int64_t)timegm(&date);
    zone->offset_s = offset_at(at_s);
    for (int i = 0; i < WEEKS_COUNT && zone->changes_count < MU_ZONE_CHANGES_MAX; i++) {
        int32_t offset_s = offset_at(at_s + WEEK_S);

        if (offset_s != offset_at(at_s)) {
            zone->changes[zone->changes_count++] = (struct mu_zone_change){
                .at_s = offset_change_find(at_s, at_s + WEEK_S), .offset_s = offset_s};
        }
        at_s += WEEK_S;
    }
}

/* Returns a descriptor, or -1. */
static int
file_open(const char *name)
{
    char path[PATH_SIZE];

    if (name[0] == '/' || strstr(name, "..") ||
        !mu_text_format(path, sizeof(path) - 1, DATABASE "%s", name)) {
        return -1;
    }
    return open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
}

static bool
zone_exists(const char *name)
{
    char magic[4];
    int fd = file_open(name);
    bool is_zone = fd >= 0 && read(fd, magic, sizeof(magic)) == sizeof(magic) &&
                   memcmp(magic, "TZif", sizeof(magic)) == 0;

    if (fd >= 0) {
        (void)close(fd);
    }
    return is_zone;
}

bool
mu_zone_has_file(const char *name)
{
    int fd = file_open(name);

    return fd >= 0 && close(fd) == 0;
}

static void
zone_load(const char *name, int64_t wall_ms, struct mu_zone *zone)
{
    const char *variable = getenv("TZ");
    char path[PATH_SIZE];
    char *saved;

    if (!name[0]) {
        mu_zone_read_local(wall_ms, zone);
        return;
    }
    *zone = (struct mu_zone){0};
    if (!zone_exists(name)) {
        return;
    }
    saved = variable ? strdup(variable) : NULL;
    (void)mu_text_format(path, sizeof(path), ":" DATABASE "%s", name);
    (void)setenv("TZ", path, 1);
    mu_zone_read_local(wall_ms, zone);
    (void)(saved ? setenv("TZ", saved, 1) : unsetenv("TZ"));
    free(saved);
    tzset();
}

const struct mu_zone_database mu_zone_database = {.exists = zone_exists, .load = zone_load};
