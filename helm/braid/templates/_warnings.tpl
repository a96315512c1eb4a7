{{/* Values that are probably mistakes, one a line. They are not refused, since each works in some clusters. */}}
{{- define "braid.warnings" -}}
{{- $known := .Files.Get "files/variables.txt" | splitList "\n" }}
{{- range $variable, $_ := .Values.settings }}
{{- if and (hasPrefix "BRAID_" $variable) (not (has $variable $known)) }}
WARNING: settings.{{ $variable }} is not a variable of Braid {{ $.Chart.AppVersion }}. Check its spelling in docs/reference/configuration.md.
{{- else if and (eq $.Values.mode "single") (not (hasKey (include "braid.singleSettings" $ | fromYaml) $variable)) }}
WARNING: settings.{{ $variable }} has no effect with mode=single. To set it anyway, use extraEnv.
{{- end }}
{{- end }}
{{- if ne .Values.mode "single" }}
{{- if .Values.newInstallation }}
WARNING: with newInstallation=true, a mistyped key-value store starts an empty lake. Remove the value once the servers have started.
{{- end }}
{{- range $variable, $value := include "braid.operation" . | fromYaml }}
{{- if and (hasKey $.Values.settings $variable) (ne (get $.Values.settings $variable) $value) }}
WARNING: settings.{{ $variable }} overrides the {{ $value }} of backup, gc or overload. Set it there instead.
{{- end }}
{{- end }}
{{- end }}
{{- with include "braid.postgres" . | fromYaml }}
{{- if not (hasPrefix "verify-" .sslMode) }}
WARNING: kv.postgres.sslMode={{ .sslMode }} does not ensure that the server is yours. Use verify-full, with its CA in kv.postgres.caSecretName.
{{- end }}
{{- if not (or .passwordSecretName .certificateSecretName) }}
WARNING: PostgreSQL gets neither a password nor a certificate. Set kv.postgres.passwordSecretName.
{{- end }}
{{- end }}
{{- if and (get (.Values.settings | default dict) "BRAID_WEBHOOK_HOSTS") .Values.networkPolicy.enabled (not .Values.networkPolicy.egress) }}
WARNING: the network policies may block the hosts of settings.BRAID_WEBHOOK_HOSTS. Allow them in networkPolicy.egress.
{{- end }}
{{- $hasHttp := include "braid.isPublished" (dict "root" . "port" "http") }}
{{- $hasGrpc := include "braid.isPublished" (dict "root" . "port" "grpc") }}
{{- with .Values.networkPolicy }}
{{- $onlyNeighbours := has (toJson (.clients | default list)) (list "[]" `[{"podSelector":{}}]`) }}
{{- if and .enabled (or $hasHttp $hasGrpc) $onlyNeighbours (not .loadBalancers) }}
WARNING: the network policies admit nothing from outside of the namespace. Name the load balancer or its proxies in networkPolicy.loadBalancers.
{{- end }}
{{- end }}
{{- if .Values.routes.http.host }}
{{- if not .Values.monitoring.port }}
WARNING: the route publishes /metrics and /readyz, which need no key. Set monitoring.port, such as 9090.
{{- end }}
{{- if and .Values.gateway.s3Domain (not .Values.routes.http.routeS3Domain) }}
WARNING: the route leaves out the buckets of gateway.s3Domain. Set routes.http.routeS3Domain=true, unless something else routes them.
{{- end }}
{{- if and (eq .Values.mode "single") (not (contains (printf "://%s" .Values.routes.http.host) .Values.single.publicUrl)) }}
WARNING: clients get data from single.publicUrl, which is not the host of the route. Set it to https://{{ .Values.routes.http.host }}.
{{- end }}
{{- end }}
{{- $withVolumes := ternary (list "single") (list) (eq .Values.mode "single") }}
{{- range list "worker" "coordinator" }}{{ if include "braid.runs" (dict "root" $ "role" .) }}{{ $withVolumes = append $withVolumes . }}{{ end }}{{ end }}
{{- range $withVolumes }}
{{- if not (or (include "braid.isOpenShift" $) (hasKey (include "braid.podValues" (dict "root" $ "role" .) | fromYaml).podSecurityContext "fsGroup")) }}
WARNING: without an fsGroup, the {{ . }} pods may be unable to write to their volumes. Set podSecurityContext.fsGroup, unless the cluster does.
{{- end }}
{{- end }}
{{- if gt (include "braid.cacheShare" . | float64) 0.5 }}
WARNING: worker.cache.memory is above half of worker.resources.limits.memory. Workers may run out of memory.
{{- end }}
{{- if ne .Values.mode "single" }}
{{- range $role := list "metadata" "gateway" }}
{{- with index $.Values $role }}
{{- $hasCpu := or ((.resources).requests).cpu ((.resources).limits).cpu }}
{{- if and (include "braid.runs" (dict "root" $ "role" $role)) (.autoscaling).enabled (not $hasCpu) }}
WARNING: {{ $role }}.autoscaling needs a CPU request. Set {{ $role }}.resources.requests.cpu, unless a LimitRange gives one.
{{- end }}
{{- end }}
{{- end }}
{{- with .Values.gateway }}
{{- if and .enabled .ingress.enabled }}
{{- if not (or .ingress.tlsSecretName (hasKey (.ingress.annotations | default dict) "alb.ingress.kubernetes.io/certificate-arn")) }}
WARNING: gateway.ingress.tlsSecretName is not set. Unless the ingress controller has a certificate, access keys cross the network in clear.
{{- end }}
{{- if not $.Values.monitoring.port }}
WARNING: the ingress publishes /metrics and /readyz, which need no key. Set monitoring.port, such as 9090.
{{- end }}
{{- if and .s3Domain (not .ingress.routeS3Domain) }}
WARNING: the ingress does not route the buckets of gateway.s3Domain. Set gateway.ingress.routeS3Domain=true, unless something else routes them.
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
