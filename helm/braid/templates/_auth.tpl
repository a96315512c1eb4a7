{{/* Variables, mounts and volumes for sign-in. Takes root and role. */}}
{{- define "braid.auth" -}}
{{- $auth := .root.Values.auth }}
{{- $env := list }}
{{- $sources := dict }}
{{- if has .role (list "metadata" "gateway" "single") }}
{{- with $secret := $auth.firstKey.secretName }}
{{- range list "ACCESS_KEY_ID" "SECRET_ACCESS_KEY" }}
{{- $source := dict "secretKeyRef" (dict "name" $secret "key" (printf "BRAID_%s" .)) }}
{{- $env = append $env (dict "name" (printf "BRAID_FIRST_%s" .) "valueFrom" $source) }}
{{- end }}
{{- end }}
{{- /* A server refuses a client CA if none of its ports has TLS, and a gateway has the HTTP port only. */}}
{{- if and $auth.clientCertificates.secretName (or (ne .role "gateway") .root.Values.tls.allPorts) }}
{{- $_ := set $sources "clients" (list (dict "secret" (dict "name" $auth.clientCertificates.secretName))) }}
{{- $env = append $env (dict "name" "BRAID_CLIENT_CA" "value" "/etc/braid/clients/ca.crt") }}
{{- if $auth.clientCertificates.crl }}
{{- $env = append $env (dict "name" "BRAID_CLIENT_CRL" "value" "/etc/braid/clients/ca.crl") }}
{{- end }}
{{- end }}
{{- with $auth.oidc.issuers }}
{{- /* Kubernetes expands $(NAME) in values. */}}
{{- $env = append $env (dict "name" "BRAID_OIDC_ISSUERS" "value" (join "," . | replace "$" "$$")) }}
{{- with $auth.oidc.secretName }}
{{- $_ := set $sources "oidc" (list (dict "secret" (dict "name" .))) }}
{{- end }}
{{- if $auth.oidc.serviceAccountToken }}
{{- $_ := set $sources "kubernetes" (list (dict "serviceAccountToken" (dict "path" "token")) (dict "configMap" (dict "name" "kube-root-ca.crt"))) }}
{{- end }}
{{- end }}
{{- end }}
env: {{ toJson $env }}
mounts:
  {{- range $name, $_ := $sources }}
  - {name: {{ $name }}, mountPath: /etc/braid/{{ $name }}, readOnly: true}
  {{- end }}
volumes:
  {{- range $name, $files := $sources }}
  - {name: {{ $name }}, projected: {sources: {{ toJson $files }}}}
  {{- end }}
{{- end }}
