/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REPLICA_FEATURE_H
#define MU_REPLICA_FEATURE_H

/* Feature levels: the gates for rules and formats that all replicas must share.
 *
 * A release has one level. A gate is open once mu_state_level() has reached it; see
 * muster-protocol(7), FEATURE LEVELS. */

enum {
    /* The level that this version supports. */
    MU_FEATURE_LEVEL = 10,
    /* The level of release 0.3, the oldest partner in a mixed cluster. */
    MU_FEATURE_LEVEL_MIN = 8,
    /* The rules of release 0.3. This gate is open in every live cluster. It is closed only in
     * what 0.3 recorded beside a member of 0.2, which must replay to the recorded digests, so
     * only lib/replica tests it. */
    MU_FEATURE_RULES_0_3 = 8,
    /* The configuration records who wrote its entries, and agents' revisions are kept apart. */
    MU_FEATURE_WRITERS = 9,
    /* The table of writers distinguishes the entries of scripts from those of agents. */
    MU_FEATURE_SCRIPT_WRITERS = 10,
    /* The job table records procedures, and an update has the extensions of job/update.h. */
    MU_FEATURE_PROCEDURE = 9,
    /* The job table records the drains that the cluster directs. */
    MU_FEATURE_DIRECTED_DRAIN = 10,
    /* The edit of a live drill applies only until the drill takes its next step. */
    MU_FEATURE_DRILL_BASE = 10,
    /* The safety check awaits the probes of a resource that some nodes do not probe. */
    MU_FEATURE_PARTIAL_PROBES = 9,
    /* An executor can extend the deadline of an operation; a notification waits for a monitor. */
    MU_FEATURE_EXTEND = 9,
    /* A forced start uses the newest configuration that any node could not store. */
    MU_FEATURE_FALLBACK = 9,
    /* The numbers of job runs stay below 2^53 after a forced start. */
    MU_FEATURE_RUN_NUMBERS = 9,
    /* A removed resource that is only presumed active stays so after a cleanup. Its stop replaces
     * no probe if it is configured again. */
    MU_FEATURE_KEEP_PRESUMED = 9,
    /* The target of a live migration keeps the stop of a removed resource on record. */
    MU_FEATURE_KEEP_TARGET = 9,
    /* The former agent of a resource is tracked until it has stopped; see former_agent.h. */
    MU_FEATURE_FORMER_AGENT = 9,
    /* A remote node that only a conflicting configuration names is unclean. */
    MU_FEATURE_STRAY_REMOTE = 9,
    /* A removed or blocked connection starts until its node is empty, and the halves of a split
     * pause before they take a connection back. */
    MU_FEATURE_RECONNECT = 9,
    /* A remote node that was removed is known to be empty when it is added again. */
    MU_FEATURE_RETURNING_REMOTE = 10,
    /* A connection whose ID another primitive takes is tracked until its node is down. */
    MU_FEATURE_REPLACED_CONNECTION = 10,
    /* The state records that a remote node has shut down cleanly. */
    MU_FEATURE_REMOTE_SHUTDOWN = 9,
    /* All nodes record displaced promoted roles, and demoted instances that must stop. */
    MU_FEATURE_DRAINED_ROLE = 9,
    /* The reasons of failures are codes with arguments; see replica/reason.h. */
    MU_FEATURE_REASON_CODES = 9,
    /* A request to fence names its action, and is also carried out for a node that has left. */
    MU_FEATURE_FENCE_REQUEST = 9,
    /* A fencing records its requester, who can set a delay, or request an unfencing. */
    MU_FEATURE_FENCE_CLIENT = 9,
    /* The targets of a Linux-HA plugin follow from its own parameters. */
    MU_FEATURE_FENCE_PLUGINS = 9,
    /* Transient attributes have options; see model/attribute_mark.h. */
    MU_FEATURE_ATTRIBUTE_OPTIONS = 9,
    /* A node whose daemon is too old to join is awaited instead of fenced. */
    MU_FEATURE_AWAIT_OUTDATED = 9,
    /* The state records the attribute values that restricted users have set. */
    MU_FEATURE_USER_VALUES = 9,
    /* The state records that a node is down only on a user's word. */
    MU_FEATURE_CONFIRMED_OFF = 9,
    /* A ticket change is committed to disk, and a ticket ends with its lease. */
    MU_FEATURE_TICKET_COMMIT = 9,
    /* The disk records the configuration with which a missing voter can regain quorum. */
    MU_FEATURE_SUPERSEDED_INDEX = 9,
    /* A state that has missed a membership awaits the probes of nodes that have rebooted. */
    MU_FEATURE_MISSED_BOOT = 9,
    /* A monitor of the Stopped role takes a missing agent for "not running". */
    MU_FEATURE_STOPPED_MONITOR = 9,
    /* Nodes report the links of their addresses, and the scheduler obeys them. */
    MU_FEATURE_LINKS = 9,
    /* Resources can have health checks. */
    MU_FEATURE_HEALTH_CHECK = 9,
    /* Repeated failures are recorded, and retried with a back-off. */
    MU_FEATURE_CRASH_LOOP = 9,
    /* A stateless resource needs neither quorum nor fencing. */
    MU_FEATURE_STATELESS = 9,
    /* Probes of remote nodes are planned and recorded as sets of nodes, and all probes yield to
     * other operations. */
    MU_FEATURE_PROBE_SETS = 9,
    /* The state records the machine of each node. */
    MU_FEATURE_MACHINE_ID = 9,
    /* Jobs have the extensions of job/job.h: several nodes, maps, and filters. */
    MU_FEATURE_JOB_EXTENSIONS = 9,

