/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the data that a protected service keeps on this node or on a network file system. */

#include <fts.h>
#include <glob.h>
#include <libgen.h>
#include <mntent.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/volume/layout.h"
#include "base/array.h"
#include "daemon/drill/inventory.h"
#include "model/names.h"
#include "sys/clock.h"
#include "sys/nss.h"

/* These bound the work for one directory, because it is repeated every minute. */
enum { ENTRIES_COUNT_MAX = 20000, SAMPLE_SIZE = 64 << 10, SAMPLES_SIZE_MAX = 8 << 20 };
/* For all directories together, so that a slow disk cannot make the whole inventory time out. */
enum { SCANS_MS = 30000 };

/* These belong to the system or to many services, or have only state that a start rebuilds. */
static const char no_data[] =
    "@(/|/@(root|home|home/+([!/])|opt|media|mnt|usr|usr/local|var|var/lib|var/spool|var/lib/misc)|"
    "/@(boot|dev|etc|proc|run|sys|tmp|var/cache|var/log|var/tmp)?(/*)|"
    "/usr/!(local/*|share/nginx/html*)|/usr/local/@(*bin|etc|lib)?(/*)|/var/spool/@(squid*|postfix?(/pid))|"
    "/var/lib/@(apache2|chrony|containerd|haproxy|nginx|ntp*|php|postfix|sss|systemd|unbound|"
    "letsencrypt|varnish)?(/*)|/var/lib/@(docker|containers)?(/!(*volumes/*)))";
/* The last component of a path that is no data. */
static const char disposable[] =
    "@(?(*[._-])log?(s)?([.-][0-9]*)|?(*[._-])cache?(s)|t?(e)mp|*.@(pid|lock|lck|out|err|tmp|pyc|before-muster)|"
    "*~|.*.sw?|*.@(dpkg-*|rpmnew|rpmsave)|"
    "__pycache__|.muster-*|.git|acme-challenge|lost+found|index.nginx-debian.html)";

static bool
is_disposable(const char *path)
{
    return mu_inventory_matches(strrchr(path, '/') + 1, disposable);
}

void
mu_inventory_record_data(struct mu_inventory *inventory, const char *path, enum mu_drill_use use)
{
    const char *real;

    if (!mu_field_is_true(inventory->task, "protected") ||
        !mu_field_is_true(inventory->task, "active") || *path != '/' ||
        mu_inventory_skip_automount(inventory, "file", path) ||
        mu_inventory_is_provided(inventory, path)) {
        return;
    }
    real = mu_inventory_resolve_path(inventory, path);
    if (real && !mu_inventory_matches(real, no_data) &&
        (use != MU_DRILL_USE_READ || !is_disposable(real))) {
        *mu_vec_add(inventory->arena, &inventory->places) = (struct mu_inventory_place){real, use};
    }
}

void
mu_inventory_record_open_file(struct mu_inventory *inventory, const char *link, const char *path)
{
    char *directory = dirname(mu_arena_strdup(inventory->arena, path));
    struct stat opened;
    struct stat named;

    /* The mode of the link is that of the descriptor. In a container, a path names another file. */
    if (*path != '/' || mu_inventory_matches(link, "*/[012]") || is_disposable(path) ||
        mu_inventory_matches(path, "*/?(.)@(cache|log|logs|tmp|temp)/*") ||
        lstat(link, &opened) < 0 || !(opened.st_mode & S_IWUSR) || stat(link, &opened) < 0 ||
        !S_ISREG(opened.st_mode) || stat(path, &named) < 0 || opened.st_ino != named.st_ino ||
        MU_ANY(one, inventory->places.items, inventory->places.count,
               one->use == MU_DRILL_USE_SCRATCH && mu_drill_is_within(path, one->path))) {
        return;
    }
    mu_inventory_record_data(inventory, mu_inventory_matches(directory, no_data) ? path : directory,
                             MU_DRILL_USE_OPEN);
}

