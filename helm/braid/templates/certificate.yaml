{{- with .Values.tls }}
{{- if and .enabled .certManager.issuer }}
{{- $name := include "braid.name" $ }}
{{- $cluster := eq $.Values.mode "cluster" }}
{{- $services := list (printf "%s%s" $name (ternary "-metadata" "" $cluster)) }}
{{- $pods := list }}
{{- if and .allPorts $cluster }}
{{- $services = append $services (printf "%s-gateway" $name) }}
{{- /* As many pods as there can be, so that scaling needs no new certificate. */}}
{{- $pods = list (printf "*.%s" (include "braid.workerDomain" $)) }}
{{- range until 5 }}{{ $pods = append $pods (printf "%s-coordinator-%d.%s-coordinator" $name . $name) }}{{ end }}
{{- end }}
{{- $names := list }}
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
metadata:
  name: {{ include "braid.name" $ }}-tls
  labels: {{- include "braid.labels" (dict "root" $ "role" "tls") | nindent 4 }}
spec:
  secretName: {{ include "braid.name" $ }}-tls
  issuerRef: {name: {{ .certManager.issuer }}, kind: {{ .certManager.kind }}}
  dnsNames: {{- concat $names $pods .certManager.dnsNames | uniq | toYaml | nindent 4 }}
  {{- if $localhost }}
  ipAddresses: [127.0.0.1, "::1"]
  {{- end }}
  {{- if $pods }}
  usages: [digital signature, server auth, client auth]
  {{- end }}
  duration: {{ .certManager.duration }}
  renewBefore: {{ .certManager.renewBefore }}
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
{{- end }}
{{- end }}
