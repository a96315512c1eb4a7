{{- if eq .Values.mode "single" }}
{{- $part := .Values.single }}
{{- $pod := dict "root" . "role" "single" "part" $part "args" (list "up")
  "ports" (list (dict "name" "grpc" "containerPort" 8001)) }}
{{- $_ := set $pod "env" (list (dict "name" "BRAID_GRPC" "value" "0.0.0.0:8001")
  (dict "name" "BRAID_DATA" "value" "/data/lake") (dict "name" "BRAID_PUBLIC_URL" "value" $part.publicUrl)) }}
{{- range $variable, $value := merge (include "braid.operation" . | fromYaml) (include "braid.singleSettings" . | fromYaml) }}
{{- /* Kubernetes expands $(NAME) in values. */}}
{{- $_ := set $pod "env" (append $pod.env (dict "name" $variable "value" (replace "$" "$$" $value))) }}
{{- end }}
{{- $_ := set $pod "mounts" (list (dict "name" "data" "mountPath" "/data")) }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "braid.metadata" (dict "root" . "role" "single") | nindent 2 }}
spec:
  serviceName: {{ include "braid.name" . | quote }}
  replicas: 1
  selector:
    matchLabels: {{- include "braid.selector" $pod | nindent 6 }}
  template: {{- include "braid.pod" $pod | nindent 4 }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $part.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: {requests: {storage: {{ $part.disk }}}}
---
apiVersion: v1
kind: Service
metadata: {{- include "braid.metadata" (dict "root" . "role" "single" "annotations" ($part.service).annotations) | nindent 2 }}
spec:
  selector: {{- include "braid.selector" $pod | nindent 4 }}
  ports:
    - {name: grpc, port: {{ include "braid.servicePort" (dict "root" . "port" "grpc") }}, targetPort: grpc{{ include "braid.grpcProtocol" . }}}
    - {name: http, port: {{ include "braid.servicePort" (dict "root" . "port" "http") }}, targetPort: http{{ if .Values.tls.allPorts }}, appProtocol: https{{ end }}}
{{- end }}
