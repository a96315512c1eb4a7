{{- $values := .Values.routes }}
{{- range $port, $route := include "braid.routes" . | fromYaml }}
{{- $name := printf "%s-%s" (include "braid.name" $) $port }}
{{- $labels := dict "root" $ "role" $route.role }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: {{ $route.kind }}
metadata:
  name: {{ $name }}
  labels: {{- include "braid.labels" $labels | nindent 4 }}
  {{- with $values.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  parentRefs: {{- toYaml $values.parentRefs | nindent 4 }}
  hostnames: {{ toJson $route.hosts }}
  rules:
    - backendRefs: [{name: {{ $route.service }}, port: {{ $route.port }}}]
      {{- /* Some controllers give up after 15 seconds, but a transfer, a commit or a hook can take longer. A GRPCRoute has no such field. */}}
      {{- if and $values.timeout (eq $route.kind "HTTPRoute") }}
      timeouts: {request: {{ $values.timeout }}}
      {{- end }}
{{- if $route.isEncrypted }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata:
  name: {{ $name }}
  labels: {{- include "braid.labels" $labels | nindent 4 }}
spec:
  targetRefs: [{group: "", kind: Service, name: {{ $route.service }}, sectionName: {{ $port }}}]
  validation:
    caCertificateRefs: [{group: "", kind: ConfigMap, name: {{ quote $values.caConfigMapName }}}]
    hostname: {{ $route.service }}.{{ $.Release.Namespace }}.svc
{{- end }}
{{- end }}
