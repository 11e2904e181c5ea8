/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_MACHINE_H
#define MU_TOOLS_SETUP_MACHINE_H

/* Setup machine: configures a machine as a node, and rolls that back.
 *
 * Corosync's configuration and key, and whether its service and ours start at boot. Invariant:
 * after mu_setup_machine_undo() files and services are as they were when mu_setup_machine_inspect()
 * ran. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/attr.h"
#include "ring/ringconf.h"
#include "tools/common/cli/tool.h"

#define MU_SETUP_CONF "/etc/corosync/corosync.conf"
#define MU_SETUP_KEY "/etc/corosync/authkey"

enum {
    MU_SETUP_KEY_SIZE = 256,
    MU_SETUP_FILES_COUNT = 2,
    MU_SETUP_SERVICES_COUNT = 3, /* Corosync, its quorum device, musterd. */
};

struct mu_setup_file {
    const char *path;
    char *before; /* Null: there was none. */
    size_t size;
    bool is_written;
};

struct mu_setup_service {
    const char *name;
    bool was_enabled;
    bool was_active;
};

struct mu_setup_machine {
    struct mu_tool *tool;
    const char *name;                                 /* The host's, without its domain. */
    struct mu_setup_file files[MU_SETUP_FILES_COUNT]; /* Configuration, key. */
    struct mu_setup_service services[MU_SETUP_SERVICES_COUNT];
    struct mu_ringconf conf; /* Of corosync.conf; empty without one. */
    bool retires_state;      /* Set by the caller: the start is that of a new
                                node, so a leftover state must go. */
    bool is_retired;         /* The start has retired the state, */
    const char *retired;     /* to this directory; null: there was none. */
    bool is_started;         /* mu_setup_machine_start_services() has touched the services. */
};

/* Records the current files and services. Returns an exit code. */
MU_NODISCARD int mu_setup_machine_inspect(struct mu_tool *tool,
                                          struct mu_setup_machine *ret_machine);

/* Takes the key to be the file that 'conf' names. Returns an exit code. */
MU_NODISCARD int mu_setup_machine_read_authkey(struct mu_setup_machine *machine,
                                               const struct mu_ringconf *conf);

/* Returns the current corosync.conf, or null if there is none. */
const char *mu_setup_machine_corosync_conf(const struct mu_setup_machine *machine);

/* Returns whether there is a corosync.conf, and it is not the example of a package. */
bool mu_setup_machine_is_node(const struct mu_setup_machine *machine);

/* Fails with a message unless this machine is a node in 'conf'. Returns an exit code. */
MU_NODISCARD int mu_setup_machine_check_in_nodelist(const struct mu_setup_machine *machine,
                                                    const struct mu_ringconf *conf);

/* The address by which others reach this machine, or null. */
const char *mu_setup_machine_address(struct mu_tool *tool);

/* Whether 'address' is one of this machine; names are taken for it. */
bool mu_setup_machine_has_address(const char *address);

/* Whether this is a container, which may less than a machine. */
bool mu_setup_machine_is_container(void);

/* Writes both files; 'key' may be null. Returns an exit code. */
MU_NODISCARD int mu_setup_machine_write_config(struct mu_setup_machine *machine, const char *conf,
                                               const void *key, size_t key_size);

/* Returns the status of the local daemon, a new reference; null when there is
 * none, or it has no status yet. Prints nothing. */
json_t *mu_setup_machine_daemon_status(struct mu_tool *tool);

/* Waits until all nodes of corosync.conf are online. Returns those that are not
 * after 'wait_ms', with commas between them; "" for none. */
const char *mu_setup_machine_wait_nodes(const struct mu_setup_machine *machine, int64_t wait_ms);

/* Whether the daemon here is the node 'name' of a cluster that has quorum. */
bool mu_setup_machine_is_quorate(struct mu_tool *tool, const char *name);

/* Whether the daemon here knows any service. */
bool mu_setup_machine_has_resources(struct mu_tool *tool);

/* Reports what is missing for a quorum device. Returns an exit code. */
MU_NODISCARD int mu_setup_machine_check_qdevice(struct mu_tool *tool);

/* Enables the services, restarts them and waits until this machine is the node 'name' of a cluster
 * that has quorum; with a null name it does not wait. Returns an exit code. */
MU_NODISCARD int mu_setup_machine_start_services(struct mu_setup_machine *machine,
                                                 const char *name);

/* Puts back what was there before. */
void mu_setup_machine_undo(struct mu_setup_machine *machine);

/* Returns whether a signal was received; all changes are then rolled back. */
bool mu_setup_machine_is_interrupted(void);

/* As mu_setup_machine_run_program(), for a command that catches signals at no other time. */
int mu_setup_machine_run_interruptible(const char *const *argv);

/* Discards an earlier signal and ignores further ones, for steps that must be
 * completed. */
void mu_setup_machine_ignore_signals(void);

/* Runs a program, its output thrown away if 'is_quiet'. Returns its exit status,
 * or -1. */
int mu_setup_machine_run_program(const char *const *argv, bool is_quiet);

/* Runs "systemctl VERB UNIT" without output. Returns whether it succeeded. */
bool mu_setup_machine_systemctl(const char *verb, const char *unit);

#endif /* MU_TOOLS_SETUP_MACHINE_H */
