/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/corosync/ring_files.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/array.h"
#include "base/field.h"
#include "base/limits.h"
#include "guard/packet.h"
#include "ring/ring_change.h"
#include "sys/atomic_file.h"
#include "sys/file_io.h"

enum { CONF_SIZE_MAX = 1 << 20, KEY_SIZE_MAX = 8192, ARENA_SIZE_MAX = 1 << 20 };

static const char default_key_path[] = "/etc/corosync/authkey";
static const char key_record[] = "muster.key_id";

void
mu_ring_files_read(struct mu_arena *arena, struct mu_ring_files *ret_files)
{
    struct mu_span content = {.data = (const unsigned char *)""};

    (void)mu_file_load(AT_FDCWD, MU_RING_FILES_CONF, CONF_SIZE_MAX, arena, &content);
    ret_files->text = (const char *)content.data;
    mu_ringconf_read(arena, ret_files->text, &ret_files->conf);
    mu_ringconf_summarize(arena, ret_files->text, &ret_files->summary);
    ret_files->key_path = ret_files->conf.key_path ? ret_files->conf.key_path : default_key_path;
}

struct mu_span
mu_ring_files_read_key(struct mu_arena *arena, const struct mu_ring_files *files,
                       const char *suffix)
{
    unsigned char *key = mu_arena_new(arena, unsigned char, KEY_SIZE_MAX);
    const ssize_t size = mu_file_read(mu_text_make(arena, "%s%s", files->key_path, suffix),
                                      O_NONBLOCK, key, KEY_SIZE_MAX);

    return (struct mu_span){key, size > 0 ? (size_t)size : 0};
}

const char *
mu_ring_files_identify_key(struct mu_arena *arena, struct mu_span key)
{
    return key.size > 0
               ? mu_text_make(arena, "%016" PRIx64, mu_guard_key_id(mu_guard_derive_key(key)))
               : NULL;
}

static const char *
key_id_read(struct mu_arena *arena, const struct mu_ring_files *files, const char *suffix)
{
    unsigned char *key = mu_arena_new(arena, unsigned char, KEY_SIZE_MAX);
    const ssize_t size = mu_file_read(mu_text_make(arena, "%s%s", files->key_path, suffix),
                                      O_NONBLOCK, key, KEY_SIZE_MAX);
    const char *id =
        size > 0 ? mu_ring_files_identify_key(arena, (struct mu_span){key, (size_t)size}) : NULL;

    explicit_bzero(key, KEY_SIZE_MAX);
    return id;
}

int
mu_ring_files_write(struct mu_arena *arena, const char *path, struct mu_span content,
                    struct mu_errbuf *err)
{
    char *resolved = mu_arena_new(arena, char, PATH_MAX);
    const char *target = realpath(path, resolved) ? resolved : path;
    const char *slash = strrchr(target, '/');
    struct stat before = {.st_mode = 0400};
    const bool exists = stat(target, &before) == 0;
    const struct mu_atomic_file_owner owner = {.uid = before.st_uid, .gid = before.st_gid};
    const struct mu_atomic_file file = {
        .directory_fd =
            open(slash ? mu_arena_strndup(arena, target, (size_t)(slash + 1 - target)) : ".",
                 O_RDONLY | O_DIRECTORY | O_CLOEXEC),
        .name = target,
        .temporary_name = mu_text_make(arena, "%s.new", target),
        .mode = before.st_mode & 0777,
        .owner = exists ? &owner : NULL,
        .sync = MU_ATOMIC_FILE_SYNC_DIRECTORY};
    int error = -errno;

    if (file.directory_fd >= 0) {
        error = mu_atomic_file_replace(&file, content);
        (void)close(file.directory_fd);
    }
    if (error) {
        mu_errbuf_set(err, "cannot write \"%s\": %s", path, strerror(-error));
    }
    return error ? -EIO : 0;
}

/* Returns a string, or a number in decimal; null if the key is missing. */
static const char *
value_read(struct mu_arena *arena, cmap_handle_t cmap, const char *key)
{
    union {
        uint8_t u8;
        uint16_t u16;
        uint32_t u32;
        uint64_t u64;
        char text[1024];
    } value = {.text = ""};
    size_t size = sizeof(value) - 1;
    cmap_value_types_t type;

    if (cmap_get(cmap, key, &value, &size, &type) != CS_OK) {
        return NULL;
    }
    if (type == CMAP_VALUETYPE_STRING) {
        return mu_arena_strdup(arena, value.text);
    }
    if (type == CMAP_VALUETYPE_INT32) {
        return mu_text_make(arena, "%" PRId32, (int32_t)value.u32);
    }
    return mu_text_make(arena, "%" PRIu64,
                        size == 1   ? value.u8
                        : size == 2 ? value.u16
                        : size == 4 ? value.u32
                                    : value.u64);
}

