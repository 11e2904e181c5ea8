/* SPDX-License-Identifier: GPL-2.0-or-later */
/* muster-passwd UID GID...: resolves the credentials of a process for musterd.
 *
 * Prints five fields, each followed by a NUL:
 *
 *   1. an error message, or nothing; after an error no field follows
 *   2. the user's name, or nothing
 *   3. the names of the groups, each followed by a newline
 *   4. a message if one of the ids has no name
 *   5. the names of the other groups that list the user as a member
 *
 * The first four are written before the fifth is looked up: for a local user they need
 * no directory service, while the fifth queries every service. */

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct gid_set {
    gid_t *gids; /* Sorted. */
    size_t count;
};

static _Noreturn void
fail(const char *kind, unsigned id)
{
    (void)printf("the lookup of %s %u failed: %s%c", kind, id, strerror(errno), '\0');
    exit(EXIT_FAILURE);
}

/* getpwuid(3) lists these values for "not found". */
static bool
is_not_found(int error)
{
    return error == 0 || error == ENOENT || error == ESRCH;
}

static int
gid_compare(const void *left, const void *right)
{
    gid_t a = *(const gid_t *)left;
    gid_t b = *(const gid_t *)right;

    return (a > b) - (a < b);
}

static const gid_t *
gid_find(const struct gid_set *set, gid_t gid)
{
    return bsearch(&gid, set->gids, set->count, sizeof(gid), gid_compare);
}

static struct gid_set
gid_set_parse(char **arguments, size_t count)
{
    struct gid_set set = {.gids = calloc(count, sizeof(gid_t))};

    if (!set.gids) {
        exit(EXIT_FAILURE);
    }
    for (size_t i = 0; i < count; i++) {
        set.gids[i] = (gid_t)strtoul(arguments[i], NULL, 10);
    }
    qsort(set.gids, count, sizeof(gid_t), gid_compare);
    for (size_t i = 0; i < count; i++) {
        if (set.count == 0 || set.gids[set.count - 1] != set.gids[i]) {
            set.gids[set.count++] = set.gids[i];
        }
    }
    return set;
}

static void
group_print(FILE *out, const struct group *group)
{
    if (!strchr(group->gr_name, '\n')) {
        (void)fprintf(out, "%s\n", group->gr_name);
    }
}

/* Prints the names of 'set'. Returns a gid without a name, or null. */
static const gid_t *
groups_print(FILE *out, const struct gid_set *set)
{
    bool *is_named = calloc(set->count, sizeof(bool));
    FILE *file = fopen("/etc/group", "re");
    const gid_t *unnamed = NULL;
    const struct group *group;

    if (!is_named) {
        exit(EXIT_FAILURE);
    }
    /* One gid can have several names here, and getgrgid() returns only the first. */
    while (file && (group = fgetgrent(file))) {
        const gid_t *gid = gid_find(set, group->gr_gid);

        if (gid) {
            is_named[gid - set->gids] = true;
            group_print(out, group);
        }
    }
    if (file) {
        (void)fclose(file);
    }
    for (size_t i = 0; i < set->count; i++) {
        if (is_named[i]) {
            continue;
        }
        errno = 0;
        group = getgrgid(set->gids[i]);
        if (group) {
            group_print(out, group);
        } else if (is_not_found(errno)) {
            unnamed = &set->gids[i];
        } else {
            fail("gid", set->gids[i]);
        }
    }
    free(is_named);
    return unnamed;
}

/* Prints the user's groups that are not in 'known'. False if one has no name:
 * an offline SSSD reports what it has not cached as not found. */
static bool
memberships_print(const char *name, gid_t primary, const struct gid_set *known)
{
    gid_t *gids = NULL;
    int count = 64;
    bool is_complete = true;

    do {
        free(gids);
        gids = calloc((size_t)count, sizeof(gid_t));
    } while (gids && getgrouplist(name, primary, gids, &count) < 0);
    if (!gids) {
        return false;
    }
    for (int i = 0; i < count && is_complete; i++) {
        const struct group *group;

        if (!gid_find(known, gids[i])) {
            group = getgrgid(gids[i]);
            is_complete = group != NULL;
            if (group) {
                group_print(stdout, group);
            }
        }
    }
    free(gids);
    return is_complete;
}

int
main(int argc, char **argv)
{
    const struct passwd *user;
    const gid_t *unnamed;
    struct gid_set set;
    char *groups = NULL;
    size_t size = 0;
    FILE *list;
    uid_t uid;

    list = open_memstream(&groups, &size);
    if (argc < 3 || !list) {
        (void)fputs("usage: muster-passwd UID GID... (internal helper of "
                    "musterd)\n",
                    stderr);
        return EXIT_FAILURE;
    }
    uid = (uid_t)strtoul(argv[1], NULL, 10);
    set = gid_set_parse(argv + 2, (size_t)argc - 2);
    unnamed = groups_print(list, &set);
    errno = 0;
    user = getpwuid(uid);
    if ((!user && !is_not_found(errno)) || fclose(list) != 0) {
        fail("uid", uid);
    }
    (void)printf("%c%s%c%s%c", '\0', user ? user->pw_name : "", '\0', groups, '\0');
    if (!user || unnamed) {
        (void)printf("the name service has no entry for %s %u", user ? "gid" : "uid",
                     user ? *unnamed : uid);
    }
    (void)putchar('\0');
    (void)fflush(stdout);
    if (!user || memberships_print(user->pw_name, user->pw_gid, &set)) {
        (void)putchar('\0');
    }
    free(groups);
    free(set.gids);
    return EXIT_SUCCESS;
}