static void
matches_record(struct mu_inventory *inventory, const char *pattern)
{
    glob_t found = {0};

    (void)glob(pattern, GLOB_BRACE, NULL, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        mu_inventory_record_data(inventory, found.gl_pathv[i], MU_DRILL_USE_STATE);
    }
    globfree(&found);
}

/* 'source' is a path, or a pattern for the names of volumes. */
static void
volume_record(struct mu_inventory *inventory, const char *source, bool is_read_only)
{
    if (*source == '/' && !is_disposable(source)) {
        mu_inventory_record_data(inventory, source,
                                 is_read_only ? MU_DRILL_USE_READ : MU_DRILL_USE_STATE);
    } else if (*source != '/' && !mu_inventory_matches(source, disposable)) {
        matches_record(inventory,
                       mu_text_make(inventory->arena,
                                    "/var/lib/{docker,containers/storage}/volumes/%s/_data",
                                    source));
    }
}

/* A container's processes are not below the unit's, so its volumes come from the command line. */
static void
container_record(struct mu_inventory *inventory, const char *command, const char *directory)
{
    char *rest = mu_arena_strdup(inventory->arena, command);
    const char *project = strrchr(directory, '/') ? strrchr(directory, '/') + 1 : "";
    const bool is_compose = mu_inventory_matches(command, "*[- ]compose *");
    const char *option = "";

    for (char *word; (word = strsep(&rest, " =,")); option = word) {
        if (mu_names_is_among(option, "-v --volume source src")) {
            const bool is_read_only = mu_inventory_matches(word, "*:ro");

            word[strcspn(word, ":")] = '\0';
            volume_record(inventory, word, is_read_only);
        } else if (is_compose && mu_names_is_among(option, "-f --file") && *word == '/') {
            directory = dirname(word);
            project = strrchr(directory, '/') + 1;
            mu_inventory_record_data(inventory, directory, MU_DRILL_USE_STATE);
        } else if (is_compose && mu_names_is_among(option, "-p --project-name")) {
            volume_record(inventory, mu_text_make(inventory->arena, "%s_*", word), false);
        }
    }
    if (is_compose) {
        mu_inventory_record_data(inventory, directory, MU_DRILL_USE_STATE);
        volume_record(inventory, mu_text_make(inventory->arena, "%s_*", project), false);
    }
}

void
mu_inventory_record_unit_data(struct mu_inventory *inventory, const char *unit,
                              const json_t *properties)
{
    /* The directories of these services are not named after their units. */
    static const char *const known[][2] = {{"mariadb", "/var/lib/mysql"},
                                           {"named", "/var/lib/bind"},
                                           {"slapd", "/var/lib/ldap"},
                                           {"smbd", "/var/lib/samba"},
                                           {"isc", "/var/lib/dhcp/dhcpd*.leases"},
                                           {"postfix", "/var/{mail,spool/postfix/deferred}"},
                                           {"exim4", "/var/{mail,spool/exim4/input}"},
                                           {"dovecot", "/var/{mail,vmail}"},
                                           {"docker", "/var/lib/docker/volumes/*/_data"}};
    struct mu_arena *arena = inventory->arena;
    const char *stem = mu_arena_strndup(arena, unit, strcspn(unit, "-@."));
    const char *command = mu_drill_get_text(properties, "ExecStart");
    const char *directory = mu_drill_get_text(properties, "WorkingDirectory");
    const char *usual = mu_text_make(arena, "/var/lib/%.*s", (int)strcspn(unit, "."), unit);
    char *names = mu_arena_strdup(arena, mu_drill_get_text(properties, "StateDirectory"));

    for (size_t i = 0; i < MU_COUNT(known); i++) {
        usual = mu_text_equal(stem, known[i][0]) ? known[i][1] : usual;
    }
    matches_record(inventory, mu_inventory_matches(usual, "*-server")
                                  ? mu_text_make(arena, "{%s,/var/lib/%s}", usual, stem)
                                  : usual);
    for (const char *name; (name = strsep(&names, " ")) && *name;) {
        mu_inventory_record_data(inventory, mu_text_make(arena, "/var/lib/%s", name),
                                 MU_DRILL_USE_STATE);
    }
    names = mu_arena_strdup(arena, mu_drill_get_text(properties, "ReadWritePaths"));
    for (const char *name; (name = strsep(&names, " ")) && *name;) {
        volume_record(inventory, name + strspn(name, "-+"), false);
    }
    directory += strspn(directory, "!-");
    mu_inventory_record_data(inventory, directory, MU_DRILL_USE_READ);
    if (mu_inventory_matches(command, "*@(docker|podman)?(-compose) *")) {
        container_record(inventory, command, directory);
    }
}

