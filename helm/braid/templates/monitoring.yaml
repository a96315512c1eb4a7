{{- with .Values.monitoring }}
{{- $name := include "braid.name" $ }}
{{- $labels := include "braid.labels" (dict "root" $ "role" "monitoring") }}
{{- if .podMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  labels: {{- merge (dict) .podMonitor.labels (fromYaml $labels) | toYaml | nindent 4 }}
spec:
  # Jobs are called metadata, gateway, worker and coordinator.
  jobLabel: app.kubernetes.io/component
  selector:
    matchLabels: {{- omit (include "braid.selector" (dict "root" $ "role" "") | fromYaml) "app.kubernetes.io/component" | toYaml | nindent 6 }}
  podMetricsEndpoints:
    - port: {{ include "braid.monitoringPort" $ }}
      path: /metrics
      interval: {{ .podMonitor.interval }}
      {{- if $.Values.tls.allPorts }}
      scheme: https
      tlsConfig:
        ca: {secret: {name: {{ include "braid.tlsSecret" $ }}, key: ca.crt}}
        # Prometheus calls pods by their IP addresses. All of them have the same certificate.
        serverName: {{ $name }}{{ ternary "-metadata" "" (eq $.Values.mode "cluster") }}.{{ $.Release.Namespace }}.svc
      {{- end }}
{{- end }}
{{- if .alerts.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{- merge (dict) .alerts.labels (fromYaml $labels) | toYaml | nindent 4 }}
spec:
  {{- $rules := $.Files.Get "files/braid-rules.yaml" }}
  {{- with .alerts.docsUrl }}{{ $rules = replace "runbook_url: docs/" (printf "runbook_url: %s/" (trimSuffix "/" .)) $rules }}{{ end }}
  {{- $rules | nindent 2 }}
{{- end }}
{{- if .dashboard.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-dashboard
  labels: {{- merge (dict) .dashboard.labels (fromYaml $labels) | toYaml | nindent 4 }}
data:
  braid.json: |
    {{- $.Files.Get "files/braid.json" | nindent 4 }}
{{- end }}
{{- end }}
