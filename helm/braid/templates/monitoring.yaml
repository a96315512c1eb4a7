{{- with .Values.monitoring }}
{{- $name := include "braid.name" $ }}
{{- if .podMonitor.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {{- include "braid.metadata" (dict "root" $ "role" "monitoring" "labels" .podMonitor.labels) | nindent 2 }}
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
        ca: {secret: {name: {{ include "braid.tlsSecret" $ | quote }}, key: ca.crt}}
        # Prometheus calls pods by their IP addresses. All of them have the same certificate.
        serverName: {{ $name }}{{ ternary "-metadata" "" (ne $.Values.mode "single") }}.{{ $.Release.Namespace }}.svc
      {{- end }}
{{- end }}
{{- if .alerts.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- include "braid.metadata" (dict "root" $ "role" "monitoring" "labels" .alerts.labels) | nindent 2 }}
spec:
  {{- $rules := $.Files.Get "files/braid-rules.yaml" }}
  {{- with .alerts.docsUrl }}{{ $rules = replace "runbook_url: docs/" (printf "runbook_url: %s/" (trimSuffix "/" .)) $rules }}{{ end }}
  {{- $rules | nindent 2 }}
{{- end }}
{{- if .dashboard.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata: {{- include "braid.metadata" (dict "root" $ "role" "monitoring" "suffix" "dashboard" "labels" .dashboard.labels) | nindent 2 }}
data:
  braid.json: |
    {{- $.Files.Get "files/braid.json" | nindent 4 }}
{{- end }}
{{- end }}
