{{- if ne .Values.mode "single" }}
{{- range $role := list "metadata" "gateway" "worker" "coordinator" }}
{{- $part := index $.Values $role }}
{{- $labels := dict "root" $ "role" $role }}
{{- $runs := include "braid.runs" $labels }}
{{- if and $runs $.Values.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "braid.metadata" (dict "root" $ "role" $role "suffix" $role) | nindent 2 }}
spec:
  maxUnavailable: 1
  # Pods that are not ready serve nobody, and must not hold up a drained node.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "braid.selector" $labels | nindent 6 }}
{{- end }}
{{- if and $runs $part.autoscaling $part.autoscaling.enabled (not $.Values.restore.backup) }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {{- include "braid.metadata" (dict "root" $ "role" $role "suffix" $role) | nindent 2 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: {{ include "braid.name" $ }}-{{ $role }}}
  minReplicas: {{ $part.autoscaling.min }}
  maxReplicas: {{ $part.autoscaling.max }}
  metrics:
    - type: Resource
      resource: {name: cpu, target: {type: Utilization, averageUtilization: {{ $part.autoscaling.cpu }}}}
{{- end }}
{{- end }}
{{- end }}
