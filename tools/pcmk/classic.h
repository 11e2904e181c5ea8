/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_PCMK_CLASSIC_H
#define MU_TOOLS_PCMK_CLASSIC_H

/* Classic: the state of a cluster in the form that scripts of many years read.
 *
 * One tree is made of a snapshot; classic_write.c writes it as the text or XML
 * of crm_mon 2.1, which are frozen. A snapshot comes from the daemon or from a
 * file, and both look alike.
 *
 * It reads nothing, knows no clock and asks nobody.
 *
 * Invariant: instances are in the order of priority, of the configuration, then
 * of their numbers; what is no longer configured comes last. */

#include <jansson.h>
#include <stdbool.h>

#include "base/span.h"
#include "base/text.h"
#include "base/vec.h"
#include "doc/doc.h"
#include "sched/plan.h"
#include "show/tree.h"
#include "tools/pcmk/classic_page.h"

enum mu_classic_part { /* Sections; bits. */
                       MU_CLASSIC_STACK = 1 << 0,
                       MU_CLASSIC_DC = 1 << 1,
                       MU_CLASSIC_TIMES = 1 << 2,
                       MU_CLASSIC_COUNTS = 1 << 3,
                       MU_CLASSIC_OPTIONS = 1 << 4,
                       MU_CLASSIC_MAINTENANCE = 1 << 5,
                       MU_CLASSIC_NODES = 1 << 6,
                       MU_CLASSIC_RESOURCES = 1 << 7,
                       MU_CLASSIC_ATTRIBUTES = 1 << 8,
                       MU_CLASSIC_OPERATIONS = 1 << 9,
                       MU_CLASSIC_FAILCOUNTS = 1 << 10,
                       MU_CLASSIC_FAILURES = 1 << 11,
                       MU_CLASSIC_FENCING_FAILED = 1 << 12,
                       MU_CLASSIC_FENCING_PENDING = 1 << 13,
                       MU_CLASSIC_FENCING_DONE = 1 << 14,
                       MU_CLASSIC_TICKETS = 1 << 15,
                       MU_CLASSIC_BANS = 1 << 16,
                       MU_CLASSIC_SUMMARY = ((1 << 6) - 1) & ~MU_CLASSIC_OPTIONS,
                       MU_CLASSIC_FENCING = 7 << 12,
                       MU_CLASSIC_ALL = (1 << 17) - 1,
};

struct mu_classic_view {
    unsigned parts;         /* Bits of mu_classic_part. */
    bool is_by_node;        /* -n */
    bool has_inactive;      /* -r */
    bool has_timing;        /* -t */
    bool is_detailed;       /* -R */
    bool has_implicit;      /* -R: connections and other parts of bundles. */
    bool has_failure_details; /* -R: failed actions with their keys. */
    bool has_descriptions;  /* --show-description */
    bool hides_pending;     /* Roles instead of the operations in flight. */
    bool is_brief;          /* -b: how many of each agent, not which. */
    bool is_placeless;      /* Resources without the names of their nodes. */
    bool is_legacy_xml;     /* -X: <crm_mon> around all. */
    const char *ban_prefix; /* -L PREFIX, or null. */
    const char *only_node;  /* --node: a name or a tag, or null. */
    const char *only_item;  /* --resource: an id or a tag, or null. */
    const char *request;    /* The command line, for the XML. */
};

/* What neither snapshot nor plan tells. Texts may be null. */
struct mu_classic_origin {
    bool is_live;          /* From a daemon: "fencing" is meaningful. */
    const char *changed;   /* cib-last-written */
    const char *user;      /* update-user */
    const char *client;    /* update-client */
    const char *node;      /* update-origin */
    int64_t changed_ms;    /* The same as a time; 0: use 'changed'. */
    int64_t now_ms;        /* Time of the look. */
    const json_t *fencing; /* As in the status, or null. */
    struct mu_span xml;    /* All that was read. */
};

/* An operation that failed and has not been cleaned up. */
struct mu_classic_failure {
    const struct mu_status_op *op;
    const char *resource;
    uint32_t node;
    bool is_masked; /* A probe that found the agent missing: said with the
                       resource, not in the list. */
};

enum { /* The parts of a replica, in the order in which they are shown. */
       MU_CLASSIC_ADDRESS,
       MU_CLASSIC_CHILD,
       MU_CLASSIC_CONTAINER,
       MU_CLASSIC_CONNECTION,
       MU_CLASSIC_PARTS_COUNT,
};

