# Tests of the alerts: promtool test rules deploy/prometheus/braid-rules.test.yaml
rule_files: [braid-rules.yaml]
tests:
  - name: a process that is down for hours alerts until it is back; other programs do not
    interval: 1m
    input_series:
      - series: up{job="braid", instance="node"}
        values: 1x5 0x300 1x10
      - series: braid_build_info{job="braid", instance="node", version="1"}
        values: 1x5 stale
      - series: up{job="other", instance="node"}
        values: 0x320
    alert_rule_test:
      - alertname: BraidProcessDown
        eval_time: 5h
        exp_alerts:
          - exp_labels: {severity: critical, job: braid, instance: node}
            exp_annotations: {summary: node does not answer, runbook_url: "docs/operations/alerts.md#braidprocessdown"}
      - alertname: BraidProcessDown
        eval_time: 5h10m
        exp_alerts: []

  - name: requests that time out or are given up fail; streams that readers end and calls to workers do not
    interval: 1m
    input_series:
      - {series: 'braid_requests_total{api="grpc", operation="ListObjects", code="deadline_exceeded"}', values: 0+60x20}
      - {series: 'braid_requests_total{api="grpc", operation="ListObjects", code="cancelled"}', values: 0+60x20}
      - {series: 'braid_requests_total{api="grpc", operation="Watch", code="cancelled"}', values: 0+60x20}
      - {series: 'braid_requests_total{api="grpc", operation="Log", code="cancelled"}', values: 0+60x20}
      - {series: 'braid_requests_total{api="rest", operation="listObjects", code="504"}', values: 0+60x20}
      - {series: 'braid_requests_total{api="s3", operation="GetObject", code="cancelled"}', values: 0+4x20}
      - {series: 'braid_requests_total{api="s3", operation="GetObject", code="200"}', values: 0+96x20}
      - {series: 'braid_requests_total{api="worker", operation="ReadFile", code="cancelled"}', values: 0+60x20}
    alert_rule_test:
      - alertname: BraidRequestsFail
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: critical, api: grpc}
            exp_annotations: {summary: 50% of the requests to grpc fail, runbook_url: "docs/operations/alerts.md#braidrequestsfail"}
          - exp_labels: {severity: critical, api: rest}
            exp_annotations: {summary: 100% of the requests to rest fail, runbook_url: "docs/operations/alerts.md#braidrequestsfail"}

  - name: a node without a worker alerts; one that has a worker again does not
    interval: 1m
    input_series:
      - {series: 'braid_workers{instance="a", state="used"}', values: 2x2 0x20}
      - {series: 'braid_workers{instance="b", state="used"}', values: 2x2 0x2 1x20}
      - {series: 'braid_workers{instance="b", state="resting"}', values: 0x22}
    alert_rule_test:
      - alertname: BraidWorkersLost
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, state: used}
            exp_annotations: {summary: a has no worker left, runbook_url: "docs/operations/alerts.md#braidworkerslost"}

  - name: a short burst of refusals alerts for some minutes, in a new series too; a few refusals do not
    interval: 1m
    input_series:
      - {series: 'braid_requests_total{api="grpc", code="ok"}', values: 0+1000x30}
      - {series: 'braid_requests_shed_total{api="grpc", reason="queue_full"}', values: _x10 500x20}
      - {series: 'braid_requests_shed_total{api="grpc", reason="timeout"}', values: 0x9 500x20}
      - {series: 'braid_requests_shed_total{api="grpc", reason="rate"}', values: 0+1x30}
    alert_rule_test:
      - {alertname: BraidOverloaded, eval_time: 9m, exp_alerts: []}
      - alertname: BraidOverloaded
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, api: grpc, reason: queue_full}
            exp_annotations: {summary: "More than 1% of the requests to grpc are refused: queue_full", runbook_url: "docs/operations/alerts.md#braidoverloaded"}
          - exp_labels: {severity: warning, api: grpc, reason: timeout}
            exp_annotations: {summary: "More than 1% of the requests to grpc are refused: timeout", runbook_url: "docs/operations/alerts.md#braidoverloaded"}
      - {alertname: BraidOverloaded, eval_time: 17m, exp_alerts: []}

  - name: HTTP refusals are compared with the requests of all HTTP protocols
    interval: 1m
    input_series:
      - {series: 'braid_requests_total{api="grpc"}', values: 0+100000x30}
      - {series: 'braid_requests_total{api="rest"}', values: 0+1000x30}
      - {series: 'braid_requests_total{api="s3"}', values: 0+1000x30}
      - {series: 'braid_requests_shed_total{api="http", reason="rate"}', values: 0+25x30}
      - {series: 'braid_requests_shed_total{api="http", reason="timeout"}', values: 0+15x30}
    promql_expr_test:
      - expr: count by (alertname, api, reason) (ALERTS)
        eval_time: 20m
        exp_samples: [{labels: '{alertname="BraidOverloaded", api="http", reason="rate"}', value: 1}]

  - name: a backup is overdue after one and a half intervals, and never without a schedule
    interval: 1m
    input_series:
      - {series: 'braid_backup_interval_seconds{namespace="hourly"}', values: 3600x150}
      - {series: 'braid_backup_last_success_timestamp_seconds{namespace="hourly"}', values: 60x130 7800x20}
      - {series: 'braid_backup_interval_seconds{namespace="manual"}', values: 0x150}
      - {series: 'braid_backup_last_success_timestamp_seconds{namespace="manual"}', values: 0x150}
    alert_rule_test:
      - {alertname: BraidBackupTooOld, eval_time: 115m, exp_alerts: []}
      - alertname: BraidBackupTooOld
        eval_time: 125m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: hourly}
            exp_annotations: {summary: The scheduled backup is overdue, runbook_url: "docs/operations/alerts.md#braidbackuptooold"}
      - {alertname: BraidBackupTooOld, eval_time: 135m, exp_alerts: []}

  - name: one failed backup alerts for an hour, also if a new process counts it before its first scrape
    interval: 1m
    input_series:
      - {series: 'braid_backups_total{instance="old", result="failed"}', values: 0x100 1x100}
      - {series: 'braid_backups_total{instance="new", result="abandoned"}', values: _x100 1x100}
      - {series: 'braid_backups_total{instance="new", result="failed"}', values: _x100 0x100}
      - {series: 'braid_backups_total{instance="new", result="finished"}', values: _x100 0+1x100}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="BraidBackupFails"})', eval_time: 150m, exp_samples: [{labels: "{}", value: 2}]}
      - {expr: ALERTS, eval_time: 170m, exp_samples: []}

  - name: folds that keep failing alert, though none is waiting; a short outage does not
    interval: 1m
    input_series:
      - {series: 'braid_background_folds_total{instance="broken", result="failed"}', values: 0+6x40}
      - {series: 'braid_background_folds_total{instance="recovered", result="failed"}', values: 0+6x8 48x32}
      - {series: 'braid_branches_to_fold{instance="broken"}', values: 0x40}
    alert_rule_test:
      - alertname: BraidFoldingBehind
        eval_time: 15m
        exp_alerts: []
      - alertname: BraidFoldingBehind
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning, instance: broken}
            exp_annotations:
              summary: broken does not keep up with folding branches, or keeps failing at it
              runbook_url: docs/operations/alerts.md#braidfoldingbehind

  - name: an outage of all nodes is one alert, that of one node names it, and a short one is none
    interval: 1m
    input_series:
      - {series: 'braid_dependency_up{namespace="lake", instance="a", dependency="storage"}', values: 1x4 0x10 1x10}
      - {series: 'braid_dependency_up{namespace="lake", instance="b", dependency="storage"}', values: 1x4 0x10 1x10}
      - {series: 'braid_dependency_up{namespace="lake", instance="a", dependency="kv"}', values: 1x4 0x10 1x10}
      - {series: 'braid_dependency_up{namespace="lake", instance="b", dependency="kv"}', values: 1x26}
      - {series: 'braid_dependency_up{namespace="other", instance="c", dependency="storage"}', values: 1x18 0 1x6}
    alert_rule_test:
      - alertname: BraidDependencyDown
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: lake, dependency: storage}
            exp_annotations: {summary: No node gets a timely answer from storage, runbook_url: "docs/operations/alerts.md#braiddependencydown"}
      - alertname: BraidNodeCutOff
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: lake, instance: a, dependency: kv}
            exp_annotations: {summary: "a gets no timely answer from kv, but other nodes do", runbook_url: "docs/operations/alerts.md#braidnodecutoff"}
      - {alertname: BraidDependencyDown, eval_time: 19m, exp_alerts: []}
      - {alertname: BraidNodeCutOff, eval_time: 19m, exp_alerts: []}

  - name: S3 Express alerts when most reads or most writes do without it; missing files and a few slow reads do not
    interval: 1m
    input_series:
      - {series: 'braid_express_reads_total{instance="reader", outcome="skipped"}', values: 0+60x20}
      - {series: 'braid_express_writes_total{instance="writer", outcome="skipped"}', values: 0+6x20}
      - {series: 'braid_express_reads_total{instance="well", outcome="missing"}', values: 0+60x20}
      - {series: 'braid_express_reads_total{instance="well", outcome="slow"}', values: 0+6x20}
      - {series: 'braid_express_writes_total{instance="well", outcome="written"}', values: 0+60x20}
    alert_rule_test:
      - alertname: BraidExpressFails
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, instance: reader}
            exp_annotations: {summary: S3 Express fails or is slow for reader, runbook_url: "docs/operations/alerts.md#braidexpressfails"}
          - exp_labels: {severity: warning, instance: writer}
            exp_annotations: {summary: S3 Express fails or is slow for writer, runbook_url: "docs/operations/alerts.md#braidexpressfails"}

  - name: a clock that is ahead or behind alerts after 5 minutes; a small or short skew does not
    interval: 1m
    input_series:
      - {series: 'braid_clock_skew_seconds{instance="ahead"}', values: 600x10}
      - {series: 'braid_clock_skew_seconds{instance="behind"}', values: -31x10}
      - {series: 'braid_clock_skew_seconds{instance="near"}', values: 30x10}
      - {series: 'braid_clock_skew_seconds{instance="corrected"}', values: 600x3 0x7}
    alert_rule_test:
      - {alertname: BraidClockSkew, eval_time: 4m, exp_alerts: []}
      - alertname: BraidClockSkew
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, instance: ahead}
            exp_annotations: {summary: The clock of ahead is off by 10m 0s, runbook_url: "docs/operations/alerts.md#braidclockskew"}
          - exp_labels: {severity: warning, instance: behind}
            exp_annotations: {summary: The clock of behind is off by 31s, runbook_url: "docs/operations/alerts.md#braidclockskew"}

  - name: a commit to PostgreSQL with an unknown outcome alerts, also if it is the first
    interval: 1m
    input_series:
      - {series: 'braid_kv_commits_total{instance="a", outcome="unknown"}', values: _x20 1x30}
      - {series: 'braid_kv_commits_total{instance="b", outcome="unknown"}', values: 1x50}
    alert_rule_test:
      - alertname: BraidCommitUnknown
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: warning, instance: a, outcome: unknown}
            exp_annotations: {summary: a does not know whether a transaction was committed, runbook_url: "docs/operations/alerts.md#braidcommitunknown"}

  - name: a node that sends nothing because it cannot connect to PostgreSQL alerts; one with a few errors does not
    interval: 1m
    input_series:
      - {series: 'braid_postgres_statements_total{instance="a", kind="read"}', values: 100x20}
      - {series: 'braid_postgres_errors_total{instance="a"}', values: 0+60x20}
      - {series: 'braid_postgres_statements_total{instance="b", kind="read"}', values: 0+600x20}
      - {series: 'braid_postgres_errors_total{instance="b"}', values: 0+6x20}
    alert_rule_test:
      - alertname: BraidPostgresFails
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: critical, instance: a}
            exp_annotations: {summary: More than 5% of the statements of a to PostgreSQL fail, runbook_url: "docs/operations/alerts.md#braidpostgresfails"}
