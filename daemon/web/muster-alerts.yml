# SPDX-License-Identifier: GPL-2.0-or-later
# Prometheus alerting rules for Muster; see muster-web(8).
#
# Every node reports the whole cluster, so the rules drop the label "instance". Give each
# cluster its own job, or a label of its own.
groups:
  - name: muster
    rules:
      - alert: MusterServiceDown
        expr: max without (instance) (muster_resource_down and ignoring (resource) ha_cluster_corosync_quorate == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Resource {{ $labels.resource }} is down; run "muster why {{ $labels.resource }}".'
      - alert: MusterNoQuorum
        expr: max without (instance) (ha_cluster_corosync_quorate) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'No partition has quorum; see muster-recovery(7).'
      - alert: MusterNodeUnclean
        expr: max without (instance, status, type) (ha_cluster_pacemaker_nodes{status="unclean", type!="remote"} and ignoring (node, status, type) ha_cluster_corosync_quorate == 1) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'Node {{ $labels.node }} is unclean and has not been fenced; run "muster status".'
      - alert: MusterRemoteFencingPaused
        expr: max without (instance) (muster_remote_fencing_paused and ha_cluster_corosync_quorate == 1) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Many remote nodes are unreachable and are not fenced; check the network, or run "muster fence release".'
      - alert: MusterRemoteNodesUnclean
        expr: max without (instance) (count without (node, status, type) (ha_cluster_pacemaker_nodes{status="unclean", type="remote"} == 1) and ha_cluster_corosync_quorate == 1) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $value }} remote nodes are unclean and have not been fenced; run "muster status".'
      - alert: MusterRemoteNodesOffline
        expr: max without (instance) (count without (node, status, type) (ha_cluster_pacemaker_nodes{status="online", type="remote"} == 0) and ha_cluster_corosync_quorate == 1) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} remote nodes are offline; run "muster status".'
      - alert: MusterNodeOffline
        expr: min without (instance, status, type) (ha_cluster_pacemaker_nodes{status="online", type!="remote"} and ignoring (node, status, type) ha_cluster_corosync_quorate == 1) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} is offline.'
      - alert: MusterResourceFailed
        expr: max without (instance) (ha_cluster_pacemaker_fail_count) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'Resource {{ $labels.resource }} has failed on {{ $labels.node }}; fix the cause and run "muster resource cleanup {{ $labels.resource }}".'
      - alert: MusterNoRedundancy
        expr: max without (instance) (muster_tolerated_node_failures) == 0 and count without (instance, node, status, type) (max without (instance) (ha_cluster_pacemaker_nodes{status="online"})) > 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The cluster cannot tolerate a node failure; run "muster audit".'
      - alert: MusterFencingDisabled
        expr: min without (instance) (ha_cluster_pacemaker_stonith_enabled) == 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: 'Fencing is disabled, so resources might run on two nodes at once.'
      - alert: MusterQuorumDeviceNotVoting
        expr: min without (instance) (muster_quorum_device_voting) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The quorum device is not voting; run "corosync-qdevice-tool -s".'
      # The only online node is disarmed on purpose.
      - alert: MusterSelfFencingDegraded
        expr: min without (instance, state) (muster_lease_state{state="armed"} and ignoring (node, state) ha_cluster_corosync_quorate == 1) == 0 and ignoring (node) count without (node) (max without (instance, status, type) (ha_cluster_pacemaker_nodes{status="online", type!="remote"}) == 1) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Self-fencing does not work on node {{ $labels.node }}; run "muster status".'
      - alert: MusterWitnessMissing
        expr: min without (instance) (muster_witness_granting) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The witness grants no leases; run "muster status".'
      - alert: MusterSbdDiskMissing
        expr: min without (instance) (muster_sbd_disk_granting) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'SBD disk {{ $labels.path }} grants no leases; run "muster status".'
      - alert: MusterNodeResetItself
        expr: max without (instance) (muster_node_self_reset) == 1 unless max without (instance) (muster_node_self_reset offset 1h) == 1
        labels: {severity: warning}
        annotations:
          summary: 'Node {{ $labels.node }} has reset itself; run "muster why {{ $labels.node }}".'
      - alert: MusterScheduleOverdue
        expr: max without (instance) (muster_schedule_overdue) == 1
        labels: {severity: warning}
        annotations:
          summary: 'Schedule {{ $labels.schedule }} is overdue; run "muster status".'
      - alert: MusterScheduleFailed
        expr: max without (instance) (muster_schedule_last_run_failed) == 1
        labels: {severity: warning}
        annotations:
          summary: 'The last run of schedule {{ $labels.schedule }} failed; run "muster schedule list".'
      - alert: MusterJobFailed
        expr: max without (instance) (increase(muster_job_seconds_count{outcome=~"failed|lost"}[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: 'A job finished with the outcome {{ $labels.outcome }} in the last hour; run "muster job list --all".'
      - alert: MusterLinkFaulty
        expr: ha_cluster_corosync_ring_errors > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A Corosync link of {{ $labels.instance }} is faulty; run "corosync-cfgtool -s" on that node.'
      - alert: MusterMaintenanceMode
        expr: max without (instance) (ha_cluster_pacemaker_maintenance_mode_enabled) == 1
        for: 4h
        labels: {severity: warning}
        annotations:
          summary: 'The cluster has been in maintenance mode for 4 hours; failed resources are not recovered.'
      - alert: MusterMetricsMissing
        expr: count_over_time(muster_health[1d]) unless muster_health
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} reports no metrics; check musterd and muster-web on that node.'
      - alert: MusterMetricsIncomplete
        expr: muster_health unless ha_cluster_corosync_quorate
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} reports no cluster state, so most rules cannot fire; give muster-web a role with "read xpath:/cib".'
