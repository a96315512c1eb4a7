{{- if include "braid.runs" (dict "root" . "role" "coordinator") }}
{{- $part := .Values.coordinator }}
{{- $name := printf "%s-coordinator" (include "braid.name" .) }}
{{- $env := list
  (dict "name" "POD" "valueFrom" (dict "fieldRef" (dict "fieldPath" "metadata.name")))
  (dict "name" "BRAID_ADVERTISE" "value" (printf "$(POD).%s:8003" $name))
  (dict "name" "BRAID_PEERS" "value" (include "braid.coordinators" .))
  (dict "name" "BRAID_GRPC" "value" "0.0.0.0:8003")
  (dict "name" "BRAID_DATA" "value" "/data/coordinator") }}
{{- $pod := dict "root" . "role" "coordinator" "part" $part "args" (list "coordinator") "env" $env "ready" "/healthz"
  "ports" (list (dict "name" "grpc" "containerPort" 8003))
  "mounts" (list (dict "name" "data" "mountPath" "/data")) }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "braid.metadata" (dict "root" . "role" "coordinator" "suffix" "coordinator") | nindent 2 }}
spec:
  serviceName: {{ $name }}
  replicas: {{ $part.replicas }}
  # The group is set up once all of them run.
  podManagementPolicy: Parallel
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
metadata: {{- include "braid.metadata" (dict "root" . "role" "coordinator" "suffix" "coordinator") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "braid.selector" $pod | nindent 4 }}
  ports:
    - {name: grpc, port: 8003, targetPort: grpc}
{{- end }}