struct mu_classic_replica {
    const struct mu_tree_item *bundle;
    unsigned number;
    const char *address;                                /* Or null. */
    struct mu_tree_item *parts[MU_CLASSIC_PARTS_COUNT]; /* Only the container is
                                                           never null. */
};

struct mu_classic {
    struct mu_arena *arena;
    const struct mu_snapshot *snapshot;
    const struct mu_plan *plan;
    struct mu_classic_origin origin;
    struct mu_tree tree;
    struct mu_index instances_index; /* Id or name to place in tree.instances. */
    uint32_t *online; /* Nodes that are, in the order in which histories are read. */
    uint32_t online_count;
    MU_VEC(struct mu_classic_failure) failures;
    MU_VEC(struct mu_classic_replica) replicas;
    MU_VEC(struct mu_pair) tags;            /* A tag and one id in it. */
    const char **descriptions;              /* By configured resource; may be null. */
    const struct mu_tree_item **containers; /* By node; null unless it is a guest. */
    uint32_t instances_count;
    uint32_t disabled_count;
    uint32_t blocked_count;
};

/* Makes the tree on 'arena'. It borrows 'snapshot', and copies tags and
 * descriptions from 'doc', the CIB that the snapshot was read from. */
void mu_classic_make(struct mu_classic *classic, struct mu_arena *arena,
                     const struct mu_snapshot *snapshot, const struct mu_doc *doc,
                     const struct mu_classic_origin *origin);

/* A step of that: finds the containers of guest nodes, and the replicas. */
void mu_classic_remote_arrange(struct mu_classic *classic);

/* Returns the id of the container if the item is a guest's connection, or null. */
const char *mu_classic_remote_container(const struct mu_classic *classic,
                                        const struct mu_tree_item *item);

/* Tells whether a node is the container of a bundle. */
bool mu_classic_remote_is_replica(const struct mu_classic *classic, uint32_t node);

/* Writes the sections of 'view' into the lists that are open on 'page'. */
void mu_classic_write(const struct mu_classic *classic,
                      const struct mu_classic_view *view, struct mu_classic_page *page);

/* Writes the notice that resource management is disabled, if it is. */
void mu_classic_write_maintenance(const struct mu_classic *classic,
                                  struct mu_classic_page *page);

/* Appends the tree as text. */
void mu_classic_text_write(const struct mu_classic *classic,
                           const struct mu_classic_view *view,
                           struct mu_text_buffer *text);

/* Appends one line for monitoring and returns its exit code: 0 or 1. */
int mu_classic_text_write_line(const struct mu_classic *classic,
                               struct mu_text_buffer *text);

/* Appends the tree as XML: one element per line, names and ids first. */
void mu_classic_xml_write(const struct mu_classic *classic,
                          const struct mu_classic_view *view,
                          struct mu_text_buffer *text);

/* Appends one item, with all in it, as it stands there. */
void mu_classic_xml_write_item(const struct mu_classic *classic,
                               const struct mu_tree_item *item,
                               unsigned depth, struct mu_text_buffer *text);

/* Tells whether a failure of an item, or of one in it, does not count: on-fail=ignore. */
bool mu_classic_is_failure_ignored(const struct mu_classic *classic,
                                   const struct mu_tree_item *item);

/* Tells whether all (else any) of an item is active. */
bool mu_classic_is_active(const struct mu_tree_item *item, bool is_all);

/* Returns an attribute of a node, transient or configured, or null. */
const char *mu_classic_attribute(const struct mu_classic *classic,
                                 uint32_t node, const char *name);

/* Returns "online", "standby", ...: the words behind the name of a node. */
const char *mu_classic_node_state(const struct mu_classic *classic,
                                  uint32_t node);

/* Returns "green", "yellow" or "red". */
const char *mu_classic_health(const struct mu_classic *classic, uint32_t node);

/* Returns what the configuration sets a cluster option to, or null. */
const char *mu_classic_property(const struct mu_classic *classic,
                                const char *name);

/* Returns the feature set that a node reports; null unless it is a cluster node
 * that is online. */
const char *mu_classic_feature_set(const struct mu_classic *classic,
                                   uint32_t node);

/* Returns the word for an operation in flight: "Starting", ...; null for
 * null. */
const char *mu_classic_words_pending(const char *task);

/* Returns " (A, B)" for the flags that are not null, or "". */
const char *mu_classic_words_flags(struct mu_arena *arena, const char *const *flags,
                                   size_t count);

