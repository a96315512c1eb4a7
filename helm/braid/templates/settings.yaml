{{- include "braid.check" . }}
{{- if ne .Values.mode "single" }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "braid.metadata" (dict "root" . "role" "settings" "annotations" (dict "braid/mode" (include "braid.mode" .))) | nindent 2 }}
data: {{- include "braid.settings" . | nindent 2 }}
{{- end }}
