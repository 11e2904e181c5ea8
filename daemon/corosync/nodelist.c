/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/corosync/nodelist.h"

#include <errno.h>
#include <jansson.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "api/node_query.h"
#include "base/arena.h"
#include "base/field.h"
#include "base/text.h"
#include "daemon/corosync/ring_files.h"
#include "ring/ringconf.h"
#include "sys/file_io.h"
#include "sys/self_destroy.h"

enum { CONF_SIZE_MAX = 1 << 20, ARENA_SIZE_MAX = 16 << 20 };

static const char conf_path[] = MU_RING_FILES_CONF;

/* The newest change, for its undo; both on the heap. */
static struct {
    char *name;
    char *before; /* Null: the file was not changed. */
} newest;

static int
conf_read(struct mu_arena *arena, char **ret_text, struct mu_errbuf *err)
{
    char *text = mu_arena_new(arena, char, CONF_SIZE_MAX);
    ssize_t size = mu_file_read(conf_path, 0, text, CONF_SIZE_MAX - 1);

    if (size == CONF_SIZE_MAX - 1 || (ssize_t)strlen(text) != size) {
        mu_errbuf_set(err, "cannot read \"%s\"", conf_path);
        return -EIO;
    }
    *ret_text = text;
    return 0;
}

char *
mu_nodelist_read_token_profile(void)
{
    struct mu_ringconf conf = {0};
    struct mu_arena arena;
    struct mu_errbuf err;
    char *text;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    if (conf_read(&arena, &text, &err) == 0) {
        mu_ringconf_read(&arena, text, &conf);
    }
    text = conf.pace.name ? strdup(conf.pace.name) : NULL;
    mu_arena_done(&arena);
    return text;
}

static int
conf_write(struct mu_arena *arena, const char *text, struct mu_errbuf *err)
{
    return mu_ring_files_write(arena, conf_path,
                               (struct mu_span){(const unsigned char *)text, strlen(text)}, err);
}

/* A network that is slower to the new node makes the token slower. */
static char *
token_profile_adjust(struct mu_arena *arena, char *text, int64_t round_trip_us)
{
    struct mu_ringconf conf;
    struct mu_token_profile profile;

    mu_ringconf_read(arena, text, &conf);
    if (round_trip_us <= 0 || round_trip_us > INT32_MAX || !conf.pace.name ||
        !mu_token_profile_choose(conf.pace.name, (uint32_t)round_trip_us, &profile) ||
        profile.token_ms <= conf.pace.token_ms) {
        return text;
    }
    return mu_ringconf_set_token_profile(arena, text, &profile);
}

static int
node_add(struct mu_arena *arena, const json_t *add, char **text, struct mu_errbuf *err)
{
    const json_t *addresses = json_object_get(add, "addresses");
    json_int_t id = mu_field_number(add, "id");
    struct mu_ringconf_node node = {
        .name = mu_field_text(add, "name"),
        .id = id > 0 && id <= UINT32_MAX ? (uint32_t)id : 0,
        .votes = mu_field_text(add, "votes"),
    };
    int error;

    for (size_t i = 0; i < MU_RINGCONF_LINKS_COUNT_MAX; i++) {
        node.addresses[i] = json_string_value(json_array_get(addresses, i));
    }
    error = mu_ringconf_add_node(arena, *text, &node, text, err);
    if (!error) {
        *text = token_profile_adjust(arena, *text, mu_field_number(add, "round_trip_us"));
    }
    return error;
}

/* All daemons get here by the same message. */
static int
shutdown_request_apply(const json_t *change, const char *name, struct mu_errbuf *err)
{
    const char *except = mu_field_text(change, "destroy_except");

    if (!mu_field_is_true(change, "stop")) {
        return 0;
    }
    (void)kill(getpid(), SIGTERM);
    return except && strcmp(except, name) != 0 ? mu_self_destroy_spawn(true, NULL, err) : 0;
}

static int
conf_edit(struct mu_arena *arena, const json_t *change, struct mu_errbuf *err)
{
    const json_t *add = json_object_get(change, "add");
    const char *gone = mu_field_text(change, "remove");
    const char *name = mu_field_text(change, "change");
    const char *undoes = mu_field_text(change, "undoes");
    const char *before;
    char *text;
    int error;

    if (undoes && mu_text_equal_or_null(undoes, newest.name)) {
        return newest.before ? conf_write(arena, newest.before, err) : 0;
    }
    free(newest.name);
    free(newest.before);
    newest.name = name ? strdup(name) : NULL;
    newest.before = NULL;
    if (access(MU_NODELIST_PROXMOX, F_OK) == 0) {
        mu_errbuf_set(err, MU_NODELIST_PROXMOX_REFUSAL);
        return -ENOTSUP;
    }
    error = conf_read(arena, &text, err);
    if (error) {
        return error;
    }
    before = text;
    error = add    ? node_add(arena, add, &text, err)
            : gone ? mu_ringconf_remove_node(arena, text, gone, &text, err)
                   : -ENOSYS;
    if (!error) {
        error = conf_write(arena, text, err);
    }
    newest.before = error ? NULL : strdup(before);
    return error;
}

bool
mu_nodelist_is_shutdown_request(const char *json)
{
    json_t *change = json_loads(json, 0, NULL);
    bool is_stop = mu_field_is_true(change, "stop");

    json_decref(change);
    return is_stop;
}

char *
mu_nodelist_change(const char *json, const char *name)
{
    json_t *change = json_loads(json, 0, NULL);
    const char *leaver = mu_field_text(change, "leave");
    struct mu_errbuf err = {.text = "this version of musterd does not support "
                                    "the requested nodelist change"};
    struct mu_arena arena;
    json_t *answer;
    char *text;
    int error;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    if (leaver) {
        error = strcmp(leaver, name) == 0 ? mu_self_destroy_spawn(false, NULL, &err) : 0;
    } else if (json_object_get(change, "stop")) {
        error = shutdown_request_apply(change, name, &err);
    } else {
        error = conf_edit(&arena, change, &err);
    }
    answer = json_pack("{s:b, s:b, s:s*}", "nodelist", !error, "retires", 1, "problem",
                       error ? err.text : NULL);
    text = answer ? json_dumps(answer, JSON_COMPACT) : NULL;
    json_decref(answer);
    json_decref(change);
    mu_arena_done(&arena);
    return text;
}
