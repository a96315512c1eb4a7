{{- if ne .Values.mode "single" }}
{{- range $role := list "metadata" "gateway" "worker" "coordinator" }}
{{- $part := index $.Values $role }}
{{- if and $part.serviceAccount.create (include "braid.runs" (dict "root" $ "role" $role)) }}
{{- $name := include "braid.serviceAccount" (dict "root" $ "role" $role) }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "braid.metadata" (dict "root" $ "role" $role "name" $name "annotations" $part.serviceAccount.annotations) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
{{- end }}
{{- end }}
