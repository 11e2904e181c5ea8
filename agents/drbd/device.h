/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_DRBD_DEVICE_H
#define MU_AGENTS_DRBD_DEVICE_H

/* Device: operates one DRBD resource with drbdsetup and drbdmeta. It decides nothing.
 *
 * A function that returns false has set 'error'. Each step can be repeated.
 *
 * Invariant: a minor counts as this resource only while the generated resource file exists, so
 * the device of another resource is never touched. */

#include "agents/drbd/params.h"
#include "agents/drbd/state.h"

struct mu_drbd_device {
    struct mu_arena *arena;
    struct mu_drbd_params params;
    struct mu_errbuf error;
};

/* Runs a program from PATH, for at most five minutes. */
bool mu_drbd_device_run(struct mu_drbd_device *device, const char *const *argv);
#define MU_DRBD_RUN(device, ...) mu_drbd_device_run(device, (const char *[]){__VA_ARGS__, NULL})

/* Runs "drbdsetup COMMAND MINOR [OPTION]". */
bool mu_drbd_device_command(struct mu_drbd_device *device, const char *command, const char *option);

/* Returns the path of the resource's file with this extension in MU_DRBD_RUN_DIRECTORY. */
const char *mu_drbd_device_path(const struct mu_drbd_device *device, const char *extension);

/* Returns the text of /proc/drbd, valid until the next call; empty without the module. */
const char *mu_drbd_device_read_proc(void);

/* Starts no process. */
struct mu_drbd_state mu_drbd_device_read(const struct mu_drbd_device *device);

/* Loads the module, and checks its version. It needs no parameters. */
bool mu_drbd_device_load_module(struct mu_drbd_device *device);

/* Creates the resource, its minor and its resource file, without a disk or a connection. */
bool mu_drbd_device_create(struct mu_drbd_device *device);

bool mu_drbd_device_attach(struct mu_drbd_device *device);

/* With 'discards', this node loses its changes if the copies have diverged. */
bool mu_drbd_device_connect(struct mu_drbd_device *device, bool discards);

bool mu_drbd_device_disconnect(struct mu_drbd_device *device);

/* Removes the resource from the kernel, and its resource file. */
bool mu_drbd_device_remove(struct mu_drbd_device *device);

#endif /* MU_AGENTS_DRBD_DEVICE_H */
