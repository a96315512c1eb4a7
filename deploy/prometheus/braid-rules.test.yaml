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
            exp_annotations: {summary: node does not answer, runbook_url: "docs/alerts.md#braidprocessdown"}
      - alertname: BraidProcessDown
        eval_time: 5h10m
        exp_alerts: []
