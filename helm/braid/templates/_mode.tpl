{{/*
Which pods run. On PostgreSQL, the same values mean two pods for a new release, and nine for one that chart 0.6 has installed. Only the
cluster can tell them apart, so `mode` is required where Helm sees none: in `helm template`, and so in Argo CD.
*/}}

{{/* The cluster's stateful sets and the release's settings, as JSON. Even an empty list has fields, unless Helm sees no cluster. */}}
{{- define "braid.lookUp" -}}
{{- $sets := lookup "apps/v1" "StatefulSet" .Release.Namespace "" }}
{{- toJson (dict "statefulSets" $sets "settings" (lookup "v1" "ConfigMap" .Release.Namespace (include "braid.name" .))) }}
{{- end }}

{{/* What is installed, as JSON: isNew, and as far as they exist, mode and workers. All templates share the answer, as it costs requests. */}}
{{- define "braid.installed" -}}
{{- if not (hasKey . "braidInstalled") }}
{{- $found := include "braid.lookUp" . | fromJson }}
{{- $installed := dict "isNew" (and .Release.IsInstall (not (empty $found.statefulSets)) (empty $found.settings)) }}
{{- with $found.settings }}{{ $_ := set $installed "mode" (dig "metadata" "annotations" "braid/mode" "cluster" .) }}{{ end }}
{{- range ($found.statefulSets).items }}
{{- if eq .metadata.name (printf "%s-worker" (include "braid.name" $)) }}{{ $_ := set $installed "workers" .spec.replicas }}{{ end }}
{{- end }}
{{- $_ := set . "braidInstalled" (toJson $installed) }}
{{- end }}
{{- .braidInstalled }}
{{- end }}

{{/* `single`, `compact` or `cluster`, or nothing if the values must say it. */}}
{{- define "braid.mode" -}}
{{- if .Values.mode }}{{ .Values.mode }}
{{- else }}
{{- $installed := include "braid.installed" . | fromJson }}
{{- if $installed.mode }}{{ $installed.mode }}
{{- else if not .Values.kv.postgres.hosts }}cluster
{{- else if $installed.isNew }}compact
{{- end }}
{{- end }}
{{- end }}

{{/* The number of workers. */}}
{{- define "braid.workers" -}}
{{- if eq .Values.mode "single" }}0
{{- else if kindIs "invalid" .Values.worker.replicas }}{{ ternary 2 0 (eq (include "braid.mode" .) "cluster") }}
{{- else }}{{ int .Values.worker.replicas }}
{{- end }}
{{- end }}

{{/* The kind of pod behind the gateways' service, or nothing if there is no such service. */}}
{{- define "braid.gatewayRole" -}}
{{- if and .Values.gateway.enabled (ne .Values.mode "single") }}
{{- ternary "metadata" "gateway" (eq (include "braid.mode" .) "compact") }}
{{- end }}
{{- end }}

{{/* Whether a kind of pod runs in a cluster: `true` or nothing. Takes root and role. Coordinators are for workers. */}}
{{- define "braid.runs" -}}
{{- if eq .role "gateway" }}
{{- if eq (include "braid.gatewayRole" .root) "gateway" }}true{{ end }}
{{- else if eq .role "metadata" }}
{{- if ne .root.Values.mode "single" }}true{{ end }}
{{- else if and (include "braid.workers" .root | int) (or (eq .role "worker") .root.Values.coordinator.enabled) }}true{{ end }}
{{- end }}

{{/* The field `replicas` of pods that use the key-value store. A restore stops them, and an autoscaler sets the field itself. Takes root and role. */}}
{{- define "braid.replicas" -}}
{{- $part := index .root.Values .role }}
{{- if .root.Values.restore.backup }}
  replicas: 0
{{- else if eq .role "worker" }}
  replicas: {{ include "braid.workers" .root }}
{{- else if not ($part.autoscaling).enabled }}
  replicas: {{ $part.replicas }}
{{- end }}
{{- end }}

{{/* What is wrong with the choice of a cluster's pods, one problem a line. */}}
{{- define "braid.modeProblems" -}}
{{- $mode := include "braid.mode" . }}
{{- if not $mode }}
mode is not set, and the chart cannot see what this release runs. For a new installation, set mode=compact, which is two pods. For a release of chart 0.6, set mode=cluster, which keeps its gateways, its workers and their volumes
{{- else if kindIs "invalid" .Values.worker.replicas }}
{{- $installed := include "braid.installed" . | fromJson }}
{{- $default := include "braid.workers" . | int }}
{{- if and (hasKey $installed "workers") (or (not $default) (gt (int $installed.workers) $default)) }}
worker.replicas is not set, but the release runs {{ $installed.workers | default "stopped" }} workers. Set it to their number to keep them, or to 0 to delete them with their volumes
{{- end }}
{{- end }}
{{- if eq $mode "compact" }}
{{- $gateway := .Values.gateway }}
{{- $resources := `{"limits":{"memory":"4Gi"},"requests":{"cpu":"1","memory":"2Gi"}}` }}
{{- $ofPods := dict "autoscaling" ($gateway.autoscaling).enabled
  "replicas" (not (has (int $gateway.replicas) (list 2 (int .Values.metadata.replicas))))
  "resources" (and $gateway.resources (ne (toJson $gateway.resources) $resources))
  "serviceAccount" (or ($gateway.serviceAccount).name ($gateway.serviceAccount).annotations) }}
{{- range $name, $_ := include "braid.podFields" . | fromYaml }}{{ $_ := set $ofPods $name (get $gateway $name) }}{{ end }}
{{- range $name, $isSet := $ofPods }}
{{- if $isSet }}
gateway.{{ $name }} is for the gateways' own pods, but with mode=compact the nodes are the gateways. Use metadata.{{ $name }}, or set mode=cluster
{{- end }}
{{- end }}
{{- end }}
{{- end }}
