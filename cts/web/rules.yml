# SPDX-License-Identifier: GPL-2.0-or-later
# For "promtool test rules": each rule is silent at first, and then fires once for the
# cluster although two nodes report the fault.
rule_files: [../../daemon/web/muster-alerts.yml]
tests:
  - name: a minority does not decide what is down
    interval: 1m
    input_series:
      - {series: 'ha_cluster_corosync_quorate{instance="a"}', values: '1x30'}
      - {series: 'ha_cluster_corosync_quorate{instance="b"}', values: '0x30'}
      - {series: 'muster_resource_down{instance="b",resource="web"}', values: '1x30'}
      - {series: 'muster_resource_down{instance="a",resource="web"}', values: '_x10 1x20'}
    alert_rule_test:
      - {eval_time: 9m, alertname: MusterServiceDown}
      - eval_time: 12m
        alertname: MusterServiceDown
        exp_alerts:
          - exp_labels: {severity: critical, resource: web}
            exp_annotations:
              summary: 'Resource web is down; run "muster why web".'
  - name: one quorate partition is enough
    interval: 1m
    input_series:
      - {series: 'ha_cluster_corosync_quorate{instance="a"}', values: '1x10 0x20'}
      - {series: 'ha_cluster_corosync_quorate{instance="b"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 9m, alertname: MusterNoQuorum}
      - eval_time: 13m
        alertname: MusterNoQuorum
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: 'No partition has quorum; see muster-recovery(7).'
  - name: a successful fencing is no alert, and the lost node has no say
    interval: 1m
    input_series:
      - {series: 'ha_cluster_corosync_quorate{instance="a"}', values: '1x30'}
      - {series: 'ha_cluster_corosync_quorate{instance="b"}', values: '1x30'}
      - {series: 'ha_cluster_corosync_quorate{instance="c"}', values: '0x30'}
      - {series: 'ha_cluster_pacemaker_nodes{instance="c",node="c",status="unclean",type="member"}', values: '0x30'}
      - {series: 'ha_cluster_pacemaker_nodes{instance="c",node="a",status="unclean",type="member"}', values: '1x30'}
      - {series: 'ha_cluster_pacemaker_nodes{instance="a",node="c",status="unclean",type="member"}', values: '0 1 0x8 1x20'}
      - {series: 'ha_cluster_pacemaker_nodes{instance="b",node="c",status="unclean",type="member"}', values: '0 1 0x8 1x20'}
    alert_rule_test:
      - {eval_time: 2m, alertname: MusterNodeUnclean}
      - eval_time: 15m
        alertname: MusterNodeUnclean
        exp_alerts:
          - exp_labels: {severity: critical, node: c}
            exp_annotations:
              summary: 'Node c is unclean and has not been fenced; run "muster status".'
  - name: a minority does not decide who is offline
    interval: 1m
    input_series:
      - {series: 'ha_cluster_corosync_quorate{instance="a"}', values: '1x30'}
      - {series: 'ha_cluster_corosync_quorate{instance="b"}', values: '0x30'}
      - {series: 'ha_cluster_pacemaker_nodes{instance="b",node="a",status="online",type="member"}', values: '0x30'}
      - {series: 'ha_cluster_pacemaker_nodes{instance="a",node="a",status="online",type="member"}', values: '1x30'}
      - {series: 'ha_cluster_pacemaker_nodes{instance="a",node="b",status="online",type="member"}', values: '1x10 0x20'}
    alert_rule_test:
      - {eval_time: 14m, alertname: MusterNodeOffline}
      - eval_time: 17m
        alertname: MusterNodeOffline
        exp_alerts:
          - exp_labels: {severity: warning, node: b}
            exp_annotations:
              summary: 'Node b is offline.'
  - name: many remote nodes are lost
    interval: 1m
    input_series:
      - {series: 'ha_cluster_corosync_quorate{instance="a"}', values: '1x30'}
      - {series: 'muster_remote_fencing_paused{instance="a"}', values: '0x10 1x20'}
      - {series: 'ha_cluster_pacemaker_nodes{instance="a",node="w1",status="online",type="remote"}', values: '1x10 0x20'}
      - {series: 'ha_cluster_pacemaker_nodes{instance="a",node="w2",status="online",type="remote"}', values: '1x10 0x20'}
      - {series: 'ha_cluster_pacemaker_nodes{instance="a",node="w1",status="unclean",type="remote"}', values: '0x10 1x20'}
    alert_rule_test:
      - {eval_time: 9m, alertname: MusterRemoteFencingPaused}
      - {eval_time: 17m, alertname: MusterNodeOffline}
      - {eval_time: 17m, alertname: MusterNodeUnclean}
      - eval_time: 17m
        alertname: MusterRemoteNodesOffline
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: '2 remote nodes are offline; run "muster status".'
      - eval_time: 17m
        alertname: MusterRemoteNodesUnclean
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: '1 remote nodes are unclean and have not been fenced; run "muster status".'
      - eval_time: 17m
        alertname: MusterRemoteFencingPaused
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: 'Many remote nodes are unreachable and are not fenced; check the network, or run "muster fence release".'
  - name: a fail count
    interval: 1m
    input_series:
      - {series: 'ha_cluster_pacemaker_fail_count{instance="a",node="a",resource="web"}', values: '0x10 1x20'}
      - {series: 'ha_cluster_pacemaker_fail_count{instance="b",node="a",resource="web"}', values: '0x10 1x20'}
    alert_rule_test:
      - {eval_time: 9m, alertname: MusterResourceFailed}
      - eval_time: 13m
        alertname: MusterResourceFailed
        exp_alerts:
          - exp_labels: {severity: warning, node: a, resource: web}
            exp_annotations:
              summary: 'Resource web has failed on a; fix the cause and run "muster resource cleanup web".'
  - name: redundancy is lost
    interval: 1m
    input_series:
      - {series: 'muster_tolerated_node_failures{instance="a"}', values: '1x10 0x20'}
      - {series: 'muster_tolerated_node_failures{instance="b"}', values: '1x10 0x20'}
      - {series: 'ha_cluster_pacemaker_nodes{instance="a",node="a",status="online",type="member"}', values: '1x30'}
      - {series: 'ha_cluster_pacemaker_nodes{instance="b",node="a",status="online",type="member"}', values: '1x30'}
      - {series: 'ha_cluster_pacemaker_nodes{instance="a",node="b",status="online",type="member"}', values: '1x30'}
      - {series: 'ha_cluster_pacemaker_nodes{instance="b",node="b",status="online",type="member"}', values: '1x30'}
    alert_rule_test:
      - {eval_time: 20m, alertname: MusterNoRedundancy}
      - eval_time: 27m
        alertname: MusterNoRedundancy
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: 'The cluster cannot tolerate a node failure; run "muster audit".'
  - name: fencing stays disabled
    interval: 1m
    input_series:
      - {series: 'ha_cluster_pacemaker_stonith_enabled{instance="a"}', values: '1x10 0x70'}
      - {series: 'ha_cluster_pacemaker_stonith_enabled{instance="b"}', values: '1x10 0x70'}
    alert_rule_test:
      - {eval_time: 65m, alertname: MusterFencingDisabled}
      - eval_time: 75m
        alertname: MusterFencingDisabled
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: 'Fencing is disabled, so resources might run on two nodes at once.'
  - name: the quorum device fails
    interval: 1m
    input_series:
      - {series: 'muster_quorum_device_voting{instance="a"}', values: '1x10 0x20'}
      - {series: 'muster_quorum_device_voting{instance="b"}', values: '1x10 0x20'}
    alert_rule_test:
      - {eval_time: 14m, alertname: MusterQuorumDeviceNotVoting}
      - eval_time: 17m
        alertname: MusterQuorumDeviceNotVoting
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: 'The quorum device is not voting; run "corosync-qdevice-tool -s".'
  - name: a node is not armed, which is intended once it is alone
    interval: 1m
    input_series:
      - {series: 'ha_cluster_corosync_quorate{instance="a"}', values: '1x40'}
      - {series: 'ha_cluster_pacemaker_nodes{instance="a",node="a",status="online",type="member"}', values: '1x40'}
      - {series: 'ha_cluster_pacemaker_nodes{instance="a",node="b",status="online",type="member"}', values: '1x20 0x20'}
      - {series: 'ha_cluster_pacemaker_nodes{instance="a",node="w",status="online",type="remote"}', values: '1x40'}
      - {series: 'muster_lease_state{instance="a",node="a",state="armed"}', values: '1x10 0x30'}
      - {series: 'muster_lease_state{instance="a",node="b",state="armed"}', values: '1x20 stale'}
    alert_rule_test:
      - {eval_time: 14m, alertname: MusterSelfFencingDegraded}
      - eval_time: 17m
        alertname: MusterSelfFencingDegraded
        exp_alerts:
          - exp_labels: {severity: warning, node: a}
            exp_annotations:
              summary: 'Self-fencing does not work on node a; run "muster status".'
      - {eval_time: 30m, alertname: MusterSelfFencingDegraded}
  - name: the witness and a disk fail
    interval: 1m
    input_series:
      - {series: 'muster_witness_granting{instance="a"}', values: '1x10 0x20'}
      - {series: 'muster_witness_granting{instance="b"}', values: '1x10 0x20'}
      - {series: 'muster_sbd_disk_granting{instance="a",path="/dev/sdb"}', values: '1x10 0x20'}
      - {series: 'muster_sbd_disk_granting{instance="a",path="/dev/sdc"}', values: '1x30'}
    alert_rule_test:
      - {eval_time: 14m, alertname: MusterWitnessMissing}
      - {eval_time: 14m, alertname: MusterSbdDiskMissing}
      - eval_time: 17m
        alertname: MusterWitnessMissing
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: 'The witness grants no leases; run "muster status".'
      - eval_time: 17m
        alertname: MusterSbdDiskMissing
        exp_alerts:
          - exp_labels: {severity: warning, path: /dev/sdb}
            exp_annotations:
              summary: 'SBD disk /dev/sdb grants no leases; run "muster status".'
  - name: a reset is reported for an hour
    interval: 1m
    input_series:
      - {series: 'muster_node_self_reset{instance="a",node="b"}', values: '0x10 1x80'}
      - {series: 'muster_node_self_reset{instance="b",node="b"}', values: '0x10 1x80'}
    alert_rule_test:
      - {eval_time: 9m, alertname: MusterNodeResetItself}
      - eval_time: 12m
        alertname: MusterNodeResetItself
        exp_alerts:
          - exp_labels: {severity: warning, node: b}
            exp_annotations:
              summary: 'Node b has reset itself; run "muster why b".'
      - {eval_time: 75m, alertname: MusterNodeResetItself}
  - name: a link fails
    interval: 1m
    input_series:
      - {series: 'ha_cluster_corosync_ring_errors{instance="a"}', values: '0x10 1x20'}
    alert_rule_test:
      - {eval_time: 14m, alertname: MusterLinkFaulty}
      - eval_time: 17m
        alertname: MusterLinkFaulty
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: 'A Corosync link of a is faulty; run "corosync-cfgtool -s" on that node.'
  - name: maintenance is forgotten
    interval: 1m
    input_series:
      - {series: 'ha_cluster_pacemaker_maintenance_mode_enabled{instance="a"}', values: '1x250'}
      - {series: 'ha_cluster_pacemaker_maintenance_mode_enabled{instance="b"}', values: '1x250'}
    alert_rule_test:
      - {eval_time: 3h, alertname: MusterMaintenanceMode}
      - eval_time: 245m
        alertname: MusterMaintenanceMode
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: 'The cluster has been in maintenance mode for 4 hours; failed resources are not recovered.'
  - name: a node stops reporting
    interval: 1m
    input_series:
      - {series: 'muster_health{instance="a"}', values: '0x10 stale'}
      - {series: 'muster_health{instance="b"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 14m, alertname: MusterMetricsMissing}
      - eval_time: 18m
        alertname: MusterMetricsMissing
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: 'a reports no metrics; check musterd and muster-web on that node.'
  - name: a role hides the status from muster-web
    interval: 1m
    input_series:
      - {series: 'muster_health{instance="a"}', values: '0x10'}
      - {series: 'muster_health{instance="b"}', values: '0x10'}
      - {series: 'ha_cluster_corosync_quorate{instance="b"}', values: '0x10'}
    alert_rule_test:
      - eval_time: 6m
        alertname: MusterMetricsIncomplete
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: 'a reports no cluster state, so most rules cannot fire; give muster-web a role with "read xpath:/cib".'
  - name: a schedule fails and then is overdue
    interval: 1m
    input_series:
      - {series: 'muster_schedule_overdue{instance="a",schedule="backup"}', values: '0x5 1x5'}
      - {series: 'muster_schedule_last_run_failed{instance="a",schedule="backup"}', values: '0 1x9'}
      - {series: 'muster_job_seconds_count{instance="a",outcome="failed"}', values: '0 1x9'}
      - {series: 'muster_job_seconds_count{instance="a",outcome="ok"}', values: '0+1x10'}
    alert_rule_test:
      - {eval_time: 3m, alertname: MusterScheduleOverdue}
      - eval_time: 3m
        alertname: MusterScheduleFailed
        exp_alerts:
          - exp_labels: {severity: warning, schedule: backup}
            exp_annotations:
              summary: 'The last run of schedule backup failed; run "muster schedule list".'
      - eval_time: 3m
        alertname: MusterJobFailed
        exp_alerts:
          - exp_labels: {severity: warning, outcome: failed}
            exp_annotations:
              summary: 'A job finished with the outcome failed in the last hour; run "muster job list --all".'
      - eval_time: 8m
        alertname: MusterScheduleOverdue
        exp_alerts:
          - exp_labels: {severity: warning, schedule: backup}
            exp_annotations:
              summary: 'Schedule backup is overdue; run "muster status".'
