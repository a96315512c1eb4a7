{{- if eq .Values.mode "cluster" }}
{{- $part := .Values.metadata }}
{{- $pod := dict "root" . "role" "metadata" "part" $part "args" (list "metadata")
  "ports" (list (dict "name" "grpc" "containerPort" 8001))
  "env" (list (dict "name" "BRAID_GRPC" "value" "0.0.0.0:8001")) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "braid.name" . }}-metadata
  labels: {{- include "braid.labels" $pod | nindent 4 }}
spec:
  {{- include "braid.replicas" $pod }}
  strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector:
    matchLabels: {{- include "braid.selector" $pod | nindent 6 }}
  template: {{- include "braid.pod" $pod | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "braid.name" . }}-metadata
  labels: {{- include "braid.labels" $pod | nindent 4 }}
  {{- with $part.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $part.service.type }}
  selector: {{- include "braid.selector" $pod | nindent 4 }}
  ports:
    - {name: grpc, port: 8001, targetPort: grpc}
{{- end }}