static bool
is_older_than_corosync(const char *path)
{
    struct stat file;
    struct stat start;

    return stat(path, &file) == 0 && stat("/run/corosync.pid", &start) == 0 &&
           (file.st_ctim.tv_sec != start.st_mtim.tv_sec
                ? file.st_ctim.tv_sec < start.st_mtim.tv_sec
                : file.st_ctim.tv_nsec <= start.st_mtim.tv_nsec);
}

void
mu_ring_files_record_key(cmap_handle_t cmap, bool is_reload)
{
    struct mu_ring_files files = {0};
    struct mu_arena arena;
    int32_t status = CS_OK;
    const char *id;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    files.key_path = value_read(&arena, cmap, "totem.keyfile");
    files.key_path = files.key_path ? files.key_path : default_key_path;
    id = key_id_read(&arena, &files, "");
    (void)cmap_get_int32(cmap, "config.reload_status", &status);
    if (id && (is_reload ? status == CS_OK : is_older_than_corosync(files.key_path))) {
        (void)cmap_set_string(cmap, key_record, id);
    }
    mu_arena_done(&arena);
}

static bool
values_equal(const char *a, const char *b)
{
    int64_t x;
    int64_t y;

    return mu_text_equal_or_null(a, b) ||
           (a && b && mu_text_parse_int64(a, &x) == 0 && mu_text_parse_int64(b, &y) == 0 && x == y);
}

/* Corosync adds keys of its own to the cmap, so only some are known to be deleted from the file. */
static const char *
unloaded_setting_find(struct mu_arena *arena, const struct mu_ring_files *files, cmap_handle_t cmap)
{
    const struct mu_ringconf_summary *summary = &files->summary;
    const char *const deletable[] = {
        "totem.token",
        "totem.token_coefficient",
        "totem.consensus",
        "totem.crypto_cipher",
        "totem.crypto_hash",
        "totem.keyfile",
        "quorum.two_node",
        "quorum.device.model",
        mu_text_make(arena, "nodelist.node.%u.nodeid", files->conf.nodes_count)};
    const struct mu_pair *edited =
        MU_FIND(one, summary->shared, summary->shared_count,
                !values_equal(one->value, value_read(arena, cmap, one->name)));
    const char *const *deleted =
        MU_FIND(name, deletable, MU_COUNT(deletable),
                !mu_ringconf_get_setting(summary, *name, NULL) && value_read(arena, cmap, *name));

    return edited ? edited->name : deleted ? *deleted : NULL;
}

static const char *
running_link_read(struct mu_arena *arena, cmap_handle_t cmap, int link)
{
    struct mu_text_buffer list = {.arena = arena};

    for (unsigned i = 0; i < MU_MEMBERS_COUNT_MAX; i++) {
        const char *address =
            value_read(arena, cmap, mu_text_make(arena, "nodelist.node.%u.ring%d_addr", i, link));

        if (!address) {
            break;
        }
        mu_text_buffer_add(&list, "%s%s", i > 0 ? "," : "", address);
    }
    return list.data;
}

static bool
is_encrypted(struct mu_arena *arena, cmap_handle_t cmap)
{
    const char *cipher = value_read(arena, cmap, "totem.crypto_cipher");

    return cipher ? !mu_text_equal(cipher, "none")
                  : mu_text_equal_or_null(value_read(arena, cmap, "totem.secauth"), "on");
}

json_t *
mu_ring_files_report(struct mu_arena *arena, const struct mu_ring_files *files, cmap_handle_t cmap)
{
    const struct mu_ringconf_links *links = &files->summary.links;
    json_t *rows = json_array();

    for (int link = 0; link < MU_RINGCONF_LINKS_COUNT_MAX; link++) {
        const char *running = running_link_read(arena, cmap, link);

        if (running || links->addresses[link]) {
            (void)json_array_append_new(
                rows, json_pack("{s:i, s:s?, s:s?, s:o*}", "link", link, "file",
                                links->addresses[link], "running", running, "replaces",
                                links->has_temporary && links->temporary == link
                                    ? json_integer(links->replaced)
                                    : NULL));
        }
    }
    return json_pack(
        "{s:s, s:s, s:s?, s:o, s:s?, s:s?, s:s?, s:b, s:b, s:b}", "settings",
        files->summary.settings, "options", files->summary.options, "unloaded",
        unloaded_setting_find(arena, files, cmap), "links", rows, "key_id",
        key_id_read(arena, files, ""), "running_key_id", value_read(arena, cmap, key_record),
        "next_key_id", key_id_read(arena, files, MU_RINGCONF_NEXT_KEY), "has_former_key",
        access(mu_text_make(arena, "%s" MU_RINGCONF_OLD_KEY, files->key_path), F_OK) == 0,
        "uses_key", mu_ring_change_uses_key_file(&files->summary), "encrypted",
        is_encrypted(arena, cmap));
}
