/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_DRILL_INVENTORY_H
#define MU_DAEMON_DRILL_INVENTORY_H

/* Inventory: finds what a resource needs on this node, and examines it. drill/evaluate.h
 * describes the result.
 *
 * This code runs only in muster-inventory, where any call may block.
 *
 * Invariant: it writes no file, opens no device and binds no port. Only the agent's validate-all
 * can have an effect, and that is never run beside an active instance. */

#include <sys/types.h>

#include "base/digest.h"
#include "base/text.h"
#include "drill/evaluate.h"
#include "drill/json.h"
#include "sys/agent.h"
#include "sys/spawn.h"

/* A file or directory whose references are still to be followed. */
struct mu_inventory_pending {
    json_t *subject;
    const char *base; /* The directory of relative includes, or null: that of the file. */
};

/* A resolved path that might have data. */
struct mu_inventory_place {
    const char *path;
    enum mu_drill_use use;
};

struct mu_inventory {
    struct mu_arena *arena;
    json_t *task;
    json_t *subjects;
    const char *origin; /* The file whose references are being added, or null. */
    const char *base;   /* Its directory of relative includes. */
    MU_VEC(struct mu_inventory_pending) pending;
    MU_VEC(struct mu_inventory_place) places;
    MU_VEC(const char *) served;       /* The directories that a web server serves. */
    MU_VEC(const char *) certificates; /* The paths that are still to be examined. */
    MU_VEC(struct mu_digest) keys;     /* Identifies each private key that was found. */
    json_t *unit;                      /* The properties of the resource's unit, or null. */
    MU_VEC(pid_t) pids;                /* Processes of the resource. */
    json_t *runtime;       /* By directory in /run: whether the start might create it. */
    const char *hosts;     /* The names in /etc/hosts; null: not read yet. */
    bool is_advisory;      /* Subjects are being added as "advisory"; see drill/evaluate.h. */
    int64_t scanned_ms;    /* The time that the scans of local data have taken. */
    bool has_dynamic_user; /* systemd creates the user when the unit starts. */
    bool has_socket_unit;  /* systemd listens for the service while it is stopped. */
    bool needs_automount;  /* A path was skipped, because an access would mount it. */
};

/* inventory.c */

/* Adds a subject. Returns null if it is already known, or if there are too many. */
json_t *mu_inventory_add_subject(struct mu_inventory *inventory, const char *check,
                                 const char *name, enum mu_drill_need need);
/* Records a subject that cannot be tested. */
void mu_inventory_add_skipped(struct mu_inventory *inventory, const char *check, const char *name,
                              const char *cause);
/* Opens a regular file for reading, and nothing else. Returns the descriptor, or -1. */
int mu_inventory_open_file(const char *path);
/* Returns the content of a regular file, or null if it is unreadable or exceeds 1 MiB. */
char *mu_inventory_read_file(struct mu_inventory *inventory, const char *path, size_t *ret_size);
/* The same for a file of the drill's own choice in /proc or /sys. */
char *mu_inventory_read_kernel_file(struct mu_inventory *inventory, const char *path);
/* Runs a program, and returns as mu_spawn_capture(). '*ret_output' is never null. */
int mu_inventory_run_program(struct mu_inventory *inventory, struct mu_spawn spawn,
                             char **ret_output);
/* Stores the end of a program's output, without secrets. */
void mu_inventory_set_detail(struct mu_inventory *inventory, json_t *subject, const char *output);
/* Returns the canonical path, or null if it does not exist. */
const char *mu_inventory_resolve_path(struct mu_inventory *inventory, const char *path);
/* Returns whether 'path' is in a directory that moves with the resource. */
bool mu_inventory_is_provided(struct mu_inventory *inventory, const char *path);

/* inventory_data.c */

/* On the active node of a protected service, these three note where it might keep data. */
void mu_inventory_record_data(struct mu_inventory *inventory, const char *path,
                              enum mu_drill_use use);
/* 'link' is in /proc/PID/fd, and leads to 'path'. */
void mu_inventory_record_open_file(struct mu_inventory *inventory, const char *link,
                                   const char *path);
void mu_inventory_record_unit_data(struct mu_inventory *inventory, const char *unit,
                                   const json_t *properties);
/* Adds each of those places as local data or as a network file system. */
void mu_inventory_add_recorded_data(struct mu_inventory *inventory);
void mu_inventory_add_data(struct mu_inventory *inventory, const char *path, enum mu_drill_use use);
/* Adds the network file system of 'path'. Returns false if the path is local, which is a fault with
 * 'is_wanted'. */
bool mu_inventory_add_share(struct mu_inventory *inventory, const char *path, bool is_wanted);

/* inventory_link.c */

/* Adds the files in /etc to which the served directories have links. */
void mu_inventory_add_linked_settings(struct mu_inventory *inventory);

/* inventory_tls.c */

