/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/drbd/device.h"

#include <errno.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "agents/drbd/policy.h"
#include "sys/atomic_file.h"
#include "sys/file_io.h"
#include "sys/spawn.h"

/* The kernel calls the handlers through drbdadm, which reads this directory. */
#define INCLUDE_FILE "/etc/drbd.d/muster.res"

/* drbdsetup of drbd-utils 9 only executes this program, which doubles the time of a command. */
#define DRBDSETUP_84 "/lib/drbd/drbdsetup-84"

enum { COMMAND_MS = 300000, OUTPUT_SIZE_MAX = 200, PROC_SIZE_MAX = 1 << 20 };

/* Returns null if the program fails. */
static const char *
output_read(struct mu_drbd_device *device, const char *const *argv)
{
    const bool is_direct = mu_text_equal(argv[0], "drbdsetup") && access(DRBDSETUP_84, X_OK) == 0;
    const struct mu_spawn spawn = {
        .path = is_direct ? DRBDSETUP_84 : NULL,
        .argv = argv,
        .options = {.stdin_fd = MU_SPAWN_NULL, .stderr_fd = STDOUT_FILENO}};
    struct mu_text_buffer output;
    int rc;

    mu_text_buffer_init(&output, device->arena);
    rc = mu_spawn_capture(&spawn, &(struct mu_spawn_limits){COMMAND_MS, OUTPUT_SIZE_MAX, true},
                          &output);
    if (rc != 0) {
        const char *cause =
            output.data ? mu_text_clean(device->arena, output.data, MU_TEXT_LINE) : "no output";

        mu_errbuf_set(&device->error, "\"%s %s\" failed: %s", argv[0], argv[1],
                      rc < 0 ? strerror(-rc) : cause);
        return NULL;
    }
    return output.data ? output.data : "";
}

bool
mu_drbd_device_run(struct mu_drbd_device *device, const char *const *argv)
{
    return output_read(device, argv) != NULL;
}

static const char *
minor_format(const struct mu_drbd_device *device)
{
    return mu_text_make(device->arena, "%d", device->params.minor);
}

static const char *
endpoint_format(const struct mu_drbd_device *device, const struct mu_ip *address)
{
    return mu_drbd_params_format_endpoint(device->arena, address, device->params.port, ':');
}

bool
mu_drbd_device_command(struct mu_drbd_device *device, const char *command, const char *option)
{
    return MU_DRBD_RUN(device, "drbdsetup", command, minor_format(device), option);
}

const char *
mu_drbd_device_path(const struct mu_drbd_device *device, const char *extension)
{
    return mu_text_make(device->arena, MU_DRBD_RUN_DIRECTORY "/%s.%s", device->params.resource,
                        extension);
}

const char *
mu_drbd_device_read_proc(void)
{
    static char text[PROC_SIZE_MAX];
    const ssize_t size = mu_file_read("/proc/drbd", 0, text, sizeof(text) - 1);

    text[size > 0 ? size : 0] = '\0';
    return text;
}

struct mu_drbd_state
mu_drbd_device_read(const struct mu_drbd_device *device)
{
    const bool is_own =
        device->params.resource && access(mu_drbd_device_path(device, "res"), F_OK) == 0;

    return mu_drbd_state_parse(is_own ? mu_drbd_device_read_proc() : "", device->params.minor);
}

bool
mu_drbd_device_load_module(struct mu_drbd_device *device)
{
    if (!*mu_drbd_device_read_proc() && !MU_DRBD_RUN(device, "modprobe", "drbd")) {
        mu_errbuf_set(&device->error, "%s; install kmod, and a kernel that has the module drbd",
                      mu_arena_strdup(device->arena, device->error.text));
        return false;
    }
    if (!mu_drbd_state_is_supported(mu_drbd_device_read_proc())) {
        mu_errbuf_set(&device->error, "the version of the kernel module drbd is not supported; "
                                      "use DRBD 8.4, or the agent ocf:linbit:drbd");
        return false;
    }
    return true;
}

