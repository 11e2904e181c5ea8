/* SPDX-License-Identifier: GPL-2.0-or-later */
/* setup-drbd: runs one action of "muster protect --disk" or "muster mirror" on this node.
 *
 * The task is a JSON object on standard input. It has "action", "node", and the parameters of the
 * agent except for the secret.
 *
 * The reply has "error", or the fields that the action describes.
 *
 * Invariants: every action can be repeated. No disk with a signature is overwritten. */

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/drbd/device.h"
#include "agents/drbd/names.h"
#include "agents/drbd/setup_port.h"
#include "base/array.h"
#include "base/field.h"
#include "sys/clock.h"
#include "sys/file_io.h"
#include "sys/spawn.h"

enum { QUERY_MS = 120000, CONNECT_MS = 90000, PAUSE_MS = 200, OUTPUT_SIZE_MAX = 1 << 20 };
enum { SECTOR_SIZE = 512, BLOCK_SIZE = 4096, HEADER_BLOCKS = 9, MINORS_COUNT = 256 };

struct setup {
    struct mu_drbd_device device;
    struct mu_arena *arena;
    json_t *reply;
    const char *disk, *minor, *host, *peer_host;
};

#define FAIL(setup, ...) (mu_errbuf_set(&(setup)->device.error, __VA_ARGS__), false)
#define QUERY(setup, ...) output_read(setup, (const char *[]){__VA_ARGS__, NULL})

/* Returns null if the program fails. */
static const char *
output_read(const struct setup *setup, const char *const *argv)
{
    const struct mu_spawn spawn = {
        .argv = argv, .options = {.stdin_fd = MU_SPAWN_NULL, .stderr_fd = MU_SPAWN_NULL}};
    const struct mu_spawn_limits limits = {QUERY_MS, OUTPUT_SIZE_MAX, true};
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, setup->arena);
    if (mu_spawn_capture(&spawn, &limits, &text) != 0) {
        return NULL;
    }
    return text.data ? text.data : "";
}

/* Replies with the free "minors" and "ports". A resource that is down has only its file. */
static bool
node_inspect(struct setup *setup)
{
    const char *resource = setup->device.params.resource;
    const char *files;
    json_t *minors;
    json_t *ports;

    if (!mu_drbd_device_load_module(&setup->device)) {
        return false;
    }
    if (!QUERY(setup, "drbdadm", "sh-nop")) {
        return FAIL(setup, "\"drbdadm sh-nop\" fails; install drbd-utils, or correct /etc/drbd.d");
    }
    files = QUERY(setup, "drbdadm", "dump");
    files = files ? files : "";
    if (strstr(files, mu_text_make(setup->arena, "\nresource %s {", resource))) {
        mu_field_set(setup->reply, "name_is_taken", json_true());
    }
    minors = json_array();
    ports = json_array();
    for (int i = 0; i < MINORS_COUNT; i++) {
        if (access(mu_text_make(setup->arena, "/sys/block/drbd%d", i), F_OK) < 0 &&
            !strstr(files, mu_text_make(setup->arena, " minor %d;", i))) {
            (void)json_array_append_new(minors, json_sprintf("%d", i));
        }
    }
    for (int i = MU_DRBD_PORT_FIRST; i <= MU_DRBD_PORT_LAST; i++) {
        if (mu_drbd_port_is_free(setup->host, i) &&
            !strstr(files, mu_text_make(setup->arena, ":%d;", i))) {
            (void)json_array_append_new(ports, json_sprintf("%d", i));
        }
    }
    mu_field_set(setup->reply, "minors", minors);
    mu_field_set(setup->reply, "ports", ports);
    return true;
}

static bool
port_probe(struct setup *setup)
{
    return mu_drbd_port_probe(setup->host, setup->peer_host, setup->device.params.port,
                              &setup->device.error);
}

