{{/* The ways in from outside of the cluster: ingresses and routes. */}}

{{/* The host names that lead to the HTTP port, as JSON. Takes root and entry, the values with `host` and `routeS3Domain`. */}}
{{- define "braid.httpHosts" -}}
{{- $hosts := list .entry.host }}
{{- if .entry.routeS3Domain }}
{{- $domain := .root.Values.gateway.s3Domain }}
{{- $hosts = concat $hosts (list $domain (printf "*.%s" $domain)) }}
{{- end }}
{{- toJson (uniq $hosts) }}
{{- end }}

{{/* Whether a host name leads to the HTTP port: `true` or nothing. Takes root, entry and host. */}}
{{- define "braid.isHttpHost" -}}
{{- $found := false }}
{{- range include "braid.httpHosts" . | fromJsonArray }}
{{- $found = or $found (eq . $.host) (and (hasPrefix "*." .) (hasSuffix (trimPrefix "*" .) $.host)) }}
{{- end }}
{{- if $found }}true{{ end }}
{{- end }}

{{/* The routes of Gateway API by the name of their port, as YAML. */}}
{{- define "braid.routes" -}}
{{- $name := include "braid.name" . }}
{{- $single := eq .Values.mode "single" }}
{{- if .Values.routes.grpc.host }}
grpc:
  kind: {{ .Values.routes.grpc.kind }}
  hosts: [{{ quote .Values.routes.grpc.host }}]
  role: {{ ternary "single" "metadata" $single }}
  service: "{{ $name }}{{ ternary "" "-metadata" $single }}"
  port: {{ include "braid.servicePort" (dict "root" . "port" "grpc") }}
  isEncrypted: {{ not (empty (include "braid.tlsSecret" .)) }}
{{- end }}
{{- if .Values.routes.http.host }}
http:
  kind: HTTPRoute
  hosts: {{ include "braid.httpHosts" (dict "root" . "entry" .Values.routes.http) }}
  role: {{ ternary "single" "gateway" $single }}
  service: "{{ $name }}{{ ternary "" "-gateway" $single }}"
  port: {{ include "braid.servicePort" (dict "root" . "port" "http") }}
  isEncrypted: {{ not (empty .Values.tls.allPorts) }}
{{- end }}
{{- end }}

{{/* The last field of a service's gRPC port. Only routes get it, because a service mesh would also act on it. */}}
{{- define "braid.grpcProtocol" -}}
{{- with (include "braid.routes" . | fromYaml).grpc }}, appProtocol: {{ ternary "https" "kubernetes.io/h2c" .isEncrypted }}{{ end }}
{{- end }}

{{/* Whether an ingress, a route or a service publishes a port: `true` or nothing. Takes root and port, `grpc` or `http`. */}}
{{- define "braid.isPublished" -}}
{{- $role := ternary "metadata" "gateway" (eq .port "grpc") }}
{{- $part := index .root.Values $role }}
{{- $runs := and (ne .root.Values.mode "single") (or (eq .port "grpc") $part.enabled) }}
{{- $isRouted := hasKey (include "braid.routes" .root | fromYaml) .port }}
{{- if or $isRouted (and $runs (or $part.ingress.enabled (ne $part.service.type "ClusterIP"))) }}true{{ end }}
{{- end }}

{{/* What is wrong with the values of ingresses and routes, one problem a line. */}}
{{- define "braid.entryProblems" -}}
{{- $grpc := .Values.metadata.ingress }}
{{- $http := .Values.gateway.ingress }}
{{- range $role, $ingress := dict "metadata" $grpc "gateway" $http }}
{{- if and $ingress.enabled (not $ingress.host) }}
{{ $role }}.ingress.host is not set. Name the host, or set {{ $role }}.ingress.enabled=false
{{- end }}
{{- end }}
{{- if and $grpc.enabled $grpc.host $http.enabled (include "braid.isHttpHost" (dict "root" . "entry" $http "host" $grpc.host)) }}
metadata.ingress.host is also a host of gateway.ingress. Give gRPC a name of its own
{{- end }}
{{- $values := .Values.routes }}
{{- range $place, $entry := dict "gateway.ingress" $http "routes.http" $values.http }}
{{- if and $entry.routeS3Domain (not $.Values.gateway.s3Domain) }}
{{ $place }}.routeS3Domain needs the domain in gateway.s3Domain
{{- end }}
{{- end }}
{{- $routes := include "braid.routes" . | fromYaml }}
{{- if and $routes (not $values.parentRefs) }}
routes.parentRefs is not set. Name the Gateway, such as [{name: public, namespace: gateways}]
{{- else if and $values.parentRefs (not $routes) }}
routes has no host. Set routes.grpc.host, routes.http.host or both
{{- end }}
{{- if and (or ($routes.grpc).isEncrypted ($routes.http).isEncrypted) (not $values.caConfigMapName) }}
routes.caConfigMapName is not set. The Gateway needs the CA of the pods' certificate: kubectl -n {{ .Release.Namespace }} create configmap braid-ca --from-file=ca.crt
{{- end }}
{{- if $routes.http }}
{{- if and (ne .Values.mode "single") (not .Values.gateway.enabled) }}
routes.http.host needs gateway.enabled=true
{{- end }}
{{- if and $routes.grpc (include "braid.isHttpHost" (dict "root" . "entry" $values.http "host" $values.grpc.host)) }}
routes.grpc.host is also a host of routes.http. Give gRPC a name of its own
{{- end }}
{{- end }}
{{- end }}
