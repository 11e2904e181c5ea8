/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_GUARD_NODE_PRIVATE_H
#define MU_DAEMON_GUARD_NODE_PRIVATE_H

/* The state of the node's guard, for node*.c only. */

#include "daemon/guard/disk.h"
#include "daemon/guard/notes.h"
#include "daemon/guard/process.h"
#include "daemon/guard/server.h"
#include "daemon/guard/udp.h"
#include "daemon/guard/watchdog.h"

enum mu_guardd_phase {
    MU_GUARDD_RUNNING,
    MU_GUARDD_EXITING,
    MU_GUARDD_RESETTING,
};

/* The execution of a new release (node.c). */
struct mu_guardd_reload {
    struct mu_guardd_worker worker; /* Runs the program once, as a check. */
    char program[MU_GUARDD_PATH_SIZE];
    char **argv;
    int status; /* Of the check. */
    bool is_due;
};

struct mu_guardd_node {
    struct mu_guard *guard;
    enum mu_guardd_phase phase;
    struct mu_guardd_process process;
    struct mu_guardd_memory *memory;
    struct mu_guardd_file record;
    bool is_restoring;  /* The record is being written again, without a STORE effect. */
    bool is_store_lost; /* A STORE came meanwhile; it fails, and the guard repeats it. */
    struct mu_guardd_watchdog watchdog;
    struct mu_guardd_notes notes;
    struct mu_guardd_reload reload;
    struct mu_disks *disks;
    bool is_leaving;
    bool is_testing; /* From the request to the end of a watchdog test. */

    struct mu_instant port_due; /* When the UDP port is tried again. */
    char port_fault[MU_GUARD_TEXT_SIZE];
    struct mu_guardd_udp udp;

    struct mu_arena scratch; /* One order or report. */
    bool has_report;         /* musterd has not got the newest report. */
    uint64_t status_id;      /* A digest of the status last sent to systemd. */
    struct mu_guard_report report;

    /* These are large, and mostly unused. */
    struct mu_guard_order order;
    struct mu_guardd_server server;
};

/* node_effect.c. Sets the time of 'event', and steps the guard with it and with the answers to
 * its effects. */
void mu_guardd_node_step(struct mu_guardd_node *node, struct mu_guard_event *event);
void mu_guardd_node_boot(struct mu_guardd_node *node, struct mu_span record);

/* node_control.c */
void mu_guardd_node_receive(struct mu_guardd_node *node, int client);
void mu_guardd_node_publish_status(struct mu_guardd_node *node);
/* 'refusal' is null if the test has started. */
void mu_guardd_node_answer_test(struct mu_guardd_node *node, const char *refusal);

#endif /* MU_DAEMON_GUARD_NODE_PRIVATE_H */