/* Returns the bytes that remain beside the metadata, whose bitmap has one bit for each block. */
static int64_t
capacity_read(const char *disk)
{
    const int64_t covered = (int64_t)8 * BLOCK_SIZE * BLOCK_SIZE;
    const int fd = open(disk, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    const int64_t size = fd < 0 ? 0 : lseek(fd, 0, SEEK_END);
    const int64_t blocks =
        size / BLOCK_SIZE - size / covered - (size % covered > 0) - HEADER_BLOCKS;

    if (fd >= 0) {
        (void)close(fd);
    }
    return blocks > 0 ? blocks * BLOCK_SIZE : 0;
}

/* Replies with the state, the "size" of the mirror, and the "capacity" of the disk. */
static bool
state_describe(struct setup *setup)
{
    const struct mu_drbd_state state = mu_drbd_device_read(&setup->device);
    char sectors[32] = "";

    (void)mu_file_read(mu_text_make(setup->arena, "/sys/block/drbd%s/size", setup->minor), 0,
                       sectors, sizeof(sectors) - 1);
    (void)json_object_update_new(
        setup->reply,
        json_pack("{s:b, s:b, s:b, s:b, s:b, s:b, s:I, s:I}", "started", state.exists, "primary",
                  state.is_primary, "connected", state.link == MU_DRBD_CONNECTED, "attached",
                  state.disk != MU_DRBD_DISKLESS, "consistent", state.disk > MU_DRBD_INCONSISTENT,
                  "up_to_date", state.disk == MU_DRBD_UP_TO_DATE, "size",
                  (json_int_t)strtoll(sectors, NULL, 10) * SECTOR_SIZE, "capacity",
                  (json_int_t)capacity_read(setup->disk)));
    return true;
}

/* The disk belongs to no minor yet. */
#define METADATA(setup) "drbdmeta", "--force", "-", "v08", (setup)->disk, "internal"

/* Replies with "used" if the disk has held the data of a mirror. Refuses any other content. */
static bool
disk_check(struct setup *setup)
{
    static const char never_written[] = "0000000000000004:";
    const char *disk = setup->disk;
    const int fd = open(disk, O_RDWR | O_EXCL | O_NONBLOCK | O_CLOEXEC);
    const char *types;
    const char *generation;
    struct stat info;
    char byte;
    bool is_disk;

    if (fd < 0) {
        return FAIL(setup, "cannot open disk %s: %s; specify an unused device with --disk", disk,
                    strerror(errno));
    }
    is_disk = fstat(fd, &info) == 0 && S_ISBLK(info.st_mode) && read(fd, &byte, 1) == 1;
    (void)close(fd);
    types = is_disk ? QUERY(setup, "wipefs", "--noheadings", "--output=TYPE", disk) : NULL;
    if (!types) {
        return FAIL(setup, "%s is not a readable block device; specify another --disk", disk);
    }
    if (*types && !strstr(types, "drbd\n")) {
        return FAIL(
            setup,
            "disk %s has a signature (%.*s); if its data is no longer needed, run \"wipefs --all %s\" on that node",
            disk, (int)strcspn(types, "\n"), types, disk);
    }
    generation = *types ? QUERY(setup, METADATA(setup), "get-gi") : never_written;
    mu_field_set(setup->reply, "empty", json_boolean(!*types));
    mu_field_set(setup->reply, "used",
                 json_boolean(!generation || (*types && !mu_text_equal(types, "drbd\n")) ||
                              strncmp(generation, never_written, strlen(never_written)) != 0));
    return state_describe(setup);
}

static bool
metadata_create(struct setup *setup)
{
    return disk_check(setup) && (!mu_field_is_true(setup->reply, "empty") ||
                                 MU_DRBD_RUN(&setup->device, METADATA(setup), "create-md"));
}

/* Declares two new disks equal. The kernel refuses that once a disk has held data. */
static bool
synchronization_skip(struct setup *setup)
{
    const struct mu_instant deadline = mu_instant_after(mu_clock_now(), CONNECT_MS);

    do {
        const struct mu_drbd_state state = mu_drbd_device_read(&setup->device);

        if (state.disk > MU_DRBD_INCONSISTENT || state.peer_disk > MU_DRBD_INCONSISTENT) {
            return true;
        }
        if (state.link == MU_DRBD_CONNECTED && state.peer_disk == MU_DRBD_INCONSISTENT) {
            return mu_drbd_device_command(&setup->device, "new-current-uuid", "--clear-bitmap");
        }
        (void)poll(NULL, 0, PAUSE_MS);
    } while (mu_clock_now().ms < deadline.ms);
    return FAIL(
        setup,
        "DRBD has not reached the disk of %s on TCP port %d after %d s; check the firewall and \"muster status\"",
        setup->peer_host, setup->device.params.port, CONNECT_MS / 1000);
}

static bool
lacks_disk(const struct setup *setup)
{
    const struct mu_drbd_state state = mu_drbd_device_read(&setup->device);

    return state.exists && state.disk == MU_DRBD_DISKLESS;
}

static bool
disk_detach(struct setup *setup)
{
    if (mu_drbd_device_read(&setup->device).is_primary) {
        return FAIL(setup, "the node has become the primary; check \"muster status\"");
    }
    return mu_drbd_device_command(&setup->device, "detach", NULL);
}

/* The agent can be faster, when it starts or reloads. */
static bool
disk_attach(struct setup *setup)
{
    return !lacks_disk(setup) || mu_drbd_device_attach(&setup->device) || !lacks_disk(setup);
}

/* The new blocks hold no data, so the mirror keeps both of its copies. */
static bool
device_grow(struct setup *setup)
{
    return mu_drbd_device_command(&setup->device, "resize", "--assume-clean");
}

/* DRBD records the size of the disk, to find its metadata after the next enlargement. */
static bool
growth_finish(struct setup *setup)
{
    return mu_drbd_device_command(&setup->device, "check-resize", NULL) &&
           (!mu_drbd_device_read(&setup->device).is_primary ||
            MU_DRBD_RUN(&setup->device, "resize2fs",
                        mu_text_make(setup->arena, "/dev/drbd%s", setup->minor))) &&
           state_describe(setup);
}

/* No action needs the secret, and "inspect" precedes the choice of the minor and the port. */
static bool
task_read(struct setup *setup, const json_t *task)
{
    struct mu_drbd_params *params = &setup->device.params;
    const struct mu_drbd_settings settings = {.node = mu_field_text(task, "node"),
                                              .resource = mu_field_text(task, "resource"),
                                              .disk = mu_field_text(task, "disk"),
                                              .minor = mu_field_text_or(task, "minor", "0"),
                                              .port = mu_field_text_or(task, "port", "1"),
                                              .hosts = mu_field_text(task, "hosts"),
                                              .secret = "unused"};

    if (!mu_drbd_params_parse(setup->arena, &settings, params, &setup->device.error)) {
        return false;
    }
    setup->disk = params->disk;
    setup->minor = mu_text_make(setup->arena, "%d", params->minor);
    setup->host = mu_arena_strdup(setup->arena, mu_ip_format(&params->address).text);
    setup->peer_host = mu_arena_strdup(setup->arena, mu_ip_format(&params->peer_address).text);
    return params->peer || FAIL(setup, "the parameter hosts does not list this node");
}

static bool
task_run(struct setup *setup, json_t *task)
{
    static const struct row {
        const char *name;
        bool (*run)(struct setup *setup);
    } rows[] = {
        {"inspect", node_inspect},    {"probe", port_probe},
        {"describe", state_describe}, {"check-disk", disk_check},
        {"create", metadata_create},  {"skip-sync", synchronization_skip},
        {"detach", disk_detach},      {"attach", disk_attach},
        {"grow", device_grow},        {"finish-growth", growth_finish},
    };
    const struct row *row =
        MU_FIND(one, rows, MU_COUNT(rows), mu_field_text_equals(task, "action", one->name));
    bool is_done;
    int lock;

    if (!row) {
        return FAIL(setup, "invalid task; run \"muster version\" to compare the nodes");
    }
    if (!task_read(setup, task)) {
        return false;
    }
    /* The action of a killed command can still be running. The daemon limits this wait. */
    (void)mkdir(MU_DRBD_RUN_DIRECTORY, 0700);
    lock = open(mu_drbd_device_path(&setup->device, "setup"), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (lock < 0) {
        return FAIL(setup, "cannot write to %s: %s", MU_DRBD_RUN_DIRECTORY, strerror(errno));
    }
    (void)flock(lock, LOCK_EX);
    is_done = row->run(setup);
    (void)close(lock);
    return is_done;
}

int
main(int argc, char **argv)
{
    struct mu_arena arena;
    json_auto_t *task = argc == 1 ? json_loadf(stdin, 0, NULL) : NULL;
    json_auto_t *reply = json_object();
    struct setup setup = {.device.arena = &arena, .arena = &arena, .reply = reply};

    if (!task || setenv("LC_ALL", "C", 1) < 0) {
        (void)fprintf(stderr, "usage: %s <TASK (internal helper of \"muster mirror\")\n", argv[0]);
        return 2;
    }
    mu_arena_init(&arena, (size_t)64 << 20);
    if (!task_run(&setup, task)) {
        mu_field_set(reply, "error",
                     json_string(mu_text_clean(&arena, setup.device.error.text, MU_TEXT_LINE)));
    }
    mu_arena_done(&arena);
    return json_dumpfd(reply, STDOUT_FILENO, JSON_COMPACT) == 0 ? 0 : 1;
}