/* Returns the source of the network file system that has 'path', or null. */
static const char *
share_find(struct mu_inventory *inventory, const char *path, const char **ret_directory)
{
    FILE *file = setmntent("/proc/self/mounts", "re");
    const char *source = NULL;

    *ret_directory = "";
    if (!file) {
        return NULL;
    }
    for (const struct mntent *entry; (entry = getmntent(file));) {
        if (strlen(entry->mnt_dir) >= strlen(*ret_directory) &&
            mu_drill_is_within(path, entry->mnt_dir)) {
            *ret_directory = mu_arena_strdup(inventory->arena, entry->mnt_dir);
            source = mu_inventory_matches(entry->mnt_type, MU_VOLUME_NETWORK_TYPES)
                         ? mu_arena_strdup(inventory->arena, entry->mnt_fsname)
                         : NULL;
        }
    }
    (void)endmntent(file);
    return source;
}

bool
mu_inventory_add_share(struct mu_inventory *inventory, const char *path, bool is_wanted)
{
    const char *directory;
    const char *source = share_find(inventory, path, &directory);
    json_t *subject;

    if (mu_inventory_skip_automount(inventory, "share", path)) {
        return true;
    }
    if (source || is_wanted) {
        subject = mu_inventory_add_subject(inventory, "share", is_wanted ? path : directory,
                                           MU_DRILL_NEED_REQUIRED);
        mu_field_set(subject, "exists", json_true());
        mu_drill_set_text(
            subject, source ? "source" : "fault",
            source ? source
                   : "is a network file system only on the active node; mount it here too");
    }
    return source != NULL;
}

struct scan {
    struct mu_digest names;
    struct mu_digest exact;
    struct mu_digest neutral;
    int64_t files_count;
    size_t sampled_size;
    char *sample;
    uid_t owner; /* Of the previous file. */
    bool is_written;
};

static void
file_scan(struct mu_inventory *inventory, struct scan *scan, const FTSENT *entry)
{
    const struct stat *status = entry->fts_statp;
    const int fd =
        scan->sampled_size < SAMPLES_SIZE_MAX ? mu_inventory_open_file(entry->fts_path) : -1;
    const ssize_t result = fd >= 0 ? read(fd, scan->sample, SAMPLE_SIZE) : 0;
    const size_t size = result > 0 ? (size_t)result : 0;
    const char *rest =
        mu_text_make(inventory->arena, "%lld", (long long)status->st_size - (long long)size);
    const struct mu_digest unread = mu_digest_of(rest, strlen(rest));
    struct mu_nss_user user;

    if (fd >= 0) {
        (void)close(fd);
    }
    scan->files_count++;
    scan->sampled_size += size;
    scan->names = mu_digest_join(scan->names, mu_digest_of(entry->fts_path, entry->fts_pathlen));
    scan->exact =
        mu_digest_join(mu_digest_join(scan->exact, unread), mu_digest_of(scan->sample, size));
    scan->neutral = mu_inventory_hash_without_node(inventory, mu_digest_join(scan->neutral, unread),
                                                   scan->sample, size);
    /* A service can change the files that belong to the user of its processes. */
    scan->is_written |= mu_inventory_matches(entry->fts_name, "*.@(db|sqlite|sqlite3)") ||
                        (status->st_uid != scan->owner && mu_nss_find_uid(status->st_uid, &user) &&
                         json_object_get(inventory->subjects,
                                         mu_text_make(inventory->arena, "user %s", user.name)));
    scan->owner = status->st_uid;
}

