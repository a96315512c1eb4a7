{{- with .Values.tls }}
{{- if and .enabled .certManager.issuer }}
{{- $name := include "braid.name" $ }}
{{- $cluster := ne $.Values.mode "single" }}
{{- $services := list (printf "%s%s" $name (ternary "-metadata" "" $cluster)) }}
{{- $names := list }}
{{- if and .allPorts $cluster }}
{{- $services = append $services (printf "%s-gateway" $name) }}
{{- /* Clients read cached data from the workers themselves. */}}
{{- if $.Values.worker.cache.dataPercent }}{{ $names = list (printf "*.%s-worker.%s.svc" $name $.Release.Namespace) }}{{ end }}
{{- end }}
{{- range $service := $services }}
{{- $names = append $names $service }}
{{- range list "" ".svc" ".svc.cluster.local" }}
{{- $names = append $names (printf "%s.%s%s" $service $.Release.Namespace .) }}
{{- end }}
{{- end }}
{{- $localhost := .certManager.localhost }}
{{- if $localhost }}{{ $names = append $names "localhost" }}{{ end }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {{- include "braid.metadata" (dict "root" $ "role" "tls" "suffix" "tls") | nindent 2 }}
spec:
  secretName: {{ include "braid.name" $ }}-tls
  issuerRef: {name: {{ quote .certManager.issuer }}, kind: {{ .certManager.kind }}}
  dnsNames: {{- concat $names .certManager.dnsNames | uniq | toYaml | nindent 4 }}
  {{- if $localhost }}
  ipAddresses: [127.0.0.1, "::1"]
  {{- end }}
  duration: {{ .certManager.duration }}
  renewBefore: {{ .certManager.renewBefore }}
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
{{- end }}
{{- end }}
