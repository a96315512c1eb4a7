{{- $values := .Values.routes }}
{{- range $port, $route := include "braid.routes" . | fromYaml }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: {{ $route.kind }}
metadata: {{- include "braid.metadata" (dict "root" $ "role" $route.role "suffix" $port "annotations" $values.annotations) | nindent 2 }}
spec:
  parentRefs: {{- toYaml $values.parentRefs | nindent 4 }}
  hostnames: {{ toJson $route.hosts }}
  rules:
    - backendRefs: [{name: {{ quote $route.service }}, port: {{ $route.port }}}]
      {{- /* Some controllers give up after 15 seconds, but a transfer, a commit or a hook can take longer. A GRPCRoute has no such field. */}}
      {{- if and $values.timeout (eq $route.kind "HTTPRoute") }}
      timeouts: {request: {{ $values.timeout }}}
      {{- end }}
{{- if $route.isEncrypted }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {{- include "braid.metadata" (dict "root" $ "role" $route.role "suffix" $port) | nindent 2 }}
spec:
  targetRefs: [{group: "", kind: Service, name: {{ quote $route.service }}, sectionName: {{ $port }}}]
  validation:
    caCertificateRefs: [{group: "", kind: ConfigMap, name: {{ quote $values.caConfigMapName }}}]
    hostname: {{ $route.service }}.{{ $.Release.Namespace }}.svc
{{- end }}
{{- end }}
