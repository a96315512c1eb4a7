{{- if include "braid.runs" (dict "root" . "role" "worker") }}
{{- $part := .Values.worker }}
{{- /* What the file system and the cache's own records take is left free. */}}
{{- $disk := $part.cache.disk | trimSuffix "Gi" | int | mul 1024 | mul 9 }}
{{- $data := div (mul $disk (int $part.cache.dataPercent)) 1000 }}
{{- $env := list
  (dict "name" "BRAID_GRPC" "value" "0.0.0.0:8002")
  (dict "name" "BRAID_CACHE_MEMORY" "value" $part.cache.memory)
  (dict "name" "BRAID_CACHE_DIR" "value" "/cache/braid")
  (dict "name" "BRAID_CACHE_DISK" "value" (printf "%dMiB" (sub (div $disk 10) $data))) }}
{{- $pod := dict "root" . "role" "worker" "part" $part "args" (list "worker") "env" $env "ready" "/healthz"
  "ports" (list (dict "name" "grpc" "containerPort" 8002))
  "mounts" (list (dict "name" "cache" "mountPath" "/cache")) }}
{{- if include "braid.runs" (dict "root" . "role" "coordinator") }}
{{- $_ := set $pod "env" (concat $env (list
  (dict "name" "POD" "valueFrom" (dict "fieldRef" (dict "fieldPath" "metadata.name")))
  (dict "name" "BRAID_ADVERTISE" "value" (printf "$(POD).%s-worker:8002" (include "braid.name" .))))) }}
{{- end }}
{{- if $data }}
{{- $url := printf "%s://$(DATA_POD).%s-worker.%s.svc:8004" (include "braid.httpScheme" .) (include "braid.name" .) .Release.Namespace }}
{{- $_ := set $pod "env" (concat $pod.env (list
  (dict "name" "DATA_POD" "valueFrom" (dict "fieldRef" (dict "fieldPath" "metadata.name")))
  (dict "name" "BRAID_DATA_CACHE_BYTES" "value" (printf "%dMiB" (max $data 16)))
  (dict "name" "BRAID_DATA_LISTEN" "value" "0.0.0.0:8004")
  (dict "name" "BRAID_DATA_URL" "value" $url))) }}
{{- $_ := set $pod "ports" (append $pod.ports (dict "name" "data" "containerPort" 8004)) }}
{{- end }}
{{- $zone := regexFind "--[a-z0-9-]+--x-s3" .Values.storage.express.trees | trimPrefix "--" | trimSuffix "--x-s3" }}
{{- if and $zone .Values.storage.express.zoneLabel }}
{{- $_ := set $pod "preset" (dict "nodeSelector" (dict .Values.storage.express.zoneLabel $zone)) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "braid.metadata" (dict "root" . "role" "worker" "suffix" "worker") | nindent 2 }}
spec:
  serviceName: {{ include "braid.name" . }}-worker
  {{- include "braid.replicas" $pod }}
  podManagementPolicy: Parallel
  {{- /* A restore only stops the workers. */}}
  persistentVolumeClaimRetentionPolicy: {whenScaled: {{ ternary "Delete" "Retain" (empty .Values.restore.backup) }}, whenDeleted: Delete}
  selector:
    matchLabels: {{- include "braid.selector" $pod | nindent 6 }}
  template: {{- include "braid.pod" $pod | nindent 4 }}
  volumeClaimTemplates:
    - metadata: {name: cache}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $part.cache.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: {requests: {storage: {{ $part.cache.disk }}}}
---
apiVersion: v1
kind: Service
metadata: {{- include "braid.metadata" (dict "root" . "role" "worker" "suffix" "worker") | nindent 2 }}
spec:
  clusterIP: None
  # Nodes try again by themselves: they need not wait for DNS as well.
  publishNotReadyAddresses: true
  selector: {{- include "braid.selector" $pod | nindent 4 }}
  ports:
    - {name: grpc, port: 8002, targetPort: grpc}
{{- end }}