static int
entries_compare(const FTSENT **left, const FTSENT **right)
{
    return strcmp((*left)->fts_name, (*right)->fts_name);
}

void
mu_inventory_add_data(struct mu_inventory *inventory, const char *path, enum mu_drill_use use)
{
    json_t *subject = mu_inventory_add_subject(inventory, "data", path, MU_DRILL_NEED_REQUIRED);
    struct scan scan = {.sample = mu_arena_new(inventory->arena, char, SAMPLE_SIZE)};
    char *const roots[] = {mu_arena_strdup(inventory->arena, path), NULL};
    const int64_t origin_ms = mu_clock_now().ms - inventory->scanned_ms;
    size_t count = 0;
    FTS *tree;

    if (!subject || mu_inventory_skip_automount(inventory, "data", path)) {
        return;
    }
    tree = fts_open(roots, FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR, entries_compare);
    for (FTSENT *entry; tree && count < ENTRIES_COUNT_MAX && (entry = fts_read(tree));) {
        inventory->scanned_ms = mu_clock_now().ms - origin_ms;
        if (inventory->scanned_ms > SCANS_MS) {
            break;
        }
        if (entry->fts_level > 0 &&
            (is_disposable(entry->fts_path) ||
             (entry->fts_info == FTS_D &&
              (mu_inventory_is_provided(inventory, entry->fts_path) ||
               (entry->fts_dev != entry->fts_parent->fts_dev &&
                mu_inventory_add_share(inventory, entry->fts_path, false)))))) {
            (void)fts_set(tree, entry, FTS_SKIP);
            continue;
        }
        if (entry->fts_info == FTS_F) {
            file_scan(inventory, &scan, entry);
        }
        count += entry->fts_info != FTS_DP;
    }
    if (tree) {
        (void)fts_close(tree);
    }
    use = scan.is_written && use == MU_DRILL_USE_READ ? MU_DRILL_USE_STATE : use;
    (void)json_object_update_new(subject, json_pack("{s:b, s:i, s:I, s:b}", "exists", true, "use",
                                                    (int)use, "files", (json_int_t)scan.files_count,
                                                    "partial", count >= ENTRIES_COUNT_MAX));
    if (inventory->scanned_ms > SCANS_MS) {
        mu_field_set(subject, "partial", json_true());
        return;
    }
    mu_inventory_set_digest(subject, "names", scan.names);
    mu_inventory_set_digest(subject, "digest", scan.exact);
    mu_inventory_set_digest(subject, "neutral", scan.neutral);
}

void
mu_inventory_add_recorded_data(struct mu_inventory *inventory)
{
    struct mu_inventory_place *places = inventory->places.items;
    size_t count = inventory->places.count;

    MU_KEEP_IF(one, places, count,
               one->use != MU_DRILL_USE_SCRATCH &&
                   !mu_inventory_add_share(inventory, one->path, false));
    /* The outermost directory stands for all that it contains. */
    for (size_t i = 0; i < count; i++) {
        enum mu_drill_use use = places[i].use;
        bool is_outermost = true;

        for (size_t k = 0; is_outermost && k < count; k++) {
            if (mu_drill_is_within(places[i].path, places[k].path)) {
                is_outermost = k >= i && mu_text_equal(places[i].path, places[k].path);
            }
            if (places[k].use > use && mu_drill_is_within(places[k].path, places[i].path)) {
                use = places[k].use;
            }
        }
        if (is_outermost) {
            mu_inventory_add_data(inventory, places[i].path, use);
        }
    }
}
