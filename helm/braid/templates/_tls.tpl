{{/* Variables, mounts and volumes for the TLS of a pod. Takes root and role. The secret is mounted whole, so that renewals reach the pod. */}}
{{- define "braid.tls" -}}
{{- $secret := include "braid.tlsSecret" .root }}
{{- $prefixes := list }}
{{- if has .role (list "metadata" "single") }}{{ $prefixes = append $prefixes "BRAID_TLS" }}{{ end }}
{{- if .root.Values.tls.allPorts }}{{ $prefixes = append $prefixes "BRAID_HTTP_TLS" }}{{ end }}
{{- if and $secret $prefixes }}
env:
  {{- range $prefixes }}
  - {name: {{ . }}_CERT, value: /etc/braid/tls/tls.crt}
  - {name: {{ . }}_KEY, value: /etc/braid/tls/tls.key}
  {{- end }}
mounts:
  - {name: tls, mountPath: /etc/braid/tls, readOnly: true}
volumes:
  - name: tls
    secret: {secretName: {{ quote $secret }}}
{{- end }}
{{- end }}
