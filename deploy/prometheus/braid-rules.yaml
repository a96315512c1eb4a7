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
              or rate(braid_requests_total{code="cancelled", api=~"grpc|rest|s3",
                operation!~"Watch|watchEvents|Stream.*|Log|Diff|DiffBranch|Blame|List.*Conflicts|ListCommitsContaining|ReadDeadLetters"}[5m]))
            / sum by (api) (rate(braid_requests_total[5m])) > 0.05
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.api }} fail"
          runbook_url: docs/operations/alerts.md#braidrequestsfail

      # A burst of half a minute counts, also if all of it is in the first sample of a new series.
      - alert: BraidOverloaded
        expr: |
          sum by (api, reason) (
            (braid_requests_shed_total unless last_over_time(braid_requests_shed_total[1h] offset 5m))
              or increase(braid_requests_shed_total[5m]))
            / on (api) group_left sum by (api) (increase(braid_requests_total[5m])) > 0.01
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "More than 1% of the requests to {{ $labels.api }} are refused: {{ $labels.reason }}"
          runbook_url: docs/operations/alerts.md#braidoverloaded

      - alert: BraidReadsSlow
        expr: |
          histogram_quantile(0.95, sum by (le) (
            rate(braid_request_seconds_bucket{api="grpc", operation=~"StatObject|GetBranch|ListBranches"}[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Simple reads take {{ $value | humanizeDuration }}"
          runbook_url: docs/operations/alerts.md#braidreadsslow

      # The first one makes a new series, which has not increased yet.
      - alert: BraidCommitUnknown
        expr: |
          increase(braid_tikv_commits_total{outcome="unknown"}[15m]) > 0
            or (braid_tikv_commits_total{outcome="unknown"} unless braid_tikv_commits_total offset 15m)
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

      - alert: BraidStorageFails
        expr: |
          sum by (instance, storage) (rate(braid_storage_failures_total[5m]))
            / sum by (instance, storage) (rate(braid_storage_requests_total[5m])) > 0.05
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests of {{ $labels.instance }} to the object store fail"
          runbook_url: docs/operations/alerts.md#braidstoragefails

      - alert: BraidExpressBehind
        expr: max(braid_express_copy_lag_seconds) > 60
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Committed data has been in S3 Express only for {{ $value | humanizeDuration }}"
          runbook_url: docs/operations/alerts.md#braidexpressbehind

      - alert: BraidFoldingBehind
        expr: min_over_time(braid_branches_to_fold[30m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} branches or more waiting to be folded"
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

      - alert: BraidWorkerResting
        expr: min_over_time(braid_workers{state="resting"}[5m]) > 0
        for: 5m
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

      - alert: BraidFilesRunOut
        expr: braid_process_open_fds / braid_process_max_fds > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of the files and connections that it may open"
          runbook_url: docs/operations/alerts.md#braidfilesrunout
