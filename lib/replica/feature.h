/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_FEATURE_H
#define MU_REPLICA_FEATURE_H

/* Feature levels: the gates for rules and formats that all replicas must share.
 *
 * A release has one level. A gate is open once mu_state_level() has reached it; see
 * muster-protocol(7), FEATURE LEVELS. */

enum {
    /* The level that this version supports. */
    MU_FEATURE_LEVEL = 9,
    /* The level of release 0.2, the oldest partner in a mixed cluster. */
    MU_FEATURE_LEVEL_MIN = 7,
    /* A fencing records why it was needed. */
    MU_FEATURE_FENCE_CAUSE = 8,
    /* A minority can be forced to go on; conflicting configurations are kept. */
    MU_FEATURE_FORCE = 8,
    /* A change that has timed out is withdrawn. */
    MU_FEATURE_WITHDRAW = 8,
    /* A removed resource is presumed active only where it would have been probed, and a
     * missing agent refutes the presumption. */
    MU_FEATURE_PRESUMED_STOP = 8,
    /* After a change of agent the former one stops the resource, and the new one probes
     * before it starts. */
    MU_FEATURE_AGENT_CHANGE = 8,
    /* A node keeps its configuration when it gets another name. */
    MU_FEATURE_RENAME = 8,
    /* A HELLO can report that a lost node still answers on a link. */
    MU_FEATURE_LINKED_PEER = 8,
    /* A failure that a user reports raises the fail count. */
    MU_FEATURE_FAIL_COUNTS = 8,
    /* A promise records the nodes that are down. */
    MU_FEATURE_KEPT_DOWN = 8,
    /* A member can report incidents for the whole cluster. */
    MU_FEATURE_INCIDENTS = 8,
    /* A result counts only if the executor of the operation's node has sent it. */
    MU_FEATURE_EXECUTOR = 8,
    /* start-delay delays operations that do not recur, and extends their deadline. */
    MU_FEATURE_START_DELAY = 8,
    /* Job output travels over a direct connection. */
    MU_FEATURE_JOB_TRANSFER = 8,
    /* Job entries can have the members that job/job.h marks as options. */
    MU_FEATURE_JOB_OPTIONS = 8,
    /* A configuration cannot grow beyond MU_NODES_COUNT_MAX nodes. */
    MU_FEATURE_NODE_LIMIT = 8,
    /* A cleanup can name a removed resource. */
    MU_FEATURE_CLEANUP_REMOVED = 8,
    /* A cleanup keeps the history of what might run on an unclean node. */
    MU_FEATURE_UNCLEAN_HISTORY = 8,
    /* A fencing can end by the expiry of the target's lease. */
    MU_FEATURE_LEASE = 8,
    /* A node that shuts down accounts for the resources that have migrated to it. */
    MU_FEATURE_ARRIVAL = 8,
    /* Batches of job entries are appended to a journal file, and a step can hold several. */
    MU_FEATURE_JOB_JOURNAL = 8,
    /* The end of a run that was stored late keeps the time that its node reports. */
    MU_FEATURE_JOB_END_TIME = 8,
    /* The job table records a cluster update. */
    MU_FEATURE_UPDATE = 8,
    /* The state has remote nodes, and connections and bundles are run. */
    MU_FEATURE_REMOTE = 8,
    /* Members answer the node queries of a drill, and keep its results. */
    MU_FEATURE_DRILL = 8,
    /* With two voters, a state outranks a disk only by the epochs that it has promised. */
    MU_FEATURE_PAIR_PROMISE = 8,
    /* The stop of a removed resource does not lock it to a node that shuts down. */
    MU_FEATURE_REMOVED_LOCK = 8,
    /* The configuration records who wrote its entries, and agents' revisions are kept apart. */
    MU_FEATURE_WRITERS = 9,
    /* An executor can extend the deadline of an operation; a notification waits for a monitor. */
    MU_FEATURE_EXTEND = 9,
    /* A forced start uses the newest configuration that any node could not store. */
    MU_FEATURE_FALLBACK = 9,
    /* All nodes record displaced promoted roles, and demoted instances that must stop. */
    MU_FEATURE_DRAINED_ROLE = 9,
    /* A request to fence names its action, and is also carried out for a node that has left. */
    MU_FEATURE_FENCE_REQUEST = 9,
    /* A ticket change is committed to disk, and a ticket ends with its lease. */
    MU_FEATURE_TICKET_COMMIT = 9,
};

#endif /* MU_REPLICA_FEATURE_H */
