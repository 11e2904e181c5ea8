/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_rlimit.h"

#include <glob.h>
#include <grp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/select.h>

#include "base/text.h"

enum { LINE_SIZE = 1024 }; /* As in pam_limits. */

static const char *const ITEMS[RLIM_NLIMITS] = {
    [RLIMIT_AS] = "as",           [RLIMIT_CORE] = "core",
    [RLIMIT_CPU] = "cpu",         [RLIMIT_DATA] = "data",
    [RLIMIT_FSIZE] = "fsize",     [RLIMIT_LOCKS] = "locks",
    [RLIMIT_MEMLOCK] = "memlock", [RLIMIT_MSGQUEUE] = "msgqueue",
    [RLIMIT_NICE] = "nice",       [RLIMIT_NOFILE] = "nofile",
    [RLIMIT_NPROC] = "nproc",     [RLIMIT_RSS] = "rss",
    [RLIMIT_RTPRIO] = "rtprio",   [RLIMIT_SIGPENDING] = "sigpending",
    [RLIMIT_STACK] = "stack"};

/* The limits that have an entry for the user. */
struct entries {
    bool has_soft[RLIM_NLIMITS];
    bool has_hard[RLIM_NLIMITS];
};

static bool
is_in_group(const struct mu_job_session *session, gid_t gid)
{
    for (int i = 0; i < session->groups_count; i++) {
        if (session->groups[i] == gid) {
            return true;
        }
    }
    return false;
}

/* A domain is "*", or NAME, :ID, MIN: or MIN:MAX, after "@" for groups. */
static bool
matches_limits_domain(const struct mu_job_session *session, const char *domain)
{
    bool is_group = domain[0] == '@';
    const char *name = is_group ? domain + 1 : domain;
    const char *colon = strchr(name, ':');
    unsigned long id = is_group ? session->gid : session->uid;
    unsigned long last = colon ? strtoul(colon + 1, NULL, 10) : 0;

    if (!colon && is_group) {
        const struct group *group = getgrnam(name);

        return group && is_in_group(session, group->gr_gid);
    }
    if (!colon) {
        return strcmp(name, session->name) == 0 || (strcmp(name, "*") == 0 && id != 0);
    }
    if (colon > name) {
        return id >= strtoul(name, NULL, 10) && (!colon[1] || id <= last);
    }
    return is_group ? is_in_group(session, (gid_t)last) : id == last;
}

static void
limits_conf_read(const struct mu_job_session *session, const char *path, struct entries *entries)
{
    FILE *file = fopen(path, "re");
    char line[LINE_SIZE];

    if (!file) {
        return;
    }
    while (fgets(line, sizeof(line), file)) {
        char domain[LINE_SIZE];
        char type[8];
        char item[16];

        line[strcspn(line, "#")] = '\0';
        if (sscanf(line, "%1023s %7s %15s", domain, type, item) != 3 ||
            !matches_limits_domain(session, domain)) {
            continue;
        }
        for (unsigned i = 0; i < RLIM_NLIMITS; i++) {
            if (ITEMS[i] && mu_text_casecmp(item, ITEMS[i]) == 0) {
                entries->has_soft[i] |= mu_text_casecmp(type, "hard") != 0;
                entries->has_hard[i] |= mu_text_casecmp(type, "soft") != 0;
            }
        }
    }
    (void)fclose(file);
}

static void
limit_restore(struct rlimit *limit, unsigned resource, rlim_t soft, const struct entries *entries)
{
    struct rlimit reset;
    struct rlimit own; /* Its hard limit is as high as this process could raise it again. */

    if (prlimit(1, resource, NULL, &reset) < 0 || getrlimit(resource, &own) < 0) {
        return;
    }
    if (resource == RLIMIT_NOFILE && reset.rlim_cur > FD_SETSIZE) {
        reset.rlim_cur = FD_SETSIZE;
    }
    if (!entries->has_hard[resource] && limit->rlim_max == reset.rlim_max &&
        limit->rlim_max < own.rlim_max) {
        limit->rlim_max = own.rlim_max;
    }
    if (!entries->has_soft[resource] && limit->rlim_cur == reset.rlim_cur &&
        limit->rlim_cur < soft) {
        limit->rlim_cur = soft < limit->rlim_max ? soft : limit->rlim_max;
    }
}

void
mu_job_rlimit_restore(struct mu_job_session *session, const struct rlimit *before)
{
    struct entries entries = {0};
    glob_t files = {0};

    limits_conf_read(session, "/etc/security/limits.conf", &entries);
    (void)glob("/etc/security/limits.d/*.conf", 0, NULL, &files);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        limits_conf_read(session, files.gl_pathv[i], &entries);
    }
    globfree(&files);
    for (unsigned i = 0; i < RLIM_NLIMITS; i++) {
        if (session->is_limit_changed[i]) {
            limit_restore(&session->limits[i], i, before[i].rlim_cur, &entries);
        }
    }
}
