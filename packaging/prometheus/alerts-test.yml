# Run with: promtool test rules alerts-test.yml
rule_files: [alerts.yml]
tests:
  - name: every rule is quiet for 30 healthy minutes, then fires
    interval: 1m
    input_series:
      - {series: 'up{job="ostraka"}', values: 1+0x30 0+0x30}
      - {series: 'ostraka_problem{code="detached"}', values: _x31 1+0x30}
      - {series: 'ostraka_problem{code="blockedWrites"}', values: _x31 1+0x30}
      - {series: 'ostraka_problem{code="overload"}', values: _x31 1+0x30}
      - {series: 'ostraka_problem{code="missingIndex"}', values: _x31 1+0x30}
      - {series: 'ostraka_certificate_expiry_timestamp_seconds', values: 607200+0x61}
      - {series: 'ostraka_backup_restorable_timestamp_seconds{mode="continuous"}', values: 0+60x10 600+0x50}
      - {series: 'ostraka_replication_primary', values: 1+0x30 0+0x30}
      - {series: 'ostraka_replication_unreachable_members', values: 0+0x30 1+0x30}
      - {series: 'ostraka_replication_lag_seconds', values: 1+0x30 60+0x30}
      - {series: 'ostraka_elections_won_total', values: 1+0x30 1+1x30}
      - {series: 'ostraka_request_duration_seconds_bucket{kind="writes",le="0.5"}', values: 0+10x30 300+0x30}
      - {series: 'ostraka_request_duration_seconds_bucket{kind="writes",le="4"}', values: 0+10x61}
      - {series: 'ostraka_request_duration_seconds_bucket{kind="writes",le="+Inf"}', values: 0+10x61}
      - {series: 'ostraka_routed_queries_total{command="find",target="oneShard"}', values: 0+2000x30 60000+0x30}
      - {series: 'ostraka_routed_queries_total{command="find",target="allShards"}', values: 0+1000x61}
      - {series: 'ostraka_migrations_aborted_total', values: 0+0x30 0+1x30}
      - {series: 'ostraka_rocksdb_writes_stalled', values: 0+0x30 1+0x30}
      - {series: 'ostraka_memory_budget_waiting_operations', values: 0+0x30 2+0x30}
      - {series: 'ostraka_raft_disk_wait_seconds{directory="/data/db"}', values: 0+0x30 60+60x30}
      - {series: 'ostraka_disk_used_bytes', values: 50+0x30 95+0x30}
      - {series: 'ostraka_disk_available_bytes', values: 50+0x30 5+0x30}
    promql_expr_test:
      - {expr: ALERTS, eval_time: 30m, exp_samples: []}
      - {expr: 'count(ALERTS{alertstate="firing"})', eval_time: 60m, exp_samples: [{labels: "{}", value: 18}]}
