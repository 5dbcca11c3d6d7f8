groups:
  - name: ostraka
    rules:
      - alert: OstrakaDown
        expr: up{job="ostraka"} == 0 or up{product="ostraka"} == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} cannot be scraped"}
      - alert: OstrakaNoPrimary
        expr: max by (namespace, job, replica_set) (ostraka_replication_primary) == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.replica_set }} has no primary"}
      - alert: OstrakaProblem
        expr: ostraka_problem{code!~"blockedWrites|overload|missingIndex"}
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.process }} reports {{ $labels.code }}; see db.serverStatus().health"}
      - alert: OstrakaBlockedWrites
        expr: ostraka_problem{code="blockedWrites"}
        for: 15s
        labels: {severity: critical}
        annotations: {summary: "A lock blocks writes on {{ $labels.process }}; see db.serverStatus().health.causes"}
      - alert: OstrakaOverload
        expr: ostraka_problem{code="overload"}
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "One workload overloads {{ $labels.process }}; see db.serverStatus().health.causes"}
      - alert: OstrakaMissingIndex
        expr: ostraka_problem{code="missingIndex"}
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A frequent query on {{ $labels.process }} lacks an index; see db.serverStatus().health.causes"}
      - alert: OstrakaCertificateExpiring
        expr: ostraka_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A certificate or revocation list of {{ $labels.process }} expires within a week; see db.serverStatus().health.firstToExpire"}
      - alert: OstrakaMemberUnreachable
        expr: max by (namespace, job, replica_set) (ostraka_replication_unreachable_members) > 0
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.replica_set }} has unreachable members"}
      - alert: OstrakaReplicationLag
        expr: ostraka_replication_lag_seconds > 10
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.process }} is behind its primary"}
      - alert: OstrakaFrequentElections
        expr: sum by (namespace, job, replica_set) (increase(ostraka_elections_won_total[15m])) > 3
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.replica_set }} keeps changing its primary"}
      - alert: OstrakaSlowWrites
        expr: histogram_quantile(0.99, rate(ostraka_request_duration_seconds_bucket{kind="writes"}[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "The write p99 of {{ $labels.process }} is above one second"}
      - alert: OstrakaMostlyBroadcasts
        expr: |-
          (sum by (namespace, job) (rate(ostraka_routed_queries_total{command!="insert",target="allShards"}[5m])) > 10)
          / sum by (namespace, job) (rate(ostraka_routed_queries_total{command!="insert"}[5m])) > 0.5
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "Most queries go to every shard; run broadcastQueries"}
      - alert: OstrakaMigrationsFailing
        expr: increase(ostraka_migrations_aborted_total[30m]) > 3
        for: 1m
        labels: {severity: warning}
        annotations: {summary: "Migrations from {{ $labels.replica_set }} are aborted; see config.changelog"}
      - alert: OstrakaWritesStalled
        expr: ostraka_rocksdb_writes_stalled == 1
        for: 2m
        labels: {severity: warning}
        annotations: {summary: "Compaction cannot keep up on {{ $labels.process }}"}
      - alert: OstrakaMemoryBudgetExhausted
        expr: ostraka_memory_budget_waiting_operations > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Operations wait for memory on {{ $labels.process }}"}
      - alert: OstrakaDiskStalled
        expr: ostraka_raft_disk_wait_seconds >= 5
        labels: {severity: critical}
        annotations: {summary: "The disk of {{ $labels.directory }} on {{ $labels.process }} has stalled"}
      - alert: OstrakaDiskAlmostFull
        expr: ostraka_disk_used_bytes / (ostraka_disk_used_bytes + ostraka_disk_available_bytes) > 0.9
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "The disk of {{ $labels.process }} is over 90% full"}
      - alert: OstrakaBackupsStopped
        # Raise the second limit if backups are scheduled less often than daily.
        expr: |-
          time() - max by (namespace, job) (ostraka_backup_restorable_timestamp_seconds{mode="continuous"}) > 1800
          or time() - max by (namespace, job) (ostraka_backup_restorable_timestamp_seconds{mode="single"}) > 30 * 3600
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "Recent writes of {{ $labels.job }} are in no backup"}