/* Returns a time as 2026-11-22 09:33:20Z. */
const char *mu_classic_words_utc(struct mu_arena *arena, int64_t wall_ms);

/* Returns a time as ctime() writes it, in the local time zone. */
const char *mu_classic_words_time(struct mu_arena *arena, int64_t wall_ms);

/* Returns the primitive that a history of this id belongs to, or null; of an
 * anonymous clone, the first instance. */
const struct mu_tree_item *mu_classic_find(const struct mu_classic *classic,
                                           const char *id);

/* Returns the histories of a node in the order of the CIB, ended by null. */
const struct mu_status_resource *const *
mu_classic_histories(const struct mu_classic *classic, uint32_t node);

/* Tells whether an item, or one in it, is active on a node. */
bool mu_classic_runs_on(const struct mu_tree_item *item, uint32_t node);

/* Nodes that only an old status of remote nodes knows do not count. */
bool mu_classic_has_node(const struct mu_classic *classic, uint32_t node);
unsigned mu_classic_nodes_count(const struct mu_classic *classic);

/* Returns a probe that found the resource unusable on the node (NONE: on any),
 * or null. */
const struct mu_status_op *
mu_classic_failed_probe(const struct mu_classic *classic, const char *resource,
                        uint32_t node);

/* Fail count of a resource on a node, 0 when there is none, and when it failed
 * last (0: not known). */
int32_t mu_classic_fail_count(const struct mu_classic *classic, uint32_t node,
                              const char *resource, int64_t *ret_last_ms);

/* Returns migration-threshold of the resource, 1000000 when it is not set. */
int32_t mu_classic_threshold(const struct mu_classic *classic,
                             const char *resource);

/* The attributes of a node that are worth showing, sorted by name, on the
 * arena. */
const char *const *mu_classic_facts_names(const struct mu_classic *classic,
                                          uint32_t node, size_t *ret_count);

/* What the attribute 'name' should be when the ping resource on the node that
 * sets it reaches all its hosts; -1 when none sets it. */
int32_t mu_classic_facts_ping_expected(const struct mu_classic *classic,
                                       uint32_t node, const char *name);

/* Returns "failed", "successful" or "pending", or null when it is neither, for
 * an entry of "fencing"; and when it ended. */
const char *mu_classic_facts_fence_state(const json_t *fence);
int64_t mu_classic_facts_fence_time(const json_t *fence);

/* Appends the entries of the resource list, without its heading. */
void mu_classic_resources_write(const struct mu_classic *classic,
                                const struct mu_classic_view *view,
                                struct mu_text_buffer *text);

/* One line for a primitive, without what stands around it. */
void mu_classic_resources_write_state(const struct mu_classic *classic,
                                      const struct mu_tree_item *item,
                                      bool has_places,
                                      struct mu_text_buffer *text);

/* Tells whether a history has any operation that is listed: probes that found
 * nothing are not. */
bool mu_classic_history_is_shown(const struct mu_status_resource *resource);

/* Reads the options of crm_mon, or the words of crm's status, into 'view'. */
struct mu_classic_call {
    struct mu_classic_view view;
    MU_VEC(struct mu_pair) choices; /* "include" or "exclude", and the sections. */
    bool is_xml;
    bool is_html;
    bool is_line; /* -s */
    bool is_quiet;
    bool is_parsed; /* The options were all known, so the format is. */
    bool is_help;
    bool is_version;
    bool is_repeated;    /* Neither -1 nor a form that implies it. */
    bool is_kept;        /* -d: 'output' is renewed by a process of its own. */
    int64_t interval_ms; /* How often. */
    bool has_cgi_head;    /* HTML for a web server to pass on. */
    const char *title;    /* Of the HTML page, or null. */
    const char *style;    /* Address of its style sheet, or null. */
    const char *output;  /* --output-to, or null. */
    const char *pid_file; /* Of that process, or null. */
    const char *observer; /* -E: a program to be run for events; or null. */
    const char *trouble; /* Why the options make no sense, or null. */
};

/* 'argv' without the program's name. */
void mu_classic_options_read(struct mu_arena *arena, int argc,
                             const char *const *argv,
                             struct mu_classic_call *call);

/* The same for the words of crm's status. */
void mu_classic_options_read_words(struct mu_arena *arena, int argc,
                                   const char *const *argv,
                                   struct mu_classic_call *call);

#endif /* MU_TOOLS_PCMK_CLASSIC_H */
