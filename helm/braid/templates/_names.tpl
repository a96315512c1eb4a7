{{/* Beginning of all names; the longest suffix has 14 characters. An alias does not change it, because a renamed release loses its volumes. */}}
{{- define "braid.name" -}}
{{- .Values.fullnameOverride | default (list .Release.Name .Values.nameOverride | compact | join "-") | trunc 40 | trimSuffix "-" }}
{{- end }}

{{- define "braid.selector" -}}
app.kubernetes.io/name: {{ .root.Values.nameOverride | default "braid" | quote }}
app.kubernetes.io/instance: {{ quote .root.Release.Name }}
app.kubernetes.io/component: {{ .role }}
{{- end }}

{{- define "braid.labels" -}}
{{ include "braid.selector" . }}
app.kubernetes.io/version: {{ .root.Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .root.Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .root.Chart.Name .root.Chart.Version | replace "+" "_" | trunc 63 | trimAll "-._" }}
{{- end }}

{{/* The metadata of an object. Takes root, role, and as far as needed: suffix of its name or a whole name, labels, annotations. */}}
{{- define "braid.metadata" -}}
name: {{ .name | default (list (include "braid.name" .root) .suffix | compact | join "-") | quote }}
labels: {{- include "braid.overlay" (list (include "braid.labels" . | fromYaml) .root.Values.commonLabels .labels) | nindent 2 }}
{{- if or .root.Values.commonAnnotations .annotations }}
annotations: {{- include "braid.overlay" (list .root.Values.commonAnnotations .annotations) | nindent 2 }}
{{- end }}
{{- end }}

{{/* A list of maps as one, in YAML. A later key replaces an earlier one, even by `false` or 0, which `merge` would not. A null removes it. */}}
{{- define "braid.overlay" -}}
{{- $all := dict }}
{{- range compact . }}
{{- range $key, $value := . }}
{{- if kindIs "invalid" $value }}{{ $_ := unset $all $key }}{{ else }}{{ $_ := set $all $key $value }}{{ end }}
{{- end }}
{{- end }}
{{- toYaml $all }}
{{- end }}

{{/* What is wrong with names, labels and annotations, one problem a line. */}}
{{- define "braid.nameProblems" -}}
{{- /* The charts of a release share nothing but `.Release`, so only there can two instances of this one meet. */}}
{{- $owners := .Release.braidOwners | default dict }}
{{- $_ := set .Release "braidOwners" $owners }}
{{- range list (printf "name %s" (include "braid.name" .)) (printf "label app.kubernetes.io/name=%s" (.Values.nameOverride | default "braid")) }}
{{- if ne (get $owners . | default $.Template.BasePath) $.Template.BasePath }}
two instances of the chart have the {{ . }}. Give each a nameOverride of its own, such as {{ $.Chart.Name }}.nameOverride={{ kebabcase $.Chart.Name }}
{{- end }}
{{- $_ := set $owners . $.Template.BasePath }}
{{- end }}
{{- if eq (toString .Values.enabled) "false" }}
enabled=false needs a parent chart whose dependency has `condition: {{ .Chart.Name }}.enabled`
{{- end }}
{{- $maps := pick .Values "commonLabels" "commonAnnotations" "podLabels" "podAnnotations" }}
{{- range $role := list "metadata" "gateway" "worker" "coordinator" "single" "jobs" }}
{{- range $field, $map := pick (index $.Values $role | default dict) "podLabels" "podAnnotations" }}
{{- $_ := set $maps (printf "%s.%s" $role $field) $map }}
{{- end }}
{{- end }}
{{- range $place, $map := $maps }}
{{- range $key, $_ := $map }}
{{- if regexMatch `^(app\.kubernetes\.io/(name|instance|component|managed-by)$|braid/|helm\.sh/hook)` $key }}
{{ $place }} has {{ $key }}, by which the chart or Helm finds its objects. Choose another key
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* As in Docker, the first part of a repository is a registry if it looks like a host. */}}
{{- define "braid.image" -}}
{{- with .Values.image }}
{{- $repository := .repository }}
{{- with ($.Values.global).imageRegistry }}
{{- $repository = printf "%s/%s" (trimSuffix "/" .) (regexReplaceAll "^(localhost|[^/]*[.:][^/]*)/" $repository "") }}
{{- end }}
{{- if .digest }}{{ $repository }}@{{ .digest }}{{ else }}{{ $repository }}:{{ .tag | default $.Chart.AppVersion }}{{ end }}
{{- end }}
{{- end }}

{{- define "braid.serviceAccount" -}}
{{- $account := (index .root.Values .role).serviceAccount | default dict }}
{{- $account.name | default (ternary "default" (printf "%s-%s" (include "braid.name" .root) .role) (not $account.create)) }}
{{- end }}

{{/* The port of a service. Takes root and port, `grpc` or `http`. Reused values of an older chart lack the keys. */}}
{{- define "braid.servicePort" -}}
{{- $values := .root.Values }}
{{- $isGrpc := eq .port "grpc" }}
{{- $port := (ternary $values.metadata $values.gateway $isGrpc).service.port }}
{{- if eq .root.Values.mode "single" }}{{ $port = get ($values.single.service | default dict) (printf "%sPort" .port) }}{{ end }}
{{- $port | default (ternary 8001 8000 $isGrpc) | int }}
{{- end }}

{{/* The HOST:PORT at which clients in the cluster reach a port. Takes root and port. */}}
{{- define "braid.address" -}}
{{- $suffix := ternary (ternary "-metadata" "-gateway" (eq .port "grpc")) "" (ne .root.Values.mode "single") }}
{{- include "braid.name" .root }}{{ $suffix }}.{{ .root.Release.Namespace }}.svc:{{ include "braid.servicePort" . }}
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