/* Notes the certificate and the private key in 'text', the content of 'path'. */
void mu_inventory_record_pem(struct mu_inventory *inventory, const char *path, char *text);
/* Requires that all files have been added, because any of them can have the key. */
void mu_inventory_add_certificates(struct mu_inventory *inventory);

/* inventory_syntax.c */

/* Must be the last step, because the process sees only read-only file systems afterwards. */
void mu_inventory_add_syntax_test(struct mu_inventory *inventory);

/* inventory_file.c */

/* 'pattern' is an extended shell pattern, in which a wildcard also matches slashes. */
bool mu_inventory_matches(const char *path, const char *pattern);
void mu_inventory_set_digest(json_t *subject, const char *field, struct mu_digest digest);
/* Extends 'digest' by 'data', apart from the name of this node. */
struct mu_digest mu_inventory_hash_without_node(const struct mu_inventory *inventory,
                                                struct mu_digest digest, const char *data,
                                                size_t size);
/* Adds a path as what it appears to be; for a log file, that is its directory. */
void mu_inventory_add_path(struct mu_inventory *inventory, const char *path,
                           enum mu_drill_need need);
/* Adds each absolute path in 'text'. */
void mu_inventory_add_paths(struct mu_inventory *inventory, const char *text,
                            enum mu_drill_need need);
/* Adds a file or directory. A configuration file's content is compared. */
json_t *mu_inventory_add_file(struct mu_inventory *inventory, const char *path,
                              enum mu_drill_need need, bool is_configuration);
/* Adds a program, which may be a name in PATH. */
void mu_inventory_add_program(struct mu_inventory *inventory, const char *name,
                              enum mu_drill_need need);
/* Adds what the files that were added so far refer to. */
void mu_inventory_add_referenced(struct mu_inventory *inventory);

/* inventory_host.c */

/* 'check' is "user" or "group". */
void mu_inventory_add_account(struct mu_inventory *inventory, const char *check, const char *name,
                              enum mu_drill_need need);
void mu_inventory_add_device(struct mu_inventory *inventory, const char *path,
                             enum mu_drill_need need);
void mu_inventory_add_interface(struct mu_inventory *inventory, const char *name);
/* Adds a floating IP address and, if 'nic' is empty, the interface of its subnet. */
void mu_inventory_add_address(struct mu_inventory *inventory, const char *text, const char *nic);
/* Records 'path' as untested if an access would trigger an automount. Returns whether it would. */
bool mu_inventory_skip_automount(struct mu_inventory *inventory, const char *check,
                                 const char *path);
/* Adds what the agent Filesystem needs with 'params'. */
void mu_inventory_add_mount(struct mu_inventory *inventory, const json_t *params);

/* inventory_process.c */

/* Adds the ports, users, programs and plugins of the resource's running processes. */
void mu_inventory_add_processes(struct mu_inventory *inventory);
/* Adds a port of the active node, such as "tcp/0.0.0.0:80". */
void mu_inventory_add_port(struct mu_inventory *inventory, const char *name);

/* inventory_system.c */

void mu_inventory_add_locale(struct mu_inventory *inventory, const char *name,
                             enum mu_drill_need need);
/* On the active node, adds the host that 'word' refers to, if /etc/hosts lists it. */
void mu_inventory_add_if_in_hosts(struct mu_inventory *inventory, const char *word);
/* Resolves a host name that the active node has found. */
void mu_inventory_add_host(struct mu_inventory *inventory, const char *name);
/* Adds the permission to bind foreign addresses, if this node or the active node has it. */
void mu_inventory_add_nonlocal_bind(struct mu_inventory *inventory, bool is_wanted);
/* Records the directories in /run that 'text' names. Unless the text is from a configuration
 * file, the start might create them. */
void mu_inventory_record_run_dirs(struct mu_inventory *inventory, const char *text);
/* Adds the directory in /run of a Unix socket, if only configuration files name it. */
void mu_inventory_add_socket_directory(struct mu_inventory *inventory, const char *path);

/* inventory_agent.c, inventory_script.c and inventory_unit.c */

struct mu_agent_host mu_inventory_read_host(const json_t *task);
void mu_inventory_add_agent(struct mu_inventory *inventory);
void mu_inventory_add_script_paths(struct mu_inventory *inventory, const char *path);
void mu_inventory_add_unit(struct mu_inventory *inventory);
/* Returns the properties of a unit as a new object, or null if systemd does not respond. A repeated
 * property has one line for each value. Values can be secret, and need not be UTF-8. */
json_t *mu_inventory_read_unit(struct mu_inventory *inventory, const char *name);

/* protect.c, which is no part of a drill and does change the node */

/* Runs the "step" of the task, and returns the reply as a new reference. */
json_t *mu_inventory_run_protect_step(struct mu_inventory *inventory);

#endif /* MU_DAEMON_DRILL_INVENTORY_H */