    /* Beside a member with a reduced model, all replicas validate a change against such a model. */
    MU_FEATURE_REDUCED_BASE = 10,
    /* A failed stop blocks a resource that has never run, and fences no node; see unproven.h. */
    MU_FEATURE_UNPROVEN = 10,
    /* A probe does not replace the presumption that another agent runs a removed resource. */
    MU_FEATURE_LATE_PROBE = 10,
    /* Property sets with a rule apply to the replica, as they do to the scheduler. */
    MU_FEATURE_OPTION_RULES = 10,
    /* A member answers the node query COPY. */
    MU_FEATURE_COPY = 10,
    /* No member asks regexec() for unsafe submatches; see model/pattern.h. */
    MU_FEATURE_SAFE_SUBMATCHES = 10,
    /* Timers follow the token timeout, and stalled or cut-off nodes are awaited; see grace.h. */
    MU_FEATURE_PAUSE = 10,
    /* Repaired starts and occasional crashes do not add up to a crash loop. */
    MU_FEATURE_SEPARATE_CAUSES = 10,
    /* A node leaves in order while an unmanaged service keeps its volume. */
    MU_FEATURE_VOLUMES = 10,
    /* A lost remote node does not delay a resource that is banned from it. */
    MU_FEATURE_REMOTE_BANS = 10,
    /* The head start in a split of two nodes covers a slow fence device. */
    MU_FEATURE_SLOW_DEVICE = 10,
    /* The loss of quorum also cancels a fence agent that a lease has overtaken. */
    MU_FEATURE_OVERTAKEN_QUORUM = 10,
    /* A promise can be tentative; see node/reservation.h. */
    MU_FEATURE_RESERVATION = 10,
    /* A wide job fails if a limit has killed a process on any of its nodes. */
    MU_FEATURE_WIDE_LIMITS = 10,
    /* Down voters are doubted while quorum rests on nodes without a daemon; see doubt.h. */
    MU_FEATURE_SILENT_QUORUM = 10,
    /* Two nodes merge with the state of the one that has fenced the other. */
    MU_FEATURE_SPLIT_WINNER = 10,
    /* No live migration begins in a partition that is frozen for lack of quorum. */
    MU_FEATURE_FROZEN_MIGRATION = 10,
    /* A stop without an agent fails after an operation that only an active resource gets. */
    MU_FEATURE_LOST_AGENT = 10,
    /* EXTEND also postpones the deadline of a fencing attempt. */
    MU_FEATURE_DEFERRED_FENCING = 10,
    /* Two nodes that merge during the fence delay do not fence each other. */
    MU_FEATURE_RETURN_IN_DELAY = 10,
    /* One of two nodes gets a head start if their configured delays are equal, and one count
     * of the priorities decides both the head start and priority-fencing-delay. */
    MU_FEATURE_EQUAL_DELAYS = 10,
    /* A failed fencing is retried as soon as a fence device has been changed. */
    MU_FEATURE_REPAIRED_DEVICE = 10,
    /* A confirmation that lets a half store changes starts a generation; see doubt.h. */
    MU_FEATURE_CONFIRMED_HALF = 10,
    /* A remote node that reports a newer connection is taken over, and does not count as down. */
    MU_FEATURE_REMOTE_IN_USE = 10,
    /* The result of a connection's stop is never taken for that of another connection's start. */
    MU_FEATURE_CONNECTION_STOP = 10,
    /* A second forced start does not reuse the numbers of job runs. */
    MU_FEATURE_EPOCH_CARRY = 10,
    /* Without fencing, lost nodes do not hold up the recovery of a guest. */
    MU_FEATURE_UNFENCED_GUEST = 10,
    /* A remote node must be probed for a removed resource that is added again. */
    MU_FEATURE_READDED_PROBE = 10,
    /* maintenance=false does not exempt a resource from maintenance-mode, as in the scheduler. */
    MU_FEATURE_MAINTENANCE_MODE = 10,
    /* A former agent probes the target of an interrupted live migration again. */
    MU_FEATURE_TARGET_REPROBE = 10,
    /* An instance that a change of its clone has removed or renamed is tracked until it stops. */
    MU_FEATURE_NUMBERED_HISTORY = 10,
    /* A guest is not down while a possible host awaits the probe of its container. The parts of a
     * bundle need a probe on remote and guest nodes too. */
    MU_FEATURE_UNPROBED_HOST = 10,
    /* A host without quorum stops an unreachable guest, to leave or to obey no-quorum-policy. */
    MU_FEATURE_LEAVING_HOST = 10,
    /* A guest that is given another container keeps the former one until it is down. */
    MU_FEATURE_FORMER_CONTAINER = 10,
    /* A removed guest that is down keeps the name of its container. */
    MU_FEATURE_KEPT_CONTAINER = 10,
    /* A shutdown leaves no connection behind, but can leave an unmanaged removed resource. */
    MU_FEATURE_LEFT_BEHIND = 10,
    /* The limits of a clone are read from the clone, as in the scheduler. */
    MU_FEATURE_CLONE_LIMITS = 10,
    /* Limited discovery does not make an active resource count as stopped. */
    MU_FEATURE_UNDISCOVERED = 10,
    /* An instance that no planned probe would find is probed by its record; see hidden.h. */
    MU_FEATURE_HIDDEN = 10,
    /* A time in the attribute "terminate" also fences a node that has left. */
    MU_FEATURE_TERMINATE_TIME = 10,
    /* A connection does not wait for an action that waits for its node; see early_connection.h. */
    MU_FEATURE_EARLY_CONNECTION = 10,
    /* The target of a live migration is probed again if its arrival never ran and has no record. */
    MU_FEATURE_LOST_ARRIVAL = 10,
    /* A remote node is not given up while every member waits for its own fencing. */
    MU_FEATURE_CONDEMNED_MEMBERS = 10,
    /* With multiple-active=stop_only, a mark keeps the resource stopped. */
    MU_FEATURE_STOP_ONLY = 10,
    /* A monitor that refutes a presumption adds nothing to the fail count. */
    MU_FEATURE_REFUTED_PRESUMPTION = 10,
    /* Each node reports the progress of "cluster destroy --all"; see tools/setup/destroy_group.h.
     */
    MU_FEATURE_DESTROY_GROUP = 10,
    /* A removed remote node is checked again if an outdated partition might have used it. */
    MU_FEATURE_MISSED_REMOVAL = 10,
    /* After a former agent's stop has failed, that agent probes again; see former_agent.h. */
    MU_FEATURE_FORMER_STOP = 10,
    /* A live migration that fails without its remote source lasts until the source reports. */
    MU_FEATURE_ABANDONED_MIGRATION = 10,
    /* A removed resource is presumed active on a node whose fencing was requested, too. */
    MU_FEATURE_REMOVAL_IN_FENCING = 10,
    /* A guest's connection does not fail while the host of its container is unclean. */
    MU_FEATURE_LOST_HOST = 10,
    /* Disabling fencing cancels the fencing of a node that was reachable, and readmits the node. */
    MU_FEATURE_READMISSION = 10,
    /* A probe that replaces a presumption does not release the stop that was planned for it. */
    MU_FEATURE_NEEDLESS_STOP = 10,
    /* A majority that was cut off waits for the daemon of a node that has most of the votes. */
    MU_FEATURE_BORROWED_QUORUM = 10,
    /* A failed stop outlasts a rejoin if no probe could find what it has left. */
    MU_FEATURE_UNVERIFIABLE_STOP = 10,
    /* A node does not leave while another one probes a resource that can migrate. */
    MU_FEATURE_UNREPORTED_MIGRATION = 10,
    /* A node that is down is not reachable, even before a view has removed it. */
    MU_FEATURE_DOWN_MEMBER = 10,
    /* What can migrate is probed again if a node ends before it has reported on it. */
    MU_FEATURE_UNREPORTED_SOURCE = 10,
};

#endif /* MU_REPLICA_FEATURE_H */