static bool
file_write(struct mu_drbd_device *device, const char *path, const char *text)
{
    const struct mu_atomic_file file = {
        .directory_fd = AT_FDCWD, .name = path, .mode = 0600, .sync = MU_ATOMIC_FILE_SYNC_CONTENT};
    const int rc =
        mu_atomic_file_replace(&file, (struct mu_span){(const unsigned char *)text, strlen(text)});

    if (rc < 0) {
        mu_errbuf_set(&device->error, "cannot write %s: %s", path, strerror(-rc));
    }
    return rc == 0;
}

bool
mu_drbd_device_create(struct mu_drbd_device *device)
{
    const struct mu_drbd_params *params = &device->params;
    struct utsname host = {0};

    (void)uname(&host);
    (void)mkdir(MU_DRBD_RUN_DIRECTORY, 0700);
    /* The kernel refuses a minor that belongs to another resource. */
    return MU_DRBD_RUN(device, "drbdsetup", "new-resource", params->resource) &&
           MU_DRBD_RUN(device, "drbdsetup", "new-minor", params->resource, minor_format(device),
                       "0") &&
           file_write(device, mu_drbd_device_path(device, "res"),
                      mu_drbd_params_format_file(device->arena, params, host.nodename,
                                                 MU_DRBD_AGENT_PATH)) &&
           (access(INCLUDE_FILE, F_OK) == 0 ||
            file_write(device, INCLUDE_FILE, "include \"" MU_DRBD_RUN_DIRECTORY "/*.res\";\n"));
}

#define METADATA(device) minor_format(device), "v08", (device)->params.disk, "internal"

static const char *
metadata_command(struct mu_drbd_device *device, const char *command)
{
    return output_read(device, (const char *[]){"drbdmeta", METADATA(device), command, NULL});
}

/* The tenth field is 'is_peer_outdated', and an empty field keeps its value. */
static bool
stale_flag_erase(struct mu_drbd_device *device)
{
    const char *text = metadata_command(device, "get-gi");
    const struct mu_drbd_flags flags = mu_drbd_state_parse_flags(text ? text : "");

    return text &&
           (!mu_drbd_policy_is_flag_stale(&flags) ||
            MU_DRBD_RUN(device, "drbdmeta", "--force", METADATA(device), "set-gi", ":::::::::0"));
}

bool
mu_drbd_device_attach(struct mu_drbd_device *device)
{
    const char *disk = device->params.disk;

    if (mu_drbd_device_read(device).disk != MU_DRBD_DISKLESS) {
        return true;
    }
    /* The metadata is at the end of the disk. If the disk has grown, drbdmeta moves it there from
     * the position that drbdsetup has saved. */
    if (!metadata_command(device, "apply-al") &&
        !(metadata_command(device, "check-resize") && metadata_command(device, "apply-al"))) {
        return false;
    }
    if (!stale_flag_erase(device) ||
        !MU_DRBD_RUN(device, "drbdsetup", "attach", minor_format(device), disk, disk, "internal",
                     MU_DRBD_DISK_OPTIONS)) {
        return false;
    }
    (void)mu_drbd_device_command(device, "check-resize", NULL);
    return true;
}

bool
mu_drbd_device_connect(struct mu_drbd_device *device, bool discards)
{
    const struct mu_drbd_params *params = &device->params;

    return mu_drbd_device_read(device).link != MU_DRBD_STANDALONE ||
           MU_DRBD_RUN(device, "drbdsetup", "connect", params->resource,
                       endpoint_format(device, &params->address),
                       endpoint_format(device, &params->peer_address), MU_DRBD_NET_OPTIONS,
                       mu_text_make(device->arena, "--shared-secret=%s", params->secret),
                       discards ? "--discard-my-data" : NULL);
}

/* The resource file has the addresses that are in use, also when the parameters have changed. */
bool
mu_drbd_device_disconnect(struct mu_drbd_device *device)
{
    return mu_drbd_device_read(device).link == MU_DRBD_STANDALONE ||
           MU_DRBD_RUN(device, "drbdadm", "disconnect", "--force", device->params.resource);
}

bool
mu_drbd_device_remove(struct mu_drbd_device *device)
{
    if (mu_drbd_device_read(device).exists &&
        !MU_DRBD_RUN(device, "drbdsetup", "down", device->params.resource)) {
        return false;
    }
    (void)unlink(mu_drbd_device_path(device, "res"));
    (void)unlink(mu_drbd_device_path(device, "split"));
    return true;
}
