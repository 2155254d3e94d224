# For `promtool test rules`. Each alert is silent at first, and then fires for exactly one label. A value is a minute.
rule_files: [alerts.yaml]
tests:
  # Shard 0 fails over. Shard 1 loses its leader for good.
  - interval: 1m
    input_series:
      - {series: 'cairn_leads{job="cairn", instance="a", shard="0"}', values: 1 1 0x8}
      - {series: 'cairn_leads{job="cairn", instance="b", shard="0"}', values: 0 0 0 1x7}
      - {series: 'cairn_leads{job="cairn", instance="a", shard="1"}', values: 1x4 0x5}
    alert_rule_test: [{alertname: CairnShardWithoutLeader, eval_time: 3m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (shard) (ALERTS{alertname="CairnShardWithoutLeader", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{shard="1"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'up{job="cairn", instance="a"}', values: 0x10}
      - {series: 'up{job="cairn", instance="b"}', values: 1x4 0x5}
      - {series: 'up{job="other", instance="c"}', values: 0x10}
    alert_rule_test: [{alertname: CairnClusterDown, eval_time: 4m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="CairnClusterDown", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{job="cairn"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'cairn_under_min_insync{job="cairn", instance="a", shard="0"}', values: 0 1 0 0 0 1x5}
      - {series: 'cairn_under_min_insync{job="cairn", instance="b", shard="0"}', values: 0x10}
    alert_rule_test: [{alertname: CairnStrongWritesRefused, eval_time: 1m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="CairnStrongWritesRefused", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{job="cairn"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'cairn_disk_stalled{job="cairn", instance="a"}', values: 0 1 0 0 0 1x5}
      - {series: 'cairn_disk_stalled{job="cairn", instance="b"}', values: 0x10}
    alert_rule_test: [{alertname: CairnDiskStalled, eval_time: 1m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CairnDiskStalled", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'cairn_disk_sick{job="cairn", instance="a"}', values: 0 1 0 0 0 1x5}
      - {series: 'cairn_disk_sick{job="cairn", instance="b"}', values: 0x10}
    alert_rule_test: [{alertname: CairnDiskSick, eval_time: 1m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CairnDiskSick", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  # Errors of the caller, and old ones, are no reason.
  - interval: 1m
    input_series:
      - {series: 'cairn_refused_total{job="cairn", instance="a", reason="DATA_CORRUPT"}', values: 3x5 4x4}
      - {series: 'cairn_refused_total{job="cairn", instance="b", reason="KEY_EMPTY"}', values: 0+9x10}
    alert_rule_test: [{alertname: CairnRequestsFail, eval_time: 4m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CairnRequestsFail", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  # Node b restarts.
  - interval: 1m
    input_series:
      - {series: 'up{job="cairn", instance="a"}', values: 1x4 0x5}
      - {series: 'up{job="cairn", instance="b"}', values: 1 0 0 1x7}
    alert_rule_test: [{alertname: CairnNodeDown, eval_time: 2m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CairnNodeDown", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'cairn_access_differs{job="cairn", instance="a"}', values: 1 1 1 0 1x5}
    alert_rule_test: [{alertname: CairnAccessFilesDiffer, eval_time: 2m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="CairnAccessFilesDiffer", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{job="cairn"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'cairn_problems{job="cairn", instance="a"}', values: 0 1x9}
      - {series: 'cairn_problems{job="cairn", instance="b"}', values: 0 1 1 0x7}
    alert_rule_test: [{alertname: CairnNodeHasProblems, eval_time: 2m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CairnNodeHasProblems", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'cairn_follower_lag_seconds{job="cairn", instance="a", shard="0", follower="2"}', values: 0+60x20}
      - {series: 'cairn_follower_lag_seconds{job="cairn", instance="a", shard="0", follower="3"}', values: 0.05x20}
    alert_rule_test: [{alertname: CairnFollowerBehind, eval_time: 5m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (follower) (ALERTS{alertname="CairnFollowerBehind", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{follower="2"}', value: 1}]

  # First a rolling restart, then one shard that goes back and forth.
  - interval: 1m
    input_series:
      - {series: 'cairn_elections_total{job="cairn", instance="a", shard="0"}', values: 0x5 1+1x14}
      - {series: 'cairn_elections_total{job="cairn", instance="b", shard="0"}', values: 0x5 1+1x14}
      - {series: 'cairn_elections_total{job="cairn", instance="a", shard="1"}', values: 0 5x19}
      - {series: 'cairn_elections_total{job="cairn", instance="a", shard="2"}', values: 0 5x19}
    alert_rule_test: [{alertname: CairnLeadersChangeOften, eval_time: 5m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="CairnLeadersChangeOften", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{job="cairn"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'cairn_disk_size_bytes{job="cairn", instance="a"}', values: 100x20}
      - {series: 'cairn_disk_free_bytes{job="cairn", instance="a"}', values: 20-1x20}
    alert_rule_test: [{alertname: CairnDiskAlmostFull, eval_time: 6m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CairnDiskAlmostFull", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'cairn_stage_seconds_bucket{job="cairn", instance="a", stage="fsync", le="0.1"}', values: 0+90x20}
      - {series: 'cairn_stage_seconds_bucket{job="cairn", instance="a", stage="fsync", le="0.5"}', values: 0+100x20}
      - {series: 'cairn_stage_seconds_bucket{job="cairn", instance="a", stage="fsync", le="+Inf"}', values: 0+100x20}
      - {series: 'cairn_stage_seconds_bucket{job="cairn", instance="b", stage="fsync", le="0.1"}', values: 0+999x20}
      - {series: 'cairn_stage_seconds_bucket{job="cairn", instance="b", stage="fsync", le="0.5"}', values: 0+1000x20}
      - {series: 'cairn_stage_seconds_bucket{job="cairn", instance="b", stage="fsync", le="+Inf"}', values: 0+1000x20}
    alert_rule_test: [{alertname: CairnDiskSlow, eval_time: 5m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CairnDiskSlow", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  # Node b refuses one burst.
  - interval: 1m
    input_series:
      - {series: 'cairn_refused_total{job="cairn", instance="a", reason="OVERLOADED"}', values: 0+600x10}
      - {series: 'cairn_refused_total{job="cairn", instance="b", reason="OVERLOADED"}', values: 0 9000x9}
    alert_rule_test: [{alertname: CairnOverloaded, eval_time: 2m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CairnOverloaded", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  # Node b works off one burst.
  - interval: 1m
    input_series:
      - {series: 'cairn_expiry_lag_seconds{job="cairn", instance="a", shard="0"}', values: 0+10x10}
      - {series: 'cairn_expiry_lag_seconds{job="cairn", instance="b", shard="0"}', values: 0 40 0x8}
    alert_rule_test: [{alertname: CairnExpiryLate, eval_time: 2m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CairnExpiryLate", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  # Node b has no TLS, and node c a fresh certificate of one day.
  - interval: 1m
    input_series:
      - {series: 'cairn_certificate_expiry_seconds{job="cairn", instance="a"}', values: 1209900-60x15}
      - {series: 'cairn_certificate_expiry_seconds{job="cairn", instance="c"}', values: 86400-60x15}
      - {series: 'cairn_certificate_ending{job="cairn", instance="c"}', values: 0+0x15}
      - {series: 'cairn_certificate_expiry_seconds{job="cairn", instance="b"}', values: NaN NaN NaN NaN NaN NaN NaN NaN NaN}
    alert_rule_test: [{alertname: CairnCertificateExpires, eval_time: 4m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CairnCertificateExpires", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  # Node b is cut off, and node c has no note.
  - interval: 1m
    input_series:
      - {series: 'cairn_backup_overdue{job="cairn", instance="a"}', values: 0x3 1x4}
      - {series: 'cairn_backup_overdue{job="cairn", instance="b"}', values: 1x8}
      - {series: 'cairn_backup_overdue{job="cairn", instance="c"}', values: 0x8}
      - {series: 'cairn_backup_age_seconds{job="cairn", instance="a"}', values: 540+60x8}
      - {series: 'cairn_backup_age_seconds{job="cairn", instance="b"}', values: 900+60x8}
      - {series: 'cairn_backup_age_seconds{job="cairn", instance="c"}', values: NaN NaN NaN NaN NaN NaN NaN NaN NaN}
    alert_rule_test: [{alertname: CairnBackupOverdue, eval_time: 3m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="CairnBackupOverdue", alertstate="firing"})
        eval_time: 7m
        exp_samples: [{labels: '{job="cairn"}', value: 1}]

  - interval: 1m
    input_series:
      - {series: 'cairn_restores_unfinished{job="cairn", instance="a"}', values: 1x40}
      - {series: 'cairn_restores_unfinished{job="cairn-2", instance="b"}', values: 1x20 0x19}
    alert_rule_test: [{alertname: CairnRestoreUnfinished, eval_time: 20m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="CairnRestoreUnfinished", alertstate="firing"})
        eval_time: 35m
        exp_samples: [{labels: '{job="cairn"}', value: 1}]

  # Node 3 is down, though another cluster has a node 3. Later the link between nodes 1 and 2 breaks.
  - interval: 1m
    input_series:
      - {series: 'cairn_node_id{job="cairn", instance="a"}', values: 1x9}
      - {series: 'cairn_node_id{job="cairn", instance="b"}', values: 2x9}
      - {series: 'cairn_node_id{job="cairn-2", instance="z"}', values: 3x9}
      - {series: 'cairn_link_up{job="cairn", instance="a", peer="3"}', values: 0x9}
      - {series: 'cairn_link_up{job="cairn", instance="a", peer="2"}', values: 1x4 0x4}
      - {series: 'cairn_link_up{job="cairn", instance="b", peer="1"}', values: 1x4 0x4}
    alert_rule_test: [{alertname: CairnLinkBroken, eval_time: 4m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="CairnLinkBroken", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{job="cairn"}', value: 1}]

  # Single losses, and then steady ones.
  - interval: 1m
    input_series:
      - {series: 'cairn_link_losses{job="cairn", instance="a", peer="2"}', values: 0 2 0 1 0x5 6x14}
    alert_rule_test: [{alertname: CairnLinkLossy, eval_time: 9m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="CairnLinkLossy", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{job="cairn"}', value: 1}]

  # The link of node a flaps, node b stands aside once, and node c has a sick disk.
  - interval: 1m
    input_series:
      - {series: 'cairn_standing_aside{job="cairn", instance="a", cause="slow_link"}', values: 0x4 1 1 0 1 1 0 1 1}
      - {series: 'cairn_standing_aside{job="cairn", instance="b", cause="broken_link"}', values: 0 1 1 0x9}
      - {series: 'cairn_standing_aside{job="cairn", instance="c", cause="sick_disk"}', values: 1x12}
    alert_rule_test: [{alertname: CairnNodeStandsAside, eval_time: 6m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CairnNodeStandsAside", alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{instance="a"}', value: 1}]

  # Node a is cut off, and node b restarts.
  - interval: 1m
    input_series:
      - {series: 'cairn_serving{job="cairn", instance="a"}', values: 1x3 0x5}
      - {series: 'cairn_serving{job="cairn", instance="b"}', values: 1 0 0 1x6}
    alert_rule_test: [{alertname: CairnNodeNotServing, eval_time: 2m, exp_alerts: []}]
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CairnNodeNotServing", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{instance="a"}', value: 1}]
