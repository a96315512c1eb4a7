# Alerts for Braid. docs/operations/alerts.md says what each means and what to do.
groups:
  - name: braid
    rules:
      - alert: BraidProcessDown
        # The alert's own series keeps it firing for as long as the process is down.
        expr: |
          up == 0 and on (job, instance)
            (last_over_time(braid_build_info[1h]) or last_over_time(ALERTS{alertname="BraidProcessDown"}[1h]))
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          runbook_url: docs/operations/alerts.md#braidprocessdown

      - alert: BraidRequestsFail
        # A caller that gives up counts too. But readers end streams early on purpose, and so do processes that call each other.
        expr: |
          sum by (api) (
            rate(braid_requests_total{code=~"unknown|internal|unavailable|resource_exhausted|data_loss|deadline_exceeded|50[02347]"}[5m])
              or rate(braid_requests_total{code="cancelled", api=~"grpc|rest|s3|webhdfs|iceberg",
                operation!~"Watch|watchEvents|Stream.*|Log|Diff|DiffBranch|Blame|List.*Conflicts|ListCommitsContaining|ReadDeadLetters"}[5m]))
            / sum by (api) (rate(braid_requests_total[5m])) > 0.05
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.api }} fail"
          runbook_url: docs/operations/alerts.md#braidrequestsfail

      # A burst of half a minute counts, also if all of it is in the first sample of a new series. Refusals on the HTTP port
      # have the api `http`, so the requests of all its protocols are added up.
      - alert: BraidOverloaded
        expr: |
          sum by (api, reason) (
            (braid_requests_shed_total unless last_over_time(braid_requests_shed_total[1h] offset 5m))
              or increase(braid_requests_shed_total[5m]))
            / on (api) group_left sum by (api) (
              increase(braid_requests_total{api="grpc"}[5m])
                or label_replace(sum(increase(braid_requests_total{api!~"grpc|worker|coordinator"}[5m])) or vector(0), "api", "http", "", "")
            ) > 0.01
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "More than 1% of the requests to {{ $labels.api }} are refused: {{ $labels.reason }}"
          runbook_url: docs/operations/alerts.md#braidoverloaded

      - alert: BraidReadsSlow
        expr: |
          histogram_quantile(0.95, sum by (api, le) (
            rate(braid_request_seconds_bucket{operation=~"(?i)StatObjects?|GetBranch|ListBranches|HeadObject|GetFileStatus"}[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Simple reads by {{ $labels.api }} take {{ $value | humanizeDuration }}"
          runbook_url: docs/operations/alerts.md#braidreadsslow

      # The first one makes a new series, which has not increased yet.
      - alert: BraidCommitUnknown
        expr: |
          increase(braid_tikv_commits_total{outcome="unknown"}[15m]) > 0
            or (braid_tikv_commits_total{outcome="unknown"} unless braid_tikv_commits_total offset 15m)
            or increase(braid_kv_commits_total{outcome="unknown"}[15m]) > 0
            or (braid_kv_commits_total{outcome="unknown"} unless braid_kv_commits_total offset 15m)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not know whether a transaction was committed"
          runbook_url: docs/operations/alerts.md#braidcommitunknown

      - alert: BraidTikvFails
        expr: |
          sum by (instance) (rate(braid_tikv_calls_total{result="failed"}[5m]))
            / sum by (instance) (rate(braid_tikv_calls_total[5m])) > 0.05
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the calls of {{ $labels.instance }} to TiKV fail"
          runbook_url: docs/operations/alerts.md#braidtikvfails

      - alert: BraidPostgresFails
        expr: |
          sum by (instance) (rate(braid_postgres_errors_total[5m]))
            > 0.05 * sum by (instance) (rate(braid_postgres_statements_total[5m]))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "More than 5% of the statements of {{ $labels.instance }} to PostgreSQL fail"
          runbook_url: docs/operations/alerts.md#braidpostgresfails

      - alert: BraidStorageFails
        expr: |
          sum by (instance, storage) (rate(braid_storage_failures_total[5m]))
            / sum by (instance, storage) (rate(braid_storage_requests_total[5m])) > 0.05
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests of {{ $labels.instance }} to the object store fail"
          runbook_url: docs/operations/alerts.md#braidstoragefails

      # Nodes stay ready while one dependency is slow or lost. Only a comparison of the nodes tells whose problem it is.
      - alert: BraidDependencyDown
        expr: max by (namespace, dependency) (braid_dependency_up) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No node gets a timely answer from {{ $labels.dependency }}"
          runbook_url: docs/operations/alerts.md#braiddependencydown

      - alert: BraidNodeCutOff
        expr: braid_dependency_up == 0 and on (namespace, dependency) braid_dependency_up == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} gets no timely answer from {{ $labels.dependency }}, but other nodes do"
          runbook_url: docs/operations/alerts.md#braidnodecutoff

      - alert: BraidExpressFails
        expr: |
          sum by (instance) (rate(braid_express_reads_total{outcome=~"slow|failed|skipped"}[5m]))
              / sum by (instance) (rate(braid_express_reads_total[5m])) > 0.5
            or sum by (instance) (rate(braid_express_writes_total{outcome=~"slow|failed|skipped"}[5m]))
              / sum by (instance) (rate(braid_express_writes_total[5m])) > 0.5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "S3 Express fails or is slow for {{ $labels.instance }}"
          runbook_url: docs/operations/alerts.md#braidexpressfails

      - alert: BraidExpressBehind
        expr: max(braid_express_copy_lag_seconds) > 60
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Committed data has been in S3 Express only for {{ $value | humanizeDuration }}"
          runbook_url: docs/operations/alerts.md#braidexpressbehind

      - alert: BraidFoldingBehind
        expr: |
          min_over_time(braid_branches_to_fold[30m]) > 0
          or sum without (result) (
            increase(braid_background_folds_total{result="failed"}[10m]) > 0
            and increase(braid_background_folds_total{result="failed"}[10m] offset 20m) > 0
          )
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not keep up with folding branches, or keeps failing at it"
          runbook_url: docs/operations/alerts.md#braidfoldingbehind

      - alert: BraidBackgroundTaskFails
        expr: |
          sum by (task) (increase(braid_background_runs_total{result="failed"}[1h])) > 3
            unless sum by (task) (increase(braid_background_runs_total{result="done"}[1h])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The background task {{ $labels.task }} has failed for an hour"
          runbook_url: docs/operations/alerts.md#braidbackgroundtaskfails

      # A worker rests for only 10 seconds after each failure, so the gauge has gaps unless the node is busy.
      - alert: BraidWorkerResting
        expr: max_over_time(braid_workers{state="resting"}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} workers do not answer {{ $labels.instance }}"
          runbook_url: docs/operations/alerts.md#braidworkerresting

      # Only processes that are given workers or coordinators have this series.
      - alert: BraidWorkersLost
        expr: braid_workers{state="used"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no worker left"
          runbook_url: docs/operations/alerts.md#braidworkerslost

      - alert: BraidCoordinatorsLost
        expr: braid_coordinators_heard == 0 or braid_coordinator_in_touch == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} hears from no coordinator that has a majority"
          runbook_url: docs/operations/alerts.md#braidcoordinatorslost

      - alert: BraidClockSkew
        expr: abs(braid_clock_skew_seconds) > 30
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} is off by {{ $value | humanizeDuration }}"
          runbook_url: docs/operations/alerts.md#braidclockskew

      - alert: BraidFilesRunOut
        expr: braid_process_open_fds / braid_process_max_fds > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of the files and connections that it may open"
          runbook_url: docs/operations/alerts.md#braidfilesrunout

      # Without any backup, the timestamp is 0.
      - alert: BraidBackupTooOld
        expr: |
          count by (namespace) (
            time() - braid_backup_last_success_timestamp_seconds > 1.5 * (braid_backup_interval_seconds > 0))
        for: 30m
        labels: {severity: critical}
        annotations:
          summary: "The scheduled backup is overdue"
          runbook_url: docs/operations/alerts.md#braidbackuptooold

      # Backups and GC runs are rare, so one failure counts, also if it is in the first sample of a new series.
      - alert: BraidBackupFails
        expr: |
          increase(braid_backups_total{result!="finished"}[1h]) > 0
            or (braid_backups_total{result!="finished"} > 0
              unless last_over_time(braid_backups_total[1h] offset 1h))
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reports a backup as {{ $labels.result }}"
          runbook_url: docs/operations/alerts.md#braidbackupfails

      - alert: BraidGcFails
        expr: |
          increase(braid_background_runs_total{task="gc", result="failed"}[1h]) > 0
            or (braid_background_runs_total{task="gc", result="failed"} > 0
              unless last_over_time(braid_background_runs_total[1h] offset 1h))
        labels: {severity: warning}
        annotations:
          summary: "A GC run failed on {{ $labels.instance }}"
          runbook_url: docs/operations/alerts.md#braidgcfails

      - alert: BraidStandby
        expr: count by (namespace) (braid_installation_standby == 1)
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "A restored installation is on standby, so it refuses writes and makes no backups"
          runbook_url: docs/operations/alerts.md#braidstandby

      - alert: BraidCopied
        expr: count by (namespace) (braid_installation_copied == 1)
        labels: {severity: warning}
        annotations:
          summary: "A copy of the installation was noticed, so nothing is deleted until a take-over"
          runbook_url: docs/operations/alerts.md#braidcopied

      - alert: BraidReplaced
        expr: braid_installation_replaced == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} refuses writes, because another installation has taken over"
          runbook_url: docs/operations/alerts.md#braidreplaced

      - alert: BraidStoreNotWritable
        expr: braid_kv_writable == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write to its key-value store"
          runbook_url: docs/operations/alerts.md#braidstorenotwritable

      - alert: BraidMemoryExhausted
        expr: increase(braid_memory_refusals_total[10m]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses requests, because its memory pool {{ $labels.pool }} is full"
          runbook_url: docs/operations/alerts.md#braidmemoryexhausted
