{{/* Beginning of all names; the longest suffix has 14 characters. */}}
{{- define "braid.name" -}}
{{- .Values.fullnameOverride | default .Release.Name | trunc 40 | trimSuffix "-" }}
{{- end }}

{{- define "braid.selector" -}}
app.kubernetes.io/name: braid
app.kubernetes.io/instance: {{ .root.Release.Name }}
app.kubernetes.io/component: {{ .role }}
{{- end }}

{{- define "braid.labels" -}}
{{ include "braid.selector" . }}
app.kubernetes.io/version: {{ .root.Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .root.Release.Service }}
helm.sh/chart: {{ .root.Chart.Name }}-{{ .root.Chart.Version }}
{{- end }}

{{- define "braid.image" -}}
{{- with .Values.image }}
{{- if .digest }}{{ .repository }}@{{ .digest }}{{ else }}{{ .repository }}:{{ .tag | default $.Chart.AppVersion }}{{ end }}
{{- end }}
{{- end }}

{{- define "braid.serviceAccount" -}}
{{- .part.serviceAccount.name | default (ternary (printf "%s-%s" (include "braid.name" .root) .role) "default" .part.serviceAccount.create) }}
{{- end }}

{{/* Name of the secret with the certificate, if any port is encrypted. */}}
{{- define "braid.tlsSecret" -}}
{{- with .Values.tls }}
{{- if and .enabled .certManager.issuer }}{{ include "braid.name" $ }}-tls{{ else if .enabled }}{{ .secretName }}{{ end }}
{{- end }}
{{- end }}

{{/* Scheme of the HTTP port and of the monitoring port. */}}
{{- define "braid.httpScheme" -}}
{{- if .Values.tls.allPorts }}https{{ else }}http{{ end }}
{{- end }}

{{/* Name of the container port with /metrics and /readyz. */}}
{{- define "braid.monitoringPort" -}}
{{- if .Values.monitoring.port }}monitoring{{ else }}http{{ end }}
{{- end }}

{{/* Whether a kind of pod runs in a cluster: `true` or nothing. Coordinators are for workers. */}}
{{- define "braid.runs" -}}
{{- $part := index .root.Values .role }}
{{- if eq .role "coordinator" }}
{{- if and $part.enabled .root.Values.worker.replicas }}true{{ end }}
{{- else if eq .role "gateway" }}
{{- if $part.enabled }}true{{ end }}
{{- else if or (eq .role "metadata") $part.replicas }}true{{ end }}
{{- end }}

{{/* The field `replicas` of pods that use the key-value store. A restore stops them, and an autoscaler sets the field itself. Takes root and part. */}}
{{- define "braid.replicas" -}}
{{- if .root.Values.restore.backup }}
  replicas: 0
{{- else if not (.part.autoscaling).enabled }}
  replicas: {{ .part.replicas }}
{{- end }}
{{- end }}
